"""The program of a described image.

`work` declares the same calls and statuses that `handle` produces, so a failure spreads in the same
way for a single request as it does under load.
"""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple
from urllib.parse import urlsplit

from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.node.runtime.arguments import report_unused_arguments
from kubelab.node.runtime.custom_images.description import (
    DEFAULT_ROUTE,
    PLACEHOLDER,
    ImageDescription,
    Route,
)
from kubelab.node.runtime.custom_images.image import Pairs
from kubelab.node.runtime.process import Deferred, Process, Server
from kubelab.node.runtime.work import OutboundCall, RequestWork

# The number of characters that a placeholder can expand to.
MAX_VALUE_LENGTH = 100_000
# One request can cause this many calls in total, so that services that call each other in a cycle
# do not run forever. Each call passes its share on in a header.
MAX_TOTAL_CALLS = 1000
BUDGET_HEADER = "Max-Forwards"
NOT_FOUND = Route("/*", status=404, body="not found\n")


class PendingRequest(NamedTuple):
    """A request that is waiting for a call. `results` holds the body of each finished call."""

    route: Route
    request: HttpRequest
    client: str
    results: Pairs = ()
    retries: int = 0


class DescribedServer(Server):
    """A server that follows a description."""

    def __init__(self, description: ImageDescription, ports: tuple[int, ...], tag: str) -> None:
        self.description, self.ports, self.tag = description, ports, tag
        self.idle_cpu, self.memory = description.cpu, description.memory
        self.steady = not any(route.calls or route.behavior for route in description.routes)
        self.pending: dict[int, PendingRequest] = {}

    def start(self, process: Process) -> None:
        report_unused_arguments(process)
        for name in self.description.required_env:
            if not process.env.get(name):
                process.log(f"error: the environment variable {name} is not set")
                process.exit(1)
                return
        for line in self.description.logs:
            process.log(self._render_template(process, line))
        if self.description.leak_per_second:
            process.runtime.start_leak(process, self.description.leak_per_second)
        if self.description.startup or not self.ports:
            process.after(self.description.startup, "started", goal="start")
        else:
            self.timer(process, "started")

    def timer(self, process: Process, name: str) -> None:
        if name != "started":
            self._next_call(process, int(name))
            return
        if not self.ports and process.config.finite:
            process.exit(0)
        for port in self.ports:
            process.listen(port)
            if self.description.workers:
                process.runtime.limit_workers(process, port, self.description.workers)
                process.max_cores = self.description.workers * len(self.ports)
            process.log(f"listening on port {port}")

    def match_route(self, port: int, request: HttpRequest) -> Route:
        """Return the first route that matches a request."""
        path = request.path.partition("?")[0]
        for route in self.description.routes or (DEFAULT_ROUTE,):
            is_prefix = route.path.endswith("*") and path.startswith(route.path[:-1])
            if is_prefix or path == route.path:
                if route.port in (0, port) and route.method in ("", request.method):
                    return route
        return NOT_FOUND

    def work(self, process: Process, port: int, payload: object) -> RequestWork:
        """Declare the cost of a request and the calls that it makes."""
        cpu = self.description.cpu_per_request
        if not isinstance(payload, HttpRequest):
            return RequestWork(cpu)
        route = self.match_route(port, payload)
        pending = PendingRequest(route, payload, "")
        calls = tuple(
            OutboundCall(
                self._render_template(process, call.url, pending),
                call.timeout,
                call.required,
                call.error_status,
                retries=call.retries,
                backoff=call.backoff,
            )
            for call in route.calls
        )
        return RequestWork(
            cpu if route.cpu is None else route.cpu,
            route.delay,
            calls,
            route.status,
            route.behavior,
        )

    def request(self, process: Process, port: int, protocol: str, payload: object) -> object:
        if not isinstance(payload, HttpRequest):
            return "ok"
        route = self.match_route(port, payload)
        if route.calls or route.delay or route.behavior or self.description.workers:
            return Deferred
        return self._build_response(process, PendingRequest(route, payload, process.peer[0]))

    def handle(self, process: Process, flow: int, port: int, payload: HttpRequest) -> None:
        route = self.match_route(port, payload)
        if route.behavior is not None:
            process.runtime.add_memory(process, route.behavior.leak)
            _, delay, status = route.behavior.draw(process.runtime.chance.random)
            route = route._replace(delay=route.delay + delay)
            if status:
                route = Route(route.path, status=status, body="error\n", delay=route.delay)
        self.pending[flow] = PendingRequest(route, payload, process.peer[0])
        if route.delay:
            process.after(route.delay, str(flow), goal="respond")
        else:
            self._next_call(process, flow)

    def _next_call(self, process: Process, flow: int) -> None:
        """Make a request's next call, or respond if it has made all of them."""
        pending = self.pending[flow]
        calls = pending.route.calls
        if len(pending.results) == len(calls):
            process.respond(flow, self._build_response(process, self.pending.pop(flow)))
            return
        call = calls[len(pending.results)]
        url = self._render_template(process, call.url, pending)
        budget = _get_call_budget(pending.request) // sum(1 + each.retries for each in calls) - 1
        if budget < 0:
            self._finish_call(process, flow, "", "kubelab stopped a cycle of calls")
            return
        if not url.startswith("tcp://"):
            headers = ((BUDGET_HEADER, str(budget)),)
            process.ask(str(flow), "curl", url, "GET", headers, "", call.timeout)
            return
        with suppress(ValueError):
            parts = urlsplit(url)
            if parts.hostname and parts.port:
                address = (parts.hostname, parts.port)
                process.ask(
                    str(flow), "connect", *address, "TCP", self.get_greeting(process), call.timeout
                )
                return
        self._finish_call(process, flow, "", "expected tcp://HOST:PORT")

    def get_greeting(self, process: Process) -> object:
        """Return what the server sends when it calls a dependency over plain TCP."""
        return "PING"

    def answered(self, process: Process, key: str, result: Exchange | None) -> None:
        if result is None:
            self._finish_call(process, int(key), "", "Network is unreachable")
            return
        error = result.error.partition(") ")[2] or result.error
        if result.status >= 500:
            error = f"HTTP {result.status}: {result.body.strip()[:200]}"
        self._finish_call(process, int(key), result.body if result.status else "connected", error)

    def _finish_call(self, process: Process, flow: int, body: str, error: str) -> None:
        pending = self.pending[flow]
        call = pending.route.calls[len(pending.results)]
        if error:
            problem = f"{self._render_template(process, call.url, pending)} failed: {error}"
            if pending.retries < call.retries:
                process.log(f"warning: {problem}; retrying")
                self.pending[flow] = pending._replace(retries=pending.retries + 1)
                process.after(call.backoff * 2**pending.retries, str(flow), goal="retry its call")
                return
            process.log(f"{'error' if call.required else 'warning'}: {problem}")
            if call.required:
                del self.pending[flow]
                process.respond(flow, HttpResponse(call.error_status, f"{problem}\n"))
                return
        result = (f"calls.{call.name}", "unavailable" if error else body.rstrip("\n"))
        self.pending[flow] = pending._replace(results=(*pending.results, result), retries=0)
        self._next_call(process, flow)

    def _build_response(self, process: Process, pending: PendingRequest) -> HttpResponse:
        route = pending.route
        agent = dict(pending.request.headers).get("User-Agent", "")
        if route.log and not agent.startswith("kube-probe/"):
            process.log(self._render_template(process, route.log, pending))
        headers = tuple(
            (name, self._render_template(process, text, pending)) for name, text in route.headers
        )
        return HttpResponse(
            route.status, self._render_template(process, route.body, pending), headers
        )

    def _render_template(
        self, process: Process, template: str, pending: PendingRequest | None = None
    ) -> str:
        """Replace the placeholders in a text. Their values are not searched for placeholders."""
        if "{{" not in template:
            return template
        values = self.get_values(process, pending)
        return PLACEHOLDER.sub(
            lambda match: self.get_value(process, match[1].strip(), values, template), template
        )

    def get_values(self, process: Process, pending: PendingRequest | None) -> dict[str, str]:
        """Return the values of the placeholders that describe the pod and the request."""
        values = {
            "pod.name": process.pod_name,
            "pod.namespace": process.namespace,
            "pod.ip": process.ip,
            "image.tag": self.tag,
        }
        if pending is not None:
            values["request.method"] = pending.request.method
            values["request.path"] = pending.request.path
            values["request.client"] = pending.client
            values.update(pending.results)
        return values

    def get_value(self, process: Process, name: str, values: dict[str, str], template: str) -> str:
        """Return the text that replaces one placeholder of a template."""
        if name.startswith("env."):
            value = process.environment().get(name.removeprefix("env."), "")
        elif name.startswith("file "):
            value = process.files.text(name.removeprefix("file ").strip()) or ""
        else:
            value = values[name]
        return value[:MAX_VALUE_LENGTH]


def _get_call_budget(request: HttpRequest) -> int:
    """Return the number of calls that a request may still cause."""
    text = dict(request.headers).get(BUDGET_HEADER, "")
    return int(text) if text.isdecimal() and len(text) <= 3 else MAX_TOTAL_CALLS
