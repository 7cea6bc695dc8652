"""Fit the columns and rows of a history into the picture."""

from __future__ import annotations

from collections.abc import Collection
from itertools import pairwise
from typing import NamedTuple

from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import STACK_BELOW
from kubelab.views.core.drawing.scrolling import count_visible_rows
from kubelab.views.core.inspection.etcd_journal import REGISTRY
from kubelab.views.etcd_view.folding import MAX_ROWS
from kubelab.views.etcd_view.history import Cell, Column, History

HEADER_HEIGHT, ROW_HEIGHT, WATCH_HEIGHT, PAGER_WIDTH = 29, 21, 34, 26
# The space between two pills, through which the arrows run.
GAP = 16
MIN_COLUMN_WIDTH, MAX_COLUMN_WIDTH, MIN_NAME_WIDTH = 68, 156, 150
# A Deployment with a Service has this many writers. Fewer columns are no wider than theirs.
USUAL_COLUMNS = 6
# A history with no more rows than this spreads them out, and leaves the rest to the panel.
FEW_ROWS, MAX_PITCH, MAX_PILL_HEIGHT = 4, 64, 34
RESULT_HEADING = "Last write"
# A chain of this many columns gives none of them up.
MIN_CHAIN = 4


def split_heading(column: Column) -> tuple[str, str]:
    """Return the two lines above a column."""
    writer, name = column["writer"], column["name"]
    if name:
        return name if name.isdecimal() else "rejected", writer.replace(" controller", " ctrl")
    first, _, last = writer.rpartition(" ")
    return (first, last) if first else (last, "")


def format_cell(cell: Cell) -> tuple[str, str]:
    """Return the words on a pill, and the count that follows them if it has several writes."""
    is_repeated = cell["count"] > 1 and cell["row"] == cell["key"]
    text = f"× {cell['text']}" if cell["change"] == "rejected" else cell["text"]
    return text, f" ×{cell['count']}" if is_repeated else ""


class Gap(NamedTuple):
    """Some adjacent columns that are left out, with the left edge and the width of their pager."""

    x: float
    width: float
    start: int
    end: int


class Grid:
    """The layout of a history.

    Attributes:
        spans: The left edge and the width of each visible column, by its index.
        gaps: The columns that are left out. The first can start before those that are described.
        cells: The visible cells of each row, from left to right.
        pitch: The distance between two rows.
    """

    def __init__(self, history: History, width: float, subject: str, *, has_watch: bool) -> None:
        self.history, self.width, self.is_stacked = history, width, width < STACK_BELOW
        self.top = 52 if self.is_stacked else 27
        self.left = max(width * 0.24, 112)
        # Even a phone has room for a write and its cause.
        self.is_chain = history["by_writer"] and not history["is_paged"]
        # A chain's columns get narrower by themselves if it needs a second pager.
        pagers = PAGER_WIDTH * (1 if self.is_chain else 2)
        self.widest = min((width - self.left - pagers) // 2, MAX_COLUMN_WIDTH)
        widths = self._measure_columns()
        self.spans: dict[int, tuple[float, float]] = {}
        self.gaps: list[Gap] = []
        if widths:
            self._place_columns(widths)
        self.cells: dict[str, list[Cell]] = {}
        for cell in history["cells"]:
            if cell["column"] in self.spans:
                self.cells.setdefault(cell["row"], []).append(cell)
        self.rows = history["rows"]
        self.height = (6 if self.is_stacked else MAX_ROWS) * ROW_HEIGHT - WATCH_HEIGHT * has_watch
        self.pitch: float = ROW_HEIGHT
        if history["most_rows"] <= FEW_ROWS:
            # The value of a plain key is short, so its panel needs no more room.
            has_objects = any(row["name"].startswith(REGISTRY) for row in self.rows)
            if has_objects or self.is_stacked:
                self.height = FEW_ROWS * ROW_HEIGHT + (4 if self.is_stacked or has_watch else 36)
            # A chain leaves room for its next rows, so that they do not move the others.
            count = FEW_ROWS if history["by_writer"] else max(len(self.rows), 1)
            self.pitch = min(self.height // count, MAX_PITCH)
        self.pill_height = min((self.pitch + 16) // 2, MAX_PILL_HEIGHT)
        self.rows_top = self.top + HEADER_HEIGHT
        self.bottom = self.rows_top + self.height + WATCH_HEIGHT * has_watch
        self.revealed = self._reveal(subject or history["reveal"])
        self.indexes = {row["name"]: at for at, row in enumerate(self.rows)}

    def _measure_columns(self) -> list[float]:
        widths = []
        for first, second in map(split_heading, self.history["columns"]):
            widths.append(max(measure_text(first, 12, True), measure_text(second, 12)) + 8)
        for cell in self.history["cells"]:
            text, count = format_cell(cell)
            needed = measure_text(text, 12, True) + measure_text(count, 12) + 12 + GAP
            widths[cell["column"]] = max(widths[cell["column"]], needed)
        return [min(max(one, MIN_COLUMN_WIDTH), self.widest) for one in widths]

    def _place_columns(self, widths: list[float]) -> None:
        history, is_chain = self.history, self.is_chain
        usual_left = self.left
        if history["by_writer"] and not self.is_stacked:
            # The names give up some of their room, if another column then fits.
            self.left = min(self.left, MIN_NAME_WIDTH)
        shown = self._fit_chain(widths) if is_chain else self._fit_page(widths)
        shown, extra = self._fit_results(widths, shown) if is_chain else (shown, 0)
        rest, gaps, end = self._measure_rest(widths, shown), self._list_gaps(shown), max(shown) + 1
        given = min(usual_left - self.left, max(rest - extra - 1, 0))
        self.left, rest = self.left + given, rest - extra - given
        usual = (self.width - self.left) / USUAL_COLUMNS
        wanted = {at: max(usual - widths[at], 0) for at in shown}
        share = min(max(rest, 0) / (sum(wanted.values()) or 1), 1)
        x = self.left
        for at in sorted([*shown, *gaps]):
            if at in gaps:
                self.gaps.append(Gap(x, PAGER_WIDTH + extra * (at == end), at, gaps[at]))
                x += self.gaps[-1].width
            else:
                self.spans[at] = x, widths[at] + wanted[at] * share
                x += self.spans[at][1]

    def _fit_results(
        self, widths: list[float], shown: Collection[int]
    ) -> tuple[Collection[int], float]:
        """Return the columns to show, and the room for the rows' results below the last pager."""
        history, end = self.history, max(shown) + 1
        choices = [shown] if end < len(widths) else []
        # The results are worth a column only if most of the story comes after it.
        if len(widths) - end >= len(shown) > MIN_CHAIN and end - 1 != history["last"]:
            choices.append(sorted(shown)[:-1])
        for columns in choices:
            names = {one["row"] for one in history["cells"] if one["column"] > max(columns)}
            texts = [one["result"] for one in history["rows"] if one["name"] in names]
            extra = max(measure_text(one, 12) for one in (RESULT_HEADING, *texts)) + 8 - PAGER_WIDTH
            if extra <= self._measure_rest(widths, columns):
                return columns, extra
        return shown, 0

    def _list_gaps(self, shown: Collection[int]) -> dict[int, int]:
        """Map the start of each run of columns that are left out to its end."""
        first, total = self.history["first"], self.history["total"]
        edges = pairwise([-first - 1, *sorted(shown), total - first])
        return {left + 1: right for left, right in edges if right > left + 1}

    def _measure_rest(self, widths: list[float], shown: Collection[int]) -> float:
        """Return the room that some columns and their pagers leave."""
        used = sum(widths[at] for at in shown) + len(self._list_gaps(shown)) * PAGER_WIDTH
        return self.width - self.left - used

    def _fit_page(self, widths: list[float]) -> Collection[int]:
        """Return adjacent columns, as many as possible of which precede the required one."""

        def fits(start: int, end: int) -> bool:
            return self._measure_rest(widths, range(start, end)) >= 0

        end = self.history["last"] - self.history["first"] + 1
        start = next((at for at in range(end) if fits(at, end)), end - 1)
        return range(
            start, next((at for at in range(len(widths), end, -1) if fits(start, at)), end)
        )

    def _fit_chain(self, widths: list[float]) -> Collection[int]:
        """Keep the current write and its chain, and then the columns that are nearest to it."""
        everything, last = range(len(widths)), self.history["last"]
        if self._measure_rest(widths, everything) >= 0:
            return everything
        shown = {last, *[at for at in self.history["wanted"] if at != last][:1]}
        # On a phone, the write and its nearest link get narrower to make room for more pagers.
        lack = min(self._measure_rest(widths, shown), 0) / len(shown)
        for at in sorted(shown):
            widths[at] += lack
        for columns in (self.history["wanted"], sorted(everything, key=lambda at: abs(at - last))):
            for at in columns:
                if at not in shown and self._measure_rest(widths, {*shown, at}) < 0:
                    break
                shown.add(at)
        return shown

    def _reveal(self, name: str) -> int:
        """Return the row to scroll to. The rows of visible revisions move up if they must."""
        size = count_visible_rows(len(self.rows), self.pitch, self.height)
        needed = {name, *self.cells}
        if not self.history["by_writer"] and any(row["name"] in needed for row in self.rows[size:]):
            self.rows = sorted(self.rows, key=lambda row: row["name"] not in needed)
        cells, arrows = self.history["cells"], self.history["arrows"]
        effects = {cells[at]["row"] for _, at in arrows if cells[at]["column"] in self.spans}
        last = max((at for at, row in enumerate(self.rows) if row["name"] in effects), default=0)
        for index, row in enumerate(self.rows):
            if row["name"] == name:
                # As much as possible of what a write led to is visible below it.
                lowest = index + size - 1
                return lowest if row["is_open"] else min(max(index, last), lowest)
        return 0

    def count_next_page(self) -> int:
        """Return how many of the following columns are sure to fit, so that paging skips none."""
        return max(int((self.width - self.left - 2 * PAGER_WIDTH) // self.widest), 1)

    def get_pill(self, cell: Cell) -> tuple[float, float]:
        """Return the left edge and the width of a cell's pill."""
        x, width = self.spans[cell["column"]]
        return x + GAP / 2, width - GAP
