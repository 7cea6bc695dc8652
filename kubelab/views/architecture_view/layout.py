"""Where each part of the map is, and the routes between the parts.

Places depend only on the width and on which components and nodes exist, so nothing moves between
steps. There are two networks. The *API bus* connects every client to the API servers, and the
*pod network* connects the nodes. Each box knows its *spur*: the route from its edge to a network.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from math import ceil
from typing import Any

from kubelab.views.core.diagram import Point
from kubelab.views.core.picture import HEIGHT, STACK_BELOW

# A larger cluster shows one node in detail, and all nodes as tiles.
MAX_DETAILED_NODES = 8
NODE_GAP = 14
NODE_PARTS = ("kubelet", "runtime", "kube-proxy")
PART_WIDTH = 84
# The drum of etcd holds a title and five objects.
STORE_HEIGHT = 170
# The x coordinate of the API bus when the panels are stacked.
STACKED_BUS = 6


@dataclass
class Box:
    """A rectangle on the map, the names that it stands for in the trace, and its connections."""

    key: str
    x: float
    y: float
    w: float
    h: float
    names: tuple[str, ...] = ()
    spur: list[Point] = field(default_factory=list)
    network_spur: list[Point] = field(default_factory=list)
    # The frame of the node that contains this box.
    node: Box | None = None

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


class Layout:
    """The boxes of one frame at one width."""

    def __init__(self, data: dict[str, Any], width: float) -> None:
        self.width, self.stacked = width, width < STACK_BELOW
        self.boxes: dict[str, Box] = {}
        self._by_name: dict[str, Box] = {}
        self.replicas = {
            role: [one["name"] for one in group] for role, group in data["components"].items()
        }
        self.height: float = HEIGHT
        if self.stacked:
            self._stack_control_plane()
        else:
            self._spread_control_plane()
        self._place_replicas()
        self._place_nodes(data["nodes"])

    def add(self, box: Box) -> Box:
        self.boxes[box.key] = box
        for name in box.names:
            self._by_name.setdefault(name, box)
        return box

    def find(self, name: str) -> Box | None:
        """Return the box that stands for a component or pod, or None if the map has none."""
        return self._by_name.get(name)

    def _spread_control_plane(self) -> None:
        extra = max(self.width - 800, 0)
        several = len(self.replicas["apiserver"]) > 1
        left, w = 82 + extra * 0.05, 182 + extra * 0.1
        api_x = left + w + (22 if several or self.width < 790 else 34) + extra * 0.15
        api_w = (184 if several else 132) + extra * 0.15
        store_x = api_x + api_w + (12 if several else 30) + extra * 0.15
        self.add(Box("plane", 72, 0, self.width - 72, 204))
        self.add(Box("you", 0, 87, 60, 40, ("you", "faults")))
        self.add(Box("internet", 0, 164, 60, 26, ("kernel/internet", "internet")))
        self.add(Box("group/controller-manager", left, 24, w, 70))
        self.add(Box("group/scheduler", left, 120, w, 46))
        self.add(Box("add-ons", left, 174, w, 22, tuple(self.replicas["add-ons"])))
        self.add(Box("group/apiserver", api_x, 28, api_w, 152))
        self.add(Box("store", store_x, 28, self.width - 8 - store_x, STORE_HEIGHT))
        self.bus, self.top = 218.0, 232.0
        # The free strips in which the label of a message can stand.
        self.client_label = (left + w / 2, 107.0)
        self.store_label = ((api_x + api_w + store_x) / 2, 13.0)

    def _stack_control_plane(self) -> None:
        x, w = 24, self.width - 36
        self.add(Box("you", x, 0, 80, 40, ("you", "faults")))
        self.add(Box("internet", self.width - 88, 7, 72, 26, ("kernel/internet", "internet")))
        self.add(Box("group/controller-manager", x, 74, w, 70))
        self.add(Box("group/scheduler", x, 154, w, 46))
        self.add(Box("add-ons", x, 210, w, 22, tuple(self.replicas["add-ons"])))
        self.add(Box("group/apiserver", x, 260, w, 152))
        store = self.add(Box("store", x, 452, w, STORE_HEIGHT))
        self.add(Box("plane", 14, 50, self.width - 18, store.bottom - 42))
        self.bus, self.top = STACKED_BUS, store.bottom + 36
        self.client_label = (self.width / 2, 246.0)
        self.store_label = (self.width * 0.72, 434.0)

    def _place_replicas(self) -> None:
        """Let a single replica fill its group, and put several side by side."""
        for role in ("controller-manager", "scheduler", "apiserver", "etcd"):
            names = self.replicas[role]
            area = self.boxes["store" if role == "etcd" else f"group/{role}"]
            if len(names) == 1:
                self.add(Box(names[0], area.x, area.y, area.w, area.h, (names[0],)))
                continue
            inset = 0 if role in ("apiserver", "etcd") else 5
            pitch = (area.w - 2 * inset + 4) / max(len(names), 1)
            y, h = {"apiserver": (area.y, area.h), "etcd": (area.y - 2, 20)}.get(
                role, (area.bottom - 23, 19)
            )
            for at, name in enumerate(names):
                self.add(Box(name, area.x + inset + at * pitch, y, pitch - 4, h, (name,)))
        for name in (
            "you",
            "add-ons",
            *self.replicas["controller-manager"],
            *self.replicas["scheduler"],
        ):
            box = self.boxes[name]
            x = STACKED_BUS if self.stacked else self.boxes["group/apiserver"].x - 12
            if box.h == 19:
                box.spur = [(box.cx, box.bottom), (box.cx, box.bottom + 8), (x, box.bottom + 8)]
            else:
                box.spur = [(box.x if self.stacked else box.right, box.cy), (x, box.cy)]

    def _place_nodes(self, nodes: list[dict[str, Any]]) -> None:
        detailed = [node for node in nodes if node["detailed"]]
        is_large = len(detailed) < len(nodes)
        room = self.width - NODE_GAP - 10
        if self.stacked:
            columns, h, gap = 1, 132.0, 28
            w = room
        else:
            rows = 1 if len(detailed) <= 4 else 2
            columns, gap = max(ceil(len(detailed) / rows), 1), 8
            h = (HEIGHT - 20 - self.top - gap * (rows - 1)) / rows
            w = 232 if is_large else min((room + NODE_GAP) / columns - NODE_GAP, 380)
        left = NODE_GAP if is_large else NODE_GAP + (room + NODE_GAP - columns * (w + NODE_GAP)) / 2
        bottom = self.top + h
        if self.stacked:
            bottom = self.top + max(len(detailed), 1) * (h + gap) - gap
        if is_large and self.stacked:
            self.add(Box("fleet", left, bottom + gap, w, 260, ("kubelets",)))
            bottom += gap + 260
        elif is_large:
            x = left + w + NODE_GAP
            self.add(Box("fleet", x, self.top, self.width - 10 - x, h, ("kubelets",)))
        if self.stacked:
            self.height = bottom + 24
        self.network = self.width - 1.5 if self.stacked else self.height - 10
        internet = self.boxes["internet"]
        if self.stacked:
            internet.network_spur = [(internet.right, internet.cy), (self.network, internet.cy)]
        else:
            internet.network_spur = [(2, internet.bottom), (2, self.network)]
        if is_large:
            self.connect_tile(self.boxes["fleet"])
        for at, node in enumerate(detailed):
            x, y = left + at % columns * (w + NODE_GAP), self.top + at // columns * (h + gap)
            self._place_node(
                node, Box(f"node/{node['name']}", x, y, w, h, (f"kernel/{node['name']}",))
            )

    def _place_node(self, node: dict[str, Any], frame: Box) -> None:
        self.add(frame)
        frame.network_spur = self._to_network(frame, (frame.right, frame.bottom - 10))
        h = 26 if frame.h > 120 else 17
        first = frame.y + (26 if frame.h > 120 else 20)
        last = frame.bottom - h - (10 if frame.h > 120 else 4)
        for role, y in zip(NODE_PARTS, (first, (first + last) / 2, last), strict=True):
            name = f"{role}/{node['name']}"
            box = self.add(Box(name, frame.x + 8, y, PART_WIDTH, h, (name,), node=frame))
            if role != "runtime":
                box.spur = self._to_bus(frame, (box.x, box.cy))
        x = frame.x + PART_WIDTH + 20
        area = Box(f"pods/{node['name']}", x, first, frame.right - 6 - x, last + h - first)
        area.h -= 16 if frame.h > 120 else 0
        self.add(area)
        # The status of a failed node is long, so lines leave below the runtime and not through it.
        exit_y = (first + 3 * last) / 4 + h / 2 if node["failed"] else None
        self._place_pods(node["pods"], area, frame, exit_y)

    def _place_pods(
        self, pods: list[dict[str, Any]], area: Box, frame: Box, exit_y: float | None
    ) -> None:
        """List pods with their names if there is room, and otherwise pack them into a grid."""
        columns, pitch_y = max(int(area.w // 150), 1), 30.0
        pitch_x = area.w / columns
        if area.w < 110 or len(pods) > columns * (area.h // pitch_y):
            pitch_y = 17
        if len(pods) > columns * (area.h // pitch_y):
            columns = max(int(area.w // 66), 1)
            pitch_x = area.w / columns
        if len(pods) > columns * (area.h // pitch_y):
            pitch_x = pitch_y = fit_grid(len(pods), area.w - 4, area.h - 4, largest=30)
            columns = int((area.w - 4) // pitch_x)
        for at, pod in enumerate(pods):
            x, y = area.x + 2 + at % columns * pitch_x, area.y + 2 + at // columns * pitch_y
            names = tuple(filter(None, (pod["name"], pod["component"])))
            w = pitch_x - 4 if pitch_x > pitch_y else pitch_x
            box = self.add(Box(f"pod/{pod['name']}", x, y, w, pitch_y, names, node=frame))
            beside = (area.x - 6, box.cy)
            box.network_spur = [(x, box.cy), beside, (beside[0], frame.bottom - 4)]
            box.network_spur += self._to_network(frame, (beside[0], frame.bottom - 4))[1:]
            if pod["component"]:
                box.spur = [(x, box.cy), beside]
                if exit_y is not None:
                    turn = (beside[0], exit_y)
                    box.spur += self._to_bus(frame, turn)
                elif self.stacked or frame.y > self.top:
                    box.spur += self._to_bus(frame, (beside[0], frame.y - 4))
                else:
                    box.spur.append((beside[0], self.bus))

    def connect_tile(self, box: Box) -> None:
        """Connect a box inside the panel of a large cluster to both networks."""
        if self.stacked:
            box.spur = [(box.x, box.cy), (self.bus, box.cy)]
            box.network_spur = [(box.right, box.cy), (self.network, box.cy)]
        else:
            box.spur = [(box.cx, box.y), (box.cx, self.bus)]
            box.network_spur = [(box.cx, box.bottom), (box.cx, self.network)]

    def _to_bus(self, frame: Box, start: Point) -> list[Point]:
        if self.stacked:
            return [start, (self.bus, start[1])]
        return [start, (frame.x - 5, start[1]), (frame.x - 5, self.bus)]

    def _to_network(self, frame: Box, start: Point) -> list[Point]:
        if self.stacked:
            return [start, (self.network, start[1])]
        if frame.bottom < self.network - 20:
            return [start, (frame.right + 4, start[1]), (frame.right + 4, self.network)]
        if start[0] == frame.right:
            start = (frame.x + PART_WIDTH + 14, frame.bottom)
        return [start, (start[0], self.network)]

    def find_route(self, source: Box, target: Box) -> list[Point] | None:
        """Return the route between two boxes, or None if no link connects them."""
        if (points := self._route_from(source, target)) is not None:
            return points
        points = self._route_from(target, source)
        return points and points[::-1]

    def _route_from(self, source: Box, target: Box) -> list[Point] | None:
        if target.key in self.replicas["etcd"]:
            return self._route_to_etcd(source, target)
        if target.key in self.replicas["apiserver"] and source.spur:
            return self._route_to_api_server(source, target)
        if source.key.startswith("kubelet/") and target.key.startswith("runtime/"):
            if target.y - source.bottom >= 14:
                return [(source.cx, source.bottom), (target.cx, target.y)]
            x = source.right + 11
            return [
                (source.right, source.cy),
                (x, source.cy),
                (x, target.cy),
                (target.right, target.cy),
            ]
        if target.node is source and target.network_spur:
            # A node's kernel delivers a packet to one of its pods.
            inside = target.network_spur[1::-1]
            return [(inside[0][0], source.bottom), *inside]
        if source.key == "fleet" and target.spur:
            return source.spur + target.spur[::-1]
        if source.network_spur and target.network_spur and not (source.node or target.node):
            return self.find_network_route(source, target)
        return None

    def _route_to_api_server(self, client: Box, server: Box) -> list[Point]:
        x, y = client.spur[-1]
        is_single = len(self.replicas["apiserver"]) == 1
        if not self.stacked and y == self.bus:
            return [*client.spur, (server.cx, y), (server.cx, server.bottom)]
        if is_single:
            y = server.cy if self.stacked else min(max(y, server.y + 10), server.bottom - 12)
            return [*client.spur, (x, y), (server.x, y)]
        y = server.bottom + 12
        return [*client.spur, (x, y), (server.cx, y), (server.cx, server.bottom)]

    def _route_to_etcd(self, client: Box, member: Box) -> list[Point] | None:
        y = self.boxes["store"].y - 12 if self.stacked else 13
        end = [(member.cx, y), (member.cx, member.y)]
        if client.key in self.replicas["etcd"]:
            return [(client.cx, client.y), (client.cx, y), *end]
        if client.key == "you":
            start = client.spur if self.stacked else [(client.cx, client.y), (client.cx, 2)]
            y = y if self.stacked else 2
            return [*start, (start[-1][0], y), (member.cx, y), end[1]]
        if client.key not in self.replicas["apiserver"]:
            return None
        if self.stacked:
            x = client.x + client.w * 0.3
            return [(x, client.bottom), (x, y), *end]
        if len(self.replicas["apiserver"]) == len(self.replicas["etcd"]) == 1:
            return [(client.right, 107), (member.x, 107)]
        return [(client.cx, client.y), (client.cx, y), *end]

    def find_network_route(self, source: Box, target: Box | None) -> list[Point]:
        """Return the route across the pod network, or only as far as the network."""
        if target is not None and source.node is not None and source.node is target.node:
            return source.network_spur[:2] + target.network_spur[1::-1]
        return source.network_spur + (target.network_spur[::-1] if target else [])

    def place_label(self, source: Box, target: Box) -> tuple[str, Point, float]:
        """Return the name of the free strip for a message's label, its center and its width."""
        ends = (source, target)
        if any(end.key in self.replicas["etcd"] for end in ends):
            return "store", self.store_label, 190
        frames = [end.node or end for end in ends if (end.node or end).y >= self.top]
        if not frames:
            return "client", self.client_label, self.width if self.stacked else 210
        frame = frames[-1]
        if self.stacked:
            y = frame.y if frame.key.startswith("node/") else self.boxes["fleet"].y
            return "node", (self.width / 2, y - 15), self.width - 30
        if any(end.key.startswith(("node/", "tile/", "internet")) for end in ends):
            return "network", (frame.cx, self.network), 340
        return "node", (frame.cx, self.bus), 300


def fit_grid(count: int, w: float, h: float, *, largest: float) -> float:
    """Return the largest pitch at which a square grid of `count` cells fits into an area."""
    pitch = min(largest, (w * h / max(count, 1)) ** 0.5)
    while pitch > 0.5 and (w // pitch) * (h // pitch) < count:
        pitch *= 0.96
    return float(pitch)
