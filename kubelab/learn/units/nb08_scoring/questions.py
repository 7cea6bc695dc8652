"""Questions for notebook 08: spreading, affinity, preferences and weights."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names, pluralize
from kubelab.learn.units.nb07_filtering.questions import make_decision_finder
from kubelab.learn.units.nb08_scoring.exercises import make_anti_affinity
from kubelab.learn.units.setups import build_settled

SOLO = worlds.build_deployment("solo", 4, spec=make_anti_affinity("solo"))
TERM = {"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}
PREFERS = {
    "affinity": {
        "nodeAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": TERM}]
        }
    }
}
PICKY = worlds.build_pod("picky", cpu=3, spec=PREFERS)


# Each question looks at where pods were placed.


def count_pods_by_node(c: Cluster, app: str, event: int = 0) -> dict[str, int]:
    """Count an app's pods on each node, now or at an event."""
    moment = c.at(event=event) if event else c.moment()
    count = {name_of(node): 0 for node in moment.list("Node")}
    for pod in moment.list("Pod", "default", f"app={app}"):
        if get(pod, "spec", "nodeName"):
            count[pod["spec"]["nodeName"]] += 1
    return count


def format_counts(count: dict[str, int]) -> str:
    """Format the pod counts of the nodes."""
    return join_names(f"{node}: {number}" for node, number in sorted(count.items()))


def answer_spreading(c: Cluster) -> str | None:
    """Determine how six replicas are distributed over three nodes."""
    app = worlds.find_object(c, "Deployment", "web")
    count = count_pods_by_node(c, "web")
    if app is None or not count or not 0 < app["spec"]["replicas"] == sum(count.values()):
        return None
    if list(count.values()) == [2, 2, 2]:
        return "even"
    return "one" if max(count.values()) == sum(count.values()) > 1 else ELSE


def explain_spreading(c: Cluster) -> str:
    """Report each node's pod count."""
    return f"The pods per node are {format_counts(count_pods_by_node(c, 'web'))}."


def find_spreading_cause(c: Cluster) -> tuple[int, ...]:
    """Find the scheduling decision for the last web pod."""
    event = traces.find_last(
        c,
        lambda e: (
            e.verb == "schedule_one"
            and bool(e.detail.get("node"))
            and str(e.detail.get("pod")).startswith("default/web-")
        ),
    )
    return (event,) if event else ()


def stage_spreading(seed: int) -> Cluster:
    """Create six replicas with no scheduling constraints."""
    return build_settled([worlds.build_deployment("web", 6), worlds.build_service("web")], seed)


def answer_preference(c: Cluster) -> str | None:
    """Determine where a pod goes when its preferred node has no room."""
    event = traces.find_scheduling_attempt(c, "picky")
    if not event:
        return None
    node = c.trace[event - 1].detail.get("node")
    if not node:
        return "pending"
    return ELSE if has_ssd(c, node) else "other"


def has_ssd(c: Cluster, node: str) -> bool:
    """Check whether a node has the label that the pod `picky` prefers."""
    labels = get(worlds.find_object(c, "Node", node, ""), "metadata", "labels", default={})
    return bool(labels.get("disk") == "ssd")


def explain_preference(c: Cluster) -> str:
    """Report the pod's node and why the preferred one was not chosen."""
    detail = c.trace[traces.find_scheduling_attempt(c, "picky") - 1].detail
    if not detail.get("node"):
        message = detail["message"].partition(". ")[0]
        return (
            f"It is Pending: {message}. The preference is not the reason, because the pod fits on "
            "no node at all."
        )
    dropped = join_names(
        f"{node} ({', '.join(one['reasons'])})"
        for node, one in sorted(detail.get("rejected", {}).items())
    )
    why = (
        f" Filtered out before scoring: {dropped}." if dropped else " All nodes passed the filters."
    )
    disk = " That node has an SSD." if has_ssd(c, detail["node"]) else ""
    return f"It was assigned to {detail['node']}.{disk}{why}"


def stage_preference(seed: int) -> Cluster:
    """Fill the only SSD node, and then create a pod that prefers it."""
    c = worlds.build_cluster(3, seed)
    c.kubectl("label node node-1 disk=ssd")
    c.apply(worlds.build_pod("heavy", cpu=2, spec={"nodeName": "node-1"}))
    c.settle()
    c.apply(PICKY)
    c.settle()
    return c


def list_solo_pods(c: Cluster) -> tuple[list[Any], list[Any]]:
    """Return the scheduled pods of solo, and those for which the scheduler found no node."""
    pods = c.moment().list("Pod", "default", "app=solo")
    placed = [pod for pod in pods if get(pod, "spec", "nodeName")]
    waiting = [
        pod for pod in pods if pod not in placed and traces.find_scheduling_attempt(c, name_of(pod))
    ]
    return placed, waiting


def answer_anti_affinity(c: Cluster) -> str | None:
    """Determine what happens when there are more mutually exclusive replicas than nodes."""
    app = worlds.find_object(c, "Deployment", "solo")
    placed, waiting = list_solo_pods(c)
    if app is None or not 0 < app["spec"]["replicas"] == len(placed) + len(waiting):
        return None
    homes = {pod["spec"]["nodeName"] for pod in placed}
    if (len(placed), len(waiting)) == (3, 1):
        return "waits"
    return "shares" if (len(placed), len(homes)) == (4, 3) else ELSE


def explain_anti_affinity(c: Cluster) -> str:
    """Quote the scheduler's message for a pending pod."""
    placed, waiting = list_solo_pods(c)
    homes = {pod["spec"]["nodeName"] for pod in placed}
    one = len(placed) == 1
    first = f"{pluralize(len(placed), 'pod')} run{'s' * one} on {pluralize(len(homes), 'node')}"
    if not waiting:
        return f"{first}, and none is Pending."
    name = name_of(waiting[0])
    message = (
        c.trace[traces.find_scheduling_attempt(c, name) - 1].detail["message"].partition(". ")[0]
    )
    return f"{first}, with {len(waiting)} Pending. For {name}, the scheduler reports: {message}."


def find_anti_affinity_cause(c: Cluster) -> tuple[int, ...]:
    """Find the scheduling attempt for a pending pod, or else for a running one."""
    placed, waiting = list_solo_pods(c)
    return (traces.find_scheduling_attempt(c, name_of((waiting or placed)[0])),)


def stage_anti_affinity(seed: int) -> Cluster:
    """Create four replicas with anti-affinity on three nodes."""
    return build_settled(SOLO, seed)


def find_uncordon(c: Cluster) -> tuple[int, int]:
    """Return the last uncordon, and the last event before the user's next action."""
    nodes = [name_of(node) for node in c.moment().list("Node")]
    acts = [act for node in nodes for act in traces.list_requests(c, "PATCH", f"/nodes/{node}")]
    closed = [
        act
        for act in acts
        if any(get(node, "spec", "unschedulable") for node in c.at(event=act).list("Node"))
    ]
    act = max(closed, default=0)
    wrote = traces.find_first(
        c, act, lambda e: e.actor == "you" and e.verb == "ask" and e.detail.get("method") != "GET"
    )
    return act, wrote.id - 1 if wrote else len(c.trace)


def answer_uncordoning(c: Cluster) -> str | None:
    """Determine what happens to running pods when a node is uncordoned."""
    act, end = find_uncordon(c)
    if not act or any(get(node, "spec", "unschedulable") for node in c.moment().list("Node")):
        return None
    before, after = count_pods_by_node(c, "web", act), count_pods_by_node(c, "web", end)
    if traces.get_seconds_between(c, act, end) < 60 or not sum(after.values()):
        return None
    return "stay" if before == after and sorted(after.values()) == [0, 3, 3] else ELSE


def explain_uncordoning(c: Cluster) -> str:
    """Report each node's pod count before and after the uncordon."""
    act, end = find_uncordon(c)
    took = traces.get_seconds_between(c, act, end)
    before, after = (format_counts(count_pods_by_node(c, "web", event)) for event in (act, end))
    was = "the same as before" if before == after else f"compared with {before} before"
    return f"{took:.0f} s later, the pods per node are {after}, {was}."


def find_uncordoning_cause(c: Cluster) -> tuple[int, ...]:
    """Find the request that uncordoned the node."""
    act, _ = find_uncordon(c)
    return (act,) if act else ()


def stage_uncordoning(seed: int) -> Cluster:
    """Run six replicas on two nodes, and then uncordon the third."""
    c = worlds.build_cluster(3, seed)
    c.kubectl("cordon node-3")
    c.apply(worlds.build_deployment("web", 6))
    c.settle()
    c.kubectl("uncordon node-3")
    c.run(120)
    return c


find_preference_cause = make_decision_finder("picky")
