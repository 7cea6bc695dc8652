"""Add the broken link behind a diagnosis to its reasons, and its mend to the remedies."""

from __future__ import annotations

from kubelab.api.helpers.links.record import Miss
from kubelab.api.objects import Obj
from kubelab.explain.health.links.mends import find_mend
from kubelab.explain.health.links.requests import find_route_miss, find_subdomain_miss
from kubelab.explain.health.links.services import find_target_miss
from kubelab.explain.health.links.walk import can_tell, find_miss
from kubelab.explain.health.links.wording import describe_miss
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.routes import ROUTING_KINDS
from kubelab.tools.oncall.answer import NO_ANSWER, Answer
from kubelab.tools.oncall.remedies import MAX_REMEDIES, build_link_remedy, list_mends


def add_broken_link(problems: Problems, obj: Obj, answer: Answer) -> Answer:
    """Complete the answer for an object, unless one of its parts has told the same link."""
    if answer.state in (NO_ANSWER, "Healthy") or not can_tell(problems):
        return answer
    miss = find_miss(problems, problems.find_for(obj)) or _find_own_miss(problems, obj)
    if miss is None:
        return answer
    clause, is_pending = describe_miss(miss), answer.state == "Unschedulable"
    if any(clause in part.text() for part in answer.parts) and not is_pending:
        return answer
    if clause[1:] not in answer._replace(parts=()).text():
        answer = answer._replace(reasons=(*answer.reasons, clause))
    mend = find_mend(problems, miss)
    if mend is None or not mend.commands:
        return answer
    first = list_mends(problems.cluster, obj) if is_pending else [build_link_remedy(problems, mend)]
    remedies = (*first, *answer.remedies)[:MAX_REMEDIES]
    return _drop_advice(answer, problems, obj)._replace(remedies=remedies)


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
