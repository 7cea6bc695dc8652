"""Saving and reopening changes nothing about a fault, and the cluster recovers after its repair."""

import pytest

from kubelab import Cluster
from kubelab.explain.records.outages import Outages

ADD = "etcdctl member add etcd-{0} --peer-urls=http://etcd-{0}:2380"
ONE, THREE = {}, {"etcd": 3}
KUBEADM, HA = {"control_plane": "kubeadm"}, {"control_plane": "kubeadm", "etcd": 3}


def terminal(*lines):
    def run(c):
        for line in lines:
            c.terminal(line)

    return run


def stop_and_start(options, *names):
    stop, start = ([f"{verb} {name}" for name in names] for verb in ("stop", "start"))
    return options, terminal(*stop), terminal(*start)


def power_cut(options, *names):
    off, on = ([f"{verb} {name}" for name in names] for verb in ("stop_node", "start_node"))
    return options, terminal(*off), terminal(*on)


FAULTS = {
    "second member": (ONE, terminal(ADD.format(2)), terminal("start etcd-2")),
    "learner": (ONE, terminal(ADD.format(2) + " --learner"), terminal("start etcd-2")),
    "fourth member": (
        THREE,
        terminal(ADD.format(4), "stop etcd-3"),
        terminal("start etcd-3", "start etcd-4"),
    ),
    "one member": stop_and_start(THREE, "etcd-3"),
    "first member": stop_and_start(THREE, "etcd-1"),
    "quorum": stop_and_start(THREE, "etcd-2", "etcd-3"),
    **{
        name: stop_and_start(ONE, name)
        for name in (
            *("etcd-1", "apiserver-1", "scheduler", "controller-manager"),
            *("kubelet/node-1", "runtime/node-1", "kube-proxy/node-1"),
        )
    },
    "power": power_cut(ONE, "node-1"),
    "shutdown": (
        ONE,
        lambda c: c.faults.shutdown_node("node-1"),
        lambda c: c.faults.start_node("node-1"),
    ),
    "partition": (ONE, lambda c: c.faults.partition(["node-1"]), lambda c: c.faults.heal()),
    "disk": (ONE, lambda c: c.faults.fill_disk("node-1"), lambda c: c.faults.free_disk("node-1")),
    "pids": (ONE, lambda c: c.faults.take_pids("node-1"), lambda c: c.faults.free_pids("node-1")),
    "certificate": (
        KUBEADM,
        lambda c: c.faults.expire("scheduler"),
        terminal(
            "ssh control-plane kubeadm certs renew scheduler.conf",
            "stop scheduler",
            "skip 30s",
            "start scheduler",
        ),
    ),
    "static scheduler": stop_and_start(KUBEADM, "scheduler"),
    "static etcd": stop_and_start(KUBEADM, "etcd-1"),
    "static member": stop_and_start(HA, "etcd-2"),
    "static quorum": stop_and_start(HA, "etcd-2", "etcd-3"),
    "control plane nodes": power_cut(HA, "control-plane-2", "control-plane-3"),
}
QUICK = ("second member", "one member", "shutdown")


def observe(c):
    """Return what a user can see of a fault, apart from names and times."""
    c.run(120)
    outages = Outages(c, len(c.trace))
    moment = c.moment()
    return {
        # A CoreDNS process is named after its pod, and goes with it.
        "stopped": {name for name in outages.stopped if not name.startswith("coredns/")},
        "awaited": outages.awaited,
        "can write": outages.can_write("you"),
        "members": str(c.terminal("etcdctl member list")),
        "healthy": str(c.terminal("etcdctl endpoint health --cluster")).count(" is healthy"),
        "unhealthy": str(c.terminal("etcdctl endpoint health --cluster")).count("is unhealthy"),
        "write": "created" in str(c.terminal("kubectl create configmap probe")),
        "nodes": {
            node["metadata"]["name"]: {
                one["type"]: one["status"] for one in node["status"]["conditions"]
            }
            for node in moment.list("Node")
        },
        "pods": sorted(
            (pod["metadata"]["namespace"], pod["spec"].get("nodeName", ""), pod["status"]["phase"])
            for pod in moment.list("Pod")
        ),
    }


def is_ready(c, name):
    return c.run_until(f"deployment/{name} jsonpath={{.status.readyReplicas}}=1", 900)


@pytest.mark.parametrize(
    "pause", [pytest.param(5, marks=pytest.mark.slow), pytest.param(40, marks=pytest.mark.sweep)]
)
@pytest.mark.parametrize(
    "name", [pytest.param(one, marks=() if one in QUICK else pytest.mark.sweep) for one in FAULTS]
)
def test_a_fault_is_the_same_after_reopening_and_its_repair_works(name, pause, reopen):
    options, cause, repair = FAULTS[name]
    c = Cluster(nodes=2, **options)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.settle()
    cause(c)
    c.run(pause)
    opened = reopen(c)
    assert observe(opened) == observe(c)
    for cluster in (c, opened):
        repair(cluster)
        cluster.run(60)
        cluster.kubectl("create deployment new --image=nginx")
        assert is_ready(cluster, "new")
