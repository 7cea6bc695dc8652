"""Which pods keep their machine when the autoscaler would like to remove it."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.addons.autoscaler.findings import Obstacle
from kubelab.addons.autoscaler.scale_down import find_blocking_reason
from kubelab.api.objects import freeze
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.preemption.select_victims import DisruptionBudget
from kubelab.sim.kernel import SECOND, parse_timestamp

pytestmark = pytest.mark.slow

MADE = "2026-01-01T00:00:00Z"
SAFE = "cluster-autoscaler.kubernetes.io/safe-to-evict"
LOCAL = {"name": "tmp", "emptyDir": {}}


def pod(
    owner: str = "ReplicaSet", namespace: str = "shop", volumes: Any = (), **annotations: str
) -> Any:
    """A pod `web`; annotations are named without their prefix."""
    owners = [{"kind": owner, "name": "o", "uid": "u", "controller": True}] if owner else []
    notes = {
        f"cluster-autoscaler.kubernetes.io/{k.replace('_', '-')}": v for k, v in annotations.items()
    }
    return parse_pod(
        freeze(
            {
                "metadata": {
                    "name": "web",
                    "namespace": namespace,
                    "uid": "p",
                    "creationTimestamp": MADE,
                    "labels": {"app": "web"},
                    "ownerReferences": owners,
                    "annotations": notes,
                },
                "spec": {"containers": [{"name": "c"}], "volumes": list(volumes)},
            }
        )
    )


def budget(allowed: int) -> DisruptionBudget:
    """A PodDisruptionBudget for the pod."""
    return DisruptionBudget(
        freeze(
            {
                "metadata": {"name": "b", "namespace": "shop"},
                "spec": {"selector": {"matchLabels": {"app": "web"}}},
                "status": {"disruptionsAllowed": allowed},
            }
        )
    )


@pytest.mark.parametrize(
    ("held", "allowed", "minutes", "why"),
    [
        (pod(), None, 0, ""),
        (pod(""), None, 0, Obstacle.NOT_REPLICATED),
        (pod("Widget"), None, 0, Obstacle.NOT_REPLICATED),
        (pod("", safe_to_evict="true"), 0, 0, ""),
        (pod(safe_to_evict="false"), None, 0, Obstacle.NOT_SAFE),
        (pod(volumes=[LOCAL]), None, 0, Obstacle.LOCAL_STORAGE),
        (pod(volumes=[{"name": "tmp", "emptyDir": {"medium": "Memory"}}]), None, 0, ""),
        (pod(volumes=[LOCAL], safe_to_evict_local_volumes="a,tmp"), None, 0, ""),
        (pod(namespace="kube-system"), None, 59, Obstacle.SYSTEM_POD),
        (pod(namespace="kube-system"), None, 61, ""),
        (pod(), 0, 0, Obstacle.BUDGET),
        (pod(), 1, 0, ""),
    ],
)
def test_blocking_pod_rules_match_the_real_autoscaler(
    held: Any, allowed: int | None, minutes: int, why: str
) -> None:
    now = parse_timestamp(MADE) + minutes * 60 * SECOND
    cause = find_blocking_reason(held, [] if allowed is None else [budget(allowed)], now)
    assert (cause.obstacle if cause else "") == why
