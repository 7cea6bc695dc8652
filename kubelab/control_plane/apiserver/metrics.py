"""The API server's `/metrics` endpoint, in the Prometheus text format.

Requests are counted when they complete. Objects and watches are counted on each scrape.

Upstream: k8s.io/apiserver/pkg/endpoints/metrics and pkg/storage/etcd3/metrics. Go runtime
metrics are not simulated.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api import kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.routes import Route
from kubelab.sim.records.metrics import (
    CONTENT_TYPE,
    Family,
    Sample,
    counter,
    format_metrics,
    gauge,
)

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

PATH = "/metrics"
TEXT = Obj({"Content-Type": CONTENT_TYPE})
VERBS = {
    "create": "POST",
    "update": "PUT",
    "patch": "PATCH",
    "delete": "DELETE",
    "get": "GET",
    "list": "LIST",
    "watch": "WATCH",
    "deletecollection": "DELETECOLLECTION",
}
Labels = tuple[tuple[str, str], ...]
LabelValues = tuple[str, ...]
BUCKETS = (
    0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1.0, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30,
    45, 60,
)  # fmt: skip
ETCD_LABELS = ("group", "operation", "resource")
REQUEST_LABELS = (
    "code",
    "component",
    "dry_run",
    "group",
    "resource",
    "scope",
    "subresource",
    "verb",
    "version",
)


def _get_request_scope(route: Route) -> str:
    if route.name:
        return "resource"
    return "namespace" if route.namespace else "cluster"


def request_label_values(route: Route, code: int, *, dry: bool) -> LabelValues:
    """Return a request's values for the labels in `REQUEST_LABELS`."""
    return (
        str(code),
        "apiserver",
        "All" if dry else "",
        route.kind.group,
        route.kind.plural,
        _get_request_scope(route),
        route.subresource,
        VERBS.get(route.verb, "other"),
        route.kind.version,
    )


def get_etcd_labels(pending: PendingRequest, method: str) -> LabelValues:
    """Return the values for `ETCD_LABELS` of a call to etcd."""
    route, write = pending.route, pending.write
    if method == "range" or write is None:
        operation = "get" if route.name else "list"
    else:
        operation = "delete" if write.obj is None else "update" if write.expected else "create"
    return route.kind.group, operation, route.kind.plural


def _index_kinds_by_prefix(server: APIServer) -> dict[str, Kind]:
    """Return the preferred kind for each etcd prefix."""
    by_prefix: dict[str, Kind] = {}
    for kind in (*kinds.ALL, *server.custom.values()):
        if kind.stored:
            by_prefix.setdefault(kind.prefix, kind)
    return by_prefix


def serve_metrics(server: APIServer) -> Response:
    return Response(200, TEXT, format_metrics(collect(server)))


def collect(server: APIServer) -> list[Family]:
    objects: list[Sample] = []
    watches: dict[Labels, int] = {}
    for prefix, kind in _index_kinds_by_prefix(server).items():
        cache: Any = server.caches.get(prefix)
        if cache is None:
            continue
        objects.append(({"resource": kind.resource}, len(cache.objects)))
        for watcher in cache.watchers.values():
            labels = (
                ("component", "apiserver"),
                ("group", watcher.kind.group),
                ("resource", watcher.kind.plural),
                ("scope", "namespace" if watcher.namespace else "cluster"),
                ("subresource", ""),
                ("verb", "WATCH"),
                ("version", watcher.kind.version),
            )
            watches[labels] = watches.get(labels, 0) + 1
    durations = server.request_durations.collect(
        "apiserver_request_duration_seconds", "The time to respond to a request.", ("code",)
    )
    # A watch is counted when it opens, which says nothing about how long it lasts.
    timed = tuple(row for row in durations.rows if row[1]["verb"] != "WATCH")
    writes = sum(pending.request.method != "GET" for pending in server.pending.values())
    in_flight = {"mutating": writes, "readOnly": len(server.pending) - writes}
    return [
        durations._replace(rows=timed),
        counter(
            "apiserver_request_total", "Completed requests.", server.request_durations.iter_counts()
        ),
        gauge(
            "apiserver_current_inflight_requests",
            "Requests that are waiting for a response.",
            (({"request_kind": name}, count) for name, count in in_flight.items()),
        ),
        gauge(
            "apiserver_longrunning_requests",
            "Open watches.",
            ((dict(pairs), count) for pairs, count in watches.items()),
        ),
        gauge("apiserver_storage_objects", "Stored objects.", objects),
        server.etcd_durations.collect(
            "etcd_request_duration_seconds", "The time that etcd took to respond."
        ),
    ]
