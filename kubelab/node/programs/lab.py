"""kubelab's own images: servers and jobs whose delays and failures are set by environment
variables.

They exist for the exercises, much as `agnhost` exists for Kubernetes' tests.

See also: `docs/reference/images.md`.
"""

from __future__ import annotations

from typing import Any

from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.runtime.arguments import report_unused_arguments
from kubelab.node.runtime.process import Process, Program, Refuse, Unhandled
from kubelab.node.runtime.process_table import INIT_PID


class BadSetting(ValueError):
    """Raised when an environment variable has an invalid value."""


def read_number(process: Process, name: str, default: float | None = None) -> float | None:
    """Read a number of seconds or a count from the environment. Raises BadSetting."""
    text = process.env.get(name, "")
    if text in ("", "never"):
        return default
    try:
        return float(text)
    except ValueError:
        raise BadSetting(f'{name} must be a number, not "{text}"') from None


class LabProgram(Program):
    """The base class of kubelab's own images, which handles SIGTERM."""

    def start(self, process: Process) -> None:
        report_unused_arguments(process)
        try:
            self.begin(process)
        except BadSetting as error:
            process.log(str(error))
            process.exit(1)

    def begin(self, process: Process) -> None:
        """Run the image's own startup logic."""

    def timer(self, process: Process, name: str) -> None:
        if name == "terminate":
            process.exit(0)
        elif name == "crash":
            process.log("crashing")
            process.exit(1)

    def signal(self, process: Process, name: str) -> type[Unhandled] | None:
        # A stand-in also stops on the signal that its real image asks for.
        if name not in ("SIGTERM", process.config.stop_signal):
            return Unhandled
        if process.env.get("IGNORE_SIGTERM") == "true":
            return Unhandled if process.pid == INIT_PID else None
        process.log(f"received {name}")
        try:
            delay = read_number(process, "TERM_DELAY", 0) or 0
        except BadSetting:
            delay = 0
        if delay:
            process.after(delay, "terminate", goal="shut down")
        else:
            process.exit(0)
        return None


class HttpProgram(LabProgram):
    """`kubelab/http`: an HTTP server that can be configured to start late, fail or crash."""

    def begin(self, process: Process) -> None:
        self.port = int(read_number(process, "PORT", 8080) or 8080)
        self.fail_after = read_number(process, "FAIL_AFTER")
        self.recover_after = read_number(process, "RECOVER_AFTER")
        self.steady = self.fail_after is None
        # A load asks the server again only after it has run, so it must run when it changes.
        for name, seconds in (("fail", self.fail_after), ("recover", self.recover_after)):
            if seconds and not self.steady:
                process.after(seconds, name, background=True)
        crash_after = read_number(process, "CRASH_AFTER")
        start_delay = read_number(process, "START_DELAY", 0)
        if crash_after is not None:
            process.after(crash_after, "crash", goal="exit")
        if start_delay:
            process.after(start_delay, "listen", goal="start")
        else:
            self.timer(process, "listen")

    def timer(self, process: Process, name: str) -> None:
        if name == "listen":
            process.listen(self.port)
            process.log(f"listening on port {self.port}")
        else:
            super().timer(process, name)

    def is_failing(self, process: Process) -> bool:
        """Check whether the server currently responds to every path with status 500."""
        elapsed = process.elapsed_seconds()
        if self.fail_after is None or elapsed < self.fail_after:
            return False
        return self.recover_after is None or elapsed < self.recover_after

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        if not isinstance(payload, HttpRequest):
            return Refuse
        path = payload.path.partition("?")[0]
        if self.is_failing(process):
            return HttpResponse(500, "Internal Server Error\n")
        if path == "/":
            return HttpResponse(200, f"{process.pod_name}\n")
        if path in ("/healthz", "/ready"):
            return HttpResponse(200, "ok")
        if path == "/env":
            lines = [f"{key}={process.env[key]}\n" for key in sorted(process.env)]
            return HttpResponse(200, "".join(lines))
        return HttpResponse(404, "404 page not found\n")


class CrashProgram(LabProgram):
    """`kubelab/crash`: exits with EXIT_CODE after CRASH_AFTER seconds."""

    def begin(self, process: Process) -> None:
        self.code = int(read_number(process, "EXIT_CODE", 1) or 0)
        delay = read_number(process, "CRASH_AFTER", 0)
        if delay:
            process.after(delay, "crash", goal="exit")
        else:
            self.timer(process, "crash")

    def timer(self, process: Process, name: str) -> None:
        if name == "crash":
            process.log(f"exiting with code {self.code}")
            process.exit(self.code)
        else:
            super().timer(process, name)


class SleepProgram(LabProgram):
    """`kubelab/sleep`: runs forever."""


class JobProgram(LabProgram):
    """`kubelab/job`: runs for DURATION, then exits with EXIT_CODE, or with 1 if set to fail."""

    def begin(self, process: Process) -> None:
        self.code = int(read_number(process, "EXIT_CODE", 0) or 0)
        fail_times = int(read_number(process, "FAIL_TIMES", 0) or 0)
        if "FAIL_TIMES" in process.env:
            self.code = 1 if process.attempt < fail_times else 0
        fail_index = process.env.get("FAIL_INDEX")
        if fail_index and process.env.get("JOB_COMPLETION_INDEX") == fail_index:
            self.code = 1
        duration = read_number(process, "DURATION", 1)
        process.log(f"working for {duration:g}s")
        process.after(duration or 0, "done")

    def timer(self, process: Process, name: str) -> None:
        if name == "done":
            process.log("done" if self.code == 0 else f"failed with code {self.code}")
            process.exit(self.code)
        else:
            super().timer(process, name)
