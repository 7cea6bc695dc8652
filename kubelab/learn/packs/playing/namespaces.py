"""Keep a task's commands in its own namespace, after the learner has switched to another one."""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, thaw
from kubelab.learn.packs.playing import changes, neighbors
from kubelab.tools.kubeconfig.loader import LIST_FIELDS, find_entry
from kubelab.tools.kubectl.identity import build_default_config

_CONTEXT_FLAG = re.compile(r"""(?:^| )--context[ =]['"]?([^\s'"]+)""")
# A manifest may name its own namespace, which `-n` must not contradict.
_CHOOSES_NAMESPACE = re.compile(r" (?:-n|--namespace[ =]|-A\b|--all-namespaces|-f |--filename|-k )")


def get_default_namespace(cluster: ClusterLike, name: str = "") -> str:
    """Return the namespace of a context, by default the current one."""
    config = cluster.kubeconfig or {}
    context = find_entry(config, "contexts", name or config.get("current-context", ""))
    return get(context, "context", "namespace") or "default"


def find_overrides(cluster: ClusterLike, start: ClusterLike) -> dict[str, str]:
    """Return the initial namespace of each of a task's contexts that now has another one.

    The empty name stands for the current context. The learner's own contexts are left out.
    """
    contexts = (start.kubeconfig or build_default_config()).get("contexts") or ()
    names = "", *(entry["name"] for entry in contexts)
    initial = {name: get_default_namespace(start, name) for name in names}
    return {
        name: namespace
        for name, namespace in initial.items()
        if namespace != get_default_namespace(cluster, name)
    }


def find_context(arguments: str) -> str:
    """Return the context that kubectl's arguments name, or an empty string."""
    flag = _CONTEXT_FLAG.search(arguments.partition(" -- ")[0])
    return flag[1] if flag else ""


def build_admin_config(cluster: ClusterLike, namespace: str) -> dict[str, Any]:
    """Return the learner's kubeconfig with a new current context, which is the administrator's."""
    config, admin = thaw(cluster.kubeconfig or {}), build_default_config("kubelab-check")
    admin["contexts"][0]["context"]["namespace"] = namespace
    return {
        **config,
        **admin,
        **{key: [*admin[key], *(config.get(key) or ())] for key in LIST_FIELDS},
    }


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
