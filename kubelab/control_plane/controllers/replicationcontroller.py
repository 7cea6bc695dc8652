"""The controller for ReplicationControllers, the predecessor of ReplicaSets.

It works like the ReplicaSet controller (`replicaset.py`), except that the selector is a plain map
of labels and the status does not count terminating pods.

Upstream: pkg/controller/replication, an adapter around the ReplicaSet controller.
"""

from __future__ import annotations

from kubelab.api.objects import Obj
from kubelab.api.selectors import LabelSelector, selector_from_set
from kubelab.control_plane.controllers.replicaset import ReplicaSetController


class ReplicationControllerController(ReplicaSetController):
    """Maintains the desired number of pods for each ReplicationController."""

    name = "replication"
    subject_kind = "ReplicationController"
    account = "replication-controller"
    kind = "v1/ReplicationController"

    def get_selector(self, owner: Obj) -> LabelSelector:
        return selector_from_set(owner["spec"].get("selector"))

    def build_terminating_status(self, count: int) -> dict[str, int]:
        return {}
