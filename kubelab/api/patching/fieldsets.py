"""Field sets in the FieldsV1 format, which record the parts of an object that a manager owns.

A set is a tree. `f:spec` is a field, `k:{"name":"c"}` is an item of a keyed list, `v:"x"` is an
item of a set, and `.` means that the field or item itself is a member in addition to its children.
A leaf is an empty tree, and the empty set is None. The schema determines how an object is
decomposed: an atomic list or map is a single leaf. Identical subtrees are never traversed.

Upstream: sigs.k8s.io/structured-merge-diff/fieldpath and typed.
"""

from __future__ import annotations

import json
from functools import cache, lru_cache
from json.encoder import encode_basestring_ascii
from typing import Any

from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, Arr, Obj, memoize_by_identities
from kubelab.api.schema import openapi
from kubelab.sim.host.cache import clear_if_full, create_memo

Tree = Any
METADATA = {"$ref": "#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"}
# Structs that Go serializes even when they are empty, so no manager owns the struct itself.
ALWAYS_SERIALIZED = frozenset((
    "metadata", "spec", "status", "strategy", "updateStrategy", "template", "jobTemplate",
    "containers", "loadBalancer", "scaleTargetRef", "daemonEndpoints", "kubeletEndpoint",
    "nodeInfo", "involvedObject", "source", "roleRef",
))  # fmt: skip


class FieldType:
    """Describes how a value is decomposed. `form` is leaf, struct, map, list or set.

    `apart` is the Python type that a value must have to be decomposed. It is empty for a leaf.
    """

    __slots__ = ("_children", "_schema", "apart", "form", "keys", "typed")

    def __init__(
        self, schema: openapi.Schema, above: openapi.Schema | None = None, *, typed: bool = True
    ) -> None:
        self._schema = schema
        # Whether the type is a Go struct, which is serialized even when it is empty.
        self.typed = typed
        self._children: dict[str, FieldType] = {}
        self.keys: tuple[str, ...] = ()
        outer = above or schema
        atomic = "atomic" in (
            schema.get("x-kubernetes-map-type"),
            outer.get("x-kubernetes-map-type"),
        )
        self.form = "leaf"
        if schema.get("type") == "array":
            kind = openapi.list_type(outer if "x-kubernetes-list-type" in outer else schema)
            if kind == "map":
                self.form, self.keys = "list", openapi.map_keys(outer) or openapi.map_keys(schema)
            elif kind == "set":
                self.form = "set"
        elif not atomic and "properties" in schema:
            self.form = "struct"
        elif not atomic and schema.get("type", "object") == "object":
            self.form = "map"
        self.apart: type | tuple[()] = () if self.form == "leaf" else dict
        if self.form in ("list", "set"):
            self.apart = list

    def declares_field(self, field: str) -> bool:
        """Check whether the schema declares a field, as opposed to allowing it as a map key."""
        return field in self._schema.get("properties", EMPTY)

    def get_child_type(self, field: str) -> FieldType:
        """Return the type of a field, of a map's values, or of a list's items (for any name)."""
        name = field if self.form == "struct" else ""
        cached = self._children.get(name)
        if cached is None:
            if self.form == "list":
                schema = self._schema.get("items", EMPTY)
            else:
                schema = self._schema.get("properties", EMPTY).get(field)
                if schema is None:
                    extra = self._schema.get("additionalProperties")
                    schema = extra if isinstance(extra, dict) else EMPTY
            cached = self._children[name] = FieldType(
                openapi.resolve_ref(schema), schema, typed=self.typed
            )
        return cached


ANY = FieldType({"type": "object"})


def get_kind_type(kind: Kind) -> FieldType:
    """Return the type of a kind's objects."""
    return _get_custom_type(kind) if isinstance(kind, CustomKind) else _get_built_in_type(kind)


@lru_cache(maxsize=256)
def _get_custom_type(kind: CustomKind) -> FieldType:
    properties = {
        "apiVersion": {"type": "string"},
        "kind": {"type": "string"},
        "metadata": METADATA,
    }
    cached = {**(kind.schema.get("properties") or EMPTY), **properties}
    return FieldType({**kind.schema, "type": "object", "properties": cached}, typed=False)


@cache
def _get_built_in_type(kind: Kind) -> FieldType:
    schema = openapi.get_definition(kind.api_version, kind.kind)
    return FieldType(schema) if schema else ANY


# Set operations.


def is_member(tree: Tree) -> bool:
    """Check whether the root of a tree is itself a member of the set."""
    return tree is not None and (not tree or "." in tree)


MAX_INTERNED_TREES = 16384
# Recently created trees, interned so that equal trees are the same object.
_INTERNED_TREES: dict[tuple[object, ...], Tree] = create_memo()


def make_tree(member: bool, children: dict[str, Tree]) -> Tree:
    """Build a tree with `.` first and the children in sorted order."""
    if not children:
        return EMPTY if member else None
    names = sorted(children)
    parts = [children[name] for name in names]
    # The cached tree references its children so that their ids cannot be reused.
    made_of = (member, *names, *map(id, parts))
    cached = _INTERNED_TREES.get(made_of)
    if cached is None:
        clear_if_full(_INTERNED_TREES, MAX_INTERNED_TREES)
        ordered = zip(names, parts, strict=True)
        cached = _INTERNED_TREES[made_of] = Obj(((".", EMPTY), *ordered) if member else ordered)
    return cached


def _get_children(tree: Tree) -> dict[str, Tree]:
    children = dict(tree)
    children.pop(".", None)
    return children


def union(one: Tree, other: Tree) -> Tree:
    """Return the union of two sets, reusing `one` if it is unchanged."""
    if other is None or one is other:
        return one
    if one is None:
        return other
    if other:
        return _union(one, other)
    return one if is_member(one) else make_tree(True, _get_children(one))


@memoize_by_identities
def _union(one: Obj, other: Obj) -> Tree:
    children, changed = _get_children(one), False
    for key, item in other.items():
        if key != ".":
            previous = children.get(key)
            new = union(previous, item)
            if new is not previous:
                children[key], changed = new, True
    member = is_member(one) or "." in other
    return make_tree(member, children) if changed or member != is_member(one) else one


def difference(one: Tree, other: Tree) -> Tree:
    """Return the difference of two sets, reusing `one` if it is unchanged."""
    if one is None or other is None:
        return one
    if one and other:
        return one if one.keys().isdisjoint(other) else _difference(one, other)
    return make_tree(False, _get_children(one)) if is_member(one) and is_member(other) else one


@memoize_by_identities
def _difference(one: Obj, other: Obj) -> Tree:
    children, changed = _get_children(one), False
    for key, item in other.items():
        previous = children.get(key)
        new = difference(previous, item)
        if new is not previous:
            changed = True
            if new is None:
                del children[key]
            else:
                children[key] = new
    member = "." in one and "." not in other
    return make_tree(member, children) if changed or member != ("." in one) else one


def amend(one: Tree, gone: Tree, fresh: Tree) -> Tree:
    """Remove `gone` from a set and add `fresh`, reusing `one` if it is unchanged."""
    if one and gone and fresh:
        return _amend(one, gone, fresh)
    return union(difference(one, gone), fresh)


@memoize_by_identities
def _amend(one: Obj, gone: Obj, fresh: Obj) -> Tree:
    children, changed = _get_children(one), False
    for key in {**gone, **fresh}:
        if key != ".":
            previous = children.get(key)
            new = amend(previous, gone.get(key), fresh.get(key))
            if new is None:
                changed |= children.pop(key, None) is not None
            elif new is not previous:
                children[key], changed = new, True
    member = "." in fresh or ("." in one and "." not in gone)
    return make_tree(member, children) if changed or member != ("." in one) else one


def with_parents(tree: Tree) -> Tree:
    """Add every parent field to a set, so that a field is retained while any child is owned."""
    if not tree:
        return tree
    children = {}
    for key, item in _get_children(tree).items():
        below = with_parents(item)
        children[key] = union(below, EMPTY) if below and key.startswith("f:") else below
    return make_tree(is_member(tree), children)


def intersection(one: Tree, other: Tree) -> Tree:
    """Return the intersection of two sets."""
    if one is None or other is None:
        return None
    children = {}
    for key, item in one.items():
        if key != "." and key in other:
            both = intersection(item, other[key])
            if both is not None:
                children[key] = both
    return make_tree(is_member(one) and is_member(other), children)


def list_paths(tree: Tree, lead: str = "") -> list[str]:
    """List the members as paths, such as `.spec.containers[name="c"].image`."""
    if tree is None:
        return []
    result = [lead] if lead and is_member(tree) else []
    for key, item in tree.items():
        if key != ".":
            result += list_paths(item, lead + format_path_element(key))
    return result


def format_path_element(key: str) -> str:
    """Format one path element as it appears in conflict messages."""
    kind, _, rest = key.partition(":")
    if kind == "f":
        return f".{rest}"
    if kind == "k":
        fields = json.loads(rest)
        return "[" + ",".join(f"{k}={json.dumps(fields[k])}" for k in sorted(fields)) + "]"
    return f"[={rest}]" if kind == "v" else f"[{rest}]"


# Converting values to field sets.


def get_item_key(type_: FieldType, item: Any) -> str:
    """Return the key that identifies a list item in a field set."""
    if type_.form == "set":
        return f"v:{json.dumps(item, separators=(',', ':'), sort_keys=True)}"
    if len(type_.keys) == 1:
        value = item.get(type_.keys[0])
        if type(value) is str:
            return _get_single_field_key(type_.keys[0], value)
    fields = {}
    for key in type_.keys:
        value = item.get(key)
        if value is None and key == "protocol":
            value = "TCP"
        if value is not None:
            fields[key] = value
    return f"k:{json.dumps(fields, separators=(',', ':'), sort_keys=True)}"


@lru_cache(maxsize=4096)
def _get_single_field_key(key: str, value: str) -> str:
    return f'k:{{"{key}":{encode_basestring_ascii(value)}}}'


@lru_cache(maxsize=4096)
def get_field_key(name: str) -> str:
    """Return the key for a field, cached so that trees share the string."""
    return f"f:{name}"


def get_children_by_key(type_: FieldType, value: Any) -> dict[str, Any]:
    """Return the children of a non-leaf value by their field set keys."""
    if not value:
        return {}
    if type_.form in ("list", "set"):
        return {get_item_key(type_, item): item for item in value}
    return {get_field_key(key): item for key, item in value.items()}


def is_leaf(type_: FieldType, value: Any) -> bool:
    """Check whether a value is treated as atomic."""
    return not isinstance(value, type_.apart)


def get_child_type(type_: FieldType, key: str) -> FieldType:
    """Return the type of the child with the given key."""
    return LEAF if type_.form == "set" else type_.get_child_type(key[2:])


LEAF = FieldType({"type": "string"})


def to_field_set(type_: FieldType, value: Any) -> Tree:
    """Return the fields that a value specifies. Structs contribute only their children."""
    if is_leaf(type_, value) or not value:
        return EMPTY
    children = {}
    for key, item in get_children_by_key(type_, value).items():
        below = to_field_set(get_child_type(type_, key), item)
        if below is None:
            continue
        own = type_.form in ("list", "set") or not type_.declares_field(key[2:])
        children[key] = union(below, EMPTY) if own and below else below
    return make_tree(False, children)


def get_all_fields(type_: FieldType, value: Any) -> Tree:
    """Return the set that contains a value and all of its descendants."""
    if not value or is_leaf(type_, value):
        return None if value is None else EMPTY
    children: dict[str, Tree] = {}
    if type_.form in ("list", "set"):
        for key, item in get_children_by_key(type_, value).items():
            children[key] = get_all_fields(get_child_type(type_, key), item)
    else:
        for name, item in value.items():
            plain = type(item) is str or type(item) is int
            children[get_field_key(name)] = (
                EMPTY if plain else get_all_fields(type_.get_child_type(name), item)
            )
    return make_tree(True, {key: below for key, below in children.items() if below is not None})


def compare(
    type_: FieldType, old: Any, new: Any, skip: frozenset[str] = frozenset()
) -> tuple[Tree, Tree]:
    """Compare two values and return the added or changed fields and the removed fields.

    `skip` lists top-level fields to ignore.
    """
    if old is new:
        return None, None
    if old is None or new is None:
        return get_all_fields(type_, new), get_all_fields(type_, old)
    apart = type_.apart
    before = old if isinstance(old, apart) else None
    after = new if isinstance(new, apart) else None
    if (before is None and after is None) or not (old or new):
        return (None, None) if old == new else (EMPTY, None)
    before, after = before or EMPTY, after or EMPTY
    if apart is list:
        fresh, gone = _compare_items(
            type_, get_children_by_key(type_, before), get_children_by_key(type_, after)
        )
    else:
        fresh, gone = _compare_fields(type_, before, after, skip)
    return make_tree(False, fresh), make_tree(False, gone)


# A memoized comparison for lists, list items and new values, which many objects share.
_compare_cached = memoize_by_identities(compare)


def _compare_items(
    type_: FieldType, before: dict[str, Any], after: dict[str, Any]
) -> tuple[dict[str, Tree], dict[str, Tree]]:
    fresh, gone = {}, {}
    for key, item in after.items():
        previous = before.get(key)
        if previous is not item:
            one, two = _compare_cached(get_child_type(type_, key), previous, item)
            if one is not None:
                fresh[key] = one
            if two is not None:
                gone[key] = two
    for key, item in before.items():
        if key not in after:
            gone[key] = _compare_cached(get_child_type(type_, key), item, None)[1]
    return fresh, gone


def _compare_fields(
    type_: FieldType, before: Any, after: Any, skip: frozenset[str]
) -> tuple[dict[str, Tree], dict[str, Tree]]:
    fresh: dict[str, Tree] = {}
    gone: dict[str, Tree] = {}
    for name, item in after.items():
        previous = before.get(name)
        if previous is item or name in skip:
            continue
        kind = type(item)
        if kind is not Obj and previous == item:
            continue
        if kind is str or kind is int or kind is bool:
            # Most fields are scalars with no children, so there is no need to consult the schema.
            if not isinstance(previous, (dict, list)):
                fresh[get_field_key(name)] = EMPTY
                continue
        if previous is None and type_.typed and name in ALWAYS_SERIALIZED:
            previous = EMPTY if isinstance(item, dict) else ()
        below = type_.get_child_type(name)
        if below.form == "leaf" and item is not None:
            if previous != item:
                fresh[get_field_key(name)] = EMPTY
            continue
        common = below.form != "leaf" and (kind is Arr or not previous)
        one, two = (_compare_cached if common else compare)(below, previous, item)
        if one is not None:
            fresh[get_field_key(name)] = one
        if two is not None:
            gone[get_field_key(name)] = two
    if before.keys() <= after.keys():
        return fresh, gone
    for name, item in before.items():
        if name not in after and name not in skip:
            two = compare(type_.get_child_type(name), item, None)[1]
            if two is not None:
                gone[get_field_key(name)] = two
    return fresh, gone
