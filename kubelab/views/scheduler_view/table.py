"""Draw a row for each node or group of nodes: its requests, the filters' verdict and its score.

In preemption, the same rows show the victims and what evicting them would cost. On a narrow screen,
the verdict and the score move below the node.
"""

from __future__ import annotations

from kubelab.views.core.diagram import (
    draw_card,
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_paragraph,
    draw_verdict,
)
from kubelab.views.core.evidence import constant
from kubelab.views.core.fonts import clip_end, shorten_host_name, wrap_text
from kubelab.views.core.picture import GROUND, HEIGHT, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.words import plural
from kubelab.views.scheduler_view.bars import Box, Frame, draw_usage, draw_victims, get_usage

HEADER_HEIGHT, NOTES_HEIGHT, MAX_PITCH, STACKED_PITCH = 28, 34, 57, 86
BAR_X, TOTAL_WIDTH = 122, 48
# What each Score plugin rewards, and its color.
PLUGINS = {
    "NodeResourcesFit": ("resources", "deep-scheduler"),
    "NodeResourcesBalancedAllocation": ("balance", "teal"),
    "PodTopologySpread": ("spread", "navy"),
    "NodeAffinity": ("affinity", "olive"),
    "InterPodAffinity": ("neighbors", "violet"),
    "TaintToleration": ("taints", "brown"),
    "ImageLocality": ("image", "steel"),
}


class Layout:
    """The positions of the table's columns, and of the two parts of a row."""

    def __init__(self, data: Frame, width: float, top: float) -> None:
        self.rows: list[Frame] = (data["preemption"] or data)["rows"]
        self.is_stacked = is_stacked = width < STACK_BELOW
        self.top = top + HEADER_HEIGHT + 20 * is_stacked
        room = (HEIGHT - self.top - NOTES_HEIGHT) / max(len(self.rows), 1)
        self.pitch = STACKED_PITCH if is_stacked else min(room, MAX_PITCH)
        self.height = self.pitch * 0.9
        # The height of the part with the name and the bars, and the middle of the verdict's line.
        self.upper = 44 if is_stacked else self.height
        self.middle = 58 if is_stacked else self.height / 2
        share = 0.35 if data["preemption"] else 0.275
        self.bar_width = width - BAR_X - 26 if is_stacked else width * share
        self.verdict_x = 14 if is_stacked else BAR_X + self.bar_width + 32
        self.score_x = 84 if is_stacked else max(width * 0.665, self.verdict_x + 150)
        count = len(data["points"]["columns"]) if data["points"] else 0
        self.column_width = (width - self.score_x - TOTAL_WIDTH) / max(count, 1)
        nodes = [row for row in self.rows if row["name"]]
        self.largest = {
            name: max([1, *(get_usage(data, row, name)["capacity"] for row in nodes)])
            for name in ([data["resource"]] if data["preemption"] else ["cpu", "memory"])
        }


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
    if data["exists"] or data["decided"]:
        # The pod waits behind the large one in its card, and travels from there to its node.
        chosen, x, y = picture.piece(f"node/{data['winner']}"), 32.0, 35.0
        if chosen:
            x, y = BAR_X + layout.bar_width + 14, chosen.y + layout.upper / 2
        style = "dashed" if data.get("what_if") else "solid"
        body = draw_heptagon(0, 0, r=9, tone=data["tone"], style=style) if chosen else ""
        picture.add(f"placed/{data['pod']}", x, y, body, glides=True)
    return layout.top + len(layout.rows) * layout.pitch


def describe_plugin(points: Frame, plugin: str, *others: str) -> tuple[str, str]:
    """Return the name and the color of the scores of a plugin, or of several together."""
    name, color = ("others", "muted") if others else PLUGINS.get(plugin, (plugin, "muted"))
    return (points["fit_rewards"] or name) if name == "resources" else name, color


def _add_header(picture: Picture, layout: Layout, data: Frame, y: float) -> None:
    words, stage, facts = "Requested CPU and memory", "", [constant(step) for step in (1, 2, 3)]
    baseline, end = layout.top - y - 8, picture.width - 14
    if data["preemption"]:
        resource = data["resource"].replace("cpu", "CPU")
        words, stage = f"Requested {resource}, with each pod's priority", "3 Preempt"
    elif data["decided"] and data["step"][0] != "take":
        asks = (gate["ask"] for gate in data["gates"] if gate["plugin"] == data["step"][1])
        stage = ": ".join(["1 Filter", *asks])
    has_bars = any(row["name"] for row in layout.rows)
    body = draw_heading(14 if layout.is_stacked else BAR_X, 20, words * has_bars, 300)
    if not (layout.is_stacked and data["points"]):
        body += draw_heading(layout.verdict_x, baseline, stage, end - layout.verdict_x)
    if data["points"]:
        body += draw_heading(layout.score_x - 8, baseline, "2 Score:", 60, anchor="end")
        body += draw_heading(end, baseline, "total", 34, anchor="end")
        for index, column in enumerate(data["points"]["columns"]):
            name, color = describe_plugin(data["points"], *column["plugins"])
            x = layout.score_x + index * layout.column_width
            body += draw_label(x, baseline, name, layout.column_width - 2, fill=color)
    picture.put("header", 0, y, picture.width, 0, body, layer=GROUND, facts=tuple(facts))


def _add_node(picture: Picture, layout: Layout, data: Frame, row: Frame, y: float) -> None:
    """Draw the name and labels of a node with its bars, or those of a group with its nodes."""
    name, middle, room = row["name"], layout.upper / 2, BAR_X - 20
    title = name or plural(row["count"]["value"], "node")
    is_out = row.get("verdict") in ("rejected", "unchecked") or row.get("victims") == {}
    caption = ", ".join(row["labels"]) if layout.upper >= 29 else ""
    words, ink = shorten_host_name(title, room, 12, True), "muted" if is_out else "ink"
    body = draw_label(
        14, middle + (-2 if caption else 5), words, room, size=14, bold=True, fill=ink
    )
    if caption:
        body += draw_label(
            14, middle + 12, clip_end(caption, room, 12), room, size=12, fill="muted"
        )
    facts, state = list(row["facts"]), "failed" if is_out else "working"
    if not name:
        facts.append(row["count"])
        body += _draw_group(row["count"]["value"], layout.bar_width, middle)
    elif data["preemption"]:
        w = max(layout.bar_width * row["capacity"] / layout.largest[data["resource"]], 60)
        h = min(layout.upper / 2 - 4, 19) if row["chosen"] else 21
        body += draw_victims(
            data, row, Box(BAR_X, middle - (h + 1.5 if row["chosen"] else h / 2), w, h)
        )
        facts += [fact for need in data["needs"] for fact in need["facts"]]
    else:
        thick, thin = (21, 8) if layout.upper > 42 else (15, 5) if layout.upper > 27 else (13, 3)
        top = middle - (thick + thin + 3) / 2
        for resource, dy, h in (("cpu", 0, thick), ("memory", thick + 3, thin)):
            share = get_usage(data, row, resource)["capacity"] / layout.largest[resource]
            box = Box(BAR_X, top + dy, max(layout.bar_width * share, 30), h)
            body += draw_usage(data, row, resource, box)
        facts.append(constant(len(row["blocks"])))
    picture.put(
        f"node/{name}" if name else f"group/{row['group']}",
        0,
        y,
        BAR_X + layout.bar_width,
        layout.upper,
        body,
        kind="Node" if name else "group",
        name=name or row["group"],
        label=", ".join([f"Node {name}" if name else title, *row["labels"]]),
        state="nominated" if row.get("chosen") else "ready" if name == data["winner"] else state,
        facts=tuple(facts),
    )


def _draw_group(count: int, width: float, middle: float) -> str:
    """Draw a small box for each node of a group that fits on two lines."""
    across = int(width // 8)
    top = middle - (9 if count > across else 4)
    return "".join(
        draw_rect(
            BAR_X + n % across * 8,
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
    body = "" if row["verdict"] == "unchecked" else draw_verdict(7, 0, passed=has_passed)
    words = row["reason"]
    if has_passed:
        words, note = "fits" if all(gate["ran"] for gate in data["gates"]) else "passes", words
        if key == data["winner"] and not row["total"]:
            note = "and is chosen without scoring"
        elif row["name"] and row["peers"]["value"]:
            note = plural(row["peers"]["value"], "matching pod")
            facts.append(row["peers"])
        x = 50 if words == "fits" else 74
        room = layout.score_x - layout.verdict_x - 24 if row["total"] else room
        body += draw_label(22, 4.5, words, 50, fill="deep-ok")
        if note and room > 100:
            body += draw_label(x, 4.5, note, room - x + 22, size=12, fill="muted")
    else:
        ink = "deep-alarm" if row["verdict"] == "rejected" else "muted"
        if layout.height > 30 and wrap_text(words, room, 12)[1:]:
            body += draw_paragraph(22, -4, words, room, max_lines=2, size=12, fill=ink)[0]
        else:
            body += draw_label(22, 4.5, words, room, fill=ink)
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
    """Draw a bar for each plugin that scores the nodes differently, and the total."""
    key, total = row["name"] or row["group"], str(row["total"]["value"])
    columns, is_winner = data["points"]["columns"], key == data["winner"]
    highest = max([100, *(part["value"] for one in layout.rows for part in one.get("parts", ()))])
    body, terms, h = "", [], min(layout.height - 8, 22)
    for index, (column, part) in enumerate(zip(columns, row["parts"], strict=True)):
        name, color = describe_plugin(data["points"], *column["plugins"])
        x, w = index * layout.column_width, (layout.column_width - 8) * part["value"] / highest
        is_solid = is_winner and w > 30
        bar = draw_rect(x, -h / 2, w, h, radius=min(w / 2, 5), fill=color)
        body += bar if is_solid else f'<g opacity=".28">{bar}</g>'
        ink = "paper" if is_solid else "ink"
        body += draw_label(x + 4, 4, str(part["value"]), 50, size=12, fill=ink)
        terms.append(f"{name} {part['value']}")
    end = picture.width - layout.score_x - 14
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
        facts=(row["total"], *row["parts"]),
    )


def _add_cost(picture: Picture, layout: Layout, row: Frame, y: float) -> None:
    room = picture.width - layout.verdict_x - 10
    ink = "deep-scheduler" if row["chosen"] else "ink" if row["victims"] else "muted"
    body = draw_label(0, -3, row["cost"], room, bold=row["chosen"], fill=ink)
    body += draw_label(0, 12, row["outcome"], room, size=12, fill="muted")
    label, facts = f"{row['name']}: {row['cost']}, {row['outcome']}", tuple(row["facts"])
    picture.add(f"verdict/{row['name']}", layout.verdict_x, y, body, label=label, facts=facts)
