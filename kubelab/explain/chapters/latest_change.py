"""The latest change to an app, for a page that shows no chapters while its story goes on.

The outline cannot supply it, because it folds the later rounds of a cycle, such as an autoscaler's.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.explain.chapters.outline import Wave
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.waits import MIN_WAIT_NS

# A pod's way to Ready follows from these within seconds, and would hide why the pod is there.
POD_CHANGES = (MilestoneKind.CREATED, MilestoneKind.DELETED)


def find_latest_change(waves: Sequence[Wave], events: range) -> list[Milestone]:
    """Return the milestones that last changed an app's size or pods, within a range of events."""
    groups: dict[object, list[Milestone]] = {}
    latest_ns = 0
    for wave in reversed(waves):
        if wave.milestones[-1].ns < latest_ns - MIN_WAIT_NS:
            break
        for one in wave.milestones:
            if one.event in events and _changes_pods(one):
                groups.setdefault((wave.milestones[0].event, one.key, one.workload), []).append(one)
                latest_ns = max(latest_ns, one.ns)
    # A few seconds pass between two pictures, so the last change may be the least of several.
    return max(groups.values(), key=_weigh, default=[])


def _weigh(group: list[Milestone]) -> tuple[bool, int, int]:
    """Prefer a scaling to the pods that follow from it, and then the larger or later change."""
    return group[0].kind is MilestoneKind.SCALED, len(group), group[-1].event


def _changes_pods(milestone: Milestone) -> bool:
    if milestone.is_system:
        return False
    is_scaling = milestone.kind is MilestoneKind.SCALED
    return is_scaling or (milestone.is_pod and milestone.kind in POD_CHANGES)
