"""The chapters of a scheduling decision: queue, filter, score and bind."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, key_of
from kubelab.api.status_conditions import get_condition
from kubelab.explain.chapter import CHAPTER, STATE, STEP
from kubelab.explain.index import index_of
from kubelab.explain.outline import WAVE_GAP_NS
from kubelab.explain.past import find_object
from kubelab.explain.story import get_story
from kubelab.sim.kernel import Event
from kubelab.sim.trace import Trace
from kubelab.views.core import health
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.stages import Stages
from kubelab.views.core.stepping import by_stage, cursors
from kubelab.views.core.view import View
from kubelab.views.scheduler_view.model import count_steps
from kubelab.views.scheduler_view.record import ATTEMPTS, get_event_pod


def get_stages(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> Stages:
    detail, count = event.detail, count_steps(cluster, event, options)
    if count > 1:
        # The scheduler does not score a single candidate.
        choice = "Choose" if detail.get("feasible") == 1 else "Score"
        last = [choice if detail.get("node") else "No node"]
        last += ["Preempt"] if detail.get("victims") else []
        labels = ["Queue", *["Filter"] * (count - 1 - len(last)), *last]
    elif event.verb == "schedule_one":
        labels = ["Decide"]
    else:
        labels = ["Bind" if detail.get("bound") else "Queue"]
    pod = options.get("pod") or get_event_pod(event)
    return Stages(pod, labels, lambda other: get_event_pod(other) == pod, pod)


def open_at(view: View, cursor: Cursor) -> Cursor:
    """Show the stage that the story's pod has reached, or else leave the chapter to be told."""
    cluster, store = view.cluster, cursor.read_store(view.cluster)
    key = view.options.get("pod") or _choose_pod(cluster, cursor)
    if not key:
        return cursors.at_event(view, cursor.event) if cursor.is_ending else cursor
    cursor, pod = cursor._replace(pod=key), find_object(store, "Pod", key)
    events = index_of(cluster, "scheduling", get_event_pod).ids.get(key, ())
    stops = [event for event in events if event in view.stops]
    if pod and not get(pod, "spec", "nodeName") and not get_condition(pod, "PodScheduled"):
        attempt = _find_simultaneous_attempt(cluster.trace, stops, cursor.event)
        return _show_stop(view, cursor, attempt)._replace(part=0) if attempt else cursor
    last = max(filter(cursor.get_cut().includes, stops), default=0)
    is_old = last < get_story(cluster, cursor.event).start
    if not last or (is_old and cursor.shows == CHAPTER and not view.options.get("pod")):
        return cursor
    return _show_stop(view, cursor, by_stage.find_episode_end(view, last))


def _choose_pod(cluster: ClusterLike, cursor: Cursor) -> str:
    """Return the story's pod. Without one, or if the scheduler is broken, prefer a waiting pod."""
    if cursor.shows != STATE or (cursor.pod and not health.describe_scheduler(cluster, cursor, {})):
        return cursor.pod
    pods = cursor.read_store(cluster).list("Pod")
    waiting = [key_of(pod) for pod in pods if not get(pod, "spec", "nodeName")]
    return waiting[0] if waiting and cursor.pod not in waiting else cursor.pod


def _find_simultaneous_attempt(trace: Trace, stops: list[int], moment: int) -> int:
    """Find the attempt that overlaps with a chapter in which its pod is still waiting, or 0."""
    for event in (trace[stop - 1] for stop in stops):
        if event.verb in ATTEMPTS and abs(event.ns - trace[moment - 1].ns) <= WAVE_GAP_NS:
            return event.id
    return 0


def _show_stop(view: View, cursor: Cursor, stop: int) -> Cursor:
    cursor = cursor._replace(event=max(cursor.event, stop), shows=STEP, chapter=None)
    return cursors.focus_on(view, cursor, stop)
