"""Limit the events of one click or typed line. A call from Python and a replay have no budget.

The budget ends Step, End, a frame of Play, a typing pause and `kubectl get -w`. While a pod sends
requests in a loop, the last two end after 500 or more events. Under `-it` or `ssh`, the loop itself
gets Ctrl-C after the whole budget. Saved work repeats the shorter time.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.wording.busy import SAMPLE_EVENTS, describe_busy, find_request_loop
from kubelab.sim.running.budget import Budget

# This covers the failure of a node in a cluster with three etcd members and two API servers.
MAX_EVENTS = 36_000


def create_budget(cluster: ClusterLike, events: int = 0) -> Budget:
    """Return the budget of a move that begins now, optionally a smaller one than usual."""
    end = len(cluster.trace) + (events or MAX_EVENTS)
    return Budget(cluster.world.now, lambda: len(cluster.trace) >= end)


def create_line_budget(cluster: ClusterLike, is_watching: Callable[[], bool]) -> Budget:
    """Return the budget of a pause or a typed line that begins now.

    Every line has a pause, so that and a watch also end as soon as a request loop is evident. A
    remote program may yet end by itself, so it takes both a loop and the whole budget.
    """
    start = len(cluster.trace)

    def is_spent() -> bool:
        count = len(cluster.trace) - start
        if count >= MAX_EVENTS:
            return is_watching() or bool(find_request_loop(cluster))
        return count >= SAMPLE_EVENTS // 2 and is_watching() and bool(find_request_loop(cluster))

    return Budget(cluster.world.now, is_spent)


def explain_halt(cluster: ClusterLike) -> str:
    """Say why Step, End or Play has not got to its goal."""
    return (
        f"Paused after {MAX_EVENTS:,} events. {describe_busy(cluster)} Press Step or End to go on."
    )


def explain_short_wait(cluster: ClusterLike) -> str:
    """Say why a pause or a watch has ended early."""
    return f"(Less time passed than usual. {describe_busy(cluster)})\n"
