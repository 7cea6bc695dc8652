"""Say why a preemption chose its victims and its node."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get
from kubelab.explain.readers.rejections import Record, explain_no_preemption
from kubelab.explain.scheduling.scene import SchedulingScene, name_pods
from kubelab.explain.sentences import to_upper
from kubelab.sim.interface.plurals import join_names

# Why the closest rival lost, by the first criterion in which it differs.
COMPARISONS = {
    "highest_priority": "{rival} would lose {pods}, with the higher priority {priority}",
    "priority_sum": "{rival} would lose {pods}, whose priorities add up to more",
    "victim_count": "{rival} would lose more pods ({pods})",
    "start_time": "{rival} would lose {pods}, which started earlier",
    "chance": "{rival} would have cost the same and chance decided",
}


def explain_missing_victims(scene: SchedulingScene, decision: Record) -> str:
    """Say why a pod that fits no node preempts nothing, if the scheduler has recorded that."""
    obstacle = None if scene.hides_causes else get(decision, "preemption", "obstacle")
    return f"{to_upper(explain_no_preemption(obstacle))}." if obstacle else ""


def explain_victims(scene: SchedulingScene, decision: Record) -> dict[str, Any] | None:
    """Say why a preemption chose its victims and its node, and return the pods that decided."""
    node, candidates = decision.get("nominated"), get(decision, "preemption", "candidates") or {}
    if scene.hides_causes or node not in candidates:
        # A custom PostFilter plugin records only its victims.
        return None
    chosen = candidates[node]
    victims, priority = name_pods(scene, chosen["victims"]), max(chosen["victims"].values())
    who = (
        f"{victims} (priority {'at most ' * (len(set(chosen['victims'].values())) > 1)}{priority})"
    )
    name, own = decision["pod"].rpartition("/")[2], get(scene.pod, "spec", "priority", default=0)
    purpose = f" for {name} (priority {own})"
    place = {"node": node, "victims": list(chosen["victims"])}
    if spared := get(decision, "preemption", "spared"):
        budgets = list(dict.fromkeys(name for names in spared.values() for name in names))
        text = (
            f"PodDisruptionBudget {join_names(budgets)} spared {name_pods(scene, spared)}, "
            f"so {who} had to leave {node}{purpose} instead."
        )
        cause = {"criterion": "budget", "text": text, "pods": list(spared), "budgets": budgets}
        return cause | place
    # If a budget has spared no pod, a node that would violate one would have lost anyway.
    rivals = [name for name, one in candidates.items() if one["loses_by"] != "violations"]
    rival = next((name for name in rivals if name != node), None)
    criterion, pods = "priority", list(chosen["victims"])
    if rival is None:
        purpose, why = "", f"{name} has priority {own}"
        if len(candidates) > 1:
            why += ", and no other node had cheaper victims"
        elif decision.get("looked") == 1 < decision["total"]:
            why += " and is tied to that node"
        elif decision["total"] > 1:
            # Another node may have plenty of room, but fail a filter that no eviction can change.
            why += ", and evictions would help on no other node"
    else:
        others = candidates[rival]["victims"]
        criterion, pods = candidates[rival]["loses_by"] or "chance", list(others)
        if criterion == "priority_sum" and len(others) > len(chosen["victims"]):
            # Each victim adds a large constant to the sum, so it is their number that counts.
            criterion = "victim_count"
        names, highest = name_pods(scene, pods), max(others.values())
        why = COMPARISONS[criterion].format(rival=rival, pods=names, priority=highest)
        pods = [] if criterion == "chance" else pods
    text = f"{to_upper(who)} had to leave {node}{purpose}, because {why}."
    if chosen["violations"]:
        text = f"{text[:-1]}. Preemption breaks a PodDisruptionBudget if it has no other choice."
    return {"criterion": criterion, "text": text, "pods": pods, "budgets": [], **place}
