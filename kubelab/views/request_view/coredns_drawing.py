"""Draw the inside of CoreDNS: its plugins, the source of an answer, and the records."""

from __future__ import annotations

from typing import Any, TypedDict

from kubelab.views.core.diagram import (
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_panel,
    draw_paragraph,
    get_deep_shade,
    get_text_color_on,
    get_tint,
)
from kubelab.views.core.evidence import Fact, compute, constant
from kubelab.views.core.fonts import measure_text, shorten_name
from kubelab.views.core.picture import GROUND, Picture, draw_line, draw_rect, translate_markup
from kubelab.views.core.scrolling import add_scrolling_list
from kubelab.views.core.words import plural
from kubelab.views.request_view.hops import get_packet_patterns
from kubelab.views.request_view.lookups import EarlierLookup
from kubelab.views.request_view.query_path import QueryPath
from kubelab.views.request_view.shapes import Box, describe_drop, draw_card, wrap_name

ROW = 16
# The endpoints and the records share this many rows.
MAX_ROWS = 8
MAX_SERVERS = 4
# The list of earlier lookups scrolls if it has more rows than this, or than fit.
MAX_EARLIER_ROWS = 5
# The fields that CoreDNS recorded, without their sources.
Recorded = dict[str, Any]


class CoreDnsPod(TypedDict):
    """A CoreDNS pod."""

    name: str
    # Whether the API lists the pod as ready and its server is running.
    ready: bool
    stopped: bool
    address: str
    node: str
    fact: Fact


def add_coredns(
    picture: Picture,
    path: QueryPath,
    servers: list[CoreDnsPod],
    history: list[EarlierLookup],
    box: Box,
    tones: dict[str, str],
) -> None:
    """Add the CoreDNS panel for a query. `history` is shown if no query has been sent."""
    recorded = {field: fact["value"] for field, fact in path["recorded"].items()}
    _add_header(picture, path, servers, box)
    _add_plugins(picture, path, recorded, Box(box.x + 8, box.y + 42, box.w - 16, 38))
    area = Box(box.x + 8, box.y + 86, box.w - 16, box.h - 90)
    if not recorded:
        if history:
            _add_history(picture, history, area)
        else:
            _add_waiting(picture, path, servers, area)
        return
    facts = tuple(path["recorded"].values())
    body, height = _draw_source(recorded, area.w, tones)
    service = (recorded.get("source") or {}).get("service", "")
    picture.put(
        "source",
        area.x,
        area.y,
        area.w,
        height,
        draw_card(area.w, height) + body,
        kind="Service" if service else "",
        name=service,
        label=f"Service {service}" if service else "",
        facts=tuple(sorted(facts, key=lambda fact: fact["field"][-1] != "source")),
    )
    if "rcode" not in recorded and service:
        alias = recorded.get("forwarded", "").rstrip(".")
        words = f"The CNAME points to {alias}, so CoreDNS asks the upstream server for its records."
        body, _ = draw_paragraph(10, 22, words, area.w - 20, max_lines=4, fill="muted")
        picture.add("alias", area.x, area.y + height, body)
    elif "rcode" in recorded:
        _add_response(
            picture, path, recorded, area._replace(y=area.y + height + 6, h=area.h - height - 6)
        )


def _add_header(picture: Picture, path: QueryPath, servers: list[CoreDnsPod], box: Box) -> None:
    pod = next((row for row in servers if row["address"] == path["address"] != ""), None)
    name = path["server"].partition("/")[2] or (pod["name"] if pod else "")
    # The query could only have gone to another pod that is ready.
    peers = [row for row in servers if row["ready"]] if pod and pod["ready"] else servers
    count = compute("count", *(row["fact"] for row in peers))
    pods = plural(count["value"], "pod" if peers == servers else "ready pod")
    if pod is not None:
        details = [f"one of {pods}" if len(peers) > 1 else "", pod["address"], pod["node"]]
    else:
        details = [path["address"] or pods]
    is_down = not (path["server"] or any(row["ready"] for row in servers))
    body = draw_panel(box.w, box.h, dashed=is_down)
    body += draw_heptagon(22, 21, "Pod", tone="dns", style="dashed" if is_down else "solid")
    body += draw_label(42, 18, "CoreDNS", 80, size=13, bold=True)
    short = shorten_name(name, box.w - 130, 11)
    body += draw_label(box.w - 10, 18, short, box.w - 130, size=11, fill="muted", anchor="end")
    body += draw_label(42, 33, " · ".join(filter(None, details)), box.w - 50, size=11, fill="muted")
    names = (f"coredns/{name}", f"*/{name}") if name else ()
    picture.put(
        "server",
        *box,
        body,
        layer=GROUND,
        kind="Pod" if pod else "",
        name=f"kube-system/{name}" if pod else "",
        label=f"CoreDNS {name}".strip(),
        facts=(count,),
        stands_for=(*names, *get_packet_patterns(path["address"])),
    )


def _describe_plugins(recorded: Recorded) -> tuple[dict[str, str], str]:
    """Return what each plugin did, in the order of the chain, and the one that acted last."""
    states = dict.fromkeys(("cache", "kubernetes", "forward"), "not reached" if recorded else "")
    plugin = recorded.get("plugin")
    if plugin:
        states = {"cache": "not used", plugin: recorded.get("zone", "answers").rstrip(".")}
        states["forward"] = "not reached"
    if "cached" in recorded:
        states["cache"] = f"hit, {recorded['seconds_left']} s left"
        return states, "cache"
    if "forwarded" in recorded:
        seconds = recorded.get("cached_seconds")
        states["cache"] = f"stores for {seconds} s" if seconds else "miss"
        states["forward"] = "to upstream"
        if not plugin:
            states["kubernetes"] = "passes it on"
        states |= dict.fromkeys(recorded.get("unused_plugins", ()), "not enabled")
        return states, "forward"
    if seconds := recorded.get("cached_seconds"):
        states["cache"] = f"stores for {seconds} s"
    return states, plugin or ""


def _add_plugins(picture: Picture, path: QueryPath, recorded: Recorded, box: Box) -> None:
    states, last = _describe_plugins(recorded)
    actor, w = path["actor"], (box.w - 12) / 3
    facts = [path["recorded"].get(key) for key in ("seconds_left", "cached_seconds", "plugin")]
    for index, (plugin, state) in enumerate(states.items()):
        is_last = plugin == last
        is_acting = is_last and actor is not None and actor["value"] == path["server"]
        is_used = state not in ("", "not reached", "not used")
        fill = "dns" if is_acting else get_tint("dns") if is_last else "paper"
        edge = get_deep_shade("dns") if is_used else "rule"
        ink = get_text_color_on("dns") if is_acting else "ink" if is_used else "muted"
        body = draw_rect(0, 0, w, box.h, radius=6, fill=fill, stroke=edge, width=1)
        # The user's DNS server takes the place of the kubernetes plugin.
        name = recorded.get("stand_in", plugin) if plugin == "kubernetes" else plugin
        name = shorten_name(name, w - 6, 12, True) if name != plugin else name
        body += draw_label(
            w / 2, 16 if state else 23, name, w - 6, bold=True, fill=ink, anchor="middle"
        )
        body += draw_label(w / 2, 31, state, w - 4, size=11, fill=ink, anchor="middle")
        if is_last:
            body += draw_line(w / 2, box.h, w / 2, box.h + 6, stroke=get_deep_shade("dns"), width=2)
        picture.put(
            f"plugin/{plugin}",
            box.x + (w + 6) * index,
            box.y,
            w,
            box.h,
            body,
            state=state,
            facts=tuple(fact for fact in facts if fact),
            stands_for=(path["server"],),
            acts=actor if is_acting else None,
        )


def _add_waiting(picture: Picture, path: QueryPath, servers: list[CoreDnsPod], box: Box) -> None:
    """List the CoreDNS pods, and explain why the query has not reached any of them."""
    blocked = next((gate for gate in path["gates"] if not gate["passed"]), None)
    failure = path["failure"]
    if blocked is not None:
        words = f"The query never reaches CoreDNS. {describe_drop(blocked, 'query')}"
    elif failure is not None:
        words = f"The query never reaches CoreDNS: {failure['value']}."
    elif path["is_lost"]:
        words = "The query was sent, but it has not reached CoreDNS."
    elif path["upstream"]:
        words = "This pod's name server is outside the cluster, so CoreDNS is not involved."
    elif any(row["stopped"] and row["address"] == path["address"] != "" for row in servers):
        words = "The query is addressed to a CoreDNS pod that is stopped."
    elif any(row["ready"] for row in servers):
        words = "CoreDNS is waiting for a query."
    else:
        words = "No CoreDNS pod is running and ready." if servers else "There are no CoreDNS pods."
    body = draw_card(box.w, box.h, dashed=True)
    shown = servers if len(servers) <= MAX_SERVERS else servers[: MAX_SERVERS - 1]
    for index, row in enumerate(shown):
        y = 22 + 20 * index
        state = "stopped" if row["stopped"] else "ready" if row["ready"] else "not ready"
        body += draw_heptagon(
            16, y - 4, r=7, tone="dns", style="solid" if row["ready"] else "outline"
        )
        room = box.w - 190
        body += draw_label(30, y, shorten_name(row["name"], room, 11), room, size=11)
        body += draw_label(box.w - 154, y, row["address"], 88, size=11, fill="muted")
        body += draw_label(box.w - 8, y, state, 56, size=11, fill="muted", anchor="end")
    ink = get_deep_shade("alarm") if blocked or failure else "muted"
    top, facts = 30 + 20 * len(servers[:MAX_SERVERS]), [failure] if failure else []
    if omitted := servers[len(shown) :]:
        facts.append(compute("count", *(row["fact"] for row in omitted)))
        body += draw_label(30, top - 28, f"and {len(omitted)} more", 120, size=11, fill="muted")
    body += draw_paragraph(10, top, words, box.w - 20, max_lines=6, fill=ink)[0]
    picture.put("waiting", *box, body, facts=tuple(facts))


def _add_history(picture: Picture, history: list[EarlierLookup], box: Box) -> None:
    picture.add("history", box.x, box.y, draw_heading(2, 12, "Earlier lookups", box.w))
    names = [wrap_name(row["name"], box.w - 16) for row in history]
    height = 22 + 14 * max(map(len, names))

    def add_row(index: int, y: float) -> None:
        row = history[index]
        is_found = row["result"] == "NOERROR"
        result = {"TIMEOUT": "timed out", "REFUSED": "refused"}.get(row["result"], row["result"])
        body = draw_card(box.w, height)
        for at, line in enumerate(names[index]):
            body += draw_label(8, 15 + 14 * at, line, box.w - 16, size=11, mono=True)
        body += draw_label(
            8,
            height - 7,
            result,
            100,
            size=11,
            bold=True,
            fill="ink" if is_found else get_deep_shade("alarm"),
        )
        body += draw_label(
            box.w - 8, height - 7, row["text"], box.w - 120, size=11, fill="muted", anchor="end"
        )
        picture.put(
            f"earlier/{row['event']}",
            box.x,
            y,
            box.w,
            height,
            body,
            kind="lookup",
            name=str(row["event"]),
            state="ready" if is_found else "failed",
            event=row["event"],
            label=f"{row['name']}: {result}",
            facts=tuple(row["facts"]),
        )

    area = Box(box.x, box.y + 20, box.w + 6, min(box.h - 20, MAX_EARLIER_ROWS * (height + 4)))
    add_scrolling_list(
        picture, "lookups", area, count=len(history), row_height=height + 4, add_row=add_row
    )


def _explain_source(recorded: Recorded) -> str:
    """Explain where a response comes from, if it does not come from a Service."""
    source = recorded.get("source") or {}
    zone = recorded.get("zone", "").rstrip(".")
    if source.get("missing") == "namespace":
        return f"There is no namespace named {source['name']}."
    if source.get("missing") == "service":
        namespace, _, name = source["name"].partition("/")
        return f"There is no Service named {name} in namespace {namespace}."
    if source.get("missing"):
        return f"The name does not have the form service.namespace.svc.{zone}."
    if "problem" in recorded:
        return f"CoreDNS cannot answer: {recorded['problem']}."
    if "cached" in recorded:
        kind = "response" if recorded.get("records") else "negative response"
        if recorded.get("origin") != "upstream":
            return f"This pod has cached its earlier {kind}, which may be out of date."
        return f"This pod has cached the upstream server's {kind}, so it does not ask again."
    if "forwarded" in recorded:
        return "CoreDNS has no record of this name itself, so it asks the upstream server."
    if recorded.get("origin") == "the name itself":
        return "The IP address is read from the name itself."
    if "stand_in" in recorded:
        return f"The query goes to {recorded['stand_in']}."
    plugin = recorded.get("plugin")
    return f"The {plugin} plugin answers." if plugin else "No plugin can answer this query."


def _draw_source(recorded: Recorded, w: float, tones: dict[str, str]) -> tuple[str, float]:
    """Draw the Service as CoreDNS saw it. Return the markup and its height."""
    source = recorded.get("source") or {}
    if "service" not in source:
        body, height = draw_paragraph(10, 19, _explain_source(recorded), w - 20, max_lines=4)
        return body, height + 14
    if "external_name" in source:
        kind, spec = "ExternalName", f"externalName: {source['external_name']}"
    else:
        kind = "headless" if source["cluster_ip"] == "None" else ""
        spec = f"clusterIP: {source['cluster_ip']}"
    body = draw_heptagon(21, 20, "Service") + draw_label(
        41, 17, source["service"], w - 54 - measure_text(kind, 11), bold=True
    )
    body += draw_label(w - 8, 17, kind, 86, size=11, fill="muted", anchor="end")
    y = 22
    for line in wrap_name(spec, w - 49):
        y += 14
        body += draw_label(41, y - 4, line, w - 49, size=11, mono=True, fill="muted")
    endpoints = source.get("endpoints") or []
    lines = [f"ports: {', '.join(source['ports']) or 'none'}"] if "ports" in source else []
    needed = recorded.get("records", 0) * (2 if recorded.get("type") == "SRV" else 1)
    used = len(lines) + min(max(needed, 3), MAX_ROWS - 1)
    if "hostname" in source and recorded.get("rcode") == "NXDOMAIN":
        lines.append(f"No ready endpoint is named {source['hostname']}.")
        used += 1
    if "endpoints" in source and not 0 < source["total"] <= MAX_ROWS - used:
        endpoints = []
        summary = f"{source['ready']} of {plural(source['total'], 'endpoint')} ready"
        lines = [" · ".join([summary, *lines])]
    answers = " ".join([*recorded.get("answers", ()), *recorded.get("additional", {}).values()])
    for name, address, is_ready in endpoints:
        y += ROW
        is_used = address in answers.split()
        body += draw_heptagon(
            21, y - 4, r=6, tone=tones[name], style="solid" if is_ready else "outline"
        )
        room = w - 190
        body += draw_label(
            33, y, shorten_name(name, room, 11, is_used), room, size=11, bold=is_used
        )
        body += draw_label(w - 152, y, address, 88, size=11, fill="ink" if is_used else "muted")
        state, ink = (
            ("ready", get_deep_shade("controllers")) if is_ready else ("not ready", "muted")
        )
        body += draw_label(w - 8, y, state, 56, size=11, fill=ink, anchor="end")
    for words in lines:
        y += ROW
        body += draw_label(10, y, words, w - 18, size=11)
    return body, y + 7


def _add_response(picture: Picture, path: QueryPath, recorded: Recorded, box: Box) -> None:
    rcode, answers = recorded["rcode"], recorded.get("answers") or []
    facts = [
        path["recorded"][key]
        for key in path["recorded"]
        if key in ("answers", "ttls", "negative_ttl", "cached_seconds")
    ]
    ink = get_deep_shade("dns" if rcode == "NOERROR" else "alarm")
    title = f"Response (type {recorded['type']})" if "type" in recorded else "Response"
    body = draw_heading(10, 16, title, box.w - 100)
    body += draw_label(box.w - 8, 16, rcode, 80, size=11, bold=True, fill=ink, anchor="end")
    capacity, total = int(box.h - 22) // ROW, recorded.get("records", 0)
    records = [
        _draw_record(recorded, record, ttl, box.w)
        for record, ttl in zip(answers, recorded.get("ttls", ()), strict=False)
    ]
    needed, y = sum(lines for _, lines in records) + (len(records) < total), 33.0
    owner = wrap_name(recorded["name"], box.w - 18) if "name" in recorded else []
    for line in owner if max(needed, 1) + len(owner) <= capacity else ():
        body += draw_label(10, y, line, box.w - 18, size=11, mono=True, bold=True)
        y += ROW
    if needed > capacity and len(records) == total:
        body = draw_card(box.w, box.h, get_deep_shade("dns")) + body
        picture.put("response", *box, body, state=rcode)
        add_scrolling_list(
            picture,
            "records",
            (box.x, box.y + 21, box.w, box.h - 22),
            count=total,
            row_height=ROW * max(lines for _, lines in records),
            add_row=lambda index, top: picture.add(
                f"response/{index}", box.x, top + 12, records[index][0], facts=tuple(facts)
            ),
        )
        return
    # The trace lists only the first records of a long response.
    while records and needed > capacity:
        needed -= records.pop()[1]
    for markup, lines in records:
        body, y = body + translate_markup(0, y, markup), y + lines * ROW
    if len(records) < total:
        facts.append(compute("difference", path["recorded"]["records"], constant(len(records))))
        body += draw_label(
            10, y, f"and {facts[-1]['value']} more", box.w - 20, size=11, fill="muted"
        )
        y += ROW
    else:
        words = _explain_response(recorded)
        markup, height = draw_paragraph(10, y + 3, words, box.w - 20, size=11, fill="muted")
        if words and y + height - 7 <= box.h:
            body, y = body + markup, y + height + 3
    box = box._replace(h=min(y - 6, box.h))
    body = draw_card(box.w, box.h, get_deep_shade("dns")) + body
    picture.put("response", *box, body, state=rcode, facts=tuple(facts))


def _draw_record(recorded: Recorded, record: str, ttl: int, w: float) -> tuple[str, int]:
    """Draw a record with its TTL and the name of its pod, if any. Also count the lines used."""
    record_type, _, value = record.partition(" ")
    endpoints = (recorded.get("source") or {}).get("endpoints") or ()
    pod = next((name for name, address, _ in endpoints if address == value), "")
    lifetime = f"TTL {ttl}"
    x = 18 + measure_text(
        "CNAME" if "CNAME" in str(recorded["answers"]) else record_type, 11, mono=True
    )
    room = w - x - 16 - measure_text(lifetime, 11)
    lines = wrap_name(value, room)
    body = draw_label(
        10, 0, record_type, x - 12, size=11, mono=True, bold=True, fill=get_deep_shade("dns")
    )
    for at, line in enumerate(lines):
        body += draw_label(x, at * ROW, line, room, size=11, mono=True)
    spare = room - measure_text(value, 11, mono=True) - 14
    if pod and spare > 36:
        name = shorten_name(pod, spare, 11)
        body += draw_label(x + room - 4, 0, name, spare, size=11, anchor="end")
    body += draw_label(w - 8, 0, lifetime, 80, size=11, fill="muted", anchor="end")
    return body, len(lines)


def _explain_response(recorded: Recorded) -> str:
    answers, source = recorded.get("answers") or (), recorded.get("source") or {}
    if "stand_in" in recorded:
        # The explanations below would be false for a wrong response.
        return f"This response comes from {recorded['stand_in']}."
    if not answers:
        words = {
            "NXDOMAIN": "The name does not exist.",
            "NOERROR": f"The name exists, but it has no {recorded.get('type')} record.",
        }.get(recorded["rcode"], "")
        if recorded.get("cached_seconds"):
            words += f" CoreDNS caches this negative response for {recorded['cached_seconds']} s."
        elif "negative_ttl" in recorded:
            words += f" A client may cache this for {recorded['negative_ttl']} s."
        return words
    if answers[0].startswith("CNAME ") and len(answers) > 1:
        alias = answers[0].partition(" ")[2].rstrip(".")
        return f"CoreDNS follows the CNAME and adds the records of {alias}."
    if answers[0].startswith("SRV "):
        return "The fields are priority, weight, port and target."
    if "cluster_ip" in source and "endpoints" not in source and recorded["type"] != "PTR":
        return "The record is the Service's ClusterIP, whether or not any of its pods is ready."
    return ""
