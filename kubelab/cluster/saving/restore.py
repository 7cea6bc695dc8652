"""Brings a saved world back to life.

The servers in containers have lost their memory, and many need some time before they serve
requests. They therefore get a head start: the clock is set back, and they run on their machines
while the control plane and the kubelets are still stopped. When the clock reaches the time of
saving, whatever they wrote is replaced with the saved files and logs. Then the other components
start, find everything as the API describes it, and have nothing to repair.
Scripts have kept their state, and stand still until then.

None of this is recorded. The first event of the trace is the user's opening of the file.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from heapq import heappop
from typing import NamedTuple

from kubelab.api.client.client import Client
from kubelab.api.client.leaderelection import Candidate
from kubelab.api.objects import name_of
from kubelab.cluster.faults import NODE_ROLES, SHARED, get_static_pod_host
from kubelab.cluster.saving import gateways, nfs_volumes, scripts
from kubelab.cluster.saving.assembly import assemble_world, list_own_machines
from kubelab.cluster.saving.caches import RULE_WRITERS, StoredObjects
from kubelab.cluster.saving.generated import regenerate_manifests
from kubelab.cluster.saving.schema import SavedMachine, SavedWorld
from kubelab.control_plane.apiserver.storage.snapshot import Moment
from kubelab.network.fabric import FABRIC
from kubelab.node.kubeadm.processes import COMPONENTS as CONTROL_PLANE_PROGRAMS
from kubelab.node.kubeadm.review import review_node
from kubelab.node.programs.shell.saving.restore import ScriptRestorer
from kubelab.node.runtime import images
from kubelab.node.runtime.cri import checkpoint
from kubelab.node.runtime.cri.api import RUNNING
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.node.runtime.sessions import ScriptProgram
from kubelab.sim.kernel import INCARNATION, SEQ, TARGET, World
from kubelab.sim.links import get_role
from kubelab.sim.times import SECOND
from kubelab.sim.trace import Trace

# The head start of a program, which is longer if it took longer to open its ports.
HEAD_START_NS, MAX_HEAD_START_NS = 60 * SECOND, 3600 * SECOND
# A program that exits during its head start, perhaps because its database is not up yet, is
# started again after this long.
RETRY_NS = 5 * SECOND
# The components that a running program depends on.
MACHINE_ROLES = ("network", "internet", "kernel", "runtime", "resolver", "tools", "door")


class RunningContainer(NamedTuple):
    runtime: Runtime
    saved: checkpoint.SavedContainer

    @property
    def container(self) -> Container:
        return self.runtime.containers[self.saved.status.id]

    @property
    def is_control_plane(self) -> bool:
        slot, image = self.runtime.control_plane_slot, self.saved.config.image
        return bool(slot) and images.parse(image).last in CONTROL_PLANE_PROGRAMS


class WorldRestorer:
    """Builds the running `world` of a saved cluster. The caller then injects `iter_faults`."""

    def __init__(self, saved: SavedWorld) -> None:
        self.saved = saved
        self.world: World = assemble_world(saved)
        self._stopped = dict.fromkeys(saved.faults.stopped)
        moment = self._moment = Moment(self.world.components["etcd-1"].store)
        self._stored = StoredObjects(moment)
        self._moves = nfs_volumes.list_moves(moment.list("PersistentVolume"))
        # The files that got another name, for each earlier NFS volume that had files.
        self._merged: dict[str, list[str]] = {}
        self._machines = {
            name_of(one.manifest): nfs_volumes.move_mounts(one, self._moves)
            for one in list_own_machines(saved)
        }
        self._running = [
            RunningContainer(self.world.components[f"runtime/{node}"], container)
            for node, machine in self._machines.items()
            if not self._is_off(node)
            for container in machine.runtime.containers
            if container.status.state == RUNNING
        ]
        apps = [one for one in self._running if not (one.saved.component or one.is_control_plane)]
        self.world.now = min(map(self._get_start_ns, apps), default=saved.now_ns)
        # The scripts that continue, and why each of the others starts again, by container ID.
        self._continued: dict[str, ScriptRestorer] = {}
        self._restarted: dict[str, str] = {}
        self._resent: list[str] = []
        self._start_machines()
        self._give_head_start(apps)
        if saved.loads and (metrics := self.world.components.get("metrics-server")):
            # The file has no past CPU usage, so the first scrape would show busy pods as idle.
            metrics.first_results_ns = saved.now_ns + SECOND
        self._start_components()
        self._restore_secret_values()
        self._continue_scripts(apps)

    def _restore_secret_values(self) -> None:
        """Tell each runtime which values to mask, because its kubelet does not fetch them again."""
        store = Moment(self.world.components["etcd-1"].store)
        for node, machine in self._machines.items():
            namespaces = dict.fromkeys(one.config.namespace for one in machine.runtime.sandboxes)
            for secret in (one for name in namespaces for one in store.list("Secret", name)):
                self.world.components[f"runtime/{node}"].add_secret(secret)

    def list_process_records(self) -> list[dict[str, object]]:
        """Describe the processes that the head start has left, for the first event of the trace."""
        runtimes = (self.world.components[f"runtime/{node}"] for node in self._machines)
        containers = (one for runtime in runtimes for one in runtime.containers.values())
        return [record for one in containers if one.running for record in one.iter_records()]

    def _is_off(self, node: str) -> bool:
        return f"kernel/{node}" in self._stopped

    def _get_start_ns(self, container: RunningContainer) -> int:
        saved, now_ns = container.saved, self.saved.now_ns
        head_start = min(max(HEAD_START_NS, saved.startup_ns + RETRY_NS), MAX_HEAD_START_NS)
        return min(max(now_ns - head_start, saved.status.started_ns, self.world.epoch), now_ns)

    def _advance(self, until_ns: int = 0) -> None:
        """Handle the events up to a time, or those that are due now, without recording them.

        Each one gets the ID 1, so that whatever follows from it is attributed to the first event.
        """
        world = self.world
        until_ns = max(until_ns, world.now)
        while world.is_due(until_ns):
            if not self._drop_obsolete_event():
                world.step()
                world.trace = Trace()
        world.now = until_ns

    def _drop_obsolete_event(self) -> bool:
        """Drop the next event if `step` would skip it, and so handle one that is not due yet."""
        world = self.world
        heap = min((heap for heap in (world.work, world.periodic) if heap), key=lambda one: one[0])
        entry = heap[0]
        is_obsolete = entry[SEQ] in world.cancelled
        if entry[INCARNATION] is not None and not is_obsolete:
            part = world.components.get(entry[TARGET])
            is_obsolete = part is None or part.stopped or part.incarnation != entry[INCARNATION]
        if is_obsolete:
            world.cancelled.pop(heappop(heap)[SEQ], None)
        return is_obsolete

    def _start(self, names: Iterable[str]) -> None:
        for name in list(names):
            self.world.begin(name)
        self._advance()

    def _start_machines(self) -> None:
        """Boot the machines with their disks, addresses, packet rules and DNS servers."""
        parts = self.world.components
        self._start(name for name in parts if get_role(name) in MACHINE_ROLES)
        self._restore_disks()
        for node, machine in self._machines.items():
            kernel = parts[f"kernel/{node}"]
            kernel.booted_ns = min(machine.booted_ns or self.world.now, self.saved.now_ns)
            for address, cidr in zip(machine.addresses, (*machine.pod_cidrs, "", ""), strict=False):
                kernel.configure(address, cidr)
            checkpoint.restore_containers(parts[f"runtime/{node}"], machine.runtime)
            if self._is_off(node):
                for name in self._list_node_components(node):
                    self.world.stop_component(name)
                continue
            kernel.install_kubelet_chains()
            for name in (f"{role}/{node}" for role in RULE_WRITERS):
                self._start([name])
                self._fill_caches(name)
                self.world.stop_component(name)
        self._resume_components(
            one
            for one in self._running
            if one.saved.component
            and not (one.is_control_plane or get_role(one.saved.component) in RULE_WRITERS)
        )

    def _list_node_components(self, node: str) -> tuple[str, ...]:
        names = (f"{role}/{node}" for role in NODE_ROLES)
        return tuple(name for name in names if name in self.world.components)

    def _restore_disks(self) -> None:
        self.world.components[FABRIC].storage = checkpoint.copy_volumes(self.saved.network_volumes)
        for node, machine in self._machines.items():
            runtime = self.world.components[f"runtime/{node}"]
            checkpoint.restore_disk(runtime, machine.runtime)
            for source, target in self._moves.items():
                if (renamed := runtime.disk.merge_volume(source, target)) is not None:
                    self._merged[source] = renamed

    def _fill_caches(self, name: str) -> None:
        part, stale = self.world.components.get(name), self.saved.stale_caches.get(name, {})
        if isinstance(part, Client) and not part.stopped and stale is not None:
            self._stored.fill_caches(part, stale)
            self._advance()

    def _resume_components(self, containers: Iterable[RunningContainer]) -> None:
        """Start, or start again, the components that run in containers."""
        # A Gateway's proxy registers with the controllers that run when it starts.
        for container in sorted(containers, key=lambda one: gateways.is_proxy(one.saved.component)):
            checkpoint.resume_program(*container)
            self._advance()
            if (
                gateways.is_proxy(name := container.saved.component)
                and name in self.world.components
            ):
                gateways.configure_proxy(self.world, name, self._moment)
                self._advance()
            if not container.is_control_plane:
                self._fill_caches(container.saved.component)

    def _give_head_start(self, apps: list[RunningContainer]) -> None:
        starts: dict[int, list[RunningContainer]] = {}
        for app in apps:
            if restorer := scripts.read_scripts(app.saved, app.container):
                self._continued[app.container.id] = restorer
            starts.setdefault(self._get_start_ns(app), []).append(app)
        while starts:
            self._advance(due_ns := min(starts))
            for app in starts.pop(due_ns):
                if restorer := self._continued.get(app.container.id):
                    next_ns = self._resume_servers(app, restorer)
                else:
                    next_ns = self._resume_app(app)
                if due_ns < self.saved.now_ns:
                    starts.setdefault(min(next_ns, self.saved.now_ns), []).append(app)
        self._advance(self.saved.now_ns)

    def _resume_app(self, app: RunningContainer) -> int:
        """Start a container's program unless it runs, and return when to look at it again."""
        now_ns, container, startup_ns = self.world.now, app.container, app.saved.startup_ns
        # A script that starts again gets only the time that its server needs to open a port.
        script_ns = self.saved.now_ns - (startup_ns + SECOND if startup_ns > 0 else 0)
        if container.process is None or container.process.exited:
            checkpoint.resume_program(*app, starts_script=now_ns >= script_ns)
        if isinstance(container.program, ScriptProgram):
            reason = scripts.get_restart_reason(app.saved) or "their saved state cannot be read"
            self._restarted[container.id] = reason
            if now_ns < script_ns:
                return script_ns
        return now_ns + RETRY_NS

    def _resume_servers(self, app: RunningContainer, restorer: ScriptRestorer) -> int:
        """Start the servers of a script that continues, and return when to look at them again."""
        process, now_ns = app.container.process, self.world.now
        if process is None or process.program is not restorer.program:
            process = checkpoint.adopt_program(*app, restorer.program)
        if not restorer.saved.servers or process.exited:
            return self.saved.now_ns
        restorer.start_servers(process)
        later = (row.started_ns for row in restorer.saved.servers if row.started_ns > now_ns)
        return min((now_ns + RETRY_NS, *later))

    def _continue_scripts(self, apps: list[RunningContainer]) -> None:
        """Let the scripts go on from the time of saving, as a consequence of the first event."""
        self.world.current, self.world.detail = 1, {}
        attached: dict[str, ScriptRestorer] = {}
        for app in apps:
            restorer, process = self._continued.get(app.container.id), app.container.process
            if restorer is not None and process is not None and not process.exited:
                restorer.attach(process, app.saved.program_state)
                # A server has started again, so it needs the stop signal again.
                if not restorer.saved.servers:
                    app.container.kill_ns = app.saved.kill_ns
                attached[scripts.describe_container(app.container)] = restorer
        # Containers that share a volume must wake up in the same order as before.
        timers = [(timer, one) for one in attached.values() for timer in one.saved.timers]
        for timer, restorer in sorted(timers, key=lambda pair: pair[0]):
            restorer.set_timer(timer)
        self._resent = [name for name, restorer in attached.items() if restorer.proceed()]
        self.world.current = None
        # Whatever is due now would otherwise come before the first event, which is its cause.
        self._advance()

    def iter_notices(self) -> Iterator[str]:
        """Describe the steps of scripts that happen again or not at all, and merged volumes."""
        if notice := nfs_volumes.describe_merge(self._moves, self._merged):
            yield notice
        names: dict[str, list[str]] = {}
        hooked, signalled = [], []
        for app in self._running:
            id_, name = app.saved.status.id, scripts.describe_container(app.container)
            if reason := self._restarted.get(id_):
                names.setdefault(reason, []).append(name)
            if app.saved.runs_hook:
                hooked.append(name)
            if app.saved.kill_ns and id_ in self._continued and self._continued[id_].saved.servers:
                signalled.append(name)
        for reason, containers in names.items():
            yield (
                f"the scripts of these containers start again from their first line, because "
                f"{reason}: {', '.join(containers)}."
            )
        if self._resent:
            yield (
                "the scripts of these containers were waiting for a response, and send their "
                f"request again: {', '.join(self._resent)}."
            )
        if hooked:
            yield (
                "these containers were running a hook; the rest of a postStart hook is skipped, "
                f"and a preStop hook starts again: {', '.join(hooked)}."
            )
        if signalled:
            yield (
                "these containers were being stopped, and their scripts receive the stop signal "
                f"again, because their servers start again: {', '.join(signalled)}."
            )

    def _start_components(self) -> None:
        world, saved, parts = self.world, self.saved, self.world.components
        world.links.partition(*saved.faults.partition)
        self._restore_disks()
        runtimes = (parts[f"runtime/{node}"] for node in self._machines)
        hosts = [runtime for runtime in runtimes if runtime.control_plane_slot]
        regenerate_manifests(hosts, Moment(parts["etcd-1"].store))
        self._resume_components(
            one for one in self._running if one.saved.component or one.is_control_plane
        )
        for node, machine in self._machines.items():
            for container in machine.runtime.containers:
                runtime, id_ = parts[f"runtime/{node}"], container.status.id
                checkpoint.restore_contents(runtime, container, keeps_lines=id_ in self._restarted)
                if id_ not in self._continued:
                    checkpoint.restore_memory(runtime, container)
        if SHARED in parts:
            self._start_fleet()
        names = [
            name
            for name, part in parts.items()
            if part.stopped
            and not (name in self._stopped or self._is_off(name.partition("/")[2]))
            and not (get_role(name) == "systemd" or get_static_pod_host(world, name))
        ]
        self._start(names)
        for name in names:
            if get_role(name) in RULE_WRITERS:
                self._fill_caches(name)
        for node, machine in self._machines.items():
            self._start_systemd(node, machine)
        for runtime in hosts:
            review_node(runtime)
        for name in self._stopped:
            if name in parts and parts[name].stopped and self._runs_in_pod(name):
                # No fault halts it again, so its outage is recorded as of the first event.
                world.switches.setdefault(name, (1,))
        for name, identity in saved.identities.items():
            if isinstance(part := parts.get(name), Candidate):
                part.identity = identity
        if saved.etcd.leader and not parts[saved.etcd.leader].stopped:
            world.inject(saved.etcd.leader, "campaign_now", ())
        self._advance()

    def _start_fleet(self) -> None:
        """Start the stand-in for the kubelets of a large or an imported cluster."""
        self._start([SHARED])
        fleet = self.world.components[SHARED]
        for node in self.saved.hollow_nodes or ():
            if node.host is not None:
                fleet.hosts[name_of(node.manifest)] = node.host
        self._fill_caches(SHARED)
        for machine in self.saved.machines:
            if (name := name_of(machine.manifest)) not in self._machines:
                fleet.make(name)
                if runtime := self.world.components.get(f"runtime/{name}"):
                    checkpoint.restore_disk(runtime, machine.runtime)

    def _start_systemd(self, node: str, machine: SavedMachine) -> None:
        """Start systemd without the boot at which it would start a kubelet that was stopped."""
        if machine.unit is not None and not self._is_off(node):
            systemd = self.world.components[f"systemd/{node}"]
            systemd.enabled = False
            self._start([systemd.name])
            systemd.enabled = machine.unit.is_enabled
            systemd.unit = machine.unit.loaded_text or systemd.unit
            if systemd.running:
                systemd.resume()

    def _runs_in_pod(self, name: str) -> bool:
        in_pod = getattr(self.world.components[name], "in_pod", False)
        return bool(in_pod or get_static_pod_host(self.world, name))

    def iter_faults(self) -> Iterator[tuple[str, tuple[object, ...]]]:
        """Yield the fault injector's messages that apply and record the saved faults."""
        faults, parts = self.saved.faults, self.world.components
        for machine in self.saved.machines:
            if self._is_off(node := name_of(machine.manifest)):
                yield "halt", (self._list_node_components(node), node)
        for name in faults.stopped:
            if name not in parts or self._is_off(name.partition("/")[2]):
                continue
            if name in faults.restarting:
                yield "begin", ((name,),)
            # Halting the component of a static pod would also remove its manifest.
            elif not (parts[name].stopped and self._runs_in_pod(name)):
                yield "halt", ((name,),)
        for node, seconds in faults.shutdowns.items():
            remaining = max(seconds, 0)
            critical = min(faults.critical_seconds.get(node, 0), remaining)
            yield "shut_down", (self._list_node_components(node), node, remaining, critical)
        if faults.partition:
            groups = (tuple(name for name in group if name in parts) for group in faults.partition)
            yield "partition", (tuple(groups),)
