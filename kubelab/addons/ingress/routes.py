"""Matches HTTP requests to routes. This module contains only data types and pure functions.

The host is matched first: an exact name wins over the longest wildcard (`*.example.com`, which
matches one label), which wins over routes without a host. Among the routes for that host, the most
specific path wins.

Upstream: the rules of Ingress and HTTPRoute, as implemented by nginx servers and locations, or by
Envoy virtual hosts and routes.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple
from urllib.parse import parse_qsl

from kubelab.api.regexp.backtracking import BoundedPattern, match_or_give_up
from kubelab.network.headers import HeaderModifier as HeaderModifier
from kubelab.network.headers import get_host as get_host
from kubelab.network.headers import modify_headers as modify_headers
from kubelab.network.payloads import HttpRequest

# Path match types: the whole path, a prefix of path segments, a string prefix, or a regular
# expression.
EXACT, PREFIX, STRING_PREFIX, PATTERN = "exact", "prefix", "beginning", "pattern"


class BackendRef(NamedTuple):
    """A Service port, by number or name, and its weight.

    If the controller has rejected the reference, `service` is empty, and `rejected` has the name
    and the reason of the route's condition.
    """

    namespace: str
    service: str
    port: int | str
    weight: int = 1
    rejected: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.namespace}-{self.service}-{self.port}"


class MatchCondition(NamedTuple):
    """An additional match on a request's `method`, a `header` or a `query` parameter."""

    field: str
    name: str
    value: str
    pattern: bool = False


class Redirect(NamedTuple):
    """A redirect response. Empty fields keep the values of the request."""

    status: int = 302
    scheme: str = ""
    host: str = ""
    port: int = 0
    path: str = ""
    # Whether `path` replaces only the matched prefix.
    keeps_rest: bool = False
    # The complete target URL, if it is fixed.
    address: str = ""


class Route(NamedTuple):
    """A routing rule. `origin` is the object that defines it, such as `default/shop`.

    `rewrite` is the path to send to the backend, in which `$1` refers to the first group of a
    regular expression. With `keeps_rest`, it replaces only the matched prefix.
    """

    host: str
    path: str
    kind: str
    targets: tuple[BackendRef, ...]
    origin: str
    conditions: tuple[MatchCondition, ...] = ()
    rewrite: str = ""
    keeps_rest: bool = False
    redirect: Redirect | None = None
    tls: bool = False
    # The host to send to the backend, and the modifications of request and response headers.
    host_behind: str = ""
    asking: tuple[HeaderModifier, ...] = ()
    answering: tuple[HeaderModifier, ...] = ()
    # Whether the backend is asked over HTTPS. Its certificate is not verified.
    is_backend_secure: bool = False

    @property
    def rank(self) -> tuple[int, ...]:
        """The precedence of this route. More specific routes rank higher."""
        fields = [condition.field for condition in self.conditions]
        counts = (fields.count(name) for name in ("method", "header", "query"))
        return (int(self.kind == EXACT), len(self.path), *counts)


def _matches_host(pattern: str, host: str) -> bool:
    if pattern.startswith("*."):
        label, dot, rest = host.partition(".")
        return bool(label and dot) and rest == pattern[2:]
    return pattern in ("", host)


def _matches_path(route: Route, path: str) -> bool:
    if route.kind == PATTERN:
        return match_or_give_up(BoundedPattern.match, route.path, path, re.IGNORECASE) is not None
    if route.kind == EXACT:
        return path == route.path
    if route.kind == STRING_PREFIX:
        return path.startswith(route.path)
    stem = route.path.rstrip("/")
    return path == stem or path.startswith(f"{stem}/")


def _matches_condition(condition: MatchCondition, request: HttpRequest) -> bool:
    if condition.field == "method":
        return request.method == condition.value
    name, rows = condition.name, parse_qsl(request.path.partition("?")[2], keep_blank_values=True)
    if condition.field == "header":
        name, rows = name.lower(), [(key.lower(), value) for key, value in request.headers]
    actual = next((value for key, value in rows if key == name), None)
    if actual is None or not condition.pattern:
        return actual == condition.value
    return match_or_give_up(BoundedPattern.fullmatch, condition.value, actual) is not None


def choose_host(routes: Sequence[Route], request: HttpRequest) -> str | None:
    """Return the most specific host of some routes that matches a request, or None."""
    host = get_host(request)
    hosts = (route.host for route in routes if _matches_host(route.host, host))
    return max(
        hosts, key=lambda name: (bool(name), not name.startswith("*"), len(name)), default=None
    )


def match_route(routes: Sequence[Route], request: HttpRequest) -> Route | None:
    """Return the most specific route that matches a request, or None.

    If several routes are equally specific, the first one wins.
    """
    nearest, path = choose_host(routes, request), request.path.partition("?")[0]
    fitting = [
        route
        for route in routes
        if route.host == nearest
        and _matches_path(route, path)
        and all(_matches_condition(condition, request) for condition in route.conditions)
    ]
    return max(fitting, key=lambda route: route.rank, default=None)


def get_upstream_path(route: Route, path: str) -> str:
    """Return the path to send to the backend, after any rewrite."""
    if not route.rewrite:
        return path
    plain, mark, query = path.partition("?")
    return f"{_rewrite_path(route, plain, route.rewrite, route.keeps_rest)}{mark}{query}"


def _rewrite_path(route: Route, path: str, new: str, keeps_rest: bool) -> str:
    if keeps_rest:
        rest = path[len(route.path.rstrip("/")) :].lstrip("/")
        return f"{new.rstrip('/')}/{rest}" if rest else new
    match = (
        match_or_give_up(BoundedPattern.match, route.path, path, re.IGNORECASE)
        if route.kind == PATTERN
        else None
    )
    groups = match.groups(default="") if match else ()

    def get_group(at: re.Match[str]) -> str:
        return groups[int(at[1]) - 1] if 0 < int(at[1]) <= len(groups) else ""

    return re.sub(r"\$(\d)", get_group, new) or "/"


def redirect_location(route: Route, request: HttpRequest, port: int) -> str:
    """Return the target URL of a redirect, omitting the port if it is the scheme's default."""
    to = route.redirect
    assert to is not None
    if to.address:
        return to.address
    scheme = to.scheme or ("https" if request.tls else "http")
    default_port = 443 if scheme == "https" else 80
    # A redirect that sets the scheme uses that scheme's default port, unless it also sets a port.
    number = to.port or (default_port if to.scheme else port)
    path, mark, query = request.path.partition("?")
    if to.path:
        path = _rewrite_path(route, path, to.path, to.keeps_rest)
    port_suffix = "" if number == default_port else f":{number}"
    return f"{scheme}://{to.host or get_host(request)}{port_suffix}{path}{mark}{query}"
