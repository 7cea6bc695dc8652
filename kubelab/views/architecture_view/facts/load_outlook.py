"""Say what becomes of the requests that a load sends at the moment in the picture.

A load's latest count answers that, unless the cluster has changed since those requests were sent.
Then the answer comes from what the map shows anyway: the endpoints, and which of them are down.
"""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.objects import Obj, get, key_of, labels_of, namespace_of
from kubelab.explain.endings.record import Reach
from kubelab.explain.past import find_object
from kubelab.explain.records.load_counts import DNS_SERVICE, find_second, list_later_changes
from kubelab.explain.records.outages import Outages
from kubelab.explain.traffic.loads import find_target
from kubelab.network.addresses import is_address
from kubelab.sim.kernel import Event, format_timestamp
from kubelab.views.architecture_view.facts.story_state import StoryState

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load

# For each pair of a client and a pod, whether its latest requests have failed.
Results = dict[tuple[str, str], bool]


class Outlook(NamedTuple):
    """How a load's requests fare.

    Attributes:
        reach: How many of them succeed, or None if the latest count says that.
        node: The client's node. It is empty while the client moves to another one.
        failing: The pods at which requests fail. If `reach` is None, others may fail as well.
        serving: The pods that the next request could reach, if requests succeed.
    """

    reach: Reach | None
    node: str
    failing: tuple[str, ...] = ()
    fails_lookup: bool = False
    serving: tuple[str, ...] = ()


class Endpoints:
    """The endpoints that get new connections in a picture, and the pods that cannot answer."""

    def __init__(self, story: StoryState) -> None:
        self.story = story

    @cached_property
    def outages(self) -> Outages:
        return Outages(self.story.cluster, self.story.cut.end)

    @cached_property
    def _rows(self) -> dict[str, list[Obj]]:
        rows: dict[str, list[Obj]] = {}
        for one in self.story.snapshot.list("EndpointSlice"):
            name = labels_of(one).get("kubernetes.io/service-name")
            rows.setdefault(f"{namespace_of(one)}/{name}", []).extend(one.get("endpoints") or ())
        return rows

    def list_used(self, service: str) -> list[Obj]:
        """List a Service's ready endpoints or, as kube-proxy does, else those that still serve."""
        rows = self._rows.get(service, [])
        ready = [row for row in rows if get(row, "conditions", "ready") is not False]
        return ready or [
            row
            for row in rows
            if get(row, "conditions", "serving") and get(row, "conditions", "terminating")
            if self._find_pod(get_pod_name(row))
        ]

    def _find_pod(self, name: str) -> Obj | None:
        return find_object(self.story.snapshot, "Pod", name) if name else None

    def is_down(self, name: str, client_node: str | None = None) -> bool:
        """Check whether a pod is not running, or a partition keeps a client from reaching it."""
        if (pod := self._find_pod(name)) is None:
            return False
        node, statuses = get(pod, "spec", "nodeName"), get(pod, "status", "containerStatuses")
        # A client that moves chooses a node on the API server's side.
        origin = f"kernel/{client_node}" if client_node else "apiserver-1"
        if client_node is not None and self.outages.links.is_partitioned(origin, f"kernel/{node}"):
            return True
        if self.outages.is_down(pod):
            return True
        has_exited = bool(statuses) and not any(get(one, "state", "running") for one in statuses)
        # A kubelet that is out of contact may have restarted the containers since.
        return has_exited and not self.outages.is_cut_off(node)

    def has_restarted(self, name: str, since_ns: int) -> bool:
        """Check whether a pod runs a container that was restarted at a time or later."""
        since = format_timestamp(since_ns)
        return any(
            one.get("restartCount")
            and get(one, "state", "running", "startedAt", default="") >= since
            for one in get(self._find_pod(name), "status", "containerStatuses") or ()
        )

    def list_down(self, names: set[str], client_node: str) -> set[str]:
        """Return those of some pods that still get requests, although they are down."""
        down = {name for name in names if self.is_down(name, client_node)}
        used = (get_pod_name(row) for service in self._rows for row in self.list_used(service))
        return down.intersection(used) if down else down

    def has_current_rules(self, node: str) -> bool:
        """Check whether a node's kube-proxy follows the stored endpoints."""
        proxy, outages = f"kube-proxy/{node}", self.outages
        exists = proxy in self.story.cluster.world.components
        return exists and proxy not in outages.stopped and not outages.is_cut_off(node)

    def spreads_requests(self, node: str) -> bool:
        """Rule out a user's kube-proxy, and the IPVS schedulers that can favor an endpoint."""
        world = self.story.cluster.world
        config = getattr(world.components.get(f"kube-proxy/{node}"), "config", None)
        takes_turns = config is None or config.scheduler in ("rr", "wrr")
        return takes_turns and "proxy" not in world.replacements


def get_pod_name(endpoint: Obj) -> str:
    """Return an endpoint's pod as `namespace/name`, or an empty string if it has none."""
    pod = get(endpoint, "targetRef")
    return f"{pod.get('namespace')}/{pod.get('name')}" if pod else ""


def _is_balanced(service: Obj) -> bool:
    """Check whether each endpoint of a Service gets a share of every client's requests."""
    spec = service["spec"]
    annotations = get(service, "metadata", "annotations") or {}
    return not (
        spec.get("clusterIP", "None") in ("", "None")
        or spec.get("sessionAffinity") == "ClientIP"
        or spec.get("internalTrafficPolicy") == "Local"
        or spec.get("trafficDistribution")
        or "service.kubernetes.io/topology-mode" in annotations
    )


def _list_targets(endpoints: Endpoints, load: Load, node: str) -> list[Obj] | None:
    """Return the endpoints that share a load's requests, or None if the map cannot tell."""
    snapshot = endpoints.story.snapshot
    subject, _ = find_target(snapshot, load.spec)
    service = find_object(snapshot, "Service", subject.key) if subject else None
    # An open connection stays with its pod, whatever becomes of the rules.
    if service is None or load.spec.keepalive or not _is_balanced(service):
        return None
    # A client that moves chooses a healthy node.
    if node and not endpoints.has_current_rules(node):
        return None
    return endpoints.list_used(key_of(service))


def _lacks_dns(endpoints: Endpoints, node: str) -> bool:
    if not find_object(endpoints.story.snapshot, "Service", DNS_SERVICE):
        return False
    return all(
        endpoints.is_down(get_pod_name(row), node) for row in endpoints.list_used(DNS_SERVICE)
    )


def _list_starting(endpoints: Endpoints, targets: list[Obj], changes: list[Event]) -> set[str]:
    """Return the pods that have yet to restart on a node that has just been powered on."""
    return {
        get_pod_name(row)
        for change in changes
        for row in targets
        if f"kernel/{row.get('nodeName')}" in change.detail.get("started", ())
        and not endpoints.has_restarted(get_pod_name(row), change.ns)
    }


def _replaces_all_endpoints(sync: Event) -> bool:
    """Check for rules that keep no address and port, as after a change of `targetPort`."""
    rules = sync.detail["changed"].values()
    return any(rule["before"] and set(rule["before"]).isdisjoint(rule["after"]) for rule in rules)


def find_outlook(endpoints: Endpoints, load: Load, tick: Event, results: Results) -> Outlook:
    """Judge a load by its latest `tick`, by the `results` of its flows, and by the picture."""
    story, outages, detail = endpoints.story, endpoints.outages, tick.detail
    node = str(detail.get("client_node", ""))
    is_off = f"kernel/{node}" in outages.stopped
    if not load.spec.source and (is_off or outages.is_cut_off(node)):
        node = ""
    elif is_off:
        # The pod that sends the requests has gone down with its node.
        return Outlook(Reach.NONE, node)
    if not (load.spec.rps or load.spec.workers or detail["requests"]):
        return Outlook(None, node)
    second = find_second(load, tick.id)
    if second is None:
        return Outlook(None, node)
    changes = list_later_changes(story.cluster, load, second, story.cut.end)
    changes = [one for one in changes if story.cut.includes(one.id)]
    errors, is_total = detail["errors"], 0 < detail["requests"] == detail["errors"]
    down = endpoints.list_down({pod for _, pod in results}, node)
    targets = _list_targets(endpoints, load, node)
    if targets is None:
        is_outdated = changes and (errors or down)
        return Outlook(Reach.UNTESTED if is_outdated else None, node, tuple(sorted(down)))

    if not is_address(detail["host"]) and _lacks_dns(endpoints, node):
        is_counted = is_total and detail.get("failure") == "dns"
        return Outlook(None if is_counted else Reach.NONE, node, fails_lookup=True)
    pods = set(map(get_pod_name, targets))
    dead = {pod for pod in pods if endpoints.is_down(pod, node)}
    dead |= _list_starting(endpoints, targets, changes)
    failing = tuple(sorted(down | dead))
    if dead == pods:
        return Outlook(None if is_total and not changes else Reach.NONE, node, failing)
    if errors and not changes:
        return Outlook(None, node, failing)
    if dead:
        return Outlook(Reach.SOME, node, failing)
    if (down and changes) or detail.get("failed_at"):
        # Only the servers know whether they can do without the pods that they call.
        return Outlook(Reach.UNTESTED, node, failing)
    answers = {pod: has_failed for (_, pod), has_failed in reversed(results.items()) if pod in pods}
    serving = tuple(sorted(pods - {""})) if endpoints.spreads_requests(node) else ()
    if not errors:
        later = [one for one in changes if one.id > tick.id and one.target != "faults"]
        is_untried = later and (not answers or any(map(_replaces_all_endpoints, later)))
        if is_untried:
            return Outlook(Reach.UNTESTED, node, failing)
        is_working = answers and not (failing or any(answers.values()))
        return Outlook(None, node, failing, serving=serving if is_working else ())

    # The way has changed since requests failed. What the remaining pods have answered still holds.
    failed = {
        pod
        for pod, has_failed in answers.items()
        if has_failed and not endpoints.has_restarted(pod, changes[0].ns)
    }
    if failed and not any(one.verb == "heal" for one in changes):
        reach = Reach.NONE if is_total and failed == pods else Reach.SOME
        return Outlook(reach, node, tuple(sorted(failed)))
    if False in answers.values():
        return Outlook(Reach.ALL, node, serving=serving)
    return Outlook(Reach.UNTESTED, node)
