"""Move a view through the history: Step, Back, First, Now, jumps and runs.

Step goes to the next stop, and advances the cluster if there is none yet. Back, First, Now and
jumps move only the view. The other views of the cluster follow, unless they are pinned.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from kubelab.explain import idle
from kubelab.explain.actions import is_direct_etcd_write, is_user_action
from kubelab.explain.chapter import STATE, STEP
from kubelab.explain.idle import QUIET_NS
from kubelab.explain.index import MAX_SCANNED_EVENTS
from kubelab.explain.problems import Problems
from kubelab.explain.waits import list_pending_waits
from kubelab.sim.kernel import SECOND
from kubelab.views.core import by_chapter, search
from kubelab.views.core.arguments import Misuse, require_integer
from kubelab.views.core.cursor import Cursor, Stops
from kubelab.views.core.desk import Desk, lock_of
from kubelab.views.core.experiment import get_open_experiment
from kubelab.views.core.kind import BY_CHAPTER, SWEEP, Kind
from kubelab.views.core.landing import DecisionEffects
from kubelab.views.core.quiz import CHOOSE, QuizSession
from kubelab.views.core.search import Search

# The maximum number of events for one press of Step, and between two updates of the page. The
# limits keep a large cluster responsive.
MAX_STEP_EVENTS, MAX_EVENTS_PER_UPDATE = 8_000, 1_000
# The problems with which a container will be restarted again.
RESTART_REASONS = ("crash back-off", "failure threshold", "probe kills", "restarts")
# The message that Step shows during a sweep.
CHOOSE_RUN = "Each panel shows one outcome. Click a panel to step through its run."
# The timeout for `until`, in simulated seconds.
UNTIL_TIMEOUT_SECONDS = 600
# The time within which a command returns.
COMMAND_NS = SECOND // 100

W = TypeVar("W", bound="Navigation")


class Navigation:
    """The navigation methods of `View`."""

    cluster: Any
    kind: Kind
    options: dict[str, Any]
    by: str
    alert: str
    desk: Desk
    game: QuizSession | None
    pinned: bool
    cursor: Cursor
    # The number of events that Step handles at a time, and the progress of an unfinished search.
    patience: int = MAX_STEP_EVENTS
    searched: int = 0
    search_began: int = 0
    # A search across waits that is under way, where it began, and whether that was an ending.
    search: Search | None = None
    search_from: tuple[Cursor, bool] = Cursor(0, 0), False
    # Whether Play has only moved the clock.
    is_between_steps: bool = False
    # The event shown and the length of the trace when the last Step ran one stop ahead.
    ahead: tuple[int, int] = (0, 0)
    # Whether a single Step reached this moment, in which case its messages are animated.
    fresh: bool = False
    # Whether the user has moved this view yet.
    walked: bool = False
    _last_action_shown: int = 0
    _stops: dict[str, Stops]

    def step(self: W, n: int = 1) -> W:
        """Step forward, advancing the cluster if the view is at the present.

        Args:
            n: The number of steps.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).step(2)
        """
        return self._move(Navigation._step, n)

    def back(self: W, n: int = 1) -> W:
        """Step backward. The cluster itself is not rewound.

        Args:
            n: The number of steps.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).back(2)
        """
        return self._move(Navigation._back, n)

    def first(self: W) -> W:
        """Go to the beginning of the history.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).first()
        """
        return self._move(Navigation._first)

    def mine(self: W) -> W:
        """Go to your most recent action, so that you can step through its effects.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).mine()
        """
        return self._move(Navigation._mine)

    def replay(self: W) -> W:
        """Go to the beginning of the current story, so that you can step through it again.

        Returns:
            This view.

        Example:
            >>> result = views.architecture(c, by="chapter").replay().step()
        """
        return self._move(Navigation._replay)

    def open_chapter(self: W, index: int) -> W:
        """Go to the first step of a chapter. From there, `step` moves through its decisions.

        Args:
            index: The position of the chapter in `chapters`.

        Returns:
            This view.

        Raises:
            ValueError: There is no such chapter.

        Example:
            >>> result = views.architecture(c, by="chapter").open_chapter(0)
        """
        self.go_to_chapter(index)
        index = by_chapter.locate(self)[1]
        if self.by == BY_CHAPTER:
            self.by = self.step_size
            self.go_to_chapter(index)
        return self

    def go_to_chapter(self: W, index: int) -> W:
        """Go to a chapter without changing the size of a step."""
        return self._move(by_chapter.go_to_chapter, 1, require_integer(index))

    def now(self: W) -> W:
        """Return to the present.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).now()
        """
        return self._move(Navigation._now)

    def jump(self: W, event: int) -> W:
        """Go to an event.

        Args:
            event: The ID of the event.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).jump(100)
        """
        return self._move(Navigation._jump, 1, event)

    def scrub(self: W, event: int) -> W:
        """Go to one of the view's stops."""
        return self._move(Navigation._move_to_stop, 1, event)

    def run(self: W, seconds: float) -> W:
        """Advance the cluster by a length of time.

        Args:
            seconds: The duration, in simulated seconds.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).run(5)
        """
        if not isinstance(seconds, (int, float)):
            raise Misuse(f"seconds must be a number, got {seconds!r}")
        return self._move(Navigation._run, 1, seconds)

    def settle(self: W) -> W:
        """Advance the cluster until only periodic work remains.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).settle()
        """
        return self._move(Navigation._settle)

    def until(self: W, condition: Any) -> W:
        """Advance the cluster until a condition is true.

        Args:
            condition: A condition, as for `Cluster.run_until`.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).until("pod/client condition=Ready")
        """
        return self._move(Navigation._until, 1, condition)

    def act(self: W) -> W:
        """Run the action of the view's own button."""
        return self._move(Navigation._act)

    def _move(self: W, how: Callable[..., None], times: int = 1, *args: Any) -> W:
        with lock_of(self.cluster):
            self.alert, self.fresh = "", False
            if how is not Navigation._step or self.cursor.event != len(self.cluster.trace):
                self.searched, self.search = 0, None
            self._catch_up()
            self.is_between_steps = False
            for _ in range(require_integer(times)):
                how(self, *args)
                self.walked = True
            self._share_position()
            if self.game is not None and how is not Navigation._step:
                # The quiz reads the picture, which depends on the desk, so update the desk first.
                self.game.begin(self)  # type: ignore[arg-type]
            self.desk.on_view_moved(self)  # type: ignore[arg-type]
        return self

    def _share_position(self) -> None:
        if not self.pinned:
            self.desk.event = None if self.is_present else self.cursor.event
            self.desk.size = len(self.cluster.trace)

    def _step(self) -> None:
        if experiment := get_open_experiment(self):  # type: ignore[arg-type]
            experiment.run(self)  # type: ignore[arg-type]
            return
        game = self.game
        if game is not None and game.is_open():
            self.alert = CHOOSE
            return
        if self.by == BY_CHAPTER:
            by_chapter.step_forward(self)
        else:
            self.take_step()
        if game is not None and not self.searched:
            game.on_step(self)  # type: ignore[arg-type]

    def take_step(self) -> None:
        """Go to the next stop, or to the next part of this one."""
        focus, part = self.cursor.focus, self.cursor.part
        if self.step_size == "message" and focus and part + 1 < self.parts(focus):
            self.cursor = self.cursor._replace(part=part + 1)
            self.fresh = True
            return
        stops = self.stops
        stop = stops.next(self.find_last_shown())
        if stop is not None:
            self._arrive(stop)
            return
        if not self.searched:
            stops.mark(self.cursor.event)
        if self.kind.action is not None and not (stops.ids and self.walked):
            # Run the view's action, because the user wants to follow a new one rather than old
            # history.
            self.kind.action[1](self.cluster, self.options)
        explain_end = None if self.by == SWEEP else self.kind.explain_end
        if explain_end and (end := explain_end(self.cluster, self.options)):
            self._now()
            self.alert, self.searched, self.search = end, 0, None
            return
        if self.by in ("outcome", SWEEP):
            size = len(self.cluster.trace)
            self._settle()
            if len(self.cluster.trace) == size:
                self.alert = CHOOSE_RUN if self.by == SWEEP else self._explain_no_result(0)
            return
        start_ns = self.search_began if self.searched else self.cluster.world.now
        stop = None if self.search else self._advance()
        if not stop and (self.search or not self.searched):
            stop = self._cross_waits()
        if stop:
            self.searched = 0
            self._arrive(stop)
            return
        self._now()
        if self.searched:
            self.search_began = start_ns
            return
        self.alert = self._explain_no_result(self.cluster.world.now - start_ns)
        # If nothing more will happen, replay the animation of the last step.
        self.fresh = self._is_idle()
        if self.cursor.shows == STATE and self.kind.summarizes:
            self.fresh = False
        if self.kind.conclusion and (last := self.kind.conclusion(self.cluster, self.cursor)):
            self.cursor = Cursor(self.cursor.event, last, 0, last - 1)

    def _cross_waits(self) -> int | None:
        """Look for the next stop beyond the timers that are pending."""
        if self.kind.action is not None or not search.can_run_ahead(self.cluster):
            return None
        size = len(self.cluster.trace)
        self.search = self.search or search.cross_waits(self.cluster, lambda: self.stops.next(size))
        self.continue_search()
        if stop := self.stops.next(size):
            self.search = None
        return stop

    def continue_search(self) -> bool:
        """Return whether `search` has finished. If not, the page shows progress and steps again."""
        size = len(self.cluster.trace)
        for _ in self.search or ():
            if MAX_STEP_EVENTS > self.patience <= len(self.cluster.trace) - size:
                self.searched += self.patience
                self._now()
                return False
        self.searched, self.search = 0, None
        return True

    def look_ahead(self) -> bool:
        """Check whether another stop follows within a second, advancing the cluster to find out."""
        shown = self.find_last_shown()
        limit = self.cluster.trace[shown - 1].ns + SECOND
        while not self.stops.next(shown) and idle.has_work_before(self.cluster.world, limit):
            if not self.cluster.step(1):
                break
        return self.stops.next(shown) is not None

    def _explain_no_result(self, passed_ns: int) -> str:
        """Return the message to show when Step finds no relevant event."""
        if getattr(self.cluster, "followed", False):
            return "This view is following a real cluster, and shows new changes as they happen."
        action = self.kind.action
        if not action and (passed_ns > 2 * QUIET_NS or (passed_ns and not self._is_idle())):
            return (
                f"This view found nothing to show in the next {passed_ns / SECOND:.1f} s. "
                "Press Step or Play to keep going."
            )
        remedy = f"Choose ⋯ › {action[0]} again." if action else "Press Back for earlier steps."
        settled = f"The cluster has settled, and only periodic timers remain. {remedy}"
        is_busy = idle.is_disturbed(self.cluster.world) or not idle.is_settled(self.cluster)
        if is_busy or list_pending_waits(self.cluster.world) or self._has_restarting_pods():
            settled = f"This view has no further step for now. {remedy}"
        if passed_ns < SECOND:
            return settled
        return f"{passed_ns / SECOND:.0f} s passed without another step. {settled}"

    def _has_restarting_pods(self) -> bool:
        """Check whether a quiet cluster may only be between two restarts of a container."""
        chains = (problem.chain for problem in Problems(self.cluster).list_all())
        return any(link.reason in RESTART_REASONS for chain in chains for link in chain)

    def _is_idle(self) -> bool:
        """Check whether no timer can change anything within `QUIET_NS`."""
        return (
            idle.find_next_significant_timer(self.cluster, self.cluster.world.now + QUIET_NS)
            is None
        )

    def _advance(self) -> int | None:
        """Advance the cluster one event at a time until it reaches the view's next stop.

        A settled cluster is advanced only if a timer might change something within `QUIET_NS`. If
        the event budget runs out first, `searched` tells the page to continue the search.
        """
        searched, self.searched = self.searched, 0
        cluster, stops = self.cluster, self.stops
        end, until = cluster.world.now + QUIET_NS, 0
        if stops.ids and stops.ids[-1] == len(cluster.trace):
            # The effects of the last stop are still in progress.
            until = cluster.world.now + idle.AFTER_TIMER_NS
        for _ in range(self.patience):
            if cluster.world.now >= until and idle.is_settled(cluster):
                if self.kind.action is not None:
                    # This view's events are started by its button, not by a timer.
                    return None
                due = (
                    idle.find_next_significant_timer(cluster, end)
                    if not self._shows_routine_events()
                    else cluster.world.now
                )
                if due is None or cluster.world.now >= end:
                    return None
                until = due + idle.AFTER_TIMER_NS
            events = cluster.step(1)
            if not events:
                return None
            stops.update(cluster.trace)
            if events and stops.ids and stops.ids[-1] == events[-1].id:
                return int(events[-1].id)
        if self.patience < MAX_STEP_EVENTS and searched + self.patience < MAX_STEP_EVENTS:
            self.searched = searched + self.patience
        return None

    def _arrive(self, stop: int) -> None:
        """Move to a stop for the first time, and advance the cluster until its step is complete."""
        present = self.is_present or stop == self.stops.find_last_stop(len(self.cluster.trace))
        if present:
            self._complete_step(stop)
        self._move_to_stop(stop, fresh=True)
        self.fresh = True
        if present:
            self.ahead = self.cursor.event, len(self.cluster.trace)

    def _complete_step(self, stop: int) -> None:
        """Advance until a decision's own requests have arrived. Later effects run only to the next
        stop.
        """
        world, trace, stops = self.cluster.world, self.cluster.trace, self.stops
        if not self._waits_for_effects() or not hasattr(world, "next_time"):
            return
        limit = trace[stop - 1].ns + self.kind.lands_ns
        while (now := world.next_time() or limit + 1) <= limit and (
            stops.next(stop) is None or self._get_effects(stop).is_pending(world)
        ):
            while world.next_time() == now:
                self.cluster.step(1)
            stops.update(trace)

    def _get_effects(self, stop: int) -> DecisionEffects:
        """Return the effects that a stop's decision has had so far."""
        landings, trace = self.stops.landings, self.cluster.trace
        if stop not in landings:
            landings[stop] = DecisionEffects(trace, stop, self.kind.lands_ns, self.kind.alike)
        landing: DecisionEffects = landings[stop].update(trace)
        return landing

    def _waits_for_effects(self) -> bool:
        return bool(self.kind.lands_ns) and self.step_size != "message"

    def moment(self, stop: int) -> int:
        """Return the event at which a stop's step ends, after its requests have arrived."""
        if not stop or not self._waits_for_effects():
            return stop
        trace = self.cluster.trace
        limit = trace[stop - 1].ns + self.kind.lands_ns
        low, high = stop, (self.stops.next(stop) or len(trace) + 1) - 1
        while low < high:
            middle = (low + high + 1) // 2
            if trace[middle - 1].ns <= limit:
                low = middle
            else:
                high = middle - 1
        # If decisions are nearly simultaneous, a step must not end before an earlier one does.
        ids, start_ns = self.stops.ids, trace[stop - 1].ns - self.kind.lands_ns
        for at in range(self.stops.count_stops_until(stop) - 1, -1, -1):
            if trace[ids[at] - 1].ns < start_ns:
                break
            low = max(low, self._get_effects(ids[at]).last)
        return low

    @property
    def is_present(self) -> bool:
        """Whether the view shows the present, meaning that there is nothing newer for it to
        show.
        """
        size = len(self.cluster.trace)
        return self.cursor.event >= size or self.ahead == (self.cursor.event, size)

    def _shows_routine_events(self) -> bool:
        """Check whether this view also stops at routine events."""
        routine = self.kind.routine
        by = self.step_size
        return routine is not None and routine(self.cluster, by, self.options)

    def _back(self) -> None:
        previous = self.before()
        if previous is None:
            self.alert = "This is the first step in this view."
            if self.cluster.trace.begins > self.stops.begins:
                self.alert = "Earlier steps were discarded to save memory."
            elif self.stops.begins:
                self.alert = (
                    f"Views cover only the last {MAX_SCANNED_EVENTS:,} events. "
                    f"Use c.at(event=…) to inspect an earlier state."
                )
        else:
            self.cursor = previous

    def before(self) -> Cursor | None:
        """Return the cursor that Back would move to, or None at the first stop."""
        if self.by == BY_CHAPTER:
            return by_chapter.find_previous_cursor(self)
        focus, part = self.cursor.focus, self.cursor.part
        if self.step_size == "message" and focus and part > 0:
            return self.cursor._replace(part=part - 1)
        stops, until = self.stops, self.find_last_shown()
        previous = stops.previous(self.cursor.event)
        while (
            previous is not None
            and stops.find_last_stop(previous) == previous
            and (previous == focus or previous > until)
        ):
            # The cursor is slightly past the current stop, so moving there would repeat the same
            # step.
            previous = stops.previous(previous)
        if previous is None:
            return None
        return (
            self.get_cursor_at_stop(previous)
            if stops.find_last_stop(previous) == previous
            else self.get_cursor_at(previous)
        )

    def find_last_shown(self) -> int:
        """Return the event up to which all stops have been shown.

        Later stops can still lie before the end of the current step.
        """
        event, focus = self.cursor.event, self.cursor.focus
        at_stop = (
            bool(focus) and self._waits_for_effects() and self.stops.find_last_stop(focus) == focus
        )
        return focus if at_stop and self.moment(focus) == event else event

    def get_cursor_at_stop(self, stop: int) -> Cursor:
        """Return the cursor at the end of a stop's step, with all of its parts shown."""
        since, last_stop = self._find_previous_step(stop)
        return Cursor(self.moment(stop), stop, self.parts(stop) - 1, since, last_stop)

    def get_cursor_at(self, event: int) -> Cursor:
        """Return the cursor for an event, focused on the last stop at or before it."""
        focus = self.stops.find_last_stop(event)
        since, last_stop = self._find_previous_step(focus)
        shows = STATE if self._is_past_step(event, focus) else STEP
        return Cursor(event, focus, self.parts(focus) - 1, min(since, event), last_stop, shows)

    def _is_past_step(self, event: int, focus: int) -> bool:
        """Check whether drawing a stop over the state after an event would mix two moments."""
        kind, trace = self.kind, self.cluster.trace
        if event == focus or kind.stages or not kind.has_chapters:
            return False
        age_ns = trace[event - 1].ns - trace[focus - 1].ns if focus else 0
        if not kind.summarizes or (focus and getattr(self.cluster, "followed", False)):
            return age_ns > SECOND
        # A command that has only just returned is still what is happening.
        root = trace[trace.get_causal_chain(focus)[0] - 1] if focus else None
        return not (root and is_user_action(root) and trace[event - 1].ns - root.ns < COMMAND_NS)

    def _find_previous_step(self, focus: int) -> tuple[int, int]:
        """Return the moment before a stop's step, and the stop that was shown at that moment."""
        if not focus:
            return self.cluster.trace.begins, 0
        last = self.stops.find_last_stop(focus - 1)
        return (self.moment(last), last) if last else (focus - 1, 0)

    def _replay(self) -> None:
        if by_chapter.list_chapters(self):
            by_chapter.go_to_chapter(self, 0)
        else:
            self._mine()

    def _first(self) -> None:
        stop = self.stops.next(0)
        if stop is None:
            self.alert = "This view has nothing to show yet. Press Step."
        else:
            self._move_to_stop(stop, fresh=True)

    def _mine(self) -> None:
        latest = min(self.cursor.event, len(self.cluster.trace))
        # An action may be the very last event. It counts unless the view has just gone to it.
        includes_latest = latest == len(self.cluster.trace) and latest != self._last_action_shown
        for event in range(
            latest if includes_latest else latest - 1, self.cluster.trace.begins, -1
        ):
            if self._is_own_action(event):
                self._last_action_shown = event
                self._jump(event)
                return
        self.alert = "You took no action before this step."

    def _is_own_action(self, number: int) -> bool:
        """Check whether an event is a user action, or a direct etcd write that this view shows."""
        event = self.cluster.trace[number - 1]
        if is_direct_etcd_write(event):
            return self.stops.find_last_stop(number) == number
        return is_user_action(event)

    def _now(self) -> None:
        self.follow(None)

    def _jump(self, event: int) -> None:
        if not 1 <= require_integer(event) <= len(self.cluster.trace):
            raise Misuse(f"there is no event {event}; the last one is {len(self.cluster.trace)}")
        if event <= (begins := self.cluster.trace.begins):
            raise Misuse(f"event {event} was discarded to save memory; the oldest is {begins + 1}")
        if self._waits_for_effects() and self.stops.find_last_stop(event) == event:
            self._move_to_stop(event)
            return
        self.cursor = Cursor(event, event, self.parts(event) - 1, event - 1)

    def _run(self, seconds: float) -> None:
        self._leave_mark()
        self.cluster.run(seconds)
        self._now()

    def _settle(self) -> None:
        self._leave_mark()
        self.cluster.settle()
        self._now()

    def _until(self, condition: Any) -> None:
        self._leave_mark()
        reached = self.cluster.run_until(condition, UNTIL_TIMEOUT_SECONDS)
        self._now()
        if not reached:
            self.alert = (
                f"{condition} is still not true after {UNTIL_TIMEOUT_SECONDS} simulated seconds."
            )

    def _act(self) -> None:
        if self.kind.action is None:
            return
        before = len(self.cluster.trace)
        self._leave_mark()
        self.kind.action[1](self.cluster, self.options)
        stop = self.stops.next(before) or self._advance()
        if stop is None:
            self._now()
        else:
            self._arrive(stop)

    def _leave_mark(self) -> None:
        self.stops.mark(len(self.cluster.trace))

    def _move_to_stop(self, event: int, *, fresh: bool = False) -> None:
        """Move to a stop: to its first part when stepping forward, and otherwise to its last."""
        self.cursor = self.get_cursor_at_stop(event)
        if fresh and self.cursor.focus == event and self.step_size == "message":
            self.cursor = self.cursor._replace(part=0)

    def follow(self, event: int | None) -> None:
        """Show the same moment as another view. None means the present."""
        size = len(self.cluster.trace)
        event = size if event is None or event > size else event
        self.cursor = self.get_cursor_at(max(event, self.cluster.trace.begins))
        if event == size and self.cursor.shows == STATE:
            self.cursor = self.cursor._replace(ns=self.cluster.world.now)

    def beside(self, mover: Navigation) -> None:
        """Show the moment to which another view of the cluster has just moved."""
        size = len(self.cluster.trace)
        if self.desk.event is None and mover.ahead == (mover.cursor.event, size):
            # The other view ran one stop ahead, so this view must continue from the same point.
            self.follow(mover.cursor.event)
            self.ahead = self.cursor.event, size
        else:
            self.follow(self.desk.event)
        focus = mover.cursor.focus
        if mover.cursor.shows != STEP and self.kind.has_chapters and not self.kind.stages:
            if mover.by == BY_CHAPTER or mover.is_between_steps:
                self.cursor = self.cursor._replace(shows=mover.cursor.shows, ns=mover.cursor.ns)
        elif focus and self.stops.find_last_stop(focus) == focus:
            # If both views stop at this event, describe it in both, even if later decisions exist.
            there = self.get_cursor_at_stop(focus)
            self.cursor = there if there.event == mover.cursor.event else self.cursor

    def _catch_up(self) -> None:
        """If the view shows the present and a cell has changed the cluster, move to the new
        present.
        """
        size = len(self.cluster.trace)
        if self.cursor.event > size or (
            self.desk.event is None and not self.pinned and not self.is_present
        ):
            self.follow(None)
        elif (
            self.cursor.ns
            and self.cursor.event == size
            and not (self.pinned or self.is_between_steps)
        ):
            # The clock can advance without any event.
            self.cursor = self.cursor._replace(ns=self.cluster.world.now)
        begins, cursor = self.cluster.trace.begins, self.cursor
        if cursor.since < begins or 0 < (cursor.told or cursor.focus) <= begins:
            # A served cluster has discarded the step that the view was showing.
            self.follow(cursor.event)
        if self.desk.since is not None:
            self.desk.since = max(self.desk.since, begins)

    @property
    def step_size(self) -> str:
        """The level of detail of the view's stops. Chapters and sweeps are built on top of one."""
        if self.by == BY_CHAPTER:
            return "message" if self.kind.stages else "decision"
        return "outcome" if self.by == SWEEP else self.by

    @property
    def stops(self) -> Stops:
        """The up-to-date stops for the current level of detail."""
        stops = self._stops.get(self.step_size)
        if stops is None:
            kind, options = self.kind, self.options
            by = self.step_size
            stops = Stops(lambda: kind.matters(self.cluster, by, options))
            self._stops[by] = stops
        stops.update(self.cluster.trace)
        return stops

    def parts(self, event: int) -> int:
        """Return the number of parts in which an event is shown."""
        if not event or self.kind.parts is None:
            return 1
        return max(self.kind.parts(self.cluster, self.cluster.trace[event - 1], self.options), 1)
