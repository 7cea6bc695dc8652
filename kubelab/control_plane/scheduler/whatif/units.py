"""Suggest the unit that a request was meant to have, such as `500m` for 500 CPUs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Any

from kubelab.api import quantity
from kubelab.api.objects import Obj, get
from kubelab.control_plane.scheduler.whatif.trial import Change, Spec

UNIT_COST = 0.1
# For each resource, the units that are too large, each with the one that was probably meant.
UNITS = {"cpu": (("", "m"),), "memory": (("Gi", "Mi"), ("G", "M"))}
# An amount may be meant for a larger node, unless it is this many times that of the largest one.
MIN_EXCESS = 4
# A smaller number of millicores or mebibytes is not plausible either.
MIN_NUMBER = 32


def generate_unit_changes(spec: Any, nodes: Sequence[Obj | None]) -> Iterator[Change]:
    """Generate one change for all of a pod's amounts that are plausible only in a smaller unit."""
    amounts: dict[tuple[str, str], str] = {}
    for resource in UNITS:
        written = [part[resource] for part in _iter_parts(spec) if resource in part]
        sizes = (get(one, "status", "allocatable", resource, default=0) for one in nodes)
        largest = max(map(quantity.parse, sizes), default=0) if written else 0
        for text in written:
            if quantity.parse(text) > MIN_EXCESS * largest and (meant := _shrink(resource, text)):
                amounts[resource, str(text)] = meant
    if amounts:
        phrases = (f"{new} {resource} instead of {old}" for (resource, old), new in amounts.items())
        yield Change(f"request {' and '.join(phrases)}", UNIT_COST, partial(_replace, amounts))


def _shrink(resource: str, text: str) -> str:
    """Return the same number in the smaller unit. The server has stored 1024Gi as 1Ti."""
    for unit, smaller in UNITS[resource]:
        number = quantity.parse(text) / quantity.parse(f"1{unit}")
        if number.denominator == 1 and number >= MIN_NUMBER:
            return f"{number}{smaller}"
    return ""


def _iter_parts(spec: Any) -> Iterator[Any]:
    """Yield each map of requests or limits in a pod."""
    for holder in (spec, *(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        yield from filter(None, (get(holder, "resources", one) for one in ("requests", "limits")))


def _replace(amounts: dict[tuple[str, str], str], spec: Spec) -> None:
    for part in _iter_parts(spec):
        for resource, text in part.items():
            part[resource] = amounts.get((resource, str(text)), text)
