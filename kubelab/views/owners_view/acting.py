"""Say who acts in a chapter, and on which cards."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.readers.milestone_kinds import NODE
from kubelab.explain.readers.milestones import Milestone, list_leading
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject
from kubelab.views.owners_view import writes

if TYPE_CHECKING:
    from kubelab.views.owners_view.tree import Row

# The color of a card whose step has no actor, such as a container's exit.
NEUTRAL = "you"
GROUP_LABELS = {"kubelet": "Kubelets", "kube-proxy": "kube-proxy"}


def list_leading_milestones(chapter: Chapter) -> list[Milestone]:
    """Return the milestones that a chapter's words begin with, if they name who acts."""
    leading = list_leading(chapter.milestones)
    # A component that gains or loses its Lease is the subject of its own milestone.
    if leading and leading[0].name and not leading[0].subject.kind:
        return [one._replace(actor=one.name) for one in leading]
    # So is an autoscaler that reports on its metrics or its limits.
    is_named = leading and (leading[0].names_actor or leading[0].subject.kind == AUTOSCALER)
    return leading if is_named else []


def get_tones(chapter: Chapter) -> dict[Subject, str]:
    """Return the color of each object that a chapter is about."""
    return {
        one.target: writes.get_tone(_get_actor(one)) if one.names_actor else NEUTRAL
        for one in chapter.milestones
    }


def describe_actor(chapter: Chapter, leading: list[Milestone]) -> Row:
    """Describe a chapter's actor as one that sends no request about a card."""
    first, actors = leading[0], list(dict.fromkeys(map(_get_actor, leading)))
    label = writes.get_actor_label(actors[0])
    if actors[1:]:
        label = GROUP_LABELS.get(first.role, label)
    # A node or a claim has no card, so only these words show what happens to it.
    names = sorted({one.name for one in leading if one.target.kind not in ("", "Pod")})
    details = (join_names(names, 2, empty=""), first.note if first.row.topic == NODE else "")
    return {
        "label": first.stand_in or label,
        "names": [name for one in actors for name in writes.get_trace_names(one)],
        "actor": writes.get_tone(actors[0]),
        "text": ": ".join(filter(None, (chapter.label, " ".join(details).strip()))),
        "arrows": [],
    }


def _get_actor(milestone: Milestone) -> str:
    return f"controller/{milestone.actor}" if milestone.actor in ACTORS else milestone.actor
