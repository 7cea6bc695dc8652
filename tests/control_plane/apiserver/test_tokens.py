"""Service account tokens: the published verification keys, and the token in a pod's volume."""

from __future__ import annotations

import base64
import hashlib
import json
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.credentials import signing
from tests.control_plane.apiserver.asking import DEFAULT, get_, post

FILE = "/var/run/secrets/kubernetes.io/serviceaccount/token"
REVIEWS = "/apis/authentication.k8s.io/v1/tokenreviews"
POD = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers: [{name: c, image: nginx}]
"""


def unpacked(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


@pytest.fixture(scope="module")
def running() -> Cluster:
    """Return a cluster with a running pod."""
    cluster = Cluster(nodes=1, dns=False)
    cluster.apply(POD)
    assert cluster.run_until("pod/web condition=Ready")
    return cluster


def test_token_verifies_against_the_published_keys(settled: Cluster) -> None:
    said = get_(settled, "/.well-known/openid-configuration")
    assert said["issuer"] == "https://kubernetes.default.svc.cluster.local"
    assert said["jwks_uri"].endswith("/openid/v1/jwks")
    (key,) = get_(settled, "/openid/v1/jwks")["keys"]
    body = post(settled.fork(), f"{DEFAULT}/serviceaccounts/default/token", {})
    head, claims, signature = body["status"]["token"].split(".")
    assert json.loads(unpacked(head)) == {"alg": "RS256", "kid": key["kid"]}
    assert json.loads(unpacked(claims))["iss"] == said["issuer"]
    modulus, exponent = (int.from_bytes(unpacked(key[part]), "big") for part in "ne")
    assert modulus.bit_length() == 2048
    number = pow(int.from_bytes(unpacked(signature), "big"), exponent, modulus)
    digest = hashlib.sha256(f"{head}.{claims}".encode()).digest()
    assert number.to_bytes(256, "big").endswith(b"\xff\0" + signing.SHA256_PREFIX + digest)


def test_token_verifies_with_the_cryptography_library() -> None:
    hazmat = "cryptography.hazmat.primitives"
    rsa = pytest.importorskip(f"{hazmat}.asymmetric.rsa")
    padding = pytest.importorskip(f"{hazmat}.asymmetric.padding")
    hashes = pytest.importorskip(f"{hazmat}.hashes")
    forms = pytest.importorskip(f"{hazmat}.serialization")
    for seed in range(20):
        key = signing.derive_key(str(seed))
        public = rsa.RSAPublicNumbers(signing.EXPONENT, key.modulus).public_key()
        signature = unpacked(signing.sign(key, "text"))
        public.verify(signature, b"text", padding.PKCS1v15(), hashes.SHA256())
        der = public.public_bytes(forms.Encoding.DER, forms.PublicFormat.SubjectPublicKeyInfo)
        assert signing.encode_base64url(hashlib.sha256(der).digest()) == key.name


def test_tampered_or_foreign_token_fails_verification() -> None:
    key = signing.derive_key("a")
    signature = signing.sign(key, "text")
    assert signing.verify(key, "text", signature)
    assert not signing.verify(key, "texts", signature)
    assert not signing.verify(key, "text", signature[::-1])
    assert not signing.verify(key, "text", "é")
    assert not signing.verify(signing.derive_key("b"), "text", signature)


def test_pod_token_identifies_the_service_account_and_pod(running: Cluster) -> None:
    token = running.kubectl(f"exec web -- cat {FILE}").strip()
    status: Any = post(running, REVIEWS, {"spec": {"token": token}})["status"]
    assert status["authenticated"]
    user = status["user"]
    assert user["username"] == "system:serviceaccount:default:default"
    assert user["groups"] == [
        "system:serviceaccounts",
        "system:serviceaccounts:default",
        "system:authenticated",
    ]
    assert user["extra"]["authentication.kubernetes.io/pod-name"] == ["web"]
    gone = running.fork()
    gone.run(7200)
    assert post(gone, REVIEWS, {"spec": {"token": token}})["status"]["authenticated"]
    gone.kubectl("delete pod web")
    assert not post(gone, REVIEWS, {"spec": {"token": token}})["status"].get("authenticated")


def test_legacy_token_secret_is_populated_and_does_not_expire(running: Cluster) -> None:
    c = running.fork()
    note = "kubernetes.io/service-account.name"
    secret = {
        "metadata": {"name": "t", "annotations": {note: "default"}},
        "type": "kubernetes.io/service-account-token",
    }
    post(c, f"{DEFAULT}/secrets", secret)
    c.settle()
    data = get_(c, f"{DEFAULT}/secrets/t")["data"]
    assert sorted(data) == ["ca.crt", "namespace", "token"]
    token = base64.b64decode(data["token"]).decode()
    c.run(7200)
    user = post(c, REVIEWS, {"spec": {"token": token}})["status"]["user"]
    assert user["username"] == "system:serviceaccount:default:default"
    orphan = c.fork()
    assert c.request("DELETE", f"{DEFAULT}/secrets/t").status == 200
    assert not post(c, REVIEWS, {"spec": {"token": token}})["status"].get("authenticated")
    orphan.delete("ServiceAccount", "default")
    orphan.settle()
    assert orphan.request("GET", f"{DEFAULT}/secrets/t").status == 404
