"""The `kubectl` of `kubelab shell` when the real one is not installed.

It is the built-in kubectl, except that `port-forward` listens on real loopback ports, as lab sheets
expect. Each request travels through a stream of its own.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Sequence

from kubelab.api.objects import Obj
from kubelab.cli import output
from kubelab.network import httpwire
from kubelab.network.payloads import Exchange, HttpRequest
from kubelab.tools.kubectl import remote, streaming
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.remote_streams import RemoteStream

DATA_CHANNEL, ERROR_CHANNEL = 0, 1


def main() -> int:
    return output.run_program(lambda: remote.main(sys.argv[1:], forward_ports))


def forward_ports(client: remote.RemoteClient, pod: Obj, ports: Sequence[tuple[int, int]]) -> None:
    """Forward local ports to ports of a pod, until the user interrupts or a connection fails."""
    from kubelab.tools.serve.gateway import Gateway

    targets: dict[int, int] = {}
    has_failed = threading.Event()

    def forward(local_port: int, payload: HttpRequest | str) -> Exchange | None:
        client.write_out(f"Handling connection for {local_port}\n")
        try:
            reply = _send_to_pod(client, pod, targets[local_port], payload)
        except OSError as error:
            sys.stderr.write(
                f"an error occurred forwarding {local_port} -> {targets[local_port]}: {error}\n"
            )
            has_failed.set()
            return None
        return Exchange(0, "", None, (), "", reply)

    gateway = Gateway(forward)
    try:
        for local_port, port in ports:
            targets[local_port] = port
            try:
                gateway.listen(local_port)
            except OSError as error:
                raise make_command_error(
                    f"unable to listen on port {local_port}: {error.strerror}"
                ) from None
            client.write_out(f"Forwarding from 127.0.0.1:{local_port} -> {port}\n")
        has_failed.wait()
    finally:
        gateway.stop()
    raise make_command_error("lost connection to pod")


def _send_to_pod(
    client: remote.RemoteClient, pod: Obj, port: int, payload: HttpRequest | str
) -> bytes:
    """Send one request to a port of a pod and return the response. Raises OSError."""
    response = streaming.upgrade_to_port(client.request, pod, port)
    stream = response.body
    if not isinstance(stream, RemoteStream):
        raise OSError(response.message)
    try:
        if isinstance(payload, HttpRequest):
            stream.write(httpwire.render_request(payload).decode("utf-8", "surrogateescape"))
            stream.wait()
        else:
            stream.write(payload)
            while not (stream.pieces or stream.over):
                stream.read_frame()
        if failure := stream.text(ERROR_CHANNEL):
            raise OSError(failure)
        return stream.text(DATA_CHANNEL).encode("utf-8", "surrogateescape")
    finally:
        stream.cancel()
