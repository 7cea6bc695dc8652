"""Lookups in the OpenAPI schema of the served kinds.

The schema is loaded on first use and cached for the life of the process. It is constant and not
part of any simulation's state. Definitions are plain dicts in OpenAPI format, which callers must
not modify. Use `resolve_ref` to follow references. A field's schema specifies how its list is
merged (`merge_key`, `patch_strategy`, `list_type` and `map_keys`).

Upstream: k8s.io/kube-openapi and apimachinery/pkg/util/strategicpatch/meta.go.
"""

from __future__ import annotations

import hashlib
import json
import zlib
from functools import cache
from pathlib import Path
from typing import Any

Schema = dict[str, Any]

DEFINITIONS, DESCRIPTIONS = "definitions.json.z", "descriptions.json.z"
NO_SCHEMA: Schema = {}
NOT_INSTALLED = "kubelab: this checkout has no field descriptions; install it again to get them."


@cache
def compute_schema_hash() -> str:
    """Return a hash of the schema files, which clients use as a cache key."""
    digest = hashlib.sha256()
    for name in (DEFINITIONS, DESCRIPTIONS):
        if (path := Path(__file__).with_name(name)).exists():
            digest.update(path.read_bytes())
    return digest.hexdigest()


def _load_file(name: str) -> Any:
    packed = Path(__file__).with_name(name).read_bytes()
    return json.loads(zlib.decompress(packed))


@cache
def load_definitions() -> dict[str, Schema]:
    """Return all definitions by name, such as `io.k8s.api.core.v1.Pod`."""
    result: dict[str, Schema] = _load_file(DEFINITIONS)
    return result


@cache
def load_descriptions() -> dict[str, dict[str, str]]:
    """Return each definition's field descriptions. The empty key describes the definition
    itself.
    """
    if not Path(__file__).with_name(DESCRIPTIONS).exists():
        return {name: {"": NOT_INSTALLED} for name in load_definitions()}
    result: dict[str, dict[str, str]] = _load_file(DESCRIPTIONS)
    return result


@cache
def _index_by_kind() -> dict[tuple[str, str], str]:
    names: dict[tuple[str, str], str] = {}
    for name, schema in load_definitions().items():
        for entry in schema.get("x-kubernetes-group-version-kind", ()):
            group, version = entry["group"], entry["version"]
            api_version = f"{group}/{version}" if group else version
            names.setdefault((api_version, entry["kind"]), name)
    return names


def get_definition_name(api_version: str, kind: str) -> str | None:
    """Return the name of a kind's definition, or None if it has none, as for a custom resource."""
    return _index_by_kind().get((api_version, kind))


def get_definition(api_version: str, kind: str) -> Schema | None:
    """Return the definition of a kind, or None."""
    name = get_definition_name(api_version, kind)
    return load_definitions()[name] if name else None


def get_ref_name(schema: Schema) -> str | None:
    """Return the name of the definition that a schema references, or None."""
    ref = schema.get("$ref")
    return _get_ref_name(ref) if ref else None


@cache
def _get_ref_name(ref: str) -> str:
    return ref.rpartition("/")[2]


def resolve_ref(schema: Schema) -> Schema:
    """Follow a schema's `$ref`, or return the schema itself if it has none."""
    ref = schema.get("$ref")
    return _resolve_ref(ref) if ref else schema


@cache
def _resolve_ref(ref: str) -> Schema:
    return load_definitions()[_get_ref_name(ref)]


def get_field_schema(schema: Schema, name: str) -> Schema:
    """Return the schema of a property or map value, or an empty schema if it is unknown."""
    parent = resolve_ref(schema)
    declared: Schema | None = parent.get("properties", NO_SCHEMA).get(name)
    if declared is not None:
        return declared
    values = parent.get("additionalProperties")
    return values if isinstance(values, dict) else NO_SCHEMA


def get_item_schema(schema: Schema) -> Schema:
    """Return the schema of a list's items."""
    result: Schema = resolve_ref(schema).get("items", NO_SCHEMA)
    return result


def patch_strategy(schema: Schema) -> tuple[str, ...]:
    """Return a field's strategic merge patch strategies: `merge`, `replace` or `retainKeys`."""
    return _split_strategies(schema.get("x-kubernetes-patch-strategy", ""))


@cache
def _split_strategies(text: str) -> tuple[str, ...]:
    return tuple(text.split(","))


def merge_key(schema: Schema) -> str:
    """Return the key that identifies list items in a strategic merge patch, or an empty string."""
    return str(schema.get("x-kubernetes-patch-merge-key", ""))


def list_type(schema: Schema) -> str:
    """Return a list's type for server-side apply: `map`, `set` or `atomic`."""
    return str(schema.get("x-kubernetes-list-type") or "atomic")


def map_keys(schema: Schema) -> tuple[str, ...]:
    """Return the keys that identify the items in a list of type `map`."""
    return tuple(schema.get("x-kubernetes-list-map-keys", ()))
