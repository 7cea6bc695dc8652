"""The CronJob controller: create Jobs on a schedule.

Each sync first deletes old Jobs and records those that have finished. It then finds the most recent
scheduled time since the last run. If that time is within the starting deadline and the concurrency
policy allows it, the controller creates a Job. The Job's name is derived from the time, so the same
run is never started twice. The key is then requeued for the next scheduled time. If several runs
were missed, only the latest is started.

Upstream: pkg/controller/cronjob (cronjob_controllerv2.go, utils.go).
"""

from __future__ import annotations

from datetime import datetime
from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.client.informer import index_by_owner
from kubelab.api.formats import cron
from kubelab.api.helpers.status_conditions import is_condition_true
from kubelab.api.objects import Obj, freeze, get, key_of, name_of, namespace_of, uid_of, with_
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.job.completion import is_finished
from kubelab.control_plane.controllers.util.pods import is_terminating, new_controller_ref
from kubelab.sim.kernel import SECOND, UNIX, format_timestamp, parse_timestamp, to_datetime
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

SCHEDULED_AT = "batch.kubernetes.io/cronjob-scheduled-timestamp"
# Requeue slightly after the scheduled time, so that rounding never causes an early sync.
NEXT_SCHEDULE_DELTA_SECONDS = 0.1
MAX_MISSED_SCHEDULES = 100
# Each Job condition, the field that limits its history, and that field's default.
HISTORY = (("Complete", "successfulJobsHistoryLimit", 3), ("Failed", "failedJobsHistoryLimit", 1))
TOO_MANY_TEXT = (
    "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew"
)
NEVER_TEXT = "time difference between two schedules is less than 1 second"
FORBID_TEXT = "Not starting job because prior execution is running and concurrency policy is Forbid"


def to_ns(moment: datetime) -> int:
    """Convert a datetime to nanoseconds since the Unix epoch."""
    return int((moment - UNIX).total_seconds()) * SECOND


class CronJobController(Controller):
    """Creates Jobs according to the schedules of CronJobs."""

    name = "cronjob"
    subject_kind = "CronJob"
    account = "cronjob-controller"

    def begin(self) -> None:
        self.by_uid: dict[str, str] = {}
        self.crons = self.watch("batch/v1/CronJob", "on_cron")
        self.jobs = self.watch("batch/v1/Job", "on_job")
        self.jobs.index("owner", index_by_owner)

    def on_cron(self, old: Obj | None, new: Obj | None) -> None:
        if new is None:
            assert old is not None
            self.by_uid.pop(uid_of(old), None)
            return
        self.by_uid[uid_of(new)] = key_of(new)
        if old is None or _schedule_fields(old) == _schedule_fields(new):
            self.enqueue(key_of(new))
            return
        # A new schedule takes effect at its next scheduled time.
        try:
            self._requeue_for_next_run(key_of(new), *_parse_schedule(new, self.process.now))
        except cron.ScheduleError:
            text = f"unparseable schedule for cronjob: {new['spec']['schedule']}"
            self.recorder.event(new, "Warning", "UnParseableCronJobSchedule", text)

    def on_job(self, old: Obj | None, new: Obj | None) -> None:
        for item in (old, new):
            key = self.by_uid.get(index_by_owner(item)) if item is not None else None
            if key:
                self.enqueue(key)

    def sync(self, key: str) -> None:
        """Account for finished Jobs, then start a run if one is due."""
        owner = self.crons.get(key)
        if owner is None:
            return
        jobs = self.jobs.get_by_index("owner", uid_of(owner))
        if self._cleanup_finished_jobs(owner, jobs):
            return
        status = self._calculate_status(owner, jobs)
        if status != (owner.get("status") or Obj()):
            self.report_status(with_(owner, ("status",), status))
            return
        if owner["spec"].get("suspend"):
            self.hold(Reason.SUSPENDED)
        if is_terminating(owner) or owner["spec"].get("suspend"):
            self.note(act="—", suspended=bool(owner["spec"].get("suspend")))
            return
        text = owner["spec"]["schedule"]
        try:
            schedule, now = _parse_schedule(owner, self.process.now)
        except cron.ZoneError as error:
            text = f'invalid timeZone: "{owner["spec"]["timeZone"]}": {error}'
            self.recorder.event(owner, "Warning", "UnknownTimeZone", text)
            return
        except cron.ScheduleError as error:
            text = f'unparseable schedule: "{text}" : {error}'
            self.recorder.event(owner, "Warning", "UnparseableSchedule", text)
            return
        if schedule.next_after(now) is None:
            text = f"invalid schedule: {text} : {NEVER_TEXT}"
            self.recorder.event(owner, "Warning", "InvalidSchedule", text)
            return
        due, missed = _find_due_runs(owner, schedule, now, self._get_earliest_ns(owner))
        if missed > MAX_MISSED_SCHEDULES:
            self.recorder.event(owner, "Warning", "TooManyMissedTimes", TOO_MANY_TEXT)
        if due is not None:
            self._start_job(owner, due, missed)
        self._requeue_for_next_run(key, schedule, now)

    def _requeue_for_next_run(
        self, key: str, schedule: cron.Schedule | cron.ConstantDelaySchedule, now: datetime
    ) -> None:
        """Requeue a key for the next time in its schedule."""
        next_time = schedule.next_after(now)
        if next_time is not None:
            wait = (to_ns(next_time) - self.process.now) / SECOND + NEXT_SCHEDULE_DELTA_SECONDS
            self.note(next=format_timestamp(to_ns(next_time)))
            self.enqueue_after(key, wait, background=True)
            text = get(self.crons.get(key), "spec", "schedule")
            self.hold(
                Reason.SCHEDULE, wait, subject=Subject("CronJob", key), key=key, schedule=text
            )

    def _calculate_status(self, owner: Obj, jobs: list[Obj]) -> Obj:
        """Return the status with finished Jobs removed and the last successful time updated."""
        status: dict[str, Any] = dict(owner.get("status") or {})
        active = {ref["uid"]: ref for ref in status.pop("active", ())}
        jobs_by_uid = {uid_of(job): job for job in jobs}
        for uid, job in jobs_by_uid.items():
            if is_finished(job):
                condition_type = "Complete" if is_condition_true(job, "Complete") else "Failed"
                if active.pop(uid, None) is not None:
                    text = f"Saw completed job: {name_of(job)}, condition: {condition_type}"
                    self.recorder.event(owner, "Normal", "SawCompletedJob", text)
                end = get(job, "status", "completionTime")
                if condition_type == "Complete" and end:
                    status["lastSuccessfulTime"] = max(end, status.get("lastSuccessfulTime", ""))
            elif uid not in active:
                text = f"Saw a job that the controller did not create or forgot: {name_of(job)}"
                self.recorder.event(owner, "Warning", "UnexpectedJob", text)
        for uid, ref in list(active.items()):
            if uid not in jobs_by_uid:
                text = f"Active job went missing: {ref['name']}"
                self.recorder.event(owner, "Normal", "MissingJob", text)
                del active[uid]
        if active:
            status["active"] = list(active.values())
        return freeze(status)  # type: ignore[no-any-return]

    def _get_earliest_ns(self, owner: Obj) -> int:
        """Return the time before which a run is too late to start."""
        deadline = owner["spec"].get("startingDeadlineSeconds")
        return 0 if deadline is None else int(self.process.now - deadline * SECOND)

    def _start_job(self, owner: Obj, due: datetime, missed: int) -> None:
        """Create the Job for a scheduled time, subject to the concurrency policy."""
        active = get(owner, "status", "active", default=())
        policy = owner["spec"].get("concurrencyPolicy", "Allow")
        if active and policy == "Forbid":
            running = Subject("Job", f"{namespace_of(owner)}/{active[0]['name']}")
            self.hold(Reason.FORBID, on=running)
            self.decide("skip-job")
            self.recorder.event(owner, "Normal", "JobAlreadyActive", FORBID_TEXT)
            return
        self.process.promote()
        if policy == "Replace":
            for ref in active:
                body = {"propagationPolicy": "Background"}
                namespace, name = namespace_of(owner), ref["name"]
                decision = self.build_decision(DecisionReason.REPLACE_JOB, job=name)
                self.delete(
                    "batch/v1/Job",
                    namespace,
                    name,
                    "on_job_deleted",
                    name,
                    body=body,
                    decision=decision,
                )
        template = owner["spec"]["jobTemplate"]
        name = f"{name_of(owner)}-{to_ns(due) // SECOND // 60}"
        metadata = {
            "name": name,
            "namespace": namespace_of(owner),
            "annotations": {
                **get(template, "metadata", "annotations", default={}),
                SCHEDULED_AT: due.isoformat().replace("+00:00", "Z"),
            },
            "ownerReferences": [new_controller_ref(owner)],
        }
        labels = get(template, "metadata", "labels")
        if labels:
            metadata["labels"] = labels
        manifest = {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": metadata,
            "spec": template["spec"],
        }
        self.note(due=format_timestamp(to_ns(due)))
        if active and policy != "Replace":
            self.decide(DecisionReason.OVERLAP_JOB, job=name, count=len(active))
        elif 1 < missed <= MAX_MISSED_SCHEDULES:
            self.decide(DecisionReason.START_LATEST_JOB, job=name, count=missed)
        else:
            self.decide(DecisionReason.START_JOB, job=name, schedule=owner["spec"]["schedule"])
        self.create(freeze(manifest), "on_job_created", format_timestamp(to_ns(due)))

    def on_job_created(self, response: Response, due: str) -> bool:
        """Record a new Job as active, and update the last schedule time."""
        owner = self.crons.get(self.key)
        if owner is None:
            return True
        if response.ok:
            job = response.body
            text = f"Created job {name_of(job)}"
            self.recorder.event(owner, "Normal", "SuccessfulCreate", text)
            ref = {
                "apiVersion": "batch/v1",
                "kind": "Job",
                "name": name_of(job),
                "namespace": namespace_of(job),
                "uid": uid_of(job),
                "resourceVersion": job["metadata"]["resourceVersion"],
            }
            replaced = owner["spec"].get("concurrencyPolicy") == "Replace"
            active_refs = [] if replaced else list(get(owner, "status", "active", default=()))
            status = {**(owner.get("status") or {}), "active": [*active_refs, ref]}
            self.update_status(with_(owner, ("status",), {**status, "lastScheduleTime": due}))
            return True
        if response.status == 409:
            self.update_status(with_(owner, ("status", "lastScheduleTime"), due))
            return True
        text = f"Error creating job: {response.message}"
        self.recorder.event(owner, "Warning", "FailedCreate", text)
        return False

    def on_job_deleted(self, response: Response, name: str) -> None:
        """Record an Event for a Job that was replaced or removed from the history."""
        owner = self.crons.get(self.key)
        if owner is not None and response.ok:
            self.recorder.event(owner, "Normal", "SuccessfulDelete", f"Deleted job {name}")

    def _cleanup_finished_jobs(self, owner: Obj, jobs: list[Obj]) -> bool:
        """Delete the finished Jobs beyond the history limits, and return whether there were any."""
        surplus: list[tuple[Obj, str, int]] = []
        # A Job is deleted only once the status has its outcome, even with a limit of 0.
        active = {ref["uid"] for ref in get(owner, "status", "active", default=())}
        for type_, field, default in HISTORY:
            ended = [job for job in jobs if is_condition_true(job, type_)]
            ended.sort(key=lambda job: (get(job, "status", "startTime", default=""), name_of(job)))
            keep = owner["spec"].get(field, default)
            oldest = [
                job for job in ended[: max(0, len(ended) - keep)] if uid_of(job) not in active
            ]
            surplus += [(job, field, keep) for job in oldest if not is_terminating(job)]
        for job, field, keep in surplus:
            body = {"propagationPolicy": "Background"}
            namespace, name = namespace_of(job), name_of(job)
            decision = self.build_decision(
                DecisionReason.DELETE_OLD_JOB, job=name, field=field, limit=keep
            )
            self.delete(
                "batch/v1/Job",
                namespace,
                name,
                "on_job_deleted",
                name,
                body=body,
                decision=decision,
            )
        return bool(surplus)


def _schedule_fields(owner: Obj) -> tuple[str, str | None]:
    """Return the schedule and time zone of a CronJob."""
    return owner["spec"]["schedule"], owner["spec"].get("timeZone")


def count_due_runs(owner: Obj, since_ns: int, until_ns: int) -> int:
    """Count the runs between two times that have not started. A large count is a lower bound."""
    try:
        return _find_due_runs(owner, *_parse_schedule(owner, until_ns), since_ns)[1]
    except cron.ScheduleError:
        return 0


def _find_due_runs(
    owner: Obj, schedule: cron.Schedule | cron.ConstantDelaySchedule, now: datetime, since_ns: int
) -> tuple[datetime | None, int]:
    """Return the most recent scheduled time that has not been run yet, and how many there are."""
    since = get(owner, "status", "lastScheduleTime") or owner["metadata"]["creationTimestamp"]
    earliest = max(parse_timestamp(since), since_ns)
    moment, due, missed = to_datetime(earliest).astimezone(now.tzinfo), None, 0
    while True:
        next_time = schedule.next_after(moment)
        # Python compares two times of one zone by their clocks, which can be set back.
        if next_time is None or to_ns(next_time) > to_ns(now):
            return due, missed
        moment = due = next_time
        missed += 1
        if missed == MAX_MISSED_SCHEDULES + 1 and isinstance(schedule, cron.Schedule):
            moment = _skip_missed_times(schedule, moment, now)


def _skip_missed_times(schedule: cron.Schedule, since: datetime, now: datetime) -> datetime:
    """Return a time shortly before the last missed run, without visiting all the earlier ones."""
    span_ns = 60 * SECOND
    while to_ns(now) - span_ns > to_ns(since):
        start = to_datetime(to_ns(now) - span_ns).astimezone(now.tzinfo)
        if (next_time := schedule.next_after(start)) and to_ns(next_time) <= to_ns(now):
            return start
        span_ns *= 2
    return since


def _parse_schedule(
    owner: Obj, now_ns: int
) -> tuple[cron.Schedule | cron.ConstantDelaySchedule, datetime]:
    """Return the parsed schedule and the current time in its time zone. Raises ScheduleError."""
    zone = cron.load_zone(owner["spec"].get("timeZone"))
    return cron.parse(owner["spec"]["schedule"]), to_datetime(now_ns).astimezone(zone)
