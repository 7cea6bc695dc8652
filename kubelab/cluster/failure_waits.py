"""The reactions to a failure that are still to come when a cluster has settled.

Kubernetes finds most failures through periodic checks, for which `settle` does not wait.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.client.leaderelection import Candidate
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.objects import get
from kubelab.explain.readers.transitions import PRESSURES
from kubelab.explain.records.holds import describe_hold, find_subject, list_holds
from kubelab.explain.records.outages import Outages
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster

# The holds that last until a failure is noticed, or until a failed node's pods are evicted.
DETECTION = (
    Reason.HEARTBEAT,
    Reason.RUNTIME,
    Reason.NEXT_EVICTION,
    Reason.RENEWAL,
    Reason.EVICTION_RATE,
    Reason.TOLERATION,
)
# The holds that last until the cluster has cleaned up, or has noticed a repair.
RECOVERY = (
    Reason.NODE_DELETED,
    Reason.UNMOUNT,
    Reason.STATUS_REPORT,
    Reason.UNTAINT,
    Reason.SHUTDOWN,
    Reason.POWER_OFF,
)


def describe_failure_waits(cluster: Cluster, *, with_recovery: bool) -> list[str]:
    """Describe each reaction to a failure that will come by itself, in a clause."""
    now = cluster.world.now
    reasons = (*DETECTION, *RECOVERY) if with_recovery else DETECTION
    holds = [
        hold for hold in list_holds(cluster) if hold.reason in reasons and _is_due(cluster, hold)
    ]
    return [*(describe_hold(hold, now) for hold in holds), *_describe_elections(cluster)]


def _is_due(cluster: Cluster, hold: Hold) -> bool:
    # A taint that the user has added is not a failure.
    if hold.reason == Reason.TOLERATION and "node.kubernetes.io/" not in str(hold.values["taints"]):
        return False
    # Once the kubelet has noticed a shortage, it can go on evicting pods forever.
    if hold.reason == Reason.NEXT_EVICTION:
        status = get(find_subject(cluster.moment(), hold.subject), "status")
        if any(is_true(status, condition) for condition in PRESSURES):
            return False
    return hold.until_ns >= cluster.world.now


def _describe_elections(cluster: Cluster) -> list[str]:
    """Describe the Leases whose holder is out of action while another replica could take over."""
    replicas = [
        part
        for _, part in cluster.world.components.peek_items()
        if isinstance(part, Candidate) and part.elects and not part.alone and not part.stopped
    ]
    if not replicas:
        return []
    outages = Outages(cluster, len(cluster.trace))
    able = [part for part in replicas if outages.can_write(part.name)]
    led = {part.lease_name for part in able if part.leading}
    vacant = sorted({part.lease_name for part in able} - led)
    return [f"no other replica of {lease} has taken over its Lease" for lease in vacant]
