"""Track whether the pods affected by a change were replaced, are pending or are missing.

A pod is affected if it was deleted, it failed or its node became unreachable. Its owner's new pods
count as replacements. Every affected pod is accounted for, unless its owner was scaled down.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple, TypeVar

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.podstatus import TERMINAL_PHASES, is_true
from kubelab.api.objects import Obj, controller_of, get, key_of, name_of, namespace_of, uid_of
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import UNREACHABLE
from kubelab.control_plane.controllers.nodelifecycle.taint_eviction import (
    get_min_toleration_seconds,
)
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.tools.oncall.answer import format_duration
from kubelab.tools.oncall.owners import KINDS
from kubelab.tools.oncall.rejected import format_rejection_message
from kubelab.tools.oncall.templates import (
    belongs_to_node,
    find_template_owner,
    get_desired_pod_count,
    get_owner_uid,
)

SILENT = Obj(key=UNREACHABLE, effect="NoExecute")


class UnreplacedPods(NamedTuple):
    """Pods of one owner that were not replaced on another node, and the reason."""

    owner: str
    pods: tuple[str, ...]
    reason: str


class PodEffects(NamedTuple):
    """The findings of a `ReplacementAnalyzer` that are due to the change."""

    moved: dict[str, list[int]]
    waiting: dict[str, list[Obj]]
    unreplaced: tuple[UnreplacedPods, ...]
    started: tuple[str, ...]
    lost: tuple[str, ...]
    # What could not be determined.
    unsure: tuple[str, ...]


class PendingPods(NamedTuple):
    """The pending pods of one owner, and the reasons for the first of them."""

    owner: str
    pods: tuple[str, ...]
    reasons: tuple[str, ...]


_Group = TypeVar("_Group", UnreplacedPods, PendingPods)


def subtract_names(names: Iterable[str], baseline: Iterable[str]) -> tuple[str, ...]:
    known = frozenset(baseline)
    return tuple(name for name in names if name not in known)


def subtract_groups(groups: Sequence[_Group], baseline: Sequence[_Group]) -> tuple[_Group, ...]:
    """Remove as many of each owner's pods as the baseline has, preferring the same pods."""
    known = {pod for one in baseline for pod in one.pods}
    counts = Counter(one.owner for one in baseline for _ in one.pods)
    candidates = [(one.owner, pod) for one in groups for pod in one.pods]
    removed = set()
    for owner, pod in sorted(candidates, key=lambda row: row[1] not in known):
        if counts[owner]:
            counts[owner] -= 1
            removed.add(pod)
    rest = (
        one._replace(pods=tuple(pod for pod in one.pods if pod not in removed)) for one in groups
    )
    return tuple(one for one in rest if one.pods)


class Workload:
    """The pods of one owner after a change. A pod without an owner is its own workload."""

    def __init__(self, owner: Obj | None, pod: Obj) -> None:
        self.owner = owner
        # Report a CronJob in place of its Jobs, and a custom resource in place of its pods.
        ref = controller_of(owner if owner is not None else pod)
        self.name = key_of(owner if owner is not None else pod)
        if ref is not None and (owner is None or ref["kind"] == "CronJob"):
            self.name = f"{namespace_of(pod)}/{ref['name']}"
        # Old pods that were deleted or failed, and those that remain on an unreachable node.
        self.gone: list[Obj] = []
        self.stranded: list[Obj] = []
        # New pods that are scheduled, and those that are pending.
        self.placed: list[Obj] = []
        self.waiting: list[Obj] = []
        # The number of old and new pods that count as replicas.
        self.current = 0


class ReplacementAnalyzer:
    """Compares a cluster's pods with those of a copy in which the `silent` nodes are lost."""

    def __init__(self, cluster: ClusterLike, twin: ClusterLike, silent: Collection[str]) -> None:
        self._twin, self._silent = twin, silent
        self._now, self._then = twin.moment(), cluster.moment()
        self.before = {uid_of(pod): pod for pod in self._then.list("Pod")}
        self.after = {uid_of(pod): pod for pod in self._now.list("Pod")}
        # Workloads by the UID of the template's owner, and by the UID of the pod's controller.
        self._workloads: dict[str, Workload] = {}
        self._controlled: dict[str, Workload] = {}
        # When each replacement pod was created, and the pending pods, by owner name.
        self.moved: dict[str, list[int]] = {}
        self.waiting: dict[str, list[Obj]] = {}
        # All new pods that are scheduled, by owner name.
        self.placed: dict[str, list[Obj]] = {}
        self.unreplaced: list[UnreplacedPods] = []
        # Previously pending pods that are now scheduled, and affected pods without an owner.
        self.started: list[str] = []
        self.lost: list[str] = []
        # Pods whose controller is not simulated, by owner kind.
        self._foreign: dict[str, list[str]] = {}
        self._classify_old_pods()
        self._classify_new_pods()
        for workload in self._workloads.values():
            self._account_for(workload)
        self.unreplaced.sort(key=lambda one: -len(one.pods))

    def subtract(self, baseline: ReplacementAnalyzer) -> PodEffects:
        """Return what does not also happen in a baseline, in which new pods have other names."""
        moved = {}
        for owner, times in self.moved.items():
            own = list(times)
            for ns in baseline.moved.get(owner, ())[: len(own)]:
                own.remove(min(own, key=lambda one: abs(one - ns)))
            if own:
                moved[owner] = own
        waiting = {
            owner: pods[count:]
            for owner, pods in self.waiting.items()
            if (count := len(baseline.waiting.get(owner, ()))) < len(pods)
        }
        unsure = [
            f"whether the {kind} controller replaces {join_names(names)}"
            for kind, pods in self._foreign.items()
            if (names := subtract_names(pods, baseline._foreign.get(kind, ())))
        ]
        return PodEffects(
            moved,
            waiting,
            subtract_groups(self.unreplaced, baseline.unreplaced),
            subtract_names(self.started, baseline.started),
            subtract_names(self.lost, baseline.lost),
            tuple(unsure),
        )

    @property
    def is_clear(self) -> bool:
        """Whether no pod is affected or pending."""
        found = self.moved, self.waiting, self.unreplaced, self.started, self.lost, self._foreign
        return not any(found)

    def _get_workload(self, pod: Obj) -> Workload:
        key = get_owner_uid(pod) or uid_of(pod)
        if key not in self._controlled:
            owner = find_template_owner(self._now, pod) or find_template_owner(self._then, pod)
            whole = key if owner is None else uid_of(owner)
            self._controlled[key] = self._workloads.setdefault(whole, Workload(owner, pod))
        return self._controlled[key]

    def _classify_old_pods(self) -> None:
        for uid, pod in self.before.items():
            node, now = _get_node_name(pod), self.after.get(uid)
            if not node or _is_finished(pod) or belongs_to_node(pod):
                continue
            if is_terminating(pod) and node not in self._silent:
                continue
            if now is None or is_terminating(now) or get(now, "status", "phase") == "Failed":
                self._get_workload(pod).gone.append(pod)
            elif node in self._silent and not _is_finished(now):
                self._get_workload(pod).stranded.append(pod)

    def _classify_new_pods(self) -> None:
        for uid, pod in self.after.items():
            if is_terminating(pod) or get(pod, "status", "phase") == "Failed":
                continue
            workload, old = self._get_workload(pod), self.before.get(uid)
            workload.current += not _is_finished(pod)
            if old is not None:
                if _get_node_name(pod) and not _get_node_name(old):
                    self.started.append(key_of(pod))
            elif not _get_node_name(pod):
                workload.waiting.append(pod)
            else:
                workload.placed.append(pod)

    def _account_for(self, workload: Workload) -> None:
        name, gone = workload.name, workload.gone
        if workload.placed:
            self.placed.setdefault(name, []).extend(workload.placed)
        if workload.waiting:
            self.waiting.setdefault(name, []).extend(workload.waiting)
        if not gone and not workload.stranded:
            return
        if workload.owner is None and controller_of([*gone, *workload.stranded][0]) is None:
            self.lost += map(key_of, [*gone, *workload.stranded])
            return
        if workload.stranded:
            self._add(workload, workload.stranded, self._explain_why_stranded(workload.stranded[0]))
        nodes = {_get_node_name(pod) for pod in gone}
        back = [
            pod
            for pod in workload.placed
            if _get_node_name(pod) in nodes and self._is_cordoned(pod)
        ]
        if back:
            self._add(
                workload, back, "it tolerates the cordon, so its replacement lands on the same node"
            )
        moved = [pod for pod in workload.placed if pod not in back][: len(gone)]
        if moved:
            times = (parse_timestamp(pod["metadata"]["creationTimestamp"]) for pod in moved)
            self.moved.setdefault(name, []).extend(times)
        left = len(gone) - len(moved) - len(back) - len(workload.waiting)
        if left > 0:
            self._record_missing(workload, left)

    def _add(self, workload: Workload, pods: list[Obj], reason: str) -> None:
        self.unreplaced.append(UnreplacedPods(workload.name, tuple(map(key_of, pods)), reason))

    def _is_cordoned(self, pod: Obj) -> bool:
        return bool(get(self._find_node(pod), "spec", "unschedulable"))

    def _find_node(self, pod: Obj) -> Obj | None:
        node_object: Obj | None = self._now.find(self._now.row_of("Node"), _get_node_name(pod), "")
        return node_object

    def _explain_why_stranded(self, pod: Obj) -> str:
        """Explain why a pod is still on an unreachable node."""
        patience = get_min_toleration_seconds([SILENT], pod)
        if patience is None:
            return "it tolerates an unreachable node indefinitely, so it is never evicted"
        taints = get(self._find_node(pod), "spec", "taints", default=())
        if any(taint["effect"] == SILENT["effect"] for taint in taints):
            long = format_duration(round(patience * SECOND))
            return (
                f"it has not been evicted yet, because it tolerates an unreachable node for {long}"
            )
        return (
            "it is not evicted, because evictions slow down or stop while many nodes are "
            "unreachable"
        )

    def _record_missing(self, workload: Workload, left: int) -> None:
        """Record why `left` pods have no replacement, if their owner still needs them."""
        known, first = workload.owner, workload.gone[0]
        if known is None or known["kind"] not in KINDS:
            kind = get(controller_of(first), "kind") if known is None else known["kind"]
            self._foreign.setdefault(kind, []).extend(map(key_of, workload.gone))
            return
        row = self._now.row_of(known["kind"])
        owner = self._now.find(row, name_of(known), namespace_of(known))
        if owner is None or get(owner, "spec", "suspend") or _is_complete(owner):
            return
        missing = min(left, get_desired_pod_count(owner) - workload.current)
        if missing > 0:
            # List terminating pods first, because they delay their replacements.
            ordered = sorted(workload.gone, key=lambda pod: uid_of(pod) not in self.after)
            self._add(workload, ordered[:missing], self._explain_why_missing(owner, ordered[0]))

    def _explain_why_missing(self, owner: Obj, old: Obj) -> str:
        """Explain why an owner has not replaced a pod."""
        kind = owner["kind"]
        for row in get(owner, "status", "conditions", default=()):
            if row["type"] in ("Failed", "FailureTarget") and row["status"] == "True":
                return f"its {kind} has failed: {row.get('message') or row['reason']}"
        if refusal := format_rejection_message(self._twin.fork(), owner):
            return f"its replacement is rejected: {refusal}"
        if uid_of(old) in self.after:
            waits = f"its {kind} waits until the old pod is gone"
            if _get_node_name(old) in self._silent:
                return f"{waits}; recover the node, delete it, or taint it out-of-service"
            return waits
        if kind == "StatefulSet":
            return "its StatefulSet waits until the pods before it are ready"
        return f"its {kind} has not created a replacement yet"


def _is_complete(owner: Obj) -> bool:
    return is_true(owner.get("status"), "Complete")


def _is_finished(pod: Obj) -> bool:
    return get(pod, "status", "phase") in TERMINAL_PHASES


def _get_node_name(pod: Obj) -> str:
    return str(get(pod, "spec", "nodeName", default=""))
