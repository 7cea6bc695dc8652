"""Draw all nodes of a large cluster as tiles, by zone, with a dot for each pod."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil

from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box, fit_grid, split_row
from kubelab.views.architecture_view.picture.nodes import label_node
from kubelab.views.architecture_view.picture.pieces import choose_wording
from kubelab.views.core.drawing.diagram import draw_panel, draw_verdict, get_deep_shade
from kubelab.views.core.drawing.evidence import Fact, compute, constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_names
from kubelab.views.core.drawing.picture import GROUND, Picture, draw_path, draw_text, format_number
from kubelab.views.core.frames.words import plural

# Beyond this many nodes, a zone is a single piece, so that the page stays small.
MAX_TILE_PIECES = 120
MAX_ZONES = 4
TITLE_SIZE, TITLE_INSET, TITLE_HEIGHT, MIN_DOTS_HEIGHT = 12, 3, 15, 10
MIN_TITLE_WIDTH = 60

Tile = tuple[Frame, Box]


def place_tiles(data: Frame, fleet: Box) -> Iterator[tuple[str, Box, list[Tile]]]:
    """Yield each zone's name and box, with a box for each of its nodes, relative to the zone."""
    zones: dict[str, list[Frame]] = {}
    for node in sorted(data["nodes"], key=lambda node: get_natural_sort_key(node["zone"])):
        zones.setdefault(node["zone"], []).append(node)
    if len(zones) > min(MAX_ZONES, fleet.w // 100):
        zones = {"": data["nodes"]}
    # A zone is as wide as its share of the nodes, on top of a minimum for its title.
    weights = [len(members) + len(data["nodes"]) / 2 for members in zones.values()]
    for (zone, members), box in zip(zones.items(), split_row(fleet, weights), strict=True):
        w, h = box.w - 14, box.h - 34
        # Choose the number of columns that gives the largest tiles, slightly wider than high.
        columns = max(
            range(1, min(len(members), 200) + 1),
            key=lambda n: min(w / n / 1.4, h / ceil(len(members) / n)),
        )
        pitch_x, pitch_y = min(w / columns, 110), min(h / ceil(len(members) / columns), 72)
        gap = 3 if pitch_y > 16 else 1 if pitch_y > 4 else 0.3
        cells = (divmod(at, columns) for at in range(len(members)))
        tiles = [
            Box(8 + column * pitch_x, 28 + row * pitch_y, pitch_x - gap, pitch_y - gap)
            for row, column in cells
        ]
        yield zone, box, list(zip(members, tiles, strict=True))


def draw_fleet(picture: Picture, fleet: Box, data: Frame) -> None:
    for zone, box, tiles in place_tiles(data, fleet):
        nodes = [node for node, _ in tiles if not node.get("is_deleted")]
        count = compute("count", *(node["facts"][0] for node in nodes))
        failed = compute("count", *(node["facts"][0] for node in nodes if node["failed"]))
        title = " · ".join(filter(None, (zone, plural(count["value"], "node"))))
        wordings, ink = [title, zone or title], "muted"
        if failed["value"]:
            down = f"{failed['value']} down"
            wordings, ink = [f"{title} · {down}", f"{zone} · {down}", down], "deep-alarm"
        if deleted := len(tiles) - len(nodes):
            wordings.insert(0, f"{wordings[0]} · {deleted} deleted")
        words = choose_wording(wordings, box.w - 20, 13)
        body = draw_panel(box.w, box.h) + draw_text(10, 19, words, fill=ink)
        place = box.x, box.y, box.w, box.h
        facts: tuple[Fact, ...] = (count, failed, constant(zone))
        if deleted:
            gone = (node["facts"][0] for node, _ in tiles if node.get("is_deleted"))
            facts += (compute("count", *gone),)
        picture.put(f"zone/{zone}", *place, body, layer=GROUND, facts=facts)
        if len(data["nodes"]) > MAX_TILE_PIECES:
            # The frames rarely change, so a step only has to send what is inside them.
            for key, body in (
                ("tiles", _draw_frames(tiles)),
                ("dots", _draw_contents(tiles, data)),
            ):
                picture.put(f"{key}/{zone}", *place, body, kind="mosaic", name=title, label=title)
            continue
        titles = _fit_titles(tiles)
        for node, tile in tiles:
            alone = [(node, Box(0, 0, tile.w, tile.h))]
            body = _draw_frames(alone) + _draw_contents(alone, data, has_titles=bool(titles))
            if titles:
                ink = "deep-alarm" if node["failed"] else "ink"
                body += draw_text(TITLE_INSET, 13, titles[node["name"]], size=TITLE_SIZE, fill=ink)
            picture.put(
                f"tile/{node['name']}",
                box.x + tile.x,
                box.y + tile.y,
                tile.w,
                tile.h,
                body,
                kind="Node",
                name=node["name"],
                state=node["status"],
                label=label_node(node),
                facts=tuple(node["facts"]),
            )


def _fit_titles(tiles: list[Tile]) -> dict[str, str]:
    """Return the nodes' labels, unless the tiles are too small for them."""
    tile, names = tiles[0][1], [node["name"] for node, _ in tiles]
    room = tile.w - TITLE_INSET - 1
    widest = max(measure_text(name.partition(".")[0], TITLE_SIZE) for name in names)
    if tile.h < TITLE_HEIGHT + MIN_DOTS_HEIGHT or room < min(widest, MIN_TITLE_WIDTH):
        return {}
    return dict(zip(names, shorten_names(names, room, TITLE_SIZE), strict=True))


def _outline(tile: Box) -> str:
    x, y, w, h = map(format_number, (tile.x, tile.y, tile.w, tile.h))
    return f"M{x} {y}h{w}v{h}h-{w}z"


def _draw_frames(tiles: list[Tile]) -> str:
    outlines = "".join(_outline(tile) for _, tile in tiles)
    return draw_path(outlines, fill="paper", stroke="rule", width=1 if tiles[0][1].h > 6 else 0.4)


def _draw_contents(tiles: list[Tile], data: Frame, *, has_titles: bool = False) -> str:
    """Mark the nodes that stand out, and draw a dot for each pod, with one path for each style."""
    dots: dict[tuple[str, float], list[str]] = {}
    marks = ""
    top, largest = (TITLE_HEIGHT, 14) if has_titles else (0, 9)
    for node, whole in tiles:
        tile = Box(whole.x, whole.y + top, whole.w, whole.h - top)
        if node["failed"]:
            marks += draw_path(_outline(whole), fill="tint-alarm", stroke="deep-alarm")
            marks += draw_verdict(tile.cx, tile.cy, passed=False, r=max(tile.h / 3, 3))
            continue
        if node.get("is_deleted"):
            marks += draw_path(_outline(whole), stroke="deep-etcd", dash="4 4")
        elif node["detailed"]:
            marks += draw_path(_outline(whole), stroke="ink")
        if node["restrictions"]:
            x, y, side = map(format_number, (tile.right, tile.bottom, min(tile.h / 2, 9)))
            marks += draw_path(f"M{x} {y}h-{side}l{side} -{side}z", fill="deep-etcd")
        if not node["pods"]:
            continue
        inset = min(3, tile.h / 8)
        pitch = fit_grid(len(node["pods"]), tile.w - 2 * inset, tile.h - 2 * inset, largest=largest)
        columns = max(int((tile.w - 2 * inset) // pitch), 1)
        for at, pod in enumerate(node["pods"]):
            tone = "rule" if pod["name"].startswith("kube-system/") else pod["tone"]
            # A pod that is not ready is smaller and a failing one larger, so that color is not the
            # only difference.
            size = pitch * (0.82 if pod["state"] in ("ready", "unreported") else 0.5)
            if pod["state"] == "failed":
                tone, size = "alarm", max(pitch * 1.2, 4)
            elif pod["name"] in data["subjects"]:
                tone = "ink"
            row, column = divmod(at, columns)
            center = tile.x + inset + (column + 0.5) * pitch, tile.y + inset + (row + 0.5) * pitch
            dot = f"M{format_number(center[0])} {format_number(center[1])}h.01"
            dots.setdefault((get_deep_shade(tone), round(size, 1)), []).append(dot)
    markup = "".join(
        draw_path("".join(points), stroke=tone, width=size) for (tone, size), points in dots.items()
    )
    return f'{marks}<g stroke-linecap="round">{markup}</g>'
