"""The guard that runs a student's class, so that a mistake in it cannot harm the simulation.

Replaced components call `Guard.call`. Operators, scheduler plugins and image classes reach it
through `sim/user_code/extension.py`, and rate functions use `call_function`. The guard:

    - turns an exception or a wrong return value into a `Mistake` that names the line,
    - stops an endless loop by counting lines, so that it stops at the same point in every run,
    - checks that the instance can still be copied, because forks and rewinds copy it,
    - captures and limits what the code prints, and seeds the `random` module.

This protects against accidents. It is not a sandbox.
"""

from __future__ import annotations

import copy
import dis
import io
import random
import sys
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from functools import lru_cache
from types import CodeType, FrameType, FunctionType, MethodType
from typing import Any

from kubelab.sim import fork
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.tree import Arr, Obj
from kubelab.sim.user_code.mistakes import (
    Location,
    Mistake,
    describe_exception,
    is_student_file,
    locate_attribute,
    locate_error,
    walk_instructions,
)
from kubelab.sim.user_code.output import MAX_DROPPED_CHARACTERS, LimitedOutput

# The most lines of the student's code that one call may execute.
MAX_LINES = 500_000
ENDLESS_LOOP = f"still running after {MAX_LINES:,} lines; check for an endless loop"
# A loop that sleeps would take days to reach that limit, so it is stopped at its third sleep.
MAX_SLEEPS = 2
SLEEPING_LOOP = "time.sleep does not advance simulated time; return instead of waiting in a loop"
PRINTING_LOOP = f"printed over {MAX_DROPPED_CHARACTERS:,} characters; check for an endless loop"
MAX_PROBLEM_LENGTH = 500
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


@lru_cache(maxsize=1024)
def _list_sleep_lines(code: CodeType) -> tuple[int, ...]:
    return tuple(
        line
        for item, (_, line) in walk_instructions(code)
        if item.argval == "sleep" and item.opcode in dis.hasname and "LOAD" in item.opname
    )


def _uses_real_sleep(frame: FrameType) -> bool:
    names = frame.f_code.co_names
    return "sleep" in names and (
        "time" in names or getattr(frame.f_globals.get("sleep"), "__module__", "") == "time"
    )


class LineCounter:
    """A trace function that counts the lines of student code and remembers the last return."""

    def __init__(self, limit: int = MAX_LINES) -> None:
        self.remaining, self.sleeps, self.problem = limit, 0, ENDLESS_LOOP
        self.active = True
        self.returned_at: Location | None = None

    def on_call(self, frame: FrameType, event: str, arg: object) -> Any:
        if not is_student_file(frame.f_code.co_filename):
            return None
        frame.f_trace_opcodes = _has_empty_loop(frame.f_code)
        return self.on_sleeping_line if _uses_real_sleep(frame) else self.on_line

    def run(self, function: Callable[..., object], *args: object) -> Any:
        tracer, streams = sys.gettrace(), (sys.stdout, sys.stderr)
        sys.stdout, sys.stderr = outputs = [LimitedOutput(one, self.on_flood) for one in streams]
        sys.settrace(self.on_call)
        try:
            return function(*args)
        finally:
            self.active = False
            sys.settrace(tracer)
            sys.stdout, sys.stderr = streams
            for output in outputs:
                output.is_limited = False

    def on_flood(self) -> None:
        self.remaining, self.problem = min(self.remaining, 0), PRINTING_LOOP

    def on_sleeping_line(self, frame: FrameType, event: str, arg: object) -> Any:
        if event == "line" and frame.f_lineno in _list_sleep_lines(frame.f_code):
            self.sleeps += 1
            if self.sleeps > MAX_SLEEPS * len(_list_sleep_lines(frame.f_code)):
                self.remaining, self.problem = 0, SLEEPING_LOOP
        self.on_line(frame, event, arg)
        return self.on_sleeping_line

    def on_line(self, frame: FrameType, event: str, arg: object) -> Any:
        if event == "return":
            self.returned_at = frame.f_code, frame.f_lineno
        elif event != "exception":
            self.remaining -= 1
            if self.remaining < 0:
                raise NeverReturns(self, frame)
        return self.on_line


class NeverReturns(BaseException):
    """Stops code that has exceeded the line limit. `except Exception` does not catch it."""

    def __init__(self, counter: LineCounter, frame: FrameType) -> None:
        self.counter, self.frame = counter, frame

    def __del__(self) -> None:
        # Python turns tracing off when a trace function raises. If a bare `except:` has swallowed
        # this exception, turn tracing back on, so that the next line raises another.
        if self.counter.active:
            self.frame.f_trace = self.counter.on_line
            sys.settrace(self.counter.on_call)


def call_function(function: Callable[..., object], *args: object, seed: str = "") -> Any:
    """Call a student's function and return its result. Raises Mistake."""
    return _run_code(function, None, seed, function, *args)[0]


def _run_code(
    program: object, instance: object, seed: str, function: Callable[..., object], *args: object
) -> tuple[Any, Location | None]:
    """Return the result of student code and the line from which it returned. Raises Mistake."""
    counter, random_state = LineCounter(), random.getstate()
    try:
        random.seed(seed)
        result = counter.run(function, *args)
    except NeverReturns as error:
        raise Mistake(program, counter.problem, locate_error(error)) from None
    except (Exception, SystemExit) as error:
        problem = describe_exception(error, instance)[:MAX_PROBLEM_LENGTH]
        raise Mistake(program, problem, locate_error(error), error) from None
    finally:
        random.setstate(random_state)
    if counter.remaining < 0:
        raise Mistake(program, counter.problem, counter.returned_at)
    return result, counter.returned_at


class Guard:
    """One instance of a student's class, which is created by the first call.

    Args:
        program: The student's class.
        *args: The arguments for its constructor.
        seed: Determines what the `random` module returns to the class.
        isolates: Whether to capture what the class prints, and to give the instance its own copy
            of each list or dict in the class body.

    Attributes:
        instance: The instance, or None if there is none yet.
        printed: The lines that the most recent call printed.
    """

    def __init__(self, program: type, *args: object, seed: str = "", isolates: bool = True) -> None:
        self.isolates = isolates
        self.program, self.args, self.seed = program, args, seed
        self.instance: Any = None
        self.printed: tuple[str, ...] = ()
        self.calls = 0
        # The last endless loop, the time until which calls are refused, and the next such delay.
        self.loop: tuple[str, Location | None] = ("", None)
        self.paused_until = float("-inf")
        self.pause_seconds = FIRST_PAUSE_SECONDS

    def fork_with_memo(self, memo: fork.Memo) -> Guard:
        """Return an independent copy. `sim/fork.py` calls this."""
        twin = memo[id(self)] = copy.copy(self)
        # The instance may have kept an argument, such as its process, that leads into the cluster.
        leaves = _iter_leaves(getattr(self.instance, "__dict__", None), self.instance)
        parts = {id(leaf): fork.copy(leaf, memo) for leaf in leaves if _is_simulation_state(leaf)}
        twin.args, twin.instance = copy.deepcopy((self.args, self.instance), parts)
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
        if not self.isolates:
            return self.program(*self.args)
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
        output, stdout, token = io.StringIO(), sys.stdout, _host.set(host)
        try:
            if self.isolates:
                sys.stdout = output
            seed = f"{self.seed}/{self.calls}"
            return _run_code(self.program, self.instance, seed, function, *args)
        except Mistake as mistake:
            if mistake.error is None:
                self._pause(mistake, now)
            location = mistake.location or self._locate_method(args[0] if args else "__init__")
            raise Mistake(self.program, mistake.problem, location, mistake.error) from None
        finally:
            _host.reset(token)
            if self.isolates:
                sys.stdout = stdout
                self.printed += tuple(output.getvalue().splitlines())

    def _locate_method(self, name: object) -> Location | None:
        code = getattr(getattr(self.program, str(name), None), "__code__", None)
        return (code, code.co_firstlineno) if code and is_student_file(code.co_filename) else None

    def _pause(self, mistake: Mistake, now: float) -> None:
        """Discard an instance that was stuck in a loop, and refuse calls for a while."""
        self.instance, self.loop = None, (mistake.problem, mistake.location)
        self.paused_until = now + self.pause_seconds
        self.pause_seconds = min(2 * self.pause_seconds, MAX_PAUSE_SECONDS)

    def _check_copyable(self, method: str) -> None:
        """Discard the instance and raise Mistake if one of its attributes cannot be copied."""
        for name, value in getattr(self.instance, "__dict__", {}).items():
            if type(value) not in _IMMUTABLE and (kind := _find_uncopyable(value, self.instance)):
                self.instance = None
                problem = (
                    f"self.{name} holds a {kind}, which cannot be copied when the cluster is "
                    "forked or rewound; store plain data such as dicts, lists and numbers"
                )
                location = locate_attribute(self.program, name, method)
                raise Mistake(self.program, problem, location)


def _is_simulation_state(value: object) -> bool:
    if isinstance(value, BaseException) or callable(value):
        return False
    module = type(value).__module__
    return module.startswith("kubelab.") and not module.startswith("kubelab.learn.diy.")


def _is_plain_object(value: object) -> bool:
    """Check whether copying an object amounts to copying its attributes."""
    kind: Any = type(value)
    return (
        kind.__new__ is object.__new__
        and kind.__reduce__ is object.__reduce__
        and getattr(kind, "__getstate__", None) is getattr(object, "__getstate__", None)
        and not (hasattr(kind, "__deepcopy__") or hasattr(kind, "__slots__"))
        and hasattr(value, "__dict__")
    )


def _iter_leaves(root: object, owner: object) -> Iterator[object]:
    """Yield everything inside a value that is not plain data, without entering `owner`."""
    pending, seen = [root], {id(owner)}
    while pending:
        value = pending.pop()
        if type(value) in _IMMUTABLE or id(value) in seen:
            continue
        seen.add(id(value))
        if isinstance(value, (dict, *_CONTAINERS)):
            items: Any = value.values() if isinstance(value, dict) else value
            if not _IMMUTABLE.issuperset(map(type, items)):
                pending.extend(items)
        elif isinstance(value, MethodType):
            pending.append(value.__self__)
        elif isinstance(value, PublicApi) or _is_simulation_state(value):
            yield value
        elif _is_plain_object(value):
            pending.append(vars(value))
        else:
            yield value


def _find_uncopyable(value: object, owner: object) -> str:
    """Return the type name of something in a value that cannot be copied, or an empty string."""
    for leaf in _iter_leaves(value, owner):
        if isinstance(leaf, FunctionType):
            # Copies share a function, so one that refers to `self` would modify the original.
            # ValueError means that a variable that the function uses has not been assigned.
            with suppress(ValueError):
                if any(cell.cell_contents is owner for cell in leaf.__closure__ or ()):
                    return "function that refers to self"
        elif isinstance(leaf, PublicApi):
            return type(leaf).__name__
        elif not _is_simulation_state(leaf):
            try:
                copy.deepcopy(leaf, {id(owner): owner})
            except Exception:
                return type(leaf).__name__
    return ""
