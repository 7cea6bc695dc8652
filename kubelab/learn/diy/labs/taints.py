"""Generated taints and tolerations, for the scheduler and node controller labs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kubelab.api.helpers.tolerations import Taint


def format_taint(taint: Taint) -> str:
    return f"{taint.key}{'=' if taint.value else ''}{taint.value}:{taint.effect}"


class Toleration(NamedTuple):
    """A toleration. A key, value or effect that is None matches any."""

    key: str | None = None
    value: str | None = None
    effect: str | None = None
    seconds: int | None = None

    def build(self) -> dict[str, object]:
        fields = zip(("key", "value", "effect", "tolerationSeconds"), self, strict=True)
        operator = "Exists" if self.value is None else "Equal"
        return {"operator": operator, **{k: v for k, v in fields if v not in (None, "")}}


def describe_tolerations(tolerations: Sequence[Toleration]) -> str:
    texts = [", ".join(f"{k}: {v}" for k, v in item.build().items()) for item in tolerations]
    return f"the toleration{'s' * (len(texts) > 1)} " + ", ".join(f"{{{t}}}" for t in texts)


def list_matches(taint: Taint) -> list[Toleration]:
    """Return the ways to tolerate a taint, ending with the two that name no key."""
    key, value, effect = taint
    subjects = (key, value), (key, None), (None, None)
    return [Toleration(k, v, scope) for k, v in subjects for scope in (effect, None)]


def list_near_misses(taint: Taint) -> list[Toleration]:
    """Return tolerations that fail to match a taint because of a single field."""
    key, value, effect = taint
    other_effect = "NoSchedule" if effect == "NoExecute" else "NoExecute"
    return [
        Toleration(key, "other", effect),
        Toleration(key, value, other_effect),
        Toleration(f"{key}-2", value, effect),
        Toleration(key, None, other_effect),
        Toleration(None, None, other_effect),
    ]
