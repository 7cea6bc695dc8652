"""Request bodies are decoded the same way as in Go."""

from __future__ import annotations

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.api import errors
from kubelab.api.formats import bodies
from kubelab.api.rest import JSON_PATCH, MERGE_PATCH, Request
from kubelab.control_plane.apiserver.handlers.patch import parse_patch


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "unexpected end of JSON input"),
        ("{", "unexpected end of JSON input"),
        ('{"a": "x', "unexpected end of JSON input"),
        ("{foo", "invalid character 'f' looking for beginning of object key string"),
        ("x", "invalid character 'x' looking for beginning of value"),
        ('{"a" 1}', "invalid character '1' after object key"),
        ('{"a": 1,\n}', "invalid character '}' looking for beginning of object key string"),
        ("[1, ]", "invalid character ']' looking for beginning of value"),
        ('{"a": [1 2]}', "invalid character '2' after array element"),
        ('{"a": 1 "b"}', "invalid character '\"' after object key:value pair"),
        ("{} {}", "invalid character '{' after top-level value"),
    ],
)
def test_invalid_json_error_names_the_character_and_context(text, message):
    with pytest.raises(bodies.BodyError) as caught:
        bodies.parse_json(text)
    assert str(caught.value) == message


def test_duplicate_fields_are_reported_and_the_last_one_wins():
    value, twice = bodies.parse_json('{"data": {"a": "1", "a": "2"}, "l": [{"b": 1, "b": 1}]}')
    assert value == {"data": {"a": "2"}, "l": [{"b": 1}]}
    assert twice == ["data.a", "l[0].b"]


VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
    max_leaves=10,
)


@pytest.mark.sweep
@given(VALUES)
def test_valid_json_is_parsed_without_warnings(value):
    assert bodies.parse_json(json.dumps(value)) == (value, [])


@pytest.mark.parametrize(
    ("text", "shown"),
    [("", "<empty>"), ("{foo", "{foo"), ("[]", "5b5d"), ("{" + "x" * 40, "{" + "x" * 29 + " ...")],
)
def test_non_object_body_is_shown_as_truncated_hex(text, shown):
    assert bodies.summarize(text) == shown


@pytest.mark.parametrize(
    ("body", "media", "message"),
    [
        ("{", JSON_PATCH, "error decoding patch: unexpected end of JSON input"),
        (
            {"op": "add"},
            JSON_PATCH,
            "error decoding patch: json: cannot unmarshal object into Go value of type "
            "[]handlers.jsonPatchOp",
        ),
        (
            [],
            MERGE_PATCH,
            "error decoding patch: json: cannot unmarshal array into Go value of type "
            "map[string]interface {}",
        ),
    ],
)
def test_malformed_patch_is_a_bad_request(body, media, message):
    with pytest.raises(errors.ApiError) as caught:
        parse_patch(Request("PATCH", "/", body=body), media)
    assert (caught.value.code, str(caught.value)) == (400, message)


POD = {"kind": "Pod", "metadata": {}}
IN_A_LINE = '{"kind":"Pod","metadata":{}}\n'
LAID_OUT = '{\n  "kind": "Pod",\n  "metadata": {}\n}'


@pytest.mark.parametrize(
    ("path", "agent", "text"),
    [
        ("/api/v1/pods/a", "kubectl/v1.37.1", IN_A_LINE),
        ("/api/v1/pods/a", "curl/8.5.0", LAID_OUT),
        ("/api/v1/pods/a", "Mozilla/5.0 (X11)", LAID_OUT),
        ("/api/v1/pods/a?pretty=true", "kubectl/v1.37.1", LAID_OUT),
        ("/api/v1/pods/a?pretty=false", "curl/8.5.0", IN_A_LINE),
        ("/version", "kubectl/v1.37.1", LAID_OUT),
    ],
)
def test_pretty_printing_depends_on_the_client_and_the_pretty_parameter(
    path: str, agent: str, text: str
) -> None:
    assert bodies.encode_response(POD, path, agent) == text
