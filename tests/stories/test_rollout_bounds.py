"""During any rollout, the number of pods stays within bounds at every revision of the store."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import get
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.controllers.deployment.rolling import resolve_fenceposts
from kubelab.control_plane.controllers.util.pods import is_active
from kubelab.sim.rng import Rng
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow


def deployment(dice: Rng) -> dict[str, Any]:
    """Generate a Deployment with a random size, rollout limits and delays."""
    share = dice.choice(("25%", "50%", "100%"))
    rule = {"maxSurge": dice.choice((0, 1, 3, share)), "maxUnavailable": dice.choice((1, 2, share))}
    container = {"name": "c", "image": "kubelab/http:1"}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {
            "replicas": 1 + dice.randbelow(9),
            "minReadySeconds": dice.choice((0, 3)),
            "strategy": {"type": "RollingUpdate", "rollingUpdate": rule},
            "selector": {"matchLabels": {"app": "web"}},
            "template": {
                "metadata": {"labels": {"app": "web"}},
                "spec": {"containers": [container]},
            },
        },
    }


def watched(cluster: Cluster, since: int) -> Any:
    """Yield all the pods and ReplicaSets at each revision after `since`."""
    member: Any = cluster.world.components["etcd-1"]
    held: dict[str, Any] = {}
    for revision, _ in member.written:
        for kv in member.store.get_changes_at(revision):
            key = kv.key.decode()
            if key.startswith(("/registry/pods/default/", "/registry/replicasets/default/")):
                held[key] = etcd_keys.decode(kv) if kv.version else None
        if revision > since:
            objects = [obj for obj in held.values() if obj is not None]
            yield (
                revision,
                *(
                    [obj for obj in objects if obj["kind"] == kind]
                    for kind in ("Pod", "ReplicaSet")
                ),
            )


@pytest.mark.parametrize("seed", mark_others(range(6), "sweep", keep=2))
def test_overlapping_rollouts_respect_surge_and_availability(seed: int) -> None:
    dice = Rng(seed, "rollouts")
    cluster = Cluster(nodes=3, seed=seed, dns=False)
    cluster.apply(deployment(dice))
    cluster.settle()
    cluster.run(5)
    made = cluster.get("Deployment", "web")
    surge, unavailable = resolve_fenceposts(made)
    size, before = made["spec"]["replicas"], int(made["metadata"]["resourceVersion"])
    for number in (2, 3):
        cluster.kubectl(f"set image deploy/web c=kubelab/http:{number}")
        cluster.run(dice.randbelow(12))
    cluster.run_until(f"deployment/web jsonpath={{.status.updatedReplicas}}={size}", timeout=200)
    cluster.run(30)
    for revision, pods, sets in watched(cluster, before):
        desired = sum(item["spec"]["replicas"] for item in sets)
        ready = sum(is_ready(pod) for pod in pods if is_active(pod))
        assert desired <= size + surge, f"{desired} desired replicas at {revision}"
        assert ready >= size - unavailable, f"{ready} of {size} pods ready at {revision}"
    status = cluster.get("Deployment", "web")["status"]
    assert get(status, "availableReplicas") == status["replicas"] == size
