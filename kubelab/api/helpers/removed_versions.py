"""The API versions that Kubernetes has removed, and what to write instead.

Upstream: the Deprecated API Migration Guide.
"""

from __future__ import annotations

from kubelab.api import kinds

# The built-in groups' last beta versions. Their kinds live on under the same names.
REMOVED_VERSIONS = (
    "extensions/v1beta1", "apps/v1beta1", "apps/v1beta2", "batch/v1beta1", "policy/v1beta1",
    "autoscaling/v2beta1", "autoscaling/v2beta2", "networking.k8s.io/v1beta1",
    "rbac.authorization.k8s.io/v1beta1", "apiextensions.k8s.io/v1beta1",
    "admissionregistration.k8s.io/v1beta1", "apiregistration.k8s.io/v1beta1",
    "certificates.k8s.io/v1beta1", "coordination.k8s.io/v1beta1", "discovery.k8s.io/v1beta1",
    "node.k8s.io/v1beta1", "scheduling.k8s.io/v1beta1", "storage.k8s.io/v1beta1",
)  # fmt: skip
# What else usually has to change in a manifest.
CHANGED_FIELDS = {
    "Ingress": "Each path also needs pathType, and each backend service.name and service.port.",
    **dict.fromkeys(("Deployment", "DaemonSet", "ReplicaSet"), "It also needs spec.selector."),
}


def describe_successor(api_version: str, kind: str) -> str:
    """Say what has replaced a kind in a removed version, or return "" for any other."""
    if api_version not in REMOVED_VERSIONS or kinds.find(api_version, kind):
        return ""
    if kind == "PodSecurityPolicy":
        return "PodSecurityPolicy has been removed. Label the namespace for Pod Security instead."
    known = kinds.resolve(kind)
    if known is None or known.kind != kind:
        return ""
    text = f"{api_version} no longer has {kind}, which needs apiVersion: {known.api_version}."
    return f"{text} {CHANGED_FIELDS.get(kind, '')}".rstrip()
