"""Split the difference between two versions of an object into the edits that a person would make.

A list's items are matched by name, so that one edit can also be made in another version.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.differences import iter_differences
from kubelab.api.helpers.links.record import FieldPath
from kubelab.api.objects import Obj, get
from kubelab.explain.records.origins import LAST_APPLIED

# kubectl and the controllers keep their own notes under these keys.
BOOKKEEPING = (
    LAST_APPLIED,
    "deployment.kubernetes.io/revision",
    "deprecated.daemonset.template.generation",
    "kubernetes.io/change-cause",
)
# The API server keeps this deprecated field equal to `serviceAccountName`.
ACCOUNT_ALIAS = "serviceAccount"
# Each key of these is an edit of its own, even if the whole map comes or goes.
MAPS = (
    *("metadata", "labels", "annotations", "data", "binaryData", "nodeSelector", "hard"),
    *("resources", "limits", "requests", "securityContext", "capabilities"),
)


class Item(NamedTuple):
    """A step to a list's item, by its name or else by its whole value."""

    name: str
    value: object = None

    def matches(self, item: object) -> bool:
        return bool(get(item, "name") == self.name if self.name else item == self.value)


type Steps = tuple[str | int | Item, ...]


class EditedField(NamedTuple):
    """A field or an item that differs. None stands for an absent value.

    Attributes:
        steps: The way to it in any version.
        path: The way to it in the new version. A removed item has its old position.
    """

    steps: Steps
    path: FieldPath
    old: object
    new: object


def list_edited_fields(old: Obj, new: Obj) -> list[EditedField]:
    """Compare what two versions ask for, including their labels and annotations."""
    fields = _compare(_get_wishes(old), _get_wishes(new), (), ())
    return [
        one
        for one in fields
        if one.path[-1] not in BOOKKEEPING and one.path[-2:] != ("spec", ACCOUNT_ALIAS)
    ]


def _get_wishes(obj: Obj) -> dict[str, object]:
    metadata = {name: get(obj, "metadata", name) for name in ("labels", "annotations")}
    return {**obj, "apiVersion": None, "metadata": metadata, "status": None}


def _compare(old: object, new: object, steps: Steps, path: FieldPath) -> Iterator[EditedField]:
    for names, before, after in iter_differences(old, new):
        field = EditedField((*steps, *names), (*path, *names), before, after)
        sides = [one for one in (before, after) if one is not None]
        if all(isinstance(one, dict) for one in sides) and field.path[-1] in MAPS:
            yield from _compare(before or {}, after or {}, field.steps, field.path)
        elif all(map(_has_items, sides)):
            yield from _compare_items(field)
        else:
            yield field


def _has_items(value: object) -> bool:
    """Check for a list of blocks. One word of a command means nothing without the others."""
    return isinstance(value, list) and all(isinstance(one, dict) for one in value)


def _compare_items(field: EditedField) -> Iterator[EditedField]:
    old, new = (one if isinstance(one, list) else [] for one in (field.old, field.new))
    is_named = all(map(_has_unique_names, (old, new)))
    keys = [[Item(one["name"]) if is_named else Item("", one) for one in it] for it in (old, new)]
    pairs = {at: keys[1].index(key) for at, key in enumerate(keys[0]) if key in keys[1]}
    if list(pairs.values()) != sorted(set(pairs.values())):
        # The order can matter, as it does for init containers.
        yield field
        return
    removed = [at for at in range(len(old)) if at not in pairs]
    added = [at for at in range(len(new)) if at not in pairs.values()]
    if len(removed) == len(added):
        # An item with another name is the same one only if nothing else differs.
        pairs |= {
            before: after
            for before, after in zip(removed, added, strict=True)
            if not is_named or {**old[before], "name": ""} == {**new[after], "name": ""}
        }
    for before, after in pairs.items():
        step = keys[0][before] if is_named else before
        yield from _compare(old[before], new[after], (*field.steps, step), (*field.path, after))
    for at in (one for one in removed if one not in pairs):
        yield EditedField((*field.steps, keys[0][at]), (*field.path, at), old[at], None)
    for at in (one for one in added if one not in pairs.values()):
        yield EditedField((*field.steps, keys[1][at]), (*field.path, at), None, new[at])


def _has_unique_names(items: list[Obj]) -> bool:
    names = {one["name"] for one in items if one.get("name") and isinstance(one["name"], str)}
    return len(names) == len(items)


def _find_position(items: object, step: int | Item) -> int | None:
    rows = items if isinstance(items, list) else []
    if isinstance(step, int):
        return step if step < len(rows) else None
    return next((at for at, one in enumerate(rows) if step.matches(one)), None)


def read_field(value: object, steps: Steps) -> object:
    """Return what some steps lead to in any version of an object, or None."""
    for step in steps:
        key = step if isinstance(step, str) else _find_position(value, step)
        value = None if key is None else get(value, key)
    return value


def write_field(tree: object, steps: Steps, value: object, position: int = 0) -> object:
    """Return a copy with a value at some steps, or without one for None.

    A new item goes to `position`. A field of an item that no longer exists is left out.
    """
    if not steps:
        return value
    step, rest = steps[0], steps[1:]
    if isinstance(step, str):
        fields = dict(tree) if isinstance(tree, dict) else {}
        fields[step] = write_field(fields.get(step), rest, value, position)
        if step == "serviceAccountName":
            fields.pop(ACCOUNT_ALIAS, None)
        return {name: one for name, one in fields.items() if one is not None}
    items = list(tree) if isinstance(tree, list) else []
    if (at := _find_position(items, step)) is not None:
        items[at] = write_field(items[at], rest, value, position)
    elif not rest:
        items.insert(position, value)
    return [one for one in items if one is not None] or None
