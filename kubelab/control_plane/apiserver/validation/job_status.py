"""Validation of a Job's status, which matters most for Jobs that another controller manages.

Most rules apply only when a field that they involve changes, so that a Job with an inconsistent
status can still be updated.

Upstream: ValidateJobStatusUpdate in pkg/apis/batch/validation, and getStatusValidationOptions in
pkg/registry/batch/job/strategy.go.
"""

from __future__ import annotations

from kubelab.api.fielderrors import OMITTED, FieldError, duplicate, invalid_value, required
from kubelab.api.helpers.status_conditions import is_condition_true
from kubelab.api.objects import EMPTY, Obj
from kubelab.control_plane.apiserver.validation.jobs import count_indexes
from kubelab.control_plane.apiserver.validation.meta import Errors, validate_non_negative

COMPLETE, FAILED = "Complete", "Failed"
FAILURE_TARGET, SUCCESS_CRITERIA_MET = "FailureTarget", "SuccessCriteriaMet"
CONDITIONS = (COMPLETE, FAILED, FAILURE_TARGET, SUCCESS_CRITERIA_MET, "Suspended")


class StatusUpdate:
    """The old and the new status of a Job, and the conditions that are True in each."""

    def __init__(self, old: Obj, new: Obj) -> None:
        self.spec: Obj = new.get("spec") or EMPTY
        self.old: Obj = old.get("status") or EMPTY
        self.new: Obj = new.get("status") or EMPTY
        self.old_conditions = {type_ for type_ in CONDITIONS if is_condition_true(old, type_)}
        self.conditions = {type_ for type_ in CONDITIONS if is_condition_true(new, type_)}
        self.was_finished = bool(self.old_conditions & {COMPLETE, FAILED})
        self.is_finished = bool(self.conditions & {COMPLETE, FAILED})

    def has_changed(self, *names: str) -> bool:
        """Return whether any of these status fields or conditions changes."""
        flipped = self.conditions ^ self.old_conditions
        return any(name in flipped or self.old.get(name) != self.new.get(name) for name in names)

    def is_finished_with_new(self, field: str) -> bool:
        """Return whether the Job finishes now, or is finished and the field changes."""
        return self.is_finished and (not self.was_finished or self.has_changed(field))


def validate_job_status_update(old: Obj, new: Obj) -> Errors:
    """Yield the errors in a write to a Job's status subresource."""
    update = StatusUpdate(old, new)
    yield from _validate_counters(update.new)
    yield from _validate_conditions(update)
    yield from _validate_finished_job(update)
    yield from _validate_indexes(update)
    yield from _validate_pod_counts(update)
    yield from _validate_success_criteria(update)
    yield from _validate_transition(update)


def _build_conditions_error(message: str) -> FieldError:
    return invalid_value("status.conditions", OMITTED, message)


def _validate_counters(status: Obj) -> Errors:
    for field in ("active", "succeeded", "failed", "ready", "terminating"):
        yield from validate_non_negative(status.get(field), f"status.{field}")
    seen = set()
    for field in ("succeeded", "failed"):
        for index, uid in enumerate(
            (status.get("uncountedTerminatedPods") or EMPTY).get(field) or ()
        ):
            path = f"status.uncountedTerminatedPods.{field}[{index}]"
            if not uid:
                yield invalid_value(path, uid, "must not be empty")
            elif uid in seen:
                yield duplicate(path, uid)
            seen.add(uid)


def _validate_conditions(update: StatusUpdate) -> Errors:
    conditions = update.conditions
    for other in (FAILED, FAILURE_TARGET):
        if {COMPLETE, other} <= conditions and update.has_changed(COMPLETE, other):
            yield _build_conditions_error(f"cannot set Complete=True and {other}=true conditions")
    start, end = update.new.get("startTime"), update.new.get("completionTime")
    if update.has_changed(COMPLETE, "completionTime"):
        if end and COMPLETE not in conditions:
            message = "cannot set completionTime when there is no Complete=True condition"
            yield invalid_value("status.completionTime", end, message)
        if not end and COMPLETE in conditions:
            yield required("status.completionTime", "completionTime is required for Complete jobs")
    if start and end and end < start and update.has_changed("startTime", "completionTime"):
        yield invalid_value("status.completionTime", end, "must be equal to or after `startTime`")
    for final, interim, trigger in (
        (FAILED, FAILURE_TARGET, "failedIndexes"),
        (COMPLETE, SUCCESS_CRITERIA_MET, SUCCESS_CRITERIA_MET),
    ):
        if final in conditions and interim not in conditions and update.has_changed(final, trigger):
            yield _build_conditions_error(
                f"cannot set {final}=True condition without the {interim}=true condition"
            )


def _validate_finished_job(update: StatusUpdate) -> Errors:
    status = update.new
    if status.get("active", 0) > 0 and update.is_finished_with_new("active"):
        yield invalid_value(
            "status.active", status["active"], "active>0 is invalid for finished job"
        )
    never_starts = update.spec.get("suspend") and update.spec.get("completions") == 0
    if (
        not status.get("startTime")
        and not never_starts
        and update.is_finished_with_new("startTime")
    ):
        yield required("status.startTime", "startTime is required for finished job")
    uncounted = status.get("uncountedTerminatedPods") or EMPTY
    if any(uncounted.values()) and update.is_finished_with_new("uncountedTerminatedPods"):
        value = {"Succeeded": uncounted.get("succeeded"), "Failed": uncounted.get("failed")}
        yield invalid_value(
            "status.uncountedTerminatedPods", value, "must be empty for finished job"
        )


def _validate_indexes(update: StatusUpdate) -> Errors:
    completions = update.spec.get("completions")
    has_limit_per_index = update.spec.get("backoffLimitPerIndex") is not None
    completed, failed = update.new.get("completedIndexes") or "", update.new.get("failedIndexes")
    is_readable = completions is not None
    for field, text in (("completedIndexes", completed), ("failedIndexes", failed)):
        problem = count_indexes(text, completions)[1] if text and completions is not None else ""
        is_readable = is_readable and not problem
        if (
            problem
            and update.has_changed(field)
            and (field == "completedIndexes" or has_limit_per_index)
        ):
            yield invalid_value(f"status.{field}", text, f"error parsing {field}: {problem}")
    is_indexed = update.spec.get("completionMode") == "Indexed"
    if completed and not is_indexed and update.has_changed("completedIndexes"):
        message = "cannot set non-empty completedIndexes when non-indexed completion mode"
        yield invalid_value("status.completedIndexes", completed, message)
    if failed is not None and not has_limit_per_index and update.has_changed("failedIndexes"):
        message = "cannot set non-null failedIndexes when backoffLimitPerIndex is null"
        yield invalid_value("status.failedIndexes", failed, message)
    if (
        is_readable
        and completed
        and failed
        and update.has_changed("completedIndexes", "failedIndexes")
    ):
        index = _find_first_overlap(completed, failed)
        if index is not None:
            message = f"failedIndexes and completedIndexes overlap at index: {index}"
            yield invalid_value("status.failedIndexes", failed, message)


def _find_first_overlap(*texts: str) -> int | None:
    """Return the lowest index that two valid lists such as `0-2,4` have in common."""
    parts = [part.split("-") for text in texts for part in text.split(",")]
    previous_end = -1
    for start, end in sorted((int(part[0]), int(part[-1])) for part in parts):
        if start <= previous_end:
            return start
        previous_end = end
    return None


def _validate_pod_counts(update: StatusUpdate) -> Errors:
    terminating, ready = update.new.get("terminating", 0), update.new.get("ready")
    if terminating > 0 and update.is_finished_with_new("terminating"):
        yield invalid_value(
            "status.terminating", terminating, "terminating>0 is invalid for finished job"
        )
    if (
        ready is not None
        and ready > update.new.get("active", 0)
        and update.has_changed("ready", "active")
    ):
        yield invalid_value("status.ready", ready, "cannot set more ready pods than active")


def _validate_success_criteria(update: StatusUpdate) -> Errors:
    if SUCCESS_CRITERIA_MET in update.conditions:
        for other in (FAILED, FAILURE_TARGET):
            if other in update.conditions:
                yield _build_conditions_error(
                    f"cannot set SuccessCriteriaMet=True and {other}=true conditions"
                )
    elif COMPLETE in update.conditions and update.spec.get("successPolicy") is not None:
        yield _build_conditions_error(
            "cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True"
        )


def _validate_transition(update: StatusUpdate) -> Errors:
    old, new, spec = update.old, update.new, update.spec
    disabled = update.old_conditions - update.conditions
    for type_ in (FAILED, COMPLETE, FAILURE_TARGET):
        if type_ in disabled:
            yield _build_conditions_error(f"cannot disable the terminal {type_}=True condition")
    # An elastic Indexed Job can be scaled down, which discards the successes beyond its new end.
    is_elastic = spec.get("completionMode") == "Indexed" and spec.get("completions") == spec.get(
        "parallelism"
    )
    for field in ("failed",) if is_elastic else ("failed", "succeeded"):
        if new.get(field, 0) < old.get(field, 0):
            yield invalid_value(
                f"status.{field}", new.get(field, 0), f"cannot decrease the {field} counter"
            )
    if (
        old.get("completionTime")
        and new.get("completionTime")
        and update.has_changed("completionTime")
    ):
        yield invalid_value("status.completionTime", new["completionTime"], "field is immutable")
    is_resuming = "Suspended" in disabled
    if (
        old.get("startTime")
        and update.has_changed("startTime")
        and not spec.get("suspend")
        and not is_resuming
    ):
        yield required("status.startTime", "startTime cannot be removed for unsuspended job")
    if SUCCESS_CRITERIA_MET in disabled:
        yield _build_conditions_error("cannot disable the SuccessCriteriaMet=True condition")
    if (
        COMPLETE in update.old_conditions
        and SUCCESS_CRITERIA_MET in update.conditions - update.old_conditions
    ):
        yield _build_conditions_error(
            "cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions"
        )
