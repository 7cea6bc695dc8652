"""Keep the records in a trace that each hold until the next one, such as a disk's files.

An `Index` skips the events of a long wait, which would leave an outdated record as the latest.
"""

from __future__ import annotations

from typing import TypeVar, cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.index import get_readings
from kubelab.sim.kernel import Event
from kubelab.sim.running.scans import MAX_SCANNED_EVENTS, Scan, resume_scan


class StateLog(Scan):
    """A scan that may begin late in a long trace, and from then on reads every event."""

    def read(self, event: Event) -> None:
        raise NotImplementedError


Log = TypeVar("Log", bound=StateLog)


def get_log(cluster: ClusterLike, kind: type[Log]) -> Log:
    """Return an up-to-date log. That of a disposable fork continues the original's."""
    trace, origin = cluster.trace, get_readings(cluster).origin
    logs = cast("list[Log]", get_readings(cluster).logs.setdefault(kind, []))
    if origin is not None and not logs:
        logs.append(get_log(origin, kind))
    log = resume_scan(logs, trace, kind)
    is_first = log.seen == log.begins
    start = max(log.seen, len(trace) - MAX_SCANNED_EVENTS) if is_first else log.seen
    for event in trace.iter_from(start):
        log.read(event)
    log.seen = len(trace)
    return log
