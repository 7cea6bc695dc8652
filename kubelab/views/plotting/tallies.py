"""Compute a chart's lines from the recorded writes, so that they show every change.

A tally keeps running totals. Each write updates only the totals that its object contributes to.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from typing import NamedTuple, Protocol

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, name_of
from kubelab.sim.kernel import SECOND
from kubelab.views.capacity import get_charged_node, get_node_allocations, get_requests
from kubelab.views.plotting.steps import Steps

RESOURCES = ("cpu", "memory")
# Returns the group that a pod belongs to, or None if the chart leaves the pod out.
GetGroup = Callable[[Obj], str | None]


class Tally(Protocol):
    """Running totals. An object is identified by its etcd key, and is None once it is deleted."""

    uses_nodes: bool

    def update_pod(self, key: str, pod: Obj | None) -> None: ...
    def update_node(self, key: str, node: Obj | None) -> None: ...
    def take_changes(self) -> Iterable[tuple[str, float]]:
        """Return the name and the value of each line that may have changed since the last call."""


class PodTally:
    """The number of pods in each group. With `by_node`, every node has a line."""

    def __init__(self, get_group: GetGroup, by_node: bool = False) -> None:
        self.uses_nodes, self._get_group = by_node, get_group
        self._groups: dict[str, str] = {}
        self._counts: Counter[str] = Counter()
        self._changed: list[str] = []

    def update_pod(self, key: str, pod: Obj | None) -> None:
        if (previous := self._groups.pop(key, None)) is not None:
            self._counts[previous] -= 1
            self._changed.append(previous)
        if pod and (group := self._get_group(pod)) is not None:
            self._groups[key] = group
            self._counts[group] += 1
            self._changed.append(group)

    def update_node(self, key: str, node: Obj | None) -> None:
        if node:
            self._changed.append(name_of(node))

    def take_changes(self) -> Iterable[tuple[str, float]]:
        groups, self._changed = dict.fromkeys(self._changed), []
        return [(group, float(self._counts[group])) for group in groups]


class _Charge(NamedTuple):
    """What a pod requests from its node."""

    group: str
    node: str
    requests: dict[str, int]


class RequestTally:
    """Each group's requests, as a percentage of all nodes or, with `by_node`, of its own node."""

    uses_nodes = True

    def __init__(self, get_group: GetGroup, by_node: bool = False) -> None:
        self._get_group, self._by_node = get_group, by_node
        # The charges of all pods, and the keys of those on each node.
        self._charges: dict[str, _Charge] = {}
        self._keys: defaultdict[str, set[str]] = defaultdict(set)
        self._node_names: dict[str, str] = {}
        self._allocatable: dict[str, dict[str, int]] = {}
        self._total: Counter[str] = Counter()
        self._requested: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self._changed: set[str] = set()

    def update_pod(self, key: str, pod: Obj | None) -> None:
        if previous := self._charges.pop(key, None):
            self._keys[previous.node].discard(key)
            self._add_charge(previous, -1)
        if pod and (group := self._get_group(pod)) is not None:
            node = get_charged_node(pod)
            charge = self._charges[key] = _Charge(group, node, get_requests(pod) if node else {})
            self._keys[node].add(key)
            self._add_charge(charge, 1)

    def update_node(self, key: str, node: Obj | None) -> None:
        if node:
            name = self._node_names[key] = name_of(node)
            rooms = get_node_allocations([node], ())[name]
            self._set_allocatable(
                name, {one: rooms[one].total for one in RESOURCES if one in rooms}
            )
        elif key in self._node_names:
            self._set_allocatable(self._node_names.pop(key), {})

    def _set_allocatable(self, node: str, amounts: dict[str, int]) -> None:
        if amounts == self._allocatable.get(node):
            return
        # A pod's request counts only while its node exists and offers the resource.
        charges = [self._charges[key] for key in self._keys[node]]
        for charge in charges:
            self._add_charge(charge, -1)
        self._total.subtract(self._allocatable.get(node, {}))
        self._total.update(amounts)
        self._allocatable[node] = amounts
        for charge in charges:
            self._add_charge(charge, 1)
        self._changed.update([node] if self._by_node else self._requested)

    def _add_charge(self, charge: _Charge, sign: int) -> None:
        requested = self._requested[charge.group]
        for resource in self._allocatable.get(charge.node, ()):
            requested[resource] += sign * charge.requests.get(resource, 0)
        if not self._by_node or charge.group in self._allocatable:
            self._changed.add(charge.group)

    def take_changes(self) -> Iterable[tuple[str, float]]:
        groups, self._changed = sorted(self._changed), set()
        for group in groups:
            totals = self._allocatable[group] if self._by_node else self._total
            for resource in RESOURCES:
                requested, total = self._requested[group][resource], totals.get(resource)
                yield f"{group} {resource}".strip(), 100 * requested / total if total else 0.0


def follow_tally(
    cluster: ClusterLike, tally: Tally, namespace: str | None, event: int, start_ns: int
) -> dict[str, Steps]:
    """Return a tally's lines from an event until now, with their times counted from `start_ns`."""
    pods = cluster.row_of("Pod").prefix + (f"{namespace}/" if namespace else "")
    prefixes = [pods, cluster.row_of("Node").prefix] if tally.uses_nodes else [pods]
    first, begin = find_beginning(cluster, event, start_ns)
    lines: dict[str, Steps] = {}
    for instant in cluster.follow_objects(prefixes, first):
        for key, obj in instant.objects.items():
            update = tally.update_pod if key.startswith(pods) else tally.update_node
            update(key, obj)
        seconds = max((instant.ns - start_ns) / SECOND, begin)
        for name, value in tally.take_changes():
            if name not in lines:
                lines[name] = Steps([begin], [0.0])
            lines[name].record(seconds, value)
    end = max((cluster.world.now - start_ns) / SECOND, begin)
    return {name: line.end_at(end) for name, line in lines.items()}


def find_beginning(cluster: ClusterLike, event: int, start_ns: int) -> tuple[int, float]:
    """Return the first event since `event` that the history still has, and its time in seconds."""
    trace = cluster.trace
    if trace.begins > event:
        return trace.begins, max(trace[trace.begins].ns - start_ns, 0) / SECOND
    # The change of a sweep may have rewound its fork.
    return min(event, len(trace)), 0.0
