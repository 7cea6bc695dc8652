"""etcdctl and etcdutl, which operate on the node's etcd member and its snapshots.

Upstream: go.etcd.io/etcd, version 3.6. Only the subcommands in this module are simulated. To write
keys directly, bypassing the API server, use `c.etcd`.
"""

from __future__ import annotations

import hashlib
import json
import re
from typing import Any

from kubelab.kubeadm.processes import DATABASE, get_component_name
from kubelab.runtime.shell.options import NotSimulated, Options, Syntax
from kubelab.runtime.shell.textcommands import resolve_path

# Table headings. The endpoint status has only the columns that are simulated.
MEMBER_COLUMNS = "ID|STATUS|NAME|PEER ADDRS|CLIENT ADDRS|IS LEARNER"
STATUS_COLUMNS = "ENDPOINT|ID|VERSION|IS LEADER|IS LEARNER|RAFT TERM|RAFT INDEX"
SNAPSHOT_COLUMNS = "HASH|REVISION|TOTAL KEYS|TOTAL SIZE"
DEADLINE_ERROR = "Error: context deadline exceeded"
ETCDUTL = Syntax("write-out|w=", style="pflag")
ETCDCTL = ETCDUTL.extend("endpoints= cacert= cert= key=", harmless="dial-timeout= command-timeout=")
# The options and the number of operands of each subcommand.
SUBCOMMANDS = {
    "version": ("", 0),
    "snapshot save": ("", 1),
    "member list": ("", 0),
    "endpoint health": ("cluster", 0),
    "endpoint status": ("cluster", 0),
    "get": ("prefix keys-only print-value-only limit=", 1),
}
RESTORE = Syntax(
    "data-dir=",
    harmless="name= initial-cluster= initial-cluster-token= initial-advertise-peer-urls=",
    style="pflag",
)


def _print_table(script: Any, flags: Options, head: str, *rows: tuple[str, ...]) -> None:
    """Print rows as comma-separated values, or as a table if `--write-out` requests one."""
    if flags.get_choice("write-out", ("simple", "table")) != "table":
        script.write("".join(f"{', '.join(row)}\n" for row in rows))
        return
    names = head.split("|")
    widths = [max(map(len, column)) for column in zip(names, *rows, strict=True)]
    line = "+".join(["", *("-" * (width + 2) for width in widths), ""])
    heads = [
        f" {' ' * ((width - len(name)) // 2)}{name}".ljust(width + 2)
        for name, width in zip(names, widths, strict=True)
    ]
    cells = [
        [
            f" {value.rjust(width) if value.isdigit() else value.ljust(width)} "
            for value, width in zip(row, widths, strict=True)
        ]
        for row in rows
    ]
    body = [f"|{'|'.join(row)}|" for row in cells]
    drawn = (line, f"|{'|'.join(heads)}|", line, *body, line)
    script.write("".join(f"{row}\n" for row in drawn))


def etcdctl(script: Any, args: list[str]) -> int:
    """Run `etcdctl [--endpoints URL --cacert FILE --cert FILE --key FILE] COMMAND …`."""
    command, rest = ETCDCTL.require_subcommand(args, SUBCOMMANDS)
    own, count = SUBCOMMANDS[command]
    flags = ETCDCTL.extend(own).parse(rest)
    words = flags.operands
    if len(words) != count:
        raise NotSimulated(f"`{command}` with {len(words)} arguments", f"Pass {count}.")
    if command not in ("member list", "endpoint status"):
        flags.get_choice("write-out", ("simple",))
    for name in ("endpoints", "cacert", "cert", "key"):
        if name not in flags and (value := script.get_environment().get(f"ETCDCTL_{name.upper()}")):
            flags.add(name, value)
    local = ("127.0.0.1", "localhost", script.process.ip, script.process.runtime.node)
    hosts = [re.sub(r"^https://|:2379/?$|[][]", "", url) for url in flags.get_list("endpoints")]
    if any(host not in local for host in hosts) or (
        "cluster" in flags and _list_members(script)[1:]
    ):
        raise NotSimulated("any endpoint but this node's", "Use https://127.0.0.1:2379.")
    if command == "version":
        script.write("etcdctl version: 3.6.8\nAPI version: 3.6\n")
        return 0
    member = _connect(script, flags)
    if isinstance(member, str):
        script.error(member)
        return 1
    where = flags.get("endpoints", "127.0.0.1:2379")
    if command == "snapshot save":
        script.files.write(resolve_path(script, words[0]), member.save_snapshot().decode())
        script.write(f"Snapshot saved at {words[0]}\nServer version 3.6.0\n")
    elif command == "member list":
        _print_table(script, flags, MEMBER_COLUMNS, *_list_members(script))
    elif command == "endpoint health":
        script.write(f"{where} is healthy: successfully committed proposal: took = 8.9ms\n")
    elif command == "endpoint status":
        number, index = f"{member.store.member_id:x}", str(member.raft.commit)
        is_leader, term = str(member.raft.role == "leader").lower(), str(member.raft.term)
        _print_table(
            script, flags, STATUS_COLUMNS, (where, number, "3.6.8", is_leader, "false", term, index)
        )
    else:
        _print_keys(script, member, words[0], flags)
    return 0


def _list_members(script: Any) -> list[tuple[str, ...]]:
    """Return a table row for each member. There is one on each control plane node."""
    world = script.process.runtime.world
    result: list[tuple[str, ...]] = []
    for name in list(world.components):
        role, _, node = name.partition("/")
        runtime = world.components.get(f"runtime/{node}") if role == "kernel" else None
        slot = getattr(runtime, "control_plane_slot", "")
        member: Any = world.components.get(get_component_name("etcd", slot)) if slot else None
        if member is not None:
            ip, number = world.components[name].node_ip, f"{member.store.member_id:x}"
            peers, clients = f"https://{ip}:2380", f"https://{ip}:2379"
            result.append((number, "started", node, peers, clients, "false"))
    return result


def _connect(script: Any, flags: Options) -> Any:
    """Return the local etcd member, or an error message if it cannot be reached."""
    for name in ("cacert", "cert", "key"):
        path = flags.get(name, "")
        if path and not script.files.is_file(resolve_path(script, path)):
            return f"Error: open {path}: no such file or directory"
    runtime = script.process.runtime
    name = get_component_name("etcd", runtime.control_plane_slot or runtime.node)
    member: Any = runtime.world.components.get(name)
    has_credentials = {"cacert", "cert", "key"} <= {*flags.values}
    return (
        member if member is not None and not member.stopped and has_credentials else DEADLINE_ERROR
    )


def _print_keys(script: Any, member: Any, wanted: str, flags: Options) -> None:
    """Print the matching keys and their values."""
    start = wanted.encode(errors="surrogateescape")
    keys = [
        key
        for key in sorted(member.store.latest)
        if key == start or ("prefix" in flags and key.startswith(start))
    ]
    for key in keys[: flags.get_number("limit", 0) or None]:
        if "print-value-only" not in flags:
            script.write(f"{key.decode(errors='replace')}\n")
        if "keys-only" not in flags:
            value = member.store.latest[key].value
            text = value.decode() if isinstance(value, bytes) else json.dumps(value, default=dict)
            script.write(f"{text}\n")


def etcdutl(script: Any, args: list[str]) -> int:
    """Run `etcdutl snapshot status FILE` or `etcdutl snapshot restore FILE --data-dir DIR`."""
    command, rest = ETCDUTL.extend("data-dir=").require_subcommand(
        args, ("snapshot status", "snapshot restore")
    )
    flags = (RESTORE if command == "snapshot restore" else ETCDUTL).parse(rest)
    words = flags.operands
    if len(words) != 1:
        script.error("Error: expected snapshot status FILE or snapshot restore FILE --data-dir DIR")
        return 1
    text = script.files.text(resolve_path(script, words[0]))
    if text is None:
        script.error(f"Error: stat {words[0]}: no such file or directory")
        return 1
    body, newline, digest = text.rpartition("\n")
    if hashlib.sha256((body + newline).encode()).hexdigest() != digest:
        script.error("Error: snapshot file integrity check failed. db is malformed")
        return 1
    if command == "snapshot status":
        head = json.loads(body.partition("\n")[0])
        size = f"{len(text) / 1e3:.0f} kB"
        count = str(body.count(newline))
        _print_table(
            script, flags, SNAPSHOT_COLUMNS, (digest[:8], str(head["revision"]), count, size)
        )
        return 0
    folder = flags.get("data-dir", "default.etcd").rstrip("/")
    data_dir = resolve_path(script, folder)
    if script.files.is_file(f"{data_dir}/{DATABASE}"):
        script.error(f'Error: data-dir "{folder}" not empty or could not be read')
        return 1
    script.files.make_directory(f"{data_dir}/{DATABASE}".rpartition("/")[0])
    script.files.write(f"{data_dir}/{DATABASE}", text)
    return 0
