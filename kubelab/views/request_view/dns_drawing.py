"""Draw a DNS lookup: the client's queries, their way to CoreDNS, and the records that it has."""

from __future__ import annotations

from itertools import groupby
from typing import Any, NamedTuple

from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.drawing import chips
from kubelab.views.core.drawing.diagram import (
    Point,
    draw_card,
    draw_heading,
    draw_label,
    draw_paragraph,
    draw_verdict,
)
from kubelab.views.core.drawing.evidence import compute, constant
from kubelab.views.core.drawing.fonts import (
    count_columns,
    measure_text,
    wrap_code,
)
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.frames.words import plural
from kubelab.views.request_view import dns_way
from kubelab.views.request_view.coredns_drawing import POD_Y, Frame, add_coredns, add_upstream
from kubelab.views.request_view.hops import (
    describe_drop,
    get_gate_key,
)
from kubelab.views.request_view.lookups import RESULTS, Query
from kubelab.views.request_view.origin_drawing import add_origin
from kubelab.views.request_view.query_path import get_recorded
from kubelab.views.request_view.shapes import (
    GATE_HEIGHT,
    GATE_WIDTH,
    add_gate,
    get_top,
    start_picture,
)
from kubelab.views.request_view.traffic_drawing import draw_scene

# The width of a query's result.
RESULT_WIDTH = 156
# The height of the list of queries, and of all that is below the way.
LIST_HEIGHT, QUERIES_HEIGHT = 104, 196
PHONE_LIST_HEIGHT, PHONE_QUERIES_HEIGHT = 56, 126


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
        return picture
    top, path, service = get_top(width) - 6, data["path"], data["service"]
    blocked = [one for one in path["gates"] if not one["passed"]]
    is_forwarded = bool(path["upstream"] and path["server"])
    gates = (blocked or ([] if is_forwarded else path["gates"]))[-1:]
    is_outside = bool(path["upstream"]) and not (path["server"] or service["key"])
    is_narrow = width < STACK_BELOW
    places = _place_in_row(top, width)
    if is_narrow:
        places = _place_stacked(top, width, has_gate=bool(gates) and not is_forwarded)
    (_add_file if data["shows_file"] else _add_queries)(picture, data, *places.queries)
    dns_way.add_client(picture, path, data["pod"], data["node"], data["tone"], places.client)
    x, y, w = places.server
    h: float = HEIGHT - 56 - 68 * is_forwarded - _measure_chips(data, width)
    if is_narrow:
        w, h = w - (GATE_WIDTH + 16) * is_forwarded, places.queries[1] - y - 6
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
        )
    key = get_gate_key(gates[0], path["client"]) if gates else ""
    if gates:
        add_gate(picture, key, gates[0], *gate)
    dns_way.add_lines(
        picture, path, data["arrow"], key if blocked else "", is_sent=bool(data["hops"])
    )
    return picture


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


def explain_order(data: Frame) -> str:
    """Explain how the ndots rule orders the queries for a name."""
    if data["known"]:
        return f"No query is needed, because {data['known']}."
    if data.get("completed_by") == "busybox":
        return "BusyBox's nslookup uses the search list only for names without dots."
    if data.get("completed_by") == "dig":
        return "dig uses the search list only with +search."
    if data["absolute"]:
        return "The name ends with a dot, so the search list is not used."
    if not data["search"]:
        return "There is no search list, so the name is queried as it is."
    dots, ndots = plural(data["dots"], "dot"), data["ndots"]
    if data["dots"] < ndots:
        return f"The name has {dots}, fewer than ndots:{ndots}, so the search list comes first."
    return f"The name has {dots}, at least ndots:{ndots}, so it is first tried as it is."


def wrap_name(name: str, room: float, size: float = 12) -> list[str]:
    """Wrap a DNS name or a record in monospace text, after a dot or a space if possible."""
    return wrap_code(name, count_columns(room, size))


def _add_file(picture: Picture, data: Frame, x: float, y: float, w: float) -> None:
    lines = [line for entry in data["file"] for line in wrap_name(entry, w - 24, 13)]
    height = QUERIES_HEIGHT - 28 - _measure_chips(data, picture.width)
    capacity = int(height - 28) // 17
    body = draw_heading(2, 14, "/etc/resolv.conf", w) + draw_card(0, 22, w, height - 22)
    if len(lines) > capacity:
        lines = [*lines[: capacity - 2], "…", lines[-1]]
    for index, line in enumerate(lines):
        body += draw_label(12, 40 + 17 * index, line, w - 24, mono=True)
    label = ". ".join(data["file"])
    picture.put("resolv.conf", x, y, w, height, body, label=label, facts=tuple(data["facts"]))
    picture.put("queries", x, y + height + 2, w, 26, "")


def _add_queries(picture: Picture, data: Frame, x: float, y: float, w: float) -> None:
    """Draw a row for each name that has been tried, and the current one's response."""
    sent = [query for query in data["questions"] if query["facts"]]
    names = list(dict.fromkeys(query["name"] for query in sent))
    rows = [_describe_queries(data, [one for one in sent if one["name"] == name]) for name in names]
    total = compute("count", *(query["facts"][0] for query in sent))
    heading = explain_order(data).removeprefix("The name has ")
    summary = f"{plural(len(sent), 'query')} sent"
    if sent[1:] and len({query["outcome"] for query in sent}) == 1 and not data["answers"]:
        summary += f", all {sent[0]['outcome'] or 'unanswered'}"
    if len({(one["name"], one["type"]) for one in sent}) < len(sent):
        summary += ", counting retries" * (picture.width >= STACK_BELOW)
    if sent and data.get("completed_by") == "busybox":
        # Each of its queries is a lookup of its own, so the picture cannot count them.
        summary = "One query at a time is shown"
    if not data["asked"]:
        rows = [_describe_earlier_lookups(row) for row in data["earlier"]]
        heading, summary = "Earlier lookups" if rows else "The queries will appear here.", ""
    list_height, bottom = PHONE_LIST_HEIGHT, y + PHONE_QUERIES_HEIGHT
    if picture.width >= STACK_BELOW:
        list_height, bottom = LIST_HEIGHT, y + QUERIES_HEIGHT - _measure_chips(data, picture.width)
    # On a phone, only the first headline explains the order.
    if picture.width >= STACK_BELOW or not sent:
        body = draw_label(2, 13, heading, w, size=12, fill="muted")
        picture.put("ndots", x, y, w, 20, body, facts=tuple(data["facts"]))
        y += 20
    picture.put(
        "queries",
        x,
        bottom - 26,
        w,
        26,
        draw_heading(2, 18, summary, w - 126),
        facts=(total,),
    )
    room = w - 20 - RESULT_WIDTH
    size = 13 if all(len(wrap_name(row["text"], room, 13)) == 1 for row in rows) else 12
    height = max((8 + 14 * len(wrap_name(row["text"], room, size)) for row in rows), default=0)
    height = min(max(height, 23), LIST_HEIGHT - 20)
    list_height = max(list_height, height + 18)

    def add_row(index: int, top: float) -> None:
        row = dict(rows[index])
        text, result = row.pop("text"), row.pop("result")
        is_current = data["asked"] and names[index] == data["current"]
        body = draw_card(0, 0, w, height, tone="dns" * is_current, active=is_current)
        # A phone scrolls to the ring if a verdict leaves too little room for the picture.
        row["ring"] = bool(is_current and data["result"]) and picture.width < STACK_BELOW
        typed = len(data["name"]) if data["asked"] else len(text)
        body += _draw_name(wrap_name(text, room, size)[:6], typed, height, size)
        ink = {"ready": "deep-ok", "failed": "deep-alarm"}.get(row["state"], "muted")
        if row["state"] != "waiting":
            body += draw_verdict(room + 24, height / 2, passed=row["state"] == "ready", r=7)
        body += draw_label(room + 38, height / 2 + 4.5, result, RESULT_WIDTH - 24, fill=ink)
        picture.put(f"query/{index + 1}", x, top, w, height, body, label=f"{text} {result}", **row)

    current = names.index(data["current"]) if data["current"] in names else 0
    visible = add_scrolling_list(
        picture,
        "names",
        (x, y, w, list_height),
        count=len(rows),
        row_height=height + 3,
        add_row=add_row,
        reveal=current,
    )
    used = len(rows) * (height + 3) if len(visible) == len(rows) else list_height
    _add_response(picture, data, x, y + used, w, max(bottom - 21 - y - used, 0))


def _draw_name(lines: list[str], typed: int, height: float, size: float) -> str:
    """Draw a name whose first `typed` characters are bold."""
    body, y = "", height / 2 + 11.5 - 7 * len(lines)
    for line in lines:
        x = 12 + measure_text(line[:typed], size, mono=True)
        body += draw_label(12, y, line[:typed], 999, size=size, mono=True, bold=True)
        body += draw_label(x, y, line[typed:], 999, size=size, mono=True, fill="muted")
        typed, y = max(typed - len(line), 0), y + 14
    return body


def _describe_queries(data: Frame, queries: list[Query]) -> dict[str, Any]:
    """Return the row for the queries of one name, which may be for several types or repeated."""
    counts = compute("sum", *(query["facts"][-1] for query in queries if query["records"]))
    last = next((query for query in queries[::-1] if query["outcome"]), queries[-1])
    state, result = "failed", last["outcome"] or "unanswered"
    if counts["value"]:
        state, result = "ready", plural(counts["value"], "record")
    elif any(query["state"] == "asked" for query in queries) and not data["result"]:
        state, result = "waiting", "sent"
    elif result == "NXDOMAIN":
        result = last["reason"] or "no such name"
    return {
        "text": last["name"]
        if last["name"][:-1] == data["name"].rstrip(".")
        else last["name"][:-1],
        "result": result,
        "kind": "query",
        "name": f"{last['name']} {queries[0]['type']}",
        "state": state,
        "event": last["event"] or None,
        "facts": (*(fact for query in queries for fact in query["facts"]), counts),
    }


def _describe_earlier_lookups(row: dict[str, Any]) -> dict[str, Any]:
    times = f", {row['count']} times" if row["count"] > 1 else ""
    return {
        "text": row["name"],
        "result": RESULTS.get(row["result"], row["result"]) + times,
        "kind": "lookup",
        "name": str(row["event"]),
        "state": "ready" if row["result"] == "NOERROR" else "failed",
        "event": row["event"],
        "facts": tuple(row["facts"]),
    }


def _explain_path(data: Frame) -> str:
    """Say what kept the current query from an ordinary answer, if anything did."""
    path, recorded = data["path"], get_recorded(data["path"])
    if data["unexposed"] and not data["asked"]:
        return f"No Service selects {join_names(data['unexposed'])}, so no record changes."
    for gate in path["gates"]:
        if not gate["passed"]:
            return describe_drop(gate, "query")
    if data["hops"] and data["service"]["key"] and not (data["service"]["exists"] or path["dnat"]):
        return f"The query never reaches CoreDNS: no Service has the address {path['nameserver']}."
    if path["failure"]:
        return f"The query never reaches CoreDNS: {path['failure']['value']}."
    if path["is_lost"]:
        return "The query was sent, but it has not reached CoreDNS."
    if path["upstream"] and not path["server"]:
        return "This pod's name server is outside the cluster, so CoreDNS is not involved."
    if "stand_in" in recorded:
        return f"This response comes from {recorded['stand_in']}."
    if recorded.get("plugin") in ("hosts", "template"):
        return f"This response comes from the {recorded['plugin']} plugin, not from a Service."
    return f"CoreDNS cannot answer: {recorded['problem']}." if "problem" in recorded else ""


def _add_response(picture: Picture, data: Frame, x: float, y: float, w: float, h: float) -> None:
    """Draw the records of the current query's response, or why it has none."""
    recorded, capacity = get_recorded(data["path"]), max(int(h // 17), 1)
    note, facts = _explain_path(data), [*data["path"]["recorded"].values(), data["path"]["failure"]]
    body, top = draw_paragraph(2, 15, note, w - 4, max_lines=capacity)
    state, sources = recorded.get("rcode", ""), tuple(filter(None, facts))
    picture.put("response", x, y, w, h, body, state=state, facts=sources)
    ttls = (f"TTL {ttl}" for ttl in recorded.get("ttls", ()))
    answers = list(zip(recorded.get("answers", ()), ttls, strict=True))
    rest = recorded.get("records", 0) - len(answers)
    # Only the resolver has those of another record type, or of a server outside the cluster.
    others = [
        one for one in dict.fromkeys(data["answers"]) if one not in recorded.get("answers", ())
    ]
    answers += [(one, "") for one in others]
    sources += tuple(map(constant, others))
    rows = _arrange_answers(answers, w - 84, int((h - top) // 17))
    if rest:
        rows.append((f"and {rest} more", ""))

    service = recorded.get("source", {}).get("service", "")

    def add_row(index: int, row_y: float) -> None:
        text, ttl = rows[index]
        body = draw_rect(0, 1, w, 16, fill="paper")
        body += draw_label(12, 14, text, w - 84, size=12, mono=True)
        body += draw_label(w - 8, 14, ttl, 64, size=12, fill="muted", anchor="end") if ttl else ""
        origin, still = f"from Service {service.partition('/')[2]}", None
        link = f"{origin} ›"
        room = w - 100 - measure_text(text, 12, mono=True)
        if service and not index and measure_text(link, 12) <= room:
            still = body + draw_label(w - 76, 14, origin, room, size=12, fill="muted", anchor="end")
            body += draw_label(w - 76, 14, link, room, size=12, fill="deep-api", anchor="end")
        picture.add(
            f"response/{index}",
            x,
            row_y,
            body,
            kind="answer" if service else "",
            name=service,
            label="Show where this record comes from" if service else "",
            facts=(*sources, constant(rest)),
            still=still,
        )

    box = x, y + top, w, max(h - top, 17)
    add_scrolling_list(picture, "answers", box, count=len(rows), row_height=17, add_row=add_row)


def _arrange_answers(
    answers: list[tuple[str, str]], room: float, capacity: int
) -> list[tuple[str, str]]:
    """Return the text and the TTL of each line. Records share lines if they would not all fit."""
    rows = []
    for ttl, group in groupby(answers, key=lambda answer: answer[1]):
        records = [record for record, _ in group]
        longest = max(map(len, records)) + 2
        count = max((count_columns(room) + 2) // longest, 1) if len(answers) > capacity else 1
        for start in range(0, len(records), count):
            text = "".join(one.ljust(longest) for one in records[start : start + count])
            *lines, last = wrap_name(text.rstrip(), room)
            rows += [*((line, "") for line in lines), (last, ttl)]
    return rows
