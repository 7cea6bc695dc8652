"""Choose the rows of the picture: one per node, or one per group of nodes with the same verdict."""

from __future__ import annotations

from dataclasses import dataclass, field

from kubelab.control_plane.scheduler.decision import NOMINATED
from kubelab.explain.readers.rejections import describe_fault, format_reasons
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.views.core.drawing.evidence import Fact, cite_object, compute
from kubelab.views.scheduler_view.nodes import Scene
from kubelab.views.scheduler_view.record import DecisionRecord

# Up to `MAX_ROWS` nodes have a row each. More nodes share up to `MAX_GROUPS` rows.
MAX_ROWS, MAX_GROUPS = 8, 6


@dataclass
class NodeGroup:
    """Nodes with the same verdict. An old decision may not name all of them."""

    key: str
    # One of `passing`, `scored`, `rejected` and `unchecked`.
    verdict: str
    names: list[str]
    count: Fact
    plugin: str = ""
    reason: str = ""
    facts: list[Fact] = field(default_factory=list)


def group_nodes(
    scene: Scene, record: DecisionRecord | None, ran: list[str], scored: bool
) -> list[NodeGroup]:
    """Group all nodes by their verdict after the filters in `ran`, and optionally by score."""
    if record is None:
        facts = [
            cite_object(n, "kind", event=scene.event, kind="Node") for n in scene.nodes.values()
        ]
        return [NodeGroup("all", "passing", scene.names, compute("count", *facts))] if facts else []
    rejected, totals = record.get("rejected") or {}, record.get("totals") or {}
    groups = [
        group
        for plugin in ran
        if record.get("refused", plugin)
        for group in _group_rejected(scene, record, plugin)
    ]
    winner = record.get("node")
    feasible = list(totals) or ([winner] if winner and winner not in rejected else [])
    if scored and totals:
        groups = [*_group_scored(record), *groups]
    else:
        names = feasible + [name for name in rejected if rejected[name]["plugin"] not in ran]
        lost = [record.cite("refused", plugin) for plugin in ran if record.get("refused", plugin)]
        count = compute("difference", record.cite("looked"), *lost)
        groups.insert(
            0, NodeGroup("passing", "passing", sorted(names, key=get_natural_sort_key), count)
        )
    count = compute("difference", record.cite("total"), record.cite("looked"))
    checked = {*rejected, *feasible}
    is_complete = len(checked) == record.get("looked")
    names = [name for name in scene.names if name not in checked] if is_complete else []
    facts = [record.cite("unchecked"), record.cite("feasible")]
    groups.append(
        NodeGroup("unchecked", "unchecked", names, count, "", _explain_skip(record), facts)
    )
    return [group for group in groups if group.count["value"] > 0]


def _explain_skip(record: DecisionRecord) -> str:
    reason = record.get("unchecked")
    if reason == NOMINATED:
        return "not checked: the nominated node is tried first"
    if reason and record.get("looked"):
        # PreFilter has named the nodes to check, as it does for the pod of a DaemonSet.
        nodes = "another node" if record.get("looked") == 1 else "other nodes"
        return f"not checked: the pod is tied to {nodes}"
    if reason:
        return f"not checked: {format_reasons([reason])}"
    if not record.get("feasible"):
        return "not checked"
    return f"not checked: the search stops when {record.get('feasible')} nodes pass"


def _group_rejected(scene: Scene, record: DecisionRecord, plugin: str) -> list[NodeGroup]:
    rejected, count = scene.complete(record)["rejected"], record.cite("refused", plugin)
    named = [name for name in rejected if rejected[name]["plugin"] == plugin]
    named.sort(key=get_natural_sort_key)
    if len(named) < count["value"]:
        reason = describe_fault({"plugin": plugin}, count["value"])
        return [NodeGroup(plugin, "rejected", named, count, plugin, reason)]
    by_reason: dict[str, list[str]] = {}
    for name in named:
        by_reason.setdefault(describe_fault(rejected[name], 2), []).append(name)
    return [
        NodeGroup(
            f"{plugin}: {reason}",
            "rejected",
            names,
            compute("count", *(record.cite("rejected", name, "plugin") for name in names))
            if len(by_reason) > 1
            else count,
            plugin,
            reason,
            record.cite_all("rejected", names[0]),
        )
        for reason, names in sorted(by_reason.items())
    ]


def _group_scored(record: DecisionRecord) -> list[NodeGroup]:
    """Return the winner, followed by the groups of nodes with identical scores, best first."""
    totals, columns = record.get("totals"), record.get("scores").values()
    winner = record.get("node")
    by_score: dict[tuple[int, ...], list[str]] = {}
    for name in sorted(
        totals, key=lambda name: (name != winner, -totals[name], get_natural_sort_key(name))
    ):
        key = (name == winner, *(column[name][1] for column in columns))
        by_score.setdefault(key, []).append(name)
    groups = [
        NodeGroup(
            f"like {names[0]}",
            "scored",
            names,
            compute("count", *(record.cite("totals", name) for name in names)),
        )
        for names in by_score.values()
    ]
    rest = compute("difference", record.cite("feasible"), compute("length", record.cite("totals")))
    return [*groups, NodeGroup("rest", "passing", [], rest, reason="scored no higher")]


def _merge_tail(groups: list[NodeGroup], limit: int, reason: str) -> list[NodeGroup]:
    """Merge the last groups into one, so that at most `limit` are left."""
    if len(groups) <= limit:
        return groups
    rest = groups[limit - 1 :]
    names = [name for group in rest for name in group.names]
    count, verdict = compute("sum", *(group.count for group in rest)), rest[0].verdict
    return [*groups[: limit - 1], NodeGroup(f"other {verdict}", verdict, names, count, "", reason)]


def choose_rows(groups: list[NodeGroup], search: str) -> list[tuple[NodeGroup, str]]:
    """Return each row's group, and its node unless the row stands for the whole group.

    A large cluster has rows for the winner, the runners-up and each reason for a rejection. The
    last row shows the node whose name best matches `search`.
    """
    members = [(group, name) for group in groups for name in group.names]
    if len(members) == sum(group.count["value"] for group in groups) <= MAX_ROWS:
        return sorted(members, key=lambda row: get_natural_sort_key(row[1]))
    scored, passing, rejected, unchecked = (
        [group for group in groups if group.verdict == verdict]
        for verdict in ("scored", "passing", "rejected", "unchecked")
    )
    room = MAX_GROUPS - len(passing) - len(unchecked)
    rejected = _merge_tail(rejected, room - min(len(scored), 3), "are rejected for other reasons")
    scored = _merge_tail(scored, room - len(rejected), "score lower")
    rows = [
        (group, group.names[0] if group.count["value"] == len(group.names) == 1 else "")
        for group in (*scored, *passing, *rejected, *unchecked)
    ]
    matches = [row for row in members if search and search in row[1]]
    matches.sort(key=lambda row: (row[1] != search, get_natural_sort_key(row[1])))
    return rows + [row for row in matches[:1] if row[1] not in (name for _, name in rows)]
