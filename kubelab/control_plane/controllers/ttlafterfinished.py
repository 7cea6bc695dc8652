"""The TTL-after-finished controller: delete Jobs some time after they finish.

The garbage collector then deletes their pods. A Job that is unfinished or does not set
ttlSecondsAfterFinished is never touched.

Upstream: pkg/controller/ttlafterfinished.
"""

from __future__ import annotations

from kubelab.api.client.controller import Controller
from kubelab.api.objects import Obj, key_of, name_of, namespace_of, uid_of
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import DecisionReason, Reason


def get_job_finish_time(job: Obj) -> str | None:
    """Return the time when a Job completed or failed, or None if it has not finished."""
    for type_ in ("Complete", "Failed"):
        condition = conditions.find_condition(conditions.get_conditions(job), type_)
        if condition is not None and condition["status"] == "True":
            return str(condition["lastTransitionTime"])
    return None


class TTLAfterFinishedController(Controller):
    """Deletes finished Jobs when their TTL expires."""

    name = "ttl-after-finished"
    subject_kind = "Job"
    account = "ttl-after-finished-controller"

    def begin(self) -> None:
        self.jobs = self.watch("batch/v1/Job", "on_job")

    def on_job(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a finished Job that has a TTL."""
        if (
            new is not None
            and "ttlSecondsAfterFinished" in new["spec"]
            and get_job_finish_time(new)
        ):
            self.enqueue(key_of(new))

    def awaits(self, key: str) -> bool:
        job = self.jobs.get(key)
        return job is not None and get_job_finish_time(job) is not None

    def sync(self, key: str) -> None:
        """Delete a Job if its TTL has expired, or requeue it for that time."""
        job = self.jobs.get(key)
        end = get_job_finish_time(job) if job is not None else None
        if job is None or end is None or is_terminating(job):
            return
        seconds = job["spec"].get("ttlSecondsAfterFinished")
        if seconds is None:
            return
        remaining_ns = parse_timestamp(end) + seconds * SECOND - self.process.now
        if remaining_ns > 0:
            self.decide("wait-for-job-ttl", seconds=round(remaining_ns / SECOND))
            self.enqueue_after(key, remaining_ns / SECOND)
            self.hold(Reason.TTL, remaining_ns / SECOND, seconds=seconds)
            return
        self.decide(DecisionReason.DELETE_EXPIRED_JOB)
        body = {"propagationPolicy": "Foreground", "preconditions": {"uid": uid_of(job)}}
        self.delete("batch/v1/Job", namespace_of(job), name_of(job), body=body)
