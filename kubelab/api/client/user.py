"""The user's client, which connects Python calls to the simulation.

A call on `Cluster` becomes an event of the actor `you`, and the simulation advances until the
response arrives. Time therefore moves only by the latency of each hop, and the call is the root
cause of everything that follows from it.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import parse_qsl, unquote, unquote_plus

from kubelab.api.client.client import Client
from kubelab.api.client.operator import Operator
from kubelab.api.objects import EMPTY, Obj, freeze, get
from kubelab.api.rest import ADMIN, APPLY_PATCH, Request, Response
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import Component, World
from kubelab.sim.records.reasons import Subject

# Default headers for `Cluster.request`.
# kubectl names its subcommand in this header.
COMMAND_HEADER, DRAIN_COMMAND, RUN_COMMAND = "Kubectl-Command", "kubectl drain", "kubectl run"
APPLY_COMMAND, CLIENT_SIDE_APPLY = "kubectl apply", "kubectl-client-side-apply"
DEFAULT_HEADERS = {"User-Agent": "kubelab", "Accept": "application/json"}


class UserClient(Client):
    """The user's client, named `you`. It stores responses until the caller collects them."""

    def __init__(self, *, servers: tuple[str, ...]) -> None:
        super().__init__("you", servers=servers, agent="kubelab", user=ADMIN)
        self.answers: dict[int, Any] = {}
        self.streams: dict[int, list[tuple[str, Obj]]] = {}
        # The streams that the server has accepted.
        self.opened: dict[int, None] = {}
        # The images that the user has described or built, which every node can pull.
        self.images: dict[str, object] = {}
        # The user's image classes and private registries, for the nodes that are added later.
        self.programs: dict[str, type] = {}
        self.private: dict[str, str] = {}
        # The record of the user's latest action.
        self.action: Obj | None = None

    def ask(self, token: int, request: Request, watch: bool) -> None:
        """Send a request on behalf of the user."""
        self.note(method=request.method, path=request.path)
        _note_target(self, request)
        _note_invocation(self, request)
        _note_applier(self, request)
        if request.method != "GET" and not asks_to_store(request):
            self.note(stores_nothing=True)
        if refusal := request.headers.get(REFUSAL_HEADER):
            self.note(earlier_refusal=unquote_plus(refusal))
        if watch:
            self.streams[token] = []
        self.user, self.groups, self.uid = request.user, request.groups, request.uid
        self.request(
            request.method,
            request.path,
            query=request.query,
            body=request.body,
            headers=_with_default_headers(request.headers),
            reply="answered",
            context=(
                token,
                str(request.headers.get("User-Agent")).startswith("kubectl"),
                request.headers.get(IGNORED_HEADER, ""),
            ),
            watch="streams" if watch else "",
            decision=self.action
            if self.action and self.action["event"] == self.world.cause
            else None,
        )

    def answered(
        self, response: Response, token: int, shows_warnings: bool = False, ignored: str = ""
    ) -> None:
        """Store the response to a user's request, with any new notices about edited settings."""
        if str(response.status) in ignored.split(","):
            self.note(is_ignored=True)
        if shows_warnings and self.world.differences.unread and response.body is not None:
            lines = response.headers.get("Warning", "").splitlines()
            lines += (f"299 - {json.dumps(one)}" for one in self.world.differences.take_notices())
            response = response._replace(headers=Obj(response.headers, Warning="\n".join(lines)))
        self.answers[token] = response
        if response.ok and response.body is None:
            self.opened[token] = None
        if not response.ok or response.body is not None:
            # The response is complete, so no stream follows.
            self.streams.pop(token, None)

    def watched(self, call_id: int, type_: str, obj: Obj) -> None:
        call = self.calls.get(call_id)
        if call is not None:
            if type_ == "DATA":
                self.note(channel=obj["channel"], **_summarize_chunk(obj))
            else:
                self.note(type=type_, kind=obj.get("kind", ""))
                if type_ == "ERROR":
                    self.note(message=obj.get("message", ""))
                elif revision := obj.get("metadata", EMPTY).get("resourceVersion"):
                    self.note(revision=revision)
            self.streams[call.context[0]].append((type_, obj))

    def closed(self, call_id: int) -> None:
        call = self.calls.get(call_id)
        if call is not None and call.watch and call.context[0] in self.opened:
            del self.calls[call_id]
            self.note(ended=call.request.path, canceled_call=call_id)
            self.streams[call.context[0]].append(("CLOSED", EMPTY))
        elif call is not None:
            self._fail_over(call_id, "closed")

    def close(self, token: int) -> None:
        """Close one of the user's watches or streams."""
        for call_id, call in list(self.calls.items()):
            if call.watch and call.context[0] == token:
                del self.calls[call_id]
                self.send(self.servers[self.server], "cancel_request", self.name, call_id)
        self.opened.pop(token, None)
        self.streams.pop(token, None)

    def write(self, token: int, data: Any, end: bool, channel: int = 0) -> None:
        """Write to a stream. `end` signals the end of the input."""
        self.note(bytes=len(data), channel=channel, end=end)
        self._send_to_stream(token, "stream_input", data, end, channel)

    def connect(self, token: int, port: int, number: int) -> None:
        """Open another connection to a forwarded port, with a number chosen by the user."""
        self.note(port=port, number=number)
        self._send_to_stream(token, "stream_connect", port, number)

    def _send_to_stream(self, token: int, verb: str, *args: Any) -> None:
        """Send a message to the API server that serves the stream."""
        for call_id, call in self.calls.items():
            if call.watch and call.context[0] == token:
                self.send(self.servers[self.server], verb, self.name, call_id, *args)

    def act(self, text: str, detail: Obj) -> None:
        """Record the start of a user action, which becomes the cause of all its requests."""
        self.decide(Subject("", ""), "user-action", act=text)
        self.action = self.world.decision
        self.note(**detail)

    def reseed(self, seed: int | str) -> None:
        """Change the random choices from now on, for one run of a sweep."""
        self.note(seed=repr(seed))
        self.world.reseed(seed)

    def add_program(self, name: str, program: type) -> None:
        """Record the class that implements an image."""
        self.note(image=name)
        self.programs[name] = program

    def close_registry(self, host: str, credentials: str) -> None:
        """Record the `user:password` that a private registry requires."""
        self.note(registry=host)
        self.private[host] = credentials

    def push_image(self, name: str, image: object) -> None:
        """Make an image available to all nodes."""
        self.note(image=name)
        self.images[name] = image

    def operate(self, name: str, program: type, lease: str) -> None:
        """Start a user-defined controller, replacing any existing one with the same name."""
        self.note(operator=name, program=program.__name__)
        existing = self.world.components.get(name)
        if not isinstance(existing, Operator):
            self.world.add(Operator(name, program, servers=self.servers, lease=lease))
            return
        existing.hang_up()
        self.world.stop_component(name)
        existing.set_program(program, lease)
        self.world.begin(name)

    def replace(
        self,
        install: Callable[..., None],
        name: str,
        title: str,
        installer: object,
        program: type | None,
    ) -> None:
        """Put the user's class in the place of a built-in component, or restore that component."""
        self.note(component=title, program=program.__name__ if program else "")
        install(self.world, name, installer, program)

    def join(self, add: Callable[..., object], *machine: Any) -> None:
        """Add a node, using the same function that sets up the initial nodes."""
        self.note(node=machine[0]["metadata"]["name"])
        add(self.world, *machine)

    def offer(self, make: Callable[..., Component], group: Any) -> None:
        """Register a cloud node group, and start the autoscaler if it is not running yet."""
        self.note(group=group.name)
        component = make(self.servers)
        if component.name not in self.world.components:
            self.world.add(component)
        self.send(component.name, "offer", group)

    def serve_metrics(self, make: Callable[..., Component]) -> None:
        """Start a custom metrics adapter outside the cluster, unless one is already running."""
        adapter = make(servers=self.servers)
        self.note(adapter=adapter.name)
        if adapter.name not in self.world.components:
            self.world.add(adapter)

    def attach(self, make: Callable[[str, tuple[str, ...]], Component], name: str) -> None:
        """Add the component for a real program that sends its first request."""
        self.world.add(make(name, self.servers))

    def add_load_generator(self, install: Callable[[World], str]) -> None:
        """Add the component that runs loads."""
        install(self.world)

    def finished(self, token: int, result: Any) -> None:
        """Store the result of a process that the user ran in a pod."""
        self.answers[token] = result

    def cri_answered(self, token: int, answer: Any) -> None:
        """Store the result of a command that the user ran on a node."""
        self.answers[token] = answer

    def etcd_answered(self, token: int, response: Obj) -> None:
        """Store etcd's response to etcdctl in the terminal."""
        self.answers[token] = response

    def login_updated(self, token: int, update: object) -> None:
        """Store the progress of the user's login to a node."""
        self.answers.setdefault(token, []).append(update)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        super().undelivered(target, verb, args, reason)
        if verb not in ("request", "cancel_request"):
            self.note(unanswered=target)


def _with_default_headers(headers: Obj) -> Obj:
    """Add the default User-Agent and Accept headers, unless the caller set them."""
    names = {name.lower() for name in headers}
    missing = {name: value for name, value in DEFAULT_HEADERS.items() if name.lower() not in names}
    return Obj({**missing, **headers})


def list_stream_events(world: World, client: str, token: int) -> list[tuple[str, Obj]]:
    """Return what a watch or stream has received. A rewind may have removed it or its client."""
    component = world.components.get(client)
    return component.streams.get(token, []) if isinstance(component, UserClient) else []


class Stream:
    """An open connection to a process in a pod, a forwarded port, or a followed log.

    `pieces` contains the `(channel, data)` pairs received so far. For a command, channel 1 is
    stdout, 2 is stderr and 3 is the final Status. For port forwarding, connection `i` uses channel
    `2i` for data and `2i + 1` for errors, and None marks the end of a channel. `over` is true once
    the stream has ended.
    """

    def __init__(self, cluster: Any, token: int, client: str = "you") -> None:
        self._cluster = cluster
        self._client = client
        self._token = token
        self._connections = 0

    @property
    def token(self) -> int:
        """The key of the stream in `UserClient.streams`."""
        return self._token

    def _list_events(self) -> list[tuple[str, Obj]]:
        return list_stream_events(self._cluster.world, self._client, self._token)

    def get_chunks_since(self, count: int) -> list[tuple[int, Any]]:
        """Return the chunks received after the first `count`."""
        events = self._list_events()[count:]
        return [(obj["channel"], obj["data"]) for type_, obj in events if type_ == "DATA"]

    @property
    def pieces(self) -> list[tuple[int, Any]]:
        """All the `(channel, data)` pairs received so far."""
        return self.get_chunks_since(0)

    @property
    def over(self) -> bool:
        """Whether the server has closed the stream."""
        events = self._list_events()
        return bool(events) and events[-1][0] == "CLOSED"

    def write(self, data: Any = "", *, end: bool = False, channel: int = 0) -> None:
        """Send input to the stream. Pass `end=True` to close the input."""
        self._cluster.act(self._client, "write", self._token, data, end, channel)

    def connect(self, port: int, number: int | None = None) -> int:
        """Open a connection to a forwarded port, and return the connection's number."""
        number = self._connections if number is None else number
        self._connections = max(self._connections, number + 1)
        self._cluster.act(self._client, "connect", self._token, port, number)
        return number

    def text(self, channel: int = 1) -> str:
        """Return everything received on a channel as a single string."""
        return "".join(_decode_chunk(data) for number, data in self.pieces if number == channel)

    def wait(self, timeout: float = 60) -> bool:
        """Advance the simulation until the stream ends. Return False if `timeout` expires first."""
        return bool(self._cluster.run_until(lambda _: self.over, timeout))

    def cancel(self) -> None:
        """Close the stream from the client side."""
        self._cluster.act(self._client, "close", self._token)


def _decode_chunk(data: Any) -> str:
    if isinstance(data, bytes):
        return data.decode("utf-8", "surrogateescape")
    return "" if data is None else str(data)


def is_streaming_request(request: Request) -> bool:
    """Check whether a request returns a `Stream`."""
    for name, value in request.headers.items():
        if name.lower() == "connection" and "upgrade" in value.lower():
            return True
    follow = request.query.get("follow")
    return request.path.endswith("/log") and follow not in (None, "", "0", "false")


def _summarize_chunk(piece: Obj) -> dict[str, Any]:
    """Summarize a chunk of a stream for the trace."""
    data = piece["data"]
    if isinstance(data, dict):
        return {"status": str(data.get("message") or data.get("status", ""))[:120]}
    return {} if data is None else {"bytes": len(data)}


# On a write of `kubectl apply`, the error for an earlier manifest of the same command.
REFUSAL_HEADER = "Kubelab-Earlier-Refusal"
# The status codes that kubectl will not report as a failure of its command.
IGNORED_HEADER = "Kubelab-Ignored-Codes"
HELM = "Helm"
# Descriptions of requests to the streaming and proxy subresources.
SUBRESOURCE_DESCRIPTIONS = {
    "exec": "an exec session that runs `{command}` in {where}",
    "attach": "an attach session with {where}",
    "portforward": "port forwarding to {where}",
    "log": "the logs of {where}",
    "proxy": "a response from {where} through the API server's proxy",
}


def asks_to_store(request: Request) -> bool:
    """Check that a request with a body is neither a dry run, a review, a token nor a stream."""
    body = request.body if isinstance(request.body, dict) else EMPTY
    # A deletion and an eviction ask for a dry run in their DeleteOptions.
    options = body if request.method == "DELETE" else body.get("deleteOptions")
    if request.query.get("dryRun") or (isinstance(options, dict) and options.get("dryRun")):
        return False
    match request.path.strip("/").split("/"):
        case ["apis", "authorization.k8s.io" | "authentication.k8s.io", *_]:
            return False
        case ["api", _, "namespaces", _, _, _, subresource, *_]:
            return subresource not in (*SUBRESOURCE_DESCRIPTIONS, "token")
    return True


def _note_invocation(you: UserClient, request: Request) -> None:
    """Record which run of a real tool sends a request, so that the views tell it as one story."""
    is_helm = str(request.headers.get("User-Agent")).startswith(f"{HELM}/")
    invocation = HELM if is_helm else request.headers.get("Kubectl-Session")
    if invocation:
        you.note(invocation=invocation)
    if request.headers.get(COMMAND_HEADER) == DRAIN_COMMAND and request.method != "GET":
        # Without an eviction, its writes would be those of `kubectl cordon`.
        you.note(is_drain=True)
    if request.headers.get(COMMAND_HEADER) == RUN_COMMAND and request.method == "DELETE":
        # With `--rm`, the deletion ends the story of the pod, however long that has run.
        you.note(is_cleanup=True)


def _note_applier(you: UserClient, request: Request) -> None:
    """Record the field manager of an apply. If it finds no difference, it only reads."""
    if request.headers.get("Content-Type") == APPLY_PATCH:
        you.note(applier=str(request.query.get("fieldManager", "")))
    elif request.headers.get(COMMAND_HEADER) == APPLY_COMMAND:
        you.note(applier=CLIENT_SIDE_APPLY)


def _note_target(you: UserClient, request: Request) -> None:
    body = request.body
    parts = request.path.strip("/").split("/")
    for subresource, template in SUBRESOURCE_DESCRIPTIONS.items():
        if subresource in parts[3:] and parts[parts.index(subresource, 3) - 2] in (
            "pods",
            "services",
            "nodes",
        ):
            index = parts.index(subresource, 3)
            argv = request.query.get("command") or ""
            command = argv if isinstance(argv, str) else shlex.join(map(str, argv))
            command = command if len(command) <= 60 else f"{command[:59]}…"
            where = f"{parts[index - 2][:-1]} {parts[index - 1]}"
            you.note(what=template.format(command=command, where=where))
            if subresource == "exec":
                you.note(runs=command, where=where)
            return
    if isinstance(body, dict) and body.get("kind") and isinstance(body.get("metadata"), dict):
        you.note(what=f"{body['kind']} {body['metadata'].get('name', '')}".strip())
        you.note(object_name=str(body["metadata"].get("name", "")))
        replicas = get(body, "spec", "replicas")
        if isinstance(replicas, int):
            you.note(replicas=replicas)


def make_request(
    method: str, path: str, body: Any = None, headers: Any = None, user: str = ADMIN
) -> Request:
    """Build a request from a caller's arguments. `path` may include a query string."""
    arguments.validate_text(method, "method", "GET")
    arguments.validate_text(path, "path", "/api/v1/pods")
    if not isinstance(headers, (Mapping, type(None))):
        raise arguments.WrongType(f"headers must be a dict of names and values, got {headers!r}")
    path, _, query = path.partition("?")
    fields: dict[str, Any] = {}
    for key, value in parse_qsl(query, keep_blank_values=True):
        if key in fields:
            existing = fields[key]
            fields[key] = [*(existing if isinstance(existing, list) else [existing]), value]
        else:
            fields[key] = value
    if isinstance(body, str):
        body = body.encode()
    elif not isinstance(body, (bytes, bytearray)):
        body = freeze(body)
    header_values = {str(key): str(value) for key, value in dict(headers or {}).items()}
    return Request(method.upper(), unquote(path), freeze(fields), Obj(header_values), body, user)
