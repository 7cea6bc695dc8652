"""`getent hosts`, which looks up a name as a program does: in /etc/hosts, and then in DNS.

Upstream: nss/getent.c in glibc, and getent.c in Alpine's musl-utils. Both prefer IPv6 addresses.
Not simulated: the other databases, and the aliases in /etc/hosts.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.network import hosts
from kubelab.network.addresses import is_address
from kubelab.network.dns.resolver import BOTH
from kubelab.network.payloads import Resolution
from kubelab.node.programs.shell.commands.dnscommands import reverse_name
from kubelab.node.programs.shell.language.control import WAIT

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

NOT_FOUND = 2
ADVICE = "Use `getent hosts NAME`."


def getent(script: Script, args: list[str]) -> int | type[WAIT]:
    """Run `getent hosts NAME` or `getent hosts ADDRESS`."""
    operands = Syntax().parse(args).operands
    if not operands:
        raise ValueError("usage: getent database [key ...]")
    database, *keys = operands
    if database != "hosts":
        raise NotSimulated(f"the database {database}", ADVICE, verdict="unknown or not simulated")
    if len(keys) != 1:
        raise NotSimulated("a second name" if keys else "listing all hosts", ADVICE)
    key = keys[0]
    query = key, BOTH
    if is_address(key):
        for name, address in hosts.parse(script.files.text("/etc/hosts") or "").items():
            if address == key:
                return _print_entry(script, [key], name, [])
        query = f"{reverse_name(key)}.", "PTR"
    script.pending = ("resolve", "getent", key)
    script.process.runtime.ask(script.process, script.key, "resolve", *query, tool="getent")
    return WAIT


def on_resolved(script: Script, result: Resolution, key: str) -> int:
    """Print the entry that a lookup has found, and return the exit code."""
    for type_ in ("PTR", "AAAA", "A"):
        if records := [one for one in result.answers if one.type == type_]:
            break
    else:
        return NOT_FOUND
    if type_ == "PTR":
        return _print_entry(script, [key], records[0].data.rstrip("."), [])
    aliases = [one.name.rstrip(".") for one in result.answers if one.type == "CNAME"]
    if script.process.system.musl:
        aliases = [key]
    return _print_entry(script, [one.data for one in records], records[0].name.rstrip("."), aliases)


def _print_entry(script: Script, addresses: list[str], name: str, aliases: list[str]) -> int:
    names = " ".join(dict.fromkeys([name, *aliases]))
    if script.process.system.musl:
        script.write(f"{addresses[0]:16}  {name}  {names}\n")
    else:
        script.write("".join(f"{address:15} {names}\n" for address in addresses))
    return 0
