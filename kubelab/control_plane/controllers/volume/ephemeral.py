"""The ephemeral volume controller: create the claims for a pod's generic ephemeral volumes.

Each `ephemeral` volume gets a claim named `<pod>-<volume>`, built from the volume's template. The
pod owns the claim, so they are deleted together. If a claim with that name exists but has a
different owner, it is not used, and the pod must wait.

Upstream: pkg/controller/volume/ephemeral.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.helpers import volumes as rules
from kubelab.api.objects import NOTHING, Obj, freeze, get, key_of, name_of, namespace_of, uid_of
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.control_plane.controllers.volume.pod_claims import PODS_WITH_CLAIMS


class EphemeralVolumeController(Controller):
    """Creates the claims for ephemeral volumes."""

    name = "ephemeral-volume"
    subject_kind = "Pod"
    account = "ephemeral-volume-controller"

    def event_source(self) -> str:
        return "ephemeral_volume"

    def begin(self) -> None:
        self.pods = self.watch("v1/Pod", "on_pod", PODS_WITH_CLAIMS)
        self.claims = self.watch(rules.CLAIM)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a pod that has ephemeral volumes."""
        if new is None or is_terminating(new):
            return
        if any("ephemeral" in volume for volume in get(new, "spec", "volumes", default=NOTHING)):
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Create the missing claims of one pod."""
        pod = self.pods.get(key)
        if pod is None or is_terminating(pod):
            return
        for volume in get(pod, "spec", "volumes", default=NOTHING):
            if "ephemeral" in volume:
                self._handle_volume(pod, volume)

    def _handle_volume(self, pod: Obj, volume: Obj) -> None:
        name = f"{name_of(pod)}-{volume['name']}"
        claim = self.claims.get(f"{namespace_of(pod)}/{name}")
        if claim is None:
            self.note(desired=1, current=0)
            self.decide("create-ephemeral-claim", name=name)
            self.create(_build_claim(pod, volume, name), "on_claim_created", key_of(pod), name)
            return
        owners = get(claim, "metadata", "ownerReferences", default=NOTHING)
        if not any(owner["uid"] == uid_of(pod) for owner in owners):
            self.note(desired=1, current=0)
            self.decide("reject-foreign-claim")
            text = (
                f"PVC {namespace_of(pod)}/{name} was not created for pod {namespace_of(pod)}/"
                f"{name_of(pod)} (pod is not owner)"
            )
            self.recorder.event(pod, "Warning", "ConflictingPVC", text)

    def on_claim_created(self, response: Response, key: str, name: str) -> bool:
        """Handle the response to creating a claim."""
        pod = self.pods.get(key)
        if response.ok or pod is None or response.status == 409:
            return response.ok or pod is None
        text = f"ephemeral volume claim {name} could not be created: {response.message}"
        self.note(problem=text)
        return False


def _build_claim(pod: Obj, volume: Obj, name: str) -> Obj:
    template = volume["ephemeral"]["volumeClaimTemplate"]
    template_metadata = get(template, "metadata", default=Obj())
    metadata: dict[str, Any] = {
        "name": name,
        "namespace": namespace_of(pod),
        "ownerReferences": [
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "name": name_of(pod),
                "uid": uid_of(pod),
                "controller": True,
                "blockOwnerDeletion": True,
            }
        ],
    }
    for field in ("labels", "annotations"):
        if template_metadata.get(field):
            metadata[field] = template_metadata[field]
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": metadata,
            "spec": template["spec"],
        }
    )
