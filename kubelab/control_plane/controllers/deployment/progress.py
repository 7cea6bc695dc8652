"""Calculate a Deployment's status: its replica counts and rollout conditions.

These are pure functions. The Available condition reports whether enough pods are available.
Progressing reports whether the rollout is advancing. It is refreshed on every step, becomes False
after `progressDeadlineSeconds` without progress (which does not trigger a rollback), and ends with
the reason NewReplicaSetAvailable.

Upstream: pkg/controller/deployment/progress.go and sync.go (calculateStatus).
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.objects import EMPTY, Obj, freeze, get, name_of
from kubelab.control_plane.controllers.deployment.rolling import (
    get_desired_replicas,
    get_total_replicas,
    resolve_fenceposts,
)
from kubelab.control_plane.controllers.util import conditions
from kubelab.sim.kernel import SECOND, format_timestamp, parse_timestamp

# The status fields that indicate progress.
PROGRESS_FIELDS = ("replicas", "updatedReplicas", "readyReplicas", "availableReplicas")
CREATED, FOUND, UPDATED = "NewReplicaSetCreated", "FoundNewReplicaSet", "ReplicaSetUpdated"
COMPLETE, TIMED_OUT = "NewReplicaSetAvailable", "ProgressDeadlineExceeded"
PAUSED, RESUMED = "DeploymentPaused", "DeploymentResumed"
CREATE_ERROR = "ReplicaSetCreateError"
NO_DEADLINE = (1 << 31) - 1


def new_condition(
    type_: str, status: str, reason: str, message: str, now_ns: int
) -> dict[str, Any]:
    """Build a condition with the current time as its update and transition time."""
    now = format_timestamp(now_ns)
    return {
        "type": type_,
        "status": status,
        "lastUpdateTime": now,
        "lastTransitionTime": now,
        "reason": reason,
        "message": message,
    }


def get_deadline_seconds(deployment: Obj) -> int | None:
    """Return progressDeadlineSeconds, or None if there is no deadline."""
    seconds = deployment["spec"].get("progressDeadlineSeconds")
    return None if seconds in (None, NO_DEADLINE) else int(seconds)


def get_progressing_condition(deployment: Obj) -> Obj | None:
    """Return the stored Progressing condition, or None."""
    return conditions.find_condition(conditions.get_conditions(deployment), "Progressing")


def _sum_field(statuses: Sequence[Obj], field: str) -> int:
    return sum([status.get(field, 0) for status in statuses])


def calculate_counts(
    deployment: Obj, replicasets: Sequence[Obj], new: Obj | None
) -> dict[str, Any]:
    """Calculate the replica counts for the status."""
    statuses = [item.get("status") or EMPTY for item in replicasets]
    available_count = _sum_field(statuses, "availableReplicas")
    counts = {
        "observedGeneration": deployment["metadata"].get("generation", 0),
        "replicas": _sum_field(statuses, "replicas"),
        "updatedReplicas": get(new, "status", "replicas", default=0) if new is not None else 0,
        "readyReplicas": _sum_field(statuses, "readyReplicas"),
        "availableReplicas": available_count,
        "unavailableReplicas": max(0, get_total_replicas(replicasets) - available_count),
    }
    status: dict[str, Any] = {name: count for name, count in counts.items() if count}
    if all("terminatingReplicas" in status for status in statuses):
        status["terminatingReplicas"] = _sum_field(statuses, "terminatingReplicas")
    collisions = get(deployment, "status", "collisionCount")
    if collisions is not None:
        status["collisionCount"] = collisions
    return status


def _build_available_condition(
    deployment: Obj, available_count: int, now_ns: int
) -> dict[str, Any]:
    if available_count >= get_desired_replicas(deployment) - resolve_fenceposts(deployment)[1]:
        return new_condition(
            "Available",
            "True",
            "MinimumReplicasAvailable",
            "Deployment has minimum availability.",
            now_ns,
        )
    return new_condition(
        "Available",
        "False",
        "MinimumReplicasUnavailable",
        "Deployment does not have minimum availability.",
        now_ns,
    )


def calculate_status(
    deployment: Obj, replicasets: Sequence[Obj], new: Obj | None, now_ns: int
) -> Obj:
    """Calculate the status without updating Progressing, as for a paused or scaled Deployment."""
    status = calculate_counts(deployment, replicasets, new)
    available_count = status.get("availableReplicas", 0)
    updated = conditions.set_condition(
        conditions.get_conditions(deployment),
        _build_available_condition(deployment, available_count, now_ns),
    )
    return freeze({**status, "conditions": updated})  # type: ignore[no-any-return]


def is_complete(deployment: Obj, status: Obj) -> bool:
    """Check whether all replicas are updated and available, and no old ones remain."""
    desired = get_desired_replicas(deployment)
    return bool(
        status.get("updatedReplicas", 0) == desired
        and status.get("replicas", 0) == desired
        and status.get("availableReplicas", 0) == desired
        and status.get("observedGeneration", 0) >= deployment["metadata"].get("generation", 0)
    )


def has_progressed(old: Obj, new: Obj) -> bool:
    """Check whether the replica counts show progress between two statuses."""
    before, after = [[status.get(field, 0) for field in PROGRESS_FIELDS] for status in (old, new)]
    if after[0] - after[1] < before[0] - before[1]:
        return True
    return bool(after[1] > before[1] or after[2] > before[2] or after[3] > before[3])


def is_timed_out(deployment: Obj, now_ns: int) -> bool:
    """Check whether the progress deadline has been exceeded."""
    condition, deadline = get_progressing_condition(deployment), get_deadline_seconds(deployment)
    if condition is None or deadline is None or condition["reason"] == COMPLETE:
        return False
    if condition["reason"] == TIMED_OUT:
        return True
    return parse_timestamp(condition["lastUpdateTime"]) + deadline * SECOND < now_ns


def calculate_rollout_status(
    deployment: Obj, replicasets: Sequence[Obj], new: Obj | None, now_ns: int
) -> Obj:
    """Calculate the status during a rollout, including Progressing and ReplicaFailure."""
    status = calculate_status(deployment, replicasets, new, now_ns)
    updated = list(status["conditions"])
    deadline, current = get_deadline_seconds(deployment), get_progressing_condition(deployment)
    subject = (
        f'ReplicaSet "{name_of(new)}"' if new is not None else f'Deployment "{name_of(deployment)}"'
    )
    is_settled = (
        status.get("replicas", 0) == status.get("updatedReplicas", 0)
        and current is not None
        and current["reason"] == COMPLETE
    )
    if deadline is None:
        updated = conditions.remove_condition(updated, "Progressing")
    elif not is_settled:
        if is_complete(deployment, status):
            text = f"{subject} has successfully progressed."
            updated = conditions.set_condition(
                updated, new_condition("Progressing", "True", COMPLETE, text, now_ns)
            )
        elif has_progressed(deployment.get("status") or Obj(), status):
            text = f"{subject} is progressing."
            condition = new_condition("Progressing", "True", UPDATED, text, now_ns)
            if current is not None and current["status"] == "True":
                condition["lastTransitionTime"] = current["lastTransitionTime"]
            updated = [*conditions.remove_condition(updated, "Progressing"), Obj(condition)]
        elif is_timed_out(deployment, now_ns):
            text = f"{subject} has timed out progressing."
            condition = new_condition("Progressing", "False", TIMED_OUT, text, now_ns)
            updated = conditions.set_condition(updated, condition)
    failure = _get_replica_failure(replicasets, new, now_ns)
    if failure is None:
        updated = conditions.remove_condition(updated, "ReplicaFailure")
    else:
        updated = conditions.set_condition(updated, failure)
    return freeze({**status, "conditions": updated})  # type: ignore[no-any-return]


def _get_replica_failure(
    replicasets: Sequence[Obj], new: Obj | None, now_ns: int
) -> dict[str, Any] | None:
    """Return the ReplicaFailure condition of the new ReplicaSet, or else of an old one."""
    for item in ([new] if new is not None else []) + list(replicasets):
        failure = conditions.find_condition(conditions.get_conditions(item), "ReplicaFailure")
        if failure is not None:
            condition = new_condition(
                "ReplicaFailure", failure["status"], failure["reason"], failure["message"], now_ns
            )
            return {
                **condition,
                "lastTransitionTime": failure["lastTransitionTime"],
                "lastUpdateTime": failure["lastTransitionTime"],
            }
    return None


def get_seconds_until_deadline(deployment: Obj, status: Obj, now_ns: int) -> float | None:
    """Return the seconds until the progress deadline, or None if it does not apply."""
    condition, deadline = get_progressing_condition(deployment), get_deadline_seconds(deployment)
    if condition is None or deadline is None or is_complete(deployment, status):
        return None
    if condition["reason"] == TIMED_OUT:
        return None
    remaining_ns = parse_timestamp(condition["lastUpdateTime"]) + deadline * SECOND - now_ns
    if remaining_ns <= 0 and condition["reason"] == COMPLETE:
        # Losing pods after a completed rollout never exceeds the deadline.
        return None
    return max(remaining_ns, 0) / SECOND + 1
