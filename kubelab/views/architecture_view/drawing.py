"""Draw the map: the control plane, the links and the messages of a step."""

from __future__ import annotations

from itertools import pairwise

from kubelab.views.architecture_view import nodes
from kubelab.views.architecture_view.flows import draw_flows
from kubelab.views.architecture_view.frame import CONTROL_PLANE, Frame
from kubelab.views.architecture_view.layout import Box, Layout
from kubelab.views.architecture_view.nodes import add_component, is_acting
from kubelab.views.architecture_view.steps import Hop
from kubelab.views.architecture_view.store_drawing import draw_store
from kubelab.views.core import diagram
from kubelab.views.core.diagram import (
    Point,
    draw_label,
    get_deep_shade,
    get_text_color_on,
)
from kubelab.views.core.evidence import constant
from kubelab.views.core.fonts import clip_text, measure_text
from kubelab.views.core.palette import get_actor
from kubelab.views.core.picture import (
    GROUND,
    Picture,
    draw_path,
    draw_rect,
    format_number,
)
from kubelab.views.core.words import plural

# The stages of the API server, and their abbreviations for narrow boxes.
STAGES = {
    "authentication": "authn",
    "authorization": "authz",
    "admission": "admit",
    "validation": "valid",
    "watch cache": "cache",
}
CONTROLLERS = ("Deployment controller", "ReplicaSet controller", "and many more")
# Where the caption of the pod network ends.
CAPTION_END = 96


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame of the architecture map."""
    layout = Layout(data, width)
    picture = Picture(layout.height, width=width)
    plane = layout.boxes["plane"]
    body = diagram.draw_panel(plane.w, plane.h, "control plane")
    if data["no_quorum"]:
        body += draw_label(122, 16, "red: no quorum", 110, size=11, bold=True, fill="deep-alarm")
    picture.put("plane", plane.x, plane.y, plane.w, plane.h, body, "component", layer=GROUND)
    nodes.draw_nodes(picture, layout, data)
    _draw_links(picture, layout, data)
    _draw_outsiders(picture, layout, data)
    _draw_controller_manager(picture, layout, data)
    _draw_scheduler(picture, layout, data)
    _draw_add_ons(picture, layout, data)
    for name in layout.replicas["apiserver"]:
        _draw_api_server(picture, layout, data, name)
    draw_store(picture, layout, data)
    if len(layout.replicas["etcd"]) != 1:
        _draw_replicas(picture, layout, data, "etcd", "etcd")
    nodes.draw_badges(picture, layout, data)
    _draw_partition(picture, layout, data)
    _draw_waits(picture, layout, data)
    draw_flows(picture, layout, data["flows"])
    _draw_messages(picture, layout, data)
    return picture


def _draw_links(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw every connection faintly."""
    boxes = [box for box in layout.boxes.values() if not box.key.startswith("tile/")]
    servers = [layout.boxes[name] for name in layout.replicas["apiserver"]]
    members = [layout.boxes[name] for name in layout.replicas["etcd"]]
    pairs = [
        (box, server) for box in (*(b for b in boxes if b.spur), *members) for server in servers
    ]
    ends_of_step = {hop[end]["value"] for hop in data["hops"] for end in ("sender", "receiver")}
    clients = (
        name
        for role in ("controller-manager", "scheduler", "add-ons")
        for name in layout.replicas[role]
    )
    if not layout.stacked and ends_of_step.intersection(clients):
        # Their labels stand where kubectl's link runs, and would seem to belong to it.
        pairs = [pair for pair in pairs if pair[0].key != "you"]
    pairs += [
        (box, layout.boxes[box.key.replace("kubelet/", "runtime/", 1)])
        for box in boxes
        if box.key.startswith("kubelet/")
    ]
    routes = filter(None, (layout.find_route(*pair) for pair in pairs))
    body = draw_path("".join(map(diagram.build_route_path, routes)), stroke="rule")

    spurs = [box.network_spur for box in boxes if box.network_spur and box.node is None]
    ends = sorted(spur[-1] for spur in spurs)
    network = "".join(map(diagram.build_route_path, [*spurs, [ends[0], ends[-1]]]))
    if not data.get("lacks_network"):
        body += draw_path(network, stroke="edge", width=1, dash="2 3")
    picture.add("links", 0, 0, body, layer=GROUND)
    if not (layout.stacked or data.get("lacks_network")):
        caption = draw_rect(-3, -10, 76, 13, fill="paper") + draw_label(
            0, 0, "pod network", 72, size=11, fill="muted"
        )
        picture.add("network", 18, layout.network + 4, caption)


def _draw_waits(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw each running timer as a bar on its holder, with its name and the time that is left."""
    for wait in data.get("waits", ()):
        holder, words = wait["holder"], f"{wait['label']}: {wait['text']} left"
        if (box := layout.find(holder)) is None:
            continue
        tone = get_actor(holder)
        if holder in layout.replicas["controller-manager"]:
            group = layout.boxes["group/controller-manager"]
            x, y, room = group.cx, group.y + 30, group.w - 8
        else:
            # The holder is too small for the text, which goes where its messages' labels would.
            strip, (x, y), room = layout.place_label(box, box)
            if strip != "client" or layout.stacked:
                words = f"{holder.rpartition('/')[2]} · {words}"
            elif diagram.measure_pill(words, bold=True) > room:
                words = words.removesuffix(" left")
        w = min(diagram.measure_pill(words, bold=True), room)
        x = min(max(x - w / 2, CAPTION_END * (y == layout.network)), picture.width - w)
        body = diagram.draw_pill(x, y - 10, words, tone=tone, solid=True, room=w + 1)
        # The bottom of a node is taken by its taints and its requests.
        has_room = box.h > 60 and not box.key.startswith("node/")
        share, top = wait["left"] / (wait["total"] or 1), box.bottom - (16 if has_room else 3)
        body += diagram.draw_meter(box.x + 6, top, box.w - 12, share, tone=get_deep_shade(tone))
        picture.add(f"wait/{holder}", 0, 0, body, label=words, facts=(constant(words),))


def _draw_partition(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw a line between replicas that cannot reach each other, and mark the isolated side."""
    sides = data["sides"]
    for role in CONTROL_PLANE:
        for left, right in pairwise(layout.replicas[role]):
            if left in sides and right in sides and sides[left] != sides[right]:
                edge = layout.boxes[right]
                line = draw_path(
                    f"M0 -12V{format_number(edge.h + 4)}", stroke="alarm", width=2.5, dash="4 2"
                )
                picture.put(f"divide/{right}", edge.x - 2, edge.y, 0, 0, line, "partition")
    for name in data["isolated"]:
        box = layout.find(name) or layout.find(f"kubelet/{name}")
        if (
            box is not None
            and f"cut/{box.key}" not in picture.keys
            and name.partition("/")[0] in ("kubelet", name)
        ):
            x, y = box.spur[1] if box.spur else (box.cx, box.y - 6)
            mark = diagram.draw_verdict(0, 0, passed=False, r=6)
            picture.add(f"cut/{box.key}", max(x, 6), y, mark, kind="partition", state="failed")


def _draw_outsiders(picture: Picture, layout: Layout, data: Frame) -> None:
    you, internet = layout.boxes["you"], layout.boxes["internet"]
    add_component(picture, data, you, "You", "you", lines=["kubectl"])
    active = is_acting(data, internet)
    body = draw_rect(
        0,
        0,
        internet.w,
        internet.h,
        radius=13,
        fill="ink" if active else "paper",
        stroke="edge",
        width=1,
        dash="2 3",
    )
    ink = "paper" if active else "muted"
    body += draw_label(
        internet.w / 2, 17, "internet", internet.w - 6, size=11, fill=ink, anchor="middle"
    )
    nodes.add_box(picture, data, internet, body)


def _draw_replicas(picture: Picture, layout: Layout, data: Frame, role: str, actor: str) -> None:
    """Draw several replicas side by side, and mark the leader."""
    for position, replica in enumerate(data["components"][role], 1):
        box = layout.boxes[replica["name"]]
        leads = replica["leader"] is not None and replica["name"] not in data["stopped"]
        names = [f"{position} ★ leader", f"{position} ★"] if leads else [str(position)]
        if replica["name"] in data.get("leaderless", ()):
            names.insert(0, f"{position} no Lease")
        if role == "etcd":
            names = [f"etcd-{name}" for name in names] + names
        title = next(
            (name for name in names if measure_text(name, 11, True) <= box.w - 12), names[-1]
        )
        facts = (constant(position), *([replica["leader"]] if leads else []))
        state = "leader" if leads else ""
        tone = "alarm" if replica["name"] in data["no_quorum"] else actor
        add_component(picture, data, box, title, tone, size=11, facts=facts, state=state)


def _draw_group(picture: Picture, box: Box, title: str, actor: str, extra: str = "") -> None:
    body = diagram.draw_panel(box.w, box.h, tone=actor) + draw_label(
        7, 16, title, box.w - 12, bold=True
    )
    picture.put(box.key, box.x, box.y, box.w, box.h, body + extra, layer=GROUND)


def _draw_controller_manager(picture: Picture, layout: Layout, data: Frame) -> None:
    names, title = layout.replicas["controller-manager"], "kube-controller-manager"
    if len(names) != 1:
        box = layout.boxes["group/controller-manager"]
        current = draw_label(7, 32, data["controller"], box.w - 12, size=11)
        _draw_group(picture, box, title, "controllers", current)
        _draw_replicas(picture, layout, data, "controller-manager", "controllers")
        return
    box, rows = layout.boxes[names[0]], list(CONTROLLERS)
    active = is_acting(data, box) and names[0] not in data["stopped"]
    current = data["controller"] if active else ""
    if current and current not in rows:
        rows[-1] = current
    if any(wait["holder"] == names[0] for wait in data.get("waits", ())):
        rows = []
    extra = ""
    for at, row in enumerate(rows):
        y = 31 + 13 * at
        if row == current:
            extra += draw_rect(4, y - 10.5, box.w - 8, 13.5, fill="paper")
        ink = "ink" if row == current or not active else get_text_color_on("controllers")
        extra += draw_label(7, y, row, box.w - 14, size=11, fill=ink)
    add_component(picture, data, box, title, "controllers", extra=extra)


def _draw_scheduler(picture: Picture, layout: Layout, data: Frame) -> None:
    names = layout.replicas["scheduler"]
    if len(names) != 1:
        _draw_group(picture, layout.boxes["group/scheduler"], "kube-scheduler", "scheduler")
        _draw_replicas(picture, layout, data, "scheduler", "scheduler")
        return
    count = data["unscheduled"]
    idle = "no pod for this scheduler" if data.get("has_other_pods") else "every pod has a node"
    line = f"{plural(count['value'], 'pod')} without a node" if count["value"] else idle
    box = layout.boxes[names[0]]
    add_component(picture, data, box, "kube-scheduler", "scheduler", lines=[line], facts=(count,))


def _draw_add_ons(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw one box for the other API clients. It names the one that takes part in the step."""
    box = layout.boxes["add-ons"]
    involved = [hop[end]["value"] for hop in data["hops"] for end in ("sender", "receiver")]
    involved += [data["acts"]["value"]] if data["acts"] else []
    names = sorted(
        box.names,
        key=lambda name: (
            name not in involved,
            name != data["selection"][1],
            name not in data["stopped"],
            name == "kubeadm",
            not name.startswith(("operator/", "outside/")),
        ),
    )
    if names:
        # A real control plane program must not look like the simulated one above it.
        title = (
            names[0].replace("outside/kube-", "real kube-").split("/", 1)[-1]
            if names[0].startswith(("operator/", "outside/"))
            else names[0]
        )
        title = clip_text(title, box.w - 40, 11, True)
        add_component(picture, data, box, title, get_actor(names[0]), name=names[0], size=11)
    elif "machines" in data:
        nodes.add_box(picture, data, box, nodes.draw_outline(box, "add-ons", 11))
    # kubeadm sets up the cluster and exits.
    others = [name for name in box.names if name != "kubeadm" and name != names[0]]
    if others:
        later = box.names[box.names.index(names[0]) :]
        name = next((one for one in others if one in later), others[0])
        words, state = f"+{len(others)}", "stopped" if name in data["stopped"] else "running"
        picture.add(
            "add-ons/next",
            box.right - 28,
            box.y,
            diagram.draw_component(28, box.h, "", "controllers")
            + draw_label(14, 14, words, 26, size=11, anchor="middle"),
            kind="component",
            name=name,
            state=state,
            label=f"{name}: {state}",
            facts=(constant(words),),
        )


def _draw_api_server(picture: Picture, layout: Layout, data: Frame, name: str) -> None:
    box = layout.boxes[name]
    is_stopped = name in data["stopped"]
    outcomes = {} if is_stopped else data["stages"].get(name, {})
    is_solid = is_acting(data, box) and not is_stopped
    extra, pitch = "", (box.h - 28) / len(STAGES)
    for at, (stage, abbreviation) in enumerate(STAGES.items()):
        outcome, y = outcomes.get(stage), 23 + pitch * at + 3 * (stage == "watch cache")
        tone = "alarm" if outcome == "failed" else "api"
        is_filled = outcome is not None and (tone == "alarm" or not is_solid)
        inset = 5 if box.w > 100 else 3
        room = box.w - 2 * inset
        fill = tone if is_filled else "api" if is_solid and not outcome else "paper"
        extra += draw_rect(inset, y, room, pitch - 2, fill=fill)
        ink = get_text_color_on(tone) if fill != "paper" else "ink" if outcome else "muted"
        mark = {"passed": "✓", "failed": "✕"}.get(outcome or "", "") if room >= 100 else ""
        words = stage if measure_text("authentication", 11) <= room - 2 else abbreviation
        if room > 28:
            extra += draw_label(
                inset + (room / 2 if room < 100 else 4),
                y + pitch / 2 + 3,
                words,
                room - 2,
                size=11,
                fill=ink,
                anchor="middle" if room < 100 else "start",
            )
        if mark:
            extra += draw_label(
                inset + room - 3, y + pitch / 2 + 3, mark, 14, size=11, fill=ink, anchor="end"
            )
    titles = (
        ["kube-apiserver"]
        if len(layout.replicas["apiserver"]) == 1
        else [name, name.replace("server", "")]
    )
    title = next(
        (one for one in titles if measure_text(one, 11, True) <= box.w - 12),
        name.rpartition("-")[2],
    )
    add_component(picture, data, box, title, "api", extra=extra, facts=(constant(name),))


def _draw_messages(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw the step's messages. One whose ends are not both on the map is left out."""
    arrows: list[tuple[Hop, Box, Box, list[Point]]] = []
    for hop in data["hops"]:
        source, target = (layout.find(hop[end]["value"]) for end in ("sender", "receiver"))
        if (
            source
            and target
            and source is not target
            and (points := layout.find_route(source, target))
        ):
            arrows.append((hop, source, target, points))
    places = [layout.place_label(source, target) for _, source, target, _ in arrows]
    for at, (hop, source, target, points) in enumerate(arrows):
        strip, center, room = places[at]
        # If two labels need the same strip, the later message gets it.
        words = "" if any(later[0] == strip for later in places[at + 1 :]) else hop["label"]
        if hop["watch"] and diagram.measure_pill(words, bold=True) > room:
            # The object's name is highlighted in etcd anyway.
            words = words.partition("/")[0]
        if strip == "inside" and words:
            # The arrow is shorter than its label, so a line ties them together.
            x, y = source.right + 9, (source.cy + target.cy) / 2
            center = x - 8 + min(diagram.measure_pill(words, bold=True), room) / 2, center[1]
            way = diagram.build_route_path([(points[1][0], y), (x, y), (x, center[1])])
            picture.add(f"tie/{at}", 0, 0, draw_path(way, stroke="deep-kubelet"), layer=GROUND)
        if strip == "network":
            half = min(diagram.measure_pill(words, bold=True), room) / 2
            xs = [x for *_, route in arrows for x, _ in route]
            center = _center_label_beside(min(xs), max(xs), half, picture.width), center[1]
        diagram.add_arrow(
            picture,
            source.key,
            target.key,
            points,
            sender=hop["sender"],
            receiver=hop["receiver"],
            # Packets are not in kube-proxy's color, because they never pass through it.
            tone="you"
            if hop["sender"]["value"].startswith("kernel/")
            else get_actor(hop["sender"]["value"]),
            words=words,
            at=center,
            room=room,
            above=strip == "client" and not layout.stacked,
            facts=hop["facts"],
            dashed=hop["watch"],
            failed=hop["failed"],
            beat=at + 1,
        )


def _center_label_beside(left: float, right: float, half: float, width: float) -> float:
    """Center a label on a stretch of the pod network, or next to one that it would hide."""
    if right - max(left, CAPTION_END) > 2 * half + 20:
        return (max(left, CAPTION_END) + right) / 2
    if right + 10 + 2 * half < width:
        return right + 10 + half
    if left - 10 - 2 * half > CAPTION_END:
        return left - 10 - half
    return max((left + right) / 2, CAPTION_END + half)
