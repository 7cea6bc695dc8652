"""Narration for the cluster autoscaler."""

from __future__ import annotations

from kubelab.api.client.narration import describe_client_event
from kubelab.sim.kernel import Event
from kubelab.sim.templates import Table
from kubelab.sim.templates import tell as from_table

AUTOSCALER: Table = {
    "offer": {"": "{who} starts managing node group {group}."},
    "deliver": {
        "": "The cloud provider boots {node}, a machine that the cluster autoscaler requested."
    },
    "scan": {
        "group": (
            "{who} scales node group {group} from {before} to {size} to make room for "
            "{helps:pending pod}."
        ),
        "removes": (
            "{who} starts removing {removes} because it has been underutilized for ten minutes."
        ),
        "removed": "{who} deletes the machine {removed} because it never registered as a node.",
        "waiting": (
            "{who} does not scale up for {waiting:pending pod} because no node group can add a "
            "node that fits {waiting:it|them}."
        ),
        "": "{who} scans the cluster, and neither adds nor removes a node.",
    },
    "drain": {
        "keeps": "{who} keeps {keeps} because its pods could not be evicted.",
        "removed": "{who} asks the cloud provider to delete {removed}.",
        "": "{who} evicts {pods:pod} from {node}.",
    },
}


def tell(event: Event) -> str:
    """Describe an event that the cluster autoscaler handled."""
    return from_table(AUTOSCALER, event) or describe_client_event(event)
