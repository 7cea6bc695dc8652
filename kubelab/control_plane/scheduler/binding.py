"""The binding cycle, which runs between choosing a node and binding the pod to it.

The pod has already been assumed, so the next pod's scheduling cycle can start. A Permit plugin may
make the pod wait, keeping its place on the node, until the plugin allows it or times out. PreBind
then does any preparation, such as binding volumes, which may take a while. Finally, Bind asks the
API server to bind the pod. If any step fails, the pod stops counting against the node and returns
to the queue.

Upstream: `bindingCycle` and `handleBindingCycleError` in pkg/scheduler/schedule_one.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api import kinds
from kubelab.api.formats import durations
from kubelab.api.objects import Obj, get
from kubelab.api.rest import Response, build_url
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.backend.scheduling_queue import QueuedPodInfo
from kubelab.control_plane.scheduler.decision import format_fit_error
from kubelab.control_plane.scheduler.framework.interface import (
    WAIT,
    CycleState,
    PendingPatch,
    Status,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.plugin_errors import (
    PluginError,
    call_plugin,
    warn_plugin_error,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.plugins.volume_helpers import PVC
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.control_plane.scheduler.scheduler import Scheduler


MAX_PERMIT_SECONDS = 15 * 60


class BindingCycle:
    """The state of one pod's binding cycle."""

    __slots__ = (
        "decision",
        "events",
        "failed",
        "node",
        "open",
        "permits",
        "pod",
        "queued",
        "timer",
        "waits_for",
        "writes",
    )

    def __init__(
        self, queued: QueuedPodInfo, pod: PodInfo, node: str, decision: Obj | None
    ) -> None:
        self.decision = decision
        self.queued = queued
        self.pod = pod
        self.node = node
        # PreBind's outstanding requests, and the claims that are not yet bound.
        self.open = 0
        self.failed = ""
        self.waits_for: tuple[str, ...] = ()
        self.writes: tuple[PendingPatch, ...] = ()
        # The Permit plugins that have not yet allowed the pod, each with its timeout timer.
        self.permits: dict[str, int] = {}
        # Cluster events since the node was chosen, which are replayed if the pod is rejected.
        self.events: list[ClusterEvent] = []
        self.timer: int | None = None


class Binder:
    """The binding cycles in progress, by pod."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.in_progress: dict[str, BindingCycle] = {}
        # The bindings that are still waiting for Permit or PreBind.
        self.waiting: dict[str, BindingCycle] = {}

    def begin(self, queued: QueuedPodInfo, pod: PodInfo, node: NodeInfo, cycle: CycleState) -> None:
        """Run Reserve and Permit in the event that chose the node, and then start PreBind."""
        binding = self.in_progress[pod.key] = BindingCycle(
            queued, pod, node.name, self.scheduler.world.decision
        )
        writes: list[PendingPatch] = []
        waits_for: list[str] = []
        quiet = True
        try:
            for point in ("reserve", "permit"):
                for plugin, _ in cycle.profile.get_plugins(point):
                    status = call_plugin(plugin, point, cycle, node)
                    if not isinstance(status, Status):
                        continue
                    if point == "permit" and status.code == WAIT:
                        self._wait_on_permit(binding, plugin.name, status.detail["seconds"])
                        continue
                    self._handle_rejection(
                        binding, status._replace(plugin=plugin.name), point, quiet=True
                    )
                    return
            quiet = False
            for plugin, _ in cycle.profile.get_plugins("preBind"):
                needed = call_plugin(plugin, "pre_bind", cycle, node)
                if needed:
                    writes += [write._replace(plugin=plugin.name) for write in needed[0]]
                    waits_for += needed[1]
        except PluginError as error:
            warn_plugin_error(error)
            self.fail(binding, str(error), quiet=quiet)
            return
        binding.writes, binding.waits_for = tuple(writes), tuple(waits_for)
        if writes or waits_for or binding.permits:
            self.waiting[pod.key] = binding
            self._set_nominated_node(pod, node.name)
        if not binding.permits:
            self._run_pre_bind(binding)

    def _set_nominated_node(self, pod: PodInfo, node: str) -> None:
        """Set `nominatedNodeName`, so that other components know the node during a slow binding."""
        scheduler, status = self.scheduler, {"nominatedNodeName": node}
        current = scheduler.lister.get("v1/Pod", pod.key)
        if get(current, "status", "nominatedNodeName") != node:
            scheduler.patch("v1/Pod", pod.namespace, pod.name, {"status": status}, "status")

    def _wait_on_permit(self, binding: BindingCycle, plugin: str, seconds: float) -> None:
        scheduler, key = self.scheduler, binding.pod.key
        seconds = min(seconds, MAX_PERMIT_SECONDS)
        binding.permits[plugin] = scheduler.after(
            seconds, "permit_overdue", key, plugin, seconds, background=True
        )
        scheduler.note(pod=key, waits_for=plugin, seconds=seconds)
        timer = binding.permits[plugin]
        scheduler.hold(Subject("Pod", key), Reason.PERMIT, timer=timer, slot=plugin, plugin=plugin)

    def allow(self, key: str, plugin: str) -> None:
        """Record a Permit plugin's approval, and continue once all plugins have approved."""
        binding = self.in_progress.get(key)
        timer = binding.permits.pop(plugin, None) if binding is not None else None
        if binding is None or timer is None:
            raise LookupError(f"pod {key} is not waiting for the Permit plugin {plugin!r}")
        self.scheduler.cancel(timer)
        if not binding.permits:
            self._run_pre_bind(binding)

    def reject(self, key: str, plugin: str, message: str) -> None:
        """Reject a waiting pod on behalf of a Permit plugin."""
        binding = self.in_progress.get(key)
        if binding is None or plugin not in binding.permits:
            raise LookupError(f"pod {key} is not waiting for the Permit plugin {plugin!r}")
        self._handle_rejection(binding, unschedulable(message)._replace(plugin=plugin), "permit")

    def permit_overdue(self, key: str, plugin: str, seconds: float) -> None:
        """Reject a pod that a Permit plugin did not allow in time."""
        binding = self.in_progress.get(key)
        if binding is not None and plugin in binding.permits:
            text = (
                f"rejected due to timeout after waiting {durations.format_go(seconds)} at plugin "
                f"{plugin}"
            )
            self.reject(key, plugin, text)

    def cancel_for_preemption(self, key: str, by: str) -> bool:
        """Cancel a preempted pod's binding cycle, and return False if it is too late for that.

        The pod is not deleted. It returns to the queue as if an error had occurred.
        """
        binding = self.waiting.get(key)
        if binding is None:
            return False
        text = "waiting on permit for pod: preempted" if binding.permits else f"preempted by {by}"
        self.scheduler.note(taken_back=key)
        self.fail(binding, text, told=False)
        return True

    def on_pod_deleting(self, key: str) -> None:
        """Stop waiting for Permit plugins because the pod is being deleted."""
        binding = self.waiting.get(key)
        if binding is not None and binding.permits:
            self._handle_rejection(binding, unschedulable("removed"), "permit", quiet=True)

    def record_event(self, event: ClusterEvent) -> None:
        """Save a cluster event for the waiting pods, in case they are rejected later."""
        for binding in self.waiting.values():
            binding.events.append(event)

    def _run_pre_bind(self, binding: BindingCycle) -> None:
        scheduler, pod = self.scheduler, binding.pod
        if not binding.writes and not binding.waits_for:
            self._bind(binding)
            return
        scheduler.note(binds=[f"{write.kind} {write.name}" for write in binding.writes])
        binding.open, scheduler.world.decision = len(binding.writes), binding.decision
        scheduler.write(binding.writes, "binder.on_pre_bind_response", pod.key)
        binding.timer = scheduler.after(
            scheduler.settings.bind_timeout_seconds, "volumes_overdue", pod.key, background=True
        )
        if binding.waits_for:
            # A claim is written to if a provisioner has to create its volume.
            is_provisioned = any(write.kind == PVC for write in binding.writes)
            scheduler.note(claims=binding.waits_for, is_provisioned=is_provisioned)
            subject, on = (
                Subject("Pod", pod.key),
                Subject("PersistentVolumeClaim", binding.waits_for[0]),
            )
            scheduler.hold(
                subject, Reason.VOLUME_BINDING, timer=binding.timer, on=on, node=binding.node
            )

    def on_pre_bind_response(self, response: Response, key: str, plugin: str) -> None:
        """Handle the response to one of PreBind's writes to a volume or claim."""
        binding = self.in_progress.get(key)
        if binding is None:
            return
        binding.open -= 1
        if not response.ok:
            binding.failed = f'running PreBind plugin "{plugin}": {response.message}'
        if not binding.open and binding.failed:
            self.fail(binding, binding.failed)
            return
        self.bind_if_ready(key)

    def bind_if_ready(self, key: str) -> None:
        """Bind the pod if no requests are outstanding and all of its claims are bound."""
        binding = self.in_progress.get(key)
        if binding is None or binding.open or binding.permits:
            return
        lister = self.scheduler.lister
        for claim in binding.waits_for:
            obj = lister.get("v1/PersistentVolumeClaim", claim)
            if obj is None or obj.get("status", {}).get("phase") != "Bound":
                return
        self._bind(binding)

    def on_claim_changed(self) -> None:
        """Recheck the pods that are waiting for claims, because a claim has changed."""
        for key in list(self.waiting):
            if self.waiting[key].waits_for:
                self.bind_if_ready(key)

    def on_volumes_timeout(self, key: str) -> None:
        """Fail a binding whose claims were not bound in time."""
        binding = self.in_progress.get(key)
        if binding is not None:
            text = "binding volumes: context deadline exceeded"
            self.fail(binding, f'running PreBind plugin "VolumeBinding": {text}')

    def _bind(self, binding: BindingCycle) -> None:
        scheduler, pod = self.scheduler, binding.pod
        scheduler.cancel(binding.timer)
        self.waiting.pop(pod.key, None)
        binding.timer, binding.waits_for = None, ()
        plugin = scheduler.profiles[pod.scheduler_name].get_plugins("bind")[0][0]
        try:
            body = call_plugin(plugin, "bind", pod, binding.node)
        except PluginError as error:
            warn_plugin_error(error)
            self.fail(binding, str(error))
            return
        path = build_url(kinds.get_by_qualified_name("v1/Pod"), pod.namespace, pod.name, "binding")
        scheduler.request(
            "POST",
            path,
            body=body,
            reply="binder.on_bound",
            context=(pod.key,),
            decision=binding.decision,
        )

    def on_bound(self, response: Response, key: str) -> None:
        """Handle the API server's response to the binding request."""
        binding = self.in_progress.get(key)
        if binding is None:
            return
        if not response.ok:
            text = f'running Bind plugin "DefaultBinder": {response.message}'
            self.fail(binding, text, denied=response.status == 403)
            return
        del self.in_progress[key]
        scheduler = self.scheduler
        scheduler.note(bound=key, node=binding.node)
        scheduler.count_result(binding.pod, "scheduled")
        text = f"Successfully assigned {key} to {binding.node}"
        scheduler.record_event(binding.pod, "Normal", "Scheduled", text, "Binding")
        for plugin, _ in scheduler.profiles[binding.pod.scheduler_name].get_plugins("postBind"):
            try:
                call_plugin(plugin, "post_bind", binding.pod, binding.node)
            except PluginError as error:
                warn_plugin_error(error)

    def _handle_rejection(
        self, binding: BindingCycle, status: Status, point: str, *, quiet: bool = False
    ) -> None:
        """Fail a pod that Reserve or Permit rejected, reporting it as a rejection by one node."""
        if not status.rejected:
            text = f'running {point.title()} plugin "{status.plugin}": {status.message}'
            self.fail(binding, text, quiet=quiet)
            return
        message = format_fit_error(1, [status])
        self.fail(binding, message, (status.plugin,), "Unschedulable", quiet=quiet)

    def fail(
        self,
        binding: BindingCycle,
        message: str,
        refused_by: tuple[str, ...] = (),
        reason: str = "SchedulerError",
        *,
        quiet: bool = False,
        told: bool = True,
        denied: bool = False,
    ) -> None:
        """Abandon a binding and return the pod to the queue.

        Releasing the pod's place wakes other pending pods, unless `quiet` indicates that the place
        was taken and released within one cycle. `told` is false when the current event is about
        another pod that is preempting this one.
        """
        scheduler, key = self.scheduler, binding.pod.key
        self.in_progress.pop(key, None)
        self.waiting.pop(key, None)
        for timer in (binding.timer, *binding.permits.values()):
            scheduler.cancel(timer)
        if told:
            scheduler.note(pod=key, failed=message)
        scheduler.history.mark_failed(key, message)
        self._unreserve(binding.pod)
        forgotten = scheduler.cache.forget_pod(key)
        if forgotten is not None and not quiet:
            scheduler.wake(
                ClusterEvent(cluster_events.ASSIGNED_POD, cluster_events.DELETE, forgotten, None)
            )
        scheduler.handle_scheduling_failure(
            binding.queued, refused_by, reason, message, "", denied=denied
        )
        if refused_by and scheduler.queue.requeue_if_helped(key, binding.events, scheduler.now):
            scheduler.request_cycle(key)

    def abandon(self, key: str) -> None:
        """Abandon the binding of a pod that has been deleted."""
        binding = self.in_progress.pop(key, None)
        self.waiting.pop(key, None)
        if binding is not None:
            self._unreserve(binding.pod)
            for timer in (binding.timer, *binding.permits.values()):
                self.scheduler.cancel(timer)

    def _unreserve(self, pod: PodInfo) -> None:
        """Let the Reserve plugins undo what they did when the pod's node was chosen."""
        scheduler = self.scheduler
        for plugin, _ in scheduler.profiles[pod.scheduler_name].get_plugins("reserve"):
            if hasattr(plugin, "unreserve"):
                try:
                    scheduler.write(call_plugin(plugin, "unreserve", scheduler.handle, pod) or ())
                except PluginError as error:
                    warn_plugin_error(error)
