"""A cluster's caches, and size limits for dictionaries that are used as caches.

The latter stay plain dictionaries, so that lookups are as fast as possible and forks can copy
them. Call one of these functions when you add an entry.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from functools import _lru_cache_wrapper, partial
from typing import TypeVar, cast

K = TypeVar("K")
V = TypeVar("V")

MAX_ENTRIES = 4096
# `clear_memos` leaves smaller caches alone, because they hold what a cluster keeps using.
SMALL_ENTRIES = 256

_clear_functions: list[Callable[[], None]] = []


def create_memo() -> dict[K, V]:
    """Return a dictionary for a module's memoized results, which `clear_memos` may empty."""
    memo: dict[K, V] = {}
    _clear_functions.append(partial(clear_if_full, memo, SMALL_ENTRIES))
    return memo


def clear_memos() -> None:
    """Empty the package's large memos and bounded `lru_cache` functions.

    Their limits suit thousands of pods. In a small cluster that runs for days, they would slowly
    fill up with the names and timestamps of objects that no longer exist.
    """
    for clear in _clear_functions:
        clear()
    for name, module in sys.modules.copy().items():
        for value in list(vars(module).values()) if name.startswith("kubelab.") else ():
            if isinstance(value, _lru_cache_wrapper):
                info = value.cache_info()
                if info.maxsize and info.currsize >= SMALL_ENTRIES:
                    value.cache_clear()


def clear_if_full(cache: dict[K, V], max_entries: int = MAX_ENTRIES) -> None:
    """Empty a full cache. Use this for memoized results, which can always be computed again."""
    if len(cache) >= max_entries:
        cache.clear()


def evict_oldest(cache: dict[K, V], max_entries: int = MAX_ENTRIES) -> None:
    """Remove the oldest entries until at most `max_entries` are left.

    Use this where losing a recent entry would change the component's behavior.
    """
    while len(cache) > max_entries:
        del cache[next(iter(cache))]


class Caches(dict[type, object]):
    """What higher layers have worked out about one cluster, in one object of each class."""

    def of(self, kind: type[V]) -> V:
        """Return the cache of a class, creating it on first use."""
        if kind not in self:
            self[kind] = kind()
        return cast(V, self[kind])

    def __reduce__(self) -> tuple[type[Caches], tuple[()]]:
        # A copy of the cluster starts without caches, as a fork does.
        return Caches, ()
