"""Draw the stages of a pod's lifecycle and the messages that the kubelet sends and receives.

The pod appears above its current stage. If it is blocked, the reason appears below that stage. The
rest of the picture shows the API server, the container runtime, the kubelet, and the containers
with their probes.
"""

from __future__ import annotations

from itertools import groupby
from typing import Any

from kubelab.views.core import diagram
from kubelab.views.core.arguments import format_missing_pod
from kubelab.views.core.evidence import compute, count_rest
from kubelab.views.core.fonts import clip_text, measure_text, shorten_name, wrap_text
from kubelab.views.core.messages import Message, add_messages
from kubelab.views.core.picture import (
    GROUND,
    HEIGHT,
    ROW_HEIGHT,
    STACK_BELOW,
    Picture,
    draw_path,
    draw_rect,
    draw_text,
    translate_markup,
)
from kubelab.views.core.shapes import draw_chip, draw_cross, draw_pod, measure_chip
from kubelab.views.kubelet_view.life import to_cri_name

NARROW, TIGHT = STACK_BELOW, 1000
# The vertical room for an arrow, and the maximum numbers of containers and CRI calls.
GAP, MAX_CONTAINERS, MAX_CALLS = 54.0, 6, 4
MAX_HEIGHT = HEIGHT - ROW_HEIGHT
# The pod's symbol for each state of its current stage.
POD_SYMBOLS = {"ready": "working", "working": "working", "waiting": "waiting", "failed": "failed"}
RESTORED = "The stages that are marked as earlier come from the pod's stored status."


def is_restored(data: dict[str, Any]) -> bool:
    """Check whether the pod reached its node before the events that the view can show."""
    return bool(data["node"]) and not data["stations"][0]["event"]


def draw(data: dict[str, Any], width: float) -> Picture:
    picture = Picture(height=0, width=width)
    if not data["node"]:
        for at, line in enumerate(wrap_text(explain_missing_pod(data), width, 15)):
            picture.put(f"hint/{at}", 0, 22 * at, width, 22, draw_text(0, 18, line, size=15))
        return picture
    top = _draw_stages(picture, data) + 4
    top = _draw_components(picture, data, top)
    if width >= NARROW and len(data["containers"]) <= 2:
        split = width * 0.56
        _draw_containers(picture, data, top, split)
        _draw_calls(picture, data, split + 16, top + 40)
    else:
        _draw_calls(picture, data, 0, _draw_containers(picture, data, top, width) + 8)
    if data["sends"] and not data.get("still"):
        add_messages(picture, [[Message(**row) for row in beat] for beat in data["sends"]])
        picture.shapes["send"] = None
    return picture


def explain_missing_pod(data: dict[str, Any]) -> str:
    """Explain why there is nothing to show for a pod, and what to do next."""
    if not data["exists"]:
        remedy = "Apply it unless a controller will create it, or choose All pods"
        return format_missing_pod(data["pod"], data["alike"], remedy)
    if data["bound"]:
        return f"Pod {data['pod']} is bound to {data['bound']}, whose kubelet has not seen it yet."
    if data.get("unschedulable"):
        return (
            f"No kubelet has pod {data['pod']}, because no node fits it ({data['unschedulable']})."
        )
    return f"Pod {data['pod']} is not bound to a node yet. {data.get('obstacle', 'Press Step.')}"


def _draw_stages(picture: Picture, data: dict[str, Any]) -> float:
    """Draw the row of stages with the pod above its current one, and return the bottom edge."""
    rows, width = data["stations"], picture.width
    narrow = width < NARROW
    gap = 4.0 if narrow else 8.0
    w = (width - gap * (len(rows) - 1)) / len(rows)
    h = 16.0 if narrow else 38.0
    at = next((n for n, row in enumerate(rows) if row["name"] == data["station"]), 0)
    for number, row in enumerate(rows):
        is_current, failed = number == at, row["state"] == "failed"
        body = draw_rect(
            0,
            0,
            w,
            h,
            radius=6,
            fill="soft" if row["state"] == "ready" else "paper",
            stroke="alarm"
            if failed
            else "ink"
            if is_current
            else "edge"
            if row["event"] or row["state"] == "ready"
            else "rule",
            width=3 if failed or is_current else 1,
            dash="" if row["state"] == "ready" or is_current else "4 3",
        )
        if not narrow:
            body += _draw_stage_name(row, w, is_current)
        picture.put(
            f"station/{row['name']}",
            (w + gap) * number,
            38,
            w,
            h,
            body,
            kind="station",
            name=row["name"],
            state=row["state"],
            actor="kubelet" if is_current else "",
            ring=is_current,
            event=row["event"] or None,
            label=f"{row['name']}: {row['note'] or row['state']}",
        )
    x = (w + gap) * at + w / 2
    state = data["real_state"] or _choose_symbol(data, rows[at]["state"])
    picture.put(
        "pod",
        x - 16,
        4,
        32,
        32,
        translate_markup(16, 16, draw_pod(state, 15, data["tone"])),
        f"pod-{state}",
        kind="Pod",
        name=data["pod"],
        state=state,
        glides=True,
        label=f"Pod {data['pod']}",
    )
    _draw_pod_summary(picture, data, x)
    top = 38 + h
    caption = ([data["station"]] if narrow else []) + [data["waits"]] * bool(data["waits"])
    if data["outage"]:
        caption = [data["outage"]]
    elif is_restored(data) and not data["waits"]:
        caption.append(RESTORED)
    lines = wrap_text(": ".join(caption), width - 24, 12, True)
    limit = 8 if narrow else 2
    if len(lines) > limit:
        lines[limit - 1 :] = [clip_text(" ".join(lines[limit - 1 :]), width - 24, 12, True)]
    # Start the reason below its stage, or further left if it would not fit.
    longest = max((measure_text(line, 12, True) for line in lines), default=0) + 24
    x = max(min((w + gap) * at, width - longest), 0)
    for number, line in enumerate(lines):
        mark = draw_cross(8, 13, 4) if data["waits"] and not number else ""
        body = mark + draw_text(20 if data["waits"] else 0, 17, line, size=12, bold=True)
        picture.put(f"waits/{number}", x, top, width - x, 20, body, facts=tuple(data["wait_facts"]))
        top += 16
    # Room for two lines is always reserved, so that the components below keep their positions.
    return top + 6 if narrow else 38 + h + 36


def _draw_stage_name(row: dict[str, Any], w: float, is_current: bool) -> str:
    """Draw a stage's name, with a note if the stage was skipped."""
    lines = wrap_text(row["name"], w - 6, 12, is_current)[:2]
    lines = [lines[0].rstrip(","), row["note"]] if row["note"] else lines
    ink = "ink" if row["event"] or is_current else "muted"
    out = ""
    for at, caption in enumerate(lines):
        y = 24 if len(lines) == 1 else 17 + 15 * at
        out += draw_text(
            w / 2,
            y,
            clip_text(caption, w - 4, 12, is_current),
            size=12,
            bold=is_current,
            anchor="middle",
            fill="muted" if row["note"] and at else ink,
        )
    return out


def _choose_symbol(data: dict[str, Any], station: str) -> str:
    if data["station"] == "gone":
        return "stopped"
    if data["station"] == "stopping":
        return {"Failed": "failed", "Succeeded": "stopped"}.get(data["phase"], "leaving")
    sign = "ready" if data["station"] == "ready" else POD_SYMBOLS.get(station, "working")
    running = any(row["state"] == "ready" for row in data["containers"])
    return "made" if sign in ("working", "waiting") and not running else sign


def _draw_pod_summary(picture: Picture, data: dict[str, Any], x: float) -> None:
    """Draw the pod's name, phase and IP address on the side of its symbol that has more room."""
    name = data["pod"].rpartition("/")[2]
    phase = data["phase"] if data["real_state"] in ("", "unreported") else "not running"
    facts = " · ".join(word for word in (phase, data["address"]) if word)
    right = x < picture.width / 2
    room = (picture.width - x if right else x) - 24
    short = shorten_name(name, room, 14, True)
    side = "start" if right else "end"
    at = 0 if right else room
    body = draw_text(at, 14, clip_text(short, room, 14, True), size=14, bold=True, anchor=side)
    body += draw_text(at, 31, clip_text(facts, room, 12), size=12, fill="muted", anchor=side)
    picture.put("facts", x + 24 if right else 0, 2, room, 34, body, glides=True)


def _draw_components(picture: Picture, data: dict[str, Any], top: float) -> float:
    """Draw the API server, the runtime and the kubelet, and return the bottom edge."""
    width, acts = picture.width, {row["source"] for beat in data["sends"] for row in beat}
    size = 12.0
    runtime = data["flavour"] or "runtime"
    for key, name, actor, part, component in (
        ("api", "API server", "api", 0.25, data["server"]),
        ("runtime", runtime, "kubelet", 0.75, f"runtime/{data['node']}"),
    ):
        w = measure_chip(name, size)
        stopped = component in data["stopped"]
        body = draw_chip(name, actor, acts=key in acts, stopped=stopped, h=24, size=size)
        picture.put(
            key,
            width * part - w / 2,
            top,
            w,
            24,
            body,
            "component",
            stands_for=("apiserver-*" if key == "api" else component,),
            kind="component",
            name=component,
            state="stopped" if stopped else "",
            label=name,
        )
    y = top + 24 + GAP
    lit = "kubelet" in acts
    name = f"{data.get('stand_in', 'kubelet')} on {data['node']}"
    stopped = f"kubelet/{data['node']}" in data["stopped"]
    body = diagram.draw_component(
        width - 4 * stopped, 24, name, "kubelet", active=lit, stopped=stopped
    )
    picture.put(
        "kubelet",
        0,
        y,
        width,
        24,
        body,
        stands_for=(f"kubelet/{data['node']}",),
        kind="component",
        name=f"kubelet/{data['node']}",
        state="stopped" if stopped else "",
        label=name,
    )
    return y + 24


def _draw_containers(picture: Picture, data: dict[str, Any], top: float, width: float) -> float:
    rows, narrow = data["containers"], picture.width < NARROW
    if not rows:
        return top
    top += 40
    across = 1 if narrow else min(len(rows), MAX_CONTAINERS)
    w = (width - 12 * (across - 1)) / across
    h = 64.0 + 17 * max(len(row["ticks"]) for row in rows)
    for at, row in enumerate(rows[:MAX_CONTAINERS]):
        failed, on = row["state"] == "failed", row["state"] == "ready"
        body = draw_rect(
            0,
            0,
            w,
            h,
            radius=6,
            fill="paper",
            stroke="alarm" if failed else "edge",
            width=3 if failed else 1.5,
            dash="4 3" if row["state"] in ("waiting", "working") else "",
        )
        body += draw_rect(
            12,
            12,
            14,
            14,
            radius=2,
            fill="ink" if on else "paper",
            stroke="ink",
            dash="" if on else "3 2",
        )
        restarts = f"{row['restarts']} restart{'s' if row['restarts'] != 1 else ''}"
        image = row["image"]
        if w < 190:
            # A narrow card shows the number of restarts instead of the image.
            restarts, image = "", restarts if row["restarts"] else image
        room = w - 46 - measure_text(restarts, 12)
        body += draw_text(34, 24, clip_text(row["name"], room, 12, True), size=12, bold=True)
        body += draw_text(
            w - 10,
            24,
            restarts,
            size=12,
            anchor="end",
            bold=bool(row["restarts"]),
            fill="ink" if row["restarts"] else "muted",
        )
        body += draw_text(12, 42, clip_text(row["word"], w - 22, 12, failed), size=12, bold=failed)
        body += draw_text(12, 57, clip_text(image, w - 22, 12), size=12, fill="muted")
        for line, (probe, ticks) in enumerate(row["ticks"].items()):
            body += _draw_probe_results(probe, ticks, 74.0 + 17 * line, w)
        picture.put(
            f"container/{row['name']}",
            at % across * (w + 12),
            top + at // across * (h + 12),
            w,
            h,
            body,
            kind="container",
            facts=tuple(row["facts"].values()),
            stands_for=(row["name"],),
            name=row["name"],
            state=row["state"],
            label=f"Container {row['name']}, {row['word']}",
        )
    more = len(rows) - MAX_CONTAINERS
    if more > 0:
        body = draw_text(width, 11, f"and {more} more", size=11, anchor="end")
        total = compute("count", *(row["facts"]["restarts"] for row in rows))
        y, facts = picture.height if narrow else top - 14, (count_rest(total, MAX_CONTAINERS),)
        picture.put("containers/more", 0, y, width, 14, body, facts=facts)
    return picture.height


def _draw_probe_results(probe: str, ticks: list[dict[str, Any]], y: float, w: float) -> str:
    """Draw a probe's recent results, with the newest on the right."""
    out = draw_text(12, y, probe, size=12)
    last = ticks[-1]
    caption = "" if last["good"] else f"{last['row']} of {last['threshold']} failed"
    if caption and last["row"] > last["threshold"]:
        caption = f"{last['row']} failed in a row"
    if last.get("is_old"):
        caption = "before the restart"
    if caption and measure_text(caption, 12, True) > w - 90:
        caption = "old" if last.get("is_old") else f"× {last['row']}"
    end = w - 12 - (measure_text(caption, 12, True) + 8 if caption else 0)
    fit = int((end - 86) // 15)
    for place, tick in enumerate(ticks[-fit:] if fit > 0 else []):
        x = 92.0 + 15 * place
        sign = draw_path(f"M{x - 4:.0f} {y - 4:.0f}l3 4l6 -8", stroke="ink", width=2)
        out += sign if tick["good"] else draw_cross(x, y - 4, 4)
    return out + (
        draw_text(w - 12, y, caption, size=12, bold=True, anchor="end") if caption else ""
    )


def _draw_calls(picture: Picture, data: dict[str, Any], left: float, top: float) -> None:
    """List the reported statuses, and the latest CRI calls with the runtime's steps for each."""
    width = picture.width - left
    bottom = MAX_HEIGHT if picture.width >= NARROW else float("inf")
    if data["reports"] and top + 18 <= bottom:
        statuses = [word for word, _ in groupby(row["text"] for row in data["reports"])]
        status_count = len(statuses)
        while (
            len(statuses) > 1
            and measure_text("kubelet's status: … → " + " → ".join(statuses), 12) > width
        ):
            statuses = statuses[1:]
        prefix = "… → " if len(statuses) < status_count else ""
        caption = clip_text(f"kubelet's status: {prefix}{' → '.join(statuses)}", width, 12)
        picture.put(
            "reports", left, top, width, 18, draw_text(0, 14, caption, size=12), layer=GROUND
        )
        top += 22
    calls = data["calls"][-MAX_CALLS:][::-1]
    names = [f"{to_cri_name(row['call'])} {row['subject']}".strip() for row in calls]
    x = max((measure_text(name, 12, True) for name in names), default=0) + 16
    for row, name in zip(calls, names, strict=True):
        newest = row is data["calls"][-1]
        body = draw_text(0, 14, clip_text(name, width, 12, newest), size=12, bold=newest)
        steps, h = " → ".join(row["steps"]), 18.0
        if x + measure_text(steps, 12) <= width:
            body += draw_text(x, 14, steps, size=12, fill="muted")
        elif newest and steps:
            detail, extra = diagram.draw_paragraph(10, 29, steps, width - 10, size=11, fill="muted")
            body, h = body + detail, h + extra
        if top + h > bottom:
            break
        picture.put(
            f"call/{row['event']}",
            left,
            top,
            width,
            h,
            body,
            kind="call",
            facts=tuple(row["facts"]),
            name=row["call"],
            state="ready",
            event=row["event"],
            label=name,
        )
        top += h
