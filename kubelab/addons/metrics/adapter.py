"""prometheus-adapter, which serves the custom and external metrics APIs.

A custom metric describes an object in the cluster, usually a pod. An external metric describes
anything else, such as the length of a queue. Users set the values (see `series.py`). Like the real
adapter, it can also replace metrics-server and serve metrics.k8s.io. Prometheus and the adapter's
rules are not simulated, so its ConfigMap is ignored.

Upstream: sigs.k8s.io/prometheus-adapter and sigs.k8s.io/custom-metrics-apiserver.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.addons.metrics import series
from kubelab.addons.metrics.server import API_VERSION, MetricsServer, PendingRequest
from kubelab.api import errors, kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, NOTHING, Obj, freeze, labels_of, name_of, namespace_of
from kubelab.api.rest import Request, Response, build_url
from kubelab.api.selectors import SelectorError, parse_labels
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.runtime.arguments import PORT, get_option
from kubelab.sim.kernel import format_timestamp

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

NAME = "prometheus-adapter"
# Install the adapter with `c.apply(str(MANIFEST))`.
MANIFEST = Path(__file__).with_name("adapter.yaml")
CUSTOM, EXTERNAL = "custom.metrics.k8s.io", "external.metrics.k8s.io"
NAMESPACE = kinds.get_by_qualified_name("v1/Namespace")
# The kinds whose metrics appear in discovery. Other kinds can have metrics too.
DISCOVERED_KINDS = tuple(
    kinds.get_by_qualified_name(name)
    for name in (
        "v1/Pod",
        "v1/Service",
        "v1/Namespace",
        "networking.k8s.io/v1/Ingress",
        "apps/v1/Deployment",
    )
)


def build_api_services() -> list[Obj]:
    """Return the APIServices that route requests to an adapter that runs outside of a pod."""
    versions = (("v1beta1", CUSTOM, 100), ("v1beta2", CUSTOM, 200), ("v1beta1", EXTERNAL, 100))
    return [
        freeze(
            {
                "apiVersion": "apiregistration.k8s.io/v1",
                "kind": "APIService",
                "metadata": {"name": f"{version}.{group}"},
                "spec": {
                    "group": group,
                    "version": version,
                    "insecureSkipTLSVerify": True,
                    "groupPriorityMinimum": 100,
                    "versionPriority": priority,
                    "service": {"name": NAME, "namespace": "kube-system"},
                },
            }
        )
        for version, group, priority in versions
    ]


class MetricQuery(NamedTuple):
    """A query for a custom metric. A `name` of `*` means all objects that match the selector."""

    kind: Kind
    namespace: str
    name: str
    metric: str


def parse_metric_path(parts: Sequence[str]) -> MetricQuery | None:
    """Parse the part of a custom metrics path that follows the version, or return None."""
    namespace = ""
    if len(parts) == 4 and parts[0] == "namespaces":
        namespace, parts = parts[1], parts[2:]
        if parts[0] == "metrics":
            return MetricQuery(NAMESPACE, "", namespace, parts[1])
    elif len(parts) == 5 and parts[0] == "namespaces":
        namespace, parts = parts[1], parts[2:]
    if len(parts) != 3:
        return None
    resource, name, metric = parts
    plural, _, group = resource.partition(".")
    for kind in kinds.ALL:
        if kind.plural == plural and group in ("", kind.group) and kind.stored:
            return MetricQuery(kind, namespace, name, metric)
    return None


class PrometheusAdapter(MetricsServer):
    """One adapter process, running either in a pod (`prometheus-adapter/<pod>`) or on its own."""

    def __init__(
        self,
        name: str = NAME,
        servers: tuple[str, ...] = ("apiserver-1",),
        process: Process | None = None,
    ) -> None:
        # The adapter needs no RBAC role, because its values would really come from Prometheus.
        super().__init__(servers, name, user="")
        self.place = (process.runtime.node, process.ip) if process is not None else None
        port = get_option(process.argv, "secure-port") if process is not None else ""
        self.port = int(port) if re.fullmatch(PORT, port) else 443 if process is not None else 0

    def start(self) -> None:
        super().start()
        if self.place is not None:
            node, address = self.place
            kernel = self.world.components[f"kernel/{node}"]
            assert isinstance(kernel, Kernel)
            kernel.close(address, "TCP", self.port)
            kernel.listen(address, "TCP", self.port, self.name, self.port)

    def received(self, port: int, flow_id: int, payload: Any) -> None:
        """Respond to a health probe."""
        assert self.place is not None
        kernel = self.world.components[f"kernel/{self.place[0]}"]
        assert isinstance(kernel, Kernel)
        if isinstance(payload, HttpRequest) and payload.path in ("/healthz", "/livez", "/readyz"):
            kernel.reply(flow_id, HttpResponse(200, "ok", tls=True))
        else:
            kernel.reply(flow_id, HttpResponse(403, "", tls=True))

    def serve_api(self, reply_to: str, token: int, request: Request) -> None:
        """Handle a metrics request that an API server has forwarded."""
        _, group, version, *parts = (part for part in request.path.split("/") if part)
        if group == API_VERSION.partition("/")[0]:
            super().serve_api(reply_to, token, request)
            return
        self.note(path=request.path)
        ask = PendingRequest(reply_to, token, request, tuple(parts))
        asked = parse_metric_path(parts)
        if request.method != "GET":
            self._send_error(ask, errors.method_not_allowed())
        elif not parts:
            rows = (NAMESPACE,) if group == EXTERNAL else DISCOVERED_KINDS
            self._discover_next_kind(ask, f"{group}/{version}", rows, ())
        elif group == EXTERNAL and len(parts) == 3 and parts[0] == "namespaces":
            self.get("v1/Namespace", "", parts[1], reply="on_namespace_fetched", context=(ask,))
        elif group == CUSTOM and asked is not None:
            where = build_url(asked.kind, asked.namespace)
            self.request("GET", where, reply="on_objects_listed", context=(ask, version, asked))
        else:
            self._send_error(ask, errors.no_resource())

    def _send_error(self, ask: PendingRequest, error: errors.ApiError) -> None:
        self._send_response(ask, Response(error.code, EMPTY, error.status))

    def _send_metric_not_found(self, ask: PendingRequest, metric: str, about: str) -> None:
        text = f"the server could not find the metric {metric} for {about}"
        self._send_error(ask, errors.new_status_error(404, text, "NotFound"))

    # Discovery.

    def _discover_next_kind(
        self,
        ask: PendingRequest,
        version: str,
        left: tuple[Kind, ...],
        discovered: tuple[tuple[str, bool], ...],
    ) -> None:
        """List the next kind in `left`, or send the discovery response if none remain."""
        if left:
            context = (ask, version, left, discovered)
            self.request("GET", build_url(left[0]), reply="on_kind_listed", context=context)
            return
        external = version.startswith(EXTERNAL)
        kind = "ExternalMetricValueList" if external else "MetricValueList"
        rows = [
            {
                "name": name,
                "singularName": "",
                "namespaced": namespaced,
                "kind": kind,
                "verbs": ["get"],
            }
            for name, namespaced in discovered
        ]
        head = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": version}
        self._send_response(ask, Response(200, EMPTY, freeze({**head, "resources": rows})))

    def on_kind_listed(
        self,
        response: Response,
        ask: PendingRequest,
        version: str,
        left: tuple[Kind, ...],
        found: tuple[tuple[str, bool], ...],
    ) -> None:
        """Collect the metric names from the objects of one kind, then continue with the next
        kind.
        """
        kind, *rest = left
        items = response.body["items"] if response.ok else NOTHING
        metrics = sorted({name for item in items for name in series.get_metric_names(item)})
        if version.startswith(EXTERNAL):
            more = [(name, True) for name in metrics]
        else:
            more = [(f"{kind.resource}/{name}", kind.namespaced) for name in metrics]
        self._discover_next_kind(ask, version, tuple(rest), (*found, *more))

    # Metric values.

    def on_objects_listed(
        self, response: Response, ask: PendingRequest, version: str, asked: MetricQuery
    ) -> None:
        """Respond with the values of a custom metric for the listed objects."""
        if not response.ok:
            self._send_response(ask, response)
            return
        query = ask.request.query
        try:
            labels = parse_labels(str(query.get("labelSelector") or ""))
            of_series = parse_labels(str(query.get("metricLabelSelector") or ""))
        except SelectorError as error:
            self._send_error(ask, errors.bad_request(str(error)))
            return
        objects = [item for item in response.body["items"] if series.get_series(item, asked.metric)]
        if not objects:
            self._send_metric_not_found(ask, asked.metric, asked.kind.resource)
            return
        if asked.name == "*":
            objects = [item for item in objects if labels.matches(labels_of(item))]
        else:
            objects = [item for item in objects if name_of(item) == asked.name]
        matches = [
            (item, chosen)
            for item in objects
            if (chosen := series.select_series(series.get_series(item, asked.metric), of_series))
        ]
        if asked.name != "*" and not matches:
            self._send_metric_not_found(ask, asked.metric, f"{asked.kind.resource} {asked.name}")
            return
        rows = []
        for item, chosen in matches:
            value = series.format_milli(sum(one.milli for one in chosen))
            rows.append(self._build_metric_value(item, version, asked, value))
        body = {
            "kind": "MetricValueList",
            "apiVersion": f"{CUSTOM}/{version}",
            "metadata": {},
            "items": rows,
        }
        self._send_response(ask, Response(200, EMPTY, freeze(body)))

    def _build_metric_value(
        self, item: Obj, version: str, asked: MetricQuery, value: str
    ) -> dict[str, Any]:
        kind = asked.kind
        about = {
            "kind": kind.kind,
            "namespace": namespace_of(item),
            "name": name_of(item),
            "apiVersion": f"{kind.group}/{kind.version}",
        }
        about = {field: text for field, text in about.items() if text}
        measured = {"timestamp": format_timestamp(self.now), "value": value}
        if version == "v1beta1":
            named = {"metricName": asked.metric}
            return {"describedObject": about, **named, **measured, "selector": None}
        metric = {"name": asked.metric, "selector": None}
        return {"describedObject": about, "metric": metric, **measured}

    def on_namespace_fetched(self, response: Response, ask: PendingRequest) -> None:
        """Respond with the values of an external metric, which are stored on its namespace."""
        namespace, metric = ask.parts[1:]
        all_series = series.get_series(response.body, metric) if response.ok else []
        if not all_series:
            # The real adapter names a resource only for the default namespace.
            self._send_metric_not_found(ask, metric, "namespaces" if namespace == "default" else "")
            return
        try:
            labels = parse_labels(str(ask.request.query.get("labelSelector") or ""))
        except SelectorError as error:
            self._send_error(ask, errors.bad_request(str(error)))
            return
        rows = [
            {
                "metricName": metric,
                "metricLabels": one.labels,
                "timestamp": format_timestamp(self.now),
                "value": series.format_milli(one.milli),
            }
            for one in series.select_series(all_series, labels)
        ]
        body = {
            "kind": "ExternalMetricValueList",
            "apiVersion": f"{EXTERNAL}/v1beta1",
            "metadata": {},
            "items": rows,
        }
        self._send_response(ask, Response(200, EMPTY, freeze(body)))
