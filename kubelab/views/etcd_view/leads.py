"""Pick the fields of a write that its headline is about. The panel only counts the others."""

from __future__ import annotations

import re
from collections.abc import Sequence

from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.stored_fields import Change

READY = (r"\[Ready\]\.status$",)
REPLICAS = (r"^spec\.replicas$",)
TAINTS = (r"^spec\.taints.*\.(key|value|effect)$",)
WAITING = (r"\.state\.waiting\.reason$",)
TERMINATED = (r"\.state\.terminated\.(exitCode|reason)$",)
PHASE = (r"^status\.phase$", r"^status\.reason$")
DELETION = (r"^metadata\.deletion",)
# The patterns of the fields' paths, with the most important one first.
UPDATE_LEADS = {
    MilestoneKind.SCALED: REPLICAS,
    MilestoneKind.REPLICA_SET_SCALED: REPLICAS,
    MilestoneKind.SCHEDULED: (r"^spec\.nodeName$",),
    MilestoneKind.NO_NODE: (r"\[PodScheduled\]\.(status|reason)$",),
    MilestoneKind.READY: READY,
    MilestoneKind.UNREADY: READY,
    MilestoneKind.MARKED_UNREADY: READY,
    MilestoneKind.NODE_READY: READY,
    MilestoneKind.NODE_NOT_READY: READY,
    MilestoneKind.PRESSURE: (r"Pressure\]\.status$",),
    MilestoneKind.PRESSURE_ENDED: (r"Pressure\]\.status$",),
    MilestoneKind.TAINTED: TAINTS,
    MilestoneKind.UNTAINTED: TAINTS,
    MilestoneKind.PULL_FAILED: WAITING,
    MilestoneKind.PULL_BACK_OFF: WAITING,
    MilestoneKind.CANNOT_START: WAITING,
    MilestoneKind.CRASH_BACK_OFF: WAITING,
    # If a container exits as it did before, only the record of its previous exit differs.
    MilestoneKind.EXITED: (*TERMINATED, r"\.lastState\.terminated\.exitCode$", r"\.restartCount$"),
    MilestoneKind.INIT_DONE: TERMINATED,
    MilestoneKind.RESTARTED: (r"\.restartCount$",),
    MilestoneKind.RUNNING: PHASE,
    MilestoneKind.POD_COMPLETED: PHASE,
    MilestoneKind.POD_FAILED: PHASE,
    MilestoneKind.DELETED: DELETION,
    MilestoneKind.EVICTED: DELETION,
    MilestoneKind.ENDPOINTS: (r"\.conditions\.ready$",),
    MilestoneKind.MARKED_COMPLETE: (r"\[Complete\]\.status$",),
    MilestoneKind.MARKED_FAILED: (r"\[Failed\]\.(status|reason)$",),
    MilestoneKind.STALLED: (r"\[Progressing\]\.(status|reason)$",),
    MilestoneKind.NODE_SELECTED: (r"selected-node$",),
}
IMAGES = r"^spec.*\.containers\[[^]]*\]\.image$"
# Most fields of a new or deleted object are defaults, which say nothing about it.
OBJECT_LEADS = {
    "Pod": (IMAGES, r"^spec\.nodeName$", r"^status\.phase$"),
    "PersistentVolumeClaim": (r"^spec.*\.storage$", r"\.storageClassName$"),
    "PersistentVolume": (r"^spec.*\.storage$", r"\.claimRef\.name$"),
    "EndpointSlice": (r"\.addresses\[0\]$|\.conditions\.ready$",),
}


def select_leads(
    changes: Sequence[Change], kind: str, change: str, told: MilestoneKind | None
) -> list[Change]:
    """Return the leading fields, or nothing if the usual order of the fields is good enough."""
    patterns: Sequence[str] = ()
    if change in ("create", "delete"):
        patterns = OBJECT_LEADS.get(kind, ())
    elif change == "update" and told:
        patterns = UPDATE_LEADS.get(told, ())
    return [one for pattern in patterns for one in changes if re.search(pattern, one.path)]
