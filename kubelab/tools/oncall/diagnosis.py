"""Diagnose any object in a cluster: give the root cause, or say that it is unknown.

Objects are named as in kubectl: `web`, `shop/web`, `deploy/web` or `node/node-1`. What is wrong
comes from `explain/health/problems.py`. The modules here add what only an experiment on a copy can
show: scheduling cycles (`waiting.py`), dry runs (`rejected.py`) and requests (`services.py`).
"""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.control_plane.scheduler.whatif.decide import is_running
from kubelab.explain.health.inference import is_deleted, is_ready
from kubelab.explain.health.routes import is_gateway_api
from kubelab.explain.records.origins import describe_dropped_fields, explain_refusal, iter_writes
from kubelab.sim.records import internal_errors
from kubelab.sim.records.internal_errors import InternalError
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.tools.imported.agreement import get_unschedulable_message
from kubelab.tools.oncall import (
    coverage,
    gateways,
    ingresses,
    other_resources,
    owners,
    running,
    services,
    waiting,
)
from kubelab.tools.oncall.answer import CERTAIN, LIKELY, NO_ANSWER, UNKNOWN, Answer
from kubelab.tools.oncall.case import Case, format_about
from kubelab.tools.oncall.culprits import add_culprit
from kubelab.tools.oncall.evidence import read_component
from kubelab.tools.oncall.findings import add_general_findings

POD = "Pod"
DIAGNOSES = {
    **dict.fromkeys(owners.KINDS, owners.diagnose_workload),
    "CronJob": owners.diagnose_cronjob,
    "Service": services.diagnose_service,
    "Ingress": ingresses.diagnose_ingress,
    "Node": other_resources.diagnose_node,
    "PersistentVolumeClaim": other_resources.diagnose_claim,
}


def find_object(cluster: ClusterLike, what: str, namespace: str = "") -> tuple[Kind, Obj]:
    """Return the kind and object that a name refers to. Raises ApiError if there is none."""
    moment = cluster.moment()
    kind, space, name = _parse_name(moment, what, namespace)
    match: Obj = moment.get(f"{kind.api_version}/{kind.kind}", name, space)
    return kind, match


def find_namesake(cluster: ClusterLike, what: str, namespace: str = "") -> str:
    """Return the full name of an object of another kind that has a missing pod's name, if any."""
    moment = cluster.moment()
    kind, space, name = _parse_name(moment, what, namespace)
    if kind.kind != POD or moment.find(kind, name, space) is not None:
        return ""
    for other in map(moment.row_of, DIAGNOSES):
        if moment.find(other, name, space if other.namespaced else "") is not None:
            is_in_default = space == "default" or not other.namespaced
            return f"{other.singular}/{name if is_in_default else f'{space}/{name}'}"
    return ""


def explain_why_not_read(cluster: ClusterLike, what: str, namespace: str = "") -> str:
    """Explain why an object that the copy lacks may still exist in the real cluster."""
    facts, moment = coverage.get_import_facts(cluster), cluster.moment()
    if facts is None:
        return ""
    kind, space, name = _parse_name(moment, what, namespace)
    if moment.find(kind, name, space) is not None:
        return ""
    return coverage.explain_why_missing(facts, kind.kind, space if kind.namespaced else "")


def _parse_name(moment: Any, what: str, namespace: str) -> tuple[Kind, str, str]:
    """Split a kubectl-style name into kind, namespace and name."""
    parts = what.split("/")
    if len(parts) == 1:
        kind, space, name = moment.row_of(POD), namespace or "default", what
    elif len(parts) == 3:
        kind, space, name = moment.row_of(parts[0]), parts[1], parts[2]
    else:
        kind, space, name = (
            _resolve_prefix(moment, parts[0], namespace),
            namespace or "default",
            parts[1],
        )
        if kind is None:
            kind, space = moment.row_of(POD), parts[0]
    return kind, space, name


def _resolve_prefix(moment: Any, word: str, namespace: str) -> Any:
    """Resolve the word before the slash to a kind, or return None if it is a namespace."""
    spaces = [name_of(one) for one in moment.list("Namespace")]
    try:
        return moment.row_of(word)
    except ApiError:
        if word in spaces and not namespace:
            return None
        raise


def open_case(cluster: ClusterLike) -> Case:
    """Start a diagnosis, which can cover several objects."""
    return Case(cluster, _diagnose_object)


def diagnose(cluster: ClusterLike, what: str, namespace: str = "") -> Answer:
    """Explain the state of an object without advancing the cluster."""
    if cluster.followed:
        cluster = cluster.fork()  # The watches would keep changing it.
    with cluster.lock:
        if reason := explain_why_not_read(cluster, what, namespace):
            return coverage.build_no_answer(what, reason)
        case = open_case(cluster)
        if unregistered := _diagnose_unregistered_node(case, what, namespace):
            return _add_surroundings(case, unregistered)
        kind, obj = find_object(cluster, what, namespace)
        with internal_errors.watch() as errors:
            answer = _add_surroundings(case, case.follow(obj)[0])
        answer = add_culprit(case, obj, answer)
        errors += internal_errors.list_recent(cluster.world.internal_errors, cluster.world.now)
        answer = _add_internal_errors(answer, errors)
        answer = answer._replace(notes=(*answer.notes, *_explain_last_write(cluster, obj)))
    if cluster.imported is None or kind.kind != POD:
        return answer
    return answer._replace(notes=(*answer.notes, *cluster.imported.get_pod_caveats(obj)))


def _add_internal_errors(answer: Answer, errors: list[InternalError]) -> Answer:
    """Name the faults of kubelab that an answer leaves out, although it may depend on them."""
    text = answer.text()
    causes = dict.fromkeys(one.located_cause for one in errors if one.cause not in text)
    if not causes or answer.state == NO_ANSWER:
        return answer
    notes = (*answer.notes, *(f"Also, {cause}." for cause in causes))
    return answer._replace(notes=notes, sure=LIKELY if answer.sure == CERTAIN else answer.sure)


def _explain_last_write(cluster: ClusterLike, obj: Obj) -> list[str]:
    """Say so if an object is not what the user last sent, because of what the API server did."""
    if cluster.history.hides_causes:
        return []
    write = next(iter_writes(cluster, Subject(obj["kind"], key_of(obj)), len(cluster.trace)), None)
    if write and write.refusal:
        origin = explain_refusal(cluster, write)
        return [f"The last request to change it was refused: {origin}."] if origin else []
    dropped = describe_dropped_fields(write)
    return [f"In the last request to write it, {dropped}."] if dropped else []


def _diagnose_unregistered_node(case: Case, what: str, namespace: str) -> Answer | None:
    """Explain why a machine whose kubelet runs has no Node."""
    kind, _, name = _parse_name(case.cluster.moment(), what, namespace)
    kubelet = case.cluster.world.components.get(f"kubelet/{name}")
    if kind.kind != "Node" or kubelet is None or kubelet.stopped or case.find("Node", name):
        return None
    problem = case.problems.find_node_outage(name) or case.problems.find(Subject("Node", name))
    return case.explain(f"node/{name}", "NotRegistered", problem) if problem else None


def _add_surroundings(case: Case, answer: Answer) -> Answer:
    """Add the state of the control plane, and any other fault that the answer leaves out."""
    if answer.state == NO_ANSWER:
        return answer
    for outage in case.outages:
        if outage.text not in answer.text():
            part = case.explain("control-plane", "Degraded", outage)
            part = part._replace(says=f"The control plane has a problem: {part.says}")
            says = answer.says
            if outage == case.problems.find_outage():
                says += " That is the stored status, which cannot be updated."
            state = "Degraded" if answer.state == "Healthy" else answer.state
            answer = answer._replace(state=state, says=says, parts=(*answer.parts, part))
    return _lower_confidence(add_general_findings(case.concerns, answer))


def _lower_confidence(answer: Answer) -> Answer:
    """Make an answer no more confident than the best of its parts."""
    parts = tuple(map(_lower_confidence, answer.parts))
    rank = (UNKNOWN, LIKELY, CERTAIN).index
    best = max((part.sure for part in parts), key=rank, default=CERTAIN)
    return answer._replace(parts=parts, sure=min(answer.sure, best, key=rank))


def _diagnose_object(case: Case, obj: Obj) -> Answer:
    about = format_about(obj)
    if reason := coverage.explain_why_undiagnosable(case.facts, obj):
        return coverage.build_no_answer(about, reason)
    if obj["kind"] in gateways.DIAGNOSES and is_gateway_api(obj):
        return gateways.DIAGNOSES[obj["kind"]](case, obj)
    if obj["kind"] == POD and get(obj, "spec", "nodeName"):
        answer = running.diagnose_scheduled_pod(case, obj)
        no_events = coverage.explain_why_missing(case.facts, "Event", namespace_of(obj))
        if no_events and answer.state in ("Starting", "NotReady"):
            note = f"The cause may be reported in an event, but {no_events}."
            return answer._replace(sure=UNKNOWN, notes=(*answer.notes, note))
        return answer
    if is_deleted(obj) and (problem := case.problems.find_for(obj)):
        return case.explain(about, "Terminating", problem)
    if obj["kind"] == POD:
        return _diagnose_unscheduled_pod(case, obj)
    return DIAGNOSES.get(obj["kind"], other_resources.diagnose_generic)(case, obj)


def _diagnose_unscheduled_pod(case: Case, pod: Obj) -> Answer:
    about, name = format_about(pod), key_of(pod)
    if reason := coverage.explain_why_unschedulable_is_unknown(case.facts, pod):
        if not (message := get_unschedulable_message(pod)):
            return coverage.build_no_answer(about, f"{name} is Pending, but {reason}")
        headline = f"{name} is Pending. The cluster's scheduler reported:"
        note = f"kubelab cannot verify this or suggest a fix, because {reason}."
        return Answer(about, "Unschedulable", headline, (message,), sure=UNKNOWN, notes=(note,))
    if replacement := case.cluster.world.replacements.get("scheduler"):
        headline = f"{name} is Pending because {replacement.program.__name__} has not placed it."
        note = "kubelab can explain only the decisions of the built-in scheduler."
        return Answer(about, "Unschedulable", headline, (), sure=UNKNOWN, notes=(note,))
    if outage := case.problems.find_outage("scheduler"):
        answer = case.explain(about, "NoScheduler", outage)
        return answer._replace(says=f"{name} is Pending because {answer.says}")
    scheduler = case.twin.scheduler.component()
    if scheduler.stopped or not is_running(scheduler):
        headline = f"{name} is Pending because no scheduler is active."
        reasons = read_component(case.cluster, "scheduler")
        return Answer(about, "NoScheduler", headline, tuple(reasons), sure=LIKELY)
    answer = waiting.diagnose_pending_pod(case.twin, scheduler, pod)
    if answer.state == "Schedulable" and (problem := case.problems.find_for(pod)) and problem.hold:
        if problem.reason == Reason.VOLUME_BINDING:
            return case.explain(about, "VolumeBinding", problem)
        message = problem.hold.values.get("message") or problem.text
        return answer._replace(reasons=(f"the scheduler's last attempt failed: {message}",))
    if answer.state != "Unschedulable":
        return answer
    # A claim that is not bound, or a node that is down, has a cause of its own.
    claims = [
        claim
        for volume in pod["spec"].get("volumes") or ()
        if (claim_name := get(volume, "persistentVolumeClaim", "claimName"))
        and (claim := case.find("PersistentVolumeClaim", f"{namespace_of(pod)}/{claim_name}"))
        and get(claim, "status", "phase") != "Bound"
    ]
    problem = case.problems.find_for(pod)
    is_about_claims = problem is not None and (
        problem.cause is not None or "VolumeBinding" in problem.plugins
    )
    nodes = [
        node for node in case.stored.list_kind("Node") if case.facts is None and not is_ready(node)
    ]
    return answer._replace(parts=case.follow(*claims[: 2 * is_about_claims], *nodes[:1]))
