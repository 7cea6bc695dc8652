"""The `replacements` of a kustomization, which copy a value into fields of other objects.

Upstream: sigs.k8s.io/kustomize/api/filters/replacement.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from typing import Any

from kubelab.api.formats import manifests
from kubelab.api.formats.jsonpath import as_text
from kubelab.api.objects import freeze, thaw
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.kustomize.name_references import Resource
from kubelab.tools.kubectl.cmd.kustomize.selection import select_resources
from kubelab.tools.kubectl.errors import make_command_error

DEFAULT_PATH = "metadata.name"


def apply_replacements(entries: Iterable[Any], folder: str, made: list[Resource]) -> None:
    """Apply replacements that are written inline or in the file that `path` names."""
    remaining = manifests.MAX_MANIFEST_BYTES
    for entry in entries:
        for replacement in (
            _load_replacements(folder, entry["path"]) if entry.get("path") else [entry]
        ):
            remaining = _apply_replacement(replacement, made, remaining)


def _load_replacements(folder: str, path: str) -> list[Any]:
    full = filesystem.check_in_sandbox(os.path.join(folder, path))
    if not os.path.isfile(full):
        raise make_command_error(f"the replacements file {path} does not exist in {folder}")
    documents = manifests.load_documents(filesystem.read_manifest_text(full))
    return [item for part in documents for item in (part if isinstance(part, list) else [part])]


def _apply_replacement(replacement: Any, resources: list[Resource], remaining: int) -> int:
    """Apply one replacement, and return how many of the `remaining` bytes may still be copied."""
    source, literal = replacement.get("source"), replacement.get("sourceValue")
    if (source is None and literal is None) or not replacement.get("targets"):
        raise make_command_error("replacements must specify a source and at least one target")
    if source is not None and literal is not None:
        raise make_command_error("value and resource selectors are mutually exclusive")
    value = literal if source is None else _get_source_value(source, resources)
    for target in replacement["targets"]:
        if target.get("select") is None:
            raise make_command_error("target must specify resources to select")
        options = target.get("options") or {}
        rejected = [
            one
            for reject in target.get("reject") or ()
            for one in select_resources(reject, resources)
        ]
        for one in select_resources(target["select"], resources):
            if any(one is other for other in rejected):
                continue
            for path in target.get("fieldPaths") or (DEFAULT_PATH,):
                fields = _find_fields(one.obj, path, create=bool(options.get("create")))
                if not fields:
                    verb = "find or create" if options.get("create") else "find"
                    raise make_command_error(
                        f'unable to {verb} field "{path}" in replacement target'
                    )
                remaining -= len(fields) * len(as_text(value))
                if remaining < 0:
                    limit = manifests.MAX_MANIFEST_BYTES // 10**6
                    raise make_command_error(
                        f"the replacements copy more than kubelab's limit of {limit} MB"
                    )
                for parent, key in fields:
                    parent[key] = _new_value(parent[key], value, options)
    return remaining


def _get_source_value(source: Any, resources: list[Resource]) -> Any:
    matches = select_resources(source, resources)
    if len(matches) != 1:
        raise make_command_error(
            f"{'multiple matches' if matches else 'nothing'} selected by "
            f"{source.get('kind', '')}:{source.get('name', '')}"
        )
    path = source.get("fieldPath") or DEFAULT_PATH
    values = [parent[key] for parent, key in _find_fields(matches[0].obj, path)]
    if not values:
        raise make_command_error(
            f"fieldPath `{path}` is missing for replacement source {matches[0].shown}"
        )
    options = source.get("options") or {}
    if not options.get("delimiter"):
        return values[0]
    parts, index = as_text(values[0]).split(options["delimiter"]), options.get("index", 0)
    if not 0 <= index < len(parts):
        raise make_command_error(
            f"options.index {index} is out of bounds for value {as_text(values[0])}"
        )
    return parts[index]


def _new_value(old: Any, value: Any, options: Any) -> Any:
    """Return the new content of a field. A scalar field keeps its type."""
    if delimiter := options.get("delimiter"):
        parts, index = as_text(old).split(delimiter), options.get("index", 0)
        if index < 0:
            parts.insert(0, as_text(value))
        else:
            parts[index : index + 1] = [as_text(value)]
        return delimiter.join(parts)
    if isinstance(value, (dict, list)):
        return thaw(freeze(value))
    if isinstance(old, str):
        return as_text(value)
    if isinstance(old, bool) and value in ("true", "false"):
        return value == "true"
    if isinstance(old, int) and re.fullmatch(r"-?\d+", as_text(value)):
        return int(value)
    return value


def _find_fields(obj: Any, path: str, *, create: bool = False) -> list[tuple[Any, Any]]:
    """Return the parent and key of each field at a path like `spec.containers.[name=a].image`."""
    steps = re.findall(r"\[[^\]]*\]|(?:\\.|[^.\[\\]+|\\)+", path)
    fields: list[tuple[Any, Any]] = [({"": obj}, "")]
    for step in steps:
        children: list[tuple[Any, Any]] = []
        for parent, key in fields:
            if create and parent[key] is None:
                parent[key] = [] if step.isdigit() or "=" in step else {}
            children += [
                (parent[key], child) for child in _find_matching_keys(parent[key], step, create)
            ]
        fields = children
    return fields


def _find_matching_keys(value: Any, step: str, create: bool) -> list[Any]:
    """Return the keys or indexes of `value` that one step of a path matches."""
    if isinstance(value, dict):
        name = step[1:-1] if step.startswith("[") else step.replace("\\.", ".")
        if create:
            value.setdefault(name, None)
        return [name] if name in value else []
    if not isinstance(value, list):
        return []
    if not step.startswith("["):
        if create and step == str(len(value)):
            value.append(None)
        return [at for at in range(len(value)) if step in ("*", str(at))]
    name, _, expected = step[1:-1].partition("=")
    actual = [item.get(name) if isinstance(item, dict) else item for item in value]
    matches = [at for at, item in enumerate(actual) if as_text(item) == expected]
    if create and not matches:
        value.append({name: expected} if name else expected)
        return [len(value) - 1]
    return matches
