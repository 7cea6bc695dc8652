"""The describer for CertificateSigningRequests.

The request is DER-encoded as nested type-length-value entries. Only its subject is parsed, so
subject alternative names are not shown.

Upstream: describeCertificateSigningRequest in k8s.io/kubectl/pkg/describe.
"""

from __future__ import annotations

import base64
from collections.abc import Iterator
from typing import Any

from kubelab.api.formats.durations import human_duration
from kubelab.api.objects import Obj, get, name_of
from kubelab.sim.kernel import SECOND
from kubelab.tools.kubectl.printers.prefix_writer import PrefixWriter, format_time
from kubelab.tools.kubectl.session import Session

# Subject attributes by the last byte of their OID, under 2.5.4.
ATTRIBUTES = {
    3: "Common Name",
    5: "Serial Number",
    10: "Organization",
    11: "Organizational Unit",
    6: "Country",
    7: "Locality",
    8: "Province",
    9: "StreetAddress",
    17: "PostalCode",
}
ALWAYS = ("Common Name", "Serial Number")
INDENT = " " * 9


def iter_der_values(data: bytes) -> Iterator[bytes]:
    """Yield the consecutive values in DER data. Raises IndexError if it is truncated."""
    at = 0
    while at < len(data):
        length = data[at + 1]
        at += 2
        if length & 0x80:
            size = length & 0x7F
            length, at = int.from_bytes(data[at : at + size], "big"), at + size
        yield data[at : at + length]
        at += length


def parse_subject(request: bytes) -> dict[str, list[str]]:
    """Parse the subject of a PEM-encoded request. Raises ValueError if it is invalid."""
    try:
        body = request.decode().partition("-----\n")[2].partition("-----END")[0]
        whole = next(iter_der_values(base64.b64decode(body)))
        info = next(iter_der_values(whole))
        _, names, *_ = iter_der_values(info)
        attributes: dict[str, list[str]] = {}
        for part in iter_der_values(names):
            for pair in iter_der_values(part):
                identifier, text = iter_der_values(pair)
                title = ATTRIBUTES.get(identifier[-1], "")
                attributes.setdefault(title, []).append(text.decode())
    except (IndexError, StopIteration) as error:
        raise ValueError("invalid certificate signing request") from error
    return attributes


def format_status_text(obj: Obj) -> str:
    """Return the request's status, such as `Approved,Issued`."""
    states = {row["type"]: True for row in get(obj, "status", "conditions", default=())}
    text = "Approved" if "Approved" in states else "Denied" if "Denied" in states else "Pending"
    if "Failed" in states:
        text += ",Failed"
    return text + (",Issued" if get(obj, "status", "certificate") else "")


def _describe_csr(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    spec = obj.get("spec") or {}
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"CreationTimestamp:\t{format_time(obj['metadata'].get('creationTimestamp'))}")
    page.write(0, f"Requesting User:\t{spec.get('username', '')}")
    if spec.get("signerName"):
        page.write(0, f"Signer:\t{spec['signerName']}")
    if spec.get("expirationSeconds"):
        page.write(0, f"Requested Duration:\t{human_duration(spec['expirationSeconds'] * SECOND)}")
    page.write(0, f"Status:\t{format_status_text(obj)}")
    try:
        parts = parse_subject(base64.b64decode(spec.get("request", "")))
    except ValueError:
        parts = {}
    page.write(0, "Subject:")
    for title in ATTRIBUTES.values():
        if title in parts or title in ALWAYS:
            page.write(0, f"{INDENT}{title}:\t{','.join(parts.get(title, ('',)))}")
    page.write_events(events)


DESCRIBERS = {"CertificateSigningRequest": _describe_csr}
