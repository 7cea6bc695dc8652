"""Show what etcd says about a silent node: its status is unchanged, and so is its Lease."""

from __future__ import annotations

from typing import NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.controllers.nodelifecycle.node_lifecycle_controller import (
    LEASE_NAMESPACE,
)
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.stored_fields import flatten_value
from kubelab.explain.records.holds import list_holds
from kubelab.sim.records.reason_names import Reason
from kubelab.views.core.drawing.evidence import Fact, cite_key
from kubelab.views.core.inspection.etcd_journal import Entry, Journal, get_key_of
from kubelab.views.core.spoilers import hides_drawings

READY, RENEW_TIME = "status.conditions[Ready].status", "spec.renewTime"
# This many renewals show that they used to be regular.
MAX_RENEWALS = 3


class SilentNode(NamedTuple):
    """A node whose heartbeat the node controller is waiting for, and the keys of its objects."""

    name: str
    key: str
    lease: str

    def list_last_writes(self, journal: Journal, event: int) -> list[Entry]:
        renewals = journal.list_writes(self.lease, event)[-MAX_RENEWALS:]
        return [*journal.list_writes(self.key, event)[-1:], *renewals]


class Silence(TypedDict):
    node: str
    ready: Fact
    renewed: Fact


def find_silent_node(cluster: ClusterLike, event: int) -> SilentNode | None:
    """Return the node that fell silent last, as long as its grace period lasts."""
    names = [
        one.subject.key for one in list_holds(cluster, event) if one.reason == Reason.HEARTBEAT
    ]
    if not names:
        return None
    lease = get_key_of("Lease", f"{LEASE_NAMESPACE}/{names[-1]}")
    return SilentNode(names[-1], get_key_of("Node", names[-1]), lease)


def find_unnoticed_node(cluster: ClusterLike, event: int) -> SilentNode | None:
    """Return a silent node that no chapter has told of. In a task, the learner has to find it."""
    return None if hides_drawings(cluster) else find_silent_node(cluster, event)


def describe_silence(cluster: ClusterLike, node: SilentNode, revision: int) -> Silence | None:
    """Return the stored status and the time of the last heartbeat, if the node has both."""
    facts = []
    for key, path in ((node.key, READY), (node.lease, RENEW_TIME)):
        value = flatten_value(read_key_at(cluster, revision, key)).get(path)
        if value is None:
            return None
        facts.append(cite_key(key, revision, value, "value", path))
    return Silence(node=node.name, ready=facts[0], renewed=facts[1])
