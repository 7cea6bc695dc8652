"""Turn the milestones of a story into chapters.

Milestones that follow each other closely form a wave, which `grouping.py` divides into chapters.
A long pause between two waves is a wait. `shortening.py` cuts a story that grows too long.

A write that changes what `kubectl get` shows gets a chapter, as do an image pull, a change to
kube-proxy's rules, an election, a failed probe, a refused request, a rule that holds something
back, such as maxUnavailable, and a pause of seven seconds or more.

The same change to several objects is one chapter. So are the later rounds of a cycle, and the same
steps of more than three workloads, but every size that a controller chooses is told. The pods in
kube-system appear only if the user acts on them, or if the story has none of the user's. The taints
of a node that is starting never do.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from kubelab.explain.chapters.chapter import ACTION, CHANGE, REPEAT, WAIT, Chapter
from kubelab.explain.chapters.grouping import Draft, Grouping
from kubelab.explain.chapters.shortening import ROOMY_CHAPTERS, lead_with_rescales, omit, shorten
from kubelab.explain.readers.milestone_kinds import (
    DECISION,
    MINOR_DETAIL,
    NETWORK,
    REPEATS,
    MilestoneKind,
)
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.waits import RETRY, UNNAMED, Timer, Wait, format_duration
from kubelab.explain.sentences import join_sentences, split_title
from kubelab.explain.wording.rescales import list_rescales
from kubelab.explain.wording.titles import (
    describe_repeats,
    list_consequences,
    write_chapter_label,
    write_reason,
    write_title,
)
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

WAVE_GAP_NS = SECOND // 4
PERIODIC_CHECKS = (Reason.NEXT_CHECK, Reason.SCAN)
# A wait of at most this length is a detail in a long story, unless it follows a failure.
MAX_SHORT_WAIT_NS = 15 * SECOND
# The first kind is no news if, in the same wave, its actor does the second to the same subject.
IMPLIED_BY = {
    MilestoneKind.RUNNING: MilestoneKind.READY,
    MilestoneKind.REMOVED: MilestoneKind.DELETED,
    MilestoneKind.POD_REMOVED: MilestoneKind.DELETED,
}


@dataclass
class Wave:
    """Milestones in close succession, and the wait before them. Their chapters end by `limit`."""

    milestones: list[Milestone]
    limit: int
    pause: Chapter | None = None


def build_wait_chapter(wait: Wait, start: int, end: int) -> Chapter:
    label = f"{wait.timer.label}, {format_duration(wait.measure())}"
    chapter = Chapter(wait.describe(), label, WAIT, start, end, wait.since_ns, wait.timer.why, wait)
    subject = wait.hold.subject if wait.hold and wait.hold.subject.kind else None
    if wait.measure() <= MAX_SHORT_WAIT_NS and wait.timer is not RETRY:
        chapter = chapter._replace(importance=MINOR_DETAIL)
    return chapter._replace(subject=subject, actor=wait.actor)


class Outline:
    """The chapters for the waves of a story."""

    def __init__(self, start: int, waves: Sequence[Wave], *, has_own_pods: bool = False) -> None:
        self.start = start
        self.chapters: list[Chapter] = []
        # The timers that the story has already waited for.
        self.timers: set[Timer] = set()
        # The chapters about one pod on one node. They are dropped together with this outline.
        self.excerpts: dict[tuple[str, str], list[Chapter]] = {}
        # By pod: the last event read, and the chapters without and with its kubelet's duties.
        self.duties: dict[str, tuple[int, list[Chapter], list[Chapter]]] = {}
        self._grouping = Grouping(start)
        self._grouping.has_own_pods = has_own_pods
        self._is_about_system = False
        self._starting_nodes: set[Subject] = set()
        for wave in waves:
            known = len(self.chapters)
            self._add_wave(wave)
            # A story that is getting long saves its room for the waves that may follow.
            omit(self.chapters, MINOR_DETAIL, ROOMY_CHAPTERS, known + bool(wave.pause) * 2)
        self._add_repeats()
        shorten(self.chapters)

    def _add_wave(self, wave: Wave) -> None:
        milestones = _drop_implied(self._select(wave.milestones))
        milestones = [one for one in milestones if not self._is_startup_taint(one)]
        if milestones and wave.pause:
            self._add_pause(wave.pause, milestones)
        for draft in self._grouping.group(milestones):
            self._add(draft)
        # Each chapter needs a moment of its own.
        limit = max([wave.limit, *(one.end for one in wave.milestones)])
        while self.chapters and self.chapters[-1].end > limit and self.chapters[-1].events:
            self.chapters.pop()

    def _select(self, wave: list[Milestone]) -> list[Milestone]:
        """Leave out the cluster's own workloads, unless the story is about them."""
        own = [one for one in wave if not one.is_system]
        self._grouping.has_own_pods |= any(one.is_pod for one in own)
        self._is_about_system |= any(
            one.is_system and one.is_user and one.kind is not MilestoneKind.USER_EVICTED
            for one in wave
        )
        return own if self._grouping.has_own_pods and not self._is_about_system else wave

    def _is_startup_taint(self, milestone: Milestone) -> bool:
        """Check for the taint that a new node has until the controller sees that it is Ready."""
        if milestone.kind is MilestoneKind.NODE_CREATED:
            self._starting_nodes.add(milestone.subject)
        elif milestone.kind is MilestoneKind.NODE_NOT_READY:
            self._starting_nodes.discard(milestone.subject)
        is_taint = milestone.kind in (MilestoneKind.TAINTED, MilestoneKind.UNTAINTED)
        return is_taint and milestone.subject in self._starting_nodes

    def tells(self, wait: Wait) -> bool:
        """Check whether a wait is worth a chapter after those so far."""
        # A periodic check only explains why nothing happens at first.
        is_routine = wait.timer.reason in PERIODIC_CHECKS and bool(self.timers)
        return not (is_routine or wait.timer in self.timers or wait.is_background)

    def _add_pause(self, pause: Chapter, following: list[Milestone]) -> None:
        wait = pause.wait
        if wait is None or not self.tells(wait):
            return
        if wait.timer is UNNAMED and all(map(self._is_expected, following)):
            return
        # In a crowd, another workload's setting is no reason to tell a wait again.
        is_told = self._grouping.is_crowd and wait.timer.reason in {
            one.reason for one in self.timers
        }
        self.timers.add(wait.timer)
        if not is_told:
            self._add_repeats()
            self.chapters.append(pause)

    def _is_expected(self, milestone: Milestone) -> bool:
        """Check for a repeat, or for a change whose time the user has set."""
        return milestone.step in self._grouping.steps or milestone.kind is MilestoneKind.RATE_JUMP

    def _add_repeats(self) -> None:
        if self._grouping.repeats:
            self._add(self._grouping.repeats)
        self._grouping.repeats = None

    def _add(self, draft: Draft) -> None:
        if _is_churn(draft):
            return
        chapter = self._build_chapter(draft)
        if draft.is_repeat:
            chapter = self._tell_repeats(chapter, draft.milestones)
        else:
            title, why = describe_change(draft.milestones, draft.rules)
            chapter = chapter._replace(title=title, why=why)
        if any(one.importance == DECISION for one in draft.milestones):
            chapter = chapter._replace(importance=DECISION)
        self.chapters.append(chapter)
        self._grouping.known.update(one.occurrence for one in draft.milestones)

    def _tell_repeats(self, chapter: Chapter, steps: Sequence[Milestone]) -> Chapter:
        rounds = [one for one in self.chapters if one.kind == REPEAT]
        begun = {one.subject for told in rounds[-1:] for one in told.milestones}
        chapter = chapter._replace(label="Repeats", kind=REPEAT, importance=REPEATS)
        if list_rescales(steps):
            return lead_with_rescales(chapter, list_consequences(steps, self._grouping.known))
        title, why, lead = describe_repeats(steps, self._grouping.known, begun)
        # A picture marks the actor of the first milestone, so the words must tell that one.
        milestones = tuple(sorted(chapter.milestones, key=lambda one: one.key != lead[0].key))
        return chapter._replace(title=title, why=why, milestones=milestones, actor=lead[0].actor)

    def _build_chapter(self, draft: Draft) -> Chapter:
        """Return the next chapter, without its sentences."""
        milestones = (*draft.milestones, *draft.rules)
        first, last = milestones[0], max(milestones, key=lambda one: one.event)
        start, earliest_ns = self.start, 0
        if self.chapters:
            start, earliest_ns = self.chapters[-1].end + 1, self.chapters[-1].ns
        chapter = Chapter(
            title="",
            label=write_chapter_label(milestones),
            kind=ACTION if first.is_user else CHANGE,
            start=start,
            end=max(last.end, start),
            ns=max(last.ns, earliest_ns),
            events=tuple(one.event for one in milestones),
        )
        return chapter._replace(
            milestones=milestones,
            subject=first.subject if first.subject.kind else None,
            actor=first.actor,
            is_failure=any(one.is_failure for one in milestones),
            importance=first.importance,
        )


def _drop_implied(wave: list[Milestone]) -> list[Milestone]:
    facts = {(one.kind, one.subject, one.actor) for one in wave}
    wave = [one for one in wave if (IMPLIED_BY.get(one.kind), one.subject, one.actor) not in facts]
    # Rules for a Service without endpoints yet would only come before their cause.
    first = next((one.event for one in wave if one.kind is MilestoneKind.ENDPOINTS), 0)
    return [one for one in wave if one.kind is not MilestoneKind.RULES or one.event >= first]


def _is_churn(draft: Draft) -> bool:
    """Check for repeats in which endpoints only come and go."""
    is_network = all(one.row.topic == NETWORK for one in draft.milestones)
    return is_network and len({one.key for one in draft.milestones}) > 1


def describe_change(group: Sequence[Milestone], rules: Sequence[Milestone] = ()) -> tuple[str, str]:
    """Return the title and the reason for milestones with the same key."""
    title, rest = split_title(write_title(group))
    return title, join_sentences([rest, write_reason(group), write_title(rules) if rules else ""])
