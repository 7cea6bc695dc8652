"""The programs that simulate images, by the name under which they are started.

Images are matched by the last segment of their name, without the registry and tag (`nginx`).
kubelab's own images are matched by the last two (`kubelab/http`). Whatever is not simulated gets a
stand-in that does what its manifest expects (see `generic.py`).

See also: `docs/reference/images.md`, `kubelab/RECIPES.md`.
"""

from __future__ import annotations

import re

from kubelab.node.programs import python
from kubelab.node.programs.databases import Redis, TcpServer
from kubelab.node.programs.fileserver import FileServer
from kubelab.node.programs.generic import GenericProgram, get_source_image
from kubelab.node.programs.lab import CrashProgram, HttpProgram, JobProgram, SleepProgram
from kubelab.node.programs.shell.language import invocation
from kubelab.node.programs.shell.program import ShellProgram
from kubelab.node.programs.start.lookup import is_system_tool
from kubelab.node.programs.webserver import WebServer
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.images import ImageReference
from kubelab.node.runtime.process import Process, Program, Server


class HelloWorld(Program):
    """The hello-world image, which prints a greeting and exits with code 0."""

    def start(self, process: Process) -> None:
        process.log("Hello from Docker!")
        process.exit(0)


class ImmediateExit(Program):
    """A process that exits at once, for example because its script has no interpreter."""

    def __init__(self, message: str, code: int) -> None:
        self.message, self.code = message, code

    def start(self, process: Process) -> None:
        process.write(self.message)
        process.exit(self.code)


class SubstituteShell(ShellProgram):
    """A shell on the terminal of an image whose own interactive program is not simulated."""

    def start(self, process: Process) -> None:
        image = process.config.image
        process.log(f"kubelab: the program of {image} is not simulated, so this is a shell")
        super().start(process)


# The command lines that only read commands from stdin.
INTERPRETERS = re.compile(
    r"python[\d.]*|pypy3?|node|irb|ruby|perl( -de0)?|php -a|jshell|julia|iex|erl|ghci|zsh"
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
    "agnhost": ("agnhost", "agnhost-2"),
    "pause": ("pause",),
    "hello-world": ("hello",),
}


def find_program(process: Process, argv: tuple[str, ...]) -> Program | None:
    """Return the simulated server or Python snippet for a resolved command line, or None."""
    name, family = invocation.basename(argv[0]), base_images.get_family(process.image)
    if "/" in argv[0] and (source := get_source_image(process.files.text(argv[0]))):
        # The executable was copied from another image.
        return image_program(source)
    if name in SERVERS.get(family, ()):
        return image_program(process.image)
    if name == "httpd" and process.image.last == "busybox":
        return FileServer(argv[1:], is_python=False)
    args = python.get_arguments(argv)
    if args is None:
        return None
    if args[:2] in (("-m", "http.server"), ("-m", "SimpleHTTPServer")):
        return FileServer(args[2:], is_python=True)
    snippet = python.parse_snippet(argv)
    # In the user's own image, a snippet that cannot be interpreted probably starts the app.
    return snippet if snippet and (family == "python" or snippet.evaluate({})) else None


def select_stand_in(process: Process, word: str) -> Program:
    """Return what runs in place of a program that may exist, but is not simulated.

    In an image whose contents are unknown, that is most likely the image's own program.
    """
    name, family = invocation.basename(word), base_images.get_family(process.image)
    if process.record.contents != "unknown" or is_system_tool(process, name):
        return GenericProgram()
    # A vendor's image of a server has other programs too, such as a script that sets it up.
    is_other = base_images.is_repackaged(process.image) and not _is_start_script(name)
    return GenericProgram() if is_other and family in SERVERS else image_program(process.image)


def _is_start_script(name: str) -> bool:
    return bool(re.search(r"entrypoint|^(run|start)\b", name))


def image_program(reference: ImageReference) -> Program:
    """Return the default program of an image."""
    from kubelab.node.programs.agnhost import Agnhost
    from kubelab.node.programs.certgen import Certgen, GatewayCerts
    from kubelab.node.programs.samples import SampleServer, find_sample

    name = base_images.get_family(reference)
    if reference.path.endswith(f"kubelab/{name}") and name in LAB_PROGRAMS:
        return LAB_PROGRAMS[name]()
    if (name not in SERVERS or name == "hello-world") and (sample := find_sample(reference)):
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
