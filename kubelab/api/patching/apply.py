"""Field ownership (managedFields) and server-side apply.

Each client that writes an object is a field manager, with an entry in `metadata.managedFields` that
lists the fields it set. An update takes ownership of the fields that it changes
(`update_managed_fields`). An apply declares one manager's intent (`apply_configuration`): its
fields are merged into the object,
and fields that it no longer specifies are removed unless another manager owns them. Changing
another manager's
field is a conflict unless the apply is forced.

The cost of a write is proportional to the change, because subtrees shared by the old and new
objects are skipped and unchanged field sets are reused. At most ten Update managers are retained;
older ones are merged into `ancient-changes`.

Upstream: k8s.io/apimachinery/pkg/util/managedfields and structured-merge-diff/merge. Conversion
between versions is not simulated.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api import errors
from kubelab.api.patching import fieldsets
from kubelab.api.patching.fieldsets import FieldType, Tree
from kubelab.sim.host.cache import clear_if_full, create_memo
from kubelab.sim.tree import (
    EMPTY,
    NOTHING,
    Arr,
    Obj,
    freeze,
    get,
    memoize_by_identity,
    merge_fields,
    without,
)

MAX_UPDATE_MANAGERS = 10
OPERATIONS = ("Apply", "Update")
_UNOWNED = (
    "name",
    "namespace",
    "uid",
    "resourceVersion",
    "generation",
    "creationTimestamp",
    "selfLink",
    "managedFields",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
)
_MANAGER_KEYS = ("manager", "operation", "apiVersion", "subresource")
_UNOWNED_NAMES = frozenset(_UNOWNED)
_UNOWNED_FIELDS = frozenset(f"f:{name}" for name in _UNOWNED)
_MAIN = frozenset(("apiVersion", "kind", "metadata"))
_MAIN_WITH_STATUS = _MAIN | {"status"}
_STATUS = _MAIN | {"spec"}


class FieldManagerIdentity(NamedTuple):
    """The identity of a field manager: a managedFields entry without its fields and time."""

    name: str
    operation: str
    api_version: str
    subresource: str = ""

    def owns(self, entry: Obj) -> bool:
        """Check whether an entry belongs to this manager."""
        return (
            entry.get("manager") == self.name
            and entry.get("operation") == self.operation
            and entry.get("apiVersion") == self.api_version
            and (entry.get("subresource") or "") == self.subresource
        )


def _diff_fields(type_: FieldType, old: Obj, new: Obj, subresource: str) -> tuple[Tree, Tree]:
    """Return the changed and the removed fields of a write.

    Fields that cannot be owned, or that the subresource cannot write, are excluded.
    """
    if subresource == "status":
        skip = _STATUS
    else:
        skip = _MAIN_WITH_STATUS if type_.declares_field("status") else _MAIN
    changed, removed = fieldsets.compare(type_, old, new, skip)
    before, after = old.get("metadata") or EMPTY, new.get("metadata") or EMPTY
    if before is after:
        return changed, removed
    one, two = fieldsets.compare(type_.get_child_type("metadata"), before, after, _UNOWNED_NAMES)
    if one is not None:
        changed = fieldsets.union(changed, fieldsets.make_tree(False, {"f:metadata": one}))
    if two is not None:
        removed = fieldsets.union(removed, fieldsets.make_tree(False, {"f:metadata": two}))
    return changed, removed


def _get_non_empty_entries(existing: Arr) -> Arr:
    """Return the managedFields entries that have a field set."""
    telling = [entry for entry in existing if entry.get("fieldsV1") is not None]
    return existing if len(telling) == len(existing) else Arr(telling)


def update_managed_fields(
    type_: FieldType, old: Obj, new: Obj, who: FieldManagerIdentity, time: str
) -> Arr:
    """Return the managedFields after manager `who` updates `old` to `new`."""
    existing = get(old, "metadata", "managedFields", default=NOTHING)
    requested = get(new, "metadata", "managedFields", default=existing)
    entries = _get_non_empty_entries(requested)
    if requested is not existing and any(
        entry.get("operation") not in OPERATIONS for entry in entries
    ):
        # A client can set managedFields explicitly, or clear them by sending an empty entry.
        # Invalid entries are ignored.
        entries = _get_non_empty_entries(existing)
    if old:
        changed, removed = _diff_fields(type_, old, new, who.subresource)
    else:
        changed, removed = _get_fields_of_new_object(type_, new, who.subresource), None
    if changed is None and removed is None:
        return entries
    out: list[Obj] = []
    own = None
    for entry in entries:
        fields = entry["fieldsV1"]
        if who.owns(entry):
            own = entry
            kept = fieldsets.amend(fields, removed, changed)
            moment = time if changed is not None else entry.get("time")
        else:
            kept, moment = (
                fieldsets.difference(fieldsets.difference(fields, changed), removed),
                entry.get("time"),
            )
        if kept is fields and moment == entry.get("time"):
            out.append(entry)
        elif kept is not None:
            out.append(
                _update_entry(entry, who if entry is own else _get_manager(entry), kept, moment)
            )
    if own is None and changed is not None:
        out.append(_make_entry(who, changed, time))
    return _cap_update_managers(_sort_entries(out))


def _get_fields_of_new_object(type_: FieldType, new: Obj, subresource: str) -> Tree:
    """Return the fields of a new object, cached by the object's shape."""
    key = (id(type_), subresource, _cached_shape(new))
    cached = _NEW_OBJECT_FIELDS.get(key)
    if cached is None:
        clear_if_full(_NEW_OBJECT_FIELDS)
        # The cache references the type and the lists so that their ids cannot be reused.
        cached = _NEW_OBJECT_FIELDS[key] = (
            type_,
            new,
            _diff_fields(type_, EMPTY, new, subresource)[0],
        )
    return cached[2]


def _compute_shape(value: Obj) -> tuple[Any, ...]:
    """Return a cache key that captures an object's field names, nesting, lists and nulls."""
    shape: list[Any] = []
    for key, item in value.items():
        kind = type(item)
        shape.append(key)
        if kind is str:
            continue
        if kind is Obj:
            shape.append(_compute_shape(item))
        elif kind is Arr:
            shape.append(id(item))
        elif item is None:
            shape.append(None)
    return tuple(shape)


_cached_shape = memoize_by_identity(_compute_shape)


_NEW_OBJECT_FIELDS: dict[tuple[Any, ...], tuple[FieldType, Obj, Tree]] = create_memo()
# Recently created entries, interned so that equal entries are the same object.
_INTERNED_ENTRIES: dict[tuple[object, ...], Obj] = create_memo()


def _make_entry(who: FieldManagerIdentity, fields: Tree, time: str | None) -> Obj:
    # The cached entry references the fields so that their id cannot be reused.
    parts = (who, time, id(fields))
    cached = _INTERNED_ENTRIES.get(parts)
    if cached is not None:
        return cached
    clear_if_full(_INTERNED_ENTRIES)
    entry: dict[str, Any] = {
        "manager": who.name,
        "operation": who.operation,
        "apiVersion": who.api_version,
    }
    if time:
        entry["time"] = time
    entry |= {"fieldsType": "FieldsV1", "fieldsV1": fields}
    if who.subresource:
        entry["subresource"] = who.subresource
    interned = _INTERNED_ENTRIES[parts] = Obj(entry)
    return interned


def _get_manager(entry: Obj) -> FieldManagerIdentity:
    return FieldManagerIdentity(*[entry.get(part) or "" for part in _MANAGER_KEYS])


def _update_entry(
    entry: Obj, existing: FieldManagerIdentity, fields: Tree, time: str | None
) -> Obj:
    """Return a manager's entry with a new field set or time."""
    new_entry = _make_entry(existing, fields, time)
    return (
        new_entry
        if tuple(new_entry) == tuple(entry)
        else merge_fields(entry, fieldsV1=fields, time=time or None)
    )


def _sort_entries(entries: list[Obj]) -> Arr:
    return Arr(entries) if len(entries) < 2 else Arr(sorted(entries, key=_sort_key))


def _sort_key(entry: Obj) -> tuple[str, ...]:
    return (
        entry.get("operation") or "",
        entry.get("time") or "",
        entry.get("manager") or "",
        entry.get("apiVersion") or "",
        entry.get("subresource") or "",
    )


def _cap_update_managers(entries: Arr) -> Arr:
    """Merge the oldest Update managers into one if there are too many."""
    if len(entries) <= MAX_UPDATE_MANAGERS:
        return entries
    plain = [entry for entry in entries if entry["operation"] == "Update"]
    spare = len(plain) - MAX_UPDATE_MANAGERS
    if spare <= 0:
        return entries
    old = plain[: spare + 1]
    fields = None
    for entry in old:
        fields = fieldsets.union(fields, entry["fieldsV1"])
    ancient = _make_entry(
        FieldManagerIdentity("ancient-changes", "Update", old[-1]["apiVersion"]),
        fields,
        old[-1].get("time"),
    )
    rest = [entry for entry in entries if not any(entry is removed for removed in old)]
    return _sort_entries([*rest, ancient])


# Server-side apply.


def apply_configuration(
    type_: FieldType,
    live: Obj | None,
    config: Obj,
    said: Any,
    who: FieldManagerIdentity,
    time: str,
    *,
    force: bool,
    yielding: Tree = None,
) -> tuple[Obj, Arr]:
    """Apply a configuration and return the resulting object and its managedFields.

    `config` is the decoded configuration, and `said` is the same configuration as it was sent,
    including nulls. Fields in `yielding` are taken from other managers without a conflict. Any
    other conflict raises a 409 ApiError unless `force` is set.
    """
    fields = _get_applied_fields(type_, said, who.subresource)
    if live is None:
        return config, Arr([_make_entry(who, fields, time)] if fields is not None else [])
    entries = list(_get_non_empty_entries(get(live, "metadata", "managedFields", default=NOTHING)))
    if not entries:
        everything = _diff_fields(type_, EMPTY, live, who.subresource)[0]
        if everything is not None:
            first = FieldManagerIdentity("before-first-apply", "Update", who.api_version)
            moment = get(live, "metadata", "creationTimestamp")
            entries.append(_make_entry(first, everything, moment))
    own = next((entry for entry in entries if who.owns(entry)), None)
    others = [entry for entry in entries if entry is not own]
    new = _merge(type_, live, _filter_for_subresource(config, who.subresource))
    if own is not None:
        left = fieldsets.difference(own["fieldsV1"], fieldsets.with_parents(fields))
        for entry in others:
            left = fieldsets.difference(left, fieldsets.with_parents(entry["fieldsV1"]))
        if left is not None:
            new = _remove_fields(type_, new, left)
    fresh, removed = _diff_fields(type_, live, new, who.subresource)
    fresh = fieldsets.union(fresh, _get_empty_fields(type_, said, live))
    conflicts: list[tuple[Obj, Tree]] = []
    kept = []
    for entry in others:
        clash = fieldsets.intersection(entry["fieldsV1"], fresh)
        if (refused := fieldsets.difference(clash, yielding)) is not None:
            conflicts.append((entry, refused))
        rest = fieldsets.difference(fieldsets.difference(entry["fieldsV1"], clash), removed)
        if rest is not None:
            kept.append(entry if rest is entry["fieldsV1"] else merge_fields(entry, fieldsV1=rest))
    if conflicts and not force:
        raise _build_conflict_error(conflicts)
    if fields is not None:
        changed = fresh is not None or removed is not None
        moment = time if changed else own.get("time") if own is not None else None
        kept.append(_make_entry(who, fields, moment))
    return new, _sort_entries(kept)


def _get_empty_fields(type_: FieldType, raw_config: Any, live: Any) -> Tree:
    """Return the fields applied as an empty map or list that the live object lacks.

    Go does not store such values, so every apply counts them as changed.
    """
    if not isinstance(raw_config, dict) or fieldsets.is_leaf(type_, raw_config):
        return None
    children: dict[str, Tree] = {}
    for key, item in raw_config.items():
        existing = live.get(key) if isinstance(live, dict) else None
        if isinstance(item, (dict, list)) and not item and existing is None and type_.typed:
            children[f"f:{key}"] = EMPTY
        elif isinstance(item, dict) and existing is not None:
            below = _get_empty_fields(type_.get_child_type(key), item, existing)
            if below is not None:
                children[f"f:{key}"] = below
    return fieldsets.make_tree(False, children)


def _filter_for_subresource(config: Obj, subresource: str) -> Obj:
    """Return the part of a configuration that this subresource can write."""
    if subresource == "status":
        return without(config, ("spec",))  # type: ignore[no-any-return]
    return without(config, ("status",))  # type: ignore[no-any-return]


def _get_applied_fields(type_: FieldType, raw_config: Any, subresource: str) -> Tree:
    fields = fieldsets.to_field_set(type_, _filter_for_subresource(freeze(raw_config), subresource))
    type_meta = Obj({"f:apiVersion": EMPTY, "f:kind": EMPTY})
    fields = fieldsets.difference(fields, type_meta) if fields else None
    metadata = fields.get("f:metadata") if fields else None
    if metadata is not None and fields is not None:
        children = {k: v for k, v in metadata.items() if k not in _UNOWNED_FIELDS}
        rest = {k: v for k, v in fields.items() if k != "f:metadata"}
        if children:
            rest["f:metadata"] = fieldsets.make_tree(False, children)
        fields = fieldsets.make_tree(False, rest)
    return fields


def merge_configuration(type_: FieldType, live: Obj, config: Obj) -> Obj:
    """Merge a configuration into an object as an apply would, ignoring field managers."""
    merged_: Obj = _merge(type_, live, config)
    return merged_


def _merge(type_: FieldType, live: Any, config: Any) -> Any:
    if fieldsets.is_leaf(type_, config) or live is None or fieldsets.is_leaf(type_, live):
        return config
    if type_.form in ("list", "set"):
        return _merge_list(type_, live, config)
    out = dict(live)
    for key, item in config.items():
        out[key] = _merge(type_.get_child_type(key), live.get(key), item)
    return Obj(out)


def _merge_list(type_: FieldType, live: Any, config: Any) -> Arr:
    """Merge two lists, keeping shared items in the order of the configuration.

    At each position, items found only in the live list precede those found only in the
    configuration.
    """
    existing, wanted = (
        fieldsets.get_children_by_key(type_, live),
        fieldsets.get_children_by_key(type_, config),
    )
    live_items, theirs = list(existing), list(wanted)
    out: dict[str, Any] = {}
    left = right = 0
    while left < len(live_items) or right < len(theirs):
        if left < len(live_items) and live_items[left] not in wanted:
            out[live_items[left]] = existing[live_items[left]]
            left += 1
        elif right < len(theirs):
            key = theirs[right]
            if key not in existing:
                out[key] = wanted[key]
            else:
                out[key] = _merge(fieldsets.get_child_type(type_, key), existing[key], wanted[key])
                if left < len(live_items) and live_items[left] == key:
                    left += 1
            right += 1
        else:
            left += 1
    return Arr(out.values())


def _remove_fields(type_: FieldType, value: Any, fields: Tree) -> Any:
    """Remove a set of fields from a value, and return None if nothing remains."""
    if fieldsets.is_leaf(type_, value):
        return value
    out = {}
    for key, item in fieldsets.get_children_by_key(type_, value).items():
        below = fields.get(key)
        if below is not None:
            whole = fieldsets.is_member(below)
            leaf = fieldsets.is_leaf(fieldsets.get_child_type(type_, key), item)
            if whole and (leaf or not below or type_.form in ("list", "set")):
                continue
            item = _remove_fields(fieldsets.get_child_type(type_, key), item, below)
            if item is None:
                continue
        out[key] = item
    if not out and value:
        return None
    if type_.form in ("list", "set"):
        return Arr(out.values())
    return Obj({key[2:]: item for key, item in out.items()})


def _build_conflict_error(conflicts: list[tuple[Obj, Tree]]) -> errors.ApiError:
    causes: list[Obj] = []
    sections: list[tuple[str, list[str]]] = []
    for entry, clash in conflicts:
        name = _describe_manager(entry)
        paths = fieldsets.list_paths(clash)
        sections.append((name, paths))
        causes += [
            Obj(reason="FieldManagerConflict", message=f"conflict with {name}", field=path)
            for path in paths
        ]
    sections.sort()
    if len(causes) == 1:
        text = f"Apply failed with 1 conflict: conflict with {sections[0][0]}: {causes[0]['field']}"
    else:
        lines = [
            f"conflicts with {name}:\n" + "\n".join(f"- {path}" for path in paths)
            for name, paths in sections
        ]
        text = f"Apply failed with {len(causes)} conflicts: " + "\n".join(lines)
    return errors.new_status_error(409, text, "Conflict", {"causes": causes})


def _describe_manager(entry: Obj) -> str:
    text = f'"{entry["manager"]}"'
    if entry.get("subresource"):
        text += f' with subresource "{entry["subresource"]}"'
    if entry["operation"] == "Update":
        text += f" using {entry['apiVersion']}"
    return text
