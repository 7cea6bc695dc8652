"""Validation for the arguments of the public API, done before the simulation advances.

Each function takes a value and the name of its parameter, and returns the validated value. An
invalid value raises ValueError. A value of the wrong type raises `WrongType`, which is also a
TypeError.
"""

from __future__ import annotations

import math
from numbers import Integral, Real
from operator import index
from reprlib import repr as short


class WrongType(TypeError, ValueError):
    """An argument has the wrong type."""


def check_integer(
    value: object, name: str, least: int | None = None, most: int | None = None
) -> int:
    """Validate an integer. Floats, booleans and strings are rejected."""
    wanted = f"an integer{_describe_range(least, most)}"
    if isinstance(value, bool) or not hasattr(value, "__index__"):
        raise WrongType(f"{name} must be {wanted}, got {short(value)}")
    number = index(value)
    if (least is not None and number < least) or (most is not None and number > most):
        raise ValueError(f"{name} must be {wanted}, got {short(value)}")
    return number


def validate_number(value: object, name: str, least: float = 0, most: float | None = None) -> float:
    """Validate a finite number."""
    wanted = f"a number{_describe_range(least, most)}"
    if isinstance(value, bool) or not isinstance(value, Real):
        raise WrongType(f"{name} must be {wanted}, got {short(value)}")
    amount = float(value)
    if not math.isfinite(amount) or amount < least or (most is not None and amount > most):
        raise ValueError(f"{name} must be {wanted}, got {short(value)}")
    return amount


def validate_text(value: object, name: str, example: str = "") -> str:
    """Validate a non-empty string, so that an empty name never selects everything."""
    wanted = f"a non-empty string such as {example!r}" if example else "a non-empty string"
    if not isinstance(value, str):
        raise WrongType(f"{name} must be {wanted}, got {short(value)}")
    if not value.strip():
        raise ValueError(f"{name} must be {wanted}, got {short(value)}")
    return value


def validate_flag(value: object, name: str) -> bool:
    """Validate a boolean."""
    if not isinstance(value, bool):
        raise WrongType(f"{name} must be True or False, got {short(value)}")
    return value


def validate_seed(value: object) -> int | str:
    """Validate a random seed."""
    if isinstance(value, bool) or not isinstance(value, (Integral, str)):
        raise WrongType(f"seed must be an integer or a string, got {short(value)}")
    return value if isinstance(value, str) else int(value)


def _describe_range(least: float | None, most: float | None) -> str:
    if least is None or least == -math.inf:
        return ""
    return f" of at least {least}" if most is None else f" from {least} to {most}"
