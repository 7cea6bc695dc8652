"""Protect claims and volumes from being deleted while they are in use.

Every claim and volume is created with a finalizer. A terminating claim keeps it while a scheduled
pod uses the claim, and a volume keeps it while it is bound. These controllers remove the
finalizer, or add it to objects that were created without one. The claims' controller also reports,
in the condition Unused, whether any pod that has not ended refers to a bound claim.

Upstream: pkg/controller/volume/pvcprotection and pvprotection.
"""

from __future__ import annotations

from kubelab.api.client.controller import Controller
from kubelab.api.helpers import volumes as rules
from kubelab.api.helpers.finalizers import CLAIM_PROTECTION, VOLUME_PROTECTION
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, key_of, with_
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.control_plane.controllers.volume.pod_claims import (
    PODS_WITH_CLAIMS,
    PodClaims,
    is_pod_terminated,
)
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The status, reason and message of the condition Unused.
IN_USE = ("False", "PodUsingPVC", "A pod is currently referencing this PVC")
UNUSED = ("True", "NoPodsUsingPVC", "No pods are currently referencing this PVC")


def _sync_finalizer(controller: Controller, obj: Obj, finalizer: str, users: list[Subject]) -> None:
    """Add the finalizer, or remove it from a terminating object that is no longer in use."""
    finalizers = get(obj, "metadata", "finalizers", default=NOTHING)
    controller.note(desired=0, current=len(users), act="—")
    is_claim = obj["kind"] == "PersistentVolumeClaim"
    if not is_terminating(obj):
        if finalizer not in finalizers:
            controller.decide("protect-claim" if is_claim else "protect-volume")
            controller.update(with_(obj, ("metadata", "finalizers"), [*finalizers, finalizer]))
    elif finalizer in finalizers and not users:
        controller.decide("unprotect-claim" if is_claim else "unprotect-volume")
        rest = [item for item in finalizers if item != finalizer]
        controller.update(with_(obj, ("metadata", "finalizers"), rest))
    elif finalizer in finalizers:
        controller.hold(Reason.IN_USE, on=users[0])


class ClaimProtectionController(Controller):
    """Manages the kubernetes.io/pvc-protection finalizer."""

    name = "persistentvolumeclaim-protection"
    subject_kind = "PersistentVolumeClaim"
    account = "pvc-protection-controller"

    def begin(self) -> None:
        self.users = PodClaims()
        self.claims = self.watch(rules.CLAIM, "on_claim")
        self.pods = self.watch("v1/Pod", "on_pod", PODS_WITH_CLAIMS)

    def on_claim(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a claim that is terminating, lacks the finalizer or has an outdated condition."""
        if new is not None and (
            is_terminating(new)
            or CLAIM_PROTECTION not in (get(new, "metadata", "finalizers", default=NOTHING))
            or self._find_new_usage(new)
        ):
            self.enqueue(key_of(new))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the claims of which a pod may be the first or the last user."""
        for key in self.users.apply_change(old, new):
            claim = self.claims.get(key)
            if claim is None:
                continue
            if (new is None and is_terminating(claim)) or self._find_new_usage(claim):
                self.enqueue(key)

    def _find_new_usage(self, claim: Obj) -> tuple[str, str, str] | None:
        """Return the condition Unused that a bound claim should have, unless it already has it."""
        if is_terminating(claim) or rules.get_storage_phase(claim) != "Bound":
            return None
        pods = map(self.pods.get, self.users.get_pods_using_claim(key_of(claim)))
        usage = IN_USE if any(pod and not is_pod_terminated(pod) for pod in pods) else UNUSED
        return None if get_condition(claim, "Unused").get("status") == usage[0] else usage

    def _report_usage(self, claim: Obj, usage: tuple[str, str, str]) -> None:
        status, reason, message = usage
        condition = {
            "type": "Unused",
            "status": status,
            "lastProbeTime": None,
            "lastTransitionTime": self.process.timestamp,
            "reason": reason,
            "message": message,
        }
        updated = conditions.replace_condition(conditions.get_conditions(claim), condition)
        self.report_status(with_(claim, ("status", "conditions"), updated))

    def sync(self, key: str) -> None:
        """Update the condition of one claim, or add or remove its finalizer."""
        claim = self.claims.get(key)
        if claim is None:
            return
        if usage := self._find_new_usage(claim):
            # If the finalizer is missing too, this write queues the claim again.
            self._report_usage(claim, usage)
            return
        users = [
            Subject("Pod", pod)
            for pod in self.users.get_pods_using_claim(key)
            if get(self.pods.get(pod) or EMPTY, "spec", "nodeName")
        ]
        _sync_finalizer(self, claim, CLAIM_PROTECTION, users)


class VolumeProtectionController(Controller):
    """Manages the kubernetes.io/pv-protection finalizer."""

    name = "persistentvolume-protection"
    subject_kind = "PersistentVolume"
    account = "pv-protection-controller"

    def begin(self) -> None:
        self.volumes = self.watch(rules.VOLUME, "on_volume")

    def on_volume(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a volume that is terminating or lacks the finalizer."""
        if new is not None and (
            is_terminating(new)
            or VOLUME_PROTECTION not in (get(new, "metadata", "finalizers", default=NOTHING))
        ):
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Add or remove the finalizer of one volume."""
        volume = self.volumes.get(key)
        if volume is not None:
            bound = rules.get_storage_phase(volume) == "Bound"
            ref = get(volume, "spec", "claimRef", default=EMPTY)
            claim = Subject("PersistentVolumeClaim", f"{ref.get('namespace')}/{ref.get('name')}")
            _sync_finalizer(self, volume, VOLUME_PROTECTION, [claim] if bound else [])
