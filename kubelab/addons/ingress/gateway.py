"""The control plane of NGINX Gateway Fabric, which reconciles Gateways and HTTPRoutes.

For each Gateway of its class, it creates a Deployment of proxies and a Service in front of them. It
reports the results in the status of GatewayClasses, Gateways and routes, and sends the routes to
the proxies (see `dataplane.py`), which keep working if it stops. NginxProxy and NginxGateway
settings, policies, and TLS between the control plane and the proxies are not simulated.

Upstream: internal/controller in github.com/nginx/nginx-gateway-fabric.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.addons.ingress import backends, gateways, narration
from kubelab.addons.ingress.backends import Endpoint
from kubelab.addons.ingress.certificates import Choice
from kubelab.addons.ingress.routes import Route
from kubelab.addons.ingress.rules import sort_by_age
from kubelab.addons.ingress.statuses import (
    add_transition_times,
    build_listener_conditions,
    make_condition,
)
from kubelab.api.client.operator import Operator, OperatorController
from kubelab.api.client.reconcile import Api
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, key_of, name_of, namespace_of, with_
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.runtime.arguments import get_option
from kubelab.sim.kernel import Event

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

# Install the controller and the Gateway API CRDs with `c.apply(str(MANIFEST))`.
MANIFEST = Path(__file__).with_name("gateway.yaml")
CONTROLLER = "gateway.nginx.org/nginx-gateway-controller"
PROXY_IMAGE = "ghcr.io/nginx/nginx-gateway-fabric/nginx"
GATEWAY_NAME = "gateway.networking.k8s.io/gateway-name"
HEALTH, READY = 8081, 8081


class PortConfig(NamedTuple):
    """One port of a Gateway, its routes, and the certificate for each listener's hostname."""

    port: int
    tls: bool
    routes: tuple[Route, ...]
    certificates: tuple[tuple[str, Choice], ...]


class ProxyConfiguration(NamedTuple):
    """The configuration of a Gateway's proxies: their ports and the endpoints of each backend."""

    doors: tuple[PortConfig, ...] = ()
    places: tuple[tuple[str, tuple[Endpoint, ...]], ...] = ()
    gateway: str = ""


class GatewayReconciler:
    """The controller that reconciles Gateways."""

    kinds = (
        "Gateway",
        "GatewayClass",
        "HTTPRoute",
        "ReferenceGrant",
        "Service",
        "EndpointSlice",
        "Deployment",
        "Namespace",
        "Secret",
    )

    def __init__(self) -> None:
        # Keyed by the Deployment that runs the Gateway's proxies.
        self.configurations: dict[str, ProxyConfiguration] = {}

    def on_change(self, api: Api, old: Obj | None, new: Obj | None) -> None:
        """Enqueue a changed Gateway, or all Gateways if any other watched object changed."""
        obj = new or old or EMPTY
        if obj["kind"] == "Gateway":
            api.enqueue(key_of(obj))
            return
        if new is not None and new["kind"] == "GatewayClass" and self.is_own_class(new):
            conditions = [
                make_condition("Accepted", (True, "Accepted", "The GatewayClass is accepted"))
            ]
            self.write_status(api, new, {"conditions": conditions})
        for gateway in api.list("Gateway"):
            api.enqueue(key_of(gateway))

    @staticmethod
    def is_own_class(chosen: Obj | None) -> bool:
        """Return whether a GatewayClass names this controller."""
        return bool(get(chosen, "spec", "controllerName") == CONTROLLER)

    def reconcile(self, api: Api, key: str) -> None:
        """Provision a Gateway's proxies, attach its routes and update their status."""
        gateway = api.get("Gateway", key)
        if gateway is None or not self.is_own_class(
            api.get("GatewayClass", gateway["spec"]["gatewayClassName"])
        ):
            return
        world = read_state(api.list)
        listeners = gateway["spec"]["listeners"]
        self.provision(api, gateway, list_usable_listeners(gateway, world))
        attached: dict[str, list[Obj]] = {one["name"]: [] for one in listeners}
        for route in sort_by_age(api.list("HTTPRoute")):
            self.attach_route(api, gateway, route, world, attached)
        self.configurations[get_proxy_key(gateway)] = build_configuration(gateway, attached, world)
        self.update_gateway_status(api, gateway, world, attached)

    def provision(self, api: Api, gateway: Obj, listeners: list[Obj]) -> None:
        """Create or update the proxy Deployment and its Service to match the listeners' ports."""
        name, namespace = proxy_name(gateway), namespace_of(gateway)
        labels = {"app.kubernetes.io/name": name, GATEWAY_NAME: name_of(gateway)}
        head = {"metadata": {"name": name, "namespace": namespace, "labels": labels}}
        numbers = sorted(dict.fromkeys(one["port"] for one in listeners))
        opened = [
            {"name": f"port-{port}", "containerPort": port, "protocol": "TCP"} for port in numbers
        ]
        ports = [
            {"name": f"port-{port}", "port": port, "targetPort": port, "protocol": "TCP"}
            for port in numbers
        ]
        probe = {"httpGet": {"path": "/readyz", "port": READY}, "initialDelaySeconds": 3}
        container = {
            "name": "nginx",
            "image": PROXY_IMAGE,
            "ports": opened,
            "readinessProbe": probe,
        }
        if numbers and api.get("Service", f"{namespace}/{name}") is None:
            service = {"type": "LoadBalancer", "selector": labels, "ports": ports}
            api.create(
                {"apiVersion": "v1", "kind": "Service", **head, "spec": service}, owner=gateway
            )
        existing = api.get("Deployment", f"{namespace}/{name}")
        if existing is None:
            template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
            spec = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
            api.create(
                {"apiVersion": "apps/v1", "kind": "Deployment", **head, "spec": spec}, owner=gateway
            )
            return
        now = [
            one["containerPort"] for one in _get_first_container(existing).get("ports") or NOTHING
        ]
        if now != numbers:
            changed = {**_get_first_container(existing), "ports": opened}
            api.patch(existing, {"spec": {"template": {"spec": {"containers": [changed]}}}})
            before = api.get("Service", f"{namespace}/{name}")
            if before is not None and numbers:
                api.patch(before, {"spec": {"ports": ports}})

    def attach_route(
        self,
        api: Api,
        gateway: Obj,
        route: Obj,
        world: gateways.ClusterState,
        attached: dict[str, list[Obj]],
    ) -> None:
        """Attach a route to the listeners that accept it, and update the route's status."""
        parents = []
        for parent in list_parent_references(route, gateway):
            attachment = gateways.attach_route(gateway, route, parent, world)
            for listener in attachment.listeners:
                attached[listener["name"]].append(route)
            conditions = [make_condition(one[0], one[1:], route) for one in attachment.conditions]
            parents.append(
                {"parentRef": parent, "controllerName": CONTROLLER, "conditions": conditions}
            )
        existing = get(route, "status", "parents", default=NOTHING)
        others = [one for one in existing if not _is_own_parent_status(one, route, gateway)]
        if parents or len(others) < len(existing):
            self.write_status(api, route, {"parents": [*others, *parents]})

    def update_gateway_status(
        self, api: Api, gateway: Obj, world: gateways.ClusterState, attached: dict[str, list[Obj]]
    ) -> None:
        """Update the status of a Gateway and its listeners."""
        service = world.services.get(f"{namespace_of(gateway)}/{proxy_name(gateway)}")
        rows = get(service, "status", "loadBalancer", "ingress", default=NOTHING)
        addresses = [{"type": "IPAddress", "value": row["ip"]} for row in rows if row.get("ip")]
        listeners, valid_count = [], 0
        for one in gateway["spec"]["listeners"]:
            problem = gateways.validate_listener(gateway, one, world)
            valid_count += not problem
            listeners.append(
                {
                    "name": one["name"],
                    "attachedRoutes": len(attached[one["name"]]),
                    "supportedKinds": [{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute"}],
                    "conditions": build_listener_conditions(gateway, problem),
                }
            )
        accepted = (True, "Accepted", "The Gateway is accepted")
        if not valid_count:
            accepted = (False, "ListenersNotValid", "The Gateway has no valid listeners")
        elif valid_count < len(listeners):
            accepted = (True, "ListenersNotValid", "The Gateway has at least one valid listener")
        programmed = (True, "Programmed", "The Gateway is programmed")
        if not valid_count:
            programmed = (False, "Invalid", accepted[2])
        elif not addresses:
            text = "The Gateway is not programmed due to missing addresses"
            programmed = (False, "AddressNotAssigned", text)
        conditions = [
            make_condition("Accepted", accepted, gateway),
            make_condition("Programmed", programmed, gateway),
        ]
        status = {"addresses": addresses, "listeners": listeners, "conditions": conditions}
        self.write_status(api, gateway, status)

    @staticmethod
    def write_status(api: Api, obj: Obj, status: dict[str, Any]) -> None:
        """Write a status if it has changed. Unchanged conditions keep their transition time."""
        existing = obj.get("status") or EMPTY
        wanted = add_transition_times(status, existing, api.now)
        if any(existing.get(field) != value for field, value in wanted.items()):
            api.update(with_(obj, ("status",), {**existing, **wanted}), "status")


def read_state(list_objects: Callable[[str], list[Obj]]) -> gateways.ClusterState:
    slices: dict[str, list[Obj]] = {}
    for one in list_objects("EndpointSlice"):
        slices.setdefault(backends.get_service_key(one), []).append(one)
    return gateways.ClusterState(
        {key_of(one): one for one in list_objects("Service")},
        slices,
        {name_of(one): one for one in list_objects("Namespace")},
        list_objects("ReferenceGrant"),
        {key_of(one): one for one in list_objects("Secret")},
    )


def list_usable_listeners(gateway: Obj, world: gateways.ClusterState) -> list[Obj]:
    listeners = gateway["spec"]["listeners"]
    return [one for one in listeners if not gateways.validate_listener(gateway, one, world)]


def list_parent_references(route: Obj, gateway: Obj) -> list[Obj]:
    """Return the entries of a route's `parentRefs` that name a Gateway."""
    return [
        parent
        for parent in get(route, "spec", "parentRefs", default=NOTHING)
        if f"{parent.get('namespace') or namespace_of(route)}/{parent['name']}" == key_of(gateway)
    ]


def build_configuration(
    gateway: Obj, attached: dict[str, list[Obj]], world: gateways.ClusterState
) -> ProxyConfiguration:
    """Compute the configuration for a Gateway's proxies."""
    ports: dict[int, tuple[bool, list[Route]]] = {}
    choices: dict[int, list[tuple[str, Choice]]] = {}
    for listener in list_usable_listeners(gateway, world):
        secure = listener["protocol"] == gateways.HTTPS
        if secure:
            choice = gateways.load_certificate(gateway, listener, world)
            hostname = listener.get("hostname", "")
            choices.setdefault(listener["port"], []).append((hostname, choice))
        known = ports.setdefault(listener["port"], (secure, []))[1]
        for route in attached[listener["name"]]:
            known += gateways.build_routes(listener, route, world)
    targets = dict.fromkeys(
        target for _, routes in ports.values() for route in routes for target in route.targets
    )
    places = {}
    for target in targets:
        name = f"{target.namespace}/{target.service}"
        slices = world.slices.get(name, ())
        places[str(target)] = backends.resolve_target(target, world.services.get(name), slices)
    doors = (
        PortConfig(port, tls, tuple(routes), tuple(choices.get(port, ())))
        for port, (tls, routes) in sorted(ports.items())
    )
    return ProxyConfiguration(tuple(doors), tuple(sorted(places.items())), key_of(gateway))


def compute_configuration(
    list_objects: Callable[[str], list[Obj]], deployment: str
) -> ProxyConfiguration | None:
    """Return what the controller would send to a Deployment's proxies, without writing anything."""
    gateway = next(
        (one for one in list_objects("Gateway") if get_proxy_key(one) == deployment), None
    )
    if gateway is None:
        return None
    world = read_state(list_objects)
    attached: dict[str, list[Obj]] = {one["name"]: [] for one in gateway["spec"]["listeners"]}
    for route in sort_by_age(list_objects("HTTPRoute")):
        for parent in list_parent_references(route, gateway):
            for listener in gateways.attach_route(gateway, route, parent, world).listeners:
                attached[listener["name"]].append(route)
    return build_configuration(gateway, attached, world)


def get_proxy_key(gateway: Obj) -> str:
    return f"{namespace_of(gateway)}/{proxy_name(gateway)}"


def proxy_name(gateway: Obj) -> str:
    """Return the name of a Gateway's Deployment and Service."""
    return f"{name_of(gateway)}-{gateway['spec']['gatewayClassName']}"


def _get_first_container(deployment: Obj) -> Obj:
    container: Obj = deployment["spec"]["template"]["spec"]["containers"][0]
    return container


def _is_own_parent_status(row: Obj, route: Obj, gateway: Obj) -> bool:
    """Return whether an entry in a route's status was written by this controller for this
    Gateway.
    """
    parent = row["parentRef"]
    place = (parent.get("namespace") or namespace_of(route), parent["name"])
    return row["controllerName"] == CONTROLLER and place == (
        namespace_of(gateway),
        name_of(gateway),
    )


class NginxGateway(Operator):
    """One control plane container, named `nginx-gateway/<pod name>`."""

    def __init__(self, name: str, process: Process, servers: tuple[str, ...], user: str) -> None:
        super().__init__(name, GatewayReconciler, servers=servers)
        self.agent = "nginx-gateway"
        self.user, self.groups = user, ()
        self.node, self.address = process.runtime.node, process.ip
        self.lease_name = get_option(process.argv, "leader-election-lock-name")
        self.lease_namespace = process.namespace
        self.elects = bool(self.lease_name)
        self.pod = process.pod_name

    def start(self) -> None:
        # The connected proxies, each with its Deployment and current configuration.
        self.proxies: dict[str, tuple[str, ProxyConfiguration]] = {}
        kernel: Any = self.world.components[f"kernel/{self.node}"]
        kernel.close(self.address, "TCP", HEALTH)
        kernel.listen(self.address, "TCP", HEALTH, self.name, HEALTH)
        super().start()

    def generate_identity(self) -> str:
        return self.pod

    def received(self, port: int, flow_id: int, payload: Any) -> None:
        """Respond to a health probe."""
        kernel: Any = self.world.components[f"kernel/{self.node}"]
        self.note(path=payload.path if isinstance(payload, HttpRequest) else "")
        kernel.reply(flow_id, HttpResponse(200, "ok"))

    def connect(self, proxy: str, deployment: str, known: ProxyConfiguration) -> None:
        """Register a proxy, along with its Deployment and current configuration."""
        self.note(proxy=proxy, deployment=deployment)
        self.proxies[proxy] = (deployment, known)
        self.publish()

    def sync(self, controller: str, key: str) -> None:
        super().sync(controller, key)
        self.publish()

    def publish(self) -> None:
        """Send the new configuration to each proxy that is out of date."""
        for loop in self.controllers.values():
            assert isinstance(loop, OperatorController)
            known = loop.program.configurations
            for proxy, (deployment, current) in list(self.proxies.items()):
                wanted = known.get(deployment)
                if wanted is not None and wanted != current:
                    self.proxies[proxy] = (deployment, wanted)
                    self.note(configures=deployment)
                    self.send(proxy, "configured", wanted)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        if verb == "configured":
            self.proxies.pop(target, None)
        else:
            super().undelivered(target, verb, args, reason)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)
