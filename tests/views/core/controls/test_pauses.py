"""Simulated time passes while a person types, except during stepping and questions."""

import json

import pytest

from kubelab import Cluster, learn, views
from kubelab.learn.tasks import actions
from kubelab.sim.kernel import SECOND
from kubelab.views.core.controls import pauses
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import get_time_ns
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.core.controls.test_controls import read_state

WEB = "kubectl create deployment web --image=nginx --replicas=3"
EXPOSE = "kubectl expose deployment web --port=80"
CLIENT = "kubectl run client --image=busybox -- sleep 9999"
FORWARD = "kubectl port-forward deployment/web 8080:80"
CURL, LOOK = "curl -s localhost:8080", "kubectl get pods"
LOOKUP = "kubectl exec client -- nslookup kubernetes.default.svc.cluster.local"
TICKS = "while true; do echo tick; sleep 2; done &"
TUTORIALS = {
    "get": ([WEB, "kubectl get deployment web"], "3/3"),
    "logs": ([WEB, "kubectl logs deployment/web"], "ready for start up"),
    "lookup": ([CLIENT, LOOKUP], "Address: 10.96.0.1\n"),
    "service": ([CLIENT, WEB, EXPOSE, "kubectl exec client -- wget -qO- -T2 web"], "Welcome"),
    "endpoints": ([WEB, EXPOSE, "kubectl get endpoints web"], ":80"),
    "forward": ([WEB, f"{FORWARD} &", CURL], "Welcome"),
    "job": (
        ["kubectl create job sum --image=busybox -- expr 40 + 2", "kubectl logs job/sum"],
        "42",
    ),
    "typo": ([WEB, "kubectl set image deployment/web nginx=nginx:nope", LOOK], "ImagePull"),
}


@pytest.fixture(scope="module")
def booted():
    return Cluster(nodes=3)


@pytest.fixture
def c(booted):
    return booted.fork()


@pytest.fixture
def page(c):
    return Page(c.show())


def enter(page, *lines):
    """Type lines, and return the output of the last."""
    for line in lines:
        assert "refusal" not in page.ask("type", kind="feed", text=line)
    return get_journal(page.live.view.cluster).last_output


def count_seconds(page, *lines):
    cluster = page.live.view.cluster
    start = cluster.world.now
    enter(page, *lines)
    return round((cluster.world.now - start) / SECOND)


def press(page, command):
    page.ask(command)
    while page.head["searching"]:
        page.ask(command)
    return page.head["sentence"]["what"]


@pytest.mark.parametrize(
    ("lines", "expected"), mark_others(TUTORIALS.values(), "sweep", keep=3), ids=TUTORIALS
)
def test_the_steps_of_a_tutorial_work_as_typed(page, lines, expected):
    assert expected in enter(page, *lines)


def test_each_command_has_one_pause_and_a_wait_has_none(page):
    assert count_seconds(page, "cat > a <<EOF", "text", "EOF") == 5
    assert count_seconds(page, "ssh node-1", "hostname", "exit") == 15
    assert count_seconds(page, "skip 2s") == 2


def test_a_look_shows_the_present_and_replay_tells_what_it_passed(page, c):
    enter(page, WEB)
    first = page.head["sentence"]["what"]
    enter(page, EXPOSE, LOOK, LOOK)
    assert get_time_ns(c.trace, page.live.view.cursor) == c.world.now
    assert page.head["is_over"] and page.head["console"]["undo"] == EXPOSE
    assert press(page, "replay") == first


@pytest.mark.slow
@pytest.mark.parametrize("tab", ["scheduler", "etcd", "dns", "node"])
def test_time_passes_in_every_tab(page, c, tab):
    enter(page, WEB)
    page.select("tab", tab)
    assert count_seconds(page, LOOK, LOOK) == 10
    page.select("tab", "map")
    assert page.head["is_over"]


@pytest.mark.slow
@pytest.mark.parametrize(("tab", "lines"), [("scheduler", [CLIENT]), ("dns", [CLIENT, LOOKUP])])
def test_a_look_keeps_a_last_stage_but_not_its_moment(page, c, tab, lines):
    page.select("tab", tab)
    enter(page, *lines)
    result = press(page, "finish")
    assert count_seconds(page, LOOK, LOOK) == 10
    assert page.head["sentence"]["what"] == result and page.head["is_over"]
    page.select("tab", "map")
    assert get_time_ns(c.trace, page.live.view.cursor) == c.world.now


@pytest.mark.slow
def test_the_clock_stands_during_stepping(page):
    enter(page, WEB)
    for move in ("step", "back"):
        headline = press(page, move)
        assert count_seconds(page, LOOK) == 0
        assert page.reply["screen"].endswith(pauses.STEPPING) and page.reply["shows_output"]
        assert page.head["sentence"]["what"] == headline
        press(page, "finish")
        assert count_seconds(page, LOOK) == 5


@pytest.mark.slow
@pytest.mark.parametrize(
    "id",
    mark_others(["tour/delete-pods", "scheduler/too-big", "dns/service-name"], "sweep", keep=1),
)
def test_the_clock_stands_until_the_verdict_which_then_stays(id):
    page = Page(learn.what_if(id))
    for note, move in ((pauses.UNANSWERED, "guess"), (pauses.UNDECIDED, "finish")):
        assert count_seconds(page, LOOK) == 0
        assert page.reply["screen"].endswith(note)
        press(page, move)
    verdict = page.head["experiment"]
    assert count_seconds(page, LOOK, LOOK) == 10
    later = page.head["experiment"]
    assert "answer" in verdict and later | {"evidence": verdict["evidence"]} == verdict
    assert later["evidence"][-1]["command"].endswith("  # 10 s earlier")
    assert [one["output"] for one in later["evidence"]] == [
        one["output"] for one in verdict["evidence"]
    ]


@pytest.mark.slow
def test_each_change_is_shown_and_replay_tells_them_in_order_but_no_request_before_them(page):
    enter(page, CLIENT, LOOKUP, WEB, "kubectl scale deployment web --replicas=4", EXPOSE)
    assert page.head["sentence"]["what"] == "You create Service web." and not page.head["alert"]
    told = press(page, "replay")
    assert "create Deployment web" in told
    for _ in range(30):
        told += press(page, "step")
    places = [told.index(one) for one in ("3 new pods", "You scale", "1 new pod", "Service web")]
    assert places == sorted(places) and page.head["is_over"]


@pytest.mark.slow
@pytest.mark.parametrize("control", [("power-node-1", False), ("add-deployment", {"name": "api"})])
def test_a_switch_or_a_new_app_is_shown_at_once_and_replay_tells_the_rest(page, control):
    enter(page, WEB)
    first = page.head["sentence"]["what"]
    enter(page, EXPOSE)
    assert page.use(*control) == "" and page.head["sentence"]["what"] != first
    press(page, "finish")
    assert press(page, "replay") == first


def test_step_finishes_a_wave_before_telling_it(c):
    c.kubectl(WEB.removeprefix("kubectl "))
    while not c.moment().list("Pod", "default"):
        c.step(1)
    c.step(2)
    view = views.architecture(c, by="chapter").replay()
    told = [view.step().told for _ in range(4)]
    assert ["3 new pods" in one for one in told if "ReplicaSet controller" in one] == [True]


@pytest.mark.slow
def test_a_forward_says_how_to_stay_open_and_starts_even_during_stepping(page):
    assert "end the line with &" in enter(page, WEB, FORWARD)
    press(page, "replay")
    assert "Forwarding from" in enter(page, f"{FORWARD} &")
    assert "Welcome" in enter(page, CURL)


@pytest.mark.slow
@pytest.mark.parametrize(
    "job", mark_others(["true", TICKS, f"{FORWARD} &", "sleep 7 &"], "sweep", keep=2)
)
def test_undo_takes_back_the_pause_and_a_look_keeps_redo(page, c, job):
    enter(page, WEB, job)
    before = read_state(c)
    enter(page, EXPOSE)
    after = read_state(c)
    page.ask("undo")
    assert read_state(c) == before
    enter(page, LOOK, "", LOOK)
    assert "refusal" not in page.ask("redo")
    assert read_state(c) == after


@pytest.mark.sweep
@pytest.mark.slow
def test_a_copied_cell_and_a_replay_repeat_the_pauses(booted):
    c = Cluster(nodes=3)
    page = Page(c.show())
    enter(page, WEB, "ssh node-1", "crictl ps", "exit", f"(sleep 7; {EXPOSE}) &", LOOK, LOOK)
    assert "service/web exposed" in page.reply["screen"]
    enter(page, f"{FORWARD} &", CURL)
    copied, replayed = {}, booted.fork()
    exec(page.ask("copy")["cell"], copied)
    recorded = map(json.dumps, actions.list_actions(get_journal(c)))
    actions.repeat_actions(get_journal(replayed), recorded)
    assert read_state(copied["c"]) == read_state(replayed) == read_state(c)


@pytest.mark.parametrize("seconds", [None, "", "-1", "nan", "1e9", "999999"])
def test_a_damaged_pause_is_refused(c, seconds):
    with pytest.raises(ValueError, match="damaged"):
        actions.repeat_actions(get_journal(c), [json.dumps(["pause", seconds])])
