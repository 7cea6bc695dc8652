"""Helpers for checking the state of pods, counting them and building them.

`PodCounts` maintains the number of pods in each state for each owner. It is updated on every pod
change, so a controller with 5,000 pods can count the ready ones without scanning them all.

Upstream: pkg/api/v1/pod/util.go and pkg/controller/controller_utils.go (FilterActivePods).
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from kubelab.api.client.informer import index_by_owner
from kubelab.api.helpers.status_conditions import get_condition, is_ready
from kubelab.api.objects import EMPTY, Obj, freeze, get, name_of, uid_of
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.tree import memoize_by_identity

READY, UNREADY, TERMINATING, OVER = "ready", "unready", "terminating", "over"


def get_pod_phase(pod: Obj) -> str:
    """Return status.phase, which defaults to Pending."""
    return (pod.get("status") or EMPTY).get("phase") or "Pending"


def is_terminal(pod: Obj) -> bool:
    """Check whether a pod has succeeded or failed."""
    return (pod.get("status") or EMPTY).get("phase") in ("Succeeded", "Failed")


def is_terminating(pod: Obj) -> bool:
    """Check whether a pod has a deletion timestamp."""
    return bool(pod["metadata"].get("deletionTimestamp"))


def is_active(pod: Obj) -> bool:
    """Check whether a pod is neither finished nor terminating."""
    return not is_terminating(pod) and not is_terminal(pod)


def get_ready_since_ns(pod: Obj) -> int:
    """Return the time when a pod became ready, or 0."""
    since = get_condition(pod, "Ready").get("lastTransitionTime")
    return parse_timestamp(since) if since else 0


def get_ns_until_available(pod: Obj, min_ready_seconds: int, now_ns: int) -> int | None:
    """Return the time until a pod is available: 0 if it already is, or None if it is not ready."""
    if not is_ready(pod):
        return None
    if not min_ready_seconds:
        return 0
    return max(0, get_ready_since_ns(pod) + min_ready_seconds * SECOND - now_ns)


def awaits_availability(owner: Obj | None, pods: Iterable[Obj], now_ns: int) -> bool:
    """Check whether any pod is ready but has not yet been so for minReadySeconds."""
    wait = get(owner, "spec", "minReadySeconds", default=0) if owner is not None else 0
    return bool(wait) and any(
        get_ns_until_available(pod, wait, now_ns) for pod in pods if is_active(pod)
    )


class PodCategory(NamedTuple):
    """A category of pods that have the same labels and state."""

    labels: tuple[tuple[str, str], ...]
    state: str


def get_category(pod: Obj) -> PodCategory:
    """Return the category of a pod."""
    if is_terminal(pod):
        state = OVER
    elif is_terminating(pod):
        state = TERMINATING
    else:
        state = READY if is_ready(pod) else UNREADY
    return _get_categories(pod["metadata"].get("labels") or EMPTY)[state]


@memoize_by_identity
def _get_categories(labels: Obj) -> dict[str, PodCategory]:
    """Return the categories for a set of labels, by state."""
    label_items = tuple(sorted(labels.items()))
    return {state: PodCategory(label_items, state) for state in (READY, UNREADY, TERMINATING, OVER)}


@memoize_by_identity
def _get_owner_and_category(pod: Obj) -> tuple[str, PodCategory]:
    """Return a pod's owner and category. Cached, because several controllers need it per change."""
    return index_by_owner(pod), get_category(pod)


class PodCounts:
    """The number of pods in each category, for each controlling owner."""

    def __init__(self) -> None:
        self.owners: dict[str, dict[PodCategory, int]] = {}

    def apply_change(self, old: Obj | None, new: Obj | None) -> tuple[str, ...]:
        """Apply a pod change, and return the UIDs of the owners whose counts changed."""
        before = _get_owner_and_category(old) if old is not None else None
        after = _get_owner_and_category(new) if new is not None else None
        if before == after:
            return ()
        changed: list[str] = []
        if before and before[0]:
            counts = self.owners[before[0]]
            counts[before[1]] -= 1
            if not counts[before[1]]:
                del counts[before[1]]
                if not counts:
                    del self.owners[before[0]]
            changed.append(before[0])
        if after and after[0]:
            counts = self.owners.setdefault(after[0], {})
            counts[after[1]] = counts.get(after[1], 0) + 1
            if after[0] not in changed:
                changed.append(after[0])
        return tuple(changed)

    def get_counts(self, uid: str) -> dict[PodCategory, int]:
        """Return an owner's pod counts by category."""
        return self.owners.get(uid) or {}

    def count(self, uid: str, *states: str) -> int:
        """Return the number of an owner's pods that are in any of these states."""
        return sum(count for sort, count in self.get_counts(uid).items() if sort.state in states)


def pod_from_template(template: Obj, owner: Obj, *, name: str = "", **metadata: Any) -> Obj:
    """Build a pod from an owner's template.

    If `name` is empty, the API server generates one. Any `labels` and `annotations` in `metadata`
    are merged with those of the template.
    """
    source = template.get("metadata") or EMPTY
    pod_metadata: dict[str, Any] = {
        "namespace": owner["metadata"]["namespace"],
        "generateName": f"{name_of(owner)}-",
    }
    if name:
        pod_metadata["name"] = name
    for field in ("labels", "annotations"):
        values = {**(source.get(field) or EMPTY), **metadata.pop(field, EMPTY)}
        if values:
            pod_metadata[field] = values
    if source.get("finalizers"):
        pod_metadata["finalizers"] = source["finalizers"]
    pod_metadata["ownerReferences"] = [new_controller_ref(owner)]
    pod_metadata |= metadata
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": pod_metadata,
            "spec": template["spec"],
        }
    )


def new_controller_ref(owner: Obj) -> Obj:
    """Build a controller owner reference that points to `owner`."""
    return Obj(
        {
            "apiVersion": owner["apiVersion"],
            "kind": owner["kind"],
            "name": name_of(owner),
            "uid": uid_of(owner),
            "controller": True,
            "blockOwnerDeletion": True,
        }
    )
