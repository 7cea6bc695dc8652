"""Reading `status.conditions` of a pod, a node or any other object.

Upstream: GetPodCondition and IsPodReady in pkg/api/v1/pod/util.go, and
k8s.io/apimachinery/pkg/api/meta/conditions.go.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.objects import EMPTY, NOTHING, Obj


def get_condition(obj: Obj, type_: str) -> Obj:
    """Return the object's condition of the given type, or an empty object if it has none."""
    conditions: Sequence[Obj] = (obj.get("status") or EMPTY).get("conditions") or NOTHING
    for condition in conditions:
        if condition.get("type") == type_:
            return condition
    return EMPTY


def is_condition_true(obj: Obj, type_: str) -> bool:
    """Return whether the object has the condition with the status True."""
    return get_condition(obj, type_).get("status") == "True"


def is_ready(obj: Obj) -> bool:
    """Return whether the object's Ready condition is True."""
    return get_condition(obj, "Ready").get("status") == "True"
