"""The default selector for spreading: pods that share the same Services and controller.

Upstream: pkg/scheduler/framework/plugins/helper/spread.go (DefaultSelector).
"""

from __future__ import annotations

from kubelab.api.objects import controller_of
from kubelab.api.selectors import Requirement
from kubelab.control_plane.scheduler.framework.interface import Lister
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.selectors import (
    parse_label_selector,
    parse_match_labels,
    selector_matches,
)

# The controllers whose selectors are used, by API group and kind.
OWNERS = {
    ("", "ReplicationController"): "v1/ReplicationController",
    ("apps", "ReplicaSet"): "apps/v1/ReplicaSet",
    ("apps", "StatefulSet"): "apps/v1/StatefulSet",
}


def build_default_selector(lister: Lister, pod: PodInfo) -> tuple[Requirement, ...]:
    """Merge the selectors of the pod's controller and of the Services that select the pod."""
    merged: dict[str, str] = {}
    for service in lister.list("v1/Service", pod.namespace):
        selector = service["spec"].get("selector")
        if selector and selector_matches(parse_match_labels(selector), pod.labels):
            merged.update(selector)
    owner, controller = controller_of(pod.obj), None
    if owner is not None:
        kind = OWNERS.get((owner["apiVersion"].rpartition("/")[0], owner["kind"]))
        controller = lister.get(kind, f"{pod.namespace}/{owner['name']}") if kind else None
    selector = controller["spec"].get("selector") if controller is not None else None
    if controller is not None and controller["kind"] == "ReplicationController":
        return parse_match_labels({**merged, **(selector or {})})
    owner_selector = parse_label_selector(selector) or ()
    return parse_match_labels(merged) + owner_selector if merged else owner_selector
