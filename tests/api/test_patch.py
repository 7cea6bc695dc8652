"""Patches have the same effect as on a real API server."""

from __future__ import annotations

import json

import jsonpatch
import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.api import errors, kinds
from kubelab.api.kinds import Kind
from kubelab.api.patching import patch
from kubelab.control_plane.apiserver.defaults import defaults
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.sim.tree import Obj, freeze, thaw
from tests.support.golden_data import cases

DEPLOYMENT = kinds.get_by_qualified_name("apps/v1/Deployment")
SERVICE = kinds.get_by_qualified_name("v1/Service")


def stored(kind: Kind, obj: Obj) -> Obj:
    """Decode an object, apply its defaults, and drop its status."""
    clean, _, wrong = strict.decode_strict(kind, freeze(obj))
    assert wrong is None
    whole = defaults.apply_defaults(kind, clean)
    return Obj({key: value for key, value in whole.items() if key != "status"})


@pytest.mark.parametrize("case", cases("kind_patches"), ids=lambda case: case["name"])
def test_patch_results_match_recordings(case):
    kind = kinds.get_by_qualified_name(case["kind"])
    before, change = stored(kind, case["before"]), freeze(case["patch"])
    if "json-patch" in case["type"]:
        after = patch.apply_json_patch(before, change)
    elif "strategic" in case["type"]:
        after = patch.strategic_merge_patch(before, change, kind)
    else:
        after = patch.merge_patch(before, change)
    assert stored(kind, after) == stored(kind, case["after"])


def test_patch_shares_unchanged_subtrees():
    before = freeze({"metadata": {"name": "x"}, "spec": {"a": {"b": 1}, "c": {"d": 2}}})
    after = patch.merge_patch(before, freeze({"spec": {"a": {"b": 3}}}))
    assert after["spec"]["c"] is before["spec"]["c"]
    assert after["metadata"] is before["metadata"]
    assert patch.merge_patch(before, freeze({"spec": {"a": {"b": 1}}})) is before


@pytest.mark.parametrize(
    ("operations", "code"),
    [
        ([{"op": "foo", "path": "/a"}], 422),
        ([{"op": "test", "path": "/a", "value": 2}], 422),
        ([{"op": "remove", "path": "/b"}], 422),
        ([{"op": "add", "path": "/b/c", "value": 1}], 422),
        ([{"op": "replace", "path": "/l/7", "value": 1}], 422),
        ([{"op": "add"}], 422),
    ],
)
def test_inapplicable_json_patch_is_rejected(operations, code):
    with pytest.raises(errors.ApiError) as caught:
        patch.apply_json_patch(freeze({"a": 1, "l": [1]}), freeze(operations))
    assert caught.value.code == code
    assert str(caught.value) == "the server rejected our request due to an error in our request"


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (
            {"containers": [{"image": "x"}]},
            "map: map[image:x] does not contain declared merge key: name",
        ),
        (
            {"containers": [{"name": "c", "$patch": "foo"}]},
            "unknown patch type: foo in map: map[$patch:foo name:c]",
        ),
    ],
)
def test_invalid_strategic_patch_gets_the_upstream_error(change, message):
    before = freeze({"spec": {"template": {"spec": {"containers": [{"name": "c", "image": "y"}]}}}})
    with pytest.raises(errors.ApiError) as caught:
        patch.strategic_merge_patch(before, {"spec": {"template": {"spec": change}}}, DEPLOYMENT)
    assert (caught.value.code, str(caught.value)) == (500, message)


JSON = st.recursive(
    st.none() | st.booleans() | st.integers(-9, 9) | st.sampled_from(["x", "y"]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.sampled_from("abc"), inner),
    max_leaves=8,
)
MAPS = st.dictionaries(st.sampled_from("abcd"), JSON, max_size=4)


@given(MAPS, MAPS)
def test_json_patch_agrees_with_the_jsonpatch_library(before, after):
    operations = json.loads(jsonpatch.make_patch(before, after).to_string())
    assert thaw(patch.apply_json_patch(freeze(before), freeze(operations))) == after


NAMED = st.dictionaries(st.sampled_from(["a", "b", "c", "d"]), st.sampled_from(["1", "2"]))


def workload(images: dict[str, str], labels: dict[str, str]) -> Obj:
    """A Deployment with containers and labels."""
    held = [{"name": name, "image": image} for name, image in images.items()]
    return freeze(
        {  # type: ignore[no-any-return]
            "metadata": {"labels": labels},
            "spec": {"template": {"spec": {"containers": held}}},
        }
    )


@given(NAMED, NAMED, NAMED, NAMED)
def test_apply_patch_produces_the_manifest_and_is_idempotent(one, other, labels, later):
    before, after = workload(one, labels), workload(other, later)
    change = patch.create_three_way_patch(before, after, before, DEPLOYMENT)
    assert patch.strategic_merge_patch(before, change, DEPLOYMENT) == after
    assert patch.create_three_way_patch(after, after, after, DEPLOYMENT) == {}


def test_apply_keeps_foreign_fields_and_removes_omitted_ones():
    original = workload({"a": "1", "b": "1"}, {"x": "1"})
    current = workload({"a": "1", "b": "1", "injected": "9"}, {"x": "1", "other": "2"})
    change = patch.create_three_way_patch(original, workload({"a": "2"}, {}), current, DEPLOYMENT)
    after = patch.strategic_merge_patch(current, change, DEPLOYMENT)
    assert after == workload({"a": "2", "injected": "9"}, {"other": "2"})


def test_no_op_strategic_patch_returns_the_same_object():
    before = workload({"a": "1", "b": "2"}, {"x": "1"})
    change = freeze({"spec": {"template": {"spec": {"containers": [{"name": "a", "image": "1"}]}}}})
    assert patch.strategic_merge_patch(before, change, DEPLOYMENT) is before
    after = patch.strategic_merge_patch(
        before, freeze({"metadata": {"labels": {"x": "2"}}}), DEPLOYMENT
    )
    assert after["spec"] is before["spec"]


def test_tcp_and_udp_ports_with_one_number_are_patched_separately():
    ports = [
        {"name": "dns", "port": 53, "protocol": "UDP"},
        {"name": "dns-tcp", "port": 53, "protocol": "TCP"},
    ]
    before = freeze({"spec": {"ports": ports, "selector": {"app": "a"}}})
    after = freeze({"spec": {"ports": ports, "selector": {"app": "b"}}})
    change = patch.create_three_way_patch(before, after, before, SERVICE)
    assert change == {"spec": {"selector": {"app": "b"}}}
    assert patch.strategic_merge_patch(before, change, SERVICE) == after
