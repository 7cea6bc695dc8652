"""A port or a rule that almost matches is blamed for the field that differs."""

from functools import cache

import pytest

from kubelab import Cluster
from tests.support.endings import tell_ending
from tests.views.request_stories import request

pytestmark = pytest.mark.slow


@cache
def build_cluster():
    c = Cluster(nodes=1)
    c.settle()
    c.terminal("kubectl run web --image=nginx; kubectl run client --image=nginx; settle")
    return c


@pytest.mark.parametrize("is_task", [False, True])
@pytest.mark.parametrize(
    ("port", "reason"),
    [
        ({"name": "web"}, 'The Service has "http", and they have "web"'),
        ({}, 'The Service has "http", and they have ""'),
        ({"name": "http", "protocol": "UDP"}, "have its port only for UDP"),
    ],
)
def test_a_service_without_a_selector_needs_the_same_port_in_its_slice(port, reason, is_task):
    c = build_cluster().fork()
    c.history.hides_causes = is_task
    spec = {"ports": [{"name": "http", "port": 80}]}
    c.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "old"}, "spec": spec})
    c.apply(
        {
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {"name": "old-1", "labels": {"kubernetes.io/service-name": "old"}},
            "addressType": "IPv4",
            "ports": [{"port": 80, **port}],
            "endpoints": [{"addresses": [c.get("Pod", "web")["status"]["podIP"]]}],
        }
    )
    c.run(3)
    text = request(c, "http://old/").state()["head"]["sentence"]["text"]
    assert (reason in text) != is_task and "targetPort" not in text, text


@pytest.mark.parametrize(
    ("command", "is_about_names"),
    [
        ("get configmap other", True),
        ("get configmaps", True),
        ("create configmap settings", True),
        ("delete configmap settings", False),
    ],
)
def test_a_rule_with_resource_names_is_blamed_only_if_nothing_else_differs(command, is_about_names):
    c = build_cluster().fork()
    c.kubectl("create role one --verb=get,list,create --resource=cm --resource-name=settings")
    c.kubectl("create rolebinding ann --role=one --user=ann")
    text = tell_ending(c, f"kubectl {command} --as=ann")
    assert ("whose URL names settings (resourceNames)" in text) == is_about_names, text
    assert ("no rule for that" in text) != is_about_names, text


def test_a_task_leaves_the_resource_names_for_the_learner_to_find():
    c = build_cluster().fork()
    c.kubectl("create role one --verb=get --resource=cm --resource-name=settings")
    c.kubectl("create rolebinding ann --role=one --user=ann")
    c.history.hides_causes = True
    text = tell_ending(c, "kubectl get configmap other --as=ann")
    assert "Role one" in text and "settings" not in text, text
