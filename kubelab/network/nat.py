"""Netfilter tables, chains and rules, and their iptables-save format.

A rule is an immutable record of match conditions and an action. A chain is a tuple of rules that
are tried in order. The long chains with one entry per service port are `ServiceChain` objects,
which are updated one port at a time and indexed by destination and port. The cost of a change or a
packet
therefore does not grow with the number of Services. A real kernel scans those chains rule by rule,
but the result is the same because no two of their rules match the same packet.

Upstream: pkg/util/iptables writes such rules with iptables-restore. The kubelet's chains come from
pkg/kubelet/kubelet_network_linux.go, and the host port chains from the portmap CNI plugin.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import NamedTuple

from kubelab.network.addresses import to_host_cidr

MASQUERADE_MARK = 0x4000


class Rule(NamedTuple):
    """An iptables rule. An empty field matches everything.

    `source` and `destination` are CIDRs. `one_in` set to n matches with probability 1/n. `recent`
    names a list of client addresses, which is checked if `recent_seconds` is set and updated
    otherwise. `in_set` is an ipset and the fields to look up (`KUBE-CLUSTER-IP dst,dst`).
    `off_machine` matches packets that came from neither a bridge nor a local process. `to` holds
    the target's options (`--to-destination`, `--set-xmark` or `--reject-with`).
    """

    target: str
    comment: str = ""
    source: str = ""
    not_source: bool = False
    destination: str = ""
    protocol: str = ""
    port: int = 0
    source_local: bool = False
    destination_local: bool = False
    mark: str = ""
    ctstate: str = ""
    one_in: float = 0
    recent: str = ""
    recent_seconds: int = 0
    to: str = ""
    in_set: str = ""
    off_machine: bool = False
    multiport: bool = False
    # The mask with which a `recent` list compares addresses, which depends on the IP family.
    recent_mask: str = ""

    @property
    def probability(self) -> float | None:
        """The probability that the rule matches, or None if it is not a random rule."""
        return 1 / self.one_in if self.one_in else None

    def text(self) -> str:
        """Format the rule as iptables-save does, without `-A CHAIN`."""
        out: list[str] = []
        if self.source:
            out.append(f"{'! ' if self.not_source else ''}-s {self.source}")
        if self.destination:
            out.append(f"-d {self.destination}")
        if self.protocol:
            out.append(f"-p {self.protocol}")
        if self.ctstate == "NEW":
            out.append("-m conntrack --ctstate NEW")
        if self.comment:
            text = self.comment.replace('"', '\\"')
            out.append(f'-m comment --comment "{text}"')
        if self.in_set:
            out.append(f"-m set --match-set {self.in_set}")
        if self.off_machine:
            out.append("-m physdev ! --physdev-is-in -m addrtype ! --src-type LOCAL")
        if self.source_local:
            out.append("-m addrtype --src-type LOCAL")
        if self.destination_local:
            out.append("-m addrtype --dst-type LOCAL")
        if self.recent:
            seconds = self.recent_seconds
            options = f"--rcheck --seconds {seconds} --reap" if seconds else "--set"
            mask = f"--mask {self.recent_mask} --rsource"
            out.append(f"-m recent {options} --name {self.recent} {mask}")
        if self.multiport:
            out.append(f"-m multiport --dports {self.port}")
        elif self.protocol and not self.in_set:
            out.append(f"-m {self.protocol}" + (f" --dport {self.port}" if self.port else ""))
        if self.mark:
            out.append(f"-m mark {self.mark}")
        if self.ctstate and self.ctstate != "NEW":
            negation, _, states = self.ctstate.rpartition(" ")
            out.append(f"-m conntrack {negation + ' ' if negation else ''}--ctstate {states}")
        if self.one_in:
            chance = format_probability(self.one_in)
            out.append(f"-m statistic --mode random --probability {chance}")
        if self.target:
            out.append(f"-j {self.target}")
        if self.to:
            out.append(self.to)
        return " ".join(out)


def format_probability(one_in: float) -> str:
    """Format 1/n as iptables-save does: rounded to ten digits and then to the kernel's 31 bits."""
    rounded = float(f"{1 / one_in:.10f}")
    return f"{round(rounded * (1 << 31)) / (1 << 31):.11f}"


MARKED = f"--mark {MASQUERADE_MARK:#x}/{MASQUERADE_MARK:#x}"
NOT_MARKED = f"! {MARKED}"
SET_MARK = f"--set-xmark {MASQUERADE_MARK:#x}/{MASQUERADE_MARK:#x}"
CLEAR_MARK = f"--set-xmark {MASQUERADE_MARK:#x}/0x0"

# The mark that the portmap plugin sets so that a pod can reach itself through its host port.
CNI_SET_MARK = "--set-xmark 0x2000/0x2000"
CNI_MARKED = "--mark 0x2000/0x2000"


@lru_cache(maxsize=64)
def parse_mark(text: str) -> tuple[int, int]:
    """Parse the value and mask of `--mark 0x4000/0x4000` or `--set-xmark 0x4000/0x0`."""
    match = re.search(r"(0x[0-9a-f]+)/(0x[0-9a-f]+)", text)
    assert match is not None, text
    return int(match[1], 16), int(match[2], 16)


Rules = tuple[Rule, ...]
# A table, a chain and the rule in it that a packet matched. None stands for the chain's policy.
RuleMatch = tuple[str, str, Rule | None]


class ServiceChain:
    """A long chain with a group of rules per service port, followed by the rules in `last`."""

    __slots__ = ("exact", "last", "parts", "total")

    def __init__(self, last: Rules = ()) -> None:
        self.parts: dict[str, Rules] = {}
        self.exact: dict[tuple[str, str, int], Rules] = {}
        self.last = last
        self.total = len(last)

    def replace(self, key: str, rules: Rules) -> None:
        """Replace the rules of one service port."""
        for rule in self.parts.pop(key, ()):
            index_key = (rule.destination, rule.protocol, rule.port)
            remaining = tuple(other for other in self.exact[index_key] if other != rule)
            self.total -= 1
            if remaining:
                self.exact[index_key] = remaining
            else:
                del self.exact[index_key]
        if rules:
            self.parts[key] = rules
        for rule in rules:
            index_key = (rule.destination, rule.protocol, rule.port)
            self.exact[index_key] = (*self.exact.get(index_key, ()), rule)
            self.total += 1

    def find_candidates(self, destination: str, protocol: str, port: int) -> Rules:
        """Return the rules that could match a packet to this destination and port, in order."""
        return (
            *self.exact.get((to_host_cidr(destination), protocol, port), ()),
            *self.exact.get(("", protocol, port), ()),
            *self.last,
        )

    def __iter__(self) -> Iterator[Rule]:
        for key in sorted(self.parts):
            yield from self.parts[key]
        yield from self.last

    def __len__(self) -> int:
        return self.total


BUILT_IN = {
    "nat": ("PREROUTING", "INPUT", "OUTPUT", "POSTROUTING"),
    "filter": ("INPUT", "FORWARD", "OUTPUT"),
    "mangle": ("PREROUTING", "INPUT", "FORWARD", "OUTPUT", "POSTROUTING"),
}


CANARY = "KUBE-KUBELET-CANARY"
KUBELET_FIREWALL = "KUBE-FIREWALL"


class Tables:
    """A machine's chains for one IP family, by table and name."""

    def __init__(self) -> None:
        self.nat: dict[str, Rules | ServiceChain] = {}
        self.filter: dict[str, Rules | ServiceChain] = {}
        self.mangle: dict[str, Rules | ServiceChain] = {}
        # The packets and bytes that have matched each rule, by table and chain.
        self.counters: dict[tuple[str, str], dict[Rule | None, list[int]]] = {}

    def count(self, matches: Iterable[RuleMatch], size: int, packets: int = 1) -> None:
        """Add packets of one size to the counters of the rules that they matched."""
        for table, chain, rule in matches:
            # A rule is slow to hash, so its counter is looked up once and changed in place.
            counter = self.counters.setdefault((table, chain), {}).setdefault(rule, [0, 0])
            counter[0] += packets
            counter[1] += packets * size

    def get_counters(self, table: str, chain: str, rule: Rule | None) -> tuple[int, int]:
        packets, size = self.counters.get((table, chain), {}).get(rule, (0, 0))
        return packets, size

    def reset_counters(self, table: str, chain: str) -> None:
        self.counters.pop((table, chain), None)

    def list_chains(self, table: str) -> list[str]:
        """Return the names of a table's chains, with the built-in ones first."""
        custom = (chain for chain in self.get_table(table) if chain not in BUILT_IN[table])
        return [*BUILT_IN[table], *sorted(custom)]

    def get_table(self, name: str) -> dict[str, Rules | ServiceChain]:
        """Return the chains of the `nat`, `filter` or `mangle` table."""
        chains: dict[str, Rules | ServiceChain] = getattr(self, name)
        return chains

    def prepend_rules(self, table: str, chain: str, rules: Rules) -> None:
        """Put rules at the start of a built-in chain, without duplicating them."""
        existing = tuple(rule for rule in self.get_table(table).get(chain, ()) if rule not in rules)
        self.get_table(table)[chain] = (*rules, *existing)

    def delete_chains(self, targets: dict[str, None]) -> None:
        """Delete chains, along with the rules in built-in chains that jump to them."""
        for table in BUILT_IN:
            chains = self.get_table(table)
            for name in targets:
                chains.pop(name, None)
                self.reset_counters(table, name)
            for name in BUILT_IN[table]:
                remaining = tuple(
                    rule for rule in chains.get(name, ()) if rule.target not in targets
                )
                if remaining:
                    chains[name] = remaining
                else:
                    chains.pop(name, None)

    def install_kubelet_chains(self, localhost: str) -> None:
        """Install the chains that the kubelet creates at startup."""
        for table in BUILT_IN:
            self.get_table(table).setdefault(CANARY, ())
        block = Rule(
            "DROP",
            "block incoming localnet connections",
            localhost,
            True,
            localhost,
            ctstate="! RELATED,ESTABLISHED,DNAT",
        )
        self.filter[KUBELET_FIREWALL] = (block,)
        for hook in ("INPUT", "OUTPUT"):
            if all(rule.target != KUBELET_FIREWALL for rule in self.filter.get(hook, ())):
                last = Rule(KUBELET_FIREWALL)
                self.filter[hook] = (*self.filter.get(hook, ()), last)

    def save(self, table: str = "", *, with_counters: bool = False) -> str:
        """Format one table or all tables as `iptables-save` does."""
        out: list[str] = []
        for name in (table,) if table else ("mangle", "filter", "nat"):
            chains = self.get_table(name)
            out.append(f"*{name}")
            names = self.list_chains(name)
            for chain in names:
                packets, size = self.get_counters(name, chain, None) if with_counters else (0, 0)
                policy = "ACCEPT" if chain in BUILT_IN[name] else "-"
                out.append(f":{chain} {policy} [{packets}:{size}]")
            for chain in names:
                for rule in chains.get(chain, ()):
                    counters = "[{}:{}] ".format(*self.get_counters(name, chain, rule))
                    out.append(f"{counters * with_counters}-A {chain} {rule.text()}")
            out.append("COMMIT")
        return "\n".join(out) + "\n"
