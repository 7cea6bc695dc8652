"""Advice for the user about a call that succeeds, but may not do what was meant.

In a notebook, a notice is printed when the cell ends, because the rest of the cell may follow its
advice. It goes to stdout, since Jupyter shows stderr like an error. A script gets it at once on
stderr, but only once for each topic and cluster. Python's own warnings would stop programs that
treat them as errors, and would store the kernel's process ID in the notebook.

See also: `docs/architecture.md`.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable
from types import FrameType

from kubelab.sim.host.cache import evict_oldest
from kubelab.sim.interface import usage

# A notice, or a function that returns it when it is due, and "" if it is no longer needed.
Text = str | Callable[[], str]

# A pending notice keeps its cluster alive, and a cell's loop may create hundreds of clusters.
MAX_PENDING_CLUSTERS = 3
# The running cell's notices. For each topic, it has the first one of each cluster.
_pending: dict[str, dict[Notices, Text]] = {}


def _is_library(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__name__")).startswith("kubelab.")


def is_called_by_user() -> bool:
    """Check whether the calling function was itself called from outside kubelab."""
    frame = sys._getframe(1).f_back
    while frame is not None and frame.f_code in usage.WRAPPERS:
        frame = frame.f_back
    return frame is None or not _is_library(frame)


def is_called_back() -> bool:
    """Check whether the user's code that has called kubelab was itself called by kubelab."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and (_is_library(frame) or frame.f_globals is vars(contextlib)):
        frame = frame.f_back
    while frame is not None and not _is_library(frame):
        frame = frame.f_back
    return frame is not None


class Notices:
    """Shows the notices about one cluster, which keeps this object among its caches."""

    def __init__(self) -> None:
        self._shown_topics: set[str] = set()

    def show(self, topic: str, text: Text) -> None:
        """Print a notice when the running cell ends, or at once if no cell is running."""
        shell = getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)()
        if shell and getattr(getattr(shell, "displayhook", None), "exec_result", None):
            _pending.setdefault(topic, {}).setdefault(self, text)
            evict_oldest(_pending[topic], MAX_PENDING_CLUSTERS)
            # IPython ignores a callback that is already registered.
            shell.events.register("post_run_cell", _on_cell_ended)
        elif topic not in self._shown_topics and (line := _resolve(text)):
            self._shown_topics.add(topic)
            # In a kernel, the caller is a widget's callback.
            stream = sys.stdout if hasattr(shell, "kernel") else sys.stderr
            stream.write(f"{line}\n")


def _resolve(text: Text) -> str:
    return text if isinstance(text, str) else text()


def _on_cell_ended(_outcome: object) -> None:
    topics = list(_pending.values())
    _pending.clear()
    for texts in topics:
        if line := next(filter(None, map(_resolve, texts.values())), ""):
            sys.stdout.write(f"{line}\n")
