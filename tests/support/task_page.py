"""Drive a task's page without a browser."""

import pytest

from kubelab.sim.kernel import SECOND
from tests.support.page import Page


@pytest.fixture
def kept_work(tmp_path, monkeypatch):
    """Keep the work on tasks in a folder of the test's own."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setattr("kubelab.learn.packs.results.progress._OPEN", {})
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})


class TaskPage(Page):
    """Says with every message whether it shows Step and End, as the browser does."""

    def __init__(self, task, *, has_player=False):
        self.task, self.has_player = task, has_player
        super().__init__(task.view)

    def ask(self, command, **content):
        super().ask(command, has_player=self.has_player, **content)
        return self.ask("wait") if self.head["is_waiting"] else self.reply

    def type(self, text):
        """Type a line or paste several, and return the whole seconds that have passed."""
        before = self.task.cluster.world.now
        assert "refusal" not in self.ask("type", kind="feed", text=text)
        return (self.task.cluster.world.now - before) // SECOND

    def check(self):
        self.ask("task", do="check", answer=self.task.get_state()["answer"])
        return bool(self.task.get_state()["solved"])
