"""Find the rolling updates that get stuck, because a new pod fits on no node beside the old ones.

A preview cannot wait for a whole cluster at each position of a slider. It therefore alternates
between the real scheduler and the Deployment's limits, and assumes that the pods with a node become
Ready one after another.
"""

from __future__ import annotations

from copy import copy
from math import ceil
from typing import NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, controller_of, get, key_of, name_of, namespace_of, with_
from kubelab.control_plane.controllers.deployment import rolling
from kubelab.control_plane.controllers.util.scale_down_order import sort_for_deletion
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.narration import describe_requests
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.decide import preview_pod
from kubelab.explain.health.inference import is_ready
from kubelab.explain.scheduling.scene import get_owner, is_old_revision
from kubelab.sim.kernel import format_timestamp
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.controls.pod_edits import find_workload, format_kubectl, format_patch
from kubelab.views.scheduler_view.record import build_full_detail
from kubelab.views.scheduler_view.replicas import is_active, name_app

# In a Deployment with more replicas than this, several pods become Ready in each round.
MAX_ONE_BY_ONE = 12
OLD_POD_FIRST = {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}
STRATEGIES: dict[str, list[tuple[str, dict[str, object]]]] = {
    "Deployment": [
        ("set maxSurge to 0 and maxUnavailable to 1", {"strategy": OLD_POD_FIRST}),
        ("use the strategy Recreate", {"strategy": {"type": "Recreate", "rollingUpdate": None}}),
    ],
    "DaemonSet": [("set maxSurge to 0 and maxUnavailable to 1", {"updateStrategy": OLD_POD_FIRST})],
}


class Stall(TypedDict):
    """The keys of the old pods that keep their nodes, because `minimum` pods must be available."""

    old: list[str]
    minimum: int


class Outcome(NamedTuple):
    """Where a rolling update ends.

    Attributes:
        old: The old pods that are left on their nodes.
        placed: The new pods that have a node.
        created: The number of new pods, including those without a node.
        minimum: The number of pods that must stay available.
        detail: The decision about the first new pod that fits nowhere, if there is one.
    """

    old: list[Obj]
    placed: list[Obj]
    created: int
    minimum: int
    detail: dict[str, object]


def list_workload_pods(moment: SnapshotLike, pod: Obj) -> list[Obj]:
    """List the active pods of all revisions of a pod's workload."""
    workload, pods = find_workload(pod), moment.list("Pod", namespace_of(pod))
    return [one for one in pods if is_active(one) and find_workload(one) == workload]


def find_stall(cluster: ClusterLike, event: int, moment: SnapshotLike, pod: Obj) -> Stall | None:
    """Return the old pods that the Deployment controller keeps while it waits for a new pod."""
    owner = get(controller_of(pod), "name")
    new_set = Subject("ReplicaSet", f"{namespace_of(pod)}/{owner}")
    for hold in cluster.world.holds.list_open(event):
        if hold.reason == Reason.MAX_UNAVAILABLE and hold.on == new_set:
            pods = list_workload_pods(moment, pod)
            others = [one for one in pods if get_owner(one) != get_owner(pod)]
            # A replica that is still starting will let the controller remove another old pod.
            is_moving = any(
                _has_node(one) and not is_ready(one) for one in pods if one not in others
            )
            old = [key_of(one) for one in others if _has_node(one)]
            return Stall(old=old, minimum=hold.values["least"]) if old and not is_moving else None
    return None


def list_strategy_changes(cluster: ClusterLike, pod: Obj) -> list[tuple[str, str]]:
    """Return the words and the command of each strategy that removes old pods first."""
    kind, name = find_workload(pod) or (get(controller_of(pod), "kind"), name_app(pod))
    pods, changes = list_app_pods(cluster, pod), []
    has_one_replica = sum(is_old_revision(one, pod) for one in pods) == 1 and len(pods) == 2
    # A single replica is down either way, and Recreate says so plainly.
    for words, patch in STRATEGIES.get(kind, [])[:: -1 if has_one_replica else 1]:
        arguments = "patch", kind.lower(), name, "-p", format_patch({"spec": patch})
        changes.append((words, format_kubectl(namespace_of(pod), *arguments)))
    return changes


def has_starting_replicas(cluster: ClusterLike, pod: Obj) -> bool:
    """Check whether another pod of a workload may be about to become Ready."""
    others = (one for one in list_app_pods(cluster, pod) if key_of(one) != key_of(pod))
    return any(
        not is_ready(one) and get_condition(one, "PodScheduled").get("status") != "False"
        for one in others
    )


def list_app_pods(cluster: ClusterLike, pod: Obj) -> list[Obj]:
    """List the present pods of a pod's workload or, if it has none, the pod of its name."""
    pods = cluster.at(event=len(cluster.trace)).list("Pod", namespace_of(pod))
    alike = (one for one in pods if bool(get_owner(one)) == bool(get_owner(pod)))
    return [one for one in alike if name_app(one) == name_app(pod)]


def _has_node(pod: Obj) -> bool:
    return bool(pod["spec"].get("nodeName"))


class Rollout:
    """One rolling update, on a scheduler whose cache has none of the Deployment's pods."""

    def __init__(self, scheduler: Scheduler, deployment: Obj, old: list[Obj]) -> None:
        self.scheduler, self.deployment = scheduler, deployment
        self.chance = copy(scheduler.chance)
        self.old = list(old)
        self.placed: list[Obj] = []

    def run(self, new: list[Obj]) -> Outcome | None:
        """Replace the old pods, and leave the cache as it was. Return None after a preemption."""
        try:
            for pod in filter(_has_node, self.old):
                self.scheduler.cache.assume_pod(parse_pod(pod))
            self._scale(len(new))
            self._relabel_old()
            return self._replace(new)
        finally:
            for pod in (*self.old, *self.placed):
                self.scheduler.cache.forget_pod(key_of(pod))

    def _scale(self, count: int) -> None:
        """Give the old ReplicaSet the new number of replicas, as Apply does first."""
        # The added pods are the youngest, so they go first if their nodes are equally crowded.
        now = format_timestamp(self.scheduler.now)
        condition = {"type": "Ready", "status": "True", "lastTransitionTime": now}
        template = with_(self.old[-1], ("status", "conditions"), [condition])
        for index in range(len(self.old), count):
            pod = with_(template, ("metadata", "name"), f"{name_of(template)}-{index}")
            pod = with_(pod, ("spec", "nodeName"), "")
            node = preview_pod(self.scheduler, parse_pod(pod), self.chance).node
            self.old.append(self._bind(pod, node) if node else pod)
        if count < rolling.get_desired_replicas(self.deployment):
            self._remove_old(max(len(self.old) - count, 0))

    def _relabel_old(self) -> None:
        """Give the old pods another hash, because the draft keeps that of their ReplicaSet."""
        path = "metadata", "labels", rolling.HASH_LABEL
        self.old = [with_(pod, path, "old") for pod in self.old]
        for pod in filter(_has_node, self.old):
            self.scheduler.cache.forget_pod(key_of(pod))
            self.scheduler.cache.assume_pod(parse_pod(pod))

    def _replace(self, new: list[Obj]) -> Outcome | None:
        scheduler, count = self.scheduler, len(new)
        resized = with_(self.deployment, ("spec", "replicas"), count)
        surge, unavailable = rolling.resolve_fenceposts(resized)
        minimum = count - unavailable
        ready = 0
        while True:
            created = min(count, count + surge - len(self.old))
            is_blocked = False
            for pod in new[len(self.placed) : max(created, 0)]:
                info = parse_pod(pod)
                decision = preview_pod(scheduler, info, self.chance)
                if decision.victims:
                    return None
                if not decision.node:
                    is_blocked = True
                    break
                self.placed.append(self._bind(pod, decision.node))
            if len(self.old) + len(self.placed) <= minimum or not self.old:
                break
            # The controller ranks the old pods again each time that a new one becomes Ready.
            if len(self.old) + ready <= minimum:
                ready = min(ready + ceil(count / MAX_ONE_BY_ONE), len(self.placed))
            self._remove_old(max(len(self.old) + ready - minimum, 0))
        detail: dict[str, object] = {}
        if is_blocked:
            detail = build_full_detail(decision)
            detail |= describe_requests(info, scheduler.cache, detail)
        return Outcome(list(filter(_has_node, self.old)), self.placed, created, minimum, detail)

    def _bind(self, pod: Obj, node: str) -> Obj:
        bound: Obj = with_(pod, ("spec", "nodeName"), node)
        self.scheduler.cache.assume_pod(parse_pod(bound))
        return bound

    def _remove_old(self, count: int) -> None:
        pods = sort_for_deletion(self.old, [*self.old, *self.placed], self.scheduler.now)
        for pod in pods[:count]:
            self.scheduler.cache.forget_pod(key_of(pod))
        # The order of the others stays, because it breaks ties.
        kept = set(map(key_of, pods[count:]))
        self.old = [pod for pod in self.old if key_of(pod) in kept]
