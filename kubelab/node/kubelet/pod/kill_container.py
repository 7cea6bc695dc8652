"""Stop a container: record an Event, run its preStop hook, and send SIGTERM and then SIGKILL.

Time spent in the hook counts against the grace period, but the container always gets at least 2
seconds. A hook that overruns is abandoned. A hook that fails is reported, and the container is
stopped anyway. When a whole pod terminates, a sidecar's hook runs along with the others, but its
signal is delayed until its turn or the end of the grace period.

Upstream: killContainer in pkg/kubelet/kuberuntime/kuberuntime_container.go, and
kuberuntime_termination_order.go.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.objects import Obj, get
from kubelab.node.kubelet.pod import container_actions, lifecycle_hooks
from kubelab.node.runtime.cri.api import (
    DEADLINE_EXCEEDED,
    EXITED,
    UNAVAILABLE,
    CallResult,
    ContainerStatus,
)
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import DecisionReason, Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

MIN_GRACE_PERIOD_NS = 2 * SECOND
RETRY_SECONDS = 10.0
# What a container's stop signal can be waiting for.
HOOK, TURN = "hook", "turn"


class PendingStop(NamedTuple):
    """A container that is being stopped, with its deadline and completion callback."""

    container_id: str
    name: str
    due_ns: int
    reply: str
    # HOOK or TURN, with a timer for the deadline. It is empty once the signal has been sent.
    waits: str = ""
    timer: int | None = None
    # How the preStop hook has ended, as the reason for the signal. At first, it has not.
    hook_reason: str = DecisionReason.SIGNAL_DURING_HOOK


class Kill(NamedTuple):
    """A container that was killed because of a probe or its postStart hook."""

    container_id: str
    killed_by: str
    message: str


class ContainerKiller:
    """Stops the containers of one pod."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.stops: dict[str, PendingStop] = {}
        # Whether a FailedKillPod Event has been recorded for the current attempt.
        self.told = False
        # The decision to kill a container, which the report of its exit carries.
        self.decision: Obj | None = None
        # By container name, until a later instance exits for another reason.
        self.kills: dict[str, Kill] = {}

    def get_grace_period_seconds(self) -> int:
        """Return the pod's termination grace period in seconds."""
        worker = self.worker
        seconds = get(worker.pod, "spec", "terminationGracePeriodSeconds", default=30)
        return int(seconds)

    def decide_to_kill(self, action: container_actions.ContainerAction) -> Obj | None:
        """Record why a container is killed."""
        worker, name, cause = self.worker, action.name, action.cause
        if cause in ("definition", "resize"):
            reason = "kill-resized-container" if cause == "resize" else "kill-changed-container"
            return worker.decide(reason, container=name)
        probe = worker.kubelet.prober.probes[worker.uid, name, cause]
        count, output = probe.get_threshold("failure"), probe.output
        self.record_kill(worker.get_latest_containers()[name], cause, output)
        return worker.decide(
            "kill-unhealthy-container", container=name, probe=cause, count=count, output=output
        )

    def record_kill(self, record: ContainerStatus, killed_by: str, message: str) -> None:
        """Record what ends a container, because its exit code will not tell."""
        name = record.name
        # The restart count of a container whose predecessor was killed too.
        repeats = record.attempt if name in self.kills else 0
        self.kills[name] = Kill(record.id, killed_by, self.worker.mask(name, message))
        values = self.get_kill_values(name)
        self.worker.hold(Reason.KILLED, f"kill/{name}", container=name, repeats=repeats, **values)

    def get_kill_values(self, name: str) -> dict[str, str]:
        """Return the values with which a hold says what killed a container, if anything did."""
        kill = self.kills.get(name)
        return {"killed_by": kill.killed_by, "message": kill.message} if kill else {}

    def forget_earlier_kills(self) -> None:
        """Forget the kill of each container that has since exited for another reason."""
        for name, kill in list(self.kills.items()):
            latest = self.worker.get_latest_containers().get(name)
            if latest and latest.state == EXITED and latest.id != kill.container_id:
                del self.kills[name]
                self.worker.release(f"kill/{name}")

    def kill_for_restart(self, action: container_actions.ContainerAction) -> None:
        """Kill a container that must be restarted, and then continue the sync."""
        worker = self.worker
        record = worker.get_latest_containers()[action.name]
        entry = container_actions.find_container(worker.pod, action.name)
        seconds = self.get_grace_period_seconds()
        if entry is not None and action.cause in ("liveness", "startup"):
            probe = entry[0].get(f"{action.cause}Probe") or {}
            seconds = int(probe.get("terminationGracePeriodSeconds") or seconds)
        # The same sync restarts the container, so only an earlier exit counts toward its backoff.
        reply = (
            "stopping.on_killed_for_replacement"
            if action.cause == "definition"
            else "stopping.on_killed"
        )
        self.decision = self.decide_to_kill(action)
        self.begin(record, action.why, seconds, reply)

    def on_killed_for_replacement(self, name: str) -> None:
        """Start the replacement for a container whose definition changed."""
        self.worker.record_progress()
        self.worker.restarting.begin(name)

    def on_killed(self, *_: Any) -> None:
        """Continue the sync after a container has been killed."""
        worker = self.worker
        worker.record_progress()
        if container_actions.is_finished(worker.collect_state()):
            worker.report_status()
            worker.terminate("its containers have exited")
            return
        worker.advance()

    def begin(self, record: ContainerStatus, why: str, grace_seconds: int, reply: str) -> None:
        """Stop a container, and call the worker's `reply()` when it has exited."""
        self.record_killing_event(record, why)
        self.run_hook_and_signal(record, grace_seconds, reply)

    def record_killing_event(self, record: ContainerStatus, why: str) -> None:
        """Record the Killing Event."""
        entry = container_actions.find_container(self.worker.pod, record.name)
        self.worker.record_event("Normal", "Killing", why, entry[1] if entry else "")

    def run_hook_and_signal(self, record: ContainerStatus, grace_seconds: int, reply: str) -> None:
        """Run the preStop hook, if there is one and time allows, and then send the signal."""
        worker = self.worker
        now = worker.kubelet.now
        due = now + grace_seconds * SECOND
        entry = container_actions.find_container(worker.pod, record.name)
        hook = get(entry[0], "lifecycle", "preStop") if entry else None
        saved_due = worker.kubelet.saved_stops.pop(record.id, None)
        if saved_due is not None and now < saved_due + MIN_GRACE_PERIOD_NS:
            # This stop began before the cluster was saved, and its hook has run.
            due, hook = min(due, saved_due), None
        self.stops[record.id] = PendingStop(record.id, record.name, due, reply)
        if hook is None or entry is None or grace_seconds <= 0:
            self._signal_if_ready(record.id)
        else:
            self.stops[record.id] = self.stops[record.id]._replace(waits=HOOK)
            lifecycle_hooks.run_hook(
                worker, hook, entry[0], record, "stopping.on_pre_stop_done", (record.id,)
            )
        self._set_deadline(record.id)

    def _set_deadline(self, container_id: str) -> None:
        """Set a timer that sends a delayed signal when the grace period ends."""
        worker, stop = self.worker, self.stops.get(container_id)
        if stop is not None and stop.waits:
            kubelet = worker.kubelet
            kubelet.cancel(stop.timer)
            seconds = (stop.due_ns - kubelet.now) / SECOND
            timer = kubelet.after(
                seconds, "worker_retry", worker.uid, "stopping.signal_due_containers"
            )
            self.stops[container_id] = stop._replace(timer=timer)

    def on_pre_stop_done(self, answer: CallResult, container_id: str) -> None:
        """Handle the completion of the preStop hook."""
        stop = self.stops.get(container_id)
        if stop is None or stop.waits != HOOK:
            return
        is_success = lifecycle_hooks.is_success(answer)
        reason = (
            DecisionReason.SIGNAL_AFTER_HOOK
            if is_success
            else DecisionReason.SIGNAL_AFTER_FAILED_HOOK
        )
        self.stops[container_id] = stop._replace(hook_reason=reason)
        if not is_success:
            entry = container_actions.find_container(self.worker.pod, stop.name)
            text = "PreStopHook failed"
            self.worker.record_event(
                "Warning", "FailedPreStopHook", text, entry[1] if entry else ""
            )
        self._signal_if_ready(container_id)

    def _signal_if_ready(self, container_id: str) -> None:
        """Send the stop signal, unless other containers must exit first."""
        stop = self.stops[container_id]
        self.worker.release(f"hook/{stop.name}")
        if stop.due_ns > self.worker.kubelet.now and self.worker.ending.must_wait(stop.name):
            self.stops[container_id] = stop._replace(waits=TURN)
        else:
            if stop.waits == HOOK:
                self.worker.decide(stop.hook_reason, container=stop.name)
            self._send_signal(container_id)

    def signal_due_containers(self) -> None:
        """Signal the containers whose turn has come or whose grace period has ended."""
        for stop in list(self.stops.values()):
            if stop.waits == TURN or (stop.waits and stop.due_ns <= self.worker.kubelet.now):
                self._signal_if_ready(stop.container_id)

    def _send_signal(self, container_id: str) -> None:
        """Call StopContainer with the remaining grace period."""
        worker, stop = self.worker, self.stops[container_id]
        worker.kubelet.cancel(stop.timer)
        self.stops[container_id] = stop._replace(waits="", timer=None)
        rest = max(stop.due_ns - worker.kubelet.now, MIN_GRACE_PERIOD_NS)
        worker.kubelet.note(container=stop.name, grace_seconds=rest / SECOND)
        worker.kubelet.cri(
            worker,
            "stopping.on_container_stopped",
            "stop_container",
            container_id,
            rest / SECOND,
            context=(container_id,),
        )

    def retry(self) -> None:
        """Retry the containers that could not be stopped."""
        self.told = False
        for container_id, stop in list(self.stops.items()):
            if not stop.waits:
                self._send_signal(container_id)

    def shorten_grace_period(self, grace_seconds: int) -> None:
        """Shorten the grace period after another deletion request."""
        due = self.worker.kubelet.now + grace_seconds * SECOND
        for stop in list(self.stops.values()):
            if due < stop.due_ns:
                self.stops[stop.container_id] = stop._replace(due_ns=due)
                if stop.waits:
                    self._set_deadline(stop.container_id)
                else:
                    self._send_signal(stop.container_id)

    def _report_failure(self, error: str) -> None:
        """Record a single Event for all containers that could not be stopped, and schedule a retry.

        No retry is needed if the runtime is stopped, because all pods are synced when it returns.
        """
        if self.told:
            return
        self.told = True
        worker, quoted = self.worker, json.dumps(error)
        problems = [
            f'failed to "KillContainer" for "{stop.name}" with KillContainerError: {quoted}'
            for stop in self.stops.values()
            if not stop.waits
        ]
        if worker.ending.begun:
            problems.append(
                f'failed to "KillPodSandbox" for "{worker.uid}" with KillPodSandboxError: {quoted}'
            )
        text = problems[0] if len(problems) == 1 else f"[{', '.join(problems)}]"
        worker.record_event("Warning", "FailedKillPod", f"error killing pod: {text}")
        if not worker.kubelet.runtime.stopped:
            reply = "stopping.retry"
            worker.kubelet.after(RETRY_SECONDS, "worker_retry", worker.uid, reply, background=True)

    def on_container_stopped(self, answer: CallResult, container_id: str) -> None:
        """Handle the result of StopContainer."""
        stop = self.stops.get(container_id)
        if stop is not None and answer.error.startswith((UNAVAILABLE, DEADLINE_EXCEEDED)):
            self._report_failure(answer.error)
            return
        self.stops.pop(container_id, None)
        if stop is not None:
            self.worker.writer.next_decision, self.decision = self.decision, None
            self.worker.resolve_callback(stop.reply)(stop.name)
