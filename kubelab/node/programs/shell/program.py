"""The program of a container whose main process is a shell or a shell command.

Like any PID 1, it ignores SIGTERM unless it has set a trap. If the container has `stdin: true`,
input from an attached client reaches the process, and a shell without a script waits for that
input. Otherwise, stdin is at EOF from the start.
"""

from __future__ import annotations

from typing import Any

from kubelab.node.programs.shell.dispatch import ShellScript, create_script
from kubelab.node.programs.shell.interactive_session import InteractiveSession
from kubelab.node.programs.shell.language.lexer import ShellSyntaxError
from kubelab.node.runtime.process import Process, Program, Refuse
from kubelab.node.runtime.sessions import ScriptProgram


class ShellProgram(ScriptProgram):
    """A script that runs as a container's main process."""

    def __init__(self, argv: tuple[str, ...]) -> None:
        self.argv = argv
        self.script: ShellScript | None = None
        self.hosted: Program | None = None
        # Whether the image's own program has replaced the shell.
        self.replaced = False
        self.session: InteractiveSession | None = None

    def start(self, process: Process) -> None:
        try:
            if process.config.stdin:
                self.session = InteractiveSession(
                    process, self.argv, "main", process.config.tty, logged=True
                )
                self.script = self.session.script
            else:
                self.script = create_script(self.argv, "main")
        except ShellSyntaxError as problem:
            process.log(f"sh: {problem}")
            process.exit(2)
            return
        self.script.process = process
        self.script.lenient = process.unknown
        if self.session is not None:
            self.session.begin()
        else:
            self.script.run()
        self.look(process)

    def feed_input(self, process: Process, text: str, end: bool) -> None:
        if self.session is not None:
            self.session.feed_input(text, end)
            self.look(process)

    def look(self, process: Process) -> None:
        if self.session is not None:
            self.session.advance()
        if self.script is not None and self.script.done:
            process.exit(self.script.status)

    def resume(self, process: Process, status: int) -> None:
        if self.session is not None:
            self.session.resume(status)
        elif self.script is not None:
            self.script.resume(status)
        self.look(process)

    @property
    def steady(self) -> bool:  # type: ignore[override]
        """Whether the program that the script has started is steady."""
        return self.hosted is not None and self.hosted.steady

    def timer(self, process: Process, name: str) -> None:
        if self.hosted is not None and name != "main":
            self.hosted.timer(process, name)
        else:
            self.resume(process, 0)

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        from kubelab.node.programs.shell.commands import nc

        response = nc.handle_connection(process, self.script, port, payload)
        if response is not None or self.hosted is None:
            return Refuse if response is None else response
        return self.hosted.request(process, port, protocol, payload)

    def handle(self, process: Process, flow: int, port: int, payload: Any) -> None:
        """Pass on a request that the image's own program has deferred."""
        hosted: Any = self.hosted
        hosted.handle(process, flow, port, payload)

    def answered(self, process: Process, key: str, result: Any) -> Any:
        return self.hosted.answered(process, key, result) if self.hosted is not None else None

    def host(self, process: Process, program: Program) -> None:
        """Start the image's own program. If it is the script's last command, it replaces the
        shell.
        """
        script = self.script
        assert script is not None
        remaining = [
            step for step, *_ in script.code[script.at :] if step not in ("errexit", "end")
        ]
        self.hosted, self.replaced = program, not remaining and not script.traps
        program.start(process)

    def signal(self, process: Process, name: str) -> None:
        if self.hosted is not None and self.replaced:
            self.hosted.signal(process, name)
            return
        script = self.script
        trap = script.traps.get(name.removeprefix("SIG")) if script is not None else None
        if script is not None and trap is not None:
            script.interrupt(trap)
            self.look(process)
