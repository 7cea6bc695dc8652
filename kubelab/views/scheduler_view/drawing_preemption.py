"""Draw preemption: each node's pods with their priorities, the victims, and the cost of each
choice.
"""

from __future__ import annotations

from typing import Any

from kubelab.sim.plurals import join_names
from kubelab.views.core.diagram import (
    draw_heading,
    draw_label,
    draw_paragraph,
    draw_pill,
    get_deep_shade,
    get_tint,
    measure_pill,
)
from kubelab.views.core.evidence import constant
from kubelab.views.core.fonts import measure_text
from kubelab.views.core.palette import SYSTEM_TONE
from kubelab.views.core.picture import STACK_BELOW, Picture, draw_path, draw_rect, draw_text
from kubelab.views.core.words import plural
from kubelab.views.scheduler_view.parts import (
    MAX_HEIGHT,
    PICTURE_HEIGHT,
    RESOURCE_NAMES,
    add_row_background,
    draw_node_name,
    shorten_pod_name,
)

CRITERIA = {
    "violations": "fewest budget violations",
    "highest_priority": "lowest top priority",
    "priority_sum": "lowest priority sum",
    "victim_count": "fewest victims",
    "start_time": "latest start",
}
BLOCK_HEIGHT, MIN_BLOCK_WIDTH = 26, 8
# The row of the chosen node is this much higher, to make room for the nominated pod.
NOMINEE_HEIGHT = 34


def add_preemption(picture: Picture, data: dict[str, Any], top: float) -> None:
    """Draw the candidates for preemption below the pod's card."""
    preemption, width = data["preemption"], picture.width
    is_stacked = width < STACK_BELOW
    bar_x, bar_width = (8.0, width - 16) if is_stacked else (112.0, (width - 112) * 0.56)
    caption = (
        f"Pods by {RESOURCE_NAMES[data['resource']].replace('Memory', 'memory')} request, with "
        "their priority"
    )
    body = draw_heading(8, 17, "3. Preempt", 200) + draw_label(
        bar_x, 33, caption, bar_width, size=11, fill="muted"
    )
    if not is_stacked:
        body += draw_label(
            bar_x + bar_width + 14, 33, "Cost of making room", 200, size=11, fill="muted"
        )
    picture.put("header", 0, top, width, 40, body, facts=(constant(3),))
    y = top + 40
    if budgets := sorted(
        {name for row in preemption["rows"] for name in row["protected"].values()}
    ):
        words = (
            f"Underlined pods are protected by PodDisruptionBudget {join_names(budgets)}, "
            "so they are spared first, whatever their priority."
        )
        body, height = draw_paragraph(8, 9, words, width - 16, size=11, fill="deep-controllers")
        picture.put("budgets", 0, y, width, height, body, facts=(constant(join_names(budgets)),))
        y += height
    bottom = MAX_HEIGHT if len(preemption["rows"]) > 4 else PICTURE_HEIGHT
    pitch = min((bottom - 44 - y - NOMINEE_HEIGHT) / len(preemption["rows"]), 76)
    largest = max([row["capacity"] for row in preemption["rows"]] + [1])
    for row in preemption["rows"]:
        upper = 112 if is_stacked else pitch - 3
        height = upper + NOMINEE_HEIGHT * row["chosen"]
        add_row_background(picture, row["name"], y, height, chosen=row["chosen"], shaded=True)
        bar_y = 80 if is_stacked else (upper - BLOCK_HEIGHT) / 2
        node_width = max(bar_width * row["capacity"] / largest, 60)
        body, facts = draw_node_name(
            row["name"],
            row["labels"],
            8,
            18 if is_stacked else upper / 2,
            200 if is_stacked else 100,
        )
        body += _draw_pods(data, row, bar_x, bar_y, node_width)
        x = 8 if is_stacked else bar_x + bar_width + 14
        body += _draw_cost(
            row, x, 46 if is_stacked else upper / 2 - 4, width - x - 6, upper, is_stacked
        )
        picture.put(
            f"node/{row['name']}",
            0,
            y,
            width,
            height,
            body,
            kind="Node",
            name=row["name"],
            state="nominated" if row["chosen"] else "working" if row["victims"] else "failed",
            facts=(
                *row["facts"],
                *facts,
                *(fact for need in data["needs"] for fact in need["facts"]),
            ),
        )
        y += height + 3
    _add_criteria(picture, preemption, y)


def _draw_cost(
    row: dict[str, Any], x: float, y: float, room: float, height: float, is_stacked: bool
) -> str:
    outcome, lines = row["outcome"], 2 if height >= 56 else 1
    if row["chosen"]:
        victims = [f"{key.rpartition('/')[2]} ({n})" for key, n in row["victims"].items()]
        outcome, lines = f"{outcome}: evicts {', '.join(victims)}", 2 if is_stacked else 3
    markup, used = draw_paragraph(x, y + 15, outcome, room, max_lines=lines, size=11, fill="muted")
    if used > 15 and not row["chosen"] and not is_stacked:
        y -= 7
        markup, _ = draw_paragraph(x, y + 15, outcome, room, max_lines=lines, size=11, fill="muted")
    return draw_label(x, y, row["cost"], room, bold=True) + markup


def _draw_block(x: float, y: float, w: float, pod: str, suffix: str, ink: str, **style: Any) -> str:
    """Draw a pod with as much of its name and priority as fits."""
    name = shorten_pod_name(pod, w - 6 - measure_text(f" · {suffix}", 11))
    words = f"{name} · {suffix}" if name else suffix
    body = draw_rect(x, y, w, BLOCK_HEIGHT, **style)
    if pod and measure_text(words, 11) <= w - 2:
        body += draw_text(x + w / 2, y + 17, words, size=11, fill=ink, anchor="middle")
    return body


def _draw_pods(data: dict[str, Any], row: dict[str, Any], x: float, y: float, width: float) -> str:
    """Draw a node's pods from the highest priority to the lowest, with the victims last."""
    victims, end = row["victims"], x + width
    body = draw_rect(x, y, width, BLOCK_HEIGHT, fill="paper", stroke="edge", width=1)
    blocks = [block for block in row["blocks"] if block["amount"] or block["pod"] in victims]
    blocks.sort(key=lambda block: (block["pod"] in victims, -block["priority"]))
    scale = width / max(row["capacity"], 1)
    # A victim may request nothing, for example if it is evicted because of anti-affinity.
    widths = [
        max(block["amount"] * scale, MIN_BLOCK_WIDTH * (block["pod"] in victims))
        for block in blocks
    ]
    squeeze = min(width / max(sum(widths), 1), 1)
    freed = None
    for block, w in zip(blocks, (w * squeeze for w in widths), strict=True):
        tone = data["tones"].get(block["pod"], SYSTEM_TONE)
        style: dict[str, Any] = {"fill": get_tint(tone), "stroke": get_deep_shade(tone), "width": 1}
        ink = "ink"
        if block["pod"] in victims:
            freed, ink = x if freed is None else freed, get_deep_shade("alarm")
            style = {
                "fill": get_tint("alarm"),
                "stroke": ink,
                "dash": "" if row["chosen"] else "4 3",
            }
            if row["chosen"]:
                style["fill"], ink = "alarm", "on-alarm"
        body += _draw_block(x, y, w, block["pod"], str(block["priority"]), ink, **style)
        if block["pod"] in row["protected"]:
            body += draw_rect(
                x + 1, y + BLOCK_HEIGHT - 4, w - 2, 4, radius=1, fill="deep-controllers"
            )
        x += w
    if row["chosen"]:
        w = min(max(data["request"] * scale, 110), width)
        x, y = min(x if freed is None else freed, end - w), y + BLOCK_HEIGHT + 10
        ink, tip = get_deep_shade("scheduler"), min(max(x, freed or x) + 14, end - 6)
        body += draw_path(f"M{tip:.1f} {y - 9:.1f}l6 8h-12Z", fill=ink)
        suffix = "nominated" if data["priority"] is None else str(data["priority"])
        body += _draw_block(x, y, w, data["pod"], suffix, ink, fill="paper", stroke=ink, dash="4 3")
    return body


def _add_criteria(picture: Picture, preemption: dict[str, Any], y: float) -> None:
    words = "Candidates are compared in this order."
    candidates, hidden = preemption["candidates"], preemption["hidden"]
    if candidates["value"] == 1:
        words = "There is only one candidate, so no comparison is needed."
    if hidden["value"]:
        words += f" Not shown: {plural(hidden['value'], 'node')}."
        words += f" Candidates found: {candidates['value']}." if candidates["value"] else ""
    body, top = draw_paragraph(8, 13, words, picture.width - 16, size=11, fill="muted")
    x, top = 8.0, top + 5
    for name in preemption["criteria"]:
        decides = name == preemption["decided_by"]
        width = measure_pill(CRITERIA[name], bold=decides)
        if x + width > picture.width:
            x, top = 8, top + 24
        body += draw_pill(
            x, top, CRITERIA[name], tone="scheduler" if decides else "", solid=decides
        )
        x += width + 8
    picture.put("criteria", 0, y, picture.width, top + 21, body, facts=(candidates, hidden))
