"""kubectl's dialect of JSONPath."""

from __future__ import annotations

import pytest

from kubelab.api.formats import jsonpath

OBJ = {
    "items": [
        {
            "metadata": {"name": "a", "annotations": {"k.io/x": "v"}},
            "status": {"conditions": [{"type": "Ready", "status": "True"}], "n": 1},
        },
        {"metadata": {"name": "b"}, "status": {}},
    ],
    "n": 3,
    "b": True,
}


@pytest.mark.parametrize(
    ("template", "text"),
    [
        ("{.items[*].metadata.name}", "a b"),
        (r'{range .items[*]}{.metadata.name}{"\t"}{.status.n}{"\n"}{end}', "a\t1\nb\t\n"),
        ('{.items[0].status.conditions[?(@.type=="Ready")].status}', "True"),
        (r"{.items[0].metadata.annotations.k\.io/x}", "v"),
        ("{.items[0].metadata.annotations['k\\.io/x']}", "v"),
        ("n={.n} {.b}", "n=3 true"),
        ("{.items[-1:].metadata.name}", "b"),
        ("{.items[0,1].metadata.name}", "a b"),
        ("{..name}", "a b"),
        ("{.items[?(@.status.n>=1)].metadata.name}", "a"),
        ("{.items[?(@.status.n)].metadata.name}", "a"),
        ("{.items[0].metadata.annotations}", '{"k.io/x":"v"}'),
        ("{.none.at.all}", ""),
        ("{$.n}{@.n}", "33"),
    ],
)
def test_templates_support_paths_filters_slices_unions_and_ranges(template, text):
    assert jsonpath.compile_template(template).render(OBJ) == text


def test_missing_key_is_an_error_in_strict_mode():
    template = jsonpath.compile_template("{.none}", allow_missing=False)
    with pytest.raises(jsonpath.JSONPathError, match="none is not found"):
        template.render(OBJ)


@pytest.mark.parametrize("template", ["{.a", "{.a[?(@.b=~1)]}", "{end}", "{.a[b]}", "{.a[1}"])
def test_malformed_templates_are_rejected(template):
    with pytest.raises(jsonpath.JSONPathError):
        jsonpath.compile_template(template)


def test_paths_work_without_braces():
    assert jsonpath.find_values(".items[1].metadata.name", OBJ) == ["b"]
    assert jsonpath.find_values("{.n}", OBJ) == [3]
    assert (
        jsonpath.normalize_relaxed_path("a.b")
        == jsonpath.normalize_relaxed_path("{.a.b}")
        == "{.a.b}"
    )
