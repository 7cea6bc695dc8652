"""Execution of programs inside containers, from start to exit.

Every call into a program (start, timer, signal or request) goes through `call_program`. An
exception in a learner's program is logged and ends its container with exit code 1, but never stops
the
simulation. When a program exits, its timers and ports are released, its exec sessions fail, and the
kubelet is notified that the pod has changed.

Upstream: containerd's shim, runc, and the Linux kernel's processes and OOM killer.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from kubelab.network import hosts, resolvconf
from kubelab.network.kernel import Kernel
from kubelab.runtime import cpu_meter, pid_namespace, resource_usage
from kubelab.runtime.cri.api import EXITED, RUNNING, CallResult, ContainerConfig, ExecResult
from kubelab.runtime.cri.container import Container
from kubelab.runtime.cri.errors import CannotStart, RuntimeErrors
from kubelab.runtime.cri.exec_session import ExecSession
from kubelab.runtime.cri.memory import MemoryMixin
from kubelab.runtime.cri.ports import PortsMixin
from kubelab.runtime.custom import selection
from kubelab.runtime.filesystem import base_images
from kubelab.runtime.filesystem.disk import normalize_path
from kubelab.runtime.filesystem.modes import EXECUTE, with_permissions
from kubelab.runtime.filesystem.mount_table import list_mounts
from kubelab.runtime.host_shell import HOST
from kubelab.runtime.process import PROGRAM_KEY_PREFIX, Process, Program, Refuse
from kubelab.runtime.programs import catalog as programs
from kubelab.runtime.programs.databases import TcpServer
from kubelab.runtime.programs.fileserver import FileServer
from kubelab.runtime.programs.generic import GenericProgram
from kubelab.runtime.programs.guarded import GuardedProgram
from kubelab.runtime.programs.hosted import HostedProgram, Maker, find_hosted_program
from kubelab.runtime.shell import availability, commands, jobs, variablecommands
from kubelab.runtime.shell.control import WAIT
from kubelab.runtime.shell.lexer import ShellSyntaxError
from kubelab.runtime.shell.program import ShellProgram, describe_program
from kubelab.runtime.shell.shell import Script
from kubelab.runtime.work import LiveProgram
from kubelab.sim.extension import is_built_in
from kubelab.sim.kernel import Component
from kubelab.sim.mistakes import Mistake

if TYPE_CHECKING:
    from kubelab.runtime.filesystem.disk import Disk

OOM_SECONDS = 1.0
# The maximum size of a termination message, in bytes.
MAX_TERMINATION_MESSAGE_BYTES = 4096
EXEC_ERROR_PREFIX = (
    "OCI runtime exec failed: exec failed: unable to start container process: exec: "
)


class ExecutionMixin(PortsMixin, MemoryMixin, RuntimeErrors, Component):
    """The part of `Runtime` that runs programs and their processes."""

    node: str
    disk: Disk
    containers: dict[str, Container]
    programs: dict[str, type]
    makers: dict[str, Maker]

    if TYPE_CHECKING:

        @property
        def kernel(self) -> Kernel: ...

        def leave(self) -> None: ...

        def answer(
            self, caller: str, call_id: int, answer: CallResult, seconds: float = 0.0
        ) -> None: ...

    def generate_id(self) -> str:
        """Generate a random ID of 64 hexadecimal digits."""
        chance = self.chance
        return "".join(f"{chance.random_uint64():016x}" for _ in range(4))

    # Starting and exiting.

    def prepare(self, container: Container) -> None:
        """Select the program for a container. Raises CannotStart."""
        config = container.config
        argv = config.command + config.args
        process = Process(
            cast(Any, self), container.id, container.sandbox, config, argv, container.custom
        )
        try:
            program = self._select_program(config, process)
        except CannotStart as problem:
            program = self.get_fallback_program(problem)
            if program is None:
                raise
        except Mistake as mistake:
            raise CannotStart("", str(mistake).partition("\n")[0]) from None
        except Exception as problem:
            raise CannotStart("", f"{type(problem).__name__}: {problem}") from None
        container.program, container.process = program, process

    def _select_program(self, config: ContainerConfig, process: Process) -> Any:
        """Return the program for a mounted script, or the image's program for the command."""
        program = programs.find_copied_program(process, process.argv)
        if program is None and process.custom is not None:
            env = process.environment()
            program = selection.program_for(process, process.argv, process.working_dir, env)
        if program is not None:
            return program
        reference, argv = process.image, _wrap_script(process.argv, process)
        if argv != process.argv:
            return _select_script_program(process, argv)
        if _runs_unknown_script(process):
            return GenericProgram() if config.finite else programs.image_program(reference)
        if process.custom is not None and argv and commands.basename(argv[0]) == "bash":
            # The image's build may have installed bash.
            return ShellProgram(argv)
        return find_hosted_program(reference, process, self.makers) or programs.program_for(
            reference,
            config.command,
            config.args,
            {
                name: kind if is_built_in(kind) else partial(GuardedProgram, process, kind)
                for name, kind in self.programs.items()
            },
            stdin=config.stdin,
            terminal=config.stdin and config.tty and not config.ports,
        )

    def host(self, script: Script, argv: list[str]) -> bool:
        """Start the image's program from a script. Return False if the image has no such
        program.
        """
        process = script.process
        program = programs.find_copied_program(process, tuple(argv))
        if program is None and process.custom is not None:
            env = variablecommands.build_environment(script)
            program = selection.program_for(process, tuple(argv), script.directory, env)
        program = program or programs.find_called_program(
            process.image, tuple(argv), exits=process.is_expected_to_exit
        )
        container = self.containers[process.container_id]
        if program is None or script.is_captured or not isinstance(container.program, ShellProgram):
            return False
        process.argv = tuple(argv)
        if isinstance(program, (FileServer, TcpServer)):
            # These servers read the script's working directory and exported variables.
            process.env.update(variablecommands.build_environment(script))
            process.working_dir = script.directory
        self.note(program=describe_program(program))
        container.program.host(process, program)
        process.update_cpu_usage()
        return True

    def launch_program(self, container: Container) -> None:
        """Start a container's program. Raises CannotStart."""
        if container.process is None:
            self.prepare(container)
        config, program, process = container.config, container.program, container.process
        assert process is not None
        process.started_ns = self.now
        container.status = container.status._replace(state=RUNNING, started_ns=self.now)
        process.update_cpu_usage()
        self._write_defaults(process)
        pid_namespace.link_filesystems(process)
        self.note(program=describe_program(program))
        memory = resource_usage.get_base_memory(container)
        if config.memory_limit_bytes and memory > config.memory_limit_bytes:
            self.after(OOM_SECONDS, "out_of_memory", container.id)
        self.call_program(container, "start")

    def _write_defaults(self, process: Process) -> None:
        config = process.sandbox.config
        own = process.files.own
        own.setdefault(process.config.message_path, with_permissions("", 0o666))
        own["/etc/hostname"] = f"{config.hostname}\n"
        own["/etc/hosts"] = hosts.render(*process.sandbox.get_host_entries())
        own["/etc/resolv.conf"] = resolvconf.render(config.resolv_conf)
        own["/proc/mounts"] = "".join(
            f"{' '.join(row)} 0 0\n" for row in list_mounts(process.config)
        )

    def call_program(self, container: Container, method: str, *args: Any) -> Any:
        """Call a method of a container's program, and exit the container if the method raises."""
        program, process = container.program, container.process
        assert process is not None
        handler = getattr(program, method, None)
        if handler is None:
            # A learner's class only has to define the methods that it needs.
            return Refuse
        try:
            return handler(process, *args)
        except OSError as error:
            process.log(str(error))
            process.exit(1)
        return Refuse

    def add_program(self, name: str, program: type) -> None:
        """Register a learner's class as the program of an image, such as `mine` or `shop/mine`."""
        self.note(image=name, program=program.__name__)
        self.programs[name] = program

    def exited(self, process: Process, code: int, reason: str = "") -> None:
        """Handle the exit of the main process, which ends the container."""
        container = self.containers[process.container_id]
        tail = process.tail()
        self.release_process(container, process)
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

    def release_process(self, container: Container, process: Process) -> None:
        """Release the timers, ports and hosted component of a process."""
        process.exited = True
        if process.partial:
            process.write("\n")
        for timer in process.timers.values():
            self.cancel(timer)
        process.timers, process.jobs = {}, {}
        for protocol, port in process.ports:
            self.kernel.close(process.ip, protocol, port)
        process.ports = []
        if isinstance(program := resource_usage.own_program(container.program), LiveProgram):
            program.release()
        if isinstance(container.program, HostedProgram):
            self._end_component(container.program)

    def _continue_as_unknown(self, container: Container, ended: Process) -> None:
        """Keep a container running as an unknown program after it exits for lack of its real
        files.
        """
        status, container.runs_elsewhere = container.status, False
        process = Process(cast(Any, self), container.id, ended.sandbox, ended.config, ended.argv)
        container.program, container.process = GenericProgram(), process
        container.program.stays = True
        self.launch_program(container)
        container.status, process.started_ns = status, ended.started_ns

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

    def force_kill_container(self, container: Container, reason: str = "") -> None:
        """Kill a container with SIGKILL, which its program cannot handle."""
        if container.process is not None and container.running:
            container.runs_elsewhere = False
            self.exited(container.process, 137, reason)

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

    def signal(self, container_id: str, name: str) -> None:
        """Send a signal to the main process of a container."""
        container = self.containers.get(container_id)
        if container is None or not container.running or container_id == HOST:
            return
        if name == "SIGKILL":
            self.force_kill_container(container)
        else:
            container.runs_elsewhere = False
            self.call_program(container, "signal", name)

    # Timers.

    def program_timer(self, container_id: str, name: str) -> None:
        """Handle the expiry of a timer set by a container's program or by one of its commands."""
        container = self.containers.get(container_id)
        if container is None or not container.running or container.process is None:
            return
        self.note(pod=container.pod, container=container.config.name, timer=name)
        container.process.timers.pop(name, None)
        was_busy = container.process.busy.pop(name, None)
        self._resume_after_timer(container, name)
        if was_busy:
            container.process.update_cpu_usage(if_threads_changed=True)

    def _resume_after_timer(self, container: Container, name: str) -> None:
        assert container.process is not None
        # Even a periodic program can change what the next probe or eviction check finds.
        self.stirred = self.now
        if name in container.sessions:
            container.sessions[name].resume(0)
            self._poll_session(container, name)
        elif name in container.process.jobs:
            container.process.jobs[name].resume(0)
            self.on_job_advanced(container.process, name)
        else:
            self.call_program(container, "timer", name)

    def on_job_advanced(self, process: Process, key: str) -> None:
        """Update the exec session or main process that may be waiting for a job that has
        advanced.
        """
        container, key = (
            self.containers[process.container_id],
            jobs.propagate_progress(process, key),
        )
        if key in container.sessions:
            self._poll_session(container, key)
        elif container.running and isinstance(container.program, ShellProgram):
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
        probes: bool = False,
    ) -> CallResult | None:
        """Run a command in a container, and return its result or None if it is still running.

        If `probes` is true and the container's program is unknown, the command always succeeds.
        """
        if not container.running or container.process is None:
            return CallResult(False, None, "container is not running")
        if programs.find_copied_program(container.process, argv):
            return CallResult(True, ExecResult(0, ""))
        try:
            argv = resolve_command(argv, container.process)
        except CannotStart as problem:
            if argv and (text := availability.explain_missing(container.process, argv[0])):
                # A probe or hook is assumed to succeed, because the real command exists.
                status = 0 if probes else availability.NOT_SIMULATED
                return CallResult(True, ExecResult(status, f"{text}\n", "", f"{text}\n"))
            return CallResult(False, None, f"{EXEC_ERROR_PREFIX}{problem.text}: unknown")
        container.last_session += 1
        key = f"exec-{container.last_session}"
        try:
            session = ExecSession(container.process, argv, key, stdin)
        except ShellSyntaxError as problem:
            text = f"sh: {problem}\n"
            return CallResult(True, ExecResult(2, text, "", text))
        session.forgiving = probes and _is_unknown_program(container.program)
        session.run()
        result = session.get_result()
        if result is not None:
            self.note(exit_code=result.exit_code, output=result.output[:200])
            return CallResult(True, result)
        if container.running:
            session.caller, session.call_id = caller, call_id
            container.sessions[key] = session
            return None
        return CallResult(True, ExecResult(137, ""))

    def _poll_session(self, container: Container, key: str) -> None:
        """Send the result to the caller if the session has finished."""
        session = container.sessions.get(key)
        result = session.get_result() if session else None
        if session and result is not None:
            del container.sessions[key]
            self.note(exit_code=result.exit_code, output=result.output[:200])
            self.answer(session.caller, session.call_id, CallResult(True, result))
            if container.id == HOST:
                self.leave()

    def resume(
        self, token: tuple[str, str], ending: Callable[[Script, Any], int] | None, result: Any
    ) -> None:
        """Deliver a network result to the command or program that is waiting for it."""
        if token[1].startswith(PROGRAM_KEY_PREFIX):
            self.deliver_response(*token, result)
            return
        container = self.containers.get(token[0])
        if container is None or not container.running or container.process is None:
            return
        self.note(pod=container.pod, container=container.config.name)
        key, program = token[1], container.program
        session, job = container.sessions.get(key), container.process.jobs.get(key)
        script = session.script if session else job
        if script is None and isinstance(program, ShellProgram):
            script = program.script
        if script is None or not script.waiting or not script.pending:
            return
        status: Any = ending(script, result) if ending else 1
        if status is WAIT:
            # The command has sent another request.
            return
        if session:
            session.resume(status)
            self._poll_session(container, key)
        elif job is not None:
            job.resume(status)
            self.on_job_advanced(container.process, key)
        else:
            program.resume(container.process, status)

    def network_failed(self, token: tuple[str, str]) -> None:
        """Fail a command whose network request could not be carried out."""
        self.resume(token, None, None)


def _is_unknown_program(program: Any) -> bool:
    """Check whether a program, or the program that a script has started, is unknown."""
    return isinstance(getattr(program, "hosted", None) or program, GenericProgram)


def _wrap_script(argv: tuple[str, ...], process: Process) -> tuple[str, ...]:
    """Return the command line, prefixed with `sh` if it names a file. Raises CannotStart."""
    if not argv or "/" not in argv[0] or commands.is_supported(argv, process.image):
        return argv
    if process.files.is_directory(argv[0]):
        raise CannotStart(argv[0], "is a directory")
    if not process.files.is_file(argv[0]):
        return argv
    if not process.files.can_access(argv[0], EXECUTE):
        raise CannotStart(argv[0], "permission denied")
    return ("sh", *argv)


def _select_script_program(process: Process, argv: tuple[str, ...]) -> Program:
    """Return the program for a script that is a container's command, as its `#!` line says."""
    path = argv[1]
    first_line = (process.files.text(path) or "").partition("\n")[0]
    if not first_line.startswith("#!"):
        return programs.FailedExec(f"exec {path}: exec format error")
    interpreter, *options = first_line[2:].strip(" \t").split(" ")
    name, is_searched = commands.basename(interpreter), False
    if name == "env" and options:
        name, is_searched = options.pop(0), True
    # With Windows line endings, the carriage return becomes part of the interpreter's name.
    if name.endswith("\r") or availability.lacks_command(process, name):
        if is_searched:
            shown = name.replace("\r", "\\r")
            return programs.FailedExec(f"env: '{shown}': No such file or directory", 127)
        return programs.FailedExec(f"exec {path}: no such file or directory")
    if name not in commands.SHELLS:
        return GenericProgram()
    return ShellProgram((name, *filter(None, options), *argv[1:]))


def _runs_unknown_script(process: Process) -> bool:
    """Check whether a container runs a shell script that only the real image contains."""
    shell = commands.parse_shell_invocation(process.argv) if process.argv else None
    if shell is None or not shell.file or not process.unknown or process.custom is not None:
        return False
    path = normalize_path(shell.file, process.working_dir)
    return not process.files.is_file(path) and not process.files.is_mounted(path)


def resolve_command(argv: tuple[str, ...], process: Process) -> tuple[str, ...]:
    """Return the command line that the shell runs for an exec request. Raises CannotStart."""
    from kubelab.runtime.shell import clients

    command = _wrap_script(argv, process)
    bare = process.image.last in base_images.BARE_IMAGES
    if not command or bare or availability.lacks_command(process, command[0]):
        raise CannotStart(argv[0] if argv else "")
    is_client = clients.is_available(process, commands.basename(command[0]), command)
    if not is_client and not commands.is_supported(command, process.image):
        raise CannotStart(argv[0])
    return command
