"""Common what-if scenarios: draining nodes, losing nodes and scaling workloads.

Each function applies a change to a copy. Draining and losing nodes also run the copy until nothing
more happens.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, get, name_of, namespace_of, uid_of
from kubelab.api.rest import MERGE_PATCH, build_url, resolve_kind
from kubelab.sim.kernel import SECOND
from kubelab.tools.oncall.diagnosis import find_object
from kubelab.tools.oncall.steps import PatchStep
from kubelab.tools.oncall.templates import belongs_to_node

# How often to retry a refused eviction, how long to keep trying without progress, and the overall
# time limit.
RETRY_SECONDS, STALL_TIMEOUT_SECONDS, MAX_WAIT_SECONDS = 5, 60, 3600
# A node is marked unreachable after 50 seconds, and its pods are replaced 300 seconds later.
REPLACED_SECONDS, TURN_SECONDS = 400, 60


def select_nodes(cluster: ClusterLike, words: Sequence[str]) -> list[str]:
    """Select nodes by name, label (`pool=spot`) or zone (`zone=eu-1a`).

    Raises ApiError for an unknown name, and ValueError if no node has a label.
    """
    nodes = {name_of(node): node for node in cluster.moment().list("Node")}
    selected: dict[str, None] = {}
    for word in words:
        key, sign, value = word.partition("=")
        if not sign:
            selected[name_of(cluster.moment().get("Node", word.removeprefix("node/")))] = None
            continue
        keys = (f"topology.kubernetes.io/{key}", key) if key in ("zone", "region") else (key,)
        alike = [
            name
            for name, node in nodes.items()
            if any(get(node, "metadata", "labels", one) == value for one in keys)
        ]
        if not alike:
            known = {get(node, "metadata", "labels", keys[0]) for node in nodes.values()}
            values = ", ".join(sorted(one for one in known if one))
            raise ValueError(
                f"no node has the label {keys[0]}={value}; existing values: {values or 'none'}"
            )
        selected |= dict.fromkeys(alike)
    return list(selected)


def drain(cluster: ClusterLike, names: Sequence[str]) -> None:
    """Cordon nodes and evict their current pods, retrying while budgets block evictions."""
    for name in names:
        PatchStep("Node", "", name, Obj(spec=Obj(unschedulable=True))).carry_out(cluster)
    start = granted = cluster.world.now
    evictable = {uid_of(pod) for pod in _get_evictable_pods(cluster, names)}
    while cluster.world.now - start < MAX_WAIT_SECONDS * SECOND:
        left = [pod for pod in _get_evictable_pods(cluster, names) if uid_of(pod) in evictable]
        if not left:
            return
        for pod in left:
            space, name = namespace_of(pod), name_of(pod)
            body = {
                "apiVersion": "policy/v1",
                "kind": "Eviction",
                "metadata": {"name": name, "namespace": space},
            }
            path = build_url(resolve_kind("Pod"), space, name, "eviction")
            if cluster.request("POST", path, body).status < 400:
                granted = cluster.world.now
        if cluster.world.now - granted > STALL_TIMEOUT_SECONDS * SECOND:
            return
        cluster.run(RETRY_SECONDS)


def _get_evictable_pods(cluster: ClusterLike, names: Sequence[str]) -> list[Obj]:
    """Return the pods that a drain evicts, which excludes DaemonSet and static pods."""
    nodes = set(names)
    return [
        pod
        for pod in cluster.moment().list("Pod")
        if get(pod, "spec", "nodeName") in nodes
        and not get(pod, "metadata", "deletionTimestamp")
        and not belongs_to_node(pod)
    ]


def simulate_node_loss(cluster: ClusterLike, names: Sequence[str]) -> None:
    """Power off nodes and wait until their pods are replaced."""
    for name in names:
        cluster.faults.stop_node(name)
    cluster.run(REPLACED_SECONDS)
    start = cluster.world.now
    while (
        _get_evictable_pods(cluster, names)
        and cluster.world.now - start < MAX_WAIT_SECONDS * SECOND
    ):
        left = len(_get_evictable_pods(cluster, names))
        cluster.run(TURN_SECONDS * 5)
        if len(_get_evictable_pods(cluster, names)) == left:
            return


def scale(cluster: ClusterLike, counts: Mapping[str, int], namespace: str = "") -> None:
    """Set the replica counts of workloads. Raises ApiError on failure."""
    for what, count in counts.items():
        kind, obj = find_object(cluster, what, namespace)
        path = build_url(kind, namespace_of(obj), name_of(obj), "scale")
        headers = {"Content-Type": MERGE_PATCH}
        answer = cluster.request("PATCH", path, {"spec": {"replicas": count}}, headers)
        if answer.status >= 400:
            raise ApiError(answer.body)
