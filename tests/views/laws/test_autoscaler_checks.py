"""The numbers that the load view shows for a check give the replicas that the controller chose.

The law reads only the text of a clicked check, works it through as a student would, and compares
the result with the size that the Deployment has in etcd just afterward.
"""

import math
import re
from bisect import bisect_right
from fractions import Fraction

import pytest

from kubelab import views
from kubelab.sim.kernel import SECOND
from tests.explain.laws.drawing import find_text_problems
from tests.support.tiers import mark_others
from tests.views.laws.autoscalers import generate
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow
SEEDS, QUICK_SEEDS = 63, 6
AMOUNT = r"([\d.]+)(?:%|m|Mi)?"


def read(pattern, text):
    match = re.search(pattern.replace("#", AMOUNT), text)
    assert match, text
    return [Fraction(one) for one in match.groups()]


def read_average(rows):
    """Return the pods that count, and their average usage with those whose usage is assumed."""
    if match := re.search(f"of (\\d+) pods? averaged {AMOUNT}", rows["measured"]):
        pods, usage = map(Fraction, match.groups())
    else:
        usage, pods = read(r"was at # (?:with|for) # pod", rows["measured"])
    if " for " in rows["measured"].partition(",")[0]:
        usage /= pods
    if "assumed" not in rows:
        return pods, usage
    others, assumed, average = read(
        r"# unmeasured pods? counted as #, the average is #", rows["assumed"]
    )
    # The controller rounds each average down.
    assert abs((pods * usage + others * assumed) / (pods + others) - average) <= 1
    return pods + others, average


def work_out_recommendation(rows, current):
    (pods, usage), text = read_average(rows), rows["recommended"]
    if "reverse the direction" in text:
        assert "assumed" in rows and read("keeps #", text) == [current]
        return current
    if "tolerance" in text:
        shown, percent, target, kept = read("# is within the tolerance of # around #, .* #$", text)
        assert abs(shown - usage) < 0.01 and abs(usage - target) * 100 <= percent * target
        assert kept in (current, pods)
        return kept
    *factors, target, quotient = read("^# × # / # = #" if "×" in text else "^# / # = #", text)
    assert factors in ([pods, usage], [pods * usage])
    assert abs(math.prod(factors) / target - quotient) <= 0.051
    assert read("#$", text) == [math.ceil(quotient)]
    return math.ceil(quotient)


def work_out(rows, current, spec, recommendations, time):
    """Return the size that the rows lead to. `recommendations` are those shown so far, by time."""
    size = current
    if "measured" in rows:
        size = recommendations[time] = work_out_recommendation(rows, current)
    if "window" in rows:
        seconds, recent = read("last # s is #", rows["window"])
        extreme = max if "highest" in rows["window"] else min
        # A recommendation at the very edge of the window counts only without `behavior`.
        windows = (
            [one for at, one in recommendations.items() if time - at < seconds + slack]
            for slack in (-1, 1)
        )
        assert recent in map(extreme, windows)
        size = min(recent, current) if "keeps" in rows["window"] and extreme is max else recent
        size = max(recent, current) if extreme is min else size
    if "rate limit" in rows:
        (limit,) = read("# for now", rows["rate limit"])
        size = min(size, limit) if "allows" in rows["rate limit"] else max(size, limit)
    for name, field, bound in (("maximum", "maxReplicas", min), ("minimum", "minReplicas", max)):
        if name in rows:
            assert read("is #", rows[name]) == [spec[field]]
            size = bound(size, spec[field])
    return size


def get_replicas(c, event):
    return c.at(event=event).get("Deployment", "web")["spec"]["replicas"]


def check_every_check(c):
    """Click each check, and return the names of the rows that were shown."""
    view, spec, seen = views.load(c), c.get("hpa/web")["spec"], set()
    picture = view.picture()
    assert [*find_problems(c, picture, len(c.trace)), *find_text_problems(picture)] == []
    checks = [one for one in picture.pieces if one.kind == "check"]
    assert len(checks) >= 6
    recommendations = {}
    for piece in checks:
        state = view.select(piece.kind, piece.name).state()
        rows, event = dict(state["head"]["selected"]["rows"]), c.trace[int(piece.name) - 1]
        later = bisect_right(c.trace, event.ns + SECOND // 2, key=lambda one: one.ns)
        current, chosen, time = get_replicas(c, event.id), get_replicas(c, later), event.ns / SECOND
        # The controller starts its history with the size that it finds.
        recommendations = recommendations or {time - 0.001: current}
        seen |= {*rows, *re.findall("tolerance|reverse", rows.get("recommended", ""))}
        if "failed" in rows:
            assert chosen == current
            continue
        assert work_out(rows, current, spec, recommendations, time) == chosen, rows
        assert read("#$", rows["result"]) == [chosen]
        assert rows["time"] in state["picture"].piece("calculation").label
    return seen


@pytest.mark.parametrize("seed", mark_others(range(SEEDS), "sweep", keep=QUICK_SEEDS))
def test_the_numbers_of_a_check_give_the_size_that_was_chosen(seed):
    assert "recommended" in check_every_check(generate(seed))


@pytest.mark.sweep
def test_the_generated_autoscalers_meet_every_rule():
    seen = set().union(*(check_every_check(generate(seed)) for seed in range(SEEDS)))
    rules = {"assumed", "tolerance", "reverse", "window", "rate limit", "maximum", "minimum"}
    assert rules | {"failed"} <= seen
