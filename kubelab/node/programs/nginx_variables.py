"""The variables of an nginx configuration, such as `$host` and `$http_authorization`.

Upstream: ngx_http_variables.c in nginx.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from kubelab.network.headers import get_header, get_host
from kubelab.network.payloads import HttpRequest

_VARIABLE = re.compile(r"\$\{?(\w+)\}?")


class Variables(NamedTuple):
    """A request, and what nginx knows about its connection."""

    request: HttpRequest
    client: str
    address: str
    port: int
    hostname: str
    server_name: str = ""
    proxy_host: str = ""
    # The path and query with which `try_files` has replaced those of the request.
    replaced_uri: str = ""

    @property
    def host(self) -> str:
        return get_host(self.request)

    @property
    def origin(self) -> str:
        """The scheme, host and port with which nginx begins a redirect to itself."""
        scheme, default = ("https", 443) if self.request.tls else ("http", 80)
        return f"{scheme}://{self.host}" + f":{self.port}" * (self.port != default)

    @property
    def uri(self) -> str:
        return self.replaced_uri or self.request.path

    @property
    def path(self) -> str:
        return self.uri.partition("?")[0]

    @property
    def query(self) -> str:
        return self.uri.partition("?")[2]

    def get_header(self, name: str) -> str:
        return get_header(self.request.headers, name)

    def substitute(self, text: str) -> str:
        """Replace the variables in a text. Those that are not simulated are empty."""
        return _VARIABLE.sub(lambda match: self._get_value(match[1]), text)

    def _get_value(self, name: str) -> str:
        name = name.lower()
        if name.startswith("http_"):
            return self.get_header(name.removeprefix("http_").replace("_", "-"))
        return _ALL[name](self) if name in _ALL else ""


_ALL: dict[str, Callable[[Variables], str]] = {
    "hostname": lambda one: one.hostname,
    "host": lambda one: one.host,
    "uri": lambda one: one.path,
    "request_uri": lambda one: one.request.path,
    "args": lambda one: one.query,
    "remote_addr": lambda one: one.client,
    "server_addr": lambda one: one.address,
    "server_port": lambda one: str(one.port),
    "request_method": lambda one: one.request.method,
    "query_string": lambda one: one.query,
    "is_args": lambda one: "?" if one.query else "",
    "scheme": lambda one: "https" if one.request.tls else "http",
    "https": lambda one: "on" if one.request.tls else "",
    "server_name": lambda one: one.server_name,
    "content_type": lambda one: one.get_header("Content-Type"),
    "proxy_host": lambda one: one.proxy_host,
    "proxy_add_x_forwarded_for": lambda one: ", ".join(
        filter(None, (one.get_header("X-Forwarded-For"), one.client))
    ),
}


def list_unknown_variables(text: str) -> list[str]:
    """Return the names of the variables in a text that are not simulated."""
    names = _VARIABLE.findall(text.lower())
    return [name for name in names if name not in _ALL and not name.startswith("http_")]
