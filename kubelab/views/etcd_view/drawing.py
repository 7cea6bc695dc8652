"""Draw etcd's history as a grid of keys by revisions, with the watchers' progress below it.

Each write is a dot in the color of the component that requested it. A key's line runs from its
creation to its deletion. A watcher's line is solid up to the first write that it has not seen.
"""

from __future__ import annotations

from typing import Any

from kubelab.views.core.diagram import (
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_meter,
    draw_paragraph,
    draw_pill,
    draw_verdict,
    get_deep_shade,
    get_text_color_on,
    get_tint,
    measure_pill,
)
from kubelab.views.core.evidence import constant
from kubelab.views.core.fonts import measure_text
from kubelab.views.core.palette import get_label
from kubelab.views.core.picture import (
    GROUND,
    HEIGHT,
    LINES,
    ROW_HEIGHT,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_path,
    draw_rect,
    draw_text,
)
from kubelab.views.core.scrolling import add_scrolling_list
from kubelab.views.core.words import plural
from kubelab.views.etcd_view.drawing_panel import add_panel
from kubelab.views.etcd_view.model import MAX_COLUMNS, MAX_ROWS

PICTURE_HEIGHT = HEIGHT - ROW_HEIGHT
TOP, KEY_HEIGHT, WATCHER_HEIGHT = 40, 19, 18
LEGEND_HEIGHT = 16
# The legend's name for each color. Any other writer appears under its own name.
WRITER_NAMES = {
    "api": "API server",
    "etcd": "etcd",
    "controllers": "controllers",
    "scheduler": "scheduler",
    "kubelet": "kubelet",
}
# The space to the left of the first column, for older history, and to the right of the last one.
LEFT_MARGIN, RIGHT_MARGIN = 20, 52
# The name of the button that goes back to earlier revisions.
EARLIER = "earlier"


class Grid:
    """The positions of the grid's columns."""

    def __init__(self, data: dict[str, Any], width: float) -> None:
        is_stacked = width < STACK_BELOW
        self.width = width if is_stacked else width - max(250, width * 0.3) - 10
        self.left = 130.0 if is_stacked else max(190.0, self.width * 0.33)
        self.right = self.width - RIGHT_MARGIN
        room = self.right - self.left - LEFT_MARGIN
        narrowest = measure_text(str(data["revision"]), 11, True) + 4
        count = max(min(int(room // max(narrowest, 24)), MAX_COLUMNS), 1)
        columns = [column for column in data["ribbon"] if column["verb"] != "compact"]
        self.columns, self.has_earlier = columns[-count:], data["earlier"] or len(columns) > count
        self.pitch = room / count
        self.xs = [
            self.left + LEFT_MARGIN + (n + 0.5) * self.pitch for n in range(len(self.columns))
        ]
        self.end = self.left + LEFT_MARGIN + max(len(self.columns), 1) * self.pitch
        self.bottom = (
            TOP
            + KEY_HEIGHT * (min(max(len(data["rows"]), 3), MAX_ROWS) if is_stacked else MAX_ROWS)
            + 2
        )
        current = data["current"]
        self.current = (
            current if current and not data["expiry"] else {"key": "", "event": 0, "revision": 0}
        )
        if read := data.get("read"):
            # Highlight the write that the read returns.
            writes = (c for c in self.columns if c["verb"] == "write" and not read["is_compacted"])
            self.current = {"key": read["key"], "event": 0, "revision": 0}
            for column in writes:
                if read["key"] in column["changes"] and column["revision"] <= read["revision"]:
                    self.current = {**column, "key": read["key"]}
        placed = zip(self.columns, self.xs, strict=True)
        edges = (x - self.pitch / 2 for column, x in placed if self.is_current(column))
        self.current_left = max(min(edges, default=self.right), self.left)

    def is_current(self, column: dict[str, Any]) -> bool:
        """Return whether a column is the one that the step is about."""
        current = self.current
        return (column["event"], column["revision"]) == (current["event"], current["revision"])

    def get_x_before(self, revision: int) -> float:
        """Return the boundary between the writes before a revision and the rest."""
        for column, x in zip(self.columns, self.xs, strict=True):
            if column["revision"] >= revision:
                return x - self.pitch / 2
        return self.end


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw a frame of the etcd view."""
    is_stacked = width < STACK_BELOW
    # A comparison has no watchers, which leaves room for its banner above the picture.
    total = PICTURE_HEIGHT - (2 * ROW_HEIGHT if data["since"] else 0)
    picture, grid = Picture(0 if is_stacked else total, width=width), Grid(data, width)
    _add_columns(picture, grid, data)
    rows = data["rows"]

    def add_row(index: int, y: float) -> None:
        (_add_folder if "folder" in rows[index] else _add_key)(picture, grid, data, rows[index], y)

    current = next((at for at, row in enumerate(rows) if row.get("key") == grid.current["key"]), 0)
    box = (0, TOP, grid.width, grid.bottom - TOP)
    add_scrolling_list(
        picture,
        "keys",
        box,
        count=len(rows),
        row_height=KEY_HEIGHT,
        add_row=add_row,
        reveal=current,
    )
    if not data["rows"]:
        body, height = draw_paragraph(
            0, 14, "There are no keys here yet.", grid.left - 8, fill="muted"
        )
        picture.put("empty", 4, TOP, grid.left, height, body)
    bottom = _add_legend(picture, grid, data, grid.bottom + 15)
    if not data["since"]:
        bottom = _add_watchers(picture, grid, data, bottom + 1)
    if is_stacked:
        add_panel(picture, data, 0, bottom + 10, width, PICTURE_HEIGHT)
    else:
        add_panel(picture, data, grid.width + 10, 0, width - grid.width - 10, total)
    return picture


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the step's messages are on their way."""
    if data["current"] is None or data["since"]:
        return None
    return {**data, "in_flight": True}


def _add_columns(picture: Picture, grid: Grid, data: dict[str, Any]) -> None:
    """Draw the headings, the compacted area and a clickable column for each revision."""
    body = draw_heading(4, 12, "Keys", 40) + draw_heading(grid.left, 12, "Revisions", 80)
    body += draw_label(44, 12, f"{data['count']} in all", grid.left - 50, size=11, fill="muted")
    if grid.width - grid.left > 300:
        body += draw_label(
            grid.width,
            12,
            "+ created  ~ updated  − deleted",
            210,
            size=11,
            fill="muted",
            anchor="end",
        )
    picture.put("headings", 0, 0, grid.width, 16, body, facts=(data["count_source"],))
    if prefix := data["prefix"]:
        parent = prefix[: prefix.rstrip("/").rfind("/") + 1]
        body = draw_label(4, 13, f"▾ {prefix}", grid.left - 10, size=11, mono=True, fill="muted")
        picture.put(
            "root",
            0,
            20,
            grid.left,
            18,
            body,
            kind="folder",
            name=parent or "/",
            label=f"up from {prefix}",
            facts=(constant(prefix),),
        )
    if compacted := data["compacted"]:
        w, h = grid.get_x_before(compacted["value"]) - grid.left, grid.bottom - 20
        words = f"compacted up to revision {compacted['value']}"
        body = draw_rect(0, 0, w, h, radius=4, fill="room") + draw_line(
            w, 0, w, h, stroke="edge", dash="3 3"
        )
        body += draw_label(0, h + 12, words, grid.width - grid.left, size=11, fill="muted")
        picture.put("compacted", grid.left, 20, w, h, body, layer=GROUND, facts=(compacted,))
    if read := data.get("read"):
        line = draw_line(0, 0, 0, grid.bottom - 20, stroke="api", width=2)
        picture.add("read", grid.get_x_before(read["revision"] + 1), 20, line, layer=LINES)
    revisions = [column["revision"] for column in grid.columns if column["verb"] == "write"]
    if not compacted and revisions and revisions[-1] - revisions[0] >= len(revisions):
        words = "Missing numbers are writes to hidden keys."
        body = draw_label(0, 12, words, grid.width, size=11, fill="muted", anchor="end")
        picture.put("gaps", grid.width, grid.bottom, 0, 14, body)
    if grid.has_earlier:
        body = draw_rect(0, 0, 16, 18, fill="soft") + draw_label(
            8, 13, "‹", 14, bold=True, anchor="middle"
        )
        picture.put(
            EARLIER,
            grid.left,
            21,
            16,
            18,
            body,
            kind="revision",
            name=EARLIER,
            label="earlier revisions",
        )
    for column, x in zip(grid.columns, grid.xs, strict=True):
        is_current, is_write = grid.is_current(column), column["verb"] == "write"
        w, h = grid.pitch - 1, grid.bottom - 20
        body = draw_rect(0, 0, w, h, radius=6, fill=get_tint("etcd"))
        if not is_current:
            # An invisible background makes the whole column clickable.
            body = body.replace("<rect", '<rect opacity="0"')
        ink = "ink" if is_current else "muted"
        words = str(column["revision"]) if is_write else "–"
        body += draw_text(w / 2, 14, words, size=11, bold=is_current, fill=ink, anchor="middle")
        name = str(column["revision"]) if is_write else f"event {column['event']}"
        is_compacted = bool(compacted) and column["revision"] < compacted["value"]
        picture.put(
            f"revision/{name}",
            x - w / 2,
            20,
            w,
            h,
            body,
            kind="revision",
            name=name,
            label=f"revision {name}" if is_write else "a write that was rejected",
            state="leaving" if is_compacted else "ready",
            actor=column["actor"],
            event=column["event"],
            layer=GROUND,
            facts=(column["source"],) if is_write else (),
        )


def _add_folder(
    picture: Picture, grid: Grid, data: dict[str, Any], row: dict[str, Any], y: float
) -> None:
    folder, count = row["folder"], row["count"]
    root = data["prefix"][: data["prefix"].rfind("/") + 1]
    name = folder.removeprefix(root) or folder
    words = f"▸ {name} ({plural(count['value'], 'key')})" if count else f"▾ {name}"
    if omitted := row.get("omitted"):
        words += f" (+{omitted['value']} more)"
    # A folder has no dots, so its name may extend into the grid, up to the current column.
    body = draw_label(12, 14, words, grid.current_left - 16, size=11, mono=True, fill="muted")
    facts = (constant(folder), *filter(None, (count, omitted)))
    key = f"{'folded' if count else 'folder'}/{folder}"
    picture.put(key, 0, y, grid.left, KEY_HEIGHT, body, kind="folder", name=folder, facts=facts)


def _add_key(
    picture: Picture, grid: Grid, data: dict[str, Any], row: dict[str, Any], y: float
) -> None:
    """Draw a key's name, its line, a dot for each write and the time that its lease has left."""
    key, middle = row["key"], KEY_HEIGHT / 2
    is_current = key == grid.current["key"]
    body = (
        draw_rect(1, 0, grid.width - 2, KEY_HEIGHT, radius=6, stroke=get_deep_shade("etcd"))
        if is_current
        else ""
    )
    is_written = any(key in column["changes"] for column in grid.columns)
    ink = "ink" if row["exists"] else "muted"
    body += draw_label(
        24, 14, row["name"], grid.left - 28, size=11, mono=True, bold=is_written, fill=ink
    )
    if "tone" in row:
        style = "solid" if row["exists"] else "dashed"
        body += draw_heptagon(14, middle, r=6, tone=row["tone"], style=style)
    facts = [constant(key)]
    if lease := row["lease"]:
        left, ttl = lease["left"]["value"], lease["ttl"]["value"]
        body += draw_label(
            grid.end + 5,
            11,
            f"{left:.0f} s",
            RIGHT_MARGIN - 8,
            size=11,
            fill=get_deep_shade("etcd"),
        )
        body += draw_meter(grid.end + 5, 13, RIGHT_MARGIN - 12, left / ttl, tone="etcd")
        facts += lease.values()
    picture.put(
        f"key/{key}", 0, y, grid.left, KEY_HEIGHT, body, kind="key", name=key, facts=tuple(facts)
    )
    writes = [(c, x) for c, x in zip(grid.columns, grid.xs, strict=True) if key in c["changes"]]
    lifeline, end = "", grid.end if row["exists"] else None
    for column, x in reversed(writes):
        change = column["changes"][key]["value"]
        if change == "create" and end is not None:
            lifeline, end = lifeline + draw_line(x, middle, end, middle, stroke="edge"), None
        elif change == "delete" and end is None:
            end = x
    if end is not None:
        lifeline += draw_line(grid.left, middle, end, middle, stroke="edge" if writes else "rule")
    picture.put(f"line/{key}", 0, y, grid.end, KEY_HEIGHT, lifeline, layer=LINES)
    for column, x in writes:
        if not (data["in_flight"] and column["event"] == data["focus"]):
            _add_dot(picture, column, key, x, y + middle, 9 if grid.is_current(column) else 7)


def _add_dot(
    picture: Picture, column: dict[str, Any], key: str, x: float, y: float, r: float
) -> None:
    change, tone = column["changes"][key], column["actor"]
    if column["verb"] == "write":
        body = draw_rect(
            -r, -r, 2 * r, 2 * r, radius=r, fill=tone, stroke=get_deep_shade(tone), width=1
        )
        shape = {"create": "M-4 0H4M0 -4V4", "delete": "M-4 0H4"}.get(
            change["value"], "M-4 1Q-2 -3 0 0T4 -1"
        )
        body += draw_path(shape, stroke=get_text_color_on(tone), width=1.6)
        name = str(column["revision"])
    else:
        body, name = draw_verdict(0, 0, passed=False, r=r), f"event {column['event']}"
    picture.add(
        f"write/{name}/{key}",
        x,
        y,
        body,
        kind="column",
        name=name,
        label=(
            f"{key}: {change['value'] if column['verb'] == 'write' else 'rejected'} by "
            f"{column['who']}"
        ),
        actor=tone,
        event=column["event"],
        facts=(change, *(column["messages"][0][:1] if column["messages"] else ())),
    )


def _add_legend(picture: Picture, grid: Grid, data: dict[str, Any], y: float) -> float:
    """Name the writer that each color of the dots stands for, and return the legend's bottom."""
    writers: dict[str, set[str]] = {}
    for column in grid.columns:
        if column["verb"] == "write":
            tone = column["actor"]
            name = WRITER_NAMES.get(tone) or get_label(column["who"]).replace("You", "you")
            writers.setdefault(tone, set()).add(name)
    if not writers:
        return y + LEGEND_HEIGHT
    names = {tone: ", ".join(sorted(labels)) for tone, labels in sorted(writers.items())}
    start = measure_text("Written by", 11) + 12
    body, x, top = draw_label(4, 11, "Written by", start, size=11, fill="muted"), start, 0.0
    # On a narrow screen the legend wraps. Otherwise, the names share a single line.
    is_stacked = picture.width < STACK_BELOW
    needed = sum(measure_text(name, 11) + 1 for name in names.values())
    scale = 1.0 if is_stacked else min((grid.width - start - 22 * len(names)) / needed, 1)
    for tone, name in names.items():
        room = min((measure_text(name, 11) + 1) * scale, grid.width - start - 14)
        if is_stacked and x + room + 14 > grid.width:
            x, top = start, top + LEGEND_HEIGHT
        body += draw_rect(
            x, top + 2, 10, 10, radius=5, fill=tone, stroke=get_deep_shade(tone), width=1
        )
        body += draw_label(x + 14, top + 11, name, room, size=11, fill="muted")
        x += room + 22
    facts = tuple(map(constant, names.values()))
    picture.put("writers", 0, y, grid.width, top + LEGEND_HEIGHT, body, facts=facts)
    return y + top + LEGEND_HEIGHT


def _add_watchers(picture: Picture, grid: Grid, data: dict[str, Any], y: float) -> float:
    """Draw a line for each watcher, and return the bottom of the last one."""
    rows = [row for row in data["readers"] if not row["hidden"]]
    hidden = sum(len(row["names"]) for row in data["readers"] if row["hidden"])
    body = draw_heading(4, 11, f"Watchers (+{hidden})" if hidden else "Watchers", 126)
    words = "● seen  ○ not seen yet" if rows else "None of these keys has a watcher."
    if any(row["partial"] for row in rows):
        words += "  ◐ only some watch it"
    body += draw_label(grid.left, 11, words, grid.width - grid.left, size=11, fill="muted")
    picture.put("watchers", 0, y, grid.width, 14, body, facts=(constant(hidden),))
    y += 15
    for row in rows:
        _add_watcher(picture, grid, data, row, y)
        y += WATCHER_HEIGHT
    return y


def _add_watcher(
    picture: Picture, grid: Grid, data: dict[str, Any], row: dict[str, Any], y: float
) -> None:
    notification, ink, middle = (
        data["notification"],
        get_deep_shade(row["actor"]),
        WATCHER_HEIGHT / 2,
    )
    is_notified = notification is not None and notification[1]["value"] in row["names"]
    missed = set(row["missed"])
    if is_notified and data["in_flight"] and not row["expiry"]:
        missed.add(grid.current["revision"])
    body = (
        draw_rect(1, 0, grid.width - 2, WATCHER_HEIGHT, radius=6, fill=get_tint(row["actor"]))
        if is_notified
        else ""
    )
    body += draw_rect(5, middle - 4, 10, 8, radius=2, fill=row["actor"], stroke=ink, width=1)
    body += draw_label(20, middle + 4, row["label"], grid.left - 22, size=11, bold=is_notified)
    start = row["expiry"] and row["expiry"]["from"]
    reached = grid.get_x_before(min(missed)) if missed else grid.end
    if row["expiry"]:
        # The cross marks the revision from which the client tried to watch.
        starts = grid.get_x_before(start) if start else 0
        is_drawn = start and any(column["revision"] == start for column in grid.columns)
        reached = starts + grid.pitch / 2 if is_drawn else max(starts - 10, grid.left + 10)
    body += draw_line(grid.left, middle, reached, middle, stroke=ink, width=2.5)
    body += (
        draw_line(reached, middle, grid.end, middle, stroke="edge", width=1, dash="3 3")
        if reached < grid.end
        else ""
    )
    if row["expiry"]:
        status = "canceled: compacted" if row["expiry"]["direct"] else "410 Gone"
        x = min(reached + 10, grid.width - measure_pill(status) - 2)
        body += draw_pill(x, -0.5, status, tone="alarm")
        body += draw_verdict(min(reached, x - 10), middle, passed=False, r=7)
    else:
        for column, x in zip(grid.columns, grid.xs, strict=True):
            if column["verb"] == "write" and column["revision"] in missed.union(row["seen"]):
                is_missed = column["revision"] in missed
                is_partial = column["revision"] in row["partial"] and not is_missed
                fill = "paper" if is_missed or is_partial else ink
                body += draw_rect(x - 4, middle - 4, 8, 8, radius=4, fill=fill, stroke=ink)
                if is_partial:
                    body += draw_path(f"M{x:.1f} {middle - 4}a4 4 0 0 0 0 8Z", fill=ink)
        body += draw_path(f"M{reached - 3:.1f} {middle - 5}l7 5l-7 5Z", fill=ink)
        status = "stopped" if row["stopped"] else "behind" if missed else ""
        color = get_deep_shade("alarm") if row["stopped"] else "muted"
        if status:
            body += draw_label(
                grid.end + 5, middle + 4, status, RIGHT_MARGIN - 5, size=11, fill=color
            )
    picture.put(
        f"watcher/{row['name']}",
        0,
        y,
        grid.width,
        WATCHER_HEIGHT,
        body,
        kind="component",
        name=row["name"],
        label=row["label"],
        state="failed" if row["expiry"] else "waiting" if missed else "ready",
        actor=row["actor"],
        stands_for=tuple(row["names"]),
        acts=notification[1] if is_notified else None,
        facts=(*row["facts"], *([constant(410)] if status == "410 Gone" else [])),
    )
