"""Sequence diagrams and timelines, which are figures that lay themselves out."""

from __future__ import annotations

from collections.abc import Mapping

from generators.figures.figure import LINE_SPACING, WIDTH, Figure
from kubelab.views.core.drawing.fonts import measure_text

MARGIN = 12


class Sequence(Figure):
    """A sequence diagram. `actors` maps each title to its tone. It grows with each message."""

    def __init__(self, alt: str, actors: Mapping[str, str | None], width: float = WIDTH) -> None:
        super().__init__(alt, 70, width)
        self._tones, self._steps = dict(actors), 0
        column = (width - 2 * MARGIN) / len(actors)
        self._columns = {name: MARGIN + column * (n + 0.5) for n, name in enumerate(actors)}
        size = min(column - 10, 170)
        for name, x in self._columns.items():
            self.box(x - size / 2, MARGIN, size, 46, name, tone=actors[name])

    def _add_row(self, height: float) -> float:
        """Extend the lifelines by a row, and return the row's top."""
        top = self.height - MARGIN
        for x in self._columns.values():
            self._add_lifeline(x, top, height)
        self.height += height
        return top

    def message(self, source: str, target: str, label: str, *, dashed: bool = False) -> None:
        """Add the next numbered message. Use `dashed` for a response or a watch event."""
        if source == target:
            raise ValueError("a message needs two actors; use note for what one actor does")
        height = (label.count("\n") + 1) * 12 * LINE_SPACING + 26
        y = self._add_row(height) + height - 11
        start, end, tone = self._columns[source], self._columns[target], self._tones[source]
        self._steps += 1
        self.arrow((start, y), (end, y), label, tone=tone, dashed=dashed)
        self.step(start + (-11 if end > start else 11), y, self._steps, tone=tone)

    def note(self, actor: str, text: str) -> None:
        """Add a box on an actor's lifeline that says what the actor does."""
        lines = text.split("\n")
        width = max(measure_text(line, 12, mono=line.startswith("`")) for line in lines) + 18
        height = len(lines) * 12 * LINE_SPACING + 12
        x = min(max(self._columns[actor] - width / 2, MARGIN), self.width - MARGIN - width)
        self.box(
            x, self._add_row(height + 14) + 8, width, height, "", text, tone=self._tones[actor]
        )


class Timeline(Figure):
    """Lanes of spans and events over a time axis from 0 to `end`, with a label at each tick."""

    LANE_HEIGHT = 64

    def __init__(
        self,
        alt: str,
        lanes: list[str],
        end: float,
        ticks: Mapping[float, str],
        width: float = WIDTH,
    ) -> None:
        bottom = MARGIN + len(lanes) * self.LANE_HEIGHT
        super().__init__(alt, bottom + 40, width)
        self._left = max(measure_text(lane, 13, True) for lane in lanes) + 3 * MARGIN
        self._scale = (width - self._left - 3 * MARGIN) / end
        self._tops = {lane: MARGIN + n * self.LANE_HEIGHT for n, lane in enumerate(lanes)}
        for lane, top in self._tops.items():
            self.text(MARGIN, top + 19, lane, bold=True)
        self.arrow((self._left, bottom), (width - MARGIN, bottom))
        for time, label in ticks.items():
            self._add_lifeline(self.get_x(time), MARGIN, bottom + 5 - MARGIN)
            self.text(self.get_x(time), bottom + 8, label, size=12, anchor="middle")

    def get_x(self, time: float) -> float:
        """Return the horizontal position of a time."""
        return self._left + time * self._scale

    def span(
        self, lane: str, start: float, end: float, label: str = "", *, tone: str | None = None
    ) -> None:
        """Add a bar for a state that lasts from `start` to `end`."""
        x, width = self.get_x(start), (end - start) * self._scale
        self.box(x, self._tops[lane] + 8, width, 40, "", label, tone=tone)

    def event(
        self, lane: str, time: float, label: str, *, tone: str | None = None, flip: bool = False
    ) -> None:
        """Mark a moment, with its label to the right, or to the left with `flip`."""
        x, top = self.get_x(time), self._tops[lane]
        self.arrow((x, top + 8), (x, top + 48), label, tone=tone, flip=flip)
