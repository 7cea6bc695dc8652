"""Fit the columns and rows of a history into the picture."""

from __future__ import annotations

from collections.abc import Collection
from itertools import accumulate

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


class Grid:
    """The layout of a history.

    Attributes:
        spans: The left edge and the width of each visible column, by its index.
        cells: The visible cells of each row, from left to right.
        pitch: The distance between two rows.
    """

    def __init__(self, history: History, width: float, subject: str, *, has_watch: bool) -> None:
        self.history, self.width, self.is_stacked = history, width, width < STACK_BELOW
        self.top = 52 if self.is_stacked else 27
        self.left = max(width * 0.24, 112)
        # Even a phone has room for a write and its cause.
        self.widest = min((width - self.left) // 2 - PAGER_WIDTH, MAX_COLUMN_WIDTH)
        widths = self._measure_columns()
        if history["by_writer"] and not self.is_stacked:
            # The names give up some of their room, if another writer then fits.
            pagers = [PAGER_WIDTH * (at + 1 < len(widths)) for at in range(len(widths))]
            rests = (width - used - pagers[at] - 1 for at, used in enumerate(accumulate(widths)))
            self.left = min([self.left, *(one for one in rests if one >= MIN_NAME_WIDTH)])
        self.spans = self._place_columns(widths)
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

    def _place_columns(self, widths: list[float]) -> dict[int, tuple[float, float]]:
        history = self.history
        if not widths:
            return {}
        first, room = history["first"], self.width - self.left

        def fits(start: int, end: int) -> bool:
            return self._measure_rest(widths, range(start, end)) >= 0

        end = history["last"] - first + 1
        start = next((at for at in range(end) if fits(at, end)), end - 1)
        end = next((at for at in range(len(widths), end, -1) if fits(start, at)), end)
        shown = list(range(start, end))
        chain = {history["cells"][at]["column"] for arrow in history["arrows"] for at in arrow}
        if history["by_writer"] and not history["is_paged"] and not chain.issubset(shown):
            shown = self._fit_chain(widths, {*chain, history["last"]})
        wanted = {at: max(room / USUAL_COLUMNS - widths[at], 0) for at in shown}
        share = min(max(self._measure_rest(widths, shown), 0) / (sum(wanted.values()) or 1), 1)
        widths = [widths[at] + more * share for at, more in wanted.items()]
        edges = accumulate(widths, initial=self.left + PAGER_WIDTH * (first + shown[0] > 0))
        return dict(zip(shown, zip(edges, widths, strict=False), strict=True))

    def _measure_rest(self, widths: list[float], shown: Collection[int]) -> float:
        """Return the room that some columns and their pagers leave."""
        before = self.history["first"] + min(shown)
        pagers = (before > 0) + (before + len(shown) < self.history["total"])
        return self.width - self.left - sum(widths[at] for at in shown) - pagers * PAGER_WIDTH

    def _fit_chain(self, widths: list[float], chain: set[int]) -> list[int]:
        """Leave out writers that the arrows pass by, and then the ends of the chain if need be."""
        while len(chain) > 1 and self._measure_rest(widths, chain) < 0:
            chain = chain - {max(chain) if max(chain) > self.history["last"] else min(chain)}
        for at in range(min(chain), max(chain)):
            if self._measure_rest(widths, {*chain, at}) >= 0:
                chain = {*chain, at}
        return sorted(chain)

    def _reveal(self, name: str) -> int:
        """Return the row to scroll to. The rows of visible revisions move up if they must."""
        size = count_visible_rows(len(self.rows), self.pitch, self.height)
        needed = {name, *self.cells}
        if not self.history["by_writer"] and any(row["name"] in needed for row in self.rows[size:]):
            self.rows = sorted(self.rows, key=lambda row: row["name"] not in needed)
        cells, arrows = self.history["cells"], self.history["arrows"]
        effects = {cells[effect]["row"] for _, effect in arrows}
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
