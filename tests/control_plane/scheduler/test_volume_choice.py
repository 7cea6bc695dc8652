"""Which volume is chosen, how multiple claims are reported, and which changes requeue a pod."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import Obj, freeze, with_
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.backend.node_memo import Memo
from kubelab.control_plane.scheduler.backend.nominator import Nominator
from kubelab.control_plane.scheduler.framework.interface import Handle
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.plugins.nodevolumelimits import NodeVolumeLimits
from kubelab.control_plane.scheduler.plugins.volumebinding import VolumeBinding
from kubelab.control_plane.scheduler.plugins.volumezone import VolumeZone
from tests.control_plane.scheduler.lab import ZONE, Lab, Objects, Scene, node, pod
from tests.control_plane.scheduler.test_volumes import claim, storage_class, uses, volume

NODES = [node("a"), node("b")]
BIND = ("VolumeBinding", "node(s) didn't find available persistent volumes to bind")
DELAYED = storage_class("WaitForFirstConsumer")


def reserved(obj: Obj, name: str, uid: str = "") -> Obj:
    """Return a copy of a volume that is reserved for a claim."""
    owner = {"namespace": "default", "name": name, **({"uid": uid} if uid else {})}
    return with_(obj, ("spec", "claimRef"), freeze(owner))


def reasons(*objects: Obj, pod_uses: tuple[str, ...] = ("data",)) -> dict[str, Any]:
    """Return each node's verdict for a pod with the given claims."""
    volumes = [{**uses(name), "name": f"v{i}"} for i, name in enumerate(pod_uses)]
    return Lab(NODES, objects=list(objects)).reasons(pod("p", volumes=volumes))


def test_prebound_volume_is_the_only_candidate() -> None:
    kept, other = reserved(volume("kept", on="a"), "data"), volume("other", on="b")
    assert reasons(claim("data"), DELAYED, kept, other) == {"a": None, "b": BIND}


def test_volume_prebound_to_another_claim_is_skipped() -> None:
    for kept in (reserved(volume("pv"), "else"), reserved(volume("pv"), "data", "uid-before")):
        assert reasons(claim("data"), DELAYED, kept) == {"a": BIND, "b": BIND}
    assert reasons(claim("data"), DELAYED, reserved(volume("pv"), "data", "uid-data"))["a"] is None


@pytest.mark.parametrize(
    ("path", "value"),
    [
        (("spec", "volumeMode"), "Block"),
        (("spec", "storageClassName"), "slow"),
        (("spec", "volumeAttributesClassName"), "gold"),
        (("spec", "capacity", "storage"), "1023Mi"),
        (("spec", "accessModes"), ("ReadOnlyMany",)),
        (("status", "phase"), "Released"),
        (("metadata", "deletionTimestamp"), "2025-01-01T00:00:00Z"),
    ],
)
def test_volume_must_be_available_and_match_the_claim(path: tuple[str, ...], value: Any) -> None:
    other = with_(volume("pv"), path, freeze(value))
    assert reasons(claim("data"), DELAYED, volume("pv"))["a"] is None
    assert reasons(claim("data"), DELAYED, other)["a"] == BIND


def test_first_unusable_volume_determines_the_reason() -> None:
    gone, there = claim("gone", volume="none"), claim("there", volume="pv")
    away = volume("pv", on="b")
    first = Lab(NODES, objects=[gone, there, away])
    plugin = VolumeBinding()
    for names, words in (
        (("there", "gone"), "node(s) didn't match PersistentVolume's node affinity"),
        (
            ("gone", "there"),
            "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)",
        ),
    ):
        cycle = first.cycle(pod("p", volumes=[uses(name) for name in names]))
        assert plugin.pre_filter(cycle) is None
        status = plugin.filter(cycle, first.info("a"))
        assert status is not None
        assert status.reasons == (words,)


def test_ephemeral_claim_that_the_pod_does_not_own_is_rejected() -> None:
    template = {"spec": {"accessModes": ["ReadWriteOnce"]}}
    volumes = [{"name": "v", "ephemeral": {"volumeClaimTemplate": template}}]
    outcome = Lab(NODES, objects=[claim("p-v")]).decide(pod("p", volumes=volumes))
    assert outcome.format_fit_error() == (
        "0/2 nodes are available: PVC default/p-v was not created for pod default/p "
        "(pod is not owner)."
    )


def test_empty_allowed_topology_term_matches_no_node() -> None:
    zones = [node("a", labels={ZONE: "1"}), node("b", labels={ZONE: "2"})]
    made = storage_class("WaitForFirstConsumer", "csi.example.com")
    term = {"matchLabelExpressions": [{"key": ZONE, "values": ["1"]}]}
    for terms, free in (([{}], []), ([{}, term], ["a"])):
        objects = [claim("data"), with_(made, ("allowedTopologies",), freeze(terms))]
        found = Lab(zones, objects=objects).reasons(pod("p", volumes=[uses("data")]))
        assert [name for name, status in found.items() if status is None] == free


def csi(name: str, handle: str) -> Obj:
    source = freeze({"driver": "csi.example.com", "volumeHandle": handle})
    return with_(volume(name), ("spec", "csi"), source)


def test_leftover_attachment_counts_toward_the_volume_limit() -> None:
    limit = freeze(
        {
            "apiVersion": "storage.k8s.io/v1",
            "kind": "CSINode",
            "metadata": {"name": "a"},
            "spec": {"drivers": [{"name": "csi.example.com", "allocatable": {"count": 1}}]},
        }
    )
    attached = freeze(
        {
            "apiVersion": "storage.k8s.io/v1",
            "kind": "VolumeAttachment",
            "metadata": {"name": "x"},
            "spec": {"nodeName": "a", "source": {"persistentVolumeName": "pv"}},
        }
    )
    objects = [claim("data", volume="pv"), csi("pv", "h1"), limit]
    assert reasons(*objects)["a"] is None
    assert reasons(*objects, attached)["a"] == (
        "NodeVolumeLimits",
        "node(s) exceed max volume count",
    )


def test_shared_claim_is_counted_once_and_freed_with_its_pods() -> None:
    one = claim("data", volume="pv", modes=["ReadWriteOncePod"])
    users = [pod(name, "a", volumes=[uses("data")]) for name in "uv"]
    scene = Scene(
        node("a"), one, volume("pv"), *users, pod("p", priority=9, volumes=[uses("data")])
    )
    decision = scene.scheduler.explain("default/p")
    assert decision is not None
    assert len(decision.victims) == 1


def event(kind: str, old: Any, new: Any) -> ClusterEvent:
    return ClusterEvent(kind, "Update", freeze(old), freeze(new))


def limits(count: int) -> Any:
    return {"spec": {"drivers": [{"name": "d", "allocatable": {"count": count}}]}}


WAKES: list[tuple[Any, ClusterEvent, bool]] = [
    (NodeVolumeLimits, event("CSINode", limits(1), limits(2)), True),
    (NodeVolumeLimits, event("CSINode", limits(2), limits(1)), False),
    (VolumeBinding, event("CSINode", limits(1), limits(2)), False),
    (VolumeBinding, event("CSIStorageCapacity", {"capacity": "1Gi"}, {"capacity": "2Gi"}), True),
    (VolumeBinding, event("CSIStorageCapacity", {"capacity": "2Gi"}, {"capacity": "1Gi"}), False),
    (
        VolumeBinding,
        event("CSIStorageCapacity", {"capacity": "2Gi"}, {"maximumVolumeSize": "1Gi"}),
        False,
    ),
    (
        VolumeBinding,
        event("CSIDriver", {"spec": {"storageCapacity": True}}, {"spec": {}}),
        True,
    ),
    (
        VolumeBinding,
        event("CSIDriver", {"spec": {}}, {"spec": {"storageCapacity": True}}),
        False,
    ),
    (VolumeBinding, event("StorageClass", {"parameters": {}}, {"parameters": {"a": "b"}}), False),
    (VolumeBinding, event("PersistentVolume", {"spec": {}}, {"spec": {"a": 1}}), True),
    (
        VolumeZone,
        event("PersistentVolume", {"metadata": {}}, {"metadata": {"labels": {"a": ""}}}),
        False,
    ),
    (
        VolumeZone,
        event("PersistentVolume", {"metadata": {}}, {"metadata": {"labels": {ZONE: "1"}}}),
        True,
    ),
]


@pytest.mark.parametrize(("plugin", "change", "wakes"), WAKES)
def test_only_helpful_storage_changes_requeue_a_pod(
    plugin: Any, change: ClusterEvent, wakes: bool
) -> None:
    lab = Lab(NODES)
    handle = Handle(Objects([]), lab.cache, Nominator(), Memo())
    waiting = parse_pod(pod("p", volumes=[uses("data")]))
    assert plugin().hint(handle, waiting, change) is wakes


def misses(scene: Scene) -> dict[str, str]:
    """Return the closest miss for each rejected node."""
    (event,) = [one for one in scene.world.trace if one.verb == "schedule_one"]
    return {name: row["miss"] for name, row in event.detail["rejected"].items()}


def test_closest_miss_names_the_fix_for_volume_filters() -> None:
    waiting = pod("p", volumes=[uses("data")])
    zones = [node("a", labels={ZONE: "1"}), node("b", labels={ZONE: "1"})]
    bound = claim("data", volume="pv")
    assert misses(Scene(node("a"), claim("data"), DELAYED, waiting)) == {
        "a": "a free volume of 1Gi for the claim data"
    }
    assert misses(Scene(*NODES, bound, volume("pv", on="b"), waiting)) == {
        "a": "a volume pv that may be used on this node"
    }
    assert misses(
        Scene(*zones, bound, volume("pv", labels={ZONE: "2__3"}), waiting)
    ) == dict.fromkeys("ab", f"the node label {ZONE}=2 or 3")
    alone = claim("data", volume="pv", modes=["ReadWriteOncePod"])
    other = pod("u", "a", volumes=[uses("data")])
    assert misses(Scene(node("a"), alone, volume("pv"), other, waiting)) == {
        "a": "no other pod that uses the claim default/data"
    }


def test_the_node_whose_volume_leaves_the_most_room_scores_highest() -> None:
    volumes = [volume("small", on="a"), volume("large", on="b", size="4Gi")]
    lab = Lab(NODES, objects=[claim("data"), DELAYED, *volumes])
    assert lab.scores(pod("p", volumes=[uses("data")]), "VolumeBinding") == {"a": 0, "b": 75}
    assert lab.scores(pod("q"), "VolumeBinding") is None


def test_the_node_with_the_most_storage_to_provision_from_scores_highest() -> None:
    storage, name = {"apiVersion": "storage.k8s.io/v1"}, "disks.example.com"
    driver = {"kind": "CSIDriver", "metadata": {"name": name}, "spec": {"storageCapacity": True}}
    pools = [
        {
            "kind": "CSIStorageCapacity",
            "metadata": {"name": host, "namespace": "default"},
            "storageClassName": "fast",
            "nodeTopology": {"matchLabels": {"kubernetes.io/hostname": host}},
            "capacity": size,
        }
        for host, size in (("a", "10Gi"), ("b", "2Gi"))
    ]
    objects = [freeze({**storage, **one}) for one in (driver, *pools)]
    lab = Lab(NODES, objects=[claim("data"), with_(DELAYED, ("provisioner",), name), *objects])
    assert lab.scores(pod("p", volumes=[uses("data")]), "VolumeBinding") == {"a": 90, "b": 50}
