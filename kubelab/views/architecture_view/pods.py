"""Draw pods: large while there is room, then as a list of names, and then as a grid."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil

from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box, fit_grid
from kubelab.views.architecture_view.pieces import choose_wording, get_acts, is_lit
from kubelab.views.core.diagram import draw_heptagon, fits_heptagon
from kubelab.views.core.evidence import cite_name, compute, constant
from kubelab.views.core.fonts import clip_end, measure_text
from kubelab.views.core.picture import Picture, draw_rect, draw_text, translate_markup
from kubelab.views.core.shapes import draw_pod, get_pod_symbol

LARGE_RADIUS, SYSTEM_RADIUS = 22, 8
# The range of widths of a large pod with its captions, and the height of a pod in a list.
MIN_CELL, MAX_CELL, ROW = 56, 120, 19
MIN_LIST_WIDTH = 72
MIN_WAITING_PITCH = 12
# Shorter alternatives for statuses that do not fit, longest first.
SHORT_STATUSES = {
    "ContainerCreating": ("creating",), "CrashLoopBackOff": ("crash loop", "crashes"),
    "ImagePullBackOff": ("no image",), "ErrImagePull": ("no image",),
    "PodInitializing": ("starting",), "Terminating": ("stopping",),
    "CreateContainerConfigError": ("config error", "bad config", "config"), "Completed": ("done",),
    "InvalidImageName": ("bad image name", "bad name"), "not ready": ("unready",),
    "Init:CrashLoopBackOff": ("init crashes", "init fails"), "Init:Error": ("init fails",),
    "CreateContainerError": ("cannot create", "not started"), "SchedulingGated": ("gated",),
    "RunContainerError": ("cannot run", "not started"), "ErrImageNeverPull": ("no image",),
    "ContainerStatusUnknown": ("unknown",), "ContainerCannotRun": ("cannot run", "not started"),
    "still running": ("still runs", "runs"), "not running": ("down",), "node is off": ("off",),
}  # fmt: skip


def get_pod_key(pod: Frame) -> str:
    return str(pod.get("key") or f"pod/{pod['name']}")


def is_system_pod(pod: Frame) -> bool:
    return bool(pod["name"].startswith("kube-system/"))


def _describe_status(pod: Frame, room: float) -> str:
    """Return the caption of a pod. One that is ready needs none, except during a rollout."""
    if pod["state"] == "ready":
        return str(pod.get("version", ""))
    reality = pod["status"].partition(", API says")[0]
    return choose_wording((pod["status"], reality, *SHORT_STATUSES.get(reality, ())), room)


def _get_status_color(pod: Frame) -> str:
    return "deep-alarm" if pod["state"] in ("failed", "unreported") else "muted"


def _shorten(name: str, room: float) -> str:
    """Fit a workload's name, keeping its start and a StatefulSet pod's ordinal."""
    stem, _, ordinal = name.rpartition("-")
    if measure_text(name, 12) > room and stem and ordinal.isdecimal() and len(ordinal) < 4:
        return clip_end(stem, room, 12, tail=ordinal)
    return clip_end(name, room, 12)


def _add_pod(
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
    names = tuple(filter(None, (pod["name"], pod["component"])))
    is_involved = is_lit(data, names) or pod["name"] in data["subjects"]
    tone = pod["tone"] if is_involved or not is_system_pod(pod) else "rule"
    body = ""
    if (is_involved and pod["node"]) or pod["name"] in data["selected_pods"]:
        halo = draw_heptagon(0, 0, r=r + min(r / 2, 7), tone=tone)
        body = f'<g opacity=".25">{halo}</g>'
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
        label=f"pod {pod['title']}: {pod['status']}",
        glides=True,
        stands_for=names,
        acts=get_acts(data, names),
        facts=(constant(pod["title"]), constant(pod["status"])),
    )


def is_large(area: Box, most: int) -> bool:
    """Check whether the pods of the fullest node fit side by side at their full size."""
    return most * MIN_CELL <= area.w and area.h >= 2 * LARGE_RADIUS + 14


def draw_pods(picture: Picture, area: Box, data: Frame, pods: Sequence[Frame], most: int) -> None:
    """Draw a node's pods in the style that suits the fullest node, which has `most` of them."""
    rows = max(int(area.h // ROW), 1)
    if is_large(area, most):
        cell = min(area.w / max(most, 1), MAX_CELL)
        for at, pod in enumerate(pods):
            _draw_large_pod(picture, data, pod, Box(area.x + at * cell, area.y, cell, area.h))
    elif ceil(most / rows) * MIN_LIST_WIDTH <= area.w:
        w = area.w / max(ceil(len(pods) / rows), 1)
        for at, pod in enumerate(pods):
            row = Box(area.x + at // rows * w, area.y + at % rows * ROW, w, ROW)
            _draw_listed_pod(picture, data, pod, row)
    else:
        _draw_grid(picture, area, data, pods, fit_grid(most, area.w, area.h, largest=26))


def _draw_large_pod(picture: Picture, data: Frame, pod: Frame, cell: Box) -> None:
    r, name = float(LARGE_RADIUS), pod["caption"]
    is_inside = fits_heptagon(name, r) and get_pod_symbol(pod["state"], pod["word"]) in (
        "ready",
        "made",
        "unreported",
    )
    lines = [] if is_inside else [(_shorten(name, cell.w - 4), "ink")]
    lines.append((_describe_status(pod, cell.w - 4), _get_status_color(pod)))
    lines = [line for line in lines if line[0]]
    if len(lines) > 1 and cell.h < 2 * r + 28:
        r = (cell.h - 28) / 2
    text = "".join(
        draw_text(0, r + 13 + 13 * row, words, size=12, fill=ink, anchor="middle")
        for row, (words, ink) in enumerate(lines)
    )
    top = cell.y + max(min((cell.h - 2 * r - 28) / 2, 20), 6 * (len(lines) < 2))
    _add_pod(picture, data, pod, cell.cx, top + r, r, text, 13 * len(lines) + 5 if lines else -2)


def _draw_listed_pod(picture: Picture, data: Frame, pod: Frame, row: Box) -> None:
    room = row.w - 24
    status = _describe_status(pod, room * 0.55) if room > 100 else ""
    name = _shorten(pod["caption"], room - (measure_text(status, 12) + 6) * bool(status))
    text = draw_text(13, 4, name, size=12, fill="deep-alarm" if pod["state"] == "failed" else "ink")
    if status:
        text += draw_text(
            19 + measure_text(name, 12), 4, status, size=12, fill=_get_status_color(pod)
        )
    _add_pod(picture, data, pod, row.x + 10, row.cy, 7.5, text)


def _draw_grid(
    picture: Picture, area: Box, data: Frame, pods: Sequence[Frame], pitch: float
) -> None:
    columns = max(int(area.w // pitch), 1)
    for at, pod in enumerate(pods):
        x, y = area.x + (at % columns + 0.5) * pitch, area.y + (at // columns + 0.5) * pitch
        _add_pod(picture, data, pod, x, y, pitch * 0.44)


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
    """Draw the pods of kube-system small, at the right end of a row, with a caption if it fits."""
    pitch = min(2 * SYSTEM_RADIUS + 2, row.w / len(pods))
    for at, pod in enumerate(pods):
        x = row.right - (len(pods) - at - 0.5) * pitch
        _add_pod(picture, data, pod, x, row.cy, pitch / 2 - 1)
    failed = [pod for pod in pods if pod["state"] == "failed"]
    static = [pod for pod in pods if pod["hosts"] and "/" not in pod["hosts"]]
    names = {pod["workload"].replace("coredns", "CoreDNS") for pod in failed or pods}
    words = min(names) if len(names) == 1 else "kube-system"
    others = [pod for pod in pods if pod not in static]
    counts = [
        compute("count", *(cite_name("Pod", pod["name"]) for pod in group))
        for group in (static, others)
    ]
    if failed:
        words = f"{words} fails"
    elif static[1:]:
        words = f"{len(static)} static pods" + (f" +{len(others)}" if others else "")
    room = row.w - len(pods) * pitch - 4
    if measure_text(words, 12) <= room:
        ink = "deep-alarm" if failed else "muted"
        background = "tint-alarm" if node["failed"] else "paper"
        w = measure_text(words, 12)
        # The background hides the link of an endpoint that passes behind the caption.
        text = draw_rect(-w, -7, w, 14, fill=background)
        text += draw_text(0, 4, words, size=12, fill=ink, anchor="end")
        picture.add(f"system/{node['name']}", row.x + room, row.cy, text, facts=counts)
