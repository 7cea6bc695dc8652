"""Draw CoreDNS during a lookup: its pods, its plugins, its records and its upstream server."""

from __future__ import annotations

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
from kubelab.views.core.drawing.picture import GROUND, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.frames.words import plural
from kubelab.views.request_view import dns_way
from kubelab.views.request_view.hops import (
    OUTSIDE,
    get_packet_patterns,
)
from kubelab.views.request_view.query_path import QueryPath, get_recorded
from kubelab.views.request_view.records import find_namesakes

# The distance from the top of CoreDNS's card to the middle of its pod, and a record's height.
POD_Y, LINE = 44, 20
MAX_SERVERS = 4
Frame = dict[str, Any]
# A line among the records: its name, its value, how it is marked, and the object that it selects.
Record = tuple[str, str, str, tuple[str, str]]


def add_coredns(picture: Picture, data: Frame, x: float, y: float, w: float, h: float) -> None:
    path, servers = data["path"], data["servers"]
    ready = compute("count", *(one["fact"] for one in servers if one["ready"]))
    is_absent = not (path["server"] or ready["value"])
    is_down = is_absent and not data.get("is_starting")
    actor = path["actor"] if path["actor"] and path["actor"]["value"] == path["server"] else None
    body = draw_card(
        0, 0, w, h, tone="dns" * bool(path["server"]), active=bool(actor), failed=is_down, radius=10
    )
    ink = "deep-alarm" if is_down else "deep-dns" if path["server"] else "ink"
    body += draw_label(14, 19, "CoreDNS", 80, size=14, bold=True, fill=ink)
    count = f"{ready['value']} ready"
    body += draw_label(w - 12, 19, count, 70, size=12, fill="muted", anchor="end")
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
        facts=(ready,),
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
    if not is_absent and h > 100:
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
    """Draw the chain of plugins, in which the one that handled the query is bold."""
    recorded = get_recorded(data["path"])
    # The user's DNS server takes the place of the kubernetes plugin.
    own = recorded.get("stand_in") or recorded.get("plugin") or "kubernetes"
    chain = [
        one for one in ("cache", own, "forward") if one not in recorded.get("unused_plugins", ())
    ]
    last = "forward" if "forwarded" in recorded else own if "plugin" in recorded else ""
    # For an alias, only the name that it points to was in the cache.
    if "cached" in recorded and "external_name" not in recorded.get("source", ()):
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
    if picture.width < STACK_BELOW:
        for row in [row for _, rows in groups for row in rows if row[2] or not data["asked"]][:1]:
            _add_record(picture, row, x, y - 1, w, facts)
        return
    bottom, shown = y + h - 18, 0
    for index, (namespace, rows) in enumerate(groups):
        # The second namespace needs room only if the name was found there.
        is_needed = index == 0 and groups[1:] and groups[1][1][0][2] == "match"
        rows = rows[: max(int((bottom - y - 28 - 56 * bool(is_needed)) // LINE), index == 0)]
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
