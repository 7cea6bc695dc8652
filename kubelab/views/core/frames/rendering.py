"""Turn a view's cursor into its frame, its picture and its text."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.explain.chapters.chapter import CHAPTER, STATE, STEP
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.controls import dispatch
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import lock_of
from kubelab.views.core.drawing.names import use_names_of
from kubelab.views.core.drawing.picture import (
    Picture,
    find_changed_keys,
    find_removed_labels,
    keep_outermost,
)
from kubelab.views.core.drawing.sweep import describe_sweep, draw_sweep
from kubelab.views.core.experiment import add_experiment
from kubelab.views.core.frames import header, headline
from kubelab.views.core.frames.broken_links import add_broken_link
from kubelab.views.core.frames.words import Words, mark_changed_cells, plural
from kubelab.views.core.inspection import causes
from kubelab.views.core.kind import BY_CHAPTER, SWEEP
from kubelab.views.core.stepping import cursors, moves

if TYPE_CHECKING:
    from kubelab.views.core.view import View


class Renderer:
    """Draws one view. It keeps the last sweep and the last baseline, which are slow to compute."""

    def __init__(self, view: View) -> None:
        self.view = view
        self._swept: tuple[object, dict[str, Any]] | None = None
        self._since: tuple[object, Picture] | None = None

    def build_frame(self) -> dict[str, Any]:
        view = self.view
        if view.by == SWEEP and view.kind.sweep is not None:
            return self._compute_sweep()
        frame = self._build_frame(view.cursor, has_step=self._shows_messages())
        if view.kind.stepper.summarizes and (wait := headline.find_wait(view)) and wait.holder:
            frame["waits"] = [wait.to_json(get_time_ns(view.cluster.trace, view.cursor))]
        return frame

    def _build_frame(self, cursor: Cursor, *, has_step: bool) -> dict[str, Any]:
        view = self.view
        options = view.options
        if view.kind.folds and (view.by == BY_CHAPTER or cursors.folds_stops(view)):
            options = {**options, "folds": True}
        if view.kind.stages and view.by == BY_CHAPTER:
            options = {**options, "by_stage": True}
        if cursor.shows == STATE and (start := view.player.tour.find_checked_start(cursor)):
            # The latest story is that of a request, but a summary keeps the work before it.
            options = {**options, "story_start": start}
        if view.game is not None:
            options = {**options, "is_prediction": True}
        if view.kind.stepper.summarizes and not has_step:
            cursor = cursor._replace(focus=0, since=cursor.event, told=0)
        elif view.kind.stepper.summarizes and cursor.chapter:
            # The picture shows the events that the headline tells.
            options = {**options, "events": list(cursor.chapter.events)}
            cursor = cursor._replace(focus=max(cursor.chapter.events, default=0))
        return view.kind.frame(view.cluster, cursor, options)

    def _shows_messages(self) -> bool:
        """Check whether the last step belongs to the moment shown."""
        cursor, chapter = self.view.cursor, self.view.cursor.chapter
        if cursor.shows != CHAPTER or chapter is None:
            return cursor.shows == STEP
        if self.view.kind.stepper.draws_chapters or cursor.focus in chapter.events:
            return bool(chapter.events)
        return cursors.find_step_end(self.view, cursor.focus) >= chapter.start

    def _compute_sweep(self) -> dict[str, Any]:
        """Return the outcomes of the sweep. They are computed once for each moment."""
        view = self.view
        assert view.kind.sweep is not None
        place = (view.cursor.event, len(view.cluster.trace), repr(sorted(view.options.items())))
        if self._swept is None or self._swept[0] != place:
            self._swept = place, view.kind.sweep.frame(view)
        return self._swept[1]

    def _draw(self, frame: dict[str, Any]) -> Picture:
        view = self.view
        frame = frame | {"has_large_text": True} if view.has_large_text else frame
        with lock_of(view.cluster), use_names_of(view.cluster):
            return view.kind.draw(frame, view.width)

    def render(self, frame: dict[str, Any]) -> tuple[Picture, Any]:
        view = self.view
        if view.by == SWEEP and view.kind.sweep is not None:
            with lock_of(view.cluster), use_names_of(view.cluster):
                return draw_sweep(frame, view.width), describe_sweep(frame)
        picture = self._draw(frame)
        if not self._shows_messages():
            picture.pieces = [
                one for one in picture.pieces if not one.way and one.kind != "message"
            ]
            picture.keys = {piece.key for piece in picture.pieces}
        is_hypothetical = frame.get("preview") or frame.get("what_if")
        if picture.room and not is_hypothetical:
            with lock_of(view.cluster), use_names_of(view.cluster):
                add_broken_link(view, picture)
        return picture, view.kind.words(frame)

    def draw_before_step(self, frame: dict[str, Any] | None = None) -> Picture | None:
        """Draw the picture to show while the step's messages travel, or return None if there is
        none.

        Pass the current `frame` if you already have it, to avoid computing it again.
        """
        view = self.view
        if view.kind.before is None or view.by == SWEEP or not view.cursor.focus:
            return None
        with lock_of(view.cluster):
            before = view.kind.before(frame or view.frame) if self._shows_messages() else None
            return None if before is None else self._draw(before)

    def build_state(
        self, frame: dict[str, Any] | None = None, *, has_causes: bool = True
    ) -> dict[str, Any]:
        """Return everything needed to render the view: the picture, the header and the text."""
        view = self.view
        with lock_of(view.cluster):
            frame = frame or view.frame
            picture, words = self.render(frame)
            picture.alt = words.alt
            experiment = view.owner.desk.experiment
            question = experiment.describe(view.owner) if experiment else {}
            top = header.build_header(view, frame, words, question, has_causes=has_causes)
            with use_names_of(view.cluster):
                top |= dispatch.describe_controls(view, frame, picture)
            add_experiment(top, view.owner, question, frame)
            if view.origin is not None:
                changed = find_changed_keys(view.origin.picture(), picture)
                top |= {"mode": "fork", "differs": keep_outermost(picture, changed)}
                top["comparable"] = "apiserver-1" in view.cluster.world.components
            elif view.desk.since is not None and view.by != SWEEP:
                top |= self._compare_with_baseline(picture)
            return {"picture": picture, "head": top, "words": words}

    def _compare_with_baseline(self, picture: Picture) -> dict[str, Any]:
        """Find and summarize the differences from the moment that all views use as their
        baseline.
        """
        view = self.view
        since = min(view.desk.since or 0, len(view.cluster.trace))
        place = (since, view.cursor.shows, view.desk.click, repr(sorted(view.options.items())))
        if self._since is None or self._since[0] != place:
            then = self._build_frame(cursors.at_event(view, since), has_step=self._shows_messages())
            self._since = place, self._draw(then)
        differ, lost = (
            find_changed_keys(self._since[1], picture),
            find_removed_labels(self._since[1], picture),
        )
        summary = f"Since {causes.format_clock(view.cluster, Cursor(since, since))}, "
        summary += f"{plural(len(differ), 'item')} changed" if differ else "nothing changed"
        summary += f". Removed: {join_names(lost)}." if lost else "."
        return {"differs": keep_outermost(picture, differ), "since": summary}

    def build_tables(self, words: Words) -> list[dict[str, Any]]:
        """Return the view's tables, marking the cells that the last step changed."""
        view = self.view
        before = None if view.by == SWEEP else moves.find_previous(view)
        tables = words.tables
        if before is not None:
            frame = view.kind.frame(view.cluster, before.cursor, view.options)
            tables = mark_changed_cells(view.kind.words(frame).tables, tables)
        return [table.to_json() for table in tables]
