"""The scheduler's cache of devices: which ones each node can access, and which are allocated.

Drivers publish devices in ResourceSlices. The slices of one generation of a pool belong together,
and the pool is complete when their number equals the count that each one declares. A device is
allocated if a claim's status lists it, or if the scheduler has chosen it and is about to write that
status. Watch events update the cache incrementally, so the cost of a cycle depends on a node's
devices rather than on the whole cluster's.

Upstream: k8s.io/dynamic-resource-allocation/structured (pools) and
pkg/scheduler/framework/plugins/dynamicresources (dra_manager.go, allocateddevices.go).
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from kubelab.api.cel import devices as selectors
from kubelab.api.cel.evaluation import CelError
from kubelab.api.helpers import devices
from kubelab.api.helpers.nodeaffinity import any_term_matches, parse_node_terms
from kubelab.api.objects import NOTHING, Obj, get, key_of, name_of
from kubelab.control_plane.scheduler.backend.cache import NodeInfo

# A device's driver, pool and name.
DeviceId = tuple[str, str, str]
PoolId = tuple[str, str]


class Device(NamedTuple):
    """A device as published in its ResourceSlice."""

    id: DeviceId
    obj: Obj
    # The object with the node selection: the slice's spec, or the device if it selects per device.
    place: Obj

    @property
    def path(self) -> str:
        """The device's full name, such as `gpu.example.com/node-1/gpu-0`."""
        return "/".join(self.id)


class Pool(NamedTuple):
    """The devices in a pool that one node can access, and whether the pool is usable."""

    id: PoolId
    devices: tuple[Device, ...]
    counters: tuple[Obj, ...]
    incomplete: bool
    invalid: bool

    @property
    def path(self) -> str:
        """The pool's full name, such as `gpu.example.com/node-1`."""
        return "/".join(self.id)


def is_accessible_from(place: Obj, node: NodeInfo) -> bool:
    """Check whether a slice or device is accessible from a node."""
    if place.get("nodeName"):
        return bool(place["nodeName"] == node.name)
    terms = parse_node_terms(place.get("nodeSelector"))
    return bool(place.get("allNodes")) or bool(
        terms and any_term_matches(terms, node.labels, node.name)
    )


def list_allocated_devices(allocation: Obj | None) -> tuple[DeviceId, ...]:
    """Return the devices that an allocation makes unavailable, which excludes admin access."""
    rows = get(allocation, "devices", "results", default=NOTHING)
    return tuple(
        (row["driver"], row["pool"], row["device"]) for row in rows if not row.get("adminAccess")
    )


class DeviceCache:
    """All devices, and the claims that they are allocated to."""

    def __init__(self) -> None:
        # Slices by pool and name, the pools that are local to each node, and all other pools.
        self.pools: dict[PoolId, dict[str, Obj]] = {}
        self.local: dict[str, dict[PoolId, None]] = {}
        self.wide: dict[PoolId, None] = {}
        # The claims that use each device, and the devices that each claim uses.
        self.holders: dict[DeviceId, dict[str, None]] = {}
        self.held: dict[str, tuple[DeviceId, ...]] = {}
        # Claims whose allocation is being written.
        self.pending: dict[str, Obj] = {}
        # The cached result or error of each selector expression, by device.
        self.selected: dict[DeviceId, dict[str, bool | str]] = {}
        # Whether the initial list of slices and claims has been loaded.
        self.known = False

    def load(self, slices: Iterable[Obj], claims: Iterable[Obj]) -> None:
        """Load the existing slices and claims."""
        for obj in slices:
            self.on_slice_changed(None, obj)
        for obj in claims:
            self.on_claim_changed(None, obj)
        self.known = True

    # Updates.

    def on_slice_changed(self, old: Obj | None, new: Obj | None) -> None:
        """Update the cache after a ResourceSlice is added, changed or deleted."""
        if old is not None:
            pool = _get_pool_id(old)
            for row in old["spec"].get("devices") or ():
                self.selected.pop((*pool, row["name"]), None)
            slices = self.pools.get(pool, {})
            slices.pop(name_of(old), None)
            if not slices:
                self.pools.pop(pool, None)
                self.wide.pop(pool, None)
                self.local.get(old["spec"].get("nodeName") or "", {}).pop(pool, None)
        if new is not None:
            pool, node = _get_pool_id(new), new["spec"].get("nodeName")
            self.pools.setdefault(pool, {})[name_of(new)] = new
            (self.local.setdefault(node, {}) if node else self.wide)[pool] = None

    def on_claim_changed(self, old: Obj | None, new: Obj | None) -> None:
        """Update the cache after a ResourceClaim is added, changed or deleted."""
        obj = new if new is not None else old
        assert obj is not None
        allocation = devices.get_allocation(new)
        if new is not None and allocation is None and key_of(obj) in self.pending:
            return
        self.pending.pop(key_of(obj), None)
        self._set_allocation(key_of(obj), list_allocated_devices(allocation))

    def assume(self, claim: str, allocation: Obj) -> None:
        """Reserve the devices chosen for a claim until its allocation has been written."""
        self.pending[claim] = allocation
        self._set_allocation(claim, list_allocated_devices(allocation))

    def forget(self, claim: str) -> None:
        """Roll back an allocation that was never persisted."""
        if self.pending.pop(claim, None) is not None:
            self._set_allocation(claim, ())

    def _set_allocation(self, claim: str, chosen: tuple[DeviceId, ...]) -> None:
        for device in self.held.pop(claim, ()):
            claims = self.holders[device]
            claims.pop(claim, None)
            if not claims:
                del self.holders[device]
        if chosen:
            self.held[claim] = chosen
            for device in chosen:
                self.holders.setdefault(device, {})[claim] = None

    # Queries.

    def gather_pools(self, node: NodeInfo) -> list[Pool]:
        """Return the pools that a node can access, sorted by name."""
        pool_ids = dict.fromkeys([*self.local.get(node.name, ()), *self.wide])
        pools = [self._build_pool(pool, node) for pool in sorted(pool_ids)]
        return [pool for pool in pools if pool.devices or pool.counters]

    def _build_pool(self, pool: PoolId, node: NodeInfo) -> Pool:
        slices = [self.pools[pool][name] for name in sorted(self.pools[pool])]
        latest = max(obj["spec"]["pool"].get("generation", 0) for obj in slices)
        specs = [o["spec"] for o in slices if o["spec"]["pool"].get("generation", 0) == latest]
        accessible: list[Device] = []
        counters: list[Obj] = []
        for spec in specs:
            per_device = spec.get("perDeviceNodeSelection")
            if per_device or is_accessible_from(spec, node):
                counters += spec.get("sharedCounters") or ()
                rows = [
                    row
                    for row in spec.get("devices") or ()
                    if not per_device or is_accessible_from(row, node)
                ]
                accessible += [
                    Device((*pool, r["name"]), r, r if per_device else spec) for r in rows
                ]
        names = [row["name"] for spec in specs for row in spec.get("devices") or ()]
        incomplete = len(specs) != specs[0]["pool"]["resourceSliceCount"]
        return Pool(
            pool,
            tuple(accessible),
            tuple(counters),
            incomplete,
            len(dict.fromkeys(names)) < len(names),
        )

    def matches_selector(self, device: Device, expression: str) -> bool:
        """Check whether a selector matches a device, caching the result. Raises CelError."""
        results = self.selected.setdefault(device.id, {})
        if expression not in results:
            try:
                variables = selectors.build_variables(device.id[0], device.obj)
                results[expression] = selectors.matches_device(expression, variables)
            except CelError as error:
                results[expression] = str(error)
        result = results[expression]
        if isinstance(result, str):
            raise CelError(result)
        return result


def _get_pool_id(obj: Obj) -> PoolId:
    return obj["spec"]["driver"], obj["spec"]["pool"]["name"]
