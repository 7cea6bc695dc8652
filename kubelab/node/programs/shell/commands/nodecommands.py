"""Shell commands that inspect the kernel's network state, such as ip, conntrack and ipvsadm.

In a pod with `hostNetwork: true`, they show the node's state. In any other pod, they show the pod's
own network namespace, which has an address and a route but no rules.

Upstream: iproute2, ipset, ipvsadm, nftables and conntrack-tools. Apart from deleting
tracked connections, only read-only operations are simulated.
"""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.network.addresses import (
    get_indexed_ip,
    get_ip_version,
    is_address,
    is_in_network,
    parse_address,
    parse_cidr,
)
from kubelab.network.fabric import FABRIC, Fabric
from kubelab.network.ipvs import DEVICE, Ipvs
from kubelab.network.kernel import Kernel
from kubelab.network.packet import ConntrackEntry
from kubelab.sim.kernel import SECOND
from kubelab.sim.rng import Rng

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

LIFETIME_LINE = "       valid_lft forever preferred_lft forever"
UP = "<BROADCAST,MULTICAST,UP,LOWER_UP>"
LOOPBACK = "1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue qlen 1000"
IP = Syntax("4 6", harmless="c|color=?", style="go")
# The filters of conntrack, in the order of the original tuple and the reply's addresses and ports.
CONNTRACK_FILTERS = ("p", "s", "sport", "d", "dport", "r", "reply-port-src", "q", "reply-port-dst")
CONNTRACK = Syntax(
    "L|dump D|delete F|flush C|count p|proto= s|src|orig-src= d|dst|orig-dst= r|reply-src= "
    "q|reply-dst= sport|orig-port-src= dport|orig-port-dst= reply-port-src= reply-port-dst= "
    "n|src-nat g|dst-nat j|any-nat state= f|family= o|output=",
    refused={"E|event": "Send the request, and then use `conntrack -L`."},
)
# The names that /etc/services has for the ports that are common in a cluster.
PORT_NAMES = {
    ("tcp", 22): "ssh", ("tcp", 25): "smtp", ("tcp", 53): "domain", ("udp", 53): "domain",
    ("tcp", 80): "http", ("tcp", 443): "https", ("udp", 443): "https", ("tcp", 3306): "mysql",
    ("tcp", 5432): "postgresql", ("tcp", 5672): "amqp", ("tcp", 6379): "redis",
    ("tcp", 8080): "http-alt", ("tcp", 8081): "tproxy",
}  # fmt: skip
PROTOCOL_NUMBERS = {"": 0, "icmp": 1, "tcp": 6, "udp": 17, "sctp": 132}


def is_host_network(script: Script) -> bool:
    """Check whether the script runs in the node's network namespace."""
    return bool(script.process.sandbox.config.host_network)


def get_kernel(script: Script) -> Kernel:
    """Return the kernel of the script's node."""
    kernel: Kernel = script.process.runtime.kernel
    return kernel


def _derive_mac_address(text: str) -> str:
    """Derive a stable MAC address from a string."""
    digits = hashlib.sha256(text.encode()).hexdigest()
    return ":".join(["02", *(digits[at : at + 2] for at in range(0, 10, 2))])


# Addresses and routes.


def ip(script: Script, args: list[str]) -> int:
    """Run `ip [-4|-6] addr|link|route|neigh|netns`."""
    options = IP.parse(args)
    version = int(options.find_last("4", "6") or 0)
    subcommand, *words = options.operands or ["help"]
    kinds = ("address", "link", "route", "neighbor", "neighbour", "netns")
    kind = next((name for name in kinds if name.startswith(subcommand)), "")
    if not kind:
        raise NotSimulated(
            f"`ip {subcommand}`", "Use ip addr, ip link, ip route, ip neigh or ip netns."
        )
    if words and words[0] not in ("show", "sh", "s", "list", "ls", "l"):
        raise NotSimulated(f"`ip {subcommand} {words[0]}`")
    if kind == "route":
        lines = _format_routes(script, version or 4)
    elif kind.startswith("neigh"):
        lines = _format_neighbors(script, version)
    elif kind == "netns":
        lines = _format_namespaces(script)
    else:
        lines = _format_interfaces(script, version, addresses=kind == "address")
    match words[1:]:
        case []:
            pass
        case [target] if kind.startswith(("route", "neigh")):
            lines = [line for line in lines if line.startswith(f"{target} ")]
        case ["dev", device] | [device] if device != "up":
            lines = _filter_by_device(lines, device)
        case selector:
            raise NotSimulated(f"the selector '{' '.join(selector)}'")
    script.write("".join(f"{line}\n" for line in lines))
    return 0


def _filter_by_device(lines: list[str], device: str) -> list[str]:
    """Return only the lines that belong to one device."""
    out: list[str] = []
    for line in lines:
        if not line.startswith(" "):
            name = line.split(": ")[1].partition("@")[0] if ": " in line else ""
            keep = name == device or f"dev {device}" in line
        if keep:
            out.append(line)
    return out


def _format_interfaces(script: Script, version: int, *, addresses: bool) -> list[str]:
    kernel = get_kernel(script)
    lines = [LOOPBACK, "    link/loopback 00:00:00:00:00:00 brd 00:00:00:00:00:00"]
    if addresses:
        lines += _format_address("127.0.0.1/8", "host lo", version) + _format_address(
            "::1/128", "host", version
        )
    if is_host_network(script):
        rows = [(address, 24 if ":" not in address else 64) for address in kernel.node_ips.values()]
    else:
        pod_ips = script.process.sandbox.ips
        rows = [
            (address, parse_cidr(kernel.cidrs[get_ip_version(address)]).prefixlen)
            for address in pod_ips
        ]
    name = "eth0" if is_host_network(script) else "eth0@if7"
    lines.append(f"2: {name}: {UP} mtu 1500 qdisc noqueue")
    lines.append(f"    link/ether {_derive_mac_address(rows[0][0])} brd ff:ff:ff:ff:ff:ff")
    for address, bits in rows if addresses else ():
        lines += _format_address(f"{address}/{bits}", "global eth0", version)
    if not is_host_network(script):
        return lines
    number = 3
    for pod, name in sorted(kernel.pods.items(), key=lambda row: parse_address(row[0])):
        if get_ip_version(pod) != get_ip_version(kernel.node_ip):
            continue
        veth = _get_veth_name(name)
        lines.append(f"{number}: {veth}@if2: {UP} mtu 1500 qdisc noqueue")
        lines.append(f"    link/ether {_derive_mac_address(veth)} brd ff:ff:ff:ff:ff:ff")
        for gateway in kernel.gateways.values() if addresses else ():
            bits = 32 if get_ip_version(gateway) == 4 else 128
            lines += _format_address(f"{gateway}/{bits}", f"global {veth}", version)
        number += 1
    if kernel.virtual:
        lines.append(f"{number}: {DEVICE}: <BROADCAST,NOARP> mtu 1500 qdisc noop")
        lines.append(f"    link/ether {_derive_mac_address(DEVICE)} brd ff:ff:ff:ff:ff:ff")
        for address in kernel.virtual if addresses else ():
            bits = 32 if get_ip_version(address) == 4 else 128
            lines += _format_address(f"{address}/{bits}", f"global {DEVICE}", version)
    return lines


def _format_address(address: str, scope: str, version: int) -> list[str]:
    if version and get_ip_version(address) != version:
        return []
    word = "inet6" if ":" in address else "inet"
    return [f"    {word} {address} scope {scope}", LIFETIME_LINE]


def _get_veth_name(pod: str) -> str:
    """Return the name of the node's end of a pod's veth pair."""
    return "veth" + hashlib.sha1(pod.encode()).hexdigest()[:8]


def _format_routes(script: Script, version: int) -> list[str]:
    kernel = get_kernel(script)
    if not is_host_network(script):
        pod_ips = [a for a in script.process.sandbox.ips if get_ip_version(a) == version]
        if not pod_ips:
            return []
        gateway, cidr = kernel.gateways[version], kernel.cidrs[version]
        return [
            f"default via {gateway} dev eth0",
            f"{cidr} via {gateway} dev eth0 src {pod_ips[0]}",
            f"{gateway} dev eth0 scope link src {pod_ips[0]}",
        ]
    if version not in kernel.node_ips:
        return []
    address = kernel.node_ips[version]
    bits = 24 if version == 4 else 64
    network = parse_cidr(f"{address}/{bits}")
    lines = [f"default via {get_indexed_ip(str(network), 1)} dev eth0"]
    fabric = kernel.world.components.get(FABRIC)
    for cidr, node in sorted(fabric.list_routes(version) if isinstance(fabric, Fabric) else ()):
        if node != kernel.name:
            other: Any = kernel.world.components[node]
            lines.append(f"{cidr} via {other.node_ips.get(version, '')} dev eth0")
    lines += [
        f"{pod} dev {_get_veth_name(name)} scope host"
        for pod, name in sorted(kernel.pods.items(), key=lambda row: parse_address(row[0]))
        if get_ip_version(pod) == version
    ]
    return [*lines, f"{network} dev eth0 scope link src {address}"]


def _format_neighbors(script: Script, version: int) -> list[str]:
    """List the next hops. ARP is not simulated, so this does not depend on recent traffic."""
    kernel = get_kernel(script)
    # The address and device of each neighbor, and the source of its MAC address if it is up.
    rows: list[tuple[str, str, str]] = []
    if is_host_network(script):
        for sandbox in script.process.runtime.sandboxes.values():
            if sandbox.ready and sandbox.ip in kernel.pods:
                veth = _get_veth_name(kernel.pods[sandbox.ip])
                rows += [(address, veth, sandbox.ip) for address in sandbox.ips]
        world = kernel.world
        for _, name in world.components[FABRIC].list_routes(4):
            other = world.components[name]
            is_up = not (other.stopped or world.links.is_partitioned(kernel.name, name))
            if name != kernel.name:
                rows += [(one, "eth0", other.node_ip * is_up) for one in other.node_ips.values()]
    else:
        veth = _get_veth_name(kernel.pods.get(script.process.ip, ""))
        rows = [(gateway, "eth0", veth) for gateway in kernel.gateways.values()]
    return [
        f"{address} dev {device} "
        + (f"lladdr {_derive_mac_address(owner)} REACHABLE" if owner else "FAILED")
        for address, device, owner in rows
        if version in (0, get_ip_version(address))
    ]


def _format_namespaces(script: Script) -> list[str]:
    kernel = get_kernel(script)
    sandboxes = [id_ for id_, address in kernel.sandboxes.items() if address in kernel.pods]
    return [
        f"cni-{Rng(id_, 'netns').generate_uid()} (id: {number})"
        for number, id_ in enumerate(sandboxes if is_host_network(script) else (), 1)
    ]


def traceroute(script: Script, args: list[str]) -> int:
    """Run `traceroute [-n] ADDRESS` for an address in the cluster."""
    words = Syntax(harmless="n I w= 4 6", max_operands=1).parse(args).operands
    if not words or not is_address(words[0]):
        raise NotSimulated("a target other than an IP address")
    target, kernel = words[0], get_kernel(script)
    script.write(f"traceroute to {target} ({target}), 30 hops max, 46 byte packets\n")
    version = get_ip_version(target)
    hops = [] if is_host_network(script) else [kernel.gateways.get(version, "")]
    if not (target in kernel.pods or kernel.is_own(target)):
        fabric = kernel.world.components.get(FABRIC)
        name = fabric.lookup(target) if isinstance(fabric, Fabric) else ""
        other: Any = kernel.world.components.get(name)
        if other is None or other.stopped:
            lost = "".join(f" {at}  *  *  *\n" for at in range(len(hops) + 1, 31))
            shown = "".join(_format_hop(at, hop) for at, hop in enumerate(hops, 1))
            script.write(shown + lost)
            return 0
        if other.node_ips.get(version) and other.node_ips[version] != target:
            hops.append(other.node_ips[version])
    hops.append(target)
    script.write("".join(_format_hop(at, hop) for at, hop in enumerate(hops, 1)))
    return 0


def _format_hop(number: int, address: str) -> str:
    return f"{number:2}  {address} ({address})  0.004 ms  0.003 ms  0.003 ms\n"


# Connections.


def _get_tcp_state(entry: ConntrackEntry) -> str:
    if entry.original[0] != "TCP":
        return ""
    return "TIME_WAIT" if entry.is_answered else "SYN_SENT"


def _matches_filters(entry: ConntrackEntry, options: Options) -> bool:
    before, after = entry.original, entry.translated
    values = map(str, (*before, *entry.get_reply_tuple()[1:]))
    fields = dict(zip(CONNTRACK_FILTERS, values, strict=True))
    fields |= {"state": _get_tcp_state(entry), "f": f"ipv{get_ip_version(before[1])}"}
    for name, value in fields.items():
        wanted = options.get(name, value)
        if not (is_in_network(wanted, value) if "/" in wanted else wanted.lower() == value.lower()):
            return False
    changes = {"n": before[1:3] != after[1:3], "g": before[3:] != after[3:], "j": before != after}
    return all(is_changed for name, is_changed in changes.items() if name in options)


def _format_connection(entry: ConntrackEntry, now: int) -> str:
    protocol, directions = entry.original[0].lower(), (entry.original, entry.get_reply_tuple())
    request, reply = (
        f"src={source} dst={target} "
        + (
            f"type={icmp_type} code=0 id={entry.original[2]}"
            if protocol == "icmp"
            else f"sport={source_port} dport={port}"
        )
        for (_, source, source_port, target, port), icmp_type in zip(
            directions, (8, 0), strict=True
        )
    )
    words = (
        f"{protocol:<8} {PROTOCOL_NUMBERS[protocol]} {(entry.expires_ns - now) // SECOND}",
        _get_tcp_state(entry),
        request,
        "[UNREPLIED]" * (not entry.is_answered),
        reply,
        "[ASSURED]" * (entry.is_answered and protocol != "icmp"),
        "mark=0 use=1\n",
    )
    return " ".join(filter(None, words))


def conntrack(script: Script, args: list[str]) -> int:
    """Run `conntrack -L|-D|-F|-C`, which lists, deletes or counts the tracked connections."""
    options, kernel = CONNTRACK.parse(args), get_kernel(script)
    if options.operands not in ([], ["conntrack"]):
        raise NotSimulated(f"the table {options.operands[0]}")
    is_extended = options.get_choice("o", ("extended",))
    action, count = options.find_last("L", "D", "F", "C") or "L", 0
    for entry in kernel.list_connections() if is_host_network(script) else ():
        if not _matches_filters(entry, options):
            continue
        count += 1
        if action in "DF":
            kernel.note_effect("connection")
            kernel.delete_connection(entry)
        if action in "LD":
            family = "ipv6     10 " if ":" in entry.original[1] else "ipv4     2 "
            script.write(family * bool(is_extended) + _format_connection(entry, kernel.now))
    if action == "C":
        script.write(f"{count}\n")
        return 0
    summary = f"{count} flow entries have been {'shown' if action == 'L' else 'deleted'}"
    summary = "connection tracking table has been emptied" if action == "F" else summary
    script.error(f"conntrack v1.4.8 (conntrack-tools): {summary}.")
    return int(action == "D" and not count)


# Rules.


def ipvsadm(script: Script, args: list[str]) -> int:
    """Run `ipvsadm -Ln`, which lists the virtual servers."""
    Syntax("L|l|list", harmless="n|numeric", max_operands=0).parse(args)
    kernel = get_kernel(script)
    ipvs = kernel.ipvs if is_host_network(script) else Ipvs()
    script.write(ipvs.list(kernel.count))
    return 0


def ipset(script: Script, args: list[str]) -> int:
    """Run `ipset list [NAME]`, `ipset list -n` or `ipset save`."""
    options = Syntax("L|list n|name", style="go").parse(args)
    words = ["list"] * ("L" in options) + options.operands
    if words[:1] != ["list"] and words != ["save"]:
        raise NotSimulated("this command", "Use `ipset list [NAME]` or `ipset save`.")
    sets = get_kernel(script).ipsets
    if not is_host_network(script):
        return 0
    if words[:1] == ["save"]:
        script.write(sets.save())
    elif "n" in options:
        script.write("".join(f"{name}\n" for name in sorted(sets.sets)))
    else:
        wanted = words[1] if len(words) > 1 else ""
        if wanted and wanted not in sets.sets:
            script.error("ipset v7.19: The set with the given name does not exist")
            return 1
        script.write(sets.list(wanted))
    return 0


def nft(script: Script, args: list[str]) -> int:
    """Run `nft list` for the ruleset, all tables, one table or one chain."""
    tables = get_kernel(script).nft if is_host_network(script) else {}
    words = " ".join(Syntax(harmless="n|numeric s|stateless").parse(args).operands).split()
    if words[:2] == ["list", "ruleset"]:
        script.write("".join(table.list() for table in tables.values()))
        return 0
    if words[:2] == ["list", "tables"]:
        script.write("".join(f"table {t.family} {t.name}\n" for t in tables.values()))
        return 0
    family = words[2] if len(words) > 3 else "ip"
    table = tables.get(family)
    if words[:2] in (["list", "table"], ["list", "chain"], ["list", "map"], ["list", "set"]):
        if table is None or "kube-proxy" not in words:
            script.error("Error: No such file or directory")
            return 1
        text = table.list()
        if words[1] != "table":
            head = f"\t{words[1]} {words[-1]} {{"
            blocks = [block for block in text.split("\n\n") if head in block]
            if not blocks:
                script.error("Error: No such file or directory")
                return 1
            block = blocks[0][blocks[0].index(head) :].removesuffix("\n}\n")
            text = f"table {family} kube-proxy {{\n{block}\n}}\n"
        script.write(text)
        return 0
    raise NotSimulated("this command", "Use `nft list ruleset|tables|table|chain|map|set`.")


COMMANDS: dict[str, Any] = {
    "ip": ip,
    "traceroute": traceroute,
    "conntrack": conntrack,
    "ipvsadm": ipvsadm,
    "ipset": ipset,
    "nft": nft,
}
