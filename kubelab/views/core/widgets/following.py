"""Keep the views of a served cluster in the present, while real clients change it.

A dashboard's page asks for its updates. In a notebook, nothing runs between cells, so one thread
for each served cluster pushes them.
"""

from __future__ import annotations

import threading
import time
from contextvars import ContextVar
from typing import TYPE_CHECKING

from kubelab.explain.story import find_latest_start
from kubelab.sim.kernel import SECOND
from kubelab.views.core.desk import Desk, lock_of
from kubelab.views.core.errors import describe_internal_error

if TYPE_CHECKING:
    from kubelab.views.core.widgets.widget import LiveView

MIN_PAUSE_SECONDS = 0.25
# Drawing locks the cluster, so a notebook's updates get at most this share of the time.
MAX_LOAD = 0.2
# A browser that is closed does not say so, and Jupyter's server keeps every message for it. The
# pushes therefore pause when the page has ignored several pings.
PUSHES_PER_PING = 100
MAX_UNANSWERED_PUSHES = 6 * PUSHES_PER_PING

# Whether the update that is being built comes from the clock, and not from the user or a cell.
IS_FOLLOWING = ContextVar("is_following", default=False)

_threads: dict[Desk, threading.Thread] = {}


class Follower:
    """Redraws one output when the present has moved on."""

    def __init__(self, live: LiveView) -> None:
        self._live = live
        # The revision and the second that were last pushed, and the latest story's first event.
        self._moment, self._story = (0, 0), 0
        self._unanswered = 0
        self.note_story()

    def note_page(self) -> None:
        """Record that a page has sent a message, and so is still open."""
        self._unanswered = 0

    def note_story(self) -> None:
        """Remember the latest story, so that an alert stays until there is another one."""
        cluster = self._live.root.cluster
        if cluster.history.is_served:
            self._story = find_latest_start(cluster)

    def follow_present(self) -> None:
        """Push an update if the output is visible and shows the present. Hold the lock for this."""
        token = IS_FOLLOWING.set(True)
        try:
            self._push()
        except Exception as error:
            alert = describe_internal_error(error)
            self._live.widget.send({"pushed": True, "follows": True, "alert": alert})
        finally:
            IS_FOLLOWING.reset(token)

    def _push(self) -> None:
        live = self._live
        cluster, view = live.root.cluster, live.view
        is_open = live.pages > 0 and self._unanswered < MAX_UNANSWERED_PUSHES
        # Leaving a fork alone also means that this thread never takes a second cluster's lock.
        if not is_open or view.cluster is not cluster or view.player.pending:
            return
        # Otherwise, the clock alone would keep modifying the notebook.
        live.keep_saved_picture()
        if view.is_past:
            return
        moment = cluster.moment().revision, cluster.world.now // SECOND
        if moment == self._moment:
            return
        if find_latest_start(cluster) != self._story:
            view.alert = ""
        self._moment = moment
        self.note_story()
        live.refresh()
        # A dashboard's updates end with its connection.
        if live.in_notebook:
            self._unanswered += 1
            if self._unanswered % PUSHES_PER_PING == 0:
                live.widget.send({"pushed": True, "follows": True, "ping": True})


def follow_if_served(desk: Desk) -> None:
    """Start to update a notebook's views of a cluster, for as long as that is served."""
    cluster = desk.position.cluster
    if not cluster.history.is_served:
        return
    with lock_of(cluster):
        if desk not in _threads:
            _threads[desk] = threading.Thread(
                target=_follow, args=(desk,), name="kubelab-views", daemon=True
            )
            _threads[desk].start()


def _follow(desk: Desk) -> None:
    cluster, pause = desk.position.cluster, MIN_PAUSE_SECONDS
    while True:
        time.sleep(pause)
        began = time.thread_time()
        with lock_of(cluster):
            if not cluster.history.is_served:
                del _threads[desk]
                return
            for live in dict.fromkeys(view.live for view in desk.iter_views()):
                # An earlier output shows a fork, and a task's page asks for what it needs.
                if live and live.root.cluster is cluster and not live.root.task_pane:
                    live.follower.follow_present()
        pause = max(MIN_PAUSE_SECONDS, (time.thread_time() - began) / MAX_LOAD)
