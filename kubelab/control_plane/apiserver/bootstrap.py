"""The objects that every cluster starts with.

At startup, the API server creates any of these that are missing: the system namespaces, the system
priority classes, and the `kubernetes` Service with its endpoints. The default roles and flow
schemas are defined in the `access` package.

Upstream: pkg/controlplane (system namespaces, the kubernetes service) and
pkg/registry/scheduling/rest.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from ipaddress import ip_network
from typing import Any

from kubelab.api import kinds
from kubelab.api.objects import EMPTY, Obj, freeze, merge_fields, name_of, namespace_of
from kubelab.api.rest import Request, build_url
from kubelab.control_plane.apiserver import default_objects
from kubelab.control_plane.apiserver.access import default_roles, flow_schemas
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.sim.rng import Rng

NAMESPACES = ("kube-system", "default", "kube-public", "kube-node-lease")
USER = "system:apiserver"
PORT = 6443
# etcd allows at most 128 operations per transaction.
MAX_WRITES_PER_TXN = 120
# The paths through which the `kubernetes` Service or its endpoints can be deleted.
KUBERNETES_SERVICE_PATH = re.compile(
    r"/namespaces/default/(services|endpoints|endpointslices)(/kubernetes)?/?$"
)


def build_bootstrap_objects(address: str, service_cidr: str = "10.96.0.0/12") -> list[Obj]:
    """Return the bootstrap objects in creation order. `address` is the API server's IP."""
    manifests: list[dict[str, object]] = [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in NAMESPACES
    ]
    for name, value, text in (
        (
            "system-node-critical",
            2000001000,
            "Used for system critical pods that must not be moved from their current node.",
        ),
        (
            "system-cluster-critical",
            2000000000,
            "Used for system critical pods that must run in "
            "the cluster, but can be moved to another node if necessary.",
        ),
    ):
        manifests.append(
            {
                "apiVersion": "scheduling.k8s.io/v1",
                "kind": "PriorityClass",
                "metadata": {"name": name},
                "value": value,
                "description": text,
                "preemptionPolicy": "PreemptLowerPriority",
            }
        )
    labels = {"component": "apiserver", "provider": "kubernetes"}
    manifests.append(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": "kubernetes", "namespace": "default", "labels": labels},
            "spec": {
                "clusterIP": str(ip_network(service_cidr, strict=False).network_address + 1),
                "type": "ClusterIP",
                "ports": [{"name": "https", "port": 443, "protocol": "TCP", "targetPort": PORT}],
            },
        }
    )
    if address:
        ports = [{"name": "https", "port": PORT, "protocol": "TCP"}]
        manifests.append(
            {
                "apiVersion": "v1",
                "kind": "Endpoints",
                "metadata": {
                    "name": "kubernetes",
                    "namespace": "default",
                    "labels": {"endpointslice.kubernetes.io/skip-mirror": "true"},
                },
                "subsets": [{"addresses": [{"ip": address}], "ports": ports}],
            }
        )
        manifests.append(
            {
                "apiVersion": "discovery.k8s.io/v1",
                "kind": "EndpointSlice",
                "metadata": {
                    "name": "kubernetes",
                    "namespace": "default",
                    "labels": {"kubernetes.io/service-name": "kubernetes"},
                },
                "addressType": "IPv4",
                "ports": ports,
                "endpoints": [{"addresses": [address], "conditions": {"ready": True}}],
            }
        )
    return [freeze(obj) for obj in manifests]


def build_create_request(obj: Obj) -> Request:
    """Build the request that creates a bootstrap object."""
    kind = kinds.get_by_kind(obj["apiVersion"], obj["kind"])
    return Request("POST", build_url(kind, namespace_of(obj)), EMPTY, EMPTY, obj, USER)


def iter_bootstrap_transactions(
    chance: Rng, now: str, cidrs: Sequence[str], *, with_accounts: bool
) -> Iterator[Any]:
    """Yield the transactions that create the default roles, flow schemas and other defaults.

    Each transaction applies only if its objects do not exist yet. The writes are batched to stay
    within etcd's limit.
    """
    writes = []
    own = default_objects.build_default_objects(cidrs, now)
    for obj in (
        *default_roles.build_default_objects(),
        *(default_roles.build_service_accounts() if with_accounts else ()),
        *flow_schemas.build_default_objects(now),
        *own,
    ):
        kind = kinds.get_by_kind(obj["apiVersion"], obj["kind"])
        # Recorded commands can contain tokens, and so the UIDs of accounts, which must not shift.
        is_newer = name_of(obj) == "v1.storagemigration.k8s.io"
        uid = (Rng(now, name_of(obj)) if is_newer else chance).generate_uid()
        metadata = merge_fields(obj["metadata"], uid=uid, creationTimestamp=now)
        key = etcd_keys.build_key_path(kind, namespace_of(obj), name_of(obj))
        writes.append((key, merge_fields(obj, metadata=metadata)))
    for at in range(0, len(writes), MAX_WRITES_PER_TXN):
        (key, first), *others = writes[at : at + MAX_WRITES_PER_TXN]
        write = ConditionalWrite(name_of(first), key, first, 0, first, extra=tuple(others))
        yield etcd_keys.build_transaction(write, 0)
