"""Helpers for ResourceClaims that several components share.

A pod references either a ResourceClaim or a template. For a template, a claim is generated and its
name is recorded in the pod's status. An allocated claim is reserved for the pods that use it, and a
node prepares its devices only for those pods.

Upstream: k8s.io/dynamic-resource-allocation/resourceclaim.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.objects import NOTHING, Obj, freeze, get, name_of, namespace_of, uid_of

GROUP = "resource.k8s.io"
CLAIM, TEMPLATE = f"{GROUP}/v1/ResourceClaim", f"{GROUP}/v1/ResourceClaimTemplate"
CLASS, SLICE = f"{GROUP}/v1/DeviceClass", f"{GROUP}/v1/ResourceSlice"
# Prevents a claim from being deleted while its devices are allocated.
FINALIZER = "resource.kubernetes.io/delete-protection"
# The maximum number of pods that can share a claim, and of devices allocated to one.
MAX_CONSUMERS, MAX_DEVICES = 256, 32


class ClaimError(Exception):
    """Raised when a pod cannot use a claim, with Kubernetes' error message."""


class ClaimReference(NamedTuple):
    """A pod's reference to a claim. `made` is true if the claim was generated from a template."""

    entry: str
    name: str
    made: bool

    def key(self, pod: Obj) -> str:
        """Return the claim's `namespace/name` key."""
        return f"{namespace_of(pod)}/{self.name}"


def resolve_claim(pod: Obj, entry: Obj) -> ClaimReference | None:
    """Resolve an entry of `spec.resourceClaims`, or return None if it needs no claim.

    Raises ClaimError if the claim has not yet been generated from its template.
    """
    if entry.get("resourceClaimName"):
        return ClaimReference(entry["name"], entry["resourceClaimName"], False)
    for row in get(pod, "status", "resourceClaimStatuses", default=NOTHING):
        if row["name"] == entry["name"]:
            name = row.get("resourceClaimName")
            return ClaimReference(entry["name"], name, True) if name else None
    key = f"{namespace_of(pod)}/{name_of(pod)}"
    raise ClaimError(f'pod "{key}": ResourceClaim not created yet')


def iter_claims(pod: Obj) -> Iterator[ClaimReference]:
    """Yield the claims that a pod references. Raises ClaimError."""
    for entry in pod["spec"].get("resourceClaims") or ():
        result = resolve_claim(pod, entry)
        if result is not None:
            yield result


def list_resolved_claims(pod: Obj) -> list[ClaimReference]:
    """Return the pod's claims, skipping those that have not been generated yet."""
    references = []
    for entry in pod["spec"].get("resourceClaims") or ():
        try:
            use = resolve_claim(pod, entry)
        except ClaimError:
            continue
        references += [use] if use is not None else []
    return references


def check_owner(pod: Obj, claim: Obj) -> None:
    """Raise ClaimError unless the pod owns the generated claim."""
    owners = get(claim, "metadata", "ownerReferences", default=NOTHING)
    if not any(owner.get("controller") and owner["uid"] == uid_of(pod) for owner in owners):
        raise ClaimError(
            f"ResourceClaim {namespace_of(claim)}/{name_of(claim)} was not created for pod "
            f"{namespace_of(pod)}/{name_of(pod)} (pod is not owner)"
        )


def get_consumers(claim: Obj) -> list[Obj]:
    """Return the consumers for which a claim is reserved."""
    return list(get(claim, "status", "reservedFor", default=NOTHING))


def is_reserved(claim: Obj, pod: Obj) -> bool:
    """Check whether a claim is reserved for a pod."""
    return any(row["uid"] == uid_of(pod) for row in get_consumers(claim))


def can_be_reserved(claim: Obj) -> bool:
    """Check whether a claim can be reserved for another pod."""
    return len(get_consumers(claim)) < MAX_CONSUMERS


def get_allocation(claim: Obj | None) -> Obj | None:
    """Return a claim's allocation, or None if it has none."""
    result: Obj | None = get(claim, "status", "allocation")
    return result


def make_consumer_reference(pod: Obj) -> Obj:
    """Build the `reservedFor` entry for a pod."""
    row: Obj = freeze({"resource": "pods", "name": name_of(pod), "uid": uid_of(pod)})
    return row
