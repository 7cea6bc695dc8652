"""Spell out how a node's scores were calculated.

The scheduler records only the results. A formula is shown if it reproduces the recorded score,
which it may not with a custom configuration.
"""

from __future__ import annotations

from collections import Counter
from math import exp

from kubelab.api.helpers.amounts import format_amount
from kubelab.api.helpers.nodeaffinity import term_matches
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import CycleState
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.plugins import imagelocality, interpodaffinity
from kubelab.control_plane.scheduler.plugins.balancedallocation import compute_balance_score
from kubelab.control_plane.scheduler.plugins.podtopologyspread import PodTopologySpread
from kubelab.explain.readers.rejections import format_selector, name_domain
from kubelab.explain.scheduling.leads import DEFAULT_REQUESTS
from kubelab.views.core.frames.words import plural
from kubelab.views.scheduler_view.record import DecisionRecord

RAW_MEANINGS = {
    "TaintToleration": "untolerated PreferNoSchedule taints",
    "NodeAffinity": "sum of the weights of matching preferences",
    "InterPodAffinity": "affinity weights minus anti-affinity weights",
    "PodTopologySpread": "penalty for peers in the same node or zone",
    "ImageLocality": "points for images already on the node",
    "VolumeBinding": "points for the storage that the claims leave free",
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
    elif plugin in FORMULAS and record.scene is not None and record.scene.pod is not None:
        cycle = record.scene.build_cycle(record.detail)
        scored = {one.name: one for one in cycle.nodes if one.name in column}
        if node in scored:
            words, result = FORMULAS[plugin](cycle, scored[node], list(scored.values()))
            formula = words if result == raw else ""
    steps = [formula or f"{RAW_MEANINGS.get(plugin, 'raw score')}: {raw}"]
    if raw != normalized:
        steps.append(_explain_scaling(plugin, raw, normalized, [one[0] for one in column.values()]))
    return "; ".join([*steps, f"{normalized} × weight {weight} = {normalized * weight}"])


def name_fit_strategy(record: DecisionRecord, nodes: list[str]) -> str:
    """Say what NodeResourcesFit rewarded, or return an empty string if the scores don't tell."""
    column = record.get("scores", "NodeResourcesFit") or {}
    known = [node for node in nodes if node in column and record.get("usage", node)]
    words = {_explain_fit(record, node, column[node][0]).partition(" ")[0] for node in known}
    return "free room" if words == {"free"} else "packing" if words == {"requested"} else ""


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
    cpu = added.cpu + sum(pod.nonzero_cpu for pod in others)
    memory = added.memory + sum(pod.nonzero_memory for pod in others)
    requests = record.get("requests")
    has_defaults = (cpu, memory) != (usage[0] + requests[0], usage[2] + requests[1])
    note = f" ({DEFAULT_REQUESTS})" if has_defaults else ""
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


def _explain_images(cycle: CycleState, node: NodeInfo, _: list[NodeInfo]) -> tuple[str, int]:
    cache, score = cycle.handle.cache, imagelocality.ImageLocality().score(cycle, node)
    terms, total = [], 0.0
    for image in filter(node.images.__contains__, cycle.pod.images):
        size, count = cache.image_sizes[image] / 2**20, cache.image_nodes[image]
        total += size * count / len(cycle.nodes)
        share = f"{count}/{len(cycle.nodes)} nodes that have it"
        terms.append(f"{image.rpartition('/')[2]} {size:.0f}Mi × {share}")
    if not terms:
        return f"the node lists no image named exactly {' or '.join(cycle.pod.images)}: 0", score
    low = imagelocality.MIN_THRESHOLD_BYTES >> 20
    high = (imagelocality.MAX_CONTAINER_THRESHOLD_BYTES >> 20) * max(cycle.pod.containers, 1)
    scale = f"100 × ({total:.1f} − {low}) / ({high} − {low}) = {score}"
    if not low < total < high:
        scale = f"{low}Mi or less scores 0" if total <= low else f"{high}Mi or more scores 100"
    return f"{' + '.join(terms)} = {total:.1f}Mi; {scale}", score


def _explain_spread(cycle: CycleState, node: NodeInfo, scored: list[NodeInfo]) -> tuple[str, int]:
    plugin, terms = PodTopologySpread(), []
    if plugin.pre_score(cycle, scored) is not None:
        return "", 0
    state = cycle.state[f"{plugin.name}/score"]
    if node.name in state.ignored:
        return "the node lacks a label that the pod spreads by: 0", 0
    for rule, (counts, weight, _), value in zip(
        state.constraints, state.rows, plugin.traits(cycle, node), strict=True
    ):
        if value is not None:
            peers = int(value) if counts is None else counts.get(value, 0)
            domain = name_domain(rule.topology_key)
            terms.append(
                f"{plural(peers, 'peer')} in this {domain} × "
                f"ln({plural(round(exp(weight)) - 2, domain)} + 2) + (maxSkew {rule.max_skew} − 1)"
            )
    score = plugin.score(cycle, node)
    return f"penalty: {' + '.join(terms) or 0} ≈ {score}", score


def _explain_node_affinity(cycle: CycleState, node: NodeInfo, _: list[NodeInfo]) -> tuple[str, int]:
    matches = [
        (weight, f"{weight} for {format_selector(term.expressions + term.fields)}")
        for weight, term in cycle.pod.preferred_nodes
        if term_matches(term, node.labels, node.name)
    ]
    return _add_up(matches, "the node matches none of the pod's preferences")


def _explain_pod_affinity(cycle: CycleState, node: NodeInfo, _: list[NodeInfo]) -> tuple[str, int]:
    rule = interpodaffinity.InterPodAffinity().get_score_inputs(cycle)
    counts: Counter[tuple[str, int]] = Counter()
    for other in cycle.nodes:
        for term, count, weight in interpodaffinity.list_matching_terms(other, rule):
            key = term.topology_key
            if key in node.labels and node.labels[key] == other.labels.get(key):
                rule_name = f"{'anti-' * (weight < 0)}affinity to {format_selector(term.selector)}"
                counts[f"in this {name_domain(key)} × {weight} ({rule_name})", weight] += count
    matches = [(n * weight, f"{plural(n, 'pod')} {words}") for (words, weight), n in counts.items()]
    return _add_up(matches, "no pod near this node matches an affinity rule")


def _add_up(terms: list[tuple[int, str]], otherwise: str) -> tuple[str, int]:
    total = sum(points for points, _ in terms)
    formula = f"{' + '.join(words for _, words in terms)} = {total}"
    return formula.replace(" -", " −") if terms else f"{otherwise}: 0", total


FORMULAS = {
    "ImageLocality": _explain_images,
    "PodTopologySpread": _explain_spread,
    "NodeAffinity": _explain_node_affinity,
    "InterPodAffinity": _explain_pod_affinity,
}
