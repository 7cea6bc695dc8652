"""Describe the nodes that preemption compared, with their victims and why all but one lost."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.scheduler.decision import MAX_TRIMMED_NODES
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.preemption.select_victims import (
    CRITERIA,
    NO_VICTIMS,
    DisruptionBudget,
)
from kubelab.explain.readers.rejections import format_reasons
from kubelab.explain.story import get_story
from kubelab.explain.wording.preemptions import find_preemption
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.sim.kernel import Event
from kubelab.views.core.drawing.evidence import cite, compute, constant
from kubelab.views.core.frames.words import plural
from kubelab.views.scheduler_view.nodes import Scene, describe_node, explain_rejection
from kubelab.views.scheduler_view.record import DecisionRecord, find_preemptions

MAX_ROWS = 5
MAX_NAMES = 3
LOSSES = {
    "violations": "loses: it violates more disruption budgets",
    "highest_priority": "loses: it has a victim of higher priority",
    "priority_sum": "loses: its victims' priorities add up to more",
    "victim_count": "loses: it has more victims",
    "start_time": "loses: its victims have run for longer",
    "": "ties with the chosen node, which was found first",
}


def describe_preemption(
    scene: Scene, record: DecisionRecord, resource: str, search: str
) -> dict[str, Any]:
    """Describe the chosen node, its closest rivals and some nodes that were not candidates."""
    candidates = record.get("preemption", "candidates") or {}
    failures = record.get("preemption", "failures") or {}
    chosen, rejected = record.get("nominated"), record.get("rejected") or {}
    # In a large cluster, a node without a recorded dry run may still have been a candidate.
    others = [*failures, *(rejected if record.get("total") <= MAX_TRIMMED_NODES else ())]
    others = [name for name in others if name not in candidates]
    matches = [name for name in (*candidates, *others) if search and name == search]
    best = list(candidates)[: MAX_ROWS - bool(others)]
    names = list(dict.fromkeys([chosen, *matches, *best, *others]))[:MAX_ROWS]
    if record.get("total") <= MAX_ROWS:
        names.sort(key=get_natural_sort_key)
    losses = [candidate["loses_by"] for name, candidate in candidates.items() if name != chosen]
    shown = (record.cite("total") for _ in names)
    return {
        "rows": [_describe_row(scene, record, name, resource) for name in names],
        # The criterion that eliminated the closest rival, not counting exact ties.
        "decided_by": next(filter(None, losses), ""),
        "criteria": list(CRITERIA),
        "candidates": record.cite("preemption", "candidate_count"),
        "hidden": compute("difference", record.cite("total"), compute("count", *shown)),
    }


def summarize_preemptions(decisions: list[Event]) -> dict[str, Any] | None:
    """Say which pods the scheduler preempted in earlier decisions about a pod."""
    if not decisions:
        return None
    victims = list(dict.fromkeys(key for event in decisions for key in event.detail["victims"]))
    nodes = list(dict.fromkeys(event.detail["nominated"] for event in decisions))
    facts = [cite(event, field) for event in decisions for field in ("victims", "nominated")]
    names = [key.rpartition("/")[2] for key in victims]
    # Long lists end with the number of names that were left out.
    facts += [compute("count", *map(constant, one[MAX_NAMES:])) for one in (names, nodes)]
    who, where = join_names(names, MAX_NAMES), join_names(nodes, MAX_NAMES)
    text = f"Earlier, this pod preempted {who} on {where}."
    return {"text": text, "facts": facts}


def find_story_preemption(cluster: ClusterLike, decision: Event) -> tuple[str, Event | None]:
    """Tell the preemption that has made room for a decision's pod, or has displaced its app.

    The event is the last decision that has chosen victims for it.
    """
    waves = get_story(cluster, decision.id).waves
    milestones = [one for wave in waves for one in wave.milestones]
    pod = ("Pod", decision.detail["pod"])
    app = next((one.workload or one.name for one in milestones if one.subject == pod), "")
    preemption = find_preemption([one for one in milestones if one.event < decision.id])
    if not (preemption and app in preemption.apps):
        return "", None
    own = [one for one in preemption.victims if (one.workload or one.name) == app]
    has_preempted = find_preemptions(cluster, decision.detail["pod"], decision.id)
    if not (own or has_preempted or decision.detail.get("node")):
        # The victims have made room for other replicas, and do not explain why this one has none.
        return preemption.describe(), None
    last = next(one.decision for one in [*preemption.victims, *own][::-1] if one.decision)
    events = find_preemptions(cluster, last.subject.key, decision.id)
    return preemption.describe(), events[-1] if events else None


def _find_protected(scene: Scene, node: str) -> dict[str, str]:
    """Find the possible victims that a budget does not allow to all go, and name the budget."""
    priority = scene.requirements.pod.priority if scene.requirements.pod else 0
    protected: dict[str, str] = {}
    for obj in scene.budgets:
        budget, pods = DisruptionBudget(obj), map(parse_pod, scene.pods.get(node, ()))
        covered = [pod.key for pod in pods if pod.priority < priority and budget.covers(pod)]
        if len(covered) > budget.allowed:
            protected |= dict.fromkeys(covered, obj["metadata"]["name"])
    return protected


def _describe_row(scene: Scene, record: DecisionRecord, name: str, resource: str) -> dict[str, Any]:
    row = describe_node(scene, record, name, resource)
    row["facts"] += [scene.cite(pod, "spec", "priority") for pod in scene.pods.get(name, ())]
    row["protected"] = _find_protected(scene, name)
    row["chosen"] = name == record.get("nominated")
    path = ("preemption", "candidates", name)
    candidate = record.get(*path)
    if candidate:
        victims = row["victims"] = dict(candidate["victims"])
        row["facts"] += [*record.cite_all(*path), compute("length", record.cite(*path, "victims"))]
        cost = f"{plural(len(victims), 'victim')}, highest priority {max(victims.values())}"
        names = ", ".join(key.rpartition("/")[2] for key in victims)
        outcome = f"chosen: evicts {names}" if row["chosen"] else LOSSES[candidate["loses_by"]]
        if candidate["violations"]:
            outcome += f" ({plural(candidate['violations'], 'budget violation')})"
        return row | {"cost": cost, "outcome": outcome}
    if row["chosen"]:
        # A custom PostFilter plugin records only its victims.
        victims = {block["pod"]: block["priority"] for block in row["blocks"]}
        victims = {key: victims[key] for key in record.get("victims") if key in victims}
        return row | {"victims": victims, "cost": "chosen by a PostFilter plugin", "outcome": ""}
    failure = record.get("preemption", "failures", name)
    if failure == NO_VICTIMS:
        outcome = "no pod here has a lower priority"
    elif failure:
        outcome = f"evicting is not enough: {format_reasons([failure])}"
    else:
        rejection = scene.complete(record)["rejected"][name]
        outcome = f"evicting cannot help: {explain_rejection(rejection)}"
    row["facts"] += [
        *record.cite_all("rejected", name),
        record.cite("preemption", "failures", name),
    ]
    row["facts"] += [fact for need in scene.requirements.summary for fact in need["facts"]]
    return row | {"victims": {}, "cost": "not a candidate", "outcome": outcome}
