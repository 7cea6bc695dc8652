"""Compute a pod's phase from the states of its containers.

Init containers take precedence. The pod is Pending while one is in progress, even if the regular
containers ran earlier, and it is Failed if one has failed permanently. Sidecars count as running
but never as completed.

Upstream: getPhase in pkg/kubelet/kubelet_pods.go, and TerminatePod in
pkg/kubelet/status/status_manager.go.
"""

from __future__ import annotations

from kubelab.api.objects import Obj
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.kubelet.status.container_status import ContainerSummary

PENDING, RUNNING, SUCCEEDED, FAILED = "Pending", "Running", "Succeeded", "Failed"


def get_phase(
    pod: Obj,
    regular: list[ContainerSummary],
    initial: list[ContainerSummary],
    *,
    begun: bool,
    over: bool,
) -> str:
    """Return the phase that the container states imply.

    `begun` means that a regular container has started in the current sandbox. `over` means that
    nothing more will be started, so the pod has succeeded or failed regardless of its restart
    policy.
    """
    specs = {
        item["name"]: item
        for item in (
            *container_actions.init_containers(pod),
            *container_actions.get_regular_containers(pod),
        )
    }

    def will_restart(row: ContainerSummary, exit_code: int) -> bool:
        return container_actions.should_restart(
            pod, specs[row.name], exit_code, init=row in initial
        )

    init_rows = [row for row in initial if not row.sidecar]
    sidecars = [row for row in initial if row.sidecar]
    failed = [row for row in init_rows if row.ended not in (None, 0)]
    if any(not will_restart(row, row.ended or 0) for row in failed):
        return FAILED
    initializing = any(row.ended is None for row in init_rows)
    unstarted = any(row.new or (row.state == "running" and not row.started) for row in sidecars)
    if initializing or (unstarted and not begun) or any(row.new for row in (*sidecars, *regular)):
        return FAILED if over else PENDING
    if any(row.state == "running" for row in (*sidecars, *regular)):
        return RUNNING
    succeeded = all(row.state == "terminated" and row.exit_code == 0 for row in regular)
    if not over and any(will_restart(row, row.ended or 0) for row in regular):
        return RUNNING
    return SUCCEEDED if succeeded else FAILED
