"""Carry out the moves of one view, and keep it at the position that all views share."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from copy import copy
from typing import TYPE_CHECKING, NamedTuple

from kubelab.explain.chapters.chapter import STATE, STEP
from kubelab.explain.story import following_earlier_work
from kubelab.sim.kernel import SECOND
from kubelab.sim.running import time_skip
from kubelab.sim.running.budget import Budget, BudgetSpent
from kubelab.sim.running.history import History
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import lock_of
from kubelab.views.core.kind import BY_CHAPTER, Size
from kubelab.views.core.stepping import budgets, cursors, moves, notices, projection, search
from kubelab.views.core.stepping.detour import Detour, DetourStepper
from kubelab.views.core.stepping.position import Position
from kubelab.views.core.stepping.results import Arrival, Stepping, halt
from kubelab.views.core.stepping.steppers import StoryStepper
from kubelab.views.core.stepping.tour import Tour
from kubelab.views.core.stepping.trail import Trail
from kubelab.views.core.stepping.verdicts import Verdict

if TYPE_CHECKING:
    from kubelab.views.core.view import View


class Pending(NamedTuple):
    """A move that runs the cluster, and where it began."""

    move: Callable[[View], Stepping]
    steps: Stepping
    origin: Arrival
    size: int
    was_present: bool
    budget: Budget


class Player:
    """The state of a view's player.

    Attributes:
        button_size: The size that the page passes for its moves.
        python_by: The size that Python takes while the buttons step by chapter.
        size: The size of the latest move, in which the view is drawn.
        arrival: What the view shows, and the position that this stands for.
        pending: A long move that has paused, so that the page can show its progress.
        max_events: The number of events after which a move pauses. It is None for a call from
            Python, which has no budget either.
        is_fresh: Whether the page has yet to animate the step.
        is_between_steps: Whether Play has only moved the clock.
        has_moved: Whether the user has moved this view yet.
        detour: The stages that the view shows, while the position stays at the map's chapter.
        narrow: For a tab, returns the options with which it shows the subject.
    """

    def __init__(self, view: View, button_size: Size, python_by: str) -> None:
        self.view = view
        self.size = self.button_size = button_size
        self.python_by = python_by
        self._stepper = view.kind.stepper(view)
        self.detour: Detour | None = None
        self.tour = Tour(view)
        self.arrival = Arrival(Cursor(0, 0))
        self.pending: Pending | None = None
        self.max_events: int | None = None
        self.is_fresh = self.is_between_steps = self.has_moved = False
        self.last_action_shown = 0
        self.pinned_position: Position | None = None
        self.narrow: Callable[[View], Mapping[str, object]] | None = None
        # The action for whose subject the tab was last narrowed.
        self._action = 0
        self._trail = Trail()

    def copy_for(self, view: View) -> Player:
        """Return a player that stands at the same step, for a copy of the view."""
        twin = copy(self)
        twin.view, twin._stepper = view, view.kind.stepper(view)
        twin.tour = Tour(view, self.tour.chosen)
        twin.pinned_position, twin.is_fresh = None, False
        twin.forget_steps()
        return twin

    @property
    def stepper(self) -> StoryStepper:
        return DetourStepper(self.view, self.detour) if self.detour else self._stepper

    @property
    def position(self) -> Position:
        return self.pinned_position or self.view.desk.position

    @property
    def shared(self) -> Cursor:
        return self.arrival.shared or self.arrival.cursor

    @property
    def has_reached_ending(self) -> bool:
        """Whether a move has led to the ending. One that a view merely opens on may be early."""
        return self.shared.is_ending and self.view.is_present

    @property
    def can_continue(self) -> bool:
        """Whether the ending that is shown leaves the work of an earlier action unfinished."""
        chapter = self.shared.chapter if self.has_reached_ending and not self.detour else None
        return bool(chapter and chapter.ending and chapter.ending.unfinished)

    @property
    def is_partway(self) -> bool:
        """Whether the user is stepping through a story, and has not come to its end."""
        position = self.position
        if self.view.pinned or position.is_outdated or not position.is_stepping:
            return False
        return position.is_past or not moves.is_over(self.view)

    def find_last_seen(self) -> Cursor | None:
        """Return the furthest chapter that the user has seen, if its story goes on."""
        self.catch_up()
        seen = None if self.position.is_outdated else self.position.furthest
        return seen if seen and seen.chapter and not seen.is_ending else None

    # Sizes.

    @property
    def python_size(self) -> Size:
        """The size that the view's methods pass."""
        by = self.button_size.by
        return Size(self.python_by if by == BY_CHAPTER else by)

    def set_size(self, size: Size) -> None:
        """Take the following steps in a size. This does not move the position."""
        before, self.size = self.size, size
        if size.by == before.by:
            return
        cursor = self.arrival.cursor
        if size.by == BY_CHAPTER and (
            cursor.chapter or (self.stepper.shows_stage and cursor.focus)
        ):
            # The position has neither a view's own chapters nor the parts of its stages.
            self.forget_steps()
        else:
            self.follow()

    def prepare_step(self, size: Size) -> None:
        """Like `set_size`, but a replay starts over, because a chapter covers several steps."""
        is_replay = self.size.by == BY_CHAPTER != size.by and moves.is_at_replay(self.view)
        if is_replay and self.view.kind.retell:
            # Following the position would lose a chapter that only this view tells.
            self.size = size
        self.set_size(size)
        if is_replay:
            self.open_step(moves.replay(self.view))

    @contextmanager
    def reading(self, size: Size) -> Iterator[None]:
        """Let a block read the steps of a size, and then put the view back as it was."""
        with lock_of(self.view.cluster):
            self.catch_up()
            state, chosen = dict(vars(self)), self.tour.chosen
            try:
                self.end_detour()
                # The view's options stay as they are, because it may return to a detour.
                self._action = state["_action"]
                self.set_size(size)
                yield
            finally:
                vars(self).update(state)
                self.tour.chosen = chosen

    # Moves.

    @contextmanager
    def moving(self, *, keeps_quiz: bool = False) -> Iterator[None]:
        """Prepare for the moves in a block, and then bring the other views along."""
        view = self.view
        with lock_of(view.cluster), search.batch(view.cluster):
            self.end_detour()
            self.catch_up()
            if self.position.is_outdated:
                self.forget_steps()
            view.alert = ""
            self.is_fresh = False
            yield
            self.has_moved = True
            view.cluster.history.note_step()
            if view.game is not None and not keeps_quiz:
                view.game.begin(view)
            view.desk.on_view_moved(view)
        view.bring_output()

    def go(self, arrival: Arrival, *, is_news: bool = False) -> None:
        """Jump to a place that has already happened."""
        self.forget_steps()
        self._show(arrival, is_news=is_news)

    def open_step(self, arrival: Arrival) -> None:
        """Jump to one of the output's steps. A tour leads to the present, so it hides nothing."""
        if any(step.arrival is arrival for step in self.tour.steps):
            self.position.reset()
        self.go(arrival)

    def go_to_present(self) -> None:
        self.tour.chosen = None
        self.position.reset()
        self.go(Arrival(cursors.at_present(self.view)))
        self.position.is_stepping = False
        if self.view.is_plain:
            self.follow()

    def pass_to_present(self, seen: Cursor | None, *, was_over: bool) -> None:
        """Show the moment to which a pause has led, from the chapter `seen` or a story's end."""
        view, position = self.view, self.position
        if view.pinned:
            view.desk.refresh()
            return
        # The last stage is the view's result, which no later moment shows.
        keeps_stage = was_over and moves.shows_stage(view) and not position.has_news
        result = self.arrival
        with self.moving():
            self.go_to_present()
            shared = position.find_chapter_cursor()
            if shared.is_ending:
                position.move(shared)
            self.show_subject()
            if keeps_stage:
                stage = result.cursor._replace(ns=view.cluster.world.now)
                self.arrival = result._replace(cursor=stage, shared=position.cursor)
            position.remember_passed(seen)

    def show_verdict(self, verdict: Verdict) -> None:
        """Show how a request went. Replay has its hops."""
        position = self.position
        with self.moving():
            self.go_to_present()
            if verdict.cursor:
                position.move(verdict.cursor, is_news=True)
            position.caption = verdict.caption and (position.cursor.event, verdict.caption)
            position.response = position.caption if verdict.is_response else None
            self.show_subject()
            if self.stepper.shows_stage and self.view.cursor.focus < verdict.request:
                # An earlier decision or lookup would take the headline.
                chapter = position.find_chapter_cursor()._replace(focus=0)
                self.arrival = Arrival(chapter, self.shared)
            elif (
                verdict.caption and self.view.cursor.shows == STEP and not self.stepper.shows_stage
            ):
                # So would the step of a command that has only just returned.
                self.arrival = Arrival(self.view.cursor._replace(shows=STATE), self.shared)

    def step(self) -> None:
        if not self.pending and (known := self._trail.find_next(self.arrival.cursor)):
            self._show(known._replace(notice=""))
            self.is_fresh = known.is_animated
        elif not self.pending and (following := self.tour.find_neighbor(1)):
            origin, trail = self.arrival, self._trail
            self.open_step(following)
            # A later step may run an unfinished story, and Back still has to retrace these.
            trail.add(origin, self.arrival)
            self._trail = trail
            self.is_fresh = True
        else:
            self.run(moves.step)

    def end(self) -> None:
        """Go to the ending. For Python, the cluster also finishes the work of earlier actions."""
        self.tour.chosen = None
        if not self.pending and self.tour.find_neighbor(1):
            self.open_step(self.tour.steps[-1].arrival)
            if self.max_events is not None and moves.is_over(self.view):
                return
        self.run(moves.skip_to_end)
        if self.max_events is None and self.can_continue:
            cluster = self.view.cluster
            with following_earlier_work(cluster):
                search.complete(search.run_story(cluster, lambda: False))
            self.go_to_present()
            self.run(moves.skip_to_end)

    def act(self) -> None:
        self.go(moves.act(self.view), is_news=True)
        self.is_fresh = True

    def begin_after(self, event: int) -> None:
        """Take the first step after an event, although commands have run the cluster further."""
        with self.moving():
            self.go(Arrival(cursors.at_event(self.view, event)), is_news=True)
            steps = self._extend(moves.step_from(self.view, event), moves.step)
            budget = budgets.create_budget(self.view.cluster)
            self.pending = Pending(moves.step, steps, self.arrival, event, True, budget)
            self.step()
            self.position.is_stepping = False

    def back(self) -> None:
        self.pending = None
        previous = self._trail.find_previous(self.arrival.cursor) or moves.go_back(self.view)
        if previous is None:
            self.view.alert = notices.explain_no_earlier_step(self.view)
        else:
            self._show(previous._replace(notice=""))

    def run(self, move: Callable[[View], Stepping]) -> None:
        """Begin or continue a move that may advance the cluster."""
        view, pending = self.view, self.pending
        # An interrupt ends the move.
        self.pending = None
        if pending is None or pending.move != move:
            if not moves.is_at_end_of_tour(view):
                self.tour.chosen = None
            if self.can_continue:
                view.cluster.history.note_continuation()
                self.go_to_present()
            steps, budget = self._extend(move(view), move), budgets.create_budget(view.cluster)
            size = len(view.cluster.trace)
            pending = Pending(move, steps, self.arrival, size, view.is_present, budget)
        arrival = self._advance(pending)
        if arrival is None:
            self._show(Arrival(cursors.at_present(view)))
            self.pending = pending
            return
        arrival = self._keep_clock(pending.origin.cursor, arrival)
        has_run = len(view.cluster.trace) > pending.size
        is_latest = view.by != BY_CHAPTER and not view.stops.next(arrival.cursor.focus)
        self._show(arrival, is_news=pending.was_present or has_run or is_latest)
        self.is_fresh, self.has_moved = arrival.is_animated, True
        self.position.is_stepping = move is moves.step and not arrival.notice
        origin = pending.origin.cursor
        # A view's own request ends with its result, so the time after that is no step to retrace.
        is_idle = not view.follows_story and cursors.is_same_stage(origin, arrival.cursor)
        is_last_step = arrival.is_over and not is_idle
        # After a jump to the present, a question already shows the verdict that Step arrives at.
        has_stayed = not (self._trail or origin.chapter) and origin.order == arrival.cursor.order
        if move is not moves.step or (view.desk.experiment and has_stayed and not has_run):
            self._trail.restart(self.arrival)
        elif not arrival.notice or is_last_step or arrival.cursor == origin:
            self._trail.add(pending.origin, self.arrival)

    def _extend(self, steps: Stepping, move: Callable[[View], Stepping]) -> Stepping:
        experiment = self.view.desk.experiment
        return experiment.extend(self.view, steps, move) if experiment else steps

    def _keep_clock(self, origin: Cursor, arrival: Arrival) -> Arrival:
        """Steps that overlap are told one after another, which must not turn the clock back."""
        trace = self.view.cluster.trace
        origin_ns = get_time_ns(trace, origin)
        if 0 < origin_ns - get_time_ns(trace, arrival.cursor) < SECOND:
            return arrival._replace(cursor=arrival.cursor._replace(ns=origin_ns))
        return arrival

    def _advance(self, pending: Pending) -> Arrival | None:
        """Return the result of a move, or None if the page should first show its progress."""
        cluster = self.view.cluster
        size = len(cluster.trace)
        try:
            with self.enforce(pending.budget):
                while self.max_events is None or len(cluster.trace) - size < self.max_events:
                    next(pending.steps)
        except StopIteration as stop:
            arrival: Arrival = stop.value
            return arrival
        except BudgetSpent:
            return self.give_up()
        return None

    def enforce(self, budget: Budget) -> AbstractContextManager[None]:
        """Raise BudgetSpent from a block that exceeds a budget, unless Python has asked for it."""
        history: History = self.view.cluster.history
        return history.enforce(None if self.max_events is None else budget)

    def give_up(self) -> Arrival:
        """Return where a move has got to when its budget is spent."""
        cluster = self.view.cluster
        time_skip.stop_skipping(cluster.history)
        present = cursors.at_present(self.view)
        return halt(present._replace(shows=STATE), budgets.explain_halt(cluster))

    def _show(self, arrival: Arrival, *, is_news: bool = False) -> None:
        shared = arrival.shared or self._share(arrival.cursor)
        self.arrival = arrival._replace(shared=shared)
        self.view.alert = arrival.notice
        self.is_between_steps = False
        self.position.move(shared, is_news=is_news)
        self.position.is_stepping = True

    def _share(self, cursor: Cursor) -> Cursor:
        """Return the position that one of the view's own cursors stands for."""
        view = self.view
        if cursor == self.arrival.cursor and self.arrival.shared:
            return self.arrival.shared
        if not cursors.is_at_step(view, cursor):
            return Cursor(cursor.event, 0, shows=STATE, ns=cursor.ns)
        return self.stepper.share(cursor)

    def forget_steps(self) -> None:
        self.pending, self._trail = None, Trail()

    # Detours.

    def show_detour(self, detour: Detour) -> None:
        """Show a detour's stage. This does not move the position."""
        self.detour, self.has_moved = detour, True
        self.arrival = Arrival(detour.cursor, self.position.cursor)
        self.view.alert = ""

    def end_detour(self) -> None:
        """Show the chapter that was left, as any other tab does."""
        if self.detour:
            self.show_subject()

    def continue_from_detour(self) -> None:
        """End a detour by moving the position to its stage, if that is one of the view's stops."""
        stage = self.arrival.cursor
        if stage.shows != STEP or stage.focus not in self.view.stops:
            self.end_detour()
            return
        self.detour = None
        with self.moving():
            self.go(Arrival(stage))

    # Following the shared position.

    def follow(self) -> None:
        """Show the position, after another view or a cell has moved it."""
        if self.detour:
            # The detour chose the subject, so the tab has to choose its own again.
            self.detour, self._action = None, -1
        cursor = projection.project_position(self.view, self.position)
        self.arrival, self.tour.chosen = Arrival(cursor, self.position.cursor), None
        self.is_between_steps = False
        self.forget_steps()

    def open(self) -> None:
        """Show the position in a tab, on the story's subject. This does not move the position."""
        self.catch_up()
        if not self._trail or self.shared != self.position.cursor:
            self.show_subject()

    def show_subject(self) -> None:
        """Follow the position. A tab without a step there shows the chapter that it is in."""
        self.follow()
        if self.view.follows_story and not self._shows_same_step():
            cursor = projection.project(self.view, self.position.find_chapter_cursor())
            self.arrival = Arrival(cursor, self.shared)

    def _shows_same_step(self) -> bool:
        view, shared = self.view, self.shared
        has_small_steps = view.by != BY_CHAPTER or self.stepper.shows_stage
        return has_small_steps and shared.shows == STEP and shared.focus == view.cursor.focus

    def follow_action(self) -> None:
        """Turn a tab to the new subject, if an action has been taken or undone."""
        if self.view.pinned or self.detour:
            return
        if self.narrow and self._action != self.stepper.find_latest_change():
            self.follow_subject()

    def follow_subject(self) -> None:
        view = self.view
        if self.narrow is None:
            return
        self._action = self.stepper.find_latest_change()
        options = self.narrow(view)
        if any((view.options.get(name) or None) != (new or None) for name, new in options.items()):
            view.change(**options)

    def catch_up(self) -> None:
        """If the view shows the present and a cell has changed the cluster, go along with it."""
        view, position, cursor = self.view, self.position, self.arrival.cursor
        trace, now_ns = view.cluster.trace, view.cluster.world.now
        is_live = not (position.is_past or view.pinned)
        if position.cursor.event > len(trace) or (is_live and position.is_outdated):
            position.catch_up()
        if self.detour and view.cluster.history.is_served:
            # The present of a served cluster moves all the time, which is no reason to leave.
            self.arrival = self.arrival._replace(shared=position.cursor)
        if cursor.event > len(trace) or view.is_stale:
            self.follow()
        elif is_live and cursor.ns and cursor.event == len(trace) and not self.is_between_steps:
            # The clock can advance without any event.
            self.arrival = self.arrival._replace(cursor=cursor._replace(ns=now_ns))
        if trace.begins:
            self._leave_discarded_history()
        self.follow_action()

    def _leave_discarded_history(self) -> None:
        """Move on if a served cluster has discarded the step that the view was showing."""
        view, cursor, begins = self.view, self.view.cursor, self.view.cluster.trace.begins
        if self.position.cursor.first_event < begins:
            event = max(self.position.cursor.event, begins)
            self.position.cursor = Cursor(event, 0, shows=STATE)
        if self.detour and self.detour.stages[0].cursor.first_event < begins:
            self.end_detour()
        elif cursor.first_event < begins:
            view.cursor = cursors.at_event(view, cursor.event)
            self.forget_steps()
        if view.desk.since is not None:
            view.desk.since = max(view.desk.since, begins)

    @contextmanager
    def looking(self, is_look: Callable[[], bool]) -> Iterator[None]:
        """Keep the position where it is, if the command in a block turns out only to look."""
        self.catch_up()
        position = self.view.desk.position
        was_outdated, shared = position.is_outdated, position.find_chapter_cursor()
        yield
        if was_outdated or not is_look():
            return
        position.stay()
        if shared.is_ending and not position.cursor.is_ending and not self.view.pinned:
            # The story's ending moves along with the trace, so hold on to the one that is shown.
            position.move(shared)
            self.show_subject()

    def remember(self) -> Callable[[], None]:
        """Return a function that puts the view back here, once its cluster has been restored."""
        view, arrival, position = self.view, self.arrival, copy(self.view.desk.position)
        action = self._action

        def restore() -> None:
            self.arrival, self._action, view.desk.position = arrival, action, copy(position)
            view.desk.on_view_moved(view)

        return restore
