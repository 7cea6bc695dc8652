"""Test cases for exercises: a starting point, correct solutions and cheats.

Each unit has a module in `cases/` whose `CASES` dict maps exercise IDs to `Case` objects. Every
entry in a case is a factory that takes a seed and builds a fresh submission.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from importlib import import_module
from typing import Any, NamedTuple

from kubelab.learn.exercises import lookup

Maker = Callable[[int], Any]
# One seed by default. Set KUBELAB_SEEDS=20 to run each check with 20 seeds.
SEEDS = range(int(os.environ.get("KUBELAB_SEEDS", "1")))


class Case(NamedTuple):
    """An exercise's starting point, at least two solutions and at least two named cheats."""

    start: Maker
    right: dict[str, Maker]
    cheats: dict[str, Maker]


def always(thing: Any) -> Maker:
    """Return a factory that ignores the seed and always returns `thing`."""
    return lambda seed: thing


def cases() -> dict[str, Case]:
    """Collect the cases of all units."""
    found: dict[str, Case] = {}
    for number in lookup.list_numbers():
        if lookup.load_unit(number).exercises:
            found |= import_module(f"tests.learn.cases.nb{number}").CASES
    return found
