"""kubectl create service.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_service.go.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.api import names
from kubelab.tools.kubectl.cmd.create.util import new_object
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session

MAX_PORT = 65535
SERVICE_TYPES = {
    "clusterip": "ClusterIP",
    "nodeport": "NodePort",
    "loadbalancer": "LoadBalancer",
    "externalname": "ExternalName",
}


def generate_service(session: Session, args: list[str]) -> Any:
    flags = session.flags
    type_, name = SERVICE_TYPES[args[0]], name_from_args(session.flags, args[1:])
    spec: dict[str, Any] = {"selector": {"app": name}, "type": type_}
    ports = [_parse_port(text) for given in flags.get_list("tcp") for text in given.split(",")]
    if flags.has("node-port") and ports:
        ports[0]["nodePort"] = flags.get_int("node-port")
    if ports:
        spec["ports"] = ports
    if type_ == "ExternalName":
        flags.require("external-name")
        spec["externalName"] = flags.get_string("external-name")
        if names.validate_dns1123_subdomain(spec["externalName"]):
            raise make_command_error(f"invalid service external name {spec['externalName']}")
    elif not ports and flags.get_string("clusterip") != "None":
        raise make_command_error("at least one tcp port specifier must be provided")
    if address := flags.get_string("clusterip"):
        spec["clusterIP"] = address
    return {
        **new_object("v1", "Service", name, labels={"app": name}),
        "spec": spec,
        "status": {"loadBalancer": {}},
    }


def _parse_port(text: str) -> dict[str, Any]:
    port, colon, target = text.partition(":")
    number = int(port) if port.isascii() and port.isdigit() else -1
    if number < 0:
        raise make_command_error(f'strconv.ParseUint: parsing "{port}": invalid syntax')
    if number > MAX_PORT:
        raise make_command_error(f'strconv.ParseUint: parsing "{port}": value out of range')
    return {
        "name": f"{port}-{target}" if colon else port,
        "port": number,
        "protocol": "TCP",
        "targetPort": _parse_target_port(target) if colon else number,
    }


def _parse_target_port(text: str) -> int | str:
    """Parse a target port: a number, or a name of at most 15 letters, digits and hyphens."""
    if text.lstrip("+-").isdigit():
        if not 1 <= int(text) <= MAX_PORT:
            raise make_command_error(f"must be between 1 and {MAX_PORT}, inclusive")
        return int(text)
    problems = [
        words
        for wrong, words in (
            (len(text) > 15, "must be no more than 15 characters"),
            (
                not re.fullmatch("[-a-z0-9]+", text),
                "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)",
            ),
            (not re.search("[a-z]", text), "must contain at least one letter (a-z)"),
            ("--" in text, "must not contain consecutive hyphens"),
            (text[:1] == "-" or text[-1:] == "-", "must not begin or end with a hyphen"),
        )
        if wrong
    ]
    if problems:
        raise make_command_error(",".join(problems))
    return text
