"""Generate ConfigMaps and Secrets from the files and literals in a kustomization.

Upstream: sigs.k8s.io/kustomize/api/internal/generators and kv.
"""

from __future__ import annotations

import base64
import os
from typing import Any

from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.kustomize.name_references import Resource
from kubelab.tools.kubectl.errors import CommandError, make_command_error


def run_generators(given: dict[str, Any], folder: str, made: list[Resource]) -> None:
    """Run the generators, adding their objects or merging them into existing ones."""
    common = given.get("generatorOptions") or {}
    for kind in ("ConfigMap", "Secret"):
        for entry in given.get(f"{kind[0].lower()}{kind[1:]}Generator") or ():
            options = _merge_options(common, entry.get("options") or {})
            new = _build_object(kind, entry, options, folder)
            _merge_generated_object(
                new,
                entry.get("behavior") or "create",
                not options.get("disableNameSuffixHash"),
                made,
            )


def _merge_options(common: Any, own: Any) -> dict[str, Any]:
    """Merge a generator's own options over the common ones."""
    options = {**common, **own}
    for name in ("labels", "annotations"):
        options[name] = {**(common.get(name) or {}), **(own.get(name) or {})}
    return options


def _build_object(kind: str, entry: Any, options: dict[str, Any], folder: str) -> dict[str, Any]:
    metadata: dict[str, Any] = {"name": entry.get("name", "")}
    if entry.get("namespace"):
        metadata["namespace"] = entry["namespace"]
    for name in ("labels", "annotations"):
        if options[name]:
            metadata[name] = options[name]
    obj: dict[str, Any] = {"apiVersion": "v1", "kind": kind, "metadata": metadata}
    if kind == "Secret":
        obj["type"] = entry.get("type") or "Opaque"
    if options.get("immutable"):
        obj["immutable"] = True
    for key, value in _load_pairs(entry, folder):
        if kind == "Secret":
            obj.setdefault("data", {})[key] = base64.b64encode(value).decode()
            continue
        try:
            obj.setdefault("data", {})[key] = value.decode()
        except UnicodeDecodeError:
            obj.setdefault("binaryData", {})[key] = base64.b64encode(value).decode()
    return obj


def _load_pairs(entry: Any, folder: str) -> list[tuple[str, bytes]]:
    """Load key-value pairs from env files, literals and whole files."""
    pairs: list[tuple[str, bytes]] = []
    envs = [*(entry.get("envs") or ()), *([entry["env"]] if entry.get("env") else ())]
    for path in envs:
        for line in _read_file(folder, path).decode().splitlines():
            line = line.lstrip()
            if line and not line.startswith("#"):
                key, _, value = line.partition("=")
                pairs.append((key, value.encode()))
    for text in entry.get("literals") or ():
        key, equals, value = text.partition("=")
        if not equals:
            raise make_command_error(f"invalid literal source {text}, expected key=value")
        if len(value) > 1 and value[0] == value[-1] and value[0] in "\"'":
            value = value[1:-1]
        pairs.append((key, value.encode()))
    for text in entry.get("files") or ():
        key, equals, path = text.partition("=")
        path = path if equals else text
        pairs.append((key if equals else os.path.basename(path), _read_file(folder, path)))
    return pairs


def _read_file(folder: str, path: str) -> bytes:
    full = os.path.join(folder, path)
    try:
        return filesystem.read_bytes(full)
    except OSError:
        raise make_command_error(
            f"loading KV pairs: file sources: [{path}]: evalsymlink failure on '{full}' : "
            f"lstat {full}: no such file or directory"
        ) from None


def _merge_generated_object(
    new: dict[str, Any], behavior: str, hashed: bool, resources: list[Resource]
) -> None:
    """Add, merge or replace a generated object according to its `behavior`."""
    entry = Resource(new, hashed)
    existing = next(
        (
            resource
            for resource in resources
            if resource.obj["kind"] == new["kind"]
            and resource.matches_name(entry.name)
            and (not entry.namespace or entry.namespace == resource.namespace)
        ),
        None,
    )
    if behavior == "create":
        if existing:
            raise _build_behavior_error(entry, "exists; behavior must be merge or replace")
        resources.append(entry)
        return
    if existing is None:
        raise _build_behavior_error(entry, f"does not exist; cannot {behavior}")
    for name in ("data", "binaryData"):
        before = {} if behavior == "replace" else existing.obj.get(name) or {}
        values = {**before, **(new.get(name) or {})}
        existing.obj.pop(name, None)
        if values:
            existing.obj[name] = values
    for name in ("labels", "annotations"):
        values = {**(existing.obj["metadata"].get(name) or {}), **(new["metadata"].get(name) or {})}
        if values:
            existing.obj["metadata"][name] = values


def _build_behavior_error(resource: Resource, why: str) -> CommandError:
    return make_command_error(f"merging from generator: id {resource.shown} {why}")
