"""Choose the pod that a story follows, for the pictures that have room for only one."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import ENDING, Chapter
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind


def list_pods(chapter: Chapter) -> list[str]:
    """Return the keys of the pods that a chapter is about."""
    return [one.subject.key for one in chapter.milestones if one.subject.kind == "Pod"]


def is_request_step(cluster: ClusterLike, chapter: Chapter) -> bool:
    """Check whether a chapter tells only of a lookup or a request that the user has sent."""
    targets = [cluster.trace[one - 1].target for one in chapter.events]
    return bool(targets) and all(one.startswith("tools/") for one in targets)


def find_followed_pod(cluster: ClusterLike, chapters: Sequence[Chapter]) -> str:
    """Return the pod for the last of some chapters, or an empty string if they have none.

    The story stays with a pod until a chapter is only about other pods.
    """
    if chapters[-1].kind == ENDING:
        return find_final_pod(cluster, chapters, chapters[-1].end)
    return next(iter(_list_followed_pods(chapters)), "")


def _list_followed_pods(chapters: Sequence[Chapter]) -> list[str]:
    """List the pod of each chapter that has one, beginning with the latest."""
    followed: list[str] = []
    for pods in filter(None, map(_list_candidates, chapters)):
        known = (pod for pod in followed if pod in pods)
        followed.insert(0, next(known, pods[0]))
    return followed


def _list_candidates(chapter: Chapter) -> list[str]:
    """Like `list_pods`, but with the pods of an image pull, whose subject is a node."""
    pulls = (one.target for one in chapter.milestones if one.kind is MilestoneKind.IMAGE_PULL)
    return list_pods(chapter) or [one.key for one in pulls if one.kind == "Pod"]


def find_final_pod(cluster: ClusterLike, chapters: Sequence[Chapter], event: int) -> str:
    """Prefer the pod that the ending is about, and then one that still exists at an event."""
    chapter, followed = chapters[-1], _list_followed_pods(chapters)
    subjects = [chapter.subject] if chapter.kind == ENDING else []
    if chapter.ending and (problem := chapter.ending.headline.problem):
        subjects += [link.subject for link in problem.chain]
    pods = [one.key for one in subjects if one and one.kind == "Pod"] + followed
    if not pods:
        return ""
    store = cluster.at(event=event)
    return next((pod for pod in pods if find_object(store, "Pod", pod)), pods[0])
