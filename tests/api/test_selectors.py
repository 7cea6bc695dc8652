"""Selectors match the same objects as in Kubernetes."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.api import kinds, selectors
from kubelab.sim.tree import freeze

LABELS = {"app": "web", "tier": "front", "n": "5"}


@pytest.mark.parametrize(
    ("text", "chosen"),
    [
        ("app=web", True),
        ("app==web", True),
        ("app!=web", False),
        ("other!=x", True),
        ("app in (web, db)", True),
        ("app notin (web)", False),
        ("other notin (x)", True),
        ("app", True),
        ("!app", False),
        ("!other", True),
        ("n>4", True),
        ("n<5", False),
        ("app=web,tier=back", False),
        ("", True),
        ("app gt 4", False),
    ],
)
def test_string_selector_operators(text, chosen):
    assert selectors.parse_labels(text).matches(LABELS) is chosen


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a b", "unable to parse requirement: found 'b', expected: in, notin, =, ==, !=, gt, lt"),
        ("a in b", "unable to parse requirement: found 'b' expected: '('"),
    ],
)
def test_invalid_selector_gets_the_api_server_error(text, message):
    with pytest.raises(selectors.SelectorError) as caught:
        selectors.parse_labels(text)
    assert str(caught.value) == message


def test_structured_selector_requires_all_labels_and_expressions():
    held = freeze(
        {
            "matchLabels": {"app": "web"},
            "matchExpressions": [{"key": "tier", "operator": "In", "values": ["front", "x"]}],
        }
    )
    assert selectors.compile_selector(held).matches(LABELS)
    assert not selectors.compile_selector(held).matches({"app": "web"})
    assert not selectors.compile_selector(None).matches(LABELS)
    assert selectors.compile_selector(freeze({})).matches({})


NAMES = st.sampled_from(["a", "b", "c.d/e"])
VALUES = st.sampled_from(["", "x", "y-1"])


@given(st.dictionaries(NAMES, VALUES), st.dictionaries(NAMES, VALUES))
def test_selector_round_trips_through_its_string_form(wanted, held):
    compiled = selectors.selector_from_set(wanted)
    assert selectors.parse_labels(str(compiled)).matches(held) == compiled.matches(held)


def test_field_selector_treats_missing_fields_as_empty_or_false():
    pod = freeze({"spec": {"nodeName": "n1"}, "status": {"phase": "Running"}})
    assert selectors.parse_fields("spec.nodeName=n1,status.phase!=Failed").matches(pod)
    assert not selectors.parse_fields("spec.nodeName=").matches(pod)
    assert selectors.parse_fields("spec.unschedulable=false").matches(freeze({"spec": {}}))


@pytest.mark.parametrize(
    ("kind", "text", "message"),
    [
        ("v1/Pod", "spec.foo=b", "field label not supported: spec.foo"),
        (
            "v1/ConfigMap",
            "data.a=b",
            '"data.a" is not a known field selector: only "metadata.name", "metadata.namespace"',
        ),
    ],
)
def test_unsupported_field_selector_is_rejected(kind, text, message):
    with pytest.raises(selectors.SelectorError) as caught:
        selectors.check_fields(kinds.get_by_qualified_name(kind), selectors.parse_fields(text))
    assert str(caught.value) == message
