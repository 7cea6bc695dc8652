"""Convert between the storage version of a kind and the version that a client uses.

Every kind is stored in one version. Two built-in kinds are also served in another: Events as
events.k8s.io/v1, which renames some fields, and HorizontalPodAutoscalers as autoscaling/v1, which
supports only CPU. Objects are converted on both writes and reads.

Upstream: the generated conversions in pkg/apis/*.
"""

from __future__ import annotations

from kubelab.api import kinds
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import Obj, merge_fields
from kubelab.control_plane.apiserver.crd import discovery
from kubelab.control_plane.apiserver.handlers import autoscaling_v1

# Event field names, as (v1, events.k8s.io/v1).
EVENT_FIELDS = (
    ("involvedObject", "regarding"),
    ("message", "note"),
    ("reportingComponent", "reportingController"),
    ("source", "deprecatedSource"),
    ("firstTimestamp", "deprecatedFirstTimestamp"),
    ("lastTimestamp", "deprecatedLastTimestamp"),
    ("count", "deprecatedCount"),
)


def get_stored_kind(kind: Kind) -> Kind:
    """Return the version in which a kind is validated, which is the first with its prefix.

    A custom resource is validated in the client's version and then converted by
    `encode_for_storage`.
    """
    return kind if type(kind) is CustomKind else _STORED.get(kind.prefix, kind)


_STORED = {kind.prefix: kinds.list_versions(kind)[0] for kind in kinds.ALL if kind.prefix}


def encode_for_storage(kind: Kind, obj: Obj) -> Obj:
    """Convert a validated object to the form that is written to etcd."""
    return discovery.to_storage_version(kind, obj) if type(kind) is CustomKind else obj


def to_stored(kind: Kind, obj: Obj) -> Obj:
    """Convert an object from the client's version to the storage version."""
    target = get_stored_kind(kind)
    if target is kind:
        return obj
    return _convert(obj, kind, target)


def from_stored(kind: Kind, obj: Obj) -> Obj:
    """Convert a stored object to the client's version."""
    if obj.get("kind") != kind.kind:
        return obj
    if type(kind) is CustomKind:
        return discovery.to_served_version(kind, obj)
    source = get_stored_kind(kind)
    if source is kind:
        return obj
    return _convert(obj, source, kind)


def _convert(obj: Obj, source: Kind, target: Kind) -> Obj:
    if source.kind == "Event":
        pairs = EVENT_FIELDS if not source.group else [(b, a) for a, b in EVENT_FIELDS]
        renamed = dict(pairs)
        obj = Obj({renamed.get(field, field): value for field, value in obj.items()})
        if target.group:
            # Unlike the core group, events.k8s.io omits these fields when they are empty.
            obj = merge_fields(
                obj,
                **{
                    key: obj.get(key) or None
                    for key in ("reportingController", "reportingInstance")
                },
            )
    elif source.kind == "HorizontalPodAutoscaler":
        obj = autoscaling_v1.to_v1(obj) if target.version == "v1" else autoscaling_v1.from_v1(obj)
    return merge_fields(obj, apiVersion=target.api_version)
