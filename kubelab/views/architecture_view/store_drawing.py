"""Draw etcd on the map, as a drum with a scrolling list of objects."""

from __future__ import annotations

import re
from functools import lru_cache
from operator import itemgetter
from typing import NamedTuple

from kubelab.views.architecture_view import nodes
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Layout
from kubelab.views.architecture_view.store import Row
from kubelab.views.core.diagram import draw_heptagon, draw_label
from kubelab.views.core.evidence import constant
from kubelab.views.core.fonts import measure_text
from kubelab.views.core.picture import GROUND, Picture, draw_path, draw_rect, format_number
from kubelab.views.core.scrolling import FOOTER_HEIGHT, add_scrolling_list

ROW_HEIGHT, LID_HEIGHT = 16, 20


class RowLook(NamedTuple):
    """The fields of a row that affect its drawing, as a cache key."""

    kind: str
    title: str
    status: str
    tone: str
    depth: int
    highlighted: bool
    deleted: bool
    ready: bool
    folded: bool


_get_look = itemgetter(*RowLook._fields)


def draw_store(picture: Picture, layout: Layout, data: Frame) -> None:
    _draw_drum(picture, layout, data)
    store, rows = layout.boxes["store"], data["objects"]
    size = int((store.h - LID_HEIGHT - FOOTER_HEIGHT) // ROW_HEIGHT)

    def add_row(index: int, y: float) -> None:
        row = rows[index]
        indent = 3 + 8 * row["depth"]
        w = store.w - indent - 7
        picture.put(
            f"object/{row['kind']}/{row['name'] or index}",
            store.x + indent,
            y,
            w,
            ROW_HEIGHT,
            _draw_row(RowLook(*_get_look(row)), w),
            "object",
            kind=row["kind"] or "key",
            name=row["name"],
            state=row["status"],
            ring=row["highlighted"],
            label=f"{row['kind']} {row['title']}: {row['status']}".strip(),
            facts=(*row["facts"], constant(row["title"])),
        )

    height = size * ROW_HEIGHT + FOOTER_HEIGHT
    # With several members, the last line also shows the revision, so it cannot hold a row.
    if len(layout.replicas["etcd"]) != 1 and len(rows) == size + 1:
        height -= 1
    add_scrolling_list(
        picture,
        "objects",
        (store.x, store.y + LID_HEIGHT + 1, store.w - 2, height),
        count=len(rows),
        row_height=ROW_HEIGHT,
        add_row=add_row,
        reveal=_choose_row(rows, data["selection"], size),
        has_summary_rows=any(not row["name"] for row in rows),
    )


def _choose_row(rows: list[Row], selection: list[str], size: int) -> int:
    """Scroll to the subject of the step, or else to the selection, or to what is not ready."""
    ranks = [
        (not row["highlighted"], [row["kind"], row["name"]] != selection, row["ready"], index)
        for index, row in enumerate(rows)
    ]
    index = min(ranks)[-1] if ranks else 0
    # Also reveal what the object owns, unless that would move a row that is already visible.
    return index if index < size else index + size // 2


def _draw_drum(picture: Picture, layout: Layout, data: Frame) -> None:
    store, members = layout.boxes["store"], layout.replicas["etcd"]
    if len(members) == 1 and members[0] in data.get("unstarted", ()):
        nodes.add_component(picture, data, layout.boxes[members[0]], "etcd", "etcd")
        return
    is_stopped = all(name in data["stopped"] for name in members)
    w, h, n = store.w, store.h, format_number
    edge, dash = ("deep-alarm", "4 3") if is_stopped else ("deep-etcd", "")
    top = LID_HEIGHT // 2 if len(members) == 1 else LID_HEIGHT
    side = f"M0 {top}V{n(h - 3)}A{n(w / 2)} 3 0 0 0 {n(w)} {n(h - 3)}V{top}Z"
    body = draw_path(
        side, fill="paper" if is_stopped else "tint-etcd", stroke=edge, width=1, dash=dash
    )
    revision = data["last_write"]
    caption = f"revision {revision['value']}" if revision else "empty"
    facts = (revision,) if revision else ()
    if len(members) != 1:
        if measure_text(caption, 11, True) > w - 140:
            caption = caption.replace("revision", "rev")
        body += draw_label(6, h - 6, caption, w - 136, size=11, bold=True)
        picture.put("store", store.x, store.y, w, h, body, layer=GROUND, facts=facts)
        return
    box = layout.boxes[members[0]]
    active = nodes.is_acting(data, box) and not is_stopped
    arc = f"A{n(w / 2)} {top} 0 0 0"
    lid = f"M0 {top}{arc} {n(w)} {top}{arc} 0 {top}Z"
    body += draw_path(lid, fill="etcd" if active else "paper", stroke=edge, width=1, dash=dash)
    title = f"etcd · {'stopped' if is_stopped else caption}"
    ink = "on-etcd" if active else edge if is_stopped else "ink"
    body += draw_label(w / 2, 14.5, title, w - 60, bold=True, fill=ink, anchor="middle")
    nodes.add_box(
        picture,
        data,
        box,
        body,
        kind="component",
        name=box.key,
        state="stopped" if is_stopped else "running",
        actor="etcd",
        label=title,
        facts=facts,
    )


@lru_cache(maxsize=1024)
def _draw_row(row: RowLook, w: float) -> str:
    lit, x, status = row.highlighted, 6, row.status
    # The background makes the whole row clickable.
    fill, edge = ("paper", "deep-etcd") if lit else ("tint-etcd", "")
    body = draw_rect(0, 0.5, w, ROW_HEIGHT - 1, fill=fill, stroke=edge)
    if row.folded:
        body += draw_path("M2 4.5l4 3.5l-4 3.5z", fill="muted")
    if row.kind:
        style = "dashed" if row.deleted else "solid" if row.ready else "outline"
        body += draw_heptagon(14, 8.2, r=6, tone=row.tone, style=style)
        body += draw_label(23, 12, row.kind, 28, size=11, fill="muted")
        x = 49
    if measure_text(row.title, 11, True) + measure_text(status, 11) > w - x - 10:
        status = status.removesuffix(" ready") if " of " in status else status
    max_width = (w - x) * 0.58
    if measure_text(status, 11) > max_width:
        status = re.sub(r", ([\d,]+) restarts?$", " \N{MULTIPLICATION SIGN}\\1", status)
    status_width = min(measure_text(status, 11), max_width)
    room = w - x - status_width - 9
    title = nodes.format_pod_title(row.title, room) if row.kind == "Pod" else row.title
    bold = row.kind != "Service" and (lit or not row.depth)
    body += draw_label(
        x, 12, title, room, size=11, bold=bold, fill="muted" if row.deleted else "ink"
    )
    ink = "ink" if lit else "muted" if row.ready else "deep-alarm"
    return body + draw_label(w - 4, 12, status, status_width, size=11, fill=ink, anchor="end")
