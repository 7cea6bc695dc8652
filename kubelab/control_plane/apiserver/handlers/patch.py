"""Parse a patch, apply it, and report errors in the result.

Upstream: k8s.io/apiserver/pkg/endpoints/handlers/patch.go.
"""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, Any

from kubelab.api import errors, fielderrors
from kubelab.api.formats import bodies
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, Obj, freeze, merge_fields
from kubelab.api.patching import patch, strategic
from kubelab.api.protobuf import wire
from kubelab.api.rest import (
    APPLY_PATCH,
    JSON_PATCH,
    MERGE_PATCH,
    STRATEGIC_PATCH,
    Request,
    Response,
)
from kubelab.control_plane.apiserver.handlers import apply, decoding, versioning
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.registry import store
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.sim.records.passages import DECODER, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

CUSTOM_PATCHES = (JSON_PATCH, MERGE_PATCH, APPLY_PATCH)
PATCHES = (JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH, APPLY_PATCH)

# Fields whose position in the Go struct differs from their protobuf field order.
_DECLARED_AFTER = {
    "core.v1.Container": {
        "envFrom": "ports",
        "resizePolicy": "resources",
        "restartPolicy": "resources",
        "volumeDevices": "volumeMounts",
        "startupProbe": "readinessProbe",
        "terminationMessagePolicy": "terminationMessagePath",
    },
}
_LATER_NAMES = frozenset(name for names in _DECLARED_AFTER.values() for name in names)
_GO_TYPE_NAMES = {
    "str": "string",
    "bool": "bool",
    "int": "number",
    "float": "number",
    "list": "array",
    "Arr": "array",
    "dict": "object",
    "Obj": "object",
}
_WRONG_TYPE = re.compile(r"json: cannot unmarshal (\w+)[^G]* into Go struct field \S+ of type (.+)")


def handle_patch(server: APIServer, pending: PendingRequest) -> ConditionalWrite | Response:
    """Handle a PATCH. After a conflict, the patch is applied again to the latest object."""
    route, kind = pending.route, pending.route.kind
    if not route.name:
        raise errors.method_not_allowed()
    media = decoding.get_header(pending.request, "Content-Type").partition(";")[0].strip()
    if media not in PATCHES:
        raise errors.unsupported_patch_type()
    if isinstance(kind, CustomKind) and media not in CUSTOM_PATCHES:
        raise errors.unsupported_media_type(", ".join(CUSTOM_PATCHES))
    if media == APPLY_PATCH:
        return apply.handle_apply(server, pending)
    progress = pending.progress
    progress.enter(Stage.DECODING, DECODER)
    change = parse_patch(pending.request, media)
    old, revision = store.get_current_in_request_version(server, pending)
    served = versioning.from_stored(kind, old)
    served = merge_fields(served, apiVersion=kind.api_version, kind=kind.kind)
    new = apply_patch(served, change, media, kind)
    if isinstance(new, Obj):
        progress.submit(new, served)
    level = pending.request.query.get("fieldValidation") or "Warn"
    clean, unknown = decode_patched(kind, served, new, change, media, level, old)
    progress.unknown = unknown
    progress.enter(Stage.DECODING)
    decoding.require_name(pending, new)
    decoding.check_type(pending, new, kind)
    decoding.report_unknown_fields(pending, kind, unknown)
    obj = decoding.ensure_name_and_namespace(pending, decoding.with_type_meta(clean, kind))
    obj = decoding.dedup_owner_references(pending, obj, " after mutating admission happens")
    obj = versioning.to_stored(kind, obj)
    return store.plan_update(server, pending, old, obj, revision, unconditional=True)


def parse_patch(request: Request, media: str) -> Any:
    """Parse the patch in a request body, or raise ApiError 400."""
    body, lead = request.body, "" if media == STRATEGIC_PATCH else "error decoding patch: "
    if isinstance(body, (bytes, str)) or body is None:
        text = body.decode("utf-8", "replace") if isinstance(body, bytes) else str(body or "")
        try:
            body = bodies.parse_json(text)[0]
        except bodies.BodyError as error:
            raise errors.bad_request(f"{lead}{error}") from None
    form = list if media == JSON_PATCH else dict
    if not isinstance(body, form):
        into = "[]handlers.jsonPatchOp" if form is list else "map[string]interface {}"
        json_type = _GO_TYPE_NAMES.get(type(body).__name__, "null")
        raise errors.bad_request(
            f"{lead}json: cannot unmarshal {json_type} into Go value of type {into}"
        )
    return freeze(body)


def apply_patch(shown: Obj, change: Any, media: str, kind: Kind) -> Obj:
    """Apply a patch to an object, or raise ApiError."""
    if media == JSON_PATCH:
        new = patch.apply_json_patch(shown, change)
    elif media == MERGE_PATCH:
        new = patch.merge_patch(shown, change)
    else:
        new = patch.strategic_merge_patch(shown, change, kind)
    patched: Obj = freeze(new)
    return patched


def decode_patched(
    kind: Kind, shown: Obj, new: Any, change: Any, media: str, level: str, held: Obj = EMPTY
) -> tuple[Obj, list[str]]:
    """Decode a patched object and return it with its unknown fields.

    `held` is the stored object. If the result is not a valid object of the kind, the error refers
    to the patch.
    """
    if not isinstance(new, dict):
        raise errors.bad_request(
            f'{kind.kind} in version "{kind.version}" cannot be handled as a {kind.kind}: '
            "the body is not a JSON object"
        )
    clean, unknown, error_message = strict.decode_strict(kind, Obj(new), held)
    if error_message is not None:
        message = (
            error_message.partition(f"cannot be handled as a {kind.kind}: ")[2] or error_message
        )
        if media == STRATEGIC_PATCH:
            message = _reword_type_error(message, _has_fraction(change))
    elif unknown and level == "Strict":
        message = f"strict decoding error: {', '.join(unknown)}"
    else:
        return clean, unknown
    if media == STRATEGIC_PATCH:
        value = strategic.format_go_value(freeze(_get_merge_remainder(change, shown)))
    else:
        ordered = _order_patched_fields(
            new, shown, wire.get_message_name(kind.group, kind.version, kind.kind)
        )
        value = json.dumps(ordered, ensure_ascii=False, separators=(",", ":"))
    raise errors.invalid_named("", "", "", [fielderrors.invalid_value("patch", value, message)])


def _order_patched_fields(new: Any, old: Any, message: str) -> Any:
    """Order fields as Go does: alphabetically where a patch touched them, else in struct order."""
    if new is old or not isinstance(new, dict):
        return _order_as_declared(new, message)
    before = old if isinstance(old, dict) else {}
    types = {field.name: field.type for field in wire.iter_fields(message)}
    return {
        key: _order_patched_fields(new[key], before.get(key), types.get(key, ""))
        for key in sorted(new)
    }


def _order_as_declared(value: Any, message: str) -> Any:
    if isinstance(value, list):
        return [_order_as_declared(item, message.removeprefix("[]")) for item in value]
    fields = list(wire.iter_fields(message))
    if not isinstance(value, dict) or not fields:
        return value
    order = {field.name: at for at, field in enumerate(fields)}
    types = {field.name: field.type for field in fields}
    for name, after in _DECLARED_AFTER.get(message, {}).items():
        order[name] = order[after]
    keys = sorted(value, key=lambda key: (order.get(key, len(order)), key in _LATER_NAMES))
    return {key: _order_as_declared(value[key], types.get(key, "")) for key in keys}


def _reword_type_error(message: str, has_fraction: bool) -> str:
    """Reword a type error to match upstream's conversion of a merged object."""
    match = _WRONG_TYPE.match(message)
    if match is None:
        return message
    source_type = {"number": "int64", "array": "slice", "object": "map"}.get(match[1], match[1])
    into = match[2]
    if into.startswith("map["):
        return f"cannot restore map from {source_type}"
    if into.startswith("[]"):
        return f"cannot restore slice from {source_type}"
    if "." in into:
        return f"cannot restore struct from: {source_type}"
    if source_type == "int64" and into == "string" and not has_fraction:
        return "cannot convert int64 to string"
    return f"unrecognized type: {into}"


def _has_fraction(value: Any) -> bool:
    """Return whether a patch contains a float. The decoder's error calls every number `number`."""
    if isinstance(value, (dict, list)):
        return any(map(_has_fraction, value.values() if isinstance(value, dict) else value))
    return isinstance(value, float)


def _get_merge_remainder(change: Any, original: Any) -> Any:
    """Return what remains of a strategic merge patch after it has been applied.

    Upstream consumes the directives, and the lists that they order, as it merges them.
    """
    if not isinstance(change, dict) or not isinstance(original, dict):
        return change
    return {
        key: _get_merge_remainder(value, original.get(key))
        for key, value in change.items()
        if not key.startswith(("$setElementOrder/", "$retainKeys"))
        and f"$setElementOrder/{key}" not in change
    }
