"""Charts of a sweep's runs: their mean for each value, and the range between them."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from itertools import pairwise
from numbers import Real
from statistics import fmean
from textwrap import fill
from typing import TYPE_CHECKING

from kubelab.views import charts
from kubelab.views.core.drawing.palette import LIGHT

if TYPE_CHECKING:
    from matplotlib.axes import Axes

BAND_OPACITY = 0.16
NOTE_WIDTH = 115
# An axis is logarithmic if most values would otherwise lie within this share of its length.
CROWDED_SHARE = 0.05
# Each value gets a tick if its neighbors are at least this share of the axis away.
MIN_TICK_SHARE = 0.06


def draw_results(axes: Axes, values: Sequence[object], results: Sequence[Sequence[float]]) -> None:
    """Draw the results of each value's runs: a curve for numeric values, and otherwise bars."""
    color = LIGHT["api"]
    results = [runs or [math.nan] for runs in results]
    places = [float(v) for v in values if isinstance(v, Real) and not isinstance(v, bool)]
    if places and len(places) == len(values) and all(map(math.isfinite, places)):
        xs, ys = zip(*sorted(zip(places, results, strict=True)), strict=True)
        axes.plot(xs, list(map(fmean, ys)), color=color, linewidth=2.2, marker="o", clip_on=False)
        _scale_axis(axes, xs)
    else:
        places = list(range(len(values)))
        labels = [charts.escape_label(str(value)) for value in values]
        means = list(map(fmean, results))
        axes.bar(places, means, 0.6, tick_label=labels, color=color, alpha=0.7)
        for x, mean in zip(places, means, strict=True):
            # A bar without height would look like a missing result.
            if mean == 0:
                axes.text(x, 0, "0", ha="center", va="bottom", color=LIGHT["ink"], fontsize=11)
    for x, runs in zip(places, results, strict=True):
        if len(runs) > 1:
            ends = [min(runs), max(runs)]
            axes.plot([x, x], ends, color=LIGHT["ink"], linewidth=1.2, marker="_", markersize=10)
    # The axes include zero, and the values that have no result.
    axes.update_datalim([(x, 0) for x in places])
    axes.margins(x=0.04, y=0.08)
    axes.autoscale()
    if not any(result < 0 for runs in results for result in runs):
        axes.set_ylim(bottom=0)
    if all(result.is_integer() for runs in results for result in runs):
        axes.locator_params(axis="y", integer=True)


def _scale_axis(axes: Axes, values: Sequence[float]) -> None:
    """Choose the scale and the ticks for ascending values."""
    places = values
    if values[0] > 0 and len(values) > 3:
        if values[(len(values) - 1) // 2] < CROWDED_SHARE * values[-1]:
            axes.set_xscale("log")
            axes.minorticks_off()
            places = list(map(math.log, values))
    room = MIN_TICK_SHARE * (places[-1] - places[0])
    if all(right - left >= room for left, right in pairwise(places)):
        axes.set_xticks(values)
    axes.xaxis.set_major_formatter("{x:g}")


def draw_histories(
    axes: Axes, seconds: list[float], histories: Mapping[str, Sequence[Sequence[float]]], label: str
) -> None:
    """Draw the number of pods over time, with a line for the runs of each value."""
    moments = {name: list(zip(*runs, strict=True)) for name, runs in histories.items()}
    means = {name: list(map(fmean, counts)) for name, counts in moments.items()}
    data = charts.Series("", "pods", seconds, means)
    lines = charts.draw_series(data, "since the change", label, axes=axes)
    for line, counts in zip(lines, moments.values(), strict=True):
        low, high = list(map(min, counts)), list(map(max, counts))
        if low != high:
            axes.fill_between(
                seconds, low, high, step="post", facecolor=line.get_color(), alpha=BAND_OPACITY
            )
    axes.set_ylim(bottom=0, auto=None)


def add_labels(axes: Axes, title: str, xlabel: str, ylabel: str, notes: Sequence[str]) -> None:
    """Set a chart's title and axis labels, and put notes below it."""
    scale = ", logarithmic scale" if axes.get_xscale() == "log" else ""
    charts.style_axes(axes, title, xlabel + scale, ylabel)
    length = charts.fit_length(axes, NOTE_WIDTH)
    text = "\n".join(fill(charts.escape_label(note), length) for note in notes)
    if notes and charts.has_own_figure(axes):
        axes.figure.supxlabel(text, x=0.01, ha="left", color=LIGHT["muted"], fontsize=10)
    elif notes:
        axes.set_xlabel(f"{axes.get_xlabel()}\n{text}")
