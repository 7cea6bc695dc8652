"""Drop the fields whose feature gates are off.

The schema has these fields, so strict decoding accepts them and managedFields lists them. They are
dropped without a warning, after mutating admission and before validation.

Upstream: dropDisabledFields in pkg/api/pod/util.go, and its counterparts in the strategies.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from typing import Any

from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, Arr, Obj, get, without
from kubelab.api.release import GATED_FIELDS
from kubelab.api.schema import openapi

# The ways from a definition to its gated fields. Each ends in the name of a gate.
type Routes = dict[str, Routes | str]
# Stands for every item of a list, or every value of a map.
EACH = "*"
GATES = {f"io.k8s.api.{field}": gate for gate, fields in GATED_FIELDS.items() for field in fields}
DATA_SOURCE = ("spec", "dataSourceRef")


def drop_disabled_fields(kind: Kind, obj: Obj, old: Obj = EMPTY) -> Obj:
    """Return an object without its gated fields, except for the gates that `old` already uses."""
    is_claim = kind.built_in_name == "PersistentVolumeClaim"
    if is_claim and get(obj, *DATA_SOURCE, "namespace") and not get(old, *DATA_SOURCE):
        # Without the gate CrossNamespaceVolumeDataSource, a claim loses the whole reference.
        obj = without(obj, DATA_SOURCE)
    routes = {} if isinstance(kind, CustomKind) else _get_routes(kind)
    # Most updates share their spec with the old object.
    changed = {name: route for name, route in routes.items() if obj.get(name) is not old.get(name)}
    gates = set(_iter_gates(obj, changed))
    if gates:
        gates.difference_update(_iter_gates(old, routes))
    result: Obj = _drop(obj, routes, gates) if gates else obj
    return result


@cache
def _get_routes(kind: Kind) -> Routes:
    return _find_routes(openapi.get_definition_name(kind.api_version, kind.kind) or "")


@cache
def _find_routes(definition: str) -> Routes:
    # The other packages have no gated fields, and a CustomResourceDefinition's schema is recursive.
    if not definition.startswith("io.k8s.api."):
        return {}
    fields = openapi.load_definitions()[definition].get("properties", {})
    routes = {
        name: GATES.get(f"{definition}.{name}") or _find_field_routes(schema)
        for name, schema in fields.items()
    }
    return {name: route for name, route in routes.items() if route}


def _find_field_routes(schema: openapi.Schema) -> Routes:
    if element := schema.get("items") or schema.get("additionalProperties"):
        routes = _find_field_routes(element)
        return {EACH: routes} if routes else {}
    return _find_routes(openapi.get_ref_name(schema) or "")


def _iter_gates(value: Any, route: Routes | str) -> Iterator[str]:
    if isinstance(route, str):
        yield route
    elif EACH in route:
        for item in value.values() if isinstance(value, dict) else value:
            yield from _iter_gates(item, route[EACH])
    elif isinstance(value, dict):
        for name, inner in route.items():
            if value.get(name) is not None:
                yield from _iter_gates(value[name], inner)


def _drop(value: Any, route: Routes | str | None, gates: set[str]) -> Any:
    if not isinstance(route, dict) or not value:
        return value
    if not isinstance(value, dict):
        return Arr(_drop(item, route[EACH], gates) for item in value)
    inner = {name: route.get(EACH) or route.get(name) for name in value}
    return Obj(
        (name, _drop(item, inner[name], gates))
        for name, item in value.items()
        if not (isinstance(inner[name], str) and inner[name] in gates)
    )
