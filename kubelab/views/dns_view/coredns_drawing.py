"""Draw CoreDNS during a lookup: its pods, its plugins, its records and its upstream server."""

from __future__ import annotations

from itertools import pairwise
from typing import Any

from kubelab.views.core.drawing.diagram import (
    draw_card,
    draw_component,
    draw_heptagon,
    draw_label,
    draw_paragraph,
)
from kubelab.views.core.drawing.evidence import Fact, compute, constant
from kubelab.views.core.drawing.fonts import (
    measure_text,
    shorten_name,
)
from kubelab.views.core.drawing.picture import GROUND, LINK, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.frames.words import plural
from kubelab.views.dns_view import dns_way
from kubelab.views.dns_view.chain import Chain
from kubelab.views.dns_view.query_path import QueryPath, get_recorded
from kubelab.views.request_parts.hops import (
    OUTSIDE,
    get_packet_patterns,
)
from kubelab.views.request_parts.records import find_namesakes

# The distance from the top of CoreDNS's card to the middle of its pod, and a record's height.
POD_Y, LINE = 44, 20
MAX_SERVERS = 4
# The first namespace has at most this many rows if the second one matters too.
SHARED_ROWS = 2
Frame = dict[str, Any]
# A line among the records: its name, its value, how it is marked, and the object that it selects.
Record = tuple[str, str, str, tuple[str, str]]


def add_coredns(picture: Picture, data: Frame, x: float, y: float, w: float, h: float) -> None:
    path, servers = data["path"], data["servers"]
    ready = compute("count", *(one["fact"] for one in servers if one["ready"]))
    is_absent = not (path["server"] or ready["value"])
    is_down = is_absent and not data.get("is_starting")
    actor = path["actor"] if path["actor"] and path["actor"]["value"] == path["server"] else None
    is_active = bool(actor or (data["step"] == "record" and path["server"]))
    # With the chain, the card is only the top of a larger panel.
    is_active &= not data["shows_chain"]
    body = draw_card(
        0, 0, w, h, tone="dns" * bool(path["server"]), active=is_active, failed=is_down, radius=10
    )
    ink = "deep-alarm" if is_down else "deep-dns" if path["server"] else "ink"
    body += draw_label(14, 19, "CoreDNS", 80, size=14, bold=True, fill=ink)
    count = f"{ready['value']} ready"
    # Pods that a probe keeps killing are Ready between their restarts.
    restarts, room = sum(one["restarts"] for one in servers), w - 110 - 20 * len(servers)
    if restarts and ready["value"]:
        wordings = f"{count}, {plural(restarts, 'restart')}", plural(restarts, "restart")
        count = next((one for one in wordings if measure_text(one, 12) <= room), count)
    body += draw_label(w - 12, 19, count, max(room, 70), size=12, fill="muted", anchor="end")
    if is_absent and h > 100:
        words = "Its pods are stopped or not ready. " * bool(servers) + "No name can be looked up."
        words = words if is_down else "Its pods have not started yet, because the cluster is new."
        body += draw_paragraph(14, 84, words, w - 28, fill=ink)[0]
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
        state="failed" if is_down else "waiting" if is_absent else "ready",
        label=f"CoreDNS, {count}",
        facts=(ready, constant(restarts)) if restarts else (ready,),
        stands_for=(f"*/{path['server'].partition('/')[2]}", *get_packet_patterns(path["address"])),
        acts=actor,
    )
    chosen_pod = dns_way.find_chosen_pod(path, servers)
    chosen = [chosen_pod] if chosen_pod else []
    others = [one for one in servers if one not in chosen]
    limit = min(MAX_SERVERS, int(w - 160) // 20)
    for index, pod in enumerate(sorted([*chosen, *others][:limit], key=lambda one: one["name"])):
        tone = "deep-dns" if pod in chosen else "line"
        picture.put(
            f"server/{pod['name']}",
            x + 92 + 20 * index,
            y + 5,
            18,
            18,
            draw_heptagon(9, 9, r=8, tone=tone, style="solid" if pod["ready"] else "outline"),
            kind="Pod",
            name=f"kube-system/{pod['name']}",
            label=f"Pod {pod['name']} on {pod['node']}"
            + ", which gets the query" * (pod in chosen),
        )
    dns_way.add_chosen_pod(
        picture, path, servers, (x + 10, y + POD_Y - dns_way.POD_HEIGHT / 2), w - 20
    )
    if data["shows_chain"]:
        _add_block(picture, data["chain"], x + 14, y + 63, w - 28)
    elif not is_absent and h > 100:
        _add_plugins(picture, data, x + 14, y + 66, w - 28)
        _add_records(picture, data, x + 10, y + 88, w - 20, h - 90)


def add_upstream(picture: Picture, path: QueryPath, x: float, y: float, w: float) -> None:
    reply, address = path["upstream_reply"], path["upstream"]
    is_acting = path["actor"] is not None and path["actor"]["value"] == OUTSIDE
    line = f"{address} · {reply['value']}" if reply else address
    line = line if measure_text(line, 12) <= w - 24 else address
    name = "Upstream DNS server" if w >= dns_way.SERVICE_WIDTH else "Upstream"
    picture.put(
        "upstream",
        x,
        y,
        w,
        46,
        draw_component(w, 46, name, "dns", lines=[line], active=is_acting),
        facts=(reply,) if reply else (),
        stands_for=(OUTSIDE, address, *get_packet_patterns(address)),
        acts=path["actor"] if is_acting else None,
    )


def _add_plugins(picture: Picture, data: Frame, x: float, y: float, w: float) -> None:
    """Name the plugins that have handled the query. A click on them opens the whole chain."""
    chain = data["chain"]
    if chain is None:
        return
    names, link = chain["summary"], "Show the plugins"
    link = link if measure_text(names + link, 12, True) < w else "Show"
    body = draw_rect(0, 0, w, 18, fill="tint-dns")
    body += draw_label(0, 13, names, w - measure_text(link, 12) - 8, size=12, bold=True)
    body += draw_label(w, 13, link, w, size=12, fill="deep-api", anchor="end")
    picture.put(
        "plugins",
        x,
        y,
        w,
        18,
        body,
        kind=LINK,
        name="chain",
        label=f"{names}: show each plugin and its line in the Corefile",
        facts=(chain["fact"],),
        still=draw_label(0, 13, names, w, size=12, bold=True),
    )


def _add_block(picture: Picture, chain: Chain, x: float, y: float, w: float) -> None:
    """Name the server block that the query's name has chosen."""
    number, text = chain["block"] or (0, "none")
    line = f"line {number}" if number else ""
    body = draw_label(0, 13, "Server block", 80, size=12, fill="muted")
    left = measure_text("Server block ", 12) + 2
    room = w - left - measure_text(line, 12) - 6
    body += draw_label(left, 13, text, room, size=12, mono=True, bold=True)
    body += draw_label(w, 13, line, w, size=12, fill="muted", anchor="end")
    label = f"Server block {text} {line}"
    picture.put("block", x, y, w, 18, body, label=label, facts=(chain["fact"],))


def _list_relevant(data: Frame, found: list[str]) -> list[str]:
    """List the Services that a name may mean. Most are known early, so their rows stay put."""
    if not data["asked"]:
        return []
    labels, own = data["name"].lower().split("."), data["pod"].partition("/")[0]
    named = [f"{namespace}/{name}" for name, namespace in pairwise(labels)]
    named += [f"{own}/{labels[-1]}"]
    if data["type"] == "PTR":
        address = ".".join(labels[3::-1])
        named = [key for key, value in data["records"].items() if value == address]
    exact = [key for key in named if key in data["records"]]
    keys = exact or find_namesakes(data["records"], data["name"])
    # With a search domain of its own or a rewrite, a pod can find any other Service.
    return keys if set(found) <= set(keys[:1]) else found


def _group_records(data: Frame) -> dict[str, list[Record]]:
    """Return the lines of the two namespaces that matter most, each with the likeliest first."""
    source = get_recorded(data["path"]).get("source") or {}
    marked = [source["service"]] if "service" in source else []
    relevant = _list_relevant(data, marked)
    # A namesake in another namespace explains the result, but CoreDNS never looks at it.
    if data["result"] and (source.get("missing") or data["result"] == "NXDOMAIN"):
        marked = marked or find_namesakes(data["records"], data["name"])
    own = data["pod"].partition("/")[0]
    groups: dict[str, list[Record]] = {}
    if data["asked"] and data["records"] and "." not in data["name"] and "endpoints" not in source:
        # A short name is looked for in the pod's namespace first, even if that has no Services.
        groups[own] = []
    for key in sorted(
        data["records"],
        key=lambda key: (key not in relevant, not key.startswith(f"{own}/"), "kube-" in key, key),
    ):
        namespace, _, name = key.partition("/")
        value, mark = data["records"][key], "match" if key in marked else ""
        if key == source.get("service") and "total" in source:
            value = f"{source['ready']} of {source['total']} ready"
        if data.get("is_asking"):
            # The address would give away the answer to the question beside the picture.
            value = "?"
        rows = groups.setdefault(namespace, [])
        rows.append((name, value, mark, ("Service", key)))
        if key == source.get("service") and source.get("endpoints"):
            # The endpoints take the place of the other Services, rather than push them down.
            rows += [
                (pod, address if is_ready else "not ready", "pod", ("Pod", f"{namespace}/{pod}"))
                for pod, address, is_ready in source["endpoints"]
            ]
            break
    shown = list(groups)[:2]
    if (missing := _find_missing(data)[0]) and missing not in shown:
        shown[1:] = [missing]
    if shown[1:] and (
        missing == shown[1] or any(key.startswith(f"{shown[1]}/") for key in relevant)
    ):
        del groups[shown[0]][SHARED_ROWS:]
    return {namespace: groups.get(namespace, []) for namespace in shown}


def _find_missing(data: Frame) -> tuple[str, Record | None]:
    """Return the namespace in which CoreDNS has looked for a Service in vain, and a line for it."""
    source = get_recorded(data["path"]).get("source") or {}
    if source.get("missing") != "service" or not find_namesakes([source["name"]], data["name"]):
        return "", None
    namespace, _, name = source["name"].partition("/")
    return namespace, (f"no {name} here", "", "missing", ("", ""))


def _add_records(picture: Picture, data: Frame, x: float, y: float, w: float, h: float) -> None:
    """Draw the records of the two most relevant namespaces, and count the other Services."""
    if data["is_unsynced"] and not data["records"]:
        picture.add("records/none", x, y, draw_label(4, 14, "It has no records.", w, fill="muted"))
        return
    groups = _group_records(data)
    searched, missing = _find_missing(data)
    facts: tuple[Fact, ...] = tuple(data["path"]["recorded"].values())
    if picture.width < STACK_BELOW:
        marked = [row for rows in groups.values() for row in rows if row[2] or not data["asked"]]
        if first := missing or next(iter(marked), None):
            _add_record(picture, first, x, y - 1, w, facts)
        return
    source = get_recorded(data["path"]).get("source") or {}
    read = (source.get("service") or source.get("name", "")).partition("/")[0]
    bottom, shown = y + h - 18, 0
    for index, (namespace, rows) in enumerate(groups.items()):
        capacity = max(int((bottom - y - 28) // LINE), index == 0)
        if not capacity:
            break
        rows = rows[:capacity]
        height = 28 + LINE * len(rows)
        # What is missing appears next to the heading, so that no row has to move.
        note = missing if namespace == searched else None
        free = w - 18 - min(measure_text(namespace, 13, True), w / 3)
        taken = min(measure_text(note[0], 13) + 24, free) if note else 0
        ink = "deep-ok" if data["step"] == "record" and namespace == read else "ink"
        body = draw_rect(0, 0, w, height, radius=8, fill="paper")
        body += draw_label(10, 18, namespace, w - 16 - taken, bold=True, fill=ink)
        picture.put(f"namespace/{namespace}", x, y, w, height, body, layer=GROUND)
        if note:
            _add_record(picture, note, x + w - 4 - taken, y + 4, taken, facts)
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
    # The background makes the whole row respond to a click.
    body = draw_rect(0, 0, w, LINE - 1, fill="paper")
    if is_match:
        body = draw_card(0, 0, w, LINE - 1, tone="api", active=True, radius=5)
    taken = min(measure_text(value, 12), w / 2)
    room, ink = w - inset - taken - 14, "deep-alarm" if mark == "missing" else "ink"
    short = shorten_name(name, room, 13) if mark == "pod" else name
    body += draw_label(inset, 14, short, room, bold=is_match, fill=ink)
    body += draw_label(w - 8, 14, value, taken, size=12, fill="muted", anchor="end")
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
