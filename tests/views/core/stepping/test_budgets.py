"""No click and no typed line handles more than a bounded number of events."""

import json
import random

import pytest

from kubelab import Cluster, learn, views
from kubelab.learn.packs import packs
from kubelab.learn.tasks import actions, attempts
from kubelab.sim.kernel import SECOND, World
from kubelab.sim.running.history import SNAPSHOT_EVENTS
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.stepping import budgets
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.core.controls.test_controls import read_state
from tests.views.core.controls.test_pauses import LOOK, enter

pytestmark = pytest.mark.slow

MAX_EVENTS = 3000
# A budget is checked once for each snapshot, and a run ends only between two moments.
SLACK = SNAPSHOT_EVENTS + 200
# An ending also runs forks, to look ahead and to try a remedy.
FORK_EVENTS = 8000
WATCH = "kubectl get pods -w"
JOBS = ["while true; do echo tick; sleep 0.1; done &", f"{WATCH} &", "true"]
TAINT = "kubectl taint node node-2 maint=1:NoExecute"
LOOP = [
    "kubectl create deployment menu --image=nginx",
    "kubectl expose deployment menu --port=80",
    "kubectl run rush --image=busybox -- sh -c 'while :; do wget -qO /dev/null menu; done'",
]


def apply_workload(kind="Deployment", replicas=1, **pod):
    container = {"name": "web", "image": "nginx"}
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container], **pod}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    manifest = {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web"}, "spec": spec}
    return f"echo '{json.dumps(manifest)}' | kubectl apply -f -"


def tolerate(seconds):
    toleration = {"key": "maint", "operator": "Exists", "effect": "NoExecute"}
    return {
        "tolerations": [toleration | {"tolerationSeconds": seconds}],
        "nodeSelector": {"kubernetes.io/hostname": "node-2"},
    }


CYCLES = {
    "toleration": [apply_workload(**tolerate(60)), TAINT],
    "many pods": [TAINT, apply_workload(replicas=3, **tolerate(20))],
    "same names": [apply_workload("StatefulSet", **tolerate(20)), TAINT],
    "node name": [TAINT, apply_workload(nodeName="node-2")],
}
ENDLESS = CYCLES | {
    "request loop": LOOP,
    "many requests": [*LOOP[:2], LOOP[2].replace("run rush", "create deploy rush --replicas=5")],
    "long wait": [
        "kubectl create cronjob tick --image=busybox --schedule='* * * * *' -- date",
        apply_workload(**tolerate(20_000)),
        TAINT,
    ],
}


@pytest.fixture(scope="module")
def booted():
    return Cluster(nodes=3)


@pytest.fixture
def c(booted):
    return booted.fork()


@pytest.fixture
def small_budget(monkeypatch):
    monkeypatch.setattr(budgets, "MAX_EVENTS", MAX_EVENTS)


@pytest.fixture
def handled(monkeypatch):
    """Count the events of all worlds, including forks and replays."""
    count, step = [0], World.step

    def count_step(world):
        count[0] += 1
        return step(world)

    monkeypatch.setattr(World, "step", count_step)
    return count


def press(page, command, **content):
    """Press a button, and continue its search as the page does."""
    page.ask(command, **content)
    while page.head["searching"]:
        page.ask("finish" if command == "finish" else "step")


def repeat(c, booted):
    twin = booted.fork()
    recorded = map(json.dumps, actions.list_actions(get_journal(c)))
    actions.repeat_actions(get_journal(twin), recorded)
    return twin


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("workload", ENDLESS)
def test_every_press_is_bounded(booted, c, small_budget, handled, workload, seed):
    page, chance = Page(c.show()), random.Random(f"{workload} {seed}")
    enter(page, *ENDLESS[workload])
    commands = ["step", "step", "finish", "finish", "tick", "type", "undo", "tab"]
    for command in chance.sample(commands, len(commands)):
        tab = chance.choice(["map", "scheduler", "etcd", "node", "timeline"])
        content = {
            "tick": {"seconds": 3},
            "type": {"kind": "feed", "text": LOOK},
            "tab": {"name": tab},
        }
        size, handled[0] = len(c.trace), 0
        press(page, command, **content.get(command, {}))
        assert len(c.trace) - size <= MAX_EVENTS + SLACK, command
        assert handled[0] <= MAX_EVENTS + SLACK + FORK_EVENTS, command
        if command == "undo":
            press(page, "redo")
            assert len(c.trace) == size
    assert c.world.free_until <= c.world.now
    assert read_state(repeat(c, booted)) == read_state(c)


@pytest.mark.parametrize("cycle", mark_others(CYCLES, "sweep", keep=2))
def test_a_cycle_that_makes_new_pods_has_an_ending(c, cycle):
    c.terminal("\n".join(CYCLES[cycle]))
    c.history.end = len(c.trace) + budgets.MAX_EVENTS
    ending = views.architecture(c, by="chapter").end().chapters[-1]
    assert "keeps repeating: pods of web are evicted and replaced" in ending.title
    assert ending.label == "Stuck"


def test_many_pods_that_are_evicted_twice_are_no_cycle(c):
    c.kubectl("taint node node-1 node-2 maint=1:NoExecute")
    near = {"matchExpressions": [{"key": "near", "operator": "Exists"}]}
    preferences = [{"weight": 100, "preference": near}]
    affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferences}}
    c.kubectl("label node node-1 node-2 near=yes")
    c.terminal(
        apply_workload(replicas=8, tolerations=tolerate(20)["tolerations"], affinity=affinity)
    )
    c.run(45)
    assert sum(one.after is None for one in c.changes(kind="Pod", namespace="default")) > 8
    assert "keeps repeating" not in views.architecture(c, by="chapter").chapters[-1].title


CAUSES = {"request loop": "Pod rush sends", "long wait": "tick", "many requests": "the loop, and"}


@pytest.mark.sweep
@pytest.mark.parametrize("workload", CAUSES)
def test_end_names_what_is_busy_and_can_go_on(c, small_budget, workload):
    page = Page(c.show())
    enter(page, *ENDLESS[workload])
    for _ in range(2):
        before = c.world.now
        press(page, "finish")
        assert CAUSES[workload] in page.head["alert"] and not page.head["is_over"]
        assert c.world.now > before and page.live.view.is_present


@pytest.mark.sweep
def test_play_stops_at_the_bound_and_can_go_on(c, small_budget):
    page = Page(c.show())
    enter(page, *LOOP, LOOK, "stop kubelet/node-3")
    for _ in range(2):
        size = len(c.trace)
        press(page, "tick", seconds=1)
        assert MAX_EVENTS <= len(c.trace) - size <= MAX_EVENTS + SLACK
        assert "Pod rush sends" in page.head["alert"]


@pytest.mark.sweep
def test_end_reaches_the_ending_in_several_presses_and_python_in_one(c, small_budget):
    c.kubectl("create deployment web --image=nginx --replicas=60")
    whole = views.architecture(c.fork(), by="chapter").end().chapters[-1].title
    page = Page(views.architecture(c, by="chapter"))
    press(page, "finish")
    assert "The pods of web keep changing" in page.head["alert"]
    for _ in range(2):
        press(page, "finish")
    assert page.head["is_over"] and page.live.view.chapters[-1].title == whole


@pytest.mark.sweep
@pytest.mark.parametrize("nodes", [3, 50])
@pytest.mark.parametrize("job", JOBS)
def test_a_request_loop_shortens_pauses_and_watches_and_they_repeat_exactly(nodes, job):
    c = Cluster(nodes=nodes)
    start, page = c.fork(), Page(c.show())
    enter(page, *LOOP, job)
    for line in (LOOK, WATCH, "watch kubectl get pods"):
        size = len(c.trace)
        output = enter(page, line)
        assert len(c.trace) - size < 4 * SLACK
        assert "Running" in output and output.count("Pod rush") == 1
        assert "`load http://menu " in output
    enter(page, "ssh node-1", "tail -f /etc/hostname")
    assert enter(page, "hostname").startswith("node-1")
    assert read_state(repeat(c, start)) == read_state(c)


@pytest.mark.sweep
def test_a_request_loop_in_the_foreground_is_interrupted_and_repeats_exactly(monkeypatch):
    monkeypatch.setattr(budgets, "MAX_EVENTS", 1000)
    c, copied = Cluster(nodes=1), {}
    start, page = c.fork(), Page(c.show())
    c.history.end = len(c.trace) + 5000
    loop = "while sleep 0.01; do wget -qO /dev/null menu; done"
    line = f"kubectl run -it rush --rm --image=busybox --restart=Never -- sh -c '{loop}'"
    output = enter(page, *LOOP[:2], line)
    assert "the cluster is too busy" in output and "`load http://menu " in output
    assert read_state(repeat(c, start)) == read_state(c)
    exec(page.ask("copy")["cell"], copied)
    assert read_state(copied["c"]) == read_state(c)


@pytest.mark.sweep
def test_a_remote_program_that_ends_within_the_budget_is_left_alone(c):
    page = Page(c.show())
    enter(page, *LOOP, "ssh node-1")
    assert enter(page, "sleep 1; echo done").startswith("done")


@pytest.mark.sweep
def test_a_copied_cell_repeats_a_short_watch():
    c, copied = Cluster(nodes=1), {}
    page = Page(c.show())
    assert "timeout" not in enter(page, *LOOP, WATCH)
    exec(page.ask("copy")["cell"], copied)
    assert read_state(copied["c"]) == read_state(c)


@pytest.mark.sweep
def test_the_advice_ends_the_loop(c):
    page = Page(c.show())
    _, delete, _, load, _ = enter(page, *LOOP, LOOK).split("`")
    enter(page, delete, load)
    before = c.world.now
    assert "Pod rush" not in enter(page, LOOK)
    assert c.world.now - before >= 5 * SECOND and c.load.stats().seconds >= 4


@pytest.mark.sweep
def test_a_recorded_pause_and_a_typed_wait_keep_their_length(c):
    enter(Page(c.show()), *LOOP, LOOK)
    page, before = Page(c.show()), c.world.now
    actions.repeat_actions(get_journal(c), ['["pause", "0.5"]'])
    enter(page, "skip 1s")
    assert c.world.now - before == 1.5 * SECOND


@pytest.fixture
def task(tmp_path, monkeypatch):
    (tmp_path / "week").mkdir()
    (tmp_path / "week/one.yaml").write_text(
        "kind: Task\ntitle: One\ntext: Run a pod.\nstart: {nodes: 1}\nhints: [Run it.]\n"
        "checks: [{that: it exists, kubectl: get pod a -o name, says: pod/a}]\n"
        "solution: kubectl run a --image=nginx\n"
    )
    monkeypatch.chdir(tmp_path)
    return "week/one"


@pytest.mark.sweep
def test_the_ending_after_a_passed_check_is_bounded(task, monkeypatch):
    monkeypatch.setattr(budgets, "MAX_EVENTS", 500)
    challenge = learn.challenge(task)
    page, c = Page(challenge.view), challenge.cluster
    enter(
        page, "kubectl run a --image=nginx", "kubectl create deploy b --image=nginx --replicas=60"
    )
    size = len(c.trace)
    page.ask("task", do="check")
    assert 500 <= len(c.trace) - size <= 500 + SLACK
    assert "Paused after" in challenge.view.innermost.alert


@pytest.mark.sweep
@pytest.mark.parametrize("in_workbench", [True, False])
def test_a_task_with_a_short_watch_is_replayed_exactly(task, in_workbench):
    session = (learn.challenge if in_workbench else learn.practice)(task).session
    type_line = session.journal.type if in_workbench else session.journal.enter
    for line in (*LOOP, LOOK):
        type_line("feed", line)
    assert not any(map(attempts.is_short_watch, session.attempt.commands))
    type_line("feed", WATCH)
    assert session.attempt.version == attempts.ANCESTRY_VERSION
    assert any(map(attempts.is_short_watch, session.attempt.commands))
    assert attempts.build_output([session.attempt.item])[attempts.MIME_TYPE]["version"] == 8
    stored = attempts.Attempt.from_json(json.loads(json.dumps(session.attempt.to_json())))
    replayed = attempts.replay(stored, packs.load_pack("week"), "one")
    assert read_state(replayed.stage.cluster) == read_state(session.journal.cluster)
