"""Decide which nodes can run a DaemonSet's pod, and add its default tolerations.

Eligibility depends on the node name, node selector, affinity and taints. The scheduler checks these
for every pod, but a DaemonSet must know in advance, because it creates pods only for eligible
nodes.

Upstream: NodeShouldRunDaemonPod in pkg/controller/daemon/daemon_controller.go.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.helpers import nodeaffinity
from kubelab.api.helpers.nodeaffinity import REQUIRED
from kubelab.api.helpers.tolerations import (
    NO_EXECUTE,
    find_untolerated_taint,
    parse_taints,
    parse_tolerations,
)
from kubelab.api.objects import NOTHING, Obj, get, labels_of, name_of
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import get_node_taints

# The taints that every daemon pod tolerates, as (key, effect).
DEFAULT_TOLERATIONS = (
    ("node.kubernetes.io/not-ready", "NoExecute"),
    ("node.kubernetes.io/unreachable", "NoExecute"),
    ("node.kubernetes.io/disk-pressure", "NoSchedule"),
    ("node.kubernetes.io/memory-pressure", "NoSchedule"),
    ("node.kubernetes.io/pid-pressure", "NoSchedule"),
    ("node.kubernetes.io/unschedulable", "NoSchedule"),
)
HOST_NETWORK_TOLERATION = ("node.kubernetes.io/network-unavailable", "NoSchedule")


class NodeEligibility(NamedTuple):
    """Whether a daemon pod should be created on a node, and whether an existing one may stay."""

    run: bool
    stay: bool


def build_daemon_tolerations(spec: Obj) -> list[Obj]:
    """Return the template's tolerations merged with the defaults for daemon pods."""
    tolerations = list(get(spec, "tolerations", default=NOTHING))
    added = (
        [*DEFAULT_TOLERATIONS, HOST_NETWORK_TOLERATION]
        if spec.get("hostNetwork")
        else DEFAULT_TOLERATIONS
    )
    for key, effect in added:
        new = Obj({"key": key, "operator": "Exists", "effect": effect})
        same = [t for t in tolerations if t.get("key") == key and t.get("effect") == effect]
        tolerations = (
            [t for t in tolerations if t not in same] + [new] if same else [*tolerations, new]
        )
    return tolerations


def find_rejection(spec: Obj, node: Obj) -> Obj | None:
    """Return why a node gets no daemon pod, as the scheduler's filters would record it."""
    if spec.get("nodeName") not in (None, "", name_of(node)):
        return Obj(plugin="NodeName")
    for key, value in (spec.get("nodeSelector") or {}).items():
        if labels_of(node).get(key) != value:
            return Obj(plugin="NodeAffinity", key=key, wants=value)
    if not nodeaffinity.pod_matches_node(spec, labels_of(node), name_of(node)):
        return Obj(plugin="NodeAffinity")
    taints = parse_taints(get_node_taints(node))
    tolerations = parse_tolerations(build_daemon_tolerations(spec))
    if taint := find_untolerated_taint(tolerations, taints):
        may_stay = not find_untolerated_taint(tolerations, taints, (NO_EXECUTE,))
        return Obj(plugin="TaintToleration", taint=Obj(taint._asdict()), may_stay=may_stay)
    return None


def node_should_run_daemon_pod(spec: Obj, node: Obj) -> NodeEligibility:
    """Determine whether a daemon pod with this spec should run on a node."""
    rejection = find_rejection(spec, node)
    if rejection is None:
        return NodeEligibility(True, True)
    return NodeEligibility(False, rejection.get("may_stay", False))


def pin_to_node(spec: Obj, node: str) -> dict[str, Any]:
    """Return a pod spec with a node affinity that lets the scheduler bind it only to `node`."""
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    affinity = dict(spec.get("affinity") or {})
    node_affinity = dict(affinity.get("nodeAffinity") or {})
    node_affinity[REQUIRED] = {"nodeSelectorTerms": [term]}
    affinity["nodeAffinity"] = node_affinity
    return {**spec, "affinity": affinity, "tolerations": build_daemon_tolerations(spec)}


def get_target_node_name(pod: Obj) -> str:
    """Return the node that a daemon pod is bound to or pinned to."""
    bound = get(pod, "spec", "nodeName")
    if bound:
        return str(bound)
    terms = get(pod, "spec", "affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms", default=())
    for term in terms:
        for item in term.get("matchFields") or ():
            if item["key"] == "metadata.name" and item.get("values"):
                return str(item["values"][0])
    return ""
