"""The journal of a challenge, whose workbench has only the commands that the task allows."""

from __future__ import annotations

import json

from kubelab.learn.packs import actions
from kubelab.learn.packs.stage import Stage
from kubelab.learn.packs.task_terminal import restrict_to_learner
from kubelab.tools.terminal.commands import STAND_INS
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls.journal import Journal

# The commands behind the controls that look up names and send traffic.
TRAFFIC_VERBS = ("resolve", "send_requests", "load", "set_rate", "stop_load")


class TaskJournal(Journal):
    """The journal of a task's cluster, whose terminal has only the learner's commands."""

    def __init__(self, stage: Stage) -> None:
        super().__init__(stage.cluster)
        self.stage, self.is_task = stage, True
        self.session = self._open_terminal()
        self._task_start = self.mark()
        self.install()

    def _open_terminal(self) -> TerminalSession:
        session = TerminalSession(self.cluster)
        session.copy_files(self.stage.read_handouts())
        reason = "is not allowed in this challenge"
        restrict_to_learner(session, (*TRAFFIC_VERBS, *self.stage.item.allowed), reason)
        # A built image can run Python, which replaying a hand-in must never do.
        session.disable_commands(STAND_INS, reason)
        session.commands["answer"] = self._set_answer
        return session

    def _set_answer(self, args: list[str], stdin: str) -> tuple[str, int]:
        self.stage.runner.answer = " ".join(args)
        return "", 0

    def start_over(self) -> None:
        """Return the same cluster object, and its terminal, to the start of the task."""
        self.start_from(self.stage.before.cluster.fork())
        self.session = self._open_terminal()
        self.screen = self.last_command = self.last_output = self.stage.runner.answer = ""

    def perform(self, kind: str, text: str | None) -> tuple[str, int]:
        if kind == "answer":
            return self._set_answer([text or ""], "")
        return super().perform(kind, text)

    def list_actions(self) -> tuple[str, ...]:
        """Return the actions that lead from the start to the present, and the answer."""
        done, answer = actions.list_actions(self, self._task_start), self.stage.runner.answer
        return tuple(map(json.dumps, [*done, ["answer", answer]] if answer else done))
