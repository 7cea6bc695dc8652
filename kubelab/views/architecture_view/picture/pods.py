"""Draw pods: large while there is room, then as a list of names, and then folded by app."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil
from typing import NamedTuple

from kubelab.views.architecture_view.facts.gauges import GAUGE_HEIGHT, describe_range, draw_gauge
from kubelab.views.architecture_view.facts.pod_rows import Relevance
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box, fit_grid
from kubelab.views.architecture_view.picture.folding import (
    Line,
    are_alike,
    fold_pods,
    group_replicas,
    list_shared_notes,
)
from kubelab.views.architecture_view.picture.pieces import choose_wording, get_acts, is_lit
from kubelab.views.core.drawing.diagram import Point, draw_heptagon, fits_heptagon
from kubelab.views.core.drawing.evidence import cite_name, compute, constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_name
from kubelab.views.core.drawing.marks import (
    CHANGED,
    GONE,
    MARK_INKS,
    draw_badge,
    draw_small_mark,
    measure_badge,
)
from kubelab.views.core.drawing.picture import Picture, draw_rect, draw_text, translate_markup
from kubelab.views.core.drawing.shapes import draw_old_pod, draw_pod, get_pod_symbol

LARGE_RADIUS, SYSTEM_RADIUS = 20, 8
# The range of widths of a large pod with its captions, and the height of a pod in a list.
MIN_CELL, MAX_CELL, ROW = 55, 120, 15
# A large pod gets this much room for a long name. Otherwise a list shows more of it.
NAMED_CELL = 80
# The height of a large pod's badge and captions.
CAPTIONS_HEIGHT = 36
# The height of a large pod, and what it can shrink to above a disk.
LARGE_HEIGHT, SHRUNK_HEIGHT = 2 * LARGE_RADIUS + CAPTIONS_HEIGHT, 62
LISTED_GAUGE_WIDTH, MIN_NAME_WIDTH = 28, 30
# The narrowest of several columns of a list, and the least room for a pod in a folded line.
MIN_LIST_WIDTH, MIN_FOLDED_PITCH = 110, 7
MIN_WAITING_PITCH = 12
# Shorter alternatives for statuses that do not fit, longest first.
SHORT_STATUSES = {
    "ContainerCreating": ("creating", "starts"), "CrashLoopBackOff": ("crash loop", "crashes"),
    "ImagePullBackOff": ("no image", "no pull"), "ErrImagePull": ("no image", "no pull"),
    "PodInitializing": ("starting",), "Terminating": ("stopping", "stops"),
    "CreateContainerConfigError": ("config error", "bad config", "error"), "Completed": ("done",),
    "InvalidImageName": ("bad image name", "bad name"), "not ready": ("unready",),
    "Init:CrashLoopBackOff": ("init crashes", "init fails"), "Init:Error": ("init fails",),
    "CreateContainerError": ("cannot create", "not started"), "SchedulingGated": ("gated",),
    "RunContainerError": ("cannot run", "not started"), "ErrImageNeverPull": ("no image",),
    "ContainerStatusUnknown": ("unknown",), "ContainerCannotRun": ("cannot run", "not started"),
    "still running": ("still runs", "runs"), "not running": ("down",), "node is off": ("off",),
}  # fmt: skip


# For each pod, the end of a link that comes from below.
Ports = dict[str, list[Point]]


class Crowd(NamedTuple):
    """The room that the fullest node needs.

    Attributes:
        most: The number of its pods.
        cell: The width of a large pod.
        own: The number of its pods that belong to the story.
        other_lines: The number of lines into which the other apps fold.
        other_width: The width of the longest of those lines.
    """

    most: int
    cell: float
    own: int
    other_lines: int
    other_width: float


def measure_crowd(nodes: Sequence[Sequence[Frame]]) -> Crowd:
    names = {pod["caption"].removeprefix("default/") for pods in nodes for pod in pods}
    widest = max((measure_text(name, 12) for name in names), default=0)
    has_namesakes = len({name.rpartition("/")[2] for name in names}) < len(names)
    if not has_namesakes and all(map(_is_known_by_start, names)):
        # A long name that can be told from the others by its start is no reason for a list.
        widest = 0
    parts = [_split_off_others(pods) for pods in nodes]
    return Crowd(
        most=max(map(len, nodes), default=0),
        cell=max(MIN_CELL, min(widest + 4, max(NAMED_CELL, widest * 0.8))),
        own=max((len(own) for own, _ in parts), default=0),
        other_lines=max((len(lines) for _, lines in parts), default=0),
        other_width=max((_measure_line(line) for _, lines in parts for line in lines), default=0),
    )


def _is_known_by_start(caption: str) -> bool:
    return not shorten_name(caption.rpartition("/")[2], MIN_CELL - 1, 12).startswith("…")


def _split_off_others(pods: Sequence[Frame]) -> tuple[list[Frame], list[Line]]:
    own = [pod for pod in pods if pod["relevance"] < Relevance.OTHER]
    others = [pod for pod in pods if pod["relevance"] == Relevance.OTHER]
    return own, group_replicas(others, Relevance.OTHER)


def _measure_line(line: Line) -> float:
    if len(line) == 1:
        return measure_text(line[0]["caption"].removeprefix("default/"), 12) + 19
    words = f"{line[0]['app'].partition('/')[2]} ×{len(line)}"
    return measure_text(words, 12) + MIN_FOLDED_PITCH * len(line) + 6


def get_pod_key(pod: Frame) -> str:
    return str(pod.get("key") or f"pod/{pod['name']}")


def is_system_pod(pod: Frame) -> bool:
    """Check for one of the cluster's own pods, unless the story is about its app."""
    return bool(pod["name"].startswith("kube-system/")) and not pod.get("is_featured")


def _describe_status(pod: Frame, room: float) -> str:
    """Return a pod's status or, if nothing is wrong with it, its note."""
    if pod["state"] in ("ready", GONE):
        return choose_wording(pod["note"], room) if pod["note"] else ""
    reality = pod.get("reality") or pod["status"]
    return choose_wording((pod["status"], reality, *SHORT_STATUSES.get(reality, ())), room)


def _get_status_color(pod: Frame) -> str:
    if pod["state"] == "ready":
        return MARK_INKS[CHANGED]
    return "deep-alarm" if pod["state"] in ("failed", "unreported") else "muted"


def identify_pod(pod: Frame, room: float) -> str:
    """Name a pod by its workload and its own suffix, with its namespace if that fits too."""
    workload, suffix = pod["workload"], pod["suffix"]
    # Beside the story's large pods, another app has only the room for its name.
    is_aside = pod.get("relevance") == Relevance.OTHER and room < NAMED_CELL
    for name in (pod["caption"], workload):
        if measure_text(label := f"{name} {suffix}".rstrip(), 12) <= room:
            return label
        if measure_text(name, 12) > room:
            continue
        namespace = name.removesuffix(workload)
        label = namespace + shorten_name(pod["title"], room - measure_text(namespace, 12), 12)
        if label.startswith(name):
            return str(label)
        if is_aside or pod.get("is_only_replica"):
            return str(name)
    return shorten_name(pod["title"] if suffix else workload, room, 12)


def _name_large_pod(pod: Frame, room: float, lines: int, *, has_status: bool) -> tuple[str, str]:
    """Return a pod's label and, if that lacks it and one of the `lines` is free, its suffix."""
    label, workload, suffix = identify_pod(pod, room), pod["workload"], pod["suffix"]
    if label.endswith(suffix) and workload in label:
        return label, ""
    has_free_line = lines - has_status > 1
    name = pod["caption"]
    if measure_text(name, 12) > room:
        name = shorten_name(workload, room, 12)
    if lines > 2 or pod.get("is_only_replica"):
        return name, suffix if has_free_line else ""
    # A status can take the suffix's line, so the first line has to tell replicas apart by itself.
    if workload in label or not has_free_line:
        return label, ""
    if workload in name:
        # A workload's name that fits is cut only while a status is shown.
        return name, suffix
    return label, "" if label.endswith(suffix) else suffix


def add_pod(
    picture: Picture,
    data: Frame,
    pod: Frame,
    x: float,
    y: float,
    r: float,
    text: str = "",
    below: float = 0,
) -> None:
    """Add a pod that is centered on a point, with room `below` for its captions."""
    notes = [one for one in (pod["note"], *pod.get("more_notes", ())) if one]
    wordings = [words for note in notes for words in note]
    facts = tuple(map(constant, (pod["title"], pod["status"], *wordings)))
    details = dict.fromkeys(filter(None, (pod["status"], pod["mark"], *(one[0] for one in notes))))
    label = f"pod {pod['title']}: {', '.join(details)}"
    if pod["state"] == GONE:
        body = draw_heptagon(0, 0, pod["caption"], r=r, tone="line", style="dashed") + text
        picture.add(
            get_pod_key(pod), x - r, y - r, translate_markup(r, r, body), label=label, facts=facts
        )
        return
    names = tuple(filter(None, (pod["name"], pod["component"])))
    is_involved = is_lit(data, names) or pod["name"] in data["subjects"]
    tone = pod["tone"] if is_involved or not is_system_pod(pod) else "rule"
    body = ""
    if (is_involved and pod["node"]) or pod["name"] in data["selected_pods"]:
        halo = draw_heptagon(0, 0, r=r + min(r / 2, 7), tone=tone)
        body = f'<g opacity=".25">{halo}</g>'
    if pod.get("is_old") and pod["state"] == "ready":
        body += draw_old_pod(r, tone, pod["caption"])
    else:
        body += draw_pod(get_pod_symbol(pod["state"], pod["word"]), r, tone, pod["caption"])
    picture.add(
        get_pod_key(pod),
        x - r,
        y - r,
        translate_markup(r, r, body + text),
        w=2 * r,
        h=2 * r + below,
        kind="component" if pod["component"] else "Pod",
        name=pod["component"] or pod["name"],
        state=pod["state"],
        label=label,
        glides=True,
        stands_for=names,
        acts=get_acts(data, names),
        facts=facts,
    )


def draw_pods(
    picture: Picture,
    area: Box,
    data: Frame,
    pods: Sequence[Frame],
    crowd: Crowd,
    *,
    may_shrink: bool = False,
) -> Ports:
    """Draw a node's pods in the style that suits the fullest node."""
    if area.h < (SHRUNK_HEIGHT if may_shrink else LARGE_HEIGHT):
        return draw_pod_list(picture, area, data, pods)
    largest = max(MAX_CELL, crowd.cell)
    # There is always room for a second pod, so that a replacement moves nothing.
    if max(crowd.most, 2) * crowd.cell <= area.w:
        return _draw_large_pods(picture, area, data, pods, min(area.w / max(len(pods), 2), largest))
    w = min(area.w - crowd.other_width - 1, crowd.own * largest)
    if crowd.own and crowd.own * crowd.cell <= w and 0 < crowd.other_lines <= _count_rows(area):
        own, others = _split_off_others(pods)
        ports = _draw_large_pods(picture, area, data, own, w / crowd.own)
        beside = Box(area.x + w, area.y, area.w - w, area.h)
        return ports | _draw_lines(picture, beside, data, others)
    return draw_pod_list(picture, area, data, pods)


def draw_pod_list(picture: Picture, area: Box, data: Frame, pods: Sequence[Frame]) -> Ports:
    """Draw pods as lines of text, and fold those for which there is no room."""
    column = max([MIN_LIST_WIDTH, *(_measure_line([pod]) for pod in pods)])
    room = _count_rows(area) * max(int(area.w // column), 1)
    return _draw_lines(picture, area, data, fold_pods(pods, room))


def _count_rows(area: Box) -> int:
    return max(int((area.h + 1) // ROW), 1)


def _draw_lines(picture: Picture, area: Box, data: Frame, lines: list[Line]) -> Ports:
    rows = _count_rows(area)
    w, spare = area.w / max(ceil(len(lines) / rows), 1), max(rows - len(lines), 0)
    ports: Ports = {}
    at = 0
    for line in lines:
        box = Box(area.x + at // rows * w, area.y - 2 + at % rows * ROW, w, ROW)
        port = [(box.x - 2.5, box.cy), (box.x + 4, box.cy)]
        ports |= {get_pod_key(pod): port for pod in line}
        extra = 0
        if len(line) == 1:
            _draw_listed_pod(picture, data, line[0], box)
        else:
            extra = _draw_folded_pods(picture, data, line, box, spare)
        at, spare = at + 1 + extra, spare - extra
    return ports


def _describe_folded_pods(line: Line, room: float) -> str:
    first, count = line[0], f" ×{len(line)}"
    if not are_alike(line):
        return f"{len(line)} more"
    usage = describe_range(line)
    if usage and measure_text(f"{count} {usage}", 12) + MIN_NAME_WIDTH <= room:
        count += f" {usage}"
    name = first["app"].removeprefix("default/")
    if "/" not in first["caption"] or measure_text(name + count, 12) > room:
        name = shorten_name(name.rpartition("/")[2], room - measure_text(count, 12), 12)
    words = f"{name}{count}"
    spare = room - measure_text(words, 12) - 4
    has_status = first["state"] not in ("ready", GONE) or list_shared_notes(first)
    return f"{words} {_describe_status(first, spare)}" if has_status and spare > 40 else words


def _draw_folded_pods(picture: Picture, data: Frame, line: Line, row: Box, spare: int) -> int:
    """Draw small pods beside one caption. Return how many of the `spare` rows they take."""
    words = _describe_folded_pods(line, row.w - 6 - min(MIN_FOLDED_PITCH * len(line), 24))
    w = max(row.w - measure_text(words, 12) - 6, ROW)
    extra = min(ceil(len(line) / (w // MIN_WAITING_PITCH)) - 1, spare)
    pitch = fit_grid(len(line), w, ROW * (1 + extra), largest=ROW)
    columns = min(int(w // pitch), len(line))
    h = ceil(len(line) / columns) * pitch
    _draw_grid(picture, Box(row.x + 1.5, row.y + max(ROW - h, 0) / 2, w, h), data, line, pitch)
    ink = _get_line_color(data, line[0]) if are_alike(line) else "muted"
    picture.add(
        f"folded/{get_pod_key(line[0])}",
        row.x + columns * pitch + 4,
        row.cy,
        draw_text(0, 4, words, size=12, fill=ink),
        label=", ".join(dict.fromkeys(pod["workload"] for pod in line)),
        facts=(constant(len(line)), *map(constant, (line[0]["status"], *line[0]["note"]))),
    )
    return extra


def _share_width(pods: Sequence[Frame], cell: float) -> list[float]:
    """Give each pod a cell, or else give a long name the room that the short ones do not need."""
    needs = [max(measure_text(pod["workload"], 12) + 4 - MIN_CELL, 0) for pod in pods]
    spare = cell - MIN_CELL
    if max(needs, default=0) <= spare:
        return [cell] * len(pods)
    return [MIN_CELL + spare * len(pods) * need / sum(needs) for need in needs]


def _draw_large_pods(
    picture: Picture, area: Box, data: Frame, pods: Sequence[Frame], cell: float
) -> Ports:
    ports: Ports = {}
    x = area.x
    for pod, w in zip(pods, _share_width(pods, cell), strict=True):
        box, x = Box(x, area.y, w, area.h), x + w
        ports[get_pod_key(pod)] = [(box.cx, _draw_large_pod(picture, data, pod, box))]
    return ports


def _draw_large_pod(picture: Picture, data: Frame, pod: Frame, cell: Box) -> float:
    """Draw a pod with its captions, and return where they end."""
    r = min(LARGE_RADIUS, (cell.h - CAPTIONS_HEIGHT) // 2)
    room, mark = cell.w - 1, pod["mark"]
    symbol = get_pod_symbol(pod["state"], pod["word"])
    is_inside = fits_heptagon(pod["caption"], r) and symbol in ("ready", "made", "unreported", GONE)
    most = 2 + max(int(cell.h - 2 * r - CAPTIONS_HEIGHT) // 13, 0)
    status = _describe_status(pod, room), _get_status_color(pod)
    spare = 2 if "gauge" in pod else most - len(pod.get("more_notes", ()))
    name, suffix = "", pod["suffix"]
    if not is_inside:
        name, suffix = _name_large_pod(pod, room, spare, has_status=bool(status[0]))
    lines = [one for one in ((name, _get_name_color(pod)), (suffix, "muted"), status) if one[0]]
    note_ink = "muted" if pod["state"] == GONE else MARK_INKS[CHANGED]
    lines += [(choose_wording(one, room), note_ink) for one in pod.get("more_notes", ())]
    if len(lines) > most and is_inside and pod["suffix"]:
        # What a pod has says more than its suffix.
        del lines[0]
    elif len(lines) > most and r == LARGE_RADIUS and "gauge" not in pod:
        # A smaller symbol makes room for a line. A pod that only starts or stops keeps its size.
        if pod["state"] in ("ready", "failed") and not is_inside:
            r, most = r - 6, most + 1
    del lines[most:]
    text, gap = "", 0
    if "gauge" in pod and pod["note"]:
        # The gauge takes the place of the suffix, or else its room from the pod.
        lines, gap = [status] if is_inside else lines, GAUGE_HEIGHT
        r -= 0 if is_inside or cell.h >= LARGE_HEIGHT + gap else gap // 2
        text = draw_gauge(0, r + gap / 2, pod["gauge"])
    text += "".join(
        draw_text(0, r + gap + 12 + 13 * row, words, size=12, fill=ink, anchor="middle")
        for row, (words, ink) in enumerate(lines)
    )
    if measure_badge(mark) <= cell.w:
        text += draw_badge(min(cell.w / 2, measure_badge(mark) + 3), 1 - r, mark)
    else:
        text += draw_small_mark(r, mark)
    below = gap + 13 * len(lines) + 4 if lines else -2
    add_pod(picture, data, pod, cell.cx, cell.y + 6 + r, r, text, below)
    return cell.y + 6 + 2 * r + below


def _get_name_color(pod: Frame) -> str:
    return {"failed": "deep-alarm", GONE: "muted"}.get(pod["state"], "ink")


def _get_line_color(data: Frame, pod: Frame) -> str:
    is_bystander = data["apps"] and pod["relevance"] == Relevance.OTHER
    return "muted" if is_bystander else _get_name_color(pod)


def _draw_listed_pod(picture: Picture, data: Frame, pod: Frame, row: Box) -> None:
    """Draw a pod in one line. Its name and its status come before a badge."""
    r, room, mark = 6.8, row.w - 19, pod["mark"]
    name_width = measure_text(pod["workload"], 12)
    spare = room - min(name_width + 5, room * 0.45)
    if pod["state"] == "ready" and not (pod["has_news"] or "gauge" in pod):
        spare = room - name_width - 5
    status = _describe_status(pod, min(spare, room * 0.4 + 20)) if spare > 40 else ""
    room -= measure_text(status, 12) + 5 if status else 0
    text = draw_small_mark(r, mark)
    if status and "gauge" in pod and room - name_width > LISTED_GAUGE_WIDTH + 4:
        room -= LISTED_GAUGE_WIDTH + 4
        text += draw_gauge(row.w - 10 - LISTED_GAUGE_WIDTH / 2, 0, pod["gauge"], LISTED_GAUGE_WIDTH)
    name = identify_pod(pod, room)
    spare = room - measure_text(name, 12) - measure_badge(mark)
    if mark and spare >= 3 and "gauge" not in pod:
        text = draw_badge(row.w - 9 - max(spare - 6, 0), 0, mark)
    text += draw_text(10, 4, name, size=12, fill=_get_line_color(data, pod))
    if status:
        x = 15 + measure_text(name, 12)
        text += draw_text(x, 4, status, size=12, fill=_get_status_color(pod))
    add_pod(picture, data, pod, row.x + 9, row.cy, r, text)


def _draw_grid(
    picture: Picture, area: Box, data: Frame, pods: Sequence[Frame], pitch: float
) -> None:
    columns = max(int(area.w // pitch), 1)
    for at, pod in enumerate(pods):
        x, y = area.x + (at % columns + 0.5) * pitch, area.y + (at // columns + 0.5) * pitch
        add_pod(picture, data, pod, x, y, pitch * 0.44, draw_small_mark(pitch * 0.44, pod["mark"]))


def draw_waiting_pods(picture: Picture, area: Box, data: Frame, pods: Sequence[Frame]) -> None:
    """Draw as many of the pods without a node as fit. The scheduler's card counts all of them."""
    pitch = max(fit_grid(len(pods), area.w, area.h, largest=area.h), MIN_WAITING_PITCH)
    room = int(area.w // pitch) * int(area.h // pitch)
    first = sorted(
        pods, key=lambda pod: pod["name"] not in (*data["subjects"], data["selection"][1])
    )
    _draw_grid(picture, area, data, pods if len(pods) <= room else first[:room], pitch)


def draw_system_pods(
    picture: Picture, row: Box, data: Frame, node: Frame, pods: Sequence[Frame]
) -> None:
    """Draw the pods of kube-system small, at the right end of a row, and name those that matter."""
    # CoreDNS comes first, beside its name.
    pods = sorted(pods, key=lambda pod: not pod["component"])
    pitch = min(2 * SYSTEM_RADIUS + (2 if len(pods) < 4 else -3), row.w / len(pods))
    for at, pod in enumerate(pods):
        x = row.right - (len(pods) - at - 0.5) * pitch
        add_pod(
            picture,
            data,
            pod,
            x,
            row.cy,
            pitch / 2 - 1,
            draw_small_mark(pitch / 2 - 1, pod["mark"]),
        )
    failed = [pod for pod in pods if pod["state"] == "failed"]
    static = [pod for pod in pods if pod["hosts"] and "/" not in pod["hosts"]]
    is_idle = not any(
        pod["mark"] or pod["state"] != "ready" or is_lit(data, (pod["name"], pod["component"]))
        for pod in pods
    )
    coredns = [pod for pod in pods if pod["component"]]
    if is_idle and not static[1:] and not coredns:
        return
    names = {pod["workload"].replace("coredns", "CoreDNS") for pod in failed or pods}
    words = min(names) if len(names) == 1 else "kube-system"
    named = static if static[1:] else coredns
    others = [pod for pod in pods if pod not in named]
    counts = [
        compute("count", *(cite_name("Pod", pod["name"]) for pod in group))
        for group in (named, others)
    ]
    if failed:
        words = f"{words} fails"
    elif static[1:]:
        words = f"{len(static)} static pods" + (f" +{len(others)}" if others else "")
    elif coredns and others:
        words = f"CoreDNS +{len(others)}"
    room = row.w - len(pods) * pitch - 4
    if measure_text(words, 12) <= room:
        ink = "deep-alarm" if failed else "muted"
        background = "tint-alarm" if node["failed"] else "paper"
        w = measure_text(words, 12)
        # The background hides the link of an endpoint that passes behind the caption.
        text = draw_rect(-w, -7, w, 14, fill=background)
        text += draw_text(0, 4, words, size=12, fill=ink, anchor="end")
        picture.add(f"system/{node['name']}", row.x + room, row.cy, text, facts=counts)
