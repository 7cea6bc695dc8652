"""What curl and wget print about a TLS handshake, and how they read a file of CA certificates.

Upstream: curl 8.14 with OpenSSL, and GNU Wget with GnuTLS, as Debian builds it.
"""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING

from kubelab.api.credentials import x509
from kubelab.network import tls
from kubelab.network.payloads import Exchange, HttpResponse
from kubelab.node.programs.shell.commands.textcommands import resolve_path
from kubelab.sim.kernel import to_datetime

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

CURL_ADVICE = (
    "More details here: https://curl.se/docs/sslcerts.html\n\n"
    "curl failed to verify the legitimacy of the server and therefore could not\n"
    "establish a secure connection to it. To learn more about this situation and\n"
    "how to fix it, please visit the webpage mentioned above."
)
WGET_NETWORK_FAILURE, WGET_VERIFICATION_FAILURE = 4, 5


def read_authorities(script: Script, path: str) -> str:
    """Return the text of a file, or an empty string if it has no certificates."""
    text = str(script.files.read(resolve_path(script, path)) or "")
    return text if x509.split_certificates(text) or x509.CLUSTER_CA_PLACEHOLDER in text else ""


def _get_response(exchange: Exchange) -> HttpResponse:
    return exchange.payload if isinstance(exchange.payload, HttpResponse) else HttpResponse()


def report_unchecked(script: Script, exchange: Exchange) -> None:
    """Say what kubelab has left out of a verification that has succeeded."""
    response, now = _get_response(exchange), to_datetime(script.process.now)
    if exchange.error or not response.tls or not exchange.hops:
        return
    if not response.certificate:
        script.error("kubelab: this server's certificate is not simulated, so it was not verified")
    elif tls.read_leaf(response.certificate).begins > now:
        script.error(
            "kubelab: the certificate's start date is ignored, because the simulated date is only "
            f"{now:%Y-%m-%d}"
        )


def _format_name(rows: tuple[tuple[str, str], ...]) -> str:
    return "; ".join(map("=".join, rows))


def describe_handshake(
    exchange: Exchange, host: str, now: datetime, *, verifies: bool
) -> list[str]:
    """Return the lines of `curl -v`, which shows no certificate whose chain it has rejected."""
    response = _get_response(exchange)
    ending = [f"* {exchange.error.partition(') ')[2]}"] if response.tls_faults else []
    if not response.certificate or response.tls_faults not in ((), (tls.OTHER_HOST,)):
        return ending
    leaf = tls.read_leaf(response.certificate)
    lines = [
        "* Server certificate:",
        f"*  subject: {_format_name(leaf.subject)}",
        f"*  start date: {x509.format_date(leaf.begins)}",
        f"*  expire date: {x509.format_date(leaf.ends)}",
    ]
    if ending:
        return (
            lines
            + [f"*  subjectAltName does not match hostname {host}"] * bool(leaf.names)
            + ending
        )
    name = tls.find_matching_name(tls.list_names(leaf), host)
    if verifies and leaf.names:
        lines.append(f'*  subjectAltName: host "{host}" matched cert\'s "{name}"')
    elif verifies:
        lines.append(f"*  common name: {name} (matched)")
    issuer = x509.read_issuer(x509.split_certificates(response.certificate)[0])
    lines.append(f"*  issuer: {_format_name(issuer)}")
    if verifies:
        return [*lines, "*  SSL certificate verify ok."]
    text, number = tls.VERIFY_ERRORS[tls.check_chain(response.certificate, "", now)]
    return [*lines, f"*  SSL certificate verify result: {text} ({number}), continuing anyway."]


def describe_wget_failure(exchange: Exchange, host: str) -> tuple[list[str], int] | None:
    """Return the lines and the exit code of GNU Wget for a failed handshake, if there was one."""
    faults = _get_response(exchange).tls_faults
    if not faults:
        return None
    if tls.UNRECOGNIZED_NAME in faults:
        lines = [
            "GnuTLS: A TLS fatal alert has been received.",
            "GnuTLS: received alert [112]: The server name sent was not recognized",
            "Unable to establish SSL connection.",
        ]
        return lines, WGET_NETWORK_FAILURE
    start, lines = f"ERROR: The certificate of '{host}'", []
    if tls.EXPIRED in faults:
        lines = [f"{start} is not trusted.", f"{start} has expired.", "The certificate has expired"]
    elif tls.NOT_A_CA in faults:
        lines = [
            f"{start} is not trusted.",
            f"ERROR: The certificate signer of '{host}' was not a CA.",
        ]
    elif faults[0] in (tls.OTHER_PURPOSE, tls.LONG_PATH):
        lines = [f"{start} is not trusted."]
    elif faults[0] != tls.OTHER_HOST:
        lines = [f"{start} is not trusted.", f"{start} doesn't have a known issuer."]
    if tls.OTHER_HOST in faults:
        lines.append(f"The certificate's owner does not match hostname '{host}'")
    return lines, WGET_VERIFICATION_FAILURE
