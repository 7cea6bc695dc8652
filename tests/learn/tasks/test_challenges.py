"""Challenges are checked from their cluster, saved, and replayed exactly."""

import json
from dataclasses import replace

import pytest

from kubelab import learn, views
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.tasks import attempts, selftest
from kubelab.views.core.controls.control import Refused
from tests.support.page import Page

pytestmark = pytest.mark.slow

TASK = """\
kind: Task
title: Three pods
text: Scale `web` to three pods.
allow: [stop_node]
start:
  do: |
    kubectl create deployment web --image=nginx
    settle
checks:
- that: three pods are ready
  wait: deployment/web jsonpath={.status.readyReplicas}=3
hints: [Select the Deployment.]
solution: kubectl scale deployment web --replicas=3
"""
SCALE = "kubectl scale deployment web --replicas=3"
BUILT_IN = [
    f"{n}/{name}" for n in course.list_lesson_folders() for name in packs.load_pack(n).files
]


@pytest.fixture
def task(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    (tmp_path / "week").mkdir()
    (tmp_path / "week/three.yaml").write_text(TASK)
    return learn.challenge("week/three")


def list_events(cluster):
    return [(event.ns, event.target, event.verb) for event in cluster.trace]


@pytest.mark.promise
@pytest.mark.parametrize("id", BUILT_IN)
def test_built_in_challenge_accepts_only_its_solutions(id):
    report = selftest.check_item(*packs.resolve_location(id), seeds=1)
    assert report.problems == []
    assert not [remark for remark in report.remarks if "when a learner types it" in remark]


@pytest.mark.parametrize(
    ("id", "commands", "line"),
    [
        (
            "01/for-good",
            ["kubectl scale deployment report --replicas=0"],
            "○ that pod has no owner",
        ),
        ("01/for-good", [], "○ that pod has no owner"),
        ("07/pending", [], "○ it runs on a node that has an SSD"),
    ],
)
def test_a_check_about_a_pod_needs_that_pod(tmp_path, monkeypatch, id, commands, line):
    monkeypatch.chdir(tmp_path)
    challenge = learn.challenge(id, resume=False)
    for command in commands:
        challenge.journal.run([command])
    assert line in str(challenge.check())


@pytest.mark.sweep
def test_reopening_repeats_steps_and_commands_but_not_what_was_undone(task):
    assert not task.check()
    task.journal.run(["kubectl delete deployment web"])
    task.journal.undo()
    task.journal.run([SCALE])
    task.view.now().step(2)
    task.journal.type("feed", "kubectl get pods")
    task.journal.run(["kubectl run client --image=nginx", "settle"])
    views.dns(task.cluster, "kubernetes").step(3)
    task.journal.run(["stop_node node-3"])
    task.cluster.run(1200, quick=True)
    assert task.check()
    assert get_progress_store().entries["week/three"]["passed"]
    reopened = learn.challenge("week/three")
    assert list_events(reopened.cluster) == list_events(task.cluster)
    assert reopened.journal.list_actions() == task.journal.list_actions()
    assert reopened.alert == "Your work from last time was restored."
    assert reopened.results[-1] == "Solved."
    assert learn.check("week/three")


def test_a_pass_whose_replay_fails_says_that_it_counts(task, tmp_path):
    task.journal.run([SCALE])
    assert task.check()
    (tmp_path / "week/three.yaml").write_text(TASK.replace("Replicas}=3", "Replicas}=4"))
    reopened = learn.challenge("week/three")
    assert reopened.results[0].startswith("✗")
    assert reopened.alert == (
        "Your work from last time was restored. "
        "This folder has an earlier pass of this task, which still counts if it is yours."
    )


def test_starting_over_keeps_the_solved_attempt(task):
    start = list_events(task.cluster)
    task.journal.run([SCALE])
    assert task.check()
    task.on_command({"do": "again"})
    assert (
        task.alert
        == "This folder has an earlier pass of this task, which still counts if it is yours."
    )
    assert list_events(task.view.cluster) == start
    assert not learn.challenge("week/three").check()
    (solved,) = [a for a in attempts.read_progress(get_progress_store().entries) if a.commands]
    assert attempts.replay(solved, *packs.resolve_location("week/three")).check()


def test_faults_need_the_permission_of_the_task(task):
    with pytest.raises(Refused, match="not allowed in this challenge"):
        task.journal.run(["add_node"])
    assert task.journal.list_actions() == ()


def test_undo_after_starting_over_brings_the_work_back(task):
    page = Page(task.view)
    for line in ("echo kept > note", "answer 3", SCALE):
        page.ask("type", kind="feed", text=line)
    page.ask("step")
    work, events = task.journal.list_actions(), list_events(task.cluster)
    task.on_command({"do": "again"})
    task.on_command({"do": "again"})
    page.ask("type", kind="feed", text="kubectl delete deployment web")
    for button in ("undo", "undo", "redo"):
        assert "refusal" not in page.ask(button)
    assert not task.check()
    assert "refusal" not in page.ask("undo")
    assert (task.journal.list_actions(), list_events(task.cluster)) == (work, events)
    assert task.journal.session.read_file("note") == "kept\n"
    assert attempts.load("week/three", 0, in_workbench=True).commands == work
    assert task.check()
    # The earlier actions can still be undone too.
    page.ask("undo")
    assert not task.check()


@pytest.mark.parametrize("way", ["button", "control", "typed"])
def test_an_answer_is_tested_on_a_fork_that_is_not_recorded(task, way):
    task = learn.challenge("etcd/survive-two", tab="raft")
    page = Page(task.view)
    task.journal.run(["etcdctl snapshot save backup.db", "echo kept > note"])
    task.journal.run(task.item.solution.text.splitlines())
    page.ask("now")
    assert task.check()
    saved, events = attempts.load(task.id, 0, in_workbench=True), list_events(task.cluster)
    request = {"command": "control", "name": "stop-etcd-1"}
    if way == "typed":
        request = {"command": "type", "kind": "feed", "text": "stop etcd-1"}
    if way == "button":
        task.on_command({"do": "test"})
    else:
        [(_, request["where"])] = page.ask(**request)["refusal"]["offers"]
    assert "refusal" not in page.ask(**request)
    assert task.view.innermost.cluster.world.components["etcd-1"].stopped
    page.select("tab", "map")
    page.ask("type", kind="feed", text="stop etcd-2; cat note")
    assert (page.head["mode"], page.head["console"]["output"]) == ("fork", "kept")
    page.ask("leave")
    assert task.view.innermost.cluster is task.cluster
    assert (list_events(task.cluster), task.results[-1]) == (events, "Solved.")
    assert attempts.load(task.id, 0, in_workbench=True) == saved


def test_work_on_a_fork_does_not_count(task):
    page = Page(task.view)
    task.on_command({"do": "test"})
    page.ask("type", kind="feed", text=SCALE)
    task.on_command({"do": "check"})
    assert "not checked" in task.alert and "Solved." not in task.results
    task.on_command({"do": "again"})
    assert task.view.innermost.cluster is task.cluster


def test_a_fork_with_work_can_be_reopened_and_sees_the_latest_files(task):
    page = Page(task.view)
    task.on_command({"do": "test"})
    page.ask("type", kind="feed", text=f"{SCALE}; echo old > note")
    page.ask("leave")
    page.ask("type", kind="feed", text="echo new > note")
    [fork] = page.head["forks"]
    page.ask("return", index=fork["index"])
    page.ask(
        "type", kind="feed", text="kubectl get deploy web -o jsonpath={.spec.replicas}; cat note"
    )
    assert (page.head["mode"], page.head["console"]["output"]) == ("fork", "3new")
    assert task.journal.folder.read()["note"] == "new\n" and not task.check()


def test_results_stay_during_a_look_and_go_with_a_change(task):
    task.check()
    task.journal.type("feed", "kubectl describe deployment web")
    assert task.results == [
        "✗ Not true yet: three pods are ready. The check saw deployment/web with READY 1/1, "
        "UP-TO-DATE 1, AVAILABLE 1. To look, type `kubectl describe deployment web`."
    ]
    task.journal.type("feed", SCALE)
    assert task.results == []


def test_changes_from_python_are_reported_as_not_restored(task):
    task.cluster.kubectl(SCALE.removeprefix("kubectl "))
    assert task.check()
    reopened = learn.challenge("week/three")
    assert "no changes from Python" in reopened.alert
    assert "Solved." not in reopened.results


def test_a_damaged_record_leaves_a_fresh_challenge(task):
    task.journal.run([SCALE])
    get_progress_store().entries["week/three"]["attempts"]["workbench, seed 0"]["commands"] += ["7"]
    reopened = learn.challenge("week/three")
    assert "damaged" in reopened.alert
    assert not reopened.check()


def test_an_answer_is_kept_whether_it_was_typed_as_a_command_or_into_its_field(task):
    task.journal.type("feed", "answer web-1")
    reopened = learn.challenge("week/three")
    assert reopened.sitting.stage.runner.answer == "web-1"
    reopened.on_command({"do": "check", "answer": " web-2 "})
    assert learn.challenge("week/three").sitting.stage.runner.answer == "web-2"


@pytest.mark.parametrize("extra_events", [-10_000, -40, 40, 10_000])
def test_an_attempt_from_a_release_with_other_events_replays_by_time(task, extra_events):
    task.cluster.run(20)
    task.journal.run(["kubectl run client --image=nginx"])
    task.cluster.run(30)
    # This command needs a running pod, so it fails if the wait before it is cut short.
    task.journal.type("feed", f"kubectl exec client -- true && {SCALE}")
    assert task.check()
    saved = attempts.load("week/three", 0, in_workbench=True)
    actions = [json.loads(one) for one in saved.commands]
    shifted = [["step", a[1] + extra_events, a[2]] if a[0] == "step" else a for a in actions]
    attempt = replace(saved, commands=tuple(map(json.dumps, shifted)))
    session = attempts.replay(attempt, *packs.resolve_location("week/three"))
    assert session.check()
    assert session.stage.cluster.now == task.cluster.now


def test_a_challenge_opens_with_its_symptom_and_suggests_no_change(task):
    page = Page(learn.challenge("07/pending", tab="scheduler").view)
    assert "Pending" in page.head["sentence"]["what"] and page.head["headline"][1] == []
    assert not page.live.view.frame["fix"] and not page.head["questions"]
    page.ask("type", kind="feed", text="kubectl uncordon node-2")
    page.ask("finish")
    assert "taint" in page.head["sentence"]["why"]


def test_a_story_shows_the_trial_that_failed(task, tmp_path):
    check = "{that: t, story: s, each: a b, after: kubectl create ns $each, "
    check += "kubectl: get ns b, fails: NotFound}"
    (tmp_path / "week/each.yaml").write_text(TASK.replace("checks:", f"checks:\n- {check}"))
    task = learn.challenge("week/each")
    task.check()
    task.on_command({"do": "story-1"})
    assert task.view.innermost.cluster.journal.last_command == "kubectl create ns b"


def test_the_up_arrow_recalls_every_command_of_a_restored_task(task):
    lines = ["kubectl create configmap a", SCALE, "kubectl create configmap b"]
    for line in lines:
        task.journal.type("feed", line)
    restored = learn.challenge("week/three")
    assert restored.journal is not task.journal
    assert Page(restored.view).ask("here")["history"] == lines
