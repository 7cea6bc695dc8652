"""The history of a followed cluster, which mirrors a real cluster as it changes.

Watch events (see `watcher.py`) enter the world one at a time whenever it advances. A background
thread (`start_sync_thread`) advances it several times per second, and so does every call. Time is
real, so `run(10)` takes ten seconds. Writes are rejected with a hint to use a copy.
"""

from __future__ import annotations

import threading
import time
import weakref
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import read_only_cluster
from kubelab.api.objects import Obj, with_
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import SECOND, Event, World, from_datetime, to_datetime
from kubelab.sim.running.history import History
from kubelab.tools.imported.changes import convert_watch_event
from kubelab.tools.imported.dump import Dump
from kubelab.tools.imported.watcher import WatchEvent, WatchRunner

# The real cluster's name in the trace, and the component that stores its objects.
ACTOR, STORE = "cluster", "etcd-1"
# The read-only verbs of each target.
READ_VERBS = {
    "you": ("ask", "close"),
    STORE: (
        "range",
        "watch",
        "watch_cancel",
        "watch_progress",
        "status",
        "member_list",
        "lease_leases",
        "lease_time_to_live",
        "hash_kv",
        "snapshot",
    ),
}
# In-flight messages are delivered immediately, up to this far ahead of the real clock.
MAX_AHEAD_NS = SECOND
# How often views are redrawn, and how often a waiting call polls the inbox.
DRAW_SECONDS, POLL_SECONDS = 0.3, 0.1
# The history keeps between one and two times this many changes (a few hundred megabytes).
MIN_RETAINED_CHANGES = 20_000


class ClusterFollower(History):
    """The world of a followed cluster, and the watches that drive it."""

    followed = True

    def __init__(self, world: World, watches: WatchRunner, scheduler_config: Any = None) -> None:
        super().__init__(world)
        self.watches = watches
        # Passed on to copies of the cluster.
        self.scheduler_config = scheduler_config
        # Watch events that have not been applied yet.
        self.batch: deque[WatchEvent] = deque()

    def get_cluster_time(self) -> int:
        """Return the real cluster's current time."""
        return from_datetime(self.watches.server.now)

    def unfollow(self) -> None:
        """Stop the watches."""
        self.watches.stop()

    def dump(self, revision: int, now: datetime) -> Dump:
        """Return all objects at a revision, from which an independent copy can be built."""
        store = self._store
        records = (store.get(key, revision) for key in store.keys.list_range(b"", b"\0"))
        items = [
            with_(kv.value, ("metadata", "resourceVersion"), str(kv.mod_revision))
            for kv in records
            if kv is not None and kv.value["kind"] != "Lease"
        ]
        watches = self.watches
        return Dump(items, revision, now, watches.version, watches.unread, watches.scoped)

    # Only the real cluster may change this world.

    def inject(
        self, target: str, verb: str, *args: Any, cause: int | None = None, actor: str = "you"
    ) -> int:
        """Accept reads and changes from the real cluster. Raises ApiError for anything else."""
        if actor != ACTOR and verb not in READ_VERBS.get(target, ()):
            raise read_only_cluster()
        return super().inject(target, verb, *args, cause=cause, actor=actor)

    def rewind(self, event: int | Event) -> None:
        """Raise ApiError, because a followed cluster cannot be rewound."""
        raise read_only_cluster()

    # Time.

    def step(self) -> Event | None:
        """Process the next due event or watch event. Return None if there is neither."""
        world, now = self.world, self.get_cluster_time()
        work, due = world.get_next_foreground_time(), world.next_time()
        under_way = work is not None and work == due and work <= now + MAX_AHEAD_NS
        if under_way or (due is not None and due <= now):
            return super().step()
        world.now = max(world.now, now)
        while self.batch or self.watches.inbox:
            self.batch = self.batch or self.watches.take_batch()
            change = convert_watch_event(self.batch.popleft(), self)
            if change is not None:
                if len(self.inputs) >= 2 * MIN_RETAINED_CHANGES:
                    self._discard_old_history()
                self.inject(STORE, change.verb, change.objects, change.told, actor=ACTOR)
                return super().step()
        return None

    def _discard_old_history(self) -> None:
        """Discard the history before the latest snapshot that has enough changes after it."""
        known = len(self.inputs) - MIN_RETAINED_CHANGES
        place = max(at for at, shot in enumerate(self.snapshots) if at == 0 or shot[2] <= known)
        if not self.snapshots[place][2]:
            return
        past = self.discard_before(place)
        member: Any = past.components[STORE]
        since = to_datetime(past.now).strftime("%Y-%m-%d %H:%M:%S")
        summary = Obj(said=f"History before {since} UTC was discarded to save memory.")
        self.inject(STORE, "forget", member.store.revision, summary, actor=ACTOR)
        super().step()
        # No component of a mirror reads these records, so a replay does not depend on them.
        self.world.trace.horizon = self.begins
        self._member.discard_past(self.begins, past.now)

    def run(self, seconds: float, *, quick: bool | None = None) -> None:
        """Apply changes as they arrive for this many real seconds."""
        if arguments.validate_number(seconds, "seconds") < 0:
            raise read_only_cluster()
        self.run_to(self.get_cluster_time() + round(seconds * SECOND))

    def run_to(self, deadline: int, *, quick: bool = False) -> None:
        """Apply changes as they arrive until the deadline."""
        with self.batch_run():
            while self.step() is not None or self._wait_for_event(deadline):
                pass

    def run_until(
        self, condition: Callable[[], bool], timeout: float, actors: tuple[str, ...] = ("",)
    ) -> bool:
        """Apply changes until the condition is true. Return False on timeout."""
        deadline = self.get_cluster_time() + round(
            arguments.validate_number(timeout, "timeout") * SECOND
        )
        with self.batch_run():
            while not condition():
                if self.step() is None and not self._wait_for_event(deadline):
                    return condition()
        return True

    def settle(self, timeout: float) -> bool:
        """Apply all changes received so far."""
        arguments.validate_number(timeout, "timeout")
        with self.batch_run():
            while self.step() is not None:
                pass
        return True

    def _wait_for_event(self, deadline: int) -> bool:
        """Wait for a watch event. Return False if the deadline has passed."""
        rest = (deadline - self.get_cluster_time()) / SECOND
        if rest > 0 and not self.watches.inbox:
            self.watches.await_news(min(POLL_SECONDS, rest))
        return rest > 0

    # Access to the current objects, for `changes.py`.

    @property
    def _member(self) -> Any:
        return self.world.components[STORE]

    @property
    def _store(self) -> Any:
        return self._member.store

    def get(self, key: str) -> Obj | None:
        """Return the object with this key, or None."""
        kv = self._store.latest.get(key.encode())
        return None if kv is None else kv.value

    def keys(self, prefix: str) -> list[str]:
        """Return the keys that start with a kind's prefix."""
        store, first = self._store, prefix.encode()
        between = store.keys.list_range(first, first[:-1] + b"0")
        return [key.decode() for key in between if key in store.latest]


def start_sync_thread(cluster: ClusterLike) -> None:
    """Start a thread that updates a followed cluster and its views while it is referenced."""
    assert isinstance(cluster.history, ClusterFollower)
    watches = cluster.history.watches
    ref = weakref.ref(cluster, lambda _: watches.stop())
    threading.Thread(target=_sync_loop, args=(ref, watches), name="follow", daemon=True).start()


def _sync_loop(ref: weakref.ref[Any], watches: WatchRunner) -> None:
    from kubelab.views.core.widgets import widget

    while not watches.ending.is_set():
        watches.await_news(1)
        began = time.monotonic()
        cluster = ref()
        if cluster is None:
            return
        with cluster.lock:
            before = len(cluster.trace)
            cluster.history.settle(0)
            if len(cluster.trace) != before:
                # A view that fails to render reports the error when it is next used.
                with suppress(Exception):
                    widget.refresh_stale_views()
        del cluster
        # Leave most of the CPU time to the notebook, however long rendering takes.
        watches.ending.wait(max(DRAW_SECONDS, 3 * (time.monotonic() - began)))
