"""agnhost, the image that Kubernetes uses in its own tests: one program with many subcommands.

The servers are `serve_netexec`, `serve-hostname`, `liveness`, `test-webserver` and
`grpc-health-checking`. Subcommands such as `mounttest` and `dns-suffix` print their output and
exit, and can be run with `kubectl exec`.

Upstream: test/images/agnhost. Not simulated: webhooks, the guestbook, TLS, SCTP and the log
generator.
"""

from __future__ import annotations

import json
import re
from typing import Any
from urllib.parse import parse_qs, urlsplit

from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.node.programs import mounttest
from kubelab.node.runtime.arguments import get_option, report_unused_arguments
from kubelab.node.runtime.process import Forward, Process, Refuse, Server
from kubelab.sim.kernel import to_datetime

ALIVE_SECONDS = 10
LOOP_OPTION = "file_content_in_loop"
# The default port of each server, and the option that overrides it.
PORTS = {
    "netexec": (8080, "http-port"),
    "serve-hostname": (9376, "port"),
    "liveness": (8080, ""),
    "test-webserver": (80, "port"),
    "grpc-health-checking": (5000, "port"),
    "fake-gitserver": (8000, ""),
}
OTHER_OPTIONS = {"netexec": "udp-port", "grpc-health-checking": "delay-unhealthy-sec"}
NUMBER_OPTIONS = ("http-port", "udp-port", "port", "delay-unhealthy-sec", "retry_time")


def _find_invalid_number(words: tuple[str, ...]) -> str:
    """Return the flag parser's error for the first option that should be a number but is not."""
    for name in NUMBER_OPTIONS:
        if not re.fullmatch(r"-?[0-9]{1,18}", value := get_option(words, name, "0")):
            reason = f'strconv.ParseInt: parsing "{value}": invalid syntax'
            return f'Error: invalid argument "{value}" for "--{name}" flag: {reason}'
    return ""


class Agnhost(Server):
    """The agnhost program, running one subcommand."""

    def __init__(self) -> None:
        self.command = "pause"
        self.healthy = True

    @property
    def steady(self) -> bool:  # type: ignore[override]
        """Whether responses are constant. Only `liveness` and the gRPC health service vary."""
        return self.command not in ("liveness", "grpc-health-checking")

    def start(self, process: Process) -> None:
        words = tuple(word for word in process.argv if not word.endswith("agnhost"))
        if process.image.last == "liveness":
            # The subcommand was once an image of its own.
            words = ("liveness",)
        self.command = words[0] if words else "pause"
        if problem := _find_invalid_number(words):
            process.log(problem)
            process.exit(1)
        elif self.command in PORTS:
            port, name = PORTS[self.command]
            options = "|".join(filter(None, (name, OTHER_OPTIONS.get(self.command))))
            report_unused_arguments(
                process, r"\S*agnhost|/server", self.command, rf"--?({options})[ =]\S+"
            )
            process.listen(int(get_option(words, name, str(port))))
            if self.command == "netexec":
                process.listen(int(get_option(words, "udp-port", "8081")), "UDP")
                for protocol, number in process.ports:
                    kind = "HTTP" if protocol == "TCP" else protocol
                    process.log(f"Started {kind} server on port {number}")
        elif get_option(words, LOOP_OPTION):
            self.timer(process, "look")
        elif result := mounttest.run_subcommand(process, words):
            process.write(result[0])
            process.exit(result[1])
        elif self.command == "pause":
            process.log("Paused")
        else:
            process.log(f"kubelab: agnhost {self.command} is not simulated, so it does nothing")

    def timer(self, process: Process, name: str) -> None:
        """Run `mounttest` in a loop, printing the file every 2 seconds until the retry time
        ends.
        """
        words = process.argv
        command = ("mounttest", f"--file_content={get_option(words, LOOP_OPTION)}")
        text = (mounttest.run_subcommand(process, command) or ("", 0))[0]
        process.write(text)
        expected = get_option(words, "break_on_expected_content", "true") == "true"
        late = process.elapsed_seconds() >= float(get_option(words, "retry_time", "180"))
        if late or (expected and mounttest.CONTENT in text):
            process.exit(0)
        else:
            process.after(2, "look", background=True)

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        if protocol == "UDP":
            return self.serve_udp(process, str(payload or ""))
        if self.command == "grpc-health-checking":
            late = float(get_option(process.argv, "delay-unhealthy-sec", "-1"))
            return "SERVING" if late < 0 or process.elapsed_seconds() < late else "NOT_SERVING"
        if not isinstance(payload, HttpRequest):
            return process.pod_name if self.command == "serve-hostname" else Refuse
        if self.command == "liveness":
            return self.serve_liveness(process)
        if self.command == "serve-hostname":
            return HttpResponse(200, process.pod_name)
        if self.command == "netexec":
            return self.serve_netexec(process, payload)
        return HttpResponse(200, "I am a fake git server" if port == 8000 else "")

    def serve_liveness(self, process: Process) -> HttpResponse:
        """Respond for `liveness`, which is healthy for 10 seconds and then fails forever."""
        seconds = process.elapsed_seconds()
        if seconds > ALIVE_SECONDS:
            return HttpResponse(500, f"error: {seconds:.9g}")
        return HttpResponse(200, "ok")

    def serve_udp(self, process: Process, text: str) -> str:
        """Respond to a UDP request to `serve_netexec`."""
        name, _, rest = text.strip().partition(" ")
        client = f"{process.peer[0]}:{process.peer[1]}"
        responses = {"hostname": process.pod_name, "clientip": client, "echo": rest}
        return responses.get(name.lower(), f"unknown command: {name}")

    def serve_netexec(self, process: Process, request: HttpRequest) -> Any:
        """Respond to an HTTP request to `serve_netexec`."""
        parts = urlsplit(request.path)
        query = {key: values[0] for key, values in parse_qs(parts.query).items()}
        path = parts.path.lower()
        if path == "/exit":
            process.exit(int(query.get("code", "0")))
            return Refuse
        if path == "/dial":
            host, port = query.get("host", ""), query.get("port", "8080")
            return Forward(f"http://{host}:{port}/{query.get('request', 'hostname')}")
        if path == "/redirect":
            where = (("Location", query.get("location", "")),)
            return HttpResponse(int(query.get("code", "302")), "", where)
        responses = {
            "/": f"NOW: {to_datetime(process.now):%Y-%m-%d %H:%M:%S} +0000 UTC",
            "/healthz": "",
            "/hostname": process.pod_name,
            "/echo": query.get("msg", ""),
            "/clientip": f"{process.peer[0]}:{process.peer[1]}",
            "/header": dict(request.headers).get(query.get("key", ""), ""),
        }
        if path in ("/shell", "/upload", "/shutdown"):
            return HttpResponse(501, f"kubelab: agnhost's {path} is not simulated\n")
        return HttpResponse(200, responses.get(path, responses["/"]))

    def answered(self, process: Process, key: str, result: Any) -> Any:
        """Return the result of a `/dial` request."""
        if isinstance(result, Exchange) and not result.error:
            return HttpResponse(200, json.dumps({"responses": [result.body.strip()]}))
        error = result.error if isinstance(result, Exchange) else "no answer"
        return HttpResponse(417, json.dumps({"errors": [error]}))
