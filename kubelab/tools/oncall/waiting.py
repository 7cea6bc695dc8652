"""Diagnose an unscheduled pod: summarize why each node rejects it, and suggest fixes.

A scheduling cycle is run on a copy of the cluster, and its result is compared with the real
scheduler's message.

Upstream: the PodScheduled condition's message counts the same reasons.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers import devices
from kubelab.api.helpers.podresources import get_pod_requests, to_node_units
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.control_plane.scheduler.whatif.closest_miss import format_amount
from kubelab.control_plane.scheduler.whatif.decide import preview_decision
from kubelab.explain.health.inference import Stored, get_message
from kubelab.explain.readers.user_transitions import LIMIT_RANGER
from kubelab.sim.interface.plurals import join_names
from kubelab.tools.imported.agreement import SchedulerVerdicts, get_unschedulable_message
from kubelab.tools.oncall.answer import CERTAIN, LIKELY, UNKNOWN, Answer, format_age, format_count
from kubelab.tools.oncall.remedies import find_remedies, iter_uncertain_remedies

TROUBLE = "node.kubernetes.io/"
# The maximum number of reasons that get their own line.
MAX_REASON_LINES = 6


def diagnose_pending_pod(cluster: ClusterLike, scheduler: Any, pod: Obj, most: int = 3) -> Answer:
    """Diagnose an unscheduled pod, given a copy of the cluster and its scheduler."""
    about, now = f"pod/{namespace_of(pod)}/{name_of(pod)}", cluster.world.now
    name = about.partition("/")[2]
    waited = format_age(get(pod, "metadata", "creationTimestamp"), now)
    gates = [gate["name"] for gate in get(pod, "spec", "schedulingGates", default=())]
    by = get(pod, "spec", "schedulerName", default="default-scheduler")
    if by not in scheduler.profiles:
        headline = f"{name} has been Pending for {waited}. It uses the scheduler {by}."
        advice = (f"Check that {by} is running, and read its logs.",)
        return Answer(about, "OtherScheduler", headline, advice=advice, sure=UNKNOWN)
    if gates:
        headline = f"{name} has been Pending for {waited} because it has a scheduling gate."
        reason = f"{join_names(gates)}: must be removed by the controller or user that added it"
        remedies = find_remedies(cluster, scheduler, pod, most)
        return Answer(about, "SchedulingGated", headline, (reason,), tuple(remedies))
    claim = _describe_missing_claim(scheduler, pod)
    if claim:
        headline = f"{name} has been Pending for {waited} because a ResourceClaim is missing."
        return Answer(about, "ClaimMissing", headline, (claim,), sure=CERTAIN)
    decision = preview_decision(scheduler, f"{namespace_of(pod)}/{name_of(pod)}")
    if decision.node is not None:
        free = sum(status is None for _, status in decision.verdicts)
        headline = (
            f"{name} has been Pending for {waited}, but now fits on {format_count(free, 'node')}."
        )
        advice = ("The scheduler retries automatically.",)
        return Answer(about, "Schedulable", headline, advice=advice, sure=LIKELY)
    headline = f"{name} has been Pending for {waited}.{_describe_requests(pod)}"
    reasons = summarize_rejections(decision)
    notes = (
        *_compare_with_scheduler(pod, decision),
        *_describe_autoscaler_decision(cluster, pod),
    )
    if decision.nominated_node:
        more = format_count(len(decision.victims), "pod")
        advice = (f"{more} of lower priority will be preempted to make room for it.",)
        return Answer(about, "Preempting", headline, reasons, advice=advice, notes=notes)
    remedies, maybe = (
        find_remedies(cluster, scheduler, pod, most),
        tuple(iter_uncertain_remedies(scheduler, pod)),
    )
    # When the real scheduler disagrees, it may be configured differently from the simulated one.
    reported = get_unschedulable_message(pod)
    sure = (
        CERTAIN
        if not reported or SchedulerVerdicts(name, reported, decision.message).agree
        else LIKELY
    )
    return Answer(about, "Unschedulable", headline, reasons, tuple(remedies), maybe, sure, notes)


def _describe_missing_claim(scheduler: Any, pod: Obj) -> str:
    """Describe a ResourceClaim that the pod needs and that does not exist, or return ""."""
    lister, space = scheduler.handle.lister, namespace_of(pod)
    for entry in get(pod, "spec", "resourceClaims", default=()):
        template = entry.get("resourceClaimTemplateName")
        try:
            use = devices.resolve_claim(pod, entry)
        except devices.ClaimError:
            return (
                f"its claim {entry['name']} has not been created yet from the template {template}"
            )
        if use is not None and lister.get(devices.CLAIM, f"{space}/{use.name}") is None:
            return f"there is no ResourceClaim {use.name} in the namespace {space}"
    return ""


def _describe_requests(pod: Obj) -> str:
    """Describe the pod's resource requests."""
    asked = to_node_units(get_pod_requests(pod))
    parts = [
        f"{format_resource_amount(name, number)} {name}" for name, number in asked.items() if number
    ]
    if not parts:
        return ""
    sentence = f" It requests {join_names(parts, len(parts))}."
    # Admission lists the defaults that it has added, as in "cpu request for container web".
    added = get(pod, "metadata", "annotations", LIMIT_RANGER, default="").partition(": ")[2]
    if requests := [one for one in added.split("; ") if " request for " in one]:
        sentence += f" A LimitRange set the {join_names(requests)}."
    return sentence


def format_resource_amount(resource: str, number: int) -> str:
    """Format a resource amount. Huge pages are measured in bytes, like memory."""
    return format_amount("memory" if resource.startswith("hugepages-") else resource, number)


def _compare_with_scheduler(pod: Obj, decision: Any) -> tuple[str, ...]:
    """Report whether the cluster's scheduler gave the same reasons.

    The condition does not say when, because its timestamp stays the same when its message changes.
    """
    rows = get(pod, "status", "conditions", default=())
    scheduled_condition = next((row for row in rows if row["type"] == "PodScheduled"), None)
    if scheduled_condition is None or not scheduled_condition.get("message"):
        return ("The scheduler has not reported a reason yet.",)
    verdicts = SchedulerVerdicts(name_of(pod), scheduled_condition["message"], decision.message)
    if verdicts.agree:
        return ("The scheduler last reported the same reasons.",)
    return (f"The scheduler last reported different reasons: {'; '.join(verdicts.differs)}.",)


def _describe_autoscaler_decision(cluster: ClusterLike, pod: Obj) -> tuple[str, ...]:
    """Report the cluster autoscaler's decision for the pod, if there is one."""
    stored = Stored(cluster.moment(), cluster.world.now)
    event = stored.find_event(pod, ("TriggeredScaleUp", "NotTriggerScaleUp"))
    return (f"The cluster autoscaler reported: {get_message(event)}.",) if event else ()


# Reasons.


def summarize_rejections(decision: Any) -> tuple[str, ...]:
    """Return one line for each kind of rejection, most common first."""
    failures = decision.failures
    if not failures:
        text = str(decision.message).partition(": ")[2] or str(decision.message)
        return (text.partition(". ")[0].rstrip("."),)
    groups: dict[tuple[Any, ...], list[tuple[str, Status]]] = {}
    for name, status in failures:
        groups.setdefault(_group_key(status), []).append((name, status))
    lines = []
    for rows in sorted(groups.values(), key=len, reverse=True):
        tell = DESCRIBERS.get(rows[0][1].plugin, _describe_generic)
        phrase = pluralize_verb(tell([one for _, one in rows]), len(rows))
        lines.append((len(rows), phrase, [name for name, _ in rows]))
    absent = decision.total - len(decision.verdicts)
    if absent > 0:
        phrase = pluralize_verb("is excluded because the pod is tied to specific nodes", absent)
        lines.append((absent, phrase, []))
    width = max(len(f"{count:,}") for count, _, _ in lines)
    # A single extra reason takes no more room than a line that summarizes it.
    most = MAX_REASON_LINES + (len(lines) == MAX_REASON_LINES + 1)
    shown = [
        f"{count:>{width},} {'node' if count == 1 else 'nodes'} {text}"
        + (f" ({join_names(names)})" if 0 < len(names) <= 2 and len(lines) > 1 else "")
        for count, text, names in lines[:most]
    ]
    if lines[most:]:
        rest = sum(count for count, _, _ in lines[most:])
        shown.append(f"{rest:>{width},} more for {format_count(len(lines) - most, 'other reason')}")
    return tuple(shown)


def _group_key(status: Status) -> tuple[Any, ...]:
    """Return the key by which rejections are grouped."""
    detail = status.detail
    if status.plugin == "TaintToleration":
        key = detail["taint"]["key"]
        return status.plugin, key if key.startswith(TROUBLE) else ""
    if status.plugin == "NodeAffinity":
        return status.plugin, detail.get("key"), detail.get("wants")
    return status.plugin, status.reasons


# Each plugin's reason is phrased for one node, and pluralized as needed.


def pluralize_verb(text: str, count: int) -> str:
    """Make the verb at the start of a phrase agree with a count."""
    verb, _, rest = text.partition(" ")
    return text if count == 1 else f"{PLURAL_VERBS.get(verb, verb)} {rest}"


def _describe_resources(rows: list[Status]) -> str:
    short = rows[0].detail.get("short", {})
    parts = []
    for name in short:
        if name == "pods":
            parts.append("no free pod slots")
            continue
        numbers = [row.detail["short"][name] for row in rows]
        asks, of = numbers[0]["asks"], max(one["of"] for one in numbers)
        free = max(one["free"] for one in numbers)
        if not of:
            parts.append(f"no {name}")
        elif of < asks:
            parts.append(
                f"less allocatable {name} than it requests (the largest has "
                f"{format_resource_amount(name, of)})"
            )
        else:
            parts.append(
                f"insufficient {name} (at most {format_resource_amount(name, max(free, 0))} free)"
            )
    return f"has {' and '.join(parts)}"


def _describe_taints(rows: list[Status]) -> str:
    taints = [row.detail["taint"] for row in rows]
    if taints[0]["key"].startswith(TROUBLE):
        state = taints[0]["key"].removeprefix(TROUBLE).replace("-", " ")
        return f"is under {state}" if state.endswith("pressure") else f"is {state}"
    names = dict.fromkeys(
        taint["key"] + (f"={taint['value']}" if taint["value"] else "") for taint in taints
    )
    noun = "a taint" if len(rows) == 1 else "taints"
    return f"has {noun} that the pod does not tolerate: {join_names(list(names))}"


def _describe_node_affinity(rows: list[Status]) -> str:
    detail = rows[0].detail
    if "key" in detail:
        return f"lacks the label {detail['key']}={detail['wants']}"
    return "does not match the pod's node affinity"


def _describe_spread(rows: list[Status]) -> str:
    detail = rows[0].detail
    if "lacks" in detail:
        return f"lacks the topology spread label {detail['lacks']}"
    return f"would violate the pod's topology spread constraint on {detail['key']}"


def _describe_pod_affinity(rows: list[Status]) -> str:
    if "place" not in rows[0].detail:
        return "does not satisfy the pod's affinity to other pods"
    return "is ruled out by pod anti-affinity"


def _describe_host_port(rows: list[Status]) -> str:
    return f"has host port {rows[0].detail['port']} in use"


def _describe_generic(rows: list[Status]) -> str:
    return f"is rejected: {rows[0].message}"


def _describe_devices(rows: list[Status]) -> str:
    detail = rows[0].detail
    if "asks" not in detail:
        return f"does not have access to the devices of the claim {detail['claim']}"
    free = max(row.detail.get("free", 0) for row in rows)
    best = f"at most {free} free, {detail['asks']} requested"
    return f"has too few devices of the class {detail['device_class']} ({best})"


def _describe_cordon(_: list[Status]) -> str:
    return "is cordoned"


PLURAL_VERBS = {"has": "have", "is": "are", "does": "do", "lacks": "lack"}
DESCRIBERS: dict[str, Callable[[list[Status]], str]] = {
    "NodeResourcesFit": _describe_resources,
    "TaintToleration": _describe_taints,
    "NodeAffinity": _describe_node_affinity,
    "PodTopologySpread": _describe_spread,
    "InterPodAffinity": _describe_pod_affinity,
    "NodePorts": _describe_host_port,
    "NodeUnschedulable": _describe_cordon,
    "DynamicResources": _describe_devices,
}
