"""Compare two versions of an object, field by field."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple


class FieldDifference(NamedTuple):
    """The innermost field in which two values differ. None stands for an absent value."""

    names: tuple[str, ...]
    old: object
    new: object

    @property
    def path(self) -> str:
        return ".".join(self.names)


def iter_differences(
    old: object, new: object, names: tuple[str, ...] = (), *, pairs_items: bool = False
) -> Iterator[FieldDifference]:
    """Yield the fields in which two values differ, in the order of the old one's fields.

    A list is one field. With `pairs_items`, lists of equal length are compared item by item.
    """
    if old == new:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for name in {**old, **new}:
            inner = (*names, str(name))
            yield from iter_differences(
                old.get(name), new.get(name), inner, pairs_items=pairs_items
            )
    elif pairs_items and isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for before, after in zip(old, new, strict=True):
            yield from iter_differences(before, after, names, pairs_items=True)
    else:
        yield FieldDifference(names, old, new)
