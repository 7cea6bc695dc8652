"""Say what the stages of a scheduling decision came to, from the scheduler's own record."""

from __future__ import annotations

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from kubelab.explain.captions import Caption, join_sentences
from kubelab.sim.interface.plurals import format_count, get_natural_sort_key, join_names

# The detail of a `schedule_one` event, or one of the rejections in it.
Record = Mapping[str, Any]

# What is wrong with one node and with several, for a filter that recorded no values.
FAULTS = {
    "NodeUnschedulable": "{is} cordoned",
    "TaintToleration": "{has} a taint that the pod does not tolerate",
    "NodeAffinity": "{does} not match the pod's node selector or affinity",
    "NodePorts": "{has} the pod's host port in use",
    "NodeResourcesFit": "{has} no room for the pod",
    "VolumeBinding": "cannot provide the pod's volume",
    "VolumeZone": "{is} not in the zone of the pod's volume",
    "PodTopologySpread": "would spread the pods too unevenly",
    "InterPodAffinity": "would break an affinity rule between pods",
    "DynamicResources": "cannot provide the pod's devices",
}
AGREEMENTS = {"is": "are", "has": "have", "does": "do", "lacks": "lack", "fails": "fail"}
# Why the filters that are always shown let every node pass.
PASSES = {
    "NodeUnschedulable": "no cordon keeps the pod away",
    "TaintToleration": "no taint keeps the pod away",
}
PREFERENCES = {
    "NodeResourcesFit": "compares how full the nodes would be",
    "NodeResourcesBalancedAllocation": "prefers a node whose CPU and memory fill up evenly",
    "ImageLocality": "prefers a node that already has the image",
    "NodeAffinity": "prefers the nodes that the pod's affinity names",
    "InterPodAffinity": "applies the preferences for being near or far from other pods",
    "PodTopologySpread": "prefers a node or zone with fewer of the same pods",
    "TaintToleration": "avoids the nodes with a PreferNoSchedule taint",
}
MAX_TITLED_FAULTS = 2


def format_amount(resource: str, amount: int) -> str:
    """Format an amount without the name of its resource, such as `1.5` or `512Mi`."""
    if resource == "cpu":
        return f"{amount / 1000:g}"
    if resource in ("memory", "ephemeral-storage"):
        for size, unit in ((1 << 30, "Gi"), (1 << 20, "Mi"), (1 << 10, "Ki")):
            # 1500Mi is clearer than 1.46Gi, but 1.5Gi is clearer than 1536Mi.
            if abs(amount) >= size and (amount % (size // 4) == 0 or abs(amount) >= 9 * size):
                return f"{round(amount / size, 2):g}{unit}"
    return str(amount)


def format_resource(resource: str, amount: int) -> str:
    """Format an amount with the name of its resource, such as `1.5 CPU`."""
    return f"{format_amount(resource, amount)} {'CPU' if resource == 'cpu' else resource}"


def shorten_key(key: str) -> str:
    """Remove the domain from a label key."""
    return key.rpartition("/")[2]


def _describe_fault(rejection: Record) -> str:
    """Say what is wrong with a node, in words that also fit the others with the same fault."""
    plugin = rejection["plugin"]
    if plugin == "NodeResourcesFit" and "short" in rejection:
        if "pods" in rejection["short"]:
            return "{has} reached the limit on pods"
        wanted = (format_resource(name, row["asks"]) for name, row in rejection["short"].items())
        return f"{{has}} no room for the requested {' and '.join(wanted)}"
    if plugin == "TaintToleration" and "taint" in rejection:
        taint = rejection["taint"]
        pair = f"{shorten_key(taint['key'])}={taint['value'] or ''}".rstrip("=")
        return f"{{has}} the untolerated taint {pair}"
    if plugin == "NodeAffinity" and "wants" in rejection:
        return f"{{lacks}} {shorten_key(rejection['key'])}={rejection['wants']}"
    if plugin == "NodePorts" and "port" in rejection:
        return f"{{has}} host port {rejection['port']} in use"
    if plugin == "PodTopologySpread" and "lacks" in rejection:
        return f"{{has}} no {shorten_key(rejection['lacks'])} label"
    if plugin == "InterPodAffinity" and "place" in rejection:
        return "would break an anti-affinity rule"
    return FAULTS.get(plugin, f"{{fails}} the {plugin} filter")


def describe_fault(rejection: Record, count: int) -> str:
    """Say what is wrong with a number of nodes that were rejected like this one."""
    return _inflect(_describe_fault(rejection), count)


@lru_cache(maxsize=256)
def _inflect(fault: str, count: int) -> str:
    for one, several in AGREEMENTS.items():
        fault = fault.replace(f"{{{one}}}", several if count > 1 else one)
    return fault


def group_rejections(decision: Record) -> list[tuple[str, str]]:
    """Return the rejected nodes that have the same fault, and that fault."""
    groups: dict[str, list[str]] = {}
    for plugin, count in decision["refused"].items():
        rows = {name: row for name, row in decision["rejected"].items() if row["plugin"] == plugin}
        if len(rows) < count:
            # The record of a large cluster names only the first nodes.
            groups[_describe_fault({"plugin": plugin})] = [""] * count
            continue
        for name in sorted(rows, key=get_natural_sort_key):
            groups.setdefault(_describe_fault(rows[name]), []).append(name)
    result = []
    for fault, names in groups.items():
        is_named = all(names) and len(names) <= 3
        nodes = join_names(names) if is_named else format_count(len(names), "node")
        result.append((nodes, _inflect(fault, len(names))))
    return result


def describe_remaining(count: int) -> str:
    return f"{format_count(count, 'node')} {'is' if count == 1 else 'are'} left"


def describe_filtering(decision: Record) -> Caption:
    """Sum up all the filters of a decision."""
    looked, feasible, total = decision["looked"], decision["feasible"], decision["total"]
    unchecked = f"The scheduler checked {looked:,} of the {total:,} nodes." * (looked < total)
    if not decision.get("refused"):
        nodes = {1: "The node passes", 2: "Both nodes pass"}.get(looked)
        title = f"{nodes or f'All {looked:,} nodes pass'} the filters"
        why = f"{_describe_room(decision)}, and no taint or rule keeps it away."
        return Caption(title, join_sentences(f"T{why[1:]}", unchecked))
    groups = group_rejections(decision)
    left = f"{describe_remaining(feasible)}." if feasible else "No node is left."
    if len(groups) <= MAX_TITLED_FAULTS:
        clauses = ", and ".join(f"{nodes}, which {fault}" for nodes, fault in groups)
        return Caption(f"The filters reject {clauses}", join_sentences(left, unchecked))
    title = f"The filters reject {format_count(looked - feasible, 'node')}"
    return Caption(title, join_sentences(_list_faults(groups), left, unchecked))


def describe_failure(decision: Record) -> Caption:
    """Sum up a decision in which the filters rejected every node."""
    title = f"No node fits {decision['pod'].rpartition('/')[2]}, so it stays Pending"
    return Caption(title, _list_faults(group_rejections(decision)), is_failure=True)


def _list_faults(groups: list[tuple[str, str]]) -> str:
    return " ".join(f"{nodes} {fault}." for nodes, fault in groups)


def _describe_room(decision: Record) -> str:
    requests = zip(("cpu", "memory"), decision.get("requests") or (), strict=False)
    wanted = " and ".join(format_resource(name, amount) for name, amount in requests if amount)
    return f"the pod's request for {wanted} fits" if wanted else "the pod requests no CPU or memory"


def explain_pass(decision: Record, plugin: str) -> str:
    """Say why a filter rejects no node."""
    if plugin == "NodeResourcesFit":
        return _describe_room(decision)
    return PASSES.get(plugin, "it has no objection")


def describe_preference(plugin: str) -> str:
    """Say what a Score plugin is for, or return an empty string for a plugin of the user's."""
    return f"That plugin {PREFERENCES[plugin]}." if plugin in PREFERENCES else ""
