"""What CoreDNS has to answer with: its pods, and a record for each Service."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, TypedDict

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, labels_of, name_of
from kubelab.explain.health.inference import count_restarts
from kubelab.explain.traffic.dns.meaning import get_service_label
from kubelab.explain.traffic.packets import find_service
from kubelab.network.resolvconf import CLUSTER_DNS, CLUSTER_DOMAIN
from kubelab.views.core.drawing.evidence import Fact, cite_object, constant
from kubelab.views.request_parts.scene import Moment, list_endpoints

DNS_PORT, KUBE_DNS = 53, "kube-system/kube-dns"


class DnsService(TypedDict):
    """The Service that a pod's name server stands for, if any, and its ready endpoints."""

    key: str
    exists: bool
    ready: Fact


def describe_service(moment: Moment, address: str) -> DnsService:
    key = find_service(moment, address, DNS_PORT)[0]
    ready = sum(one["ready"] for one in list_endpoints(moment, key, address=address)[0])
    expected = KUBE_DNS if address == CLUSTER_DNS else ""
    return DnsService(key=key or expected, exists=bool(key), ready=constant(ready))


class CoreDnsPod(TypedDict):
    """A CoreDNS pod."""

    name: str
    # Whether the API lists the pod as ready and its server is running.
    ready: bool
    stopped: bool
    restarts: int
    address: str
    node: str
    fact: Fact


def list_servers(moment: Moment, event: int, stopped: set[str]) -> list[CoreDnsPod]:
    return [
        CoreDnsPod(
            name=name_of(pod),
            ready=is_ready(pod) and f"coredns/{name_of(pod)}" not in stopped,
            stopped=f"coredns/{name_of(pod)}" in stopped,
            restarts=count_restarts(pod),
            address=get(pod, "status", "podIP", default=""),
            node=get(pod, "spec", "nodeName", default=""),
            fact=cite_object(pod, "metadata", "name", event=event, kind="Pod"),
        )
        for pod in moment.list("Pod", "kube-system")
        if labels_of(pod).get("k8s-app") == "kube-dns"
    ]


def list_records(zone: Mapping[str, Obj], source: Mapping[str, Any]) -> dict[str, str]:
    """Return what the name of each Service stands for in one CoreDNS pod.

    A Service can change during a lookup, or have two ClusterIPs. For the one that a query was
    about, the `source` that CoreDNS recorded with its answer therefore takes precedence.
    """
    records = {key: zone[key]["target"] for key in sorted(zone)}
    if source.get("missing") == "service":
        records.pop(source["name"], None)
    elif "service" in source:
        records[source["service"]] = source.get("external_name") or source["cluster_ip"]
    return {key: "headless" if value == "None" else value for key, value in records.items()}


def get_short_name(service: str, client_namespace: str = "default") -> str:
    """Return the shortest name by which the pods of a namespace find a Service."""
    namespace, _, name = service.partition("/")
    return name if namespace == client_namespace else f"{name}.{namespace}"


def get_hostname(record: str, label: str) -> str:
    """Return the label of an endpoint's own name, unless that only repeats its address."""
    address = record.partition(" ")[2]
    return "" if label == address.replace(".", "-").replace(":", "-") else label


def find_namesakes(services: Iterable[str], name: str) -> list[str]:
    """Return the Services, in any namespace, that a name seems to mean."""
    suffix = f"/{get_service_label(name)}"
    return [key for key in services if key.endswith(suffix)]


def list_remedies(services: Iterable[str], name: str) -> list[str]:
    """Return the names that might find the Service that a name seems to mean, shortest first."""
    port = "".join(f"{label}." for label in name.split(".") if label.startswith("_"))
    return [
        f"{port}{get_service_label(name)}.{key.partition('/')[0]}{suffix}"
        for key in find_namesakes(services, name)[:1]
        for suffix in ("", f".svc.{CLUSTER_DOMAIN}.")
    ]
