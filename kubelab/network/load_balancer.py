"""The load balancer for the API servers of a cluster that you assemble yourself.

It runs on a machine of its own, and passes each connection to the first API server that is up.

Upstream: HAProxy in TCP mode, as in kubeadm's guide to high availability.
"""

from __future__ import annotations

from urllib.parse import urlsplit

from kubelab.network import hosts
from kubelab.network.apiserver_endpoint import PORT, ApiServerEndpoint
from kubelab.network.kernel import Kernel
from kubelab.sim.kernel import World

HOST, ADDRESS = "load-balancer", "192.168.0.9"
NAME = f"door/{ADDRESS}"


class ApiLoadBalancer(ApiServerEndpoint):
    def listen(self) -> None:
        kernel = self._get_kernel()
        kernel.close(self.address, "TCP", PORT)
        kernel.listen(self.address, "TCP", PORT, self.name, "https")

    def received(self, token: str, flow_id: int, payload: object) -> None:
        healthy = (
            name
            for name, part in self.world.components.peek_items()
            if name.startswith("apiserver-")
            and not (part.stopped or self.world.links.is_partitioned(self.name, name))
        )
        self.server = next(healthy, self.server)
        super().received(token, flow_id, payload)


def add_load_balancer(world: World) -> None:
    world.add(Kernel(f"kernel/{HOST}"))
    world.add(ApiLoadBalancer(ADDRESS, "apiserver-1", f"kernel/{HOST}"))


def is_manual(world: World) -> bool:
    """Check whether a world began as empty machines, with `control_plane="manual"`."""
    return NAME in world.components


def resolve_api_servers(world: World, url: str, node: str, hosts_file: str) -> tuple[str, ...]:
    """Return the API servers that a node reaches at a valid URL.

    A wrong URL yields its `host:port`, which is no component and so refuses every connection.
    """
    parts, components = urlsplit(url), world.components
    host, port = parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
    address = hosts.parse(hosts_file).get(host, host)
    machine = node if address in ("127.0.0.1", "localhost") else address
    if kubelet := components.get(f"kubelet/{machine}"):
        address = kubelet.address
    door = f"door/{address}"
    if port != PORT or door not in components:
        return (f"{host}:{port}",)
    if is_manual(world) and door != NAME:
        return (components[door].server,)
    return tuple(name for name in components if name.startswith("apiserver-"))


def find_right_url(world: World, url: str, node: str, hosts_file: str) -> str:
    """Return a valid URL if it leads a node to an API server, and otherwise one that does."""
    parts = urlsplit(url)
    same_host = f"https://{parts.hostname}:{PORT}"
    if resolve_api_servers(world, same_host, node, hosts_file)[0] in world.components:
        return same_host
    door = next(name for name in world.components if name.startswith("door/"))
    return f"https://{door.partition('/')[2]}:{PORT}"
