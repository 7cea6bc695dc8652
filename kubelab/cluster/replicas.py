"""Creates the components that run on a machine after it joins a kubeadm control plane."""

from __future__ import annotations

from kubelab.api.client.client import Client
from kubelab.control_plane.apiserver.server import APIServer
from kubelab.control_plane.controllers.manager import create_controller_manager
from kubelab.control_plane.etcd.server.member import Member
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.network.apiserver_endpoint import ApiServerEndpoint
from kubelab.network.load_balancer import is_manual
from kubelab.node.kubeadm.processes import COMPONENTS, get_component_name
from kubelab.node.kubelet.kubelet import Kubelet
from kubelab.sim.kernel import World


def add_replicas(world: World, node: str) -> None:
    """Add a control plane node's four components, unless they exist. Their pods start them."""
    parts = world.components
    slot = parts[f"runtime/{node}"].control_plane_slot
    member, server, manager, scheduler = (get_component_name(name, slot) for name in COMPONENTS)
    if server in parts:
        return
    first, servers = parts["apiserver-1"], (*parts["you"].servers, server)
    members = (*first.members, member)
    for replica in (
        Member(member, joining=True),
        APIServer(
            server,
            address=first.address,
            service_cidrs=first.service_cidrs,
            explain_image=first.explain_image,
        ),
        create_controller_manager(servers, name=manager, elects=True, alone=False),
        Scheduler(scheduler, servers, parts["scheduler"].configuration, elects=True, alone=False),
    ):
        world.add(replica, start=False)
    world.add(ApiServerEndpoint(parts[f"kubelet/{node}"].address, server, f"kernel/{node}"))
    if is_manual(world):
        world.mark_unstarted()
    parts["scheduler"].alone = parts["controller-manager"].alone = False
    for part in parts.values():
        if isinstance(part, APIServer):
            part.members = members
        elif isinstance(part, Client) and part.servers == servers[:-1]:
            if not isinstance(part, Kubelet) or parts[f"systemd/{part.node_name}"].reaches(server):
                part.servers = servers
