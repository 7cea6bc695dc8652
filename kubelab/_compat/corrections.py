"""A switch with which the grader replays commands as kubelab 0.6.0 ran them.

In that release, pod IPs answered clients outside the cluster, ssh took an option after the host for
the command, and kubectl read /dev/stdin only in the place of `-`. Until 0.8.0, a kubelet also
forgot its ConfigMaps and Secrets during an outage, and an API server that had not read etcd judged
requests and kept them indefinitely. A late timeout sent a client back to an API server that it had
already left. All three can change the names of later pods.

A record does not tell which release ran a command: new attempts and links have the same version as
0.6.0's, and an attempt can be continued after an upgrade. New work therefore gets this replay too.
That is why `getent`, which 0.6.0 lacked, stays on: without it, a check that a name does not resolve
would always hold.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass


@dataclass
class Replay:
    """Whether a replay gets the corrected behavior, and whether that has made a difference."""

    is_corrected: bool
    is_affected: bool = False


_REPLAY: ContextVar[Replay | None] = ContextVar("replay", default=None)


@contextmanager
def replaying(*, is_corrected: bool) -> Iterator[Replay]:
    replay = Replay(is_corrected)
    token = _REPLAY.set(replay)
    try:
        yield replay
    finally:
        _REPLAY.reset(token)


def use_correction() -> bool:
    """Return whether to behave correctly. Call this only where 0.6.0 would have differed."""
    replay = _REPLAY.get()
    if replay is None:
        return True
    replay.is_affected = True
    return replay.is_corrected
