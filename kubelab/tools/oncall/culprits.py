"""Add to a diagnosis which of the user's changes has done the harm, or else list the changes."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import Obj
from kubelab.explain import forks
from kubelab.explain.checkup.blame.search import search
from kubelab.explain.checkup.blame.suspects import (
    Past,
    Suspects,
    Symptom,
    Verdict,
    build_symptom,
    list_command_starts,
)
from kubelab.explain.checkup.blame.wording import EVIDENCE, describe_suspects
from kubelab.explain.checkup.record import Concern, find_app
from kubelab.explain.health.inference import get_subject
from kubelab.explain.readers.edits import list_edits, list_revision_edits, merge_edits
from kubelab.explain.records.holds import find_subject
from kubelab.explain.wording.edits import describe_edit, describe_edits
from kubelab.sim.records.reasons import Subject
from kubelab.tools.oncall.answer import NO_ANSWER, Answer
from kubelab.tools.oncall.case import Case

MAX_FINDINGS, MAX_LISTED = 3, 10
# Nobody has asked a diagnosis for the search, so it leaves the longest ones to the map's button.
MAX_SEARCHED_EVENTS = 80_000


def add_culprit(case: Case, obj: Obj, answer: Answer) -> Answer:
    """Complete the answer for an object that has worked before."""
    if answer.state == NO_ANSWER or case.cluster.history.hides_causes:
        return answer
    subject = get_subject(obj)
    concerns = [one for one in case.concerns if subject in one.about]
    concerns = [one for one in concerns if answer.state != "Healthy" or not one.is_quiet]
    suspects = _find_suspects(case, concerns[:MAX_FINDINGS])
    if suspects is None and answer.state == "Degraded" and not concerns:
        suspects = _search_by_test_requests(case, subject)
    if suspects is None or not suspects.edits:
        return answer
    return answer._replace(notes=(*_iter_lines(suspects), *answer.notes))


def _find_suspects(case: Case, concerns: list[Concern]) -> Suspects | None:
    cluster, past = case.cluster, Past(case.cluster)
    for concern in concerns:
        if (symptom := build_symptom(concern)) is None:
            continue
        if suspects := past.find_suspects(symptom):
            return search(cluster, suspects, MAX_SEARCHED_EVENTS)
        if suspects := _list_untestable(case, concern):
            return suspects
    return None


def _search_by_test_requests(case: Case, subject: Subject) -> Suspects | None:
    """Find the change behind a failure that only the diagnosis's own requests show."""
    cluster = case.cluster
    # An object that has a problem of its own, but no finding, is only in a passing stage.
    if case.problems.find(subject) or not any(one.before for one in list_edits(cluster)):
        return None
    symptom = Symptom(subject, lambda fork: case.find_state_in(fork, subject) != "Healthy")
    suspects = Past(cluster).find_suspects(symptom)
    return suspects and search(cluster, suspects, MAX_SEARCHED_EVENTS)


def _list_untestable(case: Case, concern: Concern) -> Suspects | None:
    """Return the latest changes to what a finding is about, if no earlier moment can be tested."""
    cluster = case.cluster
    known = [one for one in list_edits(cluster) if one.subject in concern.about]
    if known:
        starts = list_command_starts(cluster, known[-1].request)
        latest = [one for one in known if one.path and one.event > max(starts, default=0)]
        return None if forks.can_run(cluster) else Suspects(tuple(merge_edits(latest)))
    # Revisions would also tell what the set-up of a question has changed.
    app = find_subject(case.stored.moment, find_app(case.stored, concern.subject))
    if app is None or app["kind"] != "Deployment" or cluster.history.setup_end:
        return None
    revisions = list(list_revision_edits(case.stored.moment, app))
    return Suspects(tuple(merge_edits(revisions[-1][1]))) if revisions else None


def _iter_lines(suspects: Suspects) -> Iterator[str]:
    edits, verdict = suspects.edits, suspects.verdict
    if verdict is Verdict.BLAMED:
        yield f"{describe_suspects(suspects)}. {EVIDENCE[verdict]}"
    elif verdict is Verdict.CLEARED:
        yield EVIDENCE[verdict]
    elif len(edits) == 1:
        yield f"{describe_edits(edits)}. {EVIDENCE.get(verdict, '')}".strip()
    else:
        count = describe_suspects(suspects._replace(verdict=Verdict.UNTESTED))
        yield f"{EVIDENCE.get(verdict, '')} {count}:".strip()
        yield from (f"  {describe_edit(one)}" for one in edits[:MAX_LISTED])
        if edits[MAX_LISTED:]:
            yield f"  and {len(edits) - MAX_LISTED} more"
