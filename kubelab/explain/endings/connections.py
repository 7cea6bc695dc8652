"""Test whether clients reach Services, on frozen forks from before the action and from now.

A probe looks up a name and opens a connection. The kernel answers it, so no app has to run.

Probes go from one pod of each app to a Service's ClusterIP. Their number is limited, so the routes
that the action affects come first.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from functools import cached_property
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of
from kubelab.api.selectors import compile_selector
from kubelab.explain import forks
from kubelab.explain.apps.dependencies import API_SERVICE
from kubelab.explain.endings.callers import Callers
from kubelab.explain.endings.comparison import Comparison, State, is_system
from kubelab.explain.endings.record import Clients, Connection, Fact, Rank, Reach
from kubelab.explain.endings.remedies import REPAIRS
from kubelab.explain.health.inference import get_subject, is_ready
from kubelab.explain.health.problems import Problem
from kubelab.explain.readers.transitions import list_images
from kubelab.explain.records.actions import NODE_COMMAND_VERBS
from kubelab.explain.records.holds import name_subject
from kubelab.explain.traffic.policies import list_gates
from kubelab.explain.traffic.probes import (
    DNS_SERVICE,
    Client,
    Probe,
    Result,
    find_problem,
    get_client,
    send_probes,
)
from kubelab.network.dns.resolver import PORT
from kubelab.network.payloads import Exchange
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

MAX_CLIENTS, MAX_ROUTES = 4, 12
# A rule picks an endpoint at random, so the routes share this many more connections.
MAX_REPEATS, MAX_REPEATS_PER_ENDPOINT = 48, 4
# Each client tries the cluster's DNS this often, because only one of its pods may be at fault.
LOOKUPS = 3
# So few can all reach that pod by chance, so they are repeated this often if none has succeeded.
LOOKUP_RETRIES = 3
NETWORK_KINDS = ("Service", "Endpoints", "EndpointSlice", "NetworkPolicy", "Namespace", "Pod")
# Deleting a Service, or all of its pods, is meant to cut its clients off.
INTENDED = (Reason.MISSING, Reason.NO_MATCHING_PODS, Reason.PODS_DELETED)
# These failures depend on the node of the client.
LOCAL = (Reason.STALE_RULES, Reason.PARTITIONED, Reason.NO_LOCAL_ENDPOINT)


class Route(NamedTuple):
    """A client, and one port of a Service. With a `node`, the client's pod there is used."""

    client: Subject
    service: Subject
    port: int
    protocol: str
    node: str = ""


class Prober:
    """Tests the connections of one ending."""

    def __init__(self, story: Comparison, new_faults: list[Problem], *, is_repair: bool) -> None:
        self.story, self.is_repair = story, is_repair
        self.affected = _find_affected(story, new_faults)

    @cached_property
    def _callers(self) -> Callers:
        return Callers(self.story)

    @cached_property
    def _may_fail_in_part(self) -> bool:
        """Whether a repair has left a fault, and either one concerns a node or the network."""
        if not (self.is_repair and self.story.now.problems.faults):
            return False
        outages = self.story.before.problems.outages
        return bool(outages.groups) or any("/" in name for name in outages.stopped)

    def test(self) -> Clients:
        """Return the connections that were tested, and what was left out."""
        story = self.story
        has_faults_left = self.is_repair and story.now.problems.faults
        if not (story.now.problems.has_api and (_may_affect_clients(story) or has_faults_left)):
            return Clients()
        clients, ports = self._list_clients(), self._list_ports()
        if obstacle := forks.find_obstacle(story.cluster):
            has_routes = ports or (clients and _has_dns(story))
            return Clients(untested=Fact(obstacle) if has_routes else None)
        routes = self._choose_routes(clients[:MAX_CLIENTS], ports)
        if not routes:
            return Clients()
        chosen = routes[:MAX_ROUTES] + self._list_local_routes(routes[:MAX_ROUTES])[:MAX_ROUTES]
        after = self._send(forks.fork_frozen(story.cluster), story.now, chosen)
        before = self._test_past({one: after[one] for one in after if not one.node})
        connections = [self._compare(one, before.get(one, []), after[one]) for one in after]
        connections = [
            one
            for one, route in zip(connections, after, strict=True)
            if one.outlasts_repair or not route.node
        ]
        reached = {(one.subject, one.port) for one in connections if one.after is Reach.ALL}
        mixed = reached & {(one.subject, one.port) for one in connections if one.problem}
        connections = [
            one._replace(is_selective=(one.subject, one.port) in mixed) for one in connections
        ]
        connections = _put_admissions_first(connections)
        connections.sort(key=lambda one: not one.has_called)
        # A client that still cannot resolve names cannot reach a Service either, which says more.
        connections.sort(key=lambda one: one.outlasts_repair and one.subject == DNS_SERVICE)
        untested = "untested HTTP" if ports else ""
        if len(clients) > MAX_CLIENTS or any(one not in after for one in routes):
            untested = "untested rest"
        elif forks.has_own_code(story.cluster):
            untested = "untested past"
        return Clients(tuple(connections), Fact(untested) if untested else None)

    def _list_clients(self) -> list[Subject]:
        """Return the apps that can send a probe. Those that the action affects come first."""
        story = self.story
        stored = story.now.problems.stored
        services = [one for one in story.now.list_kind("Service") if get(one, "spec", "selector")]
        backends = {
            get_subject(pod) for one in services[:MAX_ROUTES] for pod in stored.list_pods(one)
        }
        servers = set(map(story.get_owner, backends))
        own = [one for one in story.now.apps if not is_system(one)]
        clients = [one for one in own if self._find_sender(story.now, one)]
        callers = self._callers.hosts
        clients.sort(key=lambda one: (one not in self.affected, one not in callers, one in servers))
        steady = [one for one in clients if one not in story.restless]
        return [one for one in steady if not story.keeps_old_trouble(one)] or clients

    def _list_ports(self) -> list[tuple[Subject, int, str]]:
        """Return the ports that the Services had or have, those of affected Services first."""
        ports = [
            (get_subject(service), row["port"], row.get("protocol", "TCP"))
            for state in (self.story.before, self.story.now)
            for service in state.list_kind("Service")
            if get(service, "spec", "type") != "ExternalName"
            for row in get(service, "spec", "ports") or ()
            if isinstance(get(row, "port"), int)
        ]
        own = [one for one in ports if self._is_worth_testing(one[0])]
        return sorted(dict.fromkeys(own), key=lambda one: one[0] not in self.affected)

    def _is_worth_testing(self, service: Subject) -> bool:
        """Leave out the cluster's own Services, and those whose apps come and go by themselves."""
        story = self.story
        if service == API_SERVICE or is_system(service):
            return False
        if service in story.writes or not story.restless:
            return True
        servers = _list_servers(story.before, service) | _list_servers(story.now, service)
        return story.restless.isdisjoint(servers)

    def _choose_routes(
        self, clients: list[Subject], ports: list[tuple[Subject, int, str]]
    ) -> list[Route]:
        """Pair clients with Services, so that each Service is tried before any is tried again."""
        story = self.story
        turns: dict[Route, int] = {}
        for service, port, protocol in ports[: MAX_ROUTES + 1]:
            servers = _list_servers(story.before, service) | _list_servers(story.now, service)
            callers = [one for one in clients if self._callers.has_called(one, service)]
            others = callers + [one for one in clients if one not in (*servers, *callers)]
            for turn, client in enumerate(others or clients):
                turns[Route(client, service, port, protocol)] = turn
        routes = sorted(turns, key=lambda one: (self.affected.isdisjoint(one[:2]), turns[one]))
        if not _has_dns(story):
            return routes
        nodes = [get_subject(one) for one in story.now.list_kind("Node")]
        return [Route(one, DNS_SERVICE, PORT, "UDP") for one in clients or nodes[-1:]] + routes

    def _list_local_routes(self, routes: list[Route]) -> list[Route]:
        """After a repair, repeat the routes from the nodes that still have a fault of their own."""
        if not self.is_repair:
            return []
        state, outages = self.story.now, self.story.now.problems.outages
        faulty = {name.partition("/")[2] for name in (*outages.stopped, *outages.list_isolated())}
        apps, local = sorted(state.apps, key=is_system), list[Route]()
        for node in sorted(faulty - {""})[:MAX_CLIENTS]:
            if client := next((one for one in apps if self._find_sender(state, one, node)), None):
                # A system pod may not use the cluster's DNS, so its node stands in for it.
                client = Subject("Node", node) if is_system(client) else client
                local += (one._replace(client=client, node=node) for one in routes)
        tested = set(map(self._identify, routes))
        return [one for one in dict.fromkeys(local) if self._identify(one) not in tested]

    def _identify(self, route: Route) -> tuple[Client | None, Subject]:
        return self._find_sender(self.story.now, route.client, route.node), route.service

    def _find_sender(self, state: State, client: Subject, node: str = "") -> Client | None:
        """Return one running pod of an app, preferably one that the action affects."""
        if client.kind == "Node":
            return Client(client.key)
        if (app := state.apps.get(client)) is None:
            return None
        # On a node that is out of contact, even a Terminating pod runs on.
        local = [pod for pod in app.pods if get(pod, "spec", "nodeName") == node]
        pods = [
            pod
            for pod in (local if node else app.active)
            if get(pod, "status", "podIP") and not state.problems.outages.is_down(pod)
        ]
        pods.sort(key=lambda pod: get_subject(pod) not in self.affected)
        return get_client(pods[0]) if pods else None

    def _send(
        self, twin: ClusterLike, state: State, routes: list[Route]
    ) -> dict[Route, list[Result]]:
        probes = [
            (probe, route)
            for route in routes
            if (sender := self._find_sender(state, route.client, route.node))
            for probe in self._iter_probes(state, route, sender, MAX_REPEATS // len(routes))
        ]
        owners, results = dict(probes), defaultdict(list)
        for result in send_probes(twin, [probe for probe, _ in probes]):
            if result.was_sent:
                results[owners[result.probe]].append(result)
        for route, tried in results.items():
            lookups = [one for one in tried if one.probe.program == "resolve"]
            is_doubtful = route.service == DNS_SERVICE or state.problems.faults
            if lookups and is_doubtful and all(one.has_failed for one in lookups):
                retries = send_probes(twin, [lookups[0].probe] * LOOKUPS * LOOKUP_RETRIES)
                tried.extend(one for one in retries if one.was_sent)
        return results

    def _iter_probes(
        self, state: State, route: Route, sender: Client, repeats: int
    ) -> Iterator[Probe]:
        if route.service == DNS_SERVICE:
            # A repair must not seem complete because a few lookups were lucky.
            rounds = LOOKUP_RETRIES if state is self.story.now and self._may_fail_in_part else 1
            yield from [Probe(sender, "resolve", ("kubernetes.default",))] * LOOKUPS * rounds
            return
        service = state.find(route.service) or self.story.before.find(route.service)
        if service is None:
            return
        address = get(service, "spec", "clusterIP", default="None")
        if _has_dns(self.story):
            yield Probe(sender, "resolve", (f"{name_of(service)}.{namespace_of(service)}",))
        if address != "None":
            endpoints = max(len(state.problems.stored.list_pods(service)), 1)
            for _ in range(min(repeats, MAX_REPEATS_PER_ENDPOINT * endpoints)):
                yield Probe(sender, "connect", (address, route.port, route.protocol))

    def _test_past(self, after: dict[Route, list[Result]]) -> dict[Route, list[Result]]:
        """Repeat the probes just before the action, if that can add something and is affordable."""
        story = self.story
        if story.booted:
            # Nothing worked yet, and the action is not what has changed that.
            return {}
        event = story.before.problems.event
        is_fine = all(_measure_reach(results) is Reach.ALL for results in after.values())
        has_result = any(
            not is_system(app.subject) and not story.keeps_old_trouble(app.subject)
            for app in story.changed
        )
        cost = forks.count_replayed_events(story.cluster, event)
        if (is_fine and has_result) or cost > forks.MAX_EVENTS or forks.has_own_code(story.cluster):
            return {}
        return self._send(forks.fork_frozen(story.cluster, event), story.before, list(after))

    def _compare(self, route: Route, old: list[Result], new: list[Result]) -> Connection:
        story, before, after = self.story, _measure_reach(old), _measure_reach(new)
        connection = Connection(route.client, route.service, route.port, before, after)
        connection = connection._replace(has_called=self._callers.has_called(*route[:2]))
        connection = connection._replace(gates=_find_gates(new))
        earlier = _explain(story.before, route, old)
        if self.is_repair:
            # What keeps the Service itself from working says more than a failed lookup does.
            new = sorted(new, key=lambda one: one.probe.program == "resolve")
        problem = _explain(story.now, route, new)
        if problem is None:
            is_news = earlier is not None and earlier.reason != Reason.NO_PORT
            return connection._replace(
                is_news=is_news, rank=Rank.RECOVERY if is_news else Rank.ASIDE
            )
        root = problem.root
        if before is Reach.UNTESTED:
            # Without a past to compare with, only a cause that the action has touched counts.
            is_news = root.subject in self.affected or problem.reason == Reason.STALE_RULES
            is_news &= root.reason != Reason.OTHER_NAME_SERVER
            if root.setting:
                is_new = root.setting.event > story.before.problems.event
                is_news = is_new or route.client not in story.before.apps
        else:
            is_news = earlier is None or root.subject in story.writes
        is_intended = root.reason in INTENDED and route.service != DNS_SERVICE
        rank = Rank.OUTAGE if is_news and not is_intended else Rank.ASIDE
        if self.is_repair and _is_due_to_fault(problem):
            is_news, connection = True, connection._replace(outlasts_repair=True)
            # What fails only on a node with a fault matters less than the result of the repair.
            rank = Rank.ASIDE if route.node else Rank.OUTAGE
        is_local = route.client.kind not in ("Pod", "Node") and problem.reason in LOCAL
        node = new[0].probe.client.node if is_local else route.node
        if problem.reason == Reason.CLOSED_PORT:
            connection = connection._replace(facts=_list_port_facts(story, route.service, problem))
        elif problem.reason == Reason.NO_SERVER and route.service not in story.writes:
            connection = connection._replace(facts=_list_unprobed_facts(story, problem))
        return connection._replace(problem=problem, is_news=is_news, rank=rank, node=node)


def _is_due_to_fault(problem: Problem) -> bool:
    """Tell a fault of the cluster from a policy, or from a mistake in an app."""
    if problem.subject == DNS_SERVICE and problem.reason in (Reason.NO_ENDPOINTS, *INTENDED):
        return True
    return problem.root.reason in REPAIRS or bool(problem.root.setting)


def _list_port_facts(story: Comparison, service: Subject, problem: Problem) -> tuple[Fact, ...]:
    """Tell of a closed port from the side that the action has changed: the Service or the pod."""
    pod, servers = problem.values["pod"], sorted(_list_servers(story.now, service))
    ports = {name: problem.values[name] for name in ("port", "open_ports")}
    if not isinstance(pod, Obj) or (service in story.writes and len(servers) < 2):
        return Fact("closed port", ports), Fact("open ports", ports)
    deaf = Fact("pod's port", {**ports, "pod": name_of(pod), "images": list_images(pod)})
    if len(servers) > 1:
        return Fact("several apps", {"names": list(map(name_subject, servers))}), deaf
    is_probed = any("readinessProbe" in one for one in pod["spec"]["containers"])
    return deaf, Fact("still selected" if is_probed else "no probe")


def _list_unprobed_facts(story: Comparison, problem: Problem) -> tuple[Fact, ...]:
    """Tell of a pod that serves nothing, and is Ready only because no probe checks that."""
    pod = problem.values["pod"]
    if problem.cause or not isinstance(pod, Obj) or not is_ready(pod):
        return ()
    if any("readinessProbe" in one for one in pod["spec"]["containers"]):
        return ()
    if story.now.problems.find_outage(f"kubelet/{get(pod, 'spec', 'nodeName')}"):
        # A probe would not help, because its result would not be reported.
        return ()
    return Fact("no port", {"pod": name_of(pod)}), Fact("no probe")


def _explain(state: State, route: Route, results: list[Result]) -> Problem | None:
    failed = next((one for one in results if one.has_failed), None)
    if failed is None:
        return None
    if not state.find(route.service):
        return state.problems.find(route.service)
    return find_problem(state.problems, failed, route.service)


def _put_admissions_first(connections: list[Connection]) -> list[Connection]:
    """When a policy lets a new client in, it is no news that the others are still shut out."""
    opened = {one.subject for one in connections if one.is_news and not one.problem}
    result = []
    for one in connections:
        is_still_denied = one.gates and one.before is Reach.NONE and one.after is Reach.NONE
        is_aside = is_still_denied and one.subject in opened
        result.append(one._replace(is_news=False, rank=Rank.ASIDE) if is_aside else one)
    return result


def _find_gates(results: list[Result]) -> tuple[Obj, ...]:
    """Return the decisions of NetworkPolicies, unless a probe has failed for another reason."""
    failed = next((one for one in results if one.has_failed), None)
    if failed:
        return tuple(list_gates(failed.events)) if failed.is_denied else ()
    return tuple(next(filter(None, (list_gates(one.events) for one in results)), ()))


def _measure_reach(results: list[Result]) -> Reach:
    if not results:
        return Reach.UNTESTED
    if not any(one.has_failed for one in results):
        return Reach.ALL
    # A client needs both a lookup and a connection to succeed.
    needed = {one.probe.program for one in results}
    if any(one.is_denied for one in results):
        # No policy applies to a pod that reaches itself, which says nothing about other clients.
        results = [one for one in results if not _has_reached_itself(one)]
    passed = {one.probe.program for one in results if not one.has_failed}
    return Reach.SOME if passed == needed else Reach.NONE


def _has_reached_itself(result: Result) -> bool:
    return isinstance(result.reply, Exchange) and result.reply.pod == result.probe.client.pod


def _has_dns(story: Comparison) -> bool:
    coredns = Subject("Deployment", "kube-system/coredns")
    return coredns in story.now.apps or story.before.find(DNS_SERVICE) is not None


def _may_affect_clients(story: Comparison) -> bool:
    if story.action is None or not story.now.problems.has_api:
        return False
    if story.is_fault or story.action.verb in NODE_COMMAND_VERBS:
        return True
    subjects = dict.fromkeys(one.subject for one in story.milestones)
    relevant = (one for one in subjects if one.kind in NETWORK_KINDS or is_system(one))
    return any(not story.keeps_old_trouble(story.get_owner(one)) for one in relevant)


def _list_servers(state: State, subject: Subject) -> set[Subject]:
    """Return the apps whose pods a Service selects."""
    service = state.find(subject)
    if service is None or not get(service, "spec", "selector"):
        return set()
    return {state.get_owner(get_subject(pod)) for pod in state.problems.stored.list_pods(service)}


def _find_affected(story: Comparison, new_faults: list[Problem]) -> set[Subject]:
    """Return the objects whose connections the action is most likely to have changed."""
    affected = {one.subject for one in story.milestones} | {one.subject for one in new_faults}
    faults = story.now.problems.faults
    nodes = {name.rpartition("/")[2] for one in faults for name in (one.subject.key, *one.names)}
    written = [one for one in story.writes if one.kind == "NetworkPolicy"]
    policies = list(filter(None, [*map(story.before.find, written), *map(story.now.find, written)]))
    guarded = set()
    for pod in story.now.list_kind("Pod"):
        if any(_is_selected(pod, policy) for policy in policies):
            guarded.add(story.get_owner(get_subject(pod)))
        if get(pod, "spec", "nodeName") in nodes:
            affected.add(get_subject(pod))
    for service in map(get_subject, story.now.list_kind("Service") if guarded else ()):
        if guarded & _list_servers(story.now, service):
            affected.add(service)
    return affected | guarded | set(map(story.get_owner, affected))


def _is_selected(pod: Obj, policy: Obj) -> bool:
    selector = compile_selector(get(policy, "spec", "podSelector") or Obj())
    return namespace_of(pod) == namespace_of(policy) and selector.matches(labels_of(pod))
