"""Apply a kustomization's strategic merge patches and JSON patches.

Lists are merged by the schema's merge keys. Unlike in the API server, the patch's items come first
in a merged list, in the patch's order.

Upstream: sigs.k8s.io/kustomize (api/internal/builtins/PatchTransformer.go and kyaml/yaml/merge2).
"""

from __future__ import annotations

import os
from typing import Any

from kubelab.api.errors import ApiError
from kubelab.api.formats import manifests
from kubelab.api.objects import freeze, thaw
from kubelab.api.patching import patch as patches
from kubelab.api.schema import openapi
from kubelab.api.schema.openapi import NO_SCHEMA, Schema
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.kustomize.name_references import Resource, format_resource_id
from kubelab.tools.kubectl.cmd.kustomize.selection import select_resources
from kubelab.tools.kubectl.errors import make_command_error


def apply_patches(given: dict[str, Any], folder: str, made: list[Resource]) -> None:
    """Apply `patchesStrategicMerge` and `patches`."""
    for text in given.get("patchesStrategicMerge") or ():
        whole = "\n" in text or ":" in text
        for part in _parse_patches(text if whole else _read(folder, text)):
            _merge_named(part, made)
    for entry in given.get("patches") or ():
        text = entry.get("patch") or _read(folder, entry.get("path", ""))
        target = entry.get("target")
        for part in _parse_patches(text):
            if isinstance(part, list):
                if not target:
                    raise make_command_error("must specify a target for JSON patch " + text.strip())
                for resource in select_resources(target, made):
                    _apply_json_patch(resource, part)
            elif target:
                for resource in select_resources(target, made):
                    _apply_strategic_merge(resource, part, made)
            else:
                _merge_named(part, made)


def patch_json(given: dict[str, Any], folder: str, made: list[Resource]) -> None:
    """Apply `patchesJson6902`."""
    for entry in given.get("patchesJson6902") or ():
        text = entry.get("patch") or _read(folder, entry.get("path", ""))
        for operations in _parse_patches(text):
            for resource in select_resources(entry["target"], made):
                _apply_json_patch(resource, operations)


def _read(folder: str, path: str) -> str:
    full = os.path.join(folder, path)
    if not os.path.exists(full):
        raise make_command_error(
            f"trouble configuring builtin PatchTransformer with config: `\npath: {path}\n`: "
            f"failed to get the patch file from path({path}): evalsymlink failure on "
            f"'{full}' : lstat {full}: no such file or directory"
        )
    return filesystem.read_manifest_text(full)


def _parse_patches(text: str) -> list[Any]:
    try:
        parts = [thaw(freeze(part)) for part in manifests.load_documents(text) if part]
    except manifests.ManifestError as error:
        raise make_command_error(
            f"unable to parse SM or JSON patch from [{text}]: {error}"
        ) from None
    if not all(isinstance(part, (dict, list)) for part in parts):
        raise make_command_error(f"unable to parse SM or JSON patch from [{text}]")
    return parts


def _merge_named(part: Any, resources: list[Resource]) -> None:
    """Merge a patch into the one resource that it names."""
    name = part["metadata"].get("name", "")
    group = part["apiVersion"].rpartition("/")[0]
    space = part["metadata"].get("namespace")
    matches = [
        resource
        for resource in resources
        if resource.obj["kind"] == part["kind"]
        and resource.matches_name(name)
        and resource.obj["apiVersion"].rpartition("/")[0] == group
        and (
            not space
            or space in (resource.namespace or "default", *(old for _, old in resource.former))
        )
    ]
    if len(matches) != 1:
        what = format_resource_id(part)
        why = "no matches" if not matches else "multiple matches"
        raise make_command_error(
            f'no resource matches strategic merge patch "{what}": {why} for Id {what}; '
            f"failed to find unique target for patch {what}"
        )
    _apply_strategic_merge(matches[0], part, resources)


def _apply_strategic_merge(resource: Resource, part: Any, resources: list[Resource]) -> None:
    if part.get("$patch") == "delete":
        resources[:] = [other for other in resources if other is not resource]
        return
    obj = resource.obj
    schema = openapi.get_definition(obj["apiVersion"], obj["kind"]) or NO_SCHEMA
    change = {key: value for key, value in part.items() if key not in ("apiVersion", "kind")}
    keep = ("name", "namespace")
    meta = {key: value for key, value in (part.get("metadata") or {}).items() if key not in keep}
    change["metadata"] = meta
    resource.obj = merge_value(obj, change, schema)


def merge_value(held: Any, part: Any, schema: Schema) -> Any:
    """Return a value with a patch merged into it."""
    if isinstance(part, dict):
        if part.get("$patch") == "replace" or not isinstance(held, dict):
            held = {}
        out = dict(held)
        for key, value in part.items():
            if value is None:
                out.pop(key, None)
            elif key != "$patch":
                new = merge_value(held.get(key), value, openapi.get_field_schema(schema, key))
                if new is None:
                    out.pop(key, None)
                else:
                    out[key] = new
        return None if part.get("$patch") == "delete" else out
    if isinstance(part, list) and "merge" in openapi.patch_strategy(schema):
        return _merge_list(held or [], part, schema)
    return part


def _merge_list(original: list[Any], part: list[Any], schema: Schema) -> list[Any]:
    if not any(isinstance(item, dict) for item in [*part, *original]):
        return [*part, *(item for item in original if item not in part)]
    if any(item.get("$patch") == "replace" for item in part):
        return [item for item in part if "$patch" not in item]
    keys = openapi.map_keys(schema) or (openapi.merge_key(schema),)
    if any(keys[0] not in item for item in [*part, *original]):
        return part
    inner = openapi.get_item_schema(schema)
    rest, out = list(original), []
    for item in part:
        same = next((other for other in rest if _have_same_keys(item, other, keys)), None)
        if same is not None:
            rest.remove(same)
        new = merge_value(same or {}, item, inner)
        if new is not None:
            out.append(new)
    return out + rest


def _have_same_keys(resource: Any, other: Any, keys: tuple[str, ...]) -> bool:
    """Check whether two items have the same merge keys, ignoring keys that either one lacks."""
    return all(
        key not in resource or key not in other or resource[key] == other[key] for key in keys
    )


def _apply_json_patch(resource: Resource, operations: Any) -> None:
    """Apply JSON patch operations to a resource."""
    try:
        resource.obj = thaw(patches.apply_json_patch(freeze(resource.obj), freeze(operations)))
    except ApiError as error:
        raise make_command_error(str(error.status.get("message"))) from None
