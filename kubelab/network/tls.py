"""What a TLS handshake decides: whether a client accepts the certificate of a server.

One request and its response stand for a whole connection, and nothing is encrypted. The request
therefore carries what its client trusts, and a server calls `shake_hands` before it reads anything
else. If the handshake fails, the server returns the failure, and handles no request.

A certificate's start date is not checked. The simulated clock is usually behind the real one, so
every certificate from the real openssl would be rejected as not yet valid.

Upstream: X509_verify_cert in OpenSSL 3, and lib/vtls/openssl.c and hostcheck.c in curl 8.14.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from kubelab.api.credentials import x509
from kubelab.network.addresses import is_address
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.sim.tree import Obj

# Why a handshake fails. A certificate can have one fault of the first group, and one of the second.
SELF_SIGNED, UNKNOWN_ROOT, UNKNOWN_ISSUER, EXPIRED = "self-signed", "root", "issuer", "expired"
NOT_A_CA, OTHER_PURPOSE, LONG_PATH = "not a CA", "purpose", "path length"
OTHER_HOST = "other host"
# The server has no certificate for the requested name, and ends the handshake itself.
UNRECOGNIZED_NAME = "unrecognized name"
# OpenSSL's text and number for each fault of a chain.
VERIFY_ERRORS = {
    EXPIRED: ("certificate has expired", 10),
    SELF_SIGNED: ("self-signed certificate", 18),
    UNKNOWN_ROOT: ("self-signed certificate in certificate chain", 19),
    UNKNOWN_ISSUER: ("unable to get local issuer certificate", 20),
    LONG_PATH: ("path length constraint exceeded", 25),
    OTHER_PURPOSE: ("unsuitable certificate purpose", 26),
    NOT_A_CA: ("invalid CA certificate", 79),
}
MAX_CHAIN_LENGTH = 10


def get_server_name(request: HttpRequest) -> str:
    """Return the name that a client asks for (SNI). It comes from the URL, and is never an IP."""
    host = request.host if is_address(request.host) else request.host.partition(":")[0]
    return "" if is_address(host) or host.startswith("[") else host.lower().removesuffix(".")


def list_names(certificate: x509.Certificate) -> tuple[str, ...]:
    """Return the names that count. The common name does only if there are no alternative ones."""
    common = [value for kind, value in certificate.subject if kind == "CN"]
    return certificate.names or tuple(common[-1:])


def find_matching_name(names: Sequence[str], host: str) -> str:
    """Return the first name that covers a host, if any. A wildcard stands for exactly one label."""
    host = host.lower().removesuffix(".")
    parent = "" if is_address(host) else host.partition(".")[2]
    patterns = (host, f"*.{parent}") if "." in parent else (host,)
    return next((name for name in names if name.lower().removesuffix(".") in patterns), "")


def check_chain(chain: str, authorities: str, now: datetime) -> str:
    """Return the fault of a server's PEM chain, or an empty string if it leads to an authority.

    As in curl, any certificate in `authorities` is trusted, even if it is not a root.
    """
    sent, trusted = x509.split_certificates(chain), x509.split_certificates(authorities)
    path = [sent[0]]
    while path[-1] not in trusted:
        last = path[-1]
        if x509.is_issued_by(last, last):
            return UNKNOWN_ROOT if path[1:] else SELF_SIGNED
        candidates = (one for one in (*trusted, *sent[:MAX_CHAIN_LENGTH]) if one not in path)
        issuer = next((one for one in candidates if x509.is_issued_by(last, one)), None)
        if issuer is None:
            return UNKNOWN_ISSUER
        path.append(issuer)
    has_expired = any(x509.parse_certificate(one).ends < now for one in path)
    return _check_extensions(path) or (EXPIRED if has_expired else "")


def _check_extensions(path: Sequence[str]) -> str:
    """Return the first fault of a certificate that may not be used at its place in a path."""
    for depth, permissions in enumerate(map(x509.read_permissions, path)):
        may_sign = permissions.is_root if depth == len(path) - 1 else permissions.is_issuer
        if depth and not may_sign:
            return NOT_A_CA
        if not permissions.allows_servers or not (depth or permissions.allows_handshakes):
            return OTHER_PURPOSE
        if permissions.path_length is not None and depth - 1 > permissions.path_length:
            return LONG_PATH
    return ""


def read_leaf(chain: str) -> x509.Certificate:
    """Return the server's own certificate, which is the first of its PEM chain."""
    return x509.parse_certificate(x509.split_certificates(chain)[0])


def shake_hands(request: HttpRequest, chain: str, now: datetime) -> HttpResponse | None:
    """Return what a client gets instead of a response, or None if the handshake succeeds.

    `chain` has the server's certificates in PEM, and is empty if it rejects the requested name.
    """
    if not chain:
        return HttpResponse(0, tls=True, tls_faults=(UNRECOGNIZED_NAME,))
    if request.authorities is None:
        return None
    has_name = find_matching_name(list_names(read_leaf(chain)), request.host)
    faults = (check_chain(chain, request.authorities, now), "" if has_name else OTHER_HOST)
    if not any(faults):
        return None
    return HttpResponse(0, tls=True, certificate=chain, tls_faults=tuple(filter(None, faults)))


def build_record(request: HttpRequest, failure: HttpResponse) -> Obj:
    """Return what the pictures and endings need to know about a failed handshake."""
    record = Obj(host=request.host, faults=failure.tls_faults, has_ca=bool(request.authorities))
    if not failure.certificate:
        return record
    leaf = read_leaf(failure.certificate)
    chain = map(x509.parse_certificate, x509.split_certificates(failure.certificate))
    ends = f"{min(one.ends for one in chain):%Y-%m-%d}"
    return Obj(record, names=list_names(leaf), issuer=leaf.issuer, ends=ends)


def format_curl_error(failure: HttpResponse, host: str) -> str:
    """Return curl's message for a failed handshake. It reports only the first fault."""
    fault = failure.tls_faults[0]
    if fault == UNRECOGNIZED_NAME:
        return "(35) TLS connect error: error:0A000458:SSL routines::tlsv1 unrecognized name"
    if fault != OTHER_HOST:
        return f"(60) SSL certificate problem: {VERIFY_ERRORS[fault][0]}"
    leaf = read_leaf(failure.certificate)
    if leaf.names:
        kind = f"ipv{6 if ':' in host else 4} address" if is_address(host) else "hostname"
        return f"(60) SSL: no alternative certificate subject name matches target {kind} '{host}'"
    for name in list_names(leaf):
        return (
            f"(60) SSL: certificate subject name '{name}' does not match target hostname '{host}'"
        )
    return "(60) SSL: unable to obtain common name from peer certificate"
