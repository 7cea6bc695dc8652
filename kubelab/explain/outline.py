"""Group the milestones of a story into chapters.

Milestones that follow each other closely form a wave, in which they are taken in the order of their
decisions. One joins a chapter with the same key, unless that chapter has led to it by way of
another. What was already told for a workload accumulates in a chapter of repeats. A long pause
between two waves is a wait.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from kubelab.explain.chapter import ACTION, CHANGE, REPEAT, WAIT, Chapter
from kubelab.explain.milestones import Milestone
from kubelab.explain.sentences import join_sentences, shorten_note, split_title
from kubelab.explain.titles import (
    DETAILS,
    MAX_REASON_LENGTH,
    MINOR_DETAILS,
    describe_repeats,
    write_reason,
    write_title,
)
from kubelab.explain.transitions import NETWORK, USER
from kubelab.explain.waits import UNNAMED, Timer, Wait, format_duration
from kubelab.sim.kernel import SECOND

WAVE_GAP_NS = SECOND // 4
MAX_CHAPTERS, ROOMY_CHAPTERS = 15, 11


@dataclass
class Wave:
    """Milestones in close succession, and the wait before them. Their chapters end by `limit`."""

    milestones: list[Milestone]
    limit: int
    pause: Chapter | None = None


def build_wait_chapter(wait: Wait, start: int, end: int) -> Chapter:
    label = f"{wait.timer.label}, {format_duration(wait.until_ns - wait.since_ns)}"
    return Chapter(wait.describe(), label, WAIT, start, end, wait.since_ns, wait.timer.why, wait)


@dataclass(eq=False)
class _Draft:
    """The milestones of a future chapter, and the drafts that must be told before it."""

    milestones: list[Milestone]
    is_repeat: bool = False
    causes: list[_Draft] = field(default_factory=list)
    # kube-proxy's rules are told together with the endpoints that they follow.
    rules: list[Milestone] = field(default_factory=list)

    def list_ancestors(self) -> list[_Draft]:
        found = list(self.causes)
        for draft in found:
            found += [one for one in draft.causes if one not in found]
        return found


class Outline:
    """The chapters for the waves of a story."""

    def __init__(self, start: int, waves: Sequence[Wave], *, has_own_pods: bool = False) -> None:
        self.start = start
        self.chapters: list[Chapter] = []
        # The timers that the story has already waited for.
        self.timers: set[Timer] = set()
        # The chapters about one pod on one node. They are dropped together with this outline.
        self.excerpts: dict[tuple[str, str], list[Chapter]] = {}
        self._steps: set[tuple[str, ...]] = set()
        self._known: set[object] = set()
        # The latest chapter if it has repeats, to which the next wave can add.
        self._repeats: _Draft | None = None
        self._has_own_pods, self._is_about_system = has_own_pods, False
        for wave in waves:
            known = len(self.chapters)
            self._add_wave(wave)
            # A story that is getting long saves its room for the waves that may follow.
            self._omit(MINOR_DETAILS, ROOMY_CHAPTERS, known + bool(wave.pause) * 2)
        self._add_repeats()
        self._shorten()

    def _select(self, wave: list[Milestone]) -> list[Milestone]:
        """Leave out the cluster's own workloads, unless the story is about them."""
        self._has_own_pods |= any(one.subject[0] == "Pod" and not one.is_system for one in wave)
        self._is_about_system |= any(
            one.is_system and one.transition.topic == USER and one.transition.label != "Evict"
            for one in wave
        )
        if self._has_own_pods and not self._is_about_system:
            wave = [one for one in wave if not one.is_system]
        # Rules for a Service without endpoints yet would only come before their cause.
        first = next((one.event for one in wave if one.transition.label == "Endpoints"), 0)
        ready = {one.name for one in wave if one.transition.label == "Ready"}
        deleted = {
            (one.subject, one.actor) for one in wave if one.transition.label == "Terminating"
        }
        return [
            one
            for one in wave
            if not (one.transition.label == "Running" and one.name in ready)
            and not (one.transition.label == "Rules" and one.event < first)
            and not (
                one.transition.label.endswith(" removed") and (one.subject, one.actor) in deleted
            )
        ]

    def _add_wave(self, wave: Wave) -> None:
        milestones, pause = self._select(wave.milestones), wave.pause
        if milestones and pause and pause.wait and pause.wait.timer not in self.timers:
            is_news = any(one.step not in self._steps for one in milestones)
            if (is_news or pause.wait.timer is not UNNAMED) and not pause.wait.is_background:
                self.timers.add(pause.wait.timer)
                self._add_repeats()
                self.chapters.append(pause)
        drafts = _sort_drafts(self._group(milestones))
        self._repeats = drafts.pop() if drafts and drafts[-1].is_repeat else None
        for draft in drafts:
            self._add(draft)
        # Each chapter needs a moment of its own.
        limit = max([wave.limit, *(one.event for one in wave.milestones)])
        while self.chapters and self.chapters[-1].end > limit and self.chapters[-1].events:
            self.chapters.pop()

    def _group(self, milestones: list[Milestone]) -> list[_Draft]:
        drafts = [self._repeats] if self._repeats else []
        # The drafts that tell each event, and the latest news about each object.
        told: dict[object, list[_Draft]] = {}
        for one in sorted(milestones, key=lambda one: one.decided or one.event):
            # An object's changes are in order, and so are an actor's decisions about one object.
            links: list[object] = [one.subject] if one.name else []
            links += [(one.actor, one.source)] if one.source else []
            if one.transition.label == "Endpoints":
                # Each endpoint follows its own pod, whatever has happened to the others.
                links = []
            causes = [x for link in (one.cause, one.source, *links) for x in told.get(link, ())]
            draft = self._place(one, causes, drafts)
            if draft is not None:
                draft.causes += [
                    x for x in dict.fromkeys(causes) if x not in (draft, *draft.causes)
                ]
            latest = [draft] if draft else list(dict.fromkeys(causes))
            told.update(dict.fromkeys(links, latest))
            told[one.event] = [*told.get(one.event, ()), *latest]
        return drafts

    def _place(self, one: Milestone, causes: list[_Draft], drafts: list[_Draft]) -> _Draft | None:
        """Add a milestone to a draft or to a new one. A minor repeat is left out."""
        transition, is_told = one.transition, one.step in self._steps
        if transition.label == "Rules":
            for host in reversed(drafts):
                is_endpoints = host.milestones[0].transition.label == "Endpoints"
                if is_endpoints and not host.is_repeat:
                    if set(causes) <= {host, *host.list_ancestors()}:
                        host.rules.append(one)
                        self._steps.add(one.step)
                        return None
            if self._has_own_pods:
                # On their own, the rules would only interrupt the story of the pods.
                return None
        self._steps.add(one.step)
        earlier = {draft for cause in set(causes) for draft in cause.list_ancestors()}
        free = [draft for draft in drafts if draft not in earlier]
        draft = next((x for x in free if not x.is_repeat and x.milestones[0].key == one.key), None)
        # An action that is told in its own words, such as starting another member, is no repeat.
        is_repeat = is_told and (bool(one.kind) or transition.topic != USER)
        if draft is None and is_repeat:
            is_another_pod = one.subject[0] == "Pod" and (one.step, one.subject) not in self._known
            if transition.is_minor and not (is_another_pod or transition.label == "Endpoints"):
                return None
            # The repeats of earlier waves precede everything that is new in this one.
            closed = self._repeats if len(drafts) > 1 else None
            draft = next((x for x in reversed(free) if x.is_repeat and x is not closed), None)
        if draft is None:
            drafts.append(draft := _Draft([], is_repeat, [self._repeats] if self._repeats else []))
        draft.milestones.append(one)
        return draft

    def _add_repeats(self) -> None:
        if self._repeats:
            self._add(self._repeats)
        self._repeats = None

    def _add(self, draft: _Draft) -> None:
        group = draft.milestones
        if not draft.is_repeat:
            (title, rest), why = split_title(write_title(group)), write_reason(group)
            label = group[0].transition.label
            kind = ACTION if group[0].transition.topic == USER else CHANGE
            why = join_sentences([rest, why, write_title(draft.rules) if draft.rules else ""])
        elif len({one.key for one in group}) > 1 and all(
            one.transition.topic == NETWORK for one in group
        ):
            return
        else:
            (title, why), label, kind = describe_repeats(group, self._known), "Repeats", REPEAT
        self._known.update((one.step, one.subject) for one in group)
        group = [*group, *draft.rules]
        last = max(group, key=lambda one: one.event)
        previous = self.chapters[-1] if self.chapters else None
        start = previous.end + 1 if previous else self.start
        end, ns = max(last.event, start), max(last.ns, previous.ns if previous else 0)
        events = tuple(one.event for one in group)
        self.chapters.append(Chapter(title, label, kind, start, end, ns, why, events=events))

    def _omit(self, labels: Sequence[str], most: int, first: int = 1) -> None:
        """Remove chapters with these labels from an index on, while there are more than `most`."""
        chapters = self.chapters
        for label in labels:
            for at in reversed(range(max(first, 1), len(chapters))):
                if len(chapters) > most and chapters[at].label == label:
                    start = chapters.pop(at).start
                    chapters[at : at + 1] = [x._replace(start=start) for x in chapters[at : at + 1]]

    def _shorten(self) -> None:
        """Leave room for the ending: omit details, and then fold what is still too much."""
        chapters = self.chapters
        self._omit(DETAILS, MAX_CHAPTERS - 1)
        if len(chapters) >= MAX_CHAPTERS:
            folded = chapters[MAX_CHAPTERS - 3 : -1]
            why = shorten_note(join_sentences(one.title for one in folded), MAX_REASON_LENGTH)
            events = tuple(event for one in folded for event in one.events)
            title, start, last = f"{len(folded)} more steps follow", folded[0].start, folded[-1]
            fold = Chapter(title, "More", CHANGE, start, last.end, last.ns, why, events=events)
            chapters[MAX_CHAPTERS - 3 : -1] = [fold]


def _sort_drafts(drafts: list[_Draft]) -> list[_Draft]:
    """Put each draft after its causes. Otherwise, keep the order, but with repeats last."""
    ordered: list[_Draft] = []
    waiting = sorted(drafts, key=lambda draft: draft.is_repeat)

    def visit(draft: _Draft) -> None:
        if draft in waiting:
            waiting.remove(draft)
            for cause in draft.causes:
                visit(cause)
            ordered.append(draft)

    while waiting:
        visit(waiting[0])
    return ordered
