"""A running shell script: its instruction index, its variables and what it is waiting for.

`run` executes instructions until the script ends or has to wait, for example for `sleep` or the
network. The caller then calls `resume` with the status of that operation, or `supplied` when more
input has arrived. A script is either a container's main process (`program.py`) or an exec session
(`exec_session.py`).
"""

from __future__ import annotations

import shlex
from abc import ABC, abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from kubelab.api.regexp.backtracking import MatchLimitError
from kubelab.node.programs.shell.language import control, endless, jobs, process_tree
from kubelab.node.programs.shell.language.arithmetic import InvalidArithmetic
from kubelab.node.programs.shell.language.instructions import (
    BUILTINS,
    Code,
    get_literal_words,
    is_counting,
    is_endless_command,
    relocate,
)
from kubelab.node.programs.shell.language.invocation import build_environment
from kubelab.node.programs.shell.language.lexer import ShellSyntaxError, UnsupportedSyntax, Word
from kubelab.node.programs.shell.language.operands import ENDLESS_DEVICES
from kubelab.node.programs.shell.language.parser import Assignment, compile_script
from kubelab.node.programs.shell.language.process_tree import ShellProcess
from kubelab.node.programs.shell.language.steps import InstructionsMixin
from kubelab.node.programs.shell.language.streams import ERR, OutOfMemory
from kubelab.node.programs.shell.language.variables import ExpansionError, SavedVariable
from kubelab.node.runtime import gaps
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.files import DEFAULT_UMASK, DiskFull
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.node.runtime.process import Process, Program
from kubelab.node.runtime.process_table import MAIN
from kubelab.node.runtime.server_process import ServerProcess
from kubelab.node.runtime.sessions import INTERNAL_ERROR, SentRequest
from kubelab.sim.records.internal_errors import InternalError

# A container's scripts run this many instructions together, and then have to let time pass.
MAX_INSTRUCTIONS = 20_000
# A loop that will end gets as many again after a short time, up to a number of times.
FULL_SLICE_SECONDS, MAX_FULL_SLICES = 0.1, 20
# Any other loop then keeps one thread busy, and runs this many instructions each second so that it
# still notices signals and changed files.
BUSY_SLICE = 100
# Scripts can finish a short slice after a busy job has used up the instructions, up to this total.
MAX_OVERDRAFT = 2_000
# The exit status of a command that `timeout` has ended.
TIMED_OUT = 124
# The exit status of a script whose client has disconnected (SIGHUP).
HUNG_UP = 129

# The nesting depth of functions and sourced files at which a real shell overflows its stack.
MAX_CALL_DEPTH = 1_000
SEGMENTATION_FAULT = 139

# A loop with more iterations than this is periodic, and the simulation does not wait for it.
PERIODIC_LOOP_ITERATIONS = 20


# The tables that a subshell inherits, and whose changes its parent does not see.
SCOPE_TABLES = (
    "variables",
    "arrays",
    "attributes",
    "exported",
    "hidden",
    "options",
    "functions",
    "aliases",
    "traps",
)


class StackOverflow(Exception):
    """Raised when calls are nested more deeply than MAX_CALL_DEPTH."""


class PromptState(NamedTuple):
    """Where an interactive shell waits for a command, and the sizes of its stacks at that point."""

    at: int
    size: int
    depth: int
    frames: int
    shells: int


@dataclass
class CallFrame:
    """The return address and saved state of a nested shell, a function call or a sourced file.

    Attributes:
        kind: `shell`, `function` or `source`.
        at: The instruction at which the caller continues.
        size: The length of the code before the callee was spliced in.
        frames: The number of redirection frames that belong to the caller.
        depth: The caller's nesting depth.
        saved: The attributes of the script to restore on return.
        variables: The local and temporary variables to restore on return.
        parameters: The caller's positional parameters, if the callee has its own.
    """

    kind: str
    at: int
    size: int
    frames: int
    depth: int
    saved: dict[str, Any]
    variables: dict[str, SavedVariable] = field(default_factory=dict)
    parameters: list[str] | None = None


class Script(InstructionsMixin, ABC):
    """A running script. `status` is the exit status of the last command.

    A subclass supplies the commands (see `dispatch.py`).
    """

    max_instructions = MAX_INSTRUCTIONS
    # Whether a pipeline waits for its stages. Otherwise, they stop together with their reader.
    waits_for_stages = True
    # Whether any loop may keep the CPU busy. Otherwise, only one such as `while true` may.
    allows_busy_loops = True
    # The runtime sets this, so that a saved cluster can hold a request that is still pending.
    last_request: SentRequest | None = None

    def __init__(self, code: Code, key: str) -> None:
        super().__init__()
        self.code = code
        # Identifies the script in its container, so that timers and responses can be routed to it.
        self.key = key
        # The script's own process and the shells that are nested in it, and the innermost one.
        self.current = ShellProcess()
        self.nesting = [self.current]
        # The PIDs of the foreground command if it has one, of the script's parent, and of a job's
        # shell (`$$`).
        self.child = self.parent_pid = self.shell_pid = 0
        self.origin = MAIN
        # The program that the script waits for.
        self.server: ServerProcess | None = None
        # The signals that end a process at the next instruction, each with the PID and whether
        # the EXIT trap runs.
        self.fatal_signals: list[tuple[int, str, bool]] = []
        self.is_executing = False
        self.done = False
        self.waiting = False
        # Whether the script is waiting for an interactive line of input.
        self.paused = False
        # The prompt of the innermost interactive shell, if there is one.
        self.prompt_state: PromptState | None = None
        self.umask = DEFAULT_UMASK
        self.aliases: dict[str, str] = {}
        # The aliases that are being expanded, with the depth at which each was found.
        self.expanding: dict[str, int] = {}
        # The previous values of the variables that are assigned only for the current command.
        self.before: dict[str, SavedVariable] = {}
        self.shells: list[CallFrame] = []
        # The nesting depth of functions, sourced files and other spliced code.
        self.depth = 0
        # The depth of the command whose status is being tested. `set -e` is ignored inside it.
        self.tested_depth: int | None = None
        # The job keys of the earlier stages of each pipeline, by its frame count.
        self.stages: dict[int, list[str]] = {}
        self.traps: dict[str, Code] = {}
        # For a job: the script and the shell that have started it, and how deeply it is nested.
        self.parent: Script | None = None
        self.owner: ShellProcess | None = None
        self.job_depth = 0
        # Whether the jobs that descend from this script have multiplied until one failed to start.
        self.has_fork_bomb = False
        # The text of a background job, and its number in the output of `jobs`.
        self.source, self.job_number = "", 0
        # The jobs of the current command, and the background jobs that write to a pipe or `$(…)`.
        self.helpers: dict[str, Script] = {}
        self.writers: dict[str, None] = {}
        # The jobs that the script still waits for, whether one of them is enough (`wait -n`), and
        # the one whose status it takes.
        self.awaited: dict[str, None] = {}
        self.awaits_any, self.status_key = False, ""
        self.ended: dict[str, int] = {}
        # Whether an unknown command is assumed to be one of the image's own.
        self.lenient = False
        # The files being followed, and how much of each has been read.
        self.followed: dict[str, int] = {}
        # The current or most recent command.
        self.foreground: tuple[str, ...] = ()
        # Whether the current command has its own redirection frame.
        self.framed = False
        # The command that is waiting for the network, and the arguments needed to print its result.
        self.pending: tuple[str, ...] = ()
        # The command that is waiting for more input.
        self.reading: tuple[str, ...] = ()
        # The size of the input that it has left unread, and whether more was expected.
        self.unread = (0, True)
        # The command to call again, and the responses that it has received so far.
        self.again: tuple[str, ...] = ()
        self.heard: list[Any] = []
        # The size of the next slice, if the script is in a busy loop, and how many were full.
        self.spinning = self.full_slices = 0
        # When the current sleep ends.
        self.wake_ns = 0
        # When `timeout` ends the busy command that it runs, and the number of shells outside it.
        self.deadline: tuple[int, int] | None = None
        # Whether the current wait ends at that deadline.
        self.expires = False
        self.process: Process = None  # type: ignore[assignment]  # set by the first run

    def inherit(self, parent: Script) -> None:
        """Copy the variables, settings and output streams of the shell that starts this job."""
        for name in (*SCOPE_TABLES, "slots"):
            setattr(self, name, dict(getattr(parent, name)))
        self.traps = process_tree.get_ignored_signals(parent.traps)
        self.status, self.is_session = parent.status, False
        self.view, self.shell, self.lenient = parent.view, parent.shell, parent.lenient
        self.output, self.errors, self.captures = parent.output, parent.errors, parent.captures
        self.typed, self.tty, self.umask = parent.typed, parent.tty, parent.umask
        self.frames = [parent.frames[-1]._replace(inputs=1, source="")]
        self.tested_depth = None if parent.tested_depth is None else -1
        self.expanding = {name: -1 for name, at in parent.expanding.items() if at < parent.depth}

    @abstractmethod
    def has_command(self, name: str) -> bool:
        """Check whether the container has a command with this name."""

    @abstractmethod
    def run_command(self, argv: list[str]) -> Any:
        """Run a function or a command, and return its exit code, WAIT, READ or AGAIN."""

    # Execution.

    def begin(self, process: Process, origin: str = MAIN) -> None:
        """Add the script to a container as its main process, or as a command beside it."""
        self.process, self.origin = process, origin
        process.shells[self.key] = self
        if origin == MAIN:
            self.nesting[0].pid = process.pid
        process_tree.register(self)

    def run(self, limit: int = 0) -> None:
        """Run until the script ends or has to wait."""
        process = self.process
        if not process.run_depth:
            process.steps_left = limit or MAX_INSTRUCTIONS
        process.run_depth += 1
        try:
            self._run_instructions(limit or self.max_instructions)
        finally:
            process.run_depth -= 1
        if self.waiting and not (self.done or process.exited or self.server):
            process_tree.register_waiting(self)
            jobs.supply_input(self)

    def _run_instructions(self, limit: int) -> None:
        process, count = self.process, 0
        while not (self.done or process.exited):
            if self.fatal_signals:
                self._execute(process_tree.end_process, self, *self.fatal_signals.pop(0))
            elif self.has_broken_pipe and self.server is None:
                self.finish(control.BROKEN_PIPE)
            elif self.waiting:
                return
            elif process.steps_left <= 0 and self._must_yield(count, limit):
                self._yield()
                return
            else:
                count += 1
                process.steps_left -= 1
                if caught := self.current.caught:
                    self._execute(self.splice, (*caught.pop(0), ("status", self.status)))
                name, *operands = self.code[self.at] if self.at < len(self.code) else ("end",)
                self.at += 1
                self._execute(getattr(self, f"do_{name}"), *operands)

    def _must_yield(self, count: int, limit: int) -> bool:
        """Check whether the script has to stop, once the shared instructions are used up."""
        if self.allows_busy_loops:
            return count >= min(limit, BUSY_SLICE) or self.process.steps_left <= -MAX_OVERDRAFT
        return count >= (min(limit, MAX_INSTRUCTIONS) if self.endless else limit)

    def _yield(self) -> None:
        """Let time pass before the next slice, or end the script where that is not allowed."""
        root, process = self, self.process
        while root.parent is not None:
            root = root.parent
        if self.allows_busy_loops and root.full_slices < MAX_FULL_SLICES and self._will_end():
            root.full_slices += 1
            self.waiting, self.spinning = True, MAX_INSTRUCTIONS
            control.keep_busy(self, seconds=FULL_SLICE_SECONDS, is_awaited=True)
        elif (self.allows_busy_loops or self.endless) and process.container_id != "host":
            # Busy jobs share a slice, so that more of them do not slow the simulation down.
            self.waiting, self.spinning = True, max(BUSY_SLICE // (len(process.busy) + 1), 10)
            control.keep_busy(self, seconds=1, is_awaited=False)
        else:
            self.error("sh: the script never sleeps or exits; check for an infinite loop")
            self.crash(137)

    def _will_end(self) -> bool:
        """Check whether the loops that keep the script busy work through a list or a count."""
        return not any(
            step[0] == "loop"
            and step[1] in self.slots
            and self.passes.get(step[1], 0) > PERIODIC_LOOP_ITERATIONS
            and (step[2] or not is_counting(self.code[at + 1]))
            for at, step in enumerate(self.code)
        ) and (self.sink is None or self.parent is None or self.parent._will_end())

    def _execute(self, action: Any, *operands: Any) -> None:
        """Carry out one step, and handle the errors that end a script."""
        # Scripts share their files, so a mask applies only while its own script runs.
        files, was_executing = self.files, self.is_executing
        outer_umask, files.umask, self.is_executing = files.umask, self.umask, True
        try:
            action(*operands)
        except DiskFull as error:
            # Stderr may be redirected to a file, which cannot grow either.
            self._emit(ERR, f"kubelab: {error}\n")
            self.crash(1)
        except ExpansionError as error:
            self.fail(f"sh: {error}")
        except InvalidArithmetic as error:
            self.fail(f"sh: {error}" if self.shell == "bash" else "sh: arithmetic syntax error")
        except ZeroDivisionError:
            self.fail("sh: division by 0" if self.shell == "bash" else "sh: divide by zero")
        except StackOverflow:
            self.error("Segmentation fault")
            self.crash(SEGMENTATION_FAULT)
        except MatchLimitError as error:
            self.error(f"sh: {error}")
            self.crash(137)
        except (OutOfMemory, RecursionError):
            self.error("sh: out of memory")
            self.crash(137)
        except Exception as exception:
            if self.process.files.disk.runtime is None:
                # The terminal and an image's build are not part of the simulation.
                raise
            runtime, command = self.process.runtime, "".join(self.foreground[:1]) or self.shell
            self.end_crashed(runtime.record_crash(self.process.container_id, command, exception))
        finally:
            files.umask, self.is_executing = outer_umask, was_executing

    @property
    def pid(self) -> int:
        """The PID of the script's outermost process."""
        return self.nesting[0].pid

    @property
    def is_interactive(self) -> bool:
        """Whether the script is a shell that reads its commands one at a time."""
        return self.prompt_state is not None

    def fail(self, message: str) -> None:
        """Report an error that exits the innermost shell, unless that shell is interactive."""
        self.error(message)
        status = 1 if self.shell == "bash" else 2
        prompt = self.prompt_state
        if prompt and not any(call.kind == "shell" for call in self.shells[prompt.shells :]):
            self.abort(status)
        else:
            self.leave(status)

    def crash(self, status: int) -> None:
        """End the script because it has exceeded a limit. An interactive shell survives."""
        if self.is_interactive:
            self.abort(status)
        else:
            self.finish(status)

    def end_crashed(self, error: InternalError) -> None:
        """End the script, because kubelab has failed to run its current command."""
        root, process = self, self.process
        while root.parent is not None:
            root = root.parent
        if self.origin == MAIN and process.has_process_tree and not root.is_interactive:
            process.runtime.exit_crashed(process, error)
        else:
            process.files.record_refusal(Cause.INTERNAL_ERROR, error.program)
            self.write_notice(f"{error.log_line}\n")
            self.crash(INTERNAL_ERROR)

    def run_typed(self, text: str) -> None:
        """Run a command in an interactive shell that is waiting for one."""
        try:
            code = compile_script(text)
        except ShellSyntaxError as problem:
            self.error(f"sh: {problem}")
            self.status = 2
            return
        self.paused = self.waiting = self.endless = False
        self.passes = {}
        self.splice(code)
        self.run()

    def end_input(self) -> None:
        """Exit the interactive shell that is waiting for a command, because its input has ended."""
        self.paused = self.waiting = False
        self._execute(self.leave, self.status)
        self.run()

    def abort(self, status: int) -> None:
        """Abandon the current command of an interactive shell, and wait for the next one."""
        self.end_command(status)
        prompt = self.prompt_state
        assert prompt is not None
        while len(self.shells) > prompt.shells:
            self.back(status)
        while len(self.frames) > prompt.frames:
            self.restore()
        self.code, self.at, self.depth = self.code[: prompt.size], prompt.at, prompt.depth
        self.deadline, self.endless, self.current.is_replaced = None, False, False
        self.paused = self.waiting = True

    def end_command(self, status: int) -> None:
        """End the current command, whatever it waits for."""
        self.process.stop_timer(self.key)
        if self.server is not None:
            server, self.server = self.server, None
            server.caller = None
            server.stop(status)
        self.waiting, self.spinning, self.expires = False, 0, False
        self.pending = self.reading = self.again = ()
        self.followed, self.awaited = {}, {}
        self._complete(status)

    def proceed(self, status: int) -> None:
        """Continue after the jobs or the server that the script has waited for."""
        self._cancel_deadline_timer()
        self.resume(status)

    def _set_deadline_timer(self) -> None:
        """Let `timeout` end a wait that has no timer of its own."""
        if self.deadline is not None and self.key not in self.process.timers:
            control.suspend_script(self, control.FOREVER_SECONDS)

    def _cancel_deadline_timer(self) -> None:
        if self.expires:
            self.expires = False
            self.process.stop_timer(self.key)

    def resume(self, status: int) -> None:
        """Continue after the awaited operation has finished, or after a followed file has grown."""
        spinning, self.spinning = self.spinning, 0
        expires, self.expires = self.expires, False
        if expires and not self.done:
            self.time_out()
        elif spinning:
            self.waiting = False
            self.run(spinning)
        elif self.followed:
            self._write_appended()
        elif self.again and not self.done:
            self._execute(self.call, list(self.again))
            self.run()
        elif self.waiting and not self.done:
            self.waiting = False
            self._complete(status)
            self.run()

    def _write_appended(self) -> None:
        """Write any text that has been appended to the files that `tail -f` is following."""
        for path, seen in self.followed.items():
            text = self.files.text(path) or ""
            self.followed[path] = len(text)
            self.write(text[seen if len(text) >= seen else 0 :])

    def time_out(self) -> None:
        """End the command that `timeout` runs, including the shells that it has started."""
        depth = self.deadline[1] if self.deadline else len(self.shells)
        self.deadline = None
        self.end_command(TIMED_OUT)
        while len(self.shells) > depth:
            self.back(TIMED_OUT)
        self.run()

    def interrupt(self, status: int) -> bool:
        """Run a caught signal's trap now, or return False if a command has to finish first.

        Only the shell's own waits, for a line of input or for a job, are interrupted.
        """
        if self.is_executing or self.spinning:
            return True
        if self.paused:
            self.paused = self.waiting = False
        elif self.waiting and self.foreground[:1] in (("wait",), ("fg",), ("read",)):
            self.end_command(status)
        else:
            return False
        self.run()
        return True

    def receive_signal(self, pid: int, name: str, default: str) -> str:
        """Take a signal for one of the script's processes, and return its outcome."""
        return process_tree.receive_signal(self, pid, name, default)

    def hang_up(self) -> None:
        """End the script, because its client has disconnected. Only a terminal ends its server."""
        if self.server is not None and not self.tty:
            self.output, self.captures = [], {}
            return
        self.process.stop_timer(self.key)
        for job in jobs.list_foreground(self)[1:]:
            jobs.stop_pipeline_stage(self.process, job.key)
        self.finish(HUNG_UP)

    # Servers.

    def start_server(self, program: Program, argv: tuple[str, ...], entrypoint: str = "") -> Any:
        """Run a program in a process of its own, and return its status or WAIT."""
        pid, env = process_tree.register(self, argv), build_environment(self)
        server = self.server = ServerProcess(self, pid, program, argv, self.directory, env)
        server.entrypoint = entrypoint
        self.process.runtime.start_server(server)
        return control.WAIT if server.caller_status is None else server.caller_status

    def pass_output(self, text: str) -> None:
        """Write the output of the server that the script waits for."""
        self._execute(self.write, text)

    def get_lasting_output(self) -> str | None:
        """Return the file to which stdout goes, "" for the container's log, or else None."""
        route = self.frames[-1].out
        if route.kind == "file":
            return route.path
        is_logged = route.kind == "log" or (route.kind in ("out", "err") and self.output is None)
        return "" if is_logged else None

    def on_server_returned(self, status: int) -> None:
        """Continue after the server has exited, or has moved to the background."""
        self.server = None
        if not self.is_executing:
            self.proceed(status)

    # Nested shells and functions.

    def splice(self, code: Code, kind: str = "") -> None:
        """Run the given instructions next, and then continue with the current ones.

        They keep the redirections and temporary variables of the current command. With a `kind`,
        they form a nested `shell`, which `exit` leaves, or a `function` or `source`, which `return`
        leaves.
        """
        if self.depth > MAX_CALL_DEPTH:
            raise StackOverflow
        end = len(self.code)
        if kind:
            last: Code = (("end",),) if kind == "shell" else (("leave",),)
            self.enter(self.at, kind)
            if kind == "shell":
                self.current.argv = self.foreground or self.current.argv
        else:
            last = (("resume", self.at, end, self.framed, tuple(self.before.values())),)
            self.framed, self.before = False, {}
        self.code = (*self.code, ("end",), *relocate(code, end + 1), *last)
        self.depth += 1
        self.at = end + 1

    def enter(self, at: int, kind: str = "shell") -> None:
        """Enter a nested shell or function. When it ends, the script continues at `at`."""
        saved: dict[str, Any] = {"slots": self.slots, "lists": self.lists}
        self.slots, self.lists = dict(self.slots), {}
        # The command's frame now belongs to the callee and is removed with it.
        frames = len(self.frames) - self.framed
        if kind == "shell":
            saved.update(view=self.view, shell=self.shell, typed=self.typed)
            saved.update(prompt_state=self.prompt_state, umask=self.umask)
            for name in SCOPE_TABLES:
                saved[name] = getattr(self, name)
                setattr(self, name, dict(saved[name]))
            outer, traps = self.current, saved["traps"]
            outer.traps, self.traps = traps, process_tree.get_ignored_signals(traps)
            if "errtrace" in self.options and "ERR" in traps:
                self.traps["ERR"] = traps["ERR"]
            self.current = ShellProcess(outer.argv, has_outer_pid=outer.is_replaced)
            self.nesting.append(self.current)
            self.push_frame()
        call = CallFrame(kind, at, len(self.code), frames, self.depth, saved, self.before)
        self.shells.append(call)
        self.framed, self.before = False, {}

    def leave(self, status: int) -> None:
        """Exit the innermost shell, or the script if there is no nested shell."""
        while self.shells and self.shells[-1].kind != "shell":
            self.back(status)
        if "EXIT" in self.traps:
            self.status = status
            self.splice((*self.traps.pop("EXIT"), ("status", status), ("end",)))
        elif self.shells:
            self.back(status)
        elif self.writers and (keys := jobs.list_writers(self, self.frames[0].out)):
            # The next stage reads until the jobs of this one have closed the pipe too.
            self.process.table.remove(self.process, self.current.pid, status)
            self.current.pid, self.current.is_listed = 0, True
            self.splice((("await", keys), ("status", status), ("end",)))
        else:
            self.finish(status)

    def back(self, status: int) -> None:
        """Return from the innermost shell or function."""
        self._complete(status)
        call = self.shells.pop()
        if call.kind == "shell":
            shell, self.current = self.nesting.pop(), self.nesting[-1]
            if shell.is_listed and not shell.has_outer_pid:
                self.process.table.remove(self.process, shell.pid, status)
        self.at, self.code, self.depth = call.at, self.code[: call.size], call.depth
        while len(self.frames) > call.frames:
            self.restore()
        for name, value in call.saved.items():
            setattr(self, name, value)
        for variable in call.variables.values():
            self.restore_variable(variable)
        if call.parameters is not None:
            self.set_parameters(call.parameters)
        if self.deadline is not None and len(self.shells) <= self.deadline[1]:
            self.deadline = None

    def finish(self, status: int) -> None:
        """End the script with the given status."""
        process = self.process
        if self.waiting or self.child:
            self.end_command(status)
        self.status, self.done = status, True
        for shell in reversed(self.nesting):
            # The runtime removes the main process, together with the rest of its container.
            if shell.is_listed and shell.pid != process.pid:
                process.table.remove(process, shell.pid, status)
        if self.key != MAIN:
            process.shells.pop(self.key, None)
        for key in list(self.feeds.values()):
            jobs.close_pipe(process, key)

    def restore(self) -> None:
        """Pop the top frame, and stop any pipeline stages that write to its input."""
        super().restore()
        for place in [place for place in self.feeds if place >= len(self.inputs)]:
            jobs.stop_pipeline_stage(self.process, self.feeds.pop(place))

    @property
    def periodic(self) -> bool:
        """Whether the script is in a loop that repeats indefinitely."""
        if self.sink is not None and self.parent is not None and self.parent.periodic:
            return True
        return self.endless or any(
            count > PERIODIC_LOOP_ITERATIONS for count in self.passes.values()
        )

    @property
    def is_in_endless_loop(self) -> bool:
        """Whether the script has begun a loop that has neither a condition nor a `break`."""
        if self.deadline is not None or any(step[0] == "unwind" for step in self.code):
            return False
        return any(step[0] == "loop" and step[2] and step[1] in self.passes for step in self.code)

    @property
    def runs_forever(self) -> bool:
        """Whether the current command would run until it is interrupted."""
        return self.deadline is None and bool(
            self.followed
            or (endless.is_source(self) and not self.again)
            or (self.waiting and not self.paused and is_endless_command(self.foreground))
            or (self.endless and not any(step[0] == "unwind" for step in self.code))
        )

    # Instructions.

    def do_run(
        self,
        words: tuple[Word, ...],
        redirects: tuple[tuple[str, Word], ...],
        assigned: tuple[Assignment, ...],
        is_tested: bool = False,
    ) -> None:
        """Run a simple command."""
        self._track_tested(is_tested)
        argv = [text for word in words for text in self.expand_word(word)]
        values = self._expand_assignments(assigned) if assigned else {}
        if "xtrace" in self.options and argv:
            self.trace(values, argv)
        device, redirects = self._take_device(argv, redirects)
        if redirects and not self._redirect(redirects):
            self.status = 1
            return
        self.framed = bool(redirects)
        if not argv:
            if [kind for kind, _ in redirects] == ["<"] and self.is_captured:
                # `$(<FILE)` expands to the contents of the file.
                self.write(self.take_some())
            self._complete(0)
            return
        self.variables["_"] = argv[-1]
        self.set_temporary_variables(values)
        if device:
            self.pipe_device(device, argv)
        elif not (self.aliases and self._expand_alias(words[0], argv)):
            self.foreground = tuple(argv)
            if argv[0] not in BUILTINS and argv[0] not in self.functions:
                self.current.is_replaced |= process_tree.is_final_command(
                    self, self.at, has_redirections=bool(redirects)
                )
            self.call(argv)

    def _take_device(
        self, argv: list[str], redirects: tuple[tuple[str, Word], ...]
    ) -> tuple[str, tuple[tuple[str, Word], ...]]:
        """Separate a filter's `< /dev/urandom` from its other redirections."""
        for at, (kind, word) in enumerate(redirects):
            if kind == "<" and argv and argv[0] in endless.READS_DEVICES:
                if (path := get_literal_words([word])[0]) in ENDLESS_DEVICES:
                    return path, redirects[:at] + redirects[at + 1 :]
        return "", redirects

    def pipe_device(self, path: str, argv: Sequence[str]) -> int:
        """Run a command next that reads an endless device through a pipe."""
        self.splice_text(f"command cat {path} | {shlex.join(argv)}", "shell")
        # The user has not written that pipe.
        for option in ("pipefail", "xtrace"):
            self.options.pop(option, None)
        return self.status

    def _expand_assignments(self, assigned: tuple[Assignment, ...]) -> dict[str, str]:
        """Expand the assignments before a command, each of which sees the earlier ones."""
        values = {}
        for target, word in assigned:
            name = self.expand_text(target)
            values[name] = self.expand_text(word)
            self.set_temporary_variables({name: values[name]})
        # The command's redirections must not see them.
        while self.before:
            self.restore_variable(self.before.popitem()[1])
        return values

    def _track_tested(self, is_tested: bool) -> None:
        if self.tested_depth is None or self.depth <= self.tested_depth:
            self.tested_depth = self.depth if is_tested else None

    def set_temporary_variables(self, values: dict[str, str]) -> None:
        """Export variables until the current command ends."""
        for target, value in values.items():
            name = target.rstrip("+").partition("[")[0]
            self.before.setdefault(name, self.save_variable(name))
            self.assign(target, value)
            self.exported[name] = None

    def _expand_alias(self, first: Word, argv: list[str]) -> bool:
        """Run a command through its alias, and return False if it has none."""
        self.expanding = {name: at for name, at in self.expanding.items() if at < self.depth}
        name = first[0].text
        is_plain = len(first) == 1 and first[0].kind == "text" and not first[0].quoted
        if not is_plain or name not in self.aliases or name in self.expanding:
            return False
        self.expanding[name] = self.depth
        self.splice_text(f"{self.aliases[name]} {shlex.join(argv[1:])}")
        return True

    def splice_text(self, text: str, kind: str = "", name: str = "sh") -> bool:
        """Compile and splice in a script. Report a syntax error under `name` and return False."""
        try:
            code = compile_script(text, f"{self.depth}:")
        except ShellSyntaxError as problem:
            if isinstance(problem, UnsupportedSyntax):
                gaps.record_skipped(self.process, "the script", self.origin)
            self.error(f"{name}: {problem}")
            self._complete(2)
            return False
        self.splice(code if code and "noexec" not in self.options else (("status", 0),), kind)
        return True

    def _redirect(self, redirects: tuple[tuple[str, Word], ...]) -> bool:
        targets = []
        for kind, word in redirects:
            is_split = self.shell == "bash" and "<<" not in kind
            names = self.expand_word(word) if is_split else [self.expand_text(word)]
            if len(names) != 1:
                self.error(f"sh: {get_literal_words([word])[0]}: ambiguous redirect")
                return False
            targets.append((kind, names[0]))
        problem = self.redirect(targets, self.directory, keeps_files="noclobber" in self.options)
        if problem:
            self.error(problem)
        return not problem

    def call(self, argv: list[str]) -> None:
        """Call a command, and record whether it waits for a timer, the network or input."""
        status = self.run_command(argv)
        self.reading = tuple(argv) if status is control.READ else ()
        self.again = tuple(argv) if status is control.AGAIN else ()
        self.waiting = status in (control.WAIT, control.READ, control.AGAIN)
        if self.reading:
            self.unread = (len(self.peek_input()), self.expects_input)
        if not self.waiting:
            self._complete(int(status))
        elif self.reading or self.awaited or self.server:
            self._set_deadline_timer()

    def supplied(self) -> None:
        """Retry the commands that are waiting for input, after more input or EOF has arrived."""
        for job in [job for job in self.helpers.values() if job.stdin_owner is self]:
            if job.key in self.process.jobs and job.has_new_input():
                job.supplied()
                jobs.propagate_progress(self.process, job.key)
        if self.reading and not self.done:
            self._cancel_deadline_timer()
            self._execute(self.call, list(self.reading))
            self.run()

    def has_new_input(self) -> bool:
        """Check whether input or EOF has arrived for the script or for one of its pipelines."""
        if self.reading:
            return self.unread != (len(self.peek_input()), self.expects_input)
        stages = (job for job in self.helpers.values() if job.stdin_owner is self)
        return any(job.has_new_input() for job in stages)

    def _complete(self, status: int) -> None:
        """Finish a command, undoing its redirections and temporary variables."""
        self.status = status
        self.arrays["PIPESTATUS"] = {"0": str(status)}
        self.heard = []
        if self.child:
            self.process.table.remove(self.process, self.child, status)
            self.child = 0
        if self.framed:
            self.framed = False
            self.restore()
        for variable in self.before.values():
            self.restore_variable(variable)
        self.before = {}

    def do_redirect(self, end: int, redirects: tuple[tuple[str, Word], ...]) -> None:
        """Apply the redirections of a group or loop, or skip it if a file cannot be opened."""
        if not self._redirect(redirects):
            self.status = 1
            self.at = end

    def do_subshell(self, end: int, is_substitution: bool = False) -> None:
        """Enter a subshell. When it exits, the script continues at `end`."""
        if self.current.replaced_by == process_tree.ANY_COMMAND:
            self.current.is_replaced |= process_tree.is_final_command(self, end)
        self.enter(end)
        self.current.replaced_by = process_tree.ANY_COMMAND
        if is_substitution and self.shell == "bash" and "inherit_errexit" not in self.options:
            self.options.pop("errexit", None)

    def do_restore(self) -> None:
        """Undo the redirections of a group."""
        self.restore()

    def do_source(self, path: str) -> None:
        """Run the commands in a shell's script file."""
        text = self.files.text(normalize_path(path, self.directory))
        if text is None:
            self.files.record_missing(path, normalize_path(path, self.directory))
            self.record_missing(path)
            # BusyBox names itself as it was called. The others' messages are translated from `sh`.
            is_busybox = self.current.kind == "ash" and not self.process.system.gnu
            name = (self.current.argv or ("sh",))[0] if is_busybox else "sh"
            self.error(f"{name}: can't open '{path}': No such file or directory")
            self.leave(127 if self.shell == "bash" else 2)
        else:
            self.splice_text(text, name=path)

    def do_resume(
        self, at: int, size: int, framed: bool, variables: tuple[SavedVariable, ...]
    ) -> None:
        """Discard the spliced instructions, and finish the command that spliced them in."""
        self.at, self.code, self.depth = at, self.code[:size], self.depth - 1
        self.framed, self.before = framed, {variable.name: variable for variable in variables}
        self._complete(self.status)

    def do_leave(self) -> None:
        """Return from a function or a sourced file."""
        self.back(self.status)

    def do_pause(self) -> None:
        """Wait for the next line in an interactive shell."""
        self.at -= 1
        self.prompt_state = PromptState(
            self.at, len(self.code), self.depth, len(self.frames), len(self.shells)
        )
        self.paused = self.waiting = True

    def do_end(self) -> None:
        """Exit the innermost shell at the end of its code."""
        self.leave(self.status)

    def do_spawn(self, code: Code, source: str) -> None:
        """Start a background job."""
        jobs.start_job(self, code, source)
        if not self.done:
            self.status = 0

    def do_await(self, keys: tuple[str, ...]) -> None:
        """Wait for jobs that belong to the current command."""
        self.foreground = ()
        if self.wait_for_jobs(keys):
            self.waiting = True
            self._set_deadline_timer()

    def wait_for_jobs(self, keys: Sequence[str], status_key: str = "", any_: bool = False) -> bool:
        """Begin to wait for jobs, or return False if none of them is running."""
        self.awaited = {key: None for key in keys if key in self.process.jobs}
        self.status_key, self.awaits_any = status_key, any_
        return bool(self.awaited)

    def _repeat_after(self, keys: tuple[str, ...]) -> None:
        """Run the current instruction again when some jobs have ended."""
        self.at -= 1
        self.splice((("await", keys), ("status", self.status)))

    def do_captured(self, slot: str, as_file: bool) -> None:
        if self.writers and (keys := jobs.list_writers(self, self.frames[-1].out)):
            self._repeat_after(keys)
        else:
            super().do_captured(slot, as_file)

    def do_stream(self, code: Code, further: bool, endless: bool, is_tested: bool = False) -> None:
        """Run a pipeline stage other than the last. `further` is false for the first stage."""
        self._track_tested(is_tested)
        if not further:
            self.stages[len(self.frames)] = []
        jobs.start_pipeline_stage(self, code, further, self.waits_for_stages and not endless)

    def do_end_pipeline(self) -> None:
        """Finish a pipeline, and determine its status."""
        running = (self.helpers.get(key) for key in self.stages.get(len(self.frames) - 1, ()))
        if keys := tuple(job.key for job in running if job and job.outlives_reader):
            jobs.close_pipe(self.process, self.stages[len(self.frames) - 1][-1])
            self._repeat_after(keys)
            return
        self.restore()
        stages = self.stages.pop(len(self.frames), [])
        statuses = [*(self.ended.pop(key, 0) for key in stages), self.status]
        self.assign_array("PIPESTATUS", [(None, str(status)) for status in statuses])
        if "pipefail" in self.options:
            self.status = next((status for status in reversed(statuses) if status), 0)

    def do_errexit(self, line: int) -> None:
        """Run the ERR trap if the last command failed, and exit if `set -e` is in effect."""
        if not self.status or (self.tested_depth is not None and self.depth > self.tested_depth):
            return
        ending = (("end",),) if "errexit" in self.options else ()
        is_in_function = any(call.kind == "function" for call in self.shells)
        if "ERR" in self.traps and (not is_in_function or "errtrace" in self.options):
            self.variables.update(LINENO=str(line), BASH_COMMAND=shlex.join(self.foreground))
            trap = tuple(
                ("nothing",) if step[0] == "errexit" else step for step in self.traps["ERR"]
            )
            self.splice((*trap, ("status", self.status), *ending))
        elif ending:
            self.leave(self.status)
        elif not process_tree.is_end(self.code, self.at):
            self.files.ignore_refusal(self.status)
