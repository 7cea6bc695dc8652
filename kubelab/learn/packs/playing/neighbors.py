"""Name what the learner has made instead of an object that a check misses."""

from __future__ import annotations

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.sim.interface.plurals import join_names

ACCOUNT_PREFIX = "system:serviceaccount:"
# The cluster creates these, without an owner.
AUTOMATIC = {
    ("Service", "kubernetes"),
    ("ConfigMap", "kube-root-ca.crt"),
    ("ServiceAccount", "default"),
}
# The kinds that a beginner takes for each other, as `kubectl run` makes a Pod.
SIMILAR_KINDS = (
    {"Pod", "Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"},
    {"ConfigMap", "Secret"},
    {"Role", "ClusterRole"},
    {"RoleBinding", "ClusterRoleBinding"},
)


def explain_absence(
    now: SnapshotLike, kind: str, name: str, namespace: str, start: SnapshotLike | None = None
) -> str:
    """Point to an object with another namespace, kind or name, or return an empty string.

    The objects in `start` are left out, because one may be a fault that the learner has to find.
    """
    objects = list_new(now, start, kind)
    if homes := [namespace_of(obj) or namespace for obj in objects if name_of(obj) == name]:
        return "" if namespace in homes else f"{kind} {name} is in the namespace {homes[0]}."
    for other in sorted({one for group in SIMILAR_KINDS if kind in group for one in group}):
        if any(name_of(obj) == name for obj in list_new(now, start, other)):
            return f"You have a {other} named {name}, but no {kind}."
    names = [name_of(obj) for obj in objects if (namespace_of(obj) or namespace) == namespace]
    return f"You have {join_names(names, 2)}, but none named {name}." if names else ""


def explain_empty_list(now: SnapshotLike, kind: str, namespace: str, start: SnapshotLike) -> str:
    """Point to an object of any name that the learner has made in another namespace."""
    for obj in list_new(now, start, kind):
        if (home := namespace_of(obj)) and home != namespace:
            return f"{kind} {name_of(obj)} is in the namespace {home}."
    return ""


def explain_denial(now: SnapshotLike, user: str, namespace: str, start: SnapshotLike) -> str:
    """Say why a RoleBinding that the learner has made does not give a user a permission."""
    bindings = list_new(now, start, "RoleBinding")
    own = [one for one in bindings if user in _list_users(one)]
    # A binding that is almost right says more than an earlier attempt that was left behind.
    if local := [one for one in own if namespace_of(one) == namespace]:
        missing = (_explain_missing_role(now, one) for one in local)
        return next(filter(None, missing), "")
    if own:
        home = namespace_of(own[0])
        return f"RoleBinding {name_of(own[0])} is in the namespace {home}, and applies only there."
    for binding in bindings:
        for other in _list_users(binding):
            if other.rpartition(":")[2] == user.rpartition(":")[2]:
                subjects = f"{_describe_user(other)}, not {_describe_user(user)}"
                return f"RoleBinding {name_of(binding)} names {subjects}."
    return ""


def _list_users(binding: Obj) -> list[str]:
    """Return the names under which the subjects of a binding authenticate, apart from groups."""
    users = []
    for subject in binding.get("subjects") or ():
        if subject["kind"] == "User":
            users.append(subject["name"])
        elif subject["kind"] == "ServiceAccount":
            namespace = subject.get("namespace") or namespace_of(binding)
            users.append(f"{ACCOUNT_PREFIX}{namespace}:{subject['name']}")
    return users


def _describe_user(user: str) -> str:
    if user.startswith(ACCOUNT_PREFIX):
        return f"the ServiceAccount {user.removeprefix(ACCOUNT_PREFIX)}"
    return f"the user {user}"


def _explain_missing_role(now: SnapshotLike, binding: Obj) -> str:
    kind, name = binding["roleRef"]["kind"], binding["roleRef"]["name"]
    homes = [namespace_of(one) for one in now.list("Role", None) if name_of(one) == name]
    exists = {
        "Role": namespace_of(binding) in homes,
        "ClusterRole": any(name_of(one) == name for one in now.list("ClusterRole", None)),
    }
    if exists[kind]:
        return ""
    problem = f"RoleBinding {name_of(binding)} refers to a {kind}"
    other = "ClusterRole" if kind == "Role" else "Role"
    if exists[other]:
        return f"{problem}, but {name} is a {other}, which needs `--{other.lower()}`."
    return f"Role {name} is in the namespace {homes[0]}." if homes else ""


def list_new(now: SnapshotLike, start: SnapshotLike | None, kind: str) -> list[Obj]:
    known = {get(obj, "metadata", "uid") for obj in start.list(kind, None)} if start else set()
    return [
        obj
        for obj in now.list(kind, None)
        if get(obj, "metadata", "uid") not in known
        and not get(obj, "metadata", "ownerReferences")
        and (kind, name_of(obj)) not in AUTOMATIC
    ]
