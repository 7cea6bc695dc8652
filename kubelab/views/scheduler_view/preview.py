"""Place a draft's pods with the real scheduler, on a fork.

A preview begins just before the first replica's decision, so that only the draft differs from what
happened. If that moment no longer leads to the picture, for example after a rollout or a change to
a node, the workload's pods are taken off today's nodes instead. If Apply would start a rolling
update that gets stuck, the preview shows that.

On today's nodes, the draft is compared with unchanged pods that are placed in the same way.
"""

from __future__ import annotations

from collections import Counter
from copy import copy
from dataclasses import dataclass

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import EMPTY, Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.control_plane.controllers.deployment.rolling import is_rolling
from kubelab.control_plane.scheduler.decision import Decision
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.narration import describe_requests
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.decide import is_running, preview_pod
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import find_decision
from kubelab.sim.kernel import Event
from kubelab.views.core.controls.pod_edits import find_workload
from kubelab.views.scheduler_view import replicas, rollout
from kubelab.views.scheduler_view.draft import Changes, edit_pod, starts_rollout
from kubelab.views.scheduler_view.nodes import Scene
from kubelab.views.scheduler_view.record import DecisionRecord, build_full_detail, load_record

# How long a stored change takes to reach the scheduler, and a new scheduler to fill its caches.
WATCH_SECONDS, START_SECONDS = 0.02, 5
# More pods than this cannot follow a slider.
MAX_REPLICAS = 200


class _LastPreview:
    """The fork that was last used for a preview, and what it was made for."""

    fork: PreviewFork
    purpose: object = None


@dataclass
class Preview:
    """The pods of a draft, and the decision about the one that is shown."""

    record: DecisionRecord
    replicas: list[replicas.Replica]
    preempts: bool
    stall: rollout.Stall | None = None
    # Whether a rolling update would finish, but with other numbers of pods on the nodes.
    ends_elsewhere: bool = False


def count_movable(pod: Obj, workload: Obj | None) -> int:
    """Return the number of replicas that a preview places, or 0 if it can move only the pod.

    A pod's volumes and devices depend on claims that a preview does not create or bind.
    """
    volumes = pod["spec"].get("volumes") or ()
    has_claims = any("persistentVolumeClaim" in one or "ephemeral" in one for one in volumes)
    if has_claims or pod["spec"].get("resourceClaims"):
        return 0
    count: int = get(workload, "spec", "replicas", default=0)
    return count if count <= MAX_REPLICAS else 0


def list_changed_nodes(cluster: ClusterLike, decision: Event, moment: SnapshotLike) -> list[str]:
    """List the nodes that were added, removed, labeled, tainted or cordoned since a decision."""
    before, after = (
        {name_of(node): (node.get("spec"), labels_of(node)) for node in one.list("Node")}
        for one in (cluster.at(event=decision.id), moment)
    )
    return [name for name in before | after if before.get(name) != after.get(name)]


class PreviewFork:
    """A fork on which scheduling cycles can be repeated for each position of a slider.

    Args:
        cluster: The cluster to fork.
        decision: The real decision that the preview replaces.
        at: The event after which to decide or, with `is_repeat`, the first decision to repeat.
        pods: The real replicas, if all of them are placed again.
        count: The number of replicas that their workload wants.
    """

    def __init__(
        self,
        cluster: ClusterLike,
        decision: Event,
        at: int,
        pods: list[Obj],
        count: int,
        *,
        is_repeat: bool,
    ) -> None:
        self.decision, self.count, self.key = decision, count, str(decision.detail["pod"])
        # The past of a real scheduler cannot be replayed, so use the cluster's current state.
        is_real = bool(decision.detail.get("recomputed"))
        self.is_repeat = is_repeat and not is_real
        before = at - self.is_repeat
        is_present = is_real or before == len(cluster.trace)
        self.twin = cluster.fork() if is_present else cluster.fork(before)
        if not self.is_repeat:
            self.twin.run_until(lambda twin: is_running(twin.scheduler.component()), START_SECONDS)
            self.twin.run(WATCH_SECONDS)
        self.scheduler: Scheduler = self.twin.scheduler.component()
        self.settings, self.scoring = self.scheduler.settings, ("", Obj())
        self.scene = Scene(cluster, at, self.key)
        self.index = [key_of(pod) for pod in pods].index(self.key) if pods else 0
        if pods:
            self.pod = pods[self.index]
        elif self.is_repeat:
            self.pod = self.scheduler.queue.pods[self.key].pod.obj
        else:
            self.pod = self.scene.pod or EMPTY
        self.workload = replicas.read_workload(self.scene.moment, self.pod) if pods else None
        self._take_pods_off()
        self.latest: Preview | None = None
        self.unchanged = self.place({})
        # The fork on which Apply is tried, if this one is not at the present.
        self.today: PreviewFork | None = None

    def _is_moved(self, pod: Obj) -> bool:
        if not self.count or namespace_of(pod) != namespace_of(self.pod):
            return key_of(pod) == self.key
        return find_workload(pod) == find_workload(self.pod)

    def count_newer_pods(self, moment: SnapshotLike) -> int:
        """Count the other pods that got their nodes after the moment of the preview."""
        known = self.scene.locate_pods()
        pods = (one for one in moment.list("Pod") if key_of(one) not in known)
        bound = (one for one in pods if one["spec"].get("nodeName") and replicas.is_active(one))
        return sum(not self._is_moved(one) for one in bound)

    def _take_pods_off(self) -> None:
        scheduler = self.scheduler
        for pod in [one for one in scheduler.cache.pods.values() if self._is_moved(one.obj)]:
            scheduler.cache.remove_pod(pod.key)
        for key, queued in scheduler.queue.pods.items():
            if self.count and self._is_moved(queued.pod.obj):
                scheduler.nominator.remove(key)
        for pods in self.scene.pods.values():
            pods[:] = [pod for pod in pods if not self._is_moved(pod)]

    def _build_pods(self, template: Obj, count: int) -> list[Obj]:
        if not self.count:
            return [template]
        prefix = name_of(template).rpartition("-")[0]
        first = get(self.workload, "spec", "ordinals", "start", default=0)
        names = (f"{prefix}-{first + index}" for index in range(count))
        return [
            Obj({**template, "metadata": Obj({**template["metadata"], "name": name, "uid": name})})
            for name in names
        ]

    def _run_cycles(self, pods: list[Obj], shown: int) -> tuple[list[Decision], dict[str, object]]:
        """Decide on each pod in turn. Also return the detail of one decision, or of the last."""
        scheduler, decisions, detail = self.scheduler, list[Decision](), dict[str, object]()
        chance, start = copy(scheduler.chance), scheduler.next_start
        is_ordered = get(self.workload, "spec", "podManagementPolicy") == "OrderedReady"
        try:
            for index, pod in enumerate(map(parse_pod, pods)):
                nominated = scheduler.nominator.node_of.get(pod.key, "") if self.is_repeat else ""
                decision = preview_pod(scheduler, pod, chance, nominated)
                decisions.append(decision)
                # What follows a preemption depends on when its victims exit.
                is_last = bool(decision.victims) or (is_ordered and not decision.node)
                if index == shown or (is_last and index < shown):
                    detail = build_full_detail(decision)
                    detail |= describe_requests(pod, scheduler.cache, detail)
                if is_last:
                    break
                scheduler.next_start += len(decision.verdicts)
                scheduler.next_start %= max(decision.total, 1)
                if decision.node:
                    scheduler.cache.assume_pod(pod.with_node(decision.node))
        finally:
            scheduler.next_start = start
            for one in pods:
                scheduler.cache.forget_pod(key_of(one))
        return decisions, detail

    def _set_scoring(self, changes: Changes) -> None:
        scoring = changes.get("strategy", ""), Obj(changes.get("weights", {}))
        if scoring != self.scoring:
            self.scheduler.settings = self.settings
            self.scheduler.set_scoring(*scoring)
            self.scoring = scoring

    def place(self, changes: Changes) -> Preview:
        """Place all pods of a draft, and leave the fork as it was."""
        self._set_scoring(changes)
        template = edit_pod(self.pod, changes)
        pods = self._build_pods(template, changes.get("replicas", self.count))
        shown = min(changes.get("shown", self.index), len(pods) - 1)
        decisions, detail = self._run_cycles(pods, shown)
        shown = min(shown, len(decisions) - 1)
        rows = []
        for index, pod in enumerate(pods):
            node, state = "", "waiting"
            if index < len(decisions) and not decisions[index].victims:
                node = decisions[index].node or ""
                state = "unschedulable" if not node else "later" if index > shown else "placed"
            rows.append(replicas.describe_replica(pod, index, node, state, is_shown=index == shown))
        for row in rows[len(decisions) :]:
            row["lacks_decision"] = True
        earlier = [(rows[index]["node"], pods[index]) for index in range(shown)]
        scene = self.scene.with_pod(pods[shown], [pair for pair in earlier if pair[0]])
        record = DecisionRecord(self.decision, detail, changes, scene)
        return Preview(record, rows, preempts=bool(decisions[-1].victims))

    def roll_out(self, changes: Changes, fresh: Preview) -> Preview:
        """Return where a rolling update gets stuck or, if it does not, the `fresh` placement."""
        old = rollout.list_workload_pods(self.scene.moment, self.pod)
        if not (old and self.workload):
            return fresh
        self._set_scoring(changes)
        pods = self._build_pods(edit_pod(self.pod, changes), changes.get("replicas", self.count))
        end = rollout.Rollout(self.scheduler, self.workload, old).run(pods)
        if end is None:
            return fresh
        nodes = [pod["spec"]["nodeName"] for pod in end.placed]
        if not (end.detail and end.old):
            promised = Counter(one["node"] for one in fresh.replicas if one["node"])
            fresh.ends_elsewhere = len(fresh.replicas) == len(pods) and promised != Counter(nodes)
            return fresh
        shown, rows = len(nodes), []
        for index, pod in enumerate(pods[: end.created]):
            node, state = (nodes[index], "placed") if index < shown else ("", "unschedulable")
            rows.append(replicas.describe_replica(pod, index, node, state, is_shown=index == shown))
            rows[-1]["lacks_decision"] = index != shown
        others = [(pod["spec"]["nodeName"], pod) for pod in (*end.old, *end.placed)]
        scene = self.scene.with_pod(pods[shown], others)
        stall = rollout.Stall(old=list(map(key_of, end.old)), minimum=end.minimum)
        return Preview(
            DecisionRecord(self.decision, end.detail, changes, scene), rows, False, stall
        )


def _is_faithful(fork: PreviewFork, decisions: list[Event]) -> bool:
    """Check that the unchanged pods get the nodes that they really got, for the same reasons."""
    nodes = [one.detail.get("node") or "" for one in decisions]
    if [one["node"] for one in fork.unchanged.replicas[: len(nodes)]] != nodes:
        return False
    real, repeated = fork.decision.detail, fork.unchanged.record
    return all(
        repeated.get(table, node) == value
        for table in ("usage", "totals")
        for node, value in real.get(table, {}).items()
    )


def _build_fork(cluster: ClusterLike, decision: Event, now: int, *, is_today: bool) -> PreviewFork:
    moment = cluster.at(event=now or decision.id)
    pod = find_object(moment, "Pod", decision.detail["pod"])
    if not now or pod is None:
        return PreviewFork(cluster, decision, decision.id, [], 0, is_repeat=True)
    count = count_movable(pod, replicas.read_workload(moment, pod))
    pods = replicas.list_replicas(cluster, moment, pod) if count else []
    attempts = (find_decision(cluster, key_of(one), now) for one in pods)
    decisions = [one for one in attempts if one] or [decision]
    first = min(decisions, key=lambda one: one.id)
    can_replay = not (cluster.trace.begins or decision.detail.get("recomputed"))
    if can_replay and not (is_today or list_changed_nodes(cluster, first, moment)):
        fork = PreviewFork(cluster, decision, first.id, pods, count, is_repeat=True)
        settings = cluster.scheduler.component().settings
        is_current = settings.export_scoring(EMPTY) == fork.settings.export_scoring(EMPTY)
        if is_current and (not count or _is_faithful(fork, decisions)):
            return fork
    return PreviewFork(cluster, decision, now, pods, count, is_repeat=False)


def get_fork(cluster: ClusterLike, decision: Event, changes: Changes) -> PreviewFork:
    """Return the fork for a draft. Without the moment `at`, it repeats only the one decision."""
    now, is_today = changes.get("at", 0), bool(changes.get("today"))
    purpose = decision, now and cluster.trace[now - 1], is_today
    last = cluster.caches.of(_LastPreview)
    if last.purpose != purpose:
        last.purpose, last.fork = purpose, _build_fork(cluster, decision, now, is_today=is_today)
    return last.fork


def _get_rollout_fork(cluster: ClusterLike, fork: PreviewFork, now: int) -> PreviewFork | None:
    """Return a fork without the pods of today's Deployment, if that makes rolling updates."""
    moment = cluster.at(event=now)
    pod = find_object(moment, "Pod", fork.key)
    workload = replicas.read_workload(moment, pod) if pod else None
    if not (pod and workload and is_rolling(workload)) or workload["spec"].get("paused"):
        return None
    if fork.count and not fork.is_repeat:
        return fork
    count = workload["spec"]["replicas"]
    if fork.today is None and 0 < count <= MAX_REPLICAS:
        pods = replicas.list_replicas(cluster, moment, pod)
        fork.today = PreviewFork(cluster, fork.decision, now, pods, count, is_repeat=False)
    return fork.today


def get_preview(cluster: ClusterLike, decision: Event, changes: Changes) -> Preview:
    """Return the pods of a draft, as Apply would leave them."""
    fork, now = get_fork(cluster, decision, changes), changes.get("at", 0)
    if fork.latest is None or fork.latest.record.changes != changes:
        fresh = fork.place(changes)
        is_update = now and starts_rollout(fork.pod, changes, fork.count)
        today = _get_rollout_fork(cluster, fork, now) if is_update else None
        fork.latest = today.roll_out(changes, fresh) if today else fresh
    return fork.latest


def load_decision(cluster: ClusterLike, event_id: int, changes: Changes) -> DecisionRecord:
    """Return the record of the decision in an event, or that of a draft which replaces it."""
    if not changes:
        return load_record(cluster, event_id)
    return get_preview(cluster, cluster.trace[event_id - 1], changes).record
