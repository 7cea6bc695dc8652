"""Draw etcd's members in a ring, with the links between them and their logs.

The arc around a member shows the time left on its timer. Messages curve through the center of the
ring, where there is room for a label, and a dropped message ends there. The logs have one column
per index. An entry is filled if the member knows that it is committed, and dashed otherwise.
"""

from __future__ import annotations

from itertools import pairwise
from math import cos, hypot, pi, sin
from typing import Any

from kubelab.views.core.fonts import clip_text, measure_text, wrap_text
from kubelab.views.core.messages import Message, add_message, measure_label
from kubelab.views.core.palette import get_actor, get_label
from kubelab.views.core.picture import (
    GROUND,
    HEIGHT,
    ROW_HEIGHT,
    STACK_BELOW,
    Picture,
    Piece,
    draw_line,
    draw_path,
    draw_rect,
    draw_text,
    format_number,
    translate_markup,
)
from kubelab.views.core.shapes import draw_chip, draw_cross, measure_chip

Place = tuple[float, float]
# The minimum width for drawing the logs next to the ring, and the width of the ring.
BESIDE, RING = STACK_BELOW, 400.0
MAX_HEIGHT = HEIGHT - ROW_HEIGHT
# The radius of a member, the radius of its timer, and the height of its caption.
SIZE, TIMER, CAPTION = 38.0, 43.0, 18.0
# The height of a log's row, the width of its name, and the preferred maximum width of an entry.
ROW, NAME, WIDEST = 44.0, 58.0, 84.0


# The minimum number of entries to show.
MIN_ENTRIES = 3


def draw(data: dict[str, Any], width: float) -> Picture:
    picture = Picture(height=0, width=width)
    room = min(width, RING)
    places = _place_members(data["members"], room)
    _draw_links(picture, data, places)
    message = data["message"]
    for name in _list_clients(data):
        places[name] = _draw_client(picture, name, name in (message["from"], message["at"]))
    for member in data["members"]:
        _draw_member(picture, data, member, places[member["name"]])
    if message and not data.get("still"):
        _draw_messages(picture, message, places, room)
    if "playing_ns" in data:
        _draw_flights(picture, data, places)
    if width >= BESIDE:
        left, top = RING + 36, 0.0
    else:
        left, top = 0.0, picture.height + 16
    top = _draw_quorum(picture, data, (left, top, width - left))
    _draw_logs(picture, data, (left, top + 14, width - left))
    return picture


def _place_members(members: list[dict[str, Any]], room: float) -> dict[str, Place]:
    """Return the center of each member."""
    count = len(members)
    if count == 1:
        return {members[0]["name"]: (room / 2 + 60, 78)}
    lowest = max(sin(2 * pi * at / count - pi / 2) for at in range(count))
    tallest = (MAX_HEIGHT - 2 * (TIMER + CAPTION) - 5) / (1 + lowest)
    radius = min((room - 2 * TIMER - 8) / 2 / 0.96, tallest, 156)
    middle = room / 2, radius + TIMER + CAPTION + 4
    return {
        member["name"]: (
            middle[0] + radius * cos(2 * pi * at / count - pi / 2),
            middle[1] + radius * sin(2 * pi * at / count - pi / 2),
        )
        for at, member in enumerate(members)
    }


def _get_ring_center(places: dict[str, Place], members: list[str]) -> Place:
    """Return the center of the ring."""
    centers = [places[name] for name in members]
    return sum(x for x, _ in centers) / len(centers), sum(y for _, y in centers) / len(centers)


def _draw_links(picture: Picture, data: dict[str, Any], places: dict[str, Place]) -> None:
    """Draw the links between members, dashed if they lose messages and crossed if they are cut."""
    names = [member["name"] for member in data["members"]]
    body = ""
    for at, a in enumerate(names):
        for b in names[at + 1 :]:
            (x1, y1), (x2, y2) = places[a], places[b]
            is_cut = [a, b] in data["cut"]
            is_faulty = is_cut or any(sorted(link) == [a, b] for link in data.get("lossy", ()))
            body += draw_line(
                x1,
                y1,
                x2,
                y2,
                stroke="alarm" if is_faulty else "rule",
                width=1 if is_faulty else 1.5,
                dash="2 6" if is_faulty else "",
            )
            if is_cut:
                body += draw_cross((x1 + x2) / 2, (y1 + y2) / 2)
                picture.shapes["stop"] = None
    if body:
        picture.add("links", 0, 0, body, layer=GROUND)


def _draw_member(
    picture: Picture, data: dict[str, Any], member: dict[str, Any], place: Place
) -> None:
    x, y = place
    role = member["role"]
    message = data["message"] or {}
    acts = member["name"] == (message.get("from") or message.get("at"))
    here = acts or member["name"] == message.get("to")
    is_leader, stopped = role == "leader", role == "stopped"
    body = draw_rect(
        -SIZE,
        -SIZE,
        2 * SIZE,
        2 * SIZE,
        radius=SIZE,
        stroke="alarm" if stopped else "ink",
        fill="etcd" if is_leader else "tint-etcd" if acts else "paper",
        width=3 if is_leader or stopped else 1.5,
        dash="5 3" if stopped else "",
    )
    if is_leader:
        # The second ring identifies the leader without relying on color.
        body += draw_rect(4 - SIZE, 4 - SIZE, 2 * SIZE - 8, 2 * SIZE - 8, radius=SIZE, stroke="ink")
    if not stopped:
        body += draw_path(_build_arc_path(TIMER, 1), stroke="rule", width=3)
        if member["share"]:
            body += draw_path(_build_arc_path(TIMER, member["share"]), stroke="ink", width=4)
            picture.shapes["timer"] = None
    ink = "on-etcd" if is_leader else "muted" if stopped else "ink"
    body += draw_text(
        0,
        -5,
        clip_text(member["name"], 2 * SIZE - 8, 13, True),
        size=13,
        anchor="middle",
        bold=True,
        fill=ink,
    )
    body += draw_text(0, 13, f"term {member['term']}", size=12, anchor="middle", fill=ink)
    # The caption goes outside the ring: above members in the upper half, and below the rest.
    middle = _get_ring_center(
        _place_members(data["members"], min(picture.width, RING)),
        [row["name"] for row in data["members"]],
    )[1]
    above = len(data["members"]) > 1 and y < middle + SIZE
    outside = -TIMER - 7 if above else TIMER + 15
    crowded = len(data["members"]) > 5 and picture.width < RING
    caption = role if crowded else _format_role(data, member)
    w = measure_text(caption, 12, is_leader) + 6
    shift = min(max(x, w / 2), min(picture.width, RING) - w / 2) - x
    body += draw_rect(shift - w / 2, outside - 12, w, 16, fill="paper", radius=3)
    body += draw_text(shift, outside, caption, size=12, anchor="middle", bold=is_leader)
    body += translate_markup(SIZE * 0.75, -SIZE * 0.75, draw_cross(0, 0, 6)) if stopped else ""
    picture.put(
        f"member/{member['name']}",
        x - TIMER,
        y - TIMER,
        2 * TIMER,
        2 * TIMER + (0 if above else CAPTION),
        translate_markup(TIMER, TIMER, body),
        kind="component",
        name=member["name"],
        state="stopped" if stopped else "ready" if is_leader else "working",
        ring=here,
        stands_for=(member["name"],),
        facts=(*member["facts"], *data["facts"][2:] * role.endswith("candidate")),
        actor="etcd",
        event=message.get("event") if here else None,
        label=f"{member['name']}, {role}, term {member['term']}, timer {member['left_ms']} ms",
    )


def _format_role(data: dict[str, Any], member: dict[str, Any]) -> str:
    """Return a member's caption, such as `candidate · 2 of 3 votes` or `follower · 812 ms`."""
    role = str(member["role"])
    if role.endswith("candidate"):
        return f"{role} · {len(member['votes'])} of {data['quorum']} votes"
    if member["learner"]:
        return "learner"
    if "fsync_ms" in member:
        return f"{role} · fsync {member['fsync_ms']:g} ms"
    return f"{role} · {member['left_ms']} ms" if member["timer"] == "election" else role


def _build_arc_path(r: float, share: float) -> str:
    """Return the path of an arc that starts at the top and runs clockwise."""
    if share >= 0.999:
        return (
            f"M{format_number(-r)} 0A{format_number(r)} {format_number(r)} 0 1 1 "
            f"{format_number(r)} 0"
            f"A{format_number(r)} {format_number(r)} 0 1 1 {format_number(-r)} 0Z"
        )
    turn = 2 * pi * share - pi / 2
    far = 1 if share > 0.5 else 0
    end = f"{format_number(r * cos(turn))} {format_number(r * sin(turn))}"
    return f"M0 {format_number(-r)}A{format_number(r)} {format_number(r)} 0 {far} 1 {end}"


def _list_clients(data: dict[str, Any]) -> list[str]:
    """Return the participants of the step that are not members."""
    message = data["message"]
    members = [member["name"] for member in data["members"]]
    ends = (message["from"], message["to"], message["at"]) if message else ()
    return [name for name in dict.fromkeys(ends) if name not in (*members, "", "faults")]


def _draw_client(picture: Picture, name: str, acts: bool) -> Place:
    """Draw an etcd client in the top left corner, and return its center."""
    label = clip_text(get_label(name.partition("/")[0]), 90, 12, True)
    w = measure_chip(label, 12)
    body = draw_chip(label, get_actor(name), acts=acts, h=28, size=12)
    picture.put(
        "client",
        0,
        0,
        w,
        28,
        body,
        kind="component",
        name=name,
        actor=get_actor(name),
        ring=acts,
        stands_for=(name,),
        label=label,
    )
    return w / 2, 14


def _draw_flights(picture: Picture, data: dict[str, Any], places: dict[str, Place]) -> None:
    """Draw each message in flight as a dot on its link. A reply is hollow."""
    kinds: dict[str, None] = {}
    for at, flight in enumerate(data["flights"]):
        source, target = places[flight["source"]], places[flight["target"]]
        (x1, y1), (x2, y2) = (
            _get_edge_point(source, target, None),
            _get_edge_point(target, source, None),
        )
        share = max(1 - (flight["arrival_ns"] - data["playing_ns"]) / flight["latency_ns"], 0)
        dx, dy, is_reply = (x2 - x1) * share, (y2 - y1) * share, flight["verb"].endswith("_result")
        body = draw_line(-dx, -dy, 0, 0, stroke="deep-etcd", width=2.5)
        body += draw_rect(
            -6, -6, 12, 12, radius=6, fill="paper" if is_reply else "etcd", stroke="ink"
        )
        picture.add(f"flight/{at}", x1 + dx, y1 + dy, body)
        kinds[f"○ {flight['text']} reply" if is_reply else f"● {flight['text']}"] = None
    for at, words in enumerate(kinds):
        picture.add(f"flights/{at}", 0, 32 + 15 * at, draw_text(0, 0, words, size=11))


def _draw_messages(
    picture: Picture, message: dict[str, Any], places: dict[str, Place], room: float
) -> None:
    """Draw the step's message, followed by any resulting message that the network dropped."""
    sent = Message(
        message["from"],
        message["to"],
        message["text"],
        message["actor"],
        sub=message["sub"],
        stop=message["lost"],
        event=message["event"],
        sender=message["sender"],
        receiver=message["receiver"],
        facts=tuple(message["facts"]),
    )
    beats = [sent] if sent.source in places and sent.target in places else []
    lost = message["dropped"]
    if lost is not None:
        count = f" × {len(lost['to'])}" if len(lost["to"]) > 1 else ""
        beats.append(
            Message(
                lost["from"],
                lost["to"][0],
                lost["text"] + count,
                "etcd",
                sub="dropped" if count else f"to {lost['to'][0]}: dropped",
                stop=True,
                sender=lost["sender"],
                receiver=lost["receiver"],
                facts=(lost["count"],),
                event=message["event"],
            )
        )
    for beat, each in enumerate(beats, 1):
        _draw_message(picture, each, places, room, (beat, beat == len(beats)))


def _draw_message(
    picture: Picture, sent: Message, places: dict[str, Place], room: float, when: tuple[int, bool]
) -> None:
    """Draw a message as a curve through the center of the ring."""
    start, end = places[sent.source], places[sent.target]
    members = [name for name in places if picture.piece(f"member/{name}")]
    if len(members) > 1:
        mx, my = _get_ring_center(places, members)
    else:
        mx, my = (start[0] + end[0]) / 2 - 8, (start[1] + end[1]) / 2
    client = picture.piece("client")
    w, _ = measure_label(sent)
    mx = min(max(mx, w / 2 + 2), room - w / 2 - 2)
    x1, y1 = _get_edge_point(start, (mx, my), None if sent.source in members else client)
    x2, y2 = _get_edge_point(end, (mx, my), None if sent.target in members else client)
    # The curve has two halves that meet at (mx, my), so that a dropped message can end there.
    sx, sy = (x2 - x1) / 4, (y2 - y1) / 4
    n = format_number
    d = f"M{n(x1)} {n(y1)}Q{n(mx - sx)} {n(my - sy)} {n(mx)} {n(my)}"
    rest, tip = 0.0, ""
    if not sent.stop:
        bend = mx + sx, my + sy
        d += f"Q{n(bend[0])} {n(bend[1])} {n(x2)} {n(y2)}"
        rest = _estimate_curve_length((mx, my), bend, (x2, y2))
        tip = _draw_arrowhead(bend, (x2, y2), sent.actor)
    picture.shapes["stop" if sent.stop else "send"] = None
    beat, last = when
    source, target = (
        f"member/{name}" if name in members else "client" for name in (sent.source, sent.target)
    )
    add_message(
        picture,
        sent,
        d,
        tip,
        (mx, my),
        key=f"message/{beat}",
        rest=rest,
        beat=beat,
        passing=not last,
        ends=(source, target),
        dropped=sent.stop,
    )


def _get_edge_point(place: Place, towards: Place, chip_: Piece | None) -> Place:
    """Return the point where a line leaves a member's circle or a client's rectangle."""
    (x, y), (tx, ty) = place, towards
    far = max(hypot(tx - x, ty - y), 1)
    ux, uy = (tx - x) / far, (ty - y) / far
    away = TIMER
    if chip_ is not None:
        away = min(chip_.w / 2 / max(abs(ux), 0.01), chip_.h / 2 / max(abs(uy), 0.01))
    return x + ux * (away + 3), y + uy * (away + 3)


def _estimate_curve_length(start: Place, bend: Place, end: Place) -> float:
    """Approximate the length of a quadratic Bézier curve."""
    points = [
        tuple(
            (1 - t) ** 2 * a + 2 * t * (1 - t) * b + t * t * c
            for a, b, c in zip(start, bend, end, strict=True)
        )
        for t in (at / 16 for at in range(17))
    ]
    return sum(hypot(x2 - x1, y2 - y1) for (x1, y1), (x2, y2) in pairwise(points))


def _draw_arrowhead(before: Place, end: Place, tone: str) -> str:
    """Draw an arrowhead that points from `before` to `end`."""
    (bx, by), (x, y) = before, end
    far = max(hypot(x - bx, y - by), 1)
    ux, uy = (x - bx) / far, (y - by) / far
    corners = [
        (x, y),
        (x - 9 * ux - 5 * uy, y - 9 * uy + 5 * ux),
        (x - 9 * ux + 5 * uy, y - 9 * uy - 5 * ux),
    ]
    d = "L".join(f"{format_number(a)} {format_number(b)}" for a, b in corners)
    return f'<g class="tip">{draw_path(f"M{d}Z", fill=tone, stroke="ink", width=1)}</g>'


def _draw_quorum(
    picture: Picture, data: dict[str, Any], place: tuple[float, float, float]
) -> float:
    """Draw the number of connected members against the quorum, and return the bottom edge."""
    x, y, room = place
    has_quorum, voters = data["able"], data["voters"]
    caption = f"{data['together']} of {voters} members connected; quorum is "
    caption += str(data["quorum"])
    if voters == 1 and has_quorum:
        caption = "A single member forms a quorum by itself."
    if not has_quorum:
        caption += ", so nothing can be committed"
    body, top = "", 16.0
    for words in wrap_text(caption, room, 14, True):
        body += draw_text(0, top, words, size=14, bold=True)
        top += 20
    for at in range(voters):
        body += draw_rect(
            34 * at,
            top - 6,
            30,
            14,
            stroke="ink" if has_quorum else "alarm",
            radius=3,
            fill="etcd" if at < data["together"] else "paper",
            width=1.5 if has_quorum else 3,
        )
    mark = 34 * data["quorum"] - 2
    body += draw_line(mark, top - 11, mark, top + 13, stroke="ink", width=3)
    h = top + 16
    picture.put(
        "quorum",
        x,
        y,
        room,
        h,
        body,
        kind="quorum",
        name="quorum",
        facts=tuple(data["facts"]),
        state="ready" if has_quorum else "failed",
        label=caption,
    )
    for group in data["groups"]:
        caption = clip_text(f"partition: {', '.join(group)}", room, 12)
        picture.put(f"group/{group[0]}", x, y + h, room, 18, draw_text(0, 13, caption, size=12))
        h += 18
    return y + h


def _draw_logs(picture: Picture, data: dict[str, Any], place: tuple[float, float, float]) -> None:
    """Draw the latest entries of each log, with the index above each column."""
    left, top, room = place
    members = data["members"]
    last = max((m["last"] for m in members), default=0)
    if not last:
        return
    most = max(len(member["entries"]) for member in members)
    spelled = [
        measure_text(row["said"], 12, True) for one in members for row in one["entries"][-5:]
    ]
    whole = min(max(max(spelled, default=0) + 14, 62), (room - NAME) / min(MIN_ENTRIES, most))
    fit = max(min(int((room - NAME) / whole), most), 1)
    cell = min((room - NAME) / fit, max(WIDEST, whole))
    first = max(last - fit + 1, 1)
    head = draw_text(0, 14, "Logs", size=13, bold=True)
    x = NAME
    for committed, caption in ((True, "committed"), (False, "not committed yet")):
        head += draw_rect(x, 3, 16, 12, radius=3, **_get_entry_style(committed))
        head += draw_text(x + 21, 14, caption, size=12, fill="muted")
        x += 21 + measure_text(caption, 12) + 14
    for index in range(first, last + 1):
        head += draw_text(
            NAME + cell * (index - first + 0.5) - 2,
            36,
            str(index),
            size=12,
            fill="muted",
            anchor="middle",
        )
    indexes = {row["index"]: row["facts"][0] for one in members for row in one["entries"]}
    facts = tuple(fact for index, fact in indexes.items() if index >= first)
    picture.put("logs", left, top, room, 40, head, facts=facts)
    top += 42
    pitch = max(min(ROW, (MAX_HEIGHT - top) / len(members)), 18) if left else ROW
    for member in members:
        _draw_log(picture, data, member, (left, top, room), (first, cell), pitch)
        top += pitch


def _get_entry_style(committed: bool) -> dict[str, Any]:
    return {
        "fill": "fill" if committed else "paper",
        "stroke": "ink",
        "dash": "" if committed else "4 3",
        "width": 1.5 if not committed else 1,
    }


def _draw_log(
    picture: Picture,
    data: dict[str, Any],
    member: dict[str, Any],
    place: tuple[float, float, float],
    columns: tuple[int, float],
    pitch: float,
) -> None:
    """Draw a member's log, with each entry's operation and term."""
    (left, top, room), (first, cell) = place, columns
    is_leader = member["name"] == data["leader"]
    body = draw_text(
        0,
        pitch / 2 + 3,
        clip_text(member["name"], NAME - 6, 13, is_leader),
        size=13,
        bold=is_leader,
    )
    for entry in member["entries"]:
        if entry["index"] < first:
            continue
        x = NAME + cell * (entry["index"] - first)
        new = entry["index"] in data["new"].get(member["name"], ())
        style: dict[str, Any] = _get_entry_style(entry["committed"]) | ({"width": 3} if new else {})
        body += draw_rect(x, 1, cell - 4, pitch - 4, radius=4, **style)
        middle = x + cell / 2 - 2
        caption = clip_text(entry["said"], cell - 10, 12, new)
        if pitch >= 33:
            term = f"term {entry['term']}"
            body += draw_text(middle, pitch / 2 - 3, caption, size=12, anchor="middle", bold=new)
            body += draw_text(middle, pitch / 2 + 10, term, size=11, anchor="middle", fill="muted")
        else:
            caption = clip_text(f"t{entry['term']} {entry['said']}", cell - 10, 11, new)
            body += draw_text(middle, pitch / 2 + 3, caption, size=11, anchor="middle", bold=new)
    picture.put(
        f"log/{member['name']}",
        left,
        top,
        room,
        pitch - 2,
        body,
        kind="log",
        facts=tuple(row["facts"][1] for row in member["entries"] if row["index"] >= first),
        name=member["name"],
        state="stopped" if member["role"] == "stopped" else "ready",
        label=f"Log of {member['name']}: last entry {member['last']}, committed up to "
        f"{member['commit']}",
    )
