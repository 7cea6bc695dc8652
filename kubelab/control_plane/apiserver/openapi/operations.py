"""The paths and operations of an OpenAPI document.

Every collection, object and subresource has a path. Each operation declares its kind, parameters
and response, and has an ID such as `listCoreV1NamespacedPod`, from which client libraries derive
their method names.

Upstream: k8s.io/apiserver/pkg/endpoints (installer.go, openapi). The deprecated watch paths and the
parameter descriptions are omitted.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kubelab.api import kinds
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.rest import APPLY_PATCH, JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH, build_url
from kubelab.api.schema import openapi

META = "io.k8s.apimachinery.pkg.apis.meta.v1"
REFERENCE = "#/components/schemas/"
MEDIA = ("application/json", "application/yaml", "application/vnd.kubernetes.protobuf")
PATCHES = (APPLY_PATCH, JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH)
WRITE_PARAMETERS = ("dryRun", "fieldManager", "fieldValidation")
LIST_PARAMETERS = (
    "allowWatchBookmarks",
    "continue",
    "fieldSelector",
    "labelSelector",
    "limit",
    "resourceVersion",
    "resourceVersionMatch",
    "sendInitialEvents",
    "timeoutSeconds",
    "watch",
)
DELETE_PARAMETERS = ("dryRun", "gracePeriodSeconds", "orphanDependents", "propagationPolicy")
INTEGER_PARAMETERS = ("gracePeriodSeconds", "limit", "timeoutSeconds")
BOOLEAN_PARAMETERS = (
    "allowWatchBookmarks",
    "force",
    "orphanDependents",
    "sendInitialEvents",
    "watch",
)
# Each value is (HTTP method, action, operation ID prefix, query parameters).
COLLECTION = {
    "list": ("get", "list", "list", LIST_PARAMETERS),
    "create": ("post", "post", "create", WRITE_PARAMETERS),
    "deletecollection": (
        "delete",
        "deletecollection",
        "delete",
        (*DELETE_PARAMETERS, *LIST_PARAMETERS[1:-1]),
    ),
}
OBJECT = {
    "get": ("get", "get", "read", ()),
    "update": ("put", "put", "replace", WRITE_PARAMETERS),
    "patch": ("patch", "patch", "patch", (*WRITE_PARAMETERS, "force")),
    "delete": ("delete", "delete", "delete", DELETE_PARAMETERS),
    "create": ("post", "post", "create", WRITE_PARAMETERS),
}
CONNECT = ("attach", "exec", "portforward", "proxy")


def get_schema_name(kind: Kind) -> str:
    """Return a kind's schema name, such as `example.stable.v1.CronTab` for a custom resource."""
    built_in = (
        None
        if isinstance(kind, CustomKind)
        else openapi.get_definition_name(kind.api_version, kind.kind)
    )
    return built_in or ".".join([*reversed(kind.group.split(".")), kind.version, kind.kind])


def iter_paths(kind: Kind) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield each path of a kind with its operations."""
    place = build_url(kind, "{namespace}") if kind.namespaced else build_url(kind)
    collection_verbs = {verb: row for verb, row in COLLECTION.items() if verb in kind.verbs}
    if collection_verbs:
        yield place, _build_path_item(kind, collection_verbs, "", place)
    if kind.namespaced and "list" in kind.verbs:
        yield (
            build_url(kind),
            _build_path_item(kind, {"list": COLLECTION["list"]}, "", build_url(kind)),
        )
    object_verbs = {
        verb: row for verb, row in OBJECT.items() if verb in kind.verbs and verb != "create"
    }
    if object_verbs:
        yield f"{place}/{{name}}", _build_path_item(kind, object_verbs, "", f"{place}/{{name}}")
    for subresource in kind.subresources:
        supported = kinds.get_subresource(kind, subresource).verbs
        rows = {verb: row for verb, row in OBJECT.items() if verb in supported}
        where = f"{place}/{{name}}/{subresource}"
        yield where, _build_path_item(kind, rows, subresource, where)


def _build_path_item(
    kind: Kind, rows: dict[str, Any], subresource: str, place: str
) -> dict[str, Any]:
    variables = [name for name in ("name", "namespace") if f"{{{name}}}" in place]
    path_parameters: list[dict[str, Any]] = [
        {"name": name, "in": "path", "required": True, "schema": _build_type_schema("string")}
        for name in variables
    ]
    item: dict[str, Any] = {"parameters": [*path_parameters, _build_query_parameter("pretty")]}
    for verb, (method, action, word, query) in rows.items():
        item[method] = _build_operation(kind, verb, action, word, query, subresource, place)
    return item


def _build_type_schema(name: str) -> dict[str, Any]:
    return {"type": name, "uniqueItems": True}


def _build_query_parameter(name: str) -> dict[str, Any]:
    type_ = (
        "integer"
        if name in INTEGER_PARAMETERS
        else "boolean"
        if name in BOOLEAN_PARAMETERS
        else "string"
    )
    return {"name": name, "in": "query", "schema": _build_type_schema(type_)}


def _build_operation(
    kind: Kind,
    verb: str,
    action: str,
    word: str,
    query: tuple[str, ...],
    subresource: str,
    place: str,
) -> dict[str, Any]:
    body = kinds.get_subresource(kind, subresource) if subresource else None
    gvk = {"group": kind.group, "version": kind.version, "kind": kind.kind}
    own = get_schema_name(kind)
    if body is not None and body.version:
        gvk = {"group": body.group, "version": body.version, "kind": body.kind}
        version = f"{body.group}/{body.version}" if body.group else body.version
        own = openapi.get_definition_name(version, body.kind) or own
    elif body is not None:
        gvk["kind"] = body.kind
    connects = subresource in CONNECT
    family = _format_group_version(kind)
    names = "".join(
        (
            "connect" if connects else word,
            family,
            action.capitalize() if connects else "Collection" if verb == "deletecollection" else "",
            "Namespaced" if "{namespace}" in place else "",
            kind.kind,
            subresource.capitalize(),
            "ForAllNamespaces" if kind.namespaced and "{namespace}" not in place else "",
        )
    )
    gives = {"list": f"{own}List", "delete": f"{META}.Status", "deletecollection": f"{META}.Status"}
    answer: dict[str, Any] = {"description": "OK"}
    if not connects:
        answer["content"] = _build_content(MEDIA, gives.get(verb, own))
    operation: dict[str, Any] = {
        "tags": [family[0].lower() + family[1:].replace("V", "_v", 1)],
        "operationId": names,
        "parameters": [_build_query_parameter(name) for name in query],
        "responses": {"200": answer, "401": {"description": "Unauthorized"}},
        "x-kubernetes-action": "connect" if connects else action,
        "x-kubernetes-group-version-kind": gvk,
    }
    if verb in ("create", "update") and not connects:
        operation["requestBody"] = {"content": _build_content(("*/*",), own), "required": True}
    elif verb == "patch" and not connects:
        patches = [p for p in PATCHES if p != STRATEGIC_PATCH or not isinstance(kind, CustomKind)]
        operation["requestBody"] = {
            "content": _build_content(patches, f"{META}.Patch"),
            "required": True,
        }
    elif verb in ("delete", "deletecollection") and not connects:
        operation["requestBody"] = {"content": _build_content(("*/*",), f"{META}.DeleteOptions")}
    return operation


def _format_group_version(kind: Kind) -> str:
    """Return the group version part of an operation ID, such as `RbacAuthorizationV1`."""
    words = kind.group.removesuffix(".k8s.io").replace("-", ".").split(".") if kind.group else []
    return "".join(word.capitalize() for word in [*(words or ["core"]), kind.version])


def _build_content(media: Any, schema: str) -> dict[str, Any]:
    return {name: {"schema": {"$ref": f"{REFERENCE}{schema}"}} for name in media}


def build_list_schema(kind: Kind) -> dict[str, Any]:
    """Build the schema of a kind's List type."""
    descriptions = openapi.load_descriptions().get("io.k8s.api.apps.v1.Deployment", {})
    item = {"allOf": [{"$ref": f"{REFERENCE}{get_schema_name(kind)}"}], "default": {}}
    meta = {"allOf": [{"$ref": f"{REFERENCE}{META}.ListMeta"}], "default": {}}
    gvk = {"group": kind.group, "version": kind.version, "kind": kind.list_kind}
    return {
        "description": f"{kind.list_kind} is a list of {kind.kind}",
        "type": "object",
        "required": ["items"],
        "properties": {
            "apiVersion": {"type": "string", "description": descriptions.get("apiVersion", "")},
            "items": {"type": "array", "items": item},
            "kind": {"type": "string", "description": descriptions.get("kind", "")},
            "metadata": meta,
        },
        "x-kubernetes-group-version-kind": [gvk],
    }
