"""Parameter sweeps: run the same experiment on several forks and compare the results."""

from __future__ import annotations

import inspect
import math
import re
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from itertools import islice, product
from numbers import Integral, Real
from statistics import fmean, stdev
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from kubelab.addons.load.client import get_loads
from kubelab.addons.load.statistics import LoadStats
from kubelab.api.clusterlike import ClusterLike
from kubelab.node.runtime.work import STAND_IN_NOTE, describe_sampling
from kubelab.sim.interface import arguments
from kubelab.sim.interface.results import ResultList
from kubelab.sim.interface.tables import Table, Tabular, format_printable
from kubelab.sim.kernel import SECOND
from kubelab.views import charts
from kubelab.views.plotting import sweep_charts

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

C = TypeVar("C", bound=ClusterLike)
# The number of pods at each moment of each run, by value.
Histories = dict[str, list[list[float]]]

MAX_SEEDS = 1000
# Runs under load get a note if their durations differ by more than this share.
MAX_DURATION_SPREAD = 0.1
SETTLED = "settled after"
AXIS_LABELS = {SETTLED: "time to settle (simulated seconds)", "events": "number of events"}


class _Fields(NamedTuple):
    value: Any
    settled: float | None
    pods: dict[str, int]
    events: int
    cluster: ClusterLike


class Future(_Fields):
    """The result of a sweep for one value and seed.

    Attributes:
        value: The value that was tried.
        settled: The simulated seconds until the cluster settled, or None if it did not.
        pods: The final number of pods with each status, and with the `Ready` condition.
        events: The number of events since the change.
        cluster: The fork, for further inspection.
        measures: The results of the `measure` function, by name.
        seed: The seed of this run, or None if the sweep has no `seeds`.

    Example:
        >>> c.sweep(lambda c, n: c.kubectl(f"scale deploy web --replicas={n}"), [4], 30)[0].pods
        {'Ready': 5, 'Running': 5}
    """

    # These are not fields, so that a result still unpacks into five values.
    measures: Mapping[str, object] = {}
    seed: int | str | None = None
    # The position of its value in the sweep, because values need not be comparable.
    _position = 0
    # Whether the pods' statuses at the end differ from those at the time of settling.
    _has_changed_later = False
    # How long the fork ran after the change had returned.
    _seconds_left = 0.0


class Futures(Tabular, ResultList[Future]):
    """The results of a sweep, in the order of its values. They display as a table.

    With `seeds`, the list and `to_records` have every run, and the table summarizes each value.

    Example:
        >>> print(c.sweep(lambda c, n: c.kubectl(f"scale deploy web --replicas={n}"), [4], 30))
        n  settled after  pods Ready  pods Running  events
        4  ... s          5           5             ...
    """

    def __init__(
        self,
        rows: Iterable[Future],
        event: int = 0,
        start_ns: int = 0,
        only: charts.PodFilter = charts.PodFilter(),
        label: str = "value",
    ) -> None:
        super().__init__(rows)
        # The point at which the forks diverge. It is unknown if the list was rebuilt from its rows
        # alone, as by `dataclasses.asdict`.
        self.event, self.start_ns = event, start_ns
        self._only, self._label = only, label

    def to_records(self) -> list[dict[str, object]]:
        states = dict.fromkeys(state for row in self for state in row.pods)
        measures = dict.fromkeys(name for row in self for name in row.measures)
        return [
            {
                "value": row.value,
                **({} if row.seed is None else {"seed": row.seed}),
                SETTLED: row.settled,
                **{f"pods {state}": row.pods[state] for state in states},
                "events": row.events,
                **{name: row.measures.get(name) for name in measures},
            }
            for row in self
        ]

    def _group_runs(self) -> list[list[int]]:
        """Return the indexes of each value's runs."""
        groups: dict[int, list[int]] = {}
        for index, row in enumerate(self):
            groups.setdefault(index if row.seed is None else row._position, []).append(index)
        return list(groups.values())

    def _list_notes(self, spread: str) -> list[str]:
        """Explain how the runs were combined, and what limits the comparison of their loads."""
        count = max(map(len, self._group_runs()), default=0)
        notes = [f"{spread} of {count} runs with different seeds."] if count > 1 else []
        seconds = [
            second
            for row in self
            for load in get_loads(row.cluster.world).values()
            for second in load.recorder.get_seconds_since(
                (self.start_ns - row.cluster.world.epoch) / SECOND
            )
        ]
        if sampled := sum(second.sampled for second in seconds):
            notes.append(describe_sampling(sampled, sum(second.requests for second in seconds)))
        if any(second.reaches_stand_in for second in seconds):
            notes.append(STAND_IN_NOTE)
        left = [row._seconds_left for row in self if row.measures]
        if seconds and left and max(left) - min(left) > max(1, MAX_DURATION_SPREAD * max(left)):
            notes.append(
                f"The runs continued for {min(left):.0f} to {max(left):.0f} s after the change, "
                "because the change itself used a different share of seconds= in each."
            )
        return notes

    def _build_table(self) -> Table:
        records = self.to_records()
        if not records:
            return Table((self._label, SETTLED, "events"), (), ("No values.",))
        columns = [name for name in records[0] if name != "seed" or name in self[0].measures]
        rows = []
        for group in self._group_runs():
            cells = {name: _summarize([records[at][name] for at in group]) for name in columns}
            cells["value"] = str(records[group[0]]["value"])
            if SETTLED not in self[group[0]].measures:
                cells[SETTLED] = _format_settled([self[at].settled for at in group])
            rows.append(list(cells.values()))
        notes = self._list_notes("Mean ± standard deviation") + self._describe_late_changes()
        return Table([self._label, *columns[1:]], rows, below=notes)

    def _describe_late_changes(self) -> list[str]:
        values = dict.fromkeys(str(row.value) for row in self if row._has_changed_later)
        if not values:
            return []
        return [
            f"Pods changed again after the cluster settled ({self._label}: {', '.join(values)}).",
            "Settling does not wait for slow timers, such as a failed node's. See chart('Ready').",
        ]

    def table(self) -> list[tuple[str, ...]]:
        """Return the cells of the table as strings, starting with the heading."""
        table = self._build_table()
        return [tuple(map(str, row)) for row in (table.columns, *table.rows)]

    def chart(
        self,
        state: str | None = None,
        *,
        title: str | None = None,
        xlabel: str | None = None,
        ylabel: str | None = None,
        ax: Axes | None = None,
    ) -> Figure:
        """Plot the results. With several seeds, the chart shows their mean and their range.

        Args:
            state: `Ready` or a pod status draws the number of such pods over time, with a line
                for each value. The name of a measure (with or without its unit), `settled` or
                `events` draws a curve over numeric values, or a bar for each value. The default is
                the first numeric measure. Without one, it is the first of `Ready`, the other
                statuses and `settled` in which the values differ, and the chart ends shortly after
                the last change.
            title: The title. The default names what was measured and what was varied.
            xlabel: The label of the horizontal axis.
            ylabel: The label of the vertical axis, such as `"latency (s)"`.
            ax: The matplotlib axes to draw on. The default is a new figure.

        Returns:
            A matplotlib figure.

        Raises:
            ValueError: The name is unknown, or the measure is not numeric.

        Example:
            >>> runs = c.sweep(lambda c, n: c.kubectl(f"scale deploy web --replicas={n}"), [1, 4])
            >>> figure = runs.chart("settled")
        """
        texts = {"state": state, "title": title, "xlabel": xlabel, "ylabel": ylabel}
        for name, text in texts.items():
            if text:
                arguments.validate_text(text, name)
        numeric = (
            name for row in self for name, value in row.measures.items() if isinstance(value, Real)
        )
        is_default = not state
        state = state or next(numeric, None) or self._choose_default_chart()
        notes = self._list_notes("Mean and range")
        axes = charts.prepare_axes(ax, self._build_table().text())
        if column := self._find_column(state):
            groups, results = self._group_runs(), self._collect_numbers(column)
            sweep_charts.draw_results(axes, [self[group[0]].value for group in groups], results)
            notes += self._describe_gaps(column, results)
            notes += self._describe_late_changes() if column == SETTLED else []
            is_own = any(column in row.measures for row in self)
            ylabel = ylabel or (column.replace("_", " ") if is_own else AXIS_LABELS[column])
            varied = xlabel = xlabel or self._label
        else:
            seconds, histories = self._sample_pods(state)
            if is_default:
                span = _find_active_period(seconds, histories)
                seconds, histories = self._sample_pods(state, span)
            sweep_charts.draw_histories(axes, seconds, histories, self._label)
            xlabel, ylabel = xlabel or axes.get_xlabel(), ylabel or f"{state} pods"
            varied = self._label
        if title is None:
            title = f"{_remove_unit(ylabel)} by {_remove_unit(varied)}"
        sweep_charts.add_labels(axes, title, xlabel, ylabel, notes)
        return charts.get_figure(axes)

    def _find_column(self, name: str) -> str | None:
        """Return the column that a name selects, or None for a pod status."""
        measures = {measure: measure for row in self for measure in row.measures}
        columns = {_remove_unit(measure): measure for measure in measures}
        columns |= {"settled": SETTLED, SETTLED: SETTLED, "events": "events", **measures}
        # A load's statistics have short names for its latencies, such as `p95`.
        if name not in columns and f"{name} latency" in columns:
            name = f"{name} latency"
        if name not in columns:
            charts.check_state(name, (*measures, "settled", "events"))
        return columns.get(name)

    def _choose_default_chart(self) -> str:
        """Return a chart that tells the values apart, because identical lines hide each other."""
        for state in dict.fromkeys(("Ready", *(state for row in self for state in row.pods))):
            histories = list(self._sample_pods(state)[1].values())
            if any(runs != histories[0] for runs in histories):
                return state
        return "settled" if len({row.settled for row in self}) > 1 else "Ready"

    def _sample_pods(self, state: str, span: int = 0) -> tuple[list[float], Histories]:
        """Count the pods with a status during the first `span` nanoseconds, or the whole run."""
        if not (self.event or self.start_ns):
            raise ValueError("this copy has no starting time; chart the result of c.sweep() itself")
        only = self._only._replace(state=state)
        # A change that outlasts `seconds` makes its run longer, but the lines share one axis.
        span = span or min((row.cluster.world.now - self.start_ns for row in self), default=0)
        seconds: list[float] = []
        histories: Histories = {}
        for row in self:
            seconds, counts = charts.sample_pod_count(
                row.cluster, only, self.event, self.start_ns, charts.MOMENTS, span
            )
            histories.setdefault(str(row.value), []).append(counts)
        return seconds, histories

    def _collect_numbers(self, column: str) -> list[list[float]]:
        """Return the results in a column for each value, without the missing ones."""
        cells = [record[column] for record in self.to_records()]
        for cell in cells:
            if cell is not None and not isinstance(cell, Real):
                raise ValueError(
                    f"only numbers can be plotted, but {column!r} is {cell!r}; "
                    "pass a numeric measure or 'settled' to chart()"
                )
        return [_select_numbers(cells[at] for at in group) for group in self._group_runs()]

    def _describe_gaps(self, column: str, results: list[list[float]]) -> list[str]:
        gaps = [
            f"{self[group[0]].value}"
            + (f" ({len(group) - len(numbers)} of {len(group)} runs)" if numbers else "")
            for group, numbers in zip(self._group_runs(), results, strict=True)
            if len(numbers) < len(group)
        ]
        reason = "The cluster did not settle" if column == SETTLED else "There is no result"
        return [f"{reason} for {', '.join(gaps)}."] if gaps else []


def _remove_unit(label: str) -> str:
    return re.sub(r" \([^()]*\)$", "", label)


def _select_numbers(cells: Iterable[object]) -> list[float]:
    return [float(cell) for cell in cells if isinstance(cell, Real) and math.isfinite(cell)]


def _round_for_display(cell: object) -> object:
    """Round a float to four significant digits, but keep all digits before its point."""
    if not isinstance(cell, float) or not math.isfinite(cell):
        return cell
    return float(f"{cell:.4g}" if abs(cell) < 1000 else f"{cell:.0f}")


def _summarize(cells: list[object]) -> object:
    """Combine the results of a value's runs into one cell of the table."""
    texts, numbers = Counter(map(format_printable, cells)), _select_numbers(cells)
    if len(texts) == 1:
        return _round_for_display(cells[0])
    if not numbers or any(isinstance(cell, (bool, str)) for cell in cells):
        return ", ".join(f"{text or None} ({n} of {len(cells)})" for text, n in texts.most_common())
    text = format_printable(_round_for_display(numbers[0]))
    if len(numbers) > 1 and (deviation := stdev(numbers)):
        digits = max(0, 1 - math.floor(math.log10(deviation)))
        text = f"{fmean(numbers):.{digits}f} ± {deviation:.{digits}f}"
    return text if len(numbers) == len(cells) else f"{text} ({len(numbers)} of {len(cells)})"


def _format_settled(cells: list[float | None]) -> str:
    times = _select_numbers(cells)
    if not times:
        return "not yet"
    text = f"{fmean(times):.1f}" + (f" ± {stdev(times):.1f} s" if len(set(times)) > 1 else " s")
    return text if len(times) == len(cells) else f"{text} ({len(times)} of {len(cells)})"


def _find_active_period(times: list[float], histories: Histories) -> int:
    """Return the nanoseconds until shortly after the last change in any run, or 0 for all."""
    changes = (
        times[at]
        for runs in histories.values()
        for line in runs
        for at in range(1, len(line))
        if line[at] != line[at - 1]
    )
    seconds = 1.25 * max(changes, default=0)
    return int(seconds * SECOND) if seconds < max(times, default=0) else 0


def _count_pods(cluster: ClusterLike, only: charts.PodFilter) -> dict[str, int]:
    pods = only.select(cluster, len(cluster.trace))

    def count(state: str) -> int:
        return sum(charts.has_state(pod, state) for pod in pods)

    statuses = Counter(charts.get_pod_group(pod, None) for pod in pods)
    return charts.WithFallback({"Ready": count("Ready"), **statuses}, count)


def _collect_measurements(cluster: C, measure: Callable[[C], object]) -> dict[str, object]:
    # A measurement can send requests, so it gets its own fork and all results end at the same time.
    result = measure(cluster.fork())
    if isinstance(result, Mapping):
        return {str(name): value for name, value in result.items()}
    name = getattr(measure, "__name__", "")
    whole = {name if name.isidentifier() and name not in ("value", "events") else "measure": result}
    if not isinstance(result, LoadStats):
        return whole
    columns: dict[str, object] = {
        f"{name} latency (ms)": 1000 * getattr(result, name) if result.by_pod else None
        for name in ("mean", "p50", "p95", "p99")
    }
    columns["throughput (requests/s)"] = result.throughput
    columns["errors (%)"] = 100 * result.error_rate if result.requests else None
    return charts.WithFallback(columns, whole.__getitem__)


def _list_seeds(seeds: int | Iterable[int | str] | None) -> list[int | str | None]:
    if seeds is None:
        return [None]
    if isinstance(seeds, Integral) and not isinstance(seeds, bool):
        seeds = range(int(seeds))
    if isinstance(seeds, str) or not isinstance(seeds, Iterable):
        raise arguments.WrongType(f"seeds must be a number of runs or a list, got {seeds!r}")
    chosen = [arguments.validate_seed(seed) for seed in islice(seeds, MAX_SEEDS + 1)]
    if not 1 <= len(set(map(str, chosen))) == len(chosen) <= MAX_SEEDS:
        raise ValueError(f"a sweep needs from 1 to {MAX_SEEDS:,} seeds that are all different")
    return [*chosen]


def _name_values(change: Callable[..., object]) -> str:
    """Return the name of the parameter that receives the values."""
    try:
        name = list(inspect.signature(change).parameters)[1]
    except (ValueError, TypeError, IndexError):
        return "value"
    return name.replace("_", " ").strip() or "value"


@contextmanager
def _report_failed_run(label: str, value: object, seed: int | str | None) -> Iterator[None]:
    """Say which run raised an exception, without changing the exception."""
    try:
        yield
    except Exception:
        run = f"{label} = {value!r}" + ("" if seed is None else f", seed {seed}")
        sys.stderr.write(f"kubelab: the sweep stopped at {run}.\n")
        raise


def run_sweep(
    cluster: C,
    change: Callable[[C, Any], object],
    values: Iterable[object],
    seconds: float,
    *,
    measure: Callable[[C], object] | None = None,
    seeds: int | Iterable[int | str] | None = None,
    label: str | None = None,
    namespace: str | None = None,
    system: bool = False,
) -> Futures:
    """Run a sweep. See `Cluster.sweep`."""
    if not callable(change):
        raise arguments.WrongType(
            f"change must be a function that takes a cluster and a value, got {change!r}"
        )
    if measure is not None and not callable(measure):
        raise arguments.WrongType(
            f"measure must be a function that takes a cluster, got {measure!r}"
        )
    arguments.validate_number(seconds, "seconds")
    label = _name_values(change) if label is None else arguments.validate_text(label, "label")
    only = charts.PodFilter(namespace, system)
    rows = []
    for (position, value), seed in product(enumerate(values), _list_seeds(seeds)):
        fork = cluster.fork()
        if seed is not None:
            fork.act("you", "reseed", seed)
        start_ns, first_event = fork.world.now, len(fork.trace)
        with _report_failed_run(label, value, seed):
            change(fork, value)
        seconds_left = max(seconds - (fork.world.now - start_ns) / SECOND, 0)
        settled = fork.settle(seconds_left)
        elapsed = (fork.world.now - start_ns) / SECOND
        settled_pods = _count_pods(fork, only)
        fork.run(max(seconds - elapsed, 0))
        row = Future(
            value,
            elapsed if settled else None,
            _count_pods(fork, only),
            len(fork.trace) - first_event,
            fork,
        )
        with _report_failed_run(label, value, seed):
            row.measures = _collect_measurements(fork, measure) if measure else {}
        row.seed, row._position, row._seconds_left = seed, position, seconds_left
        row._has_changed_later = settled and row.pods != settled_pods
        rows.append(row)
    return Futures(rows, len(cluster.trace), cluster.world.now, only, label)
