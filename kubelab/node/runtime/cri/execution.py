"""Execution of programs inside containers, from start to exit.

Every call into a program (start, timer, signal or request) goes through `call_program`. An
exception in a program is logged and ends its process, but never stops the simulation (see
`crashes.py`). When the main process exits, all others in the container end with it. Their timers
and ports are released, exec sessions fail, and the kubelet is notified that the pod has changed.

Upstream: containerd's shim, runc, and the Linux kernel's processes and OOM killer.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import chain
from typing import TYPE_CHECKING, Any, cast

from kubelab.api.objects import Obj, namespace_of
from kubelab.network import resolvconf
from kubelab.network.kernel import Kernel
from kubelab.node.runtime import cpu_meter, gaps, pid_namespace, resource_usage, signals
from kubelab.node.runtime.cri.api import EXITED, RUNNING, CallResult, ExecResult
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.cri.crashes import CrashesMixin
from kubelab.node.runtime.cri.errors import CannotMount, CannotStart, RuntimeErrors
from kubelab.node.runtime.cri.memory import MemoryMixin
from kubelab.node.runtime.cri.ports import PortsMixin
from kubelab.node.runtime.cri.signal_delivery import SignalsMixin
from kubelab.node.runtime.filesystem.bind_mounts import find_mismatch
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.modes import with_permissions
from kubelab.node.runtime.filesystem.mount_table import list_mounts
from kubelab.node.runtime.filesystem.refusals import MAIN_COMMAND, Cause, get_decisive_refusal
from kubelab.node.runtime.host_shell import HOST
from kubelab.node.runtime.hosted import HostedProgram
from kubelab.node.runtime.launcher import Launcher
from kubelab.node.runtime.process import PROGRAM_KEY_PREFIX, Process, Refuse
from kubelab.node.runtime.process_table import EXEC, INIT_PID, MAIN, SIGNAL, get_program_name
from kubelab.node.runtime.secret_values import iter_secret_values, mask_values
from kubelab.node.runtime.server_process import ServerProcess
from kubelab.node.runtime.sessions import Job, ScriptProgram
from kubelab.node.runtime.work import LiveProgram
from kubelab.sim.kernel import Component
from kubelab.sim.user_code.extension import Extension
from kubelab.sim.user_code.mistakes import Mistake

if TYPE_CHECKING:
    from kubelab.node.runtime.filesystem.disk import Disk

OOM_SECONDS = 1.0
SHELLS = ("sh", "ash", "dash", "bash")
# The prefix of the key in `Process.timers` under which a probe has its timeout.
TIMEOUT_PREFIX = "timeout/"
# The maximum size of a termination message, in bytes.
MAX_TERMINATION_MESSAGE_BYTES = 4096
EXEC_ERROR_PREFIX = (
    "OCI runtime exec failed: exec failed: unable to start container process: exec: "
)


class ExecutionMixin(CrashesMixin, PortsMixin, SignalsMixin, MemoryMixin, RuntimeErrors, Component):
    """The part of `Runtime` that runs programs and their processes."""

    node: str
    disk: Disk
    containers: dict[str, Container]
    programs: dict[str, type]
    launcher: Launcher
    # By namespace, every value of a Secret that the kubelet has fetched.
    secret_values: dict[str, tuple[str, ...]]

    if TYPE_CHECKING:

        @property
        def kernel(self) -> Kernel: ...

        def leave(self) -> None: ...

        def reload_files(self) -> None: ...

        def add_notices(self, result: ExecResult | None) -> ExecResult | None: ...

        def answer(
            self, caller: str, call_id: int, answer: CallResult, seconds: float = 0.0
        ) -> None: ...

    def generate_id(self) -> str:
        """Generate a random ID of 64 hexadecimal digits."""
        chance = self.chance
        return "".join(f"{chance.random_uint64():016x}" for _ in range(4))

    def add_secret(self, secret: Obj) -> None:
        """Keep a Secret's values out of the records, also after it has been changed or deleted."""
        space = namespace_of(secret)
        values = (*self.secret_values.get(space, ()), *iter_secret_values(secret))
        self.secret_values[space] = tuple(dict.fromkeys(values))

    def mask(self, container_id: str, text: str) -> str:
        """Return a container's command line or output as a record may contain it."""
        container = self.containers.get(container_id)
        if container is None:
            return text
        values = self.secret_values.get(container.pod.partition("/")[0], ())
        return mask_values(text, values, container.config.image)

    def mask_all(self, text: str) -> str:
        """Like `mask`, for an error that may be about any of the node's containers."""
        return mask_values(text, tuple(chain.from_iterable(self.secret_values.values())), "")

    # Starting and exiting.

    def prepare(self, container: Container) -> None:
        """Select the program for a container. Raises CannotStart."""
        config = container.config
        argv = container.record.get_argv(config.command, config.args)
        process = Process(
            cast(Any, self), container.id, container.sandbox, config, argv, container.custom
        )
        # An adopted container is already running.
        if container.status.state != RUNNING:
            self._check_mounts(process)
        try:
            program = self.launcher.select_program(process)
        except CannotStart as problem:
            program = self.get_fallback_program(problem)
            if program is None:
                raise
        except Mistake as mistake:
            raise CannotStart("", str(mistake).partition("\n")[0]) from None
        except Exception as exception:
            error = self.record_crash(container.id, "".join(argv[:1]), exception)
            process.files.record_refusal(Cause.INTERNAL_ERROR, error.program)
            raise CannotStart("", error.log_line) from None
        container.process, process.program = process, program

    def _check_mounts(self, process: Process) -> None:
        if mount := find_mismatch(process.files):
            path = normalize_path(mount.container_path)
            is_directory = path not in process.files.own
            process.files.record_refusal(Cause.MOUNT_MISMATCH, path, is_directory=is_directory)
            source = f"{mount.host_path}/{mount.sub_path}".rstrip("/")
            raise CannotMount(source, mount.container_path)

    def start_server(self, server: ServerProcess) -> None:
        """Start a program for a script."""
        self.note(program=self._describe_program(server))
        self.note_effect("process")
        self.call_program(server, "start")
        server.update_cpu_usage()

    def launch_program(self, container: Container) -> None:
        """Start a container's program. Raises CannotStart."""
        if container.process is None:
            self.prepare(container)
        config, process = container.config, container.process
        assert process is not None
        process.started_ns = self.now
        container.status = container.status._replace(state=RUNNING, started_ns=self.now)
        process.update_cpu_usage()
        self._write_defaults(process)
        pid_namespace.join_namespace(process)
        process.begin()
        self.note(program=self._describe_program(process))
        memory = resource_usage.get_base_memory(container)
        self.note(base_mib=memory >> 20)
        if config.memory_limit_bytes and memory > config.memory_limit_bytes:
            self.after(OOM_SECONDS, "out_of_memory", container.id)
        self.call_program(process, "start")

    def _write_defaults(self, process: Process) -> None:
        config = process.sandbox.config
        own = process.files.own
        own.setdefault(process.config.message_path, with_permissions("", 0o666))
        own["/etc/hostname"] = f"{config.hostname}\n"
        own["/etc/hosts"] = process.sandbox.render_hosts()
        own["/etc/resolv.conf"] = resolvconf.render(config.resolv_conf)
        own["/proc/mounts"] = "".join(
            f"{' '.join(row)} 0 0\n" for row in list_mounts(process.config)
        )

    def call_program(self, process: Process, method: str, *args: Any) -> Any:
        """Call a method of a process's program, and exit the process if the method raises."""
        handler = getattr(process.program, method, None)
        if handler is None:
            # A learner's class only has to define the methods that it needs.
            return Refuse
        files, was_called, result = process.files, process.is_called, Refuse
        outer_user, files.user, process.is_called = files.user, process.user, True
        try:
            result = handler(process, *args)
        except OSError as error:
            process.log(str(error))
            process.exit(1)
        except Exception as exception:
            command = "".join(process.argv[:1])
            self.exit_crashed(process, self.record_crash(process.container_id, command, exception))
        finally:
            files.user, process.is_called = outer_user, was_called
        if isinstance(process, ServerProcess) and not was_called:
            process.wake_caller()
        return result

    def add_program(self, name: str, program: type) -> None:
        """Register a learner's class as the program of an image, such as `mine` or `shop/mine`."""
        self.note(image=name, program=program.__name__)
        self.programs[name] = program

    def exited(self, process: Process, code: int, reason: str = "", ended_by: str = "") -> None:
        """Handle the exit of the main process, which ends the container."""
        container = self.containers[process.container_id]
        tail = process.tail()
        self._record_cause(container, process, code)
        self.release_process(process, code)
        if container.runs_elsewhere:
            self._continue_as_unknown(container, process)
            return
        self.cancel(container.kill_timer)
        container.kill_timer = None
        message = process.files.text(container.config.message_path) or ""
        container.status = container.status._replace(
            state=EXITED,
            finished_ns=self.now,
            exit_code=code,
            message=message[-MAX_TERMINATION_MESSAGE_BYTES:],
            reason=reason or ("Completed" if code == 0 else "Error"),
            log_tail=tail,
        )
        process.runtime.ended_cpu_seconds += cpu_meter.read_meter(
            container, process.runtime.seconds
        ).used
        container.meter = None
        process.update_cpu_usage()
        self.promote()
        self.note(ended=container.config.name, pod=container.pod, exit_code=code)
        self.note(reason=container.status.reason)
        self._record_exit(container, "request" if container.waiting else ended_by)
        for session in container.sessions.values():
            self.answer(session.caller, session.call_id, CallResult(True, ExecResult(137, "")))
        container.sessions = {}
        for call_id, caller in process.attached.items():
            self.answer(caller, call_id, CallResult(True, ExecResult(code, "")))
        process.attached = {}
        for caller, call_id in container.waiting:
            self.answer(caller, call_id, CallResult(True))
        container.waiting = []
        if not self.orphaned:
            self.send(f"kubelet/{self.node}", "changed", container.status.pod_uid)
        if process.pid == INIT_PID and process.table.entries:
            # The namespace ends with its first process, so the containers that target it do too.
            for other in pid_namespace.list_neighbors(process):
                if other.table is process.table:
                    self.force_kill_container(self.containers[other.container_id])

    def _record_cause(self, container: Container, process: Process, code: int) -> None:
        """Keep the refusal, if any, because of which a container's main process ends."""
        others = [
            entry.argv[0]
            for entry in process.table.entries.values()
            if (entry.container_id, entry.origin) == (container.id, MAIN)
            and entry.pid != process.pid
        ]
        if container.waiting:
            # It was asked to stop.
            process.files.pass_refusal()
        elif code == 0 and others:
            process.files.record_refusal(Cause.IN_BACKGROUND, get_program_name(others[0]))
        elif code == 0 and isinstance(process.program, ScriptProgram):
            refusal = get_decisive_refusal(self, container.pod, container.config.name)
            # Only a lack of input explains why a script has ended without an error.
            if refusal is None or refusal["cause"] != Cause.NO_INPUT.value:
                process.files.pass_refusal()
            argv = process.program.argv
            if len(argv) == 1 and get_program_name(argv[0]) in SHELLS:
                process.files.record_refusal(Cause.NO_INPUT, argv[0])
        refusal = process.files.get_refusal()
        if process.gap and not container.waiting and code != 137:
            # What a guessed program is refused says nothing about the real one.
            if refusal is None or process.gap["cause"] == Cause.GUESSED:
                gaps.record_gap(process, process.gap, EXEC)
        self.keep_refusal(container, MAIN_COMMAND)

    def keep_refusal(self, container: Container, command: tuple[str, ...]) -> None:
        """Keep the current event's refusal as the reason why a command has failed."""
        name, process = container.config.name, container.process
        if process and (
            gap := gaps.doubt(process, get_decisive_refusal(self, container.pod, name))
        ):
            gaps.record_gap(process, gap, EXEC)
        container.refusals[command] = get_decisive_refusal(self, container.pod, name)

    def end_check(self, container: Container, command: tuple[str, ...], result: object) -> None:
        """Keep the reason why a probe or a hook has failed, now that its command has ended."""
        gap, process = container.probe_gaps.pop(command, None), container.process
        has_failed = isinstance(result, ExecResult) and result.exit_code != 0
        # A probe's script may fail many lines, or a whole request, after the gap.
        if gap and has_failed and process and process.files.get_refusal() is None:
            gaps.record_gap(process, gap, EXEC)
        self.keep_refusal(container, command)

    def _record_exit(self, container: Container, ended_by: str) -> None:
        """Record what ended a container. One event can end several."""
        record: dict[str, object] = {"pod": container.pod, "container": container.config.name}
        if ended_by:
            record["ended_by"] = ended_by
        elif container.status.exit_code:
            tail = self.mask(container.id, container.status.log_tail)
            record["last_lines"] = tail.splitlines()[-3:]
        if not ended_by and container.status.exit_code and container.refusals.get(MAIN_COMMAND):
            record["refusal"] = container.refusals[MAIN_COMMAND]
        self.note(exits=[*self.world.detail.get("exits", ()), record])

    def release_process(self, process: Process, code: int) -> None:
        """End a main process and everything else in its container."""
        process.exited = True
        if process.partial:
            process.write("\n")
        for each in process.list_programs():
            self.release_program(each)
        process.shells, process.jobs, process.servers = {}, {}, {}
        process.table.remove_container(process, code)

    def release_program(self, process: Process) -> None:
        """Release the timers, ports, requests and hosted component of a process."""
        process.exited = True
        for timer in process.timers.values():
            self.cancel(timer)
        for protocol, port in process.ports:
            self.kernel.close(process.ip, protocol, port)
        process.timers, process.ports = {}, []
        if isinstance(program := resource_usage.own_program(process.program), LiveProgram):
            program.release()
        if isinstance(process.program, HostedProgram):
            self._end_component(process.program)

    def _continue_as_unknown(self, container: Container, ended: Process) -> None:
        """Keep a container running as an unknown program after it exits for lack of its real
        files.
        """
        status, container.runs_elsewhere = container.status, False
        process = self.start_stand_in(container)
        container.status, process.started_ns = status, ended.started_ns

    def start_stand_in(self, container: Container) -> Process:
        """Start a program that only keeps a container running."""
        config = container.config
        argv = container.record.get_argv(config.command, config.args)
        process = Process(cast(Any, self), container.id, container.sandbox, config, argv)
        container.process, process.program = process, self.launcher.create_stand_in()
        self.launch_program(container)
        return process

    def processes(self) -> tuple[str, ...]:
        """Return the components, such as CoreDNS, that run in this node's containers."""
        programs = [c.program for c in self.containers.values() if c.running]
        return tuple(p.component for p in programs if isinstance(p, HostedProgram) and p.component)

    def end_hosted_programs(self) -> None:
        """End the components of the containers that were running when the power went off.

        Each program decides what is left: CoreDNS is removed, while etcd keeps its data.
        """
        for container in self.containers.values():
            if container.running and isinstance(container.program, HostedProgram):
                container.program.end(self.world)

    def _end_component(self, program: HostedProgram) -> None:
        """Remove a container's hosted component and close its ports."""
        program.end(self.world)
        listeners = self.kernel.listeners
        owned_ports = [key for key in listeners if listeners[key].owner == program.component]
        for ip, protocol, port in owned_ports:
            self.kernel.close(ip, protocol, port)

    def force_kill_container(
        self, container: Container, reason: str = "", ended_by: str = "sigkill"
    ) -> None:
        """Kill a container with SIGKILL, which its program cannot handle."""
        if container.process is not None and container.running:
            container.runs_elsewhere, main = False, container.process
            main.note(SIGNAL, main.pid, signal="SIGKILL", sender=0, outcome=signals.FATAL)
            self.exited(main, 137, reason, ended_by)

    def overuse(self, container_id: str) -> None:
        """Schedule an OOM kill for a container that has exceeded its memory limit."""
        container = self.containers.get(container_id)
        if container is not None:
            self.note(pod=container.pod, container=container.config.name)
            self.after(OOM_SECONDS, "out_of_memory", container_id)

    def out_of_memory(self, container_id: str) -> None:
        """Kill a container that has exceeded its memory limit."""
        container = self.containers.get(container_id)
        if container is not None and container.running:
            limit = container.config.memory_limit_bytes
            self.note(pod=container.pod, container=container.config.name, limit_bytes=limit)
            self.force_kill_container(container, "OOMKilled")

    # Timers.

    def program_timer(self, container_id: str, name: str, key: str = MAIN) -> None:
        """Handle the expiry of a timer set by one of a container's programs or commands."""
        container = self.containers.get(container_id)
        if container is None or not container.running or (main := container.process) is None:
            return
        self.note(pod=container.pod, container=container.config.name, timer=name)
        process = main.servers.get(key, main)
        process.timers.pop(name, None)
        was_busy = process.busy.pop(name, None)
        # Even a periodic program can change what the next probe or eviction check finds.
        self.stirred = self.now
        if process is main and (script := main.find_script(name)) is not None:
            script.resume(0)
            self.on_job_advanced(main, name)
        else:
            self.call_program(process, "timer", name)
        if was_busy:
            process.update_cpu_usage(if_threads_changed=True)

    def on_job_advanced(self, process: Process, key: str) -> None:
        """Update the exec session or main process that may be waiting for a job that has
        advanced.
        """
        key = self.launcher.propagate_progress(process, key)
        container = self.containers.get(process.container_id)
        if container is None or process.exited:
            return
        if key in container.sessions:
            self._poll_session(container, key)
        elif isinstance(container.program, ScriptProgram):
            container.program.look(process)

    # Exec sessions and their network requests.

    def execute_command(
        self,
        container: Container,
        argv: tuple[str, ...],
        caller: str,
        call_id: int,
        stdin: str = "",
        *,
        origin: str = EXEC,
        timeout_seconds: float = 0,
    ) -> CallResult | None:
        """Run a command in a container, and return its result or None if it is still running.

        A probe or a hook always succeeds if the container's program is unknown.
        """
        if not container.running or container.process is None:
            return CallResult(False, None, "container is not running")
        try:
            session = self.launcher.open_exec(container, argv, stdin, probes=origin != EXEC)
        except CannotStart as problem:
            return CallResult(False, None, f"{EXEC_ERROR_PREFIX}{problem.text}: unknown")
        if isinstance(session, ExecResult):
            return CallResult(True, session)
        session.begin(origin)
        result = session.get_result()
        if result is not None:
            self.note(
                exit_code=result.exit_code, output=self.mask(container.id, result.output)[:200]
            )
            return CallResult(True, result)
        if container.running:
            session.caller, session.call_id = caller, call_id
            session.command = () if origin == EXEC else argv
            container.sessions[session.key] = session
            if timeout_seconds:
                args = ("exec_timeout", container.id, session.key)
                timer = self.after(timeout_seconds, *args)
                container.process.timers[TIMEOUT_PREFIX + session.key] = timer
            return None
        return CallResult(True, ExecResult(137, ""))

    def exec_timeout(self, container_id: str, key: str) -> None:
        """Kill a probe that has run out of time. What it has started keeps running."""
        container = self.containers.get(container_id)
        if container is not None and key in container.sessions and (main := container.process):
            self.note(pod=container.pod, container=container.config.name)
            self.signal_process(main, 0, container.sessions[key].script.pid, "SIGKILL")

    def _poll_session(self, container: Container, key: str) -> None:
        """Send the result to the caller if the session has finished."""
        session = container.sessions.get(key)
        result = session.get_result() if session else None
        if session and result is not None:
            del container.sessions[key]
            self.cancel(session.script.process.timers.pop(TIMEOUT_PREFIX + key, None))
            self.note(
                exit_code=result.exit_code, output=self.mask(container.id, result.output)[:200]
            )
            if session.command:
                self.end_check(container, session.command, result)
            if container.id == HOST:
                self.leave()
                result = self.add_notices(result)
            self.answer(session.caller, session.call_id, CallResult(True, result))
        elif container.id == HOST:
            self.reload_files()

    def finished(self, token: tuple[str, str], result: object) -> None:
        """Pass a result from the network tools to the command or program that requested it."""
        if token[1].startswith(PROGRAM_KEY_PREFIX):
            self.deliver_response(token[0], token[1], result)
        else:
            self.resume(token, lambda script: script.accept_response(result))

    def network_failed(self, token: tuple[str, str]) -> None:
        """Fail a network request that could not be carried out."""
        if token[1].startswith(PROGRAM_KEY_PREFIX):
            self.deliver_response(token[0], token[1], None)
        else:
            self.resume(token, lambda script: 1)

    def resume(self, token: tuple[str, str], deliver: Callable[[Job], int | None]) -> bool:
        """Give a response to the script that waits for it, and return whether it has continued.

        `deliver` returns the status of the script's command, or None if that keeps waiting.
        """
        container = self.containers.get(token[0])
        if container is None or not container.running or container.process is None:
            return False
        self.note(pod=container.pod, container=container.config.name)
        script = container.process.find_script(token[1])
        if script is None or not script.awaits_response or (status := deliver(script)) is None:
            return False
        script.resume(status)
        self.on_job_advanced(container.process, token[1])
        return True

    def _describe_program(self, process: Process) -> str:
        """Return a program's name for the trace."""
        program: Any = process.program
        if isinstance(program, ScriptProgram):
            return self.mask(process.container_id, " ".join(program.argv))[:80]
        kind: type = program.guard.program if isinstance(program, Extension) else type(program)
        return kind.__name__
