"""An ending's numbers and denials agree with what the learner's own commands show."""

import json
import re

import pytest

from kubelab import Cluster, views
from kubelab.explain.endings.wording import list_details
from tests.support.page import Page
from tests.views.stories import build_cluster


def tell(c, command):
    """Type a command, and return the text of its ending with the details."""
    view = views.dashboard(c)
    Page(view).ask("type", kind="feed", text=command)
    view.end()
    ending = view.chapters[-1]
    return " ".join([ending.title, ending.why, *list_details(ending.ending)])


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("fault", ["liveness", "power"])
def test_pods_that_are_reported_ready_are_not_called_unready(fault):
    c, command = build_cluster(), "stop_node node-1"
    if fault == "liveness":
        probe = {"httpGet": {"port": 8080}, "initialDelaySeconds": 60, "periodSeconds": 30}
        patch = [{"op": "add", "path": "/spec/template/spec/containers/0/livenessProbe"}]
        patch[0]["value"] = probe
        command = f"kubectl patch deployment web --type=json -p '{json.dumps(patch)}'"
    else:
        c.faults.stop("controller-manager")
        c.run(1)
    text = tell(c, command)
    assert "3/3" in str(c.kubectl("get deployment web"))
    assert re.search("[1-3] of 3 pods failing", text) and "pods Ready" not in text


@pytest.mark.slow
def test_a_recovery_includes_the_wait_for_the_autoscaler():
    c = build_cluster()
    c.kubectl("set resources deployment web --requests=cpu=100m")
    c.kubectl("autoscale deployment web --min=3 --max=6 --cpu=50%")
    c.run(20)
    assert "back to 3 pods after 5 min" in tell(c, "kubectl scale deployment web --replicas=6")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("partition node-2", "heal"),
        (
            "stop_node node-2",
            "kubectl taint node node-2 node.kubernetes.io/out-of-service:NoExecute",
        ),
    ],
)
def test_the_removal_of_a_terminating_pod_is_a_change(fault, repair):
    c = build_cluster()
    tell(c, fault)
    before = len(c.list("pods"))
    assert "no pod changed" not in tell(c, repair).lower()
    assert len(c.list("pods")) < before


@pytest.mark.parametrize(
    ("objects", "text"),
    [
        ("ns/a ns/b ns/c", "3 namespaces are gone"),
        ("ns/a ns/b deployment/web", "3 namespaces and workloads are gone"),
    ],
)
def test_namespaces_are_not_counted_as_workloads(objects, text):
    c = build_cluster()
    for name in "abc":
        c.kubectl(f"create namespace {name}")
    c.run(5)
    assert text in tell(c, f"kubectl delete {objects}")


def test_one_of_the_queries_of_busybox_is_not_called_the_whole_lookup():
    c = build_cluster()
    c.kubectl("run client --image=busybox -- sleep 9999")
    c.run(10)
    text = tell(c, "kubectl exec client -- nslookup web")
    assert "resolves to" in text and "1 query" not in text


@pytest.mark.sweep
def test_a_kubelet_does_not_stop_a_pod_that_died_with_its_node():
    c = build_cluster()
    tell(c, "stop_node node-2")
    c.faults.start_node("node-2")
    titles = " ".join(one.title for one in views.dashboard(c).end().chapters)
    assert "node-2 removes" in titles and "node-2 stops" not in titles


@pytest.mark.parametrize("replicas", [1, 2, 3])
def test_a_gap_is_blamed_on_a_single_endpoint_only_if_there_was_one(replicas):
    c = Cluster(nodes=1, dns=False)
    c.kubectl(f"create deployment web --image=nginx --replicas={replicas}")
    c.kubectl("expose deployment web --port=80")
    c.settle()
    cause = "lost its only endpoint" if replicas == 1 else "had no ready endpoints"
    assert f"Service web {cause}" in tell(c, "kubectl delete pods --all")
