"""The cluster's Corefile, which the CoreDNS pods mount from a ConfigMap."""

from __future__ import annotations

import json

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.cluster import Cluster
from tests.network.dns.zoo import CLIENT, zoo

MERGE = {"Content-Type": "application/merge-patch+json"}
MAP = "/api/v1/namespaces/kube-system/configmaps/coredns"


def with_corefile(cluster: Cluster, change: tuple[str, str]) -> None:
    """Replace part of the Corefile and restart the CoreDNS pods."""
    text = cluster.get("ConfigMap", "coredns", "kube-system")["data"]["Corefile"]
    assert change[0] in text
    patch = {"data": {"Corefile": text.replace(*change)}}
    assert cluster.request("PATCH", MAP, patch, MERGE).ok
    for pod in cluster.list("Pod", "kube-system", {"k8s-app": "kube-dns"}):
        cluster.delete("Pod", pod["metadata"]["name"], "kube-system")
    cluster.settle()
    cluster.run(20)


def test_new_pods_use_the_changed_corefile() -> None:
    cluster = zoo()
    with_corefile(
        cluster, ("ready\n", "ready\n    rewrite name shop.example web.default.svc.cluster.local\n")
    )
    assert cluster.dns.resolve("shop.example.", "A", CLIENT).addresses == ("10.97.3.4",)
    with_corefile(cluster, ("ttl 30", "ttl 7"))
    assert cluster.dns.resolve("web", "A", CLIENT).answers[0].ttl == 7


def test_pods_disabled_removes_pod_records() -> None:
    cluster = zoo()
    name = "10-244-1-5.default.pod.cluster.local."
    assert cluster.dns.resolve(name, "A", CLIENT).rcode == "NOERROR"
    with_corefile(cluster, ("pods insecure", "pods disabled"))
    assert cluster.dns.resolve(name, "A", CLIENT).rcode == "NXDOMAIN"


def test_invalid_corefile_crashes_coredns() -> None:
    cluster = zoo()
    with_corefile(cluster, ("ready\n", "nonsense\n"))
    pods = cluster.list("Pod", "kube-system", {"k8s-app": "kube-dns"})
    assert pods
    for pod in pods:
        status = pod["status"]["containerStatuses"][0]
        assert not status["ready"]
        assert status["restartCount"] > 0
    assert cluster.dns.resolve("web", "A", CLIENT).rcode == "REFUSED"


def test_reload_applies_a_valid_corefile_and_ignores_an_invalid_one() -> None:
    cluster = zoo()
    text = cluster.get("ConfigMap", "coredns", "kube-system")["data"]["Corefile"]
    for old, new, ttl in (("ttl 30", "ttl 9", 9), ("ttl 30", "nonsense 1", 9)):
        patch = {"data": {"Corefile": text.replace(old, new)}}
        assert cluster.request("PATCH", MAP, patch, MERGE).ok
        cluster.run(150)
        assert cluster.dns.resolve("web", "A", CLIENT).answers[0].ttl == ttl
    told = {cluster.tell(event) for event in cluster.trace if event.verb == "reload"}
    assert any("reloads its Corefile" in words for words in told)
    assert any("keeps its old Corefile" in words for words in told)


def restart_coredns(cluster: Cluster, **spec: object) -> tuple[bool, str]:
    """Start one new CoreDNS pod with a changed spec. Return whether it is ready, and its log."""
    patch = json.dumps({"spec": {"replicas": 1, "template": {"spec": spec}}})
    cluster.kubectl(f"patch deployment coredns -n kube-system -p '{patch}'")
    cluster.run(1)
    cluster.kubectl("delete pods -n kube-system -l k8s-app=kube-dns")
    cluster.run(20)
    (pod,) = cluster.list("Pod", "kube-system", {"k8s-app": "kube-dns"})
    return is_ready(pod), cluster.kubectl(f"logs -n kube-system {pod['metadata']['name']}")


def test_coredns_logs_the_permission_that_it_lacks() -> None:
    cluster = zoo()
    patch = '[{"op": "remove", "path": "/rules/1"}]'
    cluster.kubectl(f"patch clusterrole system:coredns --type=json -p '{patch}'")
    ready, log = restart_coredns(cluster)
    error = "[ERROR] plugin/kubernetes: Failed to watch *v1.EndpointSlice: endpointslices"
    assert not ready and log.count(f"{error}.discovery.k8s.io is forbidden") > 1


def test_coredns_has_the_permissions_of_its_service_account() -> None:
    cluster = zoo()
    ready, log = restart_coredns(cluster, serviceAccountName="default")
    assert not ready
    assert '"system:serviceaccount:kube-system:default" cannot list resource "services"' in log
    cluster.kubectl(
        "create clusterrolebinding dns --clusterrole=system:coredns "
        "--serviceaccount=kube-system:default"
    )
    cluster.run(45)
    assert cluster.dns.resolve("web", "A", CLIENT).addresses == ("10.97.3.4",)


def test_only_the_kubernetes_plugin_needs_a_token() -> None:
    cluster = zoo()
    ready, log = restart_coredns(cluster, automountServiceAccountToken=False)
    assert not ready and "serviceaccount/token: no such file or directory" in log
    corefile = ".:53 {\n health\n ready\n forward . /etc/resolv.conf\n}\n"
    assert cluster.request("PATCH", MAP, {"data": {"Corefile": corefile}}, MERGE).ok
    assert restart_coredns(cluster)[0]
    assert cluster.dns.resolve("example.com.", "A", CLIENT).addresses == ("192.0.2.80",)


def test_coredns_does_not_start_if_the_node_has_no_name_server() -> None:
    cluster = Cluster(nodes=1)
    cluster.settle()
    for node in cluster.list("Node"):
        cluster.terminal(f"ssh {node['metadata']['name']} \"sudo sh -c ': > /etc/resolv.conf'\"")
    ready, log = restart_coredns(cluster)
    assert not ready and "plugin/forward: no nameservers found" in log
    assert "the error is in line 13 of /etc/coredns/Corefile: forward . /etc/resolv.conf" in log
