"""Track resource names through kustomizations, and update references when they change.

Each resource remembers its previous names and the kustomizations that it passed through, so a
reference can match an old name. If two overlays of one base both contain a match, the one that
shares more kustomizations with the referrer wins.

Upstream: sigs.k8s.io/kustomize/api (filters/nameref, resource and
internal/konfig/builtinpluginconsts/namereference.go).
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from kubelab.api import kinds

HASHED = str.maketrans("013ae", "ghkmt")


@dataclass
class Resource:
    """A resource being built. `obj` is a plain, mutable dict."""

    obj: dict[str, Any]
    hashed: bool = False
    former: list[tuple[str, str]] = field(default_factory=list)
    layers: list[str] = field(default_factory=list)

    @property
    def name(self) -> str:
        return str(self.obj["metadata"].get("name", ""))

    @property
    def namespace(self) -> str:
        return str(self.obj["metadata"].get("namespace", ""))

    @property
    def identity(self) -> tuple[str, ...]:
        """The group, kind, name and namespace, which must be unique."""
        group = self.obj["apiVersion"].rpartition("/")[0]
        return group, self.obj["kind"], self.name, self.namespace or "default"

    @property
    def shown(self) -> str:
        """The resource ID, such as `Deployment.v1.apps/web.[noNs]`."""
        return format_resource_id(self.obj)

    def rename(self, name: str, namespace: str) -> None:
        """Rename the resource and remember its old name."""
        self.former.append((self.name, self.namespace))
        self.obj["metadata"]["name"] = name
        if namespace:
            self.obj["metadata"]["namespace"] = namespace

    def matches_name(self, name: str) -> bool:
        """Check whether the resource has or previously had this name."""
        return name == self.name or any(name == old for old, _ in self.former)


def format_resource_id(obj: Any) -> str:
    """Format an object's resource ID for messages."""
    group, _, version = obj["apiVersion"].rpartition("/")
    kind = ".".join(part for part in (obj["kind"], version, group or "[noGrp]") if part)
    meta = obj["metadata"]
    return f"{kind}/{meta.get('name', '')}.{meta.get('namespace') or '[noNs]'}"


def is_namespaced(obj: Any) -> bool:
    """Check whether an object is namespaced. Unknown kinds are assumed to be."""
    kind = kinds.find(obj["apiVersion"], obj["kind"])
    return kind is None or kind.namespaced


def compute_content_hash(obj: Any, name: str = "") -> str:
    """Return the ten-character content hash of a ConfigMap or Secret.

    `kubectl create --append-hash` also hashes the name, and encodes missing data as null.
    """
    body = {"kind": obj["kind"], "name": name, "data": obj.get("data") or (None if name else "")}
    if obj["kind"] == "Secret":
        body["type"] = obj.get("type", "")
    if obj.get("binaryData"):
        body["binaryData"] = obj["binaryData"]
    text = json.dumps(body, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
    for character, escape in (("<", "\\u003c"), (">", "\\u003e"), ("&", "\\u0026")):
        text = text.replace(character, escape)
    return hashlib.sha256(text.encode()).hexdigest()[:10].translate(HASHED)


# Fields that refer to another object by name, in pod specs and elsewhere. "KIND" means that the
# kind comes from the `kind` field next to the name.
_ENV = [f"{part}/env/valueFrom" for part in ("containers", "initContainers", "ephemeralContainers")]
_FROM = [f"{part}/envFrom" for part in ("containers", "initContainers", "ephemeralContainers")]
POD_REFERENCES = {
    "ConfigMap": [
        "volumes/configMap/name",
        "volumes/projected/sources/configMap/name",
        *(f"{path}/configMapKeyRef/name" for path in _ENV),
        *(f"{path}/configMapRef/name" for path in _FROM),
    ],
    "Secret": [
        "volumes/secret/secretName",
        "volumes/projected/sources/secret/name",
        "imagePullSecrets/name",
        *(f"{path}/secretKeyRef/name" for path in _ENV),
        *(f"{path}/secretRef/name" for path in _FROM),
    ],
    "ServiceAccount": ["serviceAccountName", "serviceAccount"],
    "PersistentVolumeClaim": ["volumes/persistentVolumeClaim/claimName"],
    "PriorityClass": ["priorityClassName"],
    "RuntimeClass": ["runtimeClassName"],
}
_PATHS = "spec/rules/http/paths/backend/service/name"
OTHER_REFERENCES: dict[str, dict[str, list[str]]] = {
    "StatefulSet": {"Service": ["spec/serviceName"]},
    "Ingress": {
        "Service": [_PATHS, "spec/defaultBackend/service/name"],
        "Secret": ["spec/tls/secretName"],
        "IngressClass": ["spec/ingressClassName"],
    },
    "ServiceAccount": {"Secret": ["secrets/name", "imagePullSecrets/name"]},
    "RoleBinding": {"KIND": ["roleRef/name", "subjects/name"]},
    "ClusterRoleBinding": {"KIND": ["roleRef/name", "subjects/name"]},
    "HorizontalPodAutoscaler": {"KIND": ["spec/scaleTargetRef/name"]},
    "PersistentVolumeClaim": {
        "PersistentVolume": ["spec/volumeName"],
        "StorageClass": ["spec/storageClassName"],
    },
    "PersistentVolume": {"StorageClass": ["spec/storageClassName"]},
    "APIService": {"Service": ["spec/service/name"]},
    "ValidatingWebhookConfiguration": {"Service": ["webhooks/clientConfig/service/name"]},
    "MutatingWebhookConfiguration": {"Service": ["webhooks/clientConfig/service/name"]},
}


def get_pod_path(kind: str) -> str:
    """Return the path to a kind's pod spec, or "" if it has none."""
    if kind == "Pod":
        return "spec"
    if kind == "CronJob":
        return "spec/jobTemplate/spec/template/spec"
    workloads = (
        "Deployment",
        "ReplicaSet",
        "StatefulSet",
        "DaemonSet",
        "Job",
        "ReplicationController",
    )
    return "spec/template/spec" if kind in workloads else ""


def find_parents(value: Any, path: str) -> Iterator[dict[str, Any]]:
    """Yield the maps that contain the last segment of a path, descending into lists."""
    step, _, rest = path.partition("/")
    if isinstance(value, list):
        for item in value:
            yield from find_parents(item, path)
    elif isinstance(value, dict) and step in value:
        if rest:
            yield from find_parents(value[step], rest)
        else:
            yield value


def finalize_names(made: list[Resource]) -> None:
    """Append hashes to generated names, then update all references."""
    for one in made:
        if one.hashed:
            one.rename(f"{one.name}-{compute_content_hash(one.obj)}", "")
    for one in made:
        kind = one.obj["kind"]
        fields = dict(OTHER_REFERENCES.get(kind, {}))
        start = get_pod_path(kind)
        if start:
            for target, paths in POD_REFERENCES.items():
                fields[target] = [*fields.get(target, ()), *(f"{start}/{path}" for path in paths)]
        for target, paths in fields.items():
            for path in paths:
                last = path.rpartition("/")[2]
                for holder in find_parents(one.obj, path):
                    _update_reference(one, holder, last, target, made)


def _update_reference(
    one: Resource, holder: dict[str, Any], key: str, kind: str, resources: list[Resource]
) -> None:
    wanted = holder.get("kind") if kind == "KIND" else kind
    near = [
        other
        for other in resources
        if other.obj["kind"] == wanted and other.matches_name(holder[key])
    ]
    if kind == "KIND" and "namespace" in holder:
        target_namespace = holder["namespace"] or "default"
        near = [
            other
            for other in near
            if target_namespace in [(space or "default") for _, space in other.former]
            or target_namespace == (other.namespace or "default")
        ]
    if not near:
        return
    meant = max(near, key=lambda other: _count_shared_layers(one.layers, other.layers))
    holder[key] = meant.name
    if "namespace" in holder and meant.namespace:
        holder["namespace"] = meant.namespace


def _count_shared_layers(one: list[str], other: list[str]) -> int:
    return sum(a == b for a, b in zip(one, other, strict=False))
