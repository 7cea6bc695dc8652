"""The autoscaler's status, as published in the `cluster-autoscaler-status` ConfigMap.

Upstream: `GetStatus` in cluster-autoscaler/clusterstate, and clusterstate/api.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.addons.autoscaler.node_groups import NodeGroup
from kubelab.sim.kernel import format_timestamp, to_datetime

NAME, NAMESPACE = "cluster-autoscaler-status", "kube-system"
UPDATED = "cluster-autoscaler.kubernetes.io/last-updated"


class NodeCounts(NamedTuple):
    """The node counts of one group or of the whole cluster."""

    registered: int = 0
    ready: int = 0
    # Requested, but not registered yet.
    missing: int = 0
    # Being drained or removed.
    leaving: int = 0
    # No longer needed.
    candidates: int = 0

    def plus(self, more: NodeCounts) -> NodeCounts:
        return NodeCounts(*map(sum, zip(self, more, strict=True)))


def _format_node_counts(counts: NodeCounts) -> dict[str, Any]:
    unready = max(0, counts.registered - counts.ready - counts.leaving)
    registered: dict[str, Any] = {
        "total": counts.registered,
        "ready": counts.ready,
        "notStarted": 0,
        "suspended": 0,
    }
    if counts.leaving:
        registered["beingDeleted"] = counts.leaving
    registered["unready"] = {"total": unready, "resourceUnready": 0}
    return {"registered": registered, "longUnregistered": 0, "unregistered": counts.missing}


def _build_scaling_conditions(
    counts: NodeCounts, idle: str
) -> tuple[dict[str, Any], dict[str, Any]]:
    up = {"status": "InProgress" if counts.missing else idle}
    down: dict[str, Any] = {"status": "CandidatesPresent" if counts.candidates else "NoCandidates"}
    if counts.candidates:
        down["candidates"] = counts.candidates
    return up, down


def build_status(
    groups: list[tuple[NodeGroup, int, NodeCounts]], others: NodeCounts
) -> dict[str, Any]:
    """Build the status without timestamps. `others` counts the nodes that belong to no group."""
    total, rows = others, []
    for group, size, counts in groups:
        total = total.plus(counts)
        up, down = _build_scaling_conditions(counts, "NoActivity")
        health = {
            "status": "Healthy",
            "nodeCounts": _format_node_counts(counts),
            "cloudProviderTarget": size,
            "minSize": group.least,
            "maxSize": group.most,
        }
        rows.append({"name": group.name, "health": health, "scaleUp": up, "scaleDown": down})
    up, down = _build_scaling_conditions(total, "NoActivity")
    health = {"status": "Healthy", "nodeCounts": _format_node_counts(total)}
    wide = {"health": health, "scaleUp": up, "scaleDown": down}
    return {"autoscalerStatus": "Running", "clusterWide": wide, "nodeGroups": rows}


def _format_go_time(now: int) -> str:
    """Format a time as Go does."""
    return f"{to_datetime(now):%Y-%m-%d %H:%M:%S} +0000 UTC"


def build_initial_status(now: int) -> dict[str, Any]:
    """Return the status before the first scan."""
    return {"time": _format_go_time(now), "autoscalerStatus": "Initializing"}


def add_timestamps(now: dict[str, Any], before: dict[str, Any], now_ns: int) -> dict[str, Any]:
    """Add the last probe time and the last transition time to each part of the status."""

    moment = format_timestamp(now_ns)

    def with_times(part: dict[str, Any], old: dict[str, Any]) -> dict[str, Any]:
        same = old.get("status") == part["status"]
        since = old["lastTransitionTime"] if same else moment
        return {**part, "lastProbeTime": moment, "lastTransitionTime": since}

    def all_dated(parts: dict[str, Any], old: dict[str, Any]) -> dict[str, Any]:
        return {
            key: with_times(part, old.get(key, {})) if isinstance(part, dict) else part
            for key, part in parts.items()
        }

    earlier = {row["name"]: row for row in before.get("nodeGroups", ())}
    rows = [all_dated(row, earlier.get(row["name"], {})) for row in now["nodeGroups"]]
    wide = all_dated(now["clusterWide"], before.get("clusterWide", {}))
    return {"time": _format_go_time(now_ns), **now, "clusterWide": wide, "nodeGroups": rows}
