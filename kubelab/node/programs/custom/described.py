"""The program of a described image.

`work` declares the same calls and statuses that `handle` produces, so a failure spreads in the same
way for a single request as it does under load. The program's own calls, at its start and at an
interval, take the same path as those of a route, under negative flow numbers.
"""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple
from urllib.parse import quote, urlsplit

from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.node.programs import logins
from kubelab.node.runtime.arguments import report_unused_arguments
from kubelab.node.runtime.custom_images.description import (
    DATABASE_URL,
    DEFAULT_ROUTE,
    PLACEHOLDER,
    Dependency,
    DescribedCommand,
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
# The flow of the calls at the start. Those that repeat have the numbers below it.
START_FLOW = -1
# The time that another command takes before its calls, as long as a stand-in takes to finish.
COMMAND_SECONDS = 1.0
# The saved state of a program that has yet to finish the calls at its start.
STARTING = "starting"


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
        self.repeated = tuple(one for one in description.calls if one.every)
        self.has_started = False
        # The databases whose servers have not checked a login, as the log has said once.
        self.unchecked: dict[str, None] = {}

    def start(self, process: Process) -> None:
        self.report_arguments(process)
        for name in self.description.required_env:
            if not process.env.get(name):
                process.log(f"error: the environment variable {name} is not set")
                process.exit(1)
                return
        for line in self.description.logs:
            process.log(self._render_template(process, line))
        if self.description.leak_per_second:
            process.runtime.start_leak(process, self.description.leak_per_second)
        # In an opened cluster, the servers that it has called may be gone by now.
        self.has_started = process.is_resumed and not self.is_finite(process)
        if self.description.startup or not self.ports:
            process.after(self.description.startup, "started", goal="start")
        else:
            self.timer(process, "started")

    def report_arguments(self, process: Process) -> None:
        report_unused_arguments(process)

    def is_finite(self, process: Process) -> bool:
        """Check whether the program exits once it has made the calls at its start."""
        return not self.ports and not self.repeated and process.config.finite

    def save_state(self) -> str:
        return STARTING if self.description.calls and not self.has_started else ""

    def restore_state(self, process: Process, state: str) -> None:
        if state == STARTING and self.has_started:
            self.has_started = False
            for protocol, port in list(process.ports):
                process.close(port, protocol)
            for index in range(len(self.repeated)):
                process.stop_timer(f"repeat {index}")
            if "started" not in process.timers:
                self.timer(process, "started")

    def timer(self, process: Process, name: str) -> None:
        if name.startswith("repeat "):
            index = int(name.removeprefix("repeat "))
            self._make_own_calls(process, START_FLOW - 1 - index, (self.repeated[index].call,))
        elif name != "started":
            self._next_call(process, int(name))
        else:
            calls = () if self.has_started else tuple(one.call for one in self.description.calls)
            self._make_own_calls(process, START_FLOW, calls)

    def _make_own_calls(self, process: Process, flow: int, calls: tuple[Dependency, ...]) -> None:
        self.pending[flow] = PendingRequest(Route("", calls=calls), HttpRequest(), "")
        self._next_call(process, flow)

    def _repeat_later(self, process: Process, index: int) -> None:
        process.after(self.repeated[index].every, f"repeat {index}", background=True)

    def _finish_start(self, process: Process) -> None:
        self.has_started = True
        if self.is_finite(process):
            process.exit(0)
        for index in range(len(self.repeated)):
            self._repeat_later(process, index)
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
                self._render_url(process, call.url, pending),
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
            del self.pending[flow]
            if flow == START_FLOW:
                self._finish_start(process)
            elif flow < START_FLOW:
                self._repeat_later(process, START_FLOW - 1 - flow)
            else:
                process.respond(flow, self._build_response(process, pending))
            return
        call = calls[len(pending.results)]
        url = self._render_url(process, call.url, pending)
        budget = _get_call_budget(pending.request) // sum(1 + each.retries for each in calls) - 1
        if budget < 0:
            self._finish_call(process, flow, "", "kubelab stopped a cycle of calls")
            return
        try:
            database = logins.parse_database_url(url)
        except ValueError:
            error = "invalid URL; check its port, and percent-encode its password"
            self._finish_call(process, flow, "", error)
            return
        if database is not None:
            host, port, request = *database[:2], database.request or self.get_greeting(process)
            process.ask(str(flow), "connect", host, port, "TCP", request, call.timeout)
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
        if isinstance(result.payload, logins.LoginResult):
            error = result.payload.error
            pending = self.pending[int(key)]
            if pending.route.calls[len(pending.results)].required:
                logins.record_refused_login(process, result.payload)
        elif not error:
            self._report_unchecked(process, self.pending[int(key)])
        if result.status >= 500:
            error = f"HTTP {result.status}: {result.body.strip()[:200]}"
        self._finish_call(process, int(key), result.body if result.status else "connected", error)

    def _report_unchecked(self, process: Process, pending: PendingRequest) -> None:
        """Say once if a login has reached a server that is no simulated database, or a broker."""
        url = self._render_url(process, pending.route.calls[len(pending.results)].url, pending)
        if logins.OTHER_URL.match(url) and (shown := logins.hide_login(url)) not in self.unchecked:
            self.unchecked[shown] = None
            note = "uses a protocol that is not simulated, so only the connection was checked"
            if DATABASE_URL.match(url):
                note = "is no simulated database, so the login was not checked"
            process.log(f"kubelab: {shown} {note}")

    def _finish_call(self, process: Process, flow: int, body: str, error: str) -> None:
        pending = self.pending[flow]
        call = pending.route.calls[len(pending.results)]
        if error:
            url = logins.hide_login(self._render_url(process, call.url, pending))
            problem = f"{url} failed: {error}"
            if pending.retries < call.retries:
                process.log(f"warning: {problem}; retrying")
                self.pending[flow] = pending._replace(retries=pending.retries + 1)
                process.after(call.backoff * 2**pending.retries, str(flow), goal="retry its call")
                return
            process.log(f"{'error' if call.required else 'warning'}: {problem}")
            if call.required:
                del self.pending[flow]
                if flow <= START_FLOW:
                    _record_fatal_call(process, self._render_url(process, call.url, pending))
                    process.exit(1)
                else:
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

    def _render_url(self, process: Process, template: str, pending: PendingRequest) -> str:
        """Replace the placeholders in a URL, and percent-encode those in a database's login."""
        login, at, rest = template.rpartition("@")
        if not (at and DATABASE_URL.match(login)):
            return self._render_template(process, template, pending)
        login = PLACEHOLDER.sub(
            lambda match: quote(
                self._render_template(process, match[0], pending), "", errors="replace"
            ),
            login,
        )
        return f"{login}@{self._render_template(process, rest, pending)}"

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


class CommandProgram(DescribedServer):
    """Another command of a described image. It ends after its calls, unless one of them repeats."""

    def __init__(self, description: ImageDescription, command: DescribedCommand, tag: str) -> None:
        description = description._replace(
            routes=(), logs=(), startup=COMMAND_SECONDS, leak_per_second=0, calls=command.calls
        )
        super().__init__(description, (), tag)

    def report_arguments(self, process: Process) -> None:
        """Report nothing, because the arguments have selected this command."""

    def is_finite(self, process: Process) -> bool:
        return not self.repeated


def _record_fatal_call(process: Process, url: str) -> None:
    """Record the host and the port of the call because of which a program exits."""
    with suppress(ValueError):
        parts = logins.parse_database_url(url) or urlsplit(url if "://" in url else f"//{url}")
        host = parts.host if isinstance(parts, logins.DatabaseUrl) else parts.hostname
        port = parts.port or (443 if url.startswith("https:") else 80)
        place = {"pod": f"{process.namespace}/{process.pod_name}", "container": process.config.name}
        if host:
            process.runtime.note(fatal_call={**place, "host": host, "port": port})


def _get_call_budget(request: HttpRequest) -> int:
    """Return the number of calls that a request may still cause."""
    text = dict(request.headers).get(BUDGET_HEADER, "")
    return int(text) if text.isdecimal() and len(text) <= 3 else MAX_TOTAL_CALLS
