"""kubectl port-forward: open streams to the ports of a pod.

The built-in kubectl opens no sockets, so the forwarded ports exist only inside the simulation.

Upstream: k8s.io/kubectl/pkg/cmd/portforward.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj, get, name_of
from kubelab.tools.kubectl import streaming
from kubelab.tools.kubectl.errors import CommandError, build_usage_error, make_command_error
from kubelab.tools.kubectl.resources import resolve_kind
from kubelab.tools.kubectl.session import Session


def port_forward(session: Session, args: list[str]) -> None:
    """Run `kubectl port-forward`, sending one request to each port."""
    if len(args) < 2:
        raise build_usage_error(
            "port-forward", "TYPE/NAME and list of ports are required for port-forward"
        )
    word, slash, name = args[0].partition("/")
    kind = resolve_kind(session, word).kind if slash else "Pod"
    pod = streaming.found(session, args[0])
    asked = pairs = [_split_port(text) for text in args[1:]]
    if kind == "Service":
        service = session.get(resolve_kind(session, word), session.namespace, name)
        pairs = [(local, _get_target_port(service, pod, remote)) for local, remote in pairs]
    ports = [
        (str(number) if local == remote and not local.isdigit() else local, number)
        for (local, _), (_, remote) in zip(asked, pairs, strict=True)
        for number in [_resolve_port(pod, remote)]
    ]
    phase = get(pod, "status", "phase")
    if phase != "Running":
        raise make_command_error(
            f"unable to forward port because pod is not running. Current status={phase}"
        )
    numbers = [(_parse_local_port(local, at), port) for at, (local, port) in enumerate(ports)]
    if session.is_restricted:
        # kubectl connects before it listens, so a refusal ends it at once.
        stream = _open_stream(session, pod, numbers[0][1])
        # A terminal runs this function again after each wait, and closes its streams by itself.
        if session.console is None:
            stream.cancel()
    if forward_ports := getattr(session.cluster, "forward_ports", None):
        forward_ports(session.cluster, pod, numbers)
        return
    if session.console is not None:
        session.console.listen_for_pod(pod, numbers)
        return
    shown: list[tuple[int, int]] = []
    for local, port in ports:
        number = _parse_local_port(local, len(shown))
        for address in ("127.0.0.1", "[::1]"):
            session.print(f"Forwarding from {address}:{number} -> {port}")
        shown.append((number, port))
    session.warn(
        "The built-in kubectl cannot listen on local ports. Instead, it sends one GET / request "
        "to each port and exits."
    )
    for number, port in shown:
        _send_request(session, pod, number, port)


def _split_port(text: str) -> tuple[str, str]:
    local, colon, remote = text.partition(":")
    if ":" in remote:
        raise make_command_error(f"invalid port format '{text}'")
    return (local, remote) if colon else (text, text)


def _get_target_port(service: Obj, pod: Obj, remote: str) -> str:
    """Return the target port, as a number or name, of a Service port."""
    for row in get(service, "spec", "ports", default=()):
        if remote in (str(row["port"]), row.get("name")):
            return str(row.get("targetPort") or row["port"])
    what = "port" if remote.isdigit() else "named port"
    shown = remote if remote.isdigit() else f"'{remote}'"
    if remote.isdigit():
        raise make_command_error(
            f"Service {name_of(service)} does not have a service {what} {shown}"
        )
    raise make_command_error(f"Service '{name_of(service)}' does not have a {what} {shown}")


def _resolve_port(pod: Obj, remote: str) -> int:
    """Resolve a port number, or the name of a container port."""
    if remote.isdigit():
        if not 0 < int(remote) < 65536:
            words = f'strconv.ParseUint: parsing "{remote}": value out of range'
            raise make_command_error(
                "remote port must be > 0"
                if remote == "0"
                else f"error parsing remote port '{remote}': {words}"
            )
        return int(remote)
    for container in get(pod, "spec", "containers", default=()):
        for row in container.get("ports") or ():
            if row.get("name") == remote:
                return int(row["containerPort"])
    raise make_command_error(f"Pod '{name_of(pod)}' does not have a named port '{remote}'")


def _parse_local_port(text: str, place: int) -> int:
    """Parse a local port. An unspecified port gets a deterministic number."""
    if text in ("", "0"):
        return 40000 + place
    if text.isdigit() and int(text) < 65536:
        return int(text)
    why = "value out of range" if text.isdigit() else "invalid syntax"
    raise make_command_error(
        f"error parsing local port '{text}': strconv.ParseUint: parsing \"{text}\": {why}"
    )


def _open_stream(session: Session, pod: Obj, port: int) -> Any:
    response = streaming.upgrade_to_port(session.request_log.send, pod, port)
    if not response.ok:
        fallback = "unable to upgrade connection: " if response.status == 403 else ""
        raise make_command_error(f"error upgrading connection: {fallback}{response.message}")
    return response.body


def _send_request(session: Session, pod: Obj, number: int, port: int) -> None:
    """Send one HTTP request through a forwarded port and print the response."""
    session.print(f"Handling connection for {number}")
    stream = _open_stream(session, pod, port)
    head = f"GET / HTTP/1.1\r\nHost: localhost:{number}\r\nConnection: close\r\n\r\n"
    stream.write(head.encode())
    stream.wait(streaming.MAX_WAIT_SECONDS)
    response, failure = stream.text(0), stream.text(1)
    stream.cancel()
    if failure:
        session.warn(f"an error occurred forwarding {number} -> {port}: {failure}")
        raise CommandError("error: lost connection to pod")
    session.out.append(response.replace("\r\n", "\n"))
