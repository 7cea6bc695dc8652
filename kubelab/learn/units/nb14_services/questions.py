"""Questions for notebook 14: the rules on every node that implement a ClusterIP."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names, pluralize
from kubelab.learn.units.nb14_services.exercises import get_service_rules
from kubelab.learn.units.setups import SHOP, build_settled
from kubelab.sim.kernel import Event


def build_cluster(seed: int) -> Cluster:
    """Build a cluster with three web pods, their Service and a client."""
    return build_settled(SHOP, seed)


def get_cluster_ip(c: Cluster, name: str = "web") -> str:
    """Return a Service's ClusterIP, or an empty string if it has none."""
    result = str(get(worlds.find_object(c, "Service", name) or {}, "spec", "clusterIP", default=""))
    return "" if result == "None" else result


def list_kernels(c: Cluster) -> list[Any]:
    """Return the kernels of the cluster's machines."""
    parts = c.world.components.items()
    return [x for name, x in parts if name.startswith("kernel/") and name != "kernel/internet"]


def list_node_names(c: Cluster) -> list[str]:
    """Return the names of the nodes."""
    return [name_of(node) for node in c.moment().list("Node")]


# 14.a


def answer_cluster_ip_owner(c: Cluster) -> str | None:
    """Determine which machine has the ClusterIP of web on a network interface."""
    ip = get_cluster_ip(c)
    if not ip:
        return None
    return ELSE if any(part.is_own(ip) for part in list_kernels(c)) else "rules"


def explain_cluster_ip_owner(c: Cluster) -> str:
    """Report where the ClusterIP appears."""
    ip = get_cluster_ip(c)
    if count := sum(part.is_own(ip) for part in list_kernels(c)):
        return (
            f"The ClusterIP {ip} is on an interface of {count} of "
            f"{pluralize(len(list_kernels(c)), 'machine')}, because kube-proxy runs in ipvs mode. "
            "Even "
            "so, kube-proxy does not listen on it."
        )
    counts = [
        sum(rule["to"] == ip for rule in get_service_rules(c, node)) for node in list_node_names(c)
    ]
    pods = len(c.moment().list("Pod"))
    rules = "one rule" if counts[0] == 1 else f"{counts[0]} rules"
    return (
        f"Not one of the {len(list_kernels(c))} machines and {pods} pods has the ClusterIP {ip}. "
        "It "
        f"appears only in {rules} on "
        f"{'the node' if len(counts) == 1 else f'each of the {len(counts)} nodes'}."
    )


def find_rule_writes(c: Cluster) -> tuple[int, ...]:
    """Find the kube-proxy syncs that wrote rules after the last Service was created."""
    write_events = traces.list_creations(c, 0, "Service")
    since = write_events[-1].id if write_events else len(c.trace)
    return tuple(
        event.id
        for event in traces.iter_events_after(c, since)
        if event.verb == "sync"
        and event.target.startswith("kube-proxy/")
        and event.detail.get("changed")
    )


# 14.b


def find_ping(c: Cluster) -> tuple[Event | None, Event | None]:
    """Return the events that sent and handled the last ping to the ClusterIP of web."""

    def holds(event: Event) -> bool:
        detail = event.detail
        return detail.get("protocol") == "ICMP" and detail.get("connects") == get_cluster_ip(c)

    sent = traces.find_last(c, holds) if get_cluster_ip(c) else 0
    if not sent:
        return None, None
    return c.trace[sent - 1], traces.find_first(
        c, sent, lambda e: e.verb == "transmit" and e.detail.get("protocol") == "ICMP"
    )


def answer_ping(c: Cluster) -> str | None:
    """Determine what responds to a ping to the Service."""
    _, fate = find_ping(c)
    if fate is None:
        return None
    return "nobody" if fate.detail.get("verdict") in ("lost", "rejected", "refused") else ELSE


def explain_ping(c: Cluster) -> str:
    """Explain why the ping did or did not get a response."""
    _, fate = find_ping(c)
    assert fate is not None
    if answer_ping(c) == ELSE:
        return (
            "The client's own node responds, because in ipvs mode it has every Service's ClusterIP."
        )
    return (
        f"The packet was lost: {fate.detail.get('why')}. The rules match only TCP on port 80. "
        "A pod's own IP address does respond, because it is on a network interface."
    )


def find_ping_cause(c: Cluster) -> tuple[int, ...]:
    """Find the kernel's decision about the packet."""
    _, fate = find_ping(c)
    return (fate.id,) if fate else ()


def stage_ping(seed: int) -> Cluster:
    """Ping the Service from the client."""
    c = build_cluster(seed)
    c.kubectl(f"exec client -- sh -c 'ping -c 1 {get_cluster_ip(c)}; true'")
    return c


# 14.c


def list_probabilities(c: Cluster) -> list[float | None]:
    """Return the probabilities of the rules that lead from the Service web to its pods, in
    order.
    """
    if not get_cluster_ip(c):
        return []
    rules = get_service_rules(c, list_node_names(c)[0])
    entry = next((one["then"] for one in rules if one["to"] == get_cluster_ip(c)), "")
    # With session affinity, each pod has an earlier rule for returning clients, which is skipped.
    last = {one["then"]: one["chance"] for one in rules if one["chain"] == entry}
    return list(last.values())


def answer_second_rule(c: Cluster) -> str | None:
    """Determine the probability of the second rule, if there is one."""
    probabilities = list_probabilities(c)
    if len(probabilities) < 2:
        return None
    return {3: "half", 2: "turn"}.get(len(probabilities), ELSE)


def explain_second_rule(c: Cluster) -> str:
    """Report the probabilities and why they give each pod an equal share."""
    probabilities = list_probabilities(c)
    message = join_names("always" if one is None else f"{one:.2f}" for one in probabilities)
    left = len(probabilities) - 1
    if left == 1:
        return (
            f"The 2 rules match with these probabilities: {message}. The last one takes the rest."
        )
    return (
        f"The {len(probabilities)} rules match with these probabilities: {message}. Only {left} "
        "of every "
        f"{len(probabilities)} connections reach the second rule, which takes 1 in {left} of them. "
        "The last rule takes the rest."
    )


def make_rule_change_finder(service: str) -> Any:
    """Return a function that finds each proxy's last change to a Service's rules."""

    def cause(c: Cluster) -> tuple[int, ...]:
        matches = {
            event.target: event.id
            for event in traces.iter_events_after(c, 0)
            if event.verb == "sync"
            and event.target.startswith("kube-proxy/")
            and service in (event.detail.get("changed") or {})
        }
        return tuple(matches.values())

    return cause


# 14.d


def answer_late_service(c: Cluster) -> str | None:
    """Determine how the client can find the Service `late`, which was created after it."""
    service, pod = (
        traces.list_etcd_writes(c, 0, key, "create")
        for key in ("/registry/services/specs/default/late", "/registry/pods/default/client")
    )
    if not service or not pod or service[-1].id < pod[-1].id or not get_cluster_ip(c, "late"):
        return None
    if worlds.find_object(c, "Pod", "client") is None:
        return ELSE
    if "LATE" in list_env_services(c):
        return "env"
    return "name" if c.fork().dns.resolve("late").answers else "nothing"


def list_env_services(c: Cluster) -> list[str]:
    """List the Services in the client's environment."""
    output = c.fork().kubectl("exec client -- env")
    rows = [line.partition("_SERVICE_HOST") for line in output.splitlines()]
    return sorted({name for name, found, value in rows if found and value.startswith("=")})


def explain_late_service(c: Cluster) -> str:
    """Report the client's environment and the result of a DNS lookup."""
    if worlds.find_object(c, "Pod", "client") is None:
        return "The client pod no longer exists."
    first = (
        f"Its environment has variables for: {join_names(list_env_services(c)) or 'no Service'}. "
    )
    if "LATE" in list_env_services(c):
        return (
            f"{first}Its container was recreated after late was created, so it got a new "
            "environment."
        )
    lookup_result = c.fork().dns.resolve("late").answers
    if not lookup_result:
        return f"{first}The name late does not resolve, because CoreDNS is not responding."
    return (
        f"{first}These Services existed when its container was created. The name late "
        f"resolves to {get_cluster_ip(c, 'late')}."
    )


def find_late_service_cause(c: Cluster) -> tuple[int, ...]:
    """Find the write that stored the Service and its ClusterIP."""
    write_events = traces.list_etcd_writes(c, 0, "/registry/services/specs/default/late", "create")
    return tuple(event.id for event in write_events)[-1:]


def stage_late_service(seed: int) -> Cluster:
    """Create a Service after the client has started."""
    c = build_cluster(seed)
    c.run(5)
    c.kubectl("expose deployment web --name=late --port=80 --target-port=8080")
    c.settle()
    return c


# 14.e


def get_entry_chains(c: Cluster) -> dict[str, str]:
    """Return the chain that the last packet to kube-dns port 53 entered, for each protocol."""
    results = {}
    for protocol in ("UDP", "TCP"):

        def holds(event: Event, protocol: str = protocol) -> bool:
            rules = event.detail.get("rules") or [("", "", "", "")]
            right = event.detail.get("protocol") == protocol and event.verb == "transmit"
            return right and rules[0][0] == "KUBE-SERVICES" and "--dport 53 " in rules[0][1]

        if number := traces.find_last(c, holds):
            results[protocol] = c.trace[number - 1].detail["rules"][0][1].rpartition(" ")[2]
    return results


def answer_protocols(c: Cluster) -> str | None:
    """Determine whether UDP and TCP use the same chain."""
    chains = get_entry_chains(c)
    if len(chains) < 2:
        return None
    return "same" if chains["UDP"] == chains["TCP"] else "two"


def explain_protocols(c: Cluster) -> str:
    """Report both chains."""
    chains = get_entry_chains(c)
    return (
        f"UDP went through {chains['UDP']}, and TCP went through {chains['TCP']}. Each port of "
        "a Service is a number and a protocol, and has its own rules."
    )


def stage_protocols(seed: int) -> Cluster:
    """Connect from the client to kube-dns over both protocols."""
    c = build_cluster(seed)
    for protocol in ("UDP", "TCP"):
        c.connect("default/client", get_dns_cluster_ip(c), 53, protocol)
    return c


def get_dns_cluster_ip(c: Cluster) -> str:
    """Return the ClusterIP of kube-dns."""
    return str(worlds.find_object(c, "Service", "kube-dns", "kube-system")["spec"]["clusterIP"])


find_second_rule_cause = make_rule_change_finder("default/web")
find_protocols_cause = make_rule_change_finder("kube-system/kube-dns:dns")
