"""The kernel's side of a challenge's screen: its tabs, its checklist and its saved output."""

from types import SimpleNamespace

import pytest

from kubelab import learn
from kubelab.learn.tasks import attempts
from kubelab.views.core.widgets.widget import LiveView

POD = "shop/pod.yaml"


@pytest.fixture
def task(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setattr("kubelab.learn.packs.results.progress._OPEN", {})
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    return learn.challenge("project/pod")


def test_a_refused_save_changes_nothing(task):
    before = task.session.folder.read()
    names = ("", "/a", "../a", "shop/.a", "shop", "shop/", f"{POD}/a", "a\nb", "a" * 300)
    for name, text in [*((name, "a") for name in names), (POD, "é" * 600_000)]:
        assert task.on_command({"do": "save", "name": name, "text": text})["saved"]["error"], name
    assert task.session.folder.read() == before


def test_creating_a_file_that_exists_keeps_its_text(task):
    before = task.session.folder.read()
    for name in (POD, "shop/new.yaml"):
        saved = task.on_command({"do": "save", "name": name, "is_new": True})["saved"]
        assert not saved["error"] and not saved["notice"]
    assert task.session.folder.read() == {**before, "shop/new.yaml": ""}


def test_line_endings_are_no_conflict_and_a_binary_file_gets_no_tab(task):
    task.session.folder.write({POD: "\ufeffa: 1\r\n", "logo.png": "a\0b"})
    reply = task.on_command({"do": "save", "name": POD, "text": "a: 2", "base": "a: 1\n"})
    texts = task.get_state()["texts"]
    assert (texts[POD], texts["logo.png"]) == ("a: 2\n", None) and not reply["saved"]["notice"]


@pytest.mark.sweep
@pytest.mark.slow
def test_a_solved_task_shows_its_result_and_saves_a_record_that_passes(task):
    replies = []
    page = SimpleNamespace(on_msg=lambda _: None, send=replies.append)
    live = task.view.live = LiveView(task.view, page)
    for message in (
        {"command": "task", "do": "save", "name": POD, "text": task.item.solution_files[POD]},
        {"command": "type", "kind": "feed", "text": "kubectl apply -f shop/"},
        {"command": "first"},
        {"command": "task", "do": "check"},
    ):
        live.received(page, message, [])
    head = replies[-1]["update"]["head"]
    assert {goal["state"] for goal in replies[-1]["task"]["goals"]} == {"met"}
    assert head["is_over"] and task.item.names["app"] in head["sentence"]["text"]
    saved, record = live.render_still(), attempts.build_output([task.id])
    assert record and record.items() <= saved.items()
    assert "Solved." in saved["text/html"] and "API server" in saved["text/html"]
    solved = attempts.load_solved(task.id, task.sitting.seed)
    assert attempts.replay(solved, task.sitting.entry.pack, "pod").check()


@pytest.mark.slow
@pytest.mark.usefixtures("task")
@pytest.mark.parametrize("has_player", [False, True])
def test_without_a_player_the_picture_shows_the_result_of_a_drain(has_player):
    task = learn.challenge("ops-maintenance/empty-node")
    page = SimpleNamespace(on_msg=lambda _: None, send=lambda _: None)
    live = task.view.live = LiveView(task.view, page)
    for line in task.item.solution.text.splitlines():
        message = {"command": "type", "kind": "feed", "text": line, "has_player": has_player}
        live.received(page, message, [])
    assert task.view.innermost.position.is_behind_cluster == has_player
    assert task.journal.screen.endswith("node/node-1 drained\n") != has_player
