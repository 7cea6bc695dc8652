"""Event handlers shared by the ReplicaSet, DaemonSet and StatefulSet controllers.

Each of these kinds owns pods, and some also own ControllerRevisions. An owner's key is queued when
the owner changes, when an object that it owns changes, or when it could adopt a pod.

Upstream: handlers such as addPod, updatePod and getPodDaemonSets, which each controller duplicates.
"""

from __future__ import annotations

from kubelab.api.client.controller import Controller
from kubelab.api.client.informer import Informer, index_by_owner
from kubelab.api.objects import Obj, key_of, labels_of, namespace_of, uid_of
from kubelab.api.selectors import LabelSelector, compile_selector
from kubelab.control_plane.controllers.util import controller_history
from kubelab.control_plane.controllers.util.controller_ref_manager import (
    ORPHANS,
    index_owners,
    make_ownership_filter,
)
from kubelab.control_plane.controllers.util.pods import awaits_availability


class PodOwners(Controller):
    """The base class for controllers of a `kind` that owns pods."""

    kind = ""
    pods: Informer

    def watch_owners(self) -> None:
        """Watch the owners, and store their informer in `sets`."""
        self.by_uid: dict[str, str] = {}
        self.sets = self.watch(self.kind, "on_set")

    def watch_owned(self, kind: str, handler: str) -> Informer:
        """Watch an owned kind, such as pods or revisions."""
        owned = self.watch(kind, handler, make_ownership_filter(self.kind.rpartition("/")[2]))
        index_owners(owned)
        return owned

    def watch_pods(self) -> Informer:
        """Watch the owned pods and those that have no controller."""
        pods = self.watch_owned("v1/Pod", "on_pod")
        return pods.add_event_handler(f"controllers.{self.name}.enqueue_owners_of_orphan", ORPHANS)

    def watch_revisions(self) -> Informer:
        return self.watch_owned(controller_history.KIND, "on_revision")

    def on_set(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a changed owner, and track its key by UID."""
        if new is None:
            assert old is not None
            self.by_uid.pop(uid_of(old), None)
            return
        self.by_uid[uid_of(new)] = key_of(new)
        self.enqueue(key_of(new))

    def on_revision(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the old and new owner of a changed revision."""
        for item in (old, new):
            key = self.by_uid.get(index_by_owner(item)) if item is not None else None
            if key:
                self.enqueue(key)

    def enqueue_owners_of_orphan(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the owners that select an orphaned pod, if it is new or its labels have changed."""
        if new is not None and (old is None or labels_of(old) != labels_of(new)):
            for owner in self.sets.list(namespace_of(new)):
                if self.get_selector(owner).matches(labels_of(new)):
                    self.enqueue(key_of(owner))

    def get_selector(self, owner: Obj) -> LabelSelector:
        """Return an owner's pod selector."""
        return compile_selector(owner["spec"].get("selector"))

    def awaits(self, key: str) -> bool:
        owner = self.sets.get(key)
        pods = self.pods.get_by_index("owner", uid_of(owner)) if owner is not None else ()
        return awaits_availability(owner, pods, self.process.now)
