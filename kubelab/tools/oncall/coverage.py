"""Checks whether enough of a real cluster was read to answer a question.

A resource can be missing because the API server refused to list it, or because it was left out of
a dump that kubectl wrote. An empty list would then look like a fact, so the question gets no
answer instead of a wrong one.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api import kinds
from kubelab.api.objects import Obj, get, namespace_of, uid_of
from kubelab.tools.imported import resource_list
from kubelab.tools.oncall.answer import NO_ANSWER, UNKNOWN, Answer

if TYPE_CHECKING:
    from kubelab.tools.imported.state import ImportSummary

WORKLOADS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "ReplicationController", "Job")
READ_PLURALS = tuple(plural for group in resource_list.ALL for plural in group.plurals.split())
ADVICE = (
    "`kubelab role` prints the RBAC permissions that kubelab needs, and `kubelab save` writes a "
    "dump with every resource that it uses."
)


def get_import_facts(cluster: object) -> ImportSummary | None:
    """Return what was read of an imported cluster, or None for a simulated one."""
    report = getattr(cluster, "imported", None)
    return None if report is None else report.facts


def build_no_answer(about: str, reason: str) -> Answer:
    """Return the answer to a question for which data is missing. `about` can be `KIND/NAME`."""
    word, slash, _ = about.partition("/")
    row = kinds.resolve(word) if slash else None
    advice = ADVICE
    if row is not None and row.kind == "Secret":
        advice = "kubelab never reads Secrets."
    elif row is not None and row.plural not in READ_PLURALS:
        advice = (
            f"`kubelab save` leaves out {row.plural}. To include them, write a dump with "
            f"`kubectl get all,nodes,endpointslices,ingressclasses,{row.plural} -A -o json`."
        )
    return Answer(about, NO_ANSWER, f"No answer: {reason}.", advice=(advice,), sure=UNKNOWN)


def explain_why_refused(facts: ImportSummary | None, kind: str, namespace: str = "") -> str:
    """Explain why a kind could not be listed in a namespace, or cluster-wide. Empty if it was."""
    row = kinds.resolve(kind)
    if facts is None or row is None:
        return ""
    resource = f"{row.plural}.{row.group}".rstrip(".")
    only = dict(facts.scoped).get(resource)
    for refusal in facts.refused:
        if refusal.resource == resource and only != namespace:
            where = f" outside namespace {only}" if only else ""
            return f"{row.plural} could not be listed{where} ({refusal.code})"
    return ""


def explain_why_missing(facts: ImportSummary | None, kind: str, namespace: str = "") -> str:
    """Like `explain_why_refused`, but also explain a kind that was never requested."""
    reason, row = explain_why_refused(facts, kind, namespace), kinds.resolve(kind)
    if facts is None or reason:
        return reason
    if not facts.is_complete:
        plural = row.plural if row else f"{kind} objects"
        return "" if facts.read.get(kind) else f"the dump contains no {plural}"
    if row is None:
        return f"kubelab does not read the spec or status of {kind} objects"
    was_read = row.plural in READ_PLURALS or facts.read.get(kind)
    return "" if was_read else f"kubelab did not read {row.plural}"


def explain_why_undiagnosable(facts: ImportSummary | None, obj: Obj) -> str:
    """Explain which data is missing to diagnose an object. Empty if nothing is."""
    if facts is None:
        return ""
    kind, namespace = obj["kind"], namespace_of(obj)
    is_placeholder = uid_of(obj).startswith("unread-") and kind in facts.made_up
    if is_placeholder or (facts.is_complete and kind in facts.custom):
        return (
            explain_why_missing(facts, kind, namespace)
            or f"this {kind} was not among the objects read"
        )
    if kind == "Service" and get(obj, "spec", "selector"):
        return explain_why_missing(facts, "Pod", namespace)
    if kind in WORKLOADS:
        has_pods = any(get(obj, "status", field) for field in ("replicas", "numberReady", "active"))
        is_excluded = has_pods and not facts.read.get("Pod")
        return (explain_why_missing if is_excluded else explain_why_refused)(
            facts, "Pod", namespace
        )
    if kind == "CronJob" and get(obj, "status", "active"):
        return explain_why_missing(facts, "Job", namespace) or explain_why_missing(
            facts, "Pod", namespace
        )
    if kind == "PersistentVolumeClaim" and get(obj, "status", "phase") == "Pending":
        return explain_why_missing(facts, "StorageClass") or explain_why_refused(
            facts, "Pod", namespace
        )
    return ""


def explain_why_unschedulable_is_unknown(facts: ImportSummary | None, pod: Obj) -> str:
    """Explain which data is missing to simulate scheduling a pod. Empty if nothing is."""
    namespace = namespace_of(pod)
    reasons = [explain_why_refused(facts, "Pod")]
    volumes = get(pod, "spec", "volumes", default=())
    if any("persistentVolumeClaim" in volume or "ephemeral" in volume for volume in volumes):
        reasons.append(explain_why_missing(facts, "PersistentVolumeClaim", namespace))
        reasons += [
            explain_why_refused(facts, kind) for kind in ("PersistentVolume", "StorageClass")
        ]
    if get(pod, "spec", "resourceClaims"):
        needed = ("ResourceClaim", "ResourceSlice", "DeviceClass")
        reasons += [explain_why_refused(facts, kind) for kind in needed]
    return next(filter(None, reasons), "")
