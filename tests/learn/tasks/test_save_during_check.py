"""Jupyter's own editor can save a task's file while Check is running."""

from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.packs.playing import checks
from tests.learn.tasks.classroom import grade, open_buttons
from tests.learn.tasks.test_restore import go as go
from tests.learn.tasks.test_session import enter
from tests.learn.tasks.test_session import launch as launch


@pytest.mark.slow
def test_a_text_that_check_has_not_seen_reaches_hint_but_not_the_pass(go, monkeypatch):
    task = learn.challenge("project/pod")
    task.session.folder.write(dict(task.item.solution_files))
    enter(task, "kubectl apply -f shop/")
    run_checks = checks.run_checks

    def check_and_save(runner, before):
        results = run_checks(runner, before)
        if runner is task.sitting.stage.runner:
            Path(task.session.folder.location, "shop/pod.yaml").write_text("broken: [")
        return results

    with monkeypatch.context() as patch:
        patch.setattr(checks, "run_checks", check_and_save)
        assert task.check()
    assert grade(GradedItem(task.id, "task", task.id), open_buttons().save()) == 1
    assert task.hint().plain().startswith("Not true yet: the files in shop/")
