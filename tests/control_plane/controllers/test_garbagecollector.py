"""The garbage collector deletes dependents after their owners are deleted."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import Obj, freeze, owners_of, uid_of
from kubelab.control_plane.controllers.garbagecollector import GarbageCollector
from tests.control_plane.controllers.stub import Scene
from tests.support.boots import fork_settled


def config_map(name: str, *owners: Obj, blocking: bool = False, **metadata: Any) -> dict[str, Any]:
    refs = [
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "name": owner["metadata"]["name"],
            "uid": uid_of(owner),
            "blockOwnerDeletion": blocking,
        }
        for owner in owners
    ]
    made: dict[str, Any] = {"name": name, **metadata}
    if refs:
        made["ownerReferences"] = refs
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": made}


def remove(scene: Scene, name: str, policy: str = "Background") -> None:
    scene.server.remove("configmaps", f"default/{name}", freeze({"propagationPolicy": policy}))
    scene.run(2)


def names(scene: Scene) -> list[str]:
    return [obj["metadata"]["name"] for obj in scene.list("configmaps")]


def test_background_deletes_dependents_after_their_owner() -> None:
    scene = Scene(GarbageCollector)
    owner = scene.make(config_map("owner"))
    child = scene.make(config_map("child", owner))
    scene.make(config_map("grandchild", child))
    scene.make(config_map("other"))
    scene.run(1)
    remove(scene, "owner")
    assert names(scene) == ["other"]


def test_dependent_of_a_nonexistent_owner_is_deleted() -> None:
    scene = Scene(GarbageCollector)
    nobody = freeze({"metadata": {"name": "nobody", "uid": "1111"}})
    scene.make(config_map("lost", nobody))
    scene.run(1)
    assert names(scene) == []


def test_dependent_with_another_living_owner_is_kept() -> None:
    scene = Scene(GarbageCollector)
    one, two = scene.make(config_map("one")), scene.make(config_map("two"))
    scene.make(config_map("child", one, two))
    scene.run(1)
    remove(scene, "one")
    assert names(scene) == ["two", "child"]
    (ref,) = owners_of(scene.get("configmaps", "default/child"))
    assert ref["uid"] == uid_of(two)


def test_foreground_keeps_the_owner_until_its_dependents_are_gone() -> None:
    scene = Scene(GarbageCollector)
    owner = scene.make(config_map("owner"))
    scene.make(config_map("owned", owner, blocking=True, finalizers=["a.example/x"]))
    scene.run(1)
    remove(scene, "owner", "Foreground")
    assert names(scene) == ["owner", "owned"]
    assert scene.get("configmaps", "default/owned")["metadata"]["deletionTimestamp"]
    scene.change("configmaps", "default/owned", ("metadata", "finalizers"), [])
    scene.run(2)
    assert names(scene) == []


def test_foreground_does_not_wait_for_non_blocking_dependents() -> None:
    scene = Scene(GarbageCollector)
    owner = scene.make(config_map("owner"))
    scene.make(config_map("owned", owner, finalizers=["a.example/x"]))
    scene.run(1)
    remove(scene, "owner", "Foreground")
    assert names(scene) == ["owned"]


def test_orphan_removes_the_owner_references() -> None:
    scene = Scene(GarbageCollector)
    owner = scene.make(config_map("owner"))
    for name in ("a", "b", "c"):
        scene.make(config_map(name, owner))
    scene.run(1)
    remove(scene, "owner", "Orphan")
    assert names(scene) == ["a", "b", "c"]
    assert not any(owners_of(obj) for obj in scene.list("configmaps"))


def test_dependent_of_an_owner_in_another_namespace_is_deleted() -> None:
    scene = Scene(GarbageCollector)
    owner = scene.make(config_map("owner", namespace="far"))
    scene.make(config_map("child", owner))
    scene.run(1)
    assert names(scene) == ["owner"]


def test_cluster_scoped_dependent_of_a_namespaced_owner_is_kept() -> None:
    scene = Scene(GarbageCollector)
    metadata = config_map("reader", scene.make(config_map("owner")))["metadata"]
    metadata = {"name": "reader", "ownerReferences": metadata["ownerReferences"]}
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole"}
    scene.make({**role, "metadata": metadata})
    scene.run(1)
    assert "reader" in [one["metadata"]["name"] for one in scene.list("clusterroles")]


def test_cross_namespace_owner_reference_causes_a_warning() -> None:
    scene = Scene(GarbageCollector)
    owner = scene.make(config_map("owner", namespace="far"))
    uid = owner["metadata"]["uid"]
    ref = {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}
    scene.make({**config_map("mine"), "metadata": {"name": "mine", "ownerReferences": [ref]}})
    scene.run(1)
    where = f"[v1/ConfigMap, namespace: default, name: owner, uid: {uid}]"
    text = f'OwnerRefInvalidNamespace ownerRef {where} does not exist in namespace "default"'
    assert scene.events("mine") == [text]


@pytest.mark.parametrize(
    ("cycle", "deleted", "left"),
    [("ab", "a", []), ("abc", "b", []), ("a", "a", ["a"]), ("ab", "ab", None)],
)
def test_foreground_deletion_in_a_cycle_of_owners_ends(cycle, deleted, left) -> None:
    """As upstream, objects that all wait before the collector sees them may stay."""
    c = fork_settled(nodes=1)
    c.kubectl("create namespace cycle")
    for name in cycle:
        c.apply(config_map(name, namespace="cycle"))
    for name, owner in zip(cycle, cycle[1:] + cycle[0], strict=True):
        owning = c.get("configmap", owner, namespace="cycle")
        c.apply(config_map(name, owning, blocking=True, namespace="cycle"))
    c.kubectl(f"delete cm -n cycle {' '.join(deleted)} --cascade=foreground --wait=false")
    assert c.settle()
    remaining = [one["metadata"]["name"] for one in c.list("configmaps", namespace="cycle")]
    assert left is None or remaining == [*left, "kube-root-ca.crt"]
