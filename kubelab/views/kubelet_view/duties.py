"""Add a chapter for each of the kubelet's duties to a story.

The cluster's story tells of image pulls, failures and status reports. The work in between changes
nothing outside the node, so only this view tells it, and only for one pod.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj
from kubelab.explain.chapters.chapter import ACTION, CHANGE, ENDING, WAIT, Chapter
from kubelab.explain.chapters.subjects import find_followed_pod
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone, Transition
from kubelab.explain.records.writers import iter_causes
from kubelab.explain.story import Story
from kubelab.explain.wording.titles import write_label, write_reason, write_title
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.views.kubelet_view.events import list_pod_events
from kubelab.views.kubelet_view.volumes import name_volumes


def add_duties(
    cluster: ClusterLike, story: Story, chapters: list[Chapter], pod: str
) -> list[Chapter]:
    """Add the duties for a pod, or else for the first one that the story follows as it starts."""
    if chapters and chapters[-1].kind not in (WAIT, ENDING):
        # The latest duties precede a chapter that has yet to happen.
        future = Chapter("", "", ENDING, story.seen + 1, story.seen + 1, 0)
        return add_duties(cluster, story, [*chapters, future], pod)[:-1]
    if pod:
        return _insert(chapters, _read_duties(cluster, story, pod), [pod] * len(chapters))
    told = [one for one in chapters if one.kind != ENDING]
    followed = [find_followed_pod(cluster, told[:end]) for end in range(1, len(told) + 1)]
    for chapter, key in zip(told, followed, strict=True):
        targets = (one.target.key for one in chapter.milestones if one.target.kind == "Pod")
        candidate = key or next(targets, "")
        if candidate and candidate != pod:
            pod = candidate
            if duties := _read_duties(cluster, story, pod):
                return _insert(chapters, duties, followed)
    return chapters


def _insert(
    chapters: list[Chapter], duties: list[Milestone], followed: Sequence[str]
) -> list[Chapter]:
    """Tell each duty before the next chapter about its pod, and leave all chapters in place."""
    result = chapters[:1]
    for chapter, pod in zip(chapters[1:], followed, strict=False):
        if duties and chapter.kind != ACTION:
            subject = duties[0].subject
            own = [one.event for one in chapter.milestones if one.target == subject]
            limit = min(own, default=chapter.end)
            due = [one for one in duties if one.event < limit]
            groups = [list(group) for _, group in groupby(due, key=lambda one: one.key)]
            for group in groups if pod in ("", subject.key) else ():
                added = _build_chapter(group, result[-1])
                # Each chapter needs a moment of its own.
                if added.end < chapter.end:
                    result.append(added)
                    duties = duties[len(group) :]
            duties = [one for one in duties if one.event > max(own, default=0)]
        result.append(_retell_start(chapter, result))
    return result


def _retell_start(chapter: Chapter, earlier: Sequence[Chapter]) -> Chapter:
    """Tell the phase Running as a report, if the start of the pod's container has been told."""
    milestones = chapter.milestones
    if len(milestones) != 1 or milestones[0].kind is not MilestoneKind.RUNNING:
        return chapter
    told = (one for other in earlier for one in other.milestones)
    started = (one.subject for one in told if one.kind is MilestoneKind.CONTAINER_STARTED)
    if milestones[0].subject not in started:
        return chapter
    report = milestones[0]._replace(values=Obj({**milestones[0].values, "is_start_told": True}))
    return chapter._replace(title=write_title([report]))


def _build_chapter(group: list[Milestone], previous: Chapter) -> Chapter:
    last, start = group[-1], previous.end + 1
    chapter = Chapter(
        title=write_title(group),
        label=write_label(last),
        kind=CHANGE,
        start=start,
        end=max(last.event, start),
        ns=max(last.ns, previous.ns),
        why=write_reason(group),
        events=tuple(one.event for one in group),
    )
    return chapter._replace(milestones=tuple(group), subject=last.subject, actor=last.actor)


def _read_duties(cluster: ClusterLike, story: Story, pod: str) -> list[Milestone]:
    """List the first time in a story that the kubelet does each thing for a pod."""
    duties: dict[object, Milestone] = {}
    for number in list_pod_events(cluster, pod, story.seen, story.start):
        event = cluster.trace[number - 1]
        for kind, note, values in _read_event(cluster, event, pod):
            # The probes of a container that was already running are routine.
            start = MilestoneKind.CONTAINER_STARTED, event.detail.get("container")
            if kind is MilestoneKind.PROBE_PASSED and start not in duties:
                continue
            actor, subject = event.target.replace("runtime/", "kubelet/"), Subject("Pod", pod)
            milestone = Milestone(number, event.ns, kind, note, values, subject, actor)
            duties.setdefault((kind, note), milestone)
    # Fetches alone belong to a retry or a restart, which has chapters of its own.
    has_progress = any(one.kind is not MilestoneKind.FETCHED for one in duties.values())
    return list(duties.values()) if has_progress else []


def _read_event(cluster: ClusterLike, event: Event, pod: str) -> Iterator[Transition]:
    detail = event.detail
    for purpose, name, _ in detail.get("fetched_for", {}).get(pod, ()):
        # Without a response, the object has come from the kubelet's cache.
        if event.verb == "response" and purpose in ("volume", "container"):
            yield Transition(MilestoneKind.FETCHED, name)
    if detail.get("pod") != pod:
        return
    if event.verb == "run_pod_sandbox" and not detail.get("attempt"):
        # The kubelet asks for the first sandbox as soon as the last volume is mounted.
        stored = find_object(cluster.at(event=event.id), "Pod", pod)
        if names := stored and name_volumes(stored):
            yield Transition(MilestoneKind.MOUNTED, join_names(names, 3))
    elif detail.get("call") == "run_pod_sandbox" and detail.get("ip"):
        yield Transition(MilestoneKind.SANDBOX_CREATED, values=Obj(ip=detail["ip"]))
    elif event.verb == "start_container" and "program" in detail:
        causes = iter_causes(cluster.trace, event)
        creation = next((one for one in causes if one.verb == "create_container"), event)
        if not creation.detail.get("attempt"):
            yield Transition(MilestoneKind.CONTAINER_STARTED, detail["container"])
    elif detail.get("probe") and detail.get("outcome") == "success":
        yield Transition(MilestoneKind.PROBE_PASSED, detail["probe"], Obj({detail["probe"]: True}))
