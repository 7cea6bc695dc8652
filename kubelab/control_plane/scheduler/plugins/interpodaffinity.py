"""InterPodAffinity: place a pod near some pods and away from others.

Two pods are near each other if their nodes are in the same topology domain, which means that they
have the same value for the term's topology key.

Filter: each required affinity term needs a pod in the node's domain that matches all the terms,
unless the incoming pod is the first of its group and matches its own terms. No required
anti-affinity term may match a pod in the domain, and no existing pod there may have anti-affinity
against the incoming pod.

Score: the weights of the preferred terms, in both directions, are summed over the node's domains
and normalized as `100 * (raw - min) / (max - min)`.

Upstream: pkg/scheduler/framework/plugins/interpodaffinity.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, Obj
from kubelab.api.selectors import matches_all as fulfils
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.backend.node_memo import HOSTNAME
from kubelab.control_plane.scheduler.framework.interface import (
    MAX_SCORE,
    SKIP,
    CycleState,
    Handle,
    Plugin,
    Status,
    unresolvable,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.selectors import (
    AffinityTerm,
    affinity_term_matches,
    selector_matches,
)

REASON_AFFINITY = "node(s) didn't match pod affinity rules"
REASON_ANTI_AFFINITY = "node(s) didn't match pod anti-affinity rules"
REASON_EXISTING = "node(s) didn't satisfy existing pods anti-affinity rules"

# The single key of the tallies that count pods by domain.
DOMAINS = "places"

# A topology domain, as a key and value.
TopologyPair = tuple[str, str]
Counts = dict[TopologyPair, int]


class PreFilterState(NamedTuple):
    """The PreFilter state: the number of matching pods in each domain.

    The dicts are never modified.
    """

    affinity: Counts
    anti_affinity: Counts
    existing: Counts


def resolve_namespaces(handle: Handle, terms: Iterable[AffinityTerm]) -> tuple[AffinityTerm, ...]:
    """Resolve the namespace selectors of the incoming pod's terms to namespace names."""
    out = []
    for term in terms:
        if term.namespace_selector is not None:
            names = dict.fromkeys(term.namespaces)
            for namespace in handle.lister.list("v1/Namespace"):
                meta = namespace["metadata"]
                if selector_matches(term.namespace_selector, meta.get("labels") or EMPTY):
                    names[meta["name"]] = None
            term = term._replace(namespaces=tuple(names), namespace_selector=None)
        out.append(term)
    return tuple(out)


def term_selects_pod(term: AffinityTerm, pod: PodInfo, labels: Obj = EMPTY) -> bool:
    """Check whether a term selects a pod. `labels` are those of the pod's namespace."""
    return affinity_term_matches(term, pod.namespace, pod.labels, labels)


def count_matching_pods(term: AffinityTerm, pods: Iterable[PodInfo]) -> int:
    """Count the pods that a resolved term selects."""
    names, selector = term.namespaces, term.selector
    if selector is None:
        return 0
    return len([pod for pod in pods if pod.namespace in names and fulfils(pod.labels, selector)])


def matches_all(terms: Sequence[AffinityTerm], pod: PodInfo) -> bool:
    """Check whether a pod matches all the resolved terms."""
    return bool(terms) and all(term_selects_pod(term, pod) for term in terms)


def get_topology_pairs(node: NodeInfo, terms: Iterable[AffinityTerm]) -> list[TopologyPair]:
    """Return the node's domain for each term whose topology key it has."""
    labels = node.labels
    return [
        (term.topology_key, labels[term.topology_key])
        for term in terms
        if term.topology_key in labels
    ]


def add_counts(counts: Counts, more: Iterable[TopologyPair], amount: int) -> Counts:
    """Return the counts with `amount` added to each domain, dropping those that reach zero."""
    out = dict(counts)
    for domain in more:
        count = out.get(domain, 0) + amount
        if count:
            out[domain] = count
        else:
            out.pop(domain, None)
    return out


class InterPodAffinity(Plugin):
    """Applies affinity and anti-affinity between pods."""

    name = "InterPodAffinity"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.LABEL),
        (cluster_events.ASSIGNED_POD, cluster_events.ADD),
        (cluster_events.ASSIGNED_POD, cluster_events.DELETE),
        (cluster_events.ASSIGNED_POD, cluster_events.POD_LABEL),
    )

    def __init__(self, args: Obj = EMPTY) -> None:
        super().__init__(args)
        self.hard_weight = args.get("hardPodAffinityWeight", 1)
        self.ignore_existing = bool(args.get("ignorePreferredTermsOfExistingPods"))

    def pre_filter(self, cycle: CycleState) -> Status | None:
        pod, handle = cycle.pod, cycle.handle
        existing = self._get_existing_anti_affinity_counts(cycle)
        if not existing and not pod.affinity and not pod.anti_affinity:
            return SKIP
        affinity_terms, anti_affinity_terms = (
            resolve_namespaces(handle, pod.affinity),
            resolve_namespaces(handle, pod.anti_affinity),
        )
        cycle.state[self.name + "/terms"] = (affinity_terms, anti_affinity_terms)
        affinity = (
            self._sum_over_nodes(cycle, affinity_terms, _count_affinity_matches).get(DOMAINS, {})
            if affinity_terms
            else {}
        )
        anti_affinity = (
            self._sum_over_nodes(cycle, anti_affinity_terms, _count_anti_affinity_matches).get(
                DOMAINS, {}
            )
            if anti_affinity_terms
            else {}
        )
        cycle.state[self.name] = PreFilterState(affinity, anti_affinity, existing)
        return None

    def _get_existing_anti_affinity_counts(self, cycle: CycleState) -> Counts:
        """Count, by domain, the existing pods that have anti-affinity against the incoming pod."""
        handle, pod = cycle.handle, cycle.pod
        if not handle.cache.with_anti_affinity:
            return {}
        labels = handle.namespace_labels(pod.namespace)
        key = (pod.namespace, tuple(pod.labels.items()), tuple(labels.items()))
        return self._sum_over_nodes(cycle, key, _count_existing_anti_affinity, pod, labels).get(
            DOMAINS, {}
        )

    def _sum_over_nodes(
        self, cycle: CycleState, key: Any, rule: Any, *more: Any
    ) -> dict[Any, Counts]:
        """Sum a counting function over all nodes, with caching."""
        handle = cycle.handle
        full = (self.name, rule.__name__, key)
        return handle.memo.sum_over_nodes(full, handle.cache, rule, *(more or (key,)))

    def filter_labels(self, cycle: CycleState) -> tuple[str, ...]:
        terms = [term for some in cycle.state[self.name + "/terms"] for term in some]
        if cycle.state[self.name].existing:
            return ()
        return tuple([term.topology_key for term in terms])

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        state: PreFilterState = cycle.state[self.name]
        affinity_terms, anti_affinity_terms = cycle.state[self.name + "/terms"]
        labels = node.labels
        if affinity_terms and not self._satisfies_pod_affinity(
            state, affinity_terms, cycle.pod, node
        ):
            return unresolvable(REASON_AFFINITY)
        node_labels = labels.items()
        if not node_labels.isdisjoint(state.anti_affinity.keys()):
            domain = next(
                domain
                for domain in get_topology_pairs(node, anti_affinity_terms)
                if domain in state.anti_affinity
            )
            return unschedulable(REASON_ANTI_AFFINITY, detail=Obj(place="=".join(domain)))
        if not node_labels.isdisjoint(state.existing.keys()):
            domain = next(domain for domain in node_labels if domain in state.existing)
            return unschedulable(REASON_EXISTING, detail=Obj(place="=".join(domain)))
        return None

    @staticmethod
    def _satisfies_pod_affinity(
        state: PreFilterState,
        affinity_terms: tuple[AffinityTerm, ...],
        pod: PodInfo,
        node: NodeInfo,
    ) -> bool:
        domains = get_topology_pairs(node, affinity_terms)
        if len(domains) < len(affinity_terms):
            return False
        if all(state.affinity.get(domain, 0) > 0 for domain in domains):
            return True
        # The first pod in a group with self-affinity may be placed anywhere.
        return not state.affinity and matches_all(affinity_terms, pod)

    def with_pod(
        self, cycle: CycleState, state: PreFilterState, pod: PodInfo, node: NodeInfo, sign: int
    ) -> PreFilterState:
        incoming = cycle.pod
        affinity_terms, anti_affinity_terms = cycle.state[self.name + "/terms"]
        affinity, anti_affinity, existing = state
        if pod.anti_affinity:
            labels = cycle.handle.namespace_labels(incoming.namespace)
            terms = [term for term in pod.anti_affinity if term_selects_pod(term, incoming, labels)]
            existing = add_counts(existing, get_topology_pairs(node, terms), sign)
        if matches_all(affinity_terms, pod):
            affinity = add_counts(affinity, get_topology_pairs(node, affinity_terms), sign)
        terms = [term for term in anti_affinity_terms if term_selects_pod(term, pod)]
        if terms:
            anti_affinity = add_counts(anti_affinity, get_topology_pairs(node, terms), sign)
        return PreFilterState(affinity, anti_affinity, existing)

    def get_score_inputs(self, cycle: CycleState) -> ScoreInputs:
        pod, handle = cycle.pod, cycle.handle
        affinity = resolve_namespaces(handle, pod.preferred_affinity)
        anti_affinity = resolve_namespaces(handle, pod.preferred_anti_affinity)
        labels = handle.namespace_labels(pod.namespace)
        return ScoreInputs(pod, affinity, anti_affinity, labels, self.hard_weight)

    def pre_score(self, cycle: CycleState, nodes: Sequence[NodeInfo]) -> Status | None:
        pod, handle = cycle.pod, cycle.handle
        has_preferences = bool(pod.preferred_affinity or pod.preferred_anti_affinity)
        names = handle.cache.with_affinity
        if not has_preferences and (self.ignore_existing or not names):
            return SKIP
        rule = self.get_score_inputs(cycle)
        key = (
            rule.affinity,
            rule.anti_affinity,
            pod.namespace,
            tuple(pod.labels.items()),
            tuple(rule.namespace_labels.items()),
            self.hard_weight,
        )
        scores = self._sum_over_nodes(cycle, key, _score_contributions, rule)
        if not scores:
            return SKIP
        cycle.state[self.name + "/score"] = scores
        return None

    def traits_key(self, cycle: CycleState) -> Hashable:
        keys = tuple(cycle.state[self.name + "/score"])
        return None if HOSTNAME in keys else keys

    def traits(self, cycle: CycleState, node: NodeInfo) -> tuple[str | None, ...]:
        """Return the node's value for each scored topology key."""
        return tuple(map(node.labels.get, cycle.state[self.name + "/score"]))

    def rate(self, cycle: CycleState, traits: tuple[str | None, ...]) -> int:
        """Sum the weights of the node's domains."""
        total = 0
        for values, value in zip(cycle.state[self.name + "/score"].values(), traits, strict=True):
            total += values.get(value, 0)
        return total

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        return self.rate(cycle, self.traits(cycle, node))

    def normalize(self, cycle: CycleState, nodes: Sequence[NodeInfo], raw: list[int]) -> list[int]:
        lowest, highest = min(raw, default=0), max(raw, default=0)
        if highest == lowest:
            return [0] * len(raw)
        return [int(MAX_SCORE * ((score - lowest) / (highest - lowest))) for score in raw]

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        affinity_terms, anti_affinity_terms = (
            resolve_namespaces(handle, pod.affinity),
            resolve_namespaces(handle, pod.anti_affinity),
        )
        if event.resource == cluster_events.NODE:
            return self._is_schedulable_after_node_change(
                affinity_terms, anti_affinity_terms, event
            )
        before, after = event.old, event.new
        if after is not None:
            matches = matches_all(affinity_terms, after)
            if matches and (before is None or not matches_all(affinity_terms, before)):
                return True
        if before is None:
            return False
        labels = handle.namespace_labels(pod.namespace)
        blocked = any(term_selects_pod(term, before) for term in anti_affinity_terms)
        blocks = any(term_selects_pod(term, pod, labels) for term in before.anti_affinity)
        if after is None:
            return blocked or blocks
        return blocked and not any(term_selects_pod(term, after) for term in anti_affinity_terms)

    @staticmethod
    def _is_schedulable_after_node_change(
        affinity_terms: tuple[AffinityTerm, ...],
        anti_affinity_terms: tuple[AffinityTerm, ...],
        event: ClusterEvent,
    ) -> bool:
        old, new = event.old, event.new
        if old is None:
            return bool(anti_affinity_terms) or any(
                term.topology_key in new.labels for term in affinity_terms
            )
        for key in [term.topology_key for term in affinity_terms]:
            if key in new.labels and old.labels.get(key) != new.labels[key]:
                return True
        return any(
            term.topology_key in old.labels
            and old.labels[term.topology_key] != new.labels.get(term.topology_key)
            for term in anti_affinity_terms
        )


class ScoreInputs(NamedTuple):
    """The inputs for scoring the incoming pod."""

    pod: PodInfo
    affinity: tuple[AffinityTerm, ...]
    anti_affinity: tuple[AffinityTerm, ...]
    namespace_labels: Obj
    hard_weight: int


def _count_affinity_matches(
    node: NodeInfo, terms: tuple[AffinityTerm, ...]
) -> list[tuple[str, TopologyPair, int]]:
    """Count the node's pods that match all the terms, for each of its domains."""
    count = sum(1 for pod in node.pods if matches_all(terms, pod))
    return [(DOMAINS, domain, count) for domain in get_topology_pairs(node, terms)] if count else []


def _count_anti_affinity_matches(
    node: NodeInfo, terms: tuple[AffinityTerm, ...]
) -> list[tuple[str, TopologyPair, int]]:
    """Count the node's pods that match each term, in that term's domain."""
    shares = []
    for term in terms:
        value = node.labels.get(term.topology_key)
        if value is None or not node.pods:
            continue
        count = count_matching_pods(term, node.pods)
        if count:
            shares.append((DOMAINS, (term.topology_key, value), count))
    return shares


def _count_existing_anti_affinity(
    node: NodeInfo, pod: PodInfo, labels: Obj
) -> list[tuple[str, TopologyPair, int]]:
    """Count the required anti-affinity terms on the node that match the incoming pod."""
    terms = [
        term
        for other in node.with_anti_affinity
        for term in other.anti_affinity
        if term_selects_pod(term, pod, labels)
    ]
    return [(DOMAINS, domain, 1) for domain in get_topology_pairs(node, terms)] if terms else []


def list_matching_terms(node: NodeInfo, rule: ScoreInputs) -> list[tuple[AffinityTerm, int, int]]:
    """Return the terms that link the pod to a node's pods, as (term, pod count, signed weight)."""
    pod, labels = rule.pod, rule.namespace_labels
    contributions: list[tuple[AffinityTerm, int, int]] = []
    for terms, sign in ((rule.affinity, 1), (rule.anti_affinity, -1)):
        for term in terms:
            count = count_matching_pods(term, node.pods)
            if count:
                contributions.append((term, count, sign * term.weight))
    for other in node.with_affinity:
        weighted = [(term, term.weight) for term in other.preferred_affinity]
        weighted += [(term, -term.weight) for term in other.preferred_anti_affinity]
        if rule.hard_weight > 0:
            weighted += [(term, rule.hard_weight) for term in other.affinity]
        contributions += [
            (term, 1, n) for term, n in weighted if term_selects_pod(term, pod, labels)
        ]
    return contributions


def _score_contributions(node: NodeInfo, rule: ScoreInputs) -> list[tuple[str, str, int]]:
    """Return what the node's pods add to each domain's score, as (key, value, weight)."""
    if not (rule.affinity or rule.anti_affinity or node.with_affinity):
        return []
    total: dict[str, int] = {}
    for term, count, weight in list_matching_terms(node, rule):
        key = term.topology_key
        if key in node.labels:
            total[key] = total.get(key, 0) + count * weight
    return [(key, node.labels[key], weight) for key, weight in total.items()]
