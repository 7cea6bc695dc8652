"""Display a view in a notebook, with anywidget.

The page starts with the whole picture, and then receives numbered updates that contain only the
changed pieces. If it misses an update, it asks for the whole picture again. Callbacks may run on a
different thread than cells, so they hold the cluster's lock. Errors are shown in the view, because
a callback's traceback would not be visible.

If anywidget is not installed or KUBELAB_STILL is set, only the static form is displayed.
"""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Any

from kubelab.sim.gc_pause import pause_gc
from kubelab.views.core import causes, commands, page, still
from kubelab.views.core.desk import list_desks, lock_of
from kubelab.views.core.navigation import MAX_EVENTS_PER_UPDATE, MAX_STEP_EVENTS
from kubelab.views.core.picture import Picture, diff_order, diff_pieces
from kubelab.views.core.saved_output import Still, define_widget

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The maximum number of displayed views to keep if the front end does not send cell IDs.
MAX_OPEN_VIEWS = 20

# The views that each cell has displayed, so that running a cell again closes its earlier views.
_VIEWS_BY_CELL: dict[str, list[LiveView]] = {}
_HOOKED: list[bool] = []


@lru_cache(maxsize=1)
def get_widget_class() -> Any:
    """Return the widget class, or None if anywidget is not installed."""
    return define_widget(page.load_module(), page.load_stylesheet())


def show(view: View) -> dict[str, str]:
    """Return the display data for a view's widget, or for its static form without anywidget."""
    widget_type = get_widget_class()
    if widget_type is None:
        return still.render_bundle(view.state())
    if view.live is None:
        view.desk.join(view)
        view.live = LiveView(view, widget_type())
    _track_view(view.live)
    _install_cell_hook()
    live: LiveView = view.live
    if live.still is None:
        live.still = Still(live.widget, lambda: still.render_bundle(live.state))
    else:
        live.state = view.state()
    return live.still.show()


class LiveView:
    """The kernel side of a view's widget. It tracks what was sent, and handles commands."""

    def __init__(self, view: View, widget: Any) -> None:
        self.view = view
        self.widget = widget
        self.number = 0
        self.sent: dict[str, Any] = {}
        # The ID of the cell execution that last displayed the view.
        self.run = ""
        # The number of pages that display the view, and whether the last of them has removed it.
        self.pages, self.left = 0, False
        # The sections that are open. `tables` and `passed` can be long, so they are only sent if
        # open.
        self.opened: dict[str, bool] = {}
        self.fork: LiveView | None = None
        self.panel: Any = None
        # The output that the notebook saves, and the state that was last drawn, which it shows.
        self.still: Still | None = None
        self.state: dict[str, Any] = {}
        widget.on_msg(self.received)
        widget.whole = self.build_full_update()

    def build_full_update(self) -> dict[str, Any]:
        """Build a numbered update that contains the complete picture."""
        state = self.state = self.view.state()
        self.sent = {}
        return self._update(state["picture"], self.build_header(state)) | {"base": 0}

    def build_update(self) -> dict[str, Any]:
        """Build the next update. For a new step, also include the picture before the step."""
        frame = self.view.frame
        state = self.state = self.view.state(frame)
        out: dict[str, Any] = {}
        before = self.view.before_step(frame) if self.view.fresh else None
        self.view.fresh = False
        if before is not None:
            out["start"] = self._update(before, {})
        out["update"] = self._update(state["picture"], self.build_header(state))
        return out

    def _update(self, picture: Picture, head: dict[str, Any]) -> dict[str, Any]:
        """Build an update with the pieces that changed and the number of the update that it
        follows.
        """
        pieces = {piece.key: piece for piece in picture.pieces}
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
        head = {**state["head"], "tables": tables}
        if self.opened.get("passed") and head["between"]:
            before = head["focus"] - head["between"] - 1
            head["passed"] = causes.describe_skipped_events(
                self.view.cluster, before, head["focus"]
            )
        return head

    def refresh(self) -> None:
        """Send an update, unless no page displays the view anymore."""
        if not self.left:
            self.widget.send(self.build_update())

    def update_page_count(self, more: int) -> None:
        """Record that a page started or stopped displaying the view, as when its output is
        cleared.
        """
        self.pages += more
        self.left = more < 0 and self.pages <= 0

    def received(self, widget: Any, content: dict[str, Any], buffers: Any) -> None:
        """Handle a command from the page."""
        with lock_of(self.view.cluster), pause_gc():
            # The page continues a long search by itself, whereas a cell waits for the result.
            self.view.patience = MAX_EVENTS_PER_UPDATE
            try:
                command = content.get("command")
                if command in ("here", "away"):
                    self.update_page_count(1 if command == "here" else -1)
                if command in ("here", "fit"):
                    self.view.width = float(content.get("width") or 0) or self.view.width
                if command in ("here", "fit", "whole"):
                    widget.send({"update": self.build_full_update()})
                elif command == "away":
                    return
                else:
                    commands.handle_command(self, content)
            except Exception as error:
                self.view.alert = f"Error: {error}"
                try:
                    self.refresh()
                except Exception as worse:
                    widget.send({"alert": f"This view cannot be drawn: {worse}"})
            finally:
                self.view.patience = MAX_STEP_EVENTS

    def show_result(self, where: View) -> None:
        """Refresh after an action, and display the fork if the action ran in a new one."""
        if where is not self.view and where.live is None:
            self.show_beside(where)
            self.refresh()

    def show_beside(self, view: View) -> None:
        """Show a fork next to this view, and close the previous one."""
        if self.fork is not None:
            self.fork.close()
        self.fork = view.live = LiveView(view, type(self.widget)())
        self.widget.send({"fork": self.fork.widget.model_id})

    def close(self) -> None:
        """Close the widget, which clears its output and frees its memory."""
        if self.fork is not None:
            self.fork.close()
        self.view.live = None
        self.view.desk.leave(self.view)
        # The page keeps the state of closed widgets, so make that state as small as possible.
        self.widget.whole = {}
        for widget in (self.panel, self.widget):
            # A widget does not close its layout, which is a separate widget.
            for part in (widget, getattr(widget, "layout", None)):
                if part is not None:
                    part.close()


def dock(view: View) -> None:
    """Show a view in a panel next to the notebook. Raises RuntimeError if a package is missing."""
    try:
        from sidecar import Sidecar
    except ImportError:
        raise RuntimeError(
            "docking a view requires the sidecar package: pip install kubelab[lab]"
        ) from None
    widget_type = get_widget_class()
    if widget_type is None:
        raise RuntimeError(
            "docking a view requires the anywidget package: pip install kubelab[lab]"
        )
    copy = type(view)(view.cluster, view.kind, dict(view.options), by=view.by)
    copy.live = LiveView(copy, widget_type())
    panel = Sidecar(title=view.kind.name, anchor="split-right")
    panel.append_display_data(copy.live.widget)
    copy.live.panel = panel
    view.desk.docked.append(copy)
    _install_cell_hook()


def _get_execution_ids() -> tuple[str, str]:
    """Return the IDs of the running cell, if the front end sends one, and of this execution."""
    try:
        from IPython import get_ipython

        # JupyterLite's kernel takes no channel argument. In ipykernel, the default is "shell".
        parent = get_ipython().kernel.get_parent()
        return str(parent["metadata"].get("cellId") or ""), str(parent["header"]["msg_id"])
    except Exception:
        return "", ""


def _track_view(live: LiveView) -> None:
    """Track a displayed view, and close the views from earlier executions of the same cell."""
    cell, live.run = _get_execution_ids()
    for others in _VIEWS_BY_CELL.values():
        if live in others:
            others.remove(live)
    shown = _VIEWS_BY_CELL.setdefault(cell, [])
    shown.append(live)
    outdated = [one for one in shown if one.run != live.run] if cell else shown[:-MAX_OPEN_VIEWS]
    for earlier in outdated:
        shown.remove(earlier)
        earlier.close()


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
            if view.live is not None and view.is_stale:
                view.refresh()
