"""Draw a broken link: the two pieces of YAML, with the difference marked.

Each view names the pieces that have no part in such a failure (`Picture.room`), and the link takes
their place. If they leave too little room, as on a phone, it goes above the picture instead.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from kubelab.api.helpers.links.record import End, Grade, Link, Miss
from kubelab.api.objects import key_of
from kubelab.explain.health.links.mends import Mend, describe_mends
from kubelab.explain.health.links.wording import name_holder
from kubelab.views.core.drawing.diagram import draw_label
from kubelab.views.core.drawing.evidence import Fact, cite_object, constant
from kubelab.views.core.drawing.fonts import count_columns, measure_text, wrap_code, wrap_text
from kubelab.views.core.drawing.picture import (
    Picture,
    Piece,
    draw_line,
    draw_rect,
    draw_text,
    shift_path,
)

# The pieces on which the buttons of the remedies sit.
MENDS = ("link/mend", "link/other-mend")
# A picture's own advice, which would only repeat the remedy.
ADVICE = "fix"
PADDING, TITLE_HEIGHT, SIGN_SIZE, BUTTON_HEIGHT, NOTE_PITCH = 10, 24, 22, 26, 16
# From this width on, the two ends stand side by side.
MIN_ROW_WIDTH, MIN_WIDTH, ROW_GAP, GAP = 500, 180, 56, 4
# A policy, a role or a namespace may be meant to keep a client out, which its own view shows.
INTENDED = (Link.PEER, Link.POLICY_PORT, Link.RULE, Link.SUBJECT, Link.NAMESPACE)
# These steps of a path say nothing that the box's title does not.
OBVIOUS_STEPS = ("spec", "template")
MAX_PARENT_LENGTH = 30


class Line(NamedTuple):
    """A line of YAML, whose middle part is marked."""

    before: str
    marked: str = ""
    after: str = ""


class Box(NamedTuple):
    """One side of a card. `item` has the kind and the name of the object that a click selects."""

    title: str
    lines: list[Line]
    item: Mapping[str, str]
    facts: tuple[Fact, ...]


class Offer(NamedTuple):
    """The place of a button below one `side`, and what it does. Without a label, only the text.

    A still picture has no button. It shows the text, or `brief` if that does not fit.
    """

    label: str
    text: str
    brief: str
    side: int = 0


class Card(NamedTuple):
    """Two pieces of YAML: the ends of a link, or a field before and after a change."""

    boxes: tuple[Box, Box]
    offers: tuple[Offer, ...] = ()
    is_change: bool = False


class Area(NamedTuple):
    x: float
    y: float
    w: float
    h: float

    def contains(self, piece: Piece) -> bool:
        x, y = piece.x + piece.w / 2 - self.x, piece.y + piece.h / 2 - self.y
        return 0 < x < self.w and 0 < y < self.h


def is_drawn(miss: Miss) -> bool:
    """Check that two values are known to belong together. Otherwise a sentence is enough."""
    return miss.grade is Grade.LIKELY or (miss.grade is Grade.FACT and miss.link not in INTENDED)


def format_yaml(value: object) -> str:
    if isinstance(value, dict):
        return f"{{{', '.join(f'{key}: {format_yaml(one)}' for key, one in value.items())}}}"
    if isinstance(value, bool):
        return json.dumps(value)
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(map(format_yaml, value))}]"
    needs_quotes = isinstance(value, str) and (value in ("", "true", "false") or value.isdecimal())
    return json.dumps(value) if needs_quotes else str(value)


def list_lines(end: End) -> list[Line]:
    """Return the field of one end below its parent, and after the fields that belong with it."""
    *parents, field = [step for step in end.path if isinstance(step, str)]
    parents = [one for one in parents if one not in OBVIOUS_STEPS and len(one) < MAX_PARENT_LENGTH]
    lines, indent = [Line(f"{one}:") for one in parents[-1:]], "  " * bool(parents)
    lines += [Line(f"{indent}{key}: {format_yaml(one)}") for key, one in end.beside.items()]
    if end.key_of is not None:
        return [*lines, Line(indent, field, f": {format_yaml(end.key_of)}")]
    text = "(not set)" if end.value is None else format_yaml(end.value)
    if isinstance(end.path[-1], int):
        return [*lines, Line(f"{indent}{field}: [", text, "]")]
    return [*lines, Line(f"{indent}{field}: ", text, "  # default" * end.is_default)]


def build_link_card(miss: Miss, mends: Sequence[Mend]) -> Card:
    offers = tuple(
        Offer(
            one.label,
            describe_mends([one]),
            f"{one.label}{'.' if one.is_fix else '?'}",
            int(one.patch != miss.wanted.patch),
        )
        for one in mends
        if one.commands
    )
    return Card((_build_box(miss.wanted), _build_box(miss.found)), offers)


def _build_box(end: End) -> Box:
    title = name_holder(end)
    if end.obj is None or title.startswith(("pod ", "claim ", "volume ", "namespace ")):
        title = title[0].upper() + title[1:]
    item = {"kind": end.obj["kind"], "name": key_of(end.obj)} if end.obj else {}
    return Box(title, list_lines(end), item, _cite(end))


def _wrap(line: Line, columns: int) -> list[Line]:
    """Break a line that is too long, but never shorten it, because any letter may be the one."""
    if len("".join(line)) <= columns:
        return [line]
    parts = [Line(one) for one in wrap_code(line.before.rstrip(), columns) if one.strip()]
    if line.marked:
        parts += [Line("  ", one) for one in wrap_code(line.marked, columns - 2)]
    if line.after and len("".join(parts[-1]) + line.after) <= columns:
        return [*parts[:-1], parts[-1]._replace(after=line.after)]
    return parts + [Line(one) for one in wrap_code(line.after, columns) if one.strip()]


class Layout:
    """The two boxes of a card and its buttons, for a given width."""

    def __init__(self, card: Card, width: float) -> None:
        self.card, self.offers, self.width = card, card.offers, width
        self.is_row = width >= MIN_ROW_WIDTH
        self.size, self.pitch = (14, 20) if self.is_row else (12, 16)
        self.box_width = (width - ROW_GAP) / 2 if self.is_row else width
        columns = count_columns(self.box_width - 2 * PADDING, self.size)
        self.lines = [
            [part for line in box.lines for part in _wrap(line, columns)] for box in card.boxes
        ]
        heights = [TITLE_HEIGHT + self.pitch * len(one) + 6 for one in self.lines]
        self.heights = [max(heights)] * 2 if self.is_row else heights
        self.boxes_height = max(heights) if self.is_row else sum(heights) + SIGN_SIZE
        rows = len(self.offers[:1] if self.is_row else self.offers)
        self.height = self.boxes_height + (8 + BUTTON_HEIGHT) * rows

    def draw(self, picture: Picture, area: Area) -> None:
        x, y = area.x, area.y
        if self.is_row:
            y += min((area.h - self.height) / 2, PADDING)
        second = (x + self.box_width + ROW_GAP, y)
        if not self.is_row:
            second = (x, y + self.heights[0] + SIGN_SIZE)
        self._draw_end(picture, 0, x, y)
        self._draw_end(picture, 1, *second)
        self._draw_sign(picture, x, y)
        top = y + self.boxes_height + 8
        if len(self.offers) == 1:
            room = Area(x, top, self.width, area.y + area.h - top)
            self._draw_offer(picture, MENDS[0], self.offers[0], room)
            return
        for row, (key, offer) in enumerate(zip(MENDS, self.offers, strict=False)):
            # Each button stands below the end that it changes, or else they follow each other.
            left = second[0] if offer.side else x
            shift = 0 if self.is_row else row * (8 + BUTTON_HEIGHT)
            self._draw_offer(picture, key, offer, Area(left, top + shift, self.box_width, 0))

    def _draw_end(self, picture: Picture, index: int, x: float, y: float) -> None:
        title, _, item, facts = self.card.boxes[index]
        w, h, size = self.box_width, self.heights[index], self.size
        body = draw_rect(0, 0, w, h, fill="soft", stroke="rule", width=1, radius=8)
        body += draw_label(PADDING, 18, title, w - 2 * PADDING, size=size + 1, bold=True)
        for row, (before, marked, after) in enumerate(self.lines[index]):
            baseline = TITLE_HEIGHT + self.pitch * row + size
            left = PADDING + measure_text(before, size, mono=True)
            length = measure_text(marked, size, mono=True)
            if marked:
                top = baseline - size
                body += draw_rect(left - 2, top, length + 4, size + 4, fill="dns", radius=3)
            parts = (
                (PADDING, before, "muted"),
                (left, marked, "on-dns"),
                (left + length, after, "muted"),
            )
            for start, text, ink in parts:
                if text.strip():
                    body += draw_text(start, baseline, text, size=size, fill=ink, mono=True)
        key = f"link/{('wanted', 'found')[index]}"
        picture.put(key, x, y, w, h, body, label=title, facts=facts, **item)

    def _draw_sign(self, picture: Picture, x: float, y: float) -> None:
        w, h = (ROW_GAP, self.heights[0]) if self.is_row else (self.width, SIGN_SIZE)
        sign = "≠" if not self.card.is_change else "→" if self.is_row else "↓"
        body = draw_text(
            w / 2, h / 2 + 7, sign, size=20, fill="deep-alarm", anchor="middle", bold=True
        )
        if self.is_row:
            for start in () if self.card.is_change else (0, w - 14):
                body += draw_line(start, h / 2, start + 14, h / 2, stroke="deep-alarm")
            picture.put("link/sign", x + self.box_width, y, w, h, body)
        else:
            picture.put("link/sign", x, y + self.heights[0], w, h, body)

    def _draw_offer(self, picture: Picture, key: str, offer: Offer, area: Area) -> None:
        """Say what the button does, beside it or below it. A still picture has no button."""
        label, text = offer.label, offer.text
        left = measure_text(label, 13, True) + 40 if self.is_row and label else 0
        top = BUTTON_HEIGHT + 2 if label and not self.is_row else 0
        lines = wrap_text(text, area.w - left, 12) if area.h else []
        if top + len(lines) * NOTE_PITCH > max(area.h, BUTTON_HEIGHT):
            lines = []
        still = wrap_text(text, area.w, 12)
        if len(still) * NOTE_PITCH > max(area.h, BUTTON_HEIGHT):
            still = [offer.brief]
        first = 17 if self.is_row and not lines[1:] else top + 12
        facts = tuple(fact for box in self.card.boxes for fact in box.facts)
        body, still_body = _draw_note(left, first, lines), _draw_note(0, 12, still)
        picture.put(key, area.x, area.y, area.w, BUTTON_HEIGHT, body, still=still_body, facts=facts)


def _draw_note(x: float, baseline: float, lines: list[str]) -> str:
    return "".join(
        draw_text(x, baseline + NOTE_PITCH * row, line, size=12, fill="muted")
        for row, line in enumerate(lines)
    )


def _cite(end: End) -> tuple[Fact, ...]:
    # The value behind a key may be a Secret's, and that of a request is in no object.
    is_stored = end.obj is not None and end.key_of is None and end.value is not None
    own = cite_object(end.obj, *end.path) if end.obj and is_stored else constant(str(end.value))
    return own, *(constant(str(one)) for one in end.beside.values())


def draw_card(picture: Picture, card: Card) -> None:
    """Put a card in the place of the pieces that the picture offers for it."""
    replaced = {one.key for one in picture.pieces if re.fullmatch(picture.room, one.key)}
    if card.offers and not card.is_change:
        _remove(picture, {ADVICE})
    area = _find_area([one for one in picture.pieces if one.key in replaced and one.w])
    area = _grow(area, picture, replaced) if area else None
    layout = Layout(card, area.w) if area and area.w >= MIN_WIDTH else None
    if area and layout and layout.height <= area.h:
        replaced |= {one.key for one in picture.pieces if area.contains(one) and one.w <= area.w}
        _remove(picture, replaced)
        layout.draw(picture, area)
        return
    layout = Layout(card, picture.width)
    has_note_below = len(layout.offers) == 1 and not layout.is_row
    area = Area(0, 0, picture.width, layout.height + (2 * NOTE_PITCH + GAP) * has_note_below)
    shift = area.h + PADDING
    picture.pieces = [
        replace(one, y=one.y + shift, way=shift_path(one.way, shift)) for one in picture.pieces
    ]
    picture.height += shift
    layout.draw(picture, area)


def _find_area(pieces: list[Piece]) -> Area | None:
    if not pieces:
        return None
    x, y = min(one.x for one in pieces), min(one.y for one in pieces)
    right, bottom = max(one.x + one.w for one in pieces), max(one.y + one.h for one in pieces)
    return Area(x, y, right - x, bottom - y)


def _grow(area: Area, picture: Picture, replaced: set[str]) -> Area:
    """Extend an area downward and then sideways, into the space that no other piece uses."""
    others = [one for one in picture.pieces if one.w and one.h and one.key not in replaced]
    frames = [one for one in others if one.w > area.w and one.h > area.h and _overlaps(one, area)]
    others = [one for one in others if one not in frames and not area.contains(one)]
    left, right, bottom = 0.0, picture.width, picture.height
    for one in frames:
        left, right = max(left, one.x + PADDING), min(right, one.x + one.w - PADDING)
        bottom = min(bottom, one.y + one.h - PADDING)
    below = [one for one in others if _overlaps(one, area._replace(h=bottom - area.y))]
    area = area._replace(h=max(min([bottom, *(one.y - GAP for one in below)]) - area.y, area.h))
    beside = [one for one in others if _overlaps(one, area._replace(x=left, w=right - left))]
    left = max([left, *(one.x + one.w + PADDING for one in beside if one.x < area.x)])
    right = min([right, *(one.x - PADDING for one in beside if one.x > area.x)])
    left, right = min(left, area.x), max(right, area.x + area.w)
    return area._replace(x=left, w=right - left)


def _overlaps(piece: Piece, area: Area) -> bool:
    is_level = piece.y < area.y + area.h and area.y < piece.y + piece.h
    return is_level and piece.x < area.x + area.w and area.x < piece.x + piece.w


def _remove(picture: Picture, keys: set[str]) -> None:
    """Remove some pieces, along with their scrolling lists and the arrows that lead to them."""
    keys = keys | {one.row[0] for one in picture.pieces if one.row and one.key in keys}
    picture.pieces = [
        one
        for one in picture.pieces
        if one.key not in keys and keys.isdisjoint((*(one.ends or ()), *(one.row or ())[:1]))
    ]
    picture.keys = {one.key for one in picture.pieces}
