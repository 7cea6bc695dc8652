"""Keep each card in its place while a story goes on.

The order is that of the story's beginning, and new objects follow as they are created. An object
that is deleted keeps its card, and one that loses its owner stays beside that owner's card.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from kubelab.api.objects import Obj, controller_of, uid_of
from kubelab.explain.past import split_name
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.views.owners_view.tree import Row


def get_card_key(kind: str, name: str) -> str:
    return f"svc/{name}" if kind == "Service" else f"own/{kind}/{name}"


def add_places(objects: Iterable[tuple[Row, Obj]], originals: Iterable[Obj]) -> None:
    """Give each row its `home`, which is the card that it follows, and its `place` there.

    Args:
        objects: Each row that can be drawn, with its object.
        originals: The objects as they were when the story began.
    """
    pairs, first = list(objects), {identify(obj): obj for obj in originals}
    keys = {uid_of(obj): get_card_key(row["kind"], row["name"]) for row, obj in pairs}
    # An owner that was deleted and created again has another UID, but the same card.
    homes = {uid_of(obj): get_card_key(*subject) for subject, obj in first.items()}
    owners = set(map(_get_owner_uid, first.values()))
    for row, obj in pairs:
        subject = Subject(row["kind"], row["name"])
        original = first.get(subject)
        owner = keys.get(_get_owner_uid(obj), "")
        row["home"] = owner or (homes.get(_get_owner_uid(original), "") if original else "")
        row["is_linked"] = bool(owner)
        is_pod = row["kind"] == "Pod"
        if original is None:
            row["place"] = [1, str(obj["metadata"].get("creationTimestamp")), is_pod]
        else:
            # Old, empty ReplicaSets follow the active one, and single pods follow the workloads.
            row["place"] = [0, uid_of(original) not in owners, is_pod]


def identify(obj: Obj) -> Subject:
    """Return an object's kind and its name in a row, which always has a slash."""
    metadata = obj["metadata"]
    return Subject(obj["kind"], f"{metadata.get('namespace', '')}/{metadata['name']}")


def _get_owner_uid(obj: Obj) -> str:
    owner = controller_of(obj)
    return str(owner.get("uid")) if owner else ""


def arrange(rows: Iterable[Row]) -> list[Row]:
    """Return copies of some rows, nested and sorted as they are drawn."""
    cards = {get_card_key(row["kind"], row["name"]): {**row, "children": []} for row in rows}
    roots: list[Row] = []
    for card in sorted(cards.values(), key=_rank):
        home = cards.get(card["home"])
        (home["children"] if home else roots).append(card)
    return sorted(roots, key=lambda row: not row["hit"])


def _rank(row: Row) -> tuple[object, ...]:
    namespace, name = split_name(row["name"])
    return row["place"], namespace, get_natural_sort_key(name)
