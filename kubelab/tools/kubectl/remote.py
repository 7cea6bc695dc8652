"""Run the built-in kubectl against a remote API server over HTTP.

The server comes from `--server` or from a kubeconfig, whose fields can be overridden by flags.
`RemoteClient` provides what the commands need from a cluster: `request`, `now` and waiting. Waiting
uses short watches, so that timeouts follow the server's clock.

Upstream: client-go's rest and tools/clientcmd.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Iterator, Sequence
from datetime import datetime
from email.utils import parsedate_to_datetime
from typing import Any

from kubelab.api.errors import ApiError
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.api.rest import Response
from kubelab.tools.kubeconfig import access, loader, writer
from kubelab.tools.kubeconfig.loader import ConfigError, Kubeconfig
from kubelab.tools.kubeconfig.transport import Transport, read_local_time
from kubelab.tools.kubectl import commands, options, remote_streams
from kubelab.tools.kubectl.identity import LOCAL, parse_overrides

# The duration of each watch while waiting.
WATCH_SECONDS = 1
REFUSED = "The connection to the server {} was refused - did you specify the right host or port?"

# Listens on local ports for `port-forward`. It takes the pod and the pairs of local and pod ports.
PortForwarder = Callable[["RemoteClient", Obj, Sequence[tuple[int, int]]], None]


class RemoteClient:
    """A client for a remote API server."""

    def __init__(
        self,
        url: str,
        token: str = "",
        authority: bytes | None = None,
        identity: bytes = b"",
        transport: Transport | None = None,
    ) -> None:
        self.url = url.rstrip("/")
        if transport is None and url:
            user = access.User(token, identity=identity)
            transport = Transport(access.Cluster(self.url, authority), user)
        self.transport = transport
        self.config: Kubeconfig | None = None
        self.forward_ports: PortForwarder | None = None
        self.date = "Thu, 01 Jan 1970 00:00:00 GMT"

    @property
    def kubeconfig(self) -> dict[str, Any] | None:
        """The merged contents of the kubeconfig files."""
        return self.config.data if self.config is not None else None

    @property
    def config_file(self) -> str:
        """The file that new entries are written to."""
        return self.config.get_default_file() if self.config is not None else ""

    @property
    def now(self) -> datetime:
        """The server's current time, from the Date header of a new request."""
        self.request("GET", "/version")
        return parsedate_to_datetime(self.date)

    @property
    def local_time(self) -> datetime:
        """This computer's time, for kubectl's own log. Reading it sends no request."""
        return read_local_time()

    def request(self, method: str, path: str, body: Any = None, headers: Any = None) -> Response:
        """Send a request and return the response. Raises OSError if the server is unreachable."""
        assert self.transport is not None
        sent = dict(headers or {})
        data = body if isinstance(body, bytes) or body is None else json.dumps(body).encode()
        if data is not None:
            sent.setdefault("Content-Type", "application/json")
        if "Upgrade" in sent:
            return remote_streams.upgrade_to_websocket(self.transport, path, sent, method)
        _, response = self.transport.request(method, path, data, sent)
        if response.status == 200 and "follow=true" in path.partition("?")[2].split("&"):
            return Response(200, EMPTY, remote_streams.RemoteLog(response))
        with response:
            self.date = response.headers.get("Date") or self.date
            text = response.read()
            warnings = response.headers.get_all("Warning") or ()
            return Response(response.status, Obj(Warning="\n".join(warnings)), _decode_body(text))

    def keep_config(self, config: dict[str, Any]) -> None:
        """Save changes to the kubeconfig files."""
        assert self.config is not None
        writer.save(self.config, config)

    def write_out(self, text: str) -> None:
        """Write output to stdout immediately."""
        sys.stdout.write(text)
        sys.stdout.flush()

    def follow(self, path: str, headers: Any, limit_seconds: float) -> Iterator[Obj]:
        """Yield watch events, until the limit if there is one. Raises ApiError on failure."""
        assert self.transport is not None
        if limit_seconds:
            path += f"&timeoutSeconds={max(1, round(limit_seconds))}"
        _, response = self.transport.request("GET", path, None, headers or {})
        with response:
            if response.status >= 400:
                raise ApiError(_decode_body(response.read()))
            for line in response:
                yield freeze(json.loads(line))

    def wait_for(
        self, path: str, holds: Callable[[Obj | None], bool], timeout_seconds: float
    ) -> bool:
        """Watch an object until a predicate is true. Return False on timeout."""
        began = self.now
        collection, _, name = path.rpartition("/")
        watch = (
            f"{collection}?watch=true&timeoutSeconds={WATCH_SECONDS}"
            f"&fieldSelector=metadata.name%3D{name}"
        )
        while True:
            response = self.request("GET", path)
            if holds(response.body if response.ok else None):
                return True
            if (self.now - began).total_seconds() >= timeout_seconds:
                return False
            self.request("GET", watch)


def _decode_body(text: bytes) -> Any:
    try:
        return freeze(json.loads(text)) if text.lstrip()[:1] in (b"{", b"[") else text.decode()
    except ValueError:
        return text.decode(errors="replace")


def from_kubeconfig(
    path: str, name: str = "", flags: Sequence[str] = ()
) -> tuple[RemoteClient, str]:
    """Return the server and namespace of the named or current context.

    Without a path, the files in KUBECONFIG are used. Raises LookupError if no server is configured,
    and ConfigError or OSError if the kubeconfig cannot be loaded.
    """
    config = loader.load(path)
    _, _, cluster, user, names = parse_overrides(flags)
    if path and not config.origins and "server" not in cluster:
        # This raises an error that names the missing file.
        loader.read(path)
    server, who, namespace = access.resolve_context(config, name, cluster, user, names)
    remote = RemoteClient(server.url, transport=Transport(server, who))
    remote.config = config
    return remote, namespace


def main(argv: Sequence[str], forward_ports: PortForwarder | None = None) -> int:
    """Run `kubelab kubectl`, print its output and return its exit code."""
    words = list(argv)
    # Everything after `--` is a command for a container.
    ours = words[: words.index("--")] if "--" in words else words
    kubeconfig, context, *_ = parse_overrides(ours)
    command = options.find_command(words)[0].partition(" ")[0]
    namespace = ""
    try:
        if command in LOCAL:
            remote = RemoteClient("")
            remote.config = loader.load(kubeconfig)
        else:
            remote, namespace = from_kubeconfig(kubeconfig, context, ours)
    except (LookupError, FileNotFoundError):
        looked = ", ".join(loader.get_loading_precedence(kubeconfig))
        sys.stderr.write(
            "error: no server is configured; run `kubelab start`, or pass --server or set "
            f"KUBECONFIG (looked in {looked})\n"
        )
        return 1
    except (ConfigError, OSError) as error:
        sys.stderr.write(f"error: {error}\n")
        return 1
    remote.forward_ports = forward_ports
    stdin = sys.stdin.read() if reads_stdin(ours) and not sys.stdin.isatty() else ""
    try:
        code, out, err = commands.execute(remote, words, stdin, namespace)
    except (ConfigError, OSError) as error:
        sys.stderr.write(f"{format_connection_error(remote, error)}\n")
        return 1
    sys.stdout.write(out)
    sys.stderr.write(err)
    return code


def format_connection_error(remote: RemoteClient, error: Exception) -> str:
    """Return kubectl's message for a connection error."""
    if isinstance(error, ConnectionRefusedError):
        return REFUSED.format(remote.url.partition("://")[2])
    return f"Unable to connect to the server: {error}"


def reads_stdin(words: list[str]) -> bool:
    """Check whether a command line reads standard input."""
    return any(word in ("-", "--stdin", "-i", "-it", "-ti") for word in words)


def get_flag_value(words: Sequence[str], *names: str) -> str:
    """Return the value of a flag, or "" if it is not given."""
    for at, word in enumerate(words):
        for name in names:
            if word == name and at + 1 < len(words):
                return words[at + 1]
            if word.startswith(f"{name}="):
                return word[len(name) + 1 :]
    return ""
