"""The project's parts hand on their files, keep their records, and open failures as stories."""

import base64
import io
import json
import shutil
import zipfile
from dataclasses import replace
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.tasks import attempts, passed_checks, selftest
from kubelab.learn.tasks.journal import TaskJournal
from tests.learn.core.playing import press_end
from tests.learn.project.student import list_buttons, open_with_working_copy, press, solve, write
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

COMMENT = "# EOF `date` $(date) $HOME \\\n\n#\tthé 'shop'\n"


def list_attempts(id):
    return attempts.read_progress({id: get_progress_store().get_entry(id)})


def test_own_files_survive_restarts_and_each_part_replays_alone(restart_kernel):
    first = learn.challenge("project/pod")
    files = {path: COMMENT + text for path, text in first.item.solution_files.items()}
    solve(first, files)
    assert first.check()
    first.again()
    restart_kernel()
    second = learn.challenge("project/deployment")
    second.journal.type("feed", "cd /tmp")
    press(second, "bring")
    assert files.items() <= second.journal.read_manifests().items()
    assert not second.alert and list_buttons(second) == []
    second.journal.type("feed", "cd")
    solve(second)
    assert second.check()
    restart_kernel()
    second = learn.challenge("project/deployment")
    assert second.get_state()["solved"] and list_buttons(second) == ["download"]
    (attempt,) = list_attempts(second.id)
    get_progress_store().entries.clear()
    stage = attempts.replay(attempt, *packs.resolve_location(second.id)).stage
    assert all(result.holds for result in stage.run_checks())
    assert list_buttons(second.again()) == ["bring", "copy"]


@pytest.mark.parametrize(
    "change",
    mark_others(
        ["nothing", "release", "task", "setup", "base", "file", "commands"], "sweep", keep=3
    ),
)
def test_a_solved_part_is_checked_again_only_after_a_change(change, restart_kernel, monkeypatch):
    shutil.copytree(course.CORE_FOLDER / "project", "mine", ignore=lambda *_: ["lesson.yaml"])
    Path("mine/unnamed-base").mkdir()
    Path("mine/unnamed-base/kustomization.yaml").write_text("resources: []\n", "utf-8")
    task = learn.challenge("mine/pod")
    solve(task)
    assert task.check()
    goals = task.get_state()["goals"]
    edited = {
        "task": "mine/pod.yaml",
        "setup": "mine/client.yaml",
        "base": "mine/unnamed-base/kustomization.yaml",
        "file": f"{task.session.folder.location}/shop/pod.yaml",
    }
    if change == "release":
        monkeypatch.setattr(passed_checks, "VERSION", "99")
    elif change == "commands":
        attempts.save(replace(task.session.attempt, commands=()), task.session.attempt)
    elif change in edited:
        path = Path(edited[change])
        text = path.read_text("utf-8")
        path.write_text(text.replace("- that:", "- points: 2\n  that:") + "# New\n", "utf-8")
    runs, run_checks = [], Stage.run_checks
    monkeypatch.setattr(Stage, "run_checks", lambda stage: runs.append(1) or run_checks(stage))
    for _ in range(1 if change == "commands" else 2):
        restart_kernel()
        state = learn.challenge("mine/pod").get_state()
        assert (state["goals"] == goals) == bool(state["solved"]) == (change != "commands")
        assert len(runs) == (change != "nothing")


def test_files_are_brought_from_their_folder_or_else_from_the_commands(restart_kernel, monkeypatch):
    first = learn.challenge("project/pod")
    solve(first)
    files, session = first.journal.read_manifests(), learn.challenge("project/deployment").session
    with monkeypatch.context() as patch:
        patch.delattr(TaskJournal, "repeat")
        assert session.read_previous_files(first.item) == files
    shutil.rmtree("my-tasks")
    restart_kernel()
    assert session.read_previous_files(first.item) == files


def test_a_working_copy_costs_only_the_unsolved_parts_and_asks_first():
    first, second, third = (
        learn.challenge(f"project/{n}") for n in ("pod", "deployment", "spread")
    )
    solve(first)
    assert first.check()
    press(third, "bring")
    assert "You have no files" in third.alert
    press(third, "copy")
    assert third.alert.endswith("no points: “A Deployment”.")
    assert not third.journal.read_manifests() and not list_attempts(second.id)
    press(third, "take")
    third.again()
    for task in (second, learn.challenge(second.id, resume=False)):
        press(task, "bring")
        solve(task)
        assert task.check() and "earns no points" in task.alert
    assert all(one.solution_shown for one in list_attempts(second.id))
    assert not any(one.solution_shown for one in list_attempts(first.id) + list_attempts(third.id))


def test_the_download_has_the_students_manifests():
    task = learn.challenge("project/pod")
    write(task, "shop/pod.yaml", COMMENT)
    task.check()
    download = task.on_command({"do": "download"})["download"]
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(download["data"]))) as archive:
        assert archive.namelist() == ["shop/config.yaml", "shop/pod.yaml"]
        assert archive.read("shop/pod.yaml").decode() == COMMENT


@pytest.mark.sweep
def test_each_failure_opens_as_a_story_on_a_fork():
    task = open_with_working_copy("project/finale")
    actions = task.journal.list_actions()
    commands = "kubectl drain node-", "kubectl set image", "stop_node node-"
    for button, command in zip(list_buttons(task), commands, strict=True):
        press(task, button)
        view = task.view.innermost
        assert view.cluster.journal.last_command.startswith(command)
        assert view.cluster.load.stats().requests and view.position.chapter is not None
    assert task.journal.list_actions() == actions


@pytest.mark.sweep
def test_each_story_ends_with_why_its_requests_failed():
    task = open_with_working_copy("project/finale")
    causes = "lost its only endpoint", "no readiness probe", "lost its only endpoint"
    for button, cause in zip(list_buttons(task), causes, strict=True):
        press(task, button)
        ending = press_end(Page(task.view))
        assert cause in ending and "stuck" not in ending


def test_the_notebook_opens_every_part_and_practice_points_there():
    cells = json.loads((course.NOTEBOOKS / "project.ipynb").read_bytes())["cells"]
    code = ["".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"]
    pack = packs.load_pack("project")
    start = "from kubelab.learn import challenge\n\n"
    assert code[1:-1] == [f'{start}challenge("project/{name}")' for name in pack.order]
    assert 'challenge("project/pod")' in learn.practice("project/pod").plain()
    assert selftest.check_item(pack, "pod", 1).holds


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        ("continues: backend", "continues: finale", "forms a circle"),
        ("continues: backend", "continues: ../backend", "finale.yaml:5"),
        ("continues: backend", "continues: backnd", "did you mean `backend.yaml`"),
        ("manifests: shop", "manifests: other", "the same `manifests`"),
        ("  secret.yaml:", "  ../secret.yaml:", "must be a name"),
        ("rebuild: shop", "rebuild: other", "must name the folder"),
        ("requests: 0%", "requests: none", "such as `1%`"),
        ("rebuild: shop", "rebuild: shop\n  story: Watch", "needs an `after`"),
    ],
)
def test_a_mistake_in_a_teachers_series_is_named(old, new, error):
    shutil.copytree(course.CORE_FOLDER / "project", "mine", ignore=lambda *_: ["lesson.yaml"])
    path = Path("mine/finale.yaml")
    path.write_text(path.read_text("utf-8").replace(old, new), "utf-8")
    assert error in learn.challenge("mine/finale").plain()
