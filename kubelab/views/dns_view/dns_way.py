"""Draw the way of a query: from the pod, through the Service kube-dns, to one CoreDNS pod."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.views.core.drawing.diagram import (
    Point,
    draw_card,
    draw_heptagon,
    draw_label,
    draw_link,
    draw_panel,
)
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_name
from kubelab.views.core.drawing.marks import GONE, draw_badge
from kubelab.views.core.drawing.picture import GROUND, LINK, STACK_BELOW, Picture, Piece, draw_rect
from kubelab.views.core.frames.words import plural
from kubelab.views.dns_view.query_path import QueryPath
from kubelab.views.request_parts.hops import OUTSIDE, Arrow, get_packet_patterns
from kubelab.views.request_parts.lookups import RESULTS
from kubelab.views.request_parts.records import CoreDnsPod, DnsService
from kubelab.views.request_parts.shapes import GATE_WIDTH, Route, add_message, add_trail

CLIENT_WIDTH, POD_HEIGHT = 116, 36
SERVICE_WIDTH, SERVICE_HEIGHT = 176, 58


def add_client(
    picture: Picture, path: QueryPath, pod: str, node: str, tone: str, at: Point
) -> None:
    """Draw the pod or the machine that sends the query."""
    is_pod = "/" in pod
    address, room = path["client"], CLIENT_WIDTH - 34
    name, style = (pod.rpartition("/")[2], "solid") if address else ("no pod yet", "dashed")
    if not is_pod:
        body = draw_rect(4, 9, 20, 20, radius=4, fill="paper", stroke="line")
        body += draw_label(33, 15, shorten_name(name, room, 12, True), room, size=12, bold=True)
        place = "outside" if pod == OUTSIDE else "node"
    elif measure_text(name, 12, True) <= room:
        body = draw_heptagon(14, 19, tone=tone, style=style)
        body += draw_label(33, 15, name, room, size=12, bold=True)
        place = shorten_name(node, room, 12)
    else:
        # A generated name needs the whole width to keep its suffix, so the icon goes below it.
        body, line = draw_heptagon(18, 27, r=9, tone=tone, style=style), CLIENT_WIDTH - 4
        body += draw_label(2, 13, shorten_name(name, line, 12, True), line, size=12, bold=True)
        place = "on " + shorten_name(node, room - measure_text("on ", 12), 12)
    body += draw_label(33, 30, place, room, size=12, fill="muted")
    names = f"resolver/{node}", *get_packet_patterns(address)
    picture.put(
        "client",
        *at,
        CLIENT_WIDTH,
        POD_HEIGHT,
        body,
        kind="Pod" if address and is_pod else "",
        name=pod if address and is_pod else "",
        label=f"Pod {pod}" if is_pod else pod,
        stands_for=names,
    )


def add_service(
    picture: Picture,
    path: QueryPath,
    service: DnsService,
    node: str,
    at: Point,
    *,
    is_stale: bool,
    is_starting: bool,
    is_active: bool,
) -> None:
    """Draw the name server's address, and what the rules on the client's node have made of it."""
    key, ready, w = service["key"], service["ready"], SERVICE_WIDTH
    is_empty, is_gone = bool(key) and not ready["value"], bool(key) and not service["exists"]
    is_alarming = is_empty and not is_starting
    has_failed = path["rejected"] or is_stale or (is_alarming and not path["dnat"])
    title = f"Service {key.partition('/')[2]}" if key else "Name server"
    note = path["nameserver"]
    count = f"{note} · {plural(ready['value'], 'endpoint')}"
    note = count if service["exists"] and measure_text(count, 12) <= w - 14 else note
    body = draw_panel(
        w, SERVICE_HEIGHT, tone="alarm" if has_failed else "dns" * is_active, dashed=True
    )
    body += draw_label(8, 17, title, w - 14, bold=True)
    body += draw_label(8, 33, note, w - 14, size=12, fill="muted")
    has_rule = path["dnat"] or path["rejected"]
    # Only a rule shows that the Service once existed. A new cluster has yet to create it.
    body += draw_badge(w - 8, 29, GONE) if is_gone and has_rule else ""
    if key and not has_rule:
        words = "no pod to send it to" if is_empty else "rules on every node"
        words = "does not exist" + " yet" * is_starting if is_gone else words
        body += draw_label(
            8, 50, words, w - 14, size=12, fill="deep-alarm" if is_alarming else "muted"
        )
    picture.put(
        "network",
        *at,
        w,
        SERVICE_HEIGHT,
        body,
        kind="Service" if service["exists"] else "",
        name=key if service["exists"] else "",
        state="failed" if has_failed else "ready",
        label=f"{title}, {note}",
        facts=(ready,),
        stands_for=(path["nameserver"], *get_packet_patterns(path["nameserver"])),
    )
    if has_rule:
        rule = "Rejected on" if path["rejected"] else "Stale rule on" if is_stale else "DNAT on"
        words = f"{rule} {shorten_name(node, w - 32 - measure_text(rule, 12), 12)}"
        tone = "alarm" if has_failed else "proxy"
        card = draw_card(0, 0, w - 8, 17, tone=tone, radius=6)
        body = card + draw_label(4, 13, f"{words} ›", w - 12, size=12, fill=f"deep-{tone}")
        label, facts = f"{words}: show each hop and rule", (path["dnat"],) if path["dnat"] else ()
        picture.put(
            "network/rule",
            at[0] + 4,
            at[1] + 37,
            w - 8,
            17,
            body,
            kind=LINK,
            name="hops",
            label=label,
            facts=facts,
            still=card + draw_label(4, 13, words, w - 12, size=12, fill=f"deep-{tone}"),
        )


def add_chosen_pod(
    picture: Picture, path: QueryPath, pods: Sequence[CoreDnsPod], at: Point, w: float
) -> None:
    """Draw the CoreDNS pod that the query was sent to, or say that there is none."""
    pod = find_chosen_pod(path, pods)
    if pod is None:
        words = f"No pod has {path['address']}." if path["address"] else "No pod has been asked."
        words = words if pods or path["address"] else "There are no CoreDNS pods."
        if path["server"]:
            words = f"Answered by {path['server'].partition('/')[2]}"
        body = draw_label(4, 22, words, w - 8, fill="muted")
        picture.put("server/none", *at, w, POD_HEIGHT, body)
        return
    is_down = not (pod["ready"] or path["server"])
    body = draw_rect(0, 0, w, POD_HEIGHT, radius=8, fill="paper")
    body += draw_heptagon(19, 19, tone="deep-dns", style="outline" if is_down else "solid")
    body += draw_label(
        40, 15, shorten_name(pod["name"], w - 46, 12, True), w - 46, size=12, bold=True
    )
    state = ("stopped" if pod["stopped"] else "not ready") if is_down else pod["address"]
    is_missed = not path["server"] and (path["failure"] or path["is_lost"])
    state = "not reached" if is_missed and not is_down else state
    node = shorten_name(pod["node"], max(w - 60 - measure_text(state, 12), 50), 12)
    ink = "deep-alarm" if is_down or is_missed else "muted"
    body += draw_label(40, 30, f"{state} · {node}", w - 46, size=12, fill=ink)
    label = f"Pod {pod['name']} on {pod['node']}, to which the query is sent"
    picture.put(
        "server/pod",
        *at,
        w,
        POD_HEIGHT,
        body,
        kind="Pod",
        name=f"kube-system/{pod['name']}",
        label=label,
    )


def find_chosen_pod(path: QueryPath, pods: Sequence[CoreDnsPod]) -> CoreDnsPod | None:
    if path["server"]:
        return next((one for one in pods if f"coredns/{one['name']}" == path["server"]), None)
    return next((one for one in pods if one["address"] == path["address"] != ""), None)


def add_lines(
    picture: Picture,
    path: QueryPath,
    arrow: Arrow | None,
    gate: str,
    *,
    is_sent: bool,
    has_returned: bool,
) -> None:
    """Connect the parts of the way as far as the query has come. A `gate` may have blocked it."""
    network = picture.piece("network")
    has_failed = bool(path["failure"] or path["is_lost"])
    legs = [("client", "upstream", is_sent, has_failed)]
    if network:
        is_passed_on = is_sent and bool(path["address"])
        is_dead_end = network.state == "failed" and not is_passed_on
        legs = [
            ("client", "network", is_sent, False),
            (
                "network",
                "server",
                is_passed_on or is_dead_end or has_failed,
                has_failed or is_dead_end,
            ),
        ]
    if path["upstream"] and path["server"]:
        legs.append(("server", "upstream", is_sent, False))
    if gate:
        legs[-1] = legs[-1][0], gate, True, True
    for source, target, is_taken, is_broken in legs:
        route = _find_route(picture, source, target)
        is_covered = (
            arrow
            and (source, target) == legs[-1][:2]
            and target in (arrow["source"], arrow["target"])
        )
        # The way to the upstream server stays marked while its answer travels to the client.
        stays = is_broken or source == "server"
        if is_taken and (arrow is None or (stays and not is_covered)):
            # A rule's rejection returns to the client, as an answer does.
            if route and (has_returned or path["rejected"]) and not is_broken:
                route = route._replace(points=route.points[::-1])
            add_trail(picture, source, target, "deep-dns", failed=is_broken, route=route)
        elif route:
            picture.add(f"link/{source}", 0, 0, draw_link(route.points), layer=GROUND)
    if arrow:
        add_message(
            picture, arrow, "dns", route=_find_route(picture, arrow["source"], arrow["target"])
        )


def add_result(picture: Picture, result: str, answers: Sequence[str]) -> None:
    """Write what a lookup has returned above the line at the client."""
    route = _find_route(picture, "client", "network") or _find_route(picture, "client", "upstream")
    if route is None:
        return
    words = "no record" if result == "NOERROR" else RESULTS.get(result, "failed")
    if answers:
        value = answers[0].partition(" ")[2]
        fits = len(answers) == 1 and measure_text(value, 12) <= route.room - 4
        words = value if fits else "answer"
    if measure_text(words, 12) > route.room:
        # The headline has the result too, which is better than a word without its middle.
        return
    ink = "deep-dns" if answers else "deep-alarm"
    body = draw_label(0, 4, words, route.room, size=12, fill=ink, anchor="middle")
    picture.add("result", *route.at, body, facts=(constant(words),))


def _find_route(picture: Picture, source: str, target: str) -> Route | None:
    """Return the straight line between two parts of the way, which passes those between them."""
    start, end, client = (picture.piece(key) for key in (source, target, "client"))
    if start is None or end is None or client is None:
        return None
    y = client.y + POD_HEIGHT / 2
    is_level = all(one.y < y < one.y + one.h for one in (start, end))
    is_narrow = picture.width < STACK_BELOW
    if is_narrow and source != "client" != target and abs(start.y - end.y) < 8:
        y, is_level = max(start.y, end.y) + POD_HEIGHT / 2, True
    first, second = sorted((start, end), key=lambda one: one.x if is_level else one.y)
    if is_level:
        edge = first.x + first.w
        gap = (second.x if is_narrow else _find_next(picture, edge, second)) - edge
        route = Route([(edge, y), (second.x, y)], (edge + gap / 2, y - 14), gap - 2)
    elif is_narrow and second.x > first.x + first.w:
        x, y = first.x + first.w / 2, second.y + second.h / 2
        route = Route([(x, first.y + first.h), (x, y), (second.x, y)], (x, y), 0)
    else:
        x, edge = second.x + min(second.w, GATE_WIDTH) / 2, first.y + first.h
        x = max(x, first.x + 16) if is_narrow else x
        side = 52 if x + 100 < picture.width else -52
        route = Route([(x, edge), (x, second.y)], (x + side, edge + 11), 90)
    return route if first is start else route._replace(points=route.points[::-1])


def _find_next(picture: Picture, x: float, end: Piece) -> float:
    """Return where the next part of the way begins, to the right of a point."""
    parts = (one for one in picture.pieces if one.key == "network" or one.kind == "NetworkPolicy")
    return min([end.x, *(one.x for one in parts if one.x > x)])
