"""What nginx's `proxy_pass` does to the headers of a request and of its response.

See also: `docs/reference/images.md`.

Upstream: ngx_http_proxy_module.c in nginx.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.network.headers import HeaderModifier, Headers, get_header, modify_headers
from kubelab.node.programs.nginx_config import Scopes, find_directive, inherit
from kubelab.node.programs.nginx_variables import Variables

# The defaults of `proxy_set_header`. An empty value removes the client's header.
DEFAULT_HEADERS = (
    ("Host", "$proxy_host"),
    ("Connection", "close"),
    *((name, "") for name in ("Transfer-Encoding", "TE", "Keep-Alive", "Expect", "Upgrade")),
)
HIDDEN_HEADERS = ("Server", "Date", "Connection", "Keep-Alive", "Transfer-Encoding")


def build_request_headers(scopes: Scopes, variables: Variables) -> Headers:
    """Return the headers that the proxied server receives."""
    directives = inherit(scopes, "proxy_set_header")
    own = [(one.words[0], one.words[1]) for one in directives if len(one.words) == 2]
    names = [name.lower() for name, _ in own]
    own += [row for row in DEFAULT_HEADERS if row[0].lower() not in names]
    changes = [HeaderModifier("remove", name) for name, _ in own]
    for name, text in own:
        if value := variables.substitute(text):
            changes.append(HeaderModifier("add", name, value))
    headers = variables.request.headers
    if not any(one.words == ("on",) for one in inherit(scopes, "underscores_in_headers")):
        headers = tuple(row for row in headers if "_" not in row[0])
    return modify_headers(headers, changes)


def hide_response_headers(headers: Headers) -> Headers:
    """Remove the headers that describe the proxied server or the connection to it."""
    return modify_headers(headers, [HeaderModifier("remove", name) for name in HIDDEN_HEADERS])


def rewrite_redirect(
    headers: Headers, scopes: Scopes, prefix: str, variables: Variables
) -> Headers:
    """Apply `proxy_redirect`, so that a client is not sent to the proxied server's own name."""
    location = get_header(headers, "Location")
    for old, new in _iter_redirects(scopes, prefix, variables):
        if location and location.startswith(old):
            location = new + location.removeprefix(old)
            if location.startswith("/"):
                location = variables.origin + location
            return modify_headers(headers, [HeaderModifier("set", "Location", location)])
    return headers


def _iter_redirects(scopes: Scopes, prefix: str, variables: Variables) -> Iterator[tuple[str, str]]:
    """Yield the beginnings of URLs that are rewritten, each with its replacement."""
    target = find_directive(scopes[0], "proxy_pass")[0]
    has_path = "/" in target.partition("://")[2]
    for words in [one.words for one in inherit(scopes, "proxy_redirect")] or [("default",)]:
        if words == ("default",):
            yield (target, prefix) if has_path else (f"{target}/", "/")
        elif len(words) == 2:
            yield variables.substitute(words[0]), variables.substitute(words[1])


def describe_timeout(seconds: float) -> str:
    """Return the log line of a proxy that has given up sooner than a real one would."""
    return (
        f"kubelab: a backend did not respond within {seconds:g} seconds, after which this proxy "
        "tries another or answers 504. If the backend is unreachable, for example because of a "
        "NetworkPolicy or a failed node, a real proxy fails too. If it is only slow, the cause may "
        "be kubelab's limit, because a real nginx waits 60 seconds for a response by default."
    )
