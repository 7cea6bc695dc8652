"""Fit an object's labels, such as `zone=a, disk=ssd`, into one line."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.views.core.drawing.fonts import clip_end, measure_text, shorten_names

SIZE = 12
# The room that a key keeps if its value needs the rest.
MIN_KEY_WIDTH = 36


def shorten_labels(labels: Sequence[str], others: Sequence[str], room: float) -> str:
    """Write as many labels as fit. A value is told apart from those of its key among `others`."""
    if measure_text(line := ", ".join(labels), SIZE) <= room:
        return line
    for count in range(len(labels) - 1, 0, -1):
        start = ", ".join(labels[:count]) + ", "
        spare = room - measure_text(start, SIZE)
        if spare >= 2 * MIN_KEY_WIDTH:
            return start + _shorten_label(labels[count], others, spare)
        if spare >= measure_text("…", SIZE):
            return f"{start}…"
    return _shorten_label(labels[0], others, room)


def _shorten_label(label: str, others: Sequence[str], room: float) -> str:
    key, _, value = label.partition("=")
    if not value or measure_text(label, SIZE) <= room:
        return clip_end(label, room, SIZE)
    values = [value, *(one.partition("=")[2] for one in others if one.startswith(f"{key}="))]
    room -= measure_text("=", SIZE)
    values = shorten_names(values, room - min(measure_text(key, SIZE), MIN_KEY_WIDTH), SIZE)
    widest = max(measure_text(one, SIZE) for one in values)
    return f"{clip_end(key, room - widest + 0.1, SIZE)}={values[0]}"
