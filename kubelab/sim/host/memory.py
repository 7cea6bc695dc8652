"""Warn before clusters use up the memory of a notebook's kernel.

Binder and JupyterHub kill a kernel that exceeds its limit, without an explanation. The measurement
here leads only to a Python warning and never enters the world, so runs stay deterministic.

The warning comes when the Python process reaches 40% of its limit, and again at 70%. The limit is
the number of bytes in `MEM_LIMIT`, which JupyterHub sets, or else Binder's 2 GB. Outside Linux, the
usage is estimated from the number of events.
"""

from __future__ import annotations

import os
import warnings
from pathlib import Path

# Binder's limit. It is assumed unless `MEM_LIMIT`, which JupyterHub sets, gives another one.
DEFAULT_LIMIT_BYTES = 2 << 30
# The first warning comes early, because Jupyter and other kernels share the limit.
WARNING_SHARES = (0.4, 0.7)
# The typical cost of an event, with its share of logs and snapshots.
BYTES_PER_EVENT = 400

# The `WARNING_SHARES` that this process has been warned about.
_warned: list[float] = []


def read_resident_bytes() -> int | None:
    """Return the resident memory of this process, or None on systems other than Linux."""
    try:
        return int(Path("/proc/self/statm").read_bytes().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except (OSError, ValueError, IndexError, AttributeError):
        return None


def get_limit_bytes() -> int:
    """Return the limit that JupyterHub has set for this process, or 0."""
    try:
        return max(int(os.environ["MEM_LIMIT"]), 0)
    except (KeyError, ValueError):
        return 0


def check(events: int = 0) -> None:
    """Measure the process, or estimate its size from a number of events, and warn if due."""
    used = read_resident_bytes() or events * BYTES_PER_EVENT
    if used > DEFAULT_LIMIT_BYTES and not get_limit_bytes():
        # Binder would have stopped this process, so it runs somewhere else.
        return
    limit = get_limit_bytes() or DEFAULT_LIMIT_BYTES
    reached = [share for share in WARNING_SHARES if used >= share * limit]
    if len(reached) <= len(_warned):
        return
    _warned[:] = reached
    warnings.warn(
        f"Python is using about {used >> 20:,} MB of memory. Binder and JupyterHub stop a kernel "
        f"at their limit ({limit >> 20:,} MB). Every cluster that a variable or a view refers to "
        "keeps its whole history. To keep one cluster and free the rest, run "
        'c.save("my.kubelab"), restart the kernel, and run c = Cluster.open("my.kubelab"). '
        "To slow the growth, stop loads and delete pods that loop.",
        RuntimeWarning,
        stacklevel=1,
    )
