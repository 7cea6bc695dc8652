"""The Node authorizer, which limits a kubelet to the objects that its pods need.

A kubelet may read its own Node and pods, and the Secrets, ConfigMaps, claims and volumes that those
pods reference. It may also request tokens for their service accounts. `NodeGraph` tracks these
references. Writes are checked again by the NodeRestriction admission plugin. The rules are built
in, so editing the `system:node` ClusterRole does not affect them.

Upstream: plugin/pkg/auth/authorizer/node. Resource claims, resource slices and the Secrets of CSI
drivers are not simulated.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from kubelab.api.helpers.podspecs import get_representative_spec
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, name_of, namespace_of, uid_of
from kubelab.api.rbac.rules import AccessAttributes, rule_allows
from kubelab.control_plane.apiserver.access import default_roles
from kubelab.sim.tree import memoize_by_identity

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

GROUP, USER = "system:nodes", "system:node:"
PODS = "/registry/pods/"
LEASES = "kube-node-lease"
OWN_OBJECT_VERBS = ("create", "delete", "get", "patch", "update")


def get_node_identity(user: str, groups: Any) -> str:
    """Return the node name of a kubelet user, or an empty string for any other user."""
    return user.removeprefix(USER) if user.startswith(USER) and GROUP in groups else ""


class NodeGraph:
    """An index of the objects that each node's pods reference."""

    def __init__(self) -> None:
        # Each bound pod's node, UID and references, and a reference count per node and object.
        self.pods: dict[str, tuple[str, str, tuple[str, ...]]] = {}
        self.reference_counts: dict[tuple[str, str], int] = {}
        # Pods that changed since the last lookup. None marks a deleted pod.
        self.changed: dict[str, Obj | None] = {}

    def replace_pods(self, pods: dict[str, Obj]) -> None:
        """Replace all pods in the index."""
        self.pods, self.reference_counts, self.changed = {}, {}, dict(pods)

    def put(self, key: str, pod: Obj | None) -> None:
        """Record a pod change, which is indexed at the next lookup."""
        self.changed[key] = pod

    def _index_changed_pods(self) -> None:
        changed, self.changed = self.changed, {}
        for key, pod in changed.items():
            self._index_pod(key, pod)

    def _index_pod(self, key: str, pod: Obj | None) -> None:
        """Update the index for one pod. A bound pod's references never change."""
        entry = self.pods.get(key)
        node = str(pod["spec"].get("nodeName") or "") if pod is not None else ""
        if pod is None or not node or (entry is not None and entry[1] != uid_of(pod)):
            if entry is not None:
                del self.pods[key]
                for reference in entry[2]:
                    self._adjust_reference_count(entry[0], reference, -1)
                entry = None
        if pod is None or not node or entry is not None:
            return
        references = tuple(dict.fromkeys(_iter_pod_references(pod)))
        self.pods[key] = (node, uid_of(pod), references)
        for reference in references:
            self._adjust_reference_count(node, reference, 1)

    def _adjust_reference_count(self, node: str, reference: str, step: int) -> None:
        count = self.reference_counts.get((node, reference), 0) + step
        if count:
            self.reference_counts[node, reference] = count
        else:
            del self.reference_counts[node, reference]

    def has_reference(self, node: str, resource: str, namespace: str, name: str) -> bool:
        """Check whether an object is a pod on the node or is referenced by one."""
        if self.changed:
            self._index_changed_pods()
        key = f"{namespace}/{name}"
        if resource == "pods":
            return key in self.pods and self.pods[key][0] == node
        return (node, f"{resource} {key}") in self.reference_counts


def _iter_pod_references(pod: Obj) -> Iterator[str]:
    """Yield the objects that a pod references, as `resource namespace/name`."""
    space = namespace_of(pod)
    for resource, name in _list_spec_references(get_representative_spec(pod["spec"])):
        # The claim of an ephemeral volume is prefixed with the pod's name.
        yield f"{resource} {space}/{name_of(pod) if name.startswith('-') else ''}{name}"


@memoize_by_identity
def _list_spec_references(spec: Obj) -> list[tuple[str, str]]:
    """Return the resource and name of each object that a pod spec references."""
    references = [("serviceaccounts", spec.get("serviceAccountName", ""))]
    references += [
        ("secrets", row.get("name", "")) for row in spec.get("imagePullSecrets") or NOTHING
    ]
    for volume in spec.get("volumes") or NOTHING:
        for source in (volume, *get(volume, "projected", "sources", default=NOTHING)):
            if source.get("secret"):
                secret = source["secret"]
                references.append(("secrets", secret.get("secretName") or secret.get("name", "")))
            if source.get("configMap"):
                references.append(("configmaps", source["configMap"].get("name", "")))
        if volume.get("persistentVolumeClaim"):
            claim = volume["persistentVolumeClaim"].get("claimName", "")
            references.append(("persistentvolumeclaims", claim))
        if volume.get("ephemeral"):
            references.append(("persistentvolumeclaims", f"-{volume.get('name', '')}"))
    for field in ("initContainers", "containers", "ephemeralContainers"):
        for container in spec.get(field) or NOTHING:
            rows = [(row, "Ref") for row in container.get("envFrom") or NOTHING]
            rows += [
                (row.get("valueFrom") or EMPTY, "KeyRef") for row in container.get("env") or NOTHING
            ]
            for row, ending in rows:
                for kind, resource in (("secret", "secrets"), ("configMap", "configmaps")):
                    if row.get(kind + ending):
                        references.append((resource, row[kind + ending].get("name", "")))
    return references


def get_denial_reason(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    """Return why a node's request is denied: None if it is allowed, "" if no rule applies."""
    authorizer = None if ask.path else AUTHORIZERS.get((ask.group, ask.resource))
    if authorizer is not None:
        return authorizer(server, node, ask)
    return None if find_static_rule(ask.verb, ask.group, ask.full_resource) is not None else ""


@lru_cache(maxsize=1024)
def find_static_rule(verb: str, group: str, resource: str) -> Obj | None:
    """Return the static node rule that allows an action, if there is one."""
    ask = AccessAttributes(verb, group, resource)
    return next(
        (
            rule
            for rule in default_roles.get_default_role_rules("system:node")
            if rule_allows(rule, ask)
        ),
        None,
    )


# Checks that depend on which node sent the request.


def _authorize_related(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    if not ask.name:
        return "No Object name found"
    if server.relations.has_reference(node, ask.resource, ask.namespace, ask.name):
        return None
    return f"no relationship found between node '{node}' and this object"


def _authorize_read_namespaced_object(
    server: APIServer, node: str, ask: AccessAttributes
) -> str | None:
    """Authorize a read of a Secret or ConfigMap."""
    if ask.verb not in ("get", "list", "watch"):
        return "can only read resources of this type"
    if ask.subresource:
        return "cannot read subresource"
    if not ask.namespace:
        return "can only read namespaced object of this type"
    return _authorize_related(server, node, ask)


def _authorize_get(ask: AccessAttributes) -> str | None:
    """Return a denial unless the request is a get of a single object."""
    if ask.verb != "get":
        return "can only get individual resources of this type"
    return "cannot get subresource" if ask.subresource else None


def _authorize_claim(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    if ask.subresource == "status":
        if ask.verb not in ("update", "patch"):
            return "can only get/update/patch this type"
        return _authorize_related(server, node, ask)
    return _authorize_get(ask) or _authorize_related(server, node, ask)


def _authorize_volume(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    """Authorize access to a volume through the claim that it is bound to."""
    volume = server.get_cached_object("/registry/persistentvolumes/", ask.name) or EMPTY
    claim = get(volume, "spec", "claimRef", default=EMPTY)
    place = {"namespace": claim.get("namespace", ""), "name": claim.get("name", "")}
    claim_access = ask._replace(resource="persistentvolumeclaims", **place)
    reason = _authorize_get(ask)
    if reason is None and not claim:
        reason = f"no relationship found between node '{node}' and this object"
    return reason or _authorize_related(server, node, claim_access)


def _authorize_volume_attachment(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    attachment = server.get_cached_object("/registry/volumeattachments/", ask.name)
    is_own = attachment is not None and get(attachment, "spec", "nodeName") == node
    return _authorize_get(ask) or (
        None if is_own else f"no relationship found between node '{node}' and this object"
    )


def _authorize_create_token(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    if ask.verb != "create" or not ask.name:
        return "can only create tokens for individual service accounts"
    if ask.subresource != "token":
        return "can only create token subresource of serviceaccount"
    return _authorize_related(server, node, ask)


def _authorize_lease(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    if ask.verb not in OWN_OBJECT_VERBS:
        return "can only get, create, update, patch, or delete a node lease"
    if ask.namespace != LEASES:
        return f'can only access leases in the "{LEASES}" system namespace'
    if ask.verb != "create" and ask.name != node:
        return "can only access node lease with the same name as the requesting node"
    return None


def _authorize_csi_node(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    if ask.verb not in OWN_OBJECT_VERBS:
        return "can only get, create, update, patch, or delete a CSINode"
    if ask.subresource:
        return "cannot authorize CSINode subresources"
    if ask.verb != "create" and ask.name != node:
        return "can only access CSINode with the same name as the requesting node"
    return None


def _authorize_node(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    writes = ("patch", "update") if ask.subresource else ("create", "patch", "update")
    if ask.subresource in ("", "status") and ask.verb in writes:
        # NodeRestriction ensures that a kubelet modifies only its own Node.
        return None
    if ask.subresource or ask.verb not in ("get", "list", "watch"):
        return ""
    if ask.name == node:
        return None
    what = f"'{ask.name}'" if ask.name else "all nodes"
    return f"node '{node}' cannot read {what}, only its own Node object"


def _authorize_pod(server: APIServer, node: str, ask: AccessAttributes) -> str | None:
    if (ask.subresource, ask.verb) in POD_WRITES:
        # NodeRestriction ensures that a kubelet modifies only its own pods.
        return None
    if ask.subresource or ask.verb not in ("get", "list", "watch"):
        return ""
    if ask.verb != "get":
        own_selectors = (f"spec.nodeName={node}", f"spec.nodeName=={node}")
        if any(part in own_selectors for part in ask.fields.split(",")):
            return None
        if not ask.name:
            return "can only list/watch pods with spec.nodeName field selector"
    return _authorize_related(server, node, ask)


POD_WRITES = {
    ("", "create"),
    ("", "delete"),
    ("status", "update"),
    ("status", "patch"),
    ("eviction", "create"),
}
AUTHORIZERS: dict[tuple[str, str], Callable[[Any, str, AccessAttributes], str | None]] = {
    ("", "secrets"): _authorize_read_namespaced_object,
    ("", "configmaps"): _authorize_read_namespaced_object,
    ("", "persistentvolumeclaims"): _authorize_claim,
    ("", "persistentvolumes"): _authorize_volume,
    ("storage.k8s.io", "volumeattachments"): _authorize_volume_attachment,
    ("", "serviceaccounts"): _authorize_create_token,
    ("coordination.k8s.io", "leases"): _authorize_lease,
    ("storage.k8s.io", "csinodes"): _authorize_csi_node,
    ("", "nodes"): _authorize_node,
    ("", "pods"): _authorize_pod,
}
