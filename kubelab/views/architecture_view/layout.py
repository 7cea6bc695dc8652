"""Where each part of the map is, and the routes between the parts.

From top to bottom, the map has the API server's clients and etcd, the API server, the nodes, and
the Services with their clients. Places depend only on the width and on what exists, so nothing
moves between steps.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from kubelab.views.core.diagram import Point
from kubelab.views.core.picture import HEIGHT, STACK_BELOW

# A larger cluster shows one node in detail, and all nodes as tiles.
MAX_DETAILED_NODES = 8
CARD_HEIGHT, BAR_HEIGHT, NETWORK_HEIGHT = 46, 24, 40
# The space between neighbors, and between rows, where the messages travel.
GAP, LANE = 10, 24
# The relative widths of the cards in the top row.
CARD_WIDTHS = {"you": 76, "controller-manager": 256, "scheduler": 232, "add-ons": 176, "etcd": 196}
# On a phone, the nodes form a column, and their links to the API server run down its left side.
STACKED_NODE_HEIGHT, STACKED_BUS = 152, 5


@dataclass(frozen=True)
class Box:
    """A rectangle on the map."""

    x: float
    y: float
    w: float
    h: float

    @property
    def right(self) -> float:
        return self.x + self.w

    @property
    def bottom(self) -> float:
        return self.y + self.h

    @property
    def cx(self) -> float:
        return self.x + self.w / 2

    @property
    def cy(self) -> float:
        return self.y + self.h / 2


def split_row(row: Box, weights: Sequence[float]) -> list[Box]:
    """Divide a row into boxes whose widths are in proportion to some weights."""
    room, x, boxes = row.w - GAP * (len(weights) - 1), row.x, []
    for weight in weights:
        boxes.append(Box(x, row.y, room * weight / sum(weights), row.h))
        x = boxes[-1].right + GAP
    return boxes


def fit_grid(count: int, w: float, h: float, *, largest: float) -> float:
    """Return the largest pitch at which a square grid of `count` cells fits into an area."""
    pitch = min(largest, (w * h / max(count, 1)) ** 0.5)
    while pitch > 0.5 and (w // pitch) * (h // pitch) < count:
        pitch *= 0.96
    return float(pitch)


class Layout:
    """The boxes of one frame at one width.

    Args:
        width: The width of the picture.
        cards: The roles in the top row, from `CARD_WIDTHS`.
        nodes: The nodes that are drawn in detail.
        has_fleet: Whether all nodes are also drawn as tiles.
        has_network: Whether there are Services or clients to draw.
    """

    def __init__(
        self,
        width: float,
        cards: Sequence[str],
        nodes: Sequence[str],
        *,
        has_fleet: bool,
        has_network: bool,
    ) -> None:
        self.width, self.stacked = width, width < STACK_BELOW
        self.bar = Box(0, CARD_HEIGHT + LANE, width, BAR_HEIGHT)
        self.cards: dict[str, Box] = {}
        top = self.bar.bottom + LANE
        self._place_cards(cards[:2] if self.stacked else cards, Box(0, 0, width, CARD_HEIGHT))
        below = NETWORK_HEIGHT + 2 * GAP if has_network else 0
        weights = [1, 2.2] if has_fleet else [1] * len(nodes)
        if self.stacked:
            left = STACKED_BUS + GAP
            self._place_cards(cards[2:], Box(left, top, width - left, CARD_HEIGHT))
            top, pitch = top + CARD_HEIGHT + LANE, STACKED_NODE_HEIGHT + LANE
            boxes = [
                Box(left, top + at * pitch, width - left, STACKED_NODE_HEIGHT)
                for at in range(len(weights))
            ]
            self.height = top + max(len(boxes), 1) * pitch - LANE + below
        else:
            self.height = HEIGHT
            boxes = split_row(Box(0, top, width, HEIGHT - top - below), weights)
        self.nodes = dict(zip(nodes, boxes, strict=False))
        self.fleet = boxes[-1] if has_fleet else None
        self.network = Box(0, self.height - NETWORK_HEIGHT, width, NETWORK_HEIGHT)

    def _place_cards(self, roles: Sequence[str], row: Box) -> None:
        self.cards |= zip(roles, split_row(row, [CARD_WIDTHS[one] for one in roles]), strict=True)

    def route_to_api(self, box: Box, slot: int = 0) -> list[Point]:
        """Return the route from a card or a node to the API server. Each `slot` has its own."""
        x = box.x + min(38, box.w / 4) + slot * min(110, box.w / 2)
        if box.bottom < self.bar.y:
            return [(x, box.bottom), (x, self.bar.y)]
        if box.y == self.bar.bottom + LANE:
            return [(x, box.y), (x, self.bar.bottom)]
        y = box.y - LANE / 2
        return [(x, box.y), (x, y), (STACKED_BUS, y), (STACKED_BUS, self.bar.bottom)]

    def route_between(self, source: Box, target: Box) -> list[Point]:
        """Return the route of a message that does not pass through the API server."""
        start, end = (source.cx, source.bottom), (target.cx, target.bottom)
        if source.y == target.y and source.bottom + GAP < self.height:
            y = source.bottom + GAP
            return [start, (source.cx, y), (target.cx, y), end]
        if source.y == target.y:
            y = source.y - LANE / 2
            return [(source.cx, source.y), (source.cx, y), (target.cx, y), (target.cx, target.y)]
        if source.y > target.y:
            return self.route_between(target, source)[::-1]
        x, y = STACKED_BUS if self.stacked else source.cx, target.y - GAP
        return [
            start,
            (source.cx, start[1] + GAP),
            (x, start[1] + GAP),
            (x, y),
            (target.cx, y),
            (target.cx, target.y),
        ]
