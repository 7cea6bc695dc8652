"""A reverse proxy in a pod, which matches each request to a route and forwards it to a backend pod.

It connects directly to pod IPs, so kube-proxy's rules do not apply to the upstream connection. If a
pod refuses the connection or times out, the proxy tries the next one. Keep-alive connections and
per-application timeouts are not simulated.

Upstream: nginx with the ingress-nginx balancer (rootfs/etc/nginx/lua/balancer.lua).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.addons.ingress import narration, routes
from kubelab.addons.ingress.backends import Endpoint
from kubelab.addons.ingress.certificates import Choice
from kubelab.addons.ingress.route_records import compare_routes
from kubelab.addons.ingress.routes import BackendRef, HeaderModifier, Route
from kubelab.api.client.client import Client
from kubelab.api.objects import Obj
from kubelab.network import resolvconf, tls
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import Hop, HttpRequest, HttpResponse, RequestOutcome, Resolution
from kubelab.node.programs.nginx_proxy import describe_timeout
from kubelab.node.programs.webserver import REASON_PHRASES
from kubelab.sim.kernel import Event, to_datetime

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

# Shorter than nginx's 5 seconds, because simulated clients wait only 5 seconds for the entire
# response.
CONNECT_SECONDS = 2.0
# The maximum number of endpoints to try for one request.
MAX_TRIES = 3
PAGE = (
    "<html>\r\n<head><title>{title}</title></head>\r\n<body>\r\n<center><h1>{title}</h1></center>"
    "\r\n<hr><center>nginx</center>\r\n</body>\r\n</html>\r\n"
)


class ProxiedRequest(NamedTuple):
    """A request in flight: its original and forwarded forms, and the endpoints left to try."""

    flow_id: int
    came: HttpRequest
    sent: HttpRequest
    route: Route
    target: BackendRef
    places: tuple[Endpoint, ...]
    began_ns: int
    peer: str
    tries: int = 0


class Proxy(Client):
    """The base class for proxy containers.

    Subclasses resolve targets to endpoints, and can customize the responses that the proxy
    generates itself.
    """

    # The kind of the objects that define the routes.
    route_kind = "HTTPRoute"
    # Whether a route may name a Service's `targetPort` instead of its port.
    accepts_target_port = False
    # The response to a request for a backend that the controller has rejected.
    rejection_status = 500

    def __init__(self, name: str, process: Process, servers: tuple[str, ...], user: str) -> None:
        super().__init__(name, servers=servers, agent=name.partition("/")[0], user=user)
        self.node = process.runtime.node
        self.address = process.ip
        self.pod = f"{process.namespace}/{process.pod_name}"
        self.argv = process.argv
        # Never reset, so that a late response cannot be mistaken for that of a newer request.
        self.last_job = 0

    def start(self) -> None:
        super().start()
        self.jobs: dict[int, ProxiedRequest] = {}
        # The round-robin position of each target.
        self.turns: dict[str, int] = {}
        # The certificate of each HTTPS connection that awaits its response.
        self.presented: dict[int, str] = {}

    # The container and its node.

    @property
    def kernel(self) -> Kernel:
        """The kernel of the proxy's node."""
        kernel = self.world.components[f"kernel/{self.node}"]
        assert isinstance(kernel, Kernel)
        return kernel

    def listen(self, *ports: int) -> None:
        """Listen on ports of the pod's IP address."""
        for port in ports:
            self.kernel.close(self.address, "TCP", port)
            self.kernel.listen(self.address, "TCP", port, self.name, port)

    # Requests.

    def accept_request(self, flow_id: int, port: int, request: HttpRequest) -> None:
        """Handle a connection to a proxied port, beginning with the TLS handshake."""
        expects_tls, known = self.get_routes_on(port) or (False, ())
        if request.tls is not expects_tls:
            self.kernel.reply(flow_id, self.build_error_page(400))
            return
        if request.tls:
            choice = self.choose_certificate(port, tls.get_server_name(request))
            chain = choice.chain or self.get_default_certificate()
            if failure := tls.shake_hands(request, chain, to_datetime(self.now)):
                source = choice._replace(chain="")._asdict()
                record = Obj(tls.build_record(request, failure), **source)
                record = Obj(record, is_default=not choice.chain)
                self.note(handshake=record, route_kind=self.route_kind, proxy_pod=self.pod)
                self.kernel.reply(flow_id, failure)
                return
            self.presented[flow_id] = chain
        self._proxy_request(flow_id, port, request, known)

    def choose_certificate(self, port: int, name: str) -> Choice:
        """Return the certificate for the name that a client asks for, which may be empty."""
        raise NotImplementedError

    def get_default_certificate(self) -> str:
        """Return the certificate for any other name, or an empty string to reject the handshake."""
        return ""

    def _proxy_request(
        self, flow_id: int, port: int, request: HttpRequest, known: tuple[Route, ...]
    ) -> None:
        """Match a request to a route, then forward it to a backend or respond directly."""
        peer = self.kernel.flows[flow_id].packet.source
        route = routes.match_route(known, request)
        self.note(host=routes.get_host(request), path=request.path)
        routing = compare_routes(known, self.build_ignored_routes(), request, route)
        self.note(routing=routing, route_kind=self.route_kind, proxy_pod=self.pod)
        if route is None:
            self.send_response(flow_id, request, self.build_error_page(404), peer)
            return
        self.note(route=route.origin)
        answer = self.respond_locally(route, request, port)
        if answer is not None:
            self.note(location=dict(answer.headers).get("Location", ""))
            self.send_response(flow_id, request, answer, peer)
            return
        target = self._choose_target(route.targets)
        if target and target.rejected:
            name, reason = target.rejected
            key = f"{target.namespace}/{name}"
            self.note(rejected=Obj(service=key, port=target.port, reason=reason))
        if target is None or not target.service:
            status = self.rejection_status if route.targets else 404
            self.send_response(flow_id, request, self.build_error_page(status), peer)
            return
        self.note(service=f"{target.namespace}/{target.service}")
        sent = self.build_upstream_request(route, request, peer)
        self.note(service_port=target.port, upstream_path=sent.path)
        self.note(accepts_target_port=self.accepts_target_port)
        places = self._round_robin(target)
        job = ProxiedRequest(flow_id, request, sent, route, target, places, self.now, peer)
        outside = self.get_external_name(target)
        if outside:
            number = self._track_request(job)
            self.send(
                f"resolver/{self.node}",
                "lookup",
                self.name,
                number,
                self.address,
                resolvconf.NODE_CONF,
                outside,
                "A",
            )
        elif not places:
            self.send_response(flow_id, request, self.build_error_page(503), peer, job)
        else:
            self._send_upstream(job)

    def get_routes_on(self, port: int) -> tuple[bool, tuple[Route, ...]] | None:
        """Return whether a port expects TLS, and its routes, or None if it is not proxied."""
        raise NotImplementedError

    def build_upstream_request(self, route: Route, request: HttpRequest, peer: str) -> HttpRequest:
        """Return the request that the backend of a route receives."""
        return request._replace(
            host=route.host_behind or request.host,
            path=routes.get_upstream_path(route, request.path),
            headers=self.build_upstream_headers(route, request, peer),
            tls=route.is_backend_secure,
            authorities=None,
        )

    def _choose_target(self, targets: tuple[BackendRef, ...]) -> BackendRef | None:
        """Choose a target at random by weight, or return None if all weights are zero."""
        total = sum(target.weight for target in targets)
        if not total or len(targets) == 1:
            return targets[0] if total else None
        left = self.chance.randbelow(total)
        for target in targets:
            left -= target.weight
            if left < 0:
                return target
        return None

    def _track_request(self, job: ProxiedRequest) -> int:
        self.last_job += 1
        self.jobs[self.last_job] = job
        return self.last_job

    def get_endpoints(self, target: BackendRef) -> tuple[Endpoint, ...]:
        """Return the endpoints of a target that this proxy currently knows."""
        raise NotImplementedError

    def _round_robin(self, target: BackendRef) -> tuple[Endpoint, ...]:
        """Return a target's endpoints in round-robin order."""
        endpoints = self.get_endpoints(target)
        if not endpoints:
            return ()
        first = self.turns.get(str(target))
        first = self.chance.randbelow(len(endpoints)) if first is None else first % len(endpoints)
        self.turns[str(target)] = first + 1
        return endpoints[first:] + endpoints[:first]

    def get_external_name(self, target: BackendRef) -> str:
        """Return the external name of an ExternalName Service, or an empty string."""
        return ""

    def resolved(self, number: int, resolution: Resolution) -> None:
        """Forward a request once the external name of its Service has been resolved."""
        job = self.jobs.pop(number, None)
        if job is None:
            return
        self.note(name=resolution.name, rcode=resolution.rcode)
        port = job.target.port if isinstance(job.target.port, int) else 80
        places = tuple((address, port) for address in resolution.addresses)
        if places:
            self._send_upstream(job._replace(places=places))
        else:
            self.send_response(job.flow_id, job.came, self.build_error_page(503), job.peer, job)

    def _send_upstream(self, job: ProxiedRequest) -> None:
        (address, port), *others = job.places
        self.note(asks=f"{address}:{port}")
        number = self._track_request(
            job._replace(places=(*others, (address, port)), tries=job.tries + 1)
        )
        self.kernel.open(
            self.address, address, port, "TCP", job.sent, self.name, number, CONNECT_SECONDS
        )

    def answered(self, number: int, outcome: RequestOutcome) -> None:
        """Relay a backend's response, or try the next endpoint if the connection failed."""
        job = self.jobs.pop(number, None)
        if job is None:
            return
        self.note(pod=outcome.pod or outcome.address)
        if not outcome.ok:
            self.note(error=outcome.error)
            late = outcome.error == "timeout"
            if late:
                self.log(describe_timeout(CONNECT_SECONDS))
            if job.tries < min(MAX_TRIES, len(job.places)):
                self._send_upstream(job)
                return
            reply = self.build_error_page(504 if late else 502)
        else:
            reply = outcome.payload
            if not isinstance(reply, HttpResponse) or (job.sent.tls and not reply.tls):
                reply = self.build_error_page(502)
        reply = reply._replace(headers=routes.modify_headers(reply.headers, job.route.answering))
        self.send_response(job.flow_id, job.came, reply, job.peer, job, outcome.hops)

    def send_response(
        self,
        flow_id: int,
        request: HttpRequest,
        reply: HttpResponse,
        peer: str,
        job: ProxiedRequest | None = None,
        hops: tuple[Hop, ...] = (),
    ) -> None:
        """Log a request and send the response to the client, including the upstream hops."""
        self.note(status=reply.status)
        self.log(self.format_log_line(request, reply, peer, job))
        chain = self.presented.pop(flow_id, "")
        self.kernel.reply(flow_id, reply._replace(tls=request.tls, certificate=chain), hops)

    # Hooks for subclasses.

    def build_ignored_routes(self) -> dict[Route, str]:
        """Return the routes that are meant for other controllers, each with its class."""
        return {}

    def respond_locally(self, route: Route, request: HttpRequest, port: int) -> HttpResponse | None:
        """Return a response that needs no backend, such as a redirect, or None."""
        if route.redirect is None:
            return None
        where = routes.redirect_location(route, request, port)
        return self.build_error_page(route.redirect.status)._replace(headers=(("Location", where),))

    def build_upstream_headers(
        self, route: Route, request: HttpRequest, peer: str
    ) -> tuple[tuple[str, str], ...]:
        """Return the headers to send to the backend."""
        changes = [
            HeaderModifier("set", name, value)
            for name, value in self.build_forwarding_headers(request, peer)
        ]
        if route.host_behind:
            changes.append(HeaderModifier("set", "Host", route.host_behind))
        return routes.modify_headers(request.headers, [*changes, *route.asking])

    def build_forwarding_headers(
        self, request: HttpRequest, peer: str
    ) -> tuple[tuple[str, str], ...]:
        """Return the forwarding headers that describe the client."""
        scheme, port = ("https", "443") if request.tls else ("http", "80")
        return (
            ("X-Real-IP", peer),
            ("X-Forwarded-For", peer),
            ("X-Forwarded-Proto", scheme),
            ("X-Forwarded-Host", routes.get_host(request)),
            ("X-Forwarded-Port", port),
        )

    def build_error_page(self, status: int) -> HttpResponse:
        """Return nginx's built-in page for a status code."""
        title = f"{status} {REASON_PHRASES.get(status, 'Redirect')}"
        return HttpResponse(status, PAGE.format(title=title), (("Content-Type", "text/html"),))

    def format_log_line(
        self, request: HttpRequest, reply: HttpResponse, peer: str, job: ProxiedRequest | None
    ) -> str:
        """Format the access log line for a request."""
        moment = to_datetime(self.now).strftime("%d/%b/%Y:%H:%M:%S +0000")
        agent = dict(request.headers).get("User-Agent", "-")
        first = f'{peer} - - [{moment}] "{request.method} {request.path} HTTP/1.1" {reply.status}'
        return f'{first} {len(reply.body)} "-" "{agent}"'

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)
