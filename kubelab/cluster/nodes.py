"""Creates the machines of a cluster and connects them to the network.

Each node consists of a kernel, a container runtime, a kubelet, kube-proxy, a network policy agent,
and the programs that its pods use, such as the libc resolver and curl. The cluster also has a
network that connects the nodes, and one external host.

Upstream: comparable to a machine set up by `kubeadm join`.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Container, Iterable
from itertools import count
from typing import Any

from kubelab.api.client.events import BUFFER_COMPONENT as SHARED
from kubelab.api.client.sharedinformers import SharedInformers, get_shared_informers
from kubelab.api.formats import manifests
from kubelab.api.objects import Obj, freeze, get, labels_of, name_of, with_, without
from kubelab.api.release import CURRENT, PREVIOUS
from kubelab.cluster.faults import NODE_ROLES
from kubelab.cluster.pod_components import (
    INFRASTRUCTURE_IMAGES,
    PROGRAM_FACTORIES,
    get_root_commands,
)
from kubelab.control_plane.apiserver.validation.static_pods import try_decode_single_pod
from kubelab.network import apiserver_endpoint, load_balancer
from kubelab.network.dns import upstream
from kubelab.network.dns.resolver import Resolver
from kubelab.network.fabric import FABRIC, Fabric
from kubelab.network.kernel import Kernel
from kubelab.network.resolvconf import CLUSTER_DNS
from kubelab.node.kubelet import config, static_pods
from kubelab.node.kubelet.hollow.hollow_nodes import HollowNodes
from kubelab.node.kubelet.hollow.on_demand import KubeletHandover
from kubelab.node.kubelet.kubelet import Kubelet
from kubelab.node.kubelet.node.node_status import DISK_BYTES, get_internal_ips
from kubelab.node.programs.launcher import ProgramLauncher
from kubelab.node.proxy.policies import PolicyAgent
from kubelab.node.proxy.proxy import KubeProxy
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.node.runtime.cri.runtimes import RUNTIME_CLASSES
from kubelab.node.runtime.pod_clients import PodClients
from kubelab.sim.kernel import SECOND, World, to_datetime
from kubelab.sim.running import time_skip

FIRST_ADDRESS = ipaddress.ip_address("192.168.0.10")
FIRST_IPV6 = ipaddress.ip_address("fd00:192:168::10")
CONTROL_PLANE = "192.168.0.2"
# kubeadm's label for control plane nodes.
CONTROL_PLANE_ROLE = "node-role.kubernetes.io/control-plane"
# The Service and pod CIDRs of each IP family.
SERVICE_CIDRS = {"IPv4": "10.96.0.0/12", "IPv6": "fd00:10:96::/112"}
POD_CIDRS = {"IPv4": "10.244.0.0/16", "IPv6": "fd00:10:244::/48"}
SERVER_ASSIGNED_FIELDS = (
    "creationTimestamp",
    "generation",
    "managedFields",
    "resourceVersion",
    "selfLink",
    "uid",
)
# The prefixes of the taints that the control plane manages.
MANAGED_TAINT_PREFIXES = ("node.kubernetes.io/", "node.cloudprovider.kubernetes.io/")
# A cluster with more nodes than this is large. Its nodes share their informers, and kube-proxy and
# the network policy agent start only when a packet needs their rules.
LARGE = 40
RESOURCES = {"cpu": "4", "memory": "8Gi", "pods": "110", "ephemeral-storage": DISK_BYTES}


def get_service_cidrs(families: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(SERVICE_CIDRS[family] for family in families)


def get_pod_cidrs(families: tuple[str, ...]) -> str:
    """Return the pod CIDRs as a comma-separated string."""
    return ",".join(POD_CIDRS[family] for family in families)


# The pod CIDR ranges have room for a few more nodes than this.
MAX_NODES = 19_000
WITHOUT_MANIFESTS = (
    "to describe nodes without manifests, use Cluster(nodes=0) and "
    "c.add_nodes(2, cpu=8, zone='a', labels={'disk': 'ssd'})"
)


def build_node_manifests(nodes: int | list[Any]) -> list[Obj]:
    """Validate a list of Node manifests, or generate identical nodes `node-1` to `node-N` for a
    count.
    """
    nodes = [nodes] if isinstance(nodes, dict) else nodes
    if isinstance(nodes, bool) or not isinstance(nodes, (int, list, tuple)):
        raise TypeError(f"nodes must be a count or a list of Node manifests, got {nodes!r}")
    count = nodes if isinstance(nodes, int) else len(nodes)
    if count > MAX_NODES:
        raise ValueError(f"nodes={count}: a cluster is limited to {MAX_NODES:,} nodes")
    if isinstance(nodes, int):
        if nodes < 0:
            raise ValueError(f"nodes must not be negative, got {nodes}")
        return [_build_default_node(f"node-{number}") for number in range(1, nodes + 1)]
    result = []
    for manifest in nodes:
        try:
            objects = manifests.expand_list(freeze(manifest))
        except manifests.ManifestError as error:
            raise manifests.ManifestError(f"{error}; {WITHOUT_MANIFESTS}") from None
        for obj in objects:
            if obj.get("kind") != "Node" or not name_of(obj):
                raise ValueError(
                    f"nodes must contain only named Node manifests, got {obj.get('kind')} "
                    f"{name_of(obj)!r}; {WITHOUT_MANIFESTS}"
                )
            # A manifest exported from another cluster still has its server-assigned fields.
            for field in SERVER_ASSIGNED_FIELDS:
                obj = without(obj, ("metadata", field))
            pods = get(obj, "status", "capacity", "pods", default=RESOURCES["pods"])
            for field in ("capacity", "allocatable"):
                declared = get(obj, "status", field)
                if isinstance(declared, dict) and declared and "pods" not in declared:
                    obj = with_(obj, ("status", field, "pods"), pods)
            result.append(obj)
    names = [name_of(obj) for obj in result]
    if len(dict.fromkeys(names)) != len(names):
        raise ValueError(f"nodes must have unique names, got {', '.join(names)}")
    return result


def _build_default_node(name: str) -> Obj:
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name},
            "status": {"capacity": RESOURCES, "allocatable": RESOURCES},
        }
    )


def find_control_plane_hosts(nodes: list[Obj], count: int) -> list[Obj]:
    """Return the Node manifests that describe the machines of a kubeadm control plane, if any do.

    There must be one manifest with the control plane role for each of the `count` machines.
    """
    hosts = [node for node in nodes if CONTROL_PLANE_ROLE in labels_of(node)]
    return hosts if len(hosts) == count else []


def add_network(world: World, address: str = CONTROL_PLANE, host: str = "control-plane") -> None:
    """Add the network that connects the machines, and the external host.

    `address` and `host` are the IP address and the name of the control plane's machine.
    """
    world.add(Fabric())
    apiserver_endpoint.add_endpoints(world, {address: "apiserver-1"}, f"kernel/{host}")
    upstream.add_internet(world)
    # The external host can run programs too, which act as clients outside the cluster.
    world.add(Resolver(f"resolver/{upstream.NAME}"))
    world.add(PodClients(f"tools/{upstream.NAME}"))


def add_shared_informers(
    world: World, nodes: list[Obj], servers: tuple[str, ...], *, hollow: bool = False
) -> None:
    """Add the informers that the nodes of a large cluster share."""
    if len(nodes) > LARGE:
        shared = (
            HollowNodes(servers, nodes, materialize_hollow_node, ProgramLauncher(PROGRAM_FACTORIES))
            if hollow
            else None
        )
        world.add(shared or SharedInformers(servers))
        time_skip.install_clock(world, large=True)


def add_node(
    world: World,
    node: Obj,
    number: int,
    servers: tuple[str, ...],
    runtime: str = "containerd",
    families: tuple[str, ...] = ("IPv4",),
    address: str = "",
    proxy_in_pod: bool = False,
    cluster_dns: tuple[str, ...] = (CLUSTER_DNS,),
    since: KubeletHandover | None = None,
    joined: bool = True,
) -> None:
    """Add the components of a node to a world. `number` determines its default IP address.

    If `address` is given, the node is already running and is adopted together with its pods. For a
    former hollow node, `since` describes its state so far. With `proxy_in_pod`, it is a kubeadm
    node, whose kube-proxy runs only while its pod does. Such a machine is not a cluster member
    unless `joined` is set.
    """
    name, shared = name_of(node), get_shared_informers(world)
    taken_over = bool(address)
    address = address or str(FIRST_ADDRESS + number)
    second = str(FIRST_IPV6 + number) if "IPv6" in families else ""
    kernel = world.components.get(f"kernel/{name}")
    if not isinstance(kernel, Kernel):
        kernel = Kernel(f"kernel/{name}")
        world.add(kernel)
    images = get(node, "status", "images", default=())
    # The control plane pods of an imported cluster must not start simulated components.
    foreign = INFRASTRUCTURE_IMAGES if taken_over and since is None else ()
    makers = {
        image: PROGRAM_FACTORIES[image] for image in PROGRAM_FACTORIES if image not in foreign
    }
    machine = RUNTIME_CLASSES[runtime](
        f"runtime/{name}",
        launcher=ProgramLauncher(makers),
        present=images,
        commands=get_root_commands,
    )
    user = world.components.get("you")
    machine.programs.update(getattr(user, "programs", {}))
    machine.private.update(getattr(user, "private", {}))
    world.add(machine)
    if proxy_in_pod:
        _install_kubeadm(world, machine, joined)
    kubelet = Kubelet(
        f"kubelet/{name}",
        node,
        address=address,
        second_address=second,
        servers=servers,
        shares_informers=shared is not None,
        taken_over=taken_over,
        since=since,
        cluster_dns=cluster_dns,
        decode_pod=try_decode_single_pod,
    )
    if proxy_in_pod:
        # kubeadm's machines start with the packages of the previous release.
        kubelet.version = PREVIOUS.version
        machine.version = machine.version.replace(f"//{CURRENT.name}.", f"//{PREVIOUS.name}.")
    world.add(kubelet, start=joined)
    cidrs = get_service_cidrs(families)
    writers = (
        KubeProxy(f"kube-proxy/{name}", servers=servers, service_cidrs=cidrs, in_pod=proxy_in_pod),
        PolicyAgent(f"kube-network-policies/{name}", servers=servers),
    )
    writers[1].in_pod = load_balancer.is_manual(world)
    for writer in writers:
        world.add(writer, start=shared is None and not writer.in_pod)
    if shared is not None:
        shared.subscribers[name] = None
        kernel.rule_writers = tuple(writer.name for writer in writers)
        for writer in writers:
            writer.defer_start()
    world.add(Resolver(f"resolver/{name}"))
    world.add(PodClients(f"tools/{name}", install_load_generator))
    if load_balancer.is_manual(world):
        world.mark_unstarted()


def install_load_generator(world: World) -> str:
    """Add the load generator, which is imported on first use, and return its name."""
    from kubelab.addons.load.generator import install_generator

    return install_generator(world)


def _install_kubeadm(world: World, machine: Runtime, joined: bool) -> None:
    """Install the files of kubeadm and its packages, and the systemd that starts the kubelet."""
    # Imported lazily, because most clusters do not use kubeadm.
    from kubelab.node.kubeadm import packages, review
    from kubelab.tools.nodetools.units import Systemd

    machine.disk.ensure_volume(static_pods.DIRECTORY)
    machine.disk.ensure_volume(config.DIRECTORY)
    for directory in packages.EMPTY_DIRECTORIES:
        machine.disk.make_directory(directory)
    files = packages.build_package_files()
    if load_balancer.is_manual(world):
        files["/etc/hosts"] = (
            f"127.0.0.1 localhost\n{CONTROL_PLANE} control-plane\n"
            f"{load_balancer.ADDRESS} {load_balancer.HOST}\n"
        )
    if joined:
        server = f"https://{CONTROL_PLANE}:{apiserver_endpoint.PORT}"
        files |= packages.build_joined_node_files(
            machine.node, server, to_datetime(world.now), world.pki_seed
        )
    for path, text in files.items():
        machine.disk.write(path, packages.apply_file_mode(path, text))
    machine.review_files = review.review_node
    world.add(Systemd(f"systemd/{machine.node}"))


def clone_node(node: Obj, taken: Container[str], name: str = "") -> Obj:
    """Return the manifest of a new node modeled on an existing one, by default with the next free
    name.
    """
    stem, number = re.fullmatch(r"(.*?)(\d*)", name_of(node)).groups()  # type: ignore[union-attr]
    numbers = count(int(number) + 1 if number else 2)
    stem = stem if number else f"{stem}-"
    free = (n for n in (f"{stem}{i:0{len(number)}}" for i in numbers) if n not in taken)
    name = name or next(free)
    status = {field: get(node, "status", field) for field in ("capacity", "allocatable")}
    labels = {
        key: name if value == name_of(node) else value for key, value in labels_of(node).items()
    }
    taints = [
        taint
        for taint in get(node, "spec", "taints", default=())
        if not taint["key"].startswith(MANAGED_TAINT_PREFIXES)
    ]
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name, "labels": labels},
            "spec": {"taints": taints} if taints else {},
            "status": status,
        }
    )


def next_machine(
    world: World, node: Obj, nodes: Iterable[Obj], *, joined: bool = True
) -> tuple[Any, ...]:
    """Return the function and arguments, after the world, that add a machine to a running cluster.

    The machine gets the next free IP address and the same container runtime as the other nodes.
    """
    machines = [part for part in world.components.values() if isinstance(part, Kubelet)]
    runtimes = [part for part in world.components.values() if isinstance(part, Runtime)]
    kinds = {kind: name for name, kind in RUNTIME_CLASSES.items()}
    flavour = kinds.get(type(runtimes[0]), "containerd") if runtimes else "containerd"
    servers = tuple(name for name in world.components if name.startswith("apiserver-"))
    dual = bool(machines) and len(machines[0].addresses) > 1
    families = ("IPv4", "IPv6") if dual else ("IPv4",)
    taken = [address for known in nodes for address in get_internal_ips(known)]
    taken += [machine.address for machine in machines]
    numbers = count(len(machines) + 1)
    number = next(n for n in numbers if str(FIRST_ADDRESS + n) not in taken)
    proxies = [part for part in world.components.values() if isinstance(part, KubeProxy)]
    in_pods = any(part.in_pod for part in proxies)
    settled = (flavour, families, "", in_pods, (CLUSTER_DNS,), None, joined)
    return add_node, node, number, servers, *settled


def remove_machine(world: World, name: str) -> None:
    """Remove a machine and everything that runs on it."""
    runtime = world.components.get(f"runtime/{name}")
    parts = [f"{role}/{name}" for role in NODE_ROLES]
    # Stop the components in reverse startup order.
    for part in reversed([*parts, *getattr(runtime, "processes", lambda: ())()]):
        if part in world.components:
            world.stop_component(part)
            world.remove(part)
    shared, fabric = get_shared_informers(world), world.components[FABRIC]
    if shared is not None:
        shared.subscribers.pop(name, None)
    assert isinstance(fabric, Fabric)
    fabric.leave(f"kernel/{name}")


def materialize_imported_node(world: World, node: Obj, number: int) -> None:
    """Give an imported hollow node its own components (see `imported_nodes.py`)."""
    address = next(iter(get_internal_ips(node)), str(FIRST_ADDRESS + number))
    fleet = world.components[SHARED]
    dns = find_cluster_dns(fleet.informers["services"])
    add_node(world, node, number, fleet.servers, address=address, cluster_dns=dns)
    world.components[f"kernel/{name_of(node)}"].complete_ns = fleet.whole[name_of(node)]


def materialize_hollow_node(world: World, node: Obj, number: int) -> None:
    """Give a simulated hollow node its own components (see `hollow_nodes.py`)."""
    fleet, name = world.components[SHARED], name_of(node)
    host, since = fleet.hand_over_node(name)
    kernel = Kernel(f"kernel/{name}")
    kernel.booted_ns, kernel.last_offset = fleet.booted_ns, host.offset
    kernel.complete_ns = fleet.whole[name]
    world.add(kernel, start=False)
    kernel.stopped = False
    address = str(FIRST_ADDRESS + number)
    add_node(world, node, number, fleet.servers, address=address, since=since)
    if SHARED in world.links.groups:
        # During a partition the node stays on the side that it was on as a hollow node.
        side = world.links.groups[SHARED]
        world.links.groups.update({f"{role}/{name}": side for role in NODE_ROLES})
    runtime = world.components[f"runtime/{name}"]
    for image, due in host.images:
        if due <= world.now:
            runtime.images.put(image)
        else:
            runtime.after((due - world.now) / SECOND, "pulled", f"kubelet/{name}", 0, image)


def find_cluster_dns(services: Iterable[Obj]) -> tuple[str, ...]:
    """Return the ClusterIP of the DNS Service, which is called kube-dns whichever server implements
    it.
    """
    for service in services:
        if labels_of(service).get("k8s-app") == "kube-dns" or name_of(service) == "kube-dns":
            address = get(service, "spec", "clusterIP", default="")
            if address not in ("", "None"):
                return (str(address),)
    return (CLUSTER_DNS,)
