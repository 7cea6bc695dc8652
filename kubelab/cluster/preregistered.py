"""Preloads the nodes of a large cluster into etcd, as if they had already joined.

Normally the kubelet registers its node, and controllers then assign a pod CIDR and remove the
initial taint. That takes six writes, which would be the same for each of thousands of nodes. This
module creates the outcome directly: a Ready Node and its Lease, matching what a smaller cluster
contains shortly after it starts.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api import kinds
from kubelab.api.objects import (
    EMPTY,
    Arr,
    Obj,
    annotations_of,
    freeze,
    get,
    labels_of,
    merge_fields,
    name_of,
    with_,
    without,
)
from kubelab.api.patching import apply, fieldsets
from kubelab.cluster import nodes as machines
from kubelab.cluster.options import ClusterOptions
from kubelab.control_plane.controllers import nodeipam, nodettl
from kubelab.node.kubelet.hollow import hollow_nodes
from kubelab.node.kubelet.node import node_status
from kubelab.node.runtime.cri.runtimes import RUNTIME_CLASSES
from kubelab.sim.kernel import World, format_micro_timestamp, format_timestamp

NODE, LEASE = (
    kinds.get_by_qualified_name("v1/Node"),
    kinds.get_by_qualified_name("coordination.k8s.io/v1/Lease"),
)


class NodeShape(NamedTuple):
    """The parts of a Node, other than its pod CIDR, that determine its managedFields."""

    labels: tuple[str, ...]
    annotations: tuple[str, ...]
    spec: Obj


def are_hollow(nodes: list[Obj], options: ClusterOptions) -> bool:
    """Return whether a cluster's nodes start hollow and get their own components only on demand."""
    usual = (options.runtime, options.control_plane, options.store) == ("containerd", None, None)
    return len(nodes) > machines.LARGE and usual and len(options.ip_families) == 1


def build_preloaded_objects(
    world: World, nodes: list[Obj], runtime: str
) -> dict[str, tuple[int, Obj]]:
    """Return the Nodes and Leases to preload by etcd key, each with its revision."""
    preloaded: dict[str, tuple[int, Obj]] = {}
    now, rng = format_timestamp(world.now), world.get_rng("joined")
    taken = {get(node, "spec", "podCIDR"): None for node in nodes}
    free = (
        block
        for at in range(1, nodeipam.BLOCKS)
        if (block := nodeipam.get_ipv4_block(at)) not in taken
    )
    ttl = {nodettl.ANNOTATION: str(nodettl.get_ttl_seconds(len(nodes)))}
    cached: tuple[NodeShape, Arr] | None = None
    for number, manifest in enumerate(nodes, 1):
        address = str(machines.FIRST_ADDRESS + number)
        seen = node_status.ObservedState(
            address, RUNTIME_CLASSES[runtime].version, True, booted_ns=world.now
        )
        first = node_status.build_initial_node(manifest, seen, now)
        spec = first.get("spec") or EMPTY
        network = spec.get("podCIDR") or next(free)
        metadata = merge_fields(first["metadata"], annotations={**annotations_of(first), **ttl})
        node = merge_fields(
            first, metadata=metadata, spec={**spec, "podCIDR": network, "podCIDRs": [network]}
        )
        shape = NodeShape(tuple(labels_of(first)), tuple(annotations_of(first)), spec)
        if cached is None or cached[0] != shape:
            cached = shape, _get_node_managed_fields(first, node, now)
        metadata = merge_fields(
            metadata,
            uid=rng.generate_uid(),
            creationTimestamp=now,
            managedFields=_with_pod_cidr(cached[1], network),
        )
        preloaded[f"{NODE.prefix}{name_of(node)}"] = (
            2 * number,
            merge_fields(node, metadata=metadata),
        )
        renewed = format_micro_timestamp(world.now + hollow_nodes.REGISTERED_NS)
        lease = node_status.build_lease(name_of(node), "", renewed)
        metadata = merge_fields(
            without(lease["metadata"], ("ownerReferences",)),
            uid=rng.generate_uid(),
            creationTimestamp=now,
            managedFields=_compute_managed_fields(LEASE, EMPTY, lease, now),
        )
        lease_key = f"{LEASE.prefix}{node_status.LEASE_NAMESPACE}/{name_of(node)}"
        preloaded[lease_key] = (2 * number + 1, merge_fields(lease, metadata=metadata))
    return preloaded


def _compute_managed_fields(
    kind: kinds.Kind, old: Obj, new: Obj, now: str, who: str = "kubelet"
) -> Arr:
    """Return the managedFields that result from an update."""
    manager = apply.FieldManagerIdentity(who, "Update", kind.api_version)
    return apply.update_managed_fields(fieldsets.get_kind_type(kind), old, new, manager, now)


def _get_node_managed_fields(first: Obj, node: Obj, now: str) -> Arr:
    """Return a Node's managedFields after the writes by its kubelet and the controllers."""
    first = merge_fields(first, metadata=merge_fields(first["metadata"], managedFields=None))
    managed_fields = _compute_managed_fields(NODE, EMPTY, first, now)
    first = merge_fields(
        first, metadata=merge_fields(first["metadata"], managedFields=managed_fields)
    )
    node = merge_fields(node, metadata=merge_fields(node["metadata"], managedFields=managed_fields))
    return Arr(
        [
            *_compute_managed_fields(NODE, first, node, now, "kube-controller-manager"),
            _build_ready_entry(now),
        ]
    )


def _build_ready_entry(now: str) -> Obj:
    """Return the managedFields entry for the kubelet's update of the Ready condition."""
    condition_fields: dict[str, Obj] = {"f:message": EMPTY, "f:reason": EMPTY, "f:status": EMPTY}
    fields = {"f:status": {"f:conditions": {'k:{"type":"Ready"}': condition_fields}}}
    return freeze(  # type: ignore[no-any-return]
        {
            "manager": "kubelet",
            "operation": "Update",
            "apiVersion": "v1",
            "time": now,
            "fieldsType": "FieldsV1",
            "fieldsV1": fields,
            "subresource": "status",
        }
    )


def _with_pod_cidr(managers: Arr, network: str) -> Arr:
    """Adapt a Node's managedFields to a different pod CIDR."""
    path = ("fieldsV1", "f:spec", "f:podCIDRs")
    fields: dict[str, Obj] = {".": EMPTY, f'v:"{network}"': EMPTY}
    return Arr(with_(row, path, fields) if get(row, *path) else row for row in managers)
