"""Choose the items for a session by the exam's domain weights."""

from __future__ import annotations

from kubelab.learn.packs import packs
from kubelab.learn.packs.items import QUESTION, Domain, Item, Pack
from kubelab.learn.packs.playing import helm
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.sim.rng import Rng

# These exams consist only of hands-on tasks.
HANDS_ON_EXAMS = ("cka", "ckad")


def select_items(
    pack: Pack,
    seed: int,
    minutes: int = 0,
    domain: str = "",
    *,
    exam: bool = False,
    prefers_unsolved: bool = False,
) -> list[tuple[Pack, str]]:
    """Return a pack's items in the order to attempt them, limited to `minutes` if given.

    A pack that defines its own order is a lesson and keeps that order. Otherwise, items that need
    Helm are left out where it cannot run. Unsolved items come first in plain practice. With
    `minutes` or `exam`, they do so only with `prefers_unsolved`, because an interrupted exam must
    come back with the same tasks. Raises NotFoundError if no item has the given domain.
    """
    if pack.order and not minutes and not domain:
        return [(pack, name) for name in pack.order]
    chance = Rng(seed, "practice/drawn")
    areas: dict[str, list[Item]] = {}
    for name in pack.files:
        item = packs.load_item(pack, name, seed)
        if (exam or minutes) and item.kind == QUESTION and item.exam in HANDS_ON_EXAMS:
            continue
        if item.needs_helm and helm.explain_unavailable():
            continue
        areas.setdefault(item.area, []).append(item)
    if domain:
        wanted = domain.rpartition("/")[2]
        if wanted not in areas:
            known = ", ".join(sorted(filter(None, areas)))
            raise packs.NotFoundError(
                f"{pack.name} has no domain {domain!r}; its domains are: {known}"
            )
        areas = {wanted: areas[wanted]}
    is_fixed = (minutes or exam) and not prefers_unsolved
    progress = {} if is_fixed else get_progress_store().entries
    for items in areas.values():
        order = {item.id: chance.random() for item in items}
        items.sort(
            key=lambda item: (
                bool(progress.get(item.id, {}).get("passed")),
                order[item.id],
            )
        )
    return [
        (pack, item.id.rpartition("/")[2]) for item in _interleave(areas, pack.domains, minutes)
    ]


def _interleave(
    areas: dict[str, list[Item]], domains: dict[str, Domain], minutes: int
) -> list[Item]:
    """Interleave domains, always picking the one with the least time relative to its weight."""
    used = dict.fromkeys(areas, 0)
    ordered: list[Item] = []
    while any(areas.values()):
        open_ = [area for area, items in areas.items() if items]
        area = min(
            open_,
            key=lambda one: (
                used[one] / domains.get(one, Domain()).weight,
                -domains.get(one, Domain()).weight,
                one,
            ),
        )
        item = areas[area].pop(0)
        if minutes and ordered and sum(one.minutes for one in ordered) + item.minutes > minutes:
            break
        used[area] += item.minutes
        ordered.append(item)
    return ordered
