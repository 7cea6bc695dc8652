"""Derive taints from node conditions, and rate-limit evictions by zone.

These are pure functions. An unhealthy condition produces a NoSchedule taint. A node that is not
ready or unreachable also gets a NoExecute taint, which evicts its pods, but at a limited rate. If
most of a zone is down, the network is a more likely cause than the nodes, so evictions slow down.
If every zone is entirely down, they stop.

Upstream: pkg/controller/nodelifecycle/node_lifecycle_controller.go and pkg/util/taints.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kubelab.api.objects import EMPTY, NOTHING, Obj, get, labels_of
from kubelab.control_plane.controllers.util import conditions

NOT_READY, UNREACHABLE = "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"
CORDONED = "node.kubernetes.io/unschedulable"
# The taint key for each condition type and status.
CONDITION_TAINTS = {
    ("Ready", "False"): NOT_READY,
    ("Ready", "Unknown"): UNREACHABLE,
    ("MemoryPressure", "True"): "node.kubernetes.io/memory-pressure",
    ("DiskPressure", "True"): "node.kubernetes.io/disk-pressure",
    ("PIDPressure", "True"): "node.kubernetes.io/pid-pressure",
    ("NetworkUnavailable", "True"): "node.kubernetes.io/network-unavailable",
}
MANAGED_TAINT_KEYS = (*CONDITION_TAINTS.values(), CORDONED)

NORMAL, PARTIAL, FULL = "Normal", "PartialDisruption", "FullDisruption"
UNHEALTHY_ZONE_THRESHOLD = 0.55
LARGE_ZONE = 50
RATE_PER_SECOND, SLOW_RATE_PER_SECOND = 0.1, 0.01


def get_ready_status(node: Obj) -> str:
    """Return the status of the Ready condition, or Unknown if it is missing."""
    condition = conditions.find_condition(conditions.get_conditions(node), "Ready") or EMPTY
    return str(condition.get("status", "Unknown"))


def get_node_taints(node: Obj) -> Sequence[Obj]:
    """Return spec.taints."""
    return get(node, "spec", "taints", default=NOTHING)  # type: ignore[no-any-return]


def get_current_no_execute_key(node: Obj) -> str:
    """Return the key of a node's not-ready or unreachable NoExecute taint, or ""."""
    for item in get_node_taints(node):
        if item["key"] in (NOT_READY, UNREACHABLE) and item["effect"] == "NoExecute":
            return str(item["key"])
    return ""


def get_no_schedule_keys(node: Obj) -> list[str]:
    """Return the NoSchedule taint keys that a node's conditions and cordon require."""
    keys = []
    for item in conditions.get_conditions(node):
        key = CONDITION_TAINTS.get((item["type"], item["status"]))
        if key:
            keys.append(key)
    if get(node, "spec", "unschedulable"):
        keys.append(CORDONED)
    return keys


def get_no_execute_key(node: Obj) -> str:
    """Return the NoExecute taint key that a node's Ready condition requires, or ""."""
    if conditions.find_condition(conditions.get_conditions(node), "Ready") is None:
        return ""
    return {"False": NOT_READY, "Unknown": UNREACHABLE}.get(get_ready_status(node), "")


def get_desired_taints(node: Obj, drive: str, now: str) -> list[Obj]:
    """Return the taints that a node should have. `drive` is its NoExecute taint key, or ""."""
    wanted = [(key, "NoSchedule") for key in get_no_schedule_keys(node)]
    if drive:
        wanted.append((drive, "NoExecute"))
    kept = []
    for item in get_node_taints(node):
        pair = (item["key"], item["effect"])
        is_managed = item["key"] in MANAGED_TAINT_KEYS and (
            item["effect"] == "NoSchedule"
            or (item["effect"] == "NoExecute" and item["key"] in (NOT_READY, UNREACHABLE))
        )
        if pair in wanted or not is_managed:
            kept.append(item)
            if pair in wanted:
                wanted.remove(pair)
    new = [Obj({"key": key, "effect": effect, "timeAdded": now}) for key, effect in wanted]
    return kept + new


def get_zone_key(node: Obj) -> str:
    """Return a node's region and zone from its labels."""
    labels = labels_of(node)
    region = labels.get("topology.kubernetes.io/region", "")
    return f"{region}:{labels.get('topology.kubernetes.io/zone', '')}"


def compute_zone_state(nodes: Iterable[Obj]) -> str:
    """Classify a zone as normal, partially disrupted or fully disrupted."""
    statuses = [get_ready_status(node) for node in nodes]
    bad = sum(status != "True" for status in statuses)
    if bad and bad == len(statuses):
        return FULL
    if bad > 2 and bad >= UNHEALTHY_ZONE_THRESHOLD * len(statuses):
        return PARTIAL
    return NORMAL


def get_eviction_rate(state: str, size: int) -> float:
    """Return how many nodes per second may get a NoExecute taint in a zone."""
    if state != PARTIAL:
        return RATE_PER_SECOND
    return SLOW_RATE_PER_SECOND if size > LARGE_ZONE else 0.0
