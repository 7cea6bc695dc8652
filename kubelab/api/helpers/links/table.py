"""The fields by which one object names another."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.helpers.links.record import End, FieldPath
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.sim.tree import VIEW_CACHE_LIMIT, memoize_by_identity

CLAIM, VOLUME = "PersistentVolumeClaim", "PersistentVolume"
CLUSTER_KINDS = (
    *("ClusterRole", "GatewayClass", "IngressClass", "Namespace", "Node", VOLUME),
    *("PriorityClass", "RuntimeClass", "StorageClass"),
)
# Where each kind has its pod.
TEMPLATES: dict[str, FieldPath] = {
    "Pod": (),
    "CronJob": ("spec", "jobTemplate", "spec", "template"),
    **dict.fromkeys(
        ("Deployment", "StatefulSet", "DaemonSet", "Job", "ReplicaSet", "ReplicationController"),
        ("spec", "template"),
    ),
}
CONTAINERS = "initContainers|containers|ephemeralContainers"


class Row(NamedTuple):
    """A field that holds a name.

    Attributes:
        path: Its steps, where `*` stands for each item of a list and `|` separates alternatives.
        kind: The kind that it names, unless a field `kind` beside it says otherwise.
        keys: The path, from beside it, of the keys that the named object must have.
    """

    path: str
    kind: str
    keys: str = ""


POD_ROWS = (
    Row(f"{CONTAINERS}.*.env.*.valueFrom.configMapKeyRef.name", "ConfigMap", "key"),
    Row(f"{CONTAINERS}.*.env.*.valueFrom.secretKeyRef.name", "Secret", "key"),
    Row(f"{CONTAINERS}.*.envFrom.*.configMapRef.name", "ConfigMap"),
    Row(f"{CONTAINERS}.*.envFrom.*.secretRef.name", "Secret"),
    Row("volumes.*.configMap.name", "ConfigMap", "items.*.key"),
    Row("volumes.*.secret.secretName", "Secret", "items.*.key"),
    Row("volumes.*.projected.sources.*.configMap.name", "ConfigMap", "items.*.key"),
    Row("volumes.*.projected.sources.*.secret.name", "Secret", "items.*.key"),
    Row("volumes.*.persistentVolumeClaim.claimName", CLAIM),
    Row("volumes.*.ephemeral.volumeClaimTemplate.spec.storageClassName", "StorageClass"),
    Row("imagePullSecrets.*.name", "Secret"),
    Row("serviceAccountName", "ServiceAccount"),
    Row("priorityClassName", "PriorityClass"),
    Row("runtimeClassName", "RuntimeClass"),
    Row("nodeName", "Node"),
)
BINDING_ROWS = (Row("roleRef.name", "Role"), Row("subjects.*.name", "ServiceAccount"))
ROWS: dict[str, tuple[Row, ...]] = {
    "StatefulSet": (
        Row("spec.serviceName", "Service"),
        Row("spec.volumeClaimTemplates.*.spec.storageClassName", "StorageClass"),
    ),
    CLAIM: (Row("spec.storageClassName", "StorageClass"), Row("spec.volumeName", VOLUME)),
    VOLUME: (Row("spec.storageClassName", "StorageClass"), Row("spec.claimRef.name", CLAIM)),
    "VolumeAttachment": (Row("spec.source.persistentVolumeName", VOLUME),),
    "Ingress": (
        Row("spec.ingressClassName", "IngressClass"),
        Row("spec.rules.*.http.paths.*.backend.service.name", "Service"),
        Row("spec.defaultBackend.service.name", "Service"),
        Row("spec.tls.*.secretName", "Secret"),
    ),
    "Gateway": (
        Row("spec.gatewayClassName", "GatewayClass"),
        Row("spec.listeners.*.tls.certificateRefs.*.name", "Secret"),
    ),
    "HTTPRoute": (
        Row("spec.parentRefs.*.name", "Gateway"),
        Row("spec.rules.*.backendRefs.*.name", "Service"),
    ),
    "RoleBinding": BINDING_ROWS,
    "ClusterRoleBinding": BINDING_ROWS,
    "HorizontalPodAutoscaler": (Row("spec.scaleTargetRef.name", "Deployment"),),
    "ServiceAccount": (Row("imagePullSecrets|secrets.*.name", "Secret"),),
}
# The references that can have a field `namespace` beside the name.
CROSSING = ("subjects", "parentRefs", "backendRefs", "certificateRefs")


class Reference(NamedTuple):
    """A name in an object or in a request, and what it stands for."""

    end: End
    kind: str
    namespace: str
    keys: tuple[End, ...] = ()
    is_optional: bool = False

    @property
    def name(self) -> str:
        return str(self.end.value)

    @property
    def key(self) -> str:
        return f"{self.namespace}/{self.name}".removeprefix("/")

    @property
    def can_name_namespace(self) -> bool:
        return any(step in CROSSING for step in self.end.path)


def iter_paths(obj: object, pattern: str, start: FieldPath = ()) -> Iterator[FieldPath]:
    """Yield the paths in an object that exist and match a pattern, which begins at `start`."""
    value = get(obj, *start)
    if value is None:
        return
    if not pattern:
        yield start
        return
    step, _, rest = pattern.partition(".")
    # An object without a schema, or one that was written straight to etcd, can hold anything.
    count = len(value) if isinstance(value, (list, tuple)) else 0
    for one in range(count) if step == "*" else step.split("|"):
        yield from iter_paths(obj, rest, (*start, one))


def read_end(obj: Obj, path: FieldPath) -> End:
    return End(obj, path, get(obj, *path))


def get_pod_path(obj: Obj, *steps: str | int) -> FieldPath:
    """Return the path of a pod's field within that pod or its workload."""
    return (*TEMPLATES[obj["kind"]], *steps)


def _list_references(obj: Obj) -> tuple[Reference, ...]:
    kind = obj.get("kind", "")
    rows = [(row, get_pod_path(obj, "spec")) for row in POD_ROWS] if kind in TEMPLATES else []
    rows += [(row, ()) for row in ROWS.get(kind, ())]
    return tuple(
        _read_reference(obj, row, path)
        for row, start in rows
        for path in iter_paths(obj, row.path, start)
        if isinstance(name := get(obj, *path), str) and name
    )


def _read_reference(obj: Obj, row: Row, path: FieldPath) -> Reference:
    beside = get(obj, *path[:-1]) if path[-1] in ("name", "secretName") else None
    kind = str(get(beside, "kind") or row.kind)
    namespace = "" if kind in CLUSTER_KINDS else get(beside, "namespace") or namespace_of(obj)
    keys = iter_paths(obj, row.keys, path[:-1]) if row.keys else ()
    ends = tuple(read_end(obj, one) for one in keys)
    return Reference(read_end(obj, path), kind, namespace, ends, bool(get(beside, "optional")))


list_references = memoize_by_identity(_list_references, VIEW_CACHE_LIMIT)
