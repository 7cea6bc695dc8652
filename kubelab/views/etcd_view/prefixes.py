"""Show what is in etcd: the prefixes of its keys, and the number of keys with each."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable
from math import ceil
from typing import TypedDict

from kubelab.views.core.drawing.diagram import draw_label, draw_panel
from kubelab.views.core.drawing.evidence import Fact, cite_key, constant
from kubelab.views.core.drawing.fonts import clip_text, measure_text
from kubelab.views.core.drawing.picture import GROUND, HEIGHT, Picture, draw_rect, draw_text
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.frames.words import plural
from kubelab.views.core.inspection.etcd_journal import REGISTRY, Journal

PADDING, ROW_HEIGHT, MIN_COLUMN_WIDTH, COUNT_WIDTH = 12, 22, 250, 44


class Prefix(TypedDict):
    name: str
    count: Fact


class Contents(TypedDict):
    """All keys of a revision. The `prefixes` do not overlap, so their counts add up to `total`."""

    total: Fact
    prefixes: list[Prefix]


def _get_prefix(journal: Journal, key: str) -> str:
    """Return the prefix of a key's kind, or else its first folder, or else the key itself."""
    if kind := journal.find_kind(key):
        return journal.find_key(kind, "")
    end = key.find("/", len(REGISTRY) if key.startswith(REGISTRY) else 1)
    return key[: end + 1] or key


def count_keys(journal: Journal, keys: Iterable[str], revision: int) -> Contents:
    """Count keys by their prefixes, in the order in which etcd sorts them."""
    ordered, prefixes = sorted(keys), list[Prefix]()
    start = 0
    while start < len(ordered):
        name = _get_prefix(journal, ordered[start])
        if prefixes and prefixes[-1]["name"].startswith(name):
            # A folder that is shared with a kind of its own would count those keys again.
            name = ordered[start]
        end = bisect_left(ordered, True, start, key=lambda key: not key.startswith(name))
        prefixes.append(Prefix(name=name, count=cite_key(name, revision, end - start, "count")))
        start = end
    return Contents(total=cite_key("", revision, len(ordered), "count"), prefixes=prefixes)


def add_contents(picture: Picture, contents: Contents, top: float) -> None:
    """Draw the prefixes in columns, each with a bar for its share. A click opens one."""
    prefixes, width, height = contents["prefixes"], picture.width, HEIGHT - top
    picture.put("panel", 0, top, width, height, draw_panel(width, height), layer=GROUND)
    needed = ceil(len(prefixes) / ((height - PADDING) // ROW_HEIGHT))
    columns = max(min(max(needed, 2), int(width // MIN_COLUMN_WIDTH)), 1)
    w, rows = (width - PADDING) / columns - PADDING, ceil(len(prefixes) / columns)
    most = max((one["count"]["value"] for one in prefixes), default=1)

    def add_row(row: int, y: float) -> None:
        for column, prefix in enumerate(prefixes[row::rows]):
            name, count = prefix["name"], prefix["count"]
            body = draw_rect(0, 1, w, ROW_HEIGHT - 2, radius=3, fill="paper")
            share = max(w * count["value"] / most, 2)
            body += draw_rect(0, 1, share, ROW_HEIGHT - 2, radius=3, fill="tint-etcd")
            root = REGISTRY if name.startswith(REGISTRY) else ""
            x = 6 + measure_text(root, 12)
            rest = clip_text(name.removeprefix(root), w - x - COUNT_WIDTH + 10, 12)
            body += draw_text(6, 15, root, size=12, fill="muted") if root else ""
            body += draw_text(x, 15, rest, size=12, fill="deep-api")
            number = str(count["value"])
            body += draw_label(w - 6, 15, number, COUNT_WIDTH, size=12, bold=True, anchor="end")
            picture.put(
                f"prefix/{name}",
                PADDING + column * (w + PADDING),
                y,
                w,
                ROW_HEIGHT,
                body,
                kind="folder",
                name=name,
                label=f"{name}: {plural(count['value'], 'key')}",
                facts=(count, constant(name)),
            )

    box = PADDING, top + 8, width - 2 * PADDING, height - PADDING
    add_scrolling_list(picture, "prefixes", box, count=rows, row_height=ROW_HEIGHT, add_row=add_row)
