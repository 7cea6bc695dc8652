"""Name what the learner has made instead of an object that a check misses."""

from __future__ import annotations

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.sim.interface.plurals import join_names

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
    objects = _list_new(now, start, kind)
    if homes := [namespace_of(obj) or namespace for obj in objects if name_of(obj) == name]:
        return "" if namespace in homes else f"{kind} {name} is in the namespace {homes[0]}."
    for other in sorted({one for group in SIMILAR_KINDS if kind in group for one in group}):
        if any(name_of(obj) == name for obj in _list_new(now, start, other)):
            return f"You have a {other} named {name}, but no {kind}."
    names = [name_of(obj) for obj in objects if (namespace_of(obj) or namespace) == namespace]
    return f"You have {join_names(names, 2)}, but none named {name}." if names else ""


def _list_new(now: SnapshotLike, start: SnapshotLike | None, kind: str) -> list[Obj]:
    known = {get(obj, "metadata", "uid") for obj in start.list(kind, None)} if start else set()
    return [
        obj
        for obj in now.list(kind, None)
        if get(obj, "metadata", "uid") not in known
        and not get(obj, "metadata", "ownerReferences")
        and (kind, name_of(obj)) not in AUTOMATIC
    ]
