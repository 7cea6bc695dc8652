"""Restart all of a pod's containers when one exits with a matching code.

A container's restart rule can have the action RestartAllContainers. The kubelet then kills the
other containers, removes them all from the runtime, and starts again from the first init container.
The pod keeps its sandbox, IP address and volumes. No backoff applies, because removing the
containers erases their exit history.

Upstream: getContainersToReset in pkg/kubelet/kuberuntime/kuberuntime_manager.go, and
GenerateAllContainersRestartingCondition in pkg/kubelet/status/generate.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.objects import EMPTY, Obj
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.runtime.cri.api import EXITED, RUNNING, ContainerStatus

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

RESTART_ALL = "RestartAllContainers"
REASON = "RestartingAllContainers"
MESSAGE = "The container is removed because RestartAllContainers in place"


class AllContainersRestarter:
    """Restarts all containers of one pod together."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.in_progress = False
        # The next attempt number of each removed container.
        self.attempts: dict[str, int] = {}

    def begin(self) -> bool:
        """Start restarting all containers if an exit requires it, and return whether it does."""
        worker = self.worker
        causes = [
            record.name
            for record in worker.get_latest_containers().values()
            if self._is_trigger(record)
        ]
        if not causes:
            return False
        worker.kubelet.note(pod=worker.key, does=f"restarts all containers because of {causes[0]}")
        self.in_progress = True
        worker.report_status()
        self.step()
        return True

    def _is_trigger(self, record: ContainerStatus) -> bool:
        entry = container_actions.find_container(self.worker.pod, record.name)
        ended = entry is not None and record.state == EXITED
        return (
            ended
            and entry is not None
            and container_actions.match_restart_rule(entry[0], record.exit_code) == RESTART_ALL
        )

    def step(self, *_: Any) -> None:
        """Kill or remove the next container. The containers that triggered the restart go last."""
        worker = self.worker
        pod = worker.pod
        order = [
            item["name"]
            for item in (
                *container_actions.get_regular_containers(pod),
                *container_actions.init_containers(pod),
            )
        ]
        records = [record for record in worker.get_container_statuses() if record.name in order]
        if not records:
            self.in_progress = False
            worker.record_progress()
            worker.begin_pass()
            return
        record = min(records, key=lambda one: (self._is_trigger(one), order.index(one.name)))
        if record.state == RUNNING:
            worker.stopping.begin(record, "killing", 0, "resetting.step")
            return
        self.attempts[record.name] = max(record.attempt + 1, self.attempts.get(record.name, 0))
        worker.kubelet.cri(worker, "resetting.step", "remove_container", record.id)

    def get_last_state(self, name: str, attempt: int) -> Obj:
        """Return the last state for an attempt that followed a restart of all containers."""
        if self.attempts.get(name) != attempt:
            return EMPTY
        return Obj(
            terminated=Obj(
                exitCode=137, reason=REASON, message=MESSAGE, startedAt=None, finishedAt=None
            )
        )

    def build_conditions(self, phase: str) -> list[tuple[str, str, str, str]]:
        """Return the AllContainersRestarting condition if the pod has such a restart rule."""
        pod = self.worker.pod
        rules = [
            rule.get("action")
            for item in (
                *container_actions.init_containers(pod),
                *container_actions.get_regular_containers(pod),
            )
            for rule in item.get("restartPolicyRules") or ()
        ]
        if RESTART_ALL not in rules:
            return []
        row = ("False", {"Succeeded": "PodCompleted", "Failed": "PodFailed"}.get(phase, ""), "")
        if self.in_progress:
            row = ("True", f"{RESTART_ALL}Started", "container exited with restart policy rule")
        return [("AllContainersRestarting", *row)]
