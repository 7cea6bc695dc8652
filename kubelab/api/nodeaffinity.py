"""Node affinity: which nodes a pod, or a volume, may be on.

A node selector is a list of terms, any of which is enough; of a term everything must hold, and a
term without requirements matches no node. Fields are compared as labels are, but the only field is
`metadata.name`, with one value. A pod's `nodeSelector` must hold as well. Terms are parsed once
into tuples.

In Kubernetes: k8s.io/component-helpers/scheduling/corev1/nodeaffinity.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, get
from kubelab.api.selectors import Requirement, requirements
from kubelab.sim.tree import once

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


class NodeTerm(NamedTuple):
    """A node selector term: requirements on labels and on fields, all of which must hold."""

    expressions: tuple[Requirement, ...]
    fields: tuple[Requirement, ...]


def node_term(term: Mapping[str, Any]) -> NodeTerm:
    """One parsed term."""
    return NodeTerm(
        requirements(term.get("matchExpressions")), requirements(term.get("matchFields"))
    )


@once
def node_terms(node_selector: Mapping[str, Any] | None) -> tuple[NodeTerm, ...] | None:
    """The parsed terms of a NodeSelector; None where there is none."""
    if node_selector is None:
        return None
    return tuple(node_term(term) for term in node_selector.get("nodeSelectorTerms") or ())


def term_matches(term: NodeTerm, labels: Mapping[str, str], name: str) -> bool:
    """Whether a node with these labels and this name fits a term."""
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


def any_term(terms: Iterable[NodeTerm], labels: Mapping[str, str], name: str) -> bool:
    """Whether a node fits one of the terms."""
    return any(term_matches(term, labels, name) for term in terms)


def fits(spec: Mapping[str, Any], labels: Mapping[str, str], name: str) -> bool:
    """Whether the nodeSelector and the required affinity of a pod's spec allow a node."""
    for key, value in (spec.get("nodeSelector") or EMPTY).items():
        if labels.get(key) != value:
            return False
    terms = node_terms(get(spec, "affinity", "nodeAffinity", REQUIRED))
    return terms is None or any_term(terms, labels, name)
