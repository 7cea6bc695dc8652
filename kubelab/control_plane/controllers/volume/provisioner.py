"""The provisioners: create a volume for each claim, on a node or in a zone.

A claim that is waiting for a volume names its provisioner in an annotation. The provisioner creates
a volume that is pre-bound to the claim, and the PersistentVolume controller completes the binding.
If the reclaim policy is Delete, the volume is deleted after its claim.

Upstream: external programs built on sigs.k8s.io/sig-storage-lib-external-provisioner. Here, one
controller inside the controller manager stands for all those of `api/helpers/provisioners.py`, and
records Events under their names.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.client.events import EventRecorder
from kubelab.api.helpers import volumes as rules
from kubelab.api.helpers.provisioners import PROVISIONERS, Home
from kubelab.api.objects import (
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    get,
    key_of,
    labels_of,
    name_of,
    uid_of,
)
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.control_plane.controllers.volume.placement import (
    Place,
    ProvisioningError,
    place_volume,
)
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

DIRECTORY = "/var/lib/kubelab/volumes"
RETRY_SECONDS = 15.0


class ProvisionerController(Controller):
    """Creates and deletes the volumes of every class that uses a simulated provisioner."""

    name = "provisioner"
    account = "directory-provisioner"

    def begin(self) -> None:
        self.recorders = {
            name: EventRecorder(self.process, name, user=self.user) for name in PROVISIONERS
        }
        # The claims whose last sync has ended in a refusal.
        self.refused: dict[str, None] = {}
        self.classes = self.watch(rules.CLASS, "on_class")
        self.nodes = self.watch("v1/Node", "on_node")
        self.volumes = self.watch(rules.VOLUME, "on_volume")
        self.claims = self.watch(rules.CLAIM, "on_claim")

    def on_class(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the refused claims, whose class may have been replaced."""
        for key in self.refused:
            self.enqueue(key)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the refused claims when a node joins or its labels change."""
        if new is not None and (old is None or labels_of(old) != labels_of(new)):
            for key in self.refused:
                self.enqueue(key)

    def on_claim(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a claim that is waiting for a volume from a simulated provisioner."""
        if old is not None and key_of(old) in self.refused:
            self.enqueue(key_of(old))
        if new is None or annotations_of(new).get(rules.PROVISIONER) not in PROVISIONERS:
            return
        if not get(new, "spec", "volumeName") and not is_terminating(new):
            self.enqueue(key_of(new))

    def on_volume(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a released volume of this provisioner if its policy is Delete."""
        if new is None or annotations_of(new).get(rules.PROVISIONED_BY) not in PROVISIONERS:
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
                self.decide(DecisionReason.DELETE_STORAGE)
                self.delete(rules.VOLUME, "", key)
            return
        self.refused.pop(key, None)
        claim = self.claims.get(key)
        if claim is None or get(claim, "spec", "volumeName") or is_terminating(claim):
            return
        name = f"pvc-{uid_of(claim)}"
        storage_class = self.classes.get(rules.get_storage_class_name(claim))
        node = annotations_of(claim).get(rules.SELECTED_NODE, "")
        if storage_class is None or self.volumes.get(name) is not None:
            return
        provisioner = storage_class["provisioner"]
        if provisioner not in PROVISIONERS:
            return
        if rules.is_delay_binding_mode(storage_class) and not node:
            return
        self.note(desired=1, current=0, node=node)
        text = f'External provisioner is provisioning volume for claim "{key}"'
        try:
            place = place_volume(claim, storage_class, self.nodes)
        except ProvisioningError as error:
            self.decide("refuse-volume", why=error.message)
            self.recorders[provisioner].event(claim, "Normal", "Provisioning", text)
            self._refuse(claim, storage_class, error)
            return
        self.decide(DecisionReason.PROVISION_VOLUME, name=name)
        self.recorders[provisioner].event(claim, "Normal", "Provisioning", text)
        volume = self._build_volume(claim, storage_class, name, place)
        self.create(volume, "on_volume_created", key, name, provisioner)

    def _refuse(self, claim: Obj, storage_class: Obj, error: ProvisioningError) -> None:
        """Report why a claim gets no volume, and try again later."""
        name, provisioner = name_of(storage_class), storage_class["provisioner"]
        text = f'failed to provision volume with StorageClass "{name}": {error.message}'
        self.recorders[provisioner].event(claim, "Warning", "ProvisioningFailed", text)
        self.hold(
            Reason.NOT_PROVISIONED,
            on=Subject("StorageClass", name),
            provisioner=provisioner,
            error=error.message,
            advice=error.advice,
        )
        self.refused[self.key] = None
        self.enqueue_after(self.key, RETRY_SECONDS, background=True)

    @staticmethod
    def _build_volume(claim: Obj, storage_class: Obj, name: str, place: Place | None) -> Obj:
        provisioner = storage_class["provisioner"]
        source: dict[str, Any]
        if PROVISIONERS[provisioner].home is Home.ZONE:
            source = {"csi": {"driver": provisioner, "volumeHandle": name}}
        else:
            source = {"hostPath": {"path": f"{DIRECTORY}/{name}", "type": "DirectoryOrCreate"}}
        spec: dict[str, Any] = {
            "capacity": {"storage": get(claim, "spec", "resources", "requests", "storage")},
            **source,
            "accessModes": get(claim, "spec", "accessModes", default=NOTHING),
            "claimRef": rules.claim_ref(claim),
            "persistentVolumeReclaimPolicy": storage_class.get("reclaimPolicy", "Delete"),
            "storageClassName": name_of(storage_class),
            "volumeMode": get(claim, "spec", "volumeMode", default="Filesystem"),
        }
        if options := storage_class.get("mountOptions"):
            spec["mountOptions"] = options
        if place:
            term = {"key": place.key, "operator": "In", "values": [place.value]}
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

    def on_volume_created(self, response: Response, key: str, name: str, provisioner: str) -> bool:
        """Record an Event with the result of creating a volume."""
        claim = self.claims.get(key)
        if claim is None or response.status == 409:
            return True
        if response.ok:
            text = f"Successfully provisioned volume {name}"
            self.recorders[provisioner].event(claim, "Normal", "ProvisioningSucceeded", text)
            return True
        text = f"failed to provision volume: {response.message}"
        self.recorders[provisioner].event(claim, "Warning", "ProvisioningFailed", text)
        return False
