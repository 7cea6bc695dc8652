"""A control that needs a manifest shows a short command, whose file the learner can open."""

import json

import pytest

from kubelab import Cluster, learn
from kubelab.learn.playground.session import Playground
from kubelab.views.dashboard_view.questions import DEPLOY_WEB, WEB_APP
from tests.learn.whatif.test_notebook_files import TASK, type_line
from tests.support.page import Page

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.delenv("KUBELAB_STILL", raising=False)


@pytest.mark.sweep
def test_the_command_that_is_shown_can_be_typed():
    page = Page(Cluster(1).show())
    for name in ("deploy-web", "add-job", "add-statefulset", "add-daemonset"):
        hint = page.ask("control", name=name, phase="hint")["hint"]
        assert page.use(name) == "" and page.head["console"]["command"] == hint
        assert "<<" not in hint and "AlreadyExists" in type_line(page, hint.split("\n")[0])
    assert type_line(page, "cat ~/added/web.yaml") == WEB_APP


def test_an_edited_file_is_never_replaced():
    page = Page(learn.challenge(TASK).view)
    page.use("add-job")
    type_line(page, "echo mine > added/batch-job.yaml")
    page.ask("undo")
    assert page.use("add-job") == ""
    assert page.head["console"]["command"] == "kubectl create -f ~/added/batch-job-2.yaml"
    assert type_line(page, "cat added/batch-job.yaml") == "mine\n"


def test_a_file_in_place_of_the_folder_does_not_stop_a_control():
    page = Page(Cluster(1).show())
    type_line(page, "touch added")
    assert page.use("add-job") == ""


def test_the_playground_and_its_link_have_the_file():
    page, other = Playground(Cluster(1)), Playground(Cluster(1))
    page.on_reset()
    page.journal.run(DEPLOY_WEB.run)
    page.actions += [[0, *action] for action in page.journal.finish_recording(page.cluster.show())]
    assert not other.on_restore(json.loads(json.dumps(page.on_state())))["differs"]
    for one in (page, other):
        assert one.terminal.read_file("added/web.yaml") == WEB_APP
        assert one.journal.last_command == DEPLOY_WEB.describe("")
