"""Draw a request above the API server's stages, with the current stage's evidence beside them."""

from __future__ import annotations

from kubelab.views.api_server_view.model import REQUEST, Frame, Row
from kubelab.views.api_server_view.panel import add_panel
from kubelab.views.core.drawing.diagram import draw_card, draw_label, draw_verdict
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import clip_end, count_columns, measure_text, wrap_code
from kubelab.views.core.drawing.picture import (
    HEIGHT,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_text,
)

BAR_HEIGHT, GAP, INSET, MARK_X, LABEL_X = 32, 6, 12, 17, 32
# On a phone, a taller picture would scroll from one step to the next.
NARROW_HEIGHT, NARROW_PITCH, MAX_PATH_LINES = 512, 25, 3
# The bar keeps this much room for the status, so that the path does not move when that appears.
STATUS_WIDTH = 180
# The pieces that have no part in a broken link, and give way to it.
ROOM = "(link/)?stage/(defaults|.*admission|validation|storage|watches)"


def draw(frame: Frame, width: float) -> Picture:
    picture, count = Picture(HEIGHT, width=width, room=ROOM), len(frame["rows"])
    top = _add_request(picture, frame) + GAP
    if width < STACK_BELOW:
        _add_rows(picture, frame, top, width - 2, NARROW_PITCH)
        top += count * NARROW_PITCH
        add_panel(picture, frame["panel"], 1, top, width - 2, NARROW_HEIGHT - top)
        picture.height += 1
        return picture
    left, height = min(max(width * 0.41, 310), 400), HEIGHT - top - 1
    _add_rows(picture, frame, top, left, (height + GAP) / count)
    add_panel(picture, frame["panel"], left + 11, top, width - left - 12, height)
    return picture


def _add_request(picture: Picture, frame: Frame) -> float:
    """Draw the sender, the request and the status, and return where they end."""
    w, line = picture.width - 2, f"{frame['method']} {frame['path']}".strip()
    sender = " → ".join(filter(None, (frame["sender"], frame["server"]))) or "No request yet"
    left, room = INSET + measure_text(sender, 13, True) + 10, w - 2 * INSET
    status_width = measure_text(frame["status"], 12, True) + 2 * GAP
    ink = "ink" if line else "muted"
    body, height = (
        draw_label(INSET, 21, sender, room - status_width, bold=True, fill=ink),
        BAR_HEIGHT,
    )
    if left + measure_text(line, 12, mono=True) <= w - STATUS_WIDTH - INSET:
        body += draw_text(left, 21, line, size=12, mono=True)
    else:
        most = MAX_PATH_LINES if picture.width < STACK_BELOW else 1
        rows = wrap_code(line, count_columns(room))
        for row in filter(None, [*rows[: most - 1], "".join(rows[most - 1 :])]):
            body += draw_label(INSET, height + 6, row, room, size=12, mono=True)
            height += 16
    if status := frame["status"]:
        ink = "deep-alarm" if frame["is_refused"] else "deep-ok"
        body += draw_label(
            w - INSET, 21, status, status_width - GAP, fill=ink, anchor="end", bold=True
        )
    is_current = frame["stage"] == REQUEST
    body = draw_card(0, 0, w, height, tone="api" if is_current else "", active=is_current) + body
    facts = (*frame["facts"], constant(f"{sender} {status}"))
    picture.put("request", 1, 1, w, height, body, facts=facts)
    return height + 1


def _add_rows(picture: Picture, frame: Frame, top: float, w: float, pitch: float) -> None:
    h, previous_y = pitch - GAP, top - GAP
    for at, row in enumerate(frame["rows"]):
        y, key = top + at * pitch, f"stage/{row['stage']}"
        body = _draw_row(row, w, h, is_current=row["stage"] == frame["stage"])
        picture.put(key, 1, y, w, h, body, state=row["state"], facts=(constant(row["note"]),))
        if row["state"]:
            # The line runs through the stages that the request skips.
            link = draw_line(MARK_X, previous_y - y, MARK_X, 0, stroke="deep-api", width=2)
            picture.add(f"link/{key}", 1, y, link)
            previous_y = y + h


def _draw_row(row: Row, w: float, h: float, *, is_current: bool) -> str:
    state, y = row["state"], h / 2 + 4.5
    tone = "alarm" if state == "failed" else "api" if is_current else ""
    body = draw_card(0, 0, w, h, tone=tone, active=is_current)
    if state in ("passed", "failed"):
        body += draw_verdict(MARK_X, h / 2, passed=state == "passed", r=6)
    ink = f"deep-{tone}" if tone else "ink" if state else "muted"
    body += draw_text(LABEL_X, y, row["label"], fill=ink, bold=bool(state))
    room = w - LABEL_X - measure_text(row["label"], 13, True) - 10 - GAP
    if note := clip_end(row["note"], room, 12):
        body += draw_text(w - 10, y, note, size=12, fill=ink if tone else "muted", anchor="end")
    return body
