"""Find what keeps the built-in controllers, or one of the user's own, from working."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.health.problems import Problems
from kubelab.explain.index import index_of
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason

MANAGER = "controller-manager"
# Each controller that is created with `c.operator` runs as a separate component.
OPERATOR = "operator/"


class Outage(NamedTuple):
    """What keeps controllers from working.

    Attributes:
        operators: The stopped ones of the user's.
        cause: The root cause, if the controller manager runs but can do nothing.
    """

    is_stopped: bool
    is_leaderless: bool
    is_api_stopped: bool
    operators: frozenset[str]
    cause: str = ""

    def affects(self, actor: str) -> bool:
        if actor.startswith(OPERATOR):
            return actor in self.operators
        return self.is_stopped or self.is_leaderless


def get_outage(cluster: ClusterLike, event: int) -> Outage:
    problems = Problems(cluster, event)
    outages, outage = problems.outages, problems.find_outage(MANAGER)
    is_stopped = outage is not None and outage.reason == Reason.STOPPED and MANAGER in outage.names
    # A Lease only delays the next leader, and a component that never ran has not failed.
    is_passing = outage is None or outage.reason == Reason.LEASE or bool(outages.unstarted)
    return Outage(
        is_stopped,
        not is_stopped and _has_lost_lease(cluster, event),
        bool(outages.servers) and outages.stopped.issuperset(outages.servers),
        frozenset(name for name in outages.stopped if name.startswith(OPERATOR)),
        outage.root.brief if outage and not (is_stopped or is_passing) else "",
    )


def _get_leadership_act(event: Event) -> str:
    is_change = event.target.startswith(MANAGER) and "leader" in event.detail
    return str(event.detail.get("act", "")) if is_change else ""


def _has_lost_lease(cluster: ClusterLike, event: int) -> bool:
    """Check whether the controller manager that was elected last has stopped leading."""
    index, trace = index_of(cluster, "manager leadership", _get_leadership_act), cluster.trace
    won, lost = index.find_last("lead", event), index.find_last("stop leading", event)
    return lost > won and (not won or trace[won - 1].target == trace[lost - 1].target)
