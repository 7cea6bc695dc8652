"""Keep a task's commands in its own namespace, after the learner has switched to another one."""

from __future__ import annotations

import re

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.learn.packs.playing import changes, neighbors
from kubelab.tools.kubeconfig.loader import find_entry

_CONTEXT_FLAG = re.compile(r"(?:^| )--context[ =]")
# A manifest may name its own namespace, which `-n` must not contradict.
_CHOOSES_NAMESPACE = re.compile(
    r" (?:-n|--namespace[ =]|-A\b|--all-namespaces|--context[ =]|-f |--filename|-k )"
)


def get_default_namespace(cluster: ClusterLike) -> str:
    """Return the namespace of the current context."""
    config = cluster.kubeconfig or {}
    context = find_entry(config, "contexts", config.get("current-context", ""))
    return get(context, "context", "namespace") or "default"


def find_override(cluster: ClusterLike, start: ClusterLike) -> str:
    """Return the namespace with which a task started, if the learner has left it."""
    namespace = get_default_namespace(start)
    return "" if namespace == get_default_namespace(cluster) else namespace


def names_context(arguments: str) -> bool:
    """Check whether kubectl's arguments select a context, which has its own namespace."""
    return bool(_CONTEXT_FLAG.search(arguments.partition(" -- ")[0]))


def add_namespace(command: str, namespace: str) -> str:
    """Add `-n` to a kubectl command that depends on the default namespace."""
    own, dashes, rest = command.partition(" -- ")
    is_kubectl = own.startswith("kubectl ") and not own.startswith("kubectl config ")
    if not namespace or not is_kubectl or _CHOOSES_NAMESPACE.search(own):
        return command
    return f"{own} -n {namespace}{dashes}{rest}"


def explain_misplacement(cluster: ClusterLike, start: ClusterLike, subject: str) -> str:
    """Name an object that the learner has created in their namespace instead of the task's.

    `subject` has the arguments with which a check has looked for it, by name or by label.
    """
    own, expected = get_default_namespace(cluster), get_default_namespace(start)
    words = set(re.findall(r"[\w.-]+", subject))
    if own in words:
        # The check itself asks for that namespace.
        return ""
    now, then = cluster.moment(), start.moment()
    # Objects of several kinds often share a name, so the check's own kind comes first.
    for kind in sorted(changes.KINDS, key=lambda kind: kind.lower() not in words):
        for obj in neighbors.list_new(now, then, kind):
            name = get(obj, "metadata", "name")
            is_stray = get(obj, "metadata", "namespace") == own and name in words
            if is_stray and now.find(now.row_of(kind), name, expected) is None:
                command = f"kubectl config set-context --current --namespace={expected}"
                return (
                    f"{kind} {name} is in your current namespace, {own}, instead of {expected}. "
                    f"To switch back, type `{command}`."
                )
    return ""
