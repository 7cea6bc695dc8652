"""Draw the history: a row for each key, and a pill that says what each write changed.

A pill has the color of the component that asked for the write. Arrows lead through the current
write, from the writes that caused it to those that it caused.
"""

from __future__ import annotations

from collections import Counter
from math import inf
from typing import Any, cast

from kubelab.views.core.drawing.abbreviations import SHORT_KINDS
from kubelab.views.core.drawing.diagram import (
    Point,
    build_route_path,
    draw_arrowhead,
    draw_label,
    get_deep_shade,
    get_tint,
)
from kubelab.views.core.drawing.evidence import Fact, constant
from kubelab.views.core.drawing.fonts import clip_end, clip_text, measure_text, shorten_name
from kubelab.views.core.drawing.marks import (
    NEW,
    REFUSED,
    draw_badge,
    draw_small_mark,
    measure_badge,
)
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    LINES,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_path,
    draw_rect,
    draw_text,
    translate_markup,
)
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.frames.words import plural
from kubelab.views.etcd_view.browsing import BACK, ROUTINE
from kubelab.views.etcd_view.grid import (
    GAP,
    HEADER_HEIGHT,
    PAGER_WIDTH,
    RESULT_HEADING,
    ROW_HEIGHT,
    Grid,
    format_cell,
    split_heading,
)
from kubelab.views.etcd_view.history import Cell, Row
from kubelab.views.etcd_view.model import split_key
from kubelab.views.etcd_view.panel import add_link, add_panel
from kubelab.views.etcd_view.prefixes import add_contents
from kubelab.views.etcd_view.restores import add_restoration
from kubelab.views.etcd_view.wakes import SENDERS, Watching, add_own_watch, find_own_watch
from kubelab.views.etcd_view.whole_value import add_whole_value

# The distance from the top of a name to its row's line, and to the baseline of its text.
LINE_Y, TEXT_Y = ROW_HEIGHT / 2, 15


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw a frame of the etcd view."""
    picture, watching = Picture(HEIGHT, width=width), cast("Watching", data)
    opened = data["outcome"]["key"] if data["outcome"] else ""
    grid = Grid(data["history"], width, opened, has_watch=bool(find_own_watch(watching)))
    facts = data["count_source"], data["total"], constant(data["owner"] or data["prefix"])
    if "contents" in data:
        facts = (data["contents"]["total"], *facts[1:])
    if "restoration" in data:
        facts = (constant(len(data["restoration"]["keys"])), *facts[1:])
    scope = draw_text(0, 18, describe_scope(data, width), fill="muted")
    picture.add("scope", 0, 26 * grid.is_stacked, scope, facts=facts)
    if "contents" in data:
        add_contents(picture, data["contents"], grid.top + 4)
        return picture
    if "restoration" in data:
        add_restoration(picture, data["restoration"], grid.top)
        return picture
    if data["whole_value"]:
        add_whole_value(picture, data["whole_value"], grid.top + 4)
        return picture
    _add_corner(picture, grid, data["compacted"])
    for index in grid.spans:
        _add_heading(picture, grid, index, data["compacted"])
    _add_pagers(picture, grid)
    keys = {row["key"]: row for row in data["rows"]}
    names = Counter((row["kind"], row["name"]) for row in data["rows"])
    arrows, omissions = _draw_arrows(grid), _draw_omissions(grid)

    def add_row(index: int, y: float) -> None:
        row = grid.rows[index]
        name, y = row["name"], y + (grid.pitch - ROW_HEIGHT) / 2
        if row["title"]:
            _add_fold(picture, grid, row, y)
        else:
            is_unique = names[keys[name]["kind"], keys[name]["name"]] == 1
            _add_name(picture, grid, keys[name], y, is_open=name == opened, is_unique=is_unique)
        line = "" if row["is_open"] else draw_line(grid.left, 0, width - 6, 0, stroke="room")
        line += omissions.get(name, "") + arrows.get(index, "")
        picture.add(f"line/{name}", 0, y + LINE_Y, line, layer=LINES)
        _add_delay(picture, grid, name, y + LINE_Y)
        _add_result(picture, grid, row, y + LINE_Y)
        for cell in grid.cells.get(name, ()):
            _add_pill(picture, grid, cell, y)

    add_scrolling_list(
        picture,
        "keys",
        (0, grid.rows_top, width, grid.height),
        count=len(grid.rows),
        row_height=grid.pitch,
        reveal=grid.revealed,
        add_row=add_row,
    )
    if not grid.rows:
        words = "No key has changed yet." if data["is_story"] else "There are no keys here yet."
        picture.add("empty", 0, grid.top + 60, draw_text(0, 0, words, fill="muted"))
    add_own_watch(picture, watching, grid.bottom - 22)
    add_panel(picture, data, grid.bottom + 2)
    return picture


def describe_scope(data: dict[str, Any], width: float) -> str:
    """Say which keys the view follows, and how many of all keys these are."""
    if "contents" in data:
        return f"All {plural(data['contents']['total']['value'], 'key')}"
    if "restoration" in data:
        return f"{plural(len(data['restoration']['keys']), 'key')} changed"
    total = plural(data["total"]["value"], "key")
    if data["silence"] and data["is_story"] and not data["history"]["by_writer"]:
        return "The node's last writes"
    if data["is_story"]:
        return "The story's writes"
    if data["count"] == data["total"]["value"] and not data["owner"]:
        return total if width < STACK_BELOW else f"The latest writes · {total}"
    subject = f"{split_key(data['owner'])[1]} and what it owns" if data["owner"] else data["prefix"]
    # The rest of the line is left to the controls.
    amount, room = f" · {data['count']} of {total}", width - (170 if width < STACK_BELOW else 470)
    if width < STACK_BELOW:
        return clip_text(subject, room, 13)
    return clip_text(subject, room - measure_text(amount, 13), 13) + amount


def name_cell(cell: Cell) -> str:
    """Return the name by which a pill is selected."""
    return f"{cell['name']}/{cell['key']}"


def _add_corner(picture: Picture, grid: Grid, compacted: Fact | None) -> None:
    """Above the names, say what the history leaves out."""
    history, room, y = grid.history, grid.left - 2, grid.top + 4
    if not history["by_writer"] and (compacted or grid.spans):
        words = f"compacted at {compacted['value']}" if compacted else "Revision"
        if compacted and measure_text(words, 12) > room - 4:
            words = f"from {compacted['value']}"
        base = 10 if history["is_detail"] or history["routine"] else 12
        body = draw_label(room - 4, base, words, room, size=12, fill="muted", anchor="end")
        picture.add("compacted", 0, grid.top, body, facts=(compacted,) if compacted else ())
        y += 7
    if history["is_detail"]:
        add_link(picture, BACK, 0, y, "‹ Back to the story", room)
    elif history["routine"]:
        words = plural(history["routine"], "routine write")
        hidden = "" if history["shows_routine"] else f"+{words}"
        if not grid.is_stacked:
            words = f"{'Hide' if history['shows_routine'] else 'Show'} {words}"
        add_link(picture, ROUTINE, 0, y, words, room, hidden)


def _add_heading(picture: Picture, grid: Grid, index: int, compacted: Fact | None) -> None:
    """Name a column's writer. A click on a revision shows the store as it was then."""
    column, (x, w) = grid.history["columns"][index], grid.spans[index]
    (first, second), name = split_heading(column), column["name"]
    ink, facts = get_deep_shade(column["actor"]), (constant(f"{first} {second}"),)
    y, first_ink = 12 if second else 19, "ink" if name else ink
    body = draw_label(w / 2, y, first, w - 4, size=12, bold=True, fill=first_ink, anchor="middle")
    if second:
        body += draw_label(w / 2, 25, second, w - 4, size=12, fill=ink, anchor="middle")
    if not name:
        picture.add(f"column/{index}", x, grid.top, body, facts=facts)
        return
    is_compacted = compacted and name.isdecimal() and int(name) < compacted["value"]
    band = draw_rect(1, 0, w - 2, HEADER_HEIGHT, fill="room" if is_compacted else "paper")
    picture.add(
        f"revision/{name}",
        x,
        grid.top,
        band + body,
        kind="revision",
        name=name,
        label=f"revision {name}" if name.isdecimal() else "a write that was rejected",
        state="leaving" if is_compacted else "ready",
        actor=column["actor"],
        event=column["event"],
        layer=GROUND,
        facts=facts,
    )


def _add_pagers(picture: Picture, grid: Grid) -> None:
    """Count the writes in the columns that are left out."""
    history = grid.history
    first, counts = history["first"], [column["count"] for column in history["columns"]]
    for x, w, start, end in grid.gaps:
        # A column that is not described is a single revision.
        count = sum(counts[at] if 0 <= at < len(counts) else 1 for at in range(start, end))
        name, sign, where = f"after {start}", "…", "in between"
        last = start + grid.count_next_page() - 1
        if end <= min(grid.spans):
            name, sign, where, last = "left", "‹", "to the left", end - 1
        elif start > max(grid.spans):
            name, sign, where = "right", "›", "to the right"
        middle, text = w / 2, str(count) if count < 1000 else f"{count // 1000}k"
        body = draw_rect(0, 1, w, HEADER_HEIGHT - 2, fill="tint-api")
        still = draw_text(middle, 25, f"+{text}", size=12, fill="muted", anchor="middle")
        if w > PAGER_WIDTH:
            heading = draw_text(middle, 12, RESULT_HEADING, size=12, anchor="middle")
            body, still, text = body + heading, heading + still, f"+{text} {sign}"
        else:
            body += draw_text(middle, 12, sign, bold=True, fill="deep-api", anchor="middle")
        body += draw_text(middle, 25, text, size=12, fill="deep-api", anchor="middle")
        label, facts = f"{plural(count, 'more write')} {where}", (constant(count),)
        link = {"kind": "page", "name": str(first + last), "label": label}
        picture.add(f"page/{name}", x, grid.top, body, facts=facts, still=still, **link)


def _draw_omissions(grid: Grid) -> dict[str, str]:
    """Mark the rows that have writes in the columns that are left out."""
    marks: dict[str, str] = {}
    for x, w, start, end in grid.gaps if grid.history["by_writer"] else ():
        if w > PAGER_WIDTH:
            continue
        dots = "".join(
            draw_rect(x + 6 + 5 * at, -1.5, 3, 3, radius=1.5, fill="muted") for at in range(3)
        )
        folded = (one["row"] for one in grid.history["cells"] if start <= one["column"] < end)
        for row in dict.fromkeys(folded):
            marks[row] = marks.get(row, "") + dots
    return marks


def _add_result(picture: Picture, grid: Grid, row: Row, y: float) -> None:
    """Say how a row has ended, if its last write is among those that a wide pager counts."""
    name, text = row["name"], row["result"]
    for x, w, start, _ in (one for one in grid.gaps if one.width > PAGER_WIDTH):
        if any(one["row"] == name and one["column"] >= start for one in grid.history["cells"]):
            body = draw_rect(0, -8, w, 16, fill="paper")
            body += draw_text(w / 2, 4, text, size=12, fill="muted", anchor="middle")
            picture.add(f"result/{name}", x, y, body, facts=(constant(text),))


def _add_fold(picture: Picture, grid: Grid, row: Row, y: float) -> None:
    room, title, name = grid.left - 4, row["title"], row["name"]
    body = draw_rect(0, 1, room, ROW_HEIGHT - 2, fill="paper")
    body += draw_path("M1 8h9l-4.5 6z" if row["is_open"] else "M3 6v9l6 -4.5z", fill="deep-api")
    body += draw_text(14, TEXT_Y, clip_end(title, room - 14, 12), size=12, fill="deep-api")
    label, facts = f"{'Fold' if row['is_open'] else 'Open'} {title}", (constant(title),)
    picture.add(f"fold/{name}", 0, y, body, kind="fold", name=name, label=label, facts=facts)


def _add_name(
    picture: Picture, grid: Grid, row: dict[str, Any], y: float, *, is_open: bool, is_unique: bool
) -> None:
    """Draw what a key holds. A click selects the object, or else the key."""
    key, mark, room = row["key"], row["mark"], grid.left - 6
    title, name = row["kind"] or split_key(key)[0], row["name"]
    facts = [constant(key)]
    if lease := row["lease"] if not row["kind"] else None:
        title = f"lease: {lease['left']['value']:.0f} s left"
        facts += lease.values()
    if measure_text(f"{title} {name}", 12) > room:
        title = SHORT_KINDS.get(title, title)
    title = clip_text(title, room - 4 - min(measure_text(name, 12), room * 0.36), 12)
    # A folder's closing slash leans over the edge of its text.
    x = measure_text(title, 12) + (4 if row["kind"] or lease else 1)
    # The namespace is the first part of a name to be left out, unless it tells two rows apart.
    qualified = row["object"].removeprefix("default/") if row["kind"] else name
    if measure_text(qualified, 12) <= room - x + 0.1:
        name = qualified
    elif not is_unique:
        name = clip_text(qualified, room - x + 0.1, 12)
    elif row["kind"] == "Pod":
        name = shorten_name(name, room - x, 12)
    else:
        name = clip_text(name, room - x + 0.1, 12)
    body = draw_rect(0, 3, room + 2, ROW_HEIGHT - 6, fill="tint-etcd" if is_open else "paper")
    body += draw_text(1, TEXT_Y, title, size=12, fill="muted")
    body += draw_text(1 + x, TEXT_Y, name, size=12, fill="ink" if row["exists"] else "muted")
    if mark == REFUSED and key not in grid.cells:
        picture.add(
            f"mark/{key}", grid.left + 8, y + LINE_Y, draw_badge(measure_badge(mark), 0, mark)
        )
    kind, name = (row["kind"], row["object"]) if row["kind"] and row["exists"] else ("key", key)
    link = {"kind": kind, "name": name, "label": f"{key} {mark}".strip()}
    picture.put(f"key/{key}", 0, y, room + 2, ROW_HEIGHT, body, facts=tuple(facts), **link)


def _add_pill(picture: Picture, grid: Grid, cell: Cell, y: float) -> None:
    column, change = grid.history["columns"][cell["column"]], cell["change"]
    (x, w), (text, count) = grid.get_pill(cell), format_cell(cell)
    tone = "alarm" if change == "rejected" else column["actor"]
    deep = get_deep_shade(tone)
    fill, ink = (deep, "paper") if cell["is_current"] else (get_tint(tone), deep)
    edge, dash = (deep, "3 2") if change in ("delete", "rejected") else ("", "")
    h = grid.pill_height
    body = draw_rect(0, 0, w, h, radius=9, fill=fill, stroke=edge, width=1, dash=dash)
    rest, base = w - measure_text(count, 12), h / 2 + 4
    body += draw_label(
        rest / 2, base, text, rest - 10, size=12, fill=ink, bold=True, anchor="middle"
    )
    if count:
        body += draw_text(w - 5, base, count.strip(), size=12, fill=ink, anchor="end")
    if change == "create":
        body += translate_markup(w - 5, 6, draw_small_mark(7, NEW))
    subject = f"{cell['key']}: {change}" if change else plural(cell["count"], "write")
    picture.put(
        f"write/{name_cell(cell)}",
        x,
        y + LINE_Y - h / 2,
        w,
        h,
        body,
        kind="write",
        name=name_cell(cell),
        label=f"{subject} by {column['writer']}, {cell['text']}{count}",
        state="current" if cell["is_current"] else "",
        actor=column["actor"],
        event=cell["event"],
        facts=(constant(text + count),),
        stands_for=SENDERS,
    )


def _add_delay(picture: Picture, grid: Grid, row: str, y: float) -> None:
    """Say on the dashed arrow how much later a write was undone, if there is room for that."""
    reaction = grid.history["reaction"]
    if reaction is None or not reaction["delay"]:
        return
    cell, words = grid.history["cells"][reaction["ends"][1]], reaction["delay"]
    if cell["row"] != row or cell["column"] not in grid.spans:
        return
    width = measure_text(words, 12) + 8
    x = grid.get_pill(cell)[0] - GAP - width
    pills = (grid.get_pill(one) for one in grid.cells[row] if one["column"] < cell["column"])
    if max((left + size for left, size in pills), default=inf) + GAP <= x:
        body = draw_rect(0, -8, width, 16, fill="paper") + draw_text(
            4, 4, words, size=12, fill="muted"
        )
        picture.add("delay", x, y, body, facts=(constant(words),))


def _draw_arrows(grid: Grid) -> dict[int, str]:
    """Draw the arrows between the writes, in a part for each row, so that they scroll with it."""
    parts: dict[int, str] = {}
    arrows, reaction = [(ends, "") for ends in grid.history["arrows"]], grid.history["reaction"]
    for ends, dash in [*arrows, *([(reaction["ends"], "4 3")] if reaction else [])]:
        cause, effect = (grid.history["cells"][at] for at in ends)
        if cause["column"] not in grid.spans or effect["column"] not in grid.spans:
            continue
        start, end = sum(grid.get_pill(cause)), grid.get_pill(effect)[0]
        first, last = grid.indexes[cause["row"]], grid.indexes[effect["row"]]
        rows, way = abs(last - first), 1 if last >= first else -1
        edge, turn = way * grid.pitch / 2, end - GAP
        # The arrow enters each further row at one of these positions.
        crossings = [turn + GAP * (step + 0.5) / rows for step in range(rows)]
        route: list[Point] = [(start, 0), (turn, 0)]
        left, right = cause["column"], effect["column"]
        if any(left < one["column"] < right for one in grid.cells[cause["row"]]):
            # Pass by the writes in between, which would otherwise seem to be the cause.
            route = [(start, 0), (start + GAP / 2, edge), (turn, edge)]
        for step in range(rows + 1):
            route.append((crossings[step], edge) if step < rows else (end, 0))
            markup = draw_path(build_route_path(route), stroke="line", dash=dash)
            if step == rows:
                markup += draw_arrowhead(route[-2], route[-1], "line")
            index, route = first + step * way, [(route[-1][0], -edge)]
            parts[index] = parts.get(index, "") + markup
    return parts
