"""Calculate an autoscaler's desired replica count from the ratio of usage to target.

A target is either a percentage of the pods' requests (`Target(50, percent=True)`) or an amount per
pod. Pods that have not been ready long enough to be measured are ignored. Pods without a metric are
treated conservatively: they count as fully used when scaling down and as idle when scaling up. If
these assumptions reverse the direction, the replica count does not change.

Upstream: pkg/controller/podautoscaler/replica_calculator.go. Like upstream, this module uses
floats, so that rounding gives the same results.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple


class Tolerance(NamedTuple):
    """How far the usage ratio may deviate from 1 in each direction without causing scaling."""

    down: float = 0.1
    up: float = 0.1

    def is_within(self, ratio: float) -> bool:
        """Check whether a usage ratio is within the tolerance."""
        return 1.0 - self.down <= ratio <= 1.0 + self.up

    def get_side(self, ratio: float) -> float:
        """Return the tolerance that applies to a usage ratio."""
        return self.up if ratio > 1 else self.down


class PodUsage(NamedTuple):
    """One pod's request and usage, in milli-units.

    `used` is None if the pod has no metric, and `ready` is False if its metric is ignored.
    """

    requested: int
    used: int | None
    ready: bool
    name: str = ""


class MetricTarget(NamedTuple):
    """A metric target: a percentage of the request, or milli-units per pod."""

    amount: int
    percent: bool

    def calculate_current_usage(self, pods: Sequence[PodUsage]) -> int:
        """Return the pods' usage in the same unit as the target."""
        if self.percent:
            return calculate_utilization(pods)
        return calculate_average_usage(pods)

    def calculate_usage_ratio(self, pods: Sequence[PodUsage]) -> float:
        """Return the ratio of the current usage to the target."""
        return self.calculate_current_usage(pods) / self.amount if self.amount else 0.0

    def get_fallback_usage(self, pod: PodUsage) -> int:
        """Return the usage to assume for a pod without a metric when scaling down."""
        if self.percent:
            return pod.requested * max(100, self.amount) // 100
        return self.amount


def calculate_utilization(pods: Sequence[PodUsage]) -> int:
    """Return the total usage as a percentage of the total requests, rounded down."""
    requested = sum(pod.requested for pod in pods)
    return 100 * sum(pod.used or 0 for pod in pods) // requested if requested else 0


def calculate_average_usage(pods: Sequence[PodUsage]) -> int:
    """Return the average usage per pod, rounded down."""
    return sum(pod.used or 0 for pod in pods) // len(pods) if pods else 0


def get_pods_with_metrics(pods: Sequence[PodUsage]) -> list[PodUsage]:
    """Return the ready pods that have a metric."""
    return [pod for pod in pods if pod.ready and pod.used is not None]


def propose_replicas(
    current: int, target: MetricTarget, pods: Sequence[PodUsage], tolerance: Tolerance
) -> tuple[int | None, list[PodUsage]]:
    """Return the replica count, or None to leave it alone, and the usages that it follows from."""
    measured_pods = get_pods_with_metrics(pods)
    if not measured_pods:
        return None, []
    ratio = target.calculate_usage_ratio(measured_pods)
    missing = [pod for pod in pods if pod.ready and pod.used is None]
    unready = [pod for pod in pods if not pod.ready]
    if not missing and not (unready and ratio > 1):
        size = None if tolerance.is_within(ratio) else math.ceil(ratio * len(measured_pods))
        return size, measured_pods
    if ratio < 1:
        assumed = [pod._replace(used=target.get_fallback_usage(pod)) for pod in missing]
    else:
        assumed = [pod._replace(used=0) for pod in missing]
        assumed += [pod._replace(used=0) for pod in unready if ratio > 1]
    all_pods = [*measured_pods, *assumed]
    new_ratio = target.calculate_usage_ratio(all_pods)
    if tolerance.is_within(new_ratio) or (ratio < 1 < new_ratio) or (new_ratio < 1 < ratio):
        return None, all_pods
    count = math.ceil(new_ratio * len(all_pods))
    if (new_ratio < 1 and count > current) or (new_ratio > 1 and count < current):
        return None, all_pods
    return count, all_pods
