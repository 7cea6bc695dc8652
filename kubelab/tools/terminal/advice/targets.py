"""Advice for a kubectl command that has not found its object, or the container in it.

Each function recognizes one error, and returns an empty string for any other.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from kubelab.api import kinds
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, controller_of, get, labels_of, name_of, namespace_of
from kubelab.tools.kubectl.flags import Flags
from kubelab.tools.terminal.advice.fields import find_similar, join_words

UNKNOWN_KIND = re.compile(r'''doesn't have a resource type "([^"]+)"''')
NOT_FOUND = re.compile(r'\(NotFound\): (\w+)\S* "([^"]+)" not found')
WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob")
# The kinds whose objects a beginner names without their kind.
NAMED_KINDS = (*WORKLOADS, "Pod", "Service", "Node", "Namespace")
NODE_COMMANDS = ("cordon", "uncordon", "drain")
# Kubernetes' random suffixes have no vowels, but those in older tutorials do, beside a digit.
_RANDOM = r"(?=[a-z]*\d|[^aeiou-]+(?:-|$))[a-z0-9]"
GENERATED_NAME = re.compile(rf"(.+?)(-{_RANDOM}{{6,10}})?-({_RANDOM}{{5}}|(?(2)[a-z]{{5}}|(?!)))")
POD_COMMANDS = ("logs", "exec", "port-forward")


def advise(flags: Flags, error: str, cluster: ClusterLike) -> str:
    """Return the advice for a missing kind, object or container, if there is any."""
    if (match := UNKNOWN_KIND.search(error)) and _is_named(match[1], flags):
        return _advise_on_kind(match[1], flags, cluster)
    if (match := NOT_FOUND.search(error)) and (kind := kinds.resolve(match[1])):
        name = match[2]
        if kind.kind == "Namespace" and name == flags.get_string("namespace"):
            return _advise_on_spelling(kind, name, flags, cluster)
        if _is_named(name, flags):
            return (
                _advise_on_separate_kind(name, flags)
                or _advise_on_namespace(kind, name, flags, cluster)
                or _advise_on_workload(kind, name, flags, cluster)
                or _advise_on_spelling(kind, name, flags, cluster)
                or _advise_on_generated_name(kind, name, flags, cluster)
            )
    if "unable to find container named" in error:
        return _advise_on_container(flags, cluster)
    return ""


def _is_named(word: str, flags: Flags) -> bool:
    """A line can have several commands, and a name can also come from a file."""
    return any(word in argument.split("/") for argument in flags.args)


def _advise_on_kind(word: str, flags: Flags, cluster: ClusterLike) -> str:
    """Recognize the name of an object in the place of its kind, or a misspelled kind."""
    objects = _find_objects(cluster, NAMED_KINDS, word, flags) if word in flags.args else []
    if targets := join_words([f"`{_format_target(obj)}`" for obj in objects[:3]], "or"):
        return f"Write the kind before the name: {targets}."
    spellings = [name for kind in kinds.ALL for name in (kind.plural, kind.singular) if name]
    similar = find_similar(word, spellings, 0.85)
    return f"Write {similar} instead of {word}." if similar not in ("", word) else ""


def _advise_on_separate_kind(word: str, flags: Flags) -> str:
    """Recognize `drain node node-1` and `logs pod web`, which take the kind for a name."""
    kind = kinds.resolve(word)
    if kind is None or len(flags.args) < 2 or flags.args[0] != word:
        return ""
    if flags.command in NODE_COMMANDS and kind.kind == "Node":
        return f"Leave out `{word}`, because this command takes only the names of nodes."
    if flags.command in POD_COMMANDS:
        return f"Join the kind and the name with a slash: `{word}/{flags.args[1]}`."
    return ""


def _advise_on_namespace(kind: kinds.Kind, name: str, flags: Flags, cluster: ClusterLike) -> str:
    objects = cluster.moment().list(kind.kind, None) if kind.namespaced else ()
    homes = [namespace_of(obj) for obj in objects if name_of(obj) == name]
    if not homes or flags.get_string("namespace") in homes:
        return ""
    choices = join_words([f"`-n {home}`" for home in homes[:3]], "or")
    return f"{kind.kind} {name} is in another namespace. Use {choices}."


def _advise_on_workload(kind: kinds.Kind, name: str, flags: Flags, cluster: ClusterLike) -> str:
    """Recognize the name of a workload that stands for one of its own pods."""
    for obj in _find_objects(cluster, WORKLOADS, name, flags) if kind.kind == "Pod" else ():
        problem = f"{name} is a {obj['kind']}, whose pods have longer names."
        if flags.command in POD_COMMANDS and obj["kind"] != "CronJob":
            return f"{problem} To use one of them, write `{_format_target(obj)}`."
        return f"{problem} `kubectl get pods{_format_namespace(obj)}` lists them."
    return ""


def _advise_on_spelling(kind: kinds.Kind, name: str, flags: Flags, cluster: ClusterLike) -> str:
    namespace = (flags.get_string("namespace") or None) if kind.namespaced else None
    objects = cluster.moment().list(kind.kind, namespace)
    names = {re.sub("[-_]", "", name_of(obj)): name_of(obj) for obj in objects}
    # Sibling pods and nodes differ in a character or two, so only their letters' order may differ.
    similar = find_similar(name, names, 0.8 if kind.kind == "Namespace" else 1)
    return f"Did you mean {names[similar]}?" if similar and names[similar] != name else ""


def _advise_on_generated_name(
    kind: kinds.Kind, name: str, flags: Flags, cluster: ClusterLike
) -> str:
    """Recognize the name of a pod from a tutorial, or of one that has been replaced."""
    match = GENERATED_NAME.fullmatch(name) if kind.kind == "Pod" else None
    if match is None:
        return ""
    problem = "Pods' names end in random characters."
    pods = [
        pod
        for pod in cluster.moment().list("Pod", flags.get_string("namespace") or None)
        if _get_stem(pod) in (match[1], match[1] + (match[2] or ""))
        and not get(pod, "metadata", "deletionTimestamp")
    ]
    if not pods:
        return f"{problem} `kubectl get pods` lists yours." if match[2] else ""
    pod = min(pods, key=lambda one: bool(_format_namespace(one)))
    subject = "One of your pods" if pods[1:] else "Your pod"
    return f"{problem} {subject} of {_get_stem(pod)} is `{name_of(pod)}{_format_namespace(pod)}`."


def _get_stem(pod: Obj) -> str:
    """Return the part of a pod's name that the user has chosen, if the rest is random."""
    if get(controller_of(pod), "kind") == "StatefulSet":
        return ""
    prefix = str(get(pod, "metadata", "generateName", default="")).removesuffix("-")
    return prefix.removesuffix(f"-{labels_of(pod).get('pod-template-hash')}")


def _advise_on_container(flags: Flags, cluster: ClusterLike) -> str:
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
