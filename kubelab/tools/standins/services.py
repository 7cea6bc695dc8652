"""Opening Services from the learner's computer, for `minikube service` and `kubelab service`."""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api.objects import get, labels_of
from kubelab.tools.standins.invocation import CommandError, NotSimulated
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.ports import OpenRoute
from kubelab.tools.standins.routes import get_external_ip, list_tcp_ports
from kubelab.tools.standins.tool import Session

ENDPOINT_TIMEOUT_SECONDS = 30
ADDRESS_TIMEOUT_SECONDS = 10
# kube-proxy applies a change to a Service's endpoints within this time.
PROXY_SYNC_SECONDS = 1.1


def select_service_routes(
    entries: Iterable[OpenRoute], local: LocalCluster, key: str
) -> list[OpenRoute]:
    """Return one route for each port of the Service `namespace/name`."""
    own = [one for one in entries if (one.route.context, one.route.name) == (local.context, key)]
    node_ports = [one for one in own if one.route.kind == "NodePort" and one.route.wanted_port]
    return node_ports or [one for one in own if one.route.kind != "NodePort"]


def open_service(
    session: Session, local: LocalCluster, namespace: str, name: str
) -> list[OpenRoute]:
    """Wait until a Service has a ready pod, and return the routes to its ports."""
    workstation, key = session.workstation, f"{namespace}/{name}"
    service = local.find_object("Service", name, namespace)
    if service is None:
        raise CommandError(
            f"error: there is no Service {name!r} in the namespace {namespace!r}; list them with "
            "`kubectl get services -A`, and select another namespace with -n"
        )
    spec = service["spec"]
    if spec.get("clusterIP", "None") == "None":
        raise CommandError(f"error: {key} has no ClusterIP; use `kubectl port-forward` on a pod")
    if not list_tcp_ports(service):
        raise NotSimulated("reaching a UDP or SCTP port from this computer")
    if spec["type"] == "ClusterIP" and key not in local.tunneled_services:
        local.tunneled_services.append(key)
    if not _has_ready_endpoint(local, namespace, name):
        if not workstation.wait_until(
            local.cluster,
            lambda: _has_ready_endpoint(local, namespace, name),
            ENDPOINT_TIMEOUT_SECONDS,
        ):
            raise CommandError(
                f"error: the Service {key} has no ready pod after {ENDPOINT_TIMEOUT_SECONDS} "
                "seconds; check its selector and `kubectl get pods`"
            )
    workstation.wait_until(local.cluster, lambda: False, PROXY_SYNC_SECONDS)
    entries = select_service_routes(workstation.update_ports(), local, key)
    if not entries:
        raise CommandError(f"error: {key} cannot be reached, because no node is running")
    for entry in entries:
        if entry.problem:
            session.note(entry.describe_problem())
    return entries


def _has_ready_endpoint(local: LocalCluster, namespace: str, name: str) -> bool:
    return any(
        get(endpoint, "conditions", "ready") is not False
        for obj in local.list_objects("EndpointSlice", namespace)
        if labels_of(obj).get("kubernetes.io/service-name") == name
        for endpoint in obj.get("endpoints") or ()
    )


def note_moved_ports(session: Session, local: LocalCluster) -> None:
    """Explain every route of a cluster that did not get the port that the learner expects."""
    problems = {
        entry.port: entry.describe_problem()
        for entry in session.workstation.update_ports()
        if entry.problem and entry.route.context == local.context
    }
    for problem in problems.values():
        session.note(problem)


def print_load_balancers(session: Session, local: LocalCluster) -> None:
    """Wait until the LoadBalancers have their addresses, and print where they are on loopback."""

    def have_addresses() -> bool:
        services = local.list_objects("Service")
        return all(get_external_ip(s) for s in services if s["spec"]["type"] == "LoadBalancer")

    session.workstation.wait_until(local.cluster, have_addresses, ADDRESS_TIMEOUT_SECONDS)
    session.workstation.wait_until(local.cluster, lambda: False, PROXY_SYNC_SECONDS)
    for entry in session.workstation.update_ports():
        route = entry.route
        if (route.context, route.kind) == (local.context, "LoadBalancer"):
            session.print(f"* {route.name} ({route.address}:{route.port}) is at {entry.address}")
    note_moved_ports(session, local)
