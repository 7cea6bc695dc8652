"""Work out which components can still reach each other, and etcd's quorum, at a moment."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import Event
from kubelab.sim.links import Links
from kubelab.views.cluster_view.frame import list_stopped_components
from kubelab.views.core.desk import index_of


def _get_topic(event: Event) -> str:
    return "links" if event.target == "faults" and event.verb in ("partition", "heal") else ""


class Outages:
    """The stopped components and the network partition just after an event."""

    def __init__(self, cluster: ClusterLike, event: int) -> None:
        trace, names = cluster.trace, cluster.world.components
        number = index_of(cluster, "partitions", _get_topic).find_last("links", event)
        if not number and trace.begins:
            number = max((one.id for one in trace.lasting.values() if _get_topic(one)), default=0)
        self.groups: list[list[str]] = trace[number - 1].detail.get("groups", []) if number else []
        self.links = Links()
        self.links.partition(*self.groups)
        self.stopped = list_stopped_components(cluster, event)
        self.members = [name for name in names if name.startswith("etcd-")]
        self.servers = [name for name in names if name.startswith("apiserver-")]

    def list_reachable(self, name: str, others: list[str]) -> list[str]:
        """List those of some components that are running and that `name` can reach."""
        running = (other for other in others if other not in self.stopped)
        return [other for other in running if not self.links.is_partitioned(name, other)]

    def has_quorum(self, name: str) -> bool:
        """Check whether a component reaches an etcd member that reaches a majority."""
        return any(
            len(self.list_reachable(member, self.members)) > len(self.members) // 2
            for member in self.list_reachable(name, self.members)
        )

    def can_write(self, name: str) -> bool:
        """Check whether a client reaches an API server that has a quorum behind it."""
        return any(map(self.has_quorum, self.list_reachable(name, self.servers)))

    def list_isolated(self) -> list[str]:
        """List the components that a partition separates from the side that still works best."""

        def rank(group: list[str]) -> tuple[bool, bool, bool, int]:
            has_majority = len(self.members) > 1 and self.has_quorum(group[0])
            serves = any(name in group for name in (*self.servers, *self.members))
            return has_majority, self.can_write(group[0]), serves, len(group)

        sides = sorted(filter(None, self.groups), key=rank, reverse=True)
        return sorted(name for group in sides[1:] for name in group)
