"""Parsed label selectors and pod affinity terms that are fast to match.

A selector is parsed once into tuples, which can be compared, used as keys and matched with a short
loop. A missing selector (None) matches nothing, and an empty one matches everything.

Upstream: k8s.io/apimachinery/pkg/labels and kube-scheduler/framework.AffinityTerm.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from kubelab.api.selectors import Requirement, matches_all, parse_requirements
from kubelab.sim.tree import memoize_by_identity

Selector = tuple[Requirement, ...] | None


class AffinityTerm(NamedTuple):
    """A pod affinity or anti-affinity term: the pods that it selects and its topology key."""

    topology_key: str
    selector: Selector
    namespaces: tuple[str, ...]
    namespace_selector: Selector
    weight: int = 0


@memoize_by_identity
def parse_match_labels(labels: Mapping[str, str] | None) -> tuple[Requirement, ...]:
    """Parse matchLabels, or a plain label map such as a Service's selector."""
    return tuple(Requirement(key, "In", (value,)) for key, value in (labels or {}).items())


@memoize_by_identity
def parse_label_selector(selector: Mapping[str, Any] | None) -> Selector:
    """Parse a LabelSelector, or return None for None."""
    if selector is None:
        return None
    return parse_match_labels(selector.get("matchLabels")) + parse_requirements(
        selector.get("matchExpressions")
    )


def selector_matches(selector: Selector, labels: Mapping[str, str]) -> bool:
    """Check whether a label selector matches a set of labels."""
    return selector is not None and matches_all(labels, selector)


def parse_affinity_terms(
    terms: Iterable[Mapping[str, Any]] | None, namespace: str, labels: Mapping[str, str]
) -> tuple[AffinityTerm, ...]:
    """Parse the required affinity terms of a pod with this namespace and these labels."""
    return tuple(_parse_affinity_term(term, namespace, labels, 0) for term in terms or ())


def parse_weighted_terms(
    terms: Iterable[Mapping[str, Any]] | None, namespace: str, labels: Mapping[str, str]
) -> tuple[AffinityTerm, ...]:
    """Parse the preferred affinity terms of a pod with this namespace and these labels."""
    return tuple(
        _parse_affinity_term(item["podAffinityTerm"], namespace, labels, item["weight"])
        for item in terms or ()
    )


def _parse_affinity_term(
    term: Mapping[str, Any], namespace: str, labels: Mapping[str, str], weight: int
) -> AffinityTerm:
    namespaces = tuple(term.get("namespaces") or ())
    namespace_selector = term.get("namespaceSelector")
    if not namespaces and namespace_selector is None:
        namespaces = (namespace,)
    selector = parse_label_selector(term.get("labelSelector"))
    if selector is not None:
        # The API server has already merged these keys into the selector, but repeating it is
        # harmless.
        for field, operator in (("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")):
            keys = [key for key in term.get(field) or () if key in labels]
            selector += tuple(Requirement(key, operator, (labels[key],)) for key in keys)
    return AffinityTerm(
        term["topologyKey"], selector, namespaces, parse_label_selector(namespace_selector), weight
    )


def affinity_term_matches(
    term: AffinityTerm,
    namespace: str,
    labels: Mapping[str, str],
    namespace_labels: Mapping[str, str],
) -> bool:
    """Check whether a term selects a pod, given the pod's labels and its namespace's labels."""
    namespace_matches = namespace in term.namespaces or selector_matches(
        term.namespace_selector, namespace_labels
    )
    return namespace_matches and selector_matches(term.selector, labels)
