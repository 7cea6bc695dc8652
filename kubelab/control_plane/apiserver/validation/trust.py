"""Validation of ClusterTrustBundles and PodCertificateRequests.

Upstream: pkg/apis/certificates/validation. A request's key, lifetime and status are not validated.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.credentials import x509
from kubelab.api.fielderrors import invalid_value
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.certificates import validate_signer_name
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_immutable_field,
)
from kubelab.sim.tree import EMPTY, Obj, get

GROUP = "certificates.k8s.io"


def validate_trust_bundle(obj: Obj) -> Errors:
    """Validate a ClusterTrustBundle, whose name must start with that of its signer."""
    name, signer = get(obj, "metadata", "name") or "", get(obj, "spec", "signerName") or ""
    prefix = f"{signer.replace('/', ':')}:" if signer else ""
    if name and not name.startswith(prefix):
        text = f"ClusterTrustBundle for signerName {signer} must be named with prefix {prefix}"
        yield invalid_value("metadata.name", name, text)
    elif name:
        problems = formats.validate_dns1123_subdomain(name.removeprefix(prefix))
        yield from iter_invalid_errors("metadata.name", name, problems)
    if signer:
        yield from validate_signer_name("spec.signerName", signer)
    problems = _check_trust_anchors(get(obj, "spec", "trustBundle") or "")
    yield from iter_invalid_errors("spec.trustBundle", "<value omitted>", problems)


def _check_trust_anchors(text: str) -> tuple[str, ...]:
    entries = x509.split_certificates(text)
    problems = [
        f"entry {index} does not have the CA bit set"
        for index, entry in enumerate(entries)
        if not x509.parse_certificate(entry).authority
    ]
    return tuple(problems) if entries else ("at least one trust anchor must be provided",)


def validate_trust_bundle_update(old: Obj, new: Obj) -> Errors:
    yield from validate_trust_bundle(new)
    yield from validate_immutable_field(old, new, "spec.signerName")


def validate_pod_certificate_request(obj: Obj) -> Errors:
    """Validate the signer of a PodCertificateRequest, and the objects that it names."""
    spec = obj.get("spec") or EMPTY
    yield from validate_signer_name("spec.signerName", spec.get("signerName") or "")
    for subject in ("pod", "serviceAccount", "node"):
        name = spec.get(f"{subject}Name") or ""
        problems = formats.validate_dns1123_subdomain(name)
        yield from iter_invalid_errors(f"spec.{subject}Name", name, problems)
        if not spec.get(f"{subject}UID"):
            yield invalid_value(f"spec.{subject}UID", "", "must not be empty")


def validate_pod_certificate_request_update(old: Obj, new: Obj) -> Errors:
    yield from validate_immutable_field(old, new, "spec")


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    (GROUP, "ClusterTrustBundle"): validate_trust_bundle,
    (GROUP, "PodCertificateRequest"): validate_pod_certificate_request,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    (GROUP, "ClusterTrustBundle"): validate_trust_bundle_update,
    (GROUP, "PodCertificateRequest"): validate_pod_certificate_request_update,
}
