"""The subcommands that read, write, watch and compact keys."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.tools.etcdctl import printers, requests
from kubelab.tools.etcdctl.connection import CallFailed
from kubelab.tools.etcdctl.host import ERROR, INTERRUPTED, INVALID_INPUT, CommandFailed, Message
from kubelab.tools.etcdctl.invocation import Invocation

COMPACTED = "etcdserver: mvcc: required revision has been compacted"
RANGE_WARNING_SECONDS = 2


def _show(run: Invocation, response: Message) -> None:
    is_hex, values_only = "hex" in run.options, "print-value-only" in run.options
    run.show(response, printers.format_simple(response, is_hex=is_hex, values_only=values_only))


def get(run: Invocation) -> None:
    response = run.etcd.call("range", **requests.build_get(run.options))
    if "count-only" in run.options and run.format != "fields":
        raise CommandFailed("--count-only is only for `--write-out=fields`")
    if "print-value-only" in run.options and run.format != "simple":
        raise CommandFailed("print-value-only is only for `--write-out=simple`")
    _show(run, response)


def put(run: Invocation) -> None:
    _show(run, run.etcd.call("put", **requests.build_put(run.options, run.host.read_input)))


def delete(run: Invocation) -> None:
    request = requests.build_delete(run.options)
    if len(run.words) > 1 and "range" not in run.options:
        run.print(
            f'Warning: Keys between "{run.words[0]}" and "{run.words[1]}" will be deleted. Please '
            "interrupt the command within next 2 seconds to cancel. You can provide `--range` flag "
            "to avoid the delay.",
            is_error=True,
        )
        run.host.sleep(RANGE_WARNING_SECONDS)
    _show(run, run.etcd.call("delete_range", **request))


def txn(run: Invocation) -> None:
    if run.words:
        raise CommandFailed("txn command does not accept argument")
    fields = {"compare": tuple(map(requests.parse_comparison, _read_section(run, "compares:")))}
    for branch in ("success", "failure"):
        lines = _read_section(run, f"{branch} requests (get, put, del):")
        fields[branch] = tuple(map(requests.parse_operation, lines))
    _show(run, run.etcd.call("txn", **fields))


def _read_section(run: Invocation, prompt: str) -> Iterator[str]:
    """Yield the lines of stdin up to an empty one."""
    if "interactive" in run.options:
        run.print(prompt)
    while (line := run.host.read_input(one_line=True)).endswith("\n"):
        if not line.strip():
            return
        yield line.strip()
    raise CommandFailed("EOF", INVALID_INPUT)


def compact(run: Invocation) -> None:
    word = run.require_word("compaction command needs 1 argument")
    try:
        revision = requests.parse_integer(word)
    except CommandFailed as error:
        raise CommandFailed(str(error), ERROR) from None
    run.etcd.call("compact", revision=revision, physical="physical" in run.options)
    run.print(f"compacted revision {revision}")


def watch(run: Invocation) -> None:
    options = run.options
    if not 1 <= len(run.words) <= 2:
        raise CommandFailed("bad number of arguments")
    if run.words[1:] and "prefix" in options:
        raise CommandFailed("`range_end` and `--prefix` are mutually exclusive")
    if run.format == "table":
        run.show({}, ())
    try:
        created = run.etcd.call(
            "watch",
            **requests.build_key_range("watch", options),
            start_revision=options.get_number("rev", 0),
            prev_kv="prev-kv" in options,
            progress_notify="progress-notify" in options,
        )
    except CallFailed as error:
        run.print(f"watch was canceled ({error})", is_error=True)
    else:
        if created["canceled"]:
            _show_watch_response(run, created)
        else:
            run.host.repeat(lambda: _show_watch_response(run, run.etcd.receive()))
    raise CommandFailed("watch is canceled by the server", INTERRUPTED)


def _show_watch_response(run: Invocation, response: Message) -> bool:
    """Print a response, and return whether more can follow."""
    header, events, is_hex = response["header"], response["events"], "hex" in run.options
    if response["canceled"]:
        reason = COMPACTED if response["compact_revision"] else response["cancel_reason"]
        run.print(f"watch was canceled ({reason})", is_error=True)
    elif not events:
        run.print(f"progress notify: {header['revision']}")
    json = {
        "Header": printers.to_json(header),
        "Events": printers.to_json(events),
        "CompactRevision": response["compact_revision"],
        "Canceled": response["canceled"],
        "Created": response["created"],
    }
    lines = (line for event in events for line in printers.format_simple(event, is_hex=is_hex))
    run.show({"header": header, "events": events}, lines, json)
    return not response["canceled"]
