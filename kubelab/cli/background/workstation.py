"""The `Workstation` of a real computer: its clusters follow the wall clock and have real ports."""

from __future__ import annotations

import os
import re
import secrets
import socket
import threading
import time
from collections.abc import Callable
from datetime import timedelta

from kubelab.api.client.user import UserClient
from kubelab.api.formats import yamltext
from kubelab.cli.background.home import Home
from kubelab.cli.background.state import PrivateState, StateFolder
from kubelab.cluster.cluster import Cluster
from kubelab.cluster.dashboard import create_dashboard
from kubelab.network.payloads import Exchange, HttpRequest
from kubelab.sim.host import storage
from kubelab.sim.running.interrupts import raise_if_canceled
from kubelab.tools.kubeconfig import contexts, loader
from kubelab.tools.kubeconfig.registry import SERVED_NAME, Registry
from kubelab.tools.serve import clock
from kubelab.tools.serve.dashboard import DashboardServer
from kubelab.tools.serve.gateway import Gateway
from kubelab.tools.serve.server import LOOPBACK, Server
from kubelab.tools.standins import Workstation
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.local_cluster import LocalCluster, ManagedCluster
from kubelab.tools.standins.ports import OpenRoute
from kubelab.tools.standins.routes import TIMEOUT_SECONDS
from kubelab.tools.standins.sockets import SocketPortTable

# A cluster boots in simulated time. It starts this far in the past, so that it is ready by now.
BOOT_TIME = timedelta(seconds=35)
POLL_SECONDS = 0.05
RESPONSE_POLL_SECONDS = 0.002
# The documentation range from which the simulated cloud assigns LoadBalancer addresses.
FIRST_LOAD_BALANCER_IPS = tuple(f"203.0.113.{number}" for number in range(1, 21))


class HostWorkstation(Workstation):
    """Serves each running cluster's API and routes on loopback, and saves its state in `home`.

    Attributes:
        client_kubeconfigs: The kubeconfig files of the command that is running.
        client_folder: The working directory of that command.
        notices: Messages for the learner, which the next command prints.
        is_unattended: Whether the process is ending without a command that could print them.
        on_waiting: Called while a command waits, and so keeps the main loop from saving.
        stop_signals: The signals that have asked the process to end.
        stop_requests: The `kubelab stop` commands that have not finished yet.
    """

    def __init__(self, home: Home) -> None:
        super().__init__(Cluster)
        self.home = home
        self.gateway = Gateway(self._forward)
        self.ports = SocketPortTable(self.gateway)
        self.registry = Registry(home.path)
        self.registry.migrate(home.contexts_file)
        self.is_unattended = False
        self.on_waiting: Callable[[], None] = lambda: None
        self.stop_signals: list[int] = []
        self.stop_requests: list[object] = []
        self.client_kubeconfigs = [str(home.kubeconfig)]
        self.client_folder = str(home.path)
        self.notices: list[str] = []
        self.servers: dict[str, Server] = {}
        self.state = StateFolder(home, self)
        self._dashboards: dict[str, DashboardServer] = {}
        self._ports_lock = threading.RLock()
        self._curl_config = ""
        # A port that is reserved but not listening, so that connections to it are refused.
        self._closed_port = socket.socket()
        self._closed_port.bind((LOOPBACK, 0))

    # Saved state.

    def save_after_command(self) -> None:
        """Save Docker's state, and the clusters that have never been saved."""
        for local in self.list_running():
            if not self.state.get_file(local.context).exists():
                self.state.save_cluster(local)
        self.state.save_docker()

    def stop_cluster(self, local: LocalCluster) -> None:
        if local.is_running:
            try:
                self.state.save_cluster(local)
            except (OSError, ValueError) as error:
                raise CommandError(
                    f"error: {local.context} could not be saved, so it keeps running: {error}. Fix "
                    f"that and stop it again, or discard it with `kubelab delete {local.context}`."
                ) from None
            super().stop_cluster(local)

    def delete_cluster(self, local: LocalCluster) -> None:
        super().delete_cluster(local)
        self.registry.forget(local.context)
        self.state.delete_cluster(local.context)

    def is_stop_requested(self) -> bool:
        """Check whether long commands have to be canceled, so that the clusters can be saved."""
        return bool(self.stop_signals or self.stop_requests)

    def close(self) -> None:
        self.gateway.stop()
        self._closed_port.close()

    # Time.

    def get_cluster_options(self, context: str) -> dict[str, object]:
        # The keys of service account tokens are derived from the seed, so it must be a secret.
        return {"seed": secrets.token_hex(16), "epoch": clock.wall_clock() - BOOT_TIME}

    def catch_up(self, cluster: ManagedCluster) -> None:
        seconds = (clock.wall_clock() - BOOT_TIME - cluster.now).total_seconds()
        cluster.run(max(seconds, 0))

    def wait_until(
        self, cluster: ManagedCluster, condition: Callable[[], bool], timeout: float
    ) -> bool:
        """Wait in real time, so that the cluster's clock does not get ahead of kubectl's."""
        deadline = time.monotonic() + timeout
        while not condition():
            if time.monotonic() >= deadline:
                return False
            raise_if_canceled()
            self.on_waiting()
            time.sleep(POLL_SECONDS)
        return True

    # The API server and its contexts.

    def _list_kubeconfigs(self) -> list[list[str]]:
        return [self.client_kubeconfigs, [str(self.home.kubeconfig)]]

    def check_context(self, context: str) -> None:
        self.state.check_writable(self.state.get_file(context))
        if context.startswith(SERVED_NAME):
            raise CommandError(f"error: names that start with {SERVED_NAME} are reserved")
        for files in self._list_kubeconfigs():
            self.registry.check_name(context, files)

    def point_kubectl_at(self, name: str) -> None:
        """Make a running cluster the current context, for the client and in `kubelab shell`."""
        try:
            for files in self._list_kubeconfigs():
                self.registry.use(name, files)
        except (OSError, ValueError) as error:
            raise CommandError(f"error: kubectl could not be pointed at {name}: {error}") from None

    def attach(self, local: LocalCluster) -> None:
        if local.context in self.servers:
            self.point_kubectl_at(local.context)
            return
        try:
            server = self.servers[local.context] = self._start_server(local)
            local.cluster.history.is_served = True
            self._dashboards[local.context] = create_dashboard(server, local.context)
            self.registry.register(local.context, server.endpoint)
            self.point_kubectl_at(local.context)
        except BaseException:
            self.detach(local)
            local.power_off()
            raise
        private = self.state.private.get(local.context, PrivateState())
        self.state.private[local.context] = private._replace(
            secrets=server.export_secrets(), port=server.port
        )

    def _start_server(self, local: LocalCluster) -> Server:
        known_secrets, port, _ = self.state.private.get(local.context, PrivateState())
        clock.follow_wall_clock(local.cluster, 0)

        def serve(port: int) -> Server:
            return Server(
                local.cluster,
                port,
                1,
                None,
                writes_kubeconfig=False,
                saved_secrets=known_secrets,
                follows_wall_clock=True,
                is_stop_requested=self.is_stop_requested,
            )

        try:
            return serve(port)
        except OSError:
            server = serve(0)
            self.notices.append(
                f"port {port}, which the API server of {local.context} used before, is taken, so "
                f"it now listens on port {server.port}."
            )
            return server

    def detach(self, local: LocalCluster) -> None:
        server = self.servers.pop(local.context, None)
        if server is not None:
            server.stop()
        # Otherwise, the next command removes the contexts and announces which one is current.
        if not self.is_unattended:
            self.registry.release(local.context)
        self._dashboards.pop(local.context, None)

    def open_dashboard(self, local: LocalCluster, port: int = 0, hub_prefix: str = "") -> str:
        return self._dashboards[local.context].listen(port, hub_prefix)

    def get_kubeconfig(self, local: LocalCluster) -> str:
        entries = contexts.build_entries(local.context, self.servers[local.context].endpoint)
        lists = {field: [row] for field, row in entries.items()}
        return yamltext.to_yaml(
            {"apiVersion": "v1", "kind": "Config", "current-context": local.context, **lists}
        )

    def export_kubeconfig(self, local: LocalCluster, path: str) -> str:
        file = os.path.abspath(os.path.join(self.client_folder, path))
        files = [file] if path else self.client_kubeconfigs
        self.registry.use(local.context, files)
        return loader.get_default_file(files)

    # Ports.

    def is_port_taken(self, port: int) -> bool:
        with self._ports_lock:
            return super().is_port_taken(port)

    def update_ports(self) -> list[OpenRoute]:
        with self._ports_lock:
            routes = super().update_ports()
            self._write_curl_config()
            return routes

    def _write_curl_config(self) -> None:
        """Tell curl in `kubelab shell` where the simulated addresses and host names are.

        Other ports of the simulated addresses are refused, because those addresses could belong to
        real machines in the learner's network.
        """
        routes = [
            (host, f"{port}:{entry.address}")
            for host, port, entry in self.ports.iter_aliases()
            # The names come from API objects and must not be able to add other options.
            if re.fullmatch(r"[\w.-]+", host, re.ASCII)
        ]
        addresses = [
            address
            for local in self.list_running()
            for address in (*map(local.get_node_address, local.nodes), *FIRST_LOAD_BALANCER_IPS)
            if re.fullmatch(r"[0-9.]+", address)
        ]
        closed = f"{LOOPBACK}:{self._closed_port.getsockname()[1]}"
        routes += [(address, f":{closed}") for address in dict.fromkeys(addresses)]
        text = "".join(f"connect-to = {host}:{target}\n" for host, target in routes)
        if text != self._curl_config or not self.home.curl_routes.exists():
            hosts = ",".join(dict.fromkeys(host for host, _ in routes))
            storage.write_file(self.home.curl_hosts, hosts, storage.PRIVATE)
            storage.write_file(self.home.curl_routes, text, storage.PRIVATE)
            self._curl_config = text

    def _forward(self, port: int, payload: HttpRequest | str) -> Exchange | None:
        """Send what arrived on a loopback port into its cluster, and wait in real time."""
        destination = self.ports.find_destination(port)
        token = destination.begin_request(payload) if destination else None
        if destination is None or token is None:
            return None
        cluster, deadline = destination.cluster, time.monotonic() + 2 * TIMEOUT_SECONDS
        pause = RESPONSE_POLL_SECONDS
        while time.monotonic() < deadline:
            with cluster.lock:
                clock.follow_wall_clock(cluster, RESPONSE_POLL_SECONDS)
                you = cluster.world.components["you"]
                assert isinstance(you, UserClient)
                if token in you.answers:
                    exchange: Exchange = you.answers.pop(token)
                    return exchange
            time.sleep(pause)
            pause = min(pause * 1.5, POLL_SECONDS)
        return None
