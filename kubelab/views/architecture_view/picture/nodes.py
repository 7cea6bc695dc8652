"""Draw a node in detail: its status, its power switch, its components and its pods."""

from __future__ import annotations

from functools import lru_cache

from kubelab.api.helpers.amounts import format_amount
from kubelab.sim.links import get_role
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box, Layout
from kubelab.views.architecture_view.picture import pods
from kubelab.views.architecture_view.picture.disks import draw_disks, list_disks_on, measure_disks
from kubelab.views.architecture_view.picture.pieces import (
    add_component,
    choose_wording,
    draw_outline,
    get_acts,
    get_state,
    has_large_formula,
    is_lit,
)
from kubelab.views.architecture_view.picture.static_pods import (
    draw_static_pods,
    measure_static_pods,
)
from kubelab.views.architecture_view.picture.zones import has_zone_panels
from kubelab.views.core.drawing.diagram import draw_card, draw_label, draw_meter, get_deep_shade
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_name
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.drawing.picture import GROUND, Picture, draw_rect, draw_text
from kubelab.views.core.frames.words import plural

NODE_PARTS = ("kubelet", "runtime", "kube-proxy")
# The other names in the trace that a node stands for.
HIDDEN_PARTS = ("kernel", "tools", "resolver", "kube-network-policies")
PARTS_TOP, PART_HEIGHT, FOOTER_HEIGHT = 29, 20, 20
PARTS_INSET, PARTS_GAP = 6, 3
# On a narrow node, the components form rows, and the runtime is indented below the kubelet.
STACKED_PART_HEIGHT, RUNTIME_INDENT = 16, 18
SWITCH_WIDTH = 30


def _list_names(node: Frame) -> tuple[str, ...]:
    """Return the names in the trace of everything that is on a node."""
    parts = (f"{role}/{node['name']}" for role in (*NODE_PARTS, *HIDDEN_PARTS))
    names = (name for pod in node["pods"] for name in (pod["name"], pod["component"]))
    return (*parts, *filter(None, names))


def label_node(node: Frame) -> str:
    return f"node {node['name']}: {node['status']}, {plural(len(node['pods']), 'pod')}"


def list_own_pods(node: Frame) -> list[Frame]:
    """List the user's pods in the order of their arrival. One that is gone keeps its place."""
    own = [pod for pod in node["pods"] if not pods.is_system_pod(pod)]
    return sorted([*own, *node["gone"]], key=lambda pod: pod["place"])


def draw_nodes(picture: Picture, layout: Layout, data: Frame) -> pods.Ports:
    ports: pods.Ports = {}
    detailed = [node for node in data["nodes"] if node["detailed"]]
    crowd = pods.measure_crowd([list_own_pods(node) for node in detailed])
    for node in detailed:
        ports |= _draw_node(picture, layout.nodes[node["name"]], data, node, crowd)
    for name in data.get("machines", ()):
        box = layout.nodes[name]
        body = draw_outline(box.w, box.h, 10) + draw_label(
            12, 20, name, box.w - 24, bold=True, fill="muted"
        )
        body += draw_label(12, box.h - 8, "not a node yet", box.w - 20, size=12, fill="muted")
        names = tuple(f"{role}/{name}" for role in NODE_PARTS)
        picture.put(
            f"node/{name}", box.x, box.y, box.w, box.h, body, layer=GROUND, stands_for=names
        )
        _draw_parts(picture, data, name, _place_parts(box, data, "runtime"))
    if not layout.nodes:
        words = draw_text(0, 0, "No node has registered yet.", fill="muted", anchor="middle")
        picture.add("no-nodes", layout.bar.cx, layout.network.y - 60, words)
    return ports


def list_notes(data: Frame, node: Frame) -> list[tuple[list[str], str]]:
    """List what is unusual about a node, most important first, as wordings and their color."""
    name, notes = node["name"], []
    if node["failed"]:
        notes.append(([node["status"], *node["short_statuses"]], "deep-alarm"))
    if f"kernel/{name}" not in data["stopped"]:
        stopped = [role for role in NODE_PARTS if f"{role}/{name}" in data["stopped"]]
        notes += [([f"{role} stopped", f"no {role}"], "deep-alarm") for role in stopped]
    if not node["failed"]:
        notes.append((node["short_statuses"], "deep-etcd"))
    notes += [(node["restrictions"], "deep-etcd"), (node.get("stay", []), "deep-etcd")]
    return [note for note in notes if note[0]]


def _draw_node(
    picture: Picture, box: Box, data: Frame, node: Frame, crowd: pods.Crowd
) -> pods.Ports:
    name, has_failed = node["name"], node["failed"]
    body = draw_rect(0, 0, box.w, box.h, radius=10, fill="paper", stroke="rule", width=1)
    if has_failed:
        body = draw_card(0, 0, box.w, box.h, failed=True, radius=10)
    elif node.get("is_deleted"):
        body = draw_outline(box.w, box.h, 10)
    has_switch = box.w >= 103 and data["has_switches"]
    end = box.w - 10 - (SWITCH_WIDTH + 4) * has_switch
    size = 14 if measure_text(name, 14, True) <= end - 12 else 12
    title = shorten_name(name, end - 11, size, True)
    body += draw_text(12, 20, title, size=size, bold=True)
    # The status goes beside the name if a full wording fits there, and otherwise into the footer.
    x, used = 20 + measure_text(title, size, True), 0.0
    notes = list_notes(data, node)
    if notes and any(measure_text(one, 12) <= end - x for one in notes[0][0][:2]):
        wordings, ink = notes.pop(0)
        body += draw_text(x, 20, choose_wording(wordings, end - x), size=12, fill=ink)
    system = [pod for pod in node["pods"] if pods.is_system_pod(pod)]
    for wordings, ink in notes[:1]:
        taken = 18 * len(system) + 90 * (sum(bool(pod["hosts"]) for pod in system) > 1)
        words = choose_wording(wordings, max(box.w - 22 - taken, 56))
        body += draw_text(12, box.h - 8, words, size=12, fill=ink)
        used = measure_text(words, 12) + 6
    parts, facts = _place_parts(box, data, node["runtime"]), node["facts"]
    # Stacked components take some of their room from the margins around the pods.
    squeeze = 3 if len({part.y for _, part in parts}) > 1 else 0
    top = max(part.bottom for _, part in parts) - box.y + 6 - squeeze
    if data["shows_requests"] and not node.get("is_deleted"):
        body, top = body + _draw_requests(node, box.w, top + 10), top + 18
        facts = [*facts, node["requested"], node["allocatable"]]
    names = _list_names(node)
    picture.put(
        f"node/{name}",
        box.x,
        box.y,
        box.w,
        box.h,
        body,
        layer=GROUND,
        kind="Node",
        name=name,
        state=node["status"],
        label=label_node(node),
        stands_for=names,
        acts=get_acts(data, [one for one in names if get_role(one) in HIDDEN_PARTS]),
        facts=(*facts, *map(constant, (*node["taints"], *node.get("stay", ())))),
    )
    if has_switch:
        _draw_switch(picture, box, name, is_on=f"kernel/{name}" not in data["stopped"])
    _draw_parts(picture, data, name, parts)
    area = Box(box.x + 6, box.y + top, box.w - 12, box.h - top - FOOTER_HEIGHT + squeeze)
    footer = Box(box.x + 12 + used, area.bottom - 3, box.w - 20 - used, FOOTER_HEIGHT)
    return _draw_contents(picture, area, footer, data, node, crowd, has_note=bool(notes))


def _draw_contents(
    picture: Picture,
    area: Box,
    footer: Box,
    data: Frame,
    node: Frame,
    crowd: pods.Crowd,
    *,
    has_note: bool,
) -> pods.Ports:
    """Draw a node's pods above its disks, which also use the footer if they need it."""
    system = [pod for pod in node["pods"] if pods.is_system_pod(pod)]
    disks, static = list_disks_on(data, node["name"]), node.get("static", [])
    # The user's own pods and disks keep their room.
    needed = pods.LARGE_HEIGHT if disks else pods.ROW * bool(list_own_pods(node))
    if h := measure_static_pods(static, area.h - needed):
        draw_static_pods(picture, Box(area.x, area.y, area.w, h), data, static)
        area = Box(area.x, area.y + h, area.w, area.h - h)
        system = [pod for pod in system if all(pod["name"] != one["name"] for one in static)]
    if disks:
        w, bottom = area.w - 2, area.bottom - 2
        is_tight = area.h - measure_disks(disks, w, area.h) < pods.LARGE_HEIGHT
        if is_tight and not has_note:
            taken = min(17 * len(system), w / 3)
            w, bottom = w - taken, footer.bottom + 1
            footer = Box(footer.right - taken + 3, footer.y, taken, footer.h)
        # The pods become a list before a disk is left out.
        least = min(pods.ROW * len(list_own_pods(node)), pods.SHRUNK_HEIGHT)
        h = measure_disks(disks, w, bottom - area.y - least)
        shelf = Box(area.x + 2, bottom - h, w, h)
        area = Box(area.x, area.y, area.w, shelf.y - area.y)
    may_shrink = bool(disks) or has_zone_panels(data)
    ports = pods.draw_pods(picture, area, data, list_own_pods(node), crowd, may_shrink=may_shrink)
    if disks:
        draw_disks(picture, shelf, disks, ports, "tint-alarm" if node["failed"] else "paper")
    if system:
        pods.draw_system_pods(picture, footer, data, node, system)
    return ports


def _draw_requests(node: Frame, w: float, y: float) -> str:
    """Draw the shares of a node's CPU and memory that its pods request."""
    used, total = (format_amount("cpu", node[key]["value"]) for key in ("requested", "allocatable"))
    shares = {bar["resource"]: bar["share"] for bar in node["bars"]}
    labels = {"cpu": f"CPU {used} of {total}", "memory": "Memory"}
    # A narrow node has room for one bar, and the fuller resource decides what else fits there.
    if w <= 240 and shares.get("memory", 0) > shares.get("cpu", 0):
        labels = {"memory": labels["memory"]}
    elif w <= 240:
        labels = {"cpu": labels["cpu"] if w > 160 else "CPU"}
    room = (w - 12 - sum(measure_text(one, 12) + 18 for one in labels.values())) / len(labels)
    body, x = "", 12.0
    for resource, words in labels.items():
        body += draw_text(x, y, words, size=12, fill="muted")
        x += measure_text(words, 12) + 6
        body += draw_meter(x, y - 7, room, shares.get(resource, 0))
        x += room + 12
    return body


def _draw_switch(picture: Picture, node: Box, name: str, *, is_on: bool) -> None:
    body = draw_rect(0, 0, SWITCH_WIDTH, 17, radius=8.5, fill="ok" if is_on else "edge")
    body += draw_rect(15.5 if is_on else 2.5, 2.5, 12, 12, radius=6, fill="paper")
    x, y = node.right - SWITCH_WIDTH - 10, node.y + 7
    state = "on" if is_on else "off"
    label = f"Power of {name}: {state}"
    picture.put(
        f"power/{name}",
        x,
        y,
        SWITCH_WIDTH,
        17,
        body,
        kind="switch",
        name=name,
        state=state,
        label=label,
        # The node's status already says if it is powered off.
        still="",
    )


def _place_parts(node: Box, data: Frame, runtime: str) -> list[tuple[str, Box]]:
    """Return the title and the box of each component, in one row if their names fit there."""
    return _fit_parts(node, runtime, tuple(data.get("stand_ins", {}).items()))


@lru_cache(maxsize=64)
def _fit_parts(
    node: Box, runtime: str, replaced: tuple[tuple[str, str], ...]
) -> list[tuple[str, Box]]:
    stand_ins, room = dict(replaced), node.w - 2 * (PARTS_INSET + PARTS_GAP)
    full = [stand_ins.get(role, runtime if role == "runtime" else role) for role in NODE_PARTS]
    short = [stand_ins.get(role, role.removeprefix("kube-")) for role in NODE_PARTS]
    for titles in (full, [*full[:2], short[2]], short):
        widths = [measure_text(title, 12) + 5 for title in titles]
        if sum(widths) <= room:
            break
    else:
        boxes = _stack_parts(node, kubelet=widths[0], proxy=widths[2])
        choices = zip(full, short, boxes, strict=True)
        return [(choose_wording((long, brief), box.w - 2), box) for long, brief, box in choices]
    x, spare, parts = node.x + PARTS_INSET, min((room - sum(widths)) / 3, 12), []
    for title, width in zip(titles, widths, strict=True):
        parts.append((title, Box(x, node.y + PARTS_TOP, width + spare, PART_HEIGHT)))
        x += width + spare + PARTS_GAP
    return parts


def _stack_parts(node: Box, *, kubelet: float, proxy: float) -> list[Box]:
    """Arrange the components in two rows or, if two of these widths are too much, in three."""
    x, y, w, h = node.x + 5, node.y + PARTS_TOP - 3, node.w - 10, STACKED_PART_HEIGHT
    runtime = Box(x + RUNTIME_INDENT, y + h + 2, w - RUNTIME_INDENT, h)
    spare = (w - kubelet - proxy - PARTS_GAP) / 2
    if spare < 0:
        return [Box(x, y, w, h), runtime, Box(x, runtime.bottom + 2, w, h)]
    first = Box(x, y, kubelet + spare, h)
    return [first, runtime, Box(first.right + PARTS_GAP, y, proxy + spare, h)]


def _draw_parts(picture: Picture, data: Frame, name: str, parts: list[tuple[str, Box]]) -> None:
    for role, (title, box) in zip(NODE_PARTS, parts, strict=True):
        one = f"{role}/{name}"
        state = get_state(data, one)
        tone = "alarm" if state == "stopped" else get_actor(one) if is_lit(data, [one]) else ""
        # A node that is off is red as a whole, so its components need no border.
        is_marked = bool(tone) and f"kernel/{name}" not in data["stopped"]
        has_failed = is_marked and tone == "alarm"
        body = f'<rect width="{box.w:.0f}" height="{box.h:.0f}" fill="transparent"/>'
        if tone:
            body = draw_card(
                0, 0, box.w, box.h, tone=tone, active=is_marked, failed=has_failed, radius=5
            )
        if state == "not started":
            body, tone = draw_outline(box.w, box.h, 5), ""
        if tone or state != "running" or not has_large_formula(data):
            ink = get_deep_shade(tone or "muted")
            body += draw_text(box.w / 2, box.h / 2 + 4, title, size=12, fill=ink, anchor="middle")
        add_component(picture, data, box, one, body)
