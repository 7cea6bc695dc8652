"""The certificates and kubeconfigs of a control plane node.

All of them are derived from the cluster's seed. CA certificates are valid for ten years, and all
others for one.

Upstream: cmd/kubeadm/app/phases/certs and phases/kubeconfig.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Callable
from datetime import datetime, timedelta
from functools import lru_cache
from typing import NamedTuple

from kubelab.api.credentials import signing, x509
from kubelab.api.formats import yamltext
from kubelab.api.objects import freeze
from kubelab.network.addresses import get_indexed_ip
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR, PKI, ControlPlaneNode

# The kubelet's client certificate, which it rotates before it expires.
KUBELET_CLIENT_CERT = "/var/lib/kubelet/pki/kubelet-client-current.pem"
CA_VALIDITY_DAYS, VALIDITY_DAYS, BACKDATE = 3650, 365, timedelta(minutes=5)


class CertificateSpec(NamedTuple):
    """The specification of a certificate: its subject, its CA and its key usages."""

    common_name: str
    authority: str
    client: bool = False
    server: bool = False
    organization: str = ""


# The SANs of the API server and etcd certificates depend on the node (see `get_subject_alt_names`).
AUTHORITIES = {"ca": "kubernetes", "front-proxy-ca": "front-proxy-ca", "etcd/ca": "etcd-ca"}
# The cluster's CA, as `x509.describe_certificates` names it.
CLUSTER_CA = "CN=kubernetes issued by kubernetes"
CERTIFICATE_SPECS = {
    "apiserver": CertificateSpec("kube-apiserver", "ca", server=True),
    "apiserver-kubelet-client": CertificateSpec(
        "kube-apiserver-kubelet-client", "ca", client=True, organization="kubeadm:cluster-admins"
    ),
    "front-proxy-client": CertificateSpec("front-proxy-client", "front-proxy-ca", client=True),
    "etcd/server": CertificateSpec("", "etcd/ca", client=True, server=True),
    "etcd/peer": CertificateSpec("", "etcd/ca", client=True, server=True),
    "etcd/healthcheck-client": CertificateSpec(
        "kube-etcd-healthcheck-client", "etcd/ca", client=True
    ),
    "apiserver-etcd-client": CertificateSpec("kube-apiserver-etcd-client", "etcd/ca", client=True),
}
USERS = {
    "admin": ("kubernetes-admin", "kubeadm:cluster-admins"),
    "super-admin": ("kubernetes-super-admin", "system:masters"),
    "kubelet": ("", "system:nodes"),
    "controller-manager": ("system:kube-controller-manager", ""),
    "scheduler": ("system:kube-scheduler", ""),
}


def get_subject_alt_names(name: str, machine: ControlPlaneNode) -> tuple[str, ...]:
    """Return the subject alternative names for a server certificate."""
    if name == "apiserver":
        service = [
            ".".join(("kubernetes", "default", "svc", "cluster.local")[:n]) for n in (1, 2, 3, 4)
        ]
        own = (machine.name, *service, get_indexed_ip(machine.service_cidr, 1), machine.address)
        names = (*own, machine.endpoint.partition(":")[0], *machine.extra_names)
        return tuple(dict.fromkeys(filter(None, names)))
    if name in ("etcd/server", "etcd/peer"):
        return (machine.name, "localhost", machine.address, "127.0.0.1", "::1")
    return ()


def derive_private_key(name: str, seed: object) -> signing.RSAKey:
    """Return the private key for a certificate."""
    return signing.derive_pki_key(name, seed)


def issue_certificate(name: str, machine: ControlPlaneNode, now: datetime, seed: object) -> str:
    """Issue the named certificate from `CERTIFICATE_SPECS`."""
    purpose = CERTIFICATE_SPECS[name]
    subject = [("O", purpose.organization)] if purpose.organization else []
    subject.append(("CN", purpose.common_name or machine.name))
    certificate = x509.Certificate(
        tuple(subject),
        AUTHORITIES[purpose.authority],
        now - BACKDATE,
        now + timedelta(VALIDITY_DAYS),
        get_subject_alt_names(name, machine),
        purpose.server,
        purpose.client,
    )
    return x509.encode_certificate(
        certificate, derive_private_key(name, seed), derive_private_key(purpose.authority, seed)
    )


@lru_cache(maxsize=16)
def create_ca(name: str, now: datetime, seed: object) -> str:
    """Create the self-signed certificate of a CA."""
    common, key = AUTHORITIES[name], derive_private_key(name, seed)
    certificate = x509.Certificate(
        (("CN", common),),
        common,
        now - BACKDATE,
        now + timedelta(CA_VALIDITY_DAYS),
        (common,),
        authority=True,
    )
    return x509.encode_certificate(certificate, key, key)


def create_kubeconfig(name: str, machine: ControlPlaneNode, now: datetime, seed: object) -> str:
    """Create the kubeconfig for one of the `USERS`."""
    user, group = USERS[name]
    user = user or f"system:node:{machine.name}"
    subject = [("O", group)] if group else []
    certificate = x509.Certificate(
        (*subject, ("CN", user)),
        AUTHORITIES["ca"],
        now - BACKDATE,
        now + timedelta(VALIDITY_DAYS),
        client=True,
    )
    key = derive_private_key(f"{name}.conf", seed)
    texts = {
        "authority": create_ca("ca", now, seed),
        "key": x509.encode_private_key(key),
        "certificate": x509.encode_certificate(certificate, key, derive_private_key("ca", seed)),
    }
    encoded = {what: base64.b64encode(text.encode()).decode() for what, text in texts.items()}
    context = f"{user}@kubernetes"
    login = {"client-certificate-data": encoded["certificate"], "client-key-data": encoded["key"]}
    if name == "kubelet":
        login = {"client-certificate": KUBELET_CLIENT_CERT, "client-key": KUBELET_CLIENT_CERT}
    return yamltext.to_yaml(
        freeze(
            {
                "apiVersion": "v1",
                "kind": "Config",
                "preferences": {},
                "current-context": context,
                "clusters": [
                    {
                        "name": "kubernetes",
                        "cluster": {
                            "certificate-authority-data": encoded["authority"],
                            "server": machine.url if "admin" in name else machine.local_url,
                        },
                    }
                ],
                "contexts": [{"name": context, "context": {"cluster": "kubernetes", "user": user}}],
                "users": [{"name": user, "user": login}],
            }
        )
    )


def create_key_pair(
    name: str, machine: ControlPlaneNode, now: datetime, seed: object
) -> dict[str, str]:
    """Return the two files of a CA, a certificate or the service account key `sa`, by path."""
    key = derive_private_key(name, seed)
    private = {f"{PKI}/{name}.key": x509.encode_private_key(key)}
    if name == "sa":
        public = x509.encode_pem("PUBLIC KEY", signing.encode_public_key(key))
        return {**private, f"{PKI}/sa.pub": public}
    if name in AUTHORITIES:
        return {f"{PKI}/{name}.crt": create_ca(name, now, seed), **private}
    return {f"{PKI}/{name}.crt": issue_certificate(name, machine, now, seed), **private}


def keep_names(machine: ControlPlaneNode, read: Callable[[str], str | None]) -> ControlPlaneNode:
    """Add the names and the endpoint in a node's files, which a renewal must preserve."""
    server = re.search(
        r"server: https://([\w.-]+:6443)", read(f"{KUBERNETES_DIR}/admin.conf") or ""
    )
    try:
        names = x509.parse_certificate(read(f"{PKI}/apiserver.crt") or "").names
    except ValueError:
        names = machine.extra_names
    return machine._replace(endpoint=server[1] if server else machine.endpoint, extra_names=names)


def create_pki_files(machine: ControlPlaneNode, now: datetime, seed: object) -> dict[str, str]:
    """Return all certificates, keys and kubeconfigs by path."""
    contents: dict[str, str] = {}
    for name in (*AUTHORITIES, *CERTIFICATE_SPECS, "sa"):
        contents |= create_key_pair(name, machine, now, seed)
    for name in USERS:
        contents[f"{KUBERNETES_DIR}/{name}.conf"] = create_kubeconfig(name, machine, now, seed)
    return contents


def extract_client_certificate(kubeconfig_text: str) -> str:
    """Return the PEM client certificate embedded in a kubeconfig, or an empty string."""
    match = re.search(r"client-certificate-data: (\S+)", kubeconfig_text)
    return base64.b64decode(match[1]).decode() if match else ""
