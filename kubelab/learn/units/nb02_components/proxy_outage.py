"""The question about Services while kube-proxy is stopped."""

from __future__ import annotations

from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.units.setups import SHOP, build_settled

SERVICES = ("web", "new")


def request_services(c: Cluster) -> list[str]:
    """Request both Services from the client on a fork, and return each status or error."""
    fork = c.fork()
    responses = (fork.curl("default/client", f"http://{name}/") for name in SERVICES)
    return [str(response.error or response.status) for response in responses]


def answer_proxy_outage(c: Cluster) -> str | None:
    """Determine which Services work from a node whose kube-proxy has been stopped."""
    clients = worlds.list_ready_pods(c, "")
    nodes = [pod["spec"]["nodeName"] for pod in clients if pod["metadata"]["name"] == "client"]
    if not nodes or not worlds.find_object(c, "Service", "new"):
        return None
    if not traces.find_fault(c, "halt", f"kube-proxy/{nodes[0]}"):
        return None
    old, new = request_services(c)
    return "old" if old == "200" and new != "200" else ELSE


def explain_proxy_outage(c: Cluster) -> str:
    """Report the result of both requests."""
    old, new = request_services(c)
    return f"The request to web ended with “{old}”, and the request to new with “{new}”."


def stage_proxy_outage(seed: int) -> Cluster:
    """Stop every kube-proxy, and create a second Service."""
    c = build_settled(SHOP, seed)
    for number in (1, 2, 3):
        c.faults.stop(f"kube-proxy/node-{number}")
    c.apply(worlds.build_service("new", selector={"app": "web"}))
    c.run(10)
    return c
