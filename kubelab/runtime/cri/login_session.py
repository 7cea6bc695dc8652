"""The shell of a user who has logged in to a node.

The client edits and echoes each line itself, so the session reports its prompt separately from its
output. `runtime/login.py` is the client's side.

Upstream: a session of sshd.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from kubelab.runtime.cri.interactive_session import END_OF_INPUT, INTERRUPT, InteractiveSession
from kubelab.runtime.process import Process
from kubelab.runtime.shell import jobs


class LoginUpdate(NamedTuple):
    """The new output of a login, and what it is waiting for.

    Attributes:
        output: Pairs of stdout and stderr, in order.
        prompt: The prompt if a line is wanted, and None otherwise. A command's prompt is empty.
        request: What the client has to do: `("edit", path, text, editor)` or `("ssh", node)`.
        runs_forever: Whether the current command runs until it is interrupted.
        status: The exit status, once the login has ended.
    """

    output: tuple[tuple[str, str], ...] = ()
    prompt: str | None = None
    request: tuple[str, ...] = ()
    runs_forever: bool = False
    status: int | None = None


class LoginSession(InteractiveSession):
    """A login. It runs one command, or without one, the commands that the client sends."""

    def __init__(self, process: Process, command: str, key: str, tty: bool) -> None:
        # `eval` reports a syntax error as the command's own output.
        argv = ("bash", "-c", 'eval "shift; $1"', "bash", command) if command else ("bash",)
        super().__init__(process, argv, key, tty=False)
        self.script.tty = tty
        self.request: tuple[str, ...] = ()
        self.last_update: LoginUpdate | None = None

    def feed_input(self, text: str, end: bool) -> None:
        self.last_update = None
        if text == INTERRUPT and not end:
            self.request = ()
            self._interrupt()
        elif text == END_OF_INPUT and not end:
            self._handle_eof_key()
        else:
            super().feed_input(text, end)

    def reply(self, result: str | None) -> None:
        """Continue the command that made a request."""
        if self.request:
            self.request, self.last_update = (), None
            self.script.heard.append(result)
            self.resume(0)

    def take_update(self) -> LoginUpdate | None:
        """Return what the client does not know yet, if anything."""
        script, prompt = self.script, None
        running = jobs.list_foreground(script)
        if script.paused:
            directory = re.sub("^/root(?=/|$)", "~", script.directory)
            prompt = "> " if self.buffer.lines else f"root@{self.process.pod_name}:{directory}# "
        elif any(each.reading and each.reads_client for each in running):
            prompt = ""
        update = LoginUpdate(
            tuple(self.take_output()),
            prompt,
            self.request,
            any(each.runs_forever for each in running),
            script.status if script.done else None,
        )
        previous, self.last_update = self.last_update, update._replace(output=())
        return None if update == previous else update
