"""A certificate from a CertificateSigningRequest logs in to a served cluster."""

from __future__ import annotations

import base64
import json
import ssl
import urllib.error
import urllib.request

import pytest

from kubelab import Cluster
from kubelab.control_plane.controllers.certificates import signer

pytestmark = [pytest.mark.slow, pytest.mark.native]


def create_request(folder):
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec

    key, pem = ec.generate_private_key(ec.SECP256R1()), serialization.Encoding.PEM
    (folder / "key").write_bytes(
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )
    name = x509.Name.from_rfc4514_string("CN=mia,O=pupils")
    return x509.CertificateSigningRequestBuilder(name).sign(key, hashes.SHA256()).public_bytes(pem)


def log_in(server, folder, certificate):
    """Return the user that the server sees, or the status of its refusal."""
    (folder / "crt").write_bytes(certificate)
    context = ssl.create_default_context(cadata=server.authority.pem.decode())
    context.load_cert_chain(folder / "crt", folder / "key")
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    request = urllib.request.Request(
        f"{server.url}/apis/authentication.k8s.io/v1/selfsubjectreviews",
        json.dumps(review).encode(),
        {"Content-Type": "application/json"},
    )
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context)
    )
    try:
        with opener.open(request, timeout=30) as response:
            return json.load(response)["status"]["userInfo"]
    except urllib.error.HTTPError as error:
        error.close()
        return error.code


def issue_certificate(c, request):
    """Have a cluster sign a request, and return the certificate, which lasts ten minutes."""
    spec = {
        "request": base64.b64encode(request).decode(),
        "signerName": "kubernetes.io/kube-apiserver-client",
        "usages": ["client auth"],
        "expirationSeconds": 600,
    }
    head = {"apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest"}
    c.apply({**head, "metadata": {"name": "mia"}, "spec": spec})
    c.kubectl("certificate approve mia")
    c.run(2)
    return base64.b64decode(c.get("csr", "mia")["status"]["certificate"])


def create_credentials(c, folder):
    """Return a certificate and a key with which the user mia logs in to a served cluster."""
    return issue_certificate(c, create_request(folder)), (folder / "key").read_bytes()


def test_a_certificate_logs_in_only_if_the_served_cluster_issued_it(tmp_path):
    c, request = Cluster(nodes=0), create_request(tmp_path)
    with c.serve(speed=0, kubeconfig=str(tmp_path / "config")) as server:
        issued = issue_certificate(c, request)
        user = log_in(server, tmp_path, issued)
        assert (user["username"], user["groups"][0]) == ("mia", "pupils")
        # Another cluster with the same seed has the same CA key.
        foreign = signer.sign_request(request, ("client auth",), c.world.now, None, c.world.seed)
        assert log_in(server, tmp_path, foreign) == 401
        c.run(601, quick=True)
        assert log_in(server, tmp_path, issued) == 401
