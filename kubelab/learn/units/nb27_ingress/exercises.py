"""Exercises for notebook 27: HTTPRoutes."""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.addons.ingress import gateway
from kubelab.api.objects import get
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.setups import apply_or_refuse

HOST = "shop.example.com"
GATEWAY = {
    "apiVersion": "gateway.networking.k8s.io/v1",
    "kind": "Gateway",
    "metadata": {"name": "edge"},
    "spec": {
        "gatewayClassName": "nginx",
        "listeners": [
            {"name": "http", "protocol": "HTTP", "port": 80, "hostname": "*.example.com"}
        ],
    },
}
# With this many requests, a share of 20% is more than three standard deviations from both bounds.
CANARY_REQUESTS = 200
MIN_CANARY_SHARE, MAX_CANARY_SHARE = 0.1, 0.3


class Response(NamedTuple):
    """An HTTP status, which is 0 if there was no response, and the app that responded."""

    status: int
    app: str

    def __str__(self) -> str:
        if self.app:
            return f"a response from {self.app}"
        return f"status {self.status}" if self.status else "no response"


def build_app(name: str) -> list[dict[str, Any]]:
    """Return a Deployment that responds to every path with its pod's name, and its Service."""
    return [
        worlds.build_deployment(name, 1, image="registry.k8s.io/serve_hostname"),
        worlds.build_service(name, target=9376),
    ]


def build_route(rules: list[dict[str, Any]], host: str = HOST) -> dict[str, Any]:
    """Return the HTTPRoute shop, attached to the Gateway edge."""
    return {
        "apiVersion": "gateway.networking.k8s.io/v1",
        "kind": "HTTPRoute",
        "metadata": {"name": "shop"},
        "spec": {"parentRefs": [{"name": "edge"}], "hostnames": [host], "rules": rules},
    }


def build_rule(path: str, service: str, port: int = 80) -> dict[str, Any]:
    """Return an HTTPRoute rule that sends a path prefix to a Service."""
    return {
        "matches": [{"path": {"type": "PathPrefix", "value": path}}],
        "backendRefs": [{"name": service, "port": port}],
    }


def install_gateway(c: Cluster) -> None:
    """Install the Gateway controller, and create the Gateway edge and the apps shop and api."""
    c.apply(gateway.MANIFEST)
    c.settle()
    c.apply([GATEWAY, *build_app("shop"), *build_app("api")])
    c.settle()


def get_gateway_address(c: Cluster) -> str:
    """Return the external address of the Gateway edge's load balancer, or an empty string."""
    return get_load_balancer_address(worlds.find_object(c, "Service", "edge-nginx"))


def get_load_balancer_address(obj: Any) -> str:
    """Return the address in the status of a Service or an Ingress, or an empty string."""
    entries = get(obj or {}, "status", "loadBalancer", "ingress")
    return str(entries[0].get("ip", "")) if entries else ""


def send_requests(
    c: Cluster, address: str, path: str, count: int = 1, options: str = ""
) -> list[Response]:
    """Request a path on the shop's host from outside a fork, with additional curl options."""
    curl = f"curl -s -m 5 -w '|%{{http_code}};' -H 'Host: {HOST}' {options} http://{address}{path}"
    output = c.fork().terminal(f"for i in $(seq {count}); do {curl}; done")
    responses = []
    for text in output.split(";")[:-1]:
        body, _, status = text.rpartition("|")
        app = body.strip().rsplit("-", 2)[0] if status == "200" else ""
        responses.append(Response(int(status), app))
    return responses


@worlds.cache_clusters
def _build_gateway_cluster(seed: int) -> Cluster:
    c = worlds.build_hidden_cluster(2, seed)
    c.apply(build_app("shop-v2"))
    install_gateway(c)
    return c


def _apply_routes(thing: Any, seed: int) -> Cluster:
    """Apply the learner's HTTPRoutes to a cluster that has the Gateway and the apps."""
    routes = checks.require_manifest(thing)
    if any(route.get("kind") != "HTTPRoute" for route in routes):
        raise CannotGradeError(
            "the manifest contains an object that is not an HTTPRoute",
            "remove it, because the Gateway and the Services already exist",
        )
    c = _build_gateway_cluster(seed)
    apply_or_refuse(c, routes)
    c.settle()
    return c


def check_repaired_route(thing: Any, seed: int) -> str:
    """Check that the API's paths reach api and that other paths reach shop."""
    c = _apply_routes(thing, seed)
    page = worlds.name(seed, "page")
    for path, app in (
        ("/", "shop"),
        (f"/{page}", "shop"),
        ("/api", "api"),
        (f"/api/{page}", "api"),
    ):
        [response] = send_requests(c, get_gateway_address(c), path)
        require(
            response.app == app, f"http://{HOST}{path}", str(response), f"a response from {app}"
        )
    return "Paths under /api reached api, and the other paths reached shop."


def check_canary(thing: Any, seed: int) -> str:
    """Check the share of requests that reach the new version, with and without the header."""
    c = _apply_routes(thing, seed)
    address = get_gateway_address(c)
    responses = send_requests(c, address, "/", CANARY_REQUESTS)
    for response in responses:
        require(
            response.app in ("shop", "shop-v2"),
            f"http://{HOST}/",
            str(response),
            "a response from shop or shop-v2",
        )
    share = sum(response.app == "shop-v2" for response in responses) / CANARY_REQUESTS
    require(
        MIN_CANARY_SHARE <= share <= MAX_CANARY_SHARE,
        f"the share of {CANARY_REQUESTS} requests that reached shop-v2",
        f"{share:.0%}",
        "about 20%",
    )
    for response in send_requests(c, address, "/", 10, "-H 'version: v2'"):
        require(
            response.app == "shop-v2",
            "a request with the header version: v2",
            str(response),
            "a response from shop-v2",
        )
    return f"shop-v2 received {share:.0%} of the ordinary requests and all that had the header."
