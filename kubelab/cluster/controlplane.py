"""A kubeadm control plane: nodes that run its four components as static pods.

With `control_plane="kubeadm"`, the files and objects of every phase of `kubeadm init` are in place
from the start, and clients know all API servers. With `"manual"`, the machines are empty.

Upstream: `kubeadm init`, and `kubeadm join --control-plane` for the second and third nodes.
"""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import ip_address
from typing import cast

from kubelab.addons import defaults
from kubelab.api.formats.manifests import load_configuration
from kubelab.api.formats.yamltext import to_yaml
from kubelab.api.objects import Obj, freeze, labels_of, name_of, with_, without
from kubelab.cluster import nodes
from kubelab.network import load_balancer
from kubelab.network.apiserver_endpoint import ApiServerEndpoint
from kubelab.node.kubeadm import certificates, manifests, objects
from kubelab.node.kubeadm.packages import apply_file_mode
from kubelab.node.kubeadm.processes import FIRST_NODE
from kubelab.node.kubelet.static_pods import DIRECTORY
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.sim.kernel import World, to_datetime

MINIKUBE_LABEL = "minikube.k8s.io/name"
ROLE_LABEL = ("metadata", "labels", objects.ROLE)


def get_control_plane_hosts(
    count: int, given: Sequence[Obj] = ()
) -> list[manifests.ControlPlaneNode]:
    """Return the control plane machines. The first has the API server address that pods use.

    They are named after the `given` Node manifests, if there are any.
    """
    first = ip_address(nodes.CONTROL_PLANE)
    names = [name_of(node) for node in given] or [
        FIRST_NODE,
        *(f"{FIRST_NODE}-{number}" for number in range(2, count + 1)),
    ]
    members = tuple((name, str(first + place)) for place, name in enumerate(names))
    return [manifests.ControlPlaneNode(name, address, members) for name, address in members]


def add_control_plane(
    world: World, servers: tuple[str, ...], runtime: str, given: Sequence[Obj] = ()
) -> None:
    """Add a control plane machine for each API server, and write its certificates and manifests."""
    slots = get_control_plane_hosts(len(servers))
    for index, host in enumerate(get_control_plane_hosts(len(servers), given)):
        _add_host(world, host, servers, runtime, given[index] if given else None)
        machine = cast(Runtime, world.components[f"runtime/{host.name}"])
        machine.control_plane_slot = slots[index].name
        if index:
            world.add(ApiServerEndpoint(host.address, servers[index], f"kernel/{host.name}"))


def add_empty_machines(
    world: World, count: int, servers: tuple[str, ...], runtime: str, given: Sequence[Obj]
) -> None:
    """Add the machines for a control plane, and the load balancer in front of them."""
    from kubelab.network.plugin_manifests import POD_NETWORK, POD_NETWORK_PATH

    load_balancer.add_load_balancer(world)
    for index, host in enumerate(get_control_plane_hosts(count, given)):
        node = given[index] if given else nodes.build_node_manifests(1)[0]
        node = with_(without(node, ROLE_LABEL), ("metadata", "name"), host.name)
        offset = _get_offset(host)
        nodes.add_node(world, node, offset, servers, runtime, proxy_in_pod=True, joined=False)
        machine = world.components[f"runtime/{host.name}"]
        machine.disk.write(POD_NETWORK_PATH, POD_NETWORK)
        machine.control_plane_slot = "" if index else FIRST_NODE


def _get_offset(host: manifests.ControlPlaneNode) -> int:
    # Control plane addresses precede those of the worker nodes, so this offset is negative.
    return int(ip_address(host.address)) - int(nodes.FIRST_ADDRESS)


def _add_host(
    world: World,
    host: manifests.ControlPlaneNode,
    servers: tuple[str, ...],
    runtime: str,
    given: Obj | None,
) -> None:
    is_minikube = False
    # A kubelet may not give its node a role or minikube's label, so both are added later.
    if given and MINIKUBE_LABEL in labels_of(given):
        is_minikube, given = True, without(given, ("metadata", "labels", MINIKUBE_LABEL))
    node = (given and without(given, ROLE_LABEL)) or {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": host.name},
        "spec": {"taints": [{"key": objects.ROLE, "effect": "NoSchedule"}]},
    }
    status = {
        "capacity": nodes.RESOURCES,
        "allocatable": nodes.RESOURCES,
        "images": [
            {"names": [image], "sizeBytes": 80_000_000} for image in manifests.list_images()
        ],
    }
    node = {**node, "status": {**status, **(node.get("status") or {})}}
    nodes.add_node(world, freeze(node), _get_offset(host), servers, runtime, proxy_in_pod=True)
    machine = cast(Runtime, world.components[f"runtime/{host.name}"])
    disk = machine.disk
    for path, text in certificates.create_pki_files(
        host, to_datetime(world.now), world.pki_seed
    ).items():
        disk.write(path, apply_file_mode(path, text))
        if path.endswith("/admin.conf"):
            # `kubeadm init` instructs the administrator to make this copy.
            disk.write("/root/.kube/config", text)
    disk.write("/var/lib/etcd/member/snap/db", "")
    files = manifests.create_manifests(host)
    if is_minikube:
        files["etcd.yaml"] = _mount_minikube_certificates(files["etcd.yaml"])
    for name, text in files.items():
        disk.write(f"{DIRECTORY}/{name}", apply_file_mode(f"{DIRECTORY}/{name}", text))
        machine.generated_files[f"{DIRECTORY}/{name}"] = text


def _mount_minikube_certificates(text: str) -> str:
    """Make etcd's manifest mount its certificates where minikube keeps them, too."""
    pod = load_configuration(text)
    mount = {"mountPath": manifests.MINIKUBE_CERTS, "name": "etcd-certs"}
    pod["spec"]["containers"][0]["volumeMounts"].append(mount)
    return to_yaml(freeze(pod))


def build_kubeadm_objects(
    world: World, count: int, cidrs: str, given: Sequence[Obj] = ()
) -> list[Obj]:
    """Return the API objects that kubeadm creates in a new cluster."""
    known = get_control_plane_hosts(count, given)
    authority = certificates.create_ca("ca", to_datetime(world.now), world.pki_seed)
    (proxy,) = defaults.build_kube_proxy_objects(cidrs)
    return [
        *map(objects.mark_control_plane, known),
        *objects.create_objects(known[0], authority, proxy),
    ]
