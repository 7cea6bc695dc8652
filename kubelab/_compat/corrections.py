"""A switch with which the grader replays commands as an earlier release ran them.

Before 0.7.0, pod IPs answered clients outside the cluster, ssh took an option after the host for
the command, and kubectl read /dev/stdin only in the place of `-`.

Before 0.9.0, a kubelet forgot its ConfigMaps and Secrets during an outage, and an API server that
had not read etcd judged requests and kept them indefinitely. A late timeout sent a client back to
an API server that it had already left. All three can change the names of later pods.

Before 0.11.0, the dry run of a create ignored an existing object.

Before 0.10.0, nginx looked up only the first server of an upstream when it started.

Before 0.11.0, `kubectl delete -A` implied `--all`, and a program's lookup of one record type
skipped /etc/hosts. nginx ignored `resolve`, the Host header and most variables, and `proxy_pass`
and `curl -L` dropped all headers. uvicorn crashed, and Redis kept a list after its last pop.
The salts of an app's password hashes and the times in its signed tokens came from the host.
nginx ignored `try_files`, and did not redirect `/api` to a proxied `/api/`.
A repeated `add_header` kept only its last value.

Before 0.11.0, a load's lookup that went to a dead DNS pod could fail all of its requests.

Before 0.12.0, only etcd's leader checked its connections before a membership change, and only for a
new voter, for which it needed all the others.
`kubectl edit` reopened the editor after any refusal, such as a quota's.

A record does not tell which release ran a command: new attempts and links have the same version as
0.6.0's, and an attempt can be continued after an upgrade. New work therefore gets this replay too,
although it earns a mark that way only if it claims a pass, or is a link that replays differently.
`getent`, which 0.6.0 lacked, stays on: without it, a check that a name does not resolve would
always hold.

Add a switch only where a right answer would otherwise lose its mark, and record a hand-in in
`tests/compat` that needs it. Without a switch, a recorded pass that now fails goes to review.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass

Release = tuple[int, int]


@dataclass
class Replay:
    """Which corrections a replay gets, and the latest one that has made a difference."""

    before: Release | None
    latest_correction: Release | None = None


_REPLAY: ContextVar[Replay | None] = ContextVar("replay", default=None)


@contextmanager
def replaying(*, before: Release | None = None) -> Iterator[Replay]:
    """Turn off the corrections of the release `before` and of all later ones."""
    replay = Replay(before)
    token = _REPLAY.set(replay)
    try:
        yield replay
    finally:
        _REPLAY.reset(token)


def use_correction(*, since: Release) -> bool:
    """Return whether to behave correctly. Call this only where earlier releases would differ."""
    replay = _REPLAY.get()
    if replay is None:
        return True
    if replay.before is not None and since >= replay.before:
        return False
    replay.latest_correction = max(since, replay.latest_correction or since)
    return True
