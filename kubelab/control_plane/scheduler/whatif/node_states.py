"""The node conditions that built-in taints stand for, and what would end each of them."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj


class NodeState(NamedTuple):
    """A condition, a phrase to follow "because", and a repair with `{0}` for the node's name."""

    condition: str
    status: str
    cause: str
    repair: str

    @property
    def goal(self) -> str:
        return "the condition Ready" if self.condition == "Ready" else f"no {self.condition}"


def _lack(condition: str, supply: str) -> NodeState:
    # A kubelet keeps reporting pressure for some minutes after the shortage has ended.
    repair = f"free {supply} on {{0}} until its {condition} ends"
    return NodeState(condition, "True", f"of a shortage of {supply}", repair)


# The key of each taint that the node controller derives from a condition.
NODE_STATES = {
    "node.kubernetes.io/not-ready": NodeState(
        "Ready", "False", "the kubelet cannot run pods", "make {0} Ready"
    ),
    "node.kubernetes.io/unreachable": NodeState(
        "Ready", "Unknown", "the kubelet has stopped reporting", "make {0} Ready"
    ),
    "node.kubernetes.io/memory-pressure": _lack("MemoryPressure", "memory"),
    "node.kubernetes.io/disk-pressure": _lack("DiskPressure", "disk space"),
    "node.kubernetes.io/pid-pressure": _lack("PIDPressure", "process IDs"),
    "node.kubernetes.io/network-unavailable": NodeState(
        "NetworkUnavailable", "True", "the pod network is down", "repair the pod network of {0}"
    ),
}


def find_node_state(node: Obj | None, taint: str) -> NodeState | None:
    """Return the state behind a taint, unless the taint has outlived it or was set by hand."""
    state = NODE_STATES.get(taint)
    if node is None or state is None:
        return None
    return state if get_condition(node, state.condition).get("status") == state.status else None
