"""The command lines of `kubelab start`, `status`, `stop`, `delete`, `service` and `dashboard`.

The commands themselves run in the background process; see `background/commands.py`.
"""

from __future__ import annotations

import argparse
from typing import Any

FLAGS = ("nodes", "kubeadm", "addons", "all", "namespace", "cluster", "url", "https", "port")
NAME_HELP = "a cluster as `kubelab status` lists it"


def add_commands(commands: Any) -> None:
    """Register the subcommands."""
    start = commands.add_parser("start")
    start.add_argument("name", nargs="?", metavar="NAME", help=f"{NAME_HELP} (default: kubelab)")
    start.add_argument("--nodes", help="number of nodes of a new cluster (default: 3)")
    start.add_argument(
        "--kubeadm", action="store_true", help="run the control plane as static pods, like kubeadm"
    )
    start.add_argument("--addons", metavar="LIST", help="add-ons to enable, such as ingress")
    start.add_argument(
        "--kubeconfig",
        help="the file to add the context to (default: $KUBECONFIG or ~/.kube/config)",
    )
    status = commands.add_parser("status")
    stop = commands.add_parser("stop")
    stop.add_argument("name", nargs="?", metavar="NAME", help=f"{NAME_HELP} (default: all)")
    delete = commands.add_parser("delete")
    which = delete.add_mutually_exclusive_group()
    which.add_argument("name", nargs="?", metavar="NAME", help=f"{NAME_HELP} (default: kubelab)")
    which.add_argument(
        "--all", action="store_true", help="delete all clusters and all images of `kubelab shell`"
    )
    service = commands.add_parser("service")
    service.add_argument("name", metavar="NAME", help="the name of the Service")
    service.add_argument("--url", action="store_true", help="only print the URL")
    service.add_argument("--https", action="store_true", help="use HTTPS instead of HTTP")
    service.add_argument(
        "-n", "--namespace", help="the namespace (default: that of the current context)"
    )
    dashboard = commands.add_parser("dashboard")
    dashboard.add_argument("--url", action="store_true", help="only print the URL")
    dashboard.add_argument("--port", help="the port on 127.0.0.1 (default: a free port)")
    for parser in (service, dashboard):
        parser.add_argument("--cluster", help=f"{NAME_HELP} (default: the current context)")
    for parser in (start, status, stop, delete, service, dashboard):
        parser.set_defaults(run=_run)


def _run(arguments: argparse.Namespace) -> int:
    from kubelab.cli import standin

    values = vars(arguments)
    flags = [f"--{flag}={values[flag]}" for flag in FLAGS if values.get(flag) not in (None, False)]
    names = [] if values.get("name") is None else [values["name"]]
    argv = ["kubelab", arguments.command, *flags, "--", *names]
    return standin.run_command(argv, values.get("kubeconfig") or "")
