"""Advice for a kubectl command whose flags or arguments are wrong.

Each function recognizes one error, and returns an empty string for any other.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from kubelab.api import kinds
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.tools.kubectl import options
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.flags import GLOBAL, Flags, parse_flag_definitions
from kubelab.tools.terminal.advice import patches
from kubelab.tools.terminal.advice.fields import find_similar, join_words

UNKNOWN_FLAG = re.compile(r"unknown flag: --(\S+)|unknown shorthand flag: '(.)'")
WRONG_ARGUMENTS = re.compile(
    r"exactly one NAME is required|at least one image update is required|required flag\(s\)"
)
ADD_VARIABLES = "This command cannot set variables. Leave the flag out, and add `env` afterward"
# The flags of `docker run` and of related commands, by the command that lacks them.
FOREIGN_FLAGS = {
    "create deployment": {
        **dict.fromkeys(("e", "env"), f"{ADD_VARIABLES}, beside `image` in the manifest."),
        **dict.fromkeys(
            ("p", "publish", "target-port"),
            "Leave the flag out. A Service publishes a port, with `port` and `targetPort`.",
        ),
        "name": "Write the name without a flag, directly after `deployment`.",
    },
    "create service": dict.fromkeys(
        ("p", "port", "target-port"), "Write both ports in one flag: --tcp=PORT:TARGET_PORT."
    ),
    "expose": dict.fromkeys(("p", "tcp"), "Write --port=PORT --target-port=TARGET_PORT."),
    "run": {
        "e": "Write --env=NAME=VALUE.",
        "replicas": "This command makes one pod. For several, use `kubectl create deployment`.",
    },
}
WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob")
# The kinds whose objects a beginner names without their kind.
NAMED_KINDS = (*WORKLOADS, "Pod", "Service", "Node")


def advise(words: Sequence[str], error: str, cluster: ClusterLike) -> str:
    """Return the advice for the error that the words after `kubectl` have caused, if any."""
    command, rest = options.find_command(words)
    if not command:
        return ""
    if match := UNKNOWN_FLAG.search(error):
        return _advise_on_flag(command, rest, match[1] or match[2])
    if re.search(r'invalid argument "\d+:\d+" for "--port"', error) and command != "expose":
        return "--port takes only the container's port. A Service maps another port to it."
    try:
        flags = Flags(command, rest, options.load_commands()[command].flags)
    except CommandError:
        return ""
    if command == "patch" and (patch := flags.get_string("patch")):
        kind = kinds.resolve(flags.args[0].partition("/")[0]) if flags.args else None
        if advice := patches.advise(patch, kind, error):
            return advice
    return (
        _advise_on_usage(flags, error)
        or _advise_on_name(flags, error, cluster)
        or _advise_on_container(flags, error, cluster)
    )


def _advise_on_flag(command: str, rest: Sequence[str], flag: str) -> str:
    # A line can have several commands, of which only one has this flag.
    if not any(word.startswith((f"--{flag}", f"-{flag}")) for word in rest):
        return ""
    if command in ("create service", "create secret"):
        subcommands = options.get_subcommands(command)
        fitting = [one for one in subcommands if flag in _list_flags(one)] or subcommands
        types = join_words([one.split()[-1] for one in fitting], "or")
        return f"After `{command}`, write its type before its name: {types}."
    for known, remedies in FOREIGN_FLAGS.items():
        if command.startswith(known) and flag in remedies:
            return remedies[flag]
    names = {name.replace("-", ""): name for name in _list_flags(command) if len(name) > 1}
    similar = find_similar(flag, names, 0.85) if len(flag) > 1 else ""
    return f"Write --{names[similar]} instead of --{flag}." if similar else ""


def _list_flags(command: str) -> list[str]:
    return list(parse_flag_definitions(f"{GLOBAL} {options.load_commands()[command].flags}"))


def _advise_on_usage(flags: Flags, error: str) -> str:
    if "Unexpected args" in error and flags.command == "apply" and flags.args:
        return f"A file or a folder needs -f before it: `kubectl apply -f {flags.args[0]}`."
    if "--dry-run is deprecated" in error and "client" in flags.args:
        return "Write --dry-run=client, with an equals sign."
    if "already exists" in error and flags.command.startswith(("create", "expose")):
        return _advise_on_existing(flags, error)
    if WRONG_ARGUMENTS.search(error) and flags.command.startswith(("create ", "set ", "scale")):
        usage = options.load_commands()[flags.command].arguments
        return f"The form of this command is `kubectl {flags.command} {usage}`."
    return ""


def _advise_on_existing(flags: Flags, error: str) -> str:
    problem = "This command only creates, and has not changed the existing object."
    if flags.command == "create":
        return f"{problem} `kubectl apply` does both."
    match = re.search(r'(\w+)\S* "([^"]+)" already exists', error)
    kind = kinds.resolve(match[1]) if match else None
    # Deleting a namespace would delete all the work in it.
    if match is None or kind is None or kind.kind == "Namespace":
        return ""
    namespace = flags.get_string("namespace")
    target = f"{kind.kind.lower()} {match[2]}" + (f" -n {namespace}" if namespace else "")
    return f"{problem} Use `kubectl edit {target}`, or delete it first."


def _advise_on_name(flags: Flags, error: str, cluster: ClusterLike) -> str:
    """Recognize the name of an object that stands for a kind, or for one of its own pods."""
    match = re.search(r'''doesn't have a resource type "([^"]+)"''', error)
    if match and match[1] in flags.args:
        objects = _find_objects(cluster, NAMED_KINDS, match[1], flags)
        targets = join_words([f"`{_format_target(obj)}`" for obj in objects[:3]], "or")
        return targets and f"Write the kind before the name: {targets}."
    match = re.search(r'pods "([^"]+)" not found', error)
    if match and any(word.rpartition("/")[2] == match[1] for word in flags.args):
        for obj in _find_objects(cluster, WORKLOADS, match[1], flags):
            problem = f"{match[1]} is a {obj['kind']}, whose pods have longer names."
            if flags.command in ("logs", "exec", "port-forward") and obj["kind"] != "CronJob":
                return f"{problem} To use one of them, write `{_format_target(obj)}`."
            return f"{problem} `kubectl get pods{_format_namespace(obj)}` lists them."
    return ""


def _advise_on_container(flags: Flags, error: str, cluster: ClusterLike) -> str:
    if "unable to find container named" not in error:
        return ""
    word, _, name = "/".join(flags.args[:2]).partition("/")
    kind = kinds.resolve(word)
    for obj in _find_objects(cluster, [kind.kind], name.partition("/")[0], flags) if kind else ():
        spec = get(obj, "spec", "template", "spec") or obj.get("spec")
        if names := [container["name"] for container in get(spec, "containers") or ()]:
            return f"Before the =, write the name of a container: {join_words(names, 'or')}."
    return ""


def _find_objects(
    cluster: ClusterLike, kind_names: Sequence[str], name: str, flags: Flags
) -> list[Obj]:
    """Without -n, search everywhere, because the command may have missed the namespace too."""
    moment, namespace = cluster.moment(), flags.get_string("namespace") or None
    objects = [obj for kind in kind_names for obj in moment.list(kind, namespace)]
    matches = [obj for obj in objects if name_of(obj) == name]
    return sorted(matches, key=lambda obj: bool(_format_namespace(obj)))


def _format_target(obj: Obj) -> str:
    return f"{obj['kind'].lower()}/{name_of(obj)}{_format_namespace(obj)}"


def _format_namespace(obj: Obj) -> str:
    return "" if namespace_of(obj) in (None, "", "default") else f" -n {namespace_of(obj)}"
