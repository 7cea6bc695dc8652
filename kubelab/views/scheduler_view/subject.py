"""Let the name of a workload stand for its pods, unless a pod has that name."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestones import WORKLOAD_KINDS
from kubelab.explain.scheduling.attempts import get_event_pod
from kubelab.views.core.inspection.topic import get_app


def find_app(cluster: ClusterLike, pod: str, event: int) -> str:
    """Return the key of a pod's workload at an event, or an empty string if the pod is gone."""
    obj = find_object(cluster.at(event=event), "Pod", pod)
    return get_app(obj) if obj else ""


def choose_workload(cluster: ClusterLike, key: str | None) -> Mapping[str, object]:
    """Return the options that show a workload's pods, or none if the key names no workload."""
    if not key:
        return {}
    moment = cluster.at(event=len(cluster.trace))
    events = index_of(cluster, "scheduling", get_event_pod).ids
    if key in events or find_object(moment, "Pod", key):
        return {}
    exists = any(find_object(moment, kind, key) for kind in WORKLOAD_KINDS)
    # A deleted workload still has its decisions. Only the owner says whose pod it was.
    candidates = (pod for pod in events if pod.startswith(f"{key}-"))
    if exists or any(find_app(cluster, pod, events[pod][0]) == key for pod in candidates):
        return {"pod": None, "app": key}
    return {}
