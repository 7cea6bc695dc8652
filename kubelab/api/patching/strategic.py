"""Strategic merge patch: a merge patch that can merge lists by key.

For each list, the schema specifies whether a patch replaces or merges it, and which key identifies
its items. A patch can also contain the directives `$patch` (delete, replace or merge),
`$retainKeys`, `$deleteFromPrimitiveList/X` and `$setElementOrder/X`. Patched items follow the order
in the patch, and other items keep their positions as far as possible.

`create_three_way_patch` computes the patch that `kubectl apply` sends from the last applied
configuration, the new configuration and the live object.

Upstream: k8s.io/apimachinery/pkg/util/strategicpatch.
"""

from __future__ import annotations

from operator import is_
from typing import Any

from kubelab.api import errors
from kubelab.api.kinds import Kind
from kubelab.api.schema import openapi
from kubelab.api.schema.openapi import NO_SCHEMA, Schema
from kubelab.sim.tree import Arr, Obj, freeze

DIRECTIVE = "$patch"
RETAIN = "$retainKeys"
DELETE_FROM = "$deleteFromPrimitiveList/"
ORDER = "$setElementOrder/"


def strategic_merge_patch(obj: Obj, patch: Any, kind: Kind) -> Obj:
    """Apply a strategic merge patch to an object. Raises ApiError."""
    schema = openapi.get_definition(kind.api_version, kind.kind) or NO_SCHEMA
    return _merge_map(obj, freeze(patch), schema)


def _merge_map(original: Any, patch: Any, schema: Schema) -> Obj:
    directive = patch.get(DIRECTIVE)
    if directive == "replace":
        return _strip_map_directives({key: item for key, item in patch.items() if key != DIRECTIVE})
    if directive == "delete":
        return Obj()
    if directive not in (None, "merge"):
        raise errors.new_status_error(
            500, f"unknown patch type: {directive} in map: {format_go_value(patch)}"
        )
    out = dict(original)
    if RETAIN in patch:
        kept = patch[RETAIN]
        if not isinstance(kept, list) or any(
            _sets_field(k, v) and k not in kept for k, v in patch.items()
        ):
            raise errors.bad_request("invalid patch format of retainKeys")
        out = {key: item for key, item in out.items() if key in kept}
    orders = {}
    for key, value in patch.items():
        kind = type(value)
        if kind is str or kind is int or kind is bool:
            if key != DIRECTIVE:
                out[key] = value
        elif value is None:
            out.pop(key, None)
        elif key[:1] != "$":
            out[key] = _merge_field(out.get(key), value, openapi.get_field_schema(schema, key))
        elif key.startswith(ORDER):
            orders[key[len(ORDER) :]] = value
        elif key.startswith(DELETE_FROM):
            field = key[len(DELETE_FROM) :]
            if isinstance(out.get(field), list):
                out[field] = Arr([item for item in out[field] if item not in value])
    for field, order in orders.items():
        if isinstance(out.get(field), list):
            key = openapi.merge_key(openapi.get_field_schema(schema, field))
            out[field] = _normalize_element_order(
                list(out[field]), order, original.get(field) or (), key
            )
    if out == original and type(original) is Obj:
        return original
    return Obj(out)


def _sets_field(key: str, value: Any) -> bool:
    """Check whether a patch entry sets a field, rather than being a deletion or list directive."""
    return value is not None and key != RETAIN and not key.startswith((DELETE_FROM, ORDER))


def _merge_field(existing: Any, value: Any, schema: Schema) -> Any:
    strategy = openapi.patch_strategy(schema)
    if isinstance(value, dict):
        if isinstance(existing, dict) and "replace" not in strategy:
            return _merge_map(existing, value, schema)
        if DIRECTIVE in value:
            return _merge_map(Obj(), value, schema)
        return _strip_directives(value)
    if isinstance(value, list):
        if "merge" in strategy and isinstance(existing, list):
            return _merge_list(existing, value, schema)
        return _strip_directives(value)
    return value


def _has_maps(items: list[Any]) -> bool:
    return any(isinstance(item, dict) for item in items)


def _strip_directives(value: Any) -> Any:
    """Remove nulls and directives from a patch value that has nothing to merge with."""
    if isinstance(value, dict):
        return _strip_map_directives(value)
    if not isinstance(value, list):
        return value
    plain = [item for item in value if not (isinstance(item, dict) and DIRECTIVE in item)]
    out = [_strip_directives(item) for item in plain]
    if len(out) == len(value) and all(map(is_, out, value)):
        return value
    return Arr(out)


def _strip_map_directives(value: dict[str, Any]) -> Obj:
    out: dict[str, Any] | None = None
    for key, item in value.items():
        kind = type(item)
        if key[:1] != "$" and (kind is str or kind is int or kind is bool):
            continue
        deleted = item is None or key in (DIRECTIVE, RETAIN) or key.startswith((ORDER, DELETE_FROM))
        bare = None if deleted else _strip_directives(item)
        if deleted or bare is not item:
            out = dict(value) if out is None else out
            if deleted:
                del out[key]
            else:
                out[key] = bare
    if out is None:
        return value if type(value) is Obj else Obj(value)
    return Obj(out)


def _merge_list(existing: list[Any], patch: list[Any], schema: Schema) -> Any:
    key = openapi.merge_key(schema)
    if not _has_maps(patch) and not _has_maps(existing):
        merged = [*existing]
        for item in patch:
            if item not in merged:
                merged.append(item)
        return _normalize_element_order(merged, patch, existing, "")
    items = []
    replace = False
    deleted: list[Any] = []
    for item in patch:
        directive = item.get(DIRECTIVE) if isinstance(item, dict) else None
        if directive == "replace":
            replace = True
        elif directive == "delete":
            deleted.append(_get_merge_key(item, key))
        elif directive not in (None, "merge"):
            raise errors.new_status_error(
                500, f"unknown patch type: {directive} in map: {format_go_value(item)}"
            )
        else:
            items.append(item)
    if replace:
        return Arr([_strip_directives(item) for item in items])
    merged = []
    places: dict[Any, int] = {}
    for item in existing:
        name = _get_merge_key(item, key)
        if name not in deleted:
            places.setdefault(name, len(merged))
            merged.append(item)
    inner = openapi.get_item_schema(schema)
    for item in items:
        name = _get_merge_key(item, key)
        if name in places:
            merged[places[name]] = _merge_map(merged[places[name]], item, inner)
        else:
            places[name] = len(merged)
            merged.append(_strip_directives(item))
    return _normalize_element_order(merged, items, existing, key)


def _get_merge_key(item: Any, key: str) -> Any:
    if not isinstance(item, dict) or key not in item:
        raise errors.new_status_error(
            500, f"map: {format_go_value(item)} does not contain declared merge key: {key}"
        )
    return item[key]


def _normalize_element_order(merged: list[Any], wanted: Any, before: Any, key: str) -> Arr:
    """Sort patched items into the patch's order, keeping the others in their previous positions."""
    names, order = _merge_key_values(merged, key), _merge_key_values(wanted, key)
    if names == order:
        return _reuse_list(merged, before)
    earlier, named = _merge_key_values(before, key), list(zip(names, merged, strict=True))
    patched = [row for row in named if row[0] in order]
    patched.sort(key=lambda row: order.index(row[0]))
    others = [row for row in named if row[0] not in order]
    out = []
    while patched and others:
        left, right = others[0][0], patched[0][0]
        known = left in earlier and right in earlier
        first = known and earlier.index(left) < earlier.index(right)
        out.append(others.pop(0) if first else patched.pop(0))
    return _reuse_list([item for _, item in (*out, *patched, *others)], before)


def _merge_key_values(items: Any, key: str) -> list[Any]:
    """Return each item's merge key value. Primitive items are their own keys."""
    if not key:
        return list(items)
    return [item.get(key) if isinstance(item, dict) else item for item in items]


def _reuse_list(items: list[Any], before: Any) -> Arr:
    """Return the original list if it contains the same objects, and a new list otherwise."""
    if type(before) is Arr and len(items) == len(before) and all(map(is_, items, before)):
        return before
    return Arr(items)


def format_go_value(value: Any) -> str:
    """Format a value as Go's `%v` does, such as `map[a:1 b:[x y]]`."""
    if isinstance(value, dict):
        return f"map[{' '.join(f'{key}:{format_go_value(value[key])}' for key in sorted(value))}]"
    if isinstance(value, list):
        return f"[{' '.join(format_go_value(item) for item in value)}]"
    if isinstance(value, bool):
        return "true" if value else "false"
    return "<nil>" if value is None else str(value)


# Creating patches for kubectl apply.


def create_three_way_patch(original: Obj, modified: Obj, current: Obj, kind: Kind) -> Obj:
    """Create a patch from `current` to `modified` that deletes fields dropped since `original`.

    The patch is empty if nothing changes. A kind without a schema gets a JSON merge patch.
    """
    schema = openapi.get_definition(kind.api_version, kind.kind)
    if schema is None:
        return create_three_way_merge_patch(original, modified, current)
    return _diff_maps(original, modified, current, schema)


def _diff_maps(original: Any, modified: Any, current: Any, schema: Schema) -> Obj:
    out: dict[str, Any] = {}
    for key in sorted({**original, **modified}):
        field = openapi.get_field_schema(schema, key)
        strategy = openapi.patch_strategy(field)
        if key not in modified:
            if key in current:
                out[key] = None
            continue
        new, existing = modified[key], current.get(key)
        if key not in current or type(new) is not type(existing) or "replace" in strategy:
            if new != existing:
                out[key] = new
        elif isinstance(new, dict):
            before = original.get(key)
            inner = _diff_maps(before if isinstance(before, dict) else {}, new, existing, field)
            if inner:
                kept = {RETAIN: Arr(sorted(new))} if "retainKeys" in strategy else {}
                out[key] = Obj({**kept, **inner})
        elif isinstance(new, list) and "merge" in strategy:
            before = original.get(key)
            earlier = before if isinstance(before, list) else []
            out.update(_diff_lists(key, earlier, new, existing, field))
        elif new != existing:
            out[key] = new
    return Obj(out)


def _diff_lists(
    field: str, original: list[Any], modified: list[Any], current: list[Any], schema: Schema
) -> dict[str, Any]:
    key = openapi.merge_key(schema)
    if not key:
        return _diff_primitive_lists(field, original, modified, current)
    existing, before, after = (
        _index_by_merge_key(items, key) for items in (current, original, modified)
    )
    inner = openapi.get_item_schema(schema)
    changes: list[Any] = []
    retain = "retainKeys" in openapi.patch_strategy(schema)
    position = {name: at for at, (name, _) in enumerate(after)}
    for name in sorted(after, key=lambda name: (position[name[0]], name[1])):
        item = after[name]
        if name not in existing:
            changes.append(item)
            continue
        change = _diff_maps(before.get(name, {}), item, existing[name], inner)
        if change:
            kept = {RETAIN: Arr(sorted(item))} if retain else {}
            changes.append(Obj({**kept, **change, key: name[0]}))
    changes += [
        Obj({DIRECTIVE: "delete", key: name[0]})
        for name in before
        if name not in after and name in existing
    ]
    order = [Obj({key: name}) for name, _ in after]
    if not changes and list(existing) == list(after):
        return {}
    changed = {field: Arr(changes)} if changes else {}
    return {f"{ORDER}{field}": Arr(order), **changed}


def _index_by_merge_key(items: list[Any], key: str) -> dict[tuple[Any, int], Any]:
    """Index items by merge key and occurrence, because port 53 can appear for both TCP and UDP.

    Occurrences are counted from the end. Upstream's sort reverses items with equal keys, which is
    why `kubectl apply` loses a port that differs only in its protocol (kubernetes#59482).
    """
    out: dict[tuple[Any, int], Any] = {}
    for item in reversed(items):
        name, number = _get_merge_key(item, key), 0
        while (name, number) in out:
            number += 1
        out[name, number] = item
    return dict(reversed(out.items()))


def _diff_primitive_lists(
    field: str, original: list[Any], modified: list[Any], current: list[Any]
) -> dict[str, Any]:
    deleted = [item for item in original if item not in modified and item in current]
    new = [item for item in modified if item not in current]
    out: dict[str, Any] = {}
    if deleted:
        out[f"{DELETE_FROM}{field}"] = Arr(deleted)
    if new or deleted:
        out[f"{ORDER}{field}"] = Arr(modified)
    if new:
        out[field] = Arr(new)
    return out


def create_three_way_merge_patch(original: Any, modified: Any, current: Any) -> Obj:
    """Create the JSON merge patch that kubectl apply sends for a kind without a schema.

    The patch sets the fields in `modified` and deletes those that appear only in `original`.
    """
    out: dict[str, Any] = {}
    for key in sorted(modified):
        new, existing = modified[key], current.get(key)
        if isinstance(new, dict) and isinstance(existing, dict):
            before = original.get(key)
            inner = create_three_way_merge_patch(
                before if isinstance(before, dict) else {}, new, existing
            )
            if inner:
                out[key] = inner
        elif key not in current or new != existing:
            out[key] = new
    for key in sorted(original):
        if key not in modified and key in current:
            out[key] = None
    return Obj(out)
