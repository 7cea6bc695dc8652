"""The ways into a cluster from the learner's computer.

A route leads from a port on loopback to a NodePort, a LoadBalancer, a pod's hostPort or a port that
kind or k3d maps. Requests enter the simulated network from outside, so kube-proxy's rules and
NetworkPolicies apply to them. Only TCP is forwarded.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.objects import EMPTY, Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.network.payloads import Exchange, HttpRequest
from kubelab.network.podclient import OUTSIDE
from kubelab.tools.standins.local_cluster import LocalCluster, ManagedCluster, PortMapping

LOOPBACK = "127.0.0.1"
WEB_PORTS = (80, 443)
# Parts of the image names of Ingress controllers and Gateway proxies.
INGRESS_IMAGES = ("ingress-nginx/controller", "traefik", "nginx-gateway-fabric/nginx")
# Every route needs a socket, so only the first nodes of a large cluster get their own.
MAX_ROUTED_NODES = 6
TIMEOUT_SECONDS = 30.0


class Destination(NamedTuple):
    """An address and port in a cluster's network, and the machine that connects to them."""

    cluster: ManagedCluster
    machine: str
    address: str
    port: int

    def begin_request(self, payload: HttpRequest | str | None) -> int | None:
        """Send a request, and return the token of its response, or None if the machine is off."""
        cluster, client = self.cluster, f"tools/{self.machine}"
        with cluster.lock:
            if client not in cluster.world.components or cluster.world.components[client].stopped:
                return None
            token = cluster.new_token()
            target = (self.address, self.port, "TCP", payload, TIMEOUT_SECONDS)
            cluster.act(client, "connect", "you", token, "", "", EMPTY, *target)
            return token

    def send(self, payload: HttpRequest | str | None) -> Exchange:
        """Send a request and advance the simulation until it has been answered."""
        with self.cluster.lock:
            token = self.begin_request(payload)
            if token is None:
                return Exchange(0, "", None, (), f"{self.machine} is powered off")
            exchange: Exchange = self.cluster.await_answer(token)
            return exchange


class Route(NamedTuple):
    """A way to reach a destination from loopback.

    Attributes:
        kind: `NodePort`, `LoadBalancer`, `hostPort`, `ClusterIP`, `port mapping` or `container`.
        name: The Service, node or container that the route leads to.
        address: The address under which kubectl shows the destination, if there is one.
        port: The port that goes with `address`.
        wanted_port: The loopback port that the learner expects, or 0 if any port will do.
        hosts: The host names that Ingresses and HTTPRoutes serve at this destination.
    """

    context: str
    kind: str
    name: str
    address: str
    port: int
    wanted_port: int
    destination: Destination
    hosts: tuple[str, ...] = ()

    @property
    def key(self) -> tuple[object, ...]:
        """Identifies the route, even when the pod behind it is replaced."""
        return self[:6]


def find_routes(local: LocalCluster) -> list[Route]:
    """Return the routes into a running cluster, in the order of their claims to a port."""
    with local.cluster.lock:
        return list(_RouteFinder(local).iter_routes())


def find_entry_address(cluster: ManagedCluster, host: str, port: int) -> str | None:
    """Return the address at which an outside client reaches the host of an Ingress or HTTPRoute.

    It is "" if nothing serves the host on that port, and None if no such object has the host.
    """
    local = LocalCluster("kubelab", "kubelab", cluster, has_tunnel=True)
    if host not in _list_hosts(local):
        return None
    routes = (one for one in find_routes(local) if host in one.hosts and one.port == port)
    return next((one.address for one in routes if one.address), "")


def _list_hosts(local: LocalCluster) -> tuple[str, ...]:
    hosts = [
        rule.get("host", "")
        for ingress in local.list_objects("Ingress")
        for rule in get(ingress, "spec", "rules", default=())
    ]
    definition = "httproutes.gateway.networking.k8s.io"
    if local.find_object("CustomResourceDefinition", definition) is not None:
        for route in local.list_objects(definition):
            hosts += get(route, "spec", "hostnames", default=())
    return tuple(dict.fromkeys(host for host in hosts if host and "*" not in host))


def list_tcp_ports(service: Obj) -> list[Obj]:
    ports = service["spec"].get("ports") or ()
    return [port for port in ports if port.get("protocol", "TCP") == "TCP"]


def get_external_ip(service: Obj) -> str:
    entries = get(service, "status", "loadBalancer", "ingress", default=())
    return next((entry["ip"] for entry in entries if entry.get("ip")), "")


def _is_ingress_pod(pod: Obj) -> bool:
    images = [container.get("image", "") for container in pod["spec"]["containers"]]
    return any(part in image for image in images for part in INGRESS_IMAGES)


class _RouteFinder:
    def __init__(self, local: LocalCluster) -> None:
        self.local = local
        self.services = local.list_objects("Service")
        self.pods = [
            pod
            for pod in local.list_objects("Pod")
            if get(pod, "status", "phase") == "Running" and get(pod, "status", "podIP")
        ]
        self.ingress_pods = [pod for pod in self.pods if _is_ingress_pod(pod)]
        addresses = {node: local.get_node_address(node) for node in local.nodes[:MAX_ROUTED_NODES]}
        self.addresses = {node: address for node, address in addresses.items() if address}
        # Loopback stands for the first node that is powered on.
        self.entry_node = next((node for node in self.addresses if local.is_powered_on(node)), "")
        self.hosts = _list_hosts(local) if self.ingress_pods else ()

    def iter_routes(self) -> Iterator[Route]:
        if not self.entry_node:
            return
        context = self.local.context
        for mapping in self.local.port_mappings:
            name, destination = mapping.node or "load balancer", self._follow_mapping(mapping)
            ports = mapping.node_port, mapping.host_port
            yield Route(context, "port mapping", name, "", *ports, destination, self.hosts)
        for pod, port, destination in self._iter_host_ports():
            node, is_web = destination.machine, port in WEB_PORTS and _is_ingress_pod(pod)
            is_reachable = self.local.tool != "kind" and node == self.entry_node
            wanted = port if is_reachable or is_web else 0
            address, hosts = self.addresses.get(node, ""), self.hosts if is_web else ()
            yield Route(context, "hostPort", node, address, port, wanted, destination, hosts)
        for service in self.services:
            for service_port in list_tcp_ports(service):
                yield from self._iter_service_routes(service, service_port)

    def _iter_service_routes(self, service: Obj, port: Obj) -> Iterator[Route]:
        local, name, number = self.local, key_of(service), port["port"]
        hosts = self.hosts if self._selects_ingress_pod(service) else ()
        if address := get_external_ip(service):
            is_web = number in WEB_PORTS and self._selects_ingress_pod(service)
            wanted = number if is_web or local.has_tunnel else 0
            target = Destination(local.cluster, OUTSIDE, address, number)
            yield Route(local.context, "LoadBalancer", name, address, number, wanted, target, hosts)
        if node_port := port.get("nodePort"):
            for node, address in self.addresses.items():
                ports = node_port, node_port if node == self.entry_node else 0
                target = Destination(local.cluster, OUTSIDE, address, node_port)
                yield Route(local.context, "NodePort", name, address, *ports, target, hosts)
        elif name in local.tunneled_services and service["spec"].get("clusterIP", "None") != "None":
            target = Destination(
                local.cluster, self.entry_node, service["spec"]["clusterIP"], number
            )
            yield Route(local.context, "ClusterIP", name, "", number, 0, target)

    def _selects_ingress_pod(self, service: Obj) -> bool:
        selector = service["spec"].get("selector")
        return bool(selector) and any(
            namespace_of(pod) == namespace_of(service)
            and selector.items() <= labels_of(pod).items()
            for pod in self.ingress_pods
        )

    def _iter_host_ports(self) -> Iterator[tuple[Obj, int, Destination]]:
        """Yield each hostPort with its pod, except for those of the control plane."""
        for pod in self.pods:
            spec = pod["spec"]
            if spec.get("hostNetwork") and namespace_of(pod) == "kube-system":
                continue
            place = self.local.cluster, spec["nodeName"], pod["status"]["podIP"]
            for container in spec["containers"]:
                for port in container.get("ports") or ():
                    if port.get("hostPort") and port.get("protocol", "TCP") == "TCP":
                        yield pod, port["hostPort"], Destination(*place, port["containerPort"])

    def _follow_mapping(self, mapping: PortMapping) -> Destination:
        """Return what listens on the node port of a mapping."""
        for _, port, destination in self._iter_host_ports():
            if port == mapping.node_port and mapping.node in ("", destination.machine):
                return destination
        number = mapping.node_port
        if self.local.tool == "k3d":
            # K3s' ServiceLB opens the ports of every LoadBalancer on the nodes.
            for service in sorted(self.services, key=lambda one: name_of(one) != "traefik"):
                for row in list_tcp_ports(service):
                    is_balanced = service["spec"]["type"] == "LoadBalancer" and row.get("nodePort")
                    if is_balanced and row["port"] == number == mapping.node_port:
                        number = row["nodePort"]
        node = mapping.node or self.entry_node
        address = self.local.get_node_address(node) or self.addresses[self.entry_node]
        return Destination(self.local.cluster, OUTSIDE, address, number)
