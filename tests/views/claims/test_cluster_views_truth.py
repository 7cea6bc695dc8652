"""The arrows and numbers of the smaller views, and of comparisons, agree with the trace."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from kubelab.api import quantity
from kubelab.etcd import EtcdCluster
from kubelab.tools.kubectl.errors import KubectlError
from tests.support import campus
from tests.support.tiers import mark_others
from tests.views.browser.cast import deployment, pod, service
from tests.views.truth import Audit, frames
from tests.views.worlds import ZONE, random_world, seeds

pytestmark = pytest.mark.slow


def open_kubelet_view(world):
    return views.kubelet(world.cluster, (world.pods or ["client"])[-1])


OPENERS = {
    "cluster": lambda world: views.cluster(world.cluster),
    "controllers": lambda world: views.controllers(world.cluster),
    "kubelet": open_kubelet_view,
    "owners": lambda world: views.owners(world.cluster),
    "dashboard": lambda world: views.dashboard(world.cluster),
    "all pods": lambda world: views.kubelet(world.cluster),
    "timeline": lambda world: views.timeline(world.cluster),
    "side by side": lambda world: views.side_by_side(
        world.cluster.fork(world.start), world.cluster
    ),
    "etcd comparison": lambda world: views.etcd(world.cluster.fork()).compare(world.start),
}
SLOW = ("side by side", "etcd comparison")
WITHOUT_ARROWS = ("all pods", "timeline", "side by side", "etcd comparison")


@pytest.fixture(scope="module")
def worlds():
    return [random_world(seed) for seed in seeds(4)]


@pytest.mark.sweep
@pytest.mark.parametrize("name", OPENERS)
def test_pictures_are_true_and_fit(worlds, name):
    audit = Audit()
    for world in worlds[:: 3 if name in SLOW else 1]:
        since = 0 if name == "kubelet" else world.start
        audit.check(OPENERS[name](world), since=since, context=world)
    audit.assert_true()
    assert audit.facts
    assert audit.arrows or name in WITHOUT_ARROWS


@pytest.mark.sweep
@pytest.mark.parametrize("name", ["architecture", "scheduler", "etcd", "controllers", "owners"])
def test_pictures_of_a_realistic_app_are_true_and_fit(name):
    cluster, audit = campus.fork_deployed(), Audit()
    start = len(cluster.trace)
    cluster.kubectl(f"scale deployment {campus.GATEWAY} --replicas=3")
    cluster.settle()
    audit.check(getattr(views, name)(cluster, by="decision"), since=start)
    audit.assert_true()
    assert audit.facts


@pytest.mark.parametrize("members", [1, 3, 5, 7])
def test_the_raft_view_is_true_and_fits(members):
    etcd = EtcdCluster(members=members)
    etcd.run(3)
    # Reading a member's memory needs a fork for each frame, so large groups skip the election.
    since = len(etcd.trace) if members > 3 else 0
    etcd.put(b"/a", b"1")
    if members == 3:
        etcd.faults.stop(etcd.leader)
        etcd.run(3)
    audit = Audit()
    audit.check(views.raft(etcd), since=since)
    audit.assert_true()


def test_a_rejected_update_comes_from_its_sender():
    cluster = Cluster(nodes=3)
    cluster.apply(deployment("web"))
    cluster.settle()
    with pytest.raises(KubectlError):
        cluster.kubectl("""patch deployment web -p '{"spec":{"replicas":-1}}'""")
    picture = views.cluster(cluster).picture()
    assert [piece.ends for piece in picture.pieces if piece.ends] == [("you", "apiserver-1")]
    view = views.cluster(cluster)
    assert view.frame["stages"]["apiserver-1"]["validation"] == "failed"
    assert "spec.replicas" in view.told


def test_controllers_are_labeled_as_controllers_and_taints_are_shown():
    cluster = Cluster(nodes=3)
    cluster.settle()
    cluster.kubectl("taint node node-1 gpu=yes:NoSchedule")
    cluster.apply(deployment("web"))
    cluster.settle()
    view = views.cluster(cluster)
    pictures = [view.picture() for _ in frames(view, len(cluster.trace) - 600)]
    cards = [picture.piece("controller-manager").body for picture in pictures]
    assert any(">ReplicaSet controller<" in card for card in cards)
    assert "taint gpu" in pictures[-1].piece("node/node-1").body


def test_the_dashboard_explains_restarts_with_the_liveness_probe():
    cluster = Cluster(nodes=1)
    manifest = pod("sick", "100m")
    probe = {"tcpSocket": {"port": 9}, "periodSeconds": 2}
    manifest["spec"]["containers"][0]["livenessProbe"] = probe
    cluster.apply(manifest)
    cluster.run(90)
    view = views.dashboard(cluster)
    view.select("Pod", "default/sick")
    assert "liveness" in view.frame["panel"]["verdict"].lower()


@pytest.mark.parametrize("zones", mark_others([1, 3, 9], "sweep", keep=1))
def test_a_mosaic_is_true_and_fits(zones):
    nodes = [
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": f"node-{n}", "labels": {ZONE: f"z{n % zones}"}},
        }
        for n in range(200)
    ]
    cluster = Cluster(nodes=nodes)
    cluster.settle()
    cluster.kubectl("cordon node-1 node-2 node-3")
    start = len(cluster.trace)
    cluster.apply(pod("one", "100m"))
    audit = Audit()
    for open_view in (views.cluster, views.dashboard):
        audit.check(open_view(cluster), since=start)
    audit.assert_true()


def test_the_node_controller_has_no_desired_number_of_nodes():
    cluster = Cluster(nodes=3)
    cluster.run(20)
    view = views.controllers(cluster, "node-lifecycle", by="message")
    bodies = [view.picture().svg() for _ in frames(view, len(cluster.trace) - 200)]
    counted = [body for body in bodies if "with a recent heartbeat" in body]
    assert counted and not any(">desired<" in body or ">−<" in body for body in counted)


def test_the_details_of_a_node_show_the_cpu_that_a_load_uses():
    cluster = Cluster(nodes=1)
    cluster.apply([deployment("web"), service("web")])
    cluster.settle()
    cluster.kubectl("annotate pod -l app=web kubelab.io/cpu-per-request=50ms")
    cluster.load.start("http://web/", rps=20)
    cluster.run(30)
    panel = views.cluster(cluster).select("Node", "node-1").state()["head"]["selected"]
    assert 0.8 < quantity.parse(dict(panel["rows"])["cpu used"]) < 1.3
