"""An object of any kind has a menu, which is the same in every tab."""

import pytest

from kubelab import Cluster
from kubelab.api.objects import key_of
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.core.controls.test_controls import deploy_web

TABS = ("map", "scheduler", "etcd", "dns", "node")
KINDS = ("Pod", "Node", "Service", "Deployment", "ReplicaSet", "EndpointSlice", "ConfigMap")
KINDS += ("Namespace", "ServiceAccount", "ClusterRole", "Secret", "Cake")
DEFINITION = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: cakes.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: cakes, kind: Cake}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
"""


@pytest.fixture(scope="module")
def scene():
    c = Cluster()
    c.apply(DEFINITION)
    deploy_web(Page(c.show()))
    c.apply("apiVersion: example.com/v1\nkind: Cake\nmetadata: {name: lemon}")
    c.kubectl("create secret generic login --from-literal=a=b")
    c.settle()
    return c


@pytest.mark.slow
@pytest.mark.parametrize("kind", mark_others(KINDS, "sweep", keep=3))
def test_every_tab_offers_the_same_menu(scene, kind):
    c = scene.fork()
    page, name = Page(c.show()), key_of(c.moment().list(kind)[0])
    page.select(kind, name)
    on_map = {one["name"]: one["label"] for one in page.head["controls"]["selection"]}
    assert "etcd" in on_map
    for tab in TABS[1:]:
        page.select("tab", tab)
        page.select(kind, name)
        labels = [one["label"] for one in page.head["controls"]["selection"]]
        # In its own tab, the link to etcd only selects the key, and its history is at hand.
        if tab == "etcd":
            labels.remove("Select its key")
            labels.remove("Its history")
        assert labels == [label for target, label in on_map.items() if target != tab]
    text = page.ask("control", name="selected-yaml", phase="open")["form"]["fields"][0]["value"]
    assert page.ask("check", name="selected-yaml", text=text)["checked"]["errors"] == []
    assert page.use("selected-describe") == page.use("selected-yaml", {"text": text}) == ""


@pytest.mark.slow
def test_a_service_is_made_headless_and_gets_a_cluster_ip_again(scene):
    c = scene.fork()
    page = Page(c.show())
    for is_headless in (True, False):
        page.select("Service", "default/web")
        assert page.use("selected-headless") == ""
        page.ask("finish")
        assert (c.get("service/web")["spec"]["clusterIP"] == "None") is is_headless


def test_the_etcd_tab_returns_to_its_last_pane(scene):
    page = Page(scene.fork().show())
    for pane in ("raft", "etcd"):
        page.select("tab", pane)
        page.select("tab", "map")
        assert [one["target"] for one in page.head["tabs"] if one["name"] == "etcd"] == [pane]
