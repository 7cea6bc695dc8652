"""Label the bars of a chart so that no two labels overlap."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from kubelab.sim.interface.tables import format_printable
from kubelab.views.charts import escape_label, get_figure, has_own_figure

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.text import Text

MAX_LINES = 3
# A longer label that has to stand upright loses its middle, because names differ at either end.
MAX_UPRIGHT_LENGTH = 44
# The room that an upright label needs, and the gap between two horizontal ones.
LINE_INCHES, GAP_INCHES = 0.18, 0.08


def label_categories(axes: Axes, categories: Sequence[object]) -> None:
    """Label the positions 0, 1, 2 and so on. Labels that do not fit are wrapped or turned."""
    names, figure = list(map(format_printable, map(str, categories))), get_figure(axes)
    # The margins take up about half a category.
    room = axes.bbox.width / figure.dpi / (len(names) + 0.5)

    def set_labels(labels: Iterable[Sequence[str]], step: int = 1, rotation: int = 0) -> float:
        texts = ["\n".join(map(escape_label, lines)) for lines in labels]
        axes.set_xticks(range(0, len(names), step), texts[::step], size=11, rotation=rotation)
        return _measure_width(axes, axes.get_xticklabels())

    # Laying out thousands of labels would take seconds, only to find that they do not fit.
    if room > LINE_INCHES:
        width = set_labels([name] for name in names)
        if width + GAP_INCHES <= room:
            return
        length = max(int(max(map(len, names)) * (room - GAP_INCHES) / width), 1)
        wrapped = [_wrap(name, length) for name in names]
        if max(map(len, wrapped)) <= MAX_LINES and set_labels(wrapped) + GAP_INCHES <= room:
            return
    set_labels(([_shorten(name)] for name in names), math.ceil(LINE_INCHES / room), 90)
    if has_own_figure(axes):
        height = max(label.get_window_extent().height for label in axes.get_xticklabels())
        figure.set_figheight(figure.get_figheight() + height / figure.dpi)


def _measure_width(axes: Axes, texts: Iterable[Text]) -> float:
    """Return the width of the widest text in inches."""
    return max((text.get_window_extent().width for text in texts), default=0) / axes.figure.dpi


def _wrap(name: str, length: int) -> list[str]:
    """Break a name after its separators. textwrap keeps a hyphen next to a digit unbroken."""
    lines = [""]
    for part in re.split(r"(?<=[-/ ])", name):
        if lines[-1] and len(lines[-1] + part.rstrip()) > length:
            lines.append("")
        lines[-1] += part
    return [line.rstrip() for line in lines]


def _shorten(name: str) -> str:
    half = MAX_UPRIGHT_LENGTH // 2
    return name if len(name) <= MAX_UPRIGHT_LENGTH else f"{name[: half - 1]}…{name[-half:]}"
