"""The terminal as kubectl sees it: it can wait, follow streams, read keys and open an editor.

kubectl runs again from the beginning after each wait (see `nodetools/requests.py`). The console
remembers how much it has shown, so nothing is printed twice and following a stream does not get
slower.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, cast

from kubelab.api.client.user import Stream
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj
from kubelab.api.rest import Response
from kubelab.node.programs.shell.language import jobs
from kubelab.node.programs.shell.language.lexer import ShellSyntaxError
from kubelab.node.programs.shell.language.parser import compile_script
from kubelab.node.programs.shell.language.script import Script
from kubelab.sim.kernel import SECOND
from kubelab.tools.kubeconfig.access import User
from kubelab.tools.kubectl import identity
from kubelab.tools.kubectl.cmd.get_watch import WatchPrinter
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.session import Session
from kubelab.tools.nodetools.requests import ProgramRun, Suspended
from kubelab.tools.terminal import network
from kubelab.tools.terminal.computer import RemoteShell, Wait, get_computer, get_user_client
from kubelab.tools.terminal.files import TerminalFiles
from kubelab.tools.terminal.kubeconfig import Kubeconfig

# The end of a program's output that shows that it waits for a line, such as `/ # ` or `mysql> `.
PROMPT = re.compile(r"[#$>:?\]] $")
# A command that has printed this many times is assumed to keep printing.
ENDLESS_CHUNKS = 20


@dataclass
class _Printed:
    """How many items of the session's stdout and stderr have been printed."""

    out: int = 0
    err: int = 0


@dataclass
class _Progress:
    """How far a wait or a stream has come."""

    deadline_ns: int = 0
    is_over: bool = False
    seen: list[Obj | None] = field(default_factory=list)
    counts: dict[int, int] = field(default_factory=dict)
    printer: tuple[tuple[str, ...], Any, int] | None = None
    status: Obj | None = None
    # For a remote terminal: the unfinished last line, and the echo that is still to come.
    partial: str = ""
    echo: str = ""
    has_closed_input: bool = False
    # The number of messages since the last typed line.
    chunks: int = 0


class _ErrorList(list[str]):
    """A session's stderr, which remembers how much stdout preceded each message."""

    def __init__(self, session: Session) -> None:
        super().__init__(session.err)
        self.out, self.positions = session.out, dict[int, int]()

    def append(self, text: str) -> None:
        self.positions[len(self)] = len(self.out)
        super().append(text)


class TerminalConsole:
    """One run of kubectl. It serves as both the cluster and the console of kubectl's session."""

    def __init__(
        self, run: ProgramRun, cluster: ClusterLike, config: Kubeconfig, user: User
    ) -> None:
        self.console = self
        self.script: Script = run.script
        self.run, self.user, self.printed = run, user, run.call_once(_Printed)
        self.computer, self.cluster = get_computer(run.script), cluster
        self.kubeconfig, self.keep_config = config.data, config.save
        self.is_restricted = not identity.is_admin(user)
        self.files = TerminalFiles(run.script)
        self.session: Session | None = None

    def _begin(self, timeout_seconds: float = 0) -> _Progress:
        self.flush()
        deadline_ns = self.cluster.world.now + round(timeout_seconds * SECOND)
        return self.run.call_once(lambda: _Progress(deadline_ns))

    def _suspend(self, wait: Wait, deadline_ns: int | None = None) -> Suspended:
        """Register what wakes the command, and return the exception that suspends it."""
        self.flush()
        if deadline_ns is not None:
            seconds = (deadline_ns - self.cluster.world.now) / SECOND
            self.script.process.after(seconds, self.script.key)
        self.computer.add_wait(self.script, wait)
        return self.run.suspend()

    # The cluster.

    @property
    def now(self) -> datetime:
        return self.run.call_once(lambda: self.cluster.now)

    def request(self, method: str, path: str, body: Any = None, headers: Any = None) -> Response:
        response, token = self.run.call_once(lambda: self._send(method, path, body, headers))
        return response._replace(body=Stream(self.cluster, token)) if token else response

    def _send(self, method: str, path: str, body: Any, headers: Any) -> tuple[Response, int]:
        """Send a request, and return the response and the token of its stream, if it has one."""
        response = identity.send_as(self.user, self.cluster, method, path, body, headers)
        token = getattr(response.body, "token", 0)
        if not token:
            return response, 0
        connection = Wait(self.cluster, {token: 0})
        self.computer.open_streams.setdefault(self.script.key, []).append(connection)
        return response._replace(body=None), token

    # Output.

    def attach(self, session: Session) -> None:
        self.session, session.err = session, _ErrorList(session)

    def flush(self) -> None:
        """Print the output that no earlier run has printed."""
        if self.session is None:
            return
        errors = cast(_ErrorList, self.session.err)
        for place in range(self.printed.err, len(errors)):
            self._flush_stdout(errors.positions.get(place, 0))
            root = self.files.export_root
            self.script.write_error(errors[place].replace(root, "") if root else errors[place])
            self.printed.err += 1
        self._flush_stdout(len(self.session.out))

    def _flush_stdout(self, end: int) -> None:
        assert self.session is not None
        self.script.write("".join(self.session.out[self.printed.out : end]))
        self.printed.out = max(end, self.printed.out)

    def _print_directly(self, print_: Callable[..., None], *args: Any) -> None:
        """Show the output of a call that later runs will not repeat."""
        assert self.session is not None
        start = len(self.session.out)
        print_(*args)
        self.script.write("".join(self.session.out[start:]))
        del self.session.out[start:]

    # Waiting and following.

    def wait(
        self,
        kind: Kind,
        namespace: str,
        name: str,
        holds: Callable[[Obj | None], bool],
        timeout_seconds: float,
    ) -> bool:
        progress = self._begin(timeout_seconds)
        if any(holds(obj) for obj in progress.seen):
            return True
        if progress.is_over:
            return False
        namespace = namespace if kind.namespaced else ""
        obj = self.cluster.moment().find(kind, name, namespace)
        if progress.seen[-1:] != [obj]:
            progress.seen.append(obj)
            if holds(obj):
                return True
        progress.is_over = self.cluster.world.now >= progress.deadline_ns
        if progress.is_over:
            return False
        wait = Wait(self.cluster, watched=(kind, namespace, name), obj=obj)
        raise self._suspend(wait, progress.deadline_ns)

    def _take_messages(self, progress: _Progress, token: int) -> list[tuple[str, Obj]]:
        """Return the new messages of a stream. The last one of all has the type CLOSED."""
        messages = get_user_client(self.cluster).streams.get(token)
        if messages is None:
            return [("CLOSED", Obj())]
        start, progress.counts[token] = progress.counts.get(token, 0), len(messages)
        return messages[start:]

    def watch(self, path: str, headers: Any, printer: WatchPrinter, timeout_seconds: float) -> None:
        assert self.session is not None
        response = self.session.request_log.send("GET", path, None, headers)
        if not response.ok:
            raise ApiError(response.body)
        progress = self._begin(timeout_seconds)
        if progress.printer is not None:
            widest, printer.columns, printer.count = progress.printer
            printer.widest = list(widest)
        for type_, obj in self._take_messages(progress, response.body.token):
            if type_ == "ERROR":
                raise ApiError(obj)
            if type_ == "CLOSED":
                return
            if type_ != "BOOKMARK":
                self._print_directly(printer.add, type_, obj)
        progress.printer = (tuple(printer.widest), printer.columns, printer.count)
        wait = Wait(self.cluster, dict(progress.counts), is_endless=not timeout_seconds)
        if not timeout_seconds or self.cluster.world.now < progress.deadline_ns:
            raise self._suspend(wait, progress.deadline_ns if timeout_seconds else None)

    def follow_logs(self, logs: Sequence[tuple[Any, Callable[[str], None]]]) -> None:
        progress, open_streams = self._begin(), {}
        for stream, print_log in logs:
            for type_, message in self._take_messages(progress, stream.token):
                if type_ == "DATA" and message["channel"] == 1:
                    self._print_directly(print_log, _decode(message["data"]))
            if stream.token in get_user_client(self.cluster).streams and not stream.over:
                open_streams[stream.token] = progress.counts[stream.token]
        if open_streams:
            raise self._suspend(Wait(self.cluster, open_streams, is_endless=True))

    def listen_for_pod(self, pod: Obj, ports: Sequence[tuple[int, int]]) -> None:
        computer, key = self.computer, self.script.key
        if key in computer.results:
            raise make_command_error(str(computer.results[key]))
        self.run.call_once(
            lambda: network.forward_ports(self.script, self.cluster, self.user, pod, ports)
        )
        raise self._suspend(Wait(self.cluster, is_endless=True))

    # The keyboard.

    @property
    def has_tty(self) -> bool:
        return self.run.call_once(lambda: self.script.reads_terminal)

    def read_line(self) -> str:
        progress = self._begin()
        if not progress.is_over:
            line = self.script.take_line()
            if line is None:
                raise self._suspend(Wait(self.cluster, reads_input=True))
            progress.partial, progress.is_over = line, True
        return progress.partial

    def connect(self, stream: Any, *, stdin: bool, tty: bool) -> Any:
        progress, computer = self._begin(), self.computer
        if progress.is_over:
            return progress.status
        is_keyboard = stdin and tty and self.script.reads_terminal
        if is_keyboard and computer.remote is None:
            computer.remote = RemoteShell(self.script.key, accepts_typeahead=True)
        if stdin and not progress.has_closed_input:
            self._send_input(progress, stream, tty=tty)
        for type_, message in self._take_messages(progress, stream.token):
            progress.chunks += 1
            if type_ == "CLOSED":
                progress.is_over = True
            elif message["channel"] == 3:
                progress.status = message["data"]
            elif message["channel"] == 2:
                self.script.write_error(_decode(message["data"]))
            elif is_keyboard:
                self._show_remote_output(progress, _decode(message["data"]))
            else:
                self.script.write(_decode(message["data"]))
        if progress.is_over:
            self.script.write(progress.partial)
            computer.remote = None if is_keyboard else computer.remote
            return progress.status
        if is_keyboard and computer.remote is not None:
            is_ready = not progress.echo and PROMPT.search(progress.partial)
            computer.remote.prompt = progress.partial if is_ready else None
        wait = Wait(self.cluster, dict(progress.counts))
        wait.reads_input = stdin and not progress.has_closed_input
        wait.is_endless = progress.chunks > ENDLESS_CHUNKS
        raise self._suspend(wait)

    def _send_input(self, progress: _Progress, stream: Stream, *, tty: bool) -> None:
        script = self.script
        if script.reads_terminal and not tty and not self.computer.is_interactive:
            # The following lines of a script are commands, unless a prompt asks for them.
            text, progress.has_closed_input = "", True
        else:
            text, progress.has_closed_input = script.take_some(), not script.expects_input
        if tty and text:
            # The terminal has already shown the prompt and what was typed.
            progress.partial, progress.chunks = "", 0
            progress.echo += text.replace("\x03", "^C\n").replace("\x04", "")
        if tty and progress.has_closed_input:
            stream.write(f"{text}\x04")
        elif text or progress.has_closed_input:
            stream.write(text, end=progress.has_closed_input)

    def _show_remote_output(self, progress: _Progress, text: str) -> None:
        """Print complete lines. The rest is held back, because it may be a prompt."""
        text = text.replace("\r\n", "\n")
        if progress.echo and (text.startswith(progress.echo) or progress.echo.startswith(text)):
            text, progress.echo = text[len(progress.echo) :], progress.echo[len(text) :]
        elif progress.echo in text:
            text, progress.echo = text.replace(progress.echo, "", 1), ""
        text = self.computer.apply_clear(text)
        if "\n" not in text and PROMPT.search(text):
            self.script.write(progress.partial)
            progress.partial = ""
        lines, newline, progress.partial = (progress.partial + text).rpartition("\n")
        self.script.write(lines + newline)

    # The editor.

    def edit(self, text: str, form: str) -> tuple[str, str]:
        self.flush()
        path, job, editor = self.run.call_once(lambda: self._start_editor(text, form))
        if job in self.script.process.jobs:
            raise self._suspend(Wait(self.cluster, job=job))
        if self.run.call_once(lambda: self.script.ended.pop(job, 0)):
            raise make_command_error(f'there was a problem with the editor "{editor}"')
        return self.run.call_once(lambda: self.files.text(path) or ""), path

    def _start_editor(self, text: str, form: str) -> tuple[str, str, str]:
        """Run the editor on a new file, and return the path, the editor's job and its command."""
        path = f"/tmp/kubectl-edit-{self.computer.chance.randbelow(10**10)}.{form}"
        self.files.create_file(path, text)
        editor = self.files.get_variable("KUBE_EDITOR") or self.files.get_variable("EDITOR") or "vi"
        try:
            code = compile_script(f"{editor} {shlex.quote(path)}")
        except ShellSyntaxError:
            raise make_command_error(f'unable to launch the editor "{editor}"') from None
        return path, jobs.start_child(self.script, code), editor

    def remove_file(self, path: str) -> None:
        self.script.files.remove(path)


def _decode(data: bytes | str | None) -> str:
    return data.decode("utf-8", "surrogateescape") if isinstance(data, bytes) else data or ""
