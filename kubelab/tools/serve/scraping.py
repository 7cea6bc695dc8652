"""Endpoints through which a real Prometheus finds and scrapes every component.

Simulated addresses cannot be reached from outside, and the control plane of a default cluster has
no pods to discover. These endpoints read the components directly, so they also work while the API
server or etcd is down.

Upstream: Prometheus's HTTP service discovery.
"""

from __future__ import annotations

from urllib.parse import unquote

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, freeze
from kubelab.api.rest import Response
from kubelab.sim.kernel import Component
from kubelab.sim.links import get_role
from kubelab.sim.records.logbook import get_log_filter
from kubelab.sim.records.metrics import HEADERS

TARGETS_PATH, METRICS_PATH = "/kubelab/targets", "/kubelab/metrics/"
PATHS = (TARGETS_PATH, METRICS_PATH)


def handle_request(cluster: ClusterLike, path: str, address: str) -> Response:
    with cluster.lock:
        if path.startswith(TARGETS_PATH):
            return Response(200, body=freeze(_list_targets(cluster, address)))
        name = unquote(path.partition("?")[0].removeprefix(METRICS_PATH))
        try:
            return Response(200, Obj(HEADERS), cluster.metrics(name))
        except (ValueError, ApiError) as error:
            status = 503 if name in cluster.world.components else 404
            return Response(status, body=f"kubelab: {error}\n")


def _list_targets(cluster: ClusterLike, address: str) -> list[dict[str, object]]:
    pages = []
    for name, component in cluster.world.components.peek_items():
        has_metrics = type(component).collect_metrics is not Component.collect_metrics
        if has_metrics and get_log_filter(name) and name != "kubeadm":
            pages.append((get_role(name), name, METRICS_PATH + name))
        if name.startswith("kubelet/"):
            proxy = f"/api/v1/nodes/{name.partition('/')[2]}/proxy/metrics"
            pages += [(page, name, f"{proxy}/{page}") for page in ("cadvisor", "resource")]
    return [
        {"targets": [address], "labels": {"job": job, "instance": name, "__metrics_path__": path}}
        for job, name, path in pages
    ]
