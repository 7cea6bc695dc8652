"""Validation of DeviceClasses, ResourceClaims, ResourceClaimTemplates and ResourceSlices.

CEL selectors are compiled when they are written. A claim's spec is immutable. Its status can list
consumers only while devices are allocated, and an allocation cannot be modified.

Upstream: pkg/apis/resource/validation. Capacity that is shared between claims is not validated.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from kubelab.api.cel import devices as selectors
from kubelab.api.cel.evaluation import CelError
from kubelab.api.cel.functions import parse_semver
from kubelab.api.fielderrors import (
    FieldError,
    duplicate,
    invalid_value,
    not_allowed,
    required,
    too_long,
    too_many,
    unsupported,
)
from kubelab.api.helpers import devices as rules
from kubelab.control_plane.apiserver.validation import formats, internal_form
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_annotations,
    validate_immutable_field,
    validate_labels,
    validate_non_negative,
    validate_required_format,
)
from kubelab.control_plane.apiserver.validation.placement import validate_node_selector
from kubelab.sim.tree import EMPTY, Obj, get

MAX_LIST_ITEMS, MAX_EXPRESSION_BYTES, MAX_ATTRIBUTE_VALUE_BYTES = 32, 10 * 1024, 64
MAX_SUBREQUESTS, MAX_DEVICES, MAX_ATTRIBUTES = 8, 128, 32
ADMIN = "resource.kubernetes.io/admin-access"
MODES = ("All", "ExactCount")
TAINT_EFFECTS = ("NoExecute", "NoSchedule", "None")
NOT_POSITIVE = "must be greater than zero"
NO_REQUEST = (
    "must be the name of a request in the claim or the name of a request and a subrequest "
    "separated by '/'"
)
ONE_KIND = "exactly one of `exactly` or `firstAvailable` is required"
NODE_SELECTION_FIELDS = ("nodeName", "nodeSelector", "allNodes", "perDeviceNodeSelection")
ONE_PLACE = f"exactly one of {', '.join(f'`{name}`' for name in NODE_SELECTION_FIELDS)} is required"
_IDENTIFIER = "[A-Za-z_][A-Za-z0-9_]*"
NO_IDENTIFIER = (
    "a valid C identifier must start with alphabetic character or '_', followed by a string of "
    "alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for "
    f"validation is '{_IDENTIFIER}')"
)
ItemValidator = Callable[[Any, str], Errors]


def _validate_list(
    items: Sequence[Any],
    field: str,
    max_items: int,
    validate_item: ItemValidator,
    name_of: Callable[[Any], Any] | None = None,
) -> Errors:
    """Validate a list's length and items, and reject duplicate names if `name_of` is given."""
    if len(items) > max_items:
        yield too_many(field, len(items), max_items)
    names: list[Any] = []
    for index, item in enumerate(items):
        yield from validate_item(item, f"{field}[{index}]")
        if name_of is None:
            continue
        name = name_of(item)
        if name in names:
            yield duplicate(f"{field}[{index}]" if name is item else f"{field}[{index}].name", name)
        names.append(name)


def _get_name(item: Any) -> Any:
    return item.get("name") or ""


# Claims.


def _validate_selector(item: Any, field: str) -> Errors:
    if item.get("cel") is None:
        yield required(f"{field}.cel")
        return
    text, path = item["cel"].get("expression") or "", f"{field}.cel.expression"
    if len(text.encode()) > MAX_EXPRESSION_BYTES:
        yield too_long(path, MAX_EXPRESSION_BYTES)
        return
    problem = selectors.validate_selector(text)
    if problem:
        yield invalid_value(path, text, problem)


def _validate_request_details(spec: Any, field: str) -> Errors:
    """Validate the class, selectors, count and tolerations of a request or subrequest."""
    name = spec.get("deviceClassName") or ""
    yield from validate_required_format(
        f"{field}.deviceClassName", name, formats.validate_dns1123_subdomain
    )
    yield from _validate_list(
        spec.get("selectors") or (), f"{field}.selectors", MAX_LIST_ITEMS, _validate_selector
    )
    mode, count = spec.get("allocationMode") or "", spec.get("count") or 0
    if mode not in MODES:
        yield unsupported(f"{field}.allocationMode", mode, MODES)
    elif mode == "All" and count:
        message = "must not be specified when allocationMode is 'All'"
        yield invalid_value(f"{field}.count", count, message)
    elif mode == "ExactCount" and count <= 0:
        yield invalid_value(f"{field}.count", count, NOT_POSITIVE)
    for index, item in enumerate(spec.get("tolerations") or ()):
        path = f"{field}.tolerations[{index}]"
        if item.get("key"):
            yield from iter_invalid_errors(
                f"{path}.key", item["key"], formats.validate_qualified_name(item["key"])
            )
        operator = item.get("operator") or ""
        if operator == "Exists" and item.get("value"):
            yield invalid_value(
                f"{path}.value", item["value"], "must be empty for operator `Exists`"
            )
        elif operator not in ("Equal", "Exists"):
            yield unsupported(f"{path}.operator", operator, ("Equal", "Exists"))


def _validate_device_request(item: Any, field: str) -> Errors:
    yield from iter_invalid_errors(
        f"{field}.name", _get_name(item), formats.validate_dns1123_label(_get_name(item))
    )
    exactly, subrequests = item.get("exactly"), item.get("firstAvailable") or ()
    if exactly is None and not subrequests:
        yield required(field, ONE_KIND)
    elif exactly is not None and subrequests:
        yield invalid_value(field, None, f"{ONE_KIND}, but multiple fields are set")
    elif exactly is not None:
        yield from _validate_request_details(exactly, f"{field}.exactly")
    else:
        path = f"{field}.firstAvailable"
        yield from _validate_list(
            subrequests, path, MAX_SUBREQUESTS, _validate_subrequest, _get_name
        )


def _validate_subrequest(item: Any, field: str) -> Errors:
    yield from iter_invalid_errors(
        f"{field}.name", _get_name(item), formats.validate_dns1123_label(_get_name(item))
    )
    yield from _validate_request_details(item, field)


def _gather_request_names(spec: Any) -> list[str]:
    """Return the request and subrequest names that constraints and configurations can refer to."""
    names = []
    for item in spec.get("requests") or ():
        subrequests = item.get("firstAvailable") or ()
        names += [
            _get_name(item),
            *(f"{_get_name(item)}/{_get_name(subrequest)}" for subrequest in subrequests),
        ]
    return names


def _validate_resource_claim_spec(spec: Any, field: str) -> Errors:
    devices = spec.get("devices") or EMPTY
    names = _gather_request_names(devices)

    def validate_request_name(name: Any, path: str) -> Errors:
        if name not in names:
            yield invalid_value(path, name, NO_REQUEST)

    def validate_constraint(item: Any, path: str) -> Errors:
        requests = item.get("requests") or ()
        yield from _validate_list(
            requests, f"{path}.requests", MAX_LIST_ITEMS, validate_request_name, lambda name: name
        )
        specified = [
            key for key in ("matchAttribute", "distinctAttribute") if item.get(key) is not None
        ]
        if len(specified) != 1:
            both = 'exactly one of "matchAttribute" or "distinctAttribute" is required'
            yield required(path, f"{both}, but multiple fields are set")
        for key in specified:
            yield from _validate_qualified_name(item[key], f"{path}.{key}", whole=True)

    def validate_configuration(item: Any, path: str) -> Errors:
        requests = item.get("requests") or ()
        yield from _validate_list(
            requests, f"{path}.requests", MAX_LIST_ITEMS, validate_request_name, lambda name: name
        )
        yield from _validate_device_configuration(item, path)

    field = f"{field}.devices"
    yield from _validate_list(
        devices.get("requests") or (),
        f"{field}.requests",
        MAX_LIST_ITEMS,
        _validate_device_request,
        _get_name,
    )
    items = devices.get("constraints") or ()
    yield from _validate_list(items, f"{field}.constraints", MAX_LIST_ITEMS, validate_constraint)
    yield from _validate_list(
        devices.get("config") or (), f"{field}.config", MAX_LIST_ITEMS, validate_configuration
    )


def _validate_device_configuration(item: Any, field: str) -> Errors:
    """Validate an opaque driver configuration."""
    if item.get("opaque") is None:
        yield required(f"{field}.opaque")
        return
    yield from _validate_driver_name(item["opaque"].get("driver") or "", f"{field}.opaque.driver")
    if not isinstance(item["opaque"].get("parameters"), dict):
        yield required(f"{field}.opaque.parameters")


def _validate_driver_name(name: str, field: str) -> Errors:
    if not name:
        yield required(field)
    yield from iter_invalid_errors(field, name, formats.validate_dns1123_subdomain(name))


def _validate_qualified_name(name: str, field: str, *, whole: bool = False) -> Errors:
    """Validate an attribute or capacity name. If `whole` is set, it must include a domain."""
    domain, slash, own = name.partition("/")
    if not slash:
        domain, own = "", name
        if whole:
            yield invalid_value(field, name, "must include a domain")
            return
    if slash:
        yield from iter_invalid_errors(field, domain, formats.validate_dns1123_subdomain(domain))
    if not re.fullmatch(_IDENTIFIER, own):
        yield invalid_value(field, own, NO_IDENTIFIER)


def validate_resource_claim(obj: Obj) -> Errors:
    """Validate a ResourceClaim."""
    yield from _validate_resource_claim_spec(obj.get("spec") or EMPTY, "spec")


def validate_resource_claim_update(old: Obj, new: Obj) -> Errors:
    """Reject any change to a ResourceClaim's spec."""
    if old.get("spec") != new.get("spec"):
        internal = internal_form.convert_resource_claim_spec(new.get("spec") or EMPTY)
        yield invalid_value("spec", internal, formats.IMMUTABLE)


def validate_resource_claim_template(obj: Obj) -> Errors:
    """Validate a ResourceClaimTemplate."""
    spec = obj.get("spec") or EMPTY
    meta = spec.get("metadata") or EMPTY
    yield from validate_labels(meta.get("labels"), "spec.metadata.labels")
    yield from validate_annotations(meta.get("annotations"), "spec.metadata.annotations")
    yield from _validate_resource_claim_spec(spec.get("spec") or EMPTY, "spec.spec")


def validate_resource_claim_template_update(old: Obj, new: Obj) -> Errors:
    """Validate a ResourceClaimTemplate update. The spec is immutable."""
    yield from validate_resource_claim_template(new)
    if old.get("spec") != new.get("spec"):
        spec = new.get("spec") or EMPTY
        internal = {
            **(spec.get("metadata") or EMPTY),
            "Spec": internal_form.convert_resource_claim_spec(spec.get("spec") or EMPTY),
        }
        yield invalid_value("spec", internal, formats.IMMUTABLE)


def validate_resource_claim_status_update(old: Obj, new: Obj) -> Errors:
    """Validate an update to a ResourceClaim's allocation and consumers."""
    before, after = old.get("status") or EMPTY, new.get("status") or EMPTY
    users, field = after.get("reservedFor") or (), "status.reservedFor"

    def validate_consumer(row: Any, path: str) -> Errors:
        for key in ("resource", "name", "uid"):
            if not row.get(key):
                yield required(f"{path}.{key}")

    yield from _validate_list(users, field, rules.MAX_CONSUMERS, validate_consumer)
    allocation, old_allocation = after.get("allocation"), before.get("allocation")
    if users and allocation is None:
        yield not_allowed(field, "may not be specified when `allocated` is not set")
    elif get(new, "metadata", "deletionTimestamp") and any(
        row not in (before.get("reservedFor") or ()) for row in users
    ):
        message = (
            "new entries may not be added while `deallocationRequested` or `deletionTimestamp` "
            "are set"
        )
        yield not_allowed(field, message)
    if old_allocation is not None and allocation is not None:
        yield from validate_immutable_field(old, new, "status.allocation")


def validate_admin_access(obj: Obj, namespace: Obj | None) -> Errors:
    """Reject requests for admin access unless the namespace has the label that allows it."""
    if get(namespace, "metadata", "labels", ADMIN) == "true":
        return
    field = "spec.spec" if obj["kind"] == "ResourceClaimTemplate" else "spec"
    for index, item in enumerate(get(obj, *field.split("."), "devices", "requests", default=())):
        if get(item, "exactly", "adminAccess"):
            message = (
                f"admin access to devices requires the `{ADMIN}: true` label on the containing "
                "namespace"
            )
            yield not_allowed(f"{field}.devices.requests[{index}].adminAccess", message)


# Classes.


def validate_device_class(obj: Obj) -> Errors:
    """Validate a DeviceClass."""
    spec = obj.get("spec") or EMPTY
    yield from _validate_list(
        spec.get("selectors") or (), "spec.selectors", MAX_LIST_ITEMS, _validate_selector
    )
    yield from _validate_list(
        spec.get("config") or (), "spec.config", MAX_LIST_ITEMS, _validate_device_configuration
    )


# Slices.


def validate_resource_slice(obj: Obj) -> Errors:
    """Validate a ResourceSlice."""
    spec = obj.get("spec") or EMPTY
    yield from _validate_driver_name(spec.get("driver") or "", "spec.driver")
    pool = spec.get("pool") or EMPTY
    if not pool.get("name"):
        yield required("spec.pool.name")
    for part in (pool.get("name") or "").split("/") if pool.get("name") else ():
        yield from iter_invalid_errors(
            "spec.pool.name", part, formats.validate_dns1123_subdomain(part)
        )
    count = pool.get("resourceSliceCount") or 0
    if count <= 0:
        yield invalid_value("spec.pool.resourceSliceCount", count, NOT_POSITIVE)
    yield from validate_non_negative(pool.get("generation"), "spec.pool.generation")
    yield from _validate_node_selection(spec, NODE_SELECTION_FIELDS, "spec", ONE_PLACE)
    if spec.get("sharedCounters") is not None and spec.get("devices") is not None:
        yield invalid_value("spec", "", "only one of `sharedCounters` or `devices` is allowed")
    devices = spec.get("devices") or ()
    yield from _validate_list(devices, "spec.devices", MAX_DEVICES, _validate_device, _get_name)
    if spec.get("perDeviceNodeSelection"):
        words = (
            "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when "
            "`perDeviceNodeSelection` is set to true in the ResourceSlice spec"
        )
        for index, item in enumerate(devices):
            yield from _validate_node_selection(
                item, NODE_SELECTION_FIELDS[:3], f"spec.devices[{index}]", words
            )


def _validate_node_selection(spec: Any, keys: Iterable[str], field: str, words: str) -> Errors:
    """Validate that exactly one field specifies which nodes can access the devices."""
    specified = [key for key in keys if spec.get(key)]
    if spec.get("nodeSelector"):
        yield from validate_node_selector(spec["nodeSelector"], f"{field}.nodeSelector")
        terms = spec["nodeSelector"].get("nodeSelectorTerms") or ()
        if len(terms) != 1:
            path = f"{field}.nodeSelector.nodeSelectorTerms"
            yield invalid_value(path, terms, "must have exactly one node selector term")
    if not specified:
        yield required(field, words)
    elif len(specified) > 1:
        listed = ", ".join(f"`{key}`" for key in specified)
        more = ", but multiple fields are set" if field == "spec" else ""
        yield invalid_value(field, f"{{{listed}}}", words + more)


def _validate_device(item: Any, field: str) -> Errors:
    yield from iter_invalid_errors(
        f"{field}.name", _get_name(item), formats.validate_dns1123_label(_get_name(item))
    )
    attributes, capacity = item.get("attributes") or EMPTY, item.get("capacity") or EMPTY
    total = len(attributes) + len(capacity)
    if total > MAX_ATTRIBUTES:
        message = f"the total number of attributes and capacities must not exceed {MAX_ATTRIBUTES}"
        yield invalid_value(field, total, message)
    for name, value in attributes.items():
        path = f"{field}.attributes[{name}]"
        yield from _validate_qualified_name(name, path)
        yield from _validate_device_attribute(value, path)
    for name in capacity:
        yield from _validate_qualified_name(name, f"{field}.capacity[{name}]")


def _validate_device_attribute(value: Any, field: str) -> Iterable[FieldError]:
    specified = [key for key in ("bool", "int", "string", "version") if value.get(key) is not None]
    for key in ("string", "version"):
        if len((value.get(key) or "").encode()) > MAX_ATTRIBUTE_VALUE_BYTES:
            yield too_long(f"{field}.{key}", MAX_ATTRIBUTE_VALUE_BYTES)
    if value.get("version") is not None:
        try:
            parse_semver(value["version"])
        except CelError:
            message = "must be a string compatible with semver.org spec 2.0.0"
            yield invalid_value(f"{field}.version", value["version"], message)
    if not specified:
        yield required(field, "exactly one value must be specified")
    elif len(specified) > 1:
        internal = {
            f"{key.capitalize()}Value": value.get(key)
            for key in ("int", "bool", "string", "version")
        }
        yield invalid_value(field, internal, "exactly one value must be specified")


def validate_resource_slice_update(old: Obj, new: Obj) -> Errors:
    """Validate a ResourceSlice update. The pool, driver and node are immutable."""
    yield from validate_resource_slice(new)
    for field in ("spec.pool.name", "spec.driver", "spec.nodeName"):
        yield from validate_immutable_field(old, new, field)


def validate_device_taint_rule(obj: Obj) -> Errors:
    """Validate the taint of a DeviceTaintRule, and the driver and device that it selects."""
    selector = get(obj, "spec", "deviceSelector", default=EMPTY)
    if (driver := selector.get("driver")) is not None:
        yield from _validate_driver_name(driver, "spec.deviceSelector.driver")
    if (device := selector.get("device")) is not None:
        problems = formats.validate_dns1123_label(device)
        yield from iter_invalid_errors("spec.deviceSelector.device", device, problems)
    key, value, effect = (
        get(obj, "spec", "taint", one) or "" for one in ("key", "value", "effect")
    )
    yield from iter_invalid_errors("spec.taint.key", key, formats.validate_qualified_name(key))
    yield from iter_invalid_errors("spec.taint.value", value, formats.validate_label_value(value))
    if not effect:
        yield required("spec.taint.effect")
    elif effect not in TAINT_EFFECTS:
        yield unsupported("spec.taint.effect", effect, TAINT_EFFECTS)


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    ("resource.k8s.io", "DeviceTaintRule"): validate_device_taint_rule,
    (rules.GROUP, "DeviceClass"): validate_device_class,
    (rules.GROUP, "ResourceClaim"): validate_resource_claim,
    (rules.GROUP, "ResourceClaimTemplate"): validate_resource_claim_template,
    (rules.GROUP, "ResourceSlice"): validate_resource_slice,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    (rules.GROUP, "ResourceClaim"): validate_resource_claim_update,
    (rules.GROUP, "ResourceClaimTemplate"): validate_resource_claim_template_update,
    (rules.GROUP, "ResourceSlice"): validate_resource_slice_update,
}
