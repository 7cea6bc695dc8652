"""Choose the findings of the checkup that an ending tells, whatever its action was.

The rest of an ending compares two moments, and so would forget a cause with the next command.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from kubelab.api.helpers.links.record import Link, Miss
from kubelab.api.rbac.rule_resolver import PREFIXES
from kubelab.explain.apps.relations import Relations
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.checkup.loads import find_root
from kubelab.explain.checkup.record import Concern, Harm, identify_root
from kubelab.explain.checkup.services import iter_doubts
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import (
    Effect,
    EffectKind,
    Ending,
    Fact,
    Fate,
    Rank,
    Role,
    Standing,
)
from kubelab.explain.health.links.wording import describe_miss
from kubelab.explain.health.problems import PODLESS, Problem
from kubelab.explain.traffic.own_requests import find_port, identify_call
from kubelab.explain.traffic.packets import shorten
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The kind of object with which a user may try to end each of these problems.
AWAITED_KINDS: dict[str, str] = {
    Reason.NO_VOLUME: "PersistentVolume",
    Reason.NO_MATCH: "PersistentVolume",
    Reason.NO_CLASS: "StorageClass",
    Reason.UNSCHEDULABLE: "Node",
}
ACCESS_KINDS = (*PREFIXES, "ServiceAccount")
OVER = (Reason.FAILED, Reason.JOB_FAILED)


def list_concerns(story: Comparison) -> tuple[Concern, ...]:
    """Return the lasting findings. In a task, the learner has to find them."""
    problems = story.now.problems
    if problems.hides_causes or not problems.has_api or problems.outages.unstarted:
        return ()
    return tuple(one for one in run_checkup(problems) if not one.problem or one.problem.is_lasting)


def find_missed_repair(story: Comparison, ending: Ending) -> Effect | None:
    """Return an app that stays stuck after a write that may have been meant to help it."""
    if ending.headline is not ending.change or ending.change.problem:
        return None
    for part in (one for concern in ending.concerns for one in concern.parts):
        app = story.now.apps.get(part.key.app)
        if app and app.problem and part.harm is Harm.DOWN and not part.is_quiet:
            root = app.problem.root
            kind = root.subject.kind if root.reason == Reason.MISSING else ""
            kind = AWAITED_KINDS.get(root.reason, kind)
            is_aimed = any(one in part.about or one.kind == kind for one in story.writes)
            if is_aimed and story.find_earlier_problem(app.subject):
                return Effect(EffectKind.BROKEN, app.subject, problem=app.problem)
    return None


def iter_data_losses(story: Comparison, concerns: Iterable[Concern]) -> Iterator[Effect]:
    """Yield the apps whose new pods have left their data behind."""
    changed = {app.subject for app in story.changed}
    for one in concerns:
        if one.harm is Harm.LOST_DATA and not one.is_quiet and one.key.app in changed:
            fact = Fact("data left", {"text": one.statement})
            yield Effect(EffectKind.DECIDER, one.key.app, Rank.DECIDER, (fact,))


def find_link(story: Comparison, ending: Ending) -> Miss | None:
    """Return the broken link of the Service at which the user's request or load has failed."""
    # Only the verdict on a refused connection knows whether a closed port is a slip.
    concerns = [one for one in ending.concerns if one.miss and one.miss.link is not Link.LISTENER]
    if concerns and ending.change.is_failed_request and ending.headline is ending.change:
        touched = _list_touched(story, ending)
        own = [one for one in concerns if one.harm is Harm.UNREACHABLE and one.subject in touched]
        own = [one for one in own if not _is_at_other_port(story, ending, one)]
    else:
        own = [one for one in concerns if ending.leads_with_outage and _is_in_traffic(ending, one)]
    return next((one.miss for one in own), None)


def choose_standing(story: Comparison, ending: Ending) -> tuple[Standing, ...]:
    """Return the findings that the ending's other sentences leave out, the most needed first."""
    if not ending.concerns:
        return ()
    touched, stored = _list_touched(story, ending), story.now.problems.stored
    told = {identify_root(stored, one) for one in _list_told_problems(ending)}
    chosen = []
    for concern in (one for one in ending.concerns if not _is_in_headline(ending, one)):
        if concern.problem and identify_root(stored, concern.problem) in told:
            # Another sentence has this problem, but only the headline's comes with its link.
            is_open = concern.miss and not concern.is_quiet and ending.miss is None
            role = Role.BESIDE if is_open else None
        else:
            role = _choose_role(story, ending, concern, touched)
        chosen += [Standing(concern, role)] if role else []
    if root := _find_early_root(story, ending):
        chosen.insert(0, Standing(root, Role.CAUSE))
    return tuple(sorted(chosen, key=lambda one: one.role))


def _find_early_root(story: Comparison, ending: Ending) -> Concern | None:
    """Return which of several changes makes requests fail, before the checkup has counted them."""
    traffic = ending.clients.traffic
    if not (ending.leads_with_outage and traffic and traffic.origin and ending.change.written[1:]):
        return None
    if any(_is_in_traffic(ending, one) for one in ending.concerns):
        return None
    root = find_root(story.now.problems, traffic.origin)
    return root if root and ending.subject not in root.about else None


def _is_in_headline(ending: Ending, concern: Concern) -> bool:
    """Check for a finding that the ending has already put into words of its own."""
    if concern.miss and ending.miss and concern.cause == describe_miss(ending.miss):
        return True
    if concern.harm is Harm.LOST_DATA:
        own = (one for one in ending.effects if one.subject == concern.key.app and one.facts)
        return any(one.facts[0].name in ("data left", "files elsewhere") for one in own)
    problem = ending.headline.problem
    is_closed = problem is not None and problem.reason == Reason.CLOSED_PORT
    return is_closed and concern.miss is not None and ending.subject in concern.about


def _choose_role(
    story: Comparison, ending: Ending, concern: Concern, touched: set[Subject]
) -> Role | None:
    problem = (ending.missed or ending.headline).problem
    is_explained = problem is not None and not _leaves_cause_open(ending, problem)
    if _is_in_traffic(ending, concern):
        # Without a root of its own, the clients' error is all that is known.
        if concern.miss or (concern.merged and not _follows_from_headline(ending, concern)):
            return Role.BESIDE if is_explained else Role.CAUSE
        return None
    if _is_at_other_port(story, ending, concern) and concern.subject in touched:
        return None if concern.is_quiet else Role.BESIDE
    if concern.is_quiet and not _is_asked_about(story, ending, concern, touched):
        return None
    is_direct = any(_is_aimed_at(story, one, touched) for one in concern.parts)
    related = concern.about & touched
    if concern.subject.kind == "Service" and concern.harm is Harm.UNREACHABLE:
        # Two Services of one app have nothing to do with each other.
        related = frozenset(one for one in related if one.kind != "Service")
    if is_direct or related:
        if is_explained:
            return Role.BESIDE if concern.miss else None
        if ending.leads_with_outage and concern.harm is Harm.DOWN and concern.problem is None:
            # No status shows repeated evictions, so nothing else leads from the outage to them.
            services = {shorten(one.key) for one in concern.about if one.kind == "Service"}
            if (traffic := ending.clients.traffic) and not services.isdisjoint(traffic.targets):
                return Role.CAUSE
        if ending.change.request:
            # If an earlier change has the headline, the request's own verdict comes first.
            return Role.TOUCHED if ending.headline is ending.change else Role.BESIDE
        return Role.TOUCHED if is_direct else Role.BESIDE
    # After a failure, another app's trouble would be taken for its cause.
    change = ending.change
    if ending.has_breakage or change.is_failed_request or change.fate is Fate.REFUSED:
        return None
    # A run that has failed stays listed, and would follow every later command.
    return None if concern.problem and concern.problem.reason in OVER else Role.ELSEWHERE


def _is_at_other_port(story: Comparison, ending: Ending, concern: Concern) -> bool:
    """Check for a finding about a port of a Service to which the failed request did not go."""
    change, problems = ending.change, story.now.problems
    if not (change.is_failed_request and change.request) or concern.harm is not Harm.UNREACHABLE:
        return False
    start = story.cluster.trace[change.request - 1]
    port = find_port(start) if identify_call(start) else 0
    service = story.now.find(concern.subject) if concern.subject.kind == "Service" else None
    # The clients of a headless Service use the ports of its pods.
    if not (service and port) or service["spec"].get("clusterIP") == "None":
        return False
    every, own = ({one.cause for one in iter_doubts(problems, service, at)} for at in (0, port))
    return concern.cause in every - own


def _is_aimed_at(story: Comparison, concern: Concern, touched: set[Subject]) -> bool:
    """Check whether the action was aimed at the very thing that a finding is about."""
    if concern.subject in touched:
        return True
    # A deleted binding is no longer among the objects of a finding.
    if concern.harm is Harm.DENIED and any(one.kind in ACCESS_KINDS for one in story.writes):
        return True
    # One pod only stands for an app that is slow or refused.
    return concern.harm in (Harm.SLOW, Harm.DENIED) and concern.key.app in touched


def _list_touched(story: Comparison, ending: Ending) -> set[Subject]:
    """Return the objects that the action, or the user's request, was aimed at."""
    touched, request = set(story.touched), ending.change.request
    start = story.cluster.trace[request - 1] if request else story.action
    if start and (call := identify_call(start)):
        pod, _, host = call.partition(" ")
        relations = Relations(story.now.problems.stored.moment)
        touched.update(relations.list_destinations(host, pod.partition("/")[0] or "default"))
    return touched


def _list_told_problems(ending: Ending) -> list[Problem]:
    findings = ending.headline, ending.missed, ending.change, *ending.effects
    problems = [one.problem for one in findings if one]
    problems += [one.outage for one in (*ending.stalls, ending.api_failure) if one]
    problems += [one.trigger for one in ending.stalls]
    problems += [one.problem for one in ending.clients.unrepaired]
    # A Service is expected to lose its endpoints along with its app, so no sentence says why.
    return [
        one for one in problems if one and (one is ending.headline.problem or not _is_idle(one))
    ]


def _is_idle(problem: Problem) -> bool:
    return problem.root.reason in PODLESS


def _follows_from_headline(ending: Ending, concern: Concern) -> bool:
    """Check for a Service without pods, whose app the headline has just scaled down or removed."""
    if concern.problem is None or not _is_idle(concern.problem):
        return False
    headline = ending.headline
    is_gone = isinstance(headline, Effect) and headline.kind is EffectKind.GONE
    return is_gone or headline.subject == concern.problem.root.values.get("workload")


def _leaves_cause_open(ending: Ending, problem: Problem) -> bool:
    """Check for a headline whose root is itself the result of some setting."""
    return ending.is_symptom or problem.reason in (Reason.NO_NAMED_PORT, Reason.NO_RESPONSE)


def _is_in_traffic(ending: Ending, concern: Concern) -> bool:
    """Check for the finding of a load whose failures the ending counts."""
    traffic, subject = ending.clients.traffic, concern.subject
    if concern.harm is not Harm.REQUESTS_FAIL or not (traffic and traffic.failing_share):
        return False
    return subject.kind == "load" or shorten(subject.key) in traffic.targets


def _is_asked_about(
    story: Comparison, ending: Ending, concern: Concern, touched: set[Subject]
) -> bool:
    """Check whether a quiet finding is news: a request has failed, or the user has just set it."""
    if concern.harm is not Harm.UNREACHABLE or concern.subject not in touched:
        return False
    is_setting = concern.problem is None and concern.miss is None
    return ending.change.is_failed_request or (is_setting and concern.subject in story.writes)
