"""Decide whether a change is a fix, by making it in a fork.

Endings, the scheduler's view, `diagnose` and `kubelab why` all ask `try_change`. A change is a fix
if the harm goes, and nothing else loses a pod, a permission, a claim or its data.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from enum import Enum, auto
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain import forks
from kubelab.explain.checkup.losses import group_ready_pods, list_losses
from kubelab.explain.health.inference import Stored
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Subject


class Verdict(Enum):
    """What a fork has shown about a change."""

    FIX = auto()
    # The harm stays, or something else fails next.
    NOT_ENOUGH = auto()
    # No fork could make the change, or follow it to its end.
    UNTRIED = auto()
    REFUSED = auto()
    HARMFUL = auto()


class Trial(NamedTuple):
    """The verdict on a change, the fork in which it was made, and what was lost there."""

    verdict: Verdict
    fork: ClusterLike
    losses: tuple[str, ...] = ()


class UntriedError(Exception):
    """A change cannot be made in a fork, for a reason that says nothing about the change."""


# Makes a change in a fork, and raises ValueError if the cluster refuses it.
type Change = Callable[[ClusterLike], object]
# Says whether the harm has gone from a fork, or returns None if it is too early to tell.
type Goal = Callable[[ClusterLike], bool | None]


def try_change(
    cluster: ClusterLike,
    change: Change,
    goal: Goal,
    waits: Sequence[float] = (0,),
    *,
    spared: Collection[Subject] = (),
    may_preempt: bool = False,
    max_events: float = float("inf"),
) -> Trial:
    """Make a change in a fork, and say whether it is a fix.

    Args:
        cluster: The cluster, which stays as it is.
        change: What to do to the fork.
        goal: The test for the harm.
        waits: The seconds to wait before each test, until one of them gives an answer.
        spared: The apps that may end up with fewer Ready pods, because the change is to them.
        may_preempt: Whether the change says that it evicts pods of a lower priority.
        max_events: The most events that the fork may simulate while it waits.
    """
    fork, limit = forks.fork_disposable(cluster), len(cluster.trace) + max_events
    try:
        change(fork)
    except UntriedError:
        return Trial(Verdict.UNTRIED, fork)
    except (ValueError, TimeoutError):
        return Trial(Verdict.REFUSED, fork)
    is_solved = None
    for seconds in waits:
        is_spent = bool(seconds) and fork.run_until(lambda one: len(one.trace) >= limit, seconds)
        if is_spent:
            return Trial(Verdict.UNTRIED, fork)
        if (is_solved := goal(fork)) is not None:
            break
    before, after = read_stored(cluster), read_stored(fork)
    spared = list(group_ready_pods(before)) if may_preempt else spared
    if list_losses(before, after, spared):
        # A crash loop or an autoscaler would also have taken pods without the change.
        if losses := list_losses(read_stored(run_unchanged(cluster, fork)), after, spared):
            return Trial(Verdict.HARMFUL, fork, tuple(losses))
    return Trial(Verdict.FIX if is_solved else Verdict.NOT_ENOUGH, fork)


def read_stored(cluster: ClusterLike) -> Stored:
    return Stored(cluster.moment(), cluster.world.now)


def run_unchanged(cluster: ClusterLike, fork: ClusterLike) -> ClusterLike:
    """Return a second fork that has only waited until the time of the first."""
    control = forks.fork_disposable(cluster)
    control.run((fork.world.now - cluster.world.now) / SECOND)
    return control


def run_commands(fork: ClusterLike, commands: Sequence[str]) -> None:
    """Type some lines in a fork's terminal, as a `Change`."""
    shell = fork.terminal_session
    if shell.cluster is not fork or not shell.is_idle:
        raise UntriedError
    for command in commands:
        if (output := shell.run(command, pause=0)).status:
            # The remedy of a user who lacks permissions is still right for an administrator.
            if shell.run("kubectl auth can-i '*' '*' --all-namespaces", pause=0).status:
                raise UntriedError
            raise ValueError(f"{command}: {output}")
