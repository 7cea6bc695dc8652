"""The law "Two faults": an ending names a fault if, and only if, it decides the outcome.

The simulator is the judge: the action also runs on a fork without the fault. The outcome is the
images of the app's Ready pods and whether its client gets answers, ten minutes later. Harm that the
fault does alone does not count, and neither does a command that fails. A fault that does not decide
may only follow "Also", like any other standing problem.
"""

import re
from functools import cache

import pytest

from kubelab import Cluster
from kubelab.api.helpers.status_conditions import is_ready
from tests.support.endings import enter, read_ending
from tests.support.page import Page

pytestmark = pytest.mark.slow

SETUP = (
    "kubectl create deployment web --image=nginx --replicas=3",
    "kubectl expose deployment web --port=80",
    """kubectl run client --image=busybox --overrides='{"spec":{"nodeName":"node-1"}}' """
    "-- sleep infinity",
)
SIZES = {"single": {}, "replicated": {"etcd": 3, "apiservers": 2}}
CUT = "partition cuts "
# For each kind of cluster, a fault and the words that name it with its state.
FAULTS = {
    "single": {
        "api": ("stop apiserver-1", "API server is stopped"),
        "etcd": ("stop etcd-1", "etcd-1 is stopped"),
        "manager": ("stop controller-manager", "controller manager is stopped"),
        "scheduler": ("stop scheduler", "scheduler is stopped"),
        "proxy": ("stop kube-proxy/node-1", "kube-proxy on node-1 is stopped"),
        "cordon": ("kubectl cordon node-1 node-3", "cordoned"),
        "cut-manager": ("partition controller-manager", CUT + "the controller manager"),
        "cut-scheduler": ("partition scheduler", CUT + "the scheduler"),
        "kubelets": ("stop kubelet/node-1; stop kubelet/node-3", "kubelet on node-[13] .*stopped"),
        "off": ("kubectl cordon node-1; stop_node node-3", "node-3 (is|are) powered off"),
        "shutdown": ("kubectl cordon node-1; shutdown_node node-3", "node-3 (is|are) powered off"),
        "cut-node": ("kubectl cordon node-1; partition node-3", "partition .*node-3"),
        "disk": ("kubectl cordon node-1; fill_disk node-3", "node-3 is under disk ?pressure"),
        "pids": ("kubectl cordon node-1; take_pids node-3", "node-3 is under pid ?pressure"),
        "latency": ("set_latency scheduler apiserver-1 200ms", "latency"),
        "slow-disk": ("slow_disk etcd-1 200ms", "disk is slow"),
    },
    "replicated": {
        "member": ("stop etcd-1", "etcd-1 is stopped"),
        "quorum": ("stop etcd-1; stop etcd-2", "etcd-1 and etcd-2 are stopped"),
        "server": ("stop apiserver-1", "API server 1 is stopped"),
        "servers": ("stop apiserver-1; stop apiserver-2", "server 1 and API server 2 are stopped"),
        "cut-etcd": (
            "partition apiserver-1 apiserver-2 from etcd-1 etcd-2 etcd-3",
            "partition cuts .* off from etcd",
        ),
        "mixed": ("stop etcd-1; partition etcd-2", "without a quorum while etcd-1 is stopped"),
        "drop": ("drop etcd-1 etcd-2", "unreliable"),
        "delay": ("delay etcd-1 etcd-2 1s", "unreliable|latency"),
        "election": ("time_out etcd-2", "election"),
    },
}
ACTIONS = {
    "power": "stop_node node-2",
    "shutdown": "shutdown_node node-2",
    "kill": "kill_container POD nginx",
    "delete": "kubectl delete pod POD --wait=false",
    "scale": "kubectl scale deployment web --replicas=6",
    "release": "kubectl set image deployment web nginx=nginx:1.27",
}
SAMPLE = (
    "single-manager-power-first",
    "single-cut-scheduler-scale-first",
    "single-disk-scale-last",
)
PAIRS = {
    f"{size}-{fault}-{action}-{order}": (size, fault, action, order)
    for order in ("first", "last")
    for action in ACTIONS
    for size, faults in FAULTS.items()
    for fault in faults
}


@cache
def boot(size):
    c = Cluster(nodes=3, seed=5, **SIZES[size])
    c.settle()
    c.terminal("; ".join(SETUP))
    c.settle()
    return c


def fill_in(size, line):
    pods = boot(size).list("Pod", selector="app=web")
    pod = next(one for one in pods if one["spec"]["nodeName"] == "node-2")
    return line.replace("POD", pod["metadata"]["name"])


def observe(c):
    c.run(600, quick=True)
    images = [
        pod["spec"]["containers"][0]["image"]
        for pod in c.moment().list("Pod", "default", "app=web")
        if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]
    ]
    return sorted(images), all(c.curl("client", "http://web/").status == 200 for _ in range(8))


@cache
def observe_alone(size, line):
    c = boot(size).fork()
    c.terminal(fill_in(size, line))
    return observe(c)


@cache
def inject(size, line):
    """Return a cluster in which a fault's own story is over."""
    c = boot(size).fork()
    read_ending(enter(Page(c.show()), line))
    return c


@pytest.mark.parametrize(
    "name", [pytest.param(one, marks=() if one in SAMPLE else pytest.mark.sweep) for one in PAIRS]
)
def test_an_ending_names_a_fault_exactly_if_it_decides(name):
    size, fault, action, order = PAIRS[name]
    (command, words), line = FAULTS[size][fault], fill_in(size, ACTIONS[action])
    c = (inject(size, command) if order == "first" else boot(size)).fork()
    if line.startswith("kubectl") and c.fork().terminal(line).status:
        pytest.skip("the fault makes the command fail, so there is no outcome to compare")
    text = read_ending(enter(Page(c.show()), *([line] if order == "first" else [line, command])))
    both, action_only = observe(c), observe_alone(size, ACTIONS[action])
    fault_only, neither = observe_alone(size, command), observe_alone(size, "true")
    outcomes = zip(both, action_only, fault_only, neither, strict=True)
    decides = any(a != b and alone == normal for a, b, alone, normal in outcomes)
    print(f"\n{name} {'decides' if decides else 'does not decide'}: {text}")
    # A fault that comes last is the action, and is told for as long as it is in force.
    if decides or (order == "last" and fault != "election"):
        assert re.search(words, text, re.IGNORECASE), text
    elif order == "first" and both == action_only:
        assert not re.search(words, text.partition(" Also, ")[0], re.IGNORECASE), text
    else:
        pytest.skip("the fault is over, or does its harm without the action")
