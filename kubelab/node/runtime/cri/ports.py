"""Delivery of network requests to the programs in a node's containers.

A program can respond immediately, not respond at all, or return `Forward` to call another server
first. In that case the client also waits for the other server's response.

A request first waits in the container's queue (`runtime/cpu.py`), and then for a worker if the
program limits their number. The requests that a load hands to a program have negative flow IDs.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from kubelab.network import tls
from kubelab.network.headers import get_header
from kubelab.network.kernel import ANY_PORT
from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.node.runtime import cpu, resource_usage
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.filesystem.refusals import Cause, get_request_key, is_limit
from kubelab.node.runtime.pod_clients import Requester
from kubelab.node.runtime.process import (
    PROGRAM_KEY_PREFIX,
    Deferred,
    Forward,
    NoAnswer,
    Process,
    Program,
    Refuse,
    WorkerPool,
)
from kubelab.node.runtime.sessions import SentRequest
from kubelab.node.runtime.work import SAMPLE_AGENT, FinishedCall, LiveProgram, RequestWork
from kubelab.sim.kernel import SECOND, Component, to_datetime
from kubelab.sim.tree import EMPTY, Obj

if TYPE_CHECKING:
    from kubelab.network.kernel import Kernel

# The key prefix of a request that is waiting for another server's response.
FLOW_PREFIX = "flow-"
# A request that would wait longer than this for the CPU is never answered.
MAX_QUEUE_SECONDS = 120.0
# A single request with the default cost counts as usage, but is answered at once unless the queue
# is longer than this. Linux likewise lets a container burst within each period of 100 ms.
BURST_SECONDS = 0.1
# The most requests that wait for the workers of a port, which is gunicorn's default.
MAX_BACKLOG = 2048
# The runtime lowers this to 0 in a pod that has its own network.
HOST_UNPRIVILEGED_PORT_START = "1024"


class PortsMixin(Component):
    """The part of `Runtime` that passes requests to programs."""

    node: str
    containers: dict[str, Container]

    if TYPE_CHECKING:

        @property
        def kernel(self) -> Kernel: ...

        def call_program(self, process: Process, method: str, *args: Any) -> Any: ...

        def keep_refusal(self, container: Container, command: tuple[str, ...]) -> None: ...

    def listen(self, process: Process, port: int, protocol: str) -> None:
        """Listen on a port for a program. Raises OSError if it is in use or privileged."""
        if _is_privileged_port(process, port):
            if not process.files.try_capability("NET_BIND_SERVICE", f"port {port}"):
                raise PermissionError(f"listen {protocol.lower()} :{port}: bind: permission denied")
        pod = f"{process.namespace}/{process.pod_name}"
        token = (process.container_id, port, protocol)
        if self.is_port_taken(process, port, protocol):
            holders = (
                one.config.name
                for one in self.containers.values()
                if one.pod == pod and one.id != token[0] and one.find_server(port, protocol)
            )
            process.files.record_refusal(
                Cause.PORT_IN_USE, str(port), protocol=protocol, holder=next(holders, "")
            )
        self.kernel.listen(process.ip, protocol, port, self.name, token, pod)

    def is_port_taken(self, process: Process, port: int, protocol: str) -> bool:
        """Check whether a port is in use in a process's network namespace."""
        return (process.ip, protocol, port) in self.kernel.listeners

    def close(self, process: Process, port: int, protocol: str) -> None:
        """Stop listening on a port."""
        self.kernel.close(process.ip, protocol, port)

    def serve(self, token: tuple[str, int, str], payload: Any, peer: tuple[str, int]) -> Any:
        """Return the response of the program on a port: a payload, Forward, NoAnswer or Refuse."""
        container_id, port, protocol = token
        container = self.containers.get(container_id)
        if container is None or (process := container.find_server(port, protocol)) is None:
            return Refuse
        # A probe follows redirects within one event, and is known by its first request.
        detail = self.world.detail if self.world.current else EMPTY
        is_redirected = is_probe(payload) and "probed_path" in detail
        first_port = detail["port"] if is_redirected else port
        self.note(pod=container.pod, container=container.config.name, port=first_port)
        process.peer = peer
        answer: Any = _fail_handshake(process, port, payload)
        if answer is None:
            answer = self.call_program(process, "request", port, protocol, payload)
        if is_probe(payload) and isinstance(answer, HttpResponse | Forward):
            path = detail["probed_path"] if is_redirected else payload.path
            lacks_tls = payload.tls and isinstance(answer, HttpResponse) and not answer.tls
            if lacks_tls and not is_redirected and not is_limit(process.files.get_refusal()):
                process.files.record_refusal(Cause.PLAIN_HTTP, path, port=port)
            self.note(probed_path=path)
            self.keep_refusal(container, get_request_key(first_port, path))
        return answer

    def _find_server(self, token: tuple[str, int, str]) -> Process | None:
        container = self.containers.get(token[0])
        return container.find_server(token[1], token[2]) if container else None

    def accepts(self, token: tuple[str, int, str], client: str) -> bool:
        """Check whether a port is open to a client, and not only on the loopback address."""
        process = self._find_server(token)
        check = getattr(process.program, "accepts", None) if process else None
        return check is None or bool(check(process, token[1], client))

    def is_steady(self, token: tuple[str, int, str]) -> bool:
        """Check whether the program on a port always gives the same response to the same
        request.
        """
        process = self._find_server(token)
        return process is not None and bool(getattr(process.program, "steady", False))

    @property
    def seconds(self) -> float:
        """The current time on the CPU model's clock."""
        return (self.now - self.world.epoch) / SECOND

    def declared_work(self, container: Container, port: int, payload: object) -> RequestWork | None:
        """Return what a container's program does for a request, if the program declares it."""
        process = container.find_server(port)
        describe = process and getattr(resource_usage.own_program(process.program), "work", None)
        return describe(process, port, payload) if describe else None

    def queue_wait(self, token: tuple[str, int, str]) -> float:
        """Return how many seconds a request to a port would wait for the CPU."""
        container = self.containers.get(token[0])
        return container.queue.get_wait_time(self.seconds) if container and container.queue else 0.0

    def get_cpu_share(self, token: tuple[str, int, str]) -> cpu.CpuShare | None:
        """Return the share of the CPU for which the requests to a port wait, if there were any."""
        container = self.containers.get(token[0])
        return container.queue.share if container and container.queue else None

    def received(self, token: tuple[str, int, str], flow_id: int, payload: Any) -> None:
        """Handle a request that the kernel has delivered for a program."""
        if token[1] == ANY_PORT and flow_id in self.kernel.flows:
            token = (token[0], self.kernel.flows[flow_id].packet.destination_port, token[2])
        container = self.containers.get(token[0])
        process, seconds = self._find_server(token), cast("float | None", 0.0)
        if container and process:
            seconds = self._enqueue_request(container, process, token[1], payload)
            if seconds is not None and (pool := process.pools.get(token[1])):
                seconds = max(seconds, pool.loaded_until - self.seconds)
        if container is None or seconds == 0:
            self._deliver_request(token, flow_id, payload)
            return
        self.note(pod=container.pod, container=container.config.name, port=token[1])
        if seconds is None:
            self.note(overloaded=True)
        else:
            self.note(queued_ms=round(seconds * 1000, 3))
            self.after(seconds, "dequeued", token, flow_id, payload)

    def _enqueue_request(
        self, container: Container, process: Process, port: int, payload: object
    ) -> float | None:
        """Queue a request and return the seconds until its response, or None if it gets none."""
        program = resource_usage.own_program(process.program)
        if isinstance(program, LiveProgram):
            return 0.0
        agent = dict(payload.headers).get("User-Agent") if isinstance(payload, HttpRequest) else ""
        now = self.seconds
        if agent and agent.startswith("kube-probe/"):
            wait = container.queue.get_wait_time(now) if container.queue else 0.0
            return wait if wait >= BURST_SECONDS else 0.0
        work = self.declared_work(container, port, payload) or RequestWork()
        if hasattr(program, "handle"):
            # A program that defers its responses does its own waiting.
            work = work._replace(delay=0.0)
        queue = cpu.get_cpu_queue(container, self.containers.values(), now)
        cost, wait = resource_usage.request_cost(container, work), queue.get_wait_time(now)
        if work.behavior is not None:
            cost *= work.behavior.draw(self.chance.random)[0]
        if agent == SAMPLE_AGENT:
            # A load's sample measures the queue without adding to it.
            return wait + queue.get_service_time(cost) + work.delay
        done = queue.admit(now, cost, now + MAX_QUEUE_SECONDS)
        if wait < BURST_SECONDS and not resource_usage.has_request_cost(container, work):
            return work.delay
        return None if done is None else done - now + work.delay

    def dequeued(self, token: tuple[str, int, str], flow_id: int, payload: Any) -> None:
        """Respond to a request that has had its turn on the CPU."""
        if flow_id in self.kernel.flows:
            self._deliver_request(token, flow_id, payload)

    def _deliver_request(self, token: tuple[str, int, str], flow_id: int, payload: Any) -> None:
        packet = self.kernel.flows[flow_id].packet
        peer = (packet.source, packet.source_port)
        process, reply = self._find_server(token), self.serve(token, payload, peer)
        if isinstance(reply, Forward):
            assert process is not None
            self._forward(process, flow_id, reply)
        elif reply is Deferred:
            assert process is not None
            self.assign_worker(token[0], process.key, token[1], flow_id, payload, peer)
        else:
            self.respond(flow_id, reply)

    def _forward(
        self, process: Process, flow_id: int, request: Forward, tried: tuple[int, ...] = ()
    ) -> None:
        """Send a request on. The server is chosen only now, because probes and loads also call
        `serve` just to learn what a program does.
        """
        url = request.url
        if request.upstream:
            index = request.upstream.choose(tried)
            url = request.upstream.servers[index].build_url(url)
            tried = (*tried, index)
        process.forwards = {**process.forwards, flow_id: (request, tried)}
        self.note(forwarded=url)
        key = f"{FLOW_PREFIX}{flow_id}"
        process.ask(key, "curl", url, request.method, request.headers, request.body)

    def _finish_forward(self, process: Process, flow_id: int, error: str, reply: object) -> None:
        """Respond to a forwarded request, unless it has failed and another server can be tried."""
        if flow_id in process.forwards:
            process.forwards = forwards = dict(process.forwards)
            request, tried = forwards.pop(flow_id)
            upstream = request.upstream
            if error and upstream and upstream.can_retry(tried, request.method, error):
                self._forward(process, flow_id, request, tried)
                return
            if request.relay and isinstance(reply, HttpResponse):
                reply = request.relay.finish(process, reply)
        self.respond(flow_id, reply)

    def limit_workers(self, process: Process, port: int, count: int) -> None:
        """Let a port handle at most this many deferred requests at a time."""
        process.pools = {**process.pools, port: WorkerPool(count)}

    def assign_worker(
        self,
        container_id: str,
        key: str,
        port: int,
        flow_id: int,
        payload: object,
        peer: tuple[str, int],
    ) -> None:
        """Pass a deferred request to its program, or queue it until a worker is free."""
        container = self.containers.get(container_id)
        if container is None or (process := container.find_program(key)) is None:
            self.respond(flow_id, Refuse)
            return
        self.note(pod=container.pod, container=container.config.name, port=port)
        pool = process.pools.get(port)
        if pool is not None and flow_id not in pool.active:
            if len(pool.active) >= pool.size:
                if len(pool.waiting) < MAX_BACKLOG or flow_id < 0:
                    pool.waiting.append((flow_id, payload, peer))
                return
            pool.active[flow_id] = None
        process.peer = peer
        self.call_program(process, "handle", flow_id, port, payload)

    def release_worker(self, process: Process, flow_id: int) -> None:
        """Give the worker of a finished request to the next one."""
        for port, pool in process.pools.items():
            if pool.active.pop(flow_id, True) is None and pool.waiting:
                request = pool.waiting.pop(0)
                pool.active[request[0]] = None
                self.after(0, "assign_worker", process.container_id, process.key, port, *request)

    def respond(self, flow_id: int, reply: Any, calls: tuple[FinishedCall, ...] = ()) -> None:
        """Send a program's response to the client. A load also learns which calls it took."""
        if flow_id < 0:
            args = (-flow_id, getattr(reply, "status", 0), calls)
            self.world.push(self.now, self.name, "load", "responded", args, None)
        elif reply is Refuse:
            self.note(refused=True)
            self.kernel.refuse(flow_id)
        elif reply is not NoAnswer:
            self.note(answer=str(getattr(reply, "status", reply))[:80])
            self.kernel.reply(flow_id, reply)

    def deliver_response(self, container_id: str, key: str, result: Any) -> None:
        """Deliver the response to a request that a program made for itself or for a client."""
        container = self.containers.get(container_id)
        if container is None or not container.running:
            return
        self.note(pod=container.pod, container=container.config.name)
        owner, _, key = key.removeprefix(PROGRAM_KEY_PREFIX).partition(":")
        process = container.find_program(owner)
        reply = self.call_program(process, "answered", key, result) if process else Refuse
        if key.startswith(FLOW_PREFIX):
            flow_id = int(key.removeprefix(FLOW_PREFIX))
            error = result.error if isinstance(result, Exchange) else ""
            if process:
                self._finish_forward(process, flow_id, error, reply)
            else:
                self.respond(flow_id, reply)

    def ask(
        self,
        process: Process,
        key: str,
        verb: str,
        name: str,
        *more: Any,
        conf: Obj = EMPTY,
        tool: str = "",
    ) -> None:
        """Send a request from a program or command to the node's network tools.

        The verb is `curl` (a URL), `resolve` (a name and record type) or `connect` (a host, port
        and protocol). `conf` overrides the pod's resolv.conf, and `tool` names a shell command.
        """
        config = process.sandbox.config
        pod = f"{config.namespace}/{config.name}"
        if script := process.find_script(key):
            script.last_request = SentRequest(verb, name, more, conf, tool)
        self.send(
            f"tools/{self.node}",
            verb,
            self.name,
            Requester(process.container_id, key, tool),
            pod,
            process.ip,
            conf or process.lookup(),
            name,
            *more,
        )


def is_probe(payload: object) -> bool:
    """Check for the HTTP request of a kubelet's probe."""
    headers = payload.headers if isinstance(payload, HttpRequest) else ()
    return get_header(headers, "User-Agent").startswith("kube-probe/")


def _fail_handshake(process: Process, port: int, payload: object) -> HttpResponse | None:
    """Return what a client gets if its TLS handshake fails, so that the program sees no request."""
    if not (isinstance(payload, HttpRequest) and payload.tls):
        return None
    # A user's own class decides for itself whether it speaks TLS.
    if not isinstance(process.program, Program):
        return None
    if not process.program.accept_handshake(process, port, payload):
        return HttpResponse(400)
    if chain := process.program.get_certificate(port, payload):
        if failure := tls.shake_hands(payload, chain, to_datetime(process.now)):
            process.runtime.note(handshake=tls.build_record(payload, failure))
        return failure
    # No program's certificate is from a public CA.
    return HttpResponse(0, tls=True) if payload.authorities == "" else None


def _is_privileged_port(process: Process, port: int) -> bool:
    """Check whether listening on a port needs a capability, which by default it does not."""
    config, record = process.sandbox.config, process.record
    # Another image may have attached the capability to its program's file, as CoreDNS has.
    if record.contents != "listed" or not record.sh:
        return False
    default = HOST_UNPRIVILEGED_PORT_START if config.host_network else "0"
    first = dict(config.sysctls).get("net.ipv4.ip_unprivileged_port_start", default)
    return first.isdecimal() and 0 < port < int(first[:6])
