"""Metrics in the Prometheus text format.

A component only adds to a tally when something happens. Its `collect_metrics` reads the tallies and
its current state when it is scraped. Tallies are part of its memory, so they follow forks and
rewinds, outlast discarded history, and start again from zero when the component restarts.

See also: `docs/reference/monitoring.md`.

Upstream: prometheus/client_golang and k8s.io/component-base/metrics.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from kubelab.sim.times import SECOND

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"
HEADERS = (("Content-Type", CONTENT_TYPE),)
# The upper bounds, in seconds, that most components use: 1 ms, 2 ms, 4 ms and so on.
DOUBLING_BUCKETS = tuple(2**power / 1000 for power in range(15))

Sample = tuple[Mapping[str, str], float]


class Family(NamedTuple):
    """A metric. Each row has a suffix for the name, such as `_sum`, its labels and its value."""

    name: str
    type: str
    help: str
    rows: tuple[tuple[str, Mapping[str, str], float], ...]


def gauge(name: str, help_text: str, samples: float | Iterable[Sample]) -> Family:
    """Build a gauge from one value, or from pairs of labels and a value."""
    pairs: Iterable[Sample] = [({}, samples)] if isinstance(samples, (int, float)) else samples
    return Family(name, "gauge", help_text, tuple(("", *pair) for pair in pairs))


def counter(name: str, help_text: str, samples: float | Iterable[Sample]) -> Family:
    return gauge(name, help_text, samples)._replace(type="counter")


class Histogram:
    """A tally of durations, by label values."""

    def __init__(
        self, labels: tuple[str, ...] = (), buckets: tuple[float, ...] = DOUBLING_BUCKETS
    ) -> None:
        self.labels, self.buckets = labels, buckets
        # The count and the total nanoseconds, by label values and bucket.
        self.cells: dict[tuple[tuple[str, ...], int], tuple[int, int]] = {}

    def observe(self, duration_ns: int, values: tuple[str, ...] = ()) -> None:
        key = values, bisect_left(self.buckets, duration_ns / SECOND)
        count, total_ns = self.cells.get(key, (0, 0))
        self.cells[key] = count + 1, total_ns + duration_ns

    def iter_counts(self) -> Iterator[Sample]:
        for (values, _), (count, _) in self.cells.items():
            yield dict(zip(self.labels, values, strict=True)), count

    def collect(self, name: str, help_text: str, without: Sequence[str] = ()) -> Family:
        """Build the metric, leaving out the labels in `without`."""
        rows: list[tuple[str, Mapping[str, str], float]] = []
        cells = self.cells if self.cells or self.labels else {((), 0): (0, 0)}
        bounds = [*map(_format_number, self.buckets), "+Inf"]
        for (values, bucket), (count, total_ns) in sorted(cells.items()):
            pairs = zip(self.labels, values, strict=True)
            labels = {label: value for label, value in pairs if label not in without}
            for index, bound in enumerate(bounds):
                rows.append(("_bucket", {**labels, "le": bound}, count if index >= bucket else 0))
            rows += [("_sum", labels, total_ns / SECOND), ("_count", labels, count)]
        return Family(name, "histogram", help_text, tuple(rows))


def format_metrics(families: Iterable[Family]) -> str:
    """Format a metrics page. Rows with the same name and labels are added up.

    Samples have no timestamps, because Prometheus rejects those that are far from the real time.
    """
    lines = []
    for name, type_, help_text, rows in sorted(families, key=lambda family: family.name):
        totals: dict[str, float] = {}
        for suffix, labels, value in rows:
            text = ",".join(f'{label}="{_escape(labels[label])}"' for label in labels)
            series = f"{name}{suffix}{{{text}}}" if text else name + suffix
            totals[series] = totals.get(series, 0) + value
        if totals:
            lines += [f"# HELP {name} {help_text}", f"# TYPE {name} {type_}"]
            order = list(totals) if type_ == "histogram" else sorted(totals)
            lines += [f"{series} {_format_number(totals[series])}" for series in order]
    return "".join(f"{line}\n" for line in lines)


def _escape(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")


def _format_number(value: float) -> str:
    return f"{value:.6f}".rstrip("0").removesuffix(".")
