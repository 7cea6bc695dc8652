"""Validation of the apps group and ReplicationControllers. Jobs are in `jobs.py`.

Upstream: pkg/apis/apps/validation and pkg/apis/core/validation.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api import selectors
from kubelab.api.fielderrors import invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats, jobs
from kubelab.control_plane.apiserver.validation.claims import validate_claim_spec
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    sort_string_map,
    validate_annotations,
    validate_immutable_field,
    validate_label_selector,
    validate_non_negative,
)
from kubelab.control_plane.apiserver.validation.pods import validate_pod_template_spec
from kubelab.sim.tree import EMPTY, Obj, get, merge_fields

MISMATCH = "`selector` does not match template `labels`"
SELECTOR, TEMPLATE = "spec.selector", "spec.template"
_STATEFUL_UPDATE = (
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
    "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and "
    "'minReadySeconds' are forbidden"
)
_STATEFUL_MUTABLE = (
    "replicas",
    "ordinals",
    "template",
    "updateStrategy",
    "revisionHistoryLimit",
    "persistentVolumeClaimRetentionPolicy",
    "minReadySeconds",
)


def _validate_selector_and_template(spec: Any, kind: str) -> Errors:
    """Validate a workload's selector and pod template, whose labels must match it."""
    label_selector = spec.get("selector")
    if label_selector is None:
        yield required(SELECTOR)
    else:
        yield from validate_label_selector(label_selector, SELECTOR)
        yield from _validate_selector_not_empty(label_selector, kind)
    if not _is_valid_selector(label_selector):
        yield invalid_value(
            SELECTOR, label_selector, "invalid label selector" if kind != "statefulset" else ""
        )
        return
    compiled = selectors.compile_selector(label_selector)
    pods = spec.get("template") or EMPTY
    labels = get(pods, "metadata", "labels")
    if not compiled.empty and not compiled.matches(labels):
        yield invalid_value(f"{TEMPLATE}.metadata.labels", sort_string_map(labels), MISMATCH)
    yield from validate_pod_template_spec(pods, TEMPLATE)


def _validate_selector_not_empty(label_selector: Any, kind: str) -> Errors:
    if not label_selector.get("matchLabels") and not label_selector.get("matchExpressions"):
        yield invalid_value(SELECTOR, label_selector, f"empty selector is invalid for {kind}")


def _is_valid_selector(label_selector: Any) -> bool:
    """Return whether a label selector is valid, and can therefore be matched against labels."""
    return not any(validate_label_selector(label_selector, SELECTOR))


def _validate_long_running_template(spec: Any, kind: str) -> Errors:
    """Require a template that restarts its pods: policy Always and no active deadline."""
    pods = get(spec, "template", "spec", default=EMPTY)
    policy = pods.get("restartPolicy")
    if policy not in (None, "Always"):
        yield unsupported(f"{TEMPLATE}.spec.restartPolicy", policy, ["Always"])
    if pods.get("activeDeadlineSeconds") is not None:
        message = f"activeDeadlineSeconds in {kind} is not Supported"
        yield not_allowed(f"{TEMPLATE}.spec.activeDeadlineSeconds", message)


def _get_int_or_percent_value(value: Any) -> int:
    """Return the number in a value such as `3` or `25%`, or 0 if it is malformed."""
    text = str(value).removesuffix("%")
    return int(text) if text.isdecimal() else 0


def validate_deployment(obj: Obj) -> Errors:
    """Validate a Deployment."""
    spec = obj.get("spec") or EMPTY
    yield from validate_non_negative(spec.get("replicas"), "spec.replicas")
    yield from _validate_selector_and_template(spec, "deployment")
    yield from _validate_long_running_template(spec, "ReplicaSet")
    yield from _validate_deployment_strategy(spec.get("strategy") or EMPTY)
    yield from validate_non_negative(spec.get("minReadySeconds"), "spec.minReadySeconds")
    yield from validate_non_negative(spec.get("revisionHistoryLimit"), "spec.revisionHistoryLimit")
    deadline = spec.get("progressDeadlineSeconds")
    if deadline is not None:
        yield from validate_non_negative(deadline, "spec.progressDeadlineSeconds")
        if deadline <= (spec.get("minReadySeconds") or 0):
            message = "must be greater than minReadySeconds"
            yield invalid_value("spec.progressDeadlineSeconds", deadline, message)


def _validate_deployment_strategy(strategy: Any) -> Errors:
    kind, rolling = strategy.get("type"), strategy.get("rollingUpdate")
    field = "spec.strategy"
    if kind == "Recreate":
        if rolling is not None:
            message = "may not be specified when strategy `type` is 'Recreate'"
            yield not_allowed(f"{field}.rollingUpdate", message)
    elif kind == "RollingUpdate":
        yield from _validate_rolling_update_deployment(rolling or EMPTY, f"{field}.rollingUpdate")
    elif kind is not None:
        internal = Obj({"Type": kind, "RollingUpdate": rolling})
        yield unsupported(field, internal, ["Recreate", "RollingUpdate"])


def _validate_rolling_update_deployment(rolling: Any, field: str) -> Errors:
    """Validate maxSurge and maxUnavailable, which cannot both be zero."""
    unavailable, surge = rolling.get("maxUnavailable"), rolling.get("maxSurge")
    for key, value in (("maxUnavailable", unavailable), ("maxSurge", surge)):
        if value is not None:
            yield from iter_invalid_errors(
                f"{field}.{key}", value, formats.check_int_or_percent(value)
            )
    if (
        None not in (unavailable, surge)
        and _get_int_or_percent_value(unavailable) == _get_int_or_percent_value(surge) == 0
    ):
        message = "may not be 0 when `maxSurge` is 0"
        yield invalid_value(f"{field}.maxUnavailable", unavailable, message)
    problems = formats.check_max_100_percent(unavailable)
    yield from iter_invalid_errors(f"{field}.maxUnavailable", unavailable, problems)


def validate_replica_set(obj: Obj) -> Errors:
    """Validate a ReplicaSet."""
    spec = obj.get("spec") or EMPTY
    yield from validate_non_negative(spec.get("replicas"), "spec.replicas")
    yield from validate_non_negative(spec.get("minReadySeconds"), "spec.minReadySeconds")
    yield from _validate_selector_and_template(spec, "deployment")
    yield from _validate_long_running_template(spec, "ReplicaSet")


def validate_replication_controller(obj: Obj) -> Errors:
    """Validate a ReplicationController."""
    spec = obj.get("spec") or EMPTY
    yield from validate_non_negative(spec.get("minReadySeconds"), "spec.minReadySeconds")
    label_selector = spec.get("selector")
    if not label_selector:
        yield required("spec.selector")
    yield from validate_non_negative(spec.get("replicas"), "spec.replicas")
    pods = spec.get("template")
    if pods is None:
        yield required(TEMPLATE)
        return
    labels = (pods.get("metadata") or EMPTY).get("labels")
    if label_selector and not selectors.selector_from_set(label_selector).matches(labels):
        yield invalid_value(f"{TEMPLATE}.metadata.labels", sort_string_map(labels), MISMATCH)
    yield from validate_pod_template_spec(pods, TEMPLATE)
    yield from _validate_long_running_template(spec, "ReplicationController")


def validate_daemon_set(obj: Obj) -> Errors:
    """Validate a DaemonSet."""
    spec = obj.get("spec") or EMPTY
    label_selector, pods = spec.get("selector"), spec.get("template") or EMPTY
    yield from validate_label_selector(label_selector, SELECTOR)
    labels = get(pods, "metadata", "labels")
    if _is_valid_selector(label_selector) and not selectors.compile_selector(
        label_selector
    ).matches(labels):
        yield invalid_value(f"{TEMPLATE}.metadata.labels", sort_string_map(labels), MISMATCH)
    if label_selector is not None:
        yield from _validate_selector_not_empty(label_selector, "daemonset")
    yield from validate_pod_template_spec(pods, TEMPLATE)
    yield from _validate_long_running_template(spec, "DaemonSet")
    yield from validate_non_negative(spec.get("minReadySeconds"), "spec.minReadySeconds")
    strategy = spec.get("updateStrategy") or EMPTY
    if strategy.get("type") == "RollingUpdate":
        yield from _validate_rolling_update_daemon_set(strategy.get("rollingUpdate") or EMPTY)
    elif strategy.get("type") not in (None, "OnDelete"):
        allowed = ["RollingUpdate", "OnDelete"]
        yield unsupported("spec.updateStrategy", _to_internal_strategy(strategy), allowed)
    yield from validate_non_negative(spec.get("revisionHistoryLimit"), "spec.revisionHistoryLimit")


def _to_internal_strategy(strategy: Any) -> Obj:
    """Convert an update strategy to its internal field names, for error messages."""
    return Obj({"Type": strategy.get("type"), "RollingUpdate": strategy.get("rollingUpdate")})


def _validate_rolling_update_daemon_set(rolling: Any) -> Errors:
    field = "spec.updateStrategy.rollingUpdate"
    values = {key: rolling.get(key, 0) for key in ("maxUnavailable", "maxSurge")}
    for check in (formats.check_int_or_percent, formats.check_max_100_percent):
        for key, value in values.items():
            yield from iter_invalid_errors(f"{field}.{key}", value, check(value))
    unavailable, surge = (_get_int_or_percent_value(value) for value in values.values())
    if unavailable and surge:
        message = "may not be set when maxUnavailable is non-zero"
        yield invalid_value(f"{field}.maxSurge", values["maxSurge"], message)
    elif not unavailable and not surge:
        message = "cannot be 0 when maxSurge is 0"
        yield required(f"{field}.maxUnavailable", message)


def validate_stateful_set(obj: Obj, creates: bool = True) -> Errors:
    """Validate a StatefulSet."""
    spec = obj.get("spec") or EMPTY
    policy = spec.get("podManagementPolicy")
    if policy not in (None, "OrderedReady", "Parallel"):
        message = "must be 'OrderedReady' or 'Parallel'"
        yield invalid_value("spec.podManagementPolicy", policy, message)
    yield from _validate_stateful_set_strategy(
        spec.get("updateStrategy") or EMPTY, "spec.updateStrategy"
    )
    retention = spec.get("persistentVolumeClaimRetentionPolicy") or EMPTY
    for key in ("whenDeleted", "whenScaled"):
        if retention.get(key) not in (None, "Retain", "Delete"):
            path = f"spec.persistentVolumeClaimRetentionPolicy.{key}"
            yield unsupported(path, retention[key], ["Retain", "Delete"])
    # Claim templates are immutable, so they are validated only on creation.
    for index, claim in enumerate(spec.get("volumeClaimTemplates") or () if creates else ()):
        yield from validate_claim_spec(
            claim.get("spec") or EMPTY, f"spec.volumeClaimTemplates[{index}].spec"
        )
    yield from validate_non_negative(spec.get("replicas"), "spec.replicas")
    yield from validate_non_negative(spec.get("minReadySeconds"), "spec.minReadySeconds")
    yield from validate_non_negative(get(spec, "ordinals", "start"), "spec.ordinals.start")
    name = spec.get("serviceName")
    if name and creates:
        yield from iter_invalid_errors(
            "spec.serviceName", name, formats.validate_dns1123_label(name)
        )
    yield from _validate_selector_and_template(_with_claim_volumes(spec), "statefulset")
    yield from _validate_long_running_template(spec, "StatefulSet")


def _validate_stateful_set_strategy(strategy: Any, field: str) -> Errors:
    kind, rolling = strategy.get("type"), strategy.get("rollingUpdate")
    if kind == "OnDelete" and rolling is not None:
        internal = Obj(
            {
                "Partition": rolling.get("partition") or 0,
                "MaxUnavailable": rolling.get("maxUnavailable"),
            }
        )
        message = "only allowed for updateStrategy 'RollingUpdate'"
        yield invalid_value(f"{field}.rollingUpdate", internal, message)
    elif kind not in (None, "OnDelete", "RollingUpdate"):
        yield invalid_value(
            field, _to_internal_strategy(strategy), "must be 'RollingUpdate' or 'OnDelete'"
        )
    if kind != "RollingUpdate" or rolling is None:
        return
    field = f"{field}.rollingUpdate"
    yield from validate_non_negative(rolling.get("partition"), f"{field}.partition")
    unavailable, field = rolling.get("maxUnavailable"), f"{field}.maxUnavailable"
    if unavailable is None:
        return
    yield from iter_invalid_errors(field, unavailable, formats.check_int_or_percent(unavailable))
    if _get_int_or_percent_value(unavailable) == 0:
        yield invalid_value(field, unavailable, "cannot be 0")
    yield from iter_invalid_errors(field, unavailable, formats.check_max_100_percent(unavailable))


def _with_claim_volumes(spec: Any) -> Any:
    """Return the spec as the controller uses it, with claims as volumes and no fixed hostname."""
    pods = get(spec, "template", "spec")
    if not pods:
        return spec
    claims = spec.get("volumeClaimTemplates")
    pods = merge_fields(pods, hostname=None, subdomain=None, volumeClaimTemplates=claims)
    return merge_fields(spec, template=merge_fields(spec["template"], spec=pods))


# Updates.


def _make_update_validator(
    validate_change: Callable[[Obj], Errors], *fields: str
) -> Callable[[Obj, Obj], Errors]:
    """Return an update validator that applies `look` and requires `fields` to be unchanged."""

    def validate_update(old: Obj, new: Obj) -> Errors:
        if old.get("spec") is not new.get("spec"):
            yield from validate_change(new)
            for field in fields:
                yield from validate_immutable_field(old, new, field)

    return validate_update


def validate_stateful_set_update(old: Obj, new: Obj) -> Errors:
    """Validate a StatefulSet update, which can change only a few spec fields."""
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    if before is after:
        return
    yield from validate_stateful_set(new, creates=False)
    for key in {**before, **after}:
        if key not in _STATEFUL_MUTABLE and before.get(key) != after.get(key):
            yield not_allowed("spec", _STATEFUL_UPDATE)
            return


def validate_deployment_update(old: Obj, new: Obj) -> Errors:
    """Validate a Deployment update, including the annotations that record its revision."""
    yield from validate_annotations(get(new, "metadata", "annotations"), "metadata.annotations")
    yield from _make_update_validator(validate_deployment, "spec.selector")(old, new)


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    ("", "ReplicationController"): validate_replication_controller,
    ("apps", "DaemonSet"): validate_daemon_set,
    ("apps", "Deployment"): validate_deployment,
    ("apps", "ReplicaSet"): validate_replica_set,
    ("apps", "StatefulSet"): validate_stateful_set,
    ("batch", "CronJob"): jobs.validate_cron_job,
    ("batch", "Job"): jobs.validate_job,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    ("", "ReplicationController"): _make_update_validator(validate_replication_controller),
    ("apps", "DaemonSet"): _make_update_validator(validate_daemon_set, "spec.selector"),
    ("apps", "Deployment"): validate_deployment_update,
    ("apps", "ReplicaSet"): _make_update_validator(validate_replica_set, "spec.selector"),
    ("apps", "StatefulSet"): validate_stateful_set_update,
    ("batch", "CronJob"): _make_update_validator(jobs.validate_cron_job),
    ("batch", "Job"): jobs.validate_job_update,
}
