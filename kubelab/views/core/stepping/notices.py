"""Say why Step or Back has nowhere to go."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.health.problems import Problems
from kubelab.explain.index import MAX_SCANNED_EVENTS
from kubelab.explain.records.waits import list_pending_waits
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.running import idle
from kubelab.views.core.kind import SWEEP

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The problems with which a container will be restarted again.
RESTART_REASONS = (
    Reason.CRASH_BACK_OFF,
    Reason.FAILURE_THRESHOLD,
    Reason.PROBE_KILLS,
    Reason.RESTARTS,
)
NOTHING_NEW = "Nothing new has happened yet."


def explain_no_step(view: View, passed_ns: int) -> str:
    """Explain why Step has found nothing, after it ran the cluster for some time."""
    cluster, action = view.cluster, view.kind.action
    if view.by == SWEEP:
        return "Each panel shows one outcome. Click a panel to step through its run."
    if getattr(cluster, "followed", False):
        return "This view is following a real cluster, and shows new changes as they happen."
    if passed_ns and not action and (passed_ns > 2 * idle.QUIET_NS or not is_idle(cluster)):
        return (
            f"This view found nothing to show in the next {passed_ns / SECOND:.1f} s. "
            "Press Step or Play to keep going."
        )
    state = "The cluster has settled, and only periodic timers remain."
    if _may_change(cluster):
        state = "This view has no further step for now."
    if passed_ns >= SECOND:
        state = f"{passed_ns / SECOND:.0f} s passed without another step. {state}"
    if view.kind.is_general and view.kind.is_general(view.options):
        # Without a name or a URL, the action has nothing to send.
        action = None
    remedy = f"Choose ⋯ › {action[0]} again." if action else "Press Back for earlier steps."
    return f"{state} {remedy}"


def explain_no_earlier_step(view: View) -> str:
    if view.cluster.trace.begins > view.stops.begins:
        return "Earlier steps were discarded to save memory."
    if view.stops.begins:
        return (
            f"Views cover only the last {MAX_SCANNED_EVENTS:,} events. "
            "Use c.at(event=…) to inspect an earlier state."
        )
    return "This is the first step in this view."


def is_idle(cluster: ClusterLike) -> bool:
    """Check whether no timer can change anything within `QUIET_NS`."""
    world = cluster.world
    return idle.find_next_significant_timer(world, world.now + idle.QUIET_NS) is None


def _may_change(cluster: ClusterLike) -> bool:
    world = cluster.world
    if idle.is_disturbed(world) or not idle.is_settled(world) or list_pending_waits(world):
        return True
    # A quiet cluster may only be between two restarts of a container.
    chains = (problem.chain for problem in Problems(cluster).list_all())
    return any(link.reason in RESTART_REASONS for chain in chains for link in chain)
