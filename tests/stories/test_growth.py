"""The cost per pod does not grow with the number of pods."""

from __future__ import annotations

import pytest

from kubelab import Cluster
from tests.stories.fuzz.world import deployment

pytestmark = pytest.mark.slow


def events_per_pod(pods: int) -> float:
    """Return the number of events per pod that it takes for a Deployment to settle."""
    c = Cluster(nodes=3)
    c.settle()
    before = len(c.trace)
    c.apply(deployment("many", pods, "kubelab/sleep:1", "1m"))
    assert c.settle()
    return (len(c.trace) - before) / pods


@pytest.mark.sweep
def test_events_per_pod_do_not_grow_with_the_deployment() -> None:
    assert events_per_pod(120) <= 1.1 * events_per_pod(30)
