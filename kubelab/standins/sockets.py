"""Routes on real sockets, and `minikube service` for a cluster that `Cluster.serve` runs.

Only processes that have sockets import this module.
"""

from __future__ import annotations

import json
import threading
from contextlib import AbstractContextManager
from pathlib import Path

from kubelab.api.objects import freeze
from kubelab.api.rest import Response
from kubelab.network.payloads import Exchange, HttpRequest
from kubelab.serve.gateway import Gateway
from kubelab.serve.server import Server
from kubelab.standins import minikube
from kubelab.standins.invocation import Invocation
from kubelab.standins.ports import PortTable
from kubelab.standins.workstation import KUBELAB, Workstation

SERVICE_PATH = "/kubelab/service"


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


class ServiceEndpoint:
    """Runs `minikube service` for a server's administrator. The first call opens the ports."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self._workstation = Workstation(type(server.cluster), server.cluster)
        self._lock = threading.Lock()

    def __call__(self, body: bytes) -> Response:
        try:
            request = json.loads(body)
            argv = ("minikube", "service", *map(str, request["args"]))
            env = {name: str(value) for name, value in dict(request["env"]).items()}
        except (ValueError, LookupError, TypeError) as error:
            return Response(400, body=freeze({"kind": "Status", "message": str(error)}))
        with self._lock:
            if not isinstance(self._workstation.ports, SocketPortTable):
                gateway = Gateway(self._forward)
                self._server.cleanups.callback(gateway.stop)
                self._workstation.ports = SocketPortTable(gateway)
            self._workstation.clusters[KUBELAB].cluster = self._server.cluster
            result = minikube.TOOL.run(self._workstation, Invocation(argv, _NoFiles(), env))
        url = result.handoff[0] if result.handoff else ""
        return Response(200, body=freeze({**result._asdict(), "handoff": url}))

    def _forward(self, port: int, payload: HttpRequest | str) -> Exchange | None:
        with self._lock:
            destination = self._workstation.resolve("localhost", port)
        return destination.send(payload) if destination else None
