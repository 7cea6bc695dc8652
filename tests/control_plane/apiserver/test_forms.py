"""Content negotiation: encodings, metadata-only responses and unsupported media types."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.protobuf import wire
from tests.control_plane.apiserver.asking import DEFAULT, post

PROTOBUF = "application/vnd.kubernetes.protobuf"
PARTIAL = "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v={}"


def ask(c: Cluster, path: str, accept: str) -> Any:
    return c.request("GET", path, None, {"Accept": accept})


def test_protobuf_is_served_only_to_clients_that_accept_nothing_else(settled: Cluster) -> None:
    path = "/api/v1/namespaces/default"
    answer = ask(settled, path, PROTOBUF)
    assert answer.headers["Content-Type"] == PROTOBUF
    plain = settled.request("GET", path).body
    assert wire.decode_body(answer.body) == plain
    assert ask(settled, path, f"{PROTOBUF},application/json").body == plain
    listed = ask(settled, "/api/v1/namespaces", PROTOBUF).body
    assert listed.startswith(wire.PREFIX) and b"NamespaceList" in listed
    missing = ask(settled, "/api/v1/namespaces/none", PROTOBUF)
    assert (missing.status, wire.decode_body(missing.body)["reason"]) == (404, "NotFound")
    table = ask(settled, path, f"{PROTOBUF};as=Table;g=meta.k8s.io;v=v1")
    assert table.status == 406


def test_accept_header_is_ranked_by_quality_then_order(settled: Cluster) -> None:
    path = "/api/v1/namespaces/default"
    for accept, media in (
        ("application/yaml,application/json", "application/yaml"),
        ("application/yaml;q=0.5,application/json", None),
        ("text/html,application/yaml", "application/yaml"),
        ("application/json;as=Foo;g=meta.k8s.io;v=v1,application/yaml", "application/yaml"),
        ("*/*", None),
    ):
        answer = ask(settled, path, accept)
        assert (answer.status, answer.headers.get("Content-Type")) == (200, media), accept
    refused = ask(settled, path, "application/cbor")
    assert refused.status == 406 and refused.message.startswith("406: Not Acceptable")


def test_partial_object_metadata_is_served_for_objects_and_lists(settled: Cluster) -> None:
    one, many = "/api/v1/namespaces/default", "/api/v1/namespaces"
    for version in ("v1", "v1beta1"):
        body = ask(settled, one, PARTIAL.format("", version)).body
        assert (body["kind"], body["apiVersion"]) == (
            "PartialObjectMetadata",
            f"meta.k8s.io/{version}",
        )
        body = ask(settled, many, PARTIAL.format("List", version)).body
        assert {item["apiVersion"] for item in body["items"]} == {f"meta.k8s.io/{version}"}
    wrong = ask(settled, one, PARTIAL.format("List", "v1"))
    assert wrong.message == (
        "you requested PartialObjectMetadataList, but the requested object is not a list "
        "(*core.Namespace)"
    )
    wrong = ask(settled, many, PARTIAL.format("", "v1"))
    assert (wrong.status, wrong.reason) == (406, "NotAcceptable")
    assert wrong.message.endswith("is a list (*core.NamespaceList)")


def test_write_with_an_unacceptable_response_type_changes_nothing(c: Cluster) -> None:
    body = {"metadata": {"name": "m"}}
    table = "application/json;as=Table;g=meta.k8s.io;v=v1"
    for path, accept in (
        (f"{DEFAULT}/configmaps", PARTIAL.format("List", "v1")),
        (f"{DEFAULT}/configmaps?includeObject=Foo", table),
    ):
        assert c.request("POST", path, body, {"Accept": accept}).status in (400, 406)
        assert c.request("GET", f"{DEFAULT}/configmaps/m").status == 404


def test_incomplete_media_type_and_yaml_watch_are_rejected(settled: Cluster) -> None:
    path = f"{DEFAULT}/services"
    assert ask(settled, path, "application/json;g=meta.k8s.io;v=v1").status == 406
    watch = ask(settled, f"{path}?watch=true", "application/yaml;as=Table;g=meta.k8s.io;v=v1")
    assert watch.status == 406 and "application/json;stream=watch" in watch.body
    table = "application/json;as=Table;g=meta.k8s.io;v=v1"
    assert ask(settled, f"{path}?watch=true&includeObject=Foo", table).status == 400


@pytest.mark.parametrize(
    ("selector", "said"),
    [
        ("-a=1", '<nil>: Invalid value: "-a": name part must consist of'),
        ("a in (x,_y)", 'values[0][a]: Invalid value: "_y": a valid label must be'),
        ("a>x", "values[0]: Invalid value: \"x\": for 'Gt', 'Lt' operators, the value must be"),
    ],
)
def test_selector_with_an_invalid_label_is_rejected(
    settled: Cluster, selector: str, said: str
) -> None:
    answer = settled.request("GET", f"{DEFAULT}/configmaps?labelSelector={selector}")
    assert answer.status == 400
    assert answer.message.startswith(f"unable to parse requirement: {said}")


def test_field_selector_supports_backslash_escapes(c: Cluster) -> None:
    post(c, f"{DEFAULT}/configmaps", {"metadata": {"name": "m"}})
    path = f"{DEFAULT}/configmaps?fieldSelector=metadata.name"
    assert c.request("GET", f"{path}%3Da%5C%3Db").body["items"] == []
    for value, said in (
        ("a%3Db", "unescaped character in value: 61"),
        ("a%5Cxb", "invalid escape sequence: \\x"),
    ):
        answer = c.request("GET", f"{path}%3D{value}")
        assert (answer.status, answer.message) == (400, f"invalid field selector: {said}")
