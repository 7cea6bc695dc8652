"""The guard that runs a student's class, so that a mistake in it cannot harm the simulation.

Every call into student code goes through `Guard.call`, which:

    - turns an exception or a wrong return value into a `Mistake` that names the line,
    - stops an endless loop by counting lines, so that it stops at the same point in every run,
    - checks that the instance can still be copied, because forks and rewinds copy it,
    - captures what the code prints, and seeds the `random` module.

This protects against accidents. It is not a sandbox.
"""

from __future__ import annotations

import copy
import dis
import io
import random
import sys
from collections import deque
from collections.abc import Callable
from contextvars import ContextVar
from functools import lru_cache
from types import CodeType, FrameType, FunctionType
from typing import Any

from kubelab.diy.mistakes import (
    Location,
    Mistake,
    describe_exception,
    is_student_file,
    locate_attribute,
    locate_error,
)
from kubelab.sim.tree import Arr, Obj

# The most lines of the student's code that one call may execute.
MAX_LINES = 500_000
ENDLESS_LOOP = f"still running after {MAX_LINES:,} lines; check for an endless loop"
# The most printed lines that are kept from one call, and the most characters from each line.
MAX_PRINTED_LINES, MAX_LINE_LENGTH = 50, 500
# After an endless loop, calls fail immediately for this long. The delay doubles each time.
FIRST_PAUSE_SECONDS, MAX_PAUSE_SECONDS = 10.0, 300.0

_IMMUTABLE = frozenset((int, float, str, bytes, bool, type(None), Obj, Arr))
_CONTAINERS = (list, tuple, set, frozenset, deque)
_host: ContextVar[Any] = ContextVar("host", default=None)


def get_host() -> Any:
    """Return the object on whose behalf student code is running.

    The methods of a lab's base class use this to reach the plumbing. The instance itself holds no
    reference to the simulation, so that it can be copied on its own.
    """
    host = _host.get()
    if host is None:
        raise RuntimeError(
            "this method works only while the cluster is calling your class; "
            "run the class with c.replace(name, cls) or diy.test(cls)"
        )
    return host


@lru_cache(maxsize=1024)
def _has_empty_loop(code: CodeType) -> bool:
    """Check for a jump to itself, as in `while True: pass`, which produces no line events."""
    jumps = (item for item in dis.get_instructions(code) if "JUMP" in item.opname)
    return any(jump.argval == jump.offset for jump in jumps)


class _LineCounter:
    """A trace function that counts the lines of student code and remembers the last return."""

    def __init__(self) -> None:
        self.remaining = MAX_LINES
        self.active = True
        self.returned_at: Location | None = None

    def on_call(self, frame: FrameType, event: str, arg: object) -> Any:
        if not is_student_file(frame.f_code.co_filename):
            return None
        frame.f_trace_opcodes = _has_empty_loop(frame.f_code)
        return self.on_line

    def on_line(self, frame: FrameType, event: str, arg: object) -> Any:
        if event == "return":
            self.returned_at = frame.f_code, frame.f_lineno
        elif event != "exception":
            self.remaining -= 1
            if self.remaining < 0:
                raise _EndlessLoop(self, frame)
        return self.on_line


class _EndlessLoop(BaseException):
    """Stops code that has exceeded the line limit. `except Exception` does not catch it."""

    def __init__(self, counter: _LineCounter, frame: FrameType) -> None:
        self.counter, self.frame = counter, frame

    def __del__(self) -> None:
        # Python turns tracing off when a trace function raises. If a bare `except:` has swallowed
        # this exception, turn tracing back on, so that the next line raises another.
        if self.counter.active:
            self.frame.f_trace = self.counter.on_line
            sys.settrace(self.counter.on_call)


def call_with_line_limit(program: type, method: Callable[..., object], *args: object) -> None:
    """Call a method of `program`, with no other check than the one for endless loops.

    Raises:
        Mistake: The method exceeded the line limit. Its own exceptions propagate unchanged.
    """
    counter, tracer = _LineCounter(), sys.gettrace()
    try:
        sys.settrace(counter.on_call)
        try:
            method(*args)
        finally:
            counter.active = False
            sys.settrace(tracer)
    except _EndlessLoop as error:
        raise Mistake(program, ENDLESS_LOOP, locate_error(error)) from None
    if counter.remaining < 0:
        raise Mistake(program, ENDLESS_LOOP, counter.returned_at)


class Guard:
    """One instance of a student's class, which is created by the first call.

    Args:
        program: The student's class.
        *args: The arguments for its constructor.
        seed: Determines what the `random` module returns to the class.

    Attributes:
        instance: The instance, or None if there is none yet.
        printed: The lines that the most recent call printed.
    """

    def __init__(self, program: type, *args: object, seed: str = "") -> None:
        self.program, self.args, self.seed = program, args, seed
        self.instance: Any = None
        self.printed: tuple[str, ...] = ()
        self.calls = 0
        # The last endless loop, the time until which calls are refused, and the next such delay.
        self.loop: tuple[str, Location | None] = ("", None)
        self.paused_until = float("-inf")
        self.pause_seconds = FIRST_PAUSE_SECONDS

    def fork(self) -> Guard:
        """Return an independent copy. `sim/fork.py` calls this."""
        twin = copy.copy(self)
        twin.args, twin.instance = copy.deepcopy((self.args, self.instance))
        return twin

    def call(
        self,
        host: object,
        method: str,
        *args: object,
        convert: Callable[[Any], Any] | None = None,
        now: float = 0.0,
    ) -> Any:
        """Call a method of the instance and return its result.

        Args:
            host: What `get_host` returns during the call.
            method: The name of the method. An empty name only creates the instance.
            *args: The arguments of the method.
            convert: A function that validates and converts the result. It raises TypeError or
                ValueError with a message that continues "the method ...", as in "must return a
                list, got 3".
            now: The simulated time in seconds, which determines when a pause ends.

        Raises:
            Mistake: The student's code is at fault.
        """
        self.printed = ()
        if now < self.paused_until:
            raise Mistake(self.program, *self.loop)
        if self.instance is None:
            self.instance, _ = self._run(host, self._instantiate, (), now)
            self._check_copyable("__init__")
        if not method:
            return None
        try:
            result, location = self._run(host, self._invoke, (method, *args), now)
        finally:
            self._check_copyable(method)
        try:
            return result if convert is None else convert(result)
        except (TypeError, ValueError) as error:
            raise Mistake(self.program, f"{method} {error}", location) from None

    def _instantiate(self) -> object:
        instance: Any = object.__new__(self.program)
        # A list or dict in the class body would be shared by all forks, so each gets its own.
        for base in reversed(self.program.__mro__):
            for name, value in vars(base).items():
                is_mutable = isinstance(value, (dict, list, set, deque))
                if is_mutable and not name.startswith("__") and getattr(instance, name) is value:
                    setattr(instance, name, copy.deepcopy(value))
        instance.__init__(*self.args)
        return instance

    def _invoke(self, method: str, *args: object) -> object:
        return getattr(self.instance, method)(*args)

    def _run(
        self, host: object, function: Callable[..., object], args: tuple[object, ...], now: float
    ) -> tuple[Any, Location | None]:
        """Run student code, and return its result and the line from which it returned."""
        self.calls += 1
        counter, output = _LineCounter(), io.StringIO()
        tracer, stdout, random_state = sys.gettrace(), sys.stdout, random.getstate()
        token = _host.set(host)
        try:
            random.seed(f"{self.seed}/{self.calls}")
            sys.stdout = output
            sys.settrace(counter.on_call)
            try:
                result = function(*args)
            finally:
                counter.active = False
                sys.settrace(tracer)
        except _EndlessLoop as error:
            raise self._pause(locate_error(error), now) from None
        except (Exception, SystemExit) as error:
            problem = describe_exception(error, self.instance)[:MAX_LINE_LENGTH]
            location = locate_error(error) or self._locate_method(args[0] if args else "__init__")
            raise Mistake(self.program, problem, location) from None
        finally:
            sys.stdout = stdout
            random.setstate(random_state)
            _host.reset(token)
            lines = output.getvalue().splitlines()[:MAX_PRINTED_LINES]
            self.printed += tuple(line[:MAX_LINE_LENGTH] for line in lines)
        if counter.remaining < 0:
            raise self._pause(counter.returned_at, now)
        return result, counter.returned_at

    def _locate_method(self, name: object) -> Location | None:
        code = getattr(getattr(self.program, str(name), None), "__code__", None)
        return (code, code.co_firstlineno) if code and is_student_file(code.co_filename) else None

    def _pause(self, location: Location | None, now: float) -> Mistake:
        """Discard an instance that was stuck in a loop, and refuse calls for a while."""
        self.instance, self.loop = None, (ENDLESS_LOOP, location)
        self.paused_until = now + self.pause_seconds
        self.pause_seconds = min(2 * self.pause_seconds, MAX_PAUSE_SECONDS)
        return Mistake(self.program, ENDLESS_LOOP, location)

    def _check_copyable(self, method: str) -> None:
        """Discard the instance and raise Mistake if one of its attributes cannot be copied."""
        for name, value in getattr(self.instance, "__dict__", {}).items():
            if kind := _find_uncopyable(value, self.instance):
                self.instance = None
                problem = (
                    f"self.{name} holds a {kind}, which cannot be copied when the cluster is "
                    "forked or rewound; store plain data such as dicts, lists and numbers"
                )
                location = locate_attribute(self.program, name, method)
                raise Mistake(self.program, problem, location)


# Nesting beyond this depth is left to `copy.deepcopy`, which also handles cycles.
_MAX_DEPTH = 6


def _find_uncopyable(value: object, owner: object, depth: int = 0) -> str:
    """Return the type name of something in a value that cannot be copied, or an empty string."""
    if type(value) in _IMMUTABLE or value is owner:
        return ""
    if isinstance(value, FunctionType):
        # Copies share a function, so one that refers to `self` would modify the original.
        try:
            cells = [cell.cell_contents for cell in value.__closure__ or ()]
        except ValueError:  # A variable that the function uses has not been assigned.
            return ""
        return "function that refers to self" if any(cell is owner for cell in cells) else ""
    if isinstance(value, (dict, *_CONTAINERS)) and depth < _MAX_DEPTH:
        items: Any = value.values() if isinstance(value, dict) else value
        if _IMMUTABLE.issuperset(map(type, items)):
            return ""
        return next(filter(None, (_find_uncopyable(item, owner, depth + 1) for item in items)), "")
    try:
        copy.deepcopy(value)
    except Exception:
        return type(value).__name__
    return ""
