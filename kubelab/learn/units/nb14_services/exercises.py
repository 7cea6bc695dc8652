"""Exercises for notebook 14: ClusterIPs and kube-proxy's rules."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.setups import apply_or_refuse

REFUSED = "refused"
# The values of `draw()` that make a probabilistic rule skip a packet and match it.
PASSES, TAKES = 0.999, 0.0


def get_service_rules(c: Cluster, node: str) -> list[dict[str, Any]]:
    """Return the Service rules that kube-proxy has written on a node, in iptables-save order.

    Each rule is a dict. `chain` is the chain that it belongs to. `to`, `port` and `protocol` are
    what it matches, and `chance` is its probability; each of these may be None. `then` is the next
    chain, a new destination such as `10.244.1.2:8080`, or REJECT.
    """
    tables = c.world.components[f"kernel/{node}"].tables
    rows = []
    for table in (tables.filter, tables.nat):
        for chain, rules in table.items():
            for rule in rules:
                then = rule.to.partition(" ")[2] if rule.target == "DNAT" else rule.target
                if not chain.startswith("KUBE-S") or not _is_service_target(rule.target):
                    continue
                rows.append(
                    {
                        "chain": chain,
                        "to": rule.destination.partition("/")[0] or None,
                        "port": rule.port or None,
                        "protocol": rule.protocol or None,
                        "chance": rule.probability,
                        "then": then,
                    }
                )
    return rows


def _is_service_target(target: str) -> bool:
    return target in ("DNAT", "REJECT") or target.startswith(("KUBE-SVC-", "KUBE-SEP-"))


# 14.1


class ScriptedDraw:
    """A scripted replacement for `draw()`, which is called once for each probabilistic rule."""

    def __init__(self, shows: list[float]) -> None:
        self.shows = shows
        self.thrown = 0

    def __call__(self) -> float:
        self.thrown += 1
        return self.shows[self.thrown - 1] if self.thrown <= len(self.shows) else PASSES


def check_route(thing: Any, seed: int) -> str:
    """Compare the function with real packets in hidden clusters, using the same random choices."""
    function = checks.require_function(thing, "rules", "packet", "draw")
    count = checks.run_test_cases(function, _build_packet_cases(seed))
    return (
        f"For all {count} packets, your function returned the same destination as the node's rules."
    )


def _build_packet_cases(seed: int) -> Any:
    """Yield a (description, arguments, destination) test case for each packet in three clusters."""
    for case in range(seed * 3 + 1, seed * 3 + 4):
        c, wanted = _build_services(case)
        node = worlds.find_object(c, "Pod", "client")["spec"]["nodeName"]
        rules = get_service_rules(c, node)
        for to, port, protocol in wanted:
            sent = c.connect("default/client", to, port, protocol)
            packet = {"to": to, "port": port, "protocol": protocol.lower()}
            words = f"a packet to {to}:{port} ({protocol})"
            yield (
                words,
                (rules, packet, ScriptedDraw(_reconstruct_draws(sent, rules))),
                _find_destination(sent, f"{to}:{port}"),
            )


@worlds.cache_clusters
def _build_services(seed: int) -> tuple[Cluster, list[tuple[str, int, str]]]:
    """Build Services with varying numbers of pods, and list packets that do and do not match
    them.
    """
    chance = worlds.make_rng(seed, "route")
    names = [worlds.name(seed, f"route-{number}") for number in range(3)]
    port = 80 + chance.randbelow(900)
    c = worlds.build_hidden_cluster(2, seed)
    c.apply(
        [
            worlds.build_deployment(names[0], 3 + chance.randbelow(3)),
            worlds.build_service(names[0], port),
            worlds.build_deployment(names[1], 1),
            worlds.build_service(names[1]),
            worlds.build_service(names[2]),
            worlds.build_client_pod(),
        ]
    )
    c.settle()
    one, two, none = (worlds.find_object(c, "Service", name)["spec"]["clusterIP"] for name in names)
    pod = worlds.list_ready_pods(c, f"app={names[0]}")[0]["status"]["podIP"]
    dns = worlds.find_object(c, "Service", "kube-dns", "kube-system")["spec"]["clusterIP"]
    packets = [(one, port, "TCP")] * 6 + [
        (two, 80, "TCP"),
        (none, 80, "TCP"),
        (pod, 8080, "TCP"),
        (one, port + 1, "TCP"),
        (two, 80, "UDP"),
        (dns, 53, "UDP"),
        (dns, 53, "TCP"),
    ]
    return c, chance.shuffled(packets)


def _reconstruct_draws(sent: Any, rules: list[dict[str, Any]]) -> list[float]:
    """Return the values of `draw()` that reproduce the kernel's choices for a packet."""
    shows: list[float] = []
    for hop in sent.hops:
        for rule in (row for row in rules if row["chain"] == hop.chain and row["chance"]):
            shows.append(TAKES if rule["then"] == hop.target else PASSES)
            if rule["then"] == hop.target:
                break
    return shows


def _find_destination(sent: Any, where: str) -> str:
    """Return a packet's destination after all rules have been applied."""
    for hop in sent.hops:
        if " REJECT" in hop.rule:
            return REFUSED
        if hop.target == "DNAT":
            return str(hop.after.rpartition(" > ")[2])
    return where


# 14.2


def check_node_port(thing: Any, seed: int) -> str:
    """Send an external request to every node, before and after a pod is deleted."""
    objects = checks.require_manifest(thing)
    for nodes, case in ((3, seed * 2 + 1), (4 + seed % 2, seed * 2 + 2)):
        c = worlds.build_hidden_cluster(nodes, case)
        apply_or_refuse(c, objects)
        c.run(20)
        port = _require_node_port(c)
        _check_each_node(c, port, f"on a cluster of {nodes} nodes")
        selector = worlds.find_object(c, "Service", "web")["spec"]["selector"]
        label = ",".join(f"{key}={value}" for key, value in selector.items())
        c.delete(
            "Pod", name_of(worlds.make_rng(case, "lost").choice(worlds.list_ready_pods(c, label)))
        )
        c.run(60)
        _check_each_node(c, port, "a minute after one of the pods was deleted")
    return (
        "Every node in both test clusters responded, and the pods saw the client's own IP address."
    )


def _require_node_port(c: Cluster) -> int:
    service = worlds.find_object(c, "Service", "web")
    if service is None:
        raise CannotGradeError(
            "the manifest has no Service named web", "add a Service with that name"
        )
    port = get(service, "spec", "ports")[0].get("nodePort")
    require(port, "Service web", f"type {service['spec']['type']}", "a port on every node")
    return int(port)


def _check_each_node(c: Cluster, port: int, when: str) -> None:
    client_ip = c.world.components["kernel/internet"].node_ip
    for node in c.moment().list("Node"):
        address = get(node, "status", "addresses")[0]["address"]
        answer = c.curl("internet", f"http://{address}:{port}/")
        where = f"http://{address}:{port}/ from outside ({name_of(node)}), {when}"
        require(answer.status == 200, where, answer.error or f"status {answer.status}", "200")
        observed = next(hop.before for hop in answer.hops if hop.chain == "endpoint").partition(
            ":"
        )[0]
        require(
            observed == client_ip,
            f"the source IP address that the pod sees ({name_of(node)})",
            observed,
            f"{client_ip}, the client's own address",
        )


# 14.3


def check_late_service(thing: Any, seed: int) -> str:
    """Check that the app reaches a Service that is created after the app has started."""
    objects = checks.require_manifest(thing)
    names = [f"{one.get('kind')} {get(one, 'metadata', 'name')}" for one in objects]
    if names != ["Pod app"]:
        raise CannotGradeError(
            f"expected exactly one Pod named app, got {', '.join(names)}",
            "remove any other objects from the manifest",
        )
    for case in (seed * 2 + 1, seed * 2 + 2):
        c = worlds.build_hidden_cluster(2, case)
        apply_or_refuse(c, [*objects, worlds.build_deployment("shop", 2)])
        c.run(15 + worlds.make_rng(case, "later").randbelow(30))
        pod = worlds.find_object(c, "Pod", "app")
        c.apply(worlds.build_service("shop"))
        c.run(40)
        now = worlds.find_object(c, "Pod", "app")
        state = get(now or {}, "status", "containerStatuses", default=({},))[0]
        same = now is not None and now["metadata"]["uid"] == pod["metadata"]["uid"]
        require(
            same and get(state, "state", "running", default=None) is not None,
            "the pod app, 40 s after the Service was created",
            "it is not running",
            "the same pod, running",
        )
        require(
            not state["restartCount"],
            "the pod app",
            f"{state['restartCount']} restarts",
            "none, because it must keep running while the Service is created",
        )
        output = c.kubectl("logs app --tail=200")
        heard = [name_of(p) for p in worlds.list_ready_pods(c, "app=shop") if name_of(p) in output]
        last = output.strip().splitlines()[-1:] or ["nothing"]
        require(heard, "the log of the pod app", last[0], "a response from the Service shop")
    return "In both test clusters, the pod reached a Service that was created after it."
