"""Spell out how a node's scores were calculated.

The scheduler records only the results. A formula is shown if it reproduces the recorded score,
which it may not with a custom configuration.
"""

from __future__ import annotations

from kubelab.scheduler.framework.pod_info import parse_pod
from kubelab.scheduler.framework.resources import DEFAULT_CPU_MILLI
from kubelab.scheduler.plugins.balancedallocation import compute_balance_score
from kubelab.views.scheduler_view.record import DecisionRecord
from kubelab.views.scheduler_view.requirements import format_amount

RAW_MEANINGS = {
    "TaintToleration": "untolerated PreferNoSchedule taints",
    "NodeAffinity": "sum of the weights of matching preferences",
    "InterPodAffinity": "affinity weights minus anti-affinity weights",
    "PodTopologySpread": "penalty for peers in the same node or zone",
    "ImageLocality": "points for images already on the node",
}


def explain_score(record: DecisionRecord, plugin: str, node: str) -> str:
    """Explain one plugin's points for a node, from the inputs to the weighted result."""
    column = record.get("scores", plugin)
    raw, normalized, weight = column[node]
    formula = ""
    if plugin == "NodeResourcesFit" and record.get("usage", node):
        formula = _explain_fit(record, node, raw)
    elif plugin == "NodeResourcesBalancedAllocation" and record.get("usage", node):
        formula = _explain_balance(record, node, raw)
    steps = [formula or f"{RAW_MEANINGS.get(plugin, 'raw score')}: {raw}"]
    if raw != normalized:
        steps.append(_explain_scaling(plugin, raw, normalized, [one[0] for one in column.values()]))
    return "; ".join([*steps, f"{normalized} × weight {weight} = {normalized * weight}"])


def _explain_scaling(plugin: str, raw: int, normalized: int, scores: list[int]) -> str:
    low, high = min(scores), max(scores)
    formulas = {}
    if high > 0:
        formulas = {
            "NodeAffinity": (f"100 × {raw} / highest {high}", 100 * raw // high),
            "TaintToleration": (f"100 − 100 × {raw} / highest {high}", 100 - 100 * raw // high),
            "PodTopologySpread": (
                f"100 × (highest {high} + lowest {low} − {raw}) / {high}",
                100 * (high + low - raw) // high,
            ),
        }
    if high > low:
        formulas["InterPodAffinity"] = (
            f"100 × ({raw} − lowest {low}) / range {high - low}",
            100 * (raw - low) // (high - low),
        )
    formula, result = formulas.get(plugin, ("", None))
    return f"{formula} = {result}" if result == normalized else f"normalized to {normalized}"


def _explain_fit(record: DecisionRecord, node: str, raw: int) -> str:
    scene, usage = record.scene, record.get("usage", node)
    if scene is None or scene.requirements.pod is None:
        return ""
    added, others = scene.requirements.pod.scored, [parse_pod(p) for p in scene.pods.get(node, ())]
    cpu = (record.changes["cpu"] or DEFAULT_CPU_MILLI) if "cpu" in record.changes else added.cpu
    cpu += sum(pod.nonzero_cpu for pod in others)
    memory = added.memory + sum(pod.nonzero_memory for pod in others)
    requests = record.get("requests")
    has_defaults = (cpu, memory) != (usage[0] + requests[0], usage[2] + requests[1])
    note = " (a missing request counts as 100m or 200Mi)" if has_defaults else ""
    # These are the LeastAllocated and the MostAllocated strategies.
    for word in ("free", "requested"):
        parts, shares = [], []
        for name, used, capacity in (("cpu", cpu, usage[1]), ("memory", memory, usage[3])):
            amount = max(capacity - used, 0) if word == "free" else min(used, capacity)
            shares.append(amount * 100 // max(capacity, 1))
            fraction = f"{format_amount(name, amount)} / {format_amount(name, capacity)}"
            parts.append(f"{name} {fraction} = {shares[-1]}%")
        if sum(shares) // 2 == raw:
            mean = f"({shares[0]} + {shares[1]}) / 2 = {raw}"
            return f"{word} with this pod{note}: {', '.join(parts)}; {mean}"
    return ""


def _explain_balance(record: DecisionRecord, node: str, raw: int) -> str:
    usage, scores, parts = record.get("usage", node), [], []
    for when, added in (("before", (0, 0)), ("after", record.get("requests"))):
        shares = [min((usage[2 * n] + added[n]) / max(usage[2 * n + 1], 1), 1) for n in (0, 1)]
        scores.append(compute_balance_score(shares))
        parts.append(
            f"{when}: 100 − |cpu {shares[0]:.1%} − memory {shares[1]:.1%}| / 2 = {scores[-1]}"
        )
    before, after = scores
    if 50 + (50 + after - before) // 2 != raw:
        return ""
    return f"balance {', '.join(parts)}; 75 + ({after} − {before}) / 2 = {raw}"
