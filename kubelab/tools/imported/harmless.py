"""The text that an import keeps. `redaction.py` replaces all other text with marks.

Besides the fields below, numbers, quantities, times and enumerations are kept, and so are the keys
of every map. `docs/reference/own-cluster.md` lists these exceptions for users.
"""

from __future__ import annotations

# These apply only to fields that are in the schema of a built-in kind.
NAMES = """
    name names namespace namespaces uid apiVersion apiVersions apiGroup apiGroups kind group groups
    resource resources resourceVersion version versions selfLink finalizers manager subresource
    categories listKind plural singular key prefix serviceAccount subdomain container containers
    currentRevision updateRevision managedBy holderIdentity preferredHolder component handler
    reportingComponent reportingController reportingInstance controller provisioner attacher driver
    device pool request requests counterSet distinctAttribute matchAttribute bindingConditions
    bindingFailureConditions declaredFeatures loadBalancerClass audience service username
    succeeded failed completedIndexes failedIndexes succeededIndexes volumesInUse volumeHandle
    image imageRef reference
"""
LABELS = "labels matchLabels selector nodeSelector values deprecatedTopology zone"
ADDRESSES = """
    address addresses host hosts hostname hostnames hostnameOverride ip ips cidr cidrs except
    nameservers searches server loadBalancerSourceRanges hardwareAddress monitors endpoints
    targetPortal portals iqn iscsiInterface targetWWNs wwids diskURI registry
"""
PATHS = "path subPathExpr workingDir directory localhostProfile"
# Words from a fixed vocabulary, which the schema does not declare as enumerations.
KEYWORDS = """
    type status reason action operation operator scope strategy health resize medium appProtocol
    whenDeleted whenScaled parameterNotFoundAction trafficDistribution add drop verbs
    architecture operatingSystem osImage schedule timeZone recursiveReadOnly
"""
RULES = "expression valueExpression messageExpression rule nonResourceURLs"
# Messages are never harmless by name. See `kubelet_messages.py` and `controller_messages.py`.
FIELDS = frozenset(f"{NAMES} {LABELS} {ADDRESSES} {PATHS} {KEYWORDS} {RULES}".split())
SUFFIXES = (
    *("Name", "Names", "Namespace", "Key", "Keys", "ID", "IP", "IPs", "CIDR", "CIDRs", "Path"),
    *("Policy", "Mode", "Modes", "Type", "Version", "Versions"),
)
# Further fields, by the last part of their definition's name.
FIELDS_BY_DEFINITION = {
    **dict.fromkeys(("Taint", "Toleration", "DeviceTaint", "DeviceToleration"), ("value",)),
    **dict.fromkeys(("Sysctl", "PodDNSConfigOption"), ("value",)),
    # These messages are part of a rule, and the error of a port is a reason in CamelCase.
    **dict.fromkeys(("Validation", "ValidationRule"), ("message",)),
    **dict.fromkeys(("PortStatus", "IngressPortStatus"), ("error",)),
    "ExpressionWarning": ("warning",),
    "SELinuxOptions": ("level", "role", "user"),
    "DeviceAttribute": ("string", "strings"),
    # ConfigMaps are read only on request.
    "ConfigMap": ("data", "binaryData"),
    "JSONSchemaProps": (
        *("default", "enum", "format", "pattern", "required"),
        *("x-kubernetes-list-map-keys", "x-kubernetes-list-type", "x-kubernetes-map-type"),
    ),
    "CustomResourceColumnDefinition": ("format",),
    # The patch in a ControllerRevision has this directive.
    "PodTemplateSpec": ("$patch",),
}

# The annotations that the simulation reads, as the names after each prefix.
ANNOTATION_NAMES = {
    "api-approved.kubernetes.io": "",
    "autoscaling.alpha.kubernetes.io/": "behavior conditions current-metrics metrics",
    "batch.kubernetes.io/": (
        "cronjob-scheduled-timestamp job-completion-index job-index-failure-count "
        "job-index-ignored-failure-count"
    ),
    "cluster-autoscaler.kubernetes.io/": (
        "safe-to-evict safe-to-evict-local-volumes scale-down-disabled"
    ),
    "controller.kubernetes.io/": "pod-deletion-cost",
    "deployment.kubernetes.io/": "desired-replicas max-replicas revision revision-history",
    "deprecated.daemonset.template.generation": "",
    "endpoints.kubernetes.io/": "last-change-trigger-time over-capacity",
    "ingressclass.kubernetes.io/": "is-default-class",
    "kubectl.kubernetes.io/": "default-container restartedAt",
    "kubelab.io/": "cpu-per-request usage-cpu usage-memory",
    "kubernetes.io/": (
        "config.hash config.mirror config.seen config.source ingress.class limit-ranger "
        "service-account.name service-account.uid"
    ),
    "nginx.ingress.kubernetes.io/": (
        "app-root backend-protocol canary canary-by-header canary-weight canary-weight-total "
        "force-ssl-redirect rewrite-target ssl-redirect use-regex"
    ),
    "node.alpha.kubernetes.io/": "ttl",
    "pv.kubernetes.io/": "bind-completed bound-by-controller provisioned-by",
    "rbac.authorization.kubernetes.io/": "autoupdate",
    "resource.kubernetes.io/": "pod-claim-name",
    "scheduler.alpha.kubernetes.io/": "node-selector",
    "seccomp.security.alpha.kubernetes.io/": "pod",
    "service.kubernetes.io/": "topology-aware-hints topology-mode",
    "storage.alpha.kubernetes.io/": "migrated-plugins",
    "storageclass.kubernetes.io/": "is-default-class",
    "volume.beta.kubernetes.io/": "storage-class storage-provisioner",
    "volume.kubernetes.io/": "selected-node storage-provisioner",
    "volumes.kubernetes.io/": "controller-managed-attach-detach",
}
ANNOTATIONS = frozenset(
    prefix + name for prefix, names in ANNOTATION_NAMES.items() for name in names.split(" ")
)
# Of these, only the host and the path are kept.
URL_ANNOTATIONS = (
    "nginx.ingress.kubernetes.io/app-root",
    "nginx.ingress.kubernetes.io/rewrite-target",
)
# These end in the name of a container or a metric.
ANNOTATION_PREFIXES = (
    "container.apparmor.security.beta.kubernetes.io/",
    "container.seccomp.security.alpha.kubernetes.io/",
    "kubelab.io/metric-",
)


def is_harmless_field(definition: str, field: str) -> bool:
    """Check whether the text in a field of a built-in definition, such as `Container`, is kept."""
    is_listed = field in FIELDS or field in FIELDS_BY_DEFINITION.get(definition, ())
    return is_listed or field.endswith(SUFFIXES)


def is_harmless_annotation(key: str) -> bool:
    """Check whether an annotation's value is kept."""
    return key in ANNOTATIONS or key.startswith(ANNOTATION_PREFIXES)
