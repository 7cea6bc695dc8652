"""The `transformers` of a kustomization: configurations of kustomize's built-in plugins.

Most of them do the same as a field of the kustomization, and are translated to that field. The
others change exactly the fields that their `fieldSpecs` name.

Upstream: sigs.k8s.io/kustomize/api/internal/builtins and filters/fieldspec.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from kubelab.tools.kubectl.cmd.kustomize import transformers
from kubelab.tools.kubectl.cmd.kustomize.name_references import Resource
from kubelab.tools.kubectl.errors import make_command_error

AFFIX_PLUGINS = ("PrefixSuffixTransformer", "PrefixTransformer", "SuffixTransformer")
MAP_PLUGINS = {"LabelTransformer": "labels", "AnnotationsTransformer": "annotations"}


def run_transformer(config: dict[str, Any], folder: str, made: list[Resource]) -> None:
    """Run the transformer that `config` describes."""
    kind = config["kind"] if config["apiVersion"] == "builtin" else ""
    if kind in MAP_PLUGINS:
        pairs = config.get(MAP_PLUGINS[kind]) or {}
        for _, parent, key in _iter_matching_fields(config, made):
            parent[key] = {**(parent.get(key) or {}), **pairs}
    elif kind in AFFIX_PLUGINS:
        for resource, parent, key in _iter_matching_fields(config, made):
            text = f"{config.get('prefix', '')}{parent.get(key, '')}{config.get('suffix', '')}"
            if parent is not resource.obj["metadata"] or key != "name":
                parent[key] = text
            elif resource.obj["kind"] not in transformers.UNNAMED:
                resource.rename(text, "")
    else:
        transformers.run_transformers(_as_kustomization(kind, config), folder, made)


def _as_kustomization(kind: str, config: dict[str, Any]) -> dict[str, Any]:
    if kind == "ImageTagTransformer":
        return {"images": [config["imageTag"]]}
    if kind == "ReplicaCountTransformer":
        return {"replicas": [config["replica"]]}
    if kind == "ReplacementTransformer":
        return {"replacements": config["replacements"]}
    if kind == "NamespaceTransformer" and not config.get("unsetOnly"):
        return {"namespace": config["metadata"].get("namespace")}
    if kind == "PatchTransformer":
        return {"patches": [config]}
    if kind == "PatchJson6902Transformer":
        return {"patchesJson6902": [{**config, "patch": config.get("jsonOp")}]}
    if kind == "PatchStrategicMergeTransformer":
        inline = [config["patches"]] if config.get("patches") else []
        return {"patchesStrategicMerge": [*(config.get("paths") or ()), *inline]}
    raise make_command_error(
        f"the built-in kubectl does not support this {config['kind']} as a transformer; "
        "build this directory with the real kubectl or kustomize"
    )


def _iter_matching_fields(
    config: dict[str, Any], resources: list[Resource]
) -> Iterator[tuple[Resource, Any, str]]:
    """Yield the object, parent and key of each field that the `fieldSpecs` select."""
    for spec in config.get("fieldSpecs") or ():
        steps = [step.replace("\\/", "/") for step in re.split(r"(?<!\\)/", spec["path"]) if step]
        for resource in resources:
            group, _, version = resource.obj["apiVersion"].rpartition("/")
            gvk = {"group": group, "version": version, "kind": resource.obj["kind"]}
            if all(spec.get(field) in (None, "", value) for field, value in gvk.items()):
                for parent, key in _walk_field_path(resource.obj, steps, bool(spec.get("create"))):
                    yield resource, parent, key


def _walk_field_path(value: Any, steps: list[str], create: bool) -> Iterator[tuple[Any, str]]:
    if isinstance(value, list):
        for item in value:
            yield from _walk_field_path(item, steps, create)
    elif isinstance(value, dict) and steps:
        key = steps[0].removesuffix("[]")
        # A step that ends in [] is a list, and lists are never created.
        if value.get(key) is None and (not create or key != steps[0]):
            return
        if len(steps) == 1:
            yield value, key
            return
        if value.get(key) is None:
            value[key] = {}
        yield from _walk_field_path(value[key], steps[1:], create)
