"""Compare two versions of a key, and find the place of each field in the object's YAML."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple, TypedDict

from kubelab.explain.readers.stored_fields import (
    BOOKKEEPING,
    IDENTITY_FIELDS,
    Change,
    align_items,
    decode_value,
    name_item,
)
from kubelab.views.core.drawing.evidence import Fact, cite_key

MAX_FIELDS = 12
# Among all the fields of an object, these say the most about it.
DEFINING_FIELDS = ("spec.replicas", "spec.schedule", "].image", "].port")
ROUTINE_FIELDS = (
    *BOOKKEEPING,
    "creationTimestamp",
    "timeAdded",
    ".uid",
    "last-applied-configuration",
)
ADDED, REMOVED = "+", "−"


class Version(NamedTuple):
    """A key's record at a revision, which is None if the key did not exist."""

    record: object
    revision: int


class Level(TypedDict):
    """A field or a list item on the way to a value, such as `spec:` or `- name: web`."""

    path: str
    indent: int
    text: str
    sign: str


class Field(TypedDict):
    """A field that differs. `order` is its position in the document."""

    path: str
    old: str
    new: str
    facts: list[Fact]
    levels: list[Level]
    order: int
    # Whether the value is a string inside an object, which YAML may have to quote.
    is_string: bool


def rank_changes(changes: Sequence[Change], *, is_whole: bool) -> list[Change]:
    """Order changes for a reader. `is_whole` says that they are all the fields of an object."""

    def rank(change: Change) -> tuple[bool, ...]:
        path = change.path
        is_aside = path.startswith(("metadata.", "status.") if is_whole else "metadata.annotations")
        is_defining = is_whole and path.endswith(DEFINING_FIELDS)
        is_report = path.startswith("status.conditions") and not path.endswith("[Ready].status")
        return path.endswith(ROUTINE_FIELDS), is_report, is_aside, not is_defining

    kept = (one for one in changes if not (is_whole and one.path in IDENTITY_FIELDS))
    return sorted(kept, key=rank)


def describe_fields(key: str, old: Version, new: Version, changes: Sequence[Change]) -> list[Field]:
    """Describe the first few of the changes between two versions."""
    shown = changes[:MAX_FIELDS]
    values = decode_value(old.record), decode_value(new.record)
    leaves = enumerate(_iter_leaves(*values, [], [change.path for change in shown]))
    places = {levels[-1]["path"]: (at, levels, is_string) for at, (levels, is_string) in leaves}
    fields = []
    for path, before, after in shown:
        plain = Level(path=path, indent=0, text="value:", sign="")
        order, levels, is_string = places.get(path, (0, [plain], False))
        facts = [
            cite_key(key, version.revision, text, "value", path)
            for version, text in ((old, before), (new, after))
            # The place of a removed or an added item can belong to another one in that version.
            if version.record and (text or "[" not in path)
        ]
        fields.append(
            Field(
                path=path,
                old=before,
                new=after,
                facts=facts,
                levels=levels,
                order=order,
                is_string=is_string,
            )
        )
    return fields


def _iter_leaves(
    old: object, new: object, levels: list[Level], wanted: Collection[str]
) -> Iterator[tuple[list[Level], bool]]:
    """Yield the levels of each wanted value in either version, and whether it is a string."""
    path, indent = (levels[-1]["path"], levels[-1]["indent"] + 2) if levels else ("", 0)
    if levels and path in wanted:
        yield levels, isinstance(old if new is None else new, str)
    if isinstance(old, list) and isinstance(new, list):
        old, new = align_items(old, new)
    before, after = _list_children(old, path), _list_children(new, path)
    for child, (text, _) in (before | after).items():
        if inside := [one for one in wanted if one.startswith(child)]:
            first, second = (side.get(child, ("", None))[1] for side in (before, after))
            sign = ADDED if first is None else REMOVED if second is None else ""
            # Like kubectl, align the items of a list with its name.
            is_aligned = is_item(text) and bool(levels) and not is_item(levels[-1]["text"])
            level = Level(path=child, indent=indent - 2 * is_aligned, text=text, sign=sign)
            yield from _iter_leaves(first, second, [*levels, level], inside)


def is_item(text: str) -> bool:
    """Check whether a level's text begins a list item."""
    return text == "-" or text.startswith("- ")


def _list_children(value: object, path: str) -> dict[str, tuple[str, object]]:
    if isinstance(value, dict):
        prefix = path and f"{path}."
        return {f"{prefix}{name}": (f"{name}:", item) for name, item in value.items()}
    items = enumerate(value if isinstance(value, list) else ())
    return {
        f"{path}[{name_item(item) or at}]": (_introduce(item), item)
        for at, item in items
        if item is not None
    }


def _introduce(item: object) -> str:
    """Return the line that tells a list item from the others."""
    name = name_item(item)
    if not name or not isinstance(item, dict):
        return "-"
    field = next((one for one in ("type", "name") if item.get(one) == name), "")
    text = name if isinstance(name, str) else json.dumps(name)
    return f"- {field}: {text}" if field else f"- # {text}"
