"""Say what keeps the scheduler, CoreDNS or a node from its work, for the view of that component.

Each `describe_…` function returns "" if nothing does. In a task, the learner has to find a broken
scheduler or node, so they are not described, although the predicates still hold.
"""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get, labels_of, name_of
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.explain.health.inference import is_ready
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.index import index_of
from kubelab.explain.records.outages import Outages
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.kernel import Event
from kubelab.sim.links import OUTSIDE, get_role
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import get_reason


def find_scheduler_outage(
    cluster: ClusterLike, event: int, names: list[str] | None = None
) -> Problem | None:
    """Return what keeps all the schedulers, or the named ones, from binding pods."""
    names = names or _list_schedulers(cluster)
    outage = Problems(cluster, event).find_outage("scheduler", names) if names else None
    # A Lease only delays the next leader.
    return outage if outage and outage.reason != Reason.LEASE else None


def _is_own_stop(outage: Problem) -> bool:
    return outage.reason == Reason.STOPPED and get_role(outage.subject.key) == "scheduler"


def _list_schedulers(cluster: ClusterLike) -> list[str]:
    names = cluster.world.components
    if any(name.startswith(OUTSIDE) and "scheduler" in name for name in names):
        # A real scheduler may have taken over.
        return []
    return [name for name in names if get_role(name) == "scheduler"]


def describe_scheduler(cluster: ClusterLike, event: int, store: SnapshotLike) -> str:
    outage = None if cluster.history.hides_causes else find_scheduler_outage(cluster, event)
    if outage is None:
        return ""
    waiting = sum(not get(pod, "spec", "nodeName") for pod in store.list("Pod"))
    victims = format_count(waiting, "waiting pod") if waiting else "new pods"
    if _is_own_stop(outage):
        state = _describe_stop(Outages(cluster, event), outage.subject.key)
        return f"The scheduler {state}, so {victims} cannot get a node"
    return f"The scheduler cannot give {victims} a node, because {outage.root.brief}"


def is_unattended(cluster: ClusterLike, event: int, pod: Obj) -> bool:
    """Check whether no scheduler can bind a pod."""
    return bool(_find_obstacle(cluster, event, pod))


def describe_unattended(cluster: ClusterLike, event: int, pod: Obj) -> str:
    """Explain why no scheduler can bind a pod."""
    return "" if cluster.history.hides_causes else _find_obstacle(cluster, event, pod)


def _find_obstacle(cluster: ClusterLike, event: int, pod: Obj) -> str:
    parts = map(cluster.world.components.get, _list_schedulers(cluster))
    schedulers = [part for part in parts if isinstance(part, Scheduler)]
    if not schedulers or cluster.history.followed:
        return ""
    wanted = pod["spec"].get("schedulerName") or "default-scheduler"
    schedulers = [
        part
        for part in schedulers
        if wanted in (getattr(part, "profiles", None) or part.settings.build_profiles())
    ]
    if not schedulers:
        return (
            f"The pod asks for the scheduler {wanted}, but no scheduler has that name. "
            "Add one, or recreate the pod without spec.schedulerName."
        )
    if outage := find_scheduler_outage(cluster, event, [part.name for part in schedulers]):
        if _is_own_stop(outage):
            return "The scheduler is stopped, so the pod stays Pending until you start it."
        return f"The scheduler cannot bind the pod, because {outage.root.brief}."
    outages, index = Outages(cluster, event), index_of(cluster, "scheduler terms", _get_term_topic)
    for part in schedulers:
        if part.name not in outages.stopped and outages.can_write(part.name):
            last = index.find_last(part.name, event) if part.elects else None
            if not last or get_reason(cluster.trace[last - 1].detail) == DecisionReason.LEAD:
                return ""
    return "The pod stays Pending until a working scheduler acquires the leader Lease."


def _get_term_topic(event: Event) -> str:
    """Return the name of a scheduler that starts, or that gains or loses the leadership."""
    if not event.target.startswith("scheduler"):
        return ""
    is_change = event.verb == "start" or get_reason(event.detail) in (
        DecisionReason.LEAD,
        DecisionReason.STOP_LEADING,
    )
    return event.target if is_change else ""


def describe_dns(cluster: ClusterLike, event: int, store: SnapshotLike) -> str:
    stopped = Outages(cluster, event).stopped
    pods = store.list("Pod", "kube-system")
    servers = [pod for pod in pods if labels_of(pod).get("k8s-app") == "kube-dns"]
    if any(is_ready(pod) and f"coredns/{name_of(pod)}" not in stopped for pod in servers):
        return ""
    return f"CoreDNS has no {'working pod' if servers else 'pods'} to answer lookups"


def describe_node(cluster: ClusterLike, event: int, node: str) -> str:
    if cluster.history.hides_causes:
        return ""
    outages = Outages(cluster, event)
    if f"kernel/{node}" in outages.stopped:
        return f"{node} is powered off"
    for role, noun in (("kubelet", "kubelet"), ("runtime", "container runtime")):
        if f"{role}/{node}" in outages.stopped:
            return f"The {noun} on {node} {_describe_stop(outages, f'{role}/{node}')}"
    return f"{node} is cut off from the API server" if outages.is_cut_off(node) else ""


def _describe_stop(outages: Outages, component: str) -> str:
    return "has not been started" if component in outages.unstarted else "is stopped"
