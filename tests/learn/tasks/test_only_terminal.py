"""In a task with `view: terminal`, only the hints and the learner's commands show the cause."""

import json
import re
from types import SimpleNamespace

import pytest

from kubelab import learn
from kubelab.learn.tasks import attempts
from kubelab.views.core.widgets.widget import LiveView

TASK = """\
kind: Task
title: Incident
view: terminal
text: Users cannot reach web.
start:
  nodes: 1
  with: {dns: false}
  do: |
    kubectl run web --image=nginx:1.72
    skip 20s
checks:
- that: web works
  wait: pod/web condition=Ready
  report: pod web
hints: [Look at the tag 1.72.]
solution: kubectl set image pod/web web=nginx:1.27
"""
CAUSE = re.compile(r"(?i)1\.72|pull|nginx")


@pytest.fixture
def open_task(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setattr("kubelab.learn.packs.results.progress._OPEN", {})
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})

    def open_text(text):
        (tmp_path / "pack").mkdir()
        (tmp_path / "pack/one.yaml").write_text(text)
        return learn.challenge(tmp_path / "pack/one.yaml")

    return open_text


def collect_output(task, *lines):
    """Press Check, type some lines, and return all that the page and the saved notebook get."""
    replies = []
    page = SimpleNamespace(on_msg=lambda _: None, send=replies.append)
    live = task.view.live = LiveView(task.view, page)
    live.received(page, {"command": "here", "width": 800}, [])
    live.received(page, {"command": "task", "do": "check", "has_player": False}, [])
    for line in lines:
        live.received(page, {"command": "type", "kind": "feed", "text": line}, [])
    assert not any("refusal" in reply or "alert" in reply for reply in replies)
    return json.dumps([page.whole, replies, live.render_still(), task.check().plain()])


@pytest.mark.slow
def test_nothing_but_the_hint_names_the_cause(open_task):
    task = open_task(TASK)
    lines = ("kubectl label pod web a=b", "skip 1m", "check", "story", "score", "stop scheduler")
    output = collect_output(task, *lines)
    assert "stop is not allowed in this task" in output and "pod/web labeled" in output
    assert not CAUSE.search(output)
    assert task.check().plain() == "✗ Not true yet: web works."
    assert CAUSE.search(task.hint().plain())


@pytest.mark.slow
def test_the_same_task_with_a_workbench_names_it(open_task):
    assert CAUSE.search(collect_output(open_task(TASK.replace("view: terminal\n", ""))))


@pytest.mark.slow
def test_the_saved_output_has_the_record(open_task):
    task = open_task(TASK)
    assert "Solved." in collect_output(task, task.item.solution.text, "check")
    record = attempts.build_output([task.id])
    assert record and record.items() <= task.view.live.render_still().items()


@pytest.mark.parametrize(
    ("fields", "problem"),
    [
        ("view: map", "can only be `terminal`, got `map`"),
        ("view: terminal\nmanifests: app", "`manifests` needs the workbench"),
    ],
)
def test_another_view_or_a_folder_of_manifests_is_refused(open_task, fields, problem):
    assert problem in open_task(TASK.replace("view: terminal", fields)).plain()
