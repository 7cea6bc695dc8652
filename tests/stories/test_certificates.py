"""CertificateSigningRequests: approval, signing, rejection and cleanup."""

from __future__ import annotations

import base64

import pytest

from kubelab import Cluster
from kubelab.api.credentials import signing
from kubelab.api.credentials import x509 as own_x509
from kubelab.control_plane.controllers.certificates import signer

pytestmark = pytest.mark.slow

x509 = pytest.importorskip("cryptography.x509")


def request(name: str, subject: str, *usages: str, signer: str = "kube-apiserver-client") -> object:
    """Build a CertificateSigningRequest for the given subject."""
    from cryptography.hazmat.primitives import serialization
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
    from cryptography.x509.oid import NameOID

    rows = [x509.NameAttribute(NameOID.COMMON_NAME, subject)]
    key = Ed25519PrivateKey.from_private_bytes(b"k" * 32)
    made = x509.CertificateSigningRequestBuilder().subject_name(x509.Name(rows)).sign(key, None)
    pem = made.public_bytes(serialization.Encoding.PEM)
    return {
        "apiVersion": "certificates.k8s.io/v1",
        "kind": "CertificateSigningRequest",
        "metadata": {"name": name},
        "spec": {
            "request": base64.b64encode(pem).decode(),
            "signerName": f"kubernetes.io/{signer}",
            "usages": list(usages),
        },
    }


@pytest.fixture
def cluster() -> Cluster:
    made = Cluster(0, dns=False)
    made.settle()
    return made


def words(cluster: Cluster, name: str) -> str:
    """Return the last column of `kubectl get csr`."""
    return cluster.kubectl(f"get csr {name} --no-headers").split()[-1]


def approve(cluster: Cluster, name: str) -> None:
    """Approve a request as `kubectl certificate approve` does."""
    body = cluster.get("CertificateSigningRequest", name)
    row = {"type": "Approved", "status": "True", "reason": "KubectlApprove", "message": "yes"}
    cluster.request(
        "PUT",
        f"/apis/certificates.k8s.io/v1/certificatesigningrequests/{name}/approval",
        {**body, "status": {"conditions": [row]}},
    )
    cluster.settle()


def test_an_approved_request_is_signed(cluster: Cluster) -> None:
    cluster.apply(request("ann", "ann", "client auth"))
    cluster.settle()
    assert words(cluster, "ann") == "Pending"
    approve(cluster, "ann")
    assert words(cluster, "ann") == "Approved,Issued"
    held = cluster.get("CertificateSigningRequest", "ann")["status"]["certificate"]
    certificate = x509.load_pem_x509_certificate(base64.b64decode(held))
    assert certificate.subject.rfc4514_string() == "CN=ann"
    assert (certificate.not_valid_after_utc - cluster.now).days in (364, 365)


def test_usage_that_the_signer_forbids_fails(cluster: Cluster) -> None:
    cluster.apply(request("bad", "bad", "server auth"))
    approve(cluster, "bad")
    row = cluster.get("CertificateSigningRequest", "bad")["status"]["conditions"][-1]
    assert (row["type"], row["reason"]) == ("Failed", "SignerValidationFailure")
    assert row["message"] == "invalid usage for client certificate: server auth"


def test_request_for_an_unknown_signer_is_never_issued(cluster: Cluster) -> None:
    made = request("other", "other", "client auth")
    made["spec"]["signerName"] = "example.com/mine"  # type: ignore[index]
    cluster.apply(made)
    approve(cluster, "other")
    assert words(cluster, "other") == "Approved"


@pytest.mark.sweep
def test_resolved_requests_are_deleted_after_an_hour_and_others_after_a_day(
    cluster: Cluster,
) -> None:
    cluster.apply([request("ann", "ann", "client auth"), request("bob", "bob", "client auth")])
    approve(cluster, "ann")
    cluster.run(3500, quick=True)
    assert len(cluster.list("CertificateSigningRequest")) == 2
    cluster.run(300)
    assert [r["metadata"]["name"] for r in cluster.list("CertificateSigningRequest")] == ["bob"]
    cluster.run(23 * 3600 + 300)
    assert cluster.list("CertificateSigningRequest") == []


def test_same_seed_issues_the_same_certificate() -> None:
    found = []
    for _ in range(2):
        cluster = Cluster(0, dns=False)
        cluster.apply(request("ann", "ann", "client auth"))
        approve(cluster, "ann")
        found.append(cluster.get("CertificateSigningRequest", "ann")["status"]["certificate"])
    assert found[0] == found[1]


@pytest.mark.parametrize("key_type", ["rsa", "ec"])
def test_a_certificate_keeps_the_requested_names_and_chains_to_the_cluster_ca(key_type):
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa

    key = (
        rsa.generate_private_key(65537, 2048)
        if key_type == "rsa"
        else ec.generate_private_key(ec.SECP256R1())
    )
    subject = x509.Name.from_rfc4514_string("CN=ann,OU=sales,O=a+O=b")
    names = x509.SubjectAlternativeName([x509.DNSName(f"host-{n}.example.com") for n in range(8)])
    builder = x509.CertificateSigningRequestBuilder().subject_name(subject)
    csr = builder.add_extension(names, critical=False).sign(key, hashes.SHA256())
    pem = signer.sign_request(
        csr.public_bytes(serialization.Encoding.PEM), ("client auth",), 0, 600, 0
    )

    certificate = x509.load_pem_x509_certificate(pem)
    assert (certificate.subject, certificate.public_key()) == (subject, key.public_key())
    assert certificate.extensions.get_extension_for_class(type(names)).value == names
    ca = serialization.load_der_public_key(
        signing.encode_public_key(signing.derive_pki_key("ca", 0))
    )
    ca.verify(
        certificate.signature,
        certificate.tbs_certificate_bytes,
        padding.PKCS1v15(),
        hashes.SHA256(),
    )
    assert own_x509.authenticate_client(pem.decode(), certificate.not_valid_after_utc) == (
        "ann",
        ("a", "b"),
    )

    der = csr.public_bytes(serialization.Encoding.DER)
    damaged = own_x509.encode_pem("CERTIFICATE REQUEST", der.replace(b"ann", b"bob")).encode()
    with pytest.raises(signer.SigningError, match="unable to verify"):
        signer.sign_request(damaged, ("client auth",), 0, 600, 0)
