"""Realistic manifests pass decoding, defaulting and validation without changes."""

from __future__ import annotations

from pathlib import Path

import pytest

from kubelab.api import kinds
from kubelab.api.formats import manifests
from kubelab.control_plane.apiserver.defaults import defaults
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.control_plane.apiserver.validation import validation
from kubelab.sim.tree import merge_fields

FOLDER = Path(__file__).parents[2] / "support" / "manifests"


@pytest.mark.parametrize("path", sorted(FOLDER.glob("*.yaml")), ids=lambda path: path.stem)
def test_real_manifests_decode_and_validate_without_warnings(path):
    found = manifests.load(path.read_text(encoding="utf-8"))
    assert found
    for obj in found:
        kind = kinds.get_by_kind(obj["apiVersion"], obj["kind"])
        clean, unknown, wrong = strict.decode_strict(kind, obj)
        assert (unknown, wrong) == ([], None)
        if kind.namespaced:
            clean = merge_fields(clean, metadata={"namespace": "default", **clean["metadata"]})
        whole = defaults.apply_defaults(kind, clean)
        assert validation.validate_create(kind, whole) == []
        assert strict.decode_strict(kind, whole)[0] is whole
