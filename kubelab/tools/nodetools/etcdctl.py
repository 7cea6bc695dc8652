"""Runs etcdctl (`kubelab/tools/etcdctl`) as a shell command, on a node or in a pod."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import cast

from kubelab.network.payloads import Exchange
from kubelab.node.kubeadm.etcd_listener import REFUSED, Credentials, Route, parse_endpoint
from kubelab.node.programs.shell.commands.textcommands import resolve_path
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.script import Script
from kubelab.node.runtime.host_shell import HOST
from kubelab.sim.kernel import SECOND
from kubelab.tools.etcdctl import commands, endpoints
from kubelab.tools.etcdctl.host import CLIENT, Host, Message
from kubelab.tools.nodetools.requests import ProgramRun, run_program


class InputNeeded(Exception):
    """Raised to suspend the program until more input has arrived."""


class NodeHost(Host):
    """The host of a program that is replayed after each wait (see `requests.py`)."""

    def __init__(self, run: ProgramRun) -> None:
        self.run = run
        self.script: Script = run.script
        self.token = run.call_once(self.create_token)

    def create_token(self) -> int:
        """Return a number that tells this command's responses from those of earlier commands."""
        return self.script.process.runtime.world.seq

    @property
    def is_replaying(self) -> bool:
        return self.run.place < len(self.script.heard)

    def get_time_ns(self) -> int:
        return self.run.now

    def get_environment(self) -> Mapping[str, str]:
        return self.script.get_environment()

    def get_default_endpoints(self) -> tuple[str, ...]:
        return (f"127.0.0.1:{endpoints.PORT}",)

    def dial(self, endpoint: str, credentials: Credentials) -> Route:
        process, address = self.script.process, parse_endpoint(endpoint)
        route = self.run.call_once(endpoints.dial_from_node, process, endpoint, credentials)
        if route is not None or process.container_id == HOST or not address.port:
            return route or address.fail(REFUSED)
        if not self.is_replaying:
            self.script.pending = ("again", "again")
            target = (address.host, address.port, "TCP")
            process.runtime.ask(process, self.script.key, "connect", *target, "ping")
            raise self.run.suspend()
        error = cast(Exchange, self.run.call_once(object)).error
        return address.fail(error) if error else Route()

    def exchange(self, member: str, method: str, fields: Message, seconds: float) -> Message:
        if self.is_replaying:
            return self.run.call_once(dict)
        script, runtime = self.script, self.script.process.runtime
        script.pending = ("etcd", str(self.token))
        caller = (runtime.name, (script.process.container_id, script.key, self.token))
        runtime.send(CLIENT, "relay", caller, member, method, fields, seconds)
        if script.deadline is not None:
            control.suspend_script(script, control.FOREVER_SECONDS)
        raise self.run.suspend()

    def sleep(self, seconds: float, *, is_periodic: bool = False) -> None:
        process = self.script.process
        remaining = (self.run.now + round(seconds * SECOND) - process.now) / SECOND
        if remaining <= 0:
            return
        if is_periodic and self.script.deadline is None:
            process.after(remaining, self.script.key, background=True)
        else:
            control.suspend_script(self.script, remaining)
        raise self.run.suspend()

    def repeat(self, step: Callable[[], bool]) -> None:
        start = self.run.place
        while step():
            # A finished round need not be replayed.
            del self.script.heard[start:]
            self.run.place = start

    def write(self, text: str, *, is_error: bool = False) -> None:
        if text:
            self.run.call_once(self.script.write_error if is_error else self.script.write, text)

    def read_input(self, *, one_line: bool = False) -> str:
        def read() -> str:
            text = self.script.take_line() if one_line else self.script.take_all()
            if text is None:
                raise InputNeeded
            return text

        return self.run.call_once(read)

    def read_file(self, path: str) -> str | None:
        return self.run.call_once(self.script.files.text, resolve_path(self.script, path))

    def write_file(self, path: str, text: str) -> bool:
        files, path = self.script.files, resolve_path(self.script, path)
        if not files.is_directory(path.rpartition("/")[0] or "/"):
            return False
        self.run.call_once(files.write, path, text)
        return True


def etcdctl(script: Script, args: list[str], host: type[NodeHost] = NodeHost) -> object:
    """Run `etcdctl COMMAND …`, and return its exit status, READ or AGAIN."""
    try:
        return run_program(script, lambda run: commands.execute(host(run), args))
    except InputNeeded:
        return control.READ
