"""The state of an in-flight request, and the write that it produces.

`PendingRequest` holds a request's state while the server waits for etcd. `ConditionalWrite`
describes what the registry has decided to write, including its preconditions.

Upstream: this state lives on the stack of the goroutine that serves the request.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.objects import Obj
from kubelab.api.rest import SHARED, Request, Response
from kubelab.control_plane.apiserver.recording.progress import Progress
from kubelab.control_plane.apiserver.routes import Route
from kubelab.sim.records.passages import is_own_request
from kubelab.sim.records.reasons import Origin

# The kinds that controllers build from a template, a class or a custom resource. Defaults and
# admission add to these, and only a record can tell their values from the controller's.
TEMPLATED_KINDS = frozenset(
    {"Pod", "ReplicaSet", "Job", "PersistentVolumeClaim", "PersistentVolume", "ResourceClaim"}
    | {"Deployment", "StatefulSet", "DaemonSet", "CronJob", "Service"}
)


class ConditionalWrite(NamedTuple):
    """A conditional put or delete of one object.

    Attributes:
        obj: The object to store, or None to delete the key.
        expected: The mod_revision that the key must have, or 0 if it must not exist.
        answer: The response body.
        extra: Other keys to write in the same transaction.
        stamp: Whether to set the new resourceVersion in the response.
        beside: Other objects to update, each conditional on its own revision.
        removes: Whether to delete the object immediately after writing it.
    """

    name: str
    key: str
    obj: Obj | None
    expected: int
    answer: Obj
    status: int = 200
    extra: tuple[tuple[str, Obj | None], ...] = ()
    stamp: bool = True
    beside: tuple[tuple[str, Obj, int], ...] = ()
    removes: bool = False


class PendingRequest:
    """A request that has not been answered yet."""

    __slots__ = (
        "answers",
        "asked",
        "call_id",
        "calling",
        "client",
        "collection",
        "container",
        "current",
        "door",
        "dry",
        "fresh",
        "is_recorded",
        "is_secret",
        "is_wanted",
        "mutations",
        "node",
        "node_object",
        "peers",
        "permission",
        "progress",
        "received_ns",
        "request",
        "route",
        "shared",
        "token",
        "tries",
        "warnings",
        "write",
    )

    def __init__(
        self, token: int, client: str, call_id: int, request: Request, route: Route
    ) -> None:
        self.token = token
        self.client = client
        self.call_id = call_id
        self.request = request
        self.route = route
        # The event that delivered the request, recorded as the cause of later work.
        self.asked: int | None = None
        self.received_ns = 0
        # The current object and revision, from the cache or (if `fresh`) from etcd.
        self.current: tuple[Obj, int] | None = None
        self.fresh = False
        # In-process clients receive objects directly, without conversion.
        self.shared = request.headers.get("Accept") == SHARED
        # A dry run does everything except the write.
        self.dry = bool(request.query.get("dryRun"))
        self.tries = 0
        # The authorizer's reason for allowing the request, and the matching rule.
        self.permission: tuple[str, Obj | None] = ("", None)
        self.progress = Progress()
        # Whether to record the request even if it succeeds.
        is_creation = route.verb == "create" and not route.subresource
        is_templated = is_creation and route.kind.built_in_name in TEMPLATED_KINDS
        self.is_wanted = is_templated or is_own_request(client, request.user)
        # Whether an event has a record of the request, and whether records must hide its values.
        self.is_recorded = self.is_secret = False
        self.mutations: Obj | None = None
        self.warnings: list[str] = []
        self.write: ConditionalWrite | None = None
        # The subresource used for the change, which is kept even if the route is rewritten.
        self.door = route.subresource
        # Webhook responses by call key, and the key of the call in progress.
        self.answers: dict[str, Any] = {}
        self.calling = ""
        # For streaming requests, the target container and its node.
        self.container = ""
        self.node = ""
        self.node_object: Obj | None = None
        # For `deletecollection`, how many deletions are unanswered, and the response so far.
        self.collection: tuple[int, Response] | None = None
        # The messages sent to other components on behalf of this request.
        self.peers: dict[str, tuple[str, tuple[Any, ...]]] = {}

    @property
    def origin(self) -> Origin:
        """Who wants the request, and why."""
        request = self.request
        received = request.parent_event or self.asked or 0
        return Origin(request.author or self.client, request.decision, received, 0, self.mutations)

    def record_mutation(self, plugin: str, value: str = "") -> None:
        """Record that admission has changed the object, and the value that it has set."""
        self.mutations = Obj({**(self.mutations or {}), plugin: value})

    def warn(self, *texts: str) -> None:
        """Add `Warning` headers for the client, skipping duplicates."""
        if texts:
            self.warnings += [text for text in dict.fromkeys(texts) if text not in self.warnings]
