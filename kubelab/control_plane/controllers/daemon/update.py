"""Choose which daemon pods to replace next during a rolling update.

These are pure functions of the nodes and their pods. With maxUnavailable the old pod is deleted
first, and with maxSurge the new pod is created first. An unavailable old pod is replaced
immediately regardless of the limits, but still counts toward them.

Upstream: rollingUpdate in pkg/controller/daemon/update.go.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import NamedTuple

from kubelab.api.objects import Obj, labels_of, name_of
from kubelab.control_plane.controllers.daemon.node_predicates import NodeEligibility
from kubelab.control_plane.controllers.util.controller_history import HASH
from kubelab.control_plane.controllers.util.pods import is_terminating


class NodePods(NamedTuple):
    """A node and the DaemonSet's pods on it."""

    node: str
    verdict: NodeEligibility
    pods: list[Obj]

    def find_new_and_old_pods(self, mark: str) -> tuple[Obj | None, Obj | None] | None:
        """Return the node's new and old pod, or None if it has more than one of either."""
        pods = [pod for pod in self.pods if not is_terminating(pod)]
        new = [pod for pod in pods if labels_of(pod).get(HASH) == mark]
        old = [pod for pod in pods if labels_of(pod).get(HASH) != mark]
        if len(new) > 1 or len(old) > 1:
            return None
        return next(iter(new), None), next(iter(old), None)


class DaemonPodPlan(NamedTuple):
    """The nodes to create a pod on, and the pods to delete."""

    create: list[str]
    delete: list[Obj]


PodPredicate = Callable[[Obj], bool]


def plan_max_unavailable_update(
    spots: Iterable[NodePods], mark: str, limit: int, is_available: PodPredicate
) -> DaemonPodPlan:
    """Choose old pods to delete under maxUnavailable. A later sync creates their replacements."""
    to_delete: list[Obj] = []
    candidates: list[Obj] = []
    missing = 0
    for spot in spots:
        pair = spot.find_new_and_old_pods(mark)
        if pair is None or (pair[0] is None) == (pair[1] is None):
            missing += 1
            continue
        new, old = pair
        if new is not None:
            missing += not is_available(new)
        elif old is not None and is_available(old):
            candidates.append(old)
        elif old is not None:
            to_delete.append(old)
            missing += 1
    return DaemonPodPlan([], to_delete + candidates[: max(0, limit - missing)])


def plan_surge_update(
    spots: Iterable[NodePods], mark: str, limit: int, desired: int, is_available: PodPredicate
) -> DaemonPodPlan:
    """Choose nodes to surge on, and delete the old pods whose replacements are available."""
    plan = DaemonPodPlan([], [])
    candidates: list[str] = []
    misplaced: list[Obj] = []
    surging = available = 0
    for spot in spots:
        pair = spot.find_new_and_old_pods(mark)
        if pair is None:
            surging += 1
            continue
        new, old = pair
        first = old if old is not None else new
        available += first is not None and is_available(first)
        if old is None:
            continue
        if new is not None:
            if is_available(new):
                plan.delete.append(old)
            else:
                surging += 1
        elif not spot.verdict.run:
            (misplaced if is_available(old) else plan.delete).append(old)
        elif is_available(old):
            candidates.append(spot.node)
        else:
            plan.create.append(spot.node)
    # Delete misscheduled pods only while enough other pods are available.
    plan.delete.extend(misplaced[: max(0, available - desired)])
    plan.create.extend(candidates[: max(0, limit - surging)])
    return plan


def find_surplus_pods(
    pods: list[Obj], mark: str, is_ready: PodPredicate, is_available: PodPredicate
) -> list[Obj]:
    """Return the running pods to delete from a node that may have one old and one new pod."""
    new = [pod for pod in pods if labels_of(pod).get(HASH) == mark]
    old = [pod for pod in pods if labels_of(pod).get(HASH) != mark]
    to_delete = [*new[1:], *old[1:]]
    if new and old and (not is_ready(old[0]) or is_available(new[0])):
        to_delete.append(old[0])
    return sorted(to_delete, key=name_of)
