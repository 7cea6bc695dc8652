"""The cost of a step: bytes sent to the page, events read and memory retained."""

from __future__ import annotations

import json
import tracemalloc
from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.sim.trace import Trace
from kubelab.views.core.widgets.widget import LiveView
from tests.support.tiers import mark_others
from tests.views.browser.cast import client, deployment, service
from tests.views.core.widgets.test_stage import Page
from tests.views.stand_in import StandIn, node, pod

pytestmark = pytest.mark.slow

STEP_BYTES = 50_000
# The budget is 50 MB for 1,000 steps. The test measures a fifth of that.
STEPS, LEFT_BYTES = 200, 10_000_000


@pytest.fixture(scope="module")
def built() -> Any:
    """A settled three-node cluster with a Deployment, a Service and a client pod."""
    cluster = Cluster(nodes=3)
    cluster.settle()
    cluster.apply([deployment("web"), service("web"), client()])
    cluster.settle()
    return cluster


def looking(cluster: Any) -> list[Any]:
    """Return one view of each kind."""
    name = cluster.list("Pod", "default", "app=web")[0]["metadata"]["name"]
    return [
        views.cluster(cluster),
        views.scheduler(cluster, name),
        views.etcd(cluster),
        views.controllers(cluster),
        views.dns(cluster, "web"),
        views.owners(cluster),
        views.traffic(cluster, "client", "http://web/"),
        views.kubelet(cluster, name),
        views.timeline(cluster),
        views.raft(cluster),
        views.dashboard(cluster),
    ]


@pytest.mark.parametrize("number", mark_others(range(11), "sweep", keep=4))
def test_a_step_is_small(built: Any, number: int) -> None:
    """Step and Back send at most 50 kB in every view."""
    view = looking(built.fork())[number]
    page = Page()
    view.live = LiveView(view, page)
    for command in ("back",) * 8 + ("step",) * 8:
        page.press(command)
    sizes = [len(json.dumps(message)) for message in page.sent]
    assert max(sizes) <= STEP_BYTES, view.kind.name


def test_a_step_among_a_thousand_nodes_is_small() -> None:
    """An update contains only the changed pieces and omits the order of the others."""
    cluster = StandIn()
    for number in range(1000):
        cluster.writes_object(f"/registry/minions/node-{number}", node(f"node-{number}"))
    for number in range(30):
        name = f"web-{number}"
        key = f"/registry/pods/default/{name}"
        cluster.writes_object(key, pod(name, "3", f"node-{number * 7}"))
    cluster.step(1000)
    view = views.cluster(cluster, by="message")
    page = Page()
    view.live = LiveView(view, page)
    sizes = [len(json.dumps(page.press("step"))) for _ in range(6)]
    assert max(sizes) <= STEP_BYTES
    assert "order" not in page.sent[-1]["update"]


class Counted:
    """Counts how many events are read from a trace."""

    def __init__(self, trace: Trace, monkeypatch: pytest.MonkeyPatch) -> None:
        self.reads = 0
        get_item, iter_from = Trace.__getitem__, Trace.iter_from

        def count(source: Trace, event: Any) -> Any:
            self.reads += source is trace
            return event

        monkeypatch.setattr(Trace, "__getitem__", lambda it, at: count(it, get_item(it, at)))
        monkeypatch.setattr(
            Trace, "iter_from", lambda it, at: (count(it, one) for one in iter_from(it, at))
        )


@pytest.fixture(scope="module")
def before_and_after(built: Any) -> list[tuple[Any, list[Any]]]:
    """Two clusters with all views: one just settled, and one after 15 minutes of heartbeats.

    The views of a cluster share its history, which is replayed only once for all of them.
    """
    clusters = [built.fork(), built.fork()]
    clusters[1].run(900)
    return [(cluster, looking(cluster)) for cluster in clusters]


@pytest.mark.parametrize("number", range(11))
def test_a_picture_does_not_read_the_whole_trace(
    before_and_after: Any, number: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After 15 minutes of heartbeats, Back reads about as many events as it did before."""
    reads = []
    for cluster, shown in before_and_after:
        view = shown[number]
        view.now().back().state()
        counted = Counted(cluster.trace, monkeypatch)
        view.back()
        view.state()
        monkeypatch.undo()
        reads.append(counted.reads)
    assert reads[1] <= 2 * reads[0] + 1000, view.kind.name


def test_a_long_way_is_read_at_its_ends(monkeypatch: pytest.MonkeyPatch) -> None:
    """A chain of thousands of causes is shown with its middle collapsed and left unread."""
    cluster = StandIn()
    cause = cluster.will("you", "ask", "you", method="POST")
    for _ in range(5000):
        cause = cluster.will(
            "you",
            "sync",
            "controller-manager",
            cause=cause,
            act="create 1",
            controller="replicaset",
            key="default/web",
        )
    cluster.settle()
    view = views.controllers(cluster).now()
    view.state()
    counted = Counted(cluster.trace, monkeypatch)
    head = view.state()["head"]
    assert head["chain"][0]["event"] == 1 and head["chain"][-1]["event"] == 5001
    assert any("steps are not shown" in link["text"] for link in head["chain"])
    assert head["crumbs"][0]["event"] == 1 and head["crumbs"][-1]["event"] == 5001
    assert counted.reads < 1000


@pytest.mark.sweep
def test_steps_leave_little_behind(built: Any) -> None:
    """Each step in a live view retains at most 50 kB."""
    view = views.cluster(built.fork(), by="message")
    page = Page()
    view.live = LiveView(view, page)
    page.press("back")
    tracemalloc.start()
    try:
        for number in range(STEPS):
            page.press("back" if number // 50 % 2 == 0 else "step")
            page.sent.clear()
        left, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert left <= LEFT_BYTES
