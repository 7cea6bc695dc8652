"""Say what the clients noticed during a story: failed requests, or a Service without endpoints."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from itertools import pairwise
from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, labels_of
from kubelab.explain.holds import format_duration
from kubelab.explain.milestones import read_object
from kubelab.explain.transitions import list_ready_endpoints
from kubelab.network.kernel import ANY_PORT
from kubelab.sim.kernel import Event
from kubelab.sim.plurals import format_count, join_names
from kubelab.sim.templates import truncate_words

if TYPE_CHECKING:
    from kubelab.addons.load.statistics import FailureKind

# The requests of this many seconds say whether a load fails now.
RECENT_SECONDS = 3
MAX_WORDS = 25


def describe_traffic(cluster: ClusterLike, start: int, end: int, *, explains: bool = False) -> str:
    """Say how the requests of the running loads fared between two events."""
    failed = recent = 0
    failing: Counter[str] = Counter()
    for load in getattr(cluster.world.components.get("load"), "loads", {}).values():
        seconds = load.recorder.seconds if load.is_running else []
        kinds: list[FailureKind] = load.recorder.failures
        first, last = (bisect_right(seconds, at, key=lambda one: one.event) for at in (start, end))
        failed += sum(second.errors for second in seconds[first:last])
        for second in seconds[max(first, last - RECENT_SECONDS) : last]:
            recent += second.requests
            for kind, count in second.failures:
                failing[kinds[kind].reason] += count
    if failing:
        share = max(failing.total() / recent, 0.01)
        reason = f": {truncate_words(failing.most_common(1)[0][0], MAX_WORDS)}" if explains else ""
        return f"{share:.0%} of the requests fail{reason}."
    if failed and recent:
        return f"Requests succeed again, after {failed:,} failed."
    return "All requests to the app succeed." if recent else ""


class EndpointHistory:
    """The number of ready endpoints that each Service had, whenever a story changed it."""

    def __init__(self) -> None:
        # For each Service, the times and the totals, beginning with the total before the story.
        self.totals: dict[str, list[tuple[int, int]]] = {}
        self._slices: dict[str, dict[str, int]] = {}
        self._latest: dict[str, Obj | None] = {}
        self._seen = 0

    def read(self, cluster: ClusterLike, event: Event) -> None:
        """Read an event that stores an EndpointSlice, while its revision is still at hand."""
        if event.id == self._seen:
            return
        self._seen = event.id
        for write in (*event.detail.get("earlier", ()), event.detail):
            key = str(write.get("key"))
            if key.startswith("/registry/endpointslices/"):
                revision = int(write["revision"])
                old, new = (read_object(cluster, at, key) for at in (revision - 1, revision))
                name = labels_of(new or {}).get("kubernetes.io/service-name")
                if name and (name != "kube-dns" or key.split("/")[3] != "kube-system"):
                    slices = self._slices.setdefault(f"{key.split('/')[3]}/{name}", {})
                    totals = self.totals.setdefault(
                        name, [(event.ns, len(list_ready_endpoints(old)))]
                    )
                    slices[key], self._latest[name] = len(list_ready_endpoints(new)), new
                    totals.append((event.ns, sum(slices.values())))

    def find_closed_port(self, cluster: ClusterLike) -> tuple[str, str] | None:
        """Recognize a Service whose pod listens on none of its target ports, but on others."""
        for name, obj in self._latest.items():
            wanted = [row.get("port") for row in get(obj, "ports") or ()]
            for row in (get(obj, "endpoints") or ())[:1] if all(wanted) else ():
                kernel = cluster.world.components.get(f"kernel/{row.get('nodeName')}")
                keys = getattr(kernel, "listeners", ())
                ports = sorted({port for ip, _, port in keys if ip in row["addresses"]})
                if wanted and ports and set(ports).isdisjoint([*wanted, ANY_PORT]):
                    title = (
                        f"Service {name} sends to port {wanted[0]}, where its pods do not listen"
                    )
                    return (
                        title,
                        f"They listen on {join_names(map(str, ports))}, so check its targetPort",
                    )
        return None

    def describe(self, power_cut_ns: int, *, is_fault: bool) -> str:
        """Describe the first Service that had endpoints before the story and has some again."""
        for name, totals in self.totals.items():
            if not (totals[0][1] and totals[-1][1]):
                continue
            steps = list(pairwise(totals))
            if gap := sum(end - start for (start, count), (end, _) in steps if not count):
                return f"Service {name} had no ready endpoints for {format_duration(gap)}."
            lost = next((ns for (_, old), (ns, new) in steps if new < old), 0)
            if lost and power_cut_ns:
                delay = format_duration(lost - power_cut_ns)
                return f"For {delay}, Service {name} still routed to the dead node."
            # During a fault, an endpoint that is listed as ready may be unreachable.
            if (
                lost
                and not is_fault
                and (least := min(count for _, count in totals)) < totals[-1][1]
            ):
                return f"Service {name} always had at least {format_count(least, 'endpoint')}."
        return ""
