"""Draw a node's capacity as bars, with a block for its pods and one for the pod being scheduled."""

from __future__ import annotations

from collections import Counter
from typing import Any, NamedTuple

from kubelab.views.core.diagram import get_text_color_on, get_tint
from kubelab.views.core.fonts import get_workload_name, measure_text
from kubelab.views.core.picture import draw_rect, draw_text
from kubelab.views.core.words import plural

Frame = dict[str, Any]
# How far the block of a pod that does not fit may stick out of its node.
MAX_OVERFLOW = 20
MIN_BLOCK_WIDTH = 6
# The fill, the color of the dashed border and the text color of a block.
Style = tuple[str, str, str]
OTHER: Style = ("fill", "", "ink")
LEAVING: Style = ("paper", "muted", "muted")
FAILING: Style = ("tint-alarm", "deep-alarm", "deep-alarm")


class Box(NamedTuple):
    x: float
    y: float
    w: float
    h: float


def get_usage(data: Frame, row: Frame, resource: str) -> Frame:
    return row if resource == data["resource"] else row["other"]


def _name_pod(key: str) -> str:
    return get_workload_name(key.rpartition("/")[2])


def _draw_block(box: Box, style: Style, *captions: str) -> str:
    """Draw a block with the first of its captions that fits."""
    fill, edge, ink = style
    body = draw_rect(*box, fill=fill, stroke=edge, dash="4 3" if edge and box.w > 12 else "")
    for words in captions:
        if words and box.h > 12 and measure_text(words, 12) <= box.w - 4:
            x, y = box.x + box.w / 2, box.y + box.h / 2 + 4
            return body + draw_text(x, y, words, size=12, fill=ink, anchor="middle")
    return body


def draw_usage(data: Frame, row: Frame, resource: str, box: Box) -> str:
    """Draw the requests for one resource by workload, followed by that of the new pod."""
    usage, request, tone = get_usage(data, row, resource), data["requests"][resource], data["tone"]
    amounts: Counter[tuple[str, Style]] = Counter()
    for block in usage["blocks"]:
        name = _name_pod(block["pod"]) if box.h > 12 else ""
        amounts[name, LEAVING if block.get("terminating") else OTHER] += block["amount"]
    body = draw_rect(*box, fill="paper", stroke="rule", width=1)
    x, end, scale = box.x, box.x + box.w, box.w / max(usage["capacity"], 1)
    for (name, style), amount in (+amounts).most_common():
        w = min(amount * scale, end - x)
        body += _draw_block(box._replace(x=x, w=max(w - 1, w / 2)), style, name)
        x += w
    is_short = row["plugin"] == "NodeResourcesFit" and request > usage["free"]["value"]
    if request and (row["plugin"] == "NodeResourcesFit" or not row["reason"]):
        w = min(max(request * scale, MIN_BLOCK_WIDTH), end + MAX_OVERFLOW - x)
        style, name = FAILING if is_short else ("none", tone, tone), ""
        if row["name"] == data["winner"]:
            style, name = (tone, "", get_text_color_on(tone)), _name_pod(data["pod"])
            style = (get_tint(tone), tone, tone) if data.get("what_if") else style
        body += _draw_block(box._replace(x=x, w=w), style, name)
        x += w
    # Pods that request little or nothing have no visible block, so the empty part counts all pods.
    if box.h > 12 and end - x > 64 and usage["blocks"] and usage["blocks"][0]["pod"]:
        words, y = plural(len(usage["blocks"]), "pod"), box.y + box.h / 2 + 4
        body += draw_text(end - 6, y, words, size=12, fill="muted", anchor="end")
    return body


def draw_victims(data: Frame, row: Frame, box: Box) -> str:
    """Draw a node's pods by falling priority, and the nominated pod below its victims."""
    victims, scale = row["victims"], box.w / max(row["capacity"], 1)
    blocks = [block for block in row["blocks"] if block["amount"] or block["pod"] in victims]
    blocks.sort(key=lambda block: (block["pod"] in victims, -block["priority"]))
    # A victim may request nothing, for example if it is evicted because of anti-affinity.
    widths = [
        max(one["amount"] * scale, MIN_BLOCK_WIDTH * (one["pod"] in victims)) for one in blocks
    ]
    squeeze = min(box.w / max(sum(widths), 1), 1)
    body, x, freed = draw_rect(*box, fill="paper", stroke="rule", width=1), box.x, box.x
    for block, w in zip(blocks, (w * squeeze for w in widths), strict=True):
        pod, priority = block["pod"], str(block["priority"])
        style = OTHER if pod not in victims else FAILING if row["chosen"] else LEAVING
        captions = (f"{_name_pod(pod)} · {priority}", priority) if pod else ()
        body += _draw_block(box._replace(x=x, w=max(w - 2, w / 2)), style, *captions)
        if pod in row["protected"]:
            body += draw_rect(x, box.y + box.h - 2, w - 2, 3, radius=1, fill="deep-ok")
        x += w
        freed = freed if pod in victims else x
    if row["chosen"]:
        words, tone = f"↑ {_name_pod(data['pod'])} · {data['priority'] or 0}", data["tone"]
        w = min(max(data["request"] * scale, measure_text(words, 12) + 12), box.w)
        below = Box(min(freed, box.x + box.w - w), box.y + box.h + 3, w, box.h)
        body += _draw_block(below, (get_tint(tone), tone, tone), words)
    return body
