"""Read, set and remove the conditions in an object's status.

`set_condition` replaces a condition only if its status or reason changes, and moves it to the end
of the list. Jobs, namespaces and autoscalers keep their conditions in place instead.

Upstream: SetDeploymentCondition and its equivalents for other kinds in pkg/controller.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from kubelab.api.objects import NOTHING, Obj, get


def find_condition(conditions: Iterable[Obj], type_: str) -> Obj | None:
    """Return the condition of a type, or None."""
    for item in conditions:
        if item["type"] == type_:
            return item
    return None


def get_conditions(obj: Obj) -> Sequence[Obj]:
    """Return an object's conditions."""
    return get(obj, "status", "conditions", default=NOTHING)  # type: ignore[no-any-return]


def remove_condition(conditions: Iterable[Obj], type_: str) -> list[Obj]:
    """Return the conditions without the one of this type."""
    return [item for item in conditions if item["type"] != type_]


def set_condition(conditions: Sequence[Obj], new: dict[str, Any]) -> list[Obj]:
    """Return the conditions with `new` set, unless its status and reason are unchanged."""
    old = find_condition(conditions, new["type"])
    if old is not None and (old["status"], old.get("reason")) == (new["status"], new.get("reason")):
        return list(conditions)
    if old is not None and old["status"] == new["status"]:
        new = {**new, "lastTransitionTime": old["lastTransitionTime"]}
    return [*remove_condition(conditions, new["type"]), Obj(new)]


def replace_condition(conditions: Sequence[Obj], new: dict[str, Any]) -> list[Obj]:
    """Return the conditions with `new` in the place of the one of its type, or else appended."""
    if find_condition(conditions, new["type"]) is None:
        return [*conditions, Obj(new)]
    return [Obj(new) if item["type"] == new["type"] else item for item in conditions]


def update_condition(conditions: Sequence[Obj], new: dict[str, Any]) -> list[Obj]:
    """Replace a condition in place, but keep its transition time if its status is unchanged."""
    old = find_condition(conditions, new["type"])
    if old is not None and old["status"] == new["status"]:
        new = {**new, "lastTransitionTime": old["lastTransitionTime"]}
    return replace_condition(conditions, new)
