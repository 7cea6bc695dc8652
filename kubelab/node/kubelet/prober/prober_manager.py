"""The probe manager, which runs startup, readiness and liveness probes periodically.

A probe's schedule starts when the pod is first synced, before any container runs. Ticks are skipped
while there is no container and during the initial delay. A probe's result changes only after the
threshold number of consecutive successes or failures. A failed liveness or startup probe is
suspended until the container is replaced. If there is a startup probe, the other probes wait for it
to succeed.

An exec probe is a CRI call, and the others are requests from the node's IP address. A program on
the same node responds within the same event.

Upstream: pkg/kubelet/prober.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.objects import EMPTY, Obj, get
from kubelab.api.release import get_minor
from kubelab.network.payloads import GRPC_HEALTH, HttpRequest, RequestOutcome
from kubelab.node.kubelet.pod import container_actions, env
from kubelab.node.kubelet.prober import targets
from kubelab.node.kubelet.prober.results import ProbeResult, evaluate_probe
from kubelab.node.kubelet.prober.worker import Probe
from kubelab.node.runtime.cri.api import RUNNING, CallResult, ContainerStatus
from kubelab.node.runtime.cri.execution import EXEC_ERROR_PREFIX
from kubelab.node.runtime.process import Deferred, Forward, NoAnswer, Refuse
from kubelab.sim.kernel import SECOND, RoutineTimer
from kubelab.sim.records.reason_names import DecisionReason, Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

LIVENESS, READINESS, STARTUP = "liveness", "readiness", "startup"
KINDS = (STARTUP, LIVENESS, READINESS)
MAX_OUTPUT_LENGTH = 10 * 1024

# The Event reason and wording for each outcome other than success.
EVENT_TEXTS = {
    "failure": ("Unhealthy", "failed"),
    "unknown": ("Unhealthy", "errored and resulted in unknown state"),
    "warning": ("ProbeWarning", "warning"),
}

Key = tuple[str, str, str]


class Prober:
    """All probes of one kubelet, keyed by pod UID, container and probe type."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.probes: dict[Key, Probe] = {}
        self.by_pod: dict[str, list[Key]] = {}

    # Pods.

    def add(self, worker: PodWorker) -> None:
        """Register a pod's probes and start their schedules."""
        if worker.uid in self.by_pod:
            return
        keys = self.by_pod[worker.uid] = []
        pod = worker.pod
        sidecars = [
            item
            for item in container_actions.init_containers(pod)
            if container_actions.is_sidecar(item)
        ]
        for container in [*sidecars, *container_actions.get_regular_containers(pod)]:
            for kind in KINDS:
                spec = container.get(f"{kind}Probe")
                if spec:
                    key = (worker.uid, container["name"], kind)
                    self.probes[key] = Probe(spec, self.kubelet.now)
                    keys.append(key)
                    if record := worker.get_latest_containers().get(container["name"]):
                        # The container may have been running since before the kubelet started.
                        self._get_probe(worker.uid, record, kind)

    def end(self, uid: str) -> None:
        """Stop the liveness and startup probes of a terminating pod."""
        for key in self.by_pod.get(uid, ()):
            if key[2] != READINESS:
                self.kubelet.cancel(self.probes[key].timer)
                self.probes[key].timer = None
                self.probes[key].on_hold = True

    def remove(self, uid: str) -> None:
        """Remove all of a pod's probes."""
        for key in self.by_pod.pop(uid, ()):
            probe = self.probes.pop(key)
            self.kubelet.cancel(probe.timer)
            self.kubelet.cancel(probe.deadline)

    def release_exited(self, worker: PodWorker) -> None:
        """End the holds of the probes whose containers no longer run."""
        for _, name, kind in self.by_pod.get(worker.uid, ()):
            record = worker.get_latest_containers().get(name)
            if record is None or record.state != RUNNING:
                worker.release(f"{kind}/{name}")

    # Results for the pod's status.

    def is_started(self, uid: str, record: ContainerStatus) -> bool:
        """Check whether a container is running and its startup probe, if any, has succeeded."""
        if record.state != RUNNING:
            return False
        probe = self._get_probe(uid, record, STARTUP)
        return probe is None or probe.result is True

    def is_ready(self, uid: str, record: ContainerStatus) -> bool:
        """Check whether a started container's readiness probe, if any, has succeeded.

        The first call for a running container triggers the probe immediately and restarts its
        schedule.
        """
        probe = self._get_probe(uid, record, READINESS)
        self._get_probe(uid, record, LIVENESS)
        if probe is None:
            return True
        if probe.result is not True and not probe.triggered:
            probe.triggered = True
            probe.base_ns = self.kubelet.now
            self._schedule_probe((uid, record.name, READINESS), probe, 0)
        return probe.result is True

    def suspend_probes(self, uid: str, record: ContainerStatus) -> None:
        """Suspend a container's probes so that it stays not ready."""
        for kind in (STARTUP, READINESS):
            probe = self._get_probe(uid, record, kind)
            if probe is not None and probe.result is not True:
                probe.on_hold = probe.triggered = True
                self.kubelet.cancel(probe.timer)
                probe.timer = None

    def trust_imported_container(self, uid: str, record: ContainerStatus) -> None:
        """Trust an imported ready container: a probe that fails on its first run is suspended."""
        for kind in (LIVENESS, READINESS):
            if (probe := self._get_probe(uid, record, kind)) is not None:
                probe.trusted = True

    def get_failed_probe_kind(self, uid: str, record: ContainerStatus) -> str:
        """Return `liveness` or `startup` if that probe has failed, or an empty string."""
        if record.state == RUNNING:
            for kind in (STARTUP, LIVENESS):
                probe = self._get_probe(uid, record, kind)
                if probe is not None and probe.on_hold and probe.result is False:
                    return kind
        return ""

    def _get_probe(self, uid: str, record: ContainerStatus, kind: str) -> Probe | None:
        """Return a container's probe, resetting it if the container is new."""
        key = (uid, record.name, kind)
        probe = self.probes.get(key)
        if probe is None:
            return None
        if probe.container_id != record.id and record.state == RUNNING:
            reported = self._get_reported_state(uid, record)
            initial = {LIVENESS: True, READINESS: reported[0], STARTUP: reported[1] or None}[kind]
            probe.reset(record.id, initial)
            probe.awaited = kind != LIVENESS or _is_first_result_due_soon(probe, record)
            self.kubelet.cancel(probe.timer)
            probe.timer = None
            # `is_ready` starts a readiness probe, unless the container is ready already.
            if kind != READINESS or initial:
                self._schedule_next(key, probe, record)
        return probe

    def _get_reported_state(self, uid: str, record: ContainerStatus) -> tuple[bool, bool]:
        """Return whether the pod's status already shows this container as ready and as started.

        This is the case after a kubelet restart, when a container stays ready until a probe fails.
        """
        worker = self.kubelet.workers.get(uid)
        status = worker.writer.status if worker is not None else EMPTY
        for field in ("containerStatuses", "initContainerStatuses"):
            for row in get(status, field, default=()):
                if row.get("containerID", "").endswith(record.id):
                    return bool(row.get("ready")), bool(row.get("started"))
        return False, False

    # Running probes.

    def _schedule_next(self, key: Key, probe: Probe, record: ContainerStatus) -> None:
        """Schedule the next tick that falls after the initial delay."""
        now = self.kubelet.now
        earliest = max(now + 1, _get_initial_delay_end_ns(probe, record))
        ticks = -(-(earliest - probe.base_ns) // probe.period_ns)
        self._schedule_probe(key, probe, probe.base_ns + ticks * probe.period_ns - now)

    def _schedule_probe(self, key: Key, probe: Probe, wait_ns: int) -> None:
        self.kubelet.cancel(probe.timer)
        failed = probe.asked and probe.last == "failure"
        decided = probe.result is True and not failed
        if key[2] == LIVENESS and not probe.asked:
            decided = not probe.awaited
        if key[2] == READINESS and failed and probe.run >= probe.get_threshold("failure"):
            decided = True
        # The other probes wait for the startup probe, so they get no further than it does.
        startup = self.probes.get((*key[:2], STARTUP))
        if probe.obstacle or (startup and startup.obstacle):
            decided = True
        probe.timer = self.kubelet.after(wait_ns / SECOND, "probe", *key, background=decided)
        self._update_hold(key, probe, 0 if decided else self.kubelet.now + wait_ns)

    def _update_hold(self, key: Key, probe: Probe, due_ns: int) -> None:
        """Record what a probe holds up. `due_ns` is its next tick, or 0 if that is only routine."""
        uid, name, kind = key
        worker, slot = self.kubelet.workers.get(uid), f"{kind}/{name}"
        has_failed = probe.asked and probe.last == "failure"
        if worker is None:
            return
        if worker.ending.begun or not (due_ns or has_failed or probe.obstacle):
            worker.release(slot)
            return
        values: dict[str, object] = {"container": name, "probe": kind}
        record = worker.get_latest_containers().get(name)
        if probe.obstacle:
            reason, values["message"] = Reason.PROBE_ERROR, probe.obstacle
        elif has_failed and probe.result is True:
            threshold = probe.get_threshold("failure")
            due_ns += max(threshold - probe.run - 1, 0) * probe.period_ns
            reason = Reason.FAILURE_THRESHOLD
            values |= {"message": probe.output, "threshold": threshold}
        elif has_failed:
            reason, values["message"] = Reason.PROBE_FAILS, probe.output
        elif probe.asked and probe.result is not True and probe.get_threshold("success") > 1:
            reason, values["threshold"] = Reason.SUCCESS_THRESHOLD, probe.get_threshold("success")
            due_ns += max(probe.get_threshold("success") - probe.run - 1, 0) * probe.period_ns
        elif record and self.kubelet.now < _get_initial_delay_end_ns(probe, record):
            reason, values["seconds"] = Reason.PROBE_DELAY, probe.spec["initialDelaySeconds"]
        else:
            reason, values["seconds"] = Reason.NEXT_PROBE, probe.period_ns // SECOND
        if kind == LIVENESS and reason == Reason.PROBE_DELAY:
            reason = Reason.LIVENESS_DELAY
        worker.hold(reason, slot, until_ns=due_ns, **values)

    def run_probe(self, key: Key) -> None:
        """Run a probe if its container is running and ready to be probed."""
        probe = self.probes.get(key)
        uid, name, kind = key
        worker = self.kubelet.workers.get(uid)
        if probe is None or worker is None:
            return
        probe.timer = None
        record = worker.get_latest_containers().get(name)
        if record is None or record.state != RUNNING or probe.on_hold:
            worker.release(f"{kind}/{name}")
            return
        self._get_probe(uid, record, kind)
        startup = self.probes.get((uid, name, STARTUP))
        waits = kind != STARTUP and startup is not None and startup.result is not True
        self.kubelet.note(pod=worker.key, container=name, probe=kind)
        if waits or self.kubelet.now < _get_initial_delay_end_ns(probe, record):
            self.kubelet.note(skipped="startup" if waits else "initial delay")
            self._schedule_next(key, probe, record)
            return
        if not probe.in_flight:
            self._run_probe(key, probe, worker, record)
        if not probe.in_flight:
            self._reschedule(key, probe, worker)

    def _reschedule(self, key: Key, probe: Probe, worker: PodWorker) -> None:
        """Schedule the next tick, unless the probe is suspended or its container has stopped."""
        record = worker.get_latest_containers().get(key[1])
        running = record is not None and record.state == RUNNING
        if running and record is not None and probe.timer is None and not probe.on_hold:
            self._schedule_next(key, probe, record)

    def _run_probe(
        self, key: Key, probe: Probe, worker: PodWorker, record: ContainerStatus
    ) -> None:
        spec = probe.spec
        timeout = float(spec.get("timeoutSeconds") or 1)
        probe.number += 1
        probe.awaited_cpu = None
        container = self._find_container(key)
        if "exec" in spec:
            command = env.expand_probe_command(spec, container)
            self.kubelet.note(command=self.kubelet.runtime.mask(record.id, " ".join(command))[:120])
            self._start_timeout(key, probe, timeout)
            self.kubelet.cri(
                worker,
                "on_exec_probe_result",
                "exec_sync",
                record.id,
                command,
                timeout,
                context=(*key, probe.number),
            )
            return
        try:
            target = targets.resolve_target(spec, worker.ip, container)
        except targets.InvalidPortError as error:
            obstacle = f"container {record.name} has no port named {error.port}"
            self._record_result(key, probe, ProbeResult("unknown", str(error), obstacle))
            return
        except targets.NoSuchHostError as error:
            self._record_result(key, probe, ProbeResult("failure", str(error)))
            return
        self.kubelet.note(target=f"{target.host_port}{target.path}")
        probe.expires_ns = self.kubelet.now + round(timeout * SECOND)
        self._send_request(key, probe, target)

    def _find_container(self, key: Key) -> Obj:
        entry = container_actions.find_container(self.kubelet.workers[key[0]].pod, key[1])
        return entry[0] if entry else EMPTY

    def _send_request(self, key: Key, probe: Probe, target: targets.ProbeTarget) -> None:
        """Send a probe request from the node. A program on this node responds immediately."""
        probe.target, payload = target, _build_payload(probe.spec, target, self.kubelet.version)
        timeout = max(probe.expires_ns - self.kubelet.now, 1) / SECOND
        kubelet, host, port = self.kubelet, target.host, target.port
        kernel, runtime = kubelet.kernel, kubelet.runtime
        own = host in kernel.pods or kernel.is_own(host)
        listener = kernel.find_listener(host, "TCP", port) if own else None
        reply: Any = None
        if own and listener is None:
            reply = Refuse
        elif listener is not None and listener.owner == runtime.name:
            reply = "" if runtime.accepts(listener.token, kubelet.address) else Refuse
            if payload is not None and runtime.queue_wait(listener.token) > timeout:
                # The probe waits for the CPU behind the container's other requests.
                kubelet.note(queue_seconds=round(runtime.queue_wait(listener.token), 3))
                reply, probe.awaited_cpu = NoAnswer, runtime.get_cpu_share(listener.token)
            elif payload is not None:
                reply = runtime.serve(listener.token, payload, (kubelet.address, 0))
        if reply is NoAnswer:
            self._start_timeout(key, probe, timeout)
        elif reply is Refuse:
            self._evaluate(key, probe, target, RequestOutcome(False, None, "refused"))
        elif reply is None or reply is Deferred or isinstance(reply, Forward):
            probe.in_flight = True
            token = ("probe", *key, probe.number)
            kernel.open(kubelet.address, host, port, "TCP", payload, kubelet.name, token, timeout)
        else:
            self._evaluate(key, probe, target, RequestOutcome(True, reply))

    def routine(self, key: Key) -> RoutineTimer | None:
        """Describe a passing probe as a skippable routine, as long as its target is steady."""
        probe, worker = self.probes.get(key), self.kubelet.workers.get(key[0])
        if probe is None or worker is None or "exec" in probe.spec:
            return None
        if probe.in_flight or not (probe.result and probe.asked) or probe.last != "success":
            return None
        target = targets.resolve_target(probe.spec, worker.ip, self._find_container(key))
        if probe.target is not None and probe.target.port != target.port:
            # A redirect has led to another server, which may not be steady.
            return None
        listener = self.kubelet.kernel.find_listener(target.host, "TCP", target.port)
        runtime = self.kubelet.runtime
        # Other listeners are cluster components, which change only through their own events.
        if listener is None or (
            listener.owner == runtime.name and not runtime.is_steady(listener.token)
        ):
            return None
        return RoutineTimer(probe.period_ns)

    def _start_timeout(self, key: Key, probe: Probe, timeout: float) -> None:
        """Mark a probe as in flight and start its timeout."""
        probe.in_flight = True
        probe.deadline = self.kubelet.after(timeout, "probe_timeout", *key, probe.number)

    def on_timeout(self, key: Key, number: int) -> None:
        """Fail a probe that has timed out."""
        probe = self.probes.get(key)
        self.kubelet.note(container=key[1], probe=key[2])
        if probe is not None and probe.in_flight and probe.number == number:
            probe.deadline = None
            if "exec" in probe.spec:
                command = " ".join(env.expand_probe_command(probe.spec, self._find_container(key)))
                seconds = int(probe.spec.get("timeoutSeconds") or 1)
                text = f'command timed out: "{command}" timed out after {seconds}s'
                self._record_result(key, probe, ProbeResult("failure", text))
            else:
                self.finish_request(key, probe, RequestOutcome(False, None, "on_timeout"))

    def on_network_result(self, token: tuple[Any, ...], outcome: RequestOutcome) -> None:
        """Handle the result of a probe's network request."""
        _, uid, name, kind, number = token
        probe = self.probes.get((uid, name, kind))
        if probe is not None and probe.in_flight and probe.number == number:
            self.finish_request((uid, name, kind), probe, outcome)

    def on_exec_result(self, key: Key, number: int, answer: CallResult) -> None:
        """Handle the result of an exec probe."""
        probe = self.probes.get(key)
        if probe is None or not probe.in_flight or probe.number != number:
            return
        # The runtime's other errors, such as that of a container that has just exited, pass.
        obstacle = answer.error.partition(EXEC_ERROR_PREFIX)[2].removesuffix(": unknown")
        result = ProbeResult("unknown", answer.error, obstacle)
        if answer.ok:
            code, output = answer.value[:2]
            result = ProbeResult(
                "failure" if code else "success", output[:MAX_OUTPUT_LENGTH].strip()
            )
        self._record_result(key, probe, result)

    def finish_request(self, key: Key, probe: Probe, outcome: RequestOutcome) -> None:
        """Evaluate a response that arrived asynchronously, or a timeout."""
        assert probe.target is not None
        self._evaluate(key, probe, probe.target, outcome)

    def _evaluate(
        self, key: Key, probe: Probe, target: targets.ProbeTarget, outcome: RequestOutcome
    ) -> None:
        """Evaluate and record the result of a network probe, or follow its redirect."""
        result = evaluate_probe(probe.spec, target, outcome)
        if isinstance(result, ProbeResult):
            self._record_result(key, probe, result)
        else:
            self.kubelet.note(redirected=self.kubelet.workers[key[0]].mask(key[1], result.url))
            self._send_request(key, probe, result)

    def _record_result(self, key: Key, probe: Probe, result: ProbeResult) -> None:
        """Record a probe's result and, if it was asynchronous, schedule the next tick."""
        waited, probe.in_flight = probe.in_flight, False
        self.kubelet.cancel(probe.deadline)
        probe.deadline = None
        worker = self.kubelet.workers.get(key[0])
        if worker is None:
            return
        self._count_result(key, probe, worker, result)
        if waited and key in self.probes:
            self._reschedule(key, probe, worker)

    def _count_result(self, key: Key, probe: Probe, worker: PodWorker, result: ProbeResult) -> None:
        """Count a result toward its threshold, and notify the worker if the probe's state
        changes.
        """
        kubelet, (_, name, kind) = self.kubelet, key
        trusted, probe.trusted = probe.trusted, False
        if trusted and result.outcome != "success":
            probe.on_hold, result = True, ProbeResult("success", "")
        kubelet.note(pod=worker.key, container=name, probe=kind, outcome=result.outcome)
        if result.outcome in EVENT_TEXTS:
            entry = container_actions.find_container(worker.pod, name)
            reason, text = EVENT_TEXTS[result.outcome]
            message = f"{kind.capitalize()} probe {text}: {result.output}"
            worker.record_event("Warning", reason, message, entry[1] if entry else "")
        probe.obstacle = worker.mask(name, result.obstacle)
        if result.outcome == "unknown":
            return
        threshold = probe.count("failure" if result.outcome == "failure" else "success")
        probe.message = worker.mask(name, result.output)
        if result.outcome == "failure":
            probe.failed_for_cpu = probe.awaited_cpu
        kubelet.note(in_a_row=probe.run, threshold=threshold)
        if probe.run < threshold:
            return
        success = probe.last == "success"
        changed = probe.result is not success
        probe.result = success
        if kind == STARTUP or (kind == LIVENESS and not success):
            probe.on_hold, probe.run = True, 0
            kubelet.cancel(probe.timer)
            probe.timer = None
            worker.release(f"{kind}/{name}")
        if changed:
            kubelet.promote()
            kubelet.note(changed=True)
            if success and kind != LIVENESS:
                worker.writer.next_decision = worker.decide(
                    DecisionReason.PASS_PROBE, container=name, probe=kind
                )
            elif kind == READINESS:
                worker.writer.next_decision = worker.decide(
                    "fail-readiness-probe", container=name, count=probe.run, output=probe.output
                )
            self._notify_worker(worker, kind)

    def _notify_worker(self, worker: PodWorker, kind: str) -> None:
        if kind == READINESS:
            if not worker.settled or worker.ending.begun:
                worker.report_status()
        else:
            worker.report_status()
            worker.sync()


def _get_initial_delay_end_ns(probe: Probe, record: ContainerStatus) -> int:
    """Return when the initial delay ends, counted from the start time truncated to a second."""
    delay = int(probe.spec.get("initialDelaySeconds") or 0)
    return (record.started_ns // SECOND + delay) * SECOND


def _build_payload(
    spec: Obj, target: targets.ProbeTarget, version: str
) -> HttpRequest | str | None:
    if "httpGet" not in spec:
        return GRPC_HEALTH if "grpc" in spec else None
    headers = [
        (header["name"], header["value"])
        for header in get(spec, "httpGet", "httpHeaders", default=())
        if not (target.has_new_host and header["name"].lower() == "host")
    ]
    tls = target.scheme == "https"
    own = ("User-Agent", f"kube-probe/1.{get_minor(version)}"), ("Accept", "*/*")
    return HttpRequest("GET", target.host, target.path, (*own, *headers), tls=tls)


def _is_first_result_due_soon(probe: Probe, record: ContainerStatus) -> bool:
    """Check whether the first liveness result is due soon for a container's first run."""
    return record.attempt == 0 and int(probe.spec.get("initialDelaySeconds") or 0) < 30
