"""Converts the files of format 1 to the contents of cluster files.

A cluster was a ZIP file. Its `world.pickle` was the whole powered-off simulation, and its
`cluster.json` had the settings, the credentials and a copy of the learner's API objects. Docker's
state was a pickle too. The attribute names in this module are those of format 1.
"""

from __future__ import annotations

import json
import secrets
import zipfile
from datetime import timedelta
from pathlib import Path
from typing import NamedTuple

from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, freeze, name_of
from kubelab.cli.background import old_pickles
from kubelab.cli.background.old_pickles import Record
from kubelab.cluster.cluster import Cluster
from kubelab.cluster.saving import schema
from kubelab.cluster.saving.capture import WorldReader
from kubelab.node.runtime.cri.checkpoint import SavedContainer, SavedDisk, SavedRuntime
from kubelab.tools.serve.clock import wall_clock
from kubelab.tools.serve.credentials import ServerSecrets
from kubelab.tools.standins.local_cluster import PortMapping
from kubelab.tools.standins.workstation import boot_cluster

# A cluster that has to be created again starts this far in the past, so that it is ready by now.
HEAD_START = timedelta(minutes=2)


class MigratedCluster(NamedTuple):
    contents: schema.SavedCluster
    secrets: ServerSecrets
    port: int
    problems: list[str]


def read_docker(file: Path) -> schema.SavedDocker:
    docker, minikube_config, containers = old_pickles.load(file.read_bytes())
    saved_containers = tuple(
        schema.SavedDockerContainer(
            one.number, one.id, one.name, one.image, freeze(one.spec), tuple(one.ports),
            one.final_logs, one.final_exit_code,
        )
        for one in containers
    )  # fmt: skip
    return schema.SavedDocker(
        docker.images,
        docker.pushed,
        docker.unpublished,
        docker.saved,
        docker.registries,
        saved_containers,
        minikube_config,
    )


def read_cluster(file: Path) -> MigratedCluster:
    with zipfile.ZipFile(file) as archive:
        record = freeze(json.loads(archive.read("cluster.json")))
        pickled = archive.read("world.pickle")
    profile = schema.SavedProfile(
        **{name: record[name] for name in schema.SavedProfile._fields if name in record}
    )._replace(
        port_mappings=tuple(PortMapping(*row) for row in record["port_mappings"]), is_running=False
    )
    problems: list[str] = []
    if pickled:
        world = _convert_world(old_pickles.load(pickled)[0], profile.options)
    else:
        world, problems = _recreate_world(record)
    contents = schema.SavedCluster(world, profile=profile)
    return MigratedCluster(contents, ServerSecrets(**record["secrets"]), record["port"], problems)


def _convert_world(world: Record, options: Obj) -> schema.SavedWorld:
    # A component that was shared with a fork is wrapped in another object.
    parts = {name: vars(one).get("part", one) for name, one in world.components.entries_.items()}
    members = [part for name, part in parts.items() if name.startswith("etcd-")]
    newest = max(members, key=lambda member: member.store.revision)
    nodes = [name.removeprefix("kubelet/") for name in parts if name.startswith("kubelet/")]
    return schema.SavedWorld(
        seed=world.seed,
        epoch_ns=world.epoch,
        now_ns=world.now,
        options=schema.SavedOptions(
            etcd=len(members),
            runtime=options.get("runtime", "containerd"),
            control_plane=options.get("control_plane"),
            ip_families=tuple(options.get("ip_families", ["IPv4"])),
            has_metrics_server="metrics-server" in parts,
        ),
        etcd=schema.SavedEtcd(
            revision=newest.store.revision,
            keys=tuple(newest.store.latest.values()),
            lease_ttls=tuple(newest.store.lessor.ttl.items()),
            term=newest.raft.term,
            data_file=vars(parts["etcd-1"]).get("kept", ""),
        ),
        machines=tuple(_convert_machine(parts, node) for node in nodes),
        network_volumes=parts["network"].storage,
        load_balancers=parts["network"].balancers,
        registry=parts["you"].images,
        registry_credentials=parts["you"].private,
        faults=schema.SavedFaults(tuple(name for name, part in parts.items() if part.stopped)),
    )


def _convert_machine(parts: dict[str, Record], node: str) -> schema.SavedMachine:
    kernel, kubelet, runtime = (
        parts[f"{role}/{node}"] for role in ("kernel", "kubelet", "runtime")
    )
    disk, unit = runtime.disk, None
    if systemd := parts.get(f"systemd/{node}"):
        chunks = (*systemd.journal.chunks, systemd.journal.open)
        unit = schema.SavedUnit(systemd.enabled, tuple(line for chunk in chunks for line in chunk))
    containers = tuple(
        SavedContainer(one.config, one.status, one.custom)
        for one in runtime.containers.values()
        if one.status.sandbox_id in runtime.sandboxes
    )
    return schema.SavedMachine(
        manifest=kubelet.manifest,
        addresses=kubelet.addresses,
        pod_cidrs=tuple(kernel.cidrs.values()),
        last_pod_offset=kernel.last_offset,
        booted_ns=kernel.booted_ns,
        is_control_plane=bool(vars(runtime).get("control_plane_slot")),
        runtime=SavedRuntime(
            SavedDisk(disk.volumes, disk.roots, disk.stamps, disk.full),
            runtime.images.images,
            runtime.images.secured,
            tuple(runtime.sandboxes.values()),
            containers,
            runtime.pids_gone,
        ),
        unit=unit,
    )


def _recreate_world(record: Obj) -> tuple[schema.SavedWorld, list[str]]:
    """Create a cluster from its API objects, which is all that a file has if pickling failed."""
    origin = {"seed": secrets.token_hex(16), "epoch": wall_clock() - HEAD_START}
    cluster = boot_cluster(Cluster, record["nodes"], {**record["options"], **origin})
    assert isinstance(cluster, Cluster)
    cluster.delete("StorageClass", "standard")
    problems, kind = ["The old file held only API objects, without volumes or loaded images."], ""
    for obj in record["objects"]:
        if kind != obj["kind"]:
            # Let the controllers establish definitions and create default accounts.
            cluster.run(0.5)
        kind = obj["kind"]
        try:
            cluster.apply(obj)
        except (ApiError, ValueError) as error:
            problems.append(f"The {kind} {name_of(obj)} could not be restored: {error}.")
    cluster.settle(30)
    return WorldReader(cluster.world).capture(), problems
