"""The events that are marked on the charts, because they can move them."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.client.reasons import IDLE
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import DECISION_KEY, Decision, get_reason
from kubelab.views.core.drawing.palette import get_actor

# When markers are too close together, the one whose label comes first here is drawn.
PRIORITY = (
    *("fault", "rate", "HPA", "nodes", "probe", "rollout", "rollback", "NotReady"),
    *("scale", "exit", "endpoints"),
)
NODE_FAULTS = {"halt": "{} off", "begin": "{} on", "shut_down": "{} shuts down"}
# The values with which a fault's own verb undoes it.
HEALTHY = {"full": False, "gone": False, "fsync_ms": "", "rate": 1000}
INTERVENTIONS = {
    "begin": "restart",
    "begin_again": "restart",
    "heal": "heal",
    "slow": "latency set",
    "spoil": "link changed",
    "add_member": "new member",
}
# The components whose names end with the name of their node.
NODE_ROLES = ("kernel", "runtime", "kubelet", "kube-proxy", "kube-network-policies")
# The texts for the decisions that change the number of a workload's pods, longest first.
SCALING_TEXTS: dict[str, tuple[str, ...]] = {
    DecisionReason.SCALE_REPLICA_SET: ("{workload}: {before} → {after}", "{before} → {after}"),
    DecisionReason.SCALE_SEVERAL: ("scale {workload}", "scale"),
    DecisionReason.CREATE_STATEFUL_POD: ("+ {pod}",),
    DecisionReason.DELETE_SURPLUS_STATEFUL_POD: ("− {pod}",),
}
REASON_MARKERS: dict[str, str] = {
    **dict.fromkeys(SCALING_TEXTS, "scale"),
    **dict.fromkeys(
        (
            DecisionReason.AUTOSCALE,
            DecisionReason.AUTOSCALE_DOWN,
            DecisionReason.AUTOSCALE_STABILIZED,
        ),
        "HPA",
    ),
    DecisionReason.CREATE_REPLICA_SET: "rollout",
    DecisionReason.MARK_NODE_UNKNOWN: "NotReady",
}


def get_marker_label(event: Event) -> str:
    """Return the short label of an event's marker, or an empty string if it gets none."""
    target, verb, detail = event.target, event.verb, event.detail
    if target == "load":
        return "rate" if verb in ("begin", "end", "benchmark") else ""
    if target == "faults":
        return "fault" if verb != "start" else ""
    if target == "cluster-autoscaler":
        return "nodes" if "helps" in detail or "removed" in detail else ""
    if str(detail.get("key") or detail.get("pod")).startswith("kube-system/"):
        return ""
    if target.startswith("kubelet/"):
        has_failed = detail.get("outcome") == "failure" and detail.get("changed")
        return "probe" if has_failed and "probe" in detail else ""
    if target.startswith("runtime/"):
        return "exit" if "ended" in detail else ""
    if detail.get("controller") == "endpointslice" and detail.get("act", IDLE) != IDLE:
        return "endpoints"
    if "rolls_back" in detail:
        return "rollback"
    return REASON_MARKERS.get(get_reason(detail), "") if "act" in detail else ""


def list_marker_texts(event: Event, others: Sequence[Event], shown: str) -> list[str]:
    """Return the texts for an event's marker on the load `shown`, the most informative first.

    Nodes that fail or return at the same time, as in a zone outage, share one visible marker.
    """
    text, detail = get_marker_text(event), event.detail
    if text == "rate" and shown not in detail.get("loads", [detail.get("load")]):
        return ["other load"]
    if forms := SCALING_TEXTS.get(get_reason(detail)):
        decision = Decision.from_record(detail[DECISION_KEY])
        values = {**decision.values, "workload": decision.subject.key.removeprefix("default/")}
        return [form.format_map(values) for form in forms]
    if event.target != "faults":
        return ["marked NotReady", text] if text == "NotReady" else [text]
    if not event.detail.get("node") or event.verb not in NODE_FAULTS:
        return [text, text.split()[0]]
    nodes = {
        other.detail.get("node")
        for other in others
        if (other.target, other.verb) == ("faults", event.verb)
        and abs(other.ns - event.ns) < SECOND
    }
    state = text.split()[-1]
    return (
        [text, state]
        if len(nodes) < 2
        else [f"{len(nodes)} nodes {state}", f"{len(nodes)} {state}", state]
    )


def get_marker_text(event: Event) -> str:
    """Return the text of an event's marker. For a fault on a node, it names the node."""
    if event.target != "faults":
        return get_marker_label(event)
    detail = event.detail
    if node := detail.get("node"):
        return NODE_FAULTS.get(event.verb, "fault on {}").format(node)
    components = [*detail.get("stopped", ()), *detail.get("started", ())]
    components += [detail[field] for field in ("runtime", "again") if field in detail]
    parts = [component.partition("/") for component in components]
    nodes = sorted({place for role, _, place in parts if role in NODE_ROLES})
    word = _name_intervention(event)
    return f"{word} on {nodes[0]}" if len(nodes) == 1 else word


def _name_intervention(event: Event) -> str:
    """Return the word for a call to `Cluster.faults`, which need not break anything."""
    if any(event.detail.get(field) == value for field, value in HEALTHY.items()):
        return "repair"
    return INTERVENTIONS.get(event.verb, "fault")


def get_marker_tone(event: Event) -> str:
    """Return the color of an event's marker: red for failures, and otherwise the actor's."""
    if event.target == "faults" and _name_intervention(event) != "fault":
        return "you"
    is_failure = get_marker_label(event) in ("fault", "NotReady", "probe")
    return "alarm" if is_failure else get_actor(event.target)
