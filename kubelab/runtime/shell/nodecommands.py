"""Shell commands that inspect the kernel's network state, such as ip, ss and iptables-save.

In a pod with `hostNetwork: true`, they show the node's state. In any other pod, they show the pod's
own network namespace, which has an address and a route but no rules.

Upstream: iproute2, iptables, ipset, ipvsadm, nftables and conntrack-tools. Apart from deleting
tracked connections, only read-only operations are simulated.
"""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING, Any

from kubelab.network.addresses import (
    get_indexed_ip,
    get_ip_version,
    is_address,
    parse_address,
    parse_cidr,
)
from kubelab.network.fabric import FABRIC, Fabric
from kubelab.network.ipvs import DEVICE, Ipvs
from kubelab.network.kernel import Kernel
from kubelab.network.nat import BUILT_IN, Tables
from kubelab.runtime.shell.options import NotSimulated, Syntax
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.runtime.shell.shell import Script

LIFETIME_LINE = "       valid_lft forever preferred_lft forever"
UP = "<BROADCAST,MULTICAST,UP,LOWER_UP>"
LOOPBACK = "1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue qlen 1000"
IP = Syntax("4 6", harmless="c|color=?", style="go")
SOCKETS = Syntax(
    "t|tcp u|udp l|listening a|all H|no-header",
    harmless="n|numeric 4 W|wide",
    ignored="p|processes|programs",
)
# The filters of conntrack, in the order of the original tuple and the reply's addresses and ports.
CONNTRACK_FILTERS = ("p", "s", "sport", "d", "dport", "r", "reply-port-src", "q", "reply-port-dst")
CONNTRACK = Syntax(
    "L|dump D|delete F|flush C|count p|proto= s|src|orig-src= d|dst|orig-dst= r|reply-src= "
    "q|reply-dst= sport|orig-port-src= dport|orig-port-dst= reply-port-src= reply-port-dst=",
)
IPTABLES = Syntax(
    "t|table= S|list-rules",
    harmless="n|numeric w|wait",
    refused={
        "L|list v|verbose line-numbers": "Use `iptables -t TABLE -S [CHAIN]` to see the rules.",
        "A|append I|insert D|delete F|flush N|new-chain X P|policy": "The rules are read-only.",
    },
    max_operands=1,
)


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
    """Run `ip [-4|-6] addr|link|route`."""
    options = IP.parse(args)
    version = int(options.find_last("4", "6") or 0)
    subcommand, *words = options.operands or ["help"]
    kind = next((name for name in ("address", "link", "route") if name.startswith(subcommand)), "")
    if not kind:
        raise NotSimulated(f"`ip {subcommand}`", "Use ip addr, ip link or ip route.")
    if words and words[0] not in ("show", "sh", "s", "list", "ls", "l"):
        raise NotSimulated(f"`ip {subcommand} {words[0]}`")
    if kind == "route":
        lines = _format_routes(script, version or 4)
    else:
        lines = _format_interfaces(script, version, addresses=kind == "address")
    match words[1:]:
        case []:
            pass
        case [target] if kind == "route":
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


# Sockets and connections.


def list_sockets(script: Script, args: list[str]) -> int:
    """Run `ss -tuln` or `netstat -tuln`, which list the listening ports."""
    options = SOCKETS.parse(args)
    if options.operands:
        raise NotSimulated("a filter expression", "Use grep.")
    SOCKETS.report_ignored(options, script.foreground[0], script.error)
    if not options.has("l", "a"):
        script.error("kubelab: open connections are not simulated; these are the listening ports")
    wanted = [name for name, letter in (("TCP", "t"), ("UDP", "u")) if letter in options]
    pod_ips = script.process.sandbox.ips
    kernel = get_kernel(script)
    lines = ["Netid  State   Recv-Q  Send-Q   Local Address:Port    Peer Address:Port"]
    rows = sorted((key[1], key[2], key[0]) for key in kernel.listeners if key[2])
    for protocol, port, address in rows:
        if address not in (*pod_ips, "127.0.0.1") or (wanted and protocol not in wanted):
            continue
        if address == "127.0.0.1" and not is_host_network(script):
            continue
        shown = "*" if address in pod_ips else address
        state = "LISTEN" if protocol == "TCP" else "UNCONN"
        local = f"{shown}:{port}"
        lines.append(f"{protocol.lower():<6} {state:<7} 0       4096     {local:>18}    *:*")
    script.write("".join(f"{line}\n" for line in lines["H" in options :]))
    return 0


def conntrack(script: Script, args: list[str]) -> int:
    """Run `conntrack -L|-D|-F|-C`, which lists, deletes or counts the tracked connections."""
    options, kernel = CONNTRACK.parse(args), get_kernel(script)
    if options.operands not in ([], ["conntrack"]):
        raise NotSimulated(f"the table {options.operands[0]}")
    if any("/" in value for _, value in options.sequence):
        raise NotSimulated("filtering by a network", "Use a single address.")
    action, count = options.find_last("L", "D", "F", "C") or "L", 0
    for key, connection in list(kernel.connections.items()) if is_host_network(script) else ():
        left, back = (connection.expires_ns - kernel.now) // SECOND, connection.get_reply_tuple()
        fields = zip(CONNTRACK_FILTERS, map(str, (*key, *back[1:])), strict=True)
        matches = all(options.get(name, value).lower() == value.lower() for name, value in fields)
        if key != connection.original or left <= 0 or not matches:
            continue
        count += 1
        if action in "DF":
            del kernel.connections[key]
            kernel.connections.pop(back, None)
        if action in "LD":
            is_answered = connection.is_answered
            tcp_state = "TIME_WAIT " if is_answered else "SYN_SENT "
            number, state = (6, tcp_state) if key[0] == "TCP" else (17, "")
            script.write(
                f"{key[0].lower():<8} {number} {left} {state}src={key[1]} dst={key[3]} "
                f"sport={key[2]} dport={key[4]} {'[UNREPLIED] ' * (not is_answered)}"
                f"src={back[1]} dst={back[3]} sport={back[2]} dport={back[4]} "
                f"{'[ASSURED] ' * is_answered}mark=0 use=1\n"
            )
    if action == "C":
        script.write(f"{count}\n")
        return 0
    summary = f"{count} flow entries have been {'shown' if action == 'L' else 'deleted'}"
    summary = "connection tracking table has been emptied" if action == "F" else summary
    script.error(f"conntrack v1.4.8 (conntrack-tools): {summary}.")
    return int(action == "D" and not count)


# Rules.


def _get_tables(script: Script, version: int) -> Tables:
    kernel = get_kernel(script)
    if not is_host_network(script):
        return Tables()
    kernel.ensure_rules()
    return kernel.tables if version == 4 else kernel.tables6


def _print_rules(script: Script, args: list[str], version: int) -> int:
    table = Syntax("t|table=", max_operands=0).parse(args).get_choice("t", BUILT_IN)
    script.write(_get_tables(script, version).save(table))
    return 0


def iptables_save(script: Script, args: list[str]) -> int:
    """Run `iptables-save [-t TABLE]`."""
    return _print_rules(script, args, 4)


def ip6tables_save(script: Script, args: list[str]) -> int:
    """Run `ip6tables-save [-t TABLE]`."""
    return _print_rules(script, args, 6)


def iptables(script: Script, args: list[str]) -> int:
    """Run `iptables [-t TABLE] -S [CHAIN]`, which prints the rules as commands."""
    options = IPTABLES.parse(args)
    table, chain = options.get_choice("t", BUILT_IN, "filter"), "".join(options.operands)
    if "S" not in options:
        script.error("iptables v1.8.9 (nf_tables): no command specified\nTry `iptables -S'.")
        return 2
    lines = _get_tables(script, 4).save(table).splitlines()
    out = []
    for line in lines:
        if line.startswith(":"):
            name, policy = line[1:].split()[:2]
            out.append((name, f"-N {name}" if policy == "-" else f"-P {name} {policy}"))
        elif line.startswith("-A"):
            out.append((line.split()[1], line))
    shown = [text for name, text in out if not chain or name == chain]
    if chain and not shown:
        script.error("iptables: No chain/target/match by that name.")
        return 1
    script.write("".join(f"{text}\n" for text in shown))
    return 0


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
    "ss": list_sockets,
    "netstat": list_sockets,
    "traceroute": traceroute,
    "conntrack": conntrack,
    "iptables-save": iptables_save,
    "ip6tables-save": ip6tables_save,
    "iptables": iptables,
    "ipvsadm": ipvsadm,
    "ipset": ipset,
    "nft": nft,
}
