"""What the cluster autoscaler has found: its groups' sizes, and why it leaves them as they are.

Every scan records this in its event. `explain/apps/node_groups.py` reads it and puts it into words.

Upstream: `UnremovableReason` in cluster-autoscaler/simulator, and `NoScaleUpInfo` in
processors/status.
"""

from __future__ import annotations

from enum import StrEnum, auto
from typing import NamedTuple

from kubelab.api.objects import Obj

# The key of the record in an event's detail.
FINDINGS_KEY = "node_groups"
DELETION_CANDIDATE_TAINT = "DeletionCandidateOfClusterAutoscaler"


class Obstacle(StrEnum):
    """Why a node is not removed, or why none is added for a pod."""

    # The node is needed.
    DISABLED = auto()
    UTILIZED = auto()
    DESTINATION = auto()
    NO_ROOM = auto()
    # One of its pods must not be evicted.
    NOT_REPLICATED = auto()
    SYSTEM_POD = auto()
    NOT_SAFE = auto()
    LOCAL_STORAGE = auto()
    BUDGET = auto()
    # Nothing needs the node anymore.
    DRAIN_FAILED = auto()
    RECHECK = auto()
    MINIMUM = auto()
    UNNEEDED = auto()
    COOLDOWN = auto()
    QUEUED = auto()
    # A pod is pending.
    MAXIMUM = auto()
    MISFIT = auto()
    EXPENDABLE = auto()


class Cause(NamedTuple):
    """An obstacle, with the names and numbers that its sentence refers to."""

    obstacle: Obstacle
    values: Obj = Obj()

    def to_record(self) -> dict[str, object]:
        return {"obstacle": str(self.obstacle), "values": self.values}

    @classmethod
    def from_record(cls, record: Obj) -> Cause:
        return cls(Obstacle(record["obstacle"]), record["values"])


class GroupSize(NamedTuple):
    """A group's bounds, and its number of machines including those that are still starting."""

    name: str
    size: int
    least: int
    most: int
