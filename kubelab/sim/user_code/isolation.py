"""Copy a user's function, so that kubelab can call it without the user's program noticing.

The copy has its own copies of the variables that the function uses. It can calculate, but it cannot
print, sleep, import a module or reach a cluster. Call it through the guard, which stops its loops
and restores the state of the `random` module.
"""

from __future__ import annotations

import builtins
import math
import random
from collections.abc import Iterator
from types import BuiltinFunctionType, CellType, CodeType, FunctionType
from typing import Any

# `range` is missing because `sum(range(n))` is a loop that the guard cannot stop.
PURE_BUILTINS = (
    *("abs", "all", "any", "bool", "dict", "divmod", "enumerate", "float", "int", "len", "list"),
    *("max", "min", "next", "pow", "reversed", "round", "sorted", "sum", "tuple", "zip"),
)
_IMMUTABLE = (int, float, str, bool, type(None))


def copy_isolated(value: object, memo: dict[int, Any] | None = None) -> Any:
    """Copy a function or plain data. Raises TypeError if it refers to anything else."""
    memo = {} if memo is None else memo
    if type(value) in _IMMUTABLE or value is math or value is random:
        return value
    if isinstance(value, BuiltinFunctionType) and value.__self__ is math:
        return value
    if id(value) in memo:
        return memo[id(value)]
    if isinstance(value, FunctionType):
        return _copy_function(value, memo)
    if type(value) is dict:
        return {copy_isolated(key, memo): copy_isolated(one, memo) for key, one in value.items()}
    if type(value) is list or type(value) is tuple:
        return type(value)([copy_isolated(one, memo) for one in value])
    raise TypeError(f"cannot isolate a value of type {type(value).__name__}")


def _copy_function(function: FunctionType, memo: dict[int, Any]) -> FunctionType:
    scope = {"__builtins__": {name: getattr(builtins, name) for name in PURE_BUILTINS}}
    originals = function.__closure__ or ()
    cells = tuple(CellType() for _ in originals)
    # The function is remembered before its variables are copied, because it may refer to itself.
    twin = memo[id(function)] = FunctionType(function.__code__, scope, closure=cells)
    for name in _iter_names(function.__code__):
        if name in function.__globals__:
            scope[name] = copy_isolated(function.__globals__[name], memo)
    for cell, original in zip(cells, originals, strict=True):
        cell.cell_contents = copy_isolated(original.cell_contents, memo)
    twin.__defaults__ = copy_isolated(function.__defaults__, memo)
    twin.__kwdefaults__ = copy_isolated(function.__kwdefaults__, memo)
    return twin


def _iter_names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _iter_names(constant)
