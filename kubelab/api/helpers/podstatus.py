"""Summarize a pod's state as the single word in kubectl's STATUS column.

The status is the pod's phase unless something more specific is known: the pod's own reason, the
first unfinished init container, or a container that is waiting or has terminated. A pod that is
being deleted is `Terminating` regardless of its containers.

Upstream: printPod in pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.helpers.status_conditions import is_condition_true
from kubelab.api.objects import Obj, get

TERMINAL_PHASES = ("Succeeded", "Failed")


class PodSummary:
    """A pod's display status, with its ready and restart counts."""

    def __init__(self, pod: Obj) -> None:
        spec, self.status = pod.get("spec") or {}, pod.get("status") or {}
        self.word = self.status.get("reason") or self.status.get("phase", "")
        self.restarts = 0
        self.restarted = ""
        self.ready = 0
        self.init = spec.get("initContainers") or ()
        self.sidecars = {c["name"] for c in self.init if c.get("restartPolicy") == "Always"}
        self.total = len(spec.get("containers") or ()) + len(self.sidecars)
        for condition in self.status.get("conditions") or ():
            if condition["type"] == "PodScheduled" and condition.get("reason") == "SchedulingGated":
                self.word = "SchedulingGated"
        initializing = self._tally_init_containers()
        if not initializing or is_true(self.status, "Initialized"):
            self._tally_containers()
        if pod["metadata"].get("deletionTimestamp"):
            if self.status.get("reason") == "NodeLost":
                self.word = "Unknown"
            elif self.status.get("phase") not in TERMINAL_PHASES:
                self.word = "Terminating"

    def _count_restarts(self, status: Obj) -> None:
        self.restarts += status.get("restartCount", 0)
        terminated = get(status, "lastState", "terminated", "finishedAt", default="")
        self.restarted = max(self.restarted, terminated)

    def _tally_init_containers(self) -> bool:
        """Tally the init containers and return whether any is still unfinished."""
        for index, status in enumerate(self.status.get("initContainerStatuses") or ()):
            self._count_restarts(status)
            terminated = get(status, "state", "terminated")
            waiting_reason = get(status, "state", "waiting", "reason", default="")
            if terminated is not None and terminated.get("exitCode") == 0:
                continue
            if status["name"] in self.sidecars and status.get("started"):
                self.ready += bool(status.get("ready"))
                continue
            if terminated is not None:
                self.word = f"Init:{_get_termination_reason(terminated)}"
            elif waiting_reason and waiting_reason != "PodInitializing":
                self.word = f"Init:{waiting_reason}"
            else:
                self.word = f"Init:{index}/{len(self.init)}"
            return True
        return False

    def _tally_containers(self) -> None:
        """Tally the regular containers. Sidecar restarts count, but other init restarts do not."""
        self.restarts, self.restarted = 0, ""
        for status in self.status.get("initContainerStatuses") or ():
            if status["name"] in self.sidecars:
                self._count_restarts(status)
        running = False
        for status in reversed(self.status.get("containerStatuses") or ()):
            self._count_restarts(status)
            terminated = get(status, "state", "terminated")
            waiting_reason = get(status, "state", "waiting", "reason")
            if waiting_reason:
                self.word = waiting_reason
            elif terminated is not None:
                self.word = _get_termination_reason(terminated)
            elif status.get("ready") and get(status, "state", "running") is not None:
                running = True
                self.ready += 1
        if self.word == "Completed" and running:
            self.word = "Running" if is_true(self.status, "Ready") else "NotReady"

    @property
    def label(self) -> str:
        """The status for views. Unlike kubectl's, it calls every evicted pod Evicted."""
        if self.status.get("phase") == "Failed" and self.status.get("reason") == "Evicted":
            return "Evicted"
        if self.word == "Completed" and self.status.get("phase") == "Failed":
            return str(self.status.get("reason") or "Failed")
        return str(self.word or "Pending")


def _get_termination_reason(terminated: Obj) -> str:
    if terminated.get("reason"):
        return str(terminated["reason"])
    if terminated.get("signal"):
        return f"Signal:{terminated['signal']}"
    return f"ExitCode:{terminated.get('exitCode', 0)}"


def is_true(status: Any, type_: str) -> bool:
    return is_condition_true(Obj(status=status), type_)
