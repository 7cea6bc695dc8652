"""Draw a request: the client, the rules on its node, and the endpoints that can answer."""

from __future__ import annotations

from kubelab.views.core.drawing.diagram import (
    draw_card,
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_node_frame,
    draw_panel,
    draw_paragraph,
    draw_verdict,
)
from kubelab.views.core.drawing.evidence import compute, constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_name
from kubelab.views.core.drawing.picture import GROUND, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.drawing.rule_table import add_rule_table, measure_height, wrap_table
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.frames.words import plural
from kubelab.views.request_view.hops import (
    OUTSIDE,
    get_gate_key,
    get_packet_patterns,
    parse_host,
    shorten_policy_names,
)
from kubelab.views.request_view.scene import STALE_REMARKS, Backend, Client, Scene, describe_unready
from kubelab.views.request_view.shapes import (
    GATE_WIDTH,
    GUTTER,
    add_gate,
    add_message,
    add_trail,
    get_top,
    start_picture,
)

CLIENT_WIDTH, CLIENT_HEIGHT = 124, 104
RULES_HEIGHT, RULE_PITCH = 180, 23
POD_HEIGHT, POD_PITCH, BACKENDS_HEIGHT = 52, 56, 218
MAX_TABLE_ROWS = 5
# How far the request and the response are from the middle of their common route.
SPREAD = 8


def draw_scene(
    scene: Scene, width: float, *, has_last_line: bool = True, has_client: bool = True
) -> Picture:
    """Draw a request for a page of the given width."""
    picture = start_picture(scene["pod"] if has_client else "", scene["tones"][scene["pod"]], width)
    top, is_outside = get_top(width), scene["pod"] == OUTSIDE
    is_on_other_node = scene["client_node"] not in ("", scene["node"])
    is_apart = is_outside or is_on_other_node
    if width < STACK_BELOW:
        node = (0, top + 130 * is_apart, width, 366 - 130 * is_apart)
        origin = (0, top, width, 128)
        rules, client = (GUTTER, top + 158, width - GUTTER - 8), (GUTTER, top + 26)
        pods = GUTTER, top + 420, width - GUTTER
        gates = {"client": (width - 136, top + 58), "server": (width - 136, top + 372)}
    else:
        edge = round((width - 140) * 0.68)
        node = (184 * is_apart, top, edge - 184 * is_apart, 236)
        origin = (0, top, CLIENT_WIDTH + 16, 236)
        rules, client = (196, top + 28, edge - 208), (8, top + 40)
        pods = edge + 140, top, width - edge - 140
        gates = {"client": (6, top + 166)}
    hint = "not scheduled" if has_client and not is_outside else "a node"
    add_node(picture, "home", scene["node"], node, hint)
    if is_on_other_node:
        add_node(picture, "client-node", scene["client_node"], origin)
    look = scene["tones"][scene["pod"]], scene["is_client_ready"]
    if has_client:
        add_client(picture, Client(scene["pod"], scene["client"], *look), *client, scene["lookup"])
    if scene["is_dns_down"]:
        _add_dns_outage(picture, client[0], client[1] + CLIENT_HEIGHT + 3)
    _add_rules(picture, scene, *rules)
    _add_proxy(picture, scene, node[0] + 12, node[1] + node[3] - 25, node[2] - 24)
    left = 0 if width < STACK_BELOW else node[0] + node[2] + 8
    table = wrap_table(scene["table"], width - left - 1, MAX_TABLE_ROWS) if scene["table"] else None
    _add_backends(picture, {**scene, "table": table}, *pods)
    if table:
        y = picture.height + 10 if width < STACK_BELOW else top + 236 - measure_height(table)
        add_rule_table(picture, table, left, y, width - left - 1)
    for key, gate in {get_gate_key(one, scene["client"]): one for one in scene["gates"]}.items():
        pod = next((one for one in picture.pieces[::-1] if one.name == gate["pod"]), None)
        y = pod.y + 6 if pod and pod.key.startswith("pod/") else top + 90
        add_gate(picture, key, gate, *gates.get(key[5:], (pods[0] - GATE_WIDTH - 2, y)))
    if has_last_line:
        _add_packet(picture, scene, 0, picture.height + 10 if width < STACK_BELOW else top + 240)
    _add_path(picture, scene)
    return picture


def _add_dns_outage(picture: Picture, x: float, y: float) -> None:
    """Show below the client that CoreDNS is down, although no arrow leads to it."""
    words, middle = "CoreDNS is down", CLIENT_WIDTH / 2
    body = draw_card(0, 0, CLIENT_WIDTH, 18, failed=True)
    body += draw_label(middle, 13, words, CLIENT_WIDTH, size=12, fill="deep-alarm", anchor="middle")
    picture.put("dns-outage", x, y, CLIENT_WIDTH, 18, body, label=words)


def add_node(
    picture: Picture, key: str, node: str, box: tuple[float, float, float, float], hint: str = ""
) -> None:
    """Add a node's frame. The `hint` stands in for the name of one that is not known."""
    name = shorten_name(node, min(170, box[2] - 24), 14, True)
    picture.put(
        key,
        *box,
        draw_node_frame(*box[2:], name or hint),
        layer=GROUND,
        kind="Node" if name else "",
        name=node,
        label=f"Node {node}",
    )


def add_client(picture: Picture, client: Client, x: float, y: float, lookup: str = "") -> None:
    name, middle = client.pod.rpartition("/")[2], CLIENT_WIDTH / 2
    is_outside = client.pod == OUTSIDE
    style = "solid" if client.is_ready else "outline"
    body = draw_heptagon(middle, 28, r=26, tone=client.tone, style=style)
    if is_outside:
        body = draw_card(0, 0, CLIENT_WIDTH, CLIENT_HEIGHT)
        body += draw_label(middle, 34, "outside", CLIENT_WIDTH, fill="muted", anchor="middle")
    short = shorten_name(name, CLIENT_WIDTH, 13, True)
    body += draw_label(middle, 70, short, CLIENT_WIDTH, bold=True, anchor="middle")
    for baseline, words in ((86, client.address), (101, lookup)):
        body += draw_label(
            middle, baseline, words, CLIENT_WIDTH + 12, size=12, fill="muted", anchor="middle"
        )
    picture.put(
        "client",
        x,
        y,
        CLIENT_WIDTH,
        CLIENT_HEIGHT,
        body,
        kind="" if is_outside else "Pod",
        name="" if is_outside else client.pod,
        label=f"Client {name}",
        stands_for=get_packet_patterns(client.address),
    )


def _add_rules(picture: Picture, scene: Scene, x: float, y: float, w: float) -> None:
    """Draw the Service as what it is on this node: rules, with a row for each that has matched."""
    hops = [
        one for one in scene["hops"] if (one["actor"], one["where"]) == ("proxy", scene["node"])
    ]
    is_rejected, service = any(hop["bad"] for hop in hops), scene["service"]
    lengths = scene["endpoint_count"]["inputs"]
    ready = compute("ready endpoints", *(length["inputs"][0] for length in lengths))
    title, note = "Service rules", "None applies until the client sends a packet."
    if service:
        title = f"Service {service.removeprefix('default/')}"
        address = "node port" if scene["is_node_port"] else scene["address"]
        note = f"{address} · {plural(ready['value'], 'endpoint')}"
    elif scene["address"]:
        may_match = scene["is_outdated"] or scene["picked"]
        note = f"{scene['address']} is not a Service's address"
        note += " in the API." if may_match else ", so it is not rewritten."
    body = draw_panel(w, RULES_HEIGHT, tone="alarm" if is_rejected else "", dashed=True)
    body += draw_label(w, -8, "rules on every node", 130, size=12, fill="muted", anchor="end")
    body += draw_label(12, 22, title, w - 24, size=14, bold=True)
    text, height = draw_paragraph(12, 40, note, w - 24, fill="muted")
    lost = [hop for hop in scene["hops"] if hop["does"] == "lost" and not hops]
    for hop in lost[:1]:
        words = f"The packet is {hop['what']}."
        text += draw_paragraph(12, 50 + height, words, w - 24, max_lines=4, fill="deep-alarm")[0]
    picture.put(
        "rules",
        x,
        y,
        w,
        RULES_HEIGHT,
        body + text,
        layer=GROUND,
        kind="Service" if service else "",
        name=service,
        state="failed" if is_rejected else "ready",
        label=f"{title}, as rules on every node: {note}",
        facts=(ready, *(fact for hop in lost for fact in hop["facts"])),
        stands_for=(f"kernel/{scene['node']}",),
    )

    def add_row(index: int, top: float) -> None:
        hop = hops[index]
        is_current = hop is scene["hops"][-1] and hop["event"] == scene["focus"]
        words, ink = hop["says"].partition(" (")[0], "deep-proxy" if is_current else "ink"
        row = draw_rect(0, 0, w - 16, RULE_PITCH - 2, radius=5, fill="paper")
        if is_current:
            row = draw_card(0, 0, w - 16, RULE_PITCH - 2, tone="proxy", active=True, radius=5)
        if hop["bad"]:
            row, ink = row + draw_verdict(w - 28, 10, passed=False, r=7), "deep-alarm"
        picture.put(
            f"hop/{hop['event']}/{hop['part']}",
            x + 8,
            top,
            w - 16,
            RULE_PITCH - 2,
            row + draw_label(8, 15, words, w - 28, fill=ink),
            kind="hop",
            name=f"{hop['event']}/{hop['part']}",
            state="failed" if hop["bad"] else "picked" if hop["leads"] else "ready",
            event=hop["event"],
            label=f"{hop['what']} {hop['says']}",
            facts=tuple(hop["facts"]),
        )

    area = x + 8, y + 33 + height, w - 16, RULES_HEIGHT - 37 - height
    add_scrolling_list(
        picture, "hops", area, count=len(hops), row_height=RULE_PITCH, add_row=add_row, reveal=99
    )


def _add_proxy(picture: Picture, scene: Scene, x: float, y: float, w: float) -> None:
    is_outdated, node = scene["is_outdated"], scene["node"]
    if not (is_outdated or scene["address"]):
        # Before the request, this label would answer a lesson's question.
        return
    words = f"{scene['proxy']} {'cannot update' if is_outdated else 'only writes'} these rules"
    if scene["is_proxy_stopped"] and scene["proxy"] == "kube-proxy":
        words = "kube-proxy is stopped: no rule updates"
    ink = "deep-alarm" if is_outdated else "muted"
    picture.put(
        "proxy",
        x + w - 250,
        y,
        250,
        20,
        draw_label(250, 15, words, 250, size=12, fill=ink, anchor="end"),
        kind="component" if node else "",
        name=f"kube-proxy/{node}" if node else "",
        event=scene["rules_written"] or None,
        label=f"{words}. No packet passes through it.",
    )


def _choose_backends(scene: Scene) -> list[Backend]:
    """Return the hosts to draw. A table of rules takes the place of those that had no part."""
    rows = scene["backends"]
    if scene["table"] is None:
        return rows
    asked = [parse_host(hop["asks"]) for hop in scene["hops"] if hop["asks"]]
    used = scene["picked"], scene["address"], *asked[-1:]
    room = int((BACKENDS_HEIGHT - measure_height(scene["table"])) // POD_PITCH)
    kept = sorted(rows, key=lambda row: row["address"] not in used)[:room]
    return [row for row in rows if row in kept]


def _add_backends(picture: Picture, scene: Scene, x: float, y: float, w: float) -> None:
    rows, endpoints = _choose_backends(scene), scene["endpoints"]
    title = "Endpoints" if scene["service"] else "Destination"
    facts = scene["endpoint_count"], constant(len(rows))
    if any(hop["asks"] for hop in scene["hops"]):
        title = "The proxy and its backends"
    elif len(rows) < len(endpoints):
        title = f"{len(rows)} of {len(endpoints)} endpoints shown"
    elif endpoints and not any(row["ready"] for row in endpoints):
        title = "No endpoint is ready."
    body = draw_heading(2, 10, title, w)
    if not rows:
        words = "The Service has no endpoints." if scene["address"] else "Not known yet."
        if scene["failed"] and not scene["address"]:
            words = "The name was not resolved, so the client never connected."
        body += draw_card(0, 18, w, 76, failed=bool(scene["address"] or scene["failed"]))
        body += draw_paragraph(12, 42, words, w - 24)[0]
    picture.put("backends", x, y, w, 94, body, layer=GROUND, facts=facts)
    for index, row in enumerate(rows):
        _add_backend(picture, scene, row, x, y + 18 + POD_PITCH * index, w)


def _add_backend(
    picture: Picture, scene: Scene, row: Backend, x: float, y: float, w: float
) -> None:
    address, name, key = row["address"], row["name"].rpartition("/")[2], f"pod/{row['address']}"
    remark = scene["remarks"].get(address, describe_unready(row) if name else "")
    reached = [one["target"] for one in scene["trail"] if one["target"].startswith("pod/")]
    is_picked, count = address == scene["picked"], scene["counts"].get(row["name"])
    is_last = row["name"] == scene["responder"] if scene["responder"] else [key] == reached[-1:]
    has_failed = remark in STALE_REMARKS or (scene["failed"] and is_last)
    is_active = is_picked or key in reached
    tone = scene["tones"][row["name"]]
    body = draw_card(
        0, 0, w, POD_HEIGHT, tone=tone * is_active, active=is_active, failed=has_failed
    )
    style = "solid" if row["ready"] and remark not in STALE_REMARKS else "outline"
    body += draw_heptagon(22, 27, tone=tone, style=style if name else "dashed")
    remarks = ["picked" * is_picked, remark, f"answered {count['value']}×" if count else ""]
    # The arrow from the picked endpoint already shows its reply.
    remarks = [one for one in remarks if one and not (is_picked and one.startswith("replies"))]
    place = "outside the cluster" if row["node"] == OUTSIDE else row["node"] or "no known pod"
    room, top = w - 50, 16 if remarks else 23
    line = " · ".join(
        remarks if measure_text(" · ".join(remarks), 12) <= room else remarks[:-1] or remarks
    )
    is_candidate = row["ready"] and row in scene["endpoints"] and scene["proxy"] == "kube-proxy"
    odds = f"1 in {scene['odds']}" if is_candidate and scene["odds"] > 1 else ""
    body += draw_label(w - 6, top, odds, 60, size=12, fill="muted", anchor="end") if odds else ""
    title = shorten_name(name, room - measure_text(odds, 13), 13, True) or address
    details = f"{address} · {shorten_name(place, room / 2, 12)}" if name else place
    body += draw_label(44, top, title, room, bold=True)
    body += draw_label(44, top + 15, details, room, size=12, fill="muted")
    ink = "deep-alarm" if has_failed else "ink"
    body += draw_label(44, top + 30, line, room, size=12, fill=ink)
    facts = [fact for hop in scene["hops"] if hop["pod"] for fact in hop["facts"]]
    facts += [constant(odds)] if odds else []
    picture.put(
        # Pods on the host network share their node's address.
        f"{key}/{row['name']}" if key in picture.keys else key,
        x,
        y,
        w,
        POD_HEIGHT,
        body,
        kind="Pod" if name else "",
        name=row["name"] if name else "",
        state="failed" if has_failed else "ready" if row["ready"] else "working",
        label=", ".join([f"Pod {name}" if name else address, *remarks]),
        facts=(*facts, count) if count else tuple(facts),
        stands_for=get_packet_patterns(address),
    )


def _add_packet(picture: Picture, scene: Scene, x: float, y: float) -> None:
    """Draw the packet's current addresses, or what the client reports once it has ended."""
    hop = next((hop for hop in reversed(scene["hops"]) if " > " in hop["after"]), None)
    if hop is None and not scene["result"]:
        return
    words, body, facts = scene["result"], "", scene["result_facts"]
    if words:
        body = draw_verdict(10, 14, passed=not scene["failed"])
        if not scene["address"]:
            names = map(shorten_policy_names, scene["gates"])
            words += "".join(f" NetworkPolicy {one} drops the DNS query." for one in names)
    elif hop is not None:
        words = f"Packet from {hop['after'].replace(' > ', ' to ')}"
        changed = [end for end in hop["before"].split(" > ") if end not in hop["after"].split()]
        words += "".join(f", rewritten from {end}" for end in changed)
        facts = hop["facts"]
    inset, lines = 26 if body else 2, 5 if picture.width < STACK_BELOW else 1
    text, height = draw_paragraph(inset, 19, words, picture.width - inset, max_lines=lines)
    picture.put(
        "packet",
        x,
        y,
        picture.width,
        height + 8,
        body + text,
        kind="hop" if hop else "",
        name=f"{hop['event']}/{hop['part']}" if hop else "",
        label=words,
        facts=tuple(facts),
    )


def _add_path(picture: Picture, scene: Scene) -> None:
    """Draw the way there and back so far, and the message of the current step."""
    arrow = scene["arrow"]
    trail = {(one["source"], one["target"]): one for one in scene["trail"]}
    reply, picked = trail.get(("rules", "client")), f"pod/{scene['picked']}"
    if reply and ("rules", picked) in trail and any(hop["pod"] for hop in scene["hops"]):
        # A reply from the same node comes all the way back in one hop.
        trail.setdefault((picked, "rules"), reply)
    if arrow is not None:
        trail.pop((arrow["source"], arrow["target"]), None)
        add_message(picture, arrow, "you", SPREAD)
    for source in [start for start, end in trail if start.startswith("pod/") and end == "client"]:
        # A line straight from a pod to the client would run behind the rules.
        trail["rules", "client"] = trail.setdefault(
            (source, "rules"), trail.pop((source, "client"))
        )
    for (source, target), one in trail.items():
        add_trail(
            picture, source, target, "muted", failed=one["failed"], spread=SPREAD, message=one
        )
