"""Limit an autoscaler with stabilization windows, rate limits and replica bounds.

A recommendation is first stabilized: scaling down uses the highest recommendation in the window,
and scaling up uses the lowest. It is then rate-limited and clamped to the bounds.

Without `behavior`, the window is five minutes for scaling down and zero for scaling up. A step up
is limited to twice the current size or four replicas, whichever is larger, and a step down is
unlimited. With `behavior`, each direction has policies such as "at most 4 pods in 15 seconds", and
either the most or the least permissive one applies.

Upstream: normalizeDesiredReplicas and normalizeDesiredReplicasWithBehaviors in
pkg/controller/podautoscaler/horizontal.go.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, Obj, freeze, get
from kubelab.sim.kernel import SECOND

WINDOW_SECONDS = 300
# The defaults that the API server applies if only the other direction has rules.
DEFAULT_SCALE_UP_RULES = freeze(
    {
        "stabilizationWindowSeconds": 0,
        "selectPolicy": "Max",
        "policies": [
            {"type": "Pods", "value": 4, "periodSeconds": 15},
            {"type": "Percent", "value": 100, "periodSeconds": 15},
        ],
    }
)
DEFAULT_SCALE_DOWN_RULES = freeze(
    {
        "stabilizationWindowSeconds": WINDOW_SECONDS,
        "selectPolicy": "Max",
        "policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}],
    }
)
CONDITION_MESSAGES = {
    "ScaleUpStabilized": "recent recommendations were lower than current one, applying the lowest "
    "recent recommendation",
    "ScaleDownStabilized": "recent recommendations were higher than current one, applying the "
    "highest recent recommendation",
    "ReadyForNewScale": "recommended size matches current size",
    "ScaleUpLimit": "the desired replica count is increasing faster than the maximum scale rate",
    "ScaleDownLimit": "the desired replica count is decreasing faster than the maximum scale rate",
    "TooManyReplicas": "the desired replica count is more than the maximum replica count",
    "TooFewReplicas": "the desired replica count is less than the minimum replica count",
    "DesiredWithinRange": "the desired count is within the acceptable range",
}


class ReplicaLimits(NamedTuple):
    """The minimum and maximum replica counts."""

    least: int
    most: int


class ScalingHistory(NamedTuple):
    """Recent recommendations and scale events, each as (time, replicas)."""

    recommended: tuple[tuple[int, int], ...] = ()
    up: tuple[tuple[int, int], ...] = ()
    down: tuple[tuple[int, int], ...] = ()


def get_scaling_rules(behavior: Obj | None, direction: str) -> Obj:
    """Return the rules for `scaleUp` or `scaleDown`, with defaults filled in."""
    scaling_rules = {k: v for k, v in get(behavior or EMPTY, direction, default=EMPTY).items() if v}
    if get(behavior or EMPTY, direction, "stabilizationWindowSeconds") == 0:
        scaling_rules["stabilizationWindowSeconds"] = 0
    return Obj(
        {
            **(DEFAULT_SCALE_UP_RULES if direction == "scaleUp" else DEFAULT_SCALE_DOWN_RULES),
            **scaling_rules,
        }
    )


class Stabilized(NamedTuple):
    """A stabilized recommendation, and the reason for the AbleToScale condition.

    `recent` is the highest recommendation in the window of `seconds`, or the lowest for scaling up.
    """

    size: int
    reason: str
    seconds: int
    recent: int


def stabilize_recommendation(
    steps: ScalingHistory, now: int, current: int, desired: int, behavior: Obj | None
) -> Stabilized:
    """Apply the stabilization windows to a recommendation."""
    down_seconds = get_scaling_rules(behavior, "scaleDown")["stabilizationWindowSeconds"]
    if not behavior:
        best = max(desired, *_counts_since(steps.recommended, now - down_seconds * SECOND), desired)
        reason = "ScaleDownStabilized" if best != desired else "ReadyForNewScale"
        return Stabilized(best, reason, down_seconds, best)
    up_seconds = get_scaling_rules(behavior, "scaleUp")["stabilizationWindowSeconds"]
    lowest = min(desired, *_counts_since(steps.recommended, now - up_seconds * SECOND + 1), desired)
    highest = max(
        desired, *_counts_since(steps.recommended, now - down_seconds * SECOND + 1), desired
    )
    # Clamp the current size to this range, so that a scale-up window never causes a scale-down.
    best = min(max(current, lowest), highest)
    if desired > current:
        stabilized = Stabilized(best, "ScaleUpStabilized", up_seconds, lowest)
    else:
        stabilized = Stabilized(best, "ScaleDownStabilized", down_seconds, highest)
    return stabilized._replace(reason="ReadyForNewScale") if best == desired else stabilized


def _counts_since(rows: Iterable[tuple[int, int]], since: int) -> list[int]:
    return [count for moment, count in rows if moment >= since]


def record_recommendation(
    steps: ScalingHistory, now: int, desired: int, behavior: Obj | None
) -> ScalingHistory:
    """Add a recommendation to the history, and drop those older than the longest window."""
    longest = max(
        get_scaling_rules(behavior, "scaleUp")["stabilizationWindowSeconds"] if behavior else 0,
        get_scaling_rules(behavior, "scaleDown")["stabilizationWindowSeconds"],
    )
    recent = tuple(row for row in steps.recommended if row[0] >= now - longest * SECOND)
    return steps._replace(recommended=(*recent, (now, desired)))


def record_scale_event(
    steps: ScalingHistory, now: int, before: int, after: int, behavior: Obj | None
) -> ScalingHistory:
    """Add a scale event to the history, if the autoscaler has policies that need it."""
    if not behavior:
        return steps
    field = "up" if after > before else "down"
    policies = get_scaling_rules(behavior, "scaleUp" if after > before else "scaleDown")["policies"]
    longest = max((policy["periodSeconds"] for policy in policies), default=0)
    events: tuple[tuple[int, int], ...] = getattr(steps, field)
    recent = tuple(row for row in events if row[0] >= now - longest * SECOND)
    return steps._replace(**{field: (*recent, (now, abs(after - before)))})


def apply_scaling_limits(
    current: int,
    desired: int,
    limits: ReplicaLimits,
    behavior: Obj | None = None,
    steps: ScalingHistory = ScalingHistory(),
    now: int = 0,
) -> tuple[int, str]:
    """Apply all limits, and return the result and the reason for the ScalingLimited condition."""
    if behavior and desired < current:
        floor = _calculate_scale_down_limit(
            current, steps, get_scaling_rules(behavior, "scaleDown"), now
        )
        if limits.least < floor:
            return (floor, "ScaleDownLimit") if desired < floor else (desired, DESIRED_WITHIN_RANGE)
    if desired < limits.least:
        return limits.least, "TooFewReplicas"
    if behavior:
        if desired <= current:
            return desired, DESIRED_WITHIN_RANGE
        ceiling = _calculate_scale_up_limit(
            current, steps, get_scaling_rules(behavior, "scaleUp"), now
        )
    else:
        ceiling = max(2 * current, 4)
    if limits.most > ceiling:
        return (ceiling, "ScaleUpLimit") if desired > ceiling else (desired, DESIRED_WITHIN_RANGE)
    return (
        (limits.most, "TooManyReplicas")
        if desired > limits.most
        else (desired, DESIRED_WITHIN_RANGE)
    )


DESIRED_WITHIN_RANGE = "DesiredWithinRange"


def _get_period_start_replicas(current: int, steps: ScalingHistory, policy: Obj, now: int) -> int:
    """Return the replica count at the start of a policy's period."""
    since = now - policy["periodSeconds"] * SECOND + 1
    return current - sum(_counts_since(steps.up, since)) + sum(_counts_since(steps.down, since))


def _calculate_scale_up_limit(
    current: int, steps: ScalingHistory, scaling_rules: Obj, now: int
) -> int:
    if scaling_rules["selectPolicy"] == "Disabled":
        return current
    proposals: list[int] = []
    for policy in scaling_rules["policies"]:
        start = _get_period_start_replicas(current, steps, policy, now)
        if policy["type"] == "Pods":
            proposals.append(start + policy["value"])
        else:
            proposals.append(math.ceil(start * (1 + policy["value"] / 100)))
    chosen = min(proposals) if scaling_rules["selectPolicy"] == "Min" else max(proposals)
    return max(current, chosen)


def _calculate_scale_down_limit(
    current: int, steps: ScalingHistory, scaling_rules: Obj, now: int
) -> int:
    if scaling_rules["selectPolicy"] == "Disabled":
        return current
    proposals: list[int] = []
    for policy in scaling_rules["policies"]:
        start = _get_period_start_replicas(current, steps, policy, now)
        if policy["type"] == "Pods":
            proposals.append(start - policy["value"])
        else:
            proposals.append(int(start * (1 - policy["value"] / 100)))
    chosen = max(proposals) if scaling_rules["selectPolicy"] == "Min" else min(proposals)
    return min(current, chosen)


def build_condition(type_: str, reason: str, status: str = "True") -> tuple[Any, ...]:
    """Build a condition with the standard message for its reason."""
    return type_, status, reason, CONDITION_MESSAGES[reason]
