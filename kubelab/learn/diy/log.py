"""The log of a student's component, which is read from the trace."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kubelab.sim.kernel import SECOND
from kubelab.tools.kubectl.results import CommandOutput

if TYPE_CHECKING:
    from kubelab.cluster import Cluster


def logs(cluster: Cluster, program: type | str | None = None) -> str:
    """Return what your classes have printed in a cluster, and the mistakes that they made.

    Args:
        cluster: A cluster in which you have called `replace`.
        program: A class or its name. The default is all of your classes.

    Returns:
        The log. Each line starts with the simulated time and the component.

    Raises:
        TypeError: `cluster` is not a cluster.

    Example:
        >>> from kubelab import diy
        >>> diy.logs(c)
        ''
    """
    if not hasattr(cluster, "trace"):
        raise TypeError(f"the first argument must be a Cluster, got {cluster!r}")
    name = program.__name__ if isinstance(program, type) else program
    return CommandOutput("".join(f"{line}\n" for line in read_log(cluster, name)))


def read_log(cluster: Cluster, program: str | None = None, since: int = 0) -> Iterator[str]:
    """Yield the log lines of the events after the one with the ID `since`."""
    for event in cluster.trace[since:]:
        detail = event.detail
        if "stand_in" in detail and program in (None, detail["stand_in"]):
            prefix = f"{(event.ns - cluster.world.epoch) / SECOND:8.3f}s {event.target}:"
            yield from (f"{prefix} {line}" for line in detail.get("log", ()))
            if "mistake" in detail:
                yield f"{prefix} {detail['mistake']}"
