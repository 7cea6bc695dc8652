"""Advice for a kubectl command whose words or flags are wrong.

Each function recognizes one error, and returns an empty string for any other.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from kubelab.api import kinds
from kubelab.api.clusterlike import ClusterLike
from kubelab.tools.kubectl import options
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.flags import GLOBAL, Flags, parse_flag_definitions
from kubelab.tools.terminal.advice import patches, refusals, targets
from kubelab.tools.terminal.advice.fields import find_similar, join_words

UNKNOWN_FLAG = re.compile(r"unknown flag: --(\S+)|unknown shorthand flag: '(.)'")
MISSING_UNIT = re.compile(r'"(--[\w-]+)" flag: time: missing unit in duration "([\d.]+)"')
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
# What other tools, or everyday English, call a command.
SYNONYMS = {
    "rollback": "rollout undo",
    "rollout rollback": "rollout undo",
    "rollout revert": "rollout undo",
    "undo": "rollout undo",
    "restart": "rollout restart",
    "remove": "delete",
    "rm": "delete",
    "list": "get",
    "ls": "get",
    "show": "get",
    "inspect": "describe",
    "set replicas": "scale",
    "create service account": "create serviceaccount",
    "create pod": "run",
}


def advise(words: Sequence[str], error: str, cluster: ClusterLike) -> str:
    """Return the advice for the error that the words after `kubectl` have caused, if any."""
    command, rest = options.find_command(words)
    if advice := _advise_on_subcommand(command, rest, error):
        return advice
    if not command:
        return ""
    if match := MISSING_UNIT.search(error):
        return f"Give the time a unit, as in {match[1]}={match[2]}s for seconds, or m for minutes."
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
    return _advise_on_usage(flags, error) or targets.advise(flags, error, cluster)


def _advise_on_subcommand(command: str, rest: list[str], error: str) -> str:
    """Recognize a word that is no command. kubectl may refuse one of its flags first."""
    subcommands = options.get_subcommands(command)
    at = options.find_first_positional(rest, command) if subcommands else None
    # kubectl has suggestions of its own for some words.
    if at is None or "Did you mean" in error:
        return ""
    flag = UNKNOWN_FLAG.search(error)
    has_flag = flag is not None and _has_flag(rest, flag[1] or flag[2])
    if not has_flag and f'unknown command "{rest[at]}' not in error:
        return ""
    typed = f"{command} {rest[at]}".strip()
    names = {one.split()[-1]: one for one in subcommands}
    meant = SYNONYMS.get(typed) or names.get(find_similar(rest[at], names, 0.8))
    return f"Use `kubectl {meant}` instead of `kubectl {typed}`." if meant else ""


def _has_flag(words: Sequence[str], flag: str) -> bool:
    # A line can have several commands, of which only one has this flag.
    return any(word.startswith((f"--{flag}", f"-{flag}")) for word in words)


def _advise_on_flag(command: str, rest: Sequence[str], flag: str) -> str:
    if not _has_flag(rest, flag):
        return ""
    if command in ("create service", "create secret"):
        subcommands = options.get_subcommands(command)
        fitting = [one for one in subcommands if flag in _list_flags(one)] or subcommands
        types = join_words([one.split()[-1] for one in fitting], "or")
        return f"After `{command}`, write its type before its name: {types}."
    for known, remedies in FOREIGN_FLAGS.items():
        if f"{command} ".startswith(f"{known} ") and flag in remedies:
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
    if flags.command == "create quota" and (advice := refusals.apply_rules(error)):
        return advice
    is_role = flags.command in ("create role", "create clusterrole")
    if is_role and len(flags.args) > 1 and WRONG_ARGUMENTS.search(error):
        return (
            "Give one name, and join several values with commas and no spaces, as in "
            "--verb=get,list,watch --resource=pods,services."
        )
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
    if kind.kind in ("RoleBinding", "ClusterRoleBinding", "Job"):
        # An edit cannot change the role of a binding, or the pods of a Job.
        return f"{problem} Type `kubectl delete {target}` first."
    return f"{problem} Use `kubectl edit {target}`, or delete it first."
