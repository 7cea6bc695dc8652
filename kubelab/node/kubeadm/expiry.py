"""Create expired certificates for `c.faults.expire`, so that you need not wait a year."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import NamedTuple

from kubelab.api.credentials import x509
from kubelab.node.kubeadm import certificates, packages
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR, PKI, ControlPlaneNode
from kubelab.node.runtime.filesystem.disk import Disk

# How long ago the certificate expired.
EXPIRED_FOR = timedelta(hours=1)
# Programs that read their certificate only at startup.
LOADED_AT_STARTUP = {
    "apiserver-etcd-client": "kube-apiserver",
    "controller-manager": "kube-controller-manager",
    "scheduler": "kube-scheduler",
}
NAMES = (
    "kubelet",
    *certificates.CERTIFICATE_SPECS,
    *(u for u in certificates.USERS if u != "kubelet"),
)


class ExpiredCertificate(NamedTuple):
    """A file with an expired certificate, and the program that must restart to load it."""

    path: str
    text: str
    program: str


def is_expired(name: str, disk: Disk, now: datetime) -> bool:
    """Check whether a disk has an expired copy of one of the certificates in `NAMES`."""
    try:
        if name == "kubelet":
            text = disk.text(certificates.KUBELET_CLIENT_CERT)
        elif name in certificates.USERS:
            kubeconfig = disk.text(f"{KUBERNETES_DIR}/{name}.conf")
            text = certificates.extract_client_certificate(kubeconfig or "")
        else:
            text = disk.text(f"{PKI}/{name}.crt")
        return x509.parse_certificate(text or "").ends < now
    except ValueError:
        return False


def create_expired(
    name: str, node: str, address: str, now: datetime, seed: object, disk: Disk | None = None
) -> ExpiredCertificate:
    """Return one of the certificates in `NAMES` as it would be if it had not been renewed."""
    issued_at = now - timedelta(certificates.VALIDITY_DAYS) - EXPIRED_FOR
    machine, program = (
        ControlPlaneNode(node, address, ((node, address),)),
        LOADED_AT_STARTUP.get(name, ""),
    )
    if disk is not None:
        machine = certificates.keep_names(machine, disk.text)
    if name == "kubelet":
        return ExpiredCertificate(
            certificates.KUBELET_CLIENT_CERT,
            packages.create_kubelet_credentials(node, issued_at, seed),
            program,
        )
    if name in certificates.USERS:
        text = certificates.create_kubeconfig(name, machine, issued_at, seed)
        return ExpiredCertificate(f"{KUBERNETES_DIR}/{name}.conf", text, program)
    return ExpiredCertificate(
        f"{PKI}/{name}.crt", certificates.issue_certificate(name, machine, issued_at, seed), program
    )
