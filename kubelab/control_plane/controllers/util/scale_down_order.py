"""The order in which a scale-down deletes pods.

The first rule that distinguishes two pods decides. A pod is deleted earlier if it:

1. is not assigned to a node;
2. is Pending rather than Unknown, or Unknown rather than Running;
3. is not ready;
4. has a lower `controller.kubernetes.io/pod-deletion-cost`;
5. shares its node with more related pods;
6. has been ready for a shorter time;
7. has restarted more often;
8. was created more recently.

Upstream: ActivePodsWithRanks in pkg/controller/controller_utils.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cmp_to_key
from typing import NamedTuple

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import NOTHING, Obj, get, uid_of
from kubelab.control_plane.controllers.util.pods import get_pod_phase, get_ready_since_ns
from kubelab.sim.kernel import parse_timestamp

DELETION_COST = "controller.kubernetes.io/pod-deletion-cost"
PHASES = {"Pending": 0, "Unknown": 1, "Running": 2}


class _Candidate(NamedTuple):
    """What the rules compare about a pod. `ready_ns` is 0 unless it is ready."""

    pod: Obj
    rank: tuple[int, ...]
    ready_ns: int
    restarts: int
    created_ns: int


def sort_for_deletion(pods: Iterable[Obj], peers: Iterable[Obj], now_ns: int) -> list[Obj]:
    """Sort pods into the order in which a scale-down deletes them.

    `peers` are all related active pods, such as those of every ReplicaSet in a Deployment. Pods on
    a node with more peers are deleted first.
    """
    pods_per_node: dict[str, int] = {}
    for peer in peers:
        node = get(peer, "spec", "nodeName", default="")
        pods_per_node[node] = pods_per_node.get(node, 0) + 1

    def compare(a: _Candidate, b: _Candidate) -> int:
        if a.rank != b.rank:
            return -1 if a.rank < b.rank else 1
        if a.ready_ns != b.ready_ns:
            return _compare_ages(a.pod, b.pod, (a.ready_ns, b.ready_ns), now_ns)
        if a.restarts != b.restarts:
            return b.restarts - a.restarts
        if a.created_ns != b.created_ns:
            return _compare_ages(a.pod, b.pod, (a.created_ns, b.created_ns), now_ns)
        return 0

    candidates = [
        _Candidate(
            pod,
            _get_deletion_rank(pod, pods_per_node),
            get_ready_since_ns(pod) if is_ready(pod) else 0,
            get_highest_restart_count(pod),
            parse_timestamp(pod["metadata"]["creationTimestamp"]),
        )
        for pod in pods
    ]
    return [one.pod for one in sorted(candidates, key=cmp_to_key(compare))]


def _get_deletion_rank(pod: Obj, pods_per_node: dict[str, int]) -> tuple[int, ...]:
    node = get(pod, "spec", "nodeName", default="")
    return (
        1 if node else 0,
        PHASES.get(get_pod_phase(pod), 3),
        1 if is_ready(pod) else 0,
        get_deletion_cost(pod),
        -pods_per_node.get(node, 0),
    )


def get_deletion_cost(pod: Obj) -> int:
    """Return a pod's deletion cost, or 0 if the annotation is missing or is not a number."""
    try:
        return int(get(pod, "metadata", "annotations", DELETION_COST, default="0"))
    except ValueError:
        return 0


def get_highest_restart_count(pod: Obj) -> int:
    """Return the highest restart count among a pod's containers."""
    statuses = get(pod, "status", "containerStatuses", default=NOTHING)
    return max((item.get("restartCount", 0) for item in statuses), default=0)


def _compare_ages(a: Obj, b: Obj, since: tuple[int, ...], now_ns: int) -> int:
    """Order the younger pod first, comparing ages on a log2 scale and breaking ties by UID."""
    power = [(now_ns - moment).bit_length() if now_ns > moment else 0 for moment in since]
    if power[0] != power[1]:
        return power[0] - power[1]
    return -1 if uid_of(a) < uid_of(b) else 1
