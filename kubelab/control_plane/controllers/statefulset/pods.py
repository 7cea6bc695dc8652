"""The names, claims and health of a StatefulSet's pods.

These are pure functions. A pod's identity is its ordinal, which determines its name, hostname,
claims and labels, so a replacement pod has the same ones.

Upstream: pkg/controller/statefulset/stateful_set_utils.go.
"""

from __future__ import annotations

import json
import re

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    NOTHING,
    Obj,
    freeze,
    get,
    labels_of,
    name_of,
    namespace_of,
    owners_of,
    uid_of,
    with_,
)
from kubelab.control_plane.controllers.deployment.rolling import resolve_int_or_percent
from kubelab.control_plane.controllers.util import controller_history
from kubelab.control_plane.controllers.util.pods import (
    get_ns_until_available,
    get_pod_phase,
    is_terminating,
    new_controller_ref,
    pod_from_template,
)
from kubelab.control_plane.controllers.util.template_hash import fnv32, safe_encode

REVISION = "controller-revision-hash"
POD_NAME, POD_INDEX = "statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"
_ORDINAL = re.compile(r"^(.*)-([0-9]+)$")


def compute_revision_hash(owner: Obj, collisions: int) -> str:
    """Hash a revision: FNV-1 of its JSON data followed by the collision count in decimal."""
    data = json.dumps(
        controller_history.build_revision_patch(owner), sort_keys=True, separators=(",", ":")
    )
    return safe_encode(fnv32(data.encode() + str(collisions).encode()))


def get_ordinal(pod: Obj) -> int:
    """Return the ordinal in a pod's name, or -1 if it has none."""
    match = _ORDINAL.match(name_of(pod))
    return int(match[2]) if match else -1


def get_first_ordinal(owner: Obj) -> int:
    """Return spec.ordinals.start."""
    return int(get(owner, "spec", "ordinals", "start", default=0))


def get_desired_ordinals(owner: Obj) -> range:
    """Return the ordinals that should have a pod."""
    start = get_first_ordinal(owner)
    return range(start, start + owner["spec"].get("replicas", 1))


def get_partition(owner: Obj) -> int:
    """Return the partition, below which pods keep the old revision."""
    return int(get(owner, "spec", "updateStrategy", "rollingUpdate", "partition", default=0))


def get_max_unavailable(owner: Obj) -> int:
    """Return how many pods may be unavailable during an update, which is at least one."""
    value = get(owner, "spec", "updateStrategy", "rollingUpdate", "maxUnavailable")
    return max(1, resolve_int_or_percent(value, owner["spec"].get("replicas", 1), up=False))


def is_rolling(owner: Obj) -> bool:
    """Check whether the update strategy is RollingUpdate."""
    kind = get(owner, "spec", "updateStrategy", "type", default="RollingUpdate")
    return bool(kind == "RollingUpdate")


def is_parallel(owner: Obj) -> bool:
    """Check whether the pod management policy is Parallel."""
    return bool(owner["spec"].get("podManagementPolicy") == "Parallel")


def is_running_and_ready(pod: Obj) -> bool:
    """Check whether a pod is running and ready."""
    return get_pod_phase(pod) == "Running" and is_ready(pod)


def is_available(owner: Obj, pod: Obj, now_ns: int) -> bool:
    """Check whether a pod has been running and ready for minReadySeconds."""
    wait = owner["spec"].get("minReadySeconds", 0)
    return is_running_and_ready(pod) and get_ns_until_available(pod, wait, now_ns) == 0


def is_healthy(owner: Obj, pod: Obj, now_ns: int) -> bool:
    """Check whether a pod is available and not terminating."""
    return is_available(owner, pod, now_ns) and not is_terminating(pod)


def get_pod_revision(pod: Obj) -> str:
    """Return the name of the revision that a pod was created from."""
    return str(labels_of(pod).get(REVISION, ""))


def build_claims(owner: Obj, ordinal: int) -> list[Obj]:
    """Build the claims for an ordinal, one for each volume claim template."""
    result = []
    for template in owner["spec"].get("volumeClaimTemplates") or ():
        metadata = dict(template.get("metadata") or {})
        metadata["name"] = claim_name(owner, template, ordinal)
        metadata["namespace"] = namespace_of(owner)
        labels = get(owner, "spec", "selector", "matchLabels", default={})
        metadata["labels"] = {**metadata.get("labels", {}), **labels}
        result.append(
            freeze(
                {
                    "apiVersion": "v1",
                    "kind": "PersistentVolumeClaim",
                    "metadata": metadata,
                    "spec": template["spec"],
                }
            )
        )
    return result


def claim_name(owner: Obj, template: Obj, ordinal: int) -> str:
    """Return a claim's name, `<template>-<set>-<ordinal>`."""
    return f"{name_of(template)}-{name_of(owner)}-{ordinal}"


def claim_owners(owner: Obj, pod: Obj, claim: Obj, *, surplus: bool) -> list[Obj]:
    """Return the owner references that the retention policy requires for a pod's claim.

    The set owns a claim that is deleted with the set, and a condemned pod owns a claim that is
    deleted on scale-down. A claim with a different controller is left to that controller.
    """
    policy = owner["spec"].get("persistentVolumeClaimRetentionPolicy") or {}
    own_uids = {uid_of(owner): None, uid_of(pod): None}
    other_refs = [ref for ref in owners_of(claim) if ref["uid"] not in own_uids]
    if any(ref.get("controller") for ref in other_refs):
        return other_refs
    if surplus and policy.get("whenScaled") == "Delete":
        return [*other_refs, new_controller_ref(pod)]
    if policy.get("whenDeleted") == "Delete":
        return [*other_refs, new_controller_ref(owner)]
    return other_refs


def has_unexpected_controller(owner: Obj, pod: Obj, claim: Obj) -> bool:
    """Check whether a claim has another controller, or a stale reference to the set or pod.

    This only matters if the retention policy deletes claims.
    """
    policy = owner["spec"].get("persistentVolumeClaimRetentionPolicy") or {}
    if "Delete" not in policy.values():
        return False
    own_uids = {("StatefulSet", name_of(owner)): uid_of(owner), ("Pod", name_of(pod)): uid_of(pod)}
    return any(
        own_uids.get((ref["kind"], ref["name"]), "" if ref.get("controller") else ref["uid"])
        != ref["uid"]
        for ref in owners_of(claim)
    )


def has_stale_owner(owner: Obj, pod: str, claim: Obj) -> bool:
    """Check whether the retention policy is deleting a claim with an earlier pod of this name."""
    policy = owner["spec"].get("persistentVolumeClaimRetentionPolicy") or {}
    return policy.get("whenScaled") == "Delete" and any(
        ref["kind"] == "Pod" and ref["name"] == pod for ref in owners_of(claim)
    )


def get_identity_labels(name: str, ordinal: int) -> dict[str, str]:
    """Return the labels that identify a pod within its set."""
    return {POD_NAME: name, POD_INDEX: str(ordinal)}


def new_pod(owner: Obj, template: Obj, ordinal: int, revision: str) -> Obj:
    """Build the pod for an ordinal."""
    name = f"{name_of(owner)}-{ordinal}"
    labels = {**get_identity_labels(name, ordinal), REVISION: revision}
    pod = pod_from_template(template, owner, name=name, labels=labels)
    spec = {**pod["spec"], "hostname": name}
    if owner["spec"].get("serviceName"):
        spec["subdomain"] = owner["spec"]["serviceName"]
    claim_volumes = {
        name_of(item): {
            "name": name_of(item),
            "persistentVolumeClaim": {"claimName": claim_name(owner, item, ordinal)},
        }
        for item in owner["spec"].get("volumeClaimTemplates") or ()
    }
    if claim_volumes:
        others = [
            item for item in spec.get("volumes") or NOTHING if item["name"] not in claim_volumes
        ]
        spec["volumes"] = [*claim_volumes.values(), *others]
    return with_(pod, ("spec",), spec)  # type: ignore[no-any-return]
