"""Draw a DNS lookup: the client's queries, their way to CoreDNS, and the records that it has."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.views.core.drawing import chips
from kubelab.views.core.drawing.diagram import (
    Point,
)
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture
from kubelab.views.dns_view import dns_way
from kubelab.views.dns_view.chain_drawing import add_chain
from kubelab.views.dns_view.coredns_drawing import POD_Y, Frame, add_coredns, add_upstream
from kubelab.views.dns_view.origin_drawing import add_origin
from kubelab.views.dns_view.query_drawing import QUERIES_HEIGHT, add_file, add_queries
from kubelab.views.request_parts.hops import (
    get_gate_key,
)
from kubelab.views.request_parts.records import KUBE_DNS
from kubelab.views.request_parts.shapes import (
    GATE_HEIGHT,
    GATE_WIDTH,
    add_gate,
    get_top,
    start_picture,
)
from kubelab.views.traffic_view.drawing import draw_scene

# The height of CoreDNS's card above the chain of plugins.
CARD_HEIGHT = 82


class Places(NamedTuple):
    """The top left corner of each part. The last two also have a width."""

    client: Point
    service: Point
    gate: Point
    server: tuple[float, float, float]
    queries: tuple[float, float, float]


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame for a page of the given width."""
    picture = _draw_subject(data, width)
    y = picture.height + 4 if width < STACK_BELOW else HEIGHT - chips.CHIP_HEIGHT - 1
    chips.add_chips(picture, data["chips"], 2, y, width - 2)
    return picture


def _measure_chips(data: Frame, width: float) -> float:
    """Return the height that the picture gives up for its chips. A phone has them below it."""
    return chips.ROW_HEIGHT if data["chips"] and width >= STACK_BELOW else 0


def _draw_subject(data: Frame, width: float) -> Picture:
    if data["scene"] is not None and not data["origin"]:
        return draw_scene(data["scene"], width, has_last_line=not _measure_chips(data, width))
    picture = start_picture(data["pod"], data["tone"], width, is_preview=bool(data["draft"]))
    if data["origin"] and not data["shows_file"]:
        add_origin(picture, data["origin"], data["servers"], HEIGHT - _measure_chips(data, width))
        # The records leave no room for a broken link, whose two values the headline names.
        picture.room = ""
        return picture
    top, path, service = get_top(width) - 6, data["path"], data["service"]
    blocked = [one for one in path["gates"] if not one["passed"]]
    # The chain has the upstream server in the row of the forward plugin.
    is_forwarded = bool(path["upstream"] and path["server"]) and not data["shows_chain"]
    gates = (blocked or ([] if is_forwarded else path["gates"]))[-1:]
    gates = [] if data["shows_chain"] and path["upstream"] else gates
    is_outside = bool(path["upstream"]) and not (path["server"] or service["key"])
    has_coredns = _involves_coredns(data)
    is_narrow = width < STACK_BELOW
    places = _place_in_row(top, width)
    if is_narrow:
        places = _place_stacked(top, width, has_gate=bool(gates) and not is_forwarded)
    if not has_coredns:
        below = places.server[1] if is_narrow else places.queries[1]
        places = places._replace(queries=(0, below, width))
    if data["shows_chain"]:
        chain_top = places.server[1] + CARD_HEIGHT
        height = HEIGHT - chain_top - _measure_chips(data, width)
        add_chain(picture, data["chain"], 0, chain_top, width, height)
    else:
        add_list = add_file if data["shows_file"] else add_queries
        add_list(picture, data, *places.queries, _measure_chips(data, width))
    dns_way.add_client(picture, path, data["pod"], data["node"], data["tone"], places.client)
    x, y, w = places.server
    h: float = HEIGHT - 56 - 68 * is_forwarded - _measure_chips(data, width)
    if is_narrow:
        w, h = w - (GATE_WIDTH + 16) * is_forwarded, places.queries[1] - y - 6
    if data["shows_chain"]:
        # The card reaches behind the chain's panel, so that the two have one outline.
        h = CARD_HEIGHT + 14
    if has_coredns:
        add_coredns(picture, data, x, y, w, h)
    gate = places.gate
    if is_forwarded and is_narrow:
        gate = width - GATE_WIDTH, y
        add_upstream(picture, path, gate[0], y + (GATE_HEIGHT + 6) * bool(gates), GATE_WIDTH)
    elif is_forwarded:
        gate, inset = (x, y + h + 25), (GATE_WIDTH + 4) * bool(gates)
        add_upstream(picture, path, x + inset, y + h + 22, w - inset)
    if is_outside:
        add_upstream(picture, path, places.service[0], places.service[1] + 6, dns_way.SERVICE_WIDTH)
    else:
        is_stale = bool(path["dnat"]) and not (
            path["server"] or dns_way.find_chosen_pod(path, data["servers"])
        )
        dns_way.add_service(
            picture,
            path,
            service,
            data["node"],
            places.service,
            is_stale=is_stale,
            is_starting="is_starting" in data,
            is_active=data["step"] == "way",
        )
    key = get_gate_key(gates[0], path["client"]) if gates else ""
    if gates:
        add_gate(picture, key, gates[0], *gate)
    is_result = data["step"] == "result" and bool(data["hops"])
    # A response from outside the cluster has no pod as its origin.
    has_returned = is_result and any(
        one["origin"] or one["rcode"] in ("NOERROR", "NXDOMAIN")
        for one in data["questions"]
        if one["name"] == data["current"]
    )
    # On a phone, a message's arrow would bypass the Service that this step is about.
    arrow = None if is_narrow and data["step"] == "way" else data["arrow"]
    dns_way.add_lines(
        picture,
        path,
        arrow,
        key if blocked and gates else "",
        is_sent=bool(data["hops"]),
        has_returned=has_returned,
    )
    if is_result:
        dns_way.add_result(picture, data["result"], data["answers"])
    return picture


def _involves_coredns(data: Frame) -> bool:
    """Check whether the query is for the cluster's DNS, or has reached a CoreDNS of the user's."""
    path = data["path"]
    if not data["asked"] or path["server"] or data["service"]["key"] == KUBE_DNS:
        return True
    return any(one["address"] in (path["nameserver"], path["address"]) for one in data["servers"])


def _place_in_row(top: float, width: float) -> Places:
    edge, middle = round(width * 0.68), top + POD_Y
    gate = edge - GATE_WIDTH - 16
    service = min(gate - dns_way.SERVICE_WIDTH - 22, round(edge * 0.4))
    return Places(
        client=(0, middle - dns_way.POD_HEIGHT / 2),
        service=(service, middle - dns_way.SERVICE_HEIGHT / 2),
        gate=(gate, middle - GATE_HEIGHT / 2),
        server=(edge, top, width - edge),
        queries=(0, HEIGHT - QUERIES_HEIGHT, edge - 14),
    )


def _place_stacked(top: float, width: float, *, has_gate: bool) -> Places:
    """Fit the way and the queries on one screen of a phone. A gate displaces CoreDNS's record."""
    left, below = width - dns_way.SERVICE_WIDTH, top + dns_way.SERVICE_HEIGHT + 20
    return Places(
        client=(0, top + (dns_way.SERVICE_HEIGHT - dns_way.POD_HEIGHT) / 2),
        service=(left, top),
        gate=(left, below),
        server=(0, below + (GATE_HEIGHT + 4) * has_gate, width),
        queries=(0, below + 118, width),
    )
