"""Checks the directives of an nginx configuration, and finds those that have no effect here.

nginx has several hundred directives. One that kubelab does not simulate is recognized by the first
word of its name, so a typo later in such a name causes a notice instead of an error.

Upstream: ngx_conf_handler in nginx's ngx_conf_file.c.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from functools import lru_cache
from ipaddress import ip_network
from typing import TYPE_CHECKING

from kubelab.node.programs.nginx_config import BadConfiguration, Directive, Scopes
from kubelab.node.programs.nginx_variables import list_unknown_variables
from kubelab.node.runtime.upstream import UpstreamServer

if TYPE_CHECKING:
    from kubelab.node.runtime.filesystem.files import FileSystem

ANY, MANY = ("http", "server", "location"), 1000
# The blocks in which each simulated directive is allowed, and its least and most arguments.
SIMULATED = {
    "events": (("main",), 0, 0),
    "http": (("main",), 0, 0),
    "pid": (("main",), 1, 1),
    "upstream": (("http",), 1, 1),
    "server": (("http", "upstream"), 0, MANY),
    "listen": (("server",), 1, MANY),
    "server_name": (("server",), 1, MANY),
    "location": (("server", "location"), 1, 2),
    "return": (("server", "location"), 1, 2),
    "proxy_pass": (("location",), 1, 1),
    "alias": (("location",), 1, 1),
    "root": (ANY, 1, 1),
    "index": (ANY, 1, MANY),
    "add_header": (ANY, 2, 3),
    "allow": (ANY, 1, 1),
    "deny": (ANY, 1, 1),
}
# A mistake in these does not stop this nginx, because saved clusters may be running with it.
LENIENT = {
    "proxy_set_header": (ANY, 2, 2),
    "proxy_redirect": (ANY, 1, 2),
    "underscores_in_headers": (("http", "server"), 1, 1),
    "ssl_certificate": (("http", "server"), 1, 1),
    "ssl_certificate_key": (("http", "server"), 1, 1),
    "try_files": (("server", "location"), 2, MANY),
}
REWRITE_ADVICE = (
    "to remove a location's prefix, end the URL of proxy_pass with a slash, and to redirect, "
    "use return"
)
# Directives that only tune a real server.
HARMLESS = re.compile(
    r"(worker|keepalive|tcp|gzip|sendfile)(_\w+)?|\w+_(temp_path|buffers?|buffer_size|hash_\w+)"
    r"|user|daemon|use|multi_accept|proxy_http_version|proxy_buffering"
    r"|ssl_(protocols|ciphers|prefer_server_ciphers|ecdh_curve|session_\w+)"
)
# Directives without effect here that can change any response, and those that supply the content
# of a request that the access rules have let through.
ROUTING = re.compile(r"rewrite|if|satisfy|(rewrite|access)_by_lua\w*")
HANDLERS = re.compile(
    r"stub_status|autoindex|random_index|empty_gif|echo|perl|js_content|content_by_lua\w*"
    r"|(?!proxy_)\w+_pass"
)
LISTEN_PARAMETER = re.compile(
    r"default(_server)?|ssl|http2|quic|proxy_protocol|deferred|bind|reuseport|\w+=.*"
)
BALANCING_METHODS = ("hash", "ip_hash", "least_conn", "least_time", "random", "sticky")
SERVER_PARAMETER = re.compile(r"weight=0{0,9}[1-9][0-9]{0,17}|backup|down|max_fails=0")
IGNORED_SERVER_PARAMETER = re.compile(
    r"(max_fails|fail_timeout|max_conns|service|route|slow_start)=.*|resolve|drain"
)
# The first words of the directives of nginx and of its common modules.
FIRST_WORDS = (
    "absolute accept access acme add addition aio ancient auth autoindex balancer body break "
    "brotli charset chunked client connection content create dav debug default directio disable "
    "early echo empty env epoll error etag expires fastcgi flv geo geoip geoip2 grpc gunzip "
    "hash header http2 http3 if ignore image init internal ip js large least limit lingering "
    "load lock log lua mail map master max memcached merge min mirror modern modsecurity more "
    "mp4 msie open opentracing otel output override pcre perl port post postpone proxy quic "
    "random read real recursive referer request reset resolver rewrite rtmp satisfy scgi secure "
    "send server set slice source split ssi ssl sticky stream stub sub subrequest thread timer "
    "try types underscores uninitialized userid uwsgi valid variables vhost working xml xslt "
    "zone"
)


def check_directives(
    files: FileSystem, body: Sequence[Directive], context: str = "main"
) -> Iterator[str]:
    """Yield a notice for each directive that has no effect. Raises BadConfiguration."""
    servers = [directive for directive in body if directive.name == "server"]
    if context == "upstream" and servers[1:]:
        if is_round_robin(body):
            yield from _check_servers(servers)
        else:
            yield f"kubelab: only the first server of the upstream in {servers[0].place} is used"
    for directive in body:
        name = directive.name
        if problem := _find_problem(directive, context):
            if name not in LENIENT:
                raise BadConfiguration(f"{problem} in {directive.place}", directive.path)
            yield f"kubelab: a real nginx would not start: {problem} in {directive.place}"
        if name in ("proxy_set_header", "proxy_pass", "add_header", "return", "try_files"):
            for variable in list_unknown_variables(" ".join(directive.words)):
                yield f'kubelab: "${variable}" in {directive.place} is not simulated and is empty'
        if name.endswith("_cache_path") and directive.words:
            path = posixpath.join("/etc/nginx", directive.words[0]).rstrip("/")
            if not files.is_directory(posixpath.dirname(path)):
                raise BadConfiguration(f'mkdir() "{path}" failed (2: No such file or directory)')
        if name in SIMULATED and not name == context == "location":
            yield from check_directives(files, directive.body, name)
        elif name == "proxy_redirect" and "".join(directive.words).startswith("~"):
            yield f"kubelab: the pattern in {directive.place} is not simulated and has no effect"
        elif name not in LENIENT and not HARMLESS.fullmatch(name):
            notice = f'kubelab: "{name}" in {directive.place} is not simulated and has no effect'
            yield f"{notice}; {REWRITE_ADVICE}" if name == "rewrite" else notice


def find_skipped_directive(scopes: Scopes, *, is_denied: bool) -> Directive | None:
    """Return a directive without effect here, by which a real nginx may answer a request."""
    for depth, body in enumerate(scopes):
        for directive in body:
            name, words = directive.name, directive.words
            is_nested = name == "location" and depth == 0
            changes_status = name == "error_page" and any(one.startswith("=") for one in words)
            if ROUTING.fullmatch(name) or is_nested or changes_status:
                return directive
            if HANDLERS.fullmatch(name) and words != ("off",) and not is_denied:
                return directive
    return None


def is_round_robin(upstream: Sequence[Directive]) -> bool:
    """Check whether an `upstream` block keeps the default method of choosing a server."""
    return all(directive.name not in BALANCING_METHODS for directive in upstream)


def _check_servers(servers: Sequence[Directive]) -> Iterator[str]:
    """Yield a notice for each address or parameter without effect.

    An invalid parameter does not stop this nginx, because saved clusters may be running with it.
    """
    for server in servers:
        sockets = [word for word in server.words[:1] if word.startswith("unix:")]
        for word in (*sockets, *server.words[1:]):
            if word in sockets or IGNORED_SERVER_PARAMETER.fullmatch(word):
                yield f'kubelab: "{word}" in {server.place} is not simulated and has no effect'
            elif not SERVER_PARAMETER.fullmatch(word):
                problem = f'invalid parameter "{word}" in {server.place}'
                yield f"kubelab: a real nginx would not start: {problem}"


def read_servers(upstream: Sequence[Directive]) -> tuple[UpstreamServer, ...]:
    """Return the servers of an `upstream` block, except for sockets and those that are `down`."""
    servers = []
    for address, *words in (one.words for one in upstream if one.name == "server" and one.words):
        valid = list(filter(SERVER_PARAMETER.fullmatch, words))
        weights = [int(word.partition("=")[2]) for word in valid if word.startswith("weight=")]
        if "down" not in words and not address.startswith("unix:"):
            servers.append(UpstreamServer(address, (1, *weights)[-1], "backup" in words))
    return tuple(servers)


# Every pod checks the same few names, and the search for a typo is slow.
@lru_cache(maxsize=256)
def _is_unknown(name: str) -> bool:
    """Check whether nginx would reject the name of a directive that is not simulated."""
    is_known = HARMLESS.fullmatch(name) or name.partition("_")[0] in FIRST_WORDS.split()
    return not is_known or bool(get_close_matches(name, SIMULATED, 1, 0.9))


def _find_problem(directive: Directive, context: str) -> str:
    """Return nginx's error for a directive, or an empty string if it is valid."""
    name, words = directive.name, directive.words
    rules = SIMULATED.get(name) or LENIENT.get(name)
    if rules is None:
        return f'unknown directive "{name}"' if _is_unknown(name) else ""
    contexts, least, most = rules
    if context not in contexts:
        return f'"{name}" directive is not allowed here'
    if not least <= len(words) <= most:
        return f'invalid number of arguments in "{name}" directive'
    for word in words[1:] if name == "listen" else ():
        if not LISTEN_PARAMETER.fullmatch(word):
            return f'invalid parameter "{word}"'
    if name in ("allow", "deny") and words[0] not in ("all", "unix:"):
        try:
            ip_network(words[0], strict=False)
        except ValueError:
            return f'invalid parameter "{words[0]}"'
    return ""
