"""Say what is wrong with the component that a tab is about. Each function returns "" if nothing."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, labels_of, name_of
from kubelab.explain.health.inference import is_ready
from kubelab.explain.records.outages import Outages, list_faults_until
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.links import OUTSIDE, get_role
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.frames.words import plural

Frame = Mapping[str, object]


def is_starting(cluster: ClusterLike, cursor: Cursor) -> bool:
    """Check for a moment of the first boot, unless the user has already stopped something."""
    startup = getattr(cluster, "startup", None)
    if startup is None or get_time_ns(cluster.trace, cursor) >= startup.deadline_ns:
        return False
    return not list_faults_until(cluster, cursor.event)


def describe_scheduler(cluster: ClusterLike, cursor: Cursor, frame: Frame) -> str:
    outages = Outages(cluster, cursor.event)
    names = [name for name in cluster.world.components if get_role(name) == "scheduler"]
    running = [name for name in names if name not in outages.stopped]
    if not names or any(map(outages.can_write, running)):
        return ""
    if any(name.startswith(OUTSIDE) and "scheduler" in name for name in cluster.world.components):
        # A real scheduler may have taken over.
        return ""
    state = "cannot write to the API" if running else _describe_stop(outages, names[0])
    pods = cursor.read_store(cluster).list("Pod")
    waiting = sum(not get(pod, "spec", "nodeName") for pod in pods)
    victims = plural(waiting, "waiting pod") if waiting else "new pods"
    return f"The scheduler {state}, so {victims} cannot get a node"


def describe_etcd(cluster: ClusterLike, cursor: Cursor, frame: Frame) -> str:
    outages = Outages(cluster, cursor.event)
    stopped = [name for name in outages.members if name in outages.stopped]
    running = [name for name in outages.members if name not in stopped]
    lonely = [name for name in running if not outages.has_quorum(name)]
    if not (stopped or lonely):
        return ""
    if not running:
        return "etcd is stopped, so nothing can be stored"
    if lonely == running:
        return "etcd has no quorum, so nothing can be stored"
    names, state = (stopped, "stopped") if stopped else (lonely, "cut off")
    return f"{join_names(names)} {'are' if names[1:] else 'is'} {state}, but etcd has a quorum"


def describe_dns(cluster: ClusterLike, cursor: Cursor, frame: Frame) -> str:
    stopped = Outages(cluster, cursor.event).stopped
    pods = cursor.read_store(cluster).list("Pod", "kube-system")
    servers = [pod for pod in pods if labels_of(pod).get("k8s-app") == "kube-dns"]
    if any(is_ready(pod) and f"coredns/{name_of(pod)}" not in stopped for pod in servers):
        return ""
    return f"CoreDNS has no {'working pod' if servers else 'pods'} to answer lookups"


def describe_node(cluster: ClusterLike, cursor: Cursor, frame: Frame) -> str:
    outages, node = Outages(cluster, cursor.event), str(frame["node"] or frame.get("bound") or "")
    if f"kernel/{node}" in outages.stopped:
        return f"{node} is powered off"
    for role, noun in (("kubelet", "kubelet"), ("runtime", "container runtime")):
        if f"{role}/{node}" in outages.stopped:
            return f"The {noun} on {node} {_describe_stop(outages, f'{role}/{node}')}"
    return f"{node} is cut off from the API server" if outages.is_cut_off(node) else ""


def _describe_stop(outages: Outages, component: str) -> str:
    return "has not been started" if component in outages.unstarted else "is stopped"
