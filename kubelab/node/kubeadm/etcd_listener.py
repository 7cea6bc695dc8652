"""What TCP and TLS check when the API server or etcdctl connects to etcd's static pod.

The member listens where its flags say, and has the certificates that they name.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple
from urllib.parse import urlsplit

from kubelab.api.credentials import x509
from kubelab.sim.kernel import World, format_micro_timestamp, to_datetime

if TYPE_CHECKING:
    from kubelab.node.kubeadm.processes import ControlPlane
    from kubelab.node.runtime.process import Process

DEFAULT_URL = "http://localhost:2379"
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


def iter_static_pods(world: World, program: str = "etcd") -> Iterator[tuple[ControlPlane, Process]]:
    """Yield the running instances of a control plane program."""
    for name, runtime in list(world.components.peek_items()):
        if getattr(runtime, "control_plane_slot", ""):
            for container in world.components[name].containers.values():
                if container.running and getattr(container.program, "program", "") == program:
                    yield container.program, container.process


def dial_static_pod(
    program: ControlPlane,
    server: Process,
    address: Address,
    credentials: Credentials,
    client_ip: str,
) -> Route:
    hosts = ("0.0.0.0", *(LOOPBACK if address.host in LOOPBACK else (server.ip,)))
    listeners = map(parse_endpoint, program.flags.get("listen-client-urls", DEFAULT_URL).split(","))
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
    needs_certificate = authority or program.flags.get("client-cert-auth") == "true"
    if error := x509.check_key_pair(certificate, program.invoke(server).read_flag("key-file")):
        return "remote error: tls: internal error", error
    try:
        problem = x509.verify_server(
            x509.split_certificates(certificate)[0], credentials.ca, address.host, now
        )
        if problem and not credentials.skips_verification:
            return f"tls: failed to verify certificate: {problem}", BAD_CERTIFICATE
        if needs_certificate and not credentials.cert:
            return "remote error: tls: certificate required", NO_CERTIFICATE
        if needs_certificate:
            if error := x509.check_key_pair(credentials.cert, credentials.key):
                return error, NO_CERTIFICATE
            presented = x509.split_certificates(credentials.cert)[0]
            if error := x509.check_validity_period(x509.parse_certificate(presented), now):
                return f"remote error: tls: expired certificate: {error}", x509.UNTRUSTED + error
            if error := x509.verify_client(presented, authority):
                raise ValueError(error)
    except ValueError as error:
        return BAD_CERTIFICATE, f"tls: failed to verify certificate: {error}"
    return None
