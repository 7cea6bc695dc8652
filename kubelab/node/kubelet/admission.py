"""Pod admission: the checks that a kubelet runs before it starts a pod.

The scheduler has normally made the same checks, but a user may have set spec.nodeName directly, or
the node may have filled up since. A rejected pod fails permanently, and its controller creates a
replacement. `preemption.py` makes room for critical pods.

Upstream: pkg/kubelet/lifecycle/predicate.go. Device and topology admission are not included.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api import quantity
from kubelab.api.helpers import nodeaffinity, qos
from kubelab.api.helpers.sysctls import SAFE_SYSCTLS
from kubelab.api.helpers.tolerations import (
    NO_EXECUTE,
    NO_SCHEDULE,
    Taint,
    find_untolerated_taint,
    is_tolerated,
    parse_taints,
    parse_tolerations,
)
from kubelab.api.objects import NOTHING, Obj, get, labels_of, name_of
from kubelab.node.kubelet import eviction
from kubelab.node.kubelet.node import node_status, shutdown
from kubelab.node.kubelet.pod.sandbox import get_host_ports
from kubelab.node.kubelet.status import pod_resources

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

MEMORY_PRESSURE = Taint("node.kubernetes.io/memory-pressure", "", NO_SCHEDULE)


def to_node_units(name: str, amount: str) -> int:
    """Convert a quantity to millicores for CPU, and to whole units otherwise."""
    return quantity.milli_value(amount) if name == "cpu" else quantity.to_whole_units(amount)


def check_admission(worker: PodWorker) -> tuple[str, str] | None:
    """Return the reason and message for rejecting a pod, or None to admit it."""
    kubelet, pod = worker.kubelet, worker.pod
    node = kubelet.node.node or kubelet.manifest
    allocatable = get(node, "status", "allocatable", default=None) or node_status.CAPACITY
    if kubelet.shutdown.begun:
        return shutdown.REJECTION
    rejection = (
        _check_node_pressure(pod, kubelet.eviction.get_pressure_conditions())
        or _check_sysctls(pod)
        or _check_os(pod)
    )
    rejection = rejection or check_resources(worker, allocatable)
    rejection = rejection or _check_node_affinity(pod, node) or _check_host_ports(worker)
    rejection = rejection or _check_taints(pod, node)
    return rejection


def _get_other_active_workers(worker: PodWorker) -> list[PodWorker]:
    """Return the workers of the other active pods, excluding force-deleted ones."""
    return [
        other
        for other in worker.kubelet.workers.values()
        if other is not worker
        and not other.settled
        and not (other.ending.finished or other.ending.object_gone)
    ]


def check_resources(worker: PodWorker, allocatable: Obj) -> tuple[str, str] | None:
    """Return a rejection if the pod's requests exceed the node's unallocated resources."""
    for name, (wanted, used, capacity) in _get_resource_usage(worker, allocatable).items():
        if wanted + used > capacity:
            return f"OutOf{name}", _format_insufficient_resource_message(
                name, wanted, used, capacity
            )
    return None


def find_shortages(worker: PodWorker) -> dict[str, int]:
    """Return the amount by which the node falls short of each of the pod's requests."""
    node = worker.kubelet.node.node or worker.kubelet.manifest
    allocatable = get(node, "status", "allocatable", default=None) or node_status.CAPACITY
    rows = _get_resource_usage(worker, allocatable).items()
    return {name: n + used - room for name, (n, used, room) in rows if n + used > room}


def _check_node_pressure(pod: Obj, pressures: tuple[str, ...]) -> tuple[str, str] | None:
    """Reject non-critical pods under node pressure. Memory pressure affects only BestEffort
    pods.
    """
    if not pressures or eviction.is_critical(pod):
        return None
    if pressures == ("MemoryPressure",):
        tolerations = parse_tolerations(pod["spec"].get("tolerations"))
        if qos.get_qos_class(pod) != qos.BEST_EFFORT or is_tolerated(tolerations, MEMORY_PRESSURE):
            return None
    return "Evicted", f"The node had condition: [{', '.join(pressures)}]. "


def _check_sysctls(pod: Obj) -> tuple[str, str] | None:
    """Reject unsafe sysctls, which could affect other pods on the node."""
    wanted = get(pod, "spec", "securityContext", "sysctls", default=NOTHING)
    names = [row["name"].replace("/", ".") for row in wanted]
    unsafe = next((name for name in names if name not in SAFE_SYSCTLS), "")
    return ("SysctlForbidden", f'forbidden sysctl: "{unsafe}" not allowlisted') if unsafe else None


def _check_os(pod: Obj) -> tuple[str, str] | None:
    """Reject a pod that requires a different operating system."""
    label = "kubernetes.io/os"
    if get(pod, "metadata", "labels", label, default="linux") != "linux":
        text = f"Failed to admit pod as the `{label}` label doesn't match node label"
        return "PodOSSelectorNodeLabelDoesNotMatch", text
    if get(pod, "spec", "os", "name", default="linux") != "linux":
        return "PodOSNotSupported", "Failed to admit pod as the OS field doesn't match node OS"
    return None


def _get_resource_usage(worker: PodWorker, allocatable: Obj) -> dict[str, tuple[int, int, int]]:
    """Return the requested, already allocated and total amount of each resource the pod needs."""
    others = _get_other_active_workers(worker)
    usage = {"pods": (1, len(others), to_node_units("pods", allocatable.get("pods", "110")))}
    # A resize is checked against the desired resources, not the allocated ones.
    wanted = pod_resources.compute_allocation(worker.pod["spec"]).requests
    if not wanted:
        return usage
    used: dict[str, int] = {}
    for other in others:
        for name, amount in other.resizing.size.requests.items():
            used[name] = used.get(name, 0) + amount
    for name, amount in sorted(wanted.items()):
        known = name in allocatable or name in ("cpu", "memory", "ephemeral-storage")
        if amount and known:
            usage[name] = (
                amount,
                used.get(name, 0),
                to_node_units(name, allocatable.get(name, "0")),
            )
    return usage


def _format_insufficient_resource_message(
    name: str, requested: int, used: int, capacity: int
) -> str:
    return (
        f"Node didn't have enough resource: {name}, requested: {requested}, used: {used}, "
        f"capacity: {capacity}"
    )


def _check_node_affinity(pod: Obj, node: Obj) -> tuple[str, str] | None:
    if nodeaffinity.pod_matches_node(pod["spec"], labels_of(node), name_of(node)):
        return None
    message = "node(s) didn't match Pod's node affinity/selector"
    return "NodeAffinity", f"Predicate NodeAffinity failed: {message}"


def _check_host_ports(worker: PodWorker) -> tuple[str, str] | None:
    wanted = get_host_ports(worker.pod)
    if not wanted:
        return None
    others = _get_other_active_workers(worker)
    taken = [port for other in others for port in get_host_ports(other.pod)]
    if any(port.conflicts_with(other) for port in wanted for other in taken):
        message = "node(s) didn't have free ports for the requested pod ports"
        return "NodePorts", f"Predicate NodePorts failed: {message}"
    return None


def _check_taints(pod: Obj, node: Obj) -> tuple[str, str] | None:
    taints = parse_taints(get(node, "spec", "taints"))
    taint = find_untolerated_taint(
        parse_tolerations(pod["spec"].get("tolerations")), taints, (NO_EXECUTE,)
    )
    if taint is None:
        return None
    message = f"node(s) had untolerated taint(s) {{{taint.key}: {taint.value}}}"
    return "TaintToleration", f"Predicate TaintToleration failed: {message}"
