"""Build container statuses from the runtime's records and the kubelet's waiting reasons.

A container that is waiting to restart has the state `waiting`, with its previous exit in
`lastState`. Between its exit and the next sync, its state is `build_terminated_state`. Probes
determine whether it is started and ready.

Upstream: convertToAPIContainerStatuses in pkg/kubelet/kubelet_pods.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.objects import EMPTY, Arr, Obj, get
from kubelab.node.kubelet.pod import container_actions, security_context
from kubelab.node.kubelet.pod.restart_all import MESSAGE, REASON
from kubelab.node.runtime.cri.api import CREATED, EXITED, RUNNING, ContainerStatus
from kubelab.sim.kernel import format_timestamp

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

NOT_FOUND_MESSAGE = "The container could not be located when the pod was terminated"


class ContainerSummary(NamedTuple):
    """A container's API status, with the values that determine the pod's phase and conditions."""

    name: str
    sidecar: bool
    state: str
    exit_code: int
    last_exit: int | None
    started: bool
    ready: bool
    body: Obj

    @property
    def ended(self) -> int | None:
        """The last exit code of a stopped container, or None if it is running or has never run."""
        if self.state == "terminated":
            return self.exit_code
        return self.last_exit if self.state == "waiting" else None

    @property
    def new(self) -> bool:
        """Whether the container has yet to run for the first time."""
        return self.state == "waiting" and self.last_exit is None


def summarize_containers(
    worker: PodWorker,
    by_name: dict[str, list[ContainerStatus]],
    containers: list[Obj],
    *,
    init: bool,
    ended: bool,
) -> list[ContainerSummary]:
    """Build the status of each container, in manifest order."""
    if not containers:
        return []
    default = "ContainerCreating"
    if container_actions.init_containers(worker.pod):
        default = "PodInitializing"
    missed = _count_expected_to_run(worker.pod, containers, by_name, init) if ended else 0
    return [
        _summarize_container(
            worker, container, by_name.get(container["name"], []), default, init, index < missed
        )
        for index, container in enumerate(containers)
    ]


def _count_expected_to_run(
    pod: Obj, containers: list[Obj], by_name: dict[str, list[ContainerStatus]], init: bool
) -> int:
    """Return how many of a terminated pod's containers, from the first, should have run.

    For init containers, this includes all up to the last one that started, and at least one. For
    regular containers, it includes all of them if initialization completed.
    """
    if init:
        started = [index for index, item in enumerate(containers) if item["name"] in by_name]
        return max(started, default=0) + 1
    before = container_actions.init_containers(pod)
    last = by_name.get(before[-1]["name"], []) if before else []
    past = not before or any(item["name"] in by_name for item in containers)
    past = past or any(record.state == EXITED and record.exit_code == 0 for record in last)
    return len(containers) if past else 0


def _summarize_container(
    worker: PodWorker,
    container: Obj,
    records: list[ContainerStatus],
    default: str,
    init: bool,
    missed: bool,
) -> ContainerSummary:
    name = container["name"]
    waiting = worker.waiting.get(name)
    newest = records[-1] if records else None
    older = _get_last_exited(records[:-1])
    state: Obj
    last = EMPTY
    prober = worker.kubelet.prober
    started = ready = False
    exit_code, last_exit = 0, None
    sidecar = init and container_actions.is_sidecar(container)
    if newest is not None and newest.state == RUNNING:
        kind, state = "running", Obj(running=Obj(startedAt=format_timestamp(newest.started_ns)))
        started = prober.is_started(worker.uid, newest)
        ready = started and (sidecar or not init) and prober.is_ready(worker.uid, newest)
    elif (
        newest is not None
        and newest.state == EXITED
        and (waiting is None or not _will_restart(worker.pod, container, newest, init))
    ):
        kind, state = "terminated", build_terminated_state(worker, container, newest)
        exit_code = newest.exit_code
        ready = init and not sidecar and exit_code == 0
    elif missed:
        kind, exit_code = "terminated", 137
        state = Obj(
            terminated=Obj(
                exitCode=137,
                reason="ContainerStatusUnknown",
                message=NOT_FOUND_MESSAGE,
                startedAt=None,
                finishedAt=None,
            )
        )
        older = _get_last_exited(records)
    else:
        kind = "waiting"
        removed = worker.resetting.attempts.get(name) and newest is None
        reason, message = waiting or ((REASON, MESSAGE) if removed else (default, ""))
        why = Obj(reason=reason, message=message) if message else Obj(reason=reason)
        state = Obj(waiting=why)
        older = _get_last_exited(records)
    attempt = newest.attempt if newest is not None else worker.get_previous_restart_count(name)
    if older is not None:
        last, last_exit = build_terminated_state(worker, container, older), older.exit_code
    elif last := worker.resetting.get_last_state(name, attempt):
        last_exit = last["terminated"]["exitCode"]
    body = _build_api_status(worker, container, newest, state, last, started, ready, attempt)
    return ContainerSummary(name, sidecar, kind, exit_code, last_exit, started, ready, body)


def _will_restart(pod: Obj, container: Obj, record: ContainerStatus, init: bool) -> bool:
    """Check whether an exited container will be restarted, which it never is in a deleted pod."""
    if pod["metadata"].get("deletionTimestamp"):
        return False
    return container_actions.should_restart(pod, container, record.exit_code, init=init)


def _get_last_exited(records: list[ContainerStatus]) -> ContainerStatus | None:
    for record in reversed(records):
        if record.state == EXITED:
            return record
    return None


def build_terminated_state(worker: PodWorker, container: Obj, record: ContainerStatus) -> Obj:
    """Build the `build_terminated_state` state of a container."""
    message = record.message
    policy = container.get("terminationMessagePolicy", "File")
    if not message and policy == "FallbackToLogsOnError" and record.exit_code:
        message = record.log_tail
    started = format_timestamp(record.started_ns)
    body: dict[str, Any] = {"exitCode": record.exit_code, "reason": record.reason}
    if message:
        body["message"] = message
    body["startedAt"] = started
    body["finishedAt"] = format_timestamp(record.finished_ns)
    body["containerID"] = worker.kubelet.runtime.prefix + record.id
    return Obj(terminated=Obj(body))


def _build_api_status(
    worker: PodWorker,
    container: Obj,
    newest: ContainerStatus | None,
    state: Obj,
    last: Obj,
    started: bool,
    ready: bool,
    attempt: int,
) -> Obj:
    body: dict[str, Any] = {
        "name": container["name"],
        "state": state,
        "lastState": last,
        "ready": ready,
        "restartCount": attempt,
        "image": newest.image if newest is not None else container["image"],
        "imageID": newest.image_id if newest is not None and newest.state != CREATED else "",
    }
    if newest is not None:
        body["containerID"] = worker.kubelet.runtime.prefix + newest.id
    body["started"] = started
    allocated, resources = worker.resizing.resources_of(container)
    requests = get(allocated, "requests", default=EMPTY)
    if requests and newest is not None:
        body["allocatedResources"] = requests
    if resources and newest is not None:
        body["resources"] = resources
    elif newest is not None:
        body["resources"] = EMPTY
    if container.get("volumeMounts"):
        body["volumeMounts"] = Arr(
            [build_volume_mount_status(mount) for mount in container["volumeMounts"]]
        )
    if newest is not None:
        pulled = worker.kubelet.runtime.images.get(container["image"])
        body["user"] = Obj(linux=security_context.get_container_user(worker.pod, container, pulled))
    return Obj(body)


def build_volume_mount_status(mount: Obj) -> Obj:
    """Build the status of a volume mount."""
    out = Obj(name=mount["name"], mountPath=mount["mountPath"])
    return Obj(out, readOnly=True, recursiveReadOnly="Disabled") if mount.get("readOnly") else out
