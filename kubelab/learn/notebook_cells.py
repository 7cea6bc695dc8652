"""Find the running cell in its notebook file, in order to name the cells that it depends on.

A kernel receives one cell at a time, and not every front end tells it the notebook's name. The
notebook is therefore the file in the working directory that has most of the cells run so far.
"""

from __future__ import annotations

import json
import re
from collections import deque
from collections.abc import Callable
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

MAX_NOTEBOOKS = 100
MAX_FILE_BYTES = 20_000_000
HEADING = re.compile(r"^#{1,3} +(.+)", re.M)
CODE_BLOCK = re.compile(r"^```.*?^```", re.M | re.S)


class Cell(NamedTuple):
    """A code cell, and the heading above it."""

    source: str
    id: str = ""
    heading: str = ""

    def describe(self) -> str:
        """Say where a reader finds the cell."""
        place = f" under “{self.heading}”" if self.heading else ""
        return f"the cell{place} that begins with `{self.source.splitlines()[0]}`"


_recent: deque[Cell] = deque(maxlen=20)


def record_running_cell(source: str, id: str = "") -> None:
    _recent.append(Cell(source.strip(), id))


def get_running_source() -> str:
    return _recent[-1].source if _recent else ""


def find_cells_above(matches: Callable[[str], object]) -> list[Cell]:
    """Return the nearest cell whose source matches, above each copy of the running cell.

    An edited cell is recognized by its ID, if the front end sends one. A cell that the learner has
    just added is not in the file, so nothing is above it.
    """
    cells, found, nearest = read_current_notebook(), [], None
    for cell in cells:
        running = _recent[-1]
        is_running = cell.id == running.id if running.id else cell.source == running.source
        if is_running and nearest:
            found.append(nearest)
        if matches(cell.source):
            nearest = cell
    return found


def find_cell(matches: Callable[[str], object]) -> Cell | None:
    """Return the nearest matching cell above the running one, or else the notebook's first."""
    others = (
        cell
        for cell in read_current_notebook()
        if matches(cell.source) and cell.source != _recent[-1].source
    )
    return next(iter(find_cells_above(matches) or others), None)


def find_definition(name: str) -> Cell | None:
    """Return the cell that assigns, defines or imports a global variable."""
    word = rf"\b{re.escape(name)}\b"
    forms = (
        rf"(\w+, )*{word}(, \w+)* = ",
        rf"(def|class) {word}",
        rf"(from \S+ )?import (\([^)]*|.*){word}",
    )
    return find_cell(re.compile(f"^({'|'.join(forms)})", re.M).search)


def read_current_notebook() -> tuple[Cell, ...]:
    """Return the code cells of the running notebook, or none if it cannot be found."""
    sources = {cell.source for cell in _recent if cell.source}
    best: tuple[Cell, ...] = ()
    most = 0
    try:
        for path in sorted(Path.cwd().glob("*.ipynb"))[:MAX_NOTEBOOKS] if sources else ():
            cells = _read_cells(path)
            if (count := len(sources & {cell.source for cell in cells})) > most:
                best, most = cells, count
    except OSError:
        return ()
    return best


# A file is read once, so the cells that a learner adds do not become a part of the lesson.
@lru_cache(maxsize=MAX_NOTEBOOKS)
def _read_cells(path: Path) -> tuple[Cell, ...]:
    cells, heading = [], ""
    try:
        if not path.is_file() or path.stat().st_size > MAX_FILE_BYTES:
            return ()
        for cell in json.loads(path.read_bytes())["cells"]:
            source = "".join(cell["source"]).strip()
            if cell["cell_type"] == "markdown":
                heading = [heading, *HEADING.findall(CODE_BLOCK.sub("", source))][-1].strip()
            elif cell["cell_type"] == "code" and source:
                cells.append(Cell(source, cell.get("id", ""), heading))
    except (OSError, ValueError, LookupError, TypeError, RecursionError):
        return ()
    return tuple(cells)
