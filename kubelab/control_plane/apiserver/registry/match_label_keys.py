"""Merge `matchLabelKeys` into the selectors of a pod's affinity terms and spread constraints.

When a pod is created, each listed key becomes a selector expression with the pod's own value for
that label: `In` for `matchLabelKeys` and `NotIn` for `mismatchLabelKeys`. Keys that the pod lacks
are ignored, as are terms without a selector, which match nothing.

Upstream: applyMatchLabelKeysAndMismatchLabelKeys in pkg/registry/core/pod/strategy.go.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api.objects import EMPTY, Obj, freeze, get, with_

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


def apply_match_label_keys(pod: Obj) -> Obj:
    """Return the pod with its label keys merged into the selectors."""
    spec = pod.get("spec") or EMPTY
    if not spec.get("affinity") and not spec.get("topologySpreadConstraints"):
        return pod
    labels = get(pod, "metadata", "labels", default=EMPTY)
    for kind in ("podAffinity", "podAntiAffinity"):
        path = ("spec", "affinity", kind, REQUIRED)
        terms = get(pod, *path, default=())
        if any(map(_has_keys, terms)):
            pod = with_(pod, path, freeze([_merge_label_keys(term, labels) for term in terms]))
        preferred_path = ("spec", "affinity", kind, PREFERRED)
        preferred = get(pod, *preferred_path, default=())
        if any(_has_keys(weighted.get("podAffinityTerm") or EMPTY) for weighted in preferred):
            updated = [
                {
                    **weighted,
                    "podAffinityTerm": _merge_label_keys(weighted["podAffinityTerm"], labels),
                }
                for weighted in preferred
            ]
            pod = with_(pod, preferred_path, freeze(updated))
    constraints_path = ("spec", "topologySpreadConstraints")
    constraints = get(pod, *constraints_path, default=())
    if any(map(_has_keys, constraints)):
        pod = with_(
            pod, constraints_path, freeze([_merge_label_keys(item, labels) for item in constraints])
        )
    return pod


def _has_keys(term: Mapping[str, Any]) -> bool:
    return bool(term.get("matchLabelKeys") or term.get("mismatchLabelKeys"))


def _merge_label_keys(term: Obj, labels: Obj) -> Any:
    selector = term.get("labelSelector")
    if selector is None:
        return term
    more = [
        {"key": key, "operator": operator, "values": [labels[key]]}
        for field, operator in (("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn"))
        for key in term.get(field) or ()
        if key in labels
    ]
    if not more:
        return term
    expressions = [*(selector.get("matchExpressions") or ()), *more]
    return {**term, "labelSelector": {**selector, "matchExpressions": expressions}}
