"""Serve the Kubernetes API on a socket, using the same request path as the notebook.

Each connection has its own thread, and one more thread runs the clock (`clock.py`). Each takes the
cluster's lock for the duration of a call, so requests, notebook cells and the clock never run
inside the world at the same time.

Authentication with real secrets happens here: the server's own bearer token, and client
certificates signed by its CA. The token never enters the world, so no trace depends on it. A
service account token, or a certificate from a CertificateSigningRequest, is accepted only if this
cluster issued it while it was being served (see `api/credentials/token_stamps.py`).

Upstream: k8s.io/apiserver/pkg/server.
"""

from __future__ import annotations

import contextlib
import hmac
import json
import os
import secrets
import ssl
import sys
import threading
from collections.abc import Callable
from http.server import ThreadingHTTPServer
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.credentials import token_stamps
from kubelab.api.credentials.users import EXPIRED_CERTIFICATE_USER
from kubelab.api.objects import freeze
from kubelab.api.rest import ADMIN, Response
from kubelab.network import podclient
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import to_datetime
from kubelab.tools.kubeconfig.contexts import Endpoint
from kubelab.tools.serve import credentials, logins, registration
from kubelab.tools.serve.clock import (
    KEEP_EVENTS_IN_NOTEBOOK,
    Clock,
    explain_event_ages,
    validate_speed,
)
from kubelab.tools.serve.handler import Handler

LOOPBACK = "127.0.0.1"
VARIABLE = registration.VARIABLE
# The endpoint that `kubelab ssh` uses to run a command on a node.
SHELL = "/kubelab/shell"
STOPPING = "a cluster is being stopped"
# An OpenSSL flag for which the ssl module has no name.
X509_V_FLAG_NO_CHECK_TIME = 0x200000


class Server:
    """A running server, with its `url`, `kubeconfig` path, `context`, `token` and `authority`."""

    def __init__(
        self,
        cluster: ClusterLike,
        port: int,
        speed: float | None,
        kubeconfig: str | None,
        http: bool = False,
        host: str = LOOPBACK,
        *,
        saved_secrets: credentials.ServerSecrets | None = None,
        follows_wall_clock: bool = False,
        served_by: str = "",
        writes_kubeconfig: bool = True,
        keep_events: int | None = KEEP_EVENTS_IN_NOTEBOOK,
        is_stop_requested: Callable[[], bool] = bool,
    ) -> None:
        self.host = host
        self.is_stop_requested = is_stop_requested
        self.follows_wall_clock = follows_wall_clock
        if keep_events is not None:
            keep_events = arguments.check_integer(keep_events, "keep_events", 1000)
        self.keep_events = keep_events
        authority_key, token, stamp_key = saved_secrets or ("", "", "")
        self._secret = (
            bytes.fromhex(stamp_key)
            or token_stamps.SECRETS.get(cluster.world)
            or secrets.token_bytes(32)
        )
        self.stopping = threading.Event()
        self.trust: ssl.SSLContext | None = None
        self.cluster = cluster
        self.speed = validate_speed(speed)
        self.clock = Clock(self)
        # Handlers for additional endpoints, by path. Only the administrator can call them.
        self.services: dict[str, Callable[[bytes], Response]] = {
            SHELL: self._handle_shell,
            logins.PATH: logins.LoginEndpoint(lambda: self.cluster),
        }
        self.authority = None if http else credentials.CertificateAuthority(authority_key)
        self.token = "" if http else token or credentials.new_token()
        self.trust = self._create_ssl_context(host)
        self._trust_cluster_ca()
        if not 0 <= port < 1 << 16:
            raise ValueError(f"port must be from 0 to 65535 (0 picks a free port), got {port}")
        handler = type("Handler", (Handler,), {"owner": self})
        self._http = HttpServer((host, port), handler, self.trust)
        self.port = self._http.server_address[1]
        self.url = f"{'http' if http else 'https'}://{host}:{self.port}"
        pem = self.authority.pem.decode() if self.authority else ""
        self.endpoint = Endpoint(self.url, pem, self.token)
        self.kubeconfig = self.context = ""
        # What has to be undone when the server stops.
        self.cleanups = contextlib.ExitStack()
        if writes_kubeconfig:
            try:
                nodes = len(self.cluster.machines)
                entry = registration.Registration(kubeconfig, self.endpoint, served_by, nodes)
            except BaseException:
                self._http.server_close()
                raise
            self.kubeconfig, self.context = entry.path, entry.context
            self.cleanups.callback(entry.end)
        self._threads = [
            threading.Thread(target=self._http.serve_forever, args=(0.1,), daemon=True),
            threading.Thread(target=self.clock.run, daemon=True),
        ]
        for thread in self._threads:
            thread.start()

    @property
    def cluster(self) -> Any:
        """The cluster that is served. Assign another one to serve it on the same socket."""
        # `rewind` replaces the cluster's world, so the secret is registered on every access.
        token_stamps.SECRETS[self._cluster.world] = self._secret
        return self._cluster

    @cluster.setter
    def cluster(self, cluster: ClusterLike) -> None:
        self._cluster = cluster
        token_stamps.SECRETS[cluster.world] = self._secret
        self._trust_cluster_ca()

    def _trust_cluster_ca(self) -> None:
        """Let the certificates that the cluster's signer issues through the TLS handshake."""
        if self.trust is not None:
            authority = credentials.build_cluster_ca(self.cluster.world.pki_seed)
            self.trust.load_verify_locations(cadata=authority)

    def is_trusted(self, certificate: bytes) -> bool:
        """Check whether a client certificate in DER comes from the served cluster."""
        now = to_datetime(self.cluster.world.now)
        return credentials.is_issued_by_cluster(certificate, self._secret, now)

    def export_secrets(self) -> credentials.ServerSecrets:
        """Return the `saved_secrets` with which a later server accepts the same credentials."""
        authority_key = self.authority.export_key() if self.authority else ""
        return credentials.ServerSecrets(authority_key, self.token, self._secret.hex())

    def get_cancel_reason(self) -> str:
        """Return why a command that has locked the cluster must end now, or an empty string."""
        return STOPPING if self.stopping.is_set() or self.is_stop_requested() else ""

    def stop(self) -> None:
        """Stop the server and its clock, leaving the cluster unchanged."""
        if not self.stopping.is_set():
            self.stopping.set()
            # The announcement fails if the terminal has been closed.
            with contextlib.suppress(OSError, ValueError):
                self.cleanups.close()
            self._http.shutdown()
            self._http.server_close()
            for thread in self._threads:
                if thread is not threading.current_thread():
                    thread.join(2)

    def __enter__(self) -> Server:
        return self

    def __exit__(self, *exc: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<Kubernetes API: {self.url}>"

    def _create_ssl_context(self, host: str) -> ssl.SSLContext | None:
        """Build the TLS context, which accepts optional client certificates."""
        if self.authority is None:
            return None
        context = self.authority.create_server_context(host)
        context.verify_mode = ssl.CERT_OPTIONAL
        # The cluster's clock is not the real one, so `is_trusted` checks the validity period.
        context.verify_flags |= X509_V_FLAG_NO_CHECK_TIME
        return context

    def _handle_shell(self, body: bytes) -> Response:
        """Run a command as root on a node."""
        try:
            asked = json.loads(body)
            node, command = str(asked["node"]), str(asked["command"])
            text, status = podclient.run(
                self.cluster, node, command, str(dict(asked).get("stdin", ""))
            )
        except (ValueError, KeyError, TypeError) as error:
            return Response(400, body=freeze({"kind": "Status", "message": str(error)}))
        return Response(200, body=freeze({"text": text, "status": status}))

    def authenticate(
        self, headers: dict[str, str], certificate: Any
    ) -> tuple[str, tuple[str, ...]]:
        """Return the user and groups that a request's credentials prove.

        The user is empty if the API server has to identify the client, and LAPSED if the client
        presents a token that this server did not issue. The administrator's token is removed from
        the headers, so that it never enters the simulation.
        """
        if self.trust is None:
            return ADMIN, ()
        user, groups = credentials.identity_from_certificate(certificate)
        for name, value in list(headers.items()):
            scheme, _, token = value.partition(" ")
            if name.lower() != "authorization" or scheme.lower() != "bearer" or not token.strip():
                continue
            if hmac.compare_digest(token.strip().encode(), self.token.encode()):
                del headers[name]
                user = user or ADMIN
            elif not token_stamps.is_stamped(self._secret, token.strip()):
                return EXPIRED_CERTIFICATE_USER, ()
        return user, groups


class HttpServer(ThreadingHTTPServer):
    """The listening socket. Disconnects and failed TLS handshakes are ignored."""

    daemon_threads = True
    request_queue_size = 128
    # On Windows, SO_REUSEADDR would let a second server take over a port that is in use.
    allow_reuse_address = os.name != "nt"

    def __init__(self, address: Any, handler: Any, trust: ssl.SSLContext | None) -> None:
        super().__init__(address, handler)
        self.trust = trust

    def get_request(self) -> Any:
        """Accept a connection, leaving the TLS handshake to its own thread."""
        plain, address = self.socket.accept()
        if self.trust is None:
            return plain, address
        wrapped = self.trust.wrap_socket(plain, server_side=True, do_handshake_on_connect=False)
        return wrapped, address

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore the error. The connection is closed, and other connections are not affected."""


def serve(
    cluster: ClusterLike,
    port: int = 0,
    *,
    speed: float | None = 1.0,
    kubeconfig: str | None = None,
    http: bool = False,
    host: str = LOOPBACK,
    keep_events: int | None = KEEP_EVENTS_IN_NOTEBOOK,
    served_by: str = registration.SERVED_BY_PYTHON,
) -> Server:
    """Start a server. A `speed` of None runs as fast as possible, and 0 pauses the clock.

    It listens on loopback unless `host` is given, and uses HTTPS unless `http` is true.
    """
    if sys.platform == "emscripten":
        raise RuntimeError(
            "cannot serve from a browser, which has no sockets; use c.kubectl or c.request instead"
        )
    server = Server(
        cluster, port, speed, kubeconfig, http, host, served_by=served_by, keep_events=keep_events
    )
    if served_by == registration.SERVED_BY_PYTHON:
        explain_event_ages(cluster.now)
    return server
