"""The controls that send traffic to a Service."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.views.core.controls.control import Control, join_command
from kubelab.views.core.controls.target import Target

FIRST_RPS = 20


def list_running_loads(cluster: ClusterLike) -> dict[str, str]:
    """Return the name of each running load by its URL."""
    loads = getattr(cluster.world.components.get("load"), "loads", {})
    return {load.spec.url: name for name, load in loads.items() if load.is_running}


def list_traffic_controls(cluster: ClusterLike, service: Target) -> list[Control]:
    """Return the button that starts or stops a Service's traffic, if the Service has a port."""
    ports = get(service.obj, "spec", "ports")
    if not ports:
        return []
    host = service.name if service.namespace == "default" else f"{service.name}.{service.namespace}"
    url = f"http://{host}:{ports[0]['port']}".removesuffix(":80") + "/"
    if name := list_running_loads(cluster).get(url):
        return [Control("stop-traffic", "Stop traffic", run=join_command("stop_load", name))]
    command = join_command("load", url, FIRST_RPS, host.replace(".", "-")[:63].rstrip("-"))
    return [Control("traffic", "Send traffic", run=command, seconds=5, then=lambda view, _: view)]
