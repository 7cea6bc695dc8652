"""Creates the components of a saved cluster and fills their disks. None of them is started."""

from __future__ import annotations

from ipaddress import ip_address

from kubelab.addons.metrics.adapter import PrometheusAdapter
from kubelab.api.credentials.signing import LegacySeed
from kubelab.api.objects import Obj, name_of, with_
from kubelab.cluster import builder, nodes
from kubelab.cluster.cloud_provider import SimulatedCloudAutoscaler
from kubelab.cluster.options import ClusterOptions
from kubelab.cluster.pod_components import PROGRAM_FACTORIES
from kubelab.cluster.replicas import add_replicas
from kubelab.cluster.saving.schema import (
    SavedEtcd,
    SavedImport,
    SavedMachine,
    SavedMember,
    SavedWorld,
)
from kubelab.control_plane.etcd.client import EtcdClient
from kubelab.control_plane.etcd.consensus.raftlog import ConfChange
from kubelab.control_plane.etcd.server.maintenance import Attributes
from kubelab.control_plane.etcd.server.member import Member
from kubelab.control_plane.etcd.status import list_members
from kubelab.control_plane.etcd.store.snapshot import build_compacted_store
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.network.fabric import FABRIC
from kubelab.node.kubelet.hollow.hollow_nodes import HollowNodes
from kubelab.node.programs.launcher import ProgramLauncher
from kubelab.sim.kernel import World
from kubelab.sim.links import get_role
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.running import time_skip
from kubelab.sim.times import to_datetime
from kubelab.tools.imported.state import InitialState


def list_own_machines(saved: SavedWorld) -> list[SavedMachine]:
    """Return the machines other than imported nodes, which adopt their pods from the API again."""
    imported = saved.imported.nodes if saved.imported else ()
    return [one for one in saved.machines if name_of(one.manifest) not in imported]


def assemble_world(saved: SavedWorld) -> World:
    if to_datetime(saved.now_ns) < to_datetime(saved.epoch_ns):
        raise ValueError("its clock is earlier than its start")
    if len(saved.machines) + len(saved.hollow_nodes or ()) > nodes.MAX_NODES:
        raise ValueError(f"it has more than {nodes.MAX_NODES:,} nodes")
    world = World(saved.seed, saved.epoch_ns)
    # Without this, the cluster would generate the names and UIDs that it has used already.
    world.is_reopened = True
    world.rng_seed = f"{saved.seed}/{saved.now_ns}/{saved.etcd.revision}"
    if not saved.has_two_prime_keys:
        world.pki_seed = LegacySeed(saved.seed)
    if saved.imported:
        _add_imported_control_plane(world, saved, saved.imported)
    else:
        _add_control_plane(world, saved)
    you = world.components["you"]
    you.images, you.private = dict(saved.registry), dict(saved.registry_credentials)
    world.components[FABRIC].balancers = dict(saved.load_balancers)
    for machine in list_own_machines(saved):
        _add_machine(world, saved, machine, you.servers)
    for machine in saved.machines:
        _restore_unit(world, machine)
    if saved.etcd.members and not saved.options.control_plane:
        _add_members(world, saved.etcd.members)
    _restore_membership(world, saved.etcd.members)
    _fill_etcd(world, saved.etcd)
    if not saved.options.control_plane:
        # A member in a static pod has its name among the saved members instead.
        _restore_publications(world, saved.etcd)
    _add_optional_components(world, saved, you.servers)
    world.add(EtcdClient())
    world.work.clear()
    for name, part in world.components.items():
        part.stopped, part.starting = name != time_skip.NAME, False
    is_large = saved.hollow_nodes is not None or len(saved.machines) > nodes.LARGE
    time_skip.install_clock(world, large=is_large)
    return world


def _add_control_plane(world: World, saved: SavedWorld) -> None:
    given = saved.options
    options = ClusterOptions(
        etcd=given.etcd,
        apiservers=given.apiservers,
        dns=False,
        runtime=given.runtime,
        scheduler_config=given.scheduler_config,
        store=None,
        controller_managers=given.controller_managers,
        schedulers=given.schedulers,
        ip_families=given.ip_families,
        control_plane=given.control_plane,
    )
    options.storage = given.has_metrics_server
    role = ("metadata", "labels", nodes.CONTROL_PLANE_ROLE)
    hosts = [with_(one.manifest, role, "") for one in saved.machines if one.is_control_plane]
    builder.build_cluster(world, hosts[: given.etcd], options)
    world.components["kubeadm"].objects = saved.pending_addons


def _add_imported_control_plane(world: World, saved: SavedWorld, source: SavedImport) -> None:
    objects = {
        row.key.decode(): (row.mod_revision, row.value)
        for row in saved.etcd.keys
        if isinstance(row.value, Obj)
    }
    state = InitialState(
        objects,
        saved.etcd.revision,
        saved.now_ns,
        frozenset(source.unread_owners),
        source.nodes,
        source.silent_nodes,
        source.summary,
    )
    builder.build_imported_cluster(world, state, saved.options.scheduler_config)


def _add_members(world: World, members: tuple[SavedMember, ...]) -> None:
    """Create the members that do not run in pods, and point the API servers at them."""
    installed = (one.component for one in members if one.is_installed)
    names = tuple(name for name in installed if get_role(name) == "etcd")
    for name in names:
        world.add(Member(name), start=False)
    for name, part in world.components.items():
        if get_role(name) == "apiserver":
            part.members = names


def _restore_membership(world: World, members: tuple[SavedMember, ...]) -> None:
    voters = tuple(one.component for one in members if not one.is_learner)
    for own in members:
        if not isinstance(world.components.get(own.component), Member):
            continue
        member = Member(own.component, members=voters)
        member.store.member_id = own.id
        for one in members:
            member.ids[one.component] = one.id
            if one.is_learner:
                member.raft.change_members(ConfChange("add_learner", one.component))
            if one.name:
                member.published[one.component] = None
            if one.peer_urls:
                member.attributes[one.component] = Attributes(
                    one.component, one.name, one.peer_urls, one.client_urls
                )
        member.record_membership(0, is_founding=True)
        world.add(member, start=False)
    if members and "etcd-1" not in (one.component for one in members):
        world.add(Member("etcd-1", joining=True), start=False)


def _fill_etcd(world: World, saved: SavedEtcd) -> None:
    if not all(0 < row.mod_revision <= saved.revision for row in saved.keys):
        raise ValueError("a key has a revision that etcd has not reached")
    for member in world.components.values():
        if isinstance(member, Member):
            member.install_store(
                build_compacted_store(saved.keys, saved.revision, saved.lease_ttls)
            )
            member.raft.term = max(saved.term, member.raft.term)
    world.components["etcd-1"].kept = saved.data_file


def _restore_publications(world: World, saved: SavedEtcd) -> None:
    for member in list_members(world):
        member.published = {name: None for name in member.ids if name not in saved.unpublished}
        member.cluster_version = member.storage_version if member.published else ""


def _add_machine(
    world: World, saved: SavedWorld, machine: SavedMachine, servers: tuple[str, ...]
) -> None:
    name, options = name_of(machine.manifest), saved.options
    if f"kubelet/{name}" not in world.components:
        nodes.add_node(
            world,
            machine.manifest,
            int(ip_address(machine.addresses[0])) - int(nodes.FIRST_ADDRESS),
            servers,
            options.runtime,
            options.ip_families,
            proxy_in_pod=machine.unit is not None,
            joined=False,
        )
    kubelet = world.components[f"kubelet/{name}"]
    kubelet.manifest, kubelet.checkpoint = machine.manifest, machine.kubelet
    world.components[f"kernel/{name}"].last_offset = machine.last_pod_offset
    for writer in world.components[f"kernel/{name}"].rule_writers:
        # It starts before the shared informers do.
        world.components[writer].on_demand = False
    kubelet.runtime.private = dict(saved.registry_credentials)
    # The saved manifests may be those of another version or membership.
    kubelet.runtime.generated_files = {}
    if machine.control_plane_slot:
        kubelet.runtime.control_plane_slot = machine.control_plane_slot
        add_replicas(world, name)


def _restore_unit(world: World, machine: SavedMachine) -> None:
    if unit := machine.unit:
        name = name_of(machine.manifest)
        kubelet = world.components[f"kubelet/{name}"]
        systemd = world.components[f"systemd/{name}"]
        systemd.enabled, systemd.journal = unit.is_enabled, AppendOnlyLog(list(unit.journal))
        if unit.servers:
            systemd.login_file = unit.login_file
            kubelet.set_up(unit.config_file, unit.servers, unit.version)


def _add_optional_components(world: World, saved: SavedWorld, servers: tuple[str, ...]) -> None:
    for name, configuration in saved.extra_schedulers.items():
        world.add(Scheduler(name, servers, configuration))
    if saved.has_metrics_adapter:
        world.add(PrometheusAdapter(servers=servers))
    if cloud := saved.autoscaler:
        autoscaler = SimulatedCloudAutoscaler(servers)
        autoscaler.pools, autoscaler.machines = dict(cloud.groups), dict(cloud.machines)
        autoscaler.numbers, autoscaler.coming = dict(cloud.last_numbers), dict(cloud.requested_ns)
        world.add(autoscaler)
    if saved.hollow_nodes is not None:
        manifests = [node.manifest for node in saved.hollow_nodes]
        fleet = HollowNodes(
            servers, manifests, nodes.materialize_hollow_node, ProgramLauncher(PROGRAM_FACTORIES)
        )
        fleet.played = {name_of(node.manifest): node.number for node in saved.hollow_nodes}
        fleet.private = dict(saved.registry_credentials)
        world.add(fleet)
