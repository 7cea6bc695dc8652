"""Send HTTP requests to a verified server, as kubectl does.

Each request uses its own connection, either direct or through a proxy. Callers that send many
requests in sequence can reuse one with `PersistentTransport`. Over HTTPS, the server's certificate
is verified before any credentials are sent, against the kubeconfig's CA or else the system's.
Redirects are not
followed.

Upstream: client-go's transport and rest; Go's net/http and golang.org/x/net/http/httpproxy.
"""

from __future__ import annotations

import base64
import http.client
import ipaddress
import os
import re
import socket
import tempfile
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from datetime import datetime
from typing import TYPE_CHECKING, TypeVar
from urllib.parse import unquote, urlsplit

from kubelab.sim.host.loopback import is_loopback
from kubelab.tools.kubeconfig.access import Cluster, User
from kubelab.tools.kubeconfig.loader import ConfigError

if TYPE_CHECKING:
    # Imported lazily, because Python in a browser has no ssl module.
    import ssl

UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority"
# OpenSSL verification codes, mapped to Go's error messages.
VERIFY_ERRORS = {
    10: "x509: certificate has expired or is not yet valid",
    9: "x509: certificate has expired or is not yet valid",
    18: UNKNOWN_AUTHORITY,
    19: UNKNOWN_AUTHORITY,
    20: UNKNOWN_AUTHORITY,
    21: UNKNOWN_AUTHORITY,
}


# The codes for a hostname mismatch and an IP address mismatch.
HOST_MISMATCH_CODES = (62, 64)
# The timeout for connecting and completing the TLS handshake.
CONNECT_TIMEOUT_SECONDS = 30
# TCP keepalive settings: idle seconds, seconds between probes, and the number of probes.
KEEPALIVE_OPTIONS = (("TCP_KEEPIDLE", 30), ("TCP_KEEPINTVL", 15), ("TCP_KEEPCNT", 3))

# client-go retries a request up to ten times, and waits a second after a connection reset.
MAX_RETRIES = 10
RESET_DELAY_SECONDS = 1
MAX_RETRY_DELAY_SECONDS = 60
CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----")

T = TypeVar("T")


def retry_after(response: http.client.HTTPResponse) -> int | None:
    """Return the seconds to wait before retrying, or None if the response is final.

    Upstream: `checkWait` in client-go's rest/with_retry.go.
    """
    seconds = (response.headers.get("Retry-After") or "").strip()
    if (response.status != 429 and response.status < 500) or not seconds.isdecimal():
        return None
    return min(int(seconds[:9]), MAX_RETRY_DELAY_SECONDS)


def with_retries(
    send: Callable[[], T], response_of: Callable[[T], http.client.HTTPResponse], *, on_reset: bool
) -> T:
    """Retry a request after a Retry-After header or, with `on_reset`, a connection reset."""
    for _ in range(MAX_RETRIES):
        try:
            result = send()
        except ConnectionResetError:
            if not on_reset:
                raise
            time.sleep(RESET_DELAY_SECONDS)
            continue
        delay = retry_after(response_of(result))
        if delay is None:
            return result
        response_of(result).close()
        time.sleep(delay)
    return send()


def create_tls_context(bundle: bytes) -> ssl.SSLContext:
    """Return a TLS context that trusts exactly the certificates in a PEM bundle.

    As in Go, text between certificates and certificates that cannot be parsed are skipped, and
    any certificate in the bundle is a trust anchor, even an intermediate or the server's own.
    """
    import ssl

    trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    trust.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    for certificate in CERTIFICATE.findall(bundle):
        with suppress(ssl.SSLError):
            trust.load_verify_locations(cadata=certificate.decode("ascii"))
    if not trust.cert_store_stats()["x509"]:
        raise ConfigError("unable to load root certificates: unable to parse bytes as PEM block")
    return trust


def read_local_time() -> datetime:
    """Return this computer's time, with which kubectl logs its requests over a real network."""
    return datetime.now().astimezone()


class UntrustedServerError(OSError):
    """Raised when a server's certificate cannot be verified."""


class Connection(http.client.HTTPConnection):
    """An HTTP connection that uses TLS if `trust` is set."""

    def __init__(
        self, host: str, port: int, trust: ssl.SSLContext | None, name: str, patience: float | None
    ) -> None:
        super().__init__(host, port, timeout=CONNECT_TIMEOUT_SECONDS)
        self.trust, self.name, self.patience = trust, name, patience

    def connect(self) -> None:
        """Connect to the server and verify its certificate."""
        super().connect()
        self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in KEEPALIVE_OPTIONS:
            # Not every system has these options, or accepts the ones that it has.
            with suppress(AttributeError, OSError):
                self.sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)
        if self.trust is not None:
            self.sock = self.trust.wrap_socket(self.sock, server_hostname=self.name)
        self.sock.settimeout(self.patience)


class Transport:
    """Sends requests to one server as one user. `patience` is the read timeout in seconds."""

    def __init__(
        self, cluster: Cluster, user: User | None = None, patience: float | None = None
    ) -> None:
        self.cluster, self.patience = cluster, patience
        self.user = user or User()
        server_url = urlsplit(cluster.url)
        try:
            self.port = server_url.port or (443 if server_url.scheme == "https" else 80)
        except ValueError:
            raise ConfigError(f"invalid server address {cluster.url!r}") from None
        if server_url.scheme not in ("http", "https") or not server_url.hostname:
            raise ConfigError(
                f"invalid server address {cluster.url!r}: expected https://HOST[:PORT]"
            )
        self.host, self.path = server_url.hostname, server_url.path
        self.secure = server_url.scheme == "https"
        self.proxy = get_proxy_url(cluster)

    def request(
        self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]
    ) -> tuple[Connection, http.client.HTTPResponse]:
        """Send a request, with kubectl's retries, and return the connection and the response.

        Raises:
            OSError: The server cannot be reached or verified.
            ConfigError: The credentials cannot be loaded.
        """
        # A dropped watch is reported immediately, because its caller reconnects.
        is_safe = method == "GET" and "watch=true" not in path and "Upgrade" not in headers
        return with_retries(
            lambda: self._send_authenticated(method, path, body, headers),
            lambda result: result[1],
            on_reset=is_safe,
        )

    def _send_authenticated(
        self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]
    ) -> tuple[Connection, http.client.HTTPResponse]:
        connection, response = self._send(method, path, body, headers)
        if response.status == 401 and self.user.invalidate_credentials():
            response.close()
            connection, response = self._send(method, path, body, headers)
        return connection, response

    def _send(
        self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]
    ) -> tuple[Connection, http.client.HTTPResponse]:
        connection, prefix = self._new_connection()
        sent = {"Connection": "close", **headers}
        response = self._round_trip(connection, method, prefix + self.path + path, body, sent)
        if response.status != 101 and connection.sock is not None:
            # The response keeps the socket open until it is read or closed.
            connection.sock.close()
            connection.sock = None
        return connection, response

    def _round_trip(
        self,
        connection: Connection,
        method: str,
        target: str,
        body: bytes | None,
        headers: Mapping[str, str],
    ) -> http.client.HTTPResponse:
        """Connect if necessary, send a request, and return the response with its body unread.

        Raises OSError or ConfigError.
        """
        try:
            # Connect first, so that credentials are sent only to a verified server.
            if connection.sock is None:
                connection.connect()
            sent = {**headers, **self.user.build_headers()}
            if self.proxy and not self.secure:
                sent.update(self._proxy_auth_headers())
            connection.putrequest(method, target, skip_accept_encoding="Accept-Encoding" in sent)
            if body is not None or method in ("POST", "PUT", "PATCH"):
                connection.putheader("Content-Length", str(len(body or b"")))
            for name, value in sent.items():
                for line in str(value).split("\n"):
                    connection.putheader(name, line)
            connection.endheaders(body)
            return connection.getresponse()
        except OSError as error:
            connection.close()
            code: int | None = getattr(error, "verify_code", None)
            if code is None:
                raise
            reason = VERIFY_ERRORS.get(code, f"x509: {getattr(error, 'verify_message', error)}")
            if code in HOST_MISMATCH_CODES:
                reason = f"x509: certificate is not valid for {connection.name}"
            raise UntrustedServerError(f"tls: failed to verify certificate: {reason}") from None
        except http.client.HTTPException as error:
            connection.close()
            raise OSError(f"{type(error).__name__}: {error}") from None
        except BaseException:
            connection.close()
            raise

    def _new_connection(self) -> tuple[Connection, str]:
        """Return an unopened connection and the prefix for its request paths."""
        trust = self._build_tls_context() if self.secure else None
        name = self.cluster.server_name or self.host
        if not self.proxy:
            return Connection(self.host, self.port, trust, name, self.patience), ""
        proxy_url = urlsplit(self.proxy)
        connection = Connection(
            proxy_url.hostname or "", proxy_url.port or 80, trust, name, self.patience
        )
        if self.secure:
            connection.set_tunnel(self.host, self.port, self._proxy_auth_headers())
            return connection, ""
        return connection, f"http://{urlsplit(self.cluster.url).netloc}"

    def _proxy_auth_headers(self) -> dict[str, str]:
        proxy_url = urlsplit(self.proxy)
        if not proxy_url.username:
            return {}
        pair = f"{unquote(proxy_url.username)}:{unquote(proxy_url.password or '')}".encode()
        return {"Proxy-Authorization": f"Basic {base64.b64encode(pair).decode()}"}

    def _build_tls_context(self) -> ssl.SSLContext:
        """Build the TLS context, with the trusted CAs and the client certificate."""
        import ssl

        cluster, identity = self.cluster, self.user.get_client_certificate()
        bundle = cluster.authority
        trust = ssl.create_default_context() if bundle is None else create_tls_context(bundle)
        # Go accepts CA certificates that lack some extensions.
        trust.verify_flags &= ~getattr(ssl, "VERIFY_X509_STRICT", 0)
        if cluster.insecure:
            trust.check_hostname, trust.verify_mode = False, ssl.CERT_NONE
        if identity:
            with tempfile.TemporaryDirectory() as folder:
                # The standard library can only load a key from a file.
                file = os.open(f"{folder}/client.pem", os.O_CREAT | os.O_WRONLY, 0o600)
                with open(file, "wb") as opened:
                    opened.write(identity)
                try:
                    trust.load_cert_chain(f"{folder}/client.pem", password="")
                except (ssl.SSLError, ValueError) as error:
                    raise ConfigError(f"tls: invalid client certificate or key: {error}") from None
        return trust


class PersistentTransport(Transport):
    """A transport that reuses one connection, for sequential reads from a single thread."""

    line: tuple[Connection, str] | None = None

    def read(self, path: str, headers: Mapping[str, str]) -> tuple[http.client.HTTPResponse, bytes]:
        """Send a GET, with kubectl's retries, and return the response and its whole body."""
        return with_retries(
            lambda: self._read_authenticated(path, headers), lambda result: result[0], on_reset=True
        )

    def _read_authenticated(
        self, path: str, headers: Mapping[str, str]
    ) -> tuple[http.client.HTTPResponse, bytes]:
        response, body = self._read(path, headers)
        if response.status == 401 and self.user.invalidate_credentials():
            # Reconnect, because a client certificate is tied to its connection.
            self.close()
            response, body = self._read(path, headers)
        return response, body

    def _read(
        self, path: str, headers: Mapping[str, str]
    ) -> tuple[http.client.HTTPResponse, bytes]:
        used = self.line is not None
        connection, prefix = self.line = self.line or self._new_connection()
        try:
            response = self._round_trip(connection, "GET", prefix + self.path + path, None, headers)
            body = response.read()
        except (ConnectionError, http.client.HTTPException) as error:
            self.close()
            if used:
                # The server closed the idle connection.
                return self._read(path, headers)
            if isinstance(error, OSError):
                raise
            raise ConnectionError(f"the response was cut off: {type(error).__name__}") from None
        except BaseException:
            self.close()
            raise
        if response.will_close:
            self.close()
        return response, body

    def close(self) -> None:
        """Close the connection. The next request opens a new one."""
        if self.line is not None:
            self.line[0].close()
            self.line = None


def get_proxy_url(cluster: Cluster) -> str:
    """Return the proxy URL for a server, or "". Raises ConfigError if it is unsupported."""
    server_url = urlsplit(cluster.url)
    proxy = cluster.proxy
    if not proxy:
        names = [f"{server_url.scheme}_proxy"]
        values = (os.environ.get(form) for name in names for form in (name.upper(), name))
        proxy = next((value for value in values if value), "")
        if not proxy or bypasses_proxy(server_url.hostname or "", server_url.port):
            return ""
        proxy = proxy if "://" in proxy else f"http://{proxy}"
    scheme = urlsplit(proxy).scheme
    if scheme != "http":
        raise ConfigError(f"proxy {proxy!r}: kubelab supports only http:// proxies")
    return proxy


def bypasses_proxy(host: str, port: int | None) -> bool:
    """Check whether a host bypasses the proxy because it is local or matches NO_PROXY."""
    if is_loopback(host):
        return True
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        address = None
    rules = os.environ.get("NO_PROXY") or os.environ.get("no_proxy") or ""
    for rule in filter(None, (part.strip().lower() for part in rules.split(","))):
        if "/" in rule and address is not None:
            try:
                if address in ipaddress.ip_network(rule, strict=False):
                    return True
            except ValueError:
                continue
        name, _, number = rule.rpartition(":") if rule.count(":") == 1 else (rule, "", "")
        if number and number != str(port):
            continue
        bare = name.removeprefix("*").removeprefix(".")
        inside = host.lower().endswith(f".{bare}") and bool(bare)
        if name == "*" or inside or (host.lower() == bare and name == bare):
            return True
    return False
