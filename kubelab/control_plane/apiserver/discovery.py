"""API discovery, and the version and health endpoints.

Discovery has a legacy format, with one document per group version, and an aggregated format, which
clients request by media type. Both are generated from the table of kinds. The OpenAPI documents are
in `openapi/openapi.py`.

Upstream: k8s.io/apiserver/pkg/endpoints/discovery and pkg/endpoints/discovery/aggregated.
"""

from __future__ import annotations

import base64
import hashlib
import json
from functools import lru_cache
from typing import Any

from kubelab.api import errors, kinds
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.api.release import CURRENT, get_minor
from kubelab.api.rest import Request, Response
from kubelab.control_plane.apiserver import health
from kubelab.control_plane.apiserver.handlers import etag, versioning
from kubelab.control_plane.apiserver.openapi import openapi

AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
TEXT = Obj({"Content-Type": "text/plain; charset=utf-8"})
JSON = Obj({"Content-Type": "application/json"})
Kinds = tuple[Kind, ...]
# Group versions that have an APIService whose backend is unreachable.
UnavailableVersions = tuple[tuple[str, str], ...]


def _build_version_info(version: str) -> Obj:
    minor = get_minor(version)
    return Obj(
        major="1",
        minor=str(minor),
        emulationMajor="1",
        emulationMinor=str(minor),
        minCompatibilityMajor="1",
        minCompatibilityMinor=str(minor - 1),
        gitVersion=version,
        gitCommit="",
        gitTreeState="clean",
        buildDate="1970-01-01T00:00:00Z",
        goVersion="",
        compiler="",
        platform="linux/amd64",
    )


def serve_discovery(
    request: Request,
    address: str,
    rows: Kinds = kinds.ALL,
    now_ns: int = 0,
    absent: UnavailableVersions = (),
    stores: bool = True,
    release: str = "",
) -> Response | None:
    """Serve a discovery, version or health path. Return None for any other path.

    `rows` lists the served kinds, `stores` is whether etcd is reachable, and `release` overrides
    the reported version.
    """
    path = request.path.rstrip("/") or "/"
    if path.startswith("/openapi/"):
        served_kinds = tuple(row for row in rows if row.kind)
        response = openapi.serve_openapi(request, served_kinds, now_ns)
        return response or Response(404, TEXT, "404 page not found\n")
    parts = path.strip("/").split("/")
    if request.method not in ("GET", "HEAD") and not health.is_health_path(path):
        if path in _list_root_paths(rows):
            refusal = errors.method_not_allowed()
            return Response(refusal.code, EMPTY, refusal.status)
        return None if _is_served(rows, parts) else Response(404, TEXT, "404 page not found\n")
    if path == "/version":
        return Response(200, JSON, _build_version_info(release or CURRENT.version))
    if health.is_health_path(path):
        return health.serve_health(path, request, stores=stores)
    if path in ("/api", "/apis") and _wants_aggregated(request):
        document, tag = _build_aggregated_discovery(
            rows, () if path == "/api" else absent, path == "/api"
        )
        headers = {"Content-Type": AGGREGATED, "Cache-Control": "public"}
        return etag.serve_with_etag(request, tag, headers, document)
    if path == "/api":
        body = {
            "kind": "APIVersions",
            "versions": ["v1"],
            "serverAddressByClientCIDRs": [
                {"clientCIDR": "0.0.0.0/0", "serverAddress": f"{address}:6443"}
            ],
        }
        return Response(200, JSON, freeze(body))
    if path == "/apis":
        groups = [_build_api_group(rows, name, absent) for name in _list_group_names(rows, absent)]
        return Response(
            200, JSON, freeze({"kind": "APIGroupList", "apiVersion": "v1", "groups": groups})
        )
    if path == "/":
        return Response(200, JSON, freeze({"paths": _list_root_paths(rows)}))
    if parts[0] == "apis" and len(parts) == 2 and parts[1] in _list_group_names(rows, absent):
        group = {"kind": "APIGroup", "apiVersion": "v1", **_build_api_group(rows, parts[1], absent)}
        return Response(200, JSON, freeze(group))
    version = "/".join(parts[1:])
    if (parts[0], len(parts)) in (("api", 2), ("apis", 3)) and version in _group_by_version(rows):
        return Response(200, JSON, _build_resource_list(rows, version))
    return None if _is_served(rows, parts) else Response(404, TEXT, "404 page not found\n")


def _is_served(rows: Kinds, parts: list[str]) -> bool:
    """Check whether a path belongs to a served group."""
    if parts[0] == "api":
        return len(parts) > 1 and parts[1] == "v1"
    if parts[0] != "apis":
        return False
    is_known_version = "/".join(parts[1:3]) in _group_by_version(rows)
    return is_known_version or (len(parts) > 3 and parts[1] in _list_group_names(rows))


def _wants_aggregated(request: Request) -> bool:
    """Check whether the client's most preferred supported format is aggregated discovery."""
    for type_, parameters in etag.iter_accepted_media_types(request):
        if type_ in ("application/json", "application/*", "*/*"):
            if not parameters.get("as"):
                return False
            requested = (parameters["as"], parameters.get("g"), parameters.get("v"))
            if requested == ("APIGroupDiscoveryList", "apidiscovery.k8s.io", "v2"):
                return True
    return False


@lru_cache(maxsize=8)
def _group_by_version(rows: Kinds) -> dict[str, tuple[Kind, ...]]:
    by_version: dict[str, list[Kind]] = {}
    for kind in rows:
        by_version.setdefault(kind.api_version, []).append(kind)
    return {version: tuple(members) for version, members in by_version.items()}


def _list_group_names(rows: Kinds, absent: UnavailableVersions = ()) -> tuple[str, ...]:
    served = [row.group for row in rows if row.group]
    return tuple(dict.fromkeys([*served, *(group for group, _ in absent)]))


def _build_api_group(rows: Kinds, name: str, absent: UnavailableVersions) -> dict[str, Any]:
    pairs = [*((kind.group, kind.version) for kind in rows), *absent]
    versions = list(dict.fromkeys(version for group, version in pairs if group == name))
    entries = [{"groupVersion": f"{name}/{version}", "version": version} for version in versions]
    return {"name": name, "versions": entries, "preferredVersion": entries[0]}


def _list_root_paths(rows: Kinds) -> list[str]:
    paths = {"/api", "/api/v1", "/apis", "/apis/", *health.PATHS, "/version"}
    for kind in rows:
        if kind.group:
            paths |= {f"/apis/{kind.group}", kind.path}
    return sorted(paths)


def _compute_storage_version_hash(kind: Kind) -> str:
    """Return the storageVersionHash, an opaque value that identifies the storage version."""
    if isinstance(kind, CustomKind):
        text = f"{kind.group}/{kind.storage}/{kind.kind}"
    else:
        storage_kind = versioning.get_stored_kind(kind)
        text = f"{storage_kind.group}/{storage_kind.version}/{storage_kind.kind}"
    return base64.b64encode(hashlib.sha256(text.encode()).digest()[:8]).decode()


@lru_cache(maxsize=256)
def _build_resource_list(served: Kinds, version: str) -> Obj:
    """Build the legacy APIResourceList for a group version."""
    rows: list[dict[str, Any]] = []
    for kind in _group_by_version(served)[version]:
        row: dict[str, Any] = {
            "name": kind.plural,
            "singularName": kind.singular,
            "namespaced": kind.namespaced,
            "kind": kind.kind,
            "verbs": list_verbs(kind),
        }
        if kind.short_names:
            row["shortNames"] = list(kind.short_names)
        if kind.categories:
            row["categories"] = list(kind.categories)
        if kind.stored:
            row["storageVersionHash"] = _compute_storage_version_hash(kind)
        rows.append(row)
        for name in kind.subresources:
            sub = kinds.get_subresource(kind, name)
            entry: dict[str, Any] = {
                "name": f"{kind.plural}/{name}",
                "singularName": "",
                "namespaced": kind.namespaced,
                "kind": sub.kind,
                "verbs": list(sub.verbs),
            }
            if sub.version and (sub.group, sub.version) != (kind.group, kind.version):
                entry |= {"group": sub.group, "version": sub.version}
            rows.append(entry)
    head: dict[str, Any] = {"kind": "APIResourceList"}
    if version != "v1":
        head["apiVersion"] = "v1"
    resource_list: Obj = freeze({**head, "groupVersion": version, "resources": rows})
    return resource_list


def list_verbs(kind: Kind) -> list[str]:
    """Return the verbs of a kind. A terminating CRD does not allow creates or updates."""
    if isinstance(kind, CustomKind) and kind.terminating:
        return ["delete", "deletecollection", "get", "list", "watch"]
    return list(kind.verbs)


@lru_cache(maxsize=16)
def _build_aggregated_discovery(
    served: Kinds, absent: UnavailableVersions, core: bool
) -> tuple[Obj, str]:
    """Build the aggregated document for the core group or the named groups, and its ETag."""
    items: list[dict[str, Any]] = []
    for group in ("",) if core else _list_group_names(served, absent):
        versions: list[dict[str, Any]] = []
        for rows in _group_by_version(served).values():
            if rows[0].group == group:
                resources = [_build_resource_discovery(kind) for kind in rows if kind.kind]
                entry = {"version": rows[0].version, "resources": resources}
                versions.append({**entry, "freshness": "Current"})
        versions += [{"version": v, "freshness": "Stale"} for name, v in absent if name == group]
        items.append({"metadata": {"name": group} if group else {}, "versions": versions})
    body = {
        "kind": "APIGroupDiscoveryList",
        "apiVersion": "apidiscovery.k8s.io/v2",
        "metadata": {},
        "items": items,
    }
    return freeze(body), etag.compute_etag(json.dumps(body))


def _build_response_kind(kind: Kind) -> dict[str, str]:
    """Return a responseKind. Only custom resources include the group and version."""
    if isinstance(kind, CustomKind):
        return {"group": kind.group, "version": kind.version, "kind": kind.kind}
    return {"group": "", "version": "", "kind": kind.kind}


def _build_resource_discovery(kind: Kind) -> dict[str, Any]:
    row: dict[str, Any] = {
        "resource": kind.plural,
        "responseKind": _build_response_kind(kind),
        "scope": "Namespaced" if kind.namespaced else "Cluster",
        "singularResource": kind.singular,
        "verbs": list_verbs(kind),
    }
    if kind.short_names:
        row["shortNames"] = list(kind.short_names)
    if kind.categories:
        row["categories"] = list(kind.categories)
    subresources = []
    for name in kind.subresources:
        sub = kinds.get_subresource(kind, name)
        body = {"group": sub.group, "version": sub.version, "kind": sub.kind}
        if not sub.version:
            body = _build_response_kind(kind) | {"kind": sub.kind}
        subresources.append({"subresource": name, "responseKind": body, "verbs": list(sub.verbs)})
    if subresources:
        row["subresources"] = subresources
    return row
