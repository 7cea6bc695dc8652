"""The stages of the DNS server lab.

Each story looks up names from inside a pod. The host compares every answer with the one that the
built-in CoreDNS gives for the same cache contents.
"""

from __future__ import annotations

from typing import Any

from kubelab.cluster import Cluster
from kubelab.diy.cluster_trial import draw_steps
from kubelab.diy.embedding import AuditedTrial
from kubelab.diy.hosting import SwapClass
from kubelab.diy.lab import Lab
from kubelab.diy.labs.dns.host import ANSWERS, DNSHost, DNSServer
from kubelab.diy.search import Stage, Step
from kubelab.dns.server import CoreDNS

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


class LookupTrial(AuditedTrial):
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

    def delete_service(self) -> str | None:
        is_deleted = self.send("DELETE", f"{NAMESPACES}/shop/services/cart")
        return "Delete the Service cart in the namespace shop." if is_deleted else None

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
HEADLESS = [UNREADY, Step("add_slice", pause=0.1), Step("delete_pods", pause=0.5)]
MEMBERS = [look_up(name) for name in ("db-0.db", "db-1.db", "db-2.db", "db-0.web")]
ALIASES = [look_up("docs"), look_up("store"), look_up("docs", "CNAME"), look_up("db-0.docs")]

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
            lambda rng: draw_steps(rng, [*EXISTING, RECREATE]),
            runs=3,
            examples=[[*EXISTING, RECREATE, WEB], [Step("expose_service", pause=0.1), WEB]],
            hint="The first label is the Service and the second is its namespace. The answer is "
            "the ClusterIP, whether or not the Service has pods. Services change, so look them up "
            "for every query.",
        ),
        Stage(
            "Tell a missing name from a missing record",
            LookupTrial,
            lambda rng: draw_steps(rng, [*EXISTING, *MISSING, Step("delete_service", pause=0.1)]),
            runs=5,
            examples=[MISSING, [look_up("web", "CNAME")]],
            hint="NXDOMAIN says that a name does not exist at all. A name that exists but has no "
            "record of the requested type gets NOERROR and an empty list. Names ignore case. The "
            "search path also produces names with too many or too few labels, which must not "
            "match.",
        ),
        Stage(
            "Resolve a headless Service to its pods",
            LookupTrial,
            lambda rng: [*draw_steps(rng, [*HEADLESS, DB], 1, 4), DB],
            runs=3,
            examples=[
                [look_up("db", "AAAA"), DB, *HEADLESS[:2], DB],
                [HEADLESS[2], DB, look_up("db", "AAAA")],
            ],
            hint="A headless Service has one A record for each ready endpoint in any of its "
            "slices, and no records of other types. Without a ready endpoint, its name does not "
            "exist for any type.",
        ),
        Stage(
            "Resolve single pods and aliases",
            LookupTrial,
            lambda rng: draw_steps(
                rng, [*HEADLESS, *MEMBERS, *ALIASES, look_up("db-0.db", "AAAA")]
            ),
            runs=4,
            examples=[
                [UNREADY, *MEMBERS],
                [*ALIASES, look_up("docs", "AAAA")],
                [look_up(name, "AAAA") for name in ("db-0.db", "db-9.db")],
                [look_up(name) for name in ("DB-0.db", "db.db", "www.db-0.db")],
                [Step("add_slice", "db-9", pause=0.1), look_up("db-0.db"), look_up("db-9.db")],
            ],
            hint="A name with a label in front of the Service's name exists only if a ready "
            "endpoint in one of the slices has exactly that hostname, and it has only an A record. "
            "For a Service of type ExternalName, return only the CNAME record, for A and AAAA "
            "queries too. kubelab follows the alias and adds the addresses of its target.",
        ),
    ),
)
