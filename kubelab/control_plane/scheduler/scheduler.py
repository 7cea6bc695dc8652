"""The scheduler: take pods from the queue one at a time and find the best node for each.

It watches nodes, pods and the other objects that its plugins need, and queues the pods that have no
node. Each `schedule_one` event is one pod's scheduling cycle: filter, score, select and assume. The
binding cycle then continues asynchronously while the next pod is scheduled. A pod that fits nowhere
gets the condition PodScheduled=False with the reasons, may preempt lower-priority pods, and waits
for a cluster event that could make it schedulable.

Upstream: pkg/scheduler (scheduler.go, schedule_one.go). Extenders are not supported.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from kubelab.api.client.events import EventRecorder
from kubelab.api.client.leaderelection import Candidate
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.control_plane.scheduler import narration
from kubelab.control_plane.scheduler.backend.cache import Cache
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.backend.node_memo import Memo
from kubelab.control_plane.scheduler.backend.nominator import Nominator
from kubelab.control_plane.scheduler.backend.scheduling_queue import (
    FLUSH_SECONDS,
    QueuedPodInfo,
    SchedulingQueue,
)
from kubelab.control_plane.scheduler.binding import Binder
from kubelab.control_plane.scheduler.config import configuration as config
from kubelab.control_plane.scheduler.decision import NOMINATED, Decision
from kubelab.control_plane.scheduler.decision_history import DecisionHistory
from kubelab.control_plane.scheduler.eventhandlers import KINDS, EventHandlers, InformerLister
from kubelab.control_plane.scheduler.framework.interface import CycleState, Handle, PendingPatch
from kubelab.control_plane.scheduler.framework.plugin_errors import PluginError, warn_plugin_error
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.narration import build_event_detail
from kubelab.control_plane.scheduler.plugins import volume_helpers
from kubelab.control_plane.scheduler.preemption.evict_victims import Evictor
from kubelab.control_plane.scheduler.preemption.obstacles import find_obstacle
from kubelab.control_plane.scheduler.preemption.post_filter import run_post_filter_plugins
from kubelab.control_plane.scheduler.schedule_one import (
    NO_NODES,
    ScheduleResult,
    build_decision,
    schedule_pod,
    select_host,
)
from kubelab.control_plane.scheduler.tally import tally_decision
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.metrics import Family
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

REASON_UNSCHEDULABLE = "Unschedulable"
REASON_ERROR = "SchedulerError"
MAX_EVENT_BYTES = 1024

# The delay between syncing the caches and the first cycle, which models leader election.
START_SECONDS = 0.1


class Scheduler(Candidate):
    """The kube-scheduler process.

    If `elects` is true, it fills its caches immediately but schedules only while it is the leader.
    """

    lease_name = "kube-scheduler"
    program, account = "kube-scheduler", "system:kube-scheduler"

    def __init__(
        self,
        name: str = "scheduler",
        servers: tuple[str, ...] = ("apiserver-1",),
        configuration: Obj | None = None,
        *,
        elects: bool = False,
        alone: bool = True,
    ) -> None:
        super().__init__(name, servers=servers, agent=self.program, user=self.account)
        self.elects, self.alone = elects, alone
        self.configuration, self.has_config_file = configuration, False
        self.settings = config.load_settings(configuration)
        # This is kubelab's own record, and not the process's memory, so it outlasts a restart.
        self.history = DecisionHistory()

    def configure(self, text: str | None) -> None:
        """Load a configuration file for the next start, or stop using one. Raises ValueError."""
        if text is not None:
            try:
                self.settings = config.load_settings(config.read_configuration(text))
            except (TypeError, AttributeError, KeyError):
                raise ValueError("a field is missing or has the wrong type") from None
        elif self.has_config_file:
            self.settings = config.load_settings(self.configuration)
        self.has_config_file = text is not None

    def has_synced(self) -> bool:
        """Check whether all caches have been filled, which makes the scheduler ready."""
        return not self.starting and all(one.synced for one in self.informers.values())

    def start(self) -> None:
        super().start()
        self.profiles = self.settings.build_profiles(self)
        self.cache = Cache()
        self.nominator = Nominator()
        self.lister = InformerLister(self)
        self.handle = Handle(self.lister, self.cache, self.nominator, Memo())
        self.queue = SchedulingQueue(
            self.profiles, self.handle, self.settings.initial_seconds, self.settings.max_seconds
        )
        self.recorders = {name: EventRecorder(self, name, series=True) for name in self.profiles}
        self.binder = Binder(self)
        self.evictor = Evictor(self)
        self.events = self.event_handlers()
        # The number of pods popped from the queue so far.
        self.attempts = 0
        # The finished attempts by profile and result.
        self.result_counts: dict[tuple[str, str], int] = {}
        self.last: Decision | None = None
        self.next_start = 0
        self.running = False
        self.begins_ns = 0
        self.backoff_timer: int | None = None
        self.flush_timer: int | None = None
        for kind in KINDS:
            self.events.watch(kind)
        if self.elects:
            self.campaign()

    def event_handlers(self) -> EventHandlers:
        """Create the handlers for informer events."""
        return EventHandlers(self)

    def lead(self) -> None:
        self.informed("")

    def event_component(self) -> str:
        return "default-scheduler"

    def informed(self, informer: str) -> None:
        """Start scheduling the queued pods once all caches have synced."""
        if not all(cache.synced for cache in self.informers.values()):
            return
        self.events.on_devices_synced()
        if self.running:
            return
        if self.elects and not self.leading:
            return
        self.running = True
        self.begins_ns = self.now + round(START_SECONDS * SECOND)
        self.note(pods=len(self.cache.pods), nodes=len(self.cache), waiting=len(self.queue.pods))
        for _ in range(len(self.queue.active)):
            self.request_cycle()

    @property
    def decisions(self) -> dict[str, tuple[Decision, ...]]:
        """The recent decisions for each pod, by `namespace/name`, from oldest to newest."""
        return self.history.by_pod

    def discard_past(self, event: int, ns: int) -> None:
        pods = self.lister.informers["v1/Pod"]
        self.history.discard_deleted(ns, lambda key: pods.get(key) is not None)

    def count_result(self, pod: PodInfo, result: str) -> None:
        key = pod.scheduler_name, result
        self.result_counts[key] = self.result_counts.get(key, 0) + 1

    def collect_metrics(self) -> list[Family]:
        from kubelab.control_plane.scheduler import metrics

        return [*super().collect_metrics(), *metrics.collect(self.queue, self.result_counts)]

    def explain(self, key: str) -> Decision | None:
        """Return the latest decision for a pod, or None."""
        decisions = self.history.by_pod.get(key)
        return decisions[-1] if decisions else None

    @property
    def expecting(self) -> bool:
        """Whether a pod will be attempted without any further change in the cluster."""
        return not self.running or bool(self.queue.active or self.queue.backoff)

    def is_idle(self) -> bool:
        """Check that no binding or preemption is in progress, other than waits for Permit."""
        active = [binding for binding in self.binder.in_progress.values() if not binding.permits]
        return not active and not self.evictor.under_way

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)

    def add_plugin(self, given: type, weight: int = 1) -> None:
        """Add a plugin to every profile, starting with the next cycle."""
        kind = self.settings.add_plugin(given, weight)
        self.profiles = self.queue.profiles = self.settings.build_profiles(self)
        self.note(plugin=kind.name, weight=weight)

    def set_scoring(self, strategy: str, weights: Obj) -> None:
        """Change the scoring of every profile, starting with the next cycle."""
        self.settings = self.settings.with_scoring(strategy, weights)
        self.configuration = self.settings.export_scoring(self.configuration or EMPTY)
        self.profiles = self.queue.profiles = self.settings.build_profiles(self)
        self.handle.memo.columns.clear()

    def add_scheduler(self, name: str, configuration: Obj | None) -> None:
        """Start an additional scheduler process."""
        self.world.add(Scheduler(name, self.servers, configuration))
        self.note(scheduler=name)

    def request_cycle(self, key: str = "") -> None:
        """Schedule a cycle because a pod has entered the active queue.

        The current event is recorded as the cause of that pod's cycle, even if another pod is
        scheduled first.
        """
        if key in self.queue.pods:
            self.queue.pods[key].cause = self.world.current
        if self.running:
            self.after(max(0, self.begins_ns - self.now) / SECOND, "schedule_one")

    def wake(self, event: ClusterEvent, highest: int | None = None) -> None:
        """Requeue the rejected pods that a cluster event may help.

        If `highest` is given, only pods with at most that priority are considered.
        """
        if not (self.queue.listening or self.queue.backoff or self.binder.waiting):
            return  # No pods are waiting.
        self.binder.record_event(event)
        woken = self.queue.requeue_for_event(event, self.now, highest)
        if woken:
            self.note(event=event.name, woken=woken[:12], count=len(woken))
        for key in woken:
            self.request_cycle(key)
        # Settling waits for the backoff of a pod that hit an error only if it waits for this event.
        self._schedule_backoff_flush(background=None)

    def flush(self) -> None:
        """Activate the pods whose backoff has expired."""
        self.backoff_timer = None
        self._flush_queue()
        self._schedule_backoff_flush(background=True)

    def flush_unschedulable(self) -> None:
        """Retry the pods that have been unschedulable for five minutes.

        This runs every 30 seconds.
        """
        self.flush_timer = None
        self._flush_queue()
        self._schedule_unschedulable_flush()

    def _flush_queue(self) -> None:
        count = self.queue.flush(self.now)
        self.note(ready=count, waiting=len(self.queue.pods))
        for _ in range(count):
            self.request_cycle()

    def _schedule_backoff_flush(self, background: bool | None) -> None:
        due = self.queue.next_backoff_ns()
        if due is None:
            return
        self.cancel(self.backoff_timer)
        seconds = max(0, due - self.now) / SECOND
        self.backoff_timer = self.after(seconds, "flush", background=background)

    def _schedule_unschedulable_flush(self) -> None:
        if self.flush_timer is None and self.queue.unschedulable:
            self.flush_timer = self.after(FLUSH_SECONDS, "flush_unschedulable", background=True)

    def volumes_overdue(self, key: str) -> None:
        """Handle a timeout while waiting for a pod's volumes to be bound."""
        self.binder.on_volumes_timeout(key)

    def permit_overdue(self, key: str, plugin: str, seconds: float) -> None:
        """Handle a timeout while a pod is waiting for a Permit plugin."""
        self.binder.permit_overdue(key, plugin, seconds)

    def allow(self, key: str, plugin: str) -> None:
        """Allow a pod that is waiting for a Permit plugin to proceed."""
        self.note(pod=key, allowed_by=plugin)
        self.binder.allow(key, plugin)

    def reject(self, key: str, plugin: str, message: str) -> None:
        """Reject a pod that is waiting for a Permit plugin."""
        self.binder.reject(key, plugin, message)

    def schedule_one(self) -> None:
        """Pop the next pod from the queue and run its scheduling cycle."""
        queued = self.queue.pop()
        if queued is None:
            self.note(pod=None)
            return
        self.attempts += 1
        self.follows(queued.cause)
        pod = queued.pod
        if pod.terminating:
            self.queue.remove(pod.key)
            self.release(Subject("Pod", pod.key))
            text = f"skip schedule deleting pod: {pod.key}"
            self.record_event(pod, "Warning", "FailedScheduling", text, "Scheduling")
            self.note(pod=pod.key, skipped=True)
            return
        profile = self.profiles[pod.scheduler_name]
        cycle = CycleState(pod, profile, self.handle, self.now, self.chance.randbelow)
        if not cycle.nodes:
            self._record_and_fail(
                queued, build_decision(pod, self.now, message=NO_NODES), REASON_UNSCHEDULABLE, ""
            )
            return
        percentage = self.settings.percentage_of_nodes_to_score(profile)
        nominated = self.nominator.node_of.get(pod.key, "")
        try:
            outcome = schedule_pod(cycle, self.next_start, percentage, nominated)
            self.next_start = (self.next_start + outcome.searched) % len(cycle.nodes)
            if outcome.feasible:
                self._assume_and_bind(queued, cycle, outcome)
            else:
                self._handle_fit_error(queued, cycle, outcome)
        except PluginError as error:
            decision = build_decision(pod, self.now, message=str(error), total=len(cycle.nodes))
            self._record_and_fail(queued, decision, REASON_ERROR, "")
            warn_plugin_error(error)

    def _assume_and_bind(
        self, queued: QueuedPodInfo, cycle: CycleState, outcome: ScheduleResult
    ) -> None:
        """Select a feasible node, assume the pod on it, and start the binding cycle."""
        place = select_host(outcome, self.chance.choice)
        chosen = outcome.feasible[place]
        pod = queued.pod.with_node(chosen.name)
        decision = build_decision(pod, self.now, outcome, cycle, node=chosen.name)
        self.record_decision(decision, queued, place)
        self.cache.assume_pod(pod)
        self.nominator.remove(pod.key)
        self.queue.remove(pod.key)
        self.release(Subject("Pod", pod.key))
        self.promote()
        if chosen.taints and "TaintToleration" in decision.ran:
            self.note(
                tolerated=[one.key for one in chosen.taints if one.effect != "PreferNoSchedule"]
            )
        self._decide_on_node(decision)
        self.binder.begin(queued, pod, chosen, cycle)

    def _decide_on_node(self, result: Decision) -> None:
        """Record why a scheduling cycle chose its node."""
        tied = result.totals.count(max(result.totals)) if result.totals else 0
        if result.unchecked == NOMINATED:
            reason = "bind-to-nominated-node"
        elif len(result.feasible) > 1:
            reason = "bind-to-tied-node" if tied > 1 else "bind-to-best-node"
        elif len(result.verdicts) == 1 and "NodeAffinity" in result.refused_by:
            reason = DecisionReason.BIND_TO_NAMED_NODE
        else:
            reason = "bind-to-only-node"
        fitting = len(result.feasible)
        self.decide(
            Subject("Pod", result.pod), reason, node=result.node, fitting=fitting, tied=tied
        )

    def _handle_fit_error(
        self, queued: QueuedPodInfo, cycle: CycleState, outcome: ScheduleResult
    ) -> None:
        """Run the PostFilter plugins for a pod with no feasible node, and report the failure."""
        nomination, post_filter_message = run_post_filter_plugins(cycle, outcome)
        decision = build_decision(
            queued.pod,
            self.now,
            outcome,
            cycle,
            message=outcome.format_fit_error(post_filter_message),
            nominated_node=nomination.node or None,
            victims=tuple(victim.key for victim in nomination.victims),
            preemption=nomination.considered,
        )
        if nomination.victims:
            self.handle.preempting[queued.pod.uid] = 1
        self._record_and_fail(queued, decision, REASON_UNSCHEDULABLE, nomination.node)
        self.write(nomination.writes)
        if nomination.victims:
            self.evictor.begin(queued.pod, str(nomination.node), nomination.victims)

    def _record_and_fail(
        self, queued: QueuedPodInfo, decision: Decision, reason: str, nominated: str | None
    ) -> None:
        self.record_decision(decision, queued)
        tally = tally_decision(decision)
        self.handle_scheduling_failure(
            queued,
            decision.refused_by,
            reason,
            decision.message,
            nominated,
            tally=tally,
            obstacle=find_obstacle(decision),
        )

    def handle_scheduling_failure(
        self,
        queued: QueuedPodInfo,
        refused_by: tuple[str, ...],
        reason: str,
        message: str,
        nominated: str | None = None,
        *,
        denied: bool = False,
        tally: Sequence[Obj] = (),
        obstacle: Obj | None = None,
    ) -> None:
        """Requeue a pod, and report the failure in an Event and in its status.

        `nominated` is the node that preemption made room on, "" to clear the nomination, or None to
        leave it unchanged. `denied` means that the scheduler lacked an RBAC permission, in which
        case `settle` waits for the retry. `tally` has the faults of the nodes, and `obstacle` says
        why preemption has made no room.
        """
        pod = queued.pod
        self.count_result(pod, "error" if reason == REASON_ERROR else "unschedulable")
        current = self.lister.get("v1/Pod", pod.key)
        if current is None or get(current, "metadata", "uid") != get(pod.obj, "metadata", "uid"):
            self.queue.remove(pod.key)
            return
        if get(current, "spec", "nodeName"):
            self.queue.remove(pod.key)
            return
        self.queue.add_unschedulable(queued, refused_by, self.now)
        queued.cause = self.world.current
        preemption: dict[str, Any] = {"obstacle": obstacle} if obstacle else {}
        self.hold(
            Subject("Pod", pod.key),
            Reason.SCHEDULER_ERROR if reason == REASON_ERROR else Reason.UNSCHEDULABLE,
            on=self._find_unusable_claim(pod),
            plugins=refused_by,
            tally=tally,
            message=message.partition(". ")[0],
            **preemption,
        )
        if nominated is not None:
            self.nominator.add(pod, nominated)
        self.record_event(
            pod, "Warning", "FailedScheduling", truncate_message(message), "Scheduling"
        )
        rivals = (one for pods in self.nominator.by_node.values() for one in pods.values())
        is_reserved = any(one.priority > pod.priority for one in rivals)
        self.decide(
            Subject("Pod", pod.key),
            "report-unschedulable",
            message=message,
            is_reserved=is_reserved,
            tally=tally,
        )
        self._patch_condition(current, reason, message, nominated)
        self._schedule_backoff_flush(background=None if denied else True)
        self._schedule_unschedulable_flush()

    def _find_unusable_claim(self, pod: PodInfo) -> Subject | None:
        """Return a claim of a pod that is missing, or that should already be bound."""
        for ref in volume_helpers.get_pod_claim_refs(pod):
            claim = self.lister.get("v1/PersistentVolumeClaim", ref.key)
            if claim is None or not (
                volume_helpers.is_bound(claim)
                or volume_helpers.is_delay_binding_mode(self.lister, claim)
            ):
                return Subject("PersistentVolumeClaim", ref.key)
        return None

    def _patch_condition(self, pod: Obj, reason: str, message: str, nominated: str | None) -> None:
        """Set PodScheduled=False and the nominated node, unless they are already set."""
        old = next(
            (
                item
                for item in get(pod, "status", "conditions", default=())
                if item["type"] == "PodScheduled"
            ),
            None,
        )
        status: dict[str, Any] = {}
        previous = old or EMPTY
        same = previous.get("status") == "False"
        if not same or previous.get("reason") != reason or previous.get("message") != message:
            since = previous.get("lastTransitionTime") if same else self.timestamp
            condition = {
                "type": "PodScheduled",
                "status": "False",
                "reason": reason,
                "message": message,
                "lastProbeTime": None,
                "lastTransitionTime": since,
            }
            generation = get(pod, "metadata", "generation")
            if generation:
                condition["observedGeneration"] = generation
            status["conditions"] = [condition]
        if nominated is not None:
            before = get(pod, "status", "nominatedNodeName", default="")
            if nominated != before:
                status["nominatedNodeName"] = nominated or None
        if status:
            self.promote()
            meta = pod["metadata"]
            self.patch("v1/Pod", meta["namespace"], meta["name"], {"status": status}, "status")

    def write(self, writes: Iterable[PendingPatch], reply: str = "", key: str = "") -> None:
        """Send the plugins' patches.

        `reply` receives each response, the key and the plugin name.
        """
        for write in writes:
            self.patch(
                write.kind,
                write.namespace,
                write.name,
                write.patch,
                write.subresource,
                reply=reply,
                context=(key, write.plugin) if reply else (),
            )

    def record_event(
        self, pod: PodInfo, type_: str, reason: str, message: str, action: str
    ) -> None:
        """Record an Event for a pod, with its profile as the source."""
        current = self.lister.get("v1/Pod", pod.key) or pod.obj
        name = pod.scheduler_name if pod.scheduler_name in self.recorders else ""
        recorder = self.recorders.get(name) or next(iter(self.recorders.values()))
        recorder.event(current, type_, reason, message, action=action)

    def record_decision(
        self, decision: Decision, queued: QueuedPodInfo, place: int | None = None
    ) -> None:
        """Add a decision to the history and to the detail of the current event.

        `place` is the index of the chosen node among the feasible ones.
        """
        self.last = decision
        brief = decision.trim(place)
        self.history.add(decision, brief, queued.pod.uid)
        detail = build_event_detail(decision, brief)
        detail |= narration.describe_requests(queued.pod, self.cache, detail)
        for configured in self.settings.resolved:
            # The configuration can change, and an explanation needs the one that has decided.
            if configured.args and configured.name == decision.scheduler:
                detail["plugin_args"] = configured.args
        self.note(attempt=queued.attempts, **detail)
        if decision.refused_by:
            profile = self.profiles[decision.scheduler]
            self.note(wakes=profile.waits_for(decision.refused_by))


def truncate_message(message: str) -> str:
    """Truncate a message to the Event limit of 1024 bytes."""
    data = message.encode()
    if len(data) <= MAX_EVENT_BYTES:
        return message
    return data[: MAX_EVENT_BYTES - 4].decode(errors="ignore") + " ..."
