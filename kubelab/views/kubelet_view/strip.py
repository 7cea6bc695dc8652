"""Draw a node under the API server, with its kubelet, its runtime and one of its pods."""

from __future__ import annotations

from typing import Any

from kubelab.views.core.arguments import format_missing_pod
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import (
    draw_card,
    draw_label,
    draw_paragraph,
    draw_verdict,
)
from kubelab.views.core.drawing.evidence import compute, constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.marks import (
    CHANGED,
    GONE,
    MARK_INKS,
    REFUSED,
    draw_badge,
    draw_marked_box,
)
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    LINES,
    STACK_BELOW,
    Picture,
    Piece,
    draw_path,
    draw_rect,
    translate_markup,
)
from kubelab.views.core.drawing.shapes import draw_pod, get_pod_symbol
from kubelab.views.core.frames.words import plural
from kubelab.views.kubelet_view.containers import Container
from kubelab.views.kubelet_view.image_drawing import draw_image
from kubelab.views.kubelet_view.inside import Contact
from kubelab.views.kubelet_view.pod_drawing import Area, add_interior
from kubelab.views.kubelet_view.row_drawing import ROW_HEIGHT

Frame = dict[str, Any]

CHOICE_WIDTH = 250
# The width of the kubelet and the runtime, the gap next to them, and the margin inside a frame.
COLUMN, GUTTER, MARGIN = 188, 72, 10
BAR_HEIGHT, NODE_TOP, POD_HEIGHT = 28, 54, 258
RUNTIME_TOP, FIELDS_HEIGHT = 108, 32
# On a narrow screen, arrows come down to the left of the pod.
NARROW_LEFT = 26
NOT_CREATED = "Pod not created yet"
# The pieces that have no part in a broken link, and give way to it.
ROOM = "kubelet|runtime|links|calls|reports|call/.*"


def measure_runtime(width: float) -> float:
    """Return the runtime's height. When stacked, it is wide enough for one line per setting."""
    return 98 if width < STACK_BELOW else 138


def measure_fields(width: float) -> float:
    """Return the room for the fields inside the pod, in a picture of a given width."""
    left = NARROW_LEFT if width < STACK_BELOW else MARGIN + COLUMN + GUTTER
    return width - left - 3 * MARGIN


def is_restored(data: Frame) -> bool:
    """Check whether the pod reached its node before the events that the view can show."""
    return bool(data["node"]) and not data["stations"][0]["event"]


def explain_missing_pod(data: Frame) -> str:
    """Explain why there is nothing to show for a pod, and what to do next."""
    if NOT_CREATED in data["stored"]:
        return f"Pod {data['pod']} does not exist yet."
    if not data["exists"]:
        remedy = "Apply it unless a controller will create it"
        return format_missing_pod(data["pod"], data["alike"], remedy)
    if data["bound"]:
        return f"Pod {data['pod']} is bound to {data['bound']}, whose kubelet has not seen it yet."
    if data.get("unschedulable"):
        return (
            f"No kubelet has pod {data['pod']}, because no node fits it: {data['unschedulable']}."
        )
    return f"Pod {data['pod']} is not bound to a node yet. {data.get('obstacle', 'Press Step.')}"


def draw(data: Frame, width: float) -> Picture:
    if name := data.get("without_pods"):
        return diagram.draw_empty_picture(f"{name} has no pod for a kubelet to run.", width)
    if not data["pod"]:
        return diagram.draw_empty_picture("There are no pods yet. Add an app first.", width)
    if _is_kubelet_stopped(data):
        # The last step's messages date from before the kubelet stopped.
        data = data | {"sends": [], "reports": [], "contact": None}
    picture, is_narrow = Picture(HEIGHT, width=width, room=ROOM), width < STACK_BELOW
    picture.put("choice", 0 if is_narrow else width - CHOICE_WIDTH, 1, CHOICE_WIDTH, 26, "")
    top = _add_api_server(picture, data) + NODE_TOP - BAR_HEIGHT
    _add_components(picture, data, top)
    below = top + RUNTIME_TOP + measure_runtime(width) + 32
    x, y = (NARROW_LEFT, below) if is_narrow else (MARGIN + COLUMN + GUTTER, top + MARGIN)
    add_content = _add_calls if data["shows_calls"] else _add_pod
    bottom = add_content(picture, data, x, y, width - x - MARGIN)
    _add_node(picture, data, top, bottom + 8 - top)
    _add_connections(picture, data)
    if data["contact"] and not data.get("still"):
        _add_contact(picture, data["contact"])
    return picture


def _is_kubelet_stopped(data: Frame) -> bool:
    return f"kubelet/{data['node'] or data['bound']}" in data["stopped"]


def _format_status(state: str, word: str) -> str:
    notes = {"ready": " and Ready", "working": ", not Ready"}
    return word + notes.get(state, "") * (word == "Running")


def _add_api_server(picture: Picture, data: Frame) -> float:
    """Draw the API server with the status that it has for the pod. Return the bottom edge."""
    is_narrow, is_stopped = picture.width < STACK_BELOW, data["server"] in data["stopped"]
    top, w, h = 0, picture.width - CHOICE_WIDTH - 12, BAR_HEIGHT
    x, y = 104, 18.5
    if is_narrow:
        top, w, h, x, y = 36, picture.width, 46, 12, 36
    status = _format_status(*data["stored"])
    before = _format_status(*data["stored_before"] or data["stored"])
    ink = "ink" if before == status else MARK_INKS[CHANGED]
    words = f"pod status: {status}" if data["exists"] else status
    if is_stopped:
        words = "stopped"
    elif before != status and measure_text(f"{before} → {status}", 12) < w - x - 10:
        words = f"{before} → {status}"
    elif data["node"] and (_is_kubelet_stopped(data) or not data["can_report"]):
        words += ", as last reported"
    is_active = any(message["source"] == "api" for (message,) in data["sends"])
    body = diagram.draw_component(w, h, "API server", "api", active=is_active, stopped=is_stopped)
    ink = "deep-alarm" if is_stopped or data["stored"][0] == "failed" else ink
    body += draw_label(x, y, words, w - x - 10, fill=ink)
    named: Frame = {"kind": "component", "name": data["server"], "label": f"API server, {words}"}
    state = "stopped" if is_stopped else ""
    picture.put("api", 0, top, w, h, body, stands_for=("apiserver-*",), state=state, **named)
    return top + h


def _add_node(picture: Picture, data: Frame, top: float, h: float) -> None:
    node = data["node"] or data["bound"]
    is_off = f"kernel/{node}" in data["stopped"]
    body = diagram.draw_node_frame(picture.width, h, "", failed=is_off)
    body += draw_label(12, 20, node or "No node yet", COLUMN - 22, size=14, bold=True)
    label = f"Node {node}" + " is off" * is_off
    named: Frame = {"kind": "Node", "name": node, "label": label} if node else {}
    picture.put("node", 0, top, picture.width, h, body, layer=GROUND, **named)
    # Its height depends on the pod, but it lies behind the pod.
    picture.pieces.insert(0, picture.pieces.pop())


def _add_components(picture: Picture, data: Frame, top: float) -> None:
    node, is_narrow = data["node"] or data["bound"], picture.width < STACK_BELOW
    actors = {message["source"] for (message,) in data["sends"]}
    if data["is_acting"]:
        actors.add("kubelet")
    if data.get("is_passive"):
        actors.discard("kubelet")
    restarts = compute("sum", *(row["facts"]["restarts"] for row in data["containers"]))
    total = restarts["value"]
    count = plural(total, "container restart") if total else "manages the pod"
    if data["contact"] and data["contact"]["travels"]:
        actors.add(data["contact"]["source"])
    left = NARROW_LEFT if is_narrow else MARGIN
    w = picture.width - left - MARGIN if is_narrow else COLUMN
    for key, title, lines, y, h in (
        ("kubelet", data.get("stand_in", "kubelet"), [count] if data["node"] else [], 30, 46),
        ("runtime", data["flavour"] or "runtime", [], RUNTIME_TOP, measure_runtime(picture.width)),
    ):
        component = f"{key}/{node}"
        is_stopped = component in data["stopped"]
        if is_stopped:
            lines = ["powered off" if f"kernel/{node}" in data["stopped"] else "stopped"]
        body = diagram.draw_component(
            w, h, title, "kubelet", lines=lines, active=key in actors, stopped=is_stopped
        )
        facts = [restarts] if key == "kubelet" else []
        if key == "runtime" and not is_stopped and (container := _get_container(data)):
            pull = data["interior"]["pulls"].get(container["image"], "")
            body += draw_image(container, pull, 6, 26, w - 12, h - 32, is_flat=is_narrow)
            facts = [constant(f"{container['image']} {container['inside']['image']}")]
        picture.put(
            key,
            left,
            top + y,
            w,
            h,
            body,
            stands_for=(component,),
            kind="component",
            name=component if node else "",
            state="stopped" if is_stopped else "",
            label=f"{title} on {node}",
            facts=tuple(facts),
        )


def _get_container(data: Frame) -> Container | None:
    """Return the container whose image is drawn."""
    own = [one for one in data["interior"]["containers"] if one["name"] == data["container"]]
    return own[-1] if own else None


def _add_pod(picture: Picture, data: Frame, x: float, y: float, w: float) -> float:
    """Draw the pod, whose outline is its sandbox. Return the bottom edge."""
    pod, is_narrow = data["interior"], picture.width < STACK_BELOW
    left, room = x + MARGIN, w - 2 * MARGIN
    _add_heading(picture, data, left, y + 5, room)
    note = data["outage"] or (pod["note"] if data["node"] else explain_missing_pod(data))
    ink = "deep-alarm" if data["outage"] or pod["has_failed"] else "ink"
    lines = 2 if pod["containers"] and not is_narrow else 6
    body, height = draw_paragraph(0, 12, note, room, max_lines=lines, size=12, fill=ink)
    top, fields = y + (60 if is_narrow else 39), FIELDS_HEIGHT * bool(data.get("fields"))
    end = y + POD_HEIGHT - 6 - fields - height
    bottom = add_interior(picture, data["interior"], data["contact"], Area(x, top, w, end - top))
    if note:
        top = bottom + 3 if pod["containers"] else y + 60
        picture.put("note", left, top, room, height, body, facts=(constant(note),))
        bottom = top + height
    if fields:
        top = bottom + 6 if is_narrow else y + POD_HEIGHT - fields
        picture.put("fields", left, top, room, 26, "")
        bottom = top + (fields if is_narrow else 0) + 26
    h = bottom + MARGIN - y if is_narrow else POD_HEIGHT
    if pod["mark"] in (GONE, REFUSED):
        body = draw_marked_box(0, 0, w, h, pod["mark"], radius=12)
    elif pod["has_sandbox"]:
        fill, edge = diagram.get_tint(data["tone"]), diagram.get_deep_shade(data["tone"])
        body = draw_rect(0, 0, w, h, radius=12, fill=fill, stroke=edge, width=2)
    else:
        body = draw_rect(0, 0, w, h, radius=12, stroke="line", width=1, dash="1 3")
    body += draw_badge(w - 14, 0, pod["mark"])
    names = tuple(row["name"] for row in data["containers"])
    picture.put("sandbox", x, y, w, h, body, layer=GROUND, stands_for=names)
    # Its height depends on the containers, but it lies behind them.
    picture.pieces.insert(0, picture.pieces.pop())
    return y + h


def _add_heading(picture: Picture, data: Frame, x: float, y: float, room: float) -> None:
    """Draw the pod's symbol and name, and its sandbox's address."""
    words, (state, word) = data["interior"]["sandbox"], data["stored"]
    is_narrow, w = picture.width < STACK_BELOW, min(measure_text(words, 12) + 1, room)
    body = draw_label(0, 13, words, w, size=12, fill="ink")
    place = (x, y + 26) if is_narrow else (x + room - w, y + 4)
    picture.put(
        "address", *place, w, 18, body, kind="station", name="sandbox, address", label=words
    )
    title = f"Pod {data['pod'].removeprefix('default/')}"
    w = min(measure_text(title, 14, True) + 31, room if is_narrow else room - w - 10)
    symbol = data["real_state"] or get_pod_symbol(state, word)
    body = translate_markup(12, 13, draw_pod(symbol, 11, data["tone"]))
    body += draw_label(30, 18, title, w - 30, size=14, bold=True)
    named: Frame = {"kind": "Pod", "name": data["pod"], "label": f"Pod {data['pod']}, {word}"}
    picture.put("pod", x, y, w, 26, body, state=symbol, **named)


def _add_calls(picture: Picture, data: Frame, left: float, top: float, w: float) -> float:
    """List the latest CRI calls, with the runtime's steps for each. Return the bottom edge."""
    calls = data["calls"]
    if not calls:
        picture.add("calls", left, top, diagram.draw_heading(12, 22, "No calls yet", w))
    for index, call in enumerate(calls):
        name = f"{call['title']} {call['subject']}".strip()
        is_new, steps = call["event"] == data["focus"], " › ".join(call["steps"])
        body = draw_card(0, 0, w, 31, tone="kubelet" if is_new else "", radius=6)
        body += draw_label(10, 13 if steps else 20, name, w - 20, size=12, bold=True)
        body += draw_label(10, 27, steps, w - 20, size=12, fill="muted")
        named: Frame = {"kind": "call", "name": call["call"], "label": name, "event": call["event"]}
        y, facts = top + 32.5 * index, tuple(call["facts"])
        picture.put(f"call/{call['event']}", left, y, w, 31, body, facts=facts, **named)
    return top + POD_HEIGHT


def _add_connections(picture: Picture, data: Frame) -> None:
    """Link the kubelet to the API server and the runtime, and draw the step's messages."""
    pieces = {piece.key: piece for piece in picture.pieces}
    kubelet, runtime = pieces["kubelet"], pieces["runtime"]
    x, api_y = kubelet.x + COLUMN - 12, pieces["api"].y + pieces["api"].h
    routes = {
        "api": [(x, kubelet.y), (x, api_y)],
        "runtime": [(x, kubelet.y + kubelet.h), (x, runtime.y)],
    }
    links = "".join(map(diagram.draw_link, routes.values()))
    picture.add("links", 0, 0, links, layer=LINES)
    if _is_kubelet_stopped(data) or not data["can_report"]:
        body = draw_verdict(0, 0, passed=False, r=7)
        body += draw_label(12, 4, "no status reports", 160, size=12, fill="deep-alarm")
        picture.add("reports", x, api_y + 13, body)
        del routes["api"]
    for beat, (message,) in enumerate(() if data.get("still") else data["sends"], 1):
        ends = message["source"], message["target"]
        if message.get("is_arrival"):
            _add_arrival(picture, message, kubelet, api_y)
            continue
        is_sent = ends[0] == "kubelet"
        if (other := ends[is_sent]) not in routes:
            continue
        if other == "api" and not is_sent and len(data["sends"]) > beat:
            continue
        words = message["text"]
        room = picture.width - x - 10 if other == "api" else x - 14
        offset = 8 + min(measure_text(words, 12) + 8, room) / 2
        middle = (kubelet.y + kubelet.h + runtime.y) / 2
        diagram.add_arrow(
            picture,
            ends[0],
            ends[1],
            routes[other][:: 1 if is_sent else -1],
            sender=message["sender"],
            receiver=message["receiver"],
            tone="api" if ends[0] == "api" else "kubelet",
            words=words,
            at=(x + offset, api_y + 13) if other == "api" else (x - offset, middle),
            room=room,
            dashed=message.get("watch", False),
            failed=message.get("stop", False),
            beat=beat,
        )


def _add_arrival(picture: Picture, message: Frame, kubelet: Piece, api_y: float) -> None:
    """Draw the watch event beside the link, which the chapter's own message may need."""
    x, words = kubelet.x + COLUMN - 30, message["text"]
    room = measure_text(words, 12) + 10
    diagram.add_arrow(
        picture,
        "api",
        "kubelet",
        [(x, api_y), (x, kubelet.y)],
        sender=message["sender"],
        receiver=message["receiver"],
        tone="api",
        words=words,
        at=(x - 6 - room / 2, api_y + 13),
        room=room,
        dashed=True,
        beat=1,
    )


def _add_contact(picture: Picture, contact: Contact) -> None:
    """Draw the arrow from the kubelet or the runtime to a process or a port."""
    source, target = picture.piece(contact["source"]), picture.piece(contact["target"])
    if source is None or target is None:
        return
    y = target.y + min(target.h, ROW_HEIGHT - 2) / 2
    if picture.width < STACK_BELOW:
        start, lane = (source.x, source.y + 15), 8.0
        label = (source.x + source.w - 45, source.y + 14)
    else:
        start = (source.x + source.w, source.y + 23)
        lane, label = start[0] + 14, (start[0] + GUTTER / 2, min(start[1], y - 8) - 19)
    # A process that has a port is reached from above that port's label.
    is_covered = contact["target"].startswith("process/") and any(
        one.key.startswith("port/") and one.y <= y <= one.y + one.h for one in picture.pieces
    )
    route = [start, (lane, start[1]), (lane, y), (target.x, y)]
    if is_covered:
        turn = target.x - 16
        route[2:] = [(lane, y - 13), (turn, y - 13), (turn, y), (target.x, y)]
    if not contact["travels"]:
        _add_standing_arrow(picture, contact, route, label)
        return
    diagram.add_arrow(
        picture,
        source.key,
        target.key,
        route,
        sender=contact["sender"],
        receiver=contact["receiver"],
        tone="kubelet",
        words=contact["words"],
        at=label,
        room=GUTTER,
        failed=contact["has_failed"],
        beat=1 + max((one.beat for one in picture.pieces), default=0),
    )


def _add_standing_arrow(
    picture: Picture, contact: Contact, route: list[diagram.Point], at: diagram.Point
) -> None:
    """Draw an arrow that stays between steps, because the pod's state still depends on it."""
    tone = "alarm" if contact["has_failed"] else "kubelet"
    ink = diagram.get_deep_shade(tone)
    body = draw_path(diagram.build_route_path(route), stroke=ink, width=2.5)
    body += diagram.draw_arrowhead(route[-2], route[-1], tone)
    facts = contact["sender"], contact["receiver"]
    picture.add("contact", 0, 0, body, layer=LINES, facts=facts)
    body = draw_label(0, 4, contact["words"], GUTTER - 6, size=12, fill=ink, anchor="middle")
    picture.add("contact/label", *at, body)
