"""Diagnose an unscheduled pod: summarize why each node rejects it, and suggest fixes.

A scheduling cycle is run on a copy of the cluster, and its result is compared with the real
scheduler's message.

Upstream: the PodScheduled condition's message counts the same reasons.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers import devices
from kubelab.api.helpers.amounts import format_amount
from kubelab.api.helpers.podresources import get_pod_requests, to_node_units
from kubelab.api.objects import EMPTY, Obj, get, name_of, namespace_of
from kubelab.control_plane.scheduler.decision import Decision
from kubelab.control_plane.scheduler.preemption.obstacles import WAITING, find_obstacle
from kubelab.control_plane.scheduler.tally import tally_decision
from kubelab.control_plane.scheduler.whatif.decide import preview_decision
from kubelab.explain.apps.node_groups import describe_no_scale_up, find_scan
from kubelab.explain.health.clues import list_default_requests
from kubelab.explain.health.inference import Stored, get_message
from kubelab.explain.health.placement import describe_absent_devices
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.explain.readers.rejections import Record, describe_group, explain_no_preemption
from kubelab.explain.scheduling.obstacles import read_obstacles
from kubelab.explain.sentences import join_sentences
from kubelab.sim.interface.plurals import join_names
from kubelab.tools.imported.agreement import SchedulerVerdicts, get_unschedulable_message
from kubelab.tools.oncall.answer import CERTAIN, LIKELY, UNKNOWN, Answer, format_age, format_count
from kubelab.tools.oncall.remedies import find_remedies, iter_uncertain_remedies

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
    reader = read_obstacles(cluster, len(cluster.trace), pod)
    reasons = summarize_rejections(decision, pod["spec"], reader)
    notes = (
        *_compare_with_scheduler(pod, decision),
        *_describe_autoscaler_decision(cluster, pod),
    )
    if decision.nominated_node:
        more = format_count(len(decision.victims), "pod")
        advice = (f"{more} of lower priority will be preempted to make room for it.",)
        return Answer(about, "Preempting", headline, reasons, advice=advice, notes=notes)
    if obstacle := find_obstacle(decision):
        sentence = join_sentences([explain_no_preemption(obstacle)])
        if obstacle["reason"] == WAITING:
            return Answer(about, "Preempting", headline, reasons, advice=(sentence,), notes=notes)
        headline += f" {sentence}"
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
    if any(remedy.is_partial for remedy in remedies):
        sure = LIKELY
    absent = describe_absent_devices(pod, cluster.moment().list("Node"))
    maybe = (*filter(None, [absent]), *_advise_on_stray_volumes(decision), *maybe)
    return Answer(about, "Unschedulable", headline, reasons, tuple(remedies), maybe, sure, notes)


def _advise_on_stray_volumes(decision: Decision) -> list[str]:
    """Point at a volume that no node can reach, because the remedies abandon its data."""
    return [
        f"No node matches the nodeAffinity of volume {group['volume']}. To use that volume, "
        "create it again for an existing node, or add the node that it names."
        for group in tally_decision(decision)
        if "volume_affinity" in group and group["node_count"] == decision.total
    ]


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
    parts = [f"{format_amount(name, number)} {name}" for name, number in asked.items() if number]
    if not parts:
        return ""
    requests = f"it requests {join_names(parts, len(parts))}"
    return f" {join_sentences([requests, *list_default_requests(pod)])}"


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
    scan = find_scan(cluster, len(cluster.trace))
    if scan and (causes := scan.list_pod_causes(pod)):
        return (f"{describe_no_scale_up(causes)}.",)
    # A real cluster's autoscaler leaves only its Events.
    stored = Stored(cluster.moment(), cluster.world.now)
    event = stored.find_event(pod, ("TriggeredScaleUp", "NotTriggerScaleUp"))
    return (f"The cluster autoscaler reported: {get_message(event)}.",) if event else ()


def summarize_rejections(
    decision: Decision, spec: Obj = EMPTY, affinity: AffinityReader | None = None
) -> tuple[str, ...]:
    """Return a line for each kind of rejection, most common first. `spec` adds the pod's rules."""
    tally: Sequence[Record] = tally_decision(decision)
    tally = affinity.complete_tally(tally) if affinity else tally
    if not tally:
        text = decision.message.partition(": ")[2] or decision.message
        return (text.partition(". ")[0].rstrip("."),)
    # A single extra reason takes no more room than a line that summarizes it.
    most = MAX_REASON_LINES + (len(tally) == MAX_REASON_LINES + 1)
    lines = [describe_group(group, spec, names_nodes=len(tally) > 1) for group in tally[:most]]
    if rest := sum(group["node_count"] for group in tally[most:]):
        lines.append(f"{rest:,} more for {format_count(len(tally) - most, 'other reason')}")
    return tuple(lines)
