"""The `openssl` commands that create and inspect keys, requests and certificates.

Keys are derived from the cluster's seed and always have 2,048 bits, so they protect nothing outside
the simulation.

Upstream: OpenSSL 3. Only `genrsa`, `req`, `x509` and `rand` are simulated, without
passphrases or numeric fields such as the modulus. The extensions are `subjectAltName`,
`basicConstraints` and, except in a request, `extendedKeyUsage`.
"""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.command_line import Options, Syntax
from kubelab.api.credentials import signing, x509
from kubelab.network.addresses import is_address
from kubelab.node.programs.shell.commands.textcommands import resolve_path
from kubelab.sim.kernel import to_datetime
from kubelab.sim.rng import Rng

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

FIELDS = ("-subject", "-issuer", "-startdate", "-enddate", "-dates", "-text")
OPENSSL = Syntax("out=", ignored="extensions= config= passout= modulus", style="go")
OPTIONS = {
    "genrsa": OPENSSL,
    "rand": OPENSSL.extend("hex base64"),
    "req": OPENSSL.extend(
        "new newkey= x509 in= key= keyout= subj= days= addext= subject text noout",
        harmless="nodes noenc sha256 batch",
    ),
    "x509": replace(OPENSSL, ignored="config= passout= modulus").extend(
        "req in= CA= CAkey= signkey|key= days= checkend= noout ext= extfile= copy_extensions= "
        + " ".join(("extensions=", *(field[1:] for field in FIELDS))),
        harmless="CAcreateserial set_serial= sha256",
    ),
}
# Dates are encoded with two-digit years, which end in 2049.
LAST_YEAR = 2049
MAX_RANDOM_BYTES = 4096
USAGES = {"serverAuth": "server auth", "clientAuth": "client auth"}


class Surroundings(NamedTuple):
    """What openssl uses of a shell or of a pack's script. An empty path reads the input."""

    now: datetime
    chance: Rng
    read_file: Callable[[str], str | None]
    write_file: Callable[[str, str], object]
    write: Callable[[str], object]
    error: Callable[[str], None]


class Extensions(NamedTuple):
    """The extensions of `-addext` or `-extfile`. `usages` are named as in Kubernetes."""

    names: tuple[str, ...] = ()
    usages: tuple[str, ...] = ()
    is_authority: bool | None = None


def _format_name(rows: tuple[tuple[str, str], ...]) -> str:
    return ", ".join(f"{kind} = {value}" for kind, value in rows)


def openssl(script: Script, args: list[str]) -> int:
    """Run `openssl` in a shell."""
    surroundings = Surroundings(
        to_datetime(script.process.now),
        script.process.runtime.chance,
        lambda path: script.files.read(resolve_path(script, path)) if path else script.take_some(),
        lambda path, text: script.files.write(resolve_path(script, path), text),
        script.write,
        script.error,
    )
    return run_openssl(surroundings, args)


def run_openssl(shell: Surroundings, args: list[str]) -> int:
    """Run `openssl genrsa|req|x509|rand …`. Raises ValueError or NotSimulated."""
    name, rest = Syntax().require_subcommand(args, SUBCOMMANDS)
    options = OPTIONS[name].parse(rest)
    OPTIONS[name].report_ignored(options, "openssl", shell.error)
    return SUBCOMMANDS[name](shell, options)


def _read_input(shell: Surroundings, options: Options, option: str) -> str:
    """Return the file that an option names. Without `-in`, return stdin. Raises ValueError."""
    path = options.get(option)
    if not path and option != "in":
        raise ValueError(f"the option -{option} is required")
    text = shell.read_file(path)
    if text is None:
        raise ValueError(f'Can\'t open "{path}" for reading, No such file or directory')
    return text


def _write_output(shell: Surroundings, path: str, text: str) -> int:
    if path in ("", "-", "/dev/stdout"):
        shell.write(text)
    else:
        shell.write_file(path, text)
    return 0


def _get_validity(shell: Surroundings, options: Options) -> tuple[datetime, datetime]:
    """Return the start and the end of a certificate that is valid for `-days`."""
    days, now = options.get("days", "30"), shell.now
    # `x509 -req` accepts -1, which makes a certificate that has already expired.
    if not (days.isdecimal() or (days == "-1" and "req" in options)):
        raise ValueError(f'Can\'t parse "{days}" as a number')
    last = datetime(LAST_YEAR, 12, 31, tzinfo=now.tzinfo)
    return now, now + timedelta(days=min(int(days), (last - now).days))


def _parse_extensions(
    shell: Surroundings, lines: list[str], *, section: str = "", is_request: bool = False
) -> Extensions:
    """Parse the lines of `-addext` or `-extfile`. Raises ValueError.

    Names count in every section. The other extensions count only in `section`, if it is given.
    """
    names: list[str] = []
    usages: list[str] = []
    is_authority, current = None, ""
    for line in (one.partition("#")[0].strip() for one in lines):
        key, _, value = (part.strip() for part in line.partition("="))
        words = [one for one in re.sub(r"\s", "", value).split(",") if one != "critical"]
        entries = []
        if line.startswith("["):
            current = line.strip("[ \t]")
        elif key in ("basicConstraints", "extendedKeyUsage") and section not in ("", current):
            continue
        elif key == "basicConstraints":
            is_authority = is_authority or "CA:TRUE" in map(str.upper, words)
            if any(one.startswith("pathlen") for one in words):
                shell.error("kubelab: openssl ignores pathlen here")
        elif key == "extendedKeyUsage" and not is_request and USAGES.keys() & words:
            usages += [USAGES[one] for one in words if one in USAGES]
        elif key == "subjectAltName":
            # `@alt_names` refers to a section, whose lines follow.
            entries = [one.strip() for one in value.split(",") if not one.strip().startswith("@")]
        elif re.fullmatch(r"(DNS|IP)\.\d+", key):
            entries = [f"{key.partition('.')[0]}:{value}"]
        elif line:
            shell.error(f"kubelab: openssl ignores the extension {key} here")
        names += [_parse_alt_name(shell, one) for one in entries if one != "critical"]
    return Extensions(tuple(filter(None, names)), tuple(usages), is_authority)


def _parse_alt_name(shell: Surroundings, entry: str) -> str:
    kind, _, name = (part.strip() for part in entry.partition(":"))
    if kind in ("email", "URI"):
        shell.error(f"kubelab: openssl ignores the alternative name {entry} here")
        return ""
    if kind not in ("DNS", "IP") or not name or (kind == "IP") != is_address(name):
        raise ValueError(
            f"Error checking extensions: expected DNS:NAME or IP:ADDRESS, got {entry!r}"
        )
    return name


def _draw_seed(shell: Surroundings) -> str:
    return f"openssl/{shell.chance.random_uint64()}"


def _generate_key(shell: Surroundings, bits: str) -> signing.RSAKey:
    if bits != "2048":
        shell.error(f"kubelab: keys are always RSA with 2048 bits here, not {bits}")
    return signing.derive_key(_draw_seed(shell))


def generate_rsa_key(shell: Surroundings, options: Options) -> int:
    """Run `openssl genrsa [-out FILE] [BITS]`."""
    key = _generate_key(
        shell, next((word for word in options.operands if word.isdecimal()), "2048")
    )
    return _write_output(shell, options.get("out"), x509.encode_private_key(key))


def generate_random_bytes(shell: Surroundings, options: Options) -> int:
    """Run `openssl rand -hex|-base64 COUNT`."""
    count = next((int(word) for word in options.operands if word.isdecimal()), 0)
    if not 0 < count <= MAX_RANDOM_BYTES or not options.has("hex", "base64"):
        shell.error(
            f"kubelab: openssl rand needs -hex or -base64, and 1 to {MAX_RANDOM_BYTES} bytes"
        )
        return 1
    data = hashlib.shake_256(_draw_seed(shell).encode()).digest(count)
    text = data.hex() if "hex" in options else base64.b64encode(data).decode()
    return _write_output(shell, options.get("out"), f"{text}\n")


def run_req(shell: Surroundings, options: Options) -> int:
    """Run `openssl req`, which creates a request or a self-signed certificate, or shows one."""
    if not options.has("new", "newkey", "x509"):
        text = _read_input(shell, options, "in")
        subject = _format_name(x509.read_request(text).subject)
        shell.write(f"subject={subject}\n" * ("subject" in options))
        shell.write(
            f"Certificate Request:\n    Data:\n        Subject: {subject}\n" * ("text" in options)
        )
        shell.write("" if "noout" in options else text)
        return 0
    if "subj" not in options:
        shell.error("kubelab: openssl cannot prompt here, so add an option such as -subj /CN=NAME")
        return 1
    pairs = (part.partition("=") for part in options.get("subj").strip("/").split("/"))
    name = tuple((kind, value) for kind, _, value in pairs if kind in x509.ATTRIBUTES.values())
    if not name:
        raise ValueError("subject name is expected to be in the format /type0=value0/type1=value1")
    names, usages, is_authority = _parse_extensions(
        shell, options.get_all("addext"), is_request="x509" not in options
    )
    if "key" in options:
        key = x509.read_private_key(_read_input(shell, options, "key"))
    else:
        key = _generate_key(shell, options.get("newkey", "2048").removeprefix("rsa:"))
        path = options.get("keyout", "privkey.pem")
        _write_output(shell, path, x509.encode_private_key(key))
    if "x509" in options:
        issuer, validity = dict(name).get("CN", ""), _get_validity(shell, options)
        server, client = "server auth" in usages, "client auth" in usages
        # OpenSSL's default configuration makes it a CA.
        fields = x509.Certificate(
            name, issuer, *validity, names, server, client, is_authority is not False
        )
        text = x509.encode_certificate(fields, key, key, name)
    else:
        text = x509.create_request(name, key, names, is_authority=bool(is_authority))
    return _write_output(shell, options.get("out"), text)


def _sign_request(shell: Surroundings, options: Options) -> int:
    """Run `openssl x509 -req -in REQUEST` with `-CA FILE -CAkey FILE` or `-signkey FILE`."""
    request = x509.read_request(_read_input(shell, options, "in"))
    if "signkey" in options:
        key, issuer = (
            x509.read_private_key(_read_input(shell, options, "signkey")),
            request.subject,
        )
    else:
        authority = _read_input(shell, options, "CA")
        key = x509.read_private_key(_read_input(shell, options, "CAkey"))
        issuer = x509.parse_certificate(authority).subject
        if x509.read_public_key(authority) != signing.encode_public_key(key):
            raise ValueError("CA certificate and CA private key do not match")
    begins, ends = _get_validity(shell, options)
    name = dict(issuer).get("CN", "")
    # As in OpenSSL, the request's own extensions are dropped by default.
    if options.get("copy_extensions", "none") == "none":
        request = request._replace(alt_names=(), is_authority=False)
    lines = _read_input(shell, options, "extfile").splitlines() if "extfile" in options else []
    names, usages, is_authority = _parse_extensions(shell, lines, section=options.get("extensions"))
    is_authority = request.is_authority if is_authority is None else is_authority
    request = request._replace(alt_names=x509.split_alt_names(names) or request.alt_names)
    # OpenSSL 3.0 writes a self-signed certificate without extensions as version 1, a valid root.
    is_authority = is_authority or ("signkey" in options and not (lines or request.alt_names))
    text = x509.issue_certificate(
        request,
        begins,
        ends,
        # The key usage also tells this certificate from those of 0.14 (`x509.read_permissions`).
        usages if is_authority else (*usages, "digital signature", "key encipherment"),
        key,
        issuer=name,
        issuer_name=issuer,
        is_authority=is_authority,
    )
    shell.error(f"Certificate request self-signature ok\nsubject={_format_name(request.subject)}")
    return _write_output(shell, options.get("out"), text)


def run_x509(shell: Surroundings, options: Options) -> int:
    """Run `openssl x509`, which signs a request with `-req` and otherwise shows a certificate.

    The options for showing one are `-noout`, `-text`, `-subject`, `-issuer`, `-dates`,
    `-startdate`, `-enddate`, `-ext subjectAltName` and `-checkend SECONDS`.
    """
    if "req" in options:
        return _sign_request(shell, options)
    path = options.get("in")
    text = shell.read_file(path)
    if text is None:
        shell.error(f"Could not open file or uri for loading certificate from {path}")
        return 1
    try:
        certificate = x509.parse_certificate(text)
    except ValueError:
        shell.error(f"Could not find certificate from {path or '<stdin>'}")
        return 1
    if "checkend" in options:
        deadline = shell.now + timedelta(0, int(options.get("checkend")))
        shell.write(
            "Certificate will expire\n"
            if certificate.ends < deadline
            else "Certificate will not expire\n"
        )
        return int(certificate.ends < deadline)
    if "text" in options:
        shell.error("kubelab: openssl -text omits the serial number, the key and the signature")
    options.get_choice("ext", ("subjectAltName",))
    for name, _ in options.sequence:
        shell.write(_format_field(certificate, x509.read_issuer(text), f"-{name}"))
    if "noout" not in options:
        _write_output(shell, options.get("out"), text)
    return 0


def _format_field(held: x509.Certificate, issuer: tuple[tuple[str, str], ...], what: str) -> str:
    """Format the part of a certificate that an option selects."""
    if what == "-subject":
        return f"subject={_format_name(held.subject)}\n"
    if what == "-issuer":
        return f"issuer={_format_name(issuer)}\n"
    if what == "-ext" and held.names:
        return f"X509v3 Subject Alternative Name: \n    {', '.join(_label_names(held))}\n"
    begins, ends = (
        f"notBefore={x509.format_date(held.begins)}\n",
        f"notAfter={x509.format_date(held.ends)}\n",
    )
    if what in ("-startdate", "-enddate", "-dates"):
        return {"-startdate": begins, "-enddate": ends}.get(what, begins + ends)
    return _format_text(held, issuer) if what == "-text" else ""


def _label_names(certificate: x509.Certificate) -> list[str]:
    return [
        f"IP Address:{name.upper()}" if is_address(name) else f"DNS:{name}"
        for name in certificate.names
    ]


def _format_text(certificate: x509.Certificate, issuer: tuple[tuple[str, str], ...]) -> str:
    usage = "Digital Signature, Key Encipherment" + ", Certificate Sign" * certificate.authority
    purposes = ["TLS Web Server Authentication"] * certificate.server
    purposes += ["TLS Web Client Authentication"] * certificate.client
    names = _label_names(certificate)
    lines = [
        "Certificate:",
        "    Data:",
        "        Version: 3 (0x2)",
        "        Signature Algorithm: sha256WithRSAEncryption",
        f"        Issuer: {_format_name(issuer)}",
        "        Validity",
        f"            Not Before: {x509.format_date(certificate.begins)}",
        f"            Not After : {x509.format_date(certificate.ends)}",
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


SUBCOMMANDS: dict[str, Callable[[Surroundings, Options], int]] = {
    "genrsa": generate_rsa_key,
    "req": run_req,
    "x509": run_x509,
    "rand": generate_random_bytes,
}
