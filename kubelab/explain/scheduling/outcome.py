"""Say in one sentence what decided a placement or a rejection."""

from __future__ import annotations

from kubelab.api.objects import controller_of, get
from kubelab.control_plane.scheduler.decision import NOMINATED
from kubelab.explain.readers.rejections import Record
from kubelab.explain.scheduling.leads import Cause, NameScore, explain_lead
from kubelab.explain.scheduling.obstacles import ObstacleReader
from kubelab.explain.scheduling.scene import SchedulingScene


def explain_outcome(
    scene: SchedulingScene, decision: Record, name_score: NameScore
) -> Cause | None:
    """Return what decided a finished decision, or None if the filters and scores have no part."""
    if scene.hides_causes or scene.pod is None or decision.get("unchecked") == NOMINATED:
        return None
    if decision.get("totals"):
        return explain_lead(scene, decision, name_score)
    node = decision.get("node")
    if decision.get("refused"):
        clauses, factors = ObstacleReader(scene, decision).explain_decision()
        return Cause(f"Only {node} fits: {clauses}." if node else f"{clauses}.", factors)
    if not node:
        return None
    if decision.get("unchecked"):
        is_daemon = get(controller_of(scene.pod), "kind") == "DaemonSet"
        rule = "Its DaemonSet" if is_daemon else "Its node affinity"
        return Cause(f"{rule} ties the pod to {node}, so it can run nowhere else.")
    return Cause(f"{node} is the only node.") if decision.get("total") == 1 else None
