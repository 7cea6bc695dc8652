"""The terms in which the API server records a request's passage through its stages.

`apiserver/recording` writes these records, and `explain/records/passages.py` reads them.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.sim.links import OUTSIDE

# The key of the records in an event's detail. One event can continue several requests.
PASSAGES_KEY = "passages"
# The text that replaces a Secret's value or a token.
HIDDEN = "(hidden)"
# A record keeps this many of the changes that one step makes.
MAX_CHANGES = 250


class Stage:
    """The names of the stages, in the order in which they run."""

    AUTHENTICATION = "authentication"
    AUTHORIZATION = "authorization"
    # Reading the path, options and body. This stage is recorded only if it refuses the request.
    DECODING = "decoding"
    # Merging a server-side apply into the stored object. It too is recorded only if it refuses.
    MERGING = "merging"
    DEFAULTS = "defaults"
    MUTATING = "mutating admission"
    VALIDATION = "validation"
    VALIDATING = "validating admission"
    STORAGE = "storage"
    # A kubelet, a pod or an aggregated API server answers instead of storage.
    PROXY = "proxy"


class Outcome:
    """What a successful write has done."""

    STORED = "stored"
    DELETED = "deleted"
    UNCHANGED = "unchanged"
    DRY_RUN = "dry run"


class Actor(NamedTuple):
    """Who checks or changes an object, such as `Actor("LimitRanger", "LimitRange", "small")`.

    Attributes:
        part: The name of an admission plugin, or the part of one of the constants below.
        kind: The kind of the object that it follows, or `webhook`.
        name: The name of that object or webhook.
    """

    part: str = ""
    kind: str = ""
    name: str = ""

    @property
    def is_routine(self) -> bool:
        """Whether this actor does the same in every cluster, whatever the user has set up."""
        return not self.kind and self.part in ROUTINE_PARTS


# The stage itself.
SERVER = Actor()
# Normalizes values, converts between versions, and takes the namespace from the path.
DECODER = Actor("decoder")
# Drops unknown fields. For a custom resource, this actor and the next one also name the CRD.
SCHEMA = Actor("schema")
DEFAULT = Actor("default")
# Sets the fields that the server owns, such as the UID, status and deletionTimestamp.
REGISTRY = Actor("registry")
ALLOCATOR = Actor("allocator")
IMPERSONATION = Actor("impersonation")
# Refuses a role or binding that grants more than its author may do.
ESCALATION = Actor("escalation")
# Refuses a server-side apply that conflicts with another manager.
FIELD_MANAGER = Actor("field manager")
EVICTION = Actor("eviction")
CACHE = Actor("cache")
ETCD = Actor("etcd")

ROUTINE_PARTS = frozenset(
    [actor.part for actor in (SERVER, DECODER, DEFAULT, REGISTRY, CACHE, ETCD)]
    + ["NamespaceLifecycle", "LimitRanger", "ServiceAccount", "Priority", "RuntimeClass"]
    + ["DefaultTolerationSeconds", "PodSecurity"]
)

FieldPath = tuple[str | int, ...]
ADDED, CHANGED, DROPPED = "added", "changed", "dropped"


class Change(NamedTuple):
    """A field that is `ADDED`, `CHANGED` or `DROPPED`. In a list, later items move accordingly."""

    path: FieldPath
    action: str
    old: object
    new: object


def format_field(path: FieldPath) -> str:
    """Format a path as the API's errors do, such as `spec.containers[0].image`."""
    return "".join(f"[{key}]" if isinstance(key, int) else f".{key}" for key in path)[1:]


def is_own_request(client: str, user: str) -> bool:
    """Check whether a request comes from the user, one of their programs or a pod."""
    return client.startswith(("you", "door/", OUTSIDE)) and not user.startswith("system:node:")
