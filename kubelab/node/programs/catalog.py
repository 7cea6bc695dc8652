"""Selection of the program that simulates an image.

Images are matched by the last segment of their name, without the registry and tag (`nginx`).
kubelab's own images are matched by the last two (`kubelab/http`). `program_for` returns a
container's program. A command that the simulated shell supports overrides the image's default
behavior. An unknown image does whatever its manifest expects (see `generic.py`), so any real image
starts.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

from kubelab.node.programs import python
from kubelab.node.programs.databases import Redis, TcpServer
from kubelab.node.programs.fileserver import FileServer
from kubelab.node.programs.generic import USUAL_PORTS, GenericProgram, get_source_image
from kubelab.node.programs.lab import CrashProgram, HttpProgram, JobProgram, SleepProgram
from kubelab.node.programs.shell import availability, dispatch
from kubelab.node.programs.shell.language import invocation
from kubelab.node.programs.shell.program import ShellProgram
from kubelab.node.programs.webserver import WebServer
from kubelab.node.runtime.cri.errors import CannotStart
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.images import ImageReference
from kubelab.node.runtime.process import Process, Program, Server


class HelloWorld(Program):
    """The hello-world image, which prints a greeting and exits with code 0."""

    def start(self, process: Process) -> None:
        process.log("Hello from Docker!")
        process.exit(0)


class EmptyShell(Program):
    """A shell without a terminal, which reads EOF and immediately exits with code 0."""

    def start(self, process: Process) -> None:
        process.exit(0)


class FailedExec(Program):
    """A script that the kernel refuses to execute, for example because it has no interpreter."""

    def __init__(self, message: str, code: int = 255) -> None:
        self.message, self.code = message, code

    def start(self, process: Process) -> None:
        process.log(self.message)
        process.exit(self.code)


class SubstituteShell(ShellProgram):
    """A shell on the terminal of an image whose own interactive program is not simulated."""

    def start(self, process: Process) -> None:
        image = process.config.image
        process.log(f"kubelab: the program of {image} is not simulated, so this is a shell")
        super().start(process)


# Official images whose default command is an interpreter or a shell, but whose contents are not
# known. Without input, that command exits immediately.
INTERPRETER_IMAGES = (
    "python", "pypy", "node", "perl", "ruby", "golang", "rust", "gcc", "openjdk", "eclipse-temurin",
    "julia", "elixir", "erlang", "haskell", "archlinux", "oraclelinux", "photon",
)  # fmt: skip
# Images whose entrypoint is a command of the same name.
TOOL_IMAGES = ("curl", "hey", "ab", "kubectl")
# Images whose default command is a shell.
SHELL_IMAGES = (
    "busybox",
    "alpine",
    "ubuntu",
    "debian",
    "curl",
    "bash",
    "centos",
    "fedora",
    "rockylinux",
    "almalinux",
    "amazonlinux",
    "netshoot",
)
LAB_PROGRAMS = {
    "http": HttpProgram,
    "crash": CrashProgram,
    "sleep": SleepProgram,
    "job": JobProgram,
}
# The commands that start the server of each well-known image.
SERVERS = {
    "nginx": ("nginx", "nginx-debug"),
    "httpd": ("httpd", "httpd-foreground", "apachectl"),
    "redis": ("redis-server", "redis-sentinel"),
    "postgres": ("postgres",),
    "mysql": ("mysqld",),
    "mariadb": ("mariadbd", "mysqld"),
    "mongo": ("mongod", "mongos"),
    "memcached": ("memcached",),
    "rabbitmq": ("rabbitmq-server",),
    "etcd": ("etcd",),
    "agnhost": ("agnhost",),
}


def program_for(
    reference: ImageReference,
    command: tuple[str, ...],
    args: tuple[str, ...],
    registered: Mapping[str, Callable[[], Any]],
    *,
    stdin: bool = False,
    terminal: bool = False,
) -> Program:
    """Return the program for a container. Raises CannotStart if the command does not exist.

    `terminal` says that the container waits for a user: it has a TTY and declares no ports.
    """
    name = base_images.get_family(reference)
    tool = "kubectl" if name.endswith("kubectl") else name
    if tool in TOOL_IMAGES and not command and args:
        # The entrypoint is the tool, unless the first argument is another command.
        is_command = dispatch.is_supported(args, reference)
        if not is_command or (
            tool == "kubectl" and args[0] in ("exec", "wait", "set", "cp", "diff")
        ):
            command = (tool,)
    argv = command + args
    program_class = registered.get(f"{reference.path}") or registered.get(reference.last)
    if argv and invocation.basename(argv[0]) == "bash" and base_images.lacks_bash(reference):
        raise CannotStart(argv[0])
    if program_class is None and (program := _find_tool_program(reference, argv)):
        return program
    if argv and dispatch.is_supported(argv, reference):
        return ShellProgram(argv)
    if program_class is not None:
        return program_class()  # type: ignore[no-any-return]
    if argv and availability.is_standard_command(reference, argv[0]):
        # The shell reports that the command is not simulated.
        return ShellProgram(argv)
    if name in SHELL_IMAGES:
        if argv:
            raise CannotStart(argv[0])
        # The default command is a shell that reads commands from stdin.
        shell = "bash" if name in ("ubuntu", "debian") else "sh"
        return ShellProgram((shell,)) if stdin else EmptyShell()
    if _is_idle_interpreter(reference, argv):
        return SubstituteShell(("sh",)) if stdin else EmptyShell()
    is_known = base_images.is_known(reference)
    if command and name in SERVERS and is_known and not _may_contain(name, command[0]):
        raise CannotStart(command[0])
    program = image_program(reference)
    if type(program) is GenericProgram and terminal and not argv and name not in USUAL_PORTS:
        return SubstituteShell(("sh",))
    if command and base_images.is_repackaged(reference) and not _starts_server(name, command[0]):
        return GenericProgram()
    return program


def _is_idle_interpreter(reference: ImageReference, argv: tuple[str, ...]) -> bool:
    """Check whether a container runs an interpreter without giving it a program."""
    name = reference.last
    if not base_images.is_official(reference):
        return False
    if name == "php":
        return not argv and not re.search("apache|fpm", reference.tag)
    return name in INTERPRETER_IMAGES and argv in ((), (name,), ("python3",))


def _find_tool_program(reference: ImageReference, argv: tuple[str, ...]) -> Program | None:
    """Return the program for `python -c`, `python -m http.server` or BusyBox's `httpd`."""
    if argv[:1] and invocation.basename(argv[0]) == "httpd" and reference.last == "busybox":
        return FileServer(argv[1:], is_python=False)
    args = python.get_arguments(argv)
    if args is None or base_images.is_known(reference):
        return None
    if args[:2] in (("-m", "http.server"), ("-m", "SimpleHTTPServer")):
        return FileServer(args[2:], is_python=True)
    snippet = python.parse_snippet(argv)
    # In the user's own image, a snippet that cannot be interpreted probably starts the app.
    return snippet if snippet and (reference.last == "python" or snippet.evaluate({})) else None


def _starts_server(image: str, word: str) -> bool:
    """Check whether a command in a vendor's image is likely to start the image's server."""
    name = invocation.basename(word)
    return name in SERVERS[image] or bool(re.search(r"entrypoint|^(run|start)\b", name))


def _may_contain(image: str, word: str) -> bool:
    """Check whether a well-known image may contain a command. Any path is accepted."""
    return "/" in word or word in (*SERVERS[image], "docker-entrypoint.sh")


def image_program(reference: ImageReference) -> Program:
    """Return the default program of an image."""
    from kubelab.node.programs.agnhost import Agnhost
    from kubelab.node.programs.certgen import Certgen, GatewayCerts
    from kubelab.node.programs.samples import SampleServer, find_sample

    name = base_images.get_family(reference)
    if reference.path.endswith(f"kubelab/{name}") and name in LAB_PROGRAMS:
        return LAB_PROGRAMS[name]()
    if name not in SERVERS and name != "pause" and (sample := find_sample(reference)):
        return SampleServer(sample)
    if name in ("nginx", "httpd"):
        return WebServer(name)
    if name in TcpServer.ports:
        return Redis(name) if name == "redis" else TcpServer(name)
    if name == "pause":
        return Server()
    if name == "hello-world":
        return HelloWorld()
    if name == "kube-webhook-certgen":
        return Certgen()
    if name == "nginx-gateway-fabric":
        return GatewayCerts()
    return Agnhost() if name in ("agnhost", "liveness") else GenericProgram()


def find_copied_program(process: Process, argv: tuple[str, ...]) -> Program | None:
    """Return the program at the path `argv[0]`, if it was copied there from another image."""
    if not argv or argv[0][0:1] != "/" or dispatch.is_supported(argv, process.image):
        return None
    image = get_source_image(process.files.text(argv[0]))
    return None if image is None else image_program(image)


def find_called_program(
    reference: ImageReference, argv: tuple[str, ...], *, exits: bool = False
) -> Program | None:
    """Return the program for a command that the shell does not implement, or None.

    If `exits` is true, the container is expected to finish, so an unknown command is no server.
    """
    name, family = invocation.basename(argv[0]), base_images.get_family(reference)
    if program := _find_tool_program(reference, argv):
        return program
    if name in SERVERS.get(family, ()) or name == "docker-entrypoint.sh":
        return image_program(reference)
    if exits or base_images.is_known(reference):
        return None
    if base_images.is_repackaged(reference) and not _starts_server(family, name):
        return None
    return None if availability.is_standard_command(reference, name) else image_program(reference)
