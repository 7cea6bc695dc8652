"""Find the objects that changed between two snapshots, other than the permitted ones.

Only fields that users write are compared, not those that controllers set. If an object may change,
so may the objects that it owns, such as a Deployment's pods.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from kubelab.api.objects import get, name_of, namespace_of, uid_of

# The kinds that users manage. For pods, restarts count as changes.
KINDS = (
    "Namespace", "Node", "ConfigMap", "Secret", "Service", "ServiceAccount", "LimitRange",
    "ResourceQuota", "PersistentVolume", "PersistentVolumeClaim", "StorageClass", "PriorityClass",
    "RuntimeClass", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob",
    "HorizontalPodAutoscaler", "PodDisruptionBudget", "Ingress", "IngressClass", "NetworkPolicy",
    "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding", "CustomResourceDefinition",
    "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration", "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding", "Pod",
)  # fmt: skip
# Fields that controllers or the API server write.
IGNORED_FIELDS = ("apiVersion", "kind", "metadata", "status")
BY_CONTROLLERS = {
    "PersistentVolume": ("claimRef",),
    "PersistentVolumeClaim": ("volumeName",),
    "Namespace": ("finalizers",),
    "Node": ("taints", "podCIDR", "podCIDRs"),
}
Owner = tuple[str, str, str]


class TrackedObject:
    """An object's identity, user-written fields and owners."""

    def __init__(self, kind: str, obj: Any) -> None:
        self.kind, self.namespace, self.name = kind, namespace_of(obj) or "", name_of(obj)
        self.written = (uid_of(obj), _get_user_fields(kind, obj))
        rows = get(obj, "metadata", "ownerReferences", default=())
        self.owners: list[Owner] = [(row["kind"], self.namespace, row["name"]) for row in rows]

    @property
    def key(self) -> Owner:
        """The kind, namespace and name."""
        return self.kind, self.namespace, self.name

    @property
    def shown(self) -> str:
        """The object's kind and name, for messages."""
        place = f"{self.namespace}/" if self.namespace not in ("", "default") else ""
        return f"{self.kind} {place}{self.name}"


def _get_user_fields(kind: str, obj: Any) -> Any:
    if kind == "Pod":
        rows = get(obj, "status", "containerStatuses", default=())
        return sum(int(row.get("restartCount", 0)) for row in rows)
    if kind == "ClusterRole" and obj.get("aggregationRule"):
        return obj["aggregationRule"]
    left_out = BY_CONTROLLERS.get(kind, ())
    parts = {name: value for name, value in obj.items() if name not in IGNORED_FIELDS}
    if left_out and isinstance(parts.get("spec"), dict):
        parts["spec"] = {k: v for k, v in parts["spec"].items() if k not in left_out}
        if kind == "Node":
            rows = obj["spec"].get("taints") or ()
            parts["taints"] = [row for row in rows if not row["key"].startswith("node.kubernetes")]
    return parts


def get_tracked_objects(moment: Any) -> dict[Owner, TrackedObject]:
    """Return all user-managed objects and pods in a snapshot."""
    objects = (TrackedObject(kind, obj) for kind in KINDS for obj in moment.list(kind))
    return {one.key: one for one in objects}


def find_changes(
    before: dict[Owner, TrackedObject], now: Any, excused: Callable[[Owner], bool]
) -> list[str]:
    """List the objects that were modified, replaced, restarted or deleted and are not excused."""
    after = get_tracked_objects(now)
    return [
        tracked.shown
        for key, tracked in before.items()
        if (key not in after or after[key].written != tracked.written)
        and not any(map(excused, _with_owners(tracked, before, after)))
    ]


def _with_owners(tracked: TrackedObject, *pictures: dict[Owner, TrackedObject]) -> Iterable[Owner]:
    """Return an object and all of its transitive owners."""
    todo, seen = [tracked.key], dict[Owner, None]()
    while todo:
        key = todo.pop()
        if key not in seen:
            seen[key] = None
            for picture in pictures:
                todo += picture[key].owners if key in picture else ()
    return seen
