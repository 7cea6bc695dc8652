"""Find the recorded request to the API server that stands behind a chapter or a pod."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.passages import list_request_ids, read_passage
from kubelab.explain.records.writers import get_request, iter_causes
from kubelab.explain.story import get_story
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.inspection.etcd_journal import get_journal, get_key_of


class Request(NamedTuple):
    """A request's first event, and whether it is the chapter's own or the story's command."""

    event: int
    is_own: bool


def sort_milestones(cluster: ClusterLike, cursor: Cursor) -> list[Milestone]:
    """List a chapter's milestones, beginning with the clicked object's and the followed pod's."""
    clicked = get_desk(cluster).clicked
    milestones = cursor.chapter.milestones if cursor.chapter else ()
    return sorted(
        milestones, key=lambda one: (one.subject != clicked, one.subject.key != cursor.pod)
    )


def find_request(cluster: ClusterLike, cursor: Cursor) -> Request | None:
    """Return a chapter's own request if it was recorded, or else the command that has led to it."""
    if cursor.chapter is None or cursor.is_ending:
        return None
    milestones = sort_milestones(cluster, cursor)
    if own := next(filter(None, (_find_own_request(cluster, one) for one in milestones)), 0):
        return Request(own, is_own=True)
    told = {one.event: one for one in get_story(cluster, cursor.event).milestones}
    # One command can send many requests, so prefer the one among the chapter's causes.
    cause = milestones[0] if milestones else None
    while cause and not cause.is_user:
        cause = told.get(cause.cause) if cause.cause < cause.event else None
    commands = (one for one in (cause, *told.values()) if one and one.is_user)
    command = next(filter(None, (_find_own_request(cluster, one) for one in commands)), 0)
    return Request(command, is_own=False) if command else None


def _find_own_request(cluster: ClusterLike, milestone: Milestone) -> int:
    if milestone.kind is not MilestoneKind.REFUSED:
        return _find_write_request(cluster, milestone.event)
    # A refusal is told when it reaches the client, just after the API server has recorded it.
    causes = iter_causes(cluster.trace, cluster.trace[milestone.event - 1], limit=2)
    return next((request for one in causes for request in list_request_ids(one)), 0)


def _find_write_request(cluster: ClusterLike, write: int) -> int:
    if write <= cluster.trace.begins:
        return 0
    request = get_request(cluster.trace, cluster.trace[write - 1])
    return request.id if request and read_passage(cluster, request.id) else 0


def find_creation(cluster: ClusterLike, pod: str, event: int) -> int:
    """Return the recorded request that created the pod of a name, as of an event, or 0."""
    key = get_key_of("Pod", pod)
    writes = get_journal(cluster).list_writes(key, event)
    created = [one.event for one in writes if one.get_change(key) == "create"]
    return _find_write_request(cluster, created[-1]) if created else 0
