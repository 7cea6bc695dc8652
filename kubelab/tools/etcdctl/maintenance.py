"""The subcommands that check and maintain members: endpoint, alarm, defrag and snapshot."""

from __future__ import annotations

from collections.abc import Callable

from kubelab.tools.etcdctl import printers
from kubelab.tools.etcdctl.connection import CallFailed, WorkloadEndpoint
from kubelab.tools.etcdctl.host import ERROR, INTERRUPTED, CommandFailed, Message
from kubelab.tools.etcdctl.invocation import Invocation


def _list_endpoints(run: Invocation) -> tuple[str, ...]:
    if "cluster" not in run.options:
        return run.etcd.endpoints
    try:
        members = run.etcd.call("member_list")["members"]
    except CallFailed as error:
        problem = "failed to fetch endpoints from etcd cluster member list"
        raise CommandFailed(f"{problem}: {error}", ERROR) from None
    return tuple(url for member in members for url in member["clientURLs"])


def _probe(run: Invocation, endpoint: str) -> Message:
    """Check that a member can serve a linearizable read, and that there is no alarm."""
    member, start_ns, problem = run.etcd.narrow(endpoint), run.host.get_time_ns(), ""
    try:
        member.call("range", key=b"health")
        if alarms := member.call("alarm")["alarms"]:
            problem = "Active Alarm(s): " + "".join(f"{one['alarm']} " for one in alarms)
    except WorkloadEndpoint:
        pass  # It has accepted the connection, and nothing else about it is simulated.
    except CallFailed as error:
        problem = str(error)
    took = printers.format_elapsed(run.host.get_time_ns() - start_ns)
    return {"endpoint": endpoint, "health": not problem, "took": took, "error": problem}


def check_health(run: Invocation) -> None:
    results = [_probe(run, endpoint) for endpoint in _list_endpoints(run)]
    results.sort(key=lambda result: not result["health"])
    rows = [tuple(result.values()) for result in results]
    if run.format == "simple":
        for endpoint, is_healthy, took, error in rows:
            state = f"unhealthy: failed to commit proposal: {error}"
            if is_healthy:
                state = f"healthy: successfully committed proposal: took = {took}"
            run.print(f"{endpoint} is {state}", is_error=not is_healthy)
    else:
        json = [{name: value for name, value in one.items() if value != ""} for one in results]
        run.show_rows(results, "ENDPOINT|HEALTH|TOOK|ERROR", rows, json)
    if not results or not results[-1]["health"]:
        raise CommandFailed("unhealthy cluster", ERROR)


def _show_each(
    run: Invocation,
    method: str,
    columns: str,
    build_row: Callable[[str, Message], printers.Row],
    **fields: object,
) -> int:
    """Call every endpoint, and print the responses of those that answer."""
    noun, label = ("status", "Status") if method == "status" else ("hash", "HashKV")
    responses, rows, status = [], [], 0
    for endpoint in _list_endpoints(run):
        try:
            response = run.etcd.narrow(endpoint).call(method, **fields)
            responses.append({"Endpoint": endpoint, label: response})
            rows.append(build_row(endpoint, response))
        except CallFailed as error:
            run.print(f"Failed to get the {noun} of endpoint {endpoint} ({error})", is_error=True)
            status = ERROR
    run.show_rows(tuple(responses), columns, rows)
    return status


def show_status(run: Invocation) -> int:
    return _show_each(run, "status", printers.STATUS_COLUMNS, printers.build_status_row)


def show_hash(run: Invocation) -> int:
    return _show_each(
        run,
        "hash_kv",
        "ENDPOINT|HASH|HASH REVISION",
        lambda endpoint, response: (endpoint, response["hash"], response["hash_revision"]),
        revision=run.options.get_number("rev", 0),
    )


def defragment(run: Invocation) -> int:
    status = 0
    for endpoint in _list_endpoints(run):
        start_ns, outcome, problem = run.host.get_time_ns(), "Finished defragmenting", ""
        try:
            run.etcd.narrow(endpoint).call("defragment")
        except CallFailed as error:
            status, outcome, problem = ERROR, "Failed to defragment", f". ({error})"
        took = printers.format_elapsed(run.host.get_time_ns() - start_ns)
        line = f"{outcome} etcd member[{endpoint}]. took {took}{problem}"
        run.print(line, is_error=bool(problem))
    return status


def show_alarms(run: Invocation, *, disarms: bool = False) -> None:
    if run.words:
        raise CommandFailed(f"alarm {'disarm' if disarms else 'list'} command accepts no arguments")
    response = run.etcd.call("alarm")
    for alarm in response["alarms"] if disarms else ():
        run.etcd.call("alarm", action="DEACTIVATE", **alarm)
    lines = [f"memberID:{one['memberID']} alarm:{one['alarm']} " for one in response["alarms"]]
    run.show(response, lines)


def save_snapshot(run: Invocation) -> None:
    path = run.require_word("snapshot save expects one argument <filename>")
    if run.options.get_list("endpoints")[1:]:
        problem = "snapshot must be requested to one selected node, not multiple"
        raise CommandFailed(f"{problem} [{' '.join(run.etcd.endpoints)}]", INTERRUPTED)
    try:
        blob = run.etcd.call("snapshot")["blob"]
    except CallFailed as error:
        raise CommandFailed(str(error), INTERRUPTED) from None
    if not run.host.write_file(path, blob.decode()):
        problem = f"could not open {path}.part (open {path}.part: no such file or directory)"
        raise CommandFailed(problem, INTERRUPTED)
    run.print(f"Snapshot saved at {path}", "Server version 3.6.0")
