"""Find the fields in which two versions of an object differ."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple, TypeGuard, cast

from kubelab.api.objects import Obj, get
from kubelab.explain.records.secrets import is_password_name, mask_passwords
from kubelab.sim.interface.plurals import join_names

SET, ADDED, REMOVED = "set", "added", "removed"
# A new block with more values than this is named as a whole, because most of them are defaults.
MAX_ADDED_VALUES = 3
MAX_VALUE_LENGTH = 24


class FieldChange(NamedTuple):
    """A field that is `SET`, `ADDED` or `REMOVED`. A long or secret `value` is None.

    `before` and `after` are the whole values, except in a Secret and for passwords.
    """

    path: str
    value: str | None = None
    verb: str = SET
    before: object = None
    after: object = None


def describe_changes(changes: Iterable[FieldChange], most: int = 2, form: str = "{} is {}") -> str:
    """List some changes. `form` joins the path and the verb of a field that came or went."""
    return join_names((_describe_change(one, form) for one in changes), most)


def _describe_change(change: FieldChange, form: str) -> str:
    if change.verb != SET:
        return form.format(change.path, change.verb)
    return change.path if change.value is None else f"{change.path}={change.value}"


def has_changed(old: Obj, new: Obj, *path: str) -> bool:
    return bool(get(old, *path) != get(new, *path))


def list_changed_fields(old: Obj, new: Obj) -> list[FieldChange]:
    """Return the changes to what an object asks for, and to its labels and the like."""
    paths = [(name,) for name in {**old, **new} if name not in ("metadata", "status")]
    metadata = [("metadata", name) for name in ("labels", "annotations", "finalizers")]
    changes = [
        change
        for path in (*paths, *metadata)
        for change in _iter_differences(get(old, *path), get(new, *path), path[-1])
        if "last-applied-configuration" not in change.path
    ]
    if new["kind"] == "Secret":
        return list(map(_hide, changes))
    return [
        one._replace(before=mask_passwords(one.before), after=mask_passwords(one.after))
        for one in changes
    ]


def _hide(change: FieldChange) -> FieldChange:
    return FieldChange(change.path, verb=change.verb)


def list_status_changes(old: Obj, new: Obj) -> list[FieldChange]:
    return list(_iter_differences(old.get("status"), new.get("status"), "status"))


def _iter_differences(old: object, new: object, path: str) -> Iterator[FieldChange]:
    if old == new:
        return
    if path == "status.conditions" and _is_condition_list(old) and _is_condition_list(new):
        yield from _iter_condition_differences(old or [], new or [])
    elif _is_word_list(old) and _is_word_list(new):
        # One word of a command means nothing without the others.
        words = ", ".join(cast("list[str]", mask_passwords(new)))
        yield _build_change(path, f"[{words}]")._replace(before=old, after=new)
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for before, after in zip(old, new, strict=True):
            yield from _iter_differences(before, after, path)
    elif isinstance(old, dict | None) and isinstance(new, dict | None):
        yield from _list_block_differences(old, new, path)
    else:
        yield _build_change(path, new)._replace(before=old, after=new)


def _list_block_differences(
    old: dict[str, object] | None, new: dict[str, object] | None, path: str
) -> list[FieldChange]:
    changes: list[FieldChange] = []
    for name in {**(old or {}), **(new or {})}:
        inner = f"{path}.{name}".removeprefix("spec.template.spec.")
        own = _iter_differences(get(old, name), get(new, name), inner)
        label = get(new, "name") if name == "value" else name if path == "data" else ""
        changes += map(_hide, own) if is_password_name(label) else own
    if len(changes) > MAX_ADDED_VALUES and None in (old, new):
        return [FieldChange(path, verb=ADDED if new else REMOVED, before=old, after=new)]
    return changes


def _build_change(path: str, value: object) -> FieldChange:
    if value is None:
        return FieldChange(path, verb=REMOVED)
    if isinstance(value, bool):
        return FieldChange(path, str(value).lower())
    if isinstance(value, str | int) and len(str(value)) <= MAX_VALUE_LENGTH:
        return FieldChange(path, str(mask_passwords(value)))
    return FieldChange(path)


def _is_word_list(value: object) -> TypeGuard[list[str]]:
    return isinstance(value, list) and len(value) > 1 and all(type(one) is str for one in value)


def _is_condition_list(value: object) -> TypeGuard[list[Obj] | None]:
    return value is None or (
        isinstance(value, list)
        and all(isinstance(one, dict) and isinstance(one.get("type"), str) for one in value)
    )


def _iter_condition_differences(old: list[Obj], new: list[Obj]) -> Iterator[FieldChange]:
    """Match conditions by type, because their order changes. A new status comes first."""
    before, after = ({one["type"]: one for one in rows} for rows in (old, new))
    details: list[FieldChange] = []
    for name in {**before, **after}:
        path, status = f"status.conditions[{name}]", get(after, name, "status")
        if status != get(before, name, "status"):
            yield _build_change(path, status)
        else:
            details += _iter_differences(before.get(name), after.get(name), path)
    yield from details
