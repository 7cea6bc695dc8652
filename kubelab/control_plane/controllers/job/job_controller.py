"""The Job controller: run pods to completion and count each one exactly once.

The number of active pods is limited by parallelism and by the remaining completions. Each sync
first decides whether the Job has finished (`completion.py`), and if so deletes its active pods.
Otherwise it deletes excess pods or creates missing ones, subject to the backoff in
`retry_delay.py`.

Finished pods are then counted in three steps. Their UIDs are added to
`status.uncountedTerminatedPods`, their finalizers are removed, and finally the counters are
incremented and the UIDs cleared. A crash between any two steps neither loses a pod nor counts it
twice. The last write also marks the Job as finished once none of its pods remain.

Upstream: pkg/controller/job/job_controller.go. Gang scheduling is not simulated.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.client.informer import index_by_owner
from kubelab.api.client.workqueue import RetryPolicy
from kubelab.api.helpers.status_conditions import is_condition_true, is_ready
from kubelab.api.objects import (
    Obj,
    controller_of,
    freeze,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
    with_,
)
from kubelab.api.rest import MERGE_PATCH, Response
from kubelab.api.selectors import compile_selector
from kubelab.control_plane.controllers.job.backoff_limit import (
    get_index_failure_count,
    has_backoff_limit_per_index,
)
from kubelab.control_plane.controllers.job.completion import (
    COMPLETED,
    FINALIZER,
    JobOutcome,
    PodTally,
    describe_failure,
    evaluate_job,
    format_indexes,
    get_active_pods_for_removal,
    get_completion_index,
    get_desired_pods,
    get_pending_indexes,
    has_failed,
    has_valid_index,
    is_complete,
    is_finished,
    is_indexed,
    is_managed_externally,
    is_tracked,
    new_job_condition,
    replaces_failed_only,
    tally_pods,
)
from kubelab.control_plane.controllers.job.pod_failure_policy import is_failure_counted
from kubelab.control_plane.controllers.job.pods import build_indexed_pod, build_job_pod
from kubelab.control_plane.controllers.job.retry_delay import (
    Backoff,
    get_remaining_seconds_for_index,
)
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.controller_ref_manager import (
    claim_objects,
    index_owners,
    list_orphans,
    make_ownership_filter,
)
from kubelab.control_plane.controllers.util.pod_batches import BURST, PodBatch, PodBatches
from kubelab.control_plane.controllers.util.pods import (
    PodCounts,
    get_pod_phase,
    is_active,
    is_terminating,
)
from kubelab.sim.records.reason_names import DecisionReason, Reason

BATCH_SECONDS = 1
SUSPENDED = ("JobSuspended", "Job suspended")
RESUMED = ("JobResumed", "Job resumed")


class SyncState(NamedTuple):
    """The state of one sync, kept until its last write."""

    job: Obj
    tally: PodTally
    ending: JobOutcome | None
    deleted: tuple[Obj, ...] = ()
    # The number of pods whose finalizer has yet to be removed.
    held: int = 0
    terminating: int = 0


class JobController(PodBatches):
    """Runs Jobs to completion."""

    name = "job"
    subject_kind = "Job"
    account = "job-controller"
    retries = RetryPolicy(1, 60)

    def begin(self) -> None:
        self.counts = PodCounts()
        self.by_uid: dict[str, str] = {}
        self.sync_states: dict[str, SyncState] = {}
        self.backoffs: dict[str, Backoff] = {}
        self.jobs = self.watch("batch/v1/Job", "on_job")
        self.pods = self.watch("v1/Pod", "on_pod", make_ownership_filter("Job"))
        index_owners(self.pods)

    def on_job(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a Job immediately if its spec changed, or after the batch period otherwise."""
        if new is None:
            assert old is not None
            self.by_uid.pop(uid_of(old), None)
            self.enqueue(key_of(old))
            return
        self.by_uid[uid_of(new)] = key_of(new)
        if old is None or old["metadata"].get("generation") != new["metadata"].get("generation"):
            self.enqueue(key_of(new))
        elif not is_finished(new):
            self.enqueue_after(key_of(new), BATCH_SECONDS)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the Job of a changed pod after the batch period."""
        moved = self.counts.apply_change(old, new)
        if old is not None and new is not None and old.get("status") != new.get("status"):
            # In-place restarts also count toward the backoff limit.
            moved = tuple(dict.fromkeys((*moved, index_by_owner(new))))
        for uid in moved:
            if uid in self.by_uid:
                self.enqueue_after(self.by_uid[uid], BATCH_SECONDS)
        owner = index_by_owner(new) if new is not None else ""
        if new is not None and owner not in self.by_uid and is_tracked(new):
            # Without a Job, the pod's finalizer must be removed, because nothing will count it.
            if owner or get(new, "metadata", "deletionTimestamp"):
                name = get(new, "metadata", "labels", "job-name", default="")
                self.enqueue(f"{namespace_of(new)}/{name}")
        if new is None or controller_of(new) is not None:
            return
        if old is None or labels_of(old) != labels_of(new) or controller_of(old) is not None:
            for job in self.jobs.list(namespace_of(new)):
                if compile_selector(job["spec"].get("selector")).matches(labels_of(new)):
                    self.enqueue_after(key_of(job), BATCH_SECONDS)

    def awaits(self, key: str) -> bool:
        job = self.jobs.get(key)
        if job is None or is_finished(job):
            return False
        return not any(map(is_active, self.pods.get_by_index("owner", uid_of(job))))

    def sync(self, key: str) -> None:
        """Evaluate one Job, then create or delete pods. `finish` does the counting afterward."""
        job = self.jobs.get(key)
        if job is None or is_finished(job):
            self.backoffs.pop(key, None)
            self.sync_states.pop(key, None)
            self._release_orphaned_pods(key)
            return
        if is_managed_externally(job):
            self.decide("ignore-job", manager=job["spec"]["managedBy"])
            return
        pods = self.pods.get_by_index("owner", uid_of(job))
        orphans = list_orphans(self.pods, namespace_of(job))
        selector = compile_selector(job["spec"].get("selector"))
        if claim_objects(self, job, selector, pods, orphans, finalizer=FINALIZER):
            return
        tally = tally_pods(job, pods)
        ending, seconds = evaluate_job(job, tally, self.process.now)
        if seconds is not None:
            self.enqueue_after(key, seconds)
            limit = job["spec"]["activeDeadlineSeconds"]
            self.hold(Reason.JOB_DEADLINE, seconds, seconds=limit)
        self.note(
            desired=get_desired_pods(job, tally),
            current=len(tally.active),
            act="—",
            succeeded=tally.succeeded,
            failed=tally.failed,
        )
        create: list[Obj] = []
        delete: list[Obj] = []
        if ending is not None:
            delete = list(tally.active)
            self.note(desired=0, why=ending.reason)
        elif job["spec"].get("suspend"):
            delete = list(tally.active)
            self.note(desired=0)
            self.hold(Reason.SUSPENDED)
        elif not is_terminating(job):
            delete = get_active_pods_for_removal(job, tally, self.process.now)[:BURST]
            create = self._pods_to_create(job, tally) if not delete else []
            create = create[: self.reserve_creations(len(create))]
        if create:
            self.decide(DecisionReason.CREATE_JOB_PODS, count=len(create))
        elif delete:
            self.decide(
                "delete-pods-of-ending-job" if ending else DecisionReason.DELETE_JOB_PODS,
                count=len(delete),
            )
        self.sync_states[key] = SyncState(job, tally, ending, tuple(delete))
        self.start(job, create, delete)

    def _pods_to_create(self, job: Obj, tally: PodTally) -> list[Obj]:
        """Return the pods to create now, or requeue the key if they must wait for a backoff."""
        count = get_desired_pods(job, tally) - len(tally.active)
        if replaces_failed_only(job):
            count -= tally.terminating
        if count <= 0:
            return []
        now, per_index = self.process.now, has_backoff_limit_per_index(job)
        backoff = self.backoffs.get(self.key, Backoff()).with_finished_pods(tally)
        wait = 0.0 if per_index else backoff.get_remaining_seconds(now)
        failures = backoff.failures
        indexes = get_pending_indexes(job, tally)[: min(count, BURST)] if is_indexed(job) else []
        if per_index:
            before = {get_completion_index(pod): pod for pod in tally.kept}
            waits = {
                index: get_remaining_seconds_for_index(before.get(index), now) for index in indexes
            }
            indexes = [index for index in indexes if not waits[index]]
            wait = min(waits.values(), default=0.0) if not indexes else 0.0
            if wait:
                failures = get_index_failure_count(before[min(waits, key=waits.__getitem__)]) + 1
        if wait:
            self.decide("back-off-job", seconds=round(wait))
            self.enqueue_after(self.key, max(wait, BATCH_SECONDS))
            self.hold(Reason.JOB_BACK_OFF, max(wait, BATCH_SECONDS), failed=failures)
            return []
        if not is_indexed(job):
            return [build_job_pod(job)] * min(count, BURST)
        return [build_indexed_pod(job, tally, index) for index in indexes]

    def drop(self, pod: Obj) -> None:
        """Delete a pod.

        If the Job continues, remove the finalizer first so the pod is not counted.
        """
        if self.sync_states[self.key].ending is None and is_tracked(pod):
            self._remove_finalizer(pod, "on_finalizer_removed", pod)
        else:
            super().drop(pod)

    def on_finalizer_removed(self, response: Response, pod: Obj) -> None:
        """Delete a pod now that its finalizer has been removed."""
        super().drop(pod)

    def finish(self, batch: PodBatch) -> None:
        """Record the finished pods and the Job's state before removing any finalizers."""
        state, job = self.sync_states.pop(self.key), self.jobs.get(self.key)
        if job is None or uid_of(job) != uid_of(state.job):
            return
        tally, ending = state.tally, state.ending
        active = len(tally.active) + batch.balance
        if ending is not None and active:
            ending = None
        elif ending is None and is_complete(job, tally, active):
            ending = COMPLETED
        deleted_count = len(state.deleted) if batch.balance < 0 else 0
        status: dict[str, Any] = dict(job.get("status") or {})
        self._sync_suspension(job, status, resumes=ending is None and not is_terminating(job))
        status |= {
            "active": active,
            "terminating": tally.terminating + deleted_count,
            "ready": tally.ready - (sum(map(is_ready, state.deleted)) if deleted_count else 0),
        }
        leaving = [pod for pod in tally.pods if self._can_remove_finalizer(job, tally, pod, ending)]
        self._record_finished_pods(job, status, tally, leaving, ending)
        if ending is not None:
            first = "SuccessCriteriaMet" if ending.success else "FailureTarget"
            job_conditions = list(status.get("conditions") or ())
            if conditions.find_condition(job_conditions, first) is None:
                job_conditions.append(
                    Obj(new_job_condition(first, ending.reason, ending.message, self._now))
                )
            status["conditions"] = job_conditions
        state = state._replace(ending=ending, held=len(leaving), terminating=status["terminating"])
        self.sync_states[self.key] = state._replace(deleted=tuple(leaving))
        written = _omit_empty_fields(status)
        if written == job.get("status"):
            self._remove_finalizers(job)
        else:
            self.report_status(with_(job, ("status",), written), "on_status_recorded")

    def _sync_suspension(self, job: Obj, status: dict[str, Any], *, resumes: bool) -> None:
        """Update startTime and the Suspended condition."""
        suspended = bool(job["spec"].get("suspend"))
        status.setdefault("uncountedTerminatedPods", {})
        if not suspended:
            status.setdefault("startTime", self._now)
        if not resumes or suspended == is_condition_true(job, "Suspended"):
            return
        reason, text = SUSPENDED if suspended else RESUMED
        new = {**new_job_condition("Suspended", reason, text, self._now), "status": str(suspended)}
        status["conditions"] = conditions.replace_condition(
            list(conditions.get_conditions(job)), new
        )
        if suspended:
            # The deadline does not run while the Job is suspended, and restarts when it resumes.
            status.pop("startTime", None)
        else:
            status["startTime"] = self._now
        self.recorder.event(job, "Normal", reason.removeprefix("Job"), text)

    @property
    def _now(self) -> str:
        return self.process.timestamp

    @staticmethod
    def _can_remove_finalizer(
        job: Obj, tally: PodTally, pod: Obj, ending: JobOutcome | None
    ) -> bool:
        """Check whether a pod's finalizer can be removed once the pod has been recorded."""
        if not is_tracked(pod):
            return False
        if is_terminating(job) or ending is not None or get_pod_phase(pod) == "Succeeded":
            return True
        return has_failed(job, pod) and pod not in tally.kept

    def _record_finished_pods(
        self,
        job: Obj,
        status: dict[str, Any],
        tally: PodTally,
        leaving: list[Obj],
        ending: JobOutcome | None,
    ) -> None:
        """Record finished pods as uncounted.

        If the Job is failing, all remaining pods count as failed.
        """
        self._flush_uncounted_pods(status, [pod for pod in tally.pods if is_tracked(pod)])
        uncounted = {name: list(uids) for name, uids in status["uncountedTerminatedPods"].items()}
        recorded = {uid for uids in uncounted.values() for uid in uids}
        failing = ending is not None and not ending.success
        for pod in leaving:
            if uid_of(pod) in recorded or not has_valid_index(job, pod):
                continue
            if get_pod_phase(pod) == "Succeeded":
                if not is_indexed(job):
                    uncounted.setdefault("succeeded", []).append(uid_of(pod))
            elif (has_failed(job, pod) or failing) and is_failure_counted(job, pod):
                uncounted.setdefault("failed", []).append(uid_of(pod))
        status["uncountedTerminatedPods"] = uncounted
        if is_indexed(job):
            status |= {"succeeded": len(tally.done), "completedIndexes": format_indexes(tally.done)}
        if has_backoff_limit_per_index(job):
            status["failedIndexes"] = format_indexes(tally.lost)

    @staticmethod
    def _flush_uncounted_pods(status: dict[str, Any], tracked: list[Obj]) -> bool:
        """Count the recorded pods that have no finalizer, and return whether there were any."""
        tracked_uids = {uid_of(pod) for pod in tracked}
        before = status["uncountedTerminatedPods"]
        after = {
            name: [uid for uid in uids if uid in tracked_uids] for name, uids in before.items()
        }
        for name, uids in before.items():
            status[name] = status.get(name, 0) + len(uids) - len(after[name])
        status["uncountedTerminatedPods"] = {name: uids for name, uids in after.items() if uids}
        return bool(after != before)

    def on_status_recorded(self, response: Response) -> None:
        """Remove the finalizers of the finished pods now that the status records them."""
        if response.ok:
            state = self.sync_states[self.key]
            backoff = self.backoffs.get(self.key, Backoff()).with_finished_pods(state.tally)
            self.backoffs[self.key] = backoff
            self._remove_finalizers(response.body)

    def _remove_finalizers(self, job: Obj) -> None:
        state = self.sync_states[self.key] = self.sync_states[self.key]._replace(job=job)
        for pod in state.deleted:
            self._remove_finalizer(pod, "on_pods_released")
        if not state.deleted:
            self._write_final_status(state)

    def _remove_finalizer(self, pod: Obj, reply: str = "", *context: Any) -> None:
        """Remove the tracking finalizer from a pod."""
        remaining = [name for name in pod["metadata"]["finalizers"] if name != FINALIZER]
        patch = {"metadata": {"uid": uid_of(pod), "finalizers": remaining or None}}
        namespace, name = namespace_of(pod), name_of(pod)
        decision = self.build_decision("release-job-pod", pod=name)
        self.patch(
            "v1/Pod", namespace, name, patch, reply, *context, style=MERGE_PATCH, decision=decision
        )

    def on_pods_released(self, response: Response) -> None:
        """Update the counters once the last finalizer has been removed."""
        state = self.sync_states[self.key] = self.sync_states[self.key]._replace(
            held=self.sync_states[self.key].held - 1
        )
        if not state.held:
            self._write_final_status(state)

    def _write_final_status(self, state: SyncState) -> None:
        """Increment the counters, and mark the Job as finished if no pods remain."""
        status: dict[str, Any] = dict(state.job["status"])
        flushed, ending = self._flush_uncounted_pods(status, []), state.ending
        if ending is not None and not state.terminating:
            type_ = "Complete" if ending.success else "Failed"
            last = new_job_condition(type_, ending.reason, ending.message, self._now)
            status["conditions"] = [*status["conditions"], Obj(last)]
            if ending.success:
                status["completionTime"] = self._now
            done = status.get("succeeded", 0)
            self.note(why=ending.message, succeeded=done)
            if ending.success:
                self.decide(
                    DecisionReason.COMPLETE_JOB if done else DecisionReason.COMPLETE_EMPTY_JOB
                )
            else:
                self.decide(
                    DecisionReason.FAIL_JOB, rule=describe_failure(state.job["spec"], ending)
                )
        elif not flushed:
            return
        else:
            ending = None
        self.update_status(
            with_(state.job, ("status",), _omit_empty_fields(status)),
            "on_final_status_written",
            ending,
            decision=None if ending else self.build_decision(DecisionReason.REPORT_STATUS),
        )

    def on_final_status_written(self, response: Response, ending: JobOutcome | None) -> None:
        """Record Events if the final status update finished the Job."""
        job = response.body
        if not response.ok or ending is None:
            return
        if not ending.success:
            self.recorder.event(job, "Warning", ending.reason, ending.message)
            return
        if job["status"].get("succeeded", 0) > job["spec"].get("completions", 1 << 31):
            text = "Too many succeeded pods running after completion count reached"
            self.recorder.event(job, "Warning", "TooManySucceededPods", text)
        self.recorder.event(job, "Normal", "Completed", "Job completed")

    def _release_orphaned_pods(self, key: str) -> None:
        """Remove the finalizers from the pods of a finished or deleted Job."""
        job = self.jobs.get(key)
        for pod in self.pods.list(key.partition("/")[0]):
            belongs_to_job = (
                get(pod, "metadata", "labels", "job-name", default="") == key.partition("/")[2]
            )
            if (
                belongs_to_job
                and is_tracked(pod)
                and (job is not None or index_by_owner(pod) not in self.by_uid)
            ):
                self._remove_finalizer(pod)


def _omit_empty_fields(status: dict[str, Any]) -> Obj:
    """Drop the status fields that are omitted when empty."""
    optional = ("active", "succeeded", "failed", "completedIndexes")
    return freeze(  # type: ignore[no-any-return]
        {name: value for name, value in status.items() if value or name not in optional}
    )
