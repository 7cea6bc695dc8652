"""Limit the events of one click or typed line. A call from Python and a replay have no budget."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.busy import SAMPLE_EVENTS, describe_busy, find_request_loop
from kubelab.sim.budget import Budget

# This covers the failure of a node in a cluster with three etcd members.
MAX_EVENTS = 30_000


def create_budget(cluster: ClusterLike, *, ends_at_loop: bool = False) -> Budget:
    """Return a budget that begins now.

    Every typed line has a pause, so that also `ends_at_loop`, as soon as a request loop is evident.
    """
    start = len(cluster.trace)

    def is_spent() -> bool:
        count = len(cluster.trace) - start
        if ends_at_loop and count >= SAMPLE_EVENTS // 2 and find_request_loop(cluster):
            return True
        return count >= MAX_EVENTS

    return Budget(cluster.world.now, is_spent)


def explain_halt(cluster: ClusterLike) -> str:
    """Say why Step, End or Play has not got to its goal."""
    return (
        f"Paused after {MAX_EVENTS:,} events. {describe_busy(cluster)} Press Step or End to go on."
    )


def explain_short_wait(cluster: ClusterLike) -> str:
    """Say why a pause or a watch has ended early."""
    return f"(Less time passed than usual. {describe_busy(cluster)})\n"
