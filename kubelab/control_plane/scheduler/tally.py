"""Count the nodes that were rejected for the same fault, and keep the values that decided it.

Upstream: FitError's message counts the same reasons, but leaves out the labels, taints and amounts.
"""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.control_plane.scheduler.decision import Decision
from kubelab.sim.tree import Obj

MAX_NAMED_NODES = 2
# The values that tell two faults of one filter apart. The others differ from node to node.
IDENTIFIERS = ("taint", "key", "wants", "lacks", "port", "claim")
# This stands in for a plugin's name if the nodes were excluded before the filters ran.
PRE_FILTER = "PreFilter"


def tally_rejections(rejections: Iterable[tuple[str, Obj]]) -> list[Obj]:
    """Merge the rejections of some nodes into one for each fault, the most common first.

    A rejection has a `plugin`, its `reasons` and the detail of its status. A merged one also has
    `node_count` and, if there are few, the names of the `nodes`. Its amounts are the largest ones.
    """
    groups: dict[object, dict[str, Obj]] = {}
    for node, row in rejections:
        identity = str([row[name] for name in IDENTIFIERS if name in row])
        groups.setdefault((row["plugin"], row.get("reasons"), identity), {})[node] = row
    return [_merge(group) for group in sorted(groups.values(), key=len, reverse=True)]


def _merge(group: dict[str, Obj]) -> Obj:
    rows = list(group.values())
    merged = dict(rows[0])
    if merged["plugin"] == "NodeResourcesFit" and "short" in merged:
        merged["short"] = {
            resource: {key: max(row["short"][resource][key] for row in rows) for key in amounts}
            for resource, amounts in merged["short"].items()
        }
    if merged["plugin"] == "DynamicResources":
        merged["free"] = max(row.get("free", 0) for row in rows)
    nodes = tuple(group) if len(group) <= MAX_NAMED_NODES else ()
    return Obj(merged, node_count=len(group), nodes=nodes)


def tally_decision(decision: Decision) -> list[Obj]:
    """Return the merged rejections of a decision. There are none if no filter has run."""
    tally = tally_rejections(
        (node, Obj(status.detail, plugin=status.plugin, reasons=tuple(status.reasons)))
        for node, status in decision.failures
    )
    excluded = decision.total - len(decision.verdicts)
    if tally and excluded > 0:
        tally.append(Obj(plugin=PRE_FILTER, node_count=excluded, nodes=()))
    return tally
