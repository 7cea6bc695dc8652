"""Generated Services and EndpointSlices, for the kube-proxy and DNS labs."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.learn.diy.embedding import AuditedTrial
from kubelab.learn.diy.labs.manifests import build_collection_path, build_path, split_key
from kubelab.node.proxy.endpoints import SERVICE_NAME

DISCOVERY = "apis/discovery.k8s.io/v1"
TYPES_WITH_CLUSTER_IP = ("ClusterIP", "NodePort", "LoadBalancer")
HEADLESS, ALIAS = "headless", "ExternalName"
STATES = ("ready", "ready", "unready", "terminating")


class Port(NamedTuple):
    name: str
    port: int
    protocol: str = "TCP"

    def __str__(self) -> str:
        return f"{self.name or 'unnamed'} {self.port}/{self.protocol}"


class Endpoint(NamedTuple):
    addresses: tuple[str, ...]
    state: str = "ready"
    hostname: str = ""

    def build(self) -> dict[str, object]:
        conditions = {
            "ready": self.state == "ready",
            "serving": self.state != "unready",
            "terminating": self.state == "terminating",
        }
        named = {"hostname": self.hostname} if self.hostname else {}
        return {"addresses": list(self.addresses), "conditions": conditions, **named}

    def __str__(self) -> str:
        hostname = f", hostname {self.hostname}" if self.hostname else ""
        return f"{'+'.join(self.addresses)} ({self.state}{hostname})"


def describe_items(noun: str, items: list[Port] | list[Endpoint]) -> str:
    if not items:
        return f"no {noun}s"
    return f"the {noun}{'s' * (len(items) > 1)} {', '.join(map(str, items))}"


class ServiceTrial(AuditedTrial):
    """A trial whose stories write Services without selectors, and their EndpointSlices."""

    def put_service(
        self, key: str, type_: str, ports: list[Port], target: str = "example.com"
    ) -> str | None:
        """Create a Service, in the place of any that has the same name."""
        if not ports and type_ in TYPES_WITH_CLUSTER_IP:
            return None
        spec: dict[str, object] = {"ports": [port._asdict() for port in ports]}
        spec |= {"clusterIP": "None"} if type_ == HEADLESS else {"type": type_}
        spec |= {"externalName": target} if type_ == ALIAS else {}
        verb = "Delete and recreate" if self.delete_service(key) else "Create"
        body = {"metadata": {"name": split_key(key)[1]}, "spec": spec}
        if not self.send("POST", build_collection_path("services", key), body):
            return None
        kind = f"{type_} for {target}" if type_ == ALIAS else type_
        return f"{verb} the Service {key} ({kind}), with {describe_items('port', ports)}."

    def delete_service(self, key: str) -> str | None:
        is_deleted = self.send("DELETE", build_path("services", key))
        return f"Delete the Service {key}." if is_deleted else None

    def put_slice(
        self, key: str, number: int, ports: list[Port], endpoints: list[Endpoint]
    ) -> str | None:
        """Create or update one of a Service's EndpointSlices."""
        name = split_key(key)[1]
        body = {
            "metadata": {"name": f"{name}-{number}", "labels": {SERVICE_NAME: name}},
            "addressType": "IPv4",
            "ports": [port._asdict() for port in ports],
            "endpoints": [endpoint.build() for endpoint in endpoints],
        }
        path = build_collection_path("endpointslices", key, DISCOVERY)
        if not (
            self.send("PATCH", f"{path}/{name}-{number}", body) or self.send("POST", path, body)
        ):
            return None
        contents = f"{describe_items('port', ports)} and {describe_items('endpoint', endpoints)}"
        return f"Give slice {number} of the Service {key} {contents}."

    def delete_slice(self, key: str, number: int) -> str | None:
        is_deleted = self.send("DELETE", build_path("endpointslices", f"{key}-{number}", DISCOVERY))
        return f"Delete slice {number} of the Service {key}." if is_deleted else None
