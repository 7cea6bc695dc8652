"""Lists that scroll inside a picture, one row at a time.

The rows are ordinary pieces, so they can be selected, compared and cited. The page scrolls them
without asking the kernel. A static picture shows the rows that fit, and counts the others.
"""

from __future__ import annotations

from collections.abc import Callable
from math import ceil

from kubelab.views.core.drawing.picture import Picture, Scroll, draw_text

FOOTER_HEIGHT = 16
# A longer list is only sent in part, which keeps each update small.
MAX_ROWS = 100


def count_visible_rows(count: int, row_height: float, height: float) -> int:
    """Return how many of its rows a list shows at a time."""
    if count * row_height <= height:
        return count
    return max(int((height - FOOTER_HEIGHT) // row_height), 1)


def add_scrolling_list(
    picture: Picture,
    key: str,
    box: tuple[float, float, float, float],
    *,
    count: int,
    row_height: float,
    add_row: Callable[[int, float], object],
    reveal: int = 0,
    per_row: int = 1,
) -> range:
    """Draw `count` rows in a box (x, y, width, height), and return those that are visible at first.

    `add_row(index, y)` adds the pieces of one row to the picture. The row `reveal` is visible.
    With `per_row`, `count` is a number of items, and each row holds that many of them.
    """
    items, count = count, ceil(count / per_row)
    x, y, width, height = box
    fits = count * row_height <= height
    size = count_visible_rows(count, row_height, height)
    first = max(min(reveal + 1, count) - size, 0)
    visible = range(first, first + size)
    start = max(min(first - MAX_ROWS // 2, count - MAX_ROWS), 0)
    end = min(start + MAX_ROWS, count)
    for index in range(start, end):
        bottom = picture.height
        if not fits:
            picture.row_fields = {"row": (key, index), "passing": index not in visible}
        add_row(index, y + (index - first) * row_height)
        if not fits:
            picture.height, picture.row_fields = bottom, {}
    if not fits:
        shown = min(visible.stop * per_row, items) - first * per_row
        note = f"{items - shown} more not shown"
        footer = draw_text(width - 6, height - 4, note, size=11, fill="muted", anchor="end")
        scroll = Scroll(first, size, start, end, count, row_height, width, height, items, per_row)
        picture.add(key, x, y, footer, scroll=scroll)
        picture.height = max(picture.height, y + height)
    return visible
