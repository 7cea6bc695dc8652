"""Draw a request: the client and its node's rules, the pods that can answer, and the hops so
far.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.views.core.diagram import (
    Point,
    draw_component,
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_link,
    draw_meter,
    draw_node_frame,
    draw_panel,
    draw_paragraph,
    draw_verdict,
    get_deep_shade,
    get_tint,
)
from kubelab.views.core.evidence import compute, constant
from kubelab.views.core.fonts import measure_text, shorten_name
from kubelab.views.core.picture import GROUND, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.words import plural
from kubelab.views.request_view.hops import OUTSIDE, Hop, get_gate_key, get_packet_patterns
from kubelab.views.request_view.scene import (
    STALE_REMARKS,
    Backend,
    Scene,
    describe_unready,
    select_visible,
)
from kubelab.views.request_view.shapes import (
    GATE_HEIGHT,
    PICTURE_HEIGHT,
    Box,
    add_gate,
    add_message,
    describe_drop,
    draw_card,
)

MAX_HOPS = 6
POD_HEIGHT = 32
ENDPOINT_HEIGHT = 30
# The distance between the client's node and the pods, which has room for a gate or a label.
GAP = 150


class Layout(NamedTuple):
    """The areas of the picture."""

    stacked: bool
    node: Box
    client: Box
    proxy: Box
    egress: Box
    rules: Box
    backends: Box
    hops: Box
    packet: Box


def _lay_out(width: float, scene: Scene) -> Layout:
    is_outside = scene["pod"] == OUTSIDE
    if width < STACK_BELOW:
        half = (width - 26) / 2
        top = 72 if is_outside else 0
        nodes = {row["node"] for row in scene["backends"]}
        height = max(28 * len(nodes) + POD_HEIGHT * len(scene["backends"]) + 14, 100)
        return Layout(
            stacked=True,
            node=Box(0, top, width, 352 - top),
            client=Box(8, 4 if is_outside else 26, half, 62),
            proxy=Box(half + 18, 98 if is_outside else 26, half, 40),
            egress=Box(half + 18, 98, half, GATE_HEIGHT),
            rules=Box(8, 146, width - 16, 198),
            backends=Box(30, 416, width - 30, height),
            packet=Box(0, 424 + height, width, 134),
            hops=Box(0, 566 + height, width, 134),
        )
    right = round((width - GAP) * 0.66)
    left = round(right * 0.37)
    start = left + 16 if is_outside else 0
    split = round(width * 0.59)
    return Layout(
        stacked=False,
        node=Box(start, 0, right - start, 246),
        client=Box(8, 26, left, 62),
        proxy=Box(right - left - 8, 198, left, 40) if is_outside else Box(8, 198, left, 40),
        egress=Box(8, 144, left, GATE_HEIGHT),
        rules=Box(left + 28, 26, right - left - 36, 166 if is_outside else 212),
        backends=Box(right + GAP, 0, width - right - GAP, 246),
        hops=Box(0, 254, split, PICTURE_HEIGHT - 254),
        packet=Box(split + 8, 254, width - split - 8, PICTURE_HEIGHT - 254),
    )


def draw_scene(scene: Scene, width: float) -> Picture:
    """Draw a request for a page of the given width."""
    picture = Picture(height=PICTURE_HEIGHT, width=width)
    layout = _lay_out(width, scene)
    _add_client(picture, scene, layout)
    _add_rules(picture, scene, layout.rules)
    _add_backends(picture, scene, layout.backends)
    _add_gates(picture, scene, layout)
    _add_hops(picture, scene, layout.hops)
    _add_packet(picture, scene, layout.packet)
    _add_arrow(picture, scene, layout)
    return picture


def _add_client(picture: Picture, scene: Scene, layout: Layout) -> None:
    node, box = scene["node"], layout.node
    is_outside = scene["pod"] == OUTSIDE
    body = draw_node_frame(box.w, box.h, node or ("a node" if is_outside else "not scheduled"))
    picture.put(
        "home", *box, body, "node", layer=GROUND, kind="Node", name=node, label=f"Node {node}"
    )
    box, name = layout.client, scene["pod"].rpartition("/")[2]
    x = 10 if is_outside else 38
    body = draw_card(box.w, box.h) + (
        ""
        if is_outside
        else draw_heptagon(20, 21, "Pod", tone=scene["tones"].get(scene["pod"], "api"))
    )
    body += draw_label(x, 18, shorten_name(name, box.w - x - 4, 12, True), box.w - x - 4, bold=True)
    body += draw_label(x, 33, scene["client"], box.w - x - 4, size=11, fill="muted")
    body += draw_label(7, 53, scene["lookup"], box.w - 12, size=11, fill=get_deep_shade("dns"))
    picture.put(
        "client",
        *box,
        body,
        "object",
        kind="" if is_outside else "Pod",
        name="" if is_outside else scene["pod"],
        label=f"Client {name}",
        stands_for=get_packet_patterns(scene["client"]),
    )
    box, rules = layout.proxy, layout.rules
    role = "cannot update rules" if scene["is_outdated"] else "only writes the rules"
    if not layout.stacked and box.right < rules.x:
        line = draw_link([(box.right, box.center[1]), (rules.x, box.center[1])], dashed=True)
        picture.add("proxy/link", 0, 0, line, layer=GROUND)
    picture.put(
        "proxy",
        *box,
        draw_component(box.w, box.h, scene["proxy"], "proxy", lines=[role]),
        "component",
        kind="component" if node else "",
        name=f"kube-proxy/{node}" if node else "",
        event=scene["rules_written"] or None,
        label=f"{scene['proxy']} writes the Service rules. No packet passes through it.",
    )


def _add_rules(picture: Picture, scene: Scene, box: Box) -> None:
    """Draw the Service as the node's rules implement it, with the endpoint that they chose."""
    rules = [hop for hop in scene["hops"] if hop["actor"] == "proxy"]
    rejection = next((hop for hop in rules if hop["bad"]), None)
    is_active = (
        bool(rules) and rules[-1] is scene["hops"][-1] and rules[-1]["event"] == scene["focus"]
    )
    edge = (
        get_deep_shade("alarm") if rejection else get_deep_shade("proxy") if is_active else "rule"
    )
    title = "API state; rules may differ" if scene["is_outdated"] else "Service rules in the kernel"
    body = draw_card(box.w, box.h, edge) + draw_heading(10, 17, title, box.w - 20)
    service, endpoints = scene["service"], scene["endpoints"]
    if service:
        body += draw_heptagon(24, 42, "Service")
        body += draw_label(44, 39, service.removeprefix("default/"), box.w - 52, size=13, bold=True)
        count = plural(len(endpoints), "endpoint")
        address = "node port" if scene["is_node_port"] else scene["address"]
        body += draw_label(44, 54, f"{address} · {count}", box.w - 50, size=11, fill="muted")
        remark = "" if endpoints or scene["picked"] else "The Service has no endpoints."
        if rejection:
            if endpoints and not any(row["ready"] for row in endpoints):
                remark = "No endpoint is ready."
            remark = f"{remark} The rule {rejection['says']}.".strip()
            endpoints = []
    elif scene["address"]:
        remark = f"{scene['address']} is not the IP address of a Service"
        may_match = scene["is_outdated"] or scene["picked"]
        remark += " in the API." if may_match else ", so it is not rewritten."
    else:
        remark = "No rule applies until the client sends a packet to an IP address."
    ink = get_deep_shade("alarm") if rejection else "muted"
    body += draw_paragraph(10, 84 if service else 44, remark, box.w - 20, max_lines=4, fill=ink)[0]
    picked = scene["picked"]
    is_stale = bool(service and picked) and all(row["address"] != picked for row in endpoints)
    if is_stale:
        endpoints = [Backend(name="", address=picked, node="", ready=True, count=0), *endpoints]
    visible = select_visible(endpoints, picked, min(4, int(box.h - 72) // ENDPOINT_HEIGHT))
    facts = [scene["endpoint_count"]]
    if len(visible) < len(endpoints):
        facts.append(compute("difference", facts[0], constant(len(visible) - is_stale)))
        y = 72 + ENDPOINT_HEIGHT * len(visible)
        body += draw_label(
            12, y, f"and {facts[1]['value']} more", box.w - 24, size=11, fill="muted"
        )
    picture.put(
        "rules",
        *box,
        body,
        kind="Service" if service else "",
        name=service,
        state="failed" if rejection else "ready",
        label=f"Rules for Service {service}. {remark}".strip() if service else remark,
        facts=tuple(facts),
        stands_for=(f"kernel/{scene['node']}",),
    )
    for index, row in enumerate(visible):
        place = Box(box.x + 8, box.y + 62 + ENDPOINT_HEIGHT * index, box.w - 16, 26)
        _add_endpoint(picture, scene, row, place, is_stale=is_stale and index == 0)


def _add_endpoint(
    picture: Picture, scene: Scene, row: Backend, box: Box, *, is_stale: bool
) -> None:
    is_picked = row["address"] == scene["picked"]
    count = scene["counts"].get(row["name"])
    remarks = ["picked"] if is_picked else []
    remarks += ["stale"] if is_stale else [] if row["ready"] else [describe_unready(row)]
    remarks += [f"answered {count['value']}×"] if count else []
    address_width = min(measure_text(row["address"], 11, is_picked), box.w * 0.6)
    room = box.w - address_width - 20
    if measure_text(" · ".join(remarks), 11) > room:
        remarks = remarks[-1:]
    body = draw_rect(
        0,
        0,
        box.w,
        box.h,
        radius=5,
        fill=get_tint("proxy") if is_picked else "soft",
        stroke=get_deep_shade("proxy") if is_picked else "rule",
        width=1.8 if is_picked else 1,
        dash="" if row["ready"] else "4 3",
    )
    y = 15 if count else 17
    ink = "ink" if row["ready"] else "muted"
    body += draw_label(7, y, row["address"], address_width, size=11, bold=is_picked, fill=ink)
    body += draw_label(box.w - 7, y, " · ".join(remarks), room, size=11, anchor="end", fill=ink)
    if count:
        total = sum(fact["value"] for fact in scene["counts"].values())
        body += draw_meter(7, 19, box.w - 14, count["value"] / total, tone="proxy")
    picture.put(
        f"endpoint/{row['address']}",
        *box,
        body,
        kind="hop" if is_picked else "",
        name=scene["picked_by"] if is_picked else "",
        state="picked" if is_picked else "",
        label=f"Endpoint {row['address']} {', '.join(remarks)}".strip(),
        facts=(count,) if count else (),
    )


def _add_backends(picture: Picture, scene: Scene, box: Box) -> None:
    if not scene["backends"]:
        words = "The API lists no endpoints for the Service."
        if not scene["address"]:
            words = "The destination is not known yet."
            if scene["failed"]:
                words = "The name was not resolved, so the client never connected."
        body = draw_panel(box.w, box.h, dashed=True)
        body += draw_paragraph(
            box.w / 2, box.h / 2 - 8, words, box.w - 24, fill="muted", anchor="middle"
        )[0]
        picture.put("backends/none", *box, body, layer=GROUND)
        return
    by_node: dict[str, list[Backend]] = {}
    for row in scene["backends"]:
        by_node.setdefault(row["node"], []).append(row)
    # With only a few pods, there is room to spread them out.
    spare = box.h - 28 * len(by_node) - POD_HEIGHT * len(scene["backends"])
    padding = min(spare // len(scene["backends"]), 12)
    y = box.y
    for node, rows in by_node.items():
        height = 24 + (POD_HEIGHT + padding) * len(rows)
        status = "client's node" if node and node == scene["node"] != OUTSIDE else ""
        title = "outside the cluster" if node == OUTSIDE else node or "no known pod"
        is_node = node not in ("", OUTSIDE)
        picture.put(
            f"node/{node}",
            box.x,
            y,
            box.w,
            height,
            draw_node_frame(box.w, height, title, status=status if scene["pod"] != OUTSIDE else ""),
            layer=GROUND,
            kind="Node" if is_node else "",
            name=node if is_node else "",
            label=f"Node {node}" if is_node else title,
        )
        for index, row in enumerate(rows):
            top = y + 21 + (POD_HEIGHT + padding) * index
            place = Box(box.x + 6, top, box.w - 12, POD_HEIGHT + max(padding - 4, 0))
            _add_backend(picture, scene, row, place)
        y += height + 4


def _add_backend(picture: Picture, scene: Scene, row: Backend, box: Box) -> None:
    address, name = row["address"], row["name"].rpartition("/")[2]
    remark = scene["remarks"].get(address, describe_unready(row) if name else "")
    key = f"pod/{address}"
    if key in picture.keys:
        # Pods on the host network share their node's address.
        key += f"/{row['name']}"
    is_stale = remark in STALE_REMARKS
    is_target = address == scene["picked"] or (address in scene["remarks"] and not is_stale)
    middle, room = box.h / 2, box.w - 38
    body = draw_card(
        box.w, box.h, "ink" if is_target else "rule", dashed=not (name or row["ready"])
    )
    if name:
        body += draw_heptagon(
            18,
            middle + 1,
            "Pod",
            r=13,
            tone=scene["tones"].get(row["name"], "api"),
            style="solid" if row["ready"] and not is_stale else "outline",
        )
    x, room = (35, room) if name else (8, box.w - 12)
    body += draw_label(
        x, middle - 2, shorten_name(name, room, 12, True) or address, room, bold=True
    )
    line = " · ".join(filter(None, [address if name else "", remark]))
    line = line if measure_text(line, 11) <= room else remark or address
    body += draw_label(x, middle + 12, line, room, size=11, fill="ink" if remark else "muted")
    picture.put(
        key,
        *box,
        body,
        "object" if row["ready"] else "object-unready",
        kind="Pod" if name else "",
        name=row["name"] if name else "",
        state="ready" if row["ready"] else "working",
        label=f"Pod {name}" if name else address,
        facts=tuple(fact for hop in scene["hops"] if hop["pod"] for fact in hop["facts"]),
        stands_for=get_packet_patterns(address),
    )


def _add_gates(picture: Picture, scene: Scene, layout: Layout) -> None:
    """Draw the client's gate and the latest other one, each next to the pod that the policy
    selects.
    """
    gates = {get_gate_key(gate, scene["client"]): gate for gate in scene["gates"]}
    for key, decision in gates.items():
        pod = next((piece for piece in picture.pieces if piece.name == decision["pod"]), None)
        if key == "gate/client":
            add_gate(picture, key, decision, *layout.egress[:3])
        elif layout.stacked:
            add_gate(
                picture, key, decision, layout.egress.x, layout.backends.y - 44, layout.egress.w
            )
        else:
            y = pod.y + pod.h / 2 if pod is not None and pod.key != "client" else 40
            add_gate(picture, key, decision, layout.backends.x - GAP + 22, y - 20, GAP - 20)


def _add_hops(picture: Picture, scene: Scene, box: Box) -> None:
    body = draw_panel(box.w, box.h, "Latest hops" if len(scene["hops"]) > MAX_HOPS else "Hops")
    is_involved = scene["service"] == "default/kubernetes" or any(
        hop["where"] == "control-plane" for hop in scene["hops"]
    )
    note = "" if is_involved else "Control plane: not on this path."
    body += draw_label(box.w - 10, 16, note, box.w - 120, size=11, fill="muted", anchor="end")
    if not scene["hops"]:
        body += draw_label(
            10, 42, "No packet has been sent to the server.", box.w - 20, fill="muted"
        )
    picture.put("hops", *box, body, layer=GROUND)
    for index, hop in enumerate(scene["hops"][-MAX_HOPS:]):
        is_current = hop is scene["hops"][-1] and hop["event"] == scene["focus"]
        picture.put(
            f"hop/{hop['event']}/{hop['part']}",
            box.x + 4,
            box.y + 22 + 18 * index,
            box.w - 8,
            18,
            _draw_hop(hop, box.w - 8, is_current=is_current),
            kind="hop",
            name=f"{hop['event']}/{hop['part']}",
            state="failed" if hop["bad"] else "ready",
            event=hop["event"],
            label=f"{hop['where']}: {hop['what']} {hop['says'] if hop['rule'] else ''}".strip(),
            facts=tuple(hop["facts"]),
        )


def _draw_hop(hop: Hop, w: float, *, is_current: bool) -> str:
    body = draw_rect(0, 0, w, 18, radius=4, fill="paper" if is_current else "soft")
    if hop["bad"]:
        body += draw_verdict(11, 9, passed=False, r=6)
    else:
        body += draw_rect(7, 5, 8, 8, radius=4, fill="proxy" if hop["actor"] == "proxy" else "edge")
    body += draw_label(22, 13, shorten_name(hop["where"], 62, 11), 62, size=11, fill="muted")
    x, words = 88.0, hop["what"]
    if hop["rule"]:
        # The hash in a chain's name, and the odds of a choice, are in the sentence.
        chain = f"{words[:9]}…" if words.startswith(("KUBE-SVC-", "KUBE-SEP-")) else words
        words = hop["says"].partition(" (")[0]
        if w > 400:
            ink = get_deep_shade("proxy") if hop["actor"] == "proxy" else "ink"
            body += draw_label(x, 13, chain, 98, size=11, mono=True, fill=ink)
            x += 104
    elif hop["does"] == "dropped":
        words = "does not tell the client"
    elif hop["bad"] and measure_text(words, 11, is_current) > w - x - 4:
        words = words.partition(":")[0]
    ink = get_deep_shade("alarm") if hop["bad"] else "ink"
    return body + draw_label(x, 13, words, w - x - 4, size=11, bold=is_current, fill=ink)


def _add_packet(picture: Picture, scene: Scene, box: Box) -> None:
    """Draw the packet's current addresses, or the result once the request has ended."""
    blocked = next((gate for gate in scene["gates"] if not gate["passed"]), None)
    hop = next((hop for hop in reversed(scene["hops"]) if " > " in hop["after"]), None)
    room, facts = box.w - 20, list(scene["result_facts"])
    if scene["result"]:
        body = draw_panel(box.w, box.h, "Result", tone="alarm" if scene["failed"] else "")
        body += draw_verdict(box.w - 16, 14, passed=not scene["failed"], r=7)
        words, height = draw_paragraph(10, 38, scene["result"], room, max_lines=3 if blocked else 6)
        body += words
        if blocked is not None:
            words = describe_drop(blocked, "packet" if scene["address"] else "DNS query")
            body += draw_paragraph(
                10, 42 + height, words, room, size=11, fill=get_deep_shade("alarm")
            )[0]
    else:
        body = draw_panel(box.w, box.h, "Packet")
        ends = (
            zip(hop["before"].split(" > "), hop["after"].split(" > "), strict=False) if hop else ()
        )
        for index, (before, after) in enumerate(ends):
            y, is_changed = 26 + 52 * index, before != after
            edge = get_deep_shade("proxy") if is_changed else "rule"
            body += draw_rect(8, y, box.w - 16, 46, radius=6, fill="paper", stroke=edge, width=1)
            body += draw_label(
                16, y + 16, ("source", "destination")[index], 70, size=11, fill="muted"
            )
            if is_changed:
                old = f"was {before}"
                body += draw_label(
                    box.w - 16, y + 16, old, room - 90, size=11, fill=edge, anchor="end"
                )
            body += draw_label(16, y + 36, after, room - 12, size=14, mono=True, bold=is_changed)
        if hop is None:
            body += draw_label(10, 42, "The packet's addresses appear here.", room, fill="muted")
        else:
            facts += hop["facts"]
    picture.put("packet", *box, body, facts=tuple(facts))


def _add_arrow(picture: Picture, scene: Scene, layout: Layout) -> None:
    arrow = scene["arrow"]
    if arrow is None:
        return
    pieces = [picture.piece(arrow["source"]), picture.piece(arrow["target"])]
    ends = [(piece.key, Box(piece.x, piece.y, piece.w, piece.h)) for piece in pieces if piece]
    # Routes are defined in the direction of the request.
    order = {"client": 0, "rules": 1, "pod": 2, "gate": 3}
    forward = sorted(ends, key=lambda end: order[end[0].partition("/")[0]])
    find_route = _route_stacked if layout.stacked else _route_across
    points, at, room = find_route(layout, forward[0][1], forward[1][1])
    for piece in picture.pieces:
        covers = abs(piece.y + piece.h / 2 - at[1]) < 30 and piece.x < at[0] < piece.x + piece.w
        if piece.kind == "NetworkPolicy" and covers:
            at = at[0], piece.y + piece.h + 13
    add_message(picture, arrow, points if forward == ends else points[::-1], "you", at, room)


def _route_across(layout: Layout, start: Box, end: Box) -> tuple[list[Point], Point, float]:
    """Return a route between two pieces, and the position and maximum width of its label."""
    client, rules = layout.client, layout.rules
    if end == layout.egress:
        x = client.x + 20
        return [(x, client.bottom), (x, end.y)], (x + 70, client.bottom + 28), 124
    y = client.bottom + 28
    to_rules = [(client.x + 20, client.bottom), (client.x + 20, y), (rules.x, y)]
    if end == rules:
        return to_rules, ((client.x + rules.x + 14) / 2, y), rules.x - client.x - 50
    x = layout.node.right + 8
    lead = [(rules.right, y), (x, y)]
    if start == client:
        lead = to_rules + lead
    elif start != rules:
        lead = [(start.x, start.center[1]), (x, start.center[1])]
    points = [*lead, (x, end.center[1]), (end.x, end.center[1])]
    return points, (x + GAP / 2 - 2, end.center[1]), GAP - 30


def _route_stacked(layout: Layout, start: Box, end: Box) -> tuple[list[Point], Point, float]:
    """Return a route between two pieces in the layout for narrow screens."""
    client, rules = layout.client, layout.rules
    x, y = 16, layout.egress.center[1]
    if end == layout.egress:
        return [(x, client.bottom), (x, y), (end.x, y)], (90, y), 120
    if end == rules:
        return [(x + 8, client.bottom), (x + 8, rules.y)], (96, y + 8), 130
    lead = [(x, start.bottom)] if start in (client, rules) else [(start.x, start.center[1])]
    points = [*lead, (x, lead[0][1]), (x, end.center[1]), (end.x, end.center[1])]
    return points, (90, layout.backends.y - 24), 120
