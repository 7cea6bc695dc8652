"""Find the place in a story that tells how the user's own request or lookup went."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.actions import MAX_COMMAND_EVENTS, get_action_log
from kubelab.explain.records.writers import iter_causes
from kubelab.explain.story import get_story
from kubelab.explain.traffic.requests import describe_request, describe_routed_request
from kubelab.explain.traffic.routing import find_routing
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.stepping.position import build_chapter_cursor

ANSWER_KINDS = (MilestoneKind.RESPONSE, MilestoneKind.RESOLVED)
FORWARDED = "kubectl port-forward carries it through the API server and the kubelet to that pod."


class Verdict(NamedTuple):
    """The chapter to show, or None for the present, and the words that replace its own."""

    # The event in which the request began.
    request: int
    cursor: Cursor | None
    caption: Caption | None


def find_verdict(cluster: ClusterLike, start: int) -> Verdict | None:
    """Return the verdict, if the commands since the event `start` were given for a request."""
    request, size = get_action_log(cluster).last_request, len(cluster.trace)
    if request is None or request.id <= start:
        caption = _describe_forwarded_request(cluster, start)
        return caption and Verdict(size, None, caption)
    if not _is_purpose(cluster, request, start):
        return None
    story = get_story(cluster, size)
    chapters = story.list_chapters(cluster)
    if chapters and is_verdict(chapters[-1]):
        ending = build_chapter_cursor(cluster, story, chapters, len(chapters) - 1)
        return Verdict(request.id, ending, None)
    # The ending is about something else, or is still to come, as during a rollout.
    answers = [
        index
        for index, chapter in enumerate(chapters)
        if any(one.kind in ANSWER_KINDS and one.event > request.id for one in chapter.milestones)
    ]
    cursor = build_chapter_cursor(cluster, story, chapters, answers[-1]) if answers else None
    return Verdict(request.id, cursor, describe_request(cluster, request, size))


def is_verdict(chapter: Chapter) -> bool:
    """Check whether a chapter is an ending that leads with the user's request."""
    facts = chapter.ending.headline.facts if chapter.ending else ()
    return any(fact.name == "response" for fact in facts)


def _is_purpose(cluster: ClusterLike, request: Event, start: int) -> bool:
    """Check whether a request came last, or from a pod that `kubectl run` has created for it."""
    if get_action_log(cluster).actions[-1] == request.id:
        return True
    key = request.detail.get("pod", "")
    pod = find_object(cluster.at(event=request.id), "Pod", key)
    if pod is None or get(pod, "metadata", "ownerReferences"):
        return False
    return find_object(cluster.at(event=start), "Pod", key) is None


def _describe_forwarded_request(cluster: ClusterLike, start: int) -> Caption | None:
    """Describe the last request through `kubectl port-forward`, which begins no story."""
    # The request ends the command, so a long wait before it need not be read.
    events = cluster.trace.iter_from(max(start, len(cluster.trace) - MAX_COMMAND_EVENTS))
    replies = [one for one in events if "http_status" in one.detail]
    if not replies:
        return None
    detail = replies[-1].detail
    request = f"The request to port {detail['port']} of pod {detail['pod'].partition('/')[2]}"
    status = detail["http_status"]
    routed = find_routing(list(iter_causes(cluster.trace, replies[-1]))) if status else None
    if routed and routed.detail["proxy_pod"] == detail["pod"]:
        return describe_routed_request(cluster, routed, replies[-1].id)
    outcome = f"gets HTTP {status}" if status else "fails"
    return Caption(f"{request} {outcome}", FORWARDED, is_failure=not 0 < status < 400)
