"""Collect what the load view shows at a moment: the series, the markers and the failures."""

from __future__ import annotations

import math
from bisect import bisect_right
from collections import Counter
from collections.abc import Sequence
from itertools import takewhile
from typing import Any

from kubelab.addons.load.client import get_loads
from kubelab.addons.load.state import Load
from kubelab.addons.load.statistics import SecondStats, compute_percentiles, get_merged_histogram
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import key_of
from kubelab.explain.index import Index, index_of
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import cite
from kubelab.views.load_view import markers
from kubelab.views.load_view.autoscaling import Frame, describe_autoscaler, get_creation_time
from kubelab.views.load_view.clock import get_first_time, ns_to_view_time, to_view_time
from kubelab.views.load_view.subject import find_autoscaler, get_shown_name, list_autoscalers

# The time axis covers at least this many seconds, in at most this many columns.
MIN_SPAN_SECONDS, MAX_COLUMNS = 60, 150
# The percentiles of a column are computed from at most this many of its seconds.
MAX_MERGED_SECONDS = 4
MAX_MARKERS, MAX_FAILURES = 300, 20
# Failures of a small share of the requests skip some seconds, so they stay an alarm for this long.
RECENT_SECONDS = 30
LATEST = ("requests", "errors", "p50", "p95", "p99", "cpu", "pods")


def _get_event_topic(event: Event) -> str:
    if event.target == "load" and event.verb == "failed":
        return f"failed/{event.detail['load']}/{event.detail['number']}"
    return "marker" if markers.get_marker_label(event) else ""


def _describe_load(cluster: ClusterLike, event: int, load: Load) -> Frame:
    """Return the URL and the rate that a load had at an event, because both can change."""
    index, trace = index_of(cluster, "load settings", _get_settings_topic), cluster.trace
    number = index.find_last(f"begin/{load.name}", event)
    if event == len(trace) or not index.find_last(f"begin/{load.name}", len(trace)):
        # A benchmark has no such event, and a saved history may begin after it.
        url, rps, varies = load.spec.url, load.rps, callable(load.spec.rps)
        is_running = load.is_running
    elif number:
        url, rps, varies = (trace[number - 1].detail[one] for one in ("url", "rps", "varies"))
        ends = takewhile(lambda one: one > number, index.iter_backward("end", event))
        is_running = not any(load.name in trace[one - 1].detail["loads"] for one in ends)
        if varies and (seconds := _list_seconds(cluster, load, event, 1)):
            rps = seconds[-1].requests
    else:
        url, rps, varies, is_running = load.spec.url, 0.0, False, False
    return {"url": url, "rps": rps if is_running else 0.0, "varies": is_running and varies}


def _get_settings_topic(event: Event) -> str:
    if event.target != "load" or event.verb not in ("begin", "end"):
        return ""
    return f"begin/{event.detail['load']}" if event.verb == "begin" else "end"


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> Frame:
    """Return the data for the moment that a cursor points to."""
    loads = get_loads(cluster.world)
    name = get_shown_name(cluster, options)
    load, scaler = loads.get(name), find_autoscaler(cluster, cursor.event, options)
    data: Frame = {
        "name": "",
        "columns": [],
        "autoscalers": list(map(key_of, list_autoscalers(cluster, cursor.event))),
        **({"draft": options["draft"]} if "draft" in options else {}),
    }
    if load is None:
        data["urls"] = _get_service_urls(cluster, cursor.event)
    else:
        data |= {
            "name": name,
            "names": list(loads),
            "is_adjustable": not load.spec.workers,
            **_describe_load(cluster, cursor.event, load),
        }
    seconds = _list_seconds(cluster, load, cursor.event, options["last"]) if load else []
    if scaler:
        # An autoscaler goes on after its load has stopped, so its period ends with the clock.
        end = ns_to_view_time(cluster, get_time_ns(cluster.trace, cursor))
        earliest = max(end - options["last"], get_first_time(cluster))
        seconds = [one for one in seconds if to_view_time(cluster, one.time) > earliest]
        starts = [to_view_time(cluster, one.time - 1) for one in seconds[:1]]
        start = max(earliest, min([get_creation_time(cluster, scaler), *starts]))
        data["autoscaler"] = describe_autoscaler(cluster, cursor, scaler, start)
    elif seconds:
        start, end = (to_view_time(cluster, one) for one in (seconds[0].time - 1, seconds[-1].time))
    else:
        return data
    span, index = (
        max(MIN_SPAN_SECONDS, round(end - start)),
        index_of(cluster, "load", _get_event_topic),
    )
    data |= {
        "start": start,
        "span": span,
        "markers": _list_markers(cluster, index, cursor, start, start + span + 1, name),
        "focus": cursor.focus,
        "is_at_event": _is_at_event(cluster, cursor),
    }
    if load and seconds:
        data |= _describe_results(cluster, cursor, seconds, span)
        data |= _list_failures(cluster, index, cursor.event, load, seconds)
    return data


def _list_seconds(cluster: ClusterLike, load: Load, event: int, last: int) -> list[SecondStats]:
    """Return the last seconds that a load had counted by an event."""
    recorded = load.recorder.seconds
    count = bisect_right(recorded, event, key=lambda second: second.event)
    seconds = recorded[max(0, count - last) : count]
    if not seconds or seconds[-1].event <= cluster.trace.begins:
        return []
    return [second for second in seconds if second.time > seconds[-1].time - last]


def _is_at_event(cluster: ClusterLike, cursor: Cursor) -> bool:
    """Check whether the view has stopped at an event that is news, unlike a routine count."""
    if cursor.focus <= cluster.trace.begins:
        return False
    event = cluster.trace[cursor.focus - 1]
    if (event.target, event.verb) == ("load", "tick"):
        return bool(event.detail.get("problem"))
    return cursor.focus == cursor.event


def _describe_results(
    cluster: ClusterLike, cursor: Cursor, seconds: Sequence[SecondStats], span: int
) -> Frame:
    """Return the columns of the charts, the figures of the last second, and the totals."""
    start, step = seconds[0].time - 1, math.ceil(span / MAX_COLUMNS)
    groups: dict[int, list[SecondStats]] = {}
    for second in seconds:
        groups.setdefault(int((second.time - start - 0.5) // step), []).append(second)
    tick = cluster.trace[seconds[-1].event - 1]
    requests, sampled = sum(one.requests for one in seconds), sum(one.sampled for one in seconds)
    failed = [second for second in seconds if second.failures]
    last_busy = next((second for second in reversed(seconds) if second.requests), None)
    data: Frame = {
        "columns": [_summarize_column(cluster, group) for group in groups.values()],
        "latest": {field: cite(tick, field) for field in LATEST},
        "totals": {
            "requests": requests,
            "errors": sum(second.errors for second in failed),
            "last_error": to_view_time(cluster, failed[-1].time) if failed else None,
        },
        "ends_in_errors": bool(last_busy and last_busy.errors),
        **({"sampled": sampled / requests} if sampled else {}),
        **({"stand_in": True} if any(second.reaches_stand_in for second in seconds) else {}),
    }
    if (age_ns := cluster.trace[cursor.event - 1].ns - tick.ns) > 2 * SECOND:
        data |= {"ended": to_view_time(cluster, seconds[-1].time), "age": age_ns / SECOND}
    return data


def _summarize_column(cluster: ClusterLike, seconds: Sequence[SecondStats]) -> Frame:
    """Summarize the seconds of one column of the charts."""
    count = len(seconds)
    histogram = get_merged_histogram(seconds[:: math.ceil(count / MAX_MERGED_SECONDS)])
    failed = _count_failures(seconds)
    return {
        "from": to_view_time(cluster, seconds[0].time - 1),
        "to": to_view_time(cluster, seconds[-1].time),
        "requests": sum(second.requests for second in seconds) / count,
        "errors": failed.total() / count,
        "failure": failed.most_common(1)[0][0] if failed else None,
        "latency": compute_percentiles(histogram, 0.5, 0.95, 0.99) if histogram else None,
        "cpu": sum(second.servers.cpu for second in seconds) / count,
        "limit": seconds[-1].servers.limit,
        "pods": seconds[-1].servers.pods,
    }


def _count_failures(seconds: Sequence[SecondStats]) -> Counter[int]:
    failed: Counter[int] = Counter()
    for second in seconds:
        failed.update(dict(second.failures))
    return failed


def _list_markers(
    cluster: ClusterLike, index: Index, cursor: Cursor, start: float, end: float, name: str
) -> list[Frame]:
    """List the marked events between two times, the oldest first."""
    events = (cluster.trace[number - 1] for number in index.iter_backward("marker", cursor.event))
    since = takewhile(lambda event: ns_to_view_time(cluster, event.ns) >= start - 1e-3, events)
    recent = [event for event in since if ns_to_view_time(cluster, event.ns) <= end]
    recent.sort(key=lambda event: markers.PRIORITY.index(markers.get_marker_label(event)))
    return [
        {
            "event": event.id,
            "time": ns_to_view_time(cluster, event.ns),
            "label": markers.get_marker_label(event),
            "text": markers.get_marker_text(event),
            "texts": markers.list_marker_texts(event, recent, name),
            "actor": markers.get_marker_tone(event),
            "sentence": cluster.tell(event),
            "fact": cite(event, "verb"),
        }
        for event in sorted(recent[:MAX_MARKERS], key=lambda event: event.id)
    ]


def _list_failures(
    cluster: ClusterLike, index: Index, moment: int, load: Load, seconds: Sequence[SecondStats]
) -> Frame:
    """List the kinds of failure: the selected one, then those that continue, by frequency."""
    counts = _count_failures(seconds)
    kind, name = get_desk(cluster).selection or ("", "")
    selected = next((n for n in counts if (kind, name) == ("failure", f"{load.name}/{n}")), None)
    latest = _count_failures(seconds[-1:])
    order = sorted(counts, key=lambda n: (n != selected, -latest[n], -counts[n]))
    last_times = {number: second.time for second in seconds for number, _ in second.failures}
    rows = []
    for number in order[:MAX_FAILURES]:
        failure = load.recorder.failures[number]
        event = index.find_last(f"failed/{load.name}/{number}", len(cluster.trace))
        rows.append(
            {
                "number": number,
                "error": failure.error,
                "reason": failure.reason,
                "requests": counts[number],
                "ended": None if latest[number] else to_view_time(cluster, last_times[number]),
                "is_recent": seconds[-1].time - last_times[number] < RECENT_SECONDS,
                "event": event if event <= moment else 0,
            }
        )
    return {"failures": rows, "failure_kinds": len(counts), "selected": selected}


def _get_service_urls(cluster: ClusterLike, moment: int) -> list[str]:
    """Return the URLs of the user's Services, as suggestions for a first load."""
    urls = []
    for service in cluster.at(event=moment).list("Service"):
        name, namespace = service["metadata"]["name"], service["metadata"]["namespace"]
        if namespace != "kube-system" and name != "kubernetes":
            host = name if namespace == "default" else f"{name}.{namespace}"
            ports = [row["port"] for row in service["spec"].get("ports") or ()]
            urls += [f"http://{host}{'' if port == 80 else f':{port}'}/" for port in ports]
    return urls
