"""Freeze imported objects so that those from the same template share their equal parts.

The pods of a workload differ in little more than names, IPs and timestamps. Without sharing, a
large cluster would need five times as much memory.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import EMPTY, Arr, Obj, controller_of

TREES = (dict, list, Obj, Arr)


class TemplateInterner:
    """Remembers the first object of each template as a model for the others."""

    def __init__(self) -> None:
        self.models: dict[tuple[Any, Any], Obj] = {}

    def intern(self, item: dict[str, Any]) -> Obj:
        """Freeze an object, sharing parts with the model for its template."""
        owner = controller_of(item)
        family = item.get("kind"), owner.get("uid") if owner else None
        model = self.models.get(family)
        obj: Obj = freeze_like(item, model)
        if model is None:
            self.models[family] = obj
        return obj


def freeze_like(value: Any, model: Any) -> Any:
    """Freeze a value, reusing every part that is equal in a frozen model."""
    if isinstance(value, dict):
        known = (model if type(model) is Obj else EMPTY).get
        fields = {}
        for key, item in value.items():
            shared = known(key)
            # Most fields equal the model's, so check that first.
            fields[key] = (
                shared
                if item == shared
                else freeze_like(item, shared)
                if type(item) in TREES
                else item
            )
        return Obj(fields)
    if type(model) is not Arr or len(model) != len(value):
        return Arr([freeze_like(item, None) if type(item) in TREES else item for item in value])
    return Arr(
        [
            shared if item == shared else freeze_like(item, shared) if type(item) in TREES else item
            for item, shared in zip(value, model, strict=True)
        ]
    )
