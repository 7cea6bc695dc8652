"""Runs etcdctl for the controls of an etcd without Kubernetes, which has no terminal."""

from __future__ import annotations

import io
import shlex
from collections.abc import Callable, Mapping

from kubelab.api.command_line import REFUSED, NotSimulated
from kubelab.api.etcdctl_lines import NEW_LEASE, STOP_WATCHES
from kubelab.node.kubeadm.etcd_listener import Credentials, Route
from kubelab.sim.running.history import History
from kubelab.tools.etcdctl import commands, endpoints
from kubelab.tools.etcdctl.host import CLIENT, Host, Message

# How long a watch waits for further responses before it is left open in the background.
QUIET_SECONDS = 0.25


class Detached(Exception):
    """Raised instead of waiting forever."""


class StandaloneHost(Host):
    """A host that advances the simulation whenever the command waits."""

    def __init__(self, history: History, stdin: str) -> None:
        self.history, self.stdin, self.output = history, io.StringIO(stdin), io.StringIO()
        # The IDs of Python calls are positive, so this cannot be one of them.
        self.token = -history.world.seq

    def get_time_ns(self) -> int:
        return self.history.world.now

    def get_environment(self) -> Mapping[str, str]:
        return {}

    def get_default_endpoints(self) -> tuple[str, ...]:
        return endpoints.list_member_endpoints(self.history.world)

    def dial(self, endpoint: str, credentials: Credentials) -> Route:
        return endpoints.dial_as_administrator(self.history.world, endpoint)

    def exchange(self, member: str, method: str, fields: Message, seconds: float) -> Message:
        def get_answers() -> dict[int, Message]:
            answers: dict[int, Message] = self.history.world.components[CLIENT].answers
            return answers

        self.history.inject(CLIENT, "relay", ("", self.token), member, method, fields, seconds)
        if not self.history.run_until(lambda: self.token in get_answers(), seconds + QUIET_SECONDS):
            raise Detached
        return get_answers().pop(self.token)

    def sleep(self, seconds: float, *, is_periodic: bool = False) -> None:
        if is_periodic:
            raise NotSimulated("renewing a lease continuously without a terminal", "Add --once.")
        self.history.run(seconds)

    def repeat(self, step: Callable[[], bool]) -> None:
        while step():
            pass

    def write(self, text: str, *, is_error: bool = False) -> None:
        self.output.write(text)

    def read_input(self, *, one_line: bool = False) -> str:
        return self.stdin.readline() if one_line else self.stdin.read()

    def read_file(self, path: str) -> str | None:
        return None

    def write_file(self, path: str, text: str) -> bool:
        raise NotSimulated("writing a file without a terminal", "Call snapshot() in Python.")


def run_line(history: History, line: str) -> tuple[str, int]:
    """Run a line, and return its output and exit status.

    The line is `STOP_WATCHES`, or `etcdctl ARGS [<<< INPUT] [&]`, which may end in `NEW_LEASE`.
    """
    if line == STOP_WATCHES:
        for caller in history.world.components[CLIENT].relayed:
            history.inject(CLIENT, "hang_up", caller)
        history.run(QUIET_SECONDS)
        return "", 0
    opening, _, closing = NEW_LEASE.partition("{}")
    if line.endswith(closing):
        line, _, grant = line.removesuffix(closing).rpartition(opening)
        output, status = run_line(history, grant)
        if status:
            return output, status
        line += f"--lease={output.split()[1]}"
    try:
        args, stdin = shlex.split(line.removesuffix("&"))[1:], ""
        if args[-2:-1] == ["<<<"]:
            args, stdin = args[:-2], f"{args[-1]}\n"
        host = StandaloneHost(history, stdin)
        status = commands.execute(host, args)
    except Detached:
        status = 0
    except ValueError as error:
        return f"kubelab: etcdctl: {error}\n", REFUSED
    return host.output.getvalue(), status
