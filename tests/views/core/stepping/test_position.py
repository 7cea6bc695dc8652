"""The workbench's tabs, its buttons and its methods share one position in the story."""

from __future__ import annotations

import signal
from itertools import groupby

import pytest

from kubelab import Cluster, learn, views
from kubelab.explain.story import Story
from kubelab.views.core.frames.choice import PRESS_STEP
from tests.support.page import Page
from tests.support.tiers import mark_others

TABS = ("scheduler", "etcd", "dns", "node", "map")


def press(page, command, times=1):
    for _ in range(times):
        while page.ask(command)["update"]["head"]["searching"]:
            pass
    return read_screen(page)


def read_screen(page):
    # Only a step at the present says which button leads on.
    text = page.head["sentence"]["text"].removesuffix(f" {PRESS_STEP}")
    return page.head["clock"], text, page.live.view.picture().svg()


def get_label(page):
    track = page.head["chapters"]
    return track["items"][track["at"]][0]


def type_line(page, text):
    return page.ask("type", kind="feed", text=text)


def walk(page):
    """Step to the end of the story, and return each screen."""
    screens = [read_screen(page)]
    while not page.head["is_over"]:
        screens.append(press(page, "step"))
        assert len(screens) < 60
    return [screen for screen, _ in groupby(screens)]


@pytest.fixture
def page():
    page = Page(views.dashboard(Cluster(nodes=3)))
    page.use("deploy-web")
    return page


def test_every_tab_opens_on_the_pod_that_has_just_been_created(page):
    screen = press(page, "step", 2)
    position = page.live.view.position
    place, pod = position.place, position.pod
    assert pod in [row["name"] for row in page.live.view.frame["tray"]]
    page.select("tab", "scheduler")
    frame = page.live.view.frame
    assert (get_label(page), frame["pod"], len(frame["waiting"])) == ("Queue", pod, 3)
    page.select("tab", "etcd")
    frame = page.live.view.frame
    assert frame["current"]["key"].endswith(pod) and frame["value"]["what"] == "created"
    page.select("tab", "node")
    assert (page.live.view.frame["pod"], page.live.view.frame["node"]) == (pod, "")
    page.select("tab", "map")
    assert (position.place, read_screen(page)) == (place, screen)
    page.select("Pod", pod)
    assert page.head["controls"]["selection"][0]["label"] == "Why is it Pending?"
    page.use("why")
    assert get_label(page) == "Queue"


@pytest.mark.slow
def test_a_look_between_steps_stays_in_place_and_says_when_the_cluster_is_ahead(page):
    screen = press(page, "step", 2)
    assert "ahead of the picture" in type_line(page, "kubectl get pods")["screen"]
    page.live.view.cluster.kubectl("get pods")
    page.live.refresh()
    assert (read_screen(page), page.head["mode"]) == (screen, "now")
    press(page, "step")
    assert get_label(page) == "Scheduled"
    screen = press(page, "finish")
    assert type_line(page, "kubectl get pods")["screen"].count("ahead of the picture") == 1
    later = read_screen(page)
    assert later[0] > screen[0] and later[1] == screen[1]
    assert press(page, "step") == later


@pytest.mark.slow
@pytest.mark.parametrize("tab", mark_others(TABS, "sweep", keep=1))
def test_back_retraces_step_and_the_end_stands(page, tab):
    press(page, "finish")
    page.select("tab", tab)
    type_line(page, "kubectl scale deployment web --replicas=5")
    assert page.head["sentence"]["what"].startswith("You ")
    screens, cluster = walk(page), page.live.view.cluster
    assert len(screens) > 4 and screens == sorted(screens, key=lambda screen: screen[0])
    now = cluster.now
    assert (press(page, "step", 2), page.head["alert"], cluster.now) == (screens[-1], "", now)
    texts = [screen[:2] for screen in screens]
    assert [press(page, "back")[:2] for _ in screens[1:]] == texts[-2::-1]
    assert [press(page, "step")[:2] for _ in screens[1:]] == texts[1:]
    assert page.head["mode"] == "now"


@pytest.mark.slow
@pytest.mark.parametrize("id", ["scheduler/too-big", "dns/service-name", "kubelet/liveness"])
def test_a_question_keeps_its_reason_after_the_end(id):
    page = Page(learn.what_if(id))
    press(page, "step")
    screens = walk(page)
    now = page.live.view.cluster.now
    assert press(page, "step") == screens[-1] and "answer" in page.head["experiment"]
    assert (page.head["alert"], page.live.view.cluster.now) == ("", now)
    assert [press(page, "back") for _ in screens[1:]] == screens[-2::-1]


def test_a_decision_stays_with_its_pod_and_the_other_tabs_follow(page):
    press(page, "step")
    page.select("tab", "scheduler")
    steps = []
    for _ in range(6):
        press(page, "step")
        steps.append((page.live.view.frame["pod"], get_label(page)))
    pods = list(dict(steps))
    first = [(pods[0], one) for one in ("Queue", "Filter", "Score", "Bind")]
    assert steps == [*first, (pods[1], "Pod 2"), (pods[2], "Pod 3")]
    page.select("tab", "node")
    assert (page.live.view.frame["pod"], get_label(page)) == (pods[-1], "Scheduled")


@pytest.mark.sweep
@pytest.mark.slow
def test_the_etcd_tab_folds_status_reports_and_reaches_the_ending(page):
    press(page, "finish")
    page.select("tab", "etcd")
    type_line(page, "kubectl set image deployment/web nginx=nginx:1.28")
    # A chapter would sum up the second and the third pod.
    page.ask("climb", by="decision")
    told = " ".join(text for _, text, _ in walk(page))
    assert "status of ReplicaSet" not in told and told.count("The scheduler binds") == 3
    assert page.live.view.position.chapter.kind == "ending"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("tab", "fault", "headline"),
    mark_others(
        [
            ("scheduler", "stop scheduler", "The scheduler is stopped"),
            (
                "dns",
                "kubectl -n kube-system scale deploy coredns --replicas=0",
                "CoreDNS has no pods",
            ),
            ("etcd", "stop etcd-1", "No etcd member is running"),
            ("node", "stop kubelet/node-1", "The kubelet on node-1 is stopped"),
        ],
        "sweep",
        keep=2,
    ),
)
def test_a_tab_says_first_that_its_component_is_broken(page, tab, fault, headline):
    press(page, "finish")
    for line in (fault, "sleep 15", "stop kube-proxy/node-2"):
        type_line(page, line)
    page.select("tab", tab)
    assert page.head["sentence"]["what"].startswith(headline)


@pytest.mark.sweep
@pytest.mark.slow
def test_a_lookup_and_a_write_wait_for_step(page):
    press(page, "finish")
    page.select("tab", "dns")
    page.use("look-up")
    assert get_label(page) == "resolv.conf" and "web resolves to" in press(page, "finish")[1]
    cluster = Cluster(nodes=1, etcd=3)
    cluster.run(15)
    page = Page(views.dashboard(cluster).select("tab", "raft"))
    page.select("component", "etcd-1")
    assert page.use("selected-put") == ""
    for label in ("Your write", "Appended", "Copied", "Majority"):
        assert get_label(page) == label and "is committed" not in read_screen(page)[1]
        press(page, "step")
    assert get_label(page) == "Committed" and "is committed" in read_screen(page)[1]


@pytest.mark.slow
@pytest.mark.parametrize(("command", "method"), [("back", "back"), ("finish", "end")])
def test_a_button_does_what_its_method_does(command, method):
    cluster = Cluster(nodes=1)
    cluster.kubectl("run web --image=nginx")
    cluster.run(12)
    page, view = Page(views.cluster(cluster.fork(), by="decision")), views.cluster(cluster.fork())
    assert press(page, command)[1] == getattr(view, method)().state()["head"]["sentence"]["text"]


@pytest.mark.sweep
@pytest.mark.slow
def test_ctrl_c_ends_a_long_step_and_the_next_one_continues(page, monkeypatch, request):
    # Ctrl-C is ignored if the tests run in the background.
    inherited = signal.signal(signal.SIGINT, signal.default_int_handler)
    request.addfinalizer(lambda: signal.signal(signal.SIGINT, inherited))
    view, handler, read_until = (
        page.live.view.end(),
        signal.getsignal(signal.SIGINT),
        Story.read_until,
    )
    type_line(page, "stop_node node-2")
    cluster, twin = view.cluster, view.cluster.fork()

    def interrupt(story, cluster, end):
        if end > len(twin.trace) + 500:
            signal.raise_signal(signal.SIGINT)
        read_until(story, cluster, end)

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(Story, "read_until", interrupt)
        view.end()
    assert signal.getsignal(signal.SIGINT) == handler and view.end().cursor.is_ending
    twin.step(len(cluster.trace) - len(twin.trace))
    assert list(twin.trace) == list(cluster.trace)


@pytest.mark.sweep
def test_after_a_rewind_an_open_view_says_so_and_steps_on():
    c = Cluster(nodes=2)
    c.kubectl("run client --image=nginx")
    c.settle()
    c.dns.resolve("kubernetes", pod="client")
    before = c.trace[-1]
    c.faults.stop_node("node-2")
    page = Page(c.show())
    press(page, "step", 2)
    c.rewind(before)
    assert "You rewind the cluster" in page.live.view.told
    press(page, "back")
    assert "resolves to" in press(page, "step", 2)[1]
    c.kubectl("create deployment web --image=nginx")
    assert "rewind" not in press(page, "step")[1]


@pytest.mark.slow
def test_an_open_view_tells_what_a_cell_has_done_after_its_rewind():
    c = Cluster(nodes=2)
    c.settle()
    before = c.trace[-1]
    c.kubectl("create deployment web --image=nginx --replicas=4")
    c.settle()
    page, size = Page(c.show()), len(c.trace)
    c.rewind(before)
    c.kubectl("run one --image=nginx")
    c.settle()
    assert len(c.trace) < size and "Pod one is Ready" in page.live.view.told
