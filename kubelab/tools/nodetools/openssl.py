"""The `openssl` commands that create and inspect keys, requests and certificates.

Keys are derived from the cluster's seed and always have 2,048 bits, so they protect nothing outside
the simulation.

Upstream: OpenSSL 3. Only `genrsa`, `req`, `x509` and `rand` are simulated, without extensions,
passphrases or numeric fields such as the modulus.
"""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable
from datetime import datetime, timedelta
from ipaddress import ip_address
from typing import Any

from kubelab.api.command_line import Options, Syntax
from kubelab.api.credentials import signing, x509
from kubelab.node.programs.shell.commands.textcommands import resolve_path
from kubelab.sim.kernel import to_datetime

FIELDS = ("-subject", "-issuer", "-startdate", "-enddate", "-dates", "-text")
OPENSSL = Syntax(
    "out=", ignored="addext= extfile= extensions= config= passout= modulus", style="go"
)
OPTIONS = {
    "genrsa": OPENSSL,
    "rand": OPENSSL.extend("hex base64"),
    "req": OPENSSL.extend(
        "new newkey= x509 in= key= keyout= subj= days= subject text noout",
        harmless="nodes noenc sha256 batch",
    ),
    "x509": OPENSSL.extend(
        "req in= CA= CAkey= signkey|key= days= checkend= noout "
        + " ".join(field[1:] for field in FIELDS),
        harmless="CAcreateserial set_serial= sha256",
        refused={"ext=": "Use -text."},
    ),
}
# Dates are encoded with two-digit years, which end in 2049.
LAST_YEAR = 2049
MAX_RANDOM_BYTES = 4096


def _format_date(moment: datetime) -> str:
    return f"{moment:%b} {moment.day:2} {moment:%H:%M:%S %Y} GMT"


def _format_name(rows: tuple[tuple[str, str], ...]) -> str:
    return ", ".join(f"{kind} = {value}" for kind, value in rows)


def openssl(script: Any, args: list[str]) -> int:
    """Run `openssl genrsa|req|x509|rand …`."""
    name, rest = Syntax().require_subcommand(args, SUBCOMMANDS)
    options = OPTIONS[name].parse(rest)
    OPENSSL.report_ignored(options, "openssl", script.error)
    return SUBCOMMANDS[name](script, options)


def _read_input(script: Any, options: Options, option: str) -> str:
    """Return the file that an option names. Without `-in`, return stdin. Raises ValueError."""
    path = options.get(option)
    if not path and option != "in":
        raise ValueError(f"the option -{option} is required")
    text: str | None = script.files.read(resolve_path(script, path)) if path else script.take_some()
    if text is None:
        raise ValueError(f'Can\'t open "{path}" for reading, No such file or directory')
    return text


def _write_output(script: Any, path: str, text: str) -> int:
    if path in ("", "-", "/dev/stdout"):
        script.write(text)
    else:
        script.files.write(resolve_path(script, path), text)
    return 0


def _get_validity(script: Any, options: Options) -> tuple[datetime, datetime]:
    """Return the start and the end of a certificate that is valid for `-days`."""
    days, now = options.get("days", "30"), to_datetime(script.process.now)
    if not days.isdecimal():
        raise ValueError(f'Can\'t parse "{days}" as a number')
    last = datetime(LAST_YEAR, 12, 31, tzinfo=now.tzinfo)
    return now, now + timedelta(days=min(int(days), (last - now).days))


def _draw_seed(script: Any) -> str:
    return f"openssl/{script.process.runtime.chance.random_uint64()}"


def _generate_key(script: Any, bits: str) -> signing.RSAKey:
    if bits != "2048":
        script.error(f"kubelab: keys are always RSA with 2048 bits here, not {bits}")
    return signing.derive_key(_draw_seed(script))


def generate_rsa_key(script: Any, options: Options) -> int:
    """Run `openssl genrsa [-out FILE] [BITS]`."""
    key = _generate_key(
        script, next((word for word in options.operands if word.isdecimal()), "2048")
    )
    return _write_output(script, options.get("out"), x509.encode_private_key(key))


def generate_random_bytes(script: Any, options: Options) -> int:
    """Run `openssl rand -hex|-base64 COUNT`."""
    count = next((int(word) for word in options.operands if word.isdecimal()), 0)
    if not 0 < count <= MAX_RANDOM_BYTES or not options.has("hex", "base64"):
        script.error(
            f"kubelab: openssl rand needs -hex or -base64, and 1 to {MAX_RANDOM_BYTES} bytes"
        )
        return 1
    data = hashlib.shake_256(_draw_seed(script).encode()).digest(count)
    text = data.hex() if "hex" in options else base64.b64encode(data).decode()
    return _write_output(script, options.get("out"), f"{text}\n")


def run_req(script: Any, options: Options) -> int:
    """Run `openssl req`, which creates a request or a self-signed certificate, or shows one."""
    if not options.has("new", "newkey", "x509"):
        text = _read_input(script, options, "in")
        subject = _format_name(x509.read_request(text).subject)
        script.write(f"subject={subject}\n" * ("subject" in options))
        script.write(
            f"Certificate Request:\n    Data:\n        Subject: {subject}\n" * ("text" in options)
        )
        script.write("" if "noout" in options else text)
        return 0
    if "subj" not in options:
        script.error("kubelab: openssl cannot prompt here, so add an option such as -subj /CN=NAME")
        return 1
    pairs = (part.partition("=") for part in options.get("subj").strip("/").split("/"))
    name = tuple((kind, value) for kind, _, value in pairs if kind in x509.ATTRIBUTES.values())
    if not name:
        raise ValueError("subject name is expected to be in the format /type0=value0/type1=value1")
    if "key" in options:
        key = x509.read_private_key(_read_input(script, options, "key"))
    else:
        key = _generate_key(script, options.get("newkey", "2048").removeprefix("rsa:"))
        path = options.get("keyout", "privkey.pem")
        _write_output(script, path, x509.encode_private_key(key))
    if "x509" in options:
        issuer, validity = dict(name).get("CN", ""), _get_validity(script, options)
        text = x509.encode_certificate(
            x509.Certificate(name, issuer, *validity, authority=True), key, key
        )
    else:
        text = x509.create_request(name, key)
    return _write_output(script, options.get("out"), text)


def _sign_request(script: Any, options: Options) -> int:
    """Run `openssl x509 -req -in REQUEST` with `-CA FILE -CAkey FILE` or `-signkey FILE`."""
    request = x509.read_request(_read_input(script, options, "in"))
    if "signkey" in options:
        key, issuer = (
            x509.read_private_key(_read_input(script, options, "signkey")),
            request.subject,
        )
    else:
        authority = _read_input(script, options, "CA")
        key = x509.read_private_key(_read_input(script, options, "CAkey"))
        issuer = x509.parse_certificate(authority).subject
        if x509.read_public_key(authority) != signing.encode_public_key(key):
            raise ValueError("CA certificate and CA private key do not match")
    begins, ends = _get_validity(script, options)
    name = dict(issuer).get("CN", "")
    text = x509.issue_certificate(request, begins, ends, (), key, issuer=name)
    script.error(f"Certificate request self-signature ok\nsubject={_format_name(request.subject)}")
    return _write_output(script, options.get("out"), text)


def run_x509(script: Any, options: Options) -> int:
    """Run `openssl x509`, which signs a request with `-req` and otherwise shows a certificate.

    The options for showing one are `-noout`, `-text`, `-subject`, `-issuer`, `-dates`,
    `-startdate`, `-enddate` and `-checkend SECONDS`.
    """
    if "req" in options:
        return _sign_request(script, options)
    path = options.get("in")
    text = script.files.text(resolve_path(script, path)) if path else script.take_all()
    if text is None:
        script.error(f"Could not open file or uri for loading certificate from {path}")
        return 1
    try:
        certificate = x509.parse_certificate(text)
    except ValueError:
        script.error(f"Could not find certificate from {path or '<stdin>'}")
        return 1
    if "checkend" in options:
        deadline = to_datetime(script.process.now) + timedelta(0, int(options.get("checkend")))
        script.write(
            "Certificate will expire\n"
            if certificate.ends < deadline
            else "Certificate will not expire\n"
        )
        return int(certificate.ends < deadline)
    if "text" in options:
        script.error("kubelab: openssl -text omits the serial number, the key and the signature")
    for name, _ in options.sequence:
        script.write(format_field(certificate, f"-{name}"))
    if "noout" not in options:
        _write_output(script, options.get("out"), text)
    return 0


def format_field(held: x509.Certificate, what: str) -> str:
    """Format the part of a certificate that an option selects."""
    if what == "-subject":
        return f"subject={_format_name(held.subject)}\n"
    if what == "-issuer":
        return f"issuer=CN = {held.issuer}\n"
    begins, ends = (
        f"notBefore={_format_date(held.begins)}\n",
        f"notAfter={_format_date(held.ends)}\n",
    )
    if what in ("-startdate", "-enddate", "-dates"):
        return {"-startdate": begins, "-enddate": ends}.get(what, begins + ends)
    return _format_text(held) if what == "-text" else ""


def _format_text(certificate: x509.Certificate) -> str:
    usage = "Digital Signature, Key Encipherment" + ", Certificate Sign" * certificate.authority
    purposes = ["TLS Web Server Authentication"] * certificate.server
    purposes += ["TLS Web Client Authentication"] * certificate.client
    names = []
    for name in certificate.names:
        try:
            names.append(f"IP Address:{str(ip_address(name)).upper()}")
        except ValueError:
            names.append(f"DNS:{name}")
    lines = [
        "Certificate:",
        "    Data:",
        "        Version: 3 (0x2)",
        "        Signature Algorithm: sha256WithRSAEncryption",
        f"        Issuer: CN = {certificate.issuer}",
        "        Validity",
        f"            Not Before: {_format_date(certificate.begins)}",
        f"            Not After : {_format_date(certificate.ends)}",
        f"        Subject: {_format_name(certificate.subject)}",
        "        X509v3 extensions:",
        "            X509v3 Key Usage: critical",
        f"                {usage}",
        "            X509v3 Basic Constraints: critical",
        f"                CA:{'TRUE' if certificate.authority else 'FALSE'}",
    ]
    for title, rows in (("Extended Key Usage", purposes), ("Subject Alternative Name", names)):
        if rows:
            lines += [f"            X509v3 {title}: ", f"                {', '.join(rows)}"]
    return "\n".join(lines) + "\n"


SUBCOMMANDS: dict[str, Callable[[Any, Options], int]] = {
    "genrsa": generate_rsa_key,
    "req": run_req,
    "x509": run_x509,
    "rand": generate_random_bytes,
}
