"""Build a pod's status: its phase, conditions and container statuses.

`generate_pod_status` combines the runtime's state, the waiting reasons and the probe results. The
other functions are pure.

Invariants: the Succeeded and Failed phases are final, and neither is reported until every container
has stopped.

Upstream: generateAPIPodStatus in pkg/kubelet/kubelet_pods.go, and pkg/kubelet/status/generate.go.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from kubelab.api.helpers.podstatus import TERMINAL_PHASES
from kubelab.api.helpers.qos import get_qos_class
from kubelab.api.objects import EMPTY, NOTHING, Arr, Obj, freeze, get, merge_fields, without
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.kubelet.static_pod_defaults import is_static
from kubelab.node.kubelet.status.container_status import ContainerSummary, summarize_containers
from kubelab.node.kubelet.status.phase import get_phase
from kubelab.node.runtime.cri.api import ContainerStatus, Sandbox

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

# The reason and the messages of a false PodReadyToStartContainers.
SANDBOX_NOT_READY = "PodSandboxNotReady"
NO_SANDBOX, STOPPED_SANDBOX = "no pod sandbox exists", "pod sandbox is not ready"


def generate_pod_status(worker: PodWorker) -> Obj:
    """Build the pod's current status."""
    pod, kubelet, before = worker.pod, worker.kubelet, worker.writer.status
    ended = worker.ending.stopped
    records: dict[str, list[ContainerStatus]] = {}
    for record in worker.get_container_statuses():
        records.setdefault(record.name, []).append(record)
    first, added = (
        container_actions.init_containers(pod),
        container_actions.get_ephemeral_containers(pod),
    )
    regular = summarize_containers(
        worker, records, container_actions.get_regular_containers(pod), init=False, ended=ended
    )
    initial = summarize_containers(worker, records, first, init=True, ended=ended)
    ephemeral = summarize_containers(worker, records, added, init=False, ended=False)
    previous_phase = before.get("phase")
    if previous_phase in TERMINAL_PHASES:
        phase = previous_phase
    elif (api_phase := get(pod, "status", "phase")) in TERMINAL_PHASES and not is_static(pod):
        # A pod never leaves a terminal phase, even if another client has set it.
        phase = api_phase
    else:
        # Stopping a static pod does not force it into a terminal phase.
        over = ended and not is_static(pod)
        has_started = bool(initial) and worker.has_started_containers()
        phase = get_phase(pod, regular, initial, begun=has_started, over=over)
        if worker.status_override is not None and (ended or worker.settled):
            phase = worker.status_override[0]
        elif phase in TERMINAL_PHASES and not ended:
            phase = previous_phase or "Pending"
    sandbox = worker.sandbox
    rejected = worker.status_override is not None and sandbox is None
    status: dict[str, Any] = {
        "observedGeneration": get(pod, "metadata", "generation", default=1),
        "phase": phase,
    }
    if not rejected:
        status["conditions"] = build_conditions(worker, phase, regular, initial)
    if worker.status_override is not None and phase in TERMINAL_PHASES:
        status["reason"], status["message"] = worker.status_override[1], worker.status_override[2]
    elif previous_phase in TERMINAL_PHASES:
        for field in ("reason", "message"):
            if before.get(field):
                status[field] = before[field]
    if not rejected:
        status["hostIP"] = kubelet.address
        status["hostIPs"] = _format_ip_list(kubelet.addresses)
    if sandbox is not None:
        status["podIP"], status["podIPs"] = sandbox.ip, _format_ip_list(sandbox.ips)
    elif before.get("podIP"):
        status["podIP"], status["podIPs"] = before["podIP"], before["podIPs"]
    status["startTime"] = worker.started_at
    if not rejected:
        status.update(worker.resizing.size.told)
    status["qosClass"] = get_qos_class(pod)
    if not rejected:
        if initial:
            status["initContainerStatuses"] = Arr([row.body for row in initial])
        status["containerStatuses"] = Arr(
            sorted([row.body for row in regular], key=_get_container_name)
        )
        if ephemeral:
            status["ephemeralContainerStatuses"] = Arr(
                [without(merge_fields(row.body, ready=False), ("started",)) for row in ephemeral]
            )
    return freeze(status)  # type: ignore[no-any-return]


def _format_ip_list(addresses: Sequence[str]) -> Arr:
    """Format IP addresses as a status list."""
    return Arr([Obj(ip=address) for address in addresses])


def _get_container_name(body: Obj) -> str:
    return str(body["name"])


def build_conditions(
    worker: PodWorker,
    phase: str,
    regular: list[ContainerSummary],
    initial: list[ContainerSummary],
) -> Arr:
    """Build the conditions that the kubelet owns, in Kubernetes' order."""
    pod, kubelet = worker.pod, worker.kubelet
    entries: list[tuple[str, str, str, str]] = worker.resizing.build_conditions()
    if worker.disrupted:
        entries.append(("DisruptionTarget", "True", "TerminationByKubelet", worker.disrupted))
    entries += [
        ("PodReadyToStartContainers", *_build_sandbox_condition(worker.sandbox)),
        ("Initialized", *_build_initialized_condition(phase, regular, initial)),
    ]
    containers_ready = _build_containers_ready_condition(phase, regular, initial)
    ready = containers_ready
    if containers_ready[0] == "True":
        ready = _evaluate_readiness_gates_condition(pod)
    entries.append(("Ready", *ready))
    entries.append(("ContainersReady", *containers_ready))
    entries.append(("PodScheduled", "True", "", ""))
    entries += worker.resetting.build_conditions(phase)
    before = {
        row["type"]: row
        for source in (get(pod, "status", default=EMPTY), worker.writer.status)
        for row in get(source, "conditions", default=NOTHING)
    }
    generation, now = get(pod, "metadata", "generation", default=1), kubelet.timestamp
    out: list[Obj] = []
    for type_, state, reason, message in entries:
        old = before.get(type_)
        same = old is not None and old["status"] == state
        changed = old.get("lastTransitionTime") if same and old is not None else None
        row: dict[str, Any] = {
            "type": type_,
            "observedGeneration": generation,
            "status": state,
            "lastProbeTime": None,
            "lastTransitionTime": changed or now,
        }
        if reason:
            row["reason"] = reason
        if message:
            row["message"] = message
        out.append(Obj(row))
    return Arr(out)


def _build_sandbox_condition(sandbox: Sandbox | None) -> tuple[str, str, str]:
    if sandbox is not None and sandbox.ready:
        return "True", "", ""
    return "False", SANDBOX_NOT_READY, NO_SANDBOX if sandbox is None else STOPPED_SANDBOX


def _build_initialized_condition(
    phase: str, regular: list[ContainerSummary], initial: list[ContainerSummary]
) -> tuple[str, str, str]:
    if phase == "Succeeded":
        return "True", "PodCompleted", ""
    if any(row.state != "waiting" or row.last_exit is not None for row in regular):
        return "True", "", ""
    incomplete = [row.name for row in initial if not (row.started if row.sidecar else row.ready)]
    if incomplete:
        text = f"containers with incomplete status: [{' '.join(incomplete)}]"
        return "False", "ContainersNotInitialized", text
    return "True", "", ""


def _build_containers_ready_condition(
    phase: str, regular: list[ContainerSummary], initial: list[ContainerSummary]
) -> tuple[str, str, str]:
    if phase == "Succeeded":
        return "False", "PodCompleted", ""
    if phase == "Failed":
        return "False", "PodFailed", ""
    sidecars = [row for row in initial if row.sidecar]
    unready = [row.name for row in [*sidecars, *regular] if not row.ready]
    if unready:
        text = f"containers with unready status: [{' '.join(unready)}]"
        return "False", "ContainersNotReady", text
    return "True", "", ""


def _evaluate_readiness_gates_condition(pod: Obj) -> tuple[str, str, str]:
    """Evaluate the pod's readiness gates."""
    statuses = {row["type"]: row["status"] for row in get(pod, "status", "conditions", default=())}
    problems = []
    for gate in get(pod, "spec", "readinessGates", default=NOTHING):
        name = gate["conditionType"]
        if name not in statuses:
            problems.append(
                f'corresponding condition of pod readiness gate "{name}" does not exist.'
            )
        elif statuses[name] != "True":
            problems.append(
                f'the status of pod readiness gate "{name}" is not "True", but {statuses[name]}'
            )
    if problems:
        return "False", "ReadinessGatesNotReady", ", ".join(problems)
    return "True", "", ""
