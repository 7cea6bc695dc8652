"""NodeDeclaredFeatures: place a pod only on nodes that declare the features it needs.

No such feature is simulated, so every pod passes.

Upstream: pkg/scheduler/framework/plugins/nodedeclaredfeatures.
"""

from __future__ import annotations

from collections.abc import Hashable

from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import SKIP, CycleState, Plugin, Status


class NodeDeclaredFeatures(Plugin):
    """Checks the features that nodes declare."""

    name = "NodeDeclaredFeatures"

    def pre_filter(self, cycle: CycleState) -> Status | None:
        return SKIP

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        return None

    def local_filter(self, cycle: CycleState) -> Hashable:
        return ""
