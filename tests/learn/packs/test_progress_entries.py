"""When two copies of a learner's progress are merged, the attempt with more work is continued."""

from itertools import permutations

import pytest

from kubelab.learn.packs.results.sides import combine


def build_attempt(commands, *, is_counted=True):
    """Build an attempt. Earlier releases did not count the commands that changed something."""
    words = commands.split()
    changes = {"changes": len(words) - words.count("get")} if is_counted else {}
    return {"commands": words, **changes}


@pytest.mark.parametrize(
    ("greater", "lesser", "is_set_aside"),
    [
        (build_attempt("apply scale"), build_attempt("apply"), False),
        (build_attempt("apply scale"), build_attempt("apply get get"), True),
        (build_attempt("apply get"), build_attempt("apply"), False),
        (build_attempt("apply", is_counted=False), build_attempt("get get"), True),
        (build_attempt("apply scale", is_counted=False), build_attempt("delete"), True),
        (build_attempt("apply scale"), build_attempt("apply", is_counted=False), False),
    ],
)
def test_the_order_of_merging_does_not_choose_the_attempt(greater, lesser, is_set_aside):
    for pair in permutations([greater, lesser]):
        attempts = combine(*({"attempts": {"0": one}} for one in pair))["attempts"]
        assert attempts.pop("0") == greater
        assert list(attempts.values()) == ([lesser] if is_set_aside else [])
