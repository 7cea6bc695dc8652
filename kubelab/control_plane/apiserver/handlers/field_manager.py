"""Field ownership tracking: which manager last wrote each field.

The manager of a write is its `fieldManager` parameter, or else the part of the User-Agent before
the slash. `kubelab/api/patching/apply.py` computes the resulting managedFields.

Upstream: k8s.io/apiserver/pkg/endpoints/handlers/fieldmanager.
"""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING

from kubelab.api.kinds import Kind
from kubelab.api.objects import (
    NOTHING,
    Arr,
    Obj,
    get,
    merge_fields,
)
from kubelab.api.patching import apply as fields
from kubelab.api.patching import fieldsets
from kubelab.control_plane.apiserver.handlers import decoding
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.registry import strategy
from kubelab.sim.kernel import format_timestamp

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer


def get_field_manager(
    pending: PendingRequest, kind: Kind, operation: str, door: str | None = None
) -> fields.FieldManagerIdentity:
    """Return the field manager of a write request."""
    name = str(pending.request.query.get("fieldManager") or "")
    agent = "" if name else decoding.get_header(pending.request, "User-Agent")
    subresource = pending.route.subresource if door is None else door
    return _build_field_manager(name, agent, operation, kind.api_version, subresource)


@lru_cache(maxsize=1024)
def _build_field_manager(
    name: str, agent: str, operation: str, api_version: str, subresource: str
) -> fields.FieldManagerIdentity:
    name = name or agent.partition("/")[0] or "kube-apiserver"
    return fields.FieldManagerIdentity(name, operation, api_version, subresource)


def update_managed_fields(
    server: APIServer,
    pending: PendingRequest,
    kind: Kind,
    old: Obj,
    new: Obj,
    door: str | None = None,
) -> Arr:
    """Return the managedFields after a write other than an apply. `old` is empty on create."""
    who = get_field_manager(pending, kind, "Update", door)
    if who.subresource == "status" and new["metadata"] is not old["metadata"]:
        new = merge_fields(new, metadata=strategy.get_status_metadata(kind, old, new))
    # Writes to the scale subresource are recorded without a timestamp.
    time = "" if who.subresource == "scale" else format_timestamp(server.now)
    return fields.update_managed_fields(fieldsets.get_kind_type(kind), old, new, who, time)


def with_managed_fields(obj: Obj, managers: Arr | None) -> Obj:
    """Return the object with the given managedFields."""
    if managers == get(obj, "metadata", "managedFields", default=NOTHING):
        return obj
    return Obj(obj, metadata=merge_fields(obj["metadata"], managedFields=managers or None))
