"""Place the boxes of an app in columns, so that its arrows lead from left to right.

An arrow that skips a column gets a lane in it, and so passes between the boxes.
"""

from __future__ import annotations

from collections.abc import Mapping
from itertools import pairwise
from statistics import fmean
from typing import NamedTuple

from kubelab.explain.checkup.graph.record import AppGraph, Arrow
from kubelab.sim.records.reasons import Subject

LANE_HEIGHT, MIN_ROW_GAP, MAX_ROW_GAP = 2, 5, 22
SORTING_ROUNDS = 3

# A box, or the lane of an arrow in one column.
type Slot = Subject | tuple[Subject, Subject, int]


class Columns(NamedTuple):
    """The slots of each column from the top, and those that each arrow passes from the left."""

    slots: list[list[Slot]]
    ways: dict[Arrow, list[Slot]]

    def measure(self, heights: Mapping[Subject, float], gap: float = MIN_ROW_GAP) -> float:
        return max((_measure_column(one, heights, gap) for one in self.slots), default=0)

    def place(self, heights: Mapping[Subject, float], height: float) -> dict[Slot, float]:
        """Return the middle of each slot, with every column centered in a height."""
        middles: dict[Slot, float] = {}
        for column in self.slots:
            free = height - _measure_column(column, heights, 0)
            gap = min(free / max(len(column) - 1, 1), MAX_ROW_GAP)
            y = (height - _measure_column(column, heights, gap)) / 2
            for slot in column:
                middles[slot] = y + _measure_slot(slot, heights) / 2
                y += _measure_slot(slot, heights) + gap
        return middles


def _measure_slot(slot: Slot, heights: Mapping[Subject, float]) -> float:
    return heights[slot] if isinstance(slot, Subject) else LANE_HEIGHT


def _measure_column(column: list[Slot], heights: Mapping[Subject, float], gap: float) -> float:
    return sum(_measure_slot(one, heights) + gap for one in column) - gap


def arrange(graph: AppGraph) -> Columns:
    """Arrange the boxes that have an arrow."""
    depths = _find_depths(graph)
    slots: list[list[Slot]] = [[] for _ in range(max(depths.values(), default=-1) + 1)]
    for box in graph.boxes:
        if box.subject in depths:
            slots[depths[box.subject]].append(box.subject)
    ways: dict[Arrow, list[Slot]] = {}
    for arrow in graph.arrows:
        left, right = sorted((arrow.source, arrow.target), key=depths.__getitem__)
        lanes = [(arrow.source, arrow.target, at) for at in range(depths[left] + 1, depths[right])]
        ways[arrow] = [left, *lanes, right]
        for lane in lanes:
            slots[lane[2]].append(lane)
    steps = [step for way in ways.values() for step in pairwise(way)]
    for _ in range(SORTING_ROUNDS):
        _sort_columns(slots[::-1], [step[::-1] for step in steps])
        _sort_columns(slots, steps)
    return Columns(slots, ways)


def _sort_columns(slots: list[list[Slot]], steps: list[tuple[Slot, Slot]]) -> None:
    """Move each slot toward the average place of its neighbors in the previous column."""
    for previous, column in pairwise(slots):
        places = {one: (at + 0.5) / len(previous) for at, one in enumerate(previous)}
        wanted = {
            slot: fmean([places[a] for a, b in steps if b == slot] or [(at + 0.5) / len(column)])
            for at, slot in enumerate(column)
        }
        column.sort(key=wanted.__getitem__)


def _find_depths(graph: AppGraph) -> dict[Subject, int]:
    """Return the column of each box. An arrow that closes a cycle leads back to the left."""
    targets: dict[Subject, list[Subject]] = {}
    for arrow in graph.arrows:
        targets.setdefault(arrow.source, []).append(arrow.target)
    called = {arrow.target for arrow in graph.arrows}
    seen: set[Subject] = set()
    order: list[Subject] = []

    def visit(subject: Subject) -> None:
        if subject not in seen:
            seen.add(subject)
            for target in targets.get(subject, ()):
                visit(target)
            order.insert(0, subject)

    for subject in sorted(targets, key=lambda one: one in called):
        visit(subject)
    depths = dict.fromkeys(order, 0)
    later = {
        one: [t for t in targets.get(one, ()) if t in order[at:]] for at, one in enumerate(order)
    }
    for subject in order:
        for target in later[subject]:
            depths[target] = max(depths[target], depths[subject] + 1)
    # A worker that has no caller stands next to what it calls.
    for subject in order:
        if subject not in called:
            depths[subject] = min(depths[one] for one in later[subject]) - 1
    first = min(depths.values(), default=0)
    return {subject: depth - first for subject, depth in depths.items()}
