"""The programs that an image has in addition to the shell's commands.

These are the database clients (see `dbclients.py`), `nginx`, `agnhost`, small `perl` and `python`
programs, and `kubectl` and `openssl` in images whose contents are unknown.

Upstream: the official Docker Hub images.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, cast

from kubelab.api.command_line import Syntax
from kubelab.node.programs import (
    mounttest,
    nginx_certificates,
    nginx_config,
    nginx_directives,
    python,
    webserver,
)
from kubelab.node.programs.agnhost import PORTS
from kubelab.node.programs.shell.commands import dbclients
from kubelab.node.programs.shell.commands.textcommands import resolve_path
from kubelab.node.programs.shell.language import process_tree
from kubelab.node.programs.shell.language.control import AGAIN, WAIT
from kubelab.node.programs.shell.language.invocation import build_environment
from kubelab.node.runtime import gaps
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.sessions import NOT_SIMULATED
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.network.payloads import Exchange
    from kubelab.node.programs.shell.language.script import Script
    from kubelab.node.runtime.process import Process

# The clients that each image contains.
IMAGE_CLIENTS = {
    "postgres": ("pg_isready", "psql"),
    "mysql": ("mysql", "mysqladmin"),
    "mariadb": ("mysql", "mysqladmin", "mariadb", "mariadb-admin", "healthcheck.sh"),
    "mongo": ("mongosh", "mongo"),
    "rabbitmq": ("rabbitmq-diagnostics", "rabbitmqctl"),
    "etcd": ("etcdctl", "etcdutl"),
    "redis": ("redis-cli",),
    "agnhost": ("agnhost",),
    "nginx": ("nginx",),
    "perl": ("perl",),
}
# The programs of a node, and the clients, that an unknown image is assumed to contain.
NODE_TOOLS = ("kubectl", "openssl")
COMMON_CLIENTS = ("psql", "pg_isready", "mysql", "mysqladmin", "redis-cli", "mongosh")
# The clients that each package installs.
PACKAGE_CLIENTS = {
    "postgresql-client": IMAGE_CLIENTS["postgres"],
    "mysql-client": IMAGE_CLIENTS["mysql"],
    "default-mysql-client": IMAGE_CLIENTS["mysql"],
    "mariadb-client": IMAGE_CLIENTS["mariadb"],
    "redis": ("redis-cli",),
    "redis-tools": ("redis-cli",),
    "kubectl": ("kubectl",),
    "openssl": ("openssl",),
}


def is_client(process: Process, name: str, argv: tuple[str, ...]) -> bool:
    """Check whether a program that a container has, or may have, runs as a simulated client.

    `nginx` counts as a client only with `-s`, `-t` or `-v`, and agnhost and kubectl only if the
    subcommand is not a server. Python counts only with `-c` and a snippet that can be interpreted.
    """
    if name == "nginx" and not set(argv) & {"-s", "-t", "-T", "-v", "-V"}:
        return False
    if name == "agnhost" and set(argv[1:2]) & {*PORTS, "pause"}:
        return False
    if name == "kubectl" and set(argv) & {"proxy", "port-forward"}:
        return False
    if name in IMAGE_CLIENTS.get(base_images.get_family(process.image), ()):
        return True
    if any(name in PACKAGE_CLIENTS.get(package, ()) for package in process.packages):
        return True
    if snippet := python.parse_snippet(argv):
        return process.image.last == "python" or snippet.evaluate({})
    if process.record.list_folders(name):
        return name in (*NODE_TOOLS, "perl")
    return process.record.contents == "unknown" and name in (*NODE_TOOLS, *COMMON_CLIENTS)


def run_named(name: str, script: Script, args: list[str]) -> Any:
    """Run a client. With its name bound, this has the signature of a shell command."""
    return run(script, name, args)


def run(script: Script, name: str, args: list[str]) -> Any:
    """Run a client."""
    if name in ("nginx", "perl", "agnhost"):
        return {"nginx": nginx, "perl": perl, "agnhost": agnhost}[name](script, args)
    if snippet := python.parse_snippet((name, *args)):
        return _run_snippet(script, snippet)
    if name not in (*NODE_TOOLS, *IMAGE_CLIENTS["etcd"]):
        return dbclients.run_client(script, name, args)
    if tool := script.process.runtime.machine_commands().get(name):
        return tool(script, args)
    gaps.record_skipped(script.process, name, script.origin)
    script.error(f"kubelab: the command {name} is not simulated")
    return NOT_SIMULATED


def _run_snippet(script: Script, snippet: python.SnippetProgram) -> int | type[AGAIN]:
    """Run `python -c`, printing each line at the time that the snippet prints it."""
    if not script.heard:
        snippet.evaluate(build_environment(script))
        script.heard += [snippet, script.process.now]
    snippet, started = cast("tuple[python.SnippetProgram, int]", script.heard)
    elapsed = script.process.now - started
    while snippet.output and round(snippet.output[0][0] * SECOND) <= elapsed:
        script.write(f"{snippet.output.pop(0)[1]}\n")
    due = round((snippet.output[0][0] if snippet.output else snippet.end) * SECOND)
    if due <= elapsed:
        snippet.record_gap(script.process, script.origin)
        return snippet.code
    script.process.after((due - elapsed) / SECOND, script.key, background=script.periodic or None)
    return AGAIN


def nginx(script: Script, args: list[str]) -> int:
    """Run `nginx -s quit|stop|reload`, `nginx -t` or `nginx -v`."""
    options = Syntax("v|V t T q s= c=", harmless="g=", max_operands=0).parse(args)
    process, configuration = script.process, options.get("c", base_images.CONFIGURATION)
    if "v" in options:
        script.error(f"nginx version: {webserver.get_software('nginx', process)}")
        return 0
    try:
        directives = list(nginx_config.read(script.files, configuration))
        for notice in list(nginx_directives.check_directives(script.files, directives)):
            script.error(notice)
        nginx_config.require_events(directives)
        http = nginx_config.get_http_block(directives)
        if error := nginx_certificates.load_certificates(process, http).error:
            raise error
    except nginx_config.BadConfiguration as problem:
        script.error(f"nginx: [emerg] {problem}")
        return 1
    if "s" not in options:
        if "q" not in options:
            script.error(f"nginx: the configuration file {configuration} syntax is ok")
            script.error(f"nginx: configuration file {configuration} test is successful")
        for path in nginx_config.list_files(directives) if "T" in options else ():
            script.write(f"# configuration file {path}:\n{script.files.text(path)}\n")
        return 0
    signals = {"reload": "SIGHUP", "reopen": "SIGUSR1", "quit": "SIGQUIT", "stop": "SIGTERM"}
    name = options.get("s")
    if name not in signals:
        script.error(f'nginx: invalid option: "-s {name}"')
        return 1
    servers = [
        one for one in process.list_programs() if isinstance(one.program, webserver.WebServer)
    ]
    if not servers:
        script.error('nginx: [error] open() "/run/nginx.pid" failed (2: No such file or directory)')
        return 1
    sender = process_tree.register(script, script.foreground)
    process_tree.send_signal(script, sender, servers[0].pid, signals[name])
    return 0


def agnhost(script: Script, args: list[str]) -> Any:
    """Run an agnhost subcommand that prints its output, or `connect HOST:PORT`."""
    result = mounttest.run_subcommand(script.process, tuple(args))
    if result is not None:
        script.write(result[0])
        return result[1]
    _, rest = Syntax().require_subcommand(args, ("connect",))
    options = Syntax("protocol=", harmless="timeout=", style="pflag", max_operands=1).parse(rest)
    options.get_choice("protocol", ("tcp",))
    host, _, port = "".join(options.operands).rpartition(":")
    if not port.isdecimal():
        raise ValueError("usage: agnhost connect HOST:PORT")
    script.pending = ("connect", "agnhost", host)
    script.process.runtime.ask(
        script.process, script.key, "connect", host, int(port), "TCP", None, tool="agnhost"
    )
    return WAIT


def on_connect_result(script: Script, exchange: Exchange) -> int:
    """Print the result of `agnhost connect`, and return its exit code."""
    if not exchange.error:
        return 0
    kinds = {"refused": "REFUSED", "resolve": "DNS", "timed out": "TIMEOUT"}
    script.error(next((kinds[word] for word in kinds if word in exchange.error), "OTHER"))
    return 1


_PERL = re.compile(r"""print\s+(?:bpi\((\d+)\)|"([^"]*)"|'([^']*)')|exit\s*\(?(\d+)""")


def perl(script: Script, args: list[str]) -> int:
    """Run `perl -e 'print …'`, which can print strings and bignum's `bpi(N)`."""
    flags = Syntax("e|E= l", harmless="w M=", stops_after=1).parse(args)
    path = resolve_path(script, "".join(flags.operands[:1]))
    text = "\n".join(flags.get_all("e")) or script.files.text(path) or ""
    if not _PERL.search(text):
        script.error("kubelab: this Perl program was not run; only print and exit are simulated")
        gaps.record_skipped(script.process, "perl", script.origin)
        return NOT_SIMULATED
    end = "\n" if "l" in flags else ""
    for match in _PERL.finditer(text):
        digits, quoted, plain, code = match.groups()
        if code is not None:
            return int(code) & 255
        output = compute_pi(int(digits)) if digits else (quoted or plain or "").replace("\\n", "\n")
        script.write(output + end)
    return 0


def compute_pi(digits: int) -> str:
    """Compute the given number of digits of pi with Machin's formula."""
    count = min(max(digits, 1), 5000)
    one = 10 ** (count + 10)
    value = 4 * (4 * _compute_arctangent(5, one) - _compute_arctangent(239, one))
    text = str((value + 5 * 10**10) // 10**11)
    return f"{text[0]}.{text[1:]}" if len(text) > 1 else text


def _compute_arctangent(number: int, one: int) -> int:
    """Return the arctangent of 1/number, scaled by `one`."""
    term = total = one // number
    square, divisor, sign = number * number, 3, -1
    while term:
        term //= square
        total += sign * (term // divisor)
        divisor, sign = divisor + 2, -sign
    return total
