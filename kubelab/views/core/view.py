"""`View`: one kind of picture of one cluster, with a cursor that you can move.

The `stepping` package moves the cursor, the view's `Kind` provides the picture, rendering.py adds
the text around it, and widget.py displays it in a notebook.

Without `by`, the buttons step by chapter, whereas `step` and the other methods that choose a stop
take smaller steps, because a program may wait for a particular message. Each passes its size to the
player. `end`, `replay` and the methods that run the clock keep the size of the latest move.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Sequence
from copy import copy
from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.moments import warn_about_revisions
from kubelab.explain.chapters.chapter import STEP, Chapters
from kubelab.explain.past import find_object
from kubelab.network.podclient import OUTSIDE
from kubelab.sim.interface import notices
from kubelab.sim.interface.arguments import validate_number
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.interface.results import Text
from kubelab.sim.kernel import Event
from kubelab.views.core import guesses
from kubelab.views.core.arguments import (
    Misuse,
    require_cluster,
    require_integer,
    require_moment,
    resolve_pod_name,
)
from kubelab.views.core.controls import dispatch
from kubelab.views.core.controls.control import Control, Refused, Value
from kubelab.views.core.controls.journal import get_journal, get_terminal, run_command
from kubelab.views.core.cursor import Cursor, Stops
from kubelab.views.core.desk import get_desk, lock_of
from kubelab.views.core.drawing.chips import CHIP
from kubelab.views.core.drawing.picture import LINK, WIDTH, Picture
from kubelab.views.core.drawing.workload_colors import inherit_colors
from kubelab.views.core.experiment import get_open_experiment
from kubelab.views.core.exports import still
from kubelab.views.core.frames import script_failure
from kubelab.views.core.frames.choice import describe_words
from kubelab.views.core.frames.headline import Headline
from kubelab.views.core.frames.rendering import Renderer
from kubelab.views.core.frames.words import Words
from kubelab.views.core.inspection import causes
from kubelab.views.core.kind import (
    BY_CHAPTER,
    DETAIL_LEVELS,
    SWEEP,
    Kind,
    Size,
    get_detail_levels,
)
from kubelab.views.core.nesting import Nesting
from kubelab.views.core.quiz import CHOOSE, NEXT_ACTOR_QUIZ, QuizSession
from kubelab.views.core.stepping import cursors, moves, playback
from kubelab.views.core.stepping.player import Player
from kubelab.views.core.stepping.position import Position
from kubelab.views.core.stepping.results import Arrival

__all__ = ["DETAIL_LEVELS", "Kind", "View"]

# The timeout for `until`, in simulated seconds.
UNTIL_TIMEOUT_SECONDS = 600


class View(Nesting, PublicApi):
    """An interactive view of a cluster. Each button has a corresponding method.

    Most methods return the view, so that you can chain calls and display the result.

    Example:
        >>> view = views.cluster(c).first().step(2)
    """

    _internal: tuple[str, ...] = (
        "act",
        "alert",
        "before_step",
        "by",
        "click",
        "climb",
        "copy_for",
        "cursor",
        "descend",
        "deselect_deleted",
        "desk",
        "drawn_controls",
        "duplicate",
        "follows_story",
        "forget_trace",
        "game",
        "go_to",
        "go_to_chapter",
        "guess",
        "has_acted",
        "is_past",
        "is_plain",
        "is_present",
        "is_stale",
        "kind",
        "live",
        "open_twin",
        "options",
        "origin",
        "parts",
        "picture",
        "pinned",
        "play_once",
        "player",
        "position",
        "preview",
        "show_preview",
        "projector",
        "refresh",
        "scrub",
        "set_button_size",
        "state",
        "step_once",
        "step_size",
        "stops",
        "tables",
        "told",
        "twin",
        "use",
        "width",
    )

    def __init__(
        self,
        cluster: ClusterLike,
        kind: Kind,
        options: dict[str, Any],
        *,
        by: str | None = "message",
        python_by: str = "message",
        play: bool = False,
        projector: bool = False,
    ) -> None:
        if by is not None:
            button_size, python_by = Size(by), BY_CHAPTER
        else:
            # A quiz asks about the small steps.
            button_size = Size(python_by) if play else Size(BY_CHAPTER, is_plain=True)
        check_detail_level(kind, button_size.by)
        self.cluster: Any = require_cluster(cluster)
        self.kind = kind
        self.options = options
        self.alert = ""
        self.drawn_controls: dict[str, Control] = {}
        # Once a control has run a command, the command line stays, and with it Undo.
        self.has_acted = False
        self.projector = projector
        self._follows_story = False
        # The width of the page. Pictures are drawn to fit it.
        self.width: float = WIDTH
        # `twin` is the latest fork of this view, and `origin` is the view that this one was forked
        # from.
        self.twin: View | None = None
        self.origin: View | None = None
        self.game = QuizSession(kind.play or NEXT_ACTOR_QUIZ) if play else None
        self._stops: dict[str, Stops] = {}
        # The options with which the stops of each step size were selected.
        self._stop_options: dict[str, object] = {}
        self._renderer = Renderer(self)
        self.player = Player(self, button_size, python_by)
        with lock_of(cluster):
            self.desk = get_desk(cluster)
            self.desk.join(self)
            get_journal(cluster).mark_start()
            # If a cell has advanced the cluster since the user went back, show the present.
            leaves_past = self.position.is_past and self.position.is_outdated
            if self.position.is_outdated:
                self.position.reset()
            self.player.follow()
            if leaves_past:
                self.desk.on_view_moved(self)
            if self.game is not None:
                self.game.begin(self)

    # Where the view is.

    @property
    def by(self) -> str:
        """The size of the latest move. Setting it has the effect of the argument `by`."""
        return self.player.size.by

    @by.setter
    def by(self, by: str) -> None:
        self.player.size = self.player.button_size = Size(by)
        self.player.python_by = BY_CHAPTER

    @property
    def is_plain(self) -> bool:
        return self.player.size.is_plain

    @property
    def position(self) -> Position:
        """The position that the view shares with the others, unless it is pinned."""
        return self.player.position

    @property
    def cursor(self) -> Cursor:
        """What this view shows of the position. Setting it moves no other view."""
        return self.player.arrival.cursor

    @cursor.setter
    def cursor(self, cursor: Cursor) -> None:
        self.player.arrival = self.player.arrival._replace(cursor=cursor)
        self.player.detour = None

    @property
    def pinned(self) -> bool:
        return self.player.pinned_position is not None

    @pinned.setter
    def pinned(self, pinned: bool) -> None:
        self.player.pinned_position = copy(self.position) if pinned else None

    @property
    def follows_story(self) -> bool:
        """Whether the view shows the story's subject, and its steps end when the story does.

        A tab does, and so does a plain view that has been given no subject. The chapters of a view
        with an action are the story's until it has something to act on.
        """
        kind = self.kind
        if self._follows_story or kind.is_general is None or not kind.is_general(self.options):
            return self._follows_story
        return self.is_plain or bool(kind.action and self.by == BY_CHAPTER and not self.game)

    @follows_story.setter
    def follows_story(self, follows_story: bool) -> None:
        self._follows_story = follows_story

    @property
    def is_present(self) -> bool:
        """Whether the user has seen nothing newer than what the view shows."""
        return self.position.is_present(self.player.shared.event)

    @property
    def is_past(self) -> bool:
        """Whether the view shows an earlier moment."""
        self.player.catch_up()
        return not self.is_present

    @property
    def is_stale(self) -> bool:
        """Whether the position or the present has moved since the view was last updated."""
        position = self.position
        is_behind = position.is_outdated and not position.is_past
        return not self.pinned and (is_behind or self.player.shared != position.cursor)

    @property
    def step_size(self) -> str:
        """The level of detail of the view's stops. Chapters and sweeps are built on top of one."""
        if self.by == BY_CHAPTER:
            return self.player.stepper.stop_size
        return "outcome" if self.by == SWEEP else self.by

    @property
    def stops(self) -> Stops:
        """The up-to-date stops for the current level of detail."""
        stops = self._stops.get(self.step_size)
        if stops is None:
            kind, options = self.kind, self.options
            by = self.step_size
            stops = Stops(lambda: kind.matters(self.cluster, by, options))
            self._stops[by], self._stop_options[by] = stops, options
        stops.update(self.cluster.trace)
        return stops

    def parts(self, event: int) -> int:
        """Return the number of parts in which an event is shown."""
        if not event or self.kind.parts is None:
            return 1
        return max(self.kind.parts(self.cluster, self.cluster.trace[event - 1], self.options), 1)

    # The player.

    def step(self, n: int = 1) -> View:
        """Step forward, advancing the cluster if the view is at the present.

        Without `by`, a step is a decision on the map and in the cluster, controllers and owners
        views, a stage in the API server view, and a message in the scheduler, etcd, DNS, kubelet,
        traffic and Raft views. The buttons still step by chapter. Only `by` and Step size in the
        menu change them, and this method then follows them to any other size.

        With `play=True`, the buttons take the small steps too, as they do in the Raft view of an
        `EtcdCluster` that has only been started. A question has its own steps for both.

        Args:
            n: The number of steps.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).step(2)
        """
        return self._advance(View.step_once, require_integer(n))

    def _advance(self, move: Callable[[View], None], count: int, size: Size | None = None) -> View:
        """Repeat a forward move for Python. A workbench passes the size for its tab."""
        with self.player.moving(keeps_quiz=True):
            self.player.prepare_step(size or self.player.python_size)
            for _ in range(count):
                move(self)
        return self

    def _move(self, move: Callable[[View], object], size: Size | None = None) -> View:
        """Make any other move for Python."""
        with self.player.moving():
            self.player.set_size(size or self.player.python_size)
            move(self)
        return self

    def step_once(self) -> None:
        if experiment := get_open_experiment(self):
            experiment.run(self)
        elif self.game is not None and self.game.is_open():
            self.alert = CHOOSE
        else:
            self.player.step()
            if self.game is not None and not self.player.pending:
                self.game.on_step(self)

    def back(self, n: int = 1) -> View:
        """Step backward. The cluster itself is not rewound.

        Args:
            n: The number of steps.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).back(2)
        """
        count = require_integer(n)

        def go_back(view: View) -> None:
            for _ in range(count):
                view.player.back()

        return self._move(go_back)

    def end(self) -> View:
        """Skip to the end of the story, advancing the cluster as far as that takes.

        Unlike the End button, this also lets the unfinished work of earlier actions run its course.

        After an edit to the Corefile, both run until CoreDNS has reloaded it, which takes up to two
        simulated minutes.

        The ending names a fault that holds up your action, even an earlier one, and says why an app
        is still stuck after an attempted repair. Faults and loads that decide nothing are listed
        under Details. Counts of Ready pods are those in the API.

        Returns:
            This view.

        Example:
            >>> result = views.architecture(c, by="chapter").end()
        """
        if self.by == SWEEP or self.game is not None:
            with self.player.moving(keeps_quiz=True):
                self.step_once()
            return self
        with self.player.moving():
            if experiment := get_open_experiment(self):
                experiment.run(self)
            self.player.end()
        return self

    def play(self, seconds: float = 1) -> View:
        """Let the clock run through a wait as Play does, or take the next step if it is due.

        Args:
            seconds: The playing time at normal speed, at which no wait takes more than ten seconds.

        Returns:
            This view.

        Raises:
            ValueError: `seconds` is negative.

        Example:
            >>> result = views.architecture(c, by="chapter").play(2)
        """
        validate_number(seconds, "seconds")
        return self._advance(lambda view: view.play_once(seconds), 1)

    def play_once(self, seconds: float) -> None:
        if self.player.pending or not playback.play_for(self, seconds):
            self.step_once()

    def first(self) -> View:
        """Go to the beginning of the history.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).first()
        """
        return self._go(moves.go_to_first)

    def mine(self) -> View:
        """Go to your most recent action, so that you can step through its effects.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).mine()
        """
        return self._go(moves.go_to_last_action)

    def replay(self) -> View:
        """Go to the first step of what the view shows, so that you can step through it again.

        The steps of a scheduler, DNS or etcd view cover what it draws or lists, back to the
        previous view or the fork. Repeats are folded to stay within 20 steps. A tab, a question, a
        task and a view that you gave a subject keep to one story or subject. A fork keeps the
        divisions between stories, and a rewind drops the later ones.

        If a cell checks its last change with requests or lookups, the etcd, controllers, owners,
        kubelet and Raft views still step through that change. The map, the workbench and a view
        with `by` tell the request instead.

        Returns:
            This view.

        Example:
            >>> result = views.architecture(c, by="chapter").replay().step()
        """
        return self.go_to(moves.replay)

    def open_chapter(self, index: int) -> View:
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
        player = self.player
        with player.moving():
            player.set_size(player.button_size)
            player.open_step(moves.go_to_chapter(self, index, moves.list_seen_steps(self)))
            if self.by != BY_CHAPTER:
                return self
            # Smaller steps have no tour, so they number only the chapters of one subject or story.
            chapters, index = player.stepper.locate()
            is_write = self.cursor.is_brief and not self.kind.stages
            if player.python_by == BY_CHAPTER:
                player.python_by = self.step_size
            player.size = player.python_size
            # A single write has no smaller steps, and the story may count it as its ending.
            if index < len(chapters) and not is_write:
                player.open_step(moves.go_to_chapter(self, index))
        return self

    def go_to_chapter(self, index: int) -> View:
        """Go to a chapter on the track, which may be that of Python's steps, as a click does."""
        with self.player.moving():
            track = moves.list_track(self)
            self.player.size = self.player.button_size
            self.player.open_step(moves.go_to_chapter(self, index, track))
        return self

    def now(self) -> View:
        """Return to the present.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).now()
        """
        with self.player.moving():
            self.player.go_to_present()
        return self

    @warn_about_revisions(event="revision")
    def jump(self, event: int | Event | None = None, *, revision: int | None = None) -> View:
        """Go to an event.

        Args:
            event: The event or its ID.
            revision: An etcd revision, instead of an event.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).jump(revision=100)
        """
        number = require_moment(self.cluster, event, revision, "revision")
        return self._go(lambda view: moves.go_to_event(view, number))

    def scrub(self, event: int) -> View:
        """Go to one of the view's stops."""
        return self._go(lambda view: Arrival(cursors.at_stop(view, event)))

    def run(self, seconds: float) -> View:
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
        return self._run_cluster(lambda: self.cluster.run(seconds))

    def settle(self) -> View:
        """Advance the cluster until only periodic work remains.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).settle()
        """
        return self._run_cluster(self.cluster.settle)

    def until(self, condition: Any) -> View:
        """Advance the cluster until a condition is true.

        Args:
            condition: A condition, as for `Cluster.run_until`.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).until("pod/client condition=Ready")
        """
        return self._run_cluster(
            lambda: self.cluster.run_until(condition, UNTIL_TIMEOUT_SECONDS),
            f"{condition} is still not true after {UNTIL_TIMEOUT_SECONDS} simulated seconds.",
        )

    def act(self) -> View:
        """Run the action of the view's own button."""
        return self._move(lambda view: view.player.act())

    def _go(self, find: Callable[[View], Arrival]) -> View:
        return self._move(lambda view: view.player.open_step(find(view)))

    def go_to(self, find: Callable[[View], Arrival]) -> View:
        """Go to the step that a function finds, in the size of the latest move."""
        with self.player.moving():
            self.player.open_step(find(self))
        return self

    def _run_cluster(self, run: Callable[[], object], failure: str = "") -> View:
        with self.player.moving():
            size = len(self.cluster.trace)
            self.stops.mark(size)
            result = run()
            self.cluster.history.note_wait(size)
            self.player.go_to_present()
            self.alert = "" if result else failure
        return self

    # Forks, settings and controls.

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
        size = self.player.button_size
        by = DETAIL_LEVELS[0] if size.by == SWEEP else size.by
        is_plain = size.is_plain and by == BY_CHAPTER
        twin = View(cluster, self.kind, dict(self.options), by=None if is_plain else by)
        twin.player.python_by = self.player.python_by
        if self.kind.stepper.has_one_request:
            twin.player.narrow = self.player.narrow
        return twin

    def duplicate(self, cluster: ClusterLike) -> View:
        """Copy this view at its current step, for a cluster that has the same past."""
        twin = copy(self)
        twin.cluster, twin.desk = cluster, get_desk(cluster)
        twin.options, twin.game = dict(self.options), copy(self.game)
        twin.live = twin.inner = twin.outer = twin.twin = None
        twin.drawn_controls, twin._stops, twin._stop_options = {}, {}, {}
        twin._renderer, twin.player = Renderer(twin), self.player.copy_for(twin)
        twin.desk.join(twin)
        return twin

    def open_twin(self, fork: ClusterLike) -> View:
        """Open this view, with its selection, on a fork of its cluster."""
        self.twin = self.copy_for(fork)
        self.twin.follows_story = self._follows_story
        self.twin.origin = self
        self.twin.desk.adopt_click(self.desk.click)
        get_journal(self.cluster).prepare_fork(fork)
        return self.twin

    def preview(self, commands: Sequence[str] = (), seconds: float = 0, **options: Any) -> View:
        """Run commands on a fork, and display the result in place of this view."""
        fork = self._fork_cluster()
        commands = [commands] if isinstance(commands, str) else commands
        for command in commands:
            output, status = run_command(fork, get_terminal(fork), command)
            if status:
                raise Refused(output.strip())
        if seconds:
            fork.run(seconds)
        return self.show_preview(fork, commands, **options)

    def show_preview(self, fork: ClusterLike, commands: Sequence[str], **options: Any) -> View:
        """Display a fork in place of this view, as the result that some commands would have."""
        inherit_colors(fork, self.cluster)
        get_desk(fork).adopt_click(self.desk.click)
        twin = View(fork, self.kind, {**self.options, **options}, by=self.by)
        twin.is_preview, twin.previewed_commands = True, "\n".join(commands)
        self.show_inside(twin)
        return twin

    def forget_trace(self) -> None:
        """Show the present of a cluster that has gone back."""
        if any(self._stop_options[by] != self.options for by in self._stops):
            self._stops = {}
        self._renderer, self.alert = Renderer(self), ""
        if self.pinned:
            self.position.reset()
        self.player.follow()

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
        """Change the size of a step for the buttons and for Python, as the argument `by` does."""
        check_detail_level(self.kind, by)
        self.by = by
        return self.set_button_size(by)

    def set_button_size(self, by: str) -> View:
        """Carry out the choice in the menu Step size."""
        check_detail_level(self.kind, by)
        player = self.player
        player.size = player.button_size = player.button_size._replace(by=by)
        player.forget_steps()
        if self.game is not None:
            self.game.begin(self)
        self.desk.refresh()
        self.bring_output()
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
        self.click(kind, name)
        self.bring_output()
        return self

    def click(self, kind: str, name: str) -> None:
        """Handle a click on an item of this view's own picture. No host overrides this."""
        with lock_of(self.cluster):
            if kind != LINK:
                self.desk.selection = (kind, name) if kind else None
            picked = self.kind.pick is not None and bool(kind) and self.kind.pick(self, kind, name)
            if kind == CHIP:
                self.player.tour.chosen = Arrival(self.cursor, self.player.shared)
            if not picked:
                self.desk.refresh()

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
            self.player.follow()
        self.refresh()
        self.bring_output()
        return self

    @warn_about_revisions(since="revision")
    def compare(self, since: int | Event | None = None, *, revision: int | None = None) -> View:
        """Mark what differs from an earlier moment, in all views.

        Args:
            since: An event or its ID, or None to stop comparing.
            revision: An etcd revision, instead of an event.

        Returns:
            This view.

        Raises:
            ValueError: There is no such event.

        Example:
            >>> result = views.cluster(c).compare(revision=100)
        """
        number = None
        if since is not None or revision is not None:
            number = require_moment(self.cluster, since, revision, "revision")
            if not 0 <= number <= len(self.cluster.trace):
                raise Misuse(
                    f"there is no event {number}; the last one is {len(self.cluster.trace)}"
                )
        with lock_of(self.cluster):
            self.desk.since = number
            self.desk.refresh()
        self.bring_output()
        return self

    @warn_about_revisions(start="start_revision", end="end_revision")
    def between(
        self,
        start: int | Event | None = None,
        end: int | Event | None = None,
        *,
        start_revision: int | None = None,
        end_revision: int | None = None,
    ) -> View:
        """Show the end of a period and mark what changed during it.

        Args:
            start: The first event or its ID.
            end: The last event or its ID.
            start_revision: An etcd revision, instead of `start`.
            end_revision: An etcd revision, instead of `end`.

        Returns:
            This view.

        Example:
            >>> result = views.cluster(c).between(start_revision=100, end_revision=c.revision)
        """
        with lock_of(self.cluster):
            end = require_moment(self.cluster, end, end_revision, "end_revision")
            if start is None and start_revision is None:
                self.desk.since = None
            else:
                self.desk.since = require_moment(
                    self.cluster, start, start_revision, "start_revision"
                )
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
        self.bring_output()
        return self

    def use(self, name: str, value: Value = "") -> View:
        """Use a control from Python, and return the view in which it took effect."""
        with lock_of(self.cluster):
            self.player.set_size(self.player.python_size)
            where = dispatch.use_control(self, name, value)
        self.bring_output()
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
        self.player.follow_action()
        if options.get("pod") not in (None, "", OUTSIDE) and notices.is_called_by_user():
            options["pod"] = resolve_pod_name(self.cluster, options["pod"])
        self.options = {**self.options, **options}
        self._stops = {}
        self.player.catch_up()
        self.player.show_subject()
        if notices.is_called_by_user():
            self.bring_output()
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
        return self._list_chapters()

    def _list_chapters(self) -> Chapters:
        with self.player.reading(self.player.button_size):
            steps = moves.list_seen_steps(self)
            chapters = Chapters(steps.chapters)
            has_own_steps = moves.shows_stage(self) or self.player.tour.covers_view()
            for index, chapter in enumerate(chapters if has_own_steps else ()):
                cursor = steps.find(index).cursor
                if cursor.shows != STEP:
                    continue
                step = Headline.from_parts(self._describe_step(cursor, BY_CHAPTER))
                chapters[index] = chapter._replace(title=step.what, why=step.split_lines()[1])
            if chapters:
                chapters[-1] = script_failure.add_to_ending(self, chapters[-1])
            return chapters

    def _describe_step(self, cursor: Cursor, by: str) -> dict[str, str]:
        words = self.kind.words(self.kind.frame(self.cluster, cursor, self.options))
        return describe_words(self.cluster, cursor.focus, words, by)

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
            self.player.catch_up()
            return self._renderer.build_frame()

    def picture(self) -> Picture:
        """Draw the picture at the cursor."""
        return self._renderer.render(self.frame)[0]

    def before_step(self, frame: dict[str, Any] | None = None) -> Picture | None:
        return self._renderer.draw_before_step(frame)

    def state(
        self, frame: dict[str, Any] | None = None, *, has_causes: bool = True
    ) -> dict[str, Any]:
        return self._renderer.build_state(frame, has_causes=has_causes)

    def tables(self, words: Words) -> list[dict[str, Any]]:
        return self._renderer.build_tables(words)

    def story(self) -> str:
        """Describe the causes of the event that is shown.

        Returns:
            The causes as numbered sentences.

        Example:
            >>> result = views.cluster(c).story()
        """
        with lock_of(self.cluster):
            return Text(causes.format_causes(self.cluster, self.get_content().cursor.focus))

    @property
    def told(self) -> str:
        """The sentence that describes the current step, preceded by its time."""
        if self.open_tab is not self:
            return self.open_tab.told
        self.player.catch_up()
        cursor = self.cursor
        # Even with smaller steps, a tab can show a chapter, such as the action or the ending.
        is_chapter = self.is_tab and cursor.chapter is not None
        if self.by in (BY_CHAPTER, SWEEP) or is_chapter:
            sentence = self.state()["head"]["sentence"]["text"]
        else:
            sentence = self._describe_step(cursor._replace(shows=STEP), self.by)["text"]
        if self.by != BY_CHAPTER and not is_chapter:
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
        from kubelab.views.core.widgets import widget as live

        return live.embed(self)

    def dock(self) -> View:
        """Move the view to a JupyterLab side panel, where it stays visible while you scroll.

        Returns:
            This view.

        Example:
            >>> views.cluster(c).dock()  # doctest: +SKIP
        """
        from kubelab.views.core.widgets import widget as live

        live.dock(self)
        return self

    def _repr_mimebundle_(self, **kwargs: Any) -> dict[str, str]:
        self.prepare_display()
        self.note_display()
        if mode := os.environ.get("KUBELAB_STILL"):
            # A published page has no cell to run, unlike the course's notebooks with their outputs.
            note = still.STILL_NOTE if mode == still.FOR_NOTEBOOK else ""
            return still.render_bundle(self.follow_terminal().innermost.state(), note)
        from kubelab.views.core.widgets import widget as live

        return live.show(self)

    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> object:
            advice = guesses.suggest_for_guess(name)
            if not advice:
                return object.__getattribute__(self, name)
            # Without a `name`, Python adds no guess of its own.
            raise AttributeError(f"a view has no {name!r}; {advice}", name=None)

    def __repr__(self) -> str:
        if guesses.is_rejected_by_container(sys._getframe(1)):
            return f"of kubelab; {guesses.WIDGET_ADVICE}"
        return still.render_text(self.open_tab.state())


def check_detail_level(kind: Kind, by: str) -> None:
    """Raise ValueError if a type of view does not support a level of detail."""
    levels = get_detail_levels(kind)
    if by not in levels:
        raise Misuse(f"by must be one of {', '.join(levels)}, got {by!r}")
