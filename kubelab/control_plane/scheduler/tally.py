"""Count the nodes that were rejected for the same fault, and keep the values that decided it.

Upstream: FitError's message counts the same reasons, but leaves out the labels, taints and amounts.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import groupby
from operator import itemgetter
from typing import Any

from kubelab.control_plane.scheduler.decision import Decision
from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.sim.tree import Obj

MAX_NAMED_NODES = 2
# The values that tell two faults of one filter apart. The others differ from node to node.
IDENTIFIERS = ("taint", "key", "wants", "lacks", "port", "claim", "volume")
# This stands in for a plugin's name if the nodes were excluded before the filters ran.
PRE_FILTER = "PreFilter"


def tally_rejections(rejections: Iterable[tuple[Obj, list[str]]]) -> list[Obj]:
    """Merge rejections, each with its nodes, into one for each fault, the most common first.

    A rejection has a `plugin`, its `reasons` and the detail of its status. A merged one also has
    `node_count` and, if there are few, the names of the `nodes`. Its amounts are the largest ones.
    """
    groups: dict[object, tuple[list[Obj], list[str]]] = {}
    for row, nodes in rejections:
        rows, names = groups.setdefault(get_fault_key(row), ([], []))
        rows.append(row)
        names += nodes
    tally = [_merge(rows, names) for rows, names in groups.values()]
    return sorted(tally, key=lambda one: -one["node_count"])


def get_fault_key(row: Mapping[str, Any]) -> object:
    """Return what the rejections that are counted together have in common."""
    return row["plugin"], row.get("reasons"), str([row[one] for one in IDENTIFIERS if one in row])


def to_rejection(status: Status) -> Obj:
    return Obj(status.detail, plugin=status.plugin, reasons=tuple(status.reasons))


def _merge(rows: list[Obj], names: list[str]) -> Obj:
    merged = dict(rows[0])
    if merged["plugin"] == "NodeResourcesFit" and "short" in merged:
        merged["short"] = {
            resource: {key: max(row["short"][resource][key] for row in rows) for key in amounts}
            for resource, amounts in merged["short"].items()
        }
    if merged["plugin"] == "DynamicResources":
        merged["free"] = max(row.get("free", 0) for row in rows)
    nodes = tuple(names) if len(names) <= MAX_NAMED_NODES else ()
    return Obj(merged, node_count=len(names), nodes=nodes)


def tally_decision(decision: Decision) -> list[Obj]:
    """Return the merged rejections of a decision. There are none if no filter has run."""
    # In a large cluster, long runs of nodes have the same status.
    tally = tally_rejections(
        (to_rejection(status), [node for node, _ in run])
        for status, run in groupby(decision.verdicts, itemgetter(1))
        if status is not None
    )
    excluded = decision.total - len(decision.verdicts)
    if tally and excluded > 0:
        tally.append(Obj(plugin=PRE_FILTER, node_count=excluded, nodes=()))
    return tally
