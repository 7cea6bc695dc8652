"""Route log, exec, attach and port-forward requests to the right kubelet.

The server looks up the pod, selects the container, validates the options and sends a message to the
kubelet on the pod's node. `streams.py` handles the replies, and `proxy.py` handles the `proxy`
subresource.

Upstream: pkg/registry/core/pod/rest (log.go, subresources.go), and LogLocation and streamLocation
in pod/strategy.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api import errors, fielderrors
from kubelab.api.objects import (
    NOTHING,
    Obj,
    freeze,
    get,
    name_of,
    namespace_of,
)
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver import routes
from kubelab.control_plane.apiserver.access import rbac
from kubelab.control_plane.apiserver.handlers import decoding
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.registry import store
from kubelab.control_plane.apiserver.streaming.streams import is_upgrade_request

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

CONTAINER_FIELDS = ("containers", "initContainers", "ephemeralContainers")


def _find_scheduled_pod(server: APIServer, pending: PendingRequest) -> Obj | None:
    """Look up the target pod and select its container, or raise ApiError.

    Returns None if the pod has not been scheduled yet.
    """
    pod, _ = store.get_current(server, pending)
    requested = pending.request.query.get("container") or ""
    pending.container = _select_container(pod, requested)
    return pod if get(pod, "spec", "nodeName") else None


def _resolve_kubelet(server: APIServer, pending: PendingRequest, pod: Obj) -> str:
    """Return the name of the kubelet on a pod's node, or raise ApiError."""
    if server.watched:
        raise errors.read_only_cluster()
    node = pod["spec"]["nodeName"]
    node_object = server.get_cached_object("/registry/minions/", node)
    if node_object is None:
        raise errors.not_found_named("pods", "", node)
    pending.node, pending.node_object = node, node_object
    return f"kubelet/{node}"


def _select_container(pod: Obj, requested: str) -> str:
    """Return the target container's name, or raise ApiError if it is invalid or ambiguous."""
    names = {
        field: [c["name"] for c in get(pod, "spec", field, default=NOTHING)]
        for field in CONTAINER_FIELDS
    }
    if requested:
        if any(requested in group for group in names.values()):
            return requested
        raise errors.bad_request(f"container {requested} is not valid for pod {name_of(pod)}")
    plain, init = names["containers"], names["initContainers"]
    if len(plain) == 1:
        return str(plain[0])
    text = (
        f"a container name must be specified for pod {name_of(pod)}, "
        f"choose one of: [{' '.join(plain)}]"
    )
    if init:
        text += f" or one of the init containers: [{' '.join(init)}]"
    raise errors.bad_request(text)


def handle_log(server: APIServer, pending: PendingRequest) -> Response | None:
    """Handle a GET of a container's log."""
    if pending.request.method != "GET":
        raise errors.method_not_allowed()
    options = _parse_log_options(pending)
    pod = _find_scheduled_pod(server, pending)
    if pod is None:
        return Response(200, Obj({"Content-Type": "text/plain"}), "")
    target = _resolve_kubelet(server, pending, pod)
    where = (namespace_of(pod), name_of(pod), pending.container)
    server.ask_peer(pending, target, "container_logs", *where, options)
    return None


def _parse_log_options(pending: PendingRequest) -> Obj:
    """Parse the PodLogOptions in a query, or raise ApiError."""
    query = pending.request.query
    options: dict[str, Any] = {}
    for field in ("tailLines", "limitBytes", "sinceSeconds"):
        text = query.get(field)
        if text not in (None, ""):
            try:
                options[field] = int(text)
            except ValueError:
                message = f'strconv.ParseInt: parsing "{text}": invalid syntax'
                raise errors.bad_request(message) from None
    for field in ("follow", "previous", "timestamps"):
        if routes.is_true(query.get(field)):
            options[field] = True
    if query.get("sinceTime"):
        options["sinceTime"] = query["sinceTime"]
    problems = _validate_log_options(options)
    if problems:
        raise errors.invalid_named("PodLogOptions", "", pending.route.name, problems)
    return freeze(options)  # type: ignore[no-any-return]


def _validate_log_options(options: dict[str, Any]) -> list[Any]:
    problems = []
    tail, limit, since = (options.get(f) for f in ("tailLines", "limitBytes", "sinceSeconds"))
    if tail is not None and tail < 0:
        problems.append(
            fielderrors.invalid_value("tailLines", tail, "must be greater than or equal to 0")
        )
    if limit is not None and limit < 1:
        problems.append(fielderrors.invalid_value("limitBytes", limit, "must be greater than 0"))
    if since is not None and "sinceTime" in options:
        text = "at most one of `sinceTime` or `sinceSeconds` may be specified"
        problems.append(fielderrors.not_allowed("", text))
    elif since is not None and since < 1:
        problems.append(fielderrors.invalid_value("sinceSeconds", since, "must be greater than 0"))
    return problems


def _authorize_create(server: APIServer, pending: PendingRequest) -> None:
    """Require the `create` verb for a WebSocket, even though its handshake is a GET."""
    if pending.route.verb == "get":
        rbac.require_permission(
            server,
            pending.request,
            rbac.get_authorizer_attributes(pending.route._replace(verb="create")),
        )


def handle_exec_or_attach(server: APIServer, pending: PendingRequest) -> Response | None:
    """Handle an exec or attach request on an upgraded connection."""
    _authorize_create(server, pending)
    pod = _find_scheduled_pod(server, pending)
    if pod is None:
        raise errors.bad_request(f"pod {pending.route.name} does not have a host assigned")
    target = _resolve_kubelet(server, pending, pod)
    if not is_upgrade_request(pending):
        raise errors.bad_request("Upgrade request required")
    query = pending.request.query
    requested = query.get("command") or ()
    words = (requested,) if isinstance(requested, str) else tuple(requested)
    attaches = pending.route.subresource == "attach"
    if not words and not attaches:
        raise errors.bad_request("you must specify at least 1 command")
    stdin, tty = routes.is_true(query.get("stdin")), routes.is_true(query.get("tty"))
    where = (namespace_of(pod), name_of(pod), pending.container)
    server.note(container=pending.container, command=" ".join(words)[:120])
    verb, more = ("attach_to", ()) if attaches else ("exec_in", (words,))
    server.ask_peer(pending, target, verb, *where, *more, stdin, tty)
    return None


def handle_port_forward(server: APIServer, pending: PendingRequest) -> Response | None:
    """Handle a port-forward request on an upgraded connection.

    With SPDY, tunneled or not, each connection specifies its port when it opens. A plain WebSocket
    lists the ports in the query and gets one connection for each.
    """
    _authorize_create(server, pending)
    pod, _ = store.get_current(server, pending)
    if not get(pod, "spec", "nodeName"):
        raise errors.bad_request(f"pod {pending.route.name} does not have a host assigned")
    target = _resolve_kubelet(server, pending, pod)
    if not is_upgrade_request(pending):
        raise errors.bad_request("Upgrade request required")
    ports = [] if _is_multiplexed(pending) else _parse_ports(pending.request.query)
    server.note(ports=ports)
    where = (namespace_of(pod), name_of(pod), len(ports))
    server.ask_peer(pending, target, "forward_ports", *where)
    for number, port in enumerate(ports):
        server.send(target, "forward_connect", server.name, pending.token, port, number)
    return None


def _is_multiplexed(pending: PendingRequest) -> bool:
    """Check whether the client uses SPDY to open connections within the stream."""
    protocols = decoding.get_header(pending.request, "Sec-WebSocket-Protocol")
    upgrade = decoding.get_header(pending.request, "Upgrade")
    return "SPDY/3.1+portforward.k8s.io" in protocols or upgrade.upper() == "SPDY/3.1"


def _parse_ports(query: Obj) -> list[int]:
    """Parse the `ports` query parameter, or raise ApiError."""
    values = query.get("ports") or ()
    ports = []
    for text in (values,) if isinstance(values, str) else tuple(values):
        for word in text.split(","):
            if not word.isascii() or not word.isdigit() or int(word) > 65535:
                message = "value out of range" if word.isdigit() else "invalid syntax"
                words = f'strconv.ParseUint: parsing "{word}": {message}'
                raise errors.bad_request(f'unable to parse "{text}" as a port: {words}')
            if not int(word):
                raise errors.bad_request(f'port "{text}" must be > 0')
            ports.append(int(word))
    if not ports:
        raise errors.bad_request('query parameter "port" is required')
    return ports
