"""After any lines, clicks and interrupts, a task reopens as it was, and Check equals its mark."""

import random
import signal
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from kubelab import learn, views
from kubelab.learn.grading.assignment import load_assignment
from kubelab.learn.packs.results import progress
from kubelab.learn.tasks.disk import DiskFolder
from kubelab.learn.tasks.session import TaskSession
from kubelab.learn.workspace import student
from kubelab.sim.kernel import World
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.controls.journal import ROLLED_BACK, Journal
from tests.learn.tasks.classroom import grade, open_buttons
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.native, pytest.mark.slow]

ID = "week/tills"
TASK = """\
kind: Task
title: Two tills
text: Scale `till` to two pods.
start: {nodes: 1, do: kubectl create deployment till --image=nginx}
checks:
- that: till has two replicas
  kubectl: get deployment till -o jsonpath={.spec.replicas}
  says: "2"
solution: kubectl scale deployment till --replicas=2
"""
SCALE = "kubectl scale deployment till --replicas={}"
SOLVE = SCALE.format(2)
LINES = [
    SOLVE,
    f"{SOLVE}; sleep 20",
    f"{SOLVE}; skip 1m",
    f"{SCALE.format(3)}; sleep 5",
    f"{SCALE.format(1)} && echo one >> notes.txt && sleep 9",
    "kubectl get deployment till -o yaml > till.yaml",
    "kubectl delete pod -l app=till",
    "kubectl exec -it deployment/till -- sh",
    "touch /tmp/a; sleep 7",
    "ssh node-1",
    "exit",
    f"(sleep 8; {SCALE.format(3)}) &",
    "N=2; sleep 3",
    SCALE.format("${N:-1}"),
    "rm -f notes.txt",
]
# An interrupt arrives before or after a call of one of these, which is nearly anywhere.
PLACES = [
    (World, "step"),
    (TerminalSession, "_submit"),
    (TerminalSession, "poll"),
    (TerminalSession, "store_task_files"),
    (Journal, "mark"),
    (Journal, "_restore"),
    (DiskFolder, "write"),
    (TaskSession, "_store"),
]


@pytest.fixture(autouse=True)
def course(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(progress, "_OPEN", {})
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS", student.SEED_VARIABLE):
        monkeypatch.setenv(name, "")
    Path("week").mkdir()
    Path(f"{ID}.yaml").write_text(TASK)
    # A shell's background job ignores the signal, and so would a test that it has started.
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, handler)


@contextmanager
def pressing_stop(owner, name, count, *, is_after=False):
    """Send this process the signal of Jupyter's Stop button, at a given call of a method."""
    original, calls = getattr(owner, name), iter(range(10**9))

    def call(*args, **options):
        is_due = next(calls) == count
        if is_due and not is_after:
            signal.raise_signal(signal.SIGINT)
        result = original(*args, **options)
        if is_due and is_after:
            signal.raise_signal(signal.SIGINT)
        return result

    with pytest.MonkeyPatch.context() as patch, suppress(KeyboardInterrupt):
        patch.setattr(owner, name, call)
        yield


def type_line(task, line):
    if task.session.in_workbench:
        task.journal.type("feed", line, in_notebook=True)
        task.journal.run_requests()
    else:
        task.run_commands(line)


def click(task, chance):
    journal = task.session.journal
    actions = [task.again, task.hint, journal.undo, journal.undo, journal.redo]
    actions += [lambda: journal.run([SCALE.format(chance.choice([1, 2])), "sleep 4"])] * 3
    with suppress(Refused):
        chance.choice(actions)()


def describe(task):
    journal, cluster = task.session.journal, task.cluster.fork()
    journal.load_files()
    objects = [cluster.list(kind, "default") for kind in ("Deployment", "Pod")]
    prompt = journal.terminal.prompt
    return task.cluster.world.now, objects, journal.read_files(), prompt, journal.is_partial


def check_agreement(task, open_task):
    """Compare a task with its reopened self, and its Check with the grader."""
    assert describe(open_task(ID)) == describe(task)
    assert not task.session.journal.is_partial
    is_solved = bool(task.check())
    assert grade(load_assignment(ID).items[0], open_buttons().save()) == is_solved
    return is_solved


@pytest.mark.parametrize("open_task", [learn.practice, learn.challenge])
@pytest.mark.parametrize("seed", mark_others(range(40), "sweep", keep=1))
def test_a_task_reopens_as_it_was_left(seed, open_task):
    chance, task = random.Random(seed), open_task(ID)
    type_line(task, SCALE.format(4))
    for _ in range(12):
        owner, name = chance.choice(PLACES[:1] * 4 + PLACES)
        count = int(chance.expovariate(1 / (60 if owner is World else 2)))
        with pressing_stop(owner, name, count, is_after=chance.random() < 0.5):
            if chance.random() < 0.75:
                type_line(task, chance.choice(LINES))
            else:
                click(task, chance)
    check_agreement(task, open_task)


@pytest.mark.parametrize("open_task", [learn.practice, learn.challenge])
@pytest.mark.parametrize("is_after", [False, True])
def test_a_line_that_is_interrupted_while_it_saves_keeps_no_file(open_task, is_after):
    task = open_task(ID)
    type_line(task, "echo old > changed; echo old > deleted")
    before = describe(task)
    with pressing_stop(DiskFolder, "write", 1, is_after=is_after):
        type_line(task, f"{SOLVE}; echo new > changed; echo new > created; rm deleted; skip 8s")
    assert describe(task) == before
    assert task.session.folder.read() == {"changed": "old\n", "deleted": "old\n"}
    assert not check_agreement(task, open_task)


@pytest.mark.parametrize("open_task", [learn.practice, learn.challenge])
@pytest.mark.parametrize("way", ["line", "second line", "own command", "terminal view"])
def test_an_interrupted_line_is_undone(open_task, way, monkeypatch):
    # The views that other tests have left open would use up the steps before the signal.
    monkeypatch.setattr("kubelab.views.core.widgets.widget.refresh_stale_views", lambda: None)
    task, line = open_task(ID), f"{SOLVE}; sleep 600"
    type_line(task, SCALE.format(4))
    if way == "second line":
        type_line(task, "true &&")
    before = describe(task)
    with pressing_stop(World, "step", 400):
        if way == "terminal view":
            terminal = views.terminal(task.cluster)
            terminal.handle({"type": "line", "text": f"{SOLVE}; sleep 1; skip 9m"})
            for _ in range(5):
                terminal.handle({"type": "tick", "seconds": 0.5})
                if "interrupted" in terminal.screen:
                    break
        else:
            type_line(task, line if way != "own command" else f"{SOLVE}; sleep 1; hint; sleep 600")
    assert describe(task) == before
    if open_task is learn.practice and way != "terminal view":
        assert task.session.journal.transcript.endswith(f"sleep 600\n{ROLLED_BACK}")
    assert not check_agreement(task, open_task)


@pytest.mark.parametrize("open_task", [learn.practice, learn.challenge])
def test_an_interrupted_line_leaves_no_pass(open_task):
    task = open_task(ID)
    type_line(task, SCALE.format(4))
    with pressing_stop(TaskSession, "check", 0, is_after=True):
        type_line(task, f"{SOLVE}; check; skip 50m")
    assert not progress.get_progress_store().get_entry(ID).get("passed")
    assert not check_agreement(task, open_task)
    type_line(task, f"{SOLVE}; check")
    assert progress.get_progress_store().get_entry(ID)["passed"]


@pytest.mark.parametrize("open_task", [learn.practice, learn.challenge])
@pytest.mark.parametrize(
    ("lines", "is_solved"),
    [
        ([f"{SOLVE}; sleep 60; {SCALE.format(3)}"], True),
        ([f"sleep 60; {SOLVE}"], False),
        ([f"{SOLVE}\nsleep 60\n{SCALE.format(3)}"], True),
        ([f"{SOLVE}; kubectl get pods -w\n{SCALE.format(3)}"], True),
        (["sleep 3", f"{SOLVE}; sleep 4; {SCALE.format(3)}", SCALE.format(1)], True),
        ([f"while true; do {SOLVE}; sleep 9; {SCALE.format(3)}; sleep 900; done"], True),
    ],
)
def test_ctrl_c_in_a_terminal_view_is_replayed_where_it_was_pressed(open_task, lines, is_solved):
    task = open_task(ID)
    type_line(task, SCALE.format(4))
    terminal = views.terminal(task.cluster)
    for line in lines:
        terminal.handle({"type": "line", "text": line})
    for message in [*[{"type": "tick", "seconds": 1}] * 5, {"type": "interrupt"}]:
        terminal.handle(message)
    assert "^C" in terminal.screen
    assert check_agreement(task, open_task) == is_solved


@pytest.mark.parametrize(
    ("lines", "is_solved"),
    mark_others(
        [
            ([f"kubectl exec deploy/till -- sleep 60; {SOLVE}"], False),
            # With a TTY, Ctrl-C goes to the remote program, and the local shell continues.
            ([f"kubectl exec -it deploy/till -- sleep 60; {SOLVE}"], True),
            ([f"ssh -t node-1 sleep 60; sleep 1; {SOLVE}"], True),
        ],
        "sweep",
        keep=1,
    ),
)
def test_ctrl_c_in_a_remote_command_is_replayed_with_the_same_mark(lines, is_solved):
    task = learn.practice(ID)
    type_line(task, SCALE.format(4))
    terminal, tick = views.terminal(task.cluster), {"type": "tick", "seconds": 1}
    for line in lines:
        terminal.handle({"type": "line", "text": line})
        terminal.handle(tick)
    for message in [*[tick] * 4, {"type": "interrupt"}, *[tick] * 3]:
        terminal.handle(message)
    terminal.handle({"type": "line", "text": "true"})
    assert "^C" in terminal.screen
    assert check_agreement(task, learn.practice) == is_solved
