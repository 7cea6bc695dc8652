"""The `handle_scale` subresource, which exposes the replica count of any scalable kind.

Clients read, replace and patch an `autoscaling/v1` Scale, and the server writes the change to the
parent object.

Upstream: pkg/registry/apps/*/storage and ValidateScale in pkg/apis/autoscaling/validation.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api import errors, fielderrors, selectors
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, Obj, freeze, get, name_of, with_
from kubelab.api.patching import patch
from kubelab.api.rest import APPLY_PATCH, JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH, Response
from kubelab.control_plane.apiserver.crd import discovery
from kubelab.control_plane.apiserver.handlers import decoding, response_forms
from kubelab.control_plane.apiserver.handlers import patch as patching
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.registry import store
from kubelab.control_plane.apiserver.validation import formats
from kubelab.sim.records.passages import Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

# Scale is not a top-level resource. This kind is used only to decode bodies.
SCALE = Kind("autoscaling", "v1", "Scale", "scales", "scale", True, (), (), ("get",), (), "", ())
# Marks a custom resource that has no replica count.
UNSET = -(2**31)


def build_scale(obj: Obj, kind: Kind | None = None) -> Obj:
    """Return the Scale of a workload or custom resource."""
    if isinstance(kind, CustomKind):
        return _build_custom_scale(obj, kind)
    selector = get(obj, "spec", "selector", default=EMPTY)
    if "matchLabels" in selector or "matchExpressions" in selector:
        text = str(selectors.compile_selector(selector))
    else:
        text = ",".join(f"{key}={value}" for key, value in sorted(selector.items()))
    status = {"replicas": get(obj, "status", "replicas", default=0), "selector": text}
    return _build_scale(obj, get(obj, "spec", "replicas", default=0), status)


def _build_custom_scale(obj: Obj, kind: CustomKind, missing: int | None = None) -> Obj:
    desired, current, selector = discovery.read_scale(kind, obj)
    desired = missing if desired is None else desired
    if desired is None:
        path = kind.scale.get("specReplicasPath", "")
        raise errors.internal_error(f'the spec replicas field "{path}" does not exist')
    status: dict[str, Any] = {"replicas": current}
    return _build_scale(obj, desired, {**status, "selector": selector} if selector else status)


def _build_scale(obj: Obj, replicas: int, status: dict[str, Any]) -> Obj:
    metadata = {
        field: get(obj, "metadata", field)
        for field in ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
    }
    return freeze(  # type: ignore[no-any-return]
        {
            "kind": "Scale",
            "apiVersion": "autoscaling/v1",
            "metadata": {key: value for key, value in metadata.items() if value},
            "spec": {"replicas": replicas} if replicas else {},
            "status": status,
        }
    )


def handle_scale(server: APIServer, pending: PendingRequest) -> ConditionalWrite | Response:
    """Handle a GET, PUT or PATCH of the scale subresource."""
    kind = pending.route.kind
    old, revision = store.get_current_in_request_version(server, pending)
    if isinstance(kind, CustomKind):
        old = discovery.to_served_version(kind, old)
    versioned = with_(old, ("metadata", "resourceVersion"), str(revision))
    if isinstance(kind, CustomKind) and pending.request.method != "GET":
        # A write may set the replica count even if the object does not have one yet.
        current_scale = _build_custom_scale(versioned, kind, UNSET)
    else:
        current_scale = build_scale(versioned, kind)
    if pending.request.method == "GET":
        return Response(
            200,
            EMPTY,
            response_forms.transform_response(pending.request, kind, current_scale, server.now),
        )
    body = (
        _patch_scale(pending, current_scale)
        if pending.request.method == "PATCH"
        else _decode_scale(pending)
    )
    pending.progress.submit(body, current_scale)
    name = get(body, "metadata", "name")
    if name and name != pending.route.name:
        raise errors.wrong_name(name, pending.route.name)
    replicas = get(body, "spec", "replicas", default=0)
    if replicas == UNSET:
        path = get(kind.scale, "specReplicasPath") if isinstance(kind, CustomKind) else ""
        raise errors.bad_request(f'the spec replicas field "{path}" cannot be empty')
    if replicas < 0:
        pending.progress.enter(Stage.VALIDATION)
        problem = fielderrors.invalid_value("spec.replicas", replicas, formats.NOT_NEGATIVE)
        raise errors.new_invalid(SCALE, name_of(old), [problem])
    requested_version = get(body, "metadata", "resourceVersion")
    errors.require_version(kind, name_of(old), requested_version, revision)
    if isinstance(kind, CustomKind):
        scaled = discovery.with_replicas(kind, old, replicas)
    else:
        scaled = with_(old, ("spec", "replicas"), replicas)
    pending.progress.submit(scaled, old)
    outcome = store.plan_update(
        server, _as_parent_request(pending), old, scaled, revision, unconditional=True, door="scale"
    )
    if isinstance(outcome, ConditionalWrite):
        return outcome._replace(answer=build_scale(outcome.answer, kind))
    return outcome._replace(body=build_scale(outcome.body, kind))


def _decode_scale(pending: PendingRequest) -> Obj:
    """Decode the Scale in a PUT request."""
    return decoding.decode(pending, decoding.parse_body(pending.request), SCALE)


def _patch_scale(pending: PendingRequest, current_scale: Obj) -> Obj:
    """Apply a request's patch to a Scale."""
    media = decoding.get_header(pending.request, "Content-Type").partition(";")[0].strip()
    if media == APPLY_PATCH:
        return decoding.decode(pending, decoding.parse_body(pending.request), SCALE)
    if media not in (JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH):
        raise errors.unsupported_patch_type()
    change = patching.parse_patch(pending.request, media)
    apply_patch = patch.apply_json_patch if media == JSON_PATCH else patch.merge_patch
    new: Obj = freeze(apply_patch(current_scale, change))
    level = pending.request.query.get("fieldValidation") or "Warn"
    patching.decode_patched(SCALE, current_scale, new, change, media, level)
    return new


def _as_parent_request(pending: PendingRequest) -> PendingRequest:
    """Return a copy of the request that targets the parent object."""
    parent = PendingRequest(
        pending.token,
        pending.client,
        pending.call_id,
        pending.request,
        pending.route._replace(subresource=""),
    )
    parent.progress, parent.warnings = pending.progress, pending.warnings
    parent.answers, parent.door = pending.answers, pending.door
    return parent
