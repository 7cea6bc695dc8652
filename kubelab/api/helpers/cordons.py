"""Whether a node is cordoned, and the Events with which its kubelet reports a change.

Upstream: recordNodeSchedulableEvent in pkg/kubelet/kubelet_node_status.go.
"""

from __future__ import annotations

from kubelab.api.objects import Obj, get

# The Event reasons for when the node is uncordoned and when it is cordoned.
CORDON_EVENT_REASONS = ("NodeSchedulable", "NodeNotSchedulable")


def is_cordoned(node: Obj | None) -> bool:
    """Check whether a node is marked as unschedulable."""
    return bool(get(node, "spec", "unschedulable"))
