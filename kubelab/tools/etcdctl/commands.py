"""The table of etcdctl's subcommands, and the function that runs a command line."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from kubelab.api.command_line import NotSimulated
from kubelab.api.release import PREVIOUS
from kubelab.tools.etcdctl import keys, leases, maintenance, members, requests
from kubelab.tools.etcdctl.host import CommandFailed, Host
from kubelab.tools.etcdctl.invocation import GLOBAL, Invocation

# The tools are those in the image that kubeadm's machines start with.
NUMBER = PREVIOUS.etcd.partition("-")[0]
VERSION = f"version: {NUMBER}\nAPI version: {NUMBER.rpartition('.')[0]}"


class Subcommand(NamedTuple):
    run: Callable[[Invocation], int | None]
    options: str = ""


SUBCOMMANDS = {
    "get": Subcommand(keys.get, requests.GET_OPTIONS),
    "put": Subcommand(keys.put, requests.PUT_OPTIONS),
    "del": Subcommand(keys.delete, requests.DELETE_OPTIONS),
    "txn": Subcommand(keys.txn, "interactive|i"),
    "watch": Subcommand(keys.watch, "prefix rev= prev-kv progress-notify"),
    "compaction": Subcommand(keys.compact, "physical"),
    "compact": Subcommand(keys.compact, "physical"),
    "lease grant": Subcommand(leases.grant),
    "lease revoke": Subcommand(leases.revoke),
    "lease timetolive": Subcommand(leases.show_time_to_live, "keys"),
    "lease list": Subcommand(leases.list_leases),
    "lease keep-alive": Subcommand(leases.keep_alive, "once"),
    "member list": Subcommand(members.list_members, "consistency="),
    "member add": Subcommand(members.add, "peer-urls= learner"),
    "member remove": Subcommand(members.remove),
    "member promote": Subcommand(members.promote),
    "move-leader": Subcommand(members.move_leader),
    "endpoint health": Subcommand(maintenance.check_health, "cluster"),
    "endpoint status": Subcommand(maintenance.show_status, "cluster"),
    "endpoint hashkv": Subcommand(maintenance.show_hash, "cluster rev="),
    "alarm list": Subcommand(maintenance.show_alarms),
    "alarm disarm": Subcommand(partial(maintenance.show_alarms, disarms=True)),
    "defrag": Subcommand(maintenance.defragment, "cluster"),
    "snapshot save": Subcommand(maintenance.save_snapshot),
    "version": Subcommand(lambda run: run.print(f"etcdctl {VERSION}")),
}
MOVED_TO_ETCDUTL = ("snapshot restore", "snapshot status")
# As in any cobra program, a subcommand's options may come before its name.
ANY_OPTION = GLOBAL.extend(" ".join(each.options for each in SUBCOMMANDS.values()), "data-dir=")


def execute(host: Host, args: Sequence[str]) -> int:
    """Run a command line and return its exit status. Raises ValueError for a bad option."""
    if list(args) in ([], ["help"], ["-h"], ["--help"]):
        names = "".join(f"  {name}\n" for name in SUBCOMMANDS)
        host.write(f"kubelab simulates these etcdctl commands. Add --help for options.\n{names}")
        return 0
    if (name := ANY_OPTION.find_subcommand(args, MOVED_TO_ETCDUTL)[0]) in MOVED_TO_ETCDUTL:
        raise NotSimulated(f"`{name}`", f"Use `etcdutl {name}`.", verdict="not in etcdctl 3.6")
    name, rest = ANY_OPTION.require_subcommand(args, SUBCOMMANDS)
    if name == "watch" and "--" in rest:
        raise NotSimulated("running a command for each event", "Pipe the output into a loop.")
    options = GLOBAL.extend(SUBCOMMANDS[name].options).parse(rest)
    try:
        return SUBCOMMANDS[name].run(Invocation(host, options)) or 0
    except CommandFailed as error:
        host.write(f"Error: {error}\n", is_error=True)
        return error.status
