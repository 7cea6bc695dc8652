"""Draw a row for each node or group of nodes: its requests, the filters' verdict and its score.

In preemption, the same rows show the victims and what evicting them would cost. On a narrow screen,
the verdict and the score move below the node.
"""

from __future__ import annotations

import re

from kubelab.api.helpers.amounts import format_amount
from kubelab.api.selectors import Requirement
from kubelab.control_plane.scheduler.decision import NOMINATED
from kubelab.explain.readers.rejections import format_selector, shorten_key
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.rng import ALPHABET
from kubelab.views.core.drawing import chips
from kubelab.views.core.drawing.diagram import (
    draw_card,
    draw_label,
    draw_paragraph,
    draw_verdict,
)
from kubelab.views.core.drawing.evidence import compute, constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_name, wrap_text
from kubelab.views.core.drawing.label_lists import shorten_labels
from kubelab.views.core.drawing.picture import GROUND, HEIGHT, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.frames.words import plural
from kubelab.views.scheduler_view.bars import (
    Box,
    Frame,
    add_bar,
    add_tokens,
    add_waiting,
    draw_highlight,
    draw_victims,
    get_usage,
    has_replicas,
    list_factors,
)
from kubelab.views.scheduler_view.replicas import Replica

GENERATED_NAME = re.compile(rf".+-([{ALPHABET}]{{5}})$")

HEADER_HEIGHT, PENDING_HEIGHT, NOTES_HEIGHT, MAX_PITCH, STACKED_PITCH = 24, 30, 34, 60, 62
MIN_PITCH = 20
TOTAL_WIDTH, MIN_TICK_PITCH, ARROW_WIDTH = 52, 36, 24
# The bars make room for a request that overflows, up to this many times the largest node.
MAX_STRETCH = 2
# The smallest distance between two marks on the axis, in millicores and in bytes.
TICKS = {"cpu": 1000, "memory": 1 << 30}
# What each Score plugin rewards, and its color.
PLUGINS = {
    "NodeResourcesFit": ("resources", "deep-scheduler"),
    "NodeResourcesBalancedAllocation": ("balance", "teal"),
    "PodTopologySpread": ("spread", "navy"),
    "NodeAffinity": ("affinity", "olive"),
    "InterPodAffinity": ("neighbors", "violet"),
    "TaintToleration": ("taints", "brown"),
    "ImageLocality": ("image", "steel"),
    "VolumeBinding": ("storage", "forest"),
}


class Layout:
    """The positions of the table's columns, and of the two parts of a row."""

    def __init__(self, data: Frame, width: float, top: float) -> None:
        self.rows: list[Frame] = (data["preemption"] or data)["rows"]
        self.is_stacked = is_stacked = width < STACK_BELOW
        self.top = top + HEADER_HEIGHT + 16 * is_stacked
        self.has_pending = has_replicas(data) and not data["preemption"]
        room = HEIGHT - self.top - NOTES_HEIGHT - PENDING_HEIGHT * self.has_pending
        if data["chips"]:
            # The rows make room for the chips. Where they are too crowded for that, the notes do.
            room = max(room - chips.ROW_HEIGHT, len(self.rows) * MIN_PITCH)
        self.pitch = min(room / max(len(self.rows), 1), MAX_PITCH)
        self.height = self.pitch * 0.92
        # The height of the part with the name and the bars, and the middle of the verdict's line.
        self.upper, self.middle = self.height, self.height / 2
        self.bar_x, self.bar_width = 122, width * (0.35 if data["preemption"] else 0.39)
        self.verdict_x = self.bar_x + self.bar_width + 26
        self.score_x = self.verdict_x + 108
        if is_stacked:
            self.bar_x, self.bar_width, self.verdict_x, self.score_x = 112, width - 134, 14, 112
            is_tall = data["preemption"] or any(
                measure_text(row["reason"], 12) > width - 44 for row in self.rows
            )
            self.pitch = STACKED_PITCH + 20 * bool(is_tall)
            self.height = self.pitch - 4
            self.upper, self.middle = (44, 59) if is_tall else (37, 46)
        self.score_width = width - self.score_x - TOTAL_WIDTH
        nodes = [row for row in self.rows if row["name"]]
        self.has_bars = bool(nodes)
        self.largest = {
            name: max([1, *(get_usage(data, row, name)["capacity"] for row in nodes)])
            for name in ([data["resource"]] if data["preemption"] else ["cpu", "memory"])
        }
        # The width of the largest node's bar.
        self.span = self.bar_width
        if not data["preemption"]:
            self.span /= min(self._measure_stretch(data, nodes), MAX_STRETCH)

    def _measure_stretch(self, data: Frame, nodes: list[Frame]) -> float:
        """Return how far the requests would reach with the pod, in units of the largest node."""
        stretch, checked = 1.0, [row for row in nodes if row["verdict"] != "unchecked"]
        for name, largest in self.largest.items():
            for usage in (get_usage(data, row, name) for row in checked):
                if data["decided"] and usage["free"]:
                    requested = usage["capacity"] - usage["free"]["value"]
                    stretch = max(stretch, (requested + data["requests"][name]) / largest)
        return stretch


def add_table(picture: Picture, data: Frame, top: float) -> float:
    """Draw the table below `top`, and return its bottom."""
    layout = Layout(data, picture.width, top)
    _add_header(picture, layout, data, top)
    for index, row in enumerate(layout.rows):
        y, key = layout.top + index * layout.pitch, row["name"] or row["group"]
        is_chosen = row.get("chosen") or key == data["winner"]
        body = draw_card(0, 0, picture.width, layout.height)
        if is_chosen:
            dash = "6 4" if data.get("what_if") else ""
            size = picture.width - 2, layout.height
            body = draw_rect(1, 0, *size, radius=8, stroke="deep-scheduler", width=2, dash=dash)
        picture.put(f"row/{key}", 0, y, picture.width, layout.height, body, layer=GROUND)
        _add_node(picture, layout, data, row, y)
        if data["preemption"]:
            _add_cost(picture, layout, row, y + layout.middle)
        elif data["decided"] and data["step"][0] != "take":
            _add_verdict(picture, layout, data, row, y + layout.middle)
        if row.get("total"):
            _add_score(picture, layout, data, row, y + layout.middle)
    bottom = layout.top + len(layout.rows) * layout.pitch
    if data.get("volume"):
        return _add_volume_wait(picture, data, bottom)
    pending = [pod for pod in data["replicas"] if not pod["node"]]
    # Between two steps, the row stays for the pods that are still to come.
    is_expecting = data["uncreated"] and data.get("is_at_step")
    if not (layout.has_pending and (pending or is_expecting)):
        return bottom
    _add_pending(picture, layout, data, pending, bottom)
    return bottom + PENDING_HEIGHT


def _add_volume_wait(picture: Picture, data: Frame, y: float) -> float:
    """Draw the three things that happen in turn, with the one that the scheduler waits for lit."""
    claims = join_names(data["volume"]["claims"], 1)
    stages = (f"chose {data['winner']}", f"volume for {claims}", "bind")
    body, x, room = "", 14.0, (picture.width - 28 - 2 * ARROW_WIDTH) / 2
    for index, words in enumerate(stages):
        box = Box(x, 3, min(measure_text(words, 12) + 16, room), PENDING_HEIGHT - 8)
        if index == 1:
            body += draw_rect(*box, fill="tint-etcd") + draw_highlight(box)
        else:
            body += draw_rect(*box, stroke="edge", width=1, dash="4 3" if index else "")
        body += draw_label(x + box.w / 2, 18, words, box.w - 8, size=12, anchor="middle")
        x += box.w + ARROW_WIDTH
        if index < 2:
            body += draw_label(x - ARROW_WIDTH / 2, 18, "→", ARROW_WIDTH, size=12, anchor="middle")
    label, facts = " then ".join(stages), (constant(stages[1]),)
    picture.put("volume", 0, y, picture.width, PENDING_HEIGHT, body, label=label, facts=facts)
    return y + PENDING_HEIGHT


def _add_pending(
    picture: Picture, layout: Layout, data: Frame, pods: list[Replica], y: float
) -> None:
    box = Box(layout.bar_x, y + 2, layout.bar_width, PENDING_HEIGHT - 6)
    has_failed = any(pod["state"] == "unschedulable" for pod in pods)
    body = draw_label(14, y + 18.5, "Pending", 90, fill="deep-alarm" if has_failed else "muted")
    body += draw_rect(*box, stroke="rule", width=1, dash="4 3")
    count = data["uncreated"]
    if count and not layout.is_stacked:
        words = f"{plural(count, 'more pod')} to come"
        body += draw_label(layout.verdict_x, y + 18, words, 240, size=12, fill="muted")
    picture.add("pending", 0, 0, body, layer=GROUND, facts=(constant(count),))
    scale = layout.span / layout.largest[data["resource"]] if layout.has_bars else 0
    add_waiting(picture, data, pods, box, scale)


def describe_plugin(points: Frame, plugin: str, *others: str) -> tuple[str, str]:
    """Return the name and the color of the scores of a plugin, or of several together."""
    name, color = ("others", "muted") if others else PLUGINS.get(plugin, (plugin, "muted"))
    return (points["fit_rewards"] or name) if name == "resources" else name, color


def name_score(points: Frame, plugin: str) -> str:
    return describe_plugin(points, plugin)[0]


def _add_axis(picture: Picture, layout: Layout, resource: str) -> None:
    """Mark the amounts above the thick bars, and say what the thin ones show."""
    largest, step = layout.largest[resource], TICKS[resource]
    scale = layout.span / largest
    while step * scale < MIN_TICK_PITCH:
        step *= 2
    thick, thin = ("CPU", "memory") if resource == "cpu" else ("memory", "CPU")
    legend, last = f"Requested {thick} (thin: {thin})", format_amount(resource, largest)
    start = 30 + measure_text(legend, 12) - layout.bar_x
    room = layout.span - measure_text(last, 12) - 12
    ticks = [amount for amount in range(0, largest, step) if start < amount * scale < room]
    body = draw_label(14, 0, legend, 190, size=12, fill="muted")
    for amount in ticks:
        x, words = layout.bar_x + amount * scale, format_amount(resource, amount)
        body += draw_label(x, 0, words, 50, size=12, fill="muted", anchor="middle")
    end = layout.bar_x + layout.span + 4
    body += draw_label(end, 0, last, 140, size=12, fill="muted", anchor="end")
    facts = tuple(map(constant, (*ticks, largest)))
    picture.add("axis", 0, layout.top - 6, body, layer=GROUND, facts=facts)


def _choose_question(data: Frame) -> str:
    """Return what a filter's step asks. The last one stands for all that have rejected a node."""
    if question := data.get("question"):
        return str(question)
    gates = [gate for gate in data["gates"] if gate["plugin"] == data["step"][1]]
    if gates and data["next"][0] == "end":
        gates = [gate for gate in data["gates"] if gate["lost"]] or gates
    if len(gates) > 1:
        return join_names([gate["title"].lower() for gate in gates], len(gates))
    return str(gates[0]["ask"]) if gates else ""


def _add_header(picture: Picture, layout: Layout, data: Frame, y: float) -> None:
    body, stage, end = "", "", picture.width - 4
    number = data["shown"]["number"] if has_replicas(data) else None
    if data["preemption"]:
        words = f"Requested {data['resource'].replace('cpu', 'CPU')}, with each pod's priority"
        left, stage = 14 if layout.is_stacked else layout.bar_x, "Preempt"
        body = draw_label(left, layout.top - y - 6, words, 300, size=12, fill="muted")
    elif layout.has_bars:
        _add_axis(picture, layout, data["resource"])
    if data["decided"] and data["step"][0] != "take" and not stage:
        stage = "Filter" if number is None else f"Filter for pod {number}"
        if question := _choose_question(data):
            has_room = measure_text(f"{stage}: {question}", 12) <= end - layout.verdict_x
            stage = f"{stage if has_room else 'Filter'}: {question}"
    body += draw_label(layout.verdict_x, 18, stage, end - layout.verdict_x, size=12, fill="muted")
    if points := data["points"]:
        names = [describe_plugin(points, *column["plugins"]) for column in points["columns"]]
        x = max(layout.score_x, layout.verdict_x + measure_text(stage, 12) + 8)
        needed = sum(measure_text(name, 12) + 7 for name, _ in names)
        if x + needed + 40 < end:
            names.insert(0, ("Score:", "muted"))
        share = min((end - x + 7) / max(needed, 1), 1)
        for name, color in names:
            w = (measure_text(name, 12) + 7) * share
            body += draw_label(x, 18, name, w - 6, size=12, fill=color)
            x += w
    facts = () if number is None else (constant(number),)
    picture.put("header", 0, y, picture.width, 0, body, layer=GROUND, facts=facts)


def _add_node(picture: Picture, layout: Layout, data: Frame, row: Frame, y: float) -> None:
    """Draw the name and labels of a node with its bars, or those of a group with its nodes."""
    name, middle, room = row["name"], layout.upper / 2, layout.bar_x - 20
    title = name or plural(row["count"]["value"], "node")
    is_out = row.get("verdict") in ("rejected", "unchecked") or row.get("victims") == {}
    others = [label for one in layout.rows for label in one["labels"]]
    caption = shorten_labels(row["labels"], others, room) if layout.upper >= 27 else ""
    lit = _name_victims(data, name, room) or _name_lit_fact(data, name)
    lit = lit if layout.upper >= 27 else ""
    caption = lit or caption
    words, ink = shorten_name(title, room, 12, True), "muted" if is_out else "ink"
    body = draw_label(
        14, middle + (-2 if caption else 5), words, room, size=14, bold=True, fill=ink
    )
    if lit:
        w = min(measure_text(lit, 12), room) + 8
        body += draw_rect(10, middle + 1, w, 15, radius=4, fill="tint-etcd", stroke="etcd", width=2)
    if caption:
        body += draw_label(14, middle + 12, caption, room, size=12, fill="ink" if lit else "muted")
    facts, state = (
        [*row["facts"], *map(constant, filter(None, [lit]))],
        "failed" if is_out else "working",
    )
    if not name:
        facts.append(row["count"])
        # A node that was searched for has a row of its own, which shows its pods.
        members = set(row["members"]) - {one["name"] for one in layout.rows}
        if pods := [pod for pod in data["replicas"] if pod["node"] in members]:
            add_tokens(
                picture, data, pods, Box(layout.bar_x, y + middle - 10, layout.bar_width, 20)
            )
        else:
            body += _draw_group(row["count"]["value"], layout.bar_x, layout.bar_width, middle)
    elif data["preemption"]:
        w = max(layout.bar_width * row["capacity"] / layout.largest[data["resource"]], 60)
        h = min(layout.upper / 2 - 4, 19) if row["chosen"] else 21
        body += draw_victims(
            data, row, Box(layout.bar_x, middle - (h + 1.5 if row["chosen"] else h / 2), w, h)
        )
        facts += [fact for need in data["needs"] for fact in need["facts"]]
        facts += [constant(one["name"]) for one in data["replicas"] if data["unchanged"]]
    else:
        thick, thin = max(min(layout.upper - 15, 30), 13), 7 if layout.upper > 42 else 3
        gap = 3 if layout.upper > 26 else 1
        top = y + middle - (thick + thin + gap) / 2
        # The space around the name can be clicked too.
        body = (
            f'<g opacity="0">{draw_rect(8, 3, room + 8, layout.upper - 6, fill="paper")}</g>{body}'
        )
        other = "memory" if data["resource"] == "cpu" else "cpu"
        for resource, dy, h in ((data["resource"], 0, thick), (other, thick + gap, thin)):
            share = get_usage(data, row, resource)["capacity"] / layout.largest[resource]
            box = Box(layout.bar_x, top + dy, max(layout.span * share, 30), h)
            add_bar(picture, data, row, resource, box, layout.bar_x + layout.bar_width)
    picture.put(
        f"node/{name}" if name else f"group/{row['group']}",
        0,
        y,
        layout.bar_x + layout.bar_width,
        layout.upper,
        body,
        kind="Node" if name else "group",
        name=name or row["group"],
        label=", ".join([f"Node {name}" if name else title, *row["labels"]]),
        state="nominated" if row.get("chosen") else "ready" if name == data["winner"] else state,
        facts=tuple(facts),
    )


def _name_victims(data: Frame, node: str, room: float) -> str:
    """Name the pods that an earlier preemption took from a node, which its bars no longer show."""
    cause = data.get("victim_cause")
    if not cause or cause["node"] != node or data["preemption"]:
        return ""
    # The other steps of the story do not speak of the preemption.
    if data["is_at_step"] and data["unchecked"] != NOMINATED:
        return ""
    names = [key.rpartition("/")[2] for key in cause["victims"]]
    # The end of a generated name tells it from its replicas, and the headline has the app.
    endings = [GENERATED_NAME.sub(r"…\1", name) for name in names]
    for words in (f"evicted {join_names(one)}" for one in (names, endings)):
        if measure_text(words, 12) <= room:
            return words
    return f"evicted {plural(len(cause['victims']), 'pod')}"


def _name_lit_fact(data: Frame, node: str) -> str:
    """Name what decided about a node itself. The verdict of a rejected node has said it already."""
    for factor in list_factors(data, node) if data["points"] else ():
        key = shorten_key(factor["key"])
        facts = {
            "taint": f"taint {key}",
            "image": f"has {key}",
            "label": f"no {key} label",
            "size": "other size",
            "preference": format_selector(map(Requirement._make, factor["selector"])),
        }
        if factor["kind"] in facts:
            return facts[factor["kind"]]
    return ""


def _draw_group(count: int, x: float, width: float, middle: float) -> str:
    """Draw a small box for each node of a group that fits on two lines."""
    across = int(width // 8)
    top = middle - (9 if count > across else 4)
    return "".join(
        draw_rect(
            x + n % across * 8,
            top + n // across * 10,
            6,
            8,
            radius=2,
            fill="line",
        )
        for n in range(min(count, 2 * across))
    )


def _add_verdict(picture: Picture, layout: Layout, data: Frame, row: Frame, y: float) -> None:
    key, facts = row["name"] or row["group"], list(row["reason_facts"])
    room = picture.width - layout.verdict_x - 30
    has_passed = row["verdict"] in ("passing", "scored")
    # A check mark would claim that the pod is still there, or that the node would still do.
    is_past = has_passed and (data.get("removal") or key in data["changed_nodes"])
    is_past = is_past and not data.get("what_if")
    has_mark = row["verdict"] != "unchecked" and not is_past
    body = draw_verdict(7, 0, passed=has_passed) if has_mark else ""
    words = row["reason"]
    if has_passed:
        words, note = "fits" if all(gate["ran"] for gate in data["gates"]) else "passes", words
        if is_past:
            words, note = "fit then", ""
        elif key == data["winner"] and data.get("volume"):
            words, note = "chosen", ""
        elif key == data["winner"] and not row["total"]:
            note = "and is chosen without scoring"
        elif apps := row.get("peer_apps"):
            note = f"has {join_names(apps, 2)}"
            facts.append(constant(note))
        elif row["name"] and row["peers"]["value"]:
            note = plural(row["peers"]["value"], "peer")
            facts.append(row["peers"])
        x = 50 if words == "fits" else 74
        room = layout.score_x - layout.verdict_x - 24 if row["total"] else room
        body += draw_label(22, 4.5, words, 60, fill="muted" if is_past else "deep-ok")
        if note and room > 80:
            body += draw_label(x, 4.5, note, room - x + 22, size=12, fill="muted")
    else:
        ink = "deep-alarm" if row["verdict"] == "rejected" else "muted"
        max_lines = 2 if layout.height > 30 else 1
        fits = len(wrap_text(words, room, 12)) <= max_lines
        shown = words if fits else str(row.get("brief_reason", words))
        if max_lines > 1 and wrap_text(shown, room, 12)[1:]:
            body += draw_paragraph(22, -4, shown, room, max_lines=2, size=12, fill=ink)[0]
        else:
            body += draw_label(22, 4.5, shown, room, fill=ink)
    picture.add(
        f"verdict/{key}",
        layout.verdict_x,
        y,
        body,
        kind="verdict" if row["name"] else "",
        name=f"{row['plugin'] or 'NodeResourcesFit'}/{key}",
        label=f"{key}: {words}",
        state=row["reason"],
        facts=tuple(facts),
    )


def _add_score(picture: Picture, layout: Layout, data: Frame, row: Frame, y: float) -> None:
    """Stack the points of the plugins that score the nodes differently, and add them up."""
    key, points = row["name"] or row["group"], compute("sum", *row["parts"])
    total, is_winner = str(points["value"]), key == data["winner"]
    sums = (sum(part["value"] for part in one.get("parts", ())) for one in layout.rows)
    scale = layout.score_width / max(100, *sums)
    body, terms, x, is_told = "", [], 0.0, False
    h = 17 if layout.is_stacked else max(min(layout.height - 8, 22), 15)
    for column, part in zip(data["points"]["columns"], row["parts"], strict=True):
        name, color = describe_plugin(data["points"], *column["plugins"])
        w, words = scale * part["value"], str(part["value"])
        body += draw_rect(x, -h / 2, w, h, radius=min(w / 2, 3), fill=color)
        if measure_text(words, 12) < w - 1:
            body += draw_label(x + w / 2, 4, words, w, size=12, fill="paper", anchor="middle")
            is_told = len(row["parts"]) == 1
        terms.append(f"{name} {words}")
        x += w + 1
    if not is_told:
        end = picture.width - layout.score_x - 14 if row["parts"][1:] else x + 16
        body += draw_label(end, 5, total, TOTAL_WIDTH - 8, size=14, bold=is_winner, anchor="end")
    picture.add(
        f"score/{key}",
        layout.score_x,
        y,
        body,
        kind="score" if row["name"] else "",
        name=key,
        label=", ".join([f"{key}: {total} points", *terms]),
        state=total,
        facts=(points, *row["parts"]),
    )


def _add_cost(picture: Picture, layout: Layout, row: Frame, y: float) -> None:
    room = picture.width - layout.verdict_x - 10
    ink = "deep-scheduler" if row["chosen"] else "ink" if row["victims"] else "muted"
    body = draw_label(0, -3, row["cost"], room, bold=row["chosen"], fill=ink)
    body += draw_label(0, 12, row["outcome"], room, size=12, fill="muted")
    label, facts = f"{row['name']}: {row['cost']}, {row['outcome']}", tuple(row["facts"])
    picture.add(f"verdict/{row['name']}", layout.verdict_x, y, body, label=label, facts=facts)
