"""A Pending pod with a priority says why it preempts nothing, in every place that explains it."""

import re
from functools import cache

import pytest

from kubelab import Cluster, views
from tests.support.endings import read_ending
from tests.support.page import Page

pytestmark = pytest.mark.slow

NEAR_DB = {
    "podAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": [
            {
                "labelSelector": {"matchLabels": {"run": "db"}},
                "topologyKey": "kubernetes.io/hostname",
            }
        ]
    }
}


def build_pod(name, **spec):
    container = {"name": name, "image": "nginx", "resources": {"requests": {"cpu": "3"}}}
    metadata = {"name": name, "labels": {"run": name}}
    spec = {"containers": [container], **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


@cache
def build_cluster():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    c.kubectl("create priorityclass high --value=1000")
    c.kubectl("create priorityclass polite --value=1000 --preemption-policy=Never")
    return c


def fill_node(**spec):
    c = build_cluster().fork()
    c.apply(build_pod("db", **spec))
    c.settle()
    c.run(10)
    return c


def read_picture(view):
    return " ".join(re.findall(r">([^<>]+)<", view.picture().svg()))


def list_explanations(c):
    ending = read_ending(Page(c.show()))
    return ending, read_picture(views.scheduler(c, "web")), c.diagnose("web").text()


@pytest.mark.parametrize(
    ("db", "web", "reason"),
    [
        ({}, {"priorityClassName": "polite"}, "its preemptionPolicy is Never"),
        ({"priorityClassName": "high"}, {}, "no pod in its way has a priority below its 1000"),
        ({}, {"affinity": NEAR_DB}, "below its 1000, node-1 would break an affinity rule"),
        ({}, {"nodeSelector": {"disk": "ssd"}}, "removing other pods would not make any node fit"),
    ],
    ids=["policy", "equal", "affinity", "selector"],
)
def test_a_pod_with_a_priority_says_why_it_preempts_nothing(db, web, reason):
    c = fill_node(**db)
    c.apply(build_pod("web", **{"priorityClassName": "high", **web}))
    for text in list_explanations(c):
        assert "preempts nothing, because" in text and reason in text, text


def test_a_pod_without_a_priority_says_nothing_about_preemption():
    c = fill_node()
    c.apply(build_pod("web"))
    assert not any("preempts nothing" in text for text in list_explanations(c))


def test_a_nominated_pod_is_told_to_wait():
    stubborn = build_pod("db")["spec"]["containers"][0]
    stubborn["lifecycle"] = {"preStop": {"sleep": {"seconds": 25}}}
    c = fill_node(containers=[stubborn])
    c.apply(build_pod("web", priorityClassName="high"))
    c.run(5)
    answer = c.diagnose("web")
    assert (answer.state, answer.remedies) == ("Preempting", ())
    assert "has to wait for the termination of db" in answer.text()
    c.run(30)
    assert c.get("Pod", "web")["spec"]["nodeName"] == "node-1"


def test_a_task_leaves_the_obstacle_for_the_learner_to_find():
    c = fill_node()
    c.history.hides_causes = True
    c.apply(build_pod("web", priorityClassName="polite"))
    ending, picture, _ = list_explanations(c)
    assert "preempt" not in ending + picture
