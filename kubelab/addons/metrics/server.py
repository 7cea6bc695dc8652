"""metrics-server, which scrapes resource usage from every kubelet and serves metrics.k8s.io.

Metrics are as old as the last scrape, and scrapes are 15 seconds apart. A scrape is performed only
when a request needs it, but it reports the values for the time at which it was due. Clients cannot
tell the difference, and a cluster whose metrics are never read pays nothing for them. A container
that has run for less than 10 seconds at that time has no metrics yet, and neither does its pod.

The real metrics-server is an ordinary Deployment. Here it is a standalone process without pods or a
Service.

Upstream: pkg/scraper, pkg/storage and pkg/api in sigs.k8s.io/metrics-server.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api import errors, kinds, quantity
from kubelab.api.client.client import Client
from kubelab.api.objects import EMPTY, NOTHING, Obj, freeze, labels_of, name_of, namespace_of
from kubelab.api.rest import Request, Response, build_url
from kubelab.api.selectors import parse_fields, parse_labels
from kubelab.node.runtime.resource_usage import SYSTEM_BYTES, SYSTEM_CPU
from kubelab.sim.kernel import SECOND, format_timestamp

NAME = "metrics-server"
SCRAPE_INTERVAL_NS, MIN_CONTAINER_AGE_NS = 15 * SECOND, 10 * SECOND
# The timeout for scraping a kubelet (--kubelet-request-timeout).
SCRAPE_TIMEOUT_SECONDS = 10
API_VERSION = "metrics.k8s.io/v1beta1"
WINDOW = f"{SCRAPE_INTERVAL_NS // SECOND}s"

# A pod's namespace and name, and each container's name, CPU, memory and start time.
PodUsage = tuple[str, str, tuple[tuple[str, int, int, int], ...]]


class PendingRequest(NamedTuple):
    """A pending request and the API server to reply to."""

    reply_to: str
    token: int
    request: Request
    # The path segments after the version: [namespaces, NS,] pods [, NAME].
    parts: tuple[str, ...]


class MetricsServer(Client):
    """The `metrics-server` process. It is also the base class of the adapter."""

    # Scrapes that are due before this time have no results.
    first_results_ns = 0

    def __init__(
        self,
        servers: tuple[str, ...] = ("apiserver-1",),
        name: str = NAME,
        user: str = "system:serviceaccount:kube-system:metrics-server",
    ) -> None:
        super().__init__(name, servers=servers, agent=name.partition("/")[0], user=user)

    def start(self) -> None:
        super().start()
        self.begun_ns = self.now
        self.round_ns = -1
        self.open: list[PendingRequest] = []
        # The nodes whose kubelets have not responded to the current scrape.
        self.waiting: dict[str, None] = {}
        self.scraping = False
        self.patience: int | None = None
        self.rows: dict[str, tuple[PodUsage, ...]] = {}
        self.nodes: dict[str, Obj] = {}

    def serve_api(self, reply_to: str, token: int, request: Request) -> None:
        """Handle a request for metrics.k8s.io that an API server has forwarded."""
        parts = tuple(part for part in request.path.split("/") if part)[3:]
        self.note(path=request.path)
        self.open.append(PendingRequest(reply_to, token, request, parts))
        due = self.begun_ns + (self.now - self.begun_ns) // SCRAPE_INTERVAL_NS * SCRAPE_INTERVAL_NS
        if not self.scraping and due != self.round_ns:
            self.scraping, self.round_ns = True, due
            self.request(
                "GET", build_url(kinds.get_by_qualified_name("v1/Node")), reply="on_nodes_listed"
            )
        elif not self.scraping:
            self._serve_pending()

    def on_nodes_listed(self, response: Response) -> None:
        """Scrape the kubelet of every node."""
        has_results = response.ok and self.round_ns >= self.first_results_ns
        items = response.body.get("items") if has_results else None
        self.nodes = {name_of(node): node for node in items or NOTHING}
        self.rows = {}
        self.waiting = dict.fromkeys(self.nodes)
        for node in self.nodes:
            self.send(f"kubelet/{node}", "usage", self.name, self.round_ns)
        self.note(nodes=len(self.nodes))
        if self.nodes:
            self.patience = self.after(SCRAPE_TIMEOUT_SECONDS, "give_up")
        else:
            self._finish_scrape()

    def measured(self, node: str, round_ns: int, rows: tuple[PodUsage, ...]) -> None:
        """Record a kubelet's response to a scrape."""
        self.note(node=node, pods=len(rows))
        if round_ns == self.round_ns and node in self.waiting:
            self.rows[node] = rows
            self._finish_node(node)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        if verb != "usage":
            super().undelivered(target, verb, args, reason)
        elif args[1] == self.round_ns:
            self.note(node=target, why=reason)
            self._finish_node(target.partition("/")[2])

    def _finish_node(self, node: str) -> None:
        self.waiting.pop(node, None)
        if not self.waiting:
            self.cancel(self.patience)
            self._finish_scrape()

    def give_up(self) -> None:
        """Finish the scrape without the kubelets that timed out."""
        self.note(nodes=len(self.waiting))
        self.waiting = {}
        self._finish_scrape()

    def _finish_scrape(self) -> None:
        self.scraping = False
        self._serve_pending()

    def _serve_pending(self) -> None:
        """Answer the pending requests. Requests for pods must first list the pods to get their
        labels.
        """
        pending, self.open = self.open, []
        for ask in pending:
            if "pods" not in ask.parts:
                self._send_response(
                    ask, _build_node_metrics_response(ask, self._sum_node_usage(), self.round_ns)
                )
                continue
            namespace = ask.parts[1] if ask.parts[0] == "namespaces" else ""
            query = {k: v for k, v in ask.request.query.items() if k == "labelSelector" and v}
            path = build_url(kinds.get_by_qualified_name("v1/Pod"), namespace)
            self.request("GET", path, query=Obj(query), reply="on_pods_listed", context=(ask,))

    def on_pods_listed(self, response: Response, ask: PendingRequest) -> None:
        """Respond with the metrics of the listed pods."""
        if not response.ok:
            self._send_response(ask, response)
            return
        used = {(row[0], row[1]): row[2] for rows in self.rows.values() for row in rows}
        metrics = []
        for pod in response.body["items"]:
            containers = used.get((namespace_of(pod), name_of(pod)))
            if containers and all(
                item[3] + MIN_CONTAINER_AGE_NS <= self.round_ns for item in containers
            ):
                metrics.append(_build_pod_metrics(pod, containers, self.round_ns))
        self._send_response(ask, _build_response(ask, metrics, "PodMetrics"))

    def _sum_node_usage(self) -> list[tuple[Obj, int, int]]:
        """Return each scraped node with the total CPU and memory usage, including its own."""
        used = []
        for name, node in self.nodes.items():
            if name in self.rows:
                containers = [item for row in self.rows[name] for item in row[2]]
                cpu, memory = sum(c[1] for c in containers), sum(c[2] for c in containers)
                used.append((node, SYSTEM_CPU + cpu, SYSTEM_BYTES + memory))
        return used

    def _send_response(self, ask: PendingRequest, response: Response) -> None:
        self.note(code=response.status)
        self.send(ask.reply_to, "aggregated", ask.token, response)


def _format_usage(cpu: int, memory: int) -> dict[str, str]:
    """Format CPU in nanocores and memory in bytes as quantities."""
    return {
        "cpu": quantity.canonicalize(f"{cpu}n"),
        "memory": quantity.format_quantity(memory, quantity.BINARY),
    }


def _build_common_fields(obj: Obj, kind: str, round_ns: int) -> dict[str, Any]:
    """Build the fields that PodMetrics and NodeMetrics have in common."""
    meta = {"name": name_of(obj), "namespace": namespace_of(obj), "labels": labels_of(obj)}
    return {
        "kind": kind,
        "apiVersion": API_VERSION,
        "metadata": {
            **{field: value for field, value in meta.items() if value},
            "creationTimestamp": format_timestamp(round_ns),
        },
        "timestamp": format_timestamp(round_ns),
        "window": WINDOW,
    }


def _build_pod_metrics(
    pod: Obj, containers: tuple[tuple[str, int, int, int], ...], round_ns: int
) -> Obj:
    rows = [
        {"name": name, "usage": _format_usage(cpu, memory)} for name, cpu, memory, _ in containers
    ]
    metrics: Obj = freeze({**_build_common_fields(pod, "PodMetrics", round_ns), "containers": rows})
    return metrics


def _build_node_metrics_response(
    ask: PendingRequest, used: list[tuple[Obj, int, int]], round_ns: int
) -> Response:
    wanted = parse_labels(str(ask.request.query.get("labelSelector") or ""))
    metrics = [
        freeze(
            {
                **_build_common_fields(node, "NodeMetrics", round_ns),
                "usage": _format_usage(cpu, memory),
            }
        )
        for node, cpu, memory in used
        if wanted.matches(labels_of(node))
    ]
    return _build_response(ask, metrics, "NodeMetrics")


def _build_response(ask: PendingRequest, items: list[Obj], kind: str) -> Response:
    """Build the response for a single named item, or for a list."""
    if ask.parts[-1] not in ("pods", "nodes"):
        name = ask.parts[-1]
        for item in items:
            if name_of(item) == name:
                return Response(200, EMPTY, item)
        namespaced = f"{ask.parts[1]}/{name}" if kind == "PodMetrics" else name
        row = kind.lower()
        error = errors.new_status_error(
            404,
            f'{row}.metrics.k8s.io "{namespaced}" not found',
            "NotFound",
            {"name": namespaced, "group": "metrics.k8s.io", "kind": row},
        )
        return Response(404, EMPTY, error.status)
    fields = parse_fields(str(ask.request.query.get("fieldSelector") or ""))
    kept = [item for item in items if fields.matches(item)]
    body = {"kind": f"{kind}List", "apiVersion": API_VERSION, "metadata": {}, "items": kept}
    return Response(200, EMPTY, freeze(body))
