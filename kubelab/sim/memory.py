"""Warn before a growing history uses up the memory of a notebook's kernel.

Binder and JupyterHub kill a kernel that exceeds its limit, without an explanation. The measurement
here leads only to a Python warning and never enters the world, so runs stay deterministic.
"""

from __future__ import annotations

import os
import warnings
from pathlib import Path

# Binder's limit. It is assumed unless `MEM_LIMIT`, which JupyterHub sets, gives another one.
DEFAULT_LIMIT_BYTES = 2 << 30
# The first warning comes early, because Jupyter and other kernels share the limit.
WARNING_SHARES = (0.4, 0.7)
# A history is not blamed unless the process has grown by this share of the limit since it began.
MIN_GROWTH_SHARE = 0.1
# The typical cost of an event, with its share of logs and snapshots.
BYTES_PER_EVENT = 400


def read_resident_bytes() -> int | None:
    """Return the resident memory of this process, or None on systems other than Linux."""
    try:
        return int(Path("/proc/self/statm").read_bytes().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except (OSError, ValueError, IndexError):
        return None


def get_limit_bytes() -> int:
    """Return the memory that this process is expected to stay within."""
    try:
        return max(int(os.environ["MEM_LIMIT"]), 0) or DEFAULT_LIMIT_BYTES
    except (KeyError, ValueError):
        return DEFAULT_LIMIT_BYTES


class MemoryMonitor:
    """Warns once for each of `WARNING_SHARES` that is reached while one history grows."""

    def __init__(self) -> None:
        self.initial_bytes: int | None = None
        self.level = 0

    def check(self, events: int) -> None:
        """Measure the process, or estimate its size from the number of events, and warn if due."""
        used, limit = read_resident_bytes() or events * BYTES_PER_EVENT, get_limit_bytes()
        if self.initial_bytes is None:
            self.initial_bytes = used
        level = sum(used >= share * limit for share in WARNING_SHARES)
        if level <= self.level or used - self.initial_bytes < MIN_GROWTH_SHARE * limit:
            return
        self.level = level
        warnings.warn(
            f"Python is using about {used >> 20:,} MB of memory, and this cluster's history of "
            f"{events:,} events is still growing. Binder and JupyterHub stop a kernel at their "
            f"limit ({limit >> 20:,} MB). To keep the cluster and drop its history, run "
            'c.save("my.kubelab"), restart the kernel, and run c = Cluster.open("my.kubelab"). '
            "To slow the growth, stop loads and delete pods that loop.",
            RuntimeWarning,
            stacklevel=1,
        )
