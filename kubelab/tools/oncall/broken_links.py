"""Add the broken link behind a diagnosis to its reasons, and the likely remedies to the others."""

from __future__ import annotations

from kubelab.api.helpers.links.record import Grade, Miss
from kubelab.api.objects import Obj
from kubelab.explain.health.links.requests import find_route_miss, find_subdomain_miss
from kubelab.explain.health.links.services import find_target_miss
from kubelab.explain.health.links.walk import can_tell, find_miss
from kubelab.explain.health.links.wording import describe_miss
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.routes import ROUTING_KINDS
from kubelab.tools.oncall.answer import NO_ANSWER, Answer
from kubelab.tools.oncall.likely_remedies import LikelyRemedies
from kubelab.tools.oncall.remedies import MAX_REMEDIES, Remedy

# The states of an object that needs no remedy.
AT_REST = ("Bound", "Complete", "ScaledToZero", "Suspended")


def add_likely_remedies(likely: LikelyRemedies, obj: Obj, answer: Answer) -> Answer:
    """Complete the answer for an object, with whatever none of its parts has told."""
    problems = likely.problems
    if answer.state in (NO_ANSWER, "Healthy", *AT_REST) or not can_tell(problems):
        return answer
    miss = find_miss(problems, problems.find_for(obj)) or _find_own_miss(problems, obj)
    told, is_pending = "".join(one.text() for one in answer.parts), answer.state == "Unschedulable"
    clause = describe_miss(miss) if miss else ""
    if clause[1:] not in answer._replace(parts=()).text() and (is_pending or clause not in told):
        answer = answer._replace(reasons=(*answer.reasons, clause))
    remedies = [one for one in likely.list_for(obj, miss) if is_pending or one.words not in told]
    fixes = [one for one in remedies if not one.is_guess]
    if guesses := [one.words for one in remedies if one.is_guess]:
        question = f"Did you mean to {', or '.join(guesses)}?"
        answer = answer._replace(advice=(question, *answer.advice))
    if fixes and miss and miss.grade is Grade.LIKELY:
        answer = _drop_advice(answer, problems, obj)
    return _put_first(answer, fixes)


def _put_first(answer: Answer, fixes: list[Remedy]) -> Answer:
    """Add some remedies to the list that an answer has, which may be in a part of its own."""
    for at, part in enumerate(answer.parts):
        if part.about == answer.about and part.remedies and not answer.remedies:
            parts = (*answer.parts[:at], _put_first(part, fixes), *answer.parts[at + 1 :])
            return answer._replace(parts=parts)
    return answer._replace(remedies=(*fixes, *answer.remedies)[:MAX_REMEDIES])


def _find_own_miss(problems: Problems, obj: Obj) -> Miss | None:
    """Return a link that no status shows, for an object whose test has failed."""
    if obj["kind"] in ROUTING_KINDS:
        return find_route_miss(problems, obj)
    if obj["kind"] == "Service":
        return find_target_miss(problems, obj) or find_subdomain_miss(problems.stored, obj)
    return None


def _drop_advice(answer: Answer, problems: Problems, obj: Obj) -> Answer:
    """Leave out the usual remedies, which would create an object for the slip."""
    problem = problems.find_for(obj)
    usual = problem.remedy if problem else ""
    # A part about the same object explains why the API server refuses its pods.
    parts = (
        one._replace(remedies=()) if one.about == answer.about else one for one in answer.parts
    )
    advice = tuple(one for one in answer.advice if one != usual)
    return answer._replace(advice=advice, parts=tuple(parts))
