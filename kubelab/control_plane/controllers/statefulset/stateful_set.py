"""The StatefulSet controller: manage pods with stable names, in order.

Each sync walks the ordinals in ascending order and takes the first step that is needed: create the
claims, create the pod, or wait for it. With OrderedReady, nothing else happens until every lower
pod is running and ready. Excess pods are then deleted, from the highest ordinal down. Finally, pods
with an old revision are deleted from the highest ordinal down to the partition, up to
maxUnavailable at a time, and the first step recreates them. A terminating pod still holds its name,
so it is not replaced until it is gone.

Upstream: pkg/controller/statefulset/stateful_set_control.go.
"""

from __future__ import annotations

from collections.abc import Container
from typing import Any

from kubelab.api.client.controller import subject_of
from kubelab.api.objects import (
    Obj,
    freeze,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    owners_of,
    uid_of,
    with_,
)
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.statefulset.pods import (
    POD_NAME,
    build_claims,
    claim_owners,
    compute_revision_hash,
    get_desired_ordinals,
    get_first_ordinal,
    get_identity_labels,
    get_max_unavailable,
    get_ordinal,
    get_partition,
    get_pod_revision,
    has_stale_owner,
    has_unexpected_controller,
    is_available,
    is_healthy,
    is_parallel,
    is_rolling,
    is_running_and_ready,
    new_pod,
)
from kubelab.control_plane.controllers.util import controller_history
from kubelab.control_plane.controllers.util.controller_ref_manager import (
    claim_objects,
    list_orphans,
)
from kubelab.control_plane.controllers.util.pod_owners import PodOwners
from kubelab.control_plane.controllers.util.pods import (
    get_ns_until_available,
    get_pod_phase,
    is_terminal,
    is_terminating,
)
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import DecisionReason, Reason


class StatefulSetController(PodOwners):
    """Manages the pods of each StatefulSet."""

    name = "statefulset"
    subject_kind = "StatefulSet"
    account = "statefulset-controller"
    kind = "apps/v1/StatefulSet"

    def begin(self) -> None:
        self.watch_owners()
        self.revisions = self.watch_revisions()
        self.volumes = self.watch("v1/PersistentVolumeClaim")
        self.pods = self.watch_pods()

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the owner of a changed pod."""
        self.on_revision(old, new)

    def sync(self, key: str) -> None:
        """Take the next step for one StatefulSet, and update its status."""
        owner = self.sets.get(key)
        if owner is None:
            return
        selector = self.get_selector(owner)
        pods = self.pods.get_by_index("owner", uid_of(owner))
        prefix = f"{name_of(owner)}-"
        orphans = [
            pod
            for pod in list_orphans(self.pods, namespace_of(owner))
            if name_of(pod).startswith(prefix) and get_ordinal(pod) >= 0
        ]
        if selector.empty or claim_objects(self, owner, selector, pods, orphans):
            return
        revisions = self.revisions.get_by_index("owner", uid_of(owner))
        orphans = list_orphans(self.revisions, namespace_of(owner))
        if claim_objects(self, owner, selector, (), orphans):
            return
        update = controller_history.find_equal_revision(
            revisions, controller_history.build_revision_patch(owner)
        )
        if update is None:
            self._create_revision(owner, controller_history.get_max_revision(revisions) + 1)
            return
        if controller_history.renumber_revision(self, update, revisions):
            return
        by_name = {name_of(item): item for item in revisions}
        current = by_name.get(get(owner, "status", "currentRevision", default=""), update)
        pods_by_ordinal = {get_ordinal(pod): pod for pod in pods}
        desired = owner["spec"].get("replicas", 1)
        self.note(desired=desired, current=len(pods), act="—")
        # The pods that this sync deletes.
        self.deleted: list[str] = []
        if not is_terminating(owner):
            self._update_stateful_set(owner, pods_by_ordinal, current, update)
        # If the count selects the revision, it must drop before a deleted pod is created again.
        leaving = self.deleted if _is_counting_down(owner) else ()
        status = self.calculate_status(owner, pods, name_of(current), name_of(update), leaving)
        if status != owner.get("status"):
            self.report_status(with_(owner, ("status",), status))
        live = [get_pod_revision(pod) for pod in pods]
        controller_history.truncate_history(
            self, owner, revisions, [*live, name_of(current), name_of(update)]
        )

    def _create_revision(self, owner: Obj, number: int) -> None:
        hash_value = compute_revision_hash(owner, get(owner, "status", "collisionCount", default=0))
        labels = get(owner, "spec", "template", "metadata", "labels", default={})
        labels = {**labels, "controller.kubernetes.io/hash": hash_value}
        self.decide("save-revision", number=number)
        self.create(
            controller_history.new_controller_revision(owner, hash_value, labels, number, {}),
            "on_revision_created",
        )

    def on_revision_created(self, response: Response) -> bool:
        """Handle the creation of a ControllerRevision, which fails on a hash collision."""
        return controller_history.handle_name_collision(self, self.sets.get(self.key), response)

    def _update_stateful_set(
        self, owner: Obj, pods_by_ordinal: dict[int, Obj], current: Obj, update: Obj
    ) -> None:
        """Create, delete and update pods in the order that the pod management policy requires."""
        ordered = not is_parallel(owner)
        desired_ordinals = get_desired_ordinals(owner)
        for ordinal in desired_ordinals:
            if (
                not self._process_replica(
                    owner, pods_by_ordinal.get(ordinal), ordinal, current, update
                )
                and ordered
            ):
                return
        surplus = sorted(
            (number for number in pods_by_ordinal if number not in desired_ordinals), reverse=True
        )
        # A claim that is deleted with its pod must be owned by the pod before the pod is deleted.
        if [
            pod
            for pod in map(pods_by_ordinal.get, surplus)
            if pod and self._update_claim_owners(owner, pod, surplus=True)
        ]:
            return
        first_unhealthy = self._get_first_unhealthy_pod(owner, pods_by_ordinal)
        for number in surplus:
            pod = pods_by_ordinal[number]
            if is_terminating(pod):
                if ordered:
                    self.hold(Reason.ORDERED_REMOVAL, on=subject_of(pod))
                    self.decide("wait-for-pod-deletion", pod=name_of(pod))
                    return
                continue
            if (
                ordered
                and not is_available(owner, pod, self.process.now)
                and pod is not first_unhealthy
            ):
                self.hold(Reason.ORDERED, on=subject_of(first_unhealthy or pod))
                return
            self._delete_pod(pod, DecisionReason.DELETE_SURPLUS_STATEFUL_POD)
            if ordered:
                return
        if is_rolling(owner):
            self._rolling_update(owner, pods_by_ordinal, update)

    def _get_first_unhealthy_pod(self, owner: Obj, pods_by_ordinal: dict[int, Obj]) -> Obj | None:
        desired_ordinals = get_desired_ordinals(owner)
        for number in sorted(
            pods_by_ordinal, key=lambda number: (number not in desired_ordinals, number)
        ):
            if not is_healthy(owner, pods_by_ordinal[number], self.process.now):
                return pods_by_ordinal[number]
        return None

    def _process_replica(
        self, owner: Obj, pod: Obj | None, ordinal: int, current: Obj, update: Obj
    ) -> bool:
        """Ensure that the pod for an ordinal exists, and return whether it is available."""
        if pod is None:
            self._create_stateful_pod(owner, ordinal, current, update)
            return False
        if is_terminal(pod):
            if not is_terminating(pod):
                self.note(over=True)
                self._delete_pod(pod, "delete-terminated-stateful-pod")
            return False
        if is_terminating(pod):
            slot = f"name taken/{ordinal}"
            self.hold(Reason.NAME_TAKEN, on=subject_of(pod), slot=slot)
            self.decide("wait-for-pod-deletion", pod=name_of(pod))
            return False
        if get_pod_phase(pod) == "Pending":
            if not self._ensure_claims(owner, ordinal):
                return False
            self._warn_conflicting_controllers(owner, pod)
            self._update_claim_owners(owner, pod)
        wait = owner["spec"].get("minReadySeconds", 0)
        remaining_ns = (
            get_ns_until_available(pod, wait, self.process.now)
            if is_running_and_ready(pod)
            else None
        )
        if remaining_ns:
            self.enqueue_after(self.key, remaining_ns / SECOND)
            slot = f"minReadySeconds/{ordinal}"
            seconds = remaining_ns / SECOND
            self.hold(Reason.MIN_READY_SECONDS, seconds, seconds=wait, slot=slot)
        elif remaining_ns is None and not is_parallel(owner):
            self.hold(Reason.ORDERED, on=subject_of(pod))
        if remaining_ns != 0:
            self.decide(
                "wait-for-parallel-pod" if is_parallel(owner) else "wait-for-pod-in-order",
                pod=name_of(pod),
            )
        if get_pod_phase(pod) != "Pending" and (remaining_ns == 0 or is_parallel(owner)):
            self._update_stateful_pod(owner, pod)
        return remaining_ns == 0

    def _update_stateful_pod(self, owner: Obj, pod: Obj) -> None:
        """Restore a running pod's identity labels and the owners of its claims."""
        if labels_of(pod).get(POD_NAME) != name_of(pod):
            labels = {**labels_of(pod), **get_identity_labels(name_of(pod), get_ordinal(pod))}
            self.decide("fix-pod-labels", pod=name_of(pod))
            self.update(with_(pod, ("metadata", "labels"), labels), "on_pod_updated", name_of(pod))
        else:
            self._update_claim_owners(owner, pod, "on_pod_updated", name_of(pod))

    def on_pod_updated(self, response: Response, name: str) -> None:
        """Record an Event for an updated pod, and requeue the set."""
        owner = self.sets.get(self.key)
        if owner is not None:
            text = f"Update Pod {name} in StatefulSet {name_of(owner)}"
            self._record_pod_event(owner, "Update", text, response, "successful")
        self.enqueue(self.key)

    def _warn_conflicting_controllers(self, owner: Obj, pod: Obj) -> None:
        """Warn about claims whose other controller overrides the retention policy."""
        for desired in build_claims(owner, get_ordinal(pod)):
            existing = self.volumes.get(key_of(desired))
            if existing is not None and has_unexpected_controller(owner, pod, existing):
                text = (
                    f"PersistentVolumeClaim {name_of(existing)} has a conflicting OwnerReference "
                )
                text += "that acts as a manging controller, the retention policy is ignored for "
                self.recorder.event(owner, "Warning", "ConflictingController", text + "this claim")

    def _update_claim_owners(
        self,
        owner: Obj,
        pod: Obj,
        reply: str = "on_claim_owners_updated",
        *context: str,
        surplus: bool = False,
    ) -> bool:
        """Apply the retention policy to a pod's claims, and return whether any changed."""
        changed = []
        for desired in build_claims(owner, get_ordinal(pod)):
            existing = self.volumes.get(key_of(desired))
            if existing is None or is_terminating(existing):
                continue
            owners = claim_owners(owner, pod, existing, surplus=surplus)
            if owners != list(owners_of(existing)):
                changed.append(with_(existing, ("metadata", "ownerReferences"), owners))
        for number, existing in enumerate(changed, 1):
            # Report only one Event for all of a pod's claims.
            last = (reply, *context) if number == len(changed) else ("on_claim_owners_updated",)
            self.decide("change-claim-owners", claim=name_of(existing))
            self.update(existing, *last)
        return bool(changed)

    def on_claim_owners_updated(self, response: Response) -> None:
        """Requeue the set now that a claim's owners are updated."""
        self.enqueue(self.key)

    def _create_stateful_pod(self, owner: Obj, ordinal: int, current: Obj, update: Obj) -> None:
        """Create the claims for an ordinal, or its pod if the claims already exist."""
        if not self._ensure_claims(owner, ordinal, new=True):
            return
        name = f"{name_of(owner)}-{ordinal}"
        old = ordinal - get_first_ordinal(owner) < _count_old_ordinals(owner)
        revision = current if old else update
        template = get(revision, "data", "spec", "template")
        body = {name: value for name, value in template.items() if name != "$patch"}
        self.decide(DecisionReason.CREATE_STATEFUL_POD, pod=name)
        self.create(
            new_pod(owner, freeze(body), ordinal, name_of(revision)), "on_pod_created", name
        )

    def _ensure_claims(self, owner: Obj, ordinal: int, *, new: bool = False) -> bool:
        """Create a pod's missing claims, and return True if all of them are ready to use."""
        desired, name = build_claims(owner, ordinal), f"{name_of(owner)}-{ordinal}"
        existing = {key_of(item): self.volumes.get(key_of(item)) for item in desired}
        missing = [item for item in desired if existing[key_of(item)] is None]
        terminating = [
            item for item in existing.values() if item is not None and is_terminating(item)
        ]
        stale = [
            item
            for item in existing.values()
            if new and item and has_stale_owner(owner, name, item)
        ]
        if old := stale or (terminating if not missing else ()):
            slot = f"old claim/{ordinal}"
            self.hold(Reason.OLD_CLAIM, on=subject_of(old[0]), slot=slot, pod=name)
        if stale:
            self.decide("wait-for-old-claims", pod=name)
            self.retry()
        elif missing:
            self.decide(DecisionReason.CREATE_STATEFUL_CLAIMS, count=len(missing), pod=name)
            for item in missing:
                self.create(item, "on_claim_created", name_of(item), name)
        elif terminating:
            self.decide("wait-for-claim-deletion", claim=name_of(terminating[0]))
            if new:
                text = f"Create Pod {name} in StatefulSet {name_of(owner)} failed error: "
                text += f"pvc {name_of(terminating[0])} is being deleted"
                self.recorder.event(owner, "Warning", "FailedCreate", text)
            self.retry()
        else:
            return True
        return False

    def on_claim_created(self, response: Response, claim_name: str, pod: str) -> None:
        """Record an Event for a new claim, and requeue the set to create the pod."""
        owner = self.sets.get(self.key)
        if owner is None or response.status == 409:
            return
        link = "" if response.ok else "for "
        text = f"Create Claim {claim_name} {link}Pod {pod} in StatefulSet {name_of(owner)}"
        self._record_pod_event(owner, "Create", text, response, "success")
        if response.ok:
            self.enqueue(self.key)
            return
        text = f"Create Pod {pod} in StatefulSet {name_of(owner)} failed error: "
        text += f"failed to create PVC {claim_name}: {response.message}"
        self.recorder.event(owner, "Warning", "FailedCreate", text)

    def on_pod_created(self, response: Response, name: str) -> None:
        """Record an Event for a new pod. If another pod has the name, wait without reporting it."""
        owner = self.sets.get(self.key)
        if owner is not None and response.status != 409:
            text = f"Create Pod {name} in StatefulSet {name_of(owner)}"
            self._record_pod_event(owner, "Create", text, response, "successful")

    def _delete_pod(self, pod: Obj, reason: str) -> None:
        self.decide(reason, pod=name_of(pod))
        self.deleted.append(name_of(pod))
        self.delete("v1/Pod", namespace_of(pod), name_of(pod), "on_pod_deleted", name_of(pod))

    def on_pod_deleted(self, response: Response, name: str) -> None:
        """Record an Event for a deleted pod."""
        owner = self.sets.get(self.key)
        if owner is not None:
            text = f"Delete Pod {name} in StatefulSet {name_of(owner)}"
            self._record_pod_event(owner, "Delete", text, response, "successful")

    def _record_pod_event(
        self, owner: Obj, verb: str, text: str, response: Response, word: str
    ) -> None:
        if response.ok:
            self.recorder.event(owner, "Normal", f"Successful{verb}", f"{text} {word}")
        elif response.status != 404:
            failed = f"{text} failed error: {response.message}"
            self.recorder.event(owner, "Warning", f"Failed{verb}", failed)

    def _rolling_update(self, owner: Obj, pods_by_ordinal: dict[int, Obj], update: Obj) -> None:
        """Delete as many pods with an old revision as maxUnavailable allows, highest first."""
        ordinals, now = get_desired_ordinals(owner), self.process.now
        lowest = get_first_ordinal(owner) + get_partition(owner)
        pods = [pods_by_ordinal[one] for one in reversed(ordinals) if one in pods_by_ordinal]
        unavailable = [pod for pod in pods if not is_healthy(owner, pod, now)]
        limit = get_max_unavailable(owner)
        budget = limit - len(unavailable) - (len(ordinals) - len(pods))
        is_held = False
        for pod in pods:
            is_leaving = is_terminating(pod) or is_terminal(pod)
            if get_ordinal(pod) < lowest or get_pod_revision(pod) == name_of(update) or is_leaving:
                continue
            if not is_healthy(owner, pod, now):
                # Only a Parallel set gets here with such a pod, whose deletion disrupts nothing.
                self.note(updates=True)
                self._delete_pod(pod, "delete-unavailable-stateful-pod")
            elif budget > 0:
                budget -= 1
                self.note(updates=True)
                self._delete_pod(pod, "delete-old-stateful-pod")
            else:
                is_held = True
        unready = [pod for pod in unavailable if not is_running_and_ready(pod)]
        if is_held and unready:
            on, least = subject_of(unready[0]), len(ordinals) - limit
            if limit == 1:
                self.hold(Reason.ORDERED, on=on)
            else:
                self.hold(Reason.MAX_UNAVAILABLE, on=on, least=least, unavailable=limit)

    def calculate_status(
        self, owner: Obj, pods: list[Obj], current: str, update: str, leaving: Container[str] = ()
    ) -> Obj:
        """Calculate the status from the current pods. Those in `leaving` count as terminating."""
        now = self.process.now
        live_pods = [pod for pod in pods if not is_terminating(pod) and name_of(pod) not in leaving]
        counts = {
            "readyReplicas": sum(is_running_and_ready(pod) for pod in pods),
            "currentReplicas": sum(get_pod_revision(pod) == current for pod in live_pods),
            "updatedReplicas": sum(get_pod_revision(pod) == update for pod in live_pods),
        }
        full = counts["updatedReplicas"] == counts["readyReplicas"] == len(pods)
        if full and len(pods) == owner["spec"].get("replicas", 1):
            current, counts["currentReplicas"] = update, counts["updatedReplicas"]
        status: dict[str, Any] = {
            "observedGeneration": owner["metadata"].get("generation", 0),
            "replicas": len(pods),
            **{name: count for name, count in counts.items() if count},
            "currentRevision": current,
            "updateRevision": update,
            "collisionCount": get(owner, "status", "collisionCount", default=0),
            "availableReplicas": sum(is_available(owner, pod, now) for pod in pods),
        }
        return freeze(status)  # type: ignore[no-any-return]


def _is_counting_down(owner: Obj) -> bool:
    """Check whether a set rolls without a `rollingUpdate` block, and so without a partition."""
    return is_rolling(owner) and get(owner, "spec", "updateStrategy", "rollingUpdate") is None


def _count_old_ordinals(owner: Obj) -> int:
    """Return how many of the lowest ordinals are created with the current revision.

    Upstream: newVersionedStatefulSetPod.
    """
    if _is_counting_down(owner):
        return int(get(owner, "status", "currentReplicas", default=0))
    return get_partition(owner) if is_rolling(owner) else 0
