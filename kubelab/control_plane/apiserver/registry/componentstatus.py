"""ComponentStatus, which reports the health of the control plane components.

These objects are not stored. For each request, the server probes the scheduler and the controller
manager on its own host. It infers etcd's health from its own calls to etcd.

Upstream: pkg/registry/core/componentstatus, deprecated since 1.19.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api import errors
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver.handlers import response_forms
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

VERB = "healthz"
# The health ports of the components on the server's host.
PORTS = {"controller-manager": 10257, "scheduler": 10259}
ETCD = "etcd-0"
NAMES = tuple(sorted([*PORTS, ETCD]))


def on_probe_result(server: APIServer, token: int, name: str, *, well: bool) -> None:
    """Record a probe result, and resume the request once all results have arrived."""
    pending = server.pending.get(token)
    if pending is not None:
        pending.answers[name] = well
        if len(pending.answers) == len(PORTS):
            server._process_request(pending)


def _start_probes(server: APIServer, pending: PendingRequest) -> bool:
    """Send the probes if they have not run yet. Return True if the request must wait."""
    if pending.answers:
        return False
    number = server.name.rpartition("-")[2]
    for name in PORTS:
        # With several control plane nodes, probe the replica on this server's node.
        own = f"{name}-{number}"
        target = own if own in server.world.components else name
        server.ask_peer(pending, target, VERB, name)
    return True


def _build_component_status(server: APIServer, name: str, answers: dict[str, Any]) -> Obj:
    condition = {"type": "Healthy", "status": "True", "message": "ok"}
    if not (server.stores if name == ETCD else answers.get(name, True)):
        where = f"127.0.0.1:{PORTS.get(name, 2379)}"
        path = "health" if name == ETCD else "healthz"
        message = f'Get "https://{where}/{path}": dial tcp {where}: connect: connection refused'
        condition |= {"status": "False", "message": message}
    status: Obj = freeze(
        {
            "kind": "ComponentStatus",
            "apiVersion": "v1",
            "metadata": {"name": name},
            "conditions": [condition],
        }
    )
    return status


def get_component_status(server: APIServer, pending: PendingRequest) -> Response | None:
    """Handle a GET of one ComponentStatus."""
    kind, name = pending.route.kind, pending.route.name
    if name not in NAMES:
        raise errors.new_status_error(404, f"Component not found: {name}", "NotFound")
    if _start_probes(server, pending):
        return None
    status = _build_component_status(server, name, pending.answers)
    return Response(
        200, EMPTY, response_forms.transform_response(pending.request, kind, status, server.now)
    )


def list_component_statuses(server: APIServer, pending: PendingRequest) -> list[Obj] | None:
    """Return all ComponentStatuses, or None if the request has to wait for its probes."""
    if _start_probes(server, pending):
        return None
    return [_build_component_status(server, name, pending.answers) for name in NAMES]
