"""Write a pod's status to the API server, one request at a time. The latest status wins.

Upstream: pkg/kubelet/status/status_manager.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from kubelab.api.helpers.origins import find_recovery_event, find_write_after
from kubelab.api.objects import EMPTY, Arr, Obj, freeze, get, name_of, namespace_of
from kubelab.api.rest import Response
from kubelab.node.kubelet.pod.resize import CONDITION_TYPES
from kubelab.node.kubelet.status.inherited import merge_with_imported
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

RETRY_SECONDS = 10.0
# Fields that must be cleared explicitly when they no longer apply.
CLEARABLE_FIELDS = ("reason", "message")


class StatusWriter:
    """Tracks one pod's latest status and any write that is in flight."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.status: Obj = EMPTY
        self.sent: Obj = EMPTY
        self.busy = False
        self.stale = False
        # The event that caused the next write.
        self.cause: int | None = None
        # The decisions that explain the next status that is computed, and the latest one.
        self.next_decision: Obj | None = None
        self.decision: Obj | None = None
        # In a large cluster, a pod's first status is deferred and written with the second. In the
        # meantime, `first` stores the status that preceded it.
        self.waits = worker.kubelet.shares_informers
        self.first: Obj | None = None
        # For an adopted pod, the kubelet's own initial status and the imported one.
        self.taken: tuple[Obj, Obj] | None = None

    def adopt_imported_status(self, own: Obj) -> None:
        """Keep the imported status until the computed one differs from `own`."""
        self.taken = (own, self.status)

    def write(self, status: Obj) -> None:
        """Set the pod's status, and send it if it has changed."""
        worker, first = self.worker, self.first
        decision, self.next_decision = self.next_decision or worker.ending.decision, None
        status = merge_with_imported(status, *self.taken) if self.taken is not None else status
        if (status == self.status and first is None) or worker.ending.object_gone:
            return
        before, self.status = self.status if first is None else first, status
        worker.kubelet.note(pod=worker.key, status=_summarize(status))
        self.decision = decision or (self.decision if self.stale else None)
        waits, self.waits, self.first = self.waits, False, None
        if waits and status["phase"] == "Pending":
            self.first = before
            return
        if not before or self.busy:
            self.sent = before if not self.busy else self.sent
        if self.busy:
            self.stale, self.cause = True, worker.kubelet.world.current
            return
        self._patch_status(before)

    def reconcile(self, pod: Obj) -> None:
        """Resend the status if another writer changed the conditions, as during a node outage."""
        held_back = self.busy or self.first is not None
        if held_back or not self.status or self.worker.ending.object_gone:
            return
        existing = {
            row["type"]: row["status"] for row in get(pod, "status", "conditions", default=())
        }
        for row in get(self.status, "conditions", default=()):
            if existing.get(row["type"]) != row["status"]:
                kubelet = self.worker.kubelet
                kubelet.note(again=row["type"])
                self.decision = self.worker.decide("restore-pod-status", condition=row["type"])
                # If the node was partitioned, attribute the write to the network's recovery.
                written = find_write_after(kubelet.world, pod, 0)
                before = kubelet.because(find_recovery_event(kubelet.world, written))
                self._patch_status(self.status)
                kubelet.because(before)
                return

    def _patch_status(self, before: Obj) -> None:
        worker, status = self.worker, dict(self.status)
        uid = worker.kubelet.static.get_uid_in_api(worker)
        if not uid:
            # The static pod has no mirror yet. The full status is sent once it does.
            return
        self.busy, self.stale = True, False
        for field in CLEARABLE_FIELDS:
            if field in before and field not in status:
                status[field] = None
        old = [row["ip"] for row in get(before, "podIPs", default=())]
        new = [row["ip"] for row in status.get("podIPs") or ()]
        gone = [Obj({"$patch": "delete", "ip": ip}) for ip in old if ip not in new]
        if gone and new:
            status["podIPs"] = [*status["podIPs"], *gone]
        stored_conditions = get(worker.pod, "status", "conditions", default=())
        if "conditions" in status:
            earlier = (*get(before, "conditions", default=()), *stored_conditions)
            status["conditions"] = _clear_stale_fields(status["conditions"], earlier)
        existing = [row["type"] for row in stored_conditions]
        own = [row["type"] for row in status.get("conditions") or ()]
        obsolete = [type_ for type_ in CONDITION_TYPES if type_ in existing and type_ not in own]
        if obsolete:
            deleted = [Obj({"$patch": "delete", "type": type_}) for type_ in obsolete]
            status["conditions"] = [*status["conditions"], *deleted]
        foreign = [type_ for type_ in existing if type_ not in (*own, *obsolete)]
        status["$setElementOrder/conditions"] = Arr(
            [Obj(type=condition_type) for condition_type in (*foreign, *own)]
        )
        self.sent = self.status
        body = Obj(metadata=Obj(uid=uid), status=freeze(status))
        worker.kubelet.promote()
        worker.kubelet.patch(
            "v1/Pod",
            namespace_of(worker.pod),
            name_of(worker.pod),
            body,
            "status",
            reply="worker_answer",
            context=(worker.uid, "writer.on_status_written"),
            decision=self.decision
            or worker.kubelet.build_decision(Subject("Pod", worker.key), "report-pod-status"),
        )

    def on_status_written(self, response: Response) -> None:
        """Handle the result of a write, and send any newer status."""
        worker = self.worker
        self.busy = False
        if not response.ok and response.status not in (404, 409):
            worker.kubelet.after(
                RETRY_SECONDS, "worker_retry", worker.uid, "writer.retry", background=True
            )
            return
        if self.stale:
            before = worker.kubelet.because(self.cause)
            self._patch_status(self.sent)
            worker.kubelet.because(before)
            return
        if response.ok:
            self._reuse_stored(get(response.body, "status", default=EMPTY))
        worker.ending.on_final_status_written()

    def _reuse_stored(self, stored: Obj) -> None:
        """Save memory by reusing the API server's objects for the fields that are equal."""
        current = self.status
        self.status = Obj(
            {
                field: stored[field] if stored.get(field) == value else value
                for field, value in current.items()
            }
        )
        if self.sent is current:
            self.sent = self.status
        if self.worker.status_before is current:
            self.worker.status_before = self.status

    def send_full_status(self) -> None:
        """Send the full status to a new mirror pod."""
        if self.status and not self.busy:
            self._patch_status(EMPTY)

    def retry(self) -> None:
        """Retry a failed write."""
        if not self.busy:
            self._patch_status(self.sent)


def _clear_stale_fields(rows: Arr, earlier: Iterable[Obj]) -> Arr:
    """Add nulls to the conditions in a patch to clear reasons and messages that no longer apply."""
    gone: dict[str, dict[str, None]] = {}
    for old in earlier:
        for field in CLEARABLE_FIELDS:
            if field in old:
                gone.setdefault(old["type"], {})[field] = None
    if not gone:
        return rows
    return Arr(
        [
            Obj({**row, **{field: None for field in gone[row["type"]] if not row.get(field)}})
            if row["type"] in gone
            else row
            for row in rows
        ]
    )


def _summarize(status: Obj) -> Obj:
    """Summarize a status for the trace."""
    rows = get(status, "containerStatuses", default=())
    waiting = Obj(
        {
            row["name"]: row["state"]["waiting"].get("reason", "")
            for row in rows
            if "waiting" in row["state"]
        }
    )
    ready = [
        row["type"] for row in get(status, "conditions", default=()) if row["status"] == "True"
    ]
    out = {"phase": status.get("phase"), "true": Arr(ready)}
    if waiting:
        out["waiting"] = waiting
    ended = Obj(
        {
            row["name"]: row["state"]["terminated"].get("reason", "")
            for row in rows
            if "terminated" in row["state"]
        }
    )
    if ended:
        out["ended"] = ended
    return Obj(out)
