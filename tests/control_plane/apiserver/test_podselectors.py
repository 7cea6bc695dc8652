"""The label keys of a pod's terms are merged into their selectors when the pod is created."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import freeze, get
from kubelab.control_plane.apiserver.registry.match_label_keys import (
    PREFERRED,
    REQUIRED,
    apply_match_label_keys,
)

SELECTOR = {"matchLabels": {"app": "web"}}


def pod(**spec: Any) -> Any:
    """Return a pod with the labels `app` and `v`."""
    return freeze({"metadata": {"labels": {"app": "web", "v": "1"}}, "spec": spec})


def term(**more: Any) -> dict[str, Any]:
    return {"topologyKey": "zone", "labelSelector": SELECTOR, **more}


def test_match_label_keys_are_merged_into_required_terms() -> None:
    keys = {"matchLabelKeys": ["v", "none"], "mismatchLabelKeys": ["app"]}
    made = apply_match_label_keys(pod(affinity={"podAffinity": {REQUIRED: [term(**keys)]}}))
    found = get(made, "spec", "affinity", "podAffinity", REQUIRED, 0)
    assert found == freeze(
        {
            **term(**keys),
            "labelSelector": {
                **SELECTOR,
                "matchExpressions": [
                    {"key": "v", "operator": "In", "values": ["1"]},
                    {"key": "app", "operator": "NotIn", "values": ["web"]},
                ],
            },
        }
    )


def test_match_label_keys_are_merged_into_preferred_terms_and_constraints() -> None:
    preferred = {"weight": 5, "podAffinityTerm": term(matchLabelKeys=["v"])}
    made = apply_match_label_keys(
        pod(
            affinity={"podAntiAffinity": {PREFERRED: [preferred]}},
            topologySpreadConstraints=[term(matchLabelKeys=["v"], maxSkew=1)],
        )
    )
    preferred = get(made, "spec", "affinity", "podAntiAffinity", PREFERRED, 0, "podAffinityTerm")
    for found in (preferred, get(made, "spec", "topologySpreadConstraints", 0)):
        assert get(found, "labelSelector", "matchExpressions", 0, "values") == freeze(["1"])


def test_term_without_a_selector_or_keys_is_unchanged() -> None:
    affinity = {"podAffinity": {REQUIRED: [{"topologyKey": "zone", "matchLabelKeys": ["v"]}]}}
    assert apply_match_label_keys(pod(affinity=affinity)) == pod(affinity=affinity)
    plain = pod(containers=[])
    assert apply_match_label_keys(plain) is plain
