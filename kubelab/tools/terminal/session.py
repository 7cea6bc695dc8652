"""A terminal session: typed lines go in, and output comes out.

A front end calls `feed` for each line, `advance` to let time pass, and `poll` to collect what it
has to show. `run` types a whole script instead. Every input is logged with its time, so a session
can be replayed exactly.
"""

from __future__ import annotations

import json
import re
import textwrap
from collections import deque
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from kubelab.api.clusterlike import Attempt, ClusterLike, FailedCommand
from kubelab.node.programs.shell.language import jobs
from kubelab.node.programs.shell.language.parser import CommandBuffer
from kubelab.node.programs.shell.language.streams import OutOfMemory
from kubelab.node.runtime.filesystem.files import DiskFull
from kubelab.sim import fork
from kubelab.sim.interface import arguments
from kubelab.sim.interface.results import Text
from kubelab.sim.kernel import SECOND
from kubelab.tools.kubectl import identity
from kubelab.tools.terminal import (
    commands,
    completion,
    kubeconfig,
    manifest_errors,
    preview,
    remarks,
    task_files,
)
from kubelab.tools.terminal.command_text import split_commands
from kubelab.tools.terminal.completion import Completion
from kubelab.tools.terminal.computer import (
    HOME,
    HOSTNAME,
    USER,
    Computer,
    EditorRequest,
    ExtraCommand,
)
from kubelab.tools.terminal.files import TerminalFiles, read_host_files
from kubelab.tools.terminal.notebook_folder import (
    Copies,
    FolderReader,
    KeyCheck,
    lend_files,
    store_copies,
)
from kubelab.tools.terminal.preview import Page
from kubelab.tools.terminal.state import describe_state

INTERRUPT, END_OF_INPUT = "\x03", "\x04"
INTERRUPTED = 130
MAX_INPUT_LENGTH = 1_000_000
MAX_OUTPUT_LENGTH = 1_000_000
MAX_HISTORY = 1_000
MAX_REPLAY_INPUTS, MAX_REPLAY_SECONDS = 10_000, 7 * 86_400
# The longest time that a typed line waits for a remote program to react to the previous one.
REMOTE_REPLY_NS = SECOND // 4
# The limits of one command in a script, besides its timeout: how long it may run if it never ends
# by itself, and how often it may wait.
FOLLOW_SECONDS = 30
MAX_WAITS = 5_000
# The time that a background job on a script's last line gets to print its first output.
JOB_START_NS = SECOND // 5
NO_KEYBOARD = "a cell cannot run an interactive command. Type it in the command line instead."
KEEP_RUNNING = "to keep it running while you type other commands, end the line with &"
RUN_LONGER = "to wait for longer, begin the command with `timeout 120`"
_COLOR = re.compile(r"\x1b\[[0-9;]*m")
_UNPRINTABLE = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff]")


class Update(NamedTuple):
    """What a front end has to show since it last polled.

    Attributes:
        output: The new output, including the echo of each typed line.
        prompt: The prompt, or None while a command is running.
        status: The exit status of the last command.
        clear: Whether to clear the screen before showing the output.
        editor: The file to edit, until `close_editor` is called.
        page: A page to show in the preview.
        cluster_replaced: Whether the session now uses another cluster.
    """

    output: str
    prompt: str | None
    status: int
    clear: bool
    editor: EditorRequest | None
    page: Page | None
    cluster_replaced: bool


class TerminalOutput(Text):
    """The stdout and stderr of a script. `status` is the exit status of its last command."""

    status = 0
    page: Page | None = None


def make_printable(text: str) -> str:
    """Remove colors, and make the other control characters visible."""

    def replace(match: re.Match[str]) -> str:
        return f"^{chr(ord(match[0]) ^ 64)}" if match[0] < "\x80" else "\ufffd"

    return _UNPRINTABLE.sub(replace, _COLOR.sub("", text).replace("\r\n", "\n"))


def _split_lines(text: str) -> list[str]:
    if len(text) > MAX_INPUT_LENGTH:
        raise ValueError(f"the input is longer than the limit of {MAX_INPUT_LENGTH:,} characters")
    return re.split(r"\r\n|\r|\n", re.sub(r"\r?\n\Z", "", text.removeprefix("\ufeff")))


class TerminalSession:
    """A shell on the learner's computer, with its files, variables and background jobs.

    Args:
        cluster: The cluster that kubectl talks to.

    Attributes:
        last_error: What the last command wrote to stderr, if it failed.
        last_hints: The likely reasons for that failure, such as a missing file.
        script_failure: The last kubectl command that failed in the latest script that `explains`.
        save_error: Why the text of the editor that was closed last was not written, if it was not.
        is_save_in_memory: Whether that text went to a file that a task's folder does not hold.
    """

    save_error = ""
    is_save_in_memory = False
    # Whether a person has typed the latest command, as opposed to a script.
    _is_typed = False
    script_failure: FailedCommand | None = None
    # Whether the latest script `explains`, and the length of the trace when its command began.
    _explains, _command_start = False, 0

    def __init__(self, cluster: ClusterLike) -> None:
        self._computer = Computer(cluster)
        self._computer.process.commands = commands.CommandTable(self._computer)
        self._buffer = CommandBuffer()
        # The lines that have been typed but not read yet.
        self._typed: deque[str] = deque()
        self._echoes = True
        self._ends_line = True
        self._shown_cluster = cluster
        self._has_keyboard = True
        # The command whose end has not been handled yet, and what to add to each command's output.
        self._running = self.last_error = ""
        self._remarks: dict[str, remarks.Remarks] = {}
        self.last_hints: list[str] = []
        # The size of the cluster's trace and the elapsed time when the session was last used.
        self._last_seen = (len(cluster.trace), 0)
        self._submitted_ns = 0
        self.inputs: list[tuple[int, str, str | None]] = []
        self._initial_state = describe_state(self._computer)

    def copy_for(self, original: ClusterLike, twin: ClusterLike) -> TerminalSession:
        """Return an independent copy of the session for a fork of its cluster."""
        memo = fork.make_memo((original, twin), (self.commands, dict(self.commands)))
        copy: TerminalSession = fork.copy(self, memo)
        return copy

    def restore(self, twin: TerminalSession) -> None:
        """Take over the state of a copy, which must not be used afterward."""
        vars(self).update(vars(twin))

    def get_state(self) -> object:
        """Return a value to compare the files, variables and jobs by, or None if they are new."""
        state = describe_state(self._computer)
        return None if state == self._initial_state else state

    @property
    def cluster(self) -> ClusterLike:
        """The cluster that kubectl currently uses. Commands such as `minikube start` change it."""
        return self._computer.cluster

    @property
    def context(self) -> str:
        """The name of that cluster's context, or an empty string if it has been deleted."""
        clusters = self._computer.workstation.clusters
        return next((name for name, one in clusters.items() if one.cluster is self.cluster), "")

    @property
    def commands(self) -> dict[str, ExtraCommand]:
        """Extra commands by name. Each takes its arguments and stdin, and returns output and
        status.
        """
        return self._computer.extra_commands

    @property
    def history(self) -> list[str]:
        """The commands that have been typed, oldest first."""
        return self._computer.history

    @property
    def elapsed_ns(self) -> int:
        """The simulated time since the session began."""
        return self._computer.elapsed_ns

    @property
    def waited_ns(self) -> int:
        """The part of that time which commands such as `sleep` and `kubectl wait` have let pass."""
        return self._computer.waited_ns

    @property
    def prompt(self) -> str | None:
        """The prompt, or None while a command is running."""
        computer = self._computer
        if not computer.shell.paused:
            return computer.remote.prompt if computer.remote else None
        if self._buffer.lines:
            return "> "
        return f"{USER}@{HOSTNAME}:{re.sub(f'^{HOME}(?=/|$)', '~', computer.shell.directory)}$ "

    @property
    def is_idle(self) -> bool:
        """Whether the next line starts a command in the terminal's own shell."""
        return self._computer.shell.paused and not self._buffer.lines

    @property
    def acts_like_script(self) -> bool:
        """Whether `run` would leave the shell as it is now. It waits for jobs and ends `set -e`."""
        computer = self._computer
        return self.is_idle and not (computer.process.jobs or "errexit" in computer.shell.options)

    @property
    def editor(self) -> EditorRequest | None:
        """What the editor should show, if a command waits for it."""
        return self._computer.editor

    @property
    def edited_path(self) -> str | None:
        """The file that a command has open in the editor, if any."""
        request = self._computer.editor
        return request.path if request else None

    @property
    def missed_downloads(self) -> int:
        """How often kubectl has needed a URL that was out of reach."""
        return self._computer.missed_downloads

    @property
    def last_attempt(self) -> Attempt | None:
        """The write or request that the latest line has tried last, if any."""
        return self._computer.last_attempt

    @property
    def has_exited(self) -> bool:
        """Whether `exit` or `set -e` has ended the last script."""
        return self._computer.shell.has_exited

    def list_jobs(self) -> list[str]:
        """Return the keys of the jobs that run in the background."""
        return [key for key, job in self._computer.process.jobs.items() if job.job_number]

    def disable_commands(self, names: Iterable[str], reason: str) -> None:
        """Make commands fail with a reason, unless they are among the extra `commands`."""
        self._computer.disabled_commands.update(dict.fromkeys(names, reason))

    def reset_commands(self) -> None:
        """Remove the extra commands, and enable all others."""
        self._computer.extra_commands, self._computer.disabled_commands = {}, {}

    # The keyboard.

    def feed(self, text: str) -> None:
        """Type one or more lines. Raises ValueError if the text is too long."""
        _split_lines(text)
        self._await_remote_reply()
        self._handle_input("line", text)

    def _await_remote_reply(self) -> None:
        """Give a remote program a moment to react to the last line before the next is typed.

        Two lines can arrive with no simulated time between them. If the first one is `exit`, the
        second would be sent to a shell that no longer exists.
        """
        computer = self._computer

        def has_replied() -> bool:
            self._read_typed_lines()
            remote = computer.remote
            return remote is None or not remote.accepts_typeahead or remote.prompt is not None

        with self._use_cluster():
            if not has_replied():
                computer.run_to(self.elapsed_ns + REMOTE_REPLY_NS, has_replied)

    def interrupt(self) -> None:
        """Press Ctrl-C."""
        self._handle_input("interrupt", "")

    def measure_running_line(self) -> tuple[int, int] | None:
        """Return for how many nanoseconds a line has run, and how many lines wait behind it."""
        if self._is_reading():
            return None
        return self.elapsed_ns - self._submitted_ns, len(self._typed)

    def end_input(self) -> None:
        """Press Ctrl-D."""
        self._handle_input("end", "")

    def find_save_obstacle(self) -> str:
        """Return why the editor's file cannot be saved at its path, or an empty string."""
        folder = self.edited_path or ""
        while folder := folder.rpartition("/")[0]:
            if self._computer.process.files.is_file(folder):
                return f"{folder} is a file, not a directory. Close the editor and rename that file"
        return ""

    def close_editor(self, text: str | None) -> None:
        """Close the editor, saving `text` unless it is None."""
        _split_lines(text or "")
        self._handle_input("edit", text)

    def complete(self, line: str) -> Completion:
        """Return the completions for the last word of a line."""
        with self._use_cluster():
            return completion.complete(self._computer, line)

    def check_manifest(self, text: str, *, replaces: bool = False) -> list[tuple[int, str]]:
        """Return the line and the message of each error in an editor's YAML. Nothing is changed."""
        request = self._computer.editor
        replaces = replaces or (request is not None and "/kubectl-edit-" in request.path)
        return manifest_errors.list_errors(self.cluster, text, replaces=replaces)

    def resize(self, columns: int) -> None:
        """Set the width of the terminal."""
        self._computer.shell.variables["COLUMNS"] = str(
            arguments.check_integer(columns, "columns", 1)
        )

    def _handle_input(self, kind: str, text: str | None, elapsed_ns: int | None = None) -> None:
        """Log an input and apply it, after everything that is due at that time."""
        with self._use_cluster():
            elapsed_ns = self.elapsed_ns if elapsed_ns is None else elapsed_ns
            self._computer.run_to(elapsed_ns, self._read_typed_lines)
            self.inputs.append((elapsed_ns, kind, text))
            if kind == "line":
                self._type_lines(_split_lines(text or ""))
            elif kind == "interrupt":
                self._typed.clear()
                self._interrupt()
            elif kind == "end":
                self._end_input()
            elif kind == "edit":
                self._close_editor(text)
            elif kind == "file":
                path, _, content = (text or "").partition("\0")
                try:
                    TerminalFiles(self._computer.shell).create_file(path, content)
                except DiskFull as error:
                    self.inputs.pop()
                    raise OSError(str(error)) from None
            elif kind == "copies":
                store_copies(self._computer, json.loads(text or ""))
            else:
                self._computer.page = preview.load_page(self._computer, text or "")
            self._read_typed_lines()

    def _type_lines(self, lines: list[str]) -> None:
        remote = self._computer.remote
        if remote and remote.accepts_typeahead and len(lines) == 1 and not self._typed:
            self._submit(lines[0])
        else:
            self._typed += lines

    def _is_reading(self) -> bool:
        """Check whether the shell or its current command is waiting for a line."""
        if self.prompt is not None:
            return True
        waits = self._computer.waits
        return self._computer.remote is None and any(
            (script.reading or (script.key in waits and waits[script.key].reads_input))
            and script.reads_terminal
            for script in jobs.list_foreground(self._computer.shell)
        )

    def _read_typed_lines(self) -> bool:
        while self._typed and self._is_reading():
            self._submit(self._typed.popleft())
        return False

    def _echo(self, text: str) -> None:
        if self._echoes:
            prompt = self.prompt
            if prompt:
                self._finish_line()
            self._computer.output.append(f"{prompt or ''}{text}\n")

    def _finish_line(self) -> None:
        """End the last line of output, so that a prompt does not overwrite it."""
        last = next((text for text in reversed(self._computer.output) if text), "")
        if not (last.endswith("\n") if last else self._ends_line):
            self._computer.output.append("\n")

    def _submit(self, line: str) -> None:
        """Pass a line to the shell, or to the command that is running."""
        computer, shell = self._computer, self._computer.shell
        self._finish_command()
        self._echo(line)
        self._submitted_ns = self.elapsed_ns
        self.last_error, self.last_hints = "", []
        computer.last_attempt = None
        if not shell.paused:
            if self.prompt and computer.is_interactive and remarks.has_pasted_syntax(line):
                self._report(" ".join(remarks.name_pasted_characters(line)))
            self._send_keys(f"{line}\n")
            return
        # Lab sheets often show a prompt before each command.
        command = self._buffer.add_line(line if self._buffer.lines else line.removeprefix("$ "))
        if command is not None:
            if command.strip() and computer.history[-1:] != [command]:
                computer.history[:] = [*computer.history[1 - MAX_HISTORY :], command]
            self._running, shell.has_failed_stage = command, False
            self._is_typed, self._command_start = computer.is_interactive, len(self.cluster.trace)
            if self._is_typed:
                self.script_failure = None
            computer.has_omitted_events = False
            shell.errors.clear()
            self._run_command(command)
        elif computer.is_interactive and self._buffer.delimiter is None and line[-1:] != "\\":
            # A pasted quote does not close a typed one, so the shell keeps asking for more.
            for sentence in remarks.name_pasted_characters(line):
                self._report(sentence)

    def _finish_command(self) -> None:
        """If a command has just ended, note its error and print the remarks about it."""
        computer, shell = self._computer, self._computer.shell
        if not self._running or not shell.paused:
            return
        command, self._running = self._running, ""
        added = self._remarks.pop(command, remarks.Remarks())
        if shell.status or (shell.errors and shell.has_failed_stage):
            self.last_error = make_printable("".join(shell.errors)).strip()
            hints = added.list_hints(self.last_error, TerminalFiles(shell))
            self.last_hints = self._explain_failure(command) or hints
            if self._explains and not self._is_typed:
                self._note_script_failure(command)
        elif computer.is_interactive or not self._has_keyboard:
            if remarks.has_pasted_syntax(command):
                self.last_hints = remarks.name_pasted_characters(command)
            elif self._is_typed and shell.errors:
                stderr = "".join(shell.errors)
                added.notices += remarks.advise_on_warning(command, stderr, self.cluster)
        if self._is_typed and computer.has_omitted_events:
            added.notices.append(remarks.OMITTED_EVENTS)
        for sentence in dict.fromkeys([*added.notices, *self.last_hints]):
            self._report(sentence)

    def _explain_failure(self, command: str) -> list[str]:
        # The command has already reported a file that it cannot read.
        with suppress(OSError, OutOfMemory):
            hints = remarks.explain_failure(command, TerminalFiles(self._computer.shell))
            return hints or (self._advise(command) if self._is_typed else [])
        return []

    def _advise(self, command: str) -> list[str]:
        failure = command, self.last_error, TerminalFiles(self._computer.shell), self.cluster
        with suppress(OSError, OutOfMemory):
            return remarks.advise_on_manifests(*failure) or remarks.advise_on_command(*failure)
        return []

    def _note_script_failure(self, command: str) -> None:
        """Keep a failure for the views, because a script prints no advice."""
        verb, attempt = remarks.find_kubectl_verb(command), self.last_attempt
        if not (verb and self.last_error):
            return
        is_write = attempt is not None and not attempt.host
        hint = " ".join(self.last_hints or self._advise(command))
        # A look that fails without a hint must not hide an earlier failure.
        if is_write or hint:
            span = self._command_start, len(self.cluster.trace)
            self.script_failure = FailedCommand(verb, *span, is_write, self.last_error, hint)

    def _run_command(self, command: str) -> None:
        shell = self._computer.shell
        shell.inputs[0], shell.live, shell.has_exited = "", True, False
        kubeconfig.update_file(self._computer)
        shell.run_typed(command)

    def _send_keys(self, keys: str) -> None:
        computer = self._computer
        if computer.remote is not None:
            computer.remote.prompt = None
        computer.shell.inputs[0] += keys
        computer.shell.supplied()

    def _interrupt(self) -> None:
        self._echo("^C")
        if self._computer.remote is not None:
            self._send_keys(INTERRUPT)
            return
        self._buffer.take()
        self._abort_command()

    def _abort_command(self) -> None:
        jobs.abort_foreground(self._computer.shell, INTERRUPTED)

    def _end_input(self) -> None:
        computer, shell = self._computer, self._computer.shell
        if computer.remote is not None:
            self._echo("")
            self._send_keys(END_OF_INPUT)
        elif self._buffer.lines:
            self._run_command(self._buffer.take())
        elif not shell.paused:
            shell.live = False
            shell.supplied()
        elif shell.shells:
            shell.end_input()

    def _close_editor(self, text: str | None) -> None:
        computer = self._computer
        if computer.editor is not None:
            path = computer.editor.path
            computer.editor, computer.results[computer.editor_key] = None, text
            computer.save_error = "the command that opened the file has ended"
            computer.wake(computer.editor_key)
            self.save_error = computer.save_error
            self.is_save_in_memory = not path.startswith(f"{HOME}/") or "/." in path

    # Time.

    @contextmanager
    def _use_cluster(self) -> Iterator[None]:
        """Lock the cluster, and stop all commands if it has been rewound since the last use."""
        computer = self._computer
        with computer.cluster.lock, computer.cluster.history.batch_run():
            events, elapsed_ns = self._last_seen
            if len(computer.cluster.trace) < events or computer.elapsed_ns < elapsed_ns:
                self._handle_rewind(elapsed_ns)
            try:
                yield
            except KeyboardInterrupt:
                if not computer.shell.paused:
                    self._abort_command()
                raise
            finally:
                self._last_seen = (len(computer.cluster.trace), computer.elapsed_ns)

    @contextmanager
    def expect_rewind(self) -> Iterator[None]:
        """Stop the commands if the block moves the cluster in time, and keep the elapsed time."""
        before = len(self.cluster.trace), self.elapsed_ns
        yield
        if (len(self.cluster.trace), self.elapsed_ns) != before:
            self._handle_rewind(before[1])
        self._last_seen = len(self.cluster.trace), self.elapsed_ns

    def _handle_rewind(self, elapsed_ns: int) -> None:
        self._computer.set_elapsed(elapsed_ns)
        self._computer.open_streams = {}
        self._stop_commands("the cluster was rewound")

    def _stop_commands(self, reason: str) -> None:
        process = self._computer.process
        if process.jobs or not self._computer.shell.paused:
            self._report(f"stopped the running commands, because {reason}")
            self._abort_command()
        for key in list(process.jobs):
            jobs.stop_pipeline_stage(process, key)
        self._typed.clear()

    def _report(self, message: str) -> None:
        self._finish_line()
        self._computer.output.append(f"kubelab: {message}\n")

    def advance(self, seconds: float) -> None:
        """Let simulated time pass for the cluster and for the running commands."""
        duration_ns = round(arguments.validate_number(seconds, "seconds") * SECOND)
        with self._use_cluster():
            end_ns = self.elapsed_ns + duration_ns
            self._computer.run_to(end_ns, self._read_typed_lines, may_end_early=lambda: True)

    def advance_to(self, elapsed_ns: int) -> None:
        """Let simulated time pass until the session's clock shows the given time."""
        with self._use_cluster():
            self._computer.run_to(elapsed_ns, self._read_typed_lines)

    def set_cluster(self, cluster: ClusterLike) -> None:
        """Continue with another cluster. Files and variables are kept."""
        computer = self._computer
        # An extra command, such as `next` in a practice session, can be the one that switches.
        if computer.shell.waiting:
            self._abort_command()
        for key in self.list_jobs():
            jobs.stop_pipeline_stage(computer.process, key)
        computer.replace_home(cluster)
        self._last_seen = (len(cluster.trace), computer.elapsed_ns)

    def replay(self, inputs: Sequence[Sequence[object]], until_ns: int = 0) -> None:
        """Repeat the `inputs` of an earlier session. Raises ValueError if they are damaged."""
        kinds = ("line", "interrupt", "end", "edit", "file", "copies", "page")
        if not isinstance(inputs, (list, tuple)) or len(inputs) > MAX_REPLAY_INPUTS:
            raise ValueError(f"inputs must be a list of at most {MAX_REPLAY_INPUTS:,} entries")
        entries: list[tuple[str, str | None, int]] = []
        for entry in (*inputs, (until_ns, "end", "")):
            match entry:
                case [int(time), str(kind), str() | None as text] if kind in kinds:
                    entries.append((kind, text, time))
                case _:
                    raise ValueError(f"an input must be [time, kind, text], got {entry!r:.80}")
            if not 0 <= time <= MAX_REPLAY_SECONDS * SECOND:
                raise ValueError("a session can only be replayed for up to a week")
        for kind, text, time in entries[:-1]:
            self._handle_input(kind, text, time)
        self.advance_to(until_ns)

    # The screen.

    def poll(self) -> Update:
        """Return what has happened since the last call."""
        computer, prompt = self._computer, self.prompt
        if prompt:
            self._finish_line()
        update = Update(
            self._take_output(),
            None if prompt is None else make_printable(prompt),
            computer.shell.status,
            computer.clears_screen,
            computer.editor,
            computer.page,
            self._shown_cluster is not computer.cluster,
        )
        computer.clears_screen, computer.page, self._shown_cluster = False, None, computer.cluster
        return update

    def _take_output(self) -> str:
        computer = self._computer
        self._finish_command()
        text = "".join(computer.output)
        computer.output.clear()
        computer.shell.errors.clear()
        if len(text) > MAX_OUTPUT_LENGTH:
            notice = (
                f"kubelab: only the last {MAX_OUTPUT_LENGTH:,} characters of output are shown\n"
            )
            text = notice + text[-MAX_OUTPUT_LENGTH:]
        self._ends_line = text.endswith("\n") if text else self._ends_line
        return make_printable(text)

    def open_page(self, url: str) -> Page:
        """Request a page as a browser on the learner's computer would."""
        self._handle_input("page", url)
        page, self._computer.page = self._computer.page, None
        assert page is not None
        return page

    def list_urls(self) -> list[str]:
        """Return the URLs at which the learner's computer can reach an app."""
        with self._use_cluster():
            return preview.list_urls(self._computer)

    # Files.

    def read_file(self, path: str) -> str:
        """Return the contents of a file. Raises FileNotFoundError."""
        return TerminalFiles(self._computer.shell).read_text(path)

    def adopt_kubeconfig(self) -> None:
        """Apply the edits to `~/.kube/config`, as kubectl does. Raises CommandError."""
        # With several clusters, the terminal has a kubeconfig of its own.
        if self._computer.kubeconfig is None:
            kubeconfig.adopt_edits(self._computer)

    def is_other_cluster(self, name: str, cluster: ClusterLike) -> bool:
        """Check whether a kubeconfig's name for a cluster means another one in this terminal."""
        computer = self._computer
        local = computer.workstation.find_context(name) if computer.kubeconfig else None
        # After a handover, the terminal's cluster still calls itself by the default name.
        is_own_name = name == identity.DEFAULT_NAME
        return local is not None and local.cluster is not cluster and not is_own_name

    def write_file(self, path: str, text: str) -> None:
        """Write a file, creating its directory if necessary. Raises OSError."""
        self._handle_input("file", f"{path}\0{text}")

    def copy_files(self, files: str | Path | Mapping[str, str]) -> None:
        """Copy a real file or directory, or a dictionary of texts, into the working directory."""
        texts = read_host_files(files) if isinstance(files, (str, Path)) else files
        if not isinstance(texts, Mapping) or not all(
            isinstance(text, str) for pair in texts.items() for text in pair
        ):
            raise arguments.WrongType(
                f"files must be a path or a dictionary of paths and texts, got {files!r:.80}"
            )
        for path, text in texts.items():
            self.write_file(path, text)

    def read_notebook_files(self, text: str, *, is_refused: KeyCheck | None = None) -> Copies:
        """Read what typed lines need from the notebook's folder, to pass to `receive_files`.

        Only a notebook's own command line may call this, and never during a replay.
        """
        return self._read_folder(text, in_cell=False, is_refused=is_refused)[0]

    def report_refusal(self, text: str, reason: str) -> None:
        """Show lines as if they had been typed, and why they do not run."""
        self._echo(text)
        self._report(reason)

    def advise_on_real_files(self, text: str, *, is_magic: bool = True) -> None:
        """Prepare hints for a script whose commands name files beside the notebook."""
        commands = [
            one for _, one, is_complete in split_commands(_split_lines(text)) if is_complete
        ]
        self._remarks = remarks.advise_on_real_files(
            commands, TerminalFiles(self._computer.shell), is_magic=is_magic
        )

    def read_cell_files(self, text: str) -> tuple[Copies, Mapping[str, str]]:
        """Read what an experiment's commands need: the copies, and the files for `lend_files`."""
        return self._read_folder(text, in_cell=True)

    def _read_folder(
        self, text: str, *, in_cell: bool, is_refused: KeyCheck | None = None
    ) -> tuple[Copies, Mapping[str, str]]:
        if not self._computer.shell.paused:
            return {}, {}
        try:
            reader = FolderReader(
                self._computer, Path.cwd(), in_cell=in_cell, is_refused=is_refused
            )
        except FileNotFoundError:
            return {}, {}
        self._remarks = {}
        for _, command, is_complete in split_commands([*self._buffer.lines, *_split_lines(text)]):
            if is_complete:
                self._remarks.setdefault(command, reader.read_command(command))
        return reader.copies, reader.loans

    @contextmanager
    def lend_files(self, loans: Mapping[str, str]) -> Iterator[None]:
        """Provide files for the duration of a block. They are not among the `inputs`."""
        with lend_files(self._computer, loans):
            yield

    def receive_files(self, copies: Copies) -> None:
        """Store copies of the notebook's files, by relative path. None removes an earlier copy."""
        self._handle_input("copies", json.dumps(copies))

    def take_files_from(self, other: TerminalSession) -> None:
        """Copy another session's files. Those from the notebook's folder keep following it."""
        names = [name for name in other.list_files() if name != ".kube/config"]
        self.copy_files({name: other.read_file(f"{HOME}/{name}") for name in names})
        self._computer.copied_files.update(other._computer.copied_files)

    def keep_task_files(self) -> None:
        """Leave the home directory out of `get_state`, because a task's folder holds its files."""
        is_new = self.get_state() is None
        self._computer.keeps_task_files = True
        if is_new:
            self._initial_state = describe_state(self._computer)

    def read_task_files(self, known: Container[str] = ()) -> dict[str, str]:
        """Return the files in the home directory that the learner has written, or are `known`."""
        return task_files.read_task_files(self._computer, known)

    def read_outside_files(self) -> dict[str, str]:
        """Return the files that a task's folder does not hold, such as those in `/tmp`."""
        return task_files.read_outside_files(self._computer)

    def store_task_files(self, changes: Copies) -> None:
        """Write or remove files in the home directory, without touching the cluster."""
        task_files.store_task_files(self._computer, changes)

    def expire_copies(self) -> None:
        """Copy each of the notebook's files again when a command next names it."""
        self._computer.unrecorded_copies = dict.fromkeys(self._computer.copied_files)

    def list_files(self) -> list[str]:
        """Return the paths of the files in the home directory, relative to it."""
        return TerminalFiles(self._computer.shell).list_files(HOME)

    # Scripts.

    def run(
        self,
        script: str,
        *,
        pause: float = 1,
        timeout: float = 900,
        echo: bool = False,
        explains: bool = False,
    ) -> TerminalOutput:
        """Type a script line by line, and return its output. See `Cluster.terminal`.

        With `explains`, a failed command becomes the `script_failure`.
        """
        lines = deque(_split_lines(textwrap.dedent("\n".join(_split_lines(script))).strip("\n")))
        computer, shell = self._computer, self._computer.shell
        with self._use_cluster():
            if not shell.paused:
                self._abort_command()
            self._buffer.take()
            self._typed.clear()
            self._echoes, self._ends_line, computer.is_interactive = echo, True, False
            shell.has_exited, had_errexit = False, "errexit" in shell.options
            self._explains, self.script_failure = explains, None
            try:
                self._type_script(lines, round(pause * SECOND), timeout)
            finally:
                # The Stop button of a notebook acts as Ctrl-C.
                if not shell.paused:
                    self._abort_command()
                self._echoes = computer.is_interactive = True
                if not had_errexit and self._has_keyboard:
                    shell.options.pop("errexit", None)
        output = TerminalOutput(self._take_output())
        output.status, output.page, computer.page = shell.status, computer.page, None
        self._ends_line = True
        return output

    @contextmanager
    def run_as_cell(self, extra_commands: Mapping[str, ExtraCommand]) -> Iterator[None]:
        """Treat the block's scripts as one, without the stand-ins or interactive commands."""
        computer = self._computer
        tables = computer.extra_commands, computer.disabled_commands
        refusals = dict.fromkeys(commands.STAND_INS, "cannot run in an experiment's cell.")
        computer.extra_commands = {**tables[0], **extra_commands}
        computer.disabled_commands, self._has_keyboard = tables[1] | refusals, False
        try:
            yield
        finally:
            computer.extra_commands, computer.disabled_commands = tables
            computer.shell.options.pop("errexit", None)
            self._has_keyboard = True

    def type_and_wait(self, text: str) -> None:
        """Type lines for a front end without a clock, letting time pass until each has run."""
        for line in _split_lines(text):
            self.feed(line)
            self.wait_for_input()

    def wait_for_input(self, timeout: float = 900) -> None:
        """Let time pass until a line or the editor is needed, within the limits of a script."""
        with self._use_cluster():
            self._wait_for_command(timeout)
            while self._typed and self._is_reading():
                self._submit(self._typed.popleft())
                self._wait_for_command(timeout)

    def _type_script(self, lines: deque[str], pause_ns: int, timeout: float) -> None:
        computer = self._computer
        prompt = self.prompt
        while lines and not computer.shell.has_exited:
            line = lines.popleft()
            if self.prompt not in (None, "", "> "):
                if not line.strip() or line.lstrip().startswith("#"):
                    continue
                computer.run_to(self.elapsed_ns + pause_ns, bool)
            if self.prompt not in (None, "", "> ") and not line.startswith(("sudo -", "sudo su")):
                prompt = self.prompt
            self._submit(line)
            self._wait_for_command(timeout)
            if not self._has_keyboard:
                self._refuse_interaction()
        if computer.remote is not None and computer.remote.prompt not in (None, "", "> ", prompt):
            # The last command only led to a new prompt, so the user expects to continue there.
            self._report(
                "the session ended with the script; put its commands in the same call or cell"
            )
        # Close an unfinished command, and any shells in pods or on nodes that are still open.
        for _ in range(5):
            if self._buffer.lines or not computer.shell.paused:
                self._end_input()
                self._wait_for_command(timeout)
        if computer.process.jobs:
            computer.run_to(self.elapsed_ns + JOB_START_NS, bool)

    def _refuse_interaction(self) -> None:
        """End the command or the nested shell that waits for the keyboard, if there is one."""
        shell = self._computer.shell
        if shell.paused and not shell.shells:
            return
        if shell.paused:
            shell.end_input()
        self._abort_command()
        self._finish_line()
        shell.errors.clear()
        shell.write_error(f"kubelab: {NO_KEYBOARD}\n")

    def _wait_for_command(self, timeout: float) -> None:
        """Advance until the terminal wants another line, interrupting a command at its limit."""
        computer = self._computer
        started_ns, last_wake = self.elapsed_ns, computer.wake_count + MAX_WAITS
        # Only a replay knows in advance when its line will be interrupted.
        budget = computer.cluster.history.wait_budget
        ends_ns = (budget.ends_ns if budget else None) or 0
        has_recorded_end = computer.now < ends_ns

        def run_for(
            seconds: float, is_done: Callable[[], bool], may_end_early: Callable[[], bool] = bool
        ) -> None:
            # Handle the keys that have just been sent before looking at the prompt.
            computer.run_to(self.elapsed_ns, bool)
            if not is_done():
                computer.run_to(started_ns + round(seconds * SECOND), is_done, may_end_early)

        def needs_user() -> bool:
            return computer.editor is not None or self._is_reading()

        def must_stop() -> bool:
            return needs_user() or computer.wake_count > last_wake

        def may_be_cut() -> bool:
            return has_recorded_end or computer.remote is not None or self.is_watching

        run_for(min(timeout, FOLLOW_SECONDS), must_stop, may_be_cut)
        run_for(timeout, lambda: must_stop() or self._is_following(), may_be_cut)
        if needs_user():
            return
        # A busy cluster also cuts a remote command or a watch short, and no Ctrl-C follows that.
        is_local = computer.remote is None and not self.is_watching
        if has_recorded_end and computer.now >= ends_ns and is_local:
            # The user has pressed Ctrl-C here, which is the record's next input.
            return
        elapsed_ns = self.elapsed_ns - started_ns
        seconds = round(elapsed_ns / SECOND) or round(elapsed_ns / SECOND, 1)
        if self.is_watching:
            self._report(f"pressed Ctrl-C after {seconds:g} s, because the command does not end")
            if seconds >= min(timeout, FOLLOW_SECONDS):
                # Otherwise the cluster was too busy, and a longer wait would take minutes.
                self._report(RUN_LONGER)
        elif computer.wake_count > last_wake:
            self._report(f"pressed Ctrl-C, because the command exceeded {MAX_WAITS:,} steps")
        elif elapsed_ns < round(timeout * SECOND):
            self._report(f"pressed Ctrl-C after {seconds:g} s, because the cluster is too busy")
        else:
            self._report(
                f"pressed Ctrl-C, because the command exceeded its timeout of {timeout:g} s"
            )
        self._report(KEEP_RUNNING)
        if computer.remote is not None:
            self._send_keys(INTERRUPT)
            started_ns = self.elapsed_ns
            run_for(FOLLOW_SECONDS, self._is_reading)
        if not self._is_reading():
            self._abort_command()

    @property
    def is_watching(self) -> bool:
        """Like `_is_following`, but count an endless loop from its first round, as in `watch`."""
        scripts = jobs.list_foreground(self._computer.shell)
        return self._is_following() or any(script.is_in_endless_loop for script in scripts)

    def _is_following(self) -> bool:
        """Check whether the current command would run until it is interrupted."""
        waits = self._computer.waits
        return any(
            (script.key in waits and waits[script.key].is_endless) or script.runs_forever
            for script in jobs.list_foreground(self._computer.shell)
            if script.deadline is None
        )

    def __repr__(self) -> str:
        return f"<the terminal of {self.cluster!r}>"
