"""List the apps that the scheduler has decided on since the previous display, with the results."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from itertools import takewhile

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.endings.comparison import is_system
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import ATTEMPTS, find_attempt, get_event_pod
from kubelab.explain.story import find_previous_display, find_story_span, get_story
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.chips import Chip
from kubelab.views.core.drawing.evidence import cite, constant
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.frames.words import plural
from kubelab.views.scheduler_view.record import describe_removal


def is_still_pending(cluster: ClusterLike, pod: str, since: int, until: int) -> bool:
    """Check whether a pod had found no node by one event, and is no further by a later one."""
    before = find_attempt(cluster, pod, since)
    if before is None or before.detail.get("node"):
        return False
    # A new pod can have the name of one that was Pending.
    events = index_of(cluster, "scheduling", get_event_pod).iter_backward(pod, until)
    later = [cluster.trace[one - 1] for one in takewhile(lambda one: one > since, events)]
    return not any(
        one.verb == "watched" or one.detail.get("node") or one.detail.get("victims")
        for one in later
    )


def list_other_apps(
    cluster: ClusterLike, cursor: Cursor, options: Mapping[str, object], shown: str
) -> list[Chip]:
    """Return a chip for each app but that of the pod `shown`: failures first, then the latest."""
    has_subject = options.get("pod") or options.get("app")
    if has_subject or options.get("is_prediction") or get_desk(cluster).experiment:
        return []
    since = find_previous_display(cluster, cursor.event)
    colors = get_workload_colors(cluster, cursor.event)
    own = colors.get_workload("Pod", shown)
    apps: dict[Subject, list[Event]] = {}
    for pod, events in index_of(cluster, "scheduling", get_event_pod).ids.items():
        if events[-1] <= since or (app := colors.get_workload("Pod", pod)) == own:
            continue
        if attempt := _find_new_attempt(cluster, cursor, pod, since):
            apps.setdefault(app, []).append(attempt)
    if not shown and len(apps) == 1:
        [attempts] = apps.values()
        if attempts[-1].id >= find_story_span(cluster, cursor.event)[0]:
            # Between the steps of a story with one app, there is no other subject.
            return []
    names = Counter(app.key.partition("/")[2] for app in (own, *apps))
    decision = find_attempt(cluster, shown, cursor.event) if shown else None
    chips = []
    for app in sorted(apps, key=lambda app: (is_system(app), -max(one.id for one in apps[app]))):
        name = app.key.partition("/")[2]
        label = app.key if names[name] > 1 else name
        attempts = _drop_deleted(cluster, cursor, apps[app])
        if not attempts:
            chips.append(_build_gone_chip(cluster, cursor, label, apps[app]))
            continue
        # The bars show the nodes as the drawn decision found them, without any later pod.
        is_later = decision is not None and all(one.id > decision.id for one in attempts)
        chips.append(_build_chip(app, label, attempts, is_later=is_later))
    return sorted(chips, key=lambda chip: (not chip["is_failure"], "is_gone" in chip))


def _find_new_attempt(cluster: ClusterLike, cursor: Cursor, pod: str, since: int) -> Event | None:
    """Return the latest attempt to place a pod, unless it is old news or part of the boot."""
    events = index_of(cluster, "scheduling", get_event_pod).iter_backward(pod, cursor.event)
    recent = filter(cursor.get_cut().includes, takewhile(lambda one: one > since, events))
    steps = (cluster.trace[one - 1] for one in recent)
    attempt = next((one for one in steps if one.verb in ATTEMPTS), None)
    if attempt is None or get_story(cluster, cursor.event).reader.is_boot_step(cluster, attempt):
        return None
    if not attempt.detail.get("node") and is_still_pending(cluster, pod, since, attempt.id):
        return None
    return attempt


def _drop_deleted(cluster: ClusterLike, cursor: Cursor, attempts: list[Event]) -> list[Event]:
    """Leave out the pods that a rollout or a scale-down has removed."""
    store = cursor.read_store(cluster)
    pods = [(one, find_object(store, "Pod", get_event_pod(one))) for one in attempts]
    # A terminating pod already has a replacement, which would count as one replica too many.
    return [one for one, pod in pods if pod and not pod["metadata"].get("deletionTimestamp")]


def _build_gone_chip(
    cluster: ClusterLike, cursor: Cursor, name: str, attempts: list[Event]
) -> Chip:
    last = max(attempts, key=lambda one: one.id)
    result = describe_removal(cluster, last, cursor.event)
    target = get_event_pod(last)
    return Chip(name=name, result=result, is_failure=False, target=target, facts=[], is_gone=True)


def _build_chip(app: Subject, name: str, attempts: list[Event], *, is_later: bool) -> Chip:
    failed = [one for one in attempts if not (one.detail.get("node") or one.detail.get("victims"))]
    preempting = [one for one in attempts if one.detail.get("victims")]
    nodes = {one.detail["node"] for one in attempts if one.detail.get("node")}
    last = max(failed or preempting or attempts, key=lambda one: one.id)
    # A workload can have older pods too, so its chip says how many the result is about.
    pods = "" if app.kind == "Pod" else plural(len(attempts), "pod")
    verdict = "no node fits" if last.detail.get("looked") else "cannot place"
    if len(failed) == len(attempts):
        result = f"{verdict} {pods}"
    elif failed:
        result = f"{verdict} {len(failed)} of {pods}"
    elif preempting:
        result = f"preempts on {last.detail['nominated']}"
    else:
        place = min(nodes) if len(nodes) == 1 else plural(len(nodes), "node")
        result = f"{pods} placed later on {place}" if is_later else f"{pods} on {place}"
    counts = [constant(len(one)) for one in (attempts, failed, nodes)]
    return Chip(
        name=name,
        result=result.strip(),
        is_failure=bool(failed),
        target=get_event_pod(last),
        facts=[cite(last, "node"), *counts],
    )
