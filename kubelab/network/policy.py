"""NetworkPolicy enforcement, evaluated once per connection.

If no policy selects a pod for a direction, all traffic in that direction is allowed. Otherwise, a
connection must be allowed by at least one of the selecting policies. Rules are additive: there are
no deny rules, and order does not matter. The client's node checks egress and the server's node
checks ingress. Both see the pod's address and port after the Service has been translated.

Invariants: replies are never checked, and neither is traffic from a node to its own pods, such as
the kubelet's probes. A denied packet is dropped silently, so the client times out.

Upstream: a network plugin enforces policies, not Kubernetes itself. Like
sigs.k8s.io/kube-network-policies in kind, this module looks up the pods' labels for the first
packet of each connection.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, Obj, get, key_of, labels_of, namespace_of
from kubelab.api.selectors import EVERYTHING, LabelSelector, compile_selector
from kubelab.network.addresses import is_in_network

MAX_RECORDED_RULES = 3
# Why a rule does not allow a connection, beginning with the closest miss. A match has none.
MISSES = ("", "port", "labels", "namespace", "address", "no pod", "no rules")


class PodInfo(NamedTuple):
    """The properties of a pod that policies match: its namespace, labels and named ports."""

    key: str
    namespace: str
    labels: Obj
    ports: tuple[tuple[str, str, int], ...] = ()


class NetworkPolicyPeer(NamedTuple):
    """An entry of `from` or `to`: either a CIDR with exceptions, or pod and namespace selectors."""

    cidr: str = ""
    holes: tuple[str, ...] = ()
    namespaces: LabelSelector | None = None
    pods: LabelSelector = EVERYTHING


class NetworkPolicyPort(NamedTuple):
    """An entry of `ports`: a number, a range or a name. With none of these, all ports match."""

    protocol: str = "TCP"
    first: int = 0
    last: int = 0
    name: str = ""

    def has_number(self, number: int, protocol: str, server: PodInfo | None) -> bool:
        """Check whether it includes a port of a server, apart from its own protocol."""
        if self.name:
            return server is not None and (self.name, protocol, number) in server.ports
        return not self.first or self.first <= number <= self.last

    def __str__(self) -> str:
        numbers = f"{self.first}-{self.last}" if self.last > self.first else self.first
        text = f"{self.name or numbers or 'any'}/{self.protocol}"
        return text.removesuffix("/TCP") if self.name or self.first else text


class PolicyRule(NamedTuple):
    """A rule that allows any of its peers on any of its ports. None matches everything."""

    peers: tuple[NetworkPolicyPeer, ...] | None
    ports: tuple[NetworkPolicyPort, ...] | None


class Policy(NamedTuple):
    """A parsed NetworkPolicy. A direction that the policy does not cover is None."""

    key: str
    namespace: str
    pods: LabelSelector
    ingress: tuple[PolicyRule, ...] | None
    egress: tuple[PolicyRule, ...] | None


class RuleCheck(NamedTuple):
    """How a connection compares with one peer of one rule. `miss` is one of `MISSES`."""

    policy: str
    miss: str
    peer: NetworkPolicyPeer | None = None
    ports: tuple[NetworkPolicyPort, ...] | None = None

    def to_record(self) -> Obj:
        peer = self.peer or NetworkPolicyPeer()
        return Obj(
            policy=self.policy,
            miss=self.miss,
            pods=str(peer.pods) if self.peer else None,
            namespaces=None if peer.namespaces is None else str(peer.namespaces),
            cidr=peer.cidr,
            holes=peer.holes,
            ports=tuple(map(str, self.ports or ())),
        )


class Verdict(NamedTuple):
    """Whether a packet is allowed, and why. The explanation is empty if no policy applies."""

    allowed: bool
    words: str = ""
    # The policy that allows the packet, or the first few of those that select the pod.
    policies: tuple[str, ...] = ()
    direction: str = ""
    pod: str = ""
    # The closest rules, and what they were compared with.
    comparison: Obj = EMPTY

    def to_record(self) -> dict[str, object]:
        """Return the decision for an event's detail."""
        return {
            "policies": self.policies,
            "direction": self.direction,
            "pod": self.pod,
            "passed": self.allowed,
            **self.comparison,
        }


PASSED = Verdict(True)


def get_pod_info(pod: Obj) -> PodInfo:
    """Extract the properties of a pod that policies match."""
    ports = tuple(
        (port["name"], port.get("protocol") or "TCP", port["containerPort"])
        for container in get(pod, "spec", "containers", default=())
        for port in container.get("ports") or ()
        if port.get("name")
    )
    return PodInfo(key_of(pod), namespace_of(pod), labels_of(pod), ports)


def parse_policy(policy: Obj) -> Policy:
    """Parse a NetworkPolicy object."""
    spec = policy.get("spec") or Obj()
    types = spec.get("policyTypes") or (["Ingress", "Egress"] if "egress" in spec else ["Ingress"])
    return Policy(
        key_of(policy),
        namespace_of(policy),
        compile_selector(spec.get("podSelector") or Obj()),
        _parse_rules(spec.get("ingress"), "from") if "Ingress" in types else None,
        _parse_rules(spec.get("egress"), "to") if "Egress" in types else None,
    )


def _parse_rules(rules: Any, side: str) -> tuple[PolicyRule, ...]:
    return tuple(
        PolicyRule(
            tuple(_parse_peer(entry) for entry in rule[side]) if rule.get(side) else None,
            tuple(parse_port(entry) for entry in rule["ports"]) if rule.get("ports") else None,
        )
        for rule in rules or ()
    )


def _parse_peer(entry: Obj) -> NetworkPolicyPeer:
    block = entry.get("ipBlock")
    if block:
        return NetworkPolicyPeer(block["cidr"], tuple(block.get("except") or ()))
    namespace_selector = entry.get("namespaceSelector")
    pods = entry.get("podSelector")
    return NetworkPolicyPeer(
        namespaces=compile_selector(namespace_selector) if namespace_selector is not None else None,
        pods=compile_selector(pods) if pods is not None else EVERYTHING,
    )


def parse_port(entry: Obj) -> NetworkPolicyPort:
    protocol, port = entry.get("protocol") or "TCP", entry.get("port")
    if isinstance(port, str):
        return NetworkPolicyPort(protocol, name=port)
    first = int(port or 0)
    return NetworkPolicyPort(protocol, first, int(entry.get("endPort") or first))


class PolicyStore:
    """One kernel's copy of all policies and of the pods and namespaces that they can select."""

    def __init__(self) -> None:
        self.policies: dict[str, Policy] = {}
        self.pods: dict[str, PodInfo] = {}
        self.namespaces: dict[str, Obj] = {}

    def check_egress(self, source: str, destination: str, port: int, protocol: str) -> Verdict:
        """Check whether the pod at `source` may connect to the destination."""
        return self._evaluate("egress", source, destination, destination, port, protocol)

    def check_ingress(self, source: str, destination: str, port: int, protocol: str) -> Verdict:
        """Check whether the pod at `destination` accepts a connection from the source."""
        return self._evaluate("ingress", destination, source, destination, port, protocol)

    def _evaluate(
        self, direction: str, subject: str, peer: str, server: str, port: int, protocol: str
    ) -> Verdict:
        pod = self.pods.get(subject)
        if pod is None or not self.policies:
            return PASSED
        checks: list[RuleCheck] = []
        has_policies = False
        for policy in self.policies.values():
            rules = policy.ingress if direction == "ingress" else policy.egress
            if rules is not None and policy.namespace == pod.namespace:
                has_policies = True
                if policy.pods.matches(pod.labels):
                    checks += self._check_rules(policy, rules, peer, server, port, protocol)
        if not checks:
            return Verdict(True, direction=direction, pod=pod.key) if has_policies else PASSED
        comparison = self._record_checks(checks, peer, NetworkPolicyPort(protocol, port))
        if allowing := next((one.policy for one in checks if not one.miss), ""):
            words = f"{allowing} allows this {direction} traffic for {pod.key}"
            return Verdict(True, words, (allowing,), direction, pod.key, comparison)
        first = comparison["selecting"][:3]
        words = f"no rule in {' and '.join(first)} allows this {direction} traffic for {pod.key}"
        return Verdict(False, words, first, direction, pod.key, comparison)

    def _check_rules(
        self,
        policy: Policy,
        rules: tuple[PolicyRule, ...],
        peer: str,
        server: str,
        port: int,
        protocol: str,
    ) -> Iterator[RuleCheck]:
        if not rules:
            yield RuleCheck(policy.key, "no rules")
        for rule in rules:
            has_port = rule.ports is None or any(
                self._matches_port(entry, server, port, protocol) for entry in rule.ports
            )
            for entry in rule.peers or (None,):
                miss = self._find_miss(entry, policy.namespace, peer) if entry else ""
                yield RuleCheck(policy.key, miss or ("" if has_port else "port"), entry, rule.ports)

    def _record_checks(self, checks: list[RuleCheck], address: str, port: NetworkPolicyPort) -> Obj:
        closest = sorted(checks, key=lambda one: MISSES.index(one.miss))[:MAX_RECORDED_RULES]
        entries = [one.peer for one in closest if one.peer]
        selecting = tuple(dict.fromkeys(one.policy for one in checks))
        allowing = {one.policy for one in checks if not one.miss}
        peer = self.pods.get(address) or PodInfo("", "", EMPTY)
        namespace = self.namespaces.get(peer.namespace, EMPTY)
        return Obj(
            rules=tuple(one.to_record() for one in closest),
            count=len(checks),
            selecting=selecting,
            closed=tuple(key for key in selecting if key not in allowing),
            peer=peer.key,
            address=address,
            port=str(port),
            labels=_pick_labels(peer.labels, [one.pods for one in entries]) or peer.labels,
            namespace_labels=_pick_labels(namespace, [one.namespaces for one in entries]),
        )

    def _matches_port(
        self, entry: NetworkPolicyPort, server: str, port: int, protocol: str
    ) -> bool:
        is_included = entry.has_number(port, protocol, self.pods.get(server))
        return is_included and entry.protocol == protocol

    def _find_miss(self, entry: NetworkPolicyPeer, namespace: str, address: str) -> str:
        """Return what keeps an address from matching a peer, or an empty string if it matches."""
        if entry.cidr:
            holes = any(is_in_network(hole, address) for hole in entry.holes)
            return "" if is_in_network(entry.cidr, address) and not holes else "address"
        pod = self.pods.get(address)
        if pod is None:
            return "no pod"
        if entry.namespaces is None:
            if pod.namespace != namespace:
                return "namespace"
        elif not entry.namespaces.matches(self.namespaces.get(pod.namespace)):
            return "namespace"
        return "" if entry.pods.matches(pod.labels) else "labels"


def _pick_labels(labels: Obj, selectors: list[LabelSelector | None]) -> Obj:
    """Return the labels that some selectors look at."""
    keys = (one.key for selector in selectors if selector for one in selector.requirements)
    return Obj({key: labels[key] for key in keys if key in labels})
