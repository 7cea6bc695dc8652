"""Draw a large cluster as a grid of cells, next to full cards for the most relevant nodes.

Cells are grouped by zone, and a darker cell has more of its CPU requested. Nodes that are not
ready, are cordoned or have a failing pod are marked and listed below the grid. All cells of one
shade share a single SVG path, which keeps the page small even with a thousand nodes. `find_node_at`
maps a click back to a node.
"""

from __future__ import annotations

from collections.abc import Callable
from math import ceil, sqrt
from typing import Any

from kubelab.views.cluster_view.sources import count_objects
from kubelab.views.core.evidence import Fact, compute, count_rest
from kubelab.views.core.fonts import clip_text, measure_text
from kubelab.views.core.picture import STACK_BELOW, Picture, draw_path, draw_text, format_number
from kubelab.views.core.words import plural

MAX_CARDS = 3
# The maximum size of a cell, and the maximum height of the grid.
MAX_CELL_SIZE, MAX_GRID_HEIGHT = 26.0, 102.0
# The height of a zone's name and margin. With more zones, the grid does not group the nodes.
ZONE_HEIGHT, MAX_ZONES = 19.0, 4
# Cells of at least this size show their pods as dots.
MIN_DOTTED_CELL = 12
# Each shade applies up to a fraction of requested CPU.
SHADES = ((0.1, "room"), (0.5, "rule"), (0.8, "edge"), (9.0, "muted"))
Card = Callable[[Picture, dict[str, Any], dict[str, Any], tuple[float, float, float], int], None]


def draw(picture: Picture, top: float, data: dict[str, Any], card: Card) -> None:
    """Draw the cards, with the grid beside them or, on a narrow screen, below them."""
    width = picture.width
    narrow = width < STACK_BELOW
    left = width if narrow else width * 0.68
    gap = 8
    shown = choose_detailed_nodes(data)
    w = (left - (MAX_CARDS - 1) * gap) / MAX_CARDS
    most = max((len(node["pods"]) for node in shown), default=0)
    drawn = {**data, "cards": shown}
    for at, node in enumerate(shown):
        card(picture, drawn, node, (at * (w + gap), top, w), most)
    x, y, room = (
        (0.0, picture.height + 28, width) if narrow else (left + 14, top - 10, width - left - 14)
    )
    _draw_cells(picture, data, (x, y, room), {node["name"] for node in shown})


def choose_detailed_nodes(data: dict[str, Any]) -> list[dict[str, Any]]:
    """Choose the nodes that get a card: those involved in the step, then those with problems."""
    wanted: dict[str, None] = {}
    lens = data.get("lens")
    if lens:
        wanted[lens["name"]] = None
    for who in (data["acts"], *data["also"], *(row[3] for row in data["sent"])):
        wanted[str(who).partition("/")[2]] = None
    for row in data["records"]:
        wanted[row["name"] if row["kind"] == "Node" else dict(row["fields"]).get("node", "")] = None
    named = {node["name"]: node for node in data["nodes"]}
    rest = sorted(data["nodes"], key=lambda node: (not describe_problem(node), not node["pods"]))
    picked = [named[name] for name in wanted if name in named]
    picked += [node for node in rest if node["name"] not in wanted]
    kept = {node["name"] for node in picked[:MAX_CARDS]}
    return [node for node in data["nodes"] if node["name"] in kept]


def describe_problem(node: dict[str, Any]) -> str:
    """Describe a node's problem in a word or two, or return an empty string."""
    if node["state"] != "ready":
        return "NotReady"
    stopped = next((part["label"] for part in node["parts"] if part["stopped"]), "")
    if stopped:
        return f"{stopped} stopped"
    if node["word"] != "Ready":
        return "cordoned"
    return str(next((pod["word"] for pod in node["pods"] if pod["state"] == "failed"), ""))


def group_by_zone(data: dict[str, Any]) -> dict[str, list[dict[str, Any]]]:
    """Group the nodes by zone, sorted by the zone's name."""
    out: dict[str, list[dict[str, Any]]] = {}
    for node in data["nodes"]:
        out.setdefault(node["zone"], []).append(node)
    return dict(sorted(out.items())) if len(out) <= MAX_ZONES else {"": data["nodes"]}


def _choose_grid(data: dict[str, Any], room: float) -> tuple[float, int]:
    """Return the largest cell size that fits the height limit, and the number of cells per row."""
    groups = group_by_zone(data)
    height = MAX_GRID_HEIGHT - sum(ZONE_HEIGHT if name else 4 for name in groups)

    def measure(across: int) -> float:
        rows = sum(ceil(len(nodes) / across) for nodes in groups.values())
        return min(room / across, height / rows, MAX_CELL_SIZE)

    across = max(range(min(max(map(len, groups.values())), int(room)), 0, -1), key=measure)
    return measure(across), across


def _place_cells(
    data: dict[str, Any], size: float, across: int
) -> list[tuple[dict[str, Any], float, float]]:
    """Return each node with the x and y position of its cell."""
    out, y = [], 26.0
    for name, nodes in group_by_zone(data).items():
        y += ZONE_HEIGHT - 4 if name else 0
        out += [
            (node, at % across * size, y + at // across * size) for at, node in enumerate(nodes)
        ]
        y += size * -(-len(nodes) // across) + 4
    return out


def _draw_cells(
    picture: Picture, data: dict[str, Any], place: tuple[float, float, float], front: set[str]
) -> None:
    x, y, room = place
    size, across = _choose_grid(data, room)
    cells = _place_cells(data, size, across)
    side = size - (size / 4 if size < 12 else 3)
    paths_by_shade: dict[str, str] = {}
    matches = set(data["found"])
    crossed = ringed = problem_cells = ""
    for node, cx, cy in cells:
        cpu_share = next((bar["share"] for bar in node["bars"] if bar["resource"] == "cpu"), 0)
        fill = next(name for most, name in SHADES if cpu_share < most)
        problem = describe_problem(node)
        box = (
            f"M{format_number(cx)} "
            f"{format_number(cy)}h{format_number(side)}v{format_number(side)}h{format_number(-side)}Z"
        )
        paths_by_shade[fill] = paths_by_shade.get(fill, "") + box
        if problem == "cordoned" or (node["taints"] and not problem):
            crossed += (
                f"M{format_number(cx)} {format_number(cy + side)}"
                f"L{format_number(cx + side)} {format_number(cy)}"
            )
        elif problem:
            problem_cells += box
        if node["name"] in front or node["name"] in matches:
            ringed += box
    body = draw_text(0, 14, f"All {len(data['nodes'])} nodes", size=13, bold=True)
    note = "darker: more CPU"
    start = measure_text(f"All {len(data['nodes'])} nodes", 13, True) + 12
    if start + measure_text(note, 12) < room:
        body += draw_text(start, 14, note, size=12, fill="muted")
    top = 26.0
    for name, nodes in group_by_zone(data).items():
        if name:
            body += draw_text(
                0, top + 11, clip_text(f"{name}: {len(nodes)}", room, 12), size=12, fill="muted"
            )
            top += ZONE_HEIGHT - 4
        top += size * -(-len(nodes) // across) + 4
    for fill, d in paths_by_shade.items():
        body += draw_path(d, fill=fill)
    # The marks are a separate piece, so that the cells need not be sent again at every step.
    marks = draw_path(problem_cells, stroke="alarm", width=2.5) if problem_cells else ""
    marks += draw_path(crossed, stroke="ink", width=1.5) if crossed else ""
    marks += draw_path(ringed, stroke="ink", width=2.5) if ringed else ""
    problems = [
        (node["name"], describe_problem(node)) for node in data["nodes"] if describe_problem(node)
    ]
    if size >= MIN_DOTTED_CELL:
        dots: dict[str, str] = {}
        for node, cx, cy in cells:
            outlines = _draw_pod_dots(len(node["pods"]), cx, cy, side)
            for pod, outline in zip(node["pods"], outlines, strict=True):
                tone = "alarm" if pod["state"] == "failed" else pod["tone"]
                dots[tone] = dots.get(tone, "") + outline
        for tone, outline in dots.items():
            marks += draw_path(outline, fill=tone, stroke="paper", width=0.5)
    problem_facts: tuple[Fact, ...] = ()
    if problems:
        listed = 2 if measure_text(_list_problems(problems, 2), 12, True) <= room else 1
        summary = _list_problems(problems, listed)
        affected = count_objects(data["read_at"], "Node", ({"name": name} for name, _ in problems))
        problem_facts = (count_rest(affected, listed),)
        summary = clip_text(summary, room, 12, True)
        marks += draw_text(0, top + 14, summary, size=12, bold=True)
        top += 20
    ready = sum(node["state"] == "ready" for node in data["nodes"])
    counts = [count_objects(data["read_at"], "Node", zone) for zone in group_by_zone(data).values()]
    picture.put(
        "mosaic",
        x,
        y,
        room,
        top,
        body,
        kind="mosaic",
        name="nodes",
        state=f"{ready} ready",
        label=f"{plural(len(data['nodes']), 'node')}, {ready} ready",
        facts=(compute("sum", *counts), *counts),
    )
    marks = f'<g pointer-events="none">{marks}</g>'
    picture.put("mosaic/marks", x, y, room, top, marks, facts=problem_facts)


def _draw_pod_dots(count: int, x: float, y: float, side: float) -> list[str]:
    """Return path data for a dot per pod. The dots shrink until they all fit into the cell."""
    across = max(ceil(sqrt(count)), 3)
    pitch = (side - 2) / across
    dot = format_number(pitch * 0.8)
    corners = ((x + 1.5 + n % across * pitch, y + 1.5 + n // across * pitch) for n in range(count))
    return [f"M{format_number(a)} {format_number(b)}h{dot}v{dot}h-{dot}Z" for a, b in corners]


def _list_problems(rows: list[tuple[str, str]], most: int) -> str:
    """List up to `most` nodes with their problems, using short host names."""
    summary = ", ".join(f"{name.partition('.')[0]} ({why})" for name, why in rows[:most])
    return summary + (f" and {len(rows) - most} more" if len(rows) > most else "")


def find_node_at(data: dict[str, Any], room: float, x: float, y: float) -> str:
    """Return the name of the node at a position in the grid, or an empty string."""
    size, across = _choose_grid(data, room)
    for node, cx, cy in _place_cells(data, size, across):
        if cx <= x < cx + size and cy <= y < cy + size:
            return str(node["name"])
    return ""
