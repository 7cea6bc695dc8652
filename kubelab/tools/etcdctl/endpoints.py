"""Finds the member behind an endpoint, and checks what TCP and TLS would check on the way there.

A member that runs in a static pod listens where its flags say, and has the certificates that they
name. Any other member listens at `http://NAME:2379`.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple
from urllib.parse import urlsplit

from kubelab.api import x509
from kubelab.sim.kernel import World, format_micro_timestamp, to_datetime
from kubelab.sim.links import get_role

if TYPE_CHECKING:
    from kubelab.node.kubeadm.processes import ControlPlane
    from kubelab.node.runtime.process import Process

PORT = 2379
LOOPBACK = ("127.0.0.1", "localhost", "::1")
REFUSED, TIMED_OUT = "connect: connection refused", "i/o timeout"
BAD_CERTIFICATE = "remote error: tls: bad certificate"
NO_CERTIFICATE = "tls: client didn't provide a certificate"


class Credentials(NamedTuple):
    """The contents of the files that `--cacert`, `--cert` and `--key` name."""

    ca: str = ""
    cert: str = ""
    key: str = ""
    skips_verification: bool = False


class Route(NamedTuple):
    """The member that an endpoint leads to, or why it leads to none.

    Both are empty for a workload that runs the etcd image, which only accepts connections.
    """

    member: str = ""
    problem: str = ""


class Address(NamedTuple):
    scheme: str
    host: str
    port: int

    def fail(self, reason: str) -> Route:
        """Return the result of a connection attempt that has failed."""
        return Route(problem=f"Error while dialing: dial tcp {self.host}:{self.port}: {reason}")


def parse_endpoint(endpoint: str) -> Address:
    """Parse a URL or `HOST:PORT`. If it is malformed, the result matches no server."""
    try:
        url = urlsplit(endpoint if "://" in endpoint else f"//{endpoint}")
        return Address(url.scheme, url.hostname or LOOPBACK[0], url.port or 0)
    except ValueError:
        return Address("", endpoint, 0)


def list_member_endpoints(world: World) -> tuple[str, ...]:
    """Return an endpoint for each member, as the user's own computer knows them."""
    names = sorted(name for name in world.components if get_role(name) == "etcd")
    members = (world.components[name] for name in names)
    current = [one.name for one in members if one.name in one.ids or not one.ids]
    return tuple(f"{name}:{PORT}" for name in current)


def dial_as_administrator(world: World, endpoint: str) -> Route:
    """Connect from the user's own computer, which reaches every member and needs no flags."""
    address = parse_endpoint(endpoint)
    member = "etcd-1" if address.host in LOOPBACK else address.host
    for program, process in _iter_static_pods(world):
        if address.host in (process.ip, process.runtime.node):
            member = program.component
    return _dial_member(world, address, member)


def _dial_member(world: World, address: Address, member: str) -> Route:
    component = world.components.get(member) if get_role(member) == "etcd" else None
    if component is None or component.stopped or address.port != PORT:
        return address.fail(REFUSED)
    return Route(member)


def dial_from_node(client: Process, endpoint: str, credentials: Credentials) -> Route | None:
    """Connect from a node or a pod. Return None if the endpoint is not the control plane's."""
    world, address = client.runtime.world, parse_endpoint(endpoint)
    route = None
    for program, server in _iter_static_pods(world):
        is_local = address.host in LOOPBACK and client.ip == server.ip
        if is_local or address.host in (server.ip, server.runtime.node):
            if world.links.is_partitioned(client.runtime.name, program.component):
                return address.fail(TIMED_OUT)
            client_ip = LOOPBACK[0] if is_local else client.ip
            route = _dial_static_pod(program, server, address, credentials, client_ip)
    member = world.components.get(address.host) if get_role(address.host) == "etcd" else None
    if member and not member.advertised and client.ip == client.runtime.kernel.node_ip:
        route = _dial_member(world, address, address.host)
    if route and world.links.is_partitioned(client.runtime.name, route.member):
        return address.fail(TIMED_OUT)
    return route


def _iter_static_pods(world: World) -> Iterator[tuple[ControlPlane, Process]]:
    for name, runtime in list(world.components.peek_items()):
        if getattr(runtime, "control_plane_slot", ""):
            for container in world.components[name].containers.values():
                if container.running and getattr(container.program, "program", "") == "etcd":
                    yield container.program, container.process


def _dial_static_pod(
    program: ControlPlane,
    server: Process,
    address: Address,
    credentials: Credentials,
    client_ip: str,
) -> Route:
    hosts = ("0.0.0.0", *(LOOPBACK if address.host in LOOPBACK else (server.ip,)))
    listeners = map(parse_endpoint, program.flags.get("listen-client-urls", "").split(","))
    schemes = [one.scheme for one in listeners if one.host in hosts and one.port == address.port]
    component = server.runtime.world.components.get(program.component)
    if not schemes or component is None or component.stopped:
        return address.fail(REFUSED)
    scheme = address.scheme or ("https" if any(credentials) else "http")
    if scheme not in schemes:
        if scheme == "http":
            _log_rejection(
                server, client_ip, "tls: first record does not look like a TLS handshake"
            )
        return Route(problem="error reading server preface: EOF")
    if scheme == "https" and (errors := _shake_hands(program, server, address, credentials)):
        client_error, server_error = errors
        _log_rejection(server, client_ip, server_error)
        return Route(problem=f"authentication handshake failed: {client_error}")
    return Route(program.component)


def _log_rejection(server: Process, client_ip: str, error: str) -> None:
    port = server.runtime.world.get_rng("etcdctl/ports").randbelow(28000) + 32768
    fields = {
        "level": "warn",
        "ts": format_micro_timestamp(server.now),
        "msg": "rejected connection on client endpoint",
        "remote-addr": f"{client_ip}:{port}",
        "error": error,
    }
    server.log(json.dumps(fields, separators=(",", ":")))


def _shake_hands(
    program: ControlPlane, server: Process, address: Address, credentials: Credentials
) -> tuple[str, str] | None:
    """Return the client's and the server's error if they do not trust each other."""
    now = to_datetime(server.now)
    certificate, authority = (
        server.files.text(program.flags.get(flag, "")) or ""
        for flag in ("cert-file", "trusted-ca-file")
    )
    try:
        problem = x509.verify_server(certificate, credentials.ca, address.host, now)
        if problem and not credentials.skips_verification:
            return f"tls: failed to verify certificate: {problem}", BAD_CERTIFICATE
        if authority and not credentials.cert:
            return "remote error: tls: certificate required", NO_CERTIFICATE
        if authority:
            issuer = dict(x509.parse_certificate(authority).subject).get("CN", "")
            x509.authenticate_client(credentials.cert, now, issuer)
    except ValueError as error:
        return BAD_CERTIFICATE, f"tls: failed to verify certificate: {error}"
    return None
