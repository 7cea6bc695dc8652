"""Diagnose nodes, PersistentVolumeClaims and the kinds that have no diagnosis of their own."""

from __future__ import annotations

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.apps.node_groups import describe_cause, describe_kept_node, find_scan
from kubelab.explain.health.inference import is_ready
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reason_names import Reason
from kubelab.tools.oncall import coverage
from kubelab.tools.oncall.answer import UNKNOWN, Answer, format_age, format_count
from kubelab.tools.oncall.case import Case, format_about, format_name

# The conditions that are False on a healthy object.
NEGATIVE_CONDITIONS = ("ScalingLimited", "Degraded", "Stalled", "Failed", "Denied", "Dangling")
# The conditions that a healthy object can have with either status.
NEUTRAL_CONDITIONS = ("ScaledToZero",)
NODE_STATES: dict[str, str] = {Reason.UNDER_PRESSURE: "Pressure", Reason.CORDONED: "Cordoned"}
CLAIM_STATES: dict[str, str] = {
    Reason.LOST: "Lost",
    Reason.NO_CLASS: "NoClass",
    Reason.PROVISIONER: "Provisioning",
}
CLAIM_STATES |= {
    Reason.FIRST_CONSUMER: "WaitForFirstConsumer",
    Reason.NOT_PROVISIONED: "ProvisioningFailed",
}
CLAIM_STATES |= {Reason.UNKNOWN_PROVISIONER: "Provisioning"}


def diagnose_node(case: Case, node: Obj) -> Answer:
    """Report whether a node is healthy and accepts new pods."""
    name, about = name_of(node), format_about(node)
    pods = [pod for pod in case.stored.list_kind("Pod") if get(pod, "spec", "nodeName") == name]
    ago = format_age(get_condition(node, "Ready").get("lastTransitionTime"), case.stored.now_ns)
    status = f"{'Ready' if is_ready(node) else 'NotReady'} for {ago}"
    count = f"It has {format_count(len(pods), 'pod')}."
    if reason := coverage.explain_why_missing(case.facts, "Pod"):
        count = f"Its pods are unknown, because {reason}."
    scaling = _explain_stay(case, name, pods)
    if problem := case.problems.find_for(node):
        state = NODE_STATES.get(problem.reason, "Degraded") if is_ready(node) else "NotReady"
        answer = case.explain(about, state, problem)
        notes = (f"It has been reported {status}. {count}", *answer.notes, *scaling)
        return answer._replace(notes=notes)
    rows = get(node, "status", "conditions", default=())
    reasons = [
        f"{row['type']}: {row.get('message', '')}"
        for row in rows
        if row["type"] != "Ready" and row["status"] == "True"
    ]
    state = "Pressure" if reasons else "Healthy"
    taints = get(node, "spec", "taints", default=())
    reasons += [f"it has the taint {taint['key']}:{taint['effect']}" for taint in taints]
    accepts = "" if reasons else " and accepts new pods"
    says = f"node {name} has been {status}{accepts}. {count}"
    return Answer(about, state, says, tuple(reasons), notes=scaling)


def _explain_stay(case: Case, node: str, pods: list[Obj]) -> tuple[str, ...]:
    """Say why the cluster autoscaler does not remove a node, if the cluster has one."""
    moment, now_ns = len(case.cluster.trace), case.cluster.world.now
    if (scan := find_scan(case.cluster, moment)) is None:
        return ()
    if not scan.get_group(node):
        return ("It is in no node group, so the cluster autoscaler never removes it.",)
    if (cause := scan.find_node_cause(node)) is None:
        return ()
    if node in scan.list_current(case.cluster, moment, pods):
        return (f"{describe_kept_node(node, cause, now_ns)}.",)
    return (
        f"The cluster autoscaler has not scanned it since the latest change. Before that, it kept "
        f"the node because {describe_cause(cause, now_ns)}.",
    )


def diagnose_claim(case: Case, claim: Obj) -> Answer:
    """Report whether a PersistentVolumeClaim is bound and, if not, why."""
    about, spec = format_about(claim), claim["spec"]
    if (problem := case.problems.find_for(claim)) is None:
        volume = spec.get("volumeName")
        headline = f"PersistentVolumeClaim {key_of(claim)} is bound to the volume {volume}."
        return Answer(about, "Bound", headline)
    answer = case.explain(about, CLAIM_STATES.get(problem.reason, "Pending"), problem)
    if problem.reason == Reason.FIRST_CONSUMER:
        users = [
            pod
            for pod in case.stored.moment.list("Pod", namespace_of(claim))
            for volume in pod["spec"].get("volumes") or ()
            if get(volume, "persistentVolumeClaim", "claimName") == name_of(claim)
        ]
        reasons = () if users else ("no pod uses the claim yet",)
        answer = answer._replace(reasons=reasons, parts=case.follow(*users[:1]))
    if problem.reason == Reason.NO_CLASS:
        classes = join_names(map(name_of, case.stored.list_kind("StorageClass")))
        answer = answer._replace(advice=(*answer.advice, f"Available StorageClasses: {classes}."))
    return answer


def diagnose_generic(case: Case, obj: Obj) -> Answer:
    """Report the problem, the holds and the conditions of any other object."""
    about, name = format_about(obj), format_name(obj)
    if problem := case.problems.find_for(obj):
        return case.explain(about, "Conditions", problem)
    groups = [obj.get("status"), *get(obj, "status", "parents", default=())]
    wrong = tuple(
        f"{row['type']} is {row['status']}: {row.get('message') or row.get('reason') or ''}"
        for group in groups
        for row in get(group, "conditions", default=())
        if isinstance(row, dict)
        and row.get("type") not in NEUTRAL_CONDITIONS
        and row.get("status")
        not in ("False" if row.get("type") in NEGATIVE_CONDITIONS else "True", None)
    )
    holds = case.describe_holds(obj)
    if wrong:
        headline = f"{name} has conditions that may need attention:"
        return Answer(about, "Conditions", headline, wrong + holds)
    note = "Only its conditions were checked, and not whether it does what you intend."
    headline = f"{name} exists and reports no problems."
    return Answer(about, "Healthy", headline, holds, sure=UNKNOWN, notes=(note,))
