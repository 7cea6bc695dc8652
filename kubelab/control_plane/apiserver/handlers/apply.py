"""Server-side apply: create an object, or merge a manager's configuration into it.

Upstream: applyPatcher in k8s.io/apiserver/pkg/endpoints/handlers/patch.go.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from kubelab.api import errors, kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import (
    EMPTY,
    Obj,
    freeze,
    get,
    merge_fields,
    name_of,
    namespace_of,
    with_,
)
from kubelab.api.patching import apply as fields
from kubelab.api.patching import fieldsets
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver import routes
from kubelab.control_plane.apiserver.handlers import decoding, versioning
from kubelab.control_plane.apiserver.handlers.field_manager import get_field_manager
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.registry import store, strategy
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.sim.kernel import format_timestamp
from kubelab.sim.records.passages import FIELD_MANAGER, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def handle_apply(server: APIServer, pending: PendingRequest) -> ConditionalWrite | Response:
    """Handle a server-side apply by creating the object or merging the configuration into it."""
    route, kind = pending.route, versioning.get_stored_kind(pending.route.kind)
    applied = decoding.read_body(pending)
    progress = pending.progress
    progress.enter(Stage.DECODING)
    if not isinstance(applied, dict) or not applied.get("kind"):
        raise errors.bad_request("invalid object type: /, Kind=")
    if get(applied, "metadata", "managedFields"):
        raise errors.bad_request("metadata.managedFields must be nil")
    version = str(applied.get("apiVersion") or "")
    if kinds.find(version, applied["kind"]) and applied["kind"] != route.kind.kind:
        group_version = version if "/" in version else f"/{version}"
        raise errors.bad_request(f"invalid object type: {group_version}, Kind={applied['kind']}")
    type_ = fieldsets.get_kind_type(kind)
    _validate_apply_configuration(route.kind, type_, Obj(applied))
    if route.subresource == "status":
        applied = _drop_non_status_metadata(kind, applied)
    config = decoding.ensure_name_and_namespace(pending, decoding.decode(pending, applied))
    config = versioning.to_stored(route.kind, config)
    force = routes.is_true(pending.request.query.get("force"))
    who, time = get_field_manager(pending, kind, "Apply"), format_timestamp(server.now)
    try:
        old, revision = store.get_current_in_request_version(server, pending)
    except errors.ApiError:
        if not pending.fresh or route.subresource:
            raise
        if get(applied, "metadata", "uid"):
            raise
        new, managers = fields.apply_configuration(
            type_, None, config, applied, who, time, force=force
        )
        return store.plan_create(server, pending, new, managers)
    progress.enter(Stage.MERGING, FIELD_MANAGER)
    requested_version = get(config, "metadata", "resourceVersion")
    errors.require_version(kind, name_of(old), requested_version, revision)
    last = get(old, "metadata", "annotations", LAST_APPLIED) if who.name == "kubectl" else None
    yielding = _find_last_applied_fields(type_, kind, old, last) if last else None
    new, managers = fields.apply_configuration(
        type_, old, config, applied, who, time, force=force, yielding=yielding
    )
    if last and get(new, "metadata", "annotations", LAST_APPLIED):
        new = with_(new, ("metadata", "annotations", LAST_APPLIED), _format_last_applied(applied))
    progress.submit(new, old)
    return store.plan_update(
        server, pending, old, new, revision, unconditional=True, managers=managers
    )


def _drop_non_status_metadata(kind: Kind, applied: dict[str, Any]) -> Obj:
    """Remove the metadata that cannot be changed through the status subresource."""
    names = (
        "name",
        "namespace",
        "uid",
        "resourceVersion",
        *strategy.get_status_mutable_metadata(kind),
    )
    metadata = applied.get("metadata") or EMPTY
    return merge_fields(
        Obj(applied), metadata={key: metadata[key] for key in names if key in metadata}
    )


def _find_last_applied_fields(
    type_: fieldsets.FieldType, kind: Kind, live: Obj, last: str
) -> fieldsets.Tree:
    """Return the fields that client-side apply set and that have not changed since.

    kubectl may take over these fields without a conflict when a user switches to server-side apply.

    Upstream: managedfields/internal/lastappliedmanager.go.
    """
    try:
        before = freeze(json.loads(last))
    except ValueError:
        return None
    if not isinstance(before, dict) or before.get("apiVersion") != kind.api_version:
        return None
    fresh, gone = fieldsets.compare(type_, before, live)
    return fieldsets.difference(fieldsets.to_field_set(type_, before), fieldsets.union(fresh, gone))


def _format_last_applied(applied: dict[str, Any]) -> str:
    """Serialize an applied configuration for the last-applied annotation."""
    metadata = {key: value for key, value in applied["metadata"].items() if key != "annotations"}
    annotations_ = dict(applied["metadata"].get("annotations") or {})
    annotations_.pop(LAST_APPLIED, None)
    if annotations_:
        metadata["annotations"] = annotations_
    text = json.dumps(
        {**applied, "metadata": metadata}, separators=(",", ":"), sort_keys=True, ensure_ascii=False
    )
    for character, escape in (("<", "\\u003c"), (">", "\\u003e"), ("&", "\\u0026")):
        text = text.replace(character, escape)
    return text + "\n"


def _validate_apply_configuration(kind: Kind, type_: fieldsets.FieldType, applied: Obj) -> None:
    """Reject an applied configuration that has unknown fields or duplicate list keys."""
    problem = _find_duplicate_key(type_, applied, "")
    if not problem:
        for text in strict.decode_strict(kind, Obj({**applied, "apiVersion": kind.api_version}))[1]:
            problem = f".{text.split(chr(34))[1]}: field not declared in schema"
            break
    if problem:
        version = kind.api_version if kind.group else f"/{kind.version}"
        raise errors.new_status_error(
            500,
            f"failed to create typed patch object ({namespace_of(applied)}/{name_of(applied)}; "
            f"{version}, Kind={kind.kind}): {problem}",
        )


def _find_duplicate_key(type_: fieldsets.FieldType, value: object, path: str) -> str:
    """Describe the first list that has a duplicate key, or return an empty string."""
    if fieldsets.is_leaf(type_, value):
        return ""
    if isinstance(value, list):
        seen: dict[str, object] = {}
        for item in value:
            if type_.form == "list" and not isinstance(item, dict):
                return ""
            key = fieldsets.get_item_key(type_, item)
            if key in seen:
                return f"{path}: duplicate entries for key {fieldsets.format_path_element(key)}"
            seen[key] = item
        messages = (
            _find_duplicate_key(
                fieldsets.get_child_type(type_, key),
                item,
                path + fieldsets.format_path_element(key),
            )
            for key, item in seen.items()
        )
        return next((text for text in messages if text), "")
    for name, item in (value or EMPTY).items():  # type: ignore[attr-defined]
        text = _find_duplicate_key(type_.get_child_type(name), item, f"{path}.{name}")
        if text:
            return text
    return ""
