"""ControllerRevisions: the numbered template history of a DaemonSet or StatefulSet.

A Deployment stores each template in a ReplicaSet. DaemonSets and StatefulSets create pods directly,
so they store their templates in ControllerRevisions. Identical templates share a revision, which
gets the next number when its template is reused. Like pods, orphaned revisions are adopted by an
owner that selects them.

Upstream: pkg/controller/history, and history.go in the daemon and statefulset packages.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.objects import Arr, Obj, freeze, get, name_of, namespace_of, with_
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.pods import new_controller_ref

KIND = "apps/v1/ControllerRevision"
HASH = "controller-revision-hash"
TEMPLATE_GENERATION = "deprecated.daemonset.template.generation"


def _sort_keys(value: Any) -> Any:
    """Sort the keys of all nested objects, as they are in a revision's data."""
    if isinstance(value, dict):
        return Obj({key: _sort_keys(value[key]) for key in sorted(value)})
    if isinstance(value, list):
        return Arr([_sort_keys(item) for item in value])
    return value


def build_revision_patch(owner: Obj) -> Obj:
    """Return a revision's data: a patch that restores the owner's current template."""
    template = {"$patch": "replace", **owner["spec"]["template"]}
    return _sort_keys(freeze({"spec": {"template": template}}))  # type: ignore[no-any-return]


def find_equal_revision(revisions: Iterable[Obj], data: Obj) -> Obj | None:
    """Return the newest revision with this data, or None."""
    matching = [item for item in revisions if item.get("data") == data]
    return max(matching, key=lambda item: item["revision"], default=None)


def handle_name_collision(controller: Controller, owner: Obj | None, response: Response) -> bool:
    """Increment collisionCount if a revision's name was taken, and return whether it was."""
    if response.status != 409 or owner is None:
        return False
    count = get(owner, "status", "collisionCount", default=0) + 1
    controller.decide("count-collision", count=count)
    controller.update_status(with_(owner, ("status", "collisionCount"), count))
    return True


def get_max_revision(revisions: Iterable[Obj]) -> int:
    """Return the highest revision number."""
    return max((item["revision"] for item in revisions), default=0)


def new_controller_revision(
    owner: Obj, mark: str, labels: dict[str, str], number: int, notes: dict[str, str]
) -> Obj:
    """Build a new revision for an owner."""
    metadata: dict[str, Any] = {
        "name": f"{name_of(owner)}-{mark}",
        "namespace": namespace_of(owner),
        "labels": labels,
        "ownerReferences": [new_controller_ref(owner)],
    }
    if notes:
        metadata["annotations"] = notes
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "apps/v1",
            "kind": "ControllerRevision",
            "metadata": metadata,
            "data": build_revision_patch(owner),
            "revision": number,
        }
    )


def renumber_revision(controller: Controller, revision: Obj, revisions: Sequence[Obj]) -> bool:
    """Give a reused revision the highest number, and return whether that required an update."""
    top = get_max_revision(revisions)
    if revision["revision"] == top:
        return False
    decision = controller.build_decision("renumber-revision", name=name_of(revision))
    controller.update(with_(revision, ("revision",), top + 1), decision=decision)
    return True


def truncate_history(
    controller: Controller, owner: Obj, revisions: Sequence[Obj], live: Iterable[str]
) -> None:
    """Delete the oldest unused revisions beyond the history limit."""
    keep = get(owner, "spec", "revisionHistoryLimit", default=10)
    used = dict.fromkeys(live)
    unused = sorted(
        (item for item in revisions if name_of(item) not in used),
        key=lambda item: item["revision"],
    )
    for item in unused[: max(0, len(unused) - keep)]:
        decision = controller.build_decision("delete-old-revision", name=name_of(item))
        controller.delete(KIND, namespace_of(item), name_of(item), decision=decision)
