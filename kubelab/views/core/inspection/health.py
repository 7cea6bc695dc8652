"""Say what is wrong with the component that a tab is about. Each function returns "" if nothing."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, labels_of, name_of
from kubelab.explain.health.inference import is_ready
from kubelab.explain.records.outages import Outages, list_faults_until
from kubelab.sim.links import OUTSIDE, get_role
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.frames.words import plural


def is_starting(cluster: ClusterLike, cursor: Cursor) -> bool:
    """Check for a moment of the first boot, unless the user has already stopped something."""
    startup = getattr(cluster, "startup", None)
    if startup is None or get_time_ns(cluster.trace, cursor) >= startup.deadline_ns:
        return False
    return not list_faults_until(cluster, cursor.event)


def describe_scheduler(cluster: ClusterLike, cursor: Cursor) -> str:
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


def describe_dns(cluster: ClusterLike, cursor: Cursor) -> str:
    stopped = Outages(cluster, cursor.event).stopped
    pods = cursor.read_store(cluster).list("Pod", "kube-system")
    servers = [pod for pod in pods if labels_of(pod).get("k8s-app") == "kube-dns"]
    if any(is_ready(pod) and f"coredns/{name_of(pod)}" not in stopped for pod in servers):
        return ""
    return f"CoreDNS has no {'working pod' if servers else 'pods'} to answer lookups"


def describe_node(cluster: ClusterLike, cursor: Cursor, node: str) -> str:
    outages = Outages(cluster, cursor.event)
    if f"kernel/{node}" in outages.stopped:
        return f"{node} is powered off"
    for role, noun in (("kubelet", "kubelet"), ("runtime", "container runtime")):
        if f"{role}/{node}" in outages.stopped:
            return f"The {noun} on {node} {_describe_stop(outages, f'{role}/{node}')}"
    return f"{node} is cut off from the API server" if outages.is_cut_off(node) else ""


def _describe_stop(outages: Outages, component: str) -> str:
    return "has not been started" if component in outages.unstarted else "is stopped"
