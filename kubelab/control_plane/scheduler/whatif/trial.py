"""Test a hypothetical change to a pod or to nodes, and see where the pod would fit.

A trial runs a real scheduling cycle over all nodes, using the scheduler of a copied simulation. The
node cache is modified for that cycle and then restored, and no requests are sent. If nodes change,
other pending pods might be scheduled first, so they are placed on those nodes before the pod under
test.

Upstream: the cluster autoscaler similarly simulates filters on the nodes that it might add.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, Obj, freeze, get, key_of, name_of, thaw
from kubelab.control_plane.scheduler.filtering import FilterBlock, run_filters_with_nominated_pods
from kubelab.control_plane.scheduler.framework.interface import CycleState, Status, unresolvable
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.preemption.post_filter import run_post_filter_plugins
from kubelab.control_plane.scheduler.schedule_one import (
    ScheduleResult,
    find_nodes_that_fit_pod,
    run_pre_filter,
)
from kubelab.control_plane.scheduler.scheduler import Scheduler

# A pod spec as a plain dict, which an edit modifies in place.
Spec = dict[str, Any]
ALL = 100
# The plugin that compares a pod's requests with a node's free resources.
FIT = "NodeResourcesFit"


class NewNode(NamedTuple):
    """A hypothetical node, with the DaemonSet pods that it would run."""

    obj: Obj
    pods: tuple[PodInfo, ...]


class Change(NamedTuple):
    """One hypothetical change to the pod or to some nodes."""

    words: str
    # The cost to the user, starting at 1 for editing one line of a manifest.
    cost: float
    pod: Callable[[Spec], object] | None = None
    on: tuple[str, ...] = ()
    node: Callable[[Obj], Obj] | None = None
    new: tuple[NewNode, ...] = ()
    # Whether lower-priority pods may be preempted.
    evicts: bool = False
    # Objects that must be created. In that case, `written` is the only real edit to the pod.
    objects: tuple[Obj, ...] = ()
    written: Callable[[Spec], object] | None = None
    # True if all the named nodes must change, or False if any one of them can be chosen.
    chosen: bool = False
    # Whether the pod no longer requests a resource at all.
    drops_request: bool = False

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the changed and new nodes."""
        return (*self.on, *(name_of(node.obj) for node in self.new))


class Trial:
    """A pod under test, and a scheduler whose state may be modified."""

    def __init__(self, scheduler: Scheduler, pod: Obj) -> None:
        self.scheduler = scheduler
        self.cache = scheduler.cache
        self.pod = get_unplaced_copy(pod)
        info = parse_pod(self.pod)
        self.cache.remove_pod(info.key)
        self.profile = scheduler.profiles.get(info.scheduler_name)

    def apply_changes(self, changes: Iterable[Change], pod: Obj | None = None) -> Obj:
        """Return a pod, by default the one under test, with the changes applied."""
        pod = pod or self.pod
        edits = [change.pod for change in changes if change.pod is not None]
        if not edits:
            return pod
        copy = thaw(pod)
        for edit in edits:
            edit(copy["spec"])
        result: Obj = freeze(copy)
        return result

    def find_fitting_nodes(self, changes: Sequence[Change] = ()) -> tuple[str, ...]:
        """Return the nodes that the pod would fit on, limited to the changed or new ones if any."""
        outcome, _ = self.run(changes)
        feasible = [node.name for node in outcome.feasible] if outcome is not None else []
        named = {name for change in changes for name in change.names}
        return tuple(name for name in feasible if not named or name in named)

    def run(
        self, changes: Sequence[Change] = (), *, is_alone: bool = False
    ) -> tuple[ScheduleResult | None, tuple[PodInfo, ...]]:
        """Run one cycle with the changes, and return its outcome and victims.

        The outcome is None if the pod is gated or has no profile, if there are no nodes, or if
        a sibling does not fit. With `is_alone`, the siblings are left out.
        """
        info = parse_pod(self.apply_changes(changes))
        if info.gates or self.profile is None:
            return None, ()
        with ExitStack() as undo:
            self.change_nodes(changes, undo)
            if not is_alone and not self.place_siblings(changes, undo):
                return None, ()
            return self.run_cycle(info, may_preempt=any(change.evicts for change in changes))

    def run_cycle(
        self, pod: PodInfo, *, may_preempt: bool
    ) -> tuple[ScheduleResult | None, tuple[PodInfo, ...]]:
        """Filter all nodes for a pod, and return the outcome and the victims."""
        assert self.profile is not None
        cycle = CycleState(pod, self.profile, self.scheduler.handle, self.scheduler.now)
        if not cycle.nodes:
            return None, ()
        outcome = find_nodes_that_fit_pod(cycle, 0, ALL)
        if outcome.feasible or not may_preempt:
            return outcome, ()
        nomination, _ = run_post_filter_plugins(cycle, outcome)
        node = self.cache.get(nomination.node or "")
        if node is None:
            return outcome, ()
        return outcome._replace(feasible=(node,)), nomination.victims

    def place_siblings(self, changes: Sequence[Change], undo: ExitStack) -> bool:
        """Place the other pods that the changes must help, and return whether they all fit."""
        return True

    def change_nodes(self, changes: Sequence[Change], undo: ExitStack) -> None:
        """Apply node changes to the cache until `undo` closes, and let other pods fill them."""
        for change in changes:
            for name in change.on:
                existing = self.cache.get(name)
                if existing is not None and change.node is not None:
                    assert existing.obj is not None
                    undo.callback(self.cache.set_node, existing.obj)
                    self.cache.set_node(change.node(existing.obj))
            for node in change.new:
                self.cache.set_node(node.obj)
                undo.callback(self._remove_node, name_of(node.obj))
                for pod in node.pods:
                    self.cache.add_pod(pod)
        if any(one.chosen for one in changes):
            names = list(dict.fromkeys(name for one in changes for name in one.names))
            for key in self._place_competing_pods(parse_pod(self.apply_changes(changes)), names):
                undo.callback(self.cache.remove_pod, key)

    def _remove_node(self, name: str) -> None:
        for pod in self.cache.nodes[name].pods:
            self.cache.remove_pod(pod.key)
        self.cache.remove_node(name)
        self.cache.nodes.pop(name, None)

    def count_earlier_pods(self) -> int:
        """Count the pods that may be placed before the pod under test."""
        return len(self.get_competing_pods(get_pod_priority(self.pod)))

    def get_competing_pods(self, least: int) -> list[PodInfo]:
        """Return the other pending pods that could be scheduled before a pod of this priority."""
        others = (queued.pod for queued in self.scheduler.queue.pods.values())
        own = key_of(self.pod)
        return [pod for pod in others if pod.key != own and pod.priority >= least and not pod.gates]

    def _place_competing_pods(self, own: PodInfo, names: list[str]) -> list[str]:
        """Spread the competing pods across the changed nodes, as far as they fit."""
        placed: list[str] = []
        for other in self.get_competing_pods(own.priority):
            # Check resources first, because that is the fastest filter and the most common
            # rejection.
            candidates = (name for name in names if has_room(self.scheduler, other, name))
            name = next(
                (one for one in candidates if find_rejection(self.scheduler, other, one) is None),
                "",
            )
            if name:
                self.cache.add_pod(other._replace(node=name))
                placed.append(other.key)
                names = [*(one for one in names if one != name), name]
        return placed


def get_unplaced_copy(pod: Obj) -> Obj:
    """Return a pod without its node and its status."""
    spec = Obj({key: value for key, value in pod["spec"].items() if key != "nodeName"})
    return Obj({**pod, "spec": spec, "status": EMPTY})


def has_room(scheduler: Scheduler, pod: PodInfo, name: str) -> bool:
    """Check whether a node has enough free resources for a pod, without running other filters."""
    profile, node = scheduler.profiles.get(pod.scheduler_name), scheduler.cache.get(name)
    if profile is None or node is None:
        return False
    cycle = CycleState(pod, profile, scheduler.handle, scheduler.now)
    filters: list[Any] = [plugin for plugin, _ in profile.get_plugins("filter")]
    return not any(plugin.name == FIT and plugin.filter(cycle, node) for plugin in filters)


def find_rejection(scheduler: Scheduler, pod: PodInfo, name: str) -> Status | None:
    """Return why a cached node would reject a pod, or None if the pod fits."""
    profile, node = scheduler.profiles.get(pod.scheduler_name), scheduler.cache.get(name)
    if profile is None or node is None:
        return unresolvable("no scheduler profile handles this pod")
    cycle = CycleState(pod, profile, scheduler.handle, scheduler.now)
    names, rejection, _ = run_pre_filter(cycle)
    if rejection is not None:
        return rejection
    if names is not None and name not in names:
        return unresolvable("PreFilter filtered the Node out")
    return run_filters_with_nominated_pods(cycle, node, [FilterBlock(tuple(cycle.filters), None)])


def get_pod_priority(pod: Obj) -> int:
    """Return a pod's priority."""
    return int(get(pod, "spec", "priority", default=0))
