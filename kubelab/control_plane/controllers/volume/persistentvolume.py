"""The PersistentVolume controller: bind claims to volumes, and reclaim released volumes.

The controller gives each claim the smallest volume that fits. It writes `claimRef` to the volume
first, and then `volumeName` to the claim. The pair is not bound until both are written, and each
sync makes the next missing write, so a crash in between is harmless. If no volume fits, the claim
waits for its first pod, a provisioner, or a manually created volume.

Provisioners delete the volumes that they created. A manually created volume can be deleted only if
it is under /tmp. Any other one with the Delete policy is marked as failed.

Upstream: pkg/controller/volume/persistentvolume (pv_controller.go) and the deleter in
pkg/volume/hostpath. Recycler pods, in-tree provisioners and messages specific to block volumes are
not simulated.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.helpers import volumes as rules
from kubelab.api.helpers.provisioners import PROVISIONERS
from kubelab.api.helpers.volumes import CLAIM, CLASS, VOLUME
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    get,
    key_of,
    name_of,
    uid_of,
    with_,
    without,
)
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.control_plane.controllers.volume.pod_claims import PODS_WITH_CLAIMS, PodClaims
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

RESYNC_SECONDS = 15.0


class PersistentVolumeController(Controller):
    """Syncs claims, whose keys contain a slash, and volumes, whose keys do not."""

    name = "persistentvolume"
    account = "persistent-volume-binder"

    def begin(self) -> None:
        # Volumes that are reserved for a claim until the cache reflects their claimRef.
        self.reservations: dict[str, str] = {}
        self.users = PodClaims()
        self.resyncs = False
        self.claims = self.process.informer(CLAIM)
        self.classes = self.watch(CLASS, "on_class")
        self.volumes = self.watch(VOLUME, "on_volume")
        self.watch(CLAIM, "on_claim")
        self.pods = self.watch("v1/Pod", "on_pod", PODS_WITH_CLAIMS)

    def on_class(self, old: Obj | None, new: Obj | None) -> None:
        """Queue all unbound claims, because they may be waiting for this class."""
        for claim in self.claims:
            if not is_bound(claim):
                self.enqueue(key_of(claim))

    def on_claim(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a changed claim and its volume."""
        claim: Any = new if new is not None else old
        if new is not None:
            self.enqueue(key_of(new))
        volume = get(claim, "spec", "volumeName")
        if volume and (new is None or old is None or is_bound(claim)):
            self.enqueue(volume)

    def on_volume(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a volume and its claim, or all unbound claims if the volume is available."""
        volume: Any = new if new is not None else old
        name = name_of(volume)
        if new is not None:
            self.enqueue(name)
        ref = get(volume, "spec", "claimRef")
        if ref or new is None:
            self.reservations.pop(name, None)
        if ref:
            key = f"{ref.get('namespace', '')}/{ref.get('name', '')}"
            if self.claims.get(key) is not None:
                self.enqueue(key)
        elif rules.get_storage_phase(volume) == "Available":
            for item in self.claims:
                if not is_bound(item):
                    self.enqueue(key_of(item))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Track which pods use which claims."""
        self.users.apply_change(old, new)

    def _schedule_resync(self) -> None:
        """Schedule a retry of the unbound claims in 15 seconds, which also repeats their Events."""
        if not self.resyncs:
            self.resyncs = True
            self.enqueue_after("(waiting)", RESYNC_SECONDS, background=True)

    def get_subject(self) -> Subject:
        return Subject("PersistentVolumeClaim" if "/" in self.key else "PersistentVolume", self.key)

    def sync(self, key: str) -> None:
        """Sync one claim or volume, or requeue all unbound claims."""
        if key == "(waiting)":
            self.resyncs = False
            waiting = [key_of(item) for item in self.claims if not is_bound(item)]
            self.note(current=len(waiting))
            self.decide("recheck-claims" if waiting else "recheck-no-claims")
            for other in waiting:
                self.enqueue(other)
        elif "/" in key:
            claim = self.claims.get(key)
            if claim is not None and not is_terminating(claim):
                self.note(desired="Bound", current=rules.get_storage_phase(claim), act="—")
                (self._sync_bound_claim if is_bound(claim) else self._sync_unbound_claim)(claim)
        else:
            volume = self.volumes.get(key)
            if volume is not None:
                self._sync_volume(volume)

    def _sync_unbound_claim(self, claim: Obj) -> None:
        """Find, provision or wait for a volume for an unbound claim."""
        requested_volume = get(claim, "spec", "volumeName")
        if requested_volume:
            self._sync_prebound_claim(claim, requested_volume)
            return
        delayed = rules.is_delay_binding_mode(self._get_storage_class(claim))
        free = (item for item in self.volumes if self._is_free_for(item, claim))
        volume = rules.find_matching_volume(claim, free, delayed=delayed)
        if volume is not None:
            self._bind(claim, volume)
            return
        if self._assign_default_class(claim):
            return
        self._schedule_resync()
        if delayed and rules.SELECTED_NODE not in annotations_of(claim):
            self.hold(Reason.FIRST_CONSUMER)
            self._emit_delayed_binding_event(claim)
        elif rules.get_storage_class_name(claim):
            self._provision_claim(claim)
        else:
            self.decide("wait-for-any-volume")
            text = "no persistent volumes available for this claim and no storage class is set"
            self.recorder.event(claim, "Normal", "FailedBinding", text)
            self.hold(Reason.NO_VOLUME)

    def _get_storage_class(self, claim: Obj) -> Obj | None:
        name = rules.get_storage_class_name(claim)
        return self.classes.get(name) if name else None

    def _is_free_for(self, volume: Obj, claim: Obj) -> bool:
        return self.reservations.get(name_of(volume), uid_of(claim)) == uid_of(claim)

    def _assign_default_class(self, claim: Obj) -> bool:
        """Assign the default class to a claim whose class is unset, as opposed to empty."""
        has_class = "storageClassName" in claim["spec"] or rules.OLD_CLASS in annotations_of(claim)
        chosen = None if has_class else rules.get_default_class(self.classes)
        if chosen is None:
            return False
        self.decide("assign-default-class", name=name_of(chosen))
        self.update(with_(claim, ("spec", "storageClassName"), name_of(chosen)))
        return True

    def _sync_prebound_claim(self, claim: Obj, name: str) -> None:
        """Try to bind a claim that requests a specific volume."""
        volume, problem = self.volumes.get(name), ""
        if volume is None:
            problem = "it does not exist"
            self.decide("wait-for-named-volume", name=name)
            self._schedule_resync()
        elif get(volume, "spec", "claimRef") is None:
            problem = rules.check_volume_satisfies_claim(volume, claim)
            if problem:
                text = f'Cannot bind to requested volume "{name}": {problem}'
                self.recorder.event(claim, "Warning", "VolumeMismatch", text)
                self._schedule_resync()
            else:
                self._bind(claim, volume)
        elif rules.is_volume_bound_to_claim(volume, claim):
            self._bind(claim, volume)
        else:
            problem = "already bound to a different claim"
            self.recorder.event(claim, "Warning", "FailedBinding", f'volume "{name}" {problem}.')
            self._schedule_resync()
        if problem:
            on = Subject("PersistentVolume", name)
            self.hold(Reason.NAMED_VOLUME, on=on, message=problem)

    def _emit_delayed_binding_event(self, claim: Obj) -> None:
        pods = sorted(
            key.partition("/")[2]
            for key in self.users.get_pods_using_claim(key_of(claim))
            if not get(self.pods.get(key) or EMPTY, "spec", "nodeName")
        )
        reason, text = (
            "WaitForFirstConsumer",
            ("waiting for first consumer to be created before binding"),
        )
        if pods:
            reason = "WaitForPodScheduled"
            noun = "pods" if len(pods) > 1 else "pod"
            text = f"waiting for {noun} {','.join(pods)} to be scheduled"
            self.decide("wait-for-consumer-node", pods=f"{noun} {','.join(pods)}")
        else:
            self.decide("wait-for-consumer")
        self.recorder.event(claim, "Normal", reason, text)

    def _provision_claim(self, claim: Obj) -> None:
        """Request a volume from the provisioner of the claim's class."""
        name, storage_class = rules.get_storage_class_name(claim), self._get_storage_class(claim)
        if mismatches := rules.explain_mismatches(claim, self.volumes, storage_class):
            self.hold(Reason.NO_MATCH, message=mismatches)
        elif storage_class is None:
            self.hold(Reason.NO_CLASS, on=Subject("StorageClass", name))
        elif storage_class["provisioner"] in (*PROVISIONERS, rules.NO_PROVISIONER):
            self.hold(Reason.PROVISIONER, provisioner=storage_class["provisioner"])
        else:
            self.hold(Reason.UNKNOWN_PROVISIONER, provisioner=storage_class["provisioner"])
        if storage_class is None:
            text = f'storageclass.storage.k8s.io "{name}" not found'
            self.recorder.event(claim, "Warning", "ProvisioningFailed", text)
            return
        provisioner = storage_class["provisioner"]
        if provisioner.startswith("kubernetes.io/"):
            text = f"no volume plugin matched name: {provisioner}"
            self.recorder.event(claim, "Warning", "ProvisioningFailed", text)
            return
        provisioner_annotations = {
            rules.PROVISIONER: provisioner,
            rules.OLD_PROVISIONER: provisioner,
        }
        annotations = annotations_of(claim)
        self.decide("ask-provisioner", provisioner=provisioner)
        if {**annotations, **provisioner_annotations} != annotations:
            self.update(
                with_(
                    claim, ("metadata", "annotations"), {**annotations, **provisioner_annotations}
                )
            )
        text = (
            f"Waiting for a volume to be created either by the external provisioner "
            f"'{provisioner}' or manually by the system administrator. If volume creation is "
            "delayed, please verify that the provisioner is running and correctly registered."
        )
        self.recorder.event(claim, "Normal", "ExternalProvisioning", text)

    def _bind(self, claim: Obj, volume: Obj) -> None:
        """Make the next of the four writes that bind a claim to a volume."""
        name = name_of(volume)
        if get(volume, "spec", "claimRef", "uid") != uid_of(claim):
            self.reservations[name] = uid_of(claim)
            changed = with_(volume, ("spec", "claimRef"), rules.claim_ref(claim))
            if get(volume, "spec", "claimRef") is None:
                changed = with_(
                    changed, ("metadata", "annotations", rules.BOUND_BY_CONTROLLER), "yes"
                )
            self.decide("reserve-volume", name=name)
            self.update(changed, "on_reservation_written", name)
        elif rules.get_storage_phase(volume) != "Bound":
            self._update_volume_phase(volume, "Bound")
        elif get(claim, "spec", "volumeName") != name or not is_bound(claim):
            annotations = {**annotations_of(claim), rules.BIND_COMPLETED: "yes"}
            if get(claim, "spec", "volumeName") != name:
                annotations[rules.BOUND_BY_CONTROLLER] = "yes"
            changed = with_(claim, ("spec", "volumeName"), name)
            self.decide(DecisionReason.BIND_CLAIM, name=name)
            self.update(with_(changed, ("metadata", "annotations"), annotations))
        else:
            self._update_claim_status(claim, volume)

    def on_reservation_written(self, response: Response, name: str) -> None:
        """Release a volume's reservation if writing its claimRef failed."""
        if not response.ok:
            self.reservations.pop(name, None)

    def _update_claim_status(self, claim: Obj, volume: Obj) -> None:
        status = {
            "phase": "Bound",
            "accessModes": get(volume, "spec", "accessModes", default=NOTHING),
            "capacity": get(claim, "status", "capacity")
            or {"storage": get(volume, "spec", "capacity", "storage")},
        }
        old_status = claim.get("status") or EMPTY
        if {**old_status, **status} != old_status:
            self.decide("mark-claim-bound")
            self.update_status(with_(claim, ("status",), {**old_status, **status}))

    def _sync_bound_claim(self, claim: Obj) -> None:
        """Verify that a bound claim still has its volume, and mark it as lost if it does not."""
        name = get(claim, "spec", "volumeName")
        volume = self.volumes.get(name) if name else None
        if not name:
            lost = "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!"
        elif volume is None:
            lost = "Bound claim has lost its PersistentVolume. Data on the volume is lost!"
        elif get(volume, "spec", "claimRef") is None or rules.is_volume_bound_to_claim(
            volume, claim
        ):
            self._bind(claim, volume)
            return
        else:
            self._mark_claim_lost(
                claim,
                "ClaimMisbound",
                ("Two claims are bound to the same volume, this one is bound incorrectly"),
            )
            return
        self._mark_claim_lost(claim, "ClaimLost", lost)

    def _mark_claim_lost(self, claim: Obj, reason: str, text: str) -> None:
        if rules.get_storage_phase(claim) == "Lost":
            return
        self.decide("mark-claim-lost")
        self.recorder.event(claim, "Warning", reason, text)
        changed = without(without(claim, ("status", "capacity")), ("status", "accessModes"))
        self.update_status(with_(changed, ("status", "phase"), "Lost"))

    def _sync_volume(self, volume: Obj) -> None:
        """Update a volume's phase according to its claim, and reclaim it if it is released."""
        ref, phase = get(volume, "spec", "claimRef"), rules.get_storage_phase(volume)
        self.note(desired="", current=phase, act="—")
        if ref is None or not ref.get("uid"):
            if phase not in ("Available",):
                self._update_volume_phase(volume, "Available")
            return
        key = f"{ref.get('namespace', '')}/{ref.get('name', '')}"
        claim = self.claims.get(key)
        if claim is None or uid_of(claim) != ref["uid"]:
            if phase not in ("Released", "Failed"):
                self._update_volume_phase(volume, "Released")
            elif phase == "Released" and not is_terminating(volume):
                self._reclaim_volume(volume)
        elif get(claim, "spec", "volumeName") == name_of(volume):
            if phase != "Bound":
                self._update_volume_phase(volume, "Bound")
        elif not get(claim, "spec", "volumeName"):
            self.enqueue(key)
        elif rules.BOUND_BY_CONTROLLER in annotations_of(volume):
            # The claim was bound to another volume, so undo this controller's reservation.
            changed = without(volume, ("spec", "claimRef"))
            self.decide("unbind-volume")
            self.update(without(changed, ("metadata", "annotations", rules.BOUND_BY_CONTROLLER)))

    def _reclaim_volume(self, volume: Obj) -> None:
        """Apply the reclaim policy to a released volume."""
        policy = get(volume, "spec", "persistentVolumeReclaimPolicy")
        if policy == "Delete" and rules.PROVISIONED_BY not in annotations_of(volume):
            problem = rules.build_deletion_error(volume)
            if problem:
                self._mark_volume_failed(volume, "VolumeFailedDelete", problem)
            else:
                self.decide("delete-volume", name=name_of(volume))
                self.delete(VOLUME, "", name_of(volume))
        elif policy == "Recycle" and not rules.is_recyclable(volume):
            text = "No recycler plugin found for the volume!"
            self._mark_volume_failed(volume, "VolumeFailedRecycle", text)
        elif policy == "Recycle":
            self.recorder.event(volume, "Normal", "VolumeRecycled", "Volume recycled")
            self.decide("recycle-volume", name=name_of(volume))
            freed = without(volume, ("metadata", "annotations", rules.BOUND_BY_CONTROLLER))
            self.update(without(freed, ("spec", "claimRef")))

    def _mark_volume_failed(self, volume: Obj, reason: str, text: str) -> None:
        self.recorder.event(volume, "Warning", reason, text)
        self._update_volume_phase(volume, "Failed", message=text)

    def _update_volume_phase(self, volume: Obj, phase: str, **more: str) -> None:
        self.decide("set-volume-phase", name=name_of(volume), phase=phase)
        old_status = without(volume, ("status", "message")).get("status") or EMPTY
        status: dict[str, Any] = {**old_status, "phase": phase, **more}
        status["lastPhaseTransitionTime"] = self.process.timestamp
        self.update_status(freeze({**volume, "status": status}))


def is_bound(claim: Obj) -> bool:
    """Check whether a claim's binding has completed."""
    return rules.BIND_COMPLETED in annotations_of(claim)
