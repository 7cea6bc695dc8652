"""Building blocks for defaulting functions. Each returns its input if nothing changes.

A field is unset if it is missing, null or an empty string. Zero and false count as set, except
where Go cannot distinguish them from an unset field (see `fill_zero`).

Upstream: the conditions in pkg/apis/*/*/defaults.go.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from kubelab.sim.tree import Arr, Obj


def fill_unset(obj: Any, defaults: Mapping[str, Any]) -> Obj:
    """Return the object with defaults for its unset fields."""
    out: dict[str, Any] | None = None
    for key, value in defaults.items():
        current = obj.get(key)
        if current is None:
            if value is None and key in obj:
                continue
        elif current != "" or value == "" or type(value) is not str:
            continue
        if out is None:
            out = dict(obj)
        out[key] = value
    return obj if out is None else Obj(out)


def fill_zero(obj: Any, defaults: Mapping[str, Any]) -> Any:
    """Return the object with defaults for its fields that are unset, zero or false."""
    missing = {key: value for key, value in defaults.items() if not obj.get(key)}
    return Obj({**obj, **missing}) if missing else obj


def set_field(obj: Any, key: str, value: Any) -> Any:
    """Return the object with a field set, or the same object if it already has that value."""
    if obj.get(key) is value and value is not None:
        return obj
    return Obj({**obj, key: value})


def map_field(obj: Any, key: str, change: Callable[[Any], Any]) -> Any:
    """Apply a function to a field, if the field is present."""
    current = obj.get(key)
    if current is None:
        return obj
    new = change(current)
    return obj if new is current else Obj({**obj, key: new})


def map_items(obj: Any, key: str, change: Callable[[Any], Any]) -> Any:
    """Apply a function to each item of a list field."""
    current = obj.get(key)
    if not current:
        return obj
    new = [change(item) for item in current]
    if all(updated is other for updated, other in zip(new, current, strict=True)):
        return obj
    return Obj({**obj, key: Arr(new)})


def apply_to_spec(change: Callable[[Any], Any]) -> Callable[[Obj], Obj]:
    """Return a function that changes an object's spec, if it has one."""
    return lambda obj: map_field(obj, "spec", change)
