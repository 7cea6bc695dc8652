"""Rehearse another command, choose the pod to show, and say what has become of it."""

from __future__ import annotations

from typing import Any, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, key_of
from kubelab.explain.captions import Caption, join_sentences
from kubelab.views.core.controls.rehearsal import MAX_REHEARSED_PODS, Rehearsal, rehearse
from kubelab.views.core.drawing.workload_colors import get_workload_colors

# In this many events, the first new pods of a large app start.
FIRST_PODS_EVENTS = 4000


class Draft(TypedDict):
    """The edits that a preview shows, how to apply them, and how their story ends."""

    # The pod that was edited, which an owner replaces with one of another name.
    pod: str
    edits: dict[str, list[str]]
    # The text of each field, including those that have not been edited.
    fields: dict[str, str]
    commands: list[str]
    has_owner: bool
    ending: Caption


def rehearse_edit(cluster: ClusterLike, edited: str, commands: list[str]) -> Rehearsal:
    """Apply an edit in a fork. The rollout of a large app only gets as far as its first pods."""
    is_large = len(_list_replicas(cluster, len(cluster.trace), edited)) > MAX_REHEARSED_PODS
    return rehearse(cluster, commands, FIRST_PODS_EVENTS if is_large else 0)


def _list_replicas(cluster: ClusterLike, event: int, pod: str) -> list[Obj]:
    colors, pods = get_workload_colors(cluster), cluster.at(event=event).list("Pod")
    workload = colors.get_workload("Pod", pod)
    return [one for one in pods if colors.get_workload("Pod", key_of(one)) == workload]


def choose_pod(rehearsal: Rehearsal, edited: str) -> str:
    """Return a new pod of the edited one's workload, if possible one that runs but is not Ready."""
    fork = rehearsal.fork
    old = {one["metadata"]["uid"] for one in _list_replicas(fork, rehearsal.start, edited)}
    new = [
        one
        for one in _list_replicas(fork, len(fork.trace), edited)
        if one["metadata"]["uid"] not in old and not get(one, "metadata", "deletionTimestamp")
    ]
    if not new:
        # The owner cannot create a pod, so the old one stays, and the ending says why.
        return edited
    started = [one for one in new if get(one, "status", "phase") != "Pending"]
    return key_of(min(started or new, key=lambda one: (is_ready(one), key_of(one) != edited)))


def describe_preview(data: dict[str, Any]) -> Caption:
    """Tell how the story of a preview ends, and what Apply would destroy."""
    draft: Draft = data["draft"]
    title, why, is_failure = draft["ending"]
    warning = "" if draft["has_owner"] else "Apply replaces the pod, so its files will be lost."
    return Caption(f"Preview: {title}", join_sentences(why, warning), is_failure)
