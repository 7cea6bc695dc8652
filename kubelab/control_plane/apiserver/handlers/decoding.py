"""Decode a request body into an object of the kind that the URL specifies.

Upstream: k8s.io/apimachinery/pkg/runtime/serializer and k8s.io/apiserver/pkg/endpoints/handlers.
CBOR is not supported, because clients use it only when configured to.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from kubelab.api import errors, fielderrors, kinds
from kubelab.api.formats import bodies, yamlreader
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import (
    EMPTY,
    Obj,
    freeze,
    get,
    memoize_by_identities,
    merge_fields,
    thaw,
    with_,
    without,
)
from kubelab.api.protobuf import wire
from kubelab.api.rest import Request
from kubelab.control_plane.apiserver.defaults.defaults import apply_defaults
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.sim.records.passages import DECODER, Stage
from kubelab.sim.tree import memoize_by_identity

ACCEPTED = "application/json, application/yaml, application/vnd.kubernetes.protobuf"
MAX_FIELD_MANAGER_BYTES = 128
MAX_REQUEST_BODY_BYTES = 3 * 1024 * 1024
# The struct that Go's decoder uses to read a body's apiVersion and kind.
HEADER = (
    'into Go value of type struct { APIVersion string "json:\\"apiVersion,omitempty\\""; '
    'Kind string "json:\\"kind,omitempty\\"" }'
)
DUPLICATE_OWNER_WARNING = (
    ".metadata.ownerReferences contains duplicate entries{when}; API server dedups owner "
    "references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; "
    "duplicate UID(s) observed: {uids}"
)
VALIDATION = ("Ignore", "Warn", "Strict")


def get_header(request: Request, name: str) -> str:
    """Return a header's value, ignoring the case of its name, or an empty string."""
    headers = request.headers
    return str(
        headers[name] if name in headers else _lowercase_header_names(headers).get(name.lower(), "")
    )


@memoize_by_identity
def _lowercase_header_names(headers: Obj) -> dict[str, Any]:
    return {key.lower(): value for key, value in reversed(headers.items())}


def parse_body(request: Request) -> Any:
    """Parse the body into JSON values, or raise ApiError 400 or 415."""
    body = request.body
    if isinstance(body, (dict, list)) or body is None:
        return freeze(body)
    media = get_header(request, "Content-Type").partition(";")[0].strip().lower()
    if media == wire.MEDIA_TYPE:
        try:
            return freeze(wire.decode_body(body if isinstance(body, bytes) else b""))
        except wire.WireError as error:
            raise errors.bad_request(str(error)) from None
    text = body.decode("utf-8", "replace") if isinstance(body, bytes) else str(body)
    if media in ("", "application/json") or media.endswith("+json"):
        try:
            return freeze(bodies.parse_json(text)[0])
        except bodies.BodyError as error:
            raise errors.bad_request(
                f"couldn't get version/kind; json parse error: {error}"
            ) from None
    if media in ("application/yaml", "application/apply-patch+yaml"):
        try:
            return freeze(yamlreader.parse_first_document(text)[0])
        except yamlreader.YamlError as error:
            message = f"error converting YAML to JSON: {error}"
            raise errors.bad_request(f"error decoding YAML: {message}") from None
    raise errors.unsupported_media_type(ACCEPTED)


def read_body(pending: PendingRequest) -> object:
    """Parse the body as a step of the decoder, whose errors can quote it."""
    pending.progress.enter(Stage.DECODING, DECODER)
    return parse_body(pending.request)


def check_options(request: Request) -> None:
    """Validate the query parameters of a write request."""
    if not request.query and request.method != "PATCH":
        return  # Only server-side apply has a required parameter.
    option = {"POST": "CreateOptions", "PUT": "UpdateOptions", "PATCH": "PatchOptions"}.get(
        request.method, "DeleteOptions"
    )
    level, dry = request.query.get("fieldValidation"), request.query.get("dryRun")
    problem = None
    if level and level not in VALIDATION:
        problem = fielderrors.unsupported("fieldValidation", level, ("", *sorted(VALIDATION)))
    if dry is not None and dry != "All":
        problem = fielderrors.unsupported("dryRun", [dry], ("All",))
    problem = problem or _validate_field_manager(request)
    if problem is not None:
        raise errors.invalid_named(option, "meta.k8s.io", "", [problem])


def _validate_field_manager(request: Request) -> Any:
    """Return the error in the `fieldManager` or `force` parameter, if there is one."""
    manager, force = request.query.get("fieldManager"), request.query.get("force")
    applies = request.method == "PATCH" and "apply-patch" in get_header(request, "Content-Type")
    if applies and not manager:
        return fielderrors.required("fieldManager", "is required for apply patch")
    if request.method == "PATCH" and force is not None and not applies:
        return fielderrors.not_allowed("force", "may not be specified for non-apply patch")
    if manager and len(manager.encode()) > MAX_FIELD_MANAGER_BYTES:
        return fielderrors.too_long("fieldManager", MAX_FIELD_MANAGER_BYTES)
    return None


def decode_request_body(pending: PendingRequest, held: Obj = EMPTY) -> Obj:
    """Decode the object in a create or update request, or raise ApiError.

    `held` is the currently stored object, if it is known.
    """
    request, kind = pending.request, pending.route.kind
    body: Any = request.body
    if type(body) is Obj:
        # In-process clients send objects directly, so there is nothing to parse.
        return decode(pending, body, held=held)
    pending.progress.enter(Stage.DECODING, DECODER)
    parse_warnings: list[str] = []
    media = get_header(request, "Content-Type").partition(";")[0].strip().lower()
    text = None
    if media in ("", "application/json") or media.endswith("+json"):
        if body is None or isinstance(body, (bytes, str)):
            text = body.decode("utf-8", "replace") if isinstance(body, bytes) else body or ""
            try:
                body, duplicates = bodies.parse_json(text)
                parse_warnings = [f'duplicate field "{path}"' for path in duplicates]
            except bodies.BodyError as error:
                summary = bodies.summarize(text)
                raise errors.new_unrecognized_kind(kind.kind, str(error), summary) from None
    elif media == "application/yaml" and isinstance(body, (bytes, str)):
        body, parse_warnings = _parse_yaml_body(body, kind)
    else:
        body = parse_body(request)
    if body is None:
        body = EMPTY
    if not isinstance(body, dict):
        json_type = {list: "array", str: "string", bool: "bool"}.get(type(thaw(body)), "number")
        summary = bodies.summarize(text or json.dumps(body, separators=(",", ":")))
        raise errors.new_unrecognized_kind(
            kind.kind, f"json: cannot unmarshal {json_type} {HEADER}", summary
        )
    return decode(pending, freeze(body), told=parse_warnings, held=held)


def _parse_yaml_body(body: bytes | str, kind: Kind) -> tuple[Any, list[str]]:
    """Parse a YAML body and return the object and any warnings about duplicate keys.

    Raises ApiError 400 with the message of Go's YAML parser.
    """
    text = body.decode("utf-8", "replace") if isinstance(body, bytes) else body
    try:
        value, duplicates = yamlreader.parse_first_document(text)
    except yamlreader.YamlError as error:
        summary = bodies.summarize(text)
        raise errors.bad_request(
            f"the object provided is unrecognized (must be of type {kind.kind}): {error} "
            f"({summary})"
        ) from None
    lines = [f'  line {line}: key "{key}" already set in map' for line, key in duplicates]
    return freeze(value), ["\n".join(["yaml: unmarshal errors:", *lines])] if lines else []


def check_size(request: Request) -> None:
    """Reject a body that exceeds the size limit."""
    body = request.body
    if isinstance(body, (bytes, str)) and len(body) > MAX_REQUEST_BODY_BYTES:
        raise errors.too_large(MAX_REQUEST_BODY_BYTES)


def dedup_owner_references(pending: PendingRequest, obj: Obj, when: str = "") -> Obj:
    """Remove duplicate owner references and warn about them."""
    references = (obj.get("metadata") or EMPTY).get("ownerReferences") or ()
    if len(references) < 2:
        return obj
    kept: list[Any] = []
    duplicates = []
    for reference in references:
        if reference in kept:
            duplicates.append(str(reference.get("uid", "")))
        else:
            kept.append(reference)
    if not duplicates:
        return obj
    pending.warn(DUPLICATE_OWNER_WARNING.format(when=when, uids=", ".join(duplicates)))
    return with_(obj, ("metadata", "ownerReferences"), kept)  # type: ignore[no-any-return]


def require_name(pending: PendingRequest, obj: Any) -> None:
    """Reject an update whose object has no name."""
    if isinstance(obj, dict) and not get(obj, "metadata", "name"):
        raise errors.bad_request(
            f"the name of the object ({pending.route.name} based on URL) was undeterminable: "
            "name must be provided"
        )


def _raise_type_mismatch(
    pending: PendingRequest, kind: Kind, version: str, body_kind: str, value: Any
) -> None:
    """Raise the error for a body whose version or kind differs from the URL's."""
    group = version.rpartition("/")[0]
    # The core group has only v1, but other groups have versions that are no longer served.
    is_known_version = bool(group) or version == "v1"
    if (
        version != kind.api_version
        and is_known_version
        and (body_kind == kind.kind and group == kind.group)
    ):
        if isinstance(kind, CustomKind):
            for field in value:
                if field not in ("apiVersion", "kind", "metadata"):
                    pending.warn(f'unknown field "{field}"')
        raise errors.bad_request(
            f"the API version in the data ({version}) does not match the expected API version "
            f"({kind.api_version})"
        )
    short = version.rpartition("/")[2]
    message = (
        f"converting ({short}.{body_kind}) to "
        f"({kind.group.partition('.')[0] or 'core'}.{kind.kind}): unknown conversion"
    )
    if isinstance(kind, CustomKind):
        problem = fielderrors.invalid_value("kind", body_kind, f"must be {kind.kind}")
        raise errors.new_invalid(kind, str(get(value, "metadata", "name", default="")), [problem])
    if kinds.find(version, body_kind) is None:
        message = (
            f'no kind "{body_kind}" is registered for version "{version}" in scheme '
            '"k8s.io/kubernetes/pkg/api/legacyscheme/scheme.go:30"'
        )
    raise errors.new_undecodable_body(body_kind, short, kind.kind, message)


def decode(
    pending: PendingRequest,
    value: Any,
    kind: Kind | None = None,
    *,
    told: Sequence[str] = (),
    held: Obj = EMPTY,
) -> Obj:
    """Check a body against its schema, and warn about or reject unknown fields.

    `told` lists problems that were found during parsing, and `held` is the stored object.
    """
    kind = kind or pending.route.kind
    progress = pending.progress
    progress.enter(Stage.DECODING)
    check_type(pending, value, kind)
    progress.submit(value)
    if held:
        clean, unknown, error_message = strict.decode_strict(
            kind, with_type_meta(value, kind), held
        )
    else:
        clean, unknown, error_message = _check_new_object(kind, value)
    if error_message:
        progress.enter(Stage.DECODING, DECODER)
        raise errors.bad_request(error_message)
    progress.unknown = unknown
    report_unknown_fields(pending, kind, [*told, *unknown])
    return clean


def normalize_imported(kind: Kind, obj: Obj) -> Obj:
    """Apply defaults to an object from another cluster and drop its unknown fields."""
    clean, _, error_message = strict.decode_strict(kind, obj)
    return obj if error_message else apply_defaults(kind, clean)


@memoize_by_identities
def _check_new_object(kind: Kind, value: Any) -> tuple[Obj, list[str], str | None]:
    """Check a new object. The result is cached because controllers reuse the same body."""
    return strict.decode_strict(kind, with_type_meta(value, kind))


def check_type(pending: PendingRequest, value: Any, kind: Kind) -> None:
    """Reject a body that is not an object, or whose version or kind differs from the URL's."""
    if not isinstance(value, dict):
        raise errors.bad_request(
            f'{kind.kind} in version "{kind.version}" cannot be handled as a {kind.kind}: '
            "the body is not a JSON object"
            if value is not None
            else "EOF"
        )
    body_kind = value.get("kind") or kind.kind
    version = value.get("apiVersion") or kind.api_version
    if (version, body_kind) != (kind.api_version, kind.kind):
        _raise_type_mismatch(pending, kind, str(version), str(body_kind), value)


def with_type_meta(value: Any, kind: Kind) -> Obj:
    """Return the object with `apiVersion` and `kind` as its first fields."""
    head = {"apiVersion": kind.api_version, "kind": kind.kind}
    return Obj({**head, **value, **head})


def report_unknown_fields(pending: PendingRequest, kind: Kind, unknown: list[str]) -> None:
    """Ignore, warn about or reject unknown fields, according to `fieldValidation`."""
    if not unknown:
        return
    level = pending.request.query.get("fieldValidation") or "Warn"
    if level == "Strict":
        message = f"strict decoding error: {', '.join(unknown)}"
        raise errors.new_undecodable_body(kind.kind, kind.version, kind.kind, message)
    if level == "Warn":
        for text in unknown:
            pending.warn(text)


def ensure_name_and_namespace(pending: PendingRequest, obj: Obj) -> Obj:
    """Set the object's namespace and name from the URL, rejecting any mismatch."""
    route = pending.route
    metadata = original = obj.get("metadata")
    if metadata is None:
        metadata = EMPTY
    if metadata.get("resourceVersion") == "0":
        # A resourceVersion of zero is treated as unset.
        metadata = without(metadata, ("resourceVersion",))
    namespace = metadata.get("namespace")
    if route.kind.namespaced:
        if namespace and namespace != route.namespace:
            raise errors.wrong_namespace()
        if namespace != (route.namespace or None):
            metadata = merge_fields(metadata, namespace=route.namespace or None)
    elif namespace:
        # Cluster-scoped objects ignore the namespace.
        metadata = without(metadata, ("namespace",))
    name = metadata.get("name")
    if route.name and route.verb != "create" and name != route.name:
        if name:
            raise errors.wrong_name(name, route.name)
        metadata = merge_fields(metadata, name=route.name)
    return obj if metadata is original else merge_fields(obj, metadata=metadata)
