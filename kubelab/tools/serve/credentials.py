"""Credentials for HTTPS clients: a certificate authority and a token.

Each server creates its own CA, which signs the server's certificate.
The CA certificate and the token go into a kubeconfig that only its owner can read. Keys and tokens
are real secrets, so they come from the operating system's random source and never enter the
simulation, which sees only the user's identity.

See also: `docs/reference/serving.md`.

Upstream: kubeadm's `certs` and `kubeconfig` phases.
"""

from __future__ import annotations

import datetime
import ipaddress
import secrets
import ssl
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

from kubelab.api.credentials import signing
from kubelab.api.credentials import x509 as pki
from kubelab.sim.host import optional

# The name of the cluster, user and context in the kubeconfig.
CONTEXT = "kubelab"

# A wide validity period, because a simulated cluster can be served at any date.
VALID_FROM = datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)
VALID_UNTIL = datetime.datetime(2049, 12, 31, tzinfo=datetime.UTC)
NAMES = ("localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc")


def new_token() -> str:
    """Generate a random bearer token."""
    return secrets.token_urlsafe(32)


class ServerSecrets(NamedTuple):
    """What a server has to keep for its clients' credentials to remain valid after a restart."""

    authority_key: str
    token: str
    # The key that stamps service account tokens, in hexadecimal.
    stamp_key: str


class CertificateAuthority:
    """A certificate authority with a new key, or with a given one. `pem` is its certificate."""

    def __init__(self, key: str = "") -> None:
        instead = "serve plain HTTP with http=True or --http"
        optional.require("cryptography.x509", "HTTPS", RuntimeError, instead)
        from cryptography.hazmat.primitives import serialization
        from cryptography.hazmat.primitives.asymmetric import ec

        self._key: Any = (
            serialization.load_pem_private_key(key.encode(), None)
            if key
            else ec.generate_private_key(ec.SECP256R1())
        )
        self._name = _build_subject("kubernetes")
        self._certificate = self._sign(self._name, self._key.public_key(), authority=True)
        self.pem = _to_pem(self._certificate)

    def export_key(self) -> str:
        """Return the private key in PEM format."""
        return _key_to_pem(self._key).decode()

    def create_server_context(self, host: str) -> ssl.SSLContext:
        """Return a TLS context with a new server certificate for a host."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.TemporaryDirectory() as folder:
            # The ssl module can load keys only from files.
            file = Path(folder) / "server.pem"
            file.touch(mode=0o600)
            file.write_bytes(b"".join(self.issue_server_certificate(host)))
            context.load_cert_chain(file)
        return context

    def issue_server_certificate(self, host: str) -> tuple[bytes, bytes]:
        """Issue a server certificate and key for a host."""
        from cryptography import x509
        from cryptography.hazmat.primitives.asymmetric import ec

        names: list[Any] = [x509.DNSName(name) for name in NAMES]
        addresses = dict.fromkeys(("127.0.0.1", "::1", host))
        for address in addresses:
            try:
                names.append(x509.IPAddress(ipaddress.ip_address(address)))
            except ValueError:
                names.append(x509.DNSName(address))
        key = ec.generate_private_key(ec.SECP256R1())
        certificate = self._sign(_build_subject("kube-apiserver"), key.public_key(), names)
        return _to_pem(certificate), _key_to_pem(key)

    def _sign(self, name: Any, public: Any, names: Any = (), *, authority: bool = False) -> Any:
        from cryptography import x509
        from cryptography.hazmat.primitives import hashes
        from cryptography.x509.oid import ExtendedKeyUsageOID

        own = x509.SubjectKeyIdentifier.from_public_key(self._key.public_key())
        usage = {
            "digital_signature": True,
            "key_cert_sign": authority,
            "crl_sign": authority,
            "content_commitment": False,
            "key_encipherment": False,
            "data_encipherment": False,
            "key_agreement": False,
            "encipher_only": False,
            "decipher_only": False,
        }
        builder = (
            x509.CertificateBuilder()
            .subject_name(name)
            .issuer_name(self._name)
            .public_key(public)
            .serial_number(x509.random_serial_number())
            .not_valid_before(VALID_FROM)
            .not_valid_after(VALID_UNTIL)
            .add_extension(x509.BasicConstraints(authority, None), critical=True)
            .add_extension(x509.KeyUsage(**usage), critical=True)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(public), critical=False)
            .add_extension(
                x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(own), critical=False
            )
        )
        if not authority:
            purpose = ExtendedKeyUsageOID.SERVER_AUTH
            builder = builder.add_extension(x509.ExtendedKeyUsage([purpose]), critical=False)
        if names:
            builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
        return builder.sign(self._key, hashes.SHA256())


def _build_subject(name: str) -> Any:
    from cryptography import x509
    from cryptography.x509.oid import NameOID

    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])


def _key_to_pem(key: Any) -> bytes:
    from cryptography.hazmat.primitives import serialization

    pem: bytes = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    return pem


def _to_pem(certificate: Any) -> bytes:
    from cryptography.hazmat.primitives import serialization

    pem: bytes = certificate.public_bytes(serialization.Encoding.PEM)
    return pem


def build_cluster_ca(seed: int | str) -> str:
    """Return the certificate of the CA that signs a cluster's CertificateSigningRequests."""
    key, name = signing.derive_pki_key("ca", seed), "kubernetes"
    certificate = pki.Certificate((("CN", name),), name, VALID_FROM, VALID_UNTIL, authority=True)
    return pki.encode_certificate(certificate, key, key)


def is_issued_by_cluster(der: bytes, secret: bytes, now: datetime.datetime) -> bool:
    """Check whether the served cluster issued a certificate that is valid at its current time."""
    if not pki.is_stamped(secret, der):
        return False
    return not pki.check_validity_period(
        pki.parse_certificate(pki.encode_pem("CERTIFICATE", der)), now
    )


def identity_from_certificate(certificate: Any) -> tuple[str, tuple[str, ...]]:
    """Return the user and groups in a client certificate from `getpeercert()`."""
    rows = [pair for part in (certificate or {}).get("subject", ()) for pair in part]
    users = [value for key, value in rows if key == "commonName"]
    groups = tuple(value for key, value in rows if key == "organizationName")
    return (users[0] if users else ""), groups
