"""Say what the stages of a scheduling decision came to, from the scheduler's own record."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.helpers.amounts import format_resource
from kubelab.api.objects import get
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import CORDONED
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.readers.rejections import (
    Record,
    describe_fault,
    group_rejected_nodes,
    name_nodes,
)
from kubelab.explain.sentences import to_upper
from kubelab.sim.interface.plurals import format_count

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
    "VolumeBinding": "prefers a node where the pod's claims leave the most storage free",
}
MAX_TITLED_FAULTS = MAX_ADMISSIONS = 2
# Longer clauses would take the headline to a third line.
MAX_TITLED_LENGTH = 105


def group_rejections(decision: Record) -> list[tuple[str, str]]:
    """Return the rejected nodes that have the same fault, and that fault."""
    groups = group_rejected_nodes(decision)
    return [(name_nodes(names), describe_fault(one, len(names))) for one, names in groups]


def describe_remaining(count: int) -> str:
    return f"{format_count(count, 'node')} {'is' if count == 1 else 'are'} left"


def describe_filtering(decision: Record, admissions: Sequence[str] = ()) -> Caption:
    """Sum up all the filters of a decision. `admissions` are the pod's rules that nodes meet."""
    met = [f"{to_upper(text)}." for text in admissions[:MAX_ADMISSIONS]]
    looked, feasible, total = decision["looked"], decision["feasible"], decision["total"]
    unchecked = f"The scheduler checked {looked:,} of the {total:,} nodes." * (looked < total)
    if not decision.get("refused"):
        nodes = {1: "The node passes", 2: "Both nodes pass"}.get(looked)
        title = f"{nodes or f'All {looked:,} nodes pass'} the filters"
        why = f"{_describe_room(decision)}, and no taint or rule keeps it away."
        return Caption(title, join_sentences(*met or [to_upper(why)], unchecked))
    groups = group_rejections(decision)
    left = f"{describe_remaining(feasible)}." if feasible else "No node is left."
    if any(get(one, "taint", "key") == CORDONED for one in decision["rejected"].values()):
        # The filter for cordons runs first, so this node has just been uncordoned.
        left += " The node controller has yet to remove the cordon's taint."
    clauses = ", and ".join(f"{nodes}, which {fault}" for nodes, fault in groups)
    if len(groups) <= MAX_TITLED_FAULTS and len(clauses) <= MAX_TITLED_LENGTH:
        return Caption(f"The filters reject {clauses}", join_sentences(left, *met, unchecked))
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
