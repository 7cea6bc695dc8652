"""Where each part of the map is, and the routes between the parts.

Places depend only on the width and on which components and nodes exist, so nothing moves between
steps. There are two networks. The *API bus* connects every client to the API servers, and the
*pod network* connects the nodes. Each box knows its *spur*: the route from its edge to a network.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from math import ceil
from typing import Any

from kubelab.sim.plurals import get_natural_sort_key
from kubelab.views.core.diagram import Point
from kubelab.views.core.picture import HEIGHT, STACK_BELOW

# A larger cluster shows one node in detail, and all nodes as tiles.
MAX_DETAILED_NODES = 8
NODE_GAP = 11
NODE_PARTS = ("kubelet", "runtime", "kube-proxy")
PART_WIDTH = 77
# The rest of a notebook cell is left for a control bar and a command line.
MAP_HEIGHT = HEIGHT - 64
STACKED_STORE_HEIGHT = 170
# The height of a pod on two lines, and the range of heights of a pod on one.
TALL_POD, MAX_POD, MIN_POD = 30.0, 18.0, 13.0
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


def get_pod_key(pod: Mapping[str, object]) -> str:
    return str(pod.get("key") or f"pod/{pod['name']}")


class Layout:
    """The boxes of one frame at one width."""

    def __init__(self, data: dict[str, Any], width: float) -> None:
        self.width, self.stacked = width, width < STACK_BELOW
        self.boxes: dict[str, Box] = {}
        self._by_name: dict[str, Box] = {}
        self.replicas = {
            role: [one["name"] for one in group] for role, group in data["components"].items()
        }
        self.height: float = MAP_HEIGHT
        if self.stacked:
            self._stack_control_plane()
        else:
            self._spread_control_plane()
        self._place_replicas()
        nodes = data["nodes"]
        if machines := data.get("machines"):
            nodes = [*nodes, *({"name": name, "detailed": True, "pods": []} for name in machines)]
            nodes.sort(key=lambda node: get_natural_sort_key(node["name"]))
        self._place_nodes(nodes)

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
        left, w = 68 + extra * 0.05, 172 + extra * 0.1
        # The clients' arrows are long enough to carry their labels.
        api_x = left + w + 132 + extra * 0.25
        api_w = (140 if several else 110) + extra * 0.15
        store_x = api_x + api_w + 10 + extra * 0.1
        self.add(Box("plane", 62, 0, self.width - 62, 166))
        self.add(Box("you", 0, 69, 56, 40, ("you", "faults")))
        self.add(Box("internet", 0, 134, 56, 26, ("kernel/internet", "internet")))
        self.add(Box("group/controller-manager", left, 22, w, 62))
        self.add(Box("group/scheduler", left, 94, w, 42))
        self.add(Box("add-ons", left, 141, w, 20, tuple(self.replicas["add-ons"])))
        self.add(Box("group/apiserver", api_x, 28, api_w, 120 if several else 133))
        self.add(Box("store", store_x, 28, self.width - 6 - store_x, 135))
        self.bus, self.top = 177.0, 188.0

    def _stack_control_plane(self) -> None:
        x, w = 24, self.width - 36
        self.add(Box("you", x, 0, 80, 40, ("you", "faults")))
        self.add(Box("internet", self.width - 88, 7, 72, 26, ("kernel/internet", "internet")))
        self.add(Box("group/controller-manager", x, 74, w, 70))
        self.add(Box("group/scheduler", x, 154, w, 46))
        self.add(Box("add-ons", x, 210, w, 22, tuple(self.replicas["add-ons"])))
        self.add(Box("group/apiserver", x, 260, w, 152))
        store = self.add(Box("store", x, 452, w, STACKED_STORE_HEIGHT))
        self.add(Box("plane", 14, 50, self.width - 18, store.bottom - 42))
        self.bus, self.top = STACKED_BUS, store.bottom + 36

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
                box.spur = [(box.cx, box.bottom), (box.cx, box.bottom + 6), (x, box.bottom + 6)]
            else:
                box.spur = [(box.x if self.stacked else box.right, box.cy), (x, box.cy)]

    def _place_nodes(self, nodes: list[dict[str, Any]]) -> None:
        detailed = [node for node in nodes if node["detailed"]]
        is_large = len(detailed) < len(nodes)
        room = self.width - NODE_GAP - 10
        if self.stacked:
            columns, h, gap = 1, 152.0, 28
            w = room
        else:
            rows = 1 if len(detailed) <= 3 else 2
            columns, gap = max(ceil(len(detailed) / rows), 1), 4
            h = (MAP_HEIGHT - 20 - self.top - gap * (rows - 1)) / rows
            w = 252 if is_large else min((room + NODE_GAP) / columns - NODE_GAP, 380)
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
        is_tall = frame.h > 120
        h = 22 if is_tall else 16
        first = frame.y + (24 if is_tall else 18)
        last = frame.bottom - h - (34 if is_tall else 3)
        for role, y in zip(NODE_PARTS, (first, (first + last) / 2, last), strict=True):
            name = f"{role}/{node['name']}"
            box = self.add(Box(name, frame.x + 6, y, PART_WIDTH, h, (name,), node=frame))
            if role != "runtime":
                box.spur = self._to_bus(frame, (box.x, box.cy))
        x = frame.x + PART_WIDTH + 18
        area = self.add(
            Box(f"pods/{node['name']}", x, first, frame.right - 4 - x, last + h - first)
        )
        pods = []
        for pod in node["pods"]:
            if host := self.boxes.get(pod["hosts"]):
                # The component already has a box, so its pod is a badge on that box.
                self.add(Box(f"pod/{pod['name']}", host.x - 8, host.y + 2, 13, 13, (pod["name"],)))
            else:
                pods.append(pod)
        if any(pod["hosts"] and "/" not in pod["hosts"] for pod in node["pods"]):
            self.add(Box(f"static/{node['name']}", x, first, area.w, MIN_POD + 1))
            area = replace(area, y=first + MIN_POD + 1, h=area.h - MIN_POD - 1)
        # Lines leave between the runtime and kube-proxy, so that they cross no text.
        self._place_pods(pods, area, frame, (first + 3 * last) / 4 + h / 2)

    def _place_pods(self, pods: list[dict[str, Any]], area: Box, frame: Box, exit_y: float) -> None:
        for pod, (x, y, w, h) in zip(pods, arrange_pods(pods, area.w - 4, area.h), strict=True):
            x, y = area.x + 2 + x, area.y + y
            names = tuple(filter(None, (pod["name"], pod["component"])))
            box = self.add(Box(get_pod_key(pod), x, y, w, h, names, node=frame))
            beside = (area.x - 6, box.cy)
            box.network_spur = [(x, box.cy), beside, (beside[0], frame.bottom - 4)]
            box.network_spur += self._to_network(frame, (beside[0], frame.bottom - 4))[1:]
            if pod["component"]:
                box.spur = [(x, box.cy), beside, *self._to_bus(frame, (beside[0], exit_y))]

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
            start = (frame.x + PART_WIDTH + 12, frame.bottom)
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
            y = server.cy if self.stacked else min(max(y, server.y + 10), server.bottom - 10)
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
        return [(client.cx, client.y), (client.cx, y), *end]

    def find_network_route(self, source: Box, target: Box | None) -> list[Point]:
        """Return the route across the pod network, or only as far as the network."""
        if target is not None and source.node is not None and source.node is target.node:
            return source.network_spur[:2] + target.network_spur[1::-1]
        return source.network_spur + (target.network_spur[::-1] if target else [])

    def place_label(self, source: Box, target: Box) -> tuple[str, Point, float]:
        """Return the name of the free strip for a message's label, its center and its width."""
        ends, servers = (source, target), self.boxes["group/apiserver"]
        if any(end.key in self.replicas["etcd"] for end in ends):
            x = max((source.cx + target.cx) / 2, servers.x + 30)
            return "store", (self.width * 0.72, 434.0) if self.stacked else (x, 11), 190
        frames = [end.node or end for end in ends if (end.node or end).y >= self.top]
        if not frames and self.stacked:
            return "client", (self.width / 2, 246.0), self.width
        if not frames:
            left = self.boxes["add-ons"].right
            y = next((end.spur[-1][1] for end in ends if end.spur), servers.cy)
            return "client", ((left + servers.x) / 2 - 2, y), servers.x - left - 6
        frame = frames[-1]
        if self.stacked:
            y = frame.y if frame.key.startswith("node/") else self.boxes["fleet"].y
            return "node", (self.width / 2, y - 15), self.width - 30
        if source.node is target.node is frame:
            is_last_row = frame.bottom >= self.network - 20
            return "inside", (frame.cx + 40, self.network if is_last_row else self.bus), 300
        if any(end.key in self.replicas["apiserver"] for end in ends):
            xs = [end.spur[-1][0] if end.spur else end.cx for end in ends]
            return "node", (sum(xs) / 2, self.bus), 300
        if any(end.key.startswith(("node/", "tile/", "internet")) for end in ends):
            return "network", (frame.cx, self.network), 340
        return "node", (frame.cx, self.bus), 300


def arrange_pods(pods: list[dict[str, Any]], w: float, h: float) -> list[tuple[float, ...]]:
    """Return each pod's x, y, width and height in an area. Only a wide box shows a name.

    Each pod gets a line if possible. Otherwise, replicas share a line that ends with their name.
    The last resort is a grid, in which the colors refer to the workloads listed in etcd.
    """
    workloads = [(pod["tone"], pod["workload"].rstrip("0123456789")) for pod in pods]
    alone = [("", pod["name"]) for pod in pods]
    for keys, narrowest in ((alone, 130), (workloads, 130), (alone, 66), (workloads, 66)):
        sizes = Counter(keys)
        columns = ceil(len(sizes) / (h // MIN_POD)) or 1
        pitch_x, rows = w / columns, ceil(len(sizes) / columns) or 1
        is_tall = keys is alone and h > 80 and rows * TALL_POD <= h
        pitch_y = TALL_POD if is_tall else min(h / rows, MAX_POD)
        step = min((pitch_x - 66) / max(max(sizes.values(), default=1) - 1, 1), MIN_POD)
        if (columns > 1 and pitch_x < narrowest) or (keys is workloads and step < 7):
            continue
        places: list[tuple[float, ...]] = []
        for at, key in enumerate(keys):
            column, row = divmod(list(sizes).index(key), rows)
            earlier = keys[:at].count(key)
            width = pitch_x - earlier * step if earlier == sizes[key] - 1 else step
            places.append((column * pitch_x + earlier * step, row * pitch_y, width, pitch_y))
        return places
    pitch = fit_grid(len(pods), w, h, largest=MAX_POD)
    columns = int(w // pitch)
    return [(at % columns * pitch, at // columns * pitch, pitch, pitch) for at in range(len(pods))]


def fit_grid(count: int, w: float, h: float, *, largest: float) -> float:
    """Return the largest pitch at which a square grid of `count` cells fits into an area."""
    pitch = min(largest, (w * h / max(count, 1)) ** 0.5)
    while pitch > 0.5 and (w // pitch) * (h // pitch) < count:
        pitch *= 0.96
    return float(pitch)
