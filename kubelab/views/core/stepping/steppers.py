"""The ways in which a view goes through chapters. Each `Kind` names one of them.

| Stepper | Its steps | Views |
| --- | --- | --- |
| `StoryStepper` | The chapters of the cluster's story | etcd, Raft, kubelet |
| `SummaryStepper` | The same, with a summary of the present between them | The map, owners |
| `ChapterStepper` | The same, each drawn as a whole | Controllers |
| `DecisionStepper` | The stages of the decisions to which a change leads | Scheduler |
| `StageStepper` | The stages of a request that the view can send | DNS, traffic |
| `RequestStepper` | The stages of one request that has been sent | API server |
| `AxisStepper` | None, because the picture has its own time axis | Timeline, load |

Smaller steps are the same for all.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.explain.chapters.chapter import CHAPTER, STATE, STEP, Chapter
from kubelab.explain.records.actions import has_actions, is_user_action
from kubelab.explain.story import Story, find_latest_start, get_story
from kubelab.sim.kernel import SECOND
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping import by_stage, by_stop, by_story, cursors, projection, search
from kubelab.views.core.stepping.results import Arrival, Stepping, stay_at_end

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The time within which a command returns.
COMMAND_NS = SECOND // 100


class StoryStepper:
    """Steps through the chapters of the cluster's story."""

    # The level of detail of the stops that make up a chapter.
    stop_size = "decision"
    # Whether a wait is a step of its own, through which Play runs the clock.
    tells_waits = True
    # A picture with its own time axis has a slider instead of the time track.
    has_chapters = True
    # Whether the view always opens on a summary of the present, for which `frame` gets no focus.
    summarizes = False
    # Whether `frame` draws a chapter from the chapter itself, and not from a stop or a stage.
    draws_chapters = False
    # Whether a change leads to the view's stages, rather than a request of their own.
    has_stages_of_story = False
    # Whether the view's only stops are the stages of one request, which may be a mere read.
    has_one_request = False

    def __init__(self, view: View) -> None:
        self.view = view

    @property
    def tells_story(self) -> bool:
        """Whether the view shows the chapter to which another view has moved."""
        return True

    @property
    def shows_stage(self) -> bool:
        """Whether the view shows one of its own stages, rather than a chapter of the story."""
        return False

    @property
    def is_bystander(self) -> bool:
        """Whether this is a tab whose component has had no part in the story so far."""
        return False

    @property
    def has_user_steps(self) -> bool:
        """Whether the view has steps of the user's own, rather than a boot or a setup."""
        return has_actions(self.view.cluster, self.view.cluster.history.hidden_until)

    def find_latest_change(self) -> int:
        """Return the last event that may have given the view another subject."""
        return find_latest_start(self.view.cluster)

    def step(self) -> Stepping:
        return by_story.step(self.view, self.view.cursor)

    def step_from(self, cursor: Cursor) -> Stepping:
        return by_story.step(self.view, cursor)

    def skip_to_end(self) -> Stepping:
        return by_story.skip_to_end(self.view, self.view.cursor)

    def find_previous(self) -> Arrival | None:
        return by_story.find_previous(self.view, self.view.cursor)

    def show_ending(self, last: Cursor, ending: Arrival) -> Arrival:
        """Return what follows the view's last step."""
        return ending

    def share(self, cursor: Cursor) -> Cursor:
        """Return the position that one of the view's steps stands for."""
        return cursor

    def is_over(self) -> bool:
        """Check whether the view shows the last step that the story has for it."""
        return self.view.player.arrival.is_over or self.view.cursor.is_ending

    def is_past_step(self, event: int, focus: int) -> bool:
        """Check whether drawing a stop over the state after a later event would mix two moments."""
        trace = self.view.cluster.trace
        return bool(focus and trace[event - 1].ns - trace[focus - 1].ns > SECOND)

    def locate(self) -> tuple[list[Chapter], int]:
        view, cursor, order = self.view, self.view.cursor, self._get_order()
        chapters = by_story.list_chapters(view, cursor._replace(event=order[0]))
        index = projection.find_index(view, chapters, cursor, order)
        if view.follows_story and order[2] == STEP:
            telling = (at for at, one in enumerate(chapters) if cursor.focus in one.events)
            index = next(telling, index)
        if view.kind.retell and cursor.shows == CHAPTER and cursor.chapter is None:
            # Another view has moved to a chapter that this one leaves out.
            return chapters[:index], index
        seen = 0 if view.game else sum(map(view.position.has_seen, chapters))
        return chapters[: max(seen, index + 1)], index

    def find_chapter(self, index: int) -> Arrival:
        return by_story.arrive(self.view, get_story(self.view.cluster, self._get_order()[0]), index)

    def _get_order(self) -> tuple[int, int, int]:
        cursor = self.view.cursor
        if cursor.shows == STEP and self.view.by != BY_CHAPTER:
            return cursor.focus or cursor.event, cursor.part, STEP
        return by_story.get_order(cursor)


class SummaryStepper(StoryStepper):
    """Shows the state of the whole cluster, unless a step has only just happened."""

    summarizes = draws_chapters = True

    def is_past_step(self, event: int, focus: int) -> bool:
        trace = self.view.cluster.trace
        if not focus or getattr(self.view.cluster, "followed", False):
            return not focus or super().is_past_step(event, focus)
        # A command that has only just returned is still what is happening.
        root = trace[trace.get_causal_chain(focus)[0] - 1]
        return not (is_user_action(root) and trace[event - 1].ns - root.ns < COMMAND_NS)


class ChapterStepper(StoryStepper):
    """Shows the state or the ending between chapters, however recent the last stop is."""

    draws_chapters = True

    def is_past_step(self, event: int, focus: int) -> bool:
        return self.view.by == BY_CHAPTER or super().is_past_step(event, focus)


class _OwnStepper(StoryStepper):
    """A view with steps of its own, which tells the story only as a tab."""

    tells_waits = False

    @property
    def tells_story(self) -> bool:
        return self.view.follows_story

    def is_past_step(self, event: int, focus: int) -> bool:
        return False

    def skip_to_end(self) -> Stepping:
        view = self.view
        if not view.stops.ids:
            # A view with an action of its own has nothing to finish until that has run.
            yield from self.step() if view.by == BY_CHAPTER else by_stop.step(view, view.cursor)
        view.stops.mark(len(view.cluster.trace))
        view.cluster.settle()
        return Arrival(cursors.at_present(view), is_animated=False)


class AxisStepper(_OwnStepper):
    """Moves a picture that has its own time axis."""

    has_chapters = has_user_steps = False

    def skip_to_end(self) -> Stepping:
        cluster = self.view.cluster
        if search.can_run_ahead(cluster) and has_actions(cluster, cluster.history.hidden_until):
            # Settling alone would not wait for periodic work, such as an autoscaler's next check.
            self.view.stops.mark(len(cluster.trace))
            yield from search.run_story(cluster, lambda: False)
        return (yield from super().skip_to_end())

    def locate(self) -> tuple[list[Chapter], int]:
        return [], 0


class StageStepper(_OwnStepper):
    """Steps through the view's own stages. A tab follows the story until it comes to them."""

    stop_size = "message"

    @property
    def shows_stage(self) -> bool:
        return self.view.cursor.shows == STEP

    @property
    def is_bystander(self) -> bool:
        return self.tells_story and not self._is_in_story(self.view.cursor)

    @property
    def _ends_on_own_stage(self) -> bool:
        """Whether End leads to the last stage as it happened, rather than to the story's ending."""
        return True

    def _is_in_story(self, cursor: Cursor) -> bool:
        """Check whether a cursor shows a step that belongs to the story of its moment."""
        if cursor.shows != STEP:
            return False
        return cursor.focus >= get_story(self.view.cluster, cursor.event).start

    @property
    def _story_cursor(self) -> Cursor:
        return show_chapter(self.view.player.arrival).cursor

    def step(self) -> Stepping:
        if self.is_bystander:
            return self._step_as_bystander()
        if following := self._find_next_in_series():
            return self._turn_to(following)
        return self.step_from(self.view.cursor) if self.shows_stage else super().step()

    def _find_next_in_series(self) -> Chapter | None:
        """Return the next chapter, if a click has opened an earlier one of a finished series."""
        view, cursor = self.view, self.view.cursor
        if not (self.shows_stage and view.desk.clicked and view.player.shared.shows == STATE):
            return None
        if cursor.focus not in view.stops or not by_stage.read_stages(view, cursor.focus).series:
            return None
        chapters, index = self.locate()
        return next((one for one in chapters[index + 1 :] if one.end <= cursor.event), None)

    def _turn_to(self, chapter: Chapter) -> Stepping:
        yield from ()
        cursor = cursors.focus_on(self.view, self.view.cursor, chapter.end)
        return Arrival(cursor._replace(part=chapter.part), self.view.player.shared)

    def _step_as_bystander(self) -> Stepping:
        arrival = yield from by_story.step(self.view, self._story_cursor)
        if arrival.notice:
            return arrival
        if not self._is_in_story(arrival.cursor) or show_chapter(arrival).cursor.shows == STATE:
            return show_chapter(arrival)
        first = by_stage.find_episode_start(self.view, arrival.cursor.focus)
        return (yield from by_stage.finish_stage(self.view, first))

    def step_from(self, cursor: Cursor) -> Stepping:
        if cursor.shows == STATE and self._begins_with_story(cursor):
            return super().step_from(cursor)
        return by_stage.step(self.view, cursor)

    def _begins_with_story(self, cursor: Cursor) -> bool:
        """Check whether the view tells a change that comes between a moment and its next stop."""
        view, list_episodes = self.view, self.view.kind.list_episodes
        if list_episodes is None or not self.tells_story:
            return False
        # A question's commands may make a change and send no request at all.
        stop = view.stops.next(cursor.event) or len(view.cluster.trace) + 1
        listed = list_episodes(view, cursors.at_present(view), False)
        return any(isinstance(one, Story) and cursor.event < one.start < stop for one in listed)

    def skip_to_end(self) -> Stepping:
        view = self.view
        if not self.tells_story:
            if not view.is_present and (chapters := self.locate()[0]):
                return Arrival(self._at_stage(chapters[-1]), is_animated=False)
            if view.is_tab and search.can_run_ahead(view.cluster):
                # Settling alone would not wait for CoreDNS to reload its Corefile.
                yield from search.run_story(view.cluster, lambda: False)
            return (yield from super().skip_to_end())
        if self._ends_on_own_stage and not self.is_bystander:
            return (yield from by_stage.skip_to_end(view, view.cursor))
        arrival = yield from by_story.skip_to_end(view, self._story_cursor)
        return arrival if self._is_in_story(arrival.cursor) else show_chapter(arrival)

    def find_previous(self) -> Arrival | None:
        if self.shows_stage and self.view.cursor.focus:
            return by_stage.find_previous(self.view, self.view.cursor)
        return by_story.find_previous(self.view, self._story_cursor) if self.tells_story else None

    def show_ending(self, last: Cursor, ending: Arrival) -> Arrival:
        """Keep the last stage on the screen, because it is the view's result."""
        return stay_at_end(last if last.focus else cursors.at_present(self.view), ending.shared)

    def share(self, cursor: Cursor) -> Cursor:
        if cursor.focus not in self.view.stops:
            return cursor
        return cursor._replace(pod=by_stage.read_stages(self.view, cursor.focus).pod)

    def is_over(self) -> bool:
        view = self.view
        if self._find_next_in_series():
            return False
        if super().is_over():
            return True
        if self.is_bystander:
            return view.player.shared.is_ending
        return self.shows_stage and view.by == BY_CHAPTER and by_stage.is_over(view, view.cursor)

    def locate(self) -> tuple[list[Chapter], int]:
        if not self.shows_stage:
            return super().locate()
        view, cursor = self.view, self.view.cursor
        chapters = by_stage.list_chapters(view, cursor)
        index = projection.find_index(view, chapters, cursor, (cursor.focus, cursor.part, CHAPTER))
        stages = by_stage.read_stages(view, cursor.focus) if cursor.focus in view.stops else None
        if stages and stages.series:
            # The episodes of a series overlap, so their chapters are not in the order of time.
            for at, one in enumerate(chapters):
                is_own = stages.series(view.cluster.trace[one.end - 1]) == stages.subject
                if is_own and (one.end, one.part) >= (cursor.focus, cursor.part):
                    index = at
                    break
            if view.player.shared.shows == STATE and not view.game:
                return chapters, index
        return chapters[: index + 1] if view.game or view.is_present else chapters, index

    def find_chapter(self, index: int) -> Arrival:
        if not self.shows_stage:
            arrival = super().find_chapter(index)
            # A stage from an earlier story cannot stand for a chapter of this one.
            return arrival if self._is_in_story(arrival.cursor) else show_chapter(arrival)
        return Arrival(self._at_stage(self.locate()[0][index]))

    def _at_stage(self, chapter: Chapter) -> Cursor:
        return cursors.at_stop(self.view, chapter.end)._replace(part=chapter.part)


class DecisionStepper(StageStepper):
    """Steps through the decisions of a story, and shows the last with what has happened since."""

    has_stages_of_story = True

    @property
    def _ends_on_own_stage(self) -> bool:
        # A question's verdict is written for the moment of the decision.
        return self.view.desk.experiment is not None

    def step(self) -> Stepping:
        arrival = yield from super().step()
        return self._bring_up_to_date(arrival)

    def find_chapter(self, index: int) -> Arrival:
        return self._bring_up_to_date(super().find_chapter(index))

    def _bring_up_to_date(self, arrival: Arrival) -> Arrival:
        """Replace the story's last stage with the picture that End shows of it."""
        view, cursor = self.view, arrival.cursor
        if arrival.notice or view.game or self._ends_on_own_stage or not self.tells_story:
            return arrival
        if not (self._is_in_story(cursor) and search.has_ended(view.cluster)):
            return arrival
        if view.by != BY_CHAPTER or not by_stage.is_last(view, cursor):
            return arrival
        ending = by_story.arrive(view, get_story(view.cluster, len(view.cluster.trace)), -1)
        return ending if cursors.is_same_stage(cursor, ending.cursor) else arrival

    def skip_to_end(self) -> Stepping:
        view, clicked = self.view, self.view.desk.clicked
        if self.tells_story and clicked and clicked.kind == "Pod" and not view.options.get("pod"):
            # End leads back from a pod that was opened in this picture.
            view.desk.selection = None
            view.player.show_subject()
        return (yield from super().skip_to_end())

    def show_ending(self, last: Cursor, ending: Arrival) -> Arrival:
        is_result = self.tells_story and self._is_in_story(ending.cursor)
        if is_result and self.view.by == BY_CHAPTER and not self._ends_on_own_stage:
            return stay_at_end(ending.cursor, ending.shared)
        return super().show_ending(last, ending)


class RequestStepper(StageStepper):
    """Steps through the stages of one request that has been sent, and not through its effects."""

    has_one_request = True

    @property
    def has_user_steps(self) -> bool:
        # A read, a dry run or a request with a wrong token is no action.
        return bool(self.view.stops.ids)

    @property
    def tells_story(self) -> bool:
        return False

    def find_latest_change(self) -> int:
        return len(self.view.cluster.trace)

    def step(self) -> Stepping:
        return self.step_from(self.view.cursor)

    def step_from(self, cursor: Cursor) -> Stepping:
        for chapter in self._list_chapters():
            if (chapter.end, chapter.part) > (cursor.focus, cursor.part):
                return Arrival(self._at_stage(chapter))
        if self._is_in_flight():
            return (yield from self.skip_to_end())
        return stay_at_end(cursors.at_present(self.view), notice=by_stage.explain_end(self.view))

    def skip_to_end(self) -> Stepping:
        if self._is_in_flight():
            cluster = self.view.cluster
            yield from search.run_work(cluster, cluster.world.now + COMMAND_NS, lambda: False)
            self.view.player.follow_subject()
        return Arrival(cursors.at_present(self.view), is_animated=False)

    def _is_in_flight(self) -> bool:
        """Check whether a fork or a rewind has stopped the cluster in the middle of the request."""
        size = len(self.view.cluster.trace)
        return size in self.view.stops and not by_stage.read_stages(self.view, size).is_answer

    def is_over(self) -> bool:
        cursor = self.view.cursor
        is_last = bool(cursor.focus) and by_stage.is_last(self.view, cursor)
        return is_last and not self._is_in_flight()

    def find_chapter(self, index: int) -> Arrival:
        return Arrival(self._at_stage(self._list_chapters()[index]))

    def _list_chapters(self) -> list[Chapter]:
        return by_stage.list_chapters(self.view, cursors.at_present(self.view))

    def _at_stage(self, chapter: Chapter) -> Cursor:
        cursor = super()._at_stage(chapter)
        # The last step leads back to the present, where the user can send the next request.
        return cursors.at_present(self.view) if by_stage.is_last(self.view, cursor) else cursor


def show_chapter(arrival: Arrival) -> Arrival:
    """Show the story's chapter in place of a stage. The view's own version of it comes first."""
    if arrival.cursor.chapter and arrival.cursor.shows != STEP:
        return arrival
    return arrival._replace(cursor=arrival.shared or arrival.cursor)
