"""The Gateway API: a control plane creates proxies for a Gateway, and routes direct traffic."""

import pytest

from kubelab import Cluster
from kubelab.addons.ingress.gateway import MANIFEST

pytestmark = pytest.mark.slow

GATEWAY = """
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: nginx
  listeners: [{name: http, port: 80, protocol: HTTP, hostname: "*.example.com"}]
"""
ROUTE = """
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %s, namespace: %s}
spec:
  parentRefs: [{name: edge, namespace: default}]
  hostnames: [%s]
  rules: %s
"""


@pytest.fixture(scope="module")
def installed():
    """Return a cluster with the Gateway control plane, a Gateway and two applications."""
    c = Cluster(nodes=2)
    c.settle()
    c.apply(str(MANIFEST))
    c.settle()
    c.apply(GATEWAY)
    for name in ("tea", "coffee"):
        c.kubectl(
            f"create deployment {name} --image=registry.k8s.io/e2e-test-images/agnhost:2.53 "
            "-- /agnhost netexec --http-port=80"
        )
        c.kubectl(f"expose deployment {name} --port=80")
    c.kubectl("run client --image=curlimages/curl --command -- sleep infinity")
    c.settle()
    return c


def route(c, rules, name="shop", namespace="default", host="shop.example.com"):
    """Apply a route and return its conditions by type."""
    c.apply(ROUTE % (name, namespace, host, rules))
    c.settle()
    status = c.get("HTTPRoute", name, namespace).get("status") or {}
    rows = status["parents"][0]["conditions"]
    return {row["type"]: (row["status"], row["reason"]) for row in rows}


def ask(c, path, *more):
    """Return the status line and headers, and the body, of the Gateway's response."""
    ip = c.get("Gateway", "edge")["status"]["addresses"][0]["value"]
    words = " ".join(["-si --resolve", f"shop.example.com:80:{ip}", *more])
    said = c.kubectl(f"exec client -- curl {words} http://shop.example.com{path}")
    head, _, body = said.replace("\r", "").partition("\n\n")
    return head, body


@pytest.mark.sweep
def test_accepted_route_forwards_to_its_backend_pods(installed):
    c = installed.fork()
    said = route(
        c,
        """
  - matches: [{path: {type: PathPrefix, value: /tea}}]
    filters:
    - {type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /}}}
    backendRefs: [{name: tea, port: 80}]
  - backendRefs: [{name: coffee, port: 80}]
""",
    )
    assert said == {"Accepted": ("True", "Accepted"), "ResolvedRefs": ("True", "ResolvedRefs")}
    assert ask(c, "/tea/hostname")[1].startswith("tea-")
    assert ask(c, "/hostname")[1].startswith("coffee-")
    # A prefix matches whole segments, so this path is not rewritten to /hostname.
    assert ask(c, "/teahostname")[1].startswith("NOW: ")
    gateway = c.get("Gateway", "edge")["status"]
    assert gateway["listeners"][0]["attachedRoutes"] == 1


def test_routes_support_weights_headers_and_redirects(installed):
    c = installed.fork()
    route(
        c,
        """
  - matches: [{headers: [{name: version, value: new}]}]
    backendRefs: [{name: tea, port: 80}]
  - matches: [{path: {type: Exact, value: /old}}]
    filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]
  - filters:
    - {type: ResponseHeaderModifier, responseHeaderModifier: {add: [{name: X-Shop, value: a}]}}
    backendRefs: [{name: tea, port: 80, weight: 0}, {name: coffee, port: 80, weight: 1}]
""",
    )
    assert ask(c, "/hostname", "-H version:new")[1].startswith("tea-")
    head, body = ask(c, "/hostname")
    assert body.startswith("coffee-")
    assert "X-Shop: a" in head
    head, _ = ask(c, "/old")
    assert "301" in head
    assert "Location: https://shop.example.com/old" in head


def test_invalid_route_is_reported_in_its_status(installed):
    c = installed.fork()
    said = route(c, "[{backendRefs: [{name: nosuch, port: 80}]}]")
    assert said["ResolvedRefs"] == ("False", "BackendNotFound")
    assert "500" in ask(c, "/")[0]
    said = route(c, "[{backendRefs: [{name: tea, port: 80}]}]", host="example.org")
    assert said["Accepted"] == ("False", "NoMatchingListenerHostname")
    c.kubectl("create namespace other")
    said = route(c, "[{backendRefs: [{name: tea, port: 80}]}]", namespace="other")
    assert said["Accepted"] == ("False", "NotAllowedByListeners")


def test_cross_namespace_backend_needs_a_reference_grant(installed):
    c = installed.fork()
    c.kubectl("create namespace cellar")
    c.kubectl("create service clusterip wine --tcp=80 -n cellar")
    rules = "[{backendRefs: [{name: wine, namespace: cellar, port: 80}]}]"
    assert route(c, rules)["ResolvedRefs"] == ("False", "RefNotPermitted")
    c.apply("""
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {name: shop, namespace: cellar}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: default}]
  to: [{group: "", kind: Service}]
""")
    assert route(c, rules)["ResolvedRefs"] == ("True", "ResolvedRefs")


def test_proxies_keep_serving_without_the_control_plane(installed):
    c = installed.fork()
    route(c, "[{backendRefs: [{name: tea, port: 80}]}]")
    c.kubectl("scale deployment nginx-gateway -n nginx-gateway --replicas=0")
    c.settle()
    assert ask(c, "/hostname")[1].startswith("tea-")
    c.kubectl("scale deployment nginx-gateway -n nginx-gateway --replicas=1")
    c.settle()
    route(c, "[{backendRefs: [{name: coffee, port: 80}]}]")
    # The new instance waits until the first one's Lease expires.
    c.run(40)
    assert ask(c, "/hostname")[1].startswith("coffee-")


def test_deleting_a_gateway_deletes_its_proxies(installed):
    c = installed.fork()
    c.kubectl("delete gateway edge")
    c.settle()
    assert "edge-nginx" not in c.kubectl("get deployments,services -o name")


def test_the_map_tells_rules_of_one_path_apart(installed):
    c = installed.fork()
    rules = """
  - matches: [{headers: [{name: beta, value: "1"}]}]
    backendRefs: [{name: tea, port: 80}]
  - backendRefs: [{name: missing, port: 80}, {name: tea, port: 80, weight: 0}]
  - backendRefs: [{name: coffee, port: 80}]
"""
    route(c, rules)
    ask(c, "/")
    table = c.show().picture().piece("rule-table/HTTPRoute").label
    assert table.split("; shop.example.com/ (Prefix)") == [
        "HTTPRoute shop, proxy answers 500",
        " if beta=1: condition not met",
        ": to an invalid backend",
        ": comes later",
    ]
