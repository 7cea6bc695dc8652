"""Tasks: pieces of an app that can wait, such as its main module or the handler of one request.

A task that has to wait is abandoned by raising `Stop`. When the result arrives, the task runs again
from its first snapshot. Its journal supplies the result of everything that it did before, so no log
line is written and no request is sent twice. At each recorded wait, the replay switches to the
memory that other tasks left behind in the meantime. Tasks therefore interleave as threads do.
"""

from __future__ import annotations

import copy
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import Context, ContextVar, copy_context
from dataclasses import dataclass
from types import FrameType
from typing import TYPE_CHECKING, Any, NamedTuple, NoReturn, TypeVar

from kubelab.node.programs.pyapp import memory_limits
from kubelab.node.programs.pyapp.snapshot import CannotRestore, Outline, Snapshot, TooLarge

if TYPE_CHECKING:
    from kubelab.node.programs.pyapp.interpreter import Interpreter
    from kubelab.node.runtime.process import Process

T = TypeVar("T")
# The file and the first and last lines of a loop or a block.
Site = tuple[str, int, int]

# The steps that a task can take between two waits.
MAX_STEPS = 25_000_000
# The waits in one journal. A checkpoint shortens the journal, so a loop's waits are not limited.
MAX_WAITS = 1000
# A checkpoint that might not be restorable is postponed until the journal has this many waits.
MAX_POSTPONED_WAITS = 100
# The simulated CPU time of a step and of reading the clock, which lets a busy wait end.
STEP_NS, CLOCK_NS = 100, 50_000
STEPS_PER_EFFECT = 100
# Memory is measured after this many steps, and then at intervals that grow by at most this factor.
FIRST_CHECK_STEPS, CHECK_FACTOR = 64, 16
STAND_IN_ADVICE = (
    'to try your manifests without this code, set `CMD ["stand-in"]` and `EXPOSE` with the '
    "app's port in the Dockerfile, and build a new tag. Remove any ENTRYPOINT, and the "
    "container's `command` and `args`."
)


class Stop(BaseException):
    """Unwinds the app's stack after `Run.outcome` has been decided."""


class NotSimulated(Exception):
    """Raised in an app that uses something that kubelab does not simulate."""


class ModuleNotSimulated(NotSimulated, ModuleNotFoundError):
    """Raised for an import that kubelab cannot provide."""


class AttributeNotSimulated(NotSimulated, AttributeError):
    """Raised for a part of a simulated module that kubelab does not provide."""


class ArgumentNotSimulated(NotSimulated, TypeError):
    """Raised for an argument that a real library accepts, but its simulation does not."""


class SleepRequest(NamedTuple):
    """A pause. It ends early if another task notifies `channel`, and can keep a core busy."""

    seconds: float
    channel: int = 0
    is_busy: bool = False


class NetworkRequest(NamedTuple):
    """A request for `Process.ask`. `url` and `timeout` describe it for the load model."""

    arguments: tuple[Any, ...]
    url: str = ""
    timeout: float = 5.0
    method: str = "GET"
    # The reply with which a server asks for the same request again, while the task keeps waiting.
    repeat_on: str | None = None


class ServeOutcome(NamedTuple):
    """The outcome of a task that has become a server and never continues."""


class ExitOutcome(NamedTuple):
    """The outcome of a task that ends the whole process."""

    code: int
    message: str = ""
    is_out_of_memory: bool = False


class RecordedEffect(NamedTuple):
    """The recorded result of an operation that does not wait."""

    value: Any
    error: Exception | None = None


class RecordedWait(NamedTuple):
    """A recorded wait. `resumed` is the memory at its end, if other tasks ran in the meantime."""

    request: SleepRequest | NetworkRequest
    suspended: Outline
    resumed: Snapshot | None = None
    result: Any = None
    resumed_ns: int = 0


@dataclass(slots=True)
class Meter:
    """What a task has used since its latest wait, which ended at `base_ns`."""

    base_ns: int
    # The CPU time before that wait, and the busy loop that the task is known to be in.
    earlier_ns: int = 0
    busy_loop: Site | None = None
    steps: int = 0
    clock_ns: int = 0
    effects: int = 0
    # The iterations of loops that may be busy loops.
    spins: int = 0
    # When memory is measured next, what the last measurement found, and the allocations since.
    next_check: int = FIRST_CHECK_STEPS
    checked_steps: int = 0
    size: int = 0
    is_growing: bool = False
    allocated: int = 0

    @property
    def busy_ns(self) -> int:
        return self.steps * STEP_NS + self.clock_ns


class Checkpoint(NamedTuple):
    """Replaces the start of a loop or of a module's block with the state that it led to.

    Regions are numbered in the order in which the task enters them.
    """

    region: int
    regions_entered: int
    entered: Outline
    memory: Snapshot
    meter: Meter
    context: tuple[tuple[ContextVar[object], object], ...]
    statement: int


Entry = RecordedEffect | RecordedWait | Checkpoint
Outcome = SleepRequest | NetworkRequest | ServeOutcome | ExitOutcome


class Task(NamedTuple):
    """A function, the memory and time at which it started, and what it has done since.

    `regions` holds the numbers of the loops in which it is waiting, which need checkpoints.
    """

    function: Callable[[], object]
    memory: Snapshot
    started_ns: int
    journal: tuple[Entry, ...] = ()
    regions: tuple[int, ...] = ()


class Region(NamedTuple):
    """A loop or block that takes checkpoints, and the state of the task when it entered."""

    frame: FrameType
    number: int
    position: int
    waits: int
    roots: tuple[object, ...]
    entered: Snapshot
    context: Context
    statement: int = 0


class TaskRun:
    """One attempt to run a task, from its start until it ends or has to wait."""

    def __init__(self, interpreter: Interpreter, process: Process, task: Task, key: str) -> None:
        self.interpreter, self.process, self.task, self.key = interpreter, process, task, key
        self.journal, self.position = list(task.journal), 0
        self.outcome: Outcome | None = None
        # The app's memory, the task's meter and its loops at the moment of the outcome.
        self.memory: Snapshot | None = None
        self.meter = self.used = Meter(task.started_ns, size=task.memory.size)
        self.waiting_regions: tuple[int, ...] = ()
        # The ports that the task opened with their hosts, and its new threads with their daemon
        # flag.
        self.listening: list[tuple[int, str]] = []
        self.threads: list[tuple[Callable[[], object], bool]] = []
        # The channels that it notified, each with whether all waiting tasks wake up.
        self.notified: list[tuple[int, bool]] = []
        # Whether the task has started a server that finishes its requests and exits on SIGTERM.
        self.drains = False
        # Whether `set.pop` had a choice, which CPython may make differently.
        self.has_popped_set = False
        # State of the task that is in none of its variables, such as `flask.g`.
        self.scopes: list[dict[str, object]] = []
        # Whether the latest value came from an endless generator, and when its stream is cut off.
        self.is_endless = False
        self.stream_ends_ns = 0
        # The work that this run has cost the host, in steps.
        self.effort = 0
        self.waits = 0
        self.regions: dict[Site, Region] = {}
        self._numbers: dict[Site, int] = {}
        self._regions_entered = 0
        self._base = task.memory
        self._allowance = memory_limits.get_allowance(process)

    # Limits.

    def step(self, count: int = 1) -> None:
        """Count the steps of a library function, and stop the task if it must not continue."""
        meter = self.meter
        meter.steps += count
        if self.outcome is not None or meter.steps > MAX_STEPS:
            self.check_limits()
        meter.next_check += count

    def check_limits(self) -> None:
        """Stop the task if it is being abandoned, or has used too many steps or too much memory."""
        meter = self.meter
        if self.outcome is not None:
            raise Stop
        if meter.steps > MAX_STEPS:
            self.abort(f"it ran for {MAX_STEPS:,} steps without waiting; check for an endless loop")
        before, steps = meter.size, meter.steps - meter.checked_steps
        self._measure_memory()
        interval = CHECK_FACTOR * steps
        meter.is_growing = meter.size - before > steps // 10
        if meter.is_growing:
            until_full = steps * (self._allowance - meter.size) // (meter.size - before)
            interval = min(interval, max(until_full, meter.steps // 8))
        meter.checked_steps, meter.next_check = meter.steps, min(meter.steps + interval, MAX_STEPS)

    def allocate(self, size: int) -> None:
        """Stop the app before it allocates a number of bytes that it cannot have."""
        meter = self.meter
        if meter.size + meter.allocated + size > self._allowance and self.outcome is None:
            self._measure_memory(size)
        meter.allocated += size
        self.step(size // 1000)

    def _measure_memory(self, more: int = 0) -> None:
        self.interpreter.held.pop(self.key, None)
        self.meter.size, self.meter.allocated = self.capture(self._list_variables()).size, 0
        self._check_size(self.meter.size + more)

    def _check_size(self, size: int) -> None:
        if (message := memory_limits.explain_excess(self.process, size)) is not None:
            self.stop(ExitOutcome(137, message, is_out_of_memory=True))

    def abort(self, reason: str) -> NoReturn:
        """End the process because it has exceeded a limit of the simulation."""
        where = self.interpreter.format_stack(sys._getframe())
        self.stop(ExitOutcome(137, f"kubelab stopped this app because {reason}\n{where}"))

    # Memory.

    def begin(self) -> None:
        """Put the app's memory into the state in which the task started."""
        with self._accessing_memory():
            self.interpreter.switch_to(self.task.memory)

    def finish(self) -> None:
        """Record the memory of a task that has ended."""
        self.step()
        self.interpreter.held.pop(self.key, None)
        self.memory, self.used = self.capture([]), self.meter
        self._check_size(self.memory.size)
        self.interpreter.live = self.memory

    def stop(self, outcome: Outcome) -> NoReturn:
        """Record the outcome and abandon the task. Nothing that it does afterward has an effect."""
        if self.outcome is None:
            if not isinstance(outcome, ExitOutcome):
                # Other tasks can change these objects, so their snapshots must include them.
                variables = self.interpreter.held[self.key] = tuple(self._list_variables())
                self.memory = self.capture(variables)
                self._check_size(self.memory.size)
                lines = [(f.f_code.co_filename, f.f_lineno) for f in self._iter_frames()]
                self.waiting_regions = tuple(
                    number
                    for (path, first, last), number in self._numbers.items()
                    if any(file == path and first <= line <= last for file, line in lines)
                )
            self.outcome, self.used = outcome, copy.copy(self.meter)
            self.meter.next_check = -1
        raise Stop

    def _iter_frames(self) -> Iterator[FrameType]:
        frame: FrameType | None = sys._getframe(1)
        while frame is not None and frame.f_code.co_name != "_attempt_task":
            if frame.f_code.co_filename in self.interpreter.sources:
                yield frame
            frame = frame.f_back

    def _list_scopes(self) -> list[dict[str, object]]:
        """Return the local variables of each of the app's functions that is running."""
        return [
            {name: value for name, value in sorted(scope.items()) if name.isidentifier()}
            for frame in self._iter_frames()
            if (scope := frame.f_locals) is not frame.f_globals
        ]

    def _list_variables(self) -> list[object]:
        scopes = (*self._list_scopes(), *self.scopes)
        return [value for scope in scopes for value in dict.values(scope)]

    @contextmanager
    def _accessing_memory(self) -> Iterator[None]:
        """Keep methods such as the app's `__hash__` from counting as steps of the task."""
        meter, self.meter = self.meter, Meter(0, next_check=MAX_STEPS)
        try:
            try:
                yield
            finally:
                self.meter = meter
        except (TooLarge, CannotRestore) as error:
            self.abort(str(error))

    def capture(
        self, variables: Sequence[object], *, is_outline: bool = False, probes_own: bool = False
    ) -> Snapshot:
        with self._accessing_memory():
            own = [tuple(variables)] if variables else []
            memory = self.interpreter.capture(self._base, own, is_outline, probes_own)
        # Rounding hides the small differences between the libraries of Python versions.
        self.effort += memory.values // 5000 * 5000 + (memory.size >> 20) * 100
        return memory

    def _switch_memory(self, replayed: Snapshot, original: Outline, memory: Snapshot) -> None:
        with self._accessing_memory():
            self._base = memory.restore(replayed.map_replayed_objects(original))
        self.interpreter.list_modules()

    # Time and the journal.

    def now_ns(self) -> int:
        """Read the clock, which includes the CPU time that the task has used."""
        self.meter.clock_ns += CLOCK_NS
        return self.meter.base_ns + self.meter.busy_ns

    def total_cpu_seconds(self) -> float:
        return (self.meter.earlier_ns + self.meter.busy_ns) / 1e9

    def _next_journal_entry(self, kind: type[T]) -> T | None:
        """Return the next entry of the journal, or None if the replay has caught up."""
        self.step(STEPS_PER_EFFECT)
        self.meter.effects += 1
        if self.position == len(self.journal):
            return None
        entry = self.journal[self.position]
        if not isinstance(entry, kind):
            self.abort("it behaved differently when it was replayed after a wait")
        self.position += 1
        return entry

    def perform_once(self, operation: Callable[[], T]) -> T:
        """Perform an operation on the container, or return its recorded result in a replay."""
        effect = self._next_journal_entry(RecordedEffect)
        if effect is None:
            try:
                effect = RecordedEffect(operation())
            except OSError as error:
                effect = RecordedEffect(None, error)
            self.journal.append(effect)
            self.position += 1
        if effect.error is not None:
            raise effect.error.with_traceback(None)
        result: T = effect.value
        return result

    def wait(self, request: SleepRequest | NetworkRequest) -> Any:
        """Return the result of a request, abandoning the task until it is available."""
        entry = self._next_journal_entry(RecordedWait)
        self.waits += 1
        if entry is None:
            if self.waits > MAX_WAITS:
                self.abort(f"it waited {MAX_WAITS:,} times outside of a `while` loop")
            self.stop(request)
        if entry.request != request:
            self.abort("it behaved differently when it was replayed after a wait")
        meter = self.meter
        size = meter.size + meter.allocated
        if entry.resumed is not None:
            replayed = self.capture(self._list_variables(), is_outline=True)
            self._switch_memory(replayed, entry.suspended, entry.resumed)
            size = entry.resumed.size
        self.effort += meter.steps
        now_ns = max(entry.resumed_ns, meter.base_ns + meter.busy_ns)
        self.meter = Meter(now_ns, meter.earlier_ns + meter.busy_ns, meter.busy_loop, size=size)
        return entry.result

    # Checkpoints keep a task's replays short however long it runs.

    def enter_region(
        self, site: Site, frame: FrameType, roots: tuple[object, ...], is_block: bool = False
    ) -> Region | None:
        """Start a loop or block, from its checkpoint if it has one.

        `roots` lead to the variables of the frame. The result is None if it needs no checkpoints.
        """
        number = self._numbers[site] = self._regions_entered = self._regions_entered + 1
        entry = self.journal[self.position] if self.position < len(self.journal) else None
        saved = entry if isinstance(entry, Checkpoint) and entry.region == number else None
        if not (saved or is_block or number in self.task.regions) or self.outcome is not None:
            self.regions.pop(site, None)
            return None
        entered = self.capture([*self._list_scopes(), *self.scopes, *roots], is_outline=True)
        region = Region(frame, number, self.position, self.waits, roots, entered, copy_context())
        if saved:
            self.position += 1
            self._switch_memory(entered, saved.entered, saved.memory)
            self._regions_entered, self.meter = saved.regions_entered, copy.copy(saved.meter)
            for variable, value in saved.context:
                variable.set(value)
            region = region._replace(statement=saved.statement)
        self.regions[site] = region
        return region

    def take_checkpoint(self, region: Region, statement: int = 0) -> None:
        """Replace the journal of a region with the present state."""
        if self.position < len(self.journal) or self.outcome is not None:
            return
        self.interpreter.held.pop(self.key, None)
        memory = self.capture([*self._list_scopes(), *self.scopes, *region.roots], probes_own=True)
        self._check_size(memory.size)
        if memory.probes and self.waits < MAX_POSTPONED_WAITS:
            return
        context = tuple(p for p in copy_context().items() if region.context.get(p[0]) is not p[1])
        outline, meter = region.entered.get_outline(memory), copy.copy(self.meter)
        self.journal[region.position :] = [
            Checkpoint(
                region.number, self._regions_entered, outline, memory, meter, context, statement
            )
        ]
        self.position, self.waits, self._base = len(self.journal), region.waits, memory


RUN: ContextVar[TaskRun] = ContextVar("run")


def get_current_run() -> TaskRun:
    """Return the run that the calling code belongs to."""
    return RUN.get()


def count_step() -> bool:
    # The garbage collector can finalize one of the app's generators outside of any run.
    if (run := RUN.get(None)) is not None:
        meter = run.meter
        meter.steps += 1
        if meter.steps > meter.next_check:
            run.check_limits()
    return True
