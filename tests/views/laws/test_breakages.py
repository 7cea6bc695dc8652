"""After a breakage, the last picture of every view says what has broken, and nothing untrue.

The map's ending is the reference for what has broken. A fork decides what is true.
"""

import re
from functools import cache

import pytest

from kubelab import views
from kubelab.explain.chapters.chapter import STEP
from kubelab.explain.endings.wording import describe_cause
from kubelab.explain.story import get_story
from kubelab.learn.packs import packs
from kubelab.learn.packs.session import PracticeSession
from kubelab.views.core.frames.choice import find_breakage
from tests.support.tiers import mark_others
from tests.views.laws.breakages import BREAKAGES, break_cluster
from tests.views.laws.test_player import VIEWS, Buttons

pytestmark = pytest.mark.slow

QUICK = ["zone", "no ingress of api", "image of web", "no claim of api", "no egress", "no etcd"]
CASES = mark_others(BREAKAGES, "sweep", keep=QUICK[:2])
PLACES = [(name, None) for name in VIEWS] + [(name, tab) for name, (tab, _) in VIEWS.items() if tab]
# Words that name the cause of each breakage, whichever component tells it.
CAUSES = {
    "image": "nginx:nope",
    "crash": "code 1",
    "probe": "port 81",
    "too large": "64 CPU",
    "no ConfigMap": "ConfigMap (shop/)?gone",
    "no claim": "claim (shop/)?gone",
    "node selector": "disk=ssd",
    "selector": "app=typo",
    "port": "port 81",
    "no Service": "Service (web|api) is deleted",
    "no ingress": "NetworkPolicy (shop/)?deny drops",
    "quota": "xceeded quota|ResourceQuota few refuses",
    "zone": "line 7 of the Corefile",
    "hosts": "no fallthrough",
    "loop": "loop",
    "DNS port": "54",
    "no CoreDNS": "k8s-app=kube-dns|coredns is scaled to 0",
    "no kube-dns": "kube-dns does not exist",
    "no egress": "NetworkPolicy deny drops",
    "DNS cut off": "NetworkPolicy kube-system/deny drops",
    "no scheduler": "scheduler is stopped",
    "no manager": "controller manager is stopped",
    "no kubelets": "kubelet on node-. is stopped",
    "cordons": "cordoned",
    "no etcd": "etcd-1 is stopped",
    "no API server": "API server is stopped",
}
NAME = r"([a-z][\w./-]*\w)"


def is_ready(c, key):
    pods = c.at(event=len(c.trace)).list("Pod")
    pods = [one for one in pods if one["metadata"]["name"] == key.rpartition("/")[2]]
    conditions = (one for pod in pods for one in pod["status"].get("conditions", ()))
    return any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)


def resolves(c, name):
    return bool(c.dns.resolve(".".join(reversed(name.split("/"))), pod="client").answers)


def responds(c, host):
    return c.curl("client", f"http://{host}/").status == 200


# A claim in the present tense, and its test.
CLAIMS = {
    rf"{NAME}(?<!longer) (?:still )?resolves": resolves,
    rf"request to {NAME} (?:gets HTTP 200|succeeds)": responds,
    rf"[Pp]od {NAME} is (?:Ready|running)": is_ready,
}


@cache
def finish(breakage):
    c = break_cluster(breakage)
    views.architecture(c).end()
    return c


def open_view(c, name, tab):
    return c.show().select("tab", tab) if tab else getattr(views, name)(c)


def check_last_picture(breakage, view, place):
    """Check the headline of a view that has come to the end of a breakage's story."""
    c, view = view.cluster, view.open_tab
    head = view.state()["head"]
    text = head["sentence"]["text"]
    lines = ("".join(words for words, _ in line) for line in head["headline"])
    assert text == " ".join(lines).strip(), place
    assert re.search(CAUSES[breakage.partition(" of ")[0]], text), (place, text)
    for claim, is_true in CLAIMS.items():
        for name in re.findall(claim, text):
            assert is_true(c.fork(), name), (place, text)
    is_old = 0 < view.cursor.focus < get_story(c, len(c.trace)).start
    if is_old and view.cursor.shows == STEP and not view.frame.get("origin"):
        assert " ago." in text, (place, text)


def test_there_are_enough_breakages():
    assert len(set(BREAKAGES)) >= 30


@pytest.mark.parametrize("breakage", CASES)
def test_every_view_opens_on_what_has_broken(breakage):
    for place in PLACES:
        check_last_picture(breakage, open_view(finish(breakage).fork(), *place), place)


@pytest.mark.sweep
@pytest.mark.parametrize("breakage", BREAKAGES)
def test_the_last_step_and_end_say_the_same_about_what_has_broken(breakage):
    for place in PLACES:
        view = open_view(finish(breakage).fork(), *place)
        page = Buttons(view)
        page.replay()
        # The replay of an earlier request ends at its own moment, when nothing was broken.
        if view.open_tab.cursor.event >= get_story(view.cluster, len(view.cluster.trace)).start:
            check_last_picture(breakage, view, place)
        stepped = page.sentence
        page.press("replay")
        page.press("finish")
        assert page.sentence == stepped, place


@pytest.mark.sweep
@pytest.mark.parametrize("breakage", BREAKAGES)
def test_end_leads_every_view_from_the_command_to_what_has_broken(breakage):
    started = break_cluster(breakage)
    # The API server's view follows one request, so its End does not run the story.
    for place in (one for one in PLACES if one[0] != "api_server"):
        view = open_view(started.fork(), *place)
        Buttons(view).press("finish")
        check_last_picture(breakage, view, place)


@pytest.mark.parametrize("breakage", CASES)
def test_where_causes_are_hidden_no_view_says_more_than_the_map(breakage):
    c = break_cluster(breakage)
    c.history.hides_causes = True
    told = views.architecture(c).end().state()["head"]["sentence"]
    for place in PLACES:
        if found := find_breakage(open_view(c, *place).open_tab):
            assert f"{found.title}." == told["what"], place
            assert describe_cause(found.ending) in told["why"] + told.get("details", ""), place


@pytest.mark.parametrize(
    "id", mark_others(["cka/all-pending", "cka/no-scheduler", "ckad/no-endpoints"], "sweep", keep=1)
)
def test_in_an_incident_no_tab_names_a_cause_that_the_map_leaves_out(id):
    c = PracticeSession([packs.resolve_location(id)]).stage.cluster
    told = c.show().state()["head"]["sentence"]
    for place in (one for one in PLACES if one[1]):
        state = open_view(c, *place).open_tab.state()
        shown = state["head"]["sentence"]["text"] + state["picture"].svg()
        for cause in ("no scheduler has that name", "scheduler is stopped", "Smallest change"):
            assert cause not in shown or cause in str(told), place
        # Hiding the cause must not turn into a promise.
        assert "takes the next pod" not in shown, place
