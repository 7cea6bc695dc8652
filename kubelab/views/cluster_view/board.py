"""Draw the cluster, with the API server as a horizontal band across the middle.

Objects are cards inside the band. The user, the controllers and the scheduler are above it, and
each controller sits between the object that it watches and the one that it writes. The nodes are
below it. As a result, every message is a short vertical arrow that never crosses the API server. On
narrow screens, the cards are arranged in two rows.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Any

from kubelab.sim.links import get_role
from kubelab.views.cluster_view import mosaic, nodes
from kubelab.views.cluster_view.story import (
    get_actor_label,
    get_tone,
    get_trace_names,
    label_status_change,
)
from kubelab.views.core import diagram
from kubelab.views.core.evidence import Fact, compute
from kubelab.views.core.fonts import measure_text, shorten_name
from kubelab.views.core.messages import Message, add_messages
from kubelab.views.core.picture import GROUND, STACK_BELOW, Picture, draw_path, draw_rect, draw_text
from kubelab.views.core.shapes import draw_chip, draw_field, draw_highlighted, measure_chip

NARROW, TIGHT = STACK_BELOW, 1100
# The widths of the API server's name plate and of etcd, and the gap between the two components.
PLATE_WIDTH, ETCD_WIDTH, ETCD_GAP = 60, 76, 12
MAX_CARD_WIDTH = 236
API_SERVERS = ("apiserver-*",)
# Clusters with more nodes than this are drawn as a mosaic.
MAX_DETAILED_NODES = 4
# The bottom edge of the row of controllers.
TOP_ROW = 60
# The labels of faults, which are marked with a cross.
FAULT_LABELS = (
    "power off",
    "stop",
    "cut off",
    "fill the disk",
    "shut down",
    "use up PIDs",
    "expire certificate",
)
# The gap between cards in the stacked layout. Arrows to the far row pass through it.
ARROW_GAP = 18


@dataclass(frozen=True)
class Layout:
    """The positions of the picture's parts at a given width."""

    width: float
    # Extra height for each of the two lanes in which messages travel.
    slack: float = 0

    @property
    def narrow(self) -> bool:
        """Whether the view uses the stacked layout for phones."""
        return self.width < NARROW

    @property
    def tight(self) -> bool:
        """Whether the view uses small gaps, as it does in a notebook cell."""
        return self.width < TIGHT

    @property
    def gap(self) -> float:
        """The horizontal gap between cards."""
        return 8 if self.tight else 20

    @property
    def top(self) -> float:
        """The top edge of the API server."""
        return 76 + self.slack

    @property
    def side(self) -> float:
        """The left edge of the first card."""
        return 8 if self.narrow else PLATE_WIDTH + 6

    @property
    def api_width(self) -> float:
        """The width of the API server, which leaves room for etcd unless the view is stacked."""
        return self.width if self.narrow else self.width - ETCD_WIDTH - ETCD_GAP

    def get_slot(self, number: int) -> tuple[float, float, float, float]:
        """Return the x, y, width and height of an object's card."""
        if self.narrow:
            w = (self.width - 16 - ARROW_GAP) / 2
            return 8 + number % 2 * (w + ARROW_GAP), self.top + 66 + number // 2 * 124, w, 84
        w = min((self.api_width - self.side - 6 - 3 * self.gap) / 4, MAX_CARD_WIDTH)
        return self.side + number * (w + self.gap), self.top + 5, w, 82

    @property
    def bottom(self) -> float:
        """The bottom edge of the API server."""
        return self.top + (282 if self.narrow else 92)

    @property
    def nodes(self) -> float:
        """The top edge of the nodes."""
        return self.bottom + (60 if self.narrow else 46 + self.slack)


def draw(data: dict[str, Any], width: float) -> Picture:
    compact = width < NARROW or len(data["nodes"]) > MAX_DETAILED_NODES or data.get("compact")
    form = Layout(width, 0 if compact else 18)
    picture = Picture(height=form.nodes, width=width)
    _draw_api_server(picture, form, data)
    _draw_actors(picture, form, data)
    _draw_objects(picture, form, data)
    if not data["nodes"]:
        caption = "There are no nodes yet, so pods stay Pending."
        picture.put(
            "none", 0, form.nodes, width, 40, draw_text(0, 20, caption, size=14, fill="muted")
        )
    elif len(data["nodes"]) <= MAX_DETAILED_NODES:
        _draw_nodes(picture, form, data)
    else:
        mosaic.draw(picture, form.nodes, data, nodes.draw_card)
    sent = build_messages(data, picture)
    if form.narrow:
        _add_arrow_gaps(picture, form)
        sent = [[_route_between_cards(picture, message) for message in beat] for beat in sent]
    add_messages(picture, sent, stack=1)
    if any(data["sent"]):
        picture.shapes["send"] = None
    if any(data["heard"]):
        picture.shapes["watch"] = None
    return picture


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any]:
    """Return the frame as it was before the step, with the acting component highlighted."""
    records = [
        {
            **row,
            "fields": [[label, row["was"].get(label, value)] for label, value in row["fields"]],
            "gone": False,
        }
        for row in data["records"]
        if row["was"] is not None
    ]
    previous = data["was"]
    return {
        **data,
        **previous,
        "was": previous,
        "records": records,
        "revision": data["was_revision"],
        "sent": [],
        "heard": [],
        "hands": [],
        "refused": "",
        "rejection": [],
        "doing": {},
        "after": data,
    }


def _draw_api_server(picture: Picture, form: Layout, data: dict[str, Any]) -> None:
    """Draw the API server and etcd."""
    w, h = form.api_width, form.bottom - form.top
    servers = [part for part in data["components"] if part["name"].startswith("apiserver-")]
    members = [part for part in data["components"] if part["name"].startswith("etcd-")]
    is_stopped = bool(servers) and all(part["stopped"] for part in servers)
    plate = "paper" if is_stopped else "api"
    ink = "ink" if is_stopped else "on-api"
    edge = "alarm" if is_stopped else diagram.get_deep_shade("api")
    body = draw_rect(
        0,
        0,
        w,
        h,
        radius=12,
        fill=diagram.get_tint("api"),
        stroke=edge,
        width=3 if is_stopped else 1,
    )
    revision = f"revision {data['revision']}"
    fresh = data["revision"] != data["was_revision"]
    if form.narrow:
        head = draw_path(f"M0 26V12A12 12 0 0 1 12 0H{w - 12}A12 12 0 0 1 {w} 12V26Z", fill=plate)
        head += draw_text(
            12, 18, _format_server_title("API server", servers), size=13, bold=True, fill=ink
        )
        head += draw_text(w - 12, 18, f"etcd: {revision}", size=12, fill=ink, anchor="end")
        facts = (data["revision_fact"], *_count_running(servers))
        picture.put("api/name", 0, form.top, w, 26, head, facts=facts)
    else:
        outline = f"M12 0H{PLATE_WIDTH}V{h}H12A12 12 0 0 1 0 {h - 12}V12A12 12 0 0 1 12 0"
        body += draw_path(outline, fill=plate)
        middle = PLATE_WIDTH / 2
        body += draw_text(middle, 40, "API", bold=True, fill=ink, anchor="middle")
        body += draw_text(middle, 57, "server", bold=True, fill=ink, anchor="middle")
        note = "stopped" if is_stopped else _format_running_count(servers)
        if note:
            body += draw_text(middle, 76, note, size=11, fill=ink, anchor="middle")
    picture.put(
        "api",
        0,
        form.top,
        w,
        h,
        body,
        layer=GROUND,
        kind="component",
        name="apiserver-1",
        state=_get_group_state(servers),
        actor="api",
        label=_format_server_title("API server", servers),
        ring=data["acts"].startswith("apiserver-"),
        stands_for=API_SERVERS,
        facts=_count_running(servers),
    )
    if not form.narrow:
        _draw_etcd(picture, form, members, data, fresh)


def _draw_etcd(
    picture: Picture, form: Layout, members: list[Any], data: dict[str, Any], fresh: bool
) -> None:
    w, h = ETCD_WIDTH, form.bottom - form.top
    lost = sum(part["stopped"] for part in members)
    stopped = bool(members) and lost == len(members)
    status = (
        "stopped"
        if stopped
        else _format_running_count(members) and f"{_format_running_count(members)} up"
    )
    body = diagram.draw_component(
        w, h, "etcd", "etcd", lines=(status, "", "revision"), stopped=stopped
    )
    revision = str(data["revision"])
    body += (
        draw_highlighted(9, 80, revision, "etcd", 12)
        if fresh
        else draw_text(9, 80, revision, size=12)
    )
    body += draw_path(f"M{-ETCD_GAP} {h / 2}H0", stroke="edge", width=2)
    picture.put(
        "etcd",
        form.width - w,
        form.top,
        w,
        h,
        body,
        ring=data["acts"].startswith("etcd-"),
        kind="component",
        name="etcd-1",
        state=_get_group_state(members),
        actor="etcd",
        label=_format_server_title("etcd", members),
        facts=(data["revision_fact"], *_count_running(members)),
    )


def _get_group_state(parts: list[dict[str, Any]]) -> str:
    stopped = [part["stopped"] for part in parts]
    return "ready" if not any(stopped) else "stopped" if all(stopped) else "degraded"


def _count_running(parts: list[Any]) -> tuple[Fact, ...]:
    """Cite how many of the servers are running and how many there are, if there are several."""
    stopped = [part["fact"] for part in parts]
    return (compute("count false", *stopped), compute("count", *stopped)) if parts[1:] else ()


def _format_server_title(name: str, parts: list[Any]) -> str:
    if parts and all(part["stopped"] for part in parts):
        return f"{name}: stopped"
    return f"{name}, {_format_running_count(parts)}" if _format_running_count(parts) else name


def _format_running_count(parts: list[Any]) -> str:
    """Format the number of running servers as `2 of 3`, if there is more than one."""
    if len(parts) < 2:
        return ""
    return f"{sum(not part['stopped'] for part in parts)} of {len(parts)}"


def _draw_actors(picture: Picture, form: Layout, data: dict[str, Any]) -> None:
    """Draw the user, the scheduler, and the controllers that are involved in the step."""
    # Use the final positions during the animation too, so that nothing moves afterward.
    after = data.get("after", data)
    places = _get_preferred_positions(form, after)
    size = 11 if form.narrow else 12
    down = set(data["down"])
    active = {data["acts"], *data["also"]}
    full = {name: get_actor_label(name) for name in places}
    # A scheduler that was replaced is labeled with the name of its class.
    schedulers = [part for part in data["components"] if get_role(part["name"]) == "scheduler"]
    full |= {part["name"]: part["label"] for part in schedulers}
    # The number in a replica's label is its position among the schedulers.
    numbers = {
        part["name"]: (compute("count", *(one["fact"] for one in schedulers[:number])),)
        for number, part in enumerate(schedulers, 1)
        if len(schedulers) > 1
    }
    widths = {name: measure_chip(caption, size) for name, caption in full.items()}
    # If the row is too wide, first drop the components that are not involved in this step.
    involved = active | {row[3] for row in (*after["sent"], *after["heard"])}
    for name in sorted(places, key=lambda name: (name in involved, name != "you", -places[name])):
        if (
            sum(widths[one] + 8 for one in places) <= form.width + (8 if form.narrow else -28)
            or len(places) < 2
        ):
            break
        places = {one: x for one, x in places.items() if one != name}
    # Leave extra room for the controller manager's frame.
    grouped = [name.startswith("controller/") and not form.narrow for name in places]
    gaps = [form.gap / 2 + 4 + 12 * (one != other) for one, other in pairwise(grouped)]
    spread = _spread_out([(places[name], widths[name]) for name in places], form.width, gaps)
    h, y = (28.0, 0.0) if form.narrow else (24.0, 15.0)
    boxes = []
    for name, x in zip(places, spread, strict=True):
        part = data.get("manager", "controller-manager") if name.startswith("controller/") else name
        is_stopped = part in down
        body = draw_chip(
            full[name], get_tone(name), acts=name in active, h=h, size=size, stopped=is_stopped
        )
        piece = picture.put(
            f"actor/{name}",
            x,
            y,
            widths[name],
            h,
            body,
            "component",
            stands_for=get_trace_names(name),
            kind="component",
            name=part,
            actor=get_tone(name),
            state="stopped" if is_stopped else "ready",
            ring=name in active,
            label=get_actor_label(name),
            facts=numbers.get(name, ()),
        )
        if name.startswith("controller/"):
            boxes.append(piece)
    if boxes and not form.narrow:
        x, end = boxes[0].x - 12, boxes[-1].x + boxes[-1].w + 12
        w, caption = end - x, "controller manager"
        t = measure_text(caption, 11) + 12
        if t < w - 12:
            body = draw_rect(0, 7, w, 37, radius=8, stroke="edge", width=1)
            body += draw_rect((w - t) / 2, 0, t, 14, fill="paper", radius=0)
            body += draw_text(w / 2, 10, caption, size=11, fill="muted", anchor="middle")
            picture.put("manager", x, 0, w, 44, body, layer=GROUND)


def _get_preferred_positions(form: Layout, data: dict[str, Any]) -> dict[str, float]:
    """Return each actor's preferred x position, just left of the object that it writes."""
    middles: dict[str, list[float]] = {
        "you": [_get_slot_center(form, 0) if form.narrow else form.side]
    }
    for row in data["records"]:
        if row["maker"]:
            x, _, _, _ = form.get_slot(row["slot"])
            middles.setdefault(row["maker"], []).append(x - form.gap / 2)
    named = {f"{row['kind']} {row['name']}": row["slot"] for row in data["records"]}
    for _, kind, name, who, _ in data["sent"]:
        if _is_in_top_row(who):
            middles.setdefault(who, [_get_slot_center(form, named.get(f"{kind} {name}", 2))])
    if _is_in_top_row(data["acts"]):
        middles.setdefault(data["acts"], [_get_slot_center(form, 2)])
    middles.setdefault("scheduler", [_get_slot_center(form, 3)])
    # A stopped replica on its own would suggest that the cluster has no scheduler.
    running = [
        part["name"]
        for part in data["components"]
        if get_role(part["name"]) == "scheduler" and not part["stopped"]
    ]
    if running and middles.keys().isdisjoint(running):
        middles[running[0]] = [_get_slot_center(form, 3)]
    best = {name: sum(positions[:1]) for name, positions in middles.items()}
    order = sorted(
        best, key=lambda name: (name != "you", get_role(name) == "scheduler", best[name], name)
    )
    return {name: best[name] for name in order}


def _is_in_top_row(who: str) -> bool:
    """Check whether an actor belongs in the row above the API server."""
    if who.startswith(("apiserver-", "etcd-")):
        return False
    return bool(who) and (
        "/" not in who or who.startswith(("controller/", "operator/", "outside/"))
    )


def _get_slot_center(form: Layout, slot: int) -> float:
    x, _, w, _ = form.get_slot(slot)
    return x + w / 2


def _spread_out(wanted: list[tuple[float, float]], width: float, gaps: list[float]) -> list[float]:
    """Return left edges that keep items close to their preferred centers without overlapping."""
    out: list[float] = []
    edge, after = 0.0, [*gaps, 0.0]
    for (middle, w), gap in zip(wanted, after, strict=True):
        x = max(middle - w / 2, edge)
        out.append(x)
        edge = x + w + gap
    limit = width
    for at in range(len(out) - 1, -1, -1):
        out[at] = max(min(out[at], limit - wanted[at][1]), 0.0)
        limit = out[at] - after[at - 1]
    return out


def _draw_objects(picture: Picture, form: Layout, data: dict[str, Any]) -> None:
    tone = get_tone(data["acts"]) if data["acts"] else "you"
    for row in data["records"]:
        x, y, w, h = form.get_slot(row["slot"])
        body = _draw_card(
            form, row, w, h, _get_writer_colors(data).get(f"{row['kind']} {row['name']}", tone)
        )
        picture.put(
            f"rec/{row['kind']}/{row['name']}",
            x,
            y,
            w,
            h,
            body,
            "object",
            stands_for=API_SERVERS,
            kind=row["kind"],
            name=row["name"],
            state="leaving" if row["leaving"] else "ready",
            ring=row["was"] is None,
            label=f"{row['kind']} {row['short']}",
            facts=tuple(row["facts"]),
        )
    others = data["others"]
    if others:
        x, y, w, h = form.get_slot(3)
        body = draw_rect(4, 4, w - 4, h - 4, fill="paper", stroke="edge", radius=8, width=1)
        body += draw_rect(0, 0, w - 6, h - 6, fill="paper", stroke="edge", radius=8, width=1)
        body += diagram.draw_label(8, 22, others["title"], w - 20, bold=True)
        for number, (label, value) in enumerate(others["fields"]):
            body += diagram.draw_label(8, 44 + 17 * number, f"{value} {label}", w - 20)
        picture.put(
            "rec/others", x, y, w, h, body, stands_for=API_SERVERS, facts=tuple(others["facts"])
        )
    if data["rejection"]:
        _draw_rejection(picture, form, data)
    if not data["records"] and not others and not data["acts"]:
        x, y, w, h = form.get_slot(0)
        caption = ("No objects to show for this step.", "Press Step, or apply a manifest.")
        body = "".join(
            draw_text(0 if not form.narrow else 8, 38 + 20 * at, line, size=14, fill="muted")
            for at, line in enumerate(caption)
        )
        picture.put("empty", x, y, w, h, body)


def _draw_rejection(picture: Picture, form: Layout, data: dict[str, Any]) -> None:
    """Show why the API server rejected a request, in the slots that no object occupies."""
    first = len(data["records"])
    last = first | 1 if form.narrow else 3
    last -= bool(data["others"]) and last == 3
    if first > min(last, 3) or first > 3:
        return
    x, y, _, h = form.get_slot(first)
    w = form.get_slot(last)[0] + form.get_slot(last)[2] - x
    code, reason, message = (str(fact["value"] or "") for fact in data["rejection"])
    body = draw_rect(
        0, 0, w, h, radius=6, fill=diagram.get_tint("alarm"), stroke=diagram.get_deep_shade("alarm")
    )
    body += diagram.draw_verdict(16, 15, passed=False, r=7)
    body += diagram.draw_label(30, 19, f"Rejected: {code} {reason}", w - 38, bold=True)
    body += diagram.draw_paragraph(10, 40, message, w - 20)[0]
    picture.put("rejection", x, y, w, h, body, "rejected", facts=tuple(data["rejection"]))


def _get_writer_colors(data: dict[str, Any]) -> dict[str, str]:
    """Map each object to the color of the component that wrote it last."""
    return {f"{kind} {name}": get_tone(who) for _, kind, name, who, _ in data["sent"]}


def _draw_card(form: Layout, row: dict[str, Any], w: float, h: float, tone: str) -> str:
    """Draw an object's kind, name and fields, and highlight the fields that changed."""
    is_new, m = row["was"] is None, 8
    edge = "alarm" if row["gone"] else "ink" if is_new else "edge"
    body = draw_rect(
        0,
        0,
        w,
        h,
        fill="paper",
        stroke=edge,
        radius=8,
        width=1 + (is_new or row["gone"]),
        dash="5 4" if row["gone"] or row["leaving"] else "",
    )
    is_pod = row["kind"] == "Pod"
    pending = row["gone"] or row["leaving"] or dict(row["fields"]).get("node") == "none"
    unready = is_pod and dict(row["fields"]).get("status") != "Running"
    style = "dashed" if pending else "outline" if unready else "solid"
    body += diagram.draw_heptagon(m + 11, 17, row["kind"], r=13, tone=row["tone"], style=style)
    body += diagram.draw_label(m + 29, 20, row["kind"], w - 2 * m - 27, fill="muted")
    name = shorten_name(row["short"], w - 2 * m, 12, True) if is_pod else row["short"]
    body += diagram.draw_label(m, 43, name, w - 2 * m, bold=True)
    if row["gone"]:
        return body + draw_text(m, 62, "deleted", size=12, bold=True)
    for number, (label, value) in enumerate(row["fields"]):
        previous = None if is_new else row["was"].get(label)
        caption = nodes.choose_text_that_fits(
            (value, *nodes.SHORT_STATUSES.get(value, ()), value.partition(" (")[0]),
            w - 2 * m - 8,
            12,
            previous is not None and previous != value,
        )
        previous = caption if previous == value else previous
        body += draw_field(m, 59 + 17 * number, label, caption, previous, tone, w - 2 * m, 12)
    return body


def _draw_nodes(picture: Picture, form: Layout, data: dict[str, Any]) -> None:
    count = max(len(data["nodes"]), 1)
    gap = 8 if form.narrow else 12
    w = min((form.width - (count - 1) * gap) / count, 420)
    most = max((len(node["pods"]) for node in data["nodes"]), default=0)
    data = {**data, "cards": data["nodes"]}
    for number, node in enumerate(data["nodes"]):
        nodes.draw_card(picture, data, node, (number * (w + gap), form.nodes, w), most)


def build_messages(data: dict[str, Any], picture: Picture) -> list[list[Message]]:
    """Return the step's messages in animation order: watch events first, then writes."""

    def get_endpoints(key: str) -> dict[str, Any]:
        return dict(zip(("sender", "receiver"), data["ends"][key], strict=True))

    notifications = [
        Message(
            get_card_key(picture, kind, name),
            f"actor/{who}",
            _label_watch_event(new, who),
            watch=True,
            event=event,
            **get_endpoints(f"watch/{event}"),
        )
        for kind, name, new, who, event in data["heard"]
    ]
    records = {f"{row['kind']} {row['name']}": row for row in data["records"]}
    # If a component writes an object twice in one step, draw a single arrow for the result.
    sent: dict[tuple[str, str, str, str], Message] = {}
    for event, kind, name, who, words in data["sent"]:
        row = records.get(f"{kind} {name}")
        changed = _label_write(row, words) or words * (words == "update" and who == data["acts"])
        if changed:
            sent[kind, name, who, changed] = Message(
                f"actor/{who}",
                get_card_key(picture, kind, name),
                changed,
                get_tone(who),
                event=event,
                facts=tuple(row["facts"]) if row else (),
                **get_endpoints(f"write/{event}"),
            )
    extra_messages = [
        Message(
            "actor/you",
            place,
            records,
            stop=records in FAULT_LABELS,
            event=data["focus"],
            **get_endpoints(place),
        )
        for place, records in data["hands"]
        if _is_below(picture, place)
    ]
    if data["refused"]:
        sender_key = f"actor/{data['acts']}"
        extra_messages.append(
            Message(
                sender_key,
                "api",
                data["refused"],
                get_tone(data["acts"]),
                stop=True,
                event=data["focus"],
                **get_endpoints("rejection"),
            )
        )
    return [beat for beat in (notifications, [*sent.values(), *extra_messages]) if beat]


def _is_below(picture: Picture, key: str) -> bool:
    """Check whether a piece is below the top row. Faults in the top row get no arrow."""
    piece = picture.piece(key)
    return piece is not None and piece.y > TOP_ROW


def _add_arrow_gaps(picture: Picture, form: Layout) -> None:
    """Add an invisible piece between each pair of cards, so that arrows can be routed through
    it.
    """
    for row in range(2):
        x, y, w, h = form.get_slot(2 * row)
        picture.put(f"alley/{row}", x + w, y, ARROW_GAP, h, "", layer=GROUND)


def _route_between_cards(picture: Picture, message: Message) -> Message:
    """Route a message between the cards that would otherwise hide it."""
    source, target = picture.piece(message.source), picture.piece(message.target)
    if source is None or target is None:
        return message
    above, below = sorted((source, target), key=lambda piece: piece.y)
    for row in range(2):
        alley = picture.piece(f"alley/{row}")
        if alley is not None and above.y + above.h <= alley.y and alley.y + alley.h <= below.y:
            return replace(message, via=alley.key)
    return message


def get_card_key(picture: Picture, kind: str, name: str) -> str:
    """Return the key of an object's card, or of the summary card if it has none."""
    key = f"rec/{kind}/{name}"
    return key if key in picture.keys else "rec/others"


def _label_watch_event(kind: str, who: str) -> str:
    """Return the label of a watch event. For a kubelet, ADDED means that a pod was assigned to
    it.
    """
    if kind == "ADDED" and who == "scheduler":
        return "no node"
    if kind == "ADDED" and who.startswith("kubelet/"):
        return "assigned"
    return {"ADDED": "new", "MODIFIED": "changed", "DELETED": "deleted"}.get(kind, "changed")


def _label_write(row: dict[str, Any] | None, words: str) -> str:
    """Return the label of a write, or an empty string if the write changed nothing visible."""
    if words in ("create", "delete") or row is None:
        return words if words not in ("status", "update") else ""
    old = row["was"] or {}
    for label, value in row["fields"]:
        if old.get(label) != value:
            if label == "status":
                return label_status_change(str(old.get(label)), value)
            return value if label == "node" else f"{label} {value}"
    return "delete" if row["leaving"] else ""
