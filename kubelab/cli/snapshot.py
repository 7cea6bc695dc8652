"""The `kubelab save`, `watch` and `role` commands, for reading a real cluster.

`--context` and `--kubeconfig` work as they do in kubectl. The commands never modify the cluster. On
failure, they print a one-line error and exit with status 1.
"""

from __future__ import annotations

import argparse
import json
import signal
import sys
from collections.abc import Callable, Iterable
from datetime import datetime
from pathlib import Path
from typing import Any

from kubelab.sim.interface.escaping import escape_line


def add_commands(commands: Any) -> None:
    """Register the subcommands. Each one sets `run` to its handler."""
    save = commands.add_parser("save")
    save.add_argument(
        "file",
        metavar="FILE",
        help="the file to write, such as prod.json.gz; compressed unless it ends in .json",
    )
    _add_cluster_options(save, _save_snapshot)
    watch = commands.add_parser("watch")
    watch.add_argument(
        "-n",
        "--namespace",
        default="",
        help="watch only this namespace; needs no cluster-wide permissions",
    )
    watch.add_argument("-o", "--output", choices=["json"], help="print one JSON object per line")
    _add_cluster_options(watch, _watch_cluster)
    role = commands.add_parser("role")
    who = role.add_mutually_exclusive_group()
    who.add_argument(
        "--user",
        help="bind the roles to this user (default: a new ServiceAccount, kube-system/kubelab)",
    )
    who.add_argument("--group", help="bind the roles to this group")
    who.add_argument(
        "--serviceaccount", metavar="NAMESPACE:NAME", help="bind the roles to this ServiceAccount"
    )
    role.add_argument("--configmaps", action="store_true", help="also allow reading ConfigMaps")
    role.set_defaults(run=_print_role)


def _add_cluster_options(parser: Any, run: Callable[[argparse.Namespace], int]) -> None:
    """Add the options that select the cluster."""
    parser.add_argument("--context", default="", help="the kubeconfig context to use")
    parser.add_argument(
        "--kubeconfig",
        default="",
        help="path to the kubeconfig (default: $KUBECONFIG or ~/.kube/config)",
    )
    parser.add_argument("--configmaps", action="store_true", help="also read ConfigMaps")
    parser.set_defaults(run=lambda arguments: _run_until_interrupted(run, arguments))


def _run_until_interrupted(
    run: Callable[[argparse.Namespace], int], arguments: argparse.Namespace
) -> int:
    """Run a command until it finishes or is interrupted. For `watch`, that is a normal exit."""
    numbers = (signal.SIGINT, signal.SIGTERM)
    before = [signal.signal(number, _raise_keyboard_interrupt) for number in numbers]
    try:
        return run(arguments)
    except (OSError, ValueError) as error:
        if isinstance(error, BrokenPipeError):
            raise
        return report_error(error)
    except KeyboardInterrupt:
        return 0 if arguments.command == "watch" else 130
    finally:
        for number, handler in zip(numbers, before, strict=True):
            signal.signal(number, handler)


def _raise_keyboard_interrupt(*_: object) -> None:
    raise KeyboardInterrupt


def _save_snapshot(arguments: argparse.Namespace) -> int:
    from kubelab.tools.imported import reader as reading
    from kubelab.tools.imported import server, writer

    writer.check_writable(arguments.file)
    source = server.create_client(arguments.context, arguments.kubeconfig)
    dump = reading.read_cluster(source, configmaps=arguments.configmaps).dump
    size = writer.save(dump, arguments.file)
    warn_about_refusals(dump.refused, dump.scoped)
    version = f" (Kubernetes {escape_line(dump.version)})" if dump.version else ""
    # If the dump goes to a pipe, keep this message out of it.
    out = sys.stdout if Path(arguments.file).is_file() else sys.stderr
    out.write(
        f"Saved {len(dump.items):,} objects from {source.url}{version} to {arguments.file} "
        f"({size / 1000:,.0f} kB).\n"
    )
    return 0


def _watch_cluster(arguments: argparse.Namespace) -> int:
    from kubelab.tools.imported import reader as reading
    from kubelab.tools.imported import server
    from kubelab.tools.imported.changes import DumpObjects, convert_watch_event
    from kubelab.tools.imported.watcher import WatchRunner

    source = server.create_client(arguments.context, arguments.kubeconfig)
    result = reading.read_cluster(
        source,
        configmaps=arguments.configmaps,
        namespace=arguments.namespace,
        only_namespace=bool(arguments.namespace),
    )
    warn_about_refusals(result.dump.refused, result.dump.scoped)
    count = len(result.dump.items)
    sys.stderr.write(f"Watching {count:,} objects on {source.url}. Press Ctrl-C to stop.\n")
    objects, watches = DumpObjects(result.dump.items), WatchRunner(source, result)
    try:
        watches.start()
        while True:
            watches.await_news(1)
            while watches.inbox:
                for received in watches.take_batch():
                    change = convert_watch_event(received, objects)
                    if change is not None:
                        _print_change(arguments, source.now, change)
                        objects.apply_change(change)
            sys.stdout.flush()
    finally:
        watches.stop()


def _print_change(arguments: argparse.Namespace, now: datetime, change: Any) -> None:
    """Print a summary of a change, unless it is a routine status update."""
    summary, objects = change.told, change.objects
    if summary.get("report"):
        return
    lines = [summary["said"], *summary.get("more", ())]
    if arguments.output:
        row = {"time": now.isoformat(timespec="milliseconds"), "type": change.verb, "said": lines}
        row |= {field: summary[field] for field in ("version", "writer") if field in summary}
        sys.stdout.write(f"{json.dumps(row | {'keys': [key for key, _ in objects]})}\n")
        return
    clock = now.astimezone().strftime("%H:%M:%S")
    sys.stdout.writelines(f"{clock}  {escape_line(line)}\n" for line in lines)


def warn_about_refusals(refused: Iterable[Any], scoped: Iterable[Any] = ()) -> None:
    """Print a warning for each resource that could not be listed, with the consequence."""
    from kubelab.tools.imported import resource_list

    namespaces = dict(scoped)
    for resource, code, _ in refused:
        where = f" outside namespace {namespaces[resource]}" if resource in namespaces else ""
        text = (
            f"could not list {resource}{where} ({code}), so "
            f"{resource_list.get_consequence(resource)}"
        )
        sys.stderr.write(f"Warning: {escape_line(text)}\n")


def _print_role(arguments: argparse.Namespace) -> int:
    from kubelab.tools.imported import role

    subjects = {
        "User": arguments.user,
        "Group": arguments.group,
        "ServiceAccount": arguments.serviceaccount,
    }
    kind, name = next((row for row in subjects.items() if row[1]), ("ServiceAccount", role.ACCOUNT))
    sys.stdout.write(
        role.render_yaml(role.build_subject(kind, name), configmaps=arguments.configmaps)
    )
    return 0


def report_error(error: Exception) -> int:
    """Print an error and return exit status 1."""
    file, why = getattr(error, "filename", None), getattr(error, "strerror", None)
    text = f"{file}: {why}" if file and why else str(error)
    # Keep the line breaks in a credential plugin's hint.
    lines = [escape_line(line) for line in text.split("\n") if line.strip()]
    sys.stderr.write("\n".join(["error: " + "".join(lines[:1]), *lines[1:]]) + "\n")
    return 1
