"""Resource quantities for comparing pod requests with node capacity.

CPU is counted in millicores and everything else in whole units, such as bytes or devices, rounded
up. `api/helpers/podresources.py` calculates a pod's requests.

Upstream: the scheduler framework's Resource.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from kubelab.api.helpers.podresources import is_pod_level, to_node_units

STORAGE = "ephemeral-storage"
# The values used in scoring for a container that requests no CPU or memory.
DEFAULT_CPU_MILLI = 100
DEFAULT_MEMORY_BYTES = 200 * 1024 * 1024
# In milli-units, as in `api/helpers/podresources.py`.
DEFAULTS = {"cpu": DEFAULT_CPU_MILLI, "memory": DEFAULT_MEMORY_BYTES * 1000}


class Resources(NamedTuple):
    """A set of resource quantities.

    `other` has extended resources and huge pages, sorted by name.
    """

    cpu: int = 0
    memory: int = 0
    storage: int = 0
    other: tuple[tuple[str, int], ...] = ()

    def plus(self, more: Resources) -> Resources:
        """Return the sum of two sets of resources."""
        other = self.other
        if more.other:
            sums = dict(other)
            for name, amount in more.other:
                sums[name] = sums.get(name, 0) + amount
            other = tuple(sorted(sums.items()))
        return Resources(
            self.cpu + more.cpu, self.memory + more.memory, self.storage + more.storage, other
        )

    def minus(self, less: Resources) -> Resources:
        """Return the difference between two sets of resources."""
        other = self.other
        if less.other:
            sums = dict(other)
            for name, amount in less.other:
                sums[name] = sums.get(name, 0) - amount
            other = tuple(sorted((name, amount) for name, amount in sums.items() if amount))
        return Resources(
            self.cpu - less.cpu, self.memory - less.memory, self.storage - less.storage, other
        )

    def get_quantity(self, resource: str) -> int:
        """Return the quantity of a resource, given its name in the API."""
        if resource == "cpu":
            return self.cpu
        if resource == "memory":
            return self.memory
        if resource == "ephemeral-storage":
            return self.storage
        for name, amount in self.other:
            if name == resource:
                return amount
        return 0

    def items(self) -> list[tuple[str, int]]:
        """Return (name, quantity) pairs, starting with CPU, memory and ephemeral storage."""
        first = [("cpu", self.cpu), ("memory", self.memory), ("ephemeral-storage", self.storage)]
        return [*first, *self.other]


NONE = Resources()


def resources_from_milli(amounts_: Mapping[str, int]) -> Resources:
    """Convert milli-unit quantities to `Resources`, ignoring `pods`, which cannot be requested."""
    quantities = to_node_units(amounts_)
    cpu, memory, storage = (
        quantities.pop("cpu", 0),
        quantities.pop("memory", 0),
        quantities.pop(STORAGE, 0),
    )
    quantities.pop("pods", 0)
    return Resources(cpu, memory, storage, tuple(sorted(quantities.items())) if quantities else ())


def get_scoring_defaults(pod: Mapping[str, Any], requests: Mapping[str, int]) -> dict[str, int]:
    """Return the scoring defaults that apply to a pod on a node.

    If the pod has pod-level requests, they apply only to resources that neither the pod nor any
    container requests.
    """
    pod_level = (pod["spec"].get("resources") or {}).get("requests") or {}
    if not any(is_pod_level(name) for name in pod_level):
        return DEFAULTS
    return {name: amount for name, amount in DEFAULTS.items() if name not in requests}
