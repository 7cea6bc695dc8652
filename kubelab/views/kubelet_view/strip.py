"""Draw a pod's card, the kubelet between the API server and the runtime, and its tasks."""

from __future__ import annotations

from itertools import chain
from typing import Any

from kubelab.views.core import diagram
from kubelab.views.core.arguments import format_missing_pod
from kubelab.views.core.diagram import draw_card, draw_label, draw_paragraph, draw_verdict, get_port
from kubelab.views.core.evidence import constant
from kubelab.views.core.fonts import measure_text, wrap_text
from kubelab.views.core.picture import GROUND, HEIGHT, LINES, STACK_BELOW, Picture, translate_markup
from kubelab.views.core.shapes import draw_pod, get_pod_symbol
from kubelab.views.kubelet_view.tasks import is_failing

Frame = dict[str, Any]

CHOICE_WIDTH = 270
# The width of the components' column, the gap next to it, and the width of the tasks' titles.
COLUMN, GUTTER, TITLE_WIDTH = 196, 24, 150
COLUMN_HEIGHT, LINE_HEIGHT, MAX_TICKS = 272, 17, 6
RUNTIME_TASKS = ("sandbox, address", "pull", "create", "start")
NOT_CREATED = "Not created yet"


def is_restored(data: Frame) -> bool:
    """Check whether the pod reached its node before the events that the view can show."""
    return bool(data["node"]) and not data["stations"][0]["event"]


def explain_missing_pod(data: Frame) -> str:
    """Explain why there is nothing to show for a pod, and what to do next."""
    if NOT_CREATED in data["stored"]:
        return f"Pod {data['pod']} does not exist yet."
    if not data["exists"]:
        remedy = "Apply it unless a controller will create it"
        return format_missing_pod(data["pod"], data["alike"], remedy)
    if data["bound"]:
        return f"Pod {data['pod']} is bound to {data['bound']}, whose kubelet has not seen it yet."
    if data.get("unschedulable"):
        return (
            f"No kubelet has pod {data['pod']}, because no node fits it ({data['unschedulable']})."
        )
    return f"Pod {data['pod']} is not bound to a node yet. {data.get('obstacle', 'Press Step.')}"


def draw(data: Frame, width: float) -> Picture:
    if not data["pod"]:
        return diagram.draw_empty_picture("There are no pods yet. Add an app first.", width)
    if _is_kubelet_stopped(data):
        # The last step's messages date from before the kubelet stopped.
        data = data | {"sends": [], "reports": []}
    picture, is_narrow = Picture(HEIGHT, width=width), width < STACK_BELOW
    top = _draw_pod_card(picture, data) + 10
    _draw_components(picture, data, top, width if is_narrow else COLUMN)
    left, top = (0, top + COLUMN_HEIGHT + 10) if is_narrow else (COLUMN + GUTTER, top)
    (_draw_calls if data["shows_calls"] else _draw_tasks)(picture, data, left, top)
    _draw_connections(picture, data)
    return picture


def _is_kubelet_stopped(data: Frame) -> bool:
    return f"kubelet/{data['node'] or data['bound']}" in data["stopped"]


def _draw_pod_card(picture: Picture, data: Frame) -> float:
    """Draw the pod and its status, with room for the choice of pod. Return the bottom edge."""
    width, (state, word) = picture.width, data["stored"]
    x, y, h = (12, 60, 104) if width < STACK_BELOW else (CHOICE_WIDTH + 74, 29, 48)
    has_failed = bool(data["outage"]) or state == "failed"
    body = draw_card(0, 0, width, h)
    if has_failed:
        body, x = body + draw_verdict(x + 6, y - 5, passed=False), x + 22
    if data["outage"]:
        room = width - x - 12
        y -= 8 * (measure_text(data["outage"], 13) > room)
        body += draw_paragraph(x, y, data["outage"], room, max_lines=h // 24, fill="deep-alarm")[0]
    else:
        notes = {"ready": " and Ready", "working": ", not Ready"}
        status = word + notes.get(state, "") * (word == "Running")
        status += ", as last reported" * (bool(data["node"]) and _is_kubelet_stopped(data))
        ink = "deep-alarm" if has_failed else "ink"
        body += draw_label(x, y, status, width - x - 12, size=14, bold=True, fill=ink)
    picture.put("card", 0, 0, width, h, body, layer=GROUND)
    symbol = data["real_state"] or get_pod_symbol(state, word)
    body = translate_markup(18, 18, draw_pod(symbol, 17, data["tone"]))
    named: Frame = {"kind": "Pod", "name": data["pod"], "label": f"Pod {data['pod']}, {word}"}
    picture.put("pod", 10, 7, 36, 36, body, state=symbol, **named)
    return h


def _find_current_task(data: Frame) -> str:
    """Return the name of the task that the kubelet is busy with or stuck on, if it is running."""
    names = [task["name"] for task in data["tasks"] if task["state"] in ("working", "failed")]
    return names[-1] if names and not _is_kubelet_stopped(data) else ""


def _draw_components(picture: Picture, data: Frame, top: float, w: float) -> None:
    """Draw the API server above the node, which contains the kubelet and the runtime."""
    node = data["node"] or data["bound"]
    is_off = f"kernel/{node}" in data["stopped"]
    status = "is off" if is_off else ""
    body = diagram.draw_node_frame(w, 200, node or "No node yet", status=status, failed=is_off)
    named: Frame = {"kind": "Node", "name": node, "label": f"Node {node} {status}"} if node else {}
    picture.put("node", 0, top + 72, w, 200, body, layer=GROUND, **named)
    actors = {message["source"] for beat in data["sends"] for message in beat}
    if not actors and (task := _find_current_task(data)):
        has_failed = any(one["state"] == "failed" for one in data["tasks"])
        actors = {"kubelet", "runtime"} if task in RUNTIME_TASKS and not has_failed else {"kubelet"}
    kubelet, runtime = data.get("stand_in", "kubelet"), data["flavour"] or "runtime"
    for key, title, role, component, x, y, h in (
        ("api", "API server", "", data["server"], 0, 0, 34),
        ("kubelet", kubelet, "manages the pod", f"kubelet/{node}", 10, 102, 46),
        ("runtime", runtime, "runs its containers", f"runtime/{node}", 10, 186, 50),
    ):
        is_stopped = component in data["stopped"]
        body = diagram.draw_component(
            w - 2 * x,
            h,
            f"{title} is stopped" if is_stopped and not role else title,
            "kubelet" if role else "api",
            lines=["stopped" if is_stopped else role] if role else (),
            active=key in actors,
            stopped=is_stopped,
        )
        picture.put(
            key,
            x,
            top + y,
            w - 2 * x,
            h,
            body,
            stands_for=(component if role else "apiserver-*",),
            kind="component",
            name=component if node or not role else "",
            state="stopped" if is_stopped else "",
            label=f"{title} on {node}" if role else title,
        )


def _draw_tasks(picture: Picture, data: Frame, left: float, top: float) -> None:
    """Draw a row for each task. A long result gets a second line, as long as there is room."""
    w, is_narrow, tasks = picture.width - left, picture.width < STACK_BELOW, data["tasks"]
    if not data["node"]:
        text = explain_missing_pod(data)
        tasks = [tasks[0] | {"text": text, "facts": [constant(text)]}, *tasks[1:]]
    x = 34 if is_narrow else TITLE_WIDTH + 22
    is_busy = bool(_find_current_task(data))
    lines = {task["name"]: 1 for task in tasks}
    for task in sorted(tasks, key=lambda task: task["state"] != "failed"):
        spare = 3 if is_narrow else len(tasks) + 2 - sum(lines.values())
        lines[task["name"]] += min(max(len(wrap_text(task["text"], w - x - 10, 13)) - 1, 0), spare)
    extra = LINE_HEIGHT * (sum(lines.values()) - len(tasks))
    pitch = 32 if is_narrow else (COLUMN_HEIGHT + 4 - extra) / len(tasks)
    for number, task in enumerate(tasks, 1):
        state, count = task["state"], lines[task["name"]]
        drop = LINE_HEIGHT * (is_narrow and bool(task["text"]))
        h, y = pitch - 4 + LINE_HEIGHT * (count - 1) + drop, pitch / 2 + 2.5
        tone = "alarm" if state == "failed" else "kubelet" if state == "working" and is_busy else ""
        has_begun = state not in ("ahead", "quiet")
        ink = f"deep-{tone}" if tone else "ink" if has_begun else "muted"
        body = draw_card(0, 0, w, h, tone=tone, active=bool(tone), failed=state == "failed")
        body += draw_label(12, y, str(number), 12, fill="muted")
        body += draw_label(28, y, task["title"], TITLE_WIDTH - 30, bold=has_begun, fill=ink)
        if state in ("ready", "failed"):
            body += draw_verdict(x - 14, y + drop - 4.5, passed=state == "ready", r=7)
        ink = "deep-alarm" if state == "failed" else "ink" if has_begun else "muted"
        body += draw_paragraph(x, y + drop, task["text"], w - x - 10, max_lines=count, fill=ink)[0]
        if task["name"] == "ready" and has_begun:
            body += _draw_probe_results(data, x + measure_text(task["text"], 13), w, y + drop)
        picture.put(
            f"station/{task['name']}",
            left,
            top,
            w,
            h,
            body,
            kind="station",
            name=task["name"],
            state=state,
            label=f"{task['title']}: {task['text'] or 'nothing yet'}",
            facts=(*task["facts"], constant(number)),
            stands_for=tuple(row["name"] for row in data["containers"]),
        )
        top += h + 4


def _draw_probe_results(data: Frame, left: float, right: float, y: float) -> str:
    """Draw the latest results of a probe, preferably a failing one, with the newest last."""
    probes = chain.from_iterable(row["ticks"].values() for row in data["containers"])
    ticks: list[Frame] = max(probes, key=is_failing, default=[])
    count = min(MAX_TICKS, max(int((right - left - 24) // 15), 0))
    return "".join(
        draw_verdict(right - 18 - 15 * age, y - 4.5, passed=tick["good"], r=5)
        for age, tick in enumerate(ticks[::-1][:count])
    )


def _draw_calls(picture: Picture, data: Frame, left: float, top: float) -> None:
    """List the latest CRI calls, with the runtime's steps for each."""
    w, calls = picture.width - left, data["calls"][-6:]
    if not calls:
        picture.add("calls", left, top, diagram.draw_heading(12, 22, "No calls yet", w))
    for index, call in enumerate(calls):
        name = f"{call['title']} {call['subject']}".strip()
        is_new, steps = call["event"] == data["focus"], " › ".join(call["steps"])
        body = diagram.draw_component(w, 43, name, "kubelet", lines=[steps], active=is_new)
        named: Frame = {"kind": "call", "name": call["call"], "label": name, "event": call["event"]}
        y, facts = top + 45.8 * index, tuple(call["facts"])
        picture.put(f"call/{call['event']}", left, y, w, 43, body, facts=facts, **named)


def _draw_connections(picture: Picture, data: Frame) -> None:
    """Link the kubelet to the API server, the runtime and its task, and draw the messages."""
    pieces = {piece.key: piece for piece in picture.pieces}
    kubelet = pieces["kubelet"]
    x, side = kubelet.x + kubelet.w - 16, get_port(kubelet, "right")
    routes = {
        "api": [(x, kubelet.y), (x, pieces["api"].y + pieces["api"].h)],
        "runtime": [(x, kubelet.y + kubelet.h), (x, pieces["runtime"].y)],
    }
    if picture.width >= STACK_BELOW and not data["shows_calls"]:
        for key in (f"station/{task['name']}" for task in data["tasks"]):
            end, bend = get_port(pieces[key], "left"), COLUMN + GUTTER / 3
            routes[key] = [side, (bend, side[1]), (bend, end[1]), end]
    picture.add("links", 0, 0, "".join(map(diagram.draw_link, routes.values())), layer=LINES)
    labels = {"api": f"status: {data['reports'][-1]['text']}"} if data["reports"] else {}
    for beat, (message,) in enumerate(() if data.get("still") else data["sends"], 1):
        ends = [
            "station/ready" if end.startswith("container/") else end
            for end in (message["source"], message["target"])
        ]
        is_sent = ends[0] == "kubelet"
        if (other := ends[is_sent]) not in routes or (beat > 1 and other == "station/ready"):
            continue
        if other == "api" and not is_sent and len(data["sends"]) > beat:
            continue
        labels.pop(other, "")
        words = message["text"] if other in ("api", "runtime") else ""
        diagram.add_arrow(
            picture,
            ends[0],
            ends[1],
            routes[other][:: 1 if is_sent else -1],
            sender=message["sender"],
            receiver=message["receiver"],
            tone="api" if ends[0] == "api" else "kubelet",
            words=words,
            at=(
                x - 10 - min(measure_text(words, 12), x - 18) / 2,
                routes[other][-1][1] + (19 if other == "api" else -19),
            ),
            room=x - 10,
            dashed=message.get("watch", False),
            failed=message.get("stop", False),
            beat=beat,
        )
    if "api" in labels:
        body = draw_label(x - 10, 23, labels["api"], x - 10, size=12, fill="muted", anchor="end")
        picture.add("reports", 0, routes["api"][-1][1], body)
