"""Strict decoding reports the same errors as Go's decoder, and does not copy valid values."""

from __future__ import annotations

import pytest

from kubelab.api import kinds
from kubelab.control_plane.apiserver.defaults import defaults
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.sim.tree import freeze, merge_fields
from tests.support.golden_data import cases

POD = kinds.get_by_qualified_name("v1/Pod")


@pytest.mark.parametrize("case", cases("kind_decoding"), ids=lambda case: case["name"])
def test_decoding_errors_match_recordings(case):
    kind = kinds.get_by_qualified_name(case["kind"])
    _, unknown, wrong = strict.decode_strict(kind, freeze(case["object"]))
    if "strict decoding error" in case["message"]:
        assert case["message"].endswith(f"strict decoding error: {', '.join(unknown)}")
    else:
        assert wrong == case["message"]


@pytest.mark.parametrize("case", cases("kind_defaults"), ids=lambda case: case["name"])
def test_canonical_object_is_not_copied(case):
    kind = kinds.get_by_qualified_name(case["kind"])
    clean, _, wrong = strict.decode_strict(kind, freeze(case["given"]))
    assert wrong is None
    stored = defaults.apply_defaults(kind, clean)
    again, unknown, wrong = strict.decode_strict(kind, stored)
    assert (unknown, wrong) == ([], None)
    if "null" not in str(case["stored"]) and "None" not in str(case["stored"]):
        assert again is stored


def test_unknown_fields_are_dropped_and_reported_in_order():
    given = freeze(
        {
            "spec": {"containers": [{"name": "c", "bar": 1}], "hostNetwrk": True},
            "foo": 1,
        }
    )
    clean, unknown, wrong = strict.decode_strict(POD, given)
    assert unknown == [
        'unknown field "spec.containers[0].bar"',
        'unknown field "spec.hostNetwrk"',
        'unknown field "foo"',
    ]
    assert wrong is None
    assert clean == {"spec": {"containers": [{"name": "c"}]}}


@pytest.mark.parametrize(
    ("given", "clean"),
    [
        (
            {"metadata": {"creationTimestamp": "2026-01-01T01:00:00.5+01:00"}},
            {"metadata": {"creationTimestamp": "2026-01-01T00:00:00Z"}},
        ),
        (
            {"metadata": {"labels": {"a": None}, "annotations": None}},
            {"metadata": {"labels": {"a": ""}}},
        ),
        (
            {"spec": {"containers": [{"resources": {"limits": {"cpu": 0.5}}}]}},
            {"spec": {"containers": [{"resources": {"limits": {"cpu": "500m"}}}]}},
        ),
        ({"spec": {"tolerations": [], "containers": []}}, {"spec": {"containers": []}}),
        ({"metadata": {"finalizers": [None]}}, {"metadata": {"finalizers": [""]}}),
        (
            {"status": {"conditions": [{"type": "Ready", "lastProbeTime": None}]}},
            {
                "status": {
                    "conditions": [
                        {"type": "Ready", "lastProbeTime": None, "lastTransitionTime": None}
                    ]
                }
            },
        ),
    ],
)
def test_times_quantities_nulls_and_empty_lists_are_normalized(given, clean):
    assert strict.decode_strict(POD, freeze(given))[0] == clean


def test_kind_without_a_builtin_schema_is_not_checked():
    row = kinds.Kind(
        "x.io", "v1", "Foo", "foos", "foo", True, (), (), (), (), "/registry/x.io/foos/", ()
    )
    obj = freeze({"anything": 1})
    assert strict.decode_strict(row, obj) == (obj, [], None)


def test_non_pointer_zero_values_are_omitted() -> None:
    spec = {
        "paused": False,
        "minReadySeconds": 0,
        "replicas": 0,
        "selector": {"matchLabels": {"a": "b"}},
        "template": {
            "spec": {
                "hostNetwork": False,
                "enableServiceLinks": False,
                "containers": [{"name": "c", "tty": False, "stdin": True}],
            }
        },
    }
    kind = kinds.find("apps/v1", "Deployment")
    assert kind is not None
    obj = freeze({"apiVersion": "apps/v1", "kind": "Deployment", "spec": spec})
    made = strict.decode_strict(kind, obj)[0]["spec"]
    assert "paused" not in made and "minReadySeconds" not in made
    assert made["replicas"] == 0
    assert dict(made["template"]["spec"]) == {
        "enableServiceLinks": False,
        "containers": freeze([{"name": "c", "stdin": True}]),
    }


@pytest.mark.parametrize(
    "status",
    [
        {"phase": "Running", "podIPs": [], "hostIP": ""},
        {"phase": "Running", "fase": "Running"},
        {"phase": 1},
        {"conditions": [{"type": "Ready", "status": "True", "observedGeneration": True}]},
    ],
)
def test_incremental_check_matches_a_full_check(status) -> None:
    held = freeze(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "p"},
            "spec": {"containers": [{"name": "c", "image": "nginx"}]},
            "status": {"phase": "Pending"},
        }
    )
    new = merge_fields(held, status=status)
    assert strict.decode_strict(POD, new, held) == strict.decode_strict(POD, new)


def test_equal_conditions_are_shared_between_pods() -> None:
    pods = [
        freeze({"status": {"phase": phase, "conditions": [{"type": "Ready", "status": "True"}]}})
        for phase in ("Pending", "Running")
    ]
    one, other = (strict.decode_strict(POD, pod)[0]["status"]["conditions"] for pod in pods)
    assert one is other
