"""The last picture of a tab agrees with its headline, and Replay begins with the story."""

import json
import re

import pytest

from kubelab import views
from tests.support.boots import fork_settled
from tests.support.page import Page


def test_replay_after_a_preemption_begins_with_the_preemptor():
    c = fork_settled(nodes=2)
    c.kubectl("create deployment low --image=nginx --replicas=0")
    c.kubectl("set resources deployment low --requests=cpu=3")
    c.kubectl("scale deployment low --replicas=2")
    c.kubectl("create priorityclass high --value=1000")
    c.settle()
    container = {"name": "vip", "image": "nginx", "resources": {"requests": {"cpu": "2"}}}
    spec = json.dumps({"spec": {"priorityClassName": "high", "containers": [container]}})
    c.kubectl(f"run vip --image=nginx --overrides='{spec}'")
    view = c.show().select("tab", "scheduler").end()
    assert "Preempt" in [one.label for one in view.chapters]
    assert "for vip (priority 1000)" in str(view)
    assert re.search(r"evicted …\w{5}<", view.picture().svg())
    assert "takes vip from its queue" in str(view.replay())


def test_a_missing_device_is_not_counted_as_requested():
    c = fork_settled(nodes=1)
    container = "{name: a, image: nginx, resources: {limits: {example.com/fpga: 1}}}"
    spec = f"{{containers: [{container}]}}"
    c.apply(f"{{apiVersion: v1, kind: Pod, metadata: {{name: a}}, spec: {spec}}}")
    c.settle()
    assert "has no example.com/fpga" in str(views.scheduler(c))


def test_a_commands_preview_tells_its_ending_once():
    c = fork_settled(nodes=1)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.settle()
    view = c.show().select("tab", "node")
    page = Page(view)
    page.use("command", "sleep 3600")
    assert page.head["sentence"]["text"].count("It has no readiness probe") == 1


def test_a_request_that_came_too_early_is_drawn_as_past():
    c = fork_settled(nodes=1)
    c.kubectl("run client --image=curlimages/curl --command -- sleep infinity")
    c.settle()
    c.terminal("kubectl run web --image=nginx --port=80 --expose; kubectl exec client -- curl web")
    assert "failed earlier" in views.architecture(c).end().picture().svg()
    c.terminal("kubectl exec client -- curl -m 1 web:81")
    assert "gets an error" in views.architecture(c).end().picture().svg()


@pytest.mark.sweep
def test_coredns_shows_its_restarts_while_it_is_ready_between_them():
    c = fork_settled(nodes=1)
    corefile = c.get("configmap/coredns", namespace="kube-system")["data"]["Corefile"]
    patch = {"data": {"Corefile": re.sub(r" *health \{.*?\}\n", "", corefile, flags=re.DOTALL)}}
    c.kubectl(f"-n kube-system patch configmap coredns -p '{json.dumps(patch)}'")
    assert re.search(r"\d+ restarts<", c.show().select("tab", "dns").end().picture().svg())
