"""Display a view in a notebook, with anywidget.

The page starts with the whole picture, and then receives numbered updates that contain only the
changed pieces. If it misses an update, it asks for the whole picture again. Callbacks may run on a
different thread than cells, so they hold the cluster's lock. Errors are shown in the view, because
a callback's traceback would not be visible.

If anywidget is not installed or KUBELAB_STILL is set, only the static form is displayed.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from copy import copy as shallow_copy
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from kubelab.sim.host import optional, reruns
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.views.core import forks
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.controls.dispatch import describe_console
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.controls.long_wait import LongWait
from kubelab.views.core.controls.manifest_files import find_saved_path
from kubelab.views.core.controls.plain import PLAIN_CONTROL
from kubelab.views.core.controls.remedies import end_outdated_preview
from kubelab.views.core.desk import list_desks, lock_of
from kubelab.views.core.drawing.names import use_names_of
from kubelab.views.core.drawing.picture import Picture, diff_order, diff_pieces
from kubelab.views.core.errors import describe_internal_error, is_internal
from kubelab.views.core.exports import still
from kubelab.views.core.inspection import causes
from kubelab.views.core.inspection.yaml_panel import describe_yaml
from kubelab.views.core.stepping import outcome
from kubelab.views.core.widgets import commands, earlier_output, on_detour, page
from kubelab.views.core.widgets.bookmark import (
    GONE,
    Bookmark,
    iter_bookmarks,
    list_companions,
    pin_earlier_outputs,
    take_bookmark,
)
from kubelab.views.core.widgets.following import IS_FOLLOWING, Follower, follow_if_served
from kubelab.views.core.widgets.saved_output import (
    RESUME_ADVICE,
    Still,
    advise_on_cluster,
    define_widget,
)
from kubelab.views.core.widgets.task_pane import TERMINAL_FIELDS

if TYPE_CHECKING:
    from kubelab.views.core.view import View

NOT_SAVED = "This view is not saved in the notebook, because the experiment read a hidden file."
MAX_ERROR_LENGTH = 2000
# A long Step redraws the page after this many events, which keeps a large cluster responsive.
MAX_EVENTS_PER_UPDATE = 1_000
REDRAWING_COMMANDS = ("here", "fit", "whole")
# Any other command stops a long wait.
WAITING_COMMANDS = (*REDRAWING_COMMANDS, "wait", "open", "explain", "complete", "check")
# Any other command moves the output's bookmark to what the output then shows.
READING_COMMANDS = (
    *REDRAWING_COMMANDS,
    *earlier_output.SESSION_COMMANDS,
    *("open", "explain", "save", "story"),
)

_HOOKED: list[bool] = []


@lru_cache(maxsize=1)
def get_widget_class() -> Any:
    """Return the widget class, or None if anywidget is not installed."""
    base = define_widget(page.load_module(), page.load_stylesheet())
    if base is None:
        return None
    import traitlets

    text = traitlets.Unicode
    selection = traitlets.Tuple(text(), text(), default_value=None, allow_none=True)
    return type(base.__name__, (base,), {"selection": selection, "step": traitlets.Int()})


def show(view: View) -> dict[str, str]:
    """Return the display data for a view's widget, or for its static form without anywidget."""
    if get_widget_class() is None:
        return still.render_bundle(view.follow_terminal().innermost.state())
    _forget_closed_widget(view)
    _leave_earlier_outputs(view)
    is_new = view.live is None
    live = _connect(view)
    reruns.track_output(live)
    live.hold_picture(redraws=not is_new)
    live.bookmark = take_bookmark(live)
    if live.still is None:
        is_task = get_journal(view.cluster).is_task
        advice = RESUME_ADVICE if is_task else advise_on_cluster(view.cluster)
        live.still = Still(live.widget, live.render_still, advice)
    return live.still.show()


def embed(view: View) -> Any:
    """Return a view's widget for a container. Raises RuntimeError without anywidget."""
    optional.require("anywidget", "view.widget", RuntimeError)
    _forget_closed_widget(view)
    if view.live is None or not view.live.is_embedded:
        _leave_earlier_outputs(view)
    live = _connect(view)
    if not live.is_embedded:
        live.is_embedded = True
        live.widget.embedded_still = live.render_still()["text/html"]
        view.note_display()
        reruns.track_output(live)
    return live.widget


def _forget_closed_widget(view: View) -> None:
    """Let a view have a new widget if the user has closed its own."""
    if view.live is not None and getattr(view.live.widget, "comm", True) is None:
        view.live.close()


def _leave_earlier_outputs(view: View) -> None:
    """Prepare to display a view. If an output of its own stays behind, it needs a new widget."""
    pin_earlier_outputs(view.follow_terminal())
    if view.live is not None and view.live.is_earlier:
        view.live.release_source()


def _connect(view: View) -> LiveView:
    if view.live is None:
        for each in (view, view.innermost):
            each.desk.join(each)
        view.live = LiveView(view, get_widget_class()())
        view.live.link_traits()
    _install_cell_hook()
    live: LiveView = view.live
    live.follow_terminal()
    return live


class LiveView:
    """The kernel side of a view's widget. It tracks what was sent, and handles commands."""

    def __init__(self, view: View, widget: Any, *, in_notebook: bool = True) -> None:
        view.prepare_display()
        # Only in a notebook can a typed command name the computer's files.
        self.in_notebook = in_notebook
        # The view that Python holds, and the one that shows the cluster that kubectl uses.
        self.source, self.following = view, view.follow_terminal()
        # The view that is displayed: the one that follows, or else the bookmark's pinned copy.
        self.root = self.following
        self.bookmark: Bookmark | None = None
        self._shows_gone = False
        if self.root is not view:
            self.root.live = self
        # What the answer to the current command holds besides the picture.
        self.reply: dict[str, Any] = {}
        self.is_answering = self._is_outdated = False
        self._screen = ""
        self.wait: LongWait | None = None
        # The values that the widget's traits last had, or None if they are not linked.
        self._traits: dict[str, object] | None = None
        self.widget = widget
        self.number = 0
        self.sent: dict[str, Any] = {}
        # Whether the user has taken the widget, to put it into a container.
        self.is_embedded = False
        # The number of pages that display the view, and whether the last of them has removed it.
        self.pages, self.left = 0, False
        # The sections that are open. A step sends `why`, `tables`, `passed` and `yaml` only then.
        self.opened: dict[str, bool] = {}
        # The selected item and the line of its YAML that the user has asked about.
        self.explained: tuple[tuple[str, str] | None, str] = None, ""
        self.panel: Any = None
        # The output that the notebook saves, and the state that was last drawn, which it shows.
        self.still: Still | None = None
        self.state: dict[str, Any] = {}
        self._held_picture: dict[str, str] | None = None
        self._first_width = view.width
        # The width of the small picture that the page shows beside a file, or 0.
        self._small_width = 0.0
        self._sent_task: dict[str, object] = {}
        self._is_task_outdated = False
        self.follower = Follower(self)
        widget.on_msg(self.received)
        task = {"task": view.task_pane.describe()} if view.task_pane else {}
        widget.whole = self.build_full_update() | task

    @property
    def view(self) -> View:
        """The view that is displayed, which can be a tab, a what-if or a preview."""
        return self.root.innermost

    @property
    def is_in_use(self) -> bool:
        """Whether a container may be showing the widget, in any cell."""
        return self.is_embedded and not self.left

    def follow_terminal(self) -> None:
        """Display the cluster that kubectl uses now."""
        root = self.source.follow_terminal()
        was_earlier, self.following = self.is_earlier, root
        if root is not self.root and not was_earlier:
            self.display(root)

    @property
    def is_earlier(self) -> bool:
        """Whether the output has stopped following its cluster, and shows its bookmark."""
        return self.root is not self.following

    def display(self, root: View) -> None:
        """Display another view in this widget."""
        root.resize(self.root.width, has_large_text=self.root.has_large_text)
        if self.root is not self.source:
            self.root.live = None
        self.root, root.live = root, self
        self.refresh()

    def follow_python(self) -> None:
        """Show the view that Python has moved, and remember where it is."""
        if self.is_earlier:
            self.display(self.following)
        self._move_bookmarks()

    def release_source(self) -> None:
        """Go on with a copy of Python's view, so that the view can have another output."""
        source, twin = self.source, self.source.duplicate(self.source.cluster)
        source.resize(self._first_width)
        self.source = self.following = twin
        source.live, twin.live = None, self

    def _move_bookmarks(self) -> None:
        """Remember where the user has left this output, and those that have moved with it."""
        if self.bookmark is None or self.is_earlier:
            return
        self.bookmark = take_bookmark(self)
        for other, _ in list_companions(self):
            other.bookmark = take_bookmark(other)

    def check_history(self) -> None:
        """Redraw an earlier output if its story has been undone or redone."""
        if self.is_earlier and self.bookmark and self.bookmark.is_gone != self._shows_gone:
            self.refresh()

    def link_traits(self) -> None:
        """Keep the widget's `selection` and `step` in agreement with the view."""
        self._traits = {}
        self._update_traits()
        self.widget.observe(self._on_trait_changed, ["selection", "step"])

    def _update_traits(self) -> None:
        for name in () if self._traits is None else ("selection", "step"):
            # An observer of the first trait may have moved the view.
            view = self.view.owner
            self._traits = {"selection": view.desk.selection, "step": view.player.shared.event}
            setattr(self.widget, name, self._traits[name])

    def _on_trait_changed(self, change: dict[str, Any]) -> None:
        if self._traits is None or change["new"] == self._traits[change["name"]]:
            return
        try:
            if change["name"] == "step":
                self.view.owner.jump(change["new"])
            else:
                self.view.owner.select(*(change["new"] or ("", "")))
        finally:
            self._update_traits()

    @pause_gc()
    def build_full_update(self) -> dict[str, Any]:
        """Build a numbered update that contains the complete picture."""
        frame = self.view.frame if self._small_width else None
        state = self.state = self.view.state(frame)
        self.sent = {}
        return self._update(self._choose_picture(frame), self.build_header(state)) | {"base": 0}

    def _choose_picture(self, frame: dict[str, object] | None) -> Picture:
        draw_small = self.view.kind.draw_small
        if frame and draw_small and self._small_width:
            with lock_of(self.view.cluster), use_names_of(self.view.cluster):
                return draw_small(frame, self._small_width)
        picture: Picture = self.state["picture"]
        return picture

    def build_update(self) -> dict[str, Any]:
        """Build the next update. For a new step, also include the picture before the step."""
        frame = self.view.frame
        state = self.state = self.view.state(frame, has_causes=bool(self.opened.get("why")))
        out: dict[str, Any] = {}
        shows_messages = self.view.player.is_fresh and not self._small_width
        before = self.view.before_step(frame) if shows_messages else None
        self.view.player.is_fresh = False
        if before is not None:
            out["start"] = self._update(before, {})
        out["update"] = self._update(self._choose_picture(frame), self.build_header(state))
        return out

    def _build_failure(self, error: Exception) -> dict[str, object]:
        """Replace a picture that cannot be drawn, and keep the tabs and the command line going."""
        alert = str(error) if isinstance(error, Misuse) else describe_internal_error(error)
        head = self.state["head"] | self.root.describe_tabs()
        head |= {
            "alert": alert,
            "searching": False,
            "is_waiting": self.wait is not None,
            **self._describe_copies(),
            "tables": [],
            "headline": [[], []],
            "controls": {"header": head["controls"].get("header", [])},
            "console": describe_console(self.view.owner, ""),
        }
        blank = shallow_copy(self.state["picture"])
        blank.pieces, self.sent = [], {}
        return {"update": self._update(blank, head) | {"base": 0}, "alert": alert}

    @property
    def can_leave(self) -> bool:
        """Whether a fork, a preview or another view stands in for the view or its tab."""
        return self.view is not self.root and not (self.view.is_tab and self.view.origin is None)

    def _describe_copies(self) -> dict[str, object]:
        return {
            "can_leave": self.can_leave,
            "leaves": forks.name_departure(self),
            "copy": forks.name_copy(self),
            "forks": forks.describe_kept(self),
        }

    def _update(self, picture: Picture, head: dict[str, Any]) -> dict[str, Any]:
        """Build an update with the pieces that changed and the number of the update that it
        follows.
        """
        pieces = {piece.key: piece for piece in picture.pieces if piece.kind != PLAIN_CONTROL}
        if self.root.task_pane and self.root.task_pane.has_only_terminal:
            pieces, head = {}, {key: head[key] for key in TERMINAL_FIELDS if key in head}
        changed = diff_pieces(self.sent, pieces)
        order = diff_order(list(self.sent), list(pieces)) if self.sent else {"order": list(pieces)}
        self.number += 1
        self.sent = pieces
        return {
            "number": self.number,
            "base": self.number - 1,
            "width": picture.width,
            "height": picture.height,
            "changed": changed,
            "head": head,
            **order,
        }

    def build_header(self, state: dict[str, Any]) -> dict[str, Any]:
        """Return the header, including the contents of the sections that are open."""
        tables = self.view.tables(state["words"]) if self.opened.get("tables") else []
        head = {**state["head"], "tables": tables, **self.root.describe_tabs()}
        head["is_waiting"] = self.wait is not None
        head |= self._describe_copies()
        if self.root.task_pane and not self.root.task_pane.has_only_terminal:
            head["pending"] = self._describe_pending()
        if self.is_earlier and self.bookmark is not None:
            self._shows_gone = self.bookmark.is_gone
            if self.view.owner.cluster is self.root.cluster:
                head |= {"is_earlier": True, "pinned": True}
                # An alert would take the place of every step's explanation.
                head["undone"] = GONE if self._shows_gone else ""
        if self.opened.get("passed") and head["between"]:
            before = head["focus"] - head["between"] - 1
            head["passed"] = causes.describe_skipped_events(
                self.view.cluster, before, head["focus"]
            )
        if self.opened.get("yaml") and (head["selected"] or {}).get("has_yaml"):
            view, item = self.view, (head["selected"]["kind"], head["selected"]["name"])
            line = self.explained[1] if self.explained[0] == item else ""
            with lock_of(view.cluster):
                head["yaml"] = describe_yaml(
                    view.cluster, view.cursor, *item, line, offers_request=self.root.can_look_inside
                )
        return head

    def _describe_pending(self) -> dict[str, str] | None:
        """Describe what the learner's changes have yet to do, unless the cluster is running."""
        view = self.view.owner
        if self.wait or view.player.pending or not get_journal(view.cluster).has_changed_cluster:
            return None
        with lock_of(view.cluster):
            return outcome.describe_pending(view)

    def hold_picture(self, *, redraws: bool) -> None:
        """Keep the present picture in the saved output until the user acts in the view.

        The output then depends neither on the width of the page nor on the cells that follow.
        """
        with lock_of(self.root.cluster):
            if redraws:
                width, is_large = self.root.width, self.root.has_large_text
                self.root.resize(self._first_width)
                try:
                    self.state = self.view.state()
                finally:
                    self.root.resize(width, has_large_text=is_large)
            self._held_picture = self._render_picture()

    def keep_saved_picture(self) -> None:
        """Keep the picture that was last drawn in the saved output, if there is one."""
        if self.still is not None:
            self._held_picture = self._held_picture or self._render_picture()

    def render_still(self) -> Mapping[str, object]:
        """Render the output that the notebook saves, in which a task comes before its picture."""
        if self.root.task_pane and self.root.task_pane.has_only_terminal:
            return self.root.task_pane.render_still()
        picture = self._held_picture or self._render_picture()
        task = self.root.task_pane.render_still() if self.root.task_pane else {}
        joined = {kind: f"{task[kind]}\n{picture[kind]}" for kind in picture if kind in task}
        return {**picture, **task, **joined}

    def _render_picture(self) -> dict[str, str]:
        """Render the state that was last drawn, with its causes if the trace still has them."""
        if self.root.desk.has_read_hidden_file:
            return {"text/plain": NOT_SAVED, "text/html": f"<p>{NOT_SAVED}</p>"}
        head, cluster = self.state["head"], self.view.cluster
        with lock_of(cluster):
            if cluster.trace.begins < head["focus"] == self.view.cursor.focus <= len(cluster.trace):
                head = head | {"chain": causes.describe_causes(cluster, head["focus"])}
        return still.render_bundle(self.state | {"head": head}, note="")

    def refresh(self) -> None:
        """Send an update, unless no page displays the view anymore."""
        if self.is_answering:
            self._is_outdated = True
            return
        follows = IS_FOLLOWING.get()
        # Two threads can send updates, which must leave in the order of their numbers.
        with lock_of(self.root.cluster):
            if not self.left:
                try:
                    update = self.build_update()
                except Exception as error:
                    update = self._build_failure(error)
                marks = {"pushed": True, "follows": True} if follows else {"pushed": True}
                self.widget.send({**update, **self._take_screen(), **marks})
        # The user's observers must not run on the thread that follows a served cluster.
        if not follows:
            self._update_traits()

    def refresh_task(self) -> None:
        """Send the changes of the view's task, with the next reply if one is being prepared."""
        self._is_task_outdated = True
        if not self.is_answering:
            self.widget.send({**self._take_task(), "pushed": True})

    def _take_task(self) -> dict[str, object]:
        """Return the parts of the task's state that have changed, and save its record."""
        if not self._is_task_outdated or self.root.task_pane is None:
            return {}
        self._is_task_outdated = False
        if self.still is not None:
            self.still.update()
        state, sent = dict(self.root.task_pane.describe()), self._sent_task
        self._sent_task = state
        return {"task": {key: new for key, new in state.items() if (key, new) not in sent.items()}}

    def _take_screen(self) -> dict[str, object]:
        """Return the command line's screen if it has changed, and its history for a new page."""
        journal = get_journal(self.view.owner.cluster)
        previous, self._screen = self._screen, journal.screen
        if previous == self._screen:
            return {}
        session = None if previous else journal.get_session()
        if session is None:
            return {"screen": self._screen}
        history = [line for line in session.history if not find_saved_path(line)]
        return {"screen": self._screen, "history": history}

    def update_page_count(self, more: int) -> None:
        """Record that a page started or stopped displaying the view, as when its output is
        cleared.
        """
        self.pages += more
        self.left = more < 0 and self.pages <= 0

    def received(self, widget: Any, content: dict[str, Any], buffers: Any) -> None:
        """Handle a command from the page, and answer it with exactly one message."""
        command = content.get("command")
        if command in ("here", "away"):
            self.update_page_count(1 if command == "here" else -1)
        self.follower.note_page()
        if command in ("away", "pong"):
            return
        # The two differ after kubectl has changed its context, and a push locks only the second.
        with lock_of(self.source.cluster), lock_of(self.root.cluster), pause_gc():
            if command not in WAITING_COMMANDS:
                self._held_picture = None
            self.reply = {"done": content.get("id", True)}
            self._handle(content)
            try:
                if command in REDRAWING_COMMANDS:
                    self.reply["update"], self._screen = self.build_full_update(), ""
                elif self._is_outdated:
                    self.reply |= self.build_update()
            except Exception as error:
                self.reply |= self._build_failure(error)
            widget.send(self.reply | self._take_screen() | self._take_task())
            self._update_traits()
            self.follower.note_story()
            if self.in_notebook:
                follow_if_served(self.root.desk)
            if command not in READING_COMMANDS and not content.get("phase"):
                self._move_bookmarks()
                for output, _ in iter_bookmarks():
                    output.check_history()

    def _handle(self, content: dict[str, Any]) -> None:
        view, command = self.view, content.get("command")
        self.is_answering, self._is_outdated = True, False
        try:
            if command not in WAITING_COMMANDS and not content.get("phase"):
                self.stop_waiting()
            if command in REDRAWING_COMMANDS:
                self.root.resize(
                    float(content.get("width") or 0) or view.width,
                    has_large_text=bool(content.get("large", view.has_large_text)),
                )
                if command != "whole":
                    self._small_width = float(content.get("small_width") or 0)
                if command != "fit":
                    self._sent_task, self._is_task_outdated = {}, True
            else:
                try:
                    if self.is_earlier and self.bookmark is not None:
                        earlier_output.handle_command(self, self.bookmark, content)
                    else:
                        self.run_command(content)
                finally:
                    # A refused action is rolled back, which replaces the terminal's clusters too.
                    self.follow_terminal()
                    forks.keep_work(self)
                    end_outdated_preview(self.view)
        except KeyboardInterrupt as error:
            self.stop_waiting()
            self._is_outdated = True
            # The view keeps the message, because a served cluster sends new pictures all the time.
            self.view.alert = self.reply["alert"] = str(error) or "The command was interrupted."
        except Exception as error:
            self._is_outdated = True
            self.stop_waiting()
            if is_internal(error):
                text = describe_internal_error(error, "That did not work")
                self.view.alert = self.reply["alert"] = text
            elif command in ("control", "type", "undo", "redo") or isinstance(error, Refused):
                self.report_refusal(error, content)
            else:
                self.view.alert = f"Error: {error}"
        finally:
            self.is_answering = False

    def run_command(self, content: commands.Content) -> None:
        """Carry out a command in the view that is displayed."""
        player = self.view.owner.player
        if player.detour and on_detour.handle_command(self, player.detour, content):
            return
        with self.limiting_moves(content):
            commands.handle_command(self, content)

    @contextmanager
    def limiting_moves(self, content: commands.Content) -> Iterator[None]:
        """Give the moves in a block the limits of a command from the page."""
        player, is_control = self.view.player, content.get("command") == "control"
        # The page continues a long search by itself, but not one that a control has begun.
        player.max_events = sys.maxsize if is_control else MAX_EVENTS_PER_UPDATE
        try:
            yield
        finally:
            player.max_events = None

    def stop_waiting(self) -> None:
        """End a long wait at the time that it has reached."""
        wait, self.wait = self.wait, None
        if wait is not None:
            wait.stop()
            self.refresh()

    def report_refusal(self, error: Exception | str, request: dict[str, Any]) -> None:
        """Show an error next to the control that sent a request."""
        # A command that retries prints the same lines many times.
        lines = dict.fromkeys(str(error).split("\n"))
        text, offers = "\n".join(lines)[-MAX_ERROR_LENGTH:], getattr(error, "offers", ())
        self.reply["refusal"] = {"text": text, "offers": offers, "request": request}

    def show_result(self, where: View) -> None:
        """Redraw after an action. If it has produced another view, display that one in place."""
        is_closed_tab = where.is_tab and where.origin is None
        if where.outermost is not self.root.outermost and not is_closed_tab:
            if where.cluster is self.view.owner.cluster or where.origin is None:
                self.view.owner.show_inside(where)
            else:
                forks.show_fork(self, where)
        self.refresh()

    def close(self) -> None:
        """Close the widget, which clears its output and frees its memory."""
        if self.source.live is not self:
            return
        # A push that has begun must end first.
        with lock_of(self.root.cluster):
            self.source.live = self.root.live = self.bookmark = None
            for view in (self.source, self.root, self.view):
                view.desk.leave(view)
            self.root = self.following
        # The page keeps the state of closed widgets, so make that state as small as possible.
        self.widget.whole = {}
        self.widget.close()
        if self.panel is not None:
            self.panel.layout.close()
            self.panel.close()


def dock(view: View) -> None:
    """Show a view in a panel next to the notebook. Raises RuntimeError if a package is missing."""
    optional.require("sidecar", "docking a view", RuntimeError)
    optional.require("anywidget", "docking a view", RuntimeError)
    from sidecar import Sidecar

    copy = view.copy_for(view.cluster)
    copy.live = LiveView(copy, get_widget_class()())
    panel = Sidecar(title=view.kind.name, anchor="split-right")
    panel.append_display_data(copy.live.widget)
    copy.live.panel = panel
    view.desk.docked.append(copy)
    view.note_display()
    _install_cell_hook()


def _install_cell_hook() -> None:
    """Register an IPython hook that redraws outdated views after each cell."""
    if _HOOKED:
        return
    try:
        from IPython import get_ipython

        get_ipython().events.register("post_run_cell", refresh_stale_views)
        _HOOKED.append(True)
    except Exception:
        return


def refresh_stale_views(*_: Any) -> None:
    """Redraw every displayed view whose cluster has advanced since it was last drawn."""
    for desk in list_desks():
        for view in desk.iter_views():
            live = view.live
            if live is None:
                continue
            live.follow_terminal()
            end_outdated_preview(live.view)
            if live.is_earlier:
                # The view that Python holds keeps following, although it is not drawn. If that
                # fails, the error is reported once the view is used.
                with suppress(Exception):
                    live.following.innermost.player.catch_up()
                live.check_history()
            elif live.root.cluster.history.is_served:
                follow_if_served(live.root.desk)
                # A push may have drawn what the cell did, but has left the traits as they were.
                live.refresh()
            elif live.view.is_stale:
                live.refresh()
