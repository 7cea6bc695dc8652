"""Questions for notebook 27: ingress controllers, path matching and backends without pods."""

from __future__ import annotations

from typing import Any

from kubelab.addons.ingress import nginx
from kubelab.cluster import Cluster
from kubelab.learn import worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.units.nb27_ingress.exercises import (
    HOST,
    build_app,
    build_route,
    build_rule,
    get_gateway_address,
    get_load_balancer_address,
    install_gateway,
    send_requests,
)

# Long enough for an ingress controller to start and publish its address.
STARTUP_SECONDS = 90


def build_ingress(paths: dict[str, str]) -> dict[str, Any]:
    """Return the Ingress shop, which maps path prefixes to Services."""
    rows = [
        {
            "path": path,
            "pathType": "Prefix",
            "backend": {"service": {"name": name, "port": {"number": 80}}},
        }
        for path, name in paths.items()
    ]
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": {"name": "shop"},
        "spec": {"ingressClassName": "nginx", "rules": [{"host": HOST, "http": {"paths": rows}}]},
    }


def get_ingress_address(c: Cluster) -> str:
    """Return the external address of the Ingress shop, or an empty string."""
    return get_load_balancer_address(worlds.find_object(c, "Ingress", "shop"))


def _wait_for_ingress_address(c: Cluster) -> str:
    fork = c.fork()
    fork.run(STARTUP_SECONDS)
    return get_ingress_address(fork)


def answer_no_controller(c: Cluster) -> str | None:
    """Determine whether the Ingress gets an address."""
    if worlds.find_object(c, "Ingress", "shop") is None:
        return None
    return "address" if _wait_for_ingress_address(c) else "stored"


def explain_no_controller(c: Cluster) -> str:
    """Report the Ingress's address."""
    if address := _wait_for_ingress_address(c):
        return f"This cluster does have a controller, which gave the Ingress the address {address}."
    return f"The Ingress exists, but it still has no address after another {STARTUP_SECONDS} s."


def stage_no_controller(seed: int) -> Cluster:
    """Create the apps and the Ingress, but no controller."""
    c = worlds.build_cluster(3, seed)
    c.apply([*build_app("shop"), *build_app("api")])
    # Unlike apply, a plain request does not print the warning that there is no controller.
    ingress = build_ingress({"/": "shop", "/api": "api"})
    c.request("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", ingress)
    c.settle()
    return c


def answer_prefix(c: Cluster) -> str | None:
    """Determine which app receives a request for /apiary."""
    address = get_ingress_address(c)
    if not address:
        return None
    [response] = send_requests(c, address, "/apiary")
    if response.status == 404:
        return "neither"
    return response.app if response.app in ("shop", "api") else ELSE


def explain_prefix(c: Cluster) -> str:
    """Compare the responses for /apiary and for a path under /api."""
    [first], [second] = (
        send_requests(c, get_ingress_address(c), path) for path in ("/apiary", "/api/orders")
    )
    return f"A request for /apiary gets {first}, and one for /api/orders gets {second}."


def stage_prefix(seed: int) -> Cluster:
    """Install a controller for the Ingress."""
    c = stage_no_controller(seed)
    c.apply(nginx.MANIFEST)
    c.run(STARTUP_SECONDS)
    return c


def answer_no_endpoints(c: Cluster) -> str | None:
    """Determine what the Gateway does with a request for a Service that has no ready pods."""
    address = get_gateway_address(c)
    if not address or worlds.list_ready_backends(c, "api"):
        return None
    [response] = send_requests(c, address, "/api")
    if response.app == "shop":
        return "fallback"
    return "503" if response.status == 503 else ELSE


def explain_no_endpoints(c: Cluster) -> str:
    """Compare the responses for /api and for /."""
    [first], [second] = (send_requests(c, get_gateway_address(c), path) for path in ("/api", "/"))
    return f"A request for /api gets {first}, and one for / gets {second}."


def stage_no_endpoints(seed: int) -> Cluster:
    """Route to both apps through a Gateway, and then scale api to zero."""
    c = worlds.build_cluster(3, seed)
    install_gateway(c)
    c.apply(build_route([build_rule("/", "shop"), build_rule("/api", "api")]))
    c.kubectl("scale deployment api --replicas=0")
    c.settle()
    return c
