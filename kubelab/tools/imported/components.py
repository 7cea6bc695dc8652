"""The components of an imported cluster: controllers, the scheduler and hollow nodes.

Invariant: they find no work to do that the real cluster's components did not also have.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.control_plane.controllers import manager
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.node.kubelet.hollow.imported_nodes import ImportedNodes
from kubelab.node.kubelet.hollow.on_demand import Factory
from kubelab.sim.kernel import Component
from kubelab.tools.imported import placeholders
from kubelab.tools.imported.state import InitialState

# Controllers that could duplicate or undo the real ones' work, and the kind each needs to run.
IDLE = {
    "ttl": "",
    "endpoints": "Endpoints",
    "deployment": "ReplicaSet",
    "horizontalpodautoscaler": "",
}


def create_components(
    state: InitialState, servers: tuple[str, ...], scheduler_config: Any, factory: Factory
) -> list[Component]:
    """Return the components in startup order. `factory` turns a hollow node into a full one."""
    root_ca = placeholders.get_root_ca(state.objects)
    return [
        manager.ControllerManager(
            servers,
            controllers=select_controllers(state),
            root_ca=root_ca,
            restored=True,
            unread=state.owners,
        ),
        Scheduler("scheduler", servers, scheduler_config),
        ImportedNodes(servers, state.nodes, factory, state.silent),
    ]


def select_controllers(state: InitialState) -> tuple[type[Controller], ...]:
    """Return the controllers that can run safely, given the kinds that were read.

    Controllers that manage pod networks or depend on resource usage do not run.
    """
    return tuple(
        controller
        for controller in manager.CONTROLLERS
        if controller.name not in IDLE
        or state.facts.read.get(IDLE[controller.name])
        # If there are no Deployments, no ReplicaSets can be missing.
        or (controller.name == "deployment" and not state.facts.read.get("Deployment"))
    )
