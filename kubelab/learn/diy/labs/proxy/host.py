"""Runs a student's kube-proxy, and writes its rules into the node's kernel.

The student works with one flat list of rules. The host translates that list into the chains that
the built-in kube-proxy uses, so packets, `iptables-save` and the views all treat them as usual. It
also adds what the lab leaves out: masquerading, and the jumps from node ports and external IPs.

Upstream: syncProxyRules in pkg/proxy/iptables/proxier.go, and pkg/util/iptables.
"""

from __future__ import annotations

from collections.abc import Iterable
from ipaddress import IPv4Address
from typing import Any, NamedTuple

from kubelab.api.objects import Obj, key_of
from kubelab.learn.diy.embedding import EmbeddingHost
from kubelab.learn.diy.hosting import Program
from kubelab.learn.diy.labs.proxy import hints
from kubelab.learn.diy.labs.services import group_slices
from kubelab.learn.diy.objects import unwrap_enum
from kubelab.network.addresses import to_host_cidr
from kubelab.network.kernel import Kernel
from kubelab.network.nat import Rule, Rules
from kubelab.node.proxy import iptables
from kubelab.node.proxy.ports import Endpoint, ServicePort
from kubelab.node.proxy.proxy import MAX_LISTED_SERVICES, KubeProxy
from kubelab.sim.user_code.mistakes import Mistake

ATOMIC = "atomic"
# How long one iptables command takes, and the most commands in one sync.
COMMAND_SECONDS, MAX_COMMANDS = 0.02, 2000
PROTOCOLS = ("TCP", "UDP", "SCTP")
# The outcomes of a packet other than reaching an endpoint.
REJECTED, UNMATCHED = "rejected", "no rule matches"
TOLERANCE = 1e-6


class Proxy(Program):
    """The base class of a kube-proxy, which turns Services into the NAT rules of one node.

    Example:
        >>> from kubelab import diy
        >>> c.replace("proxy", diy.get_lab("proxy").solution)
    """

    def sync(
        self,
        services: dict[str, dict[str, Any]],
        slices: dict[str, list[dict[str, Any]]],
        iptables: Iptables,
    ) -> None:
        """Bring the node's rules up to date. This is called at startup and after changes.

        Args:
            services: All Services, by `namespace/name`.
            slices: The EndpointSlices of each Service, under the same keys.
            iptables: The commands that change the rules: `append`, `flush` and `restore`.
        """
        raise NotImplementedError


class Destination(NamedTuple):
    """The packets that a rule applies to."""

    address: str
    protocol: str
    port: int

    def __str__(self) -> str:
        return f"{self.address}:{self.port}"


class NatRule(NamedTuple):
    """A student's rule. `to` is None for a rule that rejects the packet."""

    destination: Destination
    to: Endpoint | None
    probability: float


def parse_address(text: object, field: str) -> str:
    try:
        return str(IPv4Address(text if isinstance(text, str) else ""))
    except ValueError:
        raise ValueError(f"{field} must be an IPv4 address, got {text!r}") from None


def parse_rule(rule: Any) -> NatRule:
    """Validate a rule. Raises ValueError, which the student sees with their own line."""
    required, optional = {"address", "protocol", "port", "action"}, {"to", "probability"}
    if not isinstance(rule, dict) or not required <= rule.keys() <= required | optional:
        raise ValueError(
            "a rule must be a dict with address, protocol, port and action, and for DNAT also to "
            f"and optionally probability, got {rule!r:.150}"
        )
    protocol = unwrap_enum(rule["protocol"])
    port, probability = rule["port"], rule.get("probability", 1)
    if protocol not in PROTOCOLS:
        raise ValueError(f"protocol must be one of {', '.join(PROTOCOLS)}, got {protocol!r}")
    if type(port) is not int or not 0 < port < 65536:
        raise ValueError(f"port must be an integer from 1 to 65535, got {port!r}")
    if not isinstance(probability, (int, float)) or not 0 <= probability <= 1:
        raise ValueError(f"probability must be a number from 0 to 1, got {probability!r}")
    destination = Destination(parse_address(rule["address"], "address"), protocol, port)
    if rule["action"] == "REJECT" and probability == 1:
        return NatRule(destination, None, 1)
    if rule["action"] != "DNAT":
        raise ValueError(
            f"action must be DNAT, or REJECT with probability 1, got {rule['action']!r}"
        )
    host, _, number = str(rule.get("to")).rpartition(":")
    if not (number.isdecimal() and len(number) < 6 and 0 < int(number) < 65536):
        raise ValueError(f"to must be like '10.244.1.2:8080', got {rule.get('to')!r}")
    return NatRule(
        destination, Endpoint(parse_address(host, "the host in to"), int(number)), probability
    )


class Iptables:
    """The commands that change a node's rules. Each takes 20 ms, while packets keep arriving."""

    def __init__(self, rules: tuple[NatRule, ...]) -> None:
        self._rules = rules
        # The node's rules after each command.
        self.states: list[tuple[NatRule, ...]] = []

    def append(self, rule: dict[str, Any]) -> None:
        """Add one rule at the end, like `iptables -A`."""
        self._run_command((*self._rules, parse_rule(rule)))

    def flush(self) -> None:
        """Remove all rules, like `iptables -F`."""
        self._run_command(())

    def restore(self, rules: Iterable[dict[str, Any]]) -> None:
        """Replace all rules in a single step, like `iptables-restore`."""
        self._run_command(tuple(map(parse_rule, [rules] if isinstance(rules, dict) else rules)))

    def _run_command(self, rules: tuple[NatRule, ...]) -> None:
        if len(self.states) == MAX_COMMANDS:
            raise RuntimeError(f"one sync has run {MAX_COMMANDS} commands; use restore instead")
        self._rules = rules
        self.states.append(rules)


def group_rules(rules: Iterable[NatRule]) -> dict[Destination, list[NatRule]]:
    grouped: dict[Destination, list[NatRule]] = {}
    for rule in rules:
        grouped.setdefault(rule.destination, []).append(rule)
    return grouped


def compute_shares(rules: Iterable[NatRule]) -> dict[str, float]:
    """Return the share of packets that meets each outcome, given the rules for one destination."""
    shares: dict[str, float] = {}
    remaining = 1.0
    for rule in rules:
        outcome = rule.to.text() if rule.to else REJECTED
        shares[outcome] = shares.get(outcome, 0) + remaining * rule.probability
        remaining *= 1 - rule.probability
    shares[UNMATCHED] = remaining
    return {outcome: share for outcome, share in shares.items() if share > TOLERANCE}


def describe_shares(shares: dict[str, float]) -> str:
    return ", ".join(f"{outcome} {share:.0%}" for outcome, share in shares.items())


def is_served(shares: dict[str, float]) -> bool:
    return REJECTED not in shares and UNMATCHED not in shares


def build_rule_set(port: ServicePort, rules: list[NatRule], cluster_cidr: str) -> iptables.RuleSet:
    """Translate the rules for one destination into chains."""
    protocol, chain = port.protocol.lower(), iptables.get_port_chain(port, "KUBE-SVC")
    portal = Rule(
        chain,
        f"{port.name} cluster IP",
        "",
        False,
        to_host_cidr(port.cluster_ip),
        protocol,
        port.port,
    )
    body = [portal._replace(target=iptables.MARK_MASQ, source=cluster_cidr, not_source=True)]
    chains: dict[str, Rules] = {}
    endpoints: dict[str, None] = {}
    rejects: Rules = ()
    for rule in rules:
        if rule.to is None:
            comment, how = f"{port.name} has no endpoints", "--reject-with icmp-port-unreachable"
            rejects = (portal._replace(target="REJECT", comment=comment, to=how),)
            break
        if rule.probability > TOLERANCE:
            target, to = iptables.get_endpoint_chain(port, rule.to), rule.to.text()
            one_in = 1 / rule.probability if rule.probability < 1 else 0
            body.append(Rule(target, f"{port.name} -> {to}", one_in=one_in))
            chains[target] = (
                Rule(iptables.MARK_MASQ, port.name, source=to_host_cidr(rule.to.address)),
                Rule("DNAT", port.name, protocol=protocol, to=f"--to-destination {to}"),
            )
            endpoints[to] = None
    portals, node_ports = [], []
    if endpoints:
        external = iptables.get_port_chain(port, "KUBE-EXT")
        chains |= {chain: tuple(body), external: (Rule(iptables.MARK_MASQ, port.name), Rule(chain))}
        entrance = Rule(external, port.name, protocol=protocol, port=port.port)
        addresses = map(to_host_cidr, (*port.external_ips, *port.balancer_ips))
        portals = [portal, *(entrance._replace(destination=address) for address in addresses)]
        node_ports = [entrance._replace(port=port.node_port)] if port.node_port else []
    return iptables.RuleSet(
        tuple(("nat", name, lines) for name, lines in chains.items()),
        (
            ("nat", iptables.SERVICES, tuple(portals)),
            ("nat", iptables.NODE_PORTS, tuple(node_ports)),
            ("filter", iptables.SERVICES, rejects),
        ),
        tuple(endpoints),
    )


class ProxyHost(EmbeddingHost, KubeProxy):
    """The kube-proxy of a node, whose rules come from a student's `Proxy`."""

    # The rules in the kernel, which outlive the process, and the class that wrote them.
    rules: tuple[NatRule, ...] = ()
    author: type | None = None

    def start(self) -> None:
        super().start()
        self.guard = self.create_guard(self.program)
        # The states that the commands in progress have yet to reach.
        self.commands: list[tuple[NatRule, ...]] = []
        self.rule_sets: dict[str, iptables.RuleSet] = {}
        self.is_installed = False

    def on_service(self, old: Obj | None, new: Obj | None) -> None:
        """Sync even for a Service without a ClusterIP, because the student's class sees it too."""
        super().on_service(old, new)
        self._mark_dirty(key_of(new or old or Obj()))

    def sync(self) -> None:
        """Call the student's class, or run the next command from its previous call."""
        self.timer, self.last_sync_ns = None, self.now
        kernel = self._get_kernel()
        if kernel is None:
            self.note(skipped="the node is off")
            return
        if not self.is_installed:
            if self.author is not self.program or iptables.SERVICES not in kernel.tables.nat:
                self.rules, self.author = (), self.program
            self._install_mode(kernel, iptables)
            self.is_installed = True
        if not self.commands:
            self.follows(next(iter(self.marked.values()), None))
            self.marked, self.everything = {}, False
            self.commands = self._plan_commands()
        self.note(stand_in=self.program.__name__, embedded=True)
        if self.commands:
            self._audit_command(self.commands[0], self.commands[-1])
            self.rules = self.commands.pop(0)
        self._write_rules(kernel)
        if self.commands:
            self.timer = self.after(COMMAND_SECONDS, "sync")
        else:
            self._schedule_sync()

    def _plan_commands(self) -> list[tuple[NatRule, ...]]:
        caches = (self.informers[name].list() for name in ("services", "endpointslices"))
        commands = Iptables(self.rules)
        try:
            self.call_guard(
                self.guard, "sync", *group_slices(*caches), commands, convert=require_none
            )
        except Mistake:
            return []
        return commands.states

    def _find_port(self, destination: Destination) -> ServicePort:
        """Return the Service port at a destination. A stale rule is named after its address."""
        ports = (port for ports in self.ports.values() for port in ports)
        return next(
            (port for port in ports if (port.cluster_ip, port.protocol, port.port) == destination),
            ServicePort(
                str(destination), destination.protocol, destination.address, destination.port
            ),
        )

    def _write_rules(self, kernel: Kernel) -> None:
        cidr = self._get_rule_context(kernel, 4).cluster_cidr
        wanted: dict[str, iptables.RuleSet] = {}
        for destination, rules in group_rules(self.rules).items():
            port = self._find_port(destination)
            wanted[port.name] = build_rule_set(port, rules, cidr)
        changed = {}
        for name in {**self.rule_sets, **wanted}:
            old, new = (sets.get(name, iptables.RuleSet()) for sets in (self.rule_sets, wanted))
            if old != new:
                iptables.replace_service_port(kernel, 4, name, old, new)
                self._clear_stale_conntrack(kernel, old, new)
                changed[name] = {"before": list(old.endpoints), "after": list(new.endpoints)}
        self.rule_sets = wanted
        self.note(services=len(changed), mode="iptables")
        self.note(changed=dict(list(changed.items())[:MAX_LISTED_SERVICES]))
        if removed := [name for name in changed if name not in wanted]:
            self.note(act=f"removes its rules for {', '.join(removed[:MAX_LISTED_SERVICES])}")

    def _audit_command(self, after: tuple[NatRule, ...], final: tuple[NatRule, ...]) -> None:
        """Check that a command does not interrupt a Service that works before and after the
        sync.
        """
        next_rules, final_rules = group_rules(after), group_rules(final)
        for destination, rules in group_rules(self.rules).items():
            before, during, at_end = (
                compute_shares(state)
                for state in (
                    rules,
                    next_rules.get(destination, ()),
                    final_rules.get(destination, ()),
                )
            )
            is_interrupted = is_served(before) and is_served(at_end) and not is_served(during)
            if is_interrupted or (UNMATCHED in during and UNMATCHED not in before | at_end):
                name = self._find_port(destination).name
                verb = "fail" if is_interrupted else "hang"
                text = f"New connections to {name} {verb} while your rules are being updated."
                subject = f"packets to {destination}"
                self.record_finding(
                    ATOMIC,
                    text,
                    subject,
                    describe_shares(during),
                    describe_shares(at_end),
                    hint=hints.ATOMIC,
                )
                return


def require_none(answer: object) -> None:
    if answer is not None:
        raise TypeError(f"must pass its rules to iptables and return nothing, got {answer!r:.100}")
