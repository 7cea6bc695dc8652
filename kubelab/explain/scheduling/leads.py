"""Say why one node has won over the runner-up, by its scores and by the facts behind them.

`whatif/factors.py` finds the pods, labels and images behind the recorded scores.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from kubelab.api.helpers.amounts import format_amount, format_resource
from kubelab.api.objects import key_of, labels_of
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.framework.resources import (
    DEFAULT_CPU_MILLI,
    DEFAULT_MEMORY_BYTES,
)
from kubelab.control_plane.scheduler.whatif.factors import Contest, Factor
from kubelab.explain.readers.rejections import HOSTNAME, Record, format_selector, shorten_key
from kubelab.explain.scheduling.scene import (
    MAX_SEARCHED_NODES,
    RESOURCES,
    SchedulingScene,
    name_pods,
)

DEFAULT_REQUESTS = (
    f"a missing request counts as {DEFAULT_CPU_MILLI}m "
    f"or {format_amount('memory', DEFAULT_MEMORY_BYTES)}"
)
# A score counts only slightly if another one's gap is this many times larger.
MINOR_GAP_RATIO = 4

# Returns the name under which a picture shows a plugin's scores.
type NameScore = Callable[[str], str]


class Cause(NamedTuple):
    """A sentence and the factors that it names. `clause` has those of a lead's main score."""

    text: str
    factors: Sequence[Factor] = ()
    clause: str = ""


class Lead(NamedTuple):
    """How far the chosen node is ahead of the runner-up, in all and for each plugin."""

    best: str
    rival: str
    margin: int
    # The plugins that score the two nodes differently, beginning with the best node's largest gain.
    gaps: dict[str, int]
    tied: list[str]
    # An old decision in a large cluster lists only its best nodes.
    more_may_tie: bool

    @property
    def decisive_plugin(self) -> str:
        """The plugin that gave the best node most of its lead, if it has one."""
        return next(iter(self.gaps)) if self.margin > 0 else ""

    def describe(self, name_score: NameScore) -> str:
        """Describe the lead by the scores alone, which a task shows too."""
        if not self.margin:
            return f"{self.describe_tie()}, and ties are broken at random."
        relation = "leads" if self.margin > 0 else "trails"
        gaps = self.list_gaps(name_score)
        return f"{self.best} {relation} {self.rival} by {abs(self.margin)}: {gaps}."

    def describe_tie(self) -> str:
        others = f"{'at least ' * self.more_may_tie}{len(self.tied)} other nodes"
        return f"{self.best} ties with {others if self.tied[1:] else self.rival}"

    def list_gaps(self, name_score: NameScore) -> str:
        parts = (f"{name_score(plugin)} {gap:+}" for plugin, gap in self.gaps.items())
        return ", ".join(parts).replace(" -", " −")


def measure_lead(decision: Record) -> Lead:
    """Compare the two best nodes of a decision that has scores."""
    totals = decision["totals"]
    ranking = sorted(totals, key=lambda name: (name != decision.get("node"), -totals[name]))
    best, rival = ranking[0], ranking[min(1, len(ranking) - 1)]
    tied = [name for name in ranking[1:] if totals[name] == totals[best]]
    gaps = {
        plugin: (column[best][1] - column[rival][1]) * column[best][2]
        for plugin, column in decision["scores"].items()
    }
    gaps = {name: gaps[name] for name in sorted(gaps, key=lambda one: -gaps[one]) if gaps[name]}
    more_may_tie = len(tied) + 1 == len(totals) < decision["feasible"]
    return Lead(best, rival, totals[best] - totals[rival], gaps, tied, more_may_tie)


def explain_lead(scene: SchedulingScene, decision: Record, name_score: NameScore) -> Cause | None:
    """Name the facts without which the runner-up would have tied or won, if they are known."""
    lead = measure_lead(decision)
    best, rival = lead.best, lead.rival
    if not lead.margin:
        return Cause(f"{lead.describe_tie()}, so chance decided.")
    is_known = best in scene.nodes and rival in scene.nodes
    if lead.margin < 0 or not is_known or decision["total"] > MAX_SEARCHED_NODES:
        return None
    cycle = scene.build_cycle(decision)
    if not all(scene.matches_cache(cycle, decision, node) for node in (best, rival)):
        return None
    factors = Contest(cycle, decision["scores"], best, rival).find_factors()
    if not factors:
        return None
    merged: dict[Factor, list[str]] = {}
    for factor in factors:
        merged.setdefault(factor._replace(pods=()), []).extend(factor.pods)
    clauses: dict[str, list[str]] = {}
    for factor, pods in merged.items():
        clause = _describe_advantage(scene, factor._replace(pods=tuple(pods)), best, rival)
        clauses.setdefault(factor.plugin, []).append(clause)
    reasons = {plugin: " and ".join(dict.fromkeys(words)) for plugin, words in clauses.items()}
    largest, parts = max(lead.gaps[plugin] for plugin in reasons), []
    for plugin, reason in reasons.items():
        degree = "slightly " * (lead.gaps[plugin] * MINOR_GAP_RATIO < largest)
        parts.append(f"{degree}on {name_score(plugin)}, because {reason}")
    text = f"{best} beats {rival} {', and '.join(parts)}."
    return Cause(text, factors, reasons[factors[0].plugin])


def format_taint(factor: Factor) -> str:
    return f"{shorten_key(factor.key)}={factor.value}".rstrip("=")


def _name_place(factor: Factor) -> str:
    is_node = factor.key == HOSTNAME
    return factor.node if is_node else f"{shorten_key(factor.key)}={factor.value}"


def _describe_advantage(scene: SchedulingScene, factor: Factor, best: str, rival: str) -> str:
    """Describe one factor of a lead in a clause."""
    kind, node, pods = factor.kind, factor.node, name_pods(scene, factor.pods)
    if kind == "size":
        return _compare_sizes(scene, best, rival)
    if kind == "taint":
        return f"{node} has the taint {format_taint(factor)}:PreferNoSchedule"
    if kind == "image":
        return f"{node} already has the image {factor.key.rpartition('/')[2]}"
    if kind == "label":
        return f"{node} has no {shorten_key(factor.key)} label to spread by"
    if kind == "preference":
        return f"the pod prefers {format_selector(factor.selector)}, which {rival} does not match"
    if kind in ("attraction", "repulsion"):
        place = f"{'on' if factor.key == HOSTNAME else 'in'} {_name_place(factor)}"
        if kind == "attraction":
            return f"pod affinity draws the pod to {pods} {place}"
        return f"anti-affinity keeps the pod from {pods} {place}"
    if kind == "requests":
        return _describe_requests(scene, factor, pods)
    value = labels_of(scene.nodes[best])[factor.key]
    own = _name_place(factor._replace(node=best, value=value))
    return f"{_name_place(factor)} already has {pods} and {own} has {factor.number or 'none'}"


def _compare_sizes(scene: SchedulingScene, best: str, rival: str) -> str:
    sizes = [scene.get_allocatable(name) for name in (best, rival)]
    differing = [name for name in RESOURCES if sizes[0].get(name) != sizes[1].get(name)]
    own, other = (
        " and ".join(format_resource(name, size.get(name, 0)) for name in differing)
        for size in sizes
    )
    return f"{best} has {own} in all and {rival} has {other}"


def _describe_requests(scene: SchedulingScene, factor: Factor, who: str) -> str:
    pods = [parse_pod(one) for one in scene.pods[factor.node] if key_of(one) in factor.pods]
    totals = {name: sum(pod.requests.get_quantity(name) for pod in pods) for name in RESOURCES}
    amounts = " and ".join(format_resource(*entry) for entry in totals.items() if entry[1])
    ending = "" if pods[1:] else "s"
    if amounts:
        return f"{who} request{ending} {amounts} on {factor.node}"
    return f"{who} run{ending} on {factor.node}, and {DEFAULT_REQUESTS}"
