"""Node affinity, which restricts the nodes that a pod or volume can use.

A node selector is a list of terms, and it matches if any term matches. A term matches if all of its
requirements are met; a term with no requirements matches nothing. Fields are compared like labels,
but the only supported field is `metadata.name`, with a single value. A pod's `nodeSelector` must
also match. Terms are parsed once into tuples.

Upstream: k8s.io/component-helpers/scheduling/corev1/nodeaffinity.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, get
from kubelab.api.selectors import Requirement, parse_requirements
from kubelab.sim.tree import memoize_by_identity

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


class NodeTerm(NamedTuple):
    """A node selector term: label and field requirements that must all be met."""

    expressions: tuple[Requirement, ...]
    fields: tuple[Requirement, ...]


def parse_node_term(term: Mapping[str, Any]) -> NodeTerm:
    return NodeTerm(
        parse_requirements(term.get("matchExpressions")),
        parse_requirements(term.get("matchFields")),
    )


@memoize_by_identity
def parse_node_terms(node_selector: Mapping[str, Any] | None) -> tuple[NodeTerm, ...] | None:
    """Parse the terms of a NodeSelector, or return None if there is no selector."""
    if node_selector is None:
        return None
    return tuple(parse_node_term(term) for term in node_selector.get("nodeSelectorTerms") or ())


def term_matches(term: NodeTerm, labels: Mapping[str, str], name: str) -> bool:
    """Check whether a term matches a node with the given labels and name."""
    if not term.expressions and not term.fields:
        return False
    for requirement in term.expressions:
        if not requirement.matches(labels):
            return False
    for key, operator, values in term.fields:
        if key != "metadata.name" or len(values) != 1 or operator not in ("In", "NotIn"):
            return False
        if (name == values[0]) != (operator == "In"):
            return False
    return True


def any_term_matches(terms: Iterable[NodeTerm], labels: Mapping[str, str], name: str) -> bool:
    """Check whether any of the terms matches a node."""
    return any(term_matches(term, labels, name) for term in terms)


def pod_matches_node(spec: Mapping[str, Any], labels: Mapping[str, str], name: str) -> bool:
    """Check whether a node satisfies a pod's nodeSelector and required node affinity."""
    for key, value in (spec.get("nodeSelector") or EMPTY).items():
        if labels.get(key) != value:
            return False
    terms = parse_node_terms(get(spec, "affinity", "nodeAffinity", REQUIRED))
    return terms is None or any_term_matches(terms, labels, name)
