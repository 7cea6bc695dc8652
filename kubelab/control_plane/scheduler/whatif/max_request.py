"""Find the largest request with which a pod is schedulable, using binary search.

Requests are lowered with a *cap*: every container that requests more than the cap is reduced to it.
A single number therefore describes the change, even for a pod with many containers.
"""

from __future__ import annotations

from collections.abc import Sequence
from fractions import Fraction
from functools import partial
from typing import Any, NamedTuple

from kubelab.api import quantity
from kubelab.api.objects import get
from kubelab.control_plane.scheduler.plugins.noderesourcesfit import is_extended
from kubelab.control_plane.scheduler.whatif.trial import Change, Spec, Trial

MEBI = 1 << 20
LOWER, SHARE, NOTHING = 1.0, 2.0, 4.0
HUGE = "hugepages-"


class RequestedResource(NamedTuple):
    """A resource that the pod requests, and the largest request of any container."""

    resource: str
    # `most` is measured in steps, and `unit` is the size of one step in milli-units.
    most: int
    unit: int
    # The container lists whose requests are lowered.
    fields: tuple[str, ...]

    def format_quantity(self, units: int) -> str:
        """Format a number of steps as a Kubernetes quantity."""
        family = quantity.DECIMAL if self.unit < MEBI else quantity.BINARY
        return quantity.format_quantity(Fraction(units * self.unit, 1000), family)

    def cap_requests(self, units: int, spec: Spec) -> None:
        """Cap a pod's requests, along with any limits that must equal their requests."""
        text, cap = self.format_quantity(units), units * self.unit
        pod_level = (spec.get("resources") or {}).get("requests") or {}
        if self.resource in pod_level and quantity.milli_value(pod_level[self.resource]) > cap:
            pod_level[self.resource] = text
            cap //= max(1, len(spec.get("containers") or ()))
        for container in (c for field in self.fields for c in spec.get(field) or ()):
            if get_requested_milli(container, self.resource) <= cap:
                continue
            resources = container.setdefault("resources", {})
            lowered = quantity.format_quantity(Fraction(cap, 1000)) if pod_level else text
            resources.setdefault("requests", {})[self.resource] = lowered
            equal = is_extended(self.resource) or self.resource.startswith(HUGE)
            if equal and self.resource in (resources.get("limits") or {}):
                resources["limits"][self.resource] = lowered

    def build_change(self, units: int, spec: Any) -> Change:
        """Return the change that caps the request at this many steps."""
        share = 1 - units / self.most
        cost = LOWER + SHARE * share + NOTHING * (units == 0)
        edit = partial(self.cap_requests, units)
        return Change(self.describe(units, spec), cost, edit, drops_request=units == 0)

    def describe(self, units: int, spec: Any) -> str:
        """Describe the lowered request."""
        above = [
            container
            for field in self.fields
            for container in spec.get(field) or ()
            if get_requested_milli(container, self.resource) > units * self.unit
        ]
        if units == 0:
            return f"remove the {self.resource} request"
        now, then = self.format_quantity(units), self.format_quantity(self.most)
        if len(above) > 1:
            return f"request at most {now} {self.resource} in each container"
        several = sum(len(spec.get(field) or ()) for field in ("containers", "initContainers")) > 1
        location = f" in container {above[0]['name']}" if several and above else ""
        return f"request {now} {self.resource} instead of {then}{location}"


def get_requested_milli(container: Any, resource: str) -> int:
    """Return a container's request in milli-units, which defaults to its limit."""
    resources = container.get("resources") or {}
    both = {**(resources.get("limits") or {}), **(resources.get("requests") or {})}
    return quantity.milli_value(both[resource]) if resource in both else 0


def get_requested_amounts(spec: Any) -> list[RequestedResource]:
    """Return the resources that a pod requests, both with and without its init containers."""
    result = []
    groups: list[tuple[str, ...]] = [("containers",)]
    if spec.get("initContainers"):
        groups.append(("containers", "initContainers"))
    for fields in groups:
        containers = [c for field in fields for c in spec.get(field) or ()]
        names = sorted(
            {
                name
                for container in containers
                for part in ("limits", "requests")
                for name in get(container, "resources", part, default=())
            }
            | set(get(spec, "resources", "requests", default=()))
        )
        for name in names:
            pod_level = get(spec, "resources", "requests", name, default=0)
            most = max(
                [get_requested_milli(container, name) for container in containers]
                + [quantity.milli_value(pod_level)]
            )
            unit = step_size(name, most)
            if most:
                result.append(RequestedResource(name, -(-most // unit), unit, fields))
    return result


def step_size(resource: str, most: int) -> int:
    """Return the step by which a request is lowered, in milli-units."""
    if resource == "cpu":
        return 1
    if resource.startswith(HUGE):
        return quantity.milli_value(resource.removeprefix(HUGE))
    return MEBI * 1000 if "/" not in resource and most >= MEBI * 1000 else 1000


def find_largest_cap(trial: Trial, amount: RequestedResource, others: Sequence[Change] = ()) -> int:
    """Return the largest cap with which the pod fits, assuming that it fits with a cap of zero."""
    spec = trial.pod["spec"]
    low, high = 0, amount.most
    while high - low > 1:
        middle = (low + high) // 2
        if trial.find_fitting_nodes([*others, amount.build_change(middle, spec)]):
            low = middle
        else:
            high = middle
    return low
