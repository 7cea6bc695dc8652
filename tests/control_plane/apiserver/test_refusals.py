"""Common mistakes in objects, each with the error that a real API server returns."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api import kinds
from kubelab.api.formats import manifests
from tests.control_plane.apiserver.asking import SIGNING

DATA = Path(__file__).with_name("refusals.yaml")
CONTAINERS = [{"name": "c", "image": "x"}]
PODS = {
    "selector": {"matchLabels": {"app": "web"}},
    "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": CONTAINERS}},
}
JOB = {"template": {"spec": {"restartPolicy": "Never", "containers": CONTAINERS}}}
RBAC = "rbac.authorization.k8s.io"
# The fields of a valid object, apart from its name. Each case overrides some of them.
IN_ORDER: dict[str, dict[str, Any]] = {
    "apps/v1/DaemonSet": {"spec": PODS},
    "apps/v1/Deployment": {"spec": PODS},
    "apps/v1/ReplicaSet": {"spec": PODS},
    "apps/v1/StatefulSet": {"spec": PODS},
    "batch/v1/Job": {"spec": JOB},
    "batch/v1/CronJob": {"spec": {"schedule": "* * * * *", "jobTemplate": {"spec": JOB}}},
    "v1/PersistentVolumeClaim": {
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    },
    "v1/PersistentVolume": {
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "capacity": {"storage": "1Gi"},
            "hostPath": {"path": "/a"},
        }
    },
    "storage.k8s.io/v1/StorageClass": {"provisioner": "a.io/b"},
    "autoscaling/v2/HorizontalPodAutoscaler": {
        "spec": {
            "maxReplicas": 3,
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "a"},
        }
    },
    f"{RBAC}/v1/RoleBinding": {"roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "r"}},
    f"{RBAC}/v1/ClusterRoleBinding": {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "r"}
    },
    "resource.k8s.io/v1/DeviceClass": {"spec": {}},
    "resource.k8s.io/v1/ResourceClaim": {"spec": {}},
    "resource.k8s.io/v1/ResourceSlice": {"spec": {}},
    "scheduling.k8s.io/v1/PriorityClass": {"value": 1},
    "certificates.k8s.io/v1/CertificateSigningRequest": {
        "spec": {"request": SIGNING, "signerName": "a.io/b", "usages": ["client auth"]}
    },
}


def rows() -> list[tuple[str, dict[str, Any], list[str]]]:
    """Build test cases from a kind, the fields to set, and the expected message prefixes."""
    (held,) = manifests.load_documents(DATA.read_text(encoding="utf-8"))
    return [(kind, row["set"], row["says"]) for kind, listed in held.items() for row in listed]


def laid_over(base: Any, change: Any) -> Any:
    """Merge one value over another. A null removes the field."""
    if not (isinstance(base, dict) and isinstance(change, dict)):
        return change
    made = {**base, **{key: laid_over(base.get(key), item) for key, item in change.items()}}
    return {key: item for key, item in made.items() if item is not None}


@pytest.mark.parametrize(("name", "change", "says"), rows())
def test_validation_causes_match_the_real_server(
    settled: Cluster, name: str, change: dict[str, Any], says: list[str]
) -> None:
    kind = kinds.get_by_qualified_name(name)
    head = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": {"name": "x"}}
    body = laid_over({**head, **IN_ORDER.get(name, {})}, change)
    place = "namespaces/default/" if kind.namespaced else ""
    root = f"/apis/{kind.api_version}" if kind.group else "/api/v1"
    answer = settled.fork().request("POST", f"{root}/{place}{kind.plural}?dryRun=All", body)
    assert answer.status == 422, answer.message
    causes = answer.body["details"]["causes"]
    said = [f"{cause['field']}: {cause['message']}" for cause in causes]
    assert [text[: len(told)] for text, told in zip(said, says, strict=True)] == says
