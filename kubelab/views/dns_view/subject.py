"""Choose what the DNS view shows: a lookup, its request, or where a Service's records come from."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.chapters.chapter import CHAPTER, STEP
from kubelab.explain.past import find_object
from kubelab.explain.records.actions import has_changes
from kubelab.explain.records.outages import list_stopped_components
from kubelab.explain.story import get_story
from kubelab.network import resolvconf
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.inspection import health
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.view import View
from kubelab.views.dns_view.lookup_frame import build_lookup_frame
from kubelab.views.dns_view.origin import (
    find_clicked_service,
    list_subjects,
    read_origin,
)
from kubelab.views.dns_view.other_lookups import list_other_lookups
from kubelab.views.dns_view.record_chapters import ACTOR
from kubelab.views.request_parts.chapters import (
    PROGRAMS,
    is_in_request,
    list_requests,
    open_at,
)
from kubelab.views.request_parts.hops import OUTSIDE
from kubelab.views.request_parts.lookups import (
    find_root,
)
from kubelab.views.request_parts.records import (
    describe_service,
    list_servers,
)
from kubelab.views.traffic_view import view as traffic


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return what the picture is about, with a chip for each of the user's other lookups."""
    data = _build_subject_frame(cluster, cursor, options)
    # With neither a lookup nor a Service to show, the picture lists the earlier lookups anyway.
    is_listing = not (data["asked"] or data["origin"] or data["scene"])
    # A packet's addresses have the last line, until the headline tells how its request has ended.
    is_traveling = data["scene"] and not (data["origin"] or data["scene"]["result"])
    if is_listing or is_traveling or data["draft"]:
        return data | {"chips": []}
    step = get(data["origin"], "answer", "lookup", default=0) if data["origin"] else cursor.focus
    shown = find_root(cluster, step, ("lookup",))
    return data | {"chips": list_other_lookups(cluster, cursor, options, shown)}


def _build_subject_frame(
    cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]
) -> dict[str, Any]:
    """Return the lookup and, if a Service is the subject, the origin of its records."""
    data = _build_request_frame(cluster, cursor, options)
    data.update(origin=None, unexposed=[])
    data["is_pod_gone"] = data["asked"] and _has_gone(cluster, cursor, data["pod"])
    if not data["asked"] and health.is_starting(cluster, cursor):
        data["is_starting"] = True
    experiment = get_desk(cluster).experiment
    if experiment and experiment.tab == "dns" and cursor.event <= experiment.since:
        data["is_asking"] = True
    if data["hide"] or data["draft"] or not cursor.event:
        return data
    topic = Topic(cluster, cursor)
    opened = _get_opened(cursor, options)
    is_finished = not data["scene"] and (data["result"] or not data["asked"])
    is_clicked = bool(opened or (is_finished and find_clicked_service(topic)))
    follows_services = _follows_services(cluster, cursor, options)
    if not (is_clicked or follows_services):
        return data
    stopped = list_stopped_components(cluster, cursor.event)
    servers = list_servers(topic.moment, cursor.event, stopped)
    if not any(one["ready"] for one in servers):
        return data
    subjects = list_subjects(topic, options)
    is_elsewhere = topic.clicked and subjects and opened not in subjects
    if opened and not (is_elsewhere or find_clicked_service(topic)):
        subjects.insert(0, opened)
    origin = read_origin(topic, subjects, servers) if subjects else None
    if origin is None:
        apps = [] if subjects else [one for one in topic.apps if not one.startswith("kube-system/")]
        return data | {"unexposed": [app.partition("/")[2] for app in apps]}
    return data | {
        "origin": origin,
        "servers": servers,
        "is_clicked": is_clicked and cursor.is_ending,
        "covers_lookup": not follows_services,
        "shows_file": bool(options.get("file")),
    }


def _has_gone(cluster: ClusterLike, cursor: Cursor, pod: str) -> bool:
    """Check whether a pod has been deleted between the step and the moment that is shown."""
    if cursor.focus >= cursor.event:
        return False
    then, now = (
        find_object(cluster.at(event=one), "Pod", pod) for one in (cursor.focus, cursor.event)
    )
    return then is not None and get(then, "metadata", "uid") != get(now, "metadata", "uid")


def _get_opened(cursor: Cursor, options: dict[str, Any]) -> str:
    """Return the Service that was clicked in this step. It stays when its menu is closed."""
    key, event = options.get("opened") or ("", 0)
    return str(key) if event == cursor.event else ""


def _follows_services(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> bool:
    """Check whether a view that was not opened for one name is in a story without a lookup."""
    if not options.get("requests") or (cursor.shows == STEP and cursor.focus == cursor.event):
        return False
    if options.get("chosen") == (cursor.focus, cursor.event):
        # The user has clicked this lookup's chip.
        return False
    experiment = get_desk(cluster).experiment
    if experiment and experiment.tab == "dns" and not has_changes(cluster, experiment.since):
        return False
    return cursor.shows != STEP or cursor.focus < get_story(cluster, cursor.event).start


def _build_request_frame(
    cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]
) -> dict[str, Any]:
    """Return the state of the lookup at the cursor, and of the request that follows it."""
    if not (cursor.focus and is_in_request(cluster, cluster.trace[cursor.focus - 1])):
        return build_lookup_frame(cluster, cursor, options)
    start = find_root(cluster, cursor.focus, PROGRAMS)
    end = find_root(cluster, cursor.focus, ("resolved", *PROGRAMS))
    assert start is not None and end is not None
    options = {**options, "pod": start.detail.get("pod") or OUTSIDE, "expanded": False}
    request = traffic.build_frame(cluster, cursor, options)
    data = build_lookup_frame(
        cluster, cursor._replace(focus=0 if end == start else end.id), options
    )
    return data | {"focus": cursor.focus, "request": request, "scene": request["scene"]}


def open_on_way(view: View, cursor: Cursor) -> Cursor:
    """Like `open_at`, but leave out an older lookup if a Service or the way to CoreDNS changed."""
    if cursor.chapter and cursor.shows == CHAPTER and cursor.chapter.actor == ACTOR:
        return cursor._replace(focus=min(cursor.chapter.events, default=0))
    shown, cluster = open_at(view, cursor), view.cluster
    story = get_story(cluster, cursor.event)
    if shown.focus >= story.start:
        # The lookups that apps make on their own give way to a change to a Service.
        kinds = (one.subject.kind for wave in story.waves for one in wave.milestones)
        if list_requests(cluster, cursor.event) or "Service" not in kinds:
            return shown
    if cursor.is_ending and _follows_services(cluster, cursor, view.options):
        topic = Topic(cluster, cursor)
        stopped = list_stopped_components(cluster, cursor.event)
        servers = list_servers(topic.moment, cursor.event, stopped)
        # Without a ready CoreDNS pod, there are no records to draw instead of the lookup.
        if any(one["ready"] for one in servers) and list_subjects(topic, view.options):
            return cursor._replace(focus=0)
    if not 0 < shown.focus < story.start:
        return shown
    is_current = _summarize_way(cluster, shown.focus) == _summarize_way(cluster, cursor.event)
    return shown if is_current else cursor._replace(focus=0)


def _summarize_way(cluster: ClusterLike, event: int) -> object:
    moment = cluster.at(event=event)
    servers = list_servers(moment, event, list_stopped_components(cluster, event))
    ready = [one["name"] for one in servers if one["ready"]]
    return ready, describe_service(moment, resolvconf.CLUSTER_DNS)
