"""NodeResourcesBalancedAllocation: prefer nodes whose resources are evenly used.

For each resource, the fraction used is `min(1, requested / allocatable)`. The balance is `int((1 -
std) * 100)`, where `std` is the standard deviation of the fractions (half their difference if there
are two). The score is `50 + (50 + balance_after - balance_before) // 2`, so 75 means no change and
a higher score means that the pod improves the balance. Actual requests are used, without defaults,
and a pod that requests none of the resources is not scored.

Upstream: pkg/scheduler/framework/plugins/noderesources/balanced_allocation.go.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from math import sqrt

from kubelab.api.objects import EMPTY, Obj
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import (
    MAX_SCORE,
    SKIP,
    CycleState,
    Plugin,
    Status,
)
from kubelab.control_plane.scheduler.plugins.noderesourcesfit import STANDARD_RESOURCES


def compute_balance_score(fractions: list[float]) -> int:
    """Score how even the fractions are, with 100 if they are all equal."""
    if len(fractions) == 2:
        std = abs((fractions[0] - fractions[1]) / 2)
    elif len(fractions) > 2:
        # Add the values in a plain loop, because `sum` rounds differently in newer Python versions.
        total = squares = 0.0
        for fraction in fractions:
            total += fraction
        mean = total / len(fractions)
        for fraction in fractions:
            squares += (fraction - mean) * (fraction - mean)
        std = sqrt(squares / len(fractions))
    else:
        std = 0.0
    return int((1 - std) * MAX_SCORE)


class NodeResourcesBalancedAllocation(Plugin):
    """Scores nodes by how evenly their resources would be used."""

    name = "NodeResourcesBalancedAllocation"

    def __init__(self, args: Obj = EMPTY) -> None:
        super().__init__(args)
        configured = args.get("resources") or ({"name": "cpu"}, {"name": "memory"})
        self.resources = tuple(item["name"] for item in configured)

    def pre_score(self, cycle: CycleState, nodes: Sequence[NodeInfo]) -> Status | None:
        has_requests = any(cycle.pod.requests.get_quantity(name) for name in self.resources)
        return None if has_requests else SKIP

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        requests = cycle.pod.requests
        before: list[float] = []
        after: list[float] = []
        for name in self.resources:
            cap = node.allocatable.get_quantity(name)
            added = requests.get_quantity(name)
            if not cap or (name not in STANDARD_RESOURCES and not added):
                continue
            used = node.requested.get_quantity(name)
            before.append(min(1.0, used / cap))
            after.append(min(1.0, (used + added) / cap))
        return 50 + (50 + compute_balance_score(after) - compute_balance_score(before)) // 2

    def local_score(self, cycle: CycleState) -> Hashable:
        return cycle.pod.requests
