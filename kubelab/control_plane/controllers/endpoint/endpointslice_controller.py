"""The EndpointSlice controller: track the pods behind each Service and their readiness.

For each Service with a selector, the matching pods that have an IP address are stored in slices of
up to 100 endpoints, with the conditions ready, serving and terminating. Each IP family has its own
slices. If a Service sets `trafficDistribution`, its ready endpoints get hints for the zone or node
that they should serve. `topology_hints.py` implements the older annotation for this.

Each sync compares the pods with the existing slices. Changed endpoints are updated in place, and
new ones fill slices with spare capacity before another slice is created. kube-proxy and CoreDNS
read the slices. Unready pods stay in them and are marked as such.

Upstream: pkg/controller/endpointslice and staging/src/k8s.io/endpointslice (reconciler.go).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Any, NamedTuple

from kubelab.api.client.workqueue import RetryPolicy
from kubelab.api.helpers.status_conditions import is_condition_true, is_ready
from kubelab.api.objects import (
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    with_,
)
from kubelab.control_plane.controllers.endpoint import topology_hints
from kubelab.control_plane.controllers.endpoint.decisions import decide_slice_update
from kubelab.control_plane.controllers.endpoint.service_pods import (
    TRIGGER,
    PodFollower,
    build_hostname_field,
    build_labels,
    build_metadata,
    build_target_ref,
    decide_endpoints,
    get_pod_ip_for_family,
    resolve_pod_ports,
)
from kubelab.control_plane.controllers.util.pods import is_terminating, new_controller_ref
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

MANAGER = "endpointslice-controller.k8s.io"
MANAGED_BY = "endpointslice.kubernetes.io/managed-by"
SERVICE_NAME = "kubernetes.io/service-name"
MAX_ENDPOINTS = 100
# The delay before repairing an external change to a slice, which batches further changes.
MIN_SYNC_DELAY_SECONDS = 1


Ports = tuple[Any, ...]


# The trafficDistribution values that produce zone hints and node hints.
ZONE_DISTRIBUTIONS = ("PreferClose", "PreferSameZone", "PreferSameNode")
NODE_DISTRIBUTIONS = ("PreferSameNode",)


class SlicePlan(NamedTuple):
    """The writes for one IP family.

    Updates are `(slice, ports, endpoints)`, and creates are `(ports, endpoints)`.
    """

    family: str
    updates: list[tuple[Obj, Ports, list[Obj]]]
    creates: list[tuple[Ports, list[Obj]]]
    deletes: list[Obj]


def index_by_service(slice_: Obj) -> str:
    """Index the slices that this controller manages by the key of their Service."""
    labels = labels_of(slice_)
    if labels.get(MANAGED_BY) != MANAGER or not labels.get(SERVICE_NAME):
        return ""
    return f"{namespace_of(slice_)}/{labels[SERVICE_NAME]}"


class EndpointSliceController(PodFollower):
    """Maintains the EndpointSlices of each Service that has a selector."""

    name = "endpointslice"
    subject_kind = "Service"
    account = "endpointslice-controller"
    retries = RetryPolicy(1, 1000, times=15)

    def begin(self) -> None:
        self.follow()
        self.slices = self.watch("discovery.k8s.io/v1/EndpointSlice", "on_slice")
        self.slices.index("service", index_by_service)
        self.nodes = self.watch("v1/Node", "on_node")
        # The number of endpoints that serve each zone, by Service and IP family.
        self.zone_allocations: dict[str, dict[str, Counter[str]]] = {}

    def event_source(self) -> str:
        return "endpoint-slice-controller"

    def on_service(self, old: Obj | None, new: Obj | None) -> None:
        super().on_service(old, new)
        if new is not None:
            self._hold_if_unmatched(key_of(new))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        super().on_pod(old, new)
        if old is None or new is None or labels_of(old) != labels_of(new):
            for index in self.matcher.indexes.get(namespace_of(new or old), {}).values():
                for key in (
                    *index.find_services_selecting(old),
                    *index.find_services_selecting(new),
                ):
                    self._hold_if_unmatched(key)

    def _hold_if_unmatched(self, key: str) -> None:
        """Record whether a selector matches any pod. A pod without an address causes no sync."""
        subject, reason = Subject("Service", key), Reason.NO_MATCHING_PODS
        is_alias = get(self.services.get(key), "spec", "type") == "ExternalName"
        if self.matcher.matches_no_pod(key) and not is_alias:
            text = ",".join(
                f"{name}={value}" for name, value in self.matcher.selectors[key].items()
            )
            self.process.hold(subject, reason, controller=self.name, selector=text)
        else:
            self.process.release(subject, reason)

    def on_slice(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the Service of a slice that was modified or deleted, possibly by another client."""
        for item in (old, new):
            key = index_by_service(item) if item is not None else ""
            if key and (old is not None or new is None):
                if key in self.queue.open:
                    self.enqueue(key)
                else:
                    self.enqueue_after(key, MIN_SYNC_DELAY_SECONDS)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the Services whose zone allocation a node change has unbalanced."""
        if not self.zone_allocations or (
            old is not None
            and new is not None
            and _get_zone_and_readiness(old) == _get_zone_and_readiness(new)
        ):
            return
        cpu_ratios = topology_hints.get_cpu_ratios_by_zone(self.nodes)
        for key, families in self.zone_allocations.items():
            if any(
                topology_hints.is_overloaded(served, cpu_ratios) for served in families.values()
            ):
                self.enqueue(key)

    def sync(self, key: str) -> None:
        """Reconcile the slices of one Service with its pods."""
        service = self.services.get(key)
        if service is None or is_terminating(service) or not service["spec"].get("selector"):
            # The garbage collector removes the slices of a deleted Service.
            self.triggers.pop(key, None)
            self.zone_allocations.pop(key, None)
            return
        if service["spec"].get("type") == "ExternalName":
            return
        slices = [
            item for item in self.slices.get_by_index("service", key) if not is_terminating(item)
        ]
        desired = self._get_desired_endpoints(service)
        if topology_hints.has_hints_enabled(service):
            for family, groups in desired.items():
                self._add_topology_hints(service, family, groups)
        elif self.zone_allocations.pop(key, None):
            text = f"Topology Aware Hints has been disabled, addressType: {next(iter(desired))}"
            self.recorder.event(service, "Warning", "TopologyAwareHintsDisabled", text)
        rows = [
            row
            for groups in desired.values()
            for group in groups.values()
            for row in group.values()
        ]
        self.note(
            desired=_count_pods(rows),
            current=_count_pods(row for item in slices for row in item.get("endpoints") or ()),
            act="—",
            ready=_count_pods(row for row in rows if row["conditions"]["ready"]),
        )
        trigger_timestamp = self.triggers.pop(key, "")
        for family, groups in desired.items():
            family_slices = [item for item in slices if item.get("addressType") == family]
            plan = self._plan_family(family, groups, family_slices)
            self._apply_plan(service, plan, trigger_timestamp, family_slices)
        for item in slices:
            if item.get("addressType") not in desired:
                self.decide_also(DecisionReason.DELETE_ENDPOINTS)
                self.delete("discovery.k8s.io/v1/EndpointSlice", namespace_of(item), name_of(item))

    @staticmethod
    def _plan_family(
        family: str, groups: dict[Ports, dict[str, Obj]], slices: list[Obj]
    ) -> SlicePlan:
        """Plan the writes that make the slices of one IP family contain these endpoints."""
        slices_by_ports: dict[Ports, list[Obj]] = {ports: [] for ports in groups}
        plan = SlicePlan(family, [], [], [])
        for item in slices:
            ports = get_ports_key(item.get("ports"))
            if ports in slices_by_ports:
                slices_by_ports[ports].append(item)
            else:
                plan.deletes.append(item)
        for ports, endpoints in groups.items():
            reconcile_by_port_mapping(plan, ports, endpoints, slices_by_ports[ports])
        if not plan.creates and len(plan.deletes) == len(slices):
            # A Service without endpoints gets one empty placeholder slice.
            plan.creates.append(((), []))
        return plan

    def _get_desired_endpoints(self, service: Obj) -> dict[str, dict[Ports, dict[str, Obj]]]:
        """Return the desired endpoints, keyed by IP family, ports and pod UID."""
        key = key_of(service)
        families = tuple(get(service, "spec", "ipFamilies", default=())) or ("IPv4",)
        rows = self.matcher.rows[key]
        for pod in self.matcher.get_uncached_pods(key):
            endpoints = tuple(self._pod_to_endpoint(service, pod, family) for family in families)
            rows[key_of(pod)] = (resolve_pod_ports(service, pod), endpoints)
        desired: dict[str, dict[Ports, dict[str, Obj]]] = {family: {} for family in families}
        for ports, endpoints in rows.values():
            for family, endpoint in zip(families, endpoints, strict=True):
                if endpoint is not None:
                    desired[family].setdefault(ports, {})[endpoint["targetRef"]["uid"]] = endpoint
        return desired

    def _add_topology_hints(
        self, service: Obj, family: str, groups: dict[Ports, dict[str, Obj]]
    ) -> None:
        """Assign zone hints to the ready endpoints, or record an Event if that is not possible."""
        ready = [
            (rows, uid)
            for rows in groups.values()
            for uid, endpoint in rows.items()
            if endpoint["conditions"]["ready"]
        ]
        ready.sort(key=lambda place: str(place[0][place[1]]["targetRef"]["name"]))
        before = self.zone_allocations.pop(key_of(service), {})
        try:
            zones = [rows[uid].get("zone", "") for rows, uid in ready]
            served = topology_hints.assign_zones(
                topology_hints.get_cpu_ratios_by_zone(self.nodes), zones
            )
        except topology_hints.AllocationError as error:
            text = f"{error}, addressType: {family}"
            self.recorder.event(service, "Warning", "TopologyAwareHintsDisabled", text)
            return
        for (rows, uid), zone in zip(ready, served, strict=True):
            rows[uid] = with_(rows[uid], ("hints",), {"forZones": [{"name": zone}]})
        self.zone_allocations[key_of(service)] = {**before, family: Counter(served)}
        if not before:
            text = f"Topology Aware Hints has been enabled, addressType: {family}"
            self.recorder.event(service, "Normal", "TopologyAwareHintsEnabled", text)

    def _apply_plan(
        self, service: Obj, plan: SlicePlan, trigger_timestamp: str, slices: list[Obj]
    ) -> None:
        """Send the planned writes, turning a deletion plus a creation into one update."""
        for item in slices:
            if item in plan.deletes and plan.creates:
                plan.deletes.remove(item)
                plan.updates.append((item, *plan.creates.pop()))
        updated = {name_of(item) for item, _, _ in plan.updates}
        for item in slices:
            # Keep the labels in sync with the Service even if no endpoint has changed.
            if name_of(item) not in updated and item not in plan.deletes:
                ports, rows = get_ports_key(item.get("ports")), list(item.get("endpoints") or ())
                plan.updates.append((item, ports, rows))
        for item, ports, rows in plan.updates:
            desired = self._build_slice(service, plan.family, ports, rows, trigger_timestamp, item)
            if desired != item:
                decide_slice_update(self, service, item, desired, self.pods.get)
                self.update(desired)
        for ports, rows in plan.creates:
            decide_endpoints(self, "create")
            self.create(
                self._build_slice(service, plan.family, ports, rows, trigger_timestamp, None)
            )
        for item in plan.deletes:
            self.decide_also(DecisionReason.DELETE_ENDPOINTS)
            self.delete("discovery.k8s.io/v1/EndpointSlice", namespace_of(item), name_of(item))

    def _pod_to_endpoint(self, service: Obj, pod: Obj, family: str) -> Obj | None:
        """Build the endpoint for a pod, or return None if it has no address in this family."""
        address = get_pod_ip_for_family(pod, family)
        if not address:
            return None
        ready, terminating = is_ready(pod), is_terminating(pod)
        publish = bool(service["spec"].get("publishNotReadyAddresses"))
        endpoint: dict[str, Any] = {
            "addresses": [address],
            "conditions": {
                "ready": publish or (ready and not terminating),
                "serving": ready,
                "terminating": terminating,
            },
            "targetRef": build_target_ref(pod),
            "nodeName": get(pod, "spec", "nodeName"),
        }
        node = self.nodes.get(endpoint["nodeName"] or "")
        zone = labels_of(node).get("topology.kubernetes.io/zone") if node is not None else None
        if zone:
            endpoint["zone"] = zone
        endpoint |= build_hostname_field(pod, service)
        distribution = service["spec"].get("trafficDistribution")
        if endpoint["conditions"]["ready"] and not topology_hints.has_hints_enabled(service):
            hints: dict[str, Any] = {}
            if distribution in ZONE_DISTRIBUTIONS and zone:
                hints["forZones"] = [{"name": zone}]
            if distribution in NODE_DISTRIBUTIONS and endpoint["nodeName"]:
                hints["forNodes"] = [{"name": endpoint["nodeName"]}]
            endpoint |= {"hints": hints} if hints else {}
        return freeze(endpoint)  # type: ignore[no-any-return]

    def _build_slice(
        self,
        service: Obj,
        family: str,
        ports: Ports,
        rows: list[Obj],
        trigger_timestamp: str,
        old: Obj | None,
    ) -> Obj:
        """Build the desired EndpointSlice object."""
        labels = build_labels(service, **{MANAGED_BY: MANAGER, SERVICE_NAME: name_of(service)})
        fresh = {
            "generateName": f"{name_of(service)}-",
            "namespace": namespace_of(service),
            "ownerReferences": [new_controller_ref(service)],
        }
        if old is not None:
            unchanged = rows == list(old.get("endpoints") or ())
            if unchanged and ports == get_ports_key(old.get("ports")):
                # Only a change to the endpoints or ports updates the trigger time.
                trigger_timestamp = annotations_of(old).get(TRIGGER, "")
        manifest = {
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": build_metadata(old, fresh, labels, trigger_timestamp),
            "addressType": family,
            "endpoints": rows or None,
            "ports": [dict(port) for port in ports] or None,
        }
        return freeze(manifest)  # type: ignore[no-any-return]


def _get_zone_and_readiness(node: Obj) -> tuple[str | None, bool]:
    """Return the node properties that affect zone allocation: its zone and readiness."""
    return labels_of(node).get(topology_hints.ZONE), is_condition_true(node, "Ready")


def reconcile_by_port_mapping(
    plan: SlicePlan, ports: Ports, desired: dict[str, Obj], slices: list[Obj]
) -> None:
    """Plan the fewest changes that fit the desired endpoints into slices with these ports."""
    unplaced = dict(desired)
    kept: list[tuple[Obj, list[Obj]]] = []
    for item in slices:
        rows = []
        for endpoint in item.get("endpoints") or NOTHING:
            new = unplaced.pop(get(endpoint, "targetRef", "uid", default=""), None)
            if new is not None:
                rows.append(new)
        kept.append((item, rows))
    fresh = list(unplaced.values())
    # Fill the slices that need an update anyway first, so that the others stay untouched.
    kept.sort(key=lambda pair: pair[1] == list(pair[0].get("endpoints") or ()))
    for item, rows in kept:
        room = max(0, MAX_ENDPOINTS - len(rows))
        rows, fresh = rows + fresh[:room], fresh[room:]
        if not rows:
            plan.deletes.append(item)
        elif rows != list(item.get("endpoints") or ()):
            plan.updates.append((item, ports, rows))
    while fresh:
        plan.creates.append((ports, fresh[:MAX_ENDPOINTS]))
        fresh = fresh[MAX_ENDPOINTS:]


def get_ports_key(ports: Iterable[Obj] | None) -> tuple[Any, ...]:
    """Convert a slice's ports to a comparable, hashable form."""
    return tuple(
        tuple(
            (name, port[name])
            for name in ("name", "protocol", "port", "appProtocol")
            if name in port
        )
        for port in ports or ()
    )


def _count_pods(endpoints: Iterable[Obj]) -> int:
    """Count the pods behind some endpoints. A dual-stack pod has one endpoint per IP family."""
    return len({get(row, "targetRef", "uid") or tuple(row["addresses"]) for row in endpoints})
