"""Where each part of the map is, and the routes between the parts.

From top to bottom, the map has the API server's clients, the API server, the nodes, and the
Services with their clients. etcd is a column on the right, which ends above the nodes if they need
its width. On a phone, it comes last. Places depend only on the width and on what exists.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import groupby
from math import ceil

from kubelab.views.core.drawing.diagram import Point
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW

# A larger cluster shows one node in detail, and all nodes as tiles.
MAX_DETAILED_NODES = 8
CARD_HEIGHT, BAR_HEIGHT, NETWORK_HEIGHT = 46, 24, 40
# The space between neighbors, and between rows, where the messages travel.
GAP, LANE = 10, 24
PATH_LANE = 12
# The relative widths of the cards in the top row.
CARD_WIDTHS = {"you": 72, "controller-manager": 244, "scheduler": 214, "add-ons": 160}
# The cluster autoscaler's name needs more room than other add-ons, and an HPA's formula keeps its.
NODE_GROUP_CARD_WIDTHS = {"you": 64, "controller-manager": 250, "scheduler": 184, "add-ons": 202}
LARGE_FORMULA_CARD_WIDTHS = {"you": 42, "controller-manager": 236, "scheduler": 104, "add-ons": 144}
COLUMN_WIDTH, COLUMN_SHARE, SHORT_COLUMN_HEIGHT = 224, 0.25, 100
MIN_NODE_WIDTH = 120
# What a node needs beyond that to list its static pods.
STATIC_PODS_EXTRA = 70
# What a node needs around its name, including its power switch.
NAME_MARGINS = 56
# On a phone, the nodes form rows, and the lower links to the API server run down the right side.
STACKED_NODE_HEIGHT, STACKED_NODES_PER_ROW, STACKED_BUS = 139, 3, 4
# A zone's panel shows below its nodes, with room for its name, or also for its disks.
ZONE_HEIGHT, ZONE_SHELF_HEIGHT = 18, 36
# How far it reaches into the lane above the Services, so that the nodes lose less height.
ZONE_OVERHANG = 6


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


def _stack_nodes(count: int, per_row: int, top: float, width: float, h: float) -> list[Box]:
    rows = ceil(count / per_row)
    boxes = []
    for at in range(rows):
        row = Box(0, top + at * (h + LANE), width, h)
        boxes += split_row(row, [1] * ceil(count / rows))
    return boxes[:count]


class Layout:
    """The boxes of one frame at one width.

    Args:
        width: The width of the picture.
        cards: The roles in the top row, from `CARD_WIDTHS`.
        nodes: The nodes that are drawn in detail.
        has_fleet: Whether all nodes are also drawn as tiles.
        has_network: Whether there are Services or clients to draw.
        has_node_groups: Whether the cluster autoscaler is among the add-ons.
        has_large_formula: Whether the other cards give way to an HPA's formula in large type.
        wide: The nodes that list their static pods.
        has_shelf: Whether there are disks that belong to no node.
        zones: The zone of each of `nodes`, if they are grouped by zone.
        has_zonal_disks: Whether these zones have disks.
        path_height: The height of a request's path, which takes their place across the whole width.
    """

    def __init__(
        self,
        width: float,
        cards: Sequence[str],
        nodes: Sequence[str],
        *,
        has_fleet: bool,
        has_network: bool,
        has_node_groups: bool = False,
        has_large_formula: bool = False,
        wide: Sequence[str] = (),
        has_shelf: bool = False,
        zones: Sequence[str] = (),
        has_zonal_disks: bool = False,
        path_height: float = 0,
    ) -> None:
        self.width, self.stacked = width, width < STACK_BELOW
        self.bus, self.has_path = width - STACKED_BUS, bool(path_height)
        column = max(COLUMN_WIDTH, width * COLUMN_SHARE)
        left = width if self.stacked else width - column - LANE
        self.bar = Box(0, CARD_HEIGHT + LANE, left, BAR_HEIGHT)
        widths = NODE_GROUP_CARD_WIDTHS if has_node_groups else CARD_WIDTHS
        widths = LARGE_FORMULA_CARD_WIDTHS if has_large_formula else widths
        top_row = split_row(Box(0, 0, left, CARD_HEIGHT), [widths[one] for one in cards])
        self.cards = dict(zip(cards, top_row, strict=True))
        top = self.bar.bottom + LANE
        below = NETWORK_HEIGHT + 2 * GAP if has_network or has_shelf else 0
        if path_height:
            below = ceil(path_height) + PATH_LANE
        self.zone_margin = ZONE_SHELF_HEIGHT if has_zonal_disks else ZONE_HEIGHT * bool(zones)
        weights = [1.0, 2.0] if has_fleet else [1.0] * len(nodes)
        if self.stacked:
            room = width - GAP
            per_row, h = 1 if has_fleet else STACKED_NODES_PER_ROW, STACKED_NODE_HEIGHT
            boxes = _stack_nodes(len(weights), per_row, top, room, h + self.zone_margin)
            bottom = (boxes[-1].bottom if boxes else top + STACKED_NODE_HEIGHT) + below
            self.column = Box(0, bottom + GAP / 2, width, SHORT_COLUMN_HEIGHT)
        else:
            is_crowded = len(weights) * (MIN_NODE_WIDTH + GAP) - GAP > left
            room, bottom = width if is_crowded else left, HEIGHT
            needs = [
                max(measure_text(one, 12, True) + NAME_MARGINS, MIN_NODE_WIDTH) for one in nodes
            ]
            if not has_fleet and sum(needs) <= room - GAP * (len(nodes) - 1) < max(
                needs, default=0
            ) * len(nodes):
                # A long name gets its room from the other nodes.
                weights = needs
            if wide and not has_fleet:
                # The static pods get what the other nodes can spare.
                spare = (room - GAP * (len(nodes) - 1) - sum(needs)) / len(wide)
                extra = min(spare, STATIC_PODS_EXTRA)
                if extra > 0:
                    weights = [
                        w + extra * (one in wide) for one, w in zip(nodes, needs, strict=True)
                    ]
            boxes = split_row(Box(0, top, room, HEIGHT - top - below), weights)
            self.column = Box(
                width - column, 0, column, SHORT_COLUMN_HEIGHT if is_crowded else HEIGHT
            )
            if path_height and not is_crowded:
                self.column = Box(width - column, 0, column, HEIGHT - below)
        self.cards["etcd"] = self.column
        self.height = max(bottom, self.column.bottom)
        self.has_one_row = all(box.y == top for box in boxes)
        self.nodes = dict(zip(nodes, boxes, strict=False))
        # Each panel with its zone. On a phone, a zone has one in each row of its nodes.
        self.zones: list[tuple[str, Box]] = []
        self._add_zones(dict(zip(nodes, zones, strict=False)), ZONE_OVERHANG * bool(below))
        self.fleet = boxes[-1] if has_fleet else None
        self.network = Box(0, bottom - NETWORK_HEIGHT, room, NETWORK_HEIGHT)
        if path_height:
            self.network = Box(
                0, bottom - path_height, room if self.stacked else width, path_height
            )
        self.shelf = self.network
        if has_network and has_shelf and not path_height:
            self.network, self.shelf = split_row(self.network, [2, 1])

    def _add_zones(self, zones: dict[str, str], overhang: float) -> None:
        """Give the neighbors in a zone one panel, for whose margin they become shorter."""
        zoned = [name for name in zones if zones[name]]
        for (zone, y), group in groupby(zoned, lambda name: (zones[name], self.nodes[name].y)):
            names = list(group)
            first, last = self.nodes[names[0]], self.nodes[names[-1]]
            self.zones.append((zone, Box(first.x, y, last.right - first.x, first.h + overhang)))
            for name in names:
                box = self.nodes[name]
                self.nodes[name] = Box(box.x, y, box.w, box.h + overhang - self.zone_margin)

    def get_lane_end(self, y: float) -> float:
        """Return how far to the right a label can reach at some height."""
        is_beside_column = not self.stacked and y - 8 < self.column.bottom
        return self.column.x - 2 if is_beside_column else self.width

    def route_to_api(self, box: Box, slot: int = 0) -> list[Point]:
        """Return the route from a card or a node to the API server. Each `slot` has its own."""
        bar = self.bar
        if box == self.column:
            if self.stacked:
                return [(self.bus, box.y), (self.bus, bar.bottom)]
            return [(box.x, bar.cy), (bar.right, bar.cy)]
        x = box.x + min(38, box.w / 4) + slot * min(110, box.w / 2)
        if box.bottom < bar.y:
            return [(x, box.bottom), (x, bar.y)]
        if box.y == bar.bottom + LANE and x < bar.right - GAP:
            return [(x, box.y), (x, bar.bottom)]
        y, bus = box.y - 9, self.bus if self.stacked else bar.right - 2 * GAP + slot * GAP
        return [(x, box.y), (x, y), (bus, y), (bus, bar.bottom)]

    def route_between(self, source: Box, target: Box) -> list[Point]:
        """Return the route of a message that does not pass through the API server."""
        if source == self.column:
            return self.route_between(target, source)[::-1]
        if target == self.column:
            x, edge = source.cx, source.bottom if source.y < self.bar.y else source.y
            y = edge + (GAP if source.y < self.bar.y else -GAP)
            if y > target.bottom or self.stacked:
                return [(x, edge), (x, y), (self.bus, y), (self.bus, target.y or target.bottom)]
            return [(x, edge), (x, y), (target.x, y)]
        start, end = (source.cx, source.bottom), (target.cx, target.bottom)
        if source.y == target.y and source.bottom + GAP < self.height and not self.has_path:
            y = source.bottom + GAP
            return [start, (source.cx, y), (target.cx, y), end]
        if source.y == target.y:
            y = source.y - LANE / 2
            return [(source.cx, source.y), (source.cx, y), (target.cx, y), (target.cx, target.y)]
        if source.y > target.y:
            return self.route_between(target, source)[::-1]
        x, y = self.bus if self.stacked else source.cx, target.y - GAP
        return [
            start,
            (source.cx, start[1] + GAP),
            (x, start[1] + GAP),
            (x, y),
            (target.cx, y),
            (target.cx, target.y),
        ]
