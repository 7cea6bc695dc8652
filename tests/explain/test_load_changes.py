"""A story looks ahead at a load's rate function without the user's program noticing."""

import itertools
import math

import pytest

from kubelab import views
from kubelab.addons.load.client import get_loads
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

URL = "http://10.96.0.99/"


def build_rate(kind, calls):
    """Return a rate function whose calls leave traces, or that cannot be called many times."""
    rates = itertools.cycle([1, 2, 3])

    def spin(t):
        while t > 600:
            pass
        return 1

    return {
        "list": lambda t: calls.append(t) or len(calls) % 3,
        "iterator": lambda t: next(rates),
        "print": lambda t: print(t) or 1,
        "error": lambda t: 1 / (t < 20),
        "loop": spin,
    }[kind]


@pytest.mark.parametrize(
    "kind", mark_others(["list", "iterator", "print", "error", "loop"], "sweep", keep=2)
)
def test_looking_ahead_leaves_the_rate_function_alone(kind, capsys):
    def observe(has_view):
        c, calls = fork_settled(nodes=1), []
        start = c.now
        c.load.start(URL, rps=build_rate(kind, calls), timeout=0.1)
        if has_view:
            views.architecture(c).end()
        c.run(max(0, 200 - (c.now - start).total_seconds()))
        requests = [one.requests for one in get_loads(c.world)["default"].recorder.seconds[:190]]
        return calls[:190], capsys.readouterr().out.split()[:190], requests

    assert observe(has_view=True) == observe(has_view=False)


def test_a_story_follows_a_rate_that_is_read_from_the_users_variables():
    def get_step(t):
        return math.floor(t / 100)

    c, rates = fork_settled(nodes=1), [1, 1, 1, 6]
    c.load.start(URL, rps=lambda t, last=3: rates[min(get_step(t), last)], timeout=0.1)
    assert "Load rises" in [one.label for one in views.architecture(c).end().chapters]
