"""The volume expand controller: grow a volume when its claim requests more storage.

A bound claim may request more storage if its class allows it. For external plugins, the controller
only reports that an external resizer must act. The resizer marks the claim as `Resizing`, grows the
volume, and leaves file system expansion to the kubelet. kubelab's volumes need no file system
expansion.

Upstream: pkg/controller/volume/expand, and sigs.k8s.io/external-resizer, which runs inside the
controller manager here but records Events under its own name.
"""

from __future__ import annotations

from kubelab.api import quantity
from kubelab.api.client.controller import Controller
from kubelab.api.client.events import EventRecorder
from kubelab.api.helpers import volumes as rules
from kubelab.api.helpers.provisioners import PROVISIONERS
from kubelab.api.helpers.status_conditions import is_condition_true
from kubelab.api.objects import EMPTY, Obj, annotations_of, get, key_of, name_of, with_, without
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.pods import is_terminating

EXTERNAL_EXPANDING_MESSAGE = "waiting for an external controller to expand this PVC"


class VolumeExpandController(Controller):
    """Expands volumes."""

    name = "persistentvolume-expander"
    subject_kind = "PersistentVolumeClaim"
    account = "expand-controller"

    def event_source(self) -> str:
        return "volume_expand"

    def begin(self) -> None:
        self.resizers = {
            name: EventRecorder(self.process, f"external-resizer {name}", user=self.user)
            for name, provisioner in PROVISIONERS.items()
            if provisioner.can_expand
        }
        self.classes = self.watch(rules.CLASS)
        self.volumes = self.watch(rules.VOLUME)
        self.claims = self.watch(rules.CLAIM, "on_claim")

    def on_claim(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a claim that requests more than its current capacity."""
        if new is not None and _needs_expansion(new):
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Expand the volume of one claim, and then update the claim's status."""
        claim = self.claims.get(key)
        if claim is None or not _needs_expansion(claim):
            return
        volume = self.volumes.get(get(claim, "spec", "volumeName", default=""))
        if volume is None:
            return
        requested = get(claim, "spec", "resources", "requests", "storage")
        self.note(desired=requested, current=get(claim, "status", "capacity", "storage"), act="—")
        provisioner = annotations_of(volume).get(rules.PROVISIONED_BY, "")
        if provisioner not in self.resizers:
            self.recorder.event(claim, "Normal", "ExternalExpanding", EXTERNAL_EXPANDING_MESSAGE)
            return
        if rules.get_capacity_bytes(volume) < rules.get_requested_bytes(claim):
            if not is_condition_true(claim, "Resizing"):
                self.recorder.event(
                    claim, "Normal", "ExternalExpanding", EXTERNAL_EXPANDING_MESSAGE
                )
                self.resizers[provisioner].event(
                    claim,
                    "Normal",
                    "Resizing",
                    f"External resizer is resizing volume {name_of(volume)}",
                )
                self.decide("start-expansion")
                self._mark_resizing(claim)
                return
            self.decide("expand-volume", name=name_of(volume), size=requested)
            self.update(
                with_(volume, ("spec", "capacity", "storage"), requested),
                "on_volume_expanded",
                key,
                provisioner,
            )
            return
        self._mark_resize_finished(claim, provisioner)

    def _mark_resizing(self, claim: Obj) -> None:
        new = {
            "type": "Resizing",
            "status": "True",
            "lastProbeTime": None,
            "lastTransitionTime": self.process.timestamp,
        }
        updated = [*conditions.get_conditions(claim), Obj(new)]
        self.update_status(with_(claim, ("status", "conditions"), updated))

    def on_volume_expanded(self, response: Response, key: str, provisioner: str) -> bool:
        """Update the claim's status now that its volume has been expanded."""
        claim = self.claims.get(key)
        if response.ok and claim is not None:
            self._mark_resize_finished(claim, provisioner)
        return response.ok

    def _mark_resize_finished(self, claim: Obj, provisioner: str) -> None:
        """Set a claim's capacity to its request, and remove the Resizing condition."""
        requested = get(claim, "spec", "resources", "requests", "storage")
        rest = conditions.remove_condition(conditions.get_conditions(claim), "Resizing")
        changed = with_(claim, ("status", "capacity", "storage"), requested)
        if rest:
            changed = with_(changed, ("status", "conditions"), rest)
        else:
            changed = without(changed, ("status", "conditions"))
        self.decide("finish-expansion")
        self.resizers[provisioner].event(
            claim, "Normal", "VolumeResizeSuccessful", "Resize volume succeeded"
        )
        self.update_status(changed)


def _needs_expansion(claim: Obj) -> bool:
    """Check whether a bound claim requests more than the capacity in its status."""
    if rules.get_storage_phase(claim) != "Bound" or is_terminating(claim):
        return False
    capacity = (get(claim, "status", "capacity", default=EMPTY) or EMPTY).get("storage", "0")
    return rules.get_requested_bytes(claim) > quantity.to_whole_units(capacity)
