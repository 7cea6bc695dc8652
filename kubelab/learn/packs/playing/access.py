"""The `access` check, which tests what RBAC allows a user, a group or a ServiceAccount to do.

`can` and `cannot` ask the API server about individual permissions. A task that says "and nothing
else" needs `limit`, which lists the subject's effective rules in every namespace and rejects any
permission that is neither named by the check nor held since the start of the task.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import product
from typing import NamedTuple

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import Obj, name_of, namespace_of
from kubelab.learn.packs.playing import neighbors
from kubelab.learn.packs.playing.runner import Runner
from kubelab.learn.packs.results.verdicts import Finding, build_failure, require

# A row of `kubectl auth can-i --list`: resource, non-resource URLs, resource names and verbs.
_RULE = re.compile(r"(\S*)\s+\[(.*?)\]\s+\[(.*?)\]\s+\[(.*?)\]\s*")
_USER = re.compile(r"--as[ =](\S+)")
MAX_TRIED_BINDINGS = 8


class Permission(NamedTuple):
    """A verb on a resource, such as `get` on `pods/log`, in one namespace."""

    verb: str
    resource: str
    namespace: str
    # The one object that it is limited to, if any.
    name: str = ""

    def __str__(self) -> str:
        named = f" named {self.name}" if self.name else ""
        return f"{self.verb} {self.resource}{named} in namespace {self.namespace}"


def expand_permissions(entries: Iterable[str]) -> Iterator[Permission]:
    """Expand entries such as `get,list pods,services shop` into individual permissions."""
    for entry in entries:
        verbs, resources, namespace = (*entry.split(), "default")[:3]
        for verb, resource in product(verbs.split(","), resources.split(",")):
            yield Permission(verb, resource, namespace)


def require_access(
    runner: Runner, start: SnapshotLike, subject: str, entries: Iterable[str], *, allowed: bool
) -> None:
    """Raise `CheckFailedError` unless the API server allows (or denies) every one of the
    permissions.
    """
    expected = "yes" if allowed else "no"
    permissions = list(expand_permissions(entries))
    if not allowed:
        permissions += _name_objects(runner, subject, permissions)
    for permission in permissions:
        resource, _, subresource = permission.resource.partition("/")
        flag = f" --subresource={subresource}" if subresource else ""
        target = shlex.quote(f"{resource}/{permission.name}") if permission.name else resource
        command = f"auth can-i {permission.verb} {target}{flag} -n {permission.namespace} {subject}"
        _, out, err = runner.kubectl(command)
        if out.split()[:1] != [expected]:
            saw, command = (out or err).strip(), f"kubectl {command}"
            finding = Finding(f"“{saw}” for the permission to {permission}", command)
            if out.startswith("no") and (user := _USER.search(subject)):
                now = runner.cluster.moment()
                cause = neighbors.explain_denial(now, user[1], permission.namespace, start)
                finding = finding._replace(cause=cause)
            elif not allowed:
                is_allowed = partial(_says_yes, command.removeprefix("kubectl "))
                if binding := _find_binding(runner, start, permission, is_allowed):
                    finding = finding._replace(cause=f"{_name_binding(binding)} gives it.")
            raise build_failure(command, saw, expected, finding)


def _says_yes(command: str, runner: Runner) -> bool:
    return runner.kubectl(command)[1].startswith("yes")


def _find_binding(
    runner: Runner, start: SnapshotLike, permission: Permission, is_held: Callable[[Runner], bool]
) -> Obj | None:
    """Delete the learner's own bindings on a fork, and return the one that takes a permission."""
    now, trial = runner.cluster.moment(), runner.fork()
    bindings = [
        binding
        for kind in ("RoleBinding", "ClusterRoleBinding")
        for binding in neighbors.list_new(now, start, kind)
        if namespace_of(binding) in (None, "", permission.namespace)
    ]
    for binding in bindings[:MAX_TRIED_BINDINGS] if is_held(trial) else ():
        name = shlex.quote(name_of(binding))
        trial.kubectl(f"delete {binding['kind'].lower()} {name} -n {permission.namespace}")
        if not is_held(trial):
            return binding
    return None


def _name_binding(binding: Obj) -> str:
    place = f" in the namespace {namespace_of(binding)}" if namespace_of(binding) else ""
    return f"Your {binding['kind']} {name_of(binding)}{place}"


def _name_objects(runner: Runner, subject: str, denied: list[Permission]) -> list[Permission]:
    """Repeat permissions for each name in the subject's rules, which `can-i` alone would miss.

    A task may ask for access to a single object. Another of its checks then tries that object as
    the same user, and decides about it.
    """
    user = _USER.search(subject)
    commands = (str(one.look.what) for one in runner.item.checks if one.look.kind == "kubectl")
    tried = {
        word
        for command in commands
        if user and user[1] in _USER.findall(command)
        for word in re.findall(r"[\w.:-]+", command)
    }
    named = []
    for namespace in dict.fromkeys(one.namespace for one in denied):
        rules = _list_rules(runner, subject, namespace)
        names = sorted({name for rule in rules for name in rule[3].split()} - tried)
        local = (one for one in denied if one.namespace == namespace)
        named += [one._replace(name=name) for one in local for name in names]
    return named


def require_limit(runner: Runner, start: Runner, subject: str, entries: Iterable[str]) -> None:
    """Raise `CheckFailedError` if the subject has gained a permission that is not listed."""
    limit = set(expand_permissions(entries))
    for namespace in map(name_of, runner.cluster.moment().list("Namespace")):
        original = set(_list_permissions(start, subject, namespace))
        for permission in _list_permissions(runner, subject, namespace):
            pairs = product((permission.verb, "*"), (permission.resource, "*"))
            patterns = (Permission(verb, resource, namespace) for verb, resource in pairs)
            if permission not in original and limit.isdisjoint(patterns):
                command = f"kubectl auth can-i --list -n {namespace} {subject}"
                saw = f"permission to {_describe_grant(runner, subject, permission)}"
                wanted = "only the permissions that the task asks for"
                cause = _explain_excess(runner, start, subject, permission, limit)
                raise build_failure(command, saw, wanted, Finding(saw, command, cause=cause))


def _explain_excess(
    runner: Runner, start: Runner, subject: str, permission: Permission, limit: set[Permission]
) -> str:
    """Name the learner's binding that gives a permission beyond the limit, if there is one."""

    def is_held(trial: Runner) -> bool:
        return permission in _list_permissions(trial, subject, permission.namespace)

    binding = _find_binding(runner, start.cluster.moment(), permission, is_held)
    if binding is None:
        return ""
    # Elsewhere, the binding may also give what the task asks for, and only its role is too wide.
    is_needless = namespace_of(binding) and permission.namespace not in {
        one.namespace for one in limit
    }
    is_own = len(binding["subjects"]) == 1 and binding["subjects"][0]["kind"] != "Group"
    return f"{_name_binding(binding)} gives it." + (
        " Delete that binding." if is_needless and is_own else ""
    )


def _describe_grant(runner: Runner, subject: str, permission: Permission) -> str:
    """Say what a permission allows, and whether the subject has it in every namespace."""
    verb, resource, namespace, _ = permission
    is_everywhere = all(
        permission._replace(namespace=other) in _list_permissions(runner, subject, other)
        for other in map(name_of, runner.cluster.moment().list("Namespace"))
    )
    action = "do anything" if (verb, resource) == ("*", "*.*") else f"{verb} {resource}"
    return f"{action} in {'every namespace' if is_everywhere else f'namespace {namespace}'}"


def _list_permissions(runner: Runner, subject: str, namespace: str) -> Iterator[Permission]:
    for rule in _list_rules(runner, subject, namespace):
        for verb in rule[4].split():
            yield Permission(verb, rule[1] or rule[2], namespace)


def _list_rules(runner: Runner, subject: str, namespace: str) -> Iterator[re.Match[str]]:
    command = f"auth can-i --list -n {namespace} {subject}"
    status, out, err = runner.kubectl(command)
    require(not status, f"kubectl {command}", err.strip(), "a list of permissions")
    return filter(None, map(_RULE.fullmatch, out.splitlines()))
