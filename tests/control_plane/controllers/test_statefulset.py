"""The StatefulSet controller: stable pod names and ordered operations."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.api.objects import freeze, get, name_of
from kubelab.control_plane.controllers.statefulset.pods import compute_revision_hash
from kubelab.control_plane.controllers.statefulset.stateful_set import StatefulSetController
from tests.control_plane.controllers.stub import Scene, template

IMAGE = ("spec", "template", "spec", "containers", 0, "image")
# The template of the recorded scenario, as a real API server stores it.
STORED = {
    "metadata": {"labels": {"app": "web"}},
    "spec": {
        "containers": [
            {
                "name": "c",
                "image": "nginx:1",
                "resources": {},
                "terminationMessagePath": "/dev/termination-log",
                "terminationMessagePolicy": "File",
                "imagePullPolicy": "IfNotPresent",
            }
        ],
        "restartPolicy": "Always",
        "terminationGracePeriodSeconds": 30,
        "dnsPolicy": "ClusterFirst",
        "securityContext": {},
        "schedulerName": "default-scheduler",
    },
}


class Sets(Scene):
    """A StatefulSet `db`."""

    def __init__(self, replicas: int = 3, **spec: Any) -> None:
        super().__init__(StatefulSetController)
        self.make(
            {
                "apiVersion": "apps/v1",
                "kind": "StatefulSet",
                "metadata": {"name": "db"},
                "spec": {
                    "replicas": replicas,
                    "serviceName": "db",
                    "template": template(),
                    "selector": {"matchLabels": {"app": "web"}},
                    **spec,
                },
            }
        )

    def names(self) -> list[str]:
        return sorted(name_of(pod) for pod in self.list("pods"))

    def images(self) -> dict[str, str]:
        pods = sorted(self.list("pods"), key=name_of)
        return {name_of(pod): pod["spec"]["containers"][0]["image"] for pod in pods}

    @property
    def status(self) -> dict[str, Any]:
        return self.get("statefulsets", "default/db")["status"]  # type: ignore[no-any-return]


def test_pods_start_in_order_after_their_predecessor_is_ready() -> None:
    scene = Sets()
    scene.run(2)
    assert scene.names() == ["db-0"]
    scene.ready("default/db-0")
    scene.run(2)
    assert scene.names() == ["db-0", "db-1"]
    scene.settle()
    assert scene.names() == ["db-0", "db-1", "db-2"]
    pod = scene.get("pods", "default/db-1")
    assert (pod["spec"]["hostname"], pod["spec"]["subdomain"]) == ("db-1", "db")
    labels = pod["metadata"]["labels"]
    assert labels["statefulset.kubernetes.io/pod-name"] == "db-1"
    assert labels["apps.kubernetes.io/pod-index"] == "1"
    assert labels["controller-revision-hash"] == scene.status["currentRevision"]
    assert scene.events("db") == [
        f"SuccessfulCreate Create Pod db-{n} in StatefulSet db successful" for n in range(3)
    ]


def test_status_of_a_fully_ready_set() -> None:
    scene = Sets()
    scene.settle()
    status = dict(scene.status)
    revision = status.pop("currentRevision")
    assert status == {
        "observedGeneration": 1,
        "replicas": 3,
        "readyReplicas": 3,
        "currentReplicas": 3,
        "updatedReplicas": 3,
        "updateRevision": revision,
        "collisionCount": 0,
        "availableReplicas": 3,
    }


def test_revision_hash_matches_a_real_cluster() -> None:
    owner = freeze({"metadata": {"name": "db"}, "spec": {"template": STORED}})
    assert compute_revision_hash(owner, 0) == "79c7b7dfff"


def test_parallel_policy_creates_all_pods_at_once() -> None:
    scene = Sets(podManagementPolicy="Parallel")
    scene.run(1)
    assert scene.names() == ["db-0", "db-1", "db-2"]


def test_scale_down_deletes_from_the_highest_ordinal_one_by_one() -> None:
    scene = Sets()
    scene.settle()
    scene.change("statefulsets", "default/db", ("spec", "replicas"), 1)
    scene.run(2)
    doomed = [name_of(p) for p in scene.list("pods") if p["metadata"].get("deletionTimestamp")]
    assert doomed == ["db-2"]
    scene.settle()
    assert scene.names() == ["db-0"]


def test_terminating_pod_is_not_replaced_until_it_is_gone() -> None:
    scene = Sets()
    scene.settle()
    scene.server.remove("pods", "default/db-1")
    scene.run(100)
    assert scene.names() == ["db-0", "db-1", "db-2"]
    assert scene.get("pods", "default/db-1")["metadata"]["deletionTimestamp"]
    scene.server.kill("default/db-1")
    scene.run(2)
    assert not scene.get("pods", "default/db-1")["metadata"].get("deletionTimestamp")


def test_rolling_update_starts_at_the_highest_ordinal() -> None:
    scene = Sets()
    scene.settle()
    scene.change("statefulsets", "default/db", IMAGE, "nginx:2")
    scene.settle()
    assert set(scene.images().values()) == {"nginx:2"}
    deleted = [text for text in scene.events("db") if text.startswith("SuccessfulDelete")]
    assert deleted == [
        f"SuccessfulDelete Delete Pod db-{n} in StatefulSet db successful" for n in (2, 1, 0)
    ]
    assert scene.status["currentRevision"] == scene.status["updateRevision"]
    assert scene.status["currentReplicas"] == 3


def test_a_broken_revision_stops_at_the_first_pod() -> None:
    scene = Sets()
    scene.settle()
    scene.change("statefulsets", "default/db", IMAGE, "broken")
    scene.run(1)
    scene.server.kill("default/db-2")
    scene.run(60)
    assert scene.images() == {"db-0": "nginx:1", "db-1": "nginx:1", "db-2": "broken"}


@pytest.mark.parametrize("policy", ["OrderedReady", "Parallel"])
@pytest.mark.parametrize(
    ("limit", "partition", "ordinals"),
    [(2, 0, [3, 4]), ("70%", 0, [2, 3, 4]), ("10%", 0, [4]), (3, 4, [4])],
)
def test_an_update_deletes_up_to_max_unavailable_pods(
    policy: str, limit: int | str, partition: int, ordinals: list[int]
) -> None:
    rolling = {"maxUnavailable": limit, "partition": partition}
    strategy = {"type": "RollingUpdate", "rollingUpdate": rolling}
    scene = Sets(5, podManagementPolicy=policy, updateStrategy=strategy)
    scene.settle()
    scene.change("statefulsets", "default/db", IMAGE, "nginx:2")
    scene.run(5)
    assert list_deleted(scene) == [f"db-{ordinal}" for ordinal in ordinals]
    scene.settle()
    assert list(scene.images().values()) == ["nginx:1"] * partition + ["nginx:2"] * (5 - partition)


def test_a_parallel_update_first_replaces_a_pod_that_is_unavailable_anyway() -> None:
    scene = Sets(podManagementPolicy="Parallel")
    scene.settle()
    scene.ready("default/db-0", ready=False)
    scene.change("statefulsets", "default/db", IMAGE, "nginx:2")
    scene.run(5)
    assert list_deleted(scene) == ["db-0"]


def list_deleted(scene: Sets) -> list[str]:
    events = [text.split() for text in scene.events("db")]
    return sorted({words[3] for words in events if words[0] == "SuccessfulDelete"})


def test_below_the_partition_pods_keep_the_old_revision() -> None:
    """With partition 2, only db-2 is updated, and db-0 is recreated at the old revision."""
    rule = {"type": "RollingUpdate", "rollingUpdate": {"partition": 2}}
    scene = Sets(updateStrategy=rule)
    scene.settle()
    scene.change("statefulsets", "default/db", IMAGE, "nginx:2")
    scene.settle()
    assert scene.images() == {"db-0": "nginx:1", "db-1": "nginx:1", "db-2": "nginx:2"}
    assert (scene.status["currentReplicas"], scene.status["updatedReplicas"]) == (2, 1)
    scene.server.remove("pods", "default/db-0")
    scene.settle()
    assert scene.images()["db-0"] == "nginx:1"


def test_on_delete_updates_pods_only_when_they_are_deleted() -> None:
    scene = Sets(updateStrategy={"type": "OnDelete"})
    scene.settle()
    scene.change("statefulsets", "default/db", IMAGE, "nginx:2")
    scene.settle()
    assert set(scene.images().values()) == {"nginx:1"}
    scene.server.remove("pods", "default/db-1")
    scene.settle()
    assert scene.images() == {"db-0": "nginx:1", "db-1": "nginx:2", "db-2": "nginx:1"}


def test_finished_pod_is_recreated_with_the_same_name() -> None:
    scene = Sets(replicas=1)
    scene.settle()
    uid = scene.get("pods", "default/db-0")["metadata"]["uid"]
    scene.change("pods", "default/db-0", ("status", "phase"), "Failed")
    scene.settle()
    assert scene.get("pods", "default/db-0")["metadata"]["uid"] != uid


def test_claims_are_created_first_and_survive_scale_down() -> None:
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"]}}
    scene = Sets(replicas=2, volumeClaimTemplates=[claim])
    scene.settle()
    names = [name_of(item) for item in scene.list("persistentvolumeclaims")]
    assert names == ["data-db-0", "data-db-1"]
    volume = get(scene.get("pods", "default/db-1"), "spec", "volumes", 0)
    assert volume["persistentVolumeClaim"]["claimName"] == "data-db-1"
    assert scene.events("db")[0] == (
        "SuccessfulCreate Create Claim data-db-0 Pod db-0 in StatefulSet db success"
    )
    scene.change("statefulsets", "default/db", ("spec", "replicas"), 0)
    scene.settle()
    assert scene.names() == []
    assert len(scene.list("persistentvolumeclaims")) == 2


@given(st.lists(st.sampled_from(["ready", "kill", "delete", "scale", "wait"]), max_size=25))
def test_ordinals_never_have_duplicates_or_gaps(acts: list[str]) -> None:
    scene = Sets()
    for turn, act in enumerate(acts):
        pods = sorted(scene.list("pods"), key=name_of)
        if act == "scale":
            scene.change("statefulsets", "default/db", ("spec", "replicas"), turn % 4)
        elif pods and act != "wait":
            key = f"default/{name_of(pods[turn % len(pods)])}"
            ending = scene.get("pods", key)["metadata"].get("deletionTimestamp")
            if act == "ready" and not ending:
                scene.ready(key)
            elif act == "kill" and ending:
                scene.server.kill(key)
            elif act == "delete" and not ending:
                scene.server.remove("pods", key)
        before = {pod["metadata"]["uid"] for pod in scene.list("pods")}
        scene.run(1)
        for pod in scene.list("pods"):
            if pod["metadata"]["uid"] not in before:
                ordinal = int(name_of(pod)[3:])
                for lower in range(ordinal):
                    assert get(scene.get("pods", f"default/db-{lower}"), "status", "conditions")


CLAIMS = [{"metadata": {"name": "data"}, "spec": {}}]


def owners(scene: Sets) -> dict[str, list[str]]:
    """Return the kinds of each claim's owners."""
    return {
        name_of(item): [ref["kind"] for ref in item["metadata"].get("ownerReferences") or ()]
        for item in scene.list("persistentvolumeclaims")
    }


def test_claim_owners_follow_the_retention_policy() -> None:
    policy = {"whenDeleted": "Delete", "whenScaled": "Delete"}
    scene = Sets(2, volumeClaimTemplates=CLAIMS, persistentVolumeClaimRetentionPolicy=policy)
    scene.settle()
    assert owners(scene) == {"data-db-0": ["StatefulSet"], "data-db-1": ["StatefulSet"]}
    scene.change("statefulsets", "default/db", ("spec", "replicas"), 1)
    scene.settle()
    assert scene.names() == ["db-0"]
    assert owners(scene) == {"data-db-0": ["StatefulSet"], "data-db-1": ["Pod"]}


def test_claims_have_no_owner_by_default() -> None:
    scene = Sets(2, volumeClaimTemplates=CLAIMS)
    scene.settle()
    scene.change("statefulsets", "default/db", ("spec", "replicas"), 1)
    scene.settle()
    assert owners(scene) == {"data-db-0": [], "data-db-1": []}


def test_missing_identity_labels_are_restored() -> None:
    scene = Sets(1)
    scene.settle()
    labels = scene.get("pods", "default/db-0")["metadata"]["labels"]
    own = ("apps.kubernetes.io/pod-index", "statefulset.kubernetes.io/pod-name")
    fewer = {key: value for key, value in labels.items() if key not in own}
    scene.change("pods", "default/db-0", ("metadata", "labels"), fewer)
    scene.settle()
    assert scene.get("pods", "default/db-0")["metadata"]["labels"] == labels
    assert "SuccessfulUpdate Update Pod db-0 in StatefulSet db successful" in scene.events("db")


def test_claim_with_another_controller_only_causes_a_warning() -> None:
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": "u", "controller": True}
    policy = {"whenDeleted": "Delete", "whenScaled": "Retain"}
    scene = Sets(0, volumeClaimTemplates=CLAIMS, persistentVolumeClaimRetentionPolicy=policy)
    scene.make(
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": "data-db-0", "ownerReferences": [owner]},
            "spec": {},
        }
    )
    scene.change("statefulsets", "default/db", ("spec", "replicas"), 1)
    scene.settle()
    assert owners(scene) == {"data-db-0": ["ConfigMap"]}
    assert any(text.startswith("ConflictingController ") for text in scene.events("db"))
