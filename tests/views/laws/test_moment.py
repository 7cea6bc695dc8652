"""The screen shows the moment that the user is in, however they got there."""

import re
from collections import Counter

import pytest

from kubelab.api.objects import key_of
from kubelab.explain.chapters.chapter import STEP
from kubelab.sim.kernel import SECOND
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import get_time_ns
from tests.support.tiers import mark_others
from tests.views.laws.sessions import Session
from tests.views.laws.test_subject import read_picture

pytestmark = pytest.mark.slow

# The client must outlive the power cut of node-2.
CLIENT = """run client --image=busybox --overrides='{"spec":{"nodeName":"node-1"}}' -- sleep 9999"""
WRITTEN_KINDS = ("Deployment", "Service", "ConfigMap")


def read_intent(store, kinds):
    """Return what the user has asked for, without anything that a controller reports."""
    objects = [one for kind in kinds for one in store.list(kind)]
    return {(one["kind"], key_of(one)): one.get("spec") for one in objects}


def read_headline(session):
    sentence = session.page.head["sentence"]
    return f"{sentence['what']} {sentence['why']}"


def check_change(session):
    cluster, cursor, line = session.cluster, session.view.cursor, session.log[-1]
    start = get_journal(cluster).input_start.events
    assert all(map(cursor.get_cut().includes, range(max(start - 2000, 1), start + 1)))
    # The etcd tab takes the writes of one line in turn.
    kinds = ("Deployment", "ConfigMap") if session.tab == "etcd" else WRITTEN_KINDS
    if "set selector" in line:
        kinds = WRITTEN_KINDS
    assert read_intent(cursor.read_store(cluster), kinds) == read_intent(cluster.moment(), kinds)
    subject = session.target or re.search(r"node-\d|colors\d+", line)[0]
    assert subject in read_headline(session)
    assert not (session.page.head["alert"] or session.page.head["selected"])
    if session.tab == "map":
        assert subject in read_picture(session.view)


def check_look(session):
    cluster, view = session.cluster, session.view
    # A decision or a lookup is drawn as it was, which `check_age` covers.
    cursor = view.position.cursor if view.player.stepper.shows_stage else view.cursor
    shown = cursor.read_store(cluster)
    assert get_time_ns(cluster.trace, session.view.cursor) == cluster.world.now
    for kind in ("Pod", "Node", *WRITTEN_KINDS):
        assert shown.list(kind) == cluster.moment().list(kind)
    if session.tab == "map":
        drawn = {one.name for one in session.view.picture().pieces if one.kind == "Pod"}
        pods = map(key_of, cluster.moment().list("Pod"))
        assert drawn >= {key for key in pods if not key.startswith("kube-system/")}


def check_request(session):
    has_failed = "Welcome" not in get_journal(session.cluster).last_output
    headline = read_headline(session)
    assert session.target in headline and "starts" not in headline
    assert ("HTTP 200" not in headline) == has_failed


def check_age(session):
    """An earlier lookup, or an earlier story's decision, has its age and its own headline."""
    view, trace = session.view, session.cluster.trace
    if session.tab not in ("scheduler", "dns") or view.frame.get("origin"):
        return
    cursor = view.cursor
    if cursor.shows == STEP and cursor.focus:
        is_old = get_time_ns(trace, cursor) - trace[cursor.focus - 1].ns >= SECOND
        if session.tab == "scheduler":
            is_old = is_old and cursor.focus < view.position.story.start
        assert ("ago." in read_headline(session)) == is_old
    elif session.tab == "scheduler" and view.frame["decided"]:
        assert any(view.frame["pod"] == one.subject.key for one in list_milestones(view))
    elif session.tab == "dns":
        assert not view.frame["asked"]


def list_milestones(view):
    return [one for wave in view.position.story.waves for one in wave.milestones]


@pytest.mark.parametrize("seed", mark_others(range(12), "sweep", keep=1))
def test_the_screen_keeps_up_with_a_user_who_never_presses_end(seed):
    session, checked = Session(seed), Counter()
    session.cluster.kubectl(CLIENT)
    session.cluster.settle()
    session.page.live.refresh()
    position, is_stepping = session.view.position.cursor, False
    for kind in session.type_on(14):
        try:
            if kind == "action":
                check_change(session)
            elif kind == "request":
                check_request(session)
            elif kind == "undo" or (kind == "look" and not is_stepping):
                check_look(session)
            elif kind in ("look", "tab"):
                assert session.view.position.cursor.event == position.event
            check_age(session)
        except AssertionError as error:
            raise AssertionError((read_headline(session), session.log)) from error
        position, is_stepping = session.view.position.cursor, session.view.player.is_partway
        checked[kind] += 1
    assert checked["action"] and checked["tab"] and checked["look"] + checked["request"]
