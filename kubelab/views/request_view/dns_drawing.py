"""Draw a DNS lookup: the client and its queries, the network, CoreDNS and the upstream server."""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.views.core.diagram import (
    Point,
    draw_component,
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_link,
    draw_panel,
    draw_paragraph,
    draw_pill,
    get_deep_shade,
    get_tint,
)
from kubelab.views.core.evidence import compute, constant
from kubelab.views.core.fonts import clip_text, measure_text, shorten_host_name, shorten_name
from kubelab.views.core.picture import GROUND, STACK_BELOW, Picture, draw_line, draw_rect
from kubelab.views.core.scrolling import add_scrolling_list
from kubelab.views.core.words import plural
from kubelab.views.request_view.coredns_drawing import add_coredns
from kubelab.views.request_view.hops import OUTSIDE, Arrow, get_gate_key, get_packet_patterns
from kubelab.views.request_view.lookups import Query
from kubelab.views.request_view.query_path import QueryPath
from kubelab.views.request_view.shapes import (
    GATE_HEIGHT,
    Box,
    add_gate,
    add_message,
    draw_card,
    wrap_name,
)
from kubelab.views.request_view.traffic_drawing import draw_scene

# The width of the column between the client and CoreDNS.
GAP = 140
PICTURE_HEIGHT = 350
QUERY_HEIGHT, LINE_HEIGHT = 35, 13
NAME_HEIGHT = 38
MAX_CONF_LINES = 6
Frame = dict[str, Any]


class Layout(NamedTuple):
    """The areas of the picture. `lane` is the route from the client to CoreDNS."""

    stacked: bool
    client: Box
    network: Box
    server: Box
    upstream: Box
    gates: dict[str, Box]
    lane: tuple[Point, Point]


def _lay_out(width: float) -> Layout:
    if width < STACK_BELOW:
        top, x = PICTURE_HEIGHT, width - 180
        return Layout(
            stacked=True,
            client=Box(0, 0, width, top),
            network=Box(x, top + 50, 172, 80),
            server=Box(12, top + 180, width - 12, 324),
            upstream=Box(12, top + 534, width - 12, 39),
            gates={
                "gate/client": Box(x, top + 2, 172, GATE_HEIGHT),
                "gate/server": Box(x, top + 138, 172, GATE_HEIGHT),
            },
            lane=((30, top), (30, top + 180)),
        )
    left = round((width - GAP) * 0.515)
    right = left + GAP
    return Layout(
        stacked=False,
        client=Box(0, 0, left, PICTURE_HEIGHT),
        network=Box(left + 8, 62, GAP - 16, 80),
        server=Box(right, 0, width - right, 289),
        upstream=Box(right, PICTURE_HEIGHT - 39, width - right, 39),
        gates={
            "gate/client": Box(left, 206, GAP - 8, GATE_HEIGHT),
            "gate/server": Box(left + 8, 249, GAP - 8, GATE_HEIGHT),
        },
        lane=((left, 176), (right, 176)),
    )


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame for a page of the given width."""
    if data["scene"] is not None:
        return _draw_expanded(data, width)
    picture = Picture(height=PICTURE_HEIGHT, width=width)
    layout, path = _lay_out(width), data["path"]
    _add_client(picture, data, layout.client)
    history = [] if data["asked"] else data["earlier"]
    add_coredns(picture, path, data["servers"], history, layout.server, data["tones"])
    _add_network(picture, data, layout)
    _add_upstream(picture, path, layout)
    for key, decision in {
        get_gate_key(gate, path["client"]): gate for gate in path["gates"]
    }.items():
        add_gate(picture, key, decision, *layout.gates[key][:3])
    if data["arrow"] is not None:
        _add_arrow(picture, data["arrow"], layout)
    return picture


def _draw_expanded(data: Frame, width: float) -> Picture:
    """Draw the current query's packets as the traffic view does."""
    picture = draw_scene(data["scene"], width)
    home = picture.piece("home")
    assert home is not None
    words = "Back to the lookup"
    w = measure_text(words, 11) + 16
    picture.put(
        "collapse",
        home.x + home.w - w - 8,
        home.y + 3,
        w,
        20,
        draw_pill(0, 0, words, tone="dns"),
        kind="tab",
        name="lookup",
        label=words,
    )
    return picture


def _add_client(picture: Picture, data: Frame, box: Box) -> None:
    namespace, _, name = data["pod"].rpartition("/")
    body = draw_panel(box.w, box.h) + draw_heptagon(22, 21, "Pod", tone=data["tone"])
    name = clip_text(shorten_name(name, box.w - 52, 13, True), box.w - 52, 13, True)
    body += draw_label(42, 18, name, box.w - 52, size=13, bold=True)
    details = " · ".join(filter(None, [namespace and f"namespace {namespace}", data["client"]]))
    body += draw_label(42, 33, details, box.w - 50, size=11, fill="muted")
    words, room = f"looks up {data['name']}", box.w - 62 - measure_text(name, 13, True)
    if data["name"] and measure_text(words, 11, True) <= room:
        body += draw_label(box.w - 10, 18, words, room, bold=True, anchor="end")
    picture.put(
        "client",
        *box,
        body,
        "object",
        layer=GROUND,
        kind="Pod",
        name=data["pod"],
        label=f"Pod {data['pod']}",
        stands_for=(f"resolver/{data['node']}", *get_packet_patterns(data["client"])),
    )
    x, w = box.x + 8, box.w - 16
    y = _add_resolv_conf(picture, data, x, box.y + 42, w)
    words, height = draw_paragraph(2, 15, explain_order(data), w - 4, max_lines=2, size=11)
    picture.put("ndots", x, y, w, height + 4, words, facts=tuple(data["facts"]))
    area = Box(x, y + height + 6, w, box.bottom - y - height - 10)
    y = _add_queries(picture, data, area)
    if area.bottom - y >= NAME_HEIGHT and data["current"]:
        _add_name(picture, data, Box(x, area.bottom - NAME_HEIGHT, w, NAME_HEIGHT))


def explain_order(data: Frame) -> str:
    """Explain how the ndots rule orders the queries for a name."""
    if not data["name"]:
        return "Enter a name to see which queries the resolver sends."
    if data["known"]:
        return f"No query is needed, because {data['known']}."
    if data["absolute"]:
        return "The name ends with a dot, so the search domains are not used."
    if not data["search"]:
        return "There are no search domains, so the name is queried as it is."
    ndots = f"ndots:{data['ndots']}"
    if data["dots"] < data["ndots"]:
        dots = f"{plural(data['dots'], 'dot')}, fewer" if data["asked"] else "fewer dots"
        return f"The name has {dots} than {ndots}, so the resolver tries the search domains first."
    dots = (
        f"{plural(data['dots'], 'dot')}, at least" if data["asked"] else "at least as many dots as"
    )
    return f"The name has {dots} {ndots}, so the resolver first tries it as it is."


def _add_resolv_conf(picture: Picture, data: Frame, x: float, y: float, w: float) -> float:
    """Draw resolv.conf with the current search domain highlighted, and return its bottom."""
    char = measure_text("m", 11, mono=True)
    columns = int((w - 16) / char)
    lines: list[str] = []
    for entry in sorted(data["file"], key=lambda entry: not entry.startswith("nameserver")):
        keyword, *values = entry.split() or [""]
        lines.append(keyword)
        for value in values:
            if len(lines[-1]) + len(value) >= columns and lines[-1] != keyword:
                lines.append(" " * len(keyword))
            lines[-1] += f" {value}"
    facts = list(data["facts"])
    if len(lines) > MAX_CONF_LINES:
        facts.append(constant(len(lines) - MAX_CONF_LINES + 1))
        lines[MAX_CONF_LINES - 2 : -1] = [f"       and {facts[-1]['value']} more lines"]
    height = 14 * len(lines) + 10
    body = draw_card(w, height)
    if not lines or char * len(lines[0]) < w - 112:
        body += draw_label(w - 7, 15, "/etc/resolv.conf", 96, size=11, fill="muted", anchor="end")
    domain = data["current"].removeprefix(f"{data['name']}.").rstrip(".")
    for index, words in enumerate(lines):
        start = f"{words} ".find(f" {domain} ") + 1
        if start and domain in data["search"] and len(words) <= columns:
            left = 6 + char * start
            body += draw_rect(
                left, 4 + 14 * index, char * len(domain) + 4, 15, radius=3, fill=get_tint("dns")
            )
        body += draw_label(8, 15 + 14 * index, words, w - 16, size=11, mono=True)
    picture.put("resolv.conf", x, y, w, height, body, facts=tuple(facts))
    return y + height


def _add_queries(picture: Picture, data: Frame, box: Box) -> float:
    """Draw one row for each candidate name, and return the bottom of the last row."""
    rows: dict[str, list[Query]] = {}
    for query in data["questions"]:
        rows.setdefault(query["name"], []).append(query)
    sent = compute("count", *(query["facts"][0] for query in data["questions"] if query["facts"]))
    # After a timeout, the resolver skips search domains, so the order is that of the candidates.
    names = [name for name in data["candidates"] if name in rows or not data["hide"]]
    body = draw_heading(2, 11, "Names in order", box.w - 120) if names else ""
    if data["asked"]:
        words = f"{plural(sent['value'], 'query')} sent"
        body += draw_label(box.w - 2, 11, words, 116, size=11, bold=True, anchor="end")
    picture.put("queries", box.x, box.y, box.w, 16, body, facts=(sent,))
    heights = [QUERY_HEIGHT + LINE_HEIGHT * len(wrap_name(name, box.w - 28)[1:]) for name in names]

    def add_row(index: int, y: float) -> None:
        queries = [query for query in rows.get(names[index], ()) if query["state"] != "not yet"]
        place = Box(box.x, y, box.w, heights[index] - 2)
        _add_query(picture, data, names[index], queries, index + 1, place)

    area = Box(box.x, box.y + 17, box.w + 6, box.h - 17)
    if sum(heights) <= area.h:
        for index in range(len(names)):
            add_row(index, area.y + sum(heights[:index]))
        return area.y + sum(heights)
    add_scrolling_list(
        picture,
        "names",
        area,
        count=len(names),
        row_height=max(heights),
        add_row=add_row,
        reveal=names.index(data["current"]) if data["current"] in names else 0,
    )
    return box.bottom


def _add_query(
    picture: Picture, data: Frame, name: str, queries: list[Query], number: int, box: Box
) -> None:
    is_current = bool(queries) and name == data["current"]
    body = draw_card(
        box.w, box.h, get_deep_shade("dns") if is_current else "rule", dashed=not queries
    )
    body += draw_label(11, 22, str(number), 18, size=11, fill="muted", anchor="middle")
    base = data["name"] if name.startswith(data["name"]) else name
    room, ink = box.w - 28, "ink" if queries else "muted"
    typed, y = len(base), 14
    for line in wrap_name(name, room):
        # The name as it was typed is bold, and the search domain is colored.
        x = 22 + measure_text(line[:typed], 11, mono=True)
        body += draw_label(22, y, line[:typed], room, size=11, mono=True, bold=True, fill=ink)
        tone = get_deep_shade("dns") if queries else ink
        body += draw_label(x, y, line[typed:], room, size=11, mono=True, fill=tone)
        typed, y = max(typed - len(line), 0), y + LINE_HEIGHT
    has_records = any(query["answers"] for query in queries)
    is_waiting = not queries or any(query["state"] == "asked" for query in queries)
    state = "ready" if has_records else "waiting" if is_waiting and not data["result"] else "failed"
    facts = [fact for query in queries for fact in query["facts"]]
    if queries:
        # Queries with the same outcome are listed together, and repeated ones are counted.
        groups: dict[str, dict[str, list[Query]]] = {}
        for query in queries:
            outcome = query["outcome"] or ("unanswered" if data["result"] else "sent")
            groups.setdefault(outcome, {}).setdefault(query["type"], []).append(query)
        parts = []
        for outcome, by_type in groups.items():
            counts = [
                compute("count", *(one["facts"][0] for one in same)) for same in by_type.values()
            ]
            facts += counts
            types = [
                f"{record_type} ×{count['value']}" if count["value"] > 1 else record_type
                for record_type, count in zip(by_type, counts, strict=True)
            ]
            each = " each" if len(types) > 1 and outcome[0].isdigit() else ""
            parts.append(f"{', '.join(types)}: {outcome}{each}")
        words = " · ".join(parts)
        ink = {"ready": get_deep_shade("controllers"), "failed": get_deep_shade("alarm")}.get(
            state, "ink"
        )
        body += draw_label(
            22, y + 1, words, room, size=11, bold=measure_text(words, 11, True) <= room, fill=ink
        )
        reason = next((query["reason"] for query in queries if query["reason"]), "")
        if measure_text(words, 11, True) + measure_text(reason, 11) + 8 <= room:
            body += draw_label(box.w - 6, y + 1, reason, room, size=11, fill="muted", anchor="end")
    else:
        state = "waiting"
        words = _describe_untried(data, name)
        body += draw_label(22, y + 1, words, room, size=11, fill="muted")
    picture.put(
        f"query/{number}",
        *box,
        body,
        kind="query",
        name=f"{name} {queries[0]['type'] if queries else data['type']}",
        state=state,
        event=max((query["event"] for query in queries), default=0) or None,
        label=f"{name} {words}",
        facts=(*facts, constant(number)),
    )


def _describe_untried(data: Frame, name: str) -> str:
    later = data["candidates"][data["candidates"].index(name) :]
    if any(query["name"] in later and query["facts"] for query in data["questions"]):
        return "skipped after the timeouts"
    if data["result"]:
        return "not needed" if data["answers"] else "skipped, because the resolver gave up"
    return "not tried yet"


def split_name(name: str, zone: str) -> list[tuple[str, str]]:
    """Split a fully qualified name into its parts, each with the meaning that CoreDNS gives it."""
    name = name.rstrip(".")
    if name.endswith((".in-addr.arpa", ".ip6.arpa")):
        address, *suffix = name.rsplit(".", 2)
        return [(address, "IP address, reversed"), (".".join(suffix), "reverse zone")]
    if not name.endswith(f".{zone}"):
        return [(name, "outside the cluster domain")]
    *labels, category = name.removesuffix(f".{zone}").split(".")
    domain = (zone, "domain")
    if category not in ("svc", "pod") or not 0 < len(labels) <= 4:
        return [(".".join([*labels, category]), "not a Service name"), domain]
    meanings = [["namespace"], ["Service", "namespace"], ["host", "Service", "namespace"]]
    meaning = [*meanings, ["port", "proto", "Service", "namespace"]][len(labels) - 1]
    if category == "pod":
        meaning = ["IP address" if one == "Service" else one for one in meaning]
    return [*zip(labels, meaning, strict=True), (category, "type"), domain]


def _add_name(picture: Picture, data: Frame, box: Box) -> None:
    zone = next((domain[4:] for domain in data["search"] if domain.startswith("svc.")), "")
    recorded = data["path"]["recorded"].get("zone")
    zone = (recorded["value"] if recorded else zone or "cluster.local").rstrip(".")
    parts = split_name(data["current"], zone)

    def measure(size: int) -> list[float]:
        return [
            max(measure_text(part, size, mono=True), measure_text(meaning, 11))
            for part, meaning in parts
        ]

    room = box.w - 4 - 7 * (len(parts) - 1)
    size = next((size for size in (14, 13, 12, 11) if sum(measure(size)) <= room), 0)
    if not size:
        return  # The list above already shows the whole name.
    body, x = "", 2.0
    tones = {"Service": "api", "namespace": "controllers", "domain": "dns"}
    for (part, meaning), w in zip(parts, measure(size), strict=True):
        ink = get_deep_shade(tones.get(meaning, "ink"))
        if x > 2:
            body += draw_rect(x - 4.5, 13, 2, 2, radius=1, fill="ink")
        body += draw_label(
            x + w / 2, 15, part, w + 1, size=size, mono=True, bold=True, fill=ink, anchor="middle"
        )
        body += draw_line(x, 21, x + w, 21, stroke=ink, width=2)
        body += draw_label(x + w / 2, 35, meaning, w + 1, size=11, fill="muted", anchor="middle")
        x += w + 7
    facts = [query["facts"][0] for query in data["questions"] if query["facts"]]
    picture.put("name", *box, body, facts=tuple(facts))


def _add_network(picture: Picture, data: Frame, layout: Layout) -> None:
    """Draw what the client's node does with the name server's address."""
    path: QueryPath = data["path"]
    box, (start, end) = layout.network, layout.lane
    x, y = box.center
    tie = [(box.x, y), (start[0], y)] if layout.stacked else [(x, box.bottom), (x, start[1])]
    picture.add("lane", 0, 0, draw_link([start, end]) + draw_link(tie, dashed=True), layer=GROUND)
    title = "DNAT" if path["dnat"] else "REJECT" if path["rejected"] else "Network"
    node = shorten_host_name(
        data["node"], box.w - measure_text(f"{title} on ", 11, True) - 8, 11, True
    )
    title = f"{title} on {node}" if node and title != "Network" else title
    outcome = f"→ {path['address']}" if path["dnat"] else "no endpoints" if path["rejected"] else ""
    if path["rejected"] and "no endpoints" not in str(path["failure"]):
        outcome = ""
    tone = "alarm" if path["rejected"] else "proxy"
    is_used = bool(path["dnat"] or path["rejected"])
    fill, edge = (get_tint(tone), get_deep_shade(tone)) if is_used else ("paper", "rule")
    body = draw_rect(0, 0, box.w, box.h, radius=6, fill=fill, stroke=edge, width=1)
    middle, room = box.w / 2, box.w - 6
    body += draw_label(middle, 18, title, room, size=11, bold=True, anchor="middle")
    body += draw_label(middle, 35, path["nameserver"], room, size=11, anchor="middle")
    body += draw_label(middle, 50, outcome, room, size=11, anchor="middle")
    if data["hops"]:
        body += draw_label(
            middle, 70, "Show the hops", room, size=11, fill=get_deep_shade("api"), anchor="middle"
        )
    picture.put(
        "network",
        *box,
        body,
        kind="tab" if data["hops"] else "",
        name="hops" if data["hops"] else "",
        state="failed" if path["rejected"] else "ready",
        label=f"{title}: {path['nameserver']} {outcome}".strip(),
        facts=(path["dnat"],) if path["dnat"] else (),
        stands_for=(*data["nameservers"], *get_packet_patterns(path["nameserver"])),
    )


def _add_upstream(picture: Picture, path: QueryPath, layout: Layout) -> None:
    box, actor, reply = layout.upstream, path["actor"], path["upstream_reply"]
    x = box.right - 40
    tie = draw_link([(x, layout.server.bottom), (x, box.y)], dashed=not path["upstream"])
    picture.add("upstream/link", 0, 0, tie, layer=GROUND)
    is_acting = actor is not None and actor["value"] == OUTSIDE
    if path["upstream"]:
        details = f"{path['upstream']} · {reply['value']}" if reply else path["upstream"]
        body = draw_component(
            box.w, box.h, "Upstream DNS server", "dns", lines=[details], active=is_acting
        )
    else:
        body = draw_card(box.w, box.h, dashed=True)
        body += draw_label(7, 17, "Upstream DNS server", box.w - 12, bold=True, fill="muted")
        body += draw_label(
            7, 32, "for names outside the cluster", box.w - 12, size=11, fill="muted"
        )
    picture.put(
        "upstream",
        *box,
        body,
        facts=(reply,) if reply else (),
        stands_for=(OUTSIDE, path["upstream"], *get_packet_patterns(path["upstream"])),
        acts=actor if is_acting and path["upstream"] else None,
    )


def _add_arrow(picture: Picture, arrow: Arrow, layout: Layout) -> None:
    # Routes are defined in the direction of the query.
    order = ["client", "network", "server", "upstream", "gate/client", "gate/server"]
    first, second = sorted((arrow["source"], arrow["target"]), key=order.index)
    (start, end), server, upstream = layout.lane, layout.server, layout.upstream
    at = (start[0] + 62, start[1] + 66) if layout.stacked else (start[0] + GAP / 2, start[1] + 18)
    box = layout.gates.get(second, layout.network)
    if (first, second) == ("server", "upstream"):
        x = upstream.right - 40
        points = [(x, server.bottom), (x, upstream.y)]
        at = x - 62, (server.bottom + upstream.y) / 2
    elif (first, second) == ("server", "gate/server") and not layout.stacked:
        x = box.center[0]
        points = [(end[0], box.y - 52), (x, box.y - 52), (x, box.y)]
        at = x, box.y - 66
    elif second == "server":
        points = [start, end]
    elif second == "upstream":
        x, y = 5 if layout.stacked else server.x - 14, upstream.center[1]
        points = [
            (x, start[1]) if layout.stacked else start,
            (x, start[1]),
            (x, y),
            (upstream.x, y),
        ]
    elif layout.stacked:
        origin = start if first == "client" else end
        points = [origin, (origin[0], box.center[1]), (box.x, box.center[1])]
    else:
        origin = start if first == "client" else end
        x = box.center[0] if box == layout.network else box.right - 14
        x = end[0] - 4 if second == "gate/server" else x
        points = [origin, (x, origin[1]), (x, box.bottom if box == layout.network else box.y)]
        at = at if box == layout.network else (at[0] - 10, start[1])
    add_message(
        picture, arrow, points if first == arrow["source"] else points[::-1], "dns", at, 110
    )
