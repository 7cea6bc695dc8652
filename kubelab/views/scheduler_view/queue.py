"""List the pods that are waiting for a node, and the state of each in the scheduling queue.

A pod is *active* until the scheduler has tried it. If it does not fit, it is *unschedulable* until
a change in the cluster might help, and then it waits in *backoff*. A pod with a scheduling gate or
a missing ResourceClaim is not tried at all.

Upstream: the `scheduler_pending_pods` metric uses the same names.
"""

from __future__ import annotations

from itertools import islice
from typing import Any

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers import devices
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.control_plane.scheduler.narration import describe_cluster_event, describe_retry_trigger
from kubelab.explain.health.components import describe_unattended, is_unattended
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.scheduling.attempts import find_attempt
from kubelab.explain.sentences import to_lower
from kubelab.explain.story import get_story
from kubelab.explain.wording.titles import describe_reason
from kubelab.sim.kernel import Event
from kubelab.views.core.arguments import format_missing_pod

# The number of events to search for pods that were requeued.
LOOK_BACK = 5_000
# The number of events to search for decisions whose bindings are still on their way.
BINDING_EVENTS = 100
# How a pod that is replaced has lost its place.
REMOVALS = {
    MilestoneKind.USER_DELETED: "you deleted",
    MilestoneKind.USER_EVICTED: "you evicted",
    MilestoneKind.PREEMPTED: "was preempted",
    MilestoneKind.EVICTED: "was evicted",
}
STATES = {
    "active": "waiting for its turn",
    "backoff": "backing off before the next attempt",
    "unschedulable": "unschedulable",
    "gated": "held by a scheduling gate",
    "unclaimed": "waiting for its ResourceClaim",
    "unattended": "no scheduler can take it",
}


def find_missing_claim(moment: Any, pod: Any) -> str:
    """Return the first of a pod's resource claims that does not exist, or an empty string."""
    entries = pod["spec"].get("resourceClaims")
    if not entries:
        return ""
    existing = {name_of(claim) for claim in moment.list("ResourceClaim", namespace_of(pod))}
    names = {use.entry: use.name for use in devices.list_resolved_claims(pod)}
    return next((row["name"] for row in entries if names.get(row["name"]) not in existing), "")


def list_pending_pods(trace: Any, event: int, moment: Any, shown: str) -> list[dict[str, str]]:
    """List the pods that have no node, beginning with the pod that is shown."""
    rows = []
    for pod in moment.list("Pod"):
        if get(pod, "spec", "nodeName") or get(pod, "metadata", "deletionTimestamp"):
            continue
        is_unschedulable = any(
            condition.get("type") == "PodScheduled" and condition.get("status") == "False"
            for condition in get(pod, "status", "conditions") or ()
        )
        gates = [str(gate.get("name")) for gate in get(pod, "spec", "schedulingGates") or ()]
        state = "gated" if gates else "unschedulable" if is_unschedulable else "active"
        claim = "" if gates else find_missing_claim(moment, pod)
        if claim:
            state = "unclaimed"
        rows.append({"name": key_of(pod), "state": state, "gate": ", ".join(gates), "claim": claim})
    if any(row["name"] != shown for row in rows):
        # A pod leaves the queue when it gets a node, which is before its binding is stored.
        start = max(event - BINDING_EVENTS, trace.begins)
        recent = islice(trace.iter_from(start), max(event - start, 0))
        nodes = {
            e.detail.get("pod"): e.detail.get("node") for e in recent if e.verb == "schedule_one"
        }
        rows = [row for row in rows if row["name"] == shown or not nodes.get(row["name"])]
    unschedulable = [row for row in rows if row["state"] == "unschedulable"]
    requeued = _find_requeued(trace, event) if unschedulable else set()
    for row in unschedulable:
        if row["name"] in requeued:
            row["state"] = "backoff"
    rows.sort(key=lambda row: (row["name"] != shown, row["state"], row["name"]))
    return rows


def mark_unattended(
    cluster: ClusterLike, event: int, moment: SnapshotLike, rows: list[dict[str, str]], shown: str
) -> None:
    """Correct the state of the other pods whose turn cannot come."""
    obstacles: dict[str, bool] = {}
    others = (row for row in rows if row["state"] == "active" and row["name"] != shown)
    for row in others:
        if pod := find_object(moment, "Pod", row["name"]):
            name = get(pod, "spec", "schedulerName", default="")
            if name not in obstacles:
                obstacles[name] = is_unattended(cluster, event, pod)
            if obstacles[name]:
                row["state"] = "unattended"


def _find_requeued(trace: Any, until: int) -> set[str]:
    """Find the pods that have been requeued since the scheduler last tried them."""
    is_requeued: dict[str, bool] = {}
    for index in range(until - 1, max(until - LOOK_BACK, 0) - 1, -1):
        event = trace[index]
        if event.target.startswith("scheduler"):
            for name in event.detail.get("woken") or ():
                is_requeued.setdefault(str(name), True)
            if event.verb == "schedule_one":
                is_requeued.setdefault(str(event.detail.get("pod")), False)
    return {name for name in is_requeued if is_requeued[name]}


def describe_rest(cluster: ClusterLike, event: int, pod: Obj, decision: Event) -> dict[str, str]:
    """Say why the scheduler has not tried a rejected pod again, unless it is about to."""
    if pod["spec"].get("nodeName") or find_attempt(cluster, key_of(pod), event) != decision:
        return {}
    if is_unattended(cluster, event, pod):
        obstacle = describe_unattended(cluster, event, pod)
        return {"obstacle": obstacle} if obstacle else {}
    if key_of(pod) in _find_requeued(cluster.trace, event):
        return {}
    trigger = describe_retry_trigger(decision.detail)
    return {"idle": f"The scheduler retries when {trigger}, or after five minutes."}


def explain_retry(cluster: ClusterLike, decision: Event) -> str:
    """Name the change that has put a rejected pod back into the queue, if one has."""
    pod = decision.detail["pod"]
    earlier = find_attempt(cluster, pod, decision.id - 1)
    if earlier is None or (decision.cause or 0) <= earlier.id:
        return ""
    cause = cluster.trace[(decision.cause or 0) - 1]
    if "woken" in cause.detail:
        return describe_cluster_event(cause.detail)
    return "the pod itself changed" if cause.detail.get("kind") == "Pod" else ""


def explain_replacement(cluster: ClusterLike, decision: Event) -> str:
    """Name the pod whose removal made a controller create the pod of a decision, if one did."""
    milestones = [
        one for one in get_story(cluster, decision.id).milestones if one.event < decision.id
    ]
    own = [one for one in milestones if one.subject == ("Pod", decision.detail["pod"])]
    created = next((one for one in reversed(own) if one.kind is MilestoneKind.CREATED), None)
    if created is None:
        return ""
    # A StatefulSet reacts only when the old pod is gone, which is a later milestone of that pod.
    causes = [one.subject for one in milestones if one.event == created.cause]
    for one in reversed(milestones):
        is_replica = one.subject.kind == "Pod" and one.workload == created.workload
        if is_replica and one.subject in causes and one.kind in REMOVALS:
            old = "an earlier pod" if one.name == created.name else one.name
            text = f"The pod replaces {old}, which {REMOVALS[one.kind]}"
            why = describe_reason(one) if one.kind is MilestoneKind.EVICTED else ""
            return f"{text} because {to_lower(why).rstrip('.')}." if why else f"{text}."
    return ""


def explain_missing_decision(data: dict[str, Any]) -> str:
    """Explain why there is no decision to show, and what to do about it."""
    pod = next((row for row in data["waiting"] if row["name"] == data["pod"]), None)
    if pod and pod["gate"]:
        return (
            f"The scheduling gate {pod['gate']} keeps this pod out of the queue. "
            "Remove the gate from spec.schedulingGates."
        )
    if pod and pod["claim"]:
        return (
            f"The scheduler does not try this pod because its resource claim {pod['claim']} is "
            "missing. Create the claim, or the template that the pod names."
        )
    if data["winner"]:
        return (
            f"{data['stand_in']} picked {data['winner']} for this pod. Filters and scores are "
            "shown only for "
            "the built-in scheduler."
        )
    if data.get("obstacle"):
        return str(data["obstacle"])
    if data.get("is_earlier"):
        return "The scheduler decided about this pod earlier. These are the nodes as they are now."
    if data.get("binder"):
        return str(data["binder"])
    if data.get("predates"):
        return (
            f"This pod is on {data['bound']}, but that decision predates this cluster's history. "
            "Create a new pod to see one."
        )
    if data.get("is_history_cut"):
        return (
            f"This pod is on {data['bound']}, but any decision about it is older than the events "
            "that views cover. Create a new pod to see one."
        )
    if data["bound"]:
        return f"This pod was already assigned to {data['bound']} when the scheduler first saw it."
    if data.get("is_announced"):
        return f"The scheduler is waiting for {data['wanted'].removeprefix('default/')}."
    if data["wanted"] and not data["exists"]:
        remedy = "Apply it unless a controller will create it, then press Step"
        return format_missing_pod(data["wanted"], data["alike"], remedy)
    if data["waiting"] and (name := data.get("stand_in")):
        return f"{name} has not found a node for every pod yet."
    if data["waiting"] and data["waiting"][0]["state"] == "unattended":
        # A task does not tell why, but Step would bring no decision.
        return "There is no decision yet."
    if data["waiting"]:
        return "There is no decision yet. Press Step, and the scheduler takes the next pod."
    if app := data["subject"]:
        return f"No pod of {app} is waiting for a node."
    return "No pod is waiting for a node. Create one to see how the scheduler places it."
