"""Draw a scheduling decision as a table with a row for each node or group of nodes.

From left to right, a row shows the node's pods, its path through the filters, and either the reason
why it was rejected or its score. On a narrow screen, the verdict moves below the node.
"""

from __future__ import annotations

from typing import Any

from kubelab.explain.scheduling import format_amount
from kubelab.sim.plurals import join_names
from kubelab.views.core.diagram import (
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_paragraph,
    draw_verdict,
    get_deep_shade,
    get_text_color_on,
    get_tint,
)
from kubelab.views.core.evidence import Fact, constant
from kubelab.views.core.fonts import clip_end, get_workload_name, measure_text, wrap_text
from kubelab.views.core.palette import SYSTEM_TONE
from kubelab.views.core.picture import (
    GROUND,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_rect,
    draw_text,
    escape_text,
)
from kubelab.views.core.words import plural
from kubelab.views.scheduler_view import queue
from kubelab.views.scheduler_view.arithmetic import DEFAULT_REQUESTS
from kubelab.views.scheduler_view.drawing_preemption import add_preemption
from kubelab.views.scheduler_view.parts import (
    MAX_HEIGHT,
    PICTURE_HEIGHT,
    RESOURCE_NAMES,
    add_pod_card,
    add_row_background,
    draw_node_name,
    shorten_pod_name,
)

HEADER_HEIGHT, FOOTER_HEIGHT = 40, 50
MAX_ROW_HEIGHT = 58
BAR_HEIGHT = 14
# The room beside a node's name for the button that changes the node.
EDIT_WIDTH = 34
# How far the block of a pod that does not fit may stick out of its node.
MAX_OVERFLOW = 12
SCORE_COLORS = ("scheduler", "kubelet", "proxy", "fill")
SHORT_PLUGIN_NAMES = {
    "NodeResourcesFit": "ResourcesFit",
    "NodeResourcesBalancedAllocation": "BalancedAllocation",
}


class Layout:
    """The horizontal positions of the table's columns."""

    def __init__(self, data: dict[str, Any], width: float) -> None:
        self.is_stacked = width < STACK_BELOW
        self.has_peers = any(row["name"] and row["peers"]["value"] for row in data["rows"])
        crowded = len(data["gates"]) > 4
        self.bar_x: float = 118 if self.is_stacked else 150
        extra = 62 + 40 * self.has_peers
        if self.is_stacked:
            self.bar_width = width - self.bar_x - extra - 6
        else:
            self.bar_width = (width - 440) * (0.24 if crowded else 0.46)
        self.free_end = self.bar_x + self.bar_width + 60
        self.peers_x = self.free_end + 24
        self.filter_x = 8 if self.is_stacked else self.bar_x + self.bar_width + extra + 14
        widths = [min(measure_text(gate["title"], 11), 70) + 8 for gate in data["gates"]]
        if self.is_stacked or sum(widths) > width - self.filter_x - 150:
            widths = [min(20, 100 / max(len(widths), 1)) if self.is_stacked else 36] * len(widths)
        self.gate_widths = widths
        self.gate_x = [self.filter_x + sum(widths[:n]) + w / 2 for n, w in enumerate(widths)]
        self.score_x = self.filter_x + sum(widths) + 12
        self.score_width = width - self.score_x - 54
        self.largest_node = {
            name: max(
                [_get_usage(data, row, name)["capacity"] for row in data["rows"] if row["name"]]
                + [1]
            )
            for name in RESOURCE_NAMES
        }
        sums = (sum(part["value"] for part in row.get("parts", ())) for row in data["rows"])
        self.highest_score = max([*sums, 100])


def _get_usage(data: dict[str, Any], row: dict[str, Any], resource: str) -> dict[str, Any]:
    return row if resource == data["resource"] else dict(row["other"])


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw a frame of the scheduler view."""
    picture = Picture(PICTURE_HEIGHT if width >= STACK_BELOW else 0, width=width)
    top = add_pod_card(picture, data) if data["exists"] or data["decided"] else 0
    if data["preemption"]:
        add_preemption(picture, data, top)
        return picture
    layout = Layout(data, width)
    if data["rows"]:
        _add_header(picture, layout, data, top)
    y = top + HEADER_HEIGHT
    bottom = MAX_HEIGHT if len(data["rows"]) > 6 else PICTURE_HEIGHT
    # A pod that fits nowhere has more to explain below the table.
    footer = FOOTER_HEIGHT * (2 if not data.get("node") and len(data["rows"]) < 5 else 1)
    pitch = min((bottom - footer - y) / max(len(data["rows"]), 1), MAX_ROW_HEIGHT)
    for index, row in enumerate(data["rows"]):
        if layout.is_stacked:
            pitch = 74 if data["decided"] and row["next_page"] is None else 40
        _add_row(picture, layout, data, row, y, pitch - 2, shaded=index % 2 == 0)
        y += pitch
    _add_footer(picture, data, y + 2, max_lines=12 if layout.is_stacked else (bottom - y) // 16)
    return picture


def _add_header(picture: Picture, layout: Layout, data: dict[str, Any], y: float) -> None:
    def draw_caption(x: float, words: str, room: float, anchor: str = "start") -> str:
        return draw_label(x, 33, words, room, size=11, fill="muted", anchor=anchor)

    body = draw_heading(
        8,
        17,
        "Nodes, as the scheduler saw them" if data["decided"] and not data["what_if"] else "Nodes",
        300,
    )
    body += draw_caption(
        layout.bar_x, "CPU / memory" + " requests" * (layout.bar_width > 112), layout.bar_width + 24
    )
    body += draw_caption(layout.free_end, "Free", 40, "end")
    if layout.has_peers:
        body += draw_caption(layout.peers_x, "Peers", 40, "middle")
    if data["gates"] and not layout.is_stacked:
        body += draw_heading(layout.filter_x + 4, 17, "1. Filter", 100)
        if data["points"] or not data["done"]:
            body += draw_heading(max(layout.score_x, layout.filter_x + 80), 17, "2. Score", 100)
        if data["points"]:
            body += draw_caption(layout.score_x, "Points × weight", layout.score_width)
            body += draw_caption(picture.width - 10, "Total", 40, "end")
        for gate, x, room in zip(data["gates"], layout.gate_x, layout.gate_widths, strict=True):
            is_active = tuple(data["step"]) == ("filter", gate["plugin"])
            markup = draw_rect(0, 0, room, 17, radius=8, fill="scheduler") if is_active else ""
            ink = get_text_color_on("scheduler") if is_active else "muted"
            markup += draw_label(
                room / 2, 12, gate["title"], room - 4, size=11, fill=ink, anchor="middle"
            )
            key = f"filter/{gate['plugin']}"
            picture.put(key, x - room / 2, y + 21, room, 17, markup, label=gate["plugin"])
    if waiting := sum(entry["name"] != data["pod"] for entry in data["waiting"]):
        # The footer names these pods only if it has room.
        count = draw_label(0, 17, f"+{waiting} waiting", 90, size=11, fill="muted", anchor="end")
        picture.add("waiting", picture.width - 8, y, count, facts=(constant(waiting),))
    picture.put(
        "header", 0, y, picture.width, 0, body, layer=GROUND, facts=(constant(1), constant(2))
    )


def _add_row(
    picture: Picture,
    layout: Layout,
    data: dict[str, Any],
    row: dict[str, Any],
    y: float,
    height: float,
    *,
    shaded: bool,
) -> None:
    key = row["name"] or row["group"]
    if row["next_page"] is not None:
        words = "Next nodes in this group ▸" if row["next_page"] else "Back to the first nodes ▸"
        body = draw_label(20, height / 2 + 4, words, 240, fill=get_deep_shade("api"))
        name = f"{row['group']}#{row['next_page']}"
        picture.put("next", 0, y, 260, height, body, kind="group", name=name, label=words)
        return
    is_winner = bool(row["name"]) and row["name"] == data["winner"]
    add_row_background(picture, key, y, height, chosen=is_winner, shaded=shaded)
    upper = 38 if layout.is_stacked else height
    if row["name"]:
        _add_node(picture, layout, data, row, y, upper)
    else:
        _add_group(picture, layout, row, y, upper)
    if data["decided"]:
        middle = y + height - 18 if layout.is_stacked else y + height / 2
        _add_verdict(picture, layout, data, row, middle)
        if row["total"]:
            _add_score(picture, layout, data, row, middle)


def _add_node(
    picture: Picture,
    layout: Layout,
    data: dict[str, Any],
    row: dict[str, Any],
    y: float,
    height: float,
) -> None:
    is_winner, is_rejected = row["name"] == data["winner"], row["verdict"] == "rejected"
    indent = 18 if row["open"] else 8
    middle = height / 2
    room = layout.bar_x - indent - EDIT_WIDTH
    body, facts = draw_node_name(row["name"], row["labels"], indent, middle, room)
    has_caption = height > 46
    for index, resource in enumerate(RESOURCE_NAMES):
        top = middle - 7 * has_caption + (index - 1) * (BAR_HEIGHT + 1)
        body += _draw_bar(layout, data, row, resource, top)
        if free := _get_usage(data, row, resource)["free"]:
            amount = format_amount(resource, max(free["value"], 0))
            if resource == "memory" and free["value"] > 2**30:
                amount = f"{round(free['value'] / 2**30, 1):g}Gi"
            body += draw_label(layout.free_end, top + 11, amount, 48, size=11, anchor="end")
            facts += [free, constant(0)] if free["value"] < 0 else [free]
    if has_caption:
        lines = [(layout.bar_x, middle + 20, layout.free_end - layout.bar_x)]
    else:
        # Without room below the bars, the names go into their empty part.
        bars = zip(
            (-4, 11), (_measure_bar(layout, data, row, n) for n in RESOURCE_NAMES), strict=True
        )
        lines = [
            (layout.bar_x + used + 6, middle + dy, w - used - 8)
            for dy, (used, w) in bars
            if w - used > 100
        ]
    markup, omitted = _draw_workload_names(data, row["blocks"], lines)
    body += markup
    facts += [constant(omitted)] if omitted else []
    picture.put(f"edit/{row['name']}", layout.bar_x - EDIT_WIDTH + 2, y + middle - 11, 28, 22, "")
    baseline = middle + 4 - 7 * has_caption
    if row["peers"]["value"]:
        body += draw_heptagon(layout.peers_x - 8, baseline - 4, r=6, tone="muted")
        body += draw_label(layout.peers_x + 1, baseline, str(row["peers"]["value"]), 24, size=11)
    picture.put(
        f"node/{row['name']}",
        0,
        y,
        layout.free_end,
        height,
        body,
        kind="Node",
        name=row["name"],
        state="ready" if is_winner else "failed" if is_rejected else "working",
        facts=(*facts, row["peers"], *row["facts"]),
    )


def _draw_workload_names(
    data: dict[str, Any], blocks: list[dict[str, Any]], lines: list[tuple[float, float, float]]
) -> tuple[str, int]:
    """Name a node's workloads in their colors on lines of (x, y, room), and count the rest."""
    tones = {
        get_workload_name(one["pod"].rpartition("/")[2])
        + " terminating" * one["terminating"]: data["tones"][one["pod"]]
        for one in blocks
        if one["pod"]
    }
    names = sorted(tones, key=lambda name: (" " not in name, tones[name] == SYSTEM_TONE))
    body = ""
    for start, y, room in lines:
        x, is_last = start, y == lines[-1][1]
        while names:
            left = start + room - x - 26 * (is_last and len(names) > 1)
            if x > start and measure_text(names[0], 11) > left:
                break
            words, ink = clip_end(names[0], left, 11), get_deep_shade(tones[names.pop(0)])
            body += draw_text(x, y, words, size=11, fill=ink)
            x += measure_text(words, 11) + 7
        if names and is_last:
            body += draw_text(x - 4, y, f"+{len(names)}", size=11, fill="muted")
    return body, len(names)


def _measure_bar(
    layout: Layout, data: dict[str, Any], row: dict[str, Any], resource: str
) -> tuple[float, float]:
    """Return the width of a node's requests, including the new pod's, and that of its capacity."""
    usage = _get_usage(data, row, resource)
    width = max(layout.bar_width * usage["capacity"] / layout.largest_node[resource], 30)
    amount = sum(block["amount"] for block in usage["blocks"]) + data["requests"][resource]
    return width * amount / max(usage["capacity"], 1), width


def _draw_bar(
    layout: Layout, data: dict[str, Any], row: dict[str, Any], resource: str, y: float
) -> str:
    """Draw a node's capacity, with a block for each pod and one for the pod being scheduled."""
    usage, request = _get_usage(data, row, resource), data["requests"][resource]
    if not usage["capacity"]:
        return ""
    width = _measure_bar(layout, data, row, resource)[1]
    scale, x = width / usage["capacity"], layout.bar_x
    end = x + width
    body = draw_rect(x, y, width, BAR_HEIGHT, fill="paper", stroke="edge", width=1)

    def draw_block(pod: str, w: float, ink: str, **style: Any) -> str:
        # The name stays inside the node, even if the block sticks out.
        inside = min(w, end - x)
        name = shorten_pod_name(pod, inside - 4)
        markup = draw_rect(x, y, w, BAR_HEIGHT, radius=3, width=1, **style)
        return markup + (
            draw_text(x + inside / 2, y + 11, name, size=11, fill=ink, anchor="middle")
            if name
            else ""
        )

    blocks = [entry for entry in usage["blocks"] if entry["amount"]]
    if len(blocks) > width / 4:
        blocks = [{"pod": "", "amount": sum(entry["amount"] for entry in blocks), "peer": False}]
    for entry in blocks:
        w = min(entry["amount"] * scale, end - x)
        tone = data["tones"].get(entry["pod"], SYSTEM_TONE)
        if entry.get("terminating"):
            body += draw_block(entry["pod"], w, "muted", fill="paper", stroke="muted", dash="3 2")
        else:
            body += draw_block(entry["pod"], w, get_text_color_on(tone), fill=tone, stroke="paper")
        x += w
    w = min(max(request * scale, 4), end + MAX_OVERFLOW - x)
    if row["name"] == data["winner"]:
        return body + draw_block(
            data["pod"],
            w,
            get_text_color_on("scheduler"),
            fill="scheduler",
            stroke=get_deep_shade("scheduler"),
        )
    is_short = row["plugin"] == "NodeResourcesFit" and request > usage["free"]["value"]
    if request and (is_short or row["verdict"] in ("passing", "scored")):
        tone = "alarm" if is_short else "scheduler"
        body += draw_block(
            data["pod"],
            w,
            get_deep_shade(tone),
            fill=get_tint(tone),
            stroke=get_deep_shade(tone),
            dash="3 2",
        )
    return body


def _add_group(
    picture: Picture, layout: Layout, row: dict[str, Any], y: float, height: float
) -> None:
    """Draw the size of a group, and a small frame for each of its nodes that there is room for."""
    count, middle = row["count"]["value"], height / 2
    sign = ("▾ " if row["open"] else "▸ ") if row["expandable"] else ""
    words = plural(count, "node")
    body = draw_rect(0, 0, layout.free_end, height, fill="paper").replace(
        "<rect", '<rect opacity="0"'
    )
    name, facts = draw_node_name(sign + words, row["labels"], 8, middle, layout.bar_x - 12)
    body += name
    tone = {"rejected": "alarm", "unchecked": ""}.get(row["verdict"], "scheduler")
    per_line = int((layout.free_end - layout.bar_x - 14) // 9)
    lines = min(-(-count // per_line), 2)
    for index in range(min(count, 2 * per_line)):
        x, top = layout.bar_x + index % per_line * 9, middle - 5 * lines + index // per_line * 10
        edge = get_deep_shade(tone) if tone else "edge"
        body += draw_rect(x, top + 1, 7, 8, radius=2, fill=get_tint(tone), stroke=edge, width=1)
    if count > 2 * per_line:
        body += draw_label(
            layout.free_end, middle + 4, "…", 14, size=11, fill="muted", anchor="end"
        )
    picture.put(
        f"group/{row['group']}",
        0,
        y,
        layout.free_end,
        height,
        body,
        kind="group" if row["expandable"] else "",
        name=row["group"],
        label=words,
        state=f"{row['verdict']} {count}",
        facts=(row["count"], *row["facts"], *facts),
    )


def _add_verdict(
    picture: Picture, layout: Layout, data: dict[str, Any], row: dict[str, Any], y: float
) -> None:
    """Draw a row's path through the filters, and the reason if the path ends early."""
    is_rejected = row["verdict"] == "rejected"
    has_path = row["verdict"] != "unchecked" and (row["plugin"] or not is_rejected)
    marks, x, plugin = "", layout.filter_x - 8, row["plugin"] or "NodeResourcesFit"
    for gate, x in zip(data["gates"] if has_path else (), layout.gate_x, strict=False):
        if not gate["ran"]:
            marks += draw_rect(x - 7, -7, 14, 14, radius=7, fill="paper", stroke="rule")
            continue
        marks += draw_verdict(x, 0, passed=gate["plugin"] != row["plugin"])
        if gate["plugin"] == row["plugin"]:
            break
    body = (draw_line(layout.filter_x, 0, x, 0, stroke="rule") + marks) if marks else ""
    reason = row["reason"]
    if row["name"] and row["name"] == data["winner"] and not row["total"] and not is_rejected:
        reason = "fits, and is chosen without scoring"
    if reason:
        room = picture.width - x - 22
        baseline = -3 if len(wrap_text(reason, room, 11)) > 1 else 4
        ink = get_deep_shade("alarm") if is_rejected else "muted"
        size = 12 if measure_text(reason, 12) <= room else 11
        body += draw_paragraph(x + 14, baseline, reason, room, max_lines=2, size=size, fill=ink)[0]
    key = row["name"] or row["group"]
    picture.put(
        f"verdict/{key}",
        0,
        y,
        picture.width,
        0,
        body,
        shapes="rejected" if is_rejected else "passed",
        kind="verdict" if row["name"] else "",
        name=f"{plugin}/{key}",
        label=f"{key}: {reason or 'passes'}",
        state=reason,
        facts=tuple(row["reason_facts"]),
    )


def _name_column(column: dict[str, Any]) -> str:
    plugin, *others = column["plugins"]
    return "other plugins" if others else SHORT_PLUGIN_NAMES.get(plugin, str(plugin))


def _add_score(
    picture: Picture, layout: Layout, data: dict[str, Any], row: dict[str, Any], y: float
) -> None:
    body, x = "", 0.0
    columns = data["points"]["columns"]
    for column, part, color in zip(columns, row["parts"], SCORE_COLORS, strict=False):
        w = layout.score_width * part["value"] / layout.highest_score
        if not w:
            continue
        body += draw_rect(x, -10, max(w - 1, 1), 20, radius=3, fill=color)
        captions = (f"{_name_column(column)} {part['value']}", str(part["value"]))
        words = next((words for words in captions if measure_text(words, 11) <= w - 4), "")
        ink = "ink" if color == "fill" else get_text_color_on(color)
        body += draw_text(x + w / 2, 4, words, size=11, fill=ink, anchor="middle") if words else ""
        x += w
    is_winner = row["name"] == data["winner"]
    end, total = picture.width - 10 - layout.score_x, str(row["total"]["value"])
    body += draw_label(end, 5, total, 42, size=14, bold=is_winner, anchor="end")
    terms = [
        f"{_name_column(column)} {part['value']}"
        for column, part in zip(columns, row["parts"], strict=True)
    ]
    tip = " + ".join([*terms, f"{data['points']['equal']['value']} on every node"])
    body = f"<g><title>{escape_text(tip)} = {total}</title>{body}</g>"
    key = row["name"] or row["group"]
    picture.put(
        f"score/{key}",
        layout.score_x,
        y,
        end,
        0,
        body,
        kind="score" if row["name"] else "",
        name=f"{columns[0]['plugins'][0] if columns else ''}/{key}",
        label=f"{key}: {total} points",
        state=total,
        facts=(row["total"], *row["parts"]),
    )


def explain_lead(points: dict[str, Any]) -> str:
    """Explain the difference between the best node and the runner-up."""
    best, rival, lead = points["best"], points["rival"], points["lead"]["value"]
    if not lead:
        if (count := points["tied"]["value"]) > 1:
            rival = f"{'at least ' * points['more_may_tie']}{count} other nodes"
        return f"{best} ties with {rival}, and ties are broken at random."
    gaps = sorted(points["gaps"].items(), key=lambda entry: -entry[1]["value"])
    parts = [f"{SHORT_PLUGIN_NAMES.get(name, name)} {gap['value']:+}" for name, gap in gaps]
    relation = "leads" if lead > 0 else "trails"
    return f"{best} {relation} {rival} by {abs(lead)}: {', '.join(parts).replace(' -', ' −')}."


def _add_footer(picture: Picture, data: dict[str, Any], y: float, max_lines: float) -> None:
    """Draw what the table adds up to: the lead of the winner, the error message or the queue."""
    room = picture.width - 16
    # Each entry has a key, a text, a color and the facts behind the text.
    notes: list[tuple[str, str, str, list[Fact]]] = []
    if points := data["points"]:
        legend_height = _add_legend(picture, points, y)
        y, max_lines = y + legend_height, max_lines - 1
        facts = [points["lead"], points["tied"], *points["gaps"].values()]
        notes.append(("lead", explain_lead(points), "ink", facts))
        equal, facts = f"Every total includes {points['equal']['value']} points", [points["equal"]]
        if data.get("has_default_requests"):
            # Both fit on one line, which is all that is left with six nodes.
            equal += f" that all nodes get. In ResourcesFit, {DEFAULT_REQUESTS}."
            facts.append(constant(DEFAULT_REQUESTS))
        else:
            equal += " from plugins that score these nodes equally."
        notes.append(("equal", equal, "muted", facts))
    elif data["done"] and not data["winner"]:
        words = f"No node fits. {data['message']}"
        notes.append(("message", words, get_deep_shade("alarm"), [data["message_source"]]))
        if fix := data["fix"]:
            notes.insert(0, ("fix", fix["text"], "ink", [constant(fix["text"])]))
        for node, remedy in data["remedies"].items():
            words = f"It would fit on {node} with {remedy['value']}."
            notes.append((f"remedy/{node}", words, "muted", [remedy]))
    elif not data["decided"]:
        notes.append(("undecided", queue.explain_missing_decision(data), "ink", []))
    if preempted := data["preempted"]:
        # Only the explanation of the scores is more important.
        notes.insert(
            1 if points else 0, ("preempted", preempted["text"], "ink", preempted["facts"])
        )
    if any(block.get("terminating") for row in data["rows"] for block in row.get("blocks", ())):
        words = "A gray dashed pod is terminating. Its requests count until it is gone."
        position = sum(
            key in ("fix", "lead", "preempted", "message", "undecided") for key, *_ in notes
        )
        notes.insert(position, ("terminating", words, "muted", []))
    others = [entry for entry in data["waiting"] if entry["name"] != data["pod"]]
    if others:
        names = [f"{entry['name'].rpartition('/')[2]} ({entry['state']})" for entry in others]
        facts = [constant(len(names) - 2)] if names[2:] else []
        notes.append(("queue", f"Also waiting: {join_names(names, 2)}.", "muted", facts))
    if any(row["name"] and row["peers"]["value"] for row in data["rows"]):
        words = "Peers are the pods that count for this pod's spreading or affinity."
        notes.append(("peers", words, "muted", []))
    for key, words, ink, facts in notes:
        if max_lines < 1:
            break
        limit = int(max_lines)
        body, height = draw_paragraph(8, 12, words, room, max_lines=limit, fill=ink)
        kind = "answer" if key == "message" else ""
        name = "FailedScheduling" if kind else ""
        is_new = bool(kind) and data["step"][0] == "end"
        picture.put(
            key, 0, y, room, height, body, kind=kind, name=name, ring=is_new, facts=tuple(facts)
        )
        y, max_lines = y + height, max_lines - height / 16


def _add_legend(picture: Picture, points: dict[str, Any], y: float) -> float:
    body, x, top = "", 8.0, 0.0
    for column, color in zip(points["columns"], SCORE_COLORS, strict=False):
        words = _name_column(column)
        words += "" if column["plugins"][1:] else f" ×{column['weight']['value']}"
        width = min(measure_text(words, 11), 180)
        if x + width + 14 > picture.width:
            x, top = 8, top + 16
        body += draw_rect(x, top + 3, 10, 10, radius=2, fill=color)
        body += draw_label(x + 14, top + 12, words, width + 1, size=11)
        x += width + 28
    shift = max(picture.width - x, 0) if picture.width >= STACK_BELOW else 0
    facts = tuple(column["weight"] for column in points["columns"])
    picture.put("legend", shift, y, x, top + 16, body, facts=facts)
    return top + 16
