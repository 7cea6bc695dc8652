"""Draw a DNS lookup: the client's queries, their way to CoreDNS, and the records that it has."""

from __future__ import annotations

import re
from typing import Any

from kubelab.views.core.diagram import (
    draw_card,
    draw_component,
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_paragraph,
    draw_verdict,
)
from kubelab.views.core.evidence import Fact, compute, constant
from kubelab.views.core.fonts import measure_text, shorten_host_name, shorten_name
from kubelab.views.core.picture import GROUND, HEIGHT, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.scrolling import add_scrolling_list
from kubelab.views.core.words import plural
from kubelab.views.request_view.hops import (
    OUTSIDE,
    describe_drop,
    get_gate_key,
    get_packet_patterns,
)
from kubelab.views.request_view.lookups import Query
from kubelab.views.request_view.query_path import get_recorded
from kubelab.views.request_view.records import find_namesakes
from kubelab.views.request_view.shapes import (
    GATE_HEIGHT,
    GATE_WIDTH,
    GUTTER,
    add_gate,
    add_message,
    add_trail,
    get_top,
    start_picture,
)
from kubelab.views.request_view.traffic_drawing import draw_scene

# The width of the column between the queries and CoreDNS, and of a query's result.
GAP, RESULT_WIDTH = 136, 156
# The height of the list of queries, and the distance between two lines of records.
LIST_HEIGHT, LINE = 172, 22
MAX_SERVERS = 4
Frame = dict[str, Any]
# A line among the records: its name, its value, how it is marked, and the object that it selects.
Record = tuple[str, str, str, tuple[str, str]]


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame for a page of the given width."""
    if data["scene"] is not None:
        return draw_scene(data["scene"], width)
    picture = start_picture(data["pod"], data["tone"], width, is_preview=bool(data["draft"]))
    top, path, is_stacked = get_top(width), data["path"], width < STACK_BELOW
    x, w = (float(GUTTER), width - GUTTER) if is_stacked else (0, round((width - GAP) * 0.64))
    if data["shows_file"]:
        _add_file(picture, data, x, top, w)
        lane = top + 26
    else:
        lane = _add_queries(picture, data, x, top, w)
    # The current query's row is where its arrows start.
    client = f"resolver/{data['node']}", *get_packet_patterns(data["client"])
    picture.put("client", x, lane, w, 36, "", stands_for=client)
    blocked = [one for one in path["gates"] if not one["passed"]]
    if is_stacked:
        network, gate = (x, top + 280), (width - GATE_WIDTH, top + 280)
        _add_coredns(picture, data, x, top + 340, w)
    else:
        network, gate = (w + 12, lane + 46), (w + 4, lane - GATE_HEIGHT - 2 + 6 * (lane < 96))
        if blocked and path["server"]:
            # The gate is on the way to the upstream server, so it leaves the client's lane.
            gate = w + 4, HEIGHT - 92 if lane < 150 else top + 20
        _add_coredns(picture, data, w + GAP, top, width - w - GAP)
    _add_network(picture, data, *network)
    for decision in (blocked or path["gates"])[-1:]:
        add_gate(picture, get_gate_key(decision, path["client"]), decision, *gate)
    if data["arrow"] is not None:
        add_message(picture, data["arrow"], "dns")
    elif data["hops"]:
        target = "upstream" if path["upstream"] and not path["server"] else "server"
        has_failed = bool(path["failure"] or path["is_lost"])
        add_trail(picture, "client", target, "deep-dns", failed=has_failed)
        if path["upstream"] and path["server"]:
            add_trail(picture, "server", "upstream", "deep-dns", failed=bool(blocked))
    return picture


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
    columns, lines = max(int(room / measure_text("m", size, mono=True)), 2), [""]
    for part in re.findall(rf"[^. ]{{0,{columns - 1}}}[. ]?", name):
        if len(lines[-1] + part) > columns:
            lines.append("")
        lines[-1] += part
    return lines


def _add_file(picture: Picture, data: Frame, x: float, y: float, w: float) -> None:
    lines = [line for entry in data["file"] for line in wrap_name(entry, w - 24, 13)]
    body = draw_heading(2, 14, "/etc/resolv.conf", w) + draw_card(0, 26, w, 210)
    for index, line in enumerate(lines if len(lines) <= 11 else [*lines[:9], "…", lines[-1]]):
        body += draw_label(12, 46 + 18 * index, line, w - 24, mono=True)
    label = ". ".join(data["file"])
    picture.put("resolv.conf", x, y, w, 236, body, label=label, facts=tuple(data["facts"]))
    picture.put("queries", x, y + 242, w, 26, "")


def _add_queries(picture: Picture, data: Frame, x: float, y: float, w: float) -> float:
    """Draw a row for each name that has been tried, and return the top of the current one."""
    sent = [query for query in data["questions"] if query["facts"]]
    names = list(dict.fromkeys(query["name"] for query in sent))
    rows = [_describe_queries(data, [one for one in sent if one["name"] == name]) for name in names]
    total = compute("count", *(query["facts"][0] for query in sent))
    heading = explain_order(data).removeprefix("The name has ")
    summary = f"{plural(len(sent), 'query')} sent"
    if sent[1:] and len({query["outcome"] for query in sent}) == 1 and not data["answers"]:
        summary += f", all {sent[0]['outcome'] or 'unanswered'}"
    if not data["asked"]:
        rows = [_describe_earlier_lookups(row) for row in data["earlier"]]
        heading, summary = "Earlier lookups" if rows else "The queries will appear here.", ""
    lines = 2 if picture.width < STACK_BELOW else 1
    body = draw_paragraph(2, 26 - 12 * lines, heading, w, max_lines=lines, size=12, fill="muted")[0]
    picture.put("ndots", x, y, w, 20, body, facts=tuple(data["facts"]))
    picture.put("queries", x, y + 242, w, 26, draw_heading(2, 18, summary, w - 126), facts=(total,))
    room = w - 20 - RESULT_WIDTH
    size = 13 if all(len(wrap_name(row["text"], room, 13)) == 1 for row in rows) else 12
    height = max((10 + 14 * len(wrap_name(row["text"], room, size)) for row in rows), default=0)
    height = min(max(height, 37), LIST_HEIGHT - 22)

    def add_row(index: int, top: float) -> None:
        row = dict(rows[index])
        text, result = row.pop("text"), row.pop("result")
        is_current = data["asked"] and names[index] == data["current"]
        body = draw_card(0, 0, w, height, tone="dns" * is_current, active=is_current)
        typed = len(data["name"]) if data["asked"] else len(text)
        body += _draw_name(wrap_name(text, room, size)[:10], typed, height, size)
        ink = {"ready": "deep-ok", "failed": "deep-alarm"}.get(row["state"], "muted")
        if row["state"] != "waiting":
            body += draw_verdict(room + 24, height / 2, passed=row["state"] == "ready", r=7)
        body += draw_label(room + 38, height / 2 + 4.5, result, RESULT_WIDTH - 24, fill=ink)
        picture.put(f"query/{index + 1}", x, top, w, height, body, label=f"{text} {result}", **row)

    current = names.index(data["current"]) if data["current"] in names else 0
    visible = add_scrolling_list(
        picture,
        "names",
        (x, y + 26, w, LIST_HEIGHT + 4),
        count=len(rows),
        row_height=height + 6,
        add_row=add_row,
        reveal=current,
    )
    used = len(rows) * (height + 6) if len(visible) == len(rows) else LIST_HEIGHT
    _add_response(picture, data, x, y + 26 + used, w, 216 - used)
    return y + 26 + (current - visible.start) * (height + 6) + (height - 36) / 2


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
    results = {"NOERROR": "found", "NXDOMAIN": "not found", "TIMEOUT": "timed out"}
    times = f", {row['count']} times" if row["count"] > 1 else ""
    return {
        "text": row["name"],
        "result": results.get(row["result"], row["result"]) + times,
        "kind": "lookup",
        "name": str(row["event"]),
        "state": "ready" if row["result"] == "NOERROR" else "failed",
        "event": row["event"],
        "facts": tuple(row["facts"]),
    }


def _explain_path(data: Frame) -> str:
    """Say what kept the current query from an ordinary answer, if anything did."""
    path, recorded = data["path"], get_recorded(data["path"])
    for gate in path["gates"]:
        if not gate["passed"]:
            return describe_drop(gate, "query")
    if path["failure"]:
        return f"The query never reaches CoreDNS: {path['failure']['value']}."
    if path["is_lost"]:
        return "The query was sent, but it has not reached CoreDNS."
    if path["upstream"] and not path["server"]:
        return "This pod's name server is outside the cluster, so CoreDNS is not involved."
    if "stand_in" in recorded:
        return f"This response comes from {recorded['stand_in']}."
    return f"CoreDNS cannot answer: {recorded['problem']}." if "problem" in recorded else ""


def _add_response(picture: Picture, data: Frame, x: float, y: float, w: float, h: float) -> None:
    """Draw the records of the current query's response, or why it has none."""
    recorded, capacity = get_recorded(data["path"]), max(int(h // 17), 1)
    note, facts = _explain_path(data), [*data["path"]["recorded"].values(), data["path"]["failure"]]
    body, top = draw_paragraph(2, 15, note, w - 4, max_lines=capacity)
    shown, total = 0, recorded.get("records", 0)
    for record, ttl in zip(recorded.get("answers", ()), recorded.get("ttls", ()), strict=True):
        lines = wrap_name(record, w - 84)
        if top / 17 + len(lines) + (shown + 1 < total) > capacity:
            break
        body += draw_label(w - 4, top + 15, f"TTL {ttl}", 70, size=12, fill="muted", anchor="end")
        for line in lines:
            body += draw_label(12, top + 15, line, w - 84, size=12, mono=True)
            top += 17
        shown += 1
    if 0 < shown < total:
        facts.append(compute("difference", data["path"]["recorded"]["records"], constant(shown)))
        body += draw_label(12, top + 15, f"and {total - shown} more", w, size=12, fill="muted")
    state = recorded.get("rcode", "")
    picture.put("response", x, y, w, h, body, state=state, facts=tuple(filter(None, facts)))


def _add_network(picture: Picture, data: Frame, x: float, y: float) -> None:
    """Draw what the client's node does with the name server's address."""
    path, w = data["path"], GAP - 24
    is_stale = path["dnat"] and all(one["address"] != path["address"] for one in data["servers"])
    has_failed = bool(path["rejected"] or (is_stale and not path["server"]))
    lines = ["to", path["nameserver"]]
    if path["dnat"] or path["rejected"]:
        rule = "Rejected on" if path["rejected"] else "Stale rule on" if has_failed else "DNAT on"
        lines = [rule, shorten_host_name(data["node"], w - 8, 12)]
    elif not data["current"]:
        return
    tone = "alarm" if has_failed else "proxy" if path["dnat"] else ""
    body = draw_card(0, 0, w, 40, tone=tone, failed=has_failed, radius=6)
    for baseline, line in zip((17, 32), lines, strict=True):
        ink = f"deep-{tone}" if tone else "muted"
        body += draw_label(w / 2, baseline, line, w - 8, size=12, fill=ink, anchor="middle")
    picture.put(
        "network",
        x,
        y,
        w,
        40,
        body,
        kind="tab" if data["hops"] else "",
        name="hops" if data["hops"] else "",
        state="failed" if has_failed else "ready",
        label=f"{' '.join(lines)}: show each hop and rule",
        facts=(path["dnat"],) if path["dnat"] else (),
        stands_for=(*data["nameservers"], *get_packet_patterns(path["nameserver"])),
    )


def _add_coredns(picture: Picture, data: Frame, x: float, y: float, w: float) -> None:
    path, servers = data["path"], data["servers"]
    h = HEIGHT - 62 - (70 if path["upstream"] else 0)
    ready = compute("count", *(one["fact"] for one in servers if one["ready"]))
    is_down = not (path["server"] or ready["value"])
    actor = path["actor"] if path["actor"] and path["actor"]["value"] == path["server"] else None
    body = draw_card(
        0, 0, w, h, tone="dns" * bool(path["server"]), active=bool(actor), failed=is_down, radius=10
    )
    ink = "deep-alarm" if is_down else "deep-dns" if path["server"] else "ink"
    body += draw_label(14, 23, "CoreDNS", 80, size=14, bold=True, fill=ink)
    count = f"{ready['value']} ready"
    body += draw_label(w - 12, 23, count, 70, size=12, fill="muted", anchor="end")
    if is_down:
        words = "Its pods are stopped or not ready." if servers else "There are no CoreDNS pods."
        body += draw_paragraph(14, 52, f"{words} No name can be looked up.", w - 28, fill=ink)[0]
    picture.put(
        "server",
        x,
        y,
        w,
        h,
        body,
        layer=GROUND,
        kind="Deployment",
        name="kube-system/coredns",
        state="failed" if is_down else "ready",
        label=f"CoreDNS, {count}",
        facts=(ready,),
        stands_for=(f"*/{path['server'].partition('/')[2]}", *get_packet_patterns(path["address"])),
        acts=actor,
    )
    chosen = [one for one in servers if one["address"] == path["address"] != ""]
    others = [one for one in servers if one not in chosen]
    limit = min(MAX_SERVERS, int(w - 160) // 20)
    for index, pod in enumerate(sorted([*chosen, *others][:limit], key=lambda one: one["name"])):
        tone = "deep-dns" if pod in chosen else "line"
        picture.put(
            f"server/{pod['name']}",
            x + 92 + 20 * index,
            y + 9,
            18,
            18,
            draw_heptagon(9, 9, r=8, tone=tone, style="solid" if pod["ready"] else "outline"),
            kind="Pod",
            name=f"kube-system/{pod['name']}",
            label=f"Pod {pod['name']} on {pod['node']}"
            + ", which gets the query" * (pod in chosen),
        )
    if not is_down:
        _add_plugins(picture, data, x + 14, y + 32, w - 28)
        _add_records(picture, data, x + 10, y + 58, w - 20, h - 62)
    if path["upstream"]:
        reply = path["upstream_reply"]
        is_acting = path["actor"] is not None and path["actor"]["value"] == OUTSIDE
        line = f"{path['upstream']} · {reply['value']}" if reply else path["upstream"]
        picture.put(
            "upstream",
            x,
            y + h + 24,
            w,
            46,
            draw_component(w, 46, "Upstream DNS server", "dns", lines=[line], active=is_acting),
            facts=(reply,) if reply else (),
            stands_for=(OUTSIDE, path["upstream"], *get_packet_patterns(path["upstream"])),
            acts=path["actor"] if is_acting else None,
        )


def _add_plugins(picture: Picture, data: Frame, x: float, y: float, w: float) -> None:
    """Draw the chain of plugins, in which the one that handled the query is bold."""
    recorded = get_recorded(data["path"])
    # The user's DNS server takes the place of the kubernetes plugin.
    own = recorded.get("stand_in") or recorded.get("plugin") or "kubernetes"
    chain = [
        one for one in ("cache", own, "forward") if one not in recorded.get("unused_plugins", ())
    ]
    last = "forward" if "forwarded" in recorded else own if "plugin" in recorded else ""
    if "cached" in recorded:
        chain = [last := f"cache hit, {recorded['seconds_left']} s left"]
    body, left = "", 0.0
    for plugin in chain:
        words, is_last = plugin if plugin == chain[-1] else f"{plugin} ›", plugin == last
        room = min(measure_text(words, 12, is_last), w - left)
        ink = "ink" if is_last else "muted"
        body += draw_label(left, 13, words, room, size=12, bold=is_last, fill=ink)
        left += room + 5
    picture.put("plugins", x, y, w, 18, body, facts=tuple(data["path"]["recorded"].values()))


def _group_records(data: Frame) -> dict[str, list[Record]]:
    """Return the lines of each namespace, with those that the query is about first."""
    source = get_recorded(data["path"]).get("source") or {}
    groups: dict[str, list[Record]] = {}
    marked = [source["service"]] if "service" in source else []
    if source.get("missing") == "service" and find_namesakes([source["name"]], data["name"]):
        namespace, _, name = source["name"].partition("/")
        groups[namespace] = [(f"no {name} here", "", "missing", ("", ""))]
    if source.get("missing") or data["result"] == "NXDOMAIN":
        marked = marked or find_namesakes(data["records"], data["name"])
    own = data["pod"].partition("/")[0]
    for key in sorted(
        data["records"],
        key=lambda key: (key not in marked, not key.startswith(f"{own}/"), "kube-" in key, key),
    ):
        namespace, _, name = key.partition("/")
        value, mark = data["records"][key], "match" if key in marked else ""
        endpoints = source.get("endpoints", ()) if key == source.get("service") else ()
        if key == source.get("service") and "total" in source:
            value = f"{source['ready']} of {source['total']} ready"
        rows = groups.setdefault(namespace, [])
        rows.append((name, value, mark, ("Service", key)))
        rows += [
            (pod, address if is_ready else "not ready", "pod", ("Pod", f"{namespace}/{pod}"))
            for pod, address, is_ready in endpoints
        ]
    return groups


def _add_records(picture: Picture, data: Frame, x: float, y: float, w: float, h: float) -> None:
    """Draw the records of the two most relevant namespaces, and count the other Services."""
    groups = list(_group_records(data).items())[:2]
    facts: tuple[Fact, ...] = tuple(data["path"]["recorded"].values())
    bottom, shown = y + h - 18, 0
    for index, (namespace, rows) in enumerate(groups):
        # The second namespace needs room only if the name was found there.
        is_needed = index == 0 and groups[1:] and groups[1][1][0][2] == "match"
        rows = rows[: max(int((bottom - y - 28 - 78 * bool(is_needed)) // LINE), index == 0)]
        if not rows:
            break
        height = 28 + LINE * len(rows)
        body = draw_rect(0, 0, w, height, radius=8, fill="paper")
        body += draw_label(10, 18, namespace, w - 20, bold=True)
        picture.put(f"namespace/{namespace}", x, y, w, height, body, layer=GROUND)
        for at, row in enumerate(rows):
            _add_record(picture, row, x + 4, y + 24 + LINE * at, w - 8, facts)
        shown += sum(row[3][0] == "Service" for row in rows)
        y += height + 6
    if rest := len(data["records"]) - shown:
        body = draw_label(4, 10, f"and {plural(rest, 'more Service')}", w, size=12, fill="muted")
        picture.add("records/more", x, y, body, facts=(constant(rest),))


def _add_record(
    picture: Picture, row: Record, x: float, y: float, w: float, facts: tuple[Fact, ...]
) -> None:
    name, value, mark, (kind, key) = row
    is_match, inset = mark == "match", 18 if mark == "pod" else 8
    body = draw_card(0, 0, w, LINE - 1, tone="api", active=True, radius=5) if is_match else ""
    taken = min(measure_text(value, 12), w / 2)
    room, ink = w - inset - taken - 14, "deep-alarm" if mark == "missing" else "ink"
    short = shorten_name(name, room, 13) if mark == "pod" else name
    body += draw_label(inset, 15, short, room, bold=is_match, fill=ink)
    body += draw_label(w - 8, 15, value, taken, size=12, fill="muted", anchor="end")
    picture.put(
        f"record/{kind}/{key or name}/{value}",
        x,
        y,
        w,
        LINE - 1,
        body,
        kind=kind,
        name=key,
        state=mark,
        label=f"{kind} {key or name} {value}".strip(),
        facts=facts if mark else (),
    )
