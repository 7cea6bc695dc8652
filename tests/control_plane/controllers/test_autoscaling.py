"""Table-driven tests of the replica count that the autoscaler calculates."""

from __future__ import annotations

import pytest

from kubelab.control_plane.controllers.podautoscaler.replica_calculator import (
    MetricTarget,
    PodUsage,
    Tolerance,
    propose_replicas,
)
from kubelab.control_plane.controllers.podautoscaler.stabilization import (
    ReplicaLimits,
    ScalingHistory,
    apply_scaling_limits,
    record_recommendation,
    record_scale_event,
    stabilize_recommendation,
)
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import freeze

HALF = MetricTarget(50, True)


def propose(
    current: int, target: MetricTarget, pods: list[PodUsage], tolerance: Tolerance = Tolerance()
) -> int | None:
    return propose_replicas(current, target, pods, tolerance)[0]


@pytest.mark.parametrize(
    ("count", "used", "want"),
    [
        (3, 90, 6),
        (3, 53, None),
        (3, 55, None),
        (3, 56, 4),
        (5, 10, 1),
        (2, 250, 10),
        (4, 45, None),
        (4, 44, 4),
        (10, 25, 5),
    ],
)
def test_replicas_follow_the_usage_ratio_outside_the_tolerance(
    count: int, used: int, want: int | None
) -> None:
    assert propose(count, HALF, [PodUsage(100, used, True)] * count) == want


def test_average_value_target_ignores_requests() -> None:
    assert propose(3, MetricTarget(500, False), [PodUsage(0, 900, True)] * 3) == 6


def test_tolerance_is_configurable_per_direction() -> None:
    eleven = [PodUsage(100, 60, True)] * 10
    assert propose(10, HALF, eleven, Tolerance(0.1, 0.2)) is None
    assert propose(10, HALF, eleven, Tolerance(0.1, 0.1)) == 12
    assert propose(100, HALF, [PodUsage(100, 49, True)] * 100, Tolerance(0.01, 0.1)) == 98


def test_scale_up_is_limited_to_double_or_four_replicas() -> None:
    assert apply_scaling_limits(2, 10, ReplicaLimits(1, 20)) == (4, "ScaleUpLimit")
    assert apply_scaling_limits(4, 10, ReplicaLimits(1, 5)) == (5, "TooManyReplicas")
    assert apply_scaling_limits(4, 1, ReplicaLimits(2, 5)) == (2, "TooFewReplicas")
    assert apply_scaling_limits(4, 3, ReplicaLimits(1, 5)) == (3, "DesiredWithinRange")


def test_pods_without_metrics_dampen_scaling_in_both_directions() -> None:
    low, high, unknown = PodUsage(100, 10, True), PodUsage(100, 90, True), PodUsage(100, None, True)
    assert propose(3, HALF, [low, low, unknown]) == 3
    assert propose(3, HALF, [high, high, unknown]) == 4
    assert propose(2, HALF, [high, unknown]) is None


def test_unready_pods_count_as_idle_when_scaling_up() -> None:
    high, waiting = PodUsage(100, 90, True), PodUsage(100, 70, False)
    assert propose(2, HALF, [high, waiting]) is None
    assert propose(2, HALF, [PodUsage(100, 10, True), waiting]) == 1


def test_scale_down_is_stabilized_for_five_minutes() -> None:
    steps, now = ScalingHistory(((0, 5),)), 0
    for now in range(15, 300, 15):
        assert stabilize_recommendation(steps, now * SECOND, 5, 1, None)[:2] == (
            5,
            "ScaleDownStabilized",
        )
        steps = record_recommendation(steps, now * SECOND, 1, None)
    assert stabilize_recommendation(steps, 301 * SECOND, 5, 1, None)[:2] == (1, "ReadyForNewScale")


def test_policies_limit_the_change_per_period() -> None:
    behavior = freeze(
        {
            "scaleUp": {"policies": [{"type": "Pods", "value": 2, "periodSeconds": 60}]},
            "scaleDown": {"policies": [{"type": "Percent", "value": 10, "periodSeconds": 60}]},
        }
    )
    bounds = ReplicaLimits(1, 100)
    assert apply_scaling_limits(3, 9, bounds, behavior) == (5, "ScaleUpLimit")
    steps = record_scale_event(ScalingHistory(), 0, 3, 5, behavior)
    assert apply_scaling_limits(5, 9, bounds, behavior, steps, 30 * SECOND) == (5, "ScaleUpLimit")
    assert apply_scaling_limits(5, 9, bounds, behavior, steps, 61 * SECOND) == (7, "ScaleUpLimit")
    assert apply_scaling_limits(20, 3, bounds, behavior) == (18, "ScaleDownLimit")
    # Pods added during the period do not count toward the base of a percentage limit.
    grown = record_scale_event(ScalingHistory(), 0, 10, 20, behavior)
    assert apply_scaling_limits(20, 3, bounds, behavior, grown, 30 * SECOND) == (
        9,
        "ScaleDownLimit",
    )


def test_disabled_policy_prevents_scale_down() -> None:
    behavior = freeze({"scaleDown": {"selectPolicy": "Disabled"}})
    assert apply_scaling_limits(8, 1, ReplicaLimits(1, 10), behavior) == (8, "ScaleDownLimit")


def test_scale_up_has_its_own_stabilization_window() -> None:
    behavior = freeze({"scaleUp": {"stabilizationWindowSeconds": 60}})
    steps = ScalingHistory(((0, 2), (15 * SECOND, 3)))
    assert stabilize_recommendation(steps, 30 * SECOND, 2, 9, behavior)[:2] == (
        2,
        "ScaleUpStabilized",
    )
    assert stabilize_recommendation(steps, 70 * SECOND, 2, 9, behavior)[:2] == (
        3,
        "ScaleUpStabilized",
    )
    assert stabilize_recommendation(steps, 80 * SECOND, 2, 9, behavior)[:2] == (
        9,
        "ReadyForNewScale",
    )
    # An earlier, lower recommendation prevents scaling up, but does not cause scaling down.
    assert stabilize_recommendation(steps, 30 * SECOND, 5, 9, behavior)[:2] == (
        5,
        "ScaleUpStabilized",
    )
