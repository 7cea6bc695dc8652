"""Charts of a sweep's runs: their mean for each value, and the range between them."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from itertools import pairwise
from numbers import Real
from statistics import fmean
from typing import TYPE_CHECKING

from kubelab.views import charts
from kubelab.views.core.drawing.palette import LIGHT
from kubelab.views.plotting.labels import label_categories
from kubelab.views.plotting.steps import Steps, list_change_times, merge_times

if TYPE_CHECKING:
    from matplotlib.axes import Axes

BAND_OPACITY = 0.16
# An axis is logarithmic if most values would otherwise lie within this share of its length.
CROWDED_SHARE = 0.05
# Each value gets a tick if its neighbors are at least this share of the axis away.
MIN_TICK_SHARE = 0.06
# A chart over time is this much longer than the time until its last change.
END_MARGIN = 1.25

# The number of pods over time in each run, by value.
Histories = Mapping[str, Sequence[Steps]]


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
        means = list(map(fmean, results))
        axes.bar(places, means, 0.6, color=color, alpha=0.7)
        label_categories(axes, values)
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


def draw_histories(axes: Axes, histories: Histories, label: str) -> None:
    """Draw a line for the runs of each value, until shortly after the last change in any run."""
    changes = list_change_times(run for runs in histories.values() for run in runs)
    end = END_MARGIN * changes[-1] if len(changes) > 1 else math.inf
    counts = {name: _align_runs(runs, end) for name, runs in histories.items()}
    means = {name: Steps([*row], list(map(fmean, row.values()))) for name, row in counts.items()}
    lines = charts.draw_lines(axes, means, "", "pods", "since the change", label)
    for line, row in zip(lines, counts.values(), strict=True):
        low, high = list(map(min, row.values())), list(map(max, row.values()))
        if low != high:
            axes.fill_between(
                [*row], low, high, step="post", facecolor=line.get_color(), alpha=BAND_OPACITY
            )
    axes.set_ylim(bottom=0, auto=None)


def _align_runs(runs: Sequence[Steps], end: float) -> dict[float, list[float]]:
    """Return the runs' counts at each time until `end` at which one of them changes.

    A change that outlasts `seconds` makes its run longer, so each time has only the runs that
    lasted until then.
    """
    runs = [run.end_at(min(end, run.seconds[-1])) for run in runs]
    counts = {}
    for time in merge_times(runs):
        lasting = [run for run in runs if run.seconds[0] <= time <= run.seconds[-1]]
        # A count is drawn until the next time, so a run that ends here must not contribute to it.
        continuing = [run for run in lasting if time < run.seconds[-1]]
        counts[time] = [run.get_value(time) for run in continuing or lasting]
    return counts


def add_labels(axes: Axes, title: str, xlabel: str, ylabel: str, notes: Sequence[str]) -> None:
    """Set a chart's title and axis labels, and put notes below it."""
    scale = ", logarithmic scale" if axes.get_xscale() == "log" else ""
    charts.style_axes(axes, title, xlabel + scale, ylabel)
    charts.add_notes(axes, notes)
