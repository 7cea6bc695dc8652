"""The table of built-in kinds, with one entry per kind and version.

An entry specifies a kind's names, API path, verbs, subresources and etcd key prefix. Discovery,
routing, validation, kubectl and the client all read this table, while behavior is implemented in
the controllers. A custom resource also gets an entry, which the component that serves it builds
from its CustomResourceDefinition.

Invariants: all versions of a kind share one etcd prefix, the preferred version is listed first, and
entries never change.

Upstream: the storage providers in pkg/registry/*/rest and the scheme of k8s.io/api. Alpha and beta
versions are omitted because a real server does not serve them by default.
"""

from __future__ import annotations

import difflib
from dataclasses import dataclass, field
from functools import cache, lru_cache
from typing import NamedTuple

from kubelab.sim.tree import Arr, Obj

ALL_VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")
READ_WRITE = ("get", "patch", "update")


class UnknownKind(LookupError):
    """Raised with kubectl's message for an unknown apiVersion and kind."""


@dataclass(frozen=True, slots=True)
class Kind:
    """One version of a kind.

    `prefix` is its key prefix in etcd. `field_labels` are the field selectors that it supports in
    addition to metadata.name and metadata.namespace.
    """

    group: str
    version: str
    kind: str
    plural: str
    singular: str
    namespaced: bool
    short_names: tuple[str, ...]
    categories: tuple[str, ...]
    verbs: tuple[str, ...]
    subresources: tuple[str, ...]
    prefix: str
    field_labels: tuple[str, ...]
    # The value of `apiVersion`, such as `v1` or `apps/v1`.
    api_version: str = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        version = f"{self.group}/{self.version}" if self.group else self.version
        object.__setattr__(self, "api_version", version)

    def __hash__(self) -> int:
        return hash((self.group, self.version, self.plural))

    @property
    def path(self) -> str:
        """The URL path of the group and version, such as `/api/v1` or `/apis/apps/v1`."""
        return f"/apis/{self.group}/{self.version}" if self.group else f"/api/{self.version}"

    @property
    def resource(self) -> str:
        """The resource as it appears in errors, such as `pods` or `deployments.apps`."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def group_kind(self) -> str:
        """The kind as it appears in errors, such as `Pod` or `Deployment.apps`."""
        return f"{self.kind}.{self.group}" if self.group else self.kind

    @property
    def built_in_name(self) -> str:
        """The kind if Kubernetes defines it, and otherwise an empty string.

        Rules for one kind compare this, because a custom kind can be called `Service` or `Job` too.
        """
        return self.kind if (self.api_version, self.kind) in _BY_KIND else ""

    @property
    def list_kind(self) -> str:
        """The kind of the corresponding list, such as `PodList`."""
        return f"{self.kind}List"

    @property
    def has_status(self) -> bool:
        """Whether the kind has a status subresource."""
        return "status" in self.subresources

    @property
    def stored(self) -> bool:
        """Whether objects of this kind are persisted. Reviews and bindings are not."""
        return bool(self.prefix)


@dataclass(frozen=True, slots=True, eq=False)
class CustomKind(Kind):
    """One version of a custom resource, as defined by its CustomResourceDefinition.

    `schema` is the structural schema, `columns` are the printer columns, and `storage` is the
    storage version. `scale` contains the paths of the scale subresource and `converter` the
    conversion webhook; either can be empty. Instances compare by identity, because changing a
    definition creates new ones.
    """

    schema: Obj
    columns: Arr
    scale: Obj
    storage: str
    listed: str
    terminating: bool
    deprecation: str
    converter: Obj
    # The schema of the storage version, which prunes objects before they are written.
    storage_schema: Obj | None = None
    # The schema of every version, because older objects may be stored in any of them.
    version_schemas: Obj | None = None

    __eq__ = object.__eq__
    __hash__ = object.__hash__

    @property
    def list_kind(self) -> str:
        return self.listed


class Subresource(NamedTuple):
    """The kind and verbs of a subresource. An empty group and version default to the parent's."""

    group: str
    version: str
    kind: str
    verbs: tuple[str, ...]


def _kind(
    group: str,
    version: str,
    plural: str,
    kind: str,
    *,
    namespaced: bool = True,
    short: str = "",
    categories: str = "",
    verbs: str = "",
    sub: str = "",
    directory: str = "",
    fields: str = "",
) -> Kind:
    """Build a Kind from space-separated lists. It defaults to all verbs and the plural as
    prefix.
    """
    verb_names = tuple(verbs.split()) or ALL_VERBS
    prefix = f"/registry/{directory or plural}/" if "update" in verb_names else ""
    return Kind(
        group,
        version,
        kind,
        plural,
        kind.lower(),
        namespaced,
        tuple(short.split()),
        tuple(categories.split()),
        verb_names,
        tuple(sub.split()),
        prefix,
        tuple(fields.split()),
    )


_ADMISSION = "admissionregistration.k8s.io"
_AUTHZ = "authorization.k8s.io"
_EXT = "api-extensions"
_FLOW = "flowcontrol.apiserver.k8s.io"
_NET = "networking.k8s.io"
_RBAC = "rbac.authorization.k8s.io"
_STORAGE = "storage.k8s.io"
_POD_FIELDS = (
    "spec.nodeName spec.restartPolicy spec.schedulerName spec.serviceAccountName spec.hostNetwork "
    "status.phase status.podIP status.podIPs status.nominatedNodeName"
)
_EVENT_FIELDS = (
    "involvedObject.kind involvedObject.namespace involvedObject.name involvedObject.uid "
    "involvedObject.apiVersion involvedObject.resourceVersion involvedObject.fieldPath "
    "reason reportingComponent source type"
)
_REGARDING_FIELDS = (
    "regarding.kind regarding.namespace regarding.name regarding.uid regarding.apiVersion "
    "regarding.resourceVersion regarding.fieldPath reason reportingController type"
)
_POD_SUB = "attach binding ephemeralcontainers eviction exec log portforward proxy resize status"

# In discovery order: the core group, then other groups by priority, each sorted by resource.
ALL: tuple[Kind, ...] = (
    _kind("", "v1", "bindings", "Binding", verbs="create"),
    _kind("", "v1", "componentstatuses", "ComponentStatus", namespaced=False, short="cs",
         verbs="get list"),
    _kind("", "v1", "configmaps", "ConfigMap", short="cm"),
    _kind("", "v1", "endpoints", "Endpoints", short="ep", directory="services/endpoints"),
    _kind("", "v1", "events", "Event", short="ev", fields=_EVENT_FIELDS),
    _kind("", "v1", "limitranges", "LimitRange", short="limits"),
    _kind("", "v1", "namespaces", "Namespace", namespaced=False, short="ns",
         verbs="create delete get list patch update watch", sub="finalize status",
         fields="status.phase"),
    _kind("", "v1", "nodes", "Node", namespaced=False, short="no", sub="proxy status",
         directory="minions", fields="spec.unschedulable"),
    _kind("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim", short="pvc", sub="status"),
    _kind("", "v1", "persistentvolumes", "PersistentVolume", namespaced=False, short="pv",
         sub="status"),
    _kind("", "v1", "pods", "Pod", short="po", categories="all", sub=_POD_SUB, fields=_POD_FIELDS),
    _kind("", "v1", "podtemplates", "PodTemplate"),
    _kind("", "v1", "replicationcontrollers", "ReplicationController", short="rc",
         categories="all", sub="scale status", directory="controllers", fields="status.replicas"),
    _kind("", "v1", "resourcequotas", "ResourceQuota", short="quota", sub="status"),
    _kind("", "v1", "secrets", "Secret", fields="type"),
    _kind("", "v1", "serviceaccounts", "ServiceAccount", short="sa", sub="token"),
    _kind("", "v1", "services", "Service", short="svc", categories="all", sub="proxy status",
         directory="services/specs", fields="spec.clusterIP spec.type"),
    _kind("apiregistration.k8s.io", "v1", "apiservices", "APIService", namespaced=False,
         categories=_EXT, sub="status", directory="apiregistration.k8s.io/apiservices"),
    _kind("apps", "v1", "controllerrevisions", "ControllerRevision"),
    _kind("apps", "v1", "daemonsets", "DaemonSet", short="ds", categories="all", sub="status"),
    _kind("apps", "v1", "deployments", "Deployment", short="deploy", categories="all",
         sub="scale status"),
    _kind("apps", "v1", "replicasets", "ReplicaSet", short="rs", categories="all",
         sub="scale status", fields="status.replicas"),
    _kind("apps", "v1", "statefulsets", "StatefulSet", short="sts", categories="all",
         sub="scale status"),
    _kind("events.k8s.io", "v1", "events", "Event", short="ev", fields=_REGARDING_FIELDS),
    _kind("authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview",
         namespaced=False, verbs="create"),
    _kind("authentication.k8s.io", "v1", "tokenreviews", "TokenReview", namespaced=False,
         verbs="create"),
    _kind(_AUTHZ, "v1", "localsubjectaccessreviews", "LocalSubjectAccessReview", verbs="create"),
    _kind(_AUTHZ, "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview", namespaced=False,
         verbs="create"),
    _kind(_AUTHZ, "v1", "selfsubjectrulesreviews", "SelfSubjectRulesReview", namespaced=False,
         verbs="create"),
    _kind(_AUTHZ, "v1", "subjectaccessreviews", "SubjectAccessReview", namespaced=False,
         verbs="create"),
    _kind("autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler", short="hpa",
         categories="all", sub="status"),
    _kind("autoscaling", "v1", "horizontalpodautoscalers", "HorizontalPodAutoscaler", short="hpa",
         categories="all", sub="status"),
    _kind("batch", "v1", "cronjobs", "CronJob", short="cj", categories="all", sub="status"),
    _kind("batch", "v1", "jobs", "Job", categories="all", sub="status", fields="status.successful"),
    _kind("certificates.k8s.io", "v1", "certificatesigningrequests", "CertificateSigningRequest",
         namespaced=False, short="csr", sub="approval status", fields="spec.signerName"),
    _kind("certificates.k8s.io", "v1", "clustertrustbundles", "ClusterTrustBundle",
         namespaced=False, fields="spec.signerName"),
    _kind("certificates.k8s.io", "v1", "podcertificaterequests", "PodCertificateRequest",
         sub="status", fields="spec.signerName spec.podName spec.nodeName"),
    _kind(_NET, "v1", "ingressclasses", "IngressClass", namespaced=False),
    _kind(_NET, "v1", "ingresses", "Ingress", short="ing", sub="status", directory="ingress"),
    _kind(_NET, "v1", "ipaddresses", "IPAddress", namespaced=False, short="ip"),
    _kind(_NET, "v1", "networkpolicies", "NetworkPolicy", short="netpol"),
    _kind(_NET, "v1", "servicecidrs", "ServiceCIDR", namespaced=False, sub="status"),
    _kind("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget", short="pdb", sub="status"),
    _kind(_RBAC, "v1", "clusterrolebindings", "ClusterRoleBinding", namespaced=False),
    _kind(_RBAC, "v1", "clusterroles", "ClusterRole", namespaced=False),
    _kind(_RBAC, "v1", "rolebindings", "RoleBinding"),
    _kind(_RBAC, "v1", "roles", "Role"),
    _kind(_STORAGE, "v1", "csidrivers", "CSIDriver", namespaced=False),
    _kind(_STORAGE, "v1", "csinodes", "CSINode", namespaced=False, sub="status"),
    _kind(_STORAGE, "v1", "csistoragecapacities", "CSIStorageCapacity"),
    _kind(_STORAGE, "v1", "storageclasses", "StorageClass", namespaced=False, short="sc"),
    _kind(_STORAGE, "v1", "volumeattachments", "VolumeAttachment", namespaced=False, sub="status"),
    _kind(_STORAGE, "v1", "volumeattributesclasses", "VolumeAttributesClass", namespaced=False,
         short="vac"),
    _kind(_ADMISSION, "v1", "mutatingadmissionpolicies", "MutatingAdmissionPolicy",
         namespaced=False, categories=_EXT),
    _kind(_ADMISSION, "v1", "mutatingadmissionpolicybindings", "MutatingAdmissionPolicyBinding",
         namespaced=False, categories=_EXT),
    _kind(_ADMISSION, "v1", "mutatingwebhookconfigurations", "MutatingWebhookConfiguration",
         namespaced=False, categories=_EXT),
    _kind(_ADMISSION, "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy",
         namespaced=False, categories=_EXT, sub="status"),
    _kind(_ADMISSION, "v1", "validatingadmissionpolicybindings",
         "ValidatingAdmissionPolicyBinding", namespaced=False, categories=_EXT),
    _kind(_ADMISSION, "v1", "validatingwebhookconfigurations", "ValidatingWebhookConfiguration",
         namespaced=False, categories=_EXT),
    _kind("apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition",
         namespaced=False, short="crd crds", categories=_EXT, sub="status",
         directory="apiextensions.k8s.io/customresourcedefinitions"),
    _kind("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass", namespaced=False,
         short="pc"),
    _kind("coordination.k8s.io", "v1", "leases", "Lease"),
    _kind("node.k8s.io", "v1", "runtimeclasses", "RuntimeClass", namespaced=False),
    _kind("discovery.k8s.io", "v1", "endpointslices", "EndpointSlice"),
    _kind("resource.k8s.io", "v1", "deviceclasses", "DeviceClass", namespaced=False),
    _kind("resource.k8s.io", "v1", "devicetaintrules", "DeviceTaintRule", namespaced=False,
         sub="status"),
    _kind("resource.k8s.io", "v1", "resourceclaims", "ResourceClaim", sub="status"),
    _kind("resource.k8s.io", "v1", "resourceclaimtemplates", "ResourceClaimTemplate"),
    _kind("resource.k8s.io", "v1", "resourceslices", "ResourceSlice", namespaced=False,
         fields="spec.nodeName spec.driver"),
    _kind(_FLOW, "v1", "flowschemas", "FlowSchema", namespaced=False, sub="status"),
    _kind(_FLOW, "v1", "prioritylevelconfigurations", "PriorityLevelConfiguration",
         namespaced=False, sub="status"),
    _kind("storagemigration.k8s.io", "v1", "storageversionmigrations", "StorageVersionMigration",
         namespaced=False, sub="status"),
)  # fmt: skip

# The kinds that nothing acts on, and what follows from that. No component watches them when it
# starts, not even the garbage collector, because shared links count a cluster's first steps.
STORED_ONLY = {
    "ClusterTrustBundle": "pods cannot mount it",
    "DeviceTaintRule": "it taints no device and evicts no pod",
    "PodCertificateRequest": "no signer answers it, and it outlives its pod and its namespace",
    "StorageVersionMigration": "no object is rewritten, and its status stays empty",
}

_CONNECT = ("create", "get")
_PROXY = ("create", "delete", "get", "patch", "update")
# Subresources with their own request body. The others (status, resize) use the parent's kind.
_SUBRESOURCES: dict[tuple[str, str], Subresource] = {
    ("namespaces", "finalize"): Subresource("", "", "Namespace", ("update",)),
    ("nodes", "proxy"): Subresource("", "", "NodeProxyOptions", _PROXY),
    ("pods", "attach"): Subresource("", "", "PodAttachOptions", _CONNECT),
    ("pods", "binding"): Subresource("", "", "Binding", ("create",)),
    ("pods", "eviction"): Subresource("policy", "v1", "Eviction", ("create",)),
    ("pods", "exec"): Subresource("", "", "PodExecOptions", _CONNECT),
    ("pods", "log"): Subresource("", "", "Pod", ("get",)),
    ("pods", "portforward"): Subresource("", "", "PodPortForwardOptions", _CONNECT),
    ("pods", "proxy"): Subresource("", "", "PodProxyOptions", _PROXY),
    ("serviceaccounts", "token"): Subresource(
        "authentication.k8s.io", "v1", "TokenRequest", ("create",)
    ),
    ("services", "proxy"): Subresource("", "", "ServiceProxyOptions", _PROXY),
}
_SCALE = Subresource("autoscaling", "v1", "Scale", READ_WRITE)

_BY_PATH = {(row.group, row.version, row.plural): row for row in ALL}
_BY_KIND = {(row.api_version, row.kind): row for row in ALL}


def _index_by_name() -> dict[str, Kind]:
    """Index the kinds by every name that kubectl accepts. The first kind with a name wins."""
    words: dict[str, Kind] = {}
    for row in ALL:
        for name in (row.plural, row.singular, *row.short_names):
            words.setdefault(name, row)
            if row.group:
                words.setdefault(f"{name}.{row.group}", row)
            words.setdefault(f"{name}.{row.version}.{row.group}", row)
    return words


_BY_NAME = _index_by_name()


def find_by_path(group: str, version: str, plural: str) -> Kind | None:
    """Return the kind served at `/apis/<group>/<version>/<plural>`. The core group is empty."""
    return _BY_PATH.get((group, version, plural))


def find(api_version: str, kind: str) -> Kind | None:
    """Look up an apiVersion and kind, or return None."""
    return _BY_KIND.get((api_version, kind))


def get_by_kind(api_version: str, kind: str) -> Kind:
    """Look up an apiVersion and kind. Raises UnknownKind."""
    row = _BY_KIND.get((api_version, kind))
    if row is None:
        raise UnknownKind(f'no matches for kind "{kind}" in version "{api_version}"')
    return row


def get_by_qualified_name(name: str) -> Kind:
    """Look up a name such as `v1/Pod` or `apps/v1/Deployment`. Raises UnknownKind."""
    api_version, _, kind = name.rpartition("/")
    return get_by_kind(api_version, kind)


def resolve(word: str) -> Kind | None:
    """Resolve a kubectl resource name such as `po`, `deploy`, `deployments.apps` or `Pod`."""
    return _BY_NAME.get(word.lower())


# Views often look up custom kinds, such as HTTPRoute. Each lookup tries the built-in kinds first,
# and builds an error with a suggestion.
@lru_cache(maxsize=128)
def suggest_resource(word: str) -> str | None:
    """Return the resource whose name is closest to an unknown name, if any."""
    near = difflib.get_close_matches(word.lower(), list(_BY_NAME), n=1)
    return _BY_NAME[near[0]].plural if near else None


def list_versions(row: Kind) -> tuple[Kind, ...]:
    """Return all versions of a kind that share its storage, with the preferred version first."""
    return tuple(other for other in ALL if other.prefix and other.prefix == row.prefix)


def from_definition(definition: Obj) -> Kind | None:
    """Return the kind that a CustomResourceDefinition defines, or None until it is served."""
    conditions = definition.get("status", {}).get("conditions") or ()
    statuses = {item.get("type"): item.get("status") for item in conditions}
    spec = definition.get("spec", {})
    served = [version for version in spec.get("versions") or () if version.get("served")]
    if statuses.get("Established") != "True" or not served:
        return None
    stored = [version["name"] for version in served if version.get("storage")]
    names, version = spec["names"], (stored or [served[0]["name"]])[0]
    return Kind(
        spec["group"],
        version,
        names["kind"],
        names["plural"],
        names.get("singular") or "",
        spec.get("scope") == "Namespaced",
        (),
        (),
        ALL_VERBS,
        (),
        f"/registry/{spec['group']}/{names['plural']}/",
        (),
    )


def list_groups() -> tuple[str, ...]:
    """Return all API groups except the core group, in discovery order."""
    return tuple(dict.fromkeys(row.group for row in ALL if row.group))


def get_subresource(row: Kind, name: str) -> Subresource:
    """Return the body kind and verbs of a subresource."""
    if name == "scale":
        return _SCALE
    return _SUBRESOURCES.get((row.plural, name)) or _get_default_subresource(row.kind)


@cache
def _get_default_subresource(kind: str) -> Subresource:
    return Subresource("", "", kind, READ_WRITE)
