"""Helpers for assembling a simulated module from parts of the real one."""

from __future__ import annotations

from collections.abc import Callable
from types import ModuleType


def pick_attributes(module: object, names: str) -> dict[str, object]:
    """Return some attributes of a module. `names` is separated by spaces."""
    return {name: getattr(module, name) for name in names.split() if hasattr(module, name)}


def get_public_attributes(module: ModuleType) -> dict[str, object]:
    """Return all public attributes of a module, except the modules that it imports."""
    return {
        name: value
        for name, value in vars(module).items()
        if not name.startswith("_") and not issubclass(type(value), ModuleType)
    }


def define_exception(name: str, *bases: type[BaseException]) -> type[Exception]:
    """Define an exception that tracebacks show under a qualified name such as `redis.Error`."""
    module, _, short_name = name.rpartition(".")
    return type(short_name, bases, {"__module__": module})


def make_constant_function(value: object) -> Callable[..., object]:
    """Return a function that ignores its arguments and returns a value."""
    return lambda *args, **options: value
