"""What the views say during a failure, or without a history, agrees with the simulator's state."""

import pytest

from kubelab import Cluster, views
from tests.views.browser.cast import pod
from tests.views.scheduler_view.test_scheduler import drawn_text
from tests.views.truth import find_problems, frames


def build_shop(replicas=3, nodes=3, **options):
    c = Cluster(nodes=nodes, **options)
    c.settle()
    c.kubectl("run client --image=busybox -- sleep 99999")
    c.kubectl(f"create deployment shop --image=nginx --replicas={replicas}")
    c.kubectl("expose deployment shop --port=80")
    c.run(20)
    return c


@pytest.fixture(scope="module")
def shop():
    return build_shop()


@pytest.fixture
def c(shop):
    return shop.fork()


def discard_history(c):
    start = len(c.trace)
    while c.history.begins < start:
        c.kubectl(f"create configmap filler-{len(c.trace)}")
        c.run(5)
        c.history.trim(1)


@pytest.mark.slow
@pytest.mark.parametrize("is_reopened", [True, False])
def test_pods_that_are_older_than_the_history(c, tmp_path, is_reopened):
    c.kubectl("run typo --image=nginx:nope")
    c.run(30)
    if is_reopened:
        c.save(tmp_path / "shop.kubelab")
        c = Cluster.open(tmp_path / "shop.kubelab")
        with pytest.raises(LookupError, match="predates"):
            c.scheduler.explain("client")
    else:
        discard_history(c)
    for obj in c.list("Pod"):
        name = obj["metadata"]["name"]
        view = views.kubelet(c, name, namespace=obj["metadata"]["namespace"])
        frame = view.frame
        assert (frame["node"], frame["address"]) == (
            obj["spec"]["nodeName"],
            obj["status"]["podIP"],
        )
        assert frame["station"] == ("pull" if name == "typo" else "ready")
        assert [row["word"] == "running" for row in frame["containers"]] == [name != "typo"]
        assert not list(find_problems(c, view.picture(), view.cursor.event))
    assert "predates" in drawn_text(views.scheduler(c, "client"))
    c.kubectl("delete pod client")
    c.run(40)
    assert views.kubelet(c, "client").frame["station"] == "gone"


@pytest.mark.slow
def test_a_partition_outlasts_the_history(c):
    c.faults.partition(["node-2"])
    discard_history(c)
    assert "kubelet/node-2" in views.architecture(c).frame["isolated"]
    c.faults.heal()
    assert not views.architecture(c).frame["isolated"]


@pytest.mark.slow
def test_a_countdown_on_the_map_ends_with_the_eviction(c):
    c.faults.stop_node("node-2")
    c.run(120)
    view = views.architecture(c.fork())
    (wait,) = view.frame["waits"]
    assert drawn_text(view, "wait/controller-manager") == f"Toleration: {wait['text']} left"
    for seconds, is_evicted in ((wait["left"] - 1, False), (2, True)):
        c.run(seconds)
        assert any("deletionTimestamp" in one["metadata"] for one in c.list("Pod")) == is_evicted


@pytest.mark.parametrize("name", ["etcd-1", "apiserver-1"])
def test_no_lease_is_renewed_without_the_store(c, name):
    c.faults.stop(name)
    start = len(c.trace)
    c.run(20)
    assert not c.world.components["controller-manager"].leading
    story = " ".join(c.tell(event) for event in c.trace[start:] if event.verb == "elect")
    assert "controller manager stops leading" in story and "renews" not in story


@pytest.mark.slow
def test_the_side_without_a_quorum_is_marked_and_raft_draws_any_event():
    c = build_shop(1, 1, etcd=3, apiservers=2)
    c.faults.partition(["etcd-1", "apiserver-1"], ["etcd-2", "etcd-3", "apiserver-2"])
    c.run(8)
    view = views.architecture(c.fork())
    leaderless = [
        name for name in ("etcd-1", "etcd-2", "etcd-3") if not c.world.components[name].raft.leader
    ]
    assert view.frame["no_quorum"] == leaderless == ["etcd-1"]
    marks = {piece.key for piece in view.picture().pieces if piece.state == "cut off"}
    assert marks == {"etcd-1", "apiserver-1"}
    assert ">etcd-1 is cut off<" in view.picture().svg()
    start = len(c.trace)
    c.faults.heal()
    c.kubectl("scale deployment shop --replicas=2")
    raft = views.raft(c)
    for number in sorted({event.verb: event.id for event in c.trace[start - 200 :]}.values()):
        assert raft.jump(number).picture().piece("quorum")


@pytest.mark.slow
def test_a_packet_that_wakes_a_node_has_only_its_own_hops():
    c = build_shop(12, 60)
    start = len(c.trace)
    assert c.curl("client", "http://shop/").status == 200
    c.run(1)
    assert any(event.verb == "needed" for event in c.trace[start:])
    view = views.traffic(c, "client", "http://shop/")
    for cursor in frames(view):
        for number in (cursor.focus, *(hop["event"] for hop in view.frame["hops"])):
            assert c.trace[number - 1].target.startswith(
                ("kernel/", "runtime/", "tools/", "resolver/")
            )
    assert "HTTP 200" in view.told


@pytest.mark.parametrize(
    ("fault", "spec", "reason"),
    [
        (lambda c: c.faults.stop("scheduler"), {}, "is stopped"),
        (lambda c: c.faults.partition(["scheduler"]), {}, "partition cuts the scheduler off"),
        (lambda c: None, {"schedulerName": "other"}, "no scheduler has that name"),
        (lambda c: None, {"schedulingGates": [{"name": "a.io/b"}]}, "scheduling gate"),
    ],
)
def test_a_pod_that_no_scheduler_will_take_says_why(c, fault, spec, reason):
    fault(c)
    c.apply(pod("late", **spec))
    c.run(10)
    assert "nodeName" not in c.get("pod/late")["spec"]
    text = drawn_text(views.scheduler(c, "late"))
    assert reason in text and "in the queue" not in text and "Press Step" not in text


@pytest.mark.slow
@pytest.mark.parametrize("has_power", [True, False])
def test_evicted_pods_are_running_only_if_their_containers_are(c, has_power):
    c.faults.partition(["node-2"])
    if not has_power:
        c.faults.stop_node("node-2")
    c.run(400)
    pods = views.architecture(c).frame["nodes"][1]["pods"]
    expected = "still running, API says Terminating" if has_power else "Terminating"
    assert {one["status"] for one in pods if not one["component"]} == {expected}
    name = next(one["name"] for one in pods if not one["component"])
    for view in (views.cluster(c), views.kubelet(c), views.kubelet(c, name)):
        assert ("still running" in drawn_text(view)) == has_power
    if has_power:
        running = c.world.components["runtime/node-2"].containers.values()
        assert {one["name"] for one in pods} == {one.pod for one in running if one.process}


def test_a_lookup_without_an_answer_says_what_is_missing(c):
    assert not c.dns.resolve("shop", pod="client", type="AAAA").answers
    view = views.dns(c.fork(), "shop", type="AAAA")
    assert "has no IPv6 address" in view.told
    assert view.picture().piece("response").state == "NOERROR"
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")
    c.run(40)
    assert not any(step.origin for step in c.dns.resolve("shop", pod="client").steps)
    assert "because CoreDNS is down" in views.dns(c, "shop").told


@pytest.mark.slow
def test_the_map_counts_every_stopped_member_of_etcd():
    c = build_shop(1, 1, etcd=3, apiservers=2)
    c.faults.stop("etcd-2")
    c.faults.stop("etcd-3")
    c.run(8)
    assert ">2 members stopped<" in views.architecture(c).picture().svg()
