"""etcdctl in the terminal. Like kubectl, it is already set up for the current cluster."""

from __future__ import annotations

from functools import partial

from kubelab.node.kubeadm.etcd_listener import Credentials, Route
from kubelab.tools.etcdctl import endpoints
from kubelab.tools.etcdctl.host import CLIENT, Message
from kubelab.tools.nodetools import etcdctl as node
from kubelab.tools.nodetools.requests import ProgramRun, Suspended
from kubelab.tools.terminal.computer import Wait, get_computer, get_user_client


class TerminalHost(node.NodeHost):
    """The learner's computer, which reaches every member as `NAME:2379`."""

    def __init__(self, run: ProgramRun) -> None:
        self.computer = get_computer(run.script)
        self.cluster = run.call_once(lambda: self.computer.cluster)
        super().__init__(run)

    def create_token(self) -> int:
        return self.cluster.new_token()

    def get_default_endpoints(self) -> tuple[str, ...]:
        return self.run.call_once(endpoints.list_member_endpoints, self.cluster.world)

    def dial(self, endpoint: str, credentials: Credentials) -> Route:
        return self.run.call_once(endpoints.dial_as_administrator, self.cluster.world, endpoint)

    def sleep(self, seconds: float, *, is_periodic: bool = False) -> None:
        try:
            super().sleep(seconds, is_periodic=is_periodic)
        except Suspended:
            if not is_periodic:
                # This is a pause between attempts to connect, which the user has not asked for.
                self.computer.add_wait(self.script, Wait(self.cluster))
            raise

    def exchange(self, member: str, method: str, fields: Message, seconds: float) -> Message:
        call = (("you", self.token), member, method, fields, seconds)
        self.run.call_once(self.cluster.act, CLIENT, "relay", *call)
        return self.run.call_once(self._take_response, method == "receive")

    def _take_response(self, is_endless: bool) -> Message:
        answers: dict[int, Message] = get_user_client(self.cluster).answers
        if self.token in answers:
            self.computer.open_streams.pop(self.script.key, None)
            return answers.pop(self.token)
        wait = Wait(self.cluster, answer=self.token, is_endless=is_endless, relay=CLIENT)
        self.computer.open_streams[self.script.key] = [wait]
        self.computer.add_wait(self.script, wait)
        raise self.run.suspend()


etcdctl = partial(node.etcdctl, host=TerminalHost)
