"""Narration for the Dynamic Resource Allocation (DRA) driver."""

from __future__ import annotations

from kubelab.api.client.narration import describe_client_event
from kubelab.sim.kernel import Event
from kubelab.sim.templates import Table
from kubelab.sim.templates import tell as from_table

PUBLISHES = "{who} publishes its node's {publishes:device} in a ResourceSlice."
DRIVER: Table = {
    "response": {"publishes": PUBLISHES},
    "publish": {
        "publishes": "{who} publishes its devices again because its ResourceSlice was changed.",
        "": "{who} confirms that its ResourceSlice is up to date.",
    },
    "prepare": {
        "problem": "{who} cannot prepare the devices for a ResourceClaim: {problem:…}.",
        "": (
            "{who} prepares the devices allocated to {claim_names} for the containers that use "
            "them."
        ),
    },
}


def tell(event: Event) -> str:
    """Describe an event that a DRA driver handled."""
    names = ", ".join(event.detail.get("claims") or ())
    return from_table(DRIVER, event, claim_names=names) or describe_client_event(event)
