"""The identity Lease of an API server, named `apiserver-<hash>` in kube-system.

Each replica creates its Lease at startup and renews it every 10 seconds. The Lease expires after an
hour without renewal.

Upstream: pkg/controlplane/instance.go (the apiserver identity lease) and
k8s.io/component-helpers/apimachinery/lease.
"""

from __future__ import annotations

import base64
import hashlib

from kubelab.api import kinds
from kubelab.api.objects import Obj, freeze
from kubelab.api.rest import MERGE_PATCH, Request, build_url
from kubelab.sim.kernel import format_micro_timestamp

RENEW_SECONDS, LEASE_SECONDS = 10, 3600
NAMESPACE = "kube-system"
KIND = kinds.get_by_qualified_name("coordination.k8s.io/v1/Lease")
USER, GROUPS = "system:apiserver", ("system:masters",)
PATCH = Obj({"Content-Type": MERGE_PATCH})


def lease_name(host: str) -> str:
    """Return the Lease name for the API server on a host."""
    digest = hashlib.sha256(host.encode()).digest()[:16]
    return f"apiserver-{base64.b32encode(digest).decode().rstrip('=').lower()}"


def build_create_request(host: str, identity: str, now_ns: int) -> Request:
    """Build the request that creates the Lease. It fails if the Lease already exists."""
    name = lease_name(host)
    body = freeze(
        {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": name,
                "namespace": NAMESPACE,
                "labels": {
                    "apiserver.kubernetes.io/identity": "kube-apiserver",
                    "kubernetes.io/hostname": host,
                },
            },
            "spec": _build_lease_spec(name, identity, now_ns),
        }
    )
    return Request("POST", build_url(KIND, NAMESPACE), body=body, user=USER, groups=GROUPS)


def build_renew_request(host: str, identity: str, now_ns: int) -> Request:
    """Build the request that renews the Lease."""
    name = lease_name(host)
    body = freeze({"spec": _build_lease_spec(name, identity, now_ns)})
    path = build_url(KIND, NAMESPACE, name)
    return Request("PATCH", path, headers=PATCH, body=body, user=USER, groups=GROUPS)


def _build_lease_spec(name: str, identity: str, now_ns: int) -> Obj:
    return freeze(  # type: ignore[no-any-return]
        {
            "holderIdentity": f"{name}_{identity}",
            "leaseDurationSeconds": LEASE_SECONDS,
            "renewTime": format_micro_timestamp(now_ns),
        }
    )
