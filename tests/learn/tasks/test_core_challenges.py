"""The last hint of each challenge in more/ solves it with nothing but clicks."""

from __future__ import annotations

import json
import re

import pytest

from kubelab.learn import challenge
from kubelab.views.core.controls import dispatch
from tests.support.make_outputs import find_notebook
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

WEB, ETCD = ("Deployment", "default/web"), ("component", "etcd-1")
# A tuple clicks a tab or the first item whose name starts like this. A list uses a control.
CLICKS = {
    "0": [
        ("Pod", "default/web"),
        ["Describe"],
        ["Select its Deployment"],
        ["Another image…", {"image": "nginx:1.27"}],
        ["Replicas", 3],
    ],
    "00": [("component", "scheduler"), ["Start"]],
    "01": [
        ("Pod", "default/report"),
        ["Labels…", {"labels": "app=kept"}],
        ("Deployment", "default/report"),
        ["Replicas", 0],
    ],
    "02": [
        ("component", "controller-manager"),
        ["Stop"],
        ("Pod", "default/web"),
        ["Select its Deployment"],
        ["Replicas", 3],
    ],
    "07": [
        ("tab", "map"),
        ("Node", "node-2"),
        ["Uncordon"],
        ["Remove maintenance=done:NoSchedule"],
    ],
    "10": [
        ETCD,
        ["ConfigMap settings"],
        ["Set a value…", {"value": "live"}],
        ("Pod", "default/web"),
        ["Environment variables"],
        WEB,
        ["Restart all pods"],
    ],
    "13": [
        ("Service", "default/web"),
        ["Send traffic"],
        ["Selector…", {"labels": "app=web"}],
        ["Port…", {"port": "8080"}],
    ],
    "15": [
        ["looks up", "web"],
        ["Look up"],
        ["CoreDNS pods", 2],
        ["Search domains…", {"domains": "shop.svc.cluster.local"}],
        ["Apply"],
    ],
    "16": [
        ("Deployment", "default/shop"),
        ["Probe…", {}],
        ["Strategy…", {"maxUnavailable": "0"}],
    ],
    "24": [WEB, ["Send traffic"], ["Resources…", {"cpu_requests": "400m"}], ["Autoscaling…", {}]],
    "31": [
        ("Node", "node-1"),
        ["Remove setup=unfinished:NoSchedule"],
        ("component", "kube-proxy/node-1"),
        ["Start"],
        ETCD,
        ["Deployment kube-system/coredns"],
        ["Replicas", 1],
    ],
}


@pytest.fixture(autouse=True)
def nothing_kept(monkeypatch):
    monkeypatch.setenv("KUBELAB_STILL", "1")


def open_challenge(number):
    cells = json.loads(find_notebook(number).read_text("utf-8"))["cells"]
    sources = ("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")
    call = next(source for source in sources if "\nchallenge(" in source).splitlines()[-1]
    return eval(call, {"challenge": challenge})


def perform(task, clicks):
    for click in clicks:
        view = task.view.innermost.owner
        if isinstance(click, list):
            controls = {c.label: c for c in dispatch.iter_controls(dispatch.list_controls(view))}
            assert click[0] in controls, list(controls)
            view.use(controls[click[0]].name, *click[1:])
        elif click[0] == "tab":
            task.view.select(*click)
        else:
            names = [piece.name for piece in view.picture().pieces if piece.kind == click[0]]
            view.select(click[0], next(name for name in names if name.startswith(click[1])))


@pytest.mark.parametrize("number", mark_others(CLICKS, "sweep", keep=4))
def test_a_challenge_is_solved_by_clicking(number):
    task = open_challenge(number)
    perform(task, CLICKS[number])
    assert task.check().good, task.results


def test_the_overwritten_value_can_be_read_from_the_picture():
    task = open_challenge("04")
    view, value = task.view.innermost, re.compile(r"db-[a-z]+")
    assert not task.check().good
    assert not value.search(task.plain() + view.picture().svg())
    columns = [piece for piece in view.picture().pieces if piece.kind == "revision"]
    host = value.search(view.select("revision", columns[-2].name).picture().svg())[0]
    view.now()
    restore = [("tab", "map"), ETCD, ["ConfigMap settings"], ["Set a value…", {"value": host}]]
    perform(task, restore)
    assert task.check().good, task.results
