"""API errors: Status objects and the exception that carries them.

    400 bad_request, wrong_name, wrong_namespace,
        undecodable, unrecognized                      BadRequest
    401 unauthorized                                   Unauthorized
    403 forbidden, forbidden_path                      Forbidden
        namespace_terminating                          Forbidden, cause NamespaceTerminating
    404 not_found, not_found_named, no_resource        NotFound
    405 method_not_allowed, `read_only_cluster`             MethodNotAllowed
    406 not_acceptable                                 NotAcceptable
    409 already_exists                                 AlreadyExists
        conflict, precondition_failed                  Conflict
    410 expired                                        Expired
    413 too_large                                      RequestEntityTooLarge
    415 unsupported_media_type                         UnsupportedMediaType
    422 invalid                                        Invalid, one cause for each FieldError
        unprocessable                                  Invalid, without causes
    429 too_many_requests                              TooManyRequests
    500 internal_error                                 InternalError
        failure                                        (no reason)
    503 unavailable                                    ServiceUnavailable
    504 timeout, too_large_resource_version            Timeout

Components exchange failures as Status objects. ApiError is raised only inside a request handler and
in the user's own call. The messages match those of Kubernetes exactly.

Upstream: k8s.io/apimachinery/pkg/api/errors.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.fielderrors import FieldError as FieldError
from kubelab.api.kinds import Kind
from kubelab.sim.tree import EMPTY, Obj, freeze

MODIFIED = (
    "the object has been modified; please apply your changes to the latest version and try again"
)
JSON_MEDIA = "application/json, application/yaml, application/vnd.kubernetes.protobuf"
STREAM_MEDIA = "application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch"

# The text of an internal error after which a write may or may not be stored.
ETCD_TIMEOUT = "etcdserver: request timed out"
# When etcd gives that error: after five seconds plus two election timeouts.
ETCD_TIMEOUT_SECONDS = 7.0


class ApiError(Exception):
    """Raised when a request fails. `status` is the Status object and `code` is the HTTP code."""

    def __init__(self, status: Obj) -> None:
        super().__init__(str(status.get("message", "")))
        self.status = status
        self.code = int(status.get("code", 500))

    @property
    def reason(self) -> str:
        """The machine-readable reason, such as `NotFound`, or an empty string."""
        return str(self.status.get("reason", ""))

    def __reduce__(self) -> Any:
        return ApiError, (self.status,)

    def _render_traceback_(self) -> list[str]:
        """Show the API server's message in a notebook instead of a traceback."""
        return [f"The API server says: {self} ({self.reason or self.code})"]


# Constructors for each kind of error.


def new_status_error(
    code: int, message: str, reason: str = "", details: dict[str, Any] | None = None
) -> ApiError:
    """Create an error with a Failure status. `details` is omitted if it is None."""
    status: dict[str, Any] = {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": EMPTY,
        "status": "Failure",
        "message": message,
    }
    if reason:
        status["reason"] = reason
    if details is not None:
        status["details"] = details
    status["code"] = code
    return ApiError(freeze(status))


def _build_details(plural: str, group: str, name: str, **more: Any) -> dict[str, Any]:
    """Build the details that identify a resource, omitting empty fields."""
    details = {"name": name, "group": group, "kind": plural, **more}
    return {key: value for key, value in details.items() if value}


def _qualify_resource(plural: str, group: str) -> str:
    return f"{plural}.{group}" if group else plural


def bad_request(message: str) -> ApiError:
    """Return a 400 error for a malformed request."""
    return new_status_error(400, message, "BadRequest")


def wrong_name(in_body: str, in_path: str) -> ApiError:
    """Return a 400 error for a name that differs between the body and the URL."""
    return bad_request(
        f"the name of the object ({in_body}) does not match the name on the URL ({in_path})"
    )


def wrong_namespace() -> ApiError:
    """Return a 400 error for a namespace that differs between the body and the URL."""
    return bad_request(
        "the namespace of the provided object does not match the namespace sent on the request"
    )


def new_undecodable_body(kind: str, version: str, wanted: str, why: str) -> ApiError:
    """Return a 400 error for a body that cannot be decoded as the expected kind."""
    return bad_request(f'{kind} in version "{version}" cannot be handled as a {wanted}: {why}')


def new_unrecognized_kind(wanted: str, why: str, body: str) -> ApiError:
    """Return a 400 error for a body whose kind cannot be determined. `body` is a summary."""
    return bad_request(
        f"the object provided is unrecognized (must be of type {wanted}): "
        f"couldn't get version/kind; json parse error: {why} ({body})"
    )


def new_unauthorized() -> ApiError:
    """Return a 401 error for an unauthenticated client."""
    return new_status_error(401, "Unauthorized", "Unauthorized")


def new_forbidden(kind: Kind, name: str, why: str, causes: Sequence[Obj] = ()) -> ApiError:
    """Return a 403 error for a request that is not allowed."""
    return forbidden_named(kind.plural, kind.group, name, why, causes)


def forbidden_named(
    plural: str, group: str, name: str, why: str, causes: Sequence[Obj] = ()
) -> ApiError:
    """Return a 403 error for a resource identified by its plural and group."""
    quoted = f' "{name}"' if name else ""
    message = f"{_qualify_resource(plural, group)}{quoted} is forbidden: {why}"
    return new_status_error(
        403, message, "Forbidden", _build_details(plural, group, name, causes=list(causes))
    )


def forbidden_path(user: str, verb: str, path: str) -> ApiError:
    """Return a 403 error for a non-resource URL."""
    message = f'forbidden: User "{user}" cannot {verb} path "{path}"'
    return new_status_error(403, message, "Forbidden", {})


def namespace_terminating(kind: Kind, name: str, namespace: str) -> ApiError:
    """Return a 403 error for creating an object in a namespace that is being deleted."""
    cause = Obj(
        reason="NamespaceTerminating",
        message=f"namespace {namespace} is being terminated",
        field="metadata.namespace",
    )
    why = f"unable to create new content in namespace {namespace} because it is being terminated"
    return new_forbidden(kind, name, why, [cause])


def not_found(kind: Kind, name: str) -> ApiError:
    """Return a 404 error for an object that does not exist."""
    return not_found_named(kind.plural, kind.group, name)


def not_found_named(plural: str, group: str, name: str) -> ApiError:
    """Return a 404 error for a resource identified by its plural and group."""
    message = f'{_qualify_resource(plural, group)} "{name}" not found'
    return new_status_error(404, message, "NotFound", _build_details(plural, group, name))


def no_resource() -> ApiError:
    """Return a 404 error for an unknown resource in a served API group."""
    message = "the server could not find the requested resource"
    return new_status_error(404, message, "NotFound", {})


def method_not_allowed() -> ApiError:
    """Return a 405 error for a verb that the resource does not support."""
    message = "the server does not allow this method on the requested resource"
    return new_status_error(405, message, "MethodNotAllowed", {})


def read_only_cluster() -> ApiError:
    """Return a 405 error for a write to a read-only mirror of a real cluster."""
    message = "this cluster is a read-only mirror; call fork() to get a copy that you can change"
    return new_status_error(405, message, "MethodNotAllowed", {})


def not_acceptable() -> ApiError:
    """Return a 406 error for a request that accepts none of the available media types."""
    message = f"406: Not Acceptable\n\nAvailable representations: {JSON_MEDIA}, {STREAM_MEDIA}"
    return new_status_error(406, message, "NotAcceptable", {})


def not_acceptable_stream() -> ApiError:
    """Return a 406 error for a watch."""
    message = f"only the following media types are accepted: {STREAM_MEDIA}"
    return new_status_error(406, message, "NotAcceptable")


def already_exists(kind: Kind, name: str, *, terminating: bool = False) -> ApiError:
    """Return a 409 error for a name that is already in use."""
    message = f'{kind.resource} "{name}" already exists'
    if terminating:
        message = f"object is being deleted: {message}"
    return new_status_error(
        409, message, "AlreadyExists", _build_details(kind.plural, kind.group, name)
    )


def new_conflict(kind: Kind, name: str, why: str = MODIFIED, *, subresource: str = "") -> ApiError:
    """Return a 409 conflict. By default, it reports that the object changed after it was read."""
    plural = f"{kind.plural}/{subresource}" if subresource else kind.plural
    resource = _qualify_resource(plural, kind.group)
    message = f'Operation cannot be fulfilled on {resource} "{name}": {why}'
    return new_status_error(409, message, "Conflict", _build_details(plural, kind.group, name))


class StaleVersion(ApiError):
    """A conflict that also knows the two resourceVersions, which its Status leaves out."""

    def __init__(self, conflict: ApiError, sent: object, stored: int) -> None:
        super().__init__(conflict.status)
        self.sent, self.stored = str(sent), stored


def require_version(kind: Kind, name: str, sent: object, stored: int) -> None:
    """Raise a conflict if a request names another resourceVersion than the stored one."""
    if sent and sent != str(stored):
        raise StaleVersion(new_conflict(kind, name), sent, stored)


def precondition_failed(kind: Kind, name: str, field: str, given: str, held: str) -> ApiError:
    """Return a 409 error for a delete whose UID or resourceVersion precondition fails.

    Unlike in other errors, the details contain the kind rather than the resource.
    """
    then = (
        "The object might have been deleted and then recreated"
        if field == "UID"
        else "The object might have been modified"
    )
    why = (
        f"the {field} in the precondition ({given}) does not match "
        f"the {field} in record ({held}). {then}"
    )
    message = f'Operation cannot be fulfilled on {kind.group_kind} "{name}": {why}'
    return new_status_error(409, message, "Conflict", _build_details(kind.kind, kind.group, name))


def new_resource_expired(message: str, continue_token: str = "") -> ApiError:
    """Return a 410 error for a revision that is no longer available."""
    error = new_status_error(410, message, "Expired")
    if not continue_token:
        return error
    return ApiError(Obj({**error.status, "metadata": Obj({"continue": continue_token})}))


def too_old_resource_version(asked: int, oldest: int) -> ApiError:
    """Return a 410 error for a watch that starts before the oldest available revision."""
    return new_resource_expired(f"too old resource version: {asked} ({oldest})")


def too_large(limit_bytes: int = 3 * 1024 * 1024) -> ApiError:
    """Return a 413 error for a body that is too large."""
    message = f"Request entity too large: limit is {limit_bytes}"
    return new_status_error(413, message, "RequestEntityTooLarge", {})


def unsupported_media_type(accepted: str = JSON_MEDIA) -> ApiError:
    """Return a 415 error for a body in an unsupported format."""
    message = (
        "the body of the request was in an unknown format - "
        f"accepted media types include: {accepted}"
    )
    return new_status_error(415, message, "UnsupportedMediaType")


def unsupported_patch_type() -> ApiError:
    """Return a 415 error for an unsupported patch content type."""
    return new_status_error(415, "415: Unsupported Media Type", "UnsupportedMediaType", {})


def new_invalid(kind: Kind, name: str, causes: Sequence[FieldError]) -> ApiError:
    """Return a 422 error for an object that fails validation, with one cause per field error."""
    return invalid_named(kind.kind, kind.group, name, causes)


def invalid_named(kind: str, group: str, name: str, causes: Sequence[FieldError]) -> ApiError:
    """Return a 422 error for a kind given by name, such as `PatchOptions`. It can be empty."""
    texts = list(dict.fromkeys(str(cause) for cause in causes))
    summary = texts[0] if len(texts) == 1 else f"[{', '.join(texts)}]"
    message = f'{_qualify_resource(kind, group)} "{name}" is invalid: {summary}'
    details = _build_details(kind, group, name, causes=[cause.cause for cause in causes])
    return new_status_error(422, message, "Invalid", details)


def new_unprocessable_entity() -> ApiError:
    """Return a 422 error without causes, for a JSON patch that cannot be applied."""
    message = "the server rejected our request due to an error in our request"
    return new_status_error(422, message, "Invalid", {})


def too_many_requests(
    message: str, *, retry_after: int = 0, causes: Sequence[Obj] = ()
) -> ApiError:
    """Return a 429 error, for example for an eviction that a disruption budget blocks."""
    details: dict[str, Any] = {}
    if causes:
        details["causes"] = list(causes)
    if retry_after:
        details["retryAfterSeconds"] = retry_after
    return new_status_error(429, message, "TooManyRequests", details)


def internal_error(message: str) -> ApiError:
    """Return a 500 error for an unexpected failure."""
    details = {"causes": [{"message": message}]}
    return new_status_error(500, f"Internal error occurred: {message}", "InternalError", details)


def new_service_unavailable(message: str) -> ApiError:
    """Return a 503 error for a server that is temporarily unavailable."""
    return new_status_error(503, message, "ServiceUnavailable")


def too_large_resource_version(asked: int, current: int) -> ApiError:
    """Return a 504 error for a resourceVersion that the server has not reached yet."""
    cause = {"reason": "ResourceVersionTooLarge", "message": "Too large resource version"}
    message = f"Timeout: Too large resource version: {asked}, current: {current}"
    return new_status_error(504, message, "Timeout", {"causes": [cause], "retryAfterSeconds": 1})
