"""RBAC roles for add-ons, in the table format of `default_roles.py`.

These cover kube-proxy, which reads its own ConfigMap, and the add-ons that are simulated without
pods: the network policy agents, metrics-server and the default storage provisioner. They start with
the nodes, so their roles exist from the beginning.

Upstream: the RBAC part of each add-on's manifest, and cmd/kubeadm/app/phases/addons/proxy.
"""

from __future__ import annotations

READ = "get list watch"

# ClusterRoles.
ROLES: dict[str, tuple[str, ...]] = {
    "external-attacher-runner": (
        f"{READ} | - | persistentvolumes",
        f"{READ} | storage.k8s.io | csinodes volumeattachments",
        "patch update | storage.k8s.io | volumeattachments/status",
    ),
    "kube-network-policies": (
        "list watch | - | pods namespaces",
        "list watch | networking.k8s.io | networkpolicies",
    ),
    "system:metrics-server": ("get | - | nodes/metrics", f"{READ} | - | pods nodes"),
}
# ClusterRoleBindings, as (role, service account in kube-system).
BINDINGS: dict[str, tuple[str, str]] = {
    "directory-attacher": ("external-attacher-runner", "directory-provisioner"),
    "directory-provisioner": ("system:persistent-volume-provisioner", "directory-provisioner"),
    "kube-network-policies": ("kube-network-policies", "kube-network-policies"),
    "metrics-server:system:auth-delegator": ("system:auth-delegator", "metrics-server"),
    "system:metrics-server": ("system:metrics-server", "metrics-server"),
}
# The rules and the subject of the `kube-proxy` Role in kube-system.
PROXY_RULES = (f"{READ} | - | configmaps | kube-proxy",)
PROXY_USER = "system:kube-proxy"
ACCOUNTS = ("directory-provisioner", "kube-network-policies", "metrics-server")
