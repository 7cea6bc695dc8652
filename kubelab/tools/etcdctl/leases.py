"""The subcommands of `etcdctl lease`."""

from __future__ import annotations

from kubelab.tools.etcdctl import printers
from kubelab.tools.etcdctl.connection import CallFailed
from kubelab.tools.etcdctl.host import BAD_CONNECTION, ERROR, CommandFailed, Message
from kubelab.tools.etcdctl.invocation import Invocation
from kubelab.tools.etcdctl.requests import parse_integer


def _parse_id(run: Invocation, usage: str) -> int:
    return parse_integer(run.require_word(usage), "bad lease ID arg ({}), expecting ID in Hex", 16)


def _call(run: Invocation, method: str, **fields: object) -> Message:
    try:
        return run.etcd.call(f"lease_{method}", **fields)
    except CallFailed as error:
        if method in ("grant", "revoke"):
            raise CommandFailed(f"failed to {method} lease ({error})", ERROR) from None
        raise CommandFailed(str(error), BAD_CONNECTION) from None


def grant(run: Invocation) -> None:
    ttl = parse_integer(run.require_word("lease grant command needs TTL argument"), "bad TTL ({})")
    response = _call(run, "grant", TTL=ttl)
    header, lease = response["header"], {"ID": response["ID"], "TTL": response["TTL"]}
    line = f"lease {lease['ID']:016x} granted with TTL({lease['TTL']}s)"
    run.show({"header": header, **lease}, [line], {**header, **lease, "Error": ""})


def revoke(run: Invocation) -> None:
    lease = _parse_id(run, "lease revoke command needs 1 argument")
    run.show(_call(run, "revoke", ID=lease), [f"lease {lease:016x} revoked"])


def show_time_to_live(run: Invocation) -> None:
    lease = _parse_id(run, "lease timetolive command needs lease ID as argument")
    response = _call(run, "time_to_live", ID=lease, keys="keys" in run.options)
    ttl, granted, keys = response["TTL"], response["grantedTTL"], response["keys"]
    state = f"granted with TTL({granted}s), remaining({ttl}s)" if granted else "already expired"
    if granted and "keys" in run.options:
        state += f", attached keys([{' '.join(map(printers.decode, keys))}])"
    json = {"id": lease, "ttl": ttl, "granted-ttl": granted, "keys": printers.to_json(keys) or None}
    run.show(response, [f"lease {lease:016x} {state}"], {**response["header"], **json})


def list_leases(run: Invocation) -> None:
    response = _call(run, "leases")
    ids = [lease["ID"] for lease in response["leases"]]
    lines = [f"found {len(ids)} leases", *(f"{lease:016x}" for lease in ids)]
    run.show(response, lines, {**response["header"], "leases": [{"id": lease} for lease in ids]})


def keep_alive(run: Invocation) -> None:
    lease = _parse_id(run, "lease keep-alive command needs lease ID as argument")

    def renew() -> int:
        response = _call(run, "keep_alive", ID=lease)
        if ttl := int(response["TTL"]):
            json = {**response["header"], "ID": lease, "TTL": ttl}
            run.show(response, [f"lease {lease:016x} keepalived with TTL({ttl})"], json)
        return ttl

    def renew_and_wait() -> bool:
        if ttl := renew():
            run.host.sleep(ttl / 3, is_periodic=True)
        return bool(ttl)

    if "once" not in run.options:
        run.host.repeat(renew_and_wait)
        if run.format == "simple":
            run.print(f"lease {lease:016x} expired or revoked.")
    elif not renew():
        raise CommandFailed("etcdserver: requested lease not found", BAD_CONNECTION)
