"""The map draws and counts the same pods as the sentence above it."""

import re

import pytest

from kubelab import views
from tests.support.boots import fork_settled
from tests.support.page import Page

pytestmark = pytest.mark.slow


def iter_steps(c):
    """Yield the sentence and the pieces of each chapter of the latest story."""
    view = views.architecture(c, by="chapter")
    page = Page(view)
    for index in range(len(view.chapters)):
        page.ask("chapter", index=index)
        yield page.head["sentence"]["text"], {one.key: one for one in view.picture().pieces}


def test_the_replicaset_controller_shows_the_numbers_that_it_has_compared():
    c = fork_settled()
    c.kubectl("create deployment web --image=nginx:1.26 --replicas=3")
    c.settle()
    c.kubectl("set image deployment web nginx=nginx:1.27")
    c.settle()
    pattern = r"The ReplicaSet controller .* ReplicaSet (\S+) wants (\d+) and has (\d+)"
    steps = [
        (found, pieces["workload"].label)
        for text, pieces in iter_steps(c)
        if (found := re.match(pattern, text))
    ]
    assert steps[1:]
    for found, label in steps:
        name, wants, has = found.groups()
        assert label == f"ReplicaSet {name}: wants {wants}, has {has} → {wants}"


def test_the_scheduler_counts_the_pods_that_the_sentence_counts():
    c = fork_settled()
    c.kubectl("create deployment web --image=nginx --replicas=6")
    c.settle()
    node = c.list("Pod", "kube-system", selector="k8s-app=kube-dns")[0]["spec"]["nodeName"]
    c.faults.stop_node(node)
    c.run(370)
    [(found, pieces)] = [
        (found, pieces)
        for text, pieces in iter_steps(c)
        if (found := re.search(r"creates (\d+) new pods", text))
    ]
    assert f">{found[1]} waiting<" in "".join(one.body for one in pieces.values())


@pytest.mark.parametrize("kind", ["DaemonSet", "StatefulSet", "Job", "Pod"])
def test_a_workload_of_the_user_in_kube_system_is_drawn_as_it_is_elsewhere(kind):
    sizes = []
    for namespace in ("default", "kube-system"):
        c, labels = fork_settled(), {"app": "logs"}
        pod = {"containers": [{"name": "logs", "image": "nginx"}]}
        template = {"metadata": {"labels": labels}, "spec": pod}
        spec = {
            "Pod": pod,
            "Job": {"template": {"spec": {**pod, "restartPolicy": "Never"}}},
        }.get(kind, {"selector": {"matchLabels": labels}, "template": template})
        version = {"Pod": "v1", "Job": "batch/v1"}.get(kind, "apps/v1")
        metadata = {"name": "logs", "namespace": namespace}
        c.apply({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
        c.run(10)
        pieces = views.architecture(c).picture().pieces
        sizes.append([one.h for one in pieces if one.key.startswith(f"pod/{namespace}/logs")])
    assert sizes[0]
    assert sizes[0] == sizes[1]
