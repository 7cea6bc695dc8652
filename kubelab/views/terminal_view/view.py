"""The kernel side of the terminal widget.

The page sends keys and a tick twice per second, and each message is answered with the session's
latest update. Without a kernel, a notebook shows the text that was on the screen.
"""

from __future__ import annotations

import html
import json
import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import lru_cache
from pathlib import Path
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.credentials.private_files import RefusedKeyError
from kubelab.sim.host import reruns
from kubelab.sim.interface import arguments
from kubelab.views.core.controls.journal import (
    CONTINUED,
    FILES,
    Checkpoint,
    Journal,
    Mark,
    get_journal,
)
from kubelab.views.core.drawing.palette import build_theme_css
from kubelab.views.core.widgets import widget
from kubelab.views.core.widgets.bundling import bundle_module
from kubelab.views.core.widgets.editing import close_editor
from kubelab.views.core.widgets.saved_output import Still, advise_on_cluster, define_widget

HERE = Path(__file__).parent
# The number of characters that stay on the screen, and the most that one tick may advance.
MAX_SCREEN_LENGTH = 200_000
MAX_TICK_SECONDS = 30
# The name in a journal of each message that carries typing.
KEYBOARD_INPUTS = {
    "line": "feed",
    "save": "close_editor",
    "quit": "close_editor",
    "interrupt": "interrupt",
    "end": "end_input",
}
GREETING = "A simulated bash. Type `help` for the commands.\n"


@lru_cache(maxsize=1)
def load_widget_class() -> Any:
    """Return the widget class, or None if anywidget is not installed."""
    return define_widget(bundle_module(HERE / "widget.js"), build_theme_css() + load_stylesheet())


def load_stylesheet() -> str:
    """Return the styles for a widget that embeds `terminal.js`."""
    sheets = ("terminal.css", "line_editor.css", "file_editor.css", "../core/web/working.css")
    return "".join((HERE / name).read_text("utf-8") for name in sheets)


class TerminalView:
    """An interactive terminal. `screen` is the text that it shows."""

    is_in_use = False

    def __init__(self, session: Any, rows: int) -> None:
        self.session, self.rows = session, rows
        self.screen = GREETING
        self.widget: Any = None
        self._still: Still | None = None
        # The state before the line that is running, and the point that it has reached.
        self._unfinished: tuple[Checkpoint, Mark] | None = None

    def handle(self, message: dict[str, Any]) -> dict[str, Any]:
        """Apply a message from the page, and return the reply. Errors are shown in the terminal."""
        reply: dict[str, Any] = {"to": message.get("type")}
        problem, before = "", self.session.elapsed_ns
        journal = get_journal(self.session.cluster)
        journal.forget_rewound()

        def apply() -> None:
            with self._rolling_back(journal, message):
                start = journal.mark()
                line = str(message.get("text", "")) if message.get("type") == "line" else ""
                if line and (copies := journal.read_named_files(self.session, line)):
                    self.session.receive_files(copies)
                    journal.observe(FILES, json.dumps(copies), start)
                    start = journal.mark()
                is_interrupt = message.get("type") == "interrupt"
                if is_interrupt and (running := self.session.measure_running_line()):
                    journal.observe_interrupt(*running)
                was_busy = not self.session.is_idle
                reply.update(self._apply(message))
                _record(journal, message, start, has_ended=was_busy and self.session.is_idle)

        try:
            if message.get("type") in ("save", "quit"):
                reply.update(close_editor(self.session, message, apply))
            else:
                apply()
        except KeyboardInterrupt:
            problem = "kubelab: the command was interrupted\n"
        except RefusedKeyError as error:
            self.session.report_refusal(str(message["text"]), str(error))
        except (ValueError, TypeError, LookupError, OSError) as error:
            problem = f"kubelab: {error}\n"
        update = self.session.poll()
        output = update.output + problem
        self.screen = (("" if update.clear else self.screen) + output)[-MAX_SCREEN_LENGTH:]
        if self.session.elapsed_ns != before:
            widget.refresh_stale_views()
        is_new_page = message.get("type") == "open"
        return {
            "output": self.screen if is_new_page else output[-MAX_SCREEN_LENGTH:],
            "clear": update.clear or is_new_page,
            "prompt": update.prompt,
            "editor": update.editor and update.editor._asdict(),
            "page": update.page and update.page._asdict(),
            "clock": f"{self.session.cluster.now:%H:%M:%S}",
            **reply,
        }

    @contextmanager
    def _rolling_back(self, journal: Journal, message: Mapping[str, object]) -> Iterator[None]:
        """In a task, undo a line that is interrupted, even during one of the ticks that run it."""
        unfinished, self._unfinished = self._unfinished, None
        if journal.is_handed_in and message.get("type") in KEYBOARD_INPUTS:
            # The task's journal may have a terminal of its own.
            earlier = self.session.copy_for(journal.cluster, journal.cluster)
            with journal.rolling_back(restore_view=lambda: self.session.restore(earlier)) as start:
                yield
        else:
            # What a cell or another view has done in the meantime must not be undone with it.
            start = unfinished[0] if unfinished and unfinished[1] == journal.mark() else None
            try:
                yield
            except KeyboardInterrupt:
                if start is not None:
                    journal.roll_back(start)
                    journal.on_change()
                raise
        if start is not None and not self.session.is_idle:
            self._unfinished = start, journal.mark()

    def _apply(self, message: dict[str, Any]) -> dict[str, Any]:
        session, kind, text = self.session, message.get("type"), str(message.get("text", ""))
        if kind == "open":
            return {"rows": self.rows, "history": session.history}
        if kind == "complete":
            return {"line": text, **session.complete(text)._asdict()}
        if kind == "check":
            return {"checked": {"text": text, "errors": session.check_manifest(text)}}
        if kind == "page":
            urls = session.list_urls()
            url = text or next(iter(urls), "")
            return {"urls": urls, "page": session.open_page(url)._asdict() if url else None}
        if kind == "tick":
            session.advance(min(float(message["seconds"]), MAX_TICK_SECONDS))
        elif kind == "line":
            session.feed(text)
        elif kind in ("save", "quit"):
            session.close_editor(text if kind == "save" else None)
        elif kind == "interrupt":
            session.interrupt()
        elif kind == "end":
            session.end_input()
        return {}

    def _on_message(self, _: object, message: dict[str, Any], buffers: object) -> None:
        self.widget.send(self.handle(message))

    def __repr__(self) -> str:
        return f"{self.screen}{self.session.prompt or ''}"

    def _render_still(self) -> dict[str, str]:
        """Render the rows that fit on the screen, below a collapsed section with the others."""
        lines = html.escape(repr(self)).split("\n")
        earlier, visible = "\n".join(lines[: -self.rows]), "\n".join(lines[-self.rows :])
        if earlier:
            earlier = f"<details><summary>Earlier output</summary><pre>{earlier}</pre></details>"
        return {"text/plain": repr(self), "text/html": f"{earlier}<pre>{visible}</pre>"}

    def _repr_mimebundle_(self, **_: object) -> dict[str, Any]:
        widget_class = None if os.environ.get("KUBELAB_STILL") else load_widget_class()
        if widget_class is None:
            return self._render_still()
        if self._still is None:
            self.widget = widget_class()
            self.widget.on_msg(self._on_message)
            advice = advise_on_cluster(self.session.cluster, "views.terminal({})")
            self._still = Still(self.widget, self._render_still, advice)
        reruns.track_output(self)
        return self._still.show()

    def close(self) -> None:
        """Close the widget. Displaying the terminal again opens another one."""
        if self._still is not None:
            self.widget.close()
            self._still = None


def _record(
    journal: Journal, message: Mapping[str, object], start: Mark, *, has_ended: bool
) -> None:
    """Record what a message did, so that the work can be graded."""
    if len(journal.cluster.trace) > start.events:
        journal.cluster.history.note_step()
    kind = str(message.get("type"))
    if kind in KEYBOARD_INPUTS:
        text = str(message.get("text", "")) if kind in ("line", "save") else None
        journal.observe(KEYBOARD_INPUTS[kind], text, start)
    elif journal.has_sent(start):
        # A command that was typed earlier has continued.
        journal.observe(CONTINUED, None, start)
    elif not has_ended:
        # Only the end of a command shows whether its last request has changed anything.
        return
    journal.on_change()


def terminal(cluster: ClusterLike, *, rows: int = 18) -> TerminalView:
    """Show an interactive terminal with kubectl, an editor and a preview of the app's page.

    It shares its files and variables with `Cluster.terminal` and the `%%terminal` magic. Simulated
    time passes while the terminal has the keyboard focus or runs a command.

    Args:
        cluster: The cluster that kubectl talks to.
        rows: The height of the terminal, in lines.

    Returns:
        The terminal, for display.

    Raises:
        TypeError: `cluster` is not a cluster.
        ValueError: `rows` is not between 5 and 100.

    Example:
        >>> view = views.terminal(c)
    """
    session = getattr(cluster, "terminal_session", None)
    if session is None:
        raise arguments.WrongType(f"cluster must be a Cluster, got {cluster!r:.80}")
    return TerminalView(session, arguments.check_integer(rows, "rows", 5, 100))
