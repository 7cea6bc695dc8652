"""A view tells what its cell did, even if work remains or a request has followed."""

from functools import cache
from itertools import product

import pytest

from kubelab import Cluster, views
from tests.support.tiers import mark_others
from tests.views.laws.test_player import VIEWS, Buttons, boot, find_pod

pytestmark = pytest.mark.slow

PULSE = """
apiVersion: v1
kind: Pod
metadata: {name: pulse, labels: {app: pulse}}
spec:
  containers:
  - name: pulse
    image: busybox
    command: [sh, -c, "touch /ok; sleep 20; rm /ok; sleep 600"]
    livenessProbe: {exec: {command: [cat, /ok]}, periodSeconds: 5}
"""


def find_server_node(c):
    """Return a node that runs a pod of web, but not the client."""
    nodes = {pod["spec"]["nodeName"] for pod in c.list("Pod", selector="app=web")}
    return min(nodes - {c.get("Pod", "client")["spec"]["nodeName"]})


CHANGES = {
    "cut": lambda c: c.faults.stop_node(find_server_node(c)),
    "probe": lambda c: c.apply(PULSE),
    "headless": lambda c: (c.apply(PULSE), c.kubectl("expose pod pulse --cluster-ip=None")),
    "typo": lambda c: c.kubectl("set image deployment web nginx=nginx:nope"),
    "rollout": lambda c: c.kubectl("set image deployment web nginx=nginx:1.28"),
    "scale": lambda c: c.kubectl("scale deployment web --replicas=3"),
    "delete": lambda c: c.kubectl(f"delete pod {find_pod(c, 'web')} --wait=false"),
    "config": lambda c: c.kubectl("create configmap notes"),
    "service": lambda c: c.kubectl("expose deployment web --name=front --port=80"),
    "partition": lambda c: c.terminal("partition etcd-3"),
}
CHECKS = {
    "curl": lambda c: c.curl("client", "http://web/"),
    "lookup": lambda c: c.dns.resolve("web", pod="client"),
    "exec": lambda c: c.terminal("kubectl exec client -- wget -qO- web"),
    "failure": lambda c: c.curl("client", "http://nosuch/"),
    "several": lambda c: [(c.curl("client", "http://web/"), c.run(1)) for _ in range(6)],
}
# The changes in which a view has steps of its own.
SUBJECTS = dict.fromkeys(VIEWS, ("cut", "probe", "typo", "rollout")) | {
    "scheduler": ("probe", "typo", "rollout"),
    "api_server": ("probe", "typo", "rollout"),
    "dns": ("cut", "service", "headless", "typo", "rollout"),
    "traffic": ("cut", "rollout", "service"),
    "raft": ("partition",),
}
FIRST_WORDS = {"scheduler": "The scheduler takes"}
WAITS = {"cut": (60, 200, 600), "probe": (1, 80, 600), "typo": (1, 40, 600), "headless": (80, 600)}


@cache
def run_cell(change, seconds):
    c = boot(3 if change == "partition" else 1).fork()
    CHANGES[change](c)
    c.run(int(seconds))
    return c


def fork_cell(change, seconds):
    """Return a copy in which the cell goes on. An ordinary fork would count as a display."""
    original = run_cell(change, str(seconds))
    c = original.fork()
    c.history.fork_points = original.history.fork_points
    return c


def open_page(c, name, place="alone"):
    is_alone = place == "alone"
    return Buttons(getattr(views, name)(c) if is_alone else c.show().select("tab", VIEWS[name][0]))


WAITED = [
    f"{name}-{place}-{change}-{seconds}"
    for name, changes in SUBJECTS.items()
    for place in (("alone", "tab") if VIEWS[name][0] else ("alone",))
    for change in changes
    for seconds in WAITS.get(change, (3, 30))
]
WAITED_SAMPLE = [
    *(f"{name}-alone-cut-60" for name in ("etcd", "dns", "cluster", "controllers", "traffic")),
    *("architecture-tab-cut-60", "scheduler-alone-rollout-3", "owners-alone-rollout-3"),
    *("kubelet-alone-probe-80", "raft-alone-partition-3"),
]


@pytest.mark.parametrize("scene", mark_others(WAITED, "sweep", keep=WAITED_SAMPLE))
def test_the_first_press_after_a_wait_shows_the_first_step_and_runs_nothing(scene):
    name, place, change, seconds = scene.split("-")
    c = fork_cell(change, seconds)
    before, page = (len(c.trace), c.now), open_page(c, name, place)
    assert page.head["is_at_end"], "the main button is Step through"
    assert "application pods are Ready" not in page.headline
    first = page.press("replay")
    assert first.startswith(FIRST_WORDS.get(name, "You "))
    assert page.head["event"] > max(c.history.fork_points)
    assert page.head["chapters"]["at"] == 0
    assert (len(c.trace), c.now) == before


@pytest.mark.parametrize("check", [None, "curl"])
def test_the_steps_tell_the_wait_and_then_go_on_live_on_the_same_track(check):
    c = fork_cell("cut", 60)
    if check:
        CHECKS[check](c)
    size, page = len(c.trace), open_page(c, "controllers")
    past = [page.press("replay"), *(page.press("step") for _ in page.head["chapters"]["items"][1:])]
    assert "NotReady" in past[2] and len(c.trace) == size
    assert "evicts" in page.press("step")
    assert page.head["chapters"]["at"] == len(past)
    assert page.press("chapter", index=2) == past[2]


# The API server has answered a command when it returns, so its view needs no wait.
@pytest.mark.parametrize("name", [one for one in VIEWS if one != "api_server"])
def test_changes_and_reads_without_a_wait_keep_step(name):
    c = fork_cell("rollout", 30)
    CHANGES["scale"](c)
    CHANGES["cut"](c)
    for _ in range(5):
        c.kubectl("get pods")
    assert not open_page(c, name).head["is_at_end"]


def test_the_boot_is_no_wait():
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    assert not Buttons(c.show()).head["is_at_end"]


@pytest.mark.parametrize(
    "presses",
    [
        [{"command": "step"}] * 3,
        [{"command": "run", "seconds": 60}],
        [{"command": "type", "kind": "feed", "text": "sleep 60"}],
    ],
)
def test_time_that_has_passed_in_a_view_is_no_wait(presses):
    c = fork_cell("cut", 0)
    page = Buttons(c.show())
    for message in presses:
        page.press(**message)
    assert "NotReady" in str(c.kubectl("get nodes"))
    assert not Buttons(c.show()).head["is_at_end"]
    assert not Buttons(c.fork().show()).head["is_at_end"]


def test_an_exercise_keeps_step():
    c = fork_cell("cut", 60)
    c.history.hides_causes = True
    assert not Buttons(c.show()).head["is_at_end"]


CHECKING = ("etcd", "controllers", "owners", "kubelet", "raft")
CHECKED = list(map("-".join, product(CHECKING, ("scale", "rollout", "delete", "config"), CHECKS)))
CHECKED_SAMPLE = [f"{name}-scale-{check}" for name, check in zip(CHECKING, CHECKS, strict=True)]


@pytest.mark.parametrize("scene", mark_others(CHECKED, "sweep", keep=CHECKED_SAMPLE[::3]))
def test_a_trailing_request_leaves_the_steps_of_a_change_in_order(scene):
    name, change, check = scene.split("-")
    wanted = open_page(fork_cell(change, 30), name).replay()[:-1]
    c = fork_cell(change, 30)
    CHECKS[check](c)
    view, size = getattr(views, name)(c), len(c.trace)
    page = Buttons(view)
    assert page.head["is_at_end"]
    opening, steps = page.headline, page.replay()
    assert wanted and steps[: len(wanted)] == wanted
    assert steps[-1] == opening and len(c.trace) == size
    page.go_back(steps)
    assert len(view.chapters) == len(steps)
    assert steps[0] in view.end().replay().told

    request = views.architecture(c.fork()).chapters
    assert request[0].label in ("Request", "Lookup")
    assert view.chapters[-1].label == request[-1].label


@pytest.mark.parametrize("name", CHECKING[:-1])
def test_a_trailing_request_leaves_the_steps_of_a_stuck_change(name):
    c = fork_cell("typo", 40)
    wanted = [one.title for one in getattr(views, name)(c.fork()).chapters[:-1]]
    CHECKS["curl"](c)
    page = open_page(c, name)
    assert page.head["is_at_end"]
    assert [one[1] for one in page.head["chapters"]["items"]][: len(wanted)] == wanted


@pytest.mark.parametrize("check", ["curl", "lookup", "failure"])
@pytest.mark.parametrize(
    ("name", "text"), [("controllers", "created 1 pod"), ("etcd", "Scheduler")]
)
def test_the_first_picture_keeps_the_work_before_a_request(name, text, check):
    c = fork_cell("scale", 30)
    CHECKS[check](c)
    assert text in getattr(views, name)(c).picture().svg()


def test_a_change_that_has_been_displayed_is_not_told_again():
    c = fork_cell("scale", 30)
    views.etcd(c).note_display()
    CHECKS["curl"](c)
    assert views.etcd(c).chapters[0].label == "Request"


@pytest.mark.parametrize("check", [None, "curl"])
@pytest.mark.parametrize("seconds", [1, 10])
@pytest.mark.parametrize("line", ["run cache --image=redis", "delete deployment db"])
def test_the_kubelet_view_opens_on_the_cells_pod_although_another_is_broken(line, seconds, check):
    c = fork_cell("typo", 40)
    c.kubectl(line)
    c.run(seconds)
    if check:
        CHECKS[check](c)
    pod = views.kubelet(c).frame["pod"]
    assert pod.startswith("default/cache" if "cache" in line else "default/db-")


def test_the_hint_to_press_step_follows_the_reason():
    page = Buttons(boot(1).fork().show())
    page.press("type", kind="feed", text="kubectl expose deployment web --name=front --port=80")
    reason, hint, _ = page.head["sentence"]["why"].partition("Press Step")
    assert hint and "ClusterIP" in reason
