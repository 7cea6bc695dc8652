"""The narration of requests."""

from __future__ import annotations

import pytest

from kubelab.control_plane.apiserver import narration


@pytest.mark.parametrize(
    ("kind", "plural"),
    [
        ("Gateway", "Gateways"),
        ("NetworkPolicy", "NetworkPolicies"),
        ("Ingress", "Ingresses"),
        ("Endpoints", "Endpoints"),
    ],
)
def test_a_list_names_its_kind_in_the_plural(kind, plural):
    assert narration.describe_action({"verb": "list", "kind": kind}) == f"list all {plural}"
