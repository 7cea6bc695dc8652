"""The architecture map while a load runs."""

from __future__ import annotations

import pytest

import kubelab
from kubelab import Cluster, views

pytestmark = pytest.mark.slow


@pytest.mark.sweep
def test_a_load_is_drawn_as_flows_that_turn_red_up_to_the_client():
    cluster = Cluster(nodes=3)
    cluster.apply(kubelab.DEMO_SHOP)
    cluster.run(30)
    view = views.architecture(cluster)
    steps = list(view.stops.ids)
    cluster.load.start("http://frontend/", rps=20)
    cluster.run(12)
    assert [cluster.trace[stop - 1].target for stop in view.stops.ids[len(steps) :]] in (
        [],
        ["load"],
    )
    assert {flow["failed"] for flow in view.frame["flows"]} == {False}

    cluster.kubectl("scale deployment db --replicas=0")
    cluster.run(15)
    failed = {
        (flow["server"]["value"].removeprefix("default/").partition("-")[0], flow["failed"])
        for flow in view.frame["flows"]
    }
    assert failed >= {("frontend", True), ("api", True), ("cache", False)}
    assert ("frontend", False) not in failed
