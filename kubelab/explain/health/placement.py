"""Name the one fact that keeps pods off a node, where the scheduler's message only counts nodes."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.amounts import format_resource
from kubelab.api.helpers.nodeaffinity import pod_matches_node
from kubelab.api.helpers.podresources import get_pod_requests
from kubelab.api.helpers.status_conditions import get_condition, is_ready
from kubelab.api.objects import Obj, get, labels_of, name_of
from kubelab.control_plane.scheduler.plugins.noderesourcesfit import is_extended
from kubelab.explain.health.inference import Stored
from kubelab.explain.health.problems import Problem, Problems
from kubelab.sim.interface.plurals import join_names


def describe_blocker(cluster: ClusterLike, event: int, pod: Obj) -> str:
    """Name the lasting fault of another object, such as a claim, that keeps a pod off all nodes."""
    problems = Problems(cluster, event)
    problem = None if problems.hides_causes else problems.find_for(pod)
    # The pod's own problem only repeats the scheduler's message.
    return problem.root.brief if problem and problem.cause and problem.is_lasting else ""


def describe_first_rejection(stored: Stored, root: Problem, pod: Obj) -> str:
    """Name the request, the label or the taint to deal with first, from the scheduler's tally."""
    tally = root.hold.values.get("tally", ()) if root.hold else ()
    short = {name: row["asks"] for one in tally for name, row in one.get("short", {}).items()}
    if amounts := [_format_request(name, short[name]) for name in short if name != "pods"]:
        return f"it requests {join_names(amounts)}"
    nodes = stored.list_kind("Node")
    for group in tally:
        if group["plugin"] == "NodeAffinity" and "wants" in group:
            if all(labels_of(node).get(group["key"]) != group["wants"] for node in nodes):
                return f"no node has the label {group['key']}={group['wants']}"
    wanted = [one for one in nodes if pod_matches_node(pod["spec"], labels_of(one), name_of(one))]
    # A toleration is no remedy for Kubernetes' own taints, such as that of a failed node.
    taints = (one["taint"] for one in tally if "taint" in one)
    for taint in (one for one in taints if "kubernetes.io/" not in one["key"]):
        for node in wanted:
            if any(one["key"] == taint["key"] for one in get(node, "spec", "taints") or ()):
                pair = f"{taint['key']}={taint['value'] or ''}".removesuffix("=")
                return f"no toleration matches {name_of(node)}'s taint {pair}:{taint['effect']}"
    return ""


def _format_request(resource: str, amount: int) -> str:
    # A learner who writes 500 for 500m does not expect whole cores.
    is_whole = resource == "cpu" and amount > 1000 and amount % 1000 == 0
    return f"{amount // 1000} whole cores" if is_whole else format_resource(resource, amount)


def describe_cordons(stored: Stored, pod: Obj) -> str:
    """Say that the Ready nodes that a Pending pod's node rules allow are all cordoned."""
    nodes = [
        one
        for one in filter(is_ready, stored.list_kind("Node"))
        if pod_matches_node(pod["spec"], labels_of(one), name_of(one))
    ]
    if not nodes or not all(get(one, "spec", "unschedulable") for one in nodes):
        return ""
    return f"{join_names(map(name_of, nodes))} {'are' if nodes[1:] else 'is'} cordoned"


def describe_idle_node(stored: Stored, pods: Sequence[Obj]) -> str:
    """Say why a Ready node has none of some pods, while another has several."""
    places = [get(pod, "spec", "nodeName") for pod in pods]
    if not all(places) or len(set(places)) == len(places):
        return ""
    placed = max(get_condition(pod, "PodScheduled").get("lastTransitionTime", "") for pod in pods)
    for node in filter(is_ready, stored.list_kind("Node")):
        name, since = name_of(node), get_condition(node, "Ready").get("lastTransitionTime", "")
        if name in places or not all(
            pod_matches_node(x["spec"], labels_of(node), name) for x in pods
        ):
            continue
        if get(node, "spec", "unschedulable"):
            return f"{name} is cordoned"
        if not get(node, "spec", "taints") and since >= placed:
            return f"a pod never moves, but the replacement for a deleted pod can go to {name}"
    return ""


def describe_absent_devices(pod: Obj, nodes: Sequence[Obj]) -> str:
    """Say in a sentence which extended resources a pod requests that no node has at all."""
    offered = {name for one in nodes for name in get(one, "status", "allocatable", default=())}
    absent = [name for name in get_pod_requests(pod) if is_extended(name) and name not in offered]
    if not absent:
        return ""
    return f"No node offers {join_names(absent)}. A node with that device and its plugin would."
