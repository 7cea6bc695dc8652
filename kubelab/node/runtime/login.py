"""The client's side of a login to a node, which the terminal's `ssh` and `kubelab ssh` share.

Upstream: the OpenSSH client.
"""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.node.runtime.sessions import LoginUpdate

CONNECTION_FAILED = 255
MAX_HOPS = 20


class NodeLogin:
    """A connection to a node's shell. It never advances the cluster.

    `stdin` is the whole input, or None if it will be typed.
    Raises ConnectionError, with the message of ssh, if the node is missing or powered off.
    """

    def __init__(
        self,
        cluster: ClusterLike,
        node: str,
        command: str = "",
        stdin: str | None = None,
        *,
        tty: bool,
    ) -> None:
        self.cluster, self.tty = cluster, tty
        # The node and token of each connection. `ssh` on a node adds one.
        self.hops: list[tuple[str, int]] = []
        self.state = LoginUpdate()
        self._connect(node, command, stdin)

    @property
    def node(self) -> str:
        """The node that receives the input."""
        return self.hops[-1][0]

    @property
    def token(self) -> int:
        """The key under which the user's client receives the next update."""
        return self.hops[-1][1]

    def _connect(self, node: str, command: str = "", stdin: str | None = None) -> None:
        self.cluster.make_whole(node)
        components = self.cluster.world.components
        if f"runtime/{node}" not in components:
            raise ConnectionError(
                f"ssh: Could not resolve hostname {node}: Name or service not known"
            )
        if components[f"kernel/{node}"].stopped:
            raise ConnectionError(f"ssh: connect to host {node} port 22: No route to host")
        if len(self.hops) == MAX_HOPS:
            raise ConnectionError(f"kubelab: at most {MAX_HOPS} logins can be nested")
        self.hops.append((node, self.cluster.new_token()))
        self.state = LoginUpdate()
        self.cluster.act(f"runtime/{node}", "login", "you", self.token, command, self.tty, stdin)

    def _is_connected(self) -> bool:
        """Check that the node has not been powered off, restarted or rewound since the login."""
        runtime = self.cluster.world.components.get(f"runtime/{self.node}")
        if runtime is None or (runtime.stopped and not runtime.orphaned):
            return False
        return runtime.find_login("you", self.token) is not None

    def _send(self, verb: str, *args: object) -> None:
        self.state = LoginUpdate()
        if self._is_connected():
            self.cluster.act(f"runtime/{self.node}", verb, "you", self.token, *args)

    def type(self, text: str) -> None:
        """Send input, or a single Ctrl-C or Ctrl-D."""
        self._send("login_input", text)

    def reply(self, result: str | None) -> None:
        """Answer the current request, for example with the text that the editor has saved."""
        self._send("login_reply", result)

    def close(self) -> None:
        """Hang up, which ends the commands that are still running."""
        while self.hops:
            self._send("logout")
            self.hops.pop()

    def poll(self) -> LoginUpdate:
        """Return the current state with the output that has arrived since the last call."""
        output: list[tuple[str, str]] = []
        updates = self.cluster.world.components["you"].answers.pop(self.token, [])
        for update in updates:
            output += update.output
            self.state = update
        if self.state.status is None and not self._is_connected():
            output.append(("", f"Connection to {self.node} closed by remote host.\n"))
            self.state = LoginUpdate(status=CONNECTION_FAILED)
        if self.state.request[:1] == ("ssh",):
            try:
                self._connect(self.state.request[1])
            except ConnectionError as error:
                output.append(("", f"{error}\n"))
                self.reply(str(CONNECTION_FAILED))
        elif self.state.status is not None and len(self.hops) > 1:
            self._send_exit_status(self.state.status)
            output += self.poll().output
        return self.state._replace(output=tuple(output))

    def _send_exit_status(self, status: int) -> None:
        """Close a nested login, and finish the `ssh` command that opened it."""
        self._send("logout")
        self.hops.pop()
        self.reply(str(status))
