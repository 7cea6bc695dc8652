"""Fold keys of the same kind into one row, until a story fits into the picture."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from kubelab.sim.interface.plurals import pluralize
from kubelab.views.core.drawing.marks import GONE, NEW
from kubelab.views.core.inspection.etcd_journal import Journal

MAX_ROWS = 8
# An open fold lists this many keys, and has another fold for the rest.
MAX_MEMBERS = 40


class Group(NamedTuple):
    """The keys of one row. A fold has a `title`, and no keys of its own while it is open."""

    name: str
    keys: list[str]
    title: str = ""


def fold_keys(
    journal: Journal, marks: Mapping[str, str], subjects: Collection[str], opened: Collection[str]
) -> list[Group]:
    """Return the rows for some keys, given their marks. The subjects keep their own rows."""
    siblings: dict[tuple[str, str], list[str]] = {}
    kinds = {key: (journal.find_kind(key) or "key", mark) for key, mark in marks.items()}
    for key, kind in kinds.items():
        if key not in subjects:
            siblings.setdefault(kind, []).append(key)
    excess, folded = len(marks) - MAX_ROWS, set()
    for kind, keys in sorted(siblings.items(), key=lambda item: len(item[1]))[::-1]:
        if excess > 0 and keys[1:]:
            excess -= len(keys) - 1
            folded.add(kind)
    rows: list[Group] = []
    for key, kind in kinds.items():
        if kind not in folded:
            rows.append(Group(key, [key]))
        elif key == siblings[kind][0]:
            noun, mark = kind
            adjective = {NEW: "new ", GONE: "deleted "}.get(mark, "")
            for subject in sorted(one for one in subjects if kinds.get(one) == kind):
                rows.append(Group(subject, [subject]))
                adjective = "more "
            name = f"{mark} {noun}"
            rows += _iter_fold(name, adjective, pluralize(noun), siblings[kind], opened)
    return rows


def _iter_fold(
    name: str, adjective: str, noun: str, keys: list[str], opened: Collection[str]
) -> Iterator[Group]:
    yield Group(name, [] if name in opened else keys, f"{len(keys)} {adjective}{noun}")
    if name in opened:
        count = MAX_MEMBERS + (len(keys) == MAX_MEMBERS + 1)
        yield from (Group(key, [key]) for key in keys[:count])
        if rest := keys[count:]:
            yield from _iter_fold(f"{name}+", "more ", noun, rest, opened)
