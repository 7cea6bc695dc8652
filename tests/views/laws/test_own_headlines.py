"""A component's view speaks for that component, and what a headline says of an object is stored."""

import re

import pytest

from kubelab import views
from kubelab.explain.chapters.chapter import STATE, STEP, WAIT
from kubelab.explain.records.holds import list_holds
from kubelab.explain.records.writers import get_author, get_decision
from kubelab.views.core.frames import headline
from kubelab.views.core.inspection.etcd_journal import NOISE
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.stored_stories import STORIES, play

COMPONENTS = ("scheduler", "etcd", "raft", "api_server", "controllers", "kubelet", "dns", "traffic")
QUICK = ("request", "held volume", "silent node")
CASES = mark_others(list(STORIES), "sweep", keep=list(QUICK))
NAME = r"(?P<kind>(?!Key )[A-Z][A-Za-z]+|pod|claim) (?P<name>[a-z][\w.-]*\w)"
CLAIMS = {
    "gone": (rf"(?<!until )\b{NAME} is (?:deleted|gone)", f"(?:You|has) deleted {NAME}"),
    "marked": (f"{NAME} is (?:not removed|still in etcd|marked|Terminating)", f"{NAME} stays Term"),
    "stored": (f"(?:You|has) created {NAME}", f"leaves {NAME} as it was"),
    "changed": (
        f"You updated {NAME}",
        f"Your change to {NAME} is stored",
        rf"(?:You|Your apply) (?:changed|added|removed) [^,]*? (?:of|to|from) {NAME}",
    ),
}
KINDS = {"pod": "Pod", "claim": "PersistentVolumeClaim", "Claim": "PersistentVolumeClaim"}


def belongs_to(c, component, event):
    """Check for an event of the component's, a write that it made, or one of its holds."""
    holders = (one.holder for one in list_holds(c, event.id) if one.event == event.id)
    names = event.target, event.actor, get_author(event), *holders
    return any(name.startswith(component.actors) for name in names)


def list_work(c, name, start):
    """List the records of a story that rule out a headline which says that nothing happened."""
    events = list(c.trace.iter_from(start - 1))
    writes = [one for one in events if one.target.startswith("etcd") and "change" in one.detail]
    writes = [one for one in writes if not one.detail["key"].startswith(NOISE)]
    own = [one for one in writes if get_author(one).startswith("you")]
    keys = {one.detail.get("key") for one in own}
    replies = [one for one in writes if one.detail.get("key") in keys and get_decision(one)]
    return {
        "etcd": own,
        "controllers": [one for one in replies if get_author(one) == "controller-manager"],
        "scheduler": [one for one in writes if get_author(one).startswith("scheduler")],
        "dns": [one for one in events if one.verb == "resolved"],
    }.get(name)


@pytest.mark.slow
@pytest.mark.parametrize("story", CASES)
def test_a_headline_rests_on_a_record_of_its_component_or_on_the_lack_of_one(story):
    c = play(story)
    for name in COMPONENTS:
        view = getattr(views, name)(c)
        component, cursor = view.kind.component, view.cursor
        what, account = view.state()["head"]["sentence"]["what"], headline.find_account(view)
        if account is None:
            # The view rests on one of its own steps, or on its own countdown.
            wait = cursor.chapter.wait if cursor.chapter and cursor.chapter.kind == WAIT else None
            is_own_wait = wait and wait.holder.startswith(component.actors)
            assert cursor.shows != STATE or is_own_wait, (name, what)
            if cursor.shows == STEP and cursor.focus:
                assert belongs_to(c, component, c.trace[cursor.focus - 1]), (name, what)
            continue
        assert what == f"{account.title}.", name
        if not (account.events or account.is_failure):
            assert not list_work(c, name, view.position.story.start), (name, what)
        for event in (c.trace[number - 1] for number in account.events):
            assert event.id <= cursor.event, (name, what)
            is_watched = name in ("scheduler", "dns") and event.target.startswith("etcd")
            assert belongs_to(c, component, event) or is_watched, (name, what, event)


def test_a_kind_of_view_cannot_leave_out_its_component():
    kind = views.etcd(play("one write")).kind
    with pytest.raises(TypeError, match="component"):
        type(kind)(kind.name, kind.title, kind.frame, kind.draw, kind.words, kind.matters)


def test_raft_tells_no_earlier_write_in_the_step_of_a_refused_request():
    view = views.raft(play("forbidden"), by="chapter").replay()
    assert view.state()["head"]["sentence"]["what"] == f"{view.chapters[0].title}."


def find_stored(moment, kind, name):
    objects = (one.value for one in moment.keys("/registry/"))
    objects = (one for one in objects if isinstance(one, dict) and one["kind"] == kind)
    named = [one for one in objects if one["metadata"]["name"] == name]
    return min(named, key=lambda one: one["metadata"].get("namespace") != "default", default=None)


def check_claims(view):
    """Compare what a headline says about objects with the store, and return how much it said."""
    sentence, cursor, c = view.state()["head"]["sentence"], view.cursor, view.cluster
    moment, count = c.at(event=cursor.event), 0
    for claim, patterns in CLAIMS.items():
        text = f"{sentence['what']} {sentence['why']}"
        for match in (one for pattern in patterns for one in re.finditer(pattern, text)):
            kind = KINDS.get(match["kind"], match["kind"])
            obj, count = find_stored(moment, kind, match["name"]), count + 1
            is_marked = obj is not None and "deletionTimestamp" in obj["metadata"]
            state = "gone" if obj is None else "marked" if is_marked else "stored"
            assert state == claim.replace("changed", "stored"), text
            if claim == "changed":
                before = c.at(event=view.position.story.start - 1)
                assert find_stored(before, kind, match["name"]) != obj, text
    return count


@pytest.mark.slow
@pytest.mark.parametrize("story", CASES)
def test_what_a_headline_calls_deleted_created_or_changed_is_so_in_the_store(story):
    c = play(story)
    count = check_claims(views.architecture(c)) + check_claims(views.controllers(c))
    view = views.etcd(c)
    count += check_claims(view)
    for index in range(len(view.chapters))[-6:]:
        count += check_claims(view.go_to_chapter(index))
    assert count or not story.startswith("held")


@pytest.mark.slow
@pytest.mark.parametrize(
    "story", mark_others(["request", "held volume", "forbidden", "dead node"], "sweep", keep=1)
)
def test_after_an_ending_every_tab_has_the_same_buttons(story):
    page, buttons = Page(play(story).show()), {}
    page.ask("finish")
    for tab in ("map", "scheduler", "etcd", "raft", "dns", "node"):
        page.select("tab", tab)
        buttons[tab] = page.head["is_at_end"], page.head["can_continue"]
    assert set(buttons.values()) == {(True, False)}, buttons
