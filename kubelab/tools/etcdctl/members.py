"""The subcommands of `etcdctl member`, and `etcdctl move-leader`."""

from __future__ import annotations

from kubelab.node.kubeadm.etcd_listener import parse_endpoint
from kubelab.tools.etcdctl import printers
from kubelab.tools.etcdctl.host import ERROR, CommandFailed
from kubelab.tools.etcdctl.invocation import Invocation
from kubelab.tools.etcdctl.requests import is_serializable, parse_integer


def list_members(run: Invocation) -> None:
    response = run.etcd.call("member_list", linearizable=not is_serializable(run.options))
    rows = [printers.build_member_row(member) for member in response["members"]]
    run.show_rows(response, printers.MEMBER_COLUMNS, rows)


def add(run: Invocation) -> None:
    name = run.require_word("too many arguments" if run.words else "member name not provided")
    urls, is_learner = tuple(run.options.get_list("peer-urls")), "learner" in run.options
    if not urls:
        raise CommandFailed("member peer urls not provided")
    for url in urls:
        if parse_endpoint(url).scheme not in ("http", "https"):
            raise CommandFailed(f"URL scheme must be http, https, unix, or unixs: {url}", ERROR)
        if not parse_endpoint(url).port:
            raise CommandFailed(f'URL address does not have the form "host:port": {url}', ERROR)
    response = run.etcd.call("member_add", peerURLs=urls, isLearner=is_learner)
    added, cluster_id = response["member"]["ID"], response["header"]["cluster_id"]
    peers = ",".join(
        f"{name if member['ID'] == added else member['name']}={url}"
        for member in response["members"]
        for url in member["peerURLs"]
    )
    lines = (
        f"Member {added:16x} added{' as learner' * is_learner} to cluster {cluster_id:16x}\n",
        f'ETCD_NAME="{name}"',
        f'ETCD_INITIAL_CLUSTER="{peers}"',
        f'ETCD_INITIAL_ADVERTISE_PEER_URLS="{",".join(urls)}"',
        'ETCD_INITIAL_CLUSTER_STATE="existing"',
    )
    run.show(response, lines)


def _change(run: Invocation, method: str, outcome: str) -> None:
    word = run.require_word("member ID is not provided")
    member = parse_integer(word, "bad member ID arg ({}), expecting ID in Hex", 16, signed=False)
    response = run.etcd.call(method, ID=member)
    cluster_id = response["header"]["cluster_id"]
    run.show(response, [f"Member {member:16x} {outcome} cluster {cluster_id:16x}"])


def remove(run: Invocation) -> None:
    _change(run, "member_remove", "removed from")


def promote(run: Invocation) -> None:
    _change(run, "member_promote", "promoted in")


def move_leader(run: Invocation) -> None:
    word = run.require_word("move-leader command needs 1 argument")
    target = parse_integer(word, base=16, signed=False)
    for member in map(run.etcd.narrow, run.etcd.endpoints):
        status = member.call("status")
        if status["leader"] == status["header"]["member_id"]:
            response = member.call("move_leader", targetID=target)
            run.show(response, [f"Leadership transferred from {status['leader']:x} to {target:x}"])
            return
    raise CommandFailed(f"no leader endpoint given at [{' '.join(run.etcd.endpoints)}]")
