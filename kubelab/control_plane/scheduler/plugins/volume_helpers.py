"""Helpers for the volume plugins to inspect claims, volumes and storage classes.

Upstream: k8s.io/component-helpers/storage/volume and
pkg/scheduler/framework/plugins/volumebinding/binder.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from kubelab.api.helpers.nodeaffinity import any_term_matches, parse_node_terms
from kubelab.api.helpers.volumes import (
    BIND_COMPLETED,
    CLASS,
    WAIVED_BY_RESERVATION,
    get_capacity_bytes,
    get_storage_class_name,
    iter_mismatches,
)
from kubelab.api.objects import EMPTY, Obj, get, key_of
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import Lister
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo

PVC = "v1/PersistentVolumeClaim"
PV = "v1/PersistentVolume"
READ_WRITE_ONCE_POD = "ReadWriteOncePod"


class ClaimRef(NamedTuple):
    """A pod's reference to a claim. An ephemeral volume's claim is named `<pod>-<volume>`."""

    key: str
    name: str
    ephemeral: bool


def get_pod_claim_refs(pod: PodInfo) -> list[ClaimRef]:
    """Return the claims that a pod's volumes use."""
    refs = []
    for volume in pod.volumes:
        claim = volume.get("persistentVolumeClaim")
        if claim:
            name = claim["claimName"]
            refs.append(ClaimRef(f"{pod.namespace}/{name}", name, False))
        elif volume.get("ephemeral"):
            name = f"{pod.name}-{volume['name']}"
            refs.append(ClaimRef(f"{pod.namespace}/{name}", name, True))
    return refs


def is_bound(claim: Obj) -> bool:
    """Check whether a claim's binding has completed."""
    annotations = get(claim, "metadata", "annotations", default=EMPTY)
    return bool(get(claim, "spec", "volumeName")) and BIND_COMPLETED in annotations


def is_delay_binding_mode(lister: Lister, claim: Obj) -> bool:
    """Check whether a claim's binding is delayed until a pod that uses it is scheduled."""
    storage_class = lister.get(CLASS, get_storage_class_name(claim))
    mode = (storage_class or EMPTY).get("volumeBindingMode")
    return mode == "WaitForFirstConsumer"


def fits_node(volume: Obj, node: NodeInfo) -> bool:
    """Check whether a node satisfies a volume's node affinity."""
    terms = parse_node_terms(get(volume, "spec", "nodeAffinity", "required"))
    return terms is None or any_term_matches(terms, node.labels, node.name)


def find_matching_volume(
    claim: Obj, volumes: Iterable[Obj], node: NodeInfo | None, taken: dict[str, str]
) -> Obj | None:
    """Return the smallest volume that a delayed claim can bind to on a node, or None.

    If a volume is pre-bound to the claim, no other is considered, even if it does not fit the node.
    Without a node, the volumes' node affinity is ignored.
    """
    best: Obj | None = None
    for volume in (one for one in volumes if one["metadata"]["name"] not in taken):
        is_reserved = bool(volume["spec"].get("claimRef"))
        waived = WAIVED_BY_RESERVATION if is_reserved else ()
        if any(one not in waived for one in iter_mismatches(volume, claim)):
            continue
        fits = node is None or fits_node(volume, node)
        if is_reserved:
            return volume if fits else None
        if get(volume, "status", "phase") != "Available" or not fits:
            continue
        if best is None or get_capacity_bytes(volume) < get_capacity_bytes(best):
            best = volume
    return best


def is_owned_by_pod(claim: Obj, pod: PodInfo) -> bool:
    """Check whether an ephemeral volume's claim is controlled by this pod."""
    owners = get(claim, "metadata", "ownerReferences", default=())
    return any(owner.get("controller") and owner.get("uid") == pod.uid for owner in owners)


def uses_claim(pod: PodInfo, claim: Obj) -> bool:
    """Check whether one of a pod's volumes uses a claim."""
    return any(ref.key == key_of(claim) for ref in get_pod_claim_refs(pod))
