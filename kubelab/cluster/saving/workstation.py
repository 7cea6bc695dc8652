"""Saves and restores what minikube, kind, k3d and Docker keep outside their clusters."""

from __future__ import annotations

from kubelab.api.objects import freeze, thaw
from kubelab.cluster.saving.schema import SavedDocker, SavedDockerContainer, SavedProfile
from kubelab.tools.standins.containers import Container
from kubelab.tools.standins.local_cluster import LocalCluster, ManagedCluster
from kubelab.tools.standins.workstation import Workstation


def capture_profile(local: LocalCluster) -> SavedProfile:
    return SavedProfile(
        local.tool,
        local.name,
        tuple(local.port_mappings),
        freeze(local.options),
        local.is_running,
        local.is_paused,
        tuple(local.addons),
        tuple(local.tunneled_services),
        local.has_tunnel,
        tuple(local.deleted_nodes),
    )


def restore_profile(saved: SavedProfile, cluster: ManagedCluster) -> LocalCluster:
    fields = saved._asdict()
    for name in ("addons", "tunneled_services", "deleted_nodes"):
        fields[name] = list(fields[name])
    return LocalCluster(cluster=cluster, **fields)


def capture_docker(workstation: Workstation) -> SavedDocker:
    docker, engine = workstation.docker, workstation.engine
    containers = tuple(
        SavedDockerContainer(
            one.number,
            one.id,
            one.name,
            one.image,
            freeze(one.spec),
            tuple(one.ports),
            one.final_logs,
            one.final_exit_code,
        )
        for one in (engine.list_as_stopped() if engine else ())
    )
    return SavedDocker(
        dict(docker.images),
        dict(docker.pushed),
        dict(docker.unpublished),
        dict(docker.saved),
        dict(docker.registries),
        containers,
        dict(workstation.minikube_config),
    )


def restore_docker(workstation: Workstation, saved: SavedDocker) -> None:
    docker = workstation.docker
    docker.images, docker.pushed = dict(saved.images), dict(saved.pushed)
    docker.unpublished, docker.saved = dict(saved.unpublished), dict(saved.saved)
    docker.registries = dict(saved.registries)
    workstation.minikube_config = dict(saved.minikube_config)
    if saved.containers:
        workstation.get_engine().containers = [
            Container(
                one.number,
                one.id,
                one.name,
                one.image,
                thaw(one.spec),
                one.ports,
                final_logs=one.logs,
                final_exit_code=one.exit_code,
            )
            for one in saved.containers
        ]
