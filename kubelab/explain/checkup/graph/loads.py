"""Measure what the clients of a load notice, and compare that between two forks."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from math import sqrt
from typing import TYPE_CHECKING, NamedTuple

from kubelab.explain.checkup.record import Concern, Harm
from kubelab.explain.checkup.slowness import format_latency
from kubelab.explain.health.problems import Problems
from kubelab.explain.traffic.loads import find_target

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load
    from kubelab.addons.load.statistics import SecondStats

RECENT_SECONDS = 10
# A figure differs if it is this many times the other, and chance cannot account for that.
MIN_RATIO, MIN_DEVIATIONS = 1.4, 2.5
MIN_EXTRA_SECONDS, MIN_EXTRA_SHARE, MIN_FAILURES = 0.005, 0.05, 3
# The number of responses that the median, the 95th and the 99th percentile need.
MIN_RESPONSES, MIN_TAIL_RESPONSES, MIN_PEAK_RESPONSES = 10, 100, 300


class Figures(NamedTuple):
    """The results of some seconds. Latencies are in seconds, and leave out the timeouts."""

    seconds: int
    requests: int
    errors: int
    responses: int
    median: float
    tail: float
    peak: float

    @property
    def share(self) -> float:
        return self.errors / self.requests if self.requests else 0.0


def measure(seconds: Sequence[SecondStats]) -> Figures:
    from kubelab.addons.load.statistics import compute_percentiles, get_merged_histogram

    histogram = get_merged_histogram(seconds)
    latencies = compute_percentiles(histogram, 0.5, 0.95, 0.99)
    requests, errors = sum(one.requests for one in seconds), sum(one.errors for one in seconds)
    return Figures(len(seconds), requests, errors, sum(n for _, n in histogram), *latencies)


def format_share(share: float) -> str:
    if share in (0, 1):
        return "all" if share else "none"
    return f"{min(max(share, 0.01), 0.99):.0%}"


def get_loads(problems: Problems) -> dict[str, Load]:
    return getattr(problems.cluster.world.components.get("load"), "loads", {})


def list_seconds(problems: Problems, load: Load | None, count: int = 0) -> list[SecondStats]:
    """Return the last `count` seconds that a load had counted by a moment, or else all of them."""
    if load is None:
        return []
    seconds = load.recorder.seconds
    end = bisect_right(seconds, problems.event, key=lambda one: one.event)
    return list(seconds[max(end - count, 0) if count else 0 : end])


def compare_loads(original: Problems, fork: Problems, told: Sequence[Concern] = ()) -> list[str]:
    """Say how the fork's clients fare, wherever that clearly differs from the original's.

    `told` has the findings of only one side, which already give their figures.
    """
    clauses: list[str] = []
    before, after = get_loads(original), get_loads(fork)
    for name, load in (before | after).items():
        old, new = list_seconds(original, before.get(name)), list_seconds(fork, after.get(name))
        pairs = enumerate(zip(old, new, strict=False))
        shared = next((at for at, (a, b) in pairs if a != b), min(len(old), len(new)))
        service, target = find_target(fork.stored.moment, load.spec)
        harms = {one.harm for one in told if service is None or service in one.about}
        differences = dict(_iter_differences(old[shared:], new[shared:], target))
        if Harm.REQUESTS_FAIL in differences:
            # An error can be faster or slower than a response, which is beside the point.
            if max(measure(one[shared:][-RECENT_SECONDS:]).share for one in (old, new)) > 0.5:
                differences.pop(Harm.SLOW, None)
        clauses += [text for harm, text in differences.items() if harm not in harms]
    return clauses


def _iter_differences(
    old: list[SecondStats], new: list[SecondStats], target: str
) -> Iterator[tuple[Harm | None, str]]:
    """Compare the seconds since two loads parted: how they fare now, or else the whole period."""
    whole = measure(old), measure(new)
    recent = measure(old[-RECENT_SECONDS:]), measure(new[-RECENT_SECONDS:])
    a, b = whole
    if _fail_differently(*recent):
        now, instead = format_share(recent[1].share), format_share(recent[0].share)
        yield Harm.REQUESTS_FAIL, f"{now} of the requests to {target} fail, instead of {instead}"
    elif _fail_differently(a, b) or bool(a.errors) != bool(b.errors):
        verb = "has" if b.errors == 1 else "have"
        counts = f"{b.errors or 'none'} of {b.requests} requests to {target} {verb} failed"
        yield Harm.REQUESTS_FAIL, f"{counts}, instead of {a.errors or 'none'}"
    slow = [
        (subject, verb, getattr(pair[0], field), getattr(pair[1], field))
        for subject, field, least in (
            ("requests", "median", MIN_RESPONSES),
            ("the slowest 5% of the requests", "tail", MIN_TAIL_RESPONSES),
            ("the slowest 1% of the requests", "peak", MIN_PEAK_RESPONSES),
        )
        for pair, verb in ((recent, "take"), (whole, "have taken"))
        if min(one.responses for one in pair) >= least
    ]
    for subject, verb, before, after in slow:
        ratio = MIN_RATIO if subject == "requests" else 2 * MIN_RATIO
        low, high = sorted((before, after))
        if high >= ratio * low and high - low >= MIN_EXTRA_SECONDS:
            times = f"{format_latency(after)} instead of {format_latency(before)}"
            yield Harm.SLOW, f"{subject} to {target} {verb} {times}"
            break
    # A request that is going to time out has not been counted yet.
    low, high = sorted((a.requests, b.requests))
    is_clear = high >= MIN_RATIO * low and high - low > MIN_DEVIATIONS * sqrt(high + low)
    if is_clear and not (low and _fail_differently(a, b)):
        yield None, f"{b.requests} requests to {target} have finished, instead of {a.requests}"


def _fail_differently(a: Figures, b: Figures) -> bool:
    if not (a.requests and b.requests):
        return a.errors + b.errors >= MIN_FAILURES
    low, high = sorted((a.share, b.share))
    if not low:
        return a.errors + b.errors >= MIN_FAILURES
    pooled = (a.errors + b.errors) / (a.requests + b.requests)
    deviation = sqrt(pooled * (1 - pooled) * (1 / a.requests + 1 / b.requests))
    is_large = high >= MIN_RATIO * low or high - low >= MIN_EXTRA_SHARE
    return is_large and high - low > MIN_DEVIATIONS * deviation
