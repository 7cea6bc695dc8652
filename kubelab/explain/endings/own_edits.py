"""Name the user's changes in an ending, and list those that a new harm may come from.

An ending never waits for the search. It shows the result once the user has asked for it.
"""

from __future__ import annotations

__lazy_modules__ = ["kubelab.explain.checkup.blame.search"]

from collections.abc import Iterator

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain import forks
from kubelab.explain.checkup.blame.search import search
from kubelab.explain.checkup.blame.suspects import Past, Suspects, Symptom, Verdict, build_symptom
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import Effect, Ending, Fact, Fate
from kubelab.explain.readers.edits import Edit, Origin, list_edits, merge_edits
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.wording.edits import describe_edits, describe_result

CORDON = ("spec", "unschedulable")
MAX_FINDINGS = 3
# Going back further than this would make the user wait.
MAX_REPLAYED_EVENTS = 3 * forks.MAX_EVENTS


class _Searches(dict[int, tuple[object, Suspects]]):
    """The result of the latest search, by the last event after which the app worked."""


def add_edits(story: Comparison, ending: Ending) -> Ending:
    """Put the changed fields in the place of vague results, and find the suspects of a harm."""
    if story.action is None or ending.hides_causes:
        return ending
    own = merge_edits(list_edits(story.cluster, story.action.id - 1))
    suspects = _find_suspects(story, ending, own)
    effects = tuple(_name_template(story, one, own, suspects) for one in ending.effects)
    facts = tuple(_name_write(story, one, own) for one in ending.change.facts)
    change = ending.change._replace(facts=facts)
    return ending._replace(change=change, effects=effects, edits=tuple(own), suspects=suspects)


def _name_template(
    story: Comparison, effect: Effect, own: list[Edit], suspects: Suspects | None
) -> Effect:
    name = effect.facts[0].name if effect.facts else ""
    if name not in ("new template", "partly new template", "earlier template"):
        return effect
    edits = [one for one in own if one.subject == effect.subject and one.is_in_template]
    edits = edits or _list_last_rollout(story.cluster, effect)
    values = {**effect.facts[0].values}
    if name == "earlier template":
        if not (edits and edits[0].origin is Origin.UNDO and edits[0].revision):
            return effect
        fact = Fact("earlier revision", {**values, "revision": edits[0].revision})
    elif suspects or not edits:
        # Beside a harm, a change that is named in passing would be taken for its cause.
        fact = Fact(name.replace("template", "pods"), values)
    else:
        fact = Fact(name.replace("template", "fields"), {**values, "what": describe_result(edits)})
    return effect._replace(facts=(fact, *effect.facts[1:]))


def _list_last_rollout(cluster: ClusterLike, effect: Effect) -> list[Edit]:
    """Return the change to a template that an earlier story made, and that was held up."""
    edits = [it for it in list_edits(cluster) if it.subject == effect.subject and it.is_in_template]
    return merge_edits(one for one in edits if one.event == edits[-1].event)


def _name_write(story: Comparison, fact: Fact, own: list[Edit]) -> Fact:
    is_edited = {one.subject for one in own if one.path} == set(story.writes)
    if fact.name not in ("stored", "only stored") or not (own and is_edited):
        return fact
    name = "edited" if fact.name == "stored" else "only edited"
    return Fact(name, {"what": describe_edits(own, most=1 if own[2:] else 2)})


def _find_suspects(story: Comparison, ending: Ending, own: list[Edit]) -> Suspects | None:
    cluster, is_request = story.cluster, ending.change.is_failed_request
    # What new objects, a clean-up, a drain or a fault lead to is the story itself.
    is_plain = all(one.before is None for one in own) or any(one.path == CORDON for one in own)
    if not any(one.path for one in own):
        is_plain |= len(own) > 1 or ending.change.fate is Fate.WAITING
    if story.is_fault or (is_plain if own else not (is_request or ending.has_breakage)):
        return None
    past, start = Past(cluster, MAX_REPLAYED_EVENTS), story.action.id if story.action else 0
    for symptom in _iter_symptoms(story, ending):
        suspects = past.find_suspects(symptom)
        if suspects is None or all(one.before is None for one in suspects.edits):
            continue
        is_older = bool(own) and past.has_shown(symptom, start - 1)
        # An older harm belongs to this story only if the story is about it.
        if not is_older or (ending.has_breakage and ending.subject == symptom.subject):
            return _get_result(cluster, suspects)
    # Without a finding or a fork, only this story's own changes are known to precede the harm.
    subjects = filter(None, (ending.subject, *story.touched))
    is_new = not (ending.stalls or any(map(story.find_earlier_problem, subjects)))
    if own and ending.has_breakage and is_new:
        return Suspects(tuple(own))
    return None


def _iter_symptoms(story: Comparison, ending: Ending) -> Iterator[Symptom]:
    has_failed = ending.has_breakage or ending.change.is_failed_request
    concerns = [one for one in ending.concerns if has_failed or not one.is_quiet]
    # The headline's own harm comes first.
    concerns.sort(key=lambda one: ending.subject not in one.about)
    yield from filter(None, map(build_symptom, concerns[:MAX_FINDINGS]))


def _get_result(cluster: ClusterLike, suspects: Suspects) -> Suspects:
    """Return the result of the search for some suspects, if it has run."""
    question, result = cluster.caches.of(_Searches).get(suspects.since, (None, suspects))
    return result if question == _identify(cluster, suspects) else suspects


def _identify(cluster: ClusterLike, suspects: Suspects) -> object:
    """Return what differs once the user has changed something else, or the harm is another."""
    last = cluster.trace[get_action_log(cluster).changes[-1] - 1]
    return last, suspects.edits, suspects.symptom and suspects.symptom.subject


def run_search(cluster: ClusterLike, suspects: Suspects) -> None:
    """Search among the suspects of an ending, which names the result when it is built again."""
    if suspects.verdict is Verdict.UNTESTED:
        searches = cluster.caches.of(_Searches)
        result = search(cluster, suspects)
        searches.clear()
        searches[suspects.since] = _identify(cluster, suspects), result
