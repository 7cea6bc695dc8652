"""Loads the certificates of the nginx servers that have `listen … ssl`.

As in nginx, they are read at startup and on a reload, so a renewed Secret has no effect until then.

Upstream: ngx_http_ssl_module.c and ngx_event_openssl.c in nginx, with the errors of OpenSSL 3.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.credentials import x509
from kubelab.node.programs.nginx_config import (
    BadConfiguration,
    Directive,
    Scopes,
    find_directive,
    inherit,
)
from kubelab.node.runtime import gaps
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.modes import READ

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

NO_CERTIFICATE = (
    "PEM_read_bio_X509_AUX() failed (SSL: error:0480006C:PEM routines::no start line:Expecting: "
    "TRUSTED CERTIFICATE)"
)
NO_KEY = "PEM_read_bio_PrivateKey() failed (SSL: error:1E08010C:DECODER routines::unsupported)"
MISMATCH = "(SSL: error:05800074:x509 certificate routines::key values mismatch)"
# OpenSSL's errors for a file that it cannot open: that of the system, and its own.
MISSING = (
    "80000002:system library::No such file or directory",
    "10000080:BIO routines::no such file",
)
DENIED = "8000000D:system library::Permission denied", "10080002:BIO routines::system lib"


class UnknownCertificate(Exception):
    """Raised with the path of a file that only a real container may have."""


class Certificates(NamedTuple):
    """The PEM chain of each server, which may be empty, and the error that stops a real nginx."""

    chains: tuple[str, ...]
    notices: tuple[str, ...]
    error: BadConfiguration | None


def iter_secure_listeners(server: Sequence[Directive]) -> Iterator[Directive]:
    """Yield the `listen` directives of a server that have the parameter `ssl`."""
    return (one for one in server if one.name == "listen" and "ssl" in one.words[1:])


def load_certificates(process: Process, http: tuple[Directive, ...]) -> Certificates:
    """Load the certificates of the servers in an `http` block."""
    chains, notices, errors = [], [], []
    servers = [one for one in http if one.name == "server"]
    for server in servers:
        scopes, chain = (server.body, http), ""
        try:
            chain = _load_chain(process, scopes)
        except BadConfiguration as error:
            errors.append(error)
        except UnknownCertificate as unknown:
            notices.append(f"kubelab: {unknown} is not simulated, so no certificate is presented")
        chains.append(chain)
    # Only the default server of an address needs one, which the others fall back to.
    for server in _list_default_servers(servers):
        if not inherit((server.body, http), "ssl_certificate", "ssl_reject_handshake"):
            text = 'no "ssl_certificate" is defined for the "listen ... ssl" directive'
            errors.append(BadConfiguration(f"{text} in {server.place}", server.path))
    return Certificates(tuple(chains), tuple(notices), next(iter(errors), None))


def _list_default_servers(servers: Sequence[Directive]) -> list[Directive]:
    """Return the server with `default_server`, or else the first, for each address with `ssl`."""
    defaults: dict[str, Directive] = {}
    for server in servers:
        for listener in iter_secure_listeners(server.body):
            address = listener.words[0].removeprefix("0.0.0.0:").removeprefix("*:")
            if address not in defaults or "default_server" in listener.words:
                defaults[address] = server
    return list(defaults.values())


def _load_chain(process: Process, scopes: Scopes) -> str:
    """Return a server's PEM chain, if any. Raises BadConfiguration or UnknownCertificate."""
    path, key_path = (
        "".join(find_directive(inherit(scopes, name), name)[:1])
        for name in ("ssl_certificate", "ssl_certificate_key")
    )
    if not path:
        return ""
    if not key_path:
        raise BadConfiguration(f'no "ssl_certificate_key" is defined for certificate "{path}"')
    path, key_path = (normalize_path(one, "/etc/nginx") for one in (path, key_path))
    chain = x509.split_certificates(_read_file(process, path, "certificate"))
    if not chain:
        raise BadConfiguration(f'cannot load certificate "{path}": {NO_CERTIFICATE}', path)
    key = x509.read_key(_read_file(process, key_path, "certificate key"))
    if not key:
        raise BadConfiguration(f'cannot load certificate key "{key_path}": {NO_KEY}', key_path)
    if not x509.has_public_key(key, x509.read_public_key(chain[0])):
        raise BadConfiguration(f'SSL_CTX_use_PrivateKey("{key_path}") failed {MISMATCH}', key_path)
    return "".join(chain)


def _read_file(process: Process, path: str, what: str) -> str:
    text = process.files.text(path)
    # A path with a variable differs for each handshake.
    if "$" in path or (text is None and gaps.find_gap(process, path)):
        raise UnknownCertificate(path)
    if text is not None and process.files.try_access(path, READ):
        return str(text)
    if text is None:
        process.files.record_missing(path, path)
    reason, ending = MISSING if text is None else DENIED
    raise BadConfiguration(
        f'cannot load {what} "{path}": BIO_new_file() failed (SSL: error:{reason}:calling '
        f"fopen({path}, r) error:{ending})"
    )
