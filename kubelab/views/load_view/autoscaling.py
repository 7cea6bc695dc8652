"""Collect an autoscaler's checks over a period, with the pods and the nodes that followed."""

from __future__ import annotations

from bisect import bisect_right
from itertools import takewhile
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, key_of
from kubelab.control_plane.controllers.podautoscaler.reading import READING_KEY, Reading
from kubelab.explain.apps.autoscalers import (
    Check,
    describe_failed_check,
    get_target,
    iter_checks_backward,
)
from kubelab.explain.past import find_object
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import cite, cite_object, compute
from kubelab.views.core.inspection.etcd_journal import get_key_of, get_prefix_of_kind
from kubelab.views.load_view.clock import ns_to_view_time
from kubelab.views.load_view.settings import CHECK, describe_settings

Frame = dict[str, Any]
# The times at which a count changed, each with the new count.
Steps = list[tuple[float, int]]


def get_creation_time(cluster: ClusterLike, scaler: Obj) -> float:
    return ns_to_view_time(cluster, parse_timestamp(scaler["metadata"]["creationTimestamp"]))


def describe_autoscaler(cluster: ClusterLike, cursor: Cursor, scaler: Obj, start: float) -> Frame:
    """Return what an autoscaler has done from the time `start` until a cursor."""

    def is_shown(check: Check) -> bool:
        return ns_to_view_time(cluster, check.event.ns) >= start

    last = next(iter_checks_backward(cluster, scaler, cursor.event), None)
    checks = list(takewhile(is_shown, iter_checks_backward(cluster, scaler, cursor.event)))[::-1]
    selection = get_desk(cluster).selection
    focus = next((one for one in checks if (CHECK, str(one.event.id)) == selection), last)
    target, spec = get_target(scaler), scaler["spec"]
    # A chart has one unit, so it shows the metric that has decided the check in focus.
    calculated = [one for one in (*checks, focus) if one and one.reading.is_calculated]
    metric = calculated[-1].reading if calculated else None
    data: Frame = {
        "key": key_of(scaler),
        "app": target.key.removeprefix("default/"),
        "bounds": [spec.get("minReplicas", 1), spec["maxReplicas"]],
        "now": ns_to_view_time(cluster, get_time_ns(cluster.trace, cursor)),
        "settings": describe_settings(scaler),
        "checks": [_summarize_check(cluster, one) for one in checks],
        "last": last and _describe_check(cluster, last),
        "focus": focus and _describe_check(cluster, focus),
        "metric": None,
        **_follow_counts(cluster, cursor, target, start),
    }
    if metric:
        series = _identify_series(metric)
        drawn = [one for one in calculated if _identify_series(one.reading) == series]
        peak = max(one.reading.measured for one in drawn)
        # The target's line is labeled at its end, whichever check is in focus.
        latest = max(drawn, key=lambda one: one.event.id).reading
        data["metric"] = {
            "name": metric.metric,
            "series": series,
            "label": metric.label,
            "peak": metric.format_amount(peak),
            "target": latest.format_amount(latest.target),
        }
    if not data["wanted"]:
        # A custom resource can keep its size anywhere, and need not count its Ready pods.
        sizes = ((one["time"], one["desired"]) for one in data["checks"])
        data["wanted"] = [(time, size) for time, size in sizes if size is not None]
    return data


def _identify_series(reading: Reading) -> str:
    return f"{reading.position} {reading.metric} {reading.is_percent}"


def _summarize_check(cluster: ClusterLike, check: Check) -> Frame:
    reading = check.reading
    fields = ("measured", "target", "current", "proposed", "desired", "window", "recent", "limit")
    return {
        "event": check.event.id,
        "time": ns_to_view_time(cluster, check.event.ns),
        "metric": reading.metric if reading.is_calculated else "",
        "series": _identify_series(reading) if reading.is_calculated else "",
        "usage": reading.format_amount(reading.measured) if reading.is_calculated else "",
        "is_stabilized": reading.is_stabilized,
        **{field: getattr(reading, field) for field in fields},
    }


def _describe_check(cluster: ClusterLike, check: Check) -> Frame:
    """Add the words of a check's calculation, which only the check in focus needs."""
    reading = check.reading
    data = _summarize_check(cluster, check) | {"fact": cite(check.event, READING_KEY, "proposed")}
    if reading.desired is None:
        reason = describe_failed_check(cluster, reading)
        return data | {"sentence": reason, "steps": [["failed", reason]]}
    return data | {"sentence": reading.describe(), "steps": list(map(list, reading.list_steps()))}


def _follow_counts(cluster: ClusterLike, cursor: Cursor, target: Subject, start: float) -> Frame:
    """Read the wanted pods, the Ready pods and the Ready nodes from the history of the store."""
    trace, now_ns = cluster.trace, get_time_ns(cluster.trace, cursor)
    first = _find_event_at(cluster, start, cursor.event)
    key = get_key_of(*target) if get_prefix_of_kind(target.kind) else ""
    node_prefix = cluster.row_of("Node").prefix
    series: dict[str, Steps] = {"wanted": [], "ready": [], "nodes": []}

    def record(name: str, time: float, count: int) -> None:
        if not series[name] or series[name][-1][1] != count:
            series[name].append((max(time, start), count))

    def record_app(time: float, app: Obj | None) -> None:
        record("wanted", time, get(app, "spec", "replicas") or 0)
        record("ready", time, get(app, "status", "readyReplicas") or 0)

    ready_nodes: set[str] = set()
    for instant in cluster.follow_objects([node_prefix, key] if key else [node_prefix], first):
        if instant.ns >= trace[cursor.event - 1].ns and series["nodes"]:
            break
        time = ns_to_view_time(cluster, instant.ns)
        for name, obj in instant.objects.items():
            if name == key:
                record_app(time, obj)
            elif name.startswith(node_prefix):
                (ready_nodes.add if obj and is_ready(obj) else ready_nodes.discard)(name)
        record("nodes", time, len(ready_nodes))
    # The last instant can include writes after the cursor, so the cursor's own store is read.
    store, now = cluster.at(event=cursor.event), ns_to_view_time(cluster, now_ns)
    app = find_object(store, *target) if key else None
    record("nodes", now, sum(map(is_ready, store.list("Node"))))
    if key:
        record_app(now, app)
    if len(series["nodes"]) > 1 and series["nodes"][0][1] == 0:
        # The boot of a cluster is no change in its size.
        del series["nodes"][0]
    fields = (("spec", "replicas"), ("status", "readyReplicas"))
    facts = [compute("or zero", cite_object(app, *field)) for field in fields] if app else []
    return {**series, "facts": facts}


def _find_event_at(cluster: ClusterLike, time: float, latest: int) -> int:
    """Return the last event up to a time, or else the first moment that the history has."""
    trace = cluster.trace
    ns = trace[0].ns + round(time * SECOND)
    return bisect_right(trace, ns, trace.begins, latest, key=lambda event: event.ns)
