"""Adopt a pod that the API reports as running but that the runtime does not know about.

This happens when nodes and running pods exist in storage before the nodes are simulated, as in an
imported cluster. The runtime is given a sandbox with the pod's IP address and containers with their
IDs, timestamps and restart counts. Terminated containers stay terminated. The kubelet pulls and
starts nothing, and it records no Events.

On an imported node (`kubelet/hollow/imported_nodes.py`), adoption does not change a pod's health. A
container that had crashed or was not ready stays that way, because the cause is unknown. A healthy
container stays healthy, even though the simulated program lacks the real one's files and settings.

Invariant: the status after adoption equals the existing status (`kubelet/status/inherited.py`). The
programs' state is not restored; each starts fresh from its image.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.objects import EMPTY, NOTHING, Obj, get
from kubelab.node.kubelet.pod import container_actions, env
from kubelab.node.kubelet.pod.env import ConfigError
from kubelab.node.kubelet.status.pod_status import generate_pod_status
from kubelab.node.runtime.cri.api import EXITED, RUNNING, ContainerStatus
from kubelab.sim.kernel import parse_timestamp

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker


class PodAdopter:
    """Adopts one pod, if it needs to be adopted."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        # While adoption is pending, the existing status is correct and no status is reported.
        self.due = False
        # Containers that are not restarted, because the reason that they stopped is unknown.
        self.frozen_containers: dict[str, None] = {}

    def mark_if_adoptable(self, status: Obj) -> None:
        """Mark a new pod for adoption if it is running but unknown to the runtime."""
        runs = status.get("phase") == "Running" and bool(status.get("podIP"))
        self.due = runs and self.worker.sandbox is None

    def begin(self) -> None:
        """Fetch the objects for the containers' environments, once the volumes are mounted."""
        worker = self.worker
        refs = [
            ref
            for item in self._get_all_containers()
            for ref in env.get_referenced_objects(worker.pod, item)
        ]
        if worker.kubelet.objects.fetch(worker, refs, "adopting.on_objects_fetched"):
            self.on_objects_fetched()

    def _get_all_containers(self) -> list[Obj]:
        return [
            *container_actions.init_containers(self.worker.pod),
            *container_actions.get_regular_containers(self.worker.pod),
        ]

    def on_objects_fetched(self) -> None:
        """Create the pod's sandbox and containers in the runtime from its status."""
        worker, self.due = self.worker, False
        status, runtime = worker.writer.status, worker.kubelet.runtime
        addresses = tuple(row["ip"] for row in get(status, "podIPs", default=NOTHING))
        config = worker.sandboxing.build_config(0, "", worker.sandboxing.build_resolv_conf().conf)
        sandbox = runtime.adopt_sandbox(config, addresses or (status["podIP"],))
        rows = {
            row["name"]: row
            for field in ("initContainerStatuses", "containerStatuses")
            for row in get(status, field, default=NOTHING)
        }
        is_real = worker.kubelet.taken_over and worker.kubelet.since is None
        # A hollow node's stored status is stale if the node has restarted since, or if the node
        # controller marked the pod as not ready while the node was unreachable.
        is_stale = bool(worker.kubelet.incarnation) or _is_marked_not_ready(status)
        inherits_status = is_real or (worker.kubelet.taken_over and not is_stale)
        for item in self._get_all_containers():
            row = rows.get(item["name"], EMPTY)
            waiting = get(row, "state", "waiting")
            if waiting is not None:
                worker.waiting[item["name"]] = (waiting["reason"], waiting.get("message", ""))
            record = _to_runtime_status(row)
            if inherits_status and "running" not in (row.get("state") or EMPTY):
                self.frozen_containers[item["name"]] = None
            if record is not None:
                try:
                    container_config = worker.starting.build_config_for(item["name"])._replace(
                        attempt=record.attempt
                    )
                except ConfigError:
                    self.frozen_containers[item["name"]] = None
                    continue
                worker.copies.record_container(item)
                healthy = is_real and bool(row.get("ready")) and record.state == RUNNING
                runtime.adopt_container(sandbox, container_config, record, well=healthy)
        worker.kubelet.note(pod=worker.key, adopts=True)
        if inherits_status:
            for container in worker.get_container_statuses():
                if not rows[container.name].get("ready"):
                    worker.kubelet.prober.suspend_probes(worker.uid, container)
                elif is_real:
                    worker.kubelet.prober.trust_imported_container(worker.uid, container)
            worker.writer.adopt_imported_status(generate_pod_status(worker))
        elif worker.kubelet.taken_over:
            worker.report_status()
        worker.advance()


def _is_marked_not_ready(status: Obj) -> bool:
    conditions = {row["type"]: row["status"] for row in status.get("conditions") or ()}
    return conditions.get("Ready") == "False" and conditions.get("ContainersReady") == "True"


def _to_runtime_status(row: Obj) -> ContainerStatus | None:
    """Convert a container's API status to a runtime status, or return None if it never started."""
    state: Any = row.get("state") or EMPTY
    if "waiting" in state:
        state = row.get("lastState") or EMPTY
    kind = next((name for name in ("running", "terminated") if name in state), "")
    if not kind:
        return None
    details = state[kind]
    began, ended = (
        parse_timestamp(details[field]) if details.get(field) else 0
        for field in ("startedAt", "finishedAt")
    )
    id_ = (details.get("containerID") or row.get("containerID") or "").rpartition("//")[2]
    return ContainerStatus(
        id_,
        "",
        "",
        row["name"],
        int(row.get("restartCount", 0)),
        row["image"],
        row.get("imageID", ""),
        RUNNING if kind == "running" else EXITED,
        began,
        began,
        ended,
        int(details.get("exitCode", 0)),
        details.get("reason", ""),
        details.get("message", ""),
    )
