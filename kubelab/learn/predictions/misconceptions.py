"""Common misconceptions about Kubernetes, by the IDs that wrong options refer to.

They are listed in `tables/misconceptions.yaml`. A learner who chose the option sees the correction
after the trace has shown what really happens.
"""

from __future__ import annotations

from kubelab.learn.tables.loading import load_table


def is_misconception(name: str) -> bool:
    return name in load_table("misconceptions")


def claim_of(name: str) -> str:
    """Return the mistaken claim of a misconception."""
    return str(load_table("misconceptions")[name]["claim"])


def get_correction(name: str) -> str:
    """Return the correction of a misconception."""
    return str(load_table("misconceptions")[name]["correction"])
