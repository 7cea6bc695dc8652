"""Answer in one sentence why a clicked item is as it is."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.health import summary
from kubelab.explain.health.inference import is_ready
from kubelab.explain.past import find_object
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.cursor import Cursor

# The maximum number of events to search for the last one about the selection.
MAX_SEARCHED_EVENTS = 20_000


def explain_item(item: tuple[str, str], cluster: ClusterLike, cursor: Cursor) -> str:
    """Return what is wrong with an item or, for a healthy pod, how it got its node."""
    problem = cursor.read_problems(cluster).find(Subject(*item))
    if problem is not None and problem.reason != Reason.MISSING:
        text = summary.explain(problem)
        return f"{text if text.startswith(item[1]) else text[0].upper() + text[1:]}."
    decision = find_decision(cluster, item[1], cursor.event) if item[0] == "Pod" else None
    return cluster.tell(decision) if decision else ""


def iter_recent_events(cluster: ClusterLike, event: int) -> Iterator[Event]:
    """Yield the events up to an ID, newest first."""
    for index in range(event - 1, max(event - MAX_SEARCHED_EVENTS, 0) - 1, -1):
        yield cluster.trace[index]


def find_decision(cluster: ClusterLike, pod: str, event: int) -> Event | None:
    """Find the scheduler's decision about a pod that is Ready."""
    obj = find_object(cluster.at(event=event), "Pod", pod)
    events = iter_recent_events(cluster, event) if obj and is_ready(obj) else ()
    return next(
        (e for e in events if e.verb == "schedule_one" and e.detail.get("pod") == pod), None
    )
