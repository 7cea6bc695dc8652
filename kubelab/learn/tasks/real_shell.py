"""Practice in a terminal, with a served cluster, the learner's shell and helper commands.

One server and one kubeconfig are used for the whole session, and each item swaps in its own
cluster. All files live in one temporary folder, which is removed however the shell exits. If the
learner has written any, their working directory is first copied to the user's data directory.
"""

from __future__ import annotations

import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from kubelab.api.rest import Response
from kubelab.learn.packs.playing.stage import REPLACED_FOLDER, Stage
from kubelab.learn.packs.session import COMMANDS, PracticeSession
from kubelab.learn.tasks import rules, shell_client, shells
from kubelab.learn.tasks.task_commands import TaskCommands
from kubelab.sim.host import storage
from kubelab.sim.interface.escaping import escape_controls

PATH = "/kubelab/practice"
HELP = (
    "Commands: check · hint · next · back · again · solution · score · answer WORD · skip 5m · exit"
)
EXAM_HELP = "Commands: task · next · back · again · answer WORD · cause OBJECT · skip 5m · exit"
FILES_NOTICE = f"If a task's file replaces one of yours, yours is kept in {REPLACED_FOLDER}/."
# The folder in the user's data directory for the files of earlier sessions.
KEPT_FOLDER = "practice"
# The signals for termination and for a closed terminal.
TERMINATION_SIGNALS = (signal.SIGTERM, signal.SIGHUP) if hasattr(signal, "SIGHUP") else ()
# Keyboard signals, which are meant for the programs running in the shell.
KEYBOARD_SIGNALS = (signal.SIGINT, signal.SIGQUIT) if hasattr(signal, "SIGQUIT") else ()
# How long the shell has to exit after its terminal closes.
EXIT_TIMEOUT_SECONDS = 2


class Terminal:
    """A practice session in a terminal."""

    def __init__(self, sitting: PracticeSession, speed: float = 1.0) -> None:
        self.sitting, self.speed = sitting, speed
        sitting.changed = self.put
        self.folder = Path(tempfile.mkdtemp(prefix="kubelab-"))
        self.server: Any = None
        self.lock = threading.Lock()
        self._opened: set[str] = set()
        self._tasks: dict[int, TaskCommands] = {}
        # The files as the last handout left them, and whether the learner had changed any by then.
        self._handed_out: dict[Path, tuple[int, int]] = {}
        self._has_own_files = False
        # Whether the temporary folder must stay, because those files could not be copied.
        self._is_folder_needed = False
        try:
            self.put(sitting.stage)
            self._write_commands()
        except BaseException:
            self.end()
            raise

    # The served cluster.

    def put(self, stage: Stage) -> None:
        """Serve an item's cluster, and copy its files to the learner's folder."""
        # When the learner returns to a task or starts over, their edited files must survive.
        if not stage.has_handed_out:
            self._has_own_files |= _stat_files(self.work) != self._handed_out
            stage.hand_out(self.work, replaces=stage.item.id not in self._opened)
            self._handed_out = _stat_files(self.work)
            self._opened.add(stage.item.id)
        if self.server is None:
            config = str(self.folder / "kubeconfig")
            self.server = stage.cluster.serve(kubeconfig=config, speed=self.speed, served_by="")
            self.server.services[PATH] = self.handle_request
        else:
            self.server.cluster = stage.cluster
            # kubectl caches API discovery.
            shutil.rmtree(self.folder / "cache", ignore_errors=True)

    @property
    def work(self) -> Path:
        """The initial working directory of the learner's shell."""
        directory = self.folder / "practice"
        directory.mkdir(exist_ok=True)
        return directory

    # Helper commands.

    def _list_commands(self) -> list[str]:
        """Return the commands that any of the session's tasks has."""
        allowed = (word for one in self.sitting.entries for word in rules.list_allowed(one.item))
        return list(dict.fromkeys([*COMMANDS, *allowed]))

    def _write_commands(self) -> None:
        """Write a wrapper script for each command, and for kubectl if it is not installed."""
        server = self.server
        settings = {
            "host": "127.0.0.1",
            "port": server.port,
            "path": PATH,
            "token": server.token,
            "authority": server.authority.pem.decode(),
        }
        info = self.folder / "server.json"
        info.write_text(json.dumps(settings), "utf-8")
        info.chmod(0o600)
        bin_ = self.folder / "bin"
        bin_.mkdir()
        python = shlex.quote(sys.executable)
        program = f"{python} -I -S {shlex.quote(shell_client.__file__)} {shlex.quote(str(info))}"
        for name in self._list_commands():
            _write_script(bin_ / name, f'{program} {name} "$@"')
        # In a terminal, `ssh` can open an interactive shell.
        kubelab = shlex.join(shells.build_kubelab_command())
        _write_script(bin_ / "ssh", f'{kubelab} ssh "$@"')
        _write_script(bin_ / "k", 'kubectl "$@"')
        if shutil.which("kubectl") is None:
            _write_script(bin_ / "kubectl", f'{kubelab} kubectl "$@"')

    def handle_request(self, body: bytes) -> Response:
        """Handle a request from one of the helper commands."""
        asked = json.loads(body)
        # Hold the clock, because the forks used for grading share state with the cluster.
        with self.lock, self.sitting.stage.cluster.lock:
            output, status = self.run_command(
                asked["words"], asked.get("stdin", ""), is_typed=asked.get("typed", False)
            )
        return Response(200, body=json.dumps({"text": output, "status": status}))

    def run_command(
        self, words: list[str], stdin: str, *, is_typed: bool = False
    ) -> tuple[str, int]:
        """Run a command and return its output and exit status."""
        name, *rest = words
        if name not in self._list_commands():
            return escape_controls(f"error: unknown command {name!r}"), 1
        if name not in (*COMMANDS, *rules.list_allowed(self.sitting.item)):
            return f"error: {name} is not allowed in this task", 1
        task = self._tasks.setdefault(self.sitting.at, TaskCommands(self.sitting))
        # A script cannot read a warning and ask again.
        task.warns_first = is_typed
        try:
            return task.run_typed(name, [shlex.join(rest)] if name == "etcdctl" else rest, stdin)
        except Exception as error:
            # A traceback would not help the learner, and the session should continue.
            return escape_controls(f"error: {error}"), 1

    # The shell.

    @property
    def settings(self) -> dict[str, str]:
        """The environment variables that point a shell at the cluster and helper commands."""
        return {
            "KUBECONFIG": self.server.kubeconfig,
            "KUBECACHEDIR": str(self.folder / "cache"),
            # A shell prompt that runs Git must not treat the pack's files as a bare repository.
            "GIT_CONFIG_PARAMETERS": "'safe.bareRepository=explicit'",
            "PATH": f"{self.folder / 'bin'}{os.pathsep}{os.environ.get('PATH', os.defpath)}",
        }

    def paste(self, text: str, limit_seconds: float = 120) -> tuple[int, str]:
        """Run text in a shell as if it were pasted, and return its exit status and output."""
        command, environment = ["sh", "-e", "-c", text], {**os.environ, **self.settings}
        try:
            ended = subprocess.run(
                command,
                env=environment,
                cwd=self.work,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                check=False,
                timeout=limit_seconds,
            )
        except subprocess.TimeoutExpired:
            return 1, f"timed out after {limit_seconds:.0f} s"
        return ended.returncode, ended.stdout

    def run(self, signals: list[int]) -> None:
        """Open the shell and wait for it to exit. `signals` collects the signals received."""
        command, environment = shells.prepare_shell_command(self.folder, self.settings)
        commands = EXAM_HELP if self.sitting.exam else HELP
        sys.stdout.write(f"{self.sitting.task().plain()}\n\n{commands}\n{FILES_NOTICE}\n")
        sys.stdout.flush()
        shell = subprocess.Popen(command, env=environment, cwd=self.work)
        _wait_for_shell(shell, signals, self.watch_deadline)
        # A closed terminal can signal more than once, even after Python has removed its handlers at
        # shutdown. The signals cannot be ignored any earlier, because the shell would inherit that.
        for number in (*KEYBOARD_SIGNALS, *TERMINATION_SIGNALS):
            signal.signal(number, signal.SIG_IGN)

    def watch_deadline(self) -> None:
        """Tell the learner when the time is up, whatever they are typing."""
        with self.lock:
            if not self.sitting.is_deadline_due:
                return
            with self.sitting.stage.cluster.lock:
                notice = self.sitting.announce_deadline().plain()
        # The shell or an editor may have put the terminal into raw mode, or it may be gone.
        with suppress(OSError):
            sys.stdout.write(f"\r\n{notice}\r\n")
            sys.stdout.flush()

    def keep_files(self) -> Path | None:
        """Copy the learner's files out of the temporary folder, and return where they are."""
        if not self._has_own_files and _stat_files(self.work) == self._handed_out:
            return None
        try:
            parent = storage.get_data_folder() / KEPT_FOLDER
            parent.mkdir(parents=True, exist_ok=True)
            day = f"{self.sitting.began:%Y-%m-%d}-" if self.sitting.began else ""
            # Only its owner can read this folder, which matters because tasks create keys.
            kept = Path(tempfile.mkdtemp(prefix=day, dir=parent))
            shutil.copytree(self.work, kept / "files", symlinks=True)
        except OSError:
            self._is_folder_needed = True
            return self.work
        return kept / "files"

    def end(self) -> None:
        """Stop the server and remove the temporary folder."""
        if self.server is not None:
            self.server.stop()
        if not self._is_folder_needed:
            shutil.rmtree(self.folder, ignore_errors=True)


def _stat_files(folder: Path) -> dict[Path, tuple[int, int]]:
    """Return the size and the modification time of each file below a folder."""
    statuses = {}
    for path in folder.rglob("*"):
        with suppress(OSError):
            if path.is_file():
                status = path.stat()
                statuses[path] = status.st_size, status.st_mtime_ns
    return statuses


def _wait_for_shell(
    shell: subprocess.Popen[bytes], signals: list[int], on_poll: Callable[[], None]
) -> None:
    """Wait for the shell to exit, and terminate it if the terminal closes."""
    while True:
        try:
            shell.wait(0.2)
            return
        except subprocess.TimeoutExpired:
            if any(number in TERMINATION_SIGNALS for number in signals):
                break
        on_poll()
    shell.send_signal(signal.SIGHUP)
    try:
        shell.wait(EXIT_TIMEOUT_SECONDS)
    except subprocess.TimeoutExpired:
        shell.kill()
        shell.wait()


def _write_script(path: Path, line: str) -> None:
    path.write_text(f"#!/bin/sh\nexec {line}\n", "utf-8")
    path.chmod(0o700)
