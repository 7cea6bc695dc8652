"""A Gateway that worked answers the first request after its cluster is opened."""

import pytest

from kubelab.addons.ingress import gateway
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow
MANIFEST = """
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec: {gatewayClassName: nginx, listeners: [{name: http, port: 80, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: site}
spec:
  parentRefs: [{name: edge}]
  hostnames: [g.example.com]
  rules: [{backendRefs: [{name: web, port: 80}]}]
"""


@pytest.fixture(scope="module")
def routed():
    c = fork_settled(nodes=2)
    c.apply(str(gateway.MANIFEST))
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.settle()
    c.apply(MANIFEST)
    c.run(40)
    return c


def is_served(c, host="g.example.com"):
    return "Welcome to nginx" in c.terminal(f"curl -s http://{host}/")


@pytest.mark.parametrize("outage", ["", "apiserver", "controller"])
def test_the_first_request_is_answered(routed, reopen, outage):
    c = routed.fork()
    if outage == "apiserver":
        c.faults.stop("apiserver-1")
    elif outage:
        c.kubectl("scale deployment --all -n nginx-gateway --replicas=0")
        c.settle()
    assert is_served(c) and is_served(reopen(c))


def test_a_route_changes_without_waiting_for_the_proxy_to_register_again(routed, reopen):
    c = reopen(routed)
    c.apply(MANIFEST.replace("g.example", "h.example"))
    # The controller takes its Lease back after two seconds.
    c.run(3)
    assert is_served(c, "h.example.com")
