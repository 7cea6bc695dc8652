"""In every question and task, each tab draws, and commands that only read change nothing.

By default, a sample is opened. Set KUBELAB_EVERY=1 to open all of them.
"""

import os
import random

import pytest

from kubelab import learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.course import MAIN_LESSONS
from kubelab.views.dashboard_view.tabs import TABS
from tests.learn.whatif.test_questions import QUESTIONS, load
from tests.support.page import Page

pytestmark = pytest.mark.slow

ITEMS = [f"{lesson}/{name}" for lesson in MAIN_LESSONS for name in packs.load_pack(lesson).files]
TASKS = [one for one in ITEMS if one not in QUESTIONS]
LOOKS = (
    "kubectl get pods -A -o wide",
    "etcdctl endpoint status",
    "ssh {node} crictl ps",
    "kubectl auth can-i get pods",
    "kubectl exec {pod} -- cat /etc/resolv.conf",
    "etcdctl member list",
    "kubectl run look --image=nginx --dry-run=server",
    "kubectl describe node {node} | grep Ready",
    "kubectl logs {pod}",
    "ssh {node} systemctl status kubelet",
)


def sample(ids, count, *always):
    if os.environ.get("KUBELAB_EVERY"):
        return list(ids)
    return list(dict.fromkeys([*always, *random.Random(0).sample(list(ids), count)]))


def press(page, command):
    page.ask(command)
    while page.head["searching"]:
        page.ask(command)


def visit_tabs(page):
    for tab in (*TABS, page.head["tab"]):
        page.select("tab", tab)
        assert page.head["tab"] == tab and page.live.state["picture"].pieces, tab


def look_around(page):
    cluster = page.live.view.cluster
    pods = [pod["metadata"]["name"] for pod in cluster.moment().list("Pod", "default")]
    for look in LOOKS:
        line = look.format(node=cluster.machines[0], pod=next(iter(pods), "web"))
        assert "refusal" not in page.ask("type", kind="feed", text=line), line
        assert page.head["console"]["undo"] == "", line


@pytest.mark.sweep
@pytest.mark.parametrize("id", sample(QUESTIONS, 3, "etcd/restore", "etcd/leader-dies"))
def test_the_verdict_comes_after_looking_around(id):
    page = Page(learn.what_if(id))
    visit_tabs(page)
    look_around(page)
    assert "options" in page.head["experiment"]
    page.ask("guess", value="a")
    look_around(page)
    press(page, "finish")
    assert page.head["experiment"].get("answer") == load(id).lettered[QUESTIONS[id]].says
    visit_tabs(page)


@pytest.mark.parametrize("id", sample(TASKS, 1, *(one for one in TASKS if one.startswith("etcd/"))))
def test_a_task_keeps_redo_after_looking_around(id):
    page = Page(learn.challenge(id).view)
    visit_tabs(page)
    page.ask("type", kind="feed", text="skip 1s")
    page.ask("undo")
    look_around(page)
    visit_tabs(page)
    assert "refusal" not in page.ask("redo")


@pytest.mark.parametrize("id", ["dns/service-name", "dns/coredns-down"])
def test_the_verdict_comes_after_a_lookup_and_a_refusal(id):
    page = Page(learn.what_if(id))
    for command in ("guess", "finish"):
        page.ask("type", kind="feed", text="kubectl exec client -- nslookup kubernetes")
        page.ask("type", kind="feed", text="kubectl delete pod client --as=nobody")
        press(page, command)
    assert page.head["experiment"].get("answer") == load(id).lettered[QUESTIONS[id]].says
