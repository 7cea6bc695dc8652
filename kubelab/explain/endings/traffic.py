"""What clients went through during a story: failed requests, or a Service without endpoints."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple, cast

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import get, labels_of, namespace_of
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import Fact, Traffic
from kubelab.explain.health.inference import count_restarts, is_active
from kubelab.explain.readers.milestones import Milestone, read_object
from kubelab.explain.readers.transitions import list_ready_endpoints
from kubelab.explain.records.load_counts import RECENT_SECONDS, list_later_changes
from kubelab.explain.traffic.loads import find_target
from kubelab.explain.traffic.packets import find_service
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.addons.load.statistics import FailureOrigin


class LoadResult(NamedTuple):
    """How one load has fared. `requests` and `errors` count only its latest requests."""

    name: str
    service: Subject | None
    target: str
    requests: int
    errors: Counter[FailureOrigin]
    failures: Counter[FailureOrigin]
    was_failing: bool
    is_running: bool
    # The seconds of the cluster's clock in which the first and the last of the failures ended.
    span: tuple[float, ...] = ()

    @property
    def is_steady(self) -> bool:
        """Whether it has only succeeded during the story, or fails now as it did before."""
        return bool(self.errors) if self.was_failing else not self.failures


def measure_traffic(cluster: ClusterLike, start: int, end: int) -> Traffic | None:
    """Return how the requests of the loads fared between two events, if there were any."""
    return _sum_up(list(_iter_results(cluster, start, end)))


def are_failures_outdated(cluster: ClusterLike, end: int) -> bool:
    """Check whether each load with recent failures has been rerouted since it sent them."""
    for load in getattr(cluster.world.components.get("load"), "loads", {}).values():
        last = bisect_right(load.recorder.seconds, end, key=lambda one: one.event)
        latest = load.recorder.seconds[max(last - RECENT_SECONDS, 0) : last]
        failing = [one for one in latest if one.failures and one.event > cluster.trace.begins]
        if failing and load.is_running and not list_later_changes(cluster, load, failing[-1], end):
            return False
    return True


def split_traffic(story: Comparison) -> tuple[Traffic | None, Traffic | None]:
    """Return the results of the loads that belong to a story, and those of the others."""
    start = story.action.id if story.action else 0
    results = list(_iter_results(story.cluster, start, len(story.cluster.trace)))
    # Most of a load's requests leave no trace, so the reach may lack an app that calls another.
    reached = {
        one.target
        for one in results
        if one.service is None or story.reach.includes(one.service) or not one.is_steady
    }
    own = [one for one in results if one.target in reached]
    return _sum_up(own), _sum_up([one for one in results if one.target not in reached])


def _iter_results(cluster: ClusterLike, start: int, end: int) -> Iterator[LoadResult]:
    for load in getattr(cluster.world.components.get("load"), "loads", {}).values():
        seconds = load.recorder.seconds
        first, last = (bisect_right(seconds, at, key=lambda one: one.event) for at in (start, end))
        if first == last and not load.is_running:
            continue
        latest = seconds[max(first, last - RECENT_SECONDS) : last] if load.is_running else []
        onset = first
        # An outage that was under way at the start counts from its own beginning.
        while any(one.errors for one in seconds[max(onset - RECENT_SECONDS, 0) : onset]):
            onset -= 1
        service, target = find_target(cluster.at(event=end), load.spec)
        times = [one.time for one in seconds[onset:last] if one.failures]
        yield LoadResult(
            load.name,
            service,
            target,
            requests=sum(second.requests for second in latest),
            errors=load.recorder.count_origins(latest),
            failures=load.recorder.count_origins(seconds[onset:last]),
            was_failing=onset < first,
            is_running=load.is_running,
            span=(*times[:1], *times[-1:]),
        )


def _sum_up(results: list[LoadResult]) -> Traffic | None:
    running = [one for one in results if one.requests]
    has_stopped = any(one.failures and not one.is_running for one in results)
    if not (running or has_stopped):
        return None
    errors: Counter[FailureOrigin] = sum((one.errors for one in results), Counter())
    failures: Counter[FailureOrigin] = sum((one.failures for one in results), Counter())
    failing = [one for one in running if one.errors]
    targets = _list_targets(failing or [one for one in results if one.failures] or running)
    requests = sum(one.requests for one in running if one.target in targets)
    is_total = all(one.errors.total() >= one.requests for one in failing)
    times = [time for one in results for time in one.span]
    return Traffic(
        failed=failures.total(),
        failing_share=errors.total() / max(requests, 1),
        origin=(errors or failures).most_common(1)[0][0] if failures else None,
        cut_off=tuple(one.name for one in failing if is_total),
        spared=tuple(one.name for one in running if not one.errors),
        has_stopped=has_stopped,
        is_new=any(not one.was_failing for one in failing),
        targets=targets,
        spared_targets=_list_targets([one for one in running if one.target not in targets]),
        outage_ns=round(max(times) - min(times) + 1) * SECOND if times else 0,
    )


def _list_targets(results: list[LoadResult]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(one.target for one in results))


def is_own_outage(store: SnapshotLike, traffic: Traffic, milestones: Iterable[Milestone]) -> bool:
    """Check whether requests still fail, since a story's action or at a Service that it changed."""
    if not (traffic.failing_share and traffic.origin):
        return False
    service = Subject("Service", find_service(store, traffic.origin.address, 0)[0])
    return traffic.is_new or any(one.subject == service for one in milestones)


class EndpointHistory:
    """The number of ready endpoints that each Service had, whenever a story changed it."""

    def __init__(self) -> None:
        # For each Service, the times and the totals, beginning with the total before the story.
        self._totals: dict[Subject, list[tuple[int, int]]] = {}
        self._slices: dict[Subject, dict[str, int]] = {}
        self._seen = 0

    def read(self, cluster: ClusterLike, event: Event) -> None:
        """Read an event that stores an EndpointSlice, while its revision is still at hand."""
        if event.id == self._seen:
            return
        self._seen = event.id
        for write in (*event.detail.get("earlier", ()), event.detail):
            key = str(write.get("key"))
            if key.startswith("/registry/endpointslices/"):
                self._read_slice(cluster, key, int(write["revision"]), event.ns)

    def _read_slice(self, cluster: ClusterLike, key: str, revision: int, ns: int) -> None:
        new = read_object(cluster, revision, key)
        if new and (name := labels_of(new).get("kubernetes.io/service-name")):
            service = Subject("Service", f"{namespace_of(new)}/{name}")
            slices = self._slices.setdefault(service, {})
            slices[key] = len(list_ready_endpoints(new))
            if service not in self._totals:
                old = read_object(cluster, revision - 1, key)
                self._totals[service] = [(ns, len(list_ready_endpoints(old)))]
            self._totals[service].append((ns, sum(slices.values())))

    def find_interruption(self, story: Comparison, traffic: Traffic | None) -> Fact | None:
        """Return why requests failed, or else the worst moment of a Service that has recovered."""
        if traffic and (origin := traffic.origin):
            key, _ = find_service(story.now.problems.stored.moment, origin.address, 0)
            service = Subject("Service", key)
            fact = _find_low_point(story, service, self._totals.get(service, []))
            fact = fact or _find_unprobed_start(story, Subject("Pod", origin.refused_by))
            return fact or Fact("error", {"reason": origin.reason})
        return next(iter(self._list_low_points(story)), None)

    def find_downtime(self, story: Comparison) -> Fact | None:
        """Sum up the Services that were without endpoints and have recovered, if several were."""
        facts = self._list_low_points(story)
        gaps = [one.values["ns"] for one in facts if one.name != "dead endpoint"]
        if len(gaps) < 2:
            return None
        return Fact("gaps", {"count": len(gaps), "ns": max(cast("list[int]", gaps))})

    def _list_low_points(self, story: Comparison) -> list[Fact]:
        """Return the worst moment of each Service. Those that were down altogether come first."""
        own = (one for one in self._totals if one != DNS_SERVICE)
        facts = filter(None, (_find_low_point(story, one, self._totals[one]) for one in own))
        return sorted(facts, key=lambda one: one.name == "dead endpoint")


def _find_unprobed_start(story: Comparison, subject: Subject) -> Fact | None:
    """Recognize a new pod that refused requests because it was Ready too early."""
    pod = story.now.find(subject) if subject.key else None
    if pod is None or story.before.find(subject) or count_restarts(pod) or not is_active(pod):
        return None
    if any("readinessProbe" in one for one in pod["spec"]["containers"]):
        return None
    return Fact("unprobed", {"pod": pod["metadata"]["name"]})


def _find_low_point(
    story: Comparison, service: Subject, totals: list[tuple[int, int]]
) -> Fact | None:
    if not (totals and totals[0][1] and totals[-1][1]):
        return None
    old = story.before.find(service)
    if old and get(old, "spec", "selector") and not story.before.problems.stored.list_pods(old):
        # Its endpoints were stale, so the outage is older than their history shows.
        return None
    steps = list(pairwise(totals))
    if gap := sum(end - start for (start, count), (end, _) in steps if not count):
        return Fact("gap" if totals[0][1] > 1 else "only endpoint", {"service": service, "ns": gap})
    lost_ns = next((ns for (_, old), (ns, new) in steps if new < old), 0)
    if lost_ns and story.action and story.is_power_cut:
        return Fact("dead endpoint", {"service": service, "ns": lost_ns - story.action.ns})
    return None
