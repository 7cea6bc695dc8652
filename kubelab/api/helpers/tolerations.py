"""Match a pod's tolerations against a node's taints.

A taint has a key, a value and an effect: PreferNoSchedule, NoSchedule or NoExecute. A toleration
with an empty key or effect matches any key or effect, and the Exists operator matches any value.
Both are parsed once into tuples, which are hashable and fast to compare.

Upstream: ToleratesTaint in k8s.io/api/core/v1, and k8s.io/component-helpers/scheduling/corev1.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

NO_SCHEDULE, NO_EXECUTE = "NoSchedule", "NoExecute"
# Effects that prevent scheduling on a node or evict pods from it.
HARD_EFFECTS = (NO_SCHEDULE, NO_EXECUTE)


class Taint(NamedTuple):
    """A taint on a node."""

    key: str
    value: str
    effect: str


class Toleration(NamedTuple):
    """A pod's toleration. An empty key or effect matches any."""

    key: str = ""
    operator: str = ""
    value: str = ""
    effect: str = ""
    # How long a NoExecute taint is tolerated, or None for indefinitely.
    seconds: int | None = None


def parse_taints(rows: Iterable[Mapping[str, Any]] | None) -> tuple[Taint, ...]:
    """Parse the taints in a node's spec."""
    return tuple(Taint(row["key"], row.get("value") or "", row["effect"]) for row in rows or ())


def parse_tolerations(rows: Iterable[Mapping[str, Any]] | None) -> tuple[Toleration, ...]:
    """Parse the tolerations in a pod's spec."""
    return tuple(
        Toleration(
            row.get("key") or "",
            row.get("operator") or "",
            row.get("value") or "",
            row.get("effect") or "",
            row.get("tolerationSeconds"),
        )
        for row in rows or ()
    )


def list_differing_fields(toleration: Toleration, taint: Taint) -> tuple[str, ...]:
    """Return the fields that keep a toleration from matching a taint."""
    key, operator, value, effect, _ = toleration
    fields: tuple[str, ...] = ("key",) if key and key != taint.key else ()
    if operator != "Exists" and (operator not in ("", "Equal") or value != taint.value):
        fields += ("value",)
    return (*fields, "effect") if effect and effect != taint.effect else fields


def tolerates_taint(toleration: Toleration, taint: Taint) -> bool:
    """Check whether a toleration matches a taint."""
    return not list_differing_fields(toleration, taint)


def is_tolerated(tolerations: Iterable[Toleration], taint: Taint) -> bool:
    """Check whether any of the tolerations matches a taint."""
    return any(tolerates_taint(toleration, taint) for toleration in tolerations)


def find_untolerated_taint(
    tolerations: tuple[Toleration, ...],
    taints: Iterable[Taint],
    effects: tuple[str, ...] = HARD_EFFECTS,
) -> Taint | None:
    """Return the first taint with one of the given effects that is not tolerated, or None."""
    for taint in taints:
        if taint.effect in effects and not is_tolerated(tolerations, taint):
            return taint
    return None
