"""An interactive command, with or without a terminal.

Input arrives in chunks. A shell that has no script runs each line once it is complete. Any other
command starts immediately and blocks when it needs more input. With a terminal, keys are echoed,
the shell shows a prompt, Ctrl-C interrupts the command and Ctrl-D ends the input. Output is
buffered until `take_output` is called, or goes to the container's log if the command is the main
process.

Upstream: the line discipline of a pseudo-terminal, and the prompts of the BusyBox and Debian
shells. Not simulated: command history, Ctrl-Z and Ctrl-\\.
"""

from __future__ import annotations

from kubelab.node.programs.shell.dispatch import ShellScript
from kubelab.node.programs.shell.exec_session import ExecSession
from kubelab.node.programs.shell.language import invocation, jobs
from kubelab.node.programs.shell.language.instructions import INTERACTIVE
from kubelab.node.programs.shell.language.parser import CommandBuffer
from kubelab.node.runtime.process import Process
from kubelab.node.runtime.process_table import EXEC
from kubelab.node.runtime.sessions import Stream

INTERRUPT, END_OF_INPUT, ERASE = "\x03", "\x04", ("\x7f", "\b")
INTERRUPTED = 130


class InteractiveSession(ExecSession, Stream):
    """A command with its input and terminal. Raises ShellSyntaxError if the script is invalid."""

    def __init__(
        self, process: Process, argv: tuple[str, ...], key: str, tty: bool, *, logged: bool = False
    ) -> None:
        inner = invocation.parse_shell_invocation(argv)
        super().__init__(process, argv, key)
        if inner is not None and inner.reads_stdin:
            self.script = ShellScript(INTERACTIVE, key)
            self.script.process = process
            self.script.output = []
            self.script.current.argv, self.script.typed = argv, True
            invocation.configure_shell(self.script, argv[0], inner)
        if logged:
            self.script.output = None
        self.script.lenient = False
        self.tty = self.script.tty = tty
        self.script.live = True
        # The line being typed. Complete lines move to the script's input.
        self.line = ""
        self.buffer = CommandBuffer()
        self.ended = False
        self.has_prompted = False
        self.taken = 0
        self.taken_errors = 0

    def begin(self, origin: str = EXEC) -> None:
        """Start the command. A shell waits for its first line."""
        super().begin(origin)
        self.show_prompt()

    def show(self, text: str) -> None:
        """Write to the terminal."""
        if self.script.output is not None:
            self.script.output.append(text)
        else:
            self.process.write(text)

    def show_prompt(self) -> None:
        """Show the prompt if the shell has a terminal and is ready for input."""
        if self.tty and self.script.paused and not self.script.done and not self.has_prompted:
            self.has_prompted = True
            self.show(self._format_prompt())

    def _format_prompt(self) -> str:
        if self.buffer.lines:
            return "> "
        process, where = self.process, self.script.directory
        uid = process.config.user[0]
        sign = "$" if uid else "#"
        if not process.system.gnu or self.script.shell == "ash":
            return f"{where} {sign} "
        if self.script.shell != "bash":
            return f"{sign} "
        name = process.files.get_owner_name(uid)
        host = (process.sandbox.config.hostname or process.pod_name).partition(".")[0]
        return f"{'I have no name!' if name.isdecimal() else name}@{host}:{where}{sign} "

    def feed_input(self, text: str, end: bool) -> None:
        if self.tty:
            self._handle_keys(text)
        else:
            self.script.append_input(0, text)
        if end:
            self._close_input()
        self.advance()

    def _close_input(self) -> None:
        """Close stdin."""
        self.script.inputs[0] += self.line
        self.line, self.ended = "", True
        self.script.live = False

    def advance(self) -> None:
        script = self.script
        if script.has_new_input():
            script.supplied()
        while script.paused and not script.done:
            self.show_prompt()
            if line := script.take_line():
                self.has_prompted = False
                if (command := self.buffer.add_line(line.rstrip("\n"))) is not None:
                    script.run_typed(command)
            elif self.ended:
                self._end_shell_input()
            else:
                return

    def _end_shell_input(self) -> None:
        """Run the unfinished command at the end of the input, or else exit the innermost shell."""
        self.has_prompted = False
        if self.buffer.lines:
            self.script.run_typed(self.buffer.take())
        else:
            self.script.end_input()

    def _handle_keys(self, keys: str) -> None:
        """Apply the line discipline: echo the keys and assemble them into lines."""
        for key in keys:
            if key in ERASE:
                if self.line:
                    self.line = self.line[:-1]
                    self.show("\b \b")
            elif key == INTERRUPT:
                self.line = ""
                self.show("^C\n")
                self._interrupt()
            elif key == END_OF_INPUT:
                self._handle_eof_key()
            elif key in "\r\n":
                self.show("\n")
                self.script.inputs[0] += self.line + "\n"
                self.line = ""
                self.advance()
            else:
                self.show(key)
                self.line += key

    def _handle_eof_key(self) -> None:
        """Handle Ctrl-D: flush the current line, or signal EOF if the line is empty."""
        script = self.script
        if self.line:
            script.inputs[0] += self.line
            self.line = ""
        elif script.paused:
            self._end_shell_input()
        elif script.is_interactive:
            script.live = False
            script.supplied()
            script.live = True
            self.show_prompt()
        else:
            self._close_input()

    def _interrupt(self) -> None:
        script = self.script
        if not script.is_interactive:
            script.finish(INTERRUPTED)
            return
        script.inputs[0] = ""
        self.buffer.take()
        if not script.paused and not script.done:
            jobs.abort_foreground(script, INTERRUPTED)
        self.has_prompted = False
        self.show_prompt()

    def take_output(self) -> list[tuple[str, str]]:
        pieces = (self.script.output or [])[self.taken :]
        self.taken += len(pieces)
        if self.tty:
            texts = ["".join(pieces)]
            if self.has_prompted and not "".join(pieces[:-1]).endswith("\n"):
                # A client can then tell the prompt from the unfinished line before it.
                texts = ["".join(pieces[:-1]), *pieces[-1:]]
            return [(text.replace("\n", "\r\n"), "") for text in texts if text]
        return self._separate_streams(pieces)

    def _separate_streams(self, pieces: list[str]) -> list[tuple[str, str]]:
        chunks: list[tuple[str, str]] = []
        errors = self.script.errors
        for piece in pieces:
            is_stderr = self.taken_errors < len(errors) and piece == errors[self.taken_errors]
            self.taken_errors += is_stderr
            stdout, stderr = chunks[-1] if chunks else ("", "")
            if chunks and bool(stderr) == is_stderr:
                chunks[-1] = (stdout, stderr + piece) if is_stderr else (stdout + piece, stderr)
            else:
                chunks.append(("", piece) if is_stderr else (piece, ""))
        return chunks
