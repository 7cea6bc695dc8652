"""Find the smallest set of changes that makes a pod schedulable.

The caller consumes the solutions in rounds and stops at the first round with a usable one. Single
changes come first, then pairs. The last round applies all the changes and then removes the
unnecessary ones, most expensive first. If other pending pods would fill a changed or new node, the
solution includes enough nodes to leave room for this pod.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from heapq import heappop, heappush
from itertools import combinations
from typing import NamedTuple

from kubelab.api.objects import Obj, controller_of, name_of
from kubelab.control_plane.scheduler.whatif.changes import generate_node_changes as of_nodes
from kubelab.control_plane.scheduler.whatif.changes import (
    generate_pod_changes,
    is_daemon,
    recover_node,
    replicate_node,
    uncordon_node,
)
from kubelab.control_plane.scheduler.whatif.max_request import (
    LOWER,
    RequestedResource,
    find_largest_cap,
    get_requested_amounts,
)
from kubelab.control_plane.scheduler.whatif.trial import Change, Trial
from kubelab.control_plane.scheduler.whatif.units import generate_unit_changes

# The extra cost of each additional change.
EXTRA_CHANGE_COST = 1.0
# The cost of each evicted pod.
VICTIM_COST = 0.2
# The number of candidate nodes that are verified individually.
MAX_CHECKED_NODES = 5
# The maximum number of nodes changed together, and the cost of each additional one.
MAX_CHANGED_NODES, EXTRA_NODE_COST = 100, 0.1


class Solution(NamedTuple):
    """A set of changes that makes the pod schedulable, and the nodes that it would fit on."""

    changes: tuple[Change, ...]
    nodes: tuple[str, ...]
    # Pods that would be evicted.
    victims: tuple[str, ...] = ()
    # The number of nodes that must change. If it is 1, any of `nodes` is sufficient.
    together: int = 1

    @property
    def cost(self) -> float:
        """The total cost of the solution to the user."""
        total = sum(change.cost for change in self.changes) + VICTIM_COST * len(self.victims)
        total += EXTRA_NODE_COST * (self.together - 1)
        return total + EXTRA_CHANGE_COST * (len(self.changes) - 1)


# An Amount represents the change that removes that request entirely.
Option = Change | RequestedResource


def generate_solution_rounds(trial: Trial, classes: list[Obj]) -> Iterator[Iterator[Solution]]:
    """Generate the rounds of solutions, each cheapest first: singles, pairs, then larger sets."""
    singles: list[Option] = [
        *generate_unit_changes(trial.pod["spec"], [one.obj for one in trial.cache.list_nodes()]),
        *generate_pod_changes(trial, classes),
        *get_requested_amounts(trial.pod["spec"]),
    ]
    singles += of_nodes(trial)
    yield _find_solutions(trial, [(one,) for one in singles])
    yield _find_solutions(trial, list(_generate_promising_pairs(trial, singles)))
    needed = singles
    if trial.find_fitting_nodes(_to_changes(trial, needed)):
        for one in sorted(singles, key=_get_min_cost, reverse=True):
            fewer = [other for other in needed if other is not one]
            if trial.find_fitting_nodes(_to_changes(trial, fewer)):
                needed = fewer
        yield _find_solutions(trial, [tuple(needed)])


def _to_changes(trial: Trial, options: Sequence[Option]) -> list[Change]:
    spec = trial.pod["spec"]
    return [
        one.build_change(0, spec) if isinstance(one, RequestedResource) else one for one in options
    ]


def _get_min_cost(option: Option) -> float:
    return LOWER if isinstance(option, RequestedResource) else option.cost


def _generate_promising_pairs(
    trial: Trial, singles: list[Option]
) -> Iterator[tuple[Option, Option]]:
    """Generate the pairs in which at least one change alters the rejection reasons by itself."""
    before = _get_rejection_reasons(trial, [])
    moves = [_get_rejection_reasons(trial, [one]) != before for one in singles]
    for (first, one), (second, other) in combinations(zip(moves, singles, strict=True), 2):
        if first or second:
            yield one, other


def _get_rejection_reasons(trial: Trial, options: Sequence[Option]) -> object:
    """Return a comparable summary of why each node rejects the pod."""
    outcome, _ = trial.run(_to_changes(trial, options), is_alone=True)
    if outcome is None:
        return None
    refusal = outcome.pre_filter
    verdicts = [status and (status.plugin, status.reasons) for _, status in outcome.verdicts]
    return refusal and refusal.message, verdicts


def _find_solutions(trial: Trial, tries: Sequence[tuple[Option, ...]]) -> Iterator[Solution]:
    """Lazily generate the combinations that work, cheapest first."""
    heap: list[tuple[float, int, Solution]] = []
    lowered: dict[tuple[str, ...], None] = {}
    ordered = sorted(tries, key=lambda options: sum(map(_get_min_cost, options)))
    for number, options in enumerate(ordered):
        min_cost = sum(map(_get_min_cost, options)) + EXTRA_CHANGE_COST * (len(options) - 1)
        while heap and heap[0][0] <= min_cost:
            yield heappop(heap)[2]
        sizes = [option for option in options if isinstance(option, RequestedResource)]
        others = [option for option in options if not isinstance(option, RequestedResource)]
        names = (*(size.resource for size in sizes), *(change.words for change in others))
        if names in lowered:
            continue
        nodes = trial.find_fitting_nodes(_to_changes(trial, options))
        if not nodes:
            continue
        if sizes:
            # Skip the variant that includes init containers, which would only lower more requests.
            lowered[names] = None
        solution = _build_solution(trial, sizes, others, nodes)
        if solution is not None:
            heappush(heap, (solution.cost, number, solution))
    while heap:
        yield heappop(heap)[2]


def _maximize_requests(
    trial: Trial, sizes: list[RequestedResource], others: Sequence[Change]
) -> list[Change]:
    """Find the largest workable request for each resource in turn, given the earlier ones."""
    spec = trial.pod["spec"]
    settled = [size.build_change(0, spec) for size in sizes]
    for position, size in enumerate(sizes):
        rest = [*others, *settled[:position], *settled[position + 1 :]]
        settled[position] = size.build_change(find_largest_cap(trial, size, rest), spec)
    return settled


def _build_solution(
    trial: Trial, sizes: list[RequestedResource], others: list[Change], names: tuple[str, ...]
) -> Solution | None:
    """Turn a working combination into a concrete solution with exact requests.

    `names` are the nodes that would fit if the pod requested none of the resources in `sizes`. If a
    change could apply to any of several nodes, each is tried separately.
    """
    if not any(change.on or change.new for change in others):
        changes = (*others, *_maximize_requests(trial, sizes, others))
        outcome, victims = trial.run(changes)
        # Evicting a DaemonSet pod or a sibling would only leave that pod pending instead.
        owner = controller_of(trial.pod)
        same = owner is not None and any(controller_of(victim.obj) == owner for victim in victims)
        if outcome is None or same or any(is_daemon(victim) for victim in victims):
            return None
        names = tuple([node.name for node in outcome.feasible])
        return Solution(changes, names, tuple([victim.key for victim in victims]))
    none = [size.build_change(0, trial.pod["spec"]) for size in sizes]
    lowered, verified = None, []
    for name in names[:MAX_CHECKED_NODES]:
        alone = restrict_to_nodes(others, name)
        if trial.find_fitting_nodes([*alone, *(none if lowered is None else lowered)]):
            verified.append(name)
            lowered = _maximize_requests(trial, sizes, alone) if lowered is None else lowered
    if lowered is None:
        return None if sizes else _solve_with_several_nodes(trial, others, names)
    return Solution(
        (*others, *lowered), (*verified, *(names[MAX_CHECKED_NODES:] if not sizes else ()))
    )


def _solve_with_several_nodes(
    trial: Trial, changes: list[Change], names: tuple[str, ...]
) -> Solution | None:
    """Find the fewest nodes to change so that the pod fits after the other pending pods."""
    new = any(change.new for change in changes)
    if new and any(change.on for change in changes):
        return None

    def build_changes(count: int) -> tuple[Change, ...]:
        if not new:
            return restrict_to_nodes(changes, *names[:count])
        return tuple(
            one._replace(new=replicate_node(one.new[0], count)) if one.new else one
            for one in restrict_to_nodes(changes, names[0])
        )

    max_nodes = min(trial.count_earlier_pods() + 1, MAX_CHANGED_NODES)
    counts = range(2, (max_nodes if new else min(max_nodes, len(names))) + 1)
    if not counts or not trial.find_fitting_nodes(build_changes(counts[-1])):
        return None
    count = counts[
        bisect_left(
            counts, True, key=lambda one: bool(trial.find_fitting_nodes(build_changes(one)))
        )
    ]
    node_changes = build_changes(count)
    return Solution(
        node_changes, next(one.names for one in node_changes if one.names), together=count
    )


def generate_contested_solutions(trial: Trial) -> Iterator[Solution]:
    """Generate fixes to cordoned or unhealthy nodes that other pending pods would fill first."""
    for change in of_nodes(trial):
        names = (
            trial.find_fitting_nodes([change])
            if change.node in (uncordon_node, recover_node)
            else ()
        )
        if names and _build_solution(trial, [], [change], names) is None:
            yield Solution((change,), names)


def restrict_to_nodes(changes: Sequence[Change], *names: str) -> tuple[Change, ...]:
    """Restrict the node changes to the named nodes."""
    return tuple(
        change._replace(
            on=tuple(name for name in names if name in change.on),
            new=tuple(node for node in change.new if name_of(node.obj) in names),
            chosen=True,
        )
        for change in changes
    )
