"""The few words in which a row says what its controller compares, sees and does."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.client.reasons import REASONS, UPDATES_ENDPOINTS, fill_decision
from kubelab.explain.records.holds import name_subject
from kubelab.explain.records.writers import get_decision
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import Decision, Subject
from kubelab.views.controllers_view.gauges import AUTOSCALER
from kubelab.views.controllers_view.work import Work, get_pod_verb
from kubelab.views.core.inspection.decisions import describe_action

NODE_CONTROLLER = "node-lifecycle"
IDLE_TEXT, UPDATE_TEXT = "nothing to do", "update the endpoints"
# The captions of the desired and the current value.
COMPARISON_CAPTIONS = {
    AUTOSCALER: ("replicas needed", "its target has"),
    "deployment": ("replicas wanted", "in its ReplicaSets"),
    "daemonset": ("eligible nodes", "pods it has"),
    "job": ("pods wanted", "active pods"),
    "endpointslice": ("Ready pods", "ready endpoints"),
    **dict.fromkeys(("replicaset", "replication", "statefulset"), ("pods wanted", "pods it has")),
}
COMPLETION_CAPTIONS = ("completions", "pods succeeded")
# What a controller saw, by the reason of its decision, where the reason's own clause is too long.
SIGHTS: dict[str, str] = {
    DecisionReason.DELETE_OWNERLESS: "owner {owner} is gone",
    DecisionReason.DELETE_MISPLACED: "owner {owner} is in namespace {home}",
    DecisionReason.DELETE_MISMATCHED: "owner {owner} has another UID",
    DecisionReason.DELETE_DEPENDENT: "owner {owner} is being deleted",
    DecisionReason.EVICT_AFTER_TOLERATION: "the toleration of {patience} has expired",
    DecisionReason.BIND_CLAIM: "a volume is reserved for the claim",
    DecisionReason.PROVISION_VOLUME: "the claim has no volume",
}
# What it sees while it waits, by the reason of its hold.
HOLD_SIGHTS = {
    "heartbeat": "the node sends no heartbeats",
    "toleration": "the node is tainted NoExecute",
    "schedule": "the next run is not due yet",
}
# What it does, where the `act` of its event is too long or too short.
ACTIONS: dict[str, str] = {
    DecisionReason.CREATE_REPLICA_SET: "create a ReplicaSet of {size}",
    DecisionReason.REPLACE_REPLICA_SET: "create a ReplicaSet of {size}",
    DecisionReason.SCALE_UP_BY_SURGE: "scale the new one to {after}",
    DecisionReason.SCALE_REPLICA_SET: "scale ReplicaSet to {after}",
    **dict.fromkeys(
        (
            DecisionReason.SCALE_DOWN_OLD,
            DecisionReason.SCALE_DOWN_UNAVAILABLE,
            DecisionReason.SCALE_DOWN_TO_RECREATE,
        ),
        "scale the old one to {after}",
    ),
    DecisionReason.CREATE_STATEFUL_CLAIMS: "create {count:claim}",
    DecisionReason.COMPLETE_JOB: "mark it Complete",
    DecisionReason.COMPLETE_EMPTY_JOB: "mark it Complete",
    DecisionReason.FAIL_JOB: "mark it Failed",
    DecisionReason.START_JOB: "create a Job",
    DecisionReason.START_LATEST_JOB: "create a Job",
    DecisionReason.OVERLAP_JOB: "create a Job",
    DecisionReason.ADD_TAINTS: "add {taint} {added}",
    DecisionReason.REMOVE_TAINTS: "remove {taint} {removed}",
    DecisionReason.PROVISION_VOLUME: "create a volume",
    DecisionReason.BIND_CLAIM: "bind the claim",
    DecisionReason.ORPHAN_DEPENDENTS: "orphan {count:dependent}",
    DecisionReason.EMPTY_NAMESPACE: "delete its content",
    DecisionReason.FIND_GARBAGE_PODS: "find {count:pod} to delete",
    DecisionReason.ALLOW_DISRUPTIONS: "allow {count:disruption}",
    DecisionReason.DELETE_STORAGE: "delete its storage",
    DecisionReason.CREATE_DEFAULT_OBJECT: "create {object}",
    DecisionReason.REPAIR_DEFAULT_OBJECT: "restore {object}",
    DecisionReason.DELETE_CERTIFICATE_REQUESTS: "delete {count:old request}",
    DecisionReason.MIRROR_ENDPOINTS: "mirror the endpoints",
    DecisionReason.DELETE_ENDPOINTS: "delete the endpoints",
    **dict.fromkeys(
        (DecisionReason.CREATE_ENDPOINTS, DecisionReason.CREATE_EMPTY_ENDPOINTS),
        "publish the endpoints",
    ),
    **{name: UPDATE_TEXT for name, one in REASONS.items() if one.action == UPDATES_ENDPOINTS},
    **dict.fromkeys(
        (
            DecisionReason.AUTOSCALE,
            DecisionReason.AUTOSCALE_DOWN,
            DecisionReason.AUTOSCALE_STABILIZED,
        ),
        "scale to {size}",
    ),
}
# The pod garbage collector marks a pod as Failed before it deletes it.
COLLECTIONS = (
    *(DecisionReason.COLLECT_UNSCHEDULED_POD, DecisionReason.COLLECT_POD_WITHOUT_NODE),
    *(DecisionReason.COLLECT_OUT_OF_SERVICE_POD, DecisionReason.COLLECT_TERMINATED_POD),
)
# The verbs of the decisions that have one object each, several of which a step may tell.
VERBS: dict[str, str] = {
    **dict.fromkeys(
        (
            DecisionReason.DELETE_OWNERLESS,
            DecisionReason.DELETE_MISPLACED,
            DecisionReason.DELETE_MISMATCHED,
        ),
        "delete",
    ),
    DecisionReason.DELETE_DEPENDENT: "delete",
    DecisionReason.DELETE_EXPIRED_JOB: "delete",
    **dict.fromkeys(COLLECTIONS, "delete"),
    DecisionReason.EVICT_AFTER_TOLERATION: "evict",
    DecisionReason.EVICT_INTOLERANT_POD: "evict",
    DecisionReason.EVICT_POD_WITHOUT_NODE: "evict",
}
# These create their pods in batches that double in size.
CREATIONS = {
    DecisionReason.CREATE_PODS,
    DecisionReason.CREATE_REFUSED_PODS,
    DecisionReason.CREATE_JOB_PODS,
    DecisionReason.CREATE_DAEMON_PODS,
}
DELETIONS = {
    DecisionReason.DELETE_PODS,
    DecisionReason.DELETE_JOB_PODS,
    DecisionReason.DELETE_DAEMON_PODS,
    DecisionReason.DELETE_OLD_DAEMON_PODS,
}
NOUNS = {"Pod": "pod", "Node": "node", "PersistentVolumeClaim": "claim"}
WATCH_TYPES = {"ADDED": "added", "DELETED": "deleted"}


def name_subjects(subjects: Sequence[Subject]) -> str:
    """Name one object, or count several."""
    distinct = list(dict.fromkeys(subjects))
    if len(distinct) > 1:
        return count_subjects(distinct)
    if distinct[0].key.startswith("("):
        return "periodic check"
    return name_subject(distinct[0]).replace("HorizontalPodAutoscaler ", "HPA ")


def count_subjects(subjects: Sequence[Subject]) -> str:
    kinds = {one.kind for one in subjects}
    kind = min(kinds) if len(kinds) == 1 else ""
    noun = NOUNS.get(kind, kind).replace("HorizontalPodAutoscaler", "HPA")
    return format_count(len(set(subjects)), noun or "object")


def describe_sight(work: Sequence[Work]) -> str:
    """Say what a controller without two numbers saw. Several objects need the same words."""
    sights = {_describe_sight(one) for one in work}
    if len(sights) == 1:
        return _shorten(min(sights))
    reasons = {one.decision.reason for one in work if one.decision}
    return "their owners are gone" if reasons == {DecisionReason.DELETE_OWNERLESS} else ""


def _describe_sight(work: Work) -> str:
    decision, detail = work.decision, work.event.detail
    if decision:
        return fill_decision(
            SIGHTS.get(decision.reason, REASONS[decision.reason].because), decision
        )
    if work.actor != NODE_CONTROLLER or "current" not in detail:
        return ""
    if isinstance(detail["current"], int):
        return f"{detail['current']} of {detail['desired']} nodes with a recent heartbeat"
    return f"its last heartbeat was {detail['current']}"


def describe_work(work: Sequence[Work]) -> str:
    """Say what a controller does in one or several reconciliations."""
    last, reasons = work[-1], {one.decision.reason for one in work if one.decision}
    if last.decision is None:
        return IDLE_TEXT
    requests = [request for one in work for request in one.requests]
    written = [Subject(str(one.detail.get("kind")), str(one.id)) for one in requests]
    if last.actor == NODE_CONTROLLER and {one.kind for one in written} == {"Pod"}:
        # The decision about a node goes on to the node's pods.
        return f"mark {count_subjects(written)} not Ready"
    if last.decision.reason in COLLECTIONS and {one.detail["verb"] for one in requests} == {
        "patch"
    }:
        return f"mark {count_subjects(written)} Failed"
    if reasons <= CREATIONS or reasons <= DELETIONS:
        return _describe_pods("create" if reasons <= CREATIONS else "delete", work)
    if last.decision.reason in VERBS:
        return f"{VERBS[last.decision.reason]} {count_subjects([one.subject for one in work])}"
    if last.decision.reason in (DecisionReason.ADOPT, DecisionReason.RELEASE) and written:
        return f"{last.decision.reason} {count_subjects(written)}"
    if len(work) > 1 and (verb := get_pod_verb(work)):
        # A StatefulSet decides about each pod by name.
        return f"{verb} {count_subjects(written)}"
    if len({one.subject for one in work}) > 1 and written:
        return f"{requests[-1].detail.get('verb')} {count_subjects(written)}"
    return _shorten(_describe_decision(last, last.decision))


def _describe_pods(verb: str, work: Sequence[Work]) -> str:
    count, sent = count_pods(work), sum(len(one.requests) for one in work)
    pods = format_count(count, "pod")
    if 0 < sent < count and not work[0].refusal:
        # The other pods are left to later batches, or are refused.
        return f"{verb} {sent} of {pods}"
    return f"{verb} {pods}"


def describe_passes(work: Sequence[Work], desired: int, current: int) -> str:
    """Give the reason for several reconciliations of one object."""
    gap = f"{name_subject(work[0].subject)} wants {desired} and has {current}"
    return f"{gap}. The controller closes the gap in {len(work)} reconciliations."


def count_pods(work: Sequence[Work]) -> int:
    """Count the pods that a controller has decided to create or delete."""
    if len({one.subject for one in work}) < len(work):
        # A later reconciliation of the same object may count the same missing pods again.
        return sum(len(one.requests) for one in work)
    return sum(int(one.decision.values.get("count", 0)) for one in work if one.decision)


def _describe_decision(work: Work, decision: Decision) -> str:
    if decision.reason in ACTIONS:
        return fill_decision(ACTIONS[decision.reason], decision)
    if get_decision(work.event) == decision and work.event.detail.get("act"):
        return " ".join(describe_action(work.event)).strip()
    # The event's `act` belongs to another of its decisions, or this one has none.
    return fill_decision(REASONS[decision.reason].act, decision) or describe_requests(work.requests)


def describe_endpoint_change(difference: int) -> str:
    if not difference:
        return UPDATE_TEXT
    return f"{'add' if difference > 0 else 'remove'} {format_count(abs(difference), 'endpoint')}"


def describe_watch(event: Event) -> str:
    return f"watch: {event.detail['kind']} {WATCH_TYPES.get(event.detail['type'], 'changed')}"


def group_requests(requests: Sequence[Event]) -> dict[str, list[Event]]:
    """Group requests by their verb, kind and subresource."""
    groups: dict[str, list[Event]] = {}
    for request in requests:
        detail = request.detail
        words = (detail.get(name) for name in ("verb", "kind", "subresource"))
        groups.setdefault(" ".join(filter(None, words)), []).append(request)
    return groups


def describe_requests(requests: Sequence[Event]) -> str:
    """Name requests as in `create Pod × 3`."""
    groups = group_requests(requests).items()
    return ", ".join(name if len(own) == 1 else f"{name} × {len(own)}" for name, own in groups)


def list_batches(work: Sequence[Work]) -> list[list[Event]]:
    """Group the requests of a slow start by the event that sent them."""
    decision = work[0].decision
    if len(work) > 1 or decision is None or decision.reason not in CREATIONS or work[0].refusal:
        return []
    batches: dict[int | None, list[Event]] = {}
    for request in sorted(work[0].requests, key=lambda one: one.id):
        batches.setdefault(request.cause, []).append(request)
    return list(batches.values())


def describe_batches(batches: Sequence[Sequence[Event]], wanted: int) -> str:
    """Describe a slow start, unless its batches are too small to show that they grow."""
    sizes = [len(one) for one in batches]
    if len(sizes) == 1 and sizes[0] < wanted:
        return ", the first batch"
    if max(sizes, default=0) <= 1:
        return ""
    return f", in batches of {join_names(map(str, sizes), most=len(sizes))}"


def _shorten(text: str) -> str:
    return text.replace("node.kubernetes.io/", "")
