"""The base class for a kubelet, and the pod worker that calls it.

The student decides when a pod's regular containers start and stop, what their probe results mean,
and which phase to report. The built-in kubelet's code does the rest: node registration and
heartbeats, admission, volumes, sandboxes, image pulls, init containers, startup probes, graceful
deletion, logs and exec.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.helpers.podstatus import TERMINAL_PHASES
from kubelab.api.objects import Obj, freeze, name_of, with_
from kubelab.learn.diy.hosting import FAILED, Host, Program
from kubelab.learn.diy.objects import Manifest, describe_value, unwrap_enum
from kubelab.node.kubelet import kubelet as built_in
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.kubelet.pod.pod_worker import PodWorker
from kubelab.node.kubelet.prober.prober_manager import STARTUP, Key, Prober
from kubelab.node.kubelet.prober.results import ProbeResult
from kubelab.node.kubelet.prober.worker import Probe
from kubelab.node.kubelet.status.pod_status import generate_pod_status
from kubelab.node.runtime.cri.api import EXITED, RUNNING, ContainerStatus
from kubelab.sim.kernel import SECOND
from kubelab.sim.user_code.guard import get_host

PHASES = ("Pending", "Running", *TERMINAL_PHASES)
# How often a pod is synced if nothing happens, and how soon after a container starts or stops.
RESYNC_SECONDS, FOLLOW_UP_NS = 1.0, SECOND // 10


class Kubelet(Program):
    """The base class for your kubelet. Define `sync_pod`, and later `on_probe`.

    Each node runs its own instance. A container is described by a dictionary with these keys:

    - `name`, and `spec`, which is its entry in the pod's `spec.containers`.
    - `state`: `waiting` if it has never run, otherwise `running` or `exited`.
    - `id`: The runtime's ID, which changes with every restart. It is None while waiting.
    - `restartCount`: How often it has been restarted.
    - `exitCode` and `finishedAt` (comparable with `self.now`): None unless it has exited.
    """

    def sync_pod(self, pod: Manifest, containers: list[Manifest]) -> Manifest:
        """Start or stop a pod's containers, and return its status.

        This is called every second, and also after a container exits or is probed.

        Args:
            pod: The pod, including the status that was last reported for it.
            containers: The current state of its containers, according to the runtime.

        Returns:
            A dictionary with `phase` (`Pending`, `Running`, `Succeeded` or `Failed`) and `ready`,
            a list of the names of the ready containers. The last two phases are final. A container
            that has exited is not ready.
        """
        raise NotImplementedError

    def on_probe(self, pod: Manifest, container: Manifest, kind: str, success: bool) -> None:
        """Receive the result of one probe. The probes are run for you, on their schedule.

        Args:
            pod: The pod.
            container: The container that was probed.
            kind: `readinessProbe` or `livenessProbe`, which is also a key of `container["spec"]`.
            success: Whether this attempt succeeded.
        """

    def start_container(self, container: Manifest) -> None:
        """Pull the image if necessary, and start a container after `sync_pod` returns.

        Args:
            container: A container that is not running.

        Raises:
            RuntimeError: The container is running, or the call did not come from `sync_pod`.
        """
        get_host().queue_request("starts", container)

    def stop_container(self, container: Manifest) -> None:
        """Send SIGTERM to a container, and SIGKILL when the pod's grace period ends.

        Args:
            container: A container. Nothing happens unless it is running.

        Raises:
            RuntimeError: The call did not come from `sync_pod`.
        """
        get_host().queue_request("stops", container)


class Verdict(NamedTuple):
    """The status that `sync_pod` returned."""

    phase: str
    ready: tuple[str, ...]


class HostedWorker(PodWorker):
    """A pod worker that leaves the regular containers to the student's class."""

    kubelet: KubeletHost
    last_verdict: Verdict | None = None
    # Whether `sync_pod` has been called in this pass, and its requests that are still to be done.
    has_asked = False
    requests: tuple[tuple[str, str], ...] = ()
    # The inputs of the last status, to avoid rebuilding it every second.
    reported: object = None

    def describe_containers(self) -> list[Obj]:
        """Return the regular containers in the form that the student's class receives."""
        records, epoch = self.get_latest_containers(), self.kubelet.world.epoch
        containers = []
        for spec in container_actions.get_regular_containers(self.pod):
            record = records.get(spec["name"])
            started = record if record is not None and record.state in (RUNNING, EXITED) else None
            exited = started if started is not None and started.state == EXITED else None
            fields = {
                "name": spec["name"],
                "spec": spec,
                "state": started.state if started else "waiting",
                "id": started.id if started else None,
                "restartCount": record.attempt if record else 0,
                "exitCode": exited.exit_code if exited else None,
                "finishedAt": (exited.finished_ns - epoch) / SECOND if exited else None,
            }
            containers.append(Obj(fields))
        return containers

    def collect_state(self) -> container_actions.PodState:
        """Hide the regular containers that are not running, so that the base class starts none."""
        state = super().collect_state()
        idle = [item["name"] for item in self.describe_containers() if item["state"] != RUNNING]
        return state._replace(skipped={**state.skipped, **dict.fromkeys(idle)})

    def is_finished(self) -> bool:
        # Until the regular containers start, only a failed init container can end the pod.
        return not self.has_started_containers() and super().is_finished() and not self.last_verdict

    def begin_pass(self) -> None:
        self.has_asked, self.requests = False, ()
        super().begin_pass()

    def _is_initialized(self) -> bool:
        sandbox = self.sandbox
        is_prepared = self.mounting.done and self.preparing.done and not self.adopting.due
        if sandbox is None or not sandbox.ready or not is_prepared:
            return False
        if not container_actions.init_containers(self.pod) or self.has_started_containers():
            return True
        action = container_actions.next_action(super().collect_state())
        regular = [spec["name"] for spec in container_actions.get_regular_containers(self.pod)]
        return action is not None and action.name in regular

    def advance(self) -> None:
        if not self.has_asked and self._is_initialized():
            self.has_asked = True
            self.kubelet.prober.add(self)
            self._call_sync_pod()
            if self.last_verdict is not None and self.last_verdict.phase in TERMINAL_PHASES:
                self.terminate(f"its phase is {self.last_verdict.phase}")
                return
        if not self.requests:
            super().advance()
            return
        (verb, name), self.requests = self.requests[0], self.requests[1:]
        if verb == "starts":
            self.starting.begin(name)
        else:
            record, seconds = (
                self.get_latest_containers()[name],
                self.stopping.get_grace_period_seconds(),
            )
            self.stopping.begin(record, f"Stopping container {name}", seconds, "on_stopped")

    def _call_sync_pod(self) -> None:
        kubelet, containers = self.kubelet, self.describe_containers()
        kubelet.requests = {}
        kubelet.containers = {container["name"]: container for container in containers}
        verdict = kubelet.call_program("sync_pod", self.pod, containers, convert=self._convert)
        kubelet.containers = {}
        if verdict is FAILED:
            return
        self.requests = tuple((verb, name) for name, verb in kubelet.requests.items())
        self._note_decision(verdict, containers)
        self.last_verdict = verdict
        for container in self.describe_containers():
            name = container["name"]
            if container["state"] == EXITED and name not in kubelet.requests:
                # The status shows this only for a container that its policy would restart.
                message = f"{kubelet.program.__name__} has not restarted container {name} yet"
                self.waiting[name] = ("CrashLoopBackOff", message)
        self.report_status()

    def _note_decision(self, verdict: Verdict, containers: list[Obj]) -> None:
        """Record what `sync_pod` decided, for the narration and for the tester."""
        kubelet, pod = self.kubelet, name_of(self.pod)
        is_new = verdict != self.last_verdict
        if self.requests or is_new:
            act = _describe_decision(pod, self.requests, verdict if is_new else None)
            kubelet.note(pod=self.key, act=act, verdict=verdict.phase)
        exited = [item["name"] for item in containers if item["state"] == EXITED]
        # The pod's status never shows these as ready, so the tester could not find them there.
        exited_but_ready = [name for name in exited if name in verdict.ready]
        if self.requests or is_new or exited_but_ready:
            decision = {
                "pod": pod,
                "phase": verdict.phase,
                "stopped": [name for verb, name in self.requests if verb == "stops"],
                "exited_but_ready": exited_but_ready,
            }
            # One event can sync several pods, such as the first list after a restart.
            earlier = kubelet.world.detail.get("pod_decisions", ())
            kubelet.note(pod_decisions=[*earlier, decision])

    def _convert(self, result: object) -> Verdict:
        if not isinstance(result, dict) or not result.keys() <= {"phase", "ready"}:
            raise TypeError(
                "must return a dictionary with the keys phase and ready, got "
                f"{describe_value(result)}"
            )
        phase, ready = result.get("phase"), result.get("ready", ())
        if phase not in PHASES:
            raise ValueError(f"returned the phase {phase!r}; expected one of {', '.join(PHASES)}")
        names = [spec["name"] for spec in container_actions.get_regular_containers(self.pod)]
        if not isinstance(ready, (list, tuple, set)):
            raise TypeError(f"must set ready to a list of names, got {describe_value(ready)}")
        for name in ready:
            if name not in names:
                raise ValueError(f"must list container names in ready, got {describe_value(name)}")
        return Verdict(unwrap_enum(phase), tuple(name for name in names if name in ready))

    def mark_started(self, name: str) -> None:
        super().mark_started(name)
        self.retry(FOLLOW_UP_NS)
        if self.last_verdict is not None:
            # The last verdict was about the previous container with this name.
            ready = tuple(other for other in self.last_verdict.ready if other != name)
            self.last_verdict = self.last_verdict._replace(ready=ready)

    def on_stopped(self, name: str) -> None:
        """Continue the pass after a container has stopped."""
        self.record_progress()
        self.retry(FOLLOW_UP_NS)
        self.advance()

    def end_pass(self) -> None:
        super().end_pass()
        if not self.busy and not self.ending.begun and self.timer is None:
            self.timer = self.kubelet.after(
                RESYNC_SECONDS, "wake", self.uid, "resync", background=True
            )

    def report_status(self) -> None:
        if self.kubelet.runtime_state.down or self.adopting.due:
            return
        inputs = (
            self.pod,
            self.last_verdict,
            self.get_container_statuses(),
            dict(self.waiting),
            self.sandbox,
        )
        is_steady = self.last_verdict is not None and not self.ending.begun and not self.unreported
        if is_steady and inputs == self.reported and not self._has_other_probes():
            return
        self.reported = inputs
        status = generate_pod_status(self)
        if self.last_verdict is not None:
            is_final = self.last_verdict.phase in TERMINAL_PHASES
            if is_final == self.ending.stopped:
                status = with_(status, ("phase",), self.last_verdict.phase)
        self.writer.write(freeze(status))

    def _has_other_probes(self) -> bool:
        """Check whether the status depends on probes that the built-in code evaluates."""
        keys = self.kubelet.prober.by_pod.get(self.uid, ())
        return any(not _is_delegated(self, key) for key in keys)


def _describe_decision(
    pod: str, requests: tuple[tuple[str, str], ...], verdict: Verdict | None
) -> str:
    """Return a phrase such as "reports pod web as Running with 1 ready container"."""
    clauses = []
    if requests:
        actions = " and ".join(f"{verb} container {name}" for verb, name in requests)
        clauses.append(f"{actions} in pod {pod}")
    if verdict is not None:
        subject, count = "the pod" if requests else f"pod {pod}", len(verdict.ready)
        ready = f"{count or 'no'} ready container{'' if count == 1 else 's'}"
        clauses.append(f"reports {subject} as {verdict.phase} with {ready}")
    return " and ".join(clauses)


def _is_delegated(worker: PodWorker, key: Key) -> bool:
    """Check whether the student's class evaluates a probe."""
    names = [spec["name"] for spec in container_actions.get_regular_containers(worker.pod)]
    return key[1] in names and key[2] != STARTUP


class HostedProber(Prober):
    """Runs probes on schedule, and passes the results for regular containers to the student."""

    kubelet: KubeletHost

    def is_ready(self, uid: str, record: ContainerStatus) -> bool:
        # This call also starts the probe's schedule.
        is_ready, worker = super().is_ready(uid, record), self.kubelet.workers[uid]
        if not isinstance(worker, HostedWorker) or not _is_delegated(
            worker, (uid, record.name, "")
        ):
            return is_ready
        if worker.last_verdict is None:
            return self._get_reported_state(uid, record)[0]
        return record.name in worker.last_verdict.ready

    def _count_result(self, key: Key, probe: Probe, worker: PodWorker, result: ProbeResult) -> None:
        if not isinstance(worker, HostedWorker) or not _is_delegated(worker, key):
            super()._count_result(key, probe, worker, result)
            return
        _, name, kind = key
        container = next(item for item in worker.describe_containers() if item["name"] == name)
        self.kubelet.note(pod=worker.key, container=name, probe=kind, outcome=result.outcome)
        if result.outcome == "unknown" or container["id"] != probe.container_id:
            return
        success = result.outcome != "failure"
        # These only tell `settle` whether the probe is still worth waiting for.
        threshold = probe.count("success" if success else "failure")
        probe.result = success or probe.result
        self.kubelet.note(in_a_row=probe.run, threshold=threshold, container_id=container["id"])
        if not success:
            message = f"{kind.capitalize()} probe failed: {result.output}"
            worker.record_event("Warning", "Unhealthy", message, f"spec.containers{{{name}}}")
        self.kubelet.call_program("on_probe", worker.pod, container, f"{kind}Probe", success)
        self.kubelet.after(0, "wake", worker.uid, "probe")


class KubeletHost(Host, built_in.Kubelet):
    """The kubelet process, running a student's class."""

    worker_class = HostedWorker
    prober_class = HostedProber

    def start(self) -> None:
        self.start_program()
        # The containers of the pod that is being synced, and what to do with each.
        self.containers: dict[str, Obj] = {}
        self.requests: dict[str, str] = {}
        super().start()

    def queue_request(self, verb: str, container: object) -> None:
        """Queue a request, which is carried out if `sync_pod` returns normally."""
        if not self.containers:
            raise RuntimeError("containers can be started and stopped only from sync_pod")
        name = container.get("name") if isinstance(container, dict) else container
        if not isinstance(name, str) or name not in self.containers:
            raise TypeError(f"expected one of the containers, got {describe_value(container)}")
        is_running = self.containers[name]["state"] == RUNNING
        if verb == "starts" and is_running:
            raise RuntimeError(f"container {name} is already running")
        if verb == "starts" or is_running:
            self.requests[name] = verb
