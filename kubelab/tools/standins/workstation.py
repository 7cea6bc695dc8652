"""The learner's computer, as the stand-ins see it.

This class keeps everything in memory and waits in simulated time. The background process of
`kubelab start` overrides the methods at its end, in order to serve the clusters on real sockets.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any

from kubelab.api.names import validate_dns1123_subdomain
from kubelab.api.objects import get
from kubelab.tools.standins import routes
from kubelab.tools.standins.containers import Engine
from kubelab.tools.standins.images import Docker
from kubelab.tools.standins.invocation import CommandError, NotSimulated
from kubelab.tools.standins.local_cluster import (
    CONTROL_PLANE_ROLE,
    LocalCluster,
    ManagedCluster,
    PortMapping,
    get_context_name,
    label_node,
    strip_labels,
)
from kubelab.tools.standins.ports import OpenRoute, PortTable
from kubelab.tools.standins.routes import Destination, Route

# The tool and name of a cluster that no stand-in created.
KUBELAB = "kubelab"
MAX_CLUSTERS = 10
MAX_NAME_LENGTH = 40
BOOT_TIMEOUT_SECONDS = 120
# How long Services and Ingresses take to learn the new addresses of restarted pods.
CONVERGE_SECONDS = 3


class Workstation:
    """The clusters, images, containers and open ports of one learner.

    Args:
        cluster_class: The `Cluster` class, which this package cannot import.
        cluster: An existing cluster, which becomes the current one under the name `kubelab`.
    """

    def __init__(
        self, cluster_class: Callable[..., ManagedCluster], cluster: ManagedCluster | None = None
    ) -> None:
        self.cluster_class = cluster_class
        # The clusters by context name. The one that was selected most recently comes last.
        self.clusters: dict[str, LocalCluster] = {}
        self.docker = Docker()
        self.engine: Engine | None = None
        # The settings of `minikube config` and `minikube profile`.
        self.minikube_config: dict[str, str] = {}
        self.ports = PortTable()
        if cluster is not None:
            self.clusters[KUBELAB] = LocalCluster(KUBELAB, KUBELAB, cluster, has_tunnel=True)

    # Finding clusters.

    @property
    def current(self) -> LocalCluster | None:
        """The running cluster that was started or selected most recently."""
        return next(reversed(self.list_running()), None)

    def list_running(self) -> list[LocalCluster]:
        return [local for local in list(self.clusters.values()) if local.is_running]

    def list_clusters(self, tool: str) -> list[LocalCluster]:
        """Return the clusters that a tool created, sorted by name."""
        own = [local for local in self.clusters.values() if local.tool == tool]
        return sorted(own, key=lambda local: local.name)

    def find_context(self, context: str) -> LocalCluster | None:
        return self.clusters.get(context)

    def find_cluster(self, tool: str, name: str) -> LocalCluster | None:
        local = self.clusters.get(get_context_name(tool, name))
        return local if local is not None and local.tool == tool else None

    def find_substitute(self, tool: str) -> LocalCluster | None:
        """Return the cluster to use when a lab sheet assumes that its tool already has one."""
        return None if self.list_clusters(tool) else self.current

    def use_context(self, context: str) -> bool:
        """Make a cluster the current one. Return False if there is no such context."""
        if context not in self.clusters:
            return False
        others = {name: local for name, local in self.clusters.items() if name != context}
        self.clusters = {**others, context: self.clusters[context]}
        return True

    # The life cycle of a cluster.

    def create_cluster(
        self,
        tool: str,
        name: str,
        nodes: int | Sequence[Mapping[str, Any]],
        *,
        port_mappings: Sequence[PortMapping] = (),
        prepare: Callable[[LocalCluster], None] | None = None,
        **options: object,
    ) -> LocalCluster:
        """Create a cluster, let `prepare` install its add-ons, and make it the current one.

        `options` are passed to `Cluster`.
        """
        context = get_context_name(tool, name)
        if context in self.clusters:
            owner = self.clusters[context].tool
            raise CommandError(f"error: {owner} already has a cluster named {context!r}")
        if len(self.clusters) >= MAX_CLUSTERS:
            raise CommandError(f"kubelab: at most {MAX_CLUSTERS} clusters can exist; delete one.")
        self.check_context(context)
        self.check_ports([mapping.host_port for mapping in port_mappings])
        cluster = boot_cluster(
            self.cluster_class, nodes, {**options, **self.get_cluster_options(context)}
        )
        local = LocalCluster(
            tool, name, cluster, port_mappings, options, has_tunnel=tool == KUBELAB
        )
        if prepare is not None:
            prepare(local)
        self.docker.publish_all(local)
        self.attach(local)
        self.clusters = {**self.clusters, context: local}
        self.update_ports()
        return local

    def start_cluster(self, local: LocalCluster) -> None:
        """Start a stopped cluster and make it the current one."""
        self.check_context(local.context)
        if not local.is_running:
            self.check_ports([mapping.host_port for mapping in local.port_mappings])
            self.catch_up(local.cluster)
            since = local.cluster.now
            local.power_on()
            local.cluster.run_until(lambda _: _has_restarted(local, since), BOOT_TIMEOUT_SECONDS)
            local.cluster.run(CONVERGE_SECONDS)
            self.docker.publish_all(local)
        self.attach(local)
        self.use_context(local.context)
        self.update_ports()

    def stop_cluster(self, local: LocalCluster) -> None:
        if local.is_running:
            self.detach(local)
            local.power_off()
            self.update_ports()

    def delete_cluster(self, local: LocalCluster) -> None:
        self.detach(local)
        del self.clusters[local.context]
        self.update_ports()

    def get_engine(self) -> Engine:
        """Return the machine that runs the containers of `docker run`, creating it if needed."""
        if self.engine is None:
            self.engine = Engine(self.cluster_class(1, dns=False, **self.get_cluster_options("")))
        return self.engine

    # Ports.

    def check_ports(self, ports: Sequence[int]) -> None:
        """Raise CommandError if one of the ports that the learner asked for is taken."""
        self.update_ports()
        for index, port in enumerate(ports):
            if port and port in ports[:index]:
                raise CommandError(f"error: the host port {port} is mapped twice")
            if port and self.is_port_taken(port):
                users = [entry.route for entry in self.ports.routes if entry.port == port]
                user = f"{users[0].name} in {users[0].context}" if users else "another program"
                raise CommandError(
                    f"error: port {port} on this computer is already in use by {user}; "
                    "free it or choose another host port"
                )

    def is_port_taken(self, port: int) -> bool:
        return self.ports.is_taken(port)

    def update_ports(self) -> list[OpenRoute]:
        """Bring the open ports up to date with the clusters and containers, and return them."""
        self.ports.update(self._iter_routes())
        return self.ports.routes

    def _iter_routes(self) -> Iterator[Route]:
        if self.engine is not None:
            yield from self.engine.find_routes()
        for local in reversed(self.list_running()):
            yield from self.find_routes(local)

    def find_routes(self, local: LocalCluster) -> list[Route]:
        return routes.find_routes(local)

    def resolve(self, host: str, port: int) -> Destination | None:
        """Return where a host and port lead from this computer, or None if nothing listens."""
        self.update_ports()
        return self.ports.resolve(host, port)

    # The methods that a real computer implements differently.

    def get_cluster_options(self, context: str) -> dict[str, object]:
        """Return the seed and the start time of a new cluster."""
        times = [local.cluster.now for local in self.clusters.values()]
        return {"seed": context, "epoch": max(times, default=None)}

    def check_context(self, context: str) -> None:
        """Raise CommandError if a context of this name cannot be added to the kubeconfig."""

    def catch_up(self, cluster: ManagedCluster) -> None:
        """Advance a stopped cluster over the time for which it was stopped."""

    def attach(self, local: LocalCluster) -> None:
        """Make a running cluster available to kubectl, as the current context."""

    def detach(self, local: LocalCluster) -> None:
        """Withdraw a cluster from kubectl."""

    def wait_until(
        self, cluster: ManagedCluster, condition: Callable[[], bool], timeout: float
    ) -> bool:
        """Wait until a condition is true, or return False after `timeout` seconds."""
        return cluster.run_until(lambda _: condition(), timeout)

    def open_dashboard(self, local: LocalCluster, port: int = 0, hub_prefix: str = "") -> str:
        """Return the URL of a cluster's workbench, or "" if there is none."""
        return ""

    def get_kubeconfig(self, local: LocalCluster) -> str:
        """Return a kubeconfig file for one cluster."""
        raise NotSimulated(
            "a kubeconfig file for this terminal",
            f"kubectl already knows the cluster as the context {local.context}.",
        )

    def export_kubeconfig(self, local: LocalCluster, path: str) -> str:
        """Add a cluster's context to a kubeconfig file, and return the file's path.

        Without a path, the file is the one that kubectl already uses.
        """
        return self.get_kubeconfig(local)


def boot_cluster(
    cluster_class: Callable[..., ManagedCluster],
    nodes: int | Sequence[Mapping[str, Any]],
    options: Mapping[str, object],
) -> ManagedCluster:
    """Create a cluster, and advance it until its nodes are ready and have their labels."""
    # The role tells `Cluster` which nodes kubeadm sets up as the control plane, and minikube's
    # label where their etcd mounts its certificates.
    kept = [CONTROL_PLANE_ROLE, "minikube.k8s.io/name"] if options.get("control_plane") else []
    manifests = [] if isinstance(nodes, int) else nodes
    stripped = [
        strip_labels(one, kept if CONTROL_PLANE_ROLE in one["metadata"]["labels"] else ())
        for one in manifests
    ]
    cluster = cluster_class(stripped or nodes, **options)
    cluster.settle(BOOT_TIMEOUT_SECONDS)
    for manifest in manifests:
        label_node(cluster, manifest)
    cluster.settle(BOOT_TIMEOUT_SECONDS)
    return cluster


def validate_cluster_name(name: str) -> str:
    """Return a cluster name, or raise CommandError if nodes cannot be named after it."""
    if len(name) > MAX_NAME_LENGTH or validate_dns1123_subdomain(name):
        raise CommandError(
            f"error: {name!r} is not a valid cluster name; use at most {MAX_NAME_LENGTH} lowercase "
            "letters, digits, dashes and dots"
        )
    return name


def _has_restarted(local: LocalCluster, since: datetime) -> bool:
    """Check whether the cluster's controllers and own pods are back after a restart."""
    timestamp = since.strftime("%Y-%m-%dT%H:%M:%SZ")
    lease = local.find_object("Lease", "kube-controller-manager", "kube-system")
    has_leader = get(lease, "spec", "renewTime", default="") > since.strftime(
        "%Y-%m-%dT%H:%M:%S.%fZ"
    )
    return has_leader and all(
        status.get("ready")
        and get(status, "state", "running", "startedAt", default="") >= timestamp
        for namespace in ("kube-system", "ingress-nginx")
        for pod in local.list_objects("Pod", namespace)
        if get(pod, "status", "phase") == "Running"
        for status in get(pod, "status", "containerStatuses", default=())
    )
