"""The network links between components: latency, partitions and message loss.

The latency of a link is a constant that depends on the roles of its two ends, which keeps the trace
of a quiet cluster easy to read. You can slow a link down with `set_latency`, or split the
components into isolated groups with `partition`. As on a TCP connection, messages on the same link
always arrive in order.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache
from typing import Any

MS = 1_000_000

# The prefix of the components that stand for real programs (see `api/client/outside.py`).
OUTSIDE = "outside/"

# One-way latency by the roles of both ends, in alphabetical order. Other pairs use `DEFAULT_NS`.
LATENCY_NS = {
    ("apiserver", "etcd"): 1 * MS,
    ("kernel", "kernel"): MS // 4,
    # Local delivery costs a system call and a wakeup.
    ("coredns", "kernel"): MS // 20,
    ("ingress-nginx", "kernel"): MS // 20,
    ("traefik", "kernel"): MS // 20,
    ("kernel", "nginx-gateway"): MS // 20,
    ("kernel", "nginx-gateway-proxy"): MS // 20,
    ("kernel", "kubelet"): MS // 20,
    ("kernel", "resolver"): MS // 20,
    ("kernel", "runtime"): MS // 20,
    ("kernel", "tools"): MS // 20,
    ("resolver", "tools"): MS // 20,
    ("etcd", "etcd"): 1 * MS,
    # The shared informers of a large cluster must not add any latency.
    ("kubelet", "kubelets"): 0,
}
DEFAULT_NS = 1 * MS

# How long a sender waits before it gives up on a request that a partition dropped.
TIMEOUT_NS = 10_000 * MS
# Messages on a streaming connection. Losing one closes the connection at both ends.
STREAM_VERBS = ("watched", "closed")
# These must not arrive after an earlier message on the same connection was lost. etcd repairs its
# own watches.
ORDERED_VERBS = (*STREAM_VERBS, "watch_response")

# Responses and notifications on long-lived connections, which are retransmitted until they arrive.
REPEATED_VERBS = frozenset(
    (
        "aggregated",
        "announce",
        "balance",
        "changed",
        "configured",
        "cri_answered",
        "exec_output",
        "finished",
        "healthy",
        "kubelet_answered",
        "measured",
        "resolved",
        "runtime_back",
        "runtime_gone",
    )
)


def is_user_client(name: str) -> bool:
    """Check whether an API client is outside the simulation: the user, or one of their programs."""
    return name == "you" or name.startswith(OUTSIDE)


@lru_cache(maxsize=16384)
def get_role(name: str) -> str:
    """Return the role of a component, such as `kubelet` for `kubelet/node-1`.

    A trailing replica number is not part of the role, so the role of `etcd-2` is `etcd`.
    """
    head = name.partition("/")[0]
    stem, dash, number = head.rpartition("-")
    return stem if dash and number.isdigit() else head


class Links:
    """The latencies and partitions of all links, stored as plain data."""

    def __init__(self) -> None:
        self.known: dict[tuple[str, str], int] = {}
        self.overrides: dict[tuple[str, str], int] = {}
        self.latest: dict[tuple[str, str], int] = {}
        self.groups: dict[str, int] = {}
        # Maps each connection that lost a message, as (sender, target, ID), to the time when it
        # times out.
        self.hanging: dict[tuple[str, str, int], int] = {}

    def get_latency_ns(self, sender: str, target: str) -> int:
        """Return the latency from `sender` to `target`, in nanoseconds."""
        pair = (sender, target)
        known = self.known.get(pair)
        if known is None:
            if sender == target:
                known = 0
            else:
                first, second = sorted((get_role(sender), get_role(target)))
                known = LATENCY_NS.get((first, second), DEFAULT_NS)
            known = self.overrides.get(pair, known)
            self.known[pair] = known
        return known

    def get_arrival_ns(self, now: int, sender: str, target: str) -> int:
        """Return the arrival time of a message sent now, preserving the order of messages."""
        arrival = now + self.get_latency_ns(sender, target)
        if self.overrides:
            pair = (sender, target)
            arrival = max(arrival, self.latest.get(pair, 0))
            self.latest[pair] = arrival
        return arrival

    def set_latency(self, a: str, b: str, latency_ns: int) -> None:
        """Set the latency between two components, in both directions."""
        for pair in ((a, b), (b, a)):
            self.overrides[pair] = latency_ns
            self.known.pop(pair, None)

    def partition(self, *groups: Iterable[str]) -> None:
        """Split components into isolated groups. Components that are not listed can still reach all
        others.
        """
        self.groups = {name: index for index, group in enumerate(groups) for name in group}

    def heal(self) -> None:
        """Remove all partitions."""
        self.groups = {}

    def is_partitioned(self, a: str, b: str) -> bool:
        """Return whether a partition separates two components."""
        if not self.groups:
            return False
        first, second = self.groups.get(a), self.groups.get(b)
        return first is not None and second is not None and first != second

    def record_loss(
        self, now: int, sender: str, target: str, verb: str, args: tuple[Any, ...]
    ) -> int:
        """Record a lost message, and return the time at which both ends time out.

        Until then, no further messages are delivered on its connection.
        """
        if verb in ORDERED_VERBS and not self.is_stalled(now, sender, target, verb, args):
            self.hanging[sender, target, args[0]] = now + TIMEOUT_NS
        return now + TIMEOUT_NS

    def is_stalled(
        self, now: int, sender: str, target: str, verb: str, args: tuple[Any, ...]
    ) -> bool:
        """Return whether a message belongs to a connection that has lost an earlier message.

        Such a message must be dropped even if the link has recovered, because the receiver would
        otherwise never notice the gap.
        """
        if self.hanging and now >= max(self.hanging.values()):
            self.hanging = {}
        return verb in ORDERED_VERBS and self.hanging.get((sender, target, args[0]), 0) > now
