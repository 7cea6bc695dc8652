"""The cluster autoscaler's main loop, which checks every ten seconds whether to scale up or down.

It scales up when an unschedulable pod would fit on a new node of a group that is below its maximum
size. It scales down when a node has been underutilized for ten minutes and its pods fit elsewhere.
Such a node is tainted, drained and deleted. No node is removed within ten minutes of a scale-up.

Only the scheduler's own code decides whether a pod fits. The autoscaler is therefore a subclass of
the scheduler that maintains its own cache but never binds a pod. Cloud provider errors and
cluster-wide resource limits are not simulated.

Upstream: k8s.io/autoscaler/cluster-autoscaler with its default flags.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.addons.autoscaler import narration, scale_down, scale_up, status
from kubelab.addons.autoscaler.cluster_snapshot import ClusterSnapshot
from kubelab.addons.autoscaler.findings import (
    DELETION_CANDIDATE_TAINT,
    FINDINGS_KEY,
    Cause,
    GroupSize,
    Obstacle,
)
from kubelab.addons.autoscaler.node_groups import NodeGroup
from kubelab.addons.autoscaler.scale_down import Occupancy, RemovalVerdict
from kubelab.addons.autoscaler.status import NodeCounts
from kubelab.api.client.events import EventRecorder
from kubelab.api.formats.yamltext import to_yaml
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    NOTHING,
    Obj,
    freeze,
    get,
    name_of,
    with_,
)
from kubelab.api.rest import MERGE_PATCH, Response
from kubelab.control_plane.controllers.daemon.node_predicates import (
    node_should_run_daemon_pod,
    pin_to_node,
)
from kubelab.control_plane.controllers.util.pods import pod_from_template
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.eventhandlers import EventHandlers
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.preemption.select_victims import DisruptionBudget
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.changes import clone_node, is_daemon
from kubelab.control_plane.scheduler.whatif.observer import is_marked_unschedulable
from kubelab.control_plane.scheduler.whatif.trial import NewNode
from kubelab.sim.kernel import SECOND, Event, RoutineTimer, parse_timestamp, round_up_to_tick
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

NAME = "cluster-autoscaler"
SCAN_SECONDS = 10
# The time from requesting a machine until it boots.
PROVISION_SECONDS = 60
# Scale-up waits until pods are this old, because more pods may follow.
NEW_POD_DELAY_NS = 2 * SECOND
UNNEEDED_NS, UNREADY_NS, AFTER_GROWTH_NS = 600 * SECOND, 1200 * SECOND, 600 * SECOND
RECHECK_NS = 300 * SECOND
# A machine whose node has not registered within this time is deleted.
MAX_PROVISION_TIME_NS = 900 * SECOND
# The delay between tainting and draining, the interval between eviction attempts, and the drain
# timeout.
TAINTED_SECONDS, EVICT_SECONDS, EVICT_NS = 5, 10, 120 * SECOND
MAX_SCALE_DOWN_PARALLELISM, MAX_DRAIN_PARALLELISM = 10, 1
# Pods with a lower priority do not trigger a scale-up.
LOWEST_PRIORITY = -10
TO_BE_DELETED_TAINT = "ToBeDeletedByClusterAutoscaler"


class NodeDeletion(NamedTuple):
    """A node that is being removed: when it became unneeded, when its removal started, and its
    pods.
    """

    unneeded_ns: int
    since_ns: int
    pods: tuple[PodInfo, ...]


class ClusterAutoscaler(Scheduler):
    """The `cluster-autoscaler` process, together with the cloud provider's record of its node
    groups.
    """

    program, account = NAME, ""

    def __init__(self, servers: tuple[str, ...]) -> None:
        super().__init__(NAME, servers)
        # The cloud provider's state, which survives a restart: the groups and the group of each
        # machine.
        self.pools: dict[str, NodeGroup] = {}
        self.machines: dict[str, str] = {}
        self.numbers: dict[str, int] = {}
        # Machines that have not become Ready nodes yet, with the time at which they were requested.
        self.coming: dict[str, int] = {}

    def start(self) -> None:
        super().start()
        self.recorder = EventRecorder(self, NAME)
        self.daemons = self.inform("apps/v1/DaemonSet")
        # Unneeded nodes with the time they became unneeded, and unremovable nodes with the time
        # at which they count as candidates again.
        self.unneeded: dict[str, int] = {}
        self.kept: dict[str, int] = {}
        self.undrained: dict[str, int] = {}
        self.leaving: dict[str, NodeDeletion] = {}
        self.grown_ns = self.now - 2 * AFTER_GROWTH_NS
        self.told: dict[str, Any] = {}
        self.shown: dict[str, Any] = {}
        self.map: Obj | None = None
        self.busy = True
        # Whether an earlier process may have left taints behind.
        self.cleans = True
        for name in self.coming:
            if f"kernel/{name}" not in self.world.components:
                self._provision(name)
        self.expected = False
        self._schedule_scan(background=True)

    def event_handlers(self) -> EventHandlers:
        return UnschedulablePodHandlers(self)

    # Scheduler hooks that the autoscaler disables.

    def request_cycle(self, key: str = "") -> None:
        """Do nothing, because scheduling pods is the scheduler's job."""

    def wake(self, event: ClusterEvent, highest: int | None = None) -> None:
        """Do nothing, because retrying unschedulable pods is the scheduler's job."""

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)

    def informed(self, informer: str) -> None:
        """Publish the initial status once all informers have synced."""
        before = self.running
        super().informed(informer)
        if self.running and not before:
            self.shown = status.build_initial_status(self.now)
            self.write_status()

    # The cloud provider.

    def get_group_size(self, pool: str) -> int:
        """Return the number of machines in a group, including those still being provisioned."""
        return sum(group == pool for group in self.machines.values())

    def offer(self, group: NodeGroup) -> None:
        """Add or replace a node group, and bring it up to its minimum size."""
        self.pools[group.name] = group
        self.note(group=group.name)
        for name in self._reserve_machines(group, group.least - self.get_group_size(group.name)):
            self.after(0, "deliver", name)
        self._record_findings({}, {})
        if any(is_marked_unschedulable(pod) for pod in self.lister.list("v1/Pod")):
            self.await_next_scan()

    def _reserve_machines(self, group: NodeGroup, count: int) -> list[str]:
        """Reserve `count` new machines in a group and return their names."""
        names = []
        for _ in range(count):
            number = self.numbers[group.name] = self.numbers.get(group.name, 0) + 1
            names.append(f"{group.name}-{number}")
            self.machines[names[-1]] = group.name
            self.coming[names[-1]] = self.now
        return names

    def _provision(self, name: str) -> None:
        self.hold_for(
            PROVISION_SECONDS, Subject("Node", name), Reason.PROVISIONING, ("deliver", name)
        )

    def deliver(self, name: str) -> None:
        """Boot a provisioned machine, which then joins the cluster."""
        node = self.pools[self.machines[name]].build_node_manifest(name)
        self.note(node=name)
        self.create_machine(node)

    def create_machine(self, node: Obj) -> None:
        """Create the machine for a node. A subclass implements this for its cloud provider."""
        raise NotImplementedError

    def delete_machine(self, name: str) -> None:
        """Delete a node's machine. A subclass implements this for its cloud provider."""
        raise NotImplementedError

    # The periodic scan.

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        if verb != "scan":
            return super().routine(verb, args)
        if self.busy or self.coming or self.leaving:
            return None
        # A node is removed only once it has been unneeded for strictly longer than the threshold.
        moments = [since + UNNEEDED_NS + 1 for since in self.unneeded.values()]
        moments += self.kept.values()
        ends = [at for at in (*moments, self.grown_ns + AFTER_GROWTH_NS) if at > self.now]
        return RoutineTimer(SCAN_SECONDS * SECOND, min(ends, default=None))

    def _schedule_scan(self, *, background: bool) -> None:
        self.due_ns = self.now + SCAN_SECONDS * SECOND
        self.timer = self.after(SCAN_SECONDS, "scan", background=background)

    def await_next_scan(self) -> None:
        """Make `settle` wait for the next scan, because it may help an unschedulable pod."""
        if self.pools and not self.expected:
            self.expected = True
            self.cancel(self.timer)
            seconds = (self.due_ns - self.now) / SECOND
            self.timer = self.after(seconds, "scan", background=False)
            self.hold(Subject("", NAME), Reason.SCAN, until_ns=self.due_ns, timer=self.timer)

    def scan(self) -> None:
        """Run one iteration of the main loop."""
        self.expected = False
        self._schedule_scan(background=True)
        if not (self.running and self.daemons.synced):
            return
        sketch = ClusterSnapshot(self)
        nodes = filter(None, map(self.cache.get, self.machines))
        occupancies = {node.name: Occupancy.of(node) for node in nodes}
        unhelped: dict[str, list[Cause]] = {}
        staying: dict[str, Cause] = {}
        try:
            self._add_upcoming_nodes(sketch)
            waiting, expendable = self._filter_out_schedulable(sketch)
            self.busy = bool(waiting)
            young = waiting and self.now < NEW_POD_DELAY_NS + min(
                map(_get_creation_time_ns, waiting)
            )
            if young:
                self.await_next_scan()
            elif waiting:
                unhelped = self._scale_up(sketch, waiting)
            if not young:
                staying = self._scale_down(sketch)
        finally:
            sketch.revert_to()
        unhelped |= {pod.key: [Cause(Obstacle.EXPENDABLE)] for pod in expendable}
        self._record_findings(
            {name: (occupancies[name], staying[name]) for name in staying}, unhelped
        )
        self._update_status()

    def _record_findings(
        self, nodes: dict[str, tuple[Occupancy, Cause]], pods: dict[str, list[Cause]]
    ) -> None:
        """Record the groups, why their nodes stay, and why none is added for some pods."""
        findings = {
            "groups": [
                GroupSize(name, self.get_group_size(name), group.least, group.most)._asdict()
                for name, group in self.pools.items()
            ],
            "members": self.machines,
            "nodes": {
                name: {"pods": occupancy.pods, **occupancy.attribute(cause).to_record()}
                for name, (occupancy, cause) in nodes.items()
            },
            "pods": {key: [one.to_record() for one in causes] for key, causes in pods.items()},
        }
        self.note(**{FINDINGS_KEY: freeze(findings)})

    def _add_upcoming_nodes(self, sketch: ClusterSnapshot) -> None:
        """Add upcoming nodes to the snapshot, for at most 15 minutes after they were requested."""
        for name in self.machines:
            node = self.cache.get(name)
            if node is None and name not in self.leaving:
                self.coming.setdefault(name, self.now)
            elif node is not None and _is_ready(node.obj):
                self.coming.pop(name, None)
        for name, since in list(self.coming.items()):
            group = self.pools[self.machines[name]]
            if since + MAX_PROVISION_TIME_NS >= self.now:
                sketch.remove_node(name)
                sketch.add(self._build_template_node(group, f"upcoming-{name}"))
            elif self.cache.get(name) is not None:
                # The node has registered but is not ready, so it becomes eligible for scale-down.
                del self.coming[name]
            elif self.get_group_size(group.name) > group.least:
                self._record_status_event("DeleteUnregistered", f"Removed unregistered node {name}")
                self.note(removed=name)
                del self.machines[name], self.coming[name]
                self.delete_machine(name)

    def _build_template_node(self, group: NodeGroup, name: str) -> NewNode:
        """Return a template for a new node, based on an existing node of the group if there is
        one.
        """
        for other, pool in self.machines.items():
            node = self.cache.get(other)
            if pool == group.name and node is not None and other not in self.leaving:
                if _is_ready(node.obj):
                    return _without_autoscaler_taints(clone_node(node, name))
        obj, pods = group.build_template_node(name), []
        for owner in self.daemons:
            spec = owner["spec"]["template"]["spec"]
            if node_should_run_daemon_pod(spec, obj).run:
                pod = pod_from_template(
                    owner["spec"]["template"], owner, name=f"{name_of(owner)}-{name}"
                )
                pod = with_(pod, ("spec",), {**pin_to_node(spec, name), "nodeName": name})
                pods.append(parse_pod(pod))
        return NewNode(obj, tuple(pods))

    # Scaling up.

    def _filter_out_schedulable(
        self, sketch: ClusterSnapshot
    ) -> tuple[list[PodInfo], list[PodInfo]]:
        """Return the pods that fit on no existing or upcoming node, and the expendable ones."""
        pending, expendable = [], []
        for queued in self.queue.pods.values():
            pod, obj = queued.pod, self.lister.get("v1/Pod", queued.pod.key)
            if obj is None or pod.terminating or not is_marked_unschedulable(obj):
                continue
            if is_daemon(pod):
                continue
            if pod.priority < LOWEST_PRIORITY:
                expendable.append(pod)
                continue
            nominated = get(obj, "status", "nominatedNodeName")
            if nominated and self.cache.get(nominated):
                sketch.add_pod(pod, nominated)
            else:
                pending.append(pod)
        pending.sort(key=lambda pod: -pod.priority)
        unschedulable = []
        for pod in pending:
            candidates = (
                node.name for node in list(sketch.nodes()) if node.name not in self.leaving
            )
            name = sketch.find(pod, candidates)
            if name:
                sketch.add_pod(pod, name)
            else:
                unschedulable.append(pod)
        return unschedulable, expendable

    def _scale_up(self, sketch: ClusterSnapshot, waiting: list[PodInfo]) -> dict[str, list[Cause]]:
        """Scale up the best node group, and return why none would help some of the pods."""
        sizes = {name: self.get_group_size(name) for name in self.pools}
        groups = list(self.pools.values())
        options, causes = scale_up.compute_expansion_options(
            sketch, waiting, sizes, groups, self._build_template_node
        )
        if not options:
            self.note(waiting=len(waiting))
            for pod in waiting:
                reasons = scale_up.format_causes(causes.get(pod.key, ()))
                text = f"pod didn't trigger scale-up: {reasons}"
                self.recorder.event(pod.obj, "Normal", "NotTriggerScaleUp", text)
            return causes
        least = min(option.waste for option in options)
        best = [option for option in options if option.waste == least]
        option = best[0] if len(best) == 1 else self.chance.choice(best)
        group, size = option.group, sizes[option.group.name]
        new = size + option.number
        self.note(group=group.name, size=new, before=size, helps=len(option.pods))
        self.decide(
            Subject("", group.name), "add-nodes", count=option.number, pods=len(option.pods)
        )
        self.promote()
        bounds = f"{new} instead of {size} (max: {group.most})"
        self._record_status_event(
            "ScaledUpGroup", f"Scale-up: setting group {group.name} size to {bounds}"
        )
        for name in self._reserve_machines(group, option.number):
            self._provision(name)
        self.grown_ns = self.now
        self._record_status_event(
            "ScaledUpGroup", f"Scale-up: group {group.name} size set to {bounds}"
        )
        message = f"pod triggered scale-up: [{{{group.name} {size}->{new} (max: {group.most})}}]"
        for pod in option.pods:
            self.recorder.event(pod.obj, "Normal", "TriggeredScaleUp", message)
        return causes

    # Scaling down.

    def _scale_down(self, sketch: ClusterSnapshot) -> dict[str, Cause]:
        """Remove the nodes that have been unneeded for long enough, and return why others stay."""
        budgets = [
            DisruptionBudget(one) for one in self.lister.list("policy/v1/PodDisruptionBudget")
        ]
        gone: dict[str, None] = dict.fromkeys(self.leaving)
        free: list[RemovalVerdict] = []
        causes: dict[str, Cause] = {}
        for name in self.machines:
            node = self.cache.get(name)
            if node is None or name in self.coming or name in self.leaving:
                continue
            mark = len(sketch.undoes)
            verdict = scale_down.simulate_node_removal(
                sketch, node, budgets, self.now, lambda other: other not in gone
            )
            if (until_ns := self.kept.get(name, 0)) > self.now:
                # Upstream skips such a node. The simulation only keeps its recorded cause current.
                sketch.revert_to(mark)
                has_failed = self.undrained.get(name) == until_ns
                obstacle = Obstacle.DRAIN_FAILED if has_failed else Obstacle.RECHECK
                causes[name] = verdict.why or Cause(obstacle, Obj(until_ns=until_ns))
                continue
            self.kept[name] = self.now + RECHECK_NS if verdict.lasts else 0
            if verdict.why:
                causes[name] = verdict.why
                continue
            for budget in budgets:
                budget.allowed -= sum(map(budget.covers, verdict.pods))
            gone[name] = None
            free.append(verdict)
        before = self.unneeded
        self.unneeded = {one.node: before.get(one.node, self.now) for one in free}
        if self.grown_ns + AFTER_GROWTH_NS <= self.now:
            self._start_deletions(
                [one for one in free if self._get_removal_ns(one.node) <= self.now]
            )
        for name in self.machines:
            if name not in self.leaving:
                self._set_taint(
                    name, DELETION_CANDIDATE_TAINT, "PreferNoSchedule", name in self.unneeded
                )
                if self.cleans:
                    self._set_taint(name, TO_BE_DELETED_TAINT, "NoSchedule", False)
        self.cleans = False
        for name in before | self.unneeded:
            self._hold_if_unneeded(name)
        return causes | {name: self._explain_delay(name) for name in self.unneeded}

    def _explain_delay(self, name: str) -> Cause:
        """Return why a node that is unneeded has not been removed in this scan."""
        group = self.pools[self.machines[name]]
        if self._count_staying(group) <= group.least:
            return Cause(Obstacle.MINIMUM, Obj(group=group.name, count=group.least))
        removal_ns, cooldown_ns = self._get_removal_ns(name), self.grown_ns + AFTER_GROWTH_NS
        if max(removal_ns, cooldown_ns) <= self.now:
            return Cause(Obstacle.QUEUED)
        if cooldown_ns > removal_ns:
            obstacle, wait_ns = Obstacle.COOLDOWN, AFTER_GROWTH_NS
        else:
            obstacle, wait_ns = Obstacle.UNNEEDED, removal_ns - self.unneeded[name]
        minutes = wait_ns // (60 * SECOND)
        return Cause(obstacle, Obj(until_ns=self._get_due_scan_ns(name), minutes=minutes))

    def _count_staying(self, group: NodeGroup) -> int:
        leaving = sum(self.machines[name] == group.name for name in self.leaving)
        return self.get_group_size(group.name) - leaving

    def _get_due_scan_ns(self, name: str) -> int:
        """Return the time of the first scan that may remove an unneeded node."""
        due_ns = max(self._get_removal_ns(name), self.grown_ns + AFTER_GROWTH_NS)
        return round_up_to_tick(self.due_ns, SCAN_SECONDS, due_ns)

    def _hold_if_unneeded(self, name: str) -> None:
        """Record when a node will be removed, unless its group has to keep it."""
        group = self.pools.get(self.machines.get(name, ""))
        if name in self.unneeded and group and self.get_group_size(group.name) > group.least:
            self.hold(Subject("Node", name), Reason.UNNEEDED, until_ns=self._get_due_scan_ns(name))
        else:
            self.release(Subject("Node", name), "unneeded")

    def _get_removal_ns(self, name: str) -> int:
        """Return when a node will have been unneeded for long enough to be removed."""
        # Use the lister, because the node has already been removed from the snapshot.
        wait = UNNEEDED_NS if _is_ready(self.lister.get("v1/Node", name)) else UNREADY_NS
        return self.unneeded[name] + wait + 1

    def _start_deletions(self, due: list[RemovalVerdict]) -> None:
        """Start removing nodes. Empty nodes are removed in parallel, and the others are drained one
        at a time.
        """
        drained = sum(bool(one.pods) for one in self.leaving.values())
        for one in sorted(due, key=lambda one: bool(one.pods)):
            group = self.pools[self.machines[one.node]]
            full = len(self.leaving) >= MAX_SCALE_DOWN_PARALLELISM or (
                one.pods and drained >= MAX_DRAIN_PARALLELISM
            )
            if self._count_staying(group) <= group.least or full:
                continue
            self.promote()
            self.note(removes=one.node, pods=len(one.pods))
            drained += bool(one.pods)
            self.leaving[one.node] = NodeDeletion(self.unneeded.pop(one.node), self.now, one.pods)
            if one.pods:
                use = one.use
                numbers = [use.cpu, use.memory, 0.0, 0.0, use.resource, use.highest]
                utilization = " ".join(str(one).removesuffix(".0") for one in numbers)
                pods = ",".join(pod.name for pod in one.pods)
                text = (
                    f"removing node {one.node}, utilization: {{{utilization}}}, pods to "
                    f"reschedule: {pods}"
                )
                self._record_status_event("ScaleDown", f"Scale-down: {text}")
            else:
                self._record_status_event(
                    "ScaleDownEmpty", f'Scale-down: removing empty node "{one.node}"'
                )
            self._set_taint(one.node, TO_BE_DELETED_TAINT, "NoSchedule", True, "on_node_tainted")

    def _set_taint(
        self, name: str, key: str, effect: str, wanted: bool, reply: str = "on_node_marked"
    ) -> None:
        """Add or remove one of the autoscaler's taints on a node."""
        node = self.lister.get("v1/Node", name)
        taints = get(node or {}, "spec", "taints", default=NOTHING)
        if node is None or wanted == any(taint["key"] == key for taint in taints):
            return
        left = [taint for taint in taints if taint["key"] != key]
        if wanted:
            left.append({"key": key, "value": str(self.now // SECOND), "effect": effect})
        reason = "remove-node" if key == TO_BE_DELETED_TAINT else "mark-unneeded-node"
        self.decide(Subject("Node", name), reason if wanted else "keep-node", taint=key)
        changed = with_(node, ("spec", "taints"), left)
        self.update(freeze(changed), reply=reply, context=(name,))

    def on_node_marked(self, response: Response, name: str) -> None:
        """Ignore the response. If the update failed, the next scan retries it."""

    def on_node_tainted(self, response: Response, name: str) -> None:
        """Schedule the drain of a tainted node, or cancel its removal if tainting failed."""
        if not response.ok:
            if name in self.leaving:
                self.unneeded[name] = self.leaving.pop(name).unneeded_ns
            return
        text = "marked the node as toBeDeleted/unschedulable"
        self.recorder.event(response.body, "Normal", "ScaleDown", text)
        self.after(TAINTED_SECONDS, "drain", name)

    def drain(self, name: str) -> None:
        """Evict the remaining pods from a node, and delete the node once it is empty."""
        leaving, node = self.leaving.get(name), self.cache.get(name)
        if leaving is None:
            return
        pods = (
            [pod for pod in node.pods if scale_down.needs_rescheduling(pod)]
            if node is not None
            else []
        )
        self.note(node=name, pods=len(pods))
        self.decide(Subject("Node", name), "remove-node")
        if not pods:
            self._delete_node(name, leaving)
            return
        late = self.now - leaving.since_ns > EVICT_NS
        if not leaving.pods or (late and not all(pod.terminating for pod in pods)):
            self._abort_deletion(name)
            return
        for pod in pods:
            if pod.terminating:
                continue
            eviction = {
                "apiVersion": "policy/v1",
                "kind": "Eviction",
                "metadata": {"name": pod.name, "namespace": pod.namespace},
            }
            path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/eviction"
            body = freeze(eviction)
            self.request("POST", path, body=body, reply="on_evicted", context=(pod.obj,))
        self.after(EVICT_SECONDS, "drain", name)

    def on_evicted(self, response: Response, pod: Obj) -> None:
        """Record a successful eviction. One that a disruption budget blocked is retried by
        `drain`.
        """
        if response.ok:
            self.recorder.event(pod, "Normal", "ScaleDown", "deleting pod for node scale down")

    def _abort_deletion(self, name: str) -> None:
        """Abort the removal of a node."""
        self.note(keeps=name)
        del self.leaving[name]
        node = self.lister.get("v1/Node", name)
        if node is not None:
            text = "failed to drain the node, aborting ScaleDown"
            self.recorder.event(node, "Warning", "ScaleDownFailed", text)
        self.kept[name] = self.undrained[name] = self.now + RECHECK_NS
        self._set_taint(name, TO_BE_DELETED_TAINT, "NoSchedule", False)

    def _delete_node(self, name: str, leaving: NodeDeletion) -> None:
        """Delete a machine and its Node object."""
        node = self.lister.get("v1/Node", name)
        if node is not None:
            text = "nodes removed by cluster autoscaler"
            self.recorder.event(node, "Normal", "ScaleDown", text)
        if leaving.pods:
            self._record_status_event("ScaleDown", f"Scale-down: node {name} removed with drain")
        else:
            self._record_status_event("ScaleDownEmpty", f"Scale-down: empty node {name} removed")
        self.note(removed=name)
        del self.leaving[name], self.machines[name]
        self.kept.pop(name, None)
        self.undrained.pop(name, None)
        self._record_findings({}, {})
        self.delete_machine(name)
        self.delete("v1/Node", "", name, reply="on_node_marked", context=(name,))

    # Status reporting.

    def _record_status_event(self, reason: str, text: str) -> None:
        """Record an Event on the status ConfigMap."""
        if self.map is not None:
            self.recorder.event(self.map, "Normal", reason, text)

    def _update_status(self) -> None:
        """Write the status ConfigMap if the status has changed."""
        groups = []
        for group in self.pools.values():
            names = [name for name, pool in self.machines.items() if pool == group.name]
            groups.append((group, len(names), self._count_nodes(names)))
        others = [node.name for node in self.cache.list_nodes() if node.name not in self.machines]
        now = status.build_status(groups, self._count_nodes(others))
        if now == self.told or self.map is None:
            return
        self.told = now
        self.shown = status.add_timestamps(now, self.shown, self.now)
        self.write_status()

    def write_status(self) -> None:
        """Create or update the status ConfigMap. A timer calls this again if the write fails."""
        notes = {status.UPDATED: str(self.shown["time"])}
        data = {"status": to_yaml(self.shown)}
        meta = {"name": status.NAME, "namespace": status.NAMESPACE, "annotations": notes}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": data}
        if self.map is None:
            self.create(freeze(body), reply="on_status_response")
        else:
            patch = {"metadata": {"annotations": notes}, "data": data}
            self.patch(
                "v1/ConfigMap",
                status.NAMESPACE,
                status.NAME,
                patch,
                style=MERGE_PATCH,
                reply="on_status_response",
            )

    def _count_nodes(self, names: list[str]) -> NodeCounts:
        known = [node for name in names if (node := self.cache.get(name)) is not None]
        return NodeCounts(
            len(known),
            sum(_is_ready(node.obj) for node in known),
            len(names) - len(known),
            sum(name in self.leaving for name in names),
            sum(name in self.unneeded for name in names),
        )

    def on_status_response(self, response: Response) -> None:
        """Handle the response to a request for the status ConfigMap."""
        if response.ok:
            self.map = Obj({**response.body, "apiVersion": "v1", "kind": "ConfigMap"})
        elif response.status == 409:
            # An earlier process has already created the ConfigMap.
            self.get("v1/ConfigMap", status.NAMESPACE, status.NAME, reply="on_status_response")
        else:
            self.map, self.told = None, {}
            self.after(SCAN_SECONDS, "write_status", background=True)


class UnschedulablePodHandlers(EventHandlers):
    """Notifies the autoscaler when a pod becomes unschedulable."""

    scheduler: ClusterAutoscaler

    def _update_pod_in_queue(self, old: Obj | None, new: Obj) -> None:
        super()._update_pod_in_queue(old, new)
        if is_marked_unschedulable(new) and not (old and is_marked_unschedulable(old)):
            self.scheduler.await_next_scan()


def _is_ready(node: Obj | None) -> bool:
    """Return whether a node is Ready and has no startup taints left."""
    if node is None:
        return False
    starting = ("node.kubernetes.io/not-ready", "node.cloudprovider.kubernetes.io/uninitialized")
    taints = get(node, "spec", "taints", default=NOTHING)
    return is_ready(node) and not any(taint["key"] in starting for taint in taints)


def _get_creation_time_ns(pod: PodInfo) -> int:
    return parse_timestamp(pod.obj["metadata"]["creationTimestamp"])


def _without_autoscaler_taints(new: NewNode) -> NewNode:
    """Remove the autoscaler's own taints from a template that was copied from an existing node."""
    taints = get(new.obj, "spec", "taints", default=NOTHING)
    kept = [
        taint
        for taint in taints
        if taint["key"] not in (DELETION_CANDIDATE_TAINT, TO_BE_DELETED_TAINT)
    ]
    return (
        new
        if len(kept) == len(taints)
        else new._replace(obj=with_(new.obj, ("spec", "taints"), kept))
    )
