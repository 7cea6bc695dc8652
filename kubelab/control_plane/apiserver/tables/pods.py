"""The table row that `kubectl get pods` prints for a pod.

Upstream: printPod in pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.formats.durations import format_age
from kubelab.api.helpers.podstatus import PodSummary, is_true
from kubelab.api.objects import Arr, Obj, freeze, get, name_of

COLUMNS = "Name!, Ready, Status, Restarts, Age, IP+, Node+, Nominated Node+, Readiness Gates+"
_SUCCEEDED = "The pod has completed successfully."


def _build_completed_condition(reason: str, message: str) -> Arr:
    condition = {"type": "Completed", "status": "True", "reason": reason, "message": message}
    return freeze([condition])  # type: ignore[no-any-return]


COMPLETED = {
    "Succeeded": _build_completed_condition("Succeeded", _SUCCEEDED),
    "Failed": _build_completed_condition("Failed", "The pod failed."),
}


def print_pod(pod: Obj, now_ns: int) -> list[Any]:
    """Return the cells of a pod's row."""
    tally = PodSummary(pod)
    restarts = str(tally.restarts)
    if tally.restarts and tally.restarted:
        restarts += f" ({format_age(tally.restarted, now_ns)} ago)"
    gates = get(pod, "spec", "readinessGates", default=())
    passed_gates = sum(is_true(tally.status, gate["conditionType"]) for gate in gates)
    return [
        name_of(pod),
        f"{tally.ready}/{tally.total}",
        tally.word,
        restarts,
        format_age(get(pod, "metadata", "creationTimestamp"), now_ns),
        get(pod, "status", "podIPs", 0, "ip") or get(pod, "status", "podIP") or "<none>",
        get(pod, "spec", "nodeName", default="<none>") or "<none>",
        get(pod, "status", "nominatedNodeName", default="<none>"),
        f"{passed_gates}/{len(gates)}" if gates else "<none>",
    ]
