"""The built-in signers: which requests each one accepts, and the certificates that they issue.

Certificates are signed with the cluster's CA key, which is derived from the seed, so a replay
issues the same certificates.

Upstream: pkg/controller/certificates/signer and pkg/controller/certificates/authority.
"""

from __future__ import annotations

from datetime import timedelta

from kubelab.api.credentials import signing, x509
from kubelab.sim.host import optional
from kubelab.sim.kernel import to_datetime

CLIENT, KUBELET = "kube-apiserver-client", "kube-apiserver-client-kubelet"
BASE_USAGES = ("digital signature", "key encipherment")
# The key usage that each signer requires, as it is spelled in messages.
SIGNERS = {
    f"kubernetes.io/{CLIENT}": "client auth",
    f"kubernetes.io/{KUBELET}": "client auth",
    "kubernetes.io/kubelet-serving": "server auth",
    "kubernetes.io/legacy-unknown": "",
}
MAX_DURATION_SECONDS, BACKDATE_SECONDS = 365 * 24 * 3600, 300


class SigningError(Exception):
    """Raised when a request cannot be signed. The message gives the reason."""


def is_builtin_signer(signer: str) -> bool:
    """Check whether a signer name belongs to one of the built-in signers."""
    return signer in SIGNERS


def validate_request(signer: str, usages: tuple[str, ...], pem: bytes) -> None:
    """Validate a request's usages, and its subject for node certificates. Raises SigningError."""
    needed = SIGNERS[signer]
    if signer == f"kubernetes.io/{CLIENT}":
        for usage in usages:
            if usage not in (*BASE_USAGES, needed):
                raise SigningError(f"invalid usage for client certificate: {usage}")
        if needed not in usages:
            raise SigningError(f"missing required usage for client certificate: {needed}")
    elif needed:
        _validate_node_request(_parse_request(pem), usages, needed)


def _validate_node_request(
    csr: x509.CertificateRequest, usages: tuple[str, ...], needed: str
) -> None:
    """Check the subject, alternative names and usages of a kubelet's request. Raises
    SigningError.
    """
    if [value for key, value in csr.subject if key == "O"] != ["system:nodes"]:
        raise SigningError("subject organization is not system:nodes")
    tags = [tag for tag, _ in csr.alt_names]
    allowed = (x509.DNS, x509.IP) if needed == "server auth" else ()
    if allowed and not any(tag in allowed for tag in tags):
        raise SigningError("DNS or IP subjectAltName is required")
    for tag, name in ((x509.DNS, "DNS"), (x509.EMAIL, "Email"), (x509.IP, "IP"), (x509.URI, "URI")):
        if tag in tags and tag not in allowed:
            raise SigningError(f"{name} subjectAltNames are not allowed")
    if {*usages} not in ({*BASE_USAGES, needed}, {BASE_USAGES[0], needed}):
        raise SigningError(f"usages did not match [{' '.join(sorted((*BASE_USAGES, needed)))}]")
    if not dict(csr.subject).get("CN", "").startswith("system:node:"):
        raise SigningError("subject common name does not begin with system:node:")


def _parse_request(pem: bytes) -> x509.CertificateRequest:
    try:
        return x509.read_request(pem.decode("ascii", "replace"))
    except ValueError as error:
        raise SigningError(f"unable to parse csr: {error}") from None


def get_common_name(pem: bytes) -> str:
    """Return the common name of a request, or an empty string if it cannot be parsed."""
    try:
        return dict(_parse_request(pem).subject).get("CN", "")
    except SigningError:
        return ""


def get_authority_key(seed: int | str) -> signing.RSAKey:
    """Return the key of the cluster's certificate authority."""
    return signing.derive_pki_key("ca", seed)


def _has_valid_signature(csr: x509.CertificateRequest) -> bool:
    """Verify a request. Only algorithms other than RSA with SHA-256 need `cryptography`."""
    if csr.algorithm == x509.SHA256_RSA:
        return x509.has_valid_rsa_signature(csr)
    optional.require("cryptography.x509", "this key", SigningError, "use an RSA key with SHA-256")
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.x509 import load_der_x509_csr

    der = signing.encode_der(
        0x30, csr.signed_part + csr.algorithm + signing.encode_der(0x03, b"\0" + csr.signature)
    )
    try:
        return load_der_x509_csr(der).is_signature_valid
    except (ValueError, UnsupportedAlgorithm):
        return False


def sign_request(
    pem: bytes,
    usages: tuple[str, ...],
    now_ns: int,
    seconds: int | None,
    seed: int | str,
    serial: int = 0,
    secret: bytes | None = None,
) -> bytes:
    """Return the certificate for a request, in PEM. Raises SigningError.

    `serial` is ignored, because the serial number is derived from the certificate's contents.
    `secret` belongs to the server of a served cluster, which accepts only certificates made with
    it.
    """
    csr = _parse_request(pem)
    if not _has_valid_signature(csr):
        raise SigningError("unable to verify the signature of the request")
    now = to_datetime(now_ns)
    begins = now - timedelta(seconds=BACKDATE_SECONDS)
    ends = now + timedelta(seconds=min(seconds or MAX_DURATION_SECONDS, MAX_DURATION_SECONDS))
    key = get_authority_key(seed)
    return x509.issue_certificate(csr, begins, ends, usages, key, secret=secret).encode()
