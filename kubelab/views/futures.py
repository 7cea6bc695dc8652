"""Parameter sweeps: run the same experiment on several forks and compare the results."""

from __future__ import annotations

import inspect
import math
import re
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from functools import cache
from itertools import islice, product
from numbers import Integral, Real
from statistics import fmean, stdev
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from kubelab.addons.load.client import get_loads
from kubelab.addons.load.statistics import (
    TIMEOUTS_NOTE,
    LoadStats,
    SecondStats,
    has_unanswered_requests,
)
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.podstatus import PodSummary
from kubelab.control_plane.scheduler.framework.plugin_errors import collect_first_plugin_error
from kubelab.node.runtime.work import STAND_IN_NOTE, describe_sampling
from kubelab.sim.interface import arguments
from kubelab.sim.interface.results import ResultList
from kubelab.sim.interface.tables import Table, Tabular, format_printable
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import convert_numpy
from kubelab.views import charts
from kubelab.views.comparing import interrupted_sweep
from kubelab.views.comparing.sweep_progress import SweepProgress
from kubelab.views.plotting import sweep_charts
from kubelab.views.plotting.steps import Steps
from kubelab.views.plotting.sweep_charts import Histories

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

C = TypeVar("C", bound=ClusterLike)

MAX_SEEDS = 1000
# Runs under load get a note if their durations differ by more than this share.
MAX_DURATION_SPREAD = 0.1
SETTLED = "settled after"
AXIS_LABELS = {SETTLED: "time to settle (simulated seconds)", "events": "number of events"}
FAULT_ADVICE = (
    "A seed does not shift the moment of a fault. To vary it, wait first, as in "
    "fork.run(random.uniform(0, 10))."
)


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
    # How long the change took, if that has used up the sweep's `seconds`.
    _overrun_seconds = 0.0
    # The numbers that the change returned, by name.
    _returned: Mapping[str, object] = {}
    # The event and the time at which the run began. They differ between a followed cluster's forks.
    _start: tuple[int, int] | None = None
    # The first error of a user's scheduler plugin.
    _plugin_error = ""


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
        measures, returned = self._list_measures(), self._list_returned()
        return [
            {
                "value": row.value,
                **({} if row.seed is None else {"seed": row.seed}),
                SETTLED: row.settled,
                **{f"pods {state}": row.pods[state] for state in states},
                "events": row.events,
                **{name: row.measures.get(name) for name in measures},
                **{name: row._returned.get(name) for name in returned},
            }
            for row in self
        ]

    def _list_measures(self) -> list[str]:
        return list(dict.fromkeys(name for row in self for name in row.measures))

    def _list_returned(self) -> list[str]:
        """Return the names of the change's own numbers, except those that another column has."""
        taken = {"value", "seed", SETTLED, "events", *self._list_measures()}
        taken.update(f"pods {state}" for row in self for state in row.pods)
        return [name for name in self._list_requested_columns() if name not in taken]

    def _list_requested_columns(self) -> list[str]:
        # None, as after a timeout, leaves a gap in the other runs' columns, but asks for no column.
        whole = [row._returned for row in self if None not in row._returned.values()]
        return list(dict.fromkeys(name for numbers in whole for name in numbers))

    def _get_start(self, row: Future) -> tuple[int, int]:
        # A row that was rebuilt, as by `_replace`, has only its fields.
        return row._start or (self.event, self.start_ns)

    def _group_runs(self) -> list[list[int]]:
        """Return the indexes of each value's runs."""
        groups: dict[int, list[int]] = {}
        for index, row in enumerate(self):
            groups.setdefault(index if row.seed is None else row._position, []).append(index)
        return list(groups.values())

    def _list_load_seconds(self) -> list[SecondStats]:
        return [
            second
            for row in self
            for load in get_loads(row.cluster.world).values()
            for second in load.recorder.get_seconds_since(
                (self._get_start(row)[1] - row.cluster.world.epoch) / SECOND
            )
        ]

    def _describe_timeouts(self) -> list[str]:
        """Warn of unanswered requests, because any of the user's own columns may be a latency."""
        has_own_columns = self._list_measures() or self._list_returned()
        if has_own_columns and has_unanswered_requests(self._list_load_seconds()):
            return [TIMEOUTS_NOTE]
        return []

    def _list_notes(self, spread: str) -> list[str]:
        """Explain how the runs were combined, and what limits the comparison of their loads."""
        sizes = sorted({len(group) for group in self._group_runs()})
        notes = self._describe_overruns()
        if sizes and sizes[-1] > 1:
            # The last value of an interrupted sweep has fewer runs.
            count = f"{sizes[0]} to {sizes[-1]}" if len(sizes) > 1 else sizes[0]
            notes.append(f"{spread} of {count} runs with different seeds.")
        seconds = self._list_load_seconds()
        if sampled := sum(second.sampled for second in seconds):
            notes.append(describe_sampling(sampled, sum(second.requests for second in seconds)))
        if any(second.reaches_stand_in for second in seconds):
            notes.append(STAND_IN_NOTE)
        left = [row._seconds_left for row in self if row.measures]
        if seconds and left and max(left) - min(left) > max(1, MAX_DURATION_SPREAD * max(left)):
            notes.append(
                f"The runs continued for {min(left):.0f} to {max(left):.0f} s after the change, "
                "because the change itself took longer in some of them."
            )
        if broken := [row for row in self if row._plugin_error]:
            values = ", ".join(dict.fromkeys(str(row.value) for row in broken))
            notes.append(f"A scheduler plugin failed ({self._label}: {values}).")
            notes.append(f"Its first error: {broken[0]._plugin_error}")
        return notes

    def _describe_overruns(self) -> list[str]:
        late = [row for row in self if row._overrun_seconds]
        if not late:
            return []
        values = ", ".join(dict.fromkeys(str(row.value) for row in late))
        longest = math.ceil(round(max(row._overrun_seconds for row in late), 1))
        return [
            f"No time followed the change ({self._label}: {values}), so its later effects are "
            "missing.",
            f"Raise seconds well above {longest}, because it includes the change's own time.",
        ]

    def _describe_equal_seeds(self) -> list[str]:
        """Warn that repeated runs had the same results, which says little about their spread."""
        records, groups = self.to_records(), self._group_runs()
        if all(len(group) == 1 for group in groups):
            return []
        results = [name for name in records[0] if name not in ("value", "seed")]
        varying = [
            name
            for name in results
            if any(len({format_printable(records[at][name]) for at in one}) > 1 for one in groups)
        ]
        measures = self._list_measures() + self._list_returned()
        # The number of events is a cost of the simulation, and often differs by one or two.
        if set(varying).intersection(measures or set(results) - {"events"}):
            return []
        others = f", only {', '.join(map(repr, varying))}" if varying else ""
        return [f"The seeds changed no measure{others}.", FAULT_ADVICE]

    def _describe_dropped_numbers(self) -> list[str]:
        kept = self._list_returned()
        dropped = [name for name in self._list_requested_columns() if name not in kept]
        return [
            f"The change returned {name!r}, which is left out because that name is taken."
            for name in dropped
        ]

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
        notes = self._list_notes("Mean ± standard deviation") + self._describe_equal_seeds()
        notes += self._describe_late_changes() + self._describe_dropped_numbers()
        notes += self._describe_timeouts()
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

        As in Kubernetes, a Terminating pod can stay Ready until it stops, so in a rollout, Ready
        pods can outnumber those that a Service uses.

        Args:
            state: `Ready` or a pod status draws the number of such pods over time, with a line
                for each value, until shortly after the last change. The name of a column (with
                or without its unit, and in any letter case), or `settled`, draws a curve
                over numeric values, or a bar for each value. The default is the first number that
                `measure` returned. Without one, it is the first of `Ready`, the other statuses and
                `settled` in which the values differ.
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
        follow_pods = cache(self._follow_pods)
        state = state or next(numeric, None) or self._choose_default_chart(follow_pods)
        notes = self._list_notes("Mean and range")
        axes = charts.prepare_axes(ax, self._build_table().text())
        if column := self._find_column(state, follow_pods):
            groups, results = self._group_runs(), self._collect_numbers(column)
            sweep_charts.draw_results(axes, [self[group[0]].value for group in groups], results)
            notes += self._describe_equal_seeds() + self._describe_gaps(column, results)
            notes += self._describe_late_changes() if column == SETTLED else []
            is_own = column not in AXIS_LABELS or column in self._list_measures()
            ylabel = ylabel or (column.replace("_", " ") if is_own else AXIS_LABELS[column])
            varied = xlabel = xlabel or self._label
        else:
            sweep_charts.draw_histories(axes, follow_pods(state), self._label)
            if not _has_pods(follow_pods(state)):
                notes += self._describe_absence(state)
            xlabel, ylabel = xlabel or axes.get_xlabel(), ylabel or f"{state} pods"
            varied = self._label
        if title is None:
            title = f"{_remove_unit(ylabel)} by {_remove_unit(varied)}"
        sweep_charts.add_labels(axes, title, xlabel, ylabel, notes)
        return charts.get_figure(axes)

    def _find_column(self, name: str, follow_pods: Callable[[str], Histories]) -> str | None:
        """Return the column that a name selects, or None for a pod status."""
        measures, returned = self._list_measures(), self._list_returned()
        columns = _index_columns(
            measures, {"settled": SETTLED, SETTLED: SETTLED, "events": "events"}
        )
        if name in columns:
            return columns[name]
        counts = {f"pods {state}": f"pods {state}" for row in self for state in row.pods}
        others = counts | _index_columns(returned, {})
        folded = {short.casefold(): column for short, column in (others | columns).items()}
        column = others.get(name) or folded.get(name.casefold())
        if column is None:
            charts.check_state(name, (*measures, *returned, "settled", "events"))
        # "Ready" must keep drawing the pods, even if a measure is called "ready".
        elif name == "Ready" or (charts.could_be_state(name) and _has_pods(follow_pods(name))):
            return None
        return column

    def _choose_default_chart(self, follow_pods: Callable[[str], Histories]) -> str:
        """Return a chart that tells the values apart, because identical lines hide each other."""
        for state in dict.fromkeys(("Ready", *(state for row in self for state in row.pods))):
            # Runs that differ only in their length draw the same line.
            shapes = [list(map(Steps.list_changes, runs)) for runs in follow_pods(state).values()]
            if any(shape != shapes[0] for shape in shapes):
                return state
        return "settled" if len({row.settled for row in self}) > 1 else "Ready"

    def _follow_pods(self, state: str) -> Histories:
        """Count the pods with a status at every change in each run."""
        if not (self.event or self.start_ns):
            raise ValueError("this copy has no starting time; chart the result of c.sweep() itself")
        only = self._only._replace(state=state)
        histories: dict[str, list[Steps]] = {}
        for row in self:
            run = only.follow_count(row.cluster, *self._get_start(row))
            histories.setdefault(str(row.value), []).append(run)
        return histories

    def _describe_absence(self, state: str) -> list[str]:
        periods = [(row.cluster, *self._get_start(row)) for row in self]
        notes = [self._only._replace(state=state).describe_absence(periods)]
        if measures := self._list_measures() + self._list_returned():
            notes.append(f"The measures are {', '.join(map(repr, measures))}.")
        return notes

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


def _index_columns(measures: list[str], built_in: dict[str, str]) -> dict[str, str]:
    """Return the column for each name that selects one."""
    columns = {_remove_unit(measure): measure for measure in measures}
    columns |= built_in | {measure: measure for measure in measures}
    # A load's statistics have short names for its latencies, such as `p95`.
    return {name.removesuffix(" latency"): column for name, column in columns.items()} | columns


def _has_pods(histories: Histories) -> bool:
    return any(any(run.values) for runs in histories.values() for run in runs)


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


def _count_pods(cluster: ClusterLike, only: charts.PodFilter) -> dict[str, int]:
    pods = only.select(cluster, len(cluster.trace))

    def count(state: str) -> int:
        charts.check_state(state)
        return sum(charts.has_state(pod, state) for pod in pods)

    # As in kubectl, a pod can be Running without being Ready.
    statuses = Counter(str(PodSummary(pod).word) for pod in pods)
    return charts.WithFallback({"Ready": count("Ready"), **statuses}, count)


def _select_returned_numbers(result: object) -> dict[str, object]:
    """Return the columns that a change has asked for by returning a dictionary of numbers."""
    # A lambda also returns what it happens to call, and kubelab's objects are dictionaries too.
    if type(result) is not dict:
        return {}
    numbers = {str(name): convert_numpy(value) for name, value in result.items()}
    is_numeric = all(value is None or isinstance(value, Real) for value in numbers.values())
    return numbers if is_numeric else {}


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
def _report_failed_run(
    label: str, value: object, seed: int | str | None, progress: SweepProgress
) -> Iterator[None]:
    """Say which run raised an exception, without changing the exception."""
    try:
        yield
    except Exception:
        progress.clear()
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
    plan = list(product(enumerate(values), _list_seeds(seeds)))
    runs = Futures((), len(cluster.trace), cluster.world.now, only, label)
    progress = SweepProgress(len(plan))

    def run_one(value: object, seed: int | str | None) -> Future:
        fork = cluster.fork()
        if seed is not None:
            fork.act("you", "reseed", seed)
        start_ns, first_event = fork.world.now, len(fork.trace)
        with _report_failed_run(label, value, seed, progress):
            returned = _select_returned_numbers(change(fork, value))
        change_seconds = (fork.world.now - start_ns) / SECOND
        seconds_left = max(seconds - change_seconds, 0)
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
        with _report_failed_run(label, value, seed, progress):
            row.measures = _collect_measurements(fork, measure) if measure else {}
        row.seed, row._returned, row._seconds_left = seed, returned, seconds_left
        row._overrun_seconds = 0 if seconds_left else change_seconds
        row._start = first_event, start_ns
        row._has_changed_later = settled and row.pods != settled_pods
        return row

    try:
        for (position, value), seed in plan:
            with progress.track_run(), collect_first_plugin_error() as errors:
                row = run_one(value, seed)
            row._position, row._plugin_error = position, "".join(errors)
            runs.append(row)
    except KeyboardInterrupt as interrupt:
        interrupted_sweep.keep_runs(runs, len(plan), interrupt)
        raise
    finally:
        progress.clear()
    return runs


def get_interrupted_sweep() -> Futures:
    """Return the runs that an interrupt has left. See `Cluster.get_interrupted_sweep`."""
    runs = interrupted_sweep.get_runs()
    return runs if isinstance(runs, Futures) else Futures(())
