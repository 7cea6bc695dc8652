"""The runtime's record of a container: its status, its program and the calls that wait on it.

Upstream: a containerd container with its task and shim.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from kubelab.api.objects import Obj
from kubelab.network.kernel import ANY_PORT
from kubelab.node.runtime.cpu import CpuQueue, NodeClaims
from kubelab.node.runtime.cpu_meter import CpuMeter, update_meters
from kubelab.node.runtime.cri.api import (
    CREATED,
    RUNNING,
    ContainerConfig,
    ContainerStatus,
    ImageStatus,
    Sandbox,
)
from kubelab.node.runtime.hosted import HostedProgram
from kubelab.node.runtime.image_records.known import get_record
from kubelab.node.runtime.process import Process
from kubelab.node.runtime.process_table import CREATE, GAP, LISTEN, PROCESSES_KEY, START
from kubelab.node.runtime.sessions import Session
from kubelab.sim.kernel import Component
from kubelab.sim.links import get_role
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.records.logbook import format_entries

# The components whose logs come from the trace. The others write their own lines.
NARRATED_ROLES = ("etcd", "apiserver", "controller-manager", "scheduler", "kube-proxy")


class Container:
    """A container in a sandbox, from creation to removal."""

    def __init__(
        self, id_: str, sandbox: Sandbox, config: ContainerConfig, image: ImageStatus, now_ns: int
    ) -> None:
        self.id = id_
        self.sandbox = sandbox
        self.custom = image.custom
        self.record = get_record(config.image, image.custom)
        self.config = config._replace(
            env=tuple(dict((*image.custom.env, *config.env)).items())
            if image.custom
            else config.env,
            stop_signal=config.stop_signal or self.record.stop_signal,
        )
        self.status = ContainerStatus(
            id_,
            sandbox.id,
            sandbox.config.uid,
            config.name,
            config.attempt,
            image.name,
            image.id,
            CREATED,
            now_ns,
            asked_image=config.image,
        )
        self.process: Process | None = None
        # The requests that wait for the CPU, once there has been one.
        self.queue: CpuQueue | None = None
        self.meter: CpuMeter | None = None
        # The last event of its component that is in the log.
        self.logged_event = 0
        self.sessions: dict[str, Session] = {}
        self.last_session = 0
        # The StopContainer calls that wait for the exit, and the timer of the pending SIGKILL.
        self.waiting: list[tuple[str, int]] = []
        self.kill_timer: int | None = None
        self.kill_ns = 0
        # The last signal from outside that it has survived, with its outcome and process 1's name.
        self.survival: dict[str, str] = {}
        # The refusal that ended it, and the one that failed the last run of each probe or hook.
        self.refusals: dict[tuple[str, ...], Obj | None] = {}
        # The first gap that each running probe's command has met, which explains its failure.
        self.probe_gaps: dict[tuple[str, ...], Obj | None] = {}
        # Whether it was healthy in a real cluster and has not received a signal since.
        self.runs_elsewhere = False

    @property
    def program(self) -> Any:
        """The program of the main process, if there is one."""
        return self.process.program if self.process else None

    def record_creation(self, runtime: Component) -> None:
        """Record in the current event what the image would run, and as whom the container runs."""
        runtime.world.detail.setdefault(PROCESSES_KEY, []).append(self._describe_creation())

    def iter_records(self) -> Iterator[dict[str, object]]:
        """Yield the records that lead to its present processes, for a trace that begins now."""
        yield self._describe_creation()
        if self.process is None or not self.running:
            return
        for pid, entry in self.process.table.entries.items():
            if entry.container_id == self.id:
                argv = tuple(self.process.runtime.mask(self.id, word) for word in entry.argv)
                facts = {"parent": entry.parent, "uid": entry.uid, "origin": entry.origin}
                yield self._describe(START, pid) | facts | {"argv": argv}
        if self.process.gap:
            yield self._describe(GAP, self.process.gap_pid) | dict(self.process.gap)
        for program in self.list_programs():
            for protocol, port in program.ports:
                yield self._describe(LISTEN, program.pid) | {"protocol": protocol, "port": port}

    def _describe(self, kind: str, pid: int) -> dict[str, object]:
        name = self.config.name
        return {"kind": kind, "pod": self.pod, "container": name, "id": self.id[:12], "pid": pid}

    def _describe_creation(self) -> dict[str, object]:
        return self._describe(CREATE, 0) | {
            "entrypoint": self.record.entrypoint,
            "cmd": self.record.cmd,
            "user": self.record.user,
            "knows_command": self.record.knows_command,
            "uid": self.config.user[0],
        }

    def list_programs(self) -> list[Process]:
        """Return the main process, and the programs that the container's scripts have started."""
        return self.process.list_programs() if self.process else []

    def find_program(self, key: str) -> Process | None:
        """Return the running main process or server with a key, or None."""
        if (main := self.process) is None or not self.running:
            return None
        return main if key == main.key else main.servers.get(key)

    def find_server(self, port: int, protocol: str = "TCP") -> Process | None:
        """Return the process that listens on a port, or None."""
        if (main := self.process) is None or not self.running:
            return None
        for wanted in ((protocol, port), (protocol, ANY_PORT)):
            if wanted in main.ports:
                return main
            for server in main.servers.values():
                if wanted in server.ports:
                    return server
        return None

    def read_log(self) -> AppendOnlyLog[tuple[int, str]]:
        """Return the log, after adding what the container's component has done in the meantime."""
        process, program = self.process, self.program
        if process is None:
            return AppendOnlyLog()
        if isinstance(program, HostedProgram) and get_role(program.component) in NARRATED_ROLES:
            world = process.runtime.world
            end_ns = world.now if self.running else self.status.finished_ns
            events = [
                event
                for event in world.logbook.read(world.trace, program.component)
                if event.id > self.logged_event and process.started_ns <= event.ns <= end_ns
            ]
            if events:
                self.logged_event = events[-1].id
                lines = [*process.lines, *format_entries(events)]
                process.lines = AppendOnlyLog(sorted(lines, key=lambda line: line[0]))
        return process.lines

    def update_meters(self, neighbors: Iterable[Container], now: float, claims: NodeClaims) -> None:
        """Account for the latest sample of the CPU queue."""
        update_meters(self, neighbors, now, claims)

    def drop_clients(self) -> None:
        """Drop all sessions and pending calls because the daemon has stopped."""
        for key in self.sessions:
            self.close_session(key)
        self.waiting, self.kill_timer, self.kill_ns = [], None, 0
        if self.process is not None:
            self.process.attached = {}

    def new_session_key(self) -> str:
        self.last_session += 1
        return f"exec-{self.last_session}"

    def close_session(self, key: str) -> None:
        """End an exec session whose client has disconnected."""
        session = self.sessions.get(key)
        self.sessions = {name: other for name, other in self.sessions.items() if name != key}
        if session is not None:
            session.script.hang_up()

    def awaits_network(self, container_id: str, key: str) -> bool:
        """Return whether a script in this container still waits for the network to answer it."""
        if container_id != self.id or self.process is None:
            return False
        return self.process.find_script(key) is not None

    @property
    def running(self) -> bool:
        """Whether the main process is running."""
        return self.status.state == RUNNING

    @property
    def pod(self) -> str:
        """The pod's name, as `namespace/name`."""
        return f"{self.sandbox.config.namespace}/{self.sandbox.config.name}"
