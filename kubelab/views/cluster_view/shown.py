"""Hide the writes of later decisions from the step that is being shown.

While one decision's requests are in flight, other components make decisions too, and their writes
may reach etcd first. Each decision has its own step, so the picture leaves out its changes until
the viewer reaches that step.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.past import find_object
from kubelab.views.cluster_view import story
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.landing import (
    DecisionEffects,
    are_alike,
    find_decision_for_write,
    is_in_same_step,
)

# The time within which a decision's writes reach etcd, allowing for a few round trips.
LANDS_NS = 60_000_000


class MaskedSnapshot:
    """A snapshot of the cluster in which some objects are replaced by earlier versions."""

    def __init__(
        self, moment: Any, held: dict[tuple[str, str], Any], held_at: dict[str, int] | None = None
    ) -> None:
        self.moment, self.held, self.revision = moment, held, moment.revision
        # The event after which each earlier version was read, by `Kind namespace/name`.
        self.held_at = held_at or {}

    def get(self, kind: str, name: str, namespace: str = "default") -> Any:
        """Return an object. The underlying snapshot raises a 404 ApiError if it does not exist."""
        for full in (f"{namespace}/{name}", name):
            if (kind, full) in self.held:
                return self.held[kind, full]
        return self.moment.get(kind, name, namespace)

    def list(self, kind: str, namespace: str | None = None) -> list[Any]:
        """Return the objects of a kind, optionally in one namespace, sorted by name."""
        objects = {story.get_full_name(obj): obj for obj in self.moment.list(kind, namespace)}
        for (held_kind, name), obj in self.held.items():
            if held_kind == kind and (namespace is None or name.startswith(f"{namespace}/")):
                objects[name] = obj
        return [objects[name] for name in sorted(objects) if objects[name] is not None]


def get_snapshot_for_step(cluster: ClusterLike, event: int, focus: int) -> Any:
    """Return the snapshot after `event`, without the writes of decisions later than `focus`."""
    moment = cluster.at(event=event)
    if not focus or event <= focus:
        return moment
    held_objects: dict[tuple[str, str], Any] = {}
    held_at: dict[str, int] = {}
    is_told = _make_visibility_filter(cluster, focus)
    for write in story.find_writes(cluster, focus, event):
        key = write.kind, write.name
        if key not in held_objects and not is_told(write):
            held_objects[key] = find_object(cluster.at(event=write.event - 1), *key)
            held_at[f"{write.kind} {write.name}"] = write.event - 1
    return MaskedSnapshot(moment, held_objects, held_at) if held_objects else moment


def get_writes_of_step(cluster: ClusterLike, cursor: Cursor) -> tuple[list[story.Write], set[int]]:
    """Return the writes that first appear in a step, and the IDs of those its decision caused."""
    focus, told = cursor.focus, cursor.told
    start = min(told or cursor.since, cursor.since)
    if cluster.trace[focus - 1].target == "faults":
        # Writes that no earlier step has drawn would look like the fault's effects.
        start = max(start, focus - 1)
    is_told, was_visible = (
        _make_visibility_filter(cluster, focus),
        _make_visibility_filter(cluster, told),
    )
    return [
        write
        for write in story.find_writes(cluster, start, cursor.event)
        if is_told(write) and (write.event > cursor.since or not was_visible(write))
    ], set(DecisionEffects(cluster.trace, focus, LANDS_NS, are_alike).writes)


def _make_visibility_filter(cluster: ClusterLike, focus: int) -> Callable[[story.Write], bool]:
    """Return a predicate that is false for writes that belong to a decision after `focus`."""
    trace = cluster.trace
    known: dict[int, bool] = {}

    def is_told(write: story.Write) -> bool:
        decision = find_decision_for_write(trace, trace[write.event - 1])
        if decision not in known:
            known[decision] = decision <= focus or is_in_same_step(trace, decision, focus)
        return known[decision]

    return is_told
