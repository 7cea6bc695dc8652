"""The program of an unknown image, which does whatever its manifest expects.

The stand-in always reports that it is healthy, and as a webhook, it allows every request. Its log
and its responses say that it is a stand-in. Its executables can be copied into another container,
where they behave the same way.

See also: `docs/reference/images.md`.
"""

from __future__ import annotations

import json
import re
from typing import Any

from kubelab.network.kernel import ANY_PORT
from kubelab.network.payloads import GRPC_HEALTH, NOTE_HEADER, HttpRequest, HttpResponse
from kubelab.node.programs.lab import SleepProgram
from kubelab.node.runtime import gaps, images
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.node.runtime.process import Process

# The prefix of a simulated executable. The name of its source image follows.
MAGIC = "\x7fELF "
PORT_OPTION = r"-[\w.-]*(?:port|listen|addr|address|bind)[ =]\"?(?:\S*:)?(\d{1,5})\b"


# The ports on which well-known servers listen by default, by the last segment of the image name.
USUAL_PORTS = {
    "adminer": (8080,),
    "alertmanager": (9093,),
    "caddy": (80, 443),
    "cassandra": (9042, 7000),
    "consul": (8500,),
    "couchdb": (5984,),
    "drupal": (80,),
    "eclipse-mosquitto": (1883,),
    "elasticsearch": (9200, 9300),
    "ghost": (2368,),
    "gitea": (3000, 22),
    "grafana": (3000,),
    "influxdb": (8086,),
    "jenkins": (8080, 50000),
    "jetty": (8080,),
    "joomla": (80,),
    "kafka": (9092,),
    "keycloak": (8080, 9000),
    "kibana": (5601,),
    "loki": (3100,),
    "mediawiki": (80,),
    "minio": (9000, 9001),
    "nats": (4222, 8222),
    "neo4j": (7474, 7687),
    "nextcloud": (80,),
    "node-exporter": (9100,),
    "phpmyadmin": (80,),
    "prometheus": (9090,),
    "pushgateway": (9091,),
    "registry": (5000,),
    "solr": (8983,),
    "sonarqube": (9000,),
    "tomcat": (8080,),
    "traefik": (80, 8080),
    "varnish": (80,),
    "vault": (8200,),
    "zookeeper": (2181,),
}


class GenericProgram(SleepProgram):
    """A server, or a task that finishes quickly. If `stays` is true, it is always a server."""

    steady = True
    stays = False

    def start(self, process: Process) -> None:
        name = process.argv[0] if process.config.command and process.argv else process.config.image
        gaps.mark(process, gaps.build_gap(Cause.STAND_IN, name))
        if process.is_expected_to_exit and not self.stays:
            process.after(1, "done")
        # It is unknown which of a container's programs would open a declared port.
        taken = [port for other in process.main.list_programs() for _, port in other.ports]
        required = [pair for pair in self.get_required_ports(process) if pair[0] not in taken]
        for port, protocol in required:
            process.listen(port, protocol)
        for port, protocol in dict.fromkeys(self.list_ports(process)):
            # If another process in the same network namespace has the port, that process responds.
            if not process.runtime.is_port_taken(process, port, protocol):
                process.listen(port, protocol)
        process.log(self.describe(process))

    def get_required_ports(self, process: Process) -> tuple[tuple[int, str], ...]:
        """Return the ports without which the program fails to start."""
        return process.config.ports

    def list_ports(self, process: Process) -> list[tuple[int, str]]:
        """Return all ports to listen on, each with its protocol."""
        others = (*process.config.asked_ports, *self.get_undeclared_ports(process))
        return [*process.config.ports, *((port, "TCP") for port in others)]

    def get_undeclared_ports(self, process: Process) -> tuple[int, ...]:
        """Return the ports that the real program would probably listen on."""
        if process.config.finite or process.sandbox.config.host_network:
            return ()
        if process.image.last in USUAL_PORTS:
            return (*USUAL_PORTS[process.image.last], *find_configured_ports(process))
        return () if process.config.ports else (ANY_PORT,)

    def describe(self, process: Process) -> str:
        """Return the log line that tells the user what stands in for the real program."""
        what = process.config.image
        if process.argv:
            what = f"{process.argv[0]} in {what}"
        return f"kubelab: {what} is not simulated; a stand-in {self.describe_action(process)}"

    def get_attach_notice(self, process: Process) -> str:
        # A stand-in prints only its notice, and has done so before any client can attach.
        return self.describe(process)

    def describe_action(self, process: Process) -> str:
        if "done" in process.timers:
            return "exits with code 0"
        ports = ", ".join(str(port) for _, port in process.ports)
        where = "any port" if ("TCP", ANY_PORT) in process.ports else f"port {ports}"
        return f"answers on {where}" if ports else "keeps the container running"

    def get_notice(self, process: Process) -> str:
        """Return the line with which a response says that it is not the real program's."""
        return f"kubelab: {process.config.image} is not simulated; this is a stand-in's answer"

    def timer(self, process: Process, name: str) -> None:
        if name == "done":
            process.exit(0)
        else:
            super().timer(process, name)

    def accept_handshake(self, process: Process, port: int, request: HttpRequest) -> bool:
        return True

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        # No response may pass for that of an app that the user has built.
        notice = self.get_notice(process) if process.custom else ""
        body = f"{process.pod_name}\n"
        if not isinstance(payload, HttpRequest):
            return "SERVING" if payload == GRPC_HEALTH else body + (notice and f"{notice}\n")
        is_browser = "text/html" in dict(payload.headers).get("Accept", "")
        if notice or is_browser or (port, protocol) not in process.config.ports:
            body += f"{self.get_notice(process)}\n"
        body = _build_review_response(payload.body, notice) or body
        note = self.get_notice(process).removeprefix("kubelab: ")
        headers = (("Server", "kubelab-stand-in"), (NOTE_HEADER, note))
        return HttpResponse(200, body, headers, tls=payload.tls)


def find_configured_ports(process: Process) -> tuple[int, ...]:
    """Return the ports that a container's options and environment tell its server to listen on."""
    words = re.findall(PORT_OPTION, " ".join(process.argv))
    words += [
        value
        for name, value in process.env.items()
        if re.fullmatch(r"PORT|\w*(HTTP|LISTEN|SERVER)_PORT(_NUMBER)?", name)
    ]
    numbers = (int(word) for word in words if re.fullmatch(r"[0-9]{1,5}", word))
    return tuple(number for number in numbers if 0 < number < 65536)


def _build_review_response(body: str, warning: str) -> str:
    """Return a webhook response that accepts a review unchanged, or "" for any other body."""
    if '"AdmissionReview"' not in body and '"ConversionReview"' not in body:
        return ""
    try:
        review = json.loads(body)
        request = review["request"]
        response: dict[str, Any] = {"uid": request["uid"]}
        if review["kind"] == "AdmissionReview":
            response["allowed"] = True
            if warning:
                response["warnings"] = [warning]
        else:
            version = request["desiredAPIVersion"]
            response["result"] = {"status": "Success"}
            response["convertedObjects"] = [
                {**o, "apiVersion": version} for o in request["objects"]
            ]
        head = {"apiVersion": review["apiVersion"], "kind": review["kind"]}
    except (ValueError, KeyError, TypeError):
        return ""
    return json.dumps({**head, "response": response})


def make_executable(image: images.ImageReference) -> str:
    """Return the contents of a simulated executable from an image."""
    return f"{MAGIC}{image.full}\n"


def get_source_image(text: str | None) -> images.ImageReference | None:
    """Return the image that an executable came from, or None if the file is not one."""
    if text is None or not text.startswith(MAGIC):
        return None
    return images.parse(text.removeprefix(MAGIC).split("\n")[0])
