"""Preserve an imported status until something actually changes.

The kubelet of an adopted node would report much the same as the real one did, but with different
details, because other versions and network plugins use other fields and conditions. It therefore
records its own initial status, and only later differences from that override the imported status.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Arr, Obj

# Fields that identify an item in a list.
KEY_FIELDS = ("type", "name", "ip")


def merge_with_imported(now: Any, first: Any, stood: Any) -> Any:
    """Return the current value `now`, using the imported `stood` wherever it still equals
    `first`.
    """
    if now == first:
        return stood
    if isinstance(now, Obj) and isinstance(first, Obj) and isinstance(stood, Obj):
        fields = {
            name: merge_with_imported(
                item, first.get(name), stood.get(name, item if name not in first else None)
            )
            for name, item in now.items()
        }
        return Obj({name: item for name, item in fields.items() if item is not None})
    if isinstance(now, Arr) and isinstance(first, Arr) and isinstance(stood, Arr):
        if any(isinstance(row, Obj) and not _get_key_field(row) for row in now):
            # Items with no identifying field, such as a node's images, can only be added.
            return Arr([*stood, *(row for row in now if row not in first and row not in stood)])
        return Arr(
            [
                merge_with_imported(
                    row, _find_matching(row, first), _find_matching(row, stood) or row
                )
                for row in now
            ]
        )
    return now


def _get_key_field(row: Obj) -> str:
    """Return the name of the field that identifies a list item."""
    return next((field for field in KEY_FIELDS if field in row), "")


def _find_matching(row: Any, rows: Arr) -> Any:
    """Return the item in `rows` with the same identity as `row`."""
    if not isinstance(row, Obj):
        return None
    name = _get_key_field(row)
    return next(
        (item for item in rows if isinstance(item, Obj) and item.get(name) == row[name]), None
    )
