"""The entries of the Raft log, and the checks that a write must pass to become one.

Upstream: `InternalRaftRequest` in go.etcd.io/etcd/api/v3/etcdserverpb, and
`processInternalRaftRequestOnce` in server/v3/etcdserver/v3_server.go. The limit on in-flight
entries is not simulated.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.control_plane.etcd.errors import TOO_LARGE
from kubelab.control_plane.etcd.records import EtcdError, Failure
from kubelab.control_plane.etcd.server import validation
from kubelab.control_plane.etcd.store.sizes import (
    MAX_MESSAGE_BYTES,
    MAX_REQUEST_BYTES,
    RAFT_HEADER_BYTES,
    compute_size_bound,
    request_size,
)
from kubelab.sim.records.reasons import Origin


class Entry(NamedTuple):
    """A write to be replicated: the request to apply and the client that is waiting for it."""

    method: str
    request: Any
    client: str
    call_id: int
    origin: Origin | None = None

    @property
    def is_from_user(self) -> bool:
        """Whether the user asked for this write, directly or through the API server."""
        return self.origin is not None and self.origin.author in ("you", "you/etcd")

    def get_first_write(self) -> Any:
        """Return the request itself or, for a transaction, its first put or delete request."""
        operations = getattr(self.request, "success", ())
        writes = (one.request_put or one.request_delete_range for one in operations)
        return next(filter(None, writes), self.request)

    def summarize(self) -> str:
        """Describe the write in a word or two, such as `color=blue` or `delete web`."""
        write = self.get_first_write()
        key = getattr(write, "key", b"").decode("utf-8", "replace")
        name = key.rstrip("/").rpartition("/")[2]
        if not key:
            return self.method.replace("_", " ")
        if not hasattr(write, "value"):
            return f"delete {name}"
        if key.startswith("/registry/") or not isinstance(write.value, bytes):
            return f"put {name}"
        return f"{name}={write.value[:40].decode('utf-8', 'replace')}"


def validate_entry(entry: Entry) -> tuple[Failure | None, int]:
    """Validate a write, and return its failure (or None) and an upper bound on its size."""
    request = entry.request
    try:
        if entry.method == "txn":
            validation.check_txn(request)
        elif entry.method == "put":
            validation.check_put(request)
        elif entry.method == "delete_range":
            validation.check_delete_range(request)
    except EtcdError as error:
        return Failure(error.code, error.message), 0
    bound = compute_size_bound(request)
    if bound <= MAX_REQUEST_BYTES - RAFT_HEADER_BYTES:
        return None, bound
    size = request_size(request)
    if size > MAX_MESSAGE_BYTES:
        message = f"grpc: received message larger than max ({size} vs. {MAX_MESSAGE_BYTES})"
        return Failure(8, message), bound
    return TOO_LARGE if size + RAFT_HEADER_BYTES + 4 > MAX_REQUEST_BYTES else None, bound
