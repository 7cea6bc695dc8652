"""Read what components held in memory just after an earlier event.

Past objects come from the store, but state such as a Raft log exists only in a component's memory.
To read it, a copy of the world is replayed from the nearest snapshot. The results for nearby events
are cached, because the next step usually needs one of them.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple, cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj
from kubelab.explain.index import get_readings
from kubelab.sim.kernel import Event

# The number of results to cache before and after the requested event.
CACHED_EVENTS_BEFORE, CACHED_EVENTS_AFTER = 400, 100


class ReplayCache(NamedTuple):
    """The results of `look` after each event in a range. `last` is the final event of the range."""

    look: Callable[[Any], Any]
    rows: dict[int, Any]
    last: Event


def inspect_at(cluster: ClusterLike, event: int, look: Callable[[Any], Any]) -> Any:
    """Return the result of calling `look` on the world just after an event.

    The function must not modify the world.
    """
    trace, readings = cluster.trace, get_readings(cluster)
    visited = readings.inspected
    if event >= len(trace):
        # Cache the result, because the user may step back to this event soon.
        result = look(cluster.world)
        visited[event] = (look, trace[event - 1] if event else None, result)
        for old in list(visited)[:-CACHED_EVENTS_BEFORE]:
            del visited[old]
        return result
    cached = visited.get(event)
    if cached is not None and cached[0] is look and event and trace[event - 1] == cached[1]:
        return cached[2]
    replay = readings.replay
    if (
        replay is None
        or replay.look is not look
        or event not in replay.rows
        or not _is_valid(replay, trace)
    ):
        later = [shot[0] for shot in cluster.history.snapshots if shot[0] > event]
        end = min(
            [event + CACHED_EVENTS_AFTER, len(trace) - 1, *(position - 1 for position in later)]
        )
        rows: dict[int, Any] = {}

        def record_position(world: Any) -> None:
            position = len(world.trace)
            if position >= event - CACHED_EVENTS_BEFORE:
                rows[position] = look(world)

        cluster.history.replay(end, record_position)
        replay = readings.replay = ReplayCache(look, rows, trace[max(end, 1) - 1])
    return replay.rows[event]


def _is_valid(kept: ReplayCache, trace: Any) -> bool:
    """Check whether the trace still matches the replay. After a rewind, it may not."""
    return kept.last.id <= len(trace) and trace[kept.last.id - 1] == kept.last


def read_key_at(cluster: ClusterLike, revision: int, key: str) -> Any:
    """Return a key's value and metadata at a revision, or None if the key did not exist."""
    entries = cluster.at(revision=revision).keys(key)
    return next((kv for kv in entries if kv.key.decode("utf-8", "replace") == key), None)


def split_name(name: str) -> tuple[str, str]:
    """Split `namespace/name` into its two parts."""
    namespace, _, short = name.rpartition("/")
    return namespace, short


def find_object(moment: Any, kind: str, name: str) -> Obj | None:
    """Return an object from a snapshot, or None if it cannot be read."""
    namespace, short = split_name(name)
    try:
        return cast("Obj", moment.get(kind, short, namespace or "default"))
    except Exception:
        return None
