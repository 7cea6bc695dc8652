"""The provisioner for the `standard` class: create a volume for each claim on its node.

A claim that is waiting for a volume names its provisioner in an annotation. The provisioner creates
a volume that is pre-bound to the claim, and the PersistentVolume controller completes the binding.
If the reclaim policy is Delete, the volume is deleted after its claim.

Upstream: an external program built on sigs.k8s.io/sig-storage-lib-external-provisioner. As with
local-path-provisioner, the volumes are directories on a node. Here it runs inside the controller
manager but records Events under its own name.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.helpers import volumes as rules
from kubelab.api.helpers.volumes import SUPPORTED_PROVISIONERS
from kubelab.api.objects import NOTHING, Obj, annotations_of, freeze, get, key_of, name_of, uid_of
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.records.reasons import Subject

PROVISIONER = rules.DIRECTORY_PROVISIONER
DIRECTORY = "/var/lib/kubelab/volumes"


class ProvisionerController(Controller):
    """Creates and deletes the volumes of every class that uses this provisioner."""

    name = "provisioner"
    account = "directory-provisioner"

    def event_source(self) -> str:
        return PROVISIONER

    def begin(self) -> None:
        self.classes = self.watch(rules.CLASS)
        self.volumes = self.watch(rules.VOLUME, "on_volume")
        self.claims = self.watch(rules.CLAIM, "on_claim")

    def on_claim(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a claim that is waiting for a volume from this provisioner."""
        if new is None or annotations_of(new).get(rules.PROVISIONER) not in SUPPORTED_PROVISIONERS:
            return
        if not get(new, "spec", "volumeName") and not is_terminating(new):
            self.enqueue(key_of(new))

    def on_volume(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a released volume of this provisioner if its policy is Delete."""
        if (
            new is None
            or annotations_of(new).get(rules.PROVISIONED_BY) not in SUPPORTED_PROVISIONERS
        ):
            return
        is_retained = get(new, "spec", "persistentVolumeReclaimPolicy") != "Delete"
        if (
            not is_retained
            and rules.get_storage_phase(new) == "Released"
            and not is_terminating(new)
        ):
            self.enqueue(name_of(new))

    def get_subject(self) -> Subject:
        return Subject("PersistentVolumeClaim" if "/" in self.key else "PersistentVolume", self.key)

    def sync(self, key: str) -> None:
        """Create the volume for a claim, or delete a released volume."""
        if "/" not in key:
            volume = self.volumes.get(key)
            if volume is not None and not is_terminating(volume):
                self.note(desired=0, current=1)
                self.decide("delete-storage")
                self.delete(rules.VOLUME, "", key)
            return
        claim = self.claims.get(key)
        if claim is None or get(claim, "spec", "volumeName") or is_terminating(claim):
            return
        name = f"pvc-{uid_of(claim)}"
        storage_class = self.classes.get(rules.get_storage_class_name(claim))
        node = annotations_of(claim).get(rules.SELECTED_NODE, "")
        if storage_class is None or self.volumes.get(name) is not None:
            return
        if rules.is_delay_binding_mode(storage_class) and not node:
            return
        self.note(desired=1, current=0, node=node)
        self.decide("provision-volume", name=name)
        text = f'External provisioner is provisioning volume for claim "{key}"'
        self.recorder.event(claim, "Normal", "Provisioning", text)
        self.create(
            self._build_volume(claim, storage_class, name, node), "on_volume_created", key, name
        )

    @staticmethod
    def _build_volume(claim: Obj, storage_class: Obj, name: str, node: str) -> Obj:
        spec: dict[str, Any] = {
            "capacity": {"storage": get(claim, "spec", "resources", "requests", "storage")},
            "hostPath": {"path": f"{DIRECTORY}/{name}", "type": "DirectoryOrCreate"},
            "accessModes": get(claim, "spec", "accessModes", default=NOTHING),
            "claimRef": rules.claim_ref(claim),
            "persistentVolumeReclaimPolicy": storage_class.get("reclaimPolicy", "Delete"),
            "storageClassName": name_of(storage_class),
            "volumeMode": get(claim, "spec", "volumeMode", default="Filesystem"),
        }
        if node:
            term = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
            spec["nodeAffinity"] = {
                "required": {"nodeSelectorTerms": [{"matchExpressions": [term]}]}
            }
        return freeze(  # type: ignore[no-any-return]
            {
                "apiVersion": "v1",
                "kind": "PersistentVolume",
                "metadata": {
                    "name": name,
                    "annotations": {
                        rules.PROVISIONED_BY: storage_class["provisioner"],
                    },
                },
                "spec": spec,
            }
        )

    def on_volume_created(self, response: Response, key: str, name: str) -> bool:
        """Record an Event with the result of creating a volume."""
        claim = self.claims.get(key)
        if claim is None or response.status == 409:
            return True
        if response.ok:
            text = f"Successfully provisioned volume {name}"
            self.recorder.event(claim, "Normal", "ProvisioningSucceeded", text)
            return True
        text = f"failed to provision volume: {response.message}"
        self.recorder.event(claim, "Warning", "ProvisioningFailed", text)
        return False
