"""The response to `deletecollection` waits for its deletions, and has the first one's error."""

import pytest

from kubelab import Cluster, views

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


def test_the_view_names_who_has_refused_a_deletion(c):
    c.apply(POLICY)
    c.settle()
    c.request("DELETE", URL)
    text = str(views.api_server(c))
    assert "keep refuses to delete ConfigMap two." in text and "the others may be gone" in text
    assert "fails at storage" not in text and "Nothing is written" not in text


def test_the_record_of_a_refusal_hides_a_secrets_value(c):
    quoting = "messageExpression: string(oldObject.data.key)"
    c.apply(POLICY.replace("configmaps", "secrets").replace("message: two must stay", quoting))
    c.kubectl("create secret generic two -n shop --from-literal=key=swordfish")
    c.settle()
    assert "c3dvcmRmaXNo" in c.request("DELETE", "/api/v1/namespaces/shop/secrets").message
    assert "c3dvcmRmaXNo" not in str(views.api_server(c))


@pytest.mark.parametrize(("query", "body"), [("&dryRun=All", None), ("", {"dryRun": ["All"]})])
def test_a_dry_run_deletes_nothing_and_says_so(c, query, body):
    assert c.request("DELETE", URL + query, body).ok
    assert "deletes nothing" in str(views.api_server(c))
    assert len(c.request("GET", URL).body["items"]) == 2
