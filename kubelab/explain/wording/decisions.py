"""Put a recorded decision into words."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.client.reasons import REASONS, fill_decision
from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.control_plane.controllers.narrator import format_controller_subject
from kubelab.explain.health.controllers import OPERATOR, get_outage
from kubelab.sim.records.reasons import Decision
from kubelab.sim.templates import format_subject


class DecisionText(NamedTuple):
    """The parts of a decision, without final periods.

    Attributes:
        actor: The start of a sentence, such as `The ReplicaSet controller`.
        action: The rest of that sentence, such as `deletes 3 pods`.
        reason: A clause such as `ReplicaSet web wants 0 and has 3`. It can be empty.
    """

    actor: str
    action: str
    reason: str


def describe_actor(actor: str) -> str:
    """Name a controller or a component to start a sentence."""
    if actor.startswith("door/"):
        # The API server's gateway only passes on the request of a program on a node or in a pod.
        return "an API client"
    return format_controller_subject(actor) if actor in ACTORS else format_subject(actor)


def describe_decision(decision: Decision) -> DecisionText:
    """Return who decided, what it does and why."""
    row = REASONS[decision.reason]
    action, reason = (
        fill_decision(text, decision) for text in (row.action, row.detail or row.because)
    )
    return DecisionText(describe_actor(decision.actor), action, reason)


def describe_outage(cluster: ClusterLike, event: int, controller: str | None) -> str:
    """Say why a controller does not run. In a task, the learner has to find that out."""
    if cluster.history.hides_causes:
        return ""
    outage, own = get_outage(cluster, event), f"{OPERATOR}{controller}"
    if own in cluster.world.components:
        return f"{describe_actor(own)} is stopped" if outage.affects(own) else ""
    if outage.cause:
        return f"No built-in controller can work, because {outage.cause}"
    if not (outage.is_stopped or outage.is_leaderless):
        return ""
    state = "is stopped" if outage.is_stopped else "has lost its lease"
    return f"No built-in controller is running, because the controller manager {state}"
