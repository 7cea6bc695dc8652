"""Tell whether the latest count of a load's requests still describes the cluster.

A load counts its requests once a second, when they have finished. A request to a dead pod finishes
only at its timeout, so a count can be about requests that were sent several seconds earlier.
"""

from __future__ import annotations

from bisect import bisect_right
from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.index import index_of
from kubelab.explain.past import split_name
from kubelab.sim.kernel import SECOND, Event

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load
    from kubelab.addons.load.statistics import SecondStats

DNS_SERVICE = "kube-system/kube-dns"
# The topic of the faults that affect clients on every node.
NETWORK = "network"
# Requests are counted once a second, so failures that are this close form one period.
MAX_FAILURE_GAP_NS = 5 * SECOND // 2
# The requests of this many seconds say whether a load fails now.
RECENT_SECONDS = 3


def _get_topic(event: Event) -> str:
    if event.verb == "sync":
        is_proxy = event.target.startswith("kube-proxy/")
        return event.target if is_proxy and event.detail.get("changed") else ""
    if event.target != "faults":
        return ""
    switched = (*event.detail.get("stopped", ()), *event.detail.get("started", ()))
    is_power = any(name.startswith("kernel/") for name in switched)
    return NETWORK if is_power or event.verb in ("partition", "heal") else ""


def find_second(load: Load, event: int) -> SecondStats | None:
    """Return the last second that a load had counted by an event."""
    seconds = load.recorder.seconds
    count = bisect_right(seconds, event, key=lambda second: second.event)
    return seconds[count - 1] if count else None


def list_latest_seconds(cluster: ClusterLike, load: Load, event: int) -> list[SecondStats]:
    """Return the seconds that say how a load fares at an event, or none if they are outdated."""
    trace, seconds = cluster.trace, load.recorder.seconds
    count = bisect_right(seconds, event, key=lambda second: second.event)
    latest = [
        one for one in seconds[max(count - RECENT_SECONDS, 0) : count] if one.event > trace.begins
    ]
    if not latest or (event >= len(trace) and not load.is_running):
        return []
    if trace[event - 1].ns - trace[latest[-1].event - 1].ns > SECOND:
        return []
    failing = [one for one in latest if one.failures]
    return [] if failing and list_later_changes(cluster, load, failing[-1], event) else latest


def measure_delay_ns(load: Load, second: SecondStats) -> int:
    """Return how long before the end of a second its failed requests may have been sent."""
    kinds = (load.recorder.failures[index] for index, _ in second.failures)
    # Without failures, it is still open whether some requests are going to time out.
    timeout_ns = round(load.spec.timeout * SECOND)
    return SECOND + max((one.exchange.elapsed_ns for one in kinds), default=timeout_ns)


def list_later_changes(
    cluster: ClusterLike, load: Load, second: SecondStats, until: int
) -> list[Event]:
    """Return what has rerouted a load since the requests of a second were sent, oldest first.

    These are power switches, partitions, and updates of the rules on the client's node.
    """
    # Imported lazily, because most clusters have no load.
    from kubelab.addons.load.routing import FAILED_DNS_SECONDS

    trace, index = cluster.trace, index_of(cluster, "reroutes", _get_topic)
    tick = trace[second.event - 1]
    since_ns = tick.ns - measure_delay_ns(load, second)
    if tick.detail.get("failure") == "dns":
        # The client also reuses the result of a failed lookup.
        since_ns -= FAILED_DNS_SECONDS * SECOND
    changes = []
    for topic in (NETWORK, f"kube-proxy/{tick.detail.get('client_node')}"):
        for number in index.iter_backward(topic, until):
            event = trace[number - 1]
            if event.ns < since_ns:
                break
            if topic == NETWORK or _is_rerouted(load, tick, event):
                changes.append(event)
    return sorted(changes, key=lambda one: one.id)


def _is_rerouted(load: Load, tick: Event, sync: Event) -> bool:
    """Check whether a Service that a load needs has lost an endpoint, or gained its first."""
    host = tick.detail["host"]
    name, _, namespace = host.partition(".svc")[0].partition(".")
    home = split_name(load.spec.source)[0] or load.spec.namespace
    services = {f"{namespace or home}/{name}"}
    if tick.detail.get("failure") == "dns":
        services.add(DNS_SERVICE)
    addresses = {host, tick.detail.get("failed_at")} - {"", None}
    for port, rule in sync.detail["changed"].items():
        # One more endpoint does not end the failures at the others.
        if rule["before"] and set(rule["before"]) <= set(rule["after"]):
            continue
        matches = filter(None, sync.detail.get("matches", {}).get(port, ()))
        if port.partition(":")[0] in services or any(
            one.rpartition(":")[0].strip("[]") in addresses for one in matches
        ):
            return True
    return False


def list_failure_periods(cluster: ClusterLike, until: int) -> list[tuple[int, int]]:
    """Return the first and last time of each period in which the requests being sent failed."""
    trace = cluster.trace
    loads = getattr(cluster.world.components.get("load"), "loads", {}).values()
    failing = [
        (trace[second.event - 1].ns, load, second)
        for load in loads
        for second in load.recorder.seconds
        if second.failures and trace.begins < second.event <= until
    ]
    runs: list[list[tuple[int, Load, SecondStats]]] = []
    for one in sorted(failing, key=lambda one: one[0]):
        if not runs or one[0] - runs[-1][-1][0] >= MAX_FAILURE_GAP_NS:
            runs.append([])
        runs[-1].append(one)
    periods: list[tuple[int, int]] = []
    for run in runs:
        (first_ns, *_), (last_ns, load, last) = run[0], run[-1]
        since_ns = first_ns - measure_delay_ns(*run[0][1:])
        # The requests that were on their way at a repair fail after it.
        repairs = (
            one.ns for one in list_later_changes(cluster, load, last, until) if _may_repair(one)
        )
        sent_ns = max(last_ns + SECOND - measure_delay_ns(load, last), since_ns + SECOND)
        is_over = trace[until - 1].ns - last_ns >= MAX_FAILURE_GAP_NS
        until_ns = next(
            (ns for ns in repairs if since_ns < ns <= last_ns + SECOND),
            sent_ns if is_over else last_ns,
        )
        if periods and since_ns <= periods[-1][1]:
            earlier = periods.pop()
            since_ns, until_ns = min(since_ns, earlier[0]), max(until_ns, earlier[1])
        periods.append((since_ns, until_ns))
    return periods


def _may_repair(change: Event) -> bool:
    """Rule out the faults, and the start of a node, whose pods answer only later."""
    rules = change.detail.get("changed", {}).values()
    return change.verb == "heal" or any(rule["after"] for rule in rules)
