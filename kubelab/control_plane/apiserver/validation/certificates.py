"""Validation of CertificateSigningRequests and their subresources.

Upstream: pkg/apis/certificates/validation. The request's signature is not verified.
"""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Callable
from typing import Any

from kubelab.api.fielderrors import duplicate, invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import Errors, validate_required_enum
from kubelab.sim.tree import EMPTY, Obj

KIND = ("certificates.k8s.io", "CertificateSigningRequest")
USAGES = (
    "any", "cert sign", "client auth", "code signing", "content commitment", "crl sign",
    "data encipherment", "decipher only", "digital signature", "email protection", "encipher only",
    "ipsec end system", "ipsec tunnel", "ipsec user", "key agreement", "key encipherment",
    "microsoft sgc", "netscape sgc", "ocsp signing", "s/mime", "server auth", "signing",
    "timestamping",
)  # fmt: skip
LEGACY = "kubernetes.io/legacy-unknown"
MIN_EXPIRATION_SECONDS = 600
DECISIONS = ("Approved", "Denied")
# Conditions that cannot be removed.
FINAL = (*DECISIONS, "Failed")
STATUSES = ("False", "True", "Unknown")
CONDITIONS = "status.conditions"
_BLOCK = re.compile(rb"-----BEGIN ([^-]+)-----[^-]+-----END \1-----")


def validate_csr(obj: Obj) -> Errors:
    """Validate a new CertificateSigningRequest."""
    spec = obj.get("spec") or EMPTY
    if _get_pem_block_type(spec.get("request")) != b"CERTIFICATE REQUEST":
        text = "PEM block type must be CERTIFICATE REQUEST"
        yield invalid_value("spec.request", spec.get("request"), text)
    usages: Any = spec.get("usages") or ()
    if not usages:
        yield required("spec.usages")
    for index, usage in enumerate(usages):
        if usage not in USAGES:
            yield unsupported(f"spec.usages[{index}]", usage, USAGES)
    for index, usage in enumerate(usages):
        if usage in usages[:index]:
            yield duplicate(f"spec.usages[{index}]", usage)
    signer = spec.get("signerName") or ""
    if signer == LEGACY:
        text = "the legacy signerName is not allowed via this API version"
        yield invalid_value("spec.signerName", signer, text)
    else:
        yield from validate_signer_name("spec.signerName", signer)
    seconds = spec.get("expirationSeconds")
    if seconds is not None and seconds < MIN_EXPIRATION_SECONDS:
        text = "may not specify a duration less than 600 seconds (10 minutes)"
        yield invalid_value("spec.expirationSeconds", seconds, text)
    yield from _validate_conditions(obj)


def _get_pem_block_type(text: Any) -> bytes:
    """Return the type of the first PEM block in base64-encoded data."""
    try:
        match = _BLOCK.search(base64.b64decode(text or ""))
    except (binascii.Error, ValueError):
        return b""
    return match[1] if match else b""


def validate_signer_name(field: str, name: str) -> Errors:
    """Validate a signer name, which has the form `domain/path`."""
    if not name:
        yield required(field)
        return
    domain, _, path = name.partition("/")
    if not path or "/" in path:
        text = "must be a fully qualified domain and path of the form 'example.com/signer-name'"
        yield invalid_value(field, name, text)
        return
    labels = domain.split(".")
    yield from _validate_labels(field, domain, labels, formats.validate_dns1123_label)
    if len(labels) < 2:
        text = "should be a domain with at least two segments separated by dots"
        yield invalid_value(field, domain, text)
    yield from _validate_labels(field, path, path.split("."), formats.validate_dns1123_subdomain)


def _validate_labels(
    field: str, whole: str, labels: list[str], form: Callable[[str], tuple[str, ...]]
) -> Errors:
    """Yield the errors for the first invalid label."""
    bad = next((label for label in labels if form(label)), None)
    if bad is not None:
        for text in form(bad):
            yield invalid_value(field, whole, f'validating label "{bad}": {text}')


def _validate_conditions(obj: Obj) -> Errors:
    types: list[str] = []
    for index, condition in enumerate(_get_conditions(obj)):
        type_, status = condition.get("type") or "", condition.get("status") or ""
        if not type_:
            yield required(f"{CONDITIONS}[{index}].type")
        allowed = ("True",) if type_ in FINAL else STATUSES
        yield from validate_required_enum(f"{CONDITIONS}[{index}].status", status, allowed)
        if type_ in DECISIONS and any(other in types for other in DECISIONS if other != type_):
            text = "Approved and Denied conditions are mutually exclusive"
            yield invalid_value(CONDITIONS, type_, text)
        if type_ in types:
            yield duplicate(f"{CONDITIONS}[{index}].type", type_)
        types.append(type_)


def _get_conditions(obj: Obj, type_: str = "") -> list[Any]:
    conditions = (obj.get("status") or EMPTY).get("conditions") or ()
    return [condition for condition in conditions if not type_ or condition.get("type") == type_]


def validate_csr_update(old: Obj, new: Obj, door: str = "") -> Errors:
    """Validate an update. Only `approval` can approve or deny, and only `status` can issue."""
    yield from validate_csr(new)
    for type_ in FINAL:
        if len(_get_conditions(new, type_)) < len(_get_conditions(old, type_)):
            text = f'updates may not remove a condition of type "{type_}"'
            yield not_allowed(CONDITIONS, text)
    for type_ in DECISIONS if door != "approval" else ():
        if len(_get_conditions(new, type_)) > len(_get_conditions(old, type_)):
            yield not_allowed(CONDITIONS, f'updates may not add a condition of type "{type_}"')
    old_certificate, new_certificate = (
        (obj.get("status") or EMPTY).get("certificate") for obj in (old, new)
    )
    if old_certificate == new_certificate:
        return
    if door != "status":
        yield not_allowed("status.certificate", "updates may not set certificate content")
    elif old_certificate:
        text = "updates may not modify existing certificate content"
        yield not_allowed("status.certificate", text)
    if new_certificate and _get_pem_block_type(new_certificate) != b"CERTIFICATE":
        text = "must contain at least one CERTIFICATE PEM block"
        yield invalid_value("status.certificate", "<certificate data>", text)
