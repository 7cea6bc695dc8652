"""The container runtime of a node, which implements the CRI calls.

A call changes the state immediately, and the response is delayed by the time that the work takes. A
container's behavior comes from its program, to which the runtime passes timers, signals and
requests. When the process exits, the runtime records the exit code and notifies the kubelet. The
runtime knows nothing about restart policies, so an exited container stays until it is removed.

Invariants: containers keep running when the kubelet stops. `lifecycle.py` describes what happens
when the runtime itself stops.

Upstream: containerd's CRI plugin (internal/cri/server) and runc. Not simulated: snapshots, layers,
shims as separate processes and log rotation.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from kubelab.api.helpers.marks import is_mark
from kubelab.network.kernel import Kernel
from kubelab.node.runtime import images, narration
from kubelab.node.runtime.cri.adoption import AdoptionMixin
from kubelab.node.runtime.cri.api import (
    CREATED,
    EXITED,
    CallResult,
    ContainerConfig,
    ContainerStatus,
    CpuConfig,
    ExecResult,
    Sandbox,
    SandboxConfig,
)
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.cri.errors import ADD_FAILED, NO_COMMAND, RPC_ERROR_PREFIX, CannotStart
from kubelab.node.runtime.cri.image_service import ImageService
from kubelab.node.runtime.cri.interactive import StreamingMixin
from kubelab.node.runtime.cri.lifecycle import LifecycleMixin
from kubelab.node.runtime.cri.node_events import NodeEventsMixin
from kubelab.node.runtime.filesystem.disk import Disk
from kubelab.node.runtime.filesystem.refusals import MAIN_COMMAND
from kubelab.node.runtime.host_shell import Command, HostShellMixin
from kubelab.node.runtime.launcher import Launcher
from kubelab.node.runtime.process_table import HOOK, PROBE
from kubelab.sim.kernel import SECOND, Component, Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.tree import Obj

SANDBOX_SECONDS = 0.3
CREATE_SECONDS = 0.1
START_SECONDS = 0.1

# The valid RuntimeClass handlers. The last one exists for Kubernetes' own tests.
HANDLERS = ("", "runc", "test-handler")


class Runtime(
    HostShellMixin,
    LifecycleMixin,
    AdoptionMixin,
    NodeEventsMixin,
    ImageService,
    StreamingMixin,
    Component,
):
    """The runtime of a node, named `runtime/<node>`. Each specific runtime is a subclass.

    `launcher` decides which program a container runs, and `programs` maps image names to learners'
    program classes. `present` lists the preloaded images in the format of a Node's status.images.
    `commands` returns the commands available to root on the machine.
    """

    flavour = "containerd"
    prefix = "containerd://"
    version = "containerd://2.1.4"
    # The processes that a call passes through, and the steps of each call, in order.
    chain: tuple[str, ...] = ("containerd", "shim-runc-v2", "runc")
    steps: dict[str, tuple[str, ...]] = {}
    # Whether restarting a container requires restarting its whole pod.
    immutable_pods = False
    # The machine's place in a kubeadm control plane, whatever its host name is: `control-plane`,
    # `control-plane-2` or `control-plane-3`. It is empty on a worker.
    control_plane_slot = ""

    def __init__(
        self,
        name: str,
        *,
        launcher: Launcher,
        programs: dict[str, type] | None = None,
        present: Iterable[Obj] = (),
        commands: Callable[[], Mapping[str, Command]] = dict,
    ) -> None:
        super().__init__(name)
        self.machine_commands = commands
        self.node = name.partition("/")[2]
        self.launcher = launcher
        self.programs: dict[str, type] = {} if programs is None else programs
        self.disk = Disk(self.node, self)
        # What kubeadm has generated for a control plane node, by path, to compare edits with.
        self.generated_files: dict[str, str] = {}
        self.pids_gone = False
        # The ID of the fault that has exhausted each resource.
        self.shortage_causes: dict[str, int | None] = {}
        # The CPU time of the containers that have exited.
        self.ended_cpu_seconds = 0.0
        self.private: dict[str, str] = {}
        self.images = images.ImageStore()
        for image in present:
            self.images.preload(tuple(image.get("names") or ()), int(image.get("sizeBytes") or 0))
        self.sandboxes: dict[str, Sandbox] = {}
        self.containers: dict[str, Container] = {}
        self.by_pod: dict[str, list[str]] = {}
        self.sandboxes_by_pod: dict[str, list[str]] = {}
        self.secret_values = {}

    def become(self, flavour: type[Runtime]) -> None:
        """Switch to another runtime, keeping the disk and all records."""
        self.__class__ = flavour
        self.note(flavour=flavour.flavour)

    # Direct reads, which the kubelet makes every second.

    def list_container_statuses(self, pod_uid: str) -> list[ContainerStatus]:
        """Return a pod's container statuses, oldest first. They are stale while the daemon is
        down.
        """
        ids = self.by_pod.get(pod_uid, ())
        if self.orphaned:
            return [self.known[id_] for id_ in ids]
        return [self.containers[id_].status for id_ in ids]

    def list_sandboxes(self, pod_uid: str) -> list[Sandbox]:
        """Return a pod's sandboxes, oldest first."""
        return [self.sandboxes[id_] for id_ in self.sandboxes_by_pod.get(pod_uid, ())]

    def logs(self, container_id: str, start: int = 0) -> list[tuple[int, str]]:
        """Return a container's log lines with their timestamps, after its first `start` lines."""
        container = self.containers.get(container_id)
        if container is None or (process := container.process) is None:
            return []
        return list(container.read_log().iter_from(max(start - process.rotated_lines, 0)))

    def count_log_lines(self, container_id: str) -> int:
        """Return how many lines a container has logged, including those that were rotated away."""
        container = self.containers.get(container_id)
        process = container.process if container else None
        return process.rotated_lines + len(process.lines) if process else 0

    def discard_past(self, event: int, ns: int) -> None:
        for container in self.containers.values():
            if container.process is not None:
                container.process.rotate_log(ns)

    def find(
        self, namespace: str, pod: str, container: str, *, previous: bool = False
    ) -> ContainerStatus | None:
        """Return the status of the latest container with this name, or of the previous one."""
        statuses = [
            candidate.status
            for candidate in self.containers.values()
            if candidate.pod == f"{namespace}/{pod}" and candidate.config.name == container
        ]
        offset = 2 if previous else 1
        return statuses[-offset] if len(statuses) >= offset else None

    @property
    def kernel(self) -> Kernel:
        """The kernel of this node."""
        kernel = self.world.components[f"kernel/{self.node}"]
        assert isinstance(kernel, Kernel)
        return kernel

    # Responses.

    def answer(self, caller: str, call_id: int, answer: CallResult, seconds: float = 0.0) -> None:
        """Respond to a call after a delay of `seconds`."""
        latency = self.world.links.get_latency_ns(self.name, caller)
        due = self.now + round(seconds * SECOND) + latency
        self.world.push(due, self.name, caller, "cri_answered", (call_id, answer), None)

    def _require_container(self, caller: str, call_id: int, container_id: str) -> Container | None:
        """Return the container, or respond with an error and return None if it does not exist."""
        container = self.containers.get(container_id)
        if container is None:
            text = f'an error occurred when try to find container "{container_id}": not found'
            self.answer(caller, call_id, CallResult(False, None, text))
            return None
        self.note(pod=container.pod, container=container.config.name, id=container_id[:12])
        return container

    def _note_steps(self, call: str) -> None:
        """Record this runtime's steps for a call, so that runtimes can be compared."""
        if call in self.steps:
            self.note(steps=list(self.steps[call]))

    def sandbox_steps(self, config: SandboxConfig) -> tuple[str, ...]:
        """Return this runtime's steps for RunPodSandbox."""
        del config
        return self.steps.get("run_pod_sandbox", ())

    def describe_name(self, container: str, config: SandboxConfig, attempt: int) -> dict[str, str]:
        """Return the runtime's own name for a container under the key `name`, if it assigns one."""
        del container, config, attempt
        return {}

    # Sandboxes.

    def run_pod_sandbox(self, caller: str, call_id: int, config: SandboxConfig) -> None:
        """Create the pod's network namespace and assign its IP address. No image is needed."""
        pod = f"{config.namespace}/{config.name}"
        sandbox_id = self.generate_id()
        self.note(pod=pod, attempt=config.attempt, steps=list(self.sandbox_steps(config)))
        self.note(**self.describe_name("POD", config, config.attempt))
        if config.handler not in HANDLERS:
            text = RPC_ERROR_PREFIX + self.format_handler_error(config.handler)
            self.note(error=text)
            self.answer(caller, call_id, CallResult(False, None, text))
            return
        try:
            address = self.kernel.attach(sandbox_id, config.host_network, pod, config.host_ports)
        except LookupError as error:
            text = RPC_ERROR_PREFIX + self.format_network_error(
                sandbox_id, config, f"{ADD_FAILED}{error}"
            )
            self.note(error=text)
            self.answer(caller, call_id, CallResult(False, None, text), SANDBOX_SECONDS)
            return
        more = self.kernel.get_secondary_addresses(address)
        sandbox = Sandbox(sandbox_id, config, True, address, self.now, more)
        self.sandboxes[sandbox_id] = sandbox
        self.sandboxes_by_pod.setdefault(config.uid, []).append(sandbox_id)
        self.note(ip=address, sandbox=sandbox_id[:12])
        self.answer(caller, call_id, CallResult(True, sandbox), SANDBOX_SECONDS)

    def pod_sandbox_status(self, caller: str, call_id: int, sandbox_id: str) -> None:
        """Respond with the sandbox and its IP addresses."""
        sandbox = self.sandboxes.get(sandbox_id)
        if sandbox is not None:
            self.note(pod=f"{sandbox.config.namespace}/{sandbox.config.name}", ip=sandbox.ip)
        self.answer(caller, call_id, CallResult(sandbox is not None, sandbox, "not found"))

    def stop_pod_sandbox(self, caller: str, call_id: int, sandbox_id: str) -> None:
        """Kill everything in a sandbox and release its IP address. This call is idempotent."""
        sandbox = self.sandboxes.get(sandbox_id)
        if sandbox is not None:
            self.note(pod=f"{sandbox.config.namespace}/{sandbox.config.name}")
            if sandbox.ready:
                self.note(ip=sandbox.ip)
                self._note_steps("stop_pod_sandbox")
            self.end_sandbox(sandbox)
        self.answer(caller, call_id, CallResult(True))

    def remove_pod_sandbox(self, caller: str, call_id: int, sandbox_id: str) -> None:
        """Remove a sandbox and its containers."""
        self.delete_sandbox(sandbox_id)
        self.answer(caller, call_id, CallResult(True))

    def delete_sandbox(self, sandbox_id: str) -> None:
        """Remove a sandbox and its containers without responding to a call."""
        sandbox = self.sandboxes.pop(sandbox_id, None)
        if sandbox is not None:
            self.note(pod=f"{sandbox.config.namespace}/{sandbox.config.name}")
            self.kernel.detach(sandbox_id)
            self.disk.remove_sandbox(sandbox_id)
            uid = sandbox.config.uid
            self.sandboxes_by_pod[uid].remove(sandbox_id)
            if not self.sandboxes_by_pod[uid]:
                del self.sandboxes_by_pod[uid]
            for container_id in list(self.by_pod.get(sandbox.config.uid, ())):
                if self.containers[container_id].sandbox.id == sandbox_id:
                    self._delete_container(self.containers[container_id])

    def clear(self) -> None:
        """Remove all pods from the machine, as `kubeadm reset` does."""
        for sandbox in list(self.sandboxes.values()):
            self.end_sandbox(sandbox)
            self.delete_sandbox(sandbox.id)

    # Containers.

    def create_container(
        self, caller: str, call_id: int, sandbox_id: str, config: ContainerConfig
    ) -> None:
        """Create a container without starting it."""
        sandbox, image = self.sandboxes.get(sandbox_id), self.images.get(config.image)
        if sandbox is None or not sandbox.ready or image is None:
            what, which = ("image", config.image) if image is None else ("sandbox", sandbox_id)
            text = f'failed to find {what} "{which}": not found'
            self.note(error=text)
            self.answer(caller, call_id, CallResult(False, None, text), CREATE_SECONDS)
            return
        if text := self.check_profiles(self.disk, config):
            self.note(error=text)
            self.answer(caller, call_id, CallResult(False, None, text), CREATE_SECONDS)
            return
        container_id = self.container_id(sandbox, config, self.generate_id())
        container = Container(container_id, sandbox, config, image, self.now)
        container.record_creation(self)
        record = container.record
        if record.knows_command and not record.get_argv(config.command, config.args):
            self.note(pod=container.pod, container=config.name, error=NO_COMMAND)
            self.answer(caller, call_id, CallResult(False, None, NO_COMMAND), CREATE_SECONDS)
            return
        if self.checks_early:
            try:
                self.prepare(container)
            except CannotStart as problem:
                text = self.format_start_error(problem)
                self.note(pod=container.pod, container=config.name, error=self.mask_all(text))
                self.answer(caller, call_id, CallResult(False, None, text), CREATE_SECONDS)
                return
        self.containers[container.id] = container
        self.by_pod.setdefault(sandbox.config.uid, []).append(container.id)
        self.note(pod=container.pod, container=config.name, attempt=config.attempt)
        self.note(image=config.image, id=container.id[:12])
        self._note_steps("create_container")
        self.note(**self.describe_name(config.name, sandbox.config, config.attempt))
        self.answer(caller, call_id, CallResult(True, container.id), CREATE_SECONDS)

    def start_container(self, caller: str, call_id: int, container_id: str) -> None:
        """Start a container's program."""
        container = self._require_container(caller, call_id, container_id)
        if container is None:
            return
        if container.status.state != CREATED:
            text = f"container is in {container.status.state} state"
            self.answer(caller, call_id, CallResult(False, None, text))
            return
        self._note_steps("start_container")
        try:
            self.launch_program(container)
        except CannotStart as problem:
            text = self.fail_start(container, problem)
            error = self.format_start_response(container.config.name, text)
            self.answer(caller, call_id, CallResult(False, None, error), START_SECONDS)
            return
        self.answer(caller, call_id, CallResult(True), START_SECONDS)

    def fail_start(self, container: Container, problem: CannotStart) -> str:
        """End a container whose program cannot start, and return the error."""
        text = self.format_start_error(problem)
        self.note(error=self.mask(container.id, text))
        self.keep_refusal(container, MAIN_COMMAND)
        container.status = container.status._replace(
            state=EXITED,
            finished_ns=self.now,
            exit_code=self.exit_code(problem),
            reason=self.cannot_start,
            message=text,
        )
        return text

    def stop_container(
        self, caller: str, call_id: int, container_id: str, timeout_seconds: float
    ) -> None:
        """Send the stop signal, then SIGKILL after the timeout. A later call can shorten the
        timeout.
        """
        container = self._require_container(caller, call_id, container_id)
        if container is None:
            return
        if not container.running:
            if container.status.state == CREATED:
                container.status = container.status._replace(state=EXITED, finished_ns=self.now)
            self.answer(caller, call_id, CallResult(True))
            return
        self.note(timeout_seconds=timeout_seconds)
        self._note_steps("stop_container")
        first = not container.waiting
        container.waiting.append((caller, call_id))
        if timeout_seconds <= 0:
            self.force_kill_container(container)
            return
        # The script of an opened cluster may have received the signal before it was saved.
        if first and self.now >= container.kill_ns:
            name = container.config.stop_signal or "SIGTERM"
            self.note(signal=name)
            self.signal(container_id, name)
        due = self.now + round(timeout_seconds * SECOND)
        if container.running and (first or due < container.kill_ns):
            self.cancel(container.kill_timer)
            container.kill_ns = due
            container.kill_timer = self.hold_for(
                timeout_seconds,
                Subject("Pod", container.pod),
                Reason.GRACE_PERIOD,
                ("kill_now", container_id),
                slot=container_id,
                uid=container.sandbox.config.uid,
                container=container.config.name,
                **container.survival,
            )

    def kill_now(self, container_id: str) -> None:
        """Kill a container whose grace period has expired."""
        container = self.containers.get(container_id)
        if container is not None and container.running:
            self.note(pod=container.pod, container=container.config.name, signal="SIGKILL")
            container.kill_timer = None
            self.force_kill_container(container)

    def update_container_resources(
        self,
        caller: str,
        call_id: int,
        container_id: str,
        memory_limit_bytes: int,
        cpu: CpuConfig,
        pod_memory_limit_bytes: int,
    ) -> None:
        """Update the limits of a running container."""
        container = self.containers.get(container_id)
        if container is not None:
            self.note(pod=container.pod, container=container.config.name, id=container_id[:12])
            container.config = container.config._replace(
                memory_limit_bytes=memory_limit_bytes,
                cpu=cpu,
                pod_memory_limit_bytes=pod_memory_limit_bytes,
            )
            if container.process is not None:
                container.process.update_cpu_usage()
        self.answer(caller, call_id, CallResult(True))

    def remove_container(self, caller: str, call_id: int, container_id: str) -> None:
        """Remove a container, killing it first if it is running."""
        container = self.containers.get(container_id)
        if container is not None:
            self.note(pod=container.pod, container=container.config.name, id=container_id[:12])
            self._note_steps("remove_container")
            self._delete_container(container)
        self.answer(caller, call_id, CallResult(True))

    def _delete_container(self, container: Container) -> None:
        if container.running:
            self.force_kill_container(container)
        del self.containers[container.id]
        uid = container.status.pod_uid
        self.by_pod[uid].remove(container.id)
        if not self.by_pod[uid]:
            del self.by_pod[uid]

    def exec_sync(
        self,
        caller: str,
        call_id: int,
        container_id: str,
        command: tuple[str, ...],
        timeout_seconds: float = 0,
    ) -> None:
        """Run a probe or a hook in a container. Only a probe has a timeout."""
        container = self._require_container(caller, call_id, container_id)
        if container is None:
            return
        self.note(command=self.mask(container_id, " ".join(command))[:200])
        if any(map(is_mark, command)):
            # An import has hidden this probe or hook, so nothing says that it would fail.
            self.answer(caller, call_id, CallResult(True, ExecResult(0, "")))
            return
        origin = PROBE if timeout_seconds else HOOK
        if origin == PROBE:
            container.probe_gaps[command] = None
        outcome = self.execute_command(
            container, command, caller, call_id, origin=origin, timeout_seconds=timeout_seconds
        )
        if outcome is not None:
            self.end_check(container, command, outcome.value)
            if not outcome.ok:
                text = (
                    f"{RPC_ERROR_PREFIX}{self.format_exec_error(outcome.error, self.generate_id())}"
                )
                outcome = outcome._replace(error=text)
            self.answer(caller, call_id, outcome)

    def exec(
        self,
        caller: str,
        call_id: int,
        container_id: str,
        command: tuple[str, ...],
        stdin: str = "",
    ) -> None:
        """Run a user's command in a container with the given input."""
        container = self._require_container(caller, call_id, container_id)
        if container is None:
            return
        self.note(command=self.mask(container_id, " ".join(command))[:200])
        outcome = self.execute_command(container, command, caller, call_id, stdin)
        if outcome is not None:
            if not outcome.ok:
                outcome = outcome._replace(
                    error=self.format_exec_error(outcome.error, self.generate_id())
                )
            self.answer(caller, call_id, outcome)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        """Fail a command whose request could not be delivered to the network tools."""
        if target.startswith("tools/"):
            self.network_failed(args[1])
        elif verb == "shell":
            self.cri_answered(args[1], CallResult(False, None, reason))

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)
