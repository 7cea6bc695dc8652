"""matplotlib figures of an experiment's results: measured numbers, and networkx graphs.

The course also runs in a browser without matplotlib, where both are displayed as tables.
"""

from __future__ import annotations

import textwrap
from collections.abc import Hashable, Mapping
from numbers import Real
from typing import TYPE_CHECKING, TypeVar

from kubelab.sim.host import optional
from kubelab.sim.interface.tables import Table, Tabular
from kubelab.views.charts import (
    DASHES,
    OTHERS,
    escape_label,
    fit_length,
    get_figure,
    prepare_axes,
    style_axes,
)
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.drawing.palette import LIGHT
from kubelab.views.plotting.labels import label_categories

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure
    from networkx import DiGraph

X = TypeVar("X", str, int, float)

MAX_GRAPH_NODES = 60
MAX_MARKED_POINTS = 20
MAX_COLUMNS = 5
# The number of characters that fit across a figure, leaving room for arrows.
LINE_LENGTH = 80
NO_MATPLOTLIB = "This is a table because matplotlib is not installed."


class PlotData(Tabular):
    """The table that a notebook shows in place of a figure."""

    def __init__(self, table: Table) -> None:
        self._table = table._replace(below=(NO_MATPLOTLIB,))

    def _build_table(self) -> Table:
        return self._table

    def to_records(self) -> list[dict[str, object]]:
        """Return one dictionary per row."""
        return [dict(zip(self._table.columns, row, strict=True)) for row in self._table.rows]


def plot(
    lines: Mapping[str, Mapping[X, float]],
    *,
    title: str = "",
    x: str = "",
    y: str = "",
    bars: bool = False,
    steps: bool = False,
    ax: Axes | None = None,
) -> Figure | Tabular:
    """Plot numbers that you have measured.

    Args:
        lines: The points of each line by its name, as a mapping from x to y.
        title: The title of the chart.
        x: The label of the horizontal axis.
        y: The label of the vertical axis.
        bars: Whether to draw a group of bars for each x, instead of lines.
        steps: Whether each value holds until the next one, as a count does.
        ax: The matplotlib axes to draw on. The default is a new figure.

    Returns:
        A matplotlib figure, or a table if matplotlib is not installed.

    Raises:
        ValueError: `lines` is empty or has another structure.

    Example:
        >>> queries = {name: len(c.dns.resolve(name).steps) for name in ("web", "example.com")}
        >>> figure = views.plot({"queries": queries}, bars=True)
    """
    if not (isinstance(lines, Mapping) and lines and all(map(_is_line, lines.values()))):
        raise Misuse('lines must map names to points, as in {"pods": {0: 2, 60: 4}}')
    places: list[X] = list(dict.fromkeys(place for points in lines.values() for place in points))
    rows = [_format_row(place, lines) for place in places]
    columns, caption = (x, *map(str, lines)), f"{title} ({y})" if title and y else title or y
    table = Table(columns, rows, (caption,))
    if not optional.can_import("matplotlib", "a plot"):
        return PlotData(table)
    axes, width = prepare_axes(ax, table.text()), 0.8 / len(lines)
    earlier = len(axes.get_legend_handles_labels()[0])
    has_categories = bars or not all(isinstance(place, Real) for place in places)
    for number, (name, points) in enumerate(lines.items()):
        color, label = LIGHT[OTHERS[(earlier + number) % len(OTHERS)]], escape_label(str(name))
        xs = [places.index(place) if has_categories else float(place) for place in points]
        if bars:
            xs = [center - 0.4 + width * (number + 0.5) for center in xs]
            drawn = axes.bar(xs, list(points.values()), width * 0.92, color=color, label=label)
            axes.bar_label(drawn, fmt="%.4g", color=LIGHT["ink"], fontsize=11, padding=2)
            continue
        axes.plot(
            xs,
            list(points.values()),
            color=color,
            label=label,
            linewidth=2.2,
            linestyle=DASHES[(earlier + number) % len(DASHES)],
            marker="o" if len(points) <= MAX_MARKED_POINTS and not steps else "",
            drawstyle="steps-post" if steps else "default",
        )
    if has_categories:
        label_categories(axes, places)
    values = [value for points in lines.values() for value in points.values()]
    axes.margins(y=0.12)
    axes.locator_params(axis="y", integer=all(value % 1 == 0 for value in values))
    axes.set_ylim(bottom=0 if axes.dataLim.ymin >= 0 else None, auto=None)
    style_axes(axes, title, x, y)
    figure = get_figure(axes)
    if ax is None and len(lines) > 1:
        figure.legend(loc="outside right center", frameon=False, labelcolor=LIGHT["ink"])
    elif earlier + len(lines) > 1:
        axes.legend(frameon=False, labelcolor=LIGHT["ink"])
    return figure


def _format_row(place: X, lines: Mapping[str, Mapping[X, float]]) -> list[object]:
    return [place, *(f"{points[place]:g}" if place in points else "" for points in lines.values())]


def _is_line(points: object) -> bool:
    values = list(points.values()) if isinstance(points, Mapping) else []
    return bool(values) and all(isinstance(value, Real) for value in values)


def _get_node_label(graph: DiGraph, node: Hashable) -> str:
    data = graph.nodes[node]
    if "kind" in data and "name" in data:
        return f"{data['kind']}\n{data['name']}"
    return str(data.get("text", node))


def _list_layers(graph: DiGraph) -> list[list[Hashable]]:
    """Put each node after its predecessors or, with cycles, by its distance from the first node."""
    import networkx

    if networkx.is_branching(graph):
        return list(networkx.topological_generations(graph))
    if networkx.is_directed_acyclic_graph(graph):
        # Counting from the end puts a Service next to its pods, so that no box hides its arrows.
        return list(networkx.topological_generations(graph.reverse()))[::-1]
    depths: dict[Hashable, int] = {}
    for node in graph:
        if node not in depths:
            depths |= networkx.single_source_shortest_path_length(graph.to_undirected(), node)
    return [[node for node in graph if depths[node] == at] for at in sorted({*depths.values()})]


def draw_graph(graph: DiGraph, *, title: str = "", ax: Axes | None = None) -> Figure | Tabular:
    """Draw a directed graph in layers, from left to right or, if it is deep, from the top down.

    Args:
        graph: A graph from `Cluster.graph`, or any other `networkx.DiGraph`. An arrow is dashed
            if its `how` attribute is `selects`.
        title: The title of the figure.
        ax: The matplotlib axes to draw on. The default is a new figure.

    Returns:
        A matplotlib figure, or a table of the edges if matplotlib is not installed.

    Raises:
        ValueError: The graph is not directed, is empty or has more than 60 nodes.

    Example:
        >>> figure = views.draw_graph(c.graph("owners", "deployment/web"))
    """
    if not hasattr(graph, "successors"):
        raise Misuse('graph must be a networkx.DiGraph, such as c.graph("owners")')
    if not 0 < len(graph) <= MAX_GRAPH_NODES:
        raise Misuse(
            f"a drawing needs 1 to {MAX_GRAPH_NODES} nodes, but the graph has {len(graph)}; "
            "select some with graph.subgraph(nodes)"
        )
    labels = {node: _get_node_label(graph, node) for node in graph}
    names = {node: label.replace("\n", " ") for node, label in labels.items()}
    rows = sorted((names[a], how, names[b]) for a, b, how in graph.edges(data="how", default="→"))
    rows += sorted((names[node], "", "") for node in graph if not graph.degree(node))
    table = Table(("from", "edge", "to"), rows, (title,))
    if not optional.can_import("matplotlib", "a plot"):
        return PlotData(table)
    layers = [sorted(layer, key=names.__getitem__) for layer in _list_layers(graph)]
    is_deep, breadth = len(layers) > MAX_COLUMNS, max(map(len, layers))
    axes = prepare_axes(ax, table.text())
    figure, line_length = get_figure(axes), fit_length(axes, LINE_LENGTH)
    places: dict[Hashable, tuple[float, float]] = {}
    for depth, layer in enumerate(layers):
        # Ordering a layer by its predecessors avoids most crossings.
        layer.sort(
            key=lambda n: min((places[p][1] for p in graph.pred[n] if p in places), default=1)
        )
        length = max(line_length // (len(layer) if is_deep else len(layers)), 8)
        for index, node in enumerate(layer):
            places[node] = (depth + 0.5) / len(layers), (index + 0.5) / len(layer)
            parts = (textwrap.fill(escape_label(one), length) for one in labels[node].split("\n"))
            labels[node] = "\n".join(parts)
    pitch = 0.2 * max(label.count("\n") for label in labels.values()) + (0.65 if is_deep else 0.48)
    if ax is None:
        figure.set_figheight(0.6 + pitch * (len(layers) if is_deep else breadth))
    style_axes(axes, title, "", "")
    axes.set_axis_off()
    axes.set_xlim(0, 1)
    axes.set_ylim(1, 0)
    frame = {"boxstyle": "round,pad=0.4", "fc": LIGHT["paper"], "ec": LIGHT["api"], "lw": 1.5}
    boxes = {}
    for node, (along, across) in places.items():
        x, y = (across, along) if is_deep else (along, across)
        boxes[node] = axes.text(
            x, y, labels[node], ha="center", va="center", color=LIGHT["ink"], size=11, bbox=frame
        )
    for start, end, how in graph.edges(data="how"):
        # An arrow joins the facing sides of its boxes.
        along, across = (places[end][at] - places[start][at] for at in (0, 1))
        side = float((along or across) > 0)
        tail = (side, 0.5) if bool(along) != is_deep else (0.5, 1 - side)
        arrow = {"arrowstyle": "-|>", "color": LIGHT["muted"], "shrinkA": 5, "shrinkB": 6}
        axes.annotate(
            "",
            (1 - tail[0], 1 - tail[1]),
            tail,
            xycoords=boxes[end],
            textcoords=boxes[start],
            arrowprops=arrow | {"linestyle": "--" if how == "selects" else "-"},
            zorder=1,
        )
    return figure
