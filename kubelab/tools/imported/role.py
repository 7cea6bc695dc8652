"""RBAC manifests that grant the list and watch permissions needed to read a cluster.

The built-in `view` role cannot list nodes, PersistentVolumes and other cluster-scoped resources.
The rules here come from `resource_list.py`. Node Leases get a separate Role in their namespace.

Upstream: the built-in roles are in plugin/pkg/auth/authorizer/rbac/bootstrappolicy/policy.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.formats.yamltext import to_yaml
from kubelab.tools.imported import resource_list

NAME = "kubelab-reader"
GROUP = "rbac.authorization.k8s.io"
# The default subject.
ACCOUNT = "kube-system:kubelab"


def build_objects(subject: dict[str, Any], *, configmaps: bool = False) -> list[dict[str, Any]]:
    """Return the roles and bindings for a subject, plus its ServiceAccount if it is one."""
    rows = (*resource_list.ALL, *((resource_list.CONFIGMAPS,) if configmaps else ()))
    manifests: list[dict[str, Any]] = []
    if subject["kind"] == "ServiceAccount":
        metadata = {"name": subject["name"], "namespace": subject["namespace"]}
        manifests.append({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
    for namespace in dict.fromkeys(row.namespace for row in rows):
        kind, metadata = "ClusterRole", {"name": NAME}
        if namespace:
            kind, metadata = "Role", {"name": NAME, "namespace": namespace}
        groups: dict[str, list[str]] = {}
        for row in rows:
            if row.namespace == namespace:
                groups.setdefault(row.group, []).extend(row.plurals.split())
        rules = [
            {"apiGroups": [group], "resources": plurals, "verbs": ["list", "watch"]}
            for group, plurals in groups.items()
        ]
        head = {"apiVersion": f"{GROUP}/v1", "metadata": metadata}
        manifests.append({**head, "kind": kind, "rules": rules})
        manifests.append(
            {
                **head,
                "kind": f"{kind}Binding",
                "roleRef": {"apiGroup": GROUP, "kind": kind, "name": NAME},
                "subjects": [subject],
            }
        )
    return manifests


def build_subject(kind: str, name: str) -> dict[str, Any]:
    """Return the RBAC subject for a `User`, `Group` or `ServiceAccount` (`namespace:name`)."""
    if kind == "ServiceAccount":
        namespace, _, name = name.rpartition(":")
        return {"kind": kind, "name": name, "namespace": namespace or "default"}
    return {"apiGroup": GROUP, "kind": kind, "name": name}


def render_yaml(subject: dict[str, Any], *, configmaps: bool = False) -> str:
    """Return the RBAC objects as YAML."""
    return "---\n".join(to_yaml(obj) for obj in build_objects(subject, configmaps=configmaps))
