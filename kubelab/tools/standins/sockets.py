"""Routes on real sockets, and the minikube commands for a cluster that `Cluster.serve` runs.

Only processes that have sockets import this module.
"""

from __future__ import annotations

import json
import threading
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path

from kubelab.api.objects import freeze
from kubelab.api.rest import Response
from kubelab.network.payloads import Exchange, HttpRequest
from kubelab.tools.serve.dashboard import DashboardServer
from kubelab.tools.serve.gateway import Gateway
from kubelab.tools.serve.server import Server
from kubelab.tools.standins import minikube
from kubelab.tools.standins.invocation import Invocation
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.ports import PortTable
from kubelab.tools.standins.workstation import KUBELAB, Workstation

COMMAND_PATHS = {"service": "/kubelab/service", "dashboard": "/kubelab/dashboard"}


class SocketPortTable(PortTable):
    """A port table whose ports are real sockets."""

    def __init__(self, gateway: Gateway) -> None:
        super().__init__()
        self.gateway = gateway

    def listen(self, port: int) -> int:
        return self.gateway.listen(port)

    def close(self, port: int) -> None:
        self.gateway.close(port)


class _NoFiles:
    """Keeps a command that arrives over the API away from the server's files."""

    def read_text(self, path: str) -> str:
        raise PermissionError(path)

    def write_text(self, path: str, text: str) -> None:
        raise PermissionError(path)

    def open_folder(self, path: str) -> AbstractContextManager[Path]:
        raise PermissionError(path)


class ServedWorkstation(Workstation):
    """Runs minikube commands for a server's administrator. Ports are opened on first use."""

    def __init__(self, server: Server, dashboard: DashboardServer) -> None:
        super().__init__(type(server.cluster), server.cluster)
        self._server, self._dashboard = server, dashboard
        self._lock = threading.Lock()

    def add_endpoints(self) -> None:
        for command, path in COMMAND_PATHS.items():
            self._server.services[path] = partial(self._run_command, command)

    def open_dashboard(self, local: LocalCluster, port: int = 0, hub_prefix: str = "") -> str:
        return self._dashboard.listen(port, hub_prefix)

    def _run_command(self, command: str, body: bytes) -> Response:
        try:
            request = json.loads(body)
            argv = ("minikube", command, *map(str, request["args"]))
            env = {name: str(value) for name, value in dict(request["env"]).items()}
        except (ValueError, LookupError, TypeError) as error:
            return Response(400, body=freeze({"kind": "Status", "message": str(error)}))
        with self._lock:
            if not isinstance(self.ports, SocketPortTable):
                gateway = Gateway(self._forward)
                self._server.cleanups.callback(gateway.stop)
                self.ports = SocketPortTable(gateway)
            self.clusters[KUBELAB].cluster = self._server.cluster
            result = minikube.TOOL.run(self, Invocation(argv, _NoFiles(), env))
        url = result.handoff[0] if result.handoff else ""
        return Response(200, body=freeze({**result._asdict(), "handoff": url}))

    def _forward(self, port: int, payload: HttpRequest | str) -> Exchange | None:
        with self._lock:
            destination = self.resolve("localhost", port)
        return destination.send(payload) if destination else None
