"""The cgroup v2 files for CPU and memory, which are computed from the models when they are read.

A container sees its own cgroup at /sys/fs/cgroup. A node sees the hierarchy that the kubelet builds
with the systemd driver: a slice for each QoS class and pod, and a scope for each container.

See also: `docs/reference/nodes.md`.

Upstream: pkg/kubelet/cm (helpers_linux.go and qos_container_manager_linux.go).
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.helpers.qos import get_qos_class
from kubelab.api.objects import EMPTY, Obj
from kubelab.node.kubelet import usage
from kubelab.node.runtime.filesystem.disk import CGROUP_ROOT
from kubelab.node.runtime.host_shell import HOST
from kubelab.node.runtime.pid_namespace import get_host_pid

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.runtime.cri.container import Container

PERIOD_USEC, MIN_QUOTA_USEC = 100_000, 1000
MIN_SHARES, MAX_SHARES = 2, 262_144
PAGE_BYTES = 4096
SCOPE_PREFIXES = {"containerd": "cri-containerd", "cri-o": "crio"}


class Member(NamedTuple):
    pod: Obj
    container: Container


def to_shares(cores: float) -> int:
    return min(max(round(cores * 1000) * 1024 // 1000, MIN_SHARES), MAX_SHARES)


def to_quota_usec(cores: float) -> int:
    """Return the CPU time that a limit allows in each period, or 0 if there is no limit."""
    return max(round(cores * PERIOD_USEC), MIN_QUOTA_USEC) if cores else 0


def find_pod(kubelet: Kubelet, container: Container) -> Obj:
    """Return a container's pod as the kubelet last saw it, or an empty object."""
    worker = getattr(kubelet, "workers", {}).get(container.status.pod_uid)
    pod: Obj = worker.pod if worker else EMPTY
    return pod


def get_path(kubelet: Kubelet, container: Container) -> list[str]:
    """Return the names of the cgroups from `kubepods.slice` down to a container's own."""
    pod = find_pod(kubelet, container)
    qos = get_qos_class(pod).lower() if pod else "burstable"
    parents = ["kubepods"] if qos == "guaranteed" else ["kubepods", f"kubepods-{qos}"]
    parents.append(f"{parents[-1]}-pod{container.status.pod_uid.replace('-', '_')}")
    runtime = kubelet.runtime.version.partition(":")[0]
    scope = f"{SCOPE_PREFIXES.get(runtime, runtime)}-{container.id}.scope"
    return [*(f"{name}.slice" for name in parents), scope]


def read_files(kubelet: Kubelet, reader: str, path: str) -> dict[str, str]:
    """Return the cgroup directories that a container or the node sees, and the files at a path."""
    containers = kubelet.runtime.containers
    groups: dict[str, list[Member]] = {}
    for container in containers.values():
        if container.running and container.id != HOST and reader in (HOST, container.id):
            folder = CGROUP_ROOT
            for name in get_path(kubelet, container) if reader == HOST else ("",):
                folder = f"{folder}/{name}".rstrip("/")
                groups.setdefault(folder, []).append(
                    Member(find_pod(kubelet, container), container)
                )
    files = {f"{folder}/cgroup.controllers": "cpu memory\n" for folder in (CGROUP_ROOT, *groups)}
    folder = path if path in groups else path.rpartition("/")[0]
    if folder in groups:
        values = _build_files(folder.rpartition("/")[2], groups[folder], kubelet.now)
        files |= {f"{folder}/{name}": f"{value}\n".lstrip() for name, value in values.items()}
    return files


def _build_files(name: str, members: Sequence[Member], now: int) -> dict[str, object]:
    configs = [member.container.config for member in members]
    # Only containers and pods have limits, and a pod only if all of its containers do.
    is_limited = "-pod" in name or not name.endswith(".slice")
    cores, sizes = [one.cpu.limit for one in configs], [one.memory_limit_bytes for one in configs]
    quota = to_quota_usec(sum(cores)) if is_limited and all(cores) else 0
    memory = sum(sizes) // PAGE_BYTES * PAGE_BYTES if is_limited and all(sizes) else 0
    requested = sum(one.cpu.request for one in configs)
    shares = to_shares(configs[0].cpu.node_cores if name == "kubepods.slice" else requested)
    process = members[0].container.process
    pid = get_host_pid(process) if process and name.endswith(".scope") else 1
    return {
        "cgroup.procs": "" if name.endswith(".slice") else pid,
        "cpu.max": f"{quota or 'max'} {PERIOD_USEC}",
        "cpu.stat": _format_cpu_stat(members, now, has_quota=bool(quota)),
        "cpu.weight": 1 + (shares - MIN_SHARES) * 9999 // (MAX_SHARES - MIN_SHARES),
        "memory.current": sum(usage.get_memory_bytes(*member) for member in members),
        "memory.high": "max",
        "memory.low": 0,
        "memory.max": memory or "max",
        "memory.min": 0,
        "memory.oom.group": int(not name.endswith(".slice")),
        "memory.swap.max": "max" if name.endswith(".slice") else 0,
    }


def _format_cpu_stat(members: Sequence[Member], now: int, *, has_quota: bool) -> str:
    used = round(sum(usage.get_cpu_seconds(*member, now) for member in members) * 1e6)
    rows = {"usage_usec": used, "user_usec": used, "system_usec": 0}
    rows |= {"nr_periods": 0, "nr_throttled": 0}
    if has_quota:
        counts = [usage.get_throttling(container) for _, container in members]
        rows["nr_periods"] = max((periods for periods, _ in counts), default=0)
        rows["nr_throttled"] = min((throttled for _, throttled in counts), default=0)
    return "\n".join(f"{name} {value}" for name, value in rows.items())
