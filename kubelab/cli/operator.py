"""`kubelab operator`: run your own controller classes against any API server.

    kubelab operator crews.py

The world contains only the operators and a proxy named `apiserver-1`, which forwards each request
over HTTP. The informers, work queue and backoff are the same as in the simulation, but they run in
real time. Each watch has its own thread, whose events enter the world one at a time.

Upstream: the `main.go` of a kubebuilder operator, run outside the cluster.
"""

from __future__ import annotations

import queue
import runpy
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any
from urllib.parse import urlencode

from kubelab.api.client.operator import Operator, validate_controller
from kubelab.api.errors import ApiError
from kubelab.api.objects import EMPTY, Obj
from kubelab.api.rest import Request, Response
from kubelab.cli.namespace_scope import NamespaceScope
from kubelab.sim.kernel import SECOND, Component, Event, World
from kubelab.tools.kubeconfig.loader import ConfigError
from kubelab.tools.kubectl.remote import RemoteClient

NAME = "apiserver-1"
# How often discovery is repeated when CustomResourceDefinitions cannot be watched.
RELIST_SECONDS = 30
# Watch events that are waiting to enter the world, as (target, verb, arguments).
Inbox = queue.SimpleQueue


class ApiServerProxy(Component):
    """Presents a remote API server as a component of the local world."""

    def __init__(
        self,
        remote: RemoteClient,
        inbox: Inbox[tuple[str, str, tuple[Any, ...]]],
        scope: NamespaceScope | None = None,
    ) -> None:
        super().__init__(NAME)
        self.scope = scope or NamespaceScope(remote)
        self.remote, self.inbox = remote, inbox

    def request(self, client: str, call_id: int, request: Request) -> None:
        """Forward a request to the remote server and relay the response."""
        query = urlencode(request.query)
        path = f"{request.path}?{query}" if query else request.path
        headers = {**request.headers, "Accept": "application/json"}
        if request.query.get("watch") == "true":
            self.send(client, "response", call_id, Response(200, EMPTY, None))
            if self.scope.is_emulated(request.path):
                self.after(RELIST_SECONDS, "expire_watch", client, call_id)
                return
            path = self.scope.get_scope_path(path)
            reader = threading.Thread(target=self.follow, args=(client, call_id, path, headers))
            reader.daemon = True
            reader.start()
            return
        try:
            response = self.scope.request(request.method, path, request.body, headers)
        except (OSError, ConfigError) as error:
            self.note(error=str(error))
            self.send(client, "closed", call_id)
            return
        self.send(client, "response", call_id, response)

    def expire_watch(self, client: str, call_id: int) -> None:
        """Make an informer list again, because its resource cannot be watched."""
        self.send(
            client, "watched", call_id, "ERROR", Obj(kind="Status", code=410, reason="Expired")
        )

    def follow(self, client: str, call_id: int, path: str, headers: dict[str, str]) -> None:
        """Read a watch until it ends. This runs in its own thread."""
        try:
            for event in self.remote.follow(path, headers, 0):
                piece = (call_id, event["type"], event["object"])
                self.inbox.put((client, "watched", piece))
        except ApiError as error:
            self.inbox.put((client, "watched", (call_id, "ERROR", error.status)))
            return
        except (OSError, ValueError):
            # The connection broke, possibly in the middle of a line. The client will reconnect.
            pass
        self.inbox.put((client, "closed", (call_id,)))

    def cancel_request(self, client: str, call_id: int) -> None:
        """Do nothing, because an abandoned watch ends when it times out."""


def load_controllers(path: str) -> dict[str, type]:
    """Run a Python file and return its controller classes by name. Its exceptions propagate."""
    namespace = runpy.run_path(path)
    return {
        name.lower(): value
        for name, value in namespace.items()
        if isinstance(value, type)
        and value.__module__ == "<run_path>"
        and not validate_controller(value)
    }


class OperatorRunner:
    """Runs operators against a remote cluster in real time."""

    def __init__(
        self,
        remote: RemoteClient,
        programs: dict[str, type],
        *,
        lease: str = "",
        tell: Callable[[str], object] = print,
        namespace: str = "",
        only_namespace: bool = False,
    ) -> None:
        self.inbox: Inbox[tuple[str, str, tuple[Any, ...]]] = Inbox()
        self.world = World(str(uuid.uuid4()), time.time_ns())
        scope = NamespaceScope(remote, namespace, only_namespace, tell)
        self.world.add(ApiServerProxy(remote, self.inbox, scope))
        for name, program in programs.items():
            self.world.add(
                Operator(
                    f"operator/{name}",
                    program,
                    lease=lease and f"{lease}-{name}",
                    is_simulated=False,
                )
            )
        self.tell, self.url = tell, remote.url
        # The last connection error that was reported, or empty while the server is reachable.
        self.trouble = ""

    def run(self, ends: Callable[[], bool]) -> None:
        """Run until `ends` returns True. It is called at least once per second."""
        while not ends():
            due = self.world.next_time()
            now = time.time_ns()
            if due is not None and due <= now:
                self._report_event(self.world.step())
                continue
            wait = SECOND if due is None else min(due - now, SECOND)
            try:
                target, verb, args = self.inbox.get(timeout=wait / SECOND)
            except queue.Empty:
                continue
            self.world.now = max(self.world.now, time.time_ns())
            self.world.push(self.world.now, NAME, target, verb, args, None)

    def _report_event(self, event: Event | None) -> None:
        """Report the operators' actions and any errors."""
        if event is not None and event.target == NAME and event.verb == "request":
            trouble = str(event.detail.get("error", ""))
            if trouble != self.trouble and trouble:
                self.tell(f"cannot reach {self.url}, retrying: {trouble}")
            self.trouble = trouble
        if event is None or not event.target.startswith("operator/"):
            return
        detail: Obj = event.detail
        refused = event.verb == "response" and detail.get("code", 0) >= 400
        if "act" in detail or (refused and detail["code"] != 404):
            self.tell(Operator.tell(event))
