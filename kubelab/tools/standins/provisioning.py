"""What the tools have in common when they set up a cluster: nodes, storage and add-ons."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from kubelab.api.formats import manifests
from kubelab.api.names import validate_label_value, validate_qualified_name
from kubelab.api.objects import Obj, name_of, namespace_of
from kubelab.node.kubelet.node.node_status import DISK_BYTES
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.local_cluster import LocalCluster, PortMapping
from kubelab.tools.standins.tool import Session, parse_number

MANIFESTS = Path(__file__).with_name("manifests")
MAX_NODES = 30
MAX_MAPPED_PORTS = 200
RESOURCES = {"cpu": "4", "memory": "8Gi", "pods": "110", "ephemeral-storage": DISK_BYTES}
DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class"
READY_TIMEOUT_SECONDS = 60
NETWORK_NOTE = "kubelab's own network is used, and it enforces NetworkPolicies."


def make_node(
    name: str,
    labels: Mapping[str, str],
    taints: Sequence[Mapping[str, str]] = (),
    resources: Mapping[str, str] | None = None,
) -> dict[str, Any]:
    """Return the manifest of a node. Raises CommandError if a label is invalid."""
    for key, value in labels.items():
        if problems := validate_qualified_name(key) or validate_label_value(value):
            raise CommandError(f"error: invalid node label {key}={value}: {problems[0]}")
    capacity = {**RESOURCES, **(resources or {})}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": dict(labels)},
        "spec": {"taints": list(taints)} if taints else {},
        "status": {"capacity": capacity, "allocatable": capacity},
    }


def check_node_count(count: int) -> None:
    if count > MAX_NODES:
        raise CommandError(
            f"kubelab: a local cluster can have at most {MAX_NODES} nodes, got {count}; "
            "use `kubelab serve --nodes` for a larger cluster."
        )


def note_version(session: Session, wanted: str, version: str) -> None:
    """Say so if a lab sheet asks for another Kubernetes version than the one that it gets."""
    if wanted and wanted not in ("stable", "latest") and version.lstrip("v") not in wanted:
        session.note(f"this cluster starts at Kubernetes {version} instead of {wanted}.")


def parse_ports(session: Session, text: str) -> list[PortMapping]:
    """Parse Docker's `[ADDRESS:][HOSTPORT:]PORT[/PROTOCOL]`, in which ports can be ranges.

    The address is ignored, because kubelab listens only on loopback.
    """
    ports, _, protocol = text.partition("/")
    if protocol.lower() not in ("", "tcp"):
        session.note(f"the mapping {text} is not simulated, because only TCP is forwarded.")
        return []
    *before, last = ports.split(":")
    inner = _parse_port_range(last, 1)
    outer = _parse_port_range(before[-1], 0) if before and before[-1] else [0] * len(inner)
    if len(inner) != len(outer):
        raise CommandError(f"error: the port ranges in {text} must have the same length")
    if len(inner) > MAX_MAPPED_PORTS:
        session.note(
            f"{text} is not mapped, because it has more than {MAX_MAPPED_PORTS} ports. NodePorts "
            "are reachable under their own numbers anyway."
        )
        return []
    return [PortMapping(*pair) for pair in zip(outer, inner, strict=True)]


def _parse_port_range(text: str, minimum: int) -> Sequence[int]:
    first, dash, last = text.partition("-")
    start = parse_number(first, "a port", minimum, 65535)
    return range(start, (parse_number(last, "a port", start, 65535) if dash else start) + 1)


def replace_storage_class(local: LocalCluster, name: str, provisioner: str, mode: str) -> None:
    """Replace kubelab's default StorageClass with that of the cluster's tool."""
    local.cluster.delete("StorageClass", "standard")
    local.cluster.apply(make_storage_class(name, provisioner, mode))


def make_storage_class(name: str, provisioner: str, mode: str) -> dict[str, Any]:
    return {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": name, "annotations": {DEFAULT_CLASS_ANNOTATION: "true"}},
        "provisioner": provisioner,
        "reclaimPolicy": "Delete",
        "volumeBindingMode": mode,
    }


def load_manifest(name: str) -> list[Obj]:
    """Return the objects of a bundled add-on."""
    return manifests.load(manifests.read_file(MANIFESTS / f"{name}.yaml"))


def delete_objects(local: LocalCluster, objects: Sequence[Mapping[str, Any]]) -> None:
    """Delete those of the objects that exist, in reverse order."""
    for obj in reversed(objects):
        place = obj["kind"], name_of(Obj(obj)), namespace_of(Obj(obj))
        if local.find_object(*place) is not None:
            local.cluster.delete(*place)


def wait_for_deployments(local: LocalCluster) -> None:
    """Advance a new cluster until its add-ons are ready."""
    names = [(name_of(obj), namespace_of(obj)) for obj in local.list_objects("Deployment")]
    local.cluster.run_until(
        lambda _: all(local.is_available(*name) for name in names), READY_TIMEOUT_SECONDS
    )
