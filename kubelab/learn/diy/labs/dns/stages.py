"""The stages of the DNS server lab.

Each story looks up names from inside a pod. The host compares every answer with the one that the
built-in CoreDNS gives for the same cache contents.
"""

from __future__ import annotations

from typing import Any

from kubelab.cluster import Cluster
from kubelab.learn.diy.hosting import SwapClass
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.dns.host import ANSWERS, DNSHost, DNSServer
from kubelab.learn.diy.labs.manifests import split_key
from kubelab.learn.diy.labs.service_trial import (
    ALIAS,
    HEADLESS,
    STATES,
    TYPES_WITH_CLUSTER_IP,
    Endpoint,
    Port,
    ServiceTrial,
)
from kubelab.learn.diy.search import Stage, Step, draw_subset
from kubelab.network.dns.server import CoreDNS
from kubelab.sim.rng import Rng

NAMESPACES = "/api/v1/namespaces"
SUFFIX = ".svc.cluster.local."
PLAIN: dict[str, Any] = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
# The Services that exist at the start, by namespace and name.
SERVICES = {
    ("default", "web"): PLAIN,
    ("shop", "web"): PLAIN,
    ("shop", "cart"): PLAIN,
    ("default", "db"): {**PLAIN, "clusterIP": "None", "selector": {"app": "db"}},
    ("default", "docs"): {"type": "ExternalName", "externalName": "example.com"},
    ("default", "store"): {"type": "ExternalName", "externalName": "cart.shop.svc.cluster.local"},
}


def create_service(cluster: Cluster, namespace: str, name: str, spec: object) -> None:
    body = {"metadata": {"name": name}, "spec": spec}
    cluster.request("POST", f"{NAMESPACES}/{namespace}/services", body)


def create_database_pod(cluster: Cluster, name: str, *, is_ready: bool = True) -> bool:
    container: dict[str, Any] = {"name": "db", "image": "nginx"}
    if not is_ready:
        container["readinessProbe"] = {"tcpSocket": {"port": 81}}
    spec = {"hostname": name, "subdomain": "db", "containers": [container]}
    body = {"metadata": {"name": name, "labels": {"app": "db"}}, "spec": spec}
    return cluster.request("POST", f"{NAMESPACES}/default/pods", body).ok


class LookupTrial(ServiceTrial):
    """Looks up names while the Services and their pods change."""

    lab, noun = "dns", "your DNS server"
    headings = ("Your answer", "The right answer")
    topics = (ANSWERS,)
    warm_up_seconds = 0.5

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = Cluster(nodes=1)
        cluster.settle()
        cluster.kubectl("scale deployment/coredns --replicas=1 --namespace=kube-system")
        cluster.kubectl("create namespace shop")
        cluster.kubectl("create namespace svc-2")
        cluster.kubectl("run client --image=busybox -- sleep 86400")
        for (namespace, name), spec in SERVICES.items():
            create_service(cluster, namespace, name, spec)
        for name in ("db-0", "db-1"):
            create_database_pod(cluster, name)
        return cluster

    def finish(self) -> None:
        self.wait(0)

    def look_up(self, name: str, type_: str) -> str:
        self.wait(0.1)
        self.cluster.dns.resolve(name, type_, pod="client")
        return f"Look up {name} (type {type_}) from a pod in the namespace default."

    def recreate_service(self) -> str:
        self.send("DELETE", f"{NAMESPACES}/default/services/web")
        create_service(self.cluster, "default", "web", PLAIN)
        return "Delete the Service web and create it again, which gives it a new ClusterIP."

    def expose_service(self) -> str:
        self.send("PATCH", f"{NAMESPACES}/default/services/web", {"spec": {"type": "NodePort"}})
        return "Change the type of the Service web to NodePort. It keeps its ClusterIP."

    def add_unready_pod(self) -> str | None:
        is_created = create_database_pod(self.cluster, "db-2", is_ready=False)
        return "Add the pod db-2, which never becomes ready." if is_created else None

    def delete_pods(self) -> str:
        self.send("DELETE", f"{NAMESPACES}/default/pods?labelSelector=app%3Ddb")
        return "Delete all pods of the headless Service db."

    def add_slice(self, hostname: str = "") -> str | None:
        endpoint: dict[str, Any] = {"addresses": ["10.244.9.9"]}
        sentence = "Give the Service db a second EndpointSlice."
        if hostname:
            endpoint["hostname"] = hostname
            sentence = f"Give the Service db a second EndpointSlice, with the hostname {hostname}."
        body = {
            "metadata": {"name": "db-extra", "labels": {"kubernetes.io/service-name": "db"}},
            "addressType": "IPv4",
            "ports": [{"name": "", "port": 80}],
            "endpoints": [endpoint],
        }
        path = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
        return sentence if self.send("POST", path, body) else None


def look_up(name: str, type_: str = "A") -> Step:
    return Step("look_up", name, type_, pause=0.01)


WEB, DB = look_up(f"web.default{SUFFIX}"), look_up("db")
RECREATE = Step("recreate_service", pause=0.1)
EXISTING = [WEB, look_up(f"web.shop{SUFFIX}"), look_up(f"cart.shop{SUFFIX}"), look_up("web")]
MISSING = [
    look_up("cart"),
    look_up("web.shop"),
    look_up("web", "AAAA"),
    look_up("missing", "AAAA"),
    look_up(f"Web.Default{SUFFIX.upper()}"),
    look_up("web.default.pod.cluster.local."),
]
UNREADY = Step("add_unready_pod", pause=3)
POD_CHANGES = [UNREADY, Step("add_slice", pause=0.1), Step("delete_pods", pause=0.5)]
MEMBERS = [look_up(name) for name in ("db-0.db", "db-1.db", "db-2.db", "db-0.web")]
ALIASES = [look_up("docs"), look_up("store"), look_up("docs", "CNAME"), look_up("db-0.docs")]
TARGET = "web.shop.svc.cluster.local"
PORTS = [Port("http", 80)]
# These names resemble each other, or parts of the suffix.
KEYS = ("api", "api-2", "shop/api", "svc-2/local", "shop/svc", "svc-2/cluster")
HOSTNAMES = ("db-1", "db-10", "primary", "api")
OTHER_TYPES = ("AAAA", "CNAME", "TXT", "MX")
MALFORMED = [
    look_up(f"{name}.cluster.local.")
    for name in (
        "web.svc",
        "web.default",
        "default.web.svc",
        "we.default.svc",
        "web.def.svc",
        "web.default.mysvc",
        "web.default.svc.other",
        "web.default.shop.svc",
        "web.default.svc.cluster.local.svc",
        "web.default.svc.cluster.local.default.svc",
    )
]


def draw_slice(rng: Rng, key: str, number: int, hostnames: list[str]) -> Step:
    endpoints = [
        Endpoint((f"10.244.{number}0.{n}",), rng.choice(STATES), hostname)
        for n, hostname in enumerate(draw_subset(rng, [*hostnames, "", ""]), 1 + rng.randbelow(9))
    ]
    return Step("put_slice", key, number, PORTS, endpoints)


def draw_story(rng: Rng, stage: int) -> list[Step]:
    """Draw Services, and repeat the same lookups after each change to them."""
    steps = []
    for key in draw_subset(rng, KEYS, 2, 2):
        types = ([HEADLESS] * 3 + [ALIAS] * (stage == 4)) if stage > 2 else [*TYPES_WITH_CLUSTER_IP]
        type_, name = rng.choice(types), ".".join(split_key(key)[::-1]) + SUFFIX
        hostnames = rng.shuffled(HOSTNAMES) if type_ == HEADLESS else []
        names = [name, *(f"{hostname}.{name}" for hostname in hostnames[:3] if stage == 4)]
        lookups = [*map(look_up, names)]
        if stage > 1:
            other = rng.choice(OTHER_TYPES[:2] if type_ == ALIAS else OTHER_TYPES)
            lookups += [look_up(rng.choice(names), other), look_up(rng.choice(names).title())]
        numbers = [] if type_ == ALIAS else draw_subset(rng, (1, 2, 3), 1)
        steps += lookups[: stage > 1]
        steps.append(Step("put_service", key, type_, PORTS))
        steps += [draw_slice(rng, key, n, hostnames[n - 1 :: 3]) for n in numbers]
        # Unlike the lab, CoreDNS omits an alias whose target in the cluster lacks the record type.
        target = "example.com" if any("AAAA" in step.args for step in lookups) else TARGET
        changes = [
            Step("put_service", key, type_, PORTS, target),
            *(draw_slice(rng, key, n, hostnames[n - 1 :: 3]) for n in numbers),
            Step("delete_slice", key, 2),
            *[Step("delete_service", key)] * (stage > 1),
        ]
        steps += [*lookups, rng.choice(changes), *lookups]
    return steps


def put_members(number: int, *members: tuple[str, str]) -> Step:
    endpoints = [Endpoint((f"10.244.{number}0.{n}",), *row) for n, row in enumerate(members, 1)]
    return Step("put_slice", "api", number, PORTS, endpoints)


API, MEMBER = look_up(f"api.default{SUFFIX}"), look_up(f"db-1.api.default{SUFFIX}")
CREATE_HEADLESS = Step("put_service", "api", HEADLESS, [])

LAB = Lab(
    name="dns",
    title="DNS server",
    base=DNSServer,
    methods=("resolve",),
    installer=SwapClass(CoreDNS, DNSHost),
    stages=(
        Stage(
            "Resolve a Service to its ClusterIP",
            LookupTrial,
            lambda rng: draw_story(rng, 1),
            runs=3,
            examples=[
                [*EXISTING, RECREATE, WEB],
                [Step("expose_service", pause=0.1), WEB],
                [
                    Step("put_service", "svc-2/svc", "LoadBalancer", PORTS),
                    look_up(f"svc.svc-2{SUFFIX}"),
                ],
            ],
        ),
        Stage(
            "Tell a missing name from a missing record",
            LookupTrial,
            lambda rng: draw_story(rng, 2),
            runs=4,
            examples=[
                MISSING,
                [look_up("web", "CNAME")],
                [*MALFORMED, look_up("web", "TXT"), WEB, Step("delete_service", "web"), WEB],
            ],
        ),
        Stage(
            "Resolve a headless Service to its pods",
            LookupTrial,
            lambda rng: draw_story(rng, 3),
            runs=4,
            examples=[
                [look_up("db", "AAAA"), DB, *POD_CHANGES[:2], DB],
                [POD_CHANGES[2], DB, look_up("db", "AAAA")],
                [
                    CREATE_HEADLESS,
                    API,
                    put_members(1, ("unready", ""), ("terminating", "")),
                    API,
                    look_up("api", "AAAA"),
                    put_members(2, ("unready", ""), *[("ready", "")] * 11),
                    API,
                    put_members(1),
                    API,
                ],
            ],
        ),
        Stage(
            "Resolve single pods and aliases",
            LookupTrial,
            lambda rng: draw_story(rng, 4),
            runs=4,
            examples=[
                [UNREADY, *MEMBERS],
                [*ALIASES, look_up("docs", "AAAA")],
                [look_up(name, "AAAA") for name in ("db-0.db", "db-9.db")],
                [look_up(name) for name in ("DB-0.db", "db.db", "www.db-0.db")],
                [Step("add_slice", "db-9", pause=0.1), look_up("db-0.db"), look_up("db-9.db")],
                # A pod is replaced, while the endpoint of its predecessor is still listed.
                [
                    CREATE_HEADLESS,
                    put_members(1, ("ready", ""), ("ready", "db-10"), ("terminating", "db-1")),
                    MEMBER,
                    look_up("db-1.api", "AAAA"),
                    put_members(2, ("ready", "db-1"), ("unready", "db-1")),
                    MEMBER,
                    look_up("db-1.www.api"),
                    look_up("db-11.api"),
                    look_up("db-0.api"),
                ],
                [
                    ALIASES[0],
                    Step("put_service", "docs", ALIAS, [], TARGET),
                    ALIASES[0],
                    look_up("a.b.web"),
                ],
            ],
        ),
    ),
)
