"""Add attributes to a released named tuple without changing its length, as `os.stat_result` does.

Programs that unpack the tuple, or write it as JSON or as a row of a table, keep working.
"""

from __future__ import annotations

from typing import NamedTuple, TypeVar, cast

_Self = TypeVar("_Self", bound="ExtendedTuple")


class ExtendedTuple:
    """A base class to list before the named tuple.

    The subclass declares each extra attribute with a default, and `_replace` sets it. Like any
    tuple, an instance is compared and hashed by its items alone.
    """

    def _replace(self: _Self, **changes: object) -> _Self:
        fields = cast(NamedTuple, self)._fields
        items = [changes.pop(name, getattr(self, name)) for name in fields]
        if unknown := [name for name in changes if not hasattr(self, name)]:
            raise ValueError(f"Got unexpected field names: {unknown}")
        copy = type(self)(*items)
        vars(copy).update(vars(self), **changes)
        return copy

    __replace__ = _replace
