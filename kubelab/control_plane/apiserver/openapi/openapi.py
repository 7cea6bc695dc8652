"""Serve the OpenAPI v2 and v3 documents.

`/openapi/v3` lists one document per group version. Each contains the schemas of its kinds, the
schemas they reference, and their paths, which also advertise server-side field validation.
`/openapi/v2` is a single document, served as JSON or, for kubectl, as protobuf.

Upstream: k8s.io/kube-openapi and k8s.io/apiserver/pkg/endpoints/openapi.
"""

from __future__ import annotations

import json
from functools import lru_cache
from typing import Any

from kubelab.api import kinds
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import Obj, freeze, thaw
from kubelab.api.release import CURRENT
from kubelab.api.rest import Request, Response
from kubelab.api.schema import openapi
from kubelab.control_plane.apiserver.handlers import etag
from kubelab.control_plane.apiserver.openapi import operations, protobuf2, protobuf3

JSON = "application/json"
TEXT = "text/plain; charset=utf-8"
PROTOBUF = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
# Clients use either of these names for the same media type.
ACCEPTED_PROTOBUF_V2 = (PROTOBUF, "application/com.github.proto-openapi.spec.v2@v1.0+protobuf")
PROTOBUF_V3 = "application/com.github.proto-openapi.spec.v3.v1.0+protobuf"
ACCEPTED_PROTOBUF_V3 = (PROTOBUF_V3, "application/com.github.proto-openapi.spec.v3@v1.0+protobuf")
INFO = {"title": "Kubernetes", "version": CURRENT.version}
Rows = tuple[Kind, ...]
ANY = {"type": "object"}


def serve_openapi(request: Request, rows: Rows = kinds.ALL, now_ns: int = 0) -> Response | None:
    """Serve the document at a path, or return None. `rows` lists the served kinds."""
    path = request.path.rstrip("/")
    if path == "/openapi/v2":
        return _serve_v2(request, rows)
    if path == "/openapi/v3":
        tag = etag.compute_etag(_compute_fingerprint(rows))
        return etag.serve_with_etag(request, tag, {"Content-Type": TEXT}, _build_v3_index(rows))
    version = path.removeprefix("/openapi/v3/")
    if version == path or version not in _group_by_path(rows):
        return None
    members = _group_by_path(rows)[version]
    body: Any
    for type_, _ in etag.iter_accepted_media_types(request):
        if type_ in (JSON, "application/*", "*/*"):
            media, body = JSON, _build_v3_document(members, version)
        elif type_ in ACCEPTED_PROTOBUF_V3:
            media, body = PROTOBUF_V3, _encode_v3_protobuf(members, version)
        else:
            continue
        tag = _compute_etag(members, version)
        return etag.serve_with_etag(request, tag, {"Content-Type": media}, body, now_ns, path)
    return Response(406, Obj({"Content-Type": TEXT, "Vary": "Accept"}), "")


def _serve_v2(request: Request, rows: Rows) -> Response:
    """Serve the v2 document in the first acceptable format."""
    tag = etag.compute_etag("v2 " + _compute_fingerprint(rows))
    for type_, _ in etag.iter_accepted_media_types(request):
        if type_ in ACCEPTED_PROTOBUF_V2:
            body = _encode_v2_protobuf(rows)
            return etag.serve_with_etag(request, tag, {"Content-Type": PROTOBUF}, body)
        if type_ in (JSON, "application/*", "*/*"):
            return etag.serve_with_etag(
                request, tag, {"Content-Type": JSON}, _build_v2_document(rows)
            )
    return Response(406, Obj({"Content-Type": TEXT, "Vary": "Accept"}), "")


@lru_cache(maxsize=8)
def _group_by_path(rows: Rows) -> dict[str, Rows]:
    by_path: dict[str, list[Kind]] = {}
    for kind in rows:
        by_path.setdefault(kind.path.strip("/"), []).append(kind)
    return {path: tuple(members) for path, members in by_path.items()}


@lru_cache(maxsize=8)
def _build_v3_index(rows: Rows) -> Obj:
    paths = {}
    for path, members in sorted(_group_by_path(rows).items()):
        where = f"/openapi/v3/{path}?hash={_compute_etag(members, path)}"
        paths[path] = {"serverRelativeURL": where}
    return freeze({"paths": paths})  # type: ignore[no-any-return]


def _compute_etag(members: Rows, path: str) -> str:
    return etag.compute_etag(f"{path} {_compute_fingerprint(members)}")


def _compute_fingerprint(members: Rows) -> str:
    """Return a string that changes whenever the document for these kinds would change."""
    custom = [kind for kind in members if isinstance(kind, CustomKind)]
    if not custom:
        return f"{openapi.compute_schema_hash()} {len(members)}"
    return repr([(kind, getattr(kind, "schema", None)) for kind in custom])


# OpenAPI v2.


@lru_cache(maxsize=4)
def _build_v2_document(rows: Rows) -> Obj:
    """Build the v2 document, in which references point to `definitions`."""
    paths: dict[str, Any] = {}
    schemas: dict[str, Any] = {}
    for path, members in sorted(_group_by_path(rows).items()):
        document = _build_v3_document(members, path)
        schemas.update(document["components"]["schemas"])
        for place, item in document["paths"].items():
            paths[place] = {
                method: _operation_to_v2(item[method], item["parameters"])
                for method in item
                if method != "parameters"
            }
    text = json.dumps(thaw(freeze({name: schemas[name] for name in sorted(schemas)})))
    definitions = json.loads(text.replace('"#/components/schemas/', '"#/definitions/'))
    return freeze(  # type: ignore[no-any-return]
        {
            "swagger": "2.0",
            "info": INFO,
            "paths": paths,
            "definitions": {name: _schema_to_v2(schema) for name, schema in definitions.items()},
            "security": [{"BearerToken": []}],
            "securityDefinitions": {
                "BearerToken": {
                    "description": "Bearer Token authentication",
                    "type": "apiKey",
                    "name": "authorization",
                    "in": "header",
                }
            },
        }
    )


def _operation_to_v2(operation: Any, shared: Any) -> Any:
    """Convert an operation to v2, where the body is a parameter and types are inline."""
    parameters: list[Any] = [
        {"name": parameter["name"], "in": parameter["in"], **parameter["schema"]}
        | ({"required": True} if parameter["in"] == "path" else {})
        for parameter in (*shared, *operation["parameters"])
    ]
    converted = {key: value for key, value in operation.items() if key != "requestBody"}
    body = operation.get("requestBody")
    if body:
        converted["consumes"] = list(body["content"])
        parameter = {"name": "body", "in": "body", "schema": _get_v2_reference(body)}
        parameters.insert(0, parameter | ({"required": True} if body.get("required") else {}))
    converted["responses"] = {}
    for code, answer in operation["responses"].items():
        schema_field = {"schema": _get_v2_reference(answer)} if answer.get("content") else {}
        converted["responses"][code] = {"description": answer["description"], **schema_field}
        if schema_field:
            converted["produces"] = list(answer["content"])
    return {**converted, "parameters": parameters}


def _get_v2_reference(holder: Any) -> dict[str, str]:
    reference = next(iter(holder["content"].values()))["schema"]["$ref"]
    return {"$ref": reference.replace("#/components/schemas/", "#/definitions/")}


def _schema_to_v2(schema: Any) -> Any:
    """Convert a schema to v2 by inlining single `allOf`s and dropping unsupported keywords."""
    if isinstance(schema, list):
        return [_schema_to_v2(item) for item in schema]
    if not isinstance(schema, dict):
        return schema
    out = {}
    for key, value in schema.items():
        if key == "allOf" and len(value) == 1:
            out.update(value[0])
        elif key == "properties":
            out[key] = {name: _schema_to_v2(field) for name, field in value.items()}
        elif key in ("items", "additionalProperties"):
            out[key] = _schema_to_v2(value)
        elif key not in ("default", "oneOf", "anyOf", "not", "nullable"):
            out[key] = value
    return out


@lru_cache(maxsize=4)
def _encode_v2_protobuf(rows: Rows) -> bytes:
    return protobuf2.encode_document(_build_v2_document(rows))


# OpenAPI v3, with one document per group version.


@lru_cache(maxsize=8)
def _encode_v3_protobuf(members: Rows, version: str) -> bytes:
    return protobuf3.encode_document(_build_v3_document(members, version))


@lru_cache(maxsize=128)
def _build_v3_document(members: Rows, version: str) -> Obj:
    schemas: dict[str, Any] = {}
    paths: dict[str, Any] = {}
    for kind in members:
        if isinstance(kind, CustomKind):
            _add_custom_schema(kind, schemas)
        else:
            name = openapi.get_definition_name(kind.api_version, kind.kind)
            if name is not None:
                _add_definition(name, schemas)
        if "list" in kind.verbs:
            schemas[f"{operations.get_schema_name(kind)}List"] = operations.build_list_schema(kind)
        paths.update(operations.iter_paths(kind))
    for name in sorted(set(_find_references([paths, schemas]))):
        _add_definition(name, schemas)
    document = {
        "openapi": "3.0.0",
        "info": INFO,
        "paths": paths,
        "components": {"schemas": schemas},
    }
    return freeze(document)  # type: ignore[no-any-return]


def _add_custom_schema(kind: CustomKind, schemas: dict[str, Any]) -> None:
    """Add a custom resource's schema, including apiVersion, kind and metadata."""
    meta = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"
    _add_definition(meta, schemas)
    deployment = openapi.load_descriptions().get("io.k8s.api.apps.v1.Deployment", {})
    head = {
        "apiVersion": {"type": "string", "description": deployment.get("apiVersion", "")},
        "kind": {"type": "string", "description": deployment.get("kind", "")},
        "metadata": {
            "allOf": [{"$ref": f"#/components/schemas/{meta}"}],
            "default": {},
            "description": "Standard object's metadata.",
        },
    }
    gvk = {"group": kind.group, "version": kind.version, "kind": kind.kind}
    schemas[operations.get_schema_name(kind)] = {
        **kind.schema,
        "properties": {
            **head,
            **{
                key: value
                for key, value in (kind.schema.get("properties") or {}).items()
                if key not in head
            },
        },
        "x-kubernetes-group-version-kind": [gvk],
    }


def _add_definition(name: str, schemas: dict[str, Any]) -> None:
    """Add a definition with its descriptions, and every definition that it references."""
    if name in schemas:
        return
    # A missing definition is published as a free-form object.
    schema = dict(openapi.load_definitions().get(name, ANY))
    descriptions = openapi.load_descriptions().get(name, {})
    schemas[name] = schema
    if descriptions.get(""):
        schema["description"] = descriptions[""]
    fields = {}
    for field, value in schema.get("properties", {}).items():
        if "$ref" in value:
            rest = {key: item for key, item in value.items() if key != "$ref"}
            value = {"allOf": [{"$ref": value["$ref"]}], "default": {}, **rest}
        fields[field] = (
            {**value, "description": descriptions[field]} if descriptions.get(field) else value
        )
    if fields:
        schema["properties"] = fields
    for reference in _find_references(schema):
        _add_definition(reference, schemas)


def _find_references(value: Any) -> list[str]:
    if isinstance(value, dict):
        names = [str(value["$ref"]).rpartition("/")[2]] if "$ref" in value else []
        return names + [name for item in value.values() for name in _find_references(item)]
    if isinstance(value, list):
        return [name for item in value for name in _find_references(item)]
    return []
