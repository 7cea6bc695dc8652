"""A cluster that was saved with Kubernetes 1.36 keeps running the same pods."""

from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import key_of, uid_of
from kubelab.api.release import CURRENT

pytestmark = [pytest.mark.slow, pytest.mark.promise]

RECORDED = Path(__file__).parent / "8b13b92"


def list_containers(c):
    return {
        (key_of(pod), uid_of(pod), status["containerID"])
        for pod in c.list("Pod")
        for status in pod["status"]["containerStatuses"]
    }


@pytest.mark.parametrize(
    ("name", "version"), [("default", CURRENT.version), ("kubeadm", "v1.36.2")]
)
def test_no_pod_is_replaced(name, version):
    c = Cluster.open(RECORDED / f"{name}.kubelab")
    before = list_containers(c)
    assert len(c.list("Pod", namespace="default")) == 5
    c.run(30)
    # A write gives each workload today's defaults, which must not start a rollout either.
    c.kubectl("label deployment/web statefulset/db daemonset/agent hpa/web opened=yes")
    c.run(330)
    assert list_containers(c) == before
    assert all(map(is_ready, c.list("Pod")))
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in c.list("Node")} == {version}
