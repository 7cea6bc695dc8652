"""Keeps the finished runs of the sweep that was last interrupted, for the whole process.

They cannot belong to the cluster, which may be a local variable of a function that the interrupt
has ended. Nor can they belong to the exception, which a notebook forgets at the next typing error.
Only one sweep is kept, and no simulation reads it.
"""

from __future__ import annotations

from collections.abc import Sequence

_runs: Sequence[object] = ()


class _Advice(str):
    """The message that a sweep has added to an interrupt."""


def keep_runs(runs: Sequence[object], total: int, interrupt: KeyboardInterrupt) -> None:
    """Keep an interrupted sweep's results, and say in the exception how to get them."""
    global _runs
    # Even an empty list replaces the earlier one, whose runs would pass for this sweep's.
    _runs = runs
    # A time limit has a message of its own, which stays. That of an inner sweep is now outdated.
    interrupt.args = tuple(part for part in interrupt.args if not isinstance(part, _Advice))
    if runs and not interrupt.args:
        advice = (
            f"{len(runs)} of {total} runs had finished. "
            "To get them, write runs = Cluster.get_interrupted_sweep()"
        )
        interrupt.args = (_Advice(advice),)
        # The place in the simulation that the interrupt happened to reach would bury the message.
        interrupt.__traceback__ = None


def get_runs() -> Sequence[object]:
    """Return the runs that `keep_runs` was last given."""
    return _runs
