"""Choose the pod that the preview of another command shows, and say what has become of it."""

from __future__ import annotations

from typing import Any, TypedDict

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import get, key_of
from kubelab.explain.captions import Caption, join_sentences
from kubelab.views.core.controls.rehearsal import Rehearsal
from kubelab.views.core.drawing.workload_colors import get_workload_colors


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


def choose_pod(rehearsal: Rehearsal, edited: str) -> str:
    """Return a new pod of the edited one's workload, if possible one that is not Ready."""
    fork, namespace = rehearsal.fork, edited.partition("/")[0]
    colors = get_workload_colors(fork)
    old = {one["metadata"]["uid"] for one in fork.at(event=rehearsal.start).list("Pod", namespace)}
    new = [
        one
        for one in fork.moment().list("Pod", namespace)
        if one["metadata"]["uid"] not in old
        and not get(one, "metadata", "deletionTimestamp")
        and colors.get_workload("Pod", key_of(one)) == colors.get_workload("Pod", edited)
    ]
    if not new:
        # The owner cannot create a pod, so the old one stays, and the ending says why.
        return edited
    return key_of(min(new, key=lambda one: (is_ready(one), key_of(one) != edited)))


def describe_preview(data: dict[str, Any]) -> Caption:
    """Tell how the story of a preview ends, and what Apply would destroy."""
    draft: Draft = data["draft"]
    title, why, is_failure = draft["ending"]
    warning = "" if draft["has_owner"] else "Apply replaces the pod, so its files will be lost."
    return Caption(f"Preview: {title}", join_sentences(why, warning), is_failure)
