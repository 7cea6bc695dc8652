"""The results of a load: one summary per second, and statistics over any number of them.

A summary keeps its latencies as a histogram, so its size does not depend on the number of requests.
Counts and means are exact, and percentiles are accurate to within `BUCKET_RATIO`.
"""

from __future__ import annotations

import math
from array import array
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from heapq import nlargest
from typing import TYPE_CHECKING, NamedTuple

from kubelab.addons.load.routing import get_hops_to
from kubelab.addons.load.waits import Wait
from kubelab.network.payloads import Exchange
from kubelab.node.runtime.work import STAND_IN_NOTE, describe_sampling
from kubelab.sim.interface.tables import Table, Tabular
from kubelab.sim.log import AppendOnlyLog

if TYPE_CHECKING:
    from kubelab.addons.load.steps import RequestResult

# The ratio between the longest and the shortest latency in one bucket of a histogram.
BUCKET_RATIO = 1.03
# Latencies below this many seconds share a bucket.
MIN_LATENCY = 1e-5
# The number of kinds of failure that are listed when statistics are displayed.
MAX_FAILURES_SHOWN = 5
# The number of waits that the summary of a second keeps, beginning with the longest.
MAX_WAITS = 12
# The number of seconds that a load keeps even if the history of that time is discarded.
MIN_KEPT_SECONDS = 900
TIMEOUTS_NOTE = "A load's latencies leave out timeouts and other requests that got no response."


class FailureKind(NamedTuple):
    """One kind of failure, with the first request that failed in this way.

    Attributes:
        error: What the client saw: `timeout`, `refused`, `reset`, `dns`, `tls`, or a status such as
            `HTTP 503`.
        reason: Why the request failed.
        pod: The pod at which the failure began, as `namespace/name`, or an empty string.
        requests: How many requests failed in this way during the period of the statistics.
        time: When the first one failed, in seconds since the cluster started.
        exchange: The path of that request through the rules. It displays like the result of `curl`.
    """

    error: str
    reason: str
    pod: str
    requests: int
    time: float
    exchange: Exchange

    def __repr__(self) -> str:
        return f"{self.requests} x {self.error}: {self.reason}"


class FailureOrigin(NamedTuple):
    """The connection at which a kind of failure began.

    Attributes:
        reason: What went wrong there, without the servers that passed the failure on.
        address: The IP address that was connected to, such as a ClusterIP, if there was one.
        is_indirect: Whether a server made the connection, and not the load's client.
        refused_by: The pod that was not listening on the port, if that is the reason.
        lookup: The client and the name that does not exist, if that is the reason.
        unserved: The Service of which a proxy knows no endpoint, if that is the reason.
        port: The port that was connected to at `address`, unless that is such a proxy's.
    """

    reason: str
    address: str
    is_indirect: bool
    refused_by: str = ""
    lookup: tuple[str, str] | None = None
    unserved: str = ""
    port: int = 0


class TracedRequest(NamedTuple):
    """A request that was traced in full, with an event for every step.

    Attributes:
        time: When it finished, in seconds since the cluster started.
        event: The ID of its last event, for `c.why`.
        exchange: Its result.
    """

    time: float
    event: int
    exchange: Exchange

    def _build_row(self) -> dict[str, object]:
        result = {name: getattr(self.exchange, name) for name in ("status", "pod", "error")}
        return {"time": self.time, "event": self.event, **result}


class ServerUsage(NamedTuple):
    """The pods that a load is routed to: their number, CPU usage and total CPU limit in cores."""

    pods: int = 0
    cpu: float = 0.0
    limit: float = 0.0


class SecondStats(NamedTuple):
    """The requests that finished during one second of a load.

    Attributes:
        time: The end of the second, in seconds since the cluster started.
        event: The ID of the event that recorded it.
        requests: The number of requests that finished.
        total_latency: The sum of the latencies of all responses.
        histogram: Packed pairs of a latency and the number of responses that it stands for.
        by_pod: The number of responses from each pod.
        failures: The number of failures of each kind, by index in `Recorder.failures`.
        edges: The number of requests and calls from each client to each pod.
        servers: The pods that the load was routed to.
        sampled: The number of requests that did not run the code of an app that they reached.
        reaches_stand_in: Whether the load was routed to a stand-in for a built app.
        waits: What requests have waited for, each with the seconds of all requests together.
    """

    time: float
    event: int
    requests: int
    total_latency: float
    histogram: bytes
    by_pod: tuple[tuple[str, int], ...]
    failures: tuple[tuple[int, int], ...]
    edges: tuple[tuple[tuple[str, str], int], ...]
    servers: ServerUsage
    sampled: int = 0
    reaches_stand_in: bool = False
    waits: tuple[tuple[Wait, float], ...] = ()

    @property
    def errors(self) -> int:
        """The number of requests that failed."""
        return sum(count for _, count in self.failures)

    def iter_buckets(self) -> Iterator[tuple[float, int]]:
        """Return the pairs of the histogram, from the shortest latency."""
        values = array("f", self.histogram)
        return zip(values[::2], map(int, values[1::2]), strict=True)


class Recorder:
    """Collects the results of a load's requests and summarizes them once per second."""

    def __init__(self) -> None:
        self.seconds: AppendOnlyLog[SecondStats] = AppendOnlyLog()
        # The totals of the discarded seconds as a single entry, for the report of hey or ab.
        self.discarded: list[SecondStats] = []
        # Each kind of failure that has occurred, and its index by error and reason.
        self.failures: list[FailureKind] = []
        self.origins: list[FailureOrigin] = []
        self.kinds: dict[tuple[str, str], int] = {}
        # How many of those have been reported in an event.
        self.reported = 0
        # The number of responses with each status, and their extreme latencies, since the start.
        self.statuses: dict[int, int] = {}
        self.fastest, self.slowest = math.inf, 0.0
        self._reset()

    def _reset(self) -> None:
        self.latencies: list[float] = []
        self.responses: dict[tuple[str, int], int] = {}
        self.failed: dict[int, int] = {}
        self.unanswered = self.sampled = 0
        self.reaches_stand_in = False
        self.edges: dict[tuple[str, str], int] = {}
        # The edges along which a failure traveled back to the client.
        self.failed_edges: dict[tuple[str, str], None] = {}
        self.waits: dict[Wait, float] = {}

    def add_wait(self, wait: Wait, seconds: float) -> None:
        """Count the time for which a request has been held up in a server."""
        self.waits[wait] = self.waits.get(wait, 0.0) + seconds

    def add_response(self, latency: float, pod: str, status: int) -> None:
        """Count an HTTP response with any status."""
        self.latencies.append(latency)
        key = (pod, status)
        self.responses[key] = self.responses.get(key, 0) + 1

    def add_failure(self, time: float, latency: float, result: RequestResult) -> None:
        """Count a failed request, and keep its path if it is the first of its kind."""
        index = self.kinds.setdefault((result.error, result.reason), len(self.failures))
        if index == len(self.failures):
            self.failures.append(_get_first_failure(time, latency, result))
            self.origins.append(_get_origin(result))
        self.failed[index] = self.failed.get(index, 0) + 1
        self.unanswered += not result.status
        for target in result.targets:
            self.failed_edges[target.edge] = None

    def count_origins(self, seconds: Iterable[SecondStats]) -> Counter[FailureOrigin]:
        """Count the failures of some seconds by where they began."""
        origins: Counter[FailureOrigin] = Counter()
        for second in seconds:
            for kind, count in second.failures:
                origins[self.origins[kind]] += count
        return origins

    def close_second(self, time: float, event: int, servers: ServerUsage) -> SecondStats:
        """Summarize the results since the last call."""
        latencies = sorted(self.latencies)
        by_pod: dict[str, int] = {}
        for (pod, status), count in self.responses.items():
            by_pod[pod] = by_pod.get(pod, 0) + count
            self.statuses[status] = self.statuses.get(status, 0) + count
        if latencies:
            self.fastest = min(self.fastest, latencies[0])
            self.slowest = max(self.slowest, latencies[-1])
        second = SecondStats(
            time,
            event,
            len(latencies) + self.unanswered,
            math.fsum(latencies),
            _pack_histogram(latencies),
            tuple(by_pod.items()),
            tuple(self.failed.items()),
            tuple(self.edges.items()),
            servers,
            self.sampled,
            self.reaches_stand_in,
            tuple(nlargest(MAX_WAITS, self.waits.items(), key=lambda one: one[1])),
        )
        self.seconds.append(second)
        self._reset()
        return second

    def discard_seconds(self, event: int) -> None:
        """Replace the seconds up to an event with their totals."""
        count = bisect_right(self.seconds, event, key=lambda second: second.event)
        count = min(count, len(self.seconds) - MIN_KEPT_SECONDS)
        if count > 0:
            self.discarded = [_merge_seconds([*self.discarded, *self.seconds[:count]])]
            self.seconds = AppendOnlyLog(self.seconds[count:])

    def get_seconds_since(self, time: float) -> list[SecondStats]:
        """Return the seconds that ended after a time."""
        start = bisect_right(self.seconds, time + 1e-6, key=lambda second: second.time)
        return list(self.seconds.iter_from(start))


def _merge_seconds(seconds: Sequence[SecondStats]) -> SecondStats:
    """Add up the requests, latencies and failures of several seconds."""
    buckets: Counter[int] = Counter()
    failures: Counter[int] = Counter()
    for second in seconds:
        failures.update(dict(second.failures))
        for latency, count in second.iter_buckets():
            buckets[round(math.log(max(latency, MIN_LATENCY), BUCKET_RATIO))] += count
    histogram = array("f")
    for power, count in sorted(buckets.items()):
        histogram.extend((BUCKET_RATIO**power, count))
    return seconds[-1]._replace(
        requests=sum(second.requests for second in seconds),
        total_latency=math.fsum(second.total_latency for second in seconds),
        sampled=sum(second.sampled for second in seconds),
        histogram=histogram.tobytes(),
        failures=tuple(failures.items()),
    )


def _pack_histogram(latencies: list[float]) -> bytes:
    """Pack sorted latencies into buckets, each of which is represented by its median."""
    values, start = array("f"), 0
    while start < len(latencies):
        end = bisect_right(latencies, max(latencies[start] * BUCKET_RATIO, MIN_LATENCY), start)
        values.extend((latencies[(start + end) // 2], end - start))
        start = end
    return values.tobytes()


def _get_origin(result: RequestResult) -> FailureOrigin:
    address = result.targets[-1].path.original_address if result.targets else ""
    pod = next((one.pod for one in result.targets[-1:] if one.is_port_closed), "")
    lookups = [(one.edge[0], one.unknown_name) for one in result.targets[-1:] if one.unknown_name]
    reason, is_indirect = result.root_reason or result.reason, len(result.targets) > 1
    unserved = result.targets[-1].unserved if result.targets else ""
    port = result.targets[-1].path.original_port if result.targets and not unserved else 0
    lookup = next(iter(lookups), None)
    return FailureOrigin(reason, address, is_indirect, pod, lookup, unserved, port)


def _get_first_failure(time: float, latency: float, result: RequestResult) -> FailureKind:
    origin = result.targets[-1] if result.targets else None
    exchange = Exchange(
        status=result.status,
        body="",
        pod=result.pod if result.status else None,
        hops=tuple(hop for target in result.targets for hop in get_hops_to(target)),
        error="" if result.status else f"{result.error}: {result.reason}",
        address=origin.path.address if origin else "",
        elapsed_ns=round(latency * 1e9),
    )
    return FailureKind(result.error, result.reason, origin.pod if origin else "", 0, time, exchange)


def has_unanswered_requests(seconds: Iterable[SecondStats]) -> bool:
    """Check whether any request is missing from the latencies, because it got no response."""
    return any(second.requests > sum(count for _, count in second.by_pod) for second in seconds)


def get_merged_histogram(seconds: Iterable[SecondStats]) -> list[tuple[float, int]]:
    """Return the buckets of several seconds, from the shortest latency."""
    return sorted(bucket for second in seconds for bucket in second.iter_buckets())


def compute_percentiles(histogram: Sequence[tuple[float, int]], *fractions: float) -> list[float]:
    """Return the latencies at ascending fractions of a histogram, or zeros if it is empty."""
    total = sum(count for _, count in histogram)
    buckets, seen, latency = iter(histogram), 0, 0.0
    results = []
    for fraction in fractions:
        while seen < fraction * total:
            latency, count = next(buckets)
            seen += count
        results.append(round(latency, 6))
    return results


@dataclass(frozen=True, repr=False)
class LoadStats(Tabular):
    """The results of a load over a period. It displays as a summary.

    A request counts in the second in which it finishes. Latencies are in seconds and cover every
    request that received a response. They are 0 if there was none.

    Attributes:
        name: The name of the load.
        url: The URL that it requests.
        seconds: The length of the period.
        requests: The number of requests that finished, including the failed ones.
        errors: The number of requests that received no response, or a status of 400 or higher.
        mean: The mean latency.
        p50: The median latency.
        p95: The 95th percentile of the latency.
        p99: The 99th percentile of the latency.
        by_pod: The number of responses from each pod, by `namespace/name`.
        failures: Each kind of failure with its explanation, the most frequent first.
        problem: Why the load cannot send requests, or an empty string.
        history: The summary of each second, which `to_records` converts to plain data.
        sampled: The number of requests that reached a Python app, but repeated what a recent
            request did instead of running its code.

    Example:
        >>> c.load.start("http://web/", rps=100)
        >>> c.run(10)
        >>> stats = c.load.stats()
        >>> stats.errors, round(stats.p50, 3)
        (0, 0.001)
    """

    name: str
    url: str
    seconds: int
    requests: int
    errors: int
    mean: float
    p50: float
    p95: float
    p99: float
    by_pod: dict[str, int]
    failures: tuple[FailureKind, ...]
    problem: str
    history: tuple[SecondStats, ...]
    sampled: int = 0

    _columns = ("time", "requests", "errors", "p50", "p95", "p99", "pods", "cpu")

    @property
    def rps(self) -> float:
        """The number of requests that finished per second."""
        return self.requests / self.seconds if self.seconds else 0.0

    @property
    def throughput(self) -> float:
        """The number of successful requests per second."""
        return (self.requests - self.errors) / self.seconds if self.seconds else 0.0

    @property
    def error_rate(self) -> float:
        """The fraction of requests that failed, from 0 to 1."""
        return self.errors / self.requests if self.requests else 0.0

    def to_records(self) -> list[dict[str, object]]:
        """Convert the results to plain data.

        Returns:
            One dictionary per second, with its `time`, `requests`, `errors`, `p50`, `p95` and
            `p99`, the number of `pods` that the load was routed to, and the `cpu` cores that they
            used. The percentiles of a second without responses are NaN. If any request was
            `sampled`, each row also has that number.

        Example:
            >>> c.load.start("http://web/", rps=100)
            >>> c.run(3)
            >>> [row["errors"] for row in c.load.stats().to_records()]
            [0, 0, 0]
        """
        unknown = dict.fromkeys(("p50", "p95", "p99"), math.nan)
        return [
            to_record(second)
            | ({} if second.histogram else unknown)
            | ({"sampled": second.sampled} if self.sampled else {})
            for second in self.history
        ]

    def _build_table(self) -> Table:
        heading = f"Load {self.name} on {self.url}, {self.seconds} s"
        latencies = (
            f"{value * 1000:.1f} ms" if self.by_pod else ""
            for value in (self.mean, self.p50, self.p95, self.p99)
        )
        errors = f"{self.errors} ({self.error_rate:.1%})"
        row = (self.requests, f"{self.rps:.1f}", errors, *latencies, len(self.by_pod))
        below = [repr(failure) for failure in self.failures[:MAX_FAILURES_SHOWN]]
        if len(self.failures) > MAX_FAILURES_SHOWN:
            below.append(f"… ({len(self.failures)} kinds of failure in .failures)")
        if self.by_pod and has_unanswered_requests(self.history):
            below.append(TIMEOUTS_NOTE)
        if self.sampled:
            below.append(describe_sampling(self.sampled, self.requests))
        if any(second.reaches_stand_in for second in self.history):
            below.append(STAND_IN_NOTE)
        if self._note:
            below.append(self._note)
        if self.problem:
            below.append(f"The load is not sending: {self.problem}")
        columns = ("requests", "per second", "errors", "mean", "p50", "p95", "p99", "pods")
        return Table(columns, [row], (heading,), below)


def to_record(second: SecondStats) -> dict[str, object]:
    """Convert the summary of one second to plain data."""
    p50, p95, p99 = compute_percentiles(list(second.iter_buckets()), 0.5, 0.95, 0.99)
    return {
        "time": round(second.time, 3),
        "requests": second.requests,
        "errors": second.errors,
        "p50": p50,
        "p95": p95,
        "p99": p99,
        "pods": second.servers.pods,
        "cpu": round(second.servers.cpu, 3),
        **({"sampled": second.sampled} if second.sampled else {}),
    }


def summarize(
    name: str,
    url: str,
    seconds: Sequence[SecondStats],
    kinds: Sequence[FailureKind],
    problem: str = "",
    note: str = "",
) -> LoadStats:
    """Compute the statistics of some seconds of a load."""
    by_pod: Counter[str] = Counter()
    failed: Counter[int] = Counter()
    for second in seconds:
        by_pod.update(dict(second.by_pod))
        failed.update(dict(second.failures))
    responses = by_pod.total()
    p50, p95, p99 = compute_percentiles(get_merged_histogram(seconds), 0.5, 0.95, 0.99)
    stats = LoadStats(
        name=name,
        url=url,
        seconds=len(seconds),
        requests=sum(second.requests for second in seconds),
        errors=failed.total(),
        mean=sum(second.total_latency for second in seconds) / responses if responses else 0.0,
        p50=p50,
        p95=p95,
        p99=p99,
        by_pod=dict(sorted(by_pod.items())),
        failures=tuple(kinds[index]._replace(requests=n) for index, n in failed.most_common()),
        problem=problem,
        history=tuple(seconds),
        sampled=sum(second.sampled for second in seconds),
    )
    # The note is no field, so that `dataclasses.astuple` keeps its length.
    vars(stats)["_note"] = note
    return stats
