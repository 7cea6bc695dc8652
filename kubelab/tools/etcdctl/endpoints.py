"""Finds the member behind an endpoint, and checks what TCP and TLS would check on the way there.

A member that runs in a static pod listens where its flags say, and has the certificates that they
name. Any other member listens at `http://NAME:2379`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.node.kubeadm.etcd_listener import (
    LOOPBACK,
    REFUSED,
    TIMED_OUT,
    Address,
    Credentials,
    Route,
    dial_static_pod,
    iter_static_pods,
    parse_endpoint,
)
from kubelab.sim.kernel import World
from kubelab.sim.links import get_role

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

PORT = 2379


def list_member_endpoints(world: World) -> tuple[str, ...]:
    """Return an endpoint for each member, as the user's own computer knows them."""
    names = sorted(name for name in world.components if get_role(name) == "etcd")
    members = (world.components[name] for name in names)
    current = [one.name for one in members if one.name in one.ids or not one.ids]
    return tuple(f"{name}:{PORT}" for name in current)


def dial_as_administrator(world: World, endpoint: str) -> Route:
    """Connect from the user's own computer, which reaches every member and needs no flags."""
    address = parse_endpoint(endpoint)
    member = "etcd-1" if address.host in LOOPBACK else address.host
    for program, process in iter_static_pods(world):
        if address.host in (process.ip, process.runtime.node):
            member = program.component
    return _dial_member(world, address, member)


def _dial_member(world: World, address: Address, member: str) -> Route:
    component = world.components.get(member) if get_role(member) == "etcd" else None
    if component is None or component.stopped or address.port != PORT:
        return address.fail(REFUSED)
    return Route(member)


def dial_from_node(client: Process, endpoint: str, credentials: Credentials) -> Route | None:
    """Connect from a node or a pod. Return None if the endpoint is not the control plane's."""
    world, address = client.runtime.world, parse_endpoint(endpoint)
    route = None
    for program, server in iter_static_pods(world):
        is_local = address.host in LOOPBACK and client.ip == server.ip
        if is_local or address.host in (server.ip, server.runtime.node):
            if world.links.is_partitioned(client.runtime.name, program.component):
                return address.fail(TIMED_OUT)
            client_ip = LOOPBACK[0] if is_local else client.ip
            route = dial_static_pod(program, server, address, credentials, client_ip)
    member = world.components.get(address.host) if get_role(address.host) == "etcd" else None
    if member and not member.advertised and client.ip == client.runtime.kernel.node_ip:
        route = _dial_member(world, address, address.host)
    if route and world.links.is_partitioned(client.runtime.name, route.member):
        return address.fail(TIMED_OUT)
    return route
