"""The effects of a user's action trace back to that action, even during cluster startup."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.views.owners_view.test_owners import web

pytestmark = pytest.mark.slow

POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "web"},
    "spec": {"containers": [{"name": "web", "image": "nginx"}]},
}


def first_cause(cluster: Cluster) -> Any:
    """Return the root cause of the first pod in the default namespace."""
    pod = cluster.list("Pod", "default")[0]
    return cluster.why(f"pod/{pod['metadata']['name']}")[0]


@pytest.mark.parametrize("wait", [0, 0.005, 0.02, 60])
@pytest.mark.parametrize("act", ["apply Deployment", "apply Pod", "kubectl"])
def test_root_cause_of_a_pod_is_the_user_action(act: str, wait: float) -> None:
    cluster = Cluster(nodes=2, dns=False)
    if wait:
        cluster.run(wait)
    if act == "kubectl":
        cluster.kubectl("create deployment web --image=nginx")
    else:
        cluster.apply(POD if act == "apply Pod" else web())
    cluster.settle()
    first = first_cause(cluster)
    assert first.actor == "you"
    assert "web" in cluster.tell(first)


def test_restarted_controller_work_is_caused_by_its_start() -> None:
    cluster = Cluster(nodes=2, dns=False)
    cluster.apply(web())
    cluster.settle()
    cluster.faults.stop("controller-manager")
    for pod in cluster.list("Pod", "default"):
        cluster.delete("Pod", pod["metadata"]["name"])
    cluster.run(60)
    cluster.faults.start("controller-manager")
    cluster.settle()
    first = first_cause(cluster)
    assert "the controller manager" in cluster.tell(first)
