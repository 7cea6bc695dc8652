"""The OpenAPI documents that clients read before they write, and how they are cached."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import pytest

from kubelab.api.objects import Obj
from kubelab.api.protobuf import wire
from kubelab.api.rest import Request, Response
from kubelab.control_plane.apiserver import discovery, health
from kubelab.control_plane.apiserver.handlers import etag
from kubelab.control_plane.apiserver.openapi import openapi, protobuf2

V2_PROTOBUF = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"
AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"


def ask(path: str, **headers: str) -> Response:
    """Send a GET request. An underscore in a header name stands for a hyphen."""
    path, _, text = path.partition("?")
    query = Obj(dict(part.partition("=")[::2] for part in text.split("&") if part))
    named = Obj({name.replace("_", "-"): value for name, value in headers.items()})
    answer = discovery.serve_discovery(Request("GET", path, query, named), "10.0.0.1")
    assert answer is not None
    return answer


def test_every_document_contains_the_schemas_it_references():
    index = ask("/openapi/v3").body["paths"]
    assert {"api/v1", "apis/apps/v1"} <= set(index)
    for path in index:
        body = ask(f"/openapi/v3/{path}").body
        assert set(openapi._find_references(body)) <= set(body["components"]["schemas"])


def test_patch_operations_declare_field_validation():
    """kubectl relies on server-side validation if the patch operation has `fieldValidation`."""
    body = ask("/openapi/v3/apis/apps/v1").body
    patch = body["paths"]["/apis/apps/v1/namespaces/{namespace}/deployments/{name}"]["patch"]
    assert patch["x-kubernetes-group-version-kind"]["kind"] == "Deployment"
    assert "fieldValidation" in [field["name"] for field in patch["parameters"]]
    assert ask("/openapi/v3/apis/nowhere/v1").status == 404


@pytest.mark.parametrize(
    ("path", "accept"),
    [
        ("/openapi/v2", "application/json"),
        ("/openapi/v2", V2_PROTOBUF),
        ("/openapi/v3", "*/*"),
        ("/openapi/v3/api/v1", "application/json"),
        ("/apis", AGGREGATED),
        ("/api", AGGREGATED),
    ],
)
def test_matching_etag_gets_304(path: str, accept: str):
    first = ask(path, Accept=accept)
    tag = first.headers["ETag"]
    assert (first.status, tag[0], tag[-1], first.headers["Vary"]) == (200, '"', '"', "Accept")
    assert ask(path, Accept=accept, If_None_Match='"other"').status == 200
    again = ask(path, Accept=accept, If_None_Match=tag)
    assert (again.status, again.body, again.headers["ETag"]) == (304, b"", tag)


def test_hashed_url_is_immutable_and_a_stale_hash_redirects():
    where = ask("/openapi/v3").body["paths"]["apis/apps/v1"]["serverRelativeURL"]
    kept = ask(where, Accept="application/json")
    assert kept.headers["Cache-Control"] == "public, immutable"
    assert kept.headers["Expires"] == "Fri, 01 Jan 1971 00:00:00 GMT"
    old = ask("/openapi/v3/apis/apps/v1?hash=00")
    assert (old.status, old.headers["Location"]) == (301, where)
    assert "Expires" not in ask("/openapi/v3/apis/apps/v1").headers


def test_v2_document_contains_all_definitions():
    body = ask("/openapi/v2", Accept="application/json").body
    assert body["swagger"] == "2.0"
    assert set(openapi._find_references(body)) <= set(body["definitions"])
    pod = body["definitions"]["io.k8s.api.core.v1.Pod"]
    assert pod["properties"]["spec"]["$ref"] == "#/definitions/io.k8s.api.core.v1.PodSpec"
    assert pod["x-kubernetes-group-version-kind"][0]["kind"] == "Pod"
    patch = body["paths"]["/api/v1/namespaces/{namespace}/pods/{name}"]["patch"]
    assert {row.get("type") for row in patch["parameters"]} == {None, "string", "boolean"}


def test_protobuf_is_served_on_request():
    answer = ask("/openapi/v2", Accept=V2_PROTOBUF)
    assert answer.headers["Content-Type"] == openapi.PROTOBUF
    assert answer.body.startswith(b"\x0a\x032.0")
    assert ask("/openapi/v2", Accept="application/nothing").status == 406


def fields(data: bytes) -> list[tuple[int, Any]]:
    """Decode a protobuf message into field numbers and values."""
    found: list[tuple[int, Any]] = []
    at = 0
    while at < len(data):
        values = []
        for _ in range(2):
            number = shift = 0
            while True:
                byte = data[at]
                at += 1
                number |= (byte & 0x7F) << shift
                shift += 7
                if byte < 0x80:
                    break
            values.append(number)
        key, value = values
        if key & 7 == 2:
            found.append((key >> 3, data[at : at + value]))
            at += value
        else:
            found.append((key >> 3, value))
    return found


def test_protobuf_schema_uses_the_standard_field_numbers():
    held = {
        "description": "About.",
        "type": "object",
        "required": ["a"],
        "properties": {"a": {"type": "array", "items": {"$ref": "#/definitions/x"}}},
        "additionalProperties": True,
        "x-kubernetes-y": ["z"],
        "enum": ["b"],
    }
    found = dict(fields(protobuf2.encode_schema(held)))
    assert dict(fields(found[20])) == {2: b'"b"\n'}
    assert found[4] == b"About." and found[19] == b"a" and dict(fields(found[21])) == {2: 1}
    entry = dict(fields(dict(fields(found[25]))[1]))
    assert entry[1] == b"a"
    item = dict(fields(dict(fields(entry[2]))[23]))[1]
    assert dict(fields(item)) == {1: b"#/definitions/x"}
    extension = dict(fields(found[31]))
    assert (extension[1], dict(fields(extension[2]))[2]) == (b"x-kubernetes-y", b'["z"]\n')


@pytest.mark.parametrize(
    ("accept", "kind"),
    [
        (AGGREGATED, "APIGroupDiscoveryList"),
        (f"application/vnd.kubernetes.protobuf,{AGGREGATED}", "APIGroupDiscoveryList"),
        (AGGREGATED.replace("v=v2", "v=v2beta1") + "," + AGGREGATED, "APIGroupDiscoveryList"),
        (AGGREGATED.replace("v=v2", "v=v2beta1") + ",application/json", "APIGroupList"),
        (f"application/json,{AGGREGATED}", "APIGroupList"),
        (f"application/json;q=0.5,{AGGREGATED}", "APIGroupDiscoveryList"),
        ("*/*", "APIGroupList"),
        ("", "APIGroupList"),
    ],
)
def test_discovery_uses_the_first_supported_format(accept: str, kind: str):
    assert ask("/apis", Accept=accept).body["kind"] == kind


def test_quality_values_take_precedence_over_header_order():
    request = Request("GET", "/", headers=Obj({"accept": "a/b;q=0.1, c/d;v=1;q=0.9, e/f;q=x"}))
    assert list(etag.iter_accepted_media_types(request)) == [
        ("e/f", {}),
        ("c/d", {"v": "1"}),
        ("a/b", {}),
    ]


def test_health_checks_can_be_listed_selected_and_excluded():
    lines = ask("/livez?verbose").body.splitlines()
    assert lines[0] == "[+]ping ok" and lines[-1] == "livez check passed"
    assert ask("/readyz/ping").body == "ok" and ask("/readyz/nothing").status == 404
    told = ask("/livez?verbose&exclude=etcd,x").body
    assert "[+]etcd excluded: ok" in told
    assert 'warn: some health checks cannot be excluded: no matches for "x"' in told
    assert len(lines) == 1 + len([name for name in health.CHECKS if "livez" in health.CHECKS[name]])


def operations() -> Iterator[tuple[str, str, Any]]:
    """Yield the version, path and definition of every operation in the OpenAPI v3 documents."""
    for version in ask("/openapi/v3").body["paths"]:
        for path, item in ask(f"/openapi/v3/{version}").body["paths"].items():
            for method, said in item.items():
                if method != "parameters":
                    yield version, path, said


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.native
def test_operation_ids_are_unique_and_match_the_python_client() -> None:
    client = pytest.importorskip("kubernetes.client")
    seen = []
    for _, path, said in operations():
        family = "".join(word[0].upper() + word[1:] for word in said["tags"][0].split("_"))
        name = said["operationId"].replace(family, "", 1)
        method = re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", name).lower()
        assert hasattr(getattr(client, f"{family}Api"), method), (path, method)
        seen.append(said["operationId"])
    assert len(seen) == len(set(seen)) > 500


def test_v3_protobuf_documents_match_the_json_ones() -> None:
    media = "application/com.github.proto-openapi.spec.v3@v1.0+protobuf"
    for version in ("api/v1", "apis/apps/v1", "apis/apiextensions.k8s.io/v1"):
        plain = ask(f"/openapi/v3/{version}").body
        answer = ask(f"/openapi/v3/{version}", Accept=media)
        assert answer.headers["Content-Type"] == media.replace("@", ".")
        whole = {number: value for number, _, value in wire.iter_wire_fields(answer.body)}
        assert whole[1] == b"3.0.0"

        def named(data: bytes) -> list[str]:
            rows = [
                {n: v for n, _, v in wire.iter_wire_fields(row)}
                for _, _, row in wire.iter_wire_fields(data)
            ]
            return [row[1].decode() for row in rows]

        assert named(whole[4]) == list(plain["paths"])
        ((_, _, schemas),) = wire.iter_wire_fields(whole[5])
        assert named(schemas) == list(plain["components"]["schemas"])


def test_enum_values_are_sorted_and_described() -> None:
    for path, holder in (("/openapi/v3/api/v1", "components"), ("/openapi/v2", "definitions")):
        held = ask(path, Accept="application/json").body[holder]
        schemas = held.get("schemas", held)
        port = schemas["io.k8s.api.core.v1.ContainerPort"]["properties"]["protocol"]
        assert port["enum"] == ["SCTP", "TCP", "UDP"]
        assert port["description"].endswith(
            'Defaults to "TCP".\n\nPossible enum values:\n - `"SCTP"` is the SCTP protocol.\n'
            ' - `"TCP"` is the TCP protocol.\n - `"UDP"` is the UDP protocol.'
        )
        disk = schemas["io.k8s.api.core.v1.AzureDiskVolumeSource"]["properties"]["kind"]
        assert disk["enum"] == ["Dedicated", "Managed", "Shared"]
        modes = schemas["io.k8s.api.core.v1.PersistentVolumeClaimSpec"]["properties"]["accessModes"]
        assert "enum" not in modes and "ReadWriteOncePod" in modes["items"]["enum"]
