"""A process in a container, as its program sees it.

A program (see `launcher.py`) is called when it starts, when a timer expires, and when a
signal or request arrives. It acts through its process: it sets timers, listens on ports, writes
files and logs, and exits. All state is plain data, so a world can be copied while programs are
running.

A `Process` is a container's main process, which also holds what belongs to the whole container,
such as its files and its log. A program that a script starts gets a `ServerProcess`.

Upstream: a Linux process under runc and a shim. Not simulated: limits other than memory.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from kubelab.api.objects import merge_fields
from kubelab.network import hosts, resolvconf
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.runtime import cpu_meter, images
from kubelab.node.runtime.cri.api import ContainerConfig, Sandbox
from kubelab.node.runtime.custom_images.image import CustomImage
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.filesystem.accounts import PASSWD, find_account
from kubelab.node.runtime.filesystem.files import FileSystem
from kubelab.node.runtime.image_records.known import get_record
from kubelab.node.runtime.process_table import (
    CLOSE,
    INIT_PID,
    LISTEN,
    MAIN,
    PROCESSES_KEY,
    ProcessEntry,
    ProcessTable,
)
from kubelab.node.runtime.resource_usage import busy_threads
from kubelab.node.runtime.upstream import Upstream
from kubelab.sim.interface.public import HidesInternals
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.tree import Obj

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.runtime_service import Runtime
    from kubelab.node.runtime.server_process import ServerProcess

TOKEN_PATH = "/var/run/secrets/kubernetes.io/serviceaccount/token"
ANONYMOUS = "system:anonymous"
# The key prefix of network requests made by a program rather than a shell command.
PROGRAM_KEY_PREFIX = "program:"
LOG_TAIL_LINES, LOG_TAIL_BYTES = 80, 2048
# Rotation always keeps this many lines, unless they exceed the kubelet's containerLogMaxSize.
MIN_LOG_LINES, MAX_LOG_BYTES = 5000, 10 << 20
# The length of the timestamp and the stream name before each line in a log file.
LOG_PREFIX_BYTES = 40
# A shorter sleep is not recorded as a hold, and neither is one among very many.
MIN_HELD_SECONDS, MAX_HELD_TIMERS = 2, 32


class NoAnswer:
    """Return this from `request` to leave the client waiting."""


class Refuse:
    """Return this from `request` to close the connection."""


class Unhandled:
    """Return this from `signal` if the program has no handler for the signal."""


class Deferred:
    """Return this from `request` to respond later, without any other effect.

    The runtime then calls the program's `handle(process, flow, port, payload)`, and the program
    passes `flow` to `process.respond` when the response is ready.
    """


class Relay(Protocol):
    """What a proxy remembers about a request that it has forwarded."""

    def finish(self, process: Process, response: HttpResponse) -> HttpResponse:
        """Complete the response that the client gets, once no other server will be tried."""


class Forward(NamedTuple):
    """Return this from `request` to forward the request to another server.

    The program's `answered` method then builds the response from that server's response.
    With an `upstream`, one of its servers takes the place of the URL's host.
    """

    url: str
    method: str = "GET"
    headers: tuple[tuple[str, str], ...] = ()
    body: str = ""
    upstream: Upstream | None = None
    relay: Relay | None = None


class WorkerPool:
    """The deferred requests that a port is handling, and those that wait for a worker."""

    def __init__(self, size: int) -> None:
        self.size = size
        self.active: dict[int, None] = {}
        # The flow, the payload and the client of each waiting request.
        self.waiting: list[tuple[int, object, tuple[str, int]]] = []
        # Until when the requests of loads occupy all workers, on the CPU model's clock.
        self.loaded_until = 0.0


def build_image_files(base: images.ImageReference, custom: CustomImage | None) -> dict[str, str]:
    """Return the files with which a container of an image starts."""
    # A build starts from the files of its base image, and may have removed some of them.
    files = base_images.copy_files(base) if custom is None or custom.description else {}
    files = files | dict(custom.files) if custom else files
    # These are not part of a build, so images in saved clusters get them and keep their digests.
    return base_images.NGINX_INCLUDES | files if base_images.CONFIGURATION in files else files


class Process(HidesInternals):
    """A running container, as seen from inside."""

    _internal = (
        "begin", "find_script", "forwards", "gap", "gap_pid", "has_process_tree", "is_called",
        "is_resumed", "key", "list_programs", "main", "note", "origin", "run_depth", "servers",
        "shells", "steps_left", "table",
    )  # fmt: skip

    # The key of the process in the table, and in its timers and requests.
    key = origin = MAIN
    pid = INIT_PID
    program: Any = None
    # Whether a method of the program is running.
    is_called = False
    # Whether nested shells and foreground commands have PIDs. Outside containers, only jobs do.
    has_process_tree = True
    # The instructions that the scripts may still run together, and how many of them are running.
    steps_left = run_depth = 0

    # Commands that this machine has in addition to the standard ones.
    commands: Mapping[str, Any] = {}
    # The memory that the program has acquired since it started.
    acquired_bytes = 0
    # The most cores that the program can use, or 0 for any number.
    max_cores = 0
    # The workers of each port that handles only some deferred requests at a time.
    pools: Mapping[int, WorkerPool] = {}
    # Whether it was already running when its cluster was saved.
    is_resumed = False
    # Whether a program that is not simulated has run, which may have installed others.
    has_skipped_program = False
    # What kubelab has not simulated of the container's own work, and in which process.
    gap: Obj | None = None
    gap_pid = 0
    # The requests that wait for another server, with those of an upstream tried so far, by flow.
    forwards: Mapping[int, tuple[Forward, tuple[int, ...]]] = {}

    def __init__(
        self,
        runtime: Runtime,
        container_id: str,
        sandbox: Sandbox,
        config: ContainerConfig,
        argv: tuple[str, ...],
        custom: CustomImage | None = None,
    ) -> None:
        self.runtime = runtime
        self.container_id = container_id
        self.sandbox = sandbox
        self.config = config
        self.custom = custom
        # A custom image has the system and the tools of its base image.
        self.image = images.parse(custom.base if custom else config.image)
        self.record = get_record(config.image, custom)
        # Whether the contents of the image are unknown.
        self.unknown = not base_images.is_known(self.image)
        self.system = base_images.get_base_system(self.image)
        env = dict((*(custom.env if custom else ()), *config.env))
        self._reset(argv, config.working_dir or self.record.working_dir, env)
        self.files = FileSystem.for_container(
            runtime.disk, sandbox, config, build_image_files(self.image, custom)
        )
        self.files.seed, self.files.image_volumes = container_id, self.record.volumes
        if config.user[0]:
            if account := find_account(self.files.own.get(PASSWD, ""), config.user[0]):
                self.env.setdefault("HOME", account[1])
        self.table = ProcessTable()
        # How long the container took to open its first port, or 0 if it has opened none.
        self.startup_ns = 0
        self.lines: AppendOnlyLog[tuple[int, str]] = AppendOnlyLog()
        # The number of earlier lines that rotation has removed.
        self.rotated_lines = 0
        # The current line of output, until its newline is written.
        self.partial = ""
        # What runs the container's processes, by key: the scripts that the runtime has started,
        # their jobs (see `sessions.Job`), and the programs that they have started.
        self.shells: dict[str, Any] = {}
        self.jobs: dict[str, Any] = {}
        self.servers: dict[str, ServerProcess] = {}
        # The attached clients that receive the output, by call ID.
        self.attached: dict[int, str] = {}
        # The packages that a package manager was asked to install.
        self.packages: tuple[str, ...] = ()

    def _reset(self, argv: tuple[str, ...], directory: str, env: dict[str, str]) -> None:
        """Set up what each process has for itself."""
        self.argv, self.working_dir, self.env = argv, directory, env
        # The official entrypoint script through which the program was started, if any.
        self.entrypoint = ""
        self.user = self.config.user
        self.started_ns = self.runtime.now
        self.timers: dict[str, int] = {}
        # The threads that each waiting script keeps busy until its timer fires or is stopped.
        self.busy: dict[str, float] = {}
        self.ports: list[tuple[str, int]] = []
        self.exited = False
        # The address and port of the client whose request is being handled.
        self.peer = ("", 0)

    # Information for programs.

    @property
    def main(self) -> Process:
        """The container's main process."""
        return self

    @property
    def pod_name(self) -> str:
        """The pod's name, which is also its hostname."""
        return self.sandbox.config.name

    def environment(self) -> dict[str, str]:
        """Return all environment variables, including the image's, in the order they were set."""
        variables = {"PATH": "", "HOSTNAME": "", **dict(self.record.env)}
        home = "/" if self.config.user[0] else "/root"
        variables["HOSTNAME"] = self.sandbox.config.hostname or self.pod_name
        if self.config.tty:
            variables["TERM"] = "xterm"
        return {**variables, **self.env, "HOME": self.env.get("HOME", home)}

    @property
    def namespace(self) -> str:
        """The pod's namespace."""
        return self.sandbox.config.namespace

    @property
    def is_expected_to_exit(self) -> bool:
        """Whether the manifest suggests that the process finishes its work and exits."""
        return self.config.finite or self.config.one_off

    def get_setting(self, *names: str) -> str:
        """Return the first of these variables that is set, directly or in a file (`NAME_FILE`)."""
        for name in names:
            path = self.env.get(f"{name}_FILE")
            if value := self.env.get(name) or (path and self.files.text(path)):
                return value.removesuffix("\n") if path else value
        return ""

    def account(self) -> str:
        """Return the user that the process authenticates as with its service account token."""
        token = self.files.read(TOKEN_PATH) or ""
        claims = token.split(".")[1] if token.count(".") == 2 else ""
        if not claims:
            return ANONYMOUS
        payload = json.loads(base64.urlsafe_b64decode(claims + "=" * (-len(claims) % 4)))
        return str(payload.get("sub", ANONYMOUS))

    @property
    def ip(self) -> str:
        """The pod's IP address."""
        return self.sandbox.ip

    def lookup(self) -> Obj:
        """Return the resolver configuration of the process."""
        conf = resolvconf.apply_edits(self.sandbox.lookup(), self.files.text(resolvconf.PATH))
        text = self.files.text("/etc/hosts")
        if text is not None and text != self.sandbox.render_hosts():
            entries = [{"ip": ip, "hostnames": [name]} for name, ip in hosts.parse(text).items()]
            conf = merge_fields(conf, hosts=entries)
        return resolvconf.with_musl_rules(conf) if self.system.musl else conf

    @property
    def now(self) -> int:
        """The virtual time, in nanoseconds since the Unix epoch."""
        return self.runtime.now

    @property
    def attempt(self) -> int:
        """The number of times this container has been restarted in its pod."""
        return self.config.attempt

    def elapsed_seconds(self) -> float:
        """Return the number of seconds since the process started."""
        return (self.runtime.now - self.started_ns) / 1e9

    # Actions for programs.

    def after(
        self, seconds: float, name: str, *, background: bool | None = None, goal: str = "finish"
    ) -> None:
        """Set a timer that calls the program's `timer(process, name)` method when it expires.

        Mark a repeating timer as `background`, so that the simulation does not wait for it.
        `goal` says what the program does then, as in "waits 10 s for the program to start".
        """
        self.runtime.cancel(self.timers.get(name))
        self.timers[name] = self.runtime.after(
            seconds, "program_timer", self.container_id, name, self.key, background=background
        )
        # A server that merely sleeps is not what anything waits for.
        is_awaited = self.config.finite or self.config.one_off or name != "main"
        is_routine = self.runtime.world.background if background is None else background
        is_notable = seconds > MIN_HELD_SECONDS and len(self.timers) <= MAX_HELD_TIMERS
        if is_notable and is_awaited and not is_routine:
            pod = self.sandbox.config
            self.runtime.hold(
                Subject("Pod", f"{pod.namespace}/{pod.name}"),
                Reason.PROGRAM,
                until_ns=self.runtime.now + round(seconds * 1e9),
                timer=self.timers[name],
                slot=f"{self.container_id}/{self.key}/{name}",
                uid=pod.uid,
                container=self.config.name,
                goal=goal,
            )

    def note_effect(self, effect: str) -> None:
        """Record a change, unless the process runs outside the cluster, as the terminal does."""
        if runtime := self.files.disk.runtime:
            runtime.note_effect(effect)

    def changed(self, name: str) -> None:
        """Wake the command that follows a changed file. BusyBox polls once per second."""
        script = self.find_script(name)
        if script is not None and script.followed and name not in self.timers:
            self.after(0.0 if self.system.gnu else 1.0, name, background=True)

    def stop_timer(self, name: str) -> None:
        """Cancel a timer."""
        self.runtime.cancel(self.timers.pop(name, None))
        if self.busy.pop(name, None):
            self.update_cpu_usage()

    def update_cpu_usage(self, *, if_threads_changed: bool = False) -> None:
        """Tell the node's CPU meters that this container's demand or settings have changed."""
        containers = self.runtime.containers
        container = containers.get(self.container_id)
        if container is None:
            return
        meter = container.meter
        if not (if_threads_changed and meter and meter.threads == busy_threads(container)):
            cpu_meter.update_meters(container, containers.values(), self.runtime.seconds)

    def listen(self, port: int, protocol: str = "TCP") -> None:
        """Listen on a port. Requests are passed to `request(process, port, protocol, payload)`."""
        if (protocol, port) not in self.ports:
            self.runtime.listen(self, port, protocol)
            self.ports.append((protocol, port))
            self.note(LISTEN, self.pid, protocol=protocol, port=port)
            main = self.main
            main.startup_ns = main.startup_ns or max(self.now - main.started_ns, 1)

    def ask(self, key: str, verb: str, name: str, *more: Any) -> None:
        """Look up a name (`resolve`) or send a request (`curl`).

        The result is passed to the program's `answered(process, key, result)` method.
        """
        self.runtime.ask(self, f"{PROGRAM_KEY_PREFIX}{self.key}:{key}", verb, name, *more)

    def respond(self, flow: int, response: object) -> None:
        """Send the response to a deferred request, or `Refuse` to close its connection."""
        self.runtime.respond(flow, response)
        self.runtime.release_worker(self, flow)

    def close(self, port: int, protocol: str = "TCP") -> None:
        """Stop listening on a port."""
        if (protocol, port) in self.ports:
            self.ports.remove((protocol, port))
            self.runtime.close(self, port, protocol)
            self.note(CLOSE, self.pid, protocol=protocol, port=port)

    def log(self, line: str) -> None:
        """Write a line to the container's log."""
        self.lines.append((self.runtime.now, line))
        if self.attached:
            self.runtime.broadcast_output(self, line + "\n")

    def write(self, text: str) -> None:
        """Write text to stdout. Complete lines are added to the log."""
        *complete_lines, self.partial = (self.partial + text).split("\n")
        for line in complete_lines:
            self.lines.append((self.runtime.now, line))
        if self.attached:
            self.runtime.broadcast_output(self, text)

    def exit(self, code: int = 0) -> None:
        """Exit the process. The exit of the main process ends the container."""
        if not self.exited:
            self.runtime.exited(self, code)

    def become(
        self, argv: tuple[str, ...] = (), user: tuple[int, int, tuple[int, ...]] | None = None
    ) -> None:
        """Change the command line that `ps` shows, or the UID, GID and groups of the process."""
        self.user = user or self.user
        if self.is_called:
            self.files.user = self.user
        if entry := self.table.entries.get(self.pid):
            self.table.change(self, entry._replace(argv=argv or entry.argv, uid=self.user[0]))

    def daemonize(self) -> None:
        """Continue in a child process, and exit with code 0. A main process ends its container."""
        self._fork()
        self.exit(0)

    def _fork(self) -> int:
        """Add a child that takes over the ports, and return its PID."""
        entry, pid = self.table.entries[self.pid], self.table.allocate_pid()
        self.table.add(self, entry._replace(pid=pid, parent=self.pid))
        for protocol, port in self.ports:
            self.note(CLOSE, self.pid, protocol=protocol, port=port)
            self.note(LISTEN, pid, protocol=protocol, port=port)
        return pid

    # Methods for the runtime.

    def begin(self) -> None:
        """Add the main process to the table."""
        argv = self.argv or self.record.cmd or (base_images.get_family(self.image),)
        entry = ProcessEntry(self.pid, 0, self.container_id, MAIN, argv, self.user[0], MAIN)
        self.table.add(self, entry)

    def note(self, kind: str, pid: int, **facts: object) -> dict[str, object]:
        """Add a record about one of the container's processes to the current event."""
        if not self.has_process_tree:
            return {}
        pod = self.sandbox.config
        if isinstance(argv := facts.get("argv"), tuple):
            facts["argv"] = tuple(self.runtime.mask(self.container_id, word) for word in argv)
        record = {
            "kind": kind,
            "pod": f"{pod.namespace}/{pod.name}",
            "container": self.config.name,
            "id": self.container_id[:12],
            "pid": pid,
            **facts,
        }
        self.runtime.world.detail.setdefault(PROCESSES_KEY, []).append(record)
        return record

    def find_script(self, key: str) -> Any:
        """Return the container's running script with a key, or None."""
        return self.jobs.get(key) or self.shells.get(key)

    def list_programs(self) -> list[Process]:
        """Return the container's main process, and the programs that its scripts have started."""
        return [self, *self.servers.values()]

    def rotate_log(self, ns: int) -> None:
        """Drop the lines from before a time, within `MIN_LOG_LINES` and `MAX_LOG_BYTES`."""
        size = 0
        for kept, (written_ns, line) in enumerate(reversed(self.lines)):
            if size >= MAX_LOG_BYTES or (kept >= MIN_LOG_LINES and written_ns < ns):
                dropped = len(self.lines) - kept
                self.rotated_lines += dropped
                self.lines = AppendOnlyLog(list(self.lines.iter_from(dropped)))
                return
            size += LOG_PREFIX_BYTES + len(line)

    def tail(self) -> str:
        """Return the end of the log, which the kubelet can use as a termination message."""
        lines = self.lines[max(0, len(self.lines) - LOG_TAIL_LINES) :]
        return ("".join(f"{line}\n" for _, line in lines) + self.partial)[-LOG_TAIL_BYTES:]


class Program:
    """The behavior of an image. Subclasses override the hooks, and must store only plain data.

    Set `steady` if responses do not depend on when the request arrives.
    """

    steady = False

    def start(self, process: Process) -> None:
        """Handle the start of the process."""

    def timer(self, process: Process, name: str) -> None:
        """Handle the expiry of a timer set with `process.after`."""

    def signal(self, process: Process, name: str) -> type[Unhandled] | None:
        """Handle a signal other than SIGKILL, or return Unhandled.

        Most signals end a process that does not handle them, unless it is process 1.
        """
        return Unhandled

    def accept_handshake(self, process: Process, port: int, request: HttpRequest) -> bool:
        """Return whether a port speaks TLS. If it does not, `request` is never called for HTTPS."""
        return False

    def get_certificate(self, port: int, request: HttpRequest) -> str:
        """Return the PEM chain that a TLS port presents, or nothing if it is not simulated."""
        return ""

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        """Handle a request on a port, and return a response, NoAnswer or Refuse."""
        return Refuse

    def answered(self, process: Process, key: str, result: Any) -> Any:
        """Handle the result of `process.ask` or of a forwarded request.

        For a forwarded request, return the response to send to the original client.
        """

    def get_attach_notice(self, process: Process) -> str:
        """Return the line that a client sees when it attaches, if there is one."""
        return ""

    def save_state(self) -> str:
        """Return what a saved cluster keeps of the program's memory."""
        return ""

    def restore_state(self, process: Process, state: str) -> None:
        """Take back that memory, after the program has started again in an opened cluster."""


class Server(Program):
    """A program that exits with code 0 as soon as it receives a stop signal."""

    def signal(self, process: Process, name: str) -> type[Unhandled] | None:
        if name not in ("SIGTERM", "SIGQUIT", "SIGINT", process.record.stop_signal):
            return Unhandled
        process.log(f"received {name}, exiting")
        process.exit(0)
        return None
