"""Draw only the map's nodes, pods and disks, for the little room beside a task's file."""

from __future__ import annotations

from kubelab.views.architecture_view.facts.disk_rows import DiskRow
from kubelab.views.architecture_view.facts.pod_rows import Relevance
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import MAX_DETAILED_NODES, Box, split_row
from kubelab.views.architecture_view.picture import pods
from kubelab.views.architecture_view.picture.disks import draw_disks, list_disks_on, measure_disks
from kubelab.views.architecture_view.picture.fleet import draw_fleet
from kubelab.views.architecture_view.picture.nodes import label_node, list_notes, list_own_pods
from kubelab.views.architecture_view.picture.pieces import choose_wording, draw_outline
from kubelab.views.core.drawing.diagram import draw_card, draw_label
from kubelab.views.core.drawing.fonts import shorten_name
from kubelab.views.core.drawing.marks import GONE
from kubelab.views.core.drawing.picture import GROUND, Picture, draw_rect, draw_text

HEIGHT, TITLE_HEIGHT, NOTE_HEIGHT = 104, 25, 14


def draw_nodes_only(data: Frame, width: float) -> Picture:
    """Draw the nodes in a row, followed by the pods that have no node."""
    picture, row = Picture(HEIGHT, width=width), Box(0, 0, width, HEIGHT)
    nodes, waiting = data["nodes"], _simplify(data["tray"])
    if len(nodes) > MAX_DETAILED_NODES:
        draw_fleet(picture, row, data)
        return picture
    boxes = split_row(row, [1] * (len(nodes) + bool(waiting)))
    groups = [_simplify(list_own_pods(node)) for node in nodes]
    crowd = pods.measure_crowd([*groups, waiting])
    for node, group, box in zip(nodes, groups, boxes, strict=False):
        area, disks = _draw_node(picture, box, data, node), _list_disks(data, node)
        h = measure_disks(disks, area.w - 4, 0) if disks else 0
        above = Box(area.x, area.y, area.w, area.h - h)
        ports = pods.draw_pods(picture, above, data, group, crowd)
        if disks:
            shelf = Box(area.x + 4, above.bottom, area.w - 4, h)
            draw_disks(picture, shelf, disks, ports, "tint-alarm" if node["failed"] else "paper")
    if waiting:
        box = boxes[-1]
        title = draw_label(8, 17, "No node", box.w - 12, size=12, fill="muted")
        picture.add("tray", box.x, 0, draw_outline(box.w, box.h, 8) + title, layer=GROUND)
        pods.draw_pods(picture, _get_area(box, TITLE_HEIGHT), data, waiting, crowd)
    return picture


def _simplify(rows: list[Frame]) -> list[Frame]:
    """Keep the pods that exist, without their namespaces and the marks of their story."""
    existing = (pod for pod in rows if pod["state"] != GONE)
    return [
        pod | {"caption": pod["workload"], "mark": "", "note": [], "relevance": _rank(pod)}
        for pod in existing
    ]


def _list_disks(data: Frame, node: Frame) -> list[DiskRow]:
    """Keep the disks that exist, without the marks of their story."""
    disks = list_disks_on(data, node["name"])
    return [{**disk, "mark": ""} for disk in disks if disk["mark"] != GONE]


def _rank(pod: Frame) -> Relevance:
    """All pods belong to the task, and those that are not ready are the last to fold."""
    return Relevance.STORY if pod["state"] in ("ready", "stopped") else Relevance.TROUBLED


def _get_area(box: Box, top: float) -> Box:
    return Box(box.x + 3, top, box.w - 6, box.h - top - 2)


def _draw_node(picture: Picture, box: Box, data: Frame, node: Frame) -> Box:
    """Draw a node, and return the room for its pods."""
    body = draw_rect(0, 0, box.w, box.h, radius=8, fill="paper", stroke="rule", width=1)
    if node["failed"]:
        body = draw_card(0, 0, box.w, box.h, failed=True, radius=8)
    room, top = box.w - 12, TITLE_HEIGHT
    body += draw_text(8, 17, shorten_name(node["name"], room, 12, True), size=12, bold=True)
    for wordings, ink in list_notes(data, node)[:1]:
        body += draw_text(8, 17 + NOTE_HEIGHT, choose_wording(wordings, room), size=12, fill=ink)
        top += NOTE_HEIGHT
    picture.add(
        f"node/{node['name']}",
        box.x,
        box.y,
        body,
        layer=GROUND,
        kind="Node",
        name=node["name"],
        state=node["status"],
        label=label_node(node),
    )
    return _get_area(box, top)
