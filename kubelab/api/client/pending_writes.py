"""Track a controller's writes until its caches reflect them.

A controller bases its decisions on caches, which learn about its own writes through a watch,
shortly after the response. If it synced again in between, it would count too few pods and create
extra ones, or delete the same surplus twice. A key therefore stays in progress until its writes are
observed. A create, update or patch is observed when the watch reaches the resourceVersion in the
response. A delete is observed when the cached object is terminating or gone.

Upstream: ControllerExpectations in pkg/controller, which counts the creations and deletions that a
controller expects to see, and the consistency stores in pkg/controller/util/consistency, which wait
for a resourceVersion as this module does.
"""

from __future__ import annotations

from collections.abc import Sequence
from heapq import heappop, heappush
from typing import Any

from kubelab.api.client.informer import Informer
from kubelab.api.objects import Obj, get

# A controller name and one of its keys.
Waiter = tuple[str, str]


class PendingWrites:
    """The keys in one process that are waiting for a cache, grouped by informer."""

    def __init__(self) -> None:
        self.revisions: dict[str, list[tuple[int, str, str]]] = {}
        self.deletions: dict[str, dict[str, list[Waiter]]] = {}

    def await_write(self, informer: Informer, body: Any, waiter: Waiter) -> bool:
        """Register a waiter if the cache has not observed a write, returning True if so."""
        revision = int(get(body, "metadata", "resourceVersion", default="0"))
        if int(informer.revision or 0) >= revision:
            return False
        heappush(self.revisions.setdefault(informer.key, []), (revision, *waiter))
        return True

    def await_deletion(self, informer: Informer, key: str, waiter: Waiter) -> bool:
        """Register a waiter if the cached object is still live, and return True if so."""
        if is_terminating_or_gone(informer.get(key)):
            return False
        self.deletions.setdefault(informer.key, {}).setdefault(key, []).append(waiter)
        return True

    def pop_satisfied_waiters(self, informer: Informer, keys: Sequence[str]) -> list[Waiter]:
        """Remove and return the waiters that are satisfied by changes to these cache keys."""
        done: list[Waiter] = []
        heap = self.revisions.get(informer.key)
        if heap:
            revision = int(informer.revision or 0)
            while heap and heap[0][0] <= revision:
                done.append(heappop(heap)[1:])
        ends = self.deletions.get(informer.key)
        if ends:
            for key in keys:
                if key in ends and is_terminating_or_gone(informer.get(key)):
                    done += ends.pop(key)
        return done

    def pop_relisted_waiters(self, informer: Informer) -> list[Waiter]:
        """Remove and return the waiters that are satisfied by a list, which can change any key."""
        return self.pop_satisfied_waiters(informer, tuple(self.deletions.get(informer.key, ())))


def is_terminating_or_gone(obj: Obj | None) -> bool:
    """Check whether an object is terminating or already deleted."""
    return obj is None or bool(obj["metadata"].get("deletionTimestamp"))
