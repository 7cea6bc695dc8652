"""A picture as a list of keyed SVG pieces, and the basic SVG elements.

A piece has a key, a position, markup and data that says what it represents. Only the pieces that
changed are sent to the page, which keeps steps small and lets the page animate them. The same frame
always produces the same bytes. All text is escaped, and no element has an ID, so that several
pictures can share a page.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from functools import lru_cache
from html import escape as marked_up
from typing import Any, NamedTuple

from kubelab.views.core.drawing.evidence import Fact, describe_source
from kubelab.views.core.drawing.fonts import MONO
from kubelab.views.core.drawing.palette import LIGHT, get_color_var, resolve_colors

# A JupyterLab cell on a laptop shows about 830 x 560 px. This is what remains for the picture
# between the headline and the time track.
WIDTH, HEIGHT = 800, 330
# Below this width, a view stacks its panels and may be as tall as it needs to be.
STACK_BELOW = 720
MIN_FONT_SIZE = 12
# A tooltip names at most this many sources.
MAX_SOURCES = 4
# The maximum number of differences to highlight between a view and its fork.
MAX_HIGHLIGHTED = 200
# These kinds of pieces describe a step rather than the cluster, so comparisons ignore them.
TRANSIENT_KINDS = (
    "event",
    "message",
    "revision",
    "key",
    "field",
    "hop",
    "query",
    "lookup",
    "chip",
    "check",
    "call",
    "log",
    "answer",
    "column",
    "write",
    "fold",
    "page",
    "line",
    "folder",
)
# A piece of this kind opens more of its view's picture, and leaves the selection as it is.
LINK = "link"
FONT = "DejaVu Sans, Verdana, Arial, sans-serif"


# The layers, from bottom to top: backgrounds, message lines, items and message labels. Lines pass
# behind any items in their way, so they need no routing around obstacles.
GROUND, LINES, THINGS, LABELS = range(4)


class Scroll(NamedTuple):
    """A list that shows `size` rows from `first`, and can scroll from `start` to `end`."""

    first: int
    size: int
    start: int
    end: int
    total: int
    pitch: float
    width: float
    height: float
    # The footer counts items, of which a row may hold several.
    items: int
    per_row: int


# Not frozen, because each step builds hundreds, and freezing makes that several times slower.
@dataclass
class Piece:
    """One keyed part of a picture. `body` is drawn relative to (0, 0) and placed at (x, y).

    `w` and `h` are its size, which determines where messages attach. For a message, `way` is the
    path that it travels, and `beat` is its position in the animation (starting at 1).

    A `passing` piece is visible only while it travels, or once its row is scrolled into view. A
    piece that `glides` is animated to its new position, because that move is the point of the step.
    Other pieces are simply repositioned.
    """

    key: str
    x: float
    y: float
    body: str
    kind: str = ""
    name: str = ""
    state: str = ""
    actor: str = ""
    event: int | None = None
    ring: bool = False
    label: str = ""
    w: float = 0
    h: float = 0
    layer: int = THINGS
    way: str = ""
    beat: int = 0
    passing: bool = False
    glides: bool = False
    # The facts behind the piece's numbers. For an arrow, the first two name sender and receiver.
    facts: tuple[Fact, ...] = ()
    # The names that the piece represents in the trace, such as `kubelet/node-1` or `coredns/*`.
    stands_for: tuple[str, ...] = ()
    # If the piece is highlighted as the one that acts, the fact that names it.
    acts: Fact | None = None
    # For an arrow, the keys of the pieces at its start and its end.
    ends: tuple[str, str] | None = None
    # A scrolling list has `scroll`. Its rows have its key and their index (see `scrolling.py`).
    scroll: Scroll | None = None
    row: tuple[str, int] | None = None
    # If the body invites a click, what to draw instead in a picture that cannot react to one.
    still: str | None = None

    @property
    def still_body(self) -> str:
        return self.body if self.still is None else self.still

    @property
    def source(self) -> str:
        """The events and fields that this piece was drawn from."""
        facts = (self.acts, *self.facts) if self.acts else self.facts
        sources = dict.fromkeys(describe_source(fact) for fact in facts[:MAX_SOURCES])
        return "; ".join(source for source in sources if source)

    def markup(self, *, data: bool = True) -> str:
        """Return the piece as a still SVG group, by default with its `data-` attributes."""
        names = ("kind", "name", "state", "actor", "event", "source") if data else ()
        attributes = "".join(
            f' data-{name}="{escape_text(str(value))}"'
            for name in names
            if (value := getattr(self, name)) not in ("", None)
        )
        at = f"translate({format_number(self.x)} {format_number(self.y)})"
        return f'<g transform="{at}"{attributes}>{self.still_body}</g>'

    def to_json(self) -> dict[str, Any]:
        """Return the data that the page needs to draw the piece, without empty fields."""
        fields: dict[str, object] = {
            "kind": self.kind,
            "name": self.name,
            "state": self.state,
            "actor": self.actor,
            "event": self.event,
            "ring": self.ring,
            "acts": self.acts is not None,
            "label": self.label,
            "way": self.way,
            "beat": self.beat,
            "passing": self.passing,
            "glides": self.glides,
            "source": self.source,
            "scroll": self.scroll and self.scroll._asdict(),
            "row": self.row,
        }
        if self.layer != THINGS:
            fields["layer"] = self.layer
        if self.layer == LABELS:
            # The page needs the width to keep a moving label inside the picture.
            fields["w"] = round(self.w, 1)
        return {
            "key": self.key,
            "x": round(self.x, 1),
            "y": round(self.y, 1),
            "body": self.body,
            **{
                name: value
                for name, value in fields.items()
                if value not in ("", None, False, 0) or name == "layer"
            },
        }


@dataclass
class Picture:
    """Pieces in drawing order, on a canvas of `width` by `height`."""

    height: float
    alt: str = ""
    pieces: list[Piece] = field(default_factory=list)
    keys: set[str] = field(default_factory=set, repr=False)
    width: float = WIDTH
    # The space around a standalone picture, so that outlines at its border are not cut off.
    margin: float = 2
    # The fields that new pieces get while a row of a scrolling list is being drawn.
    row_fields: dict[str, Any] = field(default_factory=dict)
    # A pattern for the keys of the pieces whose place a broken link takes, if it can show one.
    room: str = ""

    def put(
        self,
        key: str,
        x: float,
        y: float,
        w: float,
        h: float,
        body: str,
        **data: Any,
    ) -> Piece:
        """Add a piece of the given size, and extend the picture's height to fit it."""
        self.add(key, x, y, body, w=w, h=h, **data)
        self.height = max(self.height, y + h)
        return self.pieces[-1]

    def piece(self, key: str) -> Piece | None:
        """Return the piece with the given key, or None."""
        if key not in self.keys:
            return None
        return next(piece for piece in self.pieces if piece.key == key)

    def add(self, key: str, x: float, y: float, body: str, **data: Any) -> None:
        """Add a piece on top of the existing ones. Its key must be unique."""
        assert key not in self.keys, f"two pieces have the key {key!r}"
        self.keys.add(key)
        data |= self.row_fields
        self.pieces.append(Piece(key, x, y, body, **data))

    def svg(self, theme: dict[str, str] = LIGHT) -> str:
        """Return the picture as a standalone SVG document in the colors of a theme."""
        pieces = sorted(self.pieces, key=lambda piece: piece.layer)
        return self.document("".join(p.markup() for p in pieces if not p.passing), theme)

    def document(self, content: str, theme: dict[str, str]) -> str:
        """Wrap markup in an SVG document of this picture's size."""
        width, height = (
            format_number(self.width + 2 * self.margin),
            format_number(self.height + 2 * self.margin),
        )
        origin = format_number(-self.margin)
        svg = (
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="{origin} {origin} {width} {height}" '
            f'width="{width}" height="{height}" font-family="{FONT}">'
            f'<rect x="{origin}" y="{origin}" width="100%" height="100%" '
            f'fill="{get_color_var("paper")}"/>'
            f"{content}</svg>"
        )
        return resolve_colors(svg, theme)


def diff_pieces(before: dict[str, Piece], after: dict[str, Piece]) -> list[dict[str, Any]]:
    """Return the updates that turn one set of keyed pieces into another.

    For a piece that has only moved, the update contains just the new position.
    """
    out = []
    for key, piece in after.items():
        previous = before.get(key)
        if previous == piece:
            continue
        # Compare what the page receives, because a fact may only have been read at a later event.
        new = piece.to_json()
        old = previous.to_json() if previous is not None and previous.body == piece.body else {}
        place = {"key": key, "x": new["x"], "y": new["y"]}
        if old != new:
            out.append(place if old | place == new else new)
    return out


def diff_order(before: list[str], after: list[str]) -> dict[str, Any]:
    """Describe a change in the order of pieces: the removed keys, and each new key's predecessor.

    This avoids sending the complete order of a large picture again. The result is empty if nothing
    changed, and contains the complete order if existing pieces changed places.
    """
    old, new = dict.fromkeys(before), dict.fromkeys(after)
    if [key for key in before if key in new] != [key for key in after if key in old]:
        return {"order": after}
    gone = [key for key in before if key not in new]
    come = [[key, after[at - 1] if at else ""] for at, key in enumerate(after) if key not in old]
    return {"gone": gone, "come": come} if gone or come else {}


def find_changed_keys(before: Picture, after: Picture) -> list[str]:
    """Return the keys of the named pieces whose state differs between two pictures."""
    there = {piece.key: piece.state for piece in before.pieces}
    named = [p for p in after.pieces if p.name and p.kind not in TRANSIENT_KINDS]
    return [piece.key for piece in named if there.get(piece.key) != piece.state][:MAX_HIGHLIGHTED]


def keep_outermost(picture: Picture, keys: list[str]) -> list[str]:
    """Leave out the pieces that lie inside another of these, such as the parts of a node."""
    wanted = set(keys)
    pieces = [one for one in picture.pieces if one.key in wanted]

    def is_inside(piece: Piece, other: Piece) -> bool:
        x, y = piece.x + piece.w / 2 - other.x, piece.y + piece.h / 2 - other.y
        return piece.w * piece.h < other.w * other.h and 0 < x < other.w and 0 < y < other.h

    return [one.key for one in pieces if not any(is_inside(one, other) for other in pieces)]


def find_removed_labels(before: Picture, after: Picture) -> list[str]:
    """Return the labels of the named pieces that are missing from the later picture."""
    left = [p for p in before.pieces if p.name and p.key not in after.keys]
    return [p.label or p.name for p in left if p.kind not in TRANSIENT_KINDS]


def shift_path(way: str, dy: float) -> str:
    """Move a message's path down by `dy`."""
    return re.sub(
        r"(-?[\d.]+) (-?[\d.]+)", lambda at: f"{at[1]} {format_number(float(at[2]) + dy)}", way
    )


# Characters that are unsafe in XML: control characters, surrogates and two noncharacters.
_UNSAFE_CHARACTERS = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff\ufffe\uffff]")


def escape_text(words: str) -> str:
    """Escape a user's text for markup, replacing control characters with visible symbols."""
    return marked_up(_UNSAFE_CHARACTERS.sub(_replace_unsafe_character, words))


def _replace_unsafe_character(match: re.Match[str]) -> str:
    code = ord(match[0])
    return chr(0x2400 + code) if code < 0x20 else "\u2421" if code == 0x7F else "\ufffd"


def translate_markup(x: float, y: float, body: str) -> str:
    """Wrap markup in a group that moves it to a position."""
    return f'<g transform="translate({format_number(x)} {format_number(y)})">{body}</g>'


def format_number(value: float) -> str:
    """Format a coordinate with at most one decimal place."""
    text = f"{value:.1f}"
    return text[:-2] if text.endswith(".0") else text


@lru_cache(maxsize=4096)
def draw_rect(
    x: float,
    y: float,
    w: float,
    h: float,
    *,
    fill: str = "none",
    stroke: str = "",
    width: float = 1.5,
    radius: float = 4,
    dash: str = "",
) -> str:
    """Draw a rectangle. Colors are given as roles in the palette."""
    return (
        f'<rect x="{format_number(x)}" y="{format_number(y)}" width="{format_number(max(w, 0))}" '
        f'height="{format_number(h)}" '
        f'rx="{format_number(radius)}"{format_paint(fill, stroke, width, dash)}/>'
    )


def draw_path(
    d: str, *, fill: str = "none", stroke: str = "", width: float = 1.5, dash: str = ""
) -> str:
    """Draw an SVG path."""
    return f'<path d="{d}"{format_paint(fill, stroke, width, dash)}/>'


@lru_cache(maxsize=4096)
def draw_line(
    x1: float,
    y1: float,
    x2: float,
    y2: float,
    *,
    stroke: str = "line",
    width: float = 1.5,
    dash: str = "",
) -> str:
    """Draw a straight line."""
    d = f"M{format_number(x1)} {format_number(y1)}L{format_number(x2)} {format_number(y2)}"
    return draw_path(d, stroke=stroke, width=width, dash=dash)


def format_paint(fill: str, stroke: str, width: float, dash: str) -> str:
    """Return the SVG attributes for fill and stroke."""
    out = f' fill="{get_color_var(fill) if fill != "none" else "none"}"'
    if stroke:
        out += f' stroke="{get_color_var(stroke)}" stroke-width="{format_number(width)}"'
    if dash:
        out += f' stroke-dasharray="{dash}"'
    return out


@lru_cache(maxsize=4096)
def draw_text(
    x: float,
    y: float,
    words: str,
    *,
    size: float = 13,
    fill: str = "ink",
    anchor: str = "start",
    bold: bool = False,
    mono: bool = False,
) -> str:
    """Draw a line of text on the baseline `y`."""
    weight = ' font-weight="600"' if bold else ""
    if mono:
        weight += f' font-family="{marked_up(MONO)}" xml:space="preserve"'
    place = f' text-anchor="{anchor}"' if anchor != "start" else ""
    return (
        f'<text x="{format_number(x)}" y="{format_number(y)}" '
        f'font-size="{format_number(max(size, MIN_FONT_SIZE))}"{weight}{place} '
        f'fill="{get_color_var(fill)}">{escape_text(words)}</text>'
    )
