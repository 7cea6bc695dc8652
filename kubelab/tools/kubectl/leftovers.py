"""Recognize a command that fails because an earlier run of its cell has created the same object."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.host import reruns
from kubelab.sim.host.cache import evict_oldest

ADVICE = (
    "The object is left over from an earlier run. To run this cell again, delete the object first, "
    "use `kubectl apply`, or begin the cell with a fork, as in `c = base.fork()`."
)


class _Creators(dict[tuple[str, str], reruns.Execution]):
    """For the path and the name of each object, the run of a cell that has created it."""


def review_creations(cluster: ClusterLike, after: int) -> str:
    """Record what a command has created since an event. Return advice if a leftover blocked it."""
    running = reruns.get_execution()
    if running is None:
        return ""
    creators, name, advice = cluster.caches.of(_Creators), "", ""
    for event in cluster.trace.iter_from(max(after, cluster.trace.begins)):
        detail = event.detail
        if event.target != "you" or detail.get("method") != "POST":
            continue
        # kubectl sends one request at a time, and only the request names the object.
        name = detail.get("object_name", name)
        key = detail["path"].partition("?")[0], name
        if "created" in detail:
            evict_oldest(creators)
            creators[key] = running
        elif detail.get("reason") == "AlreadyExists" and key in creators:
            advice = ADVICE if running.repeats(creators[key]) else advice
    return advice
