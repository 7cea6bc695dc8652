"""Run the shell's programs that make requests as sequential code, by replaying them.

A command cannot block (see `sim/kernel.py`). When a program needs a response, it stops, and it is
run again from the beginning once the response arrives. Results from earlier runs are replayed
immediately.

Invariants: anything that could differ between runs or has side effects, including the clock,
randomness and files, must go through `call_once`. That includes output before the program's end.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple, TypeVar, cast

from kubelab.network.payloads import Exchange
from kubelab.node.programs.shell.language import control
from kubelab.sim.kernel import SECOND

T = TypeVar("T")
# The default timeout for a request.
TIMEOUT_SECONDS = 30.0


class Suspended(BaseException):
    """Raised to suspend a program. It is a BaseException so that other handlers do not catch it."""


class Sleep(NamedTuple):
    """A sleep that ends at a given time."""

    due_ns: int


class ProgramExit(Exception):
    """Raised to exit a program with a message on stderr."""

    def __init__(self, text: str, status: int = 1) -> None:
        super().__init__(text)
        self.status = status


class ProgramRun:
    """One run of a program, which replays the results of earlier runs."""

    def __init__(self, script: Any) -> None:
        self.script = script
        self.place = 0
        self.is_suspended = False

    @property
    def now(self) -> int:
        """The current time, in nanoseconds since 1970."""
        return int(self.call_once(lambda: self.script.process.now))

    def call_once(self, act: Callable[..., T], *args: Any) -> T:
        """Call a function on the first run, and replay its result on later runs."""
        if self.is_suspended:
            # A `finally` clause is running, but the program has not really ended.
            raise Suspended
        recorded = self.script.heard
        if self.place == len(recorded):
            recorded.append(act(*args))
        self.place += 1
        return cast(T, recorded[self.place - 1])

    def suspend(self) -> Suspended:
        """Return the exception that ends this run. The caller has arranged for the next one."""
        self.is_suspended = True
        return Suspended()

    def fetch(
        self,
        method: str,
        url: str,
        headers: tuple[tuple[str, str], ...] = (),
        body: str = "",
        certificate: str = "",
        seconds: float = TIMEOUT_SECONDS,
    ) -> Exchange:
        """Send an HTTP request and return the response."""
        if self.place == len(self.script.heard):
            self.script.pending = ("again", "again")
            self.script.process.runtime.ask(
                self.script.process,
                self.script.key,
                "curl",
                url,
                method,
                headers,
                body,
                seconds,
                True,
                "",
                certificate,
            )
            raise self.suspend()
        self.place += 1
        answer: Exchange = self.script.heard[self.place - 1]
        return answer

    def run_command(self, container_id: str, argv: tuple[str, ...]) -> Any:
        """Run a command in one of the node's containers and return the result."""
        script, recorded = self.script, self.script.heard
        if self.place == len(recorded):
            runtime = script.process.runtime
            answer = runtime.execute_command(
                runtime.containers[container_id], argv, runtime.name, script.key
            )
            if answer is None:
                script.pending = ("again", "again")
                raise self.suspend()
            recorded.append(answer)
        self.place += 1
        return recorded[self.place - 1]

    def sleep(self, seconds: float) -> None:
        """Suspend the program for the given number of seconds."""
        now = self.script.process.now
        nap = self.call_once(lambda: Sleep(now + round(seconds * SECOND)))
        if now < nap.due_ns:
            self.script.process.after((nap.due_ns - now) / SECOND, self.script.key)
            raise self.suspend()

    def poll_until(self, look: Callable[[], Any], seconds: float, every: float = 1.0) -> Any:
        """Poll `look` until it returns a true value or the timeout expires, and return its last
        result.

        Unsuccessful attempts are not recorded for replay.
        """
        recorded, began = self.script.heard, self.now
        start = self.place
        if start < len(recorded) and isinstance(recorded[start], Sleep):
            self.sleep(every)
            del recorded[start]
            self.place = start
        result = look()
        if result or self.now - began >= seconds * SECOND:
            return result
        del recorded[start:]
        self.place = start
        self.sleep(every)
        raise AssertionError("sleep() returned without suspending the program")


def run_program(script: Any, program: Callable[[ProgramRun], int]) -> Any:
    """Run a program until it exits or suspends, and return its exit code or AGAIN."""
    try:
        return program(ProgramRun(script))
    except Suspended:
        return control.AGAIN
    except ProgramExit as end:
        if str(end):
            script.error(str(end))
        return end.status
