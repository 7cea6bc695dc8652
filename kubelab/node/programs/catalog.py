"""The programs that simulate images, by the name under which they are started.

Images are matched by the last segment of their name, without the registry and tag (`nginx`).
kubelab's own images are matched by the last two (`kubelab/http`). Whatever is not simulated gets a
stand-in that does what its manifest expects (see `generic.py`).

## Add an image

For a server with a fixed response, add its description to `node/programs/samples.yaml`. For
anything else, write a `Program`, such as `HelloWorld` in `node/programs/catalog.py`, and return it
from `image_program`. Its entrypoint, default command and tools go in `node/runtime/image_records`,
and the name of its executable in `SERVERS`. To keep its memory in a saved cluster, define
`save_state` and `restore_state`. To make misspelled tags fail to pull, add its versions to
`VERSIONS` in `node/runtime/registry.py`.

## Well-known images

A server logs the arguments that it ignores. nginx exits if an option is invalid. Redis and agnhost
exit if an option that they simulate has an invalid value.

- `nginx`, `httpd`: They serve their files. `nginxinc/nginx-unprivileged` listens on 8080. nginx
  applies `listen`, `server_name`, `location`, `root`, `alias`, `index`, `try_files`, `return`,
  `proxy_pass`, `add_header`, `allow` and `deny`. It exits if a directive is unknown or misplaced,
  and logs those that have no effect.
- `postgres`, `mysql`, `mariadb`, `mongo`: They create users from their environment variables and
  check passwords. If the data directory is a volume, the first password stays. `psql`, `mysql` and
  `mongosh` log in, select a number and list the databases. Other queries are reported as not
  simulated.
- `redis`: It stores keys, and saves them to `/data` on SIGTERM and at its save points, which by
  default means within an hour. With `--appendonly yes`, it saves after every write, to the same
  `dump.rdb`. The commands `SAVE` and `BGSAVE` are not simulated. It also honors `--save`, `--port`,
  `--requirepass` and `--replicaof`. A replica reads from its primary instead of keeping a copy.
- `python`, `node` and other interpreters: Without a command or input, they exit with code 0.
- Sample apps of tutorials: They serve kubelab's own short pages. A sample with a backend connects
  to it for every page, even where the real app would not, so an unreachable Redis delays the voting
  app's page by two seconds. WordPress and mongo-express log in to their database, but no sample
  stores data. Paths that are not simulated return status 501.

A container fails to start with "not a directory" if it mounts a directory on one of its image's
files, or a file on a directory. A `subPath` that matches no key of its ConfigMap is a directory.
Mounts of a `hostPath` are not checked, and neither are paths that the simulated image lacks, such
as `httpd.conf`.

Files larger than 10 MB from `dd`, `truncate` or `fallocate` have a size, which counts toward
storage limits, but no contents. So do those from `head -c` on an endless input.

`yes` and `cat /dev/urandom` never exit by themselves. They write up to 10 MiB (`yes`) or 32 MiB
(a device) for `head` or `dd`, 16 KiB for `read`, 256 KiB for other commands and 2,000 bytes to a
log. Then they say so, and only keep the CPU busy. A file that they write grows by 1 GiB every 10
seconds.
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
