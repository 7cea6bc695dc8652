"""Endings of outages and partial repairs. Their transcripts hold the whole text."""

from functools import cache

import pytest

from kubelab import Cluster
from tests.support.endings import enter, play_lines, read_ending, tell_ending
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

OPTIONS = {
    "single": {},
    "lecture": {"etcd": 3, "apiservers": 2},
    "kubeadm": {"control_plane": "kubeadm"},
}
LOAD = "load http://web/ 20; skip 5s"
REBOOT = ["stop_node node-2", "start_node node-2"]
ONLY_NODE_2 = "kubectl cordon node-1 node-3"
APPS = "; ".join(
    f"kubectl create deployment {name} --image=nginx; kubectl expose deployment {name} --port=80"
    for name in ("cart", "mail", "stock")
)
PINNED = (
    "kubectl create deployment big --image=nginx --replicas=0; "
    "kubectl set resources deployment big --requests=cpu=1100m; "
    "kubectl patch deployment big -p "
    """'{"spec":{"replicas":4,"template":{"spec":{"nodeSelector":"""
    """{"kubernetes.io/hostname":"node-2"}}}}}'"""
)
# The kind of cluster, the lines, and some words of the last ending.
CASES = {
    "advice": ("single", ["stop apiserver-1", REBOOT[0]], "Start the API server, and then power"),
    "reboot-no-api": ("single", ["stop apiserver-1", *REBOOT], "failing, because the API server"),
    "reboot-no-manager": ("single", ["stop controller-manager", *REBOOT], "manager is stopped"),
    "no-etcd": ("single", ["stop apiserver-1; stop etcd-1", "start apiserver-1"], "waits for etcd"),
    "no-pods-wanted": (
        "single",
        ["kubectl scale deployment web --replicas=0", "stop controller-manager"],
        "no controller reacts",
    ),
    "other-role": ("single", ["stop scheduler; slow_disk etcd-1 8s"], "new pods get no node"),
    "two-nodes": ("single", ["partition node-1 node-2"], "cuts node-1 and node-2 off"),
    "two-kubelets": (
        "single",
        ["stop kubelet/node-1; stop kubelet/node-2"],
        "node-1 and the kubelet on node-2",
    ),
    "member": ("lecture", ["partition etcd-3"], "cuts etcd-3 off"),
    "second-partition": ("lecture", ["partition etcd-1", "partition etcd-2"], "replaces the"),
    "three-sides": ("lecture", ["partition etcd-1 from etcd-2 from etcd-3"], "from each other"),
    "minority": ("lecture", ["partition apiserver-1 etcd-1"], "requests to API server 1 fail"),
    "late-failures": (
        "lecture",
        [LOAD, "stop scheduler", "kubectl delete pods -n kube-system -l k8s-app=kube-dns"],
        "requests to web fail",
    ),
    "slow-disk": ("kubeadm", ["slow_disk etcd-1 6s"], "disk is slow"),
    "several-apps": (
        "single",
        [f"{ONLY_NODE_2}; {APPS}; settle; kubectl uncordon node-1 node-3", REBOOT[0]],
        "after the power cut. 3 Services had no ready endpoints",
    ),
    "one-service-down": (
        "single",
        [
            f"{ONLY_NODE_2}; {APPS}; settle; kubectl uncordon node-1 node-3",
            "kubectl delete service mail stock",
            REBOOT[0],
        ],
        "after the power cut. Service cart lost its only endpoint",
    ),
    "worse": ("single", [PINNED, "kubectl taint node node-2 a=b:NoExecute"], "0 of 4 pods"),
}
SAMPLE = [
    "advice",
    "no-etcd",
    "two-nodes",
    "second-partition",
    "late-failures",
    "several-apps",
    "one-service-down",
    "worse",
]


@cache
def boot(kind):
    c = Cluster(nodes=3, **OPTIONS[kind])
    c.kubectl("create deployment web --image=nginx --replicas=3")
    c.kubectl("expose deployment web --port=80")
    c.settle()
    return c


@pytest.mark.parametrize("name", mark_others(CASES, "sweep", SAMPLE[::9]))
def test_the_ending_answers(name):
    kind, lines, words = CASES[name]
    assert words in tell_ending(boot(kind).fork(), *lines)


def test_a_task_leaves_the_remaining_fault_to_the_learner():
    c = boot("single").fork()
    c.history.hides_causes = True
    assert "etcd" not in tell_ending(c, *CASES["no-etcd"][1])


def test_a_task_tells_no_recovery_of_a_pod_that_does_not_run():
    c = boot("single").fork()
    c.history.hides_causes = True
    text = tell_ending(c, *CASES["reboot-no-api"][1])
    assert "no longer stuck" not in text and "Ready pods" not in text
    assert "API server" not in text


def test_the_menu_starts_the_rest_of_a_stopped_control_plane():
    c = boot("lecture").fork()
    page = play_lines(c)
    page.select("component", "apiserver-1")
    assert not page.use("selected-stop-all")
    assert read_ending(page).count("API server 1") == 1
    assert "waits for etcd" in read_ending(enter(page, "start apiserver-1"))
    assert "RBAC" not in str(page.live.view.picture().pieces)
    page.select("component", "apiserver-1")
    assert not page.use("selected-start-all")
    assert "pods are Ready" in read_ending(page)
    assert "RBAC" not in str(page.live.view.picture().pieces)
    assert not c.terminal("kubectl create configmap stored").status
