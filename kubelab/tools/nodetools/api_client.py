"""An API client for programs on a node, using the node's kubeconfig files and network.

All files are read from the simulated node, never from the host. The client and server verify each
other's certificates, so both must be valid.

Upstream: tools/clientcmd and rest in client-go. Credential plugins and watches are not supported.
"""

from __future__ import annotations

import json
import posixpath
import re
from datetime import datetime
from typing import Any
from urllib.parse import urlsplit

from kubelab.api.credentials import x509
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, freeze
from kubelab.api.rest import Response
from kubelab.network.payloads import Exchange
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.sim.kernel import to_datetime
from kubelab.tools.kubeconfig import access, loader
from kubelab.tools.kubeconfig.loader import ConfigError, Kubeconfig, parse_kubeconfig
from kubelab.tools.kubectl.identity import Overrides, parse_overrides
from kubelab.tools.kubectl.remote import REFUSED
from kubelab.tools.nodetools.requests import TIMEOUT_SECONDS, ProgramExit, ProgramRun

DEFAULT_KUBECONFIG = "/root/.kube/config"


class NodeEnvironment:
    """The files and environment variables that a command on a node can see."""

    def __init__(self, script: Any) -> None:
        self.script = script

    def resolve_path(self, path: str) -> str:
        """Convert a path that the user typed to an absolute path."""
        if path == "~" or path.startswith("~/"):
            path = f"/root{path[1:]}"
        return normalize_path(path, self.script.directory)

    def read_text(self, path: str) -> str | None:
        """Return the contents of a file, or None if it does not exist."""
        result: str | None = self.script.files.text(self.resolve_path(path))
        return result

    def is_directory(self, path: str) -> bool:
        """Check whether a path is a directory."""
        return bool(self.script.files.is_directory(self.resolve_path(path)))

    def list_names(self, path: str) -> list[str]:
        """List the entries of a directory."""
        result: list[str] = self.script.files.names(self.resolve_path(path))
        return result

    def get_variable(self, name: str) -> str:
        """Return the value of a shell variable."""
        return str(self.script.variables.get(name, ""))


def load_kubeconfig(machine: NodeEnvironment, explicit: str = "") -> Kubeconfig:
    """Load and merge a node's kubeconfig files. Raises ConfigError."""
    listed = [path for path in machine.get_variable(loader.KUBECONFIG_ENV_VAR).split(":") if path]
    paths = (explicit,) if explicit else tuple(listed) or (DEFAULT_KUBECONFIG,)
    texts = {path: machine.read_text(path) for path in paths}
    if explicit and texts[explicit] is None:
        raise ConfigError(f"stat {explicit}: no such file or directory")
    files = {path: parse_kubeconfig(text or "{}", path) for path, text in texts.items()}
    return loader.merge_contents(files)


class Server:
    """A connection to a simulated API server, with the interface of the one in
    `kubectl/remote.py`.
    """

    def __init__(
        self,
        run: ProgramRun,
        where: access.Cluster,
        who: access.User,
        config: Kubeconfig | None = None,
    ) -> None:
        self.run, self.where, self.who, self.config = run, where, who, config
        self.url = where.url
        self.client_version = ""
        # admin.conf has a certificate alone, whereas tokens and impersonation use headers.
        self.is_restricted = bool(who.build_headers())

    @property
    def kubeconfig(self) -> Any:
        """The contents of the kubeconfig."""
        return None if self.config is None else self.config.data

    @property
    def config_file(self) -> str:
        """The file to which configuration changes are written."""
        return self.config.files[-1] if self.config is not None else DEFAULT_KUBECONFIG

    def keep_config(self, config: dict[str, Any]) -> None:
        """Save a changed kubeconfig, writing all of it to a single file."""
        from kubelab.api.formats import yamltext

        machine, path = NodeEnvironment(self.run.script), self.config_file
        folder = posixpath.dirname(machine.resolve_path(path))
        self.run.call_once(machine.script.files.make_directory, folder)
        text = yamltext.to_yaml(freeze(config))
        self.run.call_once(machine.script.files.write, machine.resolve_path(path), text)

    @property
    def now(self) -> datetime:
        """The current simulated time."""
        return to_datetime(self.run.now)

    def send_raw_request(
        self,
        method: str,
        path: str,
        body: Any = None,
        headers: Any = None,
        seconds: float = TIMEOUT_SECONDS,
    ) -> Exchange:
        """Send a raw HTTP request with the client's certificate and token."""
        sent = {**(headers or {}), **self.who.build_headers()}
        if body is not None:
            sent.setdefault("Content-Type", "application/json")
        text = body.decode() if isinstance(body, bytes) else json.dumps(body, default=dict)
        return self.run.fetch(
            method,
            f"{self.url}{path}",
            tuple((name, str(value)) for name, value in sent.items()),
            "" if body is None else text,
            self.who.get_client_certificate().decode(),
            seconds,
        )

    def request(self, method: str, path: str, body: Any = None, headers: Any = None) -> Response:
        """Send a request and return the response. Raises UnreachableError."""
        if "Upgrade" in (headers or {}):
            return Response(101, Obj(), ExecSession(self, path, headers))
        answer = self.send_raw_request(method, path, body, headers)
        if answer.error:
            raise UnreachableError(self.url, answer)
        certificate = getattr(answer.payload, "certificate", "")
        if certificate and not self.where.insecure:
            authority = (self.where.authority or b"").decode()
            host = self.where.server_name or urlsplit(self.url).hostname or ""
            why = x509.verify_server(certificate, authority, host, to_datetime(self.run.now))
            if why:
                raise UnreachableError(
                    self.url, answer, f"tls: failed to verify certificate: {why}"
                )
        response_headers = dict(getattr(answer.payload, "headers", ()))
        return Response(answer.status, Obj(response_headers), decode_body(answer.body))

    def wait_for(self, path: str, holds: Any, timeout_seconds: float) -> bool:
        """Poll an object until a predicate is true, and return False on timeout."""

        def poll() -> bool:
            response = self.request("GET", path)
            return bool(holds(response.body if response.ok else None))

        return bool(self.run.poll_until(poll, timeout_seconds))

    def follow(self, path: str, headers: Any, limit_seconds: float) -> Any:
        """Reject a watch, which is not supported on a simulated node."""
        raise ProgramExit(
            'error: watching is not supported on a simulated node; use c.kubectl("…") instead'
        )


class ExecSession:
    """An exec session, with the interface of `Stream` in `kubelab/api/client/user.py`.

    The command is sent with all of its input when the caller first waits for it, and its output
    arrives when it exits.
    """

    over = True

    def __init__(self, server: Server, path: str, headers: Any) -> None:
        if "/exec?" not in path:
            raise ProgramExit(
                "error: this streaming command is not supported on a simulated node; use "
                'c.kubectl("…") instead'
            )
        self.server, self.path, self.headers = server, path, headers
        self.input = ""
        self.heard: list[tuple[int, Any]] | None = None

    def write(self, data: Any = "", *, end: bool = False, channel: int = 0) -> None:
        """Append to the command's input."""
        self.input += data.decode("utf-8", "surrogateescape") if isinstance(data, bytes) else data

    def wait(self, timeout: float = 60) -> bool:
        """Run the command and wait for it to exit. Raises ApiError or UnreachableError."""
        if self.heard is None:
            server = self.server
            # The refusal of a GET would come too late for `streaming.upgrade` to fall back.
            answer = server.send_raw_request(
                "POST", self.path, self.input.encode(), self.headers, max(timeout, 60.0)
            )
            if answer.error:
                raise UnreachableError(server.url, answer)
            body = decode_body(answer.body)
            if answer.status != 101:
                raise ApiError(body)
            self.heard = [(channel, data) for channel, data in body]
        return True

    @property
    def pieces(self) -> list[tuple[int, Any]]:
        """The command's output, as pairs of channel and data."""
        self.wait()
        return self.heard or []

    def text(self, channel: int = 1) -> str:
        """Return all output on a channel as a single string."""
        return "".join(str(data or "") for number, data in self.pieces if number == channel)

    def cancel(self) -> None:
        """Do nothing, because no connection is left open."""


class UnreachableError(OSError):
    """Raised with kubectl's message when the API server cannot be reached or trusted."""

    def __init__(self, url: str, answer: Exchange, why: str = "") -> None:
        host = urlsplit(url).netloc
        self.reason = why or dial_error(url, answer)
        refused = "connection refused" in self.reason
        text = f"Unable to connect to the server: {self.reason}"
        super().__init__(REFUSED.format(host) if refused else text)


def dial_error(url: str, answer: Exchange) -> str:
    """Return Go's error message for a failed connection."""
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    if "resolve" in answer.error:
        return f"dial tcp: lookup {parts.hostname}: no such host"
    where = f"dial tcp {answer.address or parts.hostname}:{port}"
    if re.search("refused|connect to server", answer.error):
        return f"{where}: connect: connection refused"
    if "wrong version" in answer.error:
        return "http: server gave HTTP response to HTTPS client"
    return f"{where}: i/o timeout"


def decode_body(text: str) -> Any:
    """Decode a response body as JSON if possible."""
    try:
        return freeze(json.loads(text)) if text.lstrip()[:1] in ("{", "[") else text
    except ValueError:
        return text


def connect(
    run: ProgramRun, config: Kubeconfig, overrides: Overrides | None = None
) -> tuple[Server, str]:
    """Return the server and namespace for a kubeconfig context. Raises ConfigError or
    LookupError.
    """
    read = NodeEnvironment(run.script).read_text
    _, context, cluster, user, names = overrides or parse_overrides(())
    where, who, namespace = access.resolve_context(config, context, cluster, user, names, read)
    return Server(run, where, who, config), namespace
