"""The `kubelab why` and `kubelab what-if` commands.

Both read the cluster in the kubeconfig, or a dump (`--from FILE`), and work on a local copy. An
unknown name produces the same error as in kubectl.
"""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from kubelab.cli.snapshot import report_error, warn_about_refusals
from kubelab.sim.interface.escaping import escape_line

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster

# The help text, metavar and nargs of each what-if subcommand.
CHANGES = {
    "drain": ("cordon nodes and evict their pods", "NODE|LABEL=VALUE", "+"),
    "lose": ("power off nodes without warning", "NODE|LABEL=VALUE", "+"),
    "add": ("add nodes", "COUNT", 1),
    "scale": ("change the replica count of workloads", "KIND/NAME=COUNT", "+"),
    "requests": ("scale the resource requests of all pods", "RESOURCE=PERCENT", "+"),
    "weights": ("change the weights of the scheduler's score plugins", "PLUGIN=WEIGHT", "+"),
    "apply": ("apply manifests", "FILE", "+"),
    "fit": ("count how many more copies of a pod would fit", "[NAMESPACE/]POD|KIND/NAME", 1),
}
EXAMPLES = """examples:
  kubelab what-if drain n1 n2
  kubelab what-if lose zone=eu-1a
  kubelab what-if add 2 --like n1
  kubelab what-if scale deploy/web=40
  kubelab what-if requests cpu=50%
  kubelab what-if weights NodeResourcesFit=5
  kubelab what-if apply web.yaml
  kubelab what-if fit deploy/web"""


def add_commands(commands: Any) -> None:
    """Register the subcommands. Each one sets `run` to its handler."""
    why = commands.add_parser(
        "why",
        epilog="Examples of names: deploy/web, node/n1, and for pods web-0 or shop/web-0.",
    )
    why.add_argument(
        "what",
        nargs="?",
        metavar="[NAMESPACE/]POD | KIND/NAME",
        help="the object to explain (default: list everything that is wrong)",
    )
    other = why.add_mutually_exclusive_group()
    other.add_argument(
        "--node", action="store_true", help="show the scheduler's scores for the pod's node"
    )
    other.add_argument(
        "--changes", action="store_true", help="list recent related changes, newest first"
    )
    _add_common_options(why, _run_why)
    what_if = commands.add_parser(
        "what-if",
        epilog=EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    changes = what_if.add_subparsers(dest="change", required=True, metavar="CHANGE")
    for name, (text, metavar, count) in CHANGES.items():
        subparser = changes.add_parser(name, help=text)
        subparser.add_argument("given", metavar=metavar, nargs=count)
        if name == "add":
            subparser.add_argument(
                "--like",
                default="",
                metavar="NODE",
                help="the node to copy (default: the first node)",
            )
        _add_common_options(subparser, _run_what_if)


def _add_common_options(parser: Any, run: Callable[[argparse.Namespace], int]) -> None:
    """Add the options that select the cluster and the output format."""
    parser.add_argument(
        "-n", "--namespace", default="", help="the namespace (default: from the kubeconfig context)"
    )
    parser.add_argument(
        "--from", dest="file", metavar="FILE", help="read a saved dump instead of a live cluster"
    )
    parser.add_argument("--context", default="", help="the kubeconfig context to use")
    parser.add_argument(
        "--kubeconfig",
        default="",
        help="path to the kubeconfig (default: $KUBECONFIG or ~/.kube/config)",
    )
    parser.add_argument("-o", "--output", choices=["json"], help="print the answer as JSON")
    parser.set_defaults(run=run)


def _load_cluster(arguments: argparse.Namespace) -> tuple[Any, str]:
    """Return a copy of the cluster, exactly as it was read, and the namespace to use."""
    from kubelab.cluster.cluster import Cluster
    from kubelab.tools.imported import reader, server

    if arguments.file:
        cluster, namespace = Cluster.from_dump(arguments.file), arguments.namespace
    else:
        source = server.create_client(arguments.context, arguments.kubeconfig)
        named = _get_namespace_in(getattr(arguments, "what", None) or "")
        dump = reader.read_cluster(source, namespace=named or arguments.namespace).dump
        # The default is left empty, so that NAMESPACE/POD can name another namespace.
        cluster = Cluster.from_dump(dump)
        namespace = arguments.namespace or ("" if named else source.namespace)
    if (report := cluster.imported) is not None:
        warn_about_refusals(report.facts.refused, report.facts.scoped)
    return cluster, namespace


def _get_namespace_in(name: str) -> str:
    """Return the namespace in NAMESPACE/POD or KIND/NAMESPACE/NAME, if there is one."""
    from kubelab.api import kinds

    parts = name.split("/")
    if len(parts) == 2 and kinds.resolve(parts[0]) is None:
        return parts[0]
    return parts[1] if len(parts) == 3 else ""


def _run_why(arguments: argparse.Namespace) -> int:
    from kubelab.api.errors import ApiError
    from kubelab.tools.kubectl.errors import KubectlError, format_server_error
    from kubelab.tools.oncall import case, coverage, diagnosis, dry_run, recent_changes

    if arguments.what is None:
        if arguments.node or arguments.changes:
            return report_error(ValueError("--node and --changes need the name of an object"))
        # Without -n, the list covers every namespace, and not only that of the context.
        return _run_query(arguments, lambda cluster, _: cluster.diagnose(None, arguments.namespace))

    def answer_or_advise(cluster: Cluster, namespace: str) -> object:
        try:
            return answer_question(cluster, namespace)
        except ApiError as error:
            # A name without a kind is a pod's, but newcomers pass the name of their Deployment.
            if namesake := diagnosis.find_namesake(cluster, arguments.what, namespace):
                text = f"{format_server_error(error)}\nDid you mean `kubelab why {namesake}`?"
                raise KubectlError(text) from None
            raise

    def answer_question(cluster: Cluster, namespace: str) -> Any:
        if not arguments.node and not arguments.changes:
            return cluster.diagnose(arguments.what, namespace)
        if reason := diagnosis.explain_why_not_read(cluster, arguments.what, namespace):
            return coverage.build_no_answer(arguments.what, reason)
        kind, obj = diagnosis.find_object(cluster, arguments.what, namespace)
        if arguments.changes:
            return recent_changes.find_recent_changes(cluster, obj)
        if kind.kind != "Pod":
            raise ValueError(f"--node applies only to pods, got a {kind.singular}")
        if reason := coverage.explain_why_unschedulable_is_unknown(
            coverage.get_import_facts(cluster), obj
        ):
            return coverage.build_no_answer(arguments.what, reason)
        return dry_run.explain_placement(case.with_scheduler_running(cluster), obj)

    return _run_query(arguments, answer_or_advise)


def _run_query(arguments: argparse.Namespace, ask: Callable[[Any, str], Any]) -> int:
    """Run a query and print its result or a one-line error. Return the exit status."""
    from kubelab.api.errors import ApiError
    from kubelab.tools.kubectl.errors import KubectlError, format_server_error
    from kubelab.tools.oncall.answer import NO_ANSWER

    try:
        answer = ask(*_load_cluster(arguments))
    except ApiError as error:
        text = format_server_error(error)
        if "the server doesn't have a resource type" in text:
            text = f"error: {error.status.get('message')}"
        sys.stderr.write(f"{escape_line(text)}\n")
        return 1
    except KubectlError as error:
        sys.stderr.write(f"{error}\n".replace("\n\n", "\n"))
        return 1
    except (OSError, ValueError) as error:
        return report_error(error)
    if arguments.output:
        sys.stdout.write(f"{json.dumps(answer.to_dict(), indent=2)}\n")
    else:
        sys.stdout.write(f"{answer.text()}\n")
    return 1 if getattr(answer, "state", "") == NO_ANSWER else 0


def _run_what_if(arguments: argparse.Namespace) -> int:
    from kubelab.tools.oncall import changes

    def answer_question(cluster: Cluster, namespace: str) -> Any:
        cluster.settle()
        options = {"like": arguments.like} if arguments.change == "add" else {}
        return changes.simulate_change(
            cluster, arguments.change, arguments.given, namespace, **options
        )

    return _run_query(arguments, answer_question)
