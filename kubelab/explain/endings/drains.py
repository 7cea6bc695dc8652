"""What a drain has achieved, and what it has met: a budget, or a pod that stays on the node."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kubelab.api.objects import Obj, controller_of, get
from kubelab.explain.endings.comparison import Comparison, is_system
from kubelab.explain.endings.record import Change, Effect, EffectKind, Fact, Fate, Rank
from kubelab.explain.health.inference import get_subject
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone, get_workload
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.records.settings import is_static
from kubelab.sim.records.reasons import Subject


def iter_drain_effects(story: Comparison, effects: Sequence[Effect]) -> Iterator[Effect]:
    """Yield the nodes that a drain has emptied, which outrank the apps that have moved."""
    steps = _list_steps(story)
    nodes = _list_nodes(story, steps)
    if not nodes or not _has_evicted(steps) or _list_remaining(story, nodes):
        return
    results = [one for one in effects if one.rank is Rank.APP]
    # A pod that is gone for good matters more.
    if not (results and results[0].kind is EffectKind.GONE):
        costs = [fact for one in results for fact in one.facts if fact.name == "disrupted"]
        facts = Fact("drained", {"nodes": nodes}), *costs
        yield Effect(EffectKind.CHANGED, Subject("Node", nodes[0]), Rank.DECIDER, facts)


def add_drain_facts(story: Comparison, change: Change) -> Change:
    """Add to the fate of a drain what has held up its evictions, and which pods it has skipped."""
    # In a task, finding what holds up a drain is the learner's job.
    if story.now.problems.hides_causes:
        return change
    steps = _list_steps(story)
    nodes = _list_nodes(story, steps)
    if _is_blocked(change) and (full := [one for one in nodes if _list_remaining(story, [one])]):
        change = change._replace(facts=(Fact("drain blocked", {"nodes": full}), *change.facts[1:]))
    elif nodes and not _has_evicted(steps):
        if change.fate is Fate.IN_EFFECT and change.subject in story.writes:
            # Otherwise, the drain would be told as the cordon that it began with.
            facts = Fact("none evicted", {"nodes": nodes}), *_iter_remaining(story, nodes)
            change = change._replace(facts=facts)
    return change._replace(drain=(*_iter_budgets(story), *_iter_daemon_sets(story, nodes)))


def _list_steps(story: Comparison) -> list[Milestone]:
    """Return the writes of the story's drains. A task's ending does not judge a drain."""
    if story.now.problems.hides_causes:
        return []
    actions = get_action_log(story.cluster).events
    return [
        one
        for one in story.milestones
        if one.is_user and one.decided in actions and "is_drain" in actions[one.decided].detail
    ]


def _has_evicted(steps: list[Milestone]) -> bool:
    return any(one.is_pod for one in steps)


def _is_blocked(change: Change) -> bool:
    """Check for a refusal by a budget, whose own words follow it."""
    refusal = change.facts[0].values.get("reason") if change.facts[1:] else None
    return isinstance(refusal, Milestone) and "budget" in refusal.values


def _list_nodes(story: Comparison, steps: list[Milestone]) -> list[str]:
    """Return the nodes of a drain, except those that are back in service or gone."""
    names = [one.subject.key for one in steps if one.kind is MilestoneKind.USER_CORDONED]
    # A node may have been cordoned before the drain.
    names += [get(story.before.find(one.subject), "spec", "nodeName") for one in steps]
    return [
        name
        for name in dict.fromkeys(filter(None, names))
        if get(story.now.find(Subject("Node", name)), "spec", "unschedulable")
    ]


def _list_remaining(story: Comparison, nodes: list[str]) -> list[Obj]:
    """Return the pods on some nodes that a complete drain would have removed."""
    return [
        pod
        for pod in story.now.list_kind("Pod")
        if get(pod, "spec", "nodeName") in nodes
        if get(controller_of(pod), "kind") != "DaemonSet" and not is_static(pod)
    ]


def _iter_remaining(story: Comparison, nodes: list[str]) -> Iterator[Fact]:
    pods = [pod for pod in _list_remaining(story, nodes) if not is_system(get_subject(pod))]
    if pods:
        names = sorted({get_workload(pod) or pod["metadata"]["name"] for pod in pods})
        yield Fact("undrained", {"nodes": nodes, "count": len(pods), "names": names})


def _iter_budgets(story: Comparison) -> Iterator[Fact]:
    refusals = {one.values["budget"]: one for one in story.milestones if one.values.get("budget")}
    for budget, refusal in refusals.items():
        yield Fact("budget", {"budget": budget, "least": refusal.values["least"]})


def _iter_daemon_sets(story: Comparison, drained: list[str]) -> Iterator[Fact]:
    staying = [
        (subject.key.removeprefix("default/"), node)
        for subject, app in (story.now.apps.items() if drained else ())
        if subject.kind == "DaemonSet" and not is_system(subject)
        for pod in app.active
        if (node := get(pod, "spec", "nodeName")) in drained
    ]
    if staying:
        names, nodes = (sorted(set(column)) for column in zip(*staying, strict=True))
        yield Fact("daemons stay", {"names": names, "nodes": nodes, "count": len(staying)})
