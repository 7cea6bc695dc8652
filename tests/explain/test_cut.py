"""A chapter's picture has its own writes, none of a later chapter's, and never moves backward."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from kubelab.api.objects import key_of
from tests.support.page import Page

APP = (
    "kubectl create deployment web --image=nginx --replicas=3; "
    "kubectl expose deployment web --port=80"
)
STORIES = {
    "app": ("true", APP),
    "several": ("true", f"kubectl run solo --image=nginx; {APP}; {APP.replace('web', 'shop')}"),
    "delete": (APP, "kubectl delete pods -l app=web --wait=false"),
    "scale": (APP, "kubectl scale deployment web --replicas=7"),
}


def type_action(name, members):
    setup, action = STORIES[name]
    c = Cluster(nodes=3, etcd=members)
    c.run(15)
    c.terminal(setup)
    c.settle()
    page = Page(views.architecture(c, by="chapter"))
    page.ask("type", kind="feed", text=action)
    return c, page.live.view


def read_drawn_pods(frame):
    rows = [*frame["tray"], *(pod for node in frame["nodes"] for pod in node["pods"])]
    return {row["name"]: row["node"] for row in rows if row["name"].startswith("default/")}


@pytest.mark.slow
@pytest.mark.parametrize("members", [1, 3])
@pytest.mark.parametrize("name", STORIES)
def test_a_growing_story_is_drawn_in_its_own_order(name, members):
    c, view = type_action(name, members)
    shown = []
    while not view.alert:
        store = view.cursor.read_store(c)
        pods = {
            key_of(pod): pod["spec"].get("nodeName", "") for pod in store.list("Pod", "default")
        }
        assert read_drawn_pods(view.frame) == pods
        shown.append(
            (view.chapters[-1], {kv.key.decode(): kv.mod_revision for kv in store.keys("")})
        )
        view.step()
    assert len(shown) > 5
    for told_at, (chapter, _) in enumerate(shown):
        for write in (c.trace[number - 1].detail for number in chapter.events):
            if write.get("change") in ("create", "update"):
                drawn = [revisions.get(write["key"], 0) for _, revisions in shown]
                assert all(one < write["revision"] for one in drawn[:told_at]), chapter.title
                assert drawn[told_at] >= write["revision"], chapter.title
                assert list(filter(None, drawn)) == sorted(filter(None, drawn))


def test_pods_are_created_and_then_bound_also_while_messages_travel():
    _, view = type_action("app", 1)
    nodes = []
    for _ in range(4):
        frames = view.frame["before"], view.frame
        nodes += [[bool(node) for node in read_drawn_pods(one).values()] for one in frames]
        view.step()
    assert nodes == [[]] * 5 + [[False] * 3] * 2 + [[True] * 3]
