"""In a settled cluster, Step advances time only if something relevant can happen."""

from __future__ import annotations

from typing import Any

from kubelab import views
from tests.views.stand_in import pod

PROBE = {"httpGet": {"path": "/", "port": 80}, "periodSeconds": 10}
PROBED = pod("probed")
PROBED["spec"]["containers"][0]["readinessProbe"] = PROBE
MANIFEST = [PROBED, pod("plain")]


def test_heartbeats_alone_are_not_waited_for(cluster: Any) -> None:
    """If only routine events are due, Step just reports that the cluster has settled."""
    # Skip the announcement of new nodes (after a few seconds) and the first CoreDNS liveness probe
    # (after a minute).
    cluster.run(70)
    cluster.settle()
    before = cluster.now, len(cluster.trace)
    for view in (views.cluster(cluster), views.kubelet(cluster, "plain"), views.owners(cluster)):
        view.step()
        assert "The cluster has settled" in view.alert, view.kind.name
    assert (cluster.now, len(cluster.trace)) == before


def test_the_summary_stays_when_nothing_follows(cluster: Any) -> None:
    """In a settled cluster, Step says that nothing follows, and animates no old step."""
    cluster.run(70)
    cluster.settle()
    view = views.cluster(cluster)
    before = view.picture().svg()
    view.step()
    assert not view.player.is_fresh and view.before_step() is None
    assert view.alert and view.picture().svg() == before


def test_the_first_step_sends_a_request_of_its_own(cluster: Any) -> None:
    """A new traffic view sends its own request, even if earlier requests exist."""
    cluster.apply(pod("client"))
    cluster.settle()
    cluster.curl("default/client", "http://plain/")
    size = len(cluster.trace)
    view = views.traffic(cluster, "client", "http://plain/").step()
    assert view.cursor.focus > size and not view.alert
    for _ in range(20):
        if view.step().alert:
            break
    assert "Choose ⋯ › Send again" in view.alert


def test_a_view_that_shows_probes_waits_for_the_next(cluster: Any) -> None:
    """A pod with a probe always has a next step."""
    view = views.kubelet(cluster, "probed")
    for _ in range(3):
        view.step()
        assert not view.alert
    assert cluster.trace[view.cursor.focus - 1].target.startswith(("kubelet/", "runtime/"))


def test_what_silence_leads_to_is_waited_for(cluster: Any) -> None:
    """Step advances to the detection of a failed node, although only timers are pending."""
    cluster.faults.stop_node("node-2")
    cluster.settle()
    view = views.cluster(cluster)
    before = cluster.now
    for _ in range(9):
        if "node-2" in view.step().told:
            break
    assert "node-2" in view.told
    assert 30 < (cluster.now - before).total_seconds() < 60
