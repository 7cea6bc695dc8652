"""Allocate devices for a pod's claims on one node, using a backtracking search.

For each claim, request and device in turn, the search takes the next free device that matches the
selectors. If a later request cannot be satisfied, it backtracks and tries the next device. When a
request has alternatives, the first one that works is used. The devices for one request are only
tried in ascending order, since other orders are equivalent, and failed states are never revisited.
The result is therefore the same as that of an exhaustive search.

Upstream: k8s.io/dynamic-resource-allocation/structured. Capacity shared between claims and binding
conditions are not simulated.
"""

from __future__ import annotations

from collections.abc import Sequence
from fractions import Fraction
from typing import Any, NamedTuple

from kubelab.api import quantity
from kubelab.api.cel import devices as selectors
from kubelab.api.cel.evaluation import CelError
from kubelab.api.helpers.devices import CLASS, MAX_DEVICES
from kubelab.api.objects import EMPTY, Obj, freeze, key_of, name_of
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.dra.device_cache import Device, DeviceId
from kubelab.control_plane.scheduler.framework.interface import Handle

# The search gives up after this many steps. The real one gives up after ten seconds.
MAX_STEPS = 20_000
ALL = "All"
BLOCKING_TAINT_EFFECTS = ("NoExecute", "NoSchedule")


class AllocationError(Exception):
    """A claim or a device class is invalid. The message is Kubernetes' own."""


class SearchLimitExceeded(Exception):
    """The search exceeded its step limit."""


class DeviceRequest(NamedTuple):
    """A device request, or one of its alternatives."""

    name: str
    request: str
    spec: Obj
    # Each CEL expression, with the label that identifies it in error messages.
    selectors: tuple[tuple[str, str], ...]
    device_class: Obj
    amount: int
    # The devices to allocate when the allocation mode is All.
    all: tuple[Device, ...] | None = None

    @property
    def admin(self) -> bool:
        """Whether the request is for admin access, which does not block other claims."""
        return bool(self.spec.get("adminAccess"))


class Constraint:
    """A requirement that an attribute be the same, or different, for all devices."""

    def __init__(self, spec: Obj) -> None:
        self.requests = tuple(spec.get("requests") or ())
        self.same = spec.get("matchAttribute") is not None
        self.attribute = spec["matchAttribute"] if self.same else spec["distinctAttribute"]
        self.values: list[Any] = []

    def add(self, wanted: DeviceRequest, device: Device) -> bool:
        """Add a device if it satisfies the constraint, and return whether it did."""
        if not self._applies_to(wanted):
            return True
        attributes = device.obj.get("attributes") or EMPTY
        domain, _, name = self.attribute.partition("/")
        attribute = attributes.get(self.attribute) or (
            attributes.get(name) if domain == device.id[0] else None
        )
        value = None if attribute is None else selectors.get_attribute_value(attribute)
        matches = [row == value and type(row) is type(value) for row in self.values]
        if value is None or (not all(matches) if self.same else any(matches)):
            return False
        self.values.append(value)
        return True

    def remove(self, wanted: DeviceRequest) -> None:
        """Remove the most recently added device."""
        if self._applies_to(wanted):
            self.values.pop()

    def _applies_to(self, wanted: DeviceRequest) -> bool:
        return not self.requests or wanted.name in self.requests or wanted.request in self.requests


class Allocator:
    """The search for devices that satisfy a set of claims on one node."""

    def __init__(self, handle: Handle, node: NodeInfo, claims: Sequence[Obj]) -> None:
        self.known = handle.devices
        self.lister = handle.lister
        self.claims = claims
        self.pools = self.known.gather_pools(node)
        self.usable = [d for p in self.pools if not (p.incomplete or p.invalid) for d in p.devices]
        self.wanted = [self._parse_requests(claim) for claim in claims]
        self.constraints = [
            [Constraint(row) for row in claim["spec"]["devices"].get("constraints") or ()]
            for claim in claims
        ]
        self.chosen: list[list[tuple[DeviceRequest, Device]]] = [[] for _ in claims]
        # The claims that use each device in the current partial allocation.
        self.taken: dict[DeviceId, list[int]] = {}
        self.counters = self._compute_available_counters()
        self.failed: dict[Any, None] = {}
        self.steps = 0

    # Parsing the requests.

    def _parse_requests(self, claim: Obj) -> list[list[DeviceRequest]]:
        requests = []
        min_devices = 0
        for request in claim["spec"].get("devices", EMPTY).get("requests") or ():
            name = request["name"]
            if request.get("exactly") is not None:
                alternatives = [self._parse_request(claim, name, name, request["exactly"])]
            else:
                alternatives = [
                    self._parse_request(claim, name, f"{name}/{row['name']}", row)
                    for row in request["firstAvailable"]
                ]
            min_devices += min(alternative.amount for alternative in alternatives)
            requests.append(alternatives)
        if min_devices > MAX_DEVICES:
            raise AllocationError(
                f"claim {key_of(claim)}: number of requested devices {min_devices} exceeds the "
                "claim "
                f"limit of {MAX_DEVICES}"
            )
        return requests

    def _parse_request(self, claim: Obj, request: str, name: str, spec: Obj) -> DeviceRequest:
        own = name.rpartition("/")[2]
        device_class = self.lister.get(CLASS, spec["deviceClassName"])
        if device_class is None:
            raise AllocationError(
                f"claim {key_of(claim)}, request {own}: could not retrieve device class "
                f"{spec['deviceClassName']}"
            )
        expressions = [
            (row["cel"]["expression"], f"{who}: selector #{number}")
            for who, rows in (
                (f"class {name_of(device_class)}", device_class["spec"].get("selectors")),
                (f"claim {key_of(claim)}", spec.get("selectors")),
            )
            for number, row in enumerate(rows or ())
        ]
        count = spec.get("count") or 1
        wanted = DeviceRequest(name, request, spec, tuple(expressions), device_class, count)
        if spec.get("allocationMode") != ALL:
            return wanted
        for pool in self.pools:
            if pool.incomplete or pool.invalid:
                state = "being updated" if pool.incomplete else "invalid"
                raise AllocationError(
                    f"claim {key_of(claim)}, request {own}: asks for all devices, but resource "
                    f"pool {pool.path} is currently {state}"
                )
        every = tuple(device for device in self.usable if self._matches_selectors(wanted, device))
        return wanted._replace(all=every, amount=len(every))

    def _matches_selectors(self, wanted: DeviceRequest, device: Device) -> bool:
        for expression, named in wanted.selectors:
            try:
                if not self.known.matches_selector(device, expression):
                    return False
            except CelError as error:
                raise AllocationError(f"{named}: CEL runtime error: {error}") from None
        return True

    def _compute_available_counters(self) -> dict[tuple[str, ...], Fraction]:
        """Return the remaining amount of each counter that the devices in a pool share."""
        left: dict[tuple[str, ...], Fraction] = {}
        for pool in self.pools:
            for row in pool.counters:
                for name, counter in row["counters"].items():
                    key = (*pool.id, row["name"], name)
                    left[key] = quantity.parse(counter["value"])
            for device in pool.devices if pool.counters else ():
                if device.id in self.known.holders:
                    for used, amount in _list_consumed_counters(device):
                        left[used] = left.get(used, Fraction(0)) - amount
        return left

    # The search.

    def run(self) -> list[Obj] | None:
        """Return an allocation for each claim, or None if they cannot all be satisfied.

        Raises `AllocationError` for an invalid claim or pool, and `SearchLimitExceeded` at the step
        limit.
        """
        if self._allocate_request(0, 0):
            return [self._build_allocation(number) for number in range(len(self.claims))]
        if any(pool.invalid for pool in self.pools):
            raise AllocationError("invalid resource pools were encountered")
        return None

    def _allocate_request(self, claim: int, request: int) -> bool:
        if claim == len(self.claims):
            return True
        if request == len(self.wanted[claim]):
            return self._allocate_request(claim + 1, 0)
        return any(
            self._allocate_devices(claim, request, way, 0, 0)
            for way in self.wanted[claim][request]
            if way.amount
        )

    def _allocate_devices(
        self, claim: int, request: int, wanted: DeviceRequest, done: int, start: int
    ) -> bool:
        """Allocate a request's remaining devices from position `start`, and then the next
        request.
        """
        if done == wanted.amount:
            return self._allocate_request(claim, request + 1)
        if len(self.chosen[claim]) + wanted.amount - done > MAX_DEVICES:
            return False
        self.steps += 1
        if self.steps > MAX_STEPS:
            raise SearchLimitExceeded
        state = self._make_state_key(claim, request, wanted, done, start)
        if state in self.failed:
            return False
        devices = self.usable if wanted.all is None else wanted.all
        last = len(devices) - (wanted.amount - done) + 1
        for place in range(start, last if wanted.all is None else start + 1):
            device = devices[place]
            if self._try_allocate(claim, wanted, device):
                if self._allocate_devices(claim, request, wanted, done + 1, place + 1):
                    return True
                self._deallocate(claim, wanted, device)
        self.failed[state] = None
        return False

    def _make_state_key(
        self, claim: int, request: int, wanted: DeviceRequest, done: int, start: int
    ) -> Any:
        """Return a key for everything that the rest of the search depends on."""
        taken = frozenset((device, *claims) for device, claims in self.taken.items())
        values = tuple(tuple(map(str, rule.values)) for rule in self.constraints[claim])
        return claim, request, wanted.name, done, start, taken, values

    def _try_allocate(self, claim: int, wanted: DeviceRequest, device: Device) -> bool:
        users = self.taken.get(device.id, [])
        if wanted.admin:
            if claim in users:
                return False
        elif users or device.id in self.known.holders:
            return False
        if wanted.all is None and not self._matches_selectors(wanted, device):
            return False
        consumed = _list_consumed_counters(device)
        if any(self.counters.get(key, 0) < amount for key, amount in consumed):
            return False
        if _has_untolerated_taint(device, wanted):
            return False
        rules = self.constraints[claim]
        for number, rule in enumerate(rules):
            if not rule.add(wanted, device):
                for earlier in rules[:number]:
                    earlier.remove(wanted)
                if wanted.all is not None:
                    raise AllocationError(
                        f"claim {key_of(self.claims[claim])}, request "
                        f"{wanted.name.rpartition('/')[2]}: cannot add device {device.path} "
                        "because a claim constraint would not be satisfied"
                    )
                return False
        for key, amount in consumed:
            self.counters[key] -= amount
        self.taken.setdefault(device.id, []).append(claim)
        self.chosen[claim].append((wanted, device))
        return True

    def _deallocate(self, claim: int, wanted: DeviceRequest, device: Device) -> None:
        for rule in self.constraints[claim]:
            rule.remove(wanted)
        for key, amount in _list_consumed_counters(device):
            self.counters[key] += amount
        self.taken[device.id].remove(claim)
        if not self.taken[device.id]:
            del self.taken[device.id]
        self.chosen[claim].pop()

    def describe_shortage(self) -> Obj:
        """Describe the first request that has too few free devices, even when considered alone."""
        for number, requests in enumerate(self.wanted):
            for ways in requests:
                free = [self._count_free_devices(way) for way in ways]
                if all(count < max(way.amount, 1) for count, way in zip(free, ways, strict=True)):
                    return Obj(
                        claim=name_of(self.claims[number]),
                        request=ways[-1].request,
                        device_class=name_of(ways[-1].device_class),
                        asks=max(ways[-1].amount, 1),
                        free=free[-1],
                    )
        return Obj(claim=name_of(self.claims[0]))

    def _count_free_devices(self, wanted: DeviceRequest) -> int:
        """Count the devices that are available to a request when considered alone."""
        return sum(
            (wanted.admin or device.id not in self.known.holders)
            and not _has_untolerated_taint(device, wanted)
            and self._matches_selectors(wanted, device)
            for device in self.usable
        )

    # The result.

    def _build_allocation(self, number: int) -> Obj:
        """Build the allocation in the form stored in the claim's status."""
        claim, chosen = self.claims[number], self.chosen[number]
        rows = []
        for wanted, device in chosen:
            driver, pool, name = device.id
            row: dict[str, Any] = {
                "request": wanted.name,
                "driver": driver,
                "pool": pool,
                "device": name,
            }
            if wanted.admin:
                row["adminAccess"] = True
            if wanted.spec.get("tolerations"):
                row["tolerations"] = wanted.spec["tolerations"]
            rows.append(row)
        devices: dict[str, Any] = {"results": rows}
        config = _collect_config(claim, [wanted for wanted, _ in chosen])
        if config:
            devices["config"] = config
        allocation: dict[str, Any] = {"devices": devices}
        selector = _build_node_selector([device for _, device in chosen])
        if selector:
            allocation["nodeSelector"] = selector
        result: Obj = freeze(allocation)
        return result


def _list_consumed_counters(device: Device) -> list[tuple[tuple[str, ...], Fraction]]:
    """Return the amounts that a device consumes from its pool's shared counters."""
    return [
        ((*device.id[:2], row["counterSet"], name), quantity.parse(counter["value"]))
        for row in device.obj.get("consumesCounters") or ()
        for name, counter in row["counters"].items()
    ]


def _has_untolerated_taint(device: Device, wanted: DeviceRequest) -> bool:
    """Check whether a device has a taint that the request does not tolerate."""
    tolerations = wanted.spec.get("tolerations") or ()
    taints = [
        row for row in device.obj.get("taints") or () if row["effect"] in BLOCKING_TAINT_EFFECTS
    ]
    return any(not any(_tolerates_taint(row, taint) for row in tolerations) for taint in taints)


def _tolerates_taint(toleration: Obj, taint: Obj) -> bool:
    if toleration.get("effect") not in (None, "", taint["effect"]):
        return False
    if toleration.get("key") and toleration["key"] != taint["key"]:
        return False
    exists = toleration.get("operator") == "Exists"
    return exists or (toleration.get("value") or "") == (taint.get("value") or "")


def _collect_config(claim: Obj, chosen: list[DeviceRequest]) -> list[dict[str, Any]]:
    """Collect the driver configuration, first from the device classes and then from the claim."""
    ways = {wanted.request: wanted for wanted in chosen}
    requests = claim["spec"]["devices"].get("requests") or ()
    by_class: dict[str, list[DeviceRequest]] = {}
    for wanted in ways.values():
        by_class.setdefault(name_of(wanted.device_class), []).append(wanted)
    configs: list[dict[str, Any]] = []
    for several in by_class.values():
        for row in several[0].device_class["spec"].get("config") or ():
            names = [wanted.name for wanted in several]
            configs.append({"source": "FromClass", "requests": names, **row})
    for row in claim["spec"]["devices"].get("config") or ():
        named = row.get("requests") or ()
        if not named:
            configs.append({"source": "FromClaim", **row})
        concerned = [way for way in ways.values() if way.request in named or way.name in named]
        configs += [{"source": "FromClaim", **row} for _ in concerned]
    for row in configs:
        # An entry that applies to all requests lists none of them.
        if not row.get("requests") or len(row["requests"]) == len(requests):
            row.pop("requests", None)
    return configs


def _build_node_selector(chosen: list[Device]) -> Any:
    """Return a selector for the nodes that can access the devices, or None if all nodes can."""
    term: dict[str, list[Any]] = {}
    for device in chosen:
        if device.place.get("nodeName"):
            own = {
                "key": "metadata.name",
                "operator": "In",
                "values": [device.place["nodeName"]],
            }
            return {"nodeSelectorTerms": [{"matchFields": [own]}]}
        for row in (device.place.get("nodeSelector") or EMPTY).get("nodeSelectorTerms") or ():
            for kind, requirements in row.items():
                merged = term.setdefault(kind, [])
                merged += [requirement for requirement in requirements if requirement not in merged]
    return {"nodeSelectorTerms": [term]} if term else None
