"""Where the connections of the terminal's curl, wget, nc and ping lead.

The learner's computer is outside the cluster. It reaches forwarded ports, NodePorts, LoadBalancers,
Ingresses and the ports that the stand-ins map, but not ClusterIPs, pod IPs or the real internet.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from kubelab.api.clusterlike import Attempt, ClusterLike
from kubelab.api.objects import EMPTY, Obj
from kubelab.network import httpwire
from kubelab.network.addresses import is_address, join_host_port
from kubelab.network.dns.upstream import resolve_external_name
from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.network.plugin_manifests import serve_manifest
from kubelab.network.podclient import OUTSIDE
from kubelab.node.programs.shell.language.script import Script
from kubelab.node.runtime.pod_clients import find_override
from kubelab.tools.kubeconfig.access import User
from kubelab.tools.kubectl import streaming
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.identity import SERVER, send_as
from kubelab.tools.terminal.computer import Computer, Wait, get_computer, get_user_client

LOOPBACK = "127.0.0.1"
LOOPBACK_NAMES = re.compile(r"127\.[\d.]+|0\.0\.0\.0|::1|(.*\.)?(localhost|localtest\.me)")
WILDCARD_DNS = re.compile(r"(?:.*[.-])?(\d+)[.-](\d+)[.-](\d+)[.-](\d+)\.(?:nip|sslip|xip)\.io")
# Names that would not resolve on a real computer either.
PRIVATE_NAMES = re.compile(r"[^.]*|.*\.(local|svc|default|test|invalid|example|internal)\.?")
SERVICE_NAMES = re.compile(r"[^.]+|.+\.svc(\.cluster\.local)?\.?")
# The time that a client program takes to start and connect.
CONNECT_SECONDS = 0.01
FORWARD_TIMEOUT_SECONDS = 30


@dataclass
class ForwardedPort:
    """A local port that the script `key` forwards to a pod or, without one, to the API server."""

    key: str
    cluster: ClusterLike
    user: User
    pod: Obj | None = None
    port: int = 0


class Target(NamedTuple):
    """The host and port that a client asked for, and the address that the host resolves to."""

    host: str
    port: int
    address: str


def is_port_taken(computer: Computer, port: int) -> bool:
    return port in computer.forwarded_ports


def forward_ports(
    script: Script, cluster: ClusterLike, user: User, pod: Obj, ports: Sequence[tuple[int, int]]
) -> None:
    """Listen on the local ports of `kubectl port-forward`. Raises CommandError."""
    computer = get_computer(script)
    for local, remote in ports:
        if is_port_taken(computer, local):
            raise CommandError(
                f"Unable to listen on port {local}: Listeners failed to create with the following "
                f"errors: [unable to create listener: Error listen tcp4 {LOOPBACK}:{local}: bind: "
                "address already in use]\n"
                f"error: unable to listen on any of the requested ports: [{{{local} {remote}}}]"
            )
        computer.forwarded_ports[local] = ForwardedPort(script.key, cluster, user, pod, remote)
        for address in (LOOPBACK, "[::1]"):
            script.write(f"Forwarding from {address}:{local} -> {remote}\n")


def resolve_host(computer: Computer, host: str) -> str:
    """Return the address of a host from /etc/hosts or a wildcard DNS service, or else its name."""
    for line in (computer.process.files.text("/etc/hosts") or "").splitlines():
        words = line.partition("#")[0].lower().split()
        if host.lower() in words[1:]:
            host = words[0]
            break
    if match := WILDCARD_DNS.fullmatch(host):
        host = ".".join(match.groups())
    return LOOPBACK if LOOPBACK_NAMES.fullmatch(host) else host


def send_request(
    computer: Computer, script: Script, verb: str, name: str, more: tuple[Any, ...]
) -> None:
    """Start the request of a network command. `more` holds the arguments of `PodClients`."""
    outcome: Wait | Exchange
    target = Target(name, 0, resolve_host(computer, name))
    if verb == "curl":
        target, outcome = _send_http_request(computer, name, more)
    elif verb == "connect":
        target = target._replace(port=more[0])
        outcome = _connect(computer, target, more)
    else:
        script.pending = ()
        raise ValueError("kubelab does not simulate this in the terminal; run it in a pod")
    is_unresolved = isinstance(outcome, Exchange) and "Could not resolve" in outcome.error
    if is_unresolved and target.host == urlsplit(SERVER).hostname:
        script.error(
            f"kubelab: only the API server answers at {SERVER}. For a NodePort, use localhost "
            "or an address from `kubectl get nodes -o wide`."
        )
    elif is_unresolved and SERVICE_NAMES.fullmatch(target.host):
        script.error(
            "kubelab: the names of Services resolve only in pods. Use `kubectl exec` or "
            "`kubectl port-forward`."
        )
    elif is_unresolved and not PRIVATE_NAMES.fullmatch(target.host):
        script.error(
            "kubelab: this terminal has no internet access, and no Ingress or Gateway serves "
            f"{target.host}"
        )
    if is_unresolved and verb == "curl":
        outcome = _look_up_outside(computer, target, name) or outcome
    if isinstance(outcome, Wait):
        computer.results[script.key] = target
        computer.waits[script.key] = outcome
    else:
        size = len(computer.cluster.trace)
        computer.last_attempt = Attempt(size, target.host, outcome.status, outcome.error)
        computer.results[script.key] = outcome
        script.process.after(CONNECT_SECONDS, script.key)


def _look_up_outside(computer: Computer, target: Target, url: str) -> Wait | Exchange | None:
    """Let the outside machine fail to resolve a host, so that views show this request."""
    client = computer.cluster.world.components.get(f"tools/{OUTSIDE}")
    # That machine can reach the simulated internet, which the terminal cannot.
    is_unknown = resolve_external_name(f"{target.host.rstrip('.')}.", "A")[0] == "NXDOMAIN"
    if client is None or client.stopped or not is_unknown or target.address != target.host:
        return None
    route = _Route(computer.cluster, OUTSIDE, target.host, target.port)
    return _start_client(computer, route, target, "curl", url)


def collect_answer(wait: Wait, target: Any) -> Exchange:
    """Return the response to a request, with errors that name the host that was asked for."""
    assert wait.answer is not None
    exchange: Exchange = get_user_client(wait.cluster).answers.pop(wait.answer)
    error = re.sub(
        r"to \S+ port \d+", lambda _: f"to {target.host} port {target.port}", exchange.error
    )
    return exchange._replace(error=error)


def fetch(computer: Computer, url: str) -> Exchange:
    """Send a GET request as a browser would, and wait for the response."""
    headers = (("Accept", "text/html,*/*"),)
    target, outcome = _send_http_request(computer, url, ("GET", headers, "", 0.0, True))
    return _finish_now(outcome, target) if isinstance(outcome, Wait) else outcome


def _finish_now(wait: Wait, target: Target) -> Exchange:
    assert wait.answer is not None
    try:
        answer = wait.cluster.await_answer(wait.answer)
    except TimeoutError:
        return _fail("curl: (28) Operation timed out")
    get_user_client(wait.cluster).answers[wait.answer] = answer
    return collect_answer(wait, target)


def _fail(error: str, address: str = "") -> Exchange:
    return Exchange(0, "", None, (), error, address=address)


def _send_http_request(
    computer: Computer, url: str, more: tuple[Any, ...]
) -> tuple[Target, Wait | Exchange]:
    if manifest := serve_manifest(url):
        return Target(url, 443, ""), manifest
    try:
        parts = urlsplit(url if "://" in url else f"http://{url}")
        host, port = parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
    except ValueError:
        return Target(url, 0, ""), _fail(
            "curl: (3) URL rejected: Malformed input to a URL function"
        )
    method, headers, body, *rest = more
    override = find_override("".join(rest[2:3]), host, port)
    target = Target(host, port, resolve_host(computer, override or host))
    if not any(name.lower() == "host" for name, _ in headers):
        headers = (("Host", parts.netloc.rpartition("@")[2]), *headers)
    path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    if f"{parts.scheme}://{target.address}:{port}" == f"{SERVER}:443":
        request = HttpRequest(method, host, path, headers, body)
        return target, _call_api_server(computer, request, "".join(rest[3:4]))
    if target.address == LOOPBACK and port in computer.forwarded_ports:
        if parts.scheme == "https":
            return target, _fail(
                "curl: (35) kubelab does not simulate TLS through a forwarded port"
            )
        return target, _forward_request(
            computer, port, HttpRequest(method, host, path, headers, body)
        )
    route = _find_route(computer, target)
    if route is None:
        if not is_address(target.address):
            return target, _fail(f"curl: (6) Could not resolve host: {host}")
        error = f"Failed to connect to {host} port {port} after 0 ms: Could not connect to server"
        return target, _fail(f"curl: (7) {error}", target.address)
    # Like --resolve, keep the host name for TLS but connect to another address.
    rest = [*rest, *(0.0, False, "")[len(rest) :]]
    rest[2] = f"{host}:{route.port}:{route.address}"
    url = f"{parts.scheme}://{join_host_port(host, route.port)}{path}"
    return target, _start_client(computer, route, target, "curl", url, method, headers, body, *rest)


def _connect(computer: Computer, target: Target, more: tuple[Any, ...]) -> Wait | Exchange:
    if target.address == LOOPBACK and (target.port in computer.forwarded_ports or "ICMP" in more):
        if any(more[2:3]):
            return _fail("kubelab only simulates HTTP through a forwarded port", LOOPBACK)
        return Exchange(0, "", None, (), "", address=LOOPBACK, elapsed_ns=40_000)
    route = _find_route(computer, target)
    if route is not None:
        return _start_client(
            computer, route, target, "connect", route.address, route.port, *more[1:]
        )
    if is_address(target.address):
        return _fail(f"connect to {target.host}: Connection refused", target.address)
    return _fail(f"Could not resolve host: {target.host}")


class _Route(NamedTuple):
    cluster: ClusterLike
    machine: str
    address: str
    port: int


def _find_route(computer: Computer, target: Target) -> _Route | None:
    """Return the machine that makes a connection and its destination, if there is a route."""
    destination = computer.workstation.resolve(target.address, target.port)
    if destination is not None:
        route = _Route(*destination)
    elif is_address(target.address) and target.address != LOOPBACK:
        route = _Route(computer.cluster, OUTSIDE, target.address, target.port)
    else:
        return None
    client = route.cluster.world.components.get(f"tools/{route.machine}")
    return None if client is None or client.stopped else route


def _start_client(
    computer: Computer, route: _Route, target: Target, verb: str, *args: Any
) -> Wait | Exchange:
    token = route.cluster.new_token()
    route.cluster.act(f"tools/{route.machine}", verb, "you", token, "", "", EMPTY, *args)
    wait = Wait(route.cluster, answer=token)
    return wait if route.cluster is computer.cluster else _finish_now(wait, target)


def _forward_request(computer: Computer, local_port: int, request: HttpRequest) -> Exchange:
    """Send a request through `kubectl port-forward` or `kubectl proxy`."""
    forward = computer.forwarded_ports[local_port]
    started_ns = forward.cluster.world.now
    response: HttpResponse | None
    try:
        if forward.pod is None:
            response = _ask_api_server(forward.cluster, forward.user, request)
        else:
            response = _ask_pod(computer, local_port, request)
    except TimeoutError:
        return _fail("curl: (28) Operation timed out", LOOPBACK)
    if response is None:
        return _fail("curl: (52) Empty reply from server", LOOPBACK)
    elapsed_ns = forward.cluster.world.now - started_ns
    return Exchange(
        response.status, response.body, None, (), "", response, None, LOOPBACK, elapsed_ns
    )


def _call_api_server(computer: Computer, request: HttpRequest, certificate: str) -> Exchange:
    """Send a request to the server in the kubeconfig, with the caller's own credentials."""
    user = User(identity=certificate.encode(errors="replace"))
    try:
        response = _ask_api_server(computer.cluster, user, request)
    except TimeoutError:
        return _fail("curl: (28) Operation timed out")
    return Exchange(response.status, response.body, None, (), "", response)


def _ask_api_server(cluster: ClusterLike, user: User, request: HttpRequest) -> HttpResponse:
    headers = {name: value for name, value in request.headers if name.lower() != "host"}
    response = send_as(user, cluster, request.method, request.path, request.body or None, headers)
    body = response.body
    if hasattr(body, "cancel"):
        body.cancel()
        return HttpResponse(501, "kubelab: curl cannot follow a stream; use kubectl get -w\n")
    if isinstance(body, bytes):
        body = body.decode("utf-8", "surrogateescape")
    text = body if isinstance(body, str) else json.dumps(body, indent=2)
    return HttpResponse(response.status, text, tuple(response.headers.items()))


def _ask_pod(computer: Computer, local_port: int, request: HttpRequest) -> HttpResponse | None:
    """Send a request over a port-forward stream. If that fails, kubectl exits, as the real one
    does.
    """
    forward = computer.forwarded_ports[local_port]
    script, pod = computer.find_script(forward.key), forward.pod
    assert script is not None
    assert pod is not None
    script.write(f"Handling connection for {local_port}\n")
    send = partial(send_as, forward.user, forward.cluster)
    upgrade = streaming.upgrade_to_port(send, pod, forward.port)
    text, failure = "", "" if upgrade.ok else upgrade.message
    if upgrade.ok:
        stream = upgrade.body
        stream.write(httpwire.render_request(request))
        has_ended = stream.wait(FORWARD_TIMEOUT_SECONDS)
        text, failure = stream.text(0), stream.text(1)
        stream.cancel()
        if not has_ended and not text and not failure:
            raise TimeoutError
    if failure or not upgrade.ok:
        script.write_error(
            f"an error occurred forwarding {local_port} -> {forward.port}: {failure}\n"
        )
        computer.results[forward.key] = "lost connection to pod"
        script.process.after(0, forward.key)
    head, _, content = text.partition("\r\n\r\n")
    status = re.match(r"HTTP/\S+ (\d+)", head)
    if status is None:
        return None
    return HttpResponse(int(status[1]), content, tuple(re.findall(r"\n([^:]+): ([^\r]*)", head)))
