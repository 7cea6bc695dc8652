"""Advice for the user about a call that succeeds, but may not do what was meant.

A notice goes to stderr, as the API server's warnings do. Python's own warnings would stop programs
that treat them as errors, and would store the kernel's process ID in the notebook.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from types import FrameType

from kubelab.sim.host import reruns
from kubelab.sim.interface import usage

# For each topic, the execution of a cell in which it last came up.
_last_runs: dict[str, str] = {}


def _is_library(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__name__")).startswith("kubelab.")


def is_called_by_user() -> bool:
    """Check whether the calling function was itself called from outside kubelab."""
    frame = sys._getframe(1).f_back
    while frame is not None and frame.f_code in usage.WRAPPERS:
        frame = frame.f_back
    return frame is None or not _is_library(frame)


def is_called_by_cell() -> bool:
    """Check whether a notebook cell called the calling function, with no kubelab code between."""
    frame, has_cell = sys._getframe(1).f_back, False
    while frame is not None:
        if _is_library(frame):
            return False
        # IPython keeps its output history among the variables of the cells.
        has_cell = has_cell or "_oh" in frame.f_globals
        frame = frame.f_back
    return has_cell


def _iter_outer_modules() -> Iterator[str]:
    """Yield the module of each frame, from the code that has called kubelab outward."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and (_is_library(frame) or frame.f_globals is vars(contextlib)):
        frame = frame.f_back
    while frame is not None:
        yield str(frame.f_globals.get("__name__"))
        frame = frame.f_back


def is_called_back() -> bool:
    """Check whether the user's code that has called kubelab was itself called by kubelab."""
    return any(name.startswith("kubelab.") for name in _iter_outer_modules())


def show_notice(topic: str, text: str) -> None:
    """Print a notice, unless the running cell has already printed one on this topic."""
    run = reruns.get_run_id()
    if not run or _last_runs.get(topic) != run:
        _last_runs[topic] = run
        sys.stderr.write(f"{text}\n")
