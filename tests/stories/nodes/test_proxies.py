"""The API server's `/proxy` subresource for pods, Services and nodes."""

from __future__ import annotations

import json

import pytest

from kubelab import Cluster
from kubelab.node.runtime.filesystem.base_images import WELCOME
from tests.stories.nodes.test_streams import PODS, pod

pytestmark = pytest.mark.slow

LOOP = ["sh", "-c", "while true; do echo hi; sleep 5; done"]


@pytest.fixture(scope="module")
def running() -> Cluster:
    c = Cluster(nodes=1, dns=False)
    c.apply(pod("web", {"name": "c", "image": "nginx"}))
    c.apply(pod("loop", {"name": "c", "image": "busybox", "command": LOOP}))
    c.apply(pod("two", {"name": "a", "image": "nginx"}, {"name": "b", "image": "kubelab/sleep"}))
    c.apply(pod("stuck", {"name": "c", "image": "nginx"}, nodeSelector={"no": "such"}))
    c.run(20)
    return c


def test_api_server_proxies_to_pods_and_services(running: Cluster) -> None:
    c = running.fork()
    assert c.request("GET", f"{PODS}/web:80/proxy/").body == WELCOME
    assert c.request("GET", f"{PODS}/web/proxy/no/such").status == 404
    labels = {"metadata": {"labels": {"app": "web"}}}
    c.request("PATCH", f"{PODS}/web", labels, {"Content-Type": "application/merge-patch+json"})
    c.apply(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": "s"},
            "spec": {"selector": {"app": "web"}, "ports": [{"port": 8080, "targetPort": 80}]},
        }
    )
    c.run(5)
    path = "/api/v1/namespaces/default/services/s:8080/proxy/"
    assert c.request("GET", path).body == WELCOME


@pytest.mark.parametrize(
    ("path", "code", "message"),
    [
        (
            "pods/web:81/proxy/",
            503,
            "error trying to reach service: dial tcp 10.244.1.2:81: connect: connection refused",
        ),
        (
            "pods/https:web:80/proxy/",
            503,
            "error trying to reach service: http: server gave HTTP response to HTTPS client",
        ),
        ("pods/ftp:web:80/proxy/", 400, 'invalid pod request "ftp:web:80"'),
        ("pods/stuck/proxy/", 400, "address not allowed"),
        ("pods/none/proxy/", 404, 'pods "none" not found'),
        ("services/none/proxy/", 404, 'services "none" not found'),
        ("services/empty/proxy/", 503, 'no endpoints available for service "empty"'),
        ("services/empty:81/proxy/", 503, 'no service port 81 found for service "empty"'),
        ("services/empty:x/proxy/", 503, 'no endpoints available for service "empty:x"'),
    ],
)
def test_proxy_errors_name_the_missing_object_or_port(
    running: Cluster, path: str, code: int, message: str
) -> None:
    c = running.fork()
    c.apply(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": "empty"},
            "spec": {"selector": {"no": "such"}, "ports": [{"port": 80}]},
        }
    )
    answer = c.request("GET", f"/api/v1/namespaces/default/{path}")
    assert (answer.status, answer.message) == (code, message)


def test_proxy_forwards_every_http_method(running: Cluster) -> None:
    c = running.fork()
    # nginx refuses a write to a static file, whereas whoami answers every method.
    c.apply(pod("whoami", {"name": "c", "image": "traefik/whoami"}))
    c.run(10)
    for method in ("GET", "HEAD", "OPTIONS", "POST", "PUT", "PATCH", "DELETE"):
        assert c.request(method, f"{PODS}/whoami/proxy/").status == 200
    assert c.request("HEAD", f"{PODS}/web").status == 405


def test_proxy_without_a_path_redirects_to_a_trailing_slash(running: Cluster) -> None:
    answer = running.fork().request("GET", f"{PODS}/web/proxy?a=b")
    assert (answer.status, answer.headers["Location"]) == (301, f"{PODS}/web/proxy/?a=b")


def test_pod_proxy_works_without_the_kubelet(running: Cluster) -> None:
    c = running.fork()
    c.faults.stop("kubelet/node-1")
    assert c.request("GET", f"{PODS}/web/proxy/").body == WELCOME
    answer = c.request("GET", "/api/v1/nodes/node-1/proxy/healthz")
    assert (answer.status, answer.message) == (
        503,
        "error trying to reach service: dial tcp 192.168.0.11:10250: connect: connection refused",
    )


def test_node_proxy_serves_the_kubelet_endpoints(running: Cluster) -> None:
    c = running.fork()
    nodes = "/api/v1/nodes/node-1"
    assert c.request("GET", f"{nodes}/proxy/healthz").body == "ok"
    assert c.request("GET", f"{nodes}:10250/proxy/healthz").body == "ok"
    pods = json.loads(c.request("GET", f"{nodes}/proxy/pods").body)
    assert {p["metadata"]["name"]: p["status"]["phase"] for p in pods["items"]} == {
        "web": "Running",
        "loop": "Running",
        "two": "Running",
    }
    summary = json.loads(c.request("GET", f"{nodes}/proxy/stats/summary").body)
    assert summary["node"]["nodeName"] == "node-1"
    used = [row["memory"]["workingSetBytes"] for row in summary["pods"]]
    assert used == [10 * 2**20, 10 * 2**20, 20 * 2**20]
    metrics = c.request("GET", f"{nodes}/proxy/metrics").body
    assert 'kubelet_running_containers{container_state="running"} 4\n' in metrics
    resources = c.request("GET", f"{nodes}/proxy/metrics/resource").body
    assert 'container_memory_working_set_bytes{container="c",namespace="default",pod="web"}' in (
        resources
    )
    log = c.request("GET", f"{nodes}/proxy/containerLogs/default/loop/c?tailLines=1")
    assert log.body == "hi\n"
    assert c.request("GET", f"{nodes}/proxy/nothing").status == 404
    assert c.request("GET", "/api/v1/nodes/none/proxy/healthz").status == 404


def test_the_service_proxy_spreads_requests_over_the_ready_endpoints(running: Cluster) -> None:
    c = running.fork()
    c.kubectl("create deployment echo --image=traefik/whoami --replicas=3")
    c.kubectl("expose deployment echo --port=80")
    c.run(10)
    path = "/api/v1/namespaces/default/services/echo/proxy/"
    assert len({c.request("GET", path).body.splitlines()[0] for _ in range(20)}) == 3
