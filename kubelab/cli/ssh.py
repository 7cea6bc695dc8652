"""`kubelab ssh NODE`: open a shell on a node of a cluster run by `kubelab serve`.

Each line goes to a shell that stays open on the node, and `vi FILE` opens the node's file in your
local editor. If a command follows the node name, only that command runs, and its exit code is
returned.
"""

from __future__ import annotations

import argparse
import contextlib
import importlib
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import Any

from kubelab.cli.snapshot import report_error
from kubelab.node.programs.shell.interactive_session import END_OF_INPUT, INTERRUPT
from kubelab.tools.kubeconfig.loader import ConfigError
from kubelab.tools.kubectl import remote
from kubelab.tools.serve import logins
from kubelab.tools.serve.server import SHELL

# How often to ask for the output of a command that is still running.
POLL_SECONDS = 0.05
# The local programs that a node may ask for by name.
EDITORS = ("vi", "vim", "nvim", "nano", "emacs")
# How long to wait for the first byte of a pipe, which may have been inherited and never close.
STDIN_WAIT_SECONDS = 10
MAX_STDIN_BYTES = 500_000


def add_commands(commands: Any) -> None:
    """Register the `ssh` subcommand."""
    ssh = commands.add_parser("ssh")
    ssh.add_argument(
        "-n", dest="no_stdin", action="store_true", help="do not pass standard input to the command"
    )
    ssh.add_argument("node", metavar="NODE", help="the name of the node")
    ssh.add_argument(
        "words",
        metavar="COMMAND",
        nargs=argparse.REMAINDER,
        help="a command to run instead of an interactive shell",
    )
    ssh.set_defaults(run=_run)


def run_on_node(
    server: remote.RemoteClient, node: str, command: str, stdin: str = ""
) -> tuple[str, int]:
    """Run a command on a node and return its output and exit code.

    Raises OSError or ValueError if the request fails.
    """
    body = _post(server, SHELL, {"node": node, "command": command, "stdin": stdin})
    return body["text"], body["status"]


def _post(server: remote.RemoteClient, path: str, fields: dict[str, object]) -> dict[str, Any]:
    response = server.request("POST", path, fields)
    if response.status != 200:
        raise ValueError(
            response.message or "ssh only works with a cluster started by `kubelab serve`"
        )
    return response.body if isinstance(response.body, dict) else json.loads(str(response.body))


def _run(arguments: argparse.Namespace) -> int:
    from kubelab.tools.nodetools.ssh import parse_arguments

    try:
        server, _ = remote.from_kubeconfig("")
        options = parse_arguments([arguments.node, *arguments.words])
        if words := options.operands[1:]:
            stdin = "" if arguments.no_stdin or "n" in options else _read_stdin()
            text, status = run_on_node(server, arguments.node, " ".join(words), stdin)
            sys.stdout.write(text)
            return status
        return _run_shell(server, arguments.node)
    except (LookupError, ConfigError, OSError, ValueError) as error:
        return report_error(error)


def open_shell(kubeconfig: str, context: str, node: str) -> int:
    """Open a shell on a node of the cluster that a context names, and return its exit code."""
    try:
        return _run_shell(remote.from_kubeconfig(kubeconfig, context)[0], node)
    except (LookupError, ConfigError, OSError, ValueError) as error:
        return report_error(error)


def _read_stdin() -> str:
    """Return what was piped or redirected to this process. Raises ValueError if it is too large."""
    try:
        if sys.stdin is None or sys.stdin.isatty():
            return ""
        descriptor = sys.stdin.fileno()
    except (OSError, ValueError):
        return ""
    data, has_started = bytearray(), threading.Event()

    def read() -> None:
        with contextlib.suppress(OSError):
            while len(data) <= MAX_STDIN_BYTES and (chunk := os.read(descriptor, 65536)):
                data.extend(chunk)
                has_started.set()
        has_started.set()

    # A thread is needed because Windows cannot wait for a pipe with a timeout.
    reader = threading.Thread(target=read, daemon=True)
    reader.start()
    if not has_started.wait(STDIN_WAIT_SECONDS):
        sys.stderr.write(
            f"warning: no input after {STDIN_WAIT_SECONDS} s; running the command without it (use "
            "-n to skip this wait)\n"
        )
        return ""
    reader.join()
    if len(data) > MAX_STDIN_BYTES:
        raise ValueError(f"standard input is limited to {MAX_STDIN_BYTES // 1000} KB")
    return data.decode("utf-8", "surrogateescape")


def _run_shell(server: remote.RemoteClient, node: str) -> int:
    """Pass lines to a shell on the node until it exits, and return its exit code."""
    tty = sys.stdin.isatty()
    if tty:
        with contextlib.suppress(ImportError):
            # Importing it gives `input` line editing and a history.
            importlib.import_module("readline")
    update = _post(server, logins.PATH, {"node": node, "tty": tty})
    login = {"id": update["id"]}
    try:
        while True:
            try:
                sys.stdout.write("".join(stdout + stderr for stdout, stderr in update["output"]))
                sys.stdout.flush()
                if update["status"] is not None:
                    return int(update["status"])
                update = _post(server, logins.PATH, login | _respond(update, tty))
            except KeyboardInterrupt:
                sys.stdout.write("\n")
                update = _post(server, logins.PATH, login | {"keys": INTERRUPT})
    finally:
        if update["status"] is None:
            with contextlib.suppress(OSError, ValueError):
                _post(server, logins.PATH, login | {"close": True})


def _respond(update: dict[str, Any], tty: bool) -> dict[str, object]:
    """Provide what the node's shell is waiting for, as the fields of the next request."""
    if update["request"]:
        return {"reply": _edit_locally(*update["request"][1:])}
    if update["prompt"] is None:
        threading.Event().wait(POLL_SECONDS)
        return {}
    try:
        return {"keys": _read_line(update["prompt"] if tty else "") + "\n"}
    except EOFError:
        sys.stdout.write("\n" if tty and update["prompt"] else "")
        return {"keys": END_OF_INPUT}


def _read_line(prompt: str) -> str:
    """Read one line. Raises EOFError.

    Redirected input is read without buffering, because the lines after `exit` belong to the script
    that started this shell.
    """
    try:
        descriptor = None if sys.stdin.isatty() else sys.stdin.fileno()
    except (OSError, ValueError):
        descriptor = None
    if descriptor is None:
        return input(prompt)
    line = bytearray()
    while not line.endswith(b"\n") and (byte := os.read(descriptor, 1)):
        line += byte
    if not line:
        raise EOFError
    return line.decode("utf-8", "replace").rstrip("\r\n")


def _edit_locally(path: str, text: str, name: str) -> str | None:
    """Open a node's file in a local editor, and return its text if it was changed."""
    program = shutil.which(name) if sys.stdin.isatty() and name in EDITORS else None
    command = [program] if program else shlex.split(os.environ.get("EDITOR", ""))
    if not command or not shutil.which(command[0]):
        sys.stdout.write(f"{name}: editor not found; set EDITOR to one that is installed\n")
        return None
    with tempfile.TemporaryDirectory(prefix="kubelab-") as folder:
        copy = Path(folder, Path(path).name)
        copy.write_text(text, "utf-8", "surrogateescape")
        subprocess.run([*command, str(copy)], check=False)
        changed = copy.read_text("utf-8", "surrogateescape") if copy.exists() else text
    return None if changed == text else changed
