"""What counts as near, which end a remedy changes, and who may see a miss."""

import json

import pytest

from kubelab import views
from kubelab.api.helpers.links.nearness import is_near
from kubelab.views.dashboard_view.attention import list_problems
from tests.support.boots import fork_settled
from tests.support.endings import tell_ending


def run_pod(**spec):
    return f"kubectl run app --image=nginx --overrides='{json.dumps({'spec': spec})}'"


ON_SSD = run_pod(nodeSelector={"disk": "ssd"})


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ("web", "wbe", True),
        ("ssd", "SSD", True),
        ("node1", "node-1", True),
        ("settings", "setings", True),
        ("ro-user", "or-user", True),
        ("ro-user", "rw-user", False),
        ("node-1", "node-2", False),
        ("adservice", "cartservice", False),
        ("web", "web", False),
    ],
)
def test_near_words(one, other, expected):
    assert is_near(one, other) is is_near(other, one) is expected


def test_the_remedy_changes_what_the_user_changed_last():
    label = "kubectl label node node-1 disk=SSD"
    c = fork_settled(nodes=1)
    tell_ending(c, label, ON_SSD)
    first = c.scheduler.remedies("app")[0]
    assert first.words == "change ssd to SSD in pod app, which recreates the pod"
    assert first.nodes == ("node-1",)
    assert c.diagnose("app").remedies[0].words == first.words
    c = fork_settled(nodes=1)
    tell_ending(c, ON_SSD, label)
    assert c.scheduler.remedies("app")[0].words == "change SSD to ssd on node-1"


def test_an_empty_value_is_written_out():
    c = fork_settled(nodes=1)
    text = tell_ending(c, "kubectl label node node-1 edge=", run_pod(nodeSelector={"edge": "true"}))
    assert 'node-1 has edge=""' in text


def test_the_name_of_a_workload_leads_to_its_service():
    text = tell_ending(
        fork_settled(nodes=1),
        "kubectl create deployment api --image=nginx",
        "kubectl expose deployment api --port=80 --name=front",
        "kubectl run client --image=busybox -- sleep infinity",
        "kubectl exec client -- wget -T 2 -O- http://api",
    )
    assert "api, which is a Deployment, and its Service is front" in text


def test_a_weak_candidate_is_a_plain_fact():
    c = fork_settled(nodes=1)
    c.kubectl("create configmap options")
    mount = {"name": "app", "image": "nginx", "volumeMounts": [{"name": "a", "mountPath": "/a"}]}
    volume = {"name": "a", "configMap": {"name": "settings"}}
    text = tell_ending(c, run_pod(volumes=[volume], containers=[mount]))
    assert "has ConfigMap options, which nothing uses" in text
    assert "link/sign" not in views.architecture(c).picture().keys
    assert not c.diagnose("app").remedies


@pytest.mark.parametrize("in_task", [False, True])
def test_every_place_has_the_candidate_except_in_a_task(in_task):
    c = fork_settled(nodes=1)
    c.history.hides_causes = in_task
    ending = tell_ending(c, "kubectl label node node-1 disk=sdd", ON_SSD)
    view = views.architecture(c)
    attention = list_problems(c, view.cursor)[0]["text"]
    scheduler = views.scheduler(c).state()["head"]["sentence"]["text"]
    for text in (ending, attention, scheduler, c.diagnose("app").text()):
        assert ("node-1 has disk=sdd" in text) is not in_task, text
    assert ("link/sign" in view.picture().keys) is not in_task
