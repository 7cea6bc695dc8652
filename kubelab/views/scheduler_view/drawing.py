"""Draw a scheduling decision: the pod's card, the table of nodes, and the notes below it."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.explain.scheduling.leads import DEFAULT_REQUESTS
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.drawing import chips
from kubelab.views.core.drawing.diagram import (
    draw_heptagon,
    draw_label,
    draw_panel,
    draw_paragraph,
    draw_verdict,
)
from kubelab.views.core.drawing.evidence import Fact, constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_name, wrap_text
from kubelab.views.core.drawing.picture import GROUND, HEIGHT, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.frames.words import plural
from kubelab.views.scheduler_view import queue
from kubelab.views.scheduler_view.bars import Frame, has_replicas
from kubelab.views.scheduler_view.placement import BINDING
from kubelab.views.scheduler_view.table import add_table

CARD_HEIGHT, STACKED_CARD_HEIGHT = 66, 122
# The room at the bottom right for the buttons, and in the card for the menu of rules.
BUTTONS_WIDTH, MENU_WIDTH = 150, 116
# Where each control starts and how wide it is, as shares of the card, with and without Pods.
SLOTS = {"pods": (0, 0.15), "cpu": (0.17, 0.255), "memory": (0.44, 0.305), "last": (0.76, 0.24)}
SINGLE_SLOTS = {"cpu": (0, 0.32), "memory": (0.35, 0.36), "last": (0.74, 0.26)}
CHIPS_HEIGHT = 28
CRITERIA = (
    "The best node has the fewest budget violations, then the lowest top priority, the lowest "
    "priority sum, the fewest victims and the latest start."
)
IDLE = "The scheduler has no more work with this pod, because it never moves one that has a node."
# A note has a key, a text, a color and the facts behind the text.
Note = tuple[str, str, str, list[Fact]]
# The pieces that have no part in a broken link, and give way to it.
ROOM = "axis|header|pending|no-preemption|volume|(row|app|bar|node|verdict|replica|more|pod)/.*"


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame of the scheduler view."""
    picture = Picture(HEIGHT, width=width, room=ROOM)
    is_stacked, has_pod = width < STACK_BELOW, bool(data["needs"])
    top = (
        STACKED_CARD_HEIGHT + CHIPS_HEIGHT * bool(_list_rules(data)) if is_stacked else CARD_HEIGHT
    )
    card = draw_panel(width, top, tone="scheduler" if has_pod else "", dashed=data["is_edited"])
    picture.put("card", 0, 0, width, top, card, layer=GROUND)
    if has_pod:
        _add_pod(picture, data)
    else:
        words, room = queue.explain_missing_decision(data), width - (32 if is_stacked else 160)
        picture.add(
            "undecided",
            16,
            20 if is_stacked else 38 - 8 * bool(data["wanted"]),
            draw_paragraph(0, 0, words, room, max_lines=5 if is_stacked else 2)[0],
        )
    bottom = add_table(picture, data, top)
    notes = list(_iter_notes(data)) if has_pod else []
    is_plain = all(key == "defaults" for key, *_ in notes) and not data.get("removal")
    if is_plain and data.get("is_binding") and not data["is_at_step"]:
        # This binding is also the last picture, whose headline belongs to the cause.
        notes.append(("binding", BINDING, "muted", []))
    bottom = _add_notes(picture, data, notes, bottom + 2)
    y: float = HEIGHT - chips.CHIP_HEIGHT - 1
    room = width - 14 - BUTTONS_WIDTH * _has_buttons(data)
    if is_stacked:
        y, room = max(y, bottom + 4), width - 14
    chips.add_chips(picture, data["chips"], 14, y, room)
    picture.put(
        "buttons", 0, picture.height - 27 + 30 * (is_stacked and _has_buttons(data)), width, 27, ""
    )
    return picture


def locate_control(
    name: str, width: float, *, has_count: bool = False
) -> tuple[float, float, float]:
    """Return the position and the width of a control in the pod's card."""
    if name == "rules":
        return width - MENU_WIDTH - 12, 5, MENU_WIDTH
    room = width - 26
    if width < STACK_BELOW:
        if name in ("cpu", "memory"):
            return 14, 35 if name == "cpu" else 63, room
        return (14, 91, room * 0.43) if name == "pods" else (14 + room * 0.45, 91, room * 0.55)
    slots = SLOTS if has_count else SINGLE_SLOTS
    start, share = slots.get(name, slots["last"])
    return 14 + room * start, 35, room * share


def _has_buttons(data: Frame) -> bool:
    return bool(data.get("what_if") or data["fix"] or data["changed_nodes"])


def _list_rules(data: Frame) -> list[Frame]:
    """List the rules that get a chip. Once there is a decision, a slider shows the priority."""
    has_slider = data["decided"] or not data["priority"]
    return [need for need in data["needs"][1:] if need["field"] != "priority" or not has_slider]


def _describe_status(data: Frame) -> str:
    if removal := data.get("removal"):
        return str(removal)
    if data.get("volume"):
        return "waits for its volume"
    if data.get("is_announced"):
        return "not created yet"
    if not data["decided"]:
        if data["bound"] or data["winner"]:
            return f"bound to {data['bound']}" if data["bound"] else f"assigned to {data['winner']}"
        state = next((row["state"] for row in data["waiting"] if row["name"] == data["pod"]), "")
        return "in the queue" if state in ("active", "backoff") else "Pending"
    if data["is_edited"] or data["unchanged"][1:]:
        return "preview"
    if data["what_if"]:
        return f"is on {data['bound']}" if data["bound"] else "Pending"
    if not data["done"]:
        return "being scheduled"
    if data["winner"]:
        is_bound = data["bound"] == data["winner"] and not data.get("is_unconfirmed")
        return f"{'bound' if is_bound else 'assigned'} to {data['winner']}"
    node = data["nominated"] if data["preemption"] else data["nomination"]
    return f"nominated for {node}" if node else "unschedulable"


def _add_pod(picture: Picture, data: Frame) -> None:
    """Draw the pod with its status, and a chip for each of its rules that there is room for."""
    is_stacked, status = picture.width < STACK_BELOW, _describe_status(data)
    name = data["pod"].rpartition("/")[2]
    is_draft = bool(data["unchanged"]) and has_replicas(data)
    end = picture.width - (MENU_WIDTH + 18 if data["decided"] else 10)
    words = shorten_name(data["app"] if is_draft else name, min(end - 46, 260), 14, True)
    x = 56 + measure_text(words, 14, True)
    room = min(measure_text(status, 13), 190)
    style = "solid" if data["bound"] and data["done"] and not data["is_edited"] else "dashed"
    number = str(data["shown"]["number"]) if has_replicas(data) and not is_draft else ""
    body = draw_heptagon(26, 19, number, r=13, tone=data["tone"], style=style)
    body += draw_label(46, 24, words, 260, size=14, bold=True)
    if x + room <= end:
        body += draw_label(x, 24, status, room + 1, fill="deep-scheduler")
    named: Frame = (
        {} if data.get("is_announced") or is_draft else {"kind": "Pod", "name": data["pod"]}
    )
    picture.put(
        "pod",
        0,
        0,
        min(x + room, end),
        32,
        body,
        label=name,
        state=status,
        facts=(constant(number),),
        **named,
    )
    rules = _list_rules(data)
    if not data["decided"]:
        requests = data["needs"][0]
        body = draw_label(0, 0, requests["text"], picture.width - 76)
        picture.add("requests", 46, 53, body, facts=tuple(requests["facts"]))
    left, right = (14, picture.width - 12) if is_stacked else (x + room + 12, end)
    for index, need in enumerate(rules):
        words, facts = need["text"], need["facts"]
        room = right - left - 84 * (index + 1 < len(rules))
        is_rest = room < min(measure_text(words, 12) + 20, 160)
        if is_rest:
            words, facts = f"{len(rules) - index} more", [constant(len(rules) - index)]
        fits = is_rest or measure_text(words, 12) + 12 <= room
        shown = words if fits else need.get("brief", words)
        width = 78 if is_rest else min(measure_text(shown, 12) + 20, room)
        body = draw_rect(0, 0, width, 24, radius=6, fill="paper", stroke="rule", width=1)
        body += draw_label(width / 2, 16, shown, width - 12, size=12, anchor="middle")
        right -= width + 6
        place = right + 6, STACKED_CARD_HEIGHT - 1 if is_stacked else 6, width, 24
        picture.put(
            f"rule/{index}", *place, body, kind="rule", name=words, label=words, facts=tuple(facts)
        )
        if is_rest:
            break


def describe_changed_nodes(data: Frame) -> str:
    """Tell the real changes to nodes since the decision apart from what is only a preview."""
    nodes = join_names(data["changed_nodes"], 2)
    if data.get("is_today"):
        return f"This preview shows {nodes} after the change."
    return f"The picture is from before the change to {nodes}."


def _describe_basis(data: Frame) -> str:
    """Say in what a preview differs from placing all replicas again at their original moment."""
    if data["stall"]:
        return ""
    if not data["unchanged"] and has_replicas(data):
        return "This preview moves only the marked pod."
    if data["unchanged"] and data["replicas"][-1]["state"] == "waiting" and has_replicas(data):
        if data["preempts"]:
            return "The preview ends at the first preemption. Later pods may preempt too."
        return "The preview ends at the first pod that has to wait."
    if data["ends_elsewhere"]:
        return "Apply starts the new pods beside the old ones, so some may get other nodes."
    if data["is_today"] and data["unchanged"]:
        return "Running pods never move. The preview puts new ones on today's nodes in their place."
    return ""


def _iter_notes(data: Frame) -> Iterator[Note]:
    """Yield the notes below the table, from the most important to the least."""
    if obstacle := data.get("obstacle"):
        yield "obstacle", obstacle, "deep-alarm", []
    elif not (data["decided"] or data.get("is_announced") or ("outcome" in data and data["bound"])):
        yield "undecided", queue.explain_missing_decision(data), "ink", []
    if data.get("is_old") and data["bound"] and not (data["surprise"] or data.get("removal")):
        yield "idle", IDLE, "muted", []
    if ignored := data.get("ignored"):
        words = f"The preview ignores {join_names(ignored, 2)}, which may refuse new pods."
        yield "ignored", words, "deep-alarm", [constant(words)]
    surprise = data["surprise"] or {}
    if surprise:
        yield "surprise", surprise["text"], "ink", [constant(surprise["text"])]
    if (changed := data["changed_nodes"]) and surprise.get("kind") != "later":
        yield "changed", describe_changed_nodes(data), "ink", [constant(len(changed) - 2)]
    if data.get("what_if") and (words := _describe_basis(data)):
        yield "basis", words, "ink", []
    if count := data.get("newer"):
        words = f"The preview leaves out {plural(count, 'other pod')} that came later."
        yield "newer", words, "ink", [constant(count)]
    if reason := data.get("no_preemption"):
        yield "no-preemption", reason, "ink", [constant(reason)]
    if fix := data["fix"]:
        yield "fix", fix["text"], "ink", [constant(fix["text"])]
    if idle := data.get("idle"):
        yield "idle", idle, "muted", []
    # The last picture's headline has told the preemption already.
    is_told = data["eviction"] and data["is_confirmation"] and not data["is_at_step"]
    if (preempted := data["preempted"]) and not is_told:
        yield "preempted", preempted["text"], "ink", preempted["facts"]
    if count := data.get("deleted"):
        words = f"The bars include {plural(count, 'pod')} deleted since this decision."
        yield "deleted", words, "ink", [constant(count)]
    named = {name for row in data["rows"] for name in row.get("members", [row["name"]])}
    count = sum(bool(one["node"]) and one["node"] not in named for one in data["replicas"])
    if count and "outcome" not in data:
        words = f"Not drawn: {plural(count, 'pod')} on nodes that this decision does not name."
        yield "elsewhere", words, "muted", [constant(count)]
    if preemption := data["preemption"]:
        rows, hidden = preemption["rows"], preemption["hidden"]
        if budgets := sorted({name for row in rows for name in row["protected"].values()}):
            names = join_names(budgets)
            words = f"PodDisruptionBudget {names} protects the underlined pods, so they go last."
            yield "budgets", words, "deep-ok", [constant(names)]
        if (count := preemption["candidates"])["value"] and hidden["value"]:
            words = f"{plural(count['value'], 'node')} could make room."
            yield (
                "hidden",
                f"{words} Not shown: {plural(hidden['value'], 'node')}.",
                "muted",
                [hidden, count],
            )
        if count["value"] and count["value"] > 1 and not data.get("victim_cause"):
            yield "criteria", CRITERIA, "muted", []
    elif data.get("has_default_requests") and not (surprise or data.get("volume")):
        yield "defaults", f"In scoring, {DEFAULT_REQUESTS}.", "muted", [constant(DEFAULT_REQUESTS)]
    elif data["done"] and not (data["winner"] or data.get("idle")):
        yield (
            "message",
            f"FailedScheduling: {data['message'].partition('. ')[0].rstrip('.')}.",
            "muted",
            [data["message_source"]],
        )
    blocks = (block for row in data["rows"] for block in row.get("blocks", ()))
    leaving = [one["pod"].rpartition("/")[2] for one in blocks if one.get("terminating")]
    # Once they are gone, the note about deleted pods speaks for them.
    if leaving and not data.get("deleted"):
        words = f"Terminating pods take up room until they are gone: {join_names(leaving, 2)}."
        yield "terminating", words, "muted", [constant(len(leaving) - 2)]
    drawn = {data["pod"], *(one["key"] for one in data["replicas"])}
    drawn.update(chip["target"] for chip in data["chips"])
    others = [entry for entry in data["waiting"] if entry["name"] not in drawn]
    if others and not data["unchanged"]:
        queued = [f"{entry['name'].rpartition('/')[2]} ({entry['state']})" for entry in others]
        yield (
            "queue",
            f"Also waiting: {join_names(queued, 2)}.",
            "muted",
            [constant(len(others) - 2)],
        )


def _add_notes(picture: Picture, data: Frame, notes: list[Note], y: float) -> float:
    """Draw the notes that fit below `y`, and return their bottom."""
    is_stacked = picture.width < STACK_BELOW
    has_buttons = _has_buttons(data)
    end = HEIGHT - chips.ROW_HEIGHT * bool(data["chips"])
    for index, (key, words, ink, facts) in enumerate(notes):
        room, max_lines = picture.width - 28, 8 if is_stacked else int((end - y + 0.1) // 16)
        if (
            has_buttons
            and not (is_stacked or data["chips"])
            and y + 16 * len(wrap_text(words, room, 12)) > HEIGHT - 28
        ):
            room -= BUTTONS_WIDTH
        # Only the first note is worth showing in part.
        if index and len(wrap_text(words, room, 12)) > max_lines:
            continue
        indent = 20 * (key == "obstacle")
        body, height = draw_paragraph(
            indent, 12, words, room - indent, max_lines=max_lines, size=12, fill=ink
        )
        body += draw_verdict(6, 8, passed=False, r=7) if indent else ""
        kind, name = ("answer", "FailedScheduling") if key == "message" else ("", "")
        picture.put(key, 14, y, room, height, body, kind=kind, name=name, facts=tuple(facts))
        y += height
    return y
