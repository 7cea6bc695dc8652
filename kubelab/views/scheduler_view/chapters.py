"""The chapters of a scheduling decision: queue, filter, score and bind.

The replicas that follow in the same story take one chapter each.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import get, key_of
from kubelab.explain.chapters.chapter import CHAPTER, STATE, STEP
from kubelab.explain.chapters.outline import WAVE_GAP_NS
from kubelab.explain.health.components import find_scheduler_outage
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import ATTEMPTS, find_attempt, get_event_pod
from kubelab.explain.scheduling.scene import get_owner
from kubelab.explain.story import find_previous_display, find_story_span, get_story
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.sim.trace import Trace
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.chips import CHIP
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.kind import SWEEP
from kubelab.views.core.stepping import by_stage, cursors
from kubelab.views.core.stepping.stages import Stages
from kubelab.views.core.view import View
from kubelab.views.scheduler_view import replicas
from kubelab.views.scheduler_view.decided import count_steps
from kubelab.views.scheduler_view.other_apps import is_still_pending
from kubelab.views.scheduler_view.record import list_preemptions
from kubelab.views.scheduler_view.shown import find_subject

PREEMPT = "Preempt"


def get_stages(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> Stages:
    detail, count = event.detail, count_steps(cluster, event, options)
    if count > 1:
        # The scheduler does not score a single candidate.
        choice = "Choose" if detail.get("feasible") == 1 else "Score"
        last = [choice if detail.get("node") else "No node"]
        last += [PREEMPT] if detail.get("victims") else []
        last += ["Volume"] if detail.get("claims") else []
        labels = ["Queue", *["Filter"] * (count - 1 - len(last)), *last]
    elif event.verb == "schedule_one":
        labels = ["Decide"]
    elif event.verb == "watched" and _arrives_with_node(cluster, event):
        labels = ["Bypass"]
    else:
        labels = ["Bind" if detail.get("bound") else "Queue"]
    pod = options.get("pod") or get_event_pod(event)
    stages = Stages(pod, labels, lambda other: get_event_pod(other) == pod, pod)
    return stages if options.get("pod") else _join_replicas(cluster, event, stages)


def _arrives_with_node(cluster: ClusterLike, event: Event) -> bool:
    key = get_event_pod(event)
    if find_attempt(cluster, key, event.id - 1):
        return False
    return bool(get(find_object(cluster.at(event=event.id), "Pod", key), "spec", "nodeName"))


def _join_replicas(cluster: ClusterLike, event: Event, stages: Stages) -> Stages:
    moment = cluster.at(event=event.id)
    pod = find_object(moment, "Pod", stages.pod)
    if pod is None or not get_owner(pod):
        return stages
    start, end = find_story_span(cluster, event.id)

    def find_owner(key: str) -> Subject | None:
        return get_workload_colors(cluster).get_owner(Subject("Pod", key))

    owner = find_owner(stages.pod)
    # The story of a victim's replacement begins with the pod that has preempted it.
    preemptors = {
        one.detail["pod"]
        for one in list_preemptions(cluster, start - 1, event.id)
        if owner in map(find_owner, one.detail["victims"])
    }

    def get_replica(other: Event) -> str:
        key = get_event_pod(other)
        if other.id < start or not key or (find_owner(key) != owner and key not in preemptors):
            return ""
        return key if other.id <= end or find_story_span(cluster, other.id)[0] == start else ""

    owned = replicas.list_owned(moment, pod)
    pods = replicas.order_replicas(cluster, owned, pod)
    if replicas.follows_another(cluster, pods, stages.pod, event.id):
        index = replicas.assign_places(cluster, owned, pod)[stages.pod]
        label = f"Pod {replicas.get_number(pod, index)}"
        stages = stages._replace(labels=[one if one == PREEMPT else label for one in stages.labels])
    return stages._replace(series=get_replica)


def open_replica(view: View, kind: str, name: str) -> bool:
    """Show the decision about a pod that was clicked, without leaving the moment or the draft."""
    if kind == CHIP:
        # A selected pod would become a tab's only subject, which has no chips to lead back.
        view.desk.selection = None
        show_pod(view, name)
    if kind != "replica":
        return False
    view.desk.selection = None
    if view.by == SWEEP or view.game is not None:
        return False
    data = view.frame
    keys = [one["key"] for one in data["replicas"]]
    if not data["unchanged"]:
        view.desk.selection = "Pod", name
        if name != data["pod"]:
            show_pod(view, name)
    elif name in keys:
        # A previewed pod does not exist, so it cannot be the subject of other views.
        view.options = {**view.options, "shown": {data["pod"]: keys.index(name)}}
    return False


def show_pod(view: View, pod: str) -> None:
    """Turn to the latest step about a pod, without moving the clock."""
    if view.options.get("pod"):
        view.change(pod=pod)
    elif stop := _find_last_stop(view, view.cursor, pod):
        view.cursor = _show_stop(view, view.cursor._replace(pod=pod), stop)


def _find_last_stop(view: View, cursor: Cursor, pod: str) -> int:
    events = index_of(view.cluster, "scheduling", get_event_pod).iter_backward(pod, cursor.event)
    return next((event for event in events if event in view.stops), 0)


def open_at(view: View, cursor: Cursor) -> Cursor:
    """Show the stage that the story's pod has reached, or else leave the chapter to be told."""
    cluster, store = view.cluster, cursor.read_store(view.cluster)
    key = view.options.get("pod") or _choose_pod(view, cursor)
    if not key:
        return cursors.at_event(view, cursor.event) if cursor.is_ending else cursor
    cursor, pod = cursor._replace(pod=key), find_object(store, "Pod", key)
    events = index_of(cluster, "scheduling", get_event_pod).ids.get(key, ())
    stops = [event for event in events if event in view.stops]
    is_undecided = (
        pod and not get(pod, "spec", "nodeName") and not get_condition(pod, "PodScheduled")
    )
    # A pod that waits for its volume looks undecided in the store, however long that takes.
    latest = find_attempt(cluster, key, cursor.event) if cursor.shows == STATE else None
    if is_undecided and not (latest and latest.detail.get("claims")):
        attempt = _find_simultaneous_attempt(cluster.trace, stops, cursor.event)
        return _show_stop(view, cursor, attempt)._replace(part=0) if attempt else cursor
    last = max(filter(cursor.get_cut().includes, stops), default=0)
    is_old = last < get_story(cluster, cursor.event).start
    if not last or (is_old and cursor.shows == CHAPTER and not view.options.get("pod")):
        return cursor
    return _show_stop(view, cursor, by_stage.find_episode_end(view, last))


def _choose_pod(view: View, cursor: Cursor) -> str:
    """Return the subject's pod or, at an ending, the replica of it that was placed last.

    Without one, or if the scheduler is broken, prefer a waiting pod.
    """
    cluster, key = view.cluster, cursor.pod
    if cursor.shows != STATE:
        return key
    store, topic = cursor.read_store(cluster), Topic(cluster, cursor)
    # A node is in the picture anyway, so a click on one does not change the pod.
    if topic.clicked and topic.list_apps(topic.clicked) and (clicked := topic.clicked_pod):
        is_pod = topic.clicked.kind == "Pod"
        return clicked if is_pod else _find_last_replica(cluster, cursor, clicked)
    start = find_story_span(cluster, cursor.event)[0]
    last = _choose_latest(view, cursor, start)
    is_broken = find_scheduler_outage(cluster, cursor.event)
    if is_broken or not (key or last or topic.apps):
        waiting = [key_of(pod) for pod in store.list("Pod") if not get(pod, "spec", "nodeName")]
        since = find_previous_display(cluster, cursor.event)
        if waiting and not is_broken and is_still_pending(cluster, waiting[0], since, cursor.event):
            # The user has already seen that pod, but not what an earlier command has led to.
            last = _find_news(view, cursor, since)
        if waiting and (is_broken or not last):
            return key if key in waiting else waiting[0]
    has_failed = cursor.chapter and cursor.chapter.is_failure
    if not has_failed or _find_last_stop(view, cursor, key) < start:
        # The story's last decision has the pods of all earlier ones on its nodes.
        key = last or find_subject(cluster, cursor)[0] or key
    return _find_last_replica(cluster, cursor, key)


def _choose_latest(view: View, cursor: Cursor, start: int) -> str:
    """Return the story's last pod. One that was already Pending gives way to any with news."""
    cluster = view.cluster
    last = next(_iter_pods(view, cursor, start), "")
    # Many changes make the scheduler try the Pending pods again.
    if not (last and is_still_pending(cluster, last, start, cursor.event)):
        return last
    since = find_previous_display(cluster, cursor.event)
    return _find_news(view, cursor, start) or _find_news(view, cursor, since) or last


def _find_news(view: View, cursor: Cursor, since: int) -> str:
    """Return the last pod that has been decided on since an event, and not merely tried again."""
    for pod in _iter_pods(view, cursor, since):
        if not is_still_pending(view.cluster, pod, since, cursor.event):
            return pod
    return ""


def _iter_pods(view: View, cursor: Cursor, start: int) -> Iterator[str]:
    """Iterate over the user's pods in the stops from an event up to a cursor, latest first."""
    stops = takewhile(lambda stop: stop >= start, view.stops.iter_backward(cursor.event))
    own = (stop for stop in stops if not cursors.is_beyond_reach(view, stop))
    pods = (get_event_pod(view.cluster.trace[stop - 1]) for stop in own)
    return (pod for pod in pods if not pod.startswith("kube-system/"))


def find_result(view: View, cursor: Cursor) -> int:
    """Return the stop that sums up the remaining replicas of the user's latest pod, or 0."""
    if view.options.get("pod"):
        return 0
    # A drain also moves the cluster's own pods, which matter less than the user's.
    own = _iter_pods(view, cursor, find_story_span(view.cluster, cursor.focus)[0])
    key = next(own, get_event_pod(view.cluster.trace[cursor.focus - 1]))
    return _find_last_stop(view, cursor, _find_last_replica(view.cluster, cursor, key))


def _find_last_replica(cluster: ClusterLike, cursor: Cursor, key: str) -> str:
    """Return the last replica of a pod that found no node, or else the last one to get one."""
    store = cursor.read_store(cluster)
    pod = find_object(store, "Pod", key) if key else None
    if key and pod is None and (attempt := find_attempt(cluster, key, cursor.event)):
        pod = find_object(cluster.at(event=attempt.id), "Pod", key)
    if pod is None:
        return key
    pods = replicas.list_replicas(cluster, store, pod)
    pods = [one for one in pods if find_object(store, "Pod", key_of(one))]
    attempts = [find_attempt(cluster, key_of(one), cursor.event) for one in pods]
    known = [one for one in attempts if one]
    failed = [one for one in known if not one.detail.get("node")]
    last = failed[-1] if failed else max(known, key=lambda one: one.id, default=None)
    return get_event_pod(last) if last else key


def _find_simultaneous_attempt(trace: Trace, stops: list[int], moment: int) -> int:
    """Find the attempt that overlaps with a chapter in which its pod is still waiting, or 0."""
    for event in (trace[stop - 1] for stop in stops):
        if event.verb in ATTEMPTS and abs(event.ns - trace[moment - 1].ns) <= WAVE_GAP_NS:
            return event.id
    return 0


def _show_stop(view: View, cursor: Cursor, stop: int) -> Cursor:
    cursor = cursor._replace(event=max(cursor.event, stop), shows=STEP, chapter=None)
    return cursors.focus_on(view, cursor, stop)
