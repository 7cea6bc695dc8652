"""The main loop of the background process.

Commands run one at a time, each in the thread of its connection. A command is canceled when its
client leaves, or when `kubelab stop` arrives. The main thread keeps the open ports up to date,
saves the running clusters periodically, and ends the process when it is idle.
"""

from __future__ import annotations

import contextlib
import errno
import json
import os
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from kubelab.api.formats import manifests
from kubelab.cli.background import commands, served
from kubelab.cli.background.client import VERSION
from kubelab.cli.background.home import Home
from kubelab.cli.background.workstation import HostWorkstation
from kubelab.sim.host import storage
from kubelab.sim.running.interrupts import Canceled, cancel_when
from kubelab.tools import standins
from kubelab.tools.serve import clock, signals
from kubelab.tools.serve.control import ControlServer
from kubelab.tools.serve.server import STOPPING

TICK_SECONDS = 0.1
LOCK_SECONDS = 2
SAVE_SECONDS = 20
# Commands get this much time between two saves, however slow those are.
MIN_SAVE_PAUSE_SECONDS = 5
# How often to look for served clusters whose process has died.
CLEANUP_SECONDS = 0.5
# How long an idle process waits for the next command of a lab sheet.
IDLE_SECONDS = 20
MAX_FILE_BYTES = 1_000_000
# The exit status that a shell reports after Ctrl-C.
EXIT_CANCELED = 130

Json = dict[str, Any]


class StdinNeeded(Exception):
    """The command reads standard input, so the client has to repeat the request with it."""


class HostFiles:
    """The learner's real files, relative to the working directory of a command."""

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder)

    def read_text(self, path: str) -> str:
        file = self.folder / path
        if not file.exists():
            raise FileNotFoundError(errno.ENOENT, "no such file or directory", path)
        if not file.is_file() or file.stat().st_size > MAX_FILE_BYTES:
            raise ValueError(
                f"{path} must be a regular file of at most {MAX_FILE_BYTES // 10**6} MB"
            )
        return manifests.decode_file(file.read_bytes())

    def write_text(self, path: str, text: str) -> None:
        file = self.folder / path
        if file.exists() and not file.is_file():
            raise ValueError(f"{path} is not a regular file")
        file.write_bytes(text.encode("utf-8", "surrogateescape"))

    @contextlib.contextmanager
    def open_folder(self, path: str) -> Iterator[Path]:
        if not (self.folder / path).is_dir():
            raise FileNotFoundError(errno.ENOENT, "no such folder", path)
        yield self.folder / path


class BackgroundProcess:
    def __init__(self, home: Home) -> None:
        self.home = home
        self.workstation = HostWorkstation(home)
        self.workstation.on_waiting = self._save_if_due
        # Held while a command runs or the state is saved.
        self.lock = threading.Lock()
        self.is_exiting = False
        self.last_command = time.monotonic()
        self.next_save = time.monotonic() + SAVE_SECONDS

    def run(self) -> None:
        home, workstation = self.home, self.workstation
        workstation.stop_signals = signals.collect_signals(signal.SIGINT, signal.SIGTERM)
        has_crashed = home.address_file.exists()
        home.address_file.unlink(missing_ok=True)
        notices = workstation.state.load()
        if has_crashed:
            saves = workstation.state.describe_saves()
            workstation.notices.append(
                "the background process ended unexpectedly, so its clusters are stopped. Starting "
                f"one restores the state that was saved last{saves and f' ({saves})'}. "
                f"The log is in {home.log_file}."
            )
        workstation.notices += notices
        server = ControlServer(self.handle_request)
        address = {
            "pid": os.getpid(),
            "port": server.port,
            "token": server.token,
            "authority": server.authority.pem.decode(),
        }
        storage.write_file(home.address_file, json.dumps(address), storage.PRIVATE)
        self.last_command = time.monotonic()
        try:
            self._run_until_idle(workstation.stop_signals)
        finally:
            with self.lock:
                self.is_exiting = workstation.is_unattended = True
                for local in workstation.list_running():
                    with self._log_errors():
                        workstation.stop_cluster(local)
                unsaved = workstation.list_running()
                for local in unsaved:
                    with self._log_errors():
                        workstation.detach(local)
            server.stop()
            workstation.close()
        # A leftover file makes the next process say that it restores an earlier state.
        if not unsaved:
            home.address_file.unlink(missing_ok=True)

    def _run_until_idle(self, stop_signals: list[int]) -> None:
        """Do the periodic work. The process also ends if its folder is deleted."""
        next_cleanup = 0.0
        revisions: list[int] = []
        while not (stop_signals or self.is_exiting) and self.home.address_file.exists():
            began = time.thread_time()
            with self._log_errors():
                if engine := self.workstation.engine:
                    clock.follow_wall_clock(engine.cluster, TICK_SECONDS)
                clusters = [*self.workstation.list_running(), *([engine.local] if engine else [])]
                current = [local.get_revision() for local in clusters]
                if current != revisions:
                    revisions = current
                    self.workstation.update_ports()
            time.sleep(min(max(TICK_SECONDS, 5 * (time.thread_time() - began)), 1))
            if self.lock.acquire(blocking=False):
                try:
                    if time.monotonic() >= next_cleanup:
                        next_cleanup = time.monotonic() + CLEANUP_SECONDS
                        with self._log_errors():
                            self.workstation.registry.clean_up(is_unattended=True)
                    self._save_if_due()
                    if time.monotonic() - self.last_command > IDLE_SECONDS and self._is_idle():
                        self.is_exiting = True
                finally:
                    self.lock.release()

    def _save_if_due(self) -> None:
        """Save the running clusters. The caller holds the lock, and may be a command that waits."""
        began = time.monotonic()
        if began < self.next_save:
            return
        for local in self.workstation.list_running():
            # A cluster that is still being created is saved when its command ends.
            if local.context in self.workstation.state.private:
                with self._log_errors():
                    self.workstation.state.save_cluster(local)
        self.next_save = max(began + SAVE_SECONDS, time.monotonic() + MIN_SAVE_PAUSE_SECONDS)

    def _is_idle(self) -> bool:
        engine = self.workstation.engine
        has_containers = engine is not None and any(map(engine.is_running, engine.containers))
        return not (has_containers or self.workstation.list_running())

    @contextlib.contextmanager
    def _log_errors(self) -> Iterator[None]:
        """Log an error, such as a full disk, instead of ending all clusters because of it."""
        try:
            yield
        except Exception as error:
            notice = f"the background process had an error ({error}); see {self.home.log_file}."
            if notice not in self.workstation.notices:
                traceback.print_exc()
                self.workstation.notices.append(notice)

    def handle_request(self, request: Json, get_disconnection: Callable[[], str]) -> Json:
        """Run one command. Raises LookupError or TypeError if the request is malformed."""
        argv, workstation = tuple(map(str, request["argv"])), self.workstation
        if argv[:2] != ("kubelab", "stop"):
            return self._run_command(
                argv,
                request,
                lambda: STOPPING if workstation.is_stop_requested() else get_disconnection(),
            )
        workstation.stop_requests.append(argv)
        try:
            return self._run_command(argv, request, lambda: "")
        finally:
            workstation.stop_requests.pop()

    def _run_command(
        self, argv: tuple[str, ...], request: Json, get_cancel_reason: Callable[[], str]
    ) -> Json:
        workstation = self.workstation
        if argv[0] not in (*standins.COMMANDS, "kubelab"):
            raise LookupError(argv[0])

        def read_stdin() -> str:
            if "stdin" not in request:
                raise StdinNeeded
            return str(request["stdin"])

        invocation = standins.Invocation(
            argv, HostFiles(request["cwd"]), dict(request["env"]), read_stdin
        )
        with self.lock:
            if self.is_exiting:
                return {"retry": True}
            workstation.client_kubeconfigs = request.get("kubeconfigs") or [request["kubeconfig"]]
            workstation.client_folder = request["cwd"]
            was_idle, result = self._is_idle(), standins.Result(1)
            with self._log_errors():
                workstation.registry.clean_up()
                try:
                    run = commands.TOOL.run if argv[0] == "kubelab" else standins.run
                    with cancel_when(get_cancel_reason):
                        result = served.try_standin(workstation, invocation) or run(
                            workstation, invocation
                        )
                except Canceled as error:
                    result = standins.Result(EXIT_CANCELED, stderr=f"{error}\n")
                except StdinNeeded:
                    return {"needs_stdin": True}
                workstation.update_ports()
                workstation.save_after_command()
            self.last_command = time.monotonic()
            self.is_exiting = self._is_idle() and (argv[0] == "kubelab" or not was_idle)
            notices, workstation.notices = workstation.notices, []
            notices += workstation.registry.take_notices()
        handoff = result.handoff
        return {
            "status": result.status,
            "stdout": result.stdout,
            "stderr": "".join(f"kubelab: {notice}\n" for notice in notices) + result.stderr,
            "handoff": handoff and [type(handoff).__name__, *handoff],
            "is_exiting": self.is_exiting,
            "version": VERSION,
        }


def main() -> int:
    """Run the process, unless another one already does."""
    home, deadline = Home(), time.monotonic() + LOCK_SECONDS
    # A client also takes the lock for a moment, to see whether the process is running.
    while (lock := home.try_lock()) is None:
        if time.monotonic() > deadline:
            return 0
        time.sleep(TICK_SECONDS / 10)
    with lock:
        sys.stderr.write(f"{clock.wall_clock():%Y-%m-%d %H:%M:%S} process {os.getpid()} started\n")
        BackgroundProcess(home).run()
    return 0
