"""The service controller: get external IP addresses from a simulated cloud provider.

A LoadBalancer Service works inside the cluster immediately, but the cloud takes a while to
provision its external address. A finalizer keeps the Service until the load balancer has been
deleted. The load balancer forwards traffic to the ready nodes or, with a Local traffic policy, to
the nodes that report a local pod.

Upstream: the service controller in k8s.io/cloud-provider, which runs in the cloud controller
manager. The simulated cloud allocates from 203.0.113.0/24 and never fails.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.helpers.finalizers import LOAD_BALANCER_CLEANUP
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    NOTHING,
    Obj,
    annotations_of,
    get,
    key_of,
    labels_of,
    name_of,
    with_,
    without,
)
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason

FINALIZER = LOAD_BALANCER_CLEANUP
NETWORK, ADDRESSES = "203.0.113", range(1, 255)
CREATION_SECONDS = 5.0
# The component that simulates the network, including the cloud's load balancers.
CLOUD = "network"
EXCLUDED = "node.kubernetes.io/exclude-from-external-load-balancers"
ENSURED_MESSAGE = "Ensured load balancer"
UPDATED_HOSTS_EVENT = ("Normal", "UpdatedLoadBalancer", "Updated load balancer with new hosts")
NO_NODES_EVENT = (
    "Warning",
    "UnAvailableLoadBalancer",
    "There are no available nodes for LoadBalancer",
)
# The Service fields that affect a load balancer, each with the Event reason for a change.
RELEVANT_FIELDS = {
    "type": "Type",
    "loadBalancerSourceRanges": "LoadBalancerSourceRanges",
    "ports": "",
    "sessionAffinity": "",
    "sessionAffinityConfig": "",
    "loadBalancerIP": "LoadbalancerIP",
    "annotations": "",
    "externalTrafficPolicy": "ExternalTrafficPolicy",
    "healthCheckNodePort": "HealthCheckNodePort",
}


def wants_load_balancer(service: Obj) -> bool:
    """Check whether a Service needs a load balancer of the default class."""
    spec = service["spec"]
    return spec.get("type") == "LoadBalancer" and not spec.get("loadBalancerClass")


def get_external_ips(service: Obj) -> list[str]:
    """Return the external IP addresses of a Service."""
    ingress = get(service, "status", "loadBalancer", "ingress", default=NOTHING)
    return [item["ip"] for item in ingress if item.get("ip")]


def is_eligible_node(node: Obj) -> bool:
    """Check whether a node is ready, not terminating, and not excluded by label."""
    if is_terminating(node) or EXCLUDED in labels_of(node):
        return False
    return is_ready(node)


def find_relevant_change(old: Obj, new: Obj) -> tuple[str, str] | None:
    """Return the Event reason and message for the first relevant change, or None.

    Both strings are empty for changes that do not produce an Event.
    """
    before, after = old["spec"], new["spec"]
    for field, reason in RELEVANT_FIELDS.items():
        if field == "annotations":
            changed = annotations_of(old) != annotations_of(new)
        else:
            changed = _get_relevant_value(before, field) != _get_relevant_value(after, field)
        if changed:
            text = (
                f"{_format_go_value(before.get(field))} -> {_format_go_value(after.get(field))}"
                if reason
                else ""
            )
            return reason, text
    return None


def _get_relevant_value(spec: Obj, field: str) -> Any:
    """Return a field's value without target ports, since load balancers only use node ports."""
    if field != "ports":
        return spec.get(field)
    return [without(port, ("targetPort",)) for port in spec.get("ports") or NOTHING]


def _format_go_value(value: Any) -> str:
    """Format a value as Go prints it."""
    return f"[{' '.join(value)}]" if isinstance(value, list) else str(value or "")


class ServiceController(Controller):
    """Allocates and releases the external addresses of Services."""

    name = "service"
    subject_kind = "Service"
    account = "service-controller"

    def begin(self) -> None:
        # When provisioning started for each Service.
        self.started_ns: dict[str, int] = {}
        self.services = self.watch("v1/Service", "on_service")
        self.nodes = self.watch("v1/Node", "on_node")
        # Services whose load balancer must be reconfigured.
        self.changed: dict[str, None] = {}
        # The configuration last sent to the cloud, by address.
        self.told: dict[str, tuple[tuple[str, ...], int]] = {}

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Queue all load balancers when the set of eligible nodes changes."""
        before = old is not None and is_eligible_node(old)
        after = new is not None and is_eligible_node(new)
        if before is not after:
            for service in self.services:
                if get_external_ips(service):
                    self.enqueue(key_of(service))

    def on_service(self, old: Obj | None, new: Obj | None) -> None:
        """Release any addresses that a Service lost, and queue it if it needs a load balancer."""
        if new is None:
            assert old is not None
            self.started_ns.pop(key_of(old), None)
            self._update_load_balancer_hosts(old, get_external_ips(old), gone=True)
            return
        if old is not None:
            # If the type changed, the API server has already cleared the status.
            lost = [
                address for address in get_external_ips(old) if address not in get_external_ips(new)
            ]
            self._update_load_balancer_hosts(old, lost, gone=True)
        if wants_load_balancer(new) or FINALIZER in (new["metadata"].get("finalizers") or NOTHING):
            change = find_relevant_change(old, new) if old is not None else None
            if change is not None:
                self.changed[key_of(new)] = None
                if change[0]:
                    self.recorder.event(new, "Normal", *change)
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Take the next step in creating, updating or deleting a Service's load balancer."""
        service = self.services.get(key)
        if service is None:
            return
        wants = wants_load_balancer(service) and not is_terminating(service)
        addresses, changed = get_external_ips(service), key in self.changed
        self.changed.pop(key, None)
        self.note(desired=int(wants), current=len(addresses), act="—")
        if wants:
            if not addresses:
                self._ensure_load_balancer(key, service)
            elif changed:
                self.decide("update-load-balancer")
                self.recorder.event(
                    service, "Normal", "EnsuringLoadBalancer", "Ensuring load balancer"
                )
                self.recorder.event(service, "Normal", "EnsuredLoadBalancer", ENSURED_MESSAGE)
            self._update_load_balancer_hosts(service, addresses)
        else:
            self._update_load_balancer_hosts(service, addresses, gone=True)
            self._delete_load_balancer(service)

    def _ensure_load_balancer(self, key: str, service: Obj) -> None:
        finalizers = get(service, "metadata", "finalizers", default=NOTHING)
        if FINALIZER not in finalizers:
            self.decide("request-load-balancer")
            self.recorder.event(service, "Normal", "EnsuringLoadBalancer", "Ensuring load balancer")
            self.started_ns[key] = self.process.now
            self.update_status(with_(service, ("metadata", "finalizers"), [*finalizers, FINALIZER]))
            return
        started = self.started_ns.setdefault(key, self.process.now)
        remaining = started / SECOND + CREATION_SECONDS - self.process.now / SECOND
        if remaining > 0:
            self.decide("wait-for-cloud")
            self.enqueue_after(key, remaining)
            self.hold(Reason.LOAD_BALANCER, until_ns=self.queue.delayed[key][0])
            return
        taken = dict.fromkeys(ip for item in self.services for ip in get_external_ips(item))
        requested = service["spec"].get("loadBalancerIP")
        free = [requested] if requested else [f"{NETWORK}.{number}" for number in ADDRESSES]
        address = next((ip for ip in free if ip not in taken), None)
        if address is None:
            text = "Error syncing load balancer: failed to ensure load balancer: no address is free"
            self.recorder.event(service, "Warning", "SyncLoadBalancerFailed", text)
            self.enqueue_after(key, 60, background=True)
            self.hold(Reason.NO_FREE_ADDRESS, until_ns=self.queue.delayed[key][0])
            return
        self.decide("publish-load-balancer", address=address)
        ingress = [{"ip": address, "ipMode": "VIP"}]
        changed = with_(service, ("status", "loadBalancer"), {"ingress": ingress})
        self.update_status(changed, "on_load_balancer_ensured", key)

    def _update_load_balancer_hosts(
        self, service: Obj, addresses: list[str], gone: bool = False
    ) -> None:
        """Send the target nodes to the cloud's load balancers if they have changed."""
        nodes = tuple(f"kernel/{name_of(node)}" for node in self.nodes if is_eligible_node(node))
        port = int(service["spec"].get("healthCheckNodePort") or 0)
        for address in addresses if CLOUD in self.process.world.components else ():
            config = ((), 0) if gone else (nodes, port)
            before = self.told.get(address)
            if (before or ((), 0)) != config:
                self.told[address] = config
                if before and not gone and before[0] != nodes:
                    self.recorder.event(
                        service, *(UPDATED_HOSTS_EVENT if nodes else NO_NODES_EVENT)
                    )
                self.process.send(CLOUD, "balance", address, *config)

    def on_load_balancer_ensured(self, response: Response, key: str) -> None:
        """Record an Event once the address has been written to the status."""
        service = self.services.get(key)
        if response.ok and service is not None:
            self.recorder.event(service, "Normal", "EnsuredLoadBalancer", ENSURED_MESSAGE)

    def _delete_load_balancer(self, service: Obj) -> None:
        finalizers = get(service, "metadata", "finalizers", default=NOTHING)
        if FINALIZER not in finalizers:
            return
        self.decide("delete-load-balancer")
        self.recorder.event(service, "Normal", "DeletingLoadBalancer", "Deleting load balancer")
        self.recorder.event(service, "Normal", "DeletedLoadBalancer", "Deleted load balancer")
        self.started_ns.pop(key_of(service), None)
        rest = [item for item in finalizers if item != FINALIZER]
        self.update_status(with_(service, ("metadata", "finalizers"), rest))
