"""Admission plugins that apply only to certain kinds or users.

The mutating plugins set the default StorageClass and IngressClass, and copy topology labels to
bound pods. The validating plugins restrict a node to its own objects (NodeRestriction), and require
permission for a signer to approve or sign certificates.

Upstream: plugin/pkg/admission/{storage/storageclass/setdefault, network/defaultingressclass,
podtopologylabels, noderestriction, certificates}.
"""

from __future__ import annotations

import base64
import binascii
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from kubelab.api import errors
from kubelab.api.helpers.volumes import get_default_class
from kubelab.api.kinds import Kind
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    annotations_of,
    get,
    labels_of,
    name_of,
    uid_of,
    with_,
)
from kubelab.api.rbac.rules import AccessAttributes
from kubelab.control_plane.apiserver.access import rbac
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.sim.records.passages import Actor, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

NODES, NODE_USER = "system:nodes", "system:node:"
TOPOLOGY = ("topology.kubernetes.io/zone", "topology.kubernetes.io/region")
# The reserved labels that a kubelet may set on its Node.
KUBELET_LABELS = (
    "kubernetes.io/hostname",
    "kubernetes.io/arch",
    "kubernetes.io/os",
    "node.kubernetes.io/instance-type",
    "beta.kubernetes.io/arch",
    "beta.kubernetes.io/os",
    "beta.kubernetes.io/instance-type",
    "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone",
    "failure-domain.beta.kubernetes.io/region",
    "failure-domain.beta.kubernetes.io/zone",
)
KUBELET_LABEL_NAMESPACES = ("kubelet.kubernetes.io", "node.kubernetes.io")
ALREADY_DEFAULT = "PriorityClass {} is already marked as default. Only one default can exist"
MIRROR = "kubernetes.io/config.mirror"
QUOTA_CHECKED_ON_UPDATE = (("", "Service"), ("", "PersistentVolumeClaim"))
NODE_RESTRICTION = Actor("NodeRestriction")


def run_mutating_plugins(
    server: APIServer,
    pending: PendingRequest,
    kind: Kind,
    operation: str,
    obj: Obj,
    old: Obj | None,
) -> Obj:
    """Run the mutating plugins on a created or updated object. May raise ApiError."""
    if NODES in pending.request.groups:
        enforce_node_restriction(server, pending, kind, operation, obj, old)
    if operation == "CREATE" and not pending.route.subresource:
        name, filler = DEFAULTERS.get((kind.group, kind.kind), ("", None))
        if filler is not None and name not in server.left_out:
            obj = filler(server, pending, obj)
    return obj


def run_validating_plugins(
    server: APIServer,
    pending: PendingRequest,
    kind: Kind,
    operation: str,
    obj: Obj | None,
    old: Obj | None,
) -> None:
    """Run the validating plugins, and raise ApiError if one rejects the request."""
    if operation == "DELETE" and NODES in pending.request.groups:
        enforce_node_restriction(server, pending, kind, operation, obj, old)
    if kind.kind == "PriorityClass" and obj is not None and obj.get("globalDefault"):
        for other in server.caches["/registry/priorityclasses/"].list_objects():
            if other.get("globalDefault") and name_of(other) != name_of(obj):
                pending.progress.enter(Stage.VALIDATING, Actor("Priority"))
                text = ALREADY_DEFAULT.format(name_of(other))
                raise errors.new_forbidden(kind, name_of(obj), text)
    if kind.kind == "CertificateSigningRequest" and obj is not None:
        _admit_certificate_request(server, pending, kind, obj, old)


# Defaults.


def _set_default_storage_class(server: APIServer, pending: PendingRequest, obj: Obj) -> Obj:
    """Set the default StorageClass on a claim. An empty class name counts as already set."""
    spec = obj.get("spec")
    beta = "volume.beta.kubernetes.io/storage-class"
    if not spec or spec.get("storageClassName") is not None or beta in annotations_of(obj):
        return obj
    classes = server.caches["/registry/storageclasses/"].list_objects()
    default_class = get_default_class(classes)
    if default_class is None:
        return obj
    pending.record_mutation("DefaultStorageClass", name_of(default_class))
    changed: Obj = with_(obj, ("spec", "storageClassName"), name_of(default_class))
    actor = Actor("DefaultStorageClass", "StorageClass", name_of(default_class))
    pending.progress.add(Stage.MUTATING, actor, changed)
    return changed


def _set_default_ingress_class(server: APIServer, pending: PendingRequest, obj: Obj) -> Obj:
    """Set the default IngressClass on an Ingress that has no class."""
    old = "kubernetes.io/ingress.class"
    if get(obj, "spec", "ingressClassName") is not None or old in annotations_of(obj):
        return obj
    classes = server.caches["/registry/ingressclasses/"].list_objects()
    default_class = get_default_class(classes, "ingressclass.kubernetes.io/is-default-class")
    if default_class is None:
        return obj
    pending.record_mutation("DefaultIngressClass", name_of(default_class))
    changed: Obj = with_(obj, ("spec", "ingressClassName"), name_of(default_class))
    actor = Actor("DefaultIngressClass", "IngressClass", name_of(default_class))
    pending.progress.add(Stage.MUTATING, actor, changed)
    return changed


def add_topology_labels(server: APIServer, pod: Obj, node: str) -> Obj:
    """Copy a node's zone and region labels to a pod that is being bound to it."""
    if "PodTopologyLabels" in server.left_out:
        return pod
    labels = labels_of(server.get_cached_object("/registry/minions/", node) or EMPTY)
    for key in TOPOLOGY:
        if labels.get(key) and labels_of(pod).get(key) != labels[key]:
            pod = with_(pod, ("metadata", "labels", key), labels[key])
    return pod


DEFAULTERS: dict[tuple[str, str], tuple[str, Callable[[Any, PendingRequest, Obj], Obj]]] = {
    ("", "PersistentVolumeClaim"): ("DefaultStorageClass", _set_default_storage_class),
    ("networking.k8s.io", "Ingress"): ("DefaultIngressClass", _set_default_ingress_class),
}

# Certificates.


def _admit_certificate_request(
    server: APIServer, pending: PendingRequest, kind: Kind, obj: Obj, old: Obj | None
) -> None:
    signer = get(obj, "spec", "signerName", default="")
    subresource, off = pending.route.subresource, server.left_out
    if subresource == "approval" and "CertificateApproval" not in off:
        _authorize_signer(server, pending, obj, kind, "approve", signer)
    elif (
        subresource == "status"
        and "CertificateSigning" not in off
        and (get(old, "status", "certificate") != get(obj, "status", "certificate"))
    ):
        _authorize_signer(server, pending, obj, kind, "sign", signer)
    elif not subresource and old is None and signer == "kubernetes.io/kube-apiserver-client":
        try:
            pem = base64.b64decode(get(obj, "spec", "request", default=""))
            content = base64.b64decode(b"".join(pem.split(b"\n")[1:-2])) + pem
        except (binascii.Error, ValueError):
            return
        if b"system:masters" in content:
            pending.progress.enter(Stage.VALIDATING, Actor("CertificateSubjectRestriction"))
            text = f"use of {signer} signer with system:masters group is not allowed"
            raise errors.new_forbidden(kind, name_of(obj), text)


def _authorize_signer(
    server: APIServer, pending: PendingRequest, obj: Obj, kind: Kind, verb: str, signer: str
) -> None:
    """Raise ApiError unless the user may act for a signer or for all signers in its domain."""
    plugin = "CertificateApproval" if verb == "approve" else "CertificateSigning"
    pending.progress.enter(Stage.VALIDATING, Actor(plugin))
    domain = f"{signer.partition('/')[0]}/*"
    for name in (signer, domain):
        ask = AccessAttributes(verb, "certificates.k8s.io", "signers", "", "", name)
        if rbac.is_allowed(server, pending.request.user, pending.request.groups, ask)[0]:
            pending.progress.leave()
            return
    text = f'user not permitted to {verb} requests with signerName "{signer}"'
    raise errors.new_forbidden(kind, name_of(obj), text)


# Nodes.


def enforce_node_restriction(
    server: APIServer,
    pending: PendingRequest,
    kind: Kind,
    operation: str,
    obj: Obj | None,
    old: Obj | None,
) -> None:
    """Run NodeRestriction: raise ApiError 403 if a node modifies an object it does not own."""
    user = pending.request.user
    if not user.startswith(NODE_USER) or "NodeRestriction" in server.left_out:
        return
    pending.progress.enter(Stage.MUTATING, NODE_RESTRICTION)
    node = user.removeprefix(NODE_USER)
    subresource, name = (
        pending.route.subresource,
        pending.route.name or name_of(obj or old or EMPTY),
    )
    problem = ""
    if kind.kind == "Pod":
        problem = _admit_pod(server, node, subresource, operation, obj, old)
    elif kind.kind == "Node":
        problem = _admit_node(node, name, operation, obj, old)
    elif kind.kind == "PersistentVolumeClaim" and subresource != "status":
        problem = "may only update PVC status"
    elif kind.kind == "Lease":
        if pending.route.namespace != "kube-node-lease":
            problem = 'can only access leases in the "kube-node-lease" system namespace'
        elif name != node:
            problem = "can only access node lease with the same name as the requesting node"
    elif kind.kind == "CSINode" and name != node:
        problem = "can only access CSINode with the same name as the requesting node"
    if problem:
        raise errors.new_forbidden(kind, name, problem)
    pending.progress.leave()


def _admit_pod(
    server: APIServer, node: str, subresource: str, operation: str, obj: Obj | None, old: Obj | None
) -> str:
    if subresource == "status":
        if get(old, "spec", "nodeName") != node:
            return (
                f'node "{node}" can only update pod status for pods with spec.nodeName set to '
                "itself"
            )
        if labels_of(old or EMPTY) != labels_of(obj or EMPTY):
            return f'node "{node}" cannot update labels through pod status'
        return ""
    if subresource:
        return (
            f"unexpected pod subresource \"{subresource}\", only 'status' and 'eviction' are "
            "allowed"
        )
    if operation == "DELETE":
        if get(old, "spec", "nodeName") != node:
            return f'node "{node}" can only delete pods with spec.nodeName set to itself'
        return ""
    if operation != "CREATE" or obj is None:
        return (
            f'unexpected operation "{operation}", node "{node}" can only create and delete mirror '
            "pods"
        )
    return _admit_mirror_pod(server, node, obj)


def _admit_mirror_pod(server: APIServer, node: str, pod: Obj) -> str:
    """Allow a node to create only its own mirror pods, without references to API objects."""
    owners = get(pod, "metadata", "ownerReferences", default=NOTHING)
    own = f'node "{node}"'
    if MIRROR not in annotations_of(pod):
        return f'pod does not have "{MIRROR}" annotation, {own} can only create mirror pods'
    if get(pod, "spec", "nodeName") != node:
        return f"{own} can only create pods with spec.nodeName set to itself"
    if len(owners) > 1:
        return f"{own} can only create pods with a single owner reference set to itself"
    itself = f"{own} can only create pods with an owner reference set to itself"
    if not owners:
        return itself
    owner = owners[0]
    if (owner.get("apiVersion"), owner.get("kind"), owner.get("name")) != ("v1", "Node", node):
        return itself
    if not owner.get("controller"):
        return f"{own} can only create pods with a controller owner reference set to itself"
    if owner.get("blockOwnerDeletion"):
        return f"{own} must not set blockOwnerDeletion on an owner reference"
    uid = uid_of(server.get_cached_object("/registry/minions/", node) or EMPTY)
    if owner.get("uid") != uid:
        return f"node {node} UID mismatch: expected {owner.get('uid')} got {uid}"
    if get(pod, "spec", "serviceAccountName"):
        return f"{own} can not create pods that reference a service account"
    for volume in get(pod, "spec", "volumes", default=NOTHING):
        for field, word in (
            ("secret", "secrets"),
            ("configMap", "configmaps"),
            ("persistentVolumeClaim", "persistentvolumeclaims"),
        ):
            if volume.get(field) is not None:
                return f"{own} can not create pods that reference {word}"
    return ""


def _admit_node(node: str, name: str, operation: str, obj: Obj | None, old: Obj | None) -> str:
    if name != node:
        return f'node "{node}" is not allowed to modify node "{name}"'
    if obj is None:
        return ""
    before, after = labels_of(old or EMPTY), labels_of(obj)
    changed = sorted(k for k in {**before, **after} if before.get(k) != after.get(k))
    forbidden = ", ".join(key for key in changed if is_forbidden_label(key))
    if operation == "CREATE":
        if forbidden:
            return f'node "{node}" is not allowed to set the following labels: {forbidden}'
        return ""
    if get(old, "spec", "taints", default=NOTHING) != get(obj, "spec", "taints", default=NOTHING):
        return f'node "{node}" is not allowed to modify taints'
    return f"is not allowed to modify labels: {forbidden}" if forbidden else ""


def is_forbidden_label(key: str) -> bool:
    """Check whether a label is reserved, so that a node cannot use it to attract workloads."""
    space = key.partition("/")[0] if "/" in key else ""
    restricted = "node-restriction.kubernetes.io"
    if space == restricted or space.endswith(f".{restricted}"):
        return True
    official = any(
        space == domain or space.endswith(f".{domain}") for domain in ("kubernetes.io", "k8s.io")
    )
    is_kubelet_label = key in KUBELET_LABELS or any(
        space == domain or space.endswith(f".{domain}") for domain in KUBELET_LABEL_NAMESPACES
    )
    return official and not is_kubelet_label
