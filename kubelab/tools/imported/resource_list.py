"""The resources to import from a cluster, and what is lost if one cannot be read.

`reader.py` lists only these resources, and `role.py` derives its RBAC rules from the same table.
Secrets are not included, and `Server.get` in `server.py` refuses to request them.
"""

from __future__ import annotations

from typing import NamedTuple

# The namespace of the node Leases. No other Leases are read.
LEASES = "kube-node-lease"


class ResourceGroup(NamedTuple):
    """Space-separated resources of one API group, and the consequence of not reading them."""

    group: str
    plurals: str
    price: str
    namespace: str = ""


ADMISSION = (
    "validatingadmissionpolicies validatingadmissionpolicybindings "
    "validatingwebhookconfigurations mutatingwebhookconfigurations"
)
# Nodes come first, because nothing else is useful without them.
ALL = (
    ResourceGroup("", "nodes", "there is nothing to simulate"),
    ResourceGroup("", "namespaces", "namespace selectors and Pod Security levels may be wrong"),
    ResourceGroup("", "pods", "it is unknown what runs on each node"),
    ResourceGroup(
        "apps",
        "deployments replicasets statefulsets daemonsets controllerrevisions",
        "it is unknown whether lost pods are replaced",
    ),
    ResourceGroup("batch", "jobs cronjobs", "it is unknown whether lost pods are replaced"),
    ResourceGroup("", "replicationcontrollers", "it is unknown whether lost pods are replaced"),
    ResourceGroup(
        "autoscaling", "horizontalpodautoscalers", "autoscaling is not taken into account"
    ),
    ResourceGroup(
        "policy", "poddisruptionbudgets", "the real cluster may block evictions that succeed here"
    ),
    ResourceGroup("", "services", "it is unknown which Services keep their endpoints"),
    ResourceGroup(
        "discovery.k8s.io", "endpointslices", "it is unknown which Services keep their endpoints"
    ),
    ResourceGroup("networking.k8s.io", "networkpolicies", "it is unknown which traffic is allowed"),
    ResourceGroup(
        "",
        "persistentvolumeclaims persistentvolumes",
        "results for pods with persistent volumes may be wrong",
    ),
    ResourceGroup(
        "storage.k8s.io",
        "storageclasses csidrivers csinodes csistoragecapacities volumeattachments",
        "results for pods with persistent volumes may be wrong",
    ),
    ResourceGroup(
        "resource.k8s.io",
        "deviceclasses resourceclaims resourceclaimtemplates resourceslices",
        "results for pods with ResourceClaims may be wrong",
    ),
    ResourceGroup("scheduling.k8s.io", "priorityclasses", "new pods may get the wrong priority"),
    ResourceGroup(
        "node.k8s.io", "runtimeclasses", "new pods may be missing their RuntimeClass overhead"
    ),
    ResourceGroup(
        "", "resourcequotas limitranges", "the real cluster may reject pods that are admitted here"
    ),
    ResourceGroup(
        "admissionregistration.k8s.io",
        ADMISSION,
        "the real cluster may modify or reject pods that are admitted here",
    ),
    ResourceGroup(
        "apiextensions.k8s.io", "customresourcedefinitions", "custom resources are left out"
    ),
    ResourceGroup(
        "coordination.k8s.io", "leases", "the last heartbeat of each node is unknown", LEASES
    ),
    ResourceGroup("", "events", "causes that are reported only in events are missed"),
)
CONFIGMAPS = ResourceGroup("", "configmaps", "ConfigMaps are replaced by placeholders")


def get_consequence(resource: str) -> str:
    """Return the consequence of not reading a resource, such as `leases.coordination.k8s.io`."""
    plural, _, group = resource.partition(".")
    for row in (*ALL, CONFIGMAPS):
        if row.group == group and plural in row.plurals.split():
            return row.price
    return "owners of this kind are assumed to exist"
