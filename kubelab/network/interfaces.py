"""The IP addresses of a machine and its pods, and the pods' host ports.

A machine and each of its pods have one address per IP family of the cluster, and the first is the
primary one. Programs listen on all of a pod's addresses, so both reach the same programs. A host
port is a DNAT rule that maps a port on the machine to a port on a pod.

Upstream: the CNI plugins host-local (addresses), bridge or ptp, and portmap (host ports).
"""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.network import addresses
from kubelab.network.addresses import get_ip_version
from kubelab.network.fabric import FABRIC
from kubelab.network.nat import CNI_MARKED, CNI_SET_MARK, Rule, Rules, Tables

if TYPE_CHECKING:
    from kubelab.network.kernel import Listener, Socket

HOSTPORT, SETMARK, MASQ = "CNI-HOSTPORT-DNAT", "CNI-HOSTPORT-SETMARK", "CNI-HOSTPORT-MASQ"
NETWORK = "kindnet"
LOCALHOST = {4: "127.0.0.0/8", 6: "::1/128"}


class HostPort(NamedTuple):
    """A machine port that is mapped to a pod port. An empty `host_ip` means all addresses."""

    protocol: str
    port: int
    container_port: int
    host_ip: str = ""

    def conflicts_with(self, other: HostPort) -> bool:
        hosts = {self.host_ip or "0.0.0.0", other.host_ip or "0.0.0.0"}
        return self[:2] == other[:2] and (len(hosts) == 1 or "0.0.0.0" in hosts)


class Interfaces:
    """The part of `Kernel` that manages addresses."""

    name: str
    # Provided by Component (see kubelab/sim/kernel.py) and by Kernel.
    send: Any
    cancel: Any
    listeners: dict[tuple[str, str, int], Listener]
    sockets: dict[int, Socket]
    last_offset: int
    # Why the network plugin that is installed cannot assign addresses.
    cni_error = ""

    def reset_addresses(self) -> None:
        """Clear all addresses. The kubelet and the CNI plugin assign them again."""
        self.node_ips: dict[int, str] = {}
        self.cidrs: dict[int, str] = {}
        self.gateways: dict[int, str] = {}
        self.own: dict[str, None] = {}
        # The virtual addresses on the IPVS device. They are local but are not announced.
        self.virtual: dict[str, None] = {}
        self.sandboxes: dict[str, str] = {}
        self.pods: dict[str, str] = {}
        # Maps each address of a dual-stack pod to its other address.
        self.twins: dict[str, str] = {}
        self.tables = Tables()
        self.tables6 = Tables()

    @property
    def node_ip(self) -> str:
        """The machine's primary address."""
        return next(iter(self.node_ips.values()), "")

    @property
    def pod_cidr(self) -> str:
        """The machine's primary pod CIDR."""
        return next(iter(self.cidrs.values()), "")

    @property
    def gateway(self) -> str:
        """The address of the bridge in the primary pod CIDR."""
        return next(iter(self.gateways.values()), "")

    def get_tables(self, address: str) -> Tables:
        """Return the rule tables for the IP family of an address."""
        return self.tables6 if ":" in address else self.tables

    def configure(
        self, node_ip: str, pod_cidr: str = "", second_ip: str = "", second_cidr: str = ""
    ) -> None:
        """Set the machine's addresses and pod CIDRs.

        An empty CIDR keeps the current one, because a restarted kubelet may not know it yet.
        """
        for address, cidr in ((node_ip, pod_cidr), (second_ip, second_cidr)):
            if not address:
                continue
            version = get_ip_version(address)
            self.node_ips[version] = address
            if cidr:
                self.cidrs[version] = cidr
                self.gateways[version] = addresses.get_indexed_ip(cidr, 1)
            local_addresses = (address, self.gateways.get(version, ""))
            self.own.update(dict.fromkeys(own for own in local_addresses if own))
            self.send(FABRIC, "announce", self.name, address, self.cidrs.get(version, ""))

    def add_address(self, address: str) -> None:
        """Add another address to the machine."""
        self.own[address] = None
        self.send(FABRIC, "announce", self.name, address, "")

    def install_kubelet_chains(self) -> None:
        """Install the chains that the kubelet creates at startup."""
        self.tables.install_kubelet_chains(LOCALHOST[4])
        self.tables6.install_kubelet_chains(LOCALHOST[6])

    def attach(
        self,
        sandbox_id: str,
        host_network: bool = False,
        pod: str = "",
        ports: tuple[HostPort, ...] = (),
    ) -> str:
        """Assign and return a sandbox's address (CNI ADD). With `host_network`, use the node's.

        `pod` is `namespace/name`, and is recorded so that a response can identify its sender.
        Raises LookupError if the node has no pod CIDR yet or no free address.
        """
        existing = self.sandboxes.get(sandbox_id)
        if existing is not None:
            return existing
        if host_network:
            self.sandboxes[sandbox_id] = self.node_ip
            return self.node_ip
        if self.cni_error or not self.pod_cidr:
            raise LookupError(self.cni_error or "cni plugin not initialized")
        first, self.last_offset = addresses.find_next_free(
            self.pod_cidr, self.pods, self.last_offset
        )
        self.pods[first] = pod or sandbox_id
        for cidr in list(self.cidrs.values())[1:]:
            second, _ = addresses.find_next_free(cidr, self.pods, self.last_offset - 1)
            self.pods[second] = pod or sandbox_id
            self.twins[first], self.twins[second] = second, first
        self.sandboxes[sandbox_id] = first
        if ports:
            self._add_host_ports(sandbox_id, first, ports)
        return first

    def adopt(
        self,
        sandbox_id: str,
        host_network: bool,
        pod: str,
        ports: tuple[HostPort, ...],
        held: tuple[str, ...],
    ) -> None:
        """Register a sandbox that already has its addresses."""
        self.sandboxes[sandbox_id] = held[0]
        if host_network:
            return
        for address in held:
            self.pods[address] = pod
        for one, other in (held[:2], held[1::-1]) if len(held) > 1 else ():
            self.twins[one] = other
        if ports:
            self._add_host_ports(sandbox_id, held[0], ports)

    def get_secondary_addresses(self, address: str) -> tuple[str, ...]:
        """Return the secondary addresses of the pod or machine that has this address."""
        if address == self.node_ip:
            return tuple(list(self.node_ips.values())[1:])
        twin = self.twins.get(address)
        return (twin,) if twin else ()

    def detach(self, sandbox_id: str) -> None:
        """Release a sandbox's address and close all of its sockets (CNI DEL)."""
        address = self.sandboxes.pop(sandbox_id, None)
        if address is None or address == self.node_ip:
            return
        self._remove_host_ports(sandbox_id)
        twin = self.twins.pop(address, "")
        self.twins.pop(twin, None)
        for released in (address, twin):
            self.pods.pop(released, None)
        for key in [key for key in self.listeners if key[0] in (address, twin)]:
            del self.listeners[key]
        for number in [
            n for n, socket in self.sockets.items() if socket.address in (address, twin)
        ]:
            self.cancel(self.sockets.pop(number).timer)

    def is_own(self, address: str) -> bool:
        """Check whether an address belongs to the machine itself rather than to a pod."""
        return address in self.own or address in self.virtual or address.startswith("127.")

    def select_source(self, source: str, destination: str) -> str:
        """Return the source address in the destination's IP family, or "" if there is none."""
        if get_ip_version(source) == get_ip_version(destination):
            return source
        if source in self.pods:
            return self.twins.get(source, "")
        return self.node_ips.get(get_ip_version(destination), "")

    # Host ports.

    def _add_host_ports(self, sandbox_id: str, address: str, ports: tuple[HostPort, ...]) -> None:
        """Install the rules that map host ports to a pod."""
        twin = self.twins.get(address, "")
        chain = chain_name(sandbox_id)
        for pod_ip in (address, twin):
            if not pod_ip:
                continue
            version = get_ip_version(pod_ip)
            tables, cidr = self.get_tables(pod_ip), self.cidrs[version]
            nat = tables.nat
            if HOSTPORT not in nat:
                nat[HOSTPORT] = ()
                mark = Rule("MARK", "CNI portfwd masquerade mark", to=CNI_SET_MARK)
                nat[SETMARK] = (mark,)
                nat[MASQ] = (Rule("MASQUERADE", mark=CNI_MARKED),)
                local = Rule(HOSTPORT, destination_local=True)
                for hook in ("PREROUTING", "OUTPUT"):
                    nat[hook] = (*nat.get(hook, ()), local)
                last = Rule(MASQ, "CNI portfwd requiring masquerade")
                nat["POSTROUTING"] = (*nat.get("POSTROUTING", ()), last)
            rules = tuple(port for port in ports if _matches_family(port, version))
            nat[chain] = tuple(
                rule
                for port in rules
                for rule in _build_host_port_rules(port, pod_ip, cidr, version)
            )
            comment = f'dnat name: "{NETWORK}" id: "{sandbox_id}"'
            jumps = tuple(
                Rule(chain, comment, protocol=port.protocol.lower(), port=port.port, multiport=True)
                for port in rules
            )
            nat[HOSTPORT] = (*nat[HOSTPORT], *jumps)

    def _remove_host_ports(self, sandbox_id: str) -> None:
        chain = chain_name(sandbox_id)
        for tables in (self.tables, self.tables6):
            if tables.nat.pop(chain, None) is not None:
                remaining = tuple(rule for rule in tables.nat[HOSTPORT] if rule.target != chain)
                for rule in tables.nat[HOSTPORT]:
                    if rule.target == chain:
                        tables.counters.get(("nat", HOSTPORT), {}).pop(rule, None)
                tables.reset_counters("nat", chain)
                tables.nat[HOSTPORT] = remaining


def chain_name(sandbox_id: str) -> str:
    """Return the name of the chain for a sandbox's host ports."""
    digest = hashlib.sha512((NETWORK + sandbox_id).encode()).hexdigest()
    return f"CNI-DN-{digest}"[:28]


def _matches_family(port: HostPort, version: int) -> bool:
    """Check whether a host port applies to an IP family. A wildcard address applies to all."""
    everywhere = port.host_ip in ("", "0.0.0.0", "::")
    return get_ip_version(port.host_ip) == version if not everywhere else True


def _build_host_port_rules(port: HostPort, pod_ip: str, cidr: str, version: int) -> Rules:
    """Build the masquerade and DNAT rules for one host port."""
    host = "" if port.host_ip in ("", "0.0.0.0", "::") else addresses.to_host_cidr(port.host_ip)
    to = Rule(
        "DNAT",
        protocol=port.protocol.lower(),
        port=port.port,
        destination=host,
        to=f"--to-destination {addresses.join_host_port(pod_ip, port.container_port)}",
    )
    mark = to._replace(target=SETMARK, to="", source=cidr)
    if version == 6:
        return (mark, to)
    return (mark, mark._replace(source="127.0.0.1/32"), to)
