"""Field ownership and server-side apply."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from kubelab.api import errors, kinds
from kubelab.api.objects import EMPTY, freeze, get
from kubelab.api.patching import apply, fieldsets

KIND = kinds.get_by_qualified_name("v1/ConfigMap")
TYPE = fieldsets.get_kind_type(KIND)
DEPLOYMENT = fieldsets.get_kind_type(kinds.get_by_qualified_name("apps/v1/Deployment"))


def who(name, operation="Apply"):
    return apply.FieldManagerIdentity(name, operation, "v1")


def config(**data):
    return freeze(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": data}
    )


def applied(live, config, name, *, force=False):
    new, managers = apply.apply_configuration(
        TYPE, live, config, config, who(name), "T", force=force
    )
    return freeze({**new, "metadata": {**new["metadata"], "managedFields": managers}})


def test_omitted_field_is_removed_unless_another_manager_owns_it():
    one = applied(None, config(x="1", y="2"), "one")
    both = applied(one, config(y="2", z="3"), "two")
    less = applied(both, config(x="1"), "one")
    assert less["data"] == {"x": "1", "y": "2", "z": "3"}
    assert applied(less, config(z="3"), "two")["data"] == {"x": "1", "z": "3"}


def test_conflicting_value_is_rejected_unless_forced():
    one = applied(None, config(x="1"), "one")
    with pytest.raises(errors.ApiError) as refused:
        applied(one, config(x="2"), "two")
    text = 'Apply failed with 1 conflict: conflict with "one": .data.x'
    assert refused.value.status["message"] == text
    forced = applied(one, config(x="2"), "two", force=True)
    assert [entry["manager"] for entry in forced["metadata"]["managedFields"]] == ["two"]


def test_update_takes_ownership_of_the_fields_it_changes():
    one = applied(None, config(x="1", y="2"), "one")
    new = freeze({**one, "data": {"x": "9", "y": "2"}})
    entries = apply.update_managed_fields(TYPE, one, new, who("editor", "Update"), "T")
    assert {entry["manager"]: entry["fieldsV1"] for entry in entries} == {
        "one": {"f:data": {"f:y": {}}},
        "editor": {"f:data": {"f:x": {}}},
    }
    assert apply.update_managed_fields(TYPE, one, one, who("editor", "Update"), "T") == get(
        one, "metadata", "managedFields"
    )


def test_equal_managed_fields_entries_are_shared():
    writes = [(EMPTY, config(x=text)) for text in ("1", "2")]
    first, second = (
        apply.update_managed_fields(TYPE, *write, who("a", "Update"), "T") for write in writes
    )
    assert first == second and first[0] is second[0]


def test_oldest_update_managers_are_merged_beyond_ten():
    live = EMPTY
    for number in range(14):
        new = freeze({"data": {**live.get("data", {}), f"k{number}": "v"}})
        entries = apply.update_managed_fields(
            TYPE, live, new, who(f"m{number:02}", "Update"), f"T{number:02}"
        )
        live = freeze({**new, "metadata": {"managedFields": entries}})
    assert len(entries) == apply.MAX_UPDATE_MANAGERS
    assert "ancient-changes" in [entry["manager"] for entry in entries]


def test_list_items_are_identified_by_their_keys_and_defaults():
    spec = {"template": {"spec": {"containers": [{"name": "c", "ports": [{"containerPort": 80}]}]}}}
    fields = fieldsets.to_field_set(DEPLOYMENT, freeze({"spec": spec}))
    assert fieldsets.list_paths(fields) == [
        '.spec.template.spec.containers[name="c"]',
        '.spec.template.spec.containers[name="c"].name',
        '.spec.template.spec.containers[name="c"].ports[containerPort=80,protocol="TCP"]',
        '.spec.template.spec.containers[name="c"].ports[containerPort=80,protocol="TCP"]'
        ".containerPort",
    ]


def test_union_then_difference_restores_a_field_set():
    one = freeze({"f:a": {".": {}, "f:b": {}}})
    other = freeze({"f:a": {"f:c": {}}})
    assert fieldsets.difference(fieldsets.union(one, other), other) == one
    assert fieldsets.difference(one, other) is one
    assert fieldsets.intersection(one, other) is None


def nested(paths):
    """Build a field set that contains these paths."""
    tree = None
    for path in paths:
        below = EMPTY
        for name in reversed(path):
            below = fieldsets.make_tree(False, {f"f:{name}": below})
        tree = fieldsets.union(tree, below)
    return tree


PATHS = st.frozensets(st.lists(st.sampled_from("abc"), min_size=1, max_size=3).map(tuple))


@settings(max_examples=40)
@given(PATHS, PATHS)
def test_field_set_operations_match_sets_of_paths(one, other):
    # Equal trees are identical only until the bounded cache of trees fills up and is emptied.
    # Earlier tests may have almost filled it, so each example starts with an empty one.
    fieldsets._INTERNED_TREES.clear()
    left, right = nested(sorted(one)), nested(sorted(other))
    assert fieldsets.list_paths(left) == sorted(f".{'.'.join(path)}" for path in one)
    assert fieldsets.union(left, right) is nested(sorted(one | other, reverse=True))
    assert fieldsets.difference(left, right) is nested(one - other)


def test_struct_is_kept_while_part_of_it_is_still_applied() -> None:
    owned = freeze({"f:spec": {".": {}, "f:size": {}, "f:gone": {}}})
    kept = freeze({"f:spec": {"f:size": {}}})
    left = fieldsets.difference(owned, fieldsets.with_parents(kept))
    assert left == {"f:spec": {"f:gone": {}}}


def test_managed_fields_with_an_unknown_operation_are_ignored():
    live = applied(None, config(x="1"), "one")
    held = live["metadata"]["managedFields"]
    for operation, names in (("Update", ["other"]), ("Sing", ["one"]), (None, ["one"])):
        sent = [{**held[0], "manager": "other", "operation": operation}]
        new = freeze({**live, "metadata": {**live["metadata"], "managedFields": sent}})
        after = apply.update_managed_fields(TYPE, live, new, who("two", "Update"), "U")
        assert [entry["manager"] for entry in after] == names
