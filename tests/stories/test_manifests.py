"""Realistic manifests run unmodified, and every Service is reachable by name."""

from __future__ import annotations

from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.api.objects import get, name_of

pytestmark = pytest.mark.slow

MANIFESTS = Path(__file__).parents[1] / "support" / "manifests"
CLIENT = """
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  containers: [{name: client, image: "kubelab/sleep:1"}]
"""


def ready(pod: dict[str, object]) -> bool:
    """Check whether a pod is Running and Ready."""
    conditions = get(pod, "status", "conditions", default=())
    is_ready = any(c["type"] == "Ready" and c["status"] == "True" for c in conditions)
    return is_ready and get(pod, "status", "phase") == "Running"


@pytest.mark.parametrize(
    ("name", "pods", "services"),
    [("noticeboard", 6, 3), ("weather-station", 5, 4), ("city-library", 12, 12)],
)
def test_unmodified_manifest_becomes_ready_and_reachable(
    name: str, pods: int, services: int, capsys: pytest.CaptureFixture[str]
) -> None:
    c = Cluster(nodes=3)
    c.apply(MANIFESTS / f"{name}.yaml")
    assert c.settle()
    found = c.list("Pod", "default")
    assert len(found) == pods
    assert [name_of(pod) for pod in found if not ready(pod)] == []
    c.apply(CLIENT)
    c.settle()
    listed = [s for s in c.list("Service", "default") if name_of(s) != "kubernetes"]
    assert len(listed) == services
    for service in listed:
        address = service["spec"]["clusterIP"]
        assert c.dns.resolve(name_of(service)).addresses == (address,)
        for port in service["spec"]["ports"]:
            exchange = c.connect("default/client", name_of(service), port["port"])
            assert exchange.error == ""
            assert exchange.pod is not None and exchange.pod.startswith("default/")
    [notice] = capsys.readouterr().err.splitlines()
    assert "does not simulate" in notice and "stand-in" in notice, (
        "only the programs in their images are left out"
    )
    assert [e.detail["panic"] for e in c.trace if "panic" in e.detail] == []


def test_kubectl_lists_the_stand_ins_in_one_notice():
    pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: N}\n"
    pod += "spec: {containers: [{name: a, image: example.com/N}]}"
    manifest = "\n---\n".join(pod.replace("N", name) for name in ("cart", "shop"))
    output = Cluster(1, dns=False).terminal(f"kubectl apply -f - <<EOF\n{manifest}\nEOF")
    [notice] = [line for line in str(output).splitlines() if "stand-in" in line]
    assert notice.endswith("example.com/cart, example.com/shop")
