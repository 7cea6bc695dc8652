"""Run the PostFilter plugins for a pod that fits on no node.

The plugins run in order until one makes room, fails or returns an unresolvable status, and only
that plugin's message is reported. Otherwise, the messages of all the plugins are appended to the
scheduling error.

Upstream: framework/runtime (RunPostFilterPlugins).
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.control_plane.scheduler.framework.interface import (
    UNSCHEDULABLE,
    CycleState,
    PendingPatch,
    Status,
)
from kubelab.control_plane.scheduler.framework.plugin_errors import call_plugin
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.schedule_one import ScheduleResult
from kubelab.sim.tree import Obj


class Nomination(NamedTuple):
    """A PostFilter result. `node` is "" to clear the nomination, or None to leave it unchanged."""

    node: str | None
    victims: tuple[PodInfo, ...] = ()
    status: Status | None = None
    # Requests that may help the next attempt.
    writes: tuple[PendingPatch, ...] = ()
    # The nodes that preemption considered, for the decision record.
    considered: Obj | None = None


def run_post_filter_plugins(cycle: CycleState, outcome: ScheduleResult) -> tuple[Nomination, str]:
    """Run the PostFilter plugins, and return their nomination and message."""
    # If no plugin can make room, an existing nomination is pointless, so clear it.
    nomination = Nomination(None if cycle.profile.get_plugins("postFilter") else "")
    reasons: list[str] = []
    writes: tuple[PendingPatch, ...] = ()
    for plugin, _ in cycle.profile.get_plugins("postFilter"):
        result = call_plugin(plugin, "post_filter", cycle, outcome)
        if isinstance(result, Nomination):
            writes += result.writes
            nomination, result = result._replace(writes=writes), result.status
            if result is None:
                return nomination, ""
        if isinstance(result, Status):
            if result.code != UNSCHEDULABLE:
                # A success, an error or an unresolvable status skips the remaining plugins.
                return nomination, result.message
            reasons += result.reasons
    return nomination, ", ".join(reasons)
