"""A cluster on the learner's computer, together with what its tool knows about it."""

from __future__ import annotations

import builtins
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple, Protocol

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, labels_of, name_of
from kubelab.api.rest import MERGE_PATCH
from kubelab.tools.standins.invocation import CommandError

CONTROL_PLANE_ROLE = "node-role.kubernetes.io/control-plane"
EXCLUDED_FROM_LOAD_BALANCERS = "node.kubernetes.io/exclude-from-external-load-balancers"
REGISTER_TIMEOUT_SECONDS = 30
# The components that run outside any node unless kubeadm set up the cluster.
CONTROL_PLANE_COMPONENTS = ("etcd-1", "apiserver-1", "controller-manager", "scheduler")
METRICS_SERVER = "metrics-server"


class ManagedCluster(ClusterLike, Protocol):
    """The members of `Cluster` that the stand-ins use."""

    def apply(self, manifest: Any) -> builtins.list[Obj]: ...
    def delete(self, kind: str, name: str | None = ..., namespace: str = ...) -> Obj: ...
    def join_node(self, manifest: Mapping[str, Any]) -> None: ...


class PortMapping(NamedTuple):
    """A port of the learner's computer that leads to a port of a node.

    A `host_port` of 0 stands for any free port. An empty `node` stands for k3d's load balancer,
    which forwards to all nodes.
    """

    host_port: int
    node_port: int
    node: str = ""


@dataclass(eq=False)
class LocalCluster:
    """A cluster that `tool` (`minikube`, `kind`, `k3d` or `kubelab`) created under `name`.

    Attributes:
        options: The arguments of `Cluster`, other than its nodes, seed and start time.
        is_paused: Whether `minikube pause` has stopped the control plane.
        addons: The minikube add-ons that are enabled.
        tunneled_services: The ClusterIP Services that were opened with `minikube service`.
        has_tunnel: Whether LoadBalancers listen on their own port numbers on loopback.
        deleted_nodes: The machines that were removed from the cluster and stay powered off.
    """

    tool: str
    name: str
    cluster: ManagedCluster
    port_mappings: Sequence[PortMapping] = ()
    options: Mapping[str, object] = field(default_factory=dict)
    is_running: bool = True
    is_paused: bool = False
    addons: list[str] = field(default_factory=list)
    tunneled_services: list[str] = field(default_factory=list)
    has_tunnel: bool = False
    deleted_nodes: list[str] = field(default_factory=list)

    @property
    def context(self) -> str:
        """The name of the cluster's kubeconfig context."""
        return get_context_name(self.tool, self.name)

    @property
    def nodes(self) -> list[str]:
        """The names of the machines, with the control plane first."""
        with self.cluster.lock:
            names = [name for name in self.cluster.machines if name not in self.deleted_nodes]
            leaders = [
                name_of(node)
                for node in self.list_objects("Node")
                if CONTROL_PLANE_ROLE in labels_of(node)
            ]
        return sorted(names, key=lambda name: (name not in leaders, len(name), name))

    def list_simulated_nodes(self) -> list[str]:
        """Return the nodes whose runtime is up. The hollow nodes of a large cluster have none."""
        with self.cluster.lock:
            components = self.cluster.world.components
            runtimes = {node: components.get(f"runtime/{node}") for node in self.nodes}
            return [node for node, runtime in runtimes.items() if runtime and not runtime.stopped]

    def list_objects(self, kind: str, namespace: str | None = None) -> list[Obj]:
        """List stored objects. This works even when the API server is down."""
        with self.cluster.lock:
            return self.cluster.moment().list(kind, namespace)

    def find_object(self, kind: str, name: str, namespace: str = "") -> Obj | None:
        with self.cluster.lock:
            return self.cluster.moment().find(self.cluster.row_of(kind), name, namespace)

    def require_node(self, name: str) -> str:
        """Return the name of a node, or of the first node if `name` is empty."""
        nodes = self.nodes
        for candidate in (name, f"{self.context}-{name}") if name else nodes:
            if candidate in nodes:
                return candidate
        raise CommandError(
            f"error: {self.context} has no node {name!r}; its nodes are {', '.join(nodes)}"
        )

    def is_powered_on(self, node: str) -> bool:
        return self.is_running and not self.is_stopped(f"kernel/{node}")

    def is_stopped(self, component: str) -> bool:
        with self.cluster.lock:
            part = self.cluster.world.components.get(component)
            return part is not None and part.stopped

    def is_control_plane(self, node: str) -> bool:
        return CONTROL_PLANE_ROLE in labels_of(self.find_object("Node", node) or Obj())

    def get_node_address(self, node: str) -> str:
        addresses = get(self.find_object("Node", node), "status", "addresses", default=())
        return next((row["address"] for row in addresses if row["type"] == "InternalIP"), "")

    def is_node_ready(self, node: str) -> bool:
        obj = self.find_object("Node", node)
        return obj is not None and is_ready(obj)

    def is_available(self, deployment: str, namespace: str) -> bool:
        """Check whether a Deployment has a ready pod."""
        obj = self.find_object("Deployment", deployment, namespace)
        return bool(get(obj, "status", "readyReplicas"))

    def add_node(self, manifest: Mapping[str, Any]) -> None:
        """Add a worker node."""
        self.cluster.join_node(strip_labels(manifest))
        label_node(self.cluster, manifest)

    def get_revision(self) -> int:
        with self.cluster.lock:
            return self.cluster.moment().revision

    def power_off(self) -> None:
        """Stop every node and the control plane. Disks and etcd keep their contents."""
        for node in self.nodes:
            if self.is_powered_on(node):
                self.cluster.faults.stop_node(node)
        for component in self._list_standalone_components():
            self.cluster.faults.stop(component)
        self.is_running = False

    def power_on(self) -> None:
        for component in self._list_standalone_components():
            self.cluster.faults.start(component)
        for node in self.nodes:
            self.cluster.faults.start_node(node)
        self.is_running = True
        self.set_paused(False)

    def set_paused(self, is_paused: bool) -> None:
        """Stop or restart the API server, controllers and scheduler. Pods keep running."""
        if is_paused != self.is_paused:
            faults = self.cluster.faults
            for component in CONTROL_PLANE_COMPONENTS[1:]:
                (faults.stop if is_paused else faults.start)(component)
            self.is_paused = is_paused

    def _list_standalone_components(self) -> tuple[str, ...]:
        with self.cluster.lock:
            names = list(self.cluster.world.components)
        is_kubeadm = any(name.startswith("systemd/") for name in names)
        return (*(() if is_kubeadm else CONTROL_PLANE_COMPONENTS), METRICS_SERVER)


def label_node(cluster: ManagedCluster, manifest: Mapping[str, Any]) -> None:
    """Give a new node the labels of its manifest, once it has registered."""
    name, kind = manifest["metadata"]["name"], cluster.row_of("Node")
    cluster.run_until(lambda _: cluster.moment().find(kind, name), REGISTER_TIMEOUT_SECONDS)
    labels = dict(manifest["metadata"]["labels"])
    if not manifest["spec"].get("taints"):
        # A control plane node that runs workloads also receives traffic from load balancers.
        labels.setdefault(EXCLUDED_FROM_LOAD_BALANCERS, None)
    patch = {"metadata": {"labels": labels}}
    cluster.request("PATCH", f"/api/v1/nodes/{name}", patch, {"Content-Type": MERGE_PATCH})


def strip_labels(manifest: Mapping[str, Any], keep: Sequence[str] = ()) -> dict[str, Any]:
    """Return a Node manifest without its labels, many of which a kubelet may not set itself."""
    labels = {key: value for key, value in manifest["metadata"]["labels"].items() if key in keep}
    return {**manifest, "metadata": {**manifest["metadata"], "labels": labels}}


def get_context_name(tool: str, name: str) -> str:
    """Return the name of the kubeconfig context that a tool creates for a cluster."""
    return f"{tool}-{name}" if tool in ("kind", "k3d") else name
