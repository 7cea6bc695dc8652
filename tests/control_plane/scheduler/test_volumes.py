"""Scheduling with claims that are missing, already bound or waiting for their first consumer."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import Obj, freeze
from tests.control_plane.scheduler.lab import HOSTNAME, ZONE, Lab, Scene, node, pod


def claim(name: str, **more: Any) -> Obj:
    """Build a PersistentVolumeClaim, bound to `volume` if given."""
    bound = more.get("volume")
    annotations = {"pv.kubernetes.io/bind-completed": "yes"} if bound else {}
    spec = {
        "accessModes": more.get("modes", ["ReadWriteOnce"]),
        "storageClassName": more.get("storage_class", "fast"),
        "resources": {"requests": {"storage": more.get("size", "1Gi")}},
        **({"volumeName": bound} if bound else {}),
    }
    meta = {"name": name, "namespace": "default", "uid": f"uid-{name}", "annotations": annotations}
    return freeze(
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": meta,
            "spec": spec,
            "status": {"phase": more.get("phase", "Bound" if bound else "Pending")},
        }
    )


def volume(name: str, on: str = "", **more: Any) -> Obj:
    """Build a PersistentVolume, optionally restricted to one node."""
    spec: dict[str, Any] = {
        "capacity": {"storage": more.get("size", "1Gi")},
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "fast",
    }
    if on:
        expression = {"key": HOSTNAME, "operator": "In", "values": [on]}
        spec["nodeAffinity"] = {
            "required": {"nodeSelectorTerms": [{"matchExpressions": [expression]}]}
        }
    meta = {"name": name, "labels": more.get("labels", {})}
    return freeze(
        {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": meta,
            "spec": spec,
            "status": {"phase": "Available"},
        }
    )


def storage_class(mode: str, provisioner: str = "kubernetes.io/no-provisioner") -> Obj:
    return freeze(
        {
            "apiVersion": "storage.k8s.io/v1",
            "kind": "StorageClass",
            "metadata": {"name": "fast"},
            "provisioner": provisioner,
            "volumeBindingMode": mode,
        }
    )


def uses(name: str) -> dict[str, Any]:
    """Build a pod volume that refers to the named claim."""
    return {"name": "v", "persistentVolumeClaim": {"claimName": name}}


class TestVolumes:
    nodes = [node("a", labels={ZONE: "1"}), node("b", labels={ZONE: "2"})]

    def incoming(self, name: str = "data") -> Obj:
        return pod("p", volumes=[uses(name)])

    @pytest.mark.parametrize(
        ("objects", "message"),
        [
            ([], 'persistentvolumeclaim "data" not found'),
            (
                [claim("data"), storage_class("Immediate")],
                "pod has unbound immediate PersistentVolumeClaims",
            ),
            (
                [claim("data", volume="pv", phase="Lost")],
                'persistentvolumeclaim "data" bound to non-existent persistentvolume "pv"',
            ),
            ([claim("data", volume="pv")], 'persistentvolume "pv" not found'),
        ],
    )
    def test_missing_lost_or_unbound_claims_fail_in_pre_filter(
        self, objects: list[Obj], message: str
    ) -> None:
        outcome = Lab(self.nodes, objects=objects).decide(self.incoming())
        assert outcome.format_fit_error() == f"0/2 nodes are available: {message}."

    def test_node_affinity_of_a_bound_volume_must_match(self) -> None:
        objects = [claim("data", volume="pv"), volume("pv", on="a")]
        found = Lab(self.nodes, objects=objects).reasons(self.incoming())
        words = "node(s) didn't match PersistentVolume's node affinity"
        assert found == {"a": None, "b": ("VolumeBinding", words)}

    def test_delayed_claim_needs_a_local_volume_or_a_provisioner(self) -> None:
        objects = [claim("data"), volume("pv", on="a"), storage_class("WaitForFirstConsumer")]
        found = Lab(self.nodes, objects=objects).reasons(self.incoming())
        words = "node(s) didn't find available persistent volumes to bind"
        assert found == {"a": None, "b": ("VolumeBinding", words)}
        objects[-1] = storage_class("WaitForFirstConsumer", "csi.example.com")
        assert Lab(self.nodes, objects=objects).reasons(self.incoming())["b"] is None

    def test_zone_label_of_a_bound_volume_must_match(self) -> None:
        objects = [claim("data", volume="pv"), volume("pv", labels={ZONE: "2__3"})]
        found = Lab(self.nodes, objects=objects).reasons(self.incoming())
        assert found == {"a": ("VolumeZone", "node(s) had no available volume zone"), "b": None}

    def test_read_write_once_pod_claim_in_use_rejects_every_node(self) -> None:
        objects = [claim("data", volume="pv", modes=["ReadWriteOncePod"]), volume("pv")]
        used = pod(
            "u", "a", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]
        )
        found = Lab(self.nodes, [used], objects).reasons(self.incoming())
        words = (
            "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode "
            "already in-use by another pod"
        )
        assert found == dict.fromkeys("ab", ("VolumeRestrictions", words))

    def test_csi_attach_limit_rejects_the_node(self) -> None:
        objects: list[Obj] = []
        for number in range(2):
            base = volume(f"pv{number}")
            csi = {"driver": "d", "volumeHandle": f"h{number}"}
            objects.append(freeze({**base, "spec": {**base["spec"], "csi": csi}}))
            objects.append(claim(f"data{number}", volume=f"pv{number}"))
        objects.append(
            freeze(
                {
                    "apiVersion": "storage.k8s.io/v1",
                    "kind": "CSINode",
                    "metadata": {"name": "a"},
                    "spec": {"drivers": [{"name": "d", "allocatable": {"count": 1}}]},
                }
            )
        )
        used = pod(
            "u", "a", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "data0"}}]
        )
        found = Lab(self.nodes, [used], objects).reasons(self.incoming("data1"))
        assert found == {"a": ("NodeVolumeLimits", "node(s) exceed max volume count"), "b": None}


class TestBinding:
    def scene(self, *objects: Obj, provisioner: str = "kubernetes.io/no-provisioner") -> Scene:
        """Build a scene with two nodes, a WaitForFirstConsumer claim and its pod."""
        nodes = TestVolumes.nodes
        waiting = storage_class("WaitForFirstConsumer", provisioner)
        return Scene(*nodes, waiting, claim("data"), *objects, pod("p", volumes=[uses("data")]))

    def bind(self, scene: Scene, volume_name: str) -> None:
        """Bind the claim as the volume controller would."""
        old = scene.server.store["persistentvolumeclaims"]["default/data"]
        new = claim("data", volume=volume_name)
        scene.put(freeze({**new, "metadata": {**old["metadata"], **new["metadata"]}}))

    def test_pod_is_bound_only_after_its_claim(self) -> None:
        scene = self.scene(volume("pv", on="b"))
        owner = scene.server.store["persistentvolumes"]["pv"]["spec"]["claimRef"]
        assert (owner["namespace"], owner["name"]) == ("default", "data")
        assert scene.node_of("p") is None
        assert scene.get("default/p")["status"]["nominatedNodeName"] == "b"
        self.bind(scene, "pv")
        assert scene.node_of("p") == "b"

    def test_claim_gets_a_selected_node_for_provisioning(self) -> None:
        scene = self.scene(provisioner="csi.example.com")
        found = scene.server.store["persistentvolumeclaims"]["default/data"]["metadata"]
        decision = scene.scheduler.explain("default/p")
        assert decision is not None
        assert found["annotations"]["volume.kubernetes.io/selected-node"] == decision.node
        assert scene.node_of("p") is None
        self.bind(scene, "pv-new")
        assert scene.node_of("p") == decision.node

    def test_volume_binding_times_out_after_600_seconds_and_retries(self) -> None:
        scene = self.scene(volume("pv", on="b"))
        scene.run(601)
        assert scene.condition("p")["reason"] == "SchedulerError"
        assert scene.condition("p")["message"].startswith(
            'running PreBind plugin "VolumeBinding": binding volumes:'
        )
