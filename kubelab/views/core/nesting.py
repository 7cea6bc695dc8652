"""Show one view in the place of another: a tab, a what-if or a preview."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.views.core.desk import lock_of

if TYPE_CHECKING:
    from kubelab.views.core.controls.control import Control
    from kubelab.views.core.controls.remedies import PreviewedRemedy
    from kubelab.views.core.view import View
    from kubelab.views.core.widgets.task_pane import TaskPane


def list_clusters(view: View) -> list[ClusterLike]:
    """Return a view's own cluster, followed by any that it compares with."""
    others = [one for one in view.options.values() if isinstance(one, type(view.cluster))]
    return [view.cluster, *others]


class Nesting:
    """The part of `View` that links views into a chain. A widget displays the innermost one."""

    _internal: tuple[str, ...] = (
        "bring_output",
        "can_look_inside",
        "describe_tabs",
        "end_preview",
        "follow_terminal",
        "get_content",
        "has_large_text",
        "inner",
        "innermost",
        "is_preview",
        "is_tab",
        "list_shared_controls",
        "look_inside",
        "note_display",
        "open_tab",
        "outer",
        "outermost",
        "owner",
        "prepare_display",
        "previewed_commands",
        "remedy",
        "resize",
        "show_inside",
        "task_pane",
    )

    has_large_text = False
    live: Any = None
    task_pane: TaskPane | None = None
    inner: View | None = None
    outer: View | None = None
    is_tab = False
    is_preview = False
    previewed_commands = ""
    remedy: PreviewedRemedy | None = None

    @property
    def innermost(self) -> View:
        return self.inner.innermost if self.inner else cast("View", self)

    @property
    def outermost(self) -> View:
        return self.outer.outermost if self.outer else cast("View", self)

    @property
    def open_tab(self) -> View:
        """The tab that a workbench displays, or else the view itself."""
        return self.inner if self.inner is not None and self.inner.is_tab else cast("View", self)

    @property
    def owner(self) -> View:
        """The view that the controls act on. A preview has no controls of its own."""
        return self.outer if self.is_preview and self.outer else cast("View", self)

    def show_inside(self, view: View | None) -> None:
        """Display another view instead of this one, or this one again."""
        this = cast("View", self)
        if self.inner is not None:
            self.inner.outer = None
        self.inner = view
        if view is not None:
            view.outer, view.projector = this, this.projector
            view.resize(this.width, has_large_text=this.has_large_text)
        self.innermost.refresh()

    def resize(self, width: float, *, has_large_text: bool = False) -> None:
        """Draw for a page of some width. With `has_large_text`, a class reads it from afar."""
        self.width, self.has_large_text = width, has_large_text
        if self.inner is not None:
            self.inner.resize(width, has_large_text=has_large_text)

    def end_preview(self) -> None:
        tab = self.open_tab
        if tab.inner is not None and tab.inner.is_preview:
            tab.show_inside(None)

    def refresh(self) -> None:
        """Redraw the view if it is displayed."""
        view: Nesting | None = self if self.inner is None or self.inner.is_preview else None
        while view is not None:
            if view.live is not None and (view.live.root is view or not view.live.is_earlier):
                view.live.refresh()
            view = view.outer

    def bring_output(self) -> None:
        """Take the view's output along, after Python has moved or changed the view."""
        root = self.outermost
        if root.live is not None and not root.live.is_answering:
            root.live.follow_python()

    def note_display(self) -> None:
        """Record that the user has seen the view, so that the next action begins a new story."""
        for cluster in list_clusters(self.follow_terminal()):
            with lock_of(cluster):
                cluster.history.note_action_start()

    # The workbench overrides these methods.

    def get_content(self) -> View:
        """Return the view to export or print in place of this one."""
        return cast("View", self)

    def prepare_display(self) -> None:
        """Get ready to be displayed."""

    def follow_terminal(self) -> View:
        """Return the view to display for the cluster that the command line's kubectl uses."""
        return cast("View", self)

    @property
    def can_look_inside(self) -> bool:
        """Whether `look_inside` can lead to a detour."""
        return False

    def look_inside(self, tab: str, *, request: int = 0) -> None:
        """Open a tab for the page, as a detour if the map's chapter or `request` gives one."""

    def list_shared_controls(self, shown: View) -> list[Control]:
        """Return the controls that this view adds to any view inside it."""
        return []

    def describe_tabs(self) -> dict[str, object]:
        """Return what this view adds to the header of any view inside it."""
        return {}
