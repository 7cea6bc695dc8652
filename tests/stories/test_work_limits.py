"""Templates, expressions and patterns that would run for too long are refused."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab import Cluster
from kubelab.api.cel import cel
from kubelab.api.formats import jsonpath
from kubelab.api.regexp.backtracking import BoundedPattern, MatchLimitError
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.printers import go_template

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def lower_limits(monkeypatch):
    monkeypatch.setattr("kubelab.tools.kubectl.printers.go_template.MAX_STEPS", 10_000)
    monkeypatch.setattr("kubelab.api.formats.jsonpath.MAX_STEPS", 10_000)
    monkeypatch.setattr("kubelab.api.cel.evaluation.MAX_COST", 10_000)
    monkeypatch.setattr("kubelab.api.regexp.backtracking.MAX_STEPS", 20_000)


@pytest.mark.parametrize(
    "template",
    [
        "{{range 1000000000}}{{range 1000000000}}{{end}}{{end}}",
        '{{$a := "a"}}{{range 99}}{{$a = print $a $a}}{{end}}',
        '{{printf "%9999999999d" 1}}',
        '{{range 999}}{{printf "%999999d" 1}}{{end}}',
    ],
)
def test_go_templates(template):
    with pytest.raises(CommandError, match="kubelab limits"):
        go_template.render(template, {})


@pytest.mark.parametrize(
    "template", ["{range $..*}" * 30 + "{end}" * 30, "{.a" + "[0,0]" * 40 + "}"]
)
def test_jsonpath(template):
    nested = []
    for _ in range(40):
        nested = [nested]
    with pytest.raises(jsonpath.JSONPathError, match="kubelab limits"):
        jsonpath.compile_template(template).render({"a": nested})


@pytest.mark.parametrize(
    "expression",
    [
        "[1,2,3,4,5].all(a, " * 15 + "true" + ")" * 15,
        "['a']" + ".map(a, a + a)" * 50,
        "[1]" + ".map(a, [a, a])" * 50,
        "'abcdefghij'" + f".replace('', '{'x' * 1000}')" * 4,
    ],
    ids=["loops", "strings", "lists", "replace"],
)
def test_cel(expression):
    with pytest.raises(ValueError, match="cost limit exceeded"):
        cel.compile_expression(expression).evaluate({})


@pytest.mark.parametrize(
    "pattern",
    ["(a+)+$", "(a|aa)*b", "(a*)*b", "(?=(a+)+b)", r"(a+)+\1b", ".*" * 12 + "b", "(?i:(A+)+B)"],
)
def test_patterns_that_backtrack(pattern):
    with pytest.raises(MatchLimitError):
        BoundedPattern(pattern).search("a" * 60 + "!")


@given(
    st.sampled_from([r"(\d+\.)+\d+", ".*a.*b.*1.*", r"^(ab|1|\.)*$", r"(a?b)*?1", r"(a|b1)+\b"]),
    st.text("ab1. ", max_size=12),
)
def test_ordinary_patterns_match_as_in_re(pattern, text):
    text = f"{text} the rest of a line"
    assert [match.span() for match in BoundedPattern(pattern).finditer(text)] == [
        match.span() for match in re.finditer(pattern, text)
    ]


def test_commands_on_a_node_stop_at_the_match_limit():
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    for command in ("grep -E '(a+)+$'", "sed -E 's/(a+)+$/b/'", "awk '/(a+)+$/'"):
        output = cluster.shell("node-1", f"echo {'a' * 60}b | {command}")
        assert "kubelab limits a regular expression" in output, command
