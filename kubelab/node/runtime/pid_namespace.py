"""The processes that a container can see.

A container normally has a PID namespace of its own, in which its main process is PID 1. An
ephemeral container with a `targetContainerName` joins the namespace of that container. In a pod
with `shareProcessNamespace`, all containers share one, and PID 1 is the pause process.

Upstream: the namespace options of the CRI (`POD`, `CONTAINER` and `TARGET`). Not simulated:
`hostPID`, and writing through `/proc/PID/root`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

# The distance between the PIDs of main processes, which leaves room for each container's jobs.
PID_STEP = 100
# The PIDs that a node sees: those of the services that run outside pods, and of containers.
SERVICE_PIDS = {"kubelet": 812, "kube-proxy": 905}
FIRST_HOST_PID = 1200


def get_service_pid(process: Process, name: str) -> int:
    """Return the PID of a service on a process's node. The kubelet's changes at each start."""
    systemd = process.runtime.world.components.get(f"systemd/{process.runtime.node}")
    return int(systemd.process) if systemd and name == "kubelet" else SERVICE_PIDS.get(name, 0)


def get_host_pid(process: Process) -> int:
    """Return the PID of a container's main process on its node."""
    return FIRST_HOST_PID + 13 * list(process.runtime.containers).index(process.container_id)


def list_main_processes(process: Process) -> dict[int, Process | None]:
    """Return the running main processes that a container sees, by PID. Pause is None."""
    runtime, sandbox = process.runtime, process.sandbox
    is_shared = sandbox.config.share_process_ids
    owner = process.config.target or process.config.name
    members = [
        container.process
        for container in map(runtime.containers.get, runtime.by_pod.get(sandbox.config.uid, ()))
        if container is not None and container.process is not None and container.running
        if is_shared or owner in (container.config.name, container.config.target)
    ]
    members = members if process in members else [process]
    # The targeted container comes first, because it has created the namespace.
    members.sort(key=lambda member: bool(member.config.target))
    rows: list[Process | None] = [None, *members] if is_shared else [*members]
    return {position * PID_STEP or 1: member for position, member in enumerate(rows)}


def link_filesystems(process: Process) -> None:
    """Give the containers that share a new process's namespace each other's `/proc/PID/root`."""
    if not process.config.target and not process.sandbox.config.share_process_ids:
        return
    mains = {pid: main for pid, main in list_main_processes(process).items() if main is not None}
    for main in mains.values():
        main.files.process_roots = {f"/proc/{pid}/root": one.files for pid, one in mains.items()}
