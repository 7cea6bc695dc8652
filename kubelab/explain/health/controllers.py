"""Find what keeps the built-in controllers, or one of the user's own, from working."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.index import index_of
from kubelab.explain.records.outages import list_stopped_components
from kubelab.sim.kernel import Event

MANAGER = "controller-manager"
# Each controller that is created with `c.operator` runs as a separate component.
OPERATOR = "operator/"


class Outage(NamedTuple):
    """What keeps controllers from working. `operators` are the stopped ones of the user's."""

    is_stopped: bool
    is_leaderless: bool
    is_api_stopped: bool
    operators: frozenset[str]

    def affects(self, actor: str) -> bool:
        if actor.startswith(OPERATOR):
            return actor in self.operators
        return self.is_stopped or self.is_leaderless


def get_outage(cluster: ClusterLike, event: int) -> Outage:
    down, names = list_stopped_components(cluster, event), cluster.world.components
    servers = [name for name in names if name.startswith("apiserver-")]
    is_stopped = MANAGER in down and all(name in down for name in names if name.startswith(MANAGER))
    return Outage(
        is_stopped,
        not is_stopped and _has_lost_lease(cluster, event),
        bool(servers) and down.issuperset(servers),
        frozenset(name for name in down if name.startswith(OPERATOR)),
    )


def _get_leadership_act(event: Event) -> str:
    is_change = event.target.startswith(MANAGER) and "leader" in event.detail
    return str(event.detail.get("act", "")) if is_change else ""


def _has_lost_lease(cluster: ClusterLike, event: int) -> bool:
    """Check whether the controller manager that was elected last has stopped leading."""
    index, trace = index_of(cluster, "manager leadership", _get_leadership_act), cluster.trace
    won, lost = index.find_last("lead", event), index.find_last("stop leading", event)
    return lost > won and (not won or trace[won - 1].target == trace[lost - 1].target)
