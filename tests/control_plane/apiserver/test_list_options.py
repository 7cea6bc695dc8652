"""List and watch options, continue tokens, and watches that return Tables."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab import Cluster
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj
from kubelab.control_plane.apiserver.handlers import list_options
from tests.control_plane.apiserver.asking import DEFAULT, get_, names, post, template
from tests.control_plane.apiserver.replay import Server

START = b"/registry/configmaps/shop/"


@given(
    st.integers(min_value=1, max_value=1 << 40), st.from_regex(r"[a-z0-9.-]{1,30}", fullmatch=True)
)
def test_continue_token_encodes_the_revision_and_next_key(revision: int, name: str) -> None:
    key = START.decode() + name
    assert list_options.decode_continue(
        list_options.encode_continue(revision, key, START), START
    ) == (
        revision,
        key.encode() + b"\0",
    )


@given(st.text(max_size=40))
def test_arbitrary_token_is_rejected_or_stays_within_its_prefix(text: str) -> None:
    try:
        _, key = list_options.decode_continue(text, START)
    except ApiError as error:
        assert error.code == 400
    else:
        assert key.startswith(START)


@pytest.mark.parametrize("start", ["../secrets/x", "/../secrets", "a/../../secrets/b"])
def test_token_with_path_traversal_is_rejected(start: str) -> None:
    token = list_options._encode_token({"v": "meta.k8s.io/v1", "rv": 1, "start": start})
    with pytest.raises(ApiError, match="continue key is not valid"):
        list_options.decode_continue(token, START)


def test_compacted_token_error_includes_a_replacement() -> None:
    old = list_options.encode_continue(7, START.decode() + "a", START)
    error = list_options.build_compacted_error(Obj({"continue": old}))
    fresh = error.status["metadata"]["continue"]
    assert (error.code, error.reason) == (410, "Expired")
    assert list_options.decode_continue(fresh, START) == (0, START + b"a\0")


def test_table_watch_sends_column_definitions_only_once() -> None:
    server = Server()
    path = "/api/v1/namespaces/default/configmaps"
    form = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}
    server.send({"method": "GET", "path": f"{path}?watch=1", "headers": form})
    for name in ("a", "b"):
        server.send({"method": "POST", "path": path, "body": {"metadata": {"name": name}}})
    server.history.settle(5)
    events: Any = server.history.world.components["you"].streams[1]
    tables = [obj for _, obj in events]
    assert {table["kind"] for table in tables} == {"Table"}
    assert [table["columnDefinitions"] is not None for table in tables] == [True, False, False]
    assert [table["rows"][0]["cells"][0] for table in tables][-2:] == ["a", "b"]


def test_limit_interacts_with_resource_version(c: Cluster) -> None:
    maps = f"{DEFAULT}/podtemplates"
    for name in ("a", "b", "c"):
        version = post(c, maps, template(name))["metadata"]["resourceVersion"]
    post(c, maps, template("d"))
    every = get_(c, f"{maps}?limit=2&resourceVersion=0")
    assert names(every) == ["a", "b", "c", "d"] and "continue" not in every["metadata"]
    page = get_(c, f"{maps}?limit=9&resourceVersion={version}")
    assert (names(page), page["metadata"]["resourceVersion"]) == (["a", "b", "c"], version)
    late = c.request("GET", f"{maps}?resourceVersion=9999&resourceVersionMatch=Exact")
    assert late.message.startswith("Timeout: Too large resource version: 9999, current: ")
