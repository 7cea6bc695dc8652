"""A diagram of boxes, groups, arrows and text, in the colors of the views.

Positions are in pixels from the top left corner. A tone is one of the palette's actors (`you`,
`api`, `etcd`, `controllers`, `scheduler`, `kubelet`, `proxy`, `dns`), `alarm` for a failure, or
None for neutral. Text is never shrunk or cut: `find_problems` reports whatever does not fit.
"""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from html import escape
from itertools import combinations, pairwise
from typing import NamedTuple

from kubelab.views.core.drawing.fonts import FAMILY, measure_text
from kubelab.views.core.drawing.palette import ACTORS, DARK, LIGHT

WIDTH = 800
LINE_SPACING = 1.3
MONO_FAMILY = "'DejaVu Sans Mono', Menlo, Consolas, monospace"
Point = tuple[float, float]


class Rect(NamedTuple):
    """The area of a shape. Its methods return points on its sides, for attaching arrows."""

    x: float
    y: float
    w: float
    h: float

    @property
    def center(self) -> Point:
        """The center of the area."""
        return self.x + self.w / 2, self.y + self.h / 2

    def left(self, at: float = 0.5) -> Point:
        """Return a point on the left side, from 0 at the top to 1 at the bottom."""
        return self.x, self.y + self.h * at

    def right(self, at: float = 0.5) -> Point:
        """Return a point on the right side, from 0 at the top to 1 at the bottom."""
        return self.x + self.w, self.y + self.h * at

    def top(self, at: float = 0.5) -> Point:
        """Return a point on the top side, from 0 at the left to 1 at the right."""
        return self.x + self.w * at, self.y

    def bottom(self, at: float = 0.5) -> Point:
        """Return a point on the bottom side, from 0 at the left to 1 at the right."""
        return self.x + self.w * at, self.y + self.h

    def contains(self, other: Rect, margin: float = 0) -> bool:
        """Check whether another area lies inside this one, with a margin on each side."""
        return (
            self.x + margin <= other.x <= self.x + self.w - margin - other.w
            and self.y + margin <= other.y <= self.y + self.h - margin - other.h
        )

    def overlaps(self, other: Rect) -> bool:
        """Check whether two areas overlap by more than a pixel."""
        across = min(self.x + self.w, other.x + other.w) - max(self.x, other.x)
        down = min(self.y + self.h, other.y + other.h) - max(self.y, other.y)
        return across > 1 and down > 1

    def find_exit(self, target: Point) -> Point:
        """Return the point at which a line from the center to a target leaves the area."""
        x, y = self.center
        dx, dy = target[0] - x, target[1] - y
        scale = max(abs(dx) / self.w, abs(dy) / self.h) * 2 or 1
        return x + dx / scale, y + dy / scale


def get_shade(shade: str, tone: str | None, neutral: str) -> str:
    """Return the palette role for a tone's `tint` or `deep` shade."""
    if tone is not None and tone not in (*ACTORS, "alarm"):
        raise ValueError(f"tone must be None, alarm or one of {', '.join(ACTORS)}, got {tone!r}")
    return f"{shade}-{tone}" if tone else neutral


def _paint(fill: str | None, stroke: str | None = None) -> str:
    """Return attributes with the light colors, and classes by which the dark theme replaces
    them.
    """
    classes = " ".join(f"{prefix}-{role}" for prefix, role in (("f", fill), ("s", stroke)) if role)
    outline = f' stroke="{LIGHT[stroke]}"' if stroke else ""
    return f'class="{classes}" fill="{LIGHT[fill] if fill else "none"}"{outline}'


def _measure_line(line: str, size: float, bold: bool) -> float:
    return measure_text(line.strip("`"), size, bold, mono=line.startswith("`"))


class Figure:
    """A diagram. `alt` describes it for readers who cannot see it."""

    def __init__(self, alt: str, height: float, width: float = WIDTH) -> None:
        self.alt, self.width, self.height = " ".join(alt.split()), width, height
        # Later layers cover earlier ones, whatever the order of the calls.
        self._layers: dict[str, list[str]] = {"groups": [], "lines": [], "boxes": [], "text": []}
        self._texts: list[tuple[str, Rect, Rect | None]] = []
        self._boxes: list[tuple[str, Rect]] = []
        self._groups: list[tuple[str, Rect]] = []

    def text(
        self,
        x: float,
        y: float,
        text: str,
        *,
        size: float = 13,
        bold: bool = False,
        tone: str | None = None,
        anchor: str = "start",
        inside: Rect | None = None,
    ) -> Rect:
        """Add lines of text with their top at `y`. A line in backticks is set in monospace.

        `anchor` is `start`, `middle` or `end`. The text must fit in `inside`, if that is given.
        """
        lines = text.split("\n")
        width = max(_measure_line(line, size, bold) for line in lines)
        left = x - width * {"start": 0, "middle": 0.5, "end": 1}[anchor]
        area = Rect(left, y, width, len(lines) * size * LINE_SPACING)
        for row, line in enumerate(lines):
            style = f' font-family="{MONO_FAMILY}"' if line.startswith("`") else ""
            style += ' font-weight="bold"' if bold else ""
            self._layers["text"].append(
                f'<text x="{x:g}" y="{y + size * (row * LINE_SPACING + 1):g}" font-size="{size:g}" '
                f'text-anchor="{anchor}" xml:space="preserve"{style} '
                f"{_paint(get_shade('deep', tone, 'ink'))}>{escape(line.strip('`'))}</text>"
            )
        self._texts.append((text, area, inside))
        return area

    def box(
        self,
        x: float,
        y: float,
        w: float,
        h: float,
        title: str,
        detail: str = "",
        *,
        tone: str | None = None,
        dashed: bool = False,
    ) -> Rect:
        """Add a box with a bold title and optional lines of detail, both centered."""
        area = Rect(x, y, w, h)
        fill, stroke = get_shade("tint", tone, "paper"), get_shade("deep", tone, "edge")
        self._add_rect("boxes", area, _paint(fill, stroke), dashed)
        self._boxes.append((title, area))
        parts = [part for part in ((title, 14, True), (detail, 12, False)) if part[0]]
        top = y + (h - sum((t.count("\n") + 1) * size for t, size, _ in parts) * LINE_SPACING) / 2
        for text, size, bold in parts:
            top += self.text(
                x + w / 2, top, text, size=size, bold=bold, anchor="middle", inside=area
            ).h
        return area

    def group(
        self,
        x: float,
        y: float,
        w: float,
        h: float,
        title: str,
        *,
        tone: str | None = None,
        dashed: bool = False,
    ) -> Rect:
        """Add a frame, such as a node, around other shapes. Its title takes the top 30 pixels."""
        area = Rect(x, y, w, h)
        self._add_rect("groups", area, _paint("soft", get_shade("deep", tone, "edge")), dashed)
        self._groups.append((title, area))
        self.text(x + 10, y + 7, title, bold=True, tone=tone, inside=area)
        return area

    def step(self, x: float, y: float, number: int, *, tone: str | None = None) -> None:
        """Add a numbered circle with its center at a point."""
        self._layers["text"].append(
            f'<circle cx="{x:g}" cy="{y:g}" r="10" {_paint(get_shade("deep", tone, "ink"))}/>'
            f'<text x="{x:g}" y="{y + 4.3:g}" font-size="12" font-weight="bold" '
            f'text-anchor="middle" {_paint("paper")}>{number}</text>'
        )
        self._texts.append((f"step {number}", Rect(x - 10, y - 10, 20, 20), None))

    def line(self, *points: Point, tone: str | None = None, dashed: bool = False) -> None:
        """Add a line without arrowheads."""
        path = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
        dashes = ' stroke-dasharray="5 4"' if dashed else ""
        paint = _paint(None, get_shade("deep", tone, "muted"))
        self._layers["lines"].append(
            f'<polyline points="{path}" stroke-width="1.6"{dashes} {paint}/>'
        )

    def arrow(
        self,
        source: Rect | Point,
        target: Rect | Point,
        label: str = "",
        *,
        step: int | None = None,
        tone: str | None = None,
        dashed: bool = False,
        both: bool = False,
        via: Sequence[Point] = (),
        flip: bool = False,
        at: float = 0.5,
    ) -> None:
        """Add an arrow between shapes or points, through the corners in `via`.

        The step number and the label are placed at the fraction `at` of the longest segment. The
        label is above or to the right of the line, or on the other side with `flip`.
        """
        ends = [end.center if isinstance(end, Rect) else end for end in (source, target)]
        points = [ends[0], *via, ends[1]]
        if isinstance(source, Rect):
            points[0] = source.find_exit(points[1])
        if isinstance(target, Rect):
            points[-1] = target.find_exit(points[-2])
        self.line(*points, tone=tone, dashed=dashed)
        self._add_arrowhead(points[-2], points[-1], tone)
        if both:
            self._add_arrowhead(points[1], points[0], tone)
        (x1, y1), (x2, y2) = max(pairwise(points), key=lambda pair: math.dist(*pair))
        x, y = x1 + (x2 - x1) * at, y1 + (y2 - y1) * at
        if step is not None:
            self.step(x, y, step, tone=tone)
        if not label:
            return
        gap, lines = 5 if step is None else 13, label.split("\n")
        height = len(lines) * 12 * LINE_SPACING
        # A slanted line needs more distance, so that it clears the corners of the label.
        if abs(x2 - x1) >= abs(y2 - y1):
            width = max(_measure_line(line, 12, False) for line in lines)
            gap_y = gap + abs((y2 - y1) / (x2 - x1 or 1)) * width / 2
            top = y + gap_y if flip else y - gap_y - height
            self.text(x, top, label, size=12, tone=tone, anchor="middle")
        else:
            gap_x = gap + 2 + abs((x2 - x1) / (y2 - y1)) * height / 2
            left, anchor = (x - gap_x, "end") if flip else (x + gap_x, "start")
            self.text(left, y - height / 2, label, size=12, tone=tone, anchor=anchor)

    def _add_arrowhead(self, tail: Point, tip: Point, tone: str | None) -> None:
        angle = math.degrees(math.atan2(tip[1] - tail[1], tip[0] - tail[0]))
        self._layers["lines"].append(
            f'<path d="M1 0L-10 -5V5Z" transform="translate({tip[0]:.1f} {tip[1]:.1f}) '
            f'rotate({angle:.1f})" {_paint(get_shade("deep", tone, "muted"))}/>'
        )

    def _add_lifeline(self, x: float, y: float, height: float) -> None:
        self._layers["groups"].append(f'<path d="M{x:g} {y:g}v{height:g}" {_paint(None, "rule")}/>')

    def _add_rect(self, layer: str, area: Rect, paint: str, dashed: bool) -> None:
        dashes = ' stroke-dasharray="5 4"' if dashed else ""
        self._layers[layer].append(
            f'<rect x="{area.x:g}" y="{area.y:g}" width="{area.w:g}" height="{area.h:g}" rx="7" '
            f'stroke-width="1.5"{dashes} {paint}/>'
        )

    def find_problems(self) -> list[str]:
        """Return a sentence for each text or shape that overflows or collides with another."""
        problems = [] if self.alt else ["the figure has no alt text"]
        canvas = Rect(0, 0, self.width, self.height)
        texts = [(text, area) for text, area, _ in self._texts]
        for name, area in (*texts, *self._boxes, *self._groups):
            if not canvas.contains(area, 1):
                problems.append(f"{name!r} extends beyond the figure")
        for text, area, owner in self._texts:
            if owner is not None and not owner.contains(area, 3):
                problems.append(f"{text!r} ({area.w:.0f} x {area.h:.0f}) does not fit in its box")
            for name, shape in (*self._boxes, *self._groups):
                if shape != owner and shape.overlaps(area) and not shape.contains(area):
                    problems.append(f"{text!r} crosses the edge of {name!r}")
        for (first, one, _), (second, other, _) in combinations(self._texts, 2):
            if one.overlaps(other):
                problems.append(f"{first!r} overlaps {second!r}")
        for (first, one), (second, other) in combinations(self._boxes, 2):
            if one.overlaps(other) and not one.contains(other):
                problems.append(f"the boxes {first!r} and {second!r} overlap")
        return problems

    def render(self, dark: bool = False) -> str:
        """Return the SVG, which follows the reader's color scheme unless `dark` forces one.

        The background is opaque, so the figure is readable even on a page with the other theme.
        """
        body = f'<rect width="{self.width:g}" height="{self.height:g}" rx="8" {_paint("paper")}/>\n'
        body += "\n".join(markup for layer in self._layers.values() for markup in layer)
        used = {name for names in re.findall(r' class="([^"]+)"', body) for name in names.split()}
        rules = "".join(
            f".{name}{{{'fill' if name[0] == 'f' else 'stroke'}:{DARK[name[2:]]}}}"
            for name in sorted(used)
        )
        style = rules if dark else f"@media (prefers-color-scheme:dark){{{rules}}}"
        svg = (
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{self.width:g}" '
            f'height="{self.height:g}" viewBox="0 0 {self.width:g} {self.height:g}" role="img" '
            f'font-family="{escape(FAMILY)}">\n<title>{escape(self.alt)}</title>\n'
            f"<style>{style}</style>\n{body}\n</svg>\n"
        )
        # ASCII survives any way in which a front end turns the file into a data URL.
        return svg.encode("ascii", "xmlcharrefreplace").decode()
