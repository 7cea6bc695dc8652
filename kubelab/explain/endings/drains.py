"""What a drain has met: a budget that held back an eviction, or a DaemonSet's pod that stays."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import get
from kubelab.explain.endings.comparison import Comparison, is_system
from kubelab.explain.endings.record import Change, Fact, Fate
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.actions import get_action_log
from kubelab.sim.records.reasons import Subject


def add_drain_facts(story: Comparison, change: Change) -> Change:
    """Add to the fate of a drain what has held up its evictions, and which pods it has skipped."""
    # In a task, finding what holds up a drain is the learner's job.
    if story.now.problems.hides_causes:
        return change
    evicted = [one.subject for one in story.milestones if one.kind is MilestoneKind.USER_EVICTED]
    nodes = _list_drained_nodes(story, evicted)
    if nodes and not evicted and change.fate is Fate.IN_EFFECT and change.subject in story.writes:
        # Otherwise, the drain would be told as the cordon that it began with.
        change = change._replace(facts=(Fact("none evicted", {"nodes": nodes}),))
    return change._replace(drain=(*_iter_budgets(story), *_iter_daemon_sets(story, nodes)))


def _list_drained_nodes(story: Comparison, evicted: list[Subject]) -> list[str]:
    actions = get_action_log(story.cluster).events.values()
    start = story.action.id if story.action else 0
    if not (start and any(one.id >= start and "is_drain" in one.detail for one in actions)):
        return []
    nodes = [one.subject.key for one in story.milestones if one.kind is MilestoneKind.USER_CORDONED]
    # A node may have been cordoned before the drain.
    nodes += [get(story.before.find(pod), "spec", "nodeName") for pod in evicted]
    return list(dict.fromkeys(filter(None, nodes)))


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
