"""Draw a row for each member, with its role and its log.

A cell has the color of its term, and is dashed until the member knows that it is committed.
Messages travel in a lane to the left of the logs, and have their labels between the rows.
"""

from __future__ import annotations

from itertools import groupby, pairwise
from math import tau
from typing import Any

from kubelab.views.core.drawing.diagram import (
    add_arrow,
    draw_card,
    draw_component,
    draw_label,
    draw_paragraph,
    draw_verdict,
    get_deep_shade,
    get_tint,
)
from kubelab.views.core.drawing.evidence import compute, constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_rect,
    draw_text,
)
from kubelab.views.core.drawing.shapes import draw_disc
from kubelab.views.core.frames.words import plural
from kubelab.views.raft_view.logs import Cell, Column, select_columns

TERM_TONES = ("teal", "violet", "etcd", "api")
MIN_COLUMN_WIDTH, COLUMN_GAP = 104, 6
CLIENT_WIDTH, CLIENT_HEIGHT = 196, 36
# The top right corner is left to the workbench, for its switch between keys and members.
SWITCH_WIDTH = 130


class Layout:
    """The positions of the rows and the columns. On a phone, a member's name is above its log."""

    def __init__(self, data: dict[str, Any], width: float) -> None:
        self.is_stacked, count = width < STACK_BELOW, max(len(data["members"]), 1)
        self.left = 30.0 if self.is_stacked else 256.0
        self.pitch = 86 if self.is_stacked else min(252 / count, 76)
        self.cell_height = 32 if self.is_stacked else min(self.pitch - 17, 44)
        top = 68 if self.is_stacked else 26 + (252 - count * self.pitch) * 0.3
        self.bottom = top + count * self.pitch
        # Members on the same side of a partition are next to each other.
        names = [member["name"] for member in data["members"]]
        sides = {a: [sorted([a, b]) in data["cut"] for b in names] for a in names}
        self.rows = {
            name: top + (at + 1) * self.pitch - self.cell_height
            for at, name in enumerate(sorted(names, key=sides.__getitem__))
        }
        fitting = max(int((width - self.left) // MIN_COLUMN_WIDTH), 3)
        self.columns = select_columns(data["columns"], fitting)
        self.step = (width - self.left + COLUMN_GAP) / fitting
        self.cell_width = self.step - COLUMN_GAP


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw a frame of the Raft view."""
    picture, layout = Picture(HEIGHT, width=width), Layout(data, width)
    _add_quorum(picture, data, layout)
    for member in data["members"]:
        _add_member(picture, data, layout, member)
        _add_log(picture, data, layout, member)
    _add_axis(picture, layout)
    for (above, _), (below, y) in pairwise(layout.rows.items()):
        if sorted([above, below]) in data["cut"]:
            gap = layout.pitch - layout.cell_height
            body = draw_line(0, 0, width - 88, 0, stroke="deep-alarm", dash="6 5")
            body += draw_text(width, 4, "network cut", size=12, fill="deep-alarm", anchor="end")
            y -= gap - 9 if layout.is_stacked else max(gap / 2, gap - 10)
            picture.add(f"cut/{below}", 0, y, body, layer=GROUND)
    _add_client(picture, data, layout)
    if data["message"] and not data.get("still"):
        _add_messages(picture, data, layout)
    for at, flight in enumerate(data["flights"] if "playing_ns" in data else ()):
        share = max(1 - (flight["arrival_ns"] - data["playing_ns"]) / flight["latency_ns"], 0)
        start, end = (layout.rows[flight[side]] for side in ("source", "target"))
        y = start + (end - start) * share + layout.cell_height / 2
        picture.add(f"flight/{at}", layout.left - 14, y, draw_disc(0, 0, "etcd", 6))
        if (key := f"flights/{flight['target']}") not in picture.keys:
            body = draw_text(0, 0, flight["text"], size=12, fill="deep-etcd")
            picture.add(key, layout.left, end - 5, body)
    return picture


def describe_quorum(data: dict[str, Any]) -> str:
    """Say how many members are connected, and how many more may fail."""
    spare = data["together"] - data["quorum"]
    outlook = f"survives {plural(spare, 'failure') if spare else 'no failure'}"
    connected = f"{data['together']} of {plural(data['voters'], 'member')} connected"
    if data.get("is_asking"):
        # The quorum would give away the answer to the question beside the picture.
        return connected
    return f"{connected} · quorum {data['quorum']} · {outlook if data['able'] else 'no writes'}"


def _add_quorum(picture: Picture, data: dict[str, Any], layout: Layout) -> None:
    text, room = describe_quorum(data), picture.width - SWITCH_WIDTH * (not layout.is_stacked)
    x, ink = (0, "muted") if data["able"] else (20, "deep-alarm")
    body, height = draw_paragraph(x, 18, text, room - x, fill=ink)
    body += "" if data["able"] else draw_verdict(7, 13.5, passed=False)
    picture.put(
        "quorum",
        0,
        26 * layout.is_stacked,
        min(x + measure_text(text, 13), room),
        height + 6,
        body,
        kind="quorum",
        name="quorum",
        state="ready" if data["able"] else "failed",
        label=text,
        facts=(*data["facts"], compute("difference", data["facts"][0], data["facts"][2])),
    )


def _describe_role(data: dict[str, Any], member: dict[str, Any], has_timer: bool) -> str:
    """Return a caption such as `leader, term 3` or `candidate, 1 of 2 votes`."""
    role = "learner" if member["learner"] and member["role"] != "stopped" else member["role"]
    if role.endswith("candidate"):
        return f"{role}, {len(member['votes'])} of {data['quorum']} votes"
    if has_timer and member["vote"] and member["term"] > _get_last_term(data, member):
        return f"voted for {member['vote']}"
    if has_timer:
        return f"{role}, {member['left_ms']} ms left"
    if "fsync_ms" in member:
        return f"{role}, fsync {member['fsync_ms']:g} ms"
    if any(member["name"] == receiver for _, receiver in data.get("lossy", ())):
        return f"{role}, misses messages"
    return f"{role}, term {member['term']}" if role == "leader" else str(role)


def _get_last_term(data: dict[str, Any], member: dict[str, Any]) -> int:
    cells = (column["cells"].get(member["name"]) for column in data["columns"])
    return max((cell["term"] for cell in cells if cell), default=0)


def _add_member(
    picture: Picture, data: dict[str, Any], layout: Layout, member: dict[str, Any]
) -> None:
    name, role, message = member["name"], member["role"], data["message"] or {}
    h = 24 if layout.is_stacked else min(layout.pitch - 4, 44)
    r, is_leader, is_stopped = h / 2 - 2, role == "leader", role == "stopped"
    is_waiting = not member["reaches_leader"] or "playing_ns" in data
    has_timer = member["timer"] == "election" and is_waiting
    circle = (2, 2, 2 * r, 2 * r)
    if is_stopped:
        body = draw_card(*circle, failed=True, radius=r) + draw_verdict(h / 2, h / 2, passed=False)
    else:
        fill, edge = ("etcd", "deep-etcd") if is_leader else ("soft", "")
        body = draw_rect(*circle, radius=r, fill=fill, stroke=edge, width=2)
        ink = "on-etcd" if is_leader else "ink"
        body += draw_text(h / 2, h / 2 + 5, member["short"], fill=ink, bold=True, anchor="middle")
    if has_timer:
        arc = f"{member['share'] * tau * r:.1f} {tau * r:.1f}"
        body += draw_rect(*circle, radius=r, stroke="deep-etcd", width=3.5, dash=arc)
    acts = name == (message.get("from") or message.get("at"))
    caption = _describe_role(data, member, has_timer)
    x, y = h + 8, h / 2 + 5 if layout.is_stacked else h / 2 - 3
    body += draw_text(x, y, name, size=14, bold=True, fill="deep-etcd" if acts else "ink")
    x, y = (x + 60, y) if layout.is_stacked else (x, y + 14 + 3 * (h > 40))
    w = picture.width - layout.left if layout.is_stacked else layout.left - 33
    body += draw_label(x, y, caption, w - x, fill="deep-alarm" if is_stopped else "muted")
    top = layout.rows[name] + (-42 if layout.is_stacked else (layout.cell_height - h) / 2)
    picture.put(
        f"member/{name}",
        layout.left if layout.is_stacked else 0,
        top,
        w,
        h,
        body,
        kind="component",
        name=name,
        state="stopped" if is_stopped else "ready" if is_leader else "working",
        actor="etcd",
        event=message["event"] if acts else None,
        label=f"{name}, {role}, term {member['term']}, timer {member['left_ms']} ms",
        glides=True,
        stands_for=(name,),
        facts=(*member["facts"], data["facts"][2], constant(member["short"])),
    )


def _draw_cell(x: float, w: float, h: float, cell: Cell, is_new: bool, has_note: bool) -> str:
    tone, is_pending = TERM_TONES[cell["term"] % 4] if cell["term"] else "", not cell["committed"]
    edge = get_deep_shade(tone or "line") if is_new or is_pending else ""
    fill, dash = ("paper", "5 4") if is_pending else (get_tint(tone), "")
    body = draw_rect(
        x, 0, w, h, radius=6, fill=fill, stroke=edge, width=1.5 + is_new / 2, dash=dash
    )
    x, y, ink = x + w / 2, h / 2 + 4.5 - 7 * has_note, "ink" if cell["is_own"] else "muted"
    body += draw_label(x, y, cell["text"], w - 6, fill=ink, bold=cell["is_own"], anchor="middle")
    if has_note:
        body += draw_text(x, y + 15, "uncommitted", size=12, fill=edge, anchor="middle")
    return body


def _add_log(
    picture: Picture, data: dict[str, Any], layout: Layout, member: dict[str, Any]
) -> None:
    name, body, facts = member["name"], "", []
    y, w, h = layout.rows[name], layout.cell_width, layout.cell_height
    struck = {one["index"]["value"]: one for one in data["struck"] if one["member"] == name}
    has_ended = False
    for at, column in enumerate(layout.columns):
        x = at * layout.step
        if cell := column["cells"].get(name):
            new = data["new"].get(name, ())
            is_new = bool(new) and column["first"] <= new[-1] and new[0] <= column["last"]
            # A follower learns of a commit a moment after the leader.
            copies = (one for one in column["cells"].values() if one["term"] == cell["term"])
            has_note = h >= 40 and not any(one["committed"] for one in copies)
            body += _draw_cell(x, w, h, cell, is_new, has_note)
            facts += cell["facts"]
        elif not has_ended:
            text = f"ends at {member['last']}" if member["last"] else "empty"
            body += draw_label(x + 4, h / 2 + 4.5, text, w - 4, size=12, fill="muted")
            has_ended = True
        if entry := struck.get(column["first"]):
            _add_struck_entry(picture, layout, entry, layout.left + x, y)
    picture.put(
        name,
        layout.left,
        y,
        picture.width - layout.left,
        h,
        body,
        kind="log",
        name=name,
        state="stopped" if member["role"] == "stopped" else "ready",
        label=f"Log of {name}: last entry {member['last']}, committed up to {member['commit']}",
        glides=True,
        stands_for=(name,),
        facts=(*facts, member["last_source"]),
    )


def _add_struck_entry(
    picture: Picture, layout: Layout, entry: dict[str, Any], x: float, y: float
) -> None:
    """Draw an overwritten write above the cell that has taken its place."""
    text, w = entry["text"]["value"], layout.cell_width
    h = 16 if layout.is_stacked else min(layout.pitch - layout.cell_height - 2, 26)
    half = min(measure_text(text, 13, True), w - 8) / 2
    body = draw_card(0, 0, w, h, failed=True, radius=6)
    body += draw_label(w / 2, h / 2 + 4, text, w - 8, fill="deep-alarm", bold=True, anchor="middle")
    body += draw_line(w / 2 - half, h / 2, w / 2 + half, h / 2, stroke="deep-alarm")
    if x + w + 84 < picture.width and len(layout.columns) > 1:
        body += draw_text(w + 8, h / 2 + 4, "overwritten", size=12, fill="deep-alarm")
    key, label = f"struck/{entry['member']}/{entry['index']['value']}", f"{text} is overwritten"
    picture.put(key, x, y - h - 1 - (h > 20), w, h, body, label=label, facts=(entry["text"],))


def _add_axis(picture: Picture, layout: Layout) -> None:
    """Draw the indexes below the columns, and the terms of the leader's log below those."""

    def get_cell(column: Column) -> Cell:
        cells = column["cells"]
        return max(cells.values(), key=lambda cell: (cell["term"], cell["committed"]))

    body, facts, x = "", [], 0.0
    for at, column in enumerate(layout.columns):
        text = "–".join(map(str, dict.fromkeys((column["first"], column["last"]))))
        middle = at * layout.step + layout.cell_width / 2
        body += draw_label(
            middle, 17, text, layout.step - 16, size=12, fill="muted", anchor="middle"
        )
        if at and layout.columns[at - 1]["last"] + 1 < column["first"]:
            body += draw_text(at * layout.step - 3, 17, "…", size=12, fill="muted", anchor="middle")
        facts += [*column["facts"], get_cell(column)["facts"][0]]
    for term, run in groupby(layout.columns, lambda column: get_cell(column)["term"]):
        w, tone = len(list(run)) * layout.step - COLUMN_GAP, TERM_TONES[term % 4]
        body += draw_rect(x, 25, w, 4, radius=2, fill=tone)
        body += draw_text(x + w / 2, 45, f"term {term}", fill=get_deep_shade(tone), anchor="middle")
        x += w + COLUMN_GAP
    w = picture.width - layout.left
    picture.put("logs", layout.left, layout.bottom, w, 50, body, facts=tuple(facts))


def _add_client(picture: Picture, data: dict[str, Any], layout: Layout) -> None:
    """Draw the client of the step. The user's card has room for the buttons that send requests."""
    message = data["message"] or {}
    ends = (message.get(end, "") for end in ("from", "to"))
    name = next((one for one in ends if one and one not in layout.rows), "")
    is_user = name in ("", "you/etcd")
    title = "You" if is_user else "API server" if name.startswith("apiserver") else name
    actor = "you" if is_user else "api"
    picture.put(
        "client" if is_user else "caller",
        layout.left if layout.is_stacked else 0,
        layout.bottom + (60 if layout.is_stacked else 16),
        CLIENT_WIDTH,
        CLIENT_HEIGHT,
        draw_component(CLIENT_WIDTH, CLIENT_HEIGHT, title, actor, active=bool(name)),
        label=title,
        actor=actor,
        stands_for=(name,),
    )


def _add_messages(picture: Picture, data: dict[str, Any], layout: Layout) -> None:
    """Draw the step's message, followed by one that resulted from it and was dropped."""
    messages = [one for one in (data["message"], data["message"]["dropped"]) if one and one["from"]]
    client = picture.piece("client") or picture.piece("caller")
    taken: dict[float, float] = {}
    # The copies of an entry leave together, so they share a lane.
    for beat, message in [*((1, one) for one in data["copies"]), *enumerate(messages, 1)]:
        names = message["from"], message["receiver"]["value"]
        source, target = (picture.piece(name) if name in layout.rows else client for name in names)
        if source is None or target is None or source is target:
            continue
        lane = layout.left - 24 + 9 * (len(messages) - beat)
        start, end = (
            (one.x + one.w * (one.x < lane), one.y + one.h / 2 + 4 * (2 * beat - len(messages) - 1))
            for one in (source, target)
        )
        points = [start, (lane, start[1]), (lane, end[1]), end]
        row = source if target is client else target
        x = taken.get(row.y, layout.left)
        struck = (one.x for one in picture.pieces if one.key.startswith(f"struck/{row.key}/"))
        room = min(struck, default=picture.width - 90 * bool(data["cut"])) - x
        text = f"{message['text']}: {message['sub']}" if message["sub"] else message["text"]
        text = text if measure_text(text, 12) + 8 <= room else message["text"]
        taken[row.y] = x + measure_text(text, 12) + 16
        add_arrow(
            picture,
            source.key,
            target.key,
            points[:3] if message["lost"] else points,
            sender=message["sender"],
            receiver=message["receiver"],
            tone=message["actor"],
            words=text if measure_text(text, 12) + 8 <= room else "",
            at=((x + taken[row.y] - 8) / 2, row.y - 8.5),
            room=room,
            facts=message["facts"],
            dropped=message["lost"],
            beat=beat,
        )
