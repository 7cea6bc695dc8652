"""Questions for notebook 15: search domains, CoreDNS, headless Services and pod names."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names
from kubelab.learn.units.setups import build_settled
from kubelab.sim.kernel import Event

HEADLESS = worlds.build_service("pods", selector={"app": "web"}, clusterIP="None")
PROD = [
    {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "prod"}},
    {**worlds.build_client_pod(), "metadata": {"name": "client", "namespace": "prod"}},
]
SHOP = [
    worlds.build_deployment("web", 3),
    worlds.build_service("web"),
    HEADLESS,
    worlds.build_client_pod(),
    *PROD,
]


def build_cluster(seed: int) -> Cluster:
    """Build web with a normal and a headless Service, and clients in default and in prod."""
    return build_settled(SHOP, seed)


# Each question looks for the last lookup of a name.


def find_lookup(c: Cluster, name: str, pod: str) -> int:
    """Return the ID of a pod's last lookup of a name, or 0."""

    def holds(event: Event) -> bool:
        if event.verb != "lookup" or event.detail.get("name") != name or not event.cause:
            return False
        return bool(c.trace[event.cause - 1].detail.get("pod") == pod)

    return traces.find_last(c, holds)


def list_responses(c: Cluster, since: int) -> list[Event]:
    """List the responses to a completed lookup, in order."""
    results = []
    for event in traces.iter_events_after(c, since):
        if event.verb == "answered" and event.target == c.trace[since - 1].target:
            results.append(event)
            if event.detail.get("result"):
                break
    return results if results and results[-1].detail.get("result") else []


def answer_other_namespace(c: Cluster) -> str | None:
    """Determine the result of looking up `web` from another namespace."""
    since = find_lookup(c, "web", "prod/client")
    got = list_responses(c, since) if since else []
    if not got:
        return None
    return "none" if got[-1].detail["result"] == "NXDOMAIN" else ELSE


def make_query_explainer(name: str, pod: str) -> Any:
    """Return a function that reports each fully qualified name that a lookup tried."""

    def tell(c: Cluster) -> str:
        got = list_responses(c, find_lookup(c, name, pod))
        queries = " → ".join(f"{e.detail['name']} {e.detail['rcode']}" for e in got)
        return f"The pod sent {len(got)} quer{'ies' if len(got) > 1 else 'y'}: {queries}."

    return tell


def make_response_finder(name: str, pod: str) -> Any:
    """Return a function that finds the response that ended a lookup."""

    def cause(c: Cluster) -> tuple[int, ...]:
        since = find_lookup(c, name, pod)
        return tuple(event.id for event in list_responses(c, since))[-1:] if since else ()

    return cause


def make_lookup_finder(name: str, pod: str) -> Any:
    """Return a function that finds the event that started a lookup."""

    def cause(c: Cluster) -> tuple[int, ...]:
        since = find_lookup(c, name, pod)
        return tuple(traces.list_ancestors(c, since)[:1]) if since else ()

    return cause


def stage_other_namespace(seed: int) -> Cluster:
    """Look up web from the client in prod."""
    c = build_cluster(seed)
    c.dns.resolve("web", pod="prod/client")
    return c


def answer_external_name(c: Cluster) -> str | None:
    """Determine how many queries an external name took."""
    since = find_lookup(c, "example.com", "default/client")
    got = list_responses(c, since) if since else []
    return {1: "one", 4: "four"}.get(len(got), ELSE) if got else None


def stage_external_name(seed: int) -> Cluster:
    """Look up an external name from the client."""
    c = build_cluster(seed)
    c.dns.resolve("example.com")
    return c


def map_ips_to_pods(c: Cluster, event: int) -> dict[str, str]:
    """Map the IP addresses of the headless Service's pods to their names, at an event."""
    names = worlds.list_ready_backends(c, "pods", event=event)
    pods = c.at(event=event).list("Pod", "default")
    return {get(pod, "status", "podIP"): name_of(pod) for pod in pods if name_of(pod) in names}


def answer_headless(c: Cluster) -> str | None:
    """Determine what a headless Service's name resolves to."""
    since = find_lookup(c, "pods", "default/client")
    got = list_responses(c, since) if since else []
    if not got or worlds.find_object(c, "Service", "pods") is None:
        return None
    # Compare with the pods at the time of the lookup, since the Deployment may have been scaled.
    result = set(got[-1].detail.get("found", ()))
    return "pods" if result and result == set(map_ips_to_pods(c, since)) else ELSE


def explain_headless(c: Cluster) -> str:
    """Report the IP addresses and the pods that they belong to."""
    since = find_lookup(c, "pods", "default/client")
    last = list_responses(c, since)[-1].detail
    found, whose = last.get("found", ()), map_ips_to_pods(c, since)
    if not found:
        return f"The response is {last['result']} with no address, because no pod was ready."
    pairs = join_names(f"{one} ({whose.get(one, 'no pod')})" for one in sorted(found))
    return (
        "The response contains "
        f"{'one address' if len(found) == 1 else f'{len(found)} addresses'}: {pairs}."
    )


def stage_headless(seed: int) -> Cluster:
    """Look up the headless Service from the client."""
    c = build_cluster(seed)
    c.dns.resolve("pods")
    return c


def answer_dns_outage(c: Cluster) -> str | None:
    """Determine what works when no CoreDNS pod is running."""
    server = worlds.find_object(c, "Deployment", "coredns", "kube-system")
    if worlds.find_object(c, "Service", "web") is None:
        return None
    if server is None and not traces.find_request(
        c, "DELETE", "/deployments/coredns", "kube-system"
    ):
        return None
    if server is not None and server["spec"]["replicas"]:
        return None
    if worlds.list_ready_backends(c, "kube-dns", "kube-system"):
        return None
    by_name, by_address = (answer.status == 200 for answer in _request_by_name_and_ip(c))
    return "address" if by_address and not by_name else ELSE


def find_rejection_cause(c: Cluster) -> tuple[int, ...]:
    """Find the kube-proxy syncs that removed the last endpoints of kube-dns."""
    return tuple(
        event.id
        for event in traces.iter_events_after(c, 0)
        if event.verb == "sync"
        and event.target.startswith("kube-proxy/")
        and get(event.detail.get("changed") or {}, "kube-system/kube-dns:dns", "before")
        and not event.detail["changed"]["kube-system/kube-dns:dns"]["after"]
    )


def _request_by_name_and_ip(c: Cluster) -> list[Any]:
    address = get(worlds.find_object(c, "Service", "web"), "spec", "clusterIP")
    return [c.fork().curl("default/client", f"http://{host}/") for host in ("web", address)]


def explain_dns_outage(c: Cluster) -> str:
    """Report curl's result by name and by ClusterIP."""
    by_name, by_address = _request_by_name_and_ip(c)
    return (
        f"A request by name gets: {by_name.error or by_name.status}. A request to the "
        f"ClusterIP gets: {by_address.error or by_address.status}. The rules on the nodes do "
        "not use names."
    )


def stage_dns_outage(seed: int) -> Cluster:
    """Scale CoreDNS to zero."""
    c = build_cluster(seed)
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")
    c.settle()
    return c


explain_other_namespace = make_query_explainer("web", "prod/client")
find_other_namespace_cause = make_response_finder("web", "prod/client")
explain_external_name = make_query_explainer("example.com", "default/client")
find_external_name_cause = make_response_finder("example.com", "default/client")
find_headless_cause = make_lookup_finder("pods", "default/client")
