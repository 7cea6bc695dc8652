"""The story of one action, kept up to date as the trace grows. A cluster's views share it.

A cell's commands form one story, even during the boot, unless over 0.1 simulated seconds pass
between them. An action after a displayed view begins a new story, and so does each command that is
typed or clicked in a view.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise, takewhile

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain import forks
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.explain.apps.reach import ActionReach, AppReach
from kubelab.explain.chapters.chapter import ENDING, Chapter
from kubelab.explain.chapters.outline import WAVE_GAP_NS, Outline, Wave, build_wait_chapter
from kubelab.explain.chapters.shortening import ROOMY_CHAPTERS
from kubelab.explain.endings.builder import EndingBuilder
from kubelab.explain.endings.comparison import is_system
from kubelab.explain.endings.wording import write_ending, write_label
from kubelab.explain.health.cycles import CycleDetector
from kubelab.explain.index import MAX_SCANNED_EVENTS, get_readings
from kubelab.explain.lookahead import Outlook, find_reload_deadline, look_ahead
from kubelab.explain.readers.event_reader import read_action
from kubelab.explain.readers.milestone_kinds import NODE, MilestoneKind
from kubelab.explain.readers.milestone_reader import MilestoneReader
from kubelab.explain.readers.milestones import (
    BOOT_NS,
    MAX_WAVE_NS,
    Milestone,
)
from kubelab.explain.records import waits
from kubelab.explain.records.actions import REQUEST_VERBS, get_action_log, has_changes, is_action
from kubelab.explain.records.hold_reasons import Telling
from kubelab.explain.records.holds import get_reason, list_hold_changes
from kubelab.explain.records.invocations import is_same_invocation
from kubelab.explain.records.load_changes import Span, find_span, list_varying_loads
from kubelab.explain.records.outages import Outages
from kubelab.explain.records.waits import MIN_WAIT_NS, Wait
from kubelab.explain.records.writers import find_event_subject
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.hold_log import HoldChange
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.sim.running import idle
from kubelab.sim.trace import Trace

# The user has waited if more than this passes between two commands. Otherwise, they share a story.
SAME_STORY_NS = 100_000_000
# Reads that go on for longer than this are a way of waiting.
MAX_READING_NS = SECOND
# `kubectl drain` repeats a refused eviction within this time.
EVICTION_RETRY_NS = 6 * SECOND
# etcd grows by one member at a time, and each has this long to catch up.
MEMBER_JOIN_NS = 3 * SECOND
# Without a fork, a story watches the cluster itself for this long after a fault or a new load.
WATCH_NS = 31 * SECOND
# A change in a load's rate has reached the metrics and an autoscaler's check within this time.
REACTION_NS = 60 * SECOND
# A story that forks have prolonged this often ends as it stands.
MAX_EXTENSIONS = 16
MAX_CACHED_STORIES = 4
# A change is followed through the stories of this many requests, and of the last one.
MAX_CHECKS = 20
# Chapters that finish together each need a moment of their own, among this many later events.
SPARE_EVENTS = 12


class Story:
    """The milestones from the event `start` until the next action."""

    def __init__(self, cluster: ClusterLike, start: int) -> None:
        trace = cluster.trace
        self.start, self.seen = start, start - 1
        self.newest: Event | None = None
        is_booted = getattr(cluster, "followed", False) or not len(trace)
        self.reader = MilestoneReader(0 if is_booted else trace[0].ns + BOOT_NS)
        if "etcd-2" in cluster.world.components and trace.begins + 1 < start <= len(trace):
            # A member that catches up applies the writes of earlier stories once more.
            self.reader.revision = cluster.at(event=start - 1).revision
        self.waves: list[Wave] = []
        # The user's pods may wait out a toleration while the cluster's own are already evicted.
        self.is_latest, self._has_own_pods = True, False
        self.reach, self.cycles = ActionReach(), CycleDetector()
        # The user's waits within the events that have been read.
        self._user_waits: tuple[range, ...] = ()
        # The action, until a milestone has told what it did.
        self._action: Milestone | None = None
        self._outline: Outline | None = None
        self._tail: tuple[object, Chapter | None] = (None, None)
        self._outlook, self._looked_at, self._extensions = Outlook(), (-1, -1), 0
        # The latest event that may have fixed an earlier failure: the action, or a node's change.
        self._possible_fix = start
        # How long each varying load is followed, by the event that set its rate.
        self._load_spans: dict[int | None, Span] = {}
        # The end of the latest timer that the story has waited for.
        self._awaited_ns = 0
        # The time of the latest milestone.
        self.quiet_ns = trace[start - 1].ns if start <= len(trace) else cluster.world.now
        if start <= len(trace) and is_action(cluster, trace[start - 1]):
            self._action = read_action(cluster, trace[start - 1])
            if "apiserver-1" in cluster.world.components:
                self.reach = AppReach(cluster, self._action)
        self._ending = EndingBuilder(start, self.reach)

    def is_valid(self, cluster: ClusterLike) -> bool:
        """Check whether the trace still has the events that were read. A rewind removes them."""
        trace = cluster.trace
        return (
            trace.begins < self.start <= self.seen <= len(trace)
            and trace[self.seen - 1] == self.newest
            and self._user_waits == self._list_user_waits(cluster, self.seen)
        )

    def _list_user_waits(self, cluster: ClusterLike, end: int) -> tuple[range, ...]:
        """Return the waits that begin by an event. One without events applies just after it."""
        spans = cluster.history.user_waits
        return tuple(one for one in spans if self.start <= one.start <= end)

    def read_until(self, cluster: ClusterLike, end: int) -> None:
        """Read the events up to `end` that are new."""
        trace = cluster.trace
        if not (self.seen or self._action or cluster.world.is_reopened):
            # Before the first action, a booting cluster does nothing that a chapter would tell.
            booted = find_event_at(trace, self.reader.boot_ends_ns - 1, 0)
            self.seen = min(max(booted, cluster.history.created_at), end)
            self.newest = trace[self.seen - 1] if self.seen else None
        changes: dict[int, list[HoldChange]] = {}
        for change in list_hold_changes(cluster, self.seen, end) if self.seen < end else ():
            if not (change.before and change.after and change.before.reason == change.after.reason):
                changes.setdefault(change.event, []).append(change)
        self._user_waits = self._list_user_waits(cluster, end)
        continuations = [one.start for one in self._user_waits if not one]
        for index in range(max(self.seen, end - MAX_SCANNED_EVENTS), end):
            event = self.newest = trace[index]
            self.seen = event.id
            begun = []
            for change in changes.get(event.id, ()):
                if change.before and event.ns <= self.wave_ends_ns:
                    self._forget(change.before)
                if change.after:
                    begun.append(change.after)
                    if change.after.reason == Reason.TOLERATION and not is_system(
                        change.after.subject
                    ):
                        self._has_own_pods = True
            self.reach.read(cluster, event, begun)
            for milestone in self.reader.read(cluster, event, begun):
                if not self.cycles.is_echo(milestone) and self._admit(cluster, milestone):
                    self._add(cluster, milestone)
            if event.id in continuations:
                self.reach.follow_earlier_work()
            if self.waves and event.id <= self.waves[-1].milestones[-1].event + SPARE_EVENTS:
                if event.ns <= self.wave_ends_ns:
                    self.waves[-1].limit, self._outline = event.id, None

    def _admit(self, cluster: ClusterLike, milestone: Milestone) -> bool:
        """Check whether a milestone is told. While the user waits, those of all apps are."""
        if not self.reach.admit(cluster, milestone):
            if not any(milestone.event in one for one in self._user_waits):
                return False
            self.reach.follow_earlier_work(milestone.target)
        if self.reach.includes(milestone.target):
            self.cycles.add(milestone)
        return True

    def includes(self, event: Event) -> bool:
        """Check whether a component's step or write belongs to the story."""
        subject = find_event_subject(event)
        if subject is None or self.reach.includes(subject):
            return True
        return any(event.id in one for one in self._user_waits)

    def _add(self, cluster: ClusterLike, milestone: Milestone) -> None:
        trace = cluster.trace
        gap, pause = milestone.ns - self.quiet_ns, None
        if milestone.is_user:
            self._action = None
        elif milestone.row.topic == NODE:
            self._possible_fix = milestone.event
        if gap >= MIN_WAIT_NS:
            wait = waits.find_past_wait(cluster, self.quiet_ns, trace[milestone.event - 1])
            pause = self._build_pause(trace, wait)
        if not self.waves or milestone.ns > self.wave_ends_ns:
            self.waves.append(Wave([], milestone.event, pause))
        self.waves[-1].milestones.append(milestone)
        if milestone.subject.kind == "Service":
            self._ending.endpoints.read(cluster, trace[milestone.event - 1])
        self.quiet_ns, self._outline = milestone.ns, None

    def _forget(self, hold: Hold) -> None:
        """Drop the milestone of a hold that has ended within the wave in which it began."""
        if get_reason(hold).telling is Telling.ALWAYS or not self.waves:
            return
        wave, mark = self.waves[-1], (MilestoneKind.HOLD, hold.reason)
        kept = [
            one
            for one in wave.milestones
            if one.subject != hold.subject or (one.kind, one.role) != mark
        ]
        if kept and len(kept) < len(wave.milestones):
            wave.milestones, self._outline = kept, None

    def _build_pause(self, trace: Trace, wait: Wait) -> Chapter:
        last = self.waves[-1].milestones[-1].event if self.waves else self.start
        shown_ns = self.quiet_ns
        if wait.hold and wait.hold.reason == Reason.STABILIZATION:
            # Before the first check that a window overrules, a picture still has the old usage.
            shown_ns = max(shown_ns, wait.hold.since_ns)
        end = find_event_at(trace, shown_ns + WAVE_GAP_NS, last)
        return build_wait_chapter(wait, min(last + 1, end), end)

    @property
    def wave_ends_ns(self) -> int:
        """The time after which a milestone would begin a new wave."""
        first_ns = self.waves[-1].milestones[0].ns if self.waves else self.quiet_ns
        return min(self.quiet_ns + WAVE_GAP_NS, first_ns + MAX_WAVE_NS)

    @property
    def milestones(self) -> list[Milestone]:
        """All milestones so far, including an action that has written nothing."""
        told = [one for wave in self.waves for one in wave.milestones]
        return [self._action, *told] if self._action else told

    @property
    def outline(self) -> Outline:
        if self._outline is None:
            first = [Wave([self._action], self.start)] if self._action else []
            self._outline = Outline(
                self.start, [*first, *self.waves], has_own_pods=self._has_own_pods
            )
        return self._outline

    def list_chapters(self, cluster: ClusterLike) -> list[Chapter]:
        """Return the chapters so far, followed by the running wait or the ending, if any."""
        moment = self.seen, cluster.world.now, self.is_latest
        if self._tail[0] != moment:
            self._tail = moment, self._build_tail(cluster) if self.is_latest and self.seen else None
        return [*self.outline.chapters, *filter(None, self._tail[1:])]

    def forget_ending(self) -> None:
        """Have the ending built again, because an experiment has added to what is known."""
        self._tail = None, None

    def list_waits(self, cluster: ClusterLike) -> list[Wait]:
        """Return the running timers, each counted from the latest milestone."""
        pending = [
            wait
            for wait in waits.list_pending_waits(cluster.world)
            if wait.hold and self.reach.includes(wait.hold.subject)
            if not self.reach.is_long_run(wait.hold)
        ]
        if any(wait.controller for wait in pending) and idle.is_disturbed(cluster.world):
            # A controller manager that cannot write will lose its Lease, and its timers with it.
            outages = Outages(cluster, len(cluster.trace))
            pending = [
                wait
                for wait in pending
                if not (wait.controller and wait.holder.startswith("controller-manager"))
                or not outages.members
                or outages.can_write(wait.holder)
            ]
        return [wait._replace(since_ns=self.quiet_ns) for wait in pending]

    def find_wait_at(self, cluster: ClusterLike, event: int, ns: int) -> Wait | None:
        """Return the wait that a moment lies in, even if it has no chapter of its own."""
        following = bisect_right(self.waves, event, key=lambda wave: wave.milestones[-1].event)
        if following < len(self.waves):
            pause = self.waves[following].pause
            wait = pause.wait if pause else None
        elif self.is_latest:
            self.list_chapters(cluster)
            tail = self._tail[1]
            wait = tail.wait if tail else next(iter(self._list_awaited(cluster)), None)
        else:
            return None
        is_running = (
            wait and ns < wait.until_ns and wait.until_ns - wait.since_ns > MIN_WAIT_NS // 2
        )
        return wait if is_running else None

    def _list_awaited(self, cluster: ClusterLike) -> list[Wait]:
        awaited = filter(self._is_awaited, self.list_waits(cluster))
        return [wait for wait in awaited if idle.is_within_reach(cluster.world, wait.until_ns)]

    def _is_awaited(self, wait: Wait) -> bool:
        """Check whether the story cannot end before a timer fires."""
        if wait.timer is waits.DEADLINE or self.cycles.is_endless(wait.hold, self.quiet_ns):
            return False
        if not wait.timer.recurs or wait.timer is waits.EVICTION or self._is_first_retry(wait):
            return True
        # A long story has no room for another round.
        has_room = len(self.outline.chapters) <= ROOMY_CHAPTERS
        return has_room and wait.cause >= self.start and wait.timer not in self.outline.timers

    def _is_first_retry(self, wait: Wait) -> bool:
        """Check for a retry of something that failed before a change that may have fixed it."""
        return wait.timer is waits.RETRY and 0 < wait.cause < self._possible_fix

    def _is_first_run(self, trace: Trace, wait: Wait) -> bool:
        """Check for a CronJob's timer that has not yet fired without news, as under Forbid."""
        if wait.timer is not waits.SCHEDULE:
            return False
        return not wait.cause or trace[wait.cause - 1].ns <= self.quiet_ns + MIN_WAIT_NS

    @pause_gc()
    def _build_tail(self, cluster: ClusterLike) -> Chapter | None:
        world, trace, patience = cluster.world, cluster.trace, self.quiet_ns + MIN_WAIT_NS
        if self.is_cycling(cluster):
            return self._build_ending(cluster, [], Outlook())
        closing = get_readings(cluster).find_closing_event(trace)
        if closing and self.start == find_story_span(cluster, closing)[0]:
            return self._build_ending(cluster, self.list_waits(cluster), Outlook())
        if not (self.waves or self._action):
            # A new cluster can be handed over while its controllers are still at work.
            patience = max(patience, world.now + WAVE_GAP_NS)
        if world.now < patience and idle.has_work_before(world, patience):
            return None
        spans = self._list_load_spans(cluster)
        loaded_ns = max((one.until_ns + REACTION_NS for one in spans), default=0)
        began_ns = trace[self.start - 1].ns if spans else 0
        # An autoscaler would follow a load that never settles forever.
        limits = [
            max(one.limit_ns, loaded_ns, began_ns + 2 * REACTION_NS)
            for one in spans
            if one.limit_ns
        ]
        if limits and world.now >= max(limits):
            return self._build_ending(cluster, self.list_waits(cluster), Outlook())
        # A timer that was set again without any result will not bring the story any further.
        awaited = [
            wait
            for wait in self._list_awaited(cluster)
            if not wait.timer.recurs
            or self._is_first_run(trace, wait)
            or self._is_first_retry(wait)
            or world.now < self.quiet_ns + 2 * MIN_WAIT_NS
        ]
        if awaited:
            wait = awaited[0]
            self._awaited_ns = wait.until_ns
            is_new = wait.until_ns >= patience and self.outline.tells(wait)
            return self._build_pause(trace, wait) if is_new else None
        if self.reader.has_fault and world.now < self.wave_ends_ns and world.next_time():
            # The next action would otherwise come at the same moment, and join this story.
            return None
        if world.now < max(find_reload_deadline(cluster, self), loaded_ns):
            return None
        outlook = self._look_ahead(cluster)
        if world.now < outlook.news_ns:
            return None
        return self._build_ending(cluster, self.list_waits(cluster), outlook)

    def _list_load_spans(self, cluster: ClusterLike) -> list[Span]:
        """Return how long to follow each varying load that the story has set, or has an HPA for.

        No fork may run a rate function, so the story watches the cluster itself until then.
        """
        spans = []
        for load in list_varying_loads(cluster.world):
            written = (one.subject.kind for one in self.milestones if one.is_user)
            if (load.cause or 0) >= self.start or AUTOSCALER in written:
                if load.cause not in self._load_spans:
                    self._load_spans[load.cause] = find_span(cluster.world, load)
                spans.append(self._load_spans[load.cause])
        return spans

    def _look_ahead(self, cluster: ClusterLike) -> Outlook:
        """Return what a fork shows, which is reused until something new happens."""
        moment = self.cycles.began, len(get_action_log(cluster).changes)
        if not forks.can_run(cluster):
            is_watched = self.reader.has_fault or self.reader.has_load
            is_watched |= idle.has_work_before(cluster.world, cluster.world.now + waits.BRIEF_NS)
            # What a timer sets off can come a few seconds after it.
            has_fired = self._awaited_ns <= cluster.world.now
            since_ns = max(self.quiet_ns, self._awaited_ns if has_fired else 0)
            return Outlook(since_ns + WATCH_NS if is_watched else 0)
        is_asking = self.newest == get_readings(cluster).question_event
        if is_asking or not any(moment) or self._extensions > MAX_EXTENSIONS:
            return Outlook()
        if moment != self._looked_at or 0 < self._outlook.news_ns <= cluster.world.now:
            self._outlook, self._looked_at = look_ahead(cluster, self), moment
            self._extensions += bool(self._outlook.news_ns)
        return self._outlook

    def is_cycling(self, cluster: ClusterLike) -> bool:
        """Check whether the story goes in circles, with no earlier wait that could end that."""
        return self.cycles.is_cycling(cluster) and not any(
            not wait.timer.recurs and 0 < wait.cause <= self.cycles.began
            for wait in self.list_waits(cluster)
            if idle.is_within_reach(cluster.world, wait.until_ns)
        )

    def _find_unfinished(self, cluster: ClusterLike, outlook: Outlook) -> Subject | None:
        """Return an app or a node on which an earlier action's work has yet to come to its end."""
        subjects = [
            wait.hold.subject
            for wait in waits.list_pending_waits(cluster.world)
            if wait.hold and idle.is_within_reach(cluster.world, wait.until_ns)
            if not (wait.timer.recurs or wait.is_background or self.reach.is_long_run(wait.hold))
            if not self.reach.is_endless(wait.hold.subject)
        ]
        subjects += [one for one, ns in outlook.unfinished.items() if ns > cluster.world.now]
        for subject in sorted(subjects, key=is_system):
            if not self.reach.includes(subject):
                return self.reach.get_workload(subject)
        return None

    def _build_ending(self, cluster: ClusterLike, pending: list[Wait], outlook: Outlook) -> Chapter:
        milestones = [one for wave in self.waves for one in wave.milestones]
        repeated = self.cycles.repeated if self.is_cycling(cluster) else None
        ending = self._ending.build(cluster, milestones, repeated)
        unfinished = self._find_unfinished(cluster, outlook)
        ending = ending._replace(has_looked_ahead=outlook.is_quiet, unfinished=unfinished)
        title, why, _ = write_ending(ending)
        label = write_label(ending, is_waiting=bool(pending))
        chapters, upcoming = self.outline.chapters, pending[0] if pending else None
        start = min(chapters[-1].end + 1 if chapters else self.start, self.seen)
        chapter = Chapter(title, label, ENDING, start, self.seen, cluster.world.now, why, upcoming)
        return chapter._replace(ending=ending, subject=ending.subject, is_failure=ending.is_failure)


def find_event_at(trace: Trace, ns: int, earliest: int) -> int:
    """Return the last event at or before a time, but none before `earliest`."""
    # Search outward, so that distant parts of the trace stay packed.
    reach = 16
    while earliest + reach < len(trace) and trace[earliest + reach].ns <= ns:
        reach *= 2
    return bisect_right(
        trace, ns, earliest, min(earliest + reach, len(trace)), key=lambda one: one.ns
    )


def _list_starts(cluster: ClusterLike) -> list[int]:
    readings, actions = get_readings(cluster), get_action_log(cluster).actions
    # A command can turn out to be an action after later ones have been read.
    if readings.starts is None or not readings.starts.is_prefix_of(actions):
        readings.starts = StoryStarts(actions)
    return readings.starts.update(cluster, get_action_log(cluster).events)


def find_latest_start(cluster: ClusterLike) -> int:
    """Return the first event of the latest action's story, or 0 if there has been no action."""
    starts = _list_starts(cluster)
    return starts[-1] if starts else 0


@pause_gc()
def get_story(cluster: ClusterLike, event: int) -> Story:
    """Return the up-to-date story that an event belongs to."""
    trace, stories = cluster.trace, get_readings(cluster).stories
    starts = _list_starts(cluster)
    at = bisect_right(starts, event)
    start = starts[at - 1] if at else trace.begins + 1
    story = stories.pop(start, None)
    # A command is known to begin a story only once it has had an effect.
    has_overrun = story is not None and at < len(starts) and story.seen >= starts[at]
    if story is None or has_overrun or not story.is_valid(cluster):
        story = Story(cluster, start)
    stories[start] = story
    for old in list(stories)[:-MAX_CACHED_STORIES]:
        del stories[old]
    story.is_latest = at == len(starts)
    story.read_until(cluster, len(trace) if story.is_latest else starts[at] - 1)
    return story


@contextmanager
def following_earlier_work(cluster: ClusterLike) -> Iterator[None]:
    """Within a block, let the latest story last until the work of earlier actions is over too."""
    own, stories = get_story(cluster, len(cluster.trace)), get_readings(cluster).stories
    wider = stories[own.start] = Story(cluster, own.start)
    try:
        wider.reach.follow_earlier_work()
        wider.read_until(cluster, len(cluster.trace))
        yield
    finally:
        stories[own.start] = own


def find_story_span(cluster: ClusterLike, event: int) -> tuple[int, int]:
    """Return the first and the latest event of an event's story, without reading the story."""
    starts, trace = _list_starts(cluster), cluster.trace
    at = bisect_right(starts, event)
    first = starts[at - 1] if at else trace.begins + 1
    return first, starts[at] - 1 if at < len(starts) else len(trace)


def find_previous_display(cluster: ClusterLike, event: int) -> int:
    """Return the last event that the user had seen in a view before an event's story began.

    Several stories can have followed it, if a cell has waited between its commands. A fork on
    which the user has since acted counts as a display, because what came before is its setup.
    """
    history, start = cluster.history, find_story_span(cluster, event)[0]
    seen = history.action_starts[: bisect_left(history.action_starts, start)]
    actions = get_action_log(cluster).actions
    count = bisect_right(actions, event)
    forked = [one for one in history.fork_points if count and one < actions[count - 1]]
    # The user has no part in creating the cluster or in setting up an incident.
    return max(*seen[-1:], *forked, history.created_at, history.hidden_until, cluster.trace.begins)


def list_stories_since_change(cluster: ClusterLike, event: int) -> list[Story]:
    """List an event's story. If it only checks a change, begin with the story of that change.

    A cell checks a change with lookups and requests, in whose stories unfinished work goes on.
    """
    log, since = get_action_log(cluster), find_previous_display(cluster, event)
    actions = log.actions[bisect_right(log.actions, since) : bisect_right(log.actions, event)]
    others = (one for one in reversed(actions) if log.events[one].verb not in REQUEST_VERBS)
    start, end = find_story_span(cluster, next(others, event))
    earlier = []
    if end < event and has_changes(cluster, start - 1, end):
        earlier = [one for one in _list_starts(cluster) if start <= one <= event][:-1]
    return [get_story(cluster, one) for one in (*earlier[:MAX_CHECKS], event)]


def is_in_cells_wait(cluster: ClusterLike, event: int) -> bool:
    """Check whether an event happened while a cell let time pass after one of its actions."""
    log = get_action_log(cluster)
    at = bisect_right(log.actions, event)
    if not at or event <= cluster.history.stepped_until:
        return False
    action = log.events[log.actions[at - 1]]
    end_ns = log.events[log.actions[at]].ns if at < len(log.actions) else cluster.world.now
    return _has_waited(cluster, action, end_ns)


def _adds_next_member(last: Event, event: Event) -> bool:
    return (
        (event.verb == "add_member" or event.detail.get("method") == "member_add")
        and event.ns - last.ns <= MEMBER_JOIN_NS
        and any(name.startswith("etcd-") for name in last.detail.get("started") or ())
    )


def _has_waited(cluster: ClusterLike, last: Event, end_ns: int) -> bool:
    """Check whether time has passed since an action, apart from the boot and from reads."""
    if end_ns - last.ns <= SAME_STORY_NS:
        return False
    start_ns = _find_return_time(cluster.trace, last, end_ns)
    if end_ns - start_ns > MAX_READING_NS:
        return True
    inputs = cluster.history.inputs
    first, end = (bisect_left(inputs, ns, key=lambda one: one.now) for ns in (start_ns, end_ns))
    reads = [one.now for one in inputs[first:end] if one.actor == last.actor]
    times = [start_ns, *reads, end_ns]
    return any(later - earlier > SAME_STORY_NS for earlier, later in pairwise(times))


def _find_return_time(trace: Trace, action: Event, end_ns: int) -> int:
    """Return when the user could go on. A request to a new cluster lasts until it has booted."""
    if action.verb != "ask" or end_ns - trace[0].ns > BOOT_NS:
        return action.ns
    between = takewhile(lambda one: one.ns <= end_ns, trace.iter_from(action.id))
    responses = (one for one in between if (one.target, one.verb) == (action.target, "response"))
    return next(responses, action).ns


class StoryStarts:
    """Selects the actions that begin a story, from a list that grows."""

    def __init__(self, actions: list[int]) -> None:
        self.actions = actions
        self.ids: list[int] = []
        self.count = 0
        self.last: Event | None = None

    def is_prefix_of(self, actions: list[int]) -> bool:
        if actions is not self.actions:
            return False
        return self.last is None or actions[self.count - 1] == self.last.id

    def update(self, cluster: ClusterLike, events: dict[int, Event]) -> list[int]:
        unread = self.actions[self.count :]
        self.ids += [one for one in unread if self._is_start(cluster, events[one])]
        self.count = len(self.actions)
        return self.ids

    def _is_start(self, cluster: ClusterLike, event: Event) -> bool:
        last, self.last = self.last, event
        # A story tells its actions first, which would put a change before an earlier response.
        if last is None or (
            last.verb in ("curl", "resolve") and not event.target.startswith("tools/")
        ):
            return True
        marks = cluster.history.action_starts
        if bisect_left(marks, last.id) < bisect_left(marks, event.id):
            return True
        if is_same_invocation(last, event) or _adds_next_member(last, event):
            return False
        if all(one.detail.get("path", "").endswith("/eviction") for one in (last, event)):
            return event.ns - last.ns > EVICTION_RETRY_NS
        return _has_waited(cluster, last, event.ns)
