"""`View`: one kind of picture of one cluster, with a cursor that you can move.

Every button has a corresponding method. The view's `Kind` provides the picture, header.py adds the
text around it, widget.py displays it in a notebook, and still.py renders it without a kernel.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapter import CHAPTER, STATE, STEP, Chapters
from kubelab.explain.past import find_object
from kubelab.sim.plurals import join_names
from kubelab.sim.public import PublicApi
from kubelab.views.core import by_chapter, causes, header, headline, playback, still
from kubelab.views.core.arguments import Misuse, require_cluster, require_integer
from kubelab.views.core.controls import dispatch
from kubelab.views.core.controls.control import Control, Refused, Value
from kubelab.views.core.controls.journal import get_journal, get_terminal, run_command
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk, lock_of
from kubelab.views.core.experiment import add_experiment, get_open_experiment
from kubelab.views.core.kind import (
    BY_CHAPTER,
    DETAIL_LEVELS,
    SWEEP,
    Kind,
    get_detail_levels,
)
from kubelab.views.core.navigation import Navigation
from kubelab.views.core.nesting import Nesting
from kubelab.views.core.picture import WIDTH, Picture, find_changed_keys, find_removed_labels
from kubelab.views.core.quiz import NEXT_ACTOR_QUIZ, QuizSession
from kubelab.views.core.sweep import describe_sweep, draw_sweep
from kubelab.views.core.words import Words, mark_changed_cells, plural
from kubelab.views.core.workload_colors import inherit_colors

__all__ = ["DETAIL_LEVELS", "Kind", "View"]


class View(Navigation, Nesting, PublicApi):
    """An interactive view of a cluster. Each button has a corresponding method.

    Most methods return the view, so that you can chain calls and display the result.

    Example:
        >>> view = views.cluster(c).first().step(2)
    """

    _internal: tuple[str, ...] = (
        "act",
        "ahead",
        "alert",
        "at_stop",
        "before",
        "before_step",
        "beside",
        "by",
        "climb",
        "continue_search",
        "copy_for",
        "cursor",
        "descend",
        "desk",
        "drawn_controls",
        "find_last_shown",
        "follow",
        "forget_trace",
        "fresh",
        "game",
        "get_cursor_at",
        "get_cursor_at_stop",
        "go_to_chapter",
        "guess",
        "deselect_deleted",
        "has_acted",
        "is_between_steps",
        "is_past",
        "is_present",
        "is_stale",
        "kind",
        "live",
        "look_ahead",
        "moment",
        "open_twin",
        "options",
        "origin",
        "parts",
        "patience",
        "picture",
        "pinned",
        "place",
        "preview",
        "projector",
        "refresh",
        "scrub",
        "search",
        "search_from",
        "state",
        "step_size",
        "stops",
        "tables",
        "take_step",
        "tick",
        "told",
        "twin",
        "use",
        "walked",
        "width",
    )

    def __init__(
        self,
        cluster: ClusterLike,
        kind: Kind,
        options: dict[str, Any],
        *,
        by: str = "message",
        play: bool = False,
        projector: bool = False,
    ) -> None:
        check_detail_level(kind, by)
        self.cluster = require_cluster(cluster, kind.name)
        self.kind = kind
        self.options = options
        self.by = by
        self.alert = ""
        self.drawn_controls: dict[str, Control] = {}
        # Once a control has run a command, the command line stays, and with it Undo.
        self.has_acted = False
        self.projector = projector
        self.pinned = False
        # The width of the page. Pictures are drawn to fit it.
        self.width: float = WIDTH
        # `twin` is the latest fork of this view, and `origin` is the view that this one was forked
        # from.
        self.twin: View | None = None
        self.origin: View | None = None
        self.game = QuizSession(kind.play or NEXT_ACTOR_QUIZ) if play else None
        self._stops = {}
        self._swept: tuple[Any, dict[str, Any]] | None = None
        self._since: tuple[Any, Picture] | None = None
        self.desk = get_desk(cluster)
        self.cursor = Cursor(0, 0)
        with lock_of(cluster):
            self.desk.join(self)
            get_journal(cluster).mark_start()
            moved = self.desk.event is not None and len(cluster.trace) != self.desk.size
            if moved:
                # A cell has advanced the cluster since the user moved into the past, so show the
                # present.
                self.desk.event = None
            self.follow(self.desk.event)
            if moved:
                self.desk.on_view_moved(self)
            if self.game is not None:
                self.game.begin(self)

    def fork(self) -> View:
        """Open the same view on an independent copy of the cluster, from the moment shown.

        Returns:
            The new view. Its `cluster` attribute is the copy.

        Example:
            >>> result = views.cluster(c).fork()
        """
        with lock_of(self.cluster):
            return self.open_twin(self._fork_cluster())

    def _fork_cluster(self) -> Any:
        return self.cluster.fork(self.cursor.event) if self.is_past else self.cluster.fork()

    def copy_for(self, cluster: ClusterLike) -> View:
        """Create the same kind of view for a cluster."""
        by = DETAIL_LEVELS[0] if self.by == SWEEP else self.by
        return View(cluster, self.kind, dict(self.options), by=by)

    def open_twin(self, fork: ClusterLike) -> View:
        """Open this view, with its selection, on a fork of its cluster."""
        self.twin = self.copy_for(fork)
        self.twin.origin, self.twin.desk.selection = self, self.desk.selection
        get_journal(self.cluster).prepare_fork(fork)
        return self.twin

    def preview(self, commands: Sequence[str] = (), seconds: float = 0, **options: Any) -> View:
        """Run commands on a fork, and display the result in place of this view."""
        fork = self._fork_cluster()
        inherit_colors(fork, self.cluster)
        commands = [commands] if isinstance(commands, str) else commands
        for command in commands:
            output, status = run_command(fork, get_terminal(fork), command)
            if status:
                raise Refused(output.strip())
        if seconds:
            fork.run(seconds)
        get_desk(fork).selection = self.desk.selection
        twin = View(fork, self.kind, {**self.options, **options}, by=self.by)
        twin.is_preview, twin.previewed_commands = True, "\n".join(commands)
        self.show_inside(twin)
        return twin

    def forget_trace(self) -> None:
        """Show the present of a cluster that has gone back."""
        self._stops, self._swept, self._since = {}, None, None
        self.ahead, self.search, self.searched, self.alert = (0, 0), None, 0, ""
        self.follow(None)

    def rewind(self) -> View:
        """Rewind the cluster to the moment shown, and discard everything that happened later.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).rewind()
        """
        with lock_of(self.cluster):
            self.cluster.rewind(self.cursor.event)
        return self.now()

    def climb(self, by: str) -> View:
        """Change the level of detail to `message`, `decision`, `outcome` or, if supported,
        `chapter` or `sweep`.
        """
        check_detail_level(self.kind, by)
        self.by = by
        if self.game is not None:
            self.game.begin(self)
        self.desk.refresh()
        return self

    def select(self, kind: str, name: str) -> View:
        """Highlight something in all views of the cluster.

        Args:
            kind: The type of the item, such as `node`. An empty string clears the selection.
            name: The name of the item.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).select("node", "node-1")
        """
        with lock_of(self.cluster):
            if kind != "tab":
                # A tab only shows more about the selected item, so it does not change the
                # selection.
                self.desk.selection = (kind, name) if kind else None
            picked = self.kind.pick is not None and bool(kind) and self.kind.pick(self, kind, name)
            if not picked:
                self.desk.refresh()
        return self

    def deselect_deleted(self) -> None:
        """Clear the selection once its object has left the map in which the user is working.

        A Terminating pod stays selected, so that it can still be explained or force deleted.
        """
        kind, name = self.desk.selection or ("", "")
        if kind[:1].isupper() and self.kind.related and self.has_acted and self.is_present:
            events = {self.cursor.event, len(self.cluster.trace)}
            if not any(find_object(self.cluster.at(event=one), kind, name) for one in events):
                self.desk.selection = None

    def pin(self, pinned: bool | None = None) -> View:
        """Keep this view at its current moment while the other views move.

        Args:
            pinned: Whether to pin the view. The default is to toggle.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).pin()
        """
        self.pinned = not self.pinned if pinned is None else pinned
        if not self.pinned:
            self.follow(self.desk.event)
        self.refresh()
        return self

    def compare(self, since: int | None = None) -> View:
        """Mark what differs from an earlier moment, in all views.

        Args:
            since: An event ID, or None to stop comparing.

        Returns:
            This view.

        Raises:
            ValueError: There is no such event.

        Example:
            >>> result = views.cluster(c).compare(100)
        """
        if since is not None and not 0 <= require_integer(since) <= len(self.cluster.trace):
            raise Misuse(f"there is no event {since}; the last one is {len(self.cluster.trace)}")
        with lock_of(self.cluster):
            self.desk.since = since
            self.desk.refresh()
        return self

    def between(self, start: int, end: int) -> View:
        """Show the end of a period and mark what changed during it.

        Args:
            start: The ID of the first event.
            end: The ID of the last event.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).between(100, 500)
        """
        with lock_of(self.cluster):
            self.desk.since = start
            return self.jump(end)

    def guess(self, answer: str, sure: int = 1) -> View:
        """Submit the learner's answer to the current question. The next Step reveals the result."""
        if experiment := get_open_experiment(self):
            with lock_of(self.cluster):
                experiment.run(self, answer)
            return self
        if self.game is None:
            raise Misuse("this view asks no questions; create it with play=True")
        self.game.commit(answer, sure)
        self.alert = ""
        self.refresh()
        return self

    def use(self, name: str, value: Value = "") -> View:
        """Use a control, and return the view in which it took effect: in the past, a fork."""
        with lock_of(self.cluster):
            control = dispatch.find_control(self, name) or Control(name, "")
            if control.run is None:
                where = dispatch.apply_setting(self, control, value)
            else:
                where, _ = dispatch.run_control(self, control, value, dispatch.COPY)
            where.refresh()
        return where

    def descend(self, value: str) -> View:
        """Open one of a sweep's runs in a fork."""
        if self.kind.sweep is None or self.by != SWEEP:
            raise Misuse("this view is not showing a sweep; create it with by='sweep'")
        with lock_of(self.cluster):
            return self.kind.sweep.descend(self, value)

    def change(self, **options: Any) -> View:
        """Change what the view shows.

        Args:
            **options: New values for the view's options.

        Returns:
            This view.

        Example:
            >>> view = views.scheduler(c).change(pod="default/client")
        """
        self.options = {**self.options, **options}
        self._stops = {}
        self.follow(self.desk.event)
        return self

    def tick(self, seconds: float) -> View:
        """Play for a number of real seconds at normal speed, or until the next step."""
        with lock_of(self.cluster):
            self._catch_up()
            if self.searched or not playback.play_for(self, seconds):
                return self.step()
            self.alert, self.fresh = "", False
            self._share_position()
            self.desk.on_view_moved(self)
        return self

    @property
    def chapters(self) -> Chapters:
        """The chapters of the current story so far, as a list that displays as a table.

        A story is everything that follows one of your actions. Each chapter has a `title`, a `why`,
        a short `label`, a `kind`, and the IDs of its first and last events, `start` and `end`.

        Example:
            >>> _ = c.kubectl("scale deployment web --replicas=5")
            >>> views.architecture(c, by="chapter").step(2).chapters[-1].title
            'The ReplicaSet controller creates 3 new pods of web'
        """
        with lock_of(self.cluster):
            self._catch_up()
            chapters = Chapters(by_chapter.locate(self)[0])
            for index, chapter in enumerate(chapters if self.kind.stages else ()):
                text = self._describe_step(by_chapter.get_cursor(self, chapter), BY_CHAPTER)
                chapters[index] = chapter._replace(title=text["what"][:-1], why=text["why"])
            return chapters

    def _describe_step(self, cursor: Cursor, by: str) -> dict[str, str]:
        words = self.kind.words(self.kind.frame(self.cluster, cursor, self.options))
        return header.describe_words(self.cluster, cursor.focus, words, by)

    # Rendering.

    @property
    def frame(self) -> dict[str, Any]:
        """The data that the view currently shows, as a dictionary.

        The compatibility policy lists the keys that stay. The others describe the drawing, and can
        change with it.

        Example:
            >>> isinstance(views.cluster(c).frame, dict)
            True
        """
        with lock_of(self.cluster):
            self._catch_up()
            if self.by == SWEEP and self.kind.sweep is not None:
                return self._compute_sweep()
            cursor = self.cursor
            frame = self._build_frame(cursor, has_step=self._shows_messages())
            if self.kind.summarizes and (wait := headline.find_wait(self)) and wait.holder:
                frame["waits"] = [wait.to_json(get_time_ns(self.cluster.trace, cursor))]
            return frame

    def _build_frame(self, cursor: Cursor, *, has_step: bool) -> dict[str, Any]:
        options = self.options
        if self.kind.summarizes and not has_step:
            cursor = cursor._replace(focus=0, since=cursor.event, told=0)
        elif self.kind.summarizes and cursor.shows == CHAPTER:
            # The picture shows the events that the headline tells.
            events = [one for one in self._list_told_events() if one <= cursor.event]
            cursor, options = (
                cursor._replace(focus=max(events, default=0)),
                {**options, "events": events},
            )
        return self.kind.frame(self.cluster, cursor, options)

    def _list_told_events(self) -> tuple[int, ...]:
        chapters, index = by_chapter.locate(self)
        return chapters[index].events if index < len(chapters) else ()

    def _shows_messages(self) -> bool:
        """Check whether the last step belongs to the moment shown."""
        if self.cursor.shows != CHAPTER:
            return self.cursor.shows != STATE
        if self.kind.summarizes:
            return bool(self._list_told_events())
        chapters, index = by_chapter.locate(self)
        return index < len(chapters) and self.moment(self.cursor.focus) >= chapters[index].start

    def _compute_sweep(self) -> dict[str, Any]:
        """Return the outcomes of the sweep. They are computed once for each moment."""
        assert self.kind.sweep is not None
        place = (self.cursor.event, len(self.cluster.trace), repr(sorted(self.options.items())))
        if self._swept is None or self._swept[0] != place:
            self._swept = place, self.kind.sweep.frame(self)
        return self._swept[1]

    def picture(self) -> Picture:
        """Draw the picture at the cursor."""
        return self._render(self.frame)[0]

    def _render(self, frame: dict[str, Any]) -> tuple[Picture, Any]:
        if self.by == SWEEP and self.kind.sweep is not None:
            return draw_sweep(frame, self.width), describe_sweep(frame)
        picture = self.kind.draw(frame, self.width)
        if not self._shows_messages():
            picture.pieces = [
                one for one in picture.pieces if not one.way and one.kind != "message"
            ]
            picture.keys = {piece.key for piece in picture.pieces}
        return picture, self.kind.words(frame)

    def before_step(self, frame: dict[str, Any] | None = None) -> Picture | None:
        """Draw the picture to show while the step's messages travel, or return None if there is
        none.

        Pass the current `frame` if you already have it, to avoid computing it again.
        """
        if self.kind.before is None or self.by == SWEEP or not self.cursor.focus:
            return None
        with lock_of(self.cluster):
            before = self.kind.before(frame or self.frame) if self._shows_messages() else None
            return None if before is None else self.kind.draw(before, self.width)

    def state(
        self, frame: dict[str, Any] | None = None, *, has_causes: bool = True
    ) -> dict[str, Any]:
        """Return everything needed to render the view: the picture, the header and the text."""
        with lock_of(self.cluster):
            frame = frame or self.frame
            picture, words = self._render(frame)
            picture.alt = words.alt
            top = header.build_header(self, frame, words, has_causes=has_causes)
            top |= dispatch.describe_controls(self, frame, picture)
            add_experiment(top, self.owner, words)
            if self.origin is not None:
                top |= {
                    "mode": "fork",
                    "differs": find_changed_keys(self.origin.picture(), picture),
                }
                top["comparable"] = "apiserver-1" in self.cluster.world.components
            elif self.desk.since is not None and self.by != SWEEP:
                top |= self._compare_with_baseline(picture)
            return {"picture": picture, "head": top, "words": words}

    def _compare_with_baseline(self, picture: Picture) -> dict[str, Any]:
        """Find and summarize the differences from the moment that all views use as their
        baseline.
        """
        since = min(self.desk.since or 0, len(self.cluster.trace))
        place = (since, self.cursor.shows, self.desk.selection, repr(sorted(self.options.items())))
        if self._since is None or self._since[0] != place:
            then = self._build_frame(self.get_cursor_at(since), has_step=self._shows_messages())
            self._since = place, self.kind.draw(then, self.width)
        differ, lost = (
            find_changed_keys(self._since[1], picture),
            find_removed_labels(self._since[1], picture),
        )
        summary = f"Since {causes.format_clock(self.cluster, Cursor(since, since))}, "
        summary += f"{plural(len(differ), 'item')} changed" if differ else "nothing changed"
        summary += f". Removed: {join_names(lost)}." if lost else "."
        return {"differs": differ, "since": summary}

    def tables(self, words: Words) -> list[dict[str, Any]]:
        """Return the view's tables, marking the cells that the last step changed."""
        before = None if self.by == SWEEP else self.before()
        tables = words.tables
        if before is not None:
            frame = self.kind.frame(self.cluster, before, self.options)
            tables = mark_changed_cells(self.kind.words(frame).tables, tables)
        return [table.to_json() for table in tables]

    def story(self) -> str:
        """Describe the causes of the event that is shown.

        Returns:
            The causes as numbered sentences.

        Example:
            >>> result = views.cluster(c).story()
        """
        with lock_of(self.cluster):
            return causes.format_causes(self.cluster, self.cursor.focus)

    @property
    def is_past(self) -> bool:
        """Whether the view shows an earlier moment."""
        self._catch_up()
        return not self.is_present

    @property
    def is_stale(self) -> bool:
        """Whether the cluster has advanced since the view was last updated."""
        return self.desk.event is None and not self.pinned and not self.is_present

    @property
    def told(self) -> str:
        """The sentence that describes the current step, preceded by its time."""
        self._catch_up()
        cursor = self.cursor
        if self.by in (BY_CHAPTER, SWEEP):
            sentence = self.state()["head"]["sentence"]["text"]
        else:
            sentence = self._describe_step(cursor._replace(shows=STEP), self.by)["text"]
        if self.by != BY_CHAPTER:
            cursor = cursor._replace(event=cursor.focus or cursor.event, ns=0)
        return f"{causes.format_clock(self.cluster, cursor)}  {sentence}"

    @property
    def widget(self) -> Any:
        """The view as an ipywidget, for use in containers such as `HBox` and `Tab`.

        You can observe and set its traits `selection`, which is a kind and a name or None, and
        `step`, which is the ID of the last event that the picture includes.

        Raises:
            RuntimeError: anywidget is not installed.

        Example:
            >>> views.architecture(c).select("Node", "node-1").widget.selection  # doctest: +SKIP
            ('Node', 'node-1')
        """
        from kubelab.views.core import widget as live

        return live.embed(self)

    def dock(self) -> View:
        """Move the view to a JupyterLab side panel, where it stays visible while you scroll.

        Returns:
            This view.

        Example:
            >>> views.cluster(c).dock()  # doctest: +SKIP
        """
        from kubelab.views.core import widget as live

        live.dock(self)
        return self

    def _repr_mimebundle_(self, **kwargs: Any) -> dict[str, str]:
        if os.environ.get("KUBELAB_STILL"):
            self.prepare_display()
            return still.render_bundle(self.innermost.state())
        from kubelab.views.core import widget as live

        return live.show(self)

    def __repr__(self) -> str:
        return still.render_text(self.get_content().state())


def check_detail_level(kind: Kind, by: str) -> None:
    """Raise ValueError if a type of view does not support a level of detail."""
    levels = get_detail_levels(kind)
    if by not in levels:
        raise Misuse(f"by must be one of {', '.join(levels)}, got {by!r}")
