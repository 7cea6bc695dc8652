"""Pause Python's garbage collector while the simulation runs.

A running cluster allocates many long-lived objects and almost no garbage cycles, so collections
in the middle of a run would scan the same objects repeatedly without freeing anything.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from types import ModuleType


@contextmanager
def pause_gc() -> Iterator[None]:
    """Disable the garbage collector inside the block, and restore its previous state after it."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def import_without_gc(name: str) -> ModuleType:
    """Import a large module without scanning its functions and classes, which are never freed."""
    if name in sys.modules:
        return import_module(name)
    with pause_gc():
        module = import_module(name)
        if not gc.get_freeze_count():
            # This pair of calls moves all objects straight to the oldest generation.
            gc.freeze()
            gc.unfreeze()
    return module
