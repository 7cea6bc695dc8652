"""The etcdctl command lines that the etcd view writes, and the function that runs them.

A standalone etcd has no terminal, and neither it nor the views may import etcdctl. The package's
`__init__.py` therefore sets `run_line`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from kubelab.sim.history import History

# The two things for which the controls would otherwise need a shell.
STOP_WATCHES = "pkill -f 'etcdctl watch'"
NEW_LEASE = "--lease=$({} | cut -d' ' -f2)"

run_line: Callable[[History, str], tuple[str, int]]
