"""Node groups: sets of identical machines, such as a cloud's instance groups or scale sets.

Upstream: `NodeGroup` in cluster-autoscaler/cloudprovider.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from kubelab.api import names, quantity
from kubelab.api.helpers.podresources import parse_amounts
from kubelab.api.objects import Obj, freeze, with_
from kubelab.control_plane.scheduler.framework.resources import Resources, resources_from_milli
from kubelab.node.kubelet.node.node_status import DISK_BYTES, get_platform_labels

# The label that identifies the group of a node.
LABEL = "kubelab.io/node-group"
ZONE = "topology.kubernetes.io/zone"
EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
# The default capacity for resources other than CPU and memory.
DEFAULT_CAPACITY = {"pods": "110", "ephemeral-storage": DISK_BYTES}


class NodeGroup(NamedTuple):
    """A node group, with its size limits and the specification of its machines."""

    name: str
    least: int
    most: int
    capacity: Obj
    labels: Obj
    taints: tuple[Obj, ...] = ()

    def build_node_manifest(self, name: str) -> Obj:
        """Return the Node manifest for a machine in this group."""
        return freeze(  # type: ignore[no-any-return]
            {
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": {"name": name, "labels": self.labels},
                "spec": {"taints": self.taints} if self.taints else {},
                "status": {"capacity": self.capacity, "allocatable": self.capacity},
            }
        )

    def get_machine_capacity(self) -> Resources:
        """Return the capacity of a machine in this group."""
        return resources_from_milli(parse_amounts(self.capacity))

    def build_template_node(self, name: str) -> Obj:
        """Return a node of this group as it will appear after its kubelet has registered."""
        labels = {**get_platform_labels(name), **self.labels}
        node: Obj = with_(self.build_node_manifest(name), ("metadata", "labels"), labels)
        return node


def make_node_group(
    name: str,
    bounds: tuple[int, int],
    resources: Mapping[str, Any],
    labels: Mapping[str, str],
    taints: Iterable[str] = (),
) -> NodeGroup:
    """Create a node group from user input, or raise ValueError."""
    if problems := names.validate_dns1123_subdomain(f"{name}-1"):
        raise ValueError(f"name={name!r}: {problems[0]}")
    if bounds[0] > bounds[1]:
        raise ValueError(f"min_nodes={bounds[0]} is more than max_nodes={bounds[1]}")
    capacity = {}
    for key, amount in {**resources, **DEFAULT_CAPACITY, **resources}.items():
        try:
            capacity[key] = str(quantity.canonicalize(str(amount)))
        except ValueError as error:
            raise ValueError(f"{key}={amount!r}: {error}") from None
        if quantity.milli_value(capacity[key]) <= 0:
            raise ValueError(f"{key} must be greater than 0, got {amount!r}")
    for key, value in labels.items():
        if problems := names.validate_qualified_name(key) or names.validate_label_value(value):
            raise ValueError(f"label {key}={value}: {problems[0]}")
    return NodeGroup(
        name, *bounds, Obj(capacity), Obj({**labels, LABEL: name}), tuple(map(_parse_taint, taints))
    )


def _parse_taint(text: str) -> Obj:
    """Parse a taint in kubectl's syntax, such as `key=value:NoSchedule`."""
    rest, _, effect = text.rpartition(":")
    key, _, value = rest.partition("=")
    if not key or effect not in EFFECTS:
        raise ValueError(f"invalid taint {text!r}: expected key=value:{'|'.join(EFFECTS)}")
    return Obj(
        {"key": key, "value": value, "effect": effect} if value else {"key": key, "effect": effect}
    )
