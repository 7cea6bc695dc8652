"""The response to `deletecollection` waits for its deletions, and has the first one's error."""

import pytest

from kubelab import Cluster

pytestmark = pytest.mark.slow

URL = "/api/v1/namespaces/shop/configmaps?labelSelector=a%3Db"
POLICY = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: keep}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [configmaps]}
  validations: [{expression: "oldObject.metadata.name != 'two'", message: two must stay}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: keep}
spec: {policyName: keep, validationActions: [Deny]}
"""


@pytest.fixture
def c():
    c = Cluster(0, dns=False)
    c.kubectl("create namespace shop")
    for name in ("one", "two"):
        c.kubectl(f"create configmap {name} -n shop")
        c.kubectl(f"label configmap {name} a=b -n shop")
    return c


def test_the_objects_are_gone_when_the_response_arrives(c):
    assert len(c.request("DELETE", URL).body["items"]) == 2
    assert c.request("GET", URL).body["items"] == []
    assert c.request("DELETE", URL).ok


def test_a_refused_deletion_fails_the_request(c):
    c.apply(POLICY)
    c.settle()
    response = c.request("DELETE", URL)
    assert response.status == 422 and "two must stay" in response.message


def test_a_namespace_waits_for_a_refused_deletion_and_says_why(c):
    c.apply(POLICY)
    c.kubectl("delete namespace shop --wait=false")
    c.run(30)
    assert "two must stay" in str(c.diagnose("namespace/shop"))
    c.kubectl("delete validatingadmissionpolicybinding keep")
    c.run(120)
    assert "shop" not in [one["metadata"]["name"] for one in c.list("Namespace")]
