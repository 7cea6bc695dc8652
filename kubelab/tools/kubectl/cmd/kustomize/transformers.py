"""Apply a kustomization's patches, names, labels, annotations, replicas and images.

`run_transformers` runs the transformers in kustomize's fixed order, regardless of their order in
the file.

Upstream: sigs.k8s.io/kustomize/api (internal/target/kusttarget_configplugin.go, filters and
internal/konfig/builtinpluginconsts).
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.cmd.kustomize import patch, replacements
from kubelab.tools.kubectl.cmd.kustomize.name_references import (
    Resource,
    find_parents,
    get_pod_path,
    is_namespaced,
)
from kubelab.tools.kubectl.errors import make_command_error

# Kinds that do not get a name prefix or suffix.
UNNAMED = ("CustomResourceDefinition", "APIService", "Namespace")
WORKLOADS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet")
SCALED = ("Deployment", "ReplicaSet", "StatefulSet", "ReplicationController")


def run_transformers(given: dict[str, Any], folder: str, made: list[Resource]) -> None:
    """Run a kustomization's transformers on all resources."""
    patch.apply_patches(given, folder, made)
    _transform_names(given, made)
    _add_labels(given, made)
    _add_annotations(given.get("commonAnnotations") or {}, made)
    patch.patch_json(given, folder, made)
    for entry in given.get("replicas") or ():
        _set_replicas(entry, made)
    for resource in made:
        for entry in given.get("images") or ():
            _set_image(resource.obj, entry)
    replacements.apply_replacements(given.get("replacements") or (), folder, made)


def _transform_names(given: dict[str, Any], resources: list[Resource]) -> None:
    """Apply the namespace, name prefix and name suffix."""
    space = given.get("namespace") or ""
    prefix, suffix = given.get("namePrefix") or "", given.get("nameSuffix") or ""
    for resource in resources:
        kind, name, now = resource.obj["kind"], resource.name, ""
        if space and kind == "Namespace":
            name = space
        elif space and is_namespaced(resource.obj):
            now = space
        if kind in ("RoleBinding", "ClusterRoleBinding") and space:
            for subject in resource.obj.get("subjects") or ():
                if subject.get("kind") == "ServiceAccount" and subject.get("name") == "default":
                    subject["namespace"] = space
        if kind not in UNNAMED:
            name = f"{prefix}{name}{suffix}"
        if name != resource.name or now not in ("", resource.namespace):
            resource.rename(name, now)


# The paths of the selectors and templates that also receive labels. A trailing `+` means that the
# map is created if it is missing.


def _get_selector_paths(kind: str) -> list[str]:
    if kind in ("Service", "ReplicationController"):
        return ["spec/selector+"]
    if kind in WORKLOADS:
        inner = "spec/template/spec"
        terms = "DuringSchedulingIgnoredDuringExecution"
        return [
            "spec/selector/matchLabels+",
            f"{inner}/topologySpreadConstraints/labelSelector/matchLabels",
            *(
                f"{inner}/affinity/{way}/{path}/labelSelector/matchLabels"
                for way in ("podAffinity", "podAntiAffinity")
                for path in (f"preferred{terms}/podAffinityTerm", f"required{terms}")
            ),
        ]
    if kind == "NetworkPolicy":
        return [
            "spec/podSelector/matchLabels",
            "spec/ingress/from/podSelector/matchLabels",
            "spec/egress/to/podSelector/matchLabels",
        ]
    return ["spec/selector/matchLabels"] if kind in ("Job", "PodDisruptionBudget") else []


def _get_template_paths(kind: str) -> list[str]:
    paths = [f"{get_pod_path(kind)[:-5]}/metadata"] if get_pod_path(kind)[:-5] else []
    if kind == "CronJob":
        paths.insert(0, "spec/jobTemplate/metadata")
    return paths


def _add_labels(given: dict[str, Any], resources: list[Resource]) -> None:
    entries = [*(given.get("labels") or ())]
    if given.get("commonLabels"):
        entries.append({"pairs": given["commonLabels"], "includeSelectors": True})
    for entry in entries:
        for resource in resources:
            kind, pairs = resource.obj["kind"], entry.get("pairs") or {}
            _add_pairs(resource.obj, "metadata/labels+", pairs)
            if entry.get("includeSelectors") or entry.get("includeTemplates"):
                for path in _get_template_paths(kind):
                    _add_pairs(resource.obj, f"{path}/labels+", pairs)
                if kind == "StatefulSet":
                    for claim in resource.obj["spec"].get("volumeClaimTemplates") or ():
                        _add_pairs(claim, "metadata/labels+", pairs)
            if entry.get("includeSelectors"):
                for path in _get_selector_paths(kind):
                    _add_pairs(resource.obj, path, pairs)


def _add_annotations(pairs: dict[str, Any], resources: list[Resource]) -> None:
    for resource in resources if pairs else ():
        for path in ("metadata", *_get_template_paths(resource.obj["kind"])):
            _add_pairs(resource.obj, f"{path}/annotations+", pairs)


def _add_pairs(obj: dict[str, Any], path: str, pairs: dict[str, Any]) -> None:
    """Add pairs to the maps at a path. With a trailing `+`, create the map if needed."""
    if path.endswith("+"):
        for step in path[:-1].split("/"):
            if obj.get(step) is None:
                obj[step] = {}
            obj = obj[step]
        obj.update(pairs)
        return
    last = path.rpartition("/")[2]
    for holder in find_parents(obj, path):
        holder[last] = {**(holder[last] or {}), **pairs}


def _set_replicas(entry: Any, resources: list[Resource]) -> None:
    matches = [
        resource
        for resource in resources
        if resource.obj["kind"] in SCALED and resource.matches_name(entry["name"])
    ]
    if not matches:
        kinds = " ".join(f"{kind}" for kind in SCALED)
        raise make_command_error(
            f"resource with name {entry['name']} does not match a config with the following "
            f"GVK [{kinds}]"
        )
    for resource in matches:
        resource.obj.setdefault("spec", {})["replicas"] = int(entry["count"])


def _set_image(obj: dict[str, Any], entry: Any) -> None:
    start = get_pod_path(obj["kind"])
    for part in ("containers", "initContainers") if start else ():
        for container in find_parents(obj, f"{start}/{part}/image"):
            name, tag, digest = _split_image(container["image"])
            if name != entry.get("name"):
                continue
            if entry.get("newTag") or entry.get("digest"):
                tag, digest = entry.get("newTag") or "", entry.get("digest") or ""
            ending = f":{tag}" if tag else ""
            ending += f"@{digest}" if digest else ""
            container["image"] = (entry.get("newName") or name) + ending


def _split_image(image: str) -> tuple[str, str, str]:
    """Split an image into name, tag and digest, without mistaking a registry port for a tag."""
    rest, _, digest = image.partition("@")
    head, slash, last = rest.rpartition("/")
    last, _, tag = last.partition(":")
    return head + slash + last, tag, digest
