"""Group the milestones of a story into chapters.

Milestones that follow each other closely form a wave. Within a wave, each kind of milestone that is
new to the story is a chapter, which ends when it has happened for the last time. Kinds that were
already told accumulate in a single chapter of repeats. A long pause between two waves is a wait.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from kubelab.explain.chapter import ACTION, CHANGE, REPEAT, WAIT, Chapter
from kubelab.explain.milestones import Milestone
from kubelab.explain.titles import (
    join_clauses,
    write_outcomes,
    write_repeat_title,
    write_title,
)
from kubelab.explain.transitions import NETWORK, USER
from kubelab.explain.waits import UNNAMED, Timer, Wait, format_duration
from kubelab.sim.kernel import SECOND

WAVE_GAP_NS = SECOND // 4
# A cluster that never pauses still has to finish its waves.
MAX_WAVE_NS = 5 * SECOND
MAX_CHAPTERS = 15
# Once a story has this many chapters, each further one tells up to three things.
DETAILED_CHAPTERS = 11


@dataclass
class Wave:
    """Milestones in close succession, and the wait before them. Their chapters end by `limit`."""

    milestones: list[Milestone]
    limit: int
    pause: Chapter | None = None


def build_wait_chapter(wait: Wait, start: int, end: int) -> Chapter:
    label = f"{wait.timer.label}, {format_duration(wait.until_ns - wait.since_ns)}"
    return Chapter(wait.describe(), label, WAIT, start, end, wait.since_ns, wait.timer.why, wait)


def _order_kinds(milestones: list[Milestone]) -> list[list[Milestone]]:
    """Group milestones by kind, in an order that is true of each subject.

    The order of first appearance is not enough, because one workload can be ahead of another.
    """
    ordered: list[list[Milestone]] = []
    for kind in _split_kinds(milestones):
        first = {one.name: one.event for one in reversed(kind)}
        is_creation = kind[0].transition.label.endswith((" created", "Scaled up"))
        place = len(ordered)
        for at in reversed(range(place)):
            # A dependent is named after its owner, and follows the owner's creation or growth.
            is_later = [
                one.event > first[name]
                for one in ordered[at]
                for name in (one.name, one.name.rpartition("-")[0] if is_creation else "")
                if name and name in first
            ]
            if not all(is_later):
                break
            if is_later:
                place = at
        ordered.insert(place, kind)
    ordered = _put_scaling_first(ordered)
    # The user's actions come first. However, writes that preceded a fault must not seem to defy it.
    effects = [one.event for one in milestones if one.transition.topic != USER]

    def is_told_first(kind: list[Milestone]) -> bool:
        is_late_fault = not kind[0].kind and kind[0].event > min(effects, default=kind[0].event)
        return kind[0].transition.topic == USER and not is_late_fault

    return sorted(ordered, key=lambda kind: not is_told_first(kind))


def _put_scaling_first(kinds: list[list[Milestone]]) -> list[list[Milestone]]:
    """Tell the creation of pods after all the scaling that it took.

    A rollout creates some pods, makes room by scaling down, and then scales up to create the rest.
    """
    labels = [kind[0].transition.label for kind in kinds]
    if "Pods created" not in labels or "Scaled up" not in labels:
        return kinds
    start, end = labels.index("Pods created"), labels.index("Scaled up")
    if not start < end or kinds[start][-1].event < kinds[end][-1].event:
        return kinds
    between = kinds[start : end + 1]
    between.sort(key=lambda kind: not kind[0].transition.label.startswith("Scaled"))
    return [*kinds[:start], *between, *kinds[end + 1 :]]


def _split_kinds(milestones: list[Milestone]) -> list[list[Milestone]]:
    """Group milestones by kind, but keep the replacements of preempted pods apart.

    Told together with the pod that preempts, a replacement would precede its own cause.
    """
    preempted: set[str] = set()
    replacements: set[tuple[str, str]] = set()
    kinds: dict[tuple[object, bool], list[Milestone]] = {}
    for one in milestones:
        if one.transition.label == "Preempted" and one.group:
            preempted.add(one.group)
        elif one.transition.label == "Pods created" and one.group in preempted:
            replacements.add(one.subject)
        kinds.setdefault((one.key, one.subject in replacements), []).append(one)
    return list(kinds.values())


def _drop_retries(milestones: list[Milestone]) -> list[Milestone]:
    """Keep only the first of several refusals, so that its chapter ends before what follows."""
    first = {(one.name, one.transition): one for one in reversed(milestones)}
    return [
        one
        for one in milestones
        if one.transition.label != "Refused" or first[one.name, one.transition] is one
    ]


def _group_by_topic(milestones: list[Milestone]) -> list[list[Milestone]]:
    """Group milestones by kind, and join neighbors that share a topic."""
    groups: list[list[Milestone]] = []
    for kind in _order_kinds(_drop_retries(milestones)):
        topic = kind[0].transition.topic
        # kube-proxy's rules belong to the endpoints that they follow, whatever came in between.
        candidates = groups if kind[0].transition.label == "Rules" else groups[-1:]
        related = [group for group in candidates if topic and group[0].transition.topic == topic]
        if related:
            related[-1] += kind
        else:
            groups.append(kind)
    return groups


class Outline:
    """The chapters for the waves of a story."""

    def __init__(self, start: int, waves: Sequence[Wave]) -> None:
        self.start = start
        self.chapters: list[Chapter] = []
        # The timers that the story has already waited for.
        self.timers: set[Timer] = set()
        self._keys: set[tuple[str, ...]] = set()
        self._earlier: set[object] = set()
        self._limit = start
        self._repeats: list[Milestone] = []
        for wave in waves:
            milestones, pause = wave.milestones, wave.pause
            if cut := self._find_next_round(milestones):
                self._add_wave(milestones[:cut], pause, milestones[cut].event - 1)
                milestones, pause = milestones[cut:], None
            self._add_wave(milestones, pause, wave.limit)
        self._add_repeats()
        # Leave room for the ending.
        while len(self.chapters) >= MAX_CHAPTERS:
            self._merge_closest()

    def _find_next_round(self, wave: list[Milestone]) -> int:
        """Find where a wave starts to replace more pods after the first have become Ready, or 0.

        Told as one wave, all the new pods of a fast rollout would seem to precede the removals.
        """
        first_ready: set[str] = set()
        ready = {one.name for one in wave if one.transition.label == "Ready"}
        for at, one in enumerate(wave):
            if one.transition.label == "Ready" and one.key not in self._keys:
                first_ready.add(one.group)
            elif one.transition.label == "Pods created" and one.key in self._keys:
                if one.group in first_ready and one.name in ready:
                    return at
        return 0

    def _add_wave(self, wave: list[Milestone], pause: Chapter | None, limit: int) -> None:
        ready = {one.name for one in wave if one.transition.label == "Ready"}
        told = [one for one in wave if one.transition.label != "Running" or one.name not in ready]
        # An action that is told in its own words, such as starting another member, is no repeat.
        self._keys -= {one.key for one in told if one.transition.topic == USER and not one.kind}
        ordered = _group_by_topic([one for one in told if one.key not in self._keys])
        # A repeat is left out if this wave has newer things to say about its subject.
        newest = {one.name: one.event for group in ordered for one in group}
        repeats = [one for one in told if self._is_repeat(one)]
        if len(counted := {one.key for one in self._repeats}) == 1:
            # However, a count that has begun must be finished, or the rest would seem to skip it.
            self._repeats += [
                one for one in repeats if one.key in counted and one.event < newest.get(one.name, 0)
            ]
        repeats = [one for one in repeats if one.event > newest.get(one.name, 0)]
        if pause and pause.wait and pause.wait.timer not in self.timers:
            if ordered or pause.wait.timer is not UNNAMED:
                self.timers.add(pause.wait.timer)
                self._add_repeats()
                self.chapters.append(pause)
        if ordered:
            first = min(group[0].event for group in ordered)
            self._repeats += [one for one in repeats if one.event < first]
            repeats = [one for one in repeats if one.event >= first]
            self._add_repeats()
        self._limit = limit
        room = max(DETAILED_CHAPTERS - len(self.chapters), 1)
        size = min(-(-len(ordered) // room), 3)
        for at in range(0, len(ordered), size or 1):
            group = [one for part in ordered[at : at + size] for one in part]
            transition = group[0].transition
            kind = ACTION if transition.topic == USER else CHANGE
            # Actions other than writes have no kind, and none of them can stand for the others.
            labels = {one.transition.label for one in group if kind == ACTION and not one.kind}
            label = "Your actions" if len(labels) > 1 else transition.label
            self._add(group, write_title(group), label, kind)
        self._repeats += repeats

    def _is_repeat(self, one: Milestone) -> bool:
        is_another_pod = one.kind.endswith("Pod") and (one.key, one.name) not in self._earlier
        is_news = is_another_pod or one.transition.label == "Endpoints"
        return one.key in self._keys and (is_news or not one.transition.is_minor)

    def _add_repeats(self) -> None:
        repeats, self._repeats = self._repeats, []
        if steps := [one for one in repeats if one.transition.topic != NETWORK]:
            # Endpoints that both come and go, as in a rollout, add nothing to the story.
            if len({one.key for one in repeats if one.transition.topic == NETWORK}) > 1:
                repeats = steps
            # The same change to another workload is news, not a further round.
            cycles = {one.series for one in steps if (one.key, one.series) in self._earlier}
            news = [one for one in steps if one.series not in cycles]
            rounds = [
                one for one in repeats if one.series in cycles or one.transition.topic == NETWORK
            ]
            clauses = [write_outcomes(news, self._earlier)] if news else []
            clauses += [write_repeat_title(rounds, self._earlier)] if rounds else []
            label = news[0].transition.label if news else "Repeats"
            self._add(repeats, join_clauses(clauses), label, CHANGE if news else REPEAT)

    def _add(self, group: list[Milestone], title: str, label: str, kind: str) -> None:
        self._keys.update(one.key for one in group)
        self._earlier.update((one.key, name) for one in group for name in (one.name, one.series))
        last = max(group, key=lambda one: one.event)
        previous = self.chapters[-1] if self.chapters else None
        start = previous.end + 1 if previous else self.start
        events = tuple(one.event for one in group)
        if previous and start > max(self._limit, last.event):
            # All of it happened during the previous chapter.
            title = join_clauses([previous.title, title])
            self.chapters[-1] = previous._replace(title=title, events=previous.events + events)
        else:
            end, ns = max(last.event, start), max(last.ns, previous.ns if previous else 0)
            self.chapters.append(Chapter(title, label, kind, start, end, ns, events=events))

    def _merge_closest(self) -> None:
        """Merge the two neighbors that lose the least by it."""

        def measure_loss(at: int) -> tuple[bool, int]:
            pair = self.chapters[at : at + 2]
            return any(one.kind == WAIT for one in pair), sum(len(one.title) for one in pair)

        at = min(range(1, len(self.chapters) - 2), key=measure_loss)
        one, other = self.chapters[at : at + 2]
        title = join_clauses([one.title, other.title])
        events = one.events + other.events
        self.chapters[at : at + 2] = [other._replace(title=title, start=one.start, events=events)]
