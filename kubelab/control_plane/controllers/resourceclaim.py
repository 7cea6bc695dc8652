"""The ResourceClaim controller: create claims from templates, reserve them and release them.

A pod that references a template gets its own claim, which it owns. The claim's name is written to
the pod's status for the scheduler and the kubelet. The scheduler reserves claims for the pods that
it places, and this controller does so for all other pods. When no pod uses a claim any longer, its
devices are deallocated, and a generated claim is deleted along with its pod.

Queue keys are `pod:namespace/name` and `claim:namespace/name`.

Upstream: pkg/controller/resourceclaim.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.client.informer import index_by_owner
from kubelab.api.helpers import devices
from kubelab.api.helpers.devices import CLAIM, FINALIZER, TEMPLATE, ClaimError
from kubelab.api.objects import (
    NOTHING,
    Arr,
    Obj,
    annotations_of,
    controller_of,
    freeze,
    get,
    key_of,
    merge_fields,
    name_of,
    namespace_of,
    uid_of,
    with_,
    without,
)
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.pods import is_active, is_terminal, is_terminating
from kubelab.control_plane.controllers.volume.pod_claims import PODS_WITH_CLAIMS
from kubelab.sim.host.cache import evict_oldest
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import Subject

POD_KEY_PREFIX, CLAIM_KEY_PREFIX = "pod:", "claim:"
# The annotation that records a generated claim's name in the pod spec.
POD_CLAIM_NAME_ANNOTATION = "resource.kubernetes.io/pod-claim-name"
# This leaves room for a hyphen and a five-character suffix in a generated name.
MAX_BASE_NAME_LENGTH = 57
# The number of deleted pods to cache. Others are looked up in the API server.
MAX_DELETED_PODS = 500


def is_pod_done(pod: Obj) -> bool:
    """Check whether a pod has finished or will never run."""
    return is_terminal(pod) or (is_terminating(pod) and not get(pod, "spec", "nodeName"))


def build_generate_name(pod: str, entry: str) -> str:
    """Return a claim's generateName, truncating both parts proportionally if it is too long."""
    base = f"{pod}-{entry}-"
    if len(base) <= MAX_BASE_NAME_LENGTH:
        return base
    kept = [part[: len(part) * MAX_BASE_NAME_LENGTH // len(base)] for part in (pod, entry)]
    return "-".join(kept)


class ResourceClaimController(Controller):
    """Creates, reserves and releases the ResourceClaims of pods."""

    name = "resourceclaim"
    account = "resource-claim-controller"

    def event_source(self) -> str:
        return "resource_claim"

    def begin(self) -> None:
        # The keys of the pods that use each claim, and the UIDs of pods known to be deleted.
        self.users: dict[str, dict[str, None]] = {}
        self.gone: dict[str, None] = {}
        self.claims = self.watch(CLAIM)
        self.claims.index("owner", index_by_owner)
        self.templates = self.watch(TEMPLATE)
        self.pods = self.watch("v1/Pod", "on_pod", PODS_WITH_CLAIMS)
        self.watch(CLAIM, "on_claim")

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Track the claims that a pod uses, and queue the pod or its claims if needed."""
        pod = new if new is not None else old
        if pod is None or not pod["spec"].get("resourceClaims"):
            return
        if new is None:
            self._remember_deleted_pod(uid_of(pod))
        for use in devices.list_resolved_claims(pod):
            claim = use.key(pod)
            if new is None:
                self.users.get(claim, {}).pop(key_of(pod), None)
            else:
                self.users.setdefault(claim, {})[key_of(pod)] = None
            if new is None or is_pod_done(pod):
                self.enqueue(CLAIM_KEY_PREFIX + claim)
        if new is not None and self._needs_work(new):
            self.enqueue(POD_KEY_PREFIX + key_of(new))

    def _remember_deleted_pod(self, uid: str) -> None:
        self.gone[uid] = None
        evict_oldest(self.gone, MAX_DELETED_PODS)

    def on_claim(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a changed claim and any of its pods that need work."""
        claim = new if new is not None else old
        assert claim is not None
        if new is not None:
            self.enqueue(CLAIM_KEY_PREFIX + key_of(new))
        owner = controller_of(claim)
        keys = dict(self.users.get(key_of(claim), {}))
        if owner is not None and owner["kind"] == "Pod":
            keys[f"{namespace_of(claim)}/{owner['name']}"] = None
        for key in keys:
            pod = self.pods.get(key)
            if pod is not None and self._needs_work(pod):
                self.enqueue(POD_KEY_PREFIX + key)

    def _needs_work(self, pod: Obj) -> bool:
        """Check whether any of a pod's claims must be created or reserved."""
        if not is_active(pod):
            return False
        for entry in pod["spec"]["resourceClaims"]:
            try:
                use = devices.resolve_claim(pod, entry)
            except ClaimError:
                return True
            if use is None:
                continue
            claim = self.claims.get(use.key(pod))
            if claim is None:
                if use.made:
                    return True
            elif get(pod, "spec", "nodeName") and self._needs_reservation(claim, pod):
                return True
        return False

    @staticmethod
    def _needs_reservation(claim: Obj, pod: Obj) -> bool:
        allocated = devices.get_allocation(claim) is not None
        return allocated and not devices.is_reserved(claim, pod) and devices.can_be_reserved(claim)

    def get_subject(self) -> Subject:
        prefix, _, key = self.key.partition(":")
        return Subject("Pod" if prefix == "pod" else "ResourceClaim", key)

    def sync(self, key: str) -> None:
        """Reconcile one pod or one claim."""
        if key.startswith(POD_KEY_PREFIX):
            pod = self.pods.get(key.removeprefix(POD_KEY_PREFIX))
            if pod is not None and is_active(pod):
                self._sync_pod(pod)
        else:
            claim = self.claims.get(key.removeprefix(CLAIM_KEY_PREFIX))
            if claim is not None:
                self._sync_claim(claim)

    def _sync_pod(self, pod: Obj) -> None:
        new_names: dict[str, str] = {}
        for entry in pod["spec"]["resourceClaims"]:
            claim_name = self._ensure_generated_claim(pod, entry)
            if claim_name is None:
                return
            if claim_name:
                new_names[entry["name"]] = claim_name
        if new_names:
            rows = [{"name": name, "resourceClaimName": claim} for name, claim in new_names.items()]
            self.decide("record-resource-claims", claims=", ".join(new_names.values()))
            self.patch(
                "v1/Pod",
                namespace_of(pod),
                name_of(pod),
                {"status": {"resourceClaimStatuses": rows}},
                subresource="status",
            )
            return
        if not get(pod, "spec", "nodeName"):
            # The scheduler reserves the claims of unscheduled pods.
            return
        for use in devices.list_resolved_claims(pod):
            claim = self.claims.get(use.key(pod))
            if claim is not None and self._needs_reservation(claim, pod):
                self.decide("reserve-resource-claim", name=name_of(claim))
                rows = [*devices.get_consumers(claim), devices.make_consumer_reference(pod)]
                self.update_status(with_(claim, ("status", "reservedFor"), Arr(rows)))

    def _ensure_generated_claim(self, pod: Obj, entry: Obj) -> str | None:
        """Find or create the claim for a template, and return the name to add to the pod's status.

        Return "" if there is nothing to add, or None if the claim is being created or cannot be.
        """
        template = entry.get("resourceClaimTemplateName")
        if not template:
            return ""
        try:
            use = devices.resolve_claim(pod, entry)
            if use is None:
                return ""
            existing = self.claims.get(use.key(pod))
            if existing is not None:
                devices.check_owner(pod, existing)
                return ""
        except ClaimError:
            # The claim does not exist yet or has another owner, so the pod needs a new one.
            pass
        for claim in self.claims.get_by_index("owner", uid_of(pod)):
            if annotations_of(claim).get(POD_CLAIM_NAME_ANNOTATION) == entry["name"]:
                return name_of(claim)
        source = self.templates.get(f"{namespace_of(pod)}/{template}")
        if source is None:
            text = (
                f'resource claim template "{template}": '
                f'resourceclaimtemplate.resource.k8s.io "{template}" not found'
            )
            self._report_creation_failure(pod, entry, text)
            self.retry()
            return None
        self.decide(DecisionReason.CREATE_RESOURCE_CLAIM, template=template)
        self.create(
            _build_claim(pod, entry["name"], source), "on_claim_created", key_of(pod), entry
        )
        return None

    def _report_creation_failure(self, pod: Obj, entry: Obj, why: str) -> None:
        text = f"PodResourceClaim {entry['name']}: {why}"
        self.note(problem=text)
        self.recorder.event(pod, "Warning", "FailedResourceClaimCreation", text)

    def on_claim_created(self, response: Response, key: str, entry: Obj) -> bool:
        """Report a failed creation. On success, the claim's watch event triggers the next step."""
        pod = self.pods.get(key)
        if not response.ok and pod is not None:
            self._report_creation_failure(pod, entry, f"create ResourceClaim : {response.message}")
        return response.ok or pod is None

    def _sync_claim(self, claim: Obj) -> None:
        valid = []
        for reservation in devices.get_consumers(claim):
            in_use = self._is_used(claim, reservation)
            if in_use is None:
                return
            valid += [reservation] if in_use else []
        if len(valid) < len(devices.get_consumers(claim)):
            self.decide("release-resource-claim" if valid else "free-devices")
            status = without(claim["status"], ("reservedFor",))
            if valid:
                status = merge_fields(status, reservedFor=Arr(valid))
            elif FINALIZER in get(claim, "metadata", "finalizers", default=NOTHING):
                status = without(without(status, ("allocation",)), ("devices",))
            self.update_status(merge_fields(claim, status=status), "on_claim_released")
            return
        if not valid and get(claim, "metadata", "deletionTimestamp"):
            if devices.get_allocation(claim) is not None:
                status = without(without(claim["status"], ("allocation",)), ("devices",))
                self.decide("free-devices")
                self.update_status(merge_fields(claim, status=status), "on_claim_released")
                return
            self._remove_finalizer(claim)
        if not valid:
            self._delete_if_unused(claim)

    def _is_used(self, claim: Obj, reservation: Obj) -> bool | None:
        """Check whether a pod still needs a claim. Return None while the pod is being fetched."""
        if reservation["uid"] in self.gone:
            return False
        pod = self.pods.get(f"{namespace_of(claim)}/{reservation['name']}")
        if pod is None:
            # The pod may just be missing from the cache.
            self.process.get(
                "v1/Pod",
                namespace_of(claim),
                reservation["name"],
                **self._track_request("on_pod_fetched", (key_of(claim), reservation["uid"])),
            )
            return None
        return uid_of(pod) == reservation["uid"] and not is_pod_done(pod)

    def on_pod_fetched(self, response: Response, key: str, uid: str) -> bool:
        """Requeue the claim if the API server confirms that its pod no longer exists."""
        if response.status == 404 or (response.ok and uid_of(response.body) != uid):
            self._remember_deleted_pod(uid)
            self.enqueue(CLAIM_KEY_PREFIX + key)
        return response.ok

    def on_claim_released(self, response: Response) -> None:
        """Remove a claim's finalizer if the update deallocated its devices."""
        if response.ok and devices.get_allocation(response.body) is None:
            self._remove_finalizer(response.body)

    def _remove_finalizer(self, claim: Obj) -> None:
        finalizers = get(claim, "metadata", "finalizers", default=NOTHING)
        if FINALIZER in finalizers:
            remaining = Arr([name for name in finalizers if name != FINALIZER])
            self.update(with_(claim, ("metadata", "finalizers"), remaining))

    def _delete_if_unused(self, claim: Obj) -> None:
        """Delete a generated claim whose pod has finished or will never run."""
        owner = controller_of(claim)
        if owner is None or owner["kind"] != "Pod" or is_terminating(claim):
            return
        pod = self.pods.get(f"{namespace_of(claim)}/{owner['name']}")
        if pod is not None and (uid_of(pod) != owner["uid"] or is_pod_done(pod)):
            self.decide("delete-resource-claim")
            self.delete(CLAIM, namespace_of(claim), name_of(claim))


def _build_claim(pod: Obj, entry: str, template: Obj) -> Obj:
    """Build a claim from a template, owned by the pod."""
    template_metadata = get(template, "spec", "metadata", default=Obj())
    metadata: dict[str, Any] = {
        "generateName": build_generate_name(name_of(pod), entry),
        "namespace": namespace_of(pod),
        "annotations": {
            **(template_metadata.get("annotations") or {}),
            POD_CLAIM_NAME_ANNOTATION: entry,
        },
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
    if template_metadata.get("labels"):
        metadata["labels"] = template_metadata["labels"]
    claim: Obj = freeze(
        {
            "apiVersion": "resource.k8s.io/v1",
            "kind": "ResourceClaim",
            "metadata": metadata,
            "spec": template["spec"]["spec"],
        }
    )
    return claim
