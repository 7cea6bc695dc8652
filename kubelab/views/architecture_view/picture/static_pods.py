"""Draw a node's static pods as a list, each with its state, its version and its file."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box
from kubelab.views.architecture_view.picture.pieces import choose_wording
from kubelab.views.architecture_view.picture.pods import ROW, add_pod
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.marks import GONE
from kubelab.views.core.drawing.picture import Picture, draw_text

# The height of a pod that has a second line, and the room of its symbol.
TALL_ROW, SYMBOL_WIDTH, RADIUS = 32, 19, 6.8
# With this height, one line leaves room for the arrow between the kubelet and the runtime.
ROOMY_ROW = 19
SHORT_NAMES = {"kube-controller-manager": "controllers"}


def measure_static_pods(pods: Sequence[Frame], room: float) -> float:
    """Return the height that the list takes of some room, or 0 if it does not fit."""
    heights = (row * len(pods) for row in (TALL_ROW, ROOMY_ROW, ROW))
    return next((height for height in heights if height <= room + 4), 0)


def draw_static_pods(picture: Picture, area: Box, data: Frame, pods: Sequence[Frame]) -> None:
    pitch, room = area.h / len(pods), area.w - SYMBOL_WIDTH
    for at, pod in enumerate(pods):
        text = _write_two_lines(pod, room) if pitch >= TALL_ROW else _write_one_line(pod, room)
        # The tooltip has whatever the lines leave out.
        notes = [[words] for words in (pod["version"], pod["file"]) if words]
        y = area.y + at * pitch + ROW / 2 + (3 if pitch > ROW else -2)
        add_pod(picture, data, pod | {"more_notes": notes}, area.x + 9, y, RADIUS, text)


def _get_status_ink(pod: Frame) -> str:
    if pod["state"] in ("failed", "unknown", GONE):
        return "deep-alarm"
    return "muted" if pod["state"] == "ready" else "deep-etcd"


def _write_one_line(pod: Frame, room: float) -> str:
    """Write the name with the version and an unusual state. The state is the last to go."""
    version, status = pod["version"], "" if pod["state"] == "ready" else pod["status"]
    details = f"{version} {status}".strip(), status or version
    return _write_name(pod, details, _get_status_ink(pod), room)


def _write_two_lines(pod: Frame, room: float) -> str:
    status, version, file = pod["status"], pod["version"], pod["file"]
    first = _write_name(pod, [version], "muted", room)
    wordings = [f"{status} · {file}", status] if file else [status]
    if version and version not in first:
        wordings = [f"{status} · {version}", version if pod["state"] == "ready" else status]
    return first + draw_text(
        10, 17, choose_wording(wordings, room), size=12, fill=_get_status_ink(pod)
    )


def _write_name(pod: Frame, details: Sequence[str], ink: str, room: float) -> str:
    """Write a pod's name, followed by the first detail for which a form of it leaves room."""
    name = pod["caption"]
    names = name, name.removeprefix("kube-"), SHORT_NAMES.get(name, name.removeprefix("kube-"))
    for detail in filter(None, details):
        rest = room - measure_text(detail, 12) - 5
        if measure_text(names[-1], 12) <= rest:
            name = choose_wording(names, rest)
            x = 15 + measure_text(name, 12)
            return draw_text(10, 4, name, size=12) + draw_text(x, 4, detail, size=12, fill=ink)
    return draw_text(10, 4, choose_wording(names, room), size=12)
