"""Validation of Jobs and CronJobs.

Upstream: pkg/apis/batch/validation.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import selectors
from kubelab.api.fielderrors import (
    OMITTED,
    duplicate,
    invalid_value,
    required,
    too_long,
    too_many,
    unsupported,
)
from kubelab.api.formats import cron
from kubelab.control_plane.apiserver.validation import formats, internal_form
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    sort_string_map,
    validate_immutable_field,
    validate_label_selector,
    validate_non_negative,
    validate_required_enum,
)
from kubelab.control_plane.apiserver.validation.pods import validate_pod_template_spec
from kubelab.sim.tree import EMPTY, Obj, get, merge_fields

MODES = ("NonIndexed", "Indexed")
ACTIONS = ("Count", "FailIndex", "FailJob", "Ignore")
REPLACEMENTS = ("Failed", "TerminatingOrFailed")
STATUSES = ("False", "True", "Unknown")
MISMATCH = "`selector` does not match template `labels`"
_MAX_INDEXES = 100_000
_INDEXED = "requires indexed completion mode"
_COUNTS = (
    "parallelism",
    "completions",
    "activeDeadlineSeconds",
    "backoffLimit",
    "ttlSecondsAfterFinished",
    "backoffLimitPerIndex",
    "maxFailedIndexes",
)


def validate_job(obj: Obj) -> Errors:
    """Validate a Job."""
    spec = obj.get("spec") or EMPTY
    if not spec.get("manualSelector"):
        yield from _validate_generated_selector(obj, spec)
    yield from validate_job_spec(spec, "spec")
    label_selector = spec.get("selector")
    if label_selector is None:
        yield required("spec.selector")
    yield from validate_label_selector(label_selector, "spec.selector")
    labels = get(spec, "template", "metadata", "labels")
    if label_selector is None or not selectors.compile_selector(label_selector).matches(labels):
        yield invalid_value("spec.template.metadata.labels", sort_string_map(labels), MISMATCH)
    yield from _validate_indexed_hostname(obj, spec)


def _validate_generated_selector(obj: Obj, spec: Any) -> Errors:
    """Validate that the generated selector and labels have not been overridden."""
    meta, label_selector = obj.get("metadata") or EMPTY, spec.get("selector")
    if label_selector is None:
        return
    uid, name = meta.get("uid") or "", meta.get("name") or ""
    labels = get(spec, "template", "metadata", "labels", default=EMPTY)
    own = {
        "controller-uid": uid,
        "job-name": name,
        "batch.kubernetes.io/controller-uid": uid,
        "batch.kubernetes.io/job-name": name,
    }
    for key, value in own.items():
        path = f"spec.template.metadata.labels[{key}]"
        if key not in labels:
            yield required(path, f"must be '{value}'")
        elif labels[key] != value:
            yield invalid_value(path, sort_string_map(labels), f"must be '{value}'")
    if not selectors.compile_selector(label_selector).matches(own):
        yield invalid_value("spec.selector", label_selector, "`selector` not auto-generated")


def _validate_indexed_hostname(obj: Obj, spec: Any) -> Errors:
    """Validate that an Indexed Job's name plus its highest index is a valid hostname."""
    name, count = get(obj, "metadata", "name", default=""), spec.get("completions") or 0
    if spec.get("completionMode") == "Indexed" and count > 0:
        host = f"{name}-{count - 1}"
        if formats.validate_dns1123_label(host):
            message = f"will not able to create pod with invalid DNS label: {host}"
            yield invalid_value("metadata.name", name, message)


def validate_job_spec(spec: Any, field: str) -> Errors:
    """Validate the spec of a Job or of a CronJob's job template."""
    for key in _COUNTS:
        yield from validate_non_negative(spec.get(key), f"{field}.{key}")
    if spec.get("maxFailedIndexes") is not None and spec.get("backoffLimitPerIndex") is None:
        yield required(f"{field}.backoffLimitPerIndex", "when maxFailedIndexes is specified")
    manager = spec.get("managedBy")
    if manager is not None:
        path = f"{field}.managedBy"
        if len(manager.partition("/")[0]) * len(manager.partition("/")[2]) == 0:
            yield invalid_value(
                path, manager, 'must be a domain-prefixed path (such as "acme.io/foo")'
            )
        if len(manager) > 63:
            yield too_long(path, 63)
    mode = spec.get("completionMode")
    if mode not in (None, *MODES):
        yield unsupported(f"{field}.completionMode", mode, MODES)
    yield from (
        _validate_indexed_job(spec, field)
        if mode == "Indexed"
        else _validate_non_indexed_job(spec, field)
    )
    yield from _validate_pod_failure_policy(spec, f"{field}.podFailurePolicy")
    success_policy = spec.get("successPolicy")
    if success_policy is not None and mode != "Indexed":
        yield invalid_value(
            f"{field}.successPolicy", internal_form.to_go_names(success_policy), _INDEXED
        )
    elif success_policy is not None:
        yield from _validate_success_policy(spec, success_policy, f"{field}.successPolicy.rules")
    replaces = spec.get("podReplacementPolicy")
    allowed = REPLACEMENTS[:1] if spec.get("podFailurePolicy") is not None else REPLACEMENTS
    if replaces not in (None, *allowed):
        yield unsupported(f"{field}.podReplacementPolicy", replaces, allowed)
    yield from validate_pod_template_spec(spec.get("template") or EMPTY, f"{field}.template")
    yield from _validate_restart_policy(spec, f"{field}.template.spec.restartPolicy")


def _validate_restart_policy(spec: Any, path: str) -> Errors:
    """Require a restart policy of OnFailure or Never. The default, Always, counts as unset."""
    policy = get(spec, "template", "spec", "restartPolicy")
    if policy in (None, "Always"):
        yield required(path, 'valid values: "OnFailure", "Never"')
    elif policy not in ("OnFailure", "Never"):
        yield unsupported(path, policy, ["OnFailure", "Never"])
    elif policy != "Never" and spec.get("podFailurePolicy") is not None:
        yield invalid_value(
            path, policy, 'only "Never" is supported when podFailurePolicy is specified'
        )


def _validate_indexed_job(spec: Any, field: str) -> Errors:
    count, parallelism = spec.get("completions"), spec.get("parallelism")
    failed = spec.get("maxFailedIndexes")
    if count is None:
        yield required(f"{field}.completions", "when completion mode is Indexed")
    if parallelism is not None and parallelism > _MAX_INDEXES:
        message = f"must be less than or equal to {_MAX_INDEXES} when completion mode is Indexed"
        yield invalid_value(f"{field}.parallelism", parallelism, message)
    if failed is not None and count is not None and failed > count:
        message = "must be less than or equal to completions"
        yield invalid_value(f"{field}.maxFailedIndexes", failed, message)
    if failed is not None and failed > _MAX_INDEXES:
        message = f"must be less than or equal to {_MAX_INDEXES}"
        yield invalid_value(f"{field}.maxFailedIndexes", failed, message)


def _validate_non_indexed_job(spec: Any, field: str) -> Errors:
    for key in ("backoffLimitPerIndex", "maxFailedIndexes"):
        if spec.get(key) is not None:
            yield invalid_value(f"{field}.{key}", spec[key], _INDEXED)


def _validate_pod_failure_policy(spec: Any, field: str) -> Errors:
    """Validate the rules of a pod failure policy."""
    rules = get(spec, "podFailurePolicy", "rules", default=())
    if len(rules) > 20:
        yield too_many(f"{field}.rules", len(rules), 20)
    for index, rule in enumerate(rules):
        path, action = f"{field}.rules[{index}]", rule.get("action") or ""
        if not action:
            listed = " ".join(f'"{name}"' for name in ACTIONS)
            yield required(f"{path}.action", f"valid values: [{listed}]")
        elif action not in ACTIONS:
            yield unsupported(f"{path}.action", action, ACTIONS)
        elif action == "FailIndex" and spec.get("backoffLimitPerIndex") is None:
            message = "requires the backoffLimitPerIndex to be set"
            yield invalid_value(f"{path}.action", action, message)
        codes, conditions = rule.get("onExitCodes"), rule.get("onPodConditions") or ()
        if codes is not None:
            yield from _validate_on_exit_codes(codes, spec, f"{path}.onExitCodes")
        for place, pattern in enumerate(conditions):
            yield from _validate_on_pod_condition(pattern, f"{path}.onPodConditions[{place}]")
        if codes is not None and conditions:
            message = "specifying both OnExitCodes and OnPodConditions is not supported"
            yield invalid_value(path, OMITTED, message)
        elif codes is None and not conditions:
            message = "specifying one of OnExitCodes and OnPodConditions is required"
            yield invalid_value(path, OMITTED, message)


def _validate_on_pod_condition(pattern: Any, path: str) -> Errors:
    kind, status = pattern.get("type") or "", pattern.get("status") or ""
    yield from iter_invalid_errors(f"{path}.type", kind, formats.validate_qualified_name(kind))
    yield from validate_required_enum(
        f"{path}.status", status, STATUSES, 'valid values: ["False" "True" "Unknown"]'
    )


def _validate_on_exit_codes(requirement: Any, spec: Any, path: str) -> Errors:
    operator, values = requirement.get("operator") or "", requirement.get("values") or ()
    yield from validate_required_enum(
        f"{path}.operator", operator, ["In", "NotIn"], 'valid values: ["In" "NotIn"]'
    )
    pod, name = get(spec, "template", "spec", default=EMPTY), requirement.get("containerName")
    containers = (*(pod.get("containers") or ()), *(pod.get("initContainers") or ()))
    if name is not None and name not in [container.get("name") for container in containers]:
        message = "must be one of the container or initContainer names in the pod template"
        yield invalid_value(f"{path}.containerName", name, message)
    if not values:
        yield invalid_value(f"{path}.values", values or None, "at least one value is required")
    elif len(values) > 255:
        yield too_many(f"{path}.values", len(values), 255)
    for index, value in enumerate(values):
        if operator == "In" and value == 0:
            yield invalid_value(
                f"{path}.values[{index}]", value, "must not be 0 for the In operator"
            )
        if value in values[:index]:
            yield duplicate(f"{path}.values[{index}]", value)
    if list(values) != sorted(values):
        yield invalid_value(f"{path}.values", values, "must be ordered")


def _validate_success_policy(spec: Any, policy: Any, field: str) -> Errors:
    """Validate the rules of a success policy."""
    rules, completions = policy.get("rules") or (), spec.get("completions") or 0
    if not rules:
        message = "at least one rules must be specified when the successPolicy is specified"
        yield required(field, message)
    if len(rules) > 20:
        yield too_many(field, len(rules), 20)
    for index, rule in enumerate(rules):
        yield from _validate_success_policy_rule(rule, completions, f"{field}[{index}]")


def _validate_success_policy_rule(rule: Any, completions: int, path: str) -> Errors:
    indexes, count = rule.get("succeededIndexes"), rule.get("succeededCount")
    if indexes is None and count is None:
        message = "at least one of succeededCount or succeededIndexes must be specified"
        yield required(path, message)
    limits = [(completions, "specified completions")]
    if indexes is not None:
        total, problem = count_indexes(indexes, completions)
        if problem:
            message = f"error parsing succeededIndexes: {problem}"
            yield invalid_value(f"{path}.succeededIndexes", indexes, message)
        limits.append((total, "indexes in the specified succeededIndexes field"))
    yield from validate_non_negative(count, f"{path}.succeededCount")
    for limit, what in limits:
        if count is not None and count > limit:
            message = f"must be less than or equal to {limit} (the number of {what})"
            yield invalid_value(f"{path}.succeededCount", count, message)


def count_indexes(text: str, every: int) -> tuple[int, str]:
    """Count the indexes in a list such as `0,2-4`, and return the count and any parse error."""
    total, last = 0, -1
    for part in text.split(",") if text else ():
        ends = part.split("-")
        if len(ends) > 2:
            return 0, (
                f'the fragment "{part}" violates the requirement that an index interval can have '
                "at most two parts separated by '-'"
            )
        for index, end in enumerate(ends):
            if not end.isdecimal():
                return 0, f'cannot convert string to integer for index: "{end}"'
            if int(end) >= every:
                return 0, f'too large index: "{end}"'
            if int(end) <= last:
                return 0, f"non-increasing order, previous: {last}, current: {int(end)}"
            total += int(end) - last if index else 1
            last = int(end)
    return total, ""


def validate_cron_job(obj: Obj) -> Errors:
    """Validate a CronJob."""
    spec = obj.get("spec") or EMPTY
    schedule = spec.get("schedule") or ""
    if not schedule:
        yield required("spec.schedule")
    elif "TZ" in schedule:
        message = "cannot use TZ or CRON_TZ in schedule, use timeZone field instead"
        yield invalid_value("spec.schedule", schedule, message)
    else:
        problem = cron.validate_schedule(schedule)
        if problem:
            yield invalid_value("spec.schedule", schedule, problem)
    yield from validate_non_negative(
        spec.get("startingDeadlineSeconds"), "spec.startingDeadlineSeconds"
    )
    zone = spec.get("timeZone")
    if zone is not None:
        yield from iter_invalid_errors("spec.timeZone", zone, cron.validate_time_zone(zone))
    policy = spec.get("concurrencyPolicy") or ""
    if policy not in ("Allow", "Forbid", "Replace"):
        yield unsupported("spec.concurrencyPolicy", policy, ["Allow", "Forbid", "Replace"])
    inner, field = get(spec, "jobTemplate", "spec", default=EMPTY), "spec.jobTemplate.spec"
    yield from validate_job_spec(inner, field)
    if inner.get("selector") is not None:
        yield invalid_value(
            f"{field}.selector", inner["selector"], "`selector` will be auto-generated"
        )
    if inner.get("manualSelector"):
        yield unsupported(f"{field}.manualSelector", True, ["nil", "false"])
    for key in ("successfulJobsHistoryLimit", "failedJobsHistoryLimit"):
        yield from validate_non_negative(spec.get(key), f"spec.{key}")


# Updates.


def validate_job_update(old: Obj, new: Obj) -> Errors:
    """Validate a Job update. The pod template is immutable unless the Job is suspended."""
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    if before is after:
        return
    yield from validate_job(new)
    yield from _validate_completions_update(before, after)
    yield from validate_immutable_field(old, new, "spec.selector")
    old_template, new_template = before.get("template") or EMPTY, after.get("template") or EMPTY
    if not _is_idle(old):
        if old_template != new_template:
            yield invalid_value(
                "spec.template", internal_form.convert_pod_template(new_template), formats.IMMUTABLE
            )
    elif _strip_mutable_fields(old_template) != _strip_mutable_fields(new_template):
        internal = internal_form.convert_pod_spec(new_template.get("spec") or EMPTY)
        yield invalid_value("spec.template.spec", internal, formats.IMMUTABLE)
    for key in (
        "completionMode",
        "podFailurePolicy",
        "backoffLimitPerIndex",
        "managedBy",
        "successPolicy",
    ):
        yield from validate_immutable_field(old, new, f"spec.{key}")


def _validate_completions_update(before: Any, after: Any) -> Errors:
    """Allow `completions` to change only for an Indexed Job, together with `parallelism`."""
    count, parallelism = after.get("completions"), after.get("parallelism")
    if before.get("completions") == count:
        return
    if after.get("completionMode") != "Indexed":
        yield invalid_value("spec.completions", count, formats.IMMUTABLE)
    elif count != parallelism:
        yield invalid_value(
            "spec.completions", count, "can only be modified in tandem with spec.parallelism"
        )


def _is_idle(job_object: Obj) -> bool:
    """Check whether a Job is suspended without pods, so its scheduling and resources may change."""
    status = job_object.get("status") or EMPTY
    is_suspended = any(
        item["type"] == "Suspended" and item["status"] == "True"
        for item in status.get("conditions") or ()
    )
    never_ran = status.get("startTime") is None
    return bool(
        job_object["spec"].get("suspend")
        and (never_ran or is_suspended)
        and not status.get("active")
    )


_SCHEDULING_FIELDS = ("nodeSelector", "tolerations", "schedulingGates")


def _strip_mutable_fields(pod_template: Any) -> Any:
    """Return a template's pod spec without its scheduling directives and resources."""
    spec = merge_fields(pod_template.get("spec") or EMPTY, **dict.fromkeys(_SCHEDULING_FIELDS))
    near = merge_fields(spec.get("affinity") or EMPTY, nodeAffinity=None)
    spec = merge_fields(spec, affinity=near or None)
    for key in ("containers", "initContainers"):
        containers = [{**item, "resources": None} for item in spec.get(key) or ()]
        spec = merge_fields(spec, **{key: containers or None})
    return spec
