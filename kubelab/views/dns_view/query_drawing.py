"""Draw the resolver's side of a lookup: resolv.conf, the names that it tries, and the answer."""

from __future__ import annotations

from itertools import chain, groupby, repeat
from typing import Any, NamedTuple

from kubelab.explain.traffic.policies import describe_drop
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.drawing.diagram import (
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
from kubelab.views.core.drawing.picture import STACK_BELOW, Picture, draw_rect
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.frames.words import plural
from kubelab.views.dns_view.coredns_drawing import Frame
from kubelab.views.dns_view.query_path import get_recorded
from kubelab.views.dns_view.stage_words import explain_order
from kubelab.views.request_parts.hops import OUTSIDE
from kubelab.views.request_parts.lookups import RESULTS, Query

# The width of a query's result.
RESULT_WIDTH = 156
# The height of the list of queries, and of all that is below the way.
LIST_HEIGHT, QUERIES_HEIGHT = 104, 196
PHONE_LIST_HEIGHT, PHONE_QUERIES_HEIGHT = 56, 126
# The height of a line of the response.
LINE = 17


class NamePart(NamedTuple):
    """A part of a DNS name, and what CoreDNS takes it for."""

    text: str
    ink: str
    meaning: str = ""


def wrap_name(name: str, room: float, size: float = 12) -> list[str]:
    """Wrap a DNS name or a record in monospace text, after a dot or a space if possible."""
    return wrap_code(name, count_columns(room, size))


def add_file(picture: Picture, data: Frame, x: float, y: float, w: float, reserved: float) -> None:
    """Draw resolv.conf, above a strip of height `reserved`."""
    lines = [line for entry in data["file"] for line in wrap_name(entry, w - 24, 13)]
    height = QUERIES_HEIGHT - 28 - reserved
    capacity = int(height - 28) // LINE
    if len(lines) > capacity:
        lines = [*lines[: capacity - 2], "…", lines[-1]]
    is_read, card_height = data["step"] == "file", min(LINE * len(lines) + 11, height - 22)
    body = draw_heading(2, 14, "/etc/resolv.conf", w)
    body += draw_card(0, 22, w, card_height, tone="dns" * is_read, active=is_read)
    for index, line in enumerate(lines):
        body += draw_label(12, 40 + LINE * index, line, w - 24, mono=True)
    if picture.width < STACK_BELOW:
        # The picture keeps the height that it has with the queries, if the file fits into that.
        height = max(card_height + 22, PHONE_QUERIES_HEIGHT - 28)
    label = ". ".join(data["file"])
    picture.put("resolv.conf", x, y, w, height, body, label=label, facts=tuple(data["facts"]))
    picture.put("queries", x, y + height + 2, w, 26, "")


def add_queries(
    picture: Picture, data: Frame, x: float, y: float, w: float, reserved: float
) -> None:
    """Draw a row for each name and the current one's response, above a `reserved` strip."""
    is_wide = picture.width >= STACK_BELOW
    sent = [query for query in data["questions"] if query["facts"]]
    bottom = y + (QUERIES_HEIGHT - reserved if is_wide else PHONE_QUERIES_HEIGHT)
    # On a phone, only the headline explains the names.
    if is_wide or not (data["asked"] and data["questions"]):
        picture.put("ndots", x, y, w, 20, _draw_legend(data, w), facts=tuple(data["facts"]))
        y += 20
    total = compute("count", *(query["facts"][0] for query in sent))
    summary = draw_heading(2, 18, _summarize_queries(data, sent, is_wide=is_wide), w - 126)
    picture.put("queries", x, bottom - 26, w, 26, summary, facts=(total,))
    h = bottom - 21 - y
    used = _add_names(picture, data, sent, (x, y, w, h))
    _add_response(picture, data, x, y + used, w, max(h - used, 0))


def _summarize_queries(data: Frame, sent: list[Query], *, is_wide: bool) -> str:
    if not data["asked"] or data["step"] == "names":
        return ""
    if sent and data["completed_by"] == "busybox":
        # Each of its queries is a separate lookup, so the picture cannot count them.
        return "One query at a time is shown"
    summary = f"{plural(len(sent), 'query')} sent"
    outcomes = {query["outcome"] for query in sent}
    if sent[1:] and len(outcomes) == 1 and sent[0]["outcome"] and not data["answers"]:
        summary += f", all {sent[0]['outcome']}"
    elif is_wide and not data["result"] and {one["type"] for one in sent} == {"A", "AAAA"}:
        summary += ", for IPv4 and IPv6"
    if is_wide and len({(one["name"], one["type"]) for one in sent}) < len(sent):
        summary += ", counting retries"
    return summary


def _draw_legend(data: Frame, w: float) -> str:
    """Draw the line above the names: how CoreDNS reads the current one, or else their order."""
    if parts := _split_name(data):
        body, x = "", 12.0
        for part in (one for one in parts if one.meaning):
            body += draw_label(x, 13, part.meaning, w - x, size=12, fill=part.ink)
            x += measure_text(part.meaning, 12) + 12
        return body
    text = "Earlier lookups" if data["earlier"] else "The queries will appear here."
    if data["asked"]:
        text = explain_order(data, is_brief=True)
    return draw_label(2, 13, text, w, size=12, fill="muted")


def _split_name(data: Frame) -> list[NamePart]:
    """Split the current name, in the step in which CoreDNS reads it as the name of a Service."""
    recorded, name = get_recorded(data["path"]), data["current"]
    source = recorded.get("source") or {}
    key = source.get("service") or source.get("name")
    if data["step"] != "record" or not key:
        return []
    namespace, _, service = key.partition("/")
    parts = [NamePart(f"{service}.", "deep-api", "Service")] if service else []
    parts.append(NamePart(namespace, "deep-ok", "namespace"))
    parts.append(NamePart(f".svc.{recorded['zone']}", "muted", "the cluster's suffix"))
    ending = "".join(part.text for part in parts)
    # A reverse lookup or a rewritten name finds a Service without having its name.
    if not name.lower().endswith(ending):
        return []
    return [NamePart(name[: -len(ending)], "muted"), *parts]


def _add_names(
    picture: Picture, data: Frame, sent: list[Query], box: tuple[float, float, float, float]
) -> float:
    """Draw the list of names in a box that it shares with the response, and return its height."""
    x, y, w, h = box
    is_narrow = picture.width < STACK_BELOW
    tried = list(dict.fromkeys(query["name"] for query in sent))
    # A quiz asks for each next name.
    is_listed = data["questions"] and not data["hide"]
    names = list(dict.fromkeys(data["candidates"])) if is_listed else tried
    rows = [_describe_name(data, name, sent) for name in names]
    if not data["asked"]:
        rows = [_describe_earlier_lookups(row) for row in data["earlier"]]
    # A phone has room for all of the names only while they have no results.
    room = w - 20 - (0 if is_narrow and data["step"] == "names" else RESULT_WIDTH)
    size = 13 if all(len(wrap_name(row["text"], room, 13)) == 1 for row in rows) else 12
    height = max((8 + 14 * len(wrap_name(row["text"], room, size)) for row in rows), default=0)
    height = min(max(height, 23), LIST_HEIGHT - 20)
    needed = _measure_response(data, w)
    is_short = is_narrow and (needed or not data["asked"])
    list_height = max(PHONE_LIST_HEIGHT if is_short else LIST_HEIGHT, height + 18)
    if tried and needed and len(rows) * (height + 3) > min(list_height, h - needed):
        # The names that have not been tried give way to the response.
        rows, names = [rows[names.index(name)] for name in tried], tried

    def add_row(index: int, top: float) -> None:
        row = dict(rows[index])
        text, result = row.pop("text"), row.pop("result")
        is_current = data["asked"] and names[index] == data["current"]
        body = draw_card(0, 0, w, height, tone="dns" * is_current, active=is_current)
        parts = [NamePart(data["name"] if data["asked"] else text, "ink")]
        if tried and not row["state"]:
            body = draw_rect(
                0, 0, w, height, radius=8, fill="paper", stroke="rule", width=1, dash="4 3"
            )
            parts = []
        elif is_current:
            parts = _split_name(data) or parts
        # A phone scrolls to the ring if a verdict leaves too little room for the picture.
        row["ring"] = bool(is_current and data["result"]) and is_narrow
        body += _draw_name(wrap_name(text, room, size)[:6], parts, height, size)
        ink = {"ready": "deep-ok", "failed": "deep-alarm"}.get(row["state"], "muted")
        if row["state"] in ("ready", "failed"):
            body += draw_verdict(room + 24, height / 2, passed=row["state"] == "ready", r=7)
        if result:
            body += draw_label(room + 38, height / 2 + 4.5, result, RESULT_WIDTH - 24, fill=ink)
        label = f"{text} {result}".strip()
        picture.put(f"query/{index + 1}", x, top, w, height, body, label=label, **row)

    visible = add_scrolling_list(
        picture,
        "names",
        (x, y, w, list_height),
        count=len(rows),
        row_height=height + 3,
        add_row=add_row,
        reveal=names.index(data["current"]) if data["current"] in names else 0,
    )
    return len(rows) * (height + 3) if len(visible) == len(rows) else list_height


def _draw_name(lines: list[str], parts: list[NamePart], height: float, size: float) -> str:
    """Draw a name that begins with some parts, each in its own color. The rest is muted."""
    inks = chain((part.ink for part in parts for _ in part.text), repeat("muted"))
    body, y = "", height / 2 + 11.5 - 7 * len(lines)
    for line in lines:
        x = 12.0
        for ink, letters in groupby(zip(line, inks, strict=False), key=lambda pair: pair[1]):
            text = "".join(letter for letter, _ in letters)
            body += draw_label(x, y, text, 999, size=size, mono=True, bold=ink != "muted", fill=ink)
            x += measure_text(text, size, mono=True)
        y += 14
    return body


def _describe_name(data: Frame, name: str, sent: list[Query]) -> dict[str, Any]:
    """Return the row for one of the names that the resolver may try."""
    text = name if name[:-1] == data["name"].rstrip(".") else name[:-1]
    if queries := [one for one in sent if one["name"] == name]:
        return {"text": text, **_describe_queries(data, queries)}
    result = "not needed" if data["answers"] else "not tried"
    return {"text": text, "result": result if data["result"] else "", "state": ""}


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
        # Only a reason that names the Service and its namespace can be this long.
        if measure_text(result, 12) > RESULT_WIDTH - 24:
            result = "no such Service"
    return {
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
            return describe_drop(gate["record"], "query")
    if data["hops"] and data["service"]["key"] and not (data["service"]["exists"] or path["dnat"]):
        return f"The query never reaches CoreDNS: no Service has the address {path['nameserver']}."
    if path["failure"]:
        return f"The query never reaches CoreDNS: {path['failure']['value']}."
    if path["is_lost"]:
        return "The query was sent, but it has not reached CoreDNS."
    if data["pod"] == OUTSIDE:
        return "This client is outside the cluster, so CoreDNS is not involved."
    if path["upstream"] and not path["server"]:
        return "This pod's name server is outside the cluster, so CoreDNS is not involved."
    if "stand_in" in recorded:
        return f"This response comes from {recorded['stand_in']}."
    if path["error"]:
        return f"CoreDNS cannot answer: {path['error']}."
    if path["plugin"] in ("hosts", "template", "file"):
        return f"This response comes from the {path['plugin']} plugin, not from a Service."
    return ""


def _list_answers(data: Frame) -> list[tuple[str, str]]:
    """Return each record of the response with its TTL."""
    if data["step"] == "record":
        return []
    recorded = get_recorded(data["path"])
    records = recorded.get("answers", ())
    answers = list(zip(records, (f"TTL {ttl}" for ttl in recorded.get("ttls", ())), strict=True))
    # Only the resolver has those of another record type, or of a server outside the cluster.
    return answers + [(one, "") for one in dict.fromkeys(data["answers"]) if one not in records]


def _measure_response(data: Frame, w: float) -> float:
    lines = sum(len(wrap_name(record, w - 84)) for record, _ in _list_answers(data))
    return draw_paragraph(2, 15, _explain_path(data), w - 4)[1] + LINE * lines


def _add_response(picture: Picture, data: Frame, x: float, y: float, w: float, h: float) -> None:
    """Draw the records of the current query's response, or why it has none."""
    recorded, capacity = get_recorded(data["path"]), max(int(h // LINE), 1)
    note, facts = _explain_path(data), [*data["path"]["recorded"].values(), data["path"]["failure"]]
    body, top = draw_paragraph(2, 15, note, w - 4, max_lines=capacity)
    state, sources = recorded.get("rcode", ""), tuple(filter(None, facts))
    picture.put("response", x, y, w, h, body, state=state, facts=sources)
    answers = _list_answers(data)
    rest = recorded.get("records", 0) - len(recorded.get("answers", ())) if answers else 0
    sources += tuple(constant(record) for record, ttl in answers if not ttl)
    rows = _arrange_answers(answers, w - 84, int((h - top) // LINE))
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

    box = x, y + top, w, max(h - top, LINE)
    add_scrolling_list(picture, "answers", box, count=len(rows), row_height=LINE, add_row=add_row)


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
