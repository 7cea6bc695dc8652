"""The sample apps that well-known tutorials deploy.

Each one is an entry in `samples.yaml`, which also explains the fields. A sample is served like an
image that a user has described. Paths that are not listed say that they are not simulated.

Upstream: the images used in the Kubernetes documentation and in popular courses.
"""

from __future__ import annotations

import html
import json
import re
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import yaml

from kubelab.network.payloads import HttpRequest
from kubelab.node.programs.custom.described import DescribedServer, PendingRequest
from kubelab.node.programs.logins import AppLogin, Login
from kubelab.node.runtime.arguments import PORT, report_unused_arguments
from kubelab.node.runtime.custom_images.description import Dependency, ImageDescription, Route
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.process import Process, Refuse

if TYPE_CHECKING:
    from kubelab.node.runtime.images import ImageReference

PAGE = """<!DOCTYPE html>
<html>
<head><meta charset="utf-8"><title>{title}</title></head>
<body style="font-family: sans-serif; margin: 2em">
<h1>{title}</h1>
{content}
<p><small>kubelab simulates only this page of the app, served by pod {{{{ pod.name }}}}.</small></p>
</body>
</html>
"""
NOT_SIMULATED = Route("/*", status=501, body="kubelab: this path of the app is not simulated\n")
HEALTHY = Route("/*", body="OK\n")
MAX_DELAY_SECONDS = 10
# What a flag's value looks like, by the last word of the variable that it sets.
FLAG_VALUES = {
    "PORT": rf"({PORT})(?= |$)",
    "NUMBER": rf"({PORT})(?= |$)",
    "LISTEN": rf"""(['"]?[^\s/]*:{PORT}['"]?)(?= |$)""",
}
TEXT_VALUE = r"(.*?)(?= --?\w|$)"
_URL = re.compile(r"\w+://(?:([^:@]*):([^@]*)@)?([\w.-]+)(?::(\d+))?")


class SampleApp(NamedTuple):
    """An entry of `samples.yaml`."""

    name: str
    ports: tuple[int, ...]
    routes: tuple[Route, ...]
    env: dict[str, str]
    flags: dict[str, str]
    login: tuple[str, ...]
    has_test_routes: bool
    files: dict[str, str]


@cache
def load_samples() -> dict[str, SampleApp]:
    """Return the samples, by each of their image names."""
    text = Path(__file__).with_name("samples.yaml").read_text("utf-8")
    samples = {}
    for entry in yaml.load(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader)):
        routes = tuple(_build_route(*item) for item in entry.get("routes", {}).items())
        for name in entry["images"]:
            samples[name] = SampleApp(
                name,
                tuple(entry["ports"]),
                routes,
                entry.get("env", {}),
                entry.get("flags", {}),
                tuple(entry.get("login", ())),
                entry.get("testRoutes", False),
                entry.get("files", {}),
            )
    return samples


def _build_route(path: str, entry: str | dict[str, Any]) -> Route:
    entry = {"body": entry} if isinstance(entry, str) else entry
    body = entry.get("body") or PAGE.format(title=entry["title"], content=entry["html"].strip())
    kind = (
        "text/html" if body[0] == "<" else "application/json" if body[:2] == '{"' else "text/plain"
    )
    calls = tuple(
        Dependency(key, f"tcp://{entry[key]}", 2.0, key == "needs", 500)
        for key in ("needs", "uses")
        if key in entry
    )
    headers = (("Content-Type", f"{kind}; charset=utf-8"),)
    return Route(path, body=body, headers=headers, log=entry.get("log", ""), calls=calls)


def find_sample(reference: ImageReference) -> str:
    """Return the name of the sample that an image contains, or an empty string."""
    names = (f"{base_images.get_namespace(reference)}/{reference.last}", reference.last)
    return next((name for name in names if name in load_samples()), "")


class SampleServer(DescribedServer):
    """The server of a sample."""

    def __init__(self, name: str) -> None:
        sample = load_samples()[name]
        super().__init__(ImageDescription(sample.routes, (), (), 0.0, None, "", "", ()), (), "")
        self.name = name
        # The values of the variables that the sample reads, after its flags have been applied.
        self.variables: dict[str, str] = {}

    @property
    def sample(self) -> SampleApp:
        """The sample's entry."""
        return load_samples()[self.name]

    def start(self, process: Process) -> None:
        sample, line = self.sample, " ".join(process.argv)
        self.tag = process.image.tag or "latest"
        if process.custom is None:
            process.files.own.update(sample.files)
        self.variables = {
            name: process.get_setting(name) or text.replace("{{ image.tag }}", self.tag)
            for name, text in sample.env.items()
        }
        used = []
        for flag, name in sample.flags.items():
            used.append(f"--?{flag}[ =]{FLAG_VALUES.get(name.rpartition('_')[2], TEXT_VALUE)}")
            if match := re.search(rf"(?:^| ){used[-1]}", line):
                self.variables[name] = match[1].strip("'\"")
        report_unused_arguments(process, *used)
        if url := _URL.match(self.variables.get("ME_CONFIG_MONGODB_URL", "")):
            parts = zip(
                ("ADMINUSERNAME", "ADMINPASSWORD", "SERVER", "PORT"), url.groups(), strict=True
            )
            self.variables |= {f"ME_CONFIG_MONGODB_{part}": text for part, text in parts if text}
        self.ports = sample.ports
        for name, text in self.variables.items():
            match = re.search(r"(?:^|:)([1-9][0-9]{0,4})$", text)
            if name.endswith(("LISTEN", "PORT_NUMBER")) or name in ("PORT", "HTTP_PORT"):
                self.ports = (int(match[1]), *sample.ports[1:]) if match else self.ports
        for port in self.ports:
            process.listen(port)
            process.log(f"Server listening on port {port}")

    def match_route(self, port: int, request: HttpRequest) -> Route:
        match = re.fullmatch(r"/status/([2-5][0-9]{2})|/delay/([0-9]{1,3})", request.path)
        if match and self.sample.has_test_routes:
            status, delay = int(match[1] or 200), min(int(match[2] or 0), MAX_DELAY_SECONDS)
            return Route("/*", status=status, body=f'{{"status": {status}}}\n', delay=delay)
        route = super().match_route(port, request)
        if route in self.description.routes:
            return route
        is_probe = dict(request.headers).get("User-Agent", "").startswith("kube-probe/")
        return HEALTHY if is_probe else NOT_SIMULATED

    def request(self, process: Process, port: int, protocol: str, payload: object) -> object:
        if not isinstance(payload, HttpRequest):
            return Refuse
        return super().request(process, port, protocol, payload)

    def get_greeting(self, process: Process) -> object:
        if not self.sample.login:
            return super().get_greeting(process)
        user, password = (self.variables[name] for name in self.sample.login)
        return AppLogin(Login(user, password))

    def get_values(self, process: Process, pending: PendingRequest | None) -> dict[str, str]:
        version = self.tag.removeprefix("v") if self.tag != "latest" else "1.0"
        values = super().get_values(process, pending)
        values |= {"image.version": version, "image.major": version.partition(".")[0]}
        for name, text in self.variables.items():
            # A variable that names a host may also name a port, which the sample adds itself.
            values[name] = text.partition(":")[0] if name.endswith(("_HOST", "_SERVER")) else text
        if pending is not None:
            request = pending.request
            values |= {
                "request.host": request.host,
                "request.hostname": request.host.partition(":")[0],
                "request.port": str(process.peer[1]),
                "request.body": request.body,
                "request.agent": dict(request.headers).get("User-Agent", ""),
                "request.headers": "".join(f"{key}: {text}\n" for key, text in request.headers),
                "request.headers.json": json.dumps(dict(request.headers)),
            }
        return values

    def get_value(self, process: Process, name: str, values: dict[str, str], template: str) -> str:
        if name == "environment.json":
            return json.dumps(process.environment())
        value = super().get_value(process, name, values, template)
        if template.startswith("<"):
            return html.escape(value)
        is_json_string = template.startswith('{"') and not name.endswith(".json")
        return json.dumps(value)[1:-1] if is_json_string else value
