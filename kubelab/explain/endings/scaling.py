"""What the autoscaler of a story's app has calculated, and the limit that it has reached."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.explain.apps.autoscalers import (
    AUTOSCALER,
    Check,
    find_last_check,
    get_target,
    list_own_checks,
)
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import Effect, EffectKind, Fact, Rank
from kubelab.explain.health.inference import count_wanted_pods, get_subject
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.holds import list_hold_changes
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

BOUNDS = {"TooManyReplicas": "maximum", "TooFewReplicas": "minimum"}


def iter_scaling_effects(story: Comparison) -> Iterator[Effect]:
    if story.action is None:
        return
    cluster, start = story.cluster, story.action.id
    told = dict.fromkeys(one.subject for one in story.milestones)
    # Only a change of size makes an app's story that of its autoscaler.
    resized = [one.key for one in told if _is_resized(story, one)]
    scalers = story.now.list_kind(AUTOSCALER)
    for check in list_own_checks(
        cluster, scalers, told, resized, start=start, end=len(cluster.trace)
    ):
        app = story.now.apps.get(check.target)
        if app and check.event.id > start and check.reading.desired == count_wanted_pods(app.obj):
            is_short = app.problem or len(app.active) != check.reading.desired
            # The autoscaler's hold already says that it waits to scale down.
            if not is_short and check.reading.limit != "ScaleDownStabilized":
                yield _build_effect(story, check)


def iter_idle_autoscalers(story: Comparison) -> Iterator[Effect]:
    """Yield each autoscaler that should react to the story's load, but was broken before it began.

    In a task, finding that out is the learner's job.
    """
    if story.now.problems.hides_causes:
        return
    for scaler in story.now.list_kind(AUTOSCALER):
        subject, target = get_subject(scaler), get_target(scaler)
        problem = story.now.failures.get(subject)
        if problem and story.is_unchanged(problem) and story.reach.is_loaded(target):
            facts = tuple(iter_missing_request(story, subject))
            facts = facts or (Fact("problem", {"problem": problem}),)
            yield Effect(EffectKind.BROKEN, subject, Rank.BROKEN, facts, problem)


def _is_resized(story: Comparison, subject: Subject) -> bool:
    old, new = story.before.apps.get(subject), story.now.apps.get(subject)
    return bool(old and new and count_wanted_pods(old.obj) != count_wanted_pods(new.obj))


def _build_effect(story: Comparison, check: Check) -> Effect:
    reading = check.reading
    facts = _describe_check(story, check) if reading.metric else []
    values = {"count": reading.desired, "bound": BOUNDS.get(reading.limit)}
    rank = Rank.DECIDER
    if peak := _find_peak(story, check):
        facts.insert(0, Fact("peak passed", {**values, "peak": peak}))
    elif values["bound"]:
        facts.insert(0, Fact("at bound", values))
    elif reading.limit or any(app.subject == check.target for app in story.changed):
        rank = Rank.ASIDE
    else:
        facts.insert(0, Fact("size kept", values))
    return Effect(EffectKind.DECIDER, check.target, rank, tuple(facts))


def _find_peak(story: Comparison, check: Check) -> int:
    """Return the largest size that an app has had, if it neither began nor ended with it."""
    steps = _list_rescales(story, check)
    peak = max((int(one.note) for one in steps), default=0)
    return peak if steps and peak > max(steps[0].values["earlier"], int(steps[-1].note)) else 0


def _list_rescales(story: Comparison, check: Check) -> list[Milestone]:
    scalings = (one for one in story.milestones if one.kind is MilestoneKind.SCALED)
    return [one for one in scalings if one.subject == check.target]


def _describe_check(story: Comparison, check: Check) -> list[Fact]:
    """Give the reading, and the stabilization window that the last change of size waited for."""
    values = {"reading": check.reading.describe()}
    if seconds := _find_ended_window(story, check.autoscaler, check.event.ns):
        return [Fact("stabilized", {**values, "seconds": seconds})]
    facts = [Fact("last check", values)]
    steps = _list_rescales(story, check)
    if steps and (seconds := _find_ended_window(story, check.autoscaler, steps[-1].ns)):
        facts.insert(0, Fact("window passed", {"seconds": seconds}))
    return facts


def _find_ended_window(story: Comparison, autoscaler: Subject, ns: int) -> int:
    """Return the seconds of a stabilization window that ran out at some time, or 0."""
    for change in list_hold_changes(story.cluster, story.action.id if story.action else 0):
        hold = change.before
        if hold and (hold.reason, hold.subject) == (Reason.STABILIZATION, autoscaler):
            if abs(ns - hold.until_ns) <= SECOND and abs(ns - change.ns) <= SECOND:
                return int(hold.values["seconds"])
    return 0


def iter_missing_request(story: Comparison, subject: Subject) -> Iterator[Fact]:
    """Yield why an autoscaler cannot work without a request, if that is what it lacks."""
    scaler = story.now.find(subject) if subject.kind == AUTOSCALER else None
    check = find_last_check(story.cluster, scaler, len(story.cluster.trace)) if scaler else None
    if check and check.reading.unrequested:
        pod, container = check.reading.unrequested
        values = {"pod": pod, "container": container, "resource": check.reading.label}
        yield Fact("lacks request", values)
        yield Fact("no request", values)
