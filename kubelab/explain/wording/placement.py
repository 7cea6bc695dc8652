"""Say which filter, score or toleration decided where a chapter's pods went."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.control_plane.scheduler.narration import find_decisive_plugin
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.readers.rejections import Record
from kubelab.explain.sentences import join_sentences
from kubelab.explain.wording.scheduling import PREFERENCES, group_rejections
from kubelab.sim.interface.plurals import join_names

# The Score plugins that act on every pod. They are named only if nothing else decided.
NOT_READY_TAINT = "node.kubernetes.io/not-ready"
ROUTINE_SCORES = (
    "NodeResourcesFit",
    "NodeResourcesBalancedAllocation",
    "ImageLocality",
    "PodTopologySpread",
)


def describe_placement(group: Sequence[Milestone]) -> str:
    attempts = [one.values["attempt"] for one in group if one.values.get("attempt")]
    if not attempts:
        return ""
    apps: dict[str, list[Record]] = {}
    for one in group:
        if attempt := one.values.get("attempt"):
            apps.setdefault(one.workload or one.name, []).append(attempt)
    # Apps for which the same nodes were ruled out need no sentence each.
    filters = dict.fromkeys(_describe_filters(name, own, attempts) for name, own in apps.items())
    told = list(filter(None, filters))[:2]
    return join_sentences([_describe_score(attempts), *told, _describe_taints(attempts)])


def _describe_filters(app: str, own: list[Record], attempts: list[Record]) -> str:
    """Name the nodes that were ruled out for the pod of an app that had the least choice."""
    strictest = max(own, key=lambda one: one["looked"] - one["feasible"])
    if not strictest.get("refused"):
        return ""
    faults = ", and ".join(f"{nodes} {fault}" for nodes, fault in group_rejections(strictest))
    unlike = [one for one in attempts if one.get("rejected") != strictest["rejected"]]
    pods = f"one pod of {app}" if any(one in own for one in unlike) else app
    return f"For {pods}, {faults}" if unlike else faults


def _describe_score(attempts: list[Record]) -> str:
    for attempt in attempts:
        totals, plugin = list(attempt.get("totals", {}).values()), _find_decisive_score(attempt)
        is_sole_winner = len(attempts) == 1 and totals.count(max(totals, default=0)) == 1
        is_whole_reason = is_sole_winner and not attempt.get("refused")
        if plugin and (is_whole_reason or plugin not in ROUTINE_SCORES):
            purpose = f", which {PREFERENCES[plugin]}" if plugin in PREFERENCES else ""
            return f"The lead comes from {plugin}{purpose}"
    return ""


def _find_decisive_score(attempt: Record) -> str:
    """Return the plugin that gave the chosen node most of its lead over the best loser."""
    node, totals = attempt["node"], attempt.get("totals", {})
    losers = [name for name in totals if totals[name] < totals.get(node, 0)]
    if not losers:
        return ""
    return find_decisive_plugin(attempt["scores"], node, max(losers, key=totals.get))


def _describe_taints(attempts: list[Record]) -> str:
    for attempt in attempts:
        # Every pod tolerates this for a while, and a new node has it for a moment.
        if taints := [one for one in attempt.get("tolerated", ()) if one != NOT_READY_TAINT]:
            return f"A toleration allows {attempt['node']} despite its taint {join_names(taints)}"
    return ""
