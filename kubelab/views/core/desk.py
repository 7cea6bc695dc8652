"""The state that all views of one cluster share: the position and the selection.

Selecting a pod or moving the cursor in one view does the same in the others. The desk refers to its
views weakly, so that a view that is no longer displayed can be garbage collected.
"""

from __future__ import annotations

import weakref
from collections.abc import Iterator
from contextlib import AbstractContextManager, nullcontext
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.index import get_readings
from kubelab.explain.story import find_latest_start
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.stepping.position import Position

if TYPE_CHECKING:
    from kubelab.views.core.experiment import Experiment
    from kubelab.views.core.view import View


class Screen:
    """The notebook, or a page outside it, whose views move independently of all others."""

    def __init__(self) -> None:
        self.desks: weakref.WeakValueDictionary[int, Desk] = weakref.WeakValueDictionary()


class _Desks(weakref.WeakKeyDictionary[Screen, "Desk"]):
    """A cluster's desk on each screen. A closed page takes its desk with it."""


_NOTEBOOK = Screen()
SCREEN = ContextVar("screen", default=_NOTEBOOK)


class Click(NamedTuple):
    """The selected kind and name, and the length of the trace when they were selected."""

    item: tuple[str, str] | None = None
    event: int = 0


class Desk:
    """The shared state of one cluster's views."""

    def __init__(self, number: int, cluster: ClusterLike) -> None:
        self.readings = get_readings(cluster)
        # The page uses this number to recognize the views of the same cluster.
        self.number = number
        self.position = Position(cluster)
        self.click = Click()
        self.experiment: Experiment | None = None
        # A picture can show the values from a hidden file, so the notebook must not save it.
        self.has_read_hidden_file = False
        # The event that all views use as the baseline for a comparison.
        self.since: int | None = None
        # The last chain of causes with its descriptions, most of which the next step shares.
        self.causes: dict[int, tuple[Event, dict[str, object]]] = {}
        # Views in panels next to the notebook. This list is what keeps them alive.
        self.docked: list[View] = []
        self._views: list[weakref.ref[View]] = []

    @property
    def selection(self) -> tuple[str, str] | None:
        """The item whose controls and details are shown. Its own controls leave it selected."""
        return self.click.item

    @selection.setter
    def selection(self, item: tuple[str, str] | None) -> None:
        self.click = Click(item, len(self.position.cluster.trace)) if item else Click()

    @property
    def clicked(self) -> Subject | None:
        """The selected item as long as it is the subject, which is until the next action."""
        item, event = self.click
        if item is None or event < find_latest_start(self.position.cluster):
            return None
        return Subject(*item)

    def adopt_click(self, click: Click) -> None:
        """Take over a click that was made in another history, which may have been longer."""
        self.click = click._replace(event=min(click.event, len(self.position.cluster.trace)))

    def join(self, view: View) -> None:
        """Register a view, unless it is already registered."""
        if not any(other is view for other in self.iter_views()):
            self._views.append(weakref.ref(view))

    def leave(self, view: View) -> None:
        """Unregister a view that is no longer displayed, so that it stops following the others."""
        self._views = [ref for ref in self._views if ref() is not view]

    def iter_views(self) -> Iterator[View]:
        """Iterate over the views that still exist, in the order in which they were registered."""
        self._views = [ref for ref in self._views if ref() is not None]
        for ref in list(self._views):
            view = ref()
            if view is not None:
                yield view

    def on_view_moved(self, mover: View) -> None:
        """Move the other views to the same moment as `mover`, and redraw all of them."""
        for view in self.iter_views():
            if view is not mover and view.position is mover.position:
                view.player.follow()
                if view.game is not None:
                    view.game.begin(view)
        mover.deselect_deleted()
        self.refresh()

    def forget_trace(self) -> None:
        """Drop what was derived from the trace, after the cluster has gone back."""
        self.since = None
        self.adopt_click(self.click)
        self.position.reset()
        self.readings.starts = None
        self.readings.stories.clear()
        for view in self.iter_views():
            view.forget_trace()

    def refresh(self) -> None:
        """Redraw every view that is displayed."""
        for view in self.iter_views():
            view.refresh()


def get_desk(cluster: ClusterLike) -> Desk:
    """Return a cluster's desk, creating it on first use."""
    screen, desks = SCREEN.get(), cluster.caches.of(_Desks)
    if screen not in desks:
        number = max(screen.desks, default=0) + 1
        desks[screen] = screen.desks[number] = Desk(number, cluster)
    return desks[screen]


def list_desks() -> list[Desk]:
    """Return the desks of all clusters that still exist."""
    return list(_NOTEBOOK.desks.values())


def lock_of(cluster: ClusterLike) -> AbstractContextManager[Any]:
    """Return the cluster's lock. Widget callbacks can run on a different thread than notebook
    cells.
    """
    lock = getattr(cluster, "lock", None)
    return lock if lock is not None else nullcontext()
