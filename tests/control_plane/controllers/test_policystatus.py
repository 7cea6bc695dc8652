"""The controller that writes the status of admission policies."""

from __future__ import annotations

from kubelab import Cluster

PATH = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"
MERGE = {"Content-Type": "application/merge-patch+json"}


def test_observed_generation_follows_policy_changes() -> None:
    c = Cluster(nodes=0, dns=False)
    c.settle()
    rule = {
        "apiGroups": [""],
        "apiVersions": ["v1"],
        "operations": ["CREATE"],
        "resources": ["pods"],
    }
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "true"}]}
    assert c.request("POST", PATH, {"metadata": {"name": "p"}, "spec": spec}).status == 201
    c.settle()
    first = c.request("GET", f"{PATH}/p").body
    assert first["status"] == {"observedGeneration": 1, "typeChecking": {}}
    change = {"spec": {"validations": [{"expression": "false"}]}}
    assert c.request("PATCH", f"{PATH}/p", change, MERGE).status == 200
    c.settle()
    second = c.request("GET", f"{PATH}/p").body
    assert second["status"]["observedGeneration"] == second["metadata"]["generation"] == 2
