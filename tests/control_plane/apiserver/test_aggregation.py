"""An API group that is registered by an APIService whose server is unavailable.

Upstream: k8s.io/kube-aggregator/pkg/apiserver (handler_apis.go, handler_proxy.go).
"""

from __future__ import annotations

from kubelab import Cluster
from kubelab.control_plane.apiserver.discovery import AGGREGATED
from tests.control_plane.apiserver.asking import get_, post

SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
NAME, GROUP = "v1beta1.external.example.com", "external.example.com"
SPEC = {
    "group": GROUP,
    "version": "v1beta1",
    "groupPriorityMinimum": 100,
    "versionPriority": 100,
    "insecureSkipTLSVerify": True,
    "service": {"name": "adapter", "namespace": "default"},
}


def test_unavailable_api_service_is_stale_in_discovery_and_returns_503(c: Cluster) -> None:
    post(c, SERVICES, {"metadata": {"name": NAME}, "spec": SPEC})
    c.settle()
    assert GROUP in [group["name"] for group in get_(c, "/apis")["groups"]]
    assert get_(c, f"/apis/{GROUP}")["preferredVersion"]["version"] == "v1beta1"
    whole = c.request("GET", "/apis", None, {"Accept": AGGREGATED}).body["items"]
    versions = next(item["versions"] for item in whole if item["metadata"]["name"] == GROUP)
    assert versions == [{"version": "v1beta1", "freshness": "Stale"}]
    for path in ("", "/gadgets", "/namespaces/default/gadgets/x"):
        answer = c.request("GET", f"/apis/{GROUP}/v1beta1{path}")
        assert (answer.status, answer.body) == (503, "service unavailable\n")
    # The built-in kubectl still discovers the other groups.
    assert "metrics.k8s.io/v1beta1" in c.kubectl("api-versions")
    assert GROUP not in c.kubectl("api-versions")
    assert c.request("DELETE", f"{SERVICES}/{NAME}").ok
    c.settle()
    assert c.request("GET", f"/apis/{GROUP}/v1beta1/gadgets").status == 404
