"""Fault injection: stopped components, network partitions, failed nodes and full disks.

A fault enters the simulation as an event from the actor `you`, like any other call. Its
consequences can therefore be traced back to it, and a replay reproduces it at the same moment.
"""

from __future__ import annotations

from collections.abc import Iterable
from difflib import get_close_matches
from typing import TYPE_CHECKING, Any, cast

from kubelab.api.client.sharedinformers import OnDemand
from kubelab.api.references import NameOrObject, to_text
from kubelab.control_plane.etcd.server.member import Member
from kubelab.control_plane.etcd.status import is_announced
from kubelab.node.kubelet.hollow.imported_nodes import ImportedNodes
from kubelab.sim import faults
from kubelab.sim.faults import LinkFaultInjector, LinkFaults
from kubelab.sim.interface import arguments, notices
from kubelab.sim.kernel import World, to_datetime
from kubelab.sim.links import OUTSIDE, get_role
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster
    from kubelab.network.kernel import Kernel

# Components of the simulator itself, which cannot fail.
SIMULATOR_COMPONENTS = ("you", "faults", "clock", "load")
# The informers that a large cluster's nodes share. They cannot fail either.
SHARED = "kubelets"
# How long systemd waits before it restarts a kubelet that has exited.
RESTART_SECONDS = 10.0
# The roles that error messages use as examples of component names.
EXAMPLES = ("scheduler", "controller-manager", "apiserver", "kubelet")
# The processes of one node, in the order in which a node starts them.
NODE_ROLES = (
    "kernel",
    "runtime",
    "systemd",
    "kubelet",
    "kubelet-login",
    "kube-proxy",
    "kube-network-policies",
    "resolver",
    "tools",
)
# The fields of a pod spec that list containers.
CONTAINER_FIELDS = ("initContainers", "containers", "ephemeralContainers")
ALIASES = {
    "kube-scheduler": "scheduler",
    "kube-controller-manager": "controller-manager",
    "kube-apiserver": "apiserver-1",
    "apiserver": "apiserver-1",
    "etcd": "etcd-1",
}


def get_static_pod_host(world: World, component: str) -> str:
    """Return the node that runs a component as a static pod, or an empty string if none does."""
    machines = [name.partition("/")[2] for name in world.components if name.startswith("systemd/")]
    if not machines:
        return ""
    # Only a cluster that kubeadm set up needs this.
    from kubelab.node.kubeadm.processes import locate_manifest

    slot, _ = locate_manifest(component)
    for node in machines if slot else ():
        if getattr(world.components.get(f"runtime/{node}"), "control_plane_slot", "") == slot:
            return node
    return ""


class FaultInjector(LinkFaultInjector):
    """The component named `faults`, which applies faults inside the simulation."""

    def start(self) -> None:
        # Kubelets that exited during startup, with their restart timers.
        self.failing: dict[str, int] = {}
        # Nodes that are shutting down, with their power-off timers.
        self.leaving: dict[str, int] = {}
        # The seconds that each node's last shutdown reserves for critical pods.
        self.critical_seconds: dict[str, int] = {}
        # The event IDs of each component's last fault, the last partition and the last heal.
        self.last: dict[str, int | None] = {}
        self.cut: int | None = None
        self.mended: int | None = None
        # The IDs of all events that stopped or started components, for the views.
        self.stops_and_starts: list[int] = []

    def list_lasting_events(self) -> list[int]:
        return [*self.stops_and_starts, self.cut or 0, self.mended or 0]

    def partition(self, groups: tuple[tuple[str, ...], ...]) -> None:
        for group in groups:
            if SHARED in self.world.components and SHARED not in group:
                self._unshare_informers(group)
        super().partition(groups)
        self.cut = self.world.current
        self.world.announce_fault()

    def _unshare_informers(self, names: tuple[str, ...]) -> None:
        """Give partitioned nodes their own informers instead of the shared ones."""
        for name in names:
            part: Any = self.world.components.get(name)
            if name.startswith("kubelet/") and not part.stopped:
                part.use_dedicated_watches()
            elif name.startswith("kernel/") and not part.stopped:
                part.ensure_rules()
            elif isinstance(part, OnDemand):
                part.ensure_started()

    def heal(self) -> None:
        super().heal()
        self.mended = self.world.current
        self.world.announce_fault()

    def halt(self, names: tuple[str, ...], node: str = "") -> None:
        """Stop components in reverse order. If `node` is given, that node loses power."""
        self.note(stopped=list(names), node=node)
        self.stops_and_starts.append(self.world.current or 0)
        self._set_power(node, on=False)
        self.cancel(self.leaving.pop(node, None))
        # A graceful shutdown is scheduled in advance, and containers may have started since.
        names = (
            *names,
            *(name for name in self._list_hosted_components(node) if name not in names),
        )
        for name in reversed(names):
            self.last[name] = self.world.current
            self.cancel(self.failing.pop(name, None))
            part: Any = self.world.components.get(name)
            if not node and isinstance(part, OnDemand):
                # Its rules outlive it, so they must be written before it stops.
                part.ensure_started()
            if part is not None:
                self.world.stop_component(name, alone=not node)
                if not node:
                    # In an opened cluster it has never run, but a later start must end this outage.
                    self.world.switches.setdefault(name, (self.world.current or 0,))
                    self._move_manifest(name, "manifests/", "")
        self.world.announce_fault()

    def begin(self, names: tuple[str, ...], node: str = "") -> None:
        """Restart components with empty memory."""
        self.note(started=list(names), node=node)
        self.stops_and_starts.append(self.world.current or 0)
        self._set_power(node, on=True)
        kernel = self.world.components.get(f"kernel/{node}")
        booting = kernel is not None and kernel.stopped
        for name in names:
            self.last[name] = self.world.current
            self.cancel(self.failing.pop(name, None))
            if node and name.startswith("kubelet") and f"systemd/{node}" in names:
                # systemd starts the kubelet at boot if its unit is enabled.
                continue
            part = self.world.components.get(name)
            if part is None:
                continue
            if booting and (get_role(name) not in NODE_ROLES or getattr(part, "in_pod", False)):
                # It runs in a container, so it starts when the kubelet restarts its pod.
                continue
            self._move_manifest(name, "", "manifests/")
            host = get_static_pod_host(self.world, name)
            if not host or name in self._list_hosted_components(host):
                self._start_component(name)

    def add_member(self, name: str) -> None:
        """Set up a new etcd member, and add it to the API servers' endpoints."""
        self.note(member=name)
        Member(name, joining=True).replace_namesake(self.world)
        for server in [one for one in self.world.components if get_role(one) == "apiserver"]:
            if name not in self.world.components[server].members:
                self.world.components[server].members += (name,)

    def _list_hosted_components(self, node: str) -> tuple[str, ...]:
        """Return the components that run in the containers of a node."""
        runtime: Any = self.world.components.get(f"runtime/{node}")
        return () if runtime is None else runtime.processes()

    def _set_power(self, node: str, *, on: bool) -> None:
        """Power a hollow imported node on or off. It has no components of its own to stop."""
        fleet = self.world.components.get(SHARED)
        if isinstance(fleet, ImportedNodes) and node in fleet.played:
            self.send(SHARED, "switch", node, on)

    def _move_manifest(self, name: str, old: str, new: str) -> None:
        """Move the manifest of a control plane component out of or into the kubelet's folder.

        The file moves at once, so that a power cut or another fault cannot overtake the move.
        """
        node = get_static_pod_host(self.world, name)
        if not node:
            return
        # Only a cluster that kubeadm set up needs these.
        from kubelab.node.kubeadm.manifests import KUBERNETES_DIR
        from kubelab.node.kubeadm.processes import locate_manifest

        _, file = locate_manifest(name)
        disk = self.world.components[f"runtime/{node}"].disk
        source, target = (
            disk.ensure_volume(f"{KUBERNETES_DIR}/{folder}".rstrip("/")) for folder in (old, new)
        )
        if file in source:
            target[file] = source.pop(file)
            if not self.world.components[f"kubelet/{node}"].stopped:
                self.send(f"kubelet/{node}", "file_changed", f"{KUBERNETES_DIR}/manifests/{file}")

    def _start_component(self, name: str) -> None:
        """Start a component. A kubelet exits if its runtime is down, and systemd retries."""
        role, _, machine = name.partition("/")
        runtime: Any = self.world.components.get(f"runtime/{machine}")
        if role == "kubelet" and f"systemd/{machine}" in self.world.components:
            self.send(f"systemd/{machine}", "start_kubelet")
            return
        if role == "kubelet" and runtime is not None and runtime.stopped:
            self.note(ends=name, error=runtime.unavailable())
            self.failing[name] = self.after(RESTART_SECONDS, "begin_again", name, background=True)
        else:
            self.world.begin(name)

    def begin_again(self, name: str) -> None:
        """Restart a kubelet that has exited, as systemd does."""
        self.note(again=name)
        del self.failing[name]
        self._start_component(name)

    def kill(self, runtime: str, namespace: str, pod: str, container: str) -> None:
        """Kill a container's process with SIGKILL."""
        self.note(pod=f"{namespace}/{pod}", container=container)
        self.send(runtime, "kill", namespace, pod, container)

    def expire(self, node: str, certificate: str) -> None:
        """Replace a certificate with an expired one."""
        # Imported lazily, because only kubeadm clusters need it.
        from kubelab.node.kubeadm.expiry import create_expired

        self.note(node=node, certificate=certificate)
        address = cast("Kernel", self.world.components[f"kernel/{node}"]).node_ip
        disk = self.world.components[f"runtime/{node}"].disk
        expired = create_expired(
            certificate, node, address, to_datetime(self.now), self.world.pki_seed, disk
        )
        self.send(f"runtime/{node}", "write_file", expired.path, expired.text)
        if expired.program:
            pod = f"{expired.program}-{node}"
            self.send(f"runtime/{node}", "kill", "kube-system", pod, expired.program)

    def fill(self, runtime: str, full: bool = True) -> None:
        """Fill or free a node's disk."""
        self.note(runtime=runtime, full=full)
        self.send(runtime, "fill_disk", full)

    def take_pids(self, runtime: str, gone: bool = True) -> None:
        """Exhaust or release a node's process IDs."""
        self.note(runtime=runtime, gone=gone)
        self.send(runtime, "take_pids", gone)

    def shut_down(
        self, names: tuple[str, ...], node: str, grace_seconds: int, critical_seconds: int
    ) -> None:
        """Notify a node's kubelet of a shutdown, and cut the power after the grace period."""
        self.note(node=node, grace_seconds=grace_seconds)
        self.send(f"kubelet/{node}", "shut_down", grace_seconds, critical_seconds)
        self.cancel(self.leaving.pop(node, None))
        self.critical_seconds[node] = critical_seconds
        self.leaving[node] = self.hold_for(
            grace_seconds, Subject("Node", node), Reason.POWER_OFF, ("halt", names, node)
        )


class Faults(LinkFaults):
    """Injects faults into a cluster. Available as `c.faults`.

    Each call returns immediately. Advance the simulation to see its consequences.

    Example:
        >>> c.faults.stop_node("node-1")
        >>> c.run_until("node/node-1 condition=Ready=Unknown")
        True
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def _inject_fault(self, verb: str, *args: Any) -> None:
        self._cluster.act("faults", verb, *args)

    def _resolve_component(self, name: str) -> tuple[str, ...]:
        components = self._cluster.world.components
        name = arguments.validate_text(name, "component", "scheduler")
        name = ALIASES.get(name, name)
        self._cluster.make_whole(name.partition("/")[2])
        if name == "coredns":
            return tuple(n for n in components if get_role(n) == "coredns")
        if name.startswith(OUTSIDE):
            raise ValueError(f"{name} is a real program, so stop its process to make it fail")
        if name not in components or name in (*SIMULATOR_COMPONENTS, SHARED):
            raise ValueError(f"there is no component {name!r}: {self._suggest_names(name)}")
        return (name,)

    def _suggest_names(self, name: str) -> str:
        """Suggest component names for an error message."""
        known = [
            n for n in self._cluster.world.components if n not in (*SIMULATOR_COMPONENTS, SHARED)
        ]
        if f"kubelet/{name}" in known:
            return (
                f"it is a node, with parts like 'kubelet/{name}'; "
                "for the whole node, use stop_node or start_node instead"
            )
        (near,) = get_close_matches(name, [*known, *ALIASES, "coredns"], 1) or [""]
        firsts = {get_role(n): n for n in reversed(known)}
        others = [firsts[role] for role in EXAMPLES if role in firsts and firsts[role] != near]
        shown = f"{', '.join(map(repr, others[:-1]))} and {others[-1]!r}"
        return f"the nearest is {near!r}, others are {shown}" if near else f"some are {shown}"

    def _get_node_components(self, name: str) -> tuple[str, ...]:
        components = self._cluster.world.components
        self._cluster.make_whole(arguments.validate_text(name, "node", "node-1"))
        node_components = tuple(
            f"{role}/{name}" for role in NODE_ROLES if f"{role}/{name}" in components
        )
        if not node_components:
            nodes = ", ".join(self._cluster.machines)
            raise ValueError(f"there is no node {name!r}; there are: {nodes}")
        processes = self._cluster.world.components[f"runtime/{name}"]
        return node_components + tuple(getattr(processes, "processes", lambda: ())())

    def stop(self, component: str) -> None:
        """Stop a component.

        Containers keep running when their kubelet or runtime stops, unless the runtime is Docker.

        Args:
            component: A name such as `scheduler`, `controller-manager`, `apiserver-1`, `etcd-1`,
                `kubelet/node-1`, `kube-proxy/node-1`, `runtime/node-1` or `coredns`.

        Raises:
            ValueError: The component does not exist.

        Example:
            >>> c.faults.stop("scheduler")
        """
        self._inject_fault("halt", self._resolve_component(component))

    def start(self, component: str) -> None:
        """Restart a stopped component. It keeps only the state on its disk.

        Args:
            component: The name of the component, as for `stop`, or of a newly added etcd member.

        Raises:
            ValueError: The component does not exist, or its node is powered off.

        Example:
            >>> c.faults.stop("scheduler")
            >>> c.faults.start("scheduler")
        """
        world = self._cluster.world
        if isinstance(component, str) and is_announced(world, component):
            self._inject_fault("add_member", component)
        names = self._resolve_component(component)
        node = get_static_pod_host(world, ALIASES.get(component, component))
        node = node or component.partition("/")[2]
        machine = world.components.get(f"kernel/{node}")
        if machine is not None and machine.stopped and component != machine.name:
            raise ValueError(f"{node} is powered off; call start_node({node!r}) first")
        self._inject_fault("begin", names)

    def stop_node(self, name: str) -> None:
        """Cut the power to a node, which stops everything on it immediately.

        Args:
            name: The name of the node.

        Raises:
            ValueError: The node does not exist.

        Example:
            >>> c.faults.stop_node("node-2")
        """
        self._inject_fault("halt", self._get_powered_components(name), name)

    def start_node(self, name: str) -> None:
        """Power a node on. Its components start and its containers are recreated.

        Args:
            name: The name of the node.

        Raises:
            ValueError: The node does not exist.

        Example:
            >>> c.faults.stop_node("node-2")
            >>> c.faults.start_node("node-2")
        """
        self._inject_fault("begin", self._get_powered_components(name), name)

    def _get_powered_components(self, name: str) -> tuple[str, ...]:
        """Return the components on a node. A hollow imported node has only its kubelet's name."""
        fleet = self._cluster.world.components.get(SHARED)
        played = isinstance(fleet, ImportedNodes) and name in fleet.played
        return (f"kubelet/{name}",) if played else self._get_node_components(name)

    def partition(self, *groups: Iterable[str]) -> None:
        """Split the network into groups that cannot reach each other, until `heal` is called.

        A second call replaces the first partition, and so reconnects what that one cut off. To cut
        off several groups, pass all of them, and the rest, in one call.

        Args:
            *groups: Lists of component or node names. A single group is isolated from everything
                else. `kernel/internet` represents the outside world, including image registries.

        Raises:
            ValueError: A name is unknown or appears in two groups.

        Example:
            >>> c.faults.partition(["node-1"], ["apiserver-1"])
        """
        resolved = [self._resolve_group(group) for group in groups]
        faults.check_groups(resolved)
        if len(resolved) == 1:
            # Like the user's other clients, the etcd client reaches both sides.
            known = [name for name in self._cluster.world.components if name != "you/etcd"]
            resolved.append(
                tuple(
                    n
                    for n in known
                    if n not in resolved[0]
                    and n not in SIMULATOR_COMPONENTS
                    and not n.startswith(OUTSIDE)
                )
            )
        self._inject_fault("partition", tuple(resolved))
        notice = faults.describe_replacement(self._cluster.trace[-1])
        if notice and notices.is_called_by_user():
            self._cluster.caches.of(notices.Notices).show("partition", notice)

    def _resolve_group(self, group: Iterable[str]) -> tuple[str, ...]:
        members: list[str] = []
        for name in faults.get_group_names(group):
            is_node = name in self._cluster.machines
            members += self._get_node_components(name) if is_node else self._resolve_component(name)
        return tuple(members)

    def set_latency(self, a: str, b: str, seconds: float) -> None:
        """Set the network latency between two components.

        Args:
            a: The name of one component.
            b: The name of the other component.
            seconds: The one-way latency.

        Raises:
            ValueError: A component does not exist, or the latency is negative.

        Example:
            >>> c.faults.set_latency("apiserver-1", "etcd-1", 0.05)
        """
        arguments.validate_number(seconds, "seconds")
        for one in self._resolve_component(a):
            for other in self._resolve_component(b):
                self._inject_fault("slow", one, other, seconds)

    def _resolve_etcd_member(self, name: str) -> str:
        (member,) = self._resolve_component(name)
        if get_role(member) != "etcd":
            raise ValueError(f"{name!r} is not an etcd member; expected etcd-1, etcd-2, …")
        return member

    def kill_container(
        self, pod: NameOrObject, container: str, namespace: str | None = None
    ) -> None:
        """Kill a container with SIGKILL.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its running pods.
            namespace: The namespace, if the name does not include one. The default is `default`.
            container: The name of the container. `POD` kills the sandbox, and with it the pod's
                network and all of its containers.

        Raises:
            ApiError: The pod does not exist.
            ValueError: The pod has no such container.

        Example:
            >>> c.faults.kill_container("pod/client", "client")
        """
        namespace, name, node = self._cluster.whereabouts(pod, namespace)
        known = self._cluster.moment().get("Pod", name, namespace)["spec"]
        listed = [one["name"] for field in CONTAINER_FIELDS for one in known.get(field) or ()]
        if arguments.validate_text(container, "container") not in (*listed, "POD"):
            raise ValueError(f"pod {to_text(pod)} has no container {container!r}; it has {listed}")
        self._inject_fault("kill", f"runtime/{node}", namespace, name, container)

    def expire(self, certificate: str = "apiserver", node: str = "") -> None:
        """Replace a certificate with one that expired an hour ago.

        Args:
            certificate: A name that `kubeadm certs renew` accepts, or `kubelet`.
            node: The node with the certificate. The default is `control-plane`, or `node-1` for
                `kubelet`.

        Raises:
            ValueError: The certificate does not exist, or the cluster does not use kubeadm.

        Example:
            >>> Cluster(nodes=1, control_plane="kubeadm").faults.expire("apiserver")
        """
        node = node or ("node-1" if certificate == "kubelet" else "control-plane")
        if "runtime/control-plane" not in self._cluster.world.components:
            raise ValueError(
                'only a Cluster(control_plane="kubeadm") has certificates that can expire'
            )
        # Imported lazily, because only kubeadm clusters need it.
        from kubelab.node.kubeadm import expiry

        name = arguments.validate_text(certificate, "certificate", "apiserver").removesuffix(
            ".conf"
        )
        self._get_node_components(node)
        if name not in expiry.NAMES or (name != "kubelet" and "control-plane" not in node):
            known = ", ".join(expiry.NAMES)
            raise ValueError(f"{node} has no certificate {certificate!r}; there are: {known}")
        self._inject_fault("expire", node, name)

    def fill_disk(self, node: str) -> None:
        """Fill a node's disk, which causes disk pressure.

        Args:
            node: The name of the node.

        Raises:
            ValueError: The node does not exist.

        Example:
            >>> c.faults.fill_disk("node-1")
        """
        self._get_node_components(node)
        self._inject_fault("fill", f"runtime/{node}")

    def free_disk(self, node: str) -> None:
        """Undo `fill_disk`.

        Args:
            node: The name of the node.

        Raises:
            ValueError: The node does not exist.

        Example:
            >>> c.faults.free_disk("node-1")
        """
        self._get_node_components(node)
        self._inject_fault("fill", f"runtime/{node}", False)

    def take_pids(self, node: str) -> None:
        """Exhaust a node's process IDs, as a fork bomb would.

        Args:
            node: The name of the node.

        Raises:
            ValueError: The node does not exist.

        Example:
            >>> c.faults.take_pids("node-1")
        """
        self._get_node_components(node)
        self._inject_fault("take_pids", f"runtime/{node}")

    def free_pids(self, node: str) -> None:
        """Undo `take_pids`.

        Args:
            node: The name of the node.

        Raises:
            ValueError: The node does not exist.

        Example:
            >>> c.faults.free_pids("node-1")
        """
        self._get_node_components(node)
        self._inject_fault("take_pids", f"runtime/{node}", False)

    def shutdown_node(self, node: str, grace_seconds: int = 30, critical_seconds: int = 10) -> None:
        """Shut a node down gracefully.

        Args:
            node: The name of the node.
            grace_seconds: The time that pods have to terminate before the power goes off.
            critical_seconds: The final part of that time, which is reserved for critical pods.

        Raises:
            ValueError: The node does not exist.

        Example:
            >>> c.faults.shutdown_node("node-1", grace_seconds=60)
        """
        arguments.check_integer(grace_seconds, "grace_seconds", 0)
        arguments.check_integer(critical_seconds, "critical_seconds", 0)
        self._inject_fault(
            "shut_down", self._get_node_components(node), node, grace_seconds, critical_seconds
        )
