"""The stages of the kube-proxy lab.

The trials work out from each node's rules where its packets go, which is exact where sampling would
need thousands of requests. One real request at the end confirms that the rules work.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, ClassVar

from kubelab.api.objects import Obj, name_of
from kubelab.cluster import Cluster
from kubelab.learn.diy.hosting import SwapClass
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.manifests import build_path, create_bare_cluster
from kubelab.learn.diy.labs.proxy import hints, host
from kubelab.learn.diy.labs.proxy.host import Destination, Proxy, ProxyHost, describe_shares
from kubelab.learn.diy.labs.service_trial import (
    ALIAS,
    HEADLESS,
    STATES,
    TYPES_WITH_CLUSTER_IP,
    Endpoint,
    Port,
    ServiceTrial,
    describe_items,
)
from kubelab.learn.diy.labs.services import group_slices
from kubelab.learn.diy.search import Belief, Stage, Step, Violation, draw_subset
from kubelab.node.proxy.proxy import KubeProxy
from kubelab.sim.rng import Rng

SERVICES = "/api/v1/namespaces/default/services"
PODS = "/api/v1/namespaces/default/pods"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
WEB_PORT = {"name": "http", "port": 8080, "targetPort": 80}
# The extra Services that a story can create, with their descriptions.
EXTRA_SERVICES: dict[str, tuple[str, dict[str, Any]]] = {
    "empty": (
        "whose selector matches no pods",
        {"selector": {"app": "none"}, "ports": [{"port": 80}]},
    ),
    "headless": ("which has no ClusterIP", {"clusterIP": "None", "selector": {"app": "web"}}),
    "alias": ("of type ExternalName", {"type": "ExternalName", "externalName": "example.com"}),
    "multi": (
        "which has a TCP port and a UDP port",
        {
            "selector": {"app": "web"},
            "ports": [WEB_PORT, {"name": "stats", "port": 8125, "protocol": "UDP"}],
        },
    ),
    "public": (
        "of type NodePort, which also has a ClusterIP",
        {"type": "NodePort", "selector": {"app": "web"}, "ports": [WEB_PORT]},
    ),
    "manual": ("which has no selector and no EndpointSlices", {"ports": [{"port": 80}]}),
    "dual": (
        "which has the port 53 for both TCP and UDP",
        {
            "selector": {"app": "web"},
            "ports": [
                {"name": "dns-tcp", "port": 53},
                {"name": "dns", "port": 53, "protocol": "UDP"},
            ],
        },
    ),
}
# How far an endpoint's share may be from an equal one.
MAX_SHARE_ERROR = 0.005


def list_backends(slices: Sequence[Obj], port_name: str) -> list[str]:
    return sorted(
        {
            f"{endpoint['addresses'][0]}:{port['port']}"
            for endpoint_slice in slices
            for port in endpoint_slice["ports"]
            for endpoint in endpoint_slice["endpoints"]
            if port["name"] == port_name and endpoint["conditions"]["ready"]
        }
    )


class RoutingTrial(ServiceTrial):
    """Expects all traffic to a Service to reach one of its ready endpoints."""

    lab, noun = "proxy", "your proxy"
    headings = ("With your rules", "Expected")
    goal_seconds, stable_seconds = 10.0, 2.0
    warm_up_seconds = 1.5
    # Whether the endpoints must get equal shares, and whether other traffic must be turned away.
    needs_balance: ClassVar[bool] = False
    needs_cleanup: ClassVar[bool] = False

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(1)
        cluster.kubectl("create deployment web --image=nginx")
        cluster.kubectl("run client --image=busybox -- sleep 86400")
        spec = {"selector": {"app": "web"}, "ports": [WEB_PORT]}
        cluster.request("POST", SERVICES, {"metadata": {"name": "web"}, "spec": spec})
        return cluster

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        # Every destination that has existed in this story, with the key of its Service.
        self.destinations: dict[Destination, str] = {}

    def _has_object(self, kind: str, name: str) -> bool:
        return any(name_of(obj) == name for obj in self.list_objects(kind, "default"))

    def scale(self, replicas: int) -> str:
        path = "/apis/apps/v1/namespaces/default/deployments/web"
        self.send("PATCH", path, {"spec": {"replicas": replicas}})
        return f"Scale the Deployment web to {replicas}."

    def replace_pods(self) -> str:
        self.send("DELETE", f"{PODS}?labelSelector=app%3Dweb")
        return "Delete the web pods, so that new ones take their place."

    def add_unready_pod(self) -> str | None:
        container = {"name": "web", "image": "nginx", "readinessProbe": {"tcpSocket": {"port": 81}}}
        metadata = {"name": "unready", "labels": {"app": "web"}}
        is_created = self.send(
            "POST", PODS, {"metadata": metadata, "spec": {"containers": [container]}}
        )
        return "Add a web pod that never becomes ready." if is_created else None

    def _create_slice(
        self, name: str, service: str, address: str, ports: list[dict[str, object]]
    ) -> bool:
        """Give a Service another EndpointSlice with one endpoint, and return whether it worked."""
        body = {
            "metadata": {"name": name, "labels": {"kubernetes.io/service-name": service}},
            "addressType": "IPv4",
            "ports": ports,
            "endpoints": [{"addresses": [address]}],
        }
        return self._has_object("Service", service) and self.send("POST", SLICES, body)

    def add_slice(self) -> str | None:
        if not self._create_slice("web-extra", "web", "10.244.9.9", [{"name": "http", "port": 80}]):
            return None
        return "Give the Service web a second EndpointSlice."

    def add_slice_with_other_ports(self) -> str | None:
        ports = [{"name": "stats", "port": 9125, "protocol": "UDP"}, {"name": "http", "port": 8000}]
        if not self._create_slice("multi-extra", "multi", "10.244.9.8", ports):
            return None
        return (
            "Give the Service multi a second EndpointSlice, whose ports have other numbers and "
            "are in another order."
        )

    def add_slice_without_port(self) -> str | None:
        # The name sorts first, so that a proxy meets this slice before the one that has the port.
        if not self._create_slice(
            "added", "web", "10.244.9.7", [{"name": "metrics", "port": 9100}]
        ):
            return None
        return "Give the Service web a second EndpointSlice, which lacks the port http."

    def change_port(self) -> str | None:
        body = {"spec": {"ports": [{**WEB_PORT, "port": 9090}]}}
        is_changed = self.send("PATCH", f"{SERVICES}/web", body)
        return "Change the port of the Service web to 9090." if is_changed else None

    def create_service_in_other_namespace(self) -> str | None:
        body = {"metadata": {"name": "web"}, "spec": {"ports": [WEB_PORT]}}
        is_created = self.send("POST", "/api/v1/namespaces/kube-system/services", body)
        return "Create another Service named web, in kube-system." if is_created else None

    def create_service(self, name: str) -> str | None:
        description, spec = EXTRA_SERVICES[name]
        is_created = self.send("POST", SERVICES, {"metadata": {"name": name}, "spec": spec})
        return f"Create the Service {name}, {description}." if is_created else None

    def set_ports(self, key: str, ports: list[Port]) -> str | None:
        body = {"spec": {"ports": [port._asdict() for port in ports]}}
        done = self.send("PATCH", build_path("services", key), body)
        return f"Give the Service {key} {describe_items('port', ports)}." if done else None

    def check_rules(self) -> str:
        self.narrate("Wait for the rules to be updated.")
        self.await_goal()
        return self.current_sentence

    def _explain(self, service: str, shares: dict[str, float], expected: dict[str, float]) -> str:
        """Return the hint for a port whose traffic goes to the wrong places."""
        _, slices = group_slices(*map(self.list_objects, ("Service", "EndpointSlice")))
        endpoints = [endpoint for item in slices[service] for endpoint in item["endpoints"]]
        for outcome in shares:
            if outcome not in (*expected, host.REJECTED, host.UNMATCHED):
                address = outcome.partition(":")[0]
                endpoint = next((row for row in endpoints if address in row["addresses"]), None)
                if endpoint is None:
                    return hints.STALE
                if address != endpoint["addresses"][0]:
                    return hints.FIRST_ADDRESS
                return hints.PORT_NAME if endpoint["conditions"]["ready"] else hints.READY
        if host.REJECTED in expected:
            return hints.REJECT
        if host.UNMATCHED in shares:
            return hints.LAST_RULE if len(shares) > 1 else hints.EVERY_PORT
        return hints.SHARES if expected.keys() <= shares.keys() else hints.EVERY_ENDPOINT

    def _list_ports(self) -> Iterator[tuple[str, Destination, list[str]]]:
        """Yield the name, destination and ready endpoints of each Service port."""
        services, slices = group_slices(*map(self.list_objects, ("Service", "EndpointSlice")))
        for key, service in services.items():
            address = service["spec"].get("clusterIP", "None")
            for port in service["spec"].get("ports", ()) if address != "None" else ():
                destination = Destination(address, port["protocol"], port["port"])
                yield key, destination, list_backends(slices[key], port.get("name", ""))

    def check(self) -> None:
        self.destinations |= {destination: key for key, destination, _ in self._list_ports()}

    def check_goal(self) -> None:
        (name,) = self.list_components()
        rules = host.group_rules(self.cluster.world.components[name].rules)
        ports = [*self._list_ports()]
        current = [destination for _, destination, _ in ports]
        outdated = [self.destinations.get(item) for item in rules if item not in current]
        for service, destination, backends in ports:
            shares = host.compute_shares(rules.pop(destination, ()))
            expected = (
                dict.fromkeys(backends, 1 / len(backends)) if backends else {host.REJECTED: 1.0}
            )
            if sentence := self._find_problem(service, shares, expected):
                subject = f"{destination.protocol} packets to {destination}"
                raise Violation(
                    sentence,
                    [Belief(subject, describe_shares(shares), describe_shares(expected))],
                    hint=hints.STALE
                    if service in outdated
                    else self._explain(service, shares, expected),
                )
        for destination, stale in rules.items() if self.needs_cleanup else ():
            believed = describe_shares(host.compute_shares(stale))
            subject = f"{destination.protocol} packets to {destination}"
            raise Violation(
                f"The node has rules for {subject}, but no Service has that address, protocol "
                "and port.",
                [Belief(subject, believed, host.UNMATCHED)],
                hint=hints.STALE,
            )

    def _find_problem(
        self, service: str, shares: dict[str, float], expected: dict[str, float]
    ) -> str:
        if host.REJECTED in expected:
            if self.needs_cleanup and shares.keys() != expected.keys():
                return (
                    f"The Service {service} has no ready endpoints, but its traffic is not "
                    "rejected."
                )
        elif not shares.keys() <= expected.keys():
            return f"Some traffic to the Service {service} does not reach a ready endpoint."
        elif self.needs_balance and any(
            abs(shares.get(backend, 0) - share) > MAX_SHARE_ERROR
            for backend, share in expected.items()
        ):
            return f"The endpoints of the Service {service} do not get equal shares of its traffic."
        return ""

    def finish(self) -> None:
        super().finish()
        for service, destination, backends in self._list_ports():
            if (
                service == "default/web"
                and backends
                and not self._has_object("EndpointSlice", "web-extra")
            ):
                if error := self.cluster.curl("client", f"http://{destination}").error:
                    raise Violation(
                        f"A request from a pod to the Service web fails: {error}.",
                        hint=hints.EVERY_PORT,
                    )


class BalanceTrial(RoutingTrial):
    needs_balance = True


class CleanupTrial(BalanceTrial):
    needs_cleanup = True


class AtomicTrial(CleanupTrial):
    topics = (host.ATOMIC,)


def scale(replicas: int) -> Step:
    return Step("scale", replicas, pause=3)


def create_service(name: str) -> Step:
    return Step("create_service", name, pause=1)


REPLACE = Step("replace_pods", pause=3)
UNREADY = Step("add_unready_pod", pause=3)
DELETE = Step("delete_service", "web", pause=1)
CREATIONS = [create_service(name) for name in ("empty", "headless", "alias", "multi")]
CHECK = Step("check_rules")
PORTS = [
    Port("http", 80),
    Port("https", 443),
    Port("dns", 53, "UDP"),
    Port("dns-tcp", 53),
    Port("signal", 80, "SCTP"),
]


def draw_slice(rng: Rng, stage: int, key: str, number: int, ports: list[Port]) -> Step:
    if stage > 2 and rng.one_in(2):
        ports = draw_subset(rng, [*ports, Port("metrics", 9100)])
    targets = [
        port._replace(port=8000 + rng.randbelow(100)) if stage > 2 else port
        for port in rng.shuffled(ports)
    ]
    endpoints = [
        Endpoint(
            (f"10.244.{number}0.{n}", f"10.244.{number}1.{n}")[: 1 + rng.one_in(4)],
            rng.choice(STATES) if stage > 2 else "ready",
        )
        for n in draw_subset(rng, range(1, 20), int(stage == 1), 4)
    ]
    return Step("put_slice", key, number, targets, endpoints)


def draw_story(rng: Rng, stage: int) -> list[Step]:
    """Draw Services with their slices, and then change them one step at a time."""
    setup, changes = [], [Step("crash"), Step("stop")] * (stage == 4)
    for key in draw_subset(rng, ["api", "kube-public/api" if stage > 2 else "cart", "worker"], 2):
        ports, type_ = [Port(rng.choice(["", "http"]), 80 + rng.randbelow(9))], "ClusterIP"
        if stage > 2:
            ports = ports if rng.one_in(4) else draw_subset(rng, PORTS, 1, 4)
            type_ = rng.choice([*TYPES_WITH_CLUSTER_IP * 2, HEADLESS, ALIAS])
            changes += [
                Step("delete_service", key),
                Step("delete_slice", key, 1),
                Step("set_ports", key, draw_subset(rng, PORTS, 1, 3)),
                Step("put_service", key, rng.choice(["ClusterIP", ALIAS]), ports),
            ]
        setup.append(Step("put_service", key, type_, ports))
        for number in range(1, 2 + rng.randbelow(3 if stage > 1 else 1)):
            setup.append(draw_slice(rng, stage, key, number, ports))
            changes.append(draw_slice(rng, stage, key, number, ports))
    return [
        *setup,
        *(step for change in draw_subset(rng, changes, 2, 4) for step in (CHECK, change)),
    ]


def put_slice(number: int, ports: list[Port], *states: str) -> Step:
    endpoints = [Endpoint((f"10.244.{number}0.{n}",), state) for n, state in enumerate(states, 1)]
    return Step("put_slice", "api", number, ports, endpoints)


HTTP, UNNAMED = PORTS[:1], [Port("", 80)]
API = Step("put_service", "api", "ClusterIP", HTTP)
# Changes that are easy to overlook.
SMALL_CHANGES = [
    put_slice(1, HTTP, "unready", "ready", "terminating"),
    put_slice(1, HTTP, "ready", "unready", "terminating"),
    put_slice(1, [Port("http", 81)], "ready", "unready", "terminating"),
    API,
    put_slice(1, HTTP, "unready", "unready", "terminating"),
    put_slice(1, UNNAMED, "ready"),
    Step("set_ports", "api", UNNAMED),
    put_slice(1, HTTP, "ready"),
    Step("delete_service", "api"),
]

LAB = Lab(
    name="proxy",
    title="kube-proxy",
    base=Proxy,
    methods=("sync",),
    installer=SwapClass(KubeProxy, ProxyHost),
    stages=(
        Stage(
            "Send traffic to a pod",
            RoutingTrial,
            lambda rng: draw_story(rng, 1),
            runs=2,
            examples=[[REPLACE]],
        ),
        Stage(
            "Share the traffic equally",
            BalanceTrial,
            lambda rng: draw_story(rng, 2),
            runs=3,
            examples=[
                [scale(3)],
                [Step("add_slice")],
                [API, put_slice(1, HTTP), put_slice(2, HTTP, *["ready"] * 17)],
            ],
        ),
        Stage(
            "Handle every kind of Service",
            CleanupTrial,
            lambda rng: draw_story(rng, 3),
            runs=6,
            examples=[
                [*CREATIONS, UNREADY],
                [DELETE],
                [scale(0)],
                [Step("change_port")],
                [create_service("public"), Step("add_slice_without_port")],
                [create_service("multi"), Step("add_slice_with_other_ports")],
                [
                    *map(create_service, ("manual", "dual")),
                    Step("create_service_in_other_namespace"),
                ],
                [create_service("multi"), scale(0), UNREADY],
                [API, *(step for change in SMALL_CHANGES for step in (CHECK, change))],
                [
                    Step("put_service", "api", "LoadBalancer", PORTS),
                    put_slice(1, PORTS[1::2], "ready"),
                    CHECK,
                    put_slice(2, PORTS[::-1], "ready", "ready"),
                ],
                [
                    Step("put_service", "api", HEADLESS, HTTP),
                    Step("put_service", "docs", ALIAS, HTTP),
                ],
            ],
        ),
        Stage(
            "Update the rules atomically",
            AtomicTrial,
            lambda rng: draw_story(rng, 4),
            runs=3,
            examples=[
                [scale(2)],
                [Step("stop"), DELETE, Step("start")],
                [API, CHECK, scale(2), Step("delete_service", "api")],
            ],
        ),
    ),
)
