"""The pod worker, which drives one pod toward its desired state.

A worker is level-triggered. `sync` starts a pass by writing the pod's status. `advance` then
compares what the pod needs (volumes, a sandbox and containers) with the runtime's state and
performs the first missing step, whose completion calls `advance` again. A step that fails is
skipped for the rest of the pass and retried after a backoff.

Only one operation per pod is in progress at a time; changes that arrive meanwhile trigger one more
pass. When the pod must terminate, `ending` takes over and increments `epoch`, which invalidates
late responses from the interrupted pass.

Upstream: pkg/kubelet/pod_workers.go, and SyncPod in pkg/kubelet/kubelet.go and
pkg/kubelet/kuberuntime/kuberuntime_manager.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import EMPTY, Obj, freeze, get, key_of, uid_of
from kubelab.node.kubelet import admission, usage
from kubelab.node.kubelet.config_copies import CopyRecorder
from kubelab.node.kubelet.devices import DevicePreparer
from kubelab.node.kubelet.object_cache import ObjectRef
from kubelab.node.kubelet.pod import container_actions, env
from kubelab.node.kubelet.pod.adoption import PodAdopter
from kubelab.node.kubelet.pod.kill_container import ContainerKiller
from kubelab.node.kubelet.pod.resize import PodResizer
from kubelab.node.kubelet.pod.restart_all import AllContainersRestarter
from kubelab.node.kubelet.pod.restart_policy import ContainerRestarter
from kubelab.node.kubelet.pod.sandbox import SandboxManager
from kubelab.node.kubelet.pod.start_container import ContainerStarter
from kubelab.node.kubelet.pod.termination import PodTerminator
from kubelab.node.kubelet.preemption import Preemptor
from kubelab.node.kubelet.status import pod_status
from kubelab.node.kubelet.status.status_manager import StatusWriter
from kubelab.node.kubelet.volume.volume_manager import VolumeManager
from kubelab.node.runtime.cri.api import EXITED, RUNNING, CallResult, ContainerStatus, Sandbox
from kubelab.node.runtime.filesystem.refusals import get_decisive_refusal
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet

RETRY_NS = 10 * SECOND
# The slot of the holds that come before any container: network, volumes, devices and sandbox.
SETUP = "setup"
# After this many retries without a change, further retries run as background events.
MAX_FOREGROUND_RETRIES = 3
DEADLINE_MESSAGE = "Pod was active on the node longer than the specified deadline"


class PodWorker:
    """The worker for one pod, identified by the pod's UID."""

    def __init__(self, kubelet: Kubelet, pod: Obj) -> None:
        self.kubelet = kubelet
        self.pod = pod
        self.uid = uid_of(pod)
        self.key = key_of(pod)
        self.epoch = 0
        self.busy = False
        self.again = False
        self.timer: int | None = None
        self.deadline_timer: int | None = None
        self.retry_ns: int | None = None
        self.retries = 0
        self.skipped: dict[str, None] = {}
        self.status_before: Obj = EMPTY
        # The waiting reason and message of each container, for the pod's status.
        self.waiting: dict[str, tuple[str, str]] = {}
        self.unreported = False
        # A phase, reason and message that override the computed pod status.
        self.status_override: tuple[str, str, str] | None = None
        self.settled = False
        # The message for a pod that the kubelet terminates early.
        self.disrupted = ""
        self.started_at = ""
        # For a static pod, the UID of its mirror pod.
        self.mirror = ""
        self.network_event_recorded = False
        self.adopting = PodAdopter(self)
        self.copies = CopyRecorder(self)
        self.mounting = VolumeManager(self)
        self.preparing = DevicePreparer(self)
        self.sandboxing = SandboxManager(self)
        self.starting = ContainerStarter(self)
        self.preempting = Preemptor(self)
        self.resizing = PodResizer(self)
        self.restarting = ContainerRestarter(self)
        self.resetting = AllContainersRestarter(self)
        self.stopping = ContainerKiller(self)
        self.ending = PodTerminator(self)
        self.writer = StatusWriter(self)

    @classmethod
    def for_orphan(cls, kubelet: Kubelet, sandbox: Sandbox) -> PodWorker:
        """Create a worker to clean up a pod that no longer exists in the API server."""
        config = sandbox.config
        metadata = {"name": config.name, "namespace": config.namespace, "uid": config.uid}
        names = dict.fromkeys(
            record.name for record in kubelet.runtime.list_container_statuses(config.uid)
        )
        spec = {"containers": [{"name": name, "image": ""} for name in names]}
        worker = cls(
            kubelet, freeze({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        )
        worker.ending.object_gone = True
        return worker

    # Current state.

    def resolve_callback(self, path: str) -> Any:
        """Resolve a dotted reply path to a method."""
        part: Any = self
        for step in path.split("."):
            part = getattr(part, step)
        return part

    @property
    def host_network(self) -> bool:
        """Whether the pod uses the node's network namespace."""
        return bool(get(self.pod, "spec", "hostNetwork", default=False))

    @property
    def sandbox(self) -> Sandbox | None:
        """The pod's most recent sandbox."""
        sandboxes = self.kubelet.runtime.list_sandboxes(self.uid)
        return sandboxes[-1] if sandboxes else None

    @property
    def ip(self) -> str:
        """The pod's IP address, which is empty until it has a sandbox."""
        sandbox = self.sandbox
        return sandbox.ip if sandbox is not None else ""

    def get_container_statuses(self) -> list[ContainerStatus]:
        """Return the runtime statuses of the pod's containers, oldest first."""
        return self.kubelet.runtime.list_container_statuses(self.uid)

    def get_latest_containers(self) -> dict[str, ContainerStatus]:
        """Return the most recent container for each name."""
        return {record.name: record for record in self.get_container_statuses()}

    def get_previous_restart_count(self, name: str) -> int:
        """Return the restart count of a container that is not in the runtime."""
        if name in self.resetting.attempts:
            return self.resetting.attempts[name]
        for field in ("containerStatuses", "initContainerStatuses"):
            for row in get(self.writer.status, field, default=()):
                if row["name"] == name:
                    return int(row.get("restartCount", 0))
        return 0

    def collect_state(self) -> container_actions.PodState:
        """Collect the inputs for choosing the next action."""
        sandbox = self.sandbox
        newest, prober = self.get_latest_containers(), self.kubelet.prober
        started = {name: prober.is_started(self.uid, record) for name, record in newest.items()}
        failing = {
            name: kind
            for name, record in newest.items()
            if (kind := prober.get_failed_probe_kind(self.uid, record))
        }
        sandbox_id = sandbox.id if sandbox is not None else ""
        skipped = {**self.skipped, **self.adopting.frozen_containers}
        return container_actions.PodState(self.pod, newest, sandbox_id, started, failing, skipped)

    def has_started_containers(self) -> bool:
        """Check whether any regular container has been started in the current sandbox."""
        sandbox, newest = self.sandbox, self.get_latest_containers()
        if sandbox is None:
            return False
        records = [
            newest.get(item["name"]) for item in container_actions.get_regular_containers(self.pod)
        ]
        return any(record and record.sandbox_id == sandbox.id for record in records)

    def record_event(self, type_: str, reason: str, message: str, field_path: str = "") -> None:
        """Record an Event for the pod or one of its containers."""
        self.kubelet.recorder.event(self.pod, type_, reason, message, field_path=field_path)
        if type_ == "Warning" and (name := field_path.partition("{")[2].rstrip("}")):
            # The Event keeps a Secret's value, as a real one does, but the trace must not.
            self.kubelet.note(event=f"{reason}: {self.mask(name, message)}")

    def mask(self, container: str, text: str) -> str:
        """Mask the values of Secrets in what a container has reported."""
        record = self.get_latest_containers().get(container)
        return self.kubelet.runtime.mask(record.id, text) if record else text

    def hold(self, reason: str, slot: str, **details: Any) -> None:
        """Record why the pod waits (see `Component.hold`)."""
        self.kubelet.hold(Subject("Pod", self.key), reason, slot=slot, uid=self.uid, **details)

    def release(self, slot: str = "") -> None:
        """End the pod's hold in one slot or, by default, in all of them."""
        self.kubelet.release(Subject("Pod", self.key), slot, self.uid)

    def find_missing(self, refs: Iterable[ObjectRef], message: str) -> Subject | None:
        """Return the object whose absence an error message reports, if any."""
        for ref in refs:
            if ref.missing in message:
                return Subject(ref.kind, f"{ref.namespace}/{ref.name}")
        return None

    # Updates from the API server.

    def on_pod_added(self) -> None:
        """Handle a pod that the kubelet sees for the first time since it started."""
        status = get(self.pod, "status", default=EMPTY)
        status = self.kubelet.saved_statuses.pop(self.uid, status)
        self.waiting.update(self.kubelet.saved_reasons.pop(self.uid, ()))
        self.started_at = status.get("startTime") or self.kubelet.timestamp
        self.writer.status = status
        if status.get("phase") in ("Succeeded", "Failed"):
            self.ending.resume()
            return
        if self.pod["metadata"].get("deletionTimestamp"):
            self.terminate("it was deleted")
            return
        self.adopting.mark_if_adoptable(status)
        if self.sandbox is None and not self.adopting.due:
            rejection = admission.check_admission(self)
            if rejection is not None and self.preempting.begin():
                return
            if rejection is not None:
                self.record_event("Warning", *rejection)
                self.status_override = ("Failed", rejection[0], f"Pod was rejected: {rejection[1]}")
                self.settled = self.ending.finished = True
                self.report_status()
                return
        self._schedule_deadline()
        self.begin_pass()

    def _schedule_deadline(self) -> None:
        """Schedule a sync for when the pod's activeDeadlineSeconds expires."""
        limit = get(self.pod, "spec", "activeDeadlineSeconds")
        if limit is not None:
            self.kubelet.cancel(self.deadline_timer)
            due = parse_timestamp(self.started_at) + limit * SECOND - self.kubelet.now
            seconds = max(0, due) / SECOND
            subject, message = Subject("Pod", self.key), ("wake", self.uid, "deadline")
            self.deadline_timer = self.kubelet.hold_for(
                seconds, subject, Reason.POD_DEADLINE, message, uid=self.uid, seconds=limit
            )

    def update(self, pod: Obj) -> None:
        """Handle an update to the pod."""
        before, self.pod = self.pod, pod
        metadata = pod["metadata"]
        if metadata.get("deletionTimestamp"):
            if not self.ending.begun:
                self.terminate("it was deleted")
            else:
                self.ending.on_deletion_requested(metadata.get("deletionGracePeriodSeconds", 0))
        elif pod["spec"] != before["spec"]:
            self._schedule_deadline()
            self.mounting.on_pod_updated()
            self.sync()
        elif self._get_labels_and_annotations(pod) != self._get_labels_and_annotations(before):
            usage.apply_annotations(self)
            self.mounting.on_pod_updated()
        elif self._build_readiness_gate_conditions(pod) != self._build_readiness_gate_conditions(
            before
        ):
            self.report_status()
        self.writer.reconcile(pod)

    @staticmethod
    def _get_labels_and_annotations(pod: Obj) -> tuple[Obj | None, Obj | None]:
        """Return the pod's labels and annotations."""
        return pod["metadata"].get("labels"), pod["metadata"].get("annotations")

    @staticmethod
    def _build_readiness_gate_conditions(pod: Obj) -> Any:
        """Return the conditions that the pod's readiness gates reference."""
        gates = [gate["conditionType"] for gate in get(pod, "spec", "readinessGates", default=())]
        if not gates:
            return ()
        rows = get(pod, "status", "conditions", default=())
        return [(row["type"], row["status"]) for row in rows if row["type"] in gates]

    def on_pod_removed(self, last: Obj) -> None:
        """Terminate and clean up a pod that has been removed from the API server."""
        self.ending.object_gone = True
        if not self.ending.begun:
            self.terminate("it no longer exists in the API server", 0)
        elif self.ending.finished:
            self.ending.clean_up()
        else:
            self.ending.on_deletion_requested(0)

    def decide(self, reason: str, /, **values: object) -> Obj | None:
        """Record why the kubelet acts on this pod, and return the record."""
        self.kubelet.decide(Subject("Pod", self.key), reason, **values)
        return self.kubelet.world.decision

    def terminate(
        self, why: str, grace_seconds: int | None = None, decision: Obj | None = None
    ) -> None:
        """Start terminating the pod. `decision` is a more specific reason than `why`."""
        self.ending.decision = decision or self.decide(DecisionReason.TERMINATE_POD, why=why)
        if grace_seconds is None:
            grace_seconds = get(self.pod, "metadata", "deletionGracePeriodSeconds")
        if grace_seconds is None:
            grace_seconds = get(self.pod, "spec", "terminationGracePeriodSeconds", default=30)
        self.ending.begin(why, int(grace_seconds or 0))

    # Syncing.

    def dispatch_response(self, epoch: int, reply: str, answer: CallResult, *context: Any) -> None:
        """Dispatch a response. A response from an earlier epoch only advances termination."""
        if epoch == self.epoch:
            self.resolve_callback(reply)(answer, *context)
        elif self.ending.begun:
            self.ending.step()

    def wake(self, why: str) -> None:
        """Sync the pod when a timer fires or the network becomes ready."""
        if why == "network" and not self.network_event_recorded:
            return
        self.sync()

    def sync(self) -> None:
        """Start a sync pass, or queue one if a pass is in progress."""
        if self.kubelet.runtime.stopped:
            # The runtime's state is unavailable. All pods are synced when it comes back.
            if not self.settled:
                for slot in (SETUP, *(f"start/{name}" for name in self.waiting)):
                    self.release(slot)
                self.hold(Reason.NO_RUNTIME, "runtime", on=self.kubelet.subject)
            return
        self.release("runtime")
        if self.ending.begun:
            self.ending.step()
        elif self.settled:
            return
        elif self.busy:
            self.again = True
        else:
            self.begin_pass()

    def begin_pass(self) -> None:
        """Start a pass by reporting the status and then performing any missing steps."""
        kubelet = self.kubelet
        self.busy, self.again = True, False
        kubelet.cancel(self.timer)
        self.timer, self.retry_ns, self.skipped = None, None, {}
        self.status_before = self.writer.status
        self.restarting.record_exits()
        kubelet.prober.release_exited(self)
        if self._is_past_deadline():
            self.record_event("Normal", "DeadlineExceeded", DEADLINE_MESSAGE)
            self.status_override = ("Failed", "DeadlineExceeded", DEADLINE_MESSAGE)
            self.terminate("it exceeded activeDeadlineSeconds")
            return
        self.resizing.allocate_if_changed()
        if self.resetting.begin():
            return
        self.report_status()
        if self.is_finished():
            self.terminate("its containers have exited")
            return
        self.advance()

    def is_finished(self) -> bool:
        """Check whether the pod's containers have exited and will not be restarted."""
        return container_actions.is_finished(self.collect_state())

    def _is_past_deadline(self) -> bool:
        limit = get(self.pod, "spec", "activeDeadlineSeconds")
        lived_ns = self.kubelet.now - parse_timestamp(self.started_at)
        return limit is not None and bool(lived_ns >= limit * SECOND)

    def advance(self) -> None:
        """Perform the first missing step, or end the pass if there is none.

        Each step calls this method again when it completes. Paths are relative to this folder.

        1. Wait for the node's network, unless the pod uses the host's (`../node/heartbeat.py`).
        2. Mount the volumes (`../volume/volume_manager.py`).
        3. Adopt the containers of a pod that an imported cluster already ran (`adoption.py`).
        4. Prepare the devices that the pod has claimed (`../devices.py`).
        5. Create the sandbox, which gives the pod its IP address (`sandbox.py`).
        6. Choose one action on a container (`container_actions.py`, then `resize.py`).
        7. Kill that container (`kill_container.py`), end the whole pod (`termination.py`), or
           start the container after any backoff (`restart_policy.py`, `start_container.py`).
        """
        kubelet = self.kubelet
        if not self.host_network and not kubelet.node.ready:
            message = (
                "network is not ready: container runtime network not ready: NetworkReady=false "
                "reason:NetworkPluginNotReady message:Network plugin returns error: "
                "cni plugin not initialized"
            )
            if not self.network_event_recorded:
                self.record_event("Warning", "NetworkNotReady", message)
            self.network_event_recorded = True
            self.hold(Reason.NETWORK, SETUP, on=kubelet.subject)
            self.retry(SECOND)
            self.end_pass()
            return
        if not self.mounting.done:
            self.mounting.begin()
            return
        kubelet.prober.add(self)
        if self.adopting.due:
            self.adopting.begin()
            return
        if not self.preparing.done:
            self.preparing.begin()
            return
        sandbox = self.sandbox
        if sandbox is None or not sandbox.ready:
            self.sandboxing.create_sandbox()
            return
        self.release(SETUP)
        state = self.collect_state()
        action = container_actions.next_action(state) or container_actions.get_image_change_action(
            state
        )
        action = action or self.resizing.compute_next_action(state)
        if self.pod["spec"].get("initContainers"):
            self._hold_for_init_container(state)
        if len(self.pod["spec"]["containers"]) > 1:
            self._hold_for_other_containers(state)
        if action is None:
            self.end_pass()
        elif action.kind == container_actions.END:
            decision = self.stopping.decide_to_kill(action)
            self.terminate("its last container must be stopped", decision=decision)
        elif action.kind == container_actions.KILL:
            self.stopping.kill_for_restart(action)
        elif action.kind == container_actions.START:
            self.restarting.begin(action.name)

    def _hold_for_init_container(self, state: container_actions.PodState) -> None:
        for item in () if self.has_started_containers() else self.pod["spec"]["initContainers"]:
            name, is_sidecar = item["name"], container_actions.is_sidecar(item)
            record = state.find_current_container(name)
            if record and record.state == RUNNING and not (is_sidecar and state.started[name]):
                goal = "started" if is_sidecar else "finished"
                self.hold(Reason.INIT_CONTAINER, "init", container=name, goal=goal)
                return
        self.release("init")

    def _hold_for_other_containers(self, state: container_actions.PodState) -> None:
        """Record which container keeps a pod running after another has exited for good."""
        running, exited = [], []
        for item in self.pod["spec"]["containers"]:
            record = state.newest.get(item["name"])
            if record and record.state == RUNNING:
                running.append(record.name)
            elif record and record.state == EXITED:
                if not container_actions.should_restart(self.pod, item, record.exit_code):
                    exited.append(record.name)
        if running and exited:
            self.hold(Reason.OTHER_CONTAINERS, "others", container=running[0], exited=exited[0])
        else:
            self.release("others")

    def record_setup_failure(self, reason: str, message: str) -> None:
        """Record that the pod's sandbox or devices failed, and end the pass."""
        self.hold(reason, SETUP, until_ns=self.kubelet.now + RETRY_NS, message=message)
        self.retry(RETRY_NS)
        self.end_pass()

    def record_start_failure(
        self, name: str, reason: str, message: str, retry_ns: int = RETRY_NS
    ) -> None:
        """Record that a container failed to start, and continue with the others."""
        self.waiting[name] = (reason, message)
        message = self.mask(name, message)
        self.kubelet.note(container=name, reason=reason, message=message)
        # The image manager records its own failures, because it knows their back-off.
        if "Image" not in reason:
            refs = env.get_referenced_objects(self.pod, self.starting.container)
            self.hold(
                Reason.CANNOT_START,
                f"start/{name}",
                until_ns=self.kubelet.now + retry_ns,
                on=self.find_missing(refs, message),
                container=name,
                state=reason,
                message=message,
                refusal=get_decisive_refusal(self.kubelet, self.key, name),
            )
        self.unreported = True
        self.skip_container(name, retry_ns)
        self.advance()

    def skip_container(self, name: str, retry_ns: int) -> None:
        """Skip a container for the rest of this pass and schedule a retry."""
        self.skipped[name] = None
        self.retry(retry_ns)

    def retry(self, ns: int) -> None:
        """Request another pass within `ns` nanoseconds."""
        self.retry_ns = ns if self.retry_ns is None else min(ns, self.retry_ns)

    def mark_started(self, name: str) -> None:
        """Prevent a started container from being started again in this pass."""
        self.skipped[name] = None

    def record_progress(self) -> None:
        """Record progress, so that subsequent work is not treated as a background retry."""
        self.retries = 0
        self.kubelet.promote()

    def end_pass(self) -> None:
        """Finish the pass, then start a queued one or schedule a retry."""
        self.busy = False
        if self.unreported:
            self.unreported = False
            self.report_status()
        if self.again:
            self.begin_pass()
        elif self.retry_ns is not None:
            self.retries += 1
            same = self.writer.status is self.status_before
            endless = self.retries > MAX_FOREGROUND_RETRIES and same and not self.restarting.bounded
            background = True if endless else None
            seconds = self.retry_ns / SECOND
            self.kubelet.note(next_try_seconds=seconds)
            self.timer = self.kubelet.after(
                seconds, "wake", self.uid, "retry", background=background
            )

    def on_exec_probe_result(
        self, answer: CallResult, uid: str, container: str, kind: str, number: int
    ) -> None:
        """Pass the result of an exec probe to the prober."""
        self.kubelet.prober.on_exec_result((uid, container, kind), number, answer)

    # Status.

    def report_status(self) -> None:
        """Compute the pod's status and send it if it has changed."""
        if self.kubelet.runtime_state.down or self.adopting.due:
            return
        status = pod_status.generate_pod_status(self)
        self.writer.write(status)
        if self.pod["spec"].get("readinessGates"):
            ready = get_condition(Obj(status=status), "Ready")
            if ready.get("reason") == "ReadinessGatesNotReady" and not self.ending.begun:
                self.hold(Reason.READINESS_GATES, "gates", message=ready["message"])
            else:
                self.release("gates")
