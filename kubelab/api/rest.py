"""The request and response types of the API server.

The same two types are used for messages between components, for `Cluster.request` and for the HTTP
server, so a single handler serves all three.

Upstream: Request and Response in net/http, and k8s.io/client-go/rest for the paths.
"""

from __future__ import annotations

from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import quote

from kubelab.api import errors, kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, Obj
from kubelab.sim.interface import arguments
from kubelab.sim.interface.results import display_briefly

JSON_PATCH = "application/json-patch+json"
MERGE_PATCH = "application/merge-patch+json"
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
APPLY_PATCH = "application/apply-patch+yaml"

_STATUS_PHRASES = {
    **{status.value: status.phrase for status in HTTPStatus},
    # Python 3.13 has renamed these, but Go has not.
    413: "Request Entity Too Large",
    422: "Unprocessable Entity",
}

# In-process components accept this media type, much as real components request protobuf. They
# receive the server's own objects, each with its kind, instead of a serialized copy.
SHARED = "application/x-shared-objects"

ADMIN = "kubernetes-admin"


class Request(NamedTuple):
    """An HTTP request. `path` excludes the query, and names keep the client's capitalization.

    `body` is an object, raw bytes from a socket, or None. `user` is the authenticated user, and
    `groups` are any groups beyond those implied by the user's name. If `user` is empty, the request
    is anonymous unless its headers contain a token.
    """

    method: str
    path: str
    query: Obj = EMPTY
    headers: Obj = EMPTY
    body: Any = None
    user: str = ADMIN
    groups: tuple[str, ...] = ()
    uid: str = ""
    extra: Obj = EMPTY
    # External clients cannot set the remaining fields.
    # The time at which a deferred request was meant to be sent.
    meant_ns: int = 0
    # The component that the sender stands in for, and the record of the decision behind a write.
    author: str = ""
    decision: Obj | None = None
    # The event of the `deletecollection` request that this one is part of.
    parent_event: int = 0


@display_briefly
class Response(NamedTuple):
    """An HTTP response. `body` is an object or text, or a Status if `status` is 400 or higher."""

    status: int
    headers: Obj = EMPTY
    body: Any = None

    @property
    def ok(self) -> bool:
        """Whether the request succeeded."""
        return self.status < 400

    @property
    def reason(self) -> str:
        """The failure reason, such as `NotFound` or `Conflict`, or an empty string."""
        return str(self.body.get("reason", "")) if isinstance(self.body, dict) else ""

    @property
    def message(self) -> str:
        """The failure message."""
        return str(self.body.get("message", "")) if isinstance(self.body, dict) else ""


def build_url(kind: Kind, namespace: str = "", name: str = "", subresource: str = "") -> str:
    """Return the URL path of a collection, an object or a subresource."""
    path = kind.path
    if namespace and kind.namespaced:
        path += f"/namespaces/{namespace}"
    path += f"/{kind.plural}"
    if name:
        path += f"/{name}"
    if subresource:
        path += f"/{subresource}"
    return path


def escape_path_segment(value: Any, argument: str) -> str:
    """Escape a name as a path segment. Raises ValueError if it could alter the path."""
    name = arguments.validate_text(value, argument)
    if name in (".", "..") or "/" in name or "%" in name:
        raise ValueError(f"{argument} must not be '.' or '..' or contain '/' or '%', got {name!r}")
    return quote(name, safe=":")


def resolve_kind(word: str) -> Kind:
    """Resolve a name such as `po`, `Pod` or `apps/v1/Deployment` to a kind. Raises ApiError."""
    if not isinstance(word, str):
        raise arguments.WrongType(f"kind must be a string such as 'pod', got {word!r}")
    kind = None
    if word.count("/"):
        api_version, _, name = word.rpartition("/")
        kind = kinds.find(api_version, name)
    kind = kind or kinds.resolve(word)
    if kind is None:
        suggestion = kinds.suggest_resource(word)
        hint = f'; did you mean "{suggestion}"?' if suggestion else ""
        text = f'the server doesn\'t have a resource type "{word}"{hint}'
        raise errors.new_status_error(404, text, "NotFound", {})
    return kind


def format_status(code: int) -> str:
    """Return a status code with its phrase, such as `201 Created`."""
    return f"{code} {_STATUS_PHRASES.get(code, '')}".strip()
