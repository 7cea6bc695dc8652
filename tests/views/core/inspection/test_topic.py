"""Each action sets the subject of all tabs, and a later click changes it."""

import pytest

from kubelab.views.core.inspection.topic import Topic
from tests.views.laws.sessions import TABS, Session
from tests.views.laws.test_subject import read_picture

CART, SCALE = ("Deployment", "default/cart"), "kubectl scale deployment web --replicas=3"


@pytest.fixture
def session():
    return Session(0)


@pytest.mark.parametrize("is_typed", [True, False])
def test_an_action_outranks_an_earlier_click_but_not_a_later_one(session, is_typed):
    session.page.select(*CART)
    session.open("node")
    assert session.view.frame["pod"].startswith("default/cart-")
    session.act(SCALE, is_typed)
    session.press("finish")
    topic = Topic(session.cluster, session.view.cursor)
    assert topic.apps == topic.services == ["default/web"]
    assert session.view.frame["pod"].startswith("default/web-")
    assert session.view.desk.selection == (None if is_typed else CART)
    session.page.live.root.select(*CART)
    assert session.view.frame["pod"].startswith("default/cart-")
    session.press("replay")
    assert session.page.head["sentence"]["what"].startswith("Pod cart-")


def test_undo_and_redo_bring_the_subject_back(session):
    session.page.select(*CART)
    session.open("node")
    session.act(SCALE)
    session.press("finish")
    for command, app in (("undo", "cart"), ("redo", "web")):
        session.press(command)
        assert session.view.frame["pod"].startswith(f"default/{app}-")


def test_an_added_namespace_does_not_hide_the_next_story(session):
    session.page.use("add-namespace")
    session.press("finish")
    session.act(SCALE)
    session.press("finish")
    session.open("etcd")
    assert "web" in read_picture(session.view) and "team" not in read_picture(session.view)


def test_every_tab_ends_with_the_cause_of_a_failure(session):
    for line in ("kubectl create quota budget --hard=pods=4", SCALE):
        session.act(line)
        session.press("finish")
    endings = {}
    for tab in TABS:
        session.open(tab)
        endings[tab] = "{what} {why}".format(**session.page.head["sentence"])
    assert {tab: text for tab, text in endings.items() if "quota" not in text} == {}


@pytest.mark.parametrize("tab", ["scheduler", "dns", "node"])
def test_a_tab_says_that_it_takes_no_part(session, tab):
    session.open(tab)
    session.act("kubectl create configmap colors")
    sentence = session.page.head["sentence"]
    assert "has no part" in sentence["what"] and "ConfigMap colors" in sentence["why"]
    session.press("finish")
    assert "colors" not in session.page.head["sentence"]["what"]
    session.act("kubectl -n kube-system label configmap coredns edited=yes")
    assert "ConfigMap" in session.page.head["sentence"]["what"]
