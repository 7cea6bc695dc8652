"""Mistakes in a student's code, and how to find the line that is responsible for one."""

from __future__ import annotations

import difflib
import dis
import linecache
import os
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache
from types import CodeType, FunctionType

_PACKAGE = os.path.dirname(os.path.dirname(os.path.dirname(__file__)))
_DIY = os.path.join(_PACKAGE, "learn", "diy")
# Code in these folders is not the student's, except for the starters and reference solutions.
_LIBRARY_FOLDERS = (_PACKAGE + os.sep, os.path.dirname(os.__file__), "<frozen")
_STUDENT_FOLDERS = (os.path.join(_DIY, "solutions"), os.path.join(_DIY, "starters"))

# A position in the student's code: a function and a line number in its file or cell.
Location = tuple[CodeType, int]

# A memory address in a default `repr`. It differs from run to run, so messages leave it out.
_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+(?=>|$)")
# Python's messages name kubelab's read-only classes, which students know as dicts and lists.
_READ_ONLY_CLASSES = {"'Obj'": "'dict'", "'Arr'": "'list'"}

# The most distinct mistakes that one component shows to the user. All of them are in the trace.
MAX_REPORTED_MISTAKES = 5
# Whether mistakes are written to standard error. Tests and checks turn this off.
reports_mistakes: ContextVar[bool] = ContextVar("reports_mistakes", default=True)


class Mistake(Exception):
    """The student's code raised an exception or broke a rule. The message includes the line.

    Attributes:
        problem: What went wrong, without the location.
        location: Where it went wrong, if that is known.
        error: The exception that the code raised, or None if it broke a rule.
    """

    def __init__(
        self,
        program: object,
        problem: str,
        location: Location | None = None,
        error: BaseException | None = None,
    ) -> None:
        self.problem, self.location, self.error = _ADDRESS.sub("", problem), location, error
        where, source = getattr(program, "__name__", type(program).__name__), ""
        if location is not None:
            code, line = location
            source = linecache.getline(code.co_filename, line).strip()
            where += f", line {line}, in {code.co_name}"
        super().__init__(f"{where}: {self.problem}" + (f"\n    {source}" if source else ""))


def report_mistake(mistake: Mistake, reported: tuple[str, ...]) -> tuple[str, ...]:
    """Show a mistake unless its place is in `reported`, and return the places reported so far."""
    place = str(mistake).partition(":")[0]
    if place in reported or len(reported) >= MAX_REPORTED_MISTAKES:
        return reported
    if reports_mistakes.get():
        sys.stderr.write(f"{mistake}\nThe cluster keeps running.\n")
    return (*reported, place)


@contextmanager
def hide_mistakes() -> Iterator[None]:
    """Keep mistakes off standard error, for a caller that reports them itself."""
    token = reports_mistakes.set(False)
    try:
        yield
    finally:
        reports_mistakes.reset(token)


@lru_cache(maxsize=1024)
def is_student_file(filename: str) -> bool:
    """Check whether a file or cell is neither part of kubelab nor of the standard library."""
    if filename.startswith(_STUDENT_FOLDERS):
        return True
    if filename.startswith(_LIBRARY_FOLDERS[0]):
        return False
    return "-packages" in filename or not filename.startswith(_LIBRARY_FOLDERS)


def locate_error(error: BaseException) -> Location | None:
    """Return the innermost line of student code in an exception's traceback."""
    location, entry = None, error.__traceback__
    while entry is not None:
        if is_student_file(entry.tb_frame.f_code.co_filename):
            code = entry.tb_frame.f_code
            location = code, entry.tb_lineno or code.co_firstlineno
        entry = entry.tb_next
    return location


def describe_exception(error: BaseException, instance: object) -> str:
    """Describe an exception that a method of `instance` raised, in the student's terms."""
    text = f"{type(error).__name__}: {error}".removesuffix(": ")
    if isinstance(error, (TypeError, AttributeError)):
        for name, familiar_name in _READ_ONLY_CLASSES.items():
            text = text.replace(name, familiar_name)
    if text.endswith("is not callable"):
        for name, value in getattr(instance, "__dict__", {}).items():
            if callable(getattr(type(instance), name, None)) and not callable(value):
                return f"{text}; the attribute self.{name} hides the method {name}, so rename it"
    return text


def explain_misspelled_method(program: type, base: type) -> str:
    """Point out a method that nothing calls and whose name resembles a method of `base`."""
    methods = list_methods(program)
    names = [method.__name__ for method in methods]
    used = {name for method in methods for name in _list_used_names(method.__code__)}
    available = [name for name in dir(base) if not name.startswith("_") and name not in names]
    for name in names:
        if name not in used and not hasattr(base, name):
            for match in difflib.get_close_matches(name, available, n=1, cutoff=0.8):
                return f"Nothing calls your method {name}. Did you mean {match}?"
    return ""


def _list_used_names(code: CodeType) -> list[str]:
    nested = (item for item in code.co_consts if isinstance(item, CodeType))
    return [*code.co_names, *(name for item in nested for name in _list_used_names(item))]


def list_methods(program: type) -> list[FunctionType]:
    """Return the methods that the student wrote, including inherited ones."""
    return [
        member
        for base in program.__mro__
        for member in vars(base).values()
        if isinstance(member, FunctionType) and is_student_file(member.__code__.co_filename)
    ]


def walk_instructions(code: CodeType) -> Iterator[tuple[dis.Instruction, Location]]:
    """Yield each instruction of a function together with its line."""
    starts, line = dict(dis.findlinestarts(code)), code.co_firstlineno
    for instruction in dis.get_instructions(code):
        line = starts.get(instruction.offset) or line
        yield instruction, (code, line)


def locate_attribute(program: type, attribute: str, method: str) -> Location | None:
    """Return the line that most likely changed an attribute during a call to `method`."""
    uses = [
        (location[0].co_name != method, instruction.opname != "STORE_ATTR", location)
        for function in list_methods(program)
        if function.__name__ != "__init__" or method == "__init__"
        for instruction, location in walk_instructions(function.__code__)
        if instruction.argval == attribute and instruction.opname.endswith(("_ATTR", "_METHOD"))
    ]
    return min(uses, key=lambda use: use[:2])[2] if uses else None


def check_no_real_clock(program: type) -> None:
    """Raise Mistake if a method uses the `time` module, which knows nothing of simulated time."""
    for function in list_methods(program):
        for instruction, location in walk_instructions(function.__code__):
            if instruction.opname == "LOAD_GLOBAL":
                value = function.__globals__.get(instruction.argval)
                module = getattr(value, "__module__", None) or getattr(value, "__name__", None)
            else:
                module = instruction.argval if instruction.opname == "IMPORT_NAME" else None
            if module == "time":
                problem = (
                    "the time module uses the real clock, but the cluster runs in simulated time; "
                    "read self.now instead, and return from the method instead of sleeping"
                )
                raise Mistake(program, problem, location)
