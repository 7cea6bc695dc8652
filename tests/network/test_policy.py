"""Which connections NetworkPolicies allow and drop in a full cluster."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.cluster import Cluster
from tests.network.dns.zoo import CLIENT, pod, zoo

DROPPED = "timed out"
DNS_RULE = {
    "to": [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}}}],
    "ports": [{"protocol": "UDP", "port": 53}, {"protocol": "TCP", "port": 53}],
}


def policy(name: str, app: str | None, namespace: str = "default", **spec: Any) -> dict[str, Any]:
    """Return a policy for the pods with an `app` label, or for the whole namespace."""
    selector = {"matchLabels": {"app": app}} if app else {}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"podSelector": selector, **spec},
    }


@pytest.fixture
def cluster() -> Cluster:
    """Return a separate cluster for each test, with a second, labeled client."""
    made = zoo()
    made.apply([pod("friend", {"role": "friend"}), pod("client")])
    made.apply(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "far", "namespace": "prod"},
            "spec": pod("far")["spec"],
        }
    )
    assert made.settle()
    return made


def reaches(cluster: Cluster, client: str, host: str = "web.default", port: int = 80) -> bool:
    """Check whether a TCP connection succeeds. Denied traffic must be dropped, not refused."""
    done = cluster.connect(client, host, port)
    assert not done.error or DROPPED in done.error, done.error
    return not done.error


def test_default_deny_drops_traffic_until_the_policy_is_deleted(cluster: Cluster) -> None:
    cluster.apply(policy("deny", "web", ingress=[]))
    cluster.settle()
    done = cluster.curl(CLIENT, "http://web/")
    assert (done.status, done.error) == (
        0,
        "curl: (28) Connection timed out after 5000 milliseconds",
    )
    drops = [e for e in cluster.trace if e.detail.get("verdict") == "dropped"]
    assert drops
    assert drops[-1].detail["why"].startswith("no rule in default/deny allows this ingress traffic")
    assert "default/deny" in cluster.tell(drops[-1])
    cluster.delete("NetworkPolicy", "deny")
    cluster.settle()
    assert reaches(cluster, CLIENT)


def test_policies_are_additive(cluster: Cluster) -> None:
    cluster.apply(policy("deny", None, policyTypes=["Ingress"]))
    friend = {"from": [{"podSelector": {"matchLabels": {"role": "friend"}}}]}
    cluster.apply(policy("friends", "web", ingress=[friend]))
    cluster.settle()
    assert reaches(cluster, "default/friend")
    assert not reaches(cluster, CLIENT)
    assert not reaches(cluster, "prod/far")
    assert reaches(cluster, CLIENT, "api.prod"), "another namespace has no policy"
    done = cluster.curl("default/friend", "http://web/")
    assert done.status == 200
    labels = {"metadata": {"labels": {"role": "friend"}}}
    merge = {"Content-Type": "application/merge-patch+json"}
    assert cluster.request("PATCH", "/api/v1/namespaces/default/pods/client", labels, merge).ok
    cluster.settle()
    assert reaches(cluster, CLIENT), "a new label counts at once"


@pytest.mark.parametrize(
    ("entry", "allowed"),
    [
        ({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "prod"}}}, "far"),
        ({"namespaceSelector": {}}, "far client friend"),
        ({"podSelector": {}}, "client friend"),
        (
            {"namespaceSelector": {}, "podSelector": {"matchLabels": {"role": "friend"}}},
            "friend",
        ),
        ({"ipBlock": {"cidr": "10.244.0.0/16"}}, "far client friend"),
        ({"ipBlock": {"cidr": "192.0.2.0/24"}}, ""),
    ],
)
def test_peer_selectors_are_combined_and_default_to_the_own_namespace(
    cluster: Cluster, entry: dict[str, Any], allowed: str
) -> None:
    cluster.apply(policy("some", "web", ingress=[{"from": [entry]}]))
    cluster.settle()
    clients = ("prod/far", CLIENT, "default/friend")
    got = [name.split("/")[1] for name in clients if reaches(cluster, name)]
    assert got == allowed.split()


def test_except_excludes_addresses_from_an_ip_block(cluster: Cluster) -> None:
    address = cluster.get("Pod", "client")["status"]["podIP"]
    block = {"cidr": "0.0.0.0/0", "except": [f"{address}/32"]}
    cluster.apply(policy("most", "web", ingress=[{"from": [{"ipBlock": block}]}]))
    cluster.settle()
    assert not reaches(cluster, CLIENT)
    assert reaches(cluster, "default/friend")


@pytest.mark.parametrize(
    ("ports", "open_"),
    [
        ([{"port": 80}], True),
        ([{"port": "page"}], True),
        ([{"port": 8080}], False),
        ([{"port": 1, "endPort": 100}], True),
        ([{"port": 81, "endPort": 100}], False),
        ([{"protocol": "UDP"}], False),
        ([{"protocol": "TCP"}], True),
        ([{"port": "x"}], False),
    ],
)
def test_policy_matches_the_pod_port_not_the_service_port(
    cluster: Cluster, ports: list[dict[str, Any]], open_: bool
) -> None:
    cluster.apply(policy("ports", "web", ingress=[{"ports": ports}]))
    cluster.settle()
    assert reaches(cluster, CLIENT, "many", 8080) is open_


def test_denied_egress_blocks_dns_until_port_53_is_allowed(cluster: Cluster) -> None:
    cluster.apply(policy("closed", None, policyTypes=["Egress"], egress=[]))
    cluster.settle()
    assert cluster.dns.resolve("web", pod=CLIENT).rcode == "TIMEOUT"
    cluster.apply(policy("names", None, policyTypes=["Egress"], egress=[DNS_RULE]))
    cluster.settle()
    assert cluster.dns.resolve("web", pod=CLIENT).rcode == "NOERROR"
    assert not reaches(cluster, CLIENT)
    assert not reaches(cluster, CLIENT, "example.com")
    to_web = {"to": [{"podSelector": {"matchLabels": {"app": "web"}}}]}
    cluster.apply(policy("web", None, policyTypes=["Egress"], egress=[to_web]))
    cluster.settle()
    assert reaches(cluster, CLIENT)


def test_policies_do_not_block_kubelet_probes(cluster: Cluster) -> None:
    cluster.apply(policy("closed", None, "kube-system", policyTypes=["Ingress"], ingress=[]))
    cluster.settle()
    cluster.run(90)
    pods = cluster.list("Pod", "kube-system", {"k8s-app": "kube-dns"})
    assert all(pod["status"]["containerStatuses"][0]["ready"] for pod in pods)
    assert cluster.dns.resolve("web", pod=CLIENT).rcode == "TIMEOUT"
