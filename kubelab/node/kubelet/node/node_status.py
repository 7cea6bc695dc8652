"""Build the Node object and status that a kubelet reports.

These are pure functions of the node's manifest and its currently observed state. Capacity,
allocatable resources and labels come from the manifest, and they default to those of a small
machine.

Upstream: pkg/kubelet/nodestatus/setters.go and pkg/kubelet/kubelet_node_status.go.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, NOTHING, Obj, freeze, get, merge_fields, name_of
from kubelab.api.release import CURRENT
from kubelab.node.kubelet.config import DEFAULTS, compute_allocatable
from kubelab.node.runtime.cri.api import ImageStatus
from kubelab.node.runtime.filesystem.disk import KERNEL_VERSION, OS_IMAGE, get_machine_digest

PORT = 10250
LEASE, LEASE_NAMESPACE, LEASE_SECONDS = "coordination.k8s.io/v1/Lease", "kube-node-lease", 40
# The kubelet reports the size of its disk, 100Gi, as a decimal number.
DISK_BYTES = str(100 * 2**30)
CAPACITY: Obj = freeze(
    {
        "cpu": "4",
        "ephemeral-storage": DISK_BYTES,
        "hugepages-1Gi": "0",
        "hugepages-2Mi": "0",
        "memory": "8Gi",
        "pods": "110",
    }
)
NETWORK_DOWN = (
    "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady "
    "message:Network plugin returns error: cni plugin not initialized"
)
NO_PRESSURE_CONDITIONS = (
    ("MemoryPressure", "KubeletHasSufficientMemory", "kubelet has sufficient memory available"),
    ("DiskPressure", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"),
    ("PIDPressure", "KubeletHasSufficientPID", "kubelet has sufficient PID available"),
)
PRESSURE_CONDITIONS = {
    "MemoryPressure": ("KubeletHasInsufficientMemory", "kubelet has insufficient memory available"),
    "DiskPressure": ("KubeletHasDiskPressure", "kubelet has disk pressure"),
    "PIDPressure": ("KubeletHasInsufficientPID", "kubelet has insufficient PID available"),
}
# The maximum number of images listed in a node's status.
MAX_IMAGES = 50


class ObservedState(NamedTuple):
    """The state of a node as its kubelet observes it."""

    address: str
    runtime_version: str
    network_ready: bool
    # Errors from the container runtime.
    runtime_problems: tuple[str, ...] = ()
    pressures: tuple[str, ...] = ()
    shutting_down: bool = False
    # All IP addresses of a dual-stack node.
    addresses: tuple[str, ...] = ()
    # The boot time, from which the boot ID is derived.
    booted_ns: int = 0
    # The kubelet's configuration, which can reduce the node's resources.
    config: Obj = DEFAULTS
    version: str = CURRENT.version


def get_platform_labels(name: str) -> dict[str, str]:
    """Return the labels that every kubelet sets on its node."""
    return {
        "beta.kubernetes.io/arch": "amd64",
        "beta.kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/hostname": name,
        "kubernetes.io/os": "linux",
    }


def build_initial_node(node: Obj, seen: ObservedState, timestamp: str) -> Obj:
    """Build the Node object that a kubelet registers."""
    name = name_of(node)
    labels = {**get_platform_labels(name), **get(node, "metadata", "labels", default=EMPTY)}
    annotations = {
        "volumes.kubernetes.io/controller-managed-attach-detach": "true",
        **get(node, "metadata", "annotations", default=EMPTY),
    }
    metadata = {**node["metadata"], "labels": labels, "annotations": annotations}
    body = {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "spec": node.get("spec", {})}
    result: Obj = freeze({**body, "status": build_status(node, EMPTY, seen, timestamp)})
    return result


def build_lease(name: str, uid: str, now: str) -> Obj:
    """Build a node's heartbeat Lease. `uid` is the Node's UID, if it is known."""
    owner = {"apiVersion": "v1", "kind": "Node", "name": name, "uid": uid}
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": name,
                "namespace": LEASE_NAMESPACE,
                "ownerReferences": [owner] if uid else [],
            },
            "spec": {
                "holderIdentity": name,
                "leaseDurationSeconds": LEASE_SECONDS,
                "renewTime": now,
            },
        }
    )


def build_status(node: Obj, before: Obj, seen: ObservedState, timestamp: str) -> Obj:
    """Build a node's status. `before` is the previously reported status."""
    declared = get(node, "status", default=EMPTY)
    capacity = get(declared, "capacity", default=None) or get(
        declared, "allocatable", default=CAPACITY
    )
    allocatable = get(declared, "allocatable", default=None) or capacity
    if reduced := compute_allocatable(seen.config, capacity):
        allocatable = {**allocatable, **reduced}
    if max_pods := int(seen.config["maxPods"]):
        capacity, allocatable = (
            {**rows, "pods": str(max_pods)} for rows in (capacity, allocatable)
        )
    digest = get_machine_digest(name_of(node))
    old = get(before, "conditions", default=NOTHING)
    return freeze(  # type: ignore[no-any-return]
        {
            "capacity": capacity,
            "allocatable": allocatable,
            "conditions": build_conditions(old, seen, timestamp),
            "addresses": get(declared, "addresses", default=None)
            or [
                *(
                    {"type": "InternalIP", "address": address}
                    for address in seen.addresses or (seen.address,)
                ),
                {"type": "Hostname", "address": name_of(node)},
            ],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": PORT}},
            "nodeInfo": {
                "machineID": digest[:32],
                "systemUUID": _format_uuid(digest),
                "bootID": _format_uuid(
                    hashlib.sha256(f"{digest}{seen.booted_ns}".encode()).hexdigest()
                ),
                "kernelVersion": KERNEL_VERSION,
                "osImage": OS_IMAGE,
                "containerRuntimeVersion": seen.runtime_version,
                "kubeletVersion": seen.version,
                "kubeProxyVersion": "",
                "operatingSystem": "linux",
                "architecture": "amd64",
                **get(declared, "nodeInfo", default=EMPTY),
            },
        }
    )


def compute_extended_allocatable(manifest: Obj, old: Obj | None, new: Obj) -> dict[str, str | None]:
    """Return the changes to `allocatable` for the extended resources that a client advertises.

    A resource that the client has removed from the node's capacity maps to None.
    """
    capacity, allocatable = (
        get(new, "status", field, default=EMPTY) for field in ("capacity", "allocatable")
    )
    declared = get(manifest, "status", "capacity", default=EMPTY)
    return {
        name: capacity.get(name)
        for name in (*capacity, *get(old, "status", "capacity", default=EMPTY))
        if "/" in name and name not in declared and capacity.get(name) != allocatable.get(name)
    }


def _format_uuid(digits: str) -> str:
    """Format hexadecimal digits as a UUID."""
    d = digits
    return f"{d[:8]}-{d[8:12]}-4{d[13:16]}-8{d[17:20]}-{d[20:32]}"


def build_conditions(
    before: Iterable[Obj], seen: ObservedState, timestamp: str
) -> list[dict[str, Any]]:
    """Build a node's conditions in Kubernetes' order, keeping unchanged transition times."""
    old = {item["type"]: item for item in before}
    rows: list[tuple[str, str, str, str]] = []
    for type_, reason, message in NO_PRESSURE_CONDITIONS:
        pressed = type_ in seen.pressures
        if pressed:
            reason, message = PRESSURE_CONDITIONS[type_]
        rows.append((type_, "True" if pressed else "False", reason, message))
    problems = list(seen.runtime_problems)
    if not seen.network_ready:
        problems.append(NETWORK_DOWN)
    if seen.shutting_down:
        problems.append("node is shutting down")
    if problems:
        rows.append(("Ready", "False", "KubeletNotReady", f"[{', '.join(problems)}]"))
        if len(problems) == 1:
            rows[-1] = ("Ready", "False", "KubeletNotReady", problems[0])
    else:
        rows.append(("Ready", "True", "KubeletReady", "kubelet is posting ready status"))
    out = []
    for type_, state, reason, message in rows:
        previous = old.get(type_)
        same = previous is not None and previous.get("status") == state
        changed = previous.get("lastTransitionTime", timestamp) if same and previous else timestamp
        out.append(
            {
                "type": type_,
                "status": state,
                "lastHeartbeatTime": timestamp,
                "lastTransitionTime": changed,
                "reason": reason,
                "message": message,
            }
        )
    return out


def build_image_list(images: Iterable[ImageStatus]) -> list[dict[str, Any]]:
    """Return the image list for a node's status, largest first."""
    rows: dict[tuple[str, ...], int] = {}
    for item in sorted(images, key=_get_image_sort_key):
        rows[item.names or (item.id, item.name)] = item.size_bytes
    return [{"names": list(names), "sizeBytes": size} for names, size in rows.items()][:MAX_IMAGES]


def _get_image_sort_key(image: ImageStatus) -> tuple[int, str]:
    return -image.size_bytes, image.name


def without_heartbeats(node_status: Obj) -> Obj:
    """Return a status without its heartbeat times, which change on every check."""
    rows = [merge_fields(row, lastHeartbeatTime=None) for row in node_status.get("conditions", ())]
    return merge_fields(node_status, conditions=rows)


def get_internal_ips(node: Obj) -> list[str]:
    """Return a node's internal IP addresses."""
    rows = get(node, "status", "addresses", default=NOTHING)
    return [row["address"] for row in rows if row["type"] == "InternalIP"]
