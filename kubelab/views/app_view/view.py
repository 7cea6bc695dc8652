"""The picture of an app as a view, which the workbench opens from Needs attention.

It has no steps of its own, and shows the moment that the workbench is at.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.checkup.graph import text
from kubelab.explain.checkup.graph.builder import build_graph
from kubelab.explain.checkup.graph.record import AppGraph
from kubelab.explain.sentences import join_sentences
from kubelab.views.app_view.drawing import LEGEND_HEIGHT, AppDrawing, Tones, draw_legend, read_tones
from kubelab.views.architecture_view.stops import make_stop_filter
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.diagram import draw_empty_picture, draw_label
from kubelab.views.core.drawing.fonts import wrap_text
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.frames.words import Table, Words
from kubelab.views.core.kind import Kind
from kubelab.views.core.stepping.steppers import StoryStepper

MAX_LISTED, LINE_HEIGHT = 2, 17


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    experiment = get_desk(cluster).experiment
    is_asking = experiment is not None and not experiment.has_given_verdict
    graph = build_graph(cursor.read_problems(cluster), marks_causes=not is_asking).trim()
    tones = read_tones(get_workload_colors(cluster, cursor.event), graph)
    return {"graph": graph, "tones": tones, "is_checkup": True}


def draw_graph(graph: AppGraph, tones: Tones, width: float, room: float) -> Picture:
    """Draw a graph with its legend. The picture is as tall as it needs to be."""
    picture = Picture(0, width=width)
    bottom = AppDrawing(picture, graph, tones).draw(2, room - LEGEND_HEIGHT - 2)
    draw_legend(picture, graph, bottom)
    return picture


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw the graph above the findings that the headline has no room for."""
    graph: AppGraph = data["graph"]
    others = [join_sentences([f"Also, {one}"]) for one in text.list_findings(graph)[1:]]
    if not (graph.boxes or others):
        return draw_empty_picture("No app is deployed.", width)
    if width < STACK_BELOW:
        lines = [line for one in others for line in wrap_text(one, width, 13)]
    else:
        lines = others[:MAX_LISTED]
        lines += [f"{len(others) - MAX_LISTED} more are under Explain."] * (
            len(others) > MAX_LISTED
        )
    room = HEIGHT - LINE_HEIGHT * len(lines)
    picture = draw_graph(graph, data["tones"], width, room)
    top = picture.height
    for row, line in enumerate(lines):
        body = draw_label(0, 14, line, width, fill="ink")
        picture.put(f"finding/{row}", 0, top + LINE_HEIGHT * row, width, LINE_HEIGHT, body)
    picture.height = max(picture.height, HEIGHT)
    return picture


def tabulate(graph: AppGraph) -> Table:
    rows = tuple(
        (box.title, text.describe_box(box), "; ".join(text.describe_calls(graph, box)))
        for box in graph.boxes
    )
    return Table("Who calls whom", ("part", "status", "calls"), rows)


def describe_frame(data: dict[str, Any]) -> Words:
    graph: AppGraph = data["graph"]
    findings = text.list_findings(graph)
    title, why = text.split_finding(findings[0]) if findings else ("Nothing needs attention", "")
    problems = Table("Problems", ("problem",), tuple((one,) for one in findings))
    return Words(
        alt=f"The apps of the cluster. {title}. {why}".strip(),
        result=Caption(title, why, is_failure=bool(findings)),
        tables=(tabulate(graph), *([problems] if findings else [])),
    )


KIND = Kind(
    "app",
    lambda data: "apps",
    build_frame,
    draw,
    describe_frame,
    make_stop_filter,
    stepper=StoryStepper,
    component=None,
)
