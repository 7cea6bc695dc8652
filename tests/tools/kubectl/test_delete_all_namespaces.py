"""`kubectl delete -A` does not imply `--all`. The messages are those of kubectl 1.37.1."""

import pytest

from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ("deploy", "no name was specified"),
        ("namespaces", "no name was specified"),
        ("service kubernetes", "by name across all namespaces"),
        ("service/kubernetes", "by name across all namespaces"),
        ("--field-selector a=b", "at least one resource"),
    ],
)
def test_it_is_refused_without_a_selection(arguments, error):
    with pytest.raises(Exception, match=error):
        fork_settled().kubectl(f"delete -A {arguments}")


@pytest.mark.parametrize(
    "arguments",
    ["clusterrole view", "deploy --all", "deploy --field-selector metadata.name=coredns"],
)
def test_it_deletes_what_is_selected(arguments):
    assert " deleted" in fork_settled().kubectl(f"delete -A {arguments}")
