"""Manifests are parsed the same way as in kubectl."""

from __future__ import annotations

import pytest

from kubelab.api.formats import manifests

LIST = """
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Pod, metadata: {name: a}}
- {apiVersion: v1, kind: Pod, metadata: {name: b}}
---
# nothing here
---
apiVersion: v1
kind: Service
metadata: {name: c}
"""


def test_empty_documents_are_skipped_and_lists_are_expanded():
    assert [obj["metadata"]["name"] for obj in manifests.load(LIST)] == ["a", "b", "c"]


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("2020-01-01", "2020-01-01"),
        ("yes", True),
        ("y", True),
        ("N", False),
        ("off", False),
        ("1e3", 1000),
        ("1.5", 1.5),
        ("0755", 493),
        ("12:30", "12:30"),
        ("~", None),
        ('"1"', "1"),
        ("0x10", 16),
        ("1e3-x", "1e3-x"),
        ("no-op", "no-op"),
        ("yaml", "yaml"),
        ("1.2.3", "1.2.3"),
    ],
)
def test_yaml_scalars_are_typed_as_in_kubernetes(text, value):
    found = manifests.load_documents(f"a: {text}")[0]["a"]
    assert found == value
    assert type(found) is type(value)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a: b: c", "yaml: mapping values are not allowed in this context"),
        ("a: .inf", "json: unsupported value: +Inf"),
        ("- 1", "a manifest must be a map with apiVersion and kind, got list"),
        ("kind: Pod", 'apiVersion not set in {"kind":"Pod"}'),
        ("apiVersion: v1", 'kind not set in {"apiVersion":"v1"}'),
        ("apiVersion: 1\nkind: Pod", "apiVersion must be a string, got 1"),
        ("apiVersion: v1\nkind: Pod\nx: &a [*a]", "anchor 'a' value contains itself"),
    ],
)
def test_parse_error_names_the_problem_and_the_line(text, message):
    with pytest.raises(manifests.ManifestError) as caught:
        manifests.load(text)
    assert str(caught.value).endswith(message)
    assert "\n" not in str(caught.value)


def test_self_referencing_object_is_rejected_as_too_deep():
    pod, items = {"apiVersion": "v1", "kind": "Pod"}, {"apiVersion": "v1", "kind": "List"}
    pod["spec"], items["items"] = pod, [items]
    for document in (pod, items):
        with pytest.raises(manifests.ManifestError, match=r"^exceeded max depth$"):
            manifests.expand_list(document)


def test_configuration_file_uses_only_its_first_document():
    assert manifests.load_configuration("\ufeffkind:\tConfig\nkind: Other\n") == {"kind": "Other"}
    assert manifests.load_configuration("# nothing\n") == {}
    for text, why in (
        ("- a", "the configuration must be a YAML or JSON object"),
        ("a: b: c", "yaml: mapping values"),
    ):
        with pytest.raises(manifests.ManifestError) as caught:
            manifests.load_configuration(text)
        assert str(caught.value).startswith(why)
