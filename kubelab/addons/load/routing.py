"""Where the requests of a load can end up, and what happens to them there.

The `Router` turns a destination into a `Route`: a list of targets with their probabilities. It
looks up the name in the cluster's DNS, follows the nodes' rules (`paths.py`), and asks the process
that listens at the end of each path what a request costs and which other servers it calls. An
ingress controller is a target like any other, whose one call goes to the pods behind it.

The results are cached. The generator clears a cache before any event that could outdate it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import accumulate, pairwise
from math import inf
from typing import TYPE_CHECKING, NamedTuple
from urllib.parse import urlsplit

from kubelab.addons.ingress import proxy as ingress
from kubelab.addons.ingress import routes as ingress_routes
from kubelab.addons.load.paths import (
    Branches,
    NetworkPath,
    PathFinder,
    find_obstacle,
    is_running,
    round_trip_seconds,
)
from kubelab.network.addresses import is_address, join_host_port
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import Hop, HttpRequest, HttpResponse, Resolution
from kubelab.node.programs import logins
from kubelab.node.programs.databases import TcpServer
from kubelab.node.programs.generic import GenericProgram
from kubelab.node.programs.webserver import WebServer
from kubelab.node.runtime import resource_usage
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.node.runtime.pod_clients import A_AND_AAAA
from kubelab.node.runtime.process import Forward, NoAnswer, Process, Refuse
from kubelab.node.runtime.secret_values import is_given_away
from kubelab.node.runtime.work import SAMPLE_AGENT, Behavior, LiveProgram, OutboundCall, RequestWork
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.passages import HIDDEN
from kubelab.sim.rng import Rng
from kubelab.sim.tree import EMPTY, Obj, with_

if TYPE_CHECKING:
    from kubelab.addons.load.generator import LoadGenerator

# How long the result of a DNS lookup is reused. A failed lookup is repeated sooner.
DNS_SECONDS, FAILED_DNS_SECONDS = 10, 2
# Requests wait this long for the first lookup of a name, and then fail until it has a result.
DNS_WAIT_SECONDS = 1
# A lookup whose client has disappeared is given up after this long.
LOST_DNS_SECONDS = 120
# The CPU time that CoreDNS needs for a query, and the time that a query spends on the network.
DNS_QUERY_COST, DNS_ROUND_TRIP_SECONDS = 0.0001, 0.0005
# How long the paths through the rules are reused if no event changes them.
PATH_SECONDS = 30
# How long a program's response is reused if no event changes it, by whether the program is steady.
RESPONSE_SECONDS = {True: 10, False: 1}
# The error of a target that kubelab cannot put under load, such as the API server.
UNSUPPORTED = "not simulated"
# Marks the token of a lookup that goes straight to a DNS pod, and not through its Service.
DIRECT_LOOKUP = "direct lookup"
MAX_FORWARDED_ADDRESSES = 2
# Well beyond the depth at which a request ends as a loop.
MAX_PREPARED_DEPTH = 100


class NotReady(Exception):
    """A route depends on something that is under way, such as the first lookup of a name."""


class Client(NamedTuple):
    """The sender of a request. `name` is a pod as `namespace/name`, or describes the machine."""

    name: str
    node: str
    address: str
    resolv_conf: Obj = EMPTY

    @property
    def identity(self) -> tuple[str, str, Obj]:
        """The pod, if there is one, and the address and resolv.conf for a node's client tools."""
        return self.name if "/" in self.name else "", self.address, self.resolv_conf


class Destination(NamedTuple):
    """What a client asks for. `key` identifies it, and `request` is None for plain TCP.

    If `proxy` is set, it names the ingress controller that has received the request on `port`.
    `is_from_app` marks the call of a Python app, which a server never drops when it is abandoned.
    `servers` has the weight, the backup flag and the destination of each server of an upstream.
    `login` is set if the client logs in to a database. `url` is that of a server's call, with all
    that the call's own `url` hides. `is_host_secret` marks a host that is the value of a Secret.
    """

    key: str
    client: Client
    host: str
    port: int
    request: HttpRequest | None
    proxy: str = ""
    is_from_app: bool = False
    servers: tuple[tuple[int, bool, Destination], ...] = ()
    login: logins.AppLogin | None = None
    url: str = ""
    is_host_secret: bool = False


class RouteTarget(NamedTuple):
    """What happens to the requests that take one path.

    Attributes:
        path: The path of the connection.
        edge: The client's name and the pod that receives the request.
        error: Why there is no response, such as `refused`, `timeout` or `dns`.
        reason: An explanation of the error, or of a status that the target itself produces.
        container: The ID of the container whose CPU serves the request.
        cost: The CPU seconds per request.
        delay: The seconds that a request waits without using the CPU.
        status: The HTTP status if all calls succeed.
        calls: The calls to other servers, each with its destination.
        is_proxy: Whether the target is an ingress controller.
        behavior: How its requests vary. It is None if the target needs nothing from `workers.py`.
        workers: How many requests it handles at a time, or 0 for any number.
        app: What the client asks for, if the target is a Python app.
        is_stand_in: Whether it answers in place of an app that the user has built.
        is_lookup_unanswered: Whether the `dns` error is a lack of replies, for which clients wait.
        is_port_closed: Whether the `refused` error means that nothing listens there.
        unknown_name: The name that the client's resolver has found no address for.
        unserved: The Service of which a proxy knows no endpoint, as `namespace/name`.
    """

    path: NetworkPath
    edge: tuple[str, str]
    error: str = ""
    reason: str = ""
    container: str = ""
    cost: float = 0.0
    delay: float = 0.0
    status: int = 200
    calls: tuple[tuple[OutboundCall, Destination], ...] = ()
    is_proxy: bool = False
    behavior: Behavior | None = None
    workers: int = 0
    app: Destination | None = None
    is_stand_in: bool = False
    is_lookup_unanswered: bool = False
    is_port_closed: bool = False
    unknown_name: str = ""
    unserved: str = ""

    @property
    def pod(self) -> str:
        """The pod that receives the request, as `namespace/name`."""
        return self.edge[1]

    @property
    def node(self) -> str:
        """The machine at the end of the path."""
        return self.path.nodes[-1]


class Route(NamedTuple):
    """The targets of a destination.

    Attributes:
        key: The key of the destination.
        targets: The possible targets.
        thresholds: The cumulative probabilities of all targets but the last.
        in_turn: Whether the targets take turns instead of being chosen at random.
        fallbacks: For each target, the ones that a proxy tries next if it does not respond.
        lookup: The client and its DNS lookup, if the destination is a name.
    """

    key: str
    targets: tuple[RouteTarget, ...]
    thresholds: tuple[float, ...]
    in_turn: bool = False
    fallbacks: tuple[tuple[RouteTarget, ...], ...] = ()
    lookup: tuple[Client, Resolution] | None = None


class CachedLookup(NamedTuple):
    """The latest result for a name, and when to look it up again."""

    resolution: Resolution | None
    asked_ns: int
    expires_ns: int
    # Whether only some of the DNS servers could be reached during the latest lookup.
    is_unreliable: bool = False
    # The node of the client, while its lookup is under way.
    node: str = ""
    # Whether a reachable DNS pod has been asked as well, in case the lookup under way is lost.
    has_asked_directly: bool = False


class CachedResponse(NamedTuple):
    """What a program has done with a request, or the error that it has caused."""

    result: RequestWork | str
    expires_ns: int
    is_steady: bool


class CachedTarget(NamedTuple):
    """A target whose program changes only in an event of its runtime, or with its files."""

    destination: Destination
    target: RouteTarget
    expires_ns: float
    # The annotated cost of a request, which the kubelet changes without an event of the runtime.
    per_request: float | None


def parse_destination(
    client: Client,
    url: str,
    method: str = "GET",
    headers: tuple[tuple[str, str], ...] = (),
    body: str = "",
) -> Destination:
    """Return the destination of an `http`, `https` or `tcp` URL. Raises ValueError."""
    key = f"{client.node} {client.address} {method} {url} {headers or ''}{body}"
    return Destination(key, client, *_parse_request(url, method, headers, body))


@lru_cache(maxsize=256)
def _parse_request(
    url: str, method: str, headers: tuple[tuple[str, str], ...], body: str
) -> tuple[str, int, HttpRequest | None]:
    """Return the host and the port of a URL, and the request that is sent there."""
    parts = urlsplit(url if "://" in url else f"http://{url}")
    host, tls = parts.hostname or "", parts.scheme == "https"
    request = None
    if parts.scheme != "tcp":
        path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
        usual = {"Host": parts.netloc.rpartition("@")[2], "User-Agent": SAMPLE_AGENT}
        usual.update((name.title(), value) for name, value in headers)
        request = HttpRequest(method, host, path, tuple(usual.items()), body, tls)
    return host, parts.port or (443 if tls else 80), request


def resolve_call(
    target: RouteTarget, process: Process, call: OutboundCall
) -> tuple[OutboundCall, Destination]:
    """Pair a call, whose URL is then safe to show, with its destination. Raises ValueError."""
    shown, destination = _parse_call(target, process, call)
    destination, host = destination._replace(url=call.url), destination.host
    secrets = process.runtime.secret_values.get(target.pod.partition("/")[0], ())
    values = (one for one in secrets if one in process.env.values())
    if any(is_given_away(one, host) for one in values):
        # The scheme can be the same word, as in `postgres://postgres`.
        pattern = rf"(?:^|(?<=//)){re.escape(host)}(?!://)"
        url = re.sub(pattern, HIDDEN, shown.url, count=1, flags=re.IGNORECASE)
        return shown._replace(url=url), destination._replace(is_host_secret=True)
    return shown, destination


def _parse_call(
    target: RouteTarget, process: Process, call: OutboundCall
) -> tuple[OutboundCall, Destination]:
    client = Client(target.pod, target.node, process.ip, process.lookup())
    if database := logins.parse_database_url(call.url):
        key = f"{client.node} {client.address} {call.url}"
        destination = Destination(key, client, *database[:2], None, login=database.request)
        return call._replace(url=database.shown), destination
    destination = parse_destination(client, call.url, call.method, call.headers, call.body)
    if call.servers:
        parts = call.method, call.headers, call.body
        servers = tuple(
            (one.weight, one.is_backup, parse_destination(client, one.build_url(call.url), *parts))
            for one in call.servers
        )
        destination = destination._replace(key=f"{destination.key} {call.servers}", servers=servers)
    call = call._replace(url=logins.hide_login(call.url))
    return call, destination._replace(is_from_app=True) if target.app else destination


class Router:
    """Computes and caches the routes of a generator's loads."""

    def __init__(self, generator: LoadGenerator) -> None:
        self.generator = generator
        self.routes: dict[str, Route] = {}
        # Whether any route has led to a Python app, or to a stand-in for a built app.
        self.has_apps = False
        # By node, source address, destination address, port and protocol.
        self.paths: dict[tuple[str, str, str, int, str], tuple[NetworkPath, ...]] = {}
        self.paths_expire_ns = 0
        self.branches: Branches = {}
        # By the client's address and the name.
        self.lookups: dict[tuple[str, str], CachedLookup] = {}
        # The latest successful lookup of each name by any client, by first search domain and name.
        self.known_names: dict[tuple[str, str], Resolution] = {}
        # By pod, and then by container, port and request.
        self.responses: dict[str, dict[tuple[str, int, HttpRequest | None], CachedResponse]] = {}
        # By node, and then by the destination's key, address and port. They outlast the routes,
        # which are put together again every second.
        self.targets: dict[str, dict[tuple[str, str, int], CachedTarget]] = {}

    def forget_routes(self) -> None:
        """Discard the routes, because a name, a proxy or a program may be about to change."""
        self.routes = {}

    def forget_targets(self, node: str) -> None:
        """Look at the programs of a node again, because its runtime is about to handle an event."""
        self.targets.pop(node, None)

    def forget_responses(self) -> None:
        """Ask the programs again, because a file, a process or a database has changed."""
        self.routes, self.targets, self.responses = {}, {}, {}

    def forget_unsteady_responses(self, pod: str) -> None:
        """Ask a pod's programs again if they have a state, because one of them has just run."""
        if any(not one.is_steady for one in self.responses.get(pod, {}).values()):
            del self.responses[pod]
            self.forget_routes()

    def forget_paths(self, node: str = "") -> None:
        """Discard the paths too, because rules, addresses or links may be about to change.

        If that can happen on only one node, the parts of the paths on the others remain.
        """
        self.routes, self.targets, self.paths = {}, {}, {}
        if node:
            self.branches.pop(node, None)
        else:
            self.branches = {}

    def expire(self) -> None:
        """Discard everything that has been cached for too long."""
        now = self.generator.now
        self.forget_routes()
        if now >= self.paths_expire_ns:
            self.forget_paths()
            self.paths_expire_ns = now + PATH_SECONDS * SECOND
            current = (
                (pod, {key: one for key, one in cached.items() if one.expires_ns > now})
                for pod, cached in self.responses.items()
            )
            self.responses = {pod: cached for pod, cached in current if cached}
            oldest = now - LOST_DNS_SECONDS * SECOND
            self.lookups = {key: row for key, row in self.lookups.items() if row[2] > oldest}

    def route(self, destination: Destination) -> Route:
        """Return the route to a destination. Raises NotReady."""
        route = self.routes.get(destination.key)
        if route is None:
            build = self._build_backend_route if destination.proxy else self._build_service_route
            build = self._build_upstream_route if destination.servers else build
            route = self.routes[destination.key] = build(destination)
        return route

    def prepare_route(self, destination: Destination, depth: int = 0) -> Route:
        """Return a route, and build the routes of all calls behind it. Raises NotReady."""
        is_new = destination.key not in self.routes
        route = self.route(destination)
        try:
            for target in route.targets if is_new and depth < MAX_PREPARED_DEPTH else ():
                for _, callee in target.calls:
                    self.prepare_route(callee, depth + 1)
        except NotReady:
            del self.routes[destination.key]
            raise
        return route

    def reconnect(self, target: RouteTarget, destination: Destination) -> RouteTarget | None:
        """Return the current target of an open connection, or None if its server has closed it."""
        current = self._get_target(target.path, destination)
        return (
            current if current.container == target.container or current.error == "timeout" else None
        )

    def iter_apps(self, route: Route) -> Iterator[RouteTarget]:
        """Yield the Python apps and stand-ins behind a prepared route and its calls."""
        pending, seen = [route] if self.has_apps else [], {route.key: None}
        while pending:
            for target in pending.pop().targets:
                if target.app or target.is_stand_in:
                    yield target
                for _, callee in target.calls:
                    if callee.key not in seen and callee.key in self.routes:
                        seen[callee.key] = None
                        pending.append(self.routes[callee.key])

    # DNS.

    def iter_dns_servers(self, route: Route) -> Iterator[RouteTarget]:
        """Yield the DNS pods that a route's client reaches, with the cost of a whole lookup."""
        if route.lookup is None:
            return
        client, resolution = route.lookup
        world, queries = self.generator.world, [step for step in resolution.steps if step.origin]
        try:
            paths = self._find_paths(client, queries[0].server, 53, "UDP") if queries else ()
        except NotReady:
            return
        # The queries for the A and AAAA records of a name travel together.
        rounds = len({query.name: None for query in queries})
        for path in [path for path in paths if not path.error]:
            listener = self._get_kernel(path.nodes[-1]).find_listener(
                path.address, "UDP", path.port
            )
            server = world.components.get(listener.owner) if listener else None
            runtime_name, key = getattr(server, "container", ("", ""))
            runtime = world.components.get(runtime_name)
            if runtime is not None and (container := runtime.containers.get(key)):
                cost = resource_usage.request_cost(container, RequestWork(DNS_QUERY_COST))
                delay = DNS_ROUND_TRIP_SECONDS + round_trip_seconds(world, path.nodes)
                edge = (client.name, container.pod)
                yield RouteTarget(path, edge, "", "", key, cost * len(queries), delay * rounds)

    def _resolve_host(self, client: Client, host: str) -> Resolution:
        """Return what a name resolves to for a client, and refresh it if necessary."""
        now, key = self.generator.now, (client.address, host)
        lookup = self.lookups.get(key) or CachedLookup(None, now, now)
        domain = "".join(client.resolv_conf.get("searches", ())[:1])
        if now >= lookup.expires_ns:
            lookup = self.lookups[key] = lookup._replace(
                expires_ns=now + LOST_DNS_SECONDS * SECOND,
                is_unreliable=self._is_dns_unreliable(client),
                node=client.node,
            )
            token = ("lookup", client.address, host, domain)
            self.generator.ask_tools(
                client.node, "resolve", token, *client.identity, host, A_AND_AAAA
            )
        if lookup.node and not lookup.has_asked_directly:
            lookup = self.lookups[key] = self._skip_unreachable_dns(client, host, domain, lookup)
        if lookup.resolution is not None:
            return lookup.resolution
        known = self.known_names.get((domain, host))
        if now >= lookup.asked_ns + DNS_WAIT_SECONDS * SECOND and not (
            known and lookup.is_unreliable
        ):
            return Resolution(host, A_AND_AAAA, "TIMEOUT")
        # A new pod borrows the result of another one for the moment that its own lookup takes.
        if known is None:
            raise NotReady
        return known

    def _skip_unreachable_dns(
        self, client: Client, host: str, domain: str, lookup: CachedLookup
    ) -> CachedLookup:
        """Keep a lookup that is under way from failing all requests if only some DNS pods are down.

        Such a lookup needs an earlier answer to fall back on, or else one from a reachable pod.
        """
        fallback = lookup.resolution or self.known_names.get((domain, host))
        has_fallback = fallback is not None and bool(fallback.addresses)
        if has_fallback and lookup.is_unreliable:
            return lookup
        server = self._find_surviving_dns_pod(client)
        if not server:
            return lookup
        if has_fallback:
            return lookup._replace(is_unreliable=True)
        direct = client._replace(resolv_conf=with_(client.resolv_conf, ("nameservers",), [server]))
        token = (DIRECT_LOOKUP, client.address, host, domain)
        self.generator.ask_tools(client.node, "resolve", token, *direct.identity, host, A_AND_AAAA)
        return lookup._replace(
            asked_ns=self.generator.now, is_unreliable=True, has_asked_directly=True
        )

    def _find_surviving_dns_pod(self, client: Client) -> str:
        """Return the IP address of a DNS pod that a client reaches, if it cannot reach another."""
        # This check must not use up the load's random numbers, which decide its results.
        finder = PathFinder(self.generator.world, Rng(0, DIRECT_LOOKUP), self.branches)
        paths: list[NetworkPath] = []
        for server in client.resolv_conf.get("nameservers", ()):
            key = (client.node, client.address, server, 53, "UDP")
            paths += self.paths.get(key) or finder.find(*key)
        if not any(path.error for path in paths):
            return ""
        return next((path.address for path in paths if not path.error and path.port == 53), "")

    def _is_dns_unreliable(self, client: Client) -> bool:
        """Return whether some, but not all, of the paths to a client's DNS server are broken."""
        try:
            servers = client.resolv_conf.get("nameservers", ())
            paths = [
                path for server in servers for path in self._find_paths(client, server, 53, "UDP")
            ]
        except NotReady:
            return False
        return len({bool(path.error) for path in paths}) > 1

    def on_resolved(self, address: str, host: str, domain: str, resolution: Resolution) -> None:
        """Store the result of a lookup.

        One lookup stands for thousands of requests. If it failed only because it happened to go to
        a DNS pod that is down, the previous result stays in use, as in a client that caches it.
        """
        now, lookup = self.generator.now, self.lookups.get((address, host))
        if lookup and lookup.is_unreliable and resolution.rcode not in ("NOERROR", "NXDOMAIN"):
            resolution = self.known_names.get((domain, host), resolution)
        seconds = DNS_SECONDS if resolution.addresses else FAILED_DNS_SECONDS
        self.lookups[address, host] = CachedLookup(resolution, now, now + seconds * SECOND)
        if resolution.addresses:
            self.known_names[domain, host] = resolution
        if lookup:
            self._notify_proxies(lookup.node, address, resolution)
        self.forget_routes()

    def on_resolved_directly(
        self, address: str, host: str, domain: str, resolution: Resolution
    ) -> None:
        """Use the answer of a reachable DNS pod until the client's own lookup has a better one."""
        lookup = self.lookups.get((address, host))
        if lookup is None or resolution.rcode not in ("NOERROR", "NXDOMAIN"):
            return
        self.lookups[address, host] = lookup._replace(resolution=resolution)
        if resolution.addresses:
            self.known_names[domain, host] = resolution
        self._notify_proxies(lookup.node, address, resolution)
        self.forget_routes()

    def _notify_proxies(self, node: str, address: str, resolution: Resolution) -> None:
        """Tell the nginx at an address of a lookup that the load has made in its place."""
        runtime = self.generator.world.components.get(f"runtime/{node}")
        for container in getattr(runtime, "containers", {}).values():
            for process in container.list_programs() if container.running else ():
                if isinstance(process.program, WebServer) and process.ip == address:
                    process.program.on_lookup(process, resolution)

    # Routes.

    def _build_service_route(self, destination: Destination) -> Route:
        """Build the route of a client that connects to a name or an IP address."""
        client, host = destination.client, destination.host
        if reason := find_obstacle(self.generator.world, (client.node,)):
            return _build_failing_route(
                destination, _build_empty_path(destination), "timeout", reason
            )
        addresses: tuple[str, ...] = (host,)
        lookup = None
        if not is_address(host):
            resolution = self._resolve_host(client, host)
            kernel, lookup = self._get_kernel(client.node), (client, resolution)
            addresses = tuple(
                a for a in resolution.addresses if kernel.select_source(client.address, a)
            )
            if not addresses:
                name = HIDDEN if destination.is_host_secret else host
                reason = f"{client.name} could not resolve {name} ({resolution.reply})"
                target = RouteTarget(
                    _build_empty_path(destination), (client.name, ""), "dns", reason
                )
                target = target._replace(is_lookup_unanswered=resolution.rcode == "TIMEOUT")
                target = target._replace(
                    unknown_name=host if resolution.rcode == "NXDOMAIN" else ""
                )
                return _build_route(destination, [target], [1], lookup=lookup)
            # Clients use the first address, and CoreDNS shuffles those of a headless Service.
            addresses = tuple(sorted(a for a in addresses if (":" in a) == (":" in addresses[0])))
        paths = [path for a in addresses for path in self._find_paths(client, a, destination.port)]
        targets = [self._get_target(path, destination) for path in paths]
        weights = [path.probability for path in paths]
        in_turn = all(path.in_turn for path in paths)
        return _build_route(destination, targets, weights, in_turn, lookup)

    def _build_upstream_route(self, destination: Destination) -> Route:
        """Build the route from nginx to the servers of an `upstream`."""
        servers = [
            (weight, is_backup, self._build_service_route(server))
            for weight, is_backup, server in destination.servers
        ]
        # A server that refuses everything loses its turns to the others, by their weights.
        servers = [row for row in servers if not _is_refusing(row[2])] or servers
        servers.sort(key=lambda row: row[1])
        has_only_backups = servers[0][1]
        targets: list[RouteTarget] = []
        weights: list[float] = []
        fallbacks: list[tuple[RouteTarget, ...]] = []
        for weight, is_backup, route in servers:
            if is_backup and not has_only_backups:
                break
            others = [other.targets for _, _, other in servers if other is not route]
            for index, (low, high) in enumerate(pairwise((0.0, *route.thresholds, 1.0))):
                targets.append(route.targets[index])
                weights.append(weight * (high - low))
                fallbacks.append(tuple(group[index % len(group)] for group in others))
        route = _build_route(destination, targets, weights, in_turn=len(set(weights)) == 1)
        return route._replace(fallbacks=tuple(fallbacks), lookup=servers[0][2].lookup)

    def _build_backend_route(self, destination: Destination) -> Route:
        """Build the route from an ingress controller to the pods behind it."""
        client, request = destination.client, destination.request
        nowhere = NetworkPath(1.0, (client.node,), client.address, destination.port)
        proxy = self.generator.world.components.get(destination.proxy)
        if proxy is None or not is_running(self.generator.world, client.node):
            return _build_failing_route(
                destination, nowhere, "refused", f"{client.name} has stopped"
            )
        assert isinstance(proxy, ingress.Proxy) and request is not None

        def build_error_target(status: int, why: str) -> RouteTarget:
            reason = f"{client.name} returned {status} because {why}"
            return RouteTarget(nowhere, (client.name, client.name), reason=reason, status=status)

        tls, known = proxy.get_routes_on(destination.port) or (False, ())
        rule = ingress_routes.match_route(known, request)
        if tls != request.tls:
            return _build_route(
                destination, [build_error_target(400, "the port expects another protocol")], [1]
            )
        if rule is None:
            why = f"no rule matches {ingress_routes.get_host(request)}{request.path}"
            return _build_route(destination, [build_error_target(404, why)], [1])
        if (response := proxy.respond_locally(rule, request, destination.port)) is not None:
            return _build_route(
                destination, [build_error_target(response.status, f"of {rule.origin}")], [1]
            )
        sent = destination._replace(request=proxy.build_upstream_request(rule, request, ""))
        targets: list[RouteTarget] = []
        weights: list[float] = []
        fallbacks: list[tuple[RouteTarget, ...]] = []
        for backend in [backend for backend in rule.targets if backend.weight]:
            if not backend.service:
                why = f"{rule.origin} has an invalid backend"
                group = [build_error_target(proxy.rejection_status, why)]
            elif name := proxy.get_external_name(backend):
                port = backend.port if isinstance(backend.port, int) else 80
                group = list(self._build_service_route(sent._replace(host=name, port=port)).targets)
            else:
                paths = [
                    p
                    for place in proxy.get_endpoints(backend)
                    for p in self._find_paths(client, *place)
                ]
                service = f"{backend.namespace}/{backend.service}"
                why = f"Service {service} has no ready endpoints"
                group = [self._get_target(path, sent) for path in paths] or [
                    build_error_target(503, why)._replace(unserved=service)
                ]
            targets += group
            weights += [backend.weight / len(group)] * len(group)
            retries = min(ingress.MAX_TRIES, len(group)) - 1
            fallbacks += [tuple((group * 2)[n + 1 : n + 1 + retries]) for n in range(len(group))]
        if not targets:
            status = 500 if rule.targets else 404
            return _build_route(
                destination, [build_error_target(status, f"{rule.origin} has no backend")], [1]
            )
        route = _build_route(destination, targets, weights, in_turn=len(rule.targets) == 1)
        return route._replace(fallbacks=tuple(fallbacks))

    def _find_paths(
        self, client: Client, address: str, port: int, protocol: str = "TCP"
    ) -> tuple[NetworkPath, ...]:
        """Return the paths from a client to an address. Raises NotReady."""
        key = (client.node, client.address, address, port, protocol)
        if key in self.paths:
            return self.paths[key]
        generator = self.generator
        finder = PathFinder(generator.world, generator.chance, self.branches)
        paths = tuple(finder.find(*key))
        for node in finder.hollow:
            generator.make_node(node)
        if not paths:
            raise NotReady
        if not finder.hollow:
            self.paths[key] = paths
        return paths

    # Targets.

    def _get_kernel(self, node: str) -> Kernel:
        kernel: Kernel = self.generator.world.components[f"kernel/{node}"]
        return kernel

    def _get_target(self, path: NetworkPath, destination: Destination) -> RouteTarget:
        """Return what happens to a request at the end of a path."""
        known = self.targets.get(path.nodes[-1])
        cached = known and known.get((destination.key, path.address, path.port))
        if cached and cached.expires_ns > self.generator.now:
            if cached.target.path == path and cached.destination == destination:
                runtime = self.generator.world.components[f"runtime/{path.nodes[-1]}"]
                container = runtime.containers.get(cached.target.container)
                if container and container.config.cpu.per_request == cached.per_request:
                    return cached.target
        return self._build_target(path, destination)

    def _build_target(self, path: NetworkPath, destination: Destination) -> RouteTarget:
        """Find out what happens to a request at the end of a path."""
        world, client, node = self.generator.world, destination.client.name, path.nodes[-1]
        kernel = world.components.get(f"kernel/{node}")
        pod = kernel.pods.get(path.address, "") if kernel is not None else ""
        target = RouteTarget(path, (client, pod), path.error, path.reason)
        if path.error:
            return target
        if reason := find_obstacle(world, path.nodes):
            reason = f"the request was sent to {path.address}, but {reason}"
            return target._replace(error="timeout", reason=reason)
        listener = kernel.find_listener(path.address, "TCP", path.port)
        if listener is None:
            reason = self._explain_why_closed(path, pod, client)
            return target._replace(error="refused", reason=reason, is_port_closed=True)
        owner = world.components[listener.owner]
        delay = round_trip_seconds(world, path.nodes)
        target = RouteTarget(path, (client, listener.pod or node), delay=delay)
        if isinstance(owner, Runtime):
            return self._build_program_target(
                target, owner, owner.containers[listener.token[0]], destination
            )
        if (
            isinstance(owner, ingress.Proxy)
            and destination.request
            and owner.get_routes_on(path.port)
        ):
            return self._build_proxy_target(target, owner, destination.request)
        reason = f"kubelab does not simulate load on {listener.pod or listener.owner}"
        return target._replace(error=UNSUPPORTED, reason=reason)

    def _explain_why_closed(self, path: NetworkPath, pod: str, client: str) -> str:
        """Explain why nothing listens at the end of a path."""
        runtime = self.generator.world.components.get(f"runtime/{path.nodes[-1]}")
        if "/" not in pod or runtime is None:
            return f"nothing listens on {join_host_port(path.address, path.port)}"
        if pod == client:
            return f"{pod} connects to itself, and is not listening on port {path.port}"
        if any(c.running and c.pod == pod for c in runtime.containers.values()):
            return f"the request was routed to {pod}, which is not listening on port {path.port}"
        return f"the request was routed to {pod}, whose container is not running"

    def _build_proxy_target(
        self, target: RouteTarget, proxy: ingress.Proxy, request: HttpRequest
    ) -> RouteTarget:
        client = Client(proxy.pod, proxy.node, proxy.address)
        key = f"{proxy.name} {target.path.port} {request}"
        behind = Destination(key, client, request.host, target.path.port, request, proxy.name)
        call = OutboundCall("its backend", ingress.CONNECT_SECONDS, True, 502, 504, relay=True)
        runtime, container_id = proxy.container
        container = self.generator.world.components[runtime].containers[container_id]
        return target._replace(
            container=container_id,
            cost=resource_usage.request_cost(
                container, RequestWork(resource_usage.PROXY_REQUEST_COST)
            ),
            calls=((call, behind),),
            is_proxy=True,
        )

    def _build_program_target(
        self, target: RouteTarget, runtime: Runtime, container: Container, destination: Destination
    ) -> RouteTarget:
        port, request = target.path.port, destination.request
        process = container.find_server(port) or container.process
        assert process is not None
        program = resource_usage.own_program(process.program)
        workers = process.pools[port].size if port in process.pools and request else 0
        if request is not None and isinstance(program, LiveProgram):
            if not program.accepts(process, port, destination.client.address):
                reason = f"{target.pod} listens only on its loopback address"
                return target._replace(error="refused", reason=reason)
            if request.tls:
                return target._replace(error="tls", reason=f"{target.pod} does not speak TLS")
            self.has_apps, patient = True, Behavior(finishes_abandoned=True)
            return target._replace(
                container=container.id, behavior=patient, workers=workers, app=destination
            )
        if destination.login and isinstance(program, TcpServer):
            result = program.check_login(process, destination.login, destination.client.address)
            if result.error:
                reason = f"{target.pod} refused the login: {result.error}"
                return target._replace(error="login refused", reason=reason)
        if process.custom is not None and isinstance(program, GenericProgram):
            self.has_apps, target = True, target._replace(is_stand_in=True)
        work, expires_ns = runtime.declared_work(container, port, request), inf
        if work is None:
            response = self._profile_program(runtime, container, port, destination)
            # A probe can change a program that has a state, without an event of the runtime.
            is_lasting = response.is_steady and program is not None
            observed, expires_ns = response.result, response.expires_ns if is_lasting else 0
            if isinstance(observed, str):
                what = {
                    "timeout": "does not respond",
                    "reset": "closed the connection without an HTTP response",
                    "tls": "does not speak TLS",
                }
                return target._replace(error=observed, reason=f"{target.pod} {what[observed]}")
            work = observed
        calls = []
        behavior = work.behavior or (Behavior() if workers else None)
        if destination.is_from_app:
            behavior = (behavior or Behavior())._replace(finishes_abandoned=True)
        for call in work.calls:
            try:
                calls.append(resolve_call(target, process, call))
            except ValueError:
                if call.required:
                    reason = f"{target.pod} calls the invalid URL {logins.hide_login(call.url)}"
                    return target._replace(status=call.error_status, reason=reason)
        target = target._replace(
            container=container.id,
            cost=resource_usage.request_cost(container, work),
            delay=target.delay + work.delay,
            status=work.status,
            calls=tuple(calls),
            behavior=behavior,
            workers=workers,
        )
        known = self.targets.setdefault(target.node, {})
        key = (destination.key, target.path.address, port)
        known[key] = CachedTarget(destination, target, expires_ns, container.config.cpu.per_request)
        return target

    def _profile_program(
        self, runtime: Runtime, container: Container, port: int, destination: Destination
    ) -> CachedResponse:
        """Learn what a program does by giving it one request."""
        request, now = destination.request, self.generator.now
        token = (container.id, port, "TCP")
        is_steady = runtime.is_steady(token)
        expires_ns = now + RESPONSE_SECONDS[is_steady] * SECOND
        if request is None:
            return CachedResponse(RequestWork(), expires_ns, is_steady)
        known = self.responses.setdefault(container.pod, {})
        cached = known.get((container.id, port, request))
        if cached is not None and cached.expires_ns > now:
            return cached
        reply = runtime.serve(token, request, (destination.client.address, 0))
        result: RequestWork | str
        if reply is NoAnswer:
            result = "timeout"
        elif isinstance(reply, Forward):
            call = OutboundCall(reply.url, error_status=502, timeout_status=504, relay=True)
            # Each request gets a route, so proxies in a loop must not lengthen it without end.
            headers = tuple(
                (name, ",".join(value.split(",")[:MAX_FORWARDED_ADDRESSES]))
                if name.lower() == "x-forwarded-for"
                else (name, value)
                for name, value in reply.headers
            )
            call = call._replace(method=reply.method, headers=headers, body=reply.body)
            call = call._replace(servers=reply.upstream.servers if reply.upstream else ())
            result = RequestWork(calls=(call,))
        elif reply is Refuse or not isinstance(reply, HttpResponse):
            result = "reset"
        else:
            result = "tls" if request.tls and not reply.tls else RequestWork(status=reply.status)
        cached = known[container.id, port, request] = CachedResponse(result, expires_ns, is_steady)
        return cached


def get_hops_to(target: RouteTarget) -> tuple[Hop, ...]:
    """Return the hops of a request up to and including its target."""
    path = target.path
    if not path.address or path.error:
        return path.hops
    ends = join_host_port(path.address, path.port)
    return (*path.hops, Hop(target.node, "endpoint", target.pod or ends, "", ends, ends))


def _build_empty_path(destination: Destination) -> NetworkPath:
    """Return the path of a request that does not leave its client."""
    return NetworkPath(1.0, (destination.client.node,), "", destination.port)


def _is_refusing(route: Route) -> bool:
    return all(target.error in ("refused", "dns") for target in route.targets)


def _build_route(
    destination: Destination,
    targets: list[RouteTarget],
    weights: list[float],
    in_turn: bool = False,
    lookup: tuple[Client, Resolution] | None = None,
) -> Route:
    total = sum(weights)
    thresholds = tuple(accumulate(weight / total for weight in weights[:-1]))
    return Route(destination.key, tuple(targets), thresholds, in_turn, (), lookup)


def _build_failing_route(
    destination: Destination, path: NetworkPath, error: str, reason: str
) -> Route:
    return _build_route(
        destination, [RouteTarget(path, (destination.client.name, ""), error, reason)], [1]
    )
