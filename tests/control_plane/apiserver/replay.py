"""Replay recorded requests against kubelab's API server and compare the responses.

The recordings in `tests/support/golden_data` come from a real Kubernetes API server. Values that
vary between runs (UIDs, times, versions, generated names and addresses) are masked in both
responses, unless the request itself supplied them. The entries in a file must run in order, because
later ones use objects that earlier ones created.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from functools import lru_cache
from pathlib import Path
from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.client.user import UserClient, make_request
from kubelab.control_plane.apiserver import routes
from kubelab.control_plane.apiserver.server import APIServer
from kubelab.control_plane.controllers.manager import CONTROLLERS, ControllerManager
from kubelab.control_plane.etcd.server.member import Member
from kubelab.sim.kernel import World
from kubelab.sim.running.history import History
from kubelab.sim.tree import thaw

DATA = Path(__file__).parents[2] / "support" / "golden_data"
PATTERNS = (
    (r"\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b", "<uid>"),
    (r"\b20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)", "<time>"),
    (r"\beyJ[\w-]+\.[\w-]+\.[\w-]+", "<jwt>"),
    # The number of certificates in a CA bundle does not matter.
    (r"(-----BEGIN [A-Z ]+-----[\s\S]*?-----END [A-Z ]+-----\n?|<pem>)+", "<pem>"),
    (r"too old resource version: \d+ \(\d+\)", "too old resource version: <rv> (<rv>)"),
    (r"(Too large resource version: \d+, current:) \d+", r"\1 <rv>"),
    (r"(ResourceVersion in record) \(\d+\)", r"\1 (<rv>)"),
    (r'resourceVersion\\":\\"\d+', "resourceVersion <rv>"),
    (r'resourceVersion: "\d+"', "resourceVersion: <rv>"),
    (r"continue: \S+", "continue: <continue>"),
    (r"\bX_[bcdfghjklmnpqrstvwxz2456789]{5}", "X_<rand>"),
    (r"kube-api-access-[bcdfghjklmnpqrstvwxz2456789]{5}", "kube-api-access-<rand>"),
)

AGE = re.compile(r"\d+[smhdy](\d+[smhd])?")


def cell(value: Any) -> Any:
    """Mask the parts of a Table cell that vary between runs."""
    if not isinstance(value, str):
        return value
    if AGE.fullmatch(value):
        return "<age>"
    value = re.sub(r"10\.(9[6-9]|10\d|11[01])\.\d+\.\d+", "<clusterIP>", value)
    value = re.sub(r"(\d+):3\d{4}/", r"\1:<nodePort>/", value)
    return re.sub(r"\(\d+\w+ ago\)", "(<age> ago)", value)


class Server:
    """A control plane without nodes, and a client that sends requests to it."""

    def __init__(
        self, seed: int = 0, controllers: Sequence[type[Controller]] = CONTROLLERS
    ) -> None:
        world = World(seed)
        self.history = History(world)
        world.add(Member("etcd-1"))
        # Use the same configuration as the recorded server.
        world.add(
            APIServer(
                "apiserver-1",
                address="192.168.0.2",
                allow_privileged=False,
                issuer="https://kubernetes.default.svc",
                service_cidrs=("10.96.0.0/16",),
            )
        )
        world.add(ControllerManager(controllers=controllers))
        world.add(UserClient(servers=("apiserver-1",)))
        self.token = 0
        self.history.settle(60)

    def send(self, request: dict[str, Any]) -> Any:
        """Send a recorded request and return the response."""
        headers = {"User-Agent": "golden/1", "Accept": "application/json"}
        for key, value in (request.get("headers") or {}).items():
            if value is None:
                headers.pop(key, None)
            else:
                headers[key] = value
        self.token += 1
        body = request.get("body")
        made = make_request(request["method"], request["path"], body, headers)
        if "Authorization" in (request.get("headers") or {}):
            made = made._replace(user="")
        else:
            made = made._replace(user="admin", groups=("system:masters",), uid="admin")
        watch = routes.is_watch(made)
        self.history.inject("you", "ask", self.token, made, watch)
        you = self.history.world.components["you"]
        assert isinstance(you, UserClient)
        with self.history.batch_run():
            while self.token not in you.answers:
                if self.history.step() is None:
                    raise AssertionError(f"no answer to {request}")
        return you.answers.pop(self.token)

    def watched(self, request: dict[str, Any]) -> list[Any]:
        """Return the events that the latest watch delivers before it times out."""
        seconds = re.search(r"timeoutSeconds=(\d+)", request["path"])
        self.history.run(int(seconds[1]) if seconds else 1)
        you = self.history.world.components["you"]
        assert isinstance(you, UserClient)
        return [{"type": type_, "object": thaw(obj)} for type_, obj in you.streams[self.token]]


@lru_cache(maxsize=20_000)
def masked_text(text: str) -> str:
    """Mask times, hashes and similar values. Most strings recur in many responses."""
    for pattern, masked in PATTERNS:
        text = re.sub(pattern, masked, text)
    return text


class Mask:
    """Masks values that vary between runs."""

    def __init__(self, request: Any) -> None:
        self.known: list[Any] = list(self._leaves(request))
        self.generated: dict[str, str] = {}

    def _leaves(self, value: Any) -> Iterator[Any]:
        if isinstance(value, dict):
            for item in value.values():
                yield from self._leaves(item)
        elif isinstance(value, list):
            for item in value:
                yield from self._leaves(item)
        elif not isinstance(value, bool):
            yield value

    def learn(self, value: Any) -> None:
        """Remember the generated names in a response."""
        if isinstance(value, dict):
            metadata = value.get("metadata")
            if isinstance(metadata, dict) and metadata.get("generateName"):
                prefix, name = metadata["generateName"], metadata.get("name", "")
                if name.startswith(prefix):
                    self.generated[name] = prefix + "<rand>"
            for item in value.values():
                self.learn(item)
        elif isinstance(value, list):
            for item in value:
                self.learn(item)

    def text(self, text: str) -> str:
        if text in self.known:
            return text
        for name, masked in self.generated.items():
            text = text.replace(name, masked)
        return masked_text(text)

    def value(self, key: str, value: Any) -> Any:
        if isinstance(value, dict):
            kept = {k: v for k, v in value.items() if k != "managedFields"}
            return {self.text(k): self.value(k, v) for k, v in kept.items()}
        if key == "columnDefinitions" and value:
            # The recordings omit column descriptions.
            return [{k: v for k, v in column.items() if k != "description"} for column in value]
        if key == "cells":
            return [cell(self.value("", item)) for item in value]
        if isinstance(value, list):
            items = [self.value(key, item) for item in value]
            # The real server reads these from a Go map, so their order is arbitrary.
            free = key in ("resourceRules", "nonResourceRules") or (
                key == "causes" and any("conflict with" in str(item) for item in items)
            )
            return sorted(items, key=str) if free else items
        if key == "resourceVersion" and value and value not in self.known:
            return "<rv>"
        if key == "continue" and value:
            return "<continue>"
        if key == "serverAddress":
            return "<serverAddress>"
        if key in ("clusterIP", "clusterIPs") and value not in ("", "None", None):
            return value if value in self.known else "<clusterIP>"
        if key in ("nodePort", "healthCheckNodePort") and value and value not in self.known:
            return "<nodePort>"
        return self.text(value) if isinstance(value, str) else value


def dig(value: Any, path: str) -> Any:
    """Return the value at a dotted path, or None. A backslash escapes a dot within a key."""
    for step in (part.replace("\0", ".") for part in path.replace("\\.", "\0").split(".")):
        try:
            value = value[int(step)] if isinstance(value, list) else value[step]
        except (KeyError, IndexError, TypeError, ValueError):
            return None
    return value


def fill(value: Any, variables: dict[str, Any]) -> Any:
    """Substitute the `${name}` placeholders in a value."""
    if isinstance(value, str):
        return re.sub(r"\$\{(\w+)\}", lambda m: str(variables.get(m[1], m[0])), value)
    if isinstance(value, list):
        return [fill(item, variables) for item in value]
    if isinstance(value, dict):
        return {key: fill(item, variables) for key, item in value.items()}
    return value


def replay(entries: list[Any], server: Server) -> Iterator[tuple[str, Any, Any]]:
    """Produce the name, recorded response and actual response of each compared entry.

    Both responses are masked.
    """
    variables: dict[str, Any] = {}
    aged = False
    for entry in entries:
        if entry["name"].startswith("compacted history") and not aged:
            # The recorded server had been running for longer than it retains history.
            server.history.run(660)
            aged = True
        request = fill(entry["request"], variables)
        response = server.send(request)
        wanted = entry.get("until") or {}
        for _ in range(50):
            held = response.body if isinstance(response.body, dict) else {}
            seen = {"code": response.status, **held}
            if all(dig(seen, path) == value for path, value in wanted.items()):
                break
            server.history.run(entry.get("patience", 60) / 50)
            response = server.send(request)
        if entry.get("sleep"):
            server.history.run(entry["sleep"])
        body = thaw(response.body)
        if body is None and isinstance(entry["response"].get("body"), str):
            body = ""
        for name, path in (entry.get("save") or {}).items():
            variables[name] = dig(body, path)
        if entry.get("setup"):
            continue
        mask = Mask(request)
        if entry.get("stream") and response.ok:
            ours = mask.value("", server.watched(request))
            theirs = Mask(request).value("", entry["response"]["events"])
            yield entry["name"], theirs, ours
            continue
        mask.learn(body)
        recorded = entry["response"]
        ours = {"code": response.status, "body": mask.value("", body)}
        theirs = {"code": recorded["code"], "body": Mask(request).value("", recorded.get("body"))}
        if "Warning" in (recorded.get("headers") or {}):
            said = recorded["headers"]["Warning"]
            theirs["warning"] = ", ".join(said) if isinstance(said, list) else said
            ours["warning"] = response.headers.get("Warning", "").replace("\n", ", ")
        yield entry["name"], theirs, ours


def load(name: str) -> list[Any]:
    """Load the entries of a recording."""
    return json.loads((DATA / name).read_text(encoding="utf-8"))  # type: ignore[no-any-return]
