"""Views of a cluster that is being assembled."""

import pytest

from kubelab import Cluster, views
from kubelab.learn.units.nb31_assembly.progress import STEPS, build_cluster

NAMES = (
    "architecture cluster dashboard etcd raft scheduler controllers kubelet owners timeline "
    "dns traffic load"
)


@pytest.mark.slow
@pytest.mark.parametrize("steps", [0, 1, 2])
@pytest.mark.parametrize("name", NAMES.split())
def test_a_view_draws_and_steps_an_incomplete_cluster(name, steps):
    view = getattr(views, name)(build_cluster(steps, 0))
    assert view.picture().pieces
    # A step in the DNS and traffic views needs a client, and in the Raft view it needs peers.
    if name not in ("dns", "traffic", "raft"):
        assert view.step().picture().pieces


def test_every_outline_can_be_selected():
    view = views.architecture(build_cluster(0, 0))
    for name in view.frame["unstarted"]:
        assert name in str(view.select("component", name).state())


@pytest.mark.sweep
@pytest.mark.slow
def test_the_map_fills_in(tmp_path):
    for steps, added in enumerate(list(STEPS)[:5]):
        before, after = (views.architecture(build_cluster(n, 0)).frame for n in (steps, steps + 1))
        assert any(name.startswith(added) for name in before["unstarted"])
        assert not any(name.startswith(added) for name in after["unstarted"])
        assert "node-1" in before["machines"] and after["lacks_network"] and not after["stopped"]
    opened = Cluster.open(build_cluster(5, 0).save(tmp_path / "half.kubelab").path)
    assert views.architecture(opened).frame["unstarted"] == after["unstarted"]
    done = views.architecture(build_cluster(7, 0)).frame
    assert not (done["unstarted"] or done["machines"] or done["lacks_network"])
