"""Memoize per-node results until the node changes.

A *column* is identified by a key (a rule and the parts of the pod that it reads) and holds one
result per node, in cache order. When a column is reused, it discards only the results for nodes
that the cache has marked as changed, and recomputes them on demand.

A *tally* is a column that also sums each node's contribution to a topology domain, such as a zone
or a host. When a node changes, its old contribution is subtracted and its new one is added, so the
cost of a cycle depends on how much has changed rather than on the number of nodes.

`NodeGroups` groups the nodes that are equivalent under a rule, so that results can be computed once
per group. Only the most recently used columns are kept.

Upstream: the former equivalence cache and today's opportunistic batching have the same goal.
Scheduling decisions are identical with and without memoization.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import Any, TypeVar

from kubelab.control_plane.scheduler.backend.cache import Cache, NodeInfo

MAX_COLUMNS = 512
# The number of unused group marks to tolerate, in addition to two per node.
MAX_UNUSED_MARKS = 64
# Up to this many groups, searching for each group is faster than visiting each node.
MAX_GROUPS_TO_SEARCH = 32
# The label that puts every node in a separate topology domain.
HOSTNAME = "kubernetes.io/hostname"

# A placeholder for a result that has not been computed. No rule returns this value.
UNKNOWN = ""
GAP = "?"

# A node's contributions, as (name of the sum, topology value, amount).
Shares = Iterable[tuple[Any, Any, int]]


T = TypeVar("T")


class Column:
    """One result per node, indexed by the node's position in the cache."""

    __slots__ = ("epoch", "gaps", "results", "seen")

    def __init__(self) -> None:
        self.epoch = 0
        self.seen = 0
        self.results: list[Any] = []
        # One character per position, which is GAP where the result may be missing.
        self.gaps = ""

    def refresh(self, cache: Cache) -> None:
        """Discard the results for nodes that have changed."""
        nodes = cache.list_nodes()
        if self.epoch != cache.epoch:
            self.epoch, self.seen = cache.epoch, len(cache.changed)
            self.results, self.gaps = [UNKNOWN] * len(nodes), GAP * len(nodes)
            return
        for position in dict.fromkeys(cache.changed[self.seen :]):
            self.results[position] = UNKNOWN
            self.gaps = f"{self.gaps[:position]}{GAP}{self.gaps[position + 1 :]}"
        self.seen = len(cache.changed)

    def fill(self, nodes: Sequence[NodeInfo], low: int, high: int, rule: Any, *args: Any) -> None:
        """Compute the missing results for the positions from `low` up to `high`."""
        gaps, results = self.gaps, self.results
        position = first = gaps.find(GAP, low, high)
        while position >= 0:
            if results[position] is UNKNOWN:
                results[position] = rule(nodes[position], *args)
            position = gaps.find(GAP, position + 1, high)
        if first >= 0:
            self.gaps = f"{gaps[:first]}{'.' * (high - first)}{gaps[high:]}"


class SummedColumn(Column):
    """A column whose results are summed. `members` counts the contributions to each sum."""

    __slots__ = ("members", "sums")

    def __init__(self) -> None:
        super().__init__()
        self.sums: dict[Any, dict[Any, int]] = {}
        self.members: dict[Any, dict[Any, int]] = {}

    def update_sums(self, cache: Cache, rule: Callable[..., Shares], *args: Any) -> None:
        """Replace the contributions of the nodes that have changed."""
        nodes = cache.list_nodes()
        if self.epoch != cache.epoch:
            self.epoch, self.seen = cache.epoch, len(cache.changed)
            self.sums, self.members = {}, {}
            self.results = [tuple(rule(node, *args)) for node in nodes]
            for shares in self.results:
                if shares:
                    self._add(shares, 1)
            return
        results = self.results
        for position in dict.fromkeys(cache.changed[self.seen :]):
            before, after = results[position], tuple(rule(nodes[position], *args))
            if before != after:
                self._add(after, 1)
                self._add(before, -1)
                results[position] = after
        self.seen = len(cache.changed)

    def _add(self, shares: Shares, sign: int) -> None:
        for name, value, amount in shares:
            sums = self.sums.setdefault(name, {})
            members = self.members.setdefault(name, {})
            count = members.get(value, 0) + sign
            if count:
                members[value] = count
                sums[value] = sums.get(value, 0) + sign * amount
                continue
            del members[value], sums[value]
            if not members:
                del self.members[name], self.sums[name]


class NodeGroups:
    """Groups of equivalent nodes. Nodes for which a rule returns equal values share a mark.

    The marks are characters in a string, because strings are fast to slice, count and search.
    `traits` maps each mark to the rule's value.
    """

    __slots__ = ("epoch", "known", "marks", "seen", "traits")

    def __init__(self) -> None:
        self.epoch = 0
        self.seen = 0
        self.marks = ""
        self.traits: dict[str, Any] = {}
        self.known: dict[Hashable, str] = {}

    def update_groups(self, cache: Cache, rule: Callable[..., Hashable], *args: Any) -> None:
        """Regroup the changed nodes, or all nodes if most marks are no longer in use."""
        nodes, changes = cache.list_nodes(), self.get_changed_positions(cache)
        if self.epoch != cache.epoch or len(self.traits) > 2 * len(nodes) + MAX_UNUSED_MARKS:
            self.epoch, self.traits, self.known = cache.epoch, {}, {}
            self.marks = "".join([self._assign_mark(rule(node, *args)) for node in nodes])
        else:
            for position in dict.fromkeys(changes[self.seen :]):
                mark = self._assign_mark(rule(nodes[position], *args))
                self.marks = f"{self.marks[:position]}{mark}{self.marks[position + 1 :]}"
        self.seen = len(changes)

    @staticmethod
    def get_changed_positions(cache: Cache) -> list[int]:
        """Return the positions of the nodes that have changed."""
        return cache.changed

    def get_distinct_marks(self, marks: str) -> list[str]:
        """Return the distinct marks in a string, in sorted order."""
        if len(self.traits) > MAX_GROUPS_TO_SEARCH:
            return sorted(set(marks))
        return [mark for mark in self.traits if mark in marks]

    def _assign_mark(self, traits: Hashable) -> str:
        mark = self.known.get(traits)
        if mark is None:
            mark = self.known[traits] = chr(len(self.traits))
            self.traits[mark] = traits
        return mark


class LabelGroups(NodeGroups):
    """Groups of nodes with equal label values, which are unaffected by changes to pods."""

    __slots__ = ()

    @staticmethod
    def get_changed_positions(cache: Cache) -> list[int]:
        return cache.described


def _get_label_values(node: NodeInfo, keys: tuple[str, ...]) -> tuple[str | None, ...]:
    """Return a node's values for the given label keys."""
    return tuple([node.labels.get(key) for key in keys])


class Memo:
    """Columns by key. If `enabled` is false, nothing is memoized."""

    def __init__(self, *, enabled: bool = True) -> None:
        self.enabled = enabled
        self.columns: dict[Hashable, Column | NodeGroups] = {}

    def get_column(self, key: Hashable, cache: Cache) -> Column:
        """Return the column for a key, with stale results discarded."""
        column = self._get_or_create(key, Column)
        column.refresh(cache)
        return column

    def group_by_labels(self, keys: tuple[str, ...], cache: Cache) -> NodeGroups | None:
        """Group nodes by the values of some labels, or return None if grouping would not help."""
        if not self.enabled or not keys or HOSTNAME in keys:
            return None
        kinds = self._get_or_create(("labels", keys), LabelGroups)
        kinds.update_groups(cache, _get_label_values, keys)
        return kinds

    def sum_over_nodes(
        self, key: Hashable, cache: Cache, rule: Callable[..., Shares], *args: Any
    ) -> dict[Any, dict[Any, int]]:
        """Sum `rule(node, *args)` over all nodes. The caller must not modify the result."""
        tally = self._get_or_create(key, SummedColumn)
        tally.update_sums(cache, rule, *args)
        return tally.sums

    def group_by_rule(
        self, key: Hashable, cache: Cache, rule: Callable[..., Hashable], *args: Any
    ) -> NodeGroups:
        """Group the nodes for which `rule(node, *args)` returns equal values."""
        kinds = self._get_or_create(key, NodeGroups)
        kinds.update_groups(cache, rule, *args)
        return kinds

    def _get_or_create(self, key: Hashable, kind: type[T]) -> T:
        """Return the entry for a key, creating it if needed, and mark it as recently used."""
        entry: Any = self.columns.get(key)
        if entry is None or len(self.columns) > MAX_COLUMNS // 2:
            # Tracking recency is unnecessary until the memo is at least half full.
            entry = self.columns.pop(key, None) or kind()
            if self.enabled:
                if len(self.columns) >= MAX_COLUMNS:
                    del self.columns[next(iter(self.columns))]
                self.columns[key] = entry
        return entry  # type: ignore[no-any-return]
