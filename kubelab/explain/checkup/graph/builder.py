"""Build the graph of a cluster's apps from its routes, variables, recorded calls and loads.

An arrow fails only if a load's latest requests have failed along it, if a test connection from its
workload fails on a copy, or if a database would still refuse its last login. A task's graph has
only statuses and arrows.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from fnmatch import fnmatchcase
from itertools import pairwise
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from kubelab.api.objects import get
from kubelab.explain import forks
from kubelab.explain.checkup.databases import iter_locked_out
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.checkup.graph import loads
from kubelab.explain.checkup.graph.boxes import Boxes, list_hosts, split_address
from kubelab.explain.checkup.graph.marks import mark_boxes
from kubelab.explain.checkup.graph.mentions import (
    Mention,
    find_secret_variable,
    iter_mentions,
    parse_address,
)
from kubelab.explain.checkup.graph.record import CLIENTS, HOST, AppGraph, Arrow, Box
from kubelab.explain.checkup.record import Concern, Harm
from kubelab.explain.checkup.slowness import format_latency
from kubelab.explain.health import routes
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.summary import explain
from kubelab.explain.index import index_of
from kubelab.explain.past import split_name
from kubelab.explain.records.load_counts import list_latest_seconds
from kubelab.explain.traffic import own_requests
from kubelab.explain.traffic.loads import find_target
from kubelab.explain.traffic.packets import shorten
from kubelab.explain.traffic.probes import Probe, Result, find_problem, get_client, send_probes
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load
    from kubelab.addons.load.statistics import SecondStats

type Ends = tuple[Subject, Subject]

MAX_TESTS, MAX_READ_CALLS = 40, 8
MAX_PORT = 65535
OUTSIDERS = Subject(CLIENTS, "")
# The words for the errors of a load's requests, other than an HTTP status.
ERRORS = {"timeout": "no answer", "dns": "lookup fails", "tls": "TLS fails"}


def build_graph(
    problems: Problems,
    concerns: Iterable[Concern] | None = None,
    *,
    namespace: str = "",
    marks_causes: bool = True,
) -> AppGraph:
    """Return the graph of a moment, or of one namespace, with the checkup's `concerns`."""
    found = run_checkup(problems) if concerns is None else concerns
    wrong = tuple(one for one in found if not one.is_quiet)
    if not problems.has_api:
        return AppGraph(findings=tuple(one.text for one in wrong))
    graph = _Builder(problems, wrong, marks_causes and can_tell(problems)).build(namespace)
    return graph.narrow(namespace) if namespace else graph


def _identify_answer(event: Event) -> str:
    is_answer = event.verb == "answered" and event.target.startswith("tools/")
    return f"{event.detail.get('pod')} {event.detail.get('host')}" if is_answer else ""


class _Builder:
    def __init__(self, problems: Problems, concerns: tuple[Concern, ...], can_mark: bool) -> None:
        self.problems, self.concerns, self.can_mark = problems, concerns, can_mark
        self.boxes = Boxes(problems)
        self.arrows: dict[Ends, Arrow] = {}
        # The host and the port with which to test each arrow from a workload.
        self.tests: dict[Ends, tuple[str, int]] = {}
        self.has_load = False

    def build(self, namespace: str) -> AppGraph:
        self._add_routes()
        for load in loads.get_loads(self.problems).values():
            self._add_load(load)
        self._add_calls()
        for app, obj in self.boxes.workloads.items():
            for mention in iter_mentions(self.problems, obj):
                self._add_mention(app, mention)
        # Programs and kernels do not remember their earlier states.
        can_test = self.can_mark and self.problems.event >= len(self.problems.cluster.trace)
        locked_out = list(iter_locked_out(self.problems)) if can_test else []
        doubts = self._mark_logins(locked_out, namespace)
        doubts += self._test_connections(namespace) if can_test else []
        if self.can_mark:
            cut_off = {one.source for one in self.arrows.values() if one.is_own and one.failure}
            mark_boxes(self.boxes, self.concerns, {client for client, *_ in locked_out}, cut_off)
        # A name without a Service is drawn only once it is known to matter.
        arrows = [
            one
            for one in self.arrows.values()
            if one.target.kind != HOST or one.failure or one.source in self.boxes.routes
        ]
        targets = {one.target for one in arrows}
        boxes = (box for one, box in self.boxes.boxes.items() if one.kind != HOST or one in targets)
        ordered = sorted(boxes, key=lambda one: one.subject.kind != CLIENTS)
        findings = tuple(one.text for one in self.concerns)
        return AppGraph(tuple(ordered), tuple(arrows), findings, tuple(doubts), 0, self.has_load)

    def _link(self, source: Subject, target: Subject, label: str = "", *, was_sent: bool) -> None:
        if source != target:
            old = self.arrows.get((source, target), Arrow(source, target))
            self.arrows[source, target] = old._replace(
                label=old.label or label, was_sent=old.was_sent or was_sent
            )

    def _fail(self, ends: Ends, words: str, *, is_origin: bool = True) -> None:
        if self.can_mark and ends in self.arrows:
            self.arrows[ends] = self.arrows[ends]._replace(failure=words, is_origin=is_origin)

    def _resolve(self, host: str, client: Subject, *, may_be_missing: bool) -> list[Subject]:
        """Return the boxes behind a host that an app calls."""
        namespace = split_name(client.key)[0] or "default"
        if destination := self.boxes.find_destination(host, namespace):
            return self.boxes.homes.get(destination, [])
        # Any other name with a dot may be that of a host outside the cluster.
        is_local = "." not in host or ".svc" in host
        is_missing = may_be_missing and self.can_mark and is_local and host not in ("", "localhost")
        if not is_missing or ":" in host:
            return []
        variable = find_secret_variable(self.problems, client, host)
        return [self.boxes.add_missing(f"${variable}" if variable else host)]

    # Routes and variables.

    def _add_routes(self) -> None:
        for subject, route in self.boxes.routes.items():
            for backend in routes.list_backends(route):
                service = Subject("Service", backend.service)
                targets = self.boxes.homes.get(service, [])
                if service not in self.boxes.services and self.can_mark:
                    targets = [self.boxes.add_missing(shorten(backend.service))]
                for target in targets:
                    self._link(subject, target, split_address(backend.address)[1], was_sent=False)

    def _add_mention(self, app: Subject, mention: Mention) -> None:
        for target in self._resolve(mention.host, app, may_be_missing=mention.is_certain):
            self._link(app, target, mention.variable, was_sent=False)
            self.tests.setdefault((app, target), (mention.host, mention.port))

    def _match_route(self, host: str, path: str, target: Subject | None = None) -> Subject | None:
        """Return the route that best fits a request, among those that lead to a box if given."""
        scores = {}
        for subject, route in self.boxes.routes.items():
            if target and (subject, target) not in self.arrows:
                continue
            rules = [split_address(one.address) for one in routes.list_backends(route)]
            fitting = [
                (bool(own), path.startswith(prefix), len(prefix))
                for own, prefix in rules
                if not own or fnmatchcase(host, own)
            ]
            if fitting or target:
                scores[subject] = max(fitting, default=(False, False, 0))
        return max(scores, key=scores.__getitem__, default=None)

    # Recorded calls.

    def _add_calls(self) -> None:
        cluster, event = self.problems.cluster, self.problems.event
        calls = own_requests.index_calls(cluster)
        answers = index_of(cluster, "answers", _identify_answer)
        since_ns = self.problems.stored.now_ns - own_requests.RECENT_NS
        for key in calls.ids:
            pod, _, host = key.partition(" ")
            is_outside = not split_name(pod)[0]
            source = OUTSIDERS if is_outside else self.boxes.find_pod(pod)
            if source is None or (is_outside and self.has_load):
                continue
            latest = calls.list_latest(key, event, MAX_READ_CALLS)
            own = [one for one in latest if one.verb != "resolve" and one.ns >= since_ns]
            if own:
                replies = answers.list_latest(key, event, MAX_READ_CALLS)
                replies = sorted((one for one in replies if one.ns >= since_ns), key=_get_id)
                self._add_call(source, host, max(own, key=_get_id), replies)

    def _add_call(self, source: Subject, host: str, call: Event, replies: list[Event]) -> None:
        is_inside = source != OUTSIDERS
        # A slip in a command that the user has typed is over with that command.
        is_own = is_inside and not call.detail.get("tool")
        targets = self._resolve(host, source, may_be_missing=is_own)
        backends = (self.boxes.find_pod(one.detail.get("backend", "")) for one in replies)
        for backend in filter(None, backends):
            if route := self._match_route(host, "", backend):
                self._link(route, backend, was_sent=True)
                targets = [route]
        if not targets:
            named = (one for one, obj in self.boxes.routes.items() if host in list_hosts(obj))
            targets = list(named)[:1] if replies else []
        if targets and not is_inside:
            self.boxes.add(Box(OUTSIDERS, "Clients", "your own requests"))
        servers = {self.boxes.find_pod(one.detail.get("answered_by") or "") for one in replies}
        for target in targets:
            # A Service can select the pods of several workloads.
            self._link(source, target, was_sent=len(targets) == 1 or target in servers)
            if not is_inside or target in self.boxes.routes:
                continue
            if is_own and (arrow := self.arrows.get((source, target))):
                self.arrows[source, target] = arrow._replace(is_own=True)
            if call.detail.get("protocol", "TCP") == "TCP":
                port = call.detail.get("port") or parse_address(call.detail.get("url", ""))[1]
                self.tests[source, target] = host, port or 80

    # Loads.

    def _add_load(self, load: Load) -> None:
        problems = self.problems
        seconds = loads.list_seconds(problems, load, loads.RECENT_SECONDS)
        last_ns = problems.cluster.trace[seconds[-1].event - 1].ns if self._is_kept(seconds) else 0
        is_present = problems.event >= len(problems.cluster.trace)
        # A load records one summary in each second while it runs.
        if not (load.is_running if is_present else problems.stored.now_ns - last_ns <= SECOND):
            return
        self.has_load = True
        latest = list_latest_seconds(problems.cluster, load, problems.event)
        figures = loads.measure(latest)
        status = f"{loads.format_share(figures.share)} fail" if figures.requests else "no count yet"
        if figures.responses and figures.share < 1:
            status = f"{format_latency(figures.median)}, {status}"
        service = find_target(problems.stored.moment, load.spec)[0]
        slow = (one for one in self.concerns if one.harm is Harm.SLOW)
        is_slow = any(service is None or service in one.about for one in slow)
        title = "Clients" if len(loads.get_loads(problems)) == 1 else f"Load {load.name}"
        box = Box(Subject(CLIENTS, load.name), title, status)
        clients = self.boxes.add(box._replace(is_failing=bool(figures.errors) or is_slow))
        # Where requests went before they all began to fail would contradict the failure.
        seconds = latest if figures.share == 1 else seconds
        for client, server in dict.fromkeys(edge for one in seconds for edge, _ in one.edges):
            self._add_edge(load, clients, client, server)
        if not any(source == clients for source, _ in self.arrows):
            for target in self._list_entrances(load):
                self._link(clients, target, was_sent=any(one.edges for one in seconds))
        self._add_failures(load, clients, latest)

    def _is_kept(self, seconds: list[SecondStats]) -> bool:
        return bool(seconds) and seconds[-1].event > self.problems.cluster.trace.begins

    def _find_entrance(self, load: Load, backend: Subject | None = None) -> Subject | None:
        url = urlsplit(load.spec.url if "://" in load.spec.url else f"//{load.spec.url}")
        hosts = (value for name, value in load.spec.headers if name.lower() == "host")
        return self._match_route(next(hosts, url.hostname or ""), url.path or "/", backend)

    def _list_entrances(self, load: Load) -> list[Subject]:
        """Return where a load is aimed, for the case that no pod has received a request."""
        service, name = find_target(self.problems.stored.moment, load.spec)
        if service in self.boxes.homes:
            return self.boxes.homes[service]
        if (service or load.spec.address or "." in name) and (route := self._find_entrance(load)):
            return [route]
        return [self.boxes.add_missing(name)] if self.can_mark and not service else []

    def _add_edge(self, load: Load, clients: Subject, client: str, server: str) -> None:
        target = self.boxes.find_pod(server)
        if target is None:
            return
        if "/" not in client or client == load.spec.source:
            self._link(clients, target, was_sent=True)
        elif source := self.boxes.find_pod(client):
            self._link(source, target, was_sent=True)
        elif self.boxes.is_proxy(client) and (route := self._find_entrance(load, target)):
            self._link(clients, route, was_sent=True)
            self._link(route, target, was_sent=True)

    def _add_failures(self, load: Load, clients: Subject, latest: list[SecondStats]) -> None:
        kinds: Counter[int] = Counter()
        for second in latest:
            kinds.update(dict(second.failures))
        # The most frequent failure comes last, so that its words stay.
        for kind, _ in reversed(kinds.most_common()):
            path = self._trace_failure(load, clients, kind)
            error = load.recorder.failures[kind].error
            is_unserved = bool(load.recorder.origins[kind].unserved)
            for ends in pairwise(path):
                is_last = ends[1] == path[-1]
                # A proxy that knows no endpoint answers by itself.
                self._link(*ends, was_sent=not (is_unserved and is_last and ends[0] != clients))
                # The client's own error describes only the first call.
                words = ERRORS.get(error, error) if len(path) == 2 else "fails"
                self._fail(ends, words, is_origin=is_last)

    def _trace_failure(self, load: Load, clients: Subject, kind: int) -> list[Subject]:
        """Return the boxes that the first request with a kind of failure has passed."""
        failure, origin = load.recorder.failures[kind], load.recorder.origins[kind]
        pods = [hop.rule for hop in failure.exchange.hops if hop.chain == "endpoint"]
        path, is_routed = [clients], False
        for pod in (*pods, failure.pod):
            box = self.boxes.find_pod(pod)
            if box and is_routed and (route := self._find_entrance(load, box)):
                path.append(route)
            is_routed = self.boxes.is_proxy(pod) or (is_routed and not box)
            path += [box] if box and box != path[-1] else []
        if origin.unserved:
            ends = self.boxes.homes.get(Subject("Service", origin.unserved))
            ends = ends or self.boxes.homes.get(Subject(HOST, shorten(origin.unserved)), [])
            if ends and (route := self._find_entrance(load, ends[0])):
                return [*path, route, ends[0]]
        if len(path) == 1:
            return path + self._list_entrances(load)[:1]
        if not failure.pod:
            host = origin.lookup[1] if origin.lookup else origin.address
            ends = self._resolve(host, path[-1], may_be_missing=True) if host else []
            path += [one for one in ends[:1] if one != path[-1]]
        return path

    # Logins and test connections.

    def _mark_logins(
        self, refusals: list[tuple[Subject, Subject, str]], namespace: str
    ) -> list[str]:
        """Mark the refused logins, and describe those whose cause no finding gives."""
        doubts: dict[str, None] = {}
        for client, database, cause in refusals:
            self._fail((client, database), "login refused")
            is_wanted = (client, database) in self.arrows and _is_in((client, database), namespace)
            told = (one for one in self.concerns if cause in one.text)
            # Another app's finding does not say that this one has the same cause.
            is_told = any(client in one.about or one.harm is Harm.IDLE_RULE for one in told)
            if is_wanted and not is_told:
                doubts[f"{self.boxes.boxes[client].title} cannot log in: {cause}"] = None
        return list(doubts)

    def _test_connections(self, namespace: str) -> list[str]:
        """Try each arrow from a workload, and describe the failures that no finding covers."""
        cluster = self.problems.cluster
        if forks.find_obstacle(cluster):
            return []
        probes: dict[Probe, list[Ends]] = {}
        for ends, (host, port) in self.tests.items():
            is_wanted = _is_in(ends, namespace)
            pod = self.boxes.find_client_pod(ends[0]) if is_wanted and ends in self.arrows else None
            port = port or self._choose_port(host, ends[0])
            if pod and 0 < port <= MAX_PORT and not self._is_external(ends[1]):
                probe = Probe(get_client(pod), "connect", (host, port, "TCP"))
                probes.setdefault(probe, []).append(ends)
        if not probes:
            return []
        doubts = []
        for result in send_probes(forks.fork_frozen(cluster), list(probes)[:MAX_TESTS]):
            if not (result.was_sent and result.has_failed):
                continue
            for ends in probes[result.probe]:
                is_told = self.arrows[ends].failure or self._is_covered(ends, result)
                self._fail(ends, _name_failure(result))
                if not is_told:
                    doubts.append(self._describe(ends, result))
        return doubts

    def _is_external(self, target: Subject) -> bool:
        """Check for an alias of a host outside the cluster, which kubelab cannot reach."""
        return bool(get(self.boxes.services.get(target), "spec", "externalName"))

    def _choose_port(self, host: str, app: Subject) -> int:
        """Return a Service's first TCP port. Any port will do for a name that does not exist."""
        destination = self.boxes.find_destination(host, split_name(app.key)[0])
        if destination is None:
            return 80
        rows = routes.list_rows(self.boxes.services.get(destination), "spec", "ports")
        return next((int(row["port"]) for row in rows if row.get("protocol", "TCP") == "TCP"), 0)

    def _is_covered(self, ends: Ends, result: Result) -> bool:
        """Check whether a finding already says why a connection fails."""
        if ends[1].kind == HOST:
            missing = Subject("Service", f"{split_name(ends[0].key)[0]}/{ends[1].key}")
            if any({ends[0], missing} <= one.about for one in self.concerns):
                return True
        if result.is_denied or ends[1].kind == HOST:
            return any({*ends} <= one.about and one.miss for one in self.concerns)
        return any(ends[1] in one.about or one.harm is Harm.FAULT for one in self.concerns)

    def _describe(self, ends: Ends, result: Result) -> str:
        source, target = (self.boxes.boxes[one].title for one in ends)
        label = self.arrows[ends].label
        named = f", which its {label} names" if label else ""
        reason = "no Service has that name"
        if ends[1].kind != HOST:
            host, namespace = self.tests[ends][0], split_name(ends[0].key)[0]
            service = self.boxes.find_destination(host, namespace) or ends[1]
            reason = explain(find_problem(self.problems, result, service))
        return f"{source} cannot connect to {target}{named}: {reason}"


def _is_in(ends: Ends, namespace: str) -> bool:
    return not namespace or any(split_name(one.key)[0] == namespace for one in ends)


def _get_id(event: Event) -> int:
    return event.id


def _name_failure(result: Result) -> str:
    if result.failed_lookup:
        return "lookup fails"
    if result.is_denied:
        return "blocked"
    return "refused" if "refused" in str(result.reply.error).lower() else "no answer"
