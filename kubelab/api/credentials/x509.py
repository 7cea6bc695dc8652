"""Create, parse and verify X.509 certificates, using keys derived from a cluster's seed.

Upstream: client-go/util/cert, with the error messages of Go's crypto/x509. Only the fields that
kubeadm sets can be written. `network/tls.py` follows longer chains.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import ipaddress
import math
import re
from contextlib import suppress
from datetime import datetime
from functools import lru_cache
from typing import NamedTuple

from kubelab.api.credentials import signing

# Object identifiers, in DER.
SHA256_RSA = bytes.fromhex("300d06092a864886f70d01010b0500")
USAGE, CONSTRAINTS, SUBJECT_ALT_NAME = "0603551d0f", "0603551d13", "0603551d11"
EXTENDED_KEY_USAGE, SUBJECT_KEY_ID, AUTHORITY_KEY_ID = "0603551d25", "0603551d0e", "0603551d23"
EXTENSION_REQUEST = "06092a864886f70d01090e"
# The attributes of a distinguished name, by the value of their object identifier.
ATTRIBUTES = {
    "550403": "CN",
    "550406": "C",
    "550407": "L",
    "550408": "ST",
    "55040a": "O",
    "55040b": "OU",
}
# The tags of subject alternative names.
EMAIL, DNS, URI, IP = 0x81, 0x82, 0x86, 0x87
# The key usage extension in DER, by whether it allows digital signatures and key encipherment.
KEY_USAGES = {
    (True, True): b"\x05\xa0",
    (True, False): b"\x07\x80",
    (False, True): b"\x05\x20",
    (False, False): b"",
}
# Bits of the key usage. A handshake needs digitalSignature, keyEncipherment or keyAgreement.
HANDSHAKE_USAGES, CERTIFICATE_SIGN = 0xA8, 0x04
BOOLEAN, INTEGER = 0x01, 0x02
# The prefix of a client's error when it rejects the server's certificate.
UNTRUSTED = "tls: failed to verify certificate: "
UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority"
MAX_RSA_BITS = 16384
# What pods get as `ca.crt`. It stands for the cluster's CA, whose certificate takes time to create.
CLUSTER_CA_PLACEHOLDER = "-----BEGIN CERTIFICATE-----\nkubelab\n-----END CERTIFICATE-----\n"
SERVER, CLIENT = "06082b06010505070301", "06082b06010505070302"


class Certificate(NamedTuple):
    """The contents of a certificate. `names` are DNS and IP SANs, and `authority` marks a CA."""

    subject: tuple[tuple[str, str], ...]
    issuer: str
    begins: datetime
    ends: datetime
    names: tuple[str, ...] = ()
    server: bool = False
    client: bool = False
    authority: bool = False


class Permissions(NamedTuple):
    """What the extensions of a certificate allow."""

    # Whether its extended key usage includes TLS servers, and its key usage includes handshakes.
    allows_servers: bool
    allows_handshakes: bool
    # Whether it may sign certificates in the middle of a chain, and at the top of one.
    is_issuer: bool
    is_root: bool
    # How many CAs may lie between it and a server's certificate.
    path_length: int | None


class CertificateRequest(NamedTuple):
    """A certificate signing request (PKCS #10) with any type of key.

    `alt_names` are the subject alternative names as DER tags and values. The other fields of
    type `bytes` hold DER, except for the signature.
    """

    subject: tuple[tuple[str, str], ...]
    alt_names: tuple[tuple[int, bytes], ...]
    raw_subject: bytes
    public_key: bytes
    signed_part: bytes
    algorithm: bytes
    signature: bytes
    is_authority: bool = False


def _encode_sequence(*parts: bytes) -> bytes:
    return signing.encode_der(0x30, b"".join(parts))


def _encode_name(rows: tuple[tuple[str, str], ...]) -> bytes:
    elements = []
    for kind, value in rows:
        oid = bytes.fromhex("0603" + next(key for key in ATTRIBUTES if ATTRIBUTES[key] == kind))
        is_printable = kind in ("CN", "C") and re.fullmatch(r"[A-Za-z0-9 '()+,./:=?-]*", value)
        text = signing.encode_der(0x13 if is_printable else 0x0C, value.encode())
        elements.append(signing.encode_der(0x31, _encode_sequence(oid, text)))
    return _encode_sequence(*elements)


def _encode_time(moment: datetime) -> bytes:
    return signing.encode_der(0x17, moment.strftime("%y%m%d%H%M%SZ").encode())


def _encode_extension(oid: str, value: bytes, *, critical: bool = False) -> bytes:
    flag = signing.encode_der(0x01, b"\xff") if critical else b""
    return _encode_sequence(bytes.fromhex(oid), flag, signing.encode_der(0x04, value))


def _encode_alt_name(name: str) -> bytes:
    try:
        return signing.encode_der(0x87, ipaddress.ip_address(name).packed)
    except ValueError:
        return signing.encode_der(0x82, name.encode())


def _encode_extensions(
    certificate: Certificate, key_usage: bytes, names: bytes, own: bytes, theirs: bytes
) -> bytes:
    rows = (
        [_encode_extension(USAGE, signing.encode_der(0x03, key_usage), critical=True)]
        if key_usage
        else []
    )
    purposes = [SERVER] * certificate.server + [CLIENT] * certificate.client
    if purposes:
        rows.append(
            _encode_extension(EXTENDED_KEY_USAGE, _encode_sequence(*map(bytes.fromhex, purposes)))
        )
    is_authority = signing.encode_der(0x01, b"\xff") if certificate.authority else b""
    rows.append(_encode_extension(CONSTRAINTS, _encode_sequence(is_authority), critical=True))
    if certificate.authority:
        rows.append(
            _encode_extension(SUBJECT_KEY_ID, signing.encode_der(0x04, hashlib.sha1(own).digest()))
        )
    else:
        rows.append(
            _encode_extension(
                AUTHORITY_KEY_ID,
                _encode_sequence(signing.encode_der(0x80, hashlib.sha1(theirs).digest())),
            )
        )
    if names:
        rows.append(_encode_extension(SUBJECT_ALT_NAME, _encode_sequence(names)))
    return signing.encode_der(0xA3, _encode_sequence(*rows))


def encode_certificate(
    made: Certificate,
    own: signing.RSAKey,
    authority: signing.RSAKey,
    issuer_name: tuple[tuple[str, str], ...] = (),
) -> str:
    """Return a certificate in PEM for one of the cluster's own keys, signed by an authority.

    `issuer_name` is the authority's whole subject, if it has more than a common name.
    """
    key_usage = b"\x02\xa4" if made.authority else KEY_USAGES[True, True]
    names = b"".join(map(_encode_alt_name, made.names))
    return _sign_certificate(
        made,
        _encode_name(made.subject),
        signing.encode_public_key(own),
        key_usage,
        names,
        authority,
        issuer_name,
    )


def issue_certificate(
    csr: CertificateRequest,
    begins: datetime,
    ends: datetime,
    usages: tuple[str, ...],
    authority: signing.RSAKey,
    *,
    issuer: str = "kubernetes",
    issuer_name: tuple[tuple[str, str], ...] = (),
    secret: bytes | None = None,
    is_authority: bool = False,
) -> str:
    """Return the certificate in PEM that an authority issues for a request.

    With a `secret`, the serial number proves where the certificate came from (see `is_stamped`).
    """
    server, client = "server auth" in usages, "client auth" in usages
    certificate = Certificate(csr.subject, issuer, begins, ends, (), server, client, is_authority)
    key_usage = KEY_USAGES["digital signature" in usages, "key encipherment" in usages]
    names = b"".join(signing.encode_der(tag, value) for tag, value in csr.alt_names)
    return _sign_certificate(
        certificate,
        csr.raw_subject,
        csr.public_key,
        key_usage,
        names,
        authority,
        issuer_name,
        secret,
    )


def _sign_certificate(
    certificate: Certificate,
    subject: bytes,
    public: bytes,
    key_usage: bytes,
    names: bytes,
    authority: signing.RSAKey,
    issuer_name: tuple[tuple[str, str], ...],
    secret: bytes | None = None,
) -> str:
    validity = _encode_sequence(_encode_time(certificate.begins), _encode_time(certificate.ends))
    serial = int(hashlib.sha256(repr(certificate).encode() + public).hexdigest()[:15], 16)
    if secret is not None:
        serial = int.from_bytes(_compute_stamp(secret, validity + subject + public), "big")
    body = _encode_sequence(
        signing.encode_der(0xA0, signing.encode_integer(2)),
        signing.encode_integer(serial),
        SHA256_RSA,
        _encode_name(issuer_name or (("CN", certificate.issuer),)),
        validity,
        subject,
        public,
        _encode_extensions(
            certificate, key_usage, names, public, signing.encode_public_key(authority)
        ),
    )
    signature = signing.sign_bytes(authority, body)
    return encode_pem(
        "CERTIFICATE",
        _encode_sequence(body, SHA256_RSA, signing.encode_der(0x03, b"\0" + signature)),
    )


def _compute_stamp(secret: bytes, fields: bytes) -> bytes:
    return b"\x01" + hmac.digest(secret, fields, "sha256")[:16]


def is_stamped(secret: bytes, der: bytes) -> bool:
    """Check whether a certificate was issued with this secret. The signature is not checked.

    The CA's key is derived from the cluster's seed, so its signature alone proves nothing on a
    real socket. See `token_stamps.py`, which does the same for tokens.
    """
    try:
        body = _split_der(_split_der(_split_der(der)[0][1])[0][1])
        fields = b"".join(signing.encode_der(*part) for part in body[4:7])
        return hmac.compare_digest(body[1][1], _compute_stamp(secret, fields))
    except IndexError:
        return False


def split_alt_names(names: tuple[str, ...]) -> tuple[tuple[int, bytes], ...]:
    """Return DNS names and IP addresses in the form of `CertificateRequest.alt_names`."""
    return tuple(_split_der(b"".join(map(_encode_alt_name, names))))


def create_request(
    subject: tuple[tuple[str, str], ...],
    own: signing.RSAKey,
    names: tuple[str, ...] = (),
    *,
    is_authority: bool = False,
) -> str:
    """Create a certificate signing request in PEM, like the one that a kubelet sends."""
    attributes, rows = b"", []
    if names:
        value = _encode_sequence(*map(_encode_alt_name, names))
        rows.append(_encode_extension(SUBJECT_ALT_NAME, value))
    if is_authority:
        value = _encode_sequence(signing.encode_der(BOOLEAN, b"\xff"))
        rows.append(_encode_extension(CONSTRAINTS, value))
    if rows:
        attributes = _encode_sequence(
            bytes.fromhex(EXTENSION_REQUEST), signing.encode_der(0x31, _encode_sequence(*rows))
        )
    body = _encode_sequence(
        signing.encode_integer(0),
        _encode_name(subject),
        signing.encode_public_key(own),
        signing.encode_der(0xA0, attributes),
    )
    signed = signing.encode_der(0x03, b"\0" + signing.sign_bytes(own, body))
    return encode_pem("CERTIFICATE REQUEST", _encode_sequence(body, SHA256_RSA, signed))


def read_request(text: str) -> CertificateRequest:
    """Parse a certificate signing request in PEM. Raises ValueError."""
    try:
        start = text.index("-----BEGIN CERTIFICATE REQUEST-----")
        info, algorithm, signature = _split_der(
            _split_der(_decode_pem(text[start:], "CERTIFICATE REQUEST"))[0][1]
        )
        _, subject, key, *attributes = _split_der(info[1])
        requested = attributes[0][1] if attributes else b""
        encoded = (signing.encode_der(*part) for part in (subject, key, info, algorithm))
        raw_subject, public_key, signed_part, raw_algorithm = encoded
        return CertificateRequest(
            _read_name(subject[1]),
            _get_requested(requested, SUBJECT_ALT_NAME),
            raw_subject,
            public_key,
            signed_part,
            raw_algorithm,
            signature[1][1:],
            any(dict(_get_requested(requested, CONSTRAINTS)).get(BOOLEAN, b"")),
        )
    except (IndexError, ValueError) as error:
        raise ValueError("x509: malformed certificate request") from error


def _get_requested(attributes: bytes, extension_id: str) -> tuple[tuple[int, bytes], ...]:
    for _, attribute in _split_der(attributes):
        oid, values = _split_der(attribute)
        if signing.encode_der(*oid).hex() == EXTENSION_REQUEST:
            for _, extension in _split_der(_split_der(values[1])[0][1]):
                fields = _split_der(extension)
                if signing.encode_der(*fields[0]).hex() == extension_id:
                    return tuple(_split_der(_split_der(fields[-1][1])[0][1]))
    return ()


def _get_rsa_numbers(public_key: bytes) -> tuple[int, int]:
    """Return the modulus and the exponent of an RSA key in DER."""
    modulus, exponent = _split_der(
        _split_der(_split_der(_split_der(public_key)[0][1])[1][1][1:])[0][1]
    )
    return int.from_bytes(modulus[1], "big"), int.from_bytes(exponent[1], "big")


def has_valid_rsa_signature(csr: CertificateRequest) -> bool:
    """Verify a request whose algorithm is `SHA256_RSA`."""
    try:
        modulus, exponent = _get_rsa_numbers(csr.public_key)
        if modulus.bit_length() > MAX_RSA_BITS or exponent >= 1 << 31:
            return False
        return signing.verify_bytes(modulus, exponent, csr.signed_part, csr.signature)
    except (IndexError, ValueError):
        return False


def encode_pem(what: str, data: bytes) -> str:
    """Encode bytes as a PEM block."""
    text = base64.b64encode(data).decode()
    lines = "\n".join(text[at : at + 64] for at in range(0, len(text), 64))
    return f"-----BEGIN {what}-----\n{lines}\n-----END {what}-----\n"


def encode_private_key(key: signing.RSAKey) -> str:
    """Encode a private key in PEM."""
    first, second, *others = key.parts
    if not others:
        (p, dp, _), (q, dq, _) = first, second
        private = pow(signing.EXPONENT, -1, math.lcm(p - 1, q - 1))
        fields = (0, key.modulus, signing.EXPONENT, private, p, q, dp, dq, pow(q, -1, p))
        return encode_pem("RSA PRIVATE KEY", _encode_sequence(*map(signing.encode_integer, fields)))
    rest = signing.encode_der(
        0x30,
        b"".join(
            signing.encode_der(0x30, b"".join(map(signing.encode_integer, part))) for part in others
        ),
    )
    numbers = (
        1,
        key.modulus,
        signing.EXPONENT,
        first[1],
        first[0],
        second[0],
        first[1],
        second[1],
        second[2],
    )
    body = b"".join(map(signing.encode_integer, numbers)) + rest
    return encode_pem("RSA PRIVATE KEY", signing.encode_der(0x30, body))


def read_private_key(text: str) -> signing.RSAKey:
    """Parse a key that `encode_private_key` has written. Raises ValueError."""
    try:
        start = text.index("-----BEGIN RSA PRIVATE KEY-----")
        fields = _split_der(_split_der(_decode_pem(text[start:], "RSA PRIVATE KEY"))[0][1])
        others = [_split_der(part)[0] for _, part in _split_der(fields[9][1])] if fields[9:] else []
        primes = [int.from_bytes(value, "big") for _, value in (fields[4], fields[5], *others)]
        sizes = [prime.bit_length() for prime in primes]
        if sizes not in ([1024, 1024], [signing.PRIME_BITS] * signing.PRIME_COUNT):
            raise ValueError("unexpected primes")
        return signing.build_key(primes)
    except (IndexError, ValueError) as error:
        raise ValueError("not a private key that was generated in this cluster") from error


# Parsing.


def _split_der(data: bytes) -> list[tuple[int, bytes]]:
    """Split a DER sequence into pairs of tag and value."""
    elements, at = [], 0
    while at + 1 < len(data):
        tag, size, at = data[at], data[at + 1], at + 2
        if size & 0x80:
            more = size & 0x7F
            size, at = int.from_bytes(data[at : at + more], "big"), at + more
        elements.append((tag, data[at : at + size]))
        at += size
    return elements


def _read_name(data: bytes) -> tuple[tuple[str, str], ...]:
    rows = []
    for _, element in _split_der(data):
        for _, attribute in _split_der(element):
            (_, oid), (_, value) = _split_der(attribute)
            kind = ATTRIBUTES.get(oid.hex(), oid.hex())
            rows.append((kind, value.decode(errors="replace")))
    return tuple(rows)


def _read_time(data: bytes) -> datetime:
    # Dates from 2050 on have four digits for the year.
    year = "%Y" if len(data) > len("YYMMDDHHMMSSZ") else "%y"
    return datetime.strptime(f"{data.decode()}+0000", f"{year}%m%d%H%M%SZ%z")


def format_date(moment: datetime) -> str:
    """Format a certificate's date as OpenSSL does."""
    return f"{moment:%b} {moment.day:2} {moment:%H:%M:%S %Y} GMT"


def _decode_pem(text: str, what: str = "CERTIFICATE") -> bytes:
    """Decode a PEM block. Raises ValueError."""
    # Pasting can leave spaces at the ends of the lines, which OpenSSL and Go both skip.
    lines = [line.rstrip() for line in text.strip().split("\n")]
    if lines[0] != f"-----BEGIN {what}-----":
        raise ValueError("no certificate")
    return base64.b64decode("".join(lines[1 : lines.index(f"-----END {what}-----")]))


def _split_body(text: str) -> list[tuple[int, bytes]]:
    """Return the fields of a PEM certificate, beginning with its version."""
    der = _decode_pem(text)
    whole = _split_der(der)[0][1]
    # Copying can lose lines, after which the fields at the start are still readable.
    if not der.startswith(signing.encode_der(0x30, whole)):
        raise ValueError("x509: malformed certificate")
    body = _split_der(_split_der(whole)[0][1])
    # Version 1, which `openssl x509 -req` writes if there are no extensions, omits that field.
    return body if body[0][0] == 0xA0 else [(0xA0, b""), *body]


def _read_extensions(body: list[tuple[int, bytes]]) -> dict[bytes, bytes]:
    elements = _split_der(_split_der(body[7][1])[0][1]) if body[7:] else []
    rows = (_split_der(element) for _, element in elements)
    return {fields[0][1]: fields[-1][1] for fields in rows}


def _split_extension(extensions: dict[bytes, bytes], oid: str) -> list[tuple[int, bytes]]:
    value = extensions.get(bytes.fromhex(oid)[2:], b"")
    return _split_der(_split_der(value)[0][1]) if value else []


def read_issuer(text: str) -> tuple[tuple[str, str], ...]:
    """Return the whole name of a valid PEM certificate's issuer."""
    return _read_name(_split_body(text)[3][1])


@lru_cache(maxsize=256)
def parse_certificate(text: str) -> Certificate:
    """Parse a PEM certificate. Raises ValueError if it is invalid."""
    try:
        body = _split_body(text)
        issuer = dict(_read_name(body[3][1])).get("CN", "")
        begins, ends = (_read_time(value) for _, value in _split_der(body[4][1]))
        subject = _read_name(body[5][1])
        extensions = _read_extensions(body)
    except (ValueError, IndexError, TypeError) as error:
        if str(error) == "no certificate":
            raise
        raise ValueError("x509: malformed certificate") from error
    names = tuple(
        str(ipaddress.ip_address(value)) if tag == IP else value.decode()
        for tag, value in _split_extension(extensions, SUBJECT_ALT_NAME)
        if tag in (DNS, IP)
    )
    purposes = [value for _, value in _split_extension(extensions, EXTENDED_KEY_USAGE)]
    server, client = (bytes.fromhex(oid)[2:] in purposes for oid in (SERVER, CLIENT))
    authority = any(dict(_split_extension(extensions, CONSTRAINTS)).get(BOOLEAN, b""))
    return Certificate(subject, issuer, begins, ends, names, server, client, authority)


@lru_cache(maxsize=256)
def read_permissions(text: str) -> Permissions:
    """Return what a valid PEM certificate may be used for. A missing extension restricts nothing.

    Upstream: check_ca and check_purpose_ssl_server in OpenSSL's crypto/x509/v3_purp.c.
    """
    body, certificate = _split_body(text), parse_certificate(text)
    extensions = _read_extensions(body)
    # The value is a bit string, whose first eight bits follow a tag, a length and a count.
    usage = extensions.get(bytes.fromhex(USAGE)[2:])
    bits = 0xFF if usage is None else int.from_bytes(usage[3:4])
    # Before basic constraints existed, a root had only its own signature or its key usage.
    is_old_root = bytes.fromhex(CONSTRAINTS)[2:] not in extensions and (
        usage is not None or (not body[0][1] and body[3] == body[5])
    )
    # The openssl of kubelab 0.14 and earlier wrote CA:FALSE even for a CA, and only these
    # extensions. Saved clusters and teachers' files have such CAs.
    identifiers = {bytes.fromhex(one)[2:] for one in (CONSTRAINTS, AUTHORITY_KEY_ID)}
    is_former = extensions.keys() - {bytes.fromhex(SUBJECT_ALT_NAME)[2:]} == identifiers
    is_authority = certificate.authority or is_former
    length = dict(_split_extension(extensions, CONSTRAINTS)).get(INTEGER)
    return Permissions(
        allows_servers=certificate.server or not _split_extension(extensions, EXTENDED_KEY_USAGE),
        allows_handshakes=bool(bits & HANDSHAKE_USAGES),
        is_issuer=bool(bits & CERTIFICATE_SIGN) and is_authority,
        is_root=bool(bits & CERTIFICATE_SIGN) and (is_authority or is_old_root),
        path_length=None if length is None else int.from_bytes(length),
    )


# Verification.


def check_validity_period(held: Certificate, now: datetime) -> str:
    """Return the error for a certificate that is expired or not yet valid, or an empty string."""
    if held.begins <= now <= held.ends:
        return ""
    side, edge = ("after", held.ends) if now > held.ends else ("before", held.begins)
    current, edge_text = (f"{moment:%Y-%m-%dT%H:%M:%SZ}" for moment in (now, edge))
    return (
        "x509: certificate has expired or is not yet valid: current time "
        f"{current} is {side} {edge_text}"
    )


def _is_ip_address(name: str) -> bool:
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return False
    return True


@lru_cache(maxsize=256)
def split_certificates(text: str) -> tuple[str, ...]:
    """Return the valid certificates in a PEM file, in a layout that makes them comparable."""
    certificates = []
    for block in re.findall("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----", text):
        with suppress(ValueError, IndexError):
            parse_certificate(block)
            read_public_key(block)
            certificates.append(encode_pem("CERTIFICATE", _decode_pem(block)))
    return tuple(certificates)


def describe_certificates(text: str) -> str:
    """Name the subject and the issuer of each certificate in a PEM file."""
    return "; ".join(
        f"{','.join(map('='.join, one.subject))} issued by {one.issuer}"
        for one in map(parse_certificate, split_certificates(text))
    )


@lru_cache(maxsize=256)
def is_signed_by(text: str, authorities: str) -> bool:
    """Check whether a certificate was signed with the key of any certificate in a PEM file."""
    for authority in split_certificates(authorities):
        with suppress(ValueError, IndexError):
            if _has_signature(text, *_get_rsa_numbers(read_public_key(authority))):
                return True
    return False


@lru_cache(maxsize=256)
def is_issued_by(text: str, authority: str) -> bool:
    """Check whether one valid PEM certificate has signed another.

    Only RSA signatures with SHA-256 are verified. For others, the issuer's name and key identifier
    have to match.
    """
    body, theirs = _split_body(text), _split_body(authority)
    try:
        if signing.encode_der(*body[2]) == SHA256_RSA:
            modulus, exponent = _get_rsa_numbers(read_public_key(authority))
            is_usable = modulus.bit_length() <= MAX_RSA_BITS and exponent < 1 << 31
            return is_usable and _has_signature(text, modulus, exponent)
        wanted = _read_extensions(body).get(bytes.fromhex(AUTHORITY_KEY_ID)[2:], b"")
        own = _read_extensions(theirs).get(bytes.fromhex(SUBJECT_KEY_ID)[2:], b"")
    except (ValueError, IndexError):
        return False
    return body[3] == theirs[5] and (not wanted or own[2:] in wanted)


@lru_cache(maxsize=256)
def read_key(text: str, kind: str = "PRIVATE") -> bytes:
    """Return the DER of the first private or public key in a PEM file, or nothing."""
    match = re.search(f"-----BEGIN ((?:RSA |EC )?{kind} KEY)-----([^-]*)-----END \\1-----", text)
    try:
        return base64.b64decode(match[2]) if match else b""
    except ValueError:
        return b""


def has_public_key(private_key: bytes, public_key: bytes) -> bool:
    """Check whether two keys in DER form a pair. A private key contains the public numbers."""
    # An Ed25519 key, which is the only shorter one, does not, and is taken on trust.
    return bool(public_key) and (len(public_key) < 64 or public_key[-64:-8] in private_key)


@lru_cache(maxsize=256)
def check_key_pair(certificate: str, key: str) -> str:
    """Return the error of Go's `tls.X509KeyPair` for two PEM files, or an empty string."""
    certificates = split_certificates(certificate)
    if not certificates and read_key(certificate):
        return (
            "tls: failed to find certificate PEM data in certificate input, but did find a private "
            "key; PEM inputs may have been switched"
        )
    if not certificates:
        return "tls: failed to find any PEM data in certificate input"
    if not read_key(key) and split_certificates(key):
        return "tls: found a certificate rather than a key in the PEM for the private key"
    if not read_key(key):
        return "tls: failed to find any PEM data in key input"
    if not has_public_key(read_key(key), read_public_key(certificates[0])):
        return "tls: private key does not match public key"
    return ""


def verify_client(text: str, authorities: str) -> str:
    """Return a server's error for a client's certificate, apart from its expiry."""
    if not is_signed_by(text, authorities):
        return UNKNOWN_AUTHORITY
    certificate = parse_certificate(text)
    if certificate.server and not certificate.client:
        return "x509: certificate specifies an incompatible key usage"
    return ""


def _has_signature(text: str, modulus: int, exponent: int) -> bool:
    whole = _split_der(_decode_pem(text))[0][1]
    size = len(signing.encode_der(0x30, _split_der(whole)[0][1]))
    signature = _split_der(whole)[-1][1][1:]
    return signing.verify_bytes(modulus, exponent, whole[:size], signature)


def verify_server(text: str, authority: str, host: str, now: datetime) -> str:
    """Verify a server's certificate and return the error, or an empty string if it is trusted."""
    certificate = parse_certificate(text)
    if why := check_validity_period(certificate, now):
        return why
    if host not in certificate.names:
        address = _is_ip_address(host)
        kind = "IP SANs" if address else "DNS names"
        names = [name for name in certificate.names if _is_ip_address(name) == address]
        if not names:
            lacks = f"because it doesn't contain any {kind}"
            return f"x509: cannot validate certificate for {host} {lacks}"
        return f"x509: certificate is valid for {', '.join(names)}, not {host}"
    return "" if is_signed_by(text, authority) else UNKNOWN_AUTHORITY


def read_public_key(text: str) -> bytes:
    """Return a certificate's public key in DER, as used for hash pinning. Raises ValueError."""
    return signing.encode_der(0x30, _split_body(text)[6][1])


def authenticate_client(
    text: str, now: datetime, authority: str = "kubernetes", key: signing.RSAKey | None = None
) -> tuple[str, tuple[str, ...]]:
    """Return the user and groups of a client certificate. Raises ValueError if it is invalid.

    `authority` is the name of the CA, and `key` is its key if the signature is to be verified.
    """
    certificate = parse_certificate(text)
    if why := check_validity_period(certificate, now):
        raise ValueError(why)
    if certificate.issuer != authority or (
        key is not None and not _has_signature(text, key.modulus, signing.EXPONENT)
    ):
        raise ValueError(UNKNOWN_AUTHORITY)
    return get_identity(certificate)


def get_identity(certificate: Certificate) -> tuple[str, tuple[str, ...]]:
    """Return the user and the groups that a client certificate names."""
    names = [value for kind, value in certificate.subject if kind == "CN"]
    return names[0] if names else "", tuple(v for kind, v in certificate.subject if kind == "O")
