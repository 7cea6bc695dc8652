"""Put the findings of the checkup into a diagnosis, or list them all."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.checkup.graph.builder import build_graph
from kubelab.explain.checkup.graph.record import AppGraph
from kubelab.explain.checkup.graph.text import format_graph
from kubelab.explain.checkup.record import Concern, Harm, find_app
from kubelab.explain.checkup.troubles import describe_with_error
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.links.wording import is_told
from kubelab.explain.health.problems import Problem, Problems, RootCause
from kubelab.explain.past import split_name
from kubelab.explain.sentences import to_upper
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.tools.oncall import coverage
from kubelab.tools.oncall.answer import ALL_CLEAR, CERTAIN, LIKELY, NO_ANSWER, Answer

# These harm everything that they are about, and not only their own app.
SHARED_HARMS = (Harm.LOST_DATA, Harm.REQUESTS_FAIL, Harm.SLOW)
SERVING_KINDS = ("Pod", "Deployment", "StatefulSet", "DaemonSet", "Service", "Ingress", "HTTPRoute")
# The faults that are worth mentioning whichever object is diagnosed.
GENERAL_FAULTS = (
    Reason.POWERED_OFF,
    Reason.STOPPED,
    Reason.NO_QUORUM,
    Reason.PARTITIONED,
    Reason.EXPIRED,
    Reason.IMPAIRED,
)


def add_findings(problems: Problems, concerns: list[Concern], obj: Obj, answer: Answer) -> Answer:
    """Begin an answer with the findings about its object that its own tests have left out."""
    if answer.state == NO_ANSWER:
        return answer
    subject = get_subject(obj)
    app, own, others = find_app(problems.stored, subject), [], []
    for concern in concerns:
        if subject in concern.about and not _is_told(concern, answer):
            is_own = any(one.key.app == app for one in concern.parts)
            is_shared = concern.harm in SHARED_HARMS and subject.kind in SERVING_KINDS
            if (is_own or is_shared) and not concern.is_quiet:
                own.append(concern.text)
            elif is_own or not concern.is_quiet:
                others.append(_add_also(concern.text))
    if not (own or others):
        return answer
    says = answer.says.removesuffix(ALL_CLEAR)
    if own and not answer.reasons and answer.state == "Healthy":
        says += " However:"
    return answer._replace(
        state="Degraded" if own and answer.state == "Healthy" else answer.state,
        says=says,
        reasons=(*own, *answer.reasons),
        notes=(*answer.notes, *others),
    )


def add_general_findings(concerns: list[Concern], answer: Answer) -> Answer:
    """End an answer with the faults and bad settings that it leaves out, whatever its object."""
    text, reasons = answer.text(), set(GENERAL_FAULTS)
    if any(one and one.reason == Reason.PARTITIONED for one in _list_root_causes(answer)):
        # The answer has that partition in other words.
        reasons.remove(Reason.PARTITIONED)
    parts = [(one.harm, one.problem) for each in concerns for one in each.parts if one.problem]
    clauses = [one.text for harm, one in parts if harm is Harm.FAULT and one.reason in reasons]
    # A setting without an error of its own is told only for the objects that it harms.
    roots = (one.root for _, one in parts if one.setting or _has_error(one.root))
    clauses += [describe_with_error(one) for one in roots if one.text not in text]
    notes = [_add_also(one) for one in dict.fromkeys(clauses) if one not in text]
    return answer._replace(notes=(*answer.notes, *notes))


def _has_error(root: Problem) -> bool:
    return root.setting is not None and root.setting.is_failure


def _is_told(concern: Concern, answer: Answer) -> bool:
    text = answer.text()
    if concern.harm is Harm.REQUESTS_FAIL:
        # No test of a diagnosis knows how a load fares.
        return False
    if concern.miss:
        return is_told(concern.miss, text)
    if concern.problem and concern.problem.root_cause in _list_root_causes(answer):
        return True
    return concern.cause[1:] in text


def _list_root_causes(answer: Answer) -> list[RootCause | None]:
    return [answer.root_cause, *(one for part in answer.parts for one in _list_root_causes(part))]


class Overview(Answer):
    """The answer about a whole cluster, which comes with the graph of its apps."""

    graph = AppGraph()
    tones: Mapping[str, str] = {}

    def text(self) -> str:
        calls = escape_controls(format_graph(self.graph))
        return "\n\n".join(filter(None, [super().text(), calls]))

    def _repr_html_(self) -> str:
        from kubelab.views.app_view.page import render_html

        doubts = self.graph.doubts
        findings = tuple(dict.fromkeys((*self.reasons, *doubts)))
        notes = [one for one in self.notes if one not in map(_add_also, doubts)]
        return render_html(self.graph, self.tones, findings, self.says, notes)


def _add_also(clause: str) -> str:
    return f"Also, {clause}."


def list_findings(cluster: ClusterLike, namespace: str = "") -> Answer:
    """Return everything that is wrong with a cluster, or with the objects of one namespace."""
    # Imported here, so that the diagnosis of one object loads no drawings.
    from kubelab.views.app_view.drawing import read_tones
    from kubelab.views.core.drawing.workload_colors import get_workload_colors

    facts = coverage.get_import_facts(cluster)
    if reason := coverage.explain_why_missing(facts, "Pod", namespace):
        return coverage.build_no_answer("cluster", reason)
    if cluster.followed:
        cluster = cluster.fork()  # The watches would keep changing it.
    with cluster.lock:
        if namespace and facts is None:
            cluster.moment().get("Namespace", namespace)
        problems = Problems(cluster)
        concerns = [
            one
            for one in run_checkup(problems)
            # A node or a component affects every namespace.
            if not namespace or one.harm is Harm.FAULT or _is_in(one, namespace)
        ]
        graph = build_graph(problems, concerns, namespace=namespace).trim()
        tones = read_tones(get_workload_colors(cluster), graph)
    wrong = [one for one in concerns if not one.is_quiet]
    place = f"namespace {namespace}" if namespace else "the cluster"
    says = f"{to_upper(place)} has {format_count(len(wrong), 'problem')}:"
    notes = list(map(_add_also, graph.doubts if wrong else ()))
    quiet = [_describe(one) for one in concerns if one.is_quiet]
    # In a task, no broken link tells a slip from what is intended.
    is_task = problems.hides_causes
    notes += [_add_also(one) if is_task else f"This may be intended: {one}." for one in quiet]
    if facts is not None:
        notes.append("Only the stored objects were checked.")
    elif not can_tell(problems):
        notes.append("In a task, only the statuses and the faults that they show are listed.")
    notes.append("To test an object and get its fixes, name it.")
    causes = [one.problem for one in wrong if one.problem]
    is_inferred = facts is not None or any(one.root.is_inferred for one in causes)
    # A policy may be meant to cut a workload off, so a call that is only named is no problem.
    all_clear = f"No problems found in {place}."
    if is_task:
        all_clear = f"This list cannot tell whether the apps in {place} work."
    if graph.doubts:
        all_clear = f"No status in {place} shows a problem, but not every call gets through:"
    answer = Overview(
        f"namespace/{namespace}" if namespace else "cluster",
        "Degraded" if wrong or graph.has_failing_program else "Healthy",
        says if wrong else all_clear,
        tuple(map(_describe, wrong)) or graph.doubts,
        sure=LIKELY if is_inferred or not wrong else CERTAIN,
        notes=tuple(notes),
        root_cause=causes[0].root_cause if causes else None,
    )
    answer.graph, answer.tones = graph, tones
    return answer


def _describe(concern: Concern) -> str:
    """Add the namespace, which a sentence leaves out if no other app has the same name."""
    namespace = "" if concern.harm is Harm.FAULT else split_name(concern.subject.key)[0]
    is_clear = namespace in ("", "default") or f"{namespace}/" in concern.text
    return concern.text if is_clear else f"in namespace {namespace}, {concern.text}"


def _is_in(concern: Concern, namespace: str) -> bool:
    own = Subject("Namespace", namespace)
    return any(one == own or one.key.startswith(f"{namespace}/") for one in concern.about)
