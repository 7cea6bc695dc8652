"""The controls that send traffic to a Service."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.explain.health.doubts import find_target_port
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.views.core.controls.control import Control, join_command
from kubelab.views.core.controls.target import Target

FIRST_RPS = 20
NEW_SERVICE_NS = 10 * SECOND


def list_running_loads(cluster: ClusterLike) -> dict[str, str]:
    """Return the name of each running load by its URL."""
    loads = getattr(cluster.world.components.get("load"), "loads", {})
    return {load.spec.url: name for name, load in loads.items() if load.is_running}


def get_service_url(service: Obj, pod: Obj | None = None) -> str:
    """Return the URL of a Service's first port, or an empty string if it has no port.

    With `pod`, the URL is for a request from that pod, which must be one of the Service's own.
    """
    name, namespace, ports = name_of(service), namespace_of(service), get(service, "spec", "ports")
    if not ports:
        return ""
    host = name if pod or namespace == "default" else f"{name}.{namespace}"
    port = ports[0]["port"]
    # A headless Service's name resolves to its pods, so no rule translates the port.
    if pod and get(service, "spec", "clusterIP") == "None":
        port = find_target_port(ports[0], pod) or port
    return f"http://{host}:{port}".removesuffix(":80") + "/"


def list_traffic_controls(cluster: ClusterLike, service: Target) -> list[Control]:
    """Return the button that starts or stops a Service's traffic, if the Service has a port."""
    url = get_service_url(service.obj)
    if not url:
        return []
    if name := list_running_loads(cluster).get(url):
        return [Control("stop-traffic", "Stop traffic", run=join_command("stop_load", name))]
    name = service.name if service.namespace == "default" else f"{service.name}-{service.namespace}"
    run = [join_command("load", url, FIRST_RPS, name[:63].rstrip("-"))]
    created = get(service.obj, "metadata", "creationTimestamp")
    if created and cluster.world.now - parse_timestamp(created) < NEW_SERVICE_NS:
        # Its pods and rules may still be on their way, and the first requests would fail.
        run.insert(0, "settle")
    return [Control("traffic", "Send traffic", run=run, seconds=5, then=lambda view, _: view)]
