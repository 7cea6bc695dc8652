"""The record of everything that the scheduler considered for a pod in one scheduling cycle.

It contains the filters that ran and each node's result, the raw and normalized scores with their
weights, the totals, the message shown to users, and the victims of preemption. The record is stored
compactly, as columns of numbers, and `to_dict` expands it.

Upstream: kube-scheduler keeps no such record, although its log shows parts of it at verbosity 10.
The message is that of framework.FitError.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import accumulate
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.sim.interface import tables
from kubelab.sim.times import to_datetime
from kubelab.sim.tree import Obj

if TYPE_CHECKING:
    import pandas

# The number of nodes that remain in a record after it is trimmed to save memory.
MAX_TRIMMED_NODES = 12
# The value of `Decision.unchecked` if the pod's nominated node was tried first and passed.
NOMINATED = "nominated"
TRIMMED_NOTE = (
    f"To save memory, this decision keeps only the {MAX_TRIMMED_NODES} best and the first "
    f"{MAX_TRIMMED_NODES} rejected nodes. Print it to see how many more were checked."
)


class PluginScores(NamedTuple):
    """One plugin's scores, with a value for each node in `Decision.feasible`."""

    plugin: str
    weight: int
    raw: Sequence[int]
    normalized: Sequence[int]


@dataclass(frozen=True, eq=False)
class GroupedColumn(Sequence[Any]):
    """A column that stores one value per group of equivalent nodes.

    `marks` has one character per node. That character's position in `kinds` is the index of the
    node's value in `held`.
    """

    __slots__ = ("held", "kinds", "marks")

    marks: str
    kinds: str
    held: tuple[Any, ...]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, (GroupedColumn, tuple)) and tuple(self) == tuple(other)

    def __hash__(self) -> int:
        return hash(tuple(self))

    def __reduce__(self) -> Any:
        """Support pickling, which cannot set the fields of a frozen instance."""
        return type(self), (self.marks, self.kinds, self.held)

    def __repr__(self) -> str:
        return repr(tuple(self))


class ScoreColumn(GroupedColumn):
    """A column with a score for each node."""

    __slots__ = ()

    def __len__(self) -> int:
        return len(self.marks)

    def __getitem__(self, place: Any) -> Any:
        if isinstance(place, slice):
            return tuple(self)[place]
        return self.held[self.kinds.index(self.marks[place])]

    def __iter__(self) -> Iterator[int]:
        return map(dict(zip(self.kinds, self.held, strict=True)).__getitem__, self.marks)

    def top_positions(self, most: int) -> list[int]:
        """Return the positions of the highest scores, preferring earlier nodes in a tie."""
        positions: list[int] = []
        for number in sorted(set(self.held), reverse=True):
            marks, mark = self.merge_marks(number)
            gaps = marks.split(mark, most - len(positions))[:-1]
            positions += [
                marked + passed for marked, passed in enumerate(accumulate(map(len, gaps)))
            ]
            if len(positions) == most:
                break
        return positions

    def merge_marks(self, number: int) -> tuple[str, str]:
        """Merge the marks of all nodes with a given score, and return the marks and the merged
        mark.
        """
        marks, position = self.marks, self.held.index(number)
        first = self.kinds[position]
        for _ in range(self.held.count(number) - 1):
            position = self.held.index(number, position + 1)
            marks = marks.replace(self.kinds[position], first)
        return marks, first


class ScoreTable(GroupedColumn):
    """The score columns of all plugins, stored once per group of equivalent nodes."""

    __slots__ = ()

    held: tuple[PluginScores, ...]

    def __len__(self) -> int:
        return len(self.held)

    def __getitem__(self, place: Any) -> Any:
        if isinstance(place, slice):
            return tuple(self)[place]
        plugin, weight, *columns = self.held[place]
        raw, normalized = [ScoreColumn(self.marks, self.kinds, tuple(column)) for column in columns]
        return PluginScores(plugin, weight, raw, normalized)


class Decision(NamedTuple):
    """The outcome of one scheduling cycle for one pod."""

    pod: str
    ns: int
    node: str | None
    message: str
    # The total number of nodes.
    total: int
    # The Filter plugins that ran, in order, and each node's result, which is None if it passed.
    ran: tuple[str, ...]
    verdicts: tuple[tuple[str, Status | None], ...]
    # The nodes that were scored and their scores, which are empty if there was no choice.
    feasible: tuple[str, ...]
    scores: Sequence[PluginScores]
    totals: Sequence[int]
    nominated_node: str | None = None
    victims: tuple[str, ...] = ()
    # The plugins that rejected the pod, whose events may wake it.
    refused_by: tuple[str, ...] = ()
    scheduler: str = "default-scheduler"
    # For a trimmed record, how many of the omitted nodes each filter rejected. The empty name
    # counts those that passed.
    left_out: tuple[tuple[str, int], ...] = ()
    # Why the filters did not run on every node: `NOMINATED`, or the message of a PreFilter plugin.
    unchecked: str = ""
    # The nodes that preemption considered, as described by `describe_preemption`.
    preemption: Obj | None = None

    def to_dict(self) -> dict[str, Any]:
        """Convert the record to plain dicts and lists."""
        return {
            "pod": self.pod,
            "node": self.node,
            "message": self.message,
            "filters": {name: self._expand_filters(status) for name, status in self.verdicts},
            "scores": self._expand_scores(),
            "totals": dict(zip(self.feasible, self.totals, strict=True)),
            "nominatedNode": self.nominated_node,
            "victims": list(self.victims),
        }

    def _build_table(self) -> tables.Table:
        """Build a table with a row for each node: its weighted scores, or why it was rejected."""
        plugins = [column.plugin for column in self.scores]
        scores = self._expand_scores()
        rows: list[tuple[object, ...]] = [
            (
                node,
                "chosen" if node == self.node else "feasible",
                total,
                *(scores[node][plugin]["weighted"] for plugin in plugins),
            )
            for node, total in self.rank_nodes()
        ]
        blanks = [None] * (1 + len(plugins))
        for node, status in self.verdicts:
            if status is not None:
                rows.append((node, f"rejected by {status.plugin}: {status.message}", *blanks))
            elif node not in scores:
                rows.append((node, "chosen" if node == self.node else "feasible", *blanks))
        outcome = f"assigned to {self.node}" if self.node else self.message
        below = (
            [f"Pods to preempt on {self.nominated_node}: {', '.join(self.victims)}"]
            if self.victims
            else []
        )
        if omitted := sum(count for _, count in self.left_out):
            below.append(f"Nodes that were checked, but are not in this record: {omitted}")
        return tables.Table(
            ("node", "result", "total", *plugins), rows, [f"{self.pod}: {outcome}"], below
        )

    def to_records(self) -> list[dict[str, object]]:
        """Return one dictionary for each node, with its result and its weighted scores."""
        table = self._build_table()
        return [dict(zip(table.columns, row, strict=True)) for row in table.rows]

    def to_pandas(self) -> pandas.DataFrame:
        """Convert the rows of `to_records` to a DataFrame. This requires pandas."""
        note = TRIMMED_NOTE if self.left_out else ""
        return tables.to_dataframe(self.to_records(), self._build_table().columns, note)

    def _build_row(self) -> dict[str, object]:
        time = to_datetime(self.ns)
        return {"time": time, "pod": self.pod, "node": self.node, "message": self.message}

    def __str__(self) -> str:
        return self._build_table().text()

    def _repr_pretty_(self, printer: tables.Printer, cycle: bool) -> None:
        printer.text(str(self))

    def _repr_html_(self) -> str:
        return self._build_table().to_html()

    def _expand_filters(self, status: Status | None) -> dict[str, list[str]]:
        passed: dict[str, list[str]] = {}
        for plugin in self.ran:
            if status is not None and plugin == status.plugin:
                passed[plugin] = list(status.reasons)
                break
            passed[plugin] = []
        return passed

    def _expand_scores(self) -> dict[str, dict[str, dict[str, int]]]:
        return {
            node: {
                column.plugin: {
                    "raw": column.raw[index],
                    "normalized": column.normalized[index],
                    "weight": column.weight,
                    "weighted": column.weight * column.normalized[index],
                }
                for column in self.scores
            }
            for index, node in enumerate(self.feasible)
        }

    @property
    def failures(self) -> list[tuple[str, Status]]:
        """The nodes that were rejected, each with the reason."""
        if len(self.verdicts) == len(self.feasible):
            return []
        return [(name, status) for name, status in self.verdicts if status is not None]

    @property
    def size(self) -> int:
        """The approximate number of values in the record."""
        kinds = len(self.totals.held if isinstance(self.totals, ScoreColumn) else self.totals)
        names = len(self.verdicts) + len(self.feasible)
        return 4 + names + (2 * len(self.scores) + 1) * kinds

    def rank_nodes(self) -> list[tuple[str, int]]:
        """Return the scored nodes and their totals, best first, with ties in search order."""
        totals = tuple(self.totals)
        order = sorted(range(len(totals)), key=totals.__getitem__, reverse=True)
        return [(self.feasible[index], totals[index]) for index in order]

    def trim(self, chosen: int | None = None) -> Decision:
        """Return a copy with only the best nodes and the first rejected ones.

        The chosen node is always included, even though random tie-breaking means that it may not
        rank first. Pass its position among the feasible nodes as `chosen` to avoid searching for
        it.
        """
        if len(self.verdicts) <= MAX_TRIMMED_NODES:
            return self
        totals, scores = self.to_grouped()
        keep = totals.top_positions(MAX_TRIMMED_NODES)
        if chosen is None and self.node in self.feasible:
            chosen = self.feasible.index(self.node)
        if keep and chosen is not None:
            keep = sorted(keep if chosen in keep else [*keep[:-1], chosen])
        marks = "".join([totals.marks[position] for position in keep])
        kinds, kept_totals, columns = totals.kinds, totals.held, scores.held
        if len(kinds) > MAX_TRIMMED_NODES:
            kinds = "".join(dict.fromkeys(marks))
            places = [totals.kinds.index(kind) for kind in kinds]
            kept_totals = tuple([kept_totals[position] for position in places])
            columns = tuple(
                [
                    PluginScores(
                        plugin,
                        weight,
                        *[tuple([column[position] for position in places]) for column in both],
                    )
                    for plugin, weight, *both in columns
                ]
            )
        feasible, failures = tuple([self.feasible[position] for position in keep]), self.failures
        left = {"": len(self.verdicts) - len(failures) - len(keep)}
        if len(failures) > MAX_TRIMMED_NODES:
            left.update(Counter([status.plugin for _, status in failures]))
            for _, status in failures[:MAX_TRIMMED_NODES]:
                left[status.plugin] -= 1
        for name, count in self.left_out:
            left[name] = left.get(name, 0) + count
        return self._replace(
            left_out=tuple([(name, count) for name, count in left.items() if count]),
            verdicts=(*[(name, None) for name in feasible], *failures[:MAX_TRIMMED_NODES]),
            feasible=feasible,
            totals=ScoreColumn(marks, kinds, kept_totals),
            scores=ScoreTable(marks, kinds, columns),
        )

    def to_grouped(self) -> tuple[ScoreColumn, ScoreTable]:
        """Return the totals and scores in grouped form, with one group per node if ungrouped."""
        if isinstance(self.totals, ScoreColumn) and isinstance(self.scores, ScoreTable):
            return self.totals, self.scores
        marks = "".join(map(chr, range(len(self.totals))))
        return ScoreColumn(marks, marks, tuple(self.totals)), ScoreTable(
            marks, marks, tuple(self.scores)
        )


def format_fit_error(
    total: int,
    statuses: Iterable[Status],
    pre_filter: str = "",
    post_filter: str = "",
    absent: Status | None = None,
    absent_count: int = 0,
) -> str:
    """Format the message for a pod that fits on no node.

    `statuses` are the results for the nodes, and `absent` is the result for nodes that were never
    evaluated. The counted reasons are sorted as strings, so `10 …` comes before `2 …`.
    """
    message = f"0/{total} nodes are available:"
    if pre_filter:
        message += f" {pre_filter}."
    else:
        counts: dict[str, int] = {}
        for status in statuses:
            for reason in status.reasons:
                counts[reason] = counts.get(reason, 0) + 1
        if absent is not None and absent_count > 0:
            for reason in absent.reasons:
                counts[reason] = counts.get(reason, 0) + absent_count
        parts = sorted((f"{count} {reason}" for reason, count in counts.items()), key=str.encode)
        if parts:
            message += f" {', '.join(parts)}."
    if post_filter:
        message += f" {post_filter}"
    return message
