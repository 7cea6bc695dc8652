"""Find the placement rules, budgets and policies that a likely slip leaves without effect.

Such a rule fails nothing. Working apps have rules that match nothing too, such as one about another
app that is not deployed, so a rule counts only if something nearly matches it.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.links import labels
from kubelab.api.helpers.links.record import FieldPath, Grade, Link, Miss
from kubelab.api.helpers.links.table import get_pod_path, iter_paths, read_end
from kubelab.api.helpers.nodeaffinity import PREFERRED, REQUIRED
from kubelab.api.objects import Obj, get, labels_of, namespace_of
from kubelab.explain.health.inference import Stored, is_active
from kubelab.explain.health.links.intent import weigh_label
from kubelab.explain.health.links.objects import list_authors, list_kind

ANTI_AFFINITY, SPREAD = "anti-affinity", "spread constraint"
# A required pod affinity that matches nothing keeps its pod Pending, which is a problem of its own.
POD_RULES = {
    f"affinity.podAntiAffinity.{REQUIRED}.*": ANTI_AFFINITY,
    f"affinity.podAntiAffinity.{PREFERRED}.*.podAffinityTerm": "preferred anti-affinity",
    f"affinity.podAffinity.{PREFERRED}.*.podAffinityTerm": "preferred pod affinity",
    "topologySpreadConstraints.*": SPREAD,
}
NODE_PREFERENCES = f"affinity.nodeAffinity.{PREFERRED}.*.preference"
SELECTORS = {"PodDisruptionBudget": "selector", "NetworkPolicy": "podSelector"}


class IdleRule(NamedTuple):
    """A rule that has no effect.

    Attributes:
        holder: The workload, the pod, the budget or the policy.
        noun: What a placement rule is called. A budget or a policy is the rule itself.
        reason: A clause that says why, with the holder as "it".
        miss: The slip, if something nearly matches.
    """

    holder: Obj
    path: FieldPath
    noun: str
    reason: str
    miss: Miss | None = None


class IdleRules:
    """The rules of one moment that have no effect."""

    def __init__(self, stored: Stored) -> None:
        self.stored = stored

    @cached_property
    def _candidates(self) -> dict[str, list[labels.Labeled]]:
        """By namespace, each set of labels that some pod has or is going to have."""
        candidates: dict[str, list[labels.Labeled]] = {}
        for obj in list_authors(self.stored):
            path = get_pod_path(obj, "metadata", "labels")
            # A controller adds labels to those of the template, and an old pod may have others.
            sets = [labels_of(one) for one in self.stored.list_pods(obj) if is_active(one)]
            distinct = {tuple(one.items()): one for one in (*sets, get(obj, *path, default={}))}
            own = (labels.Labeled(one, obj, path) for one in distinct.values())
            candidates.setdefault(namespace_of(obj), []).extend(own)
        return candidates

    def iter_all(self) -> Iterator[IdleRule]:
        for obj in list_authors(self.stored):
            yield from self.iter_placement_rules(obj)
        for kind, field in SELECTORS.items():
            for obj in list_kind(self.stored, kind):
                if miss := self._compare_pods(obj, ("spec", field)):
                    yield IdleRule(obj, ("spec", field), "", _describe(miss, "the pods have"), miss)

    def iter_placement_rules(self, obj: Obj) -> Iterator[IdleRule]:
        """Yield the idle rules of a pod or a workload."""
        start = get_pod_path(obj, "spec")
        if not any(get(obj, *start, one) for one in ("affinity", "topologySpreadConstraints")):
            return
        for pattern, noun in POD_RULES.items():
            for path in iter_paths(obj, pattern, start):
                rule = self._check_selector(obj, path, noun) or self._check_key(obj, path, noun)
                if rule:
                    yield rule
        for path in iter_paths(obj, NODE_PREFERENCES, start):
            nodes = list(map(labels.read_labels, self.stored.list_kind("Node")))
            if miss := self._find_slip(Link.NODE_LABEL, labels.read_selector(obj, path), nodes):
                reason = _describe(miss, f"{get(miss.found.obj, 'metadata', 'name')} has")
                yield IdleRule(obj, path, "preferred node affinity", reason, miss)

    def _check_selector(self, obj: Obj, path: FieldPath, noun: str) -> IdleRule | None:
        term = get(obj, *path)
        if term.get("labelSelector") is None:
            return IdleRule(obj, path, noun, "it has no labelSelector, so it matches no pod")
        if term.get("namespaces") or "namespaceSelector" in term:
            return None
        miss = self._compare_pods(obj, (*path, "labelSelector"))
        return miss and IdleRule(obj, path, noun, _describe(miss, "the pods have"), miss)

    def _check_key(self, obj: Obj, path: FieldPath, noun: str) -> IdleRule | None:
        nodes, key = self.stored.list_kind("Node"), get(obj, *path, "topologyKey")
        # Without such nodes, a hard spread constraint keeps its pod Pending.
        if not nodes or get(obj, *path, "whenUnsatisfiable") == "DoNotSchedule":
            return None
        if any(key in labels_of(node) for node in nodes):
            return None
        miss = labels.compare_topology_key(read_end(obj, (*path, "topologyKey")), nodes)
        # A soft rule about zones is usual in a manifest that was written for a cloud.
        if miss is None and noun != ANTI_AFFINITY:
            return None
        reason = f"no node has the label {key}" + (f", only {miss.found.value}" if miss else "")
        return IdleRule(obj, path, noun, reason, miss)

    def _compare_pods(self, obj: Obj, path: FieldPath) -> Miss | None:
        """Return the likely slip for which a selector matches no pod of its namespace."""
        demands = labels.read_selector(obj, path)
        candidates = self._candidates.get(namespace_of(obj), []) if demands else []
        if any(not labels.list_unmet(demands, one.labels) for one in candidates):
            return None
        return self._find_slip(Link.POD_LABEL, demands, candidates)

    def _find_slip(
        self, link: Link, demands: list[labels.Demand], candidates: list[labels.Labeled]
    ) -> Miss | None:
        miss = labels.compare_labels(link, demands, candidates)
        if miss is None or miss.grade is not Grade.LIKELY:
            return None
        weighed = weigh_label(self.stored, miss)
        if weighed and weighed.grade is Grade.LIKELY:
            return weighed
        # That other apps select an app's pods by their label makes a slip no less likely.
        are_labels_known = all(
            any(demand.requirement.matches(one.labels) for one in candidates) for demand in demands
        )
        if link is Link.POD_LABEL and not are_labels_known:
            return miss._replace(found=miss.found.without_patch())
        return None


def describe_idle_placement(cluster: ClusterLike, moment: SnapshotLike, pod: Obj) -> str:
    """Return a sentence about the first of a pod's rules that has no effect, except in a task."""
    rules = IdleRules(Stored(moment, cluster.world.now)).iter_placement_rules(pod)
    rule = None if cluster.history.hides_causes else next(rules, None)
    return f"The {rule.noun} has no effect: {rule.reason}." if rule else ""


def _describe(miss: Miss, holders: str) -> str:
    return f"it selects {miss.wanted.phrase}, and {holders} {miss.found.phrase}"
