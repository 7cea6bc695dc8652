"""An autoscaler scales whatever has the scale subresource."""

import pytest

from kubelab import Cluster

pytestmark = pytest.mark.slow

SHOP = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shops.demo.test}
spec:
  group: demo.test
  scope: Namespaced
  names: {kind: Shop, plural: shops}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
    subresources:
      scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}
"""


def autoscale(api_version, kind):
    c = Cluster(1, dns=False)
    c.apply(SHOP)
    c.kubectl("create deployment web --image=nginx")
    c.settle()
    c.apply("{apiVersion: demo.test/v1, kind: Shop, metadata: {name: web}, spec: {replicas: 1}}")
    target = {"apiVersion": api_version, "kind": kind, "name": "web"}
    scaler = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler"}
    spec = {"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 3}
    c.apply(scaler | {"metadata": {"name": "web"}, "spec": spec})
    c.run(20)
    return c


@pytest.mark.parametrize(
    ("api_version", "kind"),
    [("demo.test/v1", "Shop"), ("demo.test/v7", "Shop"), ("apps/v1beta1", "Deployment")],
)
def test_a_target_is_found_by_its_group_and_kind(api_version, kind):
    c = autoscale(api_version, kind)
    assert c.get(kind, "web")["spec"]["replicas"] == 2
    assert str(c.diagnose("hpa/web"))


def test_an_unknown_kind_is_reported_with_its_group():
    c = autoscale("demo.test/v1", "Store")
    messages = [one["message"] for one in c.list("Event") if one["reason"] == "FailedGetScale"]
    assert messages == ['no matches for kind "Store" in group "demo.test"']
