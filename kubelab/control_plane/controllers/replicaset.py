"""The ReplicaSet controller: keep `spec.replicas` pods running. Read this controller first.

When a ReplicaSet or one of its pods changes, the ReplicaSet's key is queued. `sync` counts the
active pods (those that are neither finished nor terminating), compares the count with the desired
replicas, and creates or deletes the difference (`util/pod_batches.py`). `util/scale_down_order.py`
decides which pods are deleted first. When those requests have completed, the controller writes the
status. It syncs the ReplicaSet again only after its caches show all of these changes.

Upstream: pkg/controller/replicaset/replica_set.go. The same code also runs ReplicationControllers,
through an adapter upstream and through a subclass here.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.informer import index_by_owner
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import (
    NOTHING,
    Obj,
    controller_of,
    freeze,
    get,
    key_of,
    namespace_of,
    uid_of,
    with_,
)
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.controller_ref_manager import (
    claim_objects,
    index_owners,
    list_orphans,
)
from kubelab.control_plane.controllers.util.pod_batches import BURST, Failure, PodBatch, PodBatches
from kubelab.control_plane.controllers.util.pod_owners import PodOwners
from kubelab.control_plane.controllers.util.pods import (
    READY,
    TERMINATING,
    UNREADY,
    PodCounts,
    get_ns_until_available,
    is_active,
    is_terminating,
    pod_from_template,
)
from kubelab.control_plane.controllers.util.scale_down_order import sort_for_deletion
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import DecisionReason, Reason


class ReplicaSetController(PodOwners, PodBatches):
    """Maintains the desired number of pods for each ReplicaSet."""

    name = "replicaset"
    subject_kind = "ReplicaSet"
    account = "replicaset-controller"
    kind = "apps/v1/ReplicaSet"

    def begin(self) -> None:
        self.counts = PodCounts()
        self.watch_owners()
        index_owners(self.sets)
        self.pods = self.watch_pods()

    def on_set(self, old: Obj | None, new: Obj | None) -> None:
        super().on_set(old, new)
        if new is None:
            self.batches.pop(key_of(old), None)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the owner of a pod whose change affects its counts."""
        moved = self.counts.apply_change(old, new)
        for uid in moved:
            if uid in self.by_uid:
                self.enqueue(self.by_uid[uid])
        if not moved and self.queue.failures and new is not None:
            # A change that affects no count only matters if the previous sync failed.
            key = self.by_uid.get(index_by_owner(new))
            if key in self.queue.failures:
                self.enqueue(key)

    def sync(self, key: str) -> None:
        """Create or delete pods to match the desired number of replicas."""
        owner = self.sets.get(key)
        if owner is None:
            return
        uid = uid_of(owner)
        selector = self.get_selector(owner)
        orphans = [pod for pod in list_orphans(self.pods, namespace_of(owner)) if is_active(pod)]
        has_mismatched_pods = any(
            not selector.matches(dict(sort.labels)) for sort in self.counts.get_counts(uid)
        )
        owned = self.pods.get_by_index("owner", uid) if has_mismatched_pods else ()
        if claim_objects(self, owner, selector, owned, orphans):
            return
        desired = owner["spec"].get("replicas", 1)
        current = self.counts.count(uid, READY, UNREADY)
        count = min(abs(desired - current), BURST) if not is_terminating(owner) else 0
        self.note(desired=desired, current=current, act="—")
        if count and desired > current:
            count = self.reserve_creations(count)
        if count:
            failure = get_condition(owner, "ReplicaFailure").get("reason")
            creation = (
                DecisionReason.CREATE_REFUSED_PODS
                if failure == "FailedCreate"
                else DecisionReason.CREATE_PODS
            )
            self.decide(creation if desired > current else DecisionReason.DELETE_PODS, count=count)
        if desired > current and count:
            pod = pod_from_template(owner["spec"]["template"], owner)
            self.start(owner, create=[pod] * count)
        else:
            self.start(owner, delete=self._get_pods_to_delete(owner, count) if count else ())

    def _get_pods_to_delete(self, owner: Obj, count: int) -> list[Obj]:
        """Choose `count` pods to delete."""
        pods = [pod for pod in self.pods.get_by_index("owner", uid_of(owner)) if is_active(pod)]
        return sort_for_deletion(pods, self._get_related_pods(owner, pods), self.process.now)[
            :count
        ]

    def _get_related_pods(self, owner: Obj, pods: list[Obj]) -> list[Obj]:
        """Return the active pods of all ReplicaSets that have the same owner as this one."""
        ref = controller_of(owner)
        if ref is None:
            return pods
        return [
            pod
            for other in self.sets.get_by_index("owner", ref["uid"])
            for pod in self.pods.get_by_index("owner", uid_of(other))
            if is_active(pod)
        ]

    def finish(self, batch: PodBatch) -> None:
        """Update the status after the creations and deletions have completed."""
        now = self.sets.get(self.key)
        if now is None or uid_of(now) != uid_of(batch.owner):
            return
        status = self.calculate_status(now, batch.failure)
        if status != now.get("status"):
            self.report_status(with_(now, ("status",), status))

    def calculate_status(self, owner: Obj, failure: Failure) -> Obj:
        """Calculate the status from the current pods."""
        counts = self.counts.get_counts(uid_of(owner))
        uid = uid_of(owner)
        template = set(get(owner, "spec", "template", "metadata", "labels", default={}).items())
        ready = self.counts.count(uid, READY)
        numbers = {
            "fullyLabeledReplicas": sum(
                count
                for sort, count in counts.items()
                if sort.state in (READY, UNREADY) and template.issubset(sort.labels)
            ),
            "readyReplicas": ready,
            "availableReplicas": self._count_available(owner, ready),
        }
        status: dict[str, Any] = {"replicas": self.counts.count(uid, READY, UNREADY)}
        status |= {name: count for name, count in numbers.items() if count}
        status |= self.build_terminating_status(self.counts.count(uid, TERMINATING))
        status["observedGeneration"] = owner["metadata"].get("generation", 0)
        set_conditions = list(get(owner, "status", "conditions", default=NOTHING))
        if failure[0] and conditions.find_condition(set_conditions, "ReplicaFailure") is None:
            set_conditions = conditions.set_condition(
                set_conditions,
                {
                    "type": "ReplicaFailure",
                    "status": "True",
                    "lastTransitionTime": self.process.timestamp,
                    "reason": failure[0],
                    "message": failure[1],
                },
            )
        elif not failure[0]:
            set_conditions = conditions.remove_condition(set_conditions, "ReplicaFailure")
        if set_conditions:
            status["conditions"] = set_conditions
        return freeze(status)  # type: ignore[no-any-return]

    def build_terminating_status(self, count: int) -> dict[str, int]:
        """Return the status field that counts terminating pods."""
        return {"terminatingReplicas": count}

    def _count_available(self, owner: Obj, ready: int) -> int:
        """Count the pods that have been ready for minReadySeconds, and requeue for the next one."""
        wait = owner["spec"].get("minReadySeconds", 0)
        if not wait:
            return ready
        now = self.process.now
        times = [
            get_ns_until_available(pod, wait, now)
            for pod in self.pods.get_by_index("owner", uid_of(owner))
            if is_active(pod)
        ]
        pending = [time for time in times if time]
        if pending:
            self.enqueue_after(self.key, min(pending) / SECOND)
            self.hold(Reason.MIN_READY_SECONDS, min(pending) / SECOND, seconds=wait)
        return times.count(0)
