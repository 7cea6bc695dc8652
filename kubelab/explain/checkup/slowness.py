"""Detect the requests that have become several times slower, and say what they wait for.

A load is compared with its own fastest period. If it has always been slow, a CPU limit may well be
intended, so that finding is quiet.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.objects import Obj
from kubelab.explain.checkup.record import Concern, Harm, build_concern, find_app
from kubelab.explain.health import routes
from kubelab.explain.health.cpu_waits import describe_share, find_awaited_share
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.explain.records.load_counts import list_latest_seconds
from kubelab.explain.traffic.loads import find_target
from kubelab.explain.traffic.packets import find_service
from kubelab.node.runtime.cpu import CpuShare
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load
    from kubelab.addons.load.statistics import SecondStats
    from kubelab.addons.load.waits import Wait
    from kubelab.sim.log import AppendOnlyLog

# Requests are slow if they take this many times as long as before, and this many seconds longer.
SLOWDOWN, MIN_EXTRA_SECONDS = 3, 0.04
# Requests that were never much faster count only if they take this long.
MIN_STEADY_SECONDS = 0.1
# A period has at least this many seconds and responses, and is given up after the most seconds.
MIN_SECONDS, MIN_RESPONSES, MAX_SECONDS = 3, 15, 30
MAX_EARLIER_PERIODS = 40
# A wait is named only if it accounts for this part of the additional time.
MIN_WAIT_SHARE = 0.4


class Period(NamedTuple):
    """Some consecutive seconds of a load, with their latencies in seconds."""

    seconds: Sequence[SecondStats]
    responses: int
    median: float
    mean: float

    @property
    def failing_share(self) -> float:
        return sum(one.errors for one in self.seconds) / sum(one.requests for one in self.seconds)


class Delay(NamedTuple):
    """The longest of an app's similar waits, and what they all add to an average request."""

    wait: Wait
    seconds: float


def iter_slow_loads(problems: Problems) -> Iterator[Concern]:
    """Yield each load whose requests are slow, with the latency before and the cause if known."""
    cluster = problems.cluster
    for load in getattr(cluster.world.components.get("load"), "loads", {}).values():
        if latest := list_latest_seconds(cluster, load, problems.event):
            yield from filter(None, [_judge(problems, load, latest)])


def _judge(problems: Problems, load: Load, latest: list[SecondStats]) -> Concern | None:
    seconds = load.recorder.seconds
    first = bisect_right(seconds, load.url_since, key=lambda one: one.time)
    end = bisect_right(seconds, latest[-1].event, key=lambda one: one.event)
    now = _measure(seconds, first, end)
    if now is None or now.median < MIN_EXTRA_SECONDS:
        return None
    best = _find_fastest(seconds, first, end - len(now.seconds))
    # With two kinds of request, the median alone can jump by chance.
    if best and not (_is_slower(now.median, best.median) and _is_slower(now.mean, best.mean)):
        best = None
    delay = _find_delay(problems, now, now.mean - (best.mean if best else 0.0))
    usual = best.mean if best else now.mean - (delay.seconds if delay else 0.0)
    answered = [one for one in latest if one.by_pod][-1:]
    # The period reaches back further than a repair may have been.
    if not any(_is_slower(one.total_latency / _count_responses(one), usual) for one in answered):
        return None
    is_held_up = delay and now.median >= MIN_STEADY_SECONDS and _is_slower(now.mean, usual)
    if not (best or is_held_up):
        return None
    # An error that takes long is a failure, unless it comes from an overload.
    if now.failing_share > 0.5 and (delay is None or delay.wait.url):
        return None
    return _build(problems, load, now, best, delay)


def _is_slower(now: float, before: float) -> bool:
    return now >= SLOWDOWN * before and now - before >= MIN_EXTRA_SECONDS


def _count_responses(second: SecondStats) -> int:
    return sum(count for _, count in second.by_pod)


def _measure(seconds: AppendOnlyLog[SecondStats], first: int, end: int) -> Period | None:
    """Return the shortest period before the index `end` that has enough responses."""
    from kubelab.addons.load.statistics import compute_percentiles, get_merged_histogram

    responses = 0
    for start in range(end - 1, max(first, end - MAX_SECONDS) - 1, -1):
        responses += _count_responses(seconds[start])
        if responses >= MIN_RESPONSES and end - start >= MIN_SECONDS:
            own = seconds[start:end]
            (median,) = compute_percentiles(get_merged_histogram(own), 0.5)
            return Period(own, responses, median, sum(one.total_latency for one in own) / responses)
    return None


def _find_fastest(seconds: AppendOnlyLog[SecondStats], first: int, end: int) -> Period | None:
    """Return the fastest of some earlier periods. An error can be fast, so they have none."""
    # The steps are powers of two, so that the same periods are looked at while time passes.
    step = 2 ** ((end - first) // MAX_EARLIER_PERIODS).bit_length()
    periods = (_measure(seconds, first, at) for at in range(first + MIN_SECONDS, end + 1, step))
    working = (one for one in periods if one and not one.failing_share)
    return min(working, key=lambda one: one.mean, default=None)


def _find_delay(problems: Problems, period: Period, extra: float) -> Delay | None:
    """Return what most of the `extra` seconds of an average request are spent waiting for."""
    totals: Counter[Wait] = Counter()
    for second in period.seconds:
        totals.update(dict(second.waits))
    delays: dict[tuple[Subject, str], Delay] = {}
    for wait, seconds in totals.most_common():
        if find_subject(problems.stored.moment, Subject("Pod", wait.pod)):
            key = find_app(problems.stored, Subject("Pod", wait.pod)), wait.awaited
            longest, total = delays.get(key, (wait, 0.0))
            delays[key] = Delay(longest, total + seconds / period.responses)
    ranked = sorted(delays.values(), key=lambda one: -one.seconds)
    if not ranked or ranked[0].seconds < MIN_WAIT_SHARE * extra:
        return None
    if ranked[0].wait.workers:
        # Workers are also scarce if each is held up by something else for most of its time.
        working = period.mean - ranked[0].seconds
        others = (one for one in ranked if not one.wait.workers and one.seconds > working / 2)
        return next(others, ranked[0])
    return ranked[0]


def _build(
    problems: Problems, load: Load, now: Period, best: Period | None, delay: Delay | None
) -> Concern:
    service, target = find_target(problems.stored.moment, load.spec)
    text = f"requests to {target} take {format_latency(now.median)}"
    text += f" instead of {format_latency(best.median)}" if best else ""
    edges = {edge for second in now.seconds for edge, _ in second.edges}
    subject, reason, cause = service or Subject("", target), "slow", ""
    about = [subject]
    if delay:
        subject, reason, cause = Subject("Pod", delay.wait.pod), *_describe(problems, delay.wait)
        text += f", because {cause}"
        if key := find_service(problems.stored.moment, delay.wait.address, 0)[0]:
            about.append(Subject("Service", key))
    # Without a known wait, only the pods that the load itself reaches are sure to be slow.
    pods = _list_callers(edges, subject.key) if delay else list(dict(now.seconds[-1].by_pod))
    about += [Subject("Pod", one) for one in pods if "/" in one]
    # A call that runs into its timeout every time is never intended.
    is_quiet = best is None and not (delay and delay.wait.url)
    concern = build_concern(
        problems, Harm.SLOW, subject, reason, text, cause=cause, about=about, is_quiet=is_quiet
    )
    return concern._replace(about=concern.about.union(_iter_routes(problems, concern.about)))


def format_latency(seconds: float) -> str:
    return f"{seconds:.1f} s" if seconds >= 1 else f"{max(seconds * 1000, 1):.0f} ms"


def _describe(problems: Problems, wait: Wait) -> tuple[str, str]:
    """Return the reason for the key of a finding, and a clause about the wait."""
    subject = Subject("Pod", wait.pod)
    who = name_subject(find_app(problems.stored, subject))
    if wait.share:
        return _describe_cpu_wait(problems, subject, wait.container, wait.share)
    if wait.workers:
        return wait.awaited, f"{who} is short of workers, with {wait.workers} in each pod"
    return wait.awaited, f"{who} waits until its call to {wait.url} times out: {wait.reason}"


def _describe_cpu_wait(
    problems: Problems, pod: Subject, container: str, share: CpuShare
) -> tuple[str, str]:
    who = name_subject(find_app(problems.stored, pod))
    cause = describe_share(share, find_subject(problems.stored.moment, pod) or Obj(), container)
    return f"cpu {share.constraint}", f"{who} waits for the CPU: {cause}"


def _list_callers(edges: set[tuple[str, str]], pod: str) -> list[str]:
    """List a pod, and the pods through which requests have come to it."""
    pods = {pod}
    while callers := {client for client, server in edges if server in pods} - pods:
        pods |= callers
    return sorted(pods)


def _iter_routes(problems: Problems, subjects: Iterable[Subject]) -> Iterator[Subject]:
    """Yield the Ingresses and HTTPRoutes that lead to one of some Services."""
    services = {one.key for one in subjects if one.kind == "Service"}
    for kind in ("Ingress", "HTTPRoute"):
        for obj in routes.list_objects(problems, kind):
            if any(backend[1] in services for backend in routes.list_backends(obj)):
                yield get_subject(obj)


def find_overload(problems: Problems, load: Load, latest: list[SecondStats]) -> Concern | None:
    """Return the lack of CPU in the pod at which most of a load's latest failures have begun."""
    failures: Counter[int] = Counter()
    for second in latest:
        failures.update(dict(second.failures))
    pods = [load.recorder.failures[kind].pod for kind, _ in failures.most_common(1)]
    for wait, _ in (one for second in reversed(latest) for one in second.waits):
        subject = Subject("Pod", wait.pod)
        if (
            wait.is_overloaded
            and wait.pod in pods
            and find_subject(problems.stored.moment, subject)
        ):
            reason, cause = _describe(problems, wait)
            return build_concern(problems, Harm.SLOW, subject, reason, cause)
    return None


def iter_starved_probes(problems: Problems) -> Iterator[Concern]:
    """Yield the apps whose probes fail for lack of CPU. Their load may get no response at all."""
    for subject, holds in problems.holds.items():
        if any(one.reason in (Reason.PROBE_FAILS, Reason.KILLED) for one in holds):
            problem = problems.find(subject)
            if problem and (share := find_awaited_share(problems, problem)):
                container = str(problem.values["container"])
                reason, cause = _describe_cpu_wait(problems, subject, container, share)
                text = f"the {problem.values['probe']} probe times out, because {cause}"
                yield build_concern(problems, Harm.SLOW, subject, reason, text, cause=cause)
