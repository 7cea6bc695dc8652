"""`Cluster.replace` with the labs whose components run on top of the API server."""

import subprocess
import sys

import pytest

from kubelab import Cluster, diy, views
from tests.learn.diy.sweep import define
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

NAMES = ("replicaset", "scheduler", "kubelet", "endpoints", "node")


def pin_to(node):
    return define(
        f"class Mine(diy.Scheduler):\n    def schedule(self, pod, nodes):\n        return {node!r}"
    )


def place(c, name):
    c.kubectl(f"run {name} --image=nginx")
    assert c.run_until(f"pod/{name} condition=Ready", timeout=60)
    return c.get(f"pod/{name}")["spec"]["nodeName"]


def list_stand_ins(events):
    return {event.detail["stand_in"] for event in events if "stand_in" in event.detail}


def deploy_with_solutions(c):
    for name in NAMES:
        c.replace(name, diy.get_lab(name).solution)
    c.kubectl("create deployment web --image=nginx --replicas=3")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=busybox -- sleep 86400")
    assert c.settle()
    assert c.curl("client", "http://web").status == 200
    return c


@pytest.fixture(scope="module")
def deployed():
    return deploy_with_solutions(Cluster())


def test_the_classes_appear_in_why_and_in_the_views(deployed):
    c = deployed.fork()
    pod = c.list("Pod", selector="app=web")[0]["metadata"]["name"]
    story = " ".join(c.tell(event) for event in c.why(f"pod/{pod}"))
    for words in (
        "SimpleReplicaSetController creates 3",
        "SimpleScheduler picks",
        "SimpleKubelet on",
    ):
        assert words in story
    for view in (views.architecture(c), views.cluster(c)):
        assert any("SimpleScheduler" in piece.body for piece in view.picture().pieces)


def test_a_replay_and_a_fork_repeat_the_trace(deployed):
    c = deployed.fork()
    twin = c.fork(len(c.trace) - 300)
    assert list(twin.trace) == list(c.trace)[:-300]
    twin = c.fork()
    for cluster in (c, twin):
        cluster.kubectl("scale deployment web --replicas=5")
        cluster.settle()
    assert list(twin.trace) == list(c.trace)


@pytest.mark.sweep
def test_the_app_survives_the_loss_of_a_node(deployed):
    c = deployed.fork()
    c.kubectl("cordon node-1 node-3")
    c.kubectl("scale deployment web --replicas=4")
    c.settle()
    c.kubectl("uncordon node-1 node-3")
    c.faults.stop_node("node-2")
    c.run(400)
    assert c.get("deployment/web")["status"]["availableReplicas"] == 4
    assert "SimpleNodeController" in list_stand_ins(c.trace)


def test_none_restores_every_built_in_component(deployed):
    c = deployed.fork()
    for name in NAMES:
        c.replace(name, None)
    start = len(c.trace)
    c.kubectl("scale deployment web --replicas=5")
    c.run(5)
    assert c.get("deployment/web")["status"]["availableReplicas"] == 5
    (slice_,) = c.list("EndpointSlice", selector="kubernetes.io/service-name=web")
    assert len(slice_["endpoints"]) == 5
    assert not list_stand_ins(c.trace[start:])
    assert c.scheduler.component()


def test_a_new_node_and_a_rebooted_node_run_the_students_kubelet(deployed):
    c = deployed.fork()
    (node,) = c.add_nodes()
    c.faults.stop_node("node-1")
    c.faults.start_node("node-1")
    c.settle()
    for name in (node, "node-1"):
        c.replace("scheduler", pin_to(name))
        assert place(c, f"on-{name}") == name
        assert "SimpleKubelet" in list_stand_ins(c.why(f"pod/on-{name}"))
    assert c.get("deployment/web")["status"]["availableReplicas"] == 3


def test_the_kubelet_still_runs_init_containers_jobs_and_deletions(deployed):
    c = deployed.fork()
    c.kubectl("create job once --image=busybox -- echo done")
    for name, command in (("good", "true"), ("bad", "false")):
        spec = {
            "restartPolicy": "Never",
            "initContainers": [{"name": "setup", "image": "busybox", "command": [command]}],
            "containers": [{"name": "app", "image": "nginx"}],
        }
        c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
    c.kubectl("delete deployment web --wait=false")
    c.run(20)
    assert c.get("job/once")["status"]["succeeded"] == 1
    assert c.kubectl("logs job/once") == "done\n"
    assert [c.get(f"pod/{name}")["status"]["phase"] for name in ("good", "bad")] == [
        "Running",
        "Failed",
    ]
    assert not c.list("Pod", selector="app=web")


def test_redefining_crashing_and_rewinding():
    c = Cluster(nodes=2, dns=False)
    c.replace("scheduler", pin_to("node-1"))
    assert place(c, "a") == "node-1"
    mark = c.trace[-1]
    c.replace("scheduler", pin_to("node-2"))
    c.faults.stop("scheduler")
    c.faults.start("scheduler")
    assert place(c, "b") == "node-2"
    c.rewind(mark)
    assert place(c, "b") == "node-1"


@pytest.mark.parametrize(
    "options",
    mark_others(
        [{"control_plane": "kubeadm"}, {"schedulers": 2, "controller_managers": 2}, {"nodes": 45}],
        "sweep",
        keep=1,
    ),
    ids=["kubeadm", "replicated", "large"],
)
def test_other_kinds_of_cluster(options):
    c = deploy_with_solutions(Cluster(**options))
    for name in ("controller-manager", "scheduler"):
        c.faults.stop(name)
        c.run(3)
        c.faults.start(name)
    c.kubectl("scale deployment web --replicas=4")
    c.run(70)
    assert c.get("deployment/web")["status"]["availableReplicas"] == 4
    assert not any(event.detail.get("controller") == "replicaset" for event in c.trace[-2000:])
    assert "NotReady" not in c.kubectl("get nodes")


def test_tools_for_the_built_in_scheduler_say_that_it_is_replaced():
    c = Cluster(nodes=1, dns=False)
    c.replace("scheduler", pin_to(None))
    c.kubectl("run web --image=nginx")
    c.settle()
    assert "Mine found no node" in c.kubectl("describe pod web")
    assert "Mine has not placed it" in str(c.diagnose("pod/web"))
    with pytest.raises(ValueError, match="Mine has replaced the built-in scheduler"):
        c.scheduler.explain("pod/web")


@pytest.mark.parametrize(
    ("name", "program", "error", "words"),
    [
        ("sheduler", None, ValueError, "must be one of replicaset, scheduler"),
        ("scheduler", dict, TypeError, "expected a class that extends"),
        ("scheduler", diy.Scheduler(), TypeError, "without parentheses"),
        ("scheduler", diy.Scheduler, TypeError, "the method schedule is missing"),
        ("kubelet", pin_to(None), TypeError, "Mine must extend diy.Kubelet"),
    ],
)
def test_bad_arguments_change_nothing(deployed, name, program, error, words):
    size = len(deployed.trace)
    with pytest.raises(error, match=words):
        deployed.replace(name, program)
    assert len(deployed.trace) == size


@pytest.mark.native
def test_other_clusters_do_not_import_the_labs():
    code = (
        "import sys, kubelab; c = kubelab.Cluster(); c.settle(); c.tell(1); c.show();"
        "assert 'kubelab.learn.diy' not in sys.modules"
    )
    subprocess.run([sys.executable, "-c", code], check=True)
