"""Pruning and defaulting of custom resources by their structural schema.

`prune_unknown_fields` removes and reports the fields that the schema does not define, except where
it preserves unknown fields. `apply_structural_defaults` fills in default values. Both share
unchanged subtrees
with their input, and return the same object if nothing changes.

Invariant: defaults are applied on both writes and reads, so a default that is added later also
appears in existing objects.

Upstream: k8s.io/apiextensions-apiserver/pkg/apiserver/schema (pruning, defaulting).
"""

from __future__ import annotations

from operator import is_
from typing import Any

from kubelab.sim.tree import EMPTY, Arr, Obj

HEAD = ("apiVersion", "kind", "metadata")
PRESERVE = "x-kubernetes-preserve-unknown-fields"
EMBEDDED = "x-kubernetes-embedded-resource"


def prune_unknown_fields(schema: Any, obj: Obj) -> tuple[Obj, list[str]]:
    """Return the object without unknown fields, and their paths in document order."""
    unknown: list[str] = []
    return _prune_object(schema, obj, "", unknown, root=True), unknown


def _prune(schema: Any, value: Any, path: str, unknown: list[str]) -> Any:
    if isinstance(value, dict):
        return _prune_object(schema, value, path, unknown, root=bool(schema.get(EMBEDDED)))
    if isinstance(value, list):
        inner = schema.get("items")
        if not isinstance(inner, dict):
            return value
        items = [_prune(inner, item, f"{path}[{at}]", unknown) for at, item in enumerate(value)]
        return value if all(map(is_, items, value)) else Arr(items)
    return value


def _prune_object(
    schema: Any, value: dict[str, Any], path: str, unknown: list[str], *, root: bool
) -> Any:
    properties = schema.get("properties") or EMPTY
    extra = schema.get("additionalProperties")
    kept = bool(schema.get(PRESERVE)) or extra is True
    out: dict[str, Any] = {}
    for key, item in value.items():
        below = f"{path}.{key}" if path else key
        if root and key in HEAD:
            out[key] = item
        elif key in properties:
            out[key] = _prune(properties[key], item, below, unknown)
        elif isinstance(extra, dict):
            out[key] = _prune(extra, item, below, unknown)
        elif kept:
            out[key] = item
        else:
            unknown.append(below)
    same = len(out) == len(value) and all(map(is_, out.values(), value.values()))
    return value if same and type(value) is Obj else Obj(out)


def apply_structural_defaults(schema: Any, value: Any) -> Any:
    """Apply the schema's defaults to a value, and drop nulls in fields that are not nullable."""
    if isinstance(value, list):
        inner = schema.get("items")
        if not isinstance(inner, dict):
            return value
        items = [apply_structural_defaults(inner, item) for item in value]
        return value if all(map(is_, items, value)) else Arr(items)
    if not isinstance(value, dict):
        return value
    out = dict(value)
    for key, inner in (schema.get("properties") or EMPTY).items():
        if out.get(key) is None and (key not in out or not inner.get("nullable")):
            if inner.get("default") is not None:
                out[key] = inner["default"]
            else:
                out.pop(key, None)
                continue
        out[key] = apply_structural_defaults(inner, out[key])
    extra = schema.get("additionalProperties")
    if isinstance(extra, dict):
        properties = schema.get("properties") or EMPTY
        for key, item in value.items():
            if key not in properties:
                out[key] = apply_structural_defaults(extra, item)
    same = out.keys() == value.keys() and all(out[key] is item for key, item in value.items())
    return value if same else Obj(out)
